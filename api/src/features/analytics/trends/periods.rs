//! Divides a range of dates into days, weeks or months of a time zone.

use std::iter::successors;
use std::ops::{Range, RangeInclusive};

use chrono::{Datelike, Days, Months, NaiveDate, NaiveTime, Weekday};
use plenary_calendar::zone::Zone;
use plenary_directory::model::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

/// The maximum number of periods in a response.
pub(super) const MAX_PERIODS: usize = 1_000;

/// The length of a period. Weeks begin on Monday.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "TrendInterval")]
pub(crate) enum Interval {
    Day,
    Week,
    Month,
}

/// Consecutive periods. The first and the last one are cut off at the ends of the range.
#[derive(Debug)]
pub(super) struct Periods {
    /// The first day of each period, and the time at which that day begins.
    starts: Vec<(NaiveDate, Timestamp)>,
    pub(super) range: Range<Timestamp>,
}

impl Periods {
    /// `None` if there would be more than [`MAX_PERIODS`].
    pub(super) fn new(dates: RangeInclusive<NaiveDate>, interval: Interval, zone: Zone) -> Option<Self> {
        let (from, to) = dates.into_inner();
        let first = match interval {
            Interval::Day => from,
            Interval::Week => from.week(Weekday::Mon).first_day(),
            Interval::Month => from.with_day(1)?,
        };
        let next = |date: &NaiveDate| match interval {
            Interval::Day => date.succ_opt(),
            Interval::Week => date.checked_add_days(Days::new(7)),
            Interval::Month => date.checked_add_months(Months::new(1)),
        };
        let midnight = |date: NaiveDate| zone.resolve(date.and_time(NaiveTime::MIN));
        let dates = successors(Some(first), next).take_while(|date| *date <= to).take(MAX_PERIODS + 1);
        let starts: Vec<_> = dates.map(|date| (date, midnight(date))).collect();
        let range = midnight(from)..midnight(to.succ_opt()?);
        (starts.len() <= MAX_PERIODS).then_some(Self { starts, range })
    }

    pub(super) fn dates(&self) -> impl ExactSizeIterator<Item = NaiveDate> {
        self.starts.iter().map(|(date, _)| *date)
    }

    /// The number of the period that contains a time.
    pub(super) fn find(&self, time: Timestamp) -> Option<usize> {
        self.range.contains(&time).then(|| self.starts.partition_point(|(_, start)| *start <= time) - 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn periods(from: &str, to: &str, interval: Interval) -> Option<Periods> {
        Periods::new(from.parse().unwrap()..=to.parse().unwrap(), interval, Zone::named("Europe/Berlin").unwrap())
    }

    fn find<const N: usize>(periods: &Periods, times: [&str; N]) -> [Option<usize>; N] {
        times.map(|time| periods.find(serde_json::from_value(time.into()).unwrap()))
    }

    #[test]
    fn days_begin_at_local_midnight_when_the_clocks_change() {
        let days = periods("2026-10-25", "2026-10-26", Interval::Day).unwrap();
        let times = ["2026-10-24T21:59:59Z", "2026-10-24T22:00:00Z", "2026-10-25T22:59:59Z", "2026-10-25T23:00:00Z"];
        assert_eq!(find(&days, times), [None, Some(0), Some(0), Some(1)]);
        assert_eq!(find(&days, ["2026-10-26T22:59:59Z", "2026-10-26T23:00:00Z"]), [Some(1), None]);
    }

    #[test]
    fn weeks_and_months_are_cut_off_at_the_ends_of_the_range() {
        let dates = |periods: &Periods| periods.dates().map(|date| date.to_string()).collect::<Vec<_>>();
        let weeks = periods("2026-12-31", "2027-01-04", Interval::Week).unwrap();
        assert_eq!(dates(&weeks), ["2026-12-28", "2027-01-04"]);
        let times = ["2026-12-30T12:00:00Z", "2027-01-03T12:00:00Z", "2027-01-05T12:00:00Z"];
        assert_eq!(find(&weeks, times), [None, Some(0), None]);
        let months = periods("2026-12-31", "2027-02-01", Interval::Month).unwrap();
        assert_eq!(dates(&months), ["2026-12-01", "2027-01-01", "2027-02-01"]);
        assert!(periods("2020-01-01", "2027-01-01", Interval::Day).is_none());
    }
}
