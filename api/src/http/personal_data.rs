//! What a feature needs to add its content to the export of a person's data.

use plenary_directory::model::{MeetingId, Participant, ParticipantId, UserId};
use plenary_directory::state::State;
use schemars::JsonSchema;
use serde::Serialize;

/// The person of an export, in one meeting.
pub(crate) struct Subject<'a> {
    pub(crate) state: &'a State,
    pub(crate) meeting: MeetingId,
    /// One of their participant records. Nil stands for what they have added without having joined.
    pub(crate) id: ParticipantId,
    pub(crate) users: &'a [UserId],
    /// False if an administrator gets the export, which then has nothing private.
    pub(crate) is_own: bool,
    /// Unlike `is_own`, this does not depend on the id under which the content was made.
    pub(crate) is_for_administrator: bool,
}

impl Subject<'_> {
    pub(crate) fn record(&self) -> Option<&Participant> {
        self.state.participant(self.meeting, self.id)
    }

    pub(crate) fn exported<T>(&self, record: T) -> Exported<T> {
        Exported { meeting_id: self.meeting, record }
    }
}

/// A record with the id of its meeting.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Exported{T}")]
pub(crate) struct Exported<T> {
    meeting_id: MeetingId,
    #[serde(flatten)]
    record: T,
}
