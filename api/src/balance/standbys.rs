//! The nodes to which the clients of a meeting go together when their node fails or is drained.

use plenary_directory::model::{MeetingId, Node, NodeId};
use plenary_directory::placement::{STANDBYS, for_meeting};
use plenary_directory::state::State;

use super::clients::SMALL_ROOM;
use super::{Clients, Loads};

/// The standbys that this node's clients of a meeting share, best first. `None` if each client gets its own, because
/// people stay where they arrive, or because no node of the nearest zone can take them all.
pub(crate) fn shared_standbys<'s>(
    state: &'s State,
    loads: &Loads,
    clients: &Clients,
    this: NodeId,
    meeting: MeetingId,
) -> Option<Vec<&'s Node>> {
    if !loads.keeps_rooms_together() {
        return None;
    }
    let ranked = successors(state, this, meeting);
    let open = || ranked.iter().copied().filter(|node| !loads.is_full(node.id));
    let (best, people) = (open().next()?, clients.count_of(meeting));
    // A small meeting ignores the exact load, so that its clients rarely have to replace their standby connections.
    let fits = |node: &&Node| people <= SMALL_ROOM || loads.fits(state, node.id, people.try_into().unwrap_or(u32::MAX));
    let first = open().filter(|node| node.zone == best.zone).find(fits)?;
    Some([first].into_iter().chain(open().filter(|node| node.id != first.id)).take(STANDBYS).collect())
}

/// The standbys while this node has no quorum. Each round puts another voter first. One that belongs to a majority knows
/// that this node is down, and asks the client to move.
pub(crate) fn in_search_of_majority<'s>(
    state: &'s State,
    voters: &[NodeId],
    this: NodeId,
    meeting: MeetingId,
    round: usize,
) -> Vec<&'s Node> {
    let others: Vec<&Node> = voters.iter().filter(|id| **id != this).filter_map(|id| state.node(*id)).collect();
    let first = round.checked_rem(others.len()).map(|index| others[index]);
    let rest =
        successors(state, this, meeting).into_iter().filter(|node| first.is_none_or(|first| first.id != node.id));
    first.into_iter().chain(rest).take(STANDBYS).collect()
}

/// The other available nodes, in the order in which a meeting prefers them.
pub(super) fn successors(state: &State, this: NodeId, meeting: MeetingId) -> Vec<&Node> {
    let zone = state.node(this).map_or("", |node| node.zone.as_str());
    for_meeting(meeting, zone, state.nodes().filter(|node| node.id != this && node.is_available()))
}
