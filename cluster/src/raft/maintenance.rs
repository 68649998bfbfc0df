//! Periodic maintenance. The leader maintains the membership and declares failed nodes down; each member writes its
//! snapshots.
//!
//! Each tick compares the actual state with the desired one and takes at most one step, so a change of leader loses no
//! work. Only the leader changes the cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::time::Duration;

use openraft::metrics::RaftMetrics;
use openraft::raft::Precondition;
use openraft::{ChangeMembers, Instant as _};
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, NodeId, NodeStatus, Timestamp};
use plenary_directory::state::{
    BreakoutCommand, Command, FileCommand, LiveKitCommand, PersonalRoomCommand, PollCommand, ScheduleCommand, State,
    UNSENT_FILES_KEPT_MS,
};

use super::config::{ENTRIES_KEPT, log_is_large, snapshot_is_due};
use super::disks::DiskTimers;
use super::node::RaftNode;
use super::voters::{self, Availability, Candidate};
use crate::health::failure_detector::max_simultaneous_failures;
use crate::runtime::{Instant, now, sleep_until, timeout};
use crate::types::{LogId, Member, TypeConfig};

/// Interval between two ticks.
const TICK_INTERVAL: Duration = Duration::from_millis(250);

/// A tick gap above this limit means that this process was suspended, and may itself have missed acknowledgements.
const MAX_TICK_GAP: Duration = Duration::from_millis(550);

/// A member is declared down if it has acknowledged nothing for this long and no observer gets a response from it
/// either. The observers ([`super::probe`]) usually detect failures sooner; this timeout covers those that they miss.
const ACK_TIMEOUT: Duration = Duration::from_secs(2);

/// The acknowledgement timeout for a member that still responds to an observer. Such a member is either cut off from
/// the leader alone, or its store is hanging. It serves a stale state, so it is eventually declared down too.
const OBSERVED_ACK_TIMEOUT: Duration = Duration::from_secs(10);

/// A voter that is down for this long is replaced by a learner, if one is ready. This is longer than a process restart
/// or a reconnect takes. The change costs two log entries, and is not undone when the old voter returns.
const VOTER_REPLACEMENT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long to wait for one change of the membership.
const MEMBERSHIP_CHANGE_TIMEOUT: Duration = Duration::from_secs(5);

/// The maximum number of entries by which a learner may lag and still become a voter.
const MAX_LEARNER_LAG: u64 = 256;

/// A participant who has not reconnected for this long counts as having left.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(30);

/// The maximum number of timed-out participants removed per tick, so that other proposals still get through.
const MAX_ABANDONED_PER_TICK: usize = 32;

/// How long a participant has to connect after joining. This equals the lifetime of the token that a join returns.
const JOIN_TIMEOUT_MS: i64 = 10 * 60_000;

pub(super) async fn run(node: Weak<RaftNode>) {
    let mut liveness = Liveness::default();
    let mut next = now();
    loop {
        sleep_until(next).await;
        next = now() + TICK_INTERVAL;
        let Some(node) = node.upgrade() else { return };
        node.tick(&mut liveness).await;
    }
}

/// The state kept between ticks: the start times for the timeouts, and the progress of erasure.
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
    erasure: ErasureProgress,
    disk: DiskTimers,
}

/// Progress in removing the data of erased people from this node's disk.
#[derive(Debug, Clone, Copy, Default)]
struct ErasureProgress {
    /// The [`State::forgot_at`] up to which erasure is complete.
    done: u64,
    /// The [`State::forgot_at`] being erased, and the last log index at its first purge, when a new chunk began.
    closed: Option<(u64, u64)>,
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
        self.write_due_snapshot().await;
        self.remove_erased_data(&mut liveness.erasure).await;
        let metrics = self.with_metrics(Clone::clone);
        let at = now();
        let state = self.read_state();
        liveness.record_epochs(at, &state, |id| silence(id, &metrics));
        let leads = liveness.record_tick(at, metrics.state.is_leader()).is_some();
        self.check_clocks(&state, leads).await;
        liveness.record_down(at, &state);
        let hands_over = self.act_on_disk(&mut liveness.disk, &state).await;
        if !leads || hands_over {
            return;
        }
        if state.is_removed(self.id) {
            // Hand over leadership, so that the next leader can remove this node from the membership.
            let transfer = self.offer_leadership(None).await;
            tracing::info!(?transfer, "this node was removed and transfers leadership");
        }
        for down in unresponsive_members(&metrics, &state, liveness, |id| self.is_reported_alive(id, &state)) {
            tracing::warn!(?down, "a node no longer answers and is declared down");
            self.propose_or_log(down).await;
        }
        // Give participants the full timeout after an election, since they couldn't reconnect without a leader.
        if liveness.leads_since.is_some_and(|since| since.elapsed() > RECONNECT_TIMEOUT) {
            for gone in abandoned_participants(&state, self.time()) {
                self.propose_or_log(gone).await;
            }
        }
        if let Some(undo) = overdue_joins(&state, self.time()) {
            self.propose_or_log(undo).await;
        }
        for due in due_successors(&state, self.time()) {
            self.propose_or_log(due).await;
        }
        let idle: Vec<MeetingId> = state.idle_livekit_rooms(self.time()).take(MAX_ABANDONED_PER_TICK).collect();
        for meeting in idle {
            self.propose_or_log(Command::LiveKit(LiveKitCommand::EndIdleRoom { meeting })).await;
        }
        let abandoned: Vec<MeetingId> = state.abandoned_rehearsals(self.time()).take(MAX_ABANDONED_PER_TICK).collect();
        for meeting in abandoned {
            self.propose_or_log(Command::Schedule(ScheduleCommand::EndAbandoned { meeting })).await;
        }
        let over: Vec<MeetingId> = state.finished_visits(self.time()).take(MAX_ABANDONED_PER_TICK).collect();
        for meeting in over {
            self.propose_or_log(Command::PersonalRoom(PersonalRoomCommand::EndVisit { meeting })).await;
        }
        let due: Vec<MeetingId> = state.due_breakouts(self.time()).collect();
        for meeting in due {
            self.propose_or_log(Command::Breakout(BreakoutCommand::CloseDue { meeting })).await;
        }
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
        self.update_membership(&metrics, &state, liveness).await;
        // Reset the tick time, so that the wait above does not count as silence of the other members.
        liveness.last_tick = Some(now());
    }

    /// Writes a snapshot when one is due, so that the log before it can be purged. Every member does this.
    async fn write_due_snapshot(&self) {
        let index = |id: Option<LogId>| id.map_or(0, |id| id.index());
        let (applied, snapshot) = self.with_metrics(|metrics| (index(metrics.last_applied), index(metrics.snapshot)));
        let entries = applied.saturating_sub(snapshot);
        // On a full disk, no new entries arrive to trigger a snapshot. Write one anyway, since purging frees space.
        let disk_full = entries > ENTRIES_KEPT && self.space.check_full();
        let is_large = entries > 0 && log_is_large(self.snapshots.log_bytes_since(), || self.snapshots.current_bytes());
        if (disk_full || is_large || snapshot_is_due(entries, self.read_state().records()))
            && let Err(error) = self.raft.trigger().snapshot().await
        {
            tracing::debug!(%error, "a snapshot could not be created");
        }
    }

    /// Purges all data written before a person's erasure from the disk, by writing a snapshot and then purging the log
    /// before it. Performs one step per tick.
    async fn remove_erased_data(&self, erasure: &mut ErasureProgress) {
        let forgot_at = self.read_state().forgot_at();
        if forgot_at <= erasure.done {
            return;
        }
        let index = |id: Option<LogId>| id.map_or(0, |id| id.index());
        let (snapshot, purged, last) = self.with_metrics(|metrics| {
            (index(metrics.snapshot), index(metrics.purged), metrics.last_log_index.unwrap_or(0))
        });
        let (forgot_at, wanted) = erasure.closed.unwrap_or((forgot_at, forgot_at));
        let trigger = self.raft.trigger();
        let step = if snapshot < wanted {
            trigger.snapshot().await
        } else if purged < wanted {
            trigger.purge_log(snapshot).await
        } else if erasure.closed.is_none() {
            erasure.closed = Some((forgot_at, last));
            return;
        } else {
            *erasure = ErasureProgress { done: forgot_at, closed: None };
            return;
        };
        if let Err(error) = step {
            tracing::debug!(%error, "the removal of erased data from the disk is delayed");
        }
    }

    pub(super) async fn propose_or_log(&self, command: Command) {
        if let Err(error) = self.propose(None, command).await {
            tracing::debug!(%error, "a maintenance proposal failed");
        }
    }

    /// Takes one step towards the desired membership.
    async fn update_membership(&self, metrics: &RaftMetrics<TypeConfig>, state: &State, liveness: &Liveness) {
        let settled = metrics.membership_config == metrics.committed_membership_config;
        if !settled {
            return;
        }
        let Some(change) = next_membership_change(metrics, state, liveness) else { return };
        tracing::info!(?change, "the membership changes");
        let precondition =
            Precondition::LastMembershipLogId { last_membership_log_id: *metrics.membership_config.log_id() };
        let changed =
            timeout(MEMBERSHIP_CHANGE_TIMEOUT, self.raft.change_membership_if(change, true, [precondition])).await;
        match changed {
            Ok(Ok(_)) => {}
            Ok(Err(error)) => tracing::info!(%error, "the membership did not change"),
            Err(_) => tracing::info!("the membership change timed out"),
        }
    }
}

/// The next change of the membership: add admitted nodes as learners, choose the voters, remove nodes.
fn next_membership_change(
    metrics: &RaftMetrics<TypeConfig>,
    state: &State,
    liveness: &Liveness,
) -> Option<ChangeMembers<NodeId, Member>> {
    let membership = metrics.membership_config.membership();
    if membership.get_joint_config().len() > 1 {
        // The second step of a joint change was lost when its caller or the leader failed. Complete it now.
        return Some(ChangeMembers::AddVoterIds(BTreeSet::new()));
    }
    let newcomers = state.admitted().filter(|(id, _)| membership.get_node(id).is_none());
    let newcomers: BTreeMap<NodeId, Member> =
        newcomers.map(|(id, control)| (id, Member { control: state.control_address(id).unwrap_or(control) })).collect();
    if !newcomers.is_empty() {
        return Some(ChangeMembers::AddNodes(newcomers));
    }
    let voters: BTreeSet<NodeId> = membership.voter_ids().collect();
    let candidates: Vec<Candidate<'_>> = membership
        .nodes()
        .map(|(id, _)| Candidate {
            id: *id,
            zone: state.node(*id).map_or("", |node| node.zone.as_str()),
            votes: voters.contains(id),
            drains: state.node(*id).is_some_and(|node| node.drain.is_some()),
            lacks_space: state.node(*id).is_some_and(|node| !node.disk.has_space()),
            availability: availability(*id, metrics, state, liveness),
        })
        .collect();
    if let Some(wanted) = voters::choose(&candidates, metrics.id).filter(|wanted| *wanted != voters) {
        return Some(ChangeMembers::ReplaceAllVoters(wanted));
    }
    let removed = membership.learner_ids().filter(|id| state.is_removed(*id));
    let removed: BTreeSet<NodeId> = removed.collect();
    (!removed.is_empty()).then_some(ChangeMembers::RemoveNodes(removed))
}

impl RaftNode {
    /// Whether the cluster keeps a quorum without `leaving`, as far as this leader can tell.
    pub(super) fn can_remove(&self, leaving: NodeId) -> bool {
        let (metrics, state) = (self.with_metrics(Clone::clone), self.read_state());
        let membership = metrics.membership_config.membership();
        let voters: BTreeSet<NodeId> = membership.voter_ids().collect();
        // A default `Liveness` is enough, because how long a member has been down does not matter here.
        let liveness = Liveness::default();
        let members: Vec<Candidate<'_>> = membership
            .nodes()
            .map(|(id, _)| Candidate {
                id: *id,
                zone: "",
                votes: voters.contains(id),
                drains: false,
                lacks_space: false,
                availability: availability(*id, &metrics, &state, &liveness),
            })
            .collect();
        voters::can_remove(&members, self.id, leaving)
    }
}

fn availability(id: NodeId, metrics: &RaftMetrics<TypeConfig>, state: &State, liveness: &Liveness) -> Availability {
    if state.is_removed(id) {
        Availability::Removed
    } else if id == metrics.id || is_ready(id, metrics, state) {
        Availability::Ready
    } else if liveness.down_for(id).is_some_and(|time| time > VOTER_REPLACEMENT_TIMEOUT) {
        Availability::Lost
    } else {
        Availability::Waiting
    }
}

/// Whether a member is up, responds, and has almost all of the log.
pub(super) fn is_ready(id: NodeId, metrics: &RaftMetrics<TypeConfig>, state: &State) -> bool {
    let up = state.node(id).is_some_and(|node| node.status == NodeStatus::Up);
    let matched = metrics.replication.as_ref().and_then(|all| all.get(&id)).copied().flatten();
    let near = matched.is_some_and(|matched| matched.index() + MAX_LEARNER_LAG >= metrics.last_log_index.unwrap_or(0));
    let answers = silence(id, metrics).is_some_and(|silence| silence < ACK_TIMEOUT / 2);
    up && near && answers
}

/// The time since a member's last acknowledgement; `None` if this leader has never received one from it.
fn silence(id: NodeId, metrics: &RaftMetrics<TypeConfig>) -> Option<Duration> {
    metrics.heartbeat.as_ref()?.get(&id)?.as_ref().map(|at| at.elapsed())
}

/// Commands that mark as down the members whose failure the observers missed. Such a member is up in the state, but has
/// been silent for too long. Silence from before a restart does not count. If many members are silent simultaneously,
/// the fault is more likely to be local, and none is declared down.
fn unresponsive_members(
    metrics: &RaftMetrics<TypeConfig>,
    state: &State,
    liveness: &Liveness,
    observed: impl Fn(NodeId) -> bool,
) -> Vec<Command> {
    let membership = metrics.membership_config.membership();
    let members = membership.nodes().count();
    let silent: Vec<Command> = membership
        .nodes()
        .filter(|(id, _)| **id != metrics.id)
        .filter(|(id, _)| {
            let reachable = liveness.reachable_since(**id).map_or(Duration::ZERO, |since| since.elapsed());
            let silent = silence(**id, metrics).unwrap_or(Duration::MAX).min(reachable);
            silent > ACK_TIMEOUT && (silent > OBSERVED_ACK_TIMEOUT || !observed(**id))
        })
        .filter_map(|(id, _)| state.node(*id))
        .filter(|node| node.status == NodeStatus::Up)
        .map(|node| Command::NodeDown { node: node.id, epoch: node.epoch })
        .collect();
    if silent.len() <= max_simultaneous_failures(members) { silent } else { Vec::new() }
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
    let due = state.due_successors(now).take(MAX_ABANDONED_PER_TICK);
    due.map(|one| Command::PromoteSuccessor { meeting: one.meeting, participant: one.id }).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use plenary_directory::model::{Device, ParticipantId, Role, RoomId};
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
