//! What administrators and identity providers decide about users.

use fastrand::Rng;
use plenary_directory::state::{AccountCommand, Command, ProfileCommand};
use serde_json::{Value, json};

use super::is_from_join;
use crate::model::facts::{Person, Policy, Secret};
use crate::model::school::{School, TENANT};
use crate::model::{Outcome, choice};
use crate::support::campus::strictest_settings;

impl School {
    pub(super) fn user_path(&self, collection: &str, who: Person) -> String {
        format!("{collection}/{}", self.facts.user_ids[&who].replace('%', "%25"))
    }

    pub(super) async fn set_user_type(&mut self, who: Person, user_type: &'static str) -> Outcome {
        self.facts.user_types.insert(who, user_type);
        if who.has_account() {
            return self
                .by_operator("PATCH", &self.user_path("accounts", who), json!({"user_type": user_type}))
                .await
                .map(drop);
        }
        self.facts.revoke(who, |secret| secret == Secret::UserToken);
        self.sign_in(who).await
    }

    /// Only a SAML sign-in is held, and the model's provider speaks OpenID Connect.
    pub(super) async fn confirm_name(&mut self, who: Person) -> Outcome {
        let (tenant, user) = (TENANT.parse().unwrap(), self.facts.user_ids[&who].parse().unwrap());
        self.node
            .propose(Command::Profile(ProfileCommand::HoldSignIn { tenant, user, name: who.name().to_owned() }))
            .await?;
        self.by_operator("POST", &format!("{}/confirm", self.user_path("users", who)), json!({"name": who.name()}))
            .await?;
        self.facts.revoke(who, |secret| secret == Secret::UserToken);
        self.sign_in(who).await
    }

    pub(super) async fn set_policy(&mut self, seed: u64) -> Outcome {
        self.save_policy(choice::policy(&mut Rng::with_seed(seed)), strictest_settings()).await
    }

    pub(super) async fn save_policy(&mut self, policy: Policy, defaults: Value) -> Outcome {
        let policy = self.facts.policy.insert(policy);
        let roles: Vec<Value> =
            policy.roles.iter().map(|(role, rights)| json!({"role": role, "rights": rights})).collect();
        let body = json!({
            "roles": roles, "other_roles": policy.other_roles,
            "meeting_defaults": defaults, "locked": policy.locked,
        });
        self.by_operator("PUT", "policy", body).await.map(drop)
    }

    /// Everything that a person received or made ends for good, except emailed links and their issuer's tokens.
    fn oust(&mut self, who: Person) {
        let stays = |secret| matches!(secret, Secret::MailLink(_)) || secret == Secret::UserToken && who.has_issuer();
        self.facts.revoke(who, |secret| !stays(secret));
        self.facts.meeting_mut().call.disconnect(who);
    }

    pub(super) async fn disable(&mut self, who: Person) -> Outcome {
        self.oust(who);
        self.facts.disabled.insert(who);
        self.by_operator("POST", &format!("{}/disable", self.user_path("users", who)), Value::Null).await.map(drop)
    }

    pub(super) async fn enable(&mut self, who: Person) -> Outcome {
        self.facts.disabled.remove(&who);
        self.by_operator("POST", &format!("{}/enable", self.user_path("users", who)), Value::Null).await?;
        if who.is_linked() { Ok(()) } else { self.sign_in(who).await }
    }

    /// In a cluster, the leader's review of an LDAP directory proposes this command and the next.
    pub(super) async fn disable_by_provider(&mut self, who: Person) -> Outcome {
        self.oust(who);
        self.facts.disabled.insert(who);
        let (tenant, user) = (TENANT.parse().unwrap(), self.facts.user_ids[&who].parse().unwrap());
        self.node.propose(Command::Account(AccountCommand::DisableByProvider { tenant, user })).await
    }

    pub(super) async fn enable_by_provider(&mut self, who: Person) -> Outcome {
        self.facts.disabled.remove(&who);
        let (tenant, user) = (TENANT.parse().unwrap(), self.facts.user_ids[&who].parse().unwrap());
        self.node.propose(Command::Account(AccountCommand::EnableByProvider { tenant, user })).await?;
        self.sign_in(who).await
    }

    /// Takes a person whose former accounts have been removed.
    pub(super) async fn erase(&mut self, who: Person) -> Outcome {
        let ids: Vec<_> = self.facts.ids_of(who).map(|one| (one, self.facts.now)).collect();
        self.facts.erased_at.extend(ids);
        self.facts.user_ids.entry(who).or_insert_with(|| who.address());
        self.delete(who, "people").await
    }

    pub(super) async fn delete(&mut self, who: Person, collection: &str) -> Outcome {
        self.oust(who);
        self.facts.meetings.iter_mut().for_each(|meeting| meeting.forget(who, None));
        self.facts.meeting_mut().call.promoted.remove(&who);
        self.facts.gone.extend(who.has_account().then_some(who));
        self.by_operator("DELETE", &self.user_path(collection, who), Value::Null).await?;
        if !self.facts.is_out(who) {
            // Their provider still vouches for them, so they can sign in as a new user.
            self.facts.user_ids.remove(&who);
        }
        Ok(())
    }

    pub(super) async fn link(&mut self, former: Person, heir: Person) -> Outcome {
        let current = self.facts.current();
        self.facts.heirs.insert(former, heir);
        self.facts.meeting_mut().call.disconnect(former);
        // Where both have attended, each keeps their own record.
        if !self.facts.meeting().has_seen(heir) {
            self.facts.meeting_mut().forget(former, Some(heir));
            self.facts.revoke(former, |secret| is_from_join(secret, current));
        }
        let path = format!("{}/link", self.user_path("users", former));
        self.by_operator("POST", &path, json!({"user_id": self.facts.user_ids[&heir]})).await.map(drop)
    }
}
