//! Opens the enums of responses, so that generated clients accept the values of later versions.
//!
//! Each use of an enum becomes "that enum, or any string". The enum itself stays as it is, because client generators
//! would otherwise rename or drop its type. Requests have inline schemas, so they stay closed.

use serde_json::{Map, Value, json};

/// The enums that will never get another value. All others are open, so a new one is safe by default.
const CLOSED: &[&str] = &["MediaKind", "MeetingState", "RoleName"];

/// Lets every use of an enum accept the values of later versions. `schemas` are the document's named schemas.
pub(super) fn open(schemas: &mut Map<String, Value>) {
    let growing = schemas.iter().filter(|(name, schema)| schema["enum"].is_array() && !CLOSED.contains(&name.as_str()));
    let references: Vec<Value> = growing.map(|(name, _)| format!("#/components/schemas/{name}").into()).collect();
    for schema in schemas.values_mut() {
        open_uses(schema, &references);
    }
}

fn open_uses(value: &mut Value, references: &[Value]) {
    match value {
        Value::Object(keywords) if keywords.get("$ref").is_some_and(|target| references.contains(target)) => {
            let known = json!({"$ref": keywords.remove("$ref")});
            let later = json!({"type": "string", "description": "A value of a later version."});
            keywords.insert("anyOf".to_owned(), json!([known, later]));
        }
        Value::Object(all) => all.values_mut().for_each(|one| open_uses(one, references)),
        Value::Array(all) => all.iter_mut().for_each(|one| open_uses(one, references)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}
