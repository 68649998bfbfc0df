//! Figures about consensus for monitoring.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plenary_directory::directory::{ProposeError, Written};
use plenary_directory::model::NodeId;

use super::node::RaftNode;
use crate::store::sync_time::SLOW_SYNC;

/// Records the result of a proposal that this node has made, and the time that it took if it succeeded.
pub(super) fn record_proposal(result: &Result<Written, ProposeError>, time: Duration) {
    let outcome = match result {
        Ok(_) => {
            metrics::histogram!("plenary_raft_commit_seconds").record(time);
            "applied"
        }
        Err(ProposeError::Rejected(_)) => "rejected",
        Err(ProposeError::Unavailable { .. }) => "unavailable",
        Err(ProposeError::StorageFull { .. }) => "disk_full",
    };
    metrics::counter!("plenary_raft_proposals_total", "outcome" => outcome).increment(1);
}

impl RaftNode {
    /// The proposals that wait on this node: to be forwarded, or to be committed under its leadership.
    #[must_use]
    pub fn waiting_proposals(&self) -> usize {
        self.pending.len() + self.forward_queue.max_capacity() - self.forward_queue.capacity()
    }

    /// How long this node's disk takes to sync the log, if that is slow.
    #[must_use]
    pub fn slow_sync_time(&self) -> Option<Duration> {
        Some(self.sync_time.current()).filter(|time| *time >= SLOW_SYNC)
    }

    /// How many log entries each other node has not acknowledged yet. Only the leader knows this, so the result is
    /// empty on other nodes.
    #[must_use]
    pub fn replication_lag(&self) -> BTreeMap<NodeId, u64> {
        let metrics = self.with_metrics(Clone::clone);
        let Some(replication) = &metrics.replication else { return BTreeMap::new() };
        let last = metrics.last_log_index.unwrap_or(0);
        let members = replication.iter().filter(|(node, _)| **node != self.id);
        let members = members.map(|(node, matched)| (*node, last.saturating_sub(matched.map_or(0, |id| id.index()))));
        let fed = self.fed_nodes(&self.read_state(), &metrics.membership_config);
        let progress = self.tree.progress.lock();
        members.chain(fed.into_iter().map(|node| (node, progress.lag(node, self.uptime(), last)))).collect()
    }

    /// The nodes that this one calls regularly: the voters, its feeder, and all members if it leads.
    #[must_use]
    pub fn regular_peers(&self) -> BTreeSet<NodeId> {
        let mut peers = self.voters();
        peers.extend(self.feeder());
        if self.leader() == Some(self.id) {
            peers.extend(self.membership().nodes().map(|(id, _)| *id));
        }
        peers
    }
}
