//! Reads a JSON object field by field and collects all errors, so that one response can report every invalid field.
//!
//! Values are accepted in the forms in which clients send them (see [`crate::input`]). `null` counts as absent, except in
//! updates, where it removes a value or is an error. Unknown fields are ignored and reported as warnings.

mod ids;
mod people;
mod protective;
mod schema;
mod values;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use plenary_input::json::Document;
use plenary_input::spelling::nearest_name;
use plenary_input::text::shortened;
use plenary_protocol::FieldError;
use serde_json::{Map, Value};

pub(crate) use protective::Protective;
use protective::Sent;
use schema::SchemaBuilder;
pub(crate) use values::{as_integer, text_error};
use values::{is_blank, text_schema};

/// The maximum number of unknown fields that get a suggestion, since comparing names is slow.
const MAX_SUGGESTIONS: usize = 10;

/// The maximum number of unknown fields that get a warning.
const MAX_WARNINGS: usize = 100;

/// A JSON object that is being read.
#[derive(Debug)]
pub(crate) struct Fields<'a> {
    prefix: String,
    object: &'a Map<String, Value>,
    /// The whole document with numbers in their original notation. `None` if parsing does not alter any number.
    written: Option<&'a Value>,
    /// Whether this is an update. Absent fields then keep their values, so `null` must not count as absent.
    updates: bool,
    errors: Vec<FieldError>,
    /// The names of the fields that were read.
    known: RefCell<BTreeSet<String>>,
    /// Warnings about unknown fields in nested objects, and about known fields that have no effect.
    unknown: Vec<FieldError>,
    /// The names under which misspelt [`protective`] fields were sent.
    aliases: BTreeMap<&'static str, &'a str>,
    /// The fields that may be misspelt protective ones, once they have been collected.
    candidates: Option<Vec<Sent<'a>>>,
    /// The fields that were sent and have a description, so their names are no misspellings.
    described: Vec<&'a str>,
    /// The number of at signs in the lists of people that were read.
    at_signs: usize,
    /// If set, no values are read. The calls only build a JSON Schema.
    builder: Option<SchemaBuilder>,
}

impl<'a> Fields<'a> {
    /// Starts reading a top-level object.
    pub(crate) const fn new(object: &'a Map<String, Value>) -> Self {
        Self {
            prefix: String::new(),
            object,
            written: None,
            updates: false,
            errors: Vec::new(),
            known: RefCell::new(BTreeSet::new()),
            unknown: Vec::new(),
            aliases: BTreeMap::new(),
            candidates: None,
            described: Vec::new(),
            at_signs: 0,
            builder: None,
        }
    }

    /// Starts reading a document. `None` if it is not an object.
    pub(crate) fn of(document: &'a Document) -> Option<Self> {
        Some(Self { written: document.written.as_ref(), ..Self::new(document.value.as_object()?) })
    }

    /// Reads an update, in which absent fields keep their values.
    pub(crate) const fn updating(mut self) -> Self {
        self.updates = true;
        self
    }

    /// Returns warnings for all fields that were present but never read. If such a field looks like a misspelling of a
    /// required field, the error for the required field mentions it.
    pub(crate) fn unknown(&mut self) -> Vec<FieldError> {
        let known = self.known.borrow();
        let unknown = self.object.keys().filter(|name| !known.contains(*name));
        for (number, name) in unknown.take(MAX_WARNINGS.saturating_sub(self.unknown.len())).enumerate() {
            let path = format!("{}{name}", self.prefix);
            let absent = known.iter().map(String::as_str).filter(|one| !self.object.contains_key(*one));
            let meant = if number < MAX_SUGGESTIONS { nearest_name(name, absent) } else { None };
            let meant = meant.map(|meant| format!("{}{meant}", self.prefix));
            let is_missing = |error: &&mut FieldError| error.code == "required" && Some(&error.path) == meant.as_ref();
            if let Some(error) = self.errors.iter_mut().find(is_missing) {
                error.message.push_str(&format!("; `{path}` is not a known field"));
            }
            let hint =
                meant.map_or_else(|| "check the spelling".to_owned(), |meant| format!("did you mean `{meant}`?"));
            let message = format!("`{path}` is not a known field and was ignored: {hint}");
            self.unknown.push(field_error(path, "unknown_field", message));
        }
        drop(known);
        std::mem::take(&mut self.unknown)
    }

    /// Adds an error if `name` is absent and `is_meant` finds an unknown field that was probably meant as `name`. Use
    /// this where omitting the field widens the effect of the request (see [`crate::input::misnamed`]).
    pub(crate) fn refuse_misnamed(&mut self, name: &str, is_meant: impl Fn(&str, &Value) -> bool) {
        if self.object.get(name).is_some_and(|value| !value.is_null()) {
            return;
        }
        let found = self.object.iter().find(|(key, value)| !self.known.borrow().contains(*key) && is_meant(key, value));
        if let Some((written, _)) = found {
            let message = format!("`{written}` is not a known field: rename it to `{name}`, or leave it out");
            self.add_error(written, "unknown_field", message);
        }
    }

    /// Whether there are fields, but none of those that were described so far.
    pub(crate) fn has_only_unknown(&self) -> bool {
        self.described.is_empty() && !self.object.is_empty()
    }

    /// Returns all errors.
    pub(crate) fn finish(self) -> Vec<FieldError> {
        self.errors
    }

    /// Adds an error for a field.
    pub(crate) fn add_error(&mut self, name: &str, code: &str, message: impl Into<String>) {
        let path = format!("{}{name}", self.prefix);
        self.errors.push(field_error(path, code, message.into()));
    }

    /// Adds a warning about a field that was ignored.
    pub(crate) fn add_warning(&mut self, name: &str, message: impl Into<String>) {
        let path = format!("{}{name}", self.prefix);
        self.unknown.push(field_error(path, "ignored", message.into()));
    }

    /// Whether the field is present, even if it is `null`.
    pub(crate) fn present(&self, name: &str) -> bool {
        self.add_known(name);
        self.object.contains_key(self.sent_as(name))
    }

    fn add_known(&self, name: &str) {
        // The names of absent fields serve only as suggestions for unknown ones.
        if self.described.len() < self.object.len() || self.described.contains(&name) {
            self.known.borrow_mut().insert(name.to_owned());
        }
    }

    /// The name under which a field was sent.
    fn sent_as<'n>(&'n self, name: &'n str) -> &'n str {
        self.aliases.get(name).copied().unwrap_or(name)
    }

    /// Whether the field is `null` or an empty string.
    fn is_empty(&self, name: &str) -> bool {
        self.present(name) && self.object.get(name).is_some_and(|value| value.is_null() || value == "")
    }

    fn value(&mut self, name: &str) -> Option<&'a Value> {
        self.add_known(name);
        let value = self.object.get(self.sent_as(name))?;
        if value.is_null() && self.updates {
            let message = format!("`{name}` can't be removed: send a value, or omit it to keep the current one");
            self.add_error(name, "required", message);
        }
        Some(value).filter(|value| !value.is_null())
    }

    /// Like [`Self::value`], but treats an empty string as absent, since forms send one for each blank input.
    fn filled_value(&mut self, name: &str) -> Option<&'a Value> {
        let value = self.value(name)?;
        if is_blank(value) && self.updates {
            self.add_error(
                name,
                "required",
                format!("`{name}` is empty: send a value, or omit it to keep the current one"),
            );
        }
        Some(value).filter(|value| !is_blank(value))
    }

    /// Reads a field whose value can be removed. Returns `Some(None)` for `null` or an empty string.
    pub(crate) fn removable<T>(&mut self, name: &str, read: impl FnOnce(&mut Self) -> Option<T>) -> Option<Option<T>> {
        let value = if self.builder.is_none() && self.is_empty(name) { Some(None) } else { read(self).map(Some) };
        self.add_null(name);
        value
    }

    /// Whether there is an error about the field or a part of it.
    pub(crate) fn has_error(&self, name: &str) -> bool {
        let path = format!("{}{name}", self.prefix);
        let of_field = |error: &FieldError| {
            error.path.strip_prefix(&path).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        self.errors.iter().any(of_field)
    }

    fn wrong_type(&mut self, name: &str, wanted: &str, got: &Value) {
        self.add_error(name, "wrong_type", format!("`{name}` must be {wanted}, but is {}", shown(got)));
    }

    /// Adds an error if a required field is absent.
    pub(crate) fn require<T>(&mut self, name: &str, value: Option<T>) -> Option<T> {
        self.add_required(name);
        if value.is_none() && !self.has_error(name) {
            self.add_error(name, "required", format!("`{name}` is required"));
        }
        value
    }

    /// Returns the number or boolean at `path` exactly as the client wrote it.
    pub(crate) fn written_text(&self, path: &str, value: &Value) -> String {
        let written = self.written_at(path).and_then(Value::as_str);
        written.map_or_else(|| value.to_string(), str::to_owned)
    }

    /// The value at a path in [`Self::written`].
    fn written_at(&self, path: &str) -> Option<&'a Value> {
        let path = format!("{}{}", self.prefix, self.sent_as(path));
        path.split('.').try_fold(self.written?, |value, name| match value {
            Value::Object(object) => object.get(name),
            Value::Array(items) => items.get(name.parse::<usize>().ok()?),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => None,
        })
    }

    /// Reads a nested object with `read`.
    pub(crate) fn object<T>(&mut self, name: &str, read: impl FnOnce(&mut Self) -> T) -> Option<T> {
        if self.builder.is_some() {
            let inner = Self::describe(|inner| drop(read(inner)));
            self.add_schema(name, || inner);
            return None;
        }
        let value = self.value(name)?;
        self.nested(name, value, read)
    }

    /// Reads an object at `path`, such as an item of an array, with `read`.
    pub(crate) fn nested<T>(&mut self, path: &str, value: &'a Value, read: impl FnOnce(&mut Self) -> T) -> Option<T> {
        if self.builder.is_some() {
            return self.object(path, read);
        }
        let Value::Object(object) = value else {
            self.wrong_type(path, "an object", value);
            return None;
        };
        let (written, updates) = (self.written, self.updates);
        let mut inner = Fields { prefix: format!("{}{path}.", self.prefix), written, updates, ..Fields::new(object) };
        let result = read(&mut inner);
        if self.unknown.len() < MAX_WARNINGS {
            self.unknown.append(&mut inner.unknown());
        }
        self.errors.append(&mut inner.errors);
        Some(result)
    }
}

fn field_error(path: String, code: &str, message: String) -> FieldError {
    FieldError { path: shortened(path), code: code.to_owned(), message: shortened(message) }
}

/// Describes a value in an error message: verbatim if it is short, and otherwise by its type.
fn shown(value: &Value) -> String {
    let written = value.to_string();
    if value.is_array() || value.is_object() || written.len() > 40 { kind(value).to_owned() } else { written }
}

const fn kind(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "an array",
        Value::Object(_) => "an object",
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn messages_show_what_was_sent() {
        for (value, message) in [
            (json!("1,000"), "\"1,000\""),
            (json!(true), "true"),
            (json!([1]), "an array"),
            (json!("x".repeat(50)), "a string"),
        ] {
            assert_eq!(shown(&value), message);
        }
    }

    fn faults(json: &Value, read: impl FnOnce(&mut Fields<'_>)) -> Vec<(String, String)> {
        let object = json.as_object().expect("an object");
        let mut fields = Fields::new(object);
        read(&mut fields);
        fields.finish().into_iter().map(|error| (error.path, error.code)).collect()
    }

    #[test]
    fn every_invalid_field_is_reported_with_its_path() {
        let json = serde_json::json!({
            "name": ["x"], "count": 1000, "kind": "odd", "time": "soon", "list": ["a", {}], "inner": {"flag": "yes"}
        });
        let found = faults(&json, |fields| {
            fields.text("name", 1..=10);
            fields.integer("count", 1..=100);
            fields.choice("kind", &[("even", ())]);
            fields.time("time");
            fields.texts("list", 5, 1..=5);
            fields.object("inner", |inner| inner.boolean("flag"));
            let missing = fields.text("missing", 1..=5);
            fields.require("missing", missing);
        });
        let expected = [
            ("name", "wrong_type"),
            ("count", "out_of_range"),
            ("kind", "unknown_value"),
            ("time", "wrong_type"),
            ("list.1", "wrong_type"),
            ("inner.flag", "wrong_type"),
            ("missing", "required"),
        ];
        assert_eq!(found, expected.map(|(path, code)| (path.to_owned(), code.to_owned())));
    }

    #[test]
    fn a_misspelt_field_is_answered_with_the_right_one() {
        let json = serde_json::json!({"nmae": "a", "expires": "b", "colour": "c"});
        let mut fields = Fields::new(json.as_object().expect("an object"));
        let name = fields.text("name", 1..=3);
        fields.require("name", name);
        fields.time("expires_at");
        let unknown = fields.unknown();
        let hints = [("colour", "check the spelling"), ("expires", "mean `expires_at`?"), ("nmae", "mean `name`?")];
        for ((path, hint), warning) in hints.into_iter().zip(&unknown) {
            assert!(warning.path == path && warning.message.ends_with(hint), "{warning:?}");
        }
        assert_eq!(unknown.len(), hints.len());
        let errors = fields.finish();
        assert!(errors.len() == 1 && errors[0].message.contains("`nmae`"), "{errors:?}");
    }

    #[test]
    fn null_counts_as_absent_and_blank_text_as_empty() {
        let json = serde_json::json!({"a": null, "b": "  "});
        let found = faults(&json, |fields| {
            assert_eq!(fields.text("a", 1..=3), None);
            assert_eq!(fields.text("b", 1..=3), None);
        });
        assert_eq!(found, [("b".to_owned(), "out_of_range".to_owned())]);
    }
}
