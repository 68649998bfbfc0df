//! The events in responses of `GET /api/events`.

use std::collections::BTreeMap;

use plenary_directory::model::{MeetingId, MessageId, ParticipantId, PollId, QuestionId, RoomId, TenantId, Timestamp};
use plenary_directory::state::{Event, EventKind, MeetingList, State};
use plenary_protocol::{MeetingState, SourceName};
use schemars::JsonSchema;
use serde::Serialize;

use crate::features::meetings::view::meeting_state;
use crate::features::participants::view::RoleName;
use crate::ports::media::source_name;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct EventList {
    pub(crate) events: Vec<EventView>,
    /// The revision to pass as `since` to get the following events.
    pub(crate) next_since: u64,
}

/// A change in a meeting. Its `type` determines which optional fields are present.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Event")]
pub(crate) struct EventView {
    r#type: EventType,
    meeting_id: MeetingId,
    revision: u64,
    #[serde(flatten)]
    details: Details,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum EventType {
    MeetingChanged,
    MeetingDeleted,
    ParticipantChanged,
    ParticipantLeft,
    ParticipantRemoved,
    ParticipantsInvited,
    AudienceChanged,
    MessageSent,
    MessageChanged,
    MessageReactions,
    WaitingRoomChanged,
    MuteAsked,
    Reactions,
    PollChanged,
    QuestionChanged,
    WhiteboardsChanged,
    NotesChanged,
    BreakoutRoomsChanged,
    ConsentsChanged,
    RecordingsChanged,
    StreamChanged,
    LiveCaptionsChanged,
    CaptionsAdded,
    CaptionsChanged,
}

#[derive(Debug, Default, Serialize, JsonSchema)]
struct Details {
    /// In `meeting_changed`; `null` in `meeting_deleted`.
    #[serde(skip_serializing_if = "Option::is_none")]
    status: Option<Option<MeetingState>>,
    /// In `participant_changed`, `participant_left`, `participant_removed`, `message_sent` and `mute_asked`.
    #[serde(skip_serializing_if = "Option::is_none")]
    participant_id: Option<ParticipantId>,
    #[serde(flatten)]
    participant: Option<ParticipantDetails>,
    /// In `participant_removed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    /// In `participants_invited`.
    #[serde(skip_serializing_if = "Option::is_none")]
    names: Option<Vec<String>>,
    /// In `audience_changed`: the number of viewers.
    #[serde(skip_serializing_if = "Option::is_none")]
    size: Option<u32>,
    /// In `message_sent`, `message_changed` and `message_reactions`.
    #[serde(skip_serializing_if = "Option::is_none")]
    message_id: Option<MessageId>,
    /// In `message_changed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    deleted: Option<bool>,
    /// In `mute_asked`.
    #[serde(skip_serializing_if = "Option::is_none")]
    source: Option<SourceName>,
    /// In `mute_asked`; false if the participant was asked to unmute.
    #[serde(skip_serializing_if = "Option::is_none")]
    muted: Option<bool>,
    /// In `reactions`.
    #[serde(skip_serializing_if = "Option::is_none")]
    reactions: Option<Vec<EventReaction>>,
    /// In `poll_changed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    poll_id: Option<PollId>,
    /// In `question_changed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    question_id: Option<QuestionId>,
    /// In `captions_added`.
    #[serde(skip_serializing_if = "Option::is_none")]
    count: Option<usize>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct ParticipantDetails {
    /// In `participant_changed`, together with `role`, `connected`, `reconnecting`, `hand_raised_at`, `spotlighted_at`,
    /// `attributes` and `breakout_room`.
    name: String,
    /// In `participant_changed`: present, and `true`, for a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
    role: RoleName,
    connected: bool,
    reconnecting: bool,
    hand_raised_at: Option<Timestamp>,
    spotlighted_at: Option<Timestamp>,
    attributes: BTreeMap<String, String>,
    breakout_room: Option<RoomId>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct EventReaction {
    /// An emoji.
    reaction: String,
    count: u32,
    /// The sender; `null` if many people reacted simultaneously.
    participant_id: Option<ParticipantId>,
}

impl EventView {
    /// Converts an event for the API. Returns `None` for events of other tenants, private messages and votes.
    pub(super) fn new(state: &State, tenant: &TenantId, event: &Event) -> Option<Self> {
        let mut details = Details::default();
        let (kind, &meeting_id) = match &event.kind {
            // Omit vote events: who voted, and when, is secret too.
            EventKind::NodeChanged { .. } | EventKind::NewObjectDeleted { .. } | EventKind::Voted { .. } => {
                return None;
            }
            EventKind::MessageSent { message, .. } | EventKind::MessageChanged { message, .. }
                if message.to.is_some() =>
            {
                return None;
            }
            // Each person whom a host has muted has an event of their own.
            EventKind::MessageReactionsChanged { readers: Some(_), .. } | EventKind::AllMuted { .. } => return None,
            EventKind::MeetingChanged { meeting, status, .. } => {
                details.status = Some(status.map(meeting_state));
                (if status.is_some() { EventType::MeetingChanged } else { EventType::MeetingDeleted }, meeting)
            }
            EventKind::ParticipantChanged { meeting, entry } => {
                details.participant_id = Some(entry.participant);
                details.participant = Some(ParticipantDetails {
                    name: entry.name.clone(),
                    unverified: state.is_unverified(*meeting, entry.participant),
                    role: entry.role.into(),
                    connected: entry.session.is_some(),
                    reconnecting: entry.reconnecting,
                    hand_raised_at: entry.hand_raised_at,
                    spotlighted_at: entry.spotlighted_at,
                    attributes: entry.attributes.clone(),
                    breakout_room: entry.room,
                });
                (EventType::ParticipantChanged, meeting)
            }
            EventKind::ParticipantLeft { meeting, participant } => {
                details.participant_id = Some(*participant);
                (EventType::ParticipantLeft, meeting)
            }
            EventKind::ParticipantRemoved { meeting, participant, reason } => {
                (details.participant_id, details.reason) = (Some(*participant), Some(reason.clone()));
                (EventType::ParticipantRemoved, meeting)
            }
            EventKind::AudienceChanged { meeting, size } => {
                details.size = Some(*size);
                (EventType::AudienceChanged, meeting)
            }
            EventKind::ParticipantsInvited { meeting, names } => {
                details.names = Some(names.clone());
                (EventType::ParticipantsInvited, meeting)
            }
            EventKind::MessageSent { meeting, message } => {
                (details.message_id, details.participant_id) = (Some(message.id), Some(message.participant));
                (EventType::MessageSent, meeting)
            }
            EventKind::MessageChanged { meeting, message, .. } => {
                (details.message_id, details.deleted) = (Some(message.id), Some(message.deleted_by.is_some()));
                (EventType::MessageChanged, meeting)
            }
            EventKind::MessageReactionsChanged { meeting, message, .. } => {
                details.message_id = Some(*message);
                (EventType::MessageReactions, meeting)
            }
            EventKind::MuteRequested { meeting, participant, source, muted } => {
                details.participant_id = Some(*participant);
                (details.source, details.muted) = (Some(source_name(*source)), Some(*muted));
                (EventType::MuteAsked, meeting)
            }
            EventKind::Reacted { meeting, reactions, .. } => {
                let reactions = reactions.iter().map(|one| EventReaction {
                    reaction: one.emoji.clone(),
                    count: one.count,
                    participant_id: one.participant,
                });
                details.reactions = Some(reactions.collect());
                (EventType::Reactions, meeting)
            }
            EventKind::PollChanged { meeting, poll } => {
                details.poll_id = Some(*poll);
                (EventType::PollChanged, meeting)
            }
            EventKind::QuestionChanged { meeting, question } => {
                details.question_id = Some(*question);
                (EventType::QuestionChanged, meeting)
            }
            EventKind::CaptionsAdded { meeting, captions } => {
                details.count = Some(captions.len());
                (EventType::CaptionsAdded, meeting)
            }
            EventKind::ListChanged { meeting, list } => match list {
                MeetingList::Whiteboards => (EventType::WhiteboardsChanged, meeting),
                MeetingList::BreakoutRooms => (EventType::BreakoutRoomsChanged, meeting),
                MeetingList::Consents => (EventType::ConsentsChanged, meeting),
                MeetingList::Notes => (EventType::NotesChanged, meeting),
            },
            EventKind::WaitingChanged { meeting } => (EventType::WaitingRoomChanged, meeting),
            EventKind::RecordingsChanged { meeting } => (EventType::RecordingsChanged, meeting),
            EventKind::StreamChanged { meeting } => (EventType::StreamChanged, meeting),
            EventKind::LiveCaptionsChanged { meeting } => (EventType::LiveCaptionsChanged, meeting),
            EventKind::CaptionsChanged { meeting } => (EventType::CaptionsChanged, meeting),
        };
        // A deleted meeting is no longer in the state, so take the tenant from the event.
        let owner = if let EventKind::MeetingChanged { tenant, .. } = &event.kind {
            tenant.clone()
        } else {
            state.listed_meeting(meeting_id)?.tenant.clone()
        };
        (owner == *tenant).then_some(Self { r#type: kind, meeting_id, revision: event.revision, details })
    }
}
