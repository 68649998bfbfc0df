//! Object storage for content that is too large for the replicated state, which only records its location.
//!
//! An object is on the disks of several nodes, or in a bucket if one is configured. Objects are immutable, so nodes
//! only need to agree on the directory's record.
//!
//! ```text
//! write   client ─► announcement (uploads) ─► the disks of the object's nodes (copies, transfer) ─► record ─► response
//! delete  a removed record, or an upload that got none ─► the directory's queue ─► all disks, or the bucket (deletions)
//! read    client ◄─ this node ◄── its disk, or that of a node that has a copy
//! repair  record ─► restore missing copies, delete surplus ones (replicator); compare disk and records (sweep)
//! verify  each block that is read (verifier), and slowly all copies (scrub) ─► findings ─► repair
//! report  records + the findings of all nodes (inspection) ─► survey ─► the operator ─► salvage
//! ```
//!
//! **Invariant:** an object with a record was written and synced in all locations that the record lists.
//!
//! **Invariant:** a read returns no byte before the block with that byte has been verified.

mod backend;
mod bucket;
mod checksums;
mod copies;
mod deletions;
mod duties;
mod findings;
mod inspection;
mod inventory;
mod jobs;
mod moving;
mod orphans;
mod reading;
mod records;
mod repair;
mod replicator;
mod salvage;
mod scrub;
mod summary;
mod survey;
mod sweep;
#[cfg(test)]
mod tests;
mod throttle;
mod transfer;
mod uploads;
mod verifier;
mod writing;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt};
use plenary_api::ports::peers::{PeerStream, Peers};
use plenary_api::ports::storage::{Content, StorageError};
use plenary_api::transfers::Transfers;
use plenary_directory::directory::Directory;
use plenary_directory::model::{NodeId, ObjectId, ObjectPlace, StoredObject};
use plenary_directory::state::State;
use uuid::Uuid;

use self::bucket::unavailable;
use self::findings::Findings;
use self::jobs::Jobs;
use self::summary::Summary;
use self::uploads::Writes;
use self::verifier::Verifier;
pub(crate) use backend::{Backend, check_room, check_room_in_reserve};
pub(crate) use bucket::{Clients as BucketClients, describe};
pub(crate) use jobs::{Amount, Job, JobRequest, JobStatus};
pub(crate) use replicator::{Rates, Replicator};
pub(crate) use survey::{Condition, Survey};
pub(crate) use throttle::Throttle;

/// How long a read waits for its next bytes before it fails.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

/// The intervals of replication and sweeping.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Timing {
    /// How often to check the directory for changes.
    pub(crate) tick: Duration,
    /// How long a node must be down before its copies are replaced. This is longer than a restart takes.
    pub(crate) absence: Duration,
    /// How often to check for missing copies even if nothing has changed. This is also the time that a node gets to
    /// make a copy before the next node tries.
    pub(crate) check: Duration,
    /// How often to compare the disk with the directory.
    pub(crate) sweep: Duration,
    /// How often the scrub begins a pass, unless the previous one takes longer.
    pub(crate) scrub: Duration,
    /// How long an object may be without a record after its write has ended.
    pub(crate) upload: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        Self {
            tick: Duration::from_secs(1),
            absence: Duration::from_secs(15),
            check: Duration::from_mins(1),
            sweep: Duration::from_hours(1),
            scrub: Duration::from_hours(7 * 24),
            upload: Duration::from_secs(30),
        }
    }
}

/// This node's access to the cluster's objects.
#[derive(Clone)]
pub(crate) struct ObjectStorage {
    node: NodeId,
    directory: Arc<dyn Directory>,
    /// Opens streams to [`ObjectStorage::serve`] on other nodes.
    peers: Arc<dyn Peers>,
    disk: Verifier,
    bucket: Option<Verifier>,
    /// `storage.max_copies`.
    max_copies: usize,
    read_timeout: Duration,
    /// Each read and write counts towards this budget, but is never refused.
    transfers: Transfers,
    findings: Arc<Findings>,
    jobs: Arc<Jobs>,
    writes: Arc<Writes>,
}

impl ObjectStorage {
    pub(crate) fn new(
        node: NodeId,
        directory: Arc<dyn Directory>,
        peers: Arc<dyn Peers>,
        disk: Backend,
        bucket: Option<Backend>,
        max_copies: usize,
        transfers: Transfers,
    ) -> Self {
        let (disk, bucket) = (Verifier::new(disk, node), bucket.map(|bucket| Verifier::new(bucket, node)));
        Self {
            node,
            directory,
            peers,
            disk,
            bucket,
            max_copies,
            read_timeout: READ_TIMEOUT,
            transfers,
            findings: Arc::default(),
            jobs: Arc::default(),
            writes: Arc::default(),
        }
    }

    /// Serves another node's request to read or write an object.
    pub(crate) async fn serve(&self, stream: PeerStream) {
        transfer::serve(self, stream).await;
    }

    /// Starts, inspects or cancels an operator's job. The [`Replicator`] runs it.
    pub(crate) fn handle_job(&self, request: JobRequest) -> Result<JobStatus, String> {
        self.jobs.handle(request)
    }

    async fn write_object(
        &self,
        id: ObjectId,
        content: Content,
        size: Option<u64>,
    ) -> Result<StoredObject, StorageError> {
        let _lease = self.transfers.reserve(self.bucket.as_ref().unwrap_or(&self.disk).backend.memory_of_write(size));
        match &self.bucket {
            Some(bucket) => self.write_to_bucket(&bucket.backend, id, content, size).await,
            None => self.write_copies(id, content, size).await,
        }
    }

    /// Writes to the bucket. The storage service handles replication.
    async fn write_to_bucket(
        &self,
        bucket: &Backend,
        id: ObjectId,
        mut content: Content,
        size: Option<u64>,
    ) -> Result<StoredObject, StorageError> {
        let mut summary = Summary::default();
        let mut writer = bucket.write(id, size).map_err(unavailable)?;
        while let Some(part) = content.next().await {
            let part = part.map_err(StorageError::Interrupted)?;
            summary.add(&part);
            writer.write(&part).await.map_err(unavailable)?;
        }
        writer.finish().await.map_err(unavailable)?;
        Ok(summary.object(id, ObjectPlace::Bucket))
    }
}

impl plenary_api::ports::storage::Storage for ObjectStorage {
    fn write(&self, content: Content, size: Option<u64>) -> BoxFuture<'_, Result<StoredObject, StorageError>> {
        async move {
            let id = ObjectId::from_uuid(Uuid::now_v7());
            let _running = self.begin_upload(id).await?;
            let stored = self.write_object(id, content, size).await?;
            metrics::counter!("plenary_storage_written_bytes_total").increment(stored.size);
            Ok(stored)
        }
        .boxed()
    }

    fn keep(&self, object: ObjectId) -> Box<dyn Send + '_> {
        Box::new(self.keep_upload(object))
    }

    fn read(&self, object: StoredObject, range: Range<u64>) -> BoxFuture<'_, Result<Content, StorageError>> {
        self.read_object(object, range).boxed()
    }
}

/// The folder with this node's objects. It is a subfolder of `parent`, since the root of a disk can hold other files.
pub(crate) fn folder(parent: &Path) -> PathBuf {
    parent.join("objects")
}

/// The folder with a cluster's objects in a bucket.
pub(crate) fn bucket_folder(state: &State, cluster: Uuid) -> String {
    state.bucket_folder().map_or_else(|| cluster.to_string(), str::to_owned)
}
