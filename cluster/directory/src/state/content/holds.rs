//! Legal holds. Besides its media, a held recording covers the content of its time span and room, of each kind that
//! declares so.
//!
//! This content can't be edited, deleted or evicted. Participants can add to it while the recording runs; after the
//! recording ends, it is frozen. Content from an erased person is anonymised, and deleted when the hold is released.

use super::declarations;
use crate::model::{MeetingId, Participant, Recording, RoomId, Timestamp};
use crate::state::index::Index;
use crate::state::{RecordingRejection, Rejection, State};

/// Held entries can't be evicted, so a list rejects new entries once it reaches this multiple of its normal limit.
pub(crate) const HELD_FACTOR: usize = 3;

/// Whether holds cover a kind of content. If so, its entries are [`Recorded`].
#[derive(Clone, Copy)]
pub(crate) enum Hold {
    Exempt,
    /// The end of a hold repeats the erasure of each erased participant.
    Covered,
    /// Like `Covered`. The function then deletes what was kept of erased authors, and returns whether there was any.
    CoveredWithAuthors(fn(&mut State, MeetingId) -> bool),
}

/// The room and the time span of a recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Coverage {
    pub(crate) room: Option<RoomId>,
    from: Timestamp,
    /// The end of the recording; `None` while it is running.
    to: Option<Timestamp>,
    pub(crate) has_chat: bool,
}

impl Coverage {
    pub(crate) const fn of(recording: &Recording) -> Self {
        Self { room: recording.room, from: recording.started_at, to: recording.ended_at, has_chat: recording.chat }
    }

    /// The coverage of a recording, if it is held.
    pub(crate) fn of_hold(recording: &Recording) -> Option<Self> {
        recording.is_held.then(|| Self::of(recording))
    }

    pub(crate) fn overlaps(self, from: Timestamp, to: Option<Timestamp>) -> bool {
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
            for kind in declarations().filter(|kind| !matches!(kind.hold, Hold::Exempt)) {
                (kind.erasure.participant)(self, participant);
                (kind.erasure.unlink)(self, participant);
            }
        }
        let mut has_erased = !erased.is_empty();
        for kind in declarations().rev() {
            if let Hold::CoveredWithAuthors(erase) = kind.hold {
                has_erased |= erase(self, meeting);
            }
        }
        if has_erased {
            self.forgot_at = self.revision;
        }
    }
}
