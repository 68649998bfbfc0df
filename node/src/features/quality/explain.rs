//! Collects the answer to `plenary explain`, from this node's copy of the directory and from the other nodes.

pub(crate) mod relays;
mod report;
pub(super) mod topology;
pub(crate) mod view;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use plenary_api::Archives;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, Node, NodeId, NodeStatus, Timestamp};
use plenary_directory::state::{Need, SegmentKind, State};
use tokio::time::timeout;
use view::Explanation;

use super::survey::{self, Measurements, Survey};
use crate::storage::ObjectStorage;
use crate::workers::stats::OtherNodes;

/// How long reading an archive may take.
const ARCHIVE_TIMEOUT: Duration = Duration::from_secs(6);

/// The response of each node that was asked, or why there is none.
type Surveys = BTreeMap<NodeId, Result<Survey, String>>;

/// Explains one meeting. Lists the live meetings instead if there is no such meeting.
pub(crate) async fn explain(
    nodes: &OtherNodes,
    measurements: &Measurements,
    storage: Option<&ObjectStorage>,
    now: Timestamp,
    id: Option<MeetingId>,
) -> Result<Explanation, String> {
    let mut state = nodes.directory.read_local();
    let is_over = |id: &MeetingId| state.meeting(*id).is_none_or(|meeting| meeting.ended_at.is_some());
    let archived = id.filter(|id| is_over(id) && !state.archives_with(*id, &[SegmentKind::Quality]).is_empty());
    if let Some(id) = archived {
        state = with_archive(nodes, storage.ok_or("this node is starting")?, id).await?;
    }
    let id = id.filter(|id| state.meeting(*id).is_some());
    let asked: Vec<&Node> = match id {
        Some(id) => topology::serving_nodes(&state, id).into_iter().filter_map(|node| state.node(node)).collect(),
        None => state.nodes().filter(|node| node.status == NodeStatus::Up).collect(),
    };
    let surveys = ask_all(nodes, measurements, asked, id).await;
    // Read the state again, because periods that were written in the meantime are in no survey.
    let newer = nodes.directory.read_local();
    let state = if archived.is_none() && id.is_none_or(|id| newer.meeting(id).is_some()) { newer } else { state };
    let has_quorum = nodes.directory.status().quorum;
    let report = move || report::explanation(&state, has_quorum, &surveys, now, id);
    tokio::task::spawn_blocking(report).await.map_err(|error| error.to_string())
}

async fn ask_all(nodes: &OtherNodes, measurements: &Measurements, asked: Vec<&Node>, id: Option<MeetingId>) -> Surveys {
    let ask = async |node: &Node| {
        let is_own = node.id == nodes.node;
        (node.id, if is_own { Ok(measurements.survey(id)) } else { survey::ask(&*nodes.rpc, node, id).await })
    };
    join_all(asked.into_iter().map(ask)).await.into_iter().collect()
}

async fn with_archive(nodes: &OtherNodes, storage: &ObjectStorage, id: MeetingId) -> Result<Arc<State>, String> {
    let archives = Archives::new(Arc::clone(&nodes.directory), Arc::new(storage.clone()));
    let state = timeout(
        ARCHIVE_TIMEOUT,
        archives.with_meeting(nodes.directory.read_local(), id, Need::All(SegmentKind::Quality)),
    )
    .await;
    state.ok().and_then(Result::ok).ok_or_else(|| {
        format!(
            "{id} is not live, and its archive can't be read: start the nodes that are down, or check the bucket \
             (`plenary doctor`)"
        )
    })
}
