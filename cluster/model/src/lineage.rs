//! The lineage of sessions: a join's first session, and all that resume it, directly or not.
//!
//! A resume can fail before it is committed, so the directory does not know every session that a client names. The id
//! itself therefore shows the lineage. It is a UUID of version 7 (RFC 9562 §5.7) that ends with the same 32 random bits
//! as the id of its predecessor, and has a later time, whatever the clocks of their nodes say.

use uuid::Uuid;

use crate::SessionId;

const LINEAGE_MASK: u128 = u32::MAX as u128;

/// The number of bits after the time.
const TIME_SHIFT: u32 = 80;

impl SessionId {
    /// The id of a session that resumes this one. `fresh` is a new UUID of version 7.
    #[must_use]
    pub fn successor(self, fresh: Uuid) -> Self {
        let (own, fresh) = (self.uuid().as_u128(), fresh.as_u128());
        let time = (fresh >> TIME_SHIFT).max((own >> TIME_SHIFT) + 1);
        let random = fresh & ((1 << TIME_SHIFT) - 1) & !LINEAGE_MASK;
        Self::from_uuid(Uuid::from_u128(time << TIME_SHIFT | random | own & LINEAGE_MASK))
    }

    /// Whether this is a later session of the same join as `other`. Both must belong to one participant.
    #[must_use]
    pub fn succeeds(self, other: Self) -> bool {
        self > other && (self.uuid().as_u128() ^ other.uuid().as_u128()) & LINEAGE_MASK == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fresh(millis: u64, random: u8) -> Uuid {
        uuid::Builder::from_unix_timestamp_millis(millis, &[random; 10]).into_uuid()
    }

    #[test]
    fn successors_are_ordered_even_if_a_clock_is_behind() {
        let first = SessionId::from_uuid(fresh(5_000, 9));
        let second = first.successor(fresh(9_000, 8));
        let third = second.successor(fresh(1_000, 7));
        assert!(second.succeeds(first) && third.succeeds(second) && third.succeeds(first));
        assert!(!second.succeeds(third) && !third.succeeds(third));
        assert!(!SessionId::from_uuid(fresh(20_000, 6)).succeeds(third), "another join");
        assert_eq!(third.uuid().get_version_num(), 7);
    }
}
