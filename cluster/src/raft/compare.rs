//! Compares fingerprints of the state with the other members, every thousand entries.
//!
//! Members that apply the same log must reach the same state, but a bug, faulty memory or undetected disk corruption
//! can make a member diverge. A member therefore stops if a majority of the voters agrees on a different fingerprint.
//! Without such a majority, the mismatch is logged and counted for an operator to investigate. A fed node
//! ([`super::tree`]) asks the voters only if its feeder does not confirm its fingerprint.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::time::Duration;

use plenary_directory::model::NodeId;
use plenary_directory::state::Digest;
use tokio::sync::watch;

use super::node::RaftNode;
use super::wire::{Kind, decode_reply, encode_request};
use crate::runtime::{now, sleep_until};
use crate::store::Fingerprints;

/// How often to ask again when a member has not yet applied the log index being compared.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// How long to keep collecting the fingerprints for one log index.
const COLLECT_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a fed node waits for its feeder to compute a fingerprint.
const FEEDER_TIMEOUT: Duration = Duration::from_secs(1);

/// Deadline of one request.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(500);

pub(super) async fn run(node: Weak<RaftNode>, mut fingerprints: watch::Receiver<Fingerprints>) {
    while fingerprints.changed().await.is_ok() {
        let Some((index, digest)) = fingerprints.borrow_and_update().back().copied() else { continue };
        let mut next = now();
        let (feeder_deadline, deadline) = (next + FEEDER_TIMEOUT, next + COLLECT_TIMEOUT);
        let mut received = BTreeMap::new();
        // If a newer fingerprint arrives, the outer loop continues with that one.
        while !fingerprints.has_changed().unwrap_or(true) && now() < deadline {
            sleep_until(next).await;
            next = now() + RETRY_INTERVAL;
            let Some(node) = node.upgrade() else { return };
            if let Some(feeder) = node.feeder() {
                match node.request_fingerprint(feeder, index).await {
                    Some(theirs) if theirs == digest => break,
                    None if now() < feeder_deadline => continue,
                    Some(_) | None => {}
                }
            }
            if node.request_fingerprints(index, &mut received).await {
                break;
            }
        }
        let Some(node) = node.upgrade() else { return };
        node.evaluate(index, digest, &received);
    }
}

impl RaftNode {
    /// Requests the fingerprints that are still missing from voters. Returns true when all have arrived.
    async fn request_fingerprints(&self, index: u64, received: &mut BTreeMap<NodeId, Digest>) -> bool {
        let mut all = true;
        for voter in self.voters().into_iter().filter(|voter| *voter != self.id) {
            if received.contains_key(&voter) {
                continue;
            }
            match self.request_fingerprint(voter, index).await {
                Some(digest) => drop(received.insert(voter, digest)),
                None => all = false,
            }
        }
        all
    }

    async fn request_fingerprint(&self, from: NodeId, index: u64) -> Option<Digest> {
        let reply = self.call(from, encode_request(Kind::Fingerprint, &index).ok()?, REQUEST_TIMEOUT).await.ok()?;
        decode_reply::<Option<Digest>, _>(&reply).ok()?
    }

    fn evaluate(&self, index: u64, own: Digest, received: &BTreeMap<NodeId, Digest>) {
        match compare_fingerprints(self.id, own, &self.voters(), received) {
            Comparison::Equal => {}
            Comparison::Undecided { differing } => {
                metrics::counter!("plenary_directory_fingerprint_conflicts_total").increment(1);
                tracing::warn!(
                    index,
                    ?differing,
                    "members have different states, and there is no majority for one of them"
                );
            }
            Comparison::Deviating => {
                metrics::counter!("plenary_directory_fingerprint_conflicts_total").increment(1);
                self.stop_with(format!(
                    "its state at log index {index} differs from that of the majority: move the node's `data_dir` \
                     away and join the cluster again"
                ));
            }
        }
    }

    /// This member's fingerprint at a log index. Only the most recent fingerprints are kept.
    pub(super) fn fingerprint(&self, index: u64) -> Option<Digest> {
        let fingerprints = self.view.fingerprints();
        let fingerprints = fingerprints.borrow();
        fingerprints.iter().find(|(at, _)| *at == index).map(|(_, digest)| *digest)
    }
}

/// The result of comparing fingerprints.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Comparison {
    /// All received fingerprints are equal.
    Equal,
    /// Some fingerprints differ, but no majority agrees on a different one.
    Undecided {
        /// The members with another fingerprint.
        differing: Vec<NodeId>,
    },
    /// A majority of the voters agrees on a different fingerprint.
    Deviating,
}

fn compare_fingerprints(
    own_id: NodeId,
    own: Digest,
    voters: &BTreeSet<NodeId>,
    received: &BTreeMap<NodeId, Digest>,
) -> Comparison {
    let differing: Vec<NodeId> = received.iter().filter(|(_, digest)| **digest != own).map(|(id, _)| *id).collect();
    if differing.is_empty() {
        return Comparison::Equal;
    }
    let largest_group = differing
        .iter()
        .map(|id| received.values().filter(|digest| **digest == received[id]).count())
        .max()
        .unwrap_or(0);
    debug_assert!(!received.contains_key(&own_id), "a node does not send a request to itself");
    if largest_group > voters.len() / 2 { Comparison::Deviating } else { Comparison::Undecided { differing } }
}

#[cfg(test)]
mod tests {
    use plenary_directory::state::State;

    use super::*;

    #[test]
    fn only_a_majority_decides_which_state_is_wrong() {
        let id = NodeId::new;
        let voters = BTreeSet::from([id(1), id(2), id(3)]);
        let own = State::default().digest().expect("encodes");
        let mut other = State::default();
        other.advance(7);
        let other = other.digest().expect("encodes");
        let compare = |received: &[(u64, Digest)]| {
            compare_fingerprints(
                id(1),
                own,
                &voters,
                &received.iter().map(|(node, digest)| (id(*node), *digest)).collect(),
            )
        };
        assert_eq!(compare(&[]), Comparison::Equal);
        assert_eq!(compare(&[(2, own), (3, own)]), Comparison::Equal);
        assert_eq!(compare(&[(2, other), (3, own)]), Comparison::Undecided { differing: vec![id(2)] });
        assert_eq!(compare(&[(3, other)]), Comparison::Undecided { differing: vec![id(3)] });
        assert_eq!(compare(&[(2, other), (3, other)]), Comparison::Deviating);
    }
}
