//! Builds a JSON Schema by running the code that reads a request, so that the API description always matches the code.

use std::sync::LazyLock;

use serde_json::{Map, Value, json};

use super::Fields;

/// The placeholder field name for array items while the schema is built.
const ITEM: &str = "item";

static NOTHING: LazyLock<Map<String, Value>> = LazyLock::new(Map::new);
static NULL: Value = Value::Null;

/// The fields that the code has read so far.
#[derive(Debug, Default)]
pub(super) struct SchemaBuilder {
    properties: Map<String, Value>,
    required: Vec<String>,
    descriptions: Map<String, Value>,
}

impl<'a> Fields<'a> {
    /// Returns the JSON Schema of the object that `read` reads.
    pub(crate) fn describe(read: impl FnOnce(&mut Self)) -> Value {
        let mut fields = Self { builder: Some(SchemaBuilder::default()), ..Self::new(&NOTHING) };
        read(&mut fields);
        fields.into_schema()
    }

    /// Separate from `describe`, which is compiled once for each caller.
    fn into_schema(self) -> Value {
        let SchemaBuilder { mut properties, required, descriptions } = self.builder.unwrap_or_default();
        for (name, property) in &mut properties {
            if let Some(description) = descriptions.get(name) {
                property["description"] = description.clone();
            }
        }
        let mut schema = json!({"type": "object", "properties": properties});
        if !required.is_empty() {
            schema["required"] = json!(required);
        }
        schema
    }

    /// Describes a field in the OpenAPI document. The first description wins, so a caller can override the description
    /// in a shared reader.
    pub(crate) fn about(&mut self, name: &str, description: &'static str) {
        if let Some(builder) = &mut self.builder {
            builder.descriptions.entry(name).or_insert_with(|| description.into());
        } else if let Some((sent, _)) = self.object.get_key_value(name)
            && !self.described.contains(&name)
        {
            self.described.push(sent);
        }
    }

    /// Lets a field be `null` in the schema.
    pub(super) fn add_null(&mut self, name: &str) {
        let schema = self.builder.as_mut().and_then(|builder| builder.properties.get_mut(name));
        if let Some(kind) = schema.and_then(|schema| schema.get_mut("type")).filter(|kind| kind.is_string()) {
            *kind = json!([kind, "null"]);
        }
    }

    /// Adds a field to the schema. Returns false when reading real values rather than building a schema.
    pub(super) fn add_schema(&mut self, name: &str, schema: impl FnOnce() -> Value) -> bool {
        let Some(builder) = &mut self.builder else { return false };
        builder.properties.insert(name.to_owned(), schema());
        true
    }

    /// Marks a field as required in the schema.
    pub(super) fn add_required(&mut self, name: &str) {
        if let Some(builder) = &mut self.builder {
            builder.required.push(name.to_owned());
        }
    }

    /// Adds an array to the schema, using `read` to describe its items.
    pub(super) fn add_list<T>(
        &mut self,
        name: &str,
        max_items: usize,
        read: impl Fn(&mut Self, &str, &'a Value) -> Option<T>,
    ) {
        let item = Self::describe(|inner| drop(read(inner, ITEM, &NULL)));
        let items = item["properties"].get(ITEM).cloned().unwrap_or_else(|| json!({}));
        self.add_schema(name, || json!({"type": ["array", "null"], "maxItems": max_items, "items": items}));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_schema_follows_from_the_reading_code() {
        let schema = Fields::describe(|fields| {
            fields.about("name", "The name.");
            fields.about("name", "Overridden.");
            fields.removable("end", |fields| fields.time("end"));
            let name = fields.text("name", 1..=9);
            fields.require("name", name);
            fields.list("people", 3, |fields, path, item| fields.nested(path, item, |one| one.boolean("old")));
            fields.choice("kind", &[("even", ()), ("odd", ())]);
        });
        let text = json!({"type": "string", "minLength": 1, "maxLength": 9, "description": "The name."});
        assert_eq!(schema["properties"]["end"]["type"], json!(["string", "null"]));
        assert_eq!((&schema["properties"]["name"], &schema["required"]), (&text, &json!(["name"])));
        assert_eq!(schema["properties"]["kind"]["enum"], json!(["even", "odd", null]));
        let person = &schema["properties"]["people"]["items"];
        assert_eq!(person["properties"]["old"]["type"], json!(["boolean", "null"]));
    }
}
