//! The JSON representation of the entries in a user's lists.

use plenary_directory::model::{Meeting, MeetingId, MeetingType, RecordingId, Timestamp, UserId};
use plenary_directory::state::State;
use plenary_protocol::RecordingState;
use schemars::JsonSchema;
use serde::Serialize;

use crate::features::accounts::names::display_name;
use crate::features::recordings::view::RecordingType;

/// The meeting that an entry belongs to.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct AgendaMeeting {
    /// For a recording that is shared with somebody outside the meeting, the id of the share, which only plays it.
    pub(super) id: MeetingId,
    meeting_name: String,
    creator_id: UserId,
    /// `null` if the cluster knows no name.
    creator_name: Option<String>,
    /// The meeting can take place more than once.
    is_recurring: bool,
    /// The caller is a host or co-host.
    is_host: bool,
    /// Media and chat are end-to-end encrypted.
    e2ee: bool,
}

impl AgendaMeeting {
    pub(super) fn new(state: &State, meeting: &Meeting, is_host: bool) -> Self {
        Self {
            id: meeting.id,
            meeting_name: meeting.name.clone(),
            creator_id: meeting.creator.clone(),
            creator_name: display_name(state, &meeting.tenant, &meeting.creator),
            is_recurring: meeting.meeting_type == MeetingType::Recurring,
            is_host,
            e2ee: meeting.e2ee,
        }
    }
}

/// A planned occurrence of a meeting.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct AgendaEntry {
    pub(super) meeting: AgendaMeeting,
    /// The planned start, which is the occurrence's id in `…/occurrences`.
    pub(super) start_time: Timestamp,
    pub(super) end_time: Option<Timestamp>,
    pub(super) status: AgendaStatus,
    /// When it really started; `null` while it is `scheduled`.
    pub(super) started_at: Option<Timestamp>,
}

/// Whether a planned occurrence has taken place. One that nobody started stays `scheduled`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum AgendaStatus {
    Scheduled,
    Live,
    Ended,
}

/// A meeting that is live or paused.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct LiveMeeting {
    pub(super) meeting: AgendaMeeting,
    pub(super) started_at: Timestamp,
    /// The number of connected participants; `null` if a host has to admit the caller again.
    pub(super) participant_count: Option<u32>,
}

/// An occurrence that was held.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PastOccurrence {
    pub(super) meeting: AgendaMeeting,
    pub(super) started_at: Timestamp,
    pub(super) ended_at: Timestamp,
    /// Present, and `true`, if only hosts or a backstage were there, and nothing was recorded or streamed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_preparation: bool,
    /// The number of people who attended. Only for hosts and co-hosts.
    pub(super) participant_count: Option<u32>,
    /// Its recordings that the caller can play, oldest first.
    pub(super) recording_ids: Vec<RecordingId>,
}

/// A recording in a list across meetings.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ListedRecording {
    pub(super) id: RecordingId,
    /// The title that a host has given it.
    pub(super) title: Option<String>,
    pub(super) meeting: AgendaMeeting,
    pub(super) r#type: RecordingType,
    pub(super) status: RecordingState,
    pub(super) started_at: Timestamp,
    /// Without its cuts.
    pub(super) duration_seconds: u64,
    /// The recorded breakout room; `null` for the main room.
    pub(super) room_name: Option<String>,
    /// When the recording will be deleted automatically.
    pub(super) delete_at: Option<Timestamp>,
    /// The caller may see it only because a host has shared it.
    pub(super) is_shared_with_me: bool,
}
