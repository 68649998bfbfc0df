//! Gives the fuzzers (`tests/fuzz`) access to the parsers of this crate.

pub(crate) mod requests;

use plenary_calendar::occurrences::Occurrences;
use plenary_calendar::rule::Rule;
use plenary_directory::model::{ParticipantId, Recurrence, Timestamp, WhiteboardElement};
use plenary_directory::state::DrawnElement;
use plenary_input::json;
use serde_json::{Map, Value};
use uuid::Uuid;

use crate::features::whiteboards::picture::{Part, Resources, draw};
pub use crate::http::proxy_protocol::parse as read_proxy_header;
use crate::input::time;
use crate::room_bus::Element;
pub use crate::transports::livekit::fuzz as read_livekit;
pub use crate::transports::socket_io::read_event;
pub use requests::{Upload, read_body, read_upload};

/// Parses JSON. Also returns it as text with the original notation of numbers, which is how signalling forwards a
/// request body.
#[must_use]
pub fn read_json(text: &str) -> Option<(Value, String)> {
    let json::Document { value, written } = json::parse(text).ok()?;
    let exact = json::exact_text(&value, written.as_ref().unwrap_or(&value));
    Some((value, exact))
}

/// Reads a time in any notation.
#[must_use]
pub fn read_time(text: &str) -> Option<Timestamp> {
    time::read(&text.into()).ok()
}

/// Reads a recurrence rule, and returns the form in which it is stored.
#[must_use]
pub fn read_rule(text: &str) -> Option<String> {
    Rule::parse(text).ok().map(|rule| rule.to_string())
}

/// Up to `limit` occurrences at or after `from`. `None` if the recurrence is not valid.
#[must_use]
pub fn occurrences(recurrence: &Recurrence, start: Timestamp, from: Timestamp, limit: usize) -> Option<Vec<Timestamp>> {
    Some(Occurrences::new(recurrence, start).ok()?.between(from, None, limit))
}

/// Reads an element of a whiteboard, stores it, and returns the JSON that clients get afterwards.
///
/// # Panics
/// If an element that was accepted can't be read from its stored form.
#[must_use]
pub fn store_element(element: Map<String, Value>) -> Option<String> {
    let element = Element::read(element, ParticipantId::from_uuid(Uuid::nil()), "element").ok()?;
    let DrawnElement { id, version, author, content, editors } = element.to_stored();
    let stored = WhiteboardElement { version, author, content, revision: 1, editors };
    let mut text = String::new();
    Element::from_stored(&id, &stored).expect("a stored element can be read").write(&mut text);
    Some(text)
}

/// The Markdown of an update of shared notes, before and after its author is erased. `None` if it is refused.
#[must_use]
pub fn export_notes(update: &[u8]) -> Option<[String; 2]> {
    crate::features::notes::markdown_of_update(update)
}

/// The SVG of a whiteboard, without the content of its images and fonts.
#[must_use]
pub fn draw_picture(elements: &[Value]) -> Vec<u8> {
    let resources = Resources { image_type: Box::new(|_| Some("image/png")), font_files: |_| Vec::new() };
    let text = |part| if let Part::Text(text) = part { text } else { Vec::new() };
    let json_at = |position: usize| Some(elements[position].to_string().into());
    draw("Whiteboard", elements.len(), json_at, resources).flat_map(text).collect()
}
