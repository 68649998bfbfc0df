//! Reports the media links from a node that are lossy, full or at the operator's limit.
//! Only the traffic of meetings measures a link. Also reports limits between zones that have no effect.

use std::collections::{BTreeMap, BTreeSet};

use plenary_directory::directory::Directory;
use plenary_directory::model::{BadLink, NodeId};
use plenary_directory::state::State;

use super::Doctor;
use super::finding::{Finding, listed};
use crate::config::Link;
use crate::features::quality::links::{advice, present_fault};

const CHECK: &str = "relays";

impl Doctor {
    pub(super) fn check_relays(&self) -> Vec<Finding> {
        if self.others().is_empty() {
            return Vec::new();
        }
        let links = self.measurements.links();
        let mut findings = judge(&self.directory.read_local(), links.iter().filter_map(|link| link.bad));
        findings.extend(links.iter().filter(|link| link.is_at_limit).map(|link| at_limit(self.id(), link.peer)));
        findings
    }
}

fn at_limit(from: NodeId, to: NodeId) -> Finding {
    let summary = format!("video from node {from} to node {to} is reduced or paused by `media_link.zone_limits_mbps`");
    Finding::ok(CHECK, summary)
}

fn judge(state: &State, bad: impl IntoIterator<Item = BadLink>) -> Vec<Finding> {
    let problem = |link: BadLink| {
        let effect = if link.loss_permille.is_some() { "late or broken" } else { "smaller or paused" };
        let affected = format!("participants on node {} can get {effect} media from node {}", link.to, link.from);
        Finding::problem(CHECK, format!("the {}", present_fault(&link)), &affected, advice(state, &link))
    };
    let problems: Vec<Finding> = bad.into_iter().map(problem).collect();
    if problems.is_empty() {
        vec![Finding::ok(CHECK, "no outgoing link that is in use is lossy or full")]
    } else {
        problems
    }
}

/// Checks the `media_link.zone_limits_mbps` of the nodes that have answered.
pub(super) fn check_limits(state: &State, limits: BTreeMap<NodeId, BTreeMap<String, u32>>) -> Vec<Finding> {
    let mut zones: BTreeMap<&str, Vec<(NodeId, Link)>> =
        state.nodes().map(|node| (node.zone.as_str(), Vec::new())).collect();
    for (id, zone_limits_mbps) in limits {
        if let Some(node) = state.node(id) {
            zones.entry(node.zone.as_str()).or_default().push((id, Link { zone_limits_mbps, ..Link::default() }));
        }
    }
    judge_limits(&zones)
}

fn judge_limits(zones: &BTreeMap<&str, Vec<(NodeId, Link)>>) -> Vec<Finding> {
    let names: Vec<&str> = zones.keys().copied().collect();
    let mut findings = Vec::new();
    for (from, nodes) in zones {
        findings.extend(names.iter().filter(|to| *to != from).filter_map(|to| differing_limits(from, to, nodes)));
        for (node, link) in nodes {
            for name in link.unknown_zones(&names) {
                let summary = format!("`media_link.zone_limits_mbps` names the zone \"{name}\", which no node has");
                let fix = format!("correct or remove the name, and restart the node; the zones are {names:?}");
                findings.push(Finding::warning(CHECK, summary, "this limit has no effect", fix).on([*node]));
            }
        }
    }
    findings
}

/// A warning if the `nodes` of zone `from` disagree on the limit towards zone `to`.
fn differing_limits(from: &str, to: &str, nodes: &[(NodeId, Link)]) -> Option<Finding> {
    let limits: BTreeSet<Option<u64>> = nodes.iter().map(|(_, link)| link.zone_limit(to)).collect();
    (limits.len() > 1).then(|| {
        let each = listed(nodes.iter().map(|(node, link)| match link.zone_limit(to) {
            Some(bits) => format!("{} Mbit/s on node {node}", bits / 1_000_000),
            None => format!("none on node {node}"),
        }));
        let summary = format!("the limits from zone \"{from}\" to zone \"{to}\" differ: {each}");
        let fix = "set the same `media_link.zone_limits_mbps` on every node of the sending zone, and restart them";
        let finding = Finding::warning(CHECK, summary, "the zone can send more than the lowest limit", fix);
        finding.on(nodes.iter().map(|(node, _)| *node))
    })
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn a_bad_link_is_named_with_its_direction_and_figures() {
        let lossy = BadLink { from: NodeId::new(1), to: NodeId::new(2), loss_permille: Some(102), full_at_kbps: None };
        let full = BadLink { to: NodeId::new(3), loss_permille: None, full_at_kbps: Some(4_000), ..lossy };
        let expected = [
            "Problem relays…from node 1 to node 2 loses 10.2 % of its packets -> find the hop",
            "Problem relays…from node 1 to node 3 is full at 4000 kbit/s -> give the network",
        ];
        assert_faults(&judge(&State::default(), [lossy, full]), &expected);
        assert_faults(&judge(&State::default(), []), &[]);
    }

    #[test]
    fn limits_that_differ_within_a_zone_or_name_no_zone_are_reported() {
        let node = |id, zone: &str, mbps: u32| {
            (NodeId::new(id), Link { zone_limits_mbps: BTreeMap::from([(zone.to_owned(), mbps)]), ..Link::default() })
        };
        let with = |second: (NodeId, Link)| {
            let zones = [("eu", vec![node(1, "us-east", 200), second]), ("us-east", vec![node(3, "eu", 50)])];
            judge_limits(&BTreeMap::from(zones))
        };
        assert_faults(&with(node(2, "US_EAST", 200)), &[]);
        assert_faults(&with(node(2, "us-east", 100)), &["Warning relays [1, 2]…100 Mbit/s on node 2"]);
        let expected = ["[1, 2]…200 Mbit/s on node 1, none on node 2", "[2]…\"us-eats\", which no node has"];
        assert_faults(&with(node(2, "us-eats", 200)), &expected);
    }

    #[test]
    fn a_link_at_the_limit_of_the_operator_is_named_but_is_no_fault() {
        let finding = at_limit(NodeId::new(1), NodeId::new(2));
        assert!(finding.summary.starts_with("video from node 1 to node 2 is reduced or paused"));
        assert_faults(&[finding], &[]);
    }
}
