//! The network between the nodes. Messages can be late, duplicated, reordered or lost.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{BoxFuture, Either, FutureExt, pending, select};
use parking_lot::Mutex;
use plenary_cluster::raft::{RaftNode, Rpc, RpcError};
use plenary_cluster::simulation::{Bug, Group, Handle, Random, forge_leader, is_planted, sleep};
use plenary_directory::model::NodeId;
use tokio::sync::oneshot;

use crate::connections::Connections;
use crate::history::{History, HistoryEvent};

/// The task group of the network, which is never paused or killed.
const NETWORK_TASKS: Group = Group(1);

/// A pair `(n, delay)`: one in `n` messages is delayed by up to `delay`, regardless of the network's quality.
const LATE_MESSAGE: (u64, Duration) = (200, Duration::from_secs(3));

/// When a message is lost, its connection times out after this long, which fails the RPC. This is the idle timeout of
/// the connections between nodes (`node/src/link/socket.rs`).
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(2);

/// How long links stay cut after a partition if [`Bug::LateReconnect`] is planted.
const LATE_RECONNECT: Duration = Duration::from_secs(10);

/// The round trips between three distant zones, in milliseconds. The first zone is the most remote.
const ZONE_ROUND_TRIPS: [[u64; 3]; 3] = [[0, 300, 180], [300, 0, 80], [180, 80, 0]];

/// The requests and responses that a node has sent. Bytes don't include the headers of a real transport.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Traffic {
    pub(crate) messages: u64,
    pub(crate) bytes: u64,
}

/// The process that currently runs as a node.
#[derive(Clone)]
pub(crate) struct Host {
    pub(crate) node: Arc<RaftNode>,
    pub(crate) group: Group,
    /// Whether the node has registered. Clients can reach it only after that.
    pub(crate) serves: bool,
    pub(crate) connections: Connections,
}

/// The simulated network. Clones refer to the same network.
#[derive(Clone)]
pub(crate) struct Network {
    handle: Handle,
    history: History,
    state: Arc<Mutex<State>>,
}

struct State {
    random: Random,
    hosts: BTreeMap<NodeId, Host>,
    /// The cut links, as (sender, receiver) pairs. No message is delivered over them.
    cut: BTreeSet<(NodeId, NodeId)>,
    /// Links that a planted bug keeps cut, each with the time at which it works again.
    unused: BTreeMap<(NodeId, NodeId), Duration>,
    loss: u64,
    duplicates: u64,
    delay: (Duration, Duration),
    /// Indexes into [`ZONE_ROUND_TRIPS`]. Other nodes are in the first zone.
    zones: BTreeMap<NodeId, usize>,
    traffic: BTreeMap<NodeId, Traffic>,
}

type Response = Result<Bytes, RpcError>;

impl Network {
    pub(crate) fn new(handle: Handle, history: History, random: Random) -> Self {
        let state = State {
            random,
            hosts: BTreeMap::new(),
            cut: BTreeSet::new(),
            unused: BTreeMap::new(),
            loss: 0,
            duplicates: 0,
            delay: (Duration::from_micros(200), Duration::from_millis(2)),
            zones: BTreeMap::new(),
            traffic: BTreeMap::new(),
        };
        Self { handle, history, state: Arc::new(Mutex::new(state)) }
    }

    pub(crate) fn end(&self, from: NodeId) -> Arc<dyn Rpc> {
        Arc::new(End { from, network: self.clone() })
    }

    pub(crate) fn connect(&self, id: NodeId, host: Host) {
        self.state.lock().hosts.insert(id, host);
    }

    pub(crate) fn disconnect(&self, id: NodeId) -> Option<Host> {
        self.state.lock().hosts.remove(&id)
    }

    pub(crate) fn host(&self, id: NodeId) -> Option<Host> {
        self.state.lock().hosts.get(&id).cloned()
    }

    pub(crate) fn hosts(&self) -> Vec<(NodeId, Host)> {
        self.state.lock().hosts.iter().map(|(id, host)| (*id, host.clone())).collect()
    }

    /// The nodes that clients can reach.
    pub(crate) fn servers(&self) -> Vec<(NodeId, Host)> {
        self.hosts().into_iter().filter(|(_, host)| host.serves).collect()
    }

    pub(crate) fn serve(&self, id: NodeId) {
        if let Some(host) = self.state.lock().hosts.get_mut(&id) {
            host.serves = true;
        }
    }

    pub(crate) fn cut(&self, links: impl IntoIterator<Item = (NodeId, NodeId)>) {
        self.state.lock().cut.extend(links);
    }

    pub(crate) fn set_quality(&self, loss: u64, duplicates: u64, delay: (Duration, Duration)) {
        let mut state = self.state.lock();
        (state.loss, state.duplicates, state.delay) = (loss, duplicates, delay);
    }

    pub(crate) fn heal(&self) {
        let state = &mut *self.state.lock();
        let cut = std::mem::take(&mut state.cut);
        if is_planted(Bug::LateReconnect) {
            let until = self.handle.now() + LATE_RECONNECT;
            state.unused.extend(cut.into_iter().map(|link| (link, until)));
        }
    }

    /// Puts a node into the next of the three zones.
    pub(crate) fn assign_zone(&self, id: NodeId) {
        let zones = &mut self.state.lock().zones;
        zones.insert(id, zones.len() % ZONE_ROUND_TRIPS.len());
    }

    pub(crate) fn zone(&self, id: NodeId) -> usize {
        self.state.lock().zones.get(&id).copied().unwrap_or(0)
    }

    fn round_trip(&self, from: NodeId, to: NodeId) -> Duration {
        Duration::from_millis(ZONE_ROUND_TRIPS[self.zone(from)][self.zone(to)])
    }

    /// What each node has sent since the last call.
    pub(crate) fn take_traffic(&self) -> BTreeMap<NodeId, Traffic> {
        std::mem::take(&mut self.state.lock().traffic)
    }

    /// Counts a message, and returns the delay of each copy: no copies if it is lost, two if it is duplicated.
    fn send(&self, from: NodeId, to: NodeId, bytes: usize) -> Vec<Duration> {
        let distance = self.round_trip(from, to) / 2;
        let state = &mut *self.state.lock();
        let traffic = state.traffic.entry(from).or_default();
        (traffic.messages, traffic.bytes) = (traffic.messages + 1, traffic.bytes + bytes as u64);
        let copies =
            if state.random.chance(state.loss) { 0 } else { 1 + usize::from(state.random.chance(state.duplicates)) };
        let (least, most) = state.delay;
        let mut time = || {
            let stray = state.random.below(LATE_MESSAGE.0) == 0 && state.loss > 0;
            distance + state.random.time(least, if stray { LATE_MESSAGE.1 } else { most })
        };
        (0..copies).map(|_| time()).collect()
    }

    fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        let (state, now) = (self.state.lock(), self.handle.now());
        state.cut.contains(&(from, to)) || state.unused.get(&(from, to)).is_some_and(|until| now < *until)
    }

    /// The process that receives messages for `target`.
    fn receiver(&self, target: NodeId) -> Option<Host> {
        let state = self.state.lock();
        if !is_planted(Bug::LearnerCounted) {
            return state.hosts.get(&target).cloned();
        }
        // The planted bug: deliver messages for unknown nodes to the most recently added node.
        state.hosts.get(&target).or_else(|| state.hosts.values().last()).cloned()
    }

    async fn exchange(&self, from: NodeId, target: NodeId, request: Bytes, is_lost: Arc<AtomicBool>) -> Response {
        let (sender, response) = oneshot::channel();
        let sender = Reply { sender: Arc::new(Mutex::new(Some(sender))), is_lost: Arc::clone(&is_lost) };
        let delays = self.send(from, target, request.len());
        sender.is_lost.fetch_or(delays.is_empty(), Ordering::Relaxed);
        for time in delays {
            let (network, request, sender) = (self.clone(), request.clone(), sender.clone());
            drop(self.handle.spawn_in(NETWORK_TASKS, async move {
                sleep(time).await;
                network.deliver(from, target, request, sender);
            }));
        }
        drop(sender);
        match response.await {
            Ok(response) => response,
            // No process can respond any more. Keep waiting, because a real sender would not notice immediately.
            Err(_) => {
                is_lost.store(true, Ordering::Relaxed);
                pending().await
            }
        }
    }

    fn deliver(&self, from: NodeId, target: NodeId, mut request: Bytes, sender: Reply) {
        if self.is_cut(from, target) {
            return sender.is_lost.store(true, Ordering::Relaxed);
        }
        let Some(host) = self.receiver(target) else {
            // If no process runs on the target node, the sender usually gets an error.
            if self.state.lock().random.chance(70) {
                self.send_back(target, from, Err(unreachable(target)), sender);
            }
            return;
        };
        let kind = request.get(1).copied().unwrap_or(0);
        let what = format!("{kind} {} {:08x}", request.len(), crc32fast::hash(&request));
        self.history.record(HistoryEvent::Delivered { from, to: target, what });
        if is_planted(Bug::OldLeaderHeard) {
            request = forge_leader(&host.node, &request);
        }
        let network = self.clone();
        drop(self.handle.spawn_in(host.group, async move {
            let response = host.node.handle(from, request).await;
            let response = response.map_err(|reason| RpcError::Refused { target, reason });
            network.send_back(target, from, response, sender);
        }));
    }

    fn send_back(&self, from: NodeId, to: NodeId, response: Response, sender: Reply) {
        let delays = self.send(from, to, response.as_ref().map_or(0, Bytes::len));
        sender.is_lost.fetch_or(delays.is_empty(), Ordering::Relaxed);
        for time in delays {
            let (network, response, sender) = (self.clone(), response.clone(), sender.clone());
            drop(self.handle.spawn_in(NETWORK_TASKS, async move {
                sleep(time).await;
                if network.is_cut(from, to) {
                    return sender.is_lost.store(true, Ordering::Relaxed);
                }
                let waiting = sender.sender.lock().take();
                if let Some(waiting) = waiting {
                    drop(waiting.send(response));
                }
            }));
        }
    }
}

/// The return path to the sender of a request.
#[derive(Clone)]
struct Reply {
    sender: Arc<Mutex<Option<oneshot::Sender<Response>>>>,
    /// Whether the request or its response was lost.
    is_lost: Arc<AtomicBool>,
}

fn unreachable(target: NodeId) -> RpcError {
    RpcError::Unreachable { target, reason: "no process".to_owned() }
}

/// A node's connection to the simulated network.
struct End {
    from: NodeId,
    network: Network,
}

impl Rpc for End {
    fn round_trip(&self, target: NodeId) -> Option<Duration> {
        Some(self.network.round_trip(self.from, target))
    }

    fn call(
        &self,
        target: NodeId,
        _address: SocketAddr,
        request: Bytes,
        deadline: Duration,
    ) -> BoxFuture<'_, Response> {
        async move {
            let is_lost = Arc::new(AtomicBool::new(false));
            let exchange = std::pin::pin!(self.network.exchange(self.from, target, request, Arc::clone(&is_lost)));
            let first = deadline.min(CONNECTION_TIMEOUT);
            let exchange = match select(exchange, std::pin::pin!(sleep(first))).await {
                Either::Left((response, _)) => return response,
                Either::Right(_) if first == deadline => return Err(RpcError::Timeout { target }),
                Either::Right(_) if is_lost.load(Ordering::Relaxed) => {
                    return Err(RpcError::Unreachable { target, reason: "the connection was lost".to_owned() });
                }
                Either::Right((_, exchange)) => exchange,
            };
            match select(exchange, std::pin::pin!(sleep(deadline - first))).await {
                Either::Left((response, _)) => response,
                Either::Right(_) => Err(RpcError::Timeout { target }),
            }
        }
        .boxed()
    }
}
