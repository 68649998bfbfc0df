//! Accepts incoming connections: completes the handshake and authenticates the peer.

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::model::NodeId;
use plenary_directory::state::MembershipStatus;
use quinn::{Connection, Endpoint, Incoming, VarInt};
use rustls::pki_types::CertificateDer;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use uuid::Uuid;

use super::pki::{Fingerprint, NodeRole, PeerIdentity, PkiError};
use super::refusal::{Refusal, Refusals};
use super::roster::Roster;
use super::socket::MAX_HANDSHAKES;
use super::tls::Alpn;

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// With more handshakes than this in progress, a peer has to prove its address first (RFC 9000 §8.1.2).
const VALIDATE_ADDRESS_ABOVE: usize = MAX_HANDSHAKES / 4;
/// QUIC application error code: the connection was refused after the handshake.
const REFUSED: VarInt = VarInt::from_u32(1);
/// QUIC application error code: the peer was removed from the cluster. Both endpoints use this code, so it must differ
/// from the media link's own codes.
pub(crate) const REMOVED: VarInt = VarInt::from_u32(0x52);

/// A peer that has completed its handshake.
pub(crate) enum Accepted {
    /// A node of this cluster.
    Member(Connection, PeerIdentity),
    /// A node that wants to join.
    JoiningNode(Connection),
}

/// The accepting side of an endpoint.
#[derive(Debug, Clone)]
pub(crate) struct Acceptor {
    pub(crate) endpoint: &'static str,
    pub(crate) cluster: Uuid,
    roster: Roster,
    pub(crate) refusals: Arc<Refusals>,
    handshakes: Arc<Semaphore>,
}

impl Acceptor {
    pub(crate) fn new(endpoint: &'static str, cluster: Uuid, roster: Roster) -> Self {
        let handshakes = Arc::new(Semaphore::new(MAX_HANDSHAKES));
        Self { endpoint, cluster, roster, refusals: Arc::default(), handshakes }
    }

    /// Waits for the next peer that may start its handshake; `None` when the endpoint is closed.
    pub(crate) async fn next(&self, endpoint: &Endpoint) -> Option<(Incoming, OwnedSemaphorePermit)> {
        loop {
            let incoming = endpoint.accept().await?;
            let Ok(permit) = Arc::clone(&self.handshakes).try_acquire_owned() else {
                self.refuse(&incoming, Refusal::Overload, "too many handshakes in progress");
                incoming.refuse();
                continue;
            };
            let busy = self.handshakes.available_permits() < MAX_HANDSHAKES - VALIDATE_ADDRESS_ABOVE;
            if !(busy && incoming.may_retry()) {
                return Some((incoming, permit));
            }
            if incoming.retry().is_err() {
                tracing::debug!("could not ask a peer to validate its address");
            }
        }
    }

    /// Completes the handshake and identifies the peer. A refusal is counted and logged.
    pub(crate) async fn admit(&self, incoming: Incoming) -> Option<Accepted> {
        let remote = incoming.remote_address();
        let connecting = match incoming.accept() {
            Ok(connecting) => connecting,
            Err(error) => return self.failed(remote, &error),
        };
        match tokio::time::timeout(HANDSHAKE_TIMEOUT, connecting).await {
            Ok(Ok(connection)) => self.identify(connection),
            Ok(Err(error)) => self.failed(remote, &error),
            Err(_) => {
                self.refusals.record(self.endpoint, remote, Refusal::Handshake, "handshake timed out");
                None
            }
        }
    }

    fn identify(&self, connection: Connection) -> Option<Accepted> {
        let (code, refusal, detail) = match (Alpn::of(&connection), peer_identity(&connection)) {
            (Some(Alpn::Join), None) => return Some(Accepted::JoiningNode(connection)),
            (Some(Alpn::Join), Some(Ok(peer))) if peer.role == NodeRole::Joiner && peer.cluster == self.cluster => {
                return Some(Accepted::JoiningNode(connection));
            }
            (
                Some(Alpn::Control | Alpn::Media | Alpn::Streams | Alpn::Objects | Alpn::Turn | Alpn::Live),
                Some(Ok(peer)),
            ) => match self.authorize(peer) {
                Ok(()) => return Some(Accepted::Member(connection, peer)),
                Err(refused) => refused,
            },
            (Some(Alpn::Control | Alpn::Media | Alpn::Streams | Alpn::Objects | Alpn::Turn | Alpn::Live), None) => {
                (REFUSED, Refusal::NoCertificate, "the peer sent no certificate".to_owned())
            }
            (
                Some(Alpn::Control | Alpn::Media | Alpn::Streams | Alpn::Objects | Alpn::Turn | Alpn::Live),
                Some(Err(_)),
            ) => (REFUSED, Refusal::BadCertificate, "the certificate names no node".to_owned()),
            (Some(Alpn::Join), Some(_)) => {
                (REFUSED, Refusal::Protocol, "a node with a certificate can't join again".to_owned())
            }
            (None, _) => (REFUSED, Refusal::Protocol, "no common protocol".to_owned()),
        };
        self.refusals.record(self.endpoint, connection.remote_address(), refusal, &detail);
        connection.close(code, detail.as_bytes());
        None
    }

    /// Checks whether a peer with a valid certificate may send requests to this node.
    fn authorize(&self, peer: PeerIdentity) -> Result<(), (VarInt, Refusal, String)> {
        let node = peer.node;
        if peer.cluster != self.cluster {
            return Err((REFUSED, Refusal::BadCertificate, "the certificate belongs to another cluster".to_owned()));
        }
        if peer.role != NodeRole::Node {
            let role = peer.role.as_str();
            return Err((REFUSED, Refusal::Role, format!("a certificate with the role {role} can't act as a node")));
        }
        match self.roster.standing(node) {
            MembershipStatus::Member | MembershipStatus::NotKnownYet => Ok(()),
            MembershipStatus::Removed => {
                Err((REMOVED, Refusal::NotAMember, format!("node {node} was removed from the cluster")))
            }
            MembershipStatus::NeverAdmitted => {
                Err((REFUSED, Refusal::NotAMember, format!("node {node} never joined the cluster")))
            }
        }
    }

    /// Whether a node is a member now, as far as this node knows.
    pub(crate) fn is_member(&self, node: NodeId) -> bool {
        match self.roster.standing(node) {
            MembershipStatus::Member | MembershipStatus::NotKnownYet => true,
            MembershipStatus::Removed | MembershipStatus::NeverAdmitted => false,
        }
    }

    fn refuse(&self, incoming: &Incoming, refusal: Refusal, detail: &str) {
        self.refusals.record(self.endpoint, incoming.remote_address(), refusal, detail);
    }

    fn failed<T>(&self, remote: std::net::SocketAddr, error: &quinn::ConnectionError) -> Option<T> {
        if let Some(refusal) = Refusal::of(error) {
            self.refusals.record(self.endpoint, remote, refusal, &error.to_string());
        }
        None
    }
}

/// The identity in the peer's verified certificate; `None` when it sent no certificate.
pub(crate) fn peer_identity(connection: &Connection) -> Option<Result<PeerIdentity, PkiError>> {
    peer_certificate(connection).as_ref().map(PeerIdentity::from_certificate)
}

/// The fingerprint of the key that the peer has proved to hold.
pub(crate) fn peer_key(connection: &Connection) -> Option<Fingerprint> {
    Fingerprint::of_key_in(&peer_certificate(connection)?)
}

pub(crate) fn peer_certificate(connection: &Connection) -> Option<CertificateDer<'static>> {
    connection.peer_identity()?.downcast::<Vec<CertificateDer<'static>>>().ok()?.into_iter().next()
}
