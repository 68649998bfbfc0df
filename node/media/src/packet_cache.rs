//! The last packets of one stream by sequence number, for retransmissions. The cache's size follows the packet rate, so
//! that a grid of small videos does not pay for what 4K video needs.

use std::time::{Duration, Instant};

/// The initial number of packets: two seconds of a small video at 15 frames per second.
const MIN_PACKETS: usize = 32;
/// The maximum number of packets: a second and a half of 4K at 12 Mbit/s, or a keyframe of 2 MB.
pub(crate) const MAX_PACKETS: usize = 2_048;
const _: () = assert!(MIN_PACKETS.is_power_of_two() && MAX_PACKETS.is_power_of_two());

/// How long packets are kept, unless `MAX_PACKETS` later ones arrive sooner. No jitter buffer waits longer than this.
pub(crate) const MAX_HISTORY_AGE: Duration = Duration::from_millis(1_500);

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
        if self.index(packet.sequence()) == 0 {
            self.shrink_for(&packet);
        }
        while self.is_too_small_for(&packet) {
            self.grow();
        }
        let index = self.index(packet.sequence());
        self.0[index] = Some(packet);
    }

    /// Whether the packet would replace one that is still needed.
    fn is_too_small_for(&self, packet: &T) -> bool {
        self.0.get(self.index(packet.sequence())).is_none_or(|place| {
            place.as_ref().is_some_and(|old| {
                packet.stored_at() <= old.stored_at() + MAX_HISTORY_AGE
                    && old.sequence() != packet.sequence()
                    && self.0.len() < MAX_PACKETS
            })
        })
    }

    #[cold]
    fn grow(&mut self) {
        let larger = std::iter::repeat_with(|| None).take(MIN_PACKETS.max(self.0.len() * 2)).collect();
        for kept in std::mem::replace(&mut self.0, larger).into_iter().flatten() {
            let index = self.index(kept.sequence());
            self.0[index] = Some(kept);
        }
    }

    /// Drops the older half at the end of a round, if the other half spans far more than is needed. Otherwise one
    /// keyframe, or a turn as the active speaker, would keep the cache large.
    #[cold]
    fn shrink_for(&mut self, packet: &T) {
        let half = self.0.len() / 2;
        let Some(Some(middle)) = self.0.get(half).filter(|_| half >= MIN_PACKETS) else { return };
        if middle.sequence() + half as u64 == packet.sequence()
            && middle.stored_at() + 2 * MAX_HISTORY_AGE < packet.stored_at()
        {
            self.0 = self.0.split_off(half);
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
    use std::ops::Range;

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

    /// Stores packets at a steady rate. Returns the time of the last one.
    fn fill(cache: &mut PacketCache<(u64, Instant)>, numbers: Range<u64>, per_second: u32, begun: Instant) -> Instant {
        numbers.fold(begun, |before, number| {
            let now = before + Duration::from_secs(1) / per_second;
            cache.keep((number, now));
            now
        })
    }

    /// The number of consecutive packets before `end` that are kept.
    fn kept(cache: &PacketCache<(u64, Instant)>, end: u64) -> usize {
        (0..end).rev().take_while(|number| cache.candidate(*number).is_some_and(|kept| kept.0 == *number)).count()
    }

    #[test]
    fn the_cache_holds_the_span_of_fast_streams_and_stays_small_for_slow_ones() {
        let sizes = [15, 60, 260, 600, 1_300, 9_000].map(|per_second| {
            let mut cache = PacketCache::default();
            fill(&mut cache, 0..5_000, per_second, start());
            kept(&cache, 5_000)
        });
        assert_eq!(sizes, [32, 128, 512, 1_024, 2_048, 2_048]);
    }

    #[test]
    fn a_large_keyframe_is_kept_whole_and_the_cache_shrinks_again() {
        let mut cache = PacketCache::default();
        let before = fill(&mut cache, 0..100, 15, start());
        let after = fill(&mut cache, 100..400, 100_000, before);
        assert_eq!(kept(&cache, 400), 323);
        (400..1_500).fold(after, |before, number| {
            let now = fill(&mut cache, number..number + 1, 15, before);
            assert!(kept(&cache, number + 1) >= MIN_PACKETS);
            now
        });
        assert_eq!(kept(&cache, 1_500), 64);
    }

    #[test]
    fn a_late_packet_does_not_replace_a_recent_one() {
        let mut cache = PacketCache::default();
        let now = fill(&mut cache, 1..33, 1_000, start());
        cache.keep((0, now));
        assert_eq!(kept(&cache, 33), 33);
    }
}
