//! Reads JSON as LiveKit's server does, for which `null` is the empty value of every type.

use serde::de::DeserializeOwned;
use serde_json::Value;

pub(super) fn read<T: DeserializeOwned>(mut value: Value) -> serde_json::Result<T> {
    remove_nulls(&mut value);
    T::deserialize(&value)
}

fn remove_nulls(value: &mut Value) {
    if let Some(attributes) = value.get_mut("attributes").and_then(Value::as_object_mut) {
        // An empty attribute differs from an absent one: in an update, it deletes the attribute.
        attributes.values_mut().filter(|one| one.is_null()).for_each(|one| *one = "".into());
    }
    match value {
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(remove_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}
