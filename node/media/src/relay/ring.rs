//! The last packets of a layer, kept to answer NACKs of downstream peers.

use std::time::{Duration, Instant};

use plenary_codec::packet::Packet;

use crate::packet_cache::{Cached, PacketCache};

/// How long a packet can be retransmitted. After that, no forwarder would accept it.
const MAX_AGE: Duration = Duration::from_secs(1);

/// The last packets of one layer, by sequence number. Uses no memory before the first packet.
#[derive(Debug, Default)]
pub struct Ring {
    packets: PacketCache<(Instant, Packet)>,
}

impl Cached for (Instant, Packet) {
    fn sequence(&self) -> u64 {
        self.1.sequence
    }

    fn stored_at(&self) -> Instant {
        self.0
    }
}

impl Ring {
    /// Stores a packet in place of an older one.
    pub fn keep(&mut self, now: Instant, packet: &Packet) {
        self.packets.keep((now, packet.clone()));
    }

    /// Returns the packet with this sequence number, unless it is too old or was not stored.
    #[must_use]
    pub fn find(&self, now: Instant, sequence: u64) -> Option<&Packet> {
        let (kept_at, packet) = self.packets.candidate(sequence)?;
        let young = now.saturating_duration_since(*kept_at) <= MAX_AGE;
        (packet.sequence == sequence && young).then_some(packet)
    }

    /// Drops all packets and frees their memory.
    pub fn clear(&mut self) {
        self.packets = PacketCache::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::packet_cache::MAX_PACKETS;
    use crate::testing::audio;

    #[test]
    #[expect(clippy::disallowed_methods, reason = "a test needs some instant to start from")]
    fn a_packet_is_found_until_it_is_old_or_overwritten() {
        let start = Instant::now();
        let mut ring = Ring::default();
        assert!(ring.find(start, 5).is_none());
        ring.keep(start, &audio(5, 0, start));
        assert_eq!(ring.find(start, 5).map(|packet| packet.sequence), Some(5));
        assert!(ring.find(start, 5 + MAX_PACKETS as u64).is_none());
        assert!(ring.find(start + MAX_AGE + Duration::from_millis(1), 5).is_none());
        ring.keep(start, &audio(5 + MAX_PACKETS as u64, 0, start));
        assert!(ring.find(start, 5).is_none());
    }
}
