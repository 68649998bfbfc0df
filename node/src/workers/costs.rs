//! The measured cost of each media worker's sessions, from which new sessions are placed and running ones moved.

/// Utilisation is counted in these parts of a percent, since one session can cost less than a percent.
const PERCENT: u32 = 100;

/// A room grows on its worker up to this utilisation. The rest is for cameras that go on.
const FILL: u32 = 50 * PERCENT;

/// Sessions leave a worker with this utilisation.
const HOT: u32 = 70 * PERCENT;

/// Splitting a room costs a relay, so it needs a worker whose utilisation is lower by this much.
const WORTHWHILE: u32 = 25 * PERCENT;

/// The most sessions that leave a worker in one round. Each needs a handshake and keyframes.
const MAX_MOVES: u32 = 25;

#[derive(Debug, Default)]
pub(super) struct Costs(Vec<Cost>);

#[derive(Debug, Clone, Copy, Default)]
struct Cost {
    latest: u32,
    /// The lower of the last two measurements, plus an estimate for the sessions that were placed since.
    used: u32,
    per_session: u32,
}

impl Costs {
    pub(super) fn new(workers: usize) -> Self {
        Self(vec![Cost::default(); workers])
    }

    pub(super) fn record(&mut self, worker: usize, percent: u8, sessions: u32) {
        let latest = u32::from(percent) * PERCENT;
        let used = latest.min(self.0[worker].latest);
        self.0[worker] = Cost { latest, used, per_session: used.checked_div(sessions).unwrap_or(0) };
    }

    /// Counts a new session, which costs as much as those on the other workers of its room.
    pub(super) fn add(&mut self, worker: usize, of_room: impl Iterator<Item = usize>) {
        self.0[worker].used += of_room.map(|other| self.0[other].per_session).max().unwrap_or(0);
    }

    /// The utilisation in steps that are larger than the noise.
    pub(super) fn step(&self, worker: usize) -> u32 {
        self.0[worker].used / (10 * PERCENT)
    }

    /// Whether a worker's rooms should keep growing on it.
    pub(super) fn has_room(&self, worker: usize) -> bool {
        let used = self.0[worker].used;
        used < FILL || self.0.iter().all(|other| used < other.used + WORTHWHILE)
    }

    /// How many sessions should leave a worker.
    pub(super) fn surplus(&self, worker: usize) -> u32 {
        let Cost { used, per_session, .. } = self.0[worker];
        if used < HOT || self.has_room(worker) {
            return 0;
        }
        let lowest = self.0.iter().map(|other| other.used).min().unwrap_or(used);
        (used - FILL.max(u32::midpoint(used, lowest))).checked_div(per_session).unwrap_or(0).min(MAX_MOVES)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sessions_leave_a_hot_worker_only_for_a_much_cooler_one() {
        let surplus = |percents: [u8; 2], seconds: usize| {
            let mut costs = Costs::new(2);
            (0..2 * seconds).for_each(|turn| costs.record(turn % 2, percents[turn % 2], 20));
            costs.surplus(0)
        };
        assert_eq!([[100, 0], [100, 60], [100, 80], [65, 0]].map(|percents| surplus(percents, 2)), [10, 4, 0, 0]);
        assert_eq!(surplus([100, 0], 1), 0, "a burst");
    }
}
