//! The timers of a worker's sessions and shards.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use plenary_model::RoomId;

use crate::session::{Session, SessionKey};

/// The owner of a timer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum TimerOwner {
    /// A session: RTCP, str0m's timers, and connection timeouts.
    Session(SessionKey),
    /// A shard: NACKs, keyframe retries, the linger time of relays, and speaker updates.
    Shard(RoomId),
}

/// One timer per owner.
#[derive(Debug, Default)]
pub(crate) struct Timers {
    alarms: BTreeSet<(Instant, TimerOwner)>,
    set: BTreeMap<TimerOwner, Instant>,
}

impl Timers {
    /// Sets or clears the timer of an owner.
    pub(crate) fn set(&mut self, owner: TimerOwner, at: Option<Instant>) {
        let before = match at {
            Some(at) => self.set.insert(owner, at),
            None => self.set.remove(&owner),
        };
        if before == at {
            return;
        }
        if let Some(before) = before {
            self.alarms.remove(&(before, owner));
        }
        if let Some(at) = at {
            self.alarms.insert((at, owner));
        }
    }

    /// Lets a session's timer fire at `at` or earlier. Firing too early costs less than moving it with every packet.
    pub(crate) fn advance(&mut self, key: SessionKey, session: &mut Session, at: Instant) {
        if session.timer.is_none_or(|timer| at < timer) {
            session.timer = Some(at);
            self.set(TimerOwner::Session(key), Some(at));
        }
    }

    /// The earliest timer.
    pub(crate) fn next(&self) -> Option<(Instant, TimerOwner)> {
        self.alarms.first().copied()
    }

    /// Removes the earliest timer if it is due.
    pub(crate) fn pop_due(&mut self, now: Instant) -> Option<TimerOwner> {
        let (at, owner) = self.next()?;
        if at > now {
            return None;
        }
        self.set(owner, None);
        Some(owner)
    }
}
