//! Load balancing and admission control.
//!
//! ```text
//! sessions, CPU time of media workers ─► load of this node ──┐
//! joins in progress ─────────────────────────────────────────┼─► Placement: here, on another node, or nowhere
//! reports of the other nodes ────────────────────────────────┘
//! ```
//!
//! A join counts from its first request, before the session exists, because a thousand joins can arrive between two
//! measurements. Load is not stored in the directory, because it changes constantly.

mod affinity;
mod choice;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::model::{MeetingId, Node, NodeId, ParticipantId};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use uuid::Uuid;

pub use self::affinity::PlacementPolicy;
use self::affinity::Turns;
use self::choice::Candidate;
pub use self::choice::LoadLimits;
pub(crate) use self::choice::Placement;

/// A load report expires after this time, and the node's load is then unknown.
const REPORT_LIFETIME: Duration = Duration::from_secs(5);

/// How long a join counts as pending while its session has not opened.
const JOIN_TIME: Duration = Duration::from_secs(10);

/// How long a viewer's join counts as pending. Viewer sessions are not in the directory.
const VIEWER_JOIN_TIME: Duration = Duration::from_secs(3);

/// How often pending joins are compared with the directory.
const PRUNE_INTERVAL: Duration = Duration::from_millis(100);

/// The range of retry delays when all nodes are full, which spreads out the retries.
const RETRY_SECONDS: std::ops::Range<u32> = 5..15;

/// The utilisation of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Load {
    /// Utilisation in parts per million: of the session limit, or of the media workers' CPU time.
    pub used: u32,
    /// The utilisation that one more session adds.
    pub per_session: u32,
}

impl Load {
    /// The value of [`Load::used`] at full capacity.
    pub const FULL: u32 = 1_000_000;

    /// The load in percent.
    #[must_use]
    pub const fn percent(self) -> u32 {
        self.used / (Self::FULL / 100)
    }

    /// The load with more sessions.
    fn plus(self, sessions: u64) -> Self {
        let added = self.per_session.saturating_mul(u32::try_from(sessions).unwrap_or(u32::MAX));
        Self { used: self.used.saturating_add(added), ..self }
    }
}

/// The load of a node, as nodes report it to each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadReport {
    pub node: NodeId,
    pub load: Load,
    /// The age of the measurement in milliseconds.
    pub age_ms: u64,
}

impl LoadReport {
    /// The first cluster version whose nodes report their load.
    pub const SINCE_VERSION: u8 = 2;
}

/// This node's view of the load of all nodes, including pending joins.
#[derive(Debug, Clone)]
pub struct Loads(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    limits: LoadLimits,
    policy: PlacementPolicy,
    turns: Turns,
    known: Mutex<Known>,
    /// The number of refused joins, used to spread out retries.
    refused: AtomicU32,
}

#[derive(Debug, Default)]
struct Known {
    /// The latest load of each node, and when it was measured.
    loads: BTreeMap<NodeId, (Load, Instant)>,
    /// The round-trip time to each connected node.
    round_trips: BTreeMap<NodeId, Duration>,
    joining: BTreeMap<ParticipantId, Joining>,
    /// The number of entries of `joining` for each node.
    joining_on: BTreeMap<NodeId, u32>,
    /// When `joining` was last pruned.
    pruned_at: Option<Instant>,
}

/// A pending join.
#[derive(Debug, Clone, Copy)]
struct Joining {
    meeting: MeetingId,
    /// The node on which the session is expected.
    node: NodeId,
    since: Instant,
}

impl Known {
    fn load_of(&self, node: NodeId, now: Instant) -> Option<Load> {
        let (load, at) = self.loads.get(&node)?;
        (now.saturating_duration_since(*at) < REPORT_LIFETIME).then_some(*load)
    }

    /// Removes pending joins that have completed or timed out.
    fn prune(&mut self, state: &State, this: NodeId, now: Instant) {
        if self.pruned_at.is_some_and(|at| now.saturating_duration_since(at) < PRUNE_INTERVAL) {
            return;
        }
        self.pruned_at = Some(now);
        self.joining.retain(|participant, Joining { meeting, since, .. }| {
            let record = state.participant(*meeting, *participant);
            let session = record.and_then(|record| record.session.as_ref());
            let time = if record.is_some() { JOIN_TIME } else { VIEWER_JOIN_TIME };
            // Keep the entry if the participant's session is still on this node: they are being asked to move.
            session.is_none_or(|session| session.node == this) && now.saturating_duration_since(*since) < time
        });
        self.joining_on.clear();
        for joining in self.joining.values() {
            *self.joining_on.entry(joining.node).or_default() += 1;
        }
    }

    fn remove_join(&mut self, participant: ParticipantId) {
        if let Some(count) = self.joining.remove(&participant).and_then(|old| self.joining_on.get_mut(&old.node)) {
            *count -= 1;
        }
    }

    fn joining(&self, node: NodeId) -> u32 {
        self.joining_on.get(&node).copied().unwrap_or(0)
    }

    /// The estimated load of a node: its last report, plus pending joins. `sessions` can be more recent than the report.
    fn expected(&self, node: NodeId, sessions: usize, now: Instant) -> Option<Load> {
        let Load { used, per_session } = self.load_of(node, now)?;
        let sessions = u32::try_from(sessions).unwrap_or(u32::MAX);
        let used = used.max(per_session.saturating_mul(sessions));
        Some(Load { used, per_session }.plus(self.joining(node).into()))
    }
}

impl Loads {
    /// Starts without any reports, and leaves people where they arrive.
    #[must_use]
    pub fn new(limits: LoadLimits) -> Self {
        Self::with_policy(limits, PlacementPolicy::Arrival)
    }

    /// Starts without any reports.
    #[must_use]
    pub fn with_policy(limits: LoadLimits, policy: PlacementPolicy) -> Self {
        let (turns, known) = Default::default();
        Self(Arc::new(Inner { limits, policy, turns, known, refused: AtomicU32::new(0) }))
    }

    /// The limits of this node.
    #[must_use]
    pub fn limits(&self) -> LoadLimits {
        self.0.limits
    }

    /// Stores a node's report, unless a newer one is known.
    pub fn learn(&self, LoadReport { node, load, age_ms }: LoadReport) {
        let age = Duration::from_millis(age_ms);
        let Some(at) = now().checked_sub(age).filter(|_| age < REPORT_LIFETIME) else { return };
        let mut known = self.0.known.lock();
        if known.loads.get(&node).is_none_or(|(_, before)| *before < at) {
            known.loads.insert(node, (load, at));
        }
    }

    /// Sets the round-trip times to all connected nodes.
    pub fn set_round_trips(&self, times: BTreeMap<NodeId, Duration>) {
        self.0.known.lock().round_trips = times;
    }

    /// The current loads.
    #[must_use]
    pub fn reports(&self) -> Vec<LoadReport> {
        let (now, known) = (now(), self.0.known.lock());
        let report = |(node, (_, at)): (&NodeId, &(Load, Instant))| {
            let age_ms = u64::try_from(now.saturating_duration_since(*at).as_millis()).unwrap_or(u64::MAX);
            Some(LoadReport { node: *node, load: known.load_of(*node, now)?, age_ms })
        };
        known.loads.iter().filter_map(report).collect()
    }

    /// The load of a node, if it is known.
    #[must_use]
    pub fn of(&self, node: NodeId) -> Option<Load> {
        self.0.known.lock().load_of(node, now())
    }

    /// The number of pending joins on this node.
    #[must_use]
    pub fn joining(&self, state: &State, this: NodeId) -> u32 {
        let mut known = self.0.known.lock();
        known.prune(state, this, now());
        known.joining(this)
    }

    /// Whether another node has enough spare capacity to take clients from this one.
    #[must_use]
    pub fn has_room_elsewhere(&self, state: &State, this: NodeId) -> bool {
        self.migration_target(state, this, None).is_some()
    }

    /// Whether a node is known to be refusing new sessions.
    pub(crate) fn is_full(&self, node: NodeId) -> bool {
        self.0.known.lock().expected(node, 0, now()).is_some_and(|load| load.used >= self.0.limits.hard)
    }

    /// Whether a node is known to stay below the soft limit with more people.
    #[must_use]
    pub fn fits(&self, state: &State, node: NodeId, people: u32) -> bool {
        self.expected(state, node).is_some_and(|load| load.plus(people.into()).used < self.0.limits.soft)
    }

    fn expected(&self, state: &State, node: NodeId) -> Option<Load> {
        self.0.known.lock().expected(node, state.sessions_on(node), now())
    }

    /// The best node to move a client of this meeting to, if any has enough spare capacity.
    pub(crate) fn migration_target(&self, state: &State, this: NodeId, meeting: Option<MeetingId>) -> Option<NodeId> {
        self.0.limits.migration_target(&self.candidates(state, this, meeting))
    }

    /// The best node with spare capacity in each zone other than that of this node.
    pub(crate) fn other_zones(&self, state: &State, this: NodeId, meeting: MeetingId) -> Vec<NodeId> {
        let mut zones: BTreeMap<_, Vec<Candidate>> = BTreeMap::new();
        for other in self.candidates(state, this, Some(meeting)).into_iter().filter(|other| !other.is_near) {
            zones.entry(state.node(other.node).map(|node| &node.zone)).or_default().push(other);
        }
        zones.values().filter_map(|nodes| self.0.limits.migration_target(nodes)).collect()
    }

    /// The other nodes whose load is known.
    fn candidates(&self, state: &State, this: NodeId, meeting: Option<MeetingId>) -> Vec<Candidate> {
        let serving = meeting.map(|meeting| state.people_by_node(meeting)).unwrap_or_default();
        let zone = state.node(this).map(|node| &node.zone);
        let (now, mut known) = (now(), self.0.known.lock());
        known.prune(state, this, now);
        let others = state.nodes().filter(|node| node.id != this && node.is_available());
        let candidate = |node: &Node| {
            Some(Candidate {
                node: node.id,
                used: known.expected(node.id, state.sessions_on(node.id), now)?.used,
                is_near: zone == Some(&node.zone),
                serves_meeting: serving.contains_key(&node.id),
                round_trip: known.round_trips.get(&node.id).copied(),
            })
        };
        others.filter_map(candidate).collect()
    }

    /// Records a pending join on a node.
    pub(crate) fn expect(&self, meeting: MeetingId, participant: ParticipantId, node: NodeId) {
        let mut known = self.0.known.lock();
        known.remove_join(participant);
        known.joining.insert(participant, Joining { meeting, node, since: now() });
        *known.joining_on.entry(node).or_default() += 1;
    }

    /// Removes a pending join that has completed or was abandoned.
    pub(crate) fn stop_expecting(&self, participant: ParticipantId) {
        self.0.known.lock().remove_join(participant);
    }

    /// Chooses the node for a new session by load alone. `own` is the load of this node, including pending joins.
    pub(crate) fn place(&self, state: &State, this: NodeId, own: Load, meeting: MeetingId) -> Placement {
        // Most joins are placed without considering other nodes.
        let is_busy = own.used >= self.0.limits.soft;
        let others = if is_busy { self.candidates(state, this, Some(meeting)) } else { Vec::new() };
        let place = self.0.limits.place(own.used, &others);
        if place == Placement::Here
            && state.node(this).is_some_and(|node| !node.disk.has_space() || node.health.on_probation)
        {
            return self.place_elsewhere(state, this, meeting).map_or(place, Placement::Better);
        }
        // Nodes of Plenary 0.1 don't report their load and may have spare capacity. If there is such a node, accept
        // the join here instead of refusing it; the media workers still enforce their own limit.
        let is_silent = |node: &Node| {
            node.id != this && node.is_available() && node.supported_version() < LoadReport::SINCE_VERSION
        };
        if place == Placement::Nowhere && state.nodes().any(is_silent) { Placement::Here } else { place }
    }

    /// The best other node for a new session, if this one is full.
    pub(crate) fn place_elsewhere(&self, state: &State, this: NodeId, meeting: MeetingId) -> Option<NodeId> {
        match self.0.limits.place(u32::MAX, &self.candidates(state, this, Some(meeting))) {
            Placement::Elsewhere(node) => Some(node),
            Placement::Here | Placement::Better(_) | Placement::Nowhere => None,
        }
    }

    /// Reserves capacity on a node for a pending join.
    pub(crate) fn reserve(&self, meeting: MeetingId, node: NodeId) -> Reservation {
        let (loads, id) = (self.clone(), ParticipantId::from_uuid(Uuid::now_v7()));
        loads.expect(meeting, id, node);
        Reservation { loads, id, meeting, node }
    }

    /// The retry delay for a refused join.
    pub(crate) fn retry_after(&self) -> Duration {
        let refused = self.0.refused.fetch_add(1, Ordering::Relaxed);
        Duration::from_secs((RETRY_SECONDS.start + refused % (RETRY_SECONDS.end - RETRY_SECONDS.start)).into())
    }
}

/// Capacity that is reserved for a pending join until this value is dropped.
#[derive(Debug)]
pub(crate) struct Reservation {
    loads: Loads,
    /// A placeholder id, because the participant is not known yet.
    id: ParticipantId,
    meeting: MeetingId,
    node: NodeId,
}

impl Reservation {
    /// Transfers the reservation to a participant until they open their session.
    pub(crate) fn hold_for(self, participant: ParticipantId) {
        self.loads.expect(self.meeting, participant, self.node);
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.loads.stop_expecting(self.id);
    }
}

/// The only place where load balancing reads the clock.
fn now() -> Instant {
    Instant::now()
}
