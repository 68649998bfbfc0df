//! A storage backend: this node's disk, or a bucket.

use std::fs::{self, DirBuilder, File, TryLockError};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{DirBuilderExt, FileExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use anyhow::{Context, bail};
use bytes::Bytes;
use futures_util::stream::{self, BoxStream};
use futures_util::{StreamExt, TryStreamExt};
use object_store::buffered::BufWriter;
use object_store::local::LocalFileSystem;
use object_store::path::Path as Key;
use object_store::{GetOptions, GetRange, GetResultPayload, ObjectStore, ObjectStoreExt};
use plenary_api::ports::storage::Content;
use plenary_directory::model::{NodeId, ObjectId, Timestamp};
use rustix::fs::statvfs;
use serde::{Deserialize, Serialize};
use tokio::io::AsyncWriteExt;
use tokio::runtime::Handle;
use tokio::task::spawn_blocking;
use uuid::Uuid;

use super::bucket::{Clients, describe};
use super::checksums::{BLOCK, ChecksumBuilder, Checksums};
use crate::config::Bucket;

/// The size of the chunks written to a disk.
const DISK_PART: usize = 1 << 20;

/// The size of the parts uploaded to a bucket, which is S3's minimum. S3 allows 10,000 parts, so objects are limited to
/// 52 GB.
const BUCKET_PART: usize = 5 << 20;

/// How many parts of an object are uploaded concurrently.
const MAX_CONCURRENT_PARTS: usize = 2;

/// The disk space that is left free for other uses. The cluster's store refuses changes below 64 MiB.
const RESERVED_SPACE: u64 = 1 << 30;

/// On a small disk, [`RESERVED_SPACE`] is capped at this fraction (1/n) of the disk's size.
const SMALL_DISK_DIVISOR: u64 = 4;

/// How many bytes are written between two checks of the free space.
const CHECK_INTERVAL: u64 = 16 << 20;

/// The lock file, held by the node that uses the folder.
const LOCK: &str = "lock";

/// The suffix that turns the key of an object into the key of its [`Checksums`].
const CHECKSUMS_SUFFIX: &str = ".crc";

/// Counts failed requests to a bucket.
const BUCKET_ERRORS_METRIC: &str = "plenary_storage_bucket_errors_total";

/// Why a backend can't store or return an object. Nodes send this to each other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub(crate) enum Fault {
    /// The disk with this folder is full.
    #[error("the disk with the folder {folder} is nearly full")]
    Full { folder: String },
    /// The object is not here.
    #[error("the object was not found")]
    Missing,
    /// The content of a copy has changed since it was stored.
    #[error("the copy on node {node} is damaged")]
    Damaged { node: NodeId },
    #[error("{0}")]
    Failed(String),
}

impl Fault {
    pub(super) fn failed(error: impl ToString) -> Self {
        Self::Failed(error.to_string())
    }

    pub(super) fn silent() -> Self {
        Self::failed("it did not respond in time")
    }

    /// Like `failed`, but includes the error's causes.
    pub(super) fn caused_by(error: &dyn std::error::Error) -> Self {
        Self::Failed(describe(error))
    }
}

/// Formats the faults of several nodes as one line, for the log.
pub(super) fn listed(faults: &[(NodeId, Fault)]) -> String {
    faults.iter().map(|(node, fault)| format!("node {node}: {fault}")).collect::<Vec<_>>().join("; ")
}

/// A disk folder or a bucket that stores objects.
#[derive(Debug, Clone)]
pub(crate) struct Backend {
    store: Arc<dyn ObjectStore>,
    /// The client for uploads.
    uploads: Arc<dyn ObjectStore>,
    /// The prefix of all keys.
    prefix: Key,
    part: usize,
    /// The folder on a disk.
    folder: Option<Arc<PathBuf>>,
    lock: Option<Arc<Lock>>,
}

/// Locks a folder for as long as it is open.
#[derive(Debug)]
struct Lock {
    _file: File,
    /// When the folder was opened, by the clock of its file system.
    since: SystemTime,
}

/// An entry in a backend's list of objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Listed {
    pub(super) id: ObjectId,
    pub(super) size: u64,
    pub(super) written_at: Timestamp,
    /// Whether this is the file with the object's checksums, rather than its content.
    pub(super) is_checksums: bool,
}

impl Backend {
    /// Opens a folder, creating it if needed. Two nodes can't share one, since each would delete the other's objects.
    pub(crate) fn on_disk(folder: &Path) -> anyhow::Result<Self> {
        let shown = || folder.display().to_string();
        if !folder.is_dir() {
            DirBuilder::new().mode(0o700).recursive(true).create(folder).with_context(shown)?;
        }
        let lock = File::create(folder.join(LOCK)).with_context(shown)?;
        // Ignore other errors, since some file systems don't support locks.
        if matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
            bail!("another node uses {}: give each node its own folder", shown());
        }
        let since = lock.metadata().and_then(|lock| lock.modified()).with_context(shown)?;
        let lock = Some(Arc::new(Lock { _file: lock, since }));
        let store = LocalFileSystem::new_with_prefix(folder).with_context(shown)?.with_fsync(true);
        let (store, folder) = (Arc::new(store), Some(Arc::new(folder.to_owned())));
        let uploads = Arc::clone(&store) as _;
        Ok(Self { store, uploads, prefix: Key::default(), part: DISK_PART, folder, lock })
    }

    /// Uses a bucket of S3 or an S3-compatible service. Nothing is sent yet.
    pub(crate) fn in_bucket(config: &Bucket, folder: impl ToString) -> anyhow::Result<Self> {
        // Several clusters can share a bucket, because each uses its own folder.
        let prefix = Key::from_iter(config.prefix.split('/').filter(|part| !part.is_empty()));
        let prefix = prefix.join(folder.to_string());
        Ok(Self::with_clients(Clients::new(config)?, prefix))
    }

    /// Another cluster's folder in the same bucket.
    pub(crate) fn sibling(&self, folder: &str) -> Self {
        let mut parts: Vec<_> = self.prefix.parts().collect();
        parts.pop();
        Self { prefix: Key::from_iter(parts).join(folder), ..self.clone() }
    }

    pub(super) fn with_clients(Clients { uploads, requests }: Clients, prefix: Key) -> Self {
        let (store, uploads) = (Arc::new(requests), Arc::new(uploads));
        Self { store, uploads, prefix, part: BUCKET_PART, folder: None, lock: None }
    }

    /// A bucket in memory.
    #[cfg(test)]
    pub(super) fn for_tests() -> Self {
        let store = Arc::new(object_store::memory::InMemory::new());
        let uploads = Arc::clone(&store) as _;
        Self { store, uploads, prefix: Key::from("cluster"), part: BUCKET_PART, folder: None, lock: None }
    }

    /// Changes the content of an object, but not its checksums.
    #[cfg(test)]
    pub(super) async fn overwrite(&self, id: ObjectId, content: Vec<u8>) {
        self.store.put(&self.key(id), content.into()).await.expect("written");
    }

    /// The key of an object. The end of its id is random, which spreads objects evenly over the folders.
    fn key(&self, id: ObjectId) -> Key {
        let name = id.uuid().as_simple().to_string();
        self.prefix.clone().join(&name[name.len() - 2..]).join(name.as_str())
    }

    fn checksums_key(&self, id: ObjectId) -> Key {
        Key::parse(format!("{}{CHECKSUMS_SUFFIX}", self.key(id))).expect("a key stays valid with this suffix")
    }

    /// The folder on a disk; `None` for a bucket.
    pub(super) fn folder(&self) -> Option<&Path> {
        self.folder.as_deref().map(PathBuf::as_path)
    }

    /// Whether an object is absent from this disk, or has another size. This blocks.
    pub(super) fn lacks(&self, id: ObjectId, size: u64) -> bool {
        self.folder().is_some_and(|folder| match fs::metadata(folder.join(self.key(id).as_ref())) {
            Ok(file) => file.len() != size,
            Err(error) => error.kind() == io::ErrorKind::NotFound,
        })
    }

    /// Deletes the unfinished objects of earlier processes. This visits every file, and blocks meanwhile.
    pub(super) fn remove_parts(&self) -> io::Result<()> {
        self.folder().zip(self.lock.as_ref()).map_or(Ok(()), |(folder, lock)| remove_parts(folder, lock.since))
    }

    /// Classifies an error of the store.
    fn fault(&self, error: &object_store::Error) -> Fault {
        // Check the error text too, because a missing bucket has the same HTTP status as a missing object.
        if matches!(error, object_store::Error::NotFound { .. }) && !error.to_string().contains("NoSuchBucket") {
            return Fault::Missing;
        }
        self.count_error();
        Fault::caused_by(error)
    }

    pub(super) fn count_error(&self) {
        if self.folder.is_none() {
            metrics::counter!(BUCKET_ERRORS_METRIC).increment(1);
        }
    }

    /// Whether `size` more bytes can be written.
    pub(super) fn check_room(&self, size: u64) -> Result<(), Fault> {
        self.folder.as_deref().map_or(Ok(()), |folder| check_room(folder, size))
    }

    /// The memory for writing an object of this size: the parts that are being stored, and the next one.
    pub(super) fn memory_of_write(&self, size: Option<u64>) -> u64 {
        size.unwrap_or(u64::MAX).min(((MAX_CONCURRENT_PARTS + 1) * self.part) as u64)
    }

    /// Starts writing an object. `size` is its size, if known.
    pub(crate) fn write(&self, id: ObjectId, size: Option<u64>) -> Result<BackendWriter, Fault> {
        self.check_room(size.unwrap_or(0))?;
        let writer = BufWriter::with_capacity(Arc::clone(&self.uploads), self.key(id), self.part);
        let writer = writer.with_max_concurrency(MAX_CONCURRENT_PARTS);
        let checksums = ChecksumBuilder::default();
        Ok(BackendWriter { backend: self.clone(), id, writer: Some(writer), checksums, unchecked: 0 })
    }

    /// Reads a range of an object, without verifying it.
    pub(crate) async fn read(&self, id: ObjectId, range: Range<u64>) -> Result<Content, Fault> {
        let wanted = (!range.is_empty()).then(|| GetRange::Bounded(range.clone()));
        let options = GetOptions { range: wanted, head: range.is_empty(), ..GetOptions::default() };
        let found = self.store.get_opts(&self.key(id), options).await.map_err(|error| self.fault(&error))?;
        if range.is_empty() {
            return Ok(stream::empty().boxed());
        }
        match found.payload {
            GetResultPayload::File(file, _) => Ok(read_blocks(file, found.range)),
            GetResultPayload::Stream(parts) => {
                let backend = self.clone();
                Ok(parts.inspect_err(move |_| backend.count_error()).map_err(io::Error::from).boxed())
            }
        }
    }

    /// Reads the checksums of an object of this size; `None` if they are absent or invalid.
    pub(super) async fn read_checksums(&self, id: ObjectId, size: u64) -> Result<Option<Checksums>, Fault> {
        let stored = async { self.store.get(&self.checksums_key(id)).await?.bytes().await };
        match stored.await.map_err(|error| self.fault(&error)) {
            Ok(stored) => Ok(Checksums::decode(id, size, stored)),
            Err(Fault::Missing) => Ok(None),
            Err(fault) => Err(fault),
        }
    }

    /// Stores the checksums of an object. A failure is only logged, since the next read computes them again.
    pub(super) async fn write_checksums(&self, id: ObjectId, checksums: &Checksums) {
        if let Err(error) = self.store.put(&self.checksums_key(id), checksums.encode().into()).await {
            let fault = self.fault(&error);
            tracing::info!(%fault, object = %id, "could not store the checksums of an object");
        }
    }

    /// Deletes an object and its checksums, if they are there.
    pub(crate) async fn delete(&self, id: ObjectId) -> Result<(), Fault> {
        for key in [self.key(id), self.checksums_key(id)] {
            match self.store.delete(&key).await.map_err(|error| self.fault(&error)) {
                Ok(()) | Err(Fault::Missing) => {}
                Err(fault) => return Err(fault),
            }
        }
        Ok(())
    }

    /// Lists all objects and their checksums, skipping files with other names.
    pub(super) fn list(&self) -> BoxStream<'static, Result<Listed, Fault>> {
        let listed = |meta: object_store::ObjectMeta| {
            let (id, is_checksums) = parse_name(meta.location.filename()?)?;
            let written_at = Timestamp::from_millis(meta.last_modified.timestamp_millis());
            Some(Listed { id, size: meta.size, written_at, is_checksums })
        };
        let backend = self.clone();
        let all = self.store.list(Some(&self.prefix)).map_err(move |error| backend.fault(&error));
        all.try_filter_map(move |meta| std::future::ready(Ok(listed(meta)))).boxed()
    }
}

/// Writes an object. The object does not exist until [`BackendWriter::finish`] has completed.
#[derive(Debug)]
pub(crate) struct BackendWriter {
    backend: Backend,
    id: ObjectId,
    /// `None` once the object is complete.
    writer: Option<BufWriter>,
    checksums: ChecksumBuilder,
    /// Bytes since the last check of the free space.
    unchecked: u64,
}

impl BackendWriter {
    pub(crate) async fn write(&mut self, part: &Bytes) -> Result<(), Fault> {
        self.unchecked += part.len() as u64;
        if self.unchecked >= CHECK_INTERVAL {
            self.unchecked = 0;
            self.backend.check_room(0)?;
        }
        self.checksums.add(part);
        let writer = self.writer.as_mut().expect("only `finish` takes it");
        let written = writer.write_all(part).await;
        written.map_err(|error| self.fault(&error))
    }

    pub(crate) async fn finish(mut self) -> Result<(), Fault> {
        let mut writer = self.writer.take().expect("nothing else takes it");
        let written = writer.shutdown().await;
        written.map_err(|error| self.fault(&error))?;
        if let Some(checksums) = std::mem::take(&mut self.checksums).finish(self.id) {
            self.backend.write_checksums(self.id, &checksums).await;
        }
        Ok(())
    }

    /// Classifies a write error. A full disk causes many different errors, so this checks the free space first.
    fn fault(&self, error: &io::Error) -> Fault {
        self.backend.count_error();
        self.backend.check_room(0).err().unwrap_or_else(|| Fault::caused_by(error))
    }
}

impl Drop for BackendWriter {
    /// Aborts an unfinished upload, because a bucket would keep its parts and charge for them. On a disk, the parts are
    /// already deleted.
    fn drop(&mut self) {
        let Some(mut writer) = self.writer.take().filter(|_| self.backend.folder.is_none()) else { return };
        // If there is no runtime, the process is about to end, so skip the abort.
        if let Ok(runtime) = Handle::try_current() {
            runtime.spawn(async move {
                if let Err(error) = writer.abort().await {
                    let error = describe(&error);
                    tracing::info!(%error, "could not abort an upload; its parts remain until the bucket deletes incomplete uploads");
                }
            });
        }
    }
}

/// Reads a range of a file in parts of one block, which can be verified without being copied.
fn read_blocks(file: File, range: Range<u64>) -> Content {
    let read = |file: File, left: Range<u64>| {
        let mut part = vec![0; usize::try_from(left.end - left.start).map_or(BLOCK, |length| length.min(BLOCK))];
        file.read_exact_at(&mut part, left.start)?;
        let left = left.start + part.len() as u64..left.end;
        io::Result::Ok(Some((Bytes::from(part), (file, left))))
    };
    let next = move |(file, left): (File, Range<u64>)| async move {
        if left.is_empty() {
            Ok(None)
        } else {
            spawn_blocking(move || read(file, left)).await.map_err(io::Error::from)?
        }
    };
    stream::try_unfold((file, range), next).boxed()
}

/// Whether `size` more bytes fit on the disk of a folder while leaving the reserve free.
pub(crate) fn check_room(folder: &Path, size: u64) -> Result<(), Fault> {
    check_room_above(folder, size, |reserve| reserve)
}

/// Like [`check_room`], for data that would be lost otherwise. It may use half of the reserved space.
pub(crate) fn check_room_in_reserve(folder: &Path, size: u64) -> Result<(), Fault> {
    check_room_above(folder, size, |reserve| reserve / 2)
}

fn check_room_above(folder: &Path, size: u64, kept_of: fn(u64) -> u64) -> Result<(), Fault> {
    let found = statvfs(folder).map_err(|error| Fault::failed(format!("{}: {error}", folder.display())))?;
    let (free, all) = (found.f_bavail * found.f_frsize, found.f_blocks * found.f_frsize);
    let kept = kept_of(RESERVED_SPACE.min(all / SMALL_DISK_DIVISOR));
    let has_room = free.checked_sub(size).is_some_and(|left| left >= kept);
    if has_room { Ok(()) } else { Err(Fault::Full { folder: folder.display().to_string() }) }
}

/// The object that a file belongs to, and whether the file has its checksums.
fn parse_name(name: &str) -> Option<(ObjectId, bool)> {
    let stem = name.strip_suffix(CHECKSUMS_SUFFIX);
    Some((ObjectId::from_uuid(Uuid::try_parse(stem.unwrap_or(name)).ok()?), stem.is_some()))
}

/// Deletes the unfinished files that were last written before `since`. A `#` and a number follow their names.
fn remove_parts(folder: &Path, since: SystemTime) -> io::Result<()> {
    let is_part = |name: &str| name.split_once('#').is_some_and(|(name, _)| parse_name(name).is_some());
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        // A part of this process can disappear at any moment, so an error means that it is not old.
        let is_old = || entry.metadata().and_then(|part| part.modified()).is_ok_and(|written| written < since);
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            remove_parts(&entry.path(), since)?;
        } else if is_part(&entry.file_name().to_string_lossy()) && is_old() {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn read(backend: &Backend, id: ObjectId, range: Range<u64>) -> Result<Vec<u8>, Fault> {
        let parts: Vec<Bytes> = backend.read(id, range).await?.try_collect().await.map_err(Fault::failed)?;
        Ok(parts.concat())
    }

    #[tokio::test]
    async fn objects_are_there_as_a_whole_or_not_at_all() {
        let folder = tempfile::tempdir().expect("a folder");
        let backend = Backend::on_disk(folder.path()).expect("a backend");
        let id = ObjectId::from_uuid(Uuid::from_u128(7));
        let content: Vec<u8> = (0..3_000_000_u32).map(|at| (at % 251) as u8).collect();
        let mut writer = backend.write(id, None).expect("room");
        for part in content.chunks(100_000) {
            writer.write(&Bytes::copy_from_slice(part)).await.expect("written");
        }
        assert_eq!(read(&backend, id, 0..1).await, Err(Fault::Missing), "not finished yet");
        writer.finish().await.expect("stored");
        assert_eq!(read(&backend, id, 0..3_000_000).await, Ok(content.clone()));
        assert_eq!(read(&backend, id, 999..1_500_001).await, Ok(content[999..1_500_001].to_vec()));
        let all: Vec<Listed> = backend.list().try_collect().await.expect("listed");
        let mut all: Vec<_> = all.iter().map(|one| (one.id, one.is_checksums, one.size)).collect();
        all.sort_unstable();
        assert_eq!(all, [(id, false, 3_000_000), (id, true, 52)]);
        backend.delete(id).await.expect("deleted");
        assert_eq!(backend.list().count().await, 0);
        backend.delete(id).await.expect("deleted already");
        assert_eq!(read(&backend, id, 0..1).await, Err(Fault::Missing));
    }

    #[tokio::test]
    async fn an_empty_object_can_be_stored() {
        let folder = tempfile::tempdir().expect("a folder");
        let backend = Backend::on_disk(folder.path()).expect("a backend");
        let id = ObjectId::from_uuid(Uuid::from_u128(7));
        assert_eq!(read(&backend, id, 0..0).await, Err(Fault::Missing));
        backend.write(id, Some(0)).expect("room").finish().await.expect("stored");
        assert_eq!(read(&backend, id, 0..0).await, Ok(Vec::new()));
    }

    #[test]
    fn unfinished_objects_of_a_killed_process_are_removed() {
        let folder = tempfile::tempdir().expect("a folder");
        fs::create_dir(folder.path().join("07")).expect("a folder");
        let id = Uuid::from_u128(7).simple();
        let names =
            [format!("{id}"), format!("{id}#1"), format!("{id}.crc#1"), "#notes#".to_owned(), format!("{id}#2")];
        let [old @ .., new] = names.map(|name| folder.path().join("07").join(name));
        for path in &old {
            File::create(path).and_then(|file| file.set_modified(SystemTime::UNIX_EPOCH)).expect("written");
        }
        let backend = Backend::on_disk(folder.path()).expect("a backend");
        fs::write(&new, "an upload of this process").expect("written");
        backend.remove_parts().expect("removed");
        assert_eq!((old.map(|path| path.exists()), new.exists()), ([true, false, false, true], true));
    }

    #[test]
    fn two_nodes_cannot_use_the_same_folder() {
        let folder = tempfile::tempdir().expect("a folder");
        let first = Backend::on_disk(folder.path()).expect("a backend");
        let refused = Backend::on_disk(folder.path()).expect_err("it is in use").to_string();
        assert!(refused.contains("another node uses"), "{refused}");
        drop(first);
        Backend::on_disk(folder.path()).expect("a backend");
    }

    #[test]
    fn a_disk_without_room_is_named() {
        let folder = tempfile::tempdir().expect("a folder");
        let backend = Backend::on_disk(folder.path()).expect("a backend");
        let full = Fault::Full { folder: folder.path().display().to_string() };
        assert_eq!(backend.check_room(u64::MAX / 2), Err(full));
    }
}
