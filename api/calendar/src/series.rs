//! Preserves the exceptions of a recurring meeting when its time, rule or time zone changes.
//!
//! An exception moves to the new occurrence on the same day. If there is none, it moves to the occurrence at the same
//! position in the same week, month or year, provided that this period still has as many occurrences.
//!
//! A rescheduled occurrence keeps its chosen time, and disappears with the occurrence that it replaces. A cancelled day
//! without an occurrence stays in the list, since a later change can restore the occurrence.

use std::ops::Range;

use chrono::{Datelike, Days, Months, NaiveDate, NaiveTime};
use plenary_model::{MovedOccurrence, Recurrence, Timestamp};
use rrule::Frequency;

use crate::occurrences::Occurrences;

/// Occurrences are matched by position only if their day, week, month or year has fewer than this many.
const MAX_COMPARED: usize = 400;

/// The search range around an exception. It is just over a year, which is the longest period of a rule.
const PERIOD_MS: i64 = 370 * 24 * 60 * 60 * 1000;

/// Adapts the exceptions that `new` inherited from `old` to the new schedule. Other exceptions stay unchanged.
pub fn keep_exceptions(old: &Recurrence, old_start: Timestamp, new: Recurrence, start: Timestamp) -> Recurrence {
    if (&old.rule, &old.timezone, old_start) == (&new.rule, &new.timezone, start) {
        return new;
    }
    let listed = || old.except.iter().chain(&old.also).map(|time| time.millis());
    let (Some(first), Some(last)) = (listed().min(), listed().max()) else { return new };
    let (Ok(before), Ok(after)) = (Occurrences::new(old, old_start), Occurrences::new(&new, start)) else {
        return new;
    };
    // Each rule is evaluated only once, since the occurrences of a rule with `COUNT` have to be counted from its start.
    let [from, to] = [first - PERIOD_MS, last + PERIOD_MS].map(Timestamp::from_millis);
    let times = [&before, &after].map(|series| {
        let mut times: Vec<Timestamp> = series.by_rule(from).take_while(|time| *time < to).collect();
        times.sort_unstable();
        times
    });
    let change = Change { before, after, times, same_start: old_start == start };
    let mut kept = new.clone();
    for time in kept.except.iter_mut().filter(|time| old.except.contains(time)) {
        *time = change.successor(*time).unwrap_or(*time);
    }
    for MovedOccurrence { from, to } in old.moved.iter().filter(|one| new.moved.contains(one)) {
        kept.moved.retain(|one| one.to != *to);
        match change.successor(*from) {
            // The new rule already has an occurrence at the rescheduled time, so drop the addition.
            Some(_) if change.times[1].binary_search(to).is_ok() => kept.also.retain(|time| time != to),
            Some(from) => kept.moved.push(MovedOccurrence { from, to: *to }),
            None => {
                kept.except.retain(|time| time != from);
                kept.also.retain(|time| time != to);
            }
        }
    }
    kept.except.sort_unstable();
    kept.except.dedup();
    kept
}

/// The occurrences before and after the change of a recurring meeting.
struct Change<'a> {
    before: Occurrences<'a>,
    after: Occurrences<'a>,
    /// The old and the new occurrences near the exceptions.
    times: [Vec<Timestamp>; 2],
    same_start: bool,
}

impl Change<'_> {
    /// The new occurrence that replaces the old one at `time`.
    fn successor(&self, time: Timestamp) -> Option<Timestamp> {
        let time = self.before.excluded_by(time);
        let old_day = self.before.shown(time).date();
        // If only the time zone changes, an occurrence keeps its instant, which can fall on another day in the new
        // zone.
        let new_day = if self.same_start { self.after.shown(time).date() } else { old_day };
        let day = |day: NaiveDate| day..day.checked_add_days(Days::new(1)).unwrap_or(day);
        let period = |day| period(&self.after, day);
        for (old, new) in [(day(old_day), day(new_day)), (period(old_day), period(new_day))] {
            let (before, after) = (within(&self.before, &self.times[0], old), within(&self.after, &self.times[1], new));
            let position = before.iter().position(|one| *one == time)?;
            if before.len() == after.len() && before.len() < MAX_COMPARED {
                return Some(after[position]);
            }
            if after.contains(&time) {
                return Some(time);
            }
        }
        None
    }
}

/// The days of the week, month or year that contains `day`.
fn period(series: &Occurrences<'_>, day: NaiveDate) -> Range<NaiveDate> {
    match series.frequency() {
        Frequency::Yearly => {
            let first = day.with_ordinal(1).unwrap_or(day);
            first..first.checked_add_months(Months::new(12)).unwrap_or(first)
        }
        Frequency::Monthly => {
            let first = day.with_day(1).unwrap_or(day);
            first..first.checked_add_months(Months::new(1)).unwrap_or(first)
        }
        Frequency::Weekly | Frequency::Daily | Frequency::Hourly | Frequency::Minutely | Frequency::Secondly => {
            let first = day.week(series.week_start()).first_day();
            first..first.checked_add_days(Days::new(7)).unwrap_or(first)
        }
    }
}

/// The `times` that fall on `days`.
fn within<'t>(series: &Occurrences<'_>, times: &'t [Timestamp], days: Range<NaiveDate>) -> &'t [Timestamp] {
    let limits = [days.start, days.end].map(|day| series.resolve(day.and_time(NaiveTime::MIN)));
    let [from, to] = limits.map(|limit| times.partition_point(|time| *time < limit));
    &times[from..to.min(from + MAX_COMPARED)]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn time(text: &str) -> Timestamp {
        serde_json::from_value(text.into()).expect("a time")
    }

    fn series(rule: &str, timezone: &str) -> Recurrence {
        Recurrence { rule: rule.to_owned(), timezone: timezone.to_owned(), ..Recurrence::default() }
    }

    /// In each case, the occurrence on 11 January 2027, a Monday, was cancelled.
    #[test]
    fn cancelled_occurrences_stay_cancelled() {
        let start = "2027-01-04T09:00:00Z";
        let weekly = ("FREQ=WEEKLY", "UTC", start);
        for (old, new, cancelled) in [
            (weekly, ("FREQ=WEEKLY", "UTC", "2027-01-04T10:00:00Z"), "2027-01-11T10:00:00Z"),
            (weekly, ("FREQ=WEEKLY", "UTC", "2027-01-08T09:00:00Z"), "2027-01-15T09:00:00Z"),
            (weekly, ("FREQ=WEEKLY;BYDAY=WE", "UTC", start), "2027-01-13T09:00:00Z"),
            (weekly, ("FREQ=WEEKLY;COUNT=9", "UTC", start), "2027-01-11T09:00:00Z"),
            (weekly, ("FREQ=WEEKLY;UNTIL=20270105", "UTC", start), "2027-01-11T09:00:00Z"),
            (weekly, ("FREQ=DAILY", "UTC", "2027-01-04T07:00:00Z"), "2027-01-11T07:00:00Z"),
            (weekly, ("FREQ=WEEKLY", "Asia/Tokyo", "2027-01-04T00:00:00Z"), "2027-01-11T00:00:00Z"),
            (
                ("FREQ=DAILY", "Europe/Berlin", "2027-01-03T23:00:00Z"),
                ("FREQ=DAILY", "America/New_York", "2027-01-03T23:00:00Z"),
                "2027-01-10T23:00:00Z",
            ),
            (
                ("FREQ=DAILY;BYHOUR=9,14", "UTC", start),
                ("FREQ=DAILY;BYHOUR=10,15", "UTC", start),
                "2027-01-11T10:00:00Z",
            ),
            (
                ("FREQ=MONTHLY;BYDAY=2MO", "UTC", start),
                ("FREQ=MONTHLY;BYDAY=3FR", "UTC", start),
                "2027-01-15T09:00:00Z",
            ),
        ] {
            let day = if old.1 == "UTC" { "2027-01-11T09:00:00Z" } else { "2027-01-10T23:00:00Z" };
            let before = Recurrence { except: vec![time(day)], ..series(old.0, old.1) };
            let after = Recurrence { except: before.except.clone(), ..series(new.0, new.1) };
            let kept = keep_exceptions(&before, time(old.2), after, time(new.2));
            assert_eq!(kept.except, [time(cancelled)], "{old:?} {new:?}");
        }
    }

    #[test]
    fn rescheduled_occurrences_keep_their_time() {
        let (start, from, to) = ("2027-01-04T09:00:00Z", time("2027-01-18T09:00:00Z"), time("2027-01-19T09:00:00Z"));
        let moved = vec![MovedOccurrence { from, to }];
        let before = Recurrence { except: vec![from], also: vec![to], moved, ..series("FREQ=WEEKLY", "UTC") };
        let change = |rule: &str, start_then: &str| {
            let after = Recurrence { rule: rule.to_owned(), ..before.clone() };
            let kept = keep_exceptions(&before, time(start), after, time(start_then));
            (kept.except, kept.also, kept.moved.into_iter().map(|one| one.from).collect::<Vec<_>>())
        };
        let later = time("2027-01-18T10:00:00Z");
        assert_eq!(change("FREQ=WEEKLY", "2027-01-04T10:00:00Z"), (vec![later], vec![to], vec![later]));
        assert_eq!(change("FREQ=WEEKLY;COUNT=2", start), (vec![], vec![], vec![]), "the series ends before it");
        assert_eq!(change("FREQ=DAILY", start), (vec![from], vec![], vec![]), "there is one at that time anyway");
    }

    #[test]
    fn an_exception_stored_under_former_time_zone_rules_follows_the_series() {
        let stored_at_nine = vec![time("2027-01-11T17:00:00Z")];
        let before = Recurrence { except: stored_at_nine, ..series("FREQ=WEEKLY", "America/Vancouver") };
        let kept = keep_exceptions(&before, time("2026-09-07T16:00:00Z"), before.clone(), time("2026-09-07T21:00:00Z"));
        assert_eq!(kept.except, [time("2027-01-11T21:00:00Z")]);
    }
}
