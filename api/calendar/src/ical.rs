//! Meetings as iCalendar files (RFC 5545), for download and as email invitations (iTIP, RFC 5546).

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use icalendar::{Attendee, CalendarDateTime, Component, Event, EventLike, EventStatus, PartStat, Property};
use plenary_model::{Meeting, MovedOccurrence, Recurrence, Timestamp};

use crate::content_lines::{write_event, write_property};
use crate::occurrences::{Occurrences, first};
use crate::rule::{Rule, Until};
use crate::vtimezone::{UTC_COMPONENT, component};
use crate::zone::Zone;

/// The media type of iCalendar files.
pub const MEDIA_TYPE: &str = "text/calendar";

/// The product identifier (§3.7.3).
const PRODUCT: &str = "-//Plenary//Plenary//EN";

/// How often calendar applications should fetch a feed: every hour.
const REFRESH: &str = "PT1H";

/// Each rescheduled occurrence repeats the description. The copies are shortened to this many bytes in total.
const MAX_REPEATED_BYTES: usize = 256 * 1024;

/// The email addresses of the sender and the recipient of an iTIP message.
#[derive(Debug, Clone, Copy)]
pub struct Scheduling<'a> {
    pub method: Method,
    pub organizer: &'a str,
    pub attendee: &'a str,
    /// When the message was written. Among messages with the same sequence number, the latest wins (RFC 5546 §2.1.5).
    pub written_at: Timestamp,
}

/// How people join a meeting.
#[derive(Debug, Clone)]
pub struct Joining {
    pub link: String,
    /// A paragraph with the numbers and the code, if people can call.
    pub telephone: Option<String>,
}

/// The method of an iTIP message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    /// An invitation.
    Request,
    /// A cancellation.
    Cancel,
}

impl Method {
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Request => "REQUEST",
            Self::Cancel => "CANCEL",
        }
    }
}

/// The meeting as an iCalendar file. `None` if it has no start time.
pub fn calendar(meeting: &Meeting, joining: &Joining, scheduling: Option<Scheduling<'_>>) -> Option<String> {
    let zones = time_zones([meeting]);
    let events = events(meeting, joining, scheduling, &zones)?;
    Some(file(scheduling.map(|one| Property::new("METHOD", one.method.as_str())), events, &zones))
}

/// Meetings with their links, as one iCalendar file to subscribe to. Meetings without a start time are left out.
#[must_use]
pub fn feed(name: &str, meetings: &[(Meeting, Joining)]) -> String {
    let zones = time_zones(meetings.iter().map(|(meeting, _)| meeting));
    let events = meetings.iter().filter_map(|(meeting, joining)| events(meeting, joining, None, &zones)).flatten();
    // RFC 7986 §5.1 and §5.7, followed by the older properties that Apple's and Microsoft's calendars read.
    let properties = [
        Property::new("NAME", name),
        Property::new("REFRESH-INTERVAL", REFRESH).add_parameter("VALUE", "DURATION").done(),
        Property::new("X-WR-CALNAME", name),
        Property::new("X-PUBLISHED-TTL", REFRESH),
    ];
    file(properties, events, &zones)
}

/// About how many bytes a meeting adds to a feed. Finding out takes as long as writing them.
#[must_use]
pub fn size_in_feed(meeting: &Meeting, joining: &Joining) -> usize {
    let zones = TimeZones::new();
    events(meeting, joining, None, &zones).map_or(0, |events| file(None, events, &zones).len())
}

/// `VTIMEZONE` components, by the name of their zone.
type TimeZones = BTreeMap<&'static str, String>;

/// One component for each time zone of the meetings, which covers their earliest occurrence.
fn time_zones<'m>(meetings: impl IntoIterator<Item = &'m Meeting>) -> TimeZones {
    let mut earliest: BTreeMap<&'static str, (Zone, Timestamp)> = BTreeMap::new();
    for meeting in meetings {
        let (Some(recurrence), Some(start)) = (&meeting.recurrence, meeting.start_time) else { continue };
        let Some(zone) = Zone::named(&recurrence.timezone) else { continue };
        let start = recurrence.also.iter().copied().fold(start, Ord::min);
        let (_, from) = earliest.entry(zone.name()).or_insert((zone, start));
        *from = start.min(*from);
    }
    earliest.into_iter().filter_map(|(name, (zone, from))| Some((name, component(zone, from)?))).collect()
}

/// The event of a meeting, followed by one for each rescheduled occurrence. `None` if it has no start time.
fn events(
    meeting: &Meeting,
    joining: &Joining,
    scheduling: Option<Scheduling<'_>>,
    zones: &TimeZones,
) -> Option<Vec<Event>> {
    let given = meeting.start_time?;
    // A recurrence rule starts at DTSTART (§3.8.5.3), which must be the first occurrence. `start_time` can be earlier.
    let start = meeting.recurrence.as_ref().and_then(|recurrence| first(recurrence, given)).unwrap_or(given);
    let times = Times::of(meeting, given, zones);
    let event = |description_bytes| {
        let mut event = event(meeting, joining, description_bytes);
        if let Some(scheduling) = scheduling {
            scheduling.add_to(&mut event);
        }
        event
    };
    let mut events = vec![times.add_to(event(usize::MAX), start)];
    if let Some(recurrence) = &meeting.recurrence {
        times.add_recurrence(
            &mut events,
            recurrence,
            given,
            scheduling.is_none_or(|one| one.method == Method::Request),
            event(MAX_REPEATED_BYTES / recurrence.moved.len().max(1)),
        );
    }
    Some(events)
}

fn file(
    properties: impl IntoIterator<Item = Property>,
    events: impl IntoIterator<Item = Event>,
    zones: &TimeZones,
) -> String {
    let mut text = "BEGIN:VCALENDAR\r\n".to_owned();
    let common = [("VERSION", "2.0"), ("PRODID", PRODUCT), ("CALSCALE", "GREGORIAN")];
    for property in common.map(|(name, value)| Property::new(name, value)).into_iter().chain(properties) {
        write_property(&mut text, &property);
    }
    let without_components = text.len();
    text.extend(zones.values().map(String::as_str));
    events.into_iter().for_each(|event| write_event(&mut text, &event));
    // A calendar must have a component (§3.6), and strict readers refuse to subscribe to one without.
    if text.len() == without_components {
        text.push_str(UTC_COMPONENT);
    }
    text + "END:VCALENDAR\r\n"
}

/// The properties that all occurrences share, with at most `description_bytes` of the meeting's description.
fn event(meeting: &Meeting, Joining { link, telephone }: &Joining, description_bytes: usize) -> Event {
    let mut event = Event::new();
    event
        .uid(&format!("{}@plenary", meeting.id))
        // `SEQUENCE` is a signed 32-bit integer (§3.3.8).
        .sequence(u32::try_from(meeting.revision).unwrap_or(u32::MAX).min(i32::MAX.unsigned_abs()))
        .timestamp(utc(meeting.updated_at))
        .summary(&text(&meeting.name));
    let (mut description, mut location) = (text(&meeting.description), text(&meeting.location));
    if description.len() > description_bytes {
        description.replace_range(description.floor_char_boundary(description_bytes).., "…");
    }
    event.url(link);
    // Google Calendar and Outlook don't show the `URL` property, so add the link to the description.
    if !description.contains(link) {
        let gap = if description.is_empty() { "" } else { "\n\n" };
        description.push_str(&format!("{gap}Join: {link}"));
    }
    if meeting.e2ee {
        description.push_str(
            "\n\nThis meeting is end-to-end encrypted. You also need the full link or the passphrase, which the \
                 host sends separately.",
        );
    }
    if let Some(telephone) = telephone {
        description.push_str(&format!("\n\n{}", text(telephone)));
    }
    if location.trim().is_empty() {
        link.clone_into(&mut location);
    }
    event.description(&description).location(&location).done()
}

/// Formats the times of a meeting. A recurring meeting uses local times in its time zone.
struct Times {
    zone: Option<Zone>,
    /// The duration of each occurrence, in milliseconds.
    duration: Option<i64>,
}

impl Times {
    fn of(meeting: &Meeting, start: Timestamp, zones: &TimeZones) -> Self {
        let zone = meeting.recurrence.as_ref().and_then(|recurrence| Zone::named(&recurrence.timezone));
        Self {
            zone: zone.filter(|zone| zones.contains_key(zone.name())),
            duration: meeting.end_time.map(|end| end.millis() - start.millis()),
        }
    }

    fn time(&self, time: Timestamp) -> CalendarDateTime {
        let shown = self.zone.map(|zone| (zone.local(time), zone));
        // When clocks go back, a local time occurs twice. Its second instance can only be written in UTC (§3.3.5).
        match shown.filter(|(shown, zone)| zone.resolve(*shown) == time) {
            Some((date_time, zone)) => CalendarDateTime::WithTimezone { date_time, tzid: zone.name().to_owned() },
            None => utc(time).into(),
        }
    }

    fn add_to(&self, mut event: Event, start: Timestamp) -> Event {
        event.starts(self.time(start));
        if let Some(duration) = self.duration {
            event.ends(self.time(Timestamp::from_millis(start.millis() + duration)));
        }
        event
    }

    /// Adds the rule and its exceptions to the first event. Each rescheduled occurrence becomes another event based on
    /// `event`, unless the whole meeting is cancelled.
    fn add_recurrence(
        &self,
        events: &mut Vec<Event>,
        recurrence: &Recurrence,
        start: Timestamp,
        with_moved: bool,
        event: Event,
    ) {
        let series = &mut events[0];
        if let Ok(rule) = Rule::parse_stored(&recurrence.rule) {
            let zone = Zone::named(&recurrence.timezone).unwrap_or(Zone::UTC);
            let rule = match rule.until() {
                Some(Until::Utc(_)) | None => rule,
                Some(until) => rule.with_until(utc(zone.resolve(until.local_in(zone))).naive_utc()),
            };
            series.add_property("RRULE", rule.to_string());
        }
        let occurrences = Occurrences::new(recurrence, start).ok();
        let excluded_by = |time| occurrences.as_ref().map_or(time, |all| all.excluded_by(time));
        let moved: Vec<&MovedOccurrence> = recurrence.moved.iter().filter(|_| with_moved).collect();
        for time in recurrence.except.iter().filter(|time| !moved.iter().any(|moved| moved.from == **time)) {
            let excluded = excluded_by(*time);
            // An `EXDATE` would also exclude the addition that has replaced the occurrence.
            if excluded == *time || !recurrence.also.contains(&excluded) {
                series.exdate(self.time(excluded));
            }
        }
        for time in recurrence.also.iter().filter(|time| !moved.iter().any(|moved| moved.to == **time)) {
            series.rdate(self.time(*time));
        }
        for MovedOccurrence { from, to } in moved {
            let mut event = self.add_to(event.clone(), *to);
            events.push(event.recurrence_id(self.time(excluded_by(*from))).done());
        }
    }
}

/// Normalises line breaks.
fn text(text: &str) -> String {
    text.replace("\r\n", "\n").replace('\r', "\n")
}

impl Scheduling<'_> {
    fn add_to(self, event: &mut Event) {
        event.add_property("ORGANIZER", mailto(self.organizer));
        let written = utc(self.written_at);
        event.timestamp(event.get_timestamp().map_or(written, |time| time.max(written)));
        let attendee = Attendee::new(mailto(self.attendee));
        match self.method {
            Method::Request => event.attendee(attendee.partstat(PartStat::NeedsAction).rsvp(true)),
            Method::Cancel => event.attendee(attendee).status(EventStatus::Cancelled),
        };
    }
}

/// Builds a `mailto:` URI. iCalendar does not escape URI values, so control characters must not reach the output.
fn mailto(address: &str) -> String {
    let address: String = address.chars().filter(|letter| !letter.is_control()).collect();
    format!("mailto:{address}")
}

fn utc(time: Timestamp) -> DateTime<Utc> {
    DateTime::from_timestamp_millis(time.millis()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_feed_without_meetings_has_a_component() {
        let text = feed("Meetings", &[]);
        let begun: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("BEGIN:")).collect();
        assert_eq!(begun, ["VCALENDAR", "VTIMEZONE", "STANDARD"]);
        assert!(text.ends_with("END:STANDARD\r\nEND:VTIMEZONE\r\nEND:VCALENDAR\r\n"), "{text}");
    }
}
