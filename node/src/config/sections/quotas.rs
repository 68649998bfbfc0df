//! The section `[quotas]`.

use plenary_directory::state::{Quota, QuotaSetting};
use serde::Deserialize;

const MEGABYTE: u64 = 1_000_000;

/// Limits on what meetings store; 0 means no limit. A key that is not set has a default, which is not enforced if the
/// cluster was already above it.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Quotas {
    pub meeting_mb: Option<u32>,
    pub user_mb: Option<u32>,
    pub user_meetings: Option<u32>,
    pub tenant_mb: Option<u32>,
    pub tenant_meetings: Option<u32>,
    pub cluster_mb: Option<u32>,
    pub cluster_meetings: Option<u32>,
}

impl Quotas {
    pub(crate) fn setting(&self, quota: Quota) -> QuotaSetting {
        let (configured, default, unit) = match quota {
            // A webinar with 10,000 people who vote in 50 polls takes 160 MB.
            Quota::MeetingBytes => (self.meeting_mb, 500, MEGABYTE),
            // An integration often creates all meetings as one user. 1,000 meetings a day, each with ten people and
            // 200 messages, take 30 GB a year.
            Quota::UserBytes => (self.user_mb, 100_000, MEGABYTE),
            Quota::UserMeetings => (self.user_meetings, 1_000_000, 1),
            Quota::TenantBytes => (self.tenant_mb, 1_000_000, MEGABYTE),
            Quota::TenantMeetings => (self.tenant_meetings, 10_000_000, 1),
            Quota::ClusterBytes => (self.cluster_mb, 0, MEGABYTE),
            Quota::ClusterMeetings => (self.cluster_meetings, 0, 1),
        };
        QuotaSetting { limit: u64::from(configured.unwrap_or(default)) * unit, is_default: configured.is_none() }
    }
}
