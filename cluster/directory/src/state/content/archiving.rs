//! What a kind of content declares about archives. All its rows move into the archive of a meeting that is over.

use super::{ContentKind, SegmentKind, declarations};
use crate::model::{Meeting, MeetingId, Participant, Timestamp, UserId};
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
    /// Copies those rows into the last state.
    pub(crate) copy: fn(&State, &Past<'_>, &mut State),
    /// The number of entries in such a copy, as `is_over` counts them.
    pub(crate) count: fn(&State) -> usize,
    /// Whether a series has archived more than its limit. Its segments are then restored, to evict the surplus.
    pub(crate) is_over: fn(Archived) -> bool,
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
}

impl Details {
    pub(crate) const NONE: Self = Self { add: None, is_needed: |_, _, _| false, after_removal: |_, _| () };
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
}

/// What a series has in the segments of one kind.
#[derive(Clone, Copy)]
pub(crate) struct Archived {
    pub(crate) segments: usize,
    pub(crate) entries: usize,
    pub(crate) bytes: u64,
    /// See [`State::allowance`].
    pub(crate) allowance: usize,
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
