//! Tells the leader what acknowledgements tell it about members: that a fed node is alive and keeps up.
//!
//! A fed node reports to the other voters in turn, and they pass the reports on in batches. The reports also carry wall
//! clock times, and so replace the failure detector's routine reports. Suspicions still go directly to every voter.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::time::Duration;

use plenary_directory::model::{NodeId, NodeStatus};
use plenary_directory::state::State;

use super::messages::{Progress, TreeReply, TreeRequest};
use super::{millis, when_membership_is_full};
use crate::raft::node::RaftNode;
use crate::runtime::{now, random, sleep_until};

/// The interval between two reports or batches, and their deadline.
const INTERVAL: Duration = Duration::from_millis(500);

/// How long a report is recent. This allows for its wait at the voter, and for two voters that have failed.
const RECENT: Duration = INTERVAL.saturating_mul(5);

/// The latest report of each fed node. All times are uptimes of this process.
#[derive(Debug, Default)]
pub(in crate::raft) struct ProgressTable {
    reports: BTreeMap<NodeId, (Progress, Duration)>,
    /// The epoch of each fed node, and since when it has been expected to report in that epoch.
    expected: BTreeMap<NodeId, (u64, Duration)>,
}

impl ProgressTable {
    /// The time since a node's last report.
    pub(in crate::raft) fn silence(&self, node: NodeId, now: Duration) -> Option<Duration> {
        self.reports.get(&node).map(|(_, at)| now.saturating_sub(*at))
    }

    /// How many entries a node was behind, if it has reported recently.
    pub(in crate::raft) fn recent_lag(&self, node: NodeId, now: Duration) -> Option<u64> {
        let recent = self.reports.get(&node).filter(|(_, at)| now.saturating_sub(*at) < RECENT);
        recent.map(|(report, _)| report.lag)
    }

    /// How many entries a node is behind a log that ends at `last`.
    pub(in crate::raft) fn lag(&self, node: NodeId, now: Duration, last: u64) -> u64 {
        let applied = self.reports.get(&node).map_or(0, |(report, _)| report.applied);
        self.recent_lag(node, now).unwrap_or_else(|| last.saturating_sub(applied))
    }

    /// Forgets a node's last report, so that it is invited immediately.
    pub(in crate::raft) fn forget(&mut self, node: NodeId) {
        self.reports.remove(&node);
    }

    /// How long each of the `fed` nodes that is up has owed a report. Time as a member or in another epoch doesn't count.
    pub(in crate::raft) fn overdue(
        &mut self,
        fed: &BTreeSet<NodeId>,
        state: &State,
        now: Duration,
    ) -> Vec<(NodeId, Duration)> {
        self.reports.retain(|id, _| state.is_member(*id));
        self.expected.retain(|id, (epoch, _)| fed.contains(id) && state.is_current(*id, *epoch));
        let up = fed.iter().filter_map(|id| state.node(*id)).filter(|node| node.status == NodeStatus::Up);
        up.map(|node| {
            let (_, since) = *self.expected.entry(node.id).or_insert((node.epoch, now));
            (node.id, self.silence(node.id, now).unwrap_or(Duration::MAX).min(now.saturating_sub(since)))
        })
        .collect()
    }

    fn take_reports(&mut self, now: Duration) -> Vec<Progress> {
        let reports = std::mem::take(&mut self.reports).into_values();
        reports.map(|(report, at)| Progress { age_ms: millis(now.saturating_sub(at)), ..report }).collect()
    }
}

pub(super) async fn run(node: Weak<RaftNode>) {
    let mut turn = random() as usize;
    while let Some(node) = when_membership_is_full(&node).await {
        let next = now() + INTERVAL;
        turn = turn.wrapping_add(1);
        if let Some((to, reports)) = node.due_reports(turn).filter(|(_, reports)| !reports.is_empty())
            && let Some(TreeReply::Recorded(time)) = node.call_tree(to, &TreeRequest::Progress(reports), INTERVAL).await
        {
            node.record_clock(to, time);
        }
        drop(node);
        sleep_until(next).await;
    }
}

impl RaftNode {
    /// Whether this node is fed and in contact. One that gets no entries stays silent, and is declared down.
    pub(in crate::raft) fn reports_progress(&self) -> bool {
        self.feeder().is_some() && !self.tree_lease().is_zero()
    }

    /// The reports to send now, and their receiver.
    fn due_reports(&self, turn: usize) -> Option<(NodeId, Vec<Progress>)> {
        let leader = self.leader().filter(|leader| *leader != self.id)?;
        if !self.reports_progress() {
            return Some((leader, self.tree.progress.lock().take_reports(self.uptime())));
        }
        let (state, mut voters) = (self.read_state(), self.voters());
        let is_up = |id: NodeId| state.node(id).is_some_and(|node| node.status == NodeStatus::Up);
        voters.retain(|id| *id != leader && *id != self.id && is_up(*id));
        let to = voters.iter().nth(turn % voters.len().max(1)).copied().unwrap_or(leader);
        Some((
            to,
            vec![Progress { node: self.id, applied: state.revision(), clock: self.clock.now(), lag: 0, age_ms: 0 }],
        ))
    }

    pub(super) fn record_progress(&self, from: NodeId, reports: Vec<Progress>) {
        let (state, uptime) = (self.read_state(), self.uptime());
        for mut report in reports.into_iter().filter(|one| one.node != self.id && state.is_member(one.node)) {
            let Some(at) = uptime.checked_sub(Duration::from_millis(report.age_ms.into())) else { continue };
            if report.node == from {
                report.lag = state.revision().saturating_sub(report.applied);
            }
            let mut table = self.tree.progress.lock();
            if table.reports.get(&report.node).is_none_or(|(_, known)| *known < at) {
                table.reports.insert(report.node, (report, at));
                drop(table);
                self.clocks.lock().record(report.node, report.clock, at);
                self.observer_reports.lock().handle_sign_of_life(at, report.node);
            }
        }
    }
}
