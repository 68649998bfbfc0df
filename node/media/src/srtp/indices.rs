//! The indices that were sealed for each SSRC. Sealing one twice would reuse a nonce (RFC 7714 §8.4).
//!
//! Nearly every packet follows the previous one, so this stores the next index and the few gaps before it.

use std::collections::{HashMap, VecDeque};
use std::hash::{BuildHasherDefault, Hasher};
use std::ops::Range;

/// RFC 3711 §3.3.1: an index has 48 bits. A larger one would get the nonce of a smaller one.
const END: u64 = 1 << 48;

/// How far behind the highest index a late packet may be. The forwarder gives up on one after half as many.
const WINDOW: u64 = 2_048;

/// The used indices of all SSRCs under one key. No SSRC is ever forgotten.
#[derive(Debug, Default)]
pub(super) struct Indices(HashMap<u32, Unused, BuildHasherDefault<SsrcHasher>>);

impl Indices {
    /// Marks an index as used. Returns `false` if it was used before, or is too old to tell.
    #[inline]
    pub(super) fn claim(&mut self, ssrc: u32, index: u64) -> bool {
        match self.0.get_mut(&ssrc) {
            Some(unused) if unused.next == index && index < END => {
                unused.next += 1;
                true
            }
            Some(_) | None => self.claim_out_of_order(ssrc, index),
        }
    }

    #[cold]
    fn claim_out_of_order(&mut self, ssrc: u32, index: u64) -> bool {
        let Unused { next, gaps } = self.0.entry(ssrc).or_default();
        if index >= END || index + WINDOW < *next {
            return false;
        }
        if index >= *next {
            while gaps.pop_front_if(|gap| gap.end + WINDOW <= index).is_some() {}
            gaps.extend((*next < index).then_some(*next..index));
            *next = index + 1;
            return true;
        }
        let at = gaps.partition_point(|gap| gap.end <= index);
        let Some(Range { start, end }) = gaps.get(at).filter(|gap| gap.contains(&index)).cloned() else { return false };
        gaps.remove(at);
        for rest in [index + 1..end, start..index].into_iter().filter(|rest| !rest.is_empty()) {
            gaps.insert(at, rest);
        }
        true
    }
}

/// The indices of one SSRC that are still free.
#[derive(Debug, Default)]
struct Unused {
    /// This index and all later ones.
    next: u64,
    /// The skipped indices, in ascending order.
    gaps: VecDeque<Range<u64>>,
}

/// The default hasher would cost more than the rest of the check. The SSRCs are our own, so nobody can choose collisions.
#[derive(Debug, Default)]
struct SsrcHasher(u64);

impl Hasher for SsrcHasher {
    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_u32((*byte).into()));
    }

    fn write_u32(&mut self, number: u32) {
        self.0 = (self.0 ^ u64::from(number)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_recent_index_is_granted_exactly_once(
            claims in proptest::collection::vec((0..2_u32, 0..4_u64, 0..12_u64), 0..300),
        ) {
            let (mut indices, mut used) = (Indices::default(), [BTreeSet::new(), BTreeSet::new()]);
            for (ssrc, far, near) in claims {
                let (index, used) = (far * WINDOW / 2 + near, &mut used[ssrc as usize]);
                let is_recent = used.last().is_none_or(|highest| index + WINDOW > *highest);
                prop_assert_eq!(indices.claim(ssrc, index), is_recent && used.insert(index));
            }
        }
    }

    #[test]
    fn old_gaps_are_forgotten() {
        let mut indices = Indices::default();
        assert!((0..100_000).step_by(2).all(|index| indices.claim(1, index)));
        assert!(indices.0[&1].gaps.len() as u64 <= WINDOW / 2);
    }

    #[test]
    fn indices_do_not_wrap() {
        let mut indices = Indices::default();
        assert_eq!([END - 1, END, END + 5, u64::MAX].map(|index| indices.claim(1, index)), [true, false, false, false]);
    }
}
