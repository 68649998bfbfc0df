//! Generates `VTIMEZONE` components (RFC 5545 §3.6.5), since not every calendar application knows the IANA names.
//!
//! They are derived from the same UTC offsets that Plenary calculates with. Transitions that follow one yearly rule
//! become one component with an `RRULE`.

use std::cmp::Ordering;
use std::fmt::Write;

use chrono::{DateTime, Datelike, Days, NaiveDateTime, TimeDelta, Utc};
use plenary_model::Timestamp;

use crate::zone::{Zone, instant};

/// The component that describes UTC.
pub(crate) const UTC_COMPONENT: &str = "BEGIN:VTIMEZONE\r\nTZID:UTC\r\nBEGIN:STANDARD\r\nDTSTART:19700101T000000\r\n\
    TZOFFSETFROM:+0000\r\nTZOFFSETTO:+0000\r\nTZNAME:UTC\r\nEND:STANDARD\r\nEND:VTIMEZONE\r\n";

/// From this year on, the time zone database has only yearly rules.
const REGULAR_FROM: i32 = 2100;

/// The minimum number of years to search for transitions: enough for a yearly rule to fall on each of its days.
const MIN_YEARS: i32 = 28;

/// How long before `from` the search for transitions begins: long enough for every yearly rule to apply once.
const LEAD: Days = Days::new(400);

/// Upper-case weekdays as in recurrence rules, from Monday.
const WEEKDAYS: [&str; 7] = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"];

/// The local time in effect between two transitions.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Observance {
    /// The UTC offset in seconds.
    offset: i32,
    is_daylight: bool,
    abbreviation: String,
}

/// A transition between two observances.
#[derive(Debug)]
struct Change {
    at: DateTime<Utc>,
    before: Observance,
    after: Observance,
}

/// The `VTIMEZONE` component of a time zone, covering times after `from`. `None` if the zone is equivalent to UTC.
pub(crate) fn component(zone: Zone, from: Timestamp) -> Option<String> {
    let from = DateTime::from_timestamp_millis(from.millis()).unwrap_or_default();
    let begin = from.checked_sub_days(LEAD).unwrap_or(from);
    let end_year = REGULAR_FROM.max(from.year() + MIN_YEARS);
    let changes = changes(zone, begin, end_year);
    let first = Observance::of(zone, begin);
    if changes.is_empty() && first.offset == 0 {
        return None;
    }
    let mut runs: Vec<Vec<Change>> = Vec::new();
    // Without a transition before `from`, the first component gives the offset until the first transition.
    if changes.first().is_none_or(|change| change.at > from) {
        runs.push(vec![Change { at: begin, before: first.clone(), after: first }]);
    }
    for change in changes {
        match runs.iter_mut().find(|run| continues(run, &change)) {
            Some(run) => run.push(change),
            None => runs.push(vec![change]),
        }
    }
    let mut text = format!("BEGIN:VTIMEZONE\r\nTZID:{}\r\n", zone.name());
    for run in &runs {
        write(&mut text, run, end_year);
    }
    text.push_str("END:VTIMEZONE\r\n");
    Some(text)
}

impl Observance {
    fn of(zone: Zone, at: DateTime<Utc>) -> Self {
        let info = zone.rules.to_offset_info(instant(Timestamp::from_millis(at.timestamp_millis())));
        let abbreviation = info.abbreviation().to_owned();
        Self { offset: info.offset().seconds(), is_daylight: info.dst().is_dst(), abbreviation }
    }
}

impl Change {
    /// The local time before the change (§3.6.5).
    fn shown(&self) -> NaiveDateTime {
        self.at.naive_utc() + TimeDelta::seconds(self.before.offset.into())
    }
}

/// The transitions after `begin` and before `end_year`, in chronological order.
fn changes(zone: Zone, begin: DateTime<Utc>, end_year: i32) -> Vec<Change> {
    let transitions = zone.rules.following(instant(Timestamp::from_millis(begin.timestamp_millis())));
    let times = transitions.filter_map(|transition| DateTime::from_timestamp(transition.timestamp().as_second(), 0));
    let change =
        |at| Change { at, before: Observance::of(zone, at - TimeDelta::seconds(1)), after: Observance::of(zone, at) };
    times.take_while(|at| at.year() < end_year).map(change).filter(|change| change.before != change.after).collect()
}

/// Whether `change` is the next transition under the yearly rule that the transitions in `run` follow.
fn continues(run: &[Change], change: &Change) -> bool {
    let Some(last) = run.last() else { return false };
    let (time, other) = (change.shown(), last.shown());
    (&change.before, &change.after) == (&last.before, &last.after)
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
        is_last_week &= (time + TimeDelta::weeks(1)).month() != time.month();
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

/// Writes one component for changes that follow the same rule. A rule that lasts until `end_year` has no end.
fn write(text: &mut String, run: &[Change], end_year: i32) {
    let [first, .., last] = run else {
        return run.iter().for_each(|only| write_component(text, only, None));
    };
    let until = if last.at.year() < end_year - 1 { format!(";UNTIL={}Z", last.at.format(TIME)) } else { String::new() };
    let days = day_rule(run.iter()).unwrap_or_default();
    let rule = format!("FREQ=YEARLY;BYMONTH={};{days}{until}", first.shown().month());
    write_component(text, first, Some(&rule));
}

const TIME: &str = "%Y%m%dT%H%M%S";

fn write_component(text: &mut String, change: &Change, rule: Option<&str>) {
    let Change { before, after, .. } = change;
    // Some systems mark Ireland's winter time as a negative daylight saving time. Calendars expect it in summer.
    let is_daylight = match after.offset.cmp(&before.offset) {
        Ordering::Greater => after.is_daylight || before.is_daylight,
        Ordering::Equal => after.is_daylight,
        Ordering::Less => after.is_daylight && before.is_daylight,
    };
    let kind = if is_daylight { "DAYLIGHT" } else { "STANDARD" };
    let mut line = |line: std::fmt::Arguments<'_>| write!(text, "{line}\r\n").unwrap_or_default();
    line(format_args!("BEGIN:{kind}"));
    line(format_args!("DTSTART:{}", change.shown().format(TIME)));
    line(format_args!("TZOFFSETFROM:{}", offset(before.offset)));
    line(format_args!("TZOFFSETTO:{}", offset(after.offset)));
    line(format_args!("TZNAME:{}", after.abbreviation));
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

    fn described(zone: &str, year: i32) -> Option<String> {
        let from = serde_json::from_value(format!("{year}-01-01T00:00:00Z").into()).expect("a time");
        component(Zone::named(zone).expect("a zone"), from)
    }

    #[test]
    fn rules_follow_from_the_changes_of_the_offset() {
        for (zone, rules) in [
            ("Europe/Berlin", &["FREQ=YEARLY;BYMONTH=10;BYDAY=-1SU", "FREQ=YEARLY;BYMONTH=3;BYDAY=-1SU"][..]),
            ("America/New_York", &["FREQ=YEARLY;BYMONTH=11;BYDAY=1SU", "FREQ=YEARLY;BYMONTH=3;BYDAY=2SU"]),
            ("Australia/Sydney", &["FREQ=YEARLY;BYMONTH=10;BYDAY=1SU", "FREQ=YEARLY;BYMONTH=4;BYDAY=1SU"]),
            ("Asia/Tokyo", &[]),
        ] {
            let text = described(zone, 2027).expect("not UTC");
            let mut found: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("RRULE:")).collect();
            found.sort_unstable();
            assert_eq!(found, rules, "{text}");
        }
        assert_eq!(described("UTC", 2027), None);
        assert_eq!(described("Africa/Abidjan", 2027), None);
    }

    #[test]
    fn former_rules_end() {
        let text = described("America/New_York", 2000).expect("not UTC");
        assert!(text.contains("RRULE:FREQ=YEARLY;BYMONTH=4;BYDAY=1SU;UNTIL=20060402T070000Z"), "{text}");
        let text = described("Asia/Tokyo", 2000).expect("not UTC");
        assert!(text.contains("TZOFFSETFROM:+0900\r\nTZOFFSETTO:+0900\r\nTZNAME:JST\r\nEND:STANDARD"), "{text}");
    }

    #[test]
    fn a_zone_that_stops_changing_its_clocks_ends_in_standard_time() {
        let text = described("America/Vancouver", 2025).expect("not UTC");
        assert!(text.lines().all(|line| !line.starts_with("RRULE:") || line.contains("UNTIL=")), "{text}");
        let last = text.rsplit("BEGIN:").next().unwrap();
        assert!(last.starts_with("STANDARD\r\nDTSTART:2026") && last.contains("TZOFFSETTO:-0700"), "{text}");
    }

    #[test]
    fn yearly_rules_have_no_end_even_for_distant_meetings() {
        let text = described("Europe/Dublin", 2500).expect("not UTC");
        assert!(text.contains("TZNAME:IST\r\nRRULE:FREQ=YEARLY;BYMONTH=3;BYDAY=-1SU\r\nEND:DAYLIGHT"), "{text}");
        assert!(text.contains("TZNAME:GMT\r\nRRULE:FREQ=YEARLY;BYMONTH=10;BYDAY=-1SU\r\nEND:STANDARD"), "{text}");
    }
}
