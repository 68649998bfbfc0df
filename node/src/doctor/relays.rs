//! Reports the media links from a node that are lossy, full or at the operator's limit.
//! Only the traffic of meetings measures a link.

use plenary_directory::directory::Directory;
use plenary_directory::model::{BadLink, NodeId};
use plenary_directory::state::State;

use super::Doctor;
use super::finding::Finding;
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
    fn a_link_at_the_limit_of_the_operator_is_named_but_is_no_fault() {
        let finding = at_limit(NodeId::new(1), NodeId::new(2));
        assert!(finding.summary.starts_with("video from node 1 to node 2 is reduced or paused"));
        assert_faults(&[finding], &[]);
    }
}
