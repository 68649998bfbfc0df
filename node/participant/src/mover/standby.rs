//! The connection to the standby node. It is idle until the participant continues its session there.
//!
//! A cold standby is a signalling connection. A warm one also has an idle media connection.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use plenary_protocol::{Push, Reply, Request, RequestFrame, Resumption, ServerFrame, VERSION};
use tokio::net::UdpSocket;
use tokio::time::timeout;

use super::CONNECT_TIMEOUT;
use crate::clock;
use crate::error_text::error_text;
use crate::link::{DATAGRAM, Link, LinkEvent, media_socket};
use crate::marker::mix;
use crate::report::Ended;
use crate::signalling::{Received, Signalling, SignallingError};

/// How long to wait before the connection is opened again.
const RETRY: Duration = Duration::from_secs(1);

/// The maximum jitter for a warm standby, in microseconds. After a node fails, the remaining nodes should not have to
/// connect all of its clients and standbys simultaneously.
const SPREAD_MICROS: u64 = 2_000_000;

/// How long a participant uses a cold standby after a node has refused a warm one.
const COLD_TIME: Duration = Duration::from_secs(30);

pub(super) struct Standby {
    /// The URL that the participant joined through; used for nodes that have no URL of their own.
    base_url: String,
    local_ip: Option<IpAddr>,
    is_warm: bool,
    /// How long to wait before the connection is opened again.
    pause: Duration,
    cold_until: Instant,
    /// The resumption data that the connection was opened with.
    resumption: Option<Resumption>,
    connection: Connection,
}

enum Connection {
    None { retry_at: Instant },
    Connecting(BoxFuture<'static, Result<Connected, SignallingError>>),
    Cold(Signalling),
    Warm(Box<Link>),
}

/// A new connection, and the socket for media if the standby is warm.
type Connected = (Signalling, Option<UdpSocket>);

/// An open standby connection, over which a session can continue.
pub(super) enum Ready {
    Cold(Signalling),
    Warm(Box<Link>),
}

pub(crate) enum StandbyEvent {
    Connected(Result<Connected, SignallingError>),
    Cold(Result<Received, SignallingError>),
    Warm(LinkEvent),
}

impl Standby {
    /// Creates an unconnected standby. `number` seeds the retry jitter, so it must differ between participants.
    pub(super) fn new(base_url: String, local_ip: Option<IpAddr>, is_warm: bool, number: u64) -> Self {
        let now = clock::now();
        let connection = Connection::None { retry_at: now };
        let mut seed = number;
        let pause = if is_warm { RETRY + Duration::from_micros(mix(&mut seed) % SPREAD_MICROS) } else { RETRY };
        Self { base_url, local_ip, is_warm, pause, cold_until: now, resumption: None, connection }
    }

    pub(super) const fn resumption(&self) -> Option<&Resumption> {
        self.resumption.as_ref()
    }

    pub(super) fn is_ready_and_warm(&self) -> bool {
        matches!(&self.connection, Connection::Warm(link) if link.peer.connected_at().is_some())
    }

    /// The URL of the node to try after `tried` failed attempts. The first attempt goes to this standby's node.
    pub(super) fn url(&self, tried: usize) -> String {
        let standbys = self.resumption.as_ref().map_or(&[][..], |resumption| &resumption.standbys);
        // A participant that has joined over HTTPS must not send its ticket unencrypted.
        let is_usable = |url: &&String| url.starts_with("https:") || !self.base_url.starts_with("https:");
        let preferred = self.resumption.iter().flat_map(|resumption| &resumption.preferred);
        let mut urls: Vec<&String> =
            preferred.chain(standbys).filter_map(|node| node.url.as_ref()).filter(is_usable).collect();
        urls.dedup();
        if urls.is_empty() { self.base_url.clone() } else { urls[tried % urls.len()].clone() }
    }

    /// When [`Self::update`] has to be called, if there is no connection.
    pub(super) const fn retry_at(&self) -> Option<Instant> {
        match self.connection {
            Connection::None { retry_at } => Some(retry_at),
            Connection::Connecting(_) | Connection::Cold(_) | Connection::Warm(_) => None,
        }
    }

    /// Hands over the connection, if there is one.
    pub(super) fn take(&mut self) -> Option<Ready> {
        match std::mem::replace(&mut self.connection, Connection::None { retry_at: clock::now() + self.pause }) {
            Connection::Cold(signalling) => Some(Ready::Cold(signalling)),
            Connection::Warm(link) => Some(Ready::Warm(link)),
            Connection::None { .. } | Connection::Connecting(_) => None,
        }
    }

    pub(super) async fn wait(&mut self, latest: Instant) -> StandbyEvent {
        match &mut self.connection {
            Connection::None { .. } => std::future::pending().await,
            Connection::Connecting(connecting) => StandbyEvent::Connected(connecting.await),
            Connection::Cold(signalling) => StandbyEvent::Cold(signalling.receive().await),
            Connection::Warm(link) => StandbyEvent::Warm(link.wait(latest).await),
        }
    }

    /// Handles an event. Returns whether the node asks to continue the session there.
    pub(super) async fn handle(&mut self, event: StandbyEvent, session: &Link, buffer: &mut [u8; DATAGRAM]) -> bool {
        match event {
            StandbyEvent::Connected(Ok((signalling, socket))) => self.stand_by(signalling, socket, session).await,
            StandbyEvent::Connected(Err(problem)) => {
                tracing::debug!(problem = error_text(&problem), "no standby connection");
                self.retry();
            }
            StandbyEvent::Cold(received) => return self.handle_frame(received),
            StandbyEvent::Warm(event) => return self.handle_link(event, buffer).await,
        }
        false
    }

    fn handle_frame(&mut self, received: Result<Received, SignallingError>) -> bool {
        match received {
            Ok(Received::Frame(frame)) => match *frame {
                ServerFrame::Push(push) => return matches!(push.push, Push::Move { .. }),
                ServerFrame::Reply(reply) if matches!(reply.reply, Reply::Error(_)) => self.retry(),
                ServerFrame::Reply(_) => {}
            },
            Ok(Received::Unknown(_)) => {}
            Ok(Received::Closed { .. }) | Err(_) => self.retry(),
        }
        false
    }

    async fn handle_link(&mut self, event: LinkEvent, buffer: &mut [u8; DATAGRAM]) -> bool {
        let Connection::Warm(link) = &mut self.connection else { return false };
        let is_lost = link.handle(event, buffer).await.is_err();
        let is_called = link.peer.take_requested_move().is_some();
        if let Some(Ended::Rejected(_) | Ended::Closed(_)) = link.peer.ended() {
            self.cold_until = clock::now() + COLD_TIME;
        }
        if is_lost || link.peer.ended().is_some() {
            self.retry();
        }
        is_called
    }

    /// Opens a connection for the current session, or sends the new ticket over the existing one.
    pub(super) async fn update(&mut self, now: Instant, session: &Link) {
        let Some(current) = session.peer.resumption() else { return self.retry() };
        if self.resumption.as_ref() != Some(current) {
            let first = |resumption: &Resumption| resumption.standbys.first().cloned();
            let is_same_node = self.resumption.as_ref().map(first) == Some(first(current));
            let is_first = self.resumption.replace(current.clone()).is_none();
            let planned = if let Connection::None { retry_at } = self.connection { retry_at } else { now + self.pause };
            let retry_at = if self.is_warm && !is_first { planned } else { now };
            match std::mem::replace(&mut self.connection, Connection::None { retry_at }) {
                Connection::Cold(signalling) if is_same_node => self.stand_by(signalling, None, session).await,
                Connection::Warm(mut link) if is_same_node => {
                    link.peer.stand_by(current.ticket.clone());
                    self.keep_warm(link).await;
                }
                Connection::Cold(_) | Connection::Warm(_) | Connection::Connecting(_) | Connection::None { .. } => {}
            }
        }
        let Connection::None { retry_at } = self.connection else { return };
        if retry_at > now {
            return;
        }
        if current.standbys.is_empty() {
            return self.retry();
        }
        let (url, local_ip, is_warm) = (self.url(0), self.local_ip, self.is_warm && self.cold_until <= now);
        self.connection = Connection::Connecting(Box::pin(async move {
            let signalling = Signalling::connect(&url).await?;
            Ok((signalling, if is_warm { media_socket(&url, local_ip).await.ok() } else { None }))
        }));
    }

    async fn stand_by(&mut self, mut signalling: Signalling, socket: Option<UdpSocket>, session: &Link) {
        let Some(resumption) = &self.resumption else { return self.retry() };
        if let Some(socket) = socket {
            let local = socket.local_addr().ok();
            let peer = local.and_then(|local| session.peer.standby(clock::now(), local).ok().flatten());
            let Some(peer) = peer else { return self.retry() };
            return self.keep_warm(Box::new(Link::new(peer, signalling, socket))).await;
        }
        let request = Request::StandBy { ticket: resumption.ticket.clone() };
        let frame = RequestFrame { v: VERSION, id: 1, request };
        match timeout(CONNECT_TIMEOUT, signalling.send(&frame)).await {
            Ok(Ok(())) => self.connection = Connection::Cold(signalling),
            Ok(Err(_)) | Err(_) => self.retry(),
        }
    }

    /// Sends the requests of a warm standby.
    async fn keep_warm(&mut self, mut link: Box<Link>) {
        match timeout(CONNECT_TIMEOUT, link.carry_out()).await {
            Ok(Ok(())) => self.connection = Connection::Warm(link),
            Ok(Err(_)) | Err(_) => self.retry(),
        }
    }

    fn retry(&mut self) {
        self.connection = Connection::None { retry_at: clock::now() + self.pause };
    }
}
