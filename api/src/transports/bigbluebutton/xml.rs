//! Writes the XML of responses.

use std::fmt::Display;

use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use quick_xml::escape::partial_escape;

/// A sequence of elements. It has no white space between them, which Canvas would take for text.
#[derive(Debug, Default)]
pub(super) struct Xml(String);

impl Xml {
    pub(super) fn success() -> Self {
        Self::default().text("returncode", "SUCCESS")
    }

    pub(super) fn text(self, name: &str, value: impl Display) -> Self {
        // XML 1.0 §2.2 has no way to write these characters, and one of them would spoil a whole list.
        let is_forbidden =
            |letter| matches!(letter, '\0'..='\x08' | '\x0b' | '\x0c' | '\x0e'..='\x1f' | '\u{fffe}' | '\u{ffff}');
        self.child(name, Self(partial_escape(value.to_string().replace(is_forbidden, "")).into_owned()))
    }

    pub(super) fn child(mut self, name: &str, Self(content): Self) -> Self {
        self.0.extend(["<", name, ">", &content, "</", name, ">"]);
        self
    }

    /// A recording's preview. Moodle needs all three attributes.
    pub(super) fn preview(self, url: &str) -> Self {
        let image = Self(format!(r#"<image alt="" height="99" width="176">{}</image>"#, partial_escape(url)));
        self.child("preview", Self::default().child("images", image))
    }

    pub(super) fn list(self, name: &str, item: &str, items: impl IntoIterator<Item = Self>) -> Self {
        self.child(name, items.into_iter().fold(Self::default(), |list, one| list.child(item, one)))
    }

    pub(super) fn metadata(self, pairs: &[(String, String)]) -> Self {
        self.child("metadata", pairs.iter().fold(Self::default(), |all, (name, value)| all.text(name, value)))
    }

    pub(super) fn message(self, key: &str, message: &str) -> Self {
        self.text("messageKey", key).text("message", message)
    }
}

impl IntoResponse for Xml {
    fn into_response(self) -> Response {
        ([(CONTENT_TYPE, "text/xml; charset=utf-8")], Self::default().child("response", self).0).into_response()
    }
}
