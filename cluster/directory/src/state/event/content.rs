//! Removes copies of content from the outbox, since clients can ask for past events. Most events carry only ids.

use super::EventKind;
use crate::model::MeetingId;
use crate::state::State;

impl State {
    /// Removes the events that contain expired messages and captions.
    pub(crate) fn remove_expired_events(&mut self, id: MeetingId) {
        let expired = self.outbox.iter().filter(|((revision, _), event)| {
            if let EventKind::MessageSent { meeting, message } | EventKind::MessageChanged { meeting, message, .. } =
                &event.kind
            {
                return *meeting == id && self.message(id, message.id).is_none();
            }
            matches!(&event.kind, EventKind::CaptionsAdded { meeting, captions }
                if *meeting == id && self.captions.get(&(id, *revision)).is_none_or(|left| left.len() < captions.len()))
        });
        for key in expired.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.outbox.remove(&key);
        }
    }
}
