//! Detects duplicates and replays among the latest packets of a stream (RFC 3711 §3.3.2).

/// The number of packets in the window. It has to cover retransmissions, which may keep their sequence number.
const PACKETS: u64 = 1_024;
const WORDS: usize = (PACKETS / 64) as usize;

/// The extended sequence numbers that have arrived.
#[derive(Debug, Default)]
pub(crate) struct Window {
    highest: u64,
    /// A ring with one bit for each packet.
    arrived: [u64; WORDS],
}

impl Window {
    pub(crate) const fn highest(&self) -> u64 {
        self.highest
    }

    /// Records an arrival. Returns `false` if the packet has arrived before, or is too old to tell.
    pub(crate) fn insert(&mut self, sequence: u64) -> bool {
        if sequence + PACKETS <= self.highest {
            return false;
        }
        if sequence >= self.highest + PACKETS {
            self.arrived = [0; WORDS];
        } else {
            for (word, bit) in (self.highest + 1..sequence + 1).map(position) {
                self.arrived[word] &= !bit;
            }
        }
        self.highest = self.highest.max(sequence);
        let (word, bit) = position(sequence);
        let is_new = self.arrived[word] & bit == 0;
        self.arrived[word] |= bit;
        is_new
    }
}

fn position(sequence: u64) -> (usize, u64) {
    (usize::from(super::low_16(sequence)) / 64 % WORDS, 1 << (sequence % 64))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_recent_packet_is_accepted_exactly_once(sequences in proptest::collection::vec(0..100_u64, 0..200)) {
            let (mut window, mut seen) = (Window::default(), BTreeSet::new());
            for sequence in sequences.into_iter().map(|step| step * 32) {
                let is_recent = seen.last().is_none_or(|highest| sequence + PACKETS > *highest);
                prop_assert_eq!(window.insert(sequence), seen.insert(sequence) && is_recent);
            }
        }
    }
}
