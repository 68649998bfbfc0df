//! Runs the failure detector: probes the observed nodes, and reports suspicions to the voters. A voter also acts on the
//! reports. [`crate::health::failure_detector`] makes the decisions.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use openraft::raft::TransferLeaderRequest;
use plenary_directory::directory::Directory;
use plenary_directory::model::{NodeId, NodeStatus};
use plenary_directory::state::{Command, State};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval};

use super::config::ELECTION_MAX;
use super::node::RaftNode;
use super::wire::{Kind, ObserverReport, decode_reply, encode_request};
use crate::health::failure_detector::{Epochs, Observer, PROBE_INTERVAL, REPORT_INTERVAL, SUSPICION_TIMEOUT};

/// The timeout of a probe. A later response would be useless, because the node is already suspected by then.
const PROBE_TIMEOUT: Duration = SUSPICION_TIMEOUT;

const REPORT_TIMEOUT: Duration = Duration::from_millis(300);

/// A voter waits one tick between suspecting the leader and starting an election, so that the others suspect it too.
const ELECTION_DELAY: Duration = PROBE_INTERVAL;

/// Delay between the elections that different voters start, so that they do not split the votes.
const ELECTION_STAGGER: Duration = Duration::from_millis(150);

/// The interval between two elections started by the same voter. Each needs a pre-vote round and a vote round.
const ELECTION_INTERVAL: Duration = Duration::from_millis(100);

/// The size of the queue for probe responses. Excess responses are dropped.
const RESPONSE_QUEUE: usize = 64;

pub(super) async fn run(node: Weak<RaftNode>, id: NodeId) {
    let (responses, mut received) = mpsc::channel(RESPONSE_QUEUE);
    let mut detector = FailureDetector {
        observer: Observer::new(id),
        responses,
        last_report: None,
        suspected_leader: None,
        last_election: None,
        tasks: JoinSet::new(),
        declaring: BTreeSet::new(),
    };
    let mut ticks = interval(PROBE_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            biased;
            Some(from) = received.recv() => {
                let Some(node) = node.upgrade() else { return };
                detector.observer.handle_response(node.uptime(), from);
            }
            _ = ticks.tick() => {
                let Some(node) = node.upgrade() else { return };
                detector.tick(&node);
            }
        }
    }
}

struct FailureDetector {
    observer: Observer,
    responses: mpsc::Sender<NodeId>,
    /// When this node last sent a report to the voters.
    last_report: Option<Instant>,
    /// The leader that is suspected, and since when.
    suspected_leader: Option<(NodeId, Instant)>,
    last_election: Option<Instant>,
    /// Probes, reports, declarations and elections in progress.
    tasks: JoinSet<Option<(NodeId, u64)>>,
    /// Nodes that are being declared down, with their epochs.
    declaring: BTreeSet<(NodeId, u64)>,
}

impl FailureDetector {
    fn tick(&mut self, node: &Arc<RaftNode>) {
        while let Some(done) = self.tasks.try_join_next() {
            if let Ok(Some(declared)) = done {
                self.declaring.remove(&declared);
            }
        }
        let (state, now) = (node.read_state(), node.uptime());
        let up_nodes = up_nodes(&state);
        if let Some(late) = self.observer.handle_tick(now, &up_nodes, node.observed_leader()) {
            tracing::info!(?late, "this process was suspended and checks whether it was declared down");
            if !node.catching_up.swap(true, Ordering::SeqCst) {
                self.tasks.spawn(catch_up(Arc::clone(node)));
            }
        }
        let observed: Vec<NodeId> = self.observer.observed().collect();
        for target in observed {
            self.probe(node, target);
        }
        let suspects = self.observer.suspects(now);
        self.report(node, suspects);
        let failed = node.observer_reports.lock().failed_nodes(now, &up_nodes);
        self.act(node, &failed);
    }

    fn probe(&mut self, node: &Arc<RaftNode>, target: NodeId) {
        let (node, responses) = (Arc::clone(node), self.responses.clone());
        self.tasks.spawn(async move {
            if node.probe(target, PROBE_TIMEOUT).await {
                // Drop the response if the queue is full. That only happens if the loop was suspended.
                let _ = responses.try_send(target);
            }
            None
        });
    }

    /// Reports to the voters, including this node: on every tick while there are suspicions, otherwise every
    /// [`REPORT_INTERVAL`].
    fn report(&mut self, node: &Arc<RaftNode>, suspects: Epochs) {
        let now = Instant::now();
        node.observer_reports.lock().handle_report(node.uptime(), node.id, suspects.clone());
        if suspects.is_empty() && self.last_report.is_some_and(|at| now.duration_since(at) < REPORT_INTERVAL) {
            return;
        }
        self.last_report = Some(now);
        let clock = (node.read_state().cluster_version() >= 2).then(|| node.clock.now());
        let report = ObserverReport { suspects: suspects.clone(), clock };
        let Ok(request) = encode_request(Kind::Suspects, &report) else { return };
        let voters: BTreeSet<NodeId> = node.with_metrics(|metrics| metrics.membership_config.voter_ids().collect());
        for voter in voters.into_iter().filter(|voter| *voter != node.id && !suspects.contains_key(voter)) {
            let (node, request) = (Arc::clone(node), request.clone());
            self.tasks.spawn(async move {
                match node.call(voter, request, REPORT_TIMEOUT).await {
                    // Members running format version 1 don't include their time in the reply.
                    Ok(reply) => decode_reply(&reply).into_iter().for_each(|time| node.record_clock(voter, time)),
                    Err(error) => tracing::debug!(%voter, %error, "a report could not be sent"),
                }
                None
            });
        }
    }

    /// Acts on failed nodes: the leader declares them down, and voters replace a silent leader.
    fn act(&mut self, node: &Arc<RaftNode>, failed: &Epochs) {
        if node.with_metrics(|metrics| metrics.state.is_leader()) {
            for (dead, epoch) in failed.iter().map(|(dead, epoch)| (*dead, *epoch)) {
                if self.declaring.insert((dead, epoch)) {
                    tracing::warn!(node = %dead, epoch, "a node's observers agree that it is gone; it is declared down");
                    self.tasks.spawn(declare_down(Arc::clone(node), dead, epoch));
                }
            }
        }
        let leader = node.observed_leader();
        let suspected = leader
            .filter(|leader| failed.contains_key(leader) || self.observer.suspects_leader(node.uptime(), *leader));
        let Some(leader) = suspected else {
            self.suspected_leader = None;
            node.released_lease.lock().iter_mut().for_each(|(_, suspected)| *suspected = false);
            return;
        };
        let now = Instant::now();
        let since = match self.suspected_leader.filter(|(of, _)| *of == leader) {
            Some((_, since)) => since,
            None => {
                tracing::warn!(%leader, "the leader does not respond; this voter is ready to elect another");
                self.tasks.spawn(node.release_lease(leader));
                now
            }
        };
        self.suspected_leader = Some((leader, since));
        let Some(rank) = node.election_rank(leader, failed) else { return };
        let due = now.duration_since(since) >= ELECTION_DELAY + ELECTION_STAGGER.saturating_mul(rank);
        if due && self.last_election.is_none_or(|at| now.duration_since(at) >= ELECTION_INTERVAL) {
            self.last_election = Some(now);
            let node = Arc::clone(node);
            self.tasks.spawn(async move {
                // The election uses pre-votes, so nothing changes while most voters can reach the leader.
                if let Err(error) = node.raft.trigger().elect(true).await {
                    tracing::debug!(%error, "this node could not start an election");
                }
                None
            });
        }
    }
}

/// After this process was suspended, reads the current state through a quorum. If the state shows that the node was
/// declared down in the meantime, it registers again.
async fn catch_up(node: Arc<RaftNode>) -> Option<(NodeId, u64)> {
    while node.read_linearizable().await.is_err() {}
    node.catching_up.store(false, Ordering::SeqCst);
    if node.epoch() != 0 && node.must_register() {
        tracing::warn!(node = %node.id, epoch = node.epoch(), "this process was declared down while it was suspended");
    }
    None
}

async fn declare_down(node: Arc<RaftNode>, dead: NodeId, epoch: u64) -> Option<(NodeId, u64)> {
    if let Err(error) = node.propose(None, Command::NodeDown { node: dead, epoch }).await {
        tracing::debug!(node = %dead, %error, "a node could not be declared down");
    }
    Some((dead, epoch))
}

/// The nodes that are up in the state.
pub(super) fn up_nodes(state: &State) -> Epochs {
    state.nodes().filter(|node| node.status == NodeStatus::Up).map(|node| (node.id, node.epoch)).collect()
}

impl RaftNode {
    /// Handles an observer's report.
    pub(super) fn handle_report(&self, from: NodeId, suspects: Epochs) {
        self.observer_reports.lock().handle_report(self.uptime(), from, suspects);
    }

    /// Whether an observer with a recent report gets responses from `node`.
    pub(super) fn is_reported_alive(&self, node: NodeId, state: &State) -> bool {
        self.observer_reports.lock().is_reported_alive(self.uptime(), node, &up_nodes(state))
    }

    /// Whether a member responds to a probe.
    async fn probe(&self, target: NodeId, deadline: Duration) -> bool {
        match self.address(target) {
            Some(address) => self.network.rpc.probe(target, address, deadline).await,
            None => false,
        }
    }

    /// The leader, if it is another node and this node is a voter.
    fn observed_leader(&self) -> Option<NodeId> {
        self.with_metrics(|metrics| {
            let votes = metrics.membership_config.voter_ids().any(|voter| voter == self.id);
            metrics.current_leader.filter(|leader| votes && *leader != self.id)
        })
    }

    /// Releases the leader lease that this voter honours, because openraft won't vote for another node while it lasts.
    /// This is safe, because reads ask a quorum and do not depend on leases.
    fn release_lease(self: &Arc<Self>, leader: NodeId) -> impl Future<Output = Option<(NodeId, u64)>> + Send + use<> {
        let node = Arc::clone(self);
        async move {
            let vote = node.with_metrics(|metrics| metrics.vote);
            *node.released_lease.lock() = Some((vote, true));
            // openraft can only release a lease through a leadership transfer. Naming the leader itself as the target
            // avoids starting an election immediately.
            let request = TransferLeaderRequest::new(vote, leader, None);
            if let Err(error) = node.raft.handle_transfer_leader(request).await {
                tracing::debug!(%error, "the lease on the leader could not be ended");
            }
            None
        }
    }

    /// Whether the leader has responded again since this voter released its lease. openraft doesn't renew the lease
    /// until the next election, so this node enforces the lease itself by refusing to vote for other candidates.
    pub(super) fn has_renewed_lease(&self) -> bool {
        let Some((vote, false)) = *self.released_lease.lock() else { return false };
        let lease = self.last_leader_message.lock().is_some_and(|at| openraft::Instant::elapsed(&at) < ELECTION_MAX);
        lease && self.with_metrics(|metrics| metrics.vote) == vote
    }

    /// This voter's place in the staggered election order, counting only voters that are up and have disk space; `None`
    /// if this node is not one of them.
    fn election_rank(&self, leader: NodeId, dead: &Epochs) -> Option<u32> {
        let voters: BTreeSet<NodeId> = self.with_metrics(|metrics| metrics.membership_config.voter_ids().collect());
        let state = self.read_state();
        let has_space = |voter: &&NodeId| {
            let own = (**voter == self.id).then(|| self.space.status());
            own.or_else(|| Some(state.node(**voter)?.disk)).unwrap_or_default().has_space()
        };
        let alive = voters.iter().filter(|voter| **voter != leader && !dead.contains_key(voter)).filter(has_space);
        let rank = alive.into_iter().position(|voter| *voter == self.id)?;
        u32::try_from(rank).ok()
    }
}
