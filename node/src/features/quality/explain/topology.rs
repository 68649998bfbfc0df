//! Which nodes and workers serve a meeting, why, and how media flows between them.

use std::collections::{BTreeMap, BTreeSet};

use plenary_directory::model::{Meeting, MeetingId, NodeId};
use plenary_directory::state::State;

use super::Surveys;
use super::view::{Relay, ServingNode, ServingWorker};
use crate::features::quality::links::LinkQuality;
use crate::workers::reconciler::hops::hops;

/// The nodes that get media of a meeting, or are reserved for it while it is empty.
pub(super) fn serving_nodes(state: &State, id: MeetingId) -> BTreeSet<NodeId> {
    let with_clients = state.nodes_serving(id).map(|node| node.id);
    let is_empty = state.nodes_serving(id).next().is_none();
    let reserved = state.reserved_nodes(id).filter(|node| is_empty && node.is_available()).map(|node| node.id);
    with_clients.chain(state.listeners(id).map(|(_, node)| node)).chain(reserved).collect()
}

/// Why people of a meeting are on a node, or are sent there.
fn placement(state: &State, id: MeetingId, node: NodeId) -> Option<&'static str> {
    if let Some((_, choice)) = state.node_choices(id).find(|(chosen, _)| chosen.id == node) {
        return Some(if choice.is_overflow {
            "chosen because the meeting's other nodes in the zone could take no more people"
        } else {
            "chosen as the least occupied node with headroom in its zone"
        });
    }
    let serving = state.nodes_serving(id).find(|one| one.id == node)?;
    Some(if !state.nodes().any(|other| other.id != node && other.zone == serving.zone) {
        "the only node of its zone"
    } else if state.node_choices(id).next().is_some() {
        "people arrived at it, or moved to it from another node"
    } else {
        "people arrived at it or moved to it, and no node is chosen, as with `media.placement = arrival`"
    })
}

/// Describes the nodes that serve a meeting. `former` has the number of participants who were last on each node.
pub(super) fn nodes(
    state: &State,
    id: MeetingId,
    surveys: &Surveys,
    former: &BTreeMap<NodeId, u32>,
) -> Vec<ServingNode> {
    let all: BTreeSet<NodeId> = serving_nodes(state, id).into_iter().chain(former.keys().copied()).collect();
    let describe = |node: NodeId| {
        let (workers, record) = (workers(state, id, node, surveys), state.node(node));
        let participants: u32 = workers.iter().map(|one| one.participants).sum();
        let reasons = [
            (participants > 0).then(|| format!("{} connected to it", count(participants, "participant"))),
            state.audience_nodes(id).any(|one| one == node).then(|| "viewers connected to it".to_owned()),
            former.get(&node).map(|left| format!("served {} earlier", count(*left, "participant"))),
            state.listeners(id).any(|(_, one)| one == node).then(|| "records it or recognises its speech".to_owned()),
            placement(state, id, node).map(str::to_owned),
            record.and_then(|one| one.drain).map(|_| "is being drained".to_owned()),
            record
                .and_then(|one| one.health.fault)
                .map(|fault| format!("is unhealthy, because {}", fault.description())),
        ];
        ServingNode {
            node,
            host: record.map(|one| one.host.clone()).unwrap_or_default(),
            reasons: reasons.into_iter().flatten().collect(),
            load_percent: surveys.get(&node).and_then(|survey| Some(survey.as_ref().ok()?.load_percent)),
            workers,
        }
    };
    all.into_iter().map(describe).collect()
}

fn workers(state: &State, id: MeetingId, node: NodeId, surveys: &Surveys) -> Vec<ServingWorker> {
    let mut workers: BTreeMap<u16, ServingWorker> = BTreeMap::new();
    for session in state.connected(id).filter_map(|one| one.session.as_ref()).filter(|open| open.node == node) {
        workers.entry(session.worker).or_default().participants += 1;
    }
    let survey = surveys.get(&node).and_then(|survey| survey.as_ref().ok());
    let shares = || survey.into_iter().flat_map(|survey| &survey.shares);
    for share in shares().filter(|share| share.meeting == id && share.viewers.all > 0) {
        let worker = workers.entry(share.worker).or_default();
        (worker.viewers, worker.poor_viewers) = (share.viewers.all, share.viewers.poor);
    }
    let complete = |(worker, counted): (u16, ServingWorker)| {
        let load = survey.and_then(|survey| survey.workers.get(usize::from(worker)));
        let others = shares().filter(|share| share.worker == worker && share.meeting != id);
        ServingWorker {
            worker,
            load_percent: load.map(|load| load.load_percent),
            overloaded: load.is_some_and(|load| load.is_overloaded),
            other_sessions: others.map(|share| share.participants.all + share.viewers.all).sum(),
            ..counted
        }
    };
    workers.into_iter().map(complete).collect()
}

/// The sending and receiving nodes in the cascades of all rooms of a meeting, with their numbers of publishers.
pub(in crate::features::quality) fn routes(state: &State, meeting: &Meeting) -> BTreeMap<(NodeId, NodeId), u32> {
    let mut publishers: BTreeMap<(NodeId, NodeId), u32> = BTreeMap::new();
    for (ends, _) in hops(state, meeting, |_| true) {
        *publishers.entry(ends).or_default() += 1;
    }
    publishers
}

/// The routes of a meeting, with their measurements.
pub(super) fn relays(state: &State, meeting: &Meeting, surveys: &Surveys) -> Vec<Relay> {
    let relay = |((from, to), publishers): ((NodeId, NodeId), u32)| {
        let survey = surveys.get(&from).and_then(|survey| survey.as_ref().ok());
        let link = survey.and_then(|survey| survey.links.iter().find(|link| link.peer == to));
        Relay {
            from,
            to,
            publishers,
            condition: link.map(LinkQuality::condition).unwrap_or_default(),
            at_limit: link.is_some_and(|link| link.is_at_limit),
            up: link.map(|link| link.round_trip_ms.is_some()),
            round_trip_ms: link.and_then(|link| link.round_trip_ms),
            loss_percent: link.and_then(|link| link.loss_percent),
        }
    };
    routes(state, meeting).into_iter().map(relay).collect()
}

/// A number with its noun.
pub(super) fn count(number: u32, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}
