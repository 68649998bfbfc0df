//! Announces each object in the directory before it is written, and abandons those that get no record. An object that a
//! killed node leaves behind is therefore known, and is deleted like any other.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;
use plenary_api::ports::storage::StorageError;
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{NodeStatus, ObjectId};
use plenary_directory::state::{Command, JOBS_PER_COMMAND, ObjectCommand, State, Upload};
use tokio::time::Instant;

use super::ObjectStorage;
use super::replicator::Replicator;
use crate::ticks;

/// The objects that this process is writing.
pub(super) type Writes = Mutex<BTreeSet<ObjectId>>;

/// Keeps an upload from being abandoned, until it is dropped.
pub(super) struct RunningUpload<'s>(&'s Writes, ObjectId);

impl Drop for RunningUpload<'_> {
    fn drop(&mut self) {
        self.0.lock().remove(&self.1);
    }
}

impl ObjectStorage {
    pub(super) fn keep_upload(&self, object: ObjectId) -> RunningUpload<'_> {
        self.writes.lock().insert(object);
        RunningUpload(&self.writes, object)
    }

    pub(super) async fn begin_upload(&self, object: ObjectId) -> Result<RunningUpload<'_>, StorageError> {
        let running = self.keep_upload(object);
        if self.directory.read_local().queues_deletions() {
            let begin = ObjectCommand::BeginUpload { object, node: self.node, is_in_bucket: self.bucket.is_some() };
            self.directory.propose(None, Command::Object(begin)).await.map_err(|error| match error {
                ProposeError::StorageFull { .. } => StorageError::Full(error.to_string()),
                ProposeError::Unavailable { .. } | ProposeError::Rejected(_) => {
                    StorageError::Unavailable(format!("the cluster can't store files at the moment: {error}"))
                }
            })?;
        }
        Ok(running)
    }
}

impl Replicator {
    /// Abandons the uploads that have been idle for a while. By then, their command has been committed if there is one,
    /// and the last request of a killed process has reached the storage.
    pub(super) async fn abandon_uploads(&self) {
        let mut idle_since: BTreeMap<ObjectId, Instant> = BTreeMap::new();
        loop {
            ticks::next(self.timing.tick).await;
            let (state, now) = (self.storage.directory.read_local(), Instant::now());
            // Without a quorum, commands wait too.
            let has_quorum = self.storage.directory.status().quorum;
            let idle = state.uploads().filter(|(object, upload)| has_quorum && self.is_idle(&state, *object, upload));
            idle_since = idle.map(|(object, _)| (object, idle_since.get(&object).copied().unwrap_or(now))).collect();
            drop(state);
            let due = idle_since.iter().filter(|(_, since)| now.duration_since(**since) >= self.timing.upload);
            let objects: Vec<ObjectId> = due.map(|(object, _)| *object).take(JOBS_PER_COMMAND).collect();
            if !objects.is_empty()
                && let Err(fault) = self.propose(ObjectCommand::AbandonUploads { objects, by: self.storage.node }).await
            {
                tracing::debug!(%fault, "could not abandon the uploads that got no record yet");
            }
        }
    }

    /// Whether this node has to abandon an upload if it stays as it is. The leader acts for nodes that are gone.
    fn is_idle(&self, state: &State, object: ObjectId, upload: &Upload) -> bool {
        if upload.node == self.storage.node {
            return !self.storage.writes.lock().contains(&object);
        }
        let is_gone =
            state.node(upload.node).is_none_or(|node| node.status == NodeStatus::Down && !upload.is_abandoned);
        is_gone && self.is_leader()
    }
}
