//! API keys.

use std::sync::Arc;

use crate::model::{ApiKey, KeyId, TenantId, UserId};
use crate::state::features::people::secrets::Secret;
use crate::state::index::Index;
use crate::state::index::lookup::{Term, terms_of_key};
use crate::state::{Applied, Rejection, State};

/// The maximum size of all texts in a key, in bytes.
const KEY_TEXT_MAX: usize = 4 * 1024;

impl State {
    /// The API keys of a tenant, oldest first.
    pub fn keys(&self, tenant: &TenantId) -> impl Iterator<Item = &ApiKey> {
        self.keys_after(tenant, None)
    }

    /// The API keys of a tenant with an id after `after`, oldest first.
    pub fn keys_after(&self, tenant: &TenantId, after: Option<KeyId>) -> impl Iterator<Item = &ApiKey> {
        let later = self.index.lookup.find_after(&Term::Keys(tenant), after.map(|id| id.uuid()));
        later.filter_map(|id| self.key(KeyId::from_uuid(id))).filter(move |key| key.tenant == *tenant)
    }

    pub(crate) fn create_key(&mut self, key: &ApiKey, by: Option<&UserId>) -> Result<Applied, Rejection> {
        if self.keys.contains_key(&key.id) {
            return Err(Rejection::AlreadyExists);
        }
        if key.name.len() + key.user_type.as_ref().map_or(0, String::len) > KEY_TEXT_MAX {
            return Err(Rejection::TooLarge);
        }
        let created_by = self.creator_to_record(by);
        self.put_key(ApiKey { created_at: self.now, created_by, ..key.clone() });
        Ok(Applied::Done)
    }

    pub(crate) fn revoke_key(&mut self, tenant: &TenantId, id: KeyId) -> Result<Applied, Rejection> {
        self.key(id).filter(|key| key.tenant == *tenant).ok_or(Rejection::KeyNotFound)?;
        self.pass_on_secrets(tenant, id);
        self.remove_key(id);
        Ok(Applied::Done)
    }

    /// Inserts or replaces a key.
    pub(crate) fn put_key(&mut self, key: ApiKey) {
        self.index.change_key(self.keys.get(&key.id).map(|old| &**old), Some(&key));
        self.keys.insert(key.id, Arc::new(key));
    }

    pub(crate) fn remove_key(&mut self, id: KeyId) {
        let role = self.key(id).and_then(|key| self.role_of(&key.tenant, Some(&key.user))).map(str::to_owned);
        if let Some(key) = self.keys.remove(&id) {
            self.index.change_key(Some(&key), None);
            self.keep_key_role(&key.tenant, &key.user, role);
            self.remove_maker(Secret::ApiKey(id));
            self.stop_streams_of_key(id);
        }
    }
}

impl Index {
    /// Updates the index entries of a key.
    pub(crate) fn change_key(&mut self, old: Option<&ApiKey>, new: Option<&ApiKey>) {
        if let Some(key) = old.or(new) {
            let [old, new] = [old, new].map(|one| one.into_iter().flat_map(terms_of_key));
            self.lookup.change(key.id.uuid(), old, new);
        }
    }
}
