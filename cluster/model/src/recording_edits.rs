//! What hosts change in a recording afterwards: its title, and the stretches that are cut out.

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
    /// Whether the cuts are from before cluster version 7, and have yet to be applied to the meeting's slides.
    pub has_uncut_slides: bool,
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
