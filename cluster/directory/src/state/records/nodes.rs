//! Lookups of nodes.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::model::{Assignment, MeetingId, Node, NodeId, NodeStatus, RoomId};
use crate::placement;
use crate::state::index::nodes::Clients;
use crate::state::{Rejection, State};

impl State {
    #[must_use]
    pub fn node(&self, id: NodeId) -> Option<&Node> {
        self.nodes.get(&id)
    }

    /// All nodes that have registered and were not removed, by id.
    pub fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.nodes.values()
    }

    /// Whether a node was admitted or has registered, and was not removed.
    #[must_use]
    pub fn is_member(&self, id: NodeId) -> bool {
        self.nodes.contains_key(&id) || self.admitted.contains_key(&id)
    }

    /// Whether `epoch` is the current epoch of a node that is up.
    #[must_use]
    pub fn is_current(&self, id: NodeId, epoch: u64) -> bool {
        self.nodes
            .get(&id)
            .is_some_and(|node| (node.epoch == epoch || planted!(IgnoreNodeEpoch)) && node.status == NodeStatus::Up)
    }

    /// The epoch of each node that is up. States share the allocation until the record of a node changes.
    #[must_use]
    pub fn up_nodes(&self) -> &Arc<BTreeMap<NodeId, u64>> {
        &self.index.nodes.summary.up
    }

    /// The home node that placement currently selects for a room. A node that is draining or short of disk space is
    /// selected only if there is no other.
    pub(crate) fn home_for(&self, room: RoomId) -> Option<NodeId> {
        placement::home(room, self.index.nodes.summary.available.iter().copied())
            .or_else(|| placement::home(room, self.up_nodes().keys().copied()))
    }

    /// The number of people connected to a node: participants, viewers and waiting clients.
    #[must_use]
    pub fn people_on(&self, node: NodeId) -> usize {
        let Clients { sessions, waiting, viewers } = self.index.nodes.clients(node);
        sessions + waiting + viewers
    }

    /// Reassigns a task to `node`, if the current assignment has the `expected` epoch.
    pub(crate) fn assign(
        &self,
        present: Option<Assignment>,
        expected: Option<u64>,
        node: NodeId,
    ) -> Result<Assignment, Rejection> {
        if present.map(|present| present.epoch) != expected {
            return Err(Rejection::AssignmentNotCurrent);
        }
        let is_up = self.node(node).is_some_and(|one| one.status == NodeStatus::Up);
        if is_up { Ok(Assignment { node, epoch: self.revision }) } else { Err(Rejection::NodeNotCurrent) }
    }

    /// The nodes that serve viewers of a meeting.
    pub fn audience_nodes(&self, meeting: MeetingId) -> impl Iterator<Item = NodeId> + '_ {
        self.index.nodes.audiences.prefixed(&meeting).map(|key| key.1)
    }
}
