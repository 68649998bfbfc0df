//! The last packets of one stream by sequence number, for retransmissions. The cache grows with the packet rate, so
//! that only streams such as 4K video pay for a large one.

use std::time::{Duration, Instant};

/// The initial number of packets: two seconds of 720p at 2.5 Mbit/s.
pub(crate) const MIN_PACKETS: usize = 512;
/// The maximum number of packets: a second and a half of 4K at 12 Mbit/s, or a keyframe of 2 MB.
const MAX_PACKETS: usize = 2_048;
const _: () = assert!(MIN_PACKETS.is_power_of_two() && MAX_PACKETS.is_power_of_two());

/// The cache doubles if it holds less than this much of the stream.
const MIN_SPAN: Duration = Duration::from_secs(1);

/// A packet in a cache.
pub(crate) trait Cached {
    /// The extended sequence number.
    fn sequence(&self) -> u64;
    fn stored_at(&self) -> Instant;
}

/// Uses no memory before the first packet.
#[derive(Debug)]
pub(crate) struct PacketCache<T>(Vec<Option<T>>);

impl<T> Default for PacketCache<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T: Cached> PacketCache<T> {
    /// Stores a packet in place of an older one.
    #[inline]
    pub(crate) fn keep(&mut self, packet: T) {
        // Checking the size once per round is enough, and costs the other packets nothing.
        if self.0.is_empty() || self.index(packet.sequence()) == 0 {
            self.grow_for(&packet);
        }
        let index = self.index(packet.sequence());
        self.0[index] = Some(packet);
    }

    #[cold]
    fn grow_for(&mut self, packet: &T) {
        let is_needed = |old: &T| {
            old.sequence() < packet.sequence()
                && packet.stored_at().saturating_duration_since(old.stored_at()) < MIN_SPAN
        };
        let length = match self.0.first() {
            None => MIN_PACKETS,
            Some(Some(old)) if self.0.len() < MAX_PACKETS && is_needed(old) => self.0.len() * 2,
            Some(_) => return,
        };
        let larger = std::iter::repeat_with(|| None).take(length).collect();
        for kept in std::mem::replace(&mut self.0, larger).into_iter().flatten() {
            let index = self.index(kept.sequence());
            self.0[index] = Some(kept);
        }
    }

    /// The packet in the place of this sequence number, of which the low 16 bits suffice. The caller must check that it
    /// is not another one.
    pub(crate) fn candidate(&self, sequence: u64) -> Option<&T> {
        self.0.get(self.index(sequence))?.as_ref()
    }

    /// Like [`Self::candidate`].
    pub(crate) fn candidate_mut(&mut self, sequence: u64) -> Option<&mut T> {
        let index = self.index(sequence);
        self.0.get_mut(index)?.as_mut()
    }

    /// All packets, in no particular order.
    pub(crate) fn packets(&self) -> impl Iterator<Item = &T> {
        self.0.iter().flatten()
    }

    #[expect(clippy::cast_possible_truncation, reason = "only the low bits are needed")]
    const fn index(&self, sequence: u64) -> usize {
        sequence as usize & self.0.len().wrapping_sub(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::start;

    impl Cached for (u64, Instant) {
        fn sequence(&self) -> u64 {
            self.0
        }

        fn stored_at(&self) -> Instant {
            self.1
        }
    }

    #[test]
    fn the_cache_holds_a_second_of_fast_streams_and_stays_small_for_slow_ones() {
        let kept = |per_second: u32| {
            let (mut cache, begun) = (PacketCache::default(), start());
            for number in 0..5_000 {
                cache.keep((u64::from(number), begun + Duration::from_secs(1) * number / per_second));
            }
            (0..5_000).rev().take_while(|number| cache.candidate(*number).is_some_and(|kept| kept.0 == *number)).count()
        };
        assert_eq!([260, 600, 1_300, 9_000].map(kept), [512, 1_024, 2_048, 2_048]);
    }
}
