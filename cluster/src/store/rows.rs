//! The interface for storing the rows of the applied state, and its implementation with sled.
//!
//! ```text
//! write ─► batch 1 and its undo record ─► batch 2 and .. ─► last batch, new checksum, undo records removed
//! ```
//!
//! Each batch is atomic in sled. An interrupted write is undone at the next start, so that the whole write is atomic.
//! If a very large write is interrupted, the checksum does not match, and the rows are restored from the log instead.

use std::fs;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use arc_swap::ArcSwapOption;
use parking_lot::{Mutex, RwLock};
use plenary_directory::format::struct_layout;
use plenary_directory::record::{decode, encode, encode_value};
use plenary_directory::state::{Change, Row};
use sled::Batch;

use super::{StorageFault, snapshot};

/// Size of sled's page cache. The state is read from memory, so the cache serves only writes and restarts. sled
/// evicts pages in batches, so it can hold several thousand more.
const CACHE_BYTES: u64 = 4 * 1024 * 1024;

/// Interval of sled's flusher, which also collects garbage. Nothing else syncs the rows.
const FLUSH_EVERY_MS: u64 = 500;

/// The key in the `meta` tree for the file name of the snapshot that is being installed.
const INSTALLING_KEY: &str = "installing";

/// The key in the `sm` tree for the [`Checksum`] of all other rows.
const CHECKSUM_KEY: &[u8] = b"\0\0sum";

/// The key prefix in the `sm` tree for the undo record of a [`PartialWrite`]; a batch number follows. Undo records
/// exist until the last batch is written.
const UNDO_KEY: &[u8] = b"\0\0undo";

/// The maximum number of changes in one batch. Until a batch ends, sled keeps every version of every page that it
/// touches, which costs ten KiB or more per row.
const MAX_BATCH_CHANGES: usize = if cfg!(test) { 16 } else { 512 };

/// The maximum size of an undo record, unless a single row needs more. Undo records have adjacent keys, and sled puts
/// up to 16 of them on one page. A page that reaches [`BLOB_THRESHOLD`] moves to a separate file, which sled neither
/// syncs nor removes.
const MAX_UNDO_BYTES: usize = 6 * 1024;

/// Only this many bytes of a write get undo records. Otherwise, deleting large meetings would copy all their content, and
/// the last batch would hold that copy in memory several times.
const MAX_UNDO_BYTES_PER_WRITE: usize = 2 * 1024 * 1024;

/// How long to wait for sled to close. It never finishes if it has failed to write a blob file, such as on a full disk.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// The garbage that even the smallest database may have.
const MIN_GARBAGE_BYTES: u64 = 32 * 1024 * 1024;

/// Keeps batches and the closing of a database apart. sled has one lock for all databases of a process, and deadlocks
/// if one closes while another writes a batch.
static CLOSING: RwLock<()> = RwLock::new(());

/// See [`MAX_UNDO_BYTES`].
const BLOB_THRESHOLD: usize = 128 * 1024;

/// The overhead per row in an undo record, in bytes, in addition to its key and value.
const UNDO_OVERHEAD: usize = 8;

const _: () = assert!(17 * MAX_UNDO_BYTES < BLOB_THRESHOLD);

/// Changes to the rows, computed one at a time.
pub(crate) type Changes<'c> = &'c mut dyn Iterator<Item = Result<Change, StorageFault>>;

/// Rows by key. Writes are atomic and ordered, but not synced individually.
pub(crate) trait Rows: std::fmt::Debug + Send + Sync + 'static {
    /// The value under `key`.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageFault>;

    /// All rows with keys from `first` on, in order.
    fn from(&self, first: &[u8]) -> Box<dyn Iterator<Item = Result<Row, StorageFault>> + '_>;

    /// Applies all `changes` or none: a write that failed halfway is undone or detected at the next start.
    fn write(&self, changes: Changes<'_>) -> Result<(), StorageFault>;

    /// Removes all rows, leaving no trace on disk. An interrupted call also leaves no rows.
    fn recreate(&self) -> Result<(), StorageFault>;

    /// Whether the files are mostly garbage, which only [`Self::recreate`] removes.
    fn is_bloated(&self) -> bool {
        false
    }

    /// Fails if written data did not reach the disk, which is usually detected after `write` has returned. Never
    /// blocks.
    fn check(&self) -> Result<(), StorageFault>;

    /// The file name of the snapshot that is being installed.
    fn installing(&self) -> Result<Option<String>, StorageFault>;

    /// Records which snapshot is being installed, if any.
    fn set_installing(&self, name: Option<&str>) -> Result<(), StorageFault>;
}

/// The number of rows and the sum of their checksums. This detects rows that sled has lost without reporting an error.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
struct Checksum {
    rows: u64,
    checksums: u64,
}

struct_layout!(Checksum { rows, checksums });

impl Checksum {
    fn add(&mut self, key: &[u8], value: &[u8]) {
        self.rows = self.rows.wrapping_add(1);
        self.checksums = self.checksums.wrapping_add(checksum(key, value));
    }

    fn remove(&mut self, key: &[u8], value: &[u8]) {
        self.rows = self.rows.wrapping_sub(1);
        self.checksums = self.checksums.wrapping_sub(checksum(key, value));
    }
}

/// One batch of a larger write: the changes for sled, and the previous values needed to undo them.
#[derive(Debug, Default)]
struct PartialWrite {
    batch: Batch,
    before: Vec<(Vec<u8>, Option<Vec<u8>>)>,
    bytes: usize,
}

impl PartialWrite {
    fn add(&mut self, Change { key, before, after }: Change) {
        self.bytes += undo_bytes(&key, before.as_ref());
        match after {
            Some(value) => self.batch.insert(key.as_slice(), value),
            None => self.batch.remove(key.as_slice()),
        }
        self.before.push((key, before));
    }

    fn fits(&self, Change { key, before, .. }: &Change) -> bool {
        let fits = self.bytes + undo_bytes(key, before.as_ref()) <= MAX_UNDO_BYTES;
        self.before.is_empty() || (self.before.len() < MAX_BATCH_CHANGES && fits)
    }
}

fn undo_bytes(key: &[u8], before: Option<&Vec<u8>>) -> usize {
    UNDO_OVERHEAD + key.len() + before.map_or(0, Vec::len)
}

fn undo_key(number: u32) -> Vec<u8> {
    [UNDO_KEY, &number.to_be_bytes()].concat()
}

/// Undoes an interrupted write by reverting its batches in reverse order.
fn undo_interrupted_write(rows: &sled::Tree) -> Result<(), StorageFault> {
    while let Some(last) = rows.scan_prefix(UNDO_KEY).next_back() {
        let (name, undo) = last?;
        let mut batch = Batch::default();
        for (key, before) in decode::<Vec<(Vec<u8>, Option<Vec<u8>>)>, _>(&undo)?.into_iter().rev() {
            match before {
                Some(value) => batch.insert(key, value),
                None => batch.remove(key),
            }
        }
        batch.remove(name);
        apply_batch(rows, batch)?;
    }
    Ok(())
}

fn checksum(key: &[u8], value: &[u8]) -> u64 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(key);
    hasher.update(value);
    u64::from(hasher.finalize())
}

#[derive(Debug)]
pub(super) struct SledRows {
    /// The database's initial folder. Each recreation replaces it with `<folder>.1`, `<folder>.2` and so on.
    folder: PathBuf,
    /// The open database; `None` while it is being recreated.
    database: ArcSwapOption<Database>,
    sum: Mutex<Checksum>,
}

/// An open database.
#[derive(Debug)]
struct Database {
    /// sled's configuration, kept because it holds the first error from sled's background work.
    config: sled::Config,
    rows: sled::Tree,
    meta: sled::Tree,
    file: PathBuf,
    /// The size of all keys and values.
    row_bytes: AtomicU64,
    /// The size of the file after a write to the empty database, which has no garbage of earlier writes.
    fresh_bytes: AtomicU64,
}

impl SledRows {
    /// Opens the folder, or creates it. Reads every row and checks that all are intact.
    pub(super) fn open(folder: &Path) -> Result<Self, StorageFault> {
        let mut folders = folders(folder)?;
        let (_, newest) = folders.pop().unwrap_or_else(|| (0, folder.to_owned()));
        for (_, old) in folders {
            fs::remove_dir_all(old)?;
        }
        let (database, sum) = Database::open(&newest)?;
        Ok(Self { folder: folder.to_owned(), database: ArcSwapOption::from_pointee(database), sum: Mutex::new(sum) })
    }

    /// Removes the folder. Its content can be restored from the log and the snapshots.
    pub(super) fn remove(folder: &Path) -> io::Result<()> {
        for (_, path) in folders(folder)? {
            fs::remove_dir_all(path)?;
        }
        snapshot::sync_parent(folder)
    }

    fn database(&self) -> Result<Arc<Database>, StorageFault> {
        self.database.load_full().ok_or_else(|| StorageFault::Inconsistent("the rows are being recreated".to_owned()))
    }

    /// Closes the database, and waits at most [`CLOSE_TIMEOUT`] for its last writes. The log has the same changes.
    fn close(&self) {
        let _no_batches = CLOSING.write();
        let (database, (closing, closed)) = (self.database.swap(None), mpsc::sync_channel::<()>(0));
        std::thread::spawn(move || drop((database, closing)));
        if closed.recv_timeout(CLOSE_TIMEOUT) == Err(mpsc::RecvTimeoutError::Timeout) {
            tracing::warn!("sled did not finish closing; missing rows are restored from the log");
        }
    }
}

impl Drop for SledRows {
    fn drop(&mut self) {
        self.close();
    }
}

fn apply_batch(rows: &sled::Tree, batch: Batch) -> sled::Result<()> {
    let _nothing_closes = CLOSING.read();
    rows.apply_batch(batch)
}

/// The existing generations of `folder` with their numbers, newest last.
fn folders(folder: &Path) -> io::Result<Vec<(u64, PathBuf)>> {
    let (Some(parent), Some(first)) = (folder.parent(), folder.file_name().and_then(|name| name.to_str())) else {
        return Err(io::Error::other("a folder has a name"));
    };
    let number = |name: &str| {
        let rest = name.strip_prefix(first)?;
        if rest.is_empty() { Some(0) } else { rest.strip_prefix('.')?.parse().ok() }
    };
    let mut folders = Vec::new();
    for entry in fs::read_dir(parent)? {
        let path = entry?.path();
        let number = path.file_name().and_then(|name| number(name.to_str()?));
        folders.extend(number.map(|number| (number, path.clone())));
    }
    folders.sort();
    Ok(folders)
}

impl Database {
    fn open(folder: &Path) -> Result<(Self, Checksum), StorageFault> {
        let config = sled::Config::new().path(folder).cache_capacity(CACHE_BYTES).flush_every_ms(Some(FLUSH_EVERY_MS));
        // sled panics on some damaged files instead of returning an error.
        let read = || {
            let db = config.open()?;
            Self::read(config.clone(), db.open_tree("sm")?, db.open_tree("meta")?, folder.join("db"))
        };
        catch_unwind(AssertUnwindSafe(read))
            .unwrap_or_else(|_| Err(StorageFault::Inconsistent("sled can't read the database".to_owned())))
            .and_then(|rows| {
                snapshot::sync_parent(&folder.join("db"))?;
                snapshot::sync_parent(folder)?;
                Ok(rows)
            })
    }

    fn read(
        config: sled::Config,
        rows: sled::Tree,
        meta: sled::Tree,
        file: PathBuf,
    ) -> Result<(Self, Checksum), StorageFault> {
        undo_interrupted_write(&rows)?;
        let expected =
            rows.get(CHECKSUM_KEY)?.map(|value| decode::<Checksum, _>(&value)).transpose()?.unwrap_or_default();
        let (mut sum, mut row_bytes) = (Checksum::default(), 0);
        for row in &rows {
            let (key, value) = row?;
            if key != CHECKSUM_KEY {
                sum.add(&key, &value);
                row_bytes += (key.len() + value.len()) as u64;
            }
        }
        if sum != expected {
            return Err(StorageFault::Inconsistent(format!("sled holds {sum:?} and should hold {expected:?}")));
        }
        Ok((Self { config, rows, meta, file, row_bytes: row_bytes.into(), fresh_bytes: 0.into() }, sum))
    }

    fn file_bytes(&self) -> u64 {
        fs::metadata(&self.file).map_or(0, |file| file.len())
    }
}

impl Rows for SledRows {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageFault> {
        Ok(self.database()?.rows.get(key)?.map(|value| value.to_vec()))
    }

    fn from(&self, first: &[u8]) -> Box<dyn Iterator<Item = Result<Row, StorageFault>> + '_> {
        let own = |key: &[u8]| key == CHECKSUM_KEY || key.starts_with(UNDO_KEY);
        let database = match self.database() {
            Ok(database) => database,
            Err(fault) => return Box::new(std::iter::once(Err(fault))),
        };
        let rows = database.rows.range(first..).filter(move |row| !matches!(row, Ok((key, _)) if own(key)));
        Box::new(rows.map(|row| match row {
            Ok((key, value)) => Ok((key.to_vec(), value.to_vec())),
            Err(error) => Err(error.into()),
        }))
    }

    fn write(&self, changes: Changes<'_>) -> Result<(), StorageFault> {
        let (mut known, database) = (self.sum.lock(), self.database()?);
        let (mut sum, mut row_bytes) = (*known, database.row_bytes.load(Ordering::Relaxed));
        let (mut part, mut undo_records, mut undo_bytes) = (PartialWrite::default(), 0, 0);
        for change in changes {
            let mut change = change?;
            // Look up the previous value of a metadata row. Changes to the state's rows already include theirs.
            if change.key.first() == Some(&0) {
                change.before = self.get(&change.key)?;
            }
            change.before.iter().for_each(|value| sum.remove(&change.key, value));
            change.after.iter().for_each(|value| sum.add(&change.key, value));
            let size =
                |value: &Option<Vec<u8>>| value.as_ref().map_or(0, |value| change.key.len() + value.len()) as u64;
            row_bytes = (row_bytes + size(&change.after)).saturating_sub(size(&change.before));
            if !part.fits(&change) {
                let PartialWrite { mut batch, before, bytes } = std::mem::take(&mut part);
                undo_bytes += bytes;
                if undo_bytes <= MAX_UNDO_BYTES_PER_WRITE {
                    batch.insert(undo_key(undo_records), encode(&before));
                    undo_records += 1;
                }
                apply_batch(&database.rows, batch)?;
            }
            part.add(change);
        }
        let mut last = part.batch;
        (0..undo_records).for_each(|number| last.remove(undo_key(number)));
        last.insert(CHECKSUM_KEY, encode_value(&sum)?);
        apply_batch(&database.rows, last)?;
        database.row_bytes.store(row_bytes, Ordering::Relaxed);
        if known.rows == 0 {
            database.fresh_bytes.store(database.file_bytes(), Ordering::Relaxed);
        }
        *known = sum;
        Ok(())
    }

    /// sled reuses only part of the space that removed rows leave, so its file grows with every archived meeting. The file
    /// must at least double between two recreations, which keeps their cost per write constant.
    fn is_bloated(&self) -> bool {
        self.database.load().as_ref().is_some_and(|database| {
            let [rows, fresh] = [&database.row_bytes, &database.fresh_bytes].map(|bytes| bytes.load(Ordering::Relaxed));
            database.file_bytes() > MIN_GARBAGE_BYTES + (4 * rows).max(2 * fresh)
        })
    }

    fn recreate(&self) -> Result<(), StorageFault> {
        let mut sum = self.sum.lock();
        // Use a new folder, because sled keeps writing to the old one briefly while it closes.
        let old = folders(&self.folder)?;
        let next = old.last().map_or(0, |(last, _)| last + 1);
        self.close();
        let (database, none) = Database::open(&self.folder.with_added_extension(next.to_string()))?;
        for (_, path) in old {
            remove_closing(&path)?;
        }
        *sum = none;
        self.database.store(Some(Arc::new(database)));
        Ok(())
    }

    fn check(&self) -> Result<(), StorageFault> {
        let Some(database) = self.database.load_full() else { return Ok(()) };
        // `global_error` is undocumented, but sled itself checks it before every write. Relying on it is safe, because
        // sled is pinned to its last release.
        Ok(database.config.global_error()?)
    }

    fn installing(&self) -> Result<Option<String>, StorageFault> {
        Ok(self.database()?.meta.get(INSTALLING_KEY)?.map(|name| String::from_utf8_lossy(&name).into_owned()))
    }

    fn set_installing(&self, name: Option<&str>) -> Result<(), StorageFault> {
        let database = self.database()?;
        match name {
            Some(name) => database.meta.insert(INSTALLING_KEY, name.as_bytes())?,
            None => database.meta.remove(INSTALLING_KEY)?,
        };
        Ok(())
    }
}

/// Removes the folder of a database that is closing and may still create files.
fn remove_closing(folder: &Path) -> io::Result<()> {
    const TRIES: u32 = 100;
    for _ in 0..TRIES {
        match fs::remove_dir_all(folder) {
            Err(error) if error.kind() == io::ErrorKind::DirectoryNotEmpty => {
                std::thread::park_timeout(Duration::from_millis(10));
            }
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => return snapshot::sync_parent(folder),
        }
    }
    Err(io::Error::other(format!("{} does not become empty", folder.display())))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(number: u8, before: Option<u8>, after: Option<u8>) -> Result<Change, StorageFault> {
        let value = |byte: u8| vec![byte; 100];
        Ok(Change { key: vec![1, number], before: before.map(value), after: after.map(value) })
    }

    fn all(rows: &SledRows) -> Vec<Row> {
        rows.from(&[]).collect::<Result<_, _>>().expect("rows are read")
    }

    /// Reopens a folder. sled's background thread may hold the file a moment longer than the dropped database.
    fn reopened(folder: &Path) -> SledRows {
        for _ in 0..1_000 {
            match SledRows::open(folder) {
                Err(StorageFault::Sled(sled::Error::Io(_))) => {
                    std::thread::park_timeout(Duration::from_millis(10));
                }
                database => return database.expect("opens, and the checksum matches"),
            }
        }
        panic!("the file is held for ten seconds after it was dropped");
    }

    #[test]
    fn large_rows_create_no_blob_files() {
        let folder = tempfile::tempdir().expect("a folder");
        let rows = SledRows::open(folder.path()).expect("opens");
        let many = |of: u8| {
            move |number: u32| {
                let value = |byte: u8| Some(vec![byte; 2000]);
                let key = [&[1][..], &number.to_be_bytes()].concat();
                Ok(Change { key, before: (of > 0).then(|| value(of)).flatten(), after: value(of + 1) })
            }
        };
        for of in 0..3 {
            rows.write(&mut (0..1500).map(many(of))).expect("written");
        }
        drop(rows);
        let blobs = fs::read_dir(folder.path().join("blobs")).map_or(0, Iterator::count);
        assert_eq!(blobs, 0);
        assert_eq!(all(&reopened(folder.path())).len(), 1500);
    }

    #[test]
    fn a_file_is_bloated_once_most_of_its_rows_are_removed() {
        const ROW_BYTES: usize = 4096;
        let folder = tempfile::tempdir().expect("a folder");
        let rows = SledRows::open(&folder.path().join("rows")).expect("opens");
        let keys = || (0..MIN_GARBAGE_BYTES / ROW_BYTES as u64).map(|row| [&[1][..], &row.to_be_bytes()].concat());
        let value = || Some(vec![1; ROW_BYTES]);
        rows.write(&mut std::iter::once(change(0, None, Some(1)))).expect("written");
        rows.write(&mut keys().map(|key| Ok(Change { key, before: None, after: value() }))).expect("written");
        assert!(!rows.is_bloated());
        rows.write(&mut keys().map(|key| Ok(Change { key, before: value(), after: None }))).expect("written");
        assert!(rows.is_bloated());
        rows.recreate().expect("recreated");
        assert!(!rows.is_bloated());
    }

    #[test]
    fn a_large_deletion_is_not_copied_and_its_interruption_is_detected() {
        const ROW_BYTES: usize = 4096;
        let folder = tempfile::tempdir().expect("a folder");
        let rows = SledRows::open(folder.path()).expect("opens");
        let keys = || (0..2 * MAX_UNDO_BYTES_PER_WRITE / ROW_BYTES).map(|row| [&[1][..], &row.to_be_bytes()].concat());
        let value = || Some(vec![1; ROW_BYTES]);
        rows.write(&mut keys().map(|key| Ok(Change { key, before: None, after: value() }))).expect("written");
        let removed = keys().map(|key| Ok(Change { key, before: value(), after: None }));
        let cut = std::iter::once_with(|| Err(StorageFault::Inconsistent("interrupted".to_owned())));
        assert!(rows.write(&mut removed.chain(cut)).is_err());

        let database = rows.database().expect("open");
        assert!(database.rows.scan_prefix(UNDO_KEY).count() * ROW_BYTES <= MAX_UNDO_BYTES_PER_WRITE);
        let Database { config, rows, meta, file, .. } = &*database;
        let read_again = Database::read(config.clone(), rows.clone(), meta.clone(), file.clone());
        assert!(matches!(read_again, Err(StorageFault::Inconsistent(_))), "{read_again:?}");
    }

    #[test]
    fn interrupted_write_is_undone() {
        let folder = tempfile::tempdir().expect("a folder");
        let rows = SledRows::open(folder.path()).expect("opens");
        let many = 5 * u8::try_from(MAX_BATCH_CHANGES).expect("few");
        rows.write(&mut (0..many).map(|number| change(number, None, Some(1)))).expect("written");
        let before = all(&rows);
        assert_eq!(before.len(), usize::from(many));

        // A write that changes, removes and inserts rows, changes some rows again, and then fails.
        let changed = (0..20).map(|number| change(number, Some(1), Some(2)));
        let removed = (20..40).map(|number| change(number, Some(1), None));
        let made = (100..120).map(|number| change(number, None, Some(3)));
        let again = (0..20).map(|number| change(number, Some(2), None));
        let cut = std::iter::once_with(|| Err(StorageFault::Inconsistent("interrupted".to_owned())));
        assert!(rows.write(&mut changed.chain(removed).chain(made).chain(again).chain(cut)).is_err());
        assert_ne!(all(&rows), before, "a part was written");
        drop(rows);

        let rows = reopened(folder.path());
        assert_eq!(all(&rows), before);
        rows.write(&mut (0..many).map(|number| change(number, Some(1), Some(4)))).expect("written");
        let after = all(&rows);
        drop(rows);
        let rows = reopened(folder.path());
        assert_eq!(all(&rows), after, "a whole write stays");
    }
}
