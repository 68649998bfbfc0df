//! Leadership transfer, which can be requested on any node.

use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::RaftMetrics;
use plenary_directory::model::{Node, NodeId};
use plenary_directory::state::State;

use super::membership::is_ready;
use super::node::RaftNode;
use super::wire::{Kind, TransferReply, decode_reply, encode_request};
use crate::runtime::timeout;
use crate::types::TypeConfig;

/// How long to wait for the other node to become the leader. It only has to win an uncontested election.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3);

/// Why leadership was not transferred.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TransferError {
    /// There is no leader, or it does not respond.
    #[error("there is no leader that answers; try again when a majority of the members is up")]
    NoLeader,
    /// No voter is ready to lead, or the requested voter is not.
    #[error("{0}")]
    Refused(String),
    /// The other node did not become the leader in time.
    #[error("node {0} did not take over in time; to find the current leader, run `plenary cluster status`")]
    NotTaken(NodeId),
}

impl RaftNode {
    /// Requests that the leader transfers leadership to `to`, or to any voter that is ready. Returns the new leader.
    ///
    /// # Errors
    /// [`TransferError`], whose text is for the operator.
    pub async fn transfer_leadership(&self, to: Option<NodeId>) -> Result<NodeId, TransferError> {
        let leader = self.leader().ok_or(TransferError::NoLeader)?;
        let reply = if leader == self.id {
            self.offer_leadership(to).await
        } else {
            let request = encode_request(Kind::RequestTransfer, &to).map_err(|_| TransferError::NoLeader)?;
            let answer = self.call(leader, request, TRANSFER_TIMEOUT).await.map_err(|_| TransferError::NoLeader)?;
            decode_reply(&answer).map_err(|_| TransferError::NoLeader)?
        };
        match reply {
            TransferReply::Offered(to) if self.becomes_leader(to).await => Ok(to),
            TransferReply::Offered(to) => Err(TransferError::NotTaken(to)),
            TransferReply::NotLeader { .. } => Err(TransferError::NoLeader),
            TransferReply::Refused(reason) => Err(TransferError::Refused(reason)),
        }
    }

    /// Starts the transfer, if this node leads.
    pub(super) async fn offer_leadership(&self, to: Option<NodeId>) -> TransferReply {
        let metrics = self.with_metrics(Clone::clone);
        if !metrics.state.is_leader() {
            return TransferReply::NotLeader { leader: metrics.current_leader };
        }
        if to == Some(self.id) {
            return TransferReply::Offered(self.id);
        }
        let to = match choose_successor(&metrics, &self.read_state(), to) {
            Ok(to) => to,
            Err(reason) => return TransferReply::Refused(reason),
        };
        match self.raft.trigger().transfer_leader(to).await {
            Ok(()) => TransferReply::Offered(to),
            Err(error) => TransferReply::Refused(error.to_string()),
        }
    }

    async fn becomes_leader(&self, leader: NodeId) -> bool {
        let mut metrics = self.raft.metrics();
        let elected = async {
            while metrics.borrow_watched().current_leader != Some(leader) {
                if metrics.changed().await.is_err() {
                    return false;
                }
            }
            true
        };
        timeout(TRANSFER_TIMEOUT, elected).await.unwrap_or(false)
    }
}

/// The next leader: `to` if given, otherwise the voter with the most complete log, preferably an available one.
fn choose_successor(metrics: &RaftMetrics<TypeConfig>, state: &State, to: Option<NodeId>) -> Result<NodeId, String> {
    let voters: Vec<NodeId> = metrics.membership_config.voter_ids().filter(|id| *id != metrics.id).collect();
    let ready = |id: &NodeId| is_ready(*id, metrics, state);
    match to {
        Some(to) if !voters.contains(&to) => Err(format!("node {to} does not vote, so it can't lead")),
        Some(to) if !ready(&to) => Err(format!("node {to} is not ready: it is down, silent or behind")),
        Some(to) if state.node(to).is_some_and(|node| !node.disk.has_space()) => {
            Err(format!("the disk of node {to} is nearly full: free space on it first"))
        }
        Some(to) => Ok(to),
        None => {
            let matched = |id: &NodeId| metrics.replication.as_ref().and_then(|all| all.get(id)).copied().flatten();
            let stays = |id: &NodeId| state.node(*id).is_some_and(Node::is_available);
            let best = voters.into_iter().filter(ready).max_by_key(|id| (stays(id), matched(id)));
            best.ok_or_else(|| "no other voter is ready to lead".to_owned())
        }
    }
}
