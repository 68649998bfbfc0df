//! The API keys and invitations that an administrator has created. Removing the administrator revokes them and the
//! administrator's LiveKit keys, and disables the administrator's webhooks.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::{ApiKey, Invitation, InvitationId, KeyId, TenantId, UserId};
use crate::state::State;
use crate::state::index::lookup::Term;

impl State {
    /// The creator to store with a new key or invitation. `None` in cluster version 1, which has no such field.
    pub(crate) fn creator_to_record(&self, by: Option<&UserId>) -> Option<UserId> {
        by.filter(|_| self.cluster_version() >= 2).cloned()
    }

    /// The API keys and invitations that a user has created, either directly or using one of their keys. Keys in `keep`
    /// are omitted.
    #[must_use]
    pub fn issued_by(&self, tenant: &TenantId, user: &UserId, keep: &[KeyId]) -> (Vec<&ApiKey>, Vec<&Invitation>) {
        let recorded = self.recorded_creations(tenant, user);
        let unnamed = recorded.iter().filter_map(|id| self.key(id.parse().ok()?));
        let mut found: Vec<&ApiKey> = unnamed.filter(|key| key.tenant == *tenant && key.created_by.is_none()).collect();
        let mut keys: BTreeMap<KeyId, &ApiKey> = BTreeMap::new();
        let mut creators = vec![user.clone()];
        let mut checked = 0;
        loop {
            for key in found.into_iter().filter(|key| !keep.contains(&key.id)) {
                // A key with its own user identity may have created further keys.
                if keys.insert(key.id, key).is_none() && key.user.as_str() == key.id.to_string() {
                    creators.push(key.user.clone());
                }
            }
            let Some(creator) = creators.get(checked) else { break };
            found = self.keys_by(tenant, Some(creator)).collect();
            checked += 1;
        }
        let unnamed = recorded.iter().filter_map(|id| self.invitation(id.parse().ok()?));
        let unnamed = unnamed.filter(|one| one.tenant == *tenant && one.created_by.is_none());
        let named = creators.iter().flat_map(|creator| self.invitations_by(tenant, Some(creator)));
        let mut invitations: Vec<&Invitation> = unnamed.chain(named).collect();
        invitations.sort_by_key(|one| one.id);
        (keys.into_values().collect(), invitations)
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
        let of_version_1 = self.audit(0).take_while(|entry| entry.category.is_none());
        let theirs = of_version_1.filter(|entry| subjects.contains(&entry.subject) && is_creation(&entry.action));
        theirs.filter_map(|entry| entry.about.as_deref()).collect()
    }

    /// Revokes the API keys and invitations that a user has created, and disables their webhooks. Keys in `keep` get a
    /// new owner. Does nothing in version 1.
    pub(crate) fn revoke_issued(&mut self, tenant: &TenantId, user: &UserId, keep: &[KeyId], by: Option<&UserId>) {
        if self.cluster_version() < 2 {
            return;
        }
        self.revoke_livekit_keys_by(tenant, user, keep, by);
        let kept: Vec<ApiKey> =
            self.issued_by(tenant, user, &[]).0.into_iter().filter(|key| keep.contains(&key.id)).cloned().collect();
        let (keys, invitations) = self.issued_by(tenant, user, keep);
        let keys: Vec<KeyId> = keys.iter().map(|key| key.id).collect();
        let invitations: Vec<InvitationId> = invitations.iter().map(|one| one.id).collect();
        self.disable_webhooks_of(tenant, user, &keys);
        for id in keys {
            self.remove_key(id);
        }
        for id in invitations {
            self.remove_invitation(id);
        }
        for key in kept {
            self.put_key(ApiKey { created_by: by.cloned(), ..key });
        }
    }
}
