//! Proposals from any node.
//!
//! ```text
//! propose ─► is this node the leader? ── yes ─► sequencer ─► log ─► applied here
//!               │ no
//!               └─► forward to the leader ([`super::forward`]) ─► response ─► wait until applied here
//! ```
//!
//! A proposal without a response is retried. Retries keep the same id, so that the leader ([`super::pending`]) and the
//! state machine can deduplicate them. Without a quorum a call fails at its deadline, but a slow commit is awaited.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use plenary_directory::directory::{ProposeError, Written};
use plenary_directory::model::{Author, NodeId};
use plenary_directory::planted;
use plenary_directory::record::{VALUE_MAX, measure};
use plenary_directory::state::{Applied, Command, Outcome, Proposal, ProposalId, Rejection};

use super::acknowledge::STALL_TIMEOUT;
use super::config::HEARTBEAT_INTERVAL;
use super::node::RaftNode;
use super::wire::ProposeReply;
use crate::runtime::{Instant, now, random_below, sleep_until, timeout_at};

/// Deadline of a call between nearby nodes. It is long enough for an election after the leader has crashed.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a call may outlast its deadline while the quorum holds. It allows for syncs of two seconds.
const SLOW_COMMIT_TIMEOUT: Duration = Duration::from_secs(8);

/// Delay between two attempts, unless a leader is elected earlier.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// How long the rejection of a command that has panicked is delayed, so that a caller that repeats it can't flood the log.
const PANIC_DELAY: Duration = Duration::from_millis(250);

/// The retry delay that is suggested to callers.
pub(super) const RETRY_AFTER: Duration = Duration::from_secs(1);

/// The size of a log entry's own fields in bytes, in addition to its proposal.
const ENTRY_OVERHEAD: usize = 64;

/// The maximum size in bytes of a proposal: its entry has to fit into one value of the store.
const MAX_PROPOSAL_SIZE: usize = VALUE_MAX - ENTRY_OVERHEAD;

impl RaftNode {
    /// Implements [`plenary_directory::directory::Directory::propose`].
    pub(super) async fn propose_command(
        &self,
        command: Command,
        author: Option<Arc<Author>>,
    ) -> Result<Written, ProposeError> {
        let is_registration = matches!(&command, Command::RegisterNode { node, .. } if *node == self.id);
        let proposal = Proposal { id: self.next_proposal_id(is_registration), time: self.clock.now(), command, author };
        let (size, version) = measure(&proposal);
        if size > MAX_PROPOSAL_SIZE {
            return Err(ProposeError::Rejected(Rejection::TooLarge));
        }
        let raises_version = matches!(proposal.command, Command::SetClusterVersion { .. });
        let state = self.read_state();
        let needs_newer_version = version > state.cluster_version() && !raises_version;
        if needs_newer_version && version > state.supported_version() {
            return Err(ProposeError::Rejected(Rejection::NotSupportedYet));
        }
        let deadline = self.deadline();
        if needs_newer_version {
            // Right after a start, all nodes may support the needed version before the leader has raised the cluster
            // version. Propose raising it now.
            let raise = Command::SetClusterVersion { version: state.supported_version() };
            let (id, time) = (self.next_proposal_id(false), self.clock.now());
            self.submit(Proposal { id, time, command: raise, author: None }, deadline).await?;
        }
        let is_batch = matches!(proposal.command, Command::Batch(_));
        let (revision, applied) = self.submit(proposal, deadline).await?;
        // The commands of a batch are proposed again one by one, and most of them work.
        if matches!(applied, Applied::Rejected(Rejection::Panicked)) && !is_batch {
            sleep_until(now() + PANIC_DELAY).await;
        }
        match applied {
            // This node's epoch changed meanwhile, and an earlier attempt may or may not have been applied.
            Applied::Rejected(Rejection::ProposalExpired) if !planted!(UnknownReportedRefused) => {
                return Err(UNAVAILABLE);
            }
            Applied::Rejected(rejection) => return Err(ProposeError::Rejected(rejection)),
            Applied::Registered { epoch } if is_registration => self.set_epoch(epoch),
            Applied::Done
            | Applied::Admitted { .. }
            | Applied::Registered { .. }
            | Applied::Joined { .. }
            | Applied::Participants(_)
            | Applied::RoleSet { .. }
            | Applied::Mailed { .. }
            | Applied::Recording { .. } => {}
            Applied::Replayed { .. } | Applied::Batch(_) => {}
        }
        let upto = if planted!(AnswerBeforeApply) { 0 } else { revision };
        self.catch_up_to(upto, deadline).await.ok_or(UNAVAILABLE)?;
        Ok(Written { revision, applied })
    }

    /// Sends the proposal to the leader until there is a result.
    async fn submit(&self, mut proposal: Proposal, deadline: Instant) -> Result<(u64, Applied), ProposeError> {
        let (mut hint, started) = (None, now());
        while !self.was_removed.load(Ordering::SeqCst) {
            if planted!(RetryUnderNewName) {
                proposal.id.sequence = self.next_sequence();
            }
            let leader = hint.take().or_else(|| self.leader());
            let reply = match leader.or_else(|| self.random_member()) {
                Some(to) if to == self.id => Some(self.write(proposal.clone(), deadline).await),
                Some(to) => self.forward(to, proposal.clone(), deadline).await,
                None => Some(ProposeReply::NotLeader { leader: None }),
            };
            let is_refused = reply.is_some();
            match reply {
                Some(ProposeReply::Written { revision, applied }) => {
                    let mut time = self.commit_time.lock();
                    *time = started.elapsed().max(*time / 2);
                    return Ok((revision, applied));
                }
                Some(ProposeReply::StorageFull { node, .. }) => return Err(ProposeError::StorageFull { node }),
                Some(ProposeReply::NotLeader { leader: Some(next) }) if Some(next) != leader => hint = Some(next),
                Some(ProposeReply::NotLeader { .. } | ProposeReply::Unavailable) | None => {
                    self.wait_before_retry().await;
                }
            }
            if is_refused && now() >= deadline || !self.awaits_commit(deadline) {
                break;
            }
        }
        Err(UNAVAILABLE)
    }

    /// If this node is the leader, commits a proposal, or returns the result of an earlier attempt.
    pub(super) async fn write(&self, proposal: Proposal, deadline: Instant) -> ProposeReply {
        if planted!(RetryAppended) {
            return self.append(proposal, deadline).await;
        }
        let attempt = match self.pending.begin(proposal.id) {
            Ok(attempt) => attempt,
            Err(first) => return first.await.unwrap_or(ProposeReply::Unavailable),
        };
        let known = self.read_state().stored_outcome(proposal.id).cloned();
        let reply = match known {
            Some(Outcome { revision, applied }) => ProposeReply::Written { revision, applied },
            None => self.append(proposal, deadline).await,
        };
        attempt.finish(&reply);
        reply
    }

    /// Appends a proposal to the log, unless it has to be refused.
    async fn append(&self, proposal: Proposal, deadline: Instant) -> ProposeReply {
        let last_log = self.with_metrics(|metrics| metrics.last_log_index.filter(|_| metrics.state.is_leader()));
        if self.pending.stalled_for(self.read_state().revision(), last_log.unwrap_or(0)) > 2 * STALL_TIMEOUT {
            return ProposeReply::Unavailable;
        }
        if let Some(refused) = self.check_space(&proposal.command) {
            return refused;
        }
        if let Command::RemoveNode { node, .. } = &proposal.command
            && self.with_metrics(|metrics| metrics.state.is_leader())
            && !self.can_remove(*node)
        {
            let revision = self.read_state().revision();
            return ProposeReply::Written { revision, applied: Applied::Rejected(Rejection::QuorumNeedsNode) };
        }
        self.await_commit(deadline, self.commit(proposal)).await.unwrap_or(ProposeReply::Unavailable)
    }

    /// Whether a call with this deadline still waits for a commit.
    fn awaits_commit(&self, deadline: Instant) -> bool {
        let now = now();
        now < deadline || now < deadline + SLOW_COMMIT_TIMEOUT && self.has_contact() && !planted!(SlowCommitAbandoned)
    }

    /// Waits for something that depends on a commit: until the deadline, and longer while the quorum holds.
    pub(super) async fn await_commit<T>(&self, deadline: Instant, future: impl Future<Output = T> + Send) -> Option<T> {
        let (mut future, mut until) = (pin!(future), deadline);
        loop {
            match timeout_at(until, &mut future).await {
                Ok(done) => return Some(done),
                Err(_) if self.awaits_commit(deadline) => until = now() + HEARTBEAT_INTERVAL,
                Err(_) => return None,
            }
        }
    }

    /// Waits until the leader changes, or for [`RETRY_DELAY`].
    pub(super) async fn wait_before_retry(&self) {
        drop(timeout_at(now() + RETRY_DELAY, self.leader_changed()).await);
    }

    /// Waits until this node's view of the leader changes, either to another node or to no leader.
    async fn leader_changed(&self) {
        let before = self.leader();
        self.wait_for_leader(|leader| leader != before).await;
    }

    /// Waits until this node knows a leader other than `node`.
    pub(super) async fn other_leader_elected(&self, node: NodeId) {
        self.wait_for_leader(|leader| leader.is_some_and(|leader| leader != node)).await;
    }

    /// Waits until the leader satisfies `matches`. This never returns after Raft has stopped.
    async fn wait_for_leader(&self, matches: impl Fn(Option<NodeId>) -> bool) {
        let mut metrics = self.raft.server_metrics();
        while !matches(self.leader()) {
            if metrics.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// The deadline of a call that begins now. A write takes up to four round trips: to the leader, the append in
    /// progress, its own append, and the news of the commit.
    pub(super) fn deadline(&self) -> Instant {
        now() + CALL_TIMEOUT + 4 * self.longest_round_trip()
    }

    /// Picks another member at random, since it may know the leader.
    pub(super) fn random_member(&self) -> Option<NodeId> {
        let mut others = self.with_metrics(|metrics| {
            metrics.membership_config.membership().nodes().map(|(id, _)| *id).collect::<Vec<_>>()
        });
        others.retain(|id| *id != self.id);
        others.get(random_below(others.len())).copied()
    }

    /// The id of a new proposal. A registration starts an epoch, so it has epoch 0.
    fn next_proposal_id(&self, is_registration: bool) -> ProposalId {
        let epoch = if is_registration { 0 } else { self.epoch() };
        ProposalId { proposer: self.id, epoch, sequence: self.next_sequence() }
    }
}

const UNAVAILABLE: ProposeError = ProposeError::Unavailable { retry_after: RETRY_AFTER };
