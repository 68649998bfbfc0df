//! Puts the leader's proposals in order, and applies each before it is appended (`cluster/adr/0029-panics.md`).
//!
//! ```text
//! append ─► bounded queue ─► trial on the state after the whole log ─► openraft, if the log still ends there
//!                               └─ a panic ─► [`super::panics`]
//! ```
//!
//! **Invariant:** only this task appends proposals, and the leader has applied each of them to the very state that it
//! will meet on every node.

use std::collections::VecDeque;
use std::sync::{Arc, Weak};
use std::time::Duration;

use openraft::alias::{OneshotReceiverOf, WriteResponderOf};
use openraft::errors::ClientWriteError;
use openraft::impls::ProgressResponder;
use openraft::raft::{ClientWriteResult, WriteOption};
use plenary_directory::state::{Applied, Outcome, Proposal, State};
use tokio::sync::{mpsc, oneshot};

use super::node::RaftNode;
use super::panics::Verdict;
use super::wire::ProposeReply;
use crate::runtime::now;
use crate::types::{LogId, TypeConfig};

/// Size of the queue. Callers wait when it is full.
pub(super) const QUEUE_SIZE: usize = 8192;

/// The maximum number of proposals in one append. The first waits for the trials of the others.
const MAX_ROUND: usize = 64;

/// How often leadership is checked while the state catches up with the log.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// The result of a proposal that was handed to openraft.
type Commit = OneshotReceiverOf<TypeConfig, ClientWriteResult<TypeConfig>>;

/// A proposal that waits for its place in the log.
pub(super) struct Request {
    proposal: Proposal,
    reply: oneshot::Sender<Result<Commit, ProposeReply>>,
}

/// Appends queued proposals until the node is dropped or has to stop.
pub(super) async fn run(node: Weak<RaftNode>, mut queue: mpsc::Receiver<Request>) {
    let mut received = Vec::new();
    while queue.recv_many(&mut received, MAX_ROUND).await > 0 {
        let Some(node) = node.upgrade() else { return };
        let mut waiting: VecDeque<Request> = received.drain(..).collect();
        while !waiting.is_empty() {
            if node.append_round(&mut waiting).await.is_none() {
                return;
            }
        }
    }
}

impl RaftNode {
    /// If this node is the leader, appends a proposal and waits for its commit.
    pub(super) async fn commit(&self, proposal: Proposal) -> ProposeReply {
        let (reply, appended) = oneshot::channel();
        drop(self.append_queue.send(Request { proposal, reply }).await);
        let commit = match appended.await {
            Ok(Ok(commit)) => commit,
            Ok(Err(refusal)) => return refusal,
            Err(_) => return ProposeReply::Unavailable,
        };
        match commit.await {
            Ok(Ok(response)) => {
                let Outcome { revision, applied } = response.data;
                ProposeReply::Written { revision, applied }
            }
            Ok(Err(ClientWriteError::ForwardToLeader(forward))) => {
                ProposeReply::NotLeader { leader: forward.leader_id }
            }
            Ok(Err(
                ClientWriteError::LogEntryDiscarded(_)
                | ClientWriteError::ChangeMembershipError(_)
                | ClientWriteError::PreconditionFailed(_),
            ))
            | Err(_) => ProposeReply::Unavailable,
        }
    }

    /// Appends or answers as many of the proposals as possible. Returns `None` if this member stops.
    async fn append_round(&self, waiting: &mut VecDeque<Request>) -> Option<()> {
        let Some((last, membership)) = self.end_of_own_log().await? else {
            let refusal = ProposeReply::NotLeader { leader: self.leader() };
            waiting.drain(..).for_each(|request| drop(request.reply.send(Err(refusal.clone()))));
            return Some(());
        };
        let applied = self.read_state();
        let state = if applied.revision() >= last.index() {
            Some(applied)
        } else {
            // A membership entry may have taken the log id of a proposal that was tried and then refused.
            self.view.trials.state_after(last).filter(|_| membership <= applied.revision())
        };
        // A deposed leader may have applied more than the log that it has just read.
        let Some(state) = state.filter(|state| state.revision() == last.index()) else {
            self.wait_applied(last.index(), now() + CHECK_INTERVAL).await;
            waiting.retain(|request| !request.reply.is_closed());
            return Some(());
        };
        let writes = self.try_in_order(waiting, last, state).await?;
        self.raft.write_many(writes).with_option(WriteOption::expect_last_log_id(last)).await.ok()
    }

    /// If this node leads: the last entry of its log, and the index of the last membership. Metrics would lag, and
    /// `with_raft_state` logs an error when it is cancelled.
    async fn end_of_own_log(&self) -> Option<Option<(LogId, u64)>> {
        let (sender, end) = oneshot::channel();
        let request = self.raft.external_request(|raft| {
            let membership = raft.membership_state.effective().log_id().map_or(0, |id| id.index());
            let last = raft.log_ids.last().filter(|_| raft.server_state.is_leader());
            sender.send(last.map(|last| (*last, membership))).unwrap_or_default();
        });
        request.await.ok()?;
        end.await.ok()
    }

    /// Tries proposals, beginning with the `state` after the entry `last`. Returns the entries to append there.
    async fn try_in_order(
        &self,
        waiting: &mut VecDeque<Request>,
        last: LogId,
        mut state: Arc<State>,
    ) -> Option<Vec<(Proposal, Option<WriteResponderOf<TypeConfig>>)>> {
        let mut writes = Vec::new();
        while let Some(Request { mut proposal, reply }) = waiting.pop_front() {
            proposal.time = self.time();
            let trial = self.view.trials.run(&state, &proposal);
            let witnesses = self.witnesses(&state, &proposal.command, trial.is_none());
            if !witnesses.is_empty() && !writes.is_empty() {
                // They can only try it after the earlier entries.
                waiting.push_front(Request { proposal, reply });
                break;
            }
            match self.judge(&state, proposal, trial, &witnesses).await {
                Verdict::Append(proposal, trial) => {
                    state = Arc::clone(&trial.state);
                    self.view.trials.keep(LogId::new(*last.committed_leader_id(), state.revision()), trial);
                    let (responder, commit) = ProgressResponder::complete_only();
                    writes.push((proposal, Some(responder)));
                    drop(reply.send(Ok(commit)));
                }
                Verdict::Refuse(rejection) => {
                    let (revision, applied) = (self.read_state().revision(), Applied::Rejected(rejection));
                    drop(reply.send(Err(ProposeReply::Written { revision, applied })));
                }
                Verdict::Stop => return None,
            }
        }
        Some(writes)
    }
}
