//! Erasure in segments. The resident rows of a series are erased immediately. The segments that name the person are
//! then outdated: nobody reads them, and the leader restores them, which repeats the erasure for their rows.

use std::collections::BTreeSet;

use super::people::Named;
use super::{ARCHIVE_BYTES_MAX, Segment};
use crate::format::struct_layout;
use crate::model::{MeetingId, Participant, ParticipantId, Role, UserId, Whiteboard};
use crate::state::content::archiving::{MissedErasure, all_segments};
use crate::state::features::participants::new_participant;
use crate::state::index::is_live;
use crate::state::{ArchiveObject, PersonIdentity, SegmentKind, State};

/// What finds an erased person's rows in the segments of one series.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SegmentErasure {
    /// The id and name of one of their participant records.
    participant: Option<(ParticipantId, String)>,
    /// Their user ids, by which some content names its authors.
    users: Vec<UserId>,
    /// Whether the series was live at the time of the erasure.
    was_live: bool,
    /// Whether it is known that they had no deck. The pages of a deck go with it, whoever has uploaded them.
    has_no_decks: bool,
}

struct_layout!(SegmentErasure { participant, users, was_live } since 7 { has_no_decks });

impl SegmentErasure {
    fn concerns(&self, segment: &Segment) -> bool {
        let participant = self.participant.iter().map(|(id, _)| Named::Participant(*id));
        segment.people.is_none()
            || segment.kind == SegmentKind::Files && !self.has_no_decks
            || participant.chain(self.users.iter().map(Named::User)).any(|person| segment.may_name(person))
    }
}

impl State {
    /// Notes an erasure for the segments of the series that name the person or have one of their `records`. This must
    /// precede the erasure of the resident rows.
    pub(crate) fn erase_in_segments(
        &mut self,
        identity: &PersonIdentity,
        naming: BTreeSet<MeetingId>,
        records: &[Participant],
    ) {
        let attended = records.iter().map(|one| (one.meeting, Some((one.id, one.name.clone()))));
        for (series, participant) in naming.into_iter().map(|id| (id, None)).chain(attended) {
            if self.segments(series).next().is_none() {
                continue;
            }
            let is_their_deck = |deck: &Whiteboard| {
                let is_creator = participant.as_ref().is_some_and(|(id, _)| deck.creator == Some(*id));
                deck.slides.as_ref().is_some_and(|slides| {
                    is_creator || slides.owner.as_ref().is_some_and(|owner| identity.is_user(owner))
                })
            };
            let has_no_decks = self.bounds_segments() && !self.whiteboards(series).any(is_their_deck);
            let (users, was_live) = (identity.users().collect(), self.meeting(series).is_some_and(is_live));
            let erasure = SegmentErasure { participant, users, was_live, has_no_decks };
            if self.segments(series).any(|(_, segment)| erasure.concerns(segment)) {
                let cause = (series, self.revision);
                let last = self.segment_erasures.prefixed(&cause, None).next_back();
                let key = (cause, last.map_or(0, |((_, number), _)| number + 1));
                self.segment_erasures.insert(key, erasure);
            }
        }
    }

    /// The erasures that a segment has missed since it was sealed.
    pub(crate) fn erasures_since(&self, key: (MeetingId, u64)) -> impl Iterator<Item = &SegmentErasure> {
        let segment = self.segments.get(&key);
        let later = self.segment_erasures.prefixed(&key.0, Some(&(key, u32::MAX))).map(|(_, erasure)| erasure);
        later.filter(move |erasure| segment.is_some_and(|segment| erasure.concerns(segment)))
    }

    /// Whether outdated archives of one meeting are too large for a reader to restore. The leader takes them one at a time.
    #[must_use]
    pub fn are_left_to_leader(&self, outdated: &[ArchiveObject]) -> bool {
        let Some(first) = outdated.first() else { return false };
        if let Some(whole) = self.archive(first.meeting) {
            return self.is_oversized(first) && self.has_deferred_work(whole);
        }
        let segments = outdated.iter().filter_map(|one| self.segments.get(&(one.meeting, one.sealed)));
        self.bounds_segments() && segments.map(|segment| segment.bytes).sum::<u64>() > ARCHIVE_BYTES_MAX
    }

    /// Whether a restored segment could not be sealed again for now, and its series takes much memory already. Drawings
    /// stay resident until their occurrence ends.
    #[must_use]
    pub fn would_pile_up(&self, segment: &ArchiveObject) -> bool {
        let id = segment.meeting;
        let found = self.meeting(id).zip(self.segments.get(&(id, segment.sealed)));
        let stays = found.is_some_and(|(series, segment)| {
            !self.uses_segments(series) && self.has_large_segments(id)
                || is_live(series) && matches!(segment.kind, SegmentKind::Drawing(_))
        });
        stays && self.meeting_usage(id).memory_bytes > ARCHIVE_BYTES_MAX
    }

    /// Repeats the erasures that a segment has missed. Its `rows` have just become resident.
    pub(super) fn erase_in_restored(&mut self, key @ (series, _): (MeetingId, u64), rows: &Self) {
        let due = self.erasures_since(key).filter(|_| !planted!(ArchiveNotErased));
        for SegmentErasure { participant, users, was_live, .. } in due.cloned().collect::<Vec<_>>() {
            let participant = participant
                .map(|(id, name)| Participant { name, ..new_participant(series, id, None, Role::Attendee, self.now) });
            let missed = MissedErasure { series, rows, participant, users: &users, was_live };
            all_segments().for_each(|segments| (segments.erase)(self, &missed));
        }
    }

    /// Drops the erasures that have reached all segments. The nodes then purge their disks once more, because the
    /// restored rows have passed through the log.
    pub(super) fn finish_segment_erasures(&mut self, series: MeetingId) {
        let is_missed = |cause: u64, erasure: &SegmentErasure| {
            self.segments(series).take_while(|(sealed, _)| *sealed <= cause).any(|(_, one)| erasure.concerns(one))
        };
        let done = self.segment_erasures.prefixed(&series, None).filter(|(((_, at), _), one)| !is_missed(*at, one));
        for key in done.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.segment_erasures.remove(&key);
            self.forgot_at = self.revision;
        }
    }
}
