//! A host's message to the waiting room. It stays until a host replaces or removes it, or the meeting ends, so that
//! later arrivals see it too.

use std::sync::Arc;

use crate::format::struct_layout;
use crate::model::{MeetingId, TenantId, Timestamp, UserId};
use crate::state::index::Index;
use crate::state::index::lookup::Term;
use crate::state::invariant::ensure;
use crate::state::{Applied, Rejection, State};

/// The maximum size of a message to the waiting room in bytes: 500 characters in any script.
const MESSAGE_MAX: usize = 2_000;

/// A message to the people in a waiting room.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WaitingRoomMessage {
    pub text: String,
    /// The name of the host who wrote it.
    pub name: String,
    /// The host's user id, if they have one.
    pub user: Option<UserId>,
    pub sent_at: Timestamp,
}

struct_layout!(WaitingRoomMessage { text, name, user, sent_at });

impl State {
    /// The current message to a meeting's waiting room.
    #[must_use]
    pub fn waiting_room_message(&self, meeting: MeetingId) -> Option<&WaitingRoomMessage> {
        self.waiting_room_messages.get(&meeting).map(|message| &**message)
    }

    /// Replaces the message, or removes it if the text is empty.
    pub(crate) fn write_to_waiting_room(
        &mut self,
        meeting: MeetingId,
        name: &str,
        text: &str,
        by: Option<&UserId>,
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        if text.len() > MESSAGE_MAX || name.len() > crate::state::features::participants::PARTICIPANT_TEXT_MAX {
            return Err(Rejection::TooLarge);
        }
        if text.is_empty() {
            self.remove_waiting_room_message(meeting);
        } else {
            let (text, name) = (text.to_owned(), name.to_owned());
            let message = WaitingRoomMessage { text, name, user: by.cloned(), sent_at: self.now };
            self.put_waiting_room_message(meeting, message);
            self.waiting_changed(meeting);
        }
        Ok(Applied::Done)
    }

    fn put_waiting_room_message(&mut self, meeting: MeetingId, message: WaitingRoomMessage) {
        let old = self.waiting_room_messages.get(&meeting).map(|old| &**old);
        self.index.change_waiting_room_message(meeting, old, Some(&message));
        self.waiting_room_messages.insert(meeting, Arc::new(message));
    }

    pub(crate) fn remove_waiting_room_message(&mut self, meeting: MeetingId) {
        if self.delete_waiting_room_message(meeting) {
            self.waiting_changed(meeting);
        }
    }

    /// Removes the message without emitting an event. Returns whether there was one.
    pub(crate) fn delete_waiting_room_message(&mut self, meeting: MeetingId) -> bool {
        let Some(message) = self.waiting_room_messages.remove(&meeting) else { return false };
        self.index.change_waiting_room_message(meeting, Some(&message), None);
        true
    }

    /// Removes all messages that a user of a tenant has written.
    pub(crate) fn remove_waiting_room_messages_of(&mut self, tenant: &TenantId, user: &UserId) {
        let is_theirs = |meeting: &MeetingId| {
            let message = self.waiting_room_message(*meeting);
            message.is_some_and(|message| message.user.as_ref() == Some(user))
                && self.listed_meeting(*meeting).is_some_and(|record| record.tenant == *tenant)
        };
        let found = self.index.lookup.find(&Term::WaitingRoomsBy(user)).map(MeetingId::from_uuid);
        let theirs: Vec<MeetingId> = found.filter(is_theirs).collect();
        for meeting in theirs {
            self.remove_waiting_room_message(meeting);
        }
    }

    /// Clamps the times of waiting room messages to `to`.
    pub(crate) fn correct_waiting_room_messages(&mut self, to: Timestamp) {
        let late = self.waiting_room_messages.iter().filter(|(_, message)| message.sent_at > to);
        let late: Vec<(MeetingId, WaitingRoomMessage)> =
            late.map(|(meeting, message)| (*meeting, WaitingRoomMessage::clone(message))).collect();
        for (meeting, message) in late {
            self.put_waiting_room_message(meeting, WaitingRoomMessage { sent_at: to, ..message });
        }
    }

    pub(crate) fn check_waiting_rooms(&self) -> Result<(), String> {
        let is_known = self.waiting_room_messages.keys().all(|id| self.has_meeting(*id));
        ensure(is_known, || "messages to waiting rooms belong to existing meetings".to_owned())
    }
}

impl Index {
    /// Updates the index entry of a message.
    pub(crate) fn change_waiting_room_message(
        &mut self,
        meeting: MeetingId,
        old: Option<&WaitingRoomMessage>,
        new: Option<&WaitingRoomMessage>,
    ) {
        let [old, new] = [old, new].map(|one| one.and_then(|message| message.user.as_ref()).map(Term::WaitingRoomsBy));
        self.lookup.change(meeting.uuid(), old, new);
    }
}
