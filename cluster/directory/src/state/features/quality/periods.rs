//! Bounds a list of periods. Recent periods stay as they are. Older ones are merged, in a way that keeps the time at
//! which each problem began.

use crate::model::QualityPeriod;

/// The maximum number of periods per participant. They take about 3 kB.
pub(super) const PERIODS_MAX: usize = 60;

/// The number of latest periods that are never merged. With steady quality, each covers a minute.
pub(super) const RECENT_PERIODS: usize = 10;

/// Periods that are more milliseconds apart than this are never merged, because the participant was away.
const ABSENCE_MS: u64 = 10 * 60_000;

/// When the list is full, periods that are older than this many milliseconds are deleted first. They belong to earlier
/// occurrences of a series, and must not take the resolution of the current one.
const EARLIER_MS: u64 = 12 * 3_600_000;

/// The maximum number of periods in a compact history.
pub(super) const COMPACT_PERIODS_MAX: usize = 12;

/// Adds a period to a list that is sorted by time, unless the list already covers it.
pub fn append_period(periods: &mut Vec<QualityPeriod>, new: QualityPeriod) {
    append(periods, new, RECENT_PERIODS, PERIODS_MAX);
}

/// Like [`append_period`], but only the latest period is never merged. Steady quality then takes two periods.
pub(super) fn append_compactly(periods: &mut Vec<QualityPeriod>, new: QualityPeriod) {
    append(periods, new, 1, COMPACT_PERIODS_MAX);
}

fn append(periods: &mut Vec<QualityPeriod>, new: QualityPeriod, recent: usize, max: usize) {
    // A node repeats a report if it does not know whether the first attempt was committed.
    if periods.iter().any(|one| one.node == new.node && one.from <= new.from && new.to <= one.to) {
        return;
    }
    // After a move, the last report of the old node can arrive after the first one of the new node.
    periods.insert(periods.partition_point(|one| one.from <= new.from), new);

    let recent = periods.split_off(periods.len().saturating_sub(recent));
    periods.dedup_by(|next, one| {
        let is_same = one.is_continued_by(next);
        if is_same {
            one.absorb(next);
        }
        is_same
    });
    while periods.len() + recent.len() > max {
        shorten(periods);
    }
    periods.extend(recent);
}

/// Makes a list shorter by one period.
fn shorten(periods: &mut Vec<QualityPeriod>) {
    let (Some(first), Some(last)) = (periods.first(), periods.last()) else { return };
    let has_earlier = last.to.millis_since(first.to) > EARLIER_MS;
    let is_near = |place: &usize| periods[*place].from.millis_since(periods[place - 1].to) <= ABSENCE_MS;
    let cost = |place: &usize| {
        let (one, next) = (&periods[place - 1], &periods[*place]);
        let hides_start = !one.has_faults_of(next);
        (hides_start, !one.is_followed_by(next), next.to.millis_since(one.from))
    };
    match (1..periods.len()).filter(is_near).min_by_key(cost).filter(|_| !has_earlier) {
        Some(place) => {
            let next = periods.remove(place);
            periods[place - 1].absorb(&next);
        }
        None => drop(periods.remove(0)),
    }
}
