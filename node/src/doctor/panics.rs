//! Reports the commands that were rejected because of a bug, as long as a node runs the release that has it.

use plenary_directory::model::Timestamp;
use plenary_directory::state::{Panics, State};

use super::finding::Finding;

const CHECK: &str = "panics";

/// A panic is a problem for this many milliseconds, and then a warning.
const RECENT_MS: u64 = 24 * 3_600_000;

pub(super) fn check(state: &State, now: Timestamp) -> Vec<Finding> {
    let is_running = |release: &str| state.nodes().any(|node| node.release() == release);
    let unfixed = state.panics().filter(|(_, panics)| is_running(&panics.release));
    unfixed.map(|(kind, panics)| judge(kind, panics, now)).collect()
}

fn judge(kind: &str, panics: &Panics, now: Timestamp) -> Finding {
    let Panics { release, count, node, latest_at } = panics;
    let age_ms = now.millis_since(*latest_at);
    let summary = format!(
        "a bug in Plenary {release} has rejected {count} command(s) of the kind {kind}, the latest {} min ago",
        age_ms / 60_000
    );
    let affected = "these changes were not made, and their requests got an error; calls continue";
    let fix = format!("report the panic in the log of node {node}, and upgrade to a release with the fix");
    if age_ms < RECENT_MS {
        Finding::problem(CHECK, summary, affected, fix)
    } else {
        Finding::warning(CHECK, summary, affected, fix)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use plenary_directory::clock::Clock;
    use plenary_directory::directory::Directory;
    use plenary_directory::local::Local;
    use plenary_directory::model::{Node, NodeId};
    use plenary_directory::state::Command;

    use super::super::finding::assert_faults;
    use super::*;

    #[tokio::test]
    async fn a_panic_is_reported_until_no_node_runs_its_release() {
        let (clock, node) = (Clock::system(), NodeId::new(1));
        let directory = Local::single(clock.clone(), 1);
        let found = |hours| check(&directory.read_local(), clock.now().after(Duration::from_hours(hours)));
        assert_faults(&found(0), &[]);
        directory.propose(None, Command::RecordPanic { kind: "Poll.Vote".to_owned(), node }).await.unwrap_err();
        assert_faults(&found(0), &["Problem panics…1 command(s) of the kind Poll.Vote…log of node 1"]);
        assert_faults(&found(25), &["Warning panics"]);
        let Node { addresses, workers, zone, .. } = directory.read_local().node(node).unwrap().clone();
        let upgrade = Command::RegisterNode { node, addresses, workers, zone, version: "fixed".to_owned() };
        directory.propose(None, upgrade).await.unwrap();
        assert_faults(&found(0), &[]);
    }
}
