//! Selects a node's feeders, without I/O.
//!
//! Each zone is a heap of its nodes in the order of their ids, whose roots are the zone's members. In a zone without
//! members, the first node is the root, so that entries cross the distance once. A node that is down keeps its position,
//! so that its failure moves only its children.

use plenary_directory::model::{NodeId, NodeStatus};
use plenary_directory::placement::mix;
use plenary_directory::state::State;

use crate::types::StoredMembership;

/// The dimensions of the replication tree.
#[derive(Debug, Clone, Copy)]
pub struct TreeShape {
    /// The size of openraft's membership, unless the voters alone are more.
    pub members: usize,
    /// The number of children of a node, at least 1.
    pub fan_out: usize,
}

impl Default for TreeShape {
    /// Five voters, and a spare for each of the two that may fail. Two levels below them hold 432 nodes.
    fn default() -> Self {
        Self { members: 7, fan_out: 8 }
    }
}

/// The properties of a node that affect the tree.
#[derive(Debug, Clone, Copy)]
struct Vertex<'a> {
    id: NodeId,
    zone: &'a str,
    is_member: bool,
    is_up: bool,
}

impl TreeShape {
    /// The feeders of `node` in order of preference.
    pub(super) fn feeders(
        self,
        node: NodeId,
        state: &State,
        membership: &StoredMembership,
        leader: Option<NodeId>,
    ) -> Vec<NodeId> {
        // A leader commits nothing without another voter, which can feed instead of it.
        let spared = leader.filter(|_| membership.voter_ids().count() > 1);
        let vertices = state.nodes().filter(|one| Some(one.id) != spared).map(|one| Vertex {
            id: one.id,
            zone: &one.zone,
            is_member: membership.membership().get_node(&one.id).is_some(),
            is_up: one.status == NodeStatus::Up,
        });
        self.rank(node, &vertices.collect::<Vec<_>>())
    }

    /// The node's nearest ancestor that is up, and then all members. Their order differs from node to node, so that the
    /// children of a failed feeder spread out.
    fn rank(self, node: NodeId, all: &[Vertex<'_>]) -> Vec<NodeId> {
        let own = all.iter().find(|one| one.id == node);
        let ancestor = own.and_then(|own| self.ancestor(own, all));
        let mut members: Vec<_> = all.iter().filter(|one| one.is_member && Some(one.id) != ancestor).collect();
        members.sort_by_key(|one| {
            (!one.is_up, own.is_none_or(|own| own.zone != one.zone), mix(mix(node.number()) ^ one.id.number()))
        });
        ancestor.into_iter().chain(members.iter().map(|one| one.id)).collect()
    }

    fn ancestor(self, own: &Vertex<'_>, all: &[Vertex<'_>]) -> Option<NodeId> {
        let zone = all.iter().filter(|one| one.zone == own.zone);
        let (mut heap, fed): (Vec<&Vertex<'_>>, Vec<_>) = zone.partition(|one| one.is_member);
        let roots = heap.len().max(1);
        heap.extend(fed);
        let parent = |position: &usize| {
            let child = position.checked_sub(roots)?;
            Some(if child < roots * self.fan_out { child % roots } else { child / self.fan_out })
        };
        let path = std::iter::successors(heap.iter().position(|one| one.id == own.id), parent);
        path.skip(1).map(|position| heap[position]).find(|one| one.is_up).map(|one| one.id)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Nodes 1 to `count`, of which six are members.
    fn nodes(count: u64) -> Vec<Vertex<'static>> {
        (1..=count).map(|id| Vertex { id: NodeId::new(id), zone: "a", is_member: id <= 6, is_up: true }).collect()
    }

    fn parents(all: &[Vertex<'_>]) -> BTreeMap<u64, u64> {
        let fed = all.iter().filter(|one| !one.is_member);
        fed.map(|one| (one.id.number(), TreeShape::default().rank(one.id, all)[0].number())).collect()
    }

    #[test]
    fn no_node_feeds_more_than_eight_and_two_levels_hold_432() {
        let parents = parents(&nodes(6 + 432));
        for parent in parents.values() {
            assert_eq!(parents.values().filter(|other| *other == parent).count(), 8);
            assert!(parents.get(parent).is_none_or(|root| *root <= 6));
        }
    }

    #[test]
    fn a_failure_moves_only_the_children_of_the_failed_node() {
        for failed in [2, 9] {
            let mut all = nodes(200);
            let before = parents(&all);
            all.iter_mut().for_each(|one| one.is_up = one.id.number() != failed);
            for (node, parent) in parents(&all) {
                assert_eq!(parent != before[&node], before[&node] == failed, "{node}");
            }
        }
    }

    #[test]
    fn entries_enter_a_zone_without_members_once() {
        let mut all = nodes(100);
        all[50..].iter_mut().for_each(|one| one.zone = "b");
        let crossing = parents(&all).into_iter().filter(|(node, parent)| (*node > 50) != (*parent > 50));
        assert_eq!(crossing.map(|(node, _)| node).collect::<Vec<_>>(), [51]);
    }

    #[test]
    fn a_node_that_has_not_registered_pulls_from_the_members() {
        let mut feeders = TreeShape::default().rank(NodeId::new(999), &nodes(100));
        feeders.sort_unstable();
        assert_eq!(feeders, [1, 2, 3, 4, 5, 6].map(NodeId::new));
    }
}
