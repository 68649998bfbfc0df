//! What a kind of content declares about archives. All its rows move into the archive of a meeting that is over.

use std::cell::Cell;

use super::{ContentKind, SegmentKind, declarations};
use crate::format::Layout;
use crate::model::{Meeting, MeetingId, Participant, Timestamp, UserId};
use crate::state::archives::segments::people::Named;
use crate::state::features::quotas::ledger::row_bytes;
use crate::state::tables::{SortKey, Table};
use crate::state::{Archive, State};

pub(crate) struct Archiving {
    /// How the past occurrences of a series leave memory. Without segments, they stay until they expire.
    pub(crate) segments: Option<Segments>,
    /// Whether work is pending at a time, for which the meeting must stay resident.
    pub(crate) has_work: fn(&State, MeetingId, Timestamp) -> bool,
    /// The meetings in whose archives such work has become due.
    pub(crate) due: fn(&State, Timestamp) -> Vec<MeetingId>,
    /// Stores what must be known of a meeting without reading its archive.
    pub(crate) summarise: fn(&State, MeetingId, &mut Archive),
}

impl Archiving {
    pub(crate) const WITHOUT_SEGMENTS: Self =
        Self { segments: None, has_work: |_, _, _| false, due: |_, _| Vec::new(), summarise: |_, _, _| () };

    pub(crate) const fn with(segments: Segments) -> Self {
        Self { segments: Some(segments), ..Self::WITHOUT_SEGMENTS }
    }
}

/// How a kind of content moves into [segments](crate::state::archives::segments) and back.
pub(crate) struct Segments {
    pub(crate) split: Split,
    /// Whether there are resident rows to move.
    pub(crate) is_due: fn(&State, &Past<'_>) -> bool,
    /// Copies those rows into the last state, one entry after the other, while the segment [has room](Past::has_room).
    pub(crate) copy: fn(&State, &Past<'_>, &mut State),
    /// The number of entries in such a copy, as the limit of their kind counts them.
    pub(crate) count: fn(&State) -> usize,
    /// The people for whom `erase` changes such a copy, apart from those that its tables declare.
    pub(crate) names: for<'s> fn(&'s State) -> Vec<Named<'s>>,
    /// Repeats an erasure in the rows of a segment that has just been restored.
    pub(crate) erase: fn(&mut State, &MissedErasure<'_>),
    pub(crate) details: Details,
}

/// What only some kinds need for their segments.
pub(crate) struct Details {
    /// Adds the rows of a segment, if they share keys with resident rows or their indexes.
    pub(crate) add: Option<fn(&mut State, &State)>,
    /// Whether the segments must be resident at a time, because work on them is due.
    pub(crate) is_needed: fn(&State, MeetingId, Timestamp) -> bool,
    /// Follows the restore or the loss of any segment of a series.
    pub(crate) after_removal: fn(&mut State, MeetingId),
    /// Whether later occurrences continue the rows, so that their limit applies only when the segments are merged.
    pub(crate) is_cumulative: bool,
}

impl Details {
    pub(crate) const NONE: Self =
        Self { add: None, is_needed: |_, _, _| false, after_removal: |_, _| (), is_cumulative: false };
}

/// How the content of a series is divided among segments.
#[derive(Clone, Copy)]
pub(crate) enum Split {
    /// A segment has the entries of one or more occurrences.
    ByTime(SegmentKind),
    /// A segment has the entries of one or more records of another kind, and is read only for those.
    WithOwners(SegmentKind),
    /// Each entry has a segment of its own.
    ByEntry(fn(&State, MeetingId) -> Vec<SegmentKind>),
}

/// The past occurrences of a series, of which one kind of segment is made.
pub(crate) struct Past<'s> {
    pub(crate) series: &'s Meeting,
    pub(crate) kind: SegmentKind,
    /// The log index before which rows belong to them.
    pub(crate) end: u64,
    /// The bytes that are missing to a full segment.
    room: Cell<u64>,
}

impl<'s> Past<'s> {
    pub(crate) const fn new(series: &'s Meeting, kind: SegmentKind, end: u64, room: u64) -> Self {
        Self { series, kind, end, room: Cell::new(room) }
    }

    /// Whether the segment takes another entry.
    pub(crate) fn has_room(&self) -> bool {
        self.room.get() > 0
    }

    /// Copies rows into a table of the segment.
    pub(crate) fn copy<'r, K, V>(&self, to: &mut Table<K, V>, rows: impl IntoIterator<Item = (&'r K, &'r V)>)
    where
        K: SortKey + Clone + Send + Sync + 'static,
        V: Layout + Clone + Send + Sync + 'static,
    {
        for (key, value) in rows {
            self.room.set(self.room.get().saturating_sub(row_bytes(key, value)));
            to.insert(key.clone(), value.clone());
        }
    }
}

/// An erasure that happened while a segment was archived.
pub(crate) struct MissedErasure<'a> {
    pub(crate) series: MeetingId,
    /// The rows of the segment.
    pub(crate) rows: &'a State,
    /// One of the person's participant records, with only its id and name.
    pub(crate) participant: Option<Participant>,
    pub(crate) users: &'a [UserId],
    /// Whether the series was live at the time.
    pub(crate) was_live: bool,
}

/// How each kind that has segments makes them.
pub(crate) fn all_segments() -> impl Iterator<Item = &'static Segments> {
    declarations().filter_map(|kind| kind.archiving.segments.as_ref())
}

impl SegmentKind {
    pub(crate) const fn declaration(self) -> &'static Segments {
        self.content().declaration().archiving.segments.as_ref().expect("a kind with segments declares them")
    }
}

impl ContentKind {
    /// The kinds of segment in which a series can have this content.
    pub(crate) fn segment_kinds(self, state: &State, series: MeetingId) -> Vec<SegmentKind> {
        match self.declaration().archiving.segments.as_ref().map(|segments| segments.split) {
            Some(Split::ByTime(kind) | Split::WithOwners(kind)) => vec![kind],
            Some(Split::ByEntry(kinds)) => kinds(state, series),
            None => Vec::new(),
        }
    }
}
