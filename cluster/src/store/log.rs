//! The Raft log and vote, as openraft's storage interface.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, Range, RangeBounds};
use std::sync::Arc;

use futures_util::{Stream, TryStreamExt, stream};
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use openraft::{OptionalSend, RaftTypeConfig};

use super::sync::Syncer;
use super::sync_time::SyncTime;
use super::wal::Wal;
use crate::types::{Entry, LogId, TypeConfig, Vote};

/// The maximum size in bytes of the entries that one read returns, so that an append request is not too large.
const MAX_READ_BYTES: usize = 1024 * 1024;

/// The log. Clones share it, but openraft writes through only one of them.
#[derive(Debug, Clone)]
pub(crate) struct LogStore {
    wal: Wal,
    sync: Syncer,
}

impl LogStore {
    pub(super) const fn new(wal: Wal, sync: Syncer) -> Self {
        Self { wal, sync }
    }

    pub(crate) fn sync_time(&self) -> Arc<SyncTime> {
        Arc::clone(&self.sync.time)
    }

    /// The last entry.
    pub(crate) fn last(&self) -> Option<LogId> {
        self.wal.last()
    }

    /// The last entry that is known to be committed.
    pub(crate) fn committed(&self) -> Option<LogId> {
        self.wal.committed()
    }

    pub(crate) fn vote(&self) -> Option<Vote> {
        self.wal.vote()
    }

    /// Reads entries while openraft is not running.
    pub(crate) fn read(&self, range: Range<u64>) -> Result<Vec<Entry>, io::Error> {
        Ok(self.wal.read(range, usize::MAX)?)
    }

    /// Appends entries and marks them as committed, and saves the vote for their leader. Only for use while openraft is
    /// not running. Returns when everything is durable.
    pub(crate) async fn append_committed(&self, vote: &Vote, entries: Vec<Entry>) -> Result<(), io::Error> {
        let Some(last) = entries.last().map(|entry| entry.log_id) else { return Ok(()) };
        self.wal.save_vote(vote)?;
        self.wal.append(entries.into_iter())?;
        self.wal.save_committed(&last)?;
        self.sync.sync_vote(vote.into()).await?;
        self.sync.sync_end(last.index() + 1).await
    }
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<R>(&mut self, range: R) -> Result<Vec<Entry>, io::Error>
    where
        R: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        Ok(self.wal.read(indices(&range), usize::MAX)?)
    }

    /// Reads the entries to apply in pieces, because a node that catches up gets its whole backlog in one call. openraft
    /// purges only entries that are applied.
    async fn entries_stream<R>(&mut self, range: R) -> impl Stream<Item = Result<Entry, io::Error>> + OptionalSend
    where
        R: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let Range { start, end } = indices(&range);
        let pieces = stream::try_unfold((self.wal.clone(), start), move |(wal, next)| async move {
            if start < next && next < end {
                tokio::task::yield_now().await;
            }
            let entries = wal.read(next..end, MAX_READ_BYTES)?;
            let rest = entries.last().map(|last| (wal, last.log_id.index() + 1));
            io::Result::Ok(rest.map(|rest| (stream::iter(entries.into_iter().map(Ok)), rest)))
        });
        pieces.try_flatten()
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry>, io::Error> {
        Ok(self.wal.read(start..end, MAX_READ_BYTES)?)
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.wal.vote())
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, io::Error> {
        Ok(LogState { last_purged_log_id: self.wal.purged(), last_log_id: self.wal.last() })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        self.wal.save_vote(vote)?;
        self.sync.sync_vote(vote.into()).await
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), io::Error> {
        Ok(committed.map_or(Ok(()), |committed| self.wal.save_committed(&committed))?)
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, io::Error> {
        Ok(self.wal.committed())
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = <TypeConfig as RaftTypeConfig>::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        match self.wal.append(entries.into_iter())? {
            Some(last) => self.sync.sync_append(last + 1, callback),
            None => {
                callback.io_completed(Ok(()));
                Ok(())
            }
        }
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<(), io::Error> {
        // Lower the mark first, or the shorter log would look damaged. Then sync the truncation, so that rows derived
        // from the new entries can't reach the disk while the log on disk still has the old entries.
        self.sync.lower_mark(last.as_ref().map_or(0, |last| last.index() + 1)).await?;
        let truncations = self.wal.truncate_after(last.as_ref())?;
        self.sync.sync_truncation(truncations).await
    }

    async fn purge(&mut self, upto: LogId) -> Result<(), io::Error> {
        Ok(self.wal.purge(&upto)?)
    }
}

fn indices(range: &impl RangeBounds<u64>) -> Range<u64> {
    let start = match range.start_bound() {
        Bound::Included(index) => *index,
        Bound::Excluded(index) => index.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(index) => index.saturating_add(1),
        Bound::Excluded(index) => *index,
        Bound::Unbounded => u64::MAX,
    };
    start..end
}
