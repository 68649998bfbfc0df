//! Finds and deletes orphans in the bucket: objects without a record.
//!
//! A restored cluster has its own folder in the bucket. After the takeover, it deletes the objects that it has copied from
//! the original's folder. The others may be the only copies of files that are newer than the backup, so they are kept until
//! the operator deletes them. Releases before 0.7.0 restored into the original's folder, where the same applies.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_directory::model::{ObjectId, Timestamp};
use plenary_directory::state::{BUCKET_SWEEP_JOB, ObjectCommand};

use super::backend::{Backend, Fault, Listed};
use super::inspection::in_bucket;
use super::jobs::{Amount, Job};
use super::records;
use super::replicator::{MAX_CONCURRENT_COPIES, Replicator};
use super::sweep::{SweepError, Unknown};

pub(super) const KEPT_METRIC: &str = "plenary_storage_kept_orphans";

const AWAITS_TAKEOVER: &str =
    "the bucket has the files of the original cluster, which stay until you run `plenary cluster take-over`";

const KEEPS_ORPHANS: &str = "the bucket has files that the restored backup does not know, and that erasure does not \
                             reach: run `plenary storage orphans --delete`";

/// The objects in one folder of a bucket that this cluster does not use.
struct Orphans {
    folder: Backend,
    /// Those that are kept because of a restore.
    kept: Vec<Listed>,
    others: Vec<Listed>,
}

fn kept_amount<'o>(folders: impl IntoIterator<Item = &'o Orphans>) -> Amount {
    Amount::of(folders.into_iter().flat_map(|folder| &folder.kept).map(|orphan| orphan.size))
}

/// Whether an object is older than a restore. The clock of either the node or the bucket may say so, since deleting too
/// little does less harm than deleting too much.
fn predates(object: &Listed, restore: Timestamp) -> bool {
    let created = object.id.uuid().get_timestamp().map(|time| time.to_unix().0);
    let restore_seconds = u64::try_from(restore.millis() / 1_000).unwrap_or(0);
    object.written_at <= restore || created.is_some_and(|created| created < restore_seconds)
}

impl Replicator {
    /// The orphans in this cluster's folder, and in those of the clusters from which it was restored.
    async fn find_orphans(&self, bucket: &Backend) -> Result<(Orphans, Vec<Orphans>), SweepError> {
        let state = self.current_state().await?;
        let mut absent = in_bucket(Arc::clone(&state)).await;
        // Only what this cluster has in its own folder can go from a former one.
        let is_restored = !state.former_bucket_folders().is_empty();
        let mut copied = if is_restored && !state.awaits_takeover() { absent.clone() } else { BTreeSet::new() };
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
        copied.retain(|object| !absent.contains(object));
        self.storage.findings.add_unreadable(absent);
        // Objects can have got a record while the bucket was being listed.
        let state = self.current_state().await?;
        for task in records::find(Arc::clone(&state), unknown.ids().collect()).await {
            unknown.remove(task.object.id);
        }
        let restored_in_place = state.restored_at().filter(|_| state.bucket_folder().is_none());
        let is_kept = |orphan: &Listed| restored_in_place.is_some_and(|restore| predates(orphan, restore));
        let (kept, others) = unknown.into_listed().partition(is_kept);
        let (own, mut former) = (Orphans { folder: bucket.clone(), kept, others }, Vec::new());
        for name in state.former_bucket_folders() {
            let (folder, mut found) = (bucket.sibling(name), Unknown::default());
            let mut all = folder.list();
            while let Some(one) = all.try_next().await? {
                found.add(one);
            }
            let (others, kept) = found.into_listed().partition(|one| copied.contains(&one.id));
            former.push(Orphans { folder, kept, others });
        }
        Ok((own, former))
    }

    /// Deletes the orphans that were written before `oldest`. Returns those that are kept because of a restore.
    pub(super) async fn sweep_bucket(&self, bucket: &Backend, oldest: Timestamp) -> Result<Amount, SweepError> {
        let (own, former) = self.find_orphans(bucket).await?;
        let old = own.others.iter().filter(|orphan| orphan.written_at < oldest);
        self.delete_orphans(bucket, old.map(|orphan| orphan.id).collect()).await?;
        for Orphans { folder, others, .. } in &former {
            self.delete_all(folder, others.iter().map(|orphan| orphan.id).collect()).await?;
        }
        Ok(kept_amount(former.iter().chain([&own])))
    }

    /// Tells the operator about the orphans that are kept. They leave a requested sweep incomplete.
    pub(super) async fn report_kept(&self, kept: Amount, is_requested: bool) {
        metrics::gauge!(KEPT_METRIC).set(kept.objects as f64);
        if kept.objects > 0 {
            let awaits_takeover = self.storage.directory.read_local().awaits_takeover();
            let cause = if awaits_takeover { AWAITS_TAKEOVER } else { KEEPS_ORPHANS };
            tracing::warn!(files = kept.objects, bytes = kept.bytes, cause, "files are kept because of a restore");
            if is_requested {
                self.postpone(BUCKET_SWEEP_JOB, cause).await;
            }
        }
    }

    /// Reports the orphans that are kept because of a restore as the total of the running job, and deletes them if asked.
    pub(super) async fn handle_kept_orphans(&self, bucket: &Backend, job: Job) -> Result<(), SweepError> {
        let state = self.current_state().await?;
        if job == Job::DeleteOrphans && state.awaits_takeover() {
            return Err(Fault::failed(AWAITS_TAKEOVER).into());
        }
        if state.restored_at().is_none() {
            return Ok(());
        }
        drop(state);
        let (own, mut folders) = self.find_orphans(bucket).await?;
        folders.push(own);
        self.storage.jobs.update(|status| status.total = kept_amount(&folders));
        if job != Job::DeleteOrphans {
            return Ok(());
        }
        for Orphans { folder, kept, .. } in folders {
            let folder = &folder;
            let deletions = stream::iter(kept).map(|orphan| async move {
                folder.delete(orphan.id).await.map(|()| self.storage.jobs.update(|status| status.done.add(orphan.size)))
            });
            deletions.buffer_unordered(MAX_CONCURRENT_COPIES).try_collect::<()>().await?;
        }
        // From now on, the sweep again deletes old objects whose deletion has failed.
        self.propose(ObjectCommand::UnmarkRestored).await?;
        metrics::gauge!(KEPT_METRIC).set(0.0);
        Ok(())
    }
}
