//! Reads at each consistency level, and the [`Directory`] implementation.

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt};
use openraft::errors::{LinearizableReadError, RaftError};
use openraft::{Instant as _, ReadPolicy};
use plenary_directory::changes::Changes;
use plenary_directory::directory::{Directory, ProposeError, RaftStatus, ReadError, Written};
use plenary_directory::model::{Author, MeetingId, NodeId};
use plenary_directory::planted;
use plenary_directory::state::{Command, State};
use tokio::sync::{mpsc, oneshot, watch};

use super::config::HEARTBEAT_INTERVAL;
use super::measure::record_proposal;
use super::node::RaftNode;
use super::propose::RETRY_AFTER;
use super::read_rounds::{self, Reader};
use super::wire::{Kind, ReadIndexReply, decode_reply, encode_request};
use crate::runtime::{Instant, now, time_until, timeout_at};

/// The time without messages after which a follower has lost contact with the leader, or the leader with a quorum.
const LEASE_TIMEOUT: Duration = HEARTBEAT_INTERVAL.saturating_mul(5);

impl RaftNode {
    /// [`Directory::status`] with the list of all nodes that have no vote.
    #[must_use]
    pub fn status_with_learners(&self) -> RaftStatus {
        let membership = self.membership();
        let mut learners = self.fed_nodes(&self.read_state(), &membership);
        learners.extend(membership.membership().non_write_voter_ids());
        RaftStatus {
            voters: membership.voter_ids().collect(),
            learners: learners.into_iter().collect(),
            ..self.status()
        }
    }

    /// Waits until the entry at `revision` is applied here.
    pub(super) async fn wait_applied(&self, revision: u64, deadline: Instant) -> Option<Arc<State>> {
        let mut revisions = self.view.revisions();
        let applied = timeout_at(deadline, revisions.wait_for(|applied| *applied >= revision)).await;
        matches!(applied, Ok(Ok(_))).then(|| self.view.state())
    }

    /// Like [`Self::wait_applied`] for an entry that is known to be committed, which slow syncs can only delay.
    pub(super) async fn catch_up_to(&self, revision: u64, deadline: Instant) -> Option<Arc<State>> {
        let mut revisions = self.view.revisions();
        let applied = async { revisions.wait_for(|applied| *applied >= revision).await.is_ok() };
        self.await_commit(deadline, applied).await?.then(|| self.view.state())
    }

    async fn linearizable(&self) -> Option<Arc<State>> {
        let (deadline, (reader, index)) = (self.deadline(), oneshot::channel());
        self.read_queue.send(reader).await.ok()?;
        self.catch_up_to(index.await.ok()??, deadline).await
    }

    /// Runs the rounds of linearizable reads until the node is dropped.
    pub(super) async fn serve_reads(node: Weak<Self>, readers: mpsc::Receiver<Reader>) {
        let round = move || {
            let node = node.upgrade();
            async move { node?.read_round().await }.boxed()
        };
        read_rounds::run(readers, round).await;
    }

    /// Gets the read index from the leader, whichever node that is.
    async fn read_round(&self) -> Option<u64> {
        let deadline = self.deadline();
        let mut hint = None;
        while now() < deadline {
            let leader = hint.take().or_else(|| self.leader());
            let reply = match leader.or_else(|| self.random_member()) {
                Some(leader) if leader == self.id => self.read_index(deadline).await,
                Some(leader) => self.request_read_index(leader, deadline).await,
                None => ReadIndexReply::Unavailable,
            };
            match reply {
                ReadIndexReply::Index(index) => return Some(index),
                ReadIndexReply::NotLeader { leader: Some(next) } if Some(next) != leader => hint = Some(next),
                ReadIndexReply::NotLeader { .. } | ReadIndexReply::Unavailable => self.wait_before_retry().await,
            }
        }
        None
    }

    /// The index that a linearizable read must wait for. Only the leader can answer, after a quorum has confirmed its
    /// leadership.
    pub(super) async fn read_index(&self, deadline: Instant) -> ReadIndexReply {
        if planted!(StaleRead) && self.leader() == Some(self.id) {
            return ReadIndexReply::Index(self.read_state().revision());
        }
        match timeout_at(deadline, self.raft.get_read_linearizer(ReadPolicy::ReadIndex)).await {
            Ok(Ok(linearizer)) => ReadIndexReply::Index(linearizer.read_log_id().index()),
            Ok(Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward)))) => {
                ReadIndexReply::NotLeader { leader: forward.leader_id }
            }
            Ok(Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_)) | RaftError::Fatal(_))) | Err(_) => {
                ReadIndexReply::Unavailable
            }
        }
    }

    async fn request_read_index(&self, leader: NodeId, deadline: Instant) -> ReadIndexReply {
        let Ok(request) = encode_request(Kind::ReadIndex, &()) else { return ReadIndexReply::Unavailable };
        match self.call_leader(leader, request, time_until(deadline).min(self.attempt_timeout())).await {
            Ok(reply) => decode_reply(&reply).unwrap_or(ReadIndexReply::Unavailable),
            Err(_) => ReadIndexReply::Unavailable,
        }
    }

    /// Whether this node hears from a leader, directly or through the tree, or, as the leader, from a quorum.
    pub(super) fn has_contact(&self) -> bool {
        let (acknowledged, only_voter) = self.with_metrics(|metrics| {
            let leads = metrics.state.is_leader();
            let only_voter = metrics.membership_config.voter_ids().eq([self.id]);
            (leads.then(|| metrics.last_quorum_acked.as_deref().copied()), only_voter)
        });
        match acknowledged {
            // openraft does not record acknowledgements when there is only one voter.
            Some(_) if only_voter => true,
            // This time is that of sending the heartbeat.
            Some(at) => at.is_some_and(|at| at.elapsed() < LEASE_TIMEOUT + self.longest_round_trip()),
            None if !self.tree_lease().is_zero() => true,
            None => self.last_leader_message.lock().is_some_and(|at| at.elapsed() < LEASE_TIMEOUT),
        }
    }
}

impl Directory for RaftNode {
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        _meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        let started = now();
        let record = move |result: &Result<Written, ProposeError>| record_proposal(result, started.elapsed());
        self.propose_command(command, author).inspect(record).boxed()
    }

    fn read_local(&self) -> Arc<State> {
        self.view.state()
    }

    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        let revision = if planted!(ReadDoesNotWait) { 0 } else { revision };
        async move { self.wait_applied(revision, self.deadline()).await.ok_or(UNAVAILABLE) }.boxed()
    }

    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        async move { self.linearizable().await.ok_or(UNAVAILABLE) }.boxed()
    }

    fn changes(&self) -> &Changes {
        &self.view.changes
    }

    fn revisions(&self) -> watch::Receiver<u64> {
        self.view.revisions()
    }

    fn status(&self) -> RaftStatus {
        let (quorum, full_disk) = (self.has_contact(), self.full_disk());
        self.with_metrics(|metrics| {
            let membership = metrics.membership_config.membership();
            RaftStatus {
                node: self.id,
                term: metrics.current_term,
                leader: metrics.current_leader.filter(|_| quorum),
                last_log: metrics.last_log_index.unwrap_or(0),
                applied: metrics.last_applied.map_or(0, |applied| applied.index()),
                voters: membership.voter_ids().collect(),
                learners: Vec::new(),
                quorum: quorum && metrics.current_leader.is_some(),
                full_disk,
            }
        })
    }
}

const UNAVAILABLE: ReadError = ReadError::Unavailable { retry_after: RETRY_AFTER };
