//! The failure detector. It decides which node observes which, when an observer suspects a node, and when enough
//! observers agree that the node is down. It has no I/O: callers pass in their uptime and the responses to probes.
//!
//! ```text
//! each node:   Observer ── probes, every 50 ms ──► the nodes it observes
//!                 │ suspicions            └─ the leader does not respond ──► each voter: ready to elect another
//!                 ▼
//! each voter:  ObserverReports ── two observers agree ──► the leader declares the node down
//! ```
//!
//! While an observer is suspended, its timeouts don't run, and after a long pause it withdraws its suspicions. When
//! many nodes stop responding simultaneously, none is declared down for a while. In both cases the fault is more likely
//! to be local.
//!
//! Timeouts grow by the round trip to the observed node. In an idle cluster, an observer rests for up to a second each
//! time that all of its nodes have responded.
//!
//! Declaring a node down ends its sessions, whereas replacing a leader costs nothing. The timeout for a leader is
//! therefore shorter. As in any election, a majority of the voters must agree to replace it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plenary_directory::model::NodeId;
use plenary_directory::placement::mix;

/// Interval between two probes of a node.
pub(crate) const PROBE_INTERVAL: Duration = Duration::from_millis(50);

/// A tick gap above this limit means that the observer was suspended, so missing responses may be its own fault.
pub(crate) const MAX_TICK_GAP: Duration = PROBE_INTERVAL.saturating_add(Duration::from_millis(300));

/// A node is suspected after this long without a response (a dozen probes). It can't be much shorter: on two busy
/// cores, a healthy process sometimes stalls for 300 ms. Meetings must fail over within 1.5 s, and this timeout plus
/// [`AGREEMENT_DELAY`] use half of that budget.
pub(crate) const SUSPICION_TIMEOUT: Duration = Duration::from_millis(600);

/// A voter is ready to elect a new leader after this long without a response, which is five probes. The timeout grows
/// if responses are usually slower ([`ResponseIntervals`]), up to [`SUSPICION_TIMEOUT`].
const LEADER_TIMEOUT: Duration = Duration::from_millis(250);

/// The round trip to a node that was never connected. It allows for opening a connection to the most distant node.
const UNKNOWN_ROUND_TRIP: Duration = Duration::from_secs(1);

/// The number of observers per node, if there are enough nodes. Two observers must agree on a failure, so four leave
/// room for two that are themselves down or partitioned.
const OBSERVERS_PER_NODE: usize = 4;

/// The number of observers that must agree on a failure, provided that the node has that many observers.
const REQUIRED_OBSERVERS: usize = 2;

/// How long observers must agree before a node is declared down. In a mass failure, this gives them time to suspect the
/// other failed nodes too.
const AGREEMENT_DELAY: Duration = Duration::from_millis(100);

/// How long a reported suspicion stays valid, which is a few ticks.
const SUSPICION_TTL: Duration = Duration::from_millis(350);

/// The maximum interval between two reports from an observer, unless the cluster is idle.
pub(crate) const REPORT_INTERVAL: Duration = Duration::from_millis(500);

/// The interval of probes in an idle cluster.
pub(crate) const REST_INTERVAL: Duration = Duration::from_secs(1);

/// How long a report counts as evidence that a node is alive.
const ALIVE_TTL: Duration = Duration::from_millis(2100);

/// How long to wait before declaring any node down if more than [`max_simultaneous_failures`] nodes are suspected. By
/// then a short local fault is ruled out, and committing the change requires a quorum anyway.
const MASS_FAILURE_DELAY: Duration = Duration::from_secs(5);

const _: () = assert!(ALIVE_TTL.as_millis() > 2 * REST_INTERVAL.as_millis());

/// Nodes by id, each with its epoch.
pub(crate) type Epochs = BTreeMap<NodeId, u64>;

/// How many of `nodes` may be declared down simultaneously: a third, rounded up. In a cluster of five, this allows for
/// two nodes that share a rack; with three down there would be no quorum.
pub(crate) const fn max_simultaneous_failures(nodes: usize) -> usize {
    nodes.div_ceil(3)
}

/// Whether `observer` observes `node`. The observers are those with the highest rendezvous weights, so that few of them
/// change when a node joins or leaves. For most pairs, this looks at only a few other nodes.
fn observes(observer: NodeId, node: NodeId, up: &Epochs) -> bool {
    let seed = mix(node.number());
    let weight = |other: NodeId| (mix(seed ^ other.number()), other);
    let own = weight(observer);
    let mut heavier = up.keys().filter(|other| **other != node && weight(**other) > own);
    observer != node && up.contains_key(&observer) && heavier.nth(OBSERVERS_PER_NODE - 1).is_none()
}

/// One node's view of the nodes it observes.
#[derive(Debug)]
pub(crate) struct Observer {
    me: NodeId,
    observed: BTreeMap<NodeId, ObservedNode>,
    last_tick: Option<Duration>,
}

#[derive(Debug)]
struct ObservedNode {
    epoch: u64,
    /// The time of the last response, shifted forward to exclude any time that this process spent suspended.
    last_response: Duration,
    /// Whether the node has responded since this observer last rested.
    has_responded: bool,
    round_trip: Duration,
    intervals: ResponseIntervals,
}

/// The time between two responses: its mean and mean deviation, smoothed as TCP smooths its round-trip time (RFC 6298
/// §2).
#[derive(Debug)]
struct ResponseIntervals {
    mean: Duration,
    deviation: Duration,
}

impl ObservedNode {
    const fn new(epoch: u64, now: Duration) -> Self {
        Self {
            epoch,
            last_response: now,
            has_responded: false,
            round_trip: UNKNOWN_ROUND_TRIP,
            intervals: ResponseIntervals { mean: PROBE_INTERVAL, deviation: Duration::ZERO },
        }
    }

    /// How long the node has been silent. The first response, and the first after a loss, can take a round trip longer.
    const fn silence(&self, now: Duration) -> Duration {
        now.saturating_sub(self.last_response).saturating_sub(self.round_trip)
    }
}

impl ResponseIntervals {
    fn add(&mut self, gap: Duration) {
        self.deviation = (self.deviation * 3 + gap.abs_diff(self.mean)) / 4;
        self.mean = (self.mean * 7 + gap) / 8;
    }

    /// The longest interval that counts as normal: it allows for one lost response and one late response.
    fn upper_bound(&self) -> Duration {
        self.mean * 2 + self.deviation * 4
    }
}

impl Observer {
    pub(crate) const fn new(me: NodeId) -> Self {
        Self { me, observed: BTreeMap::new(), last_tick: None }
    }

    /// Chooses which of the nodes that are up to observe, including an `additional` one. Call this when either changes.
    pub(crate) fn choose_nodes(&mut self, now: Duration, up: &Epochs, additional: Option<NodeId>) {
        self.observed.retain(|node, _| up.contains_key(node));
        for (node, epoch) in up.iter().filter(|(node, _)| **node != self.me) {
            if additional != Some(*node) && !observes(self.me, *node, up) {
                self.observed.remove(node);
                continue;
            }
            // The timeout starts afresh for a node that has restarted.
            let observed = self.observed.entry(*node).or_insert_with(|| ObservedNode::new(*epoch, now));
            if observed.epoch != *epoch {
                *observed = ObservedNode { round_trip: observed.round_trip, ..ObservedNode::new(*epoch, now) };
            }
        }
    }

    /// Begins a tick. The caller then probes [`Observer::observed`]. Returns the time since the previous tick if that was
    /// unusually long.
    pub(crate) fn handle_tick(&mut self, now: Duration) -> Option<Duration> {
        let since = now.saturating_sub(self.last_tick.replace(now)?);
        let suspended = since > MAX_TICK_GAP;
        let paused = if suspended { now } else { since.saturating_sub(PROBE_INTERVAL) };
        self.observed
            .values_mut()
            .for_each(|observed| observed.last_response = now.min(observed.last_response + paused));
        suspended.then_some(since)
    }

    /// Records a response.
    pub(crate) fn handle_response(&mut self, now: Duration, node: NodeId) {
        if let Some(observed) = self.observed.get_mut(&node) {
            observed.intervals.add(now.saturating_sub(observed.last_response));
            observed.last_response = observed.last_response.max(now);
            observed.has_responded = true;
        }
    }

    /// Records the measured round trip to a node.
    pub(crate) fn set_round_trip(&mut self, node: NodeId, round_trip: Duration) {
        if let Some(observed) = self.observed.get_mut(&node) {
            observed.round_trip = round_trip;
        }
    }

    /// Whether every observed node has responded to a recent probe, and since the last rest.
    pub(crate) fn may_rest(&self, now: Duration) -> bool {
        self.observed.values().all(|observed| observed.has_responded && observed.silence(now) < PROBE_INTERVAL)
    }

    /// Ends a rest that was to last until `planned`. Any time beyond that counts as a suspension.
    pub(crate) fn end_rest(&mut self, now: Duration, planned: Duration) {
        self.last_tick = Some(now.min(planned).saturating_sub(PROBE_INTERVAL));
        for observed in self.observed.values_mut() {
            (observed.last_response, observed.has_responded) = (now, false);
        }
    }

    /// Whether this node observes the leader, and the leader has been silent long enough to be replaced.
    pub(crate) fn suspects_leader(&self, now: Duration, leader: NodeId) -> bool {
        self.observed.get(&leader).is_some_and(|observed| {
            let timeout = LEADER_TIMEOUT.max(observed.intervals.upper_bound()).min(SUSPICION_TIMEOUT);
            observed.silence(now) > timeout
        })
    }

    /// The nodes to probe.
    pub(crate) fn observed(&self) -> impl Iterator<Item = NodeId> {
        self.observed.keys().copied()
    }

    /// The nodes that have not responded for too long, with their epochs.
    pub(crate) fn suspects(&self, now: Duration) -> Epochs {
        let silent = |observed: &ObservedNode| observed.silence(now) > SUSPICION_TIMEOUT;
        self.observed
            .iter()
            .filter(|(_, observed)| silent(observed))
            .map(|(node, observed)| (*node, observed.epoch))
            .collect()
    }
}

/// The latest reports of all observers.
#[derive(Debug, Default)]
pub(crate) struct ObserverReports {
    reports: BTreeMap<NodeId, Report>,
    /// The observers whose report has suspects.
    suspecting: BTreeSet<NodeId>,
    /// The nodes that enough observers suspect, each with its epoch and the time when the observers first agreed.
    agreed: BTreeMap<NodeId, (u64, Duration)>,
    /// When the current mass failure began, that is, when too many nodes first became suspected simultaneously.
    mass_failure: Option<Duration>,
}

#[derive(Debug)]
struct Report {
    at: Duration,
    suspects: Epochs,
}

impl Report {
    fn is_fresh(&self, now: Duration) -> bool {
        now.saturating_sub(self.at) <= SUSPICION_TTL
    }
}

impl ObserverReports {
    /// Whether any observer currently suspects a node.
    pub(crate) fn has_suspicions(&self, now: Duration) -> bool {
        self.suspicions(now).next().is_some()
    }

    /// The fresh reports that have suspects, by observer.
    fn suspicions(&self, now: Duration) -> impl Iterator<Item = (&NodeId, &Report)> {
        let reports = self.suspecting.iter().filter_map(|from| self.reports.get_key_value(from));
        reports.filter(move |(_, report)| report.is_fresh(now))
    }

    /// Forgets the reports of nodes that are not up.
    pub(crate) fn retain_observers(&mut self, up: &Epochs) {
        self.reports.retain(|from, _| up.contains_key(from));
        self.suspecting.retain(|from| up.contains_key(from));
    }

    /// Replaces the observer's previous report.
    pub(crate) fn handle_report(&mut self, now: Duration, from: NodeId, suspects: Epochs) {
        if suspects.is_empty() {
            self.suspecting.remove(&from);
        } else {
            self.suspecting.insert(from);
        }
        self.reports.insert(from, Report { at: now, suspects });
    }

    /// Records that an observer was running at `at`. It reports suspicions separately, so a fresh report stays.
    pub(crate) fn handle_sign_of_life(&mut self, at: Duration, from: NodeId) {
        if !self.reports.get(&from).is_some_and(|report| report.is_fresh(at)) {
            self.handle_report(at, from, Epochs::new());
        }
    }

    /// The nodes in `up` that their observers consider down.
    pub(crate) fn failed_nodes(&mut self, now: Duration, up: &Epochs) -> Epochs {
        let mut suspected: BTreeMap<(NodeId, u64), usize> = BTreeMap::new();
        for (from, report) in self.suspicions(now) {
            for (node, epoch) in &report.suspects {
                if up.get(node) == Some(epoch) && observes(*from, *node, up) {
                    *suspected.entry((*node, *epoch)).or_default() += 1;
                }
            }
        }
        let required = REQUIRED_OBSERVERS.min(up.len().saturating_sub(1));
        let mut agreed = BTreeMap::new();
        for ((node, epoch), _) in suspected.iter().filter(|(_, observers)| **observers >= required) {
            let before = self.agreed.get(node).filter(|(of, _)| of == epoch);
            agreed.insert(*node, (*epoch, before.map_or(now, |(_, since)| *since)));
        }
        let suspected = suspected.len();
        self.agreed = agreed;
        self.mass_failure = (suspected > max_simultaneous_failures(up.len())).then(|| self.mass_failure.unwrap_or(now));
        if self.mass_failure.is_some_and(|since| now.saturating_sub(since) < MASS_FAILURE_DELAY) {
            return Epochs::new();
        }
        let settled = self.agreed.iter().filter(|(_, (_, since))| now.saturating_sub(*since) >= AGREEMENT_DELAY);
        settled.map(|(node, (epoch, _))| (*node, *epoch)).collect()
    }

    /// Whether any observer of `node` has reported recently without suspecting it.
    pub(crate) fn is_reported_alive(&self, now: Duration, node: NodeId, up: &Epochs) -> bool {
        self.reports.iter().any(|(from, report)| {
            let recent = now.saturating_sub(report.at) <= ALIVE_TTL;
            recent && !report.suspects.contains_key(&node) && observes(*from, node, up)
        })
    }
}

#[cfg(test)]
mod tests;
