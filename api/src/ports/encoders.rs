//! The encoders of live streams, on this node and on the others.

use axum::body::Bytes;
use futures_util::future::BoxFuture;
use plenary_directory::model::{MeetingId, NodeId};

/// The encoders of the cluster.
pub trait Encoders: Send + Sync + 'static {
    /// Chooses the node for a new stream. The error tells hosts why no node can encode it.
    fn choose(&self) -> BoxFuture<'_, Result<NodeId, String>>;

    /// Reads a playlist, a segment or `captions.json` of the meeting's running or just stopped stream. `file` comes from
    /// a URL, and has not been validated.
    ///
    /// The node that has the file checks the digest of the watch link again.
    fn read(&self, link: u128, meeting: MeetingId, file: String) -> BoxFuture<'_, Option<Bytes>>;
}
