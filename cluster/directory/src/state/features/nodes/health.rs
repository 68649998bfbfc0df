//! Records the faults of nodes, and decides which of them are on probation.

use std::cmp::Reverse;

use crate::format::{enum_layout, struct_layout};
use crate::model::{Node, NodeFault, NodeHealth, NodeId};
use crate::state::{Applied, EventKind, Rejection, State};

struct_layout!(NodeHealth { fault, failures, on_probation });
enum_layout!(NodeFault { 0 since 5: SlowDisk, 1 since 5: Lagging, 2 since 5: Flapping, 3 since 5: MediaUnreachable });

impl State {
    pub(crate) fn report_health(
        &mut self,
        id: NodeId,
        seen: NodeHealth,
        fault: Option<NodeFault>,
    ) -> Result<Applied, Rejection> {
        let node = self.nodes.get(&id).ok_or(Rejection::NodeNotCurrent)?;
        let before = node.health;
        let failures = match (before.fault, fault) {
            (_, None) if seen != before => return Ok(Applied::Done),
            (None, None) => 0,
            (None, Some(_)) => before.failures.saturating_add(1),
            (Some(_), _) => before.failures,
        };
        self.put_node(Node { health: NodeHealth { fault, failures, ..before }, ..node.clone() });
        self.emit(EventKind::NodeChanged { node: id });
        Ok(Applied::Done)
    }

    /// The health of a node that is declared down. A single crash is no fault, and a planned stop is no failure.
    pub(super) fn health_after_down(&self, node: &Node) -> NodeHealth {
        let before = node.health;
        if node.drain.is_some() || self.cluster_version() < NodeHealth::SINCE_VERSION {
            return before;
        }
        let fault = before.fault.or_else(|| (before.failures > 0).then_some(NodeFault::Flapping));
        NodeHealth { fault, failures: before.failures.saturating_add(1), ..before }
    }

    /// Puts the nodes with the most failures on probation, up to a minority, and never the last one in service.
    /// A fault that more nodes share is the cluster's, so avoiding some of them would only cost capacity.
    pub(super) fn review_probation(&mut self) {
        let in_service = || self.nodes.values().filter(|node| node.is_in_service());
        let minority = (self.nodes.values().count().saturating_sub(1) / 2).min(in_service().count().saturating_sub(1));
        let with = |fault| in_service().filter(|node| node.health.fault == Some(fault)).collect::<Vec<_>>();
        let mut chosen: Vec<&Node> =
            NodeFault::ALL.into_iter().map(with).filter(|nodes| nodes.len() <= minority).flatten().collect();
        chosen.sort_by_key(|node| (Reverse(node.health.failures), node.id));
        chosen.truncate(minority);
        let changes = |node: &&Node| node.health.on_probation != chosen.iter().any(|one| one.id == node.id);
        for mut node in self.nodes.values().filter(changes).cloned().collect::<Vec<_>>() {
            node.health.on_probation ^= true;
            self.nodes.insert(node.id, node);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::tests::*;

    fn cluster(size: u128) -> (Log, Vec<NodeId>) {
        let mut log = Log::with_node();
        log.run(Command::SetClusterVersion { version: NodeHealth::SINCE_VERSION });
        for token in 1..size {
            log.run(Command::AdmitNode { token, expires: Timestamp::from_millis(i64::MAX), control: address(9) });
            log.run(register(log.state.revision()));
        }
        let nodes = log.state.nodes().map(|node| node.id).collect();
        (log, nodes)
    }

    fn health(log: &Log, node: NodeId) -> NodeHealth {
        log.state.node(node).unwrap().health
    }

    fn report(log: &mut Log, node: NodeId, fault: Option<NodeFault>) {
        log.run(Command::ReportHealth { node, seen: health(log, node), fault });
    }

    fn fail_and_return(log: &mut Log, node: NodeId) {
        log.run(Command::NodeDown { node, epoch: log.state.node(node).unwrap().epoch });
        log.run(register(node.number()));
    }

    fn on_probation(log: &Log) -> Vec<NodeId> {
        log.state.nodes().filter(|node| node.health.on_probation).map(|node| node.id).collect()
    }

    #[test]
    fn probation_begins_with_the_second_crash_and_grows_with_each() {
        let (mut log, nodes) = cluster(3);
        let node = nodes[1];
        log.run(Command::DrainNode { node, time_ms: 1, rate: 0 });
        fail_and_return(&mut log, node);
        fail_and_return(&mut log, node);
        assert_eq!(on_probation(&log), [], "a planned stop and one crash");
        for seconds in [30, 60, 120, 240, 480, 600, 600] {
            let seen = health(&log, node);
            fail_and_return(&mut log, node);
            log.run(Command::ReportHealth { node, seen, fault: None });
            assert_eq!((on_probation(&log), health(&log, node).recovery_time().as_secs()), (vec![node], seconds));
            report(&mut log, node, None);
            assert!(log.state.node(node).unwrap().is_available());
        }
        report(&mut log, node, None);
        assert_eq!(health(&log, node), NodeHealth::default());
    }

    #[test]
    fn probation_covers_at_most_a_minority() {
        let (mut log, nodes) = cluster(5);
        nodes[..2].iter().for_each(|node| report(&mut log, *node, Some(NodeFault::SlowDisk)));
        report(&mut log, nodes[2], Some(NodeFault::Lagging));
        assert_eq!(on_probation(&log), nodes[..2]);
        report(&mut log, nodes[3], Some(NodeFault::SlowDisk));
        assert_eq!(on_probation(&log), [nodes[2]], "most disks are slow");
        for node in [nodes[0], nodes[1], nodes[3]] {
            log.run(Command::DrainNode { node, time_ms: 1, rate: 0 });
        }
        assert_eq!(on_probation(&log), [nodes[2]], "their meetings must go to the healthy node");
        log.run(Command::DrainNode { node: nodes[4], time_ms: 1, rate: 0 });
        assert_eq!(on_probation(&log), [], "no other node is left");
    }
}
