//! Handles requests of the other members.

use bytes::Bytes;
use futures_util::future::{BoxFuture, FutureExt, join_all};
use plenary_directory::format::Layout;
use plenary_directory::model::NodeId;
use plenary_directory::planted;
use plenary_directory::state::{MembershipStatus, Proposal};

use super::node::RaftNode;
use super::wire::{Body, Kind, ObserverReport, SnapshotChunk, VoteRequest, WireError, encode_reply, split_request};
use crate::runtime::now;
use crate::types::TypeConfig;

impl RaftNode {
    /// Handles a request from `from`, which the transport has authenticated. Errors are sent back for that node to log.
    pub fn handle(&self, from: NodeId, request: Bytes) -> BoxFuture<'_, Result<Bytes, String>> {
        async move {
            let answer = self.serve(from, &request).await;
            answer.inspect_err(|reason| tracing::warn!(%from, reason, "a member's request was refused"))
        }
        .boxed()
    }

    async fn serve(&self, from: NodeId, request: &Bytes) -> Result<Bytes, String> {
        if !self.accepts(from) {
            return Err(format!("node {from} is not a member"));
        }
        let (kind, body) = split_request(request).map_err(to_text)?;
        match kind {
            Kind::Append => {
                self.note_leader_message();
                reply(&self.handle_append(body.decode().map_err(to_text)?).await.map_err(to_text)?)
            }
            Kind::Vote => reply(&self.raft.vote(self.decode_vote_request(body)?).await.map_err(to_text)?),
            Kind::PreVote => reply(&self.raft.pre_vote(self.decode_vote_request(body)?).await.map_err(to_text)?),
            Kind::Snapshot => {
                let chunk: SnapshotChunk = body.decode().map_err(to_text)?;
                if chunk.vote.leader_id.node_id == from {
                    self.note_leader_message();
                }
                reply(&self.receive_chunk(from, chunk).await?)
            }
            Kind::TransferLeader => {
                reply(&self.raft.handle_transfer_leader(body.decode().map_err(to_text)?).await.map_err(to_text)?)
            }
            Kind::Propose => {
                let proposals: Vec<Proposal> = body.decode().map_err(to_text)?;
                if let Some(other) = proposals.iter().map(|proposal| proposal.id.proposer).find(|id| *id != from) {
                    return Err(format!("node {from} sent a proposal of node {other}"));
                }
                let deadline = self.deadline();
                reply(&join_all(proposals.into_iter().map(|proposal| self.write(proposal, deadline))).await)
            }
            Kind::ReadIndex => reply(&self.read_index(self.deadline()).await),
            Kind::Fingerprint => reply(&self.fingerprint(body.decode().map_err(to_text)?)),
            Kind::Suspects => {
                let ObserverReport { suspects, clock } = body.decode().map_err(to_text)?;
                clock.into_iter().for_each(|time| self.record_clock(from, time));
                self.handle_report(from, suspects);
                reply(&self.clock.now())
            }
            Kind::Tree => reply(&self.serve_tree(from, body.decode().map_err(to_text)?).await?),
            Kind::Try => {
                let (revision, proposal): (u64, Proposal) = body.decode().map_err(to_text)?;
                reply(&self.try_for_leader(revision, &proposal).await)
            }
            Kind::Probe => reply(&()),
            Kind::Distance => reply(&self.majority_distance()),
            Kind::RequestTransfer => reply(&self.offer_leadership(body.decode().map_err(to_text)?).await),
        }
    }

    /// The membership status of a node, as far as this node knows. A node id is the log index of its admission, so only
    /// the leader, which has all committed entries, is sure to know every id.
    #[must_use]
    pub fn standing(&self, node: NodeId) -> MembershipStatus {
        match self.read_state().membership_status(node) {
            MembershipStatus::NotKnownYet if self.has_applied_own_term() => MembershipStatus::NeverAdmitted,
            standing @ (MembershipStatus::Member
            | MembershipStatus::NotKnownYet
            | MembershipStatus::Removed
            | MembershipStatus::NeverAdmitted) => standing,
        }
    }

    /// Whether this node is the leader and has applied an entry of its own term, and therefore all earlier committed
    /// entries.
    fn has_applied_own_term(&self) -> bool {
        self.with_metrics(|metrics| {
            let own =
                metrics.last_applied.is_some_and(|applied| applied.committed_leader_id().term == metrics.current_term);
            metrics.state.is_leader() && own
        })
    }

    /// Whether to accept requests from a node. A node whose id is not known here yet is accepted, because the transport
    /// has verified that it belongs to the cluster. A removed node is accepted until it leaves the Raft membership, so
    /// that a removed leader can still transfer leadership.
    fn accepts(&self, node: NodeId) -> bool {
        let member = self.with_metrics(|metrics| metrics.membership_config.membership().get_node(&node).is_some());
        member
            || match self.standing(node) {
                MembershipStatus::Member => true,
                MembershipStatus::NotKnownYet => !planted!(StrangerRefused),
                MembershipStatus::Removed | MembershipStatus::NeverAdmitted => false,
            }
    }

    /// Decodes a vote request, but refuses it while this voter still honours the current leader's lease.
    fn decode_vote_request(&self, body: Body<'_>) -> Result<openraft::raft::VoteRequest<TypeConfig>, String> {
        let VoteRequest { vote, last_log_id, is_transfer } = body.decode().map_err(to_text)?;
        if self.has_renewed_lease() && !is_transfer {
            return Err("this voter's lease on the leader has not ended".to_owned());
        }
        // openraft asks which leader has authorised a transfer, to protect reads that rely on a lease. Ours ask a quorum.
        let leadership_transfer_from = is_transfer.then(|| self.with_metrics(|metrics| metrics.vote));
        Ok(openraft::raft::VoteRequest { vote, last_log_id, leadership_transfer_from })
    }

    fn note_leader_message(&self) {
        *self.last_leader_message.lock() = Some(now());
    }
}

fn reply<T: Layout<M>, M>(body: &T) -> Result<Bytes, String> {
    encode_reply(body).map_err(|error: WireError| error.to_string())
}

fn to_text(error: impl ToString) -> String {
    error.to_string()
}
