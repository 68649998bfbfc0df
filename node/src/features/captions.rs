//! Speech recognition for live captions. It runs only if the operator has configured a model.
//!
//! ```text
//! tap ─► phrases of each speaker ─► the model, one phrase at a time ─► lines, into the directory
//!                                                                   └► drafts of unfinished phrases, over the room bus
//! ```
//!
//! The leader assigns each meeting to a node. The model runs on a few threads at the lowest priority. If it can't keep
//! up, drafts are skipped first, then whole phrases: media must never wait, and late captions are useless.

mod listener;
mod model;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use plenary_api::room_bus::RoomBus;
use plenary_cluster::raft::{Rpc, RpcError};
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{LiveCaptions, MeetingId, Node, NodeId, RoomId};
use plenary_directory::state::{CaptionCommand, Command, State};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

pub(crate) use self::model::Model;

use super::model_status::NOT_READY;
use crate::link::request_tag;
use crate::ticks;
use crate::workers::tap::Taps;

/// How often a node reconciles its work with the directory.
const TICK: Duration = Duration::from_millis(500);

/// Whether the model works, for each node that has responded.
type Models = BTreeMap<NodeId, bool>;

/// The speech recognition of this node.
pub(crate) struct Captioner {
    pub(crate) node: NodeId,
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) rpc: Arc<dyn Rpc>,
    pub(crate) clock: Clock,
    pub(crate) taps: Taps,
    pub(crate) room_bus: RoomBus,
    pub(crate) model: Model,
}

/// A room assigned to this node for speech recognition. Each assignment has its own epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Task {
    meeting: MeetingId,
    room: RoomId,
    epoch: u64,
}

impl Captioner {
    /// Runs until cancelled.
    pub(crate) async fn run(self, cancelled: CancellationToken) {
        let this = Arc::new(self);
        tokio::join!(cancelled.run_until_cancelled(this.model.keep_ready()), this.recognize(&cancelled));
    }

    /// Recognises speech in the rooms assigned to this node.
    async fn recognize(self: &Arc<Self>, cancelled: &CancellationToken) {
        let (mut tasks, mut busy) = (JoinSet::new(), BTreeSet::new());
        let mut ticks = ticks::interval(TICK);
        loop {
            tokio::select! {
                () = cancelled.cancelled() => return,
                Some(done) = tasks.join_next() => if let Ok(task) = done { busy.remove(&task); },
                _ = ticks.tick() => {}
            }
            let state = self.directory.read_local();
            self.assign(&state).await;
            for task in tasks_of(&state, self.node).into_iter().filter(|task| !busy.contains(task)).collect::<Vec<_>>()
            {
                busy.insert(task);
                let captioner = Arc::clone(self);
                tasks.spawn(async move {
                    captioner.listen(task).await;
                    task
                });
            }
        }
    }

    /// On the leader, assigns a node to each meeting that needs one.
    async fn assign(&self, state: &State) {
        let status = self.directory.status();
        if status.leader != Some(status.node) || state.recognized_meetings().next().is_none() {
            return;
        }
        // A node loads its model only after its first assignment, and that can fail.
        let assigned: BTreeSet<NodeId> =
            state.recognized_meetings().filter_map(|(_, live)| Some(live.recognizer?.node)).collect();
        let mut models = self.models(state, |node| assigned.contains(&node)).await;
        if state.recognized_meetings().all(|(_, live)| is_served(state, live, &models)) {
            return;
        }
        models.extend(self.models(state, |node| !assigned.contains(&node)).await);
        for (meeting, expected, node) in assignments(state, &models) {
            let command = Command::Caption(CaptionCommand::AssignRecognizer { meeting, expected, node });
            match self.directory.propose(Some(meeting), command).await {
                // A rejection means that the state has changed in the meantime.
                Ok(_) | Err(ProposeError::Rejected(_)) => {}
                Err(error) => return tracing::debug!(%error, "could not assign live captions to a node yet"),
            }
        }
    }

    /// Asks the selected nodes that are available whether their model works.
    async fn models(&self, state: &State, is_selected: impl Fn(NodeId) -> bool) -> Models {
        let ask = async |(node, address)| {
            if node == self.node {
                return Some((node, self.model.is_ready()));
            }
            match self.rpc.call(node, address, Bytes::from_static(&[request_tag::SPEECH_MODEL]), TICK).await {
                Ok(response) => Some((node, response != NOT_READY)),
                // A node of Plenary 0.2 does not know the request.
                Err(RpcError::Refused { .. }) => Some((node, true)),
                Err(RpcError::Unreachable { .. } | RpcError::Timeout { .. }) => None,
            }
        };
        let available = state.nodes().filter(|node| node.is_in_service() && is_selected(node.id));
        let available: Vec<_> = available.map(|node| (node.id, node.addresses.control)).collect();
        join_all(available.into_iter().map(ask)).await.into_iter().flatten().collect()
    }
}

/// The rooms in which a node has to recognise speech.
fn tasks_of(state: &State, node: NodeId) -> Vec<Task> {
    let own = |live: &LiveCaptions| live.recognizer.filter(|recognizer| recognizer.node == node);
    let meetings = state.recognized_meetings().filter_map(|(meeting, live)| Some((meeting, own(live)?.epoch)));
    let rooms = meetings.flat_map(|(meeting, epoch)| {
        state.recognized_rooms(meeting).map(move |(room, _)| Task { meeting, room, epoch })
    });
    rooms.collect()
}

/// Whether a meeting can stay on its node. A node that is merely slow to respond keeps its meetings.
fn is_served(state: &State, live: &LiveCaptions, models: &Models) -> bool {
    live.recognizer.is_some_and(|one| {
        state.node(one.node).is_some_and(Node::is_in_service) && models.get(&one.node) != Some(&false)
    })
}

/// Assigns the meetings that still need a node, each to the available node with a model and the fewest meetings.
fn assignments(state: &State, models: &Models) -> Vec<(MeetingId, Option<u64>, NodeId)> {
    let mut busy: BTreeMap<NodeId, usize> = BTreeMap::new();
    let assigned = || state.recognized_meetings().filter_map(|(_, live)| live.recognizer);
    assigned().for_each(|one| *busy.entry(one.node).or_default() += 1);
    let mut missing = Vec::new();
    for (meeting, live) in state.recognized_meetings() {
        if is_served(state, live, models) {
            continue;
        }
        let free = state.nodes().filter(|node| node.is_available() && models.get(&node.id) == Some(&true));
        let Some(node) = free.map(|node| node.id).min_by_key(|node| (busy.get(node).copied().unwrap_or(0), *node))
        else {
            break;
        };
        *busy.entry(node).or_default() += 1;
        missing.push((meeting, live.recognizer.map(|recognizer| recognizer.epoch), node));
    }
    missing
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, SocketAddr};

    use plenary_directory::model::{NodeAddresses, Timestamp};
    use plenary_directory::state::{Applied, NewMeeting, Proposal, ProposalId};
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_meeting_leaves_a_node_whose_model_has_failed() {
        let ([one, two], address) = ([1, 2].map(NodeId::new), SocketAddr::from((Ipv4Addr::LOCALHOST, 1)));
        let register = |node| {
            let addresses = NodeAddresses { http: address, control: address, media_link: address };
            Command::RegisterNode { node, addresses, workers: 1, zone: String::new(), version: String::new() }
        };
        let (meeting, room) = (MeetingId::from_uuid(Uuid::max()), RoomId::from_uuid(Uuid::max()));
        let new = NewMeeting::new(meeting, room, "a".parse().unwrap(), "ada".parse().unwrap(), "Algebra");
        let commands = [
            register(one),
            Command::AdmitNode { token: 1, expires: Timestamp::from_millis(2), control: address },
            register(two),
            Command::CreateMeeting(Arc::new(new)),
            Command::StartMeeting { meeting },
            Command::Caption(CaptionCommand::SetLive { meeting, enabled: true, language: None }),
            Command::Caption(CaptionCommand::AssignRecognizer { meeting, expected: None, node: one }),
        ];
        let mut state = State::default();
        for (index, command) in (1..).zip(commands) {
            let id = ProposalId { proposer: one, epoch: 0, sequence: index };
            let applied = state.apply(index, &Proposal { id, time: Timestamp::from_millis(1), command, author: None });
            assert!(!matches!(applied, Applied::Rejected(_)), "{applied:?}");
        }
        let assign = |models: &[(NodeId, bool)]| assignments(&state, &models.iter().copied().collect());
        assert_eq!(assign(&[(one, false), (two, true)]), [(meeting, Some(state.revision()), two)]);
        assert!(assign(&[(one, true), (two, true)]).is_empty());
        assert!(assign(&[(two, true)]).is_empty(), "its node is only slow");
        assert!(assign(&[(one, false), (two, false)]).is_empty(), "no node is better");
    }
}
