//! Sends the emails in the replicated outbox, and creates reminders.
//!
//! Only the leader does this. It commits the result of each attempt before sending the next email, even while stopping,
//! and a new leader waits for that result. An email is sent twice only if the leader crashes between sending it and
//! committing the result. Both copies then have the same `Message-ID`.
//!
//! `refusal` classifies the server's errors, and `retry` schedules the next attempt.

mod address;
mod delivery;
mod message;
mod oauth;
mod refusal;
mod reminders;
mod retry;
mod server;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use lettre::message::Mailbox;
use plenary_api::auth::{CodeKey, Tokens};
use plenary_api::features::jobs::Fault;
use plenary_api::features::mail::Writer;
use plenary_api::telephone::TelephoneNumber;
use plenary_calendar::occurrences::next_start;
use plenary_directory::changes::Topic;
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{Mail, MailKind, MailPause, Meeting, MeetingStatus, RESET_MAIL_LIFETIME, Timestamp};
use plenary_directory::state::{Applied, Command, Need, Queue, Rejection, State};
use tokio::task::spawn_blocking;
use tokio::time::{MissedTickBehavior, interval, sleep};
use tokio_util::sync::CancellationToken;

use crate::config::{self, Config};
use crate::ticks;
use delivery::{Delivery, Failure};
use oauth::TokenSource;
use refusal::Meaning;
use reminders::Reminders;
use retry::{Outcome, Schedule, add};
use server::MailServer;

/// How often the leader looks for meetings that start soon.
const REMINDER_INTERVAL: Duration = Duration::from_secs(30);

/// How often a node checks whether it has become the leader. Only the leader watches the queue.
const LEADER_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// How soon to retry when the cluster does not respond.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// How long a stopping node may take to finish the email that it is sending. The node's other tasks wait for it.
const STOP_GRACE: Duration = Duration::from_secs(3);

/// How long a new leader waits for the previous leader to commit the result of its last email.
const HANDOVER: Duration = Duration::from_secs(2);

/// The assumed duration of a meeting that has no planned end.
const OPEN_END: Duration = Duration::from_hours(4);

/// How long after a meeting's start its reminder may still be sent.
const MAX_REMINDER_DELAY: Duration = Duration::from_mins(10);

/// Sends emails through the configured SMTP server.
pub(crate) struct Mailer {
    directory: Arc<dyn Directory>,
    clock: Clock,
    delivery: Delivery,
    /// The pause in sending after this node's own failed attempts. After a restart or election, a node ignores the
    /// stored pause and tries once, since the settings may have been fixed.
    pause: Option<MailPause>,
    /// Whether another node was the leader until just now.
    follows: bool,
    sender: Mailbox,
    /// Creates the tokens in the links for people without an account.
    tokens: Tokens,
    codes: CodeKey,
    /// The numbers that invitations name.
    telephone_numbers: Vec<TelephoneNumber>,
    /// The URL of the web client.
    address: String,
    /// How long before a meeting its reminders are sent.
    remind_before: Duration,
}

/// The key of an invalid setting, and the problem.
type InvalidSetting = (&'static str, String);

/// Parses the sender's address.
///
/// # Errors
/// A description of the problem.
pub(crate) fn sender(config: &config::Mail) -> Result<Mailbox, String> {
    let sender = config.from.parse().ok().and_then(|sender| address::with_ascii_domain(sender).ok());
    sender.ok_or_else(|| "must be an address like \"Plenary <plenary@example.org>\"".to_owned())
}

/// Parses the mail server's settings.
///
/// # Errors
/// The invalid setting and the problem, without any secret.
pub(crate) fn transport(config: &config::Mail) -> Result<MailServer, InvalidSetting> {
    // Strip surrounding quotation marks and white space. They can't be part of the URL or its password.
    let url = config.smtp.0.trim().trim_matches(['"', '\'']);
    let invalid = |problem| ("mail.smtp", problem);
    let server = reserved_character(url).map_or_else(|| MailServer::parse(url), Err).map_err(invalid)?;
    let Some(tokens) = TokenSource::from_config(&config.oauth)? else { return Ok(server) };
    let sender = sender(config).map_err(|problem| ("mail.from", problem))?;
    server.with_oauth(tokens, sender.email.as_ref()).map_err(invalid)
}

/// Connects to the mail server and signs in, but sends no email.
///
/// # Errors
/// A description of the problem.
pub(crate) async fn sign_in(config: &config::Mail) -> Result<(), String> {
    let server = transport(config).map_err(|(key, problem)| format!("`{key}` {problem}"))?;
    let mut connection = server.connect().await.map_err(|refusal| refusal.to_string())?;
    // Some servers close the connection without a reply.
    let _ = connection.quit().await;
    Ok(())
}

/// Reports a character in the user name or password that must be escaped, because it ends the URL's authority (RFC 3986
/// §3.2). The text before that character would be mistaken for the server's name.
fn reserved_character(url: &str) -> Option<String> {
    let (_, rest) = url.split_once("://")?;
    let (credentials, _) = rest.rsplit_once('@')?;
    let (at, found) = credentials.char_indices().find(|(_, one)| matches!(one, '#' | '/' | '?'))?;
    // An `@` may also appear in the path or query, but not after a `#`, since fragments are not used here.
    if found != '#' && credentials[..at].contains('@') && reqwest::Url::parse(url).is_ok() {
        return None;
    }
    let code = u32::from(found);
    Some(format!(
        "the user or the password contains `{found}`, which must be escaped as %{code:02X}: write \
         smtps://user:pass%{code:02X}word@… instead of smtps://user:pass{found}word@…"
    ))
}

impl Mailer {
    /// Creates the mailer, if the configuration names a mail server.
    pub(crate) fn from_config(
        config: &Config,
        tokens: Tokens,
        codes: CodeKey,
        directory: Arc<dyn Directory>,
        clock: Clock,
    ) -> anyhow::Result<Option<Self>> {
        if config.mail.smtp.0.is_empty() {
            return Ok(None);
        }
        let server = transport(&config.mail).map_err(|(key, problem)| anyhow::anyhow!("`{key}` {problem}"))?;
        Ok(Some(Self {
            directory,
            clock,
            delivery: Delivery::new(server),
            pause: None,
            follows: false,
            telephone_numbers: super::telephone::settings::numbers(&config.telephone),
            sender: sender(&config.mail).map_err(|problem| anyhow::anyhow!("`mail.from` {problem}"))?,
            tokens,
            codes,
            address: config.http.url.clone(),
            remind_before: Duration::from_mins(config.mail.remind_minutes.into()),
        }))
    }

    /// Sends emails and creates reminders until cancelled.
    pub(crate) async fn run(mut self, cancelled: CancellationToken) {
        let mut revisions = self.directory.changes().watch(Topic::Mail);
        let (mut checks, mut reminders) = (interval(REMINDER_INTERVAL), Reminders::default());
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            revisions.mark_unchanged();
            let pause = self.send_due(&cancelled).await;
            tokio::select! {
                // Creating reminders takes priority over sending queued emails.
                biased;
                () = cancelled.cancelled() => return,
                _ = checks.tick() => {
                    cancelled.run_until_cancelled(self.create_reminders(&mut reminders)).await;
                }
                changed = revisions.changed(), if self.is_leader() => if changed.is_err() { return },
                () = ticks::next(LEADER_CHECK_INTERVAL) => {}
                () = sleep(pause) => {}
            }
        }
    }

    /// Whether this node believes that it is the leader.
    fn is_leader(&self) -> bool {
        let status = self.directory.status();
        status.quorum && status.leader == Some(status.node)
    }

    /// Adds reminders for meetings that start soon to the outbox.
    async fn create_reminders(&self, reminders: &mut Reminders) {
        if self.remind_before.is_zero() || !self.is_leader() {
            *reminders = Reminders::default();
            return;
        }
        // Use a blocking thread, because the first check evaluates the rules of all recurring meetings.
        let (state, now, ahead) = (self.directory.read_local(), self.clock.now(), self.remind_before);
        let mut known = std::mem::take(reminders);
        let found = spawn_blocking(move || {
            let due = known.due(&state, now, ahead);
            (known, due)
        });
        let Ok((known, due)) = found.await else { return };
        *reminders = known;
        for (meeting, start) in due {
            match self.directory.propose(Some(meeting), Command::SendReminders { meeting, start }).await {
                Ok(written) => {
                    if let Applied::Mailed { dropped, .. } = written.applied {
                        metrics::counter!("plenary_mails_dropped_total").increment(dropped.into());
                    }
                }
                // The next check will try this meeting again.
                Err(error) => tracing::debug!(%meeting, %error, "could not create the reminders of a meeting"),
            }
        }
    }

    /// Sends due emails until it is time to create reminders again. Returns the time until the next email is due,
    /// assuming that the state does not change.
    async fn send_due(&mut self, cancelled: &CancellationToken) -> Duration {
        let status = self.directory.status();
        if status.leader.is_some_and(|leader| leader != status.node) {
            self.follows = true;
        } else if self.is_leader() && std::mem::take(&mut self.follows) {
            cancelled.run_until_cancelled(sleep(HANDOVER)).await;
        }
        let begun = self.clock.now();
        while self.is_due(&self.directory.read_local()).is_ok() && self.is_leader() && !cancelled.is_cancelled() {
            if Duration::from_millis(self.clock.now().millis_since(begun)) > REMINDER_INTERVAL {
                return Duration::ZERO;
            }
            // Read the latest state, since this node may not know yet what the previous leader sent.
            let Ok(state) = self.directory.read_linearizable().await else { return RETRY_INTERVAL };
            let Ok(mail) = self.is_due(&state) else { continue };
            let attempt = async {
                let outcome = match self.directory.with_meeting(Arc::clone(&state), mail.meeting, Need::Nothing).await {
                    Ok(state) => self.send(&state, mail).await,
                    Err(_) => Outcome::Postponed("the archive of the meeting could not be read".to_owned()),
                };
                self.record_outcome(&state, mail, outcome).await;
            };
            let grace = async {
                cancelled.cancelled().await;
                sleep(STOP_GRACE).await;
            };
            tokio::select! {
                () = attempt => {}
                () = grace => return Duration::ZERO,
            }
        }
        self.delivery.close().await;
        self.is_due(&self.directory.read_local()).err().unwrap_or(REMINDER_INTERVAL)
    }

    /// Returns an email that is due now, or else the time to wait.
    fn is_due<'s>(&self, state: &'s State) -> Result<&'s Mail, Duration> {
        let (until, mail) = state.next_mail().filter(|_| !state.awaits_takeover()).ok_or(REMINDER_INTERVAL)?;
        let until = self.current_pause(state).map_or(until, |pause| until.max(pause.until));
        match until.millis_since(self.clock.now()) {
            0 => Ok(mail),
            early => Err(Duration::from_millis(early)),
        }
    }

    /// Returns this node's pause, unless an administrator has ended it. Version 1 clusters don't store pauses.
    fn current_pause(&self, state: &State) -> Option<&MailPause> {
        let ended = state.cluster_version() >= 2 && state.mail_pause().is_none();
        self.pause.as_ref().filter(|_| !ended)
    }

    async fn send(&mut self, state: &State, mail: &Mail) -> Outcome {
        let now = self.clock.now();
        if let MailKind::Reminder { start } = mail.kind
            && now > add(start, MAX_REMINDER_DELAY)
        {
            return Outcome::Dropped("the reminder was too late".to_owned());
        }
        if matches!(mail.kind, MailKind::PasswordReset { .. } | MailKind::AddressConfirmation { .. })
            && now > add(mail.written_at, RESET_MAIL_LIFETIME)
        {
            return Outcome::Dropped("its link has expired".to_owned());
        }
        if meeting_of(state, mail).is_some_and(|meeting| is_over(meeting, now)) {
            return Outcome::Dropped("the meeting is over".to_owned());
        }
        if is_solved(state, mail) {
            return Outcome::Dropped("the webhook works again".to_owned());
        }
        let writer = Writer {
            address: &self.address,
            sender: self.sender.email.as_ref(),
            tokens: &self.tokens,
            codes: &self.codes,
            telephone_numbers: &self.telephone_numbers,
        };
        let letter = writer.letter_to_send(state, mail);
        let letter = letter.ok_or_else(|| "its meeting, webhook or account has been deleted".to_owned());
        let message = match letter.and_then(|letter| message::message(mail, letter, &self.sender)) {
            Ok(message) => message,
            Err(fault) => return Outcome::Dropped(fault),
        };
        let Err(failure) = self.delivery.send(&message).await else { return Outcome::Sent };
        match failure {
            Failure::NoUnicode if !address::is_ascii(&self.sender.email) => Outcome::Unavailable(
                "the address in `mail.from` has characters before the @ that the mail server does not support (SMTPUTF8): \
                 use another address"
                    .to_owned(),
            ),
            Failure::NoUnicode => Outcome::Refused(
                "the address has characters before the @ that the mail server does not support (SMTPUTF8): invite the \
                 person at another address"
                    .to_owned(),
            ),
            Failure::Refused(refusal) => {
                let fault = refusal.to_string();
                match refusal.meaning() {
                    Meaning::Final => Outcome::Refused(fault),
                    Meaning::NotNow => Outcome::Postponed(fault),
                    Meaning::NoMail if refusal.names_recipient() => Outcome::Suspected(fault),
                    Meaning::NoMail => Outcome::Unavailable(fault),
                }
            }
        }
    }

    /// Commits the result of an attempt. No further email is sent until the commit succeeds.
    async fn record_outcome(&mut self, state: &State, mail: &Mail, outcome: Outcome) {
        // Clusters of version 1 store neither a pause nor the time of the first refusal.
        let is_stored = state.cluster_version() >= 2;
        let earlier = (mail.tries > 0).then_some(mail.written_at);
        let refused_since = if is_stored { mail.refused_since } else { earlier };
        let before = Schedule { status: mail.status, refused_since, pause: self.current_pause(state).cloned() };
        let Schedule { status, refused_since, pause } = before.after(self.clock.now(), &outcome);
        self.pause.clone_from(&pause);
        match outcome {
            Outcome::Sent => {}
            Outcome::Refused(_) | Outcome::Dropped(_) => Fault::Input.count(Queue::Mail),
            Outcome::Postponed(_) | Outcome::Suspected(_) | Outcome::Unavailable(_) => {
                Fault::Service.count(Queue::Mail)
            }
        }
        let id = mail.id;
        let (label, fault) = match outcome {
            Outcome::Sent => ("sent", None),
            Outcome::Refused(fault) | Outcome::Dropped(fault) => ("refused", Some(fault)),
            Outcome::Postponed(fault) => ("postponed", Some(fault)),
            Outcome::Suspected(fault) | Outcome::Unavailable(fault) => {
                tracing::warn!(mail = %id, "`mail.smtp` accepts no mail; GET /api/outbox shows the reason");
                ("unreachable", Some(fault))
            }
        };
        metrics::counter!("plenary_mail_attempts_total", "outcome" => label).increment(1);
        tracing::debug!(mail = %id, outcome = label, "tried to send an email");
        let tried = Command::RecordMailAttempt {
            mail: id,
            status,
            fault,
            refused_since: refused_since.filter(|_| is_stored),
            pause: pause.filter(|_| is_stored),
        };
        while let Err(error) = self.directory.propose(None, tried.clone()).await {
            // After a panic the email is still due, and would be sent again and again.
            if matches!(error, ProposeError::Rejected(rejection) if rejection != Rejection::Panicked) {
                return;
            }
            sleep(RETRY_INTERVAL).await;
        }
    }
}

/// The meeting that an email is about. A cancellation carries a copy, since the meeting may have been deleted.
fn meeting_of<'s>(state: &'s State, mail: &'s Mail) -> Option<&'s Meeting> {
    if let MailKind::Cancellation { meeting } = &mail.kind { Some(meeting) } else { state.meeting(mail.meeting) }
}

/// Whether this email warns about a failing webhook that has recovered since.
fn is_solved(state: &State, mail: &Mail) -> bool {
    let MailKind::Webhook { webhook, problem } = mail.kind else { return false };
    state.webhook(&mail.tenant, webhook).is_some_and(|webhook| !webhook.has(problem))
}

/// Whether it is too late to attend a meeting.
fn is_over(meeting: &Meeting, now: Timestamp) -> bool {
    let length = meeting.start_time.zip(meeting.end_time).map(|(start, end)| end.millis_since(start));
    let length = length.map_or(OPEN_END, Duration::from_millis);
    if meeting.recurrence.is_some() {
        let begun = i64::try_from(length.as_millis()).map_or(0, |length| now.millis().saturating_sub(length));
        return next_start(meeting, Timestamp::from_millis(begun)).is_none();
    }
    let has_end = meeting.end_time.is_some() || meeting.status == MeetingStatus::Ended;
    meeting.over_since().is_some_and(|since| add(since, if has_end { Duration::ZERO } else { OPEN_END }) < now)
}
