//! Writes XML.

use std::fmt::Display;

use quick_xml::Writer;
use quick_xml::events::{BytesEnd, BytesStart, BytesText, Event};

/// A start tag with its attributes.
pub(super) struct Tag(BytesStart<'static>);

impl Tag {
    pub(super) fn new(name: &'static str) -> Self {
        Self(BytesStart::new(name))
    }

    pub(super) fn with(mut self, name: &'static str, value: impl Display) -> Self {
        self.0.push_attribute((name, &*value.to_string()));
        self
    }

    pub(super) fn with_some(self, name: &'static str, value: Option<impl Display>) -> Self {
        match value {
            Some(value) => self.with(name, value),
            None => self,
        }
    }
}

/// An in-memory XML writer, so writing never fails.
pub(super) struct Markup(Writer<Vec<u8>>);

impl Markup {
    pub(super) const fn new() -> Self {
        Self(Writer::new(Vec::new()))
    }

    fn write(&mut self, event: Event<'_>) {
        self.0.write_event(event).expect("memory takes everything");
    }

    /// An element without content.
    pub(super) fn empty(&mut self, Tag(tag): Tag) {
        self.write(Event::Empty(tag));
    }

    /// An element, with the content that `write` adds.
    pub(super) fn element(&mut self, Tag(tag): Tag, write: impl FnOnce(&mut Self)) {
        let end = BytesEnd::new(tag.name().as_ref().to_owned());
        self.write(Event::Start(tag));
        write(self);
        self.write(Event::End(end));
    }

    /// The start tag of an element whose content is written separately.
    pub(super) fn open(&mut self, Tag(tag): Tag) {
        self.write(Event::Start(tag));
    }

    /// The end tag that matches [`Self::open`].
    pub(super) fn close(&mut self, name: &'static str) {
        self.write(Event::End(BytesEnd::new(name)));
    }

    /// Writes user text, without the characters that XML forbids (XML 1.0 §2.2).
    pub(super) fn text(&mut self, text: &str) {
        let is_character = |one: char| !one.is_control() && !matches!(one, '\u{fffe}' | '\u{ffff}');
        let text: String = text.chars().filter(|one| is_character(*one)).collect();
        self.write(Event::Text(BytesText::new(&text)));
    }

    /// Appends separately written markup.
    pub(super) fn append(&mut self, other: Self) {
        self.0.get_mut().extend(other.into_bytes());
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.get_ref().is_empty()
    }

    pub(super) fn into_bytes(self) -> Vec<u8> {
        self.0.into_inner()
    }
}
