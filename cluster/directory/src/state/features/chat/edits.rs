//! Edited and deleted messages.
//!
//! The previous text is removed from the whole state, even from events that clients have not received yet. It remains
//! in the log until a snapshot replaces the entry.

use std::sync::Arc;

use super::check_size;
use crate::model::{DeletedBy, FileId, MeetingId, Mentions, Message, MessageId, ParticipantId};
use crate::state::content::{ANONYMOUS, ContentKind};
use crate::state::index::is_live;
use crate::state::{Applied, ChatRejection, Event, EventKind, Rejection, State};

impl State {
    pub(crate) fn edit_message(
        &mut self,
        meeting: MeetingId,
        id: MessageId,
        editor: ParticipantId,
        text: &str,
        mentions: &Mentions,
    ) -> Result<Applied, Rejection> {
        if !self.unless_ended(meeting)?.features.chat_enabled {
            return Err(ChatRejection::Disabled.into());
        }
        self.check_may_add(ContentKind::Chat, meeting, editor)?;
        check_size(text, mentions, self.is_encrypted(meeting))?;
        let (sequence, before) = self.message_for(meeting, id, editor)?;
        if before.participant != editor {
            return Err(ChatRejection::NotSender.into());
        }
        self.check_private_chat(meeting, before.readers())?;
        let mentions = self.known_mentions(meeting, mentions);
        if before.text != text || before.mentions != mentions {
            let edited = Message { text: text.to_owned(), mentions, edited_at: Some(self.now), ..before.clone() };
            self.check_not_held(meeting, &edited)?;
            if text.len() > before.text.len() {
                self.check_room_for_message(meeting, &edited)?;
            }
            self.change_message(meeting, sequence, edited.clone());
            self.trim_messages(meeting, &edited);
        }
        Ok(Applied::Done)
    }

    pub(crate) fn delete_message(
        &mut self,
        meeting: MeetingId,
        id: MessageId,
        participant: Option<ParticipantId>,
        is_host: bool,
    ) -> Result<Applied, Rejection> {
        // Don't reveal that a private message between others exists, not even to a host.
        let may_read =
            |message: &Message| message.to.is_none() || message.is_visible_to(self.chat_reader(meeting, participant));
        let found = self.message(meeting, id).filter(|(_, message)| may_read(message));
        let (sequence, message) = found.ok_or(ChatRejection::MessageNotFound)?;
        let deleted_by = match participant {
            Some(me) if me == message.participant => DeletedBy::Sender,
            Some(_) | None if is_host => DeletedBy::Host,
            Some(_) | None => return Err(ChatRejection::NotSender.into()),
        };
        if message.deleted_by.is_none() {
            self.check_not_held(meeting, message)?;
            let trace = Message { deleted_by: Some(deleted_by), ..trace_of(message) };
            self.remove_reactions_to(meeting, sequence);
            self.change_message(meeting, sequence, trace);
        }
        Ok(Applied::Done)
    }

    /// Removes a file from its message. If the message becomes empty, it is deleted.
    pub(crate) fn remove_file_from_message(
        &mut self,
        meeting: MeetingId,
        sequence: u64,
        file: FileId,
        is_sender: bool,
    ) {
        let Some(message) = self.message_at(meeting, sequence) else { return };
        let mut rest = message.clone();
        rest.files.retain(|other| other.id != file);
        if rest.text.is_empty() && rest.files.is_empty() {
            let deleted_by = Some(if is_sender { DeletedBy::Sender } else { DeletedBy::Host });
            rest = Message { deleted_by, ..trace_of(&rest) };
            self.remove_reactions_to(meeting, sequence);
        }
        self.change_message(meeting, sequence, rest);
    }

    /// Deletes all messages and reactions of an erased participant. In a live meeting, each message leaves an anonymous
    /// tombstone, so that clients remove it even if they were briefly disconnected. Messages of a held recording are
    /// only anonymised.
    pub(super) fn forget_messages_of(&mut self, meeting: MeetingId, participant: ParticipantId) {
        // Version 1 has no tombstones.
        let is_shown = self.cluster_version() >= 2 && self.meeting(meeting).is_some_and(is_live);
        self.erase_messages_of(meeting, participant, is_shown);
    }

    /// Like [`Self::forget_messages_of`]. `is_shown` is whether clients were showing the chat at the time of the erasure.
    pub(crate) fn erase_messages_of(&mut self, meeting: MeetingId, participant: ParticipantId, is_shown: bool) {
        let theirs = self.messages(meeting).filter(|(_, message)| message.participant == participant);
        let theirs: Vec<(u64, Message)> = theirs.map(|(sequence, message)| (sequence, message.clone())).collect();
        for (sequence, message) in theirs {
            let is_held = self.is_held(meeting, &message);
            let is_done = message.name == ANONYMOUS && (is_held || is_shown && message.deleted_by.is_some());
            if is_done && self.cluster_version() >= 3 {
                // Skip messages that are already anonymised. Held ones are deleted when the hold is released.
                continue;
            }
            if is_held {
                self.change_message(meeting, sequence, Message { name: ANONYMOUS.to_owned(), ..message });
            } else if is_shown {
                let trace = trace_of(&message);
                let deleted_by = trace.deleted_by.or(Some(DeletedBy::Sender));
                self.remove_reactions_to(meeting, sequence);
                self.change_message(meeting, sequence, Message { name: ANONYMOUS.to_owned(), deleted_by, ..trace });
            } else {
                self.remove_message(meeting, sequence);
            }
        }
        self.forget_reactions_of(meeting, participant, is_shown);
    }

    fn change_message(&mut self, meeting: MeetingId, sequence: u64, message: Message) {
        let changed_before = message.changed;
        let message = Arc::new(Message { changed: self.revision, ..message });
        self.put_message(meeting, sequence, Arc::clone(&message));
        self.update_events_about(&message, [sequence, changed_before]);
        self.emit(EventKind::MessageChanged { meeting, sequence, message });
    }

    /// Removes a message's old text from the outbox events that announced the message and its last change.
    fn update_events_about(&mut self, message: &Arc<Message>, entries: [u64; 2]) {
        for entry in entries {
            let events = self.outbox.range((entry, 0)..=(entry, u32::MAX));
            let events: Vec<_> = events.map(|(key, event)| (*key, Arc::clone(event))).collect();
            for (key, event) in events {
                if let EventKind::MessageSent { meeting, message: before } = &event.kind
                    && before.id == message.id
                {
                    let kind = EventKind::MessageSent { meeting: *meeting, message: Arc::clone(message) };
                    let Event { revision, ordinal, .. } = *event;
                    self.outbox.insert(key, Arc::new(Event { revision, ordinal, kind }));
                } else if let EventKind::MessageChanged { message: before, .. } = &event.kind
                    && before.id == message.id
                {
                    // Drop the old event, since the new one supersedes it.
                    self.outbox.remove(&key);
                }
            }
        }
    }
}

/// The tombstone of a deleted message.
fn trace_of(message: &Message) -> Message {
    Message {
        text: String::new(),
        reply_to: None,
        mentions: Mentions::default(),
        files: Vec::new(),
        edited_at: None,
        ..message.clone()
    }
}

/// Whether a message is the tombstone of an erased sender.
pub(crate) fn is_anonymous_trace(message: &Message) -> bool {
    message.deleted_by.is_some() && message.name == ANONYMOUS
}
