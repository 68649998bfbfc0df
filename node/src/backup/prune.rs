//! Deletes old backups, and the objects that no remaining backup needs.

use std::collections::BTreeMap;

use anyhow::Context;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_directory::model::{ObjectId, Timestamp};
use serde::Serialize;

use super::CONCURRENT_OBJECTS;
use super::lock::{self, Mode};
use super::manifest::Name;
use super::progress::Progress;
use super::repository::Repository;
use crate::storage::Amount;

/// Which backups to keep. A backup is kept if either rule applies to it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Keep {
    /// The number of newest backups. The newest one is kept even if this is 0.
    pub(crate) last: usize,
    /// The backups from this time on.
    pub(crate) since: Option<Timestamp>,
}

/// What a prune deletes.
#[derive(Debug, Serialize)]
pub(crate) struct Pruned {
    pub(crate) kept: Vec<Name>,
    pub(crate) deleted: Vec<Name>,
    pub(crate) freed: Amount,
}

/// What [`prune`] would delete.
pub(crate) async fn dry_run(repository: &Repository, keep: Keep) -> anyhow::Result<Pruned> {
    Ok(plan(repository, keep).await?.0)
}

pub(crate) async fn prune(repository: &Repository, keep: Keep, progress: &Progress) -> anyhow::Result<Pruned> {
    let work = async {
        let (pruned, unused) = plan(repository, keep).await?;
        // Delete the backups first, so that an interruption leaves no backup without its objects.
        for name in &pruned.deleted {
            repository.delete_backup(*name).await?;
        }
        progress.plan(pruned.freed);
        let deletions = stream::iter(unused).map(|(id, size)| async move {
            progress.add_bytes(size);
            progress.finish_object();
            repository.delete_object(id).await
        });
        deletions.buffer_unordered(CONCURRENT_OBJECTS).try_collect::<()>().await?;
        repository.remove_unfinished()?;
        Ok(pruned)
    };
    lock::hold(&repository.place, Mode::Exclusive, work).await
}

/// Also returns the unused objects with their sizes.
async fn plan(repository: &Repository, keep: Keep) -> anyhow::Result<(Pruned, BTreeMap<ObjectId, u64>)> {
    let mut deleted = repository.names().await?;
    let recent = keep.since.map_or(0, |since| deleted.iter().filter(|name| name.0 >= since).count());
    let kept = deleted.split_off(deleted.len().saturating_sub(keep.last.max(recent).max(1)));
    let mut unused = repository.objects().await?;
    for name in &kept {
        let manifest = repository.read_manifest(*name).await;
        let manifest =
            manifest.context("nothing was deleted; if a backup is damaged, delete its file and try again")?;
        for entry in manifest.objects {
            unused.remove(&entry.object.id);
        }
    }
    Ok((Pruned { kept, deleted, freed: Amount::of(unused.values().copied()) }, unused))
}
