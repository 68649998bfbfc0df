//! Sets up an outgoing or incoming media connection, up to the point where each side knows if the other needs it.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use plenary_directory::model::NodeId;
use quinn::{ClientConfig, Connection, Endpoint};
use tokio::time::timeout_at;

use super::pump::ReliableStreams;
use super::{SOCKET_BUFFER, wire};
use crate::link::address_book::AddressBook;
use crate::link::identity::Identity;
use crate::link::refusal::{Refusal, Refusals};
use crate::link::tls::Alpn;
use crate::link::{race, socket};

/// The timeout from the first packet to the peer's first frame. It allows two round trips between continents.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The state shared by all outgoing connections of the endpoint.
pub(crate) struct Dialler {
    pub(crate) endpoint: Endpoint,
    /// Replaced when the node's certificate is renewed.
    pub(crate) client: ArcSwap<ClientConfig>,
    pub(crate) identity: Arc<Identity>,
    pub(crate) refusals: Arc<Refusals>,
    /// Addresses to try besides the one in the directory.
    pub(crate) addresses: Arc<AddressBook>,
}

/// A connection on which the peer has sent its first frame.
pub(crate) struct Established {
    pub(crate) connection: Connection,
    pub(crate) streams: ReliableStreams,
    /// Whether the peer needs the link.
    pub(crate) peer_wants: bool,
    /// The address this node connected to; `None` when the peer connected.
    pub(crate) dialled: Option<SocketAddr>,
}

/// A connection that a peer has opened.
pub(crate) enum Arrival {
    Link(Established),
    /// Another [flow](super::flows) of the open link.
    Flow(Connection),
}

impl Dialler {
    /// Connects to `node` and waits until it has accepted the link. The error says why that failed.
    pub(crate) async fn dial(self: Arc<Self>, node: NodeId, address: SocketAddr) -> Result<Established, String> {
        match tokio::time::timeout(CONNECT_TIMEOUT, self.attempt(node, address)).await {
            Ok(outcome) => outcome,
            Err(_) => Err(format!("no response from {address}")),
        }
    }

    /// Completes a handshake with `node`, which leaves an open link to that node alone. The error says why it failed.
    pub(crate) async fn probe(&self, node: NodeId, address: SocketAddr) -> Result<(), String> {
        let deadline = tokio::time::Instant::now() + 2 * CONNECT_TIMEOUT;
        let addresses = self.addresses.media_addresses(node, address);
        let handshake = race::first_connected(addresses, |address| self.connect(&self.endpoint, node, address));
        let connection = timeout_at(deadline, handshake).await.map_err(|_| format!("no response from {address}"))??;
        // An empty stream makes the peer close the connection. Closing it here could abort the peer's handshake, which
        // the peer would log as a refusal. A peer that is too busy for that has still been reached.
        let close = async {
            drop(connection.open_uni().await);
            connection.closed().await
        };
        drop(timeout_at(deadline, close).await);
        Ok(())
    }

    /// Connects to `node` from a new socket, which is closed with the connection. The error says why that failed.
    pub(crate) async fn open_flow(&self, node: NodeId, address: SocketAddr) -> Result<Connection, String> {
        let mut local = self.endpoint.local_addr().map_err(|error| error.to_string())?;
        local.set_port(0);
        let bound = socket::bind(&self.identity, Alpn::Media, local, SOCKET_BUFFER, None);
        let (endpoint, _) = bound.map_err(|error| error.to_string())?;
        let addresses = self.addresses.media_addresses(node, address);
        let connection = race::first_connected(addresses, |address| self.connect(&endpoint, node, address)).await?;
        wire::announce_flow(&connection).await.map_err(|error| error.to_string())?;
        Ok(connection)
    }

    async fn attempt(&self, node: NodeId, address: SocketAddr) -> Result<Established, String> {
        let addresses = self.addresses.media_addresses(node, address);
        let connection =
            race::first_connected(addresses, |address| self.connect(&self.endpoint, node, address)).await?;
        let opened = async {
            let ours = wire::open_reliable(&connection, true).await?;
            let first = wire::accept_reliable(&connection).await?;
            let (theirs, peer_wants) =
                first.ok_or(wire::StreamError::Malformed("only the connecting side opens a flow"))?;
            Ok::<_, wire::StreamError>((ReliableStreams { ours: Some(ours), theirs }, peer_wants))
        };
        match opened.await {
            Ok((streams, peer_wants)) => Ok(Established { connection, streams, peer_wants, dialled: Some(address) }),
            Err(error) => {
                // Record a late refusal: a TLS 1.3 server checks the client's certificate after the handshake.
                connection.close_reason().iter().for_each(|error| self.record(address, error));
                Err(error.to_string())
            }
        }
    }

    async fn connect(&self, endpoint: &Endpoint, node: NodeId, address: SocketAddr) -> Result<Connection, String> {
        let name = self.identity.server_name(node);
        let client = ClientConfig::clone(&self.client.load());
        let connecting = endpoint.connect_with(client, address, &name);
        connecting.map_err(|error| error.to_string())?.await.map_err(|error| {
            self.record(address, &error);
            error.to_string()
        })
    }

    fn record(&self, address: SocketAddr, error: &quinn::ConnectionError) {
        if let Some(refusal) = Refusal::of(error) {
            self.refusals.record("media", address, refusal, &error.to_string());
        }
    }
}

/// Accepts a connection: waits for the peer's first frame.
pub(crate) async fn accept(connection: Connection) -> Result<Arrival, String> {
    let opened = tokio::time::timeout(CONNECT_TIMEOUT, wire::accept_reliable(&connection));
    let Ok(opened) = opened.await else { return Err("the peer sent no frame".to_owned()) };
    Ok(match opened.map_err(|error| error.to_string())? {
        Some((theirs, peer_wants)) => {
            let streams = ReliableStreams { ours: None, theirs };
            Arrival::Link(Established { connection, streams, peer_wants, dialled: None })
        }
        None => Arrival::Flow(connection),
    })
}
