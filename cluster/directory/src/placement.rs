//! Selects nodes for rooms, sessions and stored objects. It uses only committed state, so every node gets the same
//! result.

use std::cmp::Reverse;

use uuid::Uuid;

use crate::model::{MeetingId, Node, NodeId, ObjectId, RoomId, SessionId};

/// The number of standby nodes per session. One is not enough, because it can fail together with the session's own
/// node.
pub const STANDBYS: usize = 3;

/// Selects the home node of `room`: the node with the highest rendezvous weight. When a node joins or leaves, only the
/// rooms that it gains or loses move. Returns `None` if there are no nodes.
///
/// [Thaler, Ravishankar: Using Name-Based Mappings to Increase Hit Rates, 1998]
#[must_use]
pub fn home(room: RoomId, nodes: impl IntoIterator<Item = NodeId>) -> Option<NodeId> {
    nodes.into_iter().max_by_key(|node| (weight(room.uuid(), *node), *node))
}

/// Selects the standby nodes for a session, in order of preference. A node's sessions are spread over all other nodes,
/// so that its failure overloads none of them.
#[must_use]
pub fn standbys(session: SessionId, nodes: impl IntoIterator<Item = NodeId>) -> Vec<NodeId> {
    let mut ranked: Vec<NodeId> = nodes.into_iter().collect();
    ranked.sort_unstable_by_key(|node| Reverse((weight(session.uuid(), *node), *node)));
    ranked.truncate(STANDBYS);
    ranked
}

/// Ranks the nodes that can take over a meeting's people in `zone`. They all get the same order, so they stay together,
/// while a node's meetings are spread over all other nodes of the zone.
#[must_use]
pub fn for_meeting<'n>(meeting: MeetingId, zone: &str, nodes: impl IntoIterator<Item = &'n Node>) -> Vec<&'n Node> {
    let mut ranked: Vec<&Node> = nodes.into_iter().collect();
    ranked.sort_by_cached_key(|node| (node.zone != zone, Reverse((weight(meeting.uuid(), node.id), node.id))));
    ranked
}

/// Ranks nodes for storing copies of an object. Available nodes ([`Node::is_available`]) come first, and among those,
/// nodes in zones without a copy. `taken` lists the zones that already have a copy.
#[must_use]
pub fn for_object<'n>(object: ObjectId, nodes: impl IntoIterator<Item = &'n Node>, taken: &[&str]) -> Vec<&'n Node> {
    let mut ranked: Vec<&Node> = nodes.into_iter().collect();
    ranked.sort_by_cached_key(|node| {
        (!node.is_available(), taken.contains(&node.zone.as_str()), Reverse((weight(object.uuid(), node.id), node.id)))
    });
    ranked
}

/// The rendezvous weight. All nodes must compute the same value, so changing it requires a new cluster version.
fn weight(key: Uuid, node: NodeId) -> u64 {
    let (high, low) = key.as_u64_pair();
    mix(mix(high ^ mix(low)) ^ node.number())
}

/// The finaliser of SplitMix64 [Steele, Lea, Flood 2014]. Every input bit affects every output bit.
#[must_use]
pub const fn mix(value: u64) -> u64 {
    let value = value.wrapping_add(0x9E37_79B9_7F4A_7C15);
    let value = (value ^ (value >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let value = (value ^ (value >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    value ^ (value >> 31)
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    fn rooms() -> impl Iterator<Item = RoomId> {
        (0..3000).map(|n| RoomId::from_uuid(Uuid::from_u128(n)))
    }

    fn nodes(numbers: &[u64]) -> Vec<NodeId> {
        numbers.iter().copied().map(NodeId::new).collect()
    }

    #[test]
    fn without_nodes_there_is_no_home() {
        assert_eq!(home(RoomId::from_uuid(Uuid::nil()), []), None);
    }

    #[test]
    fn rooms_spread_evenly() {
        let nodes = nodes(&[1, 5, 9]);
        for node in &nodes {
            let homed = rooms().filter(|room| home(*room, nodes.clone()) == Some(*node)).count();
            assert!((850..1150).contains(&homed), "node {node} has {homed} of 3000");
        }
    }

    #[test]
    fn standbys_of_one_node_spread_over_the_others() {
        let others = nodes(&[1, 5, 9, 12]);
        let mut first = std::collections::BTreeMap::<NodeId, usize>::new();
        for n in 0..3000 {
            let standbys = standbys(SessionId::from_uuid(Uuid::from_u128(n)), others.clone());
            assert_eq!(standbys.len(), STANDBYS);
            *first.entry(standbys[0]).or_default() += 1;
        }
        assert!(first.len() == 4 && first.values().all(|count| (600..900).contains(count)), "{first:?}");
    }

    #[test]
    fn removed_node_moves_only_its_own_rooms() {
        for room in rooms() {
            let before = home(room, nodes(&[1, 5, 9]));
            let after = home(room, nodes(&[1, 9]));
            assert!(before == after || before == Some(NodeId::new(5)));
        }
    }
}
