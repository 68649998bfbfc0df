//! The interface between `api` and the object storage. `plenary` implements it with the nodes' disks or with a bucket.

use std::io;
use std::ops::Range;

use axum::body::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use plenary_directory::model::{ObjectId, StoredObject};

/// The content of an object, as a stream, so that it is never fully in memory.
pub type Content = BoxStream<'static, io::Result<Bytes>>;

/// Why an object can't be stored or read. Users see these messages, so they name no addresses or folders; the storage
/// logs those.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// The disks are full. The message says which ones, and how to fix it.
    #[error("{0}")]
    Full(String),
    /// None of the nodes or buckets responsible for the object is responding.
    #[error("{0}")]
    Unavailable(String),
    /// The content could not be read to its end.
    #[error("the content ended early")]
    Interrupted(#[source] io::Error),
}

/// What users are told if no copy is intact.
pub const DAMAGED: &str = "this file is damaged, and can't be read until the operator restores it";

/// What users are told if no copy is left.
pub const LOST: &str = "this file is lost, and can't be read until the operator restores it";

/// Whether the error of a read says that every source has answered, and none has the content.
#[must_use]
pub fn is_permanent(error: &str) -> bool {
    [DAMAGED, LOST].contains(&error)
}

/// The storage of the cluster.
pub trait Storage: Send + Sync + 'static {
    /// Stores content with enough replicas to survive the loss of a node. `size` is its length in bytes, if known. The
    /// object is deleted unless a command records it within half a minute. That command must be in `Command::new_objects`.
    fn write(&self, content: Content, size: Option<u64>) -> BoxFuture<'_, Result<StoredObject, StorageError>>;

    /// Keeps an object that was just written and has no record yet, until the result is dropped.
    fn keep(&self, _object: ObjectId) -> Box<dyn Send + '_> {
        Box::new(())
    }

    /// Reads a range of an object. Fails over to another replica if necessary.
    fn read(&self, object: StoredObject, range: Range<u64>) -> BoxFuture<'_, Result<Content, StorageError>>;
}

impl std::fmt::Debug for dyn Storage {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Storage")
    }
}
