//! An in-process directory for tests, without Raft or a disk.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use futures_util::future::{BoxFuture, FutureExt, ready};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::changes::Changes;
use crate::clock::Clock;
use crate::directory::{Directory, ProposeError, RaftStatus, ReadError, Written};
use crate::model::{Author, MeetingId, NodeAddresses, NodeId};
use crate::state::{Applied, Command, Event, Proposal, ProposalId, State};

/// The retry delay that is returned while the directory is unavailable.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// An in-memory [`Directory`] that applies every proposal immediately.
#[derive(Debug)]
pub struct Local {
    node: NodeId,
    clock: Clock,
    /// Held while a proposal is applied, so that entries get consecutive indices.
    writing: Mutex<()>,
    state: ArcSwap<State>,
    revisions: watch::Sender<u64>,
    changes: Changes,
    sequence: AtomicU64,
    available: AtomicBool,
}

impl Local {
    /// An empty directory.
    #[must_use]
    pub fn new(clock: Clock) -> Self {
        let mut state = State::default();
        state.use_newest_cluster_version();
        Self {
            node: NodeId::new(1),
            clock,
            writing: Mutex::new(()),
            state: ArcSwap::from_pointee(state),
            revisions: watch::Sender::new(0),
            changes: Changes::default(),
            sequence: AtomicU64::new(0),
            available: AtomicBool::new(true),
        }
    }

    /// A directory with one registered node, id 1, with `workers` media workers on the loopback interface.
    #[must_use]
    pub fn single(clock: Clock, workers: u16) -> Self {
        let local = Self::new(clock);
        let at = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        let command = Command::RegisterNode {
            node: local.node,
            addresses: NodeAddresses { http: at(4500), control: at(4600), media_link: at(4700) },
            workers,
            zone: String::new(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
        };
        let registered = local.write(command, None);
        debug_assert!(registered.is_ok(), "the first node may always register");
        local
    }

    /// The current epoch of the node that [`Local::single`] registered; 0 if there is no such node.
    #[must_use]
    pub fn epoch(&self) -> u64 {
        self.state.load().node(self.node).map_or(0, |node| node.epoch)
    }

    /// Simulates an outage or ends it. While unavailable, proposals and linearizable reads fail as if there were no
    /// quorum.
    pub fn set_available(&self, available: bool) {
        self.available.store(available, Ordering::SeqCst);
    }

    /// Replaces the state, so that a test can run several cases from the same starting point.
    pub fn restore(&self, state: Arc<State>) {
        let _writing = self.writing.lock();
        self.publish(&state, None);
    }

    fn publish(&self, state: &Arc<State>, events: Option<&[Arc<Event>]>) {
        self.state.store(Arc::clone(state));
        self.changes.publish(state, events);
        self.revisions.send_replace(state.revision());
    }

    fn is_available(&self) -> bool {
        self.available.load(Ordering::SeqCst)
    }

    fn write(&self, command: Command, author: Option<Arc<Author>>) -> Result<Written, ProposeError> {
        if !self.is_available() {
            return Err(ProposeError::Unavailable { retry_after: RETRY_AFTER });
        }
        let sequence = self.sequence.fetch_add(1, Ordering::SeqCst);
        let id = ProposalId { proposer: self.node, epoch: 0, sequence };
        let _writing = self.writing.lock();
        let mut state = State::clone(&self.state.load());
        let revision = state.revision() + 1;
        let (proposal, mut events) = (Proposal { id, time: self.clock.now(), command, author }, Vec::new());
        let applied = state.apply_and_collect(revision, &proposal, &mut events);
        self.publish(&Arc::new(state), Some(&events));
        match applied {
            Applied::Rejected(rejection) => Err(ProposeError::Rejected(rejection)),
            Applied::Done
            | Applied::Admitted { .. }
            | Applied::Registered { .. }
            | Applied::Joined { .. }
            | Applied::Participants(_)
            | Applied::RoleSet { .. }
            | Applied::Mailed { .. }
            | Applied::Recording { .. } => Ok(Written { revision, applied }),
            Applied::Replayed { .. } | Applied::Batch(_) => Ok(Written { revision, applied }),
        }
    }

    fn read(&self) -> Result<Arc<State>, ReadError> {
        if self.is_available() { Ok(self.state.load_full()) } else { Err(unavailable()) }
    }
}

impl Directory for Local {
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        _meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        ready(self.write(command, author)).boxed()
    }

    fn read_local(&self) -> Arc<State> {
        self.state.load_full()
    }

    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        let state = self.read_local();
        ready(if state.revision() >= revision { Ok(state) } else { Err(unavailable()) }).boxed()
    }

    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        ready(self.read()).boxed()
    }

    fn changes(&self) -> &Changes {
        &self.changes
    }

    fn revisions(&self) -> watch::Receiver<u64> {
        self.revisions.subscribe()
    }

    fn status(&self) -> RaftStatus {
        let state = self.state.load();
        let revision = state.revision();
        let quorum = self.is_available();
        RaftStatus {
            node: self.node,
            term: 1,
            leader: quorum.then_some(self.node),
            last_log: revision,
            applied: revision,
            voters: vec![self.node],
            learners: Vec::new(),
            quorum,
            full_disk: state.node(self.node).filter(|node| !node.disk.has_space()).map(|node| node.id),
        }
    }
}

const fn unavailable() -> ReadError {
    ReadError::Unavailable { retry_after: RETRY_AFTER }
}
