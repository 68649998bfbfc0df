//! Reports digests of this node's shared settings to the cluster, and logs how they differ from those of other nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::hmac;
use plenary_cluster::raft::RaftNode;
use plenary_directory::changes::Topic;
use plenary_directory::directory::Directory;
use plenary_directory::model::SharedSettings;
use plenary_directory::state::{Command, SettingDifferences, is_retention_key};
use serde_json::Value;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::config::Config;
use crate::link::Identity;
use crate::ticks;

/// How often the report is checked and compared with the others.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The first cluster version in which nodes report their settings.
const REPORTS_SINCE: u8 = 3;

/// Keeps this node's report current, and compares it with the others.
pub(crate) struct SettingsCheck {
    directory: Arc<RaftNode>,
    identity: Arc<Identity>,
    values: BTreeMap<&'static str, Value>,
    /// The differences that were last logged.
    logged: Option<String>,
    changes: watch::Receiver<u64>,
    agrees_on_retention: bool,
}

impl SettingsCheck {
    pub(crate) fn new(directory: Arc<RaftNode>, identity: Arc<Identity>, config: &Config) -> Self {
        let mut changes = directory.changes().watch(Topic::Settings);
        changes.mark_changed();
        Self {
            directory,
            identity,
            values: config.shared_settings(),
            logged: None,
            changes,
            agrees_on_retention: false,
        }
    }

    /// Runs until cancelled.
    pub(crate) async fn run(mut self, cancelled: CancellationToken) {
        let mut checks = ticks::interval(CHECK_INTERVAL);
        let check_for_ever = async {
            loop {
                checks.tick().await;
                self.check().await;
            }
        };
        cancelled.run_until_cancelled(check_for_ever).await;
    }

    pub(crate) async fn check(&mut self) {
        self.report().await;
        if self.changes.borrow_and_update().has_changed() {
            self.compare();
        }
        let has_jumped = self.directory.read_local().time_jump(self.directory.time()).is_some();
        metrics::gauge!("plenary_clock_jump_unconfirmed").set(u8::from(has_jumped));
        metrics::gauge!("plenary_retention_paused").set(u8::from(has_jumped || !self.agrees_on_retention));
    }

    fn compare(&mut self) {
        let state = self.directory.read_local();
        self.agrees_on_retention = state.agrees_on_retention();
        let differences = state.setting_differences(self.directory.id());
        metrics::gauge!("plenary_settings_differing").set(differences.len() as f64);
        let text = describe(&differences);
        if text != self.logged {
            match &text {
                Some(differences) => tracing::warn!(differences, "the nodes have different shared settings"),
                None => tracing::info!("the settings of all nodes match again"),
            }
            self.logged = text;
        }
    }

    /// Reports the settings, unless the state already has them for the current epoch and secret.
    async fn report(&self) {
        let (state, node) = (self.directory.read_local(), self.directory.id());
        // The leader may not have raised the version yet. In that case, proposing raises it.
        if state.cluster_version().max(state.supported_version()) < REPORTS_SINCE {
            return;
        }
        let (secret, epoch) = (self.identity.secret().hmac_key(), self.directory.epoch());
        // The values can't change within an epoch.
        let secret_id = digests(&secret, epoch, &BTreeMap::new()).secret_id;
        if state.shared_settings(node).is_none_or(|known| (known.epoch, known.secret_id) != (epoch, secret_id)) {
            let command = Command::ReportSettings { node, settings: Arc::new(digests(&secret, epoch, &self.values)) };
            if let Err(error) = self.directory.propose(None, command).await {
                tracing::debug!(%error, "could not report this node's settings yet");
            }
        }
    }
}

fn digests(secret: &hmac::Key, epoch: u64, values: &BTreeMap<&str, Value>) -> SharedSettings {
    let digest = |text: &str| {
        // The prefix separates these digests from other uses of the secret.
        let tag = hmac::sign(secret, format!("plenary shared setting\0{text}").as_bytes());
        *tag.as_ref().first_chunk().expect("SHA-256 has 32 bytes")
    };
    let digests = values.iter().map(|(key, value)| ((*key).to_owned(), digest(&format!("{key}={value}"))));
    SharedSettings { epoch, secret_id: digest(""), digests: digests.collect() }
}

/// Names the keys, the other nodes and the fix; `None` without differences.
pub(crate) fn describe(differences: &SettingDifferences<'_>) -> Option<String> {
    let mut keys_by_nodes: BTreeMap<_, BTreeSet<String>> = BTreeMap::new();
    for (key, nodes) in differences {
        keys_by_nodes.entry(nodes).or_default().insert(format!("`{key}`"));
    }
    let parts = keys_by_nodes.into_iter().map(|(nodes, keys)| {
        let nodes: Vec<String> = nodes.iter().map(|node| format!("node {node}")).collect();
        let verb = if keys.len() == 1 { "differs" } else { "differ" };
        format!("{} {verb} from {}", Vec::from_iter(keys).join(", "), nodes.join(" and "))
    });
    let parts = parts.reduce(|all, part| format!("{all}; {part}"))?;
    let pauses = differences.keys().copied().any(is_retention_key);
    let retention = if pauses { "; until then, retention deletes nothing" } else { "" };
    Some(format!("{parts}: set the same values on every node and restart the changed nodes{retention}"))
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::NodeId;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_guessed_value_can_not_be_checked_without_the_secret() {
        let of = |secret: &[u8], password: &str| {
            let values = [("mail.smtp", json!(password)), ("mail.oauth.secret", json!(password))].into();
            digests(&hmac::Key::new(hmac::HMAC_SHA256, secret), 1, &values)
        };
        let (own, guess) = (of(b"cluster", "123456"), of(b"outsider", "123456"));
        assert_eq!(own, of(b"cluster", "123456"));
        assert_ne!(own.digests, of(b"cluster", "654321").digests);
        assert!(own.secret_id != guess.secret_id && own.digests["mail.smtp"] != guess.digests["mail.smtp"]);
        assert_ne!(own.digests["mail.smtp"], own.digests["mail.oauth.secret"], "a reused password must not show");
    }

    #[test]
    fn keys_are_grouped_by_the_nodes_that_differ() {
        let (one, both) = (vec![NodeId::new(3)], vec![NodeId::new(3), NodeId::new(7)]);
        let differences = [("auth.issuers", both.clone()), ("http.url", one), ("mail.from", both)].into();
        assert_eq!(
            describe(&differences).expect("there are differences"),
            "`http.url` differs from node 3; `auth.issuers`, `mail.from` differ from node 3 and node 7: set the same \
             values on every node and restart the changed nodes"
        );
        assert_eq!(describe(&SettingDifferences::new()), None);
    }
}
