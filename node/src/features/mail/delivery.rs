//! Delivers messages to the mail server one at a time, reusing the connection.

use std::time::Duration;

use lettre::transport::smtp::client::AsyncSmtpConnection;
use lettre::transport::smtp::commands::{Data, Mail, Rcpt, Rset};
use lettre::transport::smtp::extension::{Extension, MailParameter};
use lettre::{Address, Message};
use tokio::time::timeout;

use super::address::is_ascii;
use super::refusal::{Refusal, Stage, within};
use super::server::MailServer;

/// How long to wait for a reply (RFC 5321 §4.5.3.2).
const REPLY_TIMEOUT: Duration = Duration::from_mins(5);

/// How long to wait for the reply to a complete message. Giving up earlier risks duplicates, because the server may
/// still accept it.
const ACCEPT_TIMEOUT: Duration = Duration::from_mins(10);

/// How long to wait while closing the connection. No email depends on it.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// Why the mail server did not accept a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Failure {
    Refused(Refusal),
    /// The recipient's address is not ASCII, and the server does not support SMTPUTF8.
    NoUnicode,
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

/// The connection to the mail server.
pub(super) struct Delivery {
    server: MailServer,
    /// Open while there are emails to send.
    connection: Option<AsyncSmtpConnection>,
}

impl Delivery {
    pub(super) const fn new(server: MailServer) -> Self {
        Self { server, connection: None }
    }

    /// Sends a message to its only recipient.
    pub(super) async fn send(&mut self, message: &Message) -> Result<(), Failure> {
        if let Some(connection) = self.connection.take() {
            match self.send_over(connection, message).await {
                // Retry on a new connection: servers limit a connection's age and its number of emails.
                Err(Failure::Refused(refusal)) if refusal.stage == Stage::Sender => self.close().await,
                result => return result,
            }
        }
        let connection = self.server.connect().await?;
        self.send_over(connection, message).await
    }

    /// Sends a message over a connection, and keeps the connection open if it can be reused.
    async fn send_over(&mut self, mut connection: AsyncSmtpConnection, message: &Message) -> Result<(), Failure> {
        let result = converse(&mut connection, message).await;
        let is_usable = match &result {
            Err(Failure::Refused(refusal)) => {
                let reset = within(REPLY_TIMEOUT, refusal.stage, connection.command(Rset));
                !refusal.closes_connection() && reset.await.is_ok()
            }
            Ok(()) | Err(Failure::NoUnicode) => true,
        };
        self.connection = is_usable.then_some(connection);
        result
    }

    pub(super) async fn close(&mut self) {
        if let Some(mut connection) = self.connection.take() {
            // If this fails, the server notices the closed connection anyway.
            let _ = timeout(CLOSE_TIMEOUT, connection.quit()).await;
        }
    }
}

async fn converse(connection: &mut AsyncSmtpConnection, message: &Message) -> Result<(), Failure> {
    let envelope = message.envelope();
    let needs_unicode = envelope.to().iter().chain(envelope.from()).any(|address: &Address| !is_ascii(address));
    let parameters = if needs_unicode { vec![MailParameter::SmtpUtfEight] } else { Vec::new() };
    if needs_unicode && !connection.server_info().supports_feature(Extension::SmtpUtfEight) {
        return Err(Failure::NoUnicode);
    }
    let sender = Mail::new(envelope.from().cloned(), parameters);
    within(REPLY_TIMEOUT, Stage::Sender, connection.command(sender)).await?;
    for recipient in envelope.to() {
        let recipient = Rcpt::new(recipient.clone(), Vec::new());
        within(REPLY_TIMEOUT, Stage::Recipient, connection.command(recipient)).await?;
    }
    within(REPLY_TIMEOUT, Stage::Message, connection.command(Data)).await?;
    within(ACCEPT_TIMEOUT, Stage::Message, connection.message(&message.formatted())).await?;
    Ok(())
}
