//! Streams to other nodes, for forwarding client requests and TURN clients, and for copying stored objects.
//!
//! Each kind of stream uses separate connections. Some streams stay open as long as their client does, and they must
//! not delay requests between nodes or use up the stream limit. No single stream can fill a connection's flow control
//! window, so a client that stops reading does not block others.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use plenary_api::ports::peers::PeerStream;
use plenary_directory::model::NodeId;
use quinn::{ClientConfig, Connection, TransportConfig, VarInt};
use tokio::sync::watch;

use super::dial::{Dialler, Target};
use super::{ControlLink, REMOVED_REASON, Server};
use crate::link::accept::REMOVED;
use crate::link::identity::Identity;
use crate::link::pki::PkiError;
use crate::link::socket;
use crate::link::tls::{self, Alpn};

/// The maximum number of streams per peer. It equals the default limit of clients per node.
const MAX_STREAMS: VarInt = VarInt::from_u32(20_000);

/// The purpose of a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StreamKind {
    /// A client request that one node forwards to another.
    Client,
    /// The content of a stored object.
    Object,
    /// The datagrams between a TURN client and a media worker of another node.
    Turn,
    /// A request to the encoder of live streams, mostly for a segment.
    Live,
}

impl StreamKind {
    const fn alpn(self) -> Alpn {
        match self {
            Self::Client => Alpn::Streams,
            Self::Object => Alpn::Objects,
            Self::Turn => Alpn::Turn,
            Self::Live => Alpn::Live,
        }
    }

    fn transport(self) -> Arc<TransportConfig> {
        match self {
            Self::Client => socket::client_transport(),
            // Video needs the larger window of objects.
            Self::Object | Self::Turn | Self::Live => socket::object_transport(),
        }
    }

    /// The kind of a connection's streams; `None` for a connection that carries requests.
    pub(super) fn of(connection: &Connection) -> Option<Self> {
        match Alpn::of(connection) {
            Some(Alpn::Streams) => Some(Self::Client),
            Some(Alpn::Objects) => Some(Self::Object),
            Some(Alpn::Turn) => Some(Self::Turn),
            Some(Alpn::Live) => Some(Self::Live),
            Some(Alpn::Control | Alpn::Media | Alpn::Join) | None => None,
        }
    }
}

/// The connections for streams of one kind.
#[derive(Debug)]
pub(super) struct StreamConnections {
    kind: StreamKind,
    dialler: Arc<Dialler>,
    pub(super) targets: Mutex<BTreeMap<NodeId, Arc<Target>>>,
}

impl StreamConnections {
    /// Uses the endpoint of the control link.
    pub(super) fn new(identity: &Identity, control: &Dialler, kind: StreamKind) -> Result<Self, PkiError> {
        let dialler = Dialler {
            endpoint: control.endpoint.clone(),
            client: ArcSwap::from_pointee(client(identity, kind)?),
            refusals: Arc::clone(&control.refusals),
            scope: Arc::clone(&control.scope),
            removal_reason: watch::Sender::new(None),
            addresses: Arc::clone(&control.addresses),
            accepted: Arc::clone(&control.accepted),
        };
        Ok(Self { kind, dialler: Arc::new(dialler), targets: Mutex::default() })
    }

    /// Closes the connection to a removed node.
    pub(super) fn disconnect(&self, node: NodeId) {
        let target = self.targets.lock().remove(&node);
        if let Some((_, connection)) = target.and_then(|target| target.current()) {
            connection.close(REMOVED, REMOVED_REASON);
        }
    }

    /// Presents the identity's current certificate on new connections.
    pub(super) fn reload(&self, identity: &Identity) -> Result<(), PkiError> {
        self.dialler.client.store(Arc::new(client(identity, self.kind)?));
        Ok(())
    }
}

fn client(identity: &Identity, kind: StreamKind) -> Result<ClientConfig, PkiError> {
    Ok(socket::client(tls::client(identity, kind.alpn())?, &kind.transport()))
}

impl ControlLink {
    /// Opens a stream to the node at `address`, or returns why that is not possible yet.
    pub(crate) async fn open_stream(
        &self,
        kind: StreamKind,
        node: NodeId,
        address: SocketAddr,
    ) -> Result<PeerStream, String> {
        if self.removed_nodes.lock().contains(&node) {
            return Err("the node was removed from the cluster".to_owned());
        }
        let connections = match kind {
            StreamKind::Client => &self.client_streams,
            StreamKind::Object => &self.object_streams,
            StreamKind::Turn => &self.turn_streams,
            StreamKind::Live => &self.live_streams,
        };
        let target = {
            let mut targets = connections.targets.lock();
            let new = || Arc::new(Target::new(node, self.identity.server_name(node)));
            Arc::clone(targets.entry(node).or_insert_with(new))
        };
        let connection = target.connect(&connections.dialler, address).await?;
        let (send, recv) = connection.open_bi().await.map_err(|error| error.to_string())?;
        Ok(Box::new(tokio::io::join(recv, send)))
    }
}

impl Server {
    /// Serves the streams that a peer opens.
    pub(super) async fn handle_streams(self: Arc<Self>, kind: StreamKind, connection: Connection, from: NodeId) {
        self.accepted.record(from, &connection);
        connection.set_max_concurrent_bi_streams(MAX_STREAMS);
        while let Ok((send, recv)) = connection.accept_bi().await {
            let server = Arc::clone(&self);
            self.scope.spawn_work_on(&self.handler_runtime, async move {
                server.handler.serve_stream(kind, Box::new(tokio::io::join(recv, send))).await;
            });
        }
    }
}
