//! Makes a backup while the cluster changes.
//!
//! The cluster does not keep objects for a backup, so an object may be deleted before it is copied. A backup therefore
//! works in passes. Each pass reads a newer state and copies the objects that the repository still lacks. The first
//! state whose objects are all there becomes the backup. A pass only copies what was created during the previous pass,
//! so the passes quickly get shorter.

use std::collections::BTreeMap;
use std::path::Path;

use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_directory::model::ObjectId;
use serde::Serialize;
use uuid::Uuid;

use super::CONCURRENT_OBJECTS;
use super::lock::{self, Mode};
use super::manifest::{Entry, Manifest, Name, amount};
use super::passphrase::Passphrase;
use super::place::{Place, WriteError};
use super::progress::Progress;
use super::repository::Repository;
use super::socket::{Connection, Request};
use crate::storage::Amount;

/// An object counts as unreadable if it is still in the state after this many failed attempts.
const MAX_ATTEMPTS: usize = 3;

/// The maximum number of passes. The state of the last pass is stored even if it lacks objects.
const MAX_PASSES: usize = 30;

/// The result of a backup.
#[derive(Debug, Serialize)]
pub(crate) struct Created {
    pub(crate) name: Name,
    /// The objects that the backup needs.
    pub(crate) total: Amount,
    /// The objects that this run has copied.
    pub(crate) copied: Amount,
    /// The objects that the cluster could not read, each with the reason.
    pub(crate) missing: Vec<String>,
}

/// Backs up the cluster of the node that runs on `data_dir`.
pub(crate) async fn create(
    data_dir: &Path,
    place: impl FnOnce() -> anyhow::Result<Place>,
    passphrase: Option<&Passphrase>,
    progress: &Progress,
) -> anyhow::Result<Created> {
    // Close this connection immediately. The first pass can take hours, and the node would keep its state in memory.
    let first = Connection::open(data_dir).await?.manifest().await?;
    let repository = Repository::open_or_create(place()?, passphrase, Uuid::from_u128(first.cluster)).await?;
    let run = async {
        let (stored, failures, copied) = (repository.objects().await?, BTreeMap::new(), Vec::new());
        Run { data_dir, repository: &repository, progress, stored, failures, copied }.finish(first).await
    };
    lock::hold(&repository.place, Mode::Shared, run).await
}

/// A backup in progress.
struct Run<'r> {
    data_dir: &'r Path,
    repository: &'r Repository,
    progress: &'r Progress,
    /// The objects in the repository, each with the size of its file.
    stored: BTreeMap<ObjectId, u64>,
    /// The reasons why objects could not be read, one per attempt.
    failures: BTreeMap<ObjectId, Vec<String>>,
    /// The sizes of the objects that this run has copied.
    copied: Vec<u64>,
}

impl Run<'_> {
    async fn finish(mut self, first: Manifest) -> anyhow::Result<Created> {
        self.copy_new(&first).await?;
        drop(first);
        let mut passes = 1;
        loop {
            let mut connection = Connection::open(self.data_dir).await?;
            let manifest = connection.manifest().await?;
            passes += 1;
            if self.copy_new(&manifest).await? == 0 || passes == MAX_PASSES {
                return self.store(manifest, connection).await;
            }
        }
    }

    /// Copies the objects that the repository lacks, except unreadable ones. Returns how many could not be read.
    async fn copy_new(&mut self, manifest: &Manifest) -> anyhow::Result<usize> {
        let is_worth_trying = |entry: &&Entry| self.failures.get(&entry.object.id).map_or(0, Vec::len) < MAX_ATTEMPTS;
        let new: Vec<&Entry> = self.lacking(manifest).filter(is_worth_trying).collect();
        self.progress.plan(amount(new.iter().copied()));
        let (data_dir, repository, progress) = (self.data_dir, self.repository, self.progress);
        let copy = async |entry| match copy(data_dir, repository, entry, progress).await {
            Ok(()) => Ok((entry, None)),
            Err(WriteError::Content(error)) => Ok((entry, Some(error.to_string()))),
            Err(WriteError::Place(error)) => Err(error),
        };
        let (mut results, mut failed) = (stream::iter(new).map(&copy).buffer_unordered(CONCURRENT_OBJECTS), 0);
        while let Some((entry, failure)) = results.try_next().await? {
            progress.finish_object();
            if let Some(reason) = failure {
                self.failures.entry(entry.object.id).or_default().push(reason);
                failed += 1;
            } else {
                self.stored.insert(entry.object.id, repository.file_size(entry));
                self.copied.push(entry.object.size);
            }
        }
        Ok(failed)
    }

    /// The objects whose files are missing or have the wrong size.
    fn lacking<'m>(&self, manifest: &'m Manifest) -> impl Iterator<Item = &'m Entry> {
        manifest
            .objects
            .iter()
            .filter(|entry| self.stored.get(&entry.object.id) != Some(&self.repository.file_size(entry)))
    }

    async fn store(self, mut manifest: Manifest, connection: Connection) -> anyhow::Result<Created> {
        let explain = |entry: &Entry| {
            let reason = self.failures.get(&entry.object.id).and_then(|reasons| reasons.last());
            (entry.object.id, format!("{entry}: {}", reason.map_or("", String::as_str)))
        };
        let (ids, missing) = self.lacking(&manifest).map(explain).unzip();
        manifest.missing = ids;
        let name = self.repository.write_backup(&manifest, connection.into_content(&Request::State).await?).await?;
        Ok(Created { name, total: manifest.amount(), copied: Amount::of(self.copied), missing })
    }
}

async fn copy(data_dir: &Path, repository: &Repository, entry: &Entry, progress: &Progress) -> Result<(), WriteError> {
    let content = async { Connection::open(data_dir).await?.into_content(&Request::Object(entry.clone())).await };
    repository.write_object(entry, progress.count(content.await.map_err(WriteError::Content)?)).await
}
