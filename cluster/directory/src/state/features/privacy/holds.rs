//! Legal holds. Besides its media, a held recording covers the public messages, captions, polls, questions and
//! whiteboards of its time span and room.
//!
//! This content can't be edited, deleted or evicted. Participants can add to it while the recording runs; after the
//! recording ends, it is frozen. Content from an erased person is anonymised, and deleted when the hold is released.

use crate::model::{
    Caption, ChatReader, File, MeetingId, Message, Participant, Poll, PollStatus, Question, Recording, RoomId,
    Timestamp, Whiteboard,
};
use crate::state::features::{captions, chat, files, whiteboards};
use crate::state::index::Index;
use crate::state::{RecordingRejection, Rejection, State};

/// Held entries can't be evicted, so a list rejects new entries once it reaches this multiple of its normal limit.
pub(crate) const HELD_FACTOR: usize = 3;

/// The room and the time span of a recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Coverage {
    room: Option<RoomId>,
    from: Timestamp,
    /// The end of the recording; `None` while it is running.
    to: Option<Timestamp>,
    has_chat: bool,
}

impl Coverage {
    pub(crate) const fn of(recording: &Recording) -> Self {
        Self { room: recording.room, from: recording.started_at, to: recording.ended_at, has_chat: recording.chat }
    }

    /// The coverage of a recording, if it is held.
    pub(crate) fn of_hold(recording: &Recording) -> Option<Self> {
        recording.is_held.then(|| Self::of(recording))
    }

    fn overlaps(self, from: Timestamp, to: Option<Timestamp>) -> bool {
        self.to.is_none_or(|end| from <= end) && to.is_none_or(|to| to >= self.from)
    }
}

/// Content that can belong to a recording.
pub trait Recorded {
    /// Whether the content lies within the given room and time span.
    fn is_in(&self, coverage: Coverage) -> bool;

    /// Whether the content belongs to the given recording, which must be from the same meeting.
    fn belongs_to(&self, recording: &Recording) -> bool {
        self.is_in(Coverage::of(recording))
    }
}

impl Recorded for Message {
    fn is_in(&self, coverage: Coverage) -> bool {
        let is_public = self.is_visible_to(ChatReader { participant: None, room: coverage.room });
        coverage.has_chat && is_public && coverage.overlaps(self.sent_at, Some(self.sent_at))
    }
}

impl Recorded for Caption {
    fn is_in(&self, coverage: Coverage) -> bool {
        self.room == coverage.room && coverage.overlaps(self.start, Some(self.end))
    }
}

impl Recorded for Poll {
    fn is_in(&self, coverage: Coverage) -> bool {
        self.status != PollStatus::Draft && self.opened_at.is_some_and(|from| coverage.overlaps(from, self.closed_at))
    }
}

impl Recorded for Question {
    fn is_in(&self, coverage: Coverage) -> bool {
        coverage.overlaps(self.asked_at, Some(self.asked_at))
    }
}

impl Recorded for Whiteboard {
    /// Whether the whiteboard is covered. Annotations never are, because they end with the screen share.
    fn is_in(&self, coverage: Coverage) -> bool {
        self.annotates.is_none() && self.room == coverage.room && coverage.overlaps(self.created_at, None)
    }
}

impl Index {
    /// The held recordings that cover an item.
    fn holds_of<'i>(&'i self, meeting: MeetingId, item: &'i impl Recorded) -> impl Iterator<Item = Coverage> {
        self.holds.prefixed(&meeting, None).map(|(_, coverage)| *coverage).filter(|coverage| item.is_in(*coverage))
    }

    pub(crate) fn is_held(&self, meeting: MeetingId, item: &impl Recorded) -> bool {
        !self.holds.is_empty() && self.holds_of(meeting, item).next().is_some()
    }
}

impl State {
    /// Whether an item belongs to a held recording. Before cluster version 3, a hold only protects captions from
    /// deletion.
    pub(crate) fn is_held(&self, meeting: MeetingId, item: &impl Recorded) -> bool {
        self.cluster_version() >= 3 && self.index.is_held(meeting, item)
    }

    /// Whether an item belongs to a held recording that has ended.
    pub(crate) fn is_frozen(&self, meeting: MeetingId, item: &impl Recorded) -> bool {
        self.cluster_version() >= 3 && self.index.holds_of(meeting, item).any(|coverage| coverage.to.is_some())
    }

    /// Checks that an item may be edited or deleted.
    pub(crate) fn check_not_held(&self, meeting: MeetingId, item: &impl Recorded) -> Result<(), Rejection> {
        if self.is_held(meeting, item) { Err(RecordingRejection::Held.into()) } else { Ok(()) }
    }

    /// Checks that an item may be added, voted on, reacted to or drawn on.
    ///
    /// # Errors
    /// [`crate::state::RecordingRejection::Held`] if it belongs to a held recording that has ended.
    pub fn check_not_frozen(&self, meeting: MeetingId, item: &impl Recorded) -> Result<(), Rejection> {
        if self.is_frozen(meeting, item) { Err(RecordingRejection::Held.into()) } else { Ok(()) }
    }

    /// Whether a file is in a message, or on a whiteboard, that belongs to a held recording.
    pub(crate) fn is_file_held(&self, &File { meeting, message, whiteboard, .. }: &File) -> bool {
        message.and_then(|sequence| self.message_at(meeting, sequence)).is_some_and(|one| self.is_held(meeting, one))
            || whiteboard.and_then(|id| self.whiteboard(meeting, id)).is_some_and(|one| self.is_held(meeting, one))
    }

    /// Recomputes the evictable entries of a meeting after one of its holds has changed.
    pub(crate) fn index_holds(&mut self, meeting: MeetingId) {
        let mut shares = self.index.shares.clone();
        self.shares_of(&self.index, meeting).for_each(|share| shares.add(share));
        self.index.shares = shares;
    }

    /// Deletes the content of erased participants after a hold was released, unless another hold covers it.
    pub(crate) fn erase_released(&mut self, meeting: MeetingId) {
        let erased: Vec<Participant> = self.participants(meeting).filter(|one| one.is_erased).cloned().collect();
        for participant in &erased {
            for hooks in [chat::HOOKS, files::HOOKS, whiteboards::HOOKS, captions::HOOKS] {
                (hooks.erase_participant)(self, participant);
            }
            self.delete_questions_of(meeting, participant.id);
        }
        let had_decks = self.erase_released_decks(meeting);
        if self.erase_texts_of_polls(meeting) || had_decks || !erased.is_empty() {
            self.forgot_at = self.revision;
        }
    }
}
