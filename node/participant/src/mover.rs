//! Continues a participant's session on another node, as the client library does.
//!
//! ```text
//!  joined ─► a standby connection to the first standby node (`standby.rs`)
//!  standby pushes `move` ─┐
//!  own node pushes `move` ┤
//!  connection lost ───────┼─► a new session, first over that connection ─► accepted, has media ─► replaces the old one
//!  1 s of silence ────────┘   (the old session stays open until then)
//! ```

mod refusal;
mod standby;

use std::net::IpAddr;
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use plenary_protocol::Request;
use tokio::net::UdpSocket;
use tokio::time::sleep_until;

use self::refusal::{Refusal, pause};
use self::standby::{Ready, Standby, StandbyEvent};
use crate::clock;
use crate::link::{DATAGRAM, Link, LinkEvent, SILENCE, SignallingLost, media_socket};
use crate::peer::QUIET_TIMEOUT;
use crate::report::Ended;
use crate::signalling::Signalling;

/// The timeout for the ping that probes a silent node.
const PROBE_TIMEOUT: Duration = Duration::from_millis(500);

/// After this long without a frame, a forwarded connection is pinged. Media does not show whether its entry node works.
const ENTRY_SILENCE: Duration = Duration::from_secs(2);
const ENTRY_TIMEOUT: Duration = Duration::from_secs(5);

/// The time in which a node must accept a connection, and in which a new session must have a media connection. After
/// that, the next node is tried.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const MEDIA_TIMEOUT: Duration = Duration::from_secs(4);

/// How many nodes are tried while the current session still works. Its node will request the move again later.
const MOVE_ATTEMPTS: usize = 4;

/// How long the participant keeps trying to move. By then, the cluster has removed it from the meeting.
const GIVE_UP_AFTER: Duration = Duration::from_secs(30);

/// Both connections of a new session.
type Opened = (Signalling, UdpSocket);

/// Moves a participant to another node.
pub(crate) struct Mover {
    local_ip: Option<IpAddr>,
    standby: Standby,
    /// When the node was last pinged.
    probed_at: Option<Instant>,
    /// When a forwarded connection was last pinged.
    entry_probed_at: Option<Instant>,
    attempt: Option<Attempt>,
}

/// A move that is in progress.
struct Attempt {
    began: Instant,
    /// The number of nodes tried so far.
    tried: usize,
    /// The target node, if the current node named one in its move request.
    to: Option<String>,
    /// The deadline for the node that is being tried.
    until: Instant,
    /// Whether to resume with the ticket. Once a node has refused the ticket, the room token is used instead.
    has_ticket: bool,
    /// Whether the new session has taken over sending from the old one.
    has_sources: bool,
    stage: Stage,
}

impl Attempt {
    fn new(now: Instant, to: Option<String>) -> Self {
        Self { began: now, tried: 0, to, until: now, has_ticket: true, has_sources: false, stage: Stage::Waiting }
    }

    /// Records that the new session has a media connection, and gives it some time to receive media.
    fn handle_connected(&mut self, now: Instant) {
        self.until = self.until.max(now + QUIET_TIMEOUT * 2);
    }

    /// Hands the sources to the new session as soon as other participants would receive its media, or immediately if
    /// the old session has failed.
    fn hand_over_sources(&mut self, old: &mut Link) {
        let Stage::Joining(link) = &mut self.stage else { return };
        let is_connected = link.peer.connected_at().is_some();
        if is_connected && !self.has_sources && (link.peer.is_registered() || !old.works()) {
            link.peer.take_sources(&mut old.peer);
            self.has_sources = true;
        }
    }

    /// Lets the old session send again.
    fn return_sources(&mut self, old: &mut Link) {
        if let Stage::Joining(link) = &mut self.stage
            && std::mem::take(&mut self.has_sources)
        {
            old.peer.take_sources(&mut link.peer);
        }
    }

    fn is_late(&self) -> bool {
        clock::now().saturating_duration_since(self.began) > GIVE_UP_AFTER
    }
}

enum Stage {
    Connecting(BoxFuture<'static, Option<Opened>>),
    Joining(Box<Link>),
    Waiting,
}

/// The event that woke the mover.
pub(crate) enum MoverEvent {
    Standby(StandbyEvent),
    Connected(Option<Opened>),
    Link(LinkEvent),
    Time,
}

impl Mover {
    /// Creates a mover. With `is_warm`, the standby also connects media. `number` must differ between participants.
    pub(crate) fn new(base_url: String, local_ip: Option<IpAddr>, is_warm: bool, number: u64) -> Self {
        let standby = Standby::new(base_url, local_ip, is_warm, number);
        Self { local_ip, standby, probed_at: None, entry_probed_at: None, attempt: None }
    }

    /// Whether the participant has the data that it needs to resume its session on another node.
    pub(crate) const fn is_prepared(&self) -> bool {
        self.standby.resumption().is_some()
    }

    /// Whether the standby media connection is ready.
    pub(crate) fn has_warm_standby(&self) -> bool {
        self.standby.is_ready_and_warm()
    }

    /// Whether a session that ended for this reason can continue elsewhere.
    pub(crate) fn can_continue(&self, ended: &Ended) -> bool {
        let is_late = self.attempt.as_ref().is_some_and(Attempt::is_late);
        let is_lost = match ended {
            Ended::Closed(close) => close.rejoin,
            Ended::SignallingLost { .. } => true,
            Ended::Left | Ended::Aborted | Ended::Rejected(_) | Ended::Misunderstood { .. } => false,
        };
        is_lost && !is_late && self.is_prepared()
    }

    pub(crate) async fn wait(&mut self, latest: Instant) -> MoverEvent {
        let due = self.attempt.as_ref().map_or_else(|| self.standby.retry_at(), |attempt| Some(attempt.until));
        let due = due.map_or(latest, |due| due.min(latest));
        tokio::select! {
            event = self.standby.wait(latest) => MoverEvent::Standby(event),
            event = wait_for_attempt(&mut self.attempt, latest) => event,
            () = sleep_until(due.into()) => MoverEvent::Time,
        }
    }

    /// Handles an event. `link` is the participant's current session, which a new one may replace.
    pub(crate) async fn handle(&mut self, event: MoverEvent, link: &mut Link, buffer: &mut [u8; DATAGRAM]) {
        match event {
            MoverEvent::Standby(event) => {
                if self.standby.handle(event, link, buffer).await && self.attempt.is_none() {
                    self.begin(link, None).await;
                }
            }
            MoverEvent::Connected(Some((signalling, socket))) => self.join(signalling, socket, link).await,
            MoverEvent::Connected(None) => self.fail(link),
            MoverEvent::Link(event) => self.handle_link(event, link, buffer).await,
            MoverEvent::Time => {}
        }
        self.update(link, buffer).await;
    }

    /// Decides whether to move, and keeps the standby connection up to date.
    pub(crate) async fn update(&mut self, link: &mut Link, buffer: &mut [u8; DATAGRAM]) {
        let now = clock::now();
        let is_lost = link.peer.ended().map_or_else(|| link.signalling.is_none(), |ended| self.can_continue(ended));
        if self.attempt.is_none() && (is_lost || self.is_entry_silent(now, link)) {
            let serving = link.serving_url().cloned();
            self.begin(link, serving).await;
        }
        if self.attempt.is_none()
            && self.is_prepared()
            && let Some((_, to)) = link.peer.take_requested_move()
        {
            self.begin(link, to.and_then(|node| node.url)).await;
        }
        if link.signalling.is_none()
            && link.peer.ended().is_none()
            && self.attempt.as_ref().is_none_or(Attempt::is_late)
        {
            link.lose(SignallingLost { detail: "no node accepted the session in time".to_owned() });
        }
        if self.attempt.is_none() && self.is_silent(now, link, buffer) {
            self.begin(link, None).await;
        }
        if let Some(attempt) = &mut self.attempt
            && attempt.until <= now
        {
            match attempt.stage {
                Stage::Waiting => self.connect(link).await,
                Stage::Connecting(_) | Stage::Joining(_) => self.fail(link),
            }
        }
        if self.attempt.is_none() {
            self.standby.update(now, link).await;
        }
    }

    /// Whether the node that forwards the signalling has stopped doing so.
    fn is_entry_silent(&mut self, now: Instant, link: &mut Link) -> bool {
        if now.saturating_duration_since(link.signalled_at) < ENTRY_SILENCE || link.serving_url().is_none() {
            self.entry_probed_at = None;
            return false;
        }
        let probed_at = *self.entry_probed_at.get_or_insert_with(|| {
            link.input(crate::peer::Input::Command(crate::peer::Command::Request(Request::Ping)));
            now
        });
        now.saturating_duration_since(probed_at) >= ENTRY_TIMEOUT
    }

    /// Whether the node has stopped responding. Reads pending datagrams first, since this process may have been slow.
    fn is_silent(&mut self, now: Instant, link: &mut Link, buffer: &mut [u8; DATAGRAM]) -> bool {
        if link.peer.silence(now) < SILENCE || link.peer.connected_at().is_none() {
            self.probed_at = None;
            return false;
        }
        link.receive_datagrams(buffer);
        if link.peer.silence(now) < SILENCE {
            return false;
        }
        let Some(probed_at) = self.probed_at else {
            self.probed_at = Some(now);
            link.input(crate::peer::Input::Command(crate::peer::Command::Request(Request::Ping)));
            return false;
        };
        now.saturating_duration_since(probed_at) >= PROBE_TIMEOUT
    }

    /// Begins a move, first to the node at `url` if there is one.
    async fn begin(&mut self, old: &mut Link, url: Option<String>) {
        if !self.is_prepared() {
            return;
        }
        tracing::debug!("continuing the session on another node");
        self.attempt = Some(Attempt::new(clock::now(), url));
        self.connect(old).await;
    }

    /// Connects to the next node, using the standby connection for the first attempt.
    async fn connect(&mut self, old: &mut Link) {
        let Some(attempt) = &mut self.attempt else { return };
        let next = self.standby.url(attempt.tried);
        let url = attempt.to.take().unwrap_or_else(|| next.clone());
        let signalling = match self.standby.take().filter(|_| attempt.tried == 0 && url == next) {
            Some(Ready::Warm(mut link)) => {
                link.peer.take_over(clock::now(), &old.peer);
                return self.start(link, old).await;
            }
            Some(Ready::Cold(signalling)) => Some(signalling),
            None => None,
        };
        let local_ip = self.local_ip;
        attempt.until = clock::now() + CONNECT_TIMEOUT;
        attempt.stage = Stage::Connecting(Box::pin(async move {
            let signalling = match signalling {
                Some(signalling) => signalling,
                None => Signalling::connect(&url).await.ok()?,
            };
            Some((signalling, media_socket(&url, local_ip).await.ok()?))
        }));
    }

    /// Handles a failed attempt.
    fn fail(&mut self, old: &mut Link) {
        let nodes = self.standby.resumption().map_or(1, |resumption| resumption.standbys.len());
        let Some(attempt) = &mut self.attempt else { return };
        attempt.return_sources(old);
        attempt.tried += 1;
        (attempt.stage, attempt.until) = (Stage::Waiting, clock::now() + pause(attempt.tried, nodes));
        if attempt.tried >= MOVE_ATTEMPTS && old.works() {
            self.attempt = None;
        }
    }

    /// Joins through the new connection.
    async fn join(&mut self, signalling: Signalling, socket: UdpSocket, old: &mut Link) {
        let local = socket.local_addr();
        let Some(attempt) = &mut self.attempt else { return };
        let successor = |local| old.peer.successor(clock::now(), local, attempt.has_ticket).ok().flatten();
        let Some(peer) = local.ok().and_then(successor) else { return self.fail(old) };
        self.start(Box::new(Link::new(peer, signalling, socket)), old).await;
    }

    /// Sends the requests of the new session.
    async fn start(&mut self, mut link: Box<Link>, old: &mut Link) {
        if link.carry_out().await.is_err() {
            return self.fail(old);
        }
        if let Some(attempt) = &mut self.attempt {
            (attempt.stage, attempt.until) = (Stage::Joining(link), clock::now() + MEDIA_TIMEOUT);
            attempt.hand_over_sources(old);
        }
    }

    /// Handles an event of the new session, which replaces the old one as soon as it is in the meeting and has media.
    async fn handle_link(&mut self, event: LinkEvent, old: &mut Link, buffer: &mut [u8; DATAGRAM]) {
        let Some(attempt) = &mut self.attempt else { return };
        let Stage::Joining(link) = &mut attempt.stage else { return };
        let was_connected = link.peer.connected_at().is_some();
        let is_lost = link.handle(event, buffer).await.is_err();
        let now = clock::now();
        let connects = !was_connected && link.peer.connected_at().is_some();
        let can_replace = link.peer.can_replace(&old.peer, now);
        if let Some(refusal) = link.peer.ended().map(Refusal::of) {
            return match refusal {
                Refusal::InvalidTicket if attempt.has_ticket => {
                    attempt.has_ticket = false;
                    self.fail(old);
                }
                Refusal::ByNode => self.fail(old),
                // The node that requested the move may keep running after all, so stay on it.
                Refusal::InvalidTicket | Refusal::ByCluster if old.works() => {
                    attempt.return_sources(old);
                    self.attempt = None;
                }
                Refusal::InvalidTicket | Refusal::ByCluster | Refusal::Final => self.finish(old),
            };
        }
        if is_lost {
            return self.fail(old);
        }
        attempt.hand_over_sources(old);
        if can_replace {
            self.finish(old);
        } else if connects {
            attempt.handle_connected(now);
        }
    }

    /// Replaces the old session with the new one. Dropping the old one closes its connections.
    fn finish(&mut self, old: &mut Link) {
        if let Some(Attempt { stage: Stage::Joining(mut link), began, has_sources, .. }) = self.attempt.take() {
            if !has_sources {
                link.peer.take_sources(&mut old.peer);
            }
            link.peer.continue_report(&old.peer, began);
            *old = *link;
            self.probed_at = None;
        }
    }
}

async fn wait_for_attempt(attempt: &mut Option<Attempt>, latest: Instant) -> MoverEvent {
    match attempt.as_mut().map(|attempt| &mut attempt.stage) {
        Some(Stage::Connecting(connecting)) => MoverEvent::Connected(connecting.await),
        Some(Stage::Joining(link)) => MoverEvent::Link(link.wait(latest).await),
        Some(Stage::Waiting) | None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_that_connects_late_still_has_time_to_receive_something() {
        let start = clock::now();
        let mut attempt = Attempt { until: start + MEDIA_TIMEOUT, ..Attempt::new(start, None) };
        attempt.handle_connected(start);
        assert_eq!(attempt.until, start + MEDIA_TIMEOUT);
        let connected_at = start + MEDIA_TIMEOUT - Duration::from_millis(1);
        attempt.handle_connected(connected_at);
        assert!(attempt.until > connected_at + QUIET_TIMEOUT);
    }
}
