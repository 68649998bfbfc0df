//! The relays of the whole cluster, for `GET /api/nodes/relays`.

use std::collections::BTreeMap;

use futures_util::future::BoxFuture;
use plenary_api::ports::relays::{RelayCondition, RelayStatus, Relays};
use plenary_directory::model::{Meeting, MeetingStatus, NodeId, NodeStatus};
use plenary_directory::state::State;

use super::{Surveys, ask_all, topology};
use crate::features::quality::survey::Measurements;
use crate::workers::stats::OtherNodes;

/// Asks every node that is up for its links.
pub(crate) struct ClusterRelays {
    pub(crate) nodes: OtherNodes,
    pub(crate) measurements: Measurements,
}

impl Relays for ClusterRelays {
    fn list(&self) -> BoxFuture<'_, Vec<RelayStatus>> {
        Box::pin(async move {
            let state = self.nodes.directory.read_local();
            let asked = state.nodes().filter(|node| node.status == NodeStatus::Up).collect();
            let surveys = ask_all(&self.nodes, &self.measurements, asked, None).await;
            let list = tokio::task::spawn_blocking(move || relays(&state, &surveys));
            list.await.expect("listing the relays does not panic")
        })
    }
}

/// Every link that is connected, or that a live meeting needs.
pub(super) fn relays(state: &State, surveys: &Surveys) -> Vec<RelayStatus> {
    let unmeasured = |from_node_id, to_node_id| RelayStatus {
        from_node_id,
        to_node_id,
        publishers: 0,
        condition: RelayCondition::Unknown,
        up: None,
        round_trip_ms: None,
        loss_percent: None,
    };
    let mut all: BTreeMap<(NodeId, NodeId), RelayStatus> = BTreeMap::new();
    for (from, survey) in surveys {
        let links = survey.iter().flat_map(|survey| &survey.links);
        for link in links.filter(|link| !link.is_idle() && state.node(link.peer).is_some()) {
            let (round_trip_ms, loss_percent) = (link.round_trip_ms, link.loss_percent);
            let (condition, up) = (link.condition(), Some(round_trip_ms.is_some()));
            all.insert(
                (*from, link.peer),
                RelayStatus { condition, up, round_trip_ms, loss_percent, ..unmeasured(*from, link.peer) },
            );
        }
    }
    let is_live = |one: &&Meeting| matches!(one.status, MeetingStatus::Live | MeetingStatus::Paused);
    for relay in state.meetings().filter(is_live).flat_map(|meeting| topology::relays(state, meeting, surveys)) {
        let (from, to) = (relay.from, relay.to);
        let unlisted = RelayStatus { condition: relay.condition, up: relay.up, ..unmeasured(from, to) };
        all.entry((from, to)).or_insert(unlisted).publishers += relay.publishers;
    }
    all.into_values().collect()
}
