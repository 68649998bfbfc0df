//! Places frames on the timeline of the recording.
//!
//! Capture times are accurate on average, but change in small steps while the estimate of the publisher's clock
//! settles. RTP timestamps are exact from frame to frame, but drift. So frames are spaced by the difference of their
//! RTP timestamps, and the error against the capture time is corrected so slowly that nobody notices. When the error is
//! large, as after a pause or a layer switch, the capture time is used directly.

use std::time::{Duration, Instant};

use plenary_codec::packet::Packet;

/// The largest error that is corrected gradually, in microseconds. Tracks with this offset still appear in sync.
const STEP: u64 = 30_000;

/// Limits the correction to 1/200 of the elapsed time: 5 ms per second, or ten times the drift of a bad clock.
const SLEW: i64 = 200;

#[derive(Debug)]
pub(crate) struct Timeline {
    start: Instant,
    /// The RTP timestamp of the last frame, and its time in microseconds.
    last: Option<(u64, i64)>,
    /// The earliest time for the next frame.
    free_ms: u64,
}

impl Timeline {
    pub(crate) const fn new(start: Instant) -> Self {
        Self { start, last: None, free_ms: 0 }
    }

    /// The time of a frame that begins with this packet, in milliseconds. Times strictly increase, and are never before
    /// the start.
    pub(crate) fn place(&mut self, packet: &Packet) -> u64 {
        let captured = micros_between(self.start, packet.capture);
        let time = self.last.map_or(captured, |(rtp_time, time)| {
            let passed = micros(packet.rtp_time, rtp_time, packet.codec.clock_rate());
            let error = captured.saturating_sub(time.saturating_add(passed));
            let most = (passed / SLEW).max(0);
            if error.unsigned_abs() > STEP { captured } else { time + passed + error.clamp(-most, most) }
        });
        self.last = Some((packet.rtp_time, time));
        let placed = u64::try_from((time + 500) / 1_000).unwrap_or(0).max(self.free_ms);
        self.free_ms = placed + 1;
        placed
    }
}

/// The microseconds from `earlier` to `later`; negative if `later` comes first.
fn micros_between(earlier: Instant, later: Instant) -> i64 {
    let micros = |duration: Duration| i64::try_from(duration.as_micros()).unwrap_or(i64::MAX);
    micros(later.saturating_duration_since(earlier)) - micros(earlier.saturating_duration_since(later))
}

/// The microseconds between two RTP timestamps.
fn micros(later: u64, earlier: u64, clock_rate: u32) -> i64 {
    let ticks = i128::from(later) - i128::from(earlier);
    // The timestamps of different layers are unrelated, so the difference can overflow.
    i64::try_from(ticks * 1_000_000 / i128::from(clock_rate)).unwrap_or(i64::MAX / 2)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{packet, start};

    const MS: Duration = Duration::from_millis(1);

    /// The times of frames with these capture times (in ms) and RTP timestamps (in ms).
    fn placed(frames: impl IntoIterator<Item = (u64, u64)>) -> Vec<u64> {
        let begin = start();
        let mut timeline = Timeline::new(begin + 1_000 * MS);
        let mut place = |(captured, rtp_time): (u64, u64)| {
            let capture = begin + Duration::from_millis(captured);
            timeline.place(&Packet { capture, rtp_time: rtp_time * 90, ..packet(0) })
        };
        frames.into_iter().map(&mut place).collect()
    }

    #[test]
    fn frames_follow_their_rtp_clock_while_capture_times_are_adjusted() {
        let times = placed([(1_100, 0), (1_140, 33), (1_153, 67), (1_220, 100)]);
        assert_eq!(times, [100, 133, 167, 200]);
    }

    #[test]
    fn a_drifting_clock_stays_in_sync() {
        // The publisher's clock runs 500 ppm slow, so it is 1.8 s behind after an hour.
        let frames = (0..3_600 * 30).map(|frame| (1_000 + frame * 100 / 3 + frame * 100 / 3 / 2_000, frame * 100 / 3));
        let times = placed(frames.clone());
        assert!(times.is_sorted_by(|one, next| one < next));
        let worst = frames.zip(times).map(|((captured, _), time)| time.abs_diff(captured - 1_000)).max();
        assert!(worst.is_some_and(|worst| worst <= 2), "{worst:?} ms");
    }

    #[test]
    fn after_a_pause_or_with_another_layer_the_capture_time_counts() {
        let times =
            placed([(1_000, 0), (1_033, 33), (9_000, 67), (9_033, 100), (9_066, 5_000_000), (9_100, 5_000_033)]);
        assert_eq!(times, [0, 33, 8_000, 8_033, 8_066, 8_099]);
    }

    #[test]
    fn times_are_in_order_and_not_before_the_start() {
        assert_eq!(placed([(900, 0), (933, 33), (1_033, 133), (950, 9_000), (983, 9_033)]), [0, 1, 33, 34, 35]);
    }
}
