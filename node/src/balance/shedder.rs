//! Decides when clients leave a node that keeps running: to shed load, or to join the rest of their meeting.

use std::time::Duration;

use plenary_api::balance::{Clients, Load, LoadLimits, Loads, Rebalancer};
use plenary_directory::model::{Node, NodeId};
use plenary_directory::state::State;
use tokio::time::Instant;

/// How long a node must be full before clients are moved. People who leave meanwhile may free enough capacity.
const GRACE_PERIOD: Duration = Duration::from_secs(5);

/// Each second, 1 session in this many is moved. This is slow enough to measure the effect before too many move.
const SESSIONS_PER_MOVE: u32 = 50;

/// The maximum number of moves per second.
const MAX_MOVES: u32 = 20;

/// Asks clients to move to other nodes.
pub(crate) struct Balancer {
    this: NodeId,
    loads: Loads,
    shedder: LoadShedder,
    rebalancer: Rebalancer,
}

impl Balancer {
    pub(crate) fn new(this: NodeId, clients: Clients, loads: Loads) -> Self {
        Self { this, rebalancer: Rebalancer::new(this, clients, loads.clone()), loads, shedder: LoadShedder::default() }
    }

    /// Call this every second, with this node's load and its number of open sessions.
    pub(crate) fn tick(&mut self, state: &State, now: Instant, load: Load, sessions: u32) {
        let count = self.shedder.moves(now, self.loads.limits(), load.used, sessions);
        // A draining node already moves all its clients.
        let is_in_service = state.node(self.this).is_some_and(Node::is_in_service);
        if count == 0 {
            self.rebalancer.end_overload();
        } else if is_in_service && self.loads.has_room_elsewhere(state, self.this) {
            let asked = self.rebalancer.shed(state, now.into_std(), count as usize);
            metrics::counter!("plenary_relief_moves_total").increment(asked as u64);
        }
        let asked = self.rebalancer.gather(state, now.into_std());
        metrics::counter!("plenary_gather_moves_total").increment(asked as u64);
    }
}

/// Starts shedding at the hard limit and stops below the soft limit. This hysteresis keeps clients from moving back and
/// forth.
#[derive(Debug, Default)]
struct LoadShedder {
    /// When the load reached the hard limit; `None` while it is below.
    full_since: Option<Instant>,
    is_active: bool,
}

impl LoadShedder {
    /// Returns how many open sessions should move now. Call this every second with the current load.
    fn moves(&mut self, now: Instant, limits: LoadLimits, used: u32, sessions: u32) -> u32 {
        if used < limits.hard {
            self.full_since = None;
        } else if now.saturating_duration_since(*self.full_since.get_or_insert(now)) >= GRACE_PERIOD {
            self.is_active = true;
        }
        if used < limits.soft {
            self.is_active = false;
        }
        if self.is_active { (sessions / SESSIONS_PER_MOVE).clamp(1, MAX_MOVES) } else { 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn people_move_from_the_hard_limit_down_to_the_soft_one() {
        let (mut shedder, start, mut seconds) = (LoadShedder::default(), Instant::now(), 0);
        let mut after = |load: u32, sessions: u32| {
            seconds += 1;
            let now = start + Duration::from_secs(seconds);
            shedder.moves(now, LoadLimits::percent(70, 90), load * (Load::FULL / 100), sessions)
        };
        assert_eq!(
            [95, 95, 95, 80, 95, 95, 95, 95, 95].map(|load| after(load, 100)),
            [0; 9],
            "not full for five seconds"
        );
        assert_eq!([95, 85, 71].map(|load| after(load, 100)), [2; 3]);
        assert_eq!([69, 75, 89].map(|load| after(load, 100)), [0; 3], "there is room again");
        for _ in 0..5 {
            after(90, 100);
        }
        assert_eq!([10, 100, 10_000].map(|sessions| after(90, sessions)), [1, 2, 20]);
    }
}
