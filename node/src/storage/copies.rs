//! How many copies an object should have, and on which nodes. Every node derives the same answer from the directory.

use plenary_directory::model::{Node, NodeId, NodeStatus, ObjectId};
use plenary_directory::placement;
use plenary_directory::state::{OBJECT_COPIES, State};

/// The first cluster version with a third copy and with rebalancing. Older nodes would delete a third copy as surplus.
pub(super) const SINCE_VERSION: u8 = 4;

/// From this size on, a cluster has five voters, and its quorum survives two failures.
const LARGE_CLUSTER: usize = 5;

/// The number of copies that survives as many failed nodes as the quorum does, up to `most`.
pub(super) fn wanted(state: &State, most: usize) -> usize {
    wanted_on(state.node_count(), state, most)
}

/// Like [`wanted`], if the cluster had this many nodes.
pub(super) fn wanted_on(nodes: usize, state: &State, most: usize) -> usize {
    let is_large = nodes >= LARGE_CLUSTER && state.cluster_version() >= SINCE_VERSION;
    (OBJECT_COPIES + usize::from(is_large)).min(most).min(nodes)
}

/// The nodes that are up, in the order in which they get copies of an object. Which node wrote it does not matter,
/// because one node writes all archives.
pub(super) fn places(state: &State, object: ObjectId) -> impl Iterator<Item = NodeId> {
    ranked(object, state.nodes().filter(|node| node.status == NodeStatus::Up).collect(), Vec::new())
}

/// Ranks nodes so that each is in another zone than those before it, if possible. `zones` already have a copy.
pub(super) fn ranked<'n>(
    object: ObjectId,
    mut nodes: Vec<&'n Node>,
    mut zones: Vec<&'n str>,
) -> impl Iterator<Item = NodeId> {
    std::iter::from_fn(move || {
        let next = placement::for_object(object, nodes.iter().copied(), &zones).first().copied()?;
        nodes.retain(|node| node.id != next.id);
        zones.push(&next.zone);
        Some(next.id)
    })
}
