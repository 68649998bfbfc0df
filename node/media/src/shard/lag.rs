//! Measures how much longer a layer's packets take than they recently did.
//!
//! [`crate::capture`] follows a lasting delay within seconds, and takes a stall for a pause of the sender's clock. That
//! keeps a call in sync, but makes late packets look new. This meter remembers the shortest delay instead.

use std::time::{Duration, Instant};

use plenary_codec::packet::Lag;

/// The shortest delay counts in its window and the next. By then, the round-trip time has caught up with a lasting delay.
const WINDOW_SECONDS: u64 = 30;

#[derive(Debug, Default)]
pub(super) struct LagMeter {
    /// When the first packet arrived.
    since: Option<Instant>,
    window: u64,
    /// The smallest difference between arrival and sending in this window and the previous one, in microseconds.
    shortest: [i64; 2],
}

impl LagMeter {
    /// Handles a packet that was captured at this time on the sender's clock.
    pub(super) fn handle_packet(&mut self, now: Instant, capture_micros: u64) -> Lag {
        let is_first = self.since.is_none();
        let elapsed = now.saturating_duration_since(*self.since.get_or_insert(now));
        let arrival = elapsed.as_secs() * 1_000_000 + u64::from(elapsed.subsec_micros());
        let (delay, window) = (arrival.wrapping_sub(capture_micros).cast_signed(), elapsed.as_secs() / WINDOW_SECONDS);
        let [current, previous] = self.shortest;
        self.shortest = match window.checked_sub(self.window).filter(|_| !is_first) {
            Some(0) => [current.min(delay), previous],
            Some(1) => [delay, current],
            Some(_) | None => [delay; 2],
        };
        self.window = window;
        let lag = Lag::of(Duration::from_micros(delay.abs_diff(self.shortest[0].min(self.shortest[1]))));
        if lag == Lag::MAX {
            // No queue is this long, so the sender has a new clock.
            self.shortest = [delay; 2];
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
