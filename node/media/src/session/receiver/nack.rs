//! Decides when the missing packets of a published stream are requested (RFC 4585 §6.2.1).

use std::ops::Range;
use std::time::{Duration, Instant};

use super::random_loss::RandomLoss;

/// The first request waits this long, in case the packet was only overtaken.
const REORDERING: Duration = Duration::from_millis(3);
/// The shortest time between two requests for a packet.
const MIN_INTERVAL: Duration = Duration::from_millis(20);
/// The number of closely spaced requests, enough to reach libwebrtc's third retransmission. Later ones follow once per
/// round trip, since the publisher may be congested, unless its loss is random.
const EAGER_REQUESTS: u8 = 10;

/// How a publisher retransmits a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Repair {
    /// Browsers resend audio on its own SSRC, even if they have not offered to.
    Audio,
    /// Video with an RTX stream (RFC 4588).
    Rtx,
    /// Video that is resent unchanged, as by OBS.
    Unchanged,
}

impl Repair {
    /// For how long, and for how many later packets, a retransmission is of use to subscribers.
    const fn limits(self) -> (Duration, u64) {
        match self {
            Self::Audio => (Duration::from_millis(400), 20),
            Self::Rtx | Self::Unchanged => (Duration::from_secs(1), 512),
        }
    }

    /// The part of the round trip that receiver reports hide. libwebrtc then also answers the second request for a packet,
    /// so that a lost retransmission does not cost another round trip.
    pub(super) fn hidden_delay(self, round_trip: Duration, random_loss: &RandomLoss) -> Duration {
        let is_hidden = self == Self::Rtx && random_loss.is_moderate();
        if is_hidden { round_trip.saturating_sub(MIN_INTERVAL / 4) } else { Duration::ZERO }
    }

    /// The time until the next request. libwebrtc resends a packet at most once per reported round trip and ignores other
    /// requests, so extra ones cost little and make up for lost ones. Other publishers answer every request.
    fn interval(self, requests: u8, round_trip: Duration, random_loss: &RandomLoss) -> Duration {
        let interval = match (self, requests) {
            (Self::Rtx, EAGER_REQUESTS..) if random_loss.is_detected() => round_trip / 4,
            (Self::Unchanged, _) | (_, EAGER_REQUESTS..) => round_trip + MIN_INTERVAL,
            (Self::Audio | Self::Rtx, 1) => MIN_INTERVAL,
            (Self::Audio | Self::Rtx, 2) => round_trip.saturating_sub(MIN_INTERVAL / 2),
            (Self::Audio | Self::Rtx, _) => round_trip / 4,
        };
        interval.max(MIN_INTERVAL)
    }
}

#[derive(Debug)]
struct Packet {
    sequence: u64,
    missed_at: Instant,
    due: Instant,
    requests: u8,
}

/// The missing packets, in ascending order.
#[derive(Debug, Default)]
pub(super) struct Missing(Vec<Packet>);

impl Missing {
    /// Adds the packets of the newest gap. Returns when to call [`Self::poll`].
    pub(super) fn insert(&mut self, now: Instant, gap: Range<u64>, repair: Repair) -> Instant {
        let oldest = gap.end.saturating_sub(repair.limits().1);
        self.remove(0..oldest);
        let first = self.0.last().map_or(oldest, |last| last.sequence + 1).max(gap.start);
        let due = now + REORDERING;
        self.0.extend((first..gap.end).map(|sequence| Packet { sequence, missed_at: now, due, requests: 0 }));
        due
    }

    /// Removes packets that are not needed any more. Returns whether one of them has been requested.
    pub(super) fn remove(&mut self, sequences: Range<u64>) -> bool {
        if self.0.is_empty() {
            return false;
        }
        let index = |sequence| self.0.partition_point(|packet| packet.sequence < sequence);
        self.0.drain(index(sequences.start)..index(sequences.end)).any(|packet| packet.requests > 0)
    }

    /// The packets to request now.
    pub(super) fn poll(
        &mut self,
        now: Instant,
        repair: Repair,
        round_trip: Duration,
        random_loss: &RandomLoss,
    ) -> Vec<u64> {
        self.0.retain(|packet| now < packet.missed_at + repair.limits().0);
        let request = |packet: &mut Packet| {
            packet.requests += 1;
            packet.due = now + repair.interval(packet.requests, round_trip, random_loss);
            packet.sequence
        };
        self.0.iter_mut().filter(|packet| packet.due <= now).map(request).collect()
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.0.iter().map(|packet| packet.due).min()
    }
}
