//! Quotas and memory pressure: the two reasons for which the cluster refuses new content.
//!
//! The limits and each node's memory pressure enter the log as commands, and the counters (`ledger`) are derived from
//! the rows, so every node decides alike. `cluster/adr/0008-quotas.md` gives the reasons.

mod guests;
pub(crate) mod ledger;
pub(crate) mod peaks;
mod pressure;
mod usage;

#[cfg(test)]
mod tests;

pub use pressure::MemoryPressure;
pub use usage::Usage;

use crate::format::{enum_layout, struct_layout};
use crate::model::{Author, MeetingId, NodeId, TenantId, UserId};
use crate::state::{Applied, Command, FeatureCommand, Properties, Rejection, State};

/// A limit that the operator can set. A meeting counts towards the quotas of its creator and its tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Quota {
    // The numbers are the stored keys of the table `quotas`.
    MeetingBytes = 0,
    UserBytes = 1,
    UserMeetings = 2,
    TenantBytes = 3,
    TenantMeetings = 4,
    ClusterBytes = 5,
    ClusterMeetings = 6,
}

impl Quota {
    pub const ALL: [Self; 7] = [
        Self::MeetingBytes,
        Self::UserBytes,
        Self::UserMeetings,
        Self::TenantBytes,
        Self::TenantMeetings,
        Self::ClusterBytes,
        Self::ClusterMeetings,
    ];

    /// The configuration key that sets this quota.
    #[must_use]
    pub const fn key(self) -> &'static str {
        match self {
            Self::MeetingBytes => "quotas.meeting_mb",
            Self::UserBytes => "quotas.user_mb",
            Self::UserMeetings => "quotas.user_meetings",
            Self::TenantBytes => "quotas.tenant_mb",
            Self::TenantMeetings => "quotas.tenant_meetings",
            Self::ClusterBytes => "quotas.cluster_mb",
            Self::ClusterMeetings => "quotas.cluster_meetings",
        }
    }

    /// The counter that this quota limits.
    const fn counter(self, usage: Usage) -> u64 {
        match self {
            Self::MeetingBytes | Self::UserBytes | Self::TenantBytes | Self::ClusterBytes => usage.bytes,
            Self::UserMeetings | Self::TenantMeetings | Self::ClusterMeetings => usage.meetings,
        }
    }
}

/// The configured value of a quota.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QuotaSetting {
    /// The limit in bytes or meetings; 0 means no limit.
    pub limit: u64,
    /// True if the operator has not set the quota.
    pub is_default: bool,
}

/// A quota as the cluster applies it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct StoredQuota {
    setting: QuotaSetting,
    /// False for a default that the cluster had already reached when the default was introduced.
    is_enforced: bool,
}

/// A command about quotas or memory pressure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum QuotaCommand {
    /// Replaces the settings of these quotas.
    SetQuotas(Vec<(Quota, QuotaSetting)>),
    /// Reports a node's memory pressure. The report is valid until the node restarts or is marked as down.
    SetMemoryPressure { node: NodeId, node_epoch: u64, level: MemoryPressure },
}

enum_layout!(Quota {
    0 since 3: MeetingBytes,
    1 since 3: UserBytes,
    2 since 3: UserMeetings,
    3 since 3: TenantBytes,
    4 since 3: TenantMeetings,
    5 since 3: ClusterBytes,
    6 since 3: ClusterMeetings,
});
struct_layout!(QuotaSetting { limit, is_default });
struct_layout!(StoredQuota { setting, is_enforced });
enum_layout!(QuotaCommand {
    0 since 3: SetQuotas(settings),
    1 since 3: SetMemoryPressure { node, node_epoch, level },
});

impl FeatureCommand for QuotaCommand {
    fn meeting(&self) -> Option<MeetingId> {
        None
    }

    fn properties(&self) -> Properties<'_> {
        Properties::default().frees_space()
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::SetQuotas(settings) => {
                settings.iter().for_each(|(quota, setting)| state.set_quota(*quota, *setting));
                Ok(Applied::Done)
            }
            Self::SetMemoryPressure { node, node_epoch, level } => {
                state.set_memory_pressure(*node, *node_epoch, *level)
            }
        }
    }
}

impl State {
    /// The setting that the cluster last received for a quota.
    #[must_use]
    pub fn quota_setting(&self, quota: Quota) -> Option<QuotaSetting> {
        self.quotas.get(&(quota as u32)).map(|stored| stored.setting)
    }

    /// The limit that is enforced, in bytes or meetings; `None` if there is no limit, or if it only causes a warning.
    #[must_use]
    pub fn quota(&self, quota: Quota) -> Option<u64> {
        let stored = self.quotas.get(&(quota as u32)).filter(|stored| stored.is_enforced)?;
        Some(stored.setting.limit).filter(|limit| *limit > 0)
    }

    /// Checks that content can be added to a meeting.
    ///
    /// # Errors
    /// The quota that is used up, or the memory pressure.
    pub fn check_new_content(&self, meeting: MeetingId) -> Result<(), Rejection> {
        let Some((tenant, user)) = self.ledger.payer(meeting) else { return Ok(()) };
        self.check_quota(Quota::MeetingBytes, self.meeting_usage(meeting))?;
        self.check_new_bytes(&tenant, &user)
    }

    pub(crate) fn check_new_meeting(&self, tenant: &TenantId, user: &UserId) -> Result<(), Rejection> {
        self.check_user_quota(Quota::UserMeetings, user, self.user_usage(tenant, user))?;
        self.check_quota(Quota::TenantMeetings, self.tenant_usage(tenant))?;
        self.check_quota(Quota::ClusterMeetings, self.total_usage())?;
        self.check_new_bytes(tenant, user)
    }

    fn check_new_bytes(&self, tenant: &TenantId, user: &UserId) -> Result<(), Rejection> {
        let of_user = self.user_usage(tenant, user);
        self.check_user_quota(Quota::UserBytes, user, of_user)?;
        self.check_quota(Quota::TenantBytes, self.tenant_usage(tenant))?;
        self.check_quota(Quota::ClusterBytes, self.total_usage())?;
        self.check_memory(of_user)
    }

    /// An application creates the meetings of a whole campus, so only its tenant's quotas limit it.
    fn check_user_quota(&self, quota: Quota, user: &UserId, usage: Usage) -> Result<(), Rejection> {
        let is_exempt = user.integration_name().is_some() && self.cluster_version() >= 5;
        if is_exempt { Ok(()) } else { self.check_quota(quota, usage) }
    }

    /// Checks that a quota is not used up. The command that crosses a byte limit is still accepted.
    fn check_quota(&self, quota: Quota, usage: Usage) -> Result<(), Rejection> {
        let reached = self.quota(quota).filter(|limit| quota.counter(usage) >= *limit);
        reached.map_or(Ok(()), |limit| Err(Rejection::QuotaReached { quota, limit }))
    }

    /// Updates the counters after a command, and enforces the bound on former guests.
    pub(crate) fn settle_usage(&mut self, command: &Command) {
        self.count_changes();
        if self.evict_brief_visit(command) {
            self.count_changes();
        }
    }

    fn set_quota(&mut self, quota: Quota, setting: QuotaSetting) {
        if self.quota_setting(quota) != Some(setting) {
            // An upgrade must not stop a cluster that has grown beyond a default which its operator never chose.
            let is_enforced = !setting.is_default || self.highest_usage(quota) < setting.limit;
            self.quotas.insert(quota as u32, StoredQuota { setting, is_enforced });
        }
    }
}
