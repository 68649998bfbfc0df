//! Whether this node is in contact with its cluster, and which nodes it can't reach. This is the single source for the
//! log, `/readyz`, error responses and `plenary cluster status`.

use std::sync::Arc;
use std::time::Duration;

use plenary_cluster::raft::RaftNode;
use plenary_directory::directory::{Directory, RaftStatus};
use plenary_directory::model::{NodeId, Timestamp};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::link::{ControlLink, Silence};
use crate::ticks;

/// How often connectivity is checked for changes to log.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// A loss of contact is logged after this time, which is longer than an election.
const LOG_AFTER: Duration = Duration::from_secs(3);

/// A node that does not respond.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unreachable {
    pub node: NodeId,
    pub since: Timestamp,
    /// Why the latest attempt to connect failed, with the addresses.
    pub reason: String,
}

/// This node's contact with the others.
pub(crate) struct Connectivity {
    directory: Arc<RaftNode>,
    control: Arc<ControlLink>,
}

impl Connectivity {
    pub(crate) const fn new(directory: Arc<RaftNode>, control: Arc<ControlLink>) -> Self {
        Self { directory, control }
    }

    /// The members that do not respond to this node, by id.
    pub(crate) fn unreachable(&self) -> Vec<Unreachable> {
        let (state, raft) = (self.directory.read_local(), self.directory.status());
        let is_member = |node: NodeId| state.is_member(node) || raft.voters.contains(&node);
        let silent = self.control.peers().into_iter().filter(|peer| is_member(peer.node));
        let silent = silent.filter_map(|peer| peer.silence.map(|silence| (peer.node, silence)));
        silent.map(|(node, Silence { since, reason })| Unreachable { node, since, reason }).collect()
    }

    /// Why this node can't serve requests that need the cluster, in plain words for clients. `None` if it can.
    pub(crate) fn problem(&self) -> Option<String> {
        let raft = self.directory.status();
        if !raft.quorum {
            return Some(describe(&raft, &self.unreachable()));
        }
        let text = match self.directory.epoch() {
            _ if !self.directory.must_register() => return None,
            0 => "this node is starting and registering with its cluster",
            _ => "the cluster has declared this node down because it did not respond; it is registering again",
        };
        Some(text.to_owned())
    }

    /// Logs each loss of contact once, with its cause, and logs when contact is restored.
    pub(crate) async fn log_changes(&self, cancelled: CancellationToken) {
        let mut lost: Option<Instant> = None;
        let mut is_logged = false;
        let mut checks = ticks::interval(CHECK_INTERVAL);
        while cancelled.run_until_cancelled(checks.tick()).await.is_some() {
            match (self.problem(), lost) {
                (Some(_), None) => lost = Some(Instant::now()),
                (Some(problem), Some(since)) if !is_logged && since.elapsed() >= LOG_AFTER => {
                    is_logged = true;
                    let reasons: Vec<String> = self
                        .unreachable()
                        .into_iter()
                        .map(|one| format!("node {}: {}", one.node, one.reason))
                        .collect();
                    tracing::warn!(
                        problem,
                        unreachable = reasons.join("; "),
                        "no contact with the cluster; this node keeps trying. If the other nodes have new addresses, name \
                         one of them in `control.peers` or with --join; if a majority is permanently lost, stop this node and run \
                         `plenary cluster recover`"
                    );
                }
                (Some(_), Some(_)) | (None, None) => {}
                (None, Some(since)) => {
                    if is_logged {
                        tracing::info!(seconds = since.elapsed().as_secs(), "in contact with the cluster again");
                    }
                    (lost, is_logged) = (None, false);
                }
            }
        }
    }
}

/// Explains why there is no quorum. Clients see this, so it has no addresses.
fn describe(raft: &RaftStatus, unreachable: &[Unreachable]) -> String {
    let silent: Vec<&Unreachable> = unreachable.iter().filter(|one| raft.voters.contains(&one.node)).collect();
    let (Some(since), true) = (silent.iter().map(|one| one.since).min(), 2 * silent.len() >= raft.voters.len()) else {
        return if raft.voters.is_empty() {
            "no other node has contacted this one yet; check that its control address is reachable over UDP".to_owned()
        } else {
            "the cluster is electing a leader".to_owned()
        };
    };
    let nodes: Vec<String> = silent.iter().map(|one| format!("node {}", one.node)).collect();
    let verb = if nodes.len() == 1 { "does" } else { "do" };
    format!("this node can't reach a majority of its cluster: {} {verb} not respond since {since}", nodes.join(" and "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn silent(node: u64, second: i64) -> Unreachable {
        let since = Timestamp::from_millis(1_790_000_000_000 + second * 1000);
        Unreachable { node: NodeId::new(node), since, reason: "no response from 192.0.2.2:4510".to_owned() }
    }

    #[test]
    fn clients_are_told_which_nodes_are_missing_but_no_addresses() {
        let voters = [1, 2, 3].map(NodeId::new).to_vec();
        let learners = vec![NodeId::new(4)];
        let raft = RaftStatus {
            node: NodeId::new(1),
            term: 1,
            leader: None,
            last_log: 0,
            applied: 0,
            voters,
            learners,
            quorum: false,
            full_disk: None,
        };
        let text = describe(&raft, &[silent(2, 5), silent(3, 1), silent(4, 0)]);
        assert!(text.contains("node 2 and node 3 do not respond since ") && !text.contains("192.0.2"), "{text}");
        assert!(text.ends_with(&silent(3, 1).since.to_string()), "{text}");
        assert_eq!(describe(&raft, &[silent(2, 5)]), "the cluster is electing a leader", "two of three are there");
        let fresh = RaftStatus { voters: Vec::new(), ..raft };
        assert!(describe(&fresh, &[]).contains("no other node has contacted this one yet"));
    }
}
