//! Normalises requests where the client's intent is clear: numbers sent as strings and vice versa, names in another
//! letter case, and `null` for absent fields. Remaining errors are reported with their field.

use std::sync::LazyLock;

use schemars::schema_for;
use serde_json::{Map, Value};

use crate::{FieldError, Request};

static SCHEMA: LazyLock<Value> = LazyLock::new(|| schema_for!(Request).to_value());

/// The maximum number of fields in a request object. Field names in larger objects are not normalised.
const MAX_FIELDS: usize = 32;

/// The length in bytes above which a text is not compared with the names of fields and variants.
const MAX_NAME_BYTES: usize = 128;

/// The JSON Schema of all requests, without their `v` and `id`.
#[must_use]
pub fn request_schema() -> &'static Value {
    &SCHEMA
}

/// Converts the fields of a request to their documented types.
///
/// # Errors
/// The first field whose value can't be converted.
pub fn accept(request: &mut Value) -> Result<(), FieldError> {
    convert(request, &SCHEMA, "")
}

fn convert(value: &mut Value, schema: &Value, path: &str) -> Result<(), FieldError> {
    if let Some(reference) = schema["$ref"].as_str() {
        let target = SCHEMA.pointer(reference.trim_start_matches('#')).unwrap_or(&Value::Null);
        convert(value, target, path)?;
    }
    if value.is_null() && allows_null(schema) {
        return Ok(());
    }
    if let Some(variants) = schema["oneOf"].as_array().or_else(|| schema["anyOf"].as_array()) {
        return convert_variant(value, variants, path);
    }
    if let Some(names) = schema["enum"].as_array() {
        return convert_name(value, names, path);
    }
    let Some(wanted) = type_of(schema) else { return Ok(()) };
    match (wanted, &mut *value) {
        ("object", Value::Object(object)) => convert_fields(object, schema, path),
        ("array", Value::Array(items)) => {
            let mut items = items.iter_mut().enumerate();
            items.try_for_each(|(at, item)| convert(item, &schema["items"], &join(path, &at.to_string())))
        }
        ("string", Value::String(_)) | ("boolean", Value::Bool(_)) => Ok(()),
        _ => {
            let converted = scalar(value, wanted).filter(|converted| is_in_range(converted, schema));
            *value = converted.ok_or_else(|| {
                let range = schema["maximum"].as_u64().map(|most| format!(" from 0 to {most}")).unwrap_or_default();
                invalid(path, &format!("must be of the type {wanted}{range}"))
            })?;
            Ok(())
        }
    }
}

fn convert_fields(object: &mut Map<String, Value>, schema: &Value, path: &str) -> Result<(), FieldError> {
    rename_fields(object, schema);
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        if object.get(name).is_some_and(|value| value.is_null() && !allows_null(field)) {
            object.remove(name);
        }
        if let Some(value) = object.get_mut(name) {
            convert(value, field, &join(path, name))?;
        }
    }
    let required = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
    for name in required {
        if !object.contains_key(name) {
            return Err(invalid(&join(path, name), "is missing"));
        }
    }
    if schema["additionalProperties"].is_object() {
        for (name, value) in object {
            convert(value, &schema["additionalProperties"], &join(path, name))?;
        }
    }
    Ok(())
}

/// Renames fields to their documented names: `idempotencyKey` becomes `idempotency_key`.
fn rename_fields(object: &mut Map<String, Value>, schema: &Value) {
    let Some(properties) = schema["properties"].as_object().filter(|_| object.len() <= MAX_FIELDS) else { return };
    for name in properties.keys() {
        let is_meant = |key: &&String| !properties.contains_key(*key) && is_same(key, name);
        let meant = if object.contains_key(name) { None } else { object.keys().find(is_meant).cloned() };
        if let Some(value) = meant.and_then(|key| object.remove(&key)) {
            object.insert(name.clone(), value);
        }
    }
}

/// Converts a value to an enum variant, which is named either by a string or by a field such as `type`.
fn convert_variant(value: &mut Value, variants: &[Value], path: &str) -> Result<(), FieldError> {
    if value.is_string() {
        let names: Vec<Value> = variants.iter().filter_map(|variant| variant.get("const")).cloned().collect();
        if names.is_empty() {
            return Err(invalid(path, "must be an object"));
        }
        return convert_name(value, &names, path);
    }
    for variant in variants {
        let tag = variant["properties"].as_object().into_iter().flatten().find_map(|(name, field)| {
            let tag = field["const"].as_str()?;
            is_same(value[name].as_str()?, tag).then(|| (name.clone(), tag.to_owned()))
        });
        if let Some((name, tag)) = tag {
            value[name] = tag.into();
            return convert_fields_of(value, variant, path);
        }
    }
    // Leave an unknown variant unchanged, so that the decoder reports it.
    Ok(())
}

fn convert_fields_of(value: &mut Value, variant: &Value, path: &str) -> Result<(), FieldError> {
    if let Some(reference) = variant["$ref"].as_str() {
        let target = SCHEMA.pointer(reference.trim_start_matches('#')).unwrap_or(&Value::Null);
        convert(value, target, path)?;
    }
    value.as_object_mut().map_or(Ok(()), |object| convert_fields(object, variant, path))
}

fn convert_name(value: &mut Value, names: &[Value], path: &str) -> Result<(), FieldError> {
    let given = value.as_str().unwrap_or_default();
    let known = names.iter().find(|name| name.as_str().is_some_and(|name| is_same(given, name))).cloned();
    *value = known.ok_or_else(|| {
        let names: Vec<String> = names.iter().filter_map(|name| Some(format!("`{}`", name.as_str()?))).collect();
        invalid(path, &format!("must be one of {}", names.join(", ")))
    })?;
    Ok(())
}

/// Whether two spellings mean the same name: `ScreenAudio` and `screen-audio` match `screen_audio`.
fn is_same(given: &str, name: &str) -> bool {
    fn letters(text: &str) -> impl Iterator<Item = char> {
        text.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase)
    }
    given == name || given.len() <= MAX_NAME_BYTES && letters(given).eq(letters(name))
}

fn scalar(value: &Value, wanted: &str) -> Option<Value> {
    let text = match value {
        Value::String(text) => text.clone(),
        Value::Number(_) | Value::Bool(_) => value.to_string(),
        Value::Null | Value::Array(_) | Value::Object(_) => return None,
    };
    match wanted {
        "string" => Some(text.into()),
        "integer" => {
            let text = text.trim();
            let whole = text.split_once('.').filter(|(_, rest)| rest.bytes().all(|digit| digit == b'0'));
            whole.map_or(text, |(whole, _)| whole).parse::<u64>().ok().map(Value::from)
        }
        "boolean" => match text.trim().to_lowercase().as_str() {
            "true" | "1" => Some(true.into()),
            "false" | "0" => Some(false.into()),
            _ => None,
        },
        _ => None,
    }
}

fn is_in_range(value: &Value, schema: &Value) -> bool {
    value.as_u64().zip(schema["maximum"].as_u64()).is_none_or(|(value, most)| value <= most)
}

/// The type that a value must have, apart from `null`.
fn type_of(schema: &Value) -> Option<&str> {
    let types = &schema["type"];
    types.as_str().or_else(|| types.as_array()?.iter().filter_map(Value::as_str).find(|name| *name != "null"))
}

fn allows_null(schema: &Value) -> bool {
    let types = schema["type"].as_array().into_iter().flatten();
    let variants = schema["anyOf"].as_array().into_iter().flatten();
    types.chain(variants.map(|variant| &variant["type"])).any(|name| name == "null")
}

fn join(path: &str, name: &str) -> String {
    if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") }
}

fn invalid(path: &str, fault: &str) -> FieldError {
    let message = format!("`{path}` {fault}: see the request in the documentation");
    FieldError { path: path.to_owned(), code: "invalid".to_owned(), message }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn requests_are_brought_into_the_documented_form() {
        let table = [
            (
                json!({"type": "Join", "token": "a", "meeting": 5, "client": null}),
                json!({"type": "join", "token": "a", "meeting": "5"}),
            ),
            (json!({"type": "keyframe", "mid": 0}), json!({"type": "keyframe", "mid": "0"})),
            (
                json!({"type": "rest", "Path": "chat", "idempotencyKey": 5}),
                json!({"type": "rest", "path": "chat", "idempotency_key": "5"}),
            ),
            (json!({"type": "candidate", "candidate": null}), json!({"type": "candidate"})),
            (json!({"type": "hand", "raised": "True"}), json!({"type": "hand", "raised": true})),
            (
                json!({"type": "publish", "tracks": [{"source": "screenAudio", "muted": 0}]}),
                json!({"type": "publish", "tracks": [{"source": "screen_audio", "muted": false}]}),
            ),
            (
                json!({"type": "attributes", "attributes": {"seat": 12, "row": null}}),
                json!({"type": "attributes", "attributes": {"seat": "12", "row": null}}),
            ),
            (
                json!({"type": "interest", "audio": "false", "video": {"mode": "Speakers", "max": "9"}}),
                json!({"type": "interest", "audio": false, "video": {"mode": "speakers", "max": 9}}),
            ),
        ];
        for (mut sent, meant) in table {
            assert_eq!(accept(&mut sent), Ok(()), "{meant}");
            assert_eq!(sent, meant);
            assert!(serde_json::from_value::<Request>(sent).is_ok(), "{meant}");
        }
    }

    #[test]
    fn remaining_errors_name_their_field() {
        let table = [
            (json!({"type": "offer", "tracks": [], "slots": []}), "sdp"),
            (json!({"type": "hand", "raised": "maybe"}), "raised"),
            (json!({"type": "publish", "tracks": [{"source": "webcam", "muted": false}]}), "tracks.0.source"),
            (json!({"type": "interest", "video": {"mode": "speakers", "max": 70_000}}), "video.max"),
            (json!({"type": "join", "token": ["a"]}), "token"),
        ];
        for (mut sent, path) in table {
            assert_eq!(accept(&mut sent).map_err(|error| error.path), Err(path.to_owned()), "{sent}");
        }
        let fault = accept(&mut json!({"type": "interest", "video": "high"})).expect_err("a string");
        assert!(fault.message.starts_with("`video` must be an object"), "{fault:?}");
    }
}
