//! The retry schedule of events: a function of the stored state, the time and the result of an attempt. Random jitter
//! keeps events that failed together from being retried together.

use std::time::Duration;

use plenary_directory::model::Timestamp;
use plenary_directory::state::{AttemptResult, Backoff, Delivery, Webhook};

use super::receiver::Outcome;
use crate::config;

/// The longest retry delay for a single event.
const LONGEST_DELAY: Duration = Duration::from_hours(1);

/// The longest delay while a receiver accepts nothing at all. Only one of its events is retried, so the delay can be
/// short, and all events are sent soon after the problem is fixed.
const LONGEST_PAUSE: Duration = Duration::from_mins(30);

/// The longest `Retry-After` that is honoured.
const LONGEST_REQUESTED_PAUSE: Duration = Duration::from_hours(24);

/// The maximum jitter added to a delay, in percent.
const JITTER_PERCENT: u32 = 20;

/// The retry settings.
#[derive(Debug, Clone, Copy)]
pub(super) struct Schedule {
    /// The delay before the first retry.
    first: Duration,
    /// How long an event is retried.
    retry_period: Duration,
}

impl Schedule {
    pub(super) fn new(config: &config::Webhooks) -> Self {
        let retry_period = Duration::from_hours(24 * u64::from(config.retry_days));
        Self { first: Duration::from_millis(config.retry_ms.into()), retry_period }
    }

    /// Schedules the next attempt after a failed one.
    pub(super) fn after_failure(
        self,
        now: Timestamp,
        webhook: &Webhook,
        delivery: &Delivery,
        outcome: &Outcome,
    ) -> AttemptResult {
        let jitter = rand::random::<u32>() % (JITTER_PERCENT + 1);
        let at = |delay: Duration| now.after(delay + delay * jitter / 100);
        if now >= delivery.queued_at.after(self.retry_period) {
            // Give up on this event, without pausing the webhook for the next one.
            return AttemptResult::Failed { retry_at: None, pause_until: None };
        }
        let pause_until = match outcome {
            Outcome::Response { retry_after: Some(wait), .. } => {
                Some(now.after((*wait).clamp(self.first, LONGEST_REQUESTED_PAUSE.max(self.first))))
            }
            // Too Many Requests (RFC 6585 §4).
            Outcome::Response { status: 429, .. } => Some(at(self.pause(now, webhook))),
            Outcome::Response { .. } | Outcome::Unreachable(_) => {
                webhook.is_nearly_failing().then(|| at(self.pause(now, webhook)))
            }
        };
        let delay = Backoff { first: self.first, longest: LONGEST_DELAY }.after_failures(delivery.refusals);
        AttemptResult::Failed { retry_at: Some(at(delay)), pause_until }
    }

    /// How long to pause a failing webhook.
    fn pause(self, now: Timestamp, webhook: &Webhook) -> Duration {
        let since = webhook.failing_since.unwrap_or(now);
        Backoff { first: self.first, longest: LONGEST_PAUSE }
            .after_outage(Duration::from_millis(now.millis_since(since)))
    }
}
