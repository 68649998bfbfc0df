//! A [`Directory`] that group-commits this node's session commands and votes (`api/adr/0011-batches.md`).
//!
//! ```text
//! propose ─► open batch ─► the previous batch is decided, or this one is full ─► one log entry ─► a result for each
//! ```
//!
//! There is no task and no queue. A batch is a future that its callers share, and it is dropped with the last of them.

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared, WeakShared};
use parking_lot::Mutex;
use plenary_directory::changes::Changes;
use plenary_directory::directory::{Directory, ProposeError, RaftStatus, ReadError, Written};
use plenary_directory::model::{Author, MeetingId};
use plenary_directory::record::{VALUE_MAX, measure};
use plenary_directory::state::{Applied, BATCH_MAX, BatchedCommand, Command, State};
use tokio::sync::watch;
use tokio::task::yield_now;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

/// The maximum size of a batch's commands in bytes. They grow a little when they are encoded in the batch's version.
const BYTES_MAX: usize = VALUE_MAX / 4 * 3;

/// How long a batch waits for the previous one, which can take seconds without a quorum.
const WAIT_MAX: Duration = Duration::from_millis(50);

/// Mutes wait a millisecond for this many nodes. Unless batches are full, mutes then cause about 5,000 entries per second
/// at most, in clusters of up to 500 nodes.
const NODES_PER_LINGER_MS: usize = 5;

/// How long mutes wait at most. It is less than people take to speak after they have unmuted.
const LINGER_MAX: Duration = Duration::from_millis(100);

/// Commits a batch. `None` if it was refused as a whole, although some of its commands might be accepted.
type Commit = BoxFuture<'static, Option<Result<Written, ProposeError>>>;

pub(crate) struct Batching {
    directory: Arc<dyn Directory>,
    latest: Mutex<Option<(Arc<OpenBatch>, WeakShared<Commit>)>>,
}

#[derive(Default)]
struct OpenBatch {
    /// The commands, and their size in bytes.
    content: Mutex<(Vec<BatchedCommand>, usize)>,
    /// Cancelled once the batch takes no more commands.
    is_closed: CancellationToken,
    /// Cancelled once the batch has a command that is not a mute.
    is_urgent: CancellationToken,
}

impl OpenBatch {
    /// Adds a command and returns its position, or closes the batch if the command does not fit.
    fn add(&self, command: &BatchedCommand, size: usize) -> Option<usize> {
        let (commands, bytes) = &mut *self.content.lock();
        let fits = commands.is_empty() || commands.len() < BATCH_MAX && *bytes + size <= BYTES_MAX;
        if !fits || self.is_closed.is_cancelled() {
            self.is_closed.cancel();
            return None;
        }
        if !matches!(command.0, Command::MuteTrack { .. }) {
            self.is_urgent.cancel();
        }
        *bytes += size;
        commands.push(command.clone());
        Some(commands.len() - 1)
    }

    /// Waits for more commands.
    async fn collect(&self, directory: &dyn Directory, previous: Option<Shared<Commit>>) {
        let previous = async {
            if let Some(previous) = previous {
                let _ = timeout(WAIT_MAX, previous).await;
            }
        };
        let linger = async {
            let nodes = if self.is_urgent.is_cancelled() { 0 } else { directory.read_local().node_count() };
            let time = Duration::from_millis((nodes / NODES_PER_LINGER_MS) as u64).min(LINGER_MAX);
            if !time.is_zero() {
                let _ = timeout(time, self.is_urgent.cancelled()).await;
            }
        };
        // Yielding lets in the other commands of the same request.
        tokio::join!(previous, linger, yield_now());
    }

    fn commit(self: Arc<Self>, directory: Arc<dyn Directory>, previous: Option<Shared<Commit>>) -> Commit {
        Box::pin(async move {
            tokio::select! {
                // Even a full batch polls the previous one first, so that they are proposed in order.
                biased;
                () = self.collect(&*directory, previous) => self.is_closed.cancel(),
                () = self.is_closed.cancelled() => {}
            }
            let commands = std::mem::take(&mut self.content.lock().0);
            match <[BatchedCommand; 1]>::try_from(commands) {
                Ok([(command, author)]) => Some(directory.propose_for(author, command.meeting(), command).await),
                Err(commands) => match directory.propose(None, Command::Batch(commands.into_iter().collect())).await {
                    Err(ProposeError::Rejected(_) | ProposeError::StorageFull { .. }) => None,
                    result @ (Ok(_) | Err(ProposeError::Unavailable { .. })) => Some(result),
                },
            }
        })
    }
}

impl Batching {
    pub(crate) fn new(directory: Arc<dyn Directory>) -> Self {
        Self { directory, latest: Mutex::default() }
    }

    /// Adds a command to the open batch or to a new one. Returns that batch, and the command's position in it.
    fn add(&self, command: &BatchedCommand) -> (Shared<Commit>, usize) {
        let size = measure(command).0;
        let mut latest = self.latest.lock();
        let previous = latest.as_ref().and_then(|(_, commit)| commit.upgrade());
        if let (Some((batch, _)), Some(commit)) = (&*latest, &previous)
            && let Some(position) = batch.add(command, size)
        {
            return (commit.clone(), position);
        }
        let batch = Arc::new(OpenBatch::default());
        let position = batch.add(command, size).expect("a new batch takes any command");
        let commit = Arc::clone(&batch).commit(Arc::clone(&self.directory), previous).shared();
        *latest = commit.downgrade().map(|commit| (batch, commit));
        (commit, position)
    }
}

impl Directory for Batching {
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        if command.batchable_since().is_none_or(|since| self.read_local().cluster_version() < since) {
            return self.directory.propose_for(author, meeting, command);
        }
        Box::pin(async move {
            let batched = (command, author);
            let (commit, position) = self.add(&batched);
            // A nearly full disk refuses joins, but must still let people leave.
            let Some(result) = commit.await else {
                return self.directory.propose_for(batched.1, meeting, batched.0).await;
            };
            let Ok(Written { revision, applied: Applied::Batch(results) }) = &result else { return result };
            let applied = results[position].clone();
            if let Applied::Rejected(rejection) = applied {
                return Err(ProposeError::Rejected(rejection));
            }
            Ok(Written { revision: *revision, applied })
        })
    }

    fn read_local(&self) -> Arc<State> {
        self.directory.read_local()
    }

    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.directory.read_at_least(revision)
    }

    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.directory.read_linearizable()
    }

    fn revisions(&self) -> watch::Receiver<u64> {
        self.directory.revisions()
    }

    fn changes(&self) -> &Changes {
        self.directory.changes()
    }

    fn status(&self) -> RaftStatus {
        self.directory.status()
    }
}
