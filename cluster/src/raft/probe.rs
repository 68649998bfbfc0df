//! Runs the failure detector: probes the observed nodes, and reports suspicions to the voters. A voter also acts on the
//! reports. [`crate::health::failure_detector`] makes the decisions.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt};
use futures_util::stream::{FuturesUnordered, StreamExt};
use openraft::Instant as _;
use openraft::raft::TransferLeaderRequest;
use plenary_directory::directory::Directory;
use plenary_directory::model::{NodeId, NodeStatus};
use plenary_directory::state::{Command, State};

use super::config::ELECTION_MAX;
use super::idle::Activity;
use super::node::RaftNode;
use super::wire::{Kind, ObserverReport, decode_reply, encode_request};
use crate::health::failure_detector::{
    Epochs, Observer, PROBE_INTERVAL, REPORT_INTERVAL, REST_INTERVAL, SUSPICION_TIMEOUT,
};
use crate::runtime::{Instant, now, sleep_until};

/// The timeout of a probe. A later response would be useless, because the node is already suspected by then.
const PROBE_TIMEOUT: Duration = SUSPICION_TIMEOUT;

const REPORT_TIMEOUT: Duration = Duration::from_millis(300);

/// A voter waits one tick between suspecting the leader and starting an election, so that the others suspect it too.
const ELECTION_DELAY: Duration = PROBE_INTERVAL;

/// Delay between the elections that different voters start, so that they do not split the votes.
const ELECTION_STAGGER: Duration = Duration::from_millis(150);

/// The interval between two elections started by the same voter. Each needs a pre-vote round and a vote round.
const ELECTION_INTERVAL: Duration = Duration::from_millis(100);

pub(super) async fn run(node: Weak<RaftNode>) {
    let Some((id, mut revisions)) = node.upgrade().map(|node| (node.id, node.view.revisions())) else { return };
    let mut detector = FailureDetector {
        observer: Observer::new(id),
        activity: Activity::default(),
        up: Arc::default(),
        leader: None,
        is_idle: false,
        last_report: None,
        suspected_leader: None,
        last_election: None,
        tasks: FuturesUnordered::new(),
        declaring: BTreeSet::new(),
    };
    let mut next_tick = now();
    // While the observer rests: the uptime at which it is to wake.
    let mut rests_until = None;
    loop {
        let outcome = tokio::select! {
            biased;
            Some(outcome) = detector.tasks.next() => Some(outcome),
            () = sleep_until(next_tick) => None,
            Ok(()) = revisions.changed(), if rests_until.is_some() => None,
        };
        let Some(node) = node.upgrade() else { return };
        match outcome {
            Some(Outcome::Responded(from)) => detector.observer.handle_response(node.uptime(), from),
            Some(Outcome::Declared(dead, epoch)) => drop(detector.declaring.remove(&(dead, epoch))),
            Some(Outcome::Done) => {}
            None => {
                if let Some(planned) = rests_until.take() {
                    detector.observer.end_rest(node.uptime(), planned);
                }
                revisions.mark_unchanged();
                next_tick = now() + PROBE_INTERVAL;
                detector.tick(&node);
            }
        }
        if detector.is_idle && rests_until.is_none() && detector.observer.may_rest(node.uptime()) {
            next_tick = node.next_tick(REST_INTERVAL);
            rests_until = Some(node.uptime() + next_tick.saturating_duration_since(now()));
        }
    }
}

/// How a probe, a report, a declaration or an election has ended.
enum Outcome {
    Responded(NodeId),
    /// The attempt to declare this epoch of a node down is over.
    Declared(NodeId, u64),
    Done,
}

struct FailureDetector {
    observer: Observer,
    activity: Activity,
    /// The nodes that were up, and the observed leader, when the observer last chose its nodes.
    up: Arc<Epochs>,
    leader: Option<NodeId>,
    /// Whether the cluster was idle, with no node suspected, at the last tick.
    is_idle: bool,
    /// When this node last sent a report to the voters.
    last_report: Option<Instant>,
    /// The leader that is suspected, and since when.
    suspected_leader: Option<(NodeId, Instant)>,
    last_election: Option<Instant>,
    tasks: FuturesUnordered<BoxFuture<'static, Outcome>>,
    /// Nodes that are being declared down, with their epochs.
    declaring: BTreeSet<(NodeId, u64)>,
}

impl FailureDetector {
    fn tick(&mut self, node: &Arc<RaftNode>) {
        let (state, uptime) = (node.read_state(), node.uptime());
        let (up, leader) = (state.up_nodes(), node.observed_leader());
        if !Arc::ptr_eq(up, &self.up) || leader != self.leader {
            (self.up, self.leader) = (Arc::clone(up), leader);
            self.observer.choose_nodes(uptime, up, leader);
            node.observer_reports.lock().retain_observers(up);
        }
        if let Some(late) = self.observer.handle_tick(uptime) {
            tracing::info!(?late, "this process was suspended and checks whether it was declared down");
            if !node.catching_up.swap(true, Ordering::SeqCst) {
                self.start(catch_up(Arc::clone(node)));
            }
        }
        let observed: Vec<NodeId> = self.observer.observed().collect();
        for target in observed {
            self.probe(node, target);
        }
        let suspects = self.observer.suspects(uptime);
        self.report(node, &suspects);
        let failed = node.observer_reports.lock().failed_nodes(uptime, up);
        self.act(node, &failed);
        self.is_idle = self.activity.is_idle(&state) && !node.observer_reports.lock().has_suspicions(uptime);
    }

    fn start(&self, task: impl Future<Output = Outcome> + Send + 'static) {
        self.tasks.push(task.boxed());
    }

    fn probe(&mut self, node: &Arc<RaftNode>, target: NodeId) {
        let round_trip = node.network.round_trip(target);
        round_trip.into_iter().for_each(|time| self.observer.set_round_trip(target, time));
        let (node, timeout) = (Arc::clone(node), PROBE_TIMEOUT + round_trip.unwrap_or_default());
        self.start(async move {
            if node.probe(target, timeout).await { Outcome::Responded(target) } else { Outcome::Done }
        });
    }

    /// Reports to the voters, including this node: on every tick while there are suspicions, otherwise every
    /// [`REPORT_INTERVAL`].
    fn report(&mut self, node: &Arc<RaftNode>, suspects: &Epochs) {
        node.observer_reports.lock().handle_report(node.uptime(), node.id, suspects.clone());
        // An idle observer reports after every second rest.
        let interval = if self.is_idle { REST_INTERVAL + REPORT_INTERVAL } else { REPORT_INTERVAL };
        if suspects.is_empty() && self.last_report.is_some_and(|at| at.elapsed() < interval) {
            return;
        }
        self.last_report = Some(now());
        if suspects.is_empty() && node.reports_progress() {
            return;
        }
        let clock = (node.read_state().cluster_version() >= 2).then(|| node.clock.now());
        let report = ObserverReport { suspects: suspects.clone(), clock };
        let Ok(request) = encode_request(Kind::Suspects, &report) else { return };
        for voter in node.voters().into_iter().filter(|voter| *voter != node.id && !suspects.contains_key(voter)) {
            let (node, request) = (Arc::clone(node), request.clone());
            self.start(async move {
                match node.call(voter, request, REPORT_TIMEOUT).await {
                    // Members running format version 1 don't include their time in the reply.
                    Ok(reply) => decode_reply(&reply).into_iter().for_each(|time| node.record_clock(voter, time)),
                    Err(error) => tracing::debug!(%voter, %error, "a report could not be sent"),
                }
                Outcome::Done
            });
        }
    }

    /// Acts on failed nodes: the leader declares them down, and voters replace a silent leader.
    fn act(&mut self, node: &Arc<RaftNode>, failed: &Epochs) {
        if node.with_metrics(|metrics| metrics.state.is_leader()) {
            for (dead, epoch) in failed.iter().map(|(dead, epoch)| (*dead, *epoch)) {
                if self.declaring.insert((dead, epoch)) {
                    tracing::warn!(node = %dead, epoch, "a node's observers agree that it is gone; it is declared down");
                    self.start(declare_down(Arc::clone(node), dead, epoch));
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
        let now = now();
        let since = match self.suspected_leader.filter(|(of, _)| *of == leader) {
            Some((_, since)) => since,
            None => {
                tracing::warn!(%leader, "the leader does not respond; this voter is ready to elect another");
                self.start(node.release_lease(leader));
                now
            }
        };
        self.suspected_leader = Some((leader, since));
        let Some(rank) = node.election_rank(leader, failed) else { return };
        // An election takes two round trips. Between distant voters, openraft's own timer may start one sooner.
        let round_trip = node.longest_round_trip();
        let due = since.elapsed() >= ELECTION_DELAY + (ELECTION_STAGGER + 2 * round_trip).saturating_mul(rank);
        if due && self.last_election.is_none_or(|at| at.elapsed() >= ELECTION_INTERVAL + round_trip) {
            self.last_election = Some(now);
            let node = Arc::clone(node);
            self.start(async move {
                // The election uses pre-votes, so nothing changes while most voters can reach the leader.
                if let Err(error) = node.raft.trigger().elect(true).await {
                    tracing::debug!(%error, "this node could not start an election");
                }
                Outcome::Done
            });
        }
    }
}

/// After this process was suspended, reads the current state through a quorum. If the state shows that the node was
/// declared down in the meantime, it registers again.
async fn catch_up(node: Arc<RaftNode>) -> Outcome {
    while node.read_linearizable().await.is_err() {}
    node.catching_up.store(false, Ordering::SeqCst);
    if node.epoch() != 0 && node.must_register() {
        tracing::warn!(node = %node.id, epoch = node.epoch(), "this process was declared down while it was suspended");
    }
    Outcome::Done
}

async fn declare_down(node: Arc<RaftNode>, dead: NodeId, epoch: u64) -> Outcome {
    if let Err(error) = node.propose(None, Command::NodeDown { node: dead, epoch }).await {
        tracing::debug!(node = %dead, %error, "a node could not be declared down");
    }
    Outcome::Declared(dead, epoch)
}

impl RaftNode {
    /// Handles an observer's report.
    pub(super) fn handle_report(&self, from: NodeId, suspects: Epochs) {
        self.observer_reports.lock().handle_report(self.uptime(), from, suspects);
    }

    /// Whether an observer with a recent report gets responses from `node`.
    pub(super) fn is_reported_alive(&self, node: NodeId, state: &State) -> bool {
        self.observer_reports.lock().is_reported_alive(self.uptime(), node, state.up_nodes())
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
    fn release_lease(self: &Arc<Self>, leader: NodeId) -> impl Future<Output = Outcome> + Send + use<> {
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
            Outcome::Done
        }
    }

    /// Whether the leader has responded again since this voter released its lease. openraft doesn't renew the lease
    /// until the next election, so this node enforces the lease itself by refusing to vote for other candidates.
    pub(super) fn has_renewed_lease(&self) -> bool {
        let Some((vote, false)) = *self.released_lease.lock() else { return false };
        let lease = self.last_leader_message.lock().is_some_and(|at| at.elapsed() < ELECTION_MAX);
        lease && self.with_metrics(|metrics| metrics.vote) == vote
    }

    /// This voter's place in the staggered election order, counting only voters that are up and have disk space; `None`
    /// if this node is not one of them.
    fn election_rank(&self, leader: NodeId, dead: &Epochs) -> Option<u32> {
        let (voters, state) = (self.voters(), self.read_state());
        let has_space = |voter: &&NodeId| {
            let own = (**voter == self.id).then(|| self.space.status());
            own.or_else(|| Some(state.node(**voter)?.disk)).unwrap_or_default().has_space()
        };
        let is_down = |voter: NodeId| state.node(voter).is_some_and(|node| node.status == NodeStatus::Down);
        let is_gone = |voter: NodeId| dead.contains_key(&voter) || (voter != self.id && is_down(voter));
        let alive = voters.iter().filter(|voter| **voter != leader && !is_gone(**voter)).filter(has_space);
        let mut alive: Vec<&NodeId> = alive.collect();
        alive.sort_by_key(|voter| state.node(**voter).is_some_and(|node| node.health.on_probation));
        let rank = alive.into_iter().position(|voter| *voter == self.id)?;
        u32::try_from(rank).ok()
    }
}
