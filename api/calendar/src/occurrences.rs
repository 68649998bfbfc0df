//! Calculates the occurrences of recurring meetings from RFC 5545 recurrence rules in IANA time zones.
//!
//! The rule is evaluated in local time, and each result is then converted to UTC (§3.3.10). If a local time does not
//! exist because clocks are set forward, the UTC offset before the change applies. If it exists twice, the first one
//! is used (§3.3.5).

use chrono::{Datelike, Days, Months, NaiveDate, NaiveDateTime, NaiveTime, TimeZone, Timelike, Weekday};
use plenary_model::{Meeting, MovedOccurrence, Recurrence, Timestamp};
use rrule::{Frequency, RRule, RRuleSet, Tz, Unvalidated};

use crate::rule::Rule;
use crate::zone::Zone;

/// The maximum number of occurrences that are evaluated: about 680 years of a daily meeting.
const MAX_STEPS: usize = 250_000;

/// The maximum number of occurrences per day: one every five minutes. The limit is needed because the library evaluates
/// a whole period of the rule at a time, which can be a year.
const MAX_TIMES_A_DAY: usize = 288;

// Evaluation begins up to two periods early, and those periods must fit within `MAX_STEPS`.
const _: () = assert!(2 * 366 * MAX_TIMES_A_DAY < MAX_STEPS);

/// 52 weeks in milliseconds. Clocks change on a fixed weekday, so a time this much earlier has the same UTC offset, unless
/// the zone's rules have changed or the time is within days of a clock change.
const YEAR_MS: i64 = 52 * 7 * 24 * 60 * 60 * 1000;

/// For how many years after a change of its rules an exception may still have been calculated with the former ones.
const OUTDATED_YEARS: i64 = 3;

/// The first occurrence of the rule at or after `start`, whose milliseconds are ignored.
pub fn first(recurrence: &Recurrence, start: Timestamp) -> Option<Timestamp> {
    let all = Occurrences::new(recurrence, start).ok()?;
    all.by_rule(start).next()
}

/// Whether a meeting that starts at `start` has an occurrence at `time`.
pub fn includes(recurrence: &Recurrence, start: Timestamp, time: Timestamp) -> bool {
    let after = Timestamp::from_millis(time.millis().saturating_add(1));
    // Parsing is not expected to fail, because the rule was validated before it was stored.
    Occurrences::new(recurrence, start).is_ok_and(|all| !all.between(time, Some(after), 1).is_empty())
}

/// Cancels one occurrence of a recurring meeting.
pub fn cancel_occurrence(recurrence: &mut Recurrence, start: Timestamp, time: Timestamp) {
    recurrence.moved.retain(|moved| moved.to != time);
    remove_occurrence(recurrence, start, time);
}

/// Reschedules one occurrence of a recurring meeting.
pub fn move_occurrence(recurrence: &mut Recurrence, start: Timestamp, time: Timestamp, to: Timestamp) {
    let before = recurrence.moved.iter().find(|moved| moved.to == time).map(|moved| moved.from);
    cancel_occurrence(recurrence, start, time);
    add_occurrence(recurrence, start, to);
    let from = before.unwrap_or(time);
    // No replacement is recorded if the occurrence is back at its original time, or was an addition to the rule.
    if recurrence.except.contains(&from) && recurrence.also.contains(&to) {
        recurrence.moved.push(MovedOccurrence { from, to });
    }
}

fn remove_occurrence(recurrence: &mut Recurrence, start: Timestamp, time: Timestamp) {
    recurrence.also.retain(|other| *other != time);
    if includes(recurrence, start, time) {
        recurrence.except.push(time);
    }
}

fn add_occurrence(recurrence: &mut Recurrence, start: Timestamp, time: Timestamp) {
    if let Ok(all) = Occurrences::new(recurrence, start) {
        let others = recurrence.except.iter().filter(|other| **other != time && all.excluded_by(**other) != time);
        recurrence.except = others.copied().collect();
    }
    if !includes(recurrence, start, time) {
        recurrence.also.push(time);
    }
}

/// The occurrences of a recurring meeting.
#[derive(Debug)]
pub struct Occurrences<'a> {
    recurrence: &'a Recurrence,
    zone: Zone,
    /// The start of the meeting in local time.
    start: NaiveDateTime,
    /// The rule in local time, with UTC as a stand-in for the time zone.
    rule: RRule,
}

impl<'a> Occurrences<'a> {
    /// Parses the recurrence of a meeting that starts at `start`.
    ///
    /// # Errors
    ///
    /// The name of the invalid field and a message.
    pub fn new(recurrence: &'a Recurrence, start: Timestamp) -> Result<Self, (&'static str, String)> {
        let zone = Zone::named(&recurrence.timezone).ok_or_else(|| {
            ("timezone", "`timezone` must be an IANA time zone name, such as Europe/Berlin".to_owned())
        })?;
        let fault = |what: &dyn std::fmt::Display| ("rrule", rule_fault(what));
        let text = Rule::parse_stored(&recurrence.rule).map_err(|error| fault(&error))?;
        let rule: RRule<Unvalidated> = text.without_until().parse().map_err(|error| fault(&error))?;
        if !matches!(rule.get_freq(), Frequency::Daily | Frequency::Weekly | Frequency::Monthly | Frequency::Yearly) {
            return Err(fault(&"`FREQ` must be DAILY, WEEKLY, MONTHLY or YEARLY"));
        }
        if rule.get_count().is_some() && text.until().is_some() {
            return Err(fault(&"`COUNT` and `UNTIL` can't be used together"));
        }
        // A rule yields whole seconds, so a start with milliseconds would lie after its own occurrence.
        let start = zone.local(Timestamp::from_millis(start.millis() - start.millis().rem_euclid(1000)));
        let rule = match text.until().map(|until| until.local_in(zone)) {
            // The library rejects an `UNTIL` that is earlier than the start.
            Some(until) if until < start => rule.count(0),
            Some(until) => rule.until(Tz::UTC.from_utc_datetime(&until)),
            None => rule,
        };
        let rule = rule.validate(Tz::UTC.from_utc_datetime(&start)).map_err(|error| fault(&error))?;
        let times = rule.get_by_hour().len() * rule.get_by_minute().len() * rule.get_by_second().len();
        if times > MAX_TIMES_A_DAY {
            return Err(fault(&format!(
                "`BYHOUR`, `BYMINUTE` and `BYSECOND` make {times} meetings a day, but at most {MAX_TIMES_A_DAY} are \
                possible"
            )));
        }
        Ok(Self { recurrence, zone, start, rule })
    }

    /// Up to `limit` occurrences at or after `from` and before `to`.
    pub fn between(&self, from: Timestamp, to: Option<Timestamp>, limit: usize) -> Vec<Timestamp> {
        let Recurrence { except, also, .. } = self.recurrence;
        let excluded: Vec<Timestamp> = except.iter().map(|time| self.excluded_by(*time)).collect();
        let is_early = |time: &Timestamp| to.is_none_or(|to| *time < to);
        let by_rule = self.by_rule(from).take_while(is_early).filter(|time| *time >= from && !excluded.contains(time));
        let added = also.iter().copied().filter(|time| *time >= from && is_early(time) && !except.contains(time));
        let mut times: Vec<Timestamp> = by_rule.take(limit).chain(added).collect();
        times.sort_unstable();
        times.dedup();
        times.truncate(limit);
        times
    }

    /// The time of the rule that an exception excludes. This is the exception itself, unless it was stored before the
    /// zone's rules changed, and its occurrence has moved since.
    ///
    /// The former rules are gone, but they repeated the offsets of earlier years. If the exception is not at one of the
    /// rule's times of day, it is therefore read with those offsets.
    pub fn excluded_by(&self, exception: Timestamp) -> Timestamp {
        let shown = self.shown(exception);
        if self.has_time_of_day(shown) {
            return exception;
        }
        let start = self.resolve(self.start);
        let readings = (1..=OUTDATED_YEARS).flat_map(|years| {
            let earlier = |time: Timestamp| Timestamp::from_millis(time.millis().saturating_sub(years * YEAR_MS));
            let shift = |time| self.zone.offset(earlier(time)) - self.zone.offset(time);
            // If the offset at the start has changed too, so has the time of day that the rule takes from it.
            [shift(exception) - shift(start), shift(exception)].map(|shift| shown.checked_add_signed(shift))
        });
        readings.flatten().find(|local| self.has_time_of_day(*local)).map_or(exception, |local| self.resolve(local))
    }

    fn has_time_of_day(&self, local: NaiveDateTime) -> bool {
        let has = |values: &[u8], value: u32| values.iter().any(|one| u32::from(*one) == value);
        has(self.rule.get_by_hour(), local.hour())
            && has(self.rule.get_by_minute(), local.minute())
            && has(self.rule.get_by_second(), local.second())
    }

    /// The occurrences of the rule, without exceptions and additions. Begins with the first one, or at most a few
    /// periods of the rule before `from`.
    pub fn by_rule(&self, from: Timestamp) -> impl Iterator<Item = Timestamp> {
        let start = Tz::UTC.from_utc_datetime(&self.start_near(from));
        let all = RRuleSet::new(start).rrule(self.rule.clone()).limit();
        all.into_iter().take(MAX_STEPS).map(|time| self.resolve(time.naive_local()))
    }

    /// The start of the latest period at which evaluation can begin without missing an occurrence at or after `from`. A
    /// rule with `COUNT` must be evaluated from its start.
    fn start_near(&self, from: Timestamp) -> NaiveDateTime {
        let from = self.shown(from).date();
        let (first, interval) = (self.start.date(), u32::from(self.rule.get_interval()));
        if self.rule.get_count().is_some() || interval == 0 || from <= first {
            return self.start;
        }
        let days = u64::try_from((from - first).num_days()).unwrap_or(0);
        let months = || {
            let months = (from.year() - first.year()) * 12 + i32::try_from(from.month0()).unwrap_or(0);
            u32::try_from(months - i32::try_from(first.month0()).unwrap_or(0)).unwrap_or(0)
        };
        // Begin one period early, since some days of a week can belong to the previous period.
        let skipped = |passed: u32, period: u32| (passed / period).saturating_sub(1) * period;
        let skipped_days = |period: u32| Days::new(skipped(u32::try_from(days).unwrap_or(u32::MAX), period).into());
        let near = match self.rule.get_freq() {
            Frequency::Yearly => {
                let begin = NaiveDate::from_ymd_opt(first.year(), 1, 1);
                begin.and_then(|begin| begin.checked_add_months(Months::new(skipped(months(), 12 * interval))))
            }
            Frequency::Monthly => {
                let begin = first.with_day(1);
                begin.and_then(|begin| begin.checked_add_months(Months::new(skipped(months(), interval))))
            }
            Frequency::Weekly => {
                let begin = first.week(self.rule.get_week_start()).first_day();
                begin.checked_add_days(skipped_days(7 * interval))
            }
            Frequency::Daily | Frequency::Hourly | Frequency::Minutely | Frequency::Secondly => {
                first.checked_add_days(skipped_days(interval))
            }
        };
        near.map_or(self.start, |near| near.and_time(NaiveTime::MIN).max(self.start))
    }

    /// Converts UTC to local time.
    pub fn shown(&self, time: Timestamp) -> NaiveDateTime {
        self.zone.local(time)
    }

    pub fn frequency(&self) -> Frequency {
        self.rule.get_freq()
    }

    pub fn week_start(&self) -> Weekday {
        self.rule.get_week_start()
    }

    /// Converts a local time to UTC.
    pub fn resolve(&self, shown: NaiveDateTime) -> Timestamp {
        self.zone.resolve(shown)
    }
}

/// The message for an invalid rule.
pub fn rule_fault(what: &dyn std::fmt::Display) -> String {
    format!("`rrule` must be an RFC 5545 recurrence rule such as FREQ=WEEKLY;BYDAY=MO: {what}")
}

/// Up to `limit` start times of a meeting, from `from` (inclusive) to `to` (exclusive). A one-off meeting has one.
pub fn times(meeting: &Meeting, from: Timestamp, to: Option<Timestamp>, limit: usize) -> Vec<Timestamp> {
    let Some(start) = meeting.start_time else { return Vec::new() };
    match &meeting.recurrence {
        // Parsing is not expected to fail, because the rule was validated before it was stored.
        Some(recurrence) => {
            Occurrences::new(recurrence, start).map_or_else(|_| Vec::new(), |all| all.between(from, to, limit))
        }
        None => Some(start).filter(|start| *start >= from && to.is_none_or(|to| *start < to)).into_iter().collect(),
    }
}

/// The next start time of a meeting at or after `from`.
#[must_use]
pub fn next_start(meeting: &Meeting, from: Timestamp) -> Option<Timestamp> {
    times(meeting, from, None, 1).first().copied()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn time(text: &str) -> Timestamp {
        serde_json::from_value(text.into()).expect("a time")
    }

    /// The number of occurrences that `api/calendar/tests/recurrence.py` writes for each rule.
    const TIMES: usize = 6;

    /// The number of occurrences skipped to test an evaluation that begins later.
    const LATER: usize = 40;

    /// Compares the results with those of python-dateutil, written by `api/calendar/tests/recurrence.py`.
    #[test]
    fn occurrences_match_dateutil() {
        let (mut rules, mut zones) = (BTreeSet::new(), BTreeSet::new());
        for line in include_str!("../tests/recurrence.txt").lines().filter(|line| !line.starts_with('#')) {
            let [zone, start, rule, expected @ ..] = &line.split(' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
            let recurrence =
                Recurrence { rule: (*rule).to_owned(), timezone: (*zone).to_owned(), ..Recurrence::default() };
            let occurrences =
                Occurrences::new(&recurrence, time(start)).unwrap_or_else(|fault| panic!("{line}: {fault:?}"));
            let expected: Vec<Timestamp> = expected.iter().map(|text| time(text)).collect();
            let found = occurrences.between(Timestamp::from_millis(0), None, TIMES);
            assert_eq!(found, expected, "{zone} {start} {rule}");
            // An evaluation that begins later yields the same occurrences.
            let all: Vec<Timestamp> = occurrences.by_rule(time(start)).take(LATER + TIMES).collect();
            if let Some(later) = all.get(LATER..).filter(|later| !later.is_empty()) {
                assert_eq!(occurrences.between(later[0], None, TIMES), later, "{zone} {start} {rule}");
            }
            rules.insert(*rule);
            zones.insert(*zone);
        }
        assert!(rules.len() >= 200 && zones.len() >= 4, "{} rules in {} zones", rules.len(), zones.len());
    }

    #[test]
    fn a_start_with_milliseconds_keeps_its_first_occurrence() {
        let (start, expected) = (time("2027-01-04T09:00:00.123Z"), ["2027-01-04T09:00:00Z", "2027-01-05T09:00:00Z"]);
        let recurrence =
            Recurrence { rule: "FREQ=DAILY;COUNT=2".to_owned(), timezone: "UTC".to_owned(), ..Recurrence::default() };
        let occurrences = Occurrences::new(&recurrence, start).expect("a rule");
        assert_eq!(occurrences.between(Timestamp::from_millis(0), None, 3), expected.map(time));
        assert_eq!(first(&recurrence, start), Some(time(expected[0])));
    }

    #[test]
    fn skipped_local_times_use_the_offset_before_the_change() {
        // In each time zone, clocks are set forward at 2:00 on the day of the second occurrence.
        for (timezone, start, expected) in [
            ("Australia/Lord_Howe", "2026-10-02T15:45:00Z", "2026-10-03T15:45:00Z"),
            ("Pacific/Auckland", "2026-09-25T14:15:00Z", "2026-09-26T14:15:00Z"),
            ("Europe/Berlin", "2026-03-28T01:15:00Z", "2026-03-29T01:15:00Z"),
            ("America/New_York", "2026-03-07T07:15:00Z", "2026-03-08T07:15:00Z"),
        ] {
            let recurrence =
                Recurrence { rule: "FREQ=DAILY".to_owned(), timezone: timezone.to_owned(), ..Recurrence::default() };
            let occurrences = Occurrences::new(&recurrence, time(start)).expect("a rule");
            assert_eq!(occurrences.between(time(start), None, 2), [start, expected].map(time), "{timezone}");
        }
    }

    #[test]
    fn evaluation_ends_for_distant_times_and_rules_that_never_apply() {
        let recurrence = |rule: &str| Recurrence {
            rule: rule.to_owned(),
            timezone: "Europe/Berlin".to_owned(),
            ..Recurrence::default()
        };
        for (rule, from, expected) in [
            ("FREQ=DAILY", "9000-06-01T00:00:00Z", Some("9000-06-01T07:00:00Z")),
            ("FREQ=DAILY;COUNT=4000000000", "2900-06-01T00:00:00Z", None),
            ("FREQ=YEARLY;BYDAY=MO,TU;BYHOUR=8,9,10", "2500-06-01T00:00:00Z", Some("2500-06-01T06:00:00Z")),
            ("FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=30", "2027-01-01T00:00:00Z", None),
            ("FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30", "2027-01-01T00:00:00Z", None),
        ] {
            let recurrence = recurrence(rule);
            let all = Occurrences::new(&recurrence, time("2027-01-01T08:00:00Z")).expect("a rule");
            assert_eq!(all.between(time(from), None, 1), expected.map(time).into_iter().collect::<Vec<_>>(), "{rule}");
        }
    }

    #[test]
    fn exceptions_and_additional_times_are_applied() {
        let recurrence = Recurrence {
            rule: "FREQ=WEEKLY;COUNT=3".to_owned(),
            timezone: "Europe/Berlin".to_owned(),
            except: vec![time("2026-10-26T08:00:00Z")],
            also: vec![time("2026-10-27T13:00:00Z")],
            moved: Vec::new(),
        };
        // Clocks are set back in the night before the 25th.
        let occurrences = Occurrences::new(&recurrence, time("2026-10-19T07:00:00Z")).expect("a rule");
        let all = ["2026-10-19T07:00:00Z", "2026-10-27T13:00:00Z", "2026-11-02T08:00:00Z"].map(time);
        assert_eq!(occurrences.between(all[0], None, 9), all);
        assert_eq!(occurrences.between(all[1], Some(all[2]), 9), all[1..2]);
        assert_eq!(occurrences.between(all[0], None, 1), all[..1]);
    }

    #[test]
    fn moving_an_occurrence_back_restores_the_recurrence() {
        let start = time("2026-10-19T07:00:00Z");
        let plain = Recurrence { rule: "FREQ=DAILY".to_owned(), timezone: "UTC".to_owned(), ..Recurrence::default() };
        let mut moved = plain.clone();
        let [was, noon, evening] = ["2026-10-20T07:00:00Z", "2026-10-20T12:00:00Z", "2026-10-20T18:00:00Z"].map(time);
        for (from, to) in [(was, noon), (noon, evening)] {
            move_occurrence(&mut moved, start, from, to);
        }
        assert_eq!((&moved.except, &moved.also), (&vec![was], &vec![evening]));
        assert_eq!(moved.moved, [MovedOccurrence { from: was, to: evening }]);
        assert_eq!([was, noon, evening].map(|time| includes(&moved, start, time)), [false, false, true]);
        move_occurrence(&mut moved, start, evening, was);
        assert_eq!(moved, plain);
    }

    #[test]
    fn invalid_rules_and_time_zones_name_the_field() {
        let fault = |rule: &str, timezone: &str| {
            let recurrence =
                Recurrence { rule: rule.to_owned(), timezone: timezone.to_owned(), ..Recurrence::default() };
            Occurrences::new(&recurrence, time("2026-01-01T09:00:00Z")).err().map(|(field, _)| field)
        };
        assert_eq!(fault("FREQ=DAILY", "Mars/Olympus"), Some("timezone"));
        for rule in
            ["now and then", "FREQ=SECONDLY", "FREQ=WEEKLY;BYMONTHDAY=99", "FREQ=DAILY;COUNT=2;UNTIL=20270101T000000Z"]
        {
            assert_eq!(fault(rule, "UTC"), Some("rrule"), "{rule}");
        }
        assert_eq!(fault("FREQ=DAILY;UNTIL=20270101T000000Z", "Asia/Tokyo"), None);
    }

    /// Until release 2026b of the rules, Vancouver was going to be at UTC−8 in winter. Now it stays at UTC−7.
    #[test]
    fn exceptions_stored_under_former_rules_still_apply() {
        let daily = "FREQ=DAILY";
        for (rule, start, exception, excluded) in [
            (daily, "2026-09-07T16:00:00Z", "2027-01-11T17:00:00Z", "2027-01-11T16:00:00Z"),
            (daily, "2026-09-07T16:00:00Z", "2029-01-11T17:00:00Z", "2029-01-11T16:00:00Z"),
            (daily, "2026-09-07T16:00:00Z", "2027-01-11T16:00:00Z", "2027-01-11T16:00:00Z"),
            // The former rules read this start as 8:00.
            (daily, "2026-12-07T16:00:00Z", "2027-05-10T15:00:00Z", "2027-05-10T16:00:00Z"),
            ("FREQ=DAILY;BYHOUR=9", "2026-12-07T17:00:00Z", "2027-01-11T17:00:00Z", "2027-01-11T16:00:00Z"),
            ("FREQ=DAILY;BYHOUR=9,10", "2026-09-07T16:00:00Z", "2027-01-11T17:00:00Z", "2027-01-11T17:00:00Z"),
        ] {
            let (start, excluded) = (time(start), time(excluded));
            let timezone = "America/Vancouver".to_owned();
            let plain = Recurrence { rule: rule.to_owned(), timezone, ..Recurrence::default() };
            let cancelled = Recurrence { except: vec![time(exception)], ..plain.clone() };
            let all = |recurrence| Occurrences::new(recurrence, start).expect("a rule").between(start, None, 1000);
            let (before, after) = (all(&plain), all(&cancelled));
            assert_eq!(Vec::from_iter(before.into_iter().filter(|time| !after.contains(time))), [excluded], "{rule}");
        }
    }

    #[test]
    fn an_exception_that_is_an_hour_off_excludes_nothing_under_unchanged_rules() {
        let (start, except) = (time("2026-09-07T07:00:00Z"), vec![time("2027-01-11T07:00:00Z")]);
        let (rule, timezone) = ("FREQ=DAILY".to_owned(), "Europe/Berlin".to_owned());
        let recurrence = Recurrence { rule, timezone, except, ..Recurrence::default() };
        assert!(includes(&recurrence, start, time("2027-01-11T08:00:00Z")));
    }

    #[test]
    fn an_occurrence_moved_under_former_rules_takes_place_once_and_can_move_back() {
        let [start, from, now] = ["2026-09-07T16:00:00Z", "2027-01-11T17:00:00Z", "2027-01-11T16:00:00Z"].map(time);
        let (rule, timezone) = ("FREQ=WEEKLY".to_owned(), "America/Vancouver".to_owned());
        let plain = Recurrence { rule, timezone, ..Recurrence::default() };
        let moved = |to| Recurrence {
            except: vec![from],
            also: vec![to],
            moved: vec![MovedOccurrence { from, to }],
            ..plain.clone()
        };
        let noon = time("2027-01-11T19:00:00Z");
        // A host may have corrected the time by hand.
        for to in [noon, now] {
            let found = Occurrences::new(&moved(to), start).expect("a rule").between(now, None, 2);
            assert_eq!(found, [to, time("2027-01-18T16:00:00Z")]);
        }
        let mut back = moved(noon);
        move_occurrence(&mut back, start, noon, now);
        assert_eq!(back, plain);
    }
}
