//! Snapshots: plain files, which are written under a temporary name, synced, and renamed; then the folder is synced.
//!
//! ```text
//! | "PLENARY\x01" | frame: meta | frame: rows | .. | frame: no rows |
//! frame = | length: u32 LE | record (see `record`) |
//! ```

use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use plenary_directory::record::{decode, encode};
use plenary_directory::state::{Row, State};

use super::StorageFault;
use super::erasure::ErasureIndex;
use super::growth::LogGrowth;
use super::packs::grouped;
use crate::types::{LogId, SnapshotMeta};

const MAGIC: &[u8; 8] = b"PLENARY\x01";

/// The approximate size of the rows in one frame, in bytes.
const FRAME_SIZE: usize = 256 * 1024;

/// The maximum size of a frame in bytes. A larger length field indicates corruption.
const MAX_FRAME_SIZE: u32 = 1024 * 1024;

/// The number of snapshots to keep. The older one may still be in transit to a follower when a new one is finished.
const MAX_SNAPSHOTS: usize = 2;

/// A snapshot is synced after each this many bytes. The log's syncs can have to wait for all unsynced data on the disk.
const SYNC_BYTES: u64 = 8 * 1024 * 1024;

/// A finished snapshot on disk.
#[derive(Clone)]
pub(crate) struct SnapshotFile {
    pub(crate) path: PathBuf,
    /// The content, if it has been read already. Reading a large one takes many seconds.
    state: Option<Arc<State>>,
}

impl SnapshotFile {
    const fn at(path: PathBuf) -> Self {
        Self { path, state: None }
    }

    /// Checks that a received file is a complete snapshot with these metadata, and keeps its state for the installation.
    pub(crate) fn verified(self, meta: &SnapshotMeta) -> Result<Self, StorageFault> {
        let (found, state) = self.read()?;
        if found != *meta {
            return Err(StorageFault::Inconsistent("the snapshot is not the one that was announced".to_owned()));
        }
        Ok(Self { state: Some(state), ..self })
    }

    pub(super) fn read(&self) -> Result<(SnapshotMeta, Arc<State>), StorageFault> {
        let reader = SnapshotReader::open(&self.path)?;
        Ok((reader.meta.clone(), self.state.clone().map_or_else(|| reader.state().map(Arc::new), Ok)?))
    }
}

/// Omits the state, which is large and has personal data.
impl std::fmt::Debug for SnapshotFile {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SnapshotFile").field("path", &self.path).finish_non_exhaustive()
    }
}

/// The folder of snapshots.
#[derive(Debug)]
pub(crate) struct Snapshots {
    folder: PathBuf,
    current: Mutex<Option<(SnapshotMeta, SnapshotFile)>>,
    /// Counter for the names of unfinished files.
    unfinished: AtomicU64,
    erasure_index: ErasureIndex,
    growth: LogGrowth,
}

impl Snapshots {
    /// Opens the folder: removes unfinished files and finds the newest valid snapshot.
    pub(crate) fn open(folder: &Path) -> io::Result<Self> {
        fs::create_dir_all(folder)?;
        let mut finished = Vec::new();
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            match path.extension().and_then(|extension| extension.to_str()) {
                Some("snap") => finished.push(path),
                Some("tmp") => fs::remove_file(path)?,
                Some(_) | None => {}
            }
        }
        finished.sort();
        let current = finished.into_iter().rev().find_map(|path| {
            // The checksums of the frames are enough here, and much faster than building the state.
            let read = SnapshotReader::open(&path).and_then(|mut reader| {
                while !reader.next_rows()?.is_empty() {}
                Ok(reader.meta)
            });
            match read {
                Ok(meta) => Some((meta, SnapshotFile::at(path))),
                Err(error) => {
                    tracing::warn!(path = %path.display(), %error, "a snapshot can't be read and is ignored");
                    None
                }
            }
        });
        Ok(Self {
            folder: folder.to_owned(),
            current: Mutex::new(current),
            unfinished: AtomicU64::new(0),
            erasure_index: ErasureIndex::default(),
            growth: LogGrowth::default(),
        })
    }

    /// The newest snapshot.
    pub(super) fn current(&self) -> Option<(SnapshotMeta, SnapshotFile)> {
        self.current.lock().clone()
    }

    /// The log index up to which snapshots may contain data of erased people.
    pub(super) fn erasure_index(&self) -> ErasureIndex {
        self.erasure_index.clone()
    }

    /// The counter to which the log adds what it appends.
    pub(super) fn growth(&self) -> LogGrowth {
        self.growth.clone()
    }

    /// The bytes that were appended to the log since the newest snapshot was finished.
    pub(crate) fn log_bytes_since(&self) -> u64 {
        self.growth.get()
    }

    /// The size of the newest snapshot in bytes; 0 if there is none.
    pub(crate) fn current_bytes(&self) -> u64 {
        self.current().and_then(|(_, file)| fs::metadata(file.path).ok()).map_or(0, |file| file.len())
    }

    /// Ignores the newest snapshot if it ends before `purged`, because the log does not continue from there. openraft
    /// then writes a new snapshot.
    pub(super) fn discard_before(&self, purged: Option<LogId>) {
        let mut current = self.current.lock();
        if current.as_ref().is_some_and(|(meta, _)| meta.last_log_id < purged) {
            *current = None;
        }
    }

    /// Writes a snapshot of a state and makes it the current one.
    pub(super) fn write(&self, meta: &SnapshotMeta, state: &State) -> Result<SnapshotFile, StorageFault> {
        let mut writer = self.create()?;
        write_snapshot(&mut writer, meta, state)?;
        let file = writer.finish(meta)?;
        self.set_current(meta, &file)?;
        Ok(file)
    }

    /// Creates a file for the caller to write.
    pub(crate) fn create(&self) -> io::Result<SnapshotWriter> {
        let number = self.unfinished.fetch_add(1, Ordering::Relaxed);
        let path = self.folder.join(format!("{number}.tmp"));
        Ok(SnapshotWriter { file: BufWriter::new(File::create(&path)?), path, written: 0 })
    }

    /// Makes a finished snapshot the current one, unless there is a newer one. Removes old ones.
    pub(super) fn set_current(&self, meta: &SnapshotMeta, file: &SnapshotFile) -> io::Result<()> {
        let mut current = self.current.lock();
        if current.as_ref().is_none_or(|(newest, _)| newest.last_log_id <= meta.last_log_id) {
            *current = Some((meta.clone(), SnapshotFile::at(file.path.clone())));
            self.growth.reset();
        }
        drop(current);
        let mut finished: Vec<PathBuf> = fs::read_dir(&self.folder)?
            .filter_map(|entry| entry.ok().map(|entry| entry.path()))
            .filter(|path| path.extension().is_some_and(|extension| extension == "snap"))
            .collect();
        finished.sort();
        let has_erased_data = |path: &&PathBuf| index(path).is_none_or(|index| index < self.erasure_index.get());
        let kept = finished.iter().rev().take(MAX_SNAPSHOTS);
        let kept = kept.enumerate().take_while(|(place, path)| *place == 0 || !has_erased_data(path)).count();
        for old in finished.iter().rev().skip(kept) {
            fs::remove_file(old)?;
        }
        Ok(())
    }
}

/// Writes the content of a snapshot.
pub(super) fn write_snapshot(to: &mut impl Write, meta: &SnapshotMeta, state: &State) -> Result<(), StorageFault> {
    to.write_all(MAGIC)?;
    write_frame(to, &encode(meta))?;
    for rows in grouped(state.changes_since(&State::default()), FRAME_SIZE) {
        write_frame(to, &encode(&rows?))?;
    }
    write_frame(to, &encode(&Vec::<Row>::new()))?;
    Ok(())
}

/// The log index at which a finished snapshot ends, from its name.
fn index(path: &Path) -> Option<u64> {
    path.file_name()?.to_str()?.split('-').next()?.parse().ok()
}

/// An unfinished snapshot file. It is removed when dropped before [`Self::finish`].
#[derive(Debug)]
pub(crate) struct SnapshotWriter {
    file: BufWriter<File>,
    path: PathBuf,
    written: u64,
}

impl SnapshotWriter {
    /// Appends bytes that were received from another node.
    pub(crate) fn add(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all(bytes)?;
        self.written += bytes.len() as u64;
        Ok(())
    }

    /// Bytes appended so far.
    pub(crate) const fn written(&self) -> u64 {
        self.written
    }

    /// Makes the file durable under its final name.
    pub(crate) fn finish(mut self, meta: &SnapshotMeta) -> io::Result<SnapshotFile> {
        self.file.flush()?;
        self.file.get_ref().sync_all()?;
        let (index, term, node) = meta.last_log_id.map_or((0, 0, 0), |last| {
            (last.index(), last.committed_leader_id().term, last.committed_leader_id().node_id.number())
        });
        let path = self.path.with_file_name(format!("{index:020}-{term}-{node}.snap"));
        fs::rename(&self.path, &path)?;
        sync_parent(&path)?;
        Ok(SnapshotFile::at(path))
    }
}

impl Write for SnapshotWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let before = self.written;
        self.add(bytes)?;
        if self.written / SYNC_BYTES > before / SYNC_BYTES {
            self.file.get_ref().sync_data()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl Drop for SnapshotWriter {
    fn drop(&mut self) {
        // Ignore errors: after `finish`, the file has been renamed.
        drop(fs::remove_file(&self.path));
    }
}

/// Reads a snapshot.
pub(super) struct SnapshotReader<R = BufReader<File>> {
    file: R,
    pub(super) meta: SnapshotMeta,
}

impl SnapshotReader {
    pub(super) fn open(path: &Path) -> Result<Self, StorageFault> {
        Self::new(BufReader::new(File::open(path)?))
    }
}

impl<R: Read> SnapshotReader<R> {
    pub(super) fn new(mut file: R) -> Result<Self, StorageFault> {
        let mut magic = [0; MAGIC.len()];
        file.read_exact(&mut magic)?;
        if magic != *MAGIC {
            return Err(StorageFault::Inconsistent("not a snapshot".to_owned()));
        }
        let meta = decode(&read_frame(&mut file)?)?;
        Ok(Self { file, meta })
    }

    /// The state that the snapshot holds.
    pub(super) fn state(mut self) -> Result<State, StorageFault> {
        let mut frame = Vec::new().into_iter();
        let rows = std::iter::from_fn(|| {
            loop {
                if let Some(row) = frame.next() {
                    return Some(Ok(row));
                }
                match self.next_rows() {
                    Ok(rows) if rows.is_empty() => return None,
                    Ok(rows) => frame = rows.into_iter(),
                    Err(error) => return Some(Err(error)),
                }
            }
        });
        State::from_rows(rows)
    }

    fn next_rows(&mut self) -> Result<Vec<Row>, StorageFault> {
        Ok(decode(&read_frame(&mut self.file)?)?)
    }
}

fn write_frame(file: &mut impl Write, record: &[u8]) -> io::Result<()> {
    let length = u32::try_from(record.len()).map_err(io::Error::other)?;
    file.write_all(&length.to_le_bytes())?;
    file.write_all(record)
}

fn read_frame(file: &mut impl Read) -> Result<Vec<u8>, StorageFault> {
    let mut length = [0; 4];
    file.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length);
    if length > MAX_FRAME_SIZE {
        return Err(StorageFault::Inconsistent(format!("snapshot frame of {length} bytes")));
    }
    let mut record = vec![0; length as usize];
    file.read_exact(&mut record)?;
    Ok(record)
}

/// Writes a small file atomically, even across a power failure.
pub(super) fn write_durably(path: &Path, content: &[u8]) -> io::Result<()> {
    let unfinished = path.with_extension("tmp");
    let mut file = File::create(&unfinished)?;
    file.write_all(content)?;
    file.sync_all()?;
    fs::rename(&unfinished, path)?;
    sync_parent(path)
}

/// Makes the name of a file or folder durable.
pub(super) fn sync_parent(path: &Path) -> io::Result<()> {
    let folder = path.parent().ok_or_else(|| io::Error::other("a file has a folder"))?;
    File::open(folder)?.sync_all()
}
