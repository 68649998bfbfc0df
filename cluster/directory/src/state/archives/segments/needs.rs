//! Which segments a read, a command or the leader's background work needs.

use super::people::Named;
use crate::model::{FileId, MeetingId, ParticipantId, RecordingId, Timestamp, WhiteboardId};
use crate::state::content::{ContentKind, Hold, SegmentKind, Split};
use crate::state::{ArchiveObject, State};

/// The content of a meeting that is read or changed.
#[derive(Debug, Clone, Copy)]
pub enum Need {
    Nothing,
    Everything,
    All(SegmentKind),
    /// All content of these kinds.
    Kinds(&'static [ContentKind]),
    /// All content of the kinds that the function finds necessary.
    Chosen(fn(&State, MeetingId) -> &'static [ContentKind]),
    /// The content of these kinds that [names](super::people) a participant.
    Naming(ParticipantId, &'static [ContentKind]),
    /// What the function finds necessary for the entry with this id. An entry needs no segment while it is resident.
    Entry(fn(&State, MeetingId, u128) -> Option<SegmentKind>, u128),
    /// The record of a file, and the message with which it was sent.
    File(FileId),
    /// The drawings, slides and images of a whiteboard.
    Whiteboard(WhiteboardId),
    /// The content from the time of a recording, of these kinds, or of all that its hold would cover.
    Recorded(RecordingId, Option<&'static [ContentKind]>),
}

impl State {
    /// The kinds of content whose segments are needed.
    #[must_use]
    pub fn kinds_for(&self, id: MeetingId, need: Need) -> Vec<SegmentKind> {
        let mut kinds: Vec<SegmentKind> = match need {
            Need::Nothing => return Vec::new(),
            Need::Everything => return self.kinds_for(id, Need::Kinds(ContentKind::ALL)),
            Need::All(kind) => vec![kind],
            Need::Kinds(kinds) | Need::Naming(_, kinds) => {
                kinds.iter().flat_map(|kind| kind.segment_kinds(self, id)).collect()
            }
            Need::Chosen(choose) => return self.kinds_for(id, Need::Kinds(choose(self, id))),
            Need::Entry(segment_of, entry) => segment_of(self, id, entry).into_iter().collect(),
            Need::File(file) => self.segments_of_file(id, file),
            Need::Whiteboard(whiteboard) => {
                [SegmentKind::Drawing(whiteboard)].into_iter().chain(self.segment_of_images(id, whiteboard)).collect()
            }
            Need::Recorded(recording, only) => {
                let Some(start) = self.recording(id, recording).map(|one| one.started_at) else { return Vec::new() };
                let covered = ContentKind::ALL.iter().filter(|kind| {
                    only.map_or_else(|| !matches!(kind.declaration().hold, Hold::Exempt), |only| only.contains(kind))
                });
                let by_time = covered.filter_map(|kind| match kind.declaration().archiving.segments.as_ref()?.split {
                    Split::ByTime(kind) => Some(kind),
                    Split::WithOwners(_) | Split::ByEntry(_) => None,
                });
                by_time.filter(|kind| self.has_archived_from(id, *kind, start)).collect()
            }
        };
        kinds.sort_unstable();
        kinds
    }

    /// The archives that must be read or restored for a need.
    #[must_use]
    pub fn archives_for(&self, meeting: MeetingId, need: Need) -> Vec<ArchiveObject> {
        let mut all = self.archives_with(meeting, &self.kinds_for(meeting, need));
        if let Need::Naming(who, _) = need {
            all.retain(|one| {
                self.segments
                    .get(&(meeting, one.sealed))
                    .is_none_or(|segment| segment.may_name(Named::Participant(who)))
            });
        }
        all
    }

    /// Whether a segment can hold content of this kind from `time` or later.
    #[must_use]
    pub fn has_archived_from(&self, series: MeetingId, kind: SegmentKind, time: Timestamp) -> bool {
        self.segments_of(series, kind).any(|(_, segment)| segment.until >= time)
    }

    /// The segments of a resident meeting that have to be restored at `now`, because work on their content is due.
    pub(crate) fn segments_to_restore(&self, id: MeetingId, now: Timestamp) -> Vec<ArchiveObject> {
        let mut all = self.archives_for(id, Need::Everything);
        all.retain(|one| {
            let key = (id, one.sealed);
            self.is_outdated(one)
                || self.segment_chunks.prefixed(&key, None).next().is_some()
                || self.segments.get(&key).is_some_and(|one| (one.kind.declaration().details.is_needed)(self, id, now))
        });
        all
    }
}
