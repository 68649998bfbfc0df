//! Parses times in the notations of people, programs and spreadsheets. Ambiguous input is rejected, such as a time
//! without a zone or the date 1/2/2027.

use chrono::{DateTime, Datelike, Days, FixedOffset, NaiveDate, NaiveDateTime, NaiveTime, TimeZone, Utc};
use plenary_calendar::zone::Zone;
use plenary_directory::model::Timestamp;
use serde_json::Value;

use super::text;

/// The latest time that RFC 3339 can express: 9999-12-31T23:59:59.999Z. Some programs send that date, in their own time
/// zone, to mean "never".
const LAST: Timestamp = Timestamp::from_millis(253_402_300_799_999);

/// An instant or a whole day.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Moment {
    At(Timestamp),
    /// A whole day, from midnight to midnight UTC.
    Day {
        start: Timestamp,
        end: Timestamp,
    },
}

/// Why a time was rejected, with an example of the expected format.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TimeError {
    #[error("must be a time such as 2027-01-31T10:00:00Z")]
    Unknown,
    #[error("has no time of day: write for example {0}T10:00:00Z")]
    NoTime(NaiveDate),
    #[error("has no time zone: write {0}Z for UTC, or {0}+01:00 with the offset of your zone")]
    NoZone(String),
    #[error("is skipped when the clocks change: choose another time, or write it with an offset, such as {0}+01:00")]
    Skipped(String),
    #[error("occurs twice when the clocks change: write it with an offset, such as {0}+01:00")]
    Repeated(String),
    #[error("could mean two dates: write {0} or {1}")]
    TwoDates(NaiveDate, NaiveDate),
    #[error("is a spreadsheet's serial date: format the cell as text such as {0}")]
    Spreadsheet(NaiveDate),
}

/// Reads an instant. A date without a time is rejected.
pub(crate) fn read(value: &Value) -> Result<Timestamp, TimeError> {
    match read_moment(value)? {
        Moment::At(time) => Ok(time),
        Moment::Day { start, .. } => Err(TimeError::NoTime(date_of(start))),
    }
}

/// Reads an instant or a whole day.
pub(crate) fn read_moment(value: &Value) -> Result<Moment, TimeError> {
    let text = match value {
        Value::String(text) if text.len() > text::MAX_SYMBOL_BYTES => return Err(TimeError::Unknown),
        Value::String(text) => text::symbol(text).to_uppercase(),
        Value::Number(number) => number.to_string(),
        Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => return Err(TimeError::Unknown),
    };
    if let Some(found) = unix_time(&text) {
        return found.map(Moment::At);
    }
    let (text, zone) = split_zone_name(&text);
    if let Some(time) = message_time(text) {
        return with_four_digit_year(time);
    }
    let (date, rest) = split_date(text).ok_or(TimeError::Unknown)?;
    let date = read_date(date)?;
    let rest = rest.trim();
    if rest.is_empty() {
        return whole_day(date).ok_or(TimeError::Unknown);
    }
    let (time, offset) = split_offset(rest);
    let at = date.and_time(read_time(time).ok_or(TimeError::Unknown)?);
    let written = || at.format("%Y-%m-%dT%H:%M:%S").to_string();
    let time = match (offset, zone) {
        (Some(offset), _) => read_offset(offset).and_then(|offset| in_zone(at, &offset)).ok_or(TimeError::Unknown),
        (None, Some(zone)) if zone.skips(at) => Err(TimeError::Skipped(written())),
        (None, Some(zone)) if zone.repeats(at) => Err(TimeError::Repeated(written())),
        (None, Some(zone)) => Ok(zone.resolve(at)),
        (None, None) => Err(TimeError::NoZone(written())),
    };
    time.and_then(with_four_digit_year)
}

/// Checks that the year has four digits in UTC, since an offset can change the year. Clients must be able to parse the
/// times in responses and send them back.
fn with_four_digit_year(time: Timestamp) -> Result<Moment, TimeError> {
    if date_of(time).year() < 1000 { Err(TimeError::Unknown) } else { Ok(Moment::At(time.min(LAST))) }
}

fn in_zone(at: NaiveDateTime, zone: &impl TimeZone) -> Option<Timestamp> {
    zone.from_local_datetime(&at).single().map(|time| Timestamp::from_millis(time.timestamp_millis()))
}

fn date_of(time: Timestamp) -> NaiveDate {
    DateTime::<Utc>::from_timestamp_millis(time.millis()).unwrap_or_default().date_naive()
}

fn whole_day(date: NaiveDate) -> Option<Moment> {
    let midnight = |date: NaiveDate| in_zone(date.and_time(NaiveTime::MIN), &Utc);
    Some(Moment::Day { start: midnight(date)?, end: midnight(date.checked_add_days(Days::new(1))?)? })
}

/// Parses seconds or milliseconds since 1970; the digit count tells them apart for dates from 2001 to 2286. A
/// five-digit number is rejected as a spreadsheet's serial date, which has no time zone.
fn unix_time(text: &str) -> Option<Result<Timestamp, TimeError>> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    if !whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let number: i64 = whole.parse().ok()?;
    match whole.len() {
        10 => {
            let millis: i64 = format!("{fraction:0<3}")[..3].parse().ok()?;
            Some(Ok(Timestamp::from_millis(number * 1000 + millis)))
        }
        13 => Some(Ok(Timestamp::from_millis(number))),
        5 => {
            let first = NaiveDate::from_ymd_opt(1899, 12, 30)?;
            Some(Err(TimeError::Spreadsheet(first.checked_add_days(Days::new(number.unsigned_abs()))?)))
        }
        _ => None,
    }
}

/// Splits off a trailing time zone name, such as `[Europe/Paris]` (RFC 9557) or `Europe/Paris` after a space.
fn split_zone_name(text: &str) -> (&str, Option<Zone>) {
    let split = text.strip_suffix(']').and_then(|text| text.split_once('[')).or_else(|| text.rsplit_once(' '));
    let named = split.and_then(|(rest, name)| {
        let name = name.trim_start_matches('!');
        // `UTC` and numeric offsets are parsed later, as part of the time.
        Some((rest.trim(), Zone::named(name).filter(|_| name.contains('/'))?))
    });
    named.map_or((text, None), |(rest, zone)| (rest, Some(zone)))
}

/// Parses the date format of email and HTTP headers (RFC 5322), and that of JavaScript's `Date`.
fn message_time(text: &str) -> Option<Timestamp> {
    let in_script = text.split(" (").next().unwrap_or_default();
    let parsed = DateTime::parse_from_rfc2822(text)
        .or_else(|_| DateTime::parse_from_str(in_script, "%a %b %d %Y %H:%M:%S GMT%z"));
    parsed.ok().filter(|time| time.year() < 10_000).map(|time| Timestamp::from_millis(time.timestamp_millis()))
}

/// Splits a date from the text after it. Dates with a month name contain spaces.
fn split_date(text: &str) -> Option<(&str, &str)> {
    let compact = text.len() > 8 && text.as_bytes()[..8].iter().all(u8::is_ascii_digit);
    if compact {
        let (date, rest) = text.split_at(8);
        return Some((date, rest.trim_start_matches('T')));
    }
    let end = if text.contains(|letter: char| letter.is_ascii_digit()) && !has_month_name(text) {
        text.find(['T', ' ']).unwrap_or(text.len())
    } else {
        // Split after the year.
        let year = text.split(' ').find(|word| word.len() == 4 && word.bytes().all(|byte| byte.is_ascii_digit()))?;
        text.find(year)? + year.len()
    };
    Some((&text[..end], text[end..].trim_start_matches(['T', ','])))
}

const MONTHS: [&str; 12] = ["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"];

fn has_month_name(text: &str) -> bool {
    MONTHS.iter().any(|month| text.contains(month))
}

fn read_date(text: &str) -> Result<NaiveDate, TimeError> {
    let formats = ["%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d", "%Y%m%d", "%d.%m.%Y", "%d %B %Y", "%B %d %Y", "%d-%B-%Y"];
    let plain = text.replace(',', "");
    // Two-digit years are ambiguous, and RFC 3339 has no five-digit years.
    let full = |date: &NaiveDate| (1000..10_000).contains(&date.year());
    if let Some(date) = formats.iter().find_map(|format| NaiveDate::parse_from_str(&plain, format).ok().filter(full)) {
        return Ok(date);
    }
    let with_slashes = text.replace('-', "/");
    let of = |format| NaiveDate::parse_from_str(&with_slashes, format).ok().filter(full);
    match (of("%d/%m/%Y"), of("%m/%d/%Y")) {
        (Some(one), Some(other)) if one != other => Err(TimeError::TwoDates(one, other)),
        (Some(date), _) | (None, Some(date)) => Ok(date),
        (None, None) => Err(TimeError::Unknown),
    }
}

/// Splits the offset from a time: `Z`, `UTC`, `GMT`, `+01:00`, `+0100`, `+1`. In the query of a URL, an unescaped `+`
/// arrives as a space.
fn split_offset(text: &str) -> (&str, Option<&str>) {
    for name in ["UTC", "GMT", "Z"] {
        if let Some(time) = text.strip_suffix(name) {
            return (time.trim(), Some("+0"));
        }
    }
    let Some(at) = text.rfind(['+', '-', '\u{2212}', ' ']) else { return (text, None) };
    let (time, offset) = text.split_at(at);
    let is_offset = offset.chars().skip(1).all(|letter| letter.is_ascii_digit() || letter == ':') && offset.len() > 1;
    let time = time.trim().trim_end_matches("UTC").trim_end_matches("GMT").trim();
    if is_offset { (time, Some(offset)) } else { (text, None) }
}

fn read_offset(text: &str) -> Option<FixedOffset> {
    let (sign, digits) = text.split_at(text.chars().next()?.len_utf8());
    let (hours, minutes) = match digits.split_once(':') {
        Some((hours, minutes)) => (hours, minutes),
        None if digits.len() > 2 => digits.split_at(digits.len() - 2),
        None => (digits, "0"),
    };
    let (hours, minutes): (i32, i32) = (hours.parse().ok()?, minutes.parse().ok()?);
    let seconds = hours.checked_mul(3600)?.checked_add(minutes.checked_mul(60)?).filter(|_| minutes < 60)?;
    FixedOffset::east_opt(if matches!(sign, "+" | " ") { seconds } else { -seconds })
}

fn read_time(text: &str) -> Option<NaiveTime> {
    let text = text.replace(',', ".").replace(". ", " ").replace("A.M", "AM").replace("P.M", "PM");
    let formats = ["%H:%M:%S%.f", "%H:%M", "%I:%M:%S %p", "%I:%M %p", "%I:%M%p", "%H%M%S", "%H%M", "%H.%M"];
    // chrono needs minutes, even for a whole hour.
    let hour = text.trim_end_matches(['.', ' ']).replace(" AM", ":00 AM").replace(" PM", ":00 PM");
    let parse = |text: &str| formats.iter().find_map(|format| NaiveTime::parse_from_str(text, format).ok());
    parse(text.trim_end_matches('.')).or_else(|| parse(&hour))
}
