//! Limits the rate of copying, so that replacing the copies of a lost node does not starve calls of bandwidth.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

/// A limit in bytes per second, shared by all copies that this node makes.
#[derive(Debug)]
pub(crate) struct Throttle {
    bytes_per_second: u64,
    /// When the next part may be written.
    next: Mutex<Instant>,
}

impl Throttle {
    pub(crate) fn new(bytes_per_second: u64) -> Self {
        Self { bytes_per_second: bytes_per_second.max(1), next: Mutex::new(Instant::now()) }
    }

    /// Waits until `bytes` more may be written.
    pub(crate) async fn wait(&self, bytes: usize) {
        sleep_until(self.reserve(bytes, Instant::now())).await;
    }

    /// Reserves time for a part of this size, and returns when it may be written.
    fn reserve(&self, bytes: usize, now: Instant) -> Instant {
        let time = Duration::from_nanos((bytes as u64).saturating_mul(1_000_000_000) / self.bytes_per_second);
        let mut next = self.next.lock();
        let at = (*next).max(now);
        *next = at + time;
        at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_take_their_time() {
        let (throttle, now) = (Throttle::new(1_000), Instant::now());
        let waits = [500, 500, 250, 0].map(|bytes| throttle.reserve(bytes, now).duration_since(now).as_millis());
        assert_eq!(waits, [0, 500, 1_000, 1_250]);
        let later = now + Duration::from_secs(9);
        assert_eq!(throttle.reserve(500, later), later, "a pause is not made up for");
    }
}
