//! Recognises loss on a publisher's uplink that a lower bitrate does not cure
//! ([decision](../../../adr/0012-uplink-loss.md)).
//!
//! A publisher answers loss by sending less. A bottleneck then delivers as much as before and loses less, whatever kind
//! of queue it has. A path with random loss delivers less and loses the same share.

use std::ops::Range;

/// The minimum length of a measurement period in microseconds, and its minimum number of packets.
const PERIOD: i64 = 500_000;
const MIN_PACKETS: u32 = 40;
/// A longer period contains a pause, so its mean rate says nothing about the load on the path.
const MAX_PERIOD: u32 = 1_500_000;
/// Publishers tolerate less loss than this.
const MIN_LOSS: f64 = 0.05;
/// With less loss, retransmissions are rarely lost. With more, sending each one twice would leave too little for video.
const MODERATE_LOSS: Range<f64> = 0.03..0.16;
/// A higher mean loss always counts as congestion.
const MAX_LOSS: f64 = 0.45;
/// The number of periods that a later one is compared with, at least.
const MIN_PERIODS: f64 = 2.0;
/// Loss is random if this share of it remains while the path delivers less than `LOWER_RATE` of its peak.
const REMAINING_LOSS: f64 = 0.7;
const LOWER_RATE: f64 = 0.8;
/// A larger rise of the loss in one period means that the capacity has fallen, and that the peak is outdated.
const MAX_JUMP: f64 = 0.16;
/// The weight of a new value in a moving average of the loss.
const WEIGHT: f64 = 0.25;
/// A larger rise of the recent loss is congestion. This is about three standard deviations at 1 Mbit/s.
const MAX_RISE: f64 = 0.08;
/// A result expires after this many microseconds, since a bottleneck may have taken the place of the random loss.
const VALIDITY: i64 = 30_000_000;

#[derive(Debug, Default)]
pub(super) struct RandomLoss {
    started_at: i64,
    period: Counts,
    /// The moving average of the periods' loss.
    mean_loss: f64,
    comparison: Option<Comparison>,
    detection: Option<Detection>,
}

/// The packets that were sent, and the packets and bytes that arrived.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Counts {
    pub(super) sent: u32,
    pub(super) arrived: u32,
    pub(super) bytes: u32,
}

/// Consecutive periods with loss.
#[derive(Debug)]
struct Comparison {
    periods: f64,
    mean_loss: f64,
    lowest_loss: f64,
    /// The highest received rate.
    peak: f64,
}

#[derive(Debug, Clone, Copy)]
struct Detection {
    until: i64,
    random_loss: f64,
    recent_loss: f64,
}

impl Comparison {
    fn has_capacity_fallen(&self, loss: f64, rate: f64) -> bool {
        // If the publisher has sent at least the peak rate and much less has arrived, a smaller rise suffices.
        let missed_peak = (1.0 - loss..LOWER_RATE).contains(&(rate / self.peak));
        let before = if missed_peak { self.lowest_loss } else { self.mean_loss };
        self.periods >= MIN_PERIODS && loss > before + MAX_JUMP
    }
}

impl RandomLoss {
    pub(super) const fn is_detected(&self) -> bool {
        self.detection.is_some()
    }

    /// Whether the loss often hits a retransmission too, but is low enough to send each one twice.
    pub(super) fn is_moderate(&self) -> bool {
        MODERATE_LOSS.contains(&self.mean_loss)
    }

    /// Adds the packets since the previous call. The last of them arrived at `micros`.
    pub(super) fn handle_packets(&mut self, micros: i64, counts: Counts) {
        self.period.sent = self.period.sent.saturating_add(counts.sent);
        self.period.arrived = self.period.arrived.saturating_add(counts.arrived);
        self.period.bytes = self.period.bytes.saturating_add(counts.bytes);
        if micros - self.started_at < PERIOD || self.period.sent < MIN_PACKETS {
            return;
        }
        let length = u32::try_from(micros - std::mem::replace(&mut self.started_at, micros)).unwrap_or(u32::MAX);
        let Counts { sent, arrived, bytes } = std::mem::take(&mut self.period);
        let (loss, rate) = (1.0 - f64::from(arrived) / f64::from(sent), f64::from(bytes) / f64::from(length));
        self.mean_loss += (loss - self.mean_loss) * WEIGHT;
        // A period has few packets, so a single one with little loss does not end a detection.
        let recent_loss = self.detection.map_or(loss, |detection| detection.recent_loss.midpoint(loss));
        if length > MAX_PERIOD || recent_loss < MIN_LOSS {
            (self.comparison, self.detection) = (None, None);
        } else {
            self.check_detection(micros, loss);
            self.compare(micros, loss, rate);
        }
    }

    fn check_detection(&mut self, micros: i64, loss: f64) {
        let Some(Detection { until, random_loss, recent_loss }) = &mut self.detection else { return };
        *recent_loss += (loss - *recent_loss) * WEIGHT;
        if micros >= *until || *recent_loss > *random_loss + MAX_RISE {
            (self.comparison, self.detection) = (None, None);
        }
    }

    /// Compares a period with the earlier ones. This goes on after a detection, which the normal variation of the
    /// bitrate can then renew.
    fn compare(&mut self, micros: i64, loss: f64, rate: f64) {
        self.comparison.take_if(|earlier| earlier.has_capacity_fallen(loss, rate));
        let Some(Comparison { periods, mean_loss, lowest_loss, peak }) = &mut self.comparison else {
            // The first period is left out, because a part of it may date from before the capacity fell.
            self.comparison = Some(Comparison { periods: 0.0, mean_loss: 0.0, lowest_loss: 1.0, peak: 0.0 });
            return;
        };
        // The lost packets must have fitted, too. Otherwise, it may be the capacity that has fallen.
        let has_room = rate < *peak * LOWER_RATE.min(1.0 - loss);
        let is_random = *periods >= MIN_PERIODS && has_room && loss >= *mean_loss * REMAINING_LOSS;
        *periods += 1.0;
        *mean_loss += (loss - *mean_loss) / *periods;
        *lowest_loss = lowest_loss.min(loss);
        *peak = peak.max(rate);
        if is_random && *mean_loss <= MAX_LOSS {
            let (until, mean) = (micros + VALIDITY, *mean_loss);
            let detection = self.detection.get_or_insert(Detection { until, random_loss: mean, recent_loss: mean });
            detection.until = until;
            detection.random_loss += (loss - detection.random_loss) * WEIGHT;
            self.comparison = None;
        }
    }
}
