//! The leader's view of the other nodes, and its changes to openraft's membership.
//!
//! ```text
//! admitted ─► fed node ([`super::tree`]) ◄──► member that does not vote ◄──► voter ([`super::voters`])
//! ```
//!
//! A node becomes a member while there is space, or when it is chosen as a voter. Surplus members return to the tree.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::metrics::RaftMetrics;
use openraft::raft::Precondition;
use openraft::{ChangeMembers, Instant as _};
use plenary_directory::model::{NodeId, NodeStatus};
use plenary_directory::state::{Command, State};

use super::node::RaftNode;
use super::tree::non_members;
use super::voters::{self, Availability, Candidate};
use crate::health::failure_detector::max_simultaneous_failures;
use crate::runtime::{Instant, timeout};
use crate::types::{Member, TypeConfig};

type Metrics = RaftMetrics<TypeConfig>;
type Change = ChangeMembers<NodeId, Member>;

/// A member is declared down if it has acknowledged nothing for this long and no observer gets a response from it
/// either. The observers ([`super::probe`]) usually detect failures sooner; this timeout covers those that they miss.
const ACK_TIMEOUT: Duration = Duration::from_secs(2);

/// The acknowledgement timeout for a member that still responds to an observer. Such a member is either cut off from
/// the leader alone, or its store is hanging. It serves a stale state, so it is eventually declared down too. The same
/// timeout applies to the reports of fed nodes.
const OBSERVED_ACK_TIMEOUT: Duration = Duration::from_secs(10);

/// A voter that is down for this long is replaced by a learner, if one is ready. This is longer than a process restart
/// or a reconnect takes. The change costs two log entries, and is not undone when the old voter returns.
const VOTER_REPLACEMENT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long to wait for one change of the membership.
const MEMBERSHIP_CHANGE_TIMEOUT: Duration = Duration::from_secs(5);

/// The maximum number of entries by which a learner may lag and still become a voter.
const MAX_LEARNER_LAG: u64 = 256;

/// How many members return to the tree in one change. They get no entries until the leader has invited them.
const MAX_DROPPED: usize = 4;

impl RaftNode {
    /// Takes one step towards the desired membership. `down_for` says how long a node has been known to be down.
    pub(super) async fn update_membership(
        &self,
        metrics: &Metrics,
        state: &State,
        down_for: impl Fn(NodeId) -> Option<Duration>,
    ) {
        let settled = metrics.membership_config == metrics.committed_membership_config;
        if !settled {
            return;
        }
        let Some(change) = self.next_change(metrics, state, down_for) else { return };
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

    /// The next change of the membership: add learners, choose the voters, remove nodes.
    fn next_change(
        &self,
        metrics: &Metrics,
        state: &State,
        down_for: impl Fn(NodeId) -> Option<Duration>,
    ) -> Option<Change> {
        let membership = metrics.membership_config.membership();
        if membership.get_joint_config().len() > 1 {
            // The second step of a joint change was lost when its caller or the leader failed. Complete it now.
            return Some(ChangeMembers::AddVoterIds(BTreeSet::new()));
        }
        let outside = non_members(state, &metrics.membership_config);
        let space = self.tree.max_members(state).saturating_sub(membership.nodes().count());
        let outranking = std::mem::take(&mut *self.tree.outranking.lock());
        if let Some(change) = add(outside.iter().take(space).chain(outside.intersection(&outranking)), state) {
            return Some(change);
        }
        let voters: BTreeSet<NodeId> = membership.voter_ids().collect();
        let all = membership.nodes().map(|(id, _)| id).chain(&outside);
        let candidates: Vec<_> = all.map(|id| self.candidate(*id, metrics, state, down_for(*id))).collect();
        if let Some(wanted) = voters::choose(&candidates, metrics.id).filter(|wanted| *wanted != voters) {
            // A fed node gets its vote only after it has acknowledged the log as a member.
            if wanted.difference(&voters).all(|id| *id == metrics.id || is_ready(*id, metrics, state)) {
                return Some(ChangeMembers::ReplaceAllVoters(wanted));
            }
            return add(wanted.intersection(&outside), state);
        }
        let removed: BTreeSet<NodeId> = membership.non_write_voter_ids().filter(|id| state.is_removed(*id)).collect();
        let leaving = if removed.is_empty() { self.surplus_members(metrics, state) } else { removed };
        leaving.iter().for_each(|id| self.tree.progress.lock().forget(*id));
        (!leaving.is_empty()).then_some(ChangeMembers::RemoveNodes(leaving))
    }

    /// The members that should return to the tree: first those that are not ready, then the newest.
    fn surplus_members(&self, metrics: &Metrics, state: &State) -> BTreeSet<NodeId> {
        let membership = metrics.membership_config.membership();
        let surplus = membership.nodes().count().saturating_sub(self.tree.max_members(state));
        let mut learners: Vec<NodeId> = membership.non_write_voter_ids().filter(|id| *id != metrics.id).collect();
        learners.sort_by_key(|id| (!is_ready(*id, metrics, state), *id));
        learners.into_iter().rev().take(surplus.min(MAX_DROPPED)).collect()
    }

    fn candidate<'s>(&self, id: NodeId, metrics: &Metrics, state: &'s State, down: Option<Duration>) -> Candidate<'s> {
        let (node, votes) = (state.node(id), metrics.membership_config.voter_ids().any(|voter| voter == id));
        // The last report also covers a new member until its first acknowledgement, so that the choice stays the same.
        let keeps_up = !votes
            && node.is_some_and(|node| node.status == NodeStatus::Up)
            && self.tree.progress.lock().recent_lag(id, self.uptime()).is_some_and(|lag| lag <= MAX_LEARNER_LAG);
        let availability = if state.is_removed(id) {
            Availability::Removed
        } else if id == metrics.id || keeps_up || is_ready(id, metrics, state) {
            Availability::Ready
        } else if down.is_some_and(|time| time > VOTER_REPLACEMENT_TIMEOUT) {
            Availability::Lost
        } else {
            Availability::Waiting
        };
        Candidate {
            id,
            zone: node.map_or("", |node| node.zone.as_str()),
            votes,
            drains: node.is_some_and(|node| node.drain.is_some()),
            lacks_space: node.is_some_and(|node| !node.disk.has_space()),
            availability,
        }
    }

    /// Whether the cluster keeps a quorum without `leaving`, as far as this leader can tell.
    pub(super) fn can_remove(&self, leaving: NodeId) -> bool {
        let (metrics, state) = (self.with_metrics(Clone::clone), self.read_state());
        let voters = metrics.membership_config.voter_ids().map(|id| self.candidate(id, &metrics, &state, None));
        voters::can_remove(&voters.collect::<Vec<_>>(), self.id, leaving)
    }

    /// The time since a node's last acknowledgement or report; `None` if this leader has never received one from it.
    pub(super) fn silence(&self, id: NodeId, metrics: &Metrics) -> Option<Duration> {
        let reported = self.tree.progress.lock().silence(id, self.uptime());
        since_acknowledgement(id, metrics).into_iter().chain(reported).min()
    }

    /// Commands that mark as down the nodes whose failure the observers missed. Such a node is up in the state, but has
    /// been silent for too long. Silence from before `reachable_since` does not count. If many nodes are silent
    /// simultaneously, the fault is more likely to be local, and none is declared down.
    pub(super) fn unresponsive_nodes(
        &self,
        metrics: &Metrics,
        state: &State,
        reachable_since: impl Fn(NodeId) -> Option<Instant>,
    ) -> Vec<Command> {
        let fed = self.fed_nodes(state, &metrics.membership_config);
        let mut silences = self.tree.progress.lock().overdue(&fed, state, self.uptime());
        let members = metrics.membership_config.nodes().map(|(id, _)| *id).filter(|id| *id != metrics.id);
        silences.extend(members.map(|id| (id, self.silence(id, metrics).unwrap_or(Duration::MAX))));
        let (mut commands, mut late) = (Vec::new(), 0);
        for (id, silence) in silences {
            let silence = silence.min(reachable_since(id).map_or(Duration::ZERO, |since| since.elapsed()));
            let node = state.node(id).filter(|node| silence > ACK_TIMEOUT && node.status == NodeStatus::Up);
            let Some(node) = node else { continue };
            if fed.contains(&id) && silence <= OBSERVED_ACK_TIMEOUT {
                late += 1;
            } else if silence > OBSERVED_ACK_TIMEOUT || !self.is_reported_alive(id, state) {
                commands.push(Command::NodeDown { node: id, epoch: node.epoch });
            }
        }
        let nodes = metrics.membership_config.nodes().count() + fed.len();
        if commands.len() + late <= max_simultaneous_failures(nodes) { commands } else { Vec::new() }
    }
}

/// The change that adds these nodes as learners, if there are any.
fn add<'a>(nodes: impl Iterator<Item = &'a NodeId>, state: &State) -> Option<Change> {
    let mut members = nodes.filter_map(|id| Some((*id, Member { control: state.control_address(*id)? }))).peekable();
    members.peek().is_some().then(|| ChangeMembers::AddNodes(members.collect()))
}

/// Whether a member is up, responds, and has almost all of the log.
pub(super) fn is_ready(id: NodeId, metrics: &Metrics, state: &State) -> bool {
    let up = state.node(id).is_some_and(|node| node.status == NodeStatus::Up);
    let matched = metrics.replication.as_ref().and_then(|all| all.get(&id)).copied().flatten();
    let near = matched.is_some_and(|matched| matched.index() + MAX_LEARNER_LAG >= metrics.last_log_index.unwrap_or(0));
    let answers = since_acknowledgement(id, metrics).is_some_and(|silence| silence < ACK_TIMEOUT / 2);
    up && near && answers
}

/// The time since a member's last acknowledgement; `None` if this leader has never received one from it.
fn since_acknowledgement(id: NodeId, metrics: &Metrics) -> Option<Duration> {
    metrics.heartbeat.as_ref()?.get(&id)?.as_ref().map(|at| at.elapsed())
}
