//! The role of an application whose last API key is gone. Its meetings go on, and the policy treats them as before.

use crate::model::{APPLICATION_ROLE, KeyId, TenantId, UserId};
use crate::state::State;

/// Before this cluster version, such an application counts as a user without a role.
const KEY_ROLES_SINCE: u8 = 6;

impl State {
    pub(crate) fn keeps_key_roles(&self) -> bool {
        self.cluster_version() >= KEY_ROLES_SINCE
    }

    /// Follows the removal of a key, before which its user had the role `before`.
    pub(super) fn keep_key_role(&mut self, tenant: &TenantId, user: &UserId, before: Option<String>) {
        if !self.keeps_key_roles() {
            return;
        }
        let key = (tenant.clone(), user.clone());
        // An unknown user has created nothing.
        let is_lost = |role: &String| self.knows_user(tenant, user) && self.role_of(tenant, Some(user)) != Some(role);
        if let Some(role) = before.filter(is_lost) {
            self.key_roles.insert(key, role);
        } else {
            self.key_roles.remove(&key);
        }
    }

    /// Finds the keys that earlier cluster versions have revoked. Only a key without a `user_id` can be told from a
    /// person, by its id in the audit trail.
    pub(crate) fn recover_key_roles(&mut self) {
        let created = self.audit(0).filter(|entry| matches!(entry.action.as_str(), "key.create" | "key.revoke"));
        let revoked = created.filter_map(|entry| {
            let id = entry.about.as_deref()?;
            let (key, user): (KeyId, UserId) = (id.parse().ok()?, id.parse().ok()?);
            let has_no_role = self.person(&entry.tenant, &user)?.user_type.is_none();
            (self.key(key).is_none() && has_no_role).then(|| (entry.tenant.clone(), user))
        });
        for key in revoked.collect::<Vec<_>>() {
            self.key_roles.insert(key, APPLICATION_ROLE.to_owned());
        }
    }
}
