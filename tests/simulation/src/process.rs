//! A simulated node process, from start to kill. It runs the binary's tasks around a `RaftNode`, but opens no sockets.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use plenary_cluster::raft::{NodeLoad, Options, RaftNode, Registration};
use plenary_cluster::simulation::{Disk, Group, Handle, Tuning, sleep, start};
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::versions::FORMAT;
use plenary_directory::model::{NodeAddresses, NodeId, Timestamp};

use crate::archives::{Bucket, archiver};
use crate::connections::Connections;
use crate::history::{History, HistoryEvent};
use crate::network::{Host, Network};

/// The start time of the simulated wall clocks, in milliseconds since 1970.
const EPOCH: i64 = 1_800_000_000_000;

/// The delay before a registration is retried.
const REGISTER_RETRY: Duration = Duration::from_millis(200);

/// How long a restarted node waits to reapply its earlier entries before it sends events.
const RECOVERY: Duration = Duration::from_secs(5);

/// The environment of a process.
#[derive(Clone)]
pub(crate) struct Process {
    pub(crate) id: NodeId,
    pub(crate) process: u64,
    pub(crate) group: Group,
    pub(crate) disk: Disk,
    pub(crate) tuning: Tuning,
    pub(crate) network: Network,
    pub(crate) history: History,
    /// The error of the process's wall clock in milliseconds.
    pub(crate) skew: Arc<AtomicI64>,
    pub(crate) founds: bool,
    /// The object storage, in a simulation with archives.
    pub(crate) bucket: Option<Bucket>,
}

impl Process {
    /// Runs the process until it is killed.
    pub(crate) async fn run(self) {
        let Some(node) = self.start().await else { return };
        self.history.record(HistoryEvent::Started { node: self.id, process: self.process });
        if let Some(handle) = Handle::current() {
            drop(handle.spawn(follow(Arc::clone(&node), self.history.clone())));
            if self.tuning.probes {
                drop(handle.spawn(exchange_loads(Arc::clone(&node))));
            }
        }
        let mut revisions = node.revisions();
        let mut first = true;
        loop {
            if first || node.must_register() {
                self.register(&node).await;
                self.network.serve(self.id);
                if first && let (Some(handle), Some(bucket)) = (Handle::current(), &self.bucket) {
                    drop(handle.spawn(archiver::run(Arc::clone(&node), bucket.clone())));
                }
                first = false;
            }
            if revisions.changed().await.is_err() {
                return;
            }
        }
    }

    async fn start(&self) -> Option<Arc<RaftNode>> {
        let (handle, skew) = (Handle::current()?, Arc::clone(&self.skew));
        let clock = Clock::from_fn(move || {
            let since = i64::try_from(handle.now().as_millis()).unwrap_or(i64::MAX);
            Timestamp::from_millis(EPOCH + since + skew.load(Ordering::Relaxed))
        });
        let options = Options {
            id: self.id,
            data_dir: std::path::PathBuf::new(),
            control_address: address(self.id),
            clock,
            rpc: self.network.end(self.id),
        };
        let node = match start(options, &self.disk, self.tuning).await {
            Ok(node) => node,
            Err(error) => {
                self.history.record(HistoryEvent::NotStarted { node: self.id, reason: error.to_string() });
                return None;
            }
        };
        if self.founds && !node.is_initialized().await.ok()? {
            node.initialize().await.ok()?;
        }
        let connections = Connections::default();
        drop(Handle::current()?.spawn(connections.clone().close_orphans(Arc::clone(&node))));
        self.network.connect(self.id, Host { node: Arc::clone(&node), group: self.group, serves: false, connections });
        Some(node)
    }

    async fn register(&self, node: &RaftNode) {
        let addresses =
            NodeAddresses { http: address(self.id), control: address(self.id), media_link: address(self.id) };
        loop {
            let registration = Registration {
                format: FORMAT,
                addresses: addresses.clone(),
                workers: 2,
                zone: self.network.zone(self.id).to_string(),
                version: "simulated".to_owned(),
            };
            match node.register(registration).await {
                Ok(epoch) => {
                    self.history.record(HistoryEvent::Registered { node: self.id, epoch });
                    return;
                }
                Err(
                    ProposeError::Unavailable { .. } | ProposeError::StorageFull { .. } | ProposeError::Rejected(_),
                ) => sleep(REGISTER_RETRY).await,
            }
        }
    }
}

/// Reads the node's events, as its clients would, and records them in the history.
async fn follow(node: Arc<RaftNode>, history: History) {
    while node.wait_recovered(RECOVERY).await.is_err() {}
    let mut revisions = node.revisions();
    let mut after = node.read_local().revision();
    while revisions.changed().await.is_ok() {
        let state = node.read_local();
        let upto = state.revision();
        if upto <= after {
            continue;
        }
        let events = state.events_since(after).ok().map(|events| events.cloned().collect());
        history.record(HistoryEvent::Followed { node: node.id(), after, upto, events });
        after = upto;
    }
}

/// Publishes a load that changes every second, which is the worst case.
async fn exchange_loads(node: Arc<RaftNode>) {
    for used in [400_000, 500_000].into_iter().cycle() {
        sleep(Duration::from_secs(1)).await;
        node.exchange_loads(NodeLoad { used, per_session: 1_000 }).await;
    }
}

/// A placeholder address for a node. Nothing connects to it.
pub(crate) fn address(id: NodeId) -> SocketAddr {
    let port = u16::try_from(10_000 + id.number()).unwrap_or(u16::MAX);
    SocketAddr::from(([10, 0, 0, 1], port))
}
