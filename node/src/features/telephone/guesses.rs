//! Limits the wrong codes of a trunk. Callers' numbers can be forged, so they play no part.
//!
//! At the limit, every attempt waits its turn, since an early answer to a right code would tell it from a wrong one.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

/// A minute's guesses can be made together.
const BURST: Duration = Duration::from_mins(1);

pub(super) struct Guesses {
    interval: Duration,
    /// When the guesses so far are paid for.
    paid_at: Mutex<Instant>,
    /// Attempts get this lock in order, and one that is given up leaves the queue.
    queue: tokio::sync::Mutex<()>,
}

impl Guesses {
    pub(super) fn new(per_minute: u32) -> Self {
        Self { interval: BURST / per_minute, paid_at: Mutex::new(Instant::now()), queue: tokio::sync::Mutex::default() }
    }

    /// Waits until a code may be checked, and counts it as wrong.
    pub(super) async fn take(&self) {
        let _turn = self.queue.lock().await;
        let owed = (*self.paid_at.lock() + self.interval).saturating_duration_since(Instant::now());
        sleep_until(Instant::now() + owed.saturating_sub(BURST)).await;
        let mut paid_at = self.paid_at.lock();
        *paid_at = Instant::now().max(*paid_at) + self.interval;
    }

    /// The code was right.
    pub(super) fn give_back(&self) {
        *self.paid_at.lock() -= self.interval;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_wrong_codes_count_and_beyond_the_limit_attempts_wait() {
        let guesses = Guesses::new(2);
        let waits = async |time| tokio::time::timeout(time, guesses.take()).await.is_err();
        for attempt in 0..20 {
            assert!(!waits(BURST / 4).await, "attempt {attempt}");
            if attempt < 18 {
                guesses.give_back();
            }
        }
        assert!(waits(Duration::from_millis(20)).await);
        guesses.give_back();
        assert!(!waits(BURST / 4).await, "an attempt that was given up does not count");
    }
}
