//! Works off the directory's queue of deletions: the leader for the bucket, and each node for its own disk.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use plenary_api::features::jobs;
use plenary_directory::model::ObjectId;
use plenary_directory::state::{BUCKET_DELETION_JOB, Command, JOBS_PER_COMMAND, Job, JobCommand, ObjectCommand, Queue};
use tokio::time::sleep;

use super::backend::{Backend, Fault};
use super::records;
use super::replicator::Replicator;
use crate::ticks;

/// How many objects are deleted at the same time.
const MAX_CONCURRENT_DELETIONS: usize = 32;

/// A batch starts no further deletion after this long, so that an erasure never waits behind a slow backlog.
const BATCH_TIME: Duration = Duration::from_secs(2);

impl Replicator {
    pub(super) async fn delete_from_bucket(&self) {
        let mut failures = 0;
        loop {
            ticks::next(self.timing.tick).await;
            let Err(fault) = self.empty_bucket_queue().await else {
                failures = 0;
                continue;
            };
            tracing::warn!(%fault, "could not delete files from `storage.bucket`; trying again");
            jobs::Fault::Service.count(Queue::Deletions);
            self.postpone(BUCKET_DELETION_JOB, "the bucket has not deleted files (the log of the leader says why)")
                .await;
            self.back_off(&mut failures).await;
        }
    }

    /// Tries each queued object once, so that one that can't be deleted holds up no other.
    async fn empty_bucket_queue(&self) -> Result<(), Fault> {
        let (mut failed, mut outcome) = (BTreeSet::new(), Ok(()));
        while self.is_leader() {
            let state = self.storage.directory.read_local();
            let untried = state.bucket_deletions().filter(|object| !failed.contains(object));
            let batch: Vec<ObjectId> = untried.take(JOBS_PER_COMMAND).collect();
            drop(state);
            if batch.is_empty() {
                break;
            }
            let bucket = self.storage.bucket.as_ref().ok_or_else(|| Fault::failed("this node has no bucket"))?;
            let deletions = stream::iter(batch).take_until(sleep(BATCH_TIME));
            let deletions = deletions.map(|object| async move { (object, self.delete(&bucket.backend, object).await) });
            let results: Vec<_> = deletions.buffer_unordered(MAX_CONCURRENT_DELETIONS).collect().await;
            let mut deleted = Vec::new();
            for (object, result) in results {
                if result.is_ok() {
                    deleted.push(object);
                } else {
                    failed.insert(object);
                    outcome = result;
                }
            }
            if deleted.is_empty() {
                break;
            }
            self.confirm(ObjectCommand::FinishBucketDeletions(deleted)).await?;
        }
        outcome
    }

    pub(super) async fn delete_from_disk(&self) {
        // Unfinished files can have the content of queued objects.
        let disk = self.storage.disk.backend.clone();
        if let Err(error) = records::compute(move || disk.remove_parts()).await {
            tracing::warn!(%error, "could not delete the unfinished files of an earlier process");
        }
        let mut failures = 0;
        loop {
            ticks::next(self.timing.tick).await;
            match self.empty_disk_queue().await {
                Ok(None) => failures = 0,
                Ok(Some(revision)) => {
                    failures = 0;
                    let done = ObjectCommand::FinishDiskDeletions { node: self.storage.node, revision };
                    if let Err(fault) = self.propose(done).await {
                        tracing::debug!(%fault, "could not record the deletions from this disk yet");
                    }
                }
                Err(fault) => {
                    tracing::warn!(%fault, "this node could not delete files; trying again");
                    jobs::Fault::Node.count(Queue::Deletions);
                    let cause = "it could not delete files (its log says why)".to_owned();
                    self.report(JobCommand::Bar { queue: Queue::Deletions, node: self.storage.node, cause }).await;
                    self.back_off(&mut failures).await;
                }
            }
        }
    }

    /// Returns the log index up to which the queue is done, if all of it is.
    async fn empty_disk_queue(&self) -> Result<Option<u64>, Fault> {
        let queued: Vec<_> = self.storage.directory.read_local().disk_deletions(self.storage.node).collect();
        let mut outcome = Ok(queued.last().map(|(revision, ..)| *revision));
        for &(_, object, record) in &queued {
            match self.delete_copy(object, record).await {
                Ok(true) => {}
                Ok(false) => outcome = outcome.and(Ok(None)),
                Err(fault) => outcome = Err(fault),
            }
        }
        // An interrupted move has left the object in the bucket too.
        if let Some(bucket) = &self.storage.bucket {
            let unrecorded = queued.into_iter().filter_map(|(_, object, record)| record.is_none().then_some(object));
            self.delete_all(&bucket.backend, unrecorded.collect()).await?;
        }
        outcome
    }

    /// Deletes objects concurrently, and stops at the first failure.
    pub(super) async fn delete_all(&self, backend: &Backend, objects: Vec<ObjectId>) -> Result<(), Fault> {
        let deletions = stream::iter(objects).map(|object| self.delete(backend, object));
        let mut results = deletions.buffer_unordered(MAX_CONCURRENT_DELETIONS);
        while let Some(result) = results.next().await {
            result?;
        }
        Ok(())
    }

    /// The bucket's client would repeat a request for minutes.
    async fn delete(&self, backend: &Backend, object: ObjectId) -> Result<(), Fault> {
        self.storage.in_time(backend.delete(object)).await?
    }

    /// Proposes a command without which the work can't continue.
    pub(super) async fn confirm(&self, command: ObjectCommand) -> Result<(), Fault> {
        if self.propose(command).await? { Ok(()) } else { Err(Fault::failed("the cluster has refused the change")) }
    }

    /// Shows operators why a job of the bucket waits.
    pub(super) async fn postpone(&self, job: Job, cause: &str) {
        let (jobs, cause) = (vec![job], cause.to_owned());
        self.report(JobCommand::Postpone { jobs, epoch: None, faulty_node: None, cause }).await;
    }

    async fn report(&self, command: JobCommand) {
        if let Err(error) = self.storage.directory.propose(None, Command::Job(command)).await {
            tracing::debug!(%error, "could not record a failed deletion");
        }
    }

    async fn back_off(&self, failures: &mut u32) {
        sleep(Queue::Deletions.backoff().after_failures(*failures).min(self.timing.check)).await;
        *failures = failures.saturating_add(1);
    }
}
