//! Meeting chat. A full chat refuses messages ([`limits`]).
//!
//! A message is stored under the log index of the entry that sent it. This number also orders the messages for clients.

mod changes;
pub(crate) mod content;
mod edits;
mod layouts;
mod limits;
mod reactions;
pub(crate) mod rejection;

#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;

pub(crate) use edits::is_anonymous_trace;
pub use reactions::{CHAT_REACTIONS_MAX, MESSAGE_EMOJIS_MAX};

use crate::model::{
    ChatReader, ChatScope, FileId, MeetingId, Mentions, Message, MessageId, Participant, ParticipantId, PrivateChat,
};
use crate::state::index::Index;
use crate::state::records::participants::is_visible;
use crate::state::tables::{SortKey, Table};
use crate::state::{Applied, ChatRejection, ContentKind, EventContent, EventKind, Rejection, State, WebhookEvent};

/// The maximum size of a message in bytes: 4,000 characters in any script.
const MESSAGE_MAX: usize = 16_000;

/// The maximum size of a message in an encrypted meeting, in bytes. It fits the longest clear message in Base64, plus
/// 500 bytes of header and authentication tag.
pub const ENCRYPTED_MESSAGE_MAX: usize = (MESSAGE_MAX + 500) / 3 * 4;

/// The maximum number of participants that a message can mention by name.
pub const MENTIONS_MAX: usize = 50;

/// The limits for each of a meeting's message lists: message count and total text bytes. They suffice for a busy day.
pub const MESSAGES_CAP: usize = 10_000;
pub(crate) const BYTES_CAP: usize = 4 * 1024 * 1024;

/// The number and total size of a meeting's stored messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ChatSize {
    pub count: usize,
    /// The number of private messages.
    pub private: usize,
    /// The number of public messages in breakout rooms.
    pub in_breakout_rooms: usize,
    /// The number of broadcasts to all rooms.
    pub in_all_rooms: usize,
    /// The number of reactions.
    pub reactions: usize,
    bytes: usize,
}

impl ChatSize {
    pub(crate) fn add(&mut self, message: &Message) {
        self.count += 1;
        self.part_of(message).into_iter().for_each(|part| *part += 1);
        self.bytes += text_size(message);
    }

    pub(crate) const fn add_all(&mut self, other: Self) {
        self.count += other.count;
        self.private += other.private;
        self.in_breakout_rooms += other.in_breakout_rooms;
        self.in_all_rooms += other.in_all_rooms;
        self.reactions += other.reactions;
        self.bytes += other.bytes;
    }

    fn remove(&mut self, message: &Message) {
        self.count -= 1;
        self.part_of(message).into_iter().for_each(|part| *part -= 1);
        self.bytes -= text_size(message);
    }

    /// The counter for this kind of message; `None` for messages to the main room, which have no counter of their own.
    const fn part_of(&mut self, message: &Message) -> Option<&mut usize> {
        match (message.to, message.scope) {
            (Some(_), _) => Some(&mut self.private),
            (None, ChatScope::MainRoom) => None,
            (None, ChatScope::BreakoutRoom(_)) => Some(&mut self.in_breakout_rooms),
            (None, ChatScope::AllRooms) => Some(&mut self.in_all_rooms),
        }
    }
}

impl State {
    /// The stored messages of a meeting with their sequence numbers, oldest first.
    pub fn messages(&self, meeting: MeetingId) -> impl DoubleEndedIterator<Item = (u64, &Message)> {
        self.messages_before(meeting, u64::MAX)
    }

    /// The messages with a sequence number below `end`, oldest first.
    pub fn messages_before(&self, meeting: MeetingId, end: u64) -> impl DoubleEndedIterator<Item = (u64, &Message)> {
        self.chat.range((meeting, 0)..(meeting, end)).map(|((_, sequence), message)| (*sequence, &**message))
    }

    /// The message with the given sequence number.
    #[must_use]
    pub fn message_at(&self, meeting: MeetingId, sequence: u64) -> Option<&Message> {
        self.chat.get(&(meeting, sequence)).map(|message| &**message)
    }

    /// Looks up a message by id, and returns it with its sequence number.
    #[must_use]
    pub fn message(&self, meeting: MeetingId, id: MessageId) -> Option<(u64, &Message)> {
        let mut found = self.index.message_ids.range((meeting, id, 0)..=(meeting, id, u64::MAX));
        let (_, _, sequence) = found.next()?;
        self.message_at(meeting, *sequence).map(|message| (*sequence, message))
    }

    /// The number of stored messages of a meeting.
    #[must_use]
    pub fn chat_size(&self, meeting: MeetingId) -> ChatSize {
        self.index.messages.get(&meeting).copied().unwrap_or_default()
    }

    /// Whether the chat may contain messages from a participant. If not, callers can skip scanning the chat.
    #[must_use]
    pub fn may_have_written(&self, participant: &Participant) -> bool {
        participant.activity.messages > 0
            || self.index.private_messages.contains_key(&(participant.meeting, participant.id))
    }

    /// Returns the `ChatReader` for a participant in their current room.
    #[must_use]
    pub fn chat_reader(&self, meeting: MeetingId, participant: Option<ParticipantId>) -> ChatReader {
        ChatReader { participant, room: participant.and_then(|id| self.participant(meeting, id)?.room) }
    }

    /// Whether a participant may read a message, regardless of their current room.
    #[must_use]
    pub fn may_read_message(&self, meeting: MeetingId, participant: Option<ParticipantId>, message: &Message) -> bool {
        match (message.readers(), message.scope) {
            (Some((one, other)), _) => participant == Some(one) || participant == Some(other),
            (None, ChatScope::BreakoutRoom(room)) => {
                participant.is_some_and(|me| me == message.participant || self.may_read_room(meeting, me, room))
            }
            (None, ChatScope::MainRoom | ChatScope::AllRooms) => true,
        }
    }

    /// The number of messages that a reader can see in a room. Readers without a participant record see no private
    /// messages.
    #[must_use]
    pub fn readable_messages(&self, meeting: MeetingId, ChatReader { participant, room }: ChatReader) -> usize {
        let ChatSize { count, private, in_breakout_rooms, in_all_rooms, .. } = self.chat_size(meeting);
        let number = |counted: Option<&u32>| counted.map_or(0, |number| *number as usize);
        let theirs = participant.map(|reader| number(self.index.private_messages.get(&(meeting, reader))));
        let public = match room {
            Some(room) => in_all_rooms + number(self.index.room_messages.get(&(meeting, room))),
            None => count - private - in_breakout_rooms,
        };
        public + theirs.unwrap_or(0)
    }

    pub(crate) fn send_message(
        &mut self,
        meeting: MeetingId,
        message: Message,
        scope: Option<ChatScope>,
        files: &[FileId],
    ) -> Result<Applied, Rejection> {
        // Hosts can broadcast to all rooms even when the chat is disabled.
        let is_call = message.to.is_none() && scope == Some(ChatScope::AllRooms);
        if !self.unless_ended(meeting)?.features.chat_enabled && !is_call {
            return Err(ChatRejection::Disabled.into());
        }
        self.check_may_add(ContentKind::Chat, meeting, message.participant)?;
        check_size(&message.text, &message.mentions, self.is_encrypted(meeting))?;
        let known = |id| self.participant(meeting, id).ok_or(Rejection::ParticipantNotFound);
        message.to.map(known).transpose()?;
        let mut participant = known(message.participant)?.clone();
        if !is_visible(&participant) {
            return Err(Rejection::NotConnected);
        }
        let here = participant.room.map_or(ChatScope::MainRoom, ChatScope::BreakoutRoom);
        let scope = match (message.to, scope) {
            // A private message is delivered across rooms.
            (Some(_), _) => ChatScope::default(),
            (None, Some(wanted)) if wanted != here && !is_call => return Err(ChatRejection::RoomChanged.into()),
            (None, wanted) => wanted.unwrap_or(here),
        };
        self.check_private_chat(meeting, message.readers())?;
        self.check_reply(meeting, &message)?;
        let files = self.files_to_send(meeting, message.participant, files)?;
        let mentions = self.known_mentions(meeting, &message.mentions);
        let message = Arc::new(Message { name: participant.name.clone(), mentions, files, scope, ..message });
        self.check_room_for_message(meeting, &message)?;
        // Private messages don't count as engagement, except before cluster version 3.
        if message.to.is_none() || self.cluster_version() < 3 {
            participant.activity.messages += 1;
            self.put_participant(participant);
        }
        self.bind_files(meeting, &message);
        self.put_message(meeting, self.revision, Arc::clone(&message));
        self.trim_messages(meeting, &message);
        self.emit(EventKind::MessageSent { meeting, message: Arc::clone(&message) });
        // Private messages and their files are never sent to webhooks.
        if message.to.is_none() {
            self.notify(WebhookEvent::MessageSent, meeting, &EventContent::Message(self.revision));
            for file in &message.files {
                self.notify(WebhookEvent::FileShared, meeting, &EventContent::File(file.id));
            }
        }
        Ok(Applied::Done)
    }

    /// Whether the meeting lets two participants exchange private messages. An acting host counts as a host.
    #[must_use]
    pub fn allows_private_chat(&self, meeting: MeetingId, one: ParticipantId, other: ParticipantId) -> bool {
        let moderates = |id| self.participant(meeting, id).is_some_and(|who| who.role.can_moderate());
        self.meeting(meeting).is_none_or(|record| record.private_chat == PrivateChat::Everyone && !record.is_webinar())
            || moderates(one)
            || moderates(other)
    }

    /// Checks that something may be added to a conversation. `readers` is set if it is private.
    fn check_private_chat(
        &self,
        meeting: MeetingId,
        readers: Option<(ParticipantId, ParticipantId)>,
    ) -> Result<(), Rejection> {
        let is_allowed = readers.is_none_or(|(one, other)| self.allows_private_chat(meeting, one, other));
        if is_allowed { Ok(()) } else { Err(ChatRejection::PrivateChatLimited.into()) }
    }

    /// Checks that every recipient of a reply can read the original message.
    fn check_reply(&self, meeting: MeetingId, reply: &Message) -> Result<(), Rejection> {
        let Some(original) = reply.reply_to else { return Ok(()) };
        let (_, original) = self.message_for(meeting, original, reply.participant)?;
        let readers = original.readers();
        let is_readable = readers.is_none_or(|(one, other)| reply.to.is_some_and(|to| to == one || to == other));
        if is_readable { Ok(()) } else { Err(ChatRejection::MessagePrivate.into()) }
    }

    /// Finds an undeleted message that the participant wrote or can read in their current room.
    fn message_for(
        &self,
        meeting: MeetingId,
        id: MessageId,
        reader: ParticipantId,
    ) -> Result<(u64, &Message), Rejection> {
        let found = self.message(meeting, id);
        let here = self.chat_reader(meeting, Some(reader));
        let may_read = |message: &Message| message.is_visible_to(here) || message.participant == reader;
        let found = found.filter(|(_, message)| may_read(message) && message.deleted_by.is_none());
        found.ok_or_else(|| ChatRejection::MessageNotFound.into())
    }

    fn known_mentions(&self, meeting: MeetingId, Mentions { participants, everyone }: &Mentions) -> Mentions {
        let known = participants.iter().copied().filter(|id| self.participant(meeting, *id).is_some());
        Mentions { participants: known.collect(), everyone: *everyone }
    }

    /// Inserts or replaces a message.
    fn put_message(&mut self, meeting: MeetingId, sequence: u64, message: Arc<Message>) {
        let changed_before = self.last_change(meeting, sequence);
        self.index.message_ids.insert((meeting, message.id, sequence));
        let before = self.chat.insert((meeting, sequence), Arc::clone(&message));
        before.iter().for_each(|before| self.index.count_message(meeting, before, false));
        before.iter().for_each(|before| self.release_files(meeting, before, Some(&message)));
        self.index.count_message(meeting, &message, true);
        before.iter().for_each(|before| self.remove_share_of_message(meeting, sequence, before));
        let share = self.share_of_message(&self.index, meeting, sequence, &message);
        self.index.shares.add(share);
        self.index_change(meeting, sequence, changed_before);
        self.change_chat_size(meeting, |size| {
            before.iter().for_each(|before| size.remove(before));
            size.add(&message);
        });
    }

    pub(crate) fn remove_message(&mut self, meeting: MeetingId, sequence: u64) {
        self.remove_reactions_to(meeting, sequence);
        let changed_before = self.last_change(meeting, sequence);
        if let Some(message) = self.chat.remove(&(meeting, sequence)) {
            self.index.message_ids.remove(&(meeting, message.id, sequence));
            self.index.count_message(meeting, &message, false);
            self.remove_share_of_message(meeting, sequence, &message);
            self.index_change(meeting, sequence, changed_before);
            self.change_chat_size(meeting, |size| size.remove(&message));
            self.release_files(meeting, &message, None);
        }
    }

    fn change_chat_size(&mut self, meeting: MeetingId, change: impl FnOnce(&mut ChatSize)) {
        let mut size = self.chat_size(meeting);
        change(&mut size);
        if size == ChatSize::default() {
            self.index.messages.remove(&meeting);
        } else {
            self.index.messages.insert(meeting, size);
        }
    }

    pub(crate) fn delete_messages(&mut self, meeting: MeetingId) {
        let all: Vec<_> = self.messages(meeting).map(|(sequence, message)| (sequence, message.id)).collect();
        for (sequence, id) in all {
            self.remove_reactions_to(meeting, sequence);
            self.chat.remove(&(meeting, sequence));
            self.index.message_ids.remove(&(meeting, id, sequence));
        }
        self.index.messages.remove(&meeting);
        let changes: Vec<_> = self.index.chat_changes.prefixed(&meeting).copied().collect();
        changes.iter().for_each(|change| self.index.chat_changes.remove(change));
        let readers: Vec<_> = self.index.private_messages.prefixed(&meeting, None).map(|(key, _)| *key).collect();
        for reader in readers {
            self.index.private_messages.remove(&reader);
        }
        let rooms: Vec<_> = self.index.room_messages.prefixed(&meeting, None).map(|(key, _)| *key).collect();
        for room in rooms {
            self.index.room_messages.remove(&room);
        }
    }
}

/// The size of all texts in a message, in bytes.
fn text_size(message: &Message) -> usize {
    message.text.len() + message.files.iter().map(|file| file.name.len() + file.media_type.len()).sum::<usize>()
}

fn check_size(text: &str, mentions: &Mentions, is_encrypted: bool) -> Result<(), Rejection> {
    let limit = if is_encrypted { ENCRYPTED_MESSAGE_MAX } else { MESSAGE_MAX };
    let is_small = text.len() <= limit && mentions.participants.len() <= MENTIONS_MAX;
    if is_small { Ok(()) } else { Err(Rejection::TooLarge) }
}

impl Index {
    /// Increments or decrements the message counts of a message's readers. Public messages in the main room are counted
    /// by [`ChatSize`] instead.
    fn count_message(&mut self, meeting: MeetingId, message: &Message, is_stored: bool) {
        if let (None, ChatScope::BreakoutRoom(room)) = (message.to, message.scope) {
            count(&mut self.room_messages, (meeting, room), is_stored);
        }
        // Use a set, because the sender and the recipient can be the same person.
        let readers = message.readers().map(|(from, to)| BTreeSet::from([from, to]));
        for reader in readers.into_iter().flatten() {
            count(&mut self.private_messages, (meeting, reader), is_stored);
        }
    }
}

/// Increments or decrements a counter. A counter that reaches 0 is removed.
fn count<K: SortKey + Clone + Send + Sync + 'static>(counts: &mut Table<K, u32>, key: K, is_more: bool) {
    match (counts.get(&key).copied().unwrap_or(0), is_more) {
        (before, true) => counts.insert(key, before + 1),
        (0 | 1, false) => counts.remove(&key),
        (before, false) => counts.insert(key, before - 1),
    };
}
