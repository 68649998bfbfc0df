//! Finds and revokes the secrets that a person has made.

use std::collections::BTreeSet;

use super::makers::key_as_maker;
use crate::model::{ApiKey, Author, Invitation, KeyId, LiveKitKey, TenantId, UserId};
use crate::state::State;
use crate::state::features::people::secrets::Secret;
use crate::state::index::lookup::Term;

impl State {
    /// The creator to store with a new key or invitation. `None` in cluster version 1, which has no such field.
    pub(crate) fn creator_to_record(&self, by: Option<&UserId>) -> Option<UserId> {
        by.filter(|_| self.cluster_version() >= 2).cloned()
    }

    /// The secrets that a user has made, directly or through a chain of keys. The keys in `keep` are included, but not
    /// what was made with them.
    #[must_use]
    pub fn issued_by(&self, tenant: &TenantId, user: &UserId, keep: &[KeyId]) -> BTreeSet<Secret> {
        let follows_all_keys = self.cluster_version() >= 4;
        let mut found = self.secrets_of_version_1(tenant, user);
        found.extend(self.secrets_naming(tenant, user).into_iter().chain(self.recorded_secrets(tenant, user)));
        found.extend(self.keys_of(tenant, user).filter(|_| follows_all_keys).map(|key| Secret::ApiKey(key.id)));
        let mut secrets = BTreeSet::new();
        while let Some(secret) = found.pop() {
            let (true, Secret::ApiKey(id)) = (secrets.insert(secret), secret) else { continue };
            let Some(maker) = key_as_maker(id).filter(|_| !keep.contains(&id)) else { continue };
            // Earlier versions look for further keys and invitations only if the key has a user of its own.
            let is_followed = follows_all_keys || self.key(id).is_some_and(|key| key.user == maker);
            let made = self.secrets_naming(tenant, &maker).into_iter().chain(self.recorded_secrets(tenant, &maker));
            found.extend(made.filter(|one| is_followed || !matches!(one, Secret::ApiKey(_) | Secret::Invitation(_))));
        }
        secrets
    }

    /// The secrets with this `created_by`.
    pub(super) fn secrets_naming(&self, tenant: &TenantId, creator: &UserId) -> Vec<Secret> {
        let creator = Some(creator);
        let keys = self.keys_by(tenant, creator).map(|key| Secret::ApiKey(key.id));
        let invitations = self.invitations_by(tenant, creator).map(|one| Secret::Invitation(one.id));
        let livekit = self.livekit_keys().filter(|key| key.tenant == *tenant && key.created_by.as_ref() == creator);
        let webhooks = self.webhooks(tenant).filter(|one| one.created_by.as_ref() == creator);
        let others = livekit.map(|key| Secret::LiveKitKey(key.id)).chain(webhooks.map(|one| Secret::Webhook(one.id)));
        keys.chain(invitations).chain(others).collect()
    }

    fn secrets_of_version_1(&self, tenant: &TenantId, user: &UserId) -> Vec<Secret> {
        let recorded = self.recorded_creations(tenant, user);
        let keys = recorded.iter().filter_map(|id| self.key(id.parse().ok()?));
        let keys = keys.filter(|key| key.tenant == *tenant && key.created_by.is_none());
        let invitations = recorded.iter().filter_map(|id| self.invitation(id.parse().ok()?));
        let invitations = invitations.filter(|one| one.tenant == *tenant && one.created_by.is_none());
        keys.map(|key| Secret::ApiKey(key.id)).chain(invitations.map(|one| Secret::Invitation(one.id))).collect()
    }

    fn keys_by(&self, tenant: &TenantId, creator: Option<&UserId>) -> impl Iterator<Item = &ApiKey> {
        let found = self.index.lookup.find(&Term::KeysBy(tenant, creator));
        let keys = found.filter_map(|id| self.key(KeyId::from_uuid(id)));
        keys.filter(move |key| key.tenant == *tenant && key.created_by.as_ref() == creator)
    }

    fn invitations_by(&self, tenant: &TenantId, creator: Option<&UserId>) -> impl Iterator<Item = &Invitation> {
        let found = self.find_invitations(&Term::InvitationsBy(tenant, creator));
        found.filter(move |one| one.tenant == *tenant && one.created_by.as_ref() == creator)
    }

    /// Looks up in the audit trail which keys and invitations the user created. This is needed because records from
    /// version 1 don't store their creator.
    fn recorded_creations(&self, tenant: &TenantId, user: &UserId) -> BTreeSet<&str> {
        if self.keys_by(tenant, None).next().is_none() && self.invitations_by(tenant, None).next().is_none() {
            return BTreeSet::new();
        }
        let subjects: BTreeSet<_> = self.subjects(tenant, user).collect();
        let is_creation = |action: &str| matches!(action, "key.create" | "account.invite");
        // Entries from cluster version 1 are at the start of the trail, and are the only entries without a category.
        let of_version_1 = self.audit_with_evidence().take_while(|entry| entry.category.is_none());
        let theirs = of_version_1.filter(|entry| subjects.contains(&entry.subject) && is_creation(&entry.action));
        theirs.filter_map(|entry| entry.about.as_deref()).collect()
    }

    /// Revokes the secrets that a user has made; webhooks are only disabled. The keys in `keep` pass to `by`. Does nothing
    /// in version 1.
    pub(crate) fn revoke_issued(&mut self, tenant: &TenantId, user: &UserId, keep: &[KeyId], by: Option<&Author>) {
        if self.cluster_version() < 2 {
            return;
        }
        let mut secrets = self.issued_by(tenant, user, keep);
        let is_kept_api_key = |one: &Secret| matches!(one, Secret::ApiKey(id) if keep.contains(id));
        secrets.extend(self.issued_by(tenant, user, &[]).into_iter().filter(is_kept_api_key));
        self.disable_webhooks_of(tenant, user, |id| secrets.contains(&Secret::Webhook(id)));
        for secret in secrets {
            if let Secret::ApiKey(id) | Secret::LiveKitKey(id) = secret
                && keep.contains(&id)
            {
                self.remove_maker(secret);
                self.transfer_key(secret, id, by);
            } else {
                self.revoke_secret(tenant, secret);
            }
        }
    }

    pub(super) fn revoke_secret(&mut self, tenant: &TenantId, secret: Secret) {
        self.remove_maker(secret);
        match secret {
            Secret::ApiKey(id) => self.remove_key(id),
            Secret::LiveKitKey(id) => self.remove_livekit_key(tenant, id),
            Secret::Invitation(id) => self.remove_invitation(id),
            Secret::Webhook(_) => {}
            Secret::WatchLink(meeting) => self.revoke_watch_link(meeting),
            Secret::Share { meeting, recording } => {
                self.recording_shares.remove(&(meeting, recording));
            }
            Secret::CalendarFeed(digest) => {
                if let Some((tenant, owner)) = self.calendar_feed_owner(digest).cloned() {
                    self.delete_calendar_feed(&tenant, &owner);
                }
            }
        }
    }

    fn transfer_key(&mut self, secret: Secret, id: KeyId, to: Option<&Author>) {
        let created_by = to.and_then(|to| to.user.clone());
        if let Some(key) = self.key(id).cloned() {
            self.put_key(ApiKey { created_by, ..key });
        } else if let Some(key) = self.livekit_key(id).cloned() {
            self.livekit_keys.insert(id, LiveKitKey { created_by, ..key });
        }
        if let Some(to) = to {
            self.record_makers(&[secret], to);
        }
    }
}
