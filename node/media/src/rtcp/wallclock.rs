//! The time of day, as RTCP needs it.

use std::time::{Duration, Instant, SystemTime};

/// RFC 3550 §4: the seconds from 1900, the NTP epoch, to 1970, the Unix epoch.
pub(super) const NTP_TO_UNIX: Duration = Duration::from_secs(2_208_988_800);

/// Relates the worker's clock to the time of day. Adjustments of the system clock have no effect, so all sender reports
/// stay linear.
#[derive(Debug, Clone, Copy)]
pub(crate) struct WallClock {
    epoch: Instant,
    /// The time since 1900 at `epoch`.
    time: Duration,
}

impl WallClock {
    /// Creates a clock that shows `time` at `epoch`.
    pub(crate) fn new(epoch: Instant, time: SystemTime) -> Self {
        let since_unix = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        Self { epoch, time: NTP_TO_UNIX + since_unix }
    }

    /// RFC 3550 §4: the seconds since 1900 in the upper 32 bits, and their fraction in the lower 32 bits.
    pub(crate) fn ntp_at(&self, now: Instant) -> u64 {
        let time = self.time + now.saturating_duration_since(self.epoch);
        // NTP seconds wrap around in 2036.
        (time.as_secs() << 32) | ((u64::from(time.subsec_nanos()) << 32) / 1_000_000_000)
    }

    /// RFC 3550 §6.4.1: the round-trip time, from a report block that arrived at `now`.
    pub(crate) fn round_trip(&self, now: Instant, last_report: u32, since_last_report: u32) -> Option<Duration> {
        if last_report == 0 {
            return None;
        }
        let middle = u32::try_from((self.ntp_at(now) >> 16) & u64::from(u32::MAX)).unwrap_or(0);
        let units = middle.wrapping_sub(last_report).wrapping_sub(since_last_report);
        // Treat the upper half of the range as negative, which is not a valid round-trip time.
        (units < 1 << 31).then(|| Duration::from_nanos(u64::from(units) * 1_000_000_000 / 65_536))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::start;

    #[test]
    fn a_report_block_gives_the_round_trip_time() {
        let epoch = start();
        let clock = WallClock::new(epoch, SystemTime::UNIX_EPOCH + Duration::from_millis(500));
        assert_eq!(clock.ntp_at(epoch), (2_208_988_800 << 32) | (1 << 31));
        let sent = epoch + Duration::from_secs(7);
        let in_report = u32::try_from((clock.ntp_at(sent) >> 16) & 0xffff_ffff).unwrap();
        let held = Duration::from_secs(2);
        let round_trip = clock.round_trip(sent + held + Duration::from_millis(80), in_report, 2 * 65_536).unwrap();
        assert!(round_trip.abs_diff(Duration::from_millis(80)) < Duration::from_micros(50), "{round_trip:?}");
        assert_eq!(clock.round_trip(sent, 0, 0), None, "no report of ours arrived yet");
        assert_eq!(clock.round_trip(sent, in_report, 65_536), None, "a response can't precede its request");
    }
}
