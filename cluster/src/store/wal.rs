//! The write-ahead log for Raft's entries and vote. It is based on the crate `raft-log`, which only this module uses.
//!
//! ```text
//! wal/r-<offset>.wal    chunks; each begins with a checkpoint (vote, first, last, committed), then records
//! record                kind, content, checksum: an entry, vote, commit, truncation or purge, or the truncation count
//! ```
//!
//! Files are append-only, so nothing is overwritten after a sync, and the checksum alone shows whether a record is
//! valid. An incomplete record at the very end was never acknowledged, and is cut off when the log is opened. Any other
//! unreadable record is an error, unless it belongs to a torn [`tail`].

mod tail;

use std::io;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::Duration;

use openraft::EntryPayload;
use openraft::vote::RaftLeaderId;
use parking_lot::Mutex;
use raft_log::api::raft_log_writer::RaftLogWriter;
use raft_log::codeq::{Decode, Encode};
use raft_log::{Config, RaftLog, Types};

pub(super) use self::tail::TornTail;
use plenary_directory::model::NodeId;
use plenary_directory::record::{VALUE_MAX, decode, encode_value, version_of};
use plenary_directory::state::{Command, Proposal};

use super::StorageFault;
use super::entry_cache::EntryCache;
use super::erasure::ErasureIndex;
use super::growth::LogGrowth;
use super::layout::LayoutFile;
use super::mark::VoteMark;
use crate::types::{Entry, LogId, TypeConfig, Vote};

/// The size of a chunk. A purge removes only whole chunks, so up to this much purged data stays on disk. Tests use
/// small chunks, so that there are many.
const CHUNK_BYTES: usize = if cfg!(test) { 64 * 1024 } else { 8 * 1024 * 1024 };

/// The size of the in-memory entry cache in bytes. The current chunk is always cached.
const CACHE_BYTES: usize = 2 * CHUNK_BYTES;

/// Size of the read buffer when the log is opened.
const READ_BYTES: usize = 1024 * 1024;

/// The log. Clones share it.
#[derive(Debug, Clone)]
pub(super) struct Wal(Arc<Mutex<Log>>);

/// The log on disk, and a cache of its latest entries. Each entry is read several times soon after it was written, to
/// be sent and applied.
#[derive(Debug)]
struct Log {
    disk: RaftLog<WalTypes>,
    cache: EntryCache,
    erasure_index: ErasureIndex,
    /// The erasure index that last caused a chunk to be closed.
    last_closed_for: u64,
    growth: LogGrowth,
    layout: Option<Arc<LayoutFile>>,
}

impl Wal {
    /// Opens the folder, or creates it, and reads all of it. Records that an earlier process wrote and did not sync are
    /// synced here, before anything depends on them.
    pub(super) fn open(folder: &Path) -> Result<Self, StorageFault> {
        std::fs::create_dir_all(folder)?;
        super::snapshot::sync_parent(folder)?;
        let mut config = Config::new(folder.display());
        config.wal.chunk_max_size = Some(CHUNK_BYTES);
        config.wal.read_buffer_size = Some(READ_BYTES);
        // Our sync thread does the batching. With the batch delay of `raft-log`, most syncs would cover one request.
        config.wal.flush_batch_wait = Some(Duration::ZERO);
        config.log_cache_capacity = Some(CACHE_BYTES);
        let disk = RaftLog::open(Arc::new(config))?;
        let wal = Self(Arc::new(Mutex::new(Log {
            disk,
            cache: EntryCache::default(),
            erasure_index: ErasureIndex::default(),
            last_closed_for: 0,
            growth: LogGrowth::default(),
            layout: None,
        })));
        wal.sync()?;
        Ok(wal)
    }

    /// Connects the log to the erasure index, so that purges remove erased people's data from disk immediately, and to
    /// the layout file, so that the schema number covers the format versions of the entries. Appended entries are
    /// added to `growth`.
    pub(super) fn attach(&self, erasure_index: ErasureIndex, growth: LogGrowth, layout: Arc<LayoutFile>) {
        let mut log = self.0.lock();
        // The existing log counts too. Otherwise a node that restarts often would never reach the size for a snapshot.
        growth.add(log.disk.on_disk_size());
        log.growth = growth;
        log.erasure_index = erasure_index;
        log.layout = Some(layout);
    }

    /// Makes everything written so far durable.
    pub(super) fn sync(&self) -> io::Result<()> {
        let (sender, answer) = sync_channel(1);
        self.0.lock().disk.flush(true, Some(sender))?;
        answer.recv().map_err(|_| io::Error::other("the thread of the log has stopped"))?
    }

    /// Appends entries and returns the index of the last. They can be read immediately, and are durable after the next
    /// sync.
    pub(super) fn append(&self, entries: impl Iterator<Item = Entry>) -> Result<Option<u64>, StorageFault> {
        let (mut records, mut written, mut version) = (Vec::new(), Vec::new(), 1);
        for entry in entries {
            let record = encode_value(&entry)?;
            version = version.max(version_of(&record)).max(cluster_version_set_by(&entry));
            written.push((entry.clone(), record.len()));
            records.push((WalLogId::from(&entry.log_id), Payload(record)));
        }
        let last = records.last().map(|(id, _)| id.index);
        let mut log = self.0.lock();
        if let Some(layout) = &log.layout {
            layout.raise_to(version)?;
        }
        log.disk.append(records)?;
        log.growth.add(written.iter().map(|(_, bytes)| *bytes as u64).sum());
        written.into_iter().for_each(|(entry, bytes)| log.cache.push(entry, bytes));
        Ok(last)
    }

    pub(super) fn save_vote(&self, vote: &Vote) -> Result<(), StorageFault> {
        self.0.lock().disk.save_vote(VoteMark::from(vote))?;
        Ok(())
    }

    /// Records the committed log id. It becomes durable with a later sync.
    pub(super) fn save_committed(&self, committed: &LogId) -> Result<(), StorageFault> {
        let log = &mut self.0.lock().disk;
        let id = WalLogId::from(committed);
        if log.log_state().committed().is_none_or(|before| *before < id) {
            log.commit(id)?;
        }
        Ok(())
    }

    /// Truncates the log after `last`. Returns the number of truncations so far.
    pub(super) fn truncate_after(&self, last: Option<&LogId>) -> Result<u64, StorageFault> {
        let mut log = self.0.lock();
        let end = last.map_or(0, |last| last.index() + 1);
        log.cache.truncate(end);
        let log = &mut log.disk;
        let mut truncations = log.log_state().user_data.unwrap_or(0);
        if log.log_state().last().is_some_and(|last| last.index >= end) {
            truncations += 1;
            // The order matters. If only the truncation reaches the disk, the count is one too low, which is safer
            // than counting a truncation that was lost.
            log.truncate(end)?;
            log.save_user_data(Some(truncations))?;
        }
        Ok(truncations)
    }

    /// Removes entries up to `upto`. Files are removed after the next sync.
    pub(super) fn purge(&self, upto: &LogId) -> Result<(), StorageFault> {
        let mut log = self.0.lock();
        log.cache.purge(upto.index());
        log.disk.purge(WalLogId::from(upto))?;
        let erasure_index = log.erasure_index.get();
        if erasure_index > log.last_closed_for && upto.index() >= erasure_index {
            log.close_chunk()?;
            log.last_closed_for = erasure_index;
        }
        log.disk.flush(true, None)?;
        Ok(())
    }

    pub(super) fn vote(&self) -> Option<Vote> {
        self.0.lock().disk.log_state().vote().map(Vote::from)
    }

    pub(super) fn committed(&self) -> Option<LogId> {
        self.0.lock().disk.log_state().committed().map(LogId::from)
    }

    /// The number of truncations.
    pub(super) fn truncations(&self) -> u64 {
        self.0.lock().disk.log_state().user_data.unwrap_or(0)
    }

    pub(super) fn purged(&self) -> Option<LogId> {
        self.0.lock().disk.log_state().purged().map(LogId::from)
    }

    /// The last entry, or the last purged one if there is none.
    pub(super) fn last(&self) -> Option<LogId> {
        self.0.lock().disk.log_state().last().map(LogId::from)
    }

    /// Reads as many entries of `range` as fit into `bytes`, but at least one.
    pub(super) fn read(&self, range: Range<u64>, bytes: usize) -> Result<Vec<Entry>, StorageFault> {
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let (mut records, mut size) = (Vec::new(), 0);
        let log = self.0.lock();
        if let Some(entries) = log.cache.read(&range, bytes) {
            return Ok(entries);
        }
        for record in log.disk.read(range.start, range.end) {
            let (id, Payload(record)) = record?;
            size += record.len();
            if size > bytes && !records.is_empty() {
                break;
            }
            records.push((id, record));
        }
        drop(log);
        let mut before: Option<u64> = None;
        records
            .into_iter()
            .map(|(id, record)| {
                let entry = decode_entry(id, &record)?;
                if before.is_some_and(|before| before + 1 != id.index) {
                    return Err(StorageFault::Inconsistent(format!("the log lacks an entry before {}", id.index)));
                }
                before = Some(id.index);
                Ok(entry)
            })
            .collect()
    }
}

impl Log {
    /// Closes the current chunk. `raft-log` only closes full chunks, so this pads the chunk with redundant records.
    fn close_chunk(&mut self) -> io::Result<()> {
        let truncations = self.disk.log_state().user_data;
        let begun = self.disk.save_user_data(truncations)?;
        while self.disk.save_user_data(truncations)?.offset < begun.offset + CHUNK_BYTES as u64 {}
        Ok(())
    }
}

/// The cluster version that an entry sets, or 1 for other entries. This counts towards the schema number: older
/// programs can read the command, but would apply the following commands differently.
const fn cluster_version_set_by(entry: &Entry) -> u8 {
    if let EntryPayload::Normal(Proposal { command: Command::SetClusterVersion { version }, .. }) = &entry.payload {
        *version
    } else {
        1
    }
}

/// Decodes the record of the entry with this id.
fn decode_entry(id: WalLogId, record: &[u8]) -> Result<Entry, StorageFault> {
    let entry: Entry = decode(record)?;
    if WalLogId::from(&entry.log_id) != id {
        return Err(StorageFault::Inconsistent(format!("entry {} is stored under {}", entry.log_id, LogId::from(&id))));
    }
    Ok(entry)
}

/// The type parameters for `raft-log`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct WalTypes;

impl Types for WalTypes {
    type LogId = WalLogId;
    type LogPayload = Payload;
    type Vote = VoteMark;
    type Callback = SyncSender<io::Result<()>>;
    /// The number of truncations.
    type UserData = u64;

    fn log_index(id: &WalLogId) -> u64 {
        id.index
    }

    fn payload_size(payload: &Payload) -> u64 {
        payload.0.len() as u64
    }
}

/// A log id, ordered as in Raft.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct WalLogId {
    term: u64,
    node: u64,
    index: u64,
}

impl From<&LogId> for WalLogId {
    fn from(id: &LogId) -> Self {
        let leader = id.committed_leader_id();
        Self { term: leader.term, node: leader.node_id.number(), index: id.index() }
    }
}

impl From<&WalLogId> for LogId {
    fn from(id: &WalLogId) -> Self {
        let leader = <openraft::alias::LeaderIdOf<TypeConfig> as RaftLeaderId>::new(id.term, NodeId::new(id.node));
        Self::new(leader.to_committed(), id.index)
    }
}

impl Encode for WalLogId {
    fn encode<W: io::Write>(&self, mut to: W) -> io::Result<usize> {
        Ok(self.term.encode(&mut to)? + self.node.encode(&mut to)? + self.index.encode(&mut to)?)
    }
}

impl Decode for WalLogId {
    fn decode<R: io::Read>(mut from: R) -> io::Result<Self> {
        let mut next = || u64::decode(&mut from);
        Ok(Self { term: next()?, node: next()?, index: next()? })
    }
}

impl Encode for VoteMark {
    fn encode<W: io::Write>(&self, mut to: W) -> io::Result<usize> {
        let committed = u64::from(self.committed);
        Ok(self.term.encode(&mut to)? + self.candidate.encode(&mut to)? + committed.encode(&mut to)?)
    }
}

impl Decode for VoteMark {
    fn decode<R: io::Read>(mut from: R) -> io::Result<Self> {
        let mut next = || u64::decode(&mut from);
        Ok(Self { term: next()?, candidate: next()?, committed: next()? != 0 })
    }
}

/// An entry's record (see [`plenary_directory::record`]), preceded by its length.
#[derive(Debug, Clone)]
struct Payload(Vec<u8>);

impl Encode for Payload {
    fn encode<W: io::Write>(&self, mut to: W) -> io::Result<usize> {
        let length = u32::try_from(self.0.len()).map_err(io::Error::other)?;
        to.write_all(&length.to_be_bytes())?;
        to.write_all(&self.0)?;
        Ok(4 + self.0.len())
    }
}

impl Decode for Payload {
    fn decode<R: io::Read>(mut from: R) -> io::Result<Self> {
        let mut length = [0; 4];
        from.read_exact(&mut length)?;
        let length = u32::from_be_bytes(length) as usize;
        if length > VALUE_MAX {
            // Report an impossible length as damage. `UnexpectedEof` would be mistaken for an incomplete last record.
            return Err(io::Error::new(io::ErrorKind::InvalidData, format!("an entry of {length} bytes")));
        }
        let mut bytes = vec![0; length];
        from.read_exact(&mut bytes)?;
        Ok(Self(bytes))
    }
}
