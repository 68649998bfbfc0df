//! A node's persistent data: the Raft log and vote, the applied state, and snapshots. Only this module uses these
//! files.
//!
//! ```text
//! <data>/schema, node        version of this layout, and the node that owns the folder (see [`layout`])
//! <data>/reserve             space that is freed when the disk is full (see [`space`])
//! <data>/wal/                the log and the vote: a write-ahead log in chunks (see [`wal`])
//! <data>/mark                high-water mark: last log index and vote, two slots, each with a checksum
//! <data>/raft.sled/          the applied state, one sled::Db
//!   sm          0x00 "applied", 0x00 "member"; rows of the state, or [`packs`]; their checksum; during a write,
//!               undo records (see [`rows`])
//!   meta        "installing"
//! <data>/raft.sled.<n>/      the same, after it was recreated, to drop garbage or an erased person (see [`erasure`])
//! <data>/snapshots/<index>-<term>-<node>.snap      written, synced, renamed, folder synced
//! ```
//!
//! - **Invariant:** nothing is acknowledged before a sync of the log has covered it ([`sync`]).
//! - **Invariant:** the store refuses to open if the log is damaged before the mark, or shorter than the mark. Damaged
//!   rows are restored from a snapshot and the log; if these are insufficient, the store refuses to open.
//! - **Invariant:** the rows on disk are never ahead of the log on disk.
//! - **Invariant:** no value of the state is larger than 32 KiB. Snapshots are plain files.

mod backup;
mod check;
mod copy;
mod entry_cache;
mod erasure;
mod fingerprint;
mod growth;
mod layout;
mod log;
mod machine;
mod mark;
mod packs;
#[cfg(feature = "simulation")]
mod planted;
mod row_writer;
mod rows;
mod snapshot;
mod space;
mod sync;
pub(crate) mod sync_time;
mod trial;
mod wal;

#[cfg(test)]
mod tests;
#[cfg(test)]
mod torture;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub use backup::{create_store, read_state, write_state};
pub(crate) use copy::copy_log;
pub(crate) use fingerprint::Fingerprints;
pub(crate) use log::LogStore;
pub(crate) use machine::{PANICS_ALONE, StateMachine, View};
#[cfg(test)]
pub(crate) use packs::PACKED_ABOVE;
pub(crate) use snapshot::{SnapshotFile, SnapshotWriter, Snapshots};
pub(crate) use space::DiskSpace;
pub(crate) use trial::{Trial, unless_panicking};
#[cfg(feature = "simulation")]
pub(crate) use {
    machine::{APPLIED_KEY, MEMBERSHIP_KEY},
    rows::{Changes, Rows},
};

use plenary_directory::model::NodeId;
use plenary_directory::model::versions::STORE_LAYOUT;
use plenary_directory::record::RecordError;
use plenary_directory::state::RowError;

use layout::{LayoutFile, NEWEST};
use mark::{Mark, MarkError, MarkFile};
use rows::SledRows;
use sync::Syncer;
use wal::{TornTail, Wal};

/// Why a store can't be opened.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The folder can't be used.
    #[error("can't use data folder {path}")]
    Folder {
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// The folder belongs to another node.
    #[error("data folder {path} belongs to node {owner}, not to node {node}: start with the folder of node {node}")]
    OtherNode {
        path: PathBuf,
        /// The node that owns the folder.
        owner: String,
        /// The node that tried to open the folder.
        node: NodeId,
    },
    /// The folder uses a layout from before the first release.
    #[error(
        "data folder {path} has layout {found}, and this program reads layouts {STORE_LAYOUT} to {NEWEST}: start the \
         version of the program that wrote it, or move the node's whole `data_dir` away and join the cluster again"
    )]
    OldLayout {
        path: PathBuf,
        /// The layout that was found.
        found: String,
    },
    /// The folder was written by a newer version of the program.
    #[error(
        "data folder {path} was written by a newer version of Plenary (layout {found}; this program reads layouts up to \
         {NEWEST}): start that version or a newer one"
    )]
    TooNew {
        path: PathBuf,
        /// The layout that was found.
        found: u8,
    },
    /// The file that marks a data folder has other content.
    #[error("folder {path} has a file `schema` that Plenary did not write: choose another `data_dir`")]
    NotOurs { path: PathBuf },
    /// The folder has a log, but lacks the file that marks it as a data folder.
    #[error(
        "folder {path} has `wal` but lacks the file `schema`: restore all of its files, or choose another `data_dir`"
    )]
    Incomplete { path: PathBuf },
    /// Another process has the folder open.
    #[error("data folder {path} is in use by another process")]
    InUse { path: PathBuf },
    /// The content differs from the acknowledged data. Serving or voting with it could lose committed data.
    #[error(
        "data folder {path} is damaged: {reason}; this node must neither serve nor vote from it: \
         move the node's whole `data_dir` away, its identity included, and join the cluster again (it gets a new id)"
    )]
    Damaged {
        path: PathBuf,
        /// A description of the damage.
        reason: String,
    },
}

/// An opened store: the two parts that openraft uses.
pub(crate) struct Store {
    pub(crate) log: LogStore,
    pub(crate) machine: StateMachine,
}

impl Store {
    /// Opens the data folder of a node, or creates it.
    pub(crate) fn open(folder: &Path, node: NodeId) -> Result<Self, StoreError> {
        let unusable = |source| StoreError::Folder { path: folder.to_owned(), source };
        let damaged = |reason: String| StoreError::Damaged { path: folder.to_owned(), reason };
        fs::create_dir_all(folder).map_err(unusable)?;
        snapshot::sync_parent(folder).map_err(unusable)?;
        let layout = Arc::new(LayoutFile::open_or_create(folder, node)?);
        let refused = |fault: StorageFault| {
            if fault.is_in_use() {
                return StoreError::InUse { path: folder.to_owned() };
            }
            match fault {
                StorageFault::Io(source) if !is_damage(source.kind()) => unusable(source),
                StorageFault::Io(source) => damaged(source.to_string()),
                StorageFault::Sled(_)
                | StorageFault::Record(_)
                | StorageFault::Row(_)
                | StorageFault::Inconsistent(_) => damaged(fault.to_string()),
            }
        };
        // Start the space monitor first, because on a full disk it frees the space that the other steps need.
        let space = Arc::new(DiskSpace::monitor(folder).map_err(unusable)?);
        let (wal, mark, found) = open_log(folder).map_err(refused)?;
        let snapshots = Arc::new(Snapshots::open(&folder.join("snapshots")).map_err(unusable)?);
        snapshots.discard_before(wal.purged());
        let mut machine = open_machine(&folder.join("raft.sled"), &wal, &snapshots).map_err(refused)?;
        let sync = Syncer::start(wal.clone(), mark, found, Arc::clone(&space)).map_err(unusable)?;
        machine.attach(sync.durable(), space, Arc::clone(&layout)).map_err(unusable)?;
        wal.attach(snapshots.erasure_index(), snapshots.growth(), layout);
        Ok(Self { log: LogStore::new(wal, sync), machine })
    }
}

/// Opens the log and its high-water mark, and returns them with the log's actual extent. A torn tail is dropped.
fn open_log(folder: &Path) -> Result<(Wal, MarkFile, Mark), StorageFault> {
    let chunks = folder.join("wal");
    let checked = |wal: Wal| {
        let (mark, seen) = MarkFile::open(&folder.join("mark")).map_err(|error| match error {
            MarkError::Io(source) => StorageFault::Io(source),
            MarkError::Damaged => StorageFault::Inconsistent(error.to_string()),
        })?;
        let found = check::check(&wal, seen)?;
        Ok((wal, mark, found))
    };
    let fault = match Wal::open(&chunks) {
        Err(StorageFault::Io(fault)) if is_damage(fault.kind()) => fault,
        opened => return opened.and_then(checked),
    };
    let Some(tail) = TornTail::cut(&chunks)? else { return Err(fault.into()) };
    let Ok(opened) = Wal::open(&chunks).and_then(checked) else {
        tail.restore()?;
        return Err(fault.into());
    };
    tracing::warn!(%fault, "the log ended with an incomplete write that was never acknowledged; it was dropped");
    Ok(opened)
}

/// Opens the applied state. Damaged rows are dropped, and openraft restores them from the newest snapshot and the log.
fn open_machine(folder: &Path, wal: &Wal, snapshots: &Arc<Snapshots>) -> Result<StateMachine, StorageFault> {
    let open = || StateMachine::open(Arc::new(SledRows::open(folder)?), Arc::clone(snapshots));
    let snapshot = snapshots.current().and_then(|(meta, _)| meta.last_log_id);
    let machine = match open() {
        Ok(machine) => machine,
        Err(fault) if fault.is_in_use() || fault.is_access_error() => return Err(fault),
        Err(fault) => {
            check::check_coverage(wal, None, snapshot)
                .map_err(|uncovered| StorageFault::Inconsistent(format!("{fault}, and {uncovered}")))?;
            tracing::warn!(%fault, "the applied state is damaged; it is restored from a snapshot and the log");
            SledRows::remove(folder)?;
            open()?
        }
    };
    check::check_coverage(wal, machine.applied(), snapshot)?;
    Ok(machine)
}

/// Whether a read error means that the content is damaged.
const fn is_damage(kind: io::ErrorKind) -> bool {
    matches!(kind, io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof | io::ErrorKind::Other)
}

/// An error while the store is open. Every such error is fatal to the node.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StorageFault {
    #[error("sled: {0}")]
    Sled(#[from] sled::Error),
    #[error("{0}")]
    Record(#[from] RecordError),
    #[error("{0}")]
    Row(#[from] RowError),
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error("{0}")]
    Inconsistent(String),
}

impl StorageFault {
    /// Whether another process has the files open.
    fn is_in_use(&self) -> bool {
        match self {
            Self::Io(error) | Self::Sled(sled::Error::Io(error)) => {
                error.kind() == io::ErrorKind::WouldBlock || error.to_string().contains("could not acquire lock")
            }
            Self::Sled(_) | Self::Record(_) | Self::Row(_) | Self::Inconsistent(_) => false,
        }
    }

    /// Whether the error comes from the disk or its permissions, rather than from damaged content.
    fn is_access_error(&self) -> bool {
        use io::ErrorKind::{PermissionDenied, QuotaExceeded, ReadOnlyFilesystem, StorageFull};
        match self {
            Self::Io(error) | Self::Sled(sled::Error::Io(error)) => {
                matches!(error.kind(), PermissionDenied | QuotaExceeded | ReadOnlyFilesystem | StorageFull)
            }
            Self::Sled(_) | Self::Record(_) | Self::Row(_) | Self::Inconsistent(_) => false,
        }
    }
}

impl From<StorageFault> for io::Error {
    fn from(fault: StorageFault) -> Self {
        match fault {
            StorageFault::Io(error) => error,
            StorageFault::Sled(_) | StorageFault::Record(_) | StorageFault::Row(_) | StorageFault::Inconsistent(_) => {
                Self::other(fault.to_string())
            }
        }
    }
}
