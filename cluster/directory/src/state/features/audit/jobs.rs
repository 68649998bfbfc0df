//! The queue of archives that are due. They are written in order, so they share one job's failures and delay.

use std::time::Duration;

use uuid::Uuid;

use super::archives::AUDIT_ARCHIVE_ENTRIES;
use crate::model::{MeetingId, TenantId};
use crate::state::jobs::Declaration;
use crate::state::{Backlog, Backoff, Job, Queue, State};

/// Writing the next archive of the audit trail.
pub const AUDIT_JOB: Job = Job { queue: Queue::Audit, meeting: MeetingId::from_uuid(Uuid::nil()), item: 0 };

/// Attempts are cheap, and the trail fills up meanwhile.
pub(crate) const QUEUE: Declaration = Declaration {
    count: Some(count),
    backoff: Backoff { first: Duration::from_secs(5), longest: Duration::from_secs(15) },
    ..Declaration::RECORDED
};

fn count(state: &State, tenant: Option<&TenantId>, backlog: &mut Backlog) {
    // An archive belongs to no single tenant.
    if tenant.is_some() {
        return;
    }
    let mut problem = state.job(AUDIT_JOB).map(|record| record.cause.as_str());
    state.audit_backlog(AUDIT_ARCHIVE_ENTRIES).for_each(|entry| backlog.add(Some(entry.at), problem.take()));
}
