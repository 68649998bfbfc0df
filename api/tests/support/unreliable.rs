//! A directory whose node lags behind, or gets the replies to its proposals late or never.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt};
use parking_lot::Mutex;
use plenary_directory::changes::Changes;
use plenary_directory::directory::{Directory, ProposeError, RaftStatus, ReadError, Written};
use plenary_directory::local::Local;
use plenary_directory::model::{Author, MeetingId};
use plenary_directory::state::{Command, State};
use tokio::sync::watch;

use super::World;

#[derive(Default)]
pub(crate) struct Faults {
    /// The local state until the next linearizable read.
    pub(crate) old: Mutex<Option<Arc<State>>>,
    pub(crate) linearizable_reads: AtomicU32,
    /// Holding the lock delays the replies to committed proposals.
    pub(crate) replies: tokio::sync::Mutex<()>,
    pub(crate) loses_replies: AtomicBool,
}

struct Unreliable(Arc<Local>, Arc<Faults>);

pub(crate) fn world() -> (World, Arc<Faults>) {
    let faults = Arc::<Faults>::default();
    (World::with_directory(|directory| Arc::new(Unreliable(directory, Arc::clone(&faults)))), faults)
}

impl Directory for Unreliable {
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        async move {
            let decided = self.0.propose_for(author, meeting, command).await;
            drop(self.1.replies.lock().await);
            let lost = ProposeError::Unavailable { retry_after: Duration::from_secs(1) };
            if self.1.loses_replies.load(Ordering::Relaxed) { Err(lost) } else { decided }
        }
        .boxed()
    }

    fn read_local(&self) -> Arc<State> {
        self.1.old.lock().clone().unwrap_or_else(|| self.0.read_local())
    }

    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.0.read_at_least(revision)
    }

    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.1.linearizable_reads.fetch_add(1, Ordering::Relaxed);
        *self.1.old.lock() = None;
        self.0.read_linearizable()
    }

    fn changes(&self) -> &Changes {
        self.0.changes()
    }

    fn revisions(&self) -> watch::Receiver<u64> {
        self.0.revisions()
    }

    fn status(&self) -> RaftStatus {
        self.0.status()
    }
}
