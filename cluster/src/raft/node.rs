//! One member of the Raft group, from start to shutdown.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use openraft::Config;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::RaftError;
use openraft::metrics::RaftMetrics;
use openraft::storage::RaftLogStorage;
use parking_lot::Mutex;
use plenary_directory::changes::Topic;
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{Node, NodeAddresses, NodeId, NodeStatus};
use plenary_directory::state::{Applied, Command, State};
use tokio::sync::{mpsc, watch};

use super::compare;
use super::config::config;
use super::distance;
use super::forward;
use super::forward::ForwardedProposal;
use super::heartbeat;
use super::maintenance;
use super::network::Network;
use super::pending::PendingProposals;
use super::probe;
use super::read_rounds::{self, Reader};
use super::receive::IncomingSnapshot;
use super::sequencer::{self, Request};
use super::tree::{Tree, TreeShape};
use super::{Rpc, RpcError};
use crate::health::clock_skew::SkewDetector;
use crate::health::failure_detector::ObserverReports;
use crate::runtime::{Instant, Tasks, blocking, now, random};
use crate::store::sync_time::SyncTime;
use crate::store::{DiskSpace, Snapshots, StateMachine, Store, StoreError, View};
use crate::types::{Member, TypeConfig, Vote};

type Raft = openraft::Raft<TypeConfig, StateMachine>;

/// Options of [`RaftNode::start`].
pub struct Options {
    /// This node's id: 1 for the node that bootstraps the cluster, otherwise the id that `AdmitNode` returned.
    pub id: NodeId,
    /// The node's data folder, which is created if it does not exist.
    pub data_dir: PathBuf,
    /// The address at which the other members reach this node's control endpoint.
    pub control_address: SocketAddr,
    /// The source of timestamps.
    pub clock: Clock,
    /// The transport to the other members.
    pub rpc: Arc<dyn Rpc>,
}

/// The details that a node registers at each start; see [`Command::RegisterNode`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Registration {
    /// The addresses of the node's endpoints.
    pub addresses: NodeAddresses,
    /// The number of media workers, at least 1.
    pub workers: u16,
    /// The node's zone label.
    pub zone: String,
    /// The version of the node's binary.
    pub version: String,
    /// The newest cluster version that the node accepts: [`FORMAT`], or a lower version to postpone the upgrade.
    ///
    /// [`FORMAT`]: plenary_directory::model::versions::FORMAT
    pub format: u8,
}

/// Why a member can't start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The member's store can't be opened.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// openraft can't start.
    #[error("raft failed to start: {0}")]
    Raft(String),
}

/// Why a cluster can't be initialized.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InitializeError {
    /// This node is already a member of a cluster.
    #[error("node {0} is already a member of a cluster: start it without --init")]
    AlreadyInitialized(NodeId),
    /// Only node 1 initializes a cluster.
    #[error("node {0} can't bootstrap a cluster: only node 1 can")]
    NotFounder(NodeId),
    /// openraft refused to initialise the cluster.
    #[error("raft refused: {0}")]
    Raft(String),
}

/// One member of the Raft group. If it is dropped without [`RaftNode::shutdown`], it stops at its next step.
pub struct RaftNode {
    pub(super) id: NodeId,
    pub(super) raft: Raft,
    pub(super) view: Arc<View>,
    pub(super) clock: Clock,
    pub(super) snapshots: Arc<Snapshots>,
    pub(super) space: Arc<DiskSpace>,
    pub(super) sync_time: Arc<SyncTime>,
    pub(super) network: Network,
    pub(super) tree: Tree,
    /// The snapshot that is being received.
    pub(super) incoming: tokio::sync::Mutex<Option<IncomingSnapshot>>,
    /// When the leader's last message arrived.
    pub(super) last_leader_message: Mutex<Option<Instant>>,
    pub(super) pending: PendingProposals,
    /// How long this node's proposals have taken lately. It rises immediately, and halves with each quick one.
    pub(super) commit_time: Mutex<Duration>,
    /// The observers' reports about the other nodes.
    pub(super) observer_reports: Mutex<ObserverReports>,
    /// The readings of the other nodes' wall clocks.
    pub(super) clocks: Mutex<SkewDetector>,
    /// After this voter has released a leader's lease: the leader's vote, and whether the leader is still suspected.
    pub(super) released_lease: Mutex<Option<(Vote, bool)>>,
    /// Whether this process is catching up after it was suspended.
    pub(super) catching_up: AtomicBool,
    /// See [`RaftNode::longest_round_trip`].
    pub(super) longest_round_trip_micros: AtomicU64,
    started: Instant,
    control_address: SocketAddr,
    /// The epoch that this process has registered; 0 before the registration.
    epoch: AtomicU64,
    /// The sequence counter for proposals. It starts at a random number, to avoid reusing the numbers of a previous
    /// run.
    sequence: AtomicU64,
    /// Whether this node was removed, after which its proposals are rejected.
    pub(super) was_removed: AtomicBool,
    /// The reason why this member must stop, unless openraft itself reports the failure.
    pub(super) stop_reason: watch::Sender<Option<String>>,
    /// Proposals to be forwarded to the leader.
    pub(super) forward_queue: mpsc::Sender<ForwardedProposal>,
    /// Proposals to be appended to the log.
    pub(super) append_queue: mpsc::Sender<Request>,
    /// Linearizable reads that wait for a round.
    pub(super) read_queue: mpsc::Sender<Reader>,
    tasks: Mutex<Tasks>,
}

impl RaftNode {
    /// Opens the store and joins the Raft group. A node that is not a member yet waits to be added.
    ///
    /// # Errors
    /// [`StartError`] when the store is damaged or in use.
    pub async fn start(options: Options) -> Result<Arc<Self>, StartError> {
        let (id, data_dir) = (options.id, options.data_dir.clone());
        let opened = blocking(move || Store::open(&data_dir, id)).await;
        let Store { log, machine } =
            opened.ok_or_else(|| StartError::Raft("opening the store was interrupted".to_owned()))??;
        let config = config().map_err(|error| StartError::Raft(error.to_string()))?;
        Self::start_on(options, config, TreeShape::default(), log.sync_time(), log, machine)
            .await
            .inspect(Self::start_probes)
    }

    /// Joins the Raft group with an opened store.
    pub(crate) async fn start_on(
        options: Options,
        config: Config,
        shape: TreeShape,
        sync_time: Arc<SyncTime>,
        mut log: impl RaftLogStorage<TypeConfig, LogReader: Clone>,
        machine: StateMachine,
    ) -> Result<Arc<Self>, StartError> {
        let Options { id, data_dir: _, control_address, clock, rpc } = options;
        let (view, snapshots, space) = (machine.view(), machine.snapshots(), machine.space());
        let first = random();
        let transfers = Arc::new(AtomicU64::new(u64::from(first) << 16));
        let (forward_queue, forward_requests) = mpsc::channel(forward::QUEUE_SIZE);
        let (append_queue, append_requests) = mpsc::channel(sequencer::QUEUE_SIZE);
        let (read_queue, readers) = mpsc::channel(read_rounds::QUEUE_SIZE);
        let network = Network { rpc, view: Arc::clone(&view), transfers };
        let tree = Tree::new(shape, log.get_log_reader().await);
        let raft = Raft::new(id, Arc::new(config), network.clone(), log, machine).await;
        let node = Arc::new(Self {
            id,
            raft: raft.map_err(|error| StartError::Raft(error.to_string()))?,
            view,
            clock,
            snapshots,
            space,
            sync_time,
            network,
            tree,
            incoming: tokio::sync::Mutex::new(None),
            last_leader_message: Mutex::new(None),
            pending: PendingProposals::default(),
            commit_time: Mutex::default(),
            observer_reports: Mutex::default(),
            clocks: Mutex::default(),
            released_lease: Mutex::new(None),
            catching_up: AtomicBool::new(false),
            longest_round_trip_micros: AtomicU64::new(0),
            started: now(),
            control_address,
            epoch: AtomicU64::new(0),
            was_removed: AtomicBool::new(false),
            sequence: AtomicU64::new(u64::from(first) << 16),
            stop_reason: watch::Sender::new(None),
            forward_queue,
            append_queue,
            read_queue,
            tasks: Mutex::new(Tasks::new()),
        });
        node.tasks.lock().spawn(maintenance::run(Arc::downgrade(&node)));
        node.tasks.lock().spawn(forward::run(Arc::downgrade(&node), forward_requests));
        node.tasks.lock().spawn(sequencer::run(Arc::downgrade(&node), append_requests));
        node.tasks.lock().spawn(Self::serve_reads(Arc::downgrade(&node), readers));
        node.tasks.lock().spawn(compare::run(Arc::downgrade(&node), node.view.fingerprints()));
        node.tasks.lock().spawn(heartbeat::run(Arc::downgrade(&node)));
        node.tasks.lock().spawn(distance::run(Arc::downgrade(&node)));
        Tree::start(&node, &mut node.tasks.lock());
        Ok(node)
    }

    /// Starts the failure detector. Without it, only the leader detects failures, by missing acknowledgements.
    pub(crate) fn start_probes(self: &Arc<Self>) {
        self.tasks.lock().spawn(probe::run(Arc::downgrade(self)));
    }

    /// Initializes a cluster with this node as its only member.
    ///
    /// # Errors
    /// [`InitializeError::AlreadyInitialized`] when it is a member already.
    pub async fn initialize(&self) -> Result<(), InitializeError> {
        if self.id != NodeId::new(1) {
            return Err(InitializeError::NotFounder(self.id));
        }
        let members = BTreeMap::from([(self.id, Member { control: self.control_address })]);
        match self.raft.initialize(members).await {
            Ok(()) => Ok(()),
            Err(RaftError::APIError(openraft::errors::InitializeError::NotAllowed(_))) => {
                Err(InitializeError::AlreadyInitialized(self.id))
            }
            Err(error) => Err(InitializeError::Raft(error.to_string())),
        }
    }

    /// Whether this node is or was a member of a cluster.
    ///
    /// # Errors
    /// The reason why Raft has stopped.
    pub async fn is_initialized(&self) -> Result<bool, StartError> {
        self.raft.is_initialized().await.map_err(|error| StartError::Raft(error.to_string()))
    }

    /// Registers this process, which ends the node's older sessions. Returns the new epoch, which becomes part of its
    /// proposal ids.
    ///
    /// # Errors
    /// As for [`Directory::propose`]. A new node gets `Unavailable` until the leader has contacted it, and
    /// should retry.
    pub async fn register(&self, registration: Registration) -> Result<u64, ProposeError> {
        let Registration { addresses, workers, zone, version, format } = registration;
        let version = Node::version_of(&version, format);
        let command = Command::RegisterNode { node: self.id, addresses, workers, zone, version };
        let applied = self.propose(None, command).await?.applied;
        let Applied::Registered { epoch } = applied else {
            unreachable!("a registration is answered by an epoch, not by {applied:?}")
        };
        Ok(epoch)
    }

    /// The epoch that this process has registered; 0 before the registration.
    #[must_use]
    pub fn epoch(&self) -> u64 {
        self.epoch.load(Ordering::SeqCst)
    }

    /// Whether this process must register: it never did, it was declared down, or its epoch is outdated. Check this
    /// whenever [`Topic::Nodes`] changes.
    #[must_use]
    pub fn must_register(&self) -> bool {
        let (epoch, state) = (self.epoch(), self.read_state());
        !state.node(self.id).is_some_and(|node| node.epoch == epoch && node.status == NodeStatus::Up)
    }

    /// Resolves when this node has applied its own removal from the cluster.
    pub async fn removed(&self) {
        let mut revisions = self.view.changes.watch(Topic::Nodes);
        while !self.read_state().is_removed(self.id) {
            if revisions.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Waits until this node has re-applied every entry that it acknowledged before the restart. Nothing may be sent to
    /// clients before then.
    ///
    /// # Errors
    /// `Unavailable` when there was no leader in time.
    pub async fn wait_recovered(&self, time: Duration) -> Result<(), ProposeError> {
        let recovered = self.raft.wait_for_recovery(Some(time)).await;
        recovered.map(drop).map_err(|_| ProposeError::Unavailable { retry_after: super::propose::RETRY_AFTER })
    }

    /// Resolves with the reason when this member must stop: the store failed, or its state has diverged. The process
    /// must then exit.
    pub async fn stopped(&self) -> String {
        let (mut stop_reason, mut fault) = (self.stop_reason.subscribe(), self.view.fault());
        tokio::select! {
            reason = self.raft_stopped() => reason,
            Ok(reason) = fault.wait_for(Option::is_some) => reason.clone().unwrap_or_default(),
            Ok(reason) = stop_reason.wait_for(Option::is_some) => reason.clone().unwrap_or_default(),
        }
    }

    /// Stops this member with the given reason.
    pub(super) fn stop_with(&self, reason: String) {
        tracing::error!(node = %self.id, reason, "this node stops");
        self.stop_reason.send_replace(Some(reason));
    }

    async fn raft_stopped(&self) -> String {
        // All of openraft's channels close when it stops. This one does not wake the caller for every entry.
        let mut server = self.raft.server_metrics();
        while server.changed().await.is_ok() {}
        let fatal = self.with_metrics(|metrics| metrics.running_state.clone().err());
        fatal.map_or_else(|| "raft has ended".to_owned(), |fatal| fatal.to_string())
    }

    /// Makes proposals fail fast instead of retrying for seconds. Call this when the node has been removed from the
    /// cluster, even if it has not applied the removal yet.
    pub fn give_up_proposals(&self) {
        self.was_removed.store(true, Ordering::SeqCst);
    }

    /// Leaves the Raft group and closes the store.
    pub async fn shutdown(&self) {
        let mut tasks = std::mem::take(&mut *self.tasks.lock());
        tasks.shutdown().await;
        self.tree.close();
        if let Err(error) = self.raft.shutdown().await {
            tracing::warn!(node = %self.id, %error, "raft did not stop cleanly");
        }
    }

    #[must_use]
    pub const fn id(&self) -> NodeId {
        self.id
    }

    /// The leader, as far as this node knows.
    pub(super) fn leader(&self) -> Option<NodeId> {
        self.with_metrics(|metrics| metrics.current_leader)
    }

    pub(super) fn voters(&self) -> BTreeSet<NodeId> {
        self.with_metrics(|metrics| metrics.membership_config.voter_ids().collect())
    }

    pub(super) fn read_state(&self) -> Arc<State> {
        self.view.state()
    }

    pub(crate) fn with_metrics<T>(&self, read: impl FnOnce(&RaftMetrics<TypeConfig>) -> T) -> T {
        read(&self.raft.metrics().borrow_watched())
    }

    pub(super) fn set_epoch(&self, epoch: u64) {
        self.epoch.fetch_max(epoch, Ordering::SeqCst);
    }

    pub(super) fn next_sequence(&self) -> u64 {
        self.sequence.fetch_add(1, Ordering::SeqCst)
    }

    /// The time since this process started, as the failure detector uses it. Its timers count from the same instant.
    #[must_use]
    pub fn uptime(&self) -> Duration {
        openraft::Instant::elapsed(&self.started)
    }

    /// The current address of a member.
    pub(super) fn address(&self, target: NodeId) -> Option<SocketAddr> {
        let added = self.with_metrics(|metrics| {
            metrics.membership_config.membership().get_node(&target).map(|member| member.control)
        });
        self.network.address(target, added)
    }

    /// Calls another member at its current address.
    pub(super) async fn call(&self, target: NodeId, request: Bytes, deadline: Duration) -> Result<Bytes, RpcError> {
        let address = self
            .address(target)
            .ok_or_else(|| RpcError::Unreachable { target, reason: "its address is not known here".to_owned() })?;
        self.network.call(target, address, request, deadline).await
    }
}
