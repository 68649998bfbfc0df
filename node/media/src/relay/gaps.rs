//! Detects lost packets of a pulled layer, and schedules NACKs for them.
//!
//! Sequence numbers are those of the origin. A skipped number is missing until its packet arrives or [`MAX_WAIT`] has
//! passed. All other packets at or below the highest number are duplicates.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::Frame;

/// How long the first NACK waits for reordered packets.
const REORDER_DELAY: Duration = Duration::from_millis(10);
/// How much longer than a round trip a retransmission may take before the packet is requested again.
const RETRY_MARGIN: Duration = Duration::from_millis(30);
/// The maximum number of NACKs for a packet: while the following frames depend on it, and once a keyframe has followed.
const MAX_NACKS: (u8, u8) = (10, 3);
/// A missing packet that arrives later than this is dropped like a duplicate.
const MAX_WAIT: Duration = Duration::from_secs(1);
/// The largest sequence number gap that counts as packet loss. A larger gap means that the sender restarted.
const MAX_MISSING: u64 = 256;
/// How many earlier packets may still arrive after the first one received. The first packet is often part of a
/// keyframe, which is useless without its start.
const OVERTAKEN: u64 = 128;

#[derive(Debug, Clone, Copy)]
struct Missing {
    since: Instant,
    nack_at: Instant,
    nacks: u8,
    /// False for a packet before the first one, which may never have been sent to this node.
    is_requested: bool,
}

impl Missing {
    const fn needs_nack(self, is_before_keyframe: bool) -> bool {
        self.is_requested && self.nacks < if is_before_keyframe { MAX_NACKS.1 } else { MAX_NACKS.0 }
    }
}

/// How an arriving packet is classified.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Arrival {
    /// A new packet: forward it.
    New,
    /// A packet that was missing: forward it.
    Recovered,
    /// A duplicate, or a packet that is too late: drop it.
    Duplicate,
}

/// The missing packets of one pulled layer.
#[derive(Debug, Default)]
pub struct Gaps {
    highest: Option<u64>,
    missing: BTreeMap<u64, Missing>,
    /// The first packet of the latest keyframe.
    keyframe: u64,
}

impl Gaps {
    /// Records the arrival of a packet.
    pub fn handle_packet(&mut self, now: Instant, sequence: u64) -> Arrival {
        let Some(highest) = self.highest else {
            self.highest = Some(sequence);
            let earlier = Missing { since: now, nack_at: now, nacks: 0, is_requested: false };
            self.missing.extend((sequence.saturating_sub(OVERTAKEN)..sequence).map(|sequence| (sequence, earlier)));
            return Arrival::New;
        };
        if sequence > highest {
            self.open(now, highest + 1, sequence);
            self.highest = Some(sequence);
            return Arrival::New;
        }
        if self.missing.remove(&sequence).is_some() {
            return Arrival::Recovered;
        }
        Arrival::Duplicate
    }

    fn open(&mut self, now: Instant, from: u64, to: u64) {
        if to - from > MAX_MISSING {
            self.missing.clear();
            return;
        }
        let missing = Missing { since: now, nack_at: now + REORDER_DELAY, nacks: 0, is_requested: true };
        self.missing.extend((from..to).map(|sequence| (sequence, missing)));
        while self.missing.len() as u64 > MAX_MISSING {
            self.missing.pop_first();
        }
    }

    /// Records that a packet starts a keyframe.
    pub fn handle_keyframe(&mut self, sequence: u64) {
        self.keyframe = self.keyframe.max(sequence);
    }

    /// Gives up on the packets that are too late. Returns whether video now needs a keyframe.
    pub fn expire(&mut self, now: Instant) -> bool {
        let expired = self.missing.extract_if(.., |_, missing| missing.since + MAX_WAIT <= now);
        expired.filter(|(sequence, missing)| missing.is_requested && *sequence >= self.keyframe).count() > 0
    }

    /// Returns the packets to request now, at most [`Frame::MAX_NACKED`], and counts them as requested.
    pub fn poll_nack(&mut self, now: Instant, round_trip: Duration) -> Vec<u64> {
        let mut due = Vec::new();
        for (sequence, missing) in &mut self.missing {
            if missing.needs_nack(*sequence < self.keyframe) && missing.nack_at <= now && due.len() < Frame::MAX_NACKED
            {
                missing.nacks += 1;
                missing.nack_at = now + round_trip + RETRY_MARGIN;
                due.push(*sequence);
            }
        }
        due
    }

    #[must_use]
    pub fn has_missing(&self) -> bool {
        !self.missing.is_empty()
    }

    /// When [`Gaps::expire`] and [`Gaps::poll_nack`] have to be called next.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        let due = |(sequence, missing): (&u64, &Missing)| {
            let needs_nack = missing.needs_nack(*sequence < self.keyframe);
            missing.is_requested.then(|| if needs_nack { missing.nack_at } else { missing.since + MAX_WAIT })
        };
        self.missing.iter().filter_map(due).min()
    }
}

#[cfg(test)]
#[expect(clippy::disallowed_methods, reason = "a test needs some instant to start from")]
mod tests {
    use super::*;

    const ROUND_TRIP: Duration = Duration::from_millis(200);

    #[test]
    fn a_gap_is_nacked_once_in_each_round_trip_and_then_abandoned() {
        let start = Instant::now();
        let mut gaps = Gaps::default();
        assert_eq!(gaps.handle_packet(start, 10), Arrival::New);
        assert_eq!(gaps.handle_packet(start, 13), Arrival::New);
        assert_eq!(gaps.poll_nack(start, ROUND_TRIP), Vec::<u64>::new());
        let mut now = start;
        let mut asked = 0;
        while let Some(at) = gaps.poll_timeout().filter(|at| !gaps.expire(*at)) {
            now = at;
            assert_eq!(gaps.poll_nack(now, ROUND_TRIP), vec![11, 12]);
            asked += 1;
        }
        assert_eq!(asked, 5);
        assert_eq!(now - start, REORDER_DELAY + 4 * (ROUND_TRIP + RETRY_MARGIN));
        assert_eq!(gaps.poll_timeout(), None);
    }

    #[test]
    fn a_packet_that_stays_lost_needs_a_keyframe_unless_one_has_followed() {
        for (keyframe, needs_one) in [(10, true), (12, false)] {
            let (start, mut gaps) = (Instant::now(), Gaps::default());
            gaps.handle_packet(start, 10);
            gaps.handle_packet(start, 12);
            gaps.handle_keyframe(keyframe);
            assert_eq!([MAX_WAIT / 2, MAX_WAIT].map(|after| gaps.expire(start + after)), [false, needs_one]);
        }
    }

    #[test]
    fn reordering_is_not_loss_and_a_duplicate_is_dropped() {
        let start = Instant::now();
        let mut gaps = Gaps::default();
        gaps.handle_packet(start, 1);
        gaps.handle_packet(start, 3);
        assert_eq!(gaps.handle_packet(start, 2), Arrival::Recovered);
        assert_eq!(gaps.handle_packet(start, 2), Arrival::Duplicate);
        assert_eq!(gaps.handle_packet(start, 3), Arrival::Duplicate);
        assert_eq!(gaps.poll_timeout(), None);
    }

    #[test]
    fn packets_that_the_first_one_has_overtaken_are_forwarded_but_not_requested() {
        let start = Instant::now();
        let mut gaps = Gaps::default();
        assert_eq!(gaps.handle_packet(start, 1_000), Arrival::New);
        assert_eq!(gaps.poll_timeout(), None);
        assert_eq!(gaps.handle_packet(start, 999), Arrival::Recovered);
        assert_eq!(gaps.handle_packet(start, 999), Arrival::Duplicate);
        assert_eq!(gaps.handle_packet(start, 999 - OVERTAKEN), Arrival::Duplicate);
    }

    #[test]
    fn a_long_sequence_jump_restarts_the_tracking() {
        let start = Instant::now();
        let mut gaps = Gaps::default();
        gaps.handle_packet(start, 1);
        assert_eq!(gaps.handle_packet(start, 1_000_000), Arrival::New);
        assert_eq!(gaps.poll_timeout(), None);
    }
}
