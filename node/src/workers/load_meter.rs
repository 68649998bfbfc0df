//! Calculates this node's load from its sessions and their CPU usage.

use std::collections::VecDeque;

use plenary_api::balance::Load;

/// How many measurements (one per second) are kept. The lowest is used, because a short burst does no harm.
const MEASUREMENTS: usize = 3;

/// The minimum number of sessions needed to estimate the cost per session.
const MIN_SESSIONS: u32 = 20;

/// The maximum plausible load per session. If the measured value is higher, other work is causing the load.
const MAX_PER_SESSION: u32 = Load::FULL / 100;

const PERCENT: u32 = Load::FULL / 100;

/// What the node uses besides its workers, in percent.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Usage {
    /// Of the process's CPU limit.
    pub(crate) cpu: u8,
    /// The same without the CPU time of joins.
    pub(crate) cpu_of_calls: u8,
    /// Of the threads that serve clients.
    pub(crate) signalling: u8,
    /// Of `media.bandwidth_mbps`.
    pub(crate) bandwidth: u32,
}

/// Measures the load.
#[derive(Debug)]
pub(crate) struct LoadMeter {
    /// The load at which a node counts as full.
    hard_limit: u32,
    measurements: VecDeque<Measurement>,
    /// The utilisation that one session adds, in parts per million; 0 until it is known.
    per_session: u32,
}

#[derive(Debug, Clone, Copy)]
struct Measurement {
    /// Utilisation in parts per million.
    busy: u32,
    /// The utilisation of the most loaded part. The node relieves that itself, by moving sessions between workers or by
    /// queueing joins, so it makes other nodes preferable but refuses nobody.
    strain: u32,
    sessions: u32,
}

impl LoadMeter {
    pub(crate) const fn new(hard_limit: u32) -> Self {
        Self { hard_limit, measurements: VecDeque::new(), per_session: 0 }
    }

    /// Adds a measurement of the last second. `workers` is each worker's utilisation by media in percent.
    pub(crate) fn record(&mut self, workers: &[u8], usage: Usage, sessions: u32) {
        let busiest = workers.iter().copied().max().unwrap_or(0);
        let count = u32::try_from(workers.len()).unwrap_or(u32::MAX).max(1);
        let average = workers.iter().copied().map(u32::from).sum::<u32>() * PERCENT / count;
        let busy = average.max(usage.bandwidth.max(usage.cpu_of_calls.into()).min(100) * PERCENT);
        let strain = u32::from(busiest.max(usage.signalling).max(usage.cpu)) * PERCENT;
        // Count only the sessions that were open for the whole second.
        let measured = self.measurements.back().map_or(0, |last| last.sessions.min(sessions));
        if measured >= MIN_SESSIONS {
            self.per_session = (busy / measured).min(MAX_PER_SESSION);
        }
        self.measurements.push_back(Measurement { busy, strain, sessions });
        if self.measurements.len() > MEASUREMENTS {
            self.measurements.pop_front();
        }
    }

    /// The load with `sessions` open and `joining` about to open, given a limit of `capacity` sessions.
    pub(crate) fn load(&self, sessions: u32, joining: u32, capacity: u32) -> Load {
        let of_capacity = |sessions: u32| {
            let part = u64::from(sessions) * u64::from(Load::FULL) / u64::from(capacity.max(1));
            u32::try_from(part).unwrap_or(u32::MAX)
        };
        let all = sessions.saturating_add(joining);
        // The session count alone must not mark the node as full until it reaches the operator's `sessions_per_worker`
        // limit.
        let most = if all < capacity { self.hard_limit.saturating_sub(1) } else { u32::MAX };
        let used = of_capacity(all).min(most);
        let (Some(oldest), true) = (self.measurements.front(), self.measurements.len() == MEASUREMENTS) else {
            return Load { used, per_session: of_capacity(1) };
        };
        // Add an estimate for the sessions that were opened after the measurement.
        let new = sessions.saturating_sub(oldest.sessions).saturating_add(joining);
        let busy = self.measurements.iter().map(|one| one.busy).min().unwrap_or(0);
        let busy = busy.saturating_add(self.per_session.saturating_mul(new));
        let strain = self.measurements.iter().map(|one| one.strain).min().unwrap_or(0);
        Load {
            used: used.max(busy).max(strain.min(self.hard_limit.saturating_sub(1))),
            per_session: of_capacity(1).max(self.per_session),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn new_meter() -> LoadMeter {
        LoadMeter::new(Load::FULL / 10 * 9)
    }

    fn percent(load: Load) -> u32 {
        load.percent()
    }

    #[test]
    fn joins_in_progress_take_room_at_once() {
        let meter = new_meter();
        assert_eq!(percent(meter.load(10, 0, 100)), 10);
        assert_eq!(percent(meter.load(10, 45, 100)), 55);
        assert_eq!(meter.load(0, 0, 100).per_session, Load::FULL / 100);
    }

    #[test]
    fn sessions_alone_fill_a_node_only_when_no_place_is_left() {
        let meter = new_meter();
        assert_eq!([89, 90, 99, 100].map(|sessions| percent(meter.load(sessions, 0, 100))), [89, 89, 89, 100]);
        assert_eq!(percent(meter.load(95, 5, 100)), 100);
    }

    #[test]
    fn one_busy_worker_does_not_fill_a_node_whose_others_have_time() {
        let load = |busy: [u8; 4], cpu| {
            let mut meter = new_meter();
            (0..3).for_each(|_| meter.record(&busy, Usage { cpu, cpu_of_calls: cpu, ..Usage::default() }, 0));
            percent(meter.load(0, 0, 8_000))
        };
        assert_eq!(load([100, 20, 20, 20], 40), 89);
        assert_eq!(load([100, 90, 90, 80], 90), 90);
        assert_eq!(load([10, 10, 10, 10], 95), 95, "a limit for the whole process is reached");
    }

    #[test]
    fn joins_make_other_nodes_preferable_but_do_not_fill_a_node() {
        let mut meter = new_meter();
        (0..3).for_each(|_| meter.record(&[5], Usage { cpu: 100, cpu_of_calls: 40, ..Usage::default() }, 0));
        assert_eq!(percent(meter.load(0, 0, 4_000)), 89);
    }

    #[test]
    fn a_node_is_busy_if_it_is_so_for_three_seconds() {
        let mut meter = new_meter();
        for (busy, expected) in [(100, 0), (100, 0), (95, 95), (20, 20), (100, 20), (100, 20), (100, 100)] {
            meter.record(&[busy], Usage::default(), 0);
            assert_eq!(percent(meter.load(0, 0, 4_000)), expected);
        }
    }

    #[test]
    fn new_sessions_are_expected_to_need_as_much_time_as_the_others() {
        let mut meter = new_meter();
        for _ in 0..3 {
            meter.record(&[40], Usage::default(), 100);
        }
        assert_eq!(percent(meter.load(100, 0, 4_000)), 40);
        // Each additional session adds 0.4 %.
        assert_eq!(percent(meter.load(150, 25, 4_000)), 70);
        for _ in 0..3 {
            meter.record(&[70], Usage::default(), 175);
        }
        assert_eq!(percent(meter.load(175, 0, 4_000)), 70, "they are measured now");
    }

    #[test]
    fn the_load_is_known_while_more_and_more_people_join() {
        let mut meter = new_meter();
        for second in 1..=3_u8 {
            meter.record(&[second * 15], Usage::default(), u32::from(second) * 30);
        }
        let load = percent(meter.load(90, 0, 4_000));
        assert!((45..=60).contains(&load), "{load}: it may only be too careful");
    }
}
