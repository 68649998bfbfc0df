//! The control endpoint: requests and responses between nodes, and join requests.
//!
//! Forwarded client requests and stored objects use separate connections ([`streams`]).
//!
//! Each request uses its own bidirectional stream. Each side opens a connection for its own requests, so a pair of
//! nodes has up to two connections. Connections are stored by node id: the handshake proves the identity, while the
//! address may change.
//!
//! **Invariant:** a peer that is down or hangs affects only the calls to it.

mod ask;
mod dial;
mod pinned;
mod probe;
mod streams;
mod watchdog;
mod wire;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use plenary_api::ports::peers::PeerStream;
use plenary_cluster::raft::{Rpc, RpcError};
use plenary_directory::model::NodeId;
use quinn::{Connection, Endpoint, RecvStream, SendStream, VarInt};
use serde::Serialize;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, watch};
use tokio::time::Instant;

pub use self::dial::Silence;
use self::dial::{Dialler, Target};
use self::streams::StreamConnections;
pub use self::streams::StreamKind;
use self::watchdog::Watchdog;
pub(crate) use self::wire::{WireError, read_answer, read_body, write_answer, write_body};
use super::accept::{Accepted, Acceptor, REMOVED};
use super::enroll::{self, EnrollError, EnrollReply, EnrollRequest, JoinLimits};
use super::identity::Identity;
use super::refusal::RefusalCounts;
use super::roster::Roster;
use super::scope::Scope;
use super::tls::Alpn;
use super::{LinkError, race, request_tag, socket, tls};

/// The maximum number of concurrent requests from one peer.
const MAX_STREAMS: u16 = 256;
/// The maximum number of requests handled concurrently, over all peers. Further requests wait, except the
/// directory's.
const MAX_CONCURRENT_REQUESTS: usize = 512;
/// Socket buffer size: enough for a burst of log entries to several peers.
const SOCKET_BUFFER: usize = 2 << 20;
/// How long closing the endpoint waits for responses in progress.
const CLOSE_GRACE: Duration = Duration::from_millis(500);
/// The timeout for receiving a whole request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Handles the requests that arrive at the control endpoint.
pub trait Handler: Send + Sync + 'static {
    /// Handles a request of another node. The caller receives an error as [`RpcError::Refused`].
    fn handle(&self, from: NodeId, request: Bytes) -> BoxFuture<'_, Result<Bytes, String>>;

    /// Admits a joining node whose token is valid and has not expired: marks the token as used and assigns a node id.
    fn enroll(&self, request: EnrollRequest) -> BoxFuture<'_, Result<EnrollReply, EnrollError>>;

    /// The responder for queries with the bootstrap secret, if this node has one.
    fn bootstrap_responder(&self) -> Option<&super::bootstrap::Responder> {
        None
    }

    /// Serves a stream that another node has opened.
    fn serve_stream(&self, kind: StreamKind, stream: PeerStream) -> BoxFuture<'_, ()>;
}

/// The connection to another node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct PeerStats {
    pub node: NodeId,
    /// The address of the open connection; `None` if there is none.
    pub address: Option<SocketAddr>,
    /// Smoothed round-trip time in microseconds, kept up to date by keep-alives; `None` without an open connection.
    pub rtt_micros: Option<u64>,
    /// Set while no connection can be opened.
    pub silence: Option<Silence>,
}

/// The control endpoint of this node.
///
/// It is opened before its request handler exists, because the handler itself needs the endpoint.
/// [`ControlLink::serve`] sets the handler.
#[derive(Debug)]
pub struct ControlLink {
    identity: Arc<Identity>,
    dialler: Arc<Dialler>,
    socket: OwnedFd,
    acceptor: Acceptor,
    targets: Mutex<BTreeMap<NodeId, Arc<Target>>>,
    client_streams: StreamConnections,
    object_streams: StreamConnections,
    turn_streams: StreamConnections,
    live_streams: StreamConnections,
    accepted: Arc<IncomingConnections>,
    /// Removed nodes. This node no longer sends requests to them.
    removed_nodes: Mutex<BTreeSet<NodeId>>,
    /// The origin of the timestamps in probes.
    started: Instant,
}

/// The connections that other nodes opened. They are closed when their node is removed.
#[derive(Debug, Default)]
struct IncomingConnections(Mutex<Vec<(NodeId, Connection)>>);

impl IncomingConnections {
    /// The source addresses of a node's connections. A node also listens on them, since it uses a single socket.
    fn addresses(&self, node: NodeId) -> Vec<SocketAddr> {
        let open = |connection: &Connection| connection.close_reason().is_none();
        let all = self.0.lock();
        all.iter()
            .filter(|(of, connection)| *of == node && open(connection))
            .map(|(_, one)| race::remote(one))
            .collect()
    }

    fn record(&self, node: NodeId, connection: &Connection) {
        let mut all = self.0.lock();
        all.retain(|(_, connection)| connection.close_reason().is_none());
        all.push((node, connection.clone()));
    }

    fn close(&self, node: NodeId) {
        let all = self.0.lock();
        for (_, connection) in all.iter().filter(|(of, _)| *of == node) {
            connection.close(REMOVED, REMOVED_REASON);
        }
    }
}

/// The close reason that a removed node receives.
const REMOVED_REASON: &[u8] = b"this node was removed from the cluster";

impl ControlLink {
    /// Opens the endpoint at `address` (port 0 for any free one). Must be called within a tokio runtime.
    ///
    /// # Errors
    /// When the socket can't be bound or the identity is unusable.
    pub fn bind(address: SocketAddr, identity: Arc<Identity>, roster: Roster) -> Result<Self, LinkError> {
        let transport = socket::control_transport(MAX_STREAMS);
        let server = tls::control_server(&identity)?;
        let client = ArcSwap::from_pointee(socket::client(tls::client(&identity, Alpn::Control)?, &transport));
        let (endpoint, socket) = socket::open(&identity, Alpn::Control, address, SOCKET_BUFFER, server, &transport)?;
        let (addresses, accepted) = (Arc::clone(roster.addresses()), Arc::default());
        let acceptor = Acceptor::new("control", identity.cluster(), roster);
        let refusals = Arc::clone(&acceptor.refusals);
        let (scope, removal_reason) = (Arc::new(Scope::new()), watch::Sender::new(None));
        let known = Arc::clone(&accepted);
        let dialler =
            Arc::new(Dialler { endpoint, client, refusals, scope, removal_reason, addresses, accepted: known });
        let client_streams = StreamConnections::new(&identity, &dialler, StreamKind::Client)?;
        let object_streams = StreamConnections::new(&identity, &dialler, StreamKind::Object)?;
        let turn_streams = StreamConnections::new(&identity, &dialler, StreamKind::Turn)?;
        let live_streams = StreamConnections::new(&identity, &dialler, StreamKind::Live)?;
        let (targets, removed_nodes) = (Mutex::default(), Mutex::default());
        let started = Instant::now();
        Ok(Self {
            identity,
            dialler,
            socket,
            acceptor,
            targets,
            client_streams,
            object_streams,
            turn_streams,
            live_streams,
            accepted,
            removed_nodes,
            started,
        })
    }

    /// The datagrams that did not fit into the socket's receive buffer.
    pub(crate) fn socket_drops(&self) -> u64 {
        crate::socket_drops::count(&self.socket)
    }

    #[must_use]
    pub fn local_address(&self) -> Option<SocketAddr> {
        self.dialler.endpoint.local_addr().ok()
    }

    /// Starts to handle requests. Until then, peers that connect wait in their handshake.
    ///
    /// The directory's requests are handled on the link's threads, and all others in the caller's runtime. While that
    /// runtime hangs, probes get no response.
    pub fn serve(&self, handler: Arc<dyn Handler>) {
        let server = Arc::new(Server {
            identity: Arc::clone(&self.identity),
            handler,
            handler_runtime: Handle::current(),
            watchdog: Watchdog::new(Handle::current()),
            request_permits: Semaphore::new(MAX_CONCURRENT_REQUESTS),
            join_limits: JoinLimits::default(),
            scope: Arc::clone(&self.dialler.scope),
            accepted: Arc::clone(&self.accepted),
        });
        let (acceptor, endpoint) = (self.acceptor.clone(), self.dialler.endpoint.clone());
        self.dialler.scope.spawn_loop(server.accept(acceptor, endpoint));
    }

    /// The statistics of the nodes that this node has called so far, by id.
    #[must_use]
    pub fn peers(&self) -> Vec<PeerStats> {
        let stats = |target: &Arc<Target>| {
            let current = target.current();
            let rtt = |connection: &Connection| u64::try_from(connection.rtt().as_micros()).unwrap_or(u64::MAX);
            PeerStats {
                node: target.node(),
                address: current.as_ref().map(|(_, connection)| race::remote(connection)),
                rtt_micros: current.as_ref().map(|(_, connection)| rtt(connection)),
                silence: target.silence(),
            }
        };
        self.targets.lock().values().map(stats).collect()
    }

    /// The source addresses of a node's open connections.
    pub(crate) fn seen_at(&self, node: NodeId) -> Vec<SocketAddr> {
        self.accepted.addresses(node)
    }

    /// The connections with other nodes, in both directions. Some may be closed already.
    pub(super) fn connections(&self) -> Vec<Connection> {
        let mut all: Vec<Connection> = self.accepted.0.lock().iter().map(|(_, one)| one.clone()).collect();
        for targets in [
            &self.targets,
            &self.client_streams.targets,
            &self.object_streams.targets,
            &self.turn_streams.targets,
            &self.live_streams.targets,
        ] {
            all.extend(targets.lock().values().filter_map(|target| Some(target.current()?.1)));
        }
        all
    }

    /// Closes all connections with a removed node and refuses further calls to it.
    pub fn disconnect(&self, node: NodeId) {
        self.removed_nodes.lock().insert(node);
        let target = self.targets.lock().remove(&node);
        if let Some((_, connection)) = target.and_then(|target| target.current()) {
            connection.close(REMOVED, REMOVED_REASON);
        }
        self.client_streams.disconnect(node);
        self.object_streams.disconnect(node);
        self.turn_streams.disconnect(node);
        self.live_streams.disconnect(node);
        self.accepted.close(node);
    }

    /// Resolves when another node reports that this node was removed from the cluster. Returns the reported reason.
    pub async fn removal_reason(&self) -> String {
        let mut removal_reason = self.dialler.removal_reason.subscribe();
        let reported = removal_reason.wait_for(Option::is_some).await;
        match reported.ok().and_then(|reason| reason.clone()) {
            Some(reason) => reason,
            // The endpoint was closed, so no reason will ever arrive.
            None => std::future::pending().await,
        }
    }

    /// Uses the identity's current certificate from now on. Open connections keep working until they are replaced, one
    /// at a time.
    ///
    /// # Errors
    /// When the identity is unusable. Nothing changes then.
    pub fn reload(&self) -> Result<(), LinkError> {
        let transport = socket::control_transport(MAX_STREAMS);
        let server = socket::server(tls::control_server(&self.identity)?, &transport);
        let client = socket::client(tls::client(&self.identity, Alpn::Control)?, &transport);
        self.dialler.endpoint.set_server_config(Some(server));
        self.dialler.client.store(Arc::new(client));
        self.client_streams.reload(&self.identity)?;
        self.object_streams.reload(&self.identity)?;
        self.turn_streams.reload(&self.identity)?;
        self.live_streams.reload(&self.identity)?;
        let targets: Vec<Arc<Target>> = self.targets.lock().values().cloned().collect();
        let dialler = Arc::clone(&self.dialler);
        self.dialler.scope.spawn_loop(async move {
            for target in targets {
                target.renew(&dialler).await;
            }
        });
        Ok(())
    }

    /// The number of refused peers, by reason.
    #[must_use]
    pub fn refusals(&self) -> RefusalCounts {
        self.acceptor.refusals.counts()
    }

    /// Stops accepting, waits up to half a second for responses in progress, then closes all connections.
    pub async fn close(&self) {
        self.dialler.scope.close(CLOSE_GRACE).await;
        self.dialler.endpoint.close(VarInt::from_u32(0), b"closing");
        // Peers that do not acknowledge the close will time out.
        let _ = tokio::time::timeout(CLOSE_GRACE, self.dialler.endpoint.wait_idle()).await;
    }

    fn target(&self, node: NodeId) -> Arc<Target> {
        let mut targets = self.targets.lock();
        let new = || Arc::new(Target::new(node, self.identity.server_name(node)));
        Arc::clone(targets.entry(node).or_insert_with(new))
    }
}

impl Drop for ControlLink {
    fn drop(&mut self) {
        self.dialler.scope.end();
        self.dialler.endpoint.close(VarInt::from_u32(0), b"closing");
    }
}

impl Rpc for ControlLink {
    fn call(
        &self,
        target: NodeId,
        address: SocketAddr,
        request: Bytes,
        deadline: Duration,
    ) -> BoxFuture<'_, Result<Bytes, RpcError>> {
        let until = Instant::now() + deadline;
        Box::pin(async move {
            let unreachable = |reason: String| RpcError::Unreachable { target, reason };
            if self.removed_nodes.lock().contains(&target) {
                return Err(unreachable("the node was removed from the cluster".to_owned()));
            }
            if request.len() > wire::MAX_BODY {
                return Err(unreachable(format!("the request is larger than {} bytes", wire::MAX_BODY)));
            }
            let peer = self.target(target);
            let dial = peer.connect(&self.dialler, address);
            let connection = match tokio::time::timeout_at(until, dial).await {
                Ok(connected) => connected.map_err(unreachable)?,
                Err(_) => return Err(unreachable("timed out while connecting".to_owned())),
            };
            let (send, recv) = match tokio::time::timeout_at(until, connection.open_bi()).await {
                Ok(opened) => opened.map_err(|error| {
                    self.dialler.record_close(&error);
                    unreachable(error.to_string())
                })?,
                Err(_) => return Err(unreachable("too many requests to that node are in progress".to_owned())),
            };
            match tokio::time::timeout_at(until, exchange(send, recv, request)).await {
                Ok(Ok(response)) => response.map_err(|reason| RpcError::Refused { target, reason }),
                // Report a timeout, since the peer may have handled the request before the connection broke.
                Ok(Err(_)) | Err(_) => {
                    connection.close_reason().iter().for_each(|error| self.dialler.record_close(error));
                    Err(RpcError::Timeout { target })
                }
            }
        })
    }

    fn round_trip(&self, target: NodeId) -> Option<Duration> {
        let (_, connection) = self.targets.lock().get(&target)?.current()?;
        Some(connection.rtt())
    }

    fn probe(&self, target: NodeId, address: SocketAddr, deadline: Duration) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            if self.removed_nodes.lock().contains(&target) {
                return false;
            }
            let peer = self.target(target);
            let probed = async {
                let Ok(connection) = peer.connect(&self.dialler, address).await else { return false };
                probe::ask(&connection, self.started, deadline).await
            };
            tokio::time::timeout(deadline, probed).await.unwrap_or(false)
        })
    }
}

async fn exchange(
    mut send: SendStream,
    mut recv: RecvStream,
    request: Bytes,
) -> Result<Result<Bytes, String>, WireError> {
    // A handler may respond before it has read the whole request, so prefer its response to a write error.
    let (written, response) = tokio::join!(write_body(&mut send, request), read_answer(&mut recv));
    if response.is_err() {
        written?;
    }
    response
}

/// Handles incoming connections.
struct Server {
    identity: Arc<Identity>,
    handler: Arc<dyn Handler>,
    handler_runtime: Handle,
    watchdog: Watchdog,
    request_permits: Semaphore,
    join_limits: JoinLimits,
    scope: Arc<Scope>,
    accepted: Arc<IncomingConnections>,
}

impl Server {
    async fn accept(self: Arc<Self>, acceptor: Acceptor, endpoint: Endpoint) {
        while let Some((incoming, permit)) = acceptor.next(&endpoint).await {
            let (server, acceptor) = (Arc::clone(&self), acceptor.clone());
            self.scope.spawn_loop(async move {
                let accepted = acceptor.admit(incoming).await;
                drop(permit);
                match accepted {
                    Some(Accepted::Member(connection, peer)) => server.handle_member(connection, peer.node).await,
                    Some(Accepted::JoiningNode(connection)) => server.handle_join(connection),
                    None => {}
                }
            });
        }
    }

    async fn handle_member(self: Arc<Self>, connection: Connection, from: NodeId) {
        if let Some(kind) = StreamKind::of(&connection) {
            return self.handle_streams(kind, connection, from).await;
        }
        self.accepted.record(from, &connection);
        // The loop ends with the connection. The peer reconnects if it needs to.
        loop {
            let (send, recv) = tokio::select! {
                opened = connection.accept_bi() => match opened {
                    Ok(streams) => streams,
                    Err(_) => return,
                },
                datagram = connection.read_datagram() => match datagram {
                    Ok(datagram) => {
                        if self.watchdog.sees_progress() {
                            probe::respond(&connection, datagram);
                        }
                        continue;
                    }
                    Err(_) => return,
                },
            };
            self.scope.spawn_work(Arc::clone(&self).handle_request(from, send, recv));
        }
    }

    async fn handle_request(self: Arc<Self>, from: NodeId, send: SendStream, mut recv: RecvStream) {
        let reading = tokio::time::timeout(REQUEST_TIMEOUT, read_body(&mut recv, wire::MAX_BODY));
        match reading.await.unwrap_or(Err(WireError::CutOff)) {
            Ok(request) if request_tag::is_for_directory(&request) => self.respond(from, request, send).await,
            Ok(request) => {
                let server = Arc::clone(&self);
                self.scope.spawn_work_on(&self.handler_runtime, async move {
                    let _permit = server.request_permits.acquire().await;
                    server.respond(from, request, send).await;
                });
            }
            Err(error @ WireError::TooLong { .. }) => tracing::warn!(peer = %from, %error, "request refused"),
            Err(error) => tracing::debug!(peer = %from, %error, "could not read a request"),
        }
    }

    async fn respond(&self, from: NodeId, request: Bytes, mut send: SendStream) {
        match write_answer(&mut send, self.handler.handle(from, request).await).await {
            // Wait for the acknowledgement: closing the connection earlier would discard the response.
            Ok(()) => drop(send.stopped().await),
            Err(error) => tracing::debug!(peer = %from, %error, "could not respond to a request"),
        }
    }

    fn handle_join(self: Arc<Self>, connection: Connection) {
        connection.set_max_concurrent_bi_streams(VarInt::from_u32(1));
        connection.set_receive_window(VarInt::from_u32(64 << 10));
        let server = Arc::clone(&self);
        self.scope.spawn_work(async move {
            enroll::admit(&server.join_limits, &server.identity, server.handler.as_ref(), &connection).await;
        });
    }
}

#[cfg(test)]
mod tests;
