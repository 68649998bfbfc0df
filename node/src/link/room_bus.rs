//! Passes the notices of the room bus to the other nodes that serve the same meeting.
//!
//! At most one request to each node is in flight, and notices that arrive meanwhile are batched into the next one. So a
//! slow node delays only its own notices, and by no more than the timeout of a request.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use plenary_api::room_bus::{NoticeContent, RoomBus, RoomNotice};
use plenary_cluster::raft::Rpc;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, Node, NodeId, NodeStatus};
use plenary_directory::state::State;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::request_tag;

/// The first cluster version that supports this request.
const SINCE_VERSION: u8 = 2;

/// The first cluster version that knows key messages.
const KEYS_SINCE_VERSION: u8 = 3;

/// How long a nearby node may take to accept notices.
const TIMEOUT: Duration = Duration::from_millis(500);

/// The limits for the notices queued per node: their number and their approximate size in bytes. Further notices are
/// dropped.
const MAX_WAITING: usize = 256;
const MAX_WAITING_BYTES: usize = 1024 * 1024;

/// Sends the notices of participants on this node.
pub(crate) struct NoticeSender {
    pub(crate) node: NodeId,
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) rpc: Arc<dyn Rpc>,
    pub(crate) bus: RoomBus,
}

/// The notices queued for other nodes.
#[derive(Debug, Default)]
struct Outbox {
    waiting: BTreeMap<NodeId, Vec<RoomNotice>>,
    /// The nodes with a request in flight.
    busy: Vec<NodeId>,
    /// The nodes that have missed notices.
    behind: BTreeSet<NodeId>,
    /// The nodes that are being sent missed changes, or will be once they are reachable.
    catching_up: BTreeSet<NodeId>,
}

impl NoticeSender {
    /// Runs until cancelled. Calls `catch_up` for each node that has missed notices; it must return that node's id.
    pub(crate) async fn run<F>(&self, catch_up: impl Fn(NodeId) -> F, cancelled: CancellationToken)
    where
        F: Future<Output = NodeId>,
    {
        let (mut outbox, mut requests, mut exchanges) =
            (Outbox::default(), FuturesUnordered::new(), FuturesUnordered::new());
        loop {
            tokio::select! {
                () = cancelled.cancelled() => return,
                notices = self.bus.outgoing() => {
                    let state = self.directory.read_local();
                    for notice in notices {
                        outbox.add(&notice, recipients(&state, self.node, &notice));
                    }
                }
                Some((node, has_arrived)) = requests.next() => outbox.finish(node, has_arrived),
                Some(node) = exchanges.next() => outbox.handle_caught_up(node),
            }
            for (node, notices) in outbox.take_ready() {
                let address = self.directory.read_local().control_address(node);
                requests.push(self.send(node, address, notices));
            }
            exchanges.extend(outbox.take_behind().into_iter().map(&catch_up));
        }
    }

    /// Whether this node sends a meeting's notices to `node`.
    pub(crate) fn shares(&self, state: &State, meeting: MeetingId, node: NodeId) -> bool {
        node != self.node && serving_nodes(state, meeting).any(|one| one == node)
    }

    /// Whether a node responds. Check this before collecting the changes that it has missed, which can be large.
    pub(crate) async fn is_reachable(&self, node: NodeId, address: SocketAddr) -> bool {
        let no_notices = Bytes::from_static(&[request_tag::NOTICES, b'[', b']']);
        self.rpc.call(node, address, no_notices, self.timeout(node)).await.is_ok()
    }

    fn timeout(&self, node: NodeId) -> Duration {
        TIMEOUT + 2 * self.rpc.round_trip(node).unwrap_or_default()
    }

    /// Sends notices to a node. Returns the node's id, and whether it received them.
    async fn send(&self, node: NodeId, address: Option<SocketAddr>, notices: Vec<RoomNotice>) -> (NodeId, bool) {
        let mut request = vec![request_tag::NOTICES];
        serde_json::to_writer(&mut request, &notices).expect("notices are plain data");
        let Some(address) = address else { return (node, false) };
        match self.rpc.call(node, address, request.into(), self.timeout(node)).await {
            Ok(_) => (node, true),
            Err(error) => {
                tracing::debug!(%node, %error, "could not send room bus notices to a node");
                (node, false)
            }
        }
    }
}

impl Outbox {
    fn add(&mut self, notice: &RoomNotice, nodes: Vec<NodeId>) {
        for node in nodes {
            let waiting = self.waiting.entry(node).or_default();
            let bytes: usize = waiting.iter().map(RoomNotice::size).sum();
            if waiting.len() < MAX_WAITING && bytes < MAX_WAITING_BYTES {
                waiting.push(notice.clone());
            } else {
                self.behind.insert(node);
                metrics::counter!("plenary_room_notices_dropped_total").increment(1);
            }
        }
    }

    /// Takes the notices for nodes without a request in flight, and marks those nodes as busy.
    fn take_ready(&mut self) -> Vec<(NodeId, Vec<RoomNotice>)> {
        let is_ready = |node: &NodeId| !self.busy.contains(node);
        let ready: Vec<NodeId> = self.waiting.keys().copied().filter(is_ready).collect();
        self.busy.extend(&ready);
        ready.into_iter().filter_map(|node| self.waiting.remove_entry(&node)).collect()
    }

    fn finish(&mut self, node: NodeId, has_arrived: bool) {
        self.busy.retain(|busy| *busy != node);
        if !has_arrived {
            self.behind.insert(node);
        }
    }

    /// Takes the nodes that have missed notices and are not being caught up yet.
    fn take_behind(&mut self) -> Vec<NodeId> {
        let found: Vec<NodeId> = self.behind.difference(&self.catching_up).copied().collect();
        self.behind.retain(|node| !found.contains(node));
        self.catching_up.extend(&found);
        found
    }

    fn handle_caught_up(&mut self, node: NodeId) {
        self.catching_up.remove(&node);
    }
}

/// The other nodes that serve a recipient of the notice.
fn recipients(state: &State, this: NodeId, notice: &RoomNotice) -> Vec<NodeId> {
    let Some(to) = notice.to else {
        let is_keys = matches!(notice.content, NoticeContent::Keys { .. });
        let knows_keys = |node| state.node(node).is_some_and(|node| node.supported_version() >= KEYS_SINCE_VERSION);
        let is_recipient = |node: &NodeId| *node != this && (!is_keys || knows_keys(*node));
        return serving_nodes(state, notice.meeting).filter(is_recipient).collect();
    };
    let session = state.participant(notice.meeting, to).and_then(|one| one.session.as_ref());
    let node = notice.node().or_else(|| session.map(|session| session.node));
    let node = node.and_then(|node| state.node(node)).filter(understands_notices).map(|node| node.id);
    node.filter(|node| *node != this).into_iter().collect()
}

/// The nodes that serve a meeting and understand notices.
fn serving_nodes(state: &State, meeting: MeetingId) -> impl Iterator<Item = NodeId> {
    state.nodes_serving(meeting).filter(understands_notices).map(|node| node.id)
}

fn understands_notices(node: &&Node) -> bool {
    node.status == NodeStatus::Up && node.supported_version() >= SINCE_VERSION
}

/// Handles the notices from another node.
pub(crate) fn receive(request: &Bytes, deliver: impl Fn(&RoomNotice, Instant)) -> Result<Bytes, String> {
    let notices: Vec<serde_json::Value> =
        serde_json::from_slice(request.get(1..).unwrap_or_default()).map_err(|error| error.to_string())?;
    for notice in notices {
        // Skip unknown kinds of notices, which a newer node may send.
        if let Ok(notice) = serde_json::from_value::<RoomNotice>(notice) {
            deliver(&notice, Instant::now());
        }
    }
    Ok(Bytes::new())
}

#[cfg(test)]
mod tests {
    use plenary_api::room_bus::LiveKitNotice;
    use plenary_directory::clock::Clock;
    use plenary_directory::local::Local;
    use plenary_directory::model::ParticipantId;
    use plenary_directory::state::Command;
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_slow_node_gets_later_notices_together_and_delays_no_other() {
        let notice = RoomNotice {
            meeting: MeetingId::from_uuid(Uuid::from_u128(1)),
            from: ParticipantId::from_uuid(Uuid::from_u128(1)),
            to: None,
            room: None,
            content: NoticeContent::Typing { active: true },
        };
        let (slow, other) = (NodeId::new(1), NodeId::new(2));
        let mut outbox = Outbox::default();
        outbox.add(&notice, vec![slow, other]);
        let numbers = |ready: Vec<(NodeId, Vec<RoomNotice>)>| -> Vec<(NodeId, usize)> {
            ready.into_iter().map(|(node, notices)| (node, notices.len())).collect()
        };
        assert_eq!(numbers(outbox.take_ready()), [(slow, 1), (other, 1)]);
        outbox.finish(other, true);
        (0..3).for_each(|_| outbox.add(&notice, vec![slow, other]));
        assert_eq!(numbers(outbox.take_ready()), [(other, 3)]);
        (0..MAX_WAITING).for_each(|_| outbox.add(&notice, vec![slow]));
        outbox.finish(slow, true);
        assert_eq!(numbers(outbox.take_ready()), [(slow, MAX_WAITING)]);
        assert_eq!(outbox.take_behind(), [slow], "it has missed what did not fit");
    }

    #[tokio::test]
    async fn a_reply_goes_to_the_node_of_its_caller_who_is_no_participant() {
        let (directory, node) = (Local::single(Clock::system(), 1), NodeId::new(1));
        let addresses = directory.read_local().node(node).expect("registered").addresses.clone();
        let (zone, version) = (String::new(), "0.4.0+format.4".to_owned());
        let upgrade = Command::RegisterNode { node, addresses, workers: 1, zone, version };
        directory.propose(None, upgrade).await.expect("registered");
        let (state, caller) = (directory.read_local(), ParticipantId::from_uuid(Uuid::nil()));
        let content = NoticeContent::LiveKit(LiveKitNotice::Reply { node, response: None });
        let meeting = MeetingId::from_uuid(Uuid::nil());
        let notice = RoomNotice { meeting, from: caller, to: Some(caller), room: None, content };
        assert_eq!([NodeId::new(2), node].map(|this| recipients(&state, this, &notice)), [vec![node], vec![]]);
    }

    #[test]
    fn a_node_that_has_missed_notices_catches_up_once_at_a_time() {
        let (node, mut outbox) = (NodeId::new(1), Outbox::default());
        outbox.finish(node, true);
        assert_eq!(outbox.take_behind(), []);
        (0..2).for_each(|_| outbox.finish(node, false));
        assert_eq!((outbox.take_behind(), outbox.take_behind()), (vec![node], vec![]));
        outbox.finish(node, false);
        assert_eq!(outbox.take_behind(), [], "the exchange may have begun before this loss");
        outbox.handle_caught_up(node);
        assert_eq!(outbox.take_behind(), [node]);
        outbox.handle_caught_up(node);
        assert_eq!(outbox.take_behind(), []);
    }
}
