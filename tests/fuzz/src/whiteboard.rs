//! The elements of a whiteboard, as a JSON array: how they are stored, and drawn as SVG.

use plenary_api::fuzzing::{draw_picture, store_element};
use quick_xml::Reader;
use quick_xml::events::Event;
use serde_json::{Map, Value};

/// Checks that clients get valid JSON, and that the SVG is well-formed XML without scripts.
pub fn whiteboard(data: &[u8]) {
    let Ok(drawn) = serde_json::from_slice::<Vec<Map<String, Value>>>(data) else { return };
    let stored = drawn.into_iter().filter_map(store_element);
    let elements: Vec<Value> =
        stored.map(|text| serde_json::from_str(&text).expect("an element is not JSON")).collect();
    let picture = String::from_utf8(draw_picture(&elements)).expect("the picture is not UTF-8");
    // The characters that XML 1.0 §2.2 forbids.
    let is_forbidden =
        |letter: char| letter < ' ' && !"\t\n\r".contains(letter) || matches!(letter, '\u{fffe}' | '\u{ffff}');
    assert!(!picture.contains(is_forbidden), "{picture}");
    let mut reader = Reader::from_str(&picture);
    loop {
        let event = reader.read_event().expect("the picture is not well-formed");
        if let Event::Start(tag) | Event::Empty(tag) = &event {
            assert!(!matches!(tag.name().as_ref(), "script" | "foreignObject"), "{picture}");
            for attribute in tag.attributes() {
                assert!(!attribute.expect("an attribute is malformed").key.as_ref().starts_with("on"), "{picture}");
            }
        }
        if event == Event::Eof {
            return;
        }
    }
}
