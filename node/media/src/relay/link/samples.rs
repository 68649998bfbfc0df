//! What the peer's reports say about the path. Times are in seconds, and rates in bit/s.

use std::collections::VecDeque;

use crate::relay::wire::link::Tally;

/// The bits of a TCP segment, times the square root of 3/2.
const TCP_FACTOR: f64 = 14_300.0;
/// The packets between two loss events: what is assumed before the first, and the most that counts.
const LONG_INTERVAL: f64 = 5_000.0;
const MAX_INTERVAL: f64 = 1e6;
/// How long samples are kept.
const HISTORY: f64 = 3.0;
/// The lowest delay of two periods of this length is that of the path without a queue. The clocks drift by a few
/// milliseconds in that time.
const BASE_PERIOD: f64 = 15.0;

/// A marker's departure and arrival, each on its node's clock.
#[derive(Debug, Clone, Copy)]
pub(super) struct Sample {
    pub(super) sent: Tally,
    pub(super) received: Tally,
    pub(super) outages: u16,
}

impl Sample {
    pub(super) fn sent_at(self) -> f64 {
        super::to_f64(self.sent.time) / 1e6
    }

    pub(super) fn arrived_at(self) -> f64 {
        super::to_f64(self.received.time) / 1e6
    }

    /// The one-way delay, plus the unknown offset between the clocks.
    pub(super) fn delay(self) -> f64 {
        self.arrived_at() - self.sent_at()
    }
}

/// The traffic between two samples.
#[derive(Debug, Clone, Copy)]
pub(super) struct Span(pub(super) Sample, pub(super) Sample);

impl Span {
    pub(super) fn duration(self) -> f64 {
        self.1.sent_at() - self.0.sent_at()
    }

    pub(super) fn packets(self) -> f64 {
        super::to_f64(self.1.sent.packets.saturating_sub(self.0.sent.packets))
    }

    /// Negative if packets from before have arrived late.
    pub(super) fn lost(self) -> f64 {
        self.packets() - super::to_f64(self.1.received.packets.saturating_sub(self.0.received.packets))
    }

    pub(super) fn loss(self) -> f64 {
        self.lost() / self.packets().max(1.0)
    }

    pub(super) fn sent_rate(self) -> f64 {
        8.0 * super::to_f64(self.1.sent.bytes.saturating_sub(self.0.sent.bytes)) / self.duration().max(0.001)
    }

    /// The rate at which the path has passed traffic on, including what it loses at any rate.
    pub(super) fn delivered_rate(self, inherent_loss: f64) -> f64 {
        let bits = |count: fn(&Sample) -> u64| 8.0 * super::to_f64(count(&self.1).saturating_sub(count(&self.0)));
        let (sent, received) = (bits(|one| one.sent.bytes), bits(|one| one.received.bytes));
        let explained = (inherent_loss + deviation(inherent_loss, self.packets())).min(0.5);
        (received / (1.0 - explained)).min(sent) / (self.1.arrived_at() - self.0.arrived_at()).max(0.001)
    }
}

/// The standard deviation of the share that is lost of so many packets.
pub(super) fn deviation(loss: f64, packets: f64) -> f64 {
    (loss * (1.0 - loss) / packets.max(1.0)).sqrt()
}

/// The recent samples, in the order of their departure.
#[derive(Debug, Default)]
pub(super) struct Samples {
    recent: VecDeque<Sample>,
    /// The lowest delay in the previous and the current period, and the end of that.
    base: Option<([f64; 2], f64)>,
    /// The sample that has shown the last loss event, and the average number of packets between two events.
    loss_event: Option<(Sample, f64)>,
}

impl Samples {
    /// Returns false for a sample that has been overtaken.
    pub(super) fn push(&mut self, now: f64, sample: Sample) -> bool {
        let (at, delay) = (sample.sent_at(), sample.delay());
        if self.recent.back().is_some_and(|last| last.sent_at() >= at) {
            return false;
        }
        let has_lost = self.recent.back().is_some_and(|last| Span(*last, sample).lost() > 0.0);
        // RFC 5348 §5.2: the losses of one round trip are one event.
        if has_lost && self.loss_event.is_none_or(|(last, _)| at - last.sent_at() > now - at) {
            let interval = |(last, average): (Sample, f64)| {
                average + (Span(last, sample).packets().min(MAX_INTERVAL) - average) / 4.0
            };
            self.loss_event = Some((sample, self.loss_event.map_or(LONG_INTERVAL, interval)));
        }
        while self.recent.pop_front_if(|old| old.sent_at() < at - HISTORY).is_some() {}
        self.recent.push_back(sample);
        self.base = Some(match self.base {
            Some(([previous, current], end)) if at < end => ([previous, current.min(delay)], end),
            Some(([_, current], end)) if at < end + BASE_PERIOD => ([current, delay], at + BASE_PERIOD),
            Some(_) | None => ([delay; 2], at + BASE_PERIOD),
        });
        true
    }

    pub(super) fn latest(&self) -> Option<Sample> {
        self.recent.back().copied()
    }

    /// How long a sample has waited in a queue.
    pub(super) fn queue(&self, sample: Sample) -> f64 {
        self.base.map_or(0.0, |([previous, current], _)| sample.delay() - previous.min(current))
    }

    /// What a TCP flow would send on this path (RFC 5348 §3.1).
    pub(super) fn tcp_rate(&self, now: f64, latest: Sample) -> f64 {
        let interval =
            self.loss_event.map_or(f64::INFINITY, |(last, average)| average.max(Span(last, latest).packets()));
        TCP_FACTOR * interval.sqrt() / (now - latest.sent_at())
    }

    /// Accepts this much more delay as normal.
    pub(super) fn raise_base(&mut self, by: f64) {
        self.base = self.base.map(|([previous, current], end)| ([previous.min(current) + by; 2], end));
    }

    /// The samples that were sent from one time to another.
    pub(super) fn between(&self, from: f64, to: f64) -> impl DoubleEndedIterator<Item = Sample> {
        self.recent.iter().copied().filter(move |one| (from..=to).contains(&one.sent_at()))
    }

    /// The traffic from one time to another, as far as there are samples.
    pub(super) fn span(&self, from: f64, to: f64) -> Option<Span> {
        let mut samples = self.between(from, to);
        Some(Span(samples.next()?, samples.next_back()?))
    }
}
