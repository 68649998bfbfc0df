//! Decides when to renew a certificate, and when to try again after a failure. This module does no I/O.
//!
//! Two rules limit the attempts for a name. The *back-off* grows with each failure, but starts over when the
//! circumstances change, since the operator may have fixed the cause. The *rate limit* always holds.

use std::ops::Range;
use std::time::Duration;

use plenary_directory::model::{CertificateOrders, IssuedCertificate, Timestamp};

/// Let's Encrypt allows five failed validations per name and hour: this many at once, and one more per [`REFILL`].
const BURST: u32 = 5;

/// A little more than a fifth of an hour, since a validation fails some time after its attempt began.
const REFILL: Duration = Duration::from_mins(13);

/// How long to wait before the authority's advice is requested again, if it names no time (RFC 9773 §4.3.3).
const ADVICE_INTERVAL: Duration = Duration::from_hours(6);

/// The longest `Retry-After` that is believed. Let's Encrypt counts nothing for more than a week.
const RETRY_AFTER_MAX: Duration = Duration::from_hours(7 * 24);

fn after(time: Timestamp, wait: Duration) -> Timestamp {
    Timestamp::from_millis(time.millis().saturating_add(millis(wait)))
}

fn before(time: Timestamp, wait: Duration) -> Timestamp {
    Timestamp::from_millis(time.millis().saturating_sub(millis(wait)))
}

fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

fn lifetime(certificate: &IssuedCertificate) -> Duration {
    Duration::from_millis(certificate.not_after.millis_since(certificate.not_before))
}

/// When to renew: in the window that the authority advises, or else after two thirds of the lifetime.
pub(super) fn renewal_time(certificate: &IssuedCertificate, advised: Option<&Range<Timestamp>>) -> Timestamp {
    let lifetime = lifetime(certificate);
    let planned = advised.map_or_else(
        || before(certificate.not_after, lifetime / 3),
        |window| {
            // RFC 9773 §4.2 asks for a random time. The checksum gives the same one on every node and at every check.
            let thousandths = crc32fast::hash(certificate.chain.as_bytes()) % 1000;
            after(window.start, Duration::from_millis(window.end.millis_since(window.start)) / 1000 * thousandths)
        },
    );
    // Late advice must leave time for failures. Early advice, or a wrong clock, must not cause a stream of orders.
    planned.min(before(certificate.not_after, lifetime / 6)).max(after(certificate.received_at, lifetime / 1000))
}

/// Whether a certificate came with a restore. It is then replaced, because it may have been revoked since the backup.
pub(super) fn is_from_backup(certificate: &IssuedCertificate, restored_at: Option<Timestamp>, now: Timestamp) -> bool {
    // A restore by a clock that was ahead must not cause a stream of orders.
    restored_at.is_some_and(|at| certificate.received_at < at && at <= now)
}

/// When to ask for advice again, given the wait that the authority named (RFC 9773 §4.3.2).
pub(super) fn next_advice(certificate: &IssuedCertificate, now: Timestamp, named: Option<Duration>) -> Timestamp {
    let shortest = Duration::from_mins(1).min(lifetime(certificate) / 1000);
    after(now, named.unwrap_or(ADVICE_INTERVAL).clamp(shortest, Duration::from_hours(24)))
}

/// The earliest time of the next attempt, even if the circumstances change.
pub(super) fn earliest_attempt(orders: &CertificateOrders) -> Timestamp {
    before(orders.refilled_at, REFILL * (BURST - 1)).max(orders.retry_after)
}

/// The time of the next attempt if nothing changes.
pub(super) fn next_attempt(orders: &CertificateOrders) -> Timestamp {
    let minutes = match orders.attempts {
        0 => 0,
        1 => 1,
        2 => 5,
        // This lasts for a day.
        3..75 => 20,
        // Let's Encrypt pauses a name after about a thousand consecutive failures.
        _ => 180,
    };
    after(orders.began_at, Duration::from_mins(minutes)).max(earliest_attempt(orders))
}

/// Counts an attempt that begins at `now`. It is counted in advance, because its node may crash.
pub(super) fn count_attempt(orders: &mut CertificateOrders, now: Timestamp) {
    orders.attempts = orders.attempts.saturating_add(1);
    orders.began_at = now;
    orders.refilled_at = after(orders.refilled_at.max(now), REFILL);
}

/// Takes the last attempt out of the rate limit, because it failed before there was an order.
pub(super) fn refund_attempt(orders: &mut CertificateOrders) {
    orders.refilled_at = before(orders.refilled_at, REFILL);
}

/// Honours a `Retry-After` header.
pub(super) fn postpone(orders: &mut CertificateOrders, now: Timestamp, wait: Duration) {
    orders.retry_after = after(now, wait.min(RETRY_AFTER_MAX));
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Timestamp = Timestamp::from_millis(1_790_000_000_000);

    fn day(number: u64) -> Timestamp {
        after(START, Duration::from_hours(24 * number))
    }

    fn certificate(days: u64) -> IssuedCertificate {
        let (directory, chain, sealed_key) = (String::new(), "chain".to_owned(), Vec::new());
        IssuedCertificate { directory, chain, sealed_key, not_before: START, not_after: day(days), received_at: START }
    }

    /// The minutes at which failing attempts begin, if each begins at the time that `next` gives.
    fn attempts(count: usize, next: fn(&CertificateOrders) -> Timestamp) -> Vec<u64> {
        let (mut orders, mut now) = (CertificateOrders::default(), START);
        let attempt = |_| {
            now = now.max(next(&orders));
            count_attempt(&mut orders, now);
            now.millis_since(START) / 60_000
        };
        (0..count).map(attempt).collect()
    }

    #[test]
    fn a_certificate_is_renewed_as_advised_or_after_two_thirds_of_its_lifetime() {
        assert_eq!([90, 45, 6].map(|days| renewal_time(&certificate(days), None)), [60, 30, 4].map(day));
        let window = day(20)..day(22);
        let time = renewal_time(&certificate(90), Some(&window));
        assert!(window.start < time && time < window.end, "{time}");
    }

    #[test]
    fn a_certificate_is_replaced_once_after_a_restore() {
        let received = IssuedCertificate { received_at: day(2), ..certificate(90) };
        let restores = [None, Some(day(1)), Some(day(3)), Some(day(400))];
        assert_eq!(restores.map(|at| is_from_backup(&received, at, day(4))), [false, false, true, false]);
    }

    #[test]
    fn bad_advice_causes_neither_an_expiry_nor_a_stream_of_orders() {
        assert_eq!(renewal_time(&certificate(90), Some(&(day(100)..day(101)))), day(75));
        let at_once = renewal_time(&certificate(90), Some(&(Timestamp::default()..START)));
        assert_eq!(at_once.millis_since(START) / 60_000, 129);
        let asked = [Some(Duration::ZERO), None, Some(Duration::MAX)];
        let minutes = asked.map(|named| next_advice(&certificate(90), START, named).millis_since(START) / 60_000);
        assert_eq!(minutes, [1, 6 * 60, 24 * 60]);
    }

    #[test]
    fn the_back_off_begins_with_a_minute_and_never_has_six_attempts_in_an_hour() {
        let minutes = attempts(200, next_attempt);
        assert_eq!(minutes[..6], [0, 1, 6, 26, 46, 66]);
        assert!(minutes.windows(6).all(|six| six[5] - six[0] > 60));
        assert_eq!(minutes[199] - minutes[198], 180);
    }

    #[test]
    fn a_crash_loop_stays_within_the_rate_limit() {
        assert_eq!(attempts(8, earliest_attempt), [0, 0, 0, 0, 0, 13, 26, 39]);
    }

    #[test]
    fn retry_after_holds_even_if_the_circumstances_change() {
        let mut orders = CertificateOrders::default();
        count_attempt(&mut orders, START);
        postpone(&mut orders, START, Duration::from_hours(48));
        assert_eq!([earliest_attempt(&orders), next_attempt(&orders)], [day(2); 2]);
    }
}
