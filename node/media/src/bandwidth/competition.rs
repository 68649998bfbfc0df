//! Claims a share of a bottleneck whose queue other traffic keeps full.
//!
//! A TCP download slows down only for loss, so it takes whatever a delay-based estimator gives up. The estimator still
//! yields first, which drains the queue if this call or other calls have caused it. If the queue stays, and most of the
//! bottleneck's traffic is not ours, the estimate gets a lower bound that responds to loss instead of delay.

use super::delay::Delay;
use super::{Queue, START_BITRATE, to_f64};

/// The largest share of the capacity that is claimed. On a path of our own, that would drain the queue even if the
/// capacity were overestimated twofold.
const MAX_CLAIMED_SHARE: f64 = 1.0 / 3.0;
/// A queue is ours if we receive more than this share of the capacity.
const OWN_SHARE: f64 = 0.5;
/// The weight that earlier packet pairs keep when another one is measured.
const HISTORY_WEIGHT: f64 = 0.97;
/// The factor by which the highest received bitrate fades with each feedback message: to half in 7 to 35 s.
const PEAK_WEIGHT: f64 = 0.995;
/// The bytes in packet pairs that are needed to measure the capacity.
const MIN_PAIR_BYTES: f64 = 5_000.0;
/// The time between two adjustments of the claim, in microseconds.
const PERIOD: i64 = 1_000_000;
/// How long a queue must outlast a decrease before a share is claimed, in microseconds.
const PATIENCE: i64 = 1_500_000;
/// A claim ends after this many microseconds without a queue. A short queue drains whenever TCP slows down.
const MEMORY: i64 = 10_000_000;
/// A download causes more loss than this only for moments.
const MAX_LOSS: f64 = 0.05;
/// The factor for a period with lasting loss: CUBIC's (RFC 9438 §4.6).
const DECREASE: f64 = 0.7;
/// The increase, in bit/s, for a period in which others have kept the queue from draining.
const INCREASE: f64 = 30_000.0;

/// Times are in microseconds, and bitrates in bit/s.
#[derive(Debug, Default)]
pub(super) struct Competition {
    /// Fading sums over packet pairs: the size of the second packet, and the time between the arrivals.
    pair_bytes: f64,
    pair_time: f64,
    /// The highest recent bitrate that was received without a queue. A claim starts no higher, because many calls on
    /// one link start theirs at the same time.
    uncontested: f64,
    /// When the estimate first fell because of the current queue.
    yielded: Option<i64>,
    /// When a queue last stayed for a whole period, unlike that of a keyframe.
    queued: i64,
    period: Period,
    claim: Option<f64>,
    is_shared: bool,
}

/// The state of the path at the start of a period.
#[derive(Debug, Default)]
struct Period {
    from: i64,
    queue_ms: f64,
    is_lossy: bool,
}

impl Competition {
    /// Records a packet that has waited in the queue directly behind another of ours, and arrived `gap` after it.
    pub(super) fn handle_pair(&mut self, bytes: u16, gap: i64) {
        self.pair_bytes = self.pair_bytes * HISTORY_WEIGHT + f64::from(bytes);
        self.pair_time = self.pair_time * HISTORY_WEIGHT + to_f64(gap);
    }

    /// Wireless links deliver in batches, so most pairs arrive together. The mean includes the waits between batches.
    fn capacity(&self) -> f64 {
        if self.pair_bytes < MIN_PAIR_BYTES { 0.0 } else { self.pair_bytes * 8_000_000.0 / self.pair_time.max(1.0) }
    }

    /// The lower bound of the estimate.
    pub(super) fn floor(&self) -> f64 {
        self.claim.map_or(0.0, |claim| claim.min(self.capacity() * MAX_CLAIMED_SHARE))
    }

    /// Whether there is a queue that other traffic causes.
    pub(super) const fn is_shared(&self) -> bool {
        self.is_shared
    }

    /// Gives up the claim, because the path drops packets without queueing them.
    pub(super) fn withdraw(&mut self) {
        *self = Self::default();
    }

    /// Records that the estimate falls because the queue grows.
    pub(super) fn handle_overuse(&mut self, now: i64) {
        self.yielded.get_or_insert(now);
    }

    /// Handles feedback that shows no queue.
    pub(super) fn handle_drained(&mut self, now: i64, throughput: f64) {
        if self.claim.is_none() || now - self.queued > MEMORY {
            (self.claim, self.pair_bytes, self.pair_time) = (None, 0.0, 0.0);
        }
        self.uncontested = throughput.max(self.uncontested * PEAK_WEIGHT);
        (self.yielded, self.is_shared) = (None, false);
        self.period = Period { from: now, ..Period::default() };
    }

    /// Handles feedback that shows a queue. `throughput` is the received bitrate, and `lost` the recent packet loss.
    /// Returns whether the estimate has to fall. A full queue cannot grow, so its trend would not show that.
    pub(super) fn handle_queue(&mut self, now: i64, delay: &Delay, throughput: f64, lost: f64) -> bool {
        let is_ours = throughput >= self.capacity() * OWN_SHARE;
        self.is_shared = !is_ours && self.claim.is_some();
        if now - self.period.from < PERIOD {
            return false;
        }
        self.queued = now;
        let (queue_ms, is_lossy) = (delay.queue_ms(), lost > MAX_LOSS);
        let before = std::mem::replace(&mut self.period, Period { from: now, queue_ms, is_lossy });
        if self.yielded.is_none() && delay.queue() >= Queue::Standing {
            // The queue has grown too slowly for its trend to show.
            return true;
        }
        if is_ours || is_lossy && before.is_lossy || delay.queue() == Queue::Stuck {
            self.claim = self.claim.map(|claim| claim.min(throughput) * DECREASE);
            return self.claim.is_some();
        }
        if !is_lossy && self.yielded.is_some_and(|at| now - at >= PATIENCE) && queue_ms >= before.queue_ms {
            let claim =
                if self.claim.is_some() { self.floor() + INCREASE } else { self.uncontested.min(START_BITRATE) };
            self.claim = Some(claim);
        }
        false
    }
}
