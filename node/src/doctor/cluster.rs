//! Judges what `plenary cluster status` knows too: quorum, clocks, and the warnings about single nodes.

use std::collections::BTreeMap;

use plenary_cluster::raft::RpcError;
use plenary_directory::model::NodeId;

use super::finding::{Finding, Level};
use super::machine::DISK;
use crate::admin::{NodeWarning, Status, WarningKind, WrongClock};

const QUORUM: &str = "quorum";
const CLOCK: &str = "clock";
const HEALTH: &str = "health";
const MEMORY: &str = "memory";
const SETTINGS: &str = "settings";
pub(super) const NODES: &str = "nodes";

/// The first cluster version whose nodes examine themselves.
const EXAMINES_SINCE: u8 = 3;

pub(super) fn judge(status: &Status) -> Vec<Finding> {
    let quorum = quorum(status.raft.quorum, status.problem.as_deref(), status.node);
    [vec![quorum], clocks(&status.wrong_clocks, status.nodes.len()), warnings(&status.warnings)].concat()
}

fn quorum(has_quorum: bool, problem: Option<&str>, node: NodeId) -> Finding {
    match (has_quorum, problem) {
        (true, None) => Finding::ok(QUORUM, "a majority of the voters follows the leader"),
        (true, Some(problem)) => {
            let fix = "wait a few seconds; if this stays, read the node's log";
            Finding::warning(QUORUM, problem, "nobody can join through this node", fix).on([node])
        }
        (false, problem) => Finding::problem(
            QUORUM,
            format!("there is no quorum: {}", problem.unwrap_or("there is no leader")),
            "everyone: running calls continue, but nobody can join, start or change a meeting",
            "start the stopped nodes, or repair the network to them; if they run, this node may be the one that is \
             cut off, so run `plenary doctor` there too; if a majority is lost for good, use `plenary cluster recover`",
        ),
    }
}

/// Several nodes may have reported the same clock.
fn clocks(wrong: &[WrongClock], nodes: usize) -> Vec<Finding> {
    if nodes < 2 {
        return vec![Finding::skipped(CLOCK, "a single node has no other clock to compare with; see `timedatectl`")];
    }
    let wrong: BTreeMap<NodeId, i64> = wrong.iter().map(|clock| (clock.node, clock.ahead_ms)).collect();
    if wrong.is_empty() {
        return vec![Finding::ok(CLOCK, "the clocks of the nodes agree")];
    }
    let finding = |(node, ahead_ms): (NodeId, i64)| {
        let (seconds, direction) = (ahead_ms.unsigned_abs() / 1000, if ahead_ms > 0 { "ahead of" } else { "behind" });
        let amount = match seconds {
            ..120 => format!("{seconds} seconds"),
            120..172_800 => format!("{} minutes", (seconds + 30) / 60),
            172_800.. => format!("{} days", (seconds + 43_200) / 86_400),
        };
        let affected = "meetings use the time of the other nodes, but this node's log has wrong times, and a bucket or \
                        mail server may refuse the node";
        let fix = "set the clock of that machine, and turn on NTP (`timedatectl set-ntp true`)";
        Finding::problem(CLOCK, format!("the clock is {amount} {direction} the others"), affected, fix).on([node])
    };
    wrong.into_iter().map(finding).collect()
}

fn warnings(warnings: &[NodeWarning]) -> Vec<Finding> {
    let finding = |NodeWarning { node, kind, message }: &NodeWarning| {
        let (check, level, affected) = match kind {
            WarningKind::Disk => (
                DISK,
                Level::Problem,
                "this node takes no new participants or files; if no other node has space, nobody can join a meeting",
            ),
            WarningKind::Health => (HEALTH, Level::Problem, "people on this node; if most nodes have it, everyone"),
            WarningKind::Memory => (MEMORY, Level::Problem, "people who write chat, captions or whiteboards"),
            WarningKind::Settings => (SETTINGS, Level::Problem, "requests succeed on some nodes and fail on others"),
            WarningKind::Keys => ("keys", Level::Warning, "the old keys of the cluster may still be valid"),
            WarningKind::TimeJump => {
                ("retention", Level::Problem, "old data is kept for now; a wrong clock would delete new data too")
            }
            // These have checks of their own, which say more.
            WarningKind::Certificate | WarningKind::Files => return None,
        };
        Some(Finding::from_message(check, message, affected).at(level).on([*node]))
    };
    let passed = [
        (WarningKind::Memory, MEMORY, "no node is short of memory"),
        (WarningKind::Settings, SETTINGS, "the shared settings are equal on all nodes"),
    ];
    let passed = passed.into_iter().filter(|(kind, ..)| warnings.iter().all(|warning| warning.kind != *kind));
    warnings.iter().filter_map(finding).chain(passed.map(|(_, check, summary)| Finding::ok(check, summary))).collect()
}

/// Whether a finding warns of a disk that the status already reports as a problem.
pub(super) fn is_superseded(finding: &Finding, warnings: &[NodeWarning]) -> bool {
    finding.check == DISK && warnings.iter().any(|one| one.kind == WarningKind::Disk && finding.nodes == [one.node])
}

/// Says why the report lacks the findings of a node. Without an `error`, this node does not reach it at all.
pub(super) fn not_examined(status: &Status, node: NodeId, error: Option<&RpcError>) -> Finding {
    let old = status.nodes.iter().find(|one| one.id == node && one.supported_version() < EXAMINES_SINCE);
    let finding = match (error, old) {
        // The check of the links reports this as a problem.
        (None, _) => Finding::skipped(NODES, "not examined, because it can't be reached"),
        (Some(RpcError::Refused { .. }), Some(old)) => {
            Finding::skipped(NODES, format!("not examined, because it runs Plenary {}", old.release()))
        }
        (Some(error), _) => {
            Finding::warning(NODES, format!("not examined: {error}"), "unknown", "run `plenary doctor` on that node")
        }
    };
    finding.on([node])
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn a_clock_that_several_nodes_report_is_named_once() {
        let clock = |node, ahead_ms| WrongClock { node: NodeId::new(node), ahead_ms };
        let wrong = [clock(2, 3_600_010), clock(3, -45_000), clock(2, 3_599_990)];
        assert_faults(
            &clocks(&wrong, 5),
            &["[2] the clock is 60 minutes ahead…NTP", "[3] the clock is 45 seconds behind"],
        );
        assert_eq!((clocks(&[], 1)[0].level, clocks(&[], 2)[0].level), (Level::Skipped, Level::Ok));
    }

    #[test]
    fn a_full_disk_is_reported_once() {
        let full = [NodeWarning { node: NodeId::new(1), kind: WarningKind::Disk, message: String::new() }];
        let low = |node| Finding::warning(DISK, "nearly full", "", "").on([NodeId::new(node)]);
        assert_eq!([1, 2].map(|node| is_superseded(&low(node), &full)), [true, false]);
    }

    #[test]
    fn the_warnings_of_the_status_keep_their_fix() {
        let message = "`http.url` differs from node 3: set the same values".to_owned();
        let found = warnings(&[NodeWarning { node: NodeId::new(1), kind: WarningKind::Settings, message }]);
        assert_faults(&found, &["Problem settings [1] `http.url` differs from node 3 -> set the same values"]);
        assert_eq!((found.len(), found[1].check.as_str()), (2, MEMORY));
    }
}
