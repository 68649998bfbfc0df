//! `plenary cluster replace-keys`: gives new keys to the nodes that the operator confirms, and revokes the old ones.

use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

use anyhow::{anyhow, bail};
use clap::Args;

use super::say;
use crate::admin::{self, Request};
use crate::link::{Fingerprint, Step};
use crate::membership::identity;
use crate::membership::key_replacement::{Member, Order, Recipient};

#[derive(Debug, Args)]
pub(super) struct ReplaceKeys {
    /// What `plenary cluster fingerprint` prints on the machine of each other node.
    #[arg(value_name = "FINGERPRINT")]
    fingerprints: Vec<Fingerprint>,
    /// Seconds for which the old keys stay valid, so that clients that are reconnecting get new tokens too.
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    grace: u16,
}

impl ReplaceKeys {
    pub(super) fn run(&self, data_dir: &Path, as_json: bool) -> anyhow::Result<()> {
        let members: Vec<Member> = admin::ask(data_dir, &Request::MemberKeys)?;
        let identity = identity::load(data_dir)?;
        let recipients = confirm(&members, &[&self.fingerprints[..], &[identity.key()]].concat())?;
        let keys = identity.keys().successor(crate::clock::now())?;
        let tell = |line: &str| if as_json { Ok(()) } else { say(line) };
        let take = |step| {
            let order = Order { step, keys: keys.clone(), recipients: recipients.clone() };
            admin::ask::<()>(data_dir, &Request::ReplaceKeys(Box::new(order))).map_err(|error| {
                anyhow!(
                    "{error}\nThe replacement has not finished, and the old keys may still be valid. Start or remove \
                     any node that is down, and run this command again."
                )
            })
        };
        tell(&format!("These nodes get the new keys:\n{}", table(&members, |_| "confirmed".to_owned())))?;
        take(Step::Accept)?;
        take(Step::Use)?;
        tell(&format!("All nodes use the new keys. Waiting {} s for clients that are reconnecting.", self.grace))?;
        #[expect(clippy::disallowed_methods, reason = "the grace period is a time, not a condition")]
        std::thread::sleep(Duration::from_secs(self.grace.into()));
        take(Step::Revoke)?;
        admin::ask::<()>(data_dir, &Request::RecordKeyReplacement)
            .map_err(|error| anyhow!("the keys are replaced, but the audit trail may have no entry for it: {error}"))?;
        if as_json {
            return say(&serde_json::to_string_pretty(&serde_json::json!({ "recipients": recipients }))?);
        }
        say("The keys are replaced. All nodes refuse the old certificates and tokens.")
    }
}

/// Returns the members as recipients if their keys are exactly the confirmed ones. The error shows no key that a member
/// presented: an operator who copied it from there would confirm an impostor.
fn confirm(members: &[Member], confirmed: &[Fingerprint]) -> anyhow::Result<Vec<Recipient>> {
    let recipient = |member: &Member| {
        let key = member.key.clone().ok().filter(|key| confirmed.contains(key))?;
        Some(Recipient { node: member.node, control: member.control, key })
    };
    let Some(recipients) = members.iter().map(recipient).collect::<Option<Vec<_>>>() else {
        let standing = |member: &Member| match &member.key {
            Ok(key) if confirmed.contains(key) => "confirmed".to_owned(),
            Ok(_) => "not confirmed".to_owned(),
            Err(reason) => format!("does not respond ({reason})"),
        };
        bail!(
            "nothing was changed, because not every node is confirmed:\n{}\nRun `plenary cluster fingerprint` on the \
             machine of each other node, and pass the results to this command. Remove each node that is lost or is \
             not yours with `plenary cluster remove`. If a node stays unconfirmed although you passed its \
             fingerprint, another machine may be responding in its name.",
            table(members, standing)
        );
    };
    if let Some(unused) = confirmed.iter().find(|key| recipients.iter().all(|one| one.key != **key)) {
        bail!(
            "nothing was changed, because no member has the fingerprint {unused}: check with `plenary cluster status` \
             that its machine is a member, or leave the fingerprint out"
        );
    }
    Ok(recipients)
}

fn table(members: &[Member], standing: impl Fn(&Member) -> String) -> String {
    let mut text = String::new();
    for member in members {
        // The host name comes from the replicated state, which a holder of the old keys can write to.
        let (node, host) = (member.node.to_string(), member.host.escape_debug().to_string());
        let _ = writeln!(text, "  node {node:<6} {:<22} {host:<12} {}", member.control.to_string(), standing(member));
    }
    text.trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::NodeId;

    use super::*;

    #[test]
    fn the_members_must_be_exactly_the_confirmed_ones() {
        let [oak, elm, impostor] = [1, 2, 3].map(|byte| Fingerprint::from_bytes([byte; 32]));
        let member = |node, key| Member {
            node: NodeId::new(node),
            host: "host".to_owned(),
            control: ([192, 0, 2, 11], 4510).into(),
            key,
        };
        let refusal = |members: &[Member]| confirm(members, &[oak, elm]).unwrap_err().to_string();
        assert_eq!(confirm(&[member(1, Ok(oak)), member(3, Ok(elm))], &[elm, oak]).unwrap().len(), 2);

        let text = refusal(&[member(1, Ok(oak)), member(3, Ok(impostor))]);
        assert!(text.lines().any(|line| line.contains("node 3") && line.ends_with("not confirmed")), "{text}");
        assert!(!text.contains(&impostor.to_string()), "{text}");
        let text = refusal(&[member(1, Ok(oak)), member(3, Ok(elm)), member(7, Err("timed out".to_owned()))]);
        assert!(text.contains("does not respond (timed out)"), "{text}");
        let text = refusal(&[member(1, Ok(oak))]);
        assert!(text.contains(&format!("no member has the fingerprint {elm}")), "{text}");
    }
}
