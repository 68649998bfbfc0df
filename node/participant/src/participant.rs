//! The participant API for tests: a handle for a task that drives a [`crate::Peer`].

use std::io;
use std::time::Duration;

use plenary_protocol::{Interest, ProtocolError, Request, SourceName};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::clock;
use crate::driver::{Driver, DriverCommand, Progress};
use crate::error_text::error_text;
use crate::link::{Link, media_socket};
use crate::mover::Mover;
use crate::options::Options;
use crate::peer::{Command, Peer, PeerError, PeerOptions};
use crate::report::{Ended, Report};
use crate::rest::{RestError, Ticket};
use crate::signalling::{Signalling, SignallingError};
use crate::socket::MediaSocket;
use crate::source::Speech;
use crate::turn::Allocation;

/// The capacity of the command queue. A caller waits when it is full.
const COMMAND_CAPACITY: usize = 64;

/// The timeout for leaving, and for requesting a report.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// A participant in a meeting. Dropping it closes all connections without notice, like [`Participant::abort`].
#[derive(Debug)]
pub struct Participant {
    publisher: u64,
    id: String,
    commands: mpsc::Sender<DriverCommand>,
    progress: watch::Receiver<Progress>,
    task: JoinSet<()>,
}

/// Why joining failed.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// Requesting a room token failed.
    #[error("joining by REST failed")]
    Rest(#[from] RestError),
    /// Opening the signalling connection failed.
    #[error("connecting for signalling failed")]
    Signalling(#[from] SignallingError),
    /// Opening the media socket failed.
    #[error("opening a socket for media failed")]
    Socket(#[from] io::Error),
    /// The socket has an unusable address.
    #[error(transparent)]
    Address(#[from] PeerError),
    /// The node rejected the join or the first offer.
    #[error("refused with {:?}", .0.code)]
    Rejected(#[source] ProtocolError),
    /// The participant ended before it had joined.
    #[error("ended while joining: {0:?}")]
    Ended(Ended),
    /// Joining timed out.
    #[error("not joined within {0:?}")]
    TimedOut(Duration),
}

/// A condition did not hold before the deadline.
#[derive(Debug, thiserror::Error)]
#[error("not within {deadline:?}; ended: {:?}", .report.ended)]
pub struct WaitError {
    /// The deadline.
    pub deadline: Duration,
    /// The latest report.
    pub report: Box<Report>,
}

impl Participant {
    /// Joins a meeting with REST, signalling and an offer. Returns when the node has answered the offer; the media
    /// connection may take a few more round trips ([`Report::connected`]).
    ///
    /// # Errors
    ///
    /// [`JoinError`] names the step that failed.
    pub async fn join(options: Options) -> Result<Self, JoinError> {
        let deadline = options.deadline;
        let joining = async {
            let ticket = Ticket::request(&options).await?;
            Self::join_with(options, ticket).await
        };
        timeout(deadline, joining).await.map_err(|_| JoinError::TimedOut(deadline))?
    }

    /// Joins with an existing ticket, which may be invalid on purpose. Follows a redirect to another node.
    ///
    /// # Errors
    ///
    /// [`JoinError`] names the step that failed.
    pub async fn join_with(options: Options, ticket: Ticket) -> Result<Self, JoinError> {
        let to = match Self::join_at(&options.base_url, options.clone(), ticket.clone(), true).await {
            Err(JoinError::Rejected(ProtocolError { to: Some(to), .. })) => to,
            decided => return decided,
        };
        if let Some(url) = to.url {
            match Self::join_at(&url, options.clone(), ticket.clone(), false).await {
                Ok(joined) => return Ok(joined),
                Err(error) => tracing::debug!(error = error_text(&error), "not taken by the other node"),
            }
        }
        Self::join_at(&options.base_url, options.clone(), ticket, false).await
    }

    async fn join_at(url: &str, options: Options, ticket: Ticket, redirect: bool) -> Result<Self, JoinError> {
        let signalling = Signalling::connect(url).await?;
        let socket = match &options.turn {
            Some(server) => MediaSocket::Turn(Allocation::open(server).await?),
            None => media_socket(url, options.local_ip).await?.into(),
        };
        let publisher = options.publisher;
        let peer_options = PeerOptions {
            publisher,
            epoch: clock::epoch(),
            local: socket.local_addr()?,
            meeting: options.meeting,
            token: ticket.token,
            sources: options.sources,
            publish: options.publish,
            video: options.video,
            clip: options.clip,
            speech: options.speech,
            pool: options.pool,
            interest: options.interest,
            resume: None,
            redirect,
        };
        let peer = Peer::new(clock::now(), peer_options)?;
        let (commands, driver_commands) = mpsc::channel(COMMAND_CAPACITY);
        let (driver_progress, progress) = watch::channel(Progress::default());
        let mover = options.resumes.then(|| Mover::new(options.base_url, options.local_ip, options.warm, publisher));
        let driver = Driver::new(Link::new(peer, signalling, socket), mover, driver_commands, driver_progress);
        let mut task = JoinSet::new();
        task.spawn(driver.run());
        let mut participant = Self { publisher, id: ticket.participant, commands, progress, task };
        participant.joined(options.deadline).await?;
        Ok(participant)
    }

    /// The seed that identifies this participant in the packets that it sends.
    #[must_use]
    pub const fn publisher(&self) -> u64 {
        self.publisher
    }

    #[must_use]
    pub fn id(&self) -> &str {
        &self.id
    }

    /// Returns the current report, or the last one if the participant has ended.
    pub async fn report(&self) -> Report {
        let (reply, answer) = oneshot::channel();
        let asked = async {
            self.commands.send(DriverCommand::Report(reply)).await.ok()?;
            answer.await.ok()
        };
        match timeout(REQUEST_TIMEOUT, asked).await.ok().flatten() {
            Some(report) => report,
            None => self.last_report().unwrap_or_else(|| self.lost_report()),
        }
    }

    /// Waits until `condition` holds, and returns the report for which it does.
    ///
    /// # Errors
    ///
    /// [`WaitError`] with the latest report when the condition does not hold before the deadline.
    pub async fn wait_for(&self, condition: impl Fn(&Report) -> bool, deadline: Duration) -> Result<Report, WaitError> {
        let mut progress = self.progress.clone();
        let waiting = async {
            loop {
                let report = self.report().await;
                if condition(&report) {
                    return Some(report);
                }
                if report.ended.is_some() {
                    return None;
                }
                // An error means that the task has ended, which the next report shows.
                let _ = progress.changed().await;
            }
        };
        match timeout(deadline, waiting).await.ok().flatten() {
            Some(report) => Ok(report),
            None => Err(WaitError { deadline, report: Box::new(self.report().await) }),
        }
    }

    /// Mutes or unmutes a source.
    pub async fn set_muted(&self, source: SourceName, muted: bool) {
        self.command(Command::SetMuted { source, muted }).await;
    }

    /// Publishes exactly these sources.
    pub async fn publish(&self, sources: impl Into<Vec<SourceName>>) {
        self.command(Command::Publish(sources.into())).await;
    }

    /// Sets the tracks to subscribe to.
    pub async fn set_interest(&self, interest: Interest) {
        self.command(Command::SetInterest(interest)).await;
    }

    /// Sets when the participant talks.
    pub async fn set_speech(&self, speech: Speech) {
        self.command(Command::SetSpeech(speech)).await;
    }

    /// Sends any request. An error reply is added to [`Report::errors`].
    pub async fn request(&self, request: Request) {
        self.command(Command::Request(request)).await;
    }

    /// Resets the measurements of gaps, freezes and delays.
    pub async fn measure(&self) {
        self.command(Command::Measure).await;
    }

    /// Leaves the meeting and closes the media connection. Returns the last report.
    pub async fn leave(mut self) -> Report {
        self.command(Command::Leave).await;
        if timeout(REQUEST_TIMEOUT, self.ended()).await.is_err() {
            tracing::warn!("the node did not answer the leave request");
        }
        let report = self.report().await;
        self.task.shutdown().await;
        report
    }

    /// Closes all connections without notice. Returns the last report.
    pub async fn abort(mut self) -> Report {
        let mut report = self.report().await;
        self.task.shutdown().await;
        report.ended.get_or_insert(Ended::Aborted);
        report
    }

    /// Sends a command. After the participant has ended, commands are ignored; the report says why it ended.
    async fn command(&self, command: Command) {
        if self.commands.send(DriverCommand::Command(command)).await.is_err() {
            tracing::debug!("command ignored, the participant has ended");
        }
    }

    async fn joined(&mut self, deadline: Duration) -> Result<(), JoinError> {
        let joined = self.progress.wait_for(|progress| progress.joined || progress.ended.is_some());
        match timeout(deadline, joined).await {
            Err(_) => return Err(JoinError::TimedOut(deadline)),
            Ok(Err(_)) => return Err(JoinError::Ended(Ended::Aborted)),
            Ok(Ok(_)) => {}
        }
        match self.last_report().and_then(|report| report.ended) {
            None => Ok(()),
            Some(Ended::Rejected(error)) => Err(JoinError::Rejected(error)),
            Some(
                ended @ (Ended::Left
                | Ended::Aborted
                | Ended::Closed(_)
                | Ended::SignallingLost { .. }
                | Ended::Misunderstood { .. }),
            ) => Err(JoinError::Ended(ended)),
        }
    }

    async fn ended(&mut self) {
        // An error means that the task has ended, too.
        let _ = self.progress.wait_for(|progress| progress.ended.is_some()).await;
    }

    fn last_report(&self) -> Option<Report> {
        self.progress.borrow().ended.as_deref().cloned()
    }

    /// The report for a task that ended without one.
    fn lost_report(&self) -> Report {
        Report { publisher: self.publisher, ended: Some(Ended::Aborted), ..Report::default() }
    }
}

#[cfg(test)]
mod tests;
