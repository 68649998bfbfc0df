//! Protects the audio to one client against packet loss, by sending copies of each frame: in later packets if the
//! client supports RED (RFC 2198), and otherwise as duplicate packets (`adr/0007-audio-repair.md`).
//!
//! **Invariant:** without loss or a competing download, nothing is added and no timer runs.

mod duplicates;
mod redundancy;

use std::sync::Arc;
use std::time::{Duration, Instant};

use super::red_encoder::RedMode;
use crate::bandwidth::{Arrival, Estimator, Queue};
use duplicates::Duplicates;
pub(super) use redundancy::{MAX_SPAN, Redundancy};

/// Protection starts when the packet loss exceeds the second value, and stops when it falls below the first.
const LOSS_THRESHOLDS: (f64, f64) = (0.002, 0.01);
/// The inherent loss is a slow average. The recent loss counts up to this multiple of it, so that protection follows
/// the start of a lossy period quickly, but ignores an outage.
const MAX_LOSS_LEAD: f64 = 3.0;
/// The share of the available bandwidth that audio with its copies may take. A single RED copy may take all of it.
const MAX_SHARE: f64 = 0.5;
/// The loss in a receiver report, in 1/256, that starts protection: 2 to 30 %. More suggests congestion.
const REPORTED_LOSS: std::ops::RangeInclusive<u8> = 5..=77;
/// How long such a report keeps protection on. Later reports don't show the loss that duplicates repair.
const REPORT_VALIDITY: Duration = Duration::from_secs(30);
/// Receiver reports are used after this time without transport-wide feedback.
const FEEDBACK_TIMEOUT: Duration = Duration::from_secs(2);
/// The bytes that IP, UDP, RTP and SRTP add to a packet, and that RED adds to a copy.
const PACKET_OVERHEAD: f64 = 68.0;
const RED_OVERHEAD: f64 = 4.0;
/// The frames and bytes per second of one voice (see `encodings.ts`). Somebody may start to speak at any time.
const VOICE: (f64, f64) = (50.0, 3_000.0);
/// The time over which the audio's bitrate is measured.
const WINDOW: Duration = Duration::from_millis(500);

#[derive(Debug, Default)]
pub(super) struct AudioProtection {
    mode: RedMode,
    has_red: bool,
    meter: Meter,
    duplicates: Duplicates,
    feedback_at: Option<Instant>,
    /// When a receiver report last showed loss.
    reported_at: Option<Instant>,
}

/// Measures the audio of all slots, without copies.
#[derive(Debug, Default)]
struct Meter {
    since: Option<Instant>,
    frames: u32,
    bytes: usize,
    /// The frames and bytes per second in the last window.
    rates: (f64, f64),
}

impl Meter {
    fn update(&mut self, now: Instant) {
        let elapsed = now.saturating_duration_since(*self.since.get_or_insert(now));
        if elapsed >= WINDOW {
            let rate = |count: u32| f64::from(count) / elapsed.as_secs_f64();
            let rates = (rate(self.frames), rate(u32::try_from(self.bytes).unwrap_or(u32::MAX)));
            *self = Self { since: Some(now), frames: 0, bytes: 0, rates };
        }
    }

    /// The bitrate in bit/s, with `overhead` bytes per frame.
    fn bitrate(&self, overhead: f64) -> f64 {
        let (frames, bytes) = self.rates;
        8.0 * (frames.max(VOICE.0) * overhead + bytes.max(VOICE.1))
    }
}

impl AudioProtection {
    pub(super) const fn red_mode(&self) -> RedMode {
        self.mode
    }

    /// Whether protection is off, and the recent loss would also end it.
    pub(super) fn is_unneeded(&self, estimator: &Estimator) -> bool {
        self.mode == RedMode::Off && estimator.lost() < LOSS_THRESHOLDS.0
    }

    /// The number of copies of each frame.
    pub(super) const fn copies(&self) -> u8 {
        self.mode.redundancy().copies
    }

    /// Whether NACKs are answered. Clients also request what copies have repaired, and behind a queue or a burst that
    /// several copies don't bridge, a retransmission is too late.
    pub(super) fn retransmits(&self, queue: Queue) -> bool {
        self.copies() <= 1 && queue == Queue::Empty
    }

    /// The bitrate of all copies in bit/s.
    pub(super) fn bitrate(&self) -> f64 {
        f64::from(self.copies()) * self.copy_bitrate()
    }

    fn copy_bitrate(&self) -> f64 {
        self.meter.bitrate(if self.has_red { RED_OVERHEAD } else { PACKET_OVERHEAD })
    }

    /// Counts an audio frame for a stream with or without RED.
    pub(super) const fn count(&mut self, bytes: usize, has_red: bool) {
        self.meter.frames = self.meter.frames.wrapping_add(1);
        self.meter.bytes = self.meter.bytes.wrapping_add(bytes);
        self.has_red = has_red;
    }

    /// Schedules the duplicates of an encrypted packet of a stream without RED.
    #[inline]
    pub(super) fn duplicate(&mut self, now: Instant, packet: &[u8]) {
        if let RedMode::Copies(redundancy) = self.mode {
            self.duplicates.schedule(now, packet, redundancy);
        }
    }

    /// When [`Self::poll_duplicate`] is due.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.duplicates.poll_timeout()
    }

    /// Returns a datagram to send.
    pub(super) fn poll_duplicate(&mut self, now: Instant) -> Option<Arc<[u8]>> {
        self.duplicates.poll(now)
    }

    /// Records a retransmission without RTX, which is a duplicate too.
    pub(super) const fn handle_resend(&mut self, now: Instant) {
        self.duplicates.handle_resend(now);
    }

    /// Corrects transport-wide feedback while duplicates are sent. They repeat the number of their original, so its
    /// loss would look like queueing delay. Returns `None` if there is nothing to correct.
    pub(super) fn first_arrivals(&self, now: Instant, arrivals: impl Iterator<Item = Arrival>) -> Option<Vec<Arrival>> {
        self.duplicates.first_arrivals(now, arrivals)
    }

    /// Adapts to transport-wide feedback that the estimator has just handled.
    pub(super) fn handle_feedback(&mut self, now: Instant, estimator: &Estimator) {
        self.feedback_at = Some(now);
        self.meter.update(now);
        let (recent, inherent) = (estimator.lost(), estimator.inherent_loss());
        let threshold = if self.mode == RedMode::Off { LOSS_THRESHOLDS.1 } else { LOSS_THRESHOLDS.0 };
        let queue = estimator.queue(now);
        // A download makes the queue overflow every few seconds, too briefly to react to.
        self.mode = if recent < threshold && inherent < LOSS_THRESHOLDS.1 && queue != Queue::Shared {
            RedMode::Off
        } else if queue == Queue::Stuck {
            RedMode::Paired
        } else {
            let loss = recent.min(inherent * MAX_LOSS_LEAD).max(inherent);
            let is_congested = estimator.is_congested(now);
            let wanted = if is_congested { Redundancy::SINGLE } else { Redundancy::for_loss(loss, estimator.burst()) };
            self.fit(wanted, estimator.estimate())
        };
    }

    /// Adapts to a receiver report about audio, for clients that send no transport-wide feedback. They get one copy at
    /// most, because reports can't tell congestion from other loss.
    pub(super) fn handle_report(&mut self, now: Instant, fraction_lost: u8, estimator: &Estimator) {
        let is_within = |time, at: Option<Instant>| at.is_some_and(|at| now.saturating_duration_since(at) < time);
        if is_within(FEEDBACK_TIMEOUT, self.feedback_at) {
            return;
        }
        self.meter.update(now);
        if fraction_lost >= *REPORTED_LOSS.start() {
            self.reported_at = REPORTED_LOSS.contains(&fraction_lost).then_some(now);
        }
        let is_lossy = is_within(REPORT_VALIDITY, self.reported_at);
        self.mode = if is_lossy { self.fit(Redundancy::SINGLE, estimator.estimate()) } else { RedMode::Off };
    }

    /// Omits the copies for which there is no bandwidth. They would only cause more loss.
    fn fit(&self, mut wanted: Redundancy, available: f64) -> RedMode {
        let (plain, copy) = (self.meter.bitrate(PACKET_OVERHEAD), self.copy_bitrate());
        let share = |copies| if self.has_red && copies == 1 { 1.0 } else { MAX_SHARE };
        let fits = |copies: &u8| plain + f64::from(*copies) * copy <= available * share(*copies);
        let Some(copies) = (1..=wanted.copies).rfind(fits) else { return RedMode::Paired };
        wanted.copies = copies;
        RedMode::Copies(wanted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::start;

    #[test]
    fn copies_are_limited_by_the_bandwidth() {
        let copies = |has_red, rates| {
            let meter = Meter { rates, ..Meter::default() };
            let protection = AudioProtection { has_red, meter, ..AudioProtection::default() };
            let wanted = Redundancy::for_loss(0.3, Duration::ZERO);
            [60e3, 80e3, 250e3, 700e3].map(|available| protection.fit(wanted, available).redundancy().copies)
        };
        assert_eq!(copies(true, VOICE), [0, 1, 2, 4]);
        assert_eq!(copies(false, VOICE), [0, 0, 1, 4]);
        assert_eq!(copies(true, (50.0, 16_000.0)), [0, 0, 0, 1], "music");
    }

    #[test]
    fn receiver_reports_protect_a_client_without_transport_feedback() {
        let now = start();
        let (mut protection, estimator) = (AudioProtection::default(), Estimator::new(now));
        let copies = [(0, 1), (5, 50), (10, 0), (40, 0), (45, 20), (50, 120)].map(|(second, fraction_lost)| {
            protection.handle_report(now + Duration::from_secs(second), fraction_lost, &estimator);
            protection.copies()
        });
        assert_eq!(copies, [0, 1, 1, 0, 1, 0]);
    }
}
