//! Decides when a draining node may remove itself, for `plenary node leave`.
//!
//! Several nodes can be told to leave simultaneously, as when a StatefulSet is scaled down. They leave one at a time, in
//! the order in which they began to drain, so that the cluster keeps its quorum and a copy of every file.

use plenary_cluster::raft::RaftNode;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{Node, NodeId, NodeStatus, StoredObject};
use plenary_directory::state::{Command, Rejection, State};

/// Removes this node from the cluster if that is safe now. Otherwise returns what it has to wait for.
///
/// # Errors
/// When the node does not drain, so waiting would not help.
pub(crate) async fn try_to_leave(directory: &RaftNode) -> Result<Option<String>, String> {
    let Ok(state) = directory.read_linearizable().await else { return Ok(Some("a quorum".to_owned())) };
    let node = directory.id();
    let Some(me) = state.node(node) else { return Ok(None) };
    if me.drain.is_none() {
        return Err(format!("the drain of node {node} was cancelled, so the node stays in the cluster"));
    }
    if let Some(obstacle) = obstacle(&state, me, &directory.status().voters) {
        return Ok(Some(obstacle));
    }
    match directory.propose(None, Command::RemoveNode { node, while_up: true }).await {
        Ok(_) => Ok(None),
        Err(ProposeError::Rejected(Rejection::QuorumNeedsNode)) => {
            Ok(Some("enough other voters to keep a quorum without this node".to_owned()))
        }
        Err(error) => Ok(Some(format!("the cluster to accept the removal ({error})"))),
    }
}

fn obstacle(state: &State, me: &Node, voters: &[NodeId]) -> Option<String> {
    let others = || state.nodes().filter(|node| node.id != me.id && node.status == NodeStatus::Up);
    let turn = |node: &Node| node.drain.map(|drain| (drain.since, node.id));
    if let Some(earlier) = others().find(|node| node.drain.is_some() && turn(node) < turn(me)) {
        return Some(format!("node {}, which began to drain earlier, to leave, stop or be undrained", earlier.id));
    }
    if let Some(removed) = voters.iter().find(|voter| state.is_removed(**voter)) {
        return Some(format!("the removed node {removed} to lose its vote"));
    }
    if state.all_spooled_parts().any(|(_, _, node)| node == me.id) {
        return Some("the storage to accept the recorded segments in this node's spool".to_owned());
    }
    let is_only_here = |object: &StoredObject| {
        let holders = object.place.nodes();
        holders.contains(&me.id) && !others().any(|node| holders.contains(&node.id))
    };
    let has_last_copy = state.objects().any(|(_, _, object)| is_only_here(object));
    has_last_copy.then(|| "other nodes to copy the files that only this node has".to_owned())
}
