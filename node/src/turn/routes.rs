//! The media workers of the whole cluster, by the UDP addresses that they announce to clients.
//!
//! The directory does not have these addresses. They stay the same while a node runs, so each node asks each other node
//! once for every epoch.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use plenary_directory::changes::Topic;
use plenary_directory::model::{NodeId, NodeStatus};

use super::LocalWorkers;
use crate::link::request_tag;
use crate::workers::stats::OtherNodes;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// The first and the longest pause before a node is asked again. Nodes of older releases never answer.
const MIN_RETRY: Duration = Duration::from_millis(50);
const MAX_RETRY: Duration = Duration::from_secs(10);

/// Where the worker with an address runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Route {
    /// On this node, with this index.
    Local(u16),
    Remote(NodeId),
}

#[derive(Debug)]
pub(super) struct Routes {
    pub(super) addresses: BTreeSet<SocketAddr>,
    pub(super) by_address: HashMap<SocketAddr, Route>,
}

impl Routes {
    pub(super) fn new(local: &LocalWorkers, remote: impl IntoIterator<Item = (SocketAddr, NodeId)>) -> Self {
        let remote = remote.into_iter().map(|(address, node)| (address, Route::Remote(node)));
        let local = local.addresses.iter().map(|(address, worker)| (*address, Route::Local(*worker)));
        let by_address: HashMap<_, _> = remote.chain(local).collect();
        Self { addresses: by_address.keys().copied().collect(), by_address }
    }
}

/// One run of a node: its id and its epoch.
type Run = (NodeId, u64);

/// Keeps `routes` in line with the nodes that are up. Returns when the directory stops.
pub(super) async fn follow(routes: &ArcSwap<Routes>, local: &LocalWorkers, others: &OtherNodes) {
    let mut revisions = others.directory.changes().watch(Topic::Nodes);
    let mut known: BTreeMap<Run, Vec<SocketAddr>> = BTreeMap::new();
    let mut requests = FuturesUnordered::new();
    revisions.mark_changed();
    loop {
        tokio::select! {
            changed = revisions.changed() => {
                if changed.is_err() {
                    return;
                }
                let running = running(others);
                if running.keys().eq(known.keys()) {
                    continue;
                }
                requests.extend(running.keys().filter(|run| !known.contains_key(run)).map(|run| ask(others, *run)));
                known = running.into_keys().map(|run| (run, known.remove(&run).unwrap_or_default())).collect();
            }
            Some(answer) = requests.next() => {
                let Some((run, addresses)) = answer else { continue };
                known.entry(run).and_modify(|known| *known = addresses);
            }
        }
        let remote = known.iter().flat_map(|((node, _), addresses)| addresses.iter().map(|address| (*address, *node)));
        routes.store(Arc::new(Routes::new(local, remote)));
    }
}

/// The other nodes that are up, with their control addresses.
fn running(others: &OtherNodes) -> BTreeMap<Run, SocketAddr> {
    let state = others.directory.read_local();
    let up = state.nodes().filter(|node| node.id != others.node && node.status == NodeStatus::Up);
    up.map(|node| ((node.id, node.epoch), node.addresses.control)).collect()
}

/// The control address of a node, while it is up in this epoch.
fn address_of(others: &OtherNodes, (node, epoch): Run) -> Option<SocketAddr> {
    let state = others.directory.read_local();
    state.control_address(node).filter(|_| state.is_current(node, epoch))
}

/// Asks until the node answers, or is no longer up in this epoch.
async fn ask(others: &OtherNodes, run: Run) -> Option<(Run, Vec<SocketAddr>)> {
    let mut pause = MIN_RETRY;
    loop {
        let (node, address) = (run.0, address_of(others, run)?);
        let request = Bytes::from_static(&[request_tag::WORKER_ADDRESSES]);
        let response = others.rpc.call(node, address, request, REQUEST_TIMEOUT).await;
        match response.map_err(|error| error.to_string()).and_then(|bytes| LocalWorkers::decode(&bytes)) {
            Ok(addresses) => return Some((run, addresses)),
            Err(error) => tracing::debug!(%node, error, "a node did not send the addresses of its media workers"),
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(MAX_RETRY);
    }
}
