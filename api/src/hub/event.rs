//! Events whose notifications are serialised once.

use std::sync::{Arc, OnceLock};

use plenary_directory::model::{MeetingId, ParticipantId};
use plenary_directory::state::{Event, EventKind, State};
use plenary_protocol::{Push, VERSION};

/// An event for all subscribers of its meeting. A notification that is the same for everyone is serialised only once.
#[derive(Debug, PartialEq)]
pub(crate) struct SharedEvent {
    pub event: Event,
    /// The guests among the people whom the event names. Events don't say so, and sessions have no state to ask.
    unverified: Vec<ParticipantId>,
    /// Empty until the first subscriber needs it.
    push: OnceLock<Arc<str>>,
}

impl From<Event> for SharedEvent {
    fn from(event: Event) -> Self {
        Self { event, unverified: Vec::new(), push: OnceLock::new() }
    }
}

impl SharedEvent {
    /// The participant whose roster entry or microphone the event is about.
    #[expect(clippy::wildcard_enum_match_arm, reason = "all other events concern everyone")]
    pub(super) fn subject(&self) -> Option<ParticipantId> {
        match &self.event.kind {
            EventKind::ParticipantChanged { entry, .. } => Some(entry.participant),
            EventKind::ParticipantLeft { participant, .. }
            | EventKind::ParticipantRemoved { participant, .. }
            | EventKind::MuteRequested { participant, .. } => Some(*participant),
            _ => None,
        }
    }

    pub(super) fn new(state: &State, meeting: MeetingId, event: &Event) -> Self {
        let is_unverified = |id: &ParticipantId| state.is_unverified(meeting, *id);
        let unverified = if let EventKind::ParticipantChanged { entry, .. } = &event.kind {
            Some(entry.participant).into_iter().filter(is_unverified).collect()
        } else if let EventKind::MessageSent { message, .. } | EventKind::MessageChanged { message, .. } = &event.kind {
            Some(message.participant).into_iter().filter(is_unverified).collect()
        } else if let EventKind::CaptionsAdded { captions, .. } = &event.kind {
            captions.iter().filter_map(|one| one.participant).filter(is_unverified).collect()
        } else {
            Vec::new()
        };
        Self { unverified, ..event.clone().into() }
    }

    /// Whether a person whom the event names is a guest.
    pub(crate) fn is_unverified(&self, participant: ParticipantId) -> bool {
        self.unverified.contains(&participant)
    }

    /// The notification as JSON, to be sent with [`push_frame`]. `create` must return the same for every subscriber.
    pub(crate) fn push(&self, create: impl FnOnce() -> Push) -> Arc<str> {
        let write = || serde_json::to_string(&create()).expect("notifications are plain data").into();
        Arc::clone(self.push.get_or_init(write))
    }
}

/// Builds the frame for an already serialised notification. The result equals a serialised
/// [`plenary_protocol::PushFrame`].
pub(crate) fn push_frame(seq: u64, push: &str) -> String {
    let fields = push.strip_prefix('{').unwrap_or(push);
    format!("{{\"v\":{VERSION},\"seq\":{seq},{fields}")
}
