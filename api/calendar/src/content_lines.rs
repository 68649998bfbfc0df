//! Writes content lines (RFC 5545 §3.1) in linear time. The `icalendar` crate needs quadratic time to fold a line.

use icalendar::{Component, Event, Property, ValueType};

/// The maximum length of a line in bytes, without its line break.
const MAX_LINE_BYTES: usize = 75;

pub(crate) fn write_event(to: &mut String, event: &Event) {
    to.push_str("BEGIN:VEVENT\r\n");
    for property in event.properties().values().chain(event.multi_properties().values().flatten()) {
        write_property(to, property);
    }
    to.push_str("END:VEVENT\r\n");
}

/// Parameters must not need quotation marks. Ours are keywords and the names of time zones.
pub(crate) fn write_property(to: &mut String, property: &Property) {
    let mut line = property.key().to_owned();
    line.extend(property.params().values().flat_map(|parameter| [";", parameter.key(), "=", parameter.value()]));
    line.push(':');
    let value = property.value();
    if matches!(property.value_type(), Some(ValueType::Text)) {
        // §3.3.11
        line.push_str(&value.replace('\\', r"\\").replace(',', r"\,").replace(';', r"\;").replace('\n', r"\n"));
    } else {
        line.push_str(value);
    }
    let (mut rest, mut room) = (line.as_str(), MAX_LINE_BYTES);
    while rest.len() > room {
        let end = rest.floor_char_boundary(room);
        // A reader that trims continuation lines would lose a space at their start.
        let end = if rest[end..].starts_with(' ') { rest.floor_char_boundary(end - 1) } else { end };
        to.extend([&rest[..end], "\r\n "]);
        (rest, room) = (&rest[end..], MAX_LINE_BYTES - 1);
    }
    to.extend([rest, "\r\n"]);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_short_and_unfold_to_what_the_library_writes() {
        for unit in ["a", " ", "語 ", "a, b;\n\\👩"] {
            for count in 0..160 {
                let property = Property::new("DESCRIPTION", unit.repeat(count)).add_parameter("LANGUAGE", "ja").done();
                let mut written = String::new();
                write_property(&mut written, &property);
                assert!(written.lines().all(|line| line.len() <= MAX_LINE_BYTES), "{written}");
                let expected: String = property.try_into().unwrap();
                assert_eq!(written.replace("\r\n ", ""), expected.replace("\r\n ", ""));
            }
        }
    }
}
