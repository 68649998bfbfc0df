//! The bandwidth estimate. It falls immediately when a queue grows or the loss is too high, and rises otherwise
//! (draft-ietf-rmcat-gcc-02 §5.5 and §6).

use std::time::{Duration, Instant};

use super::delay::Usage;
use super::{MAX_BITRATE, MIN_BITRATE, START_BITRATE};

/// The share of the received bitrate to send when a queue grows, so that the queue drains.
const DECREASE: f64 = 0.85;
/// The normal growth factor per second, and the slower one used near the bitrate that last caused a queue.
const GROWTH: f64 = 1.08;
const SLOW_GROWTH: f64 = 1.03;
/// The growth factor per second towards the measured capacity. The second constant applies while the capacity is more
/// than twice the estimate.
const TOWARDS_CAPACITY: f64 = 3.0;
const FAR_FROM_CAPACITY: f64 = 10.0;
/// The share of the measured capacity that is used.
const USED_CAPACITY: f64 = 0.85;
/// Without a measured capacity, the estimate is limited to this multiple of the received bitrate, since it is not known
/// whether more would arrive.
const MAX_OVER_RECEIVED: f64 = 1.5;
/// How long packet trains are ignored after a queue has grown, since other traffic uses the path as well.
const TRAINS_IGNORED: Duration = Duration::from_secs(10);
/// The time until a lower bitrate takes effect, in addition to a round trip.
const SETTLING: Duration = Duration::from_millis(100);
/// The estimate grows slowly while it is within this fraction of the bitrate that last caused a queue.
const NEAR: f64 = 0.15;
/// A queue that grows again within this time belongs to the same congestion episode. The bitrate received in between
/// understates the capacity, because less was sent.
const EPISODE: Duration = Duration::from_secs(2);
/// How long after a queue has grown the received bitrate, a 500 ms average, still includes earlier packets.
const MEASURED: Duration = Duration::from_millis(600);

/// The packet loss in relation to the inherent loss.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Lost {
    /// The loss is no higher than the inherent loss.
    Inherent,
    /// The loss exceeds the inherent loss. If it is too high, this holds the received bitrate in bit/s.
    Excess(Option<f64>),
}

#[derive(Debug)]
pub(super) struct Rate {
    value: f64,
    updated: Instant,
    /// The estimate rises again only after this time, when the queue has drained.
    held_until: Instant,
    /// The path's capacity, as measured the last time that a queue grew.
    limit: Option<Limit>,
}

/// The highest bitrate received while a queue was growing, that is, while the path was saturated.
#[derive(Debug, Clone, Copy)]
struct Limit {
    rate: f64,
    since: Instant,
    last: Instant,
}

impl Rate {
    pub(super) const fn new(now: Instant) -> Self {
        Self { value: START_BITRATE, updated: now, held_until: now, limit: None }
    }

    pub(super) const fn value(&self) -> f64 {
        self.value
    }

    /// Updates the estimate. `throughput` is the received bitrate, and `capacity` the one measured by packet trains,
    /// both in bit/s.
    pub(super) fn update(
        &mut self,
        now: Instant,
        usage: Usage,
        throughput: Option<f64>,
        lost: Lost,
        capacity: Option<f64>,
        round_trip: Duration,
    ) {
        let elapsed = now.saturating_duration_since(self.updated).as_secs_f64().min(1.0);
        self.updated = now;
        match (usage, throughput) {
            (Usage::Over, Some(throughput)) => self.decrease(now, throughput, round_trip),
            (Usage::Over, None) => self.decrease(now, self.value, round_trip),
            (Usage::Under, _) => {}
            (Usage::Normal, _) if let Lost::Excess(Some(arrives)) = lost => self.decrease(now, arrives, round_trip),
            (Usage::Normal, throughput) if lost == Lost::Inherent && now >= self.held_until => {
                self.increase(now, elapsed, throughput, capacity);
            }
            (Usage::Normal, _) => {}
        }
        self.value = self.value.clamp(MIN_BITRATE, MAX_BITRATE);
    }

    fn decrease(&mut self, now: Instant, throughput: f64, round_trip: Duration) {
        let same = self.limit.filter(|limit| now.saturating_duration_since(limit.since) < EPISODE);
        self.limit = Some(match same {
            Some(limit) if now.saturating_duration_since(limit.since) > MEASURED => {
                Limit { rate: limit.rate.max(throughput), last: now, ..limit }
            }
            Some(limit) => Limit { rate: throughput, last: now, ..limit },
            None => Limit { rate: throughput, since: now, last: now },
        });
        self.value = self.value.min(throughput * DECREASE);
        self.hold(now, round_trip);
    }

    /// Applies a lower bound in bit/s.
    pub(super) const fn raise_to(&mut self, floor: f64) {
        self.value = self.value.max(floor).min(MAX_BITRATE);
    }

    /// Suspends growth. A lower bitrate takes effect after a round trip, and then the queue needs a moment to drain.
    pub(super) fn hold(&mut self, now: Instant, round_trip: Duration) {
        self.held_until = now + round_trip + SETTLING;
    }

    fn increase(&mut self, now: Instant, elapsed: f64, throughput: Option<f64>, capacity: Option<f64>) {
        let near = |limit: Limit| (self.value / limit.rate - 1.0).abs() < NEAR;
        let lately = self.limit.filter(|limit| now.saturating_duration_since(limit.last) < TRAINS_IGNORED);
        // Grow back to the capacity measured during congestion. Exceed it only if packet trains measure far more.
        let shown = match (capacity, lately) {
            (Some(capacity), Some(limit)) if capacity < limit.rate * 2.0 => limit.rate * DECREASE,
            (Some(capacity), _) => capacity * USED_CAPACITY,
            (None, limit) => limit.map_or(0.0, |limit| limit.rate * DECREASE),
        };
        let pace = if self.value * 2.0 < shown {
            FAR_FROM_CAPACITY
        } else if self.value < shown {
            TOWARDS_CAPACITY
        } else if self.limit.is_some_and(near) {
            SLOW_GROWTH
        } else {
            GROWTH
        };
        let proved = throughput.map_or(self.value, |throughput| throughput * MAX_OVER_RECEIVED + 10_000.0).max(shown);
        let next = self.value * pace.powf(elapsed);
        if next > self.value {
            self.value = next.min(proved.max(self.value));
        }
    }
}
