//! Generates `VTIMEZONE` components (RFC 5545 §3.6.5), since not every calendar application knows the IANA names.
//!
//! They are derived from the same UTC offsets that Plenary calculates with. Transitions that follow one yearly rule
//! become one component with an `RRULE`.

use std::fmt::Write;

use chrono::{DateTime, Datelike, Days, NaiveDateTime, Offset, TimeDelta, TimeZone, Utc};
use chrono_tz::{OffsetComponents, OffsetName, Tz};

/// The time zone database has no transitions before this year.
const START_YEAR: i32 = 1800;

/// The time zone database has no transitions from this year on.
const END_YEAR: i32 = 2100;

/// The step size when searching for transitions. Two transitions are always further apart than this.
const STEP: TimeDelta = TimeDelta::days(7);

/// How long before `from` the search for transitions begins: long enough for every yearly rule to apply once.
const LEAD: Days = Days::new(400);

/// Upper-case weekdays as in recurrence rules, from Monday.
const WEEKDAYS: [&str; 7] = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"];

/// The UTC offset in effect at some time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Observance {
    /// The UTC offset in seconds.
    offset: i32,
    /// The part of the offset that is daylight saving time, in seconds.
    daylight: i64,
}

/// A change of the UTC offset.
#[derive(Debug, Clone, Copy)]
struct Change {
    at: DateTime<Utc>,
    before: Observance,
    after: Observance,
}

/// The `VTIMEZONE` component of a time zone, covering times after `from`. `None` if the zone is equivalent to UTC.
pub(crate) fn component(zone: Tz, from: DateTime<Utc>) -> Option<String> {
    let begin = from.checked_sub_days(LEAD).unwrap_or(from);
    let changes = changes(zone, begin);
    let first = Observance::of(zone, begin);
    if changes.is_empty() && first.offset == 0 {
        return None;
    }
    let mut runs: Vec<Vec<Change>> = Vec::new();
    // Without a transition before `from`, the first component gives the offset until the first transition.
    if changes.first().is_none_or(|change| change.at > from) {
        runs.push(vec![Change { at: begin, before: first, after: first }]);
    }
    for change in changes {
        match runs.iter_mut().find(|run| continues(run, &change)) {
            Some(run) => run.push(change),
            None => runs.push(vec![change]),
        }
    }
    let mut text = format!("BEGIN:VTIMEZONE\r\nTZID:{}\r\n", zone.name());
    for run in &runs {
        write(&mut text, zone, run);
    }
    text.push_str("END:VTIMEZONE\r\n");
    Some(text)
}

impl Observance {
    fn of(zone: Tz, at: DateTime<Utc>) -> Self {
        let offset = zone.offset_from_utc_datetime(&at.naive_utc());
        Self { offset: offset.fix().local_minus_utc(), daylight: offset.dst_offset().num_seconds() }
    }
}

impl Change {
    /// The local time before the change (§3.6.5).
    fn shown(&self) -> NaiveDateTime {
        self.at.naive_utc() + TimeDelta::seconds(self.before.offset.into())
    }
}

/// All transitions after `begin`, in chronological order.
fn changes(zone: Tz, begin: DateTime<Utc>) -> Vec<Change> {
    let mut changes = Vec::new();
    let begin = Utc.with_ymd_and_hms(START_YEAR, 1, 1, 0, 0, 0).single().map_or(begin, |start| start.max(begin));
    let (mut at, mut before) = (begin, Observance::of(zone, begin));
    while at.year() < END_YEAR {
        let next = at + STEP;
        let after = Observance::of(zone, next);
        if after.offset != before.offset {
            let (mut early, mut late) = (at, next);
            while late - early > TimeDelta::seconds(1) {
                let middle = early + TimeDelta::seconds((late - early).num_seconds() / 2);
                let is_before = Observance::of(zone, middle).offset == before.offset;
                (early, late) = if is_before { (middle, late) } else { (early, middle) };
            }
            changes.push(Change { at: late, before, after });
        }
        (at, before) = (next, after);
    }
    changes
}

/// Whether `change` is the next transition under the yearly rule that the transitions in `run` follow.
fn continues(run: &[Change], change: &Change) -> bool {
    let Some(last) = run.last() else { return false };
    let (time, other) = (change.shown(), last.shown());
    (change.before, change.after) == (last.before, last.after)
        && (time.year(), time.month()) == (other.year() + 1, other.month())
        && (time.weekday(), time.time()) == (other.weekday(), other.time())
        && day_rule(run.iter().chain([change])).is_some()
}

/// The recurrence rule part that matches the days of all these transitions, which share a month and weekday.
fn day_rule<'a>(changes: impl Iterator<Item = &'a Change>) -> Option<String> {
    let (mut first, mut last, mut weekday, mut is_last_week) = (31, 1, "", true);
    for change in changes {
        let time = change.shown();
        (first, last) = (time.day().min(first), time.day().max(last));
        weekday = WEEKDAYS[usize::try_from(time.weekday().num_days_from_monday()).unwrap_or(0)];
        is_last_week &= (time + STEP).month() != time.month();
    }
    if is_last_week {
        Some(format!("BYDAY=-1{weekday}"))
    } else if (first - 1) / 7 == (last - 1) / 7 {
        Some(format!("BYDAY={}{weekday}", (first - 1) / 7 + 1))
    } else if last - first < 7 {
        // List seven days of the month, for rules such as "the Friday before the last Sunday".
        let days: Vec<String> = (first..first + 7).map(|day| day.to_string()).collect();
        Some(format!("BYDAY={weekday};BYMONTHDAY={}", days.join(",")))
    } else {
        None
    }
}

/// Writes one component for changes that follow the same rule.
fn write(text: &mut String, zone: Tz, run: &[Change]) {
    let [first, .., last] = run else {
        return run.iter().for_each(|only| write_component(text, zone, only, None));
    };
    let until = if last.at.year() < END_YEAR - 1 { format!(";UNTIL={}Z", last.at.format(TIME)) } else { String::new() };
    let days = day_rule(run.iter()).unwrap_or_default();
    let rule = format!("FREQ=YEARLY;BYMONTH={};{days}{until}", first.shown().month());
    write_component(text, zone, first, Some(&rule));
}

const TIME: &str = "%Y%m%dT%H%M%S";

fn write_component(text: &mut String, zone: Tz, change: &Change, rule: Option<&str>) {
    // Ireland has standard time in summer, with a negative daylight saving time in winter.
    let kind = if change.after.daylight > change.before.daylight.min(0) { "DAYLIGHT" } else { "STANDARD" };
    let mut line = |line: std::fmt::Arguments<'_>| write!(text, "{line}\r\n").unwrap_or_default();
    line(format_args!("BEGIN:{kind}"));
    line(format_args!("DTSTART:{}", change.shown().format(TIME)));
    line(format_args!("TZOFFSETFROM:{}", offset(change.before.offset)));
    line(format_args!("TZOFFSETTO:{}", offset(change.after.offset)));
    if let Some(name) = zone.offset_from_utc_datetime(&change.at.naive_utc()).abbreviation() {
        line(format_args!("TZNAME:{name}"));
    }
    if let Some(rule) = rule {
        line(format_args!("RRULE:{rule}"));
    }
    line(format_args!("END:{kind}"));
}

/// Formats an offset such as `+0100`. Seconds are included only if they are not zero.
fn offset(seconds: i32) -> String {
    let (sign, seconds) = (if seconds < 0 { '-' } else { '+' }, seconds.abs());
    let (hours, minutes, rest) = (seconds / 3600, seconds / 60 % 60, seconds % 60);
    let rest = if rest == 0 { String::new() } else { format!("{rest:02}") };
    format!("{sign}{hours:02}{minutes:02}{rest}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described(zone: Tz, year: i32) -> Option<String> {
        component(zone, Utc.with_ymd_and_hms(year, 1, 1, 0, 0, 0).single().expect("a time"))
    }

    #[test]
    fn rules_follow_from_the_changes_of_the_offset() {
        for (zone, rules) in [
            (Tz::Europe__Berlin, &["FREQ=YEARLY;BYMONTH=10;BYDAY=-1SU", "FREQ=YEARLY;BYMONTH=3;BYDAY=-1SU"][..]),
            (Tz::America__New_York, &["FREQ=YEARLY;BYMONTH=11;BYDAY=1SU", "FREQ=YEARLY;BYMONTH=3;BYDAY=2SU"]),
            (Tz::Australia__Sydney, &["FREQ=YEARLY;BYMONTH=10;BYDAY=1SU", "FREQ=YEARLY;BYMONTH=4;BYDAY=1SU"]),
            (Tz::Asia__Tokyo, &[]),
        ] {
            let text = described(zone, 2027).expect("not UTC");
            let mut found: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("RRULE:")).collect();
            found.sort_unstable();
            assert_eq!(found, rules, "{text}");
        }
        assert_eq!(described(Tz::UTC, 2027), None);
        assert_eq!(described(Tz::Africa__Abidjan, 2027), None);
    }

    #[test]
    fn former_rules_end() {
        let text = described(Tz::America__New_York, 2000).expect("not UTC");
        assert!(text.contains("RRULE:FREQ=YEARLY;BYMONTH=4;BYDAY=1SU;UNTIL=20060402T070000Z"), "{text}");
        let text = described(Tz::Asia__Tokyo, 2000).expect("not UTC");
        assert!(text.contains("TZOFFSETFROM:+0900\r\nTZOFFSETTO:+0900\r\nTZNAME:JST\r\nEND:STANDARD"), "{text}");
    }
}
