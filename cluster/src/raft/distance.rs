//! Uses the measured round trips between members: timeouts grow with them, and leadership moves to the voter that is
//! nearest to a majority, since every write waits for that round trip.

use std::sync::Weak;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use plenary_directory::model::{Node, NodeId};

use super::node::RaftNode;
use super::wire::{Kind, decode_reply, encode_request};
use crate::runtime::{now, sleep_until};

/// How often the leader looks for a nearer voter.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// How many checks in a row must find the same voter. A transfer delays writes, so brief congestion must not cause one.
const CHECKS_BEFORE_TRANSFER: u32 = 3;

/// The least that a transfer must save per write. It must also save a third of the time.
const MIN_GAIN: Duration = Duration::from_millis(30);

const REQUEST_TIMEOUT: Duration = Duration::from_millis(500);

/// The first cluster version whose members answer [`Kind::Distance`].
const DISTANCE_SINCE: u8 = 3;

/// Transfers leadership when another voter is clearly nearer to a majority.
pub(super) async fn run(node: Weak<RaftNode>) {
    let (mut last_found, mut checks) = (None, 0);
    loop {
        sleep_until(now() + CHECK_INTERVAL).await;
        let Some(node) = node.upgrade() else { return };
        let found = node.nearer_voter().await;
        checks = if found == last_found { checks + 1 } else { 1 };
        last_found = found;
        if checks == CHECKS_BEFORE_TRANSFER {
            checks = 0;
            if found.is_some() {
                let transfer = node.offer_leadership(found).await;
                tracing::info!(?transfer, "this node transfers leadership to a voter that is nearer to a majority");
            }
        }
    }
}

impl RaftNode {
    /// The longest round trip to a voter, as of the last [`RaftNode::measure_distances`].
    pub(super) fn longest_round_trip(&self) -> Duration {
        Duration::from_micros(self.longest_round_trip_micros.load(Ordering::Relaxed))
    }

    pub(super) fn measure_distances(&self) {
        let longest = self.voter_round_trips().into_iter().flatten().max().unwrap_or_default();
        self.longest_round_trip_micros.store(micros(longest), Ordering::Relaxed);
    }

    /// The round trip in microseconds within which this node reaches a majority of the voters, if it reaches one.
    pub(super) fn majority_distance(&self) -> Option<u64> {
        majority_round_trip(self.voter_round_trips()).map(micros)
    }

    /// The round trip to each voter; `None` for those without a connection.
    fn voter_round_trips(&self) -> Vec<Option<Duration>> {
        let measure = |voter| if voter == self.id { Some(Duration::ZERO) } else { self.network.round_trip(voter) };
        self.voters().into_iter().map(measure).collect()
    }

    /// If this node leads, the voter in another zone that should lead instead.
    async fn nearer_voter(&self) -> Option<NodeId> {
        let state = self.read_state();
        if self.leader() != Some(self.id) || state.cluster_version() < DISTANCE_SINCE {
            return None;
        }
        let own = self.majority_distance()?;
        let wanted = own.checked_sub(micros(MIN_GAIN).max(own / 3))?;
        let zone = &state.node(self.id)?.zone;
        let can_lead = |node: &Node| node.zone != *zone && node.is_available();
        let candidates = self.voters().into_iter().filter(|voter| state.node(*voter).is_some_and(can_lead));
        let distances = join_all(candidates.map(|voter| self.request_distance(voter))).await;
        let distances: Vec<(u64, NodeId)> = distances.into_iter().flatten().collect();
        // Take the first of the voters that are about equally near, so that successive checks agree.
        let limit = wanted.min(distances.iter().min()?.0.saturating_add(micros(MIN_GAIN)));
        distances.into_iter().find(|(distance, _)| *distance <= limit).map(|(_, voter)| voter)
    }

    async fn request_distance(&self, voter: NodeId) -> Option<(u64, NodeId)> {
        let reply = self.call(voter, encode_request(Kind::Distance, &()).ok()?, REQUEST_TIMEOUT).await.ok()?;
        Some((decode_reply::<Option<u64>, _>(&reply).ok()??, voter))
    }
}

fn majority_round_trip(voters: Vec<Option<Duration>>) -> Option<Duration> {
    let others_needed = voters.len() / 2;
    let mut connected: Vec<Duration> = voters.into_iter().flatten().collect();
    connected.sort_unstable();
    connected.get(others_needed).copied()
}

fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}
