//! The retention periods of tenants. A policy can shorten the operator's periods, but not lengthen them.

use std::time::Duration;

use crate::model::{MeetingId, Recording, RetentionDays, TenantId, Timestamp};
use crate::state::State;

const DAY: Duration = Duration::from_hours(24);

/// Selects one of a policy's retention periods.
type Kind = fn(RetentionDays) -> Option<u32>;

impl State {
    /// The period that applies to a tenant, given the operator's. `None` keeps the data.
    #[must_use]
    pub fn retention_of(&self, tenant: &TenantId, kind: Kind, of_operator: Option<Duration>) -> Option<Duration> {
        let own = self.policy(tenant).and_then(|policy| kind(policy.retention));
        own.map(|days| DAY * days).into_iter().chain(of_operator).min()
    }

    /// [`Self::retention_of`] for the tenant of a meeting, which may be archived.
    #[must_use]
    pub fn retention_in(&self, meeting: MeetingId, kind: Kind, of_operator: Option<Duration>) -> Option<Duration> {
        self.retention_of(&self.tenant_of_meeting(meeting)?, kind, of_operator)
    }

    /// The shortest period of any tenant.
    #[must_use]
    pub fn shortest_retention(&self, kind: Kind, of_operator: Option<Duration>) -> Option<Duration> {
        let own = self.policies.values().filter_map(|stored| kind(stored.policy.retention));
        own.map(|days| DAY * days).chain(of_operator).min()
    }

    /// When a recording will be deleted: at its own date, or earlier because of the policy.
    #[must_use]
    pub fn deletion_time(&self, recording: &Recording) -> Option<Timestamp> {
        if self.policies.is_empty() {
            return recording.delete_at;
        }
        let kept = self.retention_in(recording.meeting, |days| days.recording_days, None);
        let by_policy = kept.zip(recording.ended_at).map(|(kept, end)| end.after(kept));
        recording.delete_at.into_iter().chain(by_policy).min()
    }

    /// The recordings of all tenants that are older than `kept` at `time` and not held, each with the time when it
    /// reached that age.
    pub fn recordings_older_than(
        &self,
        kept: Duration,
        time: Timestamp,
    ) -> impl Iterator<Item = (Timestamp, &Recording)> {
        let ended = self.all_recordings().filter(|one| !one.is_held);
        ended.filter_map(move |one| Some((one.ended_at?.after(kept), one))).filter(move |(at, _)| *at <= time)
    }
}
