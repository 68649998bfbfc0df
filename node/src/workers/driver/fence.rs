//! Keeps a node that was suspended from interfering with clients that have moved to other nodes meanwhile.
//!
//! A worker closes the fence when its timer fires very late or a turn of its loop takes very long. Workers then read no
//! client packets until the cluster has told the node whether it is still considered up.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use tokio::sync::Notify;

/// A delay longer than this means that the process or machine was suspended, and clients may have moved away: the
/// cluster declares a node down after 700 ms of silence, and clients fail over after a second. The limit must stay well
/// above 300 ms, because a healthy process on a busy machine sometimes stalls for that long.
const MAX_LATENESS: Duration = Duration::from_millis(500);

/// The longest sleep of a worker with clients. It is short, since a suspension shows only as oversleeping.
pub(super) const MAX_WAIT_WITH_CLIENTS: Duration = Duration::from_millis(100);

/// Open while the node may forward media.
#[derive(Debug, Default)]
pub struct Fence {
    is_closed: AtomicBool,
    closed: Notify,
}

impl Fence {
    /// Closes the fence if `now` is too long after `due`.
    pub(super) fn check(&self, due: Instant, now: Instant) {
        if now.saturating_duration_since(due) > MAX_LATENESS && !self.is_closed.swap(true, Ordering::AcqRel) {
            self.closed.notify_one();
        }
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed.load(Ordering::Acquire)
    }

    /// Waits until a worker closes the fence.
    pub async fn closed(&self) {
        self.closed.notified().await;
    }

    /// Lets the node forward media again.
    pub fn open(&self) {
        self.is_closed.store(false, Ordering::Release);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workers::driver::worker::clock;

    #[tokio::test]
    async fn a_late_timer_closes_the_fence_until_it_is_opened() {
        let (fence, due) = (Fence::default(), clock());
        fence.check(due, due + MAX_LATENESS);
        assert!(!fence.is_closed());
        fence.check(due, due + MAX_LATENESS * 2);
        assert!(fence.is_closed());
        fence.closed().await;
        fence.open();
        assert!(!fence.is_closed());
    }
}
