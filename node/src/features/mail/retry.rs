//! The retry schedule of emails: a pure function of the stored schedule, the time and the result of an attempt.

use std::time::Duration;

use plenary_directory::model::{MailPause, MailStatus, Timestamp};
use plenary_directory::state::Backoff;

/// How long a postponed email is retried. Mail servers use the same period (RFC 5321 §4.5.4.1).
const RETRY_PERIOD: Duration = Duration::from_hours(5 * 24);

/// The shortest retry delay. Greylisting servers accept an email after one to five minutes.
const FIRST_DELAY: Duration = Duration::from_mins(1);

/// The longest retry delay for a single email.
const LONGEST_DELAY: Duration = Duration::from_hours(4);

/// The longest delay while the server accepts no email at all. Only one email is retried for the whole outbox, so the
/// delay can be short, and invitations go out soon after the problem is fixed.
const LONGEST_PAUSE: Duration = Duration::from_mins(30);

/// The result of one attempt to send an email.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Outcome {
    Sent,
    /// The email is invalid or obsolete, and was not offered to the server.
    Dropped(String),
    /// The server rejected this email permanently.
    Refused(String),
    /// The server may accept this email later.
    Postponed(String),
    /// The server seems to refuse all email, but only said so after `RCPT TO`. Since the refusal may concern just this
    /// email, another email is tried next.
    Suspected(String),
    /// The server currently accepts no email at all.
    Unavailable(String),
}

/// The delivery status of an email and the time of its next attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Schedule {
    pub(super) status: MailStatus,
    /// See [`plenary_directory::model::Mail::refused_since`].
    pub(super) refused_since: Option<Timestamp>,
    /// Set while the whole outbox is paused.
    pub(super) pause: Option<MailPause>,
}

impl Schedule {
    /// The schedule after an attempt at `now`.
    pub(super) fn after(self, now: Timestamp, outcome: &Outcome) -> Self {
        match outcome {
            Outcome::Sent => Self { status: MailStatus::Sent, pause: None, ..self },
            Outcome::Refused(_) => Self { status: MailStatus::Failed, refused_since: None, pause: None },
            Outcome::Dropped(_) => Self { status: MailStatus::Failed, refused_since: None, ..self },
            Outcome::Postponed(_) => Self { pause: None, ..self.postponed(now) },
            Outcome::Suspected(fault) => {
                let pause = match &self.pause {
                    Some(_) => self.longer_pause(now, fault),
                    None => MailPause { since: now, until: now, fault: fault.clone() },
                };
                Self { pause: Some(pause), ..self.postponed(now) }
            }
            Outcome::Unavailable(fault) => Self { pause: Some(self.longer_pause(now, fault)), ..self },
        }
    }

    fn postponed(self, now: Timestamp) -> Self {
        let since = self.refused_since.unwrap_or(now);
        let last = add(since, RETRY_PERIOD);
        let next = add(now, delay(since, now, LONGEST_DELAY)).min(last);
        let status = if now < last { MailStatus::Waiting { until: next } } else { MailStatus::Failed };
        Self { status, refused_since: Some(since), ..self }
    }

    fn longer_pause(&self, now: Timestamp, fault: &str) -> MailPause {
        let since = self.pause.as_ref().map_or(now, |pause| pause.since);
        MailPause { since, until: add(now, delay(since, now, LONGEST_PAUSE)), fault: fault.to_owned() }
    }
}

/// The delay before the next attempt, if the first refusal was at `since`.
fn delay(since: Timestamp, now: Timestamp, longest: Duration) -> Duration {
    Backoff { first: FIRST_DELAY, longest }.after_outage(Duration::from_millis(now.millis_since(since)))
}

pub(super) fn add(time: Timestamp, by: Duration) -> Timestamp {
    Timestamp::from_millis(time.millis().saturating_add(i64::try_from(by.as_millis()).unwrap_or(i64::MAX)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_postponed_mail_is_retried_within_minutes_and_for_five_days() {
        let status = MailStatus::Waiting { until: Timestamp::from_millis(0) };
        let mut schedule = Schedule { status, refused_since: None, pause: None };
        let mut attempts = Vec::new();
        while let MailStatus::Waiting { until } = schedule.status {
            attempts.push(until.millis() / 60_000);
            schedule = schedule.after(until, &Outcome::Postponed("busy".to_owned()));
        }
        assert_eq!(attempts[..11], [0, 1, 2, 4, 8, 16, 32, 64, 128, 256, 496]);
        assert_eq!((attempts.last(), attempts.len()), (Some(&(5 * 24 * 60)), 39));
        assert_eq!((schedule.status, schedule.pause), (MailStatus::Failed, None));
    }
}
