//! The encoders of live streams, on this node and on the others.

use axum::body::Bytes;
use futures_util::future::BoxFuture;
use plenary_directory::model::{Assignment, NodeId};
use plenary_directory::state::StreamId;

/// The encoders of the cluster.
pub trait Encoders: Send + Sync + 'static {
    /// Chooses the node for a new stream. The error tells hosts why no node can encode it.
    fn choose(&self) -> BoxFuture<'_, Result<NodeId, String>>;

    /// Reads a playlist, a segment or `captions.json`. `file` comes from a URL, and has not been validated.
    ///
    /// The encoder's node checks the digest of the watch link again, since this node may have missed its revocation.
    fn read(&self, link: u128, stream: StreamId, encoder: Assignment, file: String) -> BoxFuture<'_, Option<Bytes>>;
}
