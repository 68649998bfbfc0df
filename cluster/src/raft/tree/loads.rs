//! Spreads the nodes' loads, which change too often for the log.
//!
//! A fed node exchanges changes with its feeder, and the members with each other. A load that does not change is not
//! sent again: it holds until its node is declared down. The leader sends the members only its own.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use plenary_directory::model::{NodeId, NodeStatus};

use super::TREE_SINCE;
use super::messages::{Cursor, LoadRecord, NodeLoad, TreeReply, TreeRequest};
use crate::raft::node::RaftNode;

/// The deadline of an exchange with a nearby node.
const TIMEOUT: Duration = Duration::from_millis(500);

/// The latest load of each node, and how much of that the peers know.
#[derive(Debug)]
pub(super) struct LoadTable {
    end: Cursor,
    rows: BTreeMap<NodeId, Row>,
    /// The peers that this node calls.
    peers: BTreeMap<NodeId, Peer>,
}

#[derive(Debug)]
struct Row {
    record: LoadRecord,
    /// The number of the change that wrote this row.
    change: u64,
    /// The node that sent the record, and so doesn't need it back.
    source: NodeId,
}

#[derive(Debug, Clone, Copy, Default)]
struct Peer {
    /// How far this node has received the peer's table.
    seen: Cursor,
    /// How far the peer has received this table.
    sent: Cursor,
}

impl LoadTable {
    pub(super) const fn new(table: u32) -> Self {
        Self { end: Cursor { table, change: 0 }, rows: BTreeMap::new(), peers: BTreeMap::new() }
    }

    fn publish(&mut self, node: NodeId, epoch: u64, load: NodeLoad) {
        if self.rows.get(&node).is_none_or(|row| (row.record.version.0, row.record.load) != (epoch, load)) {
            self.merge(node, vec![LoadRecord { node, version: (epoch, self.end.change), load }]);
        }
    }

    fn merge(&mut self, source: NodeId, records: Vec<LoadRecord>) {
        for record in records {
            if self.rows.get(&record.node).is_none_or(|row| row.record.version < record.version) {
                self.end.change += 1;
                self.rows.insert(record.node, Row { record, change: self.end.change, source });
            }
        }
    }

    /// The records that `peer` lacks: all of them, unless `after` is a position in this table.
    fn changes(&self, peer: NodeId, after: Cursor) -> Vec<LoadRecord> {
        let is_new = |row: &&Row| after.table != self.end.table || (row.change > after.change && row.source != peer);
        self.rows.values().filter(is_new).map(|row| row.record).collect()
    }

    /// Records that `peer` has received this table up to `sent`, and has answered with its own up to `seen`.
    fn acknowledge(&mut self, peer: NodeId, sent: Cursor, seen: Cursor) {
        let has_restarted = self.peers.get(&peer).is_some_and(|known| known.seen.table != seen.table);
        self.peers.insert(peer, Peer { seen, sent: if has_restarted { Cursor::default() } else { sent } });
    }
}

impl RaftNode {
    /// Whether the cluster version allows [`RaftNode::exchange_loads`].
    #[must_use]
    pub fn can_exchange_loads(&self) -> bool {
        self.read_state().cluster_version() >= TREE_SINCE
    }

    /// Publishes this node's load, and exchanges changes with its neighbours. Call this regularly.
    pub async fn exchange_loads(&self, own: NodeLoad) {
        let state = self.read_state();
        let is_called =
            |id: &NodeId| *id < self.id && state.node(*id).is_some_and(|node| node.status == NodeStatus::Up);
        let peers: Vec<NodeId> = match self.feeder() {
            Some(feeder) => vec![feeder],
            None => self.membership().nodes().map(|(id, _)| *id).filter(is_called).collect(),
        };
        {
            let mut table = self.tree.loads.lock();
            table.rows.retain(|id, _| !state.is_removed(*id));
            table.peers.retain(|id, _| peers.contains(id));
            table.publish(self.id, self.epoch(), own);
        }
        join_all(peers.into_iter().map(|peer| self.exchange_loads_with(peer))).await;
    }

    /// Waits for the next exchange with any neighbour, and returns the loads of the other nodes that are up. This is for
    /// a single caller.
    pub async fn exchanged_loads(&self) -> Vec<(NodeId, NodeLoad)> {
        self.tree.loads_exchanged.notified().await;
        let (state, table) = (self.read_state(), self.tree.loads.lock());
        let others = state.nodes().filter(|node| node.id != self.id && node.status == NodeStatus::Up);
        others.filter_map(|node| Some((node.id, table.rows.get(&node.id)?.record.load))).collect()
    }

    async fn exchange_loads_with(&self, peer: NodeId) {
        let Peer { seen, sent } = self.tree.loads.lock().peers.get(&peer).copied().unwrap_or_default();
        let (sent, changes) = self.load_changes(peer, sent);
        let reply = self.call_tree(peer, &TreeRequest::Loads { seen, changes }, TIMEOUT).await;
        if let Some(TreeReply::Loads { upto, changes }) = reply {
            self.tree.loads.lock().acknowledge(peer, sent, upto);
            self.merge_loads(peer, changes);
        }
    }

    pub(super) fn answer_loads(&self, from: NodeId, seen: Cursor, changes: Vec<LoadRecord>) -> TreeReply {
        self.merge_loads(from, changes);
        let (upto, changes) = self.load_changes(from, seen);
        TreeReply::Loads { upto, changes }
    }

    fn merge_loads(&self, source: NodeId, changes: Vec<LoadRecord>) {
        self.tree.loads.lock().merge(source, changes);
        self.tree.loads_exchanged.notify_one();
    }

    fn load_changes(&self, peer: NodeId, after: Cursor) -> (Cursor, Vec<LoadRecord>) {
        let membership = self.membership();
        let feeds_nobody = self.leader() == Some(self.id) && membership.voter_ids().count() > 1;
        let only_own = feeds_nobody && membership.membership().get_node(&peer).is_some();
        let table = self.tree.loads.lock();
        let mut changes = table.changes(peer, after);
        changes.retain(|record| !only_own || record.node == self.id);
        (table.end, changes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHILD: NodeId = NodeId::new(9);
    const FEEDER: NodeId = NodeId::new(2);

    const fn load(used: u32) -> NodeLoad {
        NodeLoad { used, per_session: 1 }
    }

    /// Returns how many records went up and down.
    fn exchange(child: &mut LoadTable, feeder: &mut LoadTable) -> (usize, usize) {
        let Peer { seen, sent } = child.peers.get(&FEEDER).copied().unwrap_or_default();
        let (up, down) = (child.changes(FEEDER, sent), feeder.changes(CHILD, seen));
        let counts = (up.len(), down.len());
        feeder.merge(CHILD, up);
        child.acknowledge(FEEDER, child.end, feeder.end);
        child.merge(FEEDER, down);
        counts
    }

    #[test]
    fn only_changes_travel_until_a_node_restarts() {
        let (mut child, mut feeder) = (LoadTable::new(1), LoadTable::new(2));
        feeder.publish(FEEDER, 1, load(5));
        for (used, expected) in [(7, (1, 1)), (7, (0, 0)), (8, (1, 0)), (8, (0, 0))] {
            child.publish(CHILD, 1, load(used));
            assert_eq!(exchange(&mut child, &mut feeder), expected);
        }

        let mut feeder = LoadTable::new(3);
        feeder.publish(FEEDER, 2, load(0));
        exchange(&mut child, &mut feeder);
        exchange(&mut child, &mut feeder);
        for table in [child, feeder] {
            assert_eq!(table.rows.values().map(|row| row.record.load.used).collect::<Vec<_>>(), [0, 8]);
        }
    }
}
