//! Forwards proposals to the leader, in batches.
//!
//! ```text
//! forward ─► bounded queue ─► batch: sent when no request is in flight, when it is full, or after a delay ─► leader
//! ```
//!
//! Under load, proposals accumulate while earlier requests are in flight, so that many share the cost of one request,
//! its encryption and its packets. A single proposal is sent immediately.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{BoxFuture, Either, FutureExt, select, select_all};
use plenary_directory::model::NodeId;
use plenary_directory::record::VALUE_MAX;
use plenary_directory::state::Proposal;
use tokio::sync::{mpsc, oneshot};

use super::RpcError;
use super::node::RaftNode;
use super::wire::{Kind, ProposeReply, decode_reply, encode_request};
use crate::runtime::{Instant, now, sleep_until};

/// The timeout of one attempt at a nearby leader. Then another node is tried, because the leader may have just failed.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(500);

/// Slow commits stretch attempts and the delay of batches, up to this commit time.
const MAX_COMMIT_TIME: Duration = Duration::from_secs(2);

/// Size of the queue. Callers wait when it is full.
pub(super) const QUEUE_SIZE: usize = 8192;

/// The maximum number of requests in flight. While one is in flight, another is sent only when the batch is full or
/// [`MAX_BATCH_DELAY`] has passed, because larger batches are cheaper for every node.
const MAX_IN_FLIGHT: usize = 4;

/// The longest that a proposal waits for its batch to fill, in case the request in flight never gets a response.
/// While commits are slow, it grows so that the requests in flight are evenly spaced.
const MAX_BATCH_DELAY: Duration = Duration::from_millis(50);

/// Maximum number of proposals in one request.
const MAX_BATCH: usize = 64;

const _: () = assert!(MAX_BATCH * VALUE_MAX < super::wire::MAX_BODY_SIZE);

/// A proposal for `leader`, and the channel for its result.
pub(super) struct ForwardedProposal {
    leader: NodeId,
    proposal: Proposal,
    reply: oneshot::Sender<ProposeReply>,
}

/// Sends queued proposals until the node is dropped.
pub(super) async fn run(node: Weak<RaftNode>, mut queue: mpsc::Receiver<ForwardedProposal>) {
    let mut in_flight: Vec<BoxFuture<'static, ()>> = Vec::new();
    let mut waiting = Vec::new();
    // When the oldest waiting proposal arrived, and whether it has exceeded the maximum batch delay.
    let (mut waiting_since, mut overdue) = (now(), false);
    let mut delay = MAX_BATCH_DELAY;
    loop {
        let free = MAX_BATCH - waiting.len();
        if should_send(in_flight.len(), waiting.len(), overdue) {
            let Some(node) = node.upgrade() else { return };
            for (leader, batch) in group_by_leader(waiting.drain(..), node.id, node.leader()) {
                in_flight.push(send(Arc::clone(&node), leader, batch).boxed());
            }
            overdue = false;
            delay = MAX_BATCH_DELAY.max(node.expected_commit_time().div_f32(MAX_IN_FLIGHT as f32));
            continue;
        }
        tokio::select! {
            biased;
            done = next_completed(&mut in_flight), if !in_flight.is_empty() => drop(in_flight.swap_remove(done)),
            taken = queue.recv_many(&mut waiting, free), if free > 0 => {
                if taken == 0 {
                    return;
                }
                if waiting.len() == taken {
                    waiting_since = now();
                }
            }
            () = sleep_until(waiting_since + delay), if !waiting.is_empty() && !overdue => overdue = true,
        }
    }
}

/// Whether to send the waiting proposals now: immediately when no request is in flight, else when the batch is full or
/// has waited for too long.
const fn should_send(in_flight: usize, waiting: usize, overdue: bool) -> bool {
    waiting > 0 && (in_flight == 0 || (in_flight < MAX_IN_FLIGHT && (waiting >= MAX_BATCH || overdue)))
}

/// Waits for a request to complete, and returns its index. Requests are always polled in the same order, so that
/// simulations are reproducible.
pub(super) async fn next_completed(in_flight: &mut [BoxFuture<'static, ()>]) -> usize {
    let ((), done, _) = select_all(in_flight.iter_mut()).await;
    done
}

/// Groups proposals by the current leader, if it is known. Drops a proposal if its caller no longer waits, or if this
/// node has become the leader. In the second case, the caller sees the closed channel and retries.
fn group_by_leader(
    waiting: impl Iterator<Item = ForwardedProposal>,
    own: NodeId,
    leader: Option<NodeId>,
) -> BTreeMap<NodeId, Vec<ForwardedProposal>> {
    let mut by_leader: BTreeMap<NodeId, Vec<ForwardedProposal>> = BTreeMap::new();
    for forward in waiting.filter(|forward| !forward.reply.is_closed()) {
        let to = leader.unwrap_or(forward.leader);
        if to != own {
            by_leader.entry(to).or_default().push(forward);
        }
    }
    by_leader
}

/// Sends a batch once and passes on the results.
async fn send(node: Arc<RaftNode>, leader: NodeId, batch: Vec<ForwardedProposal>) {
    let (proposals, callers): (Vec<_>, Vec<_>) =
        batch.into_iter().map(|forward| (forward.proposal, forward.reply)).unzip();
    let Ok(request) = encode_request(Kind::Propose, &proposals) else { return };
    let timeout = node.attempt_timeout() + node.expected_commit_time();
    let replies = match node.call_leader(leader, request, timeout).await {
        Ok(reply) => decode_reply::<Vec<ProposeReply>, _>(&reply).unwrap_or_default(),
        Err(error) => {
            tracing::debug!(%leader, %error, "proposals could not be forwarded");
            Vec::new()
        }
    };
    // If there are fewer replies than callers, the remaining callers see a closed channel.
    for (caller, reply) in callers.into_iter().zip(replies) {
        drop(caller.send(reply));
    }
}

impl RaftNode {
    /// Forwards a proposal to the leader and returns its reply, if one arrives.
    pub(super) async fn forward(&self, leader: NodeId, proposal: Proposal, deadline: Instant) -> Option<ProposeReply> {
        let (sender, reply) = oneshot::channel();
        let exchange = async {
            let forward = ForwardedProposal { leader, proposal, reply: sender };
            self.forward_queue.send(forward).await.ok()?;
            reply.await.ok()
        };
        self.await_commit(deadline, exchange).await.flatten()
    }

    /// The leader needs up to two round trips of its own: the append in progress, and the next one.
    pub(super) fn attempt_timeout(&self) -> Duration {
        ATTEMPT_TIMEOUT + 2 * self.longest_round_trip()
    }

    pub(super) fn expected_commit_time(&self) -> Duration {
        MAX_COMMIT_TIME.min(*self.commit_time.lock())
    }

    /// Calls the presumed leader. Stops waiting when the leader changes, because a failed leader never responds.
    pub(super) async fn call_leader(
        &self,
        leader: NodeId,
        request: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, RpcError> {
        match select(pin!(self.call(leader, request, timeout)), pin!(self.other_leader_elected(leader))).await {
            Either::Left((reply, _)) => reply,
            Either::Right(_) => {
                let reason = "another node leads".to_owned();
                Err(RpcError::Unreachable { target: leader, reason })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::Timestamp;
    use plenary_directory::state::{Command, ProposalId};

    use super::*;

    const fn node(number: u64) -> NodeId {
        NodeId::new(number)
    }

    fn forward(leader: u64, sequence: u64) -> (ForwardedProposal, oneshot::Receiver<ProposeReply>) {
        let (reply, receiver) = oneshot::channel();
        let id = ProposalId { proposer: node(1), epoch: 1, sequence };
        let command = Command::NodeDown { node: node(9), epoch: 1 };
        let proposal = Proposal { id, time: Timestamp::from_millis(0), command, author: None };
        (ForwardedProposal { leader: node(leader), proposal, reply }, receiver)
    }

    fn sequences(of: &[ForwardedProposal]) -> Vec<u64> {
        of.iter().map(|forward| forward.proposal.id.sequence).collect()
    }

    #[test]
    fn single_proposal_is_sent_at_once_and_others_in_batches() {
        assert!(should_send(0, 1, false), "nothing is in flight");
        assert!(!should_send(1, 1, false) && !should_send(1, MAX_BATCH - 1, false), "they wait for more");
        assert!(
            should_send(1, MAX_BATCH, false) && should_send(MAX_IN_FLIGHT - 1, MAX_BATCH, false),
            "a request is full"
        );
        assert!(should_send(1, 1, true), "it has waited");
        assert!(!should_send(MAX_IN_FLIGHT, MAX_BATCH, true), "the limit is reached");
        assert!(!should_send(0, 0, true), "there is nothing to send");
    }

    #[test]
    fn queued_proposals_go_to_the_current_leader() {
        let (all, _callers): (Vec<_>, Vec<_>) = [forward(2, 1), forward(3, 2), forward(2, 3)].into_iter().unzip();
        let sent = group_by_leader(all.into_iter(), node(1), Some(node(3)));
        assert_eq!(sent.keys().copied().collect::<Vec<_>>(), [node(3)]);
        assert_eq!(sequences(&sent[&node(3)]), [1, 2, 3]);

        let (all, _callers): (Vec<_>, Vec<_>) = [forward(2, 1), forward(3, 2), forward(2, 3)].into_iter().unzip();
        let sent = group_by_leader(all.into_iter(), node(1), None);
        assert_eq!(sequences(&sent[&node(2)]), [1, 3]);
        assert_eq!(sequences(&sent[&node(3)]), [2]);
    }

    #[test]
    fn proposals_of_gone_callers_or_for_this_node_are_dropped() {
        let (all, mut callers): (Vec<_>, Vec<_>) = [forward(2, 1), forward(2, 2)].into_iter().unzip();
        drop(callers.remove(0));
        assert_eq!(sequences(&group_by_leader(all.into_iter(), node(1), Some(node(2)))[&node(2)]), [2]);

        let (own, mut caller) = forward(2, 1);
        assert!(group_by_leader([own].into_iter(), node(1), Some(node(1))).is_empty());
        assert_eq!(caller.try_recv(), Err(oneshot::error::TryRecvError::Closed), "its caller sees the closed channel");
    }
}
