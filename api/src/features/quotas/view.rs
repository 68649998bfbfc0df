//! The JSON representation of usage and quotas. It has sizes, but nothing of a meeting's content.

use plenary_directory::model::{Meeting, MeetingId, TenantId, UserId};
use plenary_directory::state::{Quota, State, Usage};
use plenary_protocol::MeetingState;
use schemars::JsonSchema;
use serde::Serialize;

use crate::features::accounts::names::display_name;
use crate::features::meetings::view::meeting_state;

/// The usage of the caller's tenant.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct TenantUsage {
    campus_id: TenantId,
    #[serde(flatten)]
    meetings: MeetingCount,
    #[serde(flatten)]
    size: StoredSize,
}

/// The usage of the meetings that a user has created, with the content of all authors.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct UserUsage {
    user_id: UserId,
    /// `null` if the user directory does not know the user.
    name: Option<String>,
    #[serde(flatten)]
    meetings: MeetingCount,
    #[serde(flatten)]
    size: StoredSize,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct MeetingUsage {
    meeting_id: MeetingId,
    meeting_name: String,
    status: MeetingState,
    #[serde(flatten)]
    size: StoredSize,
}

#[derive(Debug, Serialize, JsonSchema)]
struct MeetingCount {
    /// The number of meetings, including ended ones.
    meetings: u64,
    /// The quota for `meetings`; `null` if none is enforced.
    max_meetings: Option<u64>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct StoredSize {
    /// The size of participants, chat, polls, whiteboards and all other records, including archives.
    bytes: u64,
    /// The quota for `bytes`; `null` if none is enforced.
    max_bytes: Option<u64>,
    /// The part of `bytes` that every node holds in memory.
    memory_bytes: u64,
    /// The size of shared files and recordings, which is not part of `bytes`.
    file_bytes: u64,
}

impl StoredSize {
    const fn new(usage: Usage, max_bytes: Option<u64>) -> Self {
        Self { bytes: usage.bytes, max_bytes, memory_bytes: usage.memory_bytes, file_bytes: usage.file_bytes }
    }
}

impl TenantUsage {
    pub(super) fn new(state: &State, tenant: &TenantId) -> Self {
        let usage = state.tenant_usage(tenant);
        Self {
            campus_id: tenant.clone(),
            meetings: MeetingCount { meetings: usage.meetings, max_meetings: state.quota(Quota::TenantMeetings) },
            size: StoredSize::new(usage, state.quota(Quota::TenantBytes)),
        }
    }
}

impl UserUsage {
    pub(super) fn new(state: &State, tenant: &TenantId, user_id: UserId, usage: Usage) -> Self {
        Self {
            name: display_name(state, tenant, &user_id),
            user_id,
            meetings: MeetingCount { meetings: usage.meetings, max_meetings: state.quota(Quota::UserMeetings) },
            size: StoredSize::new(usage, state.quota(Quota::UserBytes)),
        }
    }
}

impl MeetingUsage {
    pub(super) fn new(state: &State, meeting: &Meeting, usage: Usage) -> Self {
        Self {
            meeting_id: meeting.id,
            meeting_name: meeting.name.clone(),
            status: meeting_state(meeting.status),
            size: StoredSize::new(usage, state.quota(Quota::MeetingBytes)),
        }
    }
}
