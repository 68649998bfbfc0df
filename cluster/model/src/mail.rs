//! Emails about meetings, accounts, and webhooks that have stopped working. Their text is generated when they are sent.

use std::sync::Arc;
use std::time::Duration;

use super::{InvitationId, MailId, Meeting, MeetingId, TenantId, Timestamp, UserId, WebhookId};

/// How long the link in an email that resets a password or confirms an address is valid, from [`Mail::written_at`].
pub const RESET_MAIL_LIFETIME: Duration = Duration::from_hours(1);

/// An email to one address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mail {
    pub id: MailId,
    pub tenant: TenantId,
    /// The meeting that the email is about. For other emails it is the nil UUID, because format 1 requires this
    /// field; see [`Self::about_meeting`].
    pub meeting: MeetingId,
    /// The recipient.
    pub address: String,
    pub kind: MailKind,
    /// When the email was added to the queue.
    pub written_at: Timestamp,
    pub status: MailStatus,
    /// The number of delivery attempts.
    pub tries: u32,
    /// The time of the last attempt.
    pub tried_at: Option<Timestamp>,
    /// Why the last attempt failed, if it did.
    pub fault: Option<String>,
    /// When the mail server first deferred this email. Delivery is abandoned a few days after this time.
    pub refused_since: Option<Timestamp>,
}

impl Mail {
    /// The sender: the inviting user for an invitation, or the meeting's creator for a change or cancellation. A
    /// user who confirms an address sends the email themselves.
    #[must_use]
    pub fn sender(&self) -> Option<&UserId> {
        match &self.kind {
            MailKind::Invitation { from, .. } | MailKind::AddressConfirmation { user: from } => Some(from),
            MailKind::Cancellation { meeting } | MailKind::Change { before: meeting } => Some(&meeting.creator),
            MailKind::AccountInvitation { .. }
            | MailKind::Reminder { .. }
            | MailKind::Confirmation { .. }
            | MailKind::Webhook { .. }
            | MailKind::PasswordReset { .. } => None,
        }
    }

    /// The meeting that the email is about, which may have been deleted.
    #[must_use]
    pub const fn about_meeting(&self) -> Option<MeetingId> {
        match self.kind {
            MailKind::Invitation { .. }
            | MailKind::Reminder { .. }
            | MailKind::Change { .. }
            | MailKind::Confirmation { .. }
            | MailKind::Cancellation { .. } => Some(self.meeting),
            MailKind::AccountInvitation { .. }
            | MailKind::AddressConfirmation { .. }
            | MailKind::Webhook { .. }
            | MailKind::PasswordReset { .. } => None,
        }
    }
}

/// A pause in sending, because the mail server currently rejects all email from this cluster, whatever the recipient.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MailPause {
    /// The time of the first refusal.
    pub since: Timestamp,
    /// The earliest time for the next attempt to send any email.
    pub until: Timestamp,
    /// The reason for the refusal.
    pub fault: String,
}

/// How many emails can be created within a day; 0 means no limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct MailQuota {
    pub per_user: u32,
    pub per_tenant: u32,
}

/// The number of emails that a user has triggered within a day.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MailCount {
    /// The start of the 24-hour period.
    pub since: Timestamp,
    pub count: u32,
}

/// The purpose of an email.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MailKind {
    /// Invites the recipient to a meeting.
    Invitation {
        /// The user who sent the invitation.
        from: UserId,
        /// A personal message; may be empty.
        message: Arc<str>,
    },
    /// Invites the recipient to create an account.
    AccountInvitation { invitation: InvitationId },
    /// Asks the recipient to confirm a registration for a meeting.
    Confirmation {
        /// The name that was entered. Anybody can have typed it, so it is only in the link's token, never in the text.
        name: String,
    },
    /// Announces that a meeting starts soon.
    Reminder { start: Timestamp },
    /// Announces that the time, place or title of a meeting has changed.
    Change {
        /// The meeting before the change.
        before: Arc<Meeting>,
    },
    /// Withdraws an invitation that was already sent.
    Cancellation {
        /// A copy of the meeting, which may have been deleted.
        meeting: Arc<Meeting>,
    },
    /// Has a link with which the owner of an account can set a new password.
    PasswordReset {
        user: UserId,
        /// The [`super::Account::password_revision`] of the password that the link replaces.
        password_revision: u64,
    },
    /// Has a link with which a user proves that the address from their identity provider is theirs.
    AddressConfirmation { user: UserId },
    /// Tells an administrator that a webhook has stopped working.
    Webhook { webhook: WebhookId, problem: WebhookProblem },
}

/// Why a webhook needs an administrator's attention.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WebhookProblem {
    /// The receiver is not accepting any events.
    Failing { since: Timestamp },
    /// The webhook was disabled, because its receiver responded that it is permanently gone.
    ReceiverGone,
    /// The webhook was disabled, because its creator's account was removed.
    CreatorRemoved,
}

/// The delivery status.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailStatus {
    /// Queued.
    Waiting {
        /// The earliest time for the next attempt.
        until: Timestamp,
    },
    /// Accepted by a mail server.
    Sent,
    /// Abandoned.
    Failed,
}
