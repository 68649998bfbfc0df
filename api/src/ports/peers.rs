//! Streams to the other nodes, over which this one forwards requests of clients. `plenary` implements them over QUIC.

use std::io;

use futures_util::future::BoxFuture;
use plenary_directory::model::NodeId;
use tokio::io::{AsyncRead, AsyncWrite};

/// A stream of bytes.
pub trait ByteStream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> ByteStream for T {}

/// A stream between two nodes.
pub type PeerStream = Box<dyn ByteStream>;

/// The other nodes.
pub trait Peers: Send + Sync + 'static {
    /// Opens a stream to another node, which passes it to its [`crate::ForwardedRequests`].
    ///
    /// The result is an error if the node can't be reached.
    fn open(&self, node: NodeId) -> BoxFuture<'_, io::Result<PeerStream>>;

    /// Completes as soon as a node's process is known to have ended, which can be long before it is declared down.
    fn exit_of(&self, _node: NodeId) -> Option<BoxFuture<'static, ()>> {
        None
    }
}
