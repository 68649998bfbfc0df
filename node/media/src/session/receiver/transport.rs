//! The arrival times of a publisher's packets, from which it estimates its bandwidth
//! (draft-holmer-rmcat-transport-wide-cc-extensions-01).

use super::random_loss::{Counts, RandomLoss};
use crate::rtcp::receiver::Writer;
use crate::rtp::{self, low_32};

/// The limits of one message, which keep it below 500 bytes: the packets that arrived, and those that it covers.
const MAX_ARRIVALS: usize = 128;
const MAX_SPAN: u64 = 700;
/// The messages of one report. They cover the highest permitted packet rate, and bound what odd numbering can cause.
const MAX_MESSAGES: usize = 12;
/// Added to the first sequence number, so that the packets that it has overtaken can be extended, too.
const FIRST_CYCLE: u64 = 1 << 16;

#[derive(Debug, Default)]
pub(super) struct Arrivals {
    /// Transport-wide sequence numbers, with arrival times in microseconds.
    unreported: Vec<(u64, i64)>,
    unreported_bytes: u64,
    latest: Option<u64>,
    /// The first sequence number that no message has covered.
    next: u64,
    /// The number of messages so far.
    pub(super) messages: u64,
    pub(super) random_loss: RandomLoss,
}

impl Arrivals {
    /// Records an arrival. Returns whether packets directly before it are missing.
    pub(super) fn insert(&mut self, sequence: u16, micros: i64, bytes: usize) -> bool {
        let first = FIRST_CYCLE + u64::from(sequence);
        let sequence = self.latest.and_then(|latest| rtp::extend(latest, sequence)).unwrap_or(first);
        if self.unreported.len() < MAX_MESSAGES * MAX_ARRIVALS {
            self.unreported.push((sequence, micros));
            self.unreported_bytes += bytes as u64;
        }
        self.latest.replace(sequence).is_some_and(|before| sequence > before + 1)
    }

    /// Reports all new arrivals. `ssrc` has to be one of the publisher's.
    pub(super) fn report(&mut self, ssrc: u32, writer: &mut Writer) {
        self.unreported.sort_unstable();
        self.unreported.dedup_by_key(|(sequence, _)| *sequence);
        self.measure_loss();
        let mut rest = &self.unreported[..];
        for remaining in (0..MAX_MESSAGES).rev() {
            // A message starts with a packet that has arrived, so losses between two are not reported.
            let Some(&(first, _)) = rest.first() else { break };
            if first + MAX_SPAN <= self.next {
                self.next = first;
            }
            // Random loss is left between messages, as long as enough of them remain for all arrivals.
            let omits_loss = self.random_loss.is_detected() && rest.len() + MAX_ARRIVALS <= remaining * MAX_ARRIVALS;
            // A late packet gets a message of its own. Otherwise, the reported packets after it would count as lost.
            let ends_at_gap = omits_loss || first < self.next;
            let fits = |((sequence, _), unbroken): &(&(u64, i64), u64)| {
                if ends_at_gap { sequence == unbroken } else { sequence - first < MAX_SPAN }
            };
            let (some, others) = rest.split_at(rest.iter().zip(first..).take(MAX_ARRIVALS).take_while(fits).count());
            writer.transport_feedback(ssrc, self.messages, some);
            self.messages += 1;
            self.next = some.last().map_or(self.next, |(last, _)| self.next.max(last + 1));
            rest = others;
        }
        self.unreported.clear();
    }

    fn measure_loss(&mut self) {
        let Some(&(last, micros)) = self.unreported.last() else { return };
        let arrived = low_32(self.unreported.len() as u64);
        let sent = if self.messages == 0 { arrived } else { low_32((last + 1).saturating_sub(self.next)) };
        let bytes = low_32(std::mem::take(&mut self.unreported_bytes));
        self.random_loss.handle_packets(micros, Counts { sent, arrived, bytes });
    }
}
