//! The media endpoint: datagrams and an ordered, reliable stream between nodes.
//!
//! A node connects to the peers it needs ([`MediaLink::set_peers`] lists them) and accepts connections from other
//! members. A link is closed when neither side needs it. There is one connection per pair of nodes (see `peer`), and
//! more for the video of a busy link (see `flows`). What is sent when is decided by [`plenary_media::relay::Link`].
//!
//! **Invariant:** sending never waits. When too many datagrams are queued, some are dropped. A full queue of reliable
//! frames closes the link, because after a skipped frame the two relays would disagree about their state.

mod dial;
mod driver;
mod flows;
mod peer;
mod pump;
mod sender;
mod stats;
mod wire;

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use parking_lot::Mutex;
use plenary_directory::model::NodeId;
use quinn::{Connection, ConnectionError, Endpoint, TransportConfig, VarInt};
use tokio::sync::{mpsc, watch};

pub use self::stats::LinkStats;

use self::dial::{Arrival, Dialler};
use self::peer::{LinkTask, Peer};
use self::sender::LinkSender;
use super::LinkError;
use super::accept::{Accepted, Acceptor, REMOVED};
use super::identity::Identity;
use super::refusal::RefusalCounts;
use super::roster::Roster;
use super::scope::Scope;
use super::socket;
use super::tls::{self, Alpn};

/// The socket buffer size, as large as kernels usually grant. It holds a 50 ms burst at 1 Gbit/s, but not at 25 Gbit/s.
const SOCKET_BUFFER: usize = 8 << 20;
/// How long closing the endpoint waits for acknowledgements.
const CLOSE_GRACE: Duration = Duration::from_millis(500);

/// Receives the data from the media links. Called from the endpoint's tasks, so it must not block.
///
/// For each peer, calls of `up` and `down` alternate, and the other methods are only called in between.
pub trait MediaSink: Send + Sync + 'static {
    /// The link is up. The peer has no state from an earlier connection.
    fn up(&self, peer: NodeId);
    /// The link is down.
    fn down(&self, peer: NodeId, reason: DownReason);
    /// The link's round-trip time has changed considerably. Until the first call, it is negligible.
    fn round_trip(&self, peer: NodeId, round_trip: Duration);
    /// A batch of datagrams arrived. Datagrams may be lost or reordered.
    fn datagrams(&self, peer: NodeId, payloads: Vec<Bytes>);
    /// A reliable frame arrived, in order. Return false if there is no capacity now, and the call will be repeated.
    fn reliable(&self, peer: NodeId, payload: &Bytes) -> bool;
}

/// Why a link went down.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum DownReason {
    /// Nothing arrived from the peer for a second.
    Lost,
    /// The peer's process was restarted.
    Restarted,
    /// One side closed its endpoint.
    Closed,
    /// Neither side needs the link.
    NotWanted,
    /// Another connection between the same nodes replaced it.
    Replaced,
    /// The queue of reliable frames was full.
    QueueFull,
    /// One side violated the protocol.
    Malformed,
}

impl DownReason {
    const ALL: [Self; 7] =
        [Self::Lost, Self::Restarted, Self::Closed, Self::NotWanted, Self::Replaced, Self::QueueFull, Self::Malformed];

    /// The reason as it appears in logs.
    #[must_use]
    pub const fn label(self) -> &'static str {
        match self {
            Self::Lost => "lost",
            Self::Restarted => "restarted",
            Self::Closed => "closed",
            Self::NotWanted => "not_wanted",
            Self::Replaced => "replaced",
            Self::QueueFull => "queue_full",
            Self::Malformed => "malformed",
        }
    }

    /// The reason as a QUIC application error code.
    const fn code(self) -> u32 {
        self as u32
    }

    fn of(error: &ConnectionError) -> Self {
        match error {
            ConnectionError::TimedOut => Self::Lost,
            ConnectionError::Reset => Self::Restarted,
            ConnectionError::ApplicationClosed(close) => Self::ALL
                .into_iter()
                .find(|reason| VarInt::from_u32(reason.code()) == close.error_code)
                .unwrap_or(Self::Closed),
            ConnectionError::LocallyClosed | ConnectionError::ConnectionClosed(_) => Self::Closed,
            ConnectionError::TransportError(_) | ConnectionError::VersionMismatch | ConnectionError::CidsExhausted => {
                Self::Malformed
            }
        }
    }
}

/// Why a link did not accept a frame or datagram. The caller drops it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// There is no link to that node at the moment.
    #[error("no link to the node")]
    NoLink,
    /// The queue is full. If the frame was reliable, the link is also closed.
    #[error("the link's queue is full")]
    Full,
    /// The payload is larger than 64 KiB.
    #[error("larger than 64 KiB")]
    TooLarge,
}

/// The media endpoint of this node.
pub struct MediaLink {
    shared: Arc<Shared>,
    acceptor: Acceptor,
    socket: OwnedFd,
}

struct Shared {
    transport: Arc<TransportConfig>,
    dialler: Arc<Dialler>,
    sink: Arc<dyn MediaSink>,
    scope: Scope,
    peers: ArcSwap<BTreeMap<NodeId, Arc<Peer>>>,
    /// Locked while a peer is added.
    adding: Mutex<()>,
}

impl MediaLink {
    /// Opens the endpoint at `address` (port 0 picks a free port) and starts to accept. Must be called within a tokio
    /// runtime.
    ///
    /// # Errors
    /// When the socket can't be bound or the identity is unusable.
    pub fn bind(
        address: SocketAddr,
        identity: Arc<Identity>,
        sink: Arc<dyn MediaSink>,
        roster: Roster,
    ) -> Result<Self, LinkError> {
        let transport = socket::media_transport(pump::MAX_STREAMS);
        let server = tls::media_server(&identity)?;
        let client = ArcSwap::from_pointee(socket::client(tls::client(&identity, Alpn::Media)?, &transport));
        let (endpoint, socket) = socket::open(&identity, Alpn::Media, address, SOCKET_BUFFER, server, &transport)?;
        let addresses = Arc::clone(roster.addresses());
        let acceptor = Acceptor::new("media", identity.cluster(), roster);
        let refusals = Arc::clone(&acceptor.refusals);
        let dialler = Arc::new(Dialler { endpoint: endpoint.clone(), client, identity, refusals, addresses });
        let shared = Arc::new(Shared {
            transport,
            dialler,
            sink,
            scope: Scope::new(),
            peers: ArcSwap::default(),
            adding: Mutex::new(()),
        });
        shared.scope.spawn_loop(Arc::clone(&shared).accept(acceptor.clone(), endpoint));
        Ok(Self { shared, acceptor, socket })
    }

    #[must_use]
    pub fn local_address(&self) -> Option<SocketAddr> {
        self.shared.dialler.endpoint.local_addr().ok()
    }

    /// Sets the links that this node needs, with their addresses. Other links stay open while the peer needs them.
    pub fn set_peers(&self, desired: &BTreeMap<NodeId, SocketAddr>) {
        for node in desired.keys().filter(|node| **node != self.shared.dialler.identity.node()) {
            self.shared.peer(*node);
        }
        for peer in self.shared.peers.load().values() {
            let address = desired.get(&peer.node).copied();
            peer.desired.send_if_modified(|current| std::mem::replace(current, address) != address);
        }
    }

    /// Limits what this node sends to another one, in bit/s. Speech is sent in any case.
    pub fn set_cap(&self, node: NodeId, bits_per_second: Option<u64>) {
        *self.shared.peer(node).cap.lock() = bits_per_second;
    }

    /// Whether this node needs a link to another one.
    pub(crate) fn needs(&self, node: NodeId) -> bool {
        self.shared.peers.load().get(&node).is_some_and(|peer| peer.desired.borrow().is_some())
    }

    /// Checks that a link to a node could be opened, without opening one. The error says why not.
    pub(crate) async fn probe(&self, node: NodeId, address: SocketAddr) -> Result<(), String> {
        self.shared.dialler.probe(node, address).await
    }

    /// The connections of the links that are up.
    pub(super) fn connections(&self) -> Vec<Connection> {
        let peers = self.shared.peers.load();
        peers.values().filter_map(|peer| peer.sender.load_full()).flat_map(|sender| sender.connections()).collect()
    }

    /// Closes the link to a removed node, even if the link is needed. That node's next handshake is refused.
    pub fn disconnect(&self, node: NodeId) {
        let peers = self.shared.peers.load();
        let Some(peer) = peers.get(&node) else { return };
        peer.desired.send_replace(None);
        if let Some(sender) = &*peer.sender.load() {
            sender.connection.close(REMOVED, b"this node was removed from the cluster");
        }
    }

    /// Presents the current certificate of the identity from now on. Open links stay open: replacing a connection would
    /// disturb the media, and a link only lives as long as the rooms that need it.
    ///
    /// # Errors
    /// When the identity is unusable. Nothing changes then.
    pub fn reload(&self) -> Result<(), LinkError> {
        let Shared { transport, dialler, .. } = &*self.shared;
        let server = socket::server(tls::media_server(&dialler.identity)?, transport);
        let client = socket::client(tls::client(&dialler.identity, Alpn::Media)?, transport);
        dialler.endpoint.set_server_config(Some(server));
        dialler.client.store(Arc::new(client));
        Ok(())
    }

    /// Sends datagrams, which may be lost. Batches are cheaper than single datagrams. Never waits.
    ///
    /// # Errors
    /// [`SendError`] when the link did not accept the batch. A batch is never accepted in part.
    pub fn send_datagrams(&self, to: NodeId, payloads: Vec<Bytes>) -> Result<(), SendError> {
        let bytes = payloads.iter().map(Bytes::len).sum();
        self.with_sender(to, payloads.len(), bytes, |sender, _| sender.send_datagrams(payloads))
    }

    /// Sends a frame that arrives in order while the link stays up. Never waits. When the queue is full, the link is
    /// closed and opened again.
    ///
    /// # Errors
    /// [`SendError`] when the link did not accept it.
    pub fn send_reliable(&self, to: NodeId, payload: Bytes) -> Result<(), SendError> {
        self.with_sender(to, 1, payload.len(), |sender, peer| sender.send_reliable(payload, &peer.counters))
    }

    /// The statistics of all links that this node has had or needed, by peer.
    #[must_use]
    pub fn stats(&self) -> Vec<LinkStats> {
        self.shared.peers.load().values().map(|peer| peer.stats()).collect()
    }

    /// The datagrams that did not fit into the socket's receive buffer.
    pub(crate) fn socket_drops(&self) -> u64 {
        crate::socket_drops::count(&self.socket)
    }

    /// The number of refused peers, by reason.
    #[must_use]
    pub fn refusals(&self) -> RefusalCounts {
        self.acceptor.refusals.counts()
    }

    /// Closes all links and the endpoint. Waits at most half a second for acknowledgements.
    pub async fn close(&self) {
        self.shared.scope.close(CLOSE_GRACE).await;
        let endpoint = &self.shared.dialler.endpoint;
        endpoint.close(VarInt::from_u32(DownReason::Closed.code()), b"closed");
        // Peers that do not acknowledge the close will time out.
        let _ = tokio::time::timeout(CLOSE_GRACE, endpoint.wait_idle()).await;
    }

    /// Calls `send` with the link's sender. On failure, counts `count` datagrams or frames and `bytes` bytes as
    /// dropped.
    fn with_sender(
        &self,
        to: NodeId,
        count: usize,
        bytes: usize,
        send: impl FnOnce(&LinkSender, &Peer) -> Result<(), SendError>,
    ) -> Result<(), SendError> {
        let peers = self.shared.peers.load();
        let Some(peer) = peers.get(&to) else { return Err(SendError::NoLink) };
        let sent = match &*peer.sender.load() {
            Some(sender) => send(sender, peer),
            None => Err(SendError::NoLink),
        };
        sent.inspect_err(|_| peer.counters.dropped.add_many(count, bytes))
    }
}

impl fmt::Debug for MediaLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MediaLink").field("address", &self.local_address()).finish_non_exhaustive()
    }
}

impl Drop for MediaLink {
    fn drop(&mut self) {
        self.shared.scope.end();
        self.shared.dialler.endpoint.close(VarInt::from_u32(DownReason::Closed.code()), b"closed");
    }
}

impl Shared {
    async fn accept(self: Arc<Self>, acceptor: Acceptor, endpoint: Endpoint) {
        while let Some((incoming, permit)) = acceptor.next(&endpoint).await {
            let (shared, acceptor) = (Arc::clone(&self), acceptor.clone());
            self.scope.spawn_loop(async move {
                let accepted = acceptor.admit(incoming).await;
                // Joining nodes can't get here, because this endpoint does not offer their protocol.
                let Some(Accepted::Member(connection, from)) = accepted else { return };
                match dial::accept(connection).await {
                    // Check again, since the node may have been removed while the streams were being opened.
                    Ok(arrival) if acceptor.is_member(from.node) => shared.hand_over(from.node, arrival),
                    Ok(Arrival::Link(dial::Established { connection, .. }) | Arrival::Flow(connection)) => {
                        connection.close(REMOVED, b"this node was removed from the cluster");
                    }
                    Err(reason) => tracing::debug!(peer = %from.node, reason, "could not establish a media link"),
                }
                drop(permit);
            });
        }
    }

    fn hand_over(self: &Arc<Self>, from: NodeId, arrival: Arrival) {
        if from == self.dialler.identity.node() {
            return;
        }
        // When the queue is full, dropping the handle closes the connection, and the peer connects again.
        if self.peer(from).incoming.try_send(arrival).is_err() {
            tracing::debug!(peer = %from, "dropped a media connection: too many connections from the peer are queued");
        }
    }

    /// Returns the state of a peer, and starts the peer's task on first use.
    fn peer(self: &Arc<Self>, node: NodeId) -> Arc<Peer> {
        if let Some(peer) = self.peers.load().get(&node) {
            return Arc::clone(peer);
        }
        let _adding = self.adding.lock();
        let mut peers = BTreeMap::clone(&self.peers.load());
        if let Some(peer) = peers.get(&node) {
            return Arc::clone(peer);
        }
        let (incoming, queue) = mpsc::channel(peer::INCOMING_QUEUE);
        let peer = Arc::new(Peer {
            node,
            sender: None.into(),
            counters: stats::Counters::default(),
            earlier: Mutex::default(),
            cap: Mutex::default(),
            desired: watch::Sender::new(None),
            incoming,
        });
        let task = LinkTask::new(Arc::clone(&self.dialler), Arc::clone(&self.sink), Arc::clone(&peer), queue);
        self.scope.spawn_work(task.run(self.scope.closing()));
        peers.insert(node, Arc::clone(&peer));
        self.peers.store(Arc::new(peers));
        peer
    }
}

#[cfg(test)]
mod tests;
