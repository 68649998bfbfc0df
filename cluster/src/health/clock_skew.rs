//! Compares the wall clocks of the nodes, so that one wrong clock can't determine the cluster time.
//!
//! ```text
//! own clock ─► does a majority of the clocks agree with it? ── yes ─► the time
//! readings of the other clocks ──┘                          └─ no ─► the time that a majority agrees on
//! ```
//!
//! Nodes send their time with the reports of the failure detector. Between two readings, this node extrapolates the
//! other clock with its monotonic clock. Small differences are normal and ignored: the leader then uses its own clock.

use std::collections::BTreeMap;
use std::time::Duration;

use plenary_directory::model::{NodeId, Timestamp};

/// The largest offset at which a clock still counts as correct. NTP steps, leap seconds and report delays are smaller.
const MAX_DIFFERENCE: Duration = Duration::from_secs(10);

/// The most by which the delays of two readings of one clock usually differ.
const MAX_JITTER: Duration = Duration::from_secs(1);

/// How long a reading is valid. An older reading means that its node is down, or that this process was suspended and
/// its monotonic clock stopped.
const READING_TTL: Duration = Duration::from_secs(10);

/// How long a clock must be wrong before it is reported or the cluster time is set back. The delay is needed because
/// after a process suspension, the readings are stale until the next reports arrive.
const CONFIRMATION: Duration = Duration::from_secs(3);

/// After the time has kept pace with the uptime for this long, it counts as confirmed.
const STEADY_FOR: Duration = Duration::from_hours(24);

/// A larger step of the time restarts [`STEADY_FOR`].
const MAX_STEP: Duration = Duration::from_hours(1);

/// The last readings of the other nodes' wall clocks, each with this process's uptime when it was taken.
#[derive(Debug, Default)]
pub(crate) struct SkewDetector {
    readings: BTreeMap<NodeId, (Timestamp, Duration)>,
    /// The uptime at which each clock was first seen to be wrong.
    wrong_since: BTreeMap<NodeId, Duration>,
    /// Clocks that are known to be wrong, with their offset in milliseconds (positive if ahead).
    wrong: BTreeMap<NodeId, i64>,
    /// The uptime at which the cluster time was first seen to be ahead of the clocks.
    ahead_since: Option<Duration>,
    /// The agreed time after its last step, with the uptime then.
    steady_since: Option<(Timestamp, Duration)>,
    /// The reading of this node's clock at the last comparison, if a majority agreed with it.
    trusted: Option<(Timestamp, Duration)>,
}

/// The time that the nodes' clocks agree on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Agreement {
    pub(crate) time: Timestamp,
    /// The number of clocks that were compared; `None` if there is no majority that agrees.
    majority_of: Option<usize>,
}

/// The result of one comparison.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Findings {
    /// The offset of this node's clock in milliseconds (positive if ahead).
    pub(crate) own_error: i64,
    /// Newly detected wrong clocks, with their offset in milliseconds (positive if ahead).
    pub(crate) wrong: BTreeMap<NodeId, i64>,
    /// Clocks that were wrong and are now correct.
    pub(crate) corrected: Vec<NodeId>,
    /// The time to set the cluster back to, if the cluster time is ahead.
    pub(crate) set_back_to: Option<Timestamp>,
}

impl SkewDetector {
    /// Records the time that the clock of another node shows.
    pub(crate) fn record(&mut self, node: NodeId, time: Timestamp, uptime: Duration) {
        if !self.readings.insert(node, (time, uptime)).is_some_and(|last| continues(last, time, uptime)) {
            self.trusted = None;
        }
    }

    /// The time of [`SkewDetector::agreement`]. The leader needs it for every write, so unless a clock has stepped since
    /// the last comparison, the readings are not visited.
    pub(crate) fn time(&self, own: Timestamp, uptime: Duration, cluster: impl FnOnce() -> Timestamp) -> Timestamp {
        let is_trusted = self.trusted.is_some_and(|reading| continues(reading, own, uptime));
        if is_trusted { own } else { self.agreement(own, uptime, cluster).time }
    }

    /// The time that this node's clock (`own`) and the others agree on. Without a majority, it picks the earliest
    /// reading that is not behind the cluster time, because a cluster time in the future is harder to correct.
    pub(crate) fn agreement(&self, own: Timestamp, uptime: Duration, cluster: impl FnOnce() -> Timestamp) -> Agreement {
        let mut all: Vec<Timestamp> = self.others(uptime).map(|(_, time)| time).collect();
        all.push(own);
        let count = all.len();
        let is_majority = |time: Timestamp| all.iter().filter(|one| !differ(**one, time)).count() * 2 > count;
        if is_majority(own) {
            return Agreement { time: own, majority_of: Some(count) };
        }
        let mut sorted = all.clone();
        sorted.sort_unstable();
        // If a majority of the clocks agrees, the median is one of those clocks.
        let median = sorted[(count - 1) / 2];
        if is_majority(median) {
            return Agreement { time: median, majority_of: Some(count) };
        }
        let cluster = cluster();
        let plausible = sorted.iter().find(|time| **time >= cluster || !differ(**time, cluster));
        Agreement { time: plausible.or_else(|| sorted.last()).copied().unwrap_or(own), majority_of: None }
    }

    /// Compares each clock with the agreed time, and the agreed time with the cluster time. `nodes` is the number of
    /// nodes that are up.
    pub(crate) fn compare(
        &mut self,
        node: NodeId,
        own: Timestamp,
        uptime: Duration,
        cluster: Timestamp,
        nodes: usize,
    ) -> Findings {
        let Agreement { time, majority_of } = self.agreement(own, uptime, || cluster);
        self.trusted = (time == own && majority_of.is_some()).then_some((own, uptime));
        let all: Vec<(NodeId, Timestamp)> = self.others(uptime).chain([(node, own)]).collect();
        let error = |shown: Timestamp| shown.millis().saturating_sub(time.millis());
        let mut findings = Findings { own_error: error(own), ..Findings::default() };
        let is_confirmed = |since: Duration| uptime.saturating_sub(since) >= CONFIRMATION;
        let (since_before, wrong_before) = (std::mem::take(&mut self.wrong_since), std::mem::take(&mut self.wrong));
        for (node, shown) in all {
            let was_wrong = wrong_before.contains_key(&node);
            if !differ(shown, time) {
                findings.corrected.extend(was_wrong.then_some(node));
                continue;
            }
            let since = since_before.get(&node).copied().unwrap_or(uptime);
            self.wrong_since.insert(node, since);
            if is_confirmed(since) {
                self.wrong.insert(node, error(shown));
                if !was_wrong {
                    findings.wrong.insert(node, error(shown));
                }
            }
        }
        let is_ahead = cluster > time && differ(cluster, time) && majority_of.is_some_and(|count| count * 2 > nodes);
        self.ahead_since = is_ahead.then(|| self.ahead_since.unwrap_or(uptime));
        findings.set_back_to = self.ahead_since.is_some_and(is_confirmed).then_some(time);
        findings
    }

    /// Whether a second clock shows the agreed time, or that time has run steadily for a day. Call this regularly.
    pub(crate) fn confirms(&mut self, Agreement { time, majority_of }: Agreement, uptime: Duration) -> bool {
        let has_kept_pace = |(then, at): &(Timestamp, Duration)| {
            Duration::from_millis(time.millis_since(*then)).abs_diff(uptime.saturating_sub(*at)) <= MAX_STEP
        };
        let (then, at) = self.steady_since.filter(has_kept_pace).unwrap_or((time, uptime));
        self.steady_since = Some((then, at));
        majority_of.is_some_and(|clocks| clocks > 1) || uptime.saturating_sub(at) >= STEADY_FOR
    }

    /// The clocks that are known to be wrong, with their offset in milliseconds (positive if ahead).
    pub(crate) const fn wrong(&self) -> &BTreeMap<NodeId, i64> {
        &self.wrong
    }

    /// The number of other clocks for which this node has a valid reading.
    #[cfg(test)]
    pub(crate) fn known(&self, uptime: Duration) -> usize {
        self.others(uptime).count()
    }

    fn others(&self, uptime: Duration) -> impl Iterator<Item = (NodeId, Timestamp)> {
        self.readings.iter().filter_map(move |(node, (time, at))| {
            let passed = uptime.saturating_sub(*at);
            let millis = i64::try_from(passed.as_millis()).unwrap_or(i64::MAX);
            (passed <= READING_TTL).then(|| (*node, Timestamp::from_millis(time.millis().saturating_add(millis))))
        })
    }
}

/// Whether a clock that shows `time` has run without a step since a valid reading.
fn continues((then, at): (Timestamp, Duration), time: Timestamp, uptime: Duration) -> bool {
    let passed = uptime.saturating_sub(at);
    time >= then
        && passed <= READING_TTL
        && Duration::from_millis(time.millis_since(then)).abs_diff(passed) <= MAX_JITTER
}

/// Whether two clock readings are so far apart that one of them must be wrong.
fn differ(a: Timestamp, b: Timestamp) -> bool {
    u128::from(a.millis().abs_diff(b.millis())) > MAX_DIFFERENCE.as_millis()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_of_a_clock_counts_before_the_next_comparison() {
        let (mut clocks, uptime) = (SkewDetector::default(), Duration::ZERO);
        let [earlier, later] = [1_000_000, 2_000_000].map(Timestamp::from_millis);
        (2..=3).for_each(|other| clocks.record(NodeId::new(other), earlier, uptime));
        clocks.compare(NodeId::new(1), earlier, uptime, earlier, 3);
        assert_eq!([earlier, later].map(|own| clocks.time(own, uptime, || earlier)), [earlier; 2]);
        (2..=3).for_each(|other| clocks.record(NodeId::new(other), later, uptime));
        assert_eq!(clocks.time(earlier, uptime, || earlier), later);
    }

    #[test]
    fn a_second_clock_or_a_steady_day_confirms_the_time() {
        let mut clocks = SkewDetector::default();
        let mut confirms = |own: i64, other: Option<i64>, uptime| {
            let (hour, uptime) = (|number| Timestamp::from_millis(number * 3_600_000), Duration::from_hours(uptime));
            if let Some(other) = other {
                clocks.record(NodeId::new(2), hour(other), uptime);
            }
            let agreement = clocks.agreement(hour(own), uptime, || hour(own));
            clocks.confirms(agreement, uptime)
        };
        assert_eq!([confirms(100, None, 0), confirms(123, None, 23), confirms(124, None, 24)], [false, false, true]);
        assert!(!confirms(9_000, None, 25), "the uptime before a jump does not count");
        assert_eq!([confirms(9_001, Some(126), 26), confirms(9_002, Some(9_002), 27)], [false, true]);
    }

    const HOUR: i64 = 3_600_000;

    const fn node(id: u64) -> NodeId {
        NodeId::new(id)
    }

    /// The correct time some seconds after the start, plus an error.
    fn clock(seconds: u64, error: i64) -> Timestamp {
        Timestamp::from_millis(1_790_000_000_000 + i64::try_from(seconds).expect("small") * 1000 + error)
    }

    const fn up(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    /// A detector with clock readings from nodes 2, 3 and so on, taken after ten seconds and offset by `errors`.
    fn clocks(errors: &[i64]) -> SkewDetector {
        let mut clocks = SkewDetector::default();
        for (id, error) in (2..).zip(errors) {
            clocks.record(node(id), clock(10, *error), up(10));
        }
        clocks
    }

    fn error_of_agreement(clocks: &SkewDetector, own: i64, cluster: i64) -> i64 {
        clocks.agreement(clock(12, own), up(12), || clock(12, cluster)).time.millis() - clock(12, 0).millis()
    }

    #[test]
    fn one_wrong_clock_does_not_decide_the_time() {
        for wrong in [HOUR, -HOUR, 365 * 24 * HOUR, 11_000, -11_000] {
            assert_eq!(error_of_agreement(&clocks(&[0, 40]), wrong, 0), if wrong < 0 { 0 } else { 40 }, "{wrong}");
            assert_eq!(error_of_agreement(&clocks(&[0, wrong]), 3, 0), 3, "its own clock is right");
        }
        assert_eq!(error_of_agreement(&clocks(&[0, 0, HOUR, 5]), 2 * HOUR, 0), 5);
    }

    #[test]
    fn small_differences_change_nothing() {
        for own in [0, 1000, -1000, 9000, -9000] {
            assert_eq!(error_of_agreement(&clocks(&[0, 0]), own, 0), own);
        }
    }

    #[test]
    fn of_two_clocks_the_one_that_fits_the_time_of_the_cluster_counts() {
        assert_eq!(error_of_agreement(&clocks(&[0]), HOUR, -1000), 0, "it jumped ahead");
        assert_eq!(error_of_agreement(&clocks(&[0]), -HOUR, -1000), 0, "it jumped back");
        assert_eq!(error_of_agreement(&clocks(&[]), HOUR, 0), HOUR, "there is no other");
    }

    #[test]
    fn clocks_are_reported_once_confirmed_and_when_right_again() {
        let mut clocks = SkewDetector::default();
        let mut at = |seconds, own: i64| {
            clocks.record(node(2), clock(seconds, 0), up(seconds));
            clocks.record(node(3), clock(seconds, 0), up(seconds));
            clocks.compare(node(1), clock(seconds, own), up(seconds), clock(seconds, 0), 3)
        };
        let only_noted = Findings { own_error: HOUR, ..Findings::default() };
        assert_eq!(at(10, HOUR), only_noted, "it may be a suspension");
        assert_eq!(at(13, HOUR), Findings { wrong: [(node(1), HOUR)].into(), ..only_noted.clone() });
        assert_eq!(at(14, HOUR), only_noted, "it was reported");
        assert_eq!(at(15, 0), Findings { corrected: vec![node(1)], ..Findings::default() });
        assert_eq!(at(16, 0), Findings::default());
    }

    #[test]
    fn suspended_node_trusts_its_clock_again_after_the_next_reports() {
        let mut clocks = clocks(&[0, 0]);
        let own = clock(10, HOUR);
        let found = clocks.compare(node(1), own, up(10), own, 3);
        assert_eq!(found, Findings { own_error: HOUR, ..Findings::default() });
        clocks.record(node(2), own, up(11));
        clocks.record(node(3), own, up(11));
        assert_eq!(clocks.agreement(own, up(11), || own).time, own);
        assert_eq!(clocks.compare(node(1), own, up(20), own, 3), Findings::default());
    }

    #[test]
    fn time_of_the_cluster_is_set_back_only_by_a_majority_of_its_nodes() {
        let compare = |others: &[i64], nodes| {
            let mut clocks = SkewDetector::default();
            let mut last = None;
            for seconds in 10..=13 {
                for (id, error) in (2..).zip(others) {
                    clocks.record(node(id), clock(seconds, *error), up(seconds));
                }
                last = clocks.compare(node(1), clock(seconds, 0), up(seconds), clock(13, HOUR), nodes).set_back_to;
            }
            last
        };
        assert_eq!(compare(&[0, 0], 3), Some(clock(13, 0)));
        assert_eq!(compare(&[0], 3), Some(clock(13, 0)), "one node is down");
        assert_eq!(compare(&[], 3), None, "it knows no clock but its own");
        assert_eq!(compare(&[], 1), Some(clock(13, 0)), "there is no other");
        assert_eq!(compare(&[HOUR, HOUR], 3), None, "its own clock is behind");
        assert_eq!(compare(&[2 * HOUR], 2), None, "nobody can tell");
    }
}
