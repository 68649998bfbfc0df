//! Retransmission for clients that do not support RTX (RFC 4588).
//!
//! A lost packet is sent again on its original stream, byte for byte: encrypting other content under the same sequence
//! number would reuse a nonce. Packets are stored only after the client has sent its first NACK.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// The number of packets kept: three seconds at 180 per second.
const MAX_PACKETS: usize = 512;
/// Older packets are not retransmitted, because no jitter buffer waits this long.
const MAX_AGE: Duration = Duration::from_millis(1_500);

#[derive(Debug)]
pub(super) struct SentPacket {
    sequence: u64,
    at: Instant,
    pub(super) retransmitted_at: Option<Instant>,
    pub(super) packet: Box<[u8]>,
}

/// The last encrypted packets of one stream.
#[derive(Debug, Default)]
pub(crate) struct RetransmissionBuffer(VecDeque<SentPacket>);

impl RetransmissionBuffer {
    pub(crate) fn keep(&mut self, now: Instant, sequence: u64, packet: &[u8]) {
        while self.0.len() == MAX_PACKETS
            || self.0.front().is_some_and(|first| now.saturating_duration_since(first.at) > MAX_AGE)
        {
            self.0.pop_front();
        }
        self.0.push_back(SentPacket { sequence, at: now, retransmitted_at: None, packet: packet.into() });
    }

    /// Finds a recent packet by the low 16 bits of its sequence number.
    pub(super) fn find(&mut self, now: Instant, sequence: u16) -> Option<&mut SentPacket> {
        let sent = self.0.iter_mut().rfind(|sent| sent.sequence & 0xffff == u64::from(sequence));
        sent.filter(|sent| now.saturating_duration_since(sent.at) <= MAX_AGE)
    }

    pub(crate) fn forget(&mut self) {
        self.0 = VecDeque::new();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::start;

    #[test]
    fn a_recent_packet_is_kept_unchanged() {
        let (mut buffer, mut now) = (RetransmissionBuffer::default(), start());
        for sequence in 0x1_0000..0x1_0400_u64 {
            now += Duration::from_millis(1);
            buffer.keep(now, sequence, &sequence.to_be_bytes());
        }
        assert_eq!(buffer.0.len(), MAX_PACKETS);
        let mut find = |now, sequence| buffer.find(now, sequence).map(|sent| sent.packet.to_vec());
        assert_eq!(find(now, 0x3ff), Some(0x1_03ff_u64.to_be_bytes().to_vec()));
        assert_eq!(find(now, 0x1ff), None, "it is too old");
        assert_eq!(find(now + MAX_AGE, 0x3fe), None);
    }
}
