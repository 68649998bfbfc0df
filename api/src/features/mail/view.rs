//! The JSON representation of the outbox.

use plenary_directory::model::{Mail, MailId, MailKind, MailStatus, MeetingId, Timestamp};
use plenary_directory::state::State;
use schemars::JsonSchema;
use serde::Serialize;

use super::content::{RenderedEmail, Writer};
use crate::app::App;

/// The delivery state of an email.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Email")]
pub(crate) struct EmailView {
    id: MailId,
    /// The meeting that the email is about; `null` for other emails.
    meeting_id: Option<MeetingId>,
    r#type: EmailType,
    status: EmailStatus,
    created_at: Timestamp,
    attempts: u32,
    last_attempt_at: Option<Timestamp>,
    next_attempt_at: Option<Timestamp>,
    /// Why the last attempt failed.
    error: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum EmailType {
    Invitation,
    AccountInvitation,
    Reminder,
    Change,
    Cancellation,
    PasswordReset,
    Webhook,
    Confirmation,
    AddressConfirmation,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum EmailStatus {
    Waiting,
    Sent,
    Failed,
}

impl EmailView {
    pub(crate) fn new(mail: &Mail) -> Self {
        let (status, next_attempt_at) = match mail.status {
            MailStatus::Waiting { until } => (EmailStatus::Waiting, Some(until)),
            MailStatus::Sent => (EmailStatus::Sent, None),
            MailStatus::Failed => (EmailStatus::Failed, None),
        };
        Self {
            id: mail.id,
            meeting_id: mail.about_meeting(),
            r#type: match mail.kind {
                MailKind::Invitation { .. } => EmailType::Invitation,
                MailKind::AccountInvitation { .. } => EmailType::AccountInvitation,
                MailKind::Confirmation { .. } => EmailType::Confirmation,
                MailKind::AddressConfirmation { .. } => EmailType::AddressConfirmation,
                MailKind::Reminder { .. } => EmailType::Reminder,
                MailKind::Change { .. } => EmailType::Change,
                MailKind::Cancellation { .. } => EmailType::Cancellation,
                MailKind::PasswordReset { .. } => EmailType::PasswordReset,
                MailKind::Webhook { .. } => EmailType::Webhook,
            },
            status,
            created_at: mail.written_at,
            attempts: mail.tries,
            last_attempt_at: mail.tried_at,
            next_attempt_at,
            error: mail.fault.clone(),
        }
    }

    fn explanation(&self, has_server: bool) -> String {
        let (id, error) = (self.id, self.error.as_deref().unwrap_or("no reason is known"));
        match (self.status, self.next_attempt_at) {
            (EmailStatus::Sent, _) => "The mail server has accepted it.".to_owned(),
            (EmailStatus::Failed, _) => {
                format!("Delivery failed: {error}. POST /api/outbox/retry with `mail_ids` [\"{id}\"] tries again.")
            }
            (EmailStatus::Waiting, _) if !has_server => {
                "Not sent, because no mail server is configured (`mail.smtp`).".to_owned()
            }
            (EmailStatus::Waiting, Some(at)) if self.error.is_some() => {
                format!("Not sent yet: {error}. The next attempt is at {at}.")
            }
            (EmailStatus::Waiting, _) => "It is about to be sent.".to_owned(),
        }
    }
}

/// An email with its content.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct OutboxEntry {
    #[serde(flatten)]
    email: EmailView,
    /// The delivery state as a sentence.
    explanation: String,
    /// The email's content, without personal links and telephone codes; `null` if its meeting or webhook no longer exists.
    mail: Option<EmailContent>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct EmailContent {
    from: String,
    to: String,
    reply_to: Option<String>,
    subject: String,
    text: String,
    html: String,
    /// The iCalendar attachment.
    calendar: Option<String>,
}

impl OutboxEntry {
    /// Builds the outbox entry for an email. `address` is the base URL for its links.
    pub(super) fn new(app: &App, state: &State, mail: &Mail, address: &str) -> Self {
        let mut email = EmailView::new(mail);
        // While the mail server rejects all mail, show its error for every waiting email.
        if let Some(pause) = state.mail_pause().filter(|pause| email.next_attempt_at.is_some_and(|at| pause.until > at))
        {
            (email.next_attempt_at, email.error) = (Some(pause.until), Some(pause.fault.clone()));
        }
        let (sender, telephone_numbers) = (&app.settings.sender, &app.settings.telephone_numbers);
        let mail = Writer { address, sender, tokens: &app.tokens, codes: &app.codes, telephone_numbers }
            .letter_for_outbox(state, mail)
            .map(|letter| {
                let RenderedEmail { to, reply_to, subject, text, html, calendar } = letter;
                let calendar = calendar.map(|(_, text)| text);
                EmailContent { from: sender.clone(), to, reply_to, subject, text, html, calendar }
            });
        Self { explanation: email.explanation(app.settings.sends_mails), email, mail }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct QueuedEmails {
    /// The number of selected emails.
    pub(crate) queued: u32,
}
