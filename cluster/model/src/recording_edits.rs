//! What hosts change in a recording afterwards: its title, and the stretches that are cut out.

use super::{Recording, Timestamp};

/// The title and the cuts of a recording.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RecordingEdits {
    /// Empty if the recording has no title.
    pub title: String,
    /// The cuts that can be undone. They are [merged](Cut::merged), and overlap none of `deleted`.
    pub cuts: Vec<Cut>,
    /// The cuts that are deleted for good, also merged.
    pub deleted: Vec<Cut>,
    /// Whether stored parts may still have media of `deleted`.
    pub needs_purge: bool,
}

/// A stretch that is cut out of a recording, in milliseconds since its start. The end is exclusive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cut {
    pub start_ms: u64,
    pub end_ms: u64,
}

impl Cut {
    /// Sorts cuts, joins those that overlap or touch, and drops empty ones.
    pub fn merged(cuts: impl IntoIterator<Item = Self>) -> Vec<Self> {
        let mut cuts: Vec<Self> = cuts.into_iter().filter(|cut| cut.duration_ms() > 0).collect();
        cuts.sort_unstable();
        cuts.dedup_by(|next, last| {
            let touches = next.start_ms <= last.end_ms;
            if touches {
                last.end_ms = last.end_ms.max(next.end_ms);
            }
            touches
        });
        cuts
    }

    /// The pieces of this stretch that are outside `cuts`, which must be merged.
    pub fn without(self, cuts: &[Self]) -> impl Iterator<Item = Self> {
        let starts = std::iter::once(0).chain(cuts.iter().map(|cut| cut.end_ms));
        let ends = cuts.iter().map(|cut| cut.start_ms).chain([u64::MAX]);
        let piece =
            move |(start_ms, end_ms)| Self { start_ms: self.start_ms.max(start_ms), end_ms: self.end_ms.min(end_ms) };
        starts.zip(ends).map(piece).filter(|piece| piece.duration_ms() > 0)
    }

    /// Whether something that lasted from `start_ms` to `end_ms`, or happened at that one moment, reaches into the cut.
    #[must_use]
    pub const fn overlaps(self, start_ms: u64, end_ms: u64) -> bool {
        start_ms < self.end_ms && (end_ms > self.start_ms || start_ms >= self.start_ms)
    }

    #[must_use]
    pub const fn duration_ms(self) -> u64 {
        self.end_ms.saturating_sub(self.start_ms)
    }
}

impl Recording {
    #[must_use]
    pub fn title(&self) -> Option<&str> {
        self.edits.as_deref().map(|edits| edits.title.as_str()).filter(|title| !title.is_empty())
    }

    /// See [`RecordingEdits::cuts`].
    #[must_use]
    pub fn undoable_cuts(&self) -> &[Cut] {
        self.edits.as_deref().map_or(&[], |edits| &edits.cuts)
    }

    /// See [`RecordingEdits::deleted`].
    #[must_use]
    pub fn deleted_cuts(&self) -> &[Cut] {
        self.edits.as_deref().map_or(&[], |edits| &edits.deleted)
    }

    /// The cuts of both kinds, merged.
    #[must_use]
    pub fn all_cuts(&self) -> Vec<Cut> {
        Cut::merged(self.undoable_cuts().iter().chain(self.deleted_cuts()).copied())
    }

    /// Whether something that lasted from `from` to `to` reaches into one of `cuts` of this recording.
    #[must_use]
    pub fn is_cut(&self, cuts: &[Cut], from: Timestamp, to: Timestamp) -> bool {
        cuts.iter().any(|cut| cut.overlaps(from.millis_since(self.started_at), to.millis_since(self.started_at)))
    }

    /// [`Self::duration_ms`] without `cuts`, which must be merged.
    #[must_use]
    pub fn duration_without(&self, cuts: &[Cut]) -> u64 {
        Cut { start_ms: 0, end_ms: self.duration_ms }.without(cuts).map(Cut::duration_ms).sum()
    }

    /// Whether a node must remove the media of deleted cuts from the parts. A hold postpones that.
    #[must_use]
    pub fn is_purge_due(&self) -> bool {
        !self.is_held && self.edits.as_deref().is_some_and(|edits| edits.needs_purge)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cuts(times: &[(u64, u64)]) -> Vec<Cut> {
        times.iter().map(|&(start_ms, end_ms)| Cut { start_ms, end_ms }).collect()
    }

    #[test]
    fn cuts_are_merged_and_subtracted() {
        let merged = Cut::merged(cuts(&[(50, 60), (0, 10), (7, 7), (52, 55), (10, 20), (58, 70), (90, 80)]));
        assert_eq!(merged, cuts(&[(0, 20), (50, 70)]));
        let left = |start_ms, end_ms| Cut { start_ms, end_ms }.without(&merged).collect::<Vec<_>>();
        assert_eq!((left(5, 99), left(50, 70), left(20, 50)), (cuts(&[(20, 50), (70, 99)]), vec![], cuts(&[(20, 50)])));
    }

    #[test]
    fn a_cut_includes_its_start_but_not_its_end() {
        let cut = Cut { start_ms: 10, end_ms: 20 };
        let overlaps =
            [(0, 10), (0, 11), (10, 10), (19, 30), (20, 20), (0, 30)].map(|(from, to)| cut.overlaps(from, to));
        assert_eq!(overlaps, [false, true, true, true, false, true]);
    }
}
