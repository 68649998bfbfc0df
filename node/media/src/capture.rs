//! Maps RTP timestamps to capture times on this node's clock.
//!
//! [`CaptureClock`] is for publishers on this node. Sender reports (RFC 3550 §6.4.1) relate the RTP timestamps of each
//! layer to the publisher's NTP clock, and a single offset per publisher relates that clock to ours. Audio and video
//! therefore stay in sync, even if the offset is not exact. The offset is the minimum of (arrival − NTP time) over the
//! last few seconds, as if the fastest packet had no delay. Before the first sender report of a source, the same
//! minimum is taken over the source's own RTP timestamps.
//!
//! [`RemoteClock`] is for tracks that arrive over a relay. Their capture times are on the clock of the origin node, and
//! the minimum of (arrival − capture time) relates that clock to ours. There is one offset per publisher, so that the
//! tracks of a publisher stay in sync.
//!
//! **Invariant:** a capture time is never after `now`, and never more than [`MAX_AGE`] before it.

use std::time::{Duration, Instant, SystemTime};

use plenary_model::Source;

use crate::forwarder::timeline::{nanos_between, offset};

/// The maximum age of a capture time. An older one results from a broken or malicious clock.
pub const MAX_AGE: Duration = Duration::from_secs(5);

/// The window for the minimum delay: long enough to contain a fast packet, and short enough that a skew of 100 ppm adds
/// only a millisecond.
const WINDOW: Duration = Duration::from_secs(5);

/// A measurement is valid for the current window and the next. Older measurements would miss recent clock skew.
const VALID: Duration = Duration::from_secs(2 * WINDOW.as_secs());

/// While an offset is younger than this, a faster packet corrects the offset immediately, since no receiver has
/// synchronised to it yet.
const SETTLING: Duration = Duration::from_secs(10);

/// The maximum rate at which an offset is corrected, in parts per million. Real clocks drift by less than 100 ppm.
const SLEW_PPM: i128 = 500;

/// A larger time difference is not jitter or skew: it means that a clock was set, or RTP timestamps paused.
const STEP: i128 = 300 * MILLISECOND;

/// After a pause this long, a source's RTP timestamps may resume where they stopped, without reflecting the pause.
const PAUSE: Duration = Duration::from_millis(500);

/// If the delay of a relay jumps by more than this, the origin's clock is assumed to have a new epoch.
const REMOTE_STEP: i128 = 2_000 * MILLISECOND;

/// Smooths out a few milliseconds of jitter: each sender report has a weight of 1/`REPORT_WEIGHT`.
const REPORT_WEIGHT: i128 = 8;

const MILLISECOND: i128 = 1_000_000;
const SECOND: i128 = 1_000 * MILLISECOND;

/// The identity of an RTP clock (RFC 3550 §5.1): each layer of a source has its own.
pub type Origin = (Source, u8);

/// The clocks of one publisher.
#[derive(Debug)]
pub struct CaptureClock {
    origin: Instant,
    offset: Offset,
    reports: WindowedMinimum,
    /// One clock per layer that has sent packets.
    sources: Vec<(Origin, SourceClock)>,
}

impl CaptureClock {
    /// Creates a clock without any measurements.
    #[must_use]
    pub fn new(now: Instant) -> Self {
        Self { origin: now, offset: Offset::default(), reports: WindowedMinimum::default(), sources: Vec::new() }
    }

    /// Handles a sender report with the 32-bit timestamp `rtp_time`. A repeated report is ignored, and so is one
    /// before the first packet.
    pub fn handle_sender_report(&mut self, now: Instant, of: Origin, ntp: SystemTime, rtp_time: u32) {
        let ntp = nanos_since_unix(ntp);
        let known = self.sources.iter_mut().find(|(origin, _)| *origin == of);
        if known.is_some_and(|(_, clock)| clock.handle_report(ntp, rtp_time)) {
            self.reports.observe(now, nanos_between(self.origin, now) - ntp);
            self.follow(now);
        }
    }

    /// Handles the arrival of a packet, and returns its capture time. `rtp_time` is extended to 64 bits.
    pub fn handle_packet(&mut self, now: Instant, of: Origin, rtp_time: u64, clock_rate: u32) -> Instant {
        let arrival = nanos_between(self.origin, now);
        let at = self.sources.iter().position(|(origin, _)| *origin == of).unwrap_or_else(|| {
            self.sources.push((of, SourceClock::default()));
            self.sources.len() - 1
        });
        let media_time = media_nanos(rtp_time, clock_rate);
        self.sources[at].1.handle_packet(now, arrival - media_time, rtp_time, clock_rate);
        self.follow(now);
        let clock = &self.sources[at].1;
        let zero = match (clock.zero, self.offset.value) {
            (Some(zero), Some(offset)) => zero + offset,
            (Some(_), None) | (None, _) => clock.arrivals.minimum().unwrap_or(arrival),
        };
        clamp_capture(now, offset(self.origin, zero + media_time))
    }

    /// Whether sender reports have synchronised this layer with the others.
    #[must_use]
    pub fn is_synchronized(&self, of: Origin) -> bool {
        self.sources.iter().any(|(origin, clock)| *origin == of && clock.zero.is_some())
    }

    /// Adjusts the publisher's offset to the minimum delay of all reports, and of all sources that are not muted.
    fn follow(&mut self, now: Instant) {
        let is_valid = |(_, _, last): (u32, u64, Instant)| last == now || now < last + VALID;
        let of_source = |clock: &SourceClock| {
            Some(clock.arrivals.minimum().filter(|_| clock.newest.is_some_and(is_valid))? - clock.zero?)
        };
        // Use packet delays too, since the reports' minimum may come from a clock that no source uses any more.
        let Some(packets) = self.sources.iter().filter_map(|(_, clock)| of_source(clock)).min() else { return };
        let target = self
            .reports
            .minimum()
            .map_or(packets, |reports| if packets - reports > STEP { packets } else { packets.min(reports) });
        self.offset.follow(now, target);
    }
}

/// The RTP clock of one layer.
#[derive(Debug, Default)]
struct SourceClock {
    /// The clock rate, the latest RTP timestamp, and its arrival time.
    newest: Option<(u32, u64, Instant)>,
    /// The earliest arrival time on our clock, with each packet's arrival extrapolated back to RTP timestamp 0.
    arrivals: WindowedMinimum,
    /// The time of RTP timestamp 0 on the publisher's NTP clock.
    zero: Option<i128>,
    /// The NTP time of the last sender report.
    reported: Option<i128>,
}

impl SourceClock {
    /// `observed` is the packet's arrival, extrapolated back to RTP timestamp 0.
    fn handle_packet(&mut self, now: Instant, observed: i128, rtp_time: u64, clock_rate: u32) {
        let paused = self.newest.is_some_and(|(_, _, last)| now > last + PAUSE);
        if let Some(minimum) = self.arrivals.minimum() {
            let stood_still = paused && observed - minimum > STEP;
            let leapt = minimum - observed > STEP;
            let other_rate = self.newest.is_some_and(|(rate, _, _)| rate != clock_rate);
            if stood_still || leapt || other_rate {
                self.arrivals = WindowedMinimum::default();
                self.zero = None;
            }
        }
        self.arrivals.observe(now, observed);
        self.newest = Some((clock_rate, rtp_time, now));
    }

    /// Returns whether the report was new and could be used.
    fn handle_report(&mut self, ntp: i128, rtp_time: u32) -> bool {
        let Some((rate, newest, _)) = self.newest else { return false };
        if self.reported == Some(ntp) {
            return false;
        }
        self.reported = Some(ntp);
        let observed = ntp - media_nanos(extend(newest, rtp_time), rate);
        self.zero = Some(match self.zero {
            Some(zero) if (observed - zero).abs() <= STEP => zero + (observed - zero) / REPORT_WEIGHT,
            Some(_) | None => observed,
        });
        true
    }
}

/// The clock of another node, as seen from this one.
#[derive(Debug)]
pub struct RemoteClock {
    origin: Instant,
    minimum: WindowedMinimum,
    offset: Offset,
}

impl RemoteClock {
    /// Creates a clock without any measurements.
    #[must_use]
    pub fn new(now: Instant) -> Self {
        Self { origin: now, minimum: WindowedMinimum::default(), offset: Offset::default() }
    }

    /// Handles the arrival of a packet that was captured `capture_micros` after the epoch of its origin. Returns the
    /// capture time on this node's clock.
    pub fn handle_packet(&mut self, now: Instant, capture_micros: u64) -> Instant {
        let capture = i128::from(capture_micros) * 1_000;
        let observed = nanos_between(self.origin, now) - capture;
        if self.minimum.minimum().is_some_and(|minimum| observed - minimum > REMOTE_STEP) {
            self.minimum = WindowedMinimum::default();
        }
        self.minimum.observe(now, observed);
        let target = self.minimum.minimum().unwrap_or(observed);
        self.offset.follow(now, target);
        let offset_now = self.offset.value.unwrap_or(target);
        clamp_capture(now, offset(self.origin, capture + offset_now))
    }
}

/// The minimum over the current and the previous window.
#[derive(Debug, Default)]
struct WindowedMinimum {
    current: Option<(Instant, i128)>,
    previous: Option<i128>,
}

impl WindowedMinimum {
    fn observe(&mut self, now: Instant, value: i128) {
        match &mut self.current {
            Some((since, minimum)) if now.saturating_duration_since(*since) < WINDOW => *minimum = value.min(*minimum),
            Some((since, minimum)) => {
                self.previous = (now.saturating_duration_since(*since) < VALID).then_some(*minimum);
                self.current = Some((now, value));
            }
            None => self.current = Some((now, value)),
        }
    }

    fn minimum(&self) -> Option<i128> {
        let (_, current) = self.current?;
        Some(self.previous.map_or(current, |previous| previous.min(current)))
    }
}

/// The offset between two clocks. Once it has settled, it is only adjusted gradually.
#[derive(Debug, Default)]
struct Offset {
    value: Option<i128>,
    since: Option<Instant>,
    moved: Option<Instant>,
}

impl Offset {
    fn follow(&mut self, now: Instant, target: i128) {
        let since = *self.since.get_or_insert(now);
        let moved = self.moved.replace(now).unwrap_or(now);
        let elapsed = nanos_between(moved, now).clamp(0, SECOND);
        let most = elapsed * SLEW_PPM / 1_000_000;
        self.value = Some(match self.value {
            None => target,
            Some(value) if (target - value).abs() > STEP => target,
            Some(value) if target < value && now.saturating_duration_since(since) < SETTLING => target,
            Some(value) => value + (target - value).clamp(-most, most),
        });
    }
}

/// Limits the effect of broken or malicious clocks.
fn clamp_capture(now: Instant, capture: Instant) -> Instant {
    let oldest = now.checked_sub(MAX_AGE).unwrap_or(now);
    capture.clamp(oldest, now)
}

/// Converts RTP ticks at the clock rate `rate` to nanoseconds.
fn media_nanos(ticks: u64, rate: u32) -> i128 {
    i128::from(ticks) * SECOND / i128::from(rate.max(1))
}

/// Extends the 32-bit `rtp_time` to the 64-bit timestamp that is closest to `near`.
#[expect(clippy::cast_possible_truncation, reason = "the low 32 bits are what is compared")]
#[expect(clippy::cast_possible_wrap, reason = "RFC 3550 §5.1: a distance modulo 2^32, read with its sign")]
fn extend(near: u64, rtp_time: u32) -> u64 {
    let distance = rtp_time.wrapping_sub(near as u32) as i32;
    near.saturating_add_signed(i64::from(distance))
}

fn nanos_since_unix(time: SystemTime) -> i128 {
    let nanos = |duration: Duration| i128::try_from(duration.as_nanos()).unwrap_or(i128::MAX);
    match time.duration_since(SystemTime::UNIX_EPOCH) {
        Ok(after) => nanos(after),
        Err(before) => -nanos(before.duration()),
    }
}

#[cfg(test)]
mod tests;
