//! Distinguishes packet loss caused by congestion from the inherent loss of a path, without changing the bitrate.
//!
//! A packet is **spaced** if the path has had the time to carry it since the last packet that arrived, and **crowded**
//! otherwise. A traffic policer or a short queue drops only crowded packets. A wireless link loses both kinds alike, and
//! in a burst of loss, nearly all packets are spaced. So the loss of spaced packets is the inherent loss, and a
//! significantly higher loss of crowded ones is congestion. Long queues are detected by their delay instead.

use super::{Queue, START_BITRATE};

/// The minimum length of a measurement period in microseconds.
const PERIOD: i64 = 500_000;
/// The minimum number of packets in a measurement period.
const MIN_PACKETS: f64 = 30.0;
/// Two thresholds for packet loss beyond the inherent loss. Above the first threshold, the bitrate is not raised; above
/// the second, it is reduced (draft-ietf-rmcat-gcc-02 §6).
const LOSS_LIMITS: (f64, f64) = (0.02, 0.10);
/// By how many standard deviations crowded packets must fare worse for congestion to be suspected, and to be certain.
const DEVIATIONS: (f64, f64) = (2.0, 3.0);
/// The weight that earlier periods keep in that comparison when another one ends.
const HISTORY_WEIGHT: f64 = 0.8;
/// After this many suspicious periods in a row, weaker evidence suffices to reduce the bitrate.
const PATIENCE: u32 = 4;
/// A higher loss counts as congestion whichever packets it hits. This covers limiters that work in time windows.
pub(super) const MAX_INHERENT_LOSS: f64 = 0.45;
/// The weight of one spaced packet in the inherent loss, which then spans about two seconds of a call.
const INHERENT_LOSS_WEIGHT: f64 = 1.0 / 160.0;
/// A longer burst of loss, in microseconds, is an outage. It says nothing about the path that returns.
const OUTAGE: i64 = 400_000;
/// The longest time between packets while somebody speaks, in microseconds.
const AUDIO_FRAME: i64 = 20_000;
/// The longest burst is forgotten by 1/`BURST_DECAY` in each period.
const BURST_DECAY: i64 = 24;
/// A packet after a pause of this many microseconds also measures the inherent loss. An even stream, such as audio
/// alone, has few spaced packets, because its own bitrate is all that the path has been seen to carry.
const PAUSE: i64 = 15_000;
/// Packets that are sent within this many microseconds after a lost one tend to share its fate.
const CORRELATED: i64 = 2_000;
/// Inherent loss delays the detection of a policer, so trains then count up to this multiple of the received bitrate.
const MAX_LOSSY_STEP: f64 = 5.0;
/// The initial and the maximum time for which packet trains are ignored, in microseconds. A congested path that drops
/// packets instead of queueing them lets short trains pass, so trains overestimate its capacity. The time doubles if
/// trains overestimate it again within three times the previous duration.
const TRAINS_IGNORED: (i64, i64) = (2_000_000, 60_000_000);

/// Classifies the packet loss of a path. Times are departures, in microseconds.
#[derive(Debug, Default)]
pub(super) struct Loss {
    period: Period,
    /// The packets since the loss began.
    spaced: Count,
    crowded: Count,
    inherent: f64,
    /// The time and the size of the last packet that arrived.
    last_arrived: (i64, u16),
    /// The packets that were lost since then.
    burst: Option<Burst>,
    longest_burst: i64,
    /// For how many periods in a row the loss has looked like congestion.
    suspicious_periods: u32,
    /// Whether the queue overflows: it is persistent, and packets are also being lost.
    overflows: bool,
    /// After loss caused by congestion: the time until which packet trains are ignored, and the duration of that
    /// period.
    trains_ignored: (i64, i64),
}

/// The packets that were reported in one measurement period.
#[derive(Debug, Default)]
struct Period {
    /// Only packets that were sent after this time count.
    from: i64,
    last: i64,
    all: Count,
    sent_bytes: f64,
    arrived_bytes: f64,
}

#[derive(Debug, Default, Clone, Copy)]
struct Count {
    packets: f64,
    lost: f64,
}

/// Consecutive lost packets.
#[derive(Debug, Clone, Copy)]
struct Burst {
    first: i64,
    last: i64,
    inherent_before: f64,
}

impl Loss {
    /// Whether the current loss is within the inherent loss.
    pub(super) const fn is_inherent(&self) -> bool {
        self.suspicious_periods == 0 && !self.overflows
    }

    /// The share of packets that the path loses at any bitrate.
    pub(super) const fn inherent(&self) -> f64 {
        self.inherent
    }

    /// The longest recent time from a lost packet to the next one that arrived.
    pub(super) const fn longest_burst(&self) -> i64 {
        self.longest_burst
    }

    /// Whether loss looks like congestion, or has recently turned out to be congestion.
    pub(super) fn is_congested(&self, now: i64) -> bool {
        // A policer can start at any time, and copies would multiply its loss before the period ends.
        let Count { packets, lost } = self.period.all;
        !self.is_inherent() || self.was_congested(now) || lost > MAX_INHERENT_LOSS * packets.max(MIN_PACKETS)
    }

    /// How much of the `capacity` that packet trains have measured can be trusted at this received bitrate.
    pub(super) fn trusted_capacity(&self, now: i64, capacity: f64, throughput: f64) -> Option<f64> {
        let most = if self.inherent < LOSS_LIMITS.0 { capacity } else { throughput * MAX_LOSSY_STEP };
        // While video is paused and nobody speaks, too little arrives for any multiple to let the video resume.
        self.uses_trains(now).then(|| capacity.min(most.max(START_BITRATE)))
    }

    const fn uses_trains(&self, now: i64) -> bool {
        now >= self.trains_ignored.0
    }

    /// Records whether a packet has arrived. `throughput` is the received bitrate in bit/s.
    pub(super) fn handle_packet(&mut self, sent: i64, bytes: u16, arrived: bool, throughput: f64, queue: Queue) {
        let (before, bytes_before) = self.last_arrived;
        let is_spaced = super::to_f64(sent - before) * throughput >= f64::from(bytes.max(bytes_before)) * 8_000_000.0;
        let is_independent = self.burst.is_none_or(|burst| sent - burst.last > CORRELATED);
        if arrived {
            self.last_arrived = (sent, bytes);
            self.end_burst(sent);
        } else {
            self.burst.get_or_insert(Burst { first: sent, last: sent, inherent_before: self.inherent }).last = sent;
        }
        if sent < self.period.from {
            return;
        }
        self.period.count(sent, f64::from(bytes), arrived);
        if queue > Queue::Empty || !is_independent {
            return;
        }
        let kind = if is_spaced { &mut self.spaced } else { &mut self.crowded };
        kind.add(arrived);
        if is_spaced || sent - before >= PAUSE {
            self.inherent += (f64::from(!arrived) - self.inherent) * INHERENT_LOSS_WEIGHT;
        }
    }

    fn end_burst(&mut self, sent: i64) {
        let Some(burst) = self.burst.take() else { return };
        if burst.last - burst.first > OUTAGE {
            self.inherent = burst.inherent_before;
            self.restart(sent);
        } else {
            // A pause of the sender is not part of the burst.
            self.longest_burst = self.longest_burst.max(sent.min(burst.last + AUDIO_FRAME) - burst.first);
        }
    }

    /// Evaluates the packets reported so far. `fastest_train` is the highest capacity that a recent packet train has
    /// measured. Returns the received bitrate if the sent one has to be reduced. Both are in bit/s.
    pub(super) fn evaluate(&mut self, now: i64, queue: Queue, fastest_train: Option<f64>) -> Option<f64> {
        let period = self.period.end()?;
        let lost = period.all.ratio();
        self.longest_burst -= self.longest_burst / BURST_DECAY;
        self.overflows = queue == Queue::Stuck && lost - self.inherent >= LOSS_LIMITS.0;
        // A queue, if there is one, is a better signal than loss.
        if queue > Queue::Empty || lost < LOSS_LIMITS.0 {
            self.suspicious_periods = 0;
            self.restart(period.last);
            return None;
        }
        let (excess, deviations) = (lost - self.spaced.ratio(), self.crowded.deviations_above(self.spaced));
        self.spaced.fade();
        self.crowded.fade();
        // Active queue management drops any packets, but its link spreads trains out.
        let is_overloaded = lost > MAX_INHERENT_LOSS
            || fastest_train.is_some_and(|capacity| capacity < period.bitrate(period.sent_bytes));
        let is_suspicious = is_overloaded || deviations > DEVIATIONS.0 && excess > LOSS_LIMITS.0;
        self.suspicious_periods = if is_suspicious { self.suspicious_periods.saturating_add(1) } else { 0 };
        let is_certain = deviations > if self.was_congested(now) { DEVIATIONS.0 } else { DEVIATIONS.1 };
        let is_lasting = self.suspicious_periods >= PATIENCE;
        let is_congested = is_certain && (excess > LOSS_LIMITS.1 || is_lasting) || is_overloaded && is_lasting;
        is_congested.then(|| {
            self.ignore_trains(now);
            // Packets that are already in flight were sent at the previous bitrate.
            self.restart(now);
            period.bitrate(period.arrived_bytes)
        })
    }

    /// Discards what is known about packets that were sent before `from`.
    fn restart(&mut self, from: i64) {
        self.period = Period { from, last: from, ..Period::default() };
        (self.spaced, self.crowded) = Default::default();
    }

    const fn was_congested(&self, now: i64) -> bool {
        let (until, length) = self.trains_ignored;
        now < until + 3 * length
    }

    fn ignore_trains(&mut self, now: i64) {
        if self.uses_trains(now) {
            let doubled = (self.trains_ignored.1 * 2).min(TRAINS_IGNORED.1);
            let length = if self.was_congested(now) { doubled } else { TRAINS_IGNORED.0 };
            self.trains_ignored = (now + length, length);
        }
    }
}

impl Period {
    fn count(&mut self, sent: i64, bytes: f64, arrived: bool) {
        if self.all.packets == 0.0 && sent - self.from > PERIOD {
            // Restart the period after a pause without packets.
            self.from = sent;
        }
        self.last = self.last.max(sent);
        self.all.add(arrived);
        self.sent_bytes += bytes;
        if arrived {
            self.arrived_bytes += bytes;
        }
    }

    /// If the period has enough packets, returns it and starts a new one.
    fn end(&mut self) -> Option<Self> {
        let last = self.last;
        let ends = last - self.from >= PERIOD && self.all.packets >= MIN_PACKETS;
        ends.then(|| std::mem::replace(self, Self { from: last, last, ..Self::default() }))
    }

    fn bitrate(&self, bytes: f64) -> f64 {
        bytes * 8_000_000.0 / super::to_f64(self.last - self.from)
    }
}

impl Count {
    fn add(&mut self, arrived: bool) {
        self.packets += 1.0;
        self.lost += f64::from(!arrived);
    }

    fn fade(&mut self) {
        self.packets *= HISTORY_WEIGHT;
        self.lost *= HISTORY_WEIGHT;
    }

    fn ratio(self) -> f64 {
        self.lost / self.packets.max(1.0)
    }

    /// By how many standard deviations this loss ratio exceeds another one (the two-proportion z-test).
    fn deviations_above(self, other: Self) -> f64 {
        let pooled = Self { packets: self.packets + other.packets, lost: self.lost + other.lost }.ratio();
        let variance = pooled * (1.0 - pooled) * (1.0 / self.packets.max(1.0) + 1.0 / other.packets.max(1.0));
        if variance > 0.0 { (self.ratio() - other.ratio()) / variance.sqrt() } else { 0.0 }
    }
}
