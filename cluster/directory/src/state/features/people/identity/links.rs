//! Which user ids belong to one person. Each of them has a row with the whole list, the current id first.

use std::sync::Arc;

use crate::model::{TenantId, UserId, UserKind};
use crate::state::{HandoverRejection, PersonIdentity, State};

/// The maximum number of ids of one person. An erasure stores all of them in one row.
pub const LINKED_IDS_MAX: usize = 10;

/// The first cluster version that stores links.
const LINKS_SINCE_VERSION: u8 = 6;

impl State {
    pub(crate) fn stores_links(&self) -> bool {
        self.cluster_version() >= LINKS_SINCE_VERSION
    }

    /// All ids of the person who has this one, the current id first. Empty if it was never linked.
    #[must_use]
    pub fn linked_ids(&self, tenant: &TenantId, user: &UserId) -> &[UserId] {
        self.linked_ids.get(&(tenant.clone(), user.clone())).map_or(&[], |ids| ids)
    }

    /// The id with which the person continues.
    #[must_use]
    pub fn current_id<'s>(&'s self, tenant: &TenantId, user: &'s UserId) -> &'s UserId {
        self.linked_ids(tenant, user).first().unwrap_or(user)
    }

    /// Whether nobody may use an id any more, because it was linked to another. Its issuer could give it to a newcomer,
    /// whose data would count as the linked person's. The id of an account is never given out again.
    #[must_use]
    pub fn is_closed(&self, tenant: &TenantId, user: &UserId) -> bool {
        // Every request with a token asks.
        !self.linked_ids.is_empty() && self.current_id(tenant, user) != user && user.kind() != UserKind::Account
    }

    /// The former ids that somebody used after their link, which was possible before cluster version 7. They may have
    /// the data of two people, until an administrator links them again.
    pub fn contested_links(&self) -> impl Iterator<Item = &(TenantId, UserId)> {
        self.contested_links.keys()
    }

    /// One of the person's ids that is among the [`Self::contested_links`].
    #[must_use]
    pub fn contested_id<'i>(&self, identity: &'i PersonIdentity) -> Option<&'i UserId> {
        identity.ids().find(|id| self.contested_links.contains_key(&(identity.tenant.clone(), (*id).clone())))
    }

    /// The ids that a user continues. Empty if the user's own id is a former one.
    pub(crate) fn former_ids(&self, tenant: &TenantId, user: &UserId) -> &[UserId] {
        self.linked_ids(tenant, user).split_first().filter(|(current, _)| *current == user).map_or(&[], |(_, ids)| ids)
    }

    /// Records that `from` continues as `to`. A former id that is linked again leaves the person it belonged to, so that
    /// the erasure of one person does not take another with it after a mistake was corrected.
    pub(crate) fn store_link(
        &mut self,
        tenant: &TenantId,
        from: &UserId,
        to: &UserId,
    ) -> Result<(), HandoverRejection> {
        let moving: Vec<UserId> = [from].into_iter().chain(self.former_ids(tenant, from)).cloned().collect();
        let staying = |user| self.linked_ids(tenant, user).iter().filter(|id| !moving.contains(id)).cloned().collect();
        let (left, mut ids): (Vec<UserId>, Vec<UserId>) = (staying(from), staying(to));
        if ids.is_empty() {
            ids.push(to.clone());
        }
        ids.extend(moving.into_iter().filter(|id| id != to));
        if ids.len() > LINKED_IDS_MAX {
            return Err(HandoverRejection::TooManyIds);
        }
        for id in [from].into_iter().chain(ids.first()) {
            self.contested_links.remove(&(tenant.clone(), id.clone()));
        }
        self.put_linked_ids(tenant, left);
        self.put_linked_ids(tenant, ids);
        Ok(())
    }

    fn put_linked_ids(&mut self, tenant: &TenantId, ids: Vec<UserId>) {
        let ids: Arc<[UserId]> = ids.into();
        for key in ids.iter().map(|id| (tenant.clone(), id.clone())) {
            if ids.len() > 1 {
                self.linked_ids.insert(key, Arc::clone(&ids));
            } else {
                self.linked_ids.remove(&key);
            }
        }
    }

    /// Deletes the links of an erased person. A former id that is erased alone stays linked, because the polls and slides
    /// of the meetings that have moved are found only through the link.
    pub(crate) fn delete_links(&mut self, identity: &PersonIdentity) {
        if !identity.former_ids.is_empty() {
            for id in identity.ids() {
                let key = (identity.tenant.clone(), id.clone());
                self.linked_ids.remove(&key);
                self.contested_links.remove(&key);
            }
        }
    }
}
