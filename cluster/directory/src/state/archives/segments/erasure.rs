//! Erasure in segments. The resident rows of a series are erased immediately. Its segments are then outdated: nobody
//! reads them, and the leader restores them, which repeats the erasure for their rows.

use std::collections::BTreeSet;

use crate::format::struct_layout;
use crate::model::{MeetingId, Participant, ParticipantId, Role, UserId};
use crate::state::content::archiving::{MissedErasure, all_segments};
use crate::state::features::participants::new_participant;
use crate::state::index::is_live;
use crate::state::{PersonIdentity, State};

/// What finds an erased person's rows in the segments of one series.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SegmentErasure {
    /// The id and name of one of their participant records.
    participant: Option<(ParticipantId, String)>,
    /// Their user ids, by which some content names its authors.
    users: Vec<UserId>,
    /// Whether the series was live at the time of the erasure.
    was_live: bool,
}

struct_layout!(SegmentErasure { participant, users, was_live });

impl State {
    /// Notes an erasure for the segments of the series that name the person or have one of their `records`.
    pub(crate) fn erase_in_segments(
        &mut self,
        identity: &PersonIdentity,
        naming: BTreeSet<MeetingId>,
        records: &[Participant],
    ) {
        let attended = records.iter().map(|one| (one.meeting, Some((one.id, one.name.clone()))));
        for (series, participant) in naming.into_iter().map(|id| (id, None)).chain(attended) {
            if self.segments(series).next().is_some() {
                let was_live = self.meeting(series).is_some_and(is_live);
                let cause = (series, self.revision);
                let last = self.segment_erasures.prefixed(&cause, None).next_back();
                let key = (cause, last.map_or(0, |((_, number), _)| number + 1));
                self.segment_erasures
                    .insert(key, SegmentErasure { participant, users: identity.users().collect(), was_live });
            }
        }
    }

    /// The erasures in a series since one of its segments was sealed.
    pub(crate) fn erasures_since(&self, key: (MeetingId, u64)) -> impl Iterator<Item = &SegmentErasure> {
        self.segment_erasures.prefixed(&key.0, Some(&(key, u32::MAX))).map(|(_, erasure)| erasure)
    }

    /// Repeats the erasures that a segment has missed. Its `rows` have just become resident.
    pub(super) fn erase_in_restored(&mut self, key @ (series, _): (MeetingId, u64), rows: &Self) {
        let due = self.erasures_since(key).filter(|_| !planted!(ArchiveNotErased));
        for SegmentErasure { participant, users, was_live } in due.cloned().collect::<Vec<_>>() {
            let participant = participant
                .map(|(id, name)| Participant { name, ..new_participant(series, id, None, Role::Attendee, self.now) });
            let missed = MissedErasure { series, rows, participant, users: &users, was_live };
            all_segments().for_each(|segments| (segments.erase)(self, &missed));
        }
    }

    /// Drops the erasures that have reached all segments. The nodes then purge their disks once more, because the
    /// restored rows have passed through the log.
    pub(super) fn finish_segment_erasures(&mut self, series: MeetingId) {
        let oldest = self.segments(series).next().map_or(u64::MAX, |(sealed, _)| sealed);
        let done = self.segment_erasures.range(((series, 0), 0)..((series, oldest), 0));
        for key in done.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.segment_erasures.remove(&key);
            self.forgot_at = self.revision;
        }
    }
}
