//! The leader tells silent fed nodes where to pull. A new node knows no other node, a former member never gets the entry
//! that dropped it, and a node that was off for long may know only feeders that are gone.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use openraft::async_runtime::watch::WatchReceiver;
use plenary_directory::model::NodeId;

use super::messages::{Invitation, TreeReply, TreeRequest};
use super::when_membership_is_full;
use crate::raft::node::RaftNode;
use crate::runtime::{Instant, now, timeout_at};

/// The interval between two rounds, and the deadline of an invitation. A change of the membership starts a round early.
const INTERVAL: Duration = Duration::from_millis(250);

/// The number of invitations per round, which limits the leader's traffic however many nodes are down.
const MAX_PER_ROUND: usize = 8;

pub(super) async fn run(node: Weak<RaftNode>) {
    let Some(mut role) = node.upgrade().map(|node| node.raft.server_metrics()) else { return };
    let mut invited = BTreeMap::new();
    while let Some(node) = when_membership_is_full(&node).await {
        let (next, leads) = (now() + INTERVAL, role.borrow_watched().state.is_leader());
        if leads {
            node.invite_silent(&mut invited).await;
        }
        drop(node);
        let changed =
            if leads { timeout_at(next, role.changed()).await.unwrap_or(Ok(())) } else { role.changed().await };
        if changed.is_err() {
            return;
        }
    }
}

impl RaftNode {
    /// Invites the silent nodes that have waited longest. `invited` has the time of each one's last invitation.
    async fn invite_silent(&self, invited: &mut BTreeMap<NodeId, Instant>) {
        let (membership, committed, own_vote) = self.with_metrics(|metrics| {
            (Arc::clone(&metrics.committed_membership_config), metrics.local_committed, metrics.vote)
        });
        let (state, uptime) = (self.read_state(), self.uptime());
        let mut silent = self.fed_nodes(&state, &membership);
        silent.retain(|id| self.tree.progress.lock().recent_lag(*id, uptime).is_none());
        invited.retain(|id, _| silent.contains(id));
        let mut due: Vec<NodeId> = silent.into_iter().collect();
        due.sort_by_key(|id| invited.get(id).copied());
        let mut calls = Vec::new();
        for id in due.into_iter().take(MAX_PER_ROUND) {
            invited.insert(id, now());
            let feeders = self.tree.shape.feeders(id, &state, &membership, Some(self.id)).into_iter();
            let feeders = feeders.filter_map(|feeder| Some((feeder, state.control_address(feeder)?))).collect();
            let request = TreeRequest::Invite(Invitation { until: committed.map_or(0, |id| id.index()), feeders });
            calls.push(async move {
                if let Some(TreeReply::Invited(vote)) = self.call_tree(id, &request, INTERVAL).await
                    && vote > own_vote
                {
                    self.tree.outranking.lock().insert(id);
                }
            });
        }
        join_all(calls).await;
    }
}
