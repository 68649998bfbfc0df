//! The time that the nodes agree on ([`crate::health::clock_skew`]), and the handling of wrong clocks.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use plenary_directory::clock::Clock;
use plenary_directory::model::{NodeId, Timestamp};
use plenary_directory::state::{Command, State};

use super::node::RaftNode;

/// Until it reaches this age, a cluster may be set back to before its creation, in case a clock was ahead then.
const NEW_CLUSTER_AGE: Duration = Duration::from_hours(24);

impl RaftNode {
    /// The time of this node's clock, unless a majority of the other clocks disagrees.
    #[must_use]
    pub fn time(&self) -> Timestamp {
        self.clocks.lock().time(self.clock.now(), self.uptime(), || self.read_state().now())
    }

    /// A clock that returns [`RaftNode::time`] for as long as this node exists.
    #[must_use]
    pub fn agreed_clock(self: &Arc<Self>) -> Clock {
        let (node, own) = (Arc::downgrade(self), self.clock.clone());
        Clock::from_fn(move || node.upgrade().map_or_else(|| own.now(), |node| node.time()))
    }

    /// The nodes whose clocks are known to be wrong, with their offset in milliseconds (positive if ahead).
    #[must_use]
    pub fn wrong_clocks(&self) -> BTreeMap<NodeId, i64> {
        self.clocks.lock().wrong().clone()
    }

    /// Records a reading of another node's wall clock.
    pub(super) fn record_clock(&self, node: NodeId, time: Timestamp) {
        self.clocks.lock().record(node, time, self.uptime());
    }

    /// Reports wrong clocks: the leader reports those of all nodes, and other nodes only their own. The leader also
    /// sets the cluster time back if it is ahead of the clocks, and confirms a jump that is real.
    pub(super) async fn check_clocks(&self, state: &State, leads: bool) {
        let up = state.up_nodes().len();
        let found = self.clocks.lock().compare(self.id, self.clock.now(), self.uptime(), state.now(), up);
        let seconds =
            i32::try_from(found.own_error / 1000).unwrap_or(if found.own_error > 0 { i32::MAX } else { i32::MIN });
        metrics::gauge!("plenary_clock_error_seconds").set(seconds);
        for (node, ahead_ms) in found.wrong.into_iter().filter(|(node, _)| leads || *node == self.id) {
            tracing::warn!(
                %node,
                ahead_ms,
                "the clock of a node is wrong, and the cluster uses the time of the other nodes: set the clock of that \
                 machine, such as with `timedatectl set-ntp true`"
            );
        }
        for node in found.corrected.into_iter().filter(|node| leads || *node == self.id) {
            tracing::info!(%node, "the clock of a node is right again");
        }
        let may_return = |to: &Timestamp| leads && state.cluster_version() >= 2 && is_plausible(state, *to);
        if let Some(to) = found.set_back_to.filter(may_return) {
            let from = state.now();
            tracing::warn!(%from, %to, "a wrong clock had put the time of the cluster ahead; it is set back");
            self.propose_or_log(Command::SetTimeBack { to }).await;
        }
        let is_awaited = |time: &Timestamp| leads && state.time_jump(*time).is_some() && state.can_confirm_time(*time);
        if let Some(time) = self.confirmed_time(state).filter(is_awaited) {
            self.propose_or_log(Command::ConfirmTime { time }).await;
        }
    }

    /// The agreed time, if a second clock or a day of uptime confirms it.
    fn confirmed_time(&self, state: &State) -> Option<Timestamp> {
        let mut clocks = self.clocks.lock();
        let agreement = clocks.agreement(self.clock.now(), self.uptime(), || state.now());
        clocks.confirms(agreement, self.uptime()).then_some(agreement.time)
    }
}

/// Whether `to` is plausible as the correct time. A time before the cluster's creation means that the clock is behind,
/// for example after booting without a clock battery. Trusting it would move all records back to that time.
fn is_plausible(state: &State, to: Timestamp) -> bool {
    let created_at = state.totals().created_at;
    let age = Duration::from_millis(state.now().millis_since(created_at));
    to >= created_at || age < NEW_CLUSTER_AGE
}

#[cfg(test)]
impl RaftNode {
    /// How many other nodes have recently sent their time.
    pub(super) fn known_clocks(&self) -> usize {
        self.clocks.lock().known(self.uptime())
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::state::{Proposal, ProposalId};

    use super::*;

    const fn day(number: i64) -> Timestamp {
        Timestamp::from_millis(1_790_000_000_000 + number * 24 * 3_600_000)
    }

    /// A cluster that was created on day 0 and last changed on day `last`.
    fn cluster(last: i64) -> State {
        let mut state = State::default();
        for (index, time) in [(1, day(0)), (2, day(last))] {
            let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: index };
            let command = Command::SetClusterVersion { version: 2 };
            state.apply(index, &Proposal { id, time, command, author: None });
        }
        state
    }

    #[test]
    fn a_clock_from_before_the_cluster_was_created_is_not_believed() {
        assert!(is_plausible(&cluster(300), day(200)));
        assert!(!is_plausible(&cluster(300), day(-1)), "the clock was reset");
        assert!(is_plausible(&cluster(0), day(-1)), "the clock was ahead when the cluster was created");
    }
}
