//! Separates the CPU time of joins from that of the running calls.
//!
//! A join costs handshakes on its node, and writes on every node. That time is free again a moment later, so a node that
//! counted it would refuse people for whom it has room.

use std::collections::VecDeque;

/// Work that goes on for this many measurements, one per second, counts as load even if it consists of joins.
const WINDOW: usize = 30;

/// A join's handshake and its last writes can fall into the next second.
const JOIN_SECONDS: usize = 2;

/// The most CPU time that counts for one session, in seconds; about twice the measured cost. Any more is other work.
const MAX_PER_SESSION: f64 = 0.01;

#[derive(Debug, Default)]
pub(super) struct JoinCost {
    /// The latest measurements, newest first.
    seconds: VecDeque<Second>,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Second {
    /// The CPU time of everything but the workers' media, in cores.
    pub(super) other_cores: f64,
    /// The sessions of the directory, plus those of this node, since the directory lacks its audience.
    pub(super) sessions: usize,
}

impl JoinCost {
    /// Adds a measurement, and returns the cores that joins have used in it: what exceeds the quietest second.
    pub(super) fn record(&mut self, latest: Second) -> f64 {
        let rises =
            self.seconds.iter().take(JOIN_SECONDS).map(|earlier| latest.sessions.saturating_sub(earlier.sessions));
        let joins = u32::try_from(rises.max().unwrap_or(0)).unwrap_or(u32::MAX);
        self.seconds.push_front(latest);
        self.seconds.truncate(WINDOW);
        let quietest = self.seconds.iter().map(|one| one.other_cores).fold(f64::INFINITY, f64::min);
        (latest.other_cores - quietest).min(f64::from(joins) * MAX_PER_SESSION)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn costs(seconds: impl IntoIterator<Item = (f64, usize)>) -> Vec<f64> {
        let mut cost = JoinCost::default();
        seconds.into_iter().map(|(other_cores, sessions)| cost.record(Second { other_cores, sessions })).collect()
    }

    #[test]
    fn only_the_extra_time_while_sessions_rise_is_that_of_joins() {
        let seconds = [(0.25, 10), (0.75, 10), (0.75, 90), (0.5, 90), (0.5, 90), (1.0, 8)];
        assert_eq!(costs(seconds), [0.0, 0.0, 0.5, 0.25, 0.0, 0.0]);
    }

    #[test]
    fn a_few_joins_do_not_hide_other_work() {
        assert_eq!(costs([(0.0, 10), (0.9, 11)]), [0.0, MAX_PER_SESSION]);
    }

    #[test]
    fn joins_that_never_end_count_as_load() {
        let costs = costs((0..40).map(|second| (if second == 0 { 0.25 } else { 1.0 }, 100 * second)));
        assert_eq!(costs[WINDOW - 1..=WINDOW], [0.75, 0.0]);
    }
}
