//! Finds and deletes orphans in the bucket: objects without a record.
//!
//! After a restore, the objects that were written since the backup have no record either, but they may be the only
//! copies of those files. They are kept until the operator deletes them.

use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_directory::model::{ObjectId, Timestamp};
use plenary_directory::state::ObjectCommand;

use super::backend::{Backend, Listed};
use super::inspection::in_bucket;
use super::jobs::Amount;
use super::records;
use super::replicator::{MAX_CONCURRENT_COPIES, Replicator, delete};
use super::sweep::{SweepError, Unknown};

pub(super) const KEPT_METRIC: &str = "plenary_storage_kept_orphans";

/// The orphans in a bucket.
struct Orphans {
    /// Those that are older than the latest restore.
    kept: Vec<Listed>,
    others: Vec<Listed>,
}

/// Whether an object is older than a restore. The clock of either the node or the bucket may say so, since deleting too
/// little does less harm than deleting too much.
fn predates(object: &Listed, restore: Timestamp) -> bool {
    let created = object.id.uuid().get_timestamp().map(|time| time.to_unix().0);
    let restore_seconds = u64::try_from(restore.millis() / 1_000).unwrap_or(0);
    object.written_at <= restore || created.is_some_and(|created| created < restore_seconds)
}

impl Replicator {
    async fn find_orphans(&self, bucket: &Backend) -> Result<Orphans, SweepError> {
        let state = self.current_state().await?;
        let mut absent = in_bucket(Arc::clone(&state)).await;
        let known = records::compute(move || {
            let mut known: Vec<ObjectId> = state.objects().map(|(.., object)| object.id).collect();
            known.sort_unstable();
            known
        });
        let (known, mut unknown, mut all) = (known.await, Unknown::default(), bucket.list());
        while let Some(found) = all.try_next().await? {
            if known.binary_search(&found.id).is_err() {
                unknown.add(found);
            } else if !found.is_checksums {
                absent.remove(&found.id);
            }
        }
        self.storage.findings.add_unreadable(absent);
        // Objects can have got a record while the bucket was being listed.
        let state = self.current_state().await?;
        for task in records::find(Arc::clone(&state), unknown.ids().collect()).await {
            unknown.remove(task.object.id);
        }
        let is_kept = |orphan: &Listed| state.restored_at().is_some_and(|restore| predates(orphan, restore));
        let (kept, others) = unknown.into_listed().partition(is_kept);
        Ok(Orphans { kept, others })
    }

    /// Deletes the orphans that were written before `oldest`. Returns those that are kept because of a restore.
    pub(super) async fn sweep_bucket(&self, bucket: &Backend, oldest: Timestamp) -> Result<Amount, SweepError> {
        let Orphans { kept, others } = self.find_orphans(bucket).await?;
        for orphan in others.into_iter().filter(|orphan| orphan.written_at < oldest) {
            delete(bucket, orphan.id).await;
        }
        Ok(Amount::of(kept.iter().map(|orphan| orphan.size)))
    }

    /// Finds the orphans that are kept because of a restore, and reports them as the total of the running job.
    pub(super) async fn count_kept_orphans(&self, bucket: &Backend) -> Result<Vec<Listed>, SweepError> {
        let kept = self.find_orphans(bucket).await?.kept;
        let total = Amount::of(kept.iter().map(|orphan| orphan.size));
        self.storage.jobs.update(|status| status.total = total);
        Ok(kept)
    }

    pub(super) async fn delete_kept_orphans(&self, bucket: &Backend) -> Result<(), SweepError> {
        if self.current_state().await?.restored_at().is_none() {
            return Ok(());
        }
        let deletions = stream::iter(self.count_kept_orphans(bucket).await?).map(|orphan| async move {
            bucket.delete(orphan.id).await.map(|()| self.storage.jobs.update(|status| status.done.add(orphan.size)))
        });
        deletions.buffer_unordered(MAX_CONCURRENT_COPIES).try_collect::<()>().await?;
        // From now on, the sweep again deletes old objects whose deletion has failed.
        self.propose(ObjectCommand::UnmarkRestored).await?;
        metrics::gauge!(KEPT_METRIC).set(0.0);
        Ok(())
    }
}
