//! QUIC connections between nodes: identity, mutual TLS, and the transport for requests and relayed media.
//!
//! There are two endpoints with separate sockets and threads ([`LinkThreads`]), so that media can't delay a heartbeat, and nothing
//! else delays media:
//!
//! - [`ControlLink`]: requests and responses, each on its own bidirectional stream ([`plenary_cluster::raft::Rpc`]). A
//!   joining node has no certificate yet; it may use one other protocol on this endpoint, [`enroll`], and nothing else.
//! - [`MediaLink`]: datagrams and an ordered, reliable stream between nodes that relay tracks to each other.
//!
//! **Invariant:** no data from a peer is read before its certificate has proved that it is a node of this cluster. The
//! only exceptions are a join request and a [`bootstrap`] query, whose token or proof is verified first.
//!
//! This module does not interpret the data (Raft messages, relay frames) and does not choose the peers (the directory
//! does).

pub mod bootstrap;
pub mod enroll;
pub mod identity;
pub(crate) mod peer_streams;
pub mod pki;
pub(crate) mod room_bus;
pub mod token;

mod accept;
pub(crate) mod address_book;
mod congestion;
mod control;
pub(crate) mod exits;
mod keys;
mod media;
mod race;
pub(crate) mod reach;
mod refusal;
pub(crate) mod request_tag;
mod resolver;
mod revocation;
mod roster;
mod scope;
mod socket;
mod threads;
mod tls;

#[cfg(test)]
pub(crate) mod testing;

pub use control::{ControlLink, Handler, PeerStats, Silence, StreamKind};
pub use enroll::{EnrollError, EnrollReply, EnrollRequest, JoinError, Joined, join};
pub use identity::Identity;
pub(crate) use identity::write as write_identity_file;
pub use keys::{ClusterKeys, ClusterSecret, KeySet, Step};
pub use media::{DownReason, LinkStats, MediaLink, MediaSink, SendError};
pub use pki::{ClusterCa, Fingerprint, NodeKey, NodeRole, PeerIdentity, PkiError};
pub use refusal::{Refusal, RefusalCounts};
pub(crate) use resolver::Resolver;
pub(crate) use revocation::close_revoked;
pub use roster::{MembershipLookup, Roster};
pub use threads::LinkThreads;
pub use token::{JoinToken, TokenError};

/// Why an endpoint can't be opened.
#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    /// The socket can't be bound.
    #[error("can't bind the {endpoint} endpoint to {address}: use an address of this machine and a free port")]
    Bind {
        /// `control` or `media`.
        endpoint: &'static str,
        address: std::net::SocketAddr,
        #[source]
        source: std::io::Error,
    },
    /// The certificate or key does not result in a valid TLS configuration.
    #[error("the node's identity is unusable")]
    Identity(#[from] PkiError),
}
