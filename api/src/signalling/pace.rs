//! Rate-limits a client's input with backpressure: above the limit, frames are left unread in the socket for a while.
//! Nothing is rejected.

use std::time::Duration;

use tokio::time::Instant;

/// The cost of a message, plus [`BYTE`] for each byte. A client can send 100 short messages or 256 KiB a second.
const MESSAGE: Duration = Duration::from_millis(10);
const BYTE: Duration = Duration::from_nanos(1_000_000_000 / (256 * 1024));

/// The burst allowance, in seconds of traffic at the sustained rate. It is enough for any offer and its candidates.
const BURST: Duration = Duration::from_secs(4);

/// The extra costs of expensive requests. A `CHANGE` is broadcast to the whole meeting, an `OFFER` renegotiates the
/// media session, and a `CHOICE` selects different video tracks.
pub(crate) const CHANGE: Duration = Duration::from_millis(90);
pub(crate) const OFFER: Duration = Duration::from_millis(240);
pub(super) const CHOICE: Duration = Duration::from_millis(30);

/// The extra cost of a key message for each of its recipients. A new key for 200 people thus costs 50 ms.
pub(super) const KEY_DELIVERY: Duration = Duration::from_micros(250);

/// The cost of a join, for clients that can join repeatedly on one connection.
pub(crate) const JOIN: Duration = Duration::from_millis(500);

#[derive(Debug)]
pub(crate) struct Pace {
    /// The time at which all input so far would have been sent at the allowed rate.
    paid_at: Instant,
}

impl Pace {
    pub(crate) const fn new(now: Instant) -> Self {
        Self { paid_at: now }
    }

    /// Charges for a number of messages and their total length.
    pub(crate) fn count(&mut self, messages: usize, bytes: usize, now: Instant) {
        let times = |count| u32::try_from(count).unwrap_or(u32::MAX);
        self.charge(MESSAGE.saturating_mul(times(messages)) + BYTE.saturating_mul(times(bytes)), now);
    }

    /// Charges the additional cost of a request.
    pub(crate) fn charge(&mut self, cost: Duration, now: Instant) {
        self.paid_at = self.paid_at.max(now) + cost;
    }

    /// When the next message can be read; `None` if it can be read now.
    pub(crate) fn resumes_at(&self, now: Instant) -> Option<Instant> {
        self.paid_at.checked_sub(BURST).filter(|at| *at > now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_can_send_a_burst_and_then_a_hundred_messages_a_second() {
        let now = Instant::now();
        let mut pace = Pace::new(now);
        let delay = |pace: &Pace| pace.resumes_at(now).map_or(Duration::ZERO, |at| at - now);
        (0..390).for_each(|_| pace.count(1, 10, now));
        assert_eq!(delay(&pace), Duration::ZERO);
        pace.count(110, 1100, now);
        assert_eq!(delay(&pace).as_secs(), 1);
        pace.count(1, 256 * 1024, now);
        assert_eq!(delay(&pace).as_secs(), 2);
        let later = now + Duration::from_mins(1);
        pace.count(1, 0, later);
        assert_eq!(pace.resumes_at(later), None, "after a pause");
    }
}
