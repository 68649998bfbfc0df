//! The configured limits, and the rate limiters of this node. Each caller has a one-minute window that starts with
//! their first request.
//!
//! A limit that a whole school shares also allows a **burst**. Requests beyond the limit are then carried over into the
//! next windows, so the rate in the long run stays the same.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::model::Timestamp;
use serde::Deserialize;

const MINUTE: Duration = Duration::from_mins(1);

/// The limit for wrong passwords per account is this many times the limit per address, so that an attacker with one
/// address can't lock out the account's owner.
const ACCOUNT_FACTOR: u32 = 10;

/// How many people can arrive simultaneously from one address with the default limits.
pub(crate) const PEOPLE_PER_ADDRESS: u32 = 1_000;

/// An upper bound for the requests without a token that one person makes between opening a link and waiting for a host.
const REQUESTS_PER_ARRIVAL: u32 = 20;

/// The limit for the pages of slides is this many times that for other requests, since a deck takes one for each page.
const SLIDES_FACTOR: u32 = 10;

/// How often in a minute a node tells a meeting's hosts that it is full.
const REFUSAL_NOTICES: u32 = 6;

/// Expired windows are removed when the table has at least this many callers and has doubled since the last cleanup.
const CLEANUP_THRESHOLD: usize = 10_000;

/// The limits of a node: first the rate limits per minute, then the concurrency limits. 0 means no limit. The defaults
/// let a thousand people meet from behind one address, as in a school.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Limits {
    /// All requests. The pages of slides are counted separately, with ten times this limit.
    pub requests: u32,
    /// Requests from one address without a valid token.
    pub anonymous_requests: u32,
    /// New meetings. For this limit and the next two, only successful requests count.
    pub meetings: u32,
    /// Changes to the participants of a meeting.
    pub people: u32,
    /// Chat messages.
    pub messages: u32,
    /// Wrong passwords from one address, counted separately for each meeting and for signing in.
    pub passwords: u32,
    /// Wrong passwords for one account from one address. The limit across all addresses is ten times as high.
    pub account_passwords: u32,
    /// Wrong meeting codes from one address or user. The limit across all addresses is ten times as high.
    pub codes: u32,
    /// Joins without a token, per meeting and address. A whole school may share one address.
    pub joins: u32,
    /// Open signalling connections from one address.
    pub connections: u32,
    /// Open signalling connections.
    pub all_connections: u32,
    /// Signalling connections from one address that have not joined a meeting yet.
    pub unjoined: u32,
    /// Signalling connections that have not joined a meeting yet.
    pub all_unjoined: u32,
    /// HTTP connections from one address, including signalling connections. Trusted proxies are exempt.
    pub http_connections: u32,
    /// Viewers of one meeting from one address.
    pub viewers: u32,
    /// Concurrent password hashes. At least 1.
    pub hashes: u32,
    /// Passwords queued for hashing.
    pub waiting_hashes: u32,
}

/// A class behind one address may register together when a teacher shows the link.
const REGISTRATIONS_AT_ONCE: u32 = 200;

impl Limits {
    /// No limits, except for password hashing, which could otherwise exhaust CPU and memory.
    pub const NONE: Self = Self {
        requests: 0,
        anonymous_requests: 0,
        meetings: 0,
        people: 0,
        messages: 0,
        passwords: 0,
        account_passwords: 0,
        codes: 0,
        joins: 0,
        connections: 0,
        all_connections: 0,
        unjoined: 0,
        all_unjoined: 0,
        http_connections: 0,
        viewers: 0,
        hashes: 2,
        waiting_hashes: PEOPLE_PER_ADDRESS,
    };
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            requests: 100,
            anonymous_requests: 20_000,
            meetings: 10,
            people: 20,
            messages: 60,
            passwords: 100,
            account_passwords: 10,
            codes: 200,
            joins: 2_000,
            connections: 2_500,
            all_connections: 20_000,
            unjoined: PEOPLE_PER_ADDRESS,
            all_unjoined: 2_000,
            http_connections: 10_000,
            viewers: 2_000,
            ..Self::NONE
        }
    }
}

/// A rate limit.
#[derive(Debug)]
pub(crate) struct Quota {
    /// The name in responses.
    name: &'static str,
    limit: u32,
    /// How many requests a caller can be ahead of the limit.
    burst: u32,
    windows: Mutex<Windows>,
}

#[derive(Debug)]
struct Windows {
    /// For each caller, the start of the current window and the number of requests in it.
    by: BTreeMap<String, (Timestamp, u32)>,
    /// Expired windows are removed when the number of callers reaches this value.
    cleanup_at: usize,
}

/// The state of a rate limit for one caller.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct QuotaStatus {
    pub(crate) name: &'static str,
    pub(crate) limit: u32,
    pub(crate) remaining: u32,
    /// The time until the window ends.
    pub(crate) resets_in: Duration,
}

impl Quota {
    pub(crate) const fn new(name: &'static str, limit: u32) -> Self {
        let windows = Windows { by: BTreeMap::new(), cleanup_at: CLEANUP_THRESHOLD };
        Self { name, limit, burst: 0, windows: Mutex::new(windows) }
    }

    /// Allows a burst, unless the limit is below its `default`: an operator who lowers a limit wants it to be strict.
    pub(crate) fn with_burst(self, burst: u32, default: u32) -> Self {
        Self { burst: if self.limit < default { 0 } else { burst }, ..self }
    }

    pub(crate) const fn name(&self) -> &'static str {
        self.name
    }

    /// Counts a request. `Err` if the caller has reached the limit, and `None` if there is no limit.
    pub(crate) fn take(&self, now: Timestamp, who: &str) -> Option<Result<QuotaStatus, QuotaStatus>> {
        self.update(now, who, 1)
    }

    /// Like [`Quota::take`], but does not count a request.
    pub(crate) fn peek(&self, now: Timestamp, who: &str) -> Option<Result<QuotaStatus, QuotaStatus>> {
        self.update(now, who, 0)
    }

    /// Refunds a request that was charged at time `counted`, if that time is within the current window.
    pub(crate) fn give_back(&self, counted: Timestamp, who: &str) {
        if let Some((began, used)) = self.windows.lock().by.get_mut(who)
            && *began <= counted
        {
            *used = used.saturating_sub(1);
        }
    }

    /// What has become of a window at the time `now`. Each full minute takes `limit` off its requests.
    fn advanced(&self, (began, used): (Timestamp, u32), now: Timestamp) -> (Timestamp, u32) {
        match u32::try_from(u128::from(now.millis_since(began)) / MINUTE.as_millis()).unwrap_or(u32::MAX) {
            0 => (began, used),
            minutes => (now, used.saturating_sub(self.limit.saturating_mul(minutes))),
        }
    }

    fn update(&self, now: Timestamp, who: &str, counts: u32) -> Option<Result<QuotaStatus, QuotaStatus>> {
        if self.limit == 0 {
            return None;
        }
        let since = |began: Timestamp| Duration::from_millis(now.millis_since(began));
        let mut windows = self.windows.lock();
        if windows.by.len() >= windows.cleanup_at && !windows.by.contains_key(who) {
            windows.by.retain(|_, window| self.advanced(*window, now).1 > 0);
            windows.cleanup_at = CLEANUP_THRESHOLD.max(2 * windows.by.len());
        }
        let (began, used) = windows.by.get(who).map_or((now, 0), |window| self.advanced(*window, now));
        let allowed = self.limit.saturating_add(self.burst);
        let status = |remaining| QuotaStatus {
            name: self.name,
            limit: self.limit,
            remaining,
            resets_in: MINUTE.saturating_sub(since(began)),
        };
        if used >= allowed {
            return Some(Err(status(0)));
        }
        if counts > 0 {
            windows.by.insert(who.to_owned(), (began, used + counts));
        }
        Some(Ok(status(allowed - used - counts)))
    }
}

/// All rate limits.
#[derive(Debug)]
pub(crate) struct Quotas {
    pub(crate) requests: Quota,
    pub(crate) anonymous_requests: Quota,
    pub(crate) meetings: Quota,
    pub(crate) people: Quota,
    pub(crate) messages: Quota,
    pub(crate) passwords: Quota,
    /// Failed sign-ins with the same password, from one address. Typing mistakes differ, so this needs no burst.
    pub(crate) repeated_passwords: Quota,
    /// Wrong passwords for one account, from one address.
    pub(crate) account_passwords: Quota,
    /// Wrong passwords for one account, from all addresses.
    pub(crate) all_account_passwords: Quota,
    /// Requests for a password reset from one address.
    pub(crate) password_resets: Quota,
    /// Registrations for meetings, by IP address. Each sends an email.
    pub(crate) registrations: Quota,
    /// Failed single sign-ons from one address.
    pub(crate) failed_sign_ins: Quota,
    pub(crate) joins: Quota,
    /// Uploads and downloads of the pages of slides, which don't count as `requests`.
    pub(crate) slides: Quota,
    /// Notices that a meeting is full, per meeting.
    pub(crate) refusals: Quota,
    /// Log lines about a client whose requests overflow the queue.
    pub(crate) overload_warnings: Quota,
}

impl Quotas {
    pub(crate) fn new(limits: Limits) -> Self {
        // An address's per-account limit can't exceed its overall password limit.
        let account_passwords = match (limits.passwords, limits.account_passwords) {
            (0, _) => 0,
            (all, 0) => all,
            (all, one) => one.min(all),
        };
        let defaults = Limits::default();
        let mistakes = |name| Quota::new(name, limits.passwords).with_burst(PEOPLE_PER_ADDRESS, defaults.passwords);
        Self {
            requests: Quota::new("requests", limits.requests),
            anonymous_requests: Quota::new("requests without a token", limits.anonymous_requests)
                .with_burst(PEOPLE_PER_ADDRESS * REQUESTS_PER_ARRIVAL, defaults.anonymous_requests),
            meetings: Quota::new("meetings", limits.meetings),
            people: Quota::new("people", limits.people),
            messages: Quota::new("messages", limits.messages),
            passwords: mistakes("passwords"),
            repeated_passwords: Quota::new("passwords", limits.passwords),
            account_passwords: Quota::new("passwords", account_passwords),
            all_account_passwords: Quota::new("passwords", account_passwords.saturating_mul(ACCOUNT_FACTOR)),
            password_resets: Quota::new("password resets", limits.passwords),
            registrations: Quota::new("registrations", limits.people)
                .with_burst(REGISTRATIONS_AT_ONCE, defaults.people),
            failed_sign_ins: mistakes("failed sign-ins"),
            joins: Quota::new("joins", limits.joins),
            slides: Quota::new("slides", limits.requests.saturating_mul(SLIDES_FACTOR)),
            refusals: Quota::new("refusals", REFUSAL_NOTICES),
            overload_warnings: Quota::new("warnings", 1),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How many requests of one caller a quota accepts at this minute.
    fn accepted(quota: &Quota, minute: i64) -> usize {
        let take = || quota.take(Timestamp::from_millis(minute * 60_000), "school")?.ok();
        std::iter::from_fn(take).count()
    }

    #[test]
    fn after_a_burst_the_rate_applies_and_only_unused_minutes_restore_the_burst() {
        let quotas = Quotas::new(Limits::default());
        for quota in [&quotas.passwords, &quotas.failed_sign_ins] {
            assert_eq!([0, 1, 2, 5, 600].map(|minute| accepted(quota, minute)), [1_100, 100, 100, 300, 1_100]);
        }
        assert_eq!([0, 1].map(|minute| accepted(&quotas.anonymous_requests, minute)), [40_000, 20_000]);
    }

    #[test]
    fn guessing_and_lowered_limits_get_no_burst() {
        let quotas = Quotas::new(Limits::default());
        let guesses = [&quotas.account_passwords, &quotas.all_account_passwords, &quotas.repeated_passwords];
        assert_eq!(guesses.map(|quota| accepted(quota, 0)), [10, 100, 100]);
        assert_eq!(accepted(&Quotas::new(Limits { passwords: 99, ..Limits::default() }).passwords, 0), 99);
    }

    #[test]
    fn a_cleanup_does_not_restore_a_burst() {
        let quota = Quota::new("passwords", 1).with_burst(5, 1);
        assert_eq!(accepted(&quota, 0), 6);
        for other in 0..=CLEANUP_THRESHOLD {
            quota.take(Timestamp::from_millis(60_000), &other.to_string());
        }
        assert_eq!(accepted(&quota, 1), 1);
    }

    #[test]
    fn a_quota_limits_each_caller_and_resets_after_a_minute() {
        let quota = Quota::new("requests", 2);
        let at = |seconds: i64| Timestamp::from_millis(seconds * 1000);
        let remaining = |seconds, who| quota.take(at(seconds), who).map(|taken| taken.map(|status| status.remaining));
        assert_eq!(
            [remaining(0, "ada"), remaining(20, "ada"), remaining(30, "bob")],
            [Some(Ok(1)), Some(Ok(0)), Some(Ok(1))]
        );
        let refused = quota.take(at(45), "ada").expect("a limit").expect_err("the limit is 2");
        assert_eq!((refused.remaining, refused.resets_in), (0, Duration::from_secs(15)));
        assert_eq!([remaining(60, "ada"), remaining(61, "ada")], [Some(Ok(1)), Some(Ok(0))]);
        assert!(quota.peek(at(62), "ada").is_some_and(|taken| taken.is_err()));
        assert_eq!(
            quota.peek(at(62), "eve").map(|taken| taken.map(|status| status.remaining)),
            Some(Ok(2)),
            "`peek` does not count requests"
        );
        quota.give_back(at(62), "ada");
        assert_eq!(remaining(62, "ada"), Some(Ok(0)), "one request was taken back");
        quota.give_back(at(59), "ada");
        assert!(quota.peek(at(63), "ada").is_some_and(|taken| taken.is_err()), "it was in an earlier window");
        assert_eq!(Quota::new("requests", 0).take(at(0), "ada"), None);
    }
}
