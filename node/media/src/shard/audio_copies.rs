//! Sends audio twice over relays that lose packets. A retransmission takes a frame and a round trip, which is longer
//! than listeners on good connections buffer. The receiving node drops the copies that it does not need.

use std::time::{Duration, Instant};

use plenary_codec::packet::Packet;

use crate::io::Peer;
use crate::relay::Ring;

/// How long copies are sent after a loss. They hide further loss, so each period costs one late frame. It doubles if
/// the loss returns before as much time has passed again.
const MIN_PERIOD: Duration = Duration::from_secs(2);
const MAX_PERIOD: Duration = Duration::from_secs(32);
/// Losing more packets than this at a time suggests congestion, which copies would worsen.
const MAX_LOST: usize = 2;

/// The peers that get the packets of an audio layer twice.
#[derive(Debug, Default)]
pub(super) struct AudioCopies(Vec<Period>);

#[derive(Debug)]
struct Period {
    peer: Peer,
    end: Instant,
    length: Duration,
}

impl AudioCopies {
    /// Handles a peer's NACK. Packets that are not in the ring were lost before this relay, and don't count.
    pub(super) fn handle_nack(&mut self, now: Instant, from: Peer, nacked: &[u64], ring: &Ring) {
        let mut sent = nacked.iter().filter_map(|sequence| ring.find(now, *sequence));
        if !matches!(from, Peer::Node(_)) || !sent.any(|packet| packet.codec.is_audio()) {
            return;
        }
        self.0.retain(|period| now < period.end + period.length);
        let length = match self.0.extract_if(.., |period| period.peer == from).next() {
            Some(last) if last.end <= now => (last.length * 2).min(MAX_PERIOD),
            Some(current) => current.length,
            None => MIN_PERIOD,
        };
        self.0.extend((nacked.len() <= MAX_LOST).then_some(Period { peer: from, end: now + length, length }));
    }

    /// The packet to send again before the one with this sequence number.
    #[inline]
    pub(super) fn before<'a>(&self, now: Instant, to: Peer, sequence: u64, ring: &'a Ring) -> Option<&'a Packet> {
        self.0.iter().find(|period| period.peer == to && now < period.end)?;
        ring.find(now, sequence.checked_sub(1)?)
    }
}

#[cfg(test)]
mod tests {
    use plenary_model::NodeId;

    use super::*;
    use crate::testing::{audio, start};

    #[test]
    fn only_a_peer_with_recent_and_sparse_loss_gets_copies() {
        let (now, mut ring, mut copies) = (start(), Ring::default(), AudioCopies::default());
        let peers = [1, 2, 3].map(|node| Peer::Node(NodeId::new(node)));
        (1..5).for_each(|sequence| ring.keep(now, &audio(sequence, 0, now)));
        for (peer, nacked) in [(0, &[1][..]), (1, &[9]), (2, &[1]), (2, &[2, 3, 4])] {
            copies.handle_nack(now, peers[peer], nacked, &ring);
        }
        let repeated = peers.map(|peer| copies.before(now, peer, 5, &ring).map(|packet| packet.sequence));
        assert_eq!(repeated, [Some(4), None, None]);
        ring.keep(now + MIN_PERIOD, &audio(5, 0, now));
        assert_eq!(copies.before(now + MIN_PERIOD, peers[0], 6, &ring), None);
    }
}
