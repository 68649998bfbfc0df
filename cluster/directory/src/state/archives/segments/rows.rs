//! Which rows move into a segment, and how they are added to a state again.

use std::sync::Arc;

use super::SEGMENT_BYTES;
use super::needs::Need;
use crate::model::{Meeting, MeetingId, Timestamp};
use crate::state::State;
use crate::state::archives::content::Content;
use crate::state::content::archiving::Past;
use crate::state::content::{SegmentKind, declarations};
use crate::state::index::is_live;
use crate::state::tables::Merge;

impl Content {
    /// Combines this segment with another one of the same series.
    pub fn append(&mut self, other: &Self) {
        self.0.add_rows(&other.0);
    }
}

impl State {
    /// The log index up to which rows belong to past occurrences, and the end of the latest of them.
    fn end_of_past(&self, series: &Meeting) -> Option<(u64, Timestamp)> {
        if is_live(series) {
            let ((_, end), latest) = self.occurrences.prefixed(&series.id, None).next_back()?;
            return Some((*end, latest.held.ended_at));
        }
        Some((u64::MAX, series.ended_at?))
    }

    /// The kinds of which a series has resident content that can move into a segment at `now`.
    #[must_use]
    pub fn kinds_to_seal(&self, series: &Meeting, now: Timestamp) -> Vec<SegmentKind> {
        let Some((end, _)) = self.uses_segments(series).then(|| self.end_of_past(series)).flatten() else {
            return Vec::new();
        };
        let mut kinds = self.kinds_for(series.id, Need::Everything);
        kinds.retain(|&kind| {
            let segments = kind.declaration();
            (segments.is_due)(self, &Past::new(series, kind, end, u64::MAX))
                && !(segments.details.is_needed)(self, series.id, now)
        });
        kinds
    }

    /// The bytes of the next segment of a kind. The same rows always give the same bytes.
    #[must_use]
    pub fn segment_bytes(&self, series: MeetingId, kind: SegmentKind) -> Option<Vec<u8>> {
        self.past_rows(self.meeting(series)?, kind)?.0.encoded_rows()
    }

    /// A state with the oldest resident rows of past occurrences that fill a segment, and the end of the latest occurrence.
    pub(super) fn past_rows(&self, series: &Meeting, kind: SegmentKind) -> Option<(Self, Timestamp)> {
        let ((end, ended_at), mut rows) = (self.end_of_past(series)?, Self::default());
        let room = if self.bounds_segments() { SEGMENT_BYTES } else { u64::MAX };
        (kind.declaration().copy)(self, &Past::new(series, kind, end, room), &mut rows);
        Some((rows, ended_at))
    }

    pub(super) fn remove_past_rows(&mut self, series: MeetingId, rows: &Self) {
        let mut content = self.content_of(series);
        self.remove_content(&content);
        declarations().for_each(|kind| (kind.tables.merge)(&mut content.0, rows, Merge::Remove));
        self.add_content(Content(content.0.with_rebuilt_index()));
    }

    /// A view for reading a series with the content of some of its segments. It can lack the content of other meetings.
    #[must_use]
    pub fn with_segments(self: &Arc<Self>, Content(rows): &Content) -> Arc<Self> {
        let mut view = Self::clone(self);
        view.index.whole = Some(Arc::clone(self));
        view.add_rows(rows);
        Arc::new(view)
    }

    /// Adds the rows of segments. The eviction index is not updated.
    pub(super) fn add_rows(&mut self, rows: &Self) {
        for kind in declarations() {
            match kind.archiving.segments.as_ref().map(|segments| segments.details.add) {
                Some(Some(add)) => add(self, rows),
                Some(None) => (kind.tables.merge)(self, rows, Merge::Add),
                None => {}
            }
        }
    }
}
