//! Measures how much longer a layer's packets take than they recently did.
//!
//! [`crate::capture`] follows a lasting delay within seconds, and takes a stall for a pause of the sender's clock. That
//! keeps a call in sync, but makes late packets look new. This meter remembers the shortest delay instead.

use std::time::{Duration, Instant};

use plenary_codec::packet::Lag;

/// The shortest delay counts in its window and the next. By then, the round-trip time has caught up with a lasting delay.
const WINDOW_MICROS: u64 = 30_000_000;

#[derive(Debug, Default)]
pub(super) struct LagMeter {
    /// When the first packet arrived. All other times are in microseconds.
    since: Option<Instant>,
    window_end: u64,
    /// The smallest difference between arrival and sending in this window.
    current: i64,
    /// The smallest in this window and the previous one.
    shortest: i64,
}

impl LagMeter {
    /// Handles a packet that was captured at this time on the sender's clock.
    #[inline]
    pub(super) fn handle_packet(&mut self, now: Instant, capture_micros: u64) -> Lag {
        let elapsed = now.saturating_duration_since(*self.since.get_or_insert(now));
        let arrival = elapsed.as_secs() * 1_000_000 + u64::from(elapsed.subsec_micros());
        let delay = arrival.wrapping_sub(capture_micros).cast_signed();
        if arrival >= self.window_end {
            let is_next = self.window_end > 0 && arrival < self.window_end + WINDOW_MICROS;
            (self.shortest, self.current) = (if is_next { self.current } else { delay }, delay);
            self.window_end = (arrival / WINDOW_MICROS + 1) * WINDOW_MICROS;
        }
        (self.shortest, self.current) = (self.shortest.min(delay), self.current.min(delay));
        let excess = delay.abs_diff(self.shortest);
        if u128::from(excess) < Lag::STEP.as_micros() {
            return Lag::NONE;
        }
        let lag = Lag::of(Duration::from_micros(excess));
        if lag == Lag::MAX {
            // No queue is this long, so the sender has a new clock.
            (self.shortest, self.current) = (delay, delay);
            return Lag::NONE;
        }
        lag
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The lags in milliseconds of packets with these times of arrival and capture.
    #[expect(clippy::disallowed_methods, reason = "an Instant can't be made otherwise")]
    fn lags<const N: usize>(packets: [(u64, u64); N]) -> [u128; N] {
        let (mut meter, start) = (LagMeter::default(), Instant::now());
        packets.map(|(arrival_ms, capture_ms)| {
            meter.handle_packet(start + Duration::from_millis(arrival_ms), capture_ms * 1_000).duration().as_millis()
        })
    }

    #[test]
    fn a_stall_counts_until_the_packets_have_caught_up() {
        let packets = [(0, 7_000), (150, 7_020), (3_040, 7_040), (3_050, 9_000), (3_060, 10_060)];
        assert_eq!(lags(packets), [0, 0, 3_000, 1_000, 0]);
    }

    #[test]
    fn a_lasting_delay_counts_for_a_minute_at_most() {
        assert_eq!(lags([(0, 0), (20_000, 18_000), (50_000, 48_000), (61_000, 59_000)]), [0, 2_000, 2_000, 0]);
    }

    #[test]
    fn another_clock_is_no_delay() {
        assert_eq!(lags([(0, 900_000), (20, 0), (40, 20), (60, 5_000_000), (80, 5_000_020)]), [0; 5]);
    }
}
