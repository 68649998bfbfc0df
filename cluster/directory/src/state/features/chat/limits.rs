//! Keeps the chat within its limits, which apply separately to public messages, private messages and messages with files.
//!
//! Before cluster version 7, a full list [evicts](crate::state::eviction). A message with files is then evicted only by a
//! newer message from the same sender.

use super::{BYTES_CAP, ChatSize, MESSAGES_CAP, text_size};
use crate::model::{MeetingId, Message};
use crate::state::content::{ContentKind, HELD_FACTOR};
use crate::state::eviction::{Evictable, List, Size};
use crate::state::index::Index;
use crate::state::{RecordingRejection, Rejection, State};

/// The hard limit on the total text size of messages with files, in bytes. It is twice the size at which eviction
/// starts, so that other participants can still share files after one writer has filled the list.
const FILE_MESSAGES_BYTES_MAX: usize = 2 * BYTES_CAP;

const PUBLIC: List = List(ContentKind::Chat, 0);
const PRIVATE: List = List(ContentKind::Chat, 1);
/// Both public and private.
const WITH_FILES: List = List(ContentKind::Chat, 2);

const fn is_over(Size { count, bytes }: Size, factor: usize) -> bool {
    count > factor * MESSAGES_CAP || bytes > factor * BYTES_CAP
}

const fn list_of(message: &Message) -> List {
    match (message.files.is_empty(), message.to) {
        (false, _) => WITH_FILES,
        (true, Some(_)) => PRIVATE,
        (true, None) => PUBLIC,
    }
}

impl State {
    pub(super) fn share_of_message(
        &self,
        index: &Index,
        meeting: MeetingId,
        sequence: u64,
        message: &Message,
    ) -> Evictable {
        Evictable {
            list: (meeting, list_of(message)),
            writer: self.writer(meeting, Some(message.participant)),
            entry: sequence.into(),
            size: Size { count: 1, bytes: text_size(message) },
            is_held: index.is_held(meeting, message),
        }
    }

    pub(super) fn remove_share_of_message(&mut self, meeting: MeetingId, sequence: u64, message: &Message) {
        let share = self.share_of_message(&self.index, meeting, sequence, message);
        self.index.shares.remove(share);
    }

    /// Rejects a new or lengthened message if there is no room for it.
    pub(super) fn check_room_for_message(&self, meeting: MeetingId, message: &Message) -> Result<(), Rejection> {
        let total = |list| self.index.shares.total(&(meeting, list));
        if self.is_held(meeting, message) {
            let ChatSize { count, bytes, .. } = self.chat_size(meeting);
            let lists = [PUBLIC, PRIVATE, WITH_FILES].map(total);
            let held = lists.iter().fold(Size { count, bytes }, |rest, list| Size {
                count: rest.count - list.count,
                bytes: rest.bytes - list.bytes,
            });
            return if is_over(held, HELD_FACTOR) { Err(RecordingRejection::Held.into()) } else { Ok(()) };
        }
        // Always accept files without text, so that one participant can't block file sharing for others.
        if !message.files.is_empty() && message.text.is_empty() {
            return Ok(());
        }
        let (writer, allowance) = (self.writer(meeting, Some(message.participant)), self.allowance(meeting));
        let capacity = Size { count: allowance * MESSAGES_CAP, bytes: allowance * BYTES_CAP };
        self.check_capacity(meeting, &[list_of(message)], writer, capacity)?;
        let has_both = self.evicts_fairly() && self.evicts_content() && !message.files.is_empty();
        if has_both && total(WITH_FILES).bytes > FILE_MESSAGES_BYTES_MAX {
            return Err(Rejection::MeetingStorageFull { limit: FILE_MESSAGES_BYTES_MAX as u64 });
        }
        Ok(())
    }

    /// After a message was added or edited, evicts messages until its list is within the limits.
    pub(super) fn trim_messages(&mut self, meeting: MeetingId, written: &Message) {
        while self.evicts_content()
            && let Some(sequence) = self.surplus_message(meeting, written)
        {
            self.remove_message(meeting, sequence);
        }
    }

    /// After a segment was restored, evicts messages without files until their lists are within the limits.
    pub(super) fn trim_chat(&mut self, meeting: MeetingId) {
        for list in [PUBLIC, PRIVATE].map(|list| (meeting, list)) {
            while self.evicts_content()
                && is_over(self.index.shares.total(&list), self.allowance(meeting))
                && let Some(sequence) = self.index.shares.victim(&list).and_then(|one| u64::try_from(one.entry).ok())
            {
                self.remove_message(meeting, sequence);
            }
        }
    }

    fn surplus_message(&self, meeting: MeetingId, written: &Message) -> Option<u64> {
        if !self.evicts_fairly() {
            let ChatSize { count, bytes, .. } = self.chat_size(meeting);
            let (oldest, _) = self.messages(meeting).next()?;
            return is_over(Size { count, bytes }, 1).then_some(oldest);
        }
        let list = (meeting, list_of(written));
        let allowance = self.allowance(meeting);
        if !is_over(self.index.shares.total(&list), allowance) {
            return None;
        }
        let victim = self.index.shares.victim(&list)?;
        let is_own = victim.writer == written.participant.uuid().as_u128();
        let sequence = u64::try_from(victim.entry).ok()?;
        // Don't evict the message that was just added, unless the list has grown to more than twice its limit.
        let is_spared = sequence == self.revision && !is_over(self.index.shares.total(&list), 2 * allowance);
        (!is_spared && (is_own || written.files.is_empty())).then_some(sequence)
    }
}
