//! Keeps the cluster working while the disk of a member is nearly full ([`crate::store::DiskSpace`]).
//!
//! The member reports its disk in the state, so that it gets no new work and a learner can take its vote. It hands over
//! leadership, and stands for election only if no other member wins. It still stores every entry. The leader therefore
//! refuses changes in two cases: no member with space can lead, or the quorum depends on a member that is about to stop.
//!
//! A leader on probation hands over in the same way.

use std::time::Duration;

use openraft::Instant as _;
use openraft::metrics::RaftMetrics;
use plenary_directory::directory::Directory;
use plenary_directory::model::{DiskStatus, Node, NodeId, NodeStatus};
use plenary_directory::state::{Command, State};

use super::membership::is_ready;
use super::node::RaftNode;
use super::wire::ProposeReply;
use crate::runtime::{Instant, now};
use crate::store::sync_time::SLOW_SYNC;
use crate::types::TypeConfig;

/// The first cluster version in which members report their disks.
const REPORTS_SINCE: u8 = 3;

/// A member with a nearly full disk stands for election after this time without a leader. The others have had at least
/// two election timeouts by then.
const CANDIDACY_DELAY: Duration = Duration::from_secs(3);

/// The minimum time between two handovers by one member. Before [`REPORTS_SINCE`], a member can't know whether its
/// successor has space, and leadership must not circle without a pause.
const HANDOVER_INTERVAL: Duration = Duration::from_secs(5);

/// The state that [`RaftNode::act_on_disk`] keeps between ticks.
#[derive(Debug, Default)]
pub(super) struct DiskTimers {
    leaderless_since: Option<Instant>,
    last_handover: Option<Instant>,
}

impl RaftNode {
    /// Takes one step for the status of this member's disk. Returns whether a handover of leadership has begun.
    pub(super) async fn act_on_disk(&self, timers: &mut DiskTimers, state: &State) -> bool {
        let (disk, has_leader) = (self.space.status(), self.status().quorum);
        timers.leaderless_since = (!has_leader).then(|| timers.leaderless_since.unwrap_or_else(now));
        let is_needed = timers.leaderless_since.is_some_and(|since| since.elapsed() >= CANDIDACY_DELAY);
        self.raft.runtime_config().elect(disk.has_space() || is_needed);

        // Quick commits show that a majority has quick disks, without which the election would time out.
        let steps_aside =
            state.node(self.id).is_some_and(|node| node.health.on_probation) && *self.commit_time.lock() < SLOW_SYNC;
        if (!disk.has_space() || steps_aside)
            && timers.last_handover.is_none_or(|at| at.elapsed() >= HANDOVER_INTERVAL)
            && let Some(to) = self.with_metrics(|metrics| successor(metrics, state))
        {
            timers.last_handover = Some(now());
            let transfer = self.offer_leadership(Some(to)).await;
            if disk.has_space() {
                tracing::warn!(?transfer, "this node hands over leadership because it is on probation");
            } else {
                tracing::warn!(?transfer, "this node hands over leadership because its disk is nearly full");
            }
            return true;
        }
        let is_outdated = state.node(self.id).is_some_and(|node| node.disk != disk);
        if is_outdated && has_leader && state.cluster_version() >= REPORTS_SINCE {
            self.propose_or_log(Command::ReportDisk { node: self.id, disk }).await;
        }
        false
    }

    /// This member if its disk is nearly full, or else the member whose disk makes the leader refuse changes.
    pub(super) fn full_disk(&self) -> Option<NodeId> {
        if !self.space.status().has_space() {
            return Some(self.id);
        }
        let state = self.read_state();
        self.with_metrics(|metrics| {
            let leader = metrics.current_leader.filter(|id| *id != self.id).and_then(|id| state.node(id));
            let voters: Vec<_> = metrics.membership_config.voter_ids().map(|id| state.node(id)).collect();
            leader.filter(|leader| !leader.disk.has_space()).map(|leader| leader.id).or_else(|| needed_full(&voters))
        })
    }

    /// The reply with which this member, as the leader, refuses a command for lack of disk space.
    pub(super) fn check_space(&self, command: &Command) -> Option<ProposeReply> {
        if command.properties().frees_space || !self.with_metrics(|metrics| metrics.state.is_leader()) {
            return None;
        }
        let (node, state) = (self.full_disk()?, self.read_state());
        let has_successor = || self.with_metrics(|metrics| successor(metrics, &state)).is_some();
        if node == self.id && state.cluster_version() >= REPORTS_SINCE && has_successor() {
            // The caller retries and reaches the next leader, so that clients don't notice the handover.
            return Some(ProposeReply::Unavailable);
        }
        // Older releases show the folder to their clients, so name its configuration key instead of its path.
        Some(ProposeReply::StorageFull { node, folder: "`data_dir`".to_owned() })
    }
}

/// The voter to which a leader with a nearly full disk hands over; `None` on other members. The voters take turns in
/// the order of their ids, so that leadership reaches a voter with space even if disks are not reported.
fn successor(metrics: &RaftMetrics<TypeConfig>, state: &State) -> Option<NodeId> {
    let can_lead = |id: &NodeId| state.node(*id).is_some_and(Node::is_available) && is_ready(*id, metrics, state);
    let others = metrics.membership_config.voter_ids().filter(|id| metrics.state.is_leader() && *id != metrics.id);
    others.filter(can_lead).min_by_key(|id| (*id < metrics.id, *id))
}

/// A voter that is using up its reserve, if the other running voters are no majority.
fn needed_full(voters: &[Option<&Node>]) -> Option<NodeId> {
    let running = || voters.iter().flatten().filter(|node| node.status == NodeStatus::Up);
    let full = running().find(|node| node.disk == DiskStatus::Full)?;
    let lasting = running().filter(|node| node.disk != DiskStatus::Full).count();
    (2 * lasting <= voters.len()).then_some(full.id)
}
