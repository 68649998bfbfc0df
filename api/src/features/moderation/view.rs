//! The JSON representation of the waiting room, blocked people and spotlights.

use plenary_directory::model::{MeetingId, ParticipantId, Timestamp};
use plenary_directory::state::{State, Viewer};
use plenary_protocol::WaitingRoomMessage;
use schemars::JsonSchema;
use serde::Serialize;

use crate::features::participants::view::ParticipantView;

/// A host's message to the people in the waiting room.
pub(crate) fn message_in(state: &State, meeting: MeetingId) -> Option<WaitingRoomMessage> {
    let message = state.waiting_room_message(meeting)?;
    Some(WaitingRoomMessage {
        text: message.text.clone(),
        name: message.name.clone(),
        timestamp: message.sent_at.to_string(),
    })
}

/// The participants that a request has changed.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct AffectedParticipants {
    pub(crate) participant_ids: Vec<ParticipantId>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct BlockedList {
    pub(crate) total_count: usize,
    pub(crate) participants: Vec<ParticipantView>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct WaitingRoom {
    pub(crate) total_count: usize,
    /// The people in the waiting room, longest waiting first.
    pub(crate) participants: Vec<ParticipantView>,
    #[serde(flatten)]
    pub(crate) notice: WaitingRoomNotice,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct WaitingRoomNotice {
    /// A host's message to the people in the waiting room.
    message: Option<WaitingRoomMessage>,
}

impl WaitingRoomNotice {
    pub(super) fn new(state: &State, meeting: MeetingId) -> Self {
        Self { message: message_in(state, meeting) }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SpotlightList {
    spotlights: Vec<Spotlight>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Spotlight {
    participant_id: ParticipantId,
    name: String,
    /// Present, and `true`, for a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
    spotlighted_at: Timestamp,
}

impl SpotlightList {
    pub(super) fn new(state: &State, viewer: &Viewer) -> Self {
        let all = if viewer.periods.are_ongoing() { state.spotlights(viewer.meeting) } else { Vec::new() };
        let spotlights = all.into_iter().filter_map(|one| {
            Some(Spotlight {
                participant_id: one.id,
                name: one.name.clone(),
                unverified: one.is_unverified(),
                spotlighted_at: one.spotlighted_at?,
            })
        });
        Self { spotlights: spotlights.collect() }
    }
}
