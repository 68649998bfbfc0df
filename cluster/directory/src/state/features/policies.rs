//! Stores the policy of each tenant, and enforces it where commands are applied, so that it holds for every transport.
//!
//! [`checks`] rejects the commands that a policy forbids. [`meetings`] brings existing meetings into line with it. A
//! policy contains no personal data, and never expires.

mod checks;
mod layouts;
mod meetings;
pub(crate) mod rejection;
mod retention;

use std::sync::Arc;

use crate::model::{Author, LockableSetting, MeetingId, Policy, Preset, RecordingAccess, TenantId, Timestamp};
use crate::state::{Applied, FeatureCommand, Properties, Rejection, State};

/// Before this cluster version, a policy is stored in its [compact](Policy::compact) form.
const POLICIES_AS_SENT_SINCE: u8 = 6;

/// A command about a tenant's policy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PolicyCommand {
    /// Replaces the policy, and applies it to the tenant's meetings.
    Set {
        tenant: TenantId,
        policy: Arc<Policy>,
        /// The command is rejected unless this is the [`State::policy_revision`].
        expected: Option<u64>,
    },
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StoredPolicy {
    pub(crate) policy: Arc<Policy>,
    /// Log index of the last change.
    revision: u64,
    /// When the idle sign-out was turned on.
    idle_since: Option<Timestamp>,
    /// Whether the policy has the form that its author gave it.
    is_as_sent: bool,
    /// Whether the upgrade to cluster version 7 has taken the separate tracks from it, and nobody has saved it since.
    has_lost_tracks: bool,
}

impl FeatureCommand for PolicyCommand {
    fn meeting(&self) -> Option<MeetingId> {
        None
    }

    fn properties(&self) -> Properties<'_> {
        // A shorter retention period is a way to free space.
        Properties::audited("policy.update").frees_space()
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        let Self::Set { tenant, policy, expected } = self;
        if expected.is_some_and(|expected| expected != state.policy_revision(tenant)) {
            return Err(Rejection::RecordChanged);
        }
        let since = state.policies.get(tenant).and_then(|old| old.idle_since).unwrap_or(state.now);
        let idle_since = policy.idle_minutes.map(|_| since);
        let is_as_sent = state.stores_policies_as_sent();
        let (policy, revision) = (Arc::clone(policy), state.revision);
        let stored = StoredPolicy { policy, revision, idle_since, is_as_sent, has_lost_tracks: false };
        state.policies.insert(tenant.clone(), stored);
        state.enforce_policy(tenant);
        Ok(Applied::Done)
    }
}

impl State {
    #[must_use]
    pub fn stores_policies_as_sent(&self) -> bool {
        self.cluster_version() >= POLICIES_AS_SENT_SINCE
    }

    /// The policy of a tenant in the form in which administrators get it: as it was sent, if that is known.
    #[must_use]
    pub fn policy_to_edit(&self, tenant: &TenantId) -> Option<Policy> {
        let StoredPolicy { policy, is_as_sent, .. } = self.policies.get(tenant)?;
        // The compact form has this flag only if its author has denied a right by leaving it out.
        let is_own = policy.lists_account_rights && Preset::of(policy).is_none();
        Some(if *is_as_sent || is_own { Policy::clone(policy) } else { policy.with_denials() })
    }

    /// Log index of the last change to a tenant's policy; 0 if it has none.
    #[must_use]
    pub fn policy_revision(&self, tenant: &TenantId) -> u64 {
        self.policies.get(tenant).map_or(0, |stored| stored.revision)
    }

    /// Whether a tenant's hosts see engagement scores.
    #[must_use]
    pub fn shows_engagement(&self, tenant: &TenantId) -> bool {
        self.policy(tenant).is_none_or(|policy| policy.engagement_scores)
    }

    /// Whether a sign-in that was last active at `active` has expired at `now`. Time before the idle sign-out was turned
    /// on does not count, since clients did not report their activity then.
    #[must_use]
    pub fn is_idle(&self, tenant: &TenantId, active: Timestamp, now: Timestamp) -> bool {
        let rule = self.policies.get(tenant).and_then(|stored| stored.policy.idle_minutes.zip(stored.idle_since));
        rule.is_some_and(|(minutes, since)| now.millis_since(active.max(since)) > u64::from(minutes) * 60_000)
    }

    /// Lowers the default for recordings where it is [`RecordingAccess::Tracks`]. A lock on that value limited nothing.
    pub(crate) fn remove_tracks_from_policies(&mut self) {
        let has_tracks =
            |stored: &StoredPolicy| stored.policy.meeting_defaults.recording_access == RecordingAccess::Tracks;
        let loose = self.policies.iter().filter(|(_, stored)| has_tracks(stored));
        for (tenant, mut stored) in loose.map(|(tenant, one)| (tenant.clone(), one.clone())).collect::<Vec<_>>() {
            let policy = Arc::make_mut(&mut stored.policy);
            policy.meeting_defaults.recording_access = RecordingAccess::Download;
            policy.locked.remove(&LockableSetting::RecordingAccess);
            self.policies.insert(tenant, StoredPolicy { has_lost_tracks: true, ..stored });
        }
    }

    /// The tenants whose administrators have not saved their policy since the upgrade took the separate tracks from it.
    pub fn tenants_that_lost_tracks(&self) -> impl Iterator<Item = &TenantId> {
        self.policies.iter().filter(|(_, stored)| stored.has_lost_tracks).map(|(tenant, _)| tenant)
    }

    /// Clamps the times of policies to `to`.
    pub(crate) fn correct_policies(&mut self, to: Timestamp) {
        let late = self.policies.iter().filter(|(_, stored)| stored.idle_since > Some(to));
        let late: Vec<(TenantId, StoredPolicy)> = late.map(|(tenant, one)| (tenant.clone(), one.clone())).collect();
        for (tenant, stored) in late {
            self.policies.insert(tenant, StoredPolicy { idle_since: Some(to), ..stored });
        }
    }
}
