//! Parses JSON without loss: a duplicate key with different values is an error, and the original notation of numbers is
//! preserved.

use std::fmt;

use serde::de::{DeserializeSeed, Error as _, MapAccess, SeqAccess, Visitor};
use serde::{Deserializer, de};
use serde_json::error::Category;
use serde_json::{Map, Number, Value};

/// How deep arrays and objects can be nested: the limit of `serde_json`, which protects the stack.
const MAX_DEPTH: usize = 127;

/// The maximum number of objects in a document. Each takes over 600 bytes of memory, however short its text is.
const MAX_OBJECTS: usize = 20_000;

/// The maximum number of values in a document. It is more than a signalling frame can hold.
const MAX_VALUES: usize = 150_000;

/// A parsed JSON document.
#[derive(Debug, Default)]
pub struct Document {
    pub value: Value,
    /// The same value, with the original text in place of each number that parsing would change, such as `0042` or a
    /// number with thirty digits. `None` if there is no such number.
    pub written: Option<Value>,
}

/// Parses a JSON text.
///
/// # Errors
/// A message with the problem, its position and how to fix it.
pub fn parse(text: &str) -> Result<Document, String> {
    check_size(text.as_bytes(), MAX_VALUES)?;
    let Some((plain, exact)) = rewrite_numbers(text) else {
        return Ok(Document { value: parse_plain(text)?, written: None });
    };
    // Error positions refer to the original text, which differs only by leading zeros.
    let value = parse_plain(&plain).map_err(|error| parse_plain(text).err().unwrap_or(error))?;
    Ok(Document { value, written: parse_plain(&exact).ok() })
}

/// Counts the objects and values of a JSON text without parsing it. An empty array or object counts as two values.
///
/// # Errors
/// A message with the limit that the text exceeds.
pub fn check_size(bytes: &[u8], max_values: usize) -> Result<(), String> {
    let (mut objects, mut values, mut at) = (0, 1, 0);
    while at < bytes.len() {
        match bytes[at] {
            b'"' => at = end_of_string(bytes, at) - 1,
            b'{' => (objects, values) = (objects + 1, values + 1),
            b'[' | b',' => values += 1,
            _ => {}
        }
        if objects > MAX_OBJECTS {
            return Err(format!("has more than {MAX_OBJECTS} objects: send fewer at a time"));
        }
        if values > max_values {
            return Err(format!("has more than {max_values} values: send fewer at a time"));
        }
        at += 1;
    }
    Ok(())
}

fn parse_plain(text: &str) -> Result<Value, String> {
    let mut deserializer = serde_json::Deserializer::from_str(text);
    let value = Node(None).deserialize(&mut deserializer).and_then(|value| deserializer.end().map(|()| value));
    value.map_err(|error| {
        let (line, column) = (error.line(), error.column());
        let place = format!("at line {line}, column {column}");
        let fault = error.to_string();
        if fault.starts_with("recursion limit") {
            return format!("is nested too deeply {place}: at most {MAX_DEPTH} levels are possible");
        }
        if fault.contains("hex escape") {
            return format!(
                "has half of a character {place} (an unpaired UTF-16 surrogate): do not cut a text in the middle of an emoji"
            );
        }
        match error.classify() {
            Category::Data => {
                fault.strip_suffix(&format!(" at line {line} column {column}")).unwrap_or(&fault).to_owned()
            }
            Category::Eof => format!("is not valid JSON: it ends too early, {place}"),
            // Add a hint, since editors and exports often produce syntax that is valid only in other languages.
            Category::Syntax | Category::Io => {
                let found = character_at(text, line, column);
                let hint = match found {
                    Some('“' | '”' | '„' | '‘' | '’' | '\'') => {
                        ": write names and texts in straight double quotes"
                    }
                    Some('}' | ']') if fault.starts_with("trailing comma") => ": remove the comma before it",
                    Some('/' | '#') => ": remove comments",
                    Some('`') => ": send only what is between the lines with ```",
                    Some(first) if first.is_alphabetic() && fault.starts_with("key must be a string") => {
                        ": write keys in straight double quotes"
                    }
                    Some('N' | 'I') => ": write `null` where there is no number",
                    _ => "",
                };
                let found = found.map(|found| format!(" (`{found}`)")).unwrap_or_default();
                format!("is not valid JSON: syntax error {place}{found}{hint}")
            }
        }
    })
}

/// The character at a line and byte column, both counted from 1.
fn character_at(text: &str, line: usize, column: usize) -> Option<char> {
    let (line, at) = (text.split('\n').nth(line.checked_sub(1)?)?, column.checked_sub(1)?);
    let (_, found) = line.char_indices().take_while(|(start, _)| *start <= at).last()?;
    Some(found).filter(|found| at < line.len() && !found.is_control())
}

/// Returns two versions of the text: one with valid JSON numbers, and one with strings in place of the numbers that
/// parsing would change. `None` if there are no such numbers.
fn rewrite_numbers(text: &str) -> Option<(String, String)> {
    let (mut plain, mut exact, mut copied) = (String::new(), String::new(), 0);
    let bytes = text.as_bytes();
    let mut at = 0;
    while at < bytes.len() {
        match bytes[at] {
            b'"' => at = end_of_string(bytes, at),
            b'-' | b'0'..=b'9' => {
                let is_part = |byte: &u8| matches!(byte, b'-' | b'+' | b'.' | b'e' | b'E' | b'0'..=b'9');
                let end = at + bytes[at..].iter().take_while(|byte| is_part(byte)).count();
                let number = &text[at..end];
                let allowed = without_leading_zeros(number);
                let parsed = serde_json::from_str::<Number>(&allowed);
                if parsed.is_ok_and(|parsed| parsed.to_string() != number) {
                    for (to, number) in [(&mut plain, allowed), (&mut exact, format!("\"{number}\""))] {
                        to.push_str(&text[copied..at]);
                        to.push_str(&number);
                    }
                    copied = end;
                }
                at = end;
            }
            _ => at += 1,
        }
    }
    if copied == 0 {
        return None;
    }
    plain.push_str(&text[copied..]);
    exact.push_str(&text[copied..]);
    Some((plain, exact))
}

/// The position after a string that begins at `start`.
fn end_of_string(bytes: &[u8], start: usize) -> usize {
    let mut at = start + 1;
    while at < bytes.len() {
        match bytes[at] {
            b'"' => return at + 1,
            b'\\' => at += 2,
            _ => at += 1,
        }
    }
    bytes.len()
}

fn without_leading_zeros(number: &str) -> String {
    let (sign, digits) = number.strip_prefix('-').map_or(("", number), |digits| ("-", digits));
    let significant = digits.trim_start_matches('0');
    let zero = if significant.starts_with(|first: char| first.is_ascii_digit()) { "" } else { "0" };
    format!("{sign}{zero}{significant}")
}

/// Whether storing this text as a JSON number would change it.
pub fn is_rounded(written: &str) -> bool {
    let digits = written.trim_start_matches('-').split(['e', 'E']).next().unwrap_or_default();
    let has_leading_zero = digits.len() > 1 && digits.starts_with('0') && !digits.starts_with("0.");
    let significant = digits.replace('.', "");
    // A leading zero would be lost, and a double holds at most 17 significant digits (RFC 8259 §6).
    has_leading_zero || significant.trim_matches('0').len() > 17
}

/// The JSON text of a value with its numbers as they were written. `written` is the same value in [`Document::written`].
pub fn exact_text(value: &Value, written: &Value) -> String {
    match (value, written) {
        (Value::Number(_), Value::String(number)) => number.clone(),
        (Value::Array(values), Value::Array(written)) => {
            let items = values.iter().zip(written).map(|(value, written)| exact_text(value, written));
            format!("[{}]", items.collect::<Vec<_>>().join(","))
        }
        (Value::Object(values), Value::Object(written)) => {
            let field = |(name, value): (&String, &Value)| {
                format!("{}:{}", Value::from(name.as_str()), exact_text(value, written.get(name).unwrap_or(value)))
            };
            format!("{{{}}}", values.iter().map(field).collect::<Vec<_>>().join(","))
        }
        (value, _) => value.to_string(),
    }
}

/// A position in the document: a key or index, and its parent.
#[derive(Clone, Copy)]
struct JsonPath<'p> {
    name: &'p dyn fmt::Display,
    parent: Option<&'p Self>,
}

impl fmt::Display for JsonPath<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(parent) = self.parent {
            write!(f, "{parent}.")?;
        }
        self.name.fmt(f)
    }
}

/// Deserialises the value at the given path, which is `None` for the root.
struct Node<'p>(Option<&'p JsonPath<'p>>);

impl<'de> DeserializeSeed<'de> for Node<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Node<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_unit<E: de::Error>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E: de::Error>(self, value: bool) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_i64<E: de::Error>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E: de::Error>(self, value: u64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_f64<E: de::Error>(self, value: f64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_str<E: de::Error>(self, value: &str) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_string<E: de::Error>(self, value: String) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let mut list = Vec::new();
        while let Some(item) = items.next_element_seed(Node(Some(&JsonPath { name: &list.len(), parent: self.0 })))? {
            list.push(item);
        }
        // A vector reserves room for four items, which multiplies the memory of many short arrays.
        list.shrink_to_fit();
        Ok(Value::Array(list))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Value, A::Error> {
        let mut object = Map::new();
        while let Some(name) = fields.next_key::<String>()? {
            let place = JsonPath { name: &name, parent: self.0 };
            let value = fields.next_value_seed(Node(Some(&place)))?;
            if object.get(&name).is_some_and(|before| *before != value) {
                return Err(A::Error::custom(format!("has `{place}` twice, with different values: send it once")));
            }
            object.insert(name, value);
        }
        Ok(Value::Object(object))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn json_keeps_numbers_as_written_and_rejects_conflicting_keys() {
        let document =
            parse(r#"{"a": 0042, "b": [1.10, 7, -5], "c": 123456789012345678901234567890, "d": "0042"}"#).unwrap();
        assert_eq!((&document.value["a"], &document.value["b"]), (&json!(42), &json!([1.1, 7, -5])));
        let written = document.written.unwrap();
        let text = r#"{"a":0042,"b":[1.10,7,-5],"c":123456789012345678901234567890,"d":"0042"}"#;
        assert_eq!(exact_text(&document.value, &written), text);
        let text = "123456789012345678901234567890";
        assert_eq!(written, json!({"a": "0042", "b": ["1.10", 7, -5], "c": text, "d": "0042"}));
        assert_eq!([text, "0042", "1.10", "1e3", "0.5"].map(is_rounded), [true, true, false, false, false]);
        assert!(parse(r#"{"a": [1, 2.5, "01"]}"#).unwrap().written.is_none());

        assert!(parse(r#"{"a": {"b": 1, "b": 1}}"#).is_ok(), "the same value twice");
        let nested = |levels: usize| format!("{}{}", "[".repeat(levels), "]".repeat(levels));
        assert!(parse(&nested(126)).is_ok());
        let table = [
            (r#"{"a": [{"b": 1, "b": 2}]}"#.to_owned(), "`a.0.b` twice"),
            (nested(200), "at most 127 levels"),
            ("{\"a\":\n 1,\n}".to_owned(), "line 3, column 1 (`}`): remove the comma"),
            ("{\"a\": [1, ]}".to_owned(), "(`]`): remove the comma"),
            ("// exported\n{}".to_owned(), "line 1, column 1 (`/`): remove comments"),
            ("```json\n{}\n```".to_owned(), "(```): send only what is between"),
            ("{\"a\": NaN}".to_owned(), "(`N`): write `null`"),
            ("{\"a\": Infinity}".to_owned(), "(`I`): write `null`"),
            ("{Name: 1}".to_owned(), "(`N`): write keys in straight double quotes"),
            ("{\"a\":".to_owned(), "ends too early"),
            ("{“a”: 1}".to_owned(), "(`“`): write names and texts in straight double quotes"),
            ("{} {}".to_owned(), "JSON"),
        ];
        for (text, word) in table {
            let fault = parse(&text).unwrap_err();
            assert!(fault.contains(word), "{text}: {fault}");
        }
    }
}
