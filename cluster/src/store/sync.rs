//! The thread that makes the log and the vote durable.
//!
//! ```text
//! append, vote ──► bounded queue ──► take all ► sync the log ► write the mark ► complete all ► later: sync the mark
//! ```
//!
//! One sync covers everything that was queued during the previous one (group commit). After the first failure, nothing
//! is retried and every request fails, because the disk's content is unknown after a failed sync.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use openraft::storage::IOFlushed;
use tokio::sync::oneshot;

use super::mark::{Mark, MarkFile, VoteMark};
use super::space::DiskSpace;
use super::sync_time::{SLOW_SYNC, SyncTime};
use super::wal::Wal;
use crate::types::TypeConfig;

/// Size of the queue. Each proposer waits for its own request, so this also limits the proposals in flight.
const QUEUE_SIZE: usize = 4096;

/// Maximum number of requests that one sync completes.
const MAX_BATCH: usize = 1024;

/// How long the mark on disk may lag behind the log. The mark isn't needed for durability; it only detects data that is
/// lost later. Syncing it before each response would gain little and halve the write rate.
const MAX_MARK_LAG: Duration = Duration::from_millis(20);

/// On a slow disk, the mark may lag by the time of this many syncs instead, so that few requests wait behind it.
const MARK_LAG_SYNCS: u32 = 8;

/// How often the free disk space is checked when nothing is written.
const SPACE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// How a request is completed once it is durable.
enum Completion {
    Raft(IOFlushed<TypeConfig>),
    Caller(oneshot::Sender<io::Result<()>>),
}

impl Completion {
    fn send(self, result: io::Result<()>) {
        match self {
            Self::Raft(callback) => callback.io_completed(result),
            Self::Caller(sender) => drop(sender.send(result)),
        }
    }
}

/// The change to the mark that a request needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum MarkUpdate {
    /// The index after the last entry of the log.
    End(u64),
    /// The log is about to be truncated to this end: the mark has to be lowered first.
    LowerEnd(u64),
    Vote(VoteMark),
    /// The number of truncations.
    Truncations(u64),
}

/// A request to sync the log, with the matching update of the mark.
struct Request {
    update: MarkUpdate,
    completion: Completion,
}

/// A handle to the thread. The thread ends, and the log closes, when the last handle is dropped.
#[derive(Debug, Clone)]
pub(super) struct Syncer {
    queue: SyncSender<Request>,
    durable: Durable,
    pub(super) time: Arc<SyncTime>,
}

impl Syncer {
    /// Starts the thread for a log with this `mark`.
    pub(super) fn start(wal: Wal, mut mark_file: MarkFile, mark: Mark, space: Arc<DiskSpace>) -> io::Result<Self> {
        mark_file.write(mark)?;
        mark_file.sync()?;
        let (queue, requests) = sync_channel(QUEUE_SIZE);
        let durable = Durable::new(mark.end);
        let time = Arc::<SyncTime>::default();
        let worker = Worker {
            wal,
            mark_file,
            mark,
            mark_synced: now(),
            space,
            durable: durable.clone(),
            time: Arc::clone(&time),
        };
        thread::Builder::new().name("raft-fsync".to_owned()).spawn(move || worker.run(&requests))?;
        Ok(Self { queue, durable, time })
    }

    /// A handle that tracks how much of the log is durable.
    pub(super) fn durable(&self) -> Durable {
        self.durable.clone()
    }

    /// Syncs appended entries; the log ends at `end`.
    pub(super) fn sync_append(&self, end: u64, callback: IOFlushed<TypeConfig>) -> io::Result<()> {
        self.durable.appended.store(end, Ordering::SeqCst);
        self.send(Request { update: MarkUpdate::End(end), completion: Completion::Raft(callback) })
    }

    /// Syncs entries that were appended while openraft is not running; the log ends at `end`.
    pub(super) async fn sync_end(&self, end: u64) -> io::Result<()> {
        self.durable.appended.store(end, Ordering::SeqCst);
        self.wait(MarkUpdate::End(end)).await
    }

    pub(super) async fn sync_vote(&self, vote: VoteMark) -> io::Result<()> {
        self.wait(MarkUpdate::Vote(vote)).await
    }

    /// Lowers the mark before the log is truncated.
    pub(super) async fn lower_mark(&self, end: u64) -> io::Result<()> {
        self.durable.appended.store(end, Ordering::SeqCst);
        self.wait(MarkUpdate::LowerEnd(end)).await
    }

    /// Syncs a truncation; `count` is the total number of truncations so far.
    pub(super) async fn sync_truncation(&self, count: u64) -> io::Result<()> {
        self.wait(MarkUpdate::Truncations(count)).await
    }

    async fn wait(&self, update: MarkUpdate) -> io::Result<()> {
        let (sender, completion) = oneshot::channel();
        self.send(Request { update, completion: Completion::Caller(sender) })?;
        completion.await.unwrap_or_else(|_| Err(stopped()))
    }

    fn send(&self, request: Request) -> io::Result<()> {
        self.queue.send(request).map_err(|_| stopped())
    }
}

/// Tracks how much of the log is durable. It is lock-free, because low-priority threads read it during log syncs.
#[derive(Debug, Clone)]
pub(crate) struct Durable {
    /// The index after the last appended entry, whether or not that entry is durable.
    appended: Arc<AtomicU64>,
    /// Index after the last durable entry.
    end: Arc<AtomicU64>,
    /// The failure that stopped syncing, if any.
    failed: Arc<OnceLock<Failure>>,
}

impl Durable {
    fn new(end: u64) -> Self {
        let ends = || Arc::new(AtomicU64::new(end));
        Self { appended: ends(), end: ends(), failed: Arc::default() }
    }

    /// Whether the entry at `index` is durable, or not in the log at all.
    ///
    /// # Errors
    /// The reason why it will never be durable.
    pub(super) fn covers(&self, index: u64) -> io::Result<bool> {
        match self.failed.get() {
            Some(failure) => Err(failure.into()),
            None => Ok(index < self.end.load(Ordering::SeqCst) || index >= self.appended.load(Ordering::SeqCst)),
        }
    }
}

#[cfg(test)]
impl Durable {
    /// Creates a tracker for a log with `appended` entries, and a function that sets how many of them are durable.
    pub(super) fn of(appended: u64) -> (impl Fn(u64), Self) {
        let durable = Self::new(0);
        durable.appended.store(appended, Ordering::SeqCst);
        let end = Arc::clone(&durable.end);
        (move |to| end.store(to, Ordering::SeqCst), durable)
    }
}

/// The first failure.
#[derive(Debug, Clone)]
struct Failure {
    kind: io::ErrorKind,
    message: String,
}

impl From<&Failure> for io::Error {
    fn from(failure: &Failure) -> Self {
        Self::new(failure.kind, failure.message.clone())
    }
}

struct Worker {
    wal: Wal,
    mark_file: MarkFile,
    mark: Mark,
    /// When the mark was last synced.
    mark_synced: Instant,
    space: Arc<DiskSpace>,
    durable: Durable,
    time: Arc<SyncTime>,
}

impl Worker {
    fn run(mut self, requests: &Receiver<Request>) {
        loop {
            let sync_time = self.time.current();
            let mark_lag = MAX_MARK_LAG.max(sync_time * MARK_LAG_SYNCS);
            let pause = SPACE_CHECK_INTERVAL.min(if self.mark_file.is_synced() { Duration::MAX } else { mark_lag });
            let first = match requests.recv_timeout(pause) {
                Ok(first) => first,
                Err(RecvTimeoutError::Timeout) => {
                    let _ = self.space.check_full();
                    if sync_time >= SLOW_SYNC {
                        // Only a sync shows that the disk of an idle node has recovered.
                        self.run_unless_failed(|worker| worker.mark_file.write(worker.mark)).unwrap_or_default();
                    }
                    self.run_unless_failed(Self::sync_mark).unwrap_or_default();
                    continue;
                }
                Err(RecvTimeoutError::Disconnected) => break,
            };
            let mut batch = vec![first];
            batch.extend(requests.try_iter().take(MAX_BATCH - 1));
            let result = self.run_unless_failed(|worker| worker.sync(&batch));
            for request in batch {
                request.completion.send(result.as_ref().map(|&()| ()).map_err(io::Error::from));
            }
            if self.mark_synced.elapsed() > mark_lag {
                self.run_unless_failed(Self::sync_mark).unwrap_or_default();
            }
        }
        self.run_unless_failed(Self::sync_mark).unwrap_or_default();
    }

    /// Runs `work`, unless an earlier call has failed.
    fn run_unless_failed(&mut self, work: impl FnOnce(&mut Self) -> io::Result<()>) -> Result<(), Failure> {
        if let Some(failure) = self.durable.failed.get() {
            return Err(failure.clone());
        }
        work(self).map_err(|error| {
            tracing::error!(%error, "the store can't be synced; this node stops");
            let failure = Failure { kind: error.kind(), message: format!("the store can't be synced: {error}") };
            self.durable.failed.get_or_init(|| failure).clone()
        })
    }

    fn sync(&mut self, batch: &[Request]) -> io::Result<()> {
        // This check releases the reserve file if the disk is full.
        let _ = self.space.check_full();
        self.time.measure(|| self.wal.sync())?;
        let mut mark = self.mark;
        let mut sync_mark_now = false;
        for request in batch {
            match request.update {
                MarkUpdate::End(end) => mark.end = end,
                MarkUpdate::LowerEnd(end) => {
                    mark.end = mark.end.min(end);
                    sync_mark_now = true;
                }
                MarkUpdate::Vote(vote) => mark.vote = mark.vote.max(vote),
                MarkUpdate::Truncations(truncations) => mark.truncations = truncations,
            }
        }
        if mark != self.mark {
            self.mark_file.write(mark)?;
            self.mark = mark;
        }
        if sync_mark_now {
            self.sync_mark()?;
        }
        self.durable.end.store(mark.end, Ordering::SeqCst);
        metrics::histogram!("plenary_raft_sync_batch").record(u32::try_from(batch.len()).unwrap_or(u32::MAX));
        Ok(())
    }

    fn sync_mark(&mut self) -> io::Result<()> {
        self.mark_synced = now();
        if self.mark_file.is_synced() { Ok(()) } else { self.time.measure(|| self.mark_file.sync()) }
    }
}

#[expect(clippy::disallowed_methods, reason = "times the real disk, which no simulation uses")]
pub(super) fn now() -> Instant {
    Instant::now()
}

fn stopped() -> io::Error {
    io::Error::other("the store has stopped")
}
