//! How often, and how much later, an audio frame is sent again.

use std::time::Duration;

/// The duration of an audio frame, as browsers send it.
pub(super) const FRAME: Duration = Duration::from_millis(20);
/// The maximum distance between a frame and its last copy, in frames. The receiver has to buffer that long.
pub(crate) const MAX_SPAN: u8 = 5;
/// The maximum number of copies, which is enough for a packet loss of 30 %.
const MAX_COPIES: u8 = 4;
const _: () = assert!(MAX_COPIES <= MAX_SPAN);
/// The share of frames that may stay lost. Concealment hides that few.
const RESIDUAL_LOSS: f64 = 0.003;

/// The copies of each frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Redundancy {
    pub(super) copies: u8,
    /// The distance to the last copy, in frames; at least `copies`.
    span: u8,
}

impl Redundancy {
    pub(crate) const NONE: Self = Self { copies: 0, span: 0 };
    /// One copy, in the next packet.
    pub(crate) const SINGLE: Self = Self { copies: 1, span: 1 };

    /// The redundancy for a path that loses this share of the packets, for up to `burst` at a time.
    pub(crate) fn for_loss(loss: f64, burst: Duration) -> Self {
        let suffices = |copies: &u8| loss.powi(i32::from(*copies) + 1) <= RESIDUAL_LOSS;
        let for_random = (1..MAX_COPIES).find(suffices).unwrap_or(MAX_COPIES);
        let span = (for_random..MAX_SPAN).find(|span| FRAME * u32::from(*span) >= burst).unwrap_or(MAX_SPAN);
        // With a copy in every other packet, a frame arrives at most one packet after the first that follows a burst.
        Self { copies: for_random.max(span.div_ceil(2)), span }
    }

    /// The distance of each copy from its frame, in frames, the largest first.
    pub(crate) fn distances(self) -> impl Iterator<Item = u8> + Clone {
        (0..self.copies).map(move |copy| self.span - (copy * self.span).div_ceil(self.copies))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_grow_with_the_loss_and_spread_over_bursts() {
        let distances =
            |loss, burst| Redundancy::for_loss(loss, Duration::from_millis(burst)).distances().collect::<Vec<_>>();
        assert_eq!(distances(0.05, 0), [1]);
        assert_eq!(distances(0.1, 0), [2, 1]);
        assert_eq!(distances(0.2, 30), [3, 2, 1]);
        assert_eq!(distances(0.3, 0), [4, 3, 2, 1]);
        assert_eq!(distances(0.02, 60), [3, 1]);
        assert_eq!(distances(0.1, 140), [5, 3, 1]);
        assert_eq!(distances(1.0, 9_000), [5, 3, 2, 1]);
    }
}
