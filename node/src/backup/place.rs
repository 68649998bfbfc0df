//! The folder or bucket that holds a repository. A file is there completely or not at all.

use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, io};

use anyhow::{Context, anyhow, ensure};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::buffered::BufWriter;
use object_store::local::LocalFileSystem;
use object_store::path::Path as Key;
use object_store::prefix::PrefixStore;
use object_store::{GetResultPayload, ObjectMeta, ObjectStore, ObjectStoreExt};
use plenary_api::ports::storage::Content;
use tokio::io::AsyncWriteExt;
use tokio_util::io::ReaderStream;

use crate::config::Bucket;
use crate::storage::{BucketClients, describe};

/// The minimum size of the parts of an upload in bytes, which is S3's minimum.
const MIN_PART: usize = 5 << 20;

/// Parts are made large enough for a file to have at most this many. S3 allows 10,000.
const MAX_PARTS: u64 = 9_000;

/// How many parts of a file are uploaded concurrently.
const CONCURRENT_PARTS: usize = 2;

/// The size of the chunks read from a disk, in bytes.
const READ_SIZE: usize = 256 << 10;

/// A folder or a bucket.
pub(crate) struct Place {
    store: Arc<dyn ObjectStore>,
    /// The client for uploads, which has a longer timeout.
    uploads: Arc<dyn ObjectStore>,
    folder: Option<PathBuf>,
    /// The path or URL for messages.
    shown: String,
}

/// Why a file was not written.
#[derive(Debug, thiserror::Error)]
pub(super) enum WriteError {
    /// The content could not be read to its end.
    #[error(transparent)]
    Content(io::Error),
    #[error(transparent)]
    Place(anyhow::Error),
}

impl Place {
    /// Opens an existing folder.
    pub(crate) fn folder(folder: &Path) -> anyhow::Result<Self> {
        let shown = folder.display().to_string().trim_end_matches('/').to_owned();
        fs::read_dir(folder).with_context(|| format!("the folder {shown} can't be read"))?;
        let store = Arc::new(LocalFileSystem::new_with_prefix(folder)?.with_fsync(true));
        Ok(Self { uploads: Arc::clone(&store) as _, store, folder: Some(folder.to_owned()), shown })
    }

    /// Opens a folder, and creates it if necessary. Its parent must exist, so that a backup does not fill the system's
    /// disk when the intended disk is not mounted.
    pub(crate) fn new_folder(folder: &Path) -> anyhow::Result<Self> {
        if !folder.exists() {
            let created = DirBuilder::new().mode(0o700).create(folder);
            created.with_context(|| format!("the folder {} can't be created", folder.display()))?;
        }
        Self::folder(folder)
    }

    /// Uses a bucket. Nothing is sent yet.
    pub(crate) fn bucket(config: &Bucket) -> anyhow::Result<Self> {
        ensure!(!config.name.is_empty(), "set `name` to the name of the bucket");
        let BucketClients { uploads, requests } = BucketClients::new(config)?;
        let prefix = Key::from(config.prefix.as_str());
        let shown = format!("s3://{}/{prefix}", config.name).trim_end_matches('/').to_owned();
        let (store, uploads) = (PrefixStore::new(requests, prefix.clone()), PrefixStore::new(uploads, prefix));
        Ok(Self { store: Arc::new(store), uploads: Arc::new(uploads), folder: None, shown })
    }

    /// Writes a file of about `size` bytes, and replaces any file with this name.
    pub(super) async fn write(&self, name: &str, mut content: Content, size: u64) -> Result<(), WriteError> {
        let failed = |error: &dyn std::error::Error| WriteError::Place(self.error(name, "written", error));
        let part = usize::try_from(size / MAX_PARTS).unwrap_or(usize::MAX).max(MIN_PART);
        let mut writer = BufWriter::with_capacity(Arc::clone(&self.uploads), Key::from(name), part)
            .with_max_concurrency(CONCURRENT_PARTS);
        let copied = async {
            while let Some(bytes) = content.try_next().await.map_err(WriteError::Content)? {
                writer.put(bytes).await.map_err(|error| failed(&error))?;
            }
            Ok(())
        };
        if let Err(error) = copied.await {
            // A bucket would keep the uploaded parts. If the abort fails too, its lifecycle rule deletes them.
            let _ = writer.abort().await;
            return Err(error);
        }
        writer.shutdown().await.map_err(|error| failed(&error))
    }

    /// Reads a file. If it does not exist, the error's kind is `NotFound`.
    pub(super) async fn read(&self, name: &str) -> io::Result<Content> {
        Ok(match self.store.get(&Key::from(name)).await.map_err(to_io)?.payload {
            GetResultPayload::File(file, _) => {
                ReaderStream::with_capacity(tokio::fs::File::from_std(file), READ_SIZE).boxed()
            }
            GetResultPayload::Stream(parts) => parts.map_err(to_io).boxed(),
        })
    }

    /// Deletes a file, if it is there.
    pub(super) async fn delete(&self, name: &str) -> anyhow::Result<()> {
        match self.store.delete(&Key::from(name)).await.map_err(to_io) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(self.error(name, "deleted", &error)),
            Ok(()) | Err(_) => Ok(()),
        }
    }

    /// The files in a subfolder, at any depth.
    pub(super) async fn list(&self, folder: &str) -> anyhow::Result<Vec<ObjectMeta>> {
        self.store
            .list(Some(&Key::from(folder)))
            .try_collect()
            .await
            .map_err(|error| self.error(folder, "listed", &error))
    }

    /// The names of the files and folders at the top level.
    pub(super) async fn top_level(&self) -> anyhow::Result<Vec<String>> {
        let found = self.store.list_with_delimiter(None).await.map_err(|error| self.error("", "listed", &error))?;
        let files = found.objects.into_iter().map(|file| file.location);
        Ok(files.chain(found.common_prefixes).map(String::from).collect())
    }

    /// Deletes the unfinished files that killed processes have left in a subfolder. No process may be writing there.
    pub(super) fn remove_unfinished(&self, folder: &str) -> anyhow::Result<()> {
        let Some(path) = self.folder.as_ref().map(|root| root.join(folder)).filter(|path| path.exists()) else {
            return Ok(());
        };
        remove_unfinished(&path).map_err(|error| self.error(folder, "cleaned up", &error))
    }

    fn error(&self, name: &str, action: &str, error: &dyn std::error::Error) -> anyhow::Error {
        anyhow!("{self}/{name} can't be {action}: {}", describe(error))
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.shown)
    }
}

fn to_io(error: object_store::Error) -> io::Error {
    let text = describe(&error);
    // A missing bucket has the same HTTP status as a missing file.
    let is_missing = matches!(error, object_store::Error::NotFound { .. }) && !text.contains("NoSuchBucket");
    io::Error::new(if is_missing { io::ErrorKind::NotFound } else { io::ErrorKind::Other }, text)
}

/// `object_store` writes a file under its name followed by `#` and a number, and does not list such files.
fn remove_unfinished(folder: &Path) -> io::Result<()> {
    let is_unfinished = |name: &str| name.rsplit_once('#').is_some_and(|(_, number)| number.parse::<u64>().is_ok());
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            remove_unfinished(&entry.path())?;
        } else if is_unfinished(&entry.file_name().to_string_lossy()) {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

pub(super) fn content_of(bytes: Vec<u8>) -> Content {
    stream::iter([Ok(Bytes::from(bytes))]).boxed()
}

pub(super) async fn read_all(mut content: Content) -> io::Result<Vec<u8>> {
    let mut all = Vec::new();
    while let Some(part) = content.try_next().await? {
        all.extend_from_slice(&part);
    }
    Ok(all)
}

/// Reads content only to see whether it has an error.
pub(super) async fn read_to_end(content: Content) -> io::Result<()> {
    content.try_for_each(|_| std::future::ready(Ok(()))).await
}
