//! Reports the media links from a node that are lossy or full. Only the traffic of meetings measures a link.

use plenary_directory::model::BadLink;

use super::Doctor;
use super::finding::Finding;
use crate::features::quality::links::{advice, present_fault};

const CHECK: &str = "relays";

impl Doctor {
    pub(super) fn check_relays(&self) -> Vec<Finding> {
        if self.others().is_empty() {
            return Vec::new();
        }
        judge(self.measurements.links().iter().filter_map(|link| link.bad))
    }
}

fn judge(bad: impl IntoIterator<Item = BadLink>) -> Vec<Finding> {
    let problem = |link: BadLink| {
        let effect = if link.loss_permille.is_some() { "late or broken" } else { "smaller or paused" };
        let affected = format!("participants on node {} can get {effect} media from node {}", link.to, link.from);
        Finding::problem(CHECK, format!("the {}", present_fault(&link)), &affected, advice(&link))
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
    use plenary_directory::model::NodeId;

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
        assert_faults(&judge([lossy, full]), &expected);
        assert_faults(&judge([]), &[]);
    }
}
