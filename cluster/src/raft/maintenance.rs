//! Periodic maintenance. The leader maintains the membership and declares failed nodes down; each member writes its
//! snapshots.
//!
//! Each tick compares the actual state with the desired one and takes at most one step, so a change of leader loses no
//! work. Only the leader changes the cluster.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use openraft::Instant as _;
use plenary_directory::directory::Directory;
use plenary_directory::model::{NodeId, NodeStatus, Timestamp};
use plenary_directory::state::{
    BATCH_MAX, BreakoutCommand, Command, DesertedMeetings, FileCommand, OUTCOMES_CAP, PollCommand, State,
    UNSENT_FILES_KEPT_MS,
};

use super::compaction::Compaction;
use super::disks::DiskTimers;
use super::idle::{Activity, IDLE_INTERVAL};
use super::node::RaftNode;
use crate::health::failure_detector::Epochs;
use crate::runtime::{Instant, now, sleep_until};

/// Interval between two ticks.
const TICK_INTERVAL: Duration = Duration::from_millis(250);

/// A tick gap above this limit means that this process was suspended, and may itself have missed acknowledgements.
const MAX_TICK_GAP: Duration = Duration::from_millis(550);

/// Reviewing acknowledgements and membership visits all nodes, so unless one changes, it skips a tick for this many of
/// them. The observers detect failures regardless.
const NODES_PER_SKIPPED_TICK: usize = 100;

/// A participant who has not reconnected for this long counts as having left.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(30);

/// The maximum number of lost sessions that are closed per tick: 4,096 a second, which leaves time for other writes.
const MAX_ABANDONED_PER_TICK: usize = 1024;

/// The maximum number of log entries for one kind of timeout per tick. They are proposed concurrently.
const MAX_TIMEOUTS_PER_TICK: usize = 256;

// Other proposals of the leader must still be retryable.
const _: () = assert!(4 * MAX_TIMEOUTS_PER_TICK <= OUTCOMES_CAP as usize);

/// How long a participant has to connect after joining. This equals the lifetime of the token that a join returns.
const JOIN_TIMEOUT_MS: i64 = 10 * 60_000;

pub(super) async fn run(node: Weak<RaftNode>) {
    let mut liveness = Liveness::default();
    let (mut next, mut activity) = (now(), Activity::default());
    loop {
        sleep_until(next).await;
        next = now() + TICK_INTERVAL;
        let Some(node) = node.upgrade() else { return };
        let is_idle = activity.is_idle(&node.read_state()) && node.status().quorum;
        // openraft's timer only starts elections, and contact with the leader is lost before one is due.
        node.raft.runtime_config().tick(!is_idle);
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
    deserted: DesertedMeetings,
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
            liveness.deserted = DesertedMeetings::default();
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
        // Give participants the full timeout after an election, since they couldn't reconnect without a leader.
        if liveness.leads_since.is_some_and(|since| since.elapsed() > RECONNECT_TIMEOUT) {
            let gone = abandoned_participants(&state, self.time());
            let may_batch = gone.len() > 1 && state.cluster_version() >= 4;
            self.propose_timeouts(if may_batch { batches(&gone) } else { gone }).await;
        }
        if let Some(undo) = overdue_joins(&state, self.time()) {
            self.propose_or_log(undo).await;
        }
        self.propose_timeouts(due_successors(&state, self.time())).await;
        self.propose_timeouts(liveness.deserted.due(&state, self.time())).await;
        let close = |meeting| Command::Breakout(BreakoutCommand::CloseDue { meeting });
        let breakouts = state.due_breakouts(self.time()).map(close).collect();
        self.propose_timeouts(breakouts).await;
        if state.has_votes_to_unlink() {
            self.propose_or_log(Command::Poll(PollCommand::UnlinkVotes)).await;
        }
        let time = self.time();
        let before = Timestamp::from_millis(time.millis().saturating_sub(UNSENT_FILES_KEPT_MS));
        if state.has_unsent_files(before) && state.trusts_time(time) {
            self.propose_or_log(Command::File(FileCommand::DeleteUnsent { before })).await;
        }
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

    async fn propose_timeouts(&self, mut commands: Vec<Command>) {
        commands.truncate(MAX_TIMEOUTS_PER_TICK);
        join_all(commands.into_iter().map(|command| self.propose_or_log(command))).await;
    }

    pub(super) async fn propose_or_log(&self, command: Command) {
        if let Err(error) = self.propose(None, command).await {
            tracing::debug!(%error, "a maintenance proposal failed");
        }
    }
}

/// Commands that remove participants who lost their session and did not reconnect.
fn abandoned_participants(state: &State, now: Timestamp) -> Vec<Command> {
    let before = Timestamp::from_millis(now.millis().saturating_sub(millis(RECONNECT_TIMEOUT)));
    let missed = state.disconnected_before(before).take(MAX_ABANDONED_PER_TICK);
    missed
        .filter_map(|participant| {
            let session = participant.lost?.id;
            Some(Command::CloseSession {
                meeting: participant.meeting,
                participant: participant.id,
                session,
                left: true,
            })
        })
        .collect()
}

fn batches(commands: &[Command]) -> Vec<Command> {
    let batch = |chunk: &[Command]| Command::Batch(chunk.iter().map(|command| (command.clone(), None)).collect());
    commands.chunks(BATCH_MAX).map(batch).collect()
}

fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

/// A command that undoes the joins of people who never connected, if there are any.
fn overdue_joins(state: &State, now: Timestamp) -> Option<Command> {
    let before = Timestamp::from_millis(now.millis().saturating_sub(JOIN_TIMEOUT_MS));
    state.awaited_before(before).next().map(|_| Command::UndoJoins { before })
}

/// Commands that promote acting hosts when the host has been away for too long.
fn due_successors(state: &State, now: Timestamp) -> Vec<Command> {
    let due = state.due_successors(now).take(MAX_TIMEOUTS_PER_TICK);
    due.map(|one| Command::PromoteSuccessor { meeting: one.meeting, participant: one.id }).collect()
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::{Device, MeetingId, ParticipantId, Role, RoomId};
    use plenary_directory::state::{NewMeeting, Proposal, ProposalId};
    use uuid::Uuid;

    use super::*;

    #[test]
    fn joins_are_undone_when_their_token_has_expired() {
        let mut state = State::default();
        state.use_newest_cluster_version();
        let (meeting, room) = (MeetingId::from_uuid(Uuid::nil()), RoomId::from_uuid(Uuid::nil()));
        let (tenant, creator) = ("campus".parse().expect("printable"), "ada".parse().expect("printable"));
        let join = Command::JoinMeeting {
            meeting,
            participant: ParticipantId::from_uuid(Uuid::nil()),
            user: None,
            email: None,
            name: "Bob".to_owned(),
            role: Role::Attendee,
            device: Device::default(),
            waits: false,
        };
        let create = Command::CreateMeeting(Arc::new(NewMeeting::new(meeting, room, tenant, creator, "Standup")));
        let minutes = |minutes: i64| Timestamp::from_millis(minutes * 60_000);
        for (sequence, command) in (1..).zip([create, join]) {
            let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence };
            state.apply(sequence, &Proposal { id, time: minutes(5), command, author: None });
        }
        assert_eq!(overdue_joins(&state, minutes(15)), None);
        assert_eq!(overdue_joins(&state, minutes(16)), Some(Command::UndoJoins { before: minutes(6) }));
    }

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
