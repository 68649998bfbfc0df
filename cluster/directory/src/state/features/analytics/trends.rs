//! Finds what a tenant has held in a period, for analytics across meetings.
//!
//! The archives are scanned without decoding their records. An index by time would take memory for every meeting.

use crate::model::{MeetingId, TenantId, UserId};
use crate::state::{Archive, State};

impl State {
    /// The creator of a meeting, resident or archived. `None` unless the meeting belongs to `tenant`.
    #[must_use]
    pub fn creator_in(&self, tenant: &TenantId, id: MeetingId) -> Option<UserId> {
        match self.archive(id) {
            Some(archive) => self.archived_creator(tenant, archive),
            None => self.meeting(id).filter(|one| one.tenant == *tenant).map(|one| one.creator.clone()),
        }
    }

    fn archived_creator(&self, tenant: &TenantId, archive: &Archive) -> Option<UserId> {
        let (_, creator) = Some(archive.owner()).filter(|(owner, _)| owner == tenant)?;
        let may_be_erased = self.deferred.values().any(|one| one.identity.is_user(&creator));
        Some(if may_be_erased { self.without_erased(archive).creator } else { creator })
    }
}
