//! The query with which nodes that share a bootstrap secret find their cluster (`cluster/adr/0012-bootstrap-secret.md`).
//!
//! The query uses the protocol of join requests on the control port. A node without a cluster has no certificate that
//! others could verify, so each side proves that it knows the secret with an HMAC of the TLS session's exported keying
//! material (RFC 8446 §7.5). Such a proof is worthless on any other connection.
//!
//! `query = 0xffff · HMAC 32 · JSON`, `response = HMAC 32 · JSON`. No version of a join request begins with 0xffff.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use aws_lc_rs::hmac;
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use plenary_directory::clock::Clock;
use plenary_directory::model::NodeId;
use quinn::{Connection, Endpoint, Incoming, VarInt};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::accept::{Accepted, Acceptor};
use super::control::{read_answer, read_body, write_answer, write_body};
use super::identity::Identity;
use super::roster::Roster;
use super::tls::Alpn;
use super::{LinkError, socket, tls};

const MARK: [u8; 2] = [0xff; 2];
const HMAC_BYTES: usize = 32;
/// The maximum size of a query in bytes. It holds at most two ids.
const MAX_QUERY: usize = 1 << 10;
/// The timeout of a query. The response needs no other node.
const QUERY_TIME: Duration = Duration::from_secs(3);
/// The socket buffer of a node that only responds to queries, in bytes.
const SOCKET_BUFFER: usize = 256 << 10;

/// The labels of the keying material differ by direction, so that a proof can't be reflected.
const QUERY_LABEL: &[u8] = b"EXPORTER-plenary-bootstrap-query";
const RESPONSE_LABEL: &[u8] = b"EXPORTER-plenary-bootstrap-response";

/// The secret from `bootstrap.secret`.
#[derive(Clone)]
pub(crate) struct BootstrapSecret(hmac::Key);

impl BootstrapSecret {
    pub(crate) fn new(text: &str) -> Self {
        Self(hmac::Key::new(hmac::HMAC_SHA256, text.as_bytes()))
    }

    fn seal(&self, connection: &Connection, label: &[u8], message: &impl Serialize) -> Vec<u8> {
        let proof = hmac::sign(&self.0, &keying_material(connection, label));
        let mut body = proof.as_ref().to_vec();
        serde_json::to_writer(&mut body, message).expect("the messages are plain data");
        body
    }

    /// Returns `None` unless the peer knows the secret.
    fn open<T: DeserializeOwned>(&self, connection: &Connection, label: &[u8], body: &[u8]) -> Option<T> {
        let (proof, message) = body.split_at_checked(HMAC_BYTES)?;
        hmac::verify(&self.0, &keying_material(connection, label), proof).ok()?;
        serde_json::from_slice(message).ok()
    }
}

fn keying_material(connection: &Connection, label: &[u8]) -> [u8; 32] {
    let mut material = [0; 32];
    connection.export_keying_material(&mut material, label, b"").expect("the handshake is complete");
    material
}

/// Asks a node whether it belongs to a cluster.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Query {
    /// The cluster and the node in the data folder of the asking node, if there is one.
    pub(crate) holds: Option<(Uuid, NodeId)>,
}

/// What a node says about itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Response {
    /// Its data folder holds no node.
    Empty {
        /// Its `control.advertise`.
        name: String,
        /// The first entry of its `bootstrap.nodes`.
        first: Option<String>,
    },
    /// It was removed from a cluster, and waits to join again.
    Removed,
    Member {
        /// An ordinary join token, or the reason why the cluster can't admit a node now.
        token: Result<String, String>,
        /// Whether this cluster has removed the node in [`Query::holds`].
        has_removed: bool,
    },
}

/// Responds to the queries of nodes that know the secret.
pub struct Responder {
    pub(crate) secret: BootstrapSecret,
    pub(crate) response: Box<dyn Fn(Query) -> Response + Send + Sync>,
}

impl std::fmt::Debug for Responder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Responder").finish_non_exhaustive()
    }
}

pub(super) fn is_query(body: &[u8]) -> bool {
    body.starts_with(&MARK)
}

/// The response to a query, or a refusal that tells nothing about this node.
pub(super) fn respond(responder: Option<&Responder>, connection: &Connection, body: &[u8]) -> Result<Bytes, String> {
    let response = responder.and_then(|Responder { secret, response }| {
        let query = secret.open(connection, QUERY_LABEL, body.strip_prefix(&MARK)?)?;
        Some(secret.seal(connection, RESPONSE_LABEL, &response(query)))
    });
    response.map(Bytes::from).ok_or_else(|| "refused".to_owned())
}

/// Responds to queries on the control port of a node that has no cluster yet. Runs until it is dropped.
pub(crate) async fn serve(listen: SocketAddr, responder: &Responder) -> Result<(), LinkError> {
    // TLS needs a certificate, but nobody verifies this one.
    let identity = Identity::for_new_cluster(Uuid::now_v7(), NodeId::new(1), Clock::system().now())?;
    let (server, transport) = (tls::control_server(&identity)?, socket::control_transport(0));
    let (endpoint, _) = socket::open(&identity, Alpn::Join, listen, SOCKET_BUFFER, server, &transport)?;
    let endpoint = &endpoint;
    let acceptor = &Acceptor::new("control", identity.cluster(), Roster::default());
    let peers = stream::unfold((), |()| async move { Some((acceptor.next(endpoint).await?, ())) });
    // Each peer keeps its permit to the end, which bounds the number of connections.
    let serve = |(incoming, permit)| async move {
        let _ = tokio::time::timeout(QUERY_TIME, serve_peer(acceptor, incoming, responder)).await;
        drop(permit);
    };
    peers.for_each_concurrent(None, serve).await;
    Ok(())
}

async fn serve_peer(acceptor: &Acceptor, incoming: Incoming, responder: &Responder) -> Option<()> {
    let Accepted::JoiningNode(connection) = acceptor.admit(incoming).await? else { return None };
    connection.set_max_concurrent_bi_streams(VarInt::from_u32(1));
    connection.set_receive_window(VarInt::from_u32(64 << 10));
    let (mut send, mut recv) = connection.accept_bi().await.ok()?;
    let body = read_body(&mut recv, MAX_QUERY).await.ok()?;
    write_answer(&mut send, respond(Some(responder), &connection, &body)).await.ok()?;
    // Wait for the acknowledgement: dropping the connection earlier would discard the response.
    send.stopped().await.ok().map(drop)
}

/// Why there is no response from a node. The texts follow the node's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum QueryError {
    #[error("has no address in DNS")]
    NoAddress,
    #[error("does not respond: start it, and open its UDP port")]
    Silent,
    #[error("has another `bootstrap.secret` or none: give all nodes the same")]
    OtherSecret,
}

/// Sends a query to the node at `address`.
pub(crate) async fn ask(address: SocketAddr, secret: &BootstrapSecret, query: Query) -> Result<Response, QueryError> {
    let any = if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let exchange = async {
        let endpoint = Endpoint::client(SocketAddr::new(any, 0)).ok()?;
        let client = socket::client(tls::any_server().ok()?, &socket::control_transport(0));
        let connection = endpoint.connect_with(client, address, "member.plenary").ok()?.await.ok()?;
        let (mut send, mut recv) = connection.open_bi().await.ok()?;
        write_body(&mut send, [&MARK[..], &secret.seal(&connection, QUERY_LABEL, &query)].concat().into())
            .await
            .ok()?;
        let response = read_answer(&mut recv).await.ok()?.ok();
        Some(response.and_then(|body| secret.open(&connection, RESPONSE_LABEL, &body)).ok_or(QueryError::OtherSecret))
    };
    tokio::time::timeout(QUERY_TIME, exchange).await.ok().flatten().unwrap_or(Err(QueryError::Silent))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Connects two endpoints on loopback, and returns the client's and the server's side.
    async fn connect() -> (Connection, Connection) {
        let identity = Identity::for_new_cluster(Uuid::now_v7(), NodeId::new(1), Clock::system().now()).unwrap();
        let (transport, listen) = (socket::control_transport(0), SocketAddr::from((Ipv4Addr::LOCALHOST, 0)));
        let server = tls::control_server(&identity).unwrap();
        let (endpoint, _) = socket::open(&identity, Alpn::Join, listen, SOCKET_BUFFER, server, &transport).unwrap();
        let client = socket::client(tls::any_server().unwrap(), &transport);
        let connecting = endpoint.connect_with(client, endpoint.local_addr().unwrap(), "member.plenary").unwrap();
        let (client, server) = tokio::join!(connecting, async { endpoint.accept().await.unwrap().await });
        (client.unwrap(), server.unwrap())
    }

    #[tokio::test]
    async fn a_proof_holds_only_for_its_secret_connection_and_direction() {
        let ((client, server), (_client, other_server)) = (connect().await, connect().await);
        let secret = BootstrapSecret::new("one");
        let body = secret.seal(&client, QUERY_LABEL, &Query::default());
        assert!(secret.open::<Query>(&server, QUERY_LABEL, &body).is_some());
        assert!(BootstrapSecret::new("two").open::<Query>(&server, QUERY_LABEL, &body).is_none());
        assert!(secret.open::<Query>(&other_server, QUERY_LABEL, &body).is_none());
        assert!(secret.open::<Query>(&client, RESPONSE_LABEL, &body).is_none());
        assert!(secret.open::<Query>(&server, QUERY_LABEL, &body[..HMAC_BYTES - 1]).is_none());
        assert!(respond(None, &server, &[&MARK[..], &body].concat()).is_err(), "a node without a secret refuses");
    }
}
