//! Handles the findings on this node's disk: records lost copies, so that they are replaced, and rewrites damaged ones.
//!
//! A damaged copy is replaced only by content that has the right hash. Until then it stays, because its other blocks
//! may be the only intact ones. An object in the bucket has no other copy, so it is only checked again.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

use futures_util::{StreamExt, stream};
use plenary_directory::model::{ObjectId, ObjectPlace};
use plenary_directory::state::ObjectCommand;
use tokio::time::Instant;

use super::records::{self, Task};
use super::replicator::{MAX_CONCURRENT_COPIES, Replicator};
use super::writing::{RewriteError, rewrite};
use crate::ticks;

const REPAIRED_METRIC: &str = "plenary_storage_repaired_total";

/// The file in the objects folder that lists the damaged objects, so that a restart does not hide them.
const DAMAGE_FILE: &str = "damaged";

impl Replicator {
    /// Records the losses that reads and the scrub find.
    pub(super) async fn record_missing(&self) {
        loop {
            ticks::next(self.timing.tick).await;
            let mut lost = self.held(self.storage.findings.take_missing()).await;
            if lost.is_empty() {
                continue;
            }
            // A copy may have arrived since it was missed.
            let disk = self.storage.disk.backend.clone();
            let lost = records::compute(move || {
                lost.retain(|task| {
                    task.object.place != ObjectPlace::Bucket && disk.lacks(task.object.id, task.object.size)
                });
                lost
            })
            .await;
            self.record_losses(lost).await;
        }
    }

    /// Records that this node has lost copies. The next sweep finds those that can't be recorded now.
    pub(super) async fn record_losses(&self, lost: Vec<Task>) {
        if lost.is_empty() {
            return;
        }
        tracing::warn!(count = lost.len(), "files that should be on the disk of this node are missing or truncated");
        let has_failed = &AtomicBool::new(false);
        let record = |Task { meeting, file, object }| async move {
            let (object, node) = (object.id, self.storage.node);
            if !has_failed.load(Ordering::Relaxed)
                && let Err(fault) =
                    self.propose(ObjectCommand::RemoveCopy { meeting, file, object, node, is_lost: true }).await
            {
                tracing::debug!(%fault, "could not record the lost copies in the directory yet");
                has_failed.store(true, Ordering::Relaxed);
            }
        };
        stream::iter(lost).for_each_concurrent(MAX_CONCURRENT_COPIES, record).await;
    }

    /// Repairs the damaged copies that reads and the scrub find.
    pub(super) async fn repair_damaged(&self) {
        let findings = &self.storage.findings;
        let mut saved = self.load_damage().await.unwrap_or_default();
        findings.add_unreadable(saved.iter().copied());
        loop {
            ticks::next(self.timing.tick).await;
            self.save_damage(&mut saved).await;
            let mut due = findings.due(Instant::now());
            for task in self.held(due.clone()).await {
                let object = task.object.id;
                due.remove(&object);
                match self.repair(&task).await {
                    Ok(()) if task.object.place == ObjectPlace::Bucket => findings.resolve(object),
                    Ok(()) => {
                        tracing::info!(%object, "repaired a damaged file on the disk of this node");
                        metrics::counter!(REPAIRED_METRIC).increment(1);
                        findings.resolve(object);
                    }
                    Err(error) => {
                        let meeting = task.meeting;
                        tracing::warn!(%object, %meeting, %error, "could not repair a damaged file; trying again later");
                        findings.postpone(object, self.timing.check, self.timing.sweep);
                    }
                }
            }
            // The directory no longer lists the remaining copies.
            due.into_iter().for_each(|object| findings.resolve(object));
        }
    }

    async fn repair(&self, task: &Task) -> Result<(), RewriteError> {
        let (storage, object) = (&self.storage, &task.object);
        if let Some(bucket) = storage.bucket.as_ref().filter(|_| object.place == ObjectPlace::Bucket) {
            bucket.verify(object.id, object.into(), Some(&self.throttle)).await?;
            return Ok(());
        }
        let mut nodes = storage.sources(object.place.nodes());
        nodes.sort_by_key(|node| *node == storage.node);
        let content = storage.read_from(&nodes, object.clone(), 0..object.size).await?;
        self.receive(task, rewrite(&storage.disk.backend, object, content, &self.throttle)).await.transpose()?;
        // The object may have been deleted during the repair. If so, delete the new copy too.
        self.delete_unneeded(task).await;
        Ok(())
    }

    fn damage_file(&self) -> PathBuf {
        self.storage.disk.backend.folder().expect("a disk has a folder").join(DAMAGE_FILE)
    }

    async fn load_damage(&self) -> Option<BTreeSet<ObjectId>> {
        serde_json::from_slice(&tokio::fs::read(self.damage_file()).await.ok()?).ok()
    }

    /// Saves the list if it has changed. If a power cut destroys the file, the next read or scrub finds the damage again.
    async fn save_damage(&self, saved: &mut BTreeSet<ObjectId>) {
        let current = self.storage.findings.unreadable();
        if current != *saved {
            match tokio::fs::write(self.damage_file(), serde_json::to_vec(&current).expect("ids are texts")).await {
                Ok(()) => *saved = current,
                Err(error) => tracing::debug!(%error, "could not save the list of damaged files"),
            }
        }
    }

    /// The records of those objects that this node or the bucket should have.
    async fn held(&self, objects: BTreeSet<ObjectId>) -> Vec<Task> {
        let mut tasks = records::find(self.storage.directory.read_local(), objects).await;
        tasks.retain(|Task { object, .. }| {
            object.place == ObjectPlace::Bucket || object.place.nodes().contains(&self.storage.node)
        });
        tasks
    }
}
