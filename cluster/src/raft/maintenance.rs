//! Periodic maintenance. The leader maintains the membership and declares failed nodes down; each member writes its
//! snapshots.
//!
//! Each tick compares the actual state with the desired one and takes at most one step, so a change of leader loses no
//! work. Only the leader changes the cluster.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use openraft::Instant as _;
use plenary_directory::directory::Directory;
use plenary_directory::model::{NodeId, NodeStatus};
use plenary_directory::state::{Command, State};

use super::compaction::Compaction;
use super::disks::DiskTimers;
use super::idle::{Activity, IDLE_INTERVAL};
use super::node::RaftNode;
use super::timers::Timers;
use crate::health::failure_detector::Epochs;
use crate::runtime::{Instant, now, sleep_until};

/// Interval between two ticks.
const TICK_INTERVAL: Duration = Duration::from_millis(250);

/// A tick gap above this limit means that this process was suspended, and may itself have missed acknowledgements.
const MAX_TICK_GAP: Duration = Duration::from_millis(550);

/// Reviewing acknowledgements and membership visits all nodes, so unless one changes, it skips a tick for this many of
/// them. The observers detect failures regardless.
const NODES_PER_SKIPPED_TICK: usize = 100;

pub(super) async fn run(node: Weak<RaftNode>) {
    let mut liveness = Liveness::default();
    let (mut next, mut activity) = (now(), Activity::default());
    loop {
        sleep_until(next).await;
        next = now() + TICK_INTERVAL;
        let Some(node) = node.upgrade() else { return };
        let is_idle = activity.is_idle(&node.read_state()) && node.status().quorum;
        node.tick(&mut liveness).await;
        if is_idle {
            next = node.next_tick(IDLE_INTERVAL);
            // The longer pause is no suspension.
            liveness.last_tick = liveness.last_tick.map(|at| at + (IDLE_INTERVAL - TICK_INTERVAL));
        }
    }
}

/// The state kept between ticks: the start times for the timeouts, and the progress of compaction.
#[derive(Debug, Default)]
struct Liveness {
    last_tick: Option<Instant>,
    /// When this node became the leader.
    leads_since: Option<Instant>,
    /// When this node became the leader, or last resumed after a suspension.
    since: Option<Instant>,
    /// The current epoch of each node, and the earliest time at which it could have responded.
    epochs: BTreeMap<NodeId, (u64, Instant)>,
    /// When this leader learned that each node is down.
    down: BTreeMap<NodeId, Instant>,
    /// [`State::up_nodes`] when `epochs` and `down` were last updated.
    up: Arc<Epochs>,
    /// See [`NODES_PER_SKIPPED_TICK`].
    ticks_until_review: usize,
    timers: Timers,
    compaction: Compaction,
    disk: DiskTimers,
}

impl Liveness {
    /// Records a tick. Returns the start of this node's uninterrupted leadership.
    fn record_tick(&mut self, now: Instant, leads: bool) -> Option<Instant> {
        let late = self.last_tick.is_none_or(|last| now.saturating_duration_since(last) > MAX_TICK_GAP);
        self.last_tick = Some(now);
        self.leads_since = leads.then(|| self.leads_since.unwrap_or(now));
        if !leads {
            self.since = None;
        } else if late || self.since.is_none() {
            self.since = Some(now);
        }
        self.since
    }

    /// Records the epochs of the nodes in the state. If a node keeps registering but never responds, its new epochs
    /// don't restart the timeout.
    fn record_epochs(&mut self, now: Instant, state: &State, silence: impl Fn(NodeId) -> Option<Duration>) {
        for node in state.nodes() {
            let (epoch, since) = self.epochs.entry(node.id).or_insert((node.epoch, now));
            if *epoch != node.epoch {
                *epoch = node.epoch;
                if silence(node.id).is_some_and(|silence| silence < now.saturating_duration_since(*since)) {
                    *since = now;
                }
            }
        }
    }

    /// Records which nodes are down in the state. The timers restart after an election or a suspension.
    fn record_down(&mut self, now: Instant, state: &State) {
        let Some(since) = self.since else { return self.down.clear() };
        let is_down = |id: &NodeId| state.node(*id).is_some_and(|node| node.status == NodeStatus::Down);
        self.down.retain(|id, _| is_down(id));
        for node in state.nodes().filter(|node| node.status == NodeStatus::Down) {
            let started = self.down.entry(node.id).or_insert(now);
            *started = (*started).max(since);
        }
    }

    /// How long a node has been known to be down.
    fn down_for(&self, id: NodeId) -> Option<Duration> {
        self.down.get(&id).map(Instant::elapsed)
    }

    /// The earliest time at which a node could have responded in its current epoch.
    fn reachable_since(&self, id: NodeId) -> Option<Instant> {
        let (since, (_, started)) = (self.since?, self.epochs.get(&id)?);
        Some(since.max(*started))
    }
}

impl RaftNode {
    async fn tick(&self, liveness: &mut Liveness) {
        self.measure_distances();
        self.compact(&mut liveness.compaction).await;
        let metrics = self.with_metrics(Clone::clone);
        let at = now();
        let state = self.read_state();
        let since = liveness.since;
        let leads = liveness.record_tick(at, metrics.state.is_leader()).is_some();
        if !Arc::ptr_eq(&liveness.up, state.up_nodes()) || since != liveness.since {
            liveness.up = Arc::clone(state.up_nodes());
            liveness.record_epochs(at, &state, |id| self.silence(id, &metrics));
            liveness.record_down(at, &state);
            liveness.ticks_until_review = 0;
        }
        self.check_clocks(&state, leads).await;
        let hands_over = self.act_on_disk(&mut liveness.disk, &state).await;
        if !leads || hands_over {
            liveness.timers = Timers::default();
            return;
        }
        if state.is_removed(self.id) {
            // Hand over leadership, so that the next leader can remove this node from the membership.
            let transfer = self.offer_leadership(None).await;
            tracing::info!(?transfer, "this node was removed and transfers leadership");
        }
        let reviews_nodes = liveness.ticks_until_review == 0;
        if reviews_nodes {
            liveness.ticks_until_review = state.node_count() / NODES_PER_SKIPPED_TICK;
            for down in self.unresponsive_nodes(&metrics, &state, |id| liveness.reachable_since(id)) {
                tracing::warn!(?down, "a node no longer answers and is declared down");
                self.propose_or_log(down).await;
            }
        } else {
            liveness.ticks_until_review -= 1;
        }
        let led_for = liveness.leads_since.map_or(Duration::ZERO, |since| since.elapsed());
        self.propose_due(&mut liveness.timers, &state, led_for).await;
        let version = state.supported_version();
        if version > state.cluster_version() {
            tracing::info!(version, "every node supports this cluster version; it is raised");
            self.propose_or_log(Command::SetClusterVersion { version }).await;
        }
        if reviews_nodes {
            self.update_membership(&metrics, &state, |id| liveness.down_for(id)).await;
        }
        // Reset the tick time, so that the wait above does not count as silence of the other members.
        liveness.last_tick = Some(now());
    }

    pub(super) async fn propose_or_log(&self, command: Command) {
        if let Err(error) = self.propose(None, command).await {
            tracing::debug!(%error, "a maintenance proposal failed");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suspended_leader_restarts_its_timeouts() {
        let mut liveness = Liveness::default();
        let start = now();
        assert_eq!(liveness.record_tick(start, true), Some(start));
        assert_eq!(liveness.record_tick(start + TICK_INTERVAL, true), Some(start));
        let woken = start + Duration::from_secs(9);
        assert_eq!(liveness.record_tick(woken, true), Some(woken));
        assert_eq!(liveness.record_tick(woken + TICK_INTERVAL, false), None);
    }
}
