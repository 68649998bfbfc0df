//! Converts between UTC and the local time of an IANA time zone.

use chrono::{DateTime, NaiveDateTime, TimeDelta};
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};
use plenary_model::Timestamp;

use crate::tzdb::Database;

static UTC_RULES: TimeZone = TimeZone::UTC;

/// A time zone of the current [`Database`].
#[derive(Debug, Clone, Copy)]
pub struct Zone {
    name: &'static str,
    pub(crate) rules: &'static TimeZone,
}

impl Zone {
    pub const UTC: Self = Self { name: "UTC", rules: &UTC_RULES };

    /// Looks up a time zone by its IANA name, ignoring case.
    pub fn named(name: &str) -> Option<Self> {
        Database::current().find(name.trim()).map(|(name, rules)| Self { name, rules })
    }

    /// The name by which the zone was found. An alias such as `Asia/Calcutta` is kept.
    pub const fn name(self) -> &'static str {
        self.name
    }

    /// An abbreviation such as `CEST` or `+03`.
    pub fn abbreviation(self, time: Timestamp) -> String {
        self.rules.to_offset_info(instant(time)).abbreviation().to_owned()
    }

    /// How far local time is ahead of UTC.
    pub fn offset(self, time: Timestamp) -> TimeDelta {
        TimeDelta::seconds(self.rules.to_offset(instant(time)).seconds().into())
    }

    /// Converts UTC to local time.
    pub fn local(self, time: Timestamp) -> NaiveDateTime {
        let utc = DateTime::from_timestamp_millis(time.millis()).unwrap_or_default().naive_utc();
        utc.checked_add_signed(self.offset(time)).unwrap_or(utc)
    }

    /// Converts a local time to UTC. If a clock change skips or repeats it, the offset before the change applies
    /// (RFC 5545 §3.3.5).
    pub fn resolve(self, local: NaiveDateTime) -> Timestamp {
        let (AmbiguousOffset::Unambiguous { offset }
        | AmbiguousOffset::Gap { before: offset, .. }
        | AmbiguousOffset::Fold { before: offset, .. }) = self.offsets_at(local);
        Timestamp::from_millis(local.and_utc().timestamp_millis() - i64::from(offset.seconds()) * 1000)
    }

    /// Whether a clock change skips this local time.
    pub fn skips(self, local: NaiveDateTime) -> bool {
        matches!(self.offsets_at(local), AmbiguousOffset::Gap { .. })
    }

    /// Whether a clock change repeats this local time.
    pub fn repeats(self, local: NaiveDateTime) -> bool {
        matches!(self.offsets_at(local), AmbiguousOffset::Fold { .. })
    }

    fn offsets_at(self, local: NaiveDateTime) -> AmbiguousOffset {
        let as_utc = instant(Timestamp::from_millis(local.and_utc().timestamp_millis()));
        self.rules.to_ambiguous_timestamp(Offset::UTC.to_datetime(as_utc)).offset()
    }
}

/// The time in whole seconds, clamped to the range of `jiff`, which ends shortly before the year 10000.
pub(crate) fn instant(time: Timestamp) -> jiff::Timestamp {
    let limit = if time.millis() < 0 { jiff::Timestamp::MIN } else { jiff::Timestamp::MAX };
    jiff::Timestamp::from_second(time.millis().div_euclid(1000)).unwrap_or(limit)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn time(text: &str) -> Timestamp {
        serde_json::from_value(text.into()).expect("a time")
    }

    #[test]
    fn vancouver_keeps_its_summer_offset_from_2026() {
        let vancouver = Zone::named("America/Vancouver").unwrap();
        let times = ["2026-01-15T16:00:00Z", "2026-07-15T16:00:00Z", "2027-01-15T16:00:00Z"];
        assert_eq!(times.map(|text| vancouver.offset(time(text)).num_hours()), [-8, -7, -7]);
    }

    #[test]
    fn the_names_that_releases_stored_are_kept() {
        for name in ["UTC", "Asia/Calcutta", "Europe/Kiev", "US/Pacific", "Etc/GMT+2", "EST5EDT", "CET", "W-SU"] {
            assert_eq!(Zone::named(&format!(" {} ", name.to_lowercase())).map(Zone::name), Some(name));
        }
        for name in ["", "Factory", "localtime", "posix/Europe/Berlin", "Etc/Unknown", "+01:00"] {
            assert!(Zone::named(name).is_none(), "{name}");
        }
    }

    #[test]
    fn skipped_and_repeated_times_use_the_offset_before_the_change() {
        for (zone, local, skipped_or_repeated, utc) in [
            ("Europe/Berlin", "2027-03-28T02:30:00", (true, false), "2027-03-28T01:30:00Z"),
            ("Europe/Berlin", "2027-10-31T02:30:00", (false, true), "2027-10-31T00:30:00Z"),
            ("Europe/Berlin", "2027-10-31T03:00:00.250", (false, false), "2027-10-31T02:00:00.250Z"),
            ("Pacific/Apia", "2011-12-30T09:00:00", (true, false), "2011-12-30T19:00:00Z"),
        ] {
            let (zone, local) = (Zone::named(zone).unwrap(), local.parse().unwrap());
            assert_eq!((zone.skips(local), zone.repeats(local)), skipped_or_repeated, "{local}");
            assert_eq!(zone.resolve(local), time(utc));
        }
    }

    #[test]
    fn the_first_and_last_times_convert_both_ways() {
        for zone in ["Asia/Tokyo", "America/Los_Angeles"].map(|name| Zone::named(name).unwrap()) {
            for time in ["1000-01-01T00:00:00Z", "9999-12-31T23:59:59.999Z"].map(time) {
                assert_eq!(zone.resolve(zone.local(time)), time);
            }
        }
    }
}
