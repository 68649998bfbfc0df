//! Delayed duplicates of audio packets, for clients without RED.
//!
//! A duplicate is the encrypted packet, byte for byte. It needs no negotiation: a client that has the original discards
//! it as a replay (RFC 3711 §3.3.2), and any other takes it for a late packet.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::redundancy::{FRAME, Redundancy};
use crate::bandwidth::{Arrival, REORDERING};

/// The maximum number of waiting duplicates: enough for 16 simultaneous voices.
const MAX_WAITING: usize = 256;
/// How long after a duplicate was sent feedback may still refer to it.
const FEEDBACK_DELAY: Duration = Duration::from_secs(1);
/// A packet that arrives this many microseconds after a later one is a duplicate. Duplicates trail by half a frame.
const OVERTAKEN: i64 = 4_000;

#[derive(Debug, Default)]
pub(super) struct Duplicates {
    /// Sorted by the time at which they are due.
    waiting: VecDeque<(Instant, Arc<[u8]>)>,
    last_sent: Option<Instant>,
    last_resent: Option<Instant>,
}

impl Duplicates {
    /// Schedules the duplicates of a packet that is sent now.
    pub(super) fn schedule(&mut self, now: Instant, packet: &[u8], redundancy: Redundancy) {
        let packet = Arc::from(packet);
        for distance in redundancy.distances().take(MAX_WAITING - self.waiting.len()) {
            // Halfway between two packets, a duplicate is not lost together with either, and its arrival stands out.
            let due = now + FRAME * u32::from(distance) + FRAME / 2;
            let index = self.waiting.partition_point(|(other, _)| *other <= due);
            self.waiting.insert(index, (due, Arc::clone(&packet)));
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.waiting.front().map(|(due, _)| *due)
    }

    pub(super) fn poll(&mut self, now: Instant) -> Option<Arc<[u8]>> {
        self.poll_timeout().filter(|due| *due <= now)?;
        self.last_sent = Some(now);
        self.waiting.pop_front().map(|(_, packet)| packet)
    }

    pub(super) const fn handle_resend(&mut self, now: Instant) {
        self.last_resent = Some(now);
    }

    /// See [`AudioProtection::first_arrivals`](super::AudioProtection::first_arrivals).
    pub(super) fn first_arrivals(&self, now: Instant, arrivals: impl Iterator<Item = Arrival>) -> Option<Vec<Arrival>> {
        let is_recent = |at: Option<Instant>| at.is_some_and(|at| now.saturating_duration_since(at) < FEEDBACK_DELAY);
        // Clients also request packets that were only reordered, and those must not count as lost.
        let overtaken =
            if is_recent(self.last_sent) { OVERTAKEN } else { is_recent(self.last_resent).then_some(REORDERING)? };
        let mut arrivals: Vec<Arrival> = arrivals.collect();
        let mut earliest = i64::MAX;
        for Arrival { at, .. } in arrivals.iter_mut().rev() {
            earliest = at.map_or(earliest, |at| at.min(earliest));
            *at = at.filter(|at| at - earliest < overtaken);
        }
        Some(arrivals)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::start;

    #[test]
    fn a_packet_of_which_only_a_duplicate_arrived_counts_as_lost() {
        let (mut duplicates, now) = (Duplicates::default(), start());
        let arrivals = |times: [Option<i64>; 5]| (0..).zip(times).map(|(sequence, at)| Arrival { sequence, at });
        let reported = arrivals([Some(30_000), Some(20_500), Some(20_000), None, Some(60_000)]);
        duplicates.schedule(now, &[1], Redundancy::SINGLE);
        assert_eq!(duplicates.poll(now + FRAME), None);
        assert_eq!(duplicates.first_arrivals(now + FRAME, reported.clone()), None, "it was only reordered");

        let now = duplicates.poll_timeout().unwrap();
        assert_eq!(duplicates.poll(now).as_deref(), Some(&[1][..]));
        let first = arrivals([None, Some(20_500), Some(20_000), None, Some(60_000)]);
        assert_eq!(duplicates.first_arrivals(now, reported), Some(first.collect()));
    }

    #[test]
    fn a_retransmitted_packet_counts_as_lost_but_a_reordered_one_does_not() {
        let (mut duplicates, now) = (Duplicates::default(), start());
        let arrivals = |times: [Option<i64>; 3]| (0..).zip(times).map(|(sequence, at)| Arrival { sequence, at });
        duplicates.handle_resend(now);
        let first = duplicates.first_arrivals(now, arrivals([Some(40_000), Some(30_000), Some(20_000)]));
        assert_eq!(first, Some(arrivals([None, Some(30_000), Some(20_000)]).collect()));
    }

    #[test]
    fn a_flood_of_packets_uses_bounded_memory() {
        let (mut duplicates, now) = (Duplicates::default(), start());
        (0..1_000).for_each(|_| duplicates.schedule(now, &[1], Redundancy::for_loss(0.2, Duration::ZERO)));
        assert_eq!(duplicates.waiting.len(), MAX_WAITING);
    }
}
