//! Estimates the available bandwidth to a client from its transport-wide feedback, which reports when each packet
//! arrived.
//!
//! ```text
//! arrivals ─┬▶ does the queue grow?  (`delay`)  ─┐
//!           ├▶ loss by congestion?   (`loss`)    ├▶ estimate: falls immediately, rises to measured capacity (`rate`)
//!           ├▶ whose queue? (`competition`)     │
//!           └▶ dispersion of packet trains ──────┘
//! ```
//!
//! The delay part follows Google Congestion Control (draft-ietf-rmcat-gcc-02; Carlucci et al., "Analysis and Design of
//! the Google Congestion Control for WebRTC", MMSys 2016). Senders usually probe with padding to learn whether a larger
//! layer would fit. Here, video frames serve as packet trains instead: their packets leave back to back, and a
//! bottleneck spreads them out according to its capacity (Dovrolis et al., "What do packet dispersion techniques
//! measure?", INFOCOM 2001).
//!
//! **Invariant:** the estimate stays between [`MIN_BITRATE`] and [`MAX_BITRATE`], whatever a client reports.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

pub mod allocation;
mod competition;
mod delay;
mod loss;
mod rate;
mod spare;

use competition::Competition;
use delay::{Delay, OVERLOAD_LOSS, Usage};
use loss::Loss;
use rate::{Lost, Rate};
use spare::Spare;

/// The lowest estimate in bit/s: enough for audio and little else.
pub const MIN_BITRATE: f64 = 30_000.0;
/// The highest estimate in bit/s: more than the largest slot pool can use.
pub const MAX_BITRATE: f64 = 100_000_000.0;
/// The initial estimate in bit/s: one video track in its middle layer, and audio.
pub const START_BITRATE: f64 = 700_000.0;

/// How long the queue state from the latest feedback message stays valid.
const OUTDATED: Duration = Duration::from_secs(1);
/// How many sent packets are kept for matching feedback: 2 s at 1,000 packets/s, or ten feedback intervals.
const MAX_SENT_PACKETS: usize = 2_048;
/// The time over which the received bitrate is measured, in microseconds.
const WINDOW: i64 = 500_000;
/// The weight of one feedback message in the average loss. A message covers only a few packets, so the average spans
/// about a second.
const LOSS_WEIGHT: f64 = 0.1;
/// A missing packet that arrives at most this many microseconds late was only reordered. A later one is a copy, which
/// has the same transport-wide sequence number if the stream has no RTX.
pub(crate) const REORDERING: i64 = 15_000;
/// The maximum time, in microseconds, between the first and the last departure of a packet train.
const MAX_TRAIN_DURATION: i64 = 500;
/// Trains with fewer packets than this are ignored, because arrival times have a resolution of only 0.25 ms.
const MIN_TRAIN_PACKETS: usize = 3;
/// The number of trains that are evaluated together.
const MAX_TRAINS: usize = 7;
/// How long a train stays relevant, in microseconds. The capacity may have changed after that.
const MAX_TRAIN_AGE: i64 = 3_500_000;
/// The minimum number of trains for a capacity estimate.
const MIN_TRAINS: usize = 6;
const _: () = assert!(MIN_TRAINS / 4 == 1 && MAX_TRAINS / 4 == 1, "the lower quartile is the second train");
/// The window, in microseconds, in which video with large enough frames produces several packet trains.
const VIDEO_WINDOW: i64 = 300_000;
/// Video alone measures the capacity if it produces at least this many trains within `VIDEO_WINDOW`.
const MIN_VIDEO_TRAINS: usize = 3;

/// The queueing delay on a network path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Queue {
    /// The delay is no more than a single video frame would cause.
    Empty,
    /// Other traffic, such as a download, causes the queue. Sending less would not drain it.
    Shared,
    /// The delay is more than a single frame would cause, so the bitrate must not be raised now.
    Short,
    /// The queue has persisted for more than a second, so publishers have had time to apply any lower bitrate limit,
    /// and that limit did not drain the queue.
    Standing,
    /// The queue has persisted for so long that packets no longer get through.
    Stuck,
}

impl Queue {
    /// Whether video may grow up to the estimate.
    const fn allows_more(self) -> bool {
        matches!(self, Self::Empty | Self::Shared)
    }
}

/// A sent packet. Many are stored for each client, so only the low 32 bits of the time are kept.
#[derive(Debug, Clone, Copy)]
struct Sent {
    at: u32,
    bytes: u16,
    status: Status,
}

/// What the client has reported about a packet. After reordering, it reports packets again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Status {
    Unreported,
    Missing,
    Arrived,
}

/// The reported arrival of a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Arrival {
    /// The transport-wide sequence number.
    pub sequence: u16,
    /// The time of arrival in microseconds of the client's clock; `None` when the packet was lost.
    pub at: Option<i64>,
}

/// Estimates the available bandwidth to one client.
#[derive(Debug)]
pub struct Estimator {
    epoch: Instant,
    /// The extended transport-wide sequence number of the next packet.
    next: u64,
    /// The most recently sent packets.
    sent: VecDeque<Sent>,
    delay: Delay,
    competition: Competition,
    rate: Rate,
    /// The arrival time (on the client's clock) and the size in bytes of each recently received packet.
    arrived: VecDeque<(i64, u16)>,
    /// The total bytes in `arrived`.
    arrived_bytes: i64,
    train: Train,
    /// The departure time of each recent train, and the capacity in bit/s that it measured.
    trains: VecDeque<(i64, f64)>,
    lost: f64,
    /// The number of packets that were reported on, and how many of them are missing.
    totals: (u64, u64),
    loss: Loss,
    spare: Spare,
    sent_bytes: u64,
    /// When the last feedback arrived.
    reported: Option<Instant>,
}

/// The packet train that feedback is currently reporting on.
#[derive(Debug, Default)]
struct Train {
    left: i64,
    first: i64,
    last: i64,
    /// The number of packets in the train, including lost ones.
    packets: usize,
    /// The bytes that arrived, excluding the first packet.
    bytes: u32,
}

impl Train {
    /// Whether a packet that was sent at the time `sent` belongs to this train.
    const fn has(&self, sent: i64) -> bool {
        self.packets > 0 && sent - self.left <= MAX_TRAIN_DURATION
    }
}

impl Estimator {
    /// Creates an estimator without any measurements.
    #[must_use]
    pub fn new(now: Instant) -> Self {
        Self {
            epoch: now,
            next: 0,
            sent: VecDeque::new(),
            delay: Delay::default(),
            competition: Competition::default(),
            rate: Rate::new(now),
            arrived: VecDeque::new(),
            arrived_bytes: 0,
            train: Train::default(),
            trains: VecDeque::new(),
            lost: 0.0,
            totals: (0, 0),
            loss: Loss::default(),
            spare: Spare::default(),
            sent_bytes: 0,
            reported: None,
        }
    }

    /// The transport-wide sequence number of the next packet.
    #[must_use]
    #[expect(clippy::cast_possible_truncation, reason = "the header has 16 bits")]
    pub const fn next_sequence(&self) -> u16 {
        self.next as u16
    }

    /// Records that the next packet is sent now.
    pub fn handle_sent(&mut self, now: Instant, bytes: usize) {
        self.next += 1;
        if self.sent.len() == MAX_SENT_PACKETS {
            self.sent.pop_front();
        }
        let at = low_half(self.micros(now));
        let bytes = u16::try_from(bytes).unwrap_or(u16::MAX);
        self.spare.handle_sent(bytes);
        self.sent_bytes += u64::from(bytes);
        self.sent.push_back(Sent { at, bytes, status: Status::Unreported });
    }

    /// Records that a packet is sent again under its old sequence number.
    pub(crate) fn handle_repeated(&mut self, bytes: usize) {
        self.spare.handle_sent(u16::try_from(bytes).unwrap_or(u16::MAX));
    }

    fn micros(&self, now: Instant) -> i64 {
        i64::try_from(now.saturating_duration_since(self.epoch).as_micros()).unwrap_or(i64::MAX)
    }

    /// The estimated available bandwidth in bit/s.
    #[must_use]
    pub const fn estimate(&self) -> f64 {
        self.rate.value()
    }

    /// Whether the outgoing video frames measure the capacity, which requires frequent frames of several packets each.
    #[must_use]
    pub fn is_measured_by_video(&self, now: Instant) -> bool {
        let time = self.micros(now);
        self.trains.iter().rev().take_while(|(left, _)| time - left < VIDEO_WINDOW).count() >= MIN_VIDEO_TRAINS
    }

    /// The queueing delay on the network path.
    #[must_use]
    pub fn queue(&self, now: Instant) -> Queue {
        // The last report expires quickly, because an idle path has no queue.
        let queue = if self.has_recent_feedback(now) { self.delay.queue() } else { Queue::Empty };
        if matches!(queue, Queue::Short | Queue::Standing) && self.competition.is_shared() {
            Queue::Shared
        } else {
            queue
        }
    }

    /// The queueing delay of an overloaded path, which drops far more than its inherent loss.
    pub(crate) fn overload_delay(&self, now: Instant) -> Option<Duration> {
        let is_overloaded = self.lost - self.inherent_loss() > OVERLOAD_LOSS && self.queue(now) > Queue::Empty;
        is_overloaded
            .then(|| Duration::try_from_secs_f64(self.delay.queue_ms() / 1_000.0).unwrap_or_default().min(OUTDATED))
    }

    fn has_recent_feedback(&self, now: Instant) -> bool {
        self.reported.is_some_and(|reported| now.saturating_duration_since(reported) < OUTDATED)
    }

    /// Whether additional packets could harm: there is a queue, loss that looks like congestion, or no recent feedback.
    #[must_use]
    pub fn is_congested(&self, now: Instant) -> bool {
        !self.has_recent_feedback(now) || self.delay.queue() > Queue::Empty || self.loss.is_congested(self.micros(now))
    }

    /// Whether there is unused bandwidth for a redundant packet.
    pub(crate) fn has_spare(&mut self, now: Instant) -> bool {
        self.spare.refill(self.micros(now), self.estimate(), self.inherent_loss());
        !self.spare.is_empty() && !self.is_congested(now)
    }

    /// The share of packets that the path loses at any bitrate, apart from outages.
    #[must_use]
    pub const fn inherent_loss(&self) -> f64 {
        self.loss.inherent()
    }

    /// The length of the longest recent burst of loss.
    #[must_use]
    pub const fn burst(&self) -> Duration {
        Duration::from_micros(self.loss.longest_burst().unsigned_abs())
    }

    /// Records that the bitrate to the client was reduced, which gives the queue a chance to drain.
    pub const fn handle_reduction(&mut self) {
        self.delay.handle_reduction();
    }

    /// The number of sent packets.
    #[must_use]
    pub const fn sent(&self) -> u64 {
        self.next
    }

    /// The total size of those packets.
    pub(crate) const fn sent_bytes(&self) -> u64 {
        self.sent_bytes
    }

    /// Whether the client has sent any feedback.
    #[must_use]
    pub const fn has_feedback(&self) -> bool {
        self.reported.is_some()
    }

    /// The recent packet loss as a ratio.
    #[must_use]
    pub const fn lost(&self) -> f64 {
        self.lost
    }

    /// The number of packets that the client has reported on, and how many of them were lost.
    #[must_use]
    pub const fn totals(&self) -> (u64, u64) {
        self.totals
    }

    /// Handles a feedback message. `arrivals` are in the order of the packets.
    pub fn handle_feedback(&mut self, now: Instant, round_trip: Duration, arrivals: impl Iterator<Item = Arrival>) {
        let time = self.micros(now);
        let (mut arrived, mut missing) = (0_u32, 0_u32);
        let mut usage = None;
        let (throughput, queue) = (self.throughput().unwrap_or_else(|| self.estimate()), self.delay.queue());
        self.spare.refill(time, self.estimate(), self.inherent_loss());
        for Arrival { sequence, at } in arrivals {
            let Some(packet) = self.find(sequence) else { continue };
            let Sent { at: low, bytes, status } = *packet;
            // Feedback is at most a few minutes old, so the low 32 bits are enough to restore the send time.
            let sent = time - i64::from(low_half(time).wrapping_sub(low));
            if let (Status::Missing, Some(at)) = (status, at) {
                packet.status = Status::Arrived;
                let lateness = at.saturating_sub(self.train.last).saturating_sub(sent - self.train.left);
                self.totals.1 -= u64::from(lateness <= REORDERING);
                continue;
            }
            if status != Status::Unreported {
                continue;
            }
            packet.status = if at.is_some() { Status::Arrived } else { Status::Missing };
            self.loss.handle_packet(sent, bytes, at.is_some(), throughput, queue);
            let Some(at) = at else {
                missing += 1;
                self.totals.1 += 1;
                self.train.packets += usize::from(self.train.has(sent));
                continue;
            };
            arrived += 1;
            self.handle_arrival(sent, bytes, at, queue);
            usage = self.delay.handle_arrival(sent, at).or(usage);
        }
        if arrived + missing == 0 {
            return;
        }
        let lost = f64::from(missing) / f64::from(arrived + missing);
        self.lost += (lost - self.lost) * LOSS_WEIGHT;
        self.delay.handle_loss(self.lost);
        self.totals.0 += u64::from(arrived + missing);
        self.reported = Some(now);
        self.update_rate(now, time, usage.unwrap_or(Usage::Normal), throughput, round_trip);
    }

    /// `time` is `now` in microseconds, and `throughput` the received bitrate before the latest feedback.
    fn update_rate(&mut self, now: Instant, time: i64, mut usage: Usage, throughput: f64, round_trip: Duration) {
        let queue = self.delay.queue();
        if queue == Queue::Empty {
            self.competition.handle_drained(time, throughput);
        } else if self.competition.handle_queue(time, &self.delay, throughput, self.lost) {
            usage = Usage::Over;
        }
        if usage == Usage::Over {
            // Discard the packet trains, since they date from when the path had more capacity or no competing traffic.
            self.trains.clear();
            self.competition.handle_overuse(time);
        }
        let (capacity, fastest_train) = self.capacity(time).unzip();
        let full = self.loss.evaluate(time, queue, fastest_train);
        let capacity = capacity.and_then(|capacity| self.loss.trusted_capacity(time, capacity, throughput));
        let lost = if self.loss.is_inherent() { Lost::Inherent } else { Lost::Excess(full) };
        if full.is_some() {
            self.competition.withdraw();
        }
        if self.competition.is_shared() {
            // Packet trains measure the whole link, most of which is taken.
            self.rate.hold(now, round_trip);
        }
        self.rate.update(now, usage, self.throughput(), lost, capacity, round_trip);
        self.rate.raise_to(self.competition.floor());
    }

    /// Finds the newest packet whose sequence number has `sequence` as its low 16 bits.
    fn find(&mut self, sequence: u16) -> Option<&mut Sent> {
        let newest = self.next.checked_sub(1)?;
        let behind = (newest & 0xffff).wrapping_sub(u64::from(sequence)) & 0xffff;
        let index = self.sent.len().checked_sub(1 + usize::try_from(behind).ok()?)?;
        self.sent.get_mut(index)
    }

    fn handle_arrival(&mut self, sent: i64, bytes: u16, at: i64, queue: Queue) {
        self.arrived.push_back((at, bytes));
        self.arrived_bytes += i64::from(bytes);
        while let Some((first, bytes)) = self.arrived.front().copied()
            && (at.saturating_sub(first) > WINDOW || self.arrived.len() > MAX_SENT_PACKETS)
        {
            self.arrived.pop_front();
            self.arrived_bytes -= i64::from(bytes);
        }
        if self.train.has(sent) && at >= self.train.last {
            if queue > Queue::Empty {
                self.competition.handle_pair(bytes, at.saturating_sub(self.train.last));
            }
            self.train.last = at;
            self.train.packets += 1;
            self.train.bytes += u32::from(bytes);
        } else {
            self.end_train();
            self.train = Train { left: sent, first: at, last: at, packets: 1, bytes: 0 };
        }
    }

    fn end_train(&mut self) {
        if self.train.packets < MIN_TRAIN_PACKETS || self.train.bytes == 0 {
            return;
        }
        // Packets that arrive within one clock tick show no dispersion, so the capacity is too high to measure.
        let spread = to_f64(self.train.last - self.train.first).max(250.0);
        if self.trains.len() == MAX_TRAINS {
            self.trains.pop_front();
        }
        self.trains.push_back((self.train.left, f64::from(self.train.bytes) * 8_000_000.0 / spread));
    }

    /// The recently received bitrate in bit/s; `None` until a whole window was measured.
    fn throughput(&self) -> Option<f64> {
        let ((first, bytes), (last, _)) = (self.arrived.front()?, self.arrived.back()?);
        let time = last.saturating_sub(*first);
        (time >= WINDOW * 4 / 5).then(|| to_f64(self.arrived_bytes - i64::from(*bytes)) * 8_000_000.0 / to_f64(time))
    }

    /// The capacity measured by recent trains, and by the fastest of them. The former is the lower quartile, because
    /// competing traffic between the packets also reduces the result.
    fn capacity(&self, time: i64) -> Option<(f64, f64)> {
        let (mut count, mut lowest, mut second, mut highest) = (0, f64::INFINITY, f64::INFINITY, 0.0);
        for (_, rate) in self.trains.iter().filter(|(left, _)| time - left < MAX_TRAIN_AGE) {
            count += 1;
            (lowest, second, highest) = (rate.min(lowest), rate.max(lowest).min(second), rate.max(highest));
        }
        (count >= MIN_TRAINS).then_some((second, highest))
    }
}

#[expect(clippy::cast_possible_truncation, reason = "only the low half is needed")]
#[expect(clippy::cast_sign_loss, reason = "only the low half is needed")]
const fn low_half(time: i64) -> u32 {
    time as u32
}

#[expect(clippy::cast_precision_loss, reason = "microseconds and bytes of seconds fit 52 bits")]
const fn to_f64(value: i64) -> f64 {
    value as f64
}

#[cfg(test)]
mod tests;
