//! The linear mapping between a slot's RTP timestamps and the server's clock. It stays the same for the slot's life.
//!
//! Every track that the slot shows is anchored on this timeline when the slot switches to it. The receiver therefore
//! sees a single clock, and sender reports stay linear.

use std::time::{Duration, Instant};

/// The audio grid in samples: 20 ms at 48 kHz, the frame length that browsers send. If a switch changed the timestamp
/// by anything else, the receiver's jitter buffer would discard or stretch samples.
pub const AUDIO_GRID: u64 = 960;

/// Keeps extended timestamps positive for times before the epoch.
const EXTENSION: u64 = 1 << 32;

const NANOS: i128 = 1_000_000_000;

/// The media kind of a slot, which determines its clock rate and how it switches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SlotKind {
    /// A 48 kHz clock; switches stay on a grid of [`AUDIO_GRID`].
    Audio,
    /// A 90 kHz clock; switches happen at keyframes.
    Video,
}

impl SlotKind {
    /// The RTP clock rate in Hz.
    #[must_use]
    pub const fn clock_rate(self) -> u32 {
        match self {
            Self::Audio => 48_000,
            Self::Video => 90_000,
        }
    }
}

/// A linear mapping between RTP timestamps and the server's clock.
///
/// Timestamps are extended to 64 bits here, and never wrap. [`Self::wire`] returns the 32 bits for the RTP header.
#[derive(Debug, Clone, Copy)]
pub struct SlotTimeline {
    kind: SlotKind,
    epoch: Instant,
    base: u64,
}

impl SlotTimeline {
    /// Creates a timeline with the random timestamp `base` at `epoch`.
    #[must_use]
    pub const fn new(kind: SlotKind, epoch: Instant, base: u32) -> Self {
        Self { kind, epoch, base: EXTENSION + base as u64 }
    }

    /// The media kind of the slot.
    #[must_use]
    pub const fn kind(&self) -> SlotKind {
        self.kind
    }

    /// The timestamp at `instant`, rounded to the nearest tick.
    #[must_use]
    pub fn timestamp_at(&self, instant: Instant) -> u64 {
        let rate = i128::from(self.kind.clock_rate());
        let ticks = (nanos_between(self.epoch, instant) * rate + NANOS / 2).div_euclid(NANOS);
        u64::try_from(i128::from(self.base) + ticks).unwrap_or(0)
    }

    /// The point of the audio grid that is nearest to the timestamp at `instant`.
    #[must_use]
    pub fn grid_at(&self, instant: Instant) -> u64 {
        let phase = self.base % AUDIO_GRID;
        let ticks = self.timestamp_at(instant) + AUDIO_GRID / 2 - phase;
        ticks / AUDIO_GRID * AUDIO_GRID + phase
    }

    /// The time of a timestamp.
    #[must_use]
    pub fn instant_at(&self, timestamp: u64) -> Instant {
        let ticks = i128::from(timestamp) - i128::from(self.base);
        // A tick's nanoseconds as a reduced fraction. Decades then fit 64 bits, whose division is one instruction.
        let (numerator, denominator) = match self.kind {
            SlotKind::Audio => (62_500, 3),
            SlotKind::Video => (100_000, 9),
        };
        offset(self.epoch, (i64::try_from(ticks * numerator).unwrap_or(i64::MAX) / denominator).into())
    }

    /// The 32 bits of an extended timestamp for the RTP header.
    #[must_use]
    #[expect(clippy::cast_possible_truncation, reason = "RTP timestamps wrap at 32 bits, RFC 3550 §5.1")]
    pub const fn wire(timestamp: u64) -> u32 {
        timestamp as u32
    }
}

/// The nanoseconds from `earlier` to `later`; negative if they are in the opposite order.
pub(crate) fn nanos_between(earlier: Instant, later: Instant) -> i128 {
    let nanos = |duration: Duration| i128::try_from(duration.as_nanos()).unwrap_or(i128::MAX);
    later.checked_duration_since(earlier).map_or_else(|| -nanos(earlier.saturating_duration_since(later)), nanos)
}

/// The instant `nanos` after `from`; `from` itself if the clock can't represent the result.
pub(crate) fn offset(from: Instant, nanos: i128) -> Instant {
    let duration = Duration::from_nanos(u64::try_from(nanos.unsigned_abs()).unwrap_or(u64::MAX));
    let shifted = if nanos < 0 { from.checked_sub(duration) } else { from.checked_add(duration) };
    shifted.unwrap_or(from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::start;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn the_timeline_starts_at_its_base_and_wraps_only_on_the_wire() {
        let epoch = start();
        let line = SlotTimeline::new(SlotKind::Video, epoch, u32::MAX - 89);
        assert_eq!(SlotTimeline::wire(line.timestamp_at(epoch)), u32::MAX - 89);
        assert_eq!(SlotTimeline::wire(line.timestamp_at(epoch + MS)), 0);
        assert!(line.timestamp_at(epoch + MS) > line.timestamp_at(epoch));
    }

    #[test]
    fn converting_there_and_back_is_exact_to_a_tick() {
        let epoch = start() + 10_000 * MS;
        let line = SlotTimeline::new(SlotKind::Audio, epoch, 7);
        for millis in [0, 1, 33, 999, 5_000, 86_400_000] {
            let instant = epoch + MS * millis;
            let back = line.instant_at(line.timestamp_at(instant));
            assert!(nanos_between(instant, back).abs() <= 20_834, "{millis} ms");
        }
        let before = epoch.checked_sub(3_000 * MS).unwrap();
        assert!(line.timestamp_at(before) < line.timestamp_at(epoch));
    }

    #[test]
    fn the_frame_grid_starts_at_the_base() {
        let epoch = start();
        let line = SlotTimeline::new(SlotKind::Audio, epoch, 12_345);
        let base = line.timestamp_at(epoch);
        assert_eq!(line.grid_at(epoch), base);
        assert_eq!(line.grid_at(epoch + 9 * MS), base);
        assert_eq!(line.grid_at(epoch + 11 * MS), base + AUDIO_GRID);
        assert_eq!(line.grid_at(epoch + 20 * MS), base + AUDIO_GRID);
    }
}
