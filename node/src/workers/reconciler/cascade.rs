//! Computes a room's cascade, and the media links that this node needs for it.

use std::collections::BTreeSet;

use plenary_directory::model::NodeId;
use plenary_directory::state::State;
use plenary_media::io::MemberView;
use plenary_media::relay::Cascade;

/// The first cluster version in which tracks may be relayed through intermediate nodes. Older nodes would not detect
/// loops.
const CASCADE_VERSION: u8 = 2;

/// The cascade of a room that these nodes serve.
pub(super) fn cascade(state: &State, nodes: impl Iterator<Item = NodeId>) -> Cascade {
    if state.cluster_version() < CASCADE_VERSION {
        return Cascade::default();
    }
    let zone_of = |node: NodeId| Some((node, state.node(node)?.zone.clone()));
    Cascade::new(nodes.filter_map(zone_of).collect())
}

/// Selects the nodes to which `here` needs a media link, from the `others` that serve a room.
///
/// Participants can send messages to everyone, so their nodes need links to all nodes. Two nodes that have only viewers
/// need a link only if media flows between them. Otherwise a thousand nodes would need half a million links.
pub(super) fn linked_nodes(
    cascade: &Cascade,
    here: NodeId,
    others: &BTreeSet<NodeId>,
    with_participants: &BTreeSet<NodeId>,
    publishers: &[MemberView],
) -> BTreeSet<NodeId> {
    if cascade.is_star() || with_participants.contains(&here) {
        return others.clone();
    }
    let parents = publishers.iter().map(|publisher| cascade.parent(publisher.session, publisher.node, here));
    parents.chain(with_participants.iter().copied()).filter(|node| others.contains(node)).collect()
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::{ParticipantId, SessionId};
    use uuid::Uuid;

    use super::*;

    #[test]
    fn nodes_with_viewers_only_need_no_links_among_each_other() {
        let nodes = |numbers: std::ops::RangeInclusive<u64>| numbers.map(NodeId::new).collect::<BTreeSet<_>>();
        let zone = |node: &NodeId| (*node, if node.number() < 4 { "a" } else { "b" }.to_owned());
        let cascade = Cascade::new(nodes(1..=9).iter().map(zone).collect());
        let publisher = MemberView {
            participant: ParticipantId::from_uuid(Uuid::nil()),
            session: SessionId::from_uuid(Uuid::nil()),
            node: NodeId::new(1),
            worker: 0,
            tracks: Vec::new(),
            is_restricted: false,
        };
        let links = |here: u64| {
            let here = NodeId::new(here);
            let others: BTreeSet<NodeId> = nodes(1..=9).into_iter().filter(|node| *node != here).collect();
            linked_nodes(&cascade, here, &others, &nodes(1..=2), std::slice::from_ref(&publisher))
        };
        assert_eq!(links(1), nodes(2..=9), "a participant can send messages to all nodes");
        assert_eq!(links(3), nodes(1..=2), "viewers get media from the node of its publisher");
        let of_zone_b: Vec<BTreeSet<NodeId>> = (4..=9).map(links).collect();
        let entry =
            of_zone_b.iter().flatten().copied().find(|node| node.number() > 2).expect("the entry node of the zone");
        for (number, links) in (4..).zip(of_zone_b) {
            let expected =
                if entry.number() == number { nodes(1..=2) } else { &nodes(1..=2) | &BTreeSet::from([entry]) };
            assert_eq!(links, expected, "node {number}");
        }
    }
}
