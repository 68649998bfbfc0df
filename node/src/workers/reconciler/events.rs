//! Selects the events that concern the media workers.

use plenary_directory::model::{MeetingId, NodeId};
use plenary_directory::state::{EventKind, State};

/// Whether a node records or streams a meeting, or recognises its speech.
pub(super) fn listens(state: &State, meeting: MeetingId, node: NodeId) -> bool {
    state.listeners(meeting).any(|(_, listener)| listener == node)
}

/// Whether an event brings a meeting to a node. Other meetings arrive with a client, whose session the node opens itself.
pub(super) fn makes_listener(state: &State, event: &EventKind, node: NodeId) -> bool {
    matches!(
        event,
        EventKind::RecordingsChanged { meeting } | EventKind::LiveCaptionsChanged { meeting } | EventKind::StreamChanged { meeting }
            if listens(state, *meeting, node)
    )
}

pub(super) const fn affects_view(event: &EventKind) -> bool {
    match event {
        EventKind::MeetingChanged { .. }
        | EventKind::ParticipantChanged { .. }
        | EventKind::ParticipantLeft { .. }
        | EventKind::ParticipantRemoved { .. }
        | EventKind::AudienceChanged { .. }
        | EventKind::RecordingsChanged { .. }
        | EventKind::StreamChanged { .. }
        | EventKind::LiveCaptionsChanged { .. } => true,
        EventKind::NodeChanged { .. }
        | EventKind::ParticipantsInvited { .. }
        | EventKind::MessageSent { .. }
        | EventKind::MessageChanged { .. }
        | EventKind::MessageReactionsChanged { .. }
        | EventKind::WaitingChanged { .. }
        | EventKind::MuteRequested { .. }
        | EventKind::AllMuted { .. }
        | EventKind::Reacted { .. }
        | EventKind::PollChanged { .. }
        | EventKind::QuestionChanged { .. }
        | EventKind::Voted { .. }
        | EventKind::ListChanged { .. }
        | EventKind::CaptionsAdded { .. }
        | EventKind::CaptionsChanged { .. }
        | EventKind::NewObjectDeleted { .. } => false,
    }
}
