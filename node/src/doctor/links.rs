//! Checks that each node reaches the control port and the media link of every other node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use plenary_cluster::raft::RpcError;
use plenary_directory::model::{Node, NodeId};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, interval, timeout_at};

use super::Doctor;
use super::cluster::NODES;
use super::finding::{Finding, listed};
use super::peers::Request;
use crate::membership::connectivity::Unreachable;

const CONTROL: &str = "control";
const MEDIA_LINK: &str = "media_link";

const PING_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a running node's media link is tried. A handshake fails after a second of silence, as on a busy machine.
const MEDIA_LINK_TIMEOUT: Duration = Duration::from_secs(5);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// One node's attempt to reach another.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Link {
    from: NodeId,
    to: NodeId,
    control: Port,
    media_link: Port,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Port {
    address: std::net::SocketAddr,
    responds: bool,
}

impl Link {
    pub(super) fn reaches_control_of(&self, from: NodeId, to: NodeId) -> bool {
        self.from == from && self.to == to && self.control.responds
    }
}

impl Doctor {
    pub(super) async fn try_links(&self) -> Vec<Link> {
        let link = async |node: &Node| {
            let deadline = Instant::now() + MEDIA_LINK_TIMEOUT;
            let (ping, handshake) = tokio::join!(
                self.ask::<()>(node, &Request::Ping, PING_TIMEOUT),
                self.media_link.probe(node.id, node.addresses.media_link)
            );
            let responds = matches!(ping, Ok(()) | Err(RpcError::Refused { .. }));
            let control = Port { address: node.addresses.control, responds };
            let responds =
                handshake.is_ok() || responds && timeout_at(deadline, self.reach_media_link(node)).await.is_ok();
            let media_link = Port { address: node.addresses.media_link, responds };
            Link { from: self.id(), to: node.id, control, media_link }
        };
        join_all(self.others().iter().map(link)).await
    }

    /// Repeats the handshake with a node's media link until it succeeds.
    async fn reach_media_link(&self, node: &Node) {
        let mut attempts = interval(RETRY_INTERVAL);
        loop {
            attempts.tick().await;
            if self.media_link.probe(node.id, node.addresses.media_link).await.is_ok() {
                return;
            }
        }
    }
}

pub(super) fn judge(links: &[Link], unreachable: &[Unreachable]) -> Vec<Finding> {
    let is_alive = |node: NodeId| {
        let responds = |link: &Link| link.to == node && (link.control.responds || link.media_link.responds);
        links.iter().any(|link| link.from == node || responds(link))
    };
    let (links, dead): (Vec<&Link>, Vec<&Link>) = links.iter().partition(|link| is_alive(link.to));
    let dead: BTreeMap<NodeId, &Link> = dead.into_iter().map(|link| (link.to, link)).collect();
    let mut findings: Vec<Finding> = dead.into_values().map(|link| silent(link, unreachable)).collect();
    let affected = "a node that can't reach the leader takes no participants, and the cluster survives fewer failures";
    findings.extend(judge_port(CONTROL, &links, |link| &link.control, affected));
    let affected = "participants on these nodes don't see or hear each other";
    findings.extend(judge_port(MEDIA_LINK, &links, |link| &link.media_link, affected));
    findings
}

fn silent(link: &Link, unreachable: &[Unreachable]) -> Finding {
    let since = unreachable.iter().find(|one| one.node == link.to).map(|one| format!(" since {}", one.since));
    let (node, control, media_link) = (link.to, link.control.address, link.media_link.address);
    let finding = Finding::problem(
        NODES,
        format!("the node does not respond at {control} or {media_link}{}", since.unwrap_or_default()),
        "its participants move to other nodes while there is a quorum, and the cluster survives fewer failures",
        format!(
            "start the node; if it runs, allow UDP to these addresses from the other nodes; while its machine is off, \
             remove its address from the shared DNS name; if it is gone for good, \
             run `plenary cluster remove {node}`, whose --dry-run says which files that would lose"
        ),
    );
    finding.on([node])
}

/// A blocked port breaks a node's links in both directions, because the node also sends from that port. So this blames
/// the node with the most broken links, until none are left.
fn judge_port(key: &str, links: &[&Link], port: fn(&Link) -> &Port, affected: &str) -> Vec<Finding> {
    let mut broken: Vec<&Link> = links.iter().copied().filter(|link| !port(link).responds).collect();
    if broken.is_empty() && !links.is_empty() {
        return vec![Finding::ok(key, "the running nodes reach each other")];
    }
    let mut findings = Vec::new();
    loop {
        let mut peers: BTreeMap<NodeId, BTreeSet<NodeId>> = BTreeMap::new();
        for (node, peer) in broken.iter().flat_map(|link| [(link.from, link.to), (link.to, link.from)]) {
            peers.entry(node).or_default().insert(peer);
        }
        let Some((node, peers)) = peers.into_iter().max_by_key(|(_, peers)| peers.len()) else { return findings };
        let own: Vec<&Link> = broken.extract_if(.., |link| link.from == node || link.to == node).collect();
        let ports: BTreeSet<u16> = own.iter().map(|link| port(link).address.port()).collect();
        let (ports, others) = (listed(ports), listed(peers.iter().map(|peer| format!("node {peer}"))));
        let summary = format!("no packets pass on UDP port {ports} between node {node} and {others}");
        let fix = format!(
            "allow UDP port {ports} between these nodes in both directions; check that `{key}.advertise` is an address \
             that the other nodes can reach, and that the MTU is at least 1280"
        );
        // With a single broken link, either end may be at fault.
        let also = peers.first().copied().filter(|_| peers.len() == 1);
        findings.push(Finding::problem(key, summary, affected, fix).on([node].into_iter().chain(also)));
    }
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    /// The findings when the given nodes of 1, 2 and 3 report. `passes` gets both ends and the port.
    fn findings(reporting: &[u8], passes: fn([u8; 2], u16) -> bool) -> Vec<Finding> {
        let link = |from: u8, to: u8| {
            let port = |port| Port { address: ([10, 0, 0, to], port).into(), responds: passes([from, to], port) };
            let (from, to) = (NodeId::new(from.into()), NodeId::new(to.into()));
            Link { from, to, control: port(4510), media_link: port(4511) }
        };
        let pairs = reporting.iter().flat_map(|from| (1..=3).map(move |to| (*from, to)));
        judge(&pairs.filter(|(from, to)| from != to).map(|(from, to)| link(from, to)).collect::<Vec<_>>(), &[])
    }

    #[test]
    fn the_node_with_the_blocked_port_is_blamed_wherever_the_command_runs() {
        assert_faults(&findings(&[1, 2, 3], |_, _| true), &[]);
        for reporting in [&[1, 3][..], &[2]] {
            let found = findings(reporting, |ends, port| port != 4510 || !ends.contains(&2));
            assert_faults(&found, &["Problem control [2] …4510 between node 2 and node 1, node 3 -> allow UDP"]);
        }
        let found = findings(&[1, 2, 3], |ends, port| port != 4511 || ends.contains(&3));
        assert_faults(&found, &["Problem media_link [2, 1] …`media_link.advertise`"]);
    }

    #[test]
    fn a_stopped_node_is_named_once() {
        let found = findings(&[1, 2], |ends, _| !ends.contains(&3));
        assert_faults(&found, &["Problem nodes [3] …10.0.0.3:4510 or 10.0.0.3:4511 -> start the node"]);
    }
}
