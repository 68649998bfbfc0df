//! Checks that backups can be restored, by reading everything that they need.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context;
use futures_util::{StreamExt, stream};
use plenary_api::auth::Keyring;
use plenary_directory::model::ObjectId;
use serde::Serialize;
use uuid::Uuid;

use super::CONCURRENT_OBJECTS;
use super::manifest::{Entry, Manifest, Name, amount};
use super::place::read_to_end;
use super::progress::Progress;
use super::repository::Repository;
use crate::link::ClusterKeys;
use crate::storage::Amount;

/// The result of checking one backup.
#[derive(Debug, Serialize)]
pub(crate) struct Verified {
    pub(crate) name: Name,
    /// The objects that the backup needs.
    pub(crate) total: Amount,
    /// What is wrong, one sentence per file. Empty if the backup is intact.
    pub(crate) faults: Vec<String>,
}

/// Checks these backups. An object that several of them need is read once.
pub(crate) async fn verify(repository: &Repository, names: &[Name], progress: &Progress) -> Vec<Verified> {
    let (mut checked, mut results) = (BTreeMap::new(), Vec::new());
    for &name in names {
        let manifest = repository.read_backup(name).await.and_then(|(manifest, _)| keys(&manifest).map(|_| manifest));
        results.push(match manifest {
            Ok(manifest) => {
                let faults = check_objects(repository, &manifest, &mut checked, progress).await;
                Verified { name, total: manifest.amount(), faults }
            }
            Err(error) => Verified { name, total: Amount::default(), faults: vec![format!("{error:#}")] },
        });
    }
    results
}

/// Returns the faults of a backup's objects. `checked` has the result for each object that was already read.
async fn check_objects(
    repository: &Repository,
    manifest: &Manifest,
    checked: &mut BTreeMap<ObjectId, Option<String>>,
    progress: &Progress,
) -> Vec<String> {
    let new: Vec<&Entry> = manifest.objects.iter().filter(|entry| !checked.contains_key(&entry.object.id)).collect();
    progress.plan(amount(new.iter().copied()));
    let results = stream::iter(new).map(|entry| async move {
        let read = async { read_to_end(progress.count(repository.read_object(entry).await?)).await }.await;
        progress.finish_object();
        (entry.object.id, read.err().map(|error| repository.object_fault(entry, &error)))
    });
    checked.extend(results.buffer_unordered(CONCURRENT_OBJECTS).collect::<Vec<_>>().await);
    let never_copied: BTreeSet<ObjectId> = manifest.missing.iter().copied().collect();
    let faults = manifest.objects.iter().filter_map(|entry| {
        let fault = checked.get(&entry.object.id)?.as_ref()?;
        let cause = if never_copied.contains(&entry.object.id) { "; the cluster could not read it either" } else { "" };
        Some(format!("{fault}{cause}"))
    });
    faults.collect()
}

/// The cluster's keys in a backup. Also checks the keyring.
pub(super) fn keys(manifest: &Manifest) -> anyhow::Result<ClusterKeys> {
    Keyring::from_bytes(&manifest.keyring).context("the audit trail's keys in the backup can't be read")?;
    let keys = ClusterKeys::from_json(Uuid::from_u128(manifest.cluster), &manifest.keys);
    keys.context("the cluster's keys in the backup can't be read")
}
