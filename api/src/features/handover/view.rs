//! The responses to handovers.

use plenary_directory::model::{MeetingId, UserId};
use schemars::JsonSchema;
use serde::Serialize;

/// A meeting and its new owner.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct TransferredMeeting {
    pub(super) meeting_id: MeetingId,
    pub(super) user_id: UserId,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct TransferredMeetings {
    /// The number of meetings. A series counts once.
    pub(super) transferred: usize,
}

/// The user who continues.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct LinkedUser {
    pub(super) user_id: UserId,
}
