//! Whiteboard elements, in Excalidraw's format. The node parses only the fields that it needs for merging, and
//! preserves the rest.

use std::sync::Arc;

use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::decompress_to_vec_with_limit;
use plenary_directory::model::{ElementId, ElementVersion, ParticipantId, WhiteboardElement};
use plenary_directory::state::{DrawnElement, ELEMENT_BYTES_MAX};
use plenary_protocol::FieldError;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::http::fields::as_integer;
use crate::room_bus::Element;

/// The maximum size of an element in JSON. A message to a client has room for one such element in addition to others.
const JSON_BYTES_MAX: usize = 128 * 1024;

/// The compression level: the usual trade-off between speed and size.
const COMPRESSION: u8 = 6;

/// The fields that hold visible user content in an element of this type. Invisible fields are excluded. Otherwise a
/// participant could change them to become an editor of every element unnoticed, and then destroy the whiteboard by
/// erasing their own data.
fn written_fields(kind: &Value) -> &'static [&'static str] {
    match kind.as_str() {
        Some("text") => &["link", "text", "originalText"],
        Some("image") => &["link", "fileId"],
        Some("frame") => &["link", "name"],
        _ => &["link"],
    }
}

impl Element {
    /// Reads an element that a participant has drawn. `path` names the request field in errors.
    pub(crate) fn read(element: Map<String, Value>, author: ParticipantId, path: &str) -> Result<Self, FieldError> {
        let fault = |field: &str, code: &str, fault: &str| {
            let path = format!("{path}.{field}");
            FieldError { message: format!("`{path}` {fault}"), path, code: code.to_owned() }
        };
        let number = |field: &str| element.get(field).and_then(as_integer);
        let id: Option<ElementId> = element.get("id").and_then(Value::as_str).and_then(|id| id.parse().ok());
        let id = id.ok_or_else(|| fault("id", "invalid", "must be a string of 1 to 64 characters"))?;
        let number_of = |field, meaning| number(field).ok_or_else(|| fault(field, "invalid", meaning));
        let version = ElementVersion {
            number: number_of("version", "must be a number that increases with each change of the element")?,
            nonce: number_of("versionNonce", "must be a random non-negative number")?,
        };
        if version >= ElementVersion::ERASED {
            return Err(fault("version", "out_of_range", "is too high: this element was deleted permanently"));
        }
        let is_deleted = element.get("isDeleted").and_then(Value::as_bool).unwrap_or(false);
        let json: Option<Arc<str>> = (!is_deleted).then(|| Value::Object(element).to_string().into());
        let element = Self { id, version, author: Some(author), editors: Vec::new(), json };
        if element.fits() {
            return Ok(element);
        }
        let message =
            format!("`{path}` is too large: divide it into several elements, or leave out some of its points");
        Err(FieldError { path: path.to_owned(), code: "too_large".to_owned(), message })
    }

    /// Copies the author and editors from an earlier version. The sender of this version becomes an editor if they
    /// changed the content, but not if they only moved or recoloured the element.
    pub(crate) fn inherit(&mut self, earlier: &Self) {
        let other = self.author.filter(|me| earlier.author.is_some_and(|author| author != *me));
        let editor = other.filter(|me| !earlier.editors.contains(me) && self.says_more_than(earlier));
        let own = std::mem::replace(&mut self.editors, earlier.editors.clone());
        WhiteboardElement::add_editors(&mut self.editors, &own);
        WhiteboardElement::add_editors(&mut self.editors, editor.as_slice());
        self.author = earlier.author.or(self.author);
    }

    fn says_more_than(&self, earlier: &Self) -> bool {
        let parse = |one: &Self| {
            one.json.as_ref().and_then(|json| serde_json::from_str::<Value>(json).ok()).unwrap_or_default()
        };
        let (now, before) = (parse(self), parse(earlier));
        written_fields(&now["type"]).iter().any(|field| !now[field].is_null() && now[field] != before[field])
    }

    /// The element's `index`, unless it has none or is deleted.
    pub(super) fn index(&self) -> Option<String> {
        #[derive(Deserialize)]
        struct Stacked {
            index: Option<String>,
        }
        serde_json::from_str::<Stacked>(self.json.as_ref()?).ok()?.index.filter(|index| !index.is_empty())
    }

    /// The element with this `index`. `None` if it is deleted, or would become too large.
    pub(super) fn with_index(&self, index: &str) -> Option<Self> {
        let mut fields: Map<String, Value> = serde_json::from_str(self.json.as_ref()?).ok()?;
        fields.insert("index".to_owned(), index.into());
        Some(Self { json: Some(Value::Object(fields).to_string().into()), ..self.clone() }).filter(Self::fits)
    }

    /// Whether the element is small enough to be stored and sent.
    fn fits(&self) -> bool {
        let bytes = self.json.as_ref().map_or(0, |json| json.len());
        // Small elements fit without a trial compression, because compression adds at most a few bytes.
        let is_small = bytes < ELEMENT_BYTES_MAX - 64;
        is_small || bytes <= JSON_BYTES_MAX && self.compressed().len() <= ELEMENT_BYTES_MAX
    }

    fn compressed(&self) -> Vec<u8> {
        self.json.as_ref().map_or_else(Vec::new, |json| compress_to_vec(json.as_bytes(), COMPRESSION))
    }

    /// Converts the element to the form that the directory stores.
    pub(crate) fn to_stored(&self) -> DrawnElement {
        let Self { id, version, author, editors, .. } = self;
        DrawnElement {
            id: id.clone(),
            version: *version,
            author: *author,
            content: self.compressed().into(),
            editors: editors.clone(),
        }
    }

    /// Reads a stored element. `None` if its content is damaged.
    pub(crate) fn from_stored(id: &ElementId, stored: &WhiteboardElement) -> Option<Self> {
        let json = if stored.is_deleted() {
            None
        } else {
            let bytes = decompress_to_vec_with_limit(&stored.content, JSON_BYTES_MAX).ok()?;
            Some(String::from_utf8(bytes).ok()?.into())
        };
        Some(Self {
            id: id.clone(),
            version: stored.version,
            author: stored.author,
            editors: stored.editors.clone(),
            json,
        })
    }

    /// Writes the element for clients. A deleted element has only the fields that clients need to delete it.
    pub(crate) fn write(&self, to: &mut String) {
        match &self.json {
            Some(json) => to.push_str(json),
            None => {
                let ElementVersion { number, nonce } = self.version;
                let deleted = json!({"id": self.id, "version": number, "versionNonce": nonce, "isDeleted": true});
                to.push_str(&deleted.to_string());
            }
        }
    }

    /// The hash of this version, which clients and nodes use to compare their copies: see
    /// [`plenary_protocol::Drawing::checksum`].
    pub(crate) fn hash(&self) -> u32 {
        let text = format!("{} {} {}", self.id, self.version.number, self.version.nonce);
        text.bytes().fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193))
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    fn read(element: &Value) -> Result<Element, String> {
        let author = ParticipantId::from_uuid(Uuid::nil());
        let element = element.as_object().expect("an object").clone();
        Element::read(element, author, "elements.3").map_err(|error| error.path)
    }

    #[test]
    fn unknown_fields_are_preserved() {
        let drawn = json!({"id": "a", "version": 2, "versionNonce": 7, "isDeleted": false, "points": [[0.1, -3e-7]]});
        let element = read(&drawn).expect("complete");
        let stored = element.to_stored();
        let (version, author, content) = (stored.version, stored.author, stored.content);
        let stored = WhiteboardElement { version, author, content, revision: 1, editors: Vec::new() };
        assert_eq!(Element::from_stored(&element.id, &stored), Some(element.clone()));
        let mut text = String::new();
        element.write(&mut text);
        assert_eq!(serde_json::from_str::<Value>(&text).expect("JSON"), drawn);
    }

    #[test]
    fn little_remains_of_deleted_elements() {
        let drawn = json!({"id": "a", "version": 2, "versionNonce": 7, "isDeleted": true, "text": "secret"});
        let (mut text, element) = (String::new(), read(&drawn).expect("complete"));
        element.write(&mut text);
        let expected = json!({"id": "a", "version": 2, "versionNonce": 7, "isDeleted": true});
        assert_eq!(serde_json::from_str::<Value>(&text).expect("JSON"), expected);
        assert!(element.to_stored().content.is_empty());
    }

    #[test]
    fn changing_a_text_makes_an_editor_but_moving_it_does_not() {
        let person = |number| ParticipantId::from_uuid(Uuid::from_u128(number));
        let drawn = |by, x: u32, text: &str| {
            let element =
                json!({"id": "a", "type": "text", "version": 1, "versionNonce": 1, "x": x, "text": text, "name": x});
            Element::read(element.as_object().expect("an object").clone(), person(by), "").expect("complete")
        };
        let mut known = drawn(1, 0, "Ideas");
        for mut next in [drawn(2, 9, "Ideas"), drawn(3, 9, "My ideas"), drawn(4, 0, "My ideas"), drawn(1, 0, "Ours")] {
            next.inherit(&known);
            known = next;
        }
        assert_eq!((known.author, known.editors), (Some(person(1)), vec![person(3)]));
    }

    #[test]
    fn faults_name_the_field() {
        let table = [
            (json!({"version": 1, "versionNonce": 1}), "elements.3.id"),
            (json!({"id": "a", "versionNonce": 1}), "elements.3.version"),
            (json!({"id": "a", "version": 1, "versionNonce": -1}), "elements.3.versionNonce"),
            (json!({"id": "a", "version": 1_u64 << 53, "versionNonce": 1}), "elements.3.version"),
            (json!({"id": "a", "version": 1, "versionNonce": 1, "text": "x".repeat(200_000)}), "elements.3"),
        ];
        for (element, path) in table {
            assert_eq!(read(&element), Err(path.to_owned()));
        }
    }

    #[test]
    fn the_checksum_is_the_documented_one() {
        let element = read(&json!({"id": "a", "version": 1, "versionNonce": 2})).expect("complete");
        // FNV-1a of "a 1 2".
        assert_eq!(element.hash(), 0xd3c3_311d);
    }
}
