//! Lists the links over which the cascades of a meeting carry each publisher's media.

use std::collections::{BTreeMap, BTreeSet};

use plenary_directory::model::{Meeting, MeetingStatus, NodeId, Session};
use plenary_directory::state::State;

use super::cascade::cascade;
use super::people_by_room;

/// The sending and the receiving node of each hop to a selected node, with the publisher whose media takes it if
/// somebody subscribes. A paused meeting and a muted publisher have none.
pub(crate) fn hops<'s>(
    state: &'s State,
    record: &'s Meeting,
    is_selected: impl Fn(NodeId) -> bool,
) -> impl Iterator<Item = ((NodeId, NodeId), &'s Session)> {
    let rooms = if record.status == MeetingStatus::Paused { BTreeMap::new() } else { people_by_room(state, record.id) };
    rooms.into_iter().flat_map(move |(room, people)| {
        let sessions: Vec<&Session> = people.into_iter().filter_map(|one| one.session.as_ref()).collect();
        let audience = state.audience_nodes(record.id).filter(|_| room == record.room);
        let listeners = state.listeners(record.id).filter(|(of, _)| *of == room).map(|(_, node)| node);
        let nodes: BTreeSet<NodeId> = sessions.iter().map(|open| open.node).chain(audience).chain(listeners).collect();
        let selected: Vec<NodeId> = nodes.iter().copied().filter(|node| is_selected(*node)).collect();
        let mut hops = Vec::new();
        if selected.is_empty() {
            return hops;
        }
        let cascade = cascade(state, nodes.into_iter());
        for session in sessions.into_iter().filter(|open| open.tracks.iter().any(|track| !track.muted)) {
            for to in selected.iter().copied().filter(|to| *to != session.node) {
                hops.push(((cascade.parent(session.id, session.node, to), to), session));
            }
        }
        hops
    })
}
