//! Checks that clients can reach this node when another node's machine goes silent. Browsers keep connecting to the
//! first address of a name, so that needs a name for each node, or a load balancer.

use std::net::IpAddr;

use super::Doctor;
use super::dns::Name;
use super::finding::Finding;

const CHECK: &str = "failover";

impl Doctor {
    pub(super) fn check_failover(&self, names: &[Name]) -> Vec<Finding> {
        let others = self.others();
        if !self.config.tls.is_on() || others.is_empty() {
            return Vec::new();
        }
        if !self.config.http.node_url.is_empty() {
            return vec![Finding::ok(CHECK, "clients can reach the node by its own name")];
        }
        let mut machines = self.advertised();
        machines.extend(others.iter().map(|node| node.addresses.control.ip()));
        vec![judge_unnamed(names, &machines, others.iter().any(|node| !node.url.is_empty()))]
    }
}

/// Judges a node without a name of its own. `machines` has the known addresses of all nodes.
fn judge_unnamed(names: &[Name], machines: &[IpAddr], others_have_names: bool) -> Finding {
    let mut shared = names.iter().filter(|name| name.key != "http.advertise");
    if !others_have_names && !shared.any(|name| machines.iter().any(|ip| name.leads_clients_to(*ip))) {
        return Finding::skipped(
            CHECK,
            "the shared name seems to lead to a load balancer, which must avoid dead nodes",
        );
    }
    Finding::warning(
        CHECK,
        "the node has no DNS name of its own, so clients can't move to it from a machine that goes silent",
        "calls end when a machine or its network fails",
        "point a name such as node2.meet.example.org to this machine only, and restart the node with --node-domain",
    )
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn only_a_load_balancer_makes_up_for_the_names_of_nodes() {
        let (machine, balancer) = (IpAddr::from([192, 0, 2, 1]), IpAddr::from([192, 0, 2, 9]));
        let found = |ip, others_have_names| {
            let name = Name { key: "tls.domain", host: "meet.example.org".to_owned(), found: Ok(vec![ip]) };
            [judge_unnamed(&[name], &[machine], others_have_names)]
        };
        assert_faults(&found(balancer, false), &[]);
        assert_faults(&found(machine, false), &["Warning failover…--node-domain"]);
        assert_faults(&found(balancer, true), &["Warning failover…--node-domain"]);
    }
}
