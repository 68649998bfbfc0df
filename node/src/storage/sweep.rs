//! Compares the stored objects with the directory, periodically and on its request. This finds the orphans of older
//! releases, the deletions that a node missed while it was down, objects that have disappeared from a disk, and objects
//! on a disk that was mounted again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::TryStreamExt;
use plenary_directory::clock::Clock;
use plenary_directory::directory::ReadError;
use plenary_directory::model::{NodeId, ObjectId, Timestamp};
use plenary_directory::state::{BUCKET_SWEEP_JOB, ObjectCommand, State};
use tokio::time::Instant;

use super::backend::{Backend, Fault, Listed};
use super::duties::lacks_copies;
use super::orphans::KEPT_METRIC;
use super::records::{self, Task};
use super::replicator::Replicator;
use crate::ticks;

/// A periodic sweep deletes orphans at this age. Before cluster version 7, younger ones may be about to get a record.
const ORPHAN_AGE_MS: i64 = 3_600_000;

/// The age at which orphans are deleted from a bucket, where large uploads take longer.
const BUCKET_ORPHAN_AGE_MS: i64 = 24 * 3_600_000;

/// A requested sweep deletes orphans of any age.
const ANY_AGE: Timestamp = Timestamp::from_millis(i64::MAX);

/// Why a sweep could not run.
#[derive(Debug, thiserror::Error)]
pub(super) enum SweepError {
    #[error(transparent)]
    Directory(#[from] ReadError),
    #[error(transparent)]
    Storage(#[from] Fault),
}

/// Listed objects that the directory does not expect.
#[derive(Debug, Default)]
pub(super) struct Unknown(BTreeMap<ObjectId, Listed>);

impl Unknown {
    /// Adds an entry. Checksums count only if their object is absent, so that they are deleted too.
    pub(super) fn add(&mut self, found: Listed) {
        if !found.is_checksums || !self.0.contains_key(&found.id) {
            self.0.insert(found.id, found);
        }
    }

    pub(super) fn remove(&mut self, id: ObjectId) -> Option<Listed> {
        self.0.remove(&id)
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = ObjectId> {
        self.0.keys().copied()
    }

    pub(super) fn into_listed(self) -> impl Iterator<Item = Listed> {
        self.0.into_values()
    }
}

impl Replicator {
    /// Sweeps this node's disk, or with `None` the bucket while this node is the leader.
    pub(super) async fn sweep(&self, place: Option<NodeId>) {
        let (mut next, mut attempted) = (Instant::now(), None);
        loop {
            let request = self.storage.directory.read_local().sweep_request(place);
            if place.is_none() && !self.is_leader() {
                metrics::gauge!(KEPT_METRIC).set(0.0);
            } else if Instant::now() >= next || request.is_some() && request != attempted {
                let pause = match self.sweep_once(place, request).await {
                    Ok(()) => self.timing.sweep,
                    // Retry sooner if the directory is unavailable, for example while the cluster is starting.
                    Err(SweepError::Directory(_)) => self.timing.absence,
                    Err(SweepError::Storage(fault)) => {
                        tracing::warn!(%fault, "the stored files can't be swept; trying again later");
                        if place.is_none() && request.is_some() {
                            self.postpone(
                                BUCKET_SWEEP_JOB,
                                "the bucket can't be swept (the log of the leader says why)",
                            )
                            .await;
                        }
                        if request.is_some() { self.timing.absence } else { self.timing.sweep }
                    }
                };
                (next, attempted) = (Instant::now() + pause, request);
            }
            ticks::next(self.timing.tick).await;
        }
    }

    async fn sweep_once(&self, place: Option<NodeId>, request: Option<u64>) -> Result<(), SweepError> {
        let oldest = |age: i64| if request.is_some() { ANY_AGE } else { self.time_before(age) };
        let is_complete = match (place, &self.storage.bucket) {
            (Some(_), _) => self.sweep_disk(oldest(ORPHAN_AGE_MS)).await?,
            (None, Some(bucket)) => {
                let kept = self.sweep_bucket(&bucket.backend, oldest(BUCKET_ORPHAN_AGE_MS)).await?;
                self.report_kept(kept, request.is_some()).await;
                kept.objects == 0
            }
            (None, None) => {
                metrics::gauge!(KEPT_METRIC).set(0.0);
                true
            }
        };
        if let Some(request) = request.filter(|_| is_complete) {
            self.confirm(ObjectCommand::FinishSweep { place, request }).await?;
        }
        Ok(())
    }

    /// Deletes the orphans that were written before `oldest`. Returns false if the disk has to keep them.
    pub(super) async fn sweep_disk(&self, oldest: Timestamp) -> Result<bool, SweepError> {
        let (missing, mut unknown) = self.compare_disk().await?;
        let suspects = missing.iter().copied().chain(unknown.ids()).collect();
        let state = self.current_state().await?;
        let (mut lost, mut elsewhere) = (Vec::new(), Vec::new());
        for task in records::find(Arc::clone(&state), suspects).await {
            let is_held = task.object.place.nodes().contains(&self.storage.node);
            match unknown.remove(task.object.id) {
                None if is_held => lost.push(task),
                Some(found) if !is_held => elsewhere
                    .push((!found.is_checksums && lacks_copies(&state, &task.object, self.storage.max_copies), task)),
                None | Some(_) => {}
            }
        }
        let is_shared = state.shares_disk(self.storage.node);
        drop(state);
        self.record_losses(lost).await;
        for (is_useful, task) in elsewhere {
            if is_useful { self.readopt(&task).await } else { self.delete_unneeded(&task).await }
        }
        if !is_shared {
            let orphans = unknown.into_listed().filter(|found| found.written_at < oldest);
            self.delete_orphans(&self.storage.disk.backend, orphans.map(|found| found.id).collect()).await?;
        }
        Ok(!is_shared)
    }

    /// Deletes those of the listed objects that have no record, and can't get one.
    pub(super) async fn delete_orphans(
        &self,
        backend: &Backend,
        mut orphans: BTreeSet<ObjectId>,
    ) -> Result<(), SweepError> {
        let Some(&newest) = orphans.last() else { return Ok(()) };
        if self.storage.directory.read_local().queues_deletions() {
            // An upload that began before the upgrade was not announced.
            self.confirm(ObjectCommand::FenceUploads { object: newest }).await?;
        }
        let state = self.current_state().await?;
        orphans.retain(|object| !state.is_uploading(*object));
        for task in records::find(state, orphans.clone()).await {
            orphans.remove(&task.object.id);
        }
        Ok(self.delete_all(backend, orphans.into_iter().collect()).await?)
    }

    /// Returns the objects that are missing or truncated on this disk, and those that it should not have.
    async fn compare_disk(&self) -> Result<(BTreeSet<ObjectId>, Unknown), SweepError> {
        // Read the records before listing the disk, so that every recorded object must appear in the list.
        let (state, node) = (self.current_state().await?, self.storage.node);
        let expected = records::compute(move || sizes_on(&state, node)).await;
        let (mut is_found, mut unknown) = (vec![false; expected.len()], Unknown::default());
        let mut all = self.storage.disk.backend.list();
        while let Some(found) = all.try_next().await? {
            match expected.binary_search_by_key(&found.id, |(id, _)| *id) {
                Ok(at) => is_found[at] |= !found.is_checksums && found.size == expected[at].1,
                Err(_) => unknown.add(found),
            }
        }
        let missing = expected.into_iter().zip(is_found).filter(|(_, is_found)| !is_found);
        Ok((missing.map(|((id, _), _)| id).collect(), unknown))
    }

    /// Records a copy that has reappeared on this disk, for example after the disk was unmounted for a while.
    async fn readopt(&self, task: &Task) {
        let Task { meeting, file, object } = task;
        match self.storage.disk.verify(object.id, object.into(), None).await {
            Ok(_) => {
                let (meeting, file, object, node) = (*meeting, *file, object.id, self.storage.node);
                if let Err(fault) = self.propose(ObjectCommand::AddCopy { meeting, file, object, node }).await {
                    tracing::debug!(%fault, %object, "could not record a copy that has reappeared on disk");
                }
            }
            // Keep even a damaged copy until the object has enough others, because it may be all that is left.
            Err(fault) => tracing::info!(%fault, object = %object.id, "could not use an unlisted copy on this disk"),
        }
    }

    /// The time `age` milliseconds ago, by the system clock, which also sets file modification times. Nothing is that
    /// old while the clock may be wrong.
    fn time_before(&self, age: i64) -> Timestamp {
        let now = Clock::system().now();
        let is_trusted = self.storage.directory.read_local().trusts_time(now);
        Timestamp::from_millis(if is_trusted { now.millis().saturating_sub(age) } else { i64::MIN })
    }

    /// Reads the latest state. With a stale state, the sweep could delete objects that do have a record.
    pub(super) async fn current_state(&self) -> Result<Arc<State>, ReadError> {
        self.storage.directory.read_linearizable().await
    }
}

/// The objects that a node should have, with their sizes, sorted by id.
fn sizes_on(state: &State, node: NodeId) -> Vec<(ObjectId, u64)> {
    let held = state.objects().filter(|(.., object)| object.place.nodes().contains(&node));
    let mut sizes: Vec<(ObjectId, u64)> = held.map(|(.., object)| (object.id, object.size)).collect();
    sizes.sort_unstable();
    sizes
}
