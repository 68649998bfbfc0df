//! Generates the TypeScript types of the client library, and fails if its two `generated.ts` files are out of date.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::Path;

use plenary_protocol::{Push, Reply, Request};
use schemars::{JsonSchema, schema_for};
use serde_json::{Map, Value};

use crate::support::conformance;

type Types = BTreeMap<String, Value>;

#[test]
fn the_client_library_has_the_types_of_the_signalling_protocol() {
    assert_generated("protocol", "api/protocol", "", &protocol_types());
}

#[tokio::test]
async fn the_client_library_has_the_types_of_the_rest_api() {
    let (document, protocol) = (conformance::document().await, protocol_types());
    let routes = routes(document);
    let (mut types, mut imports) = (Types::new(), BTreeSet::new());
    let mut pending = Vec::new();
    routes.values().for_each(|envelope| add_references(&envelope["properties"]["data"], &mut pending));
    while let Some(name) = pending.pop() {
        let schema = named_schema(document, name);
        if protocol.contains_key(name) {
            imports.insert(name);
        } else if types.insert(name.to_owned(), schema.clone()).is_none() {
            add_references(schema, &mut pending);
        }
    }
    let imports = Vec::from_iter(imports).join(", ");
    let head = format!("import type {{ {imports} }} from '../protocol/generated';\n\n{}", route_table(&routes));
    assert_generated("rest", "/openapi.json", &head, &types);
}

/// Schemas of successful responses, by path and method.
type Routes<'d> = BTreeMap<(String, String), &'d Value>;

/// The routes that respond with the JSON envelope. The client library downloads other responses as files.
fn routes(document: &Value) -> Routes<'_> {
    let mut routes = Routes::new();
    for (path, operations) in entries(&document["paths"]) {
        // The client library's types don't know the names of parameters, only where a path has one.
        let segments = path.split('/').skip(1).map(|segment| if segment.starts_with('{') { "{}" } else { segment });
        let path = Vec::from_iter(segments).join("/");
        for (method, operation) in entries(operations) {
            let envelope = entries(&operation["responses"])
                .filter_map(|(_, response)| referenced_name(&response["content"]["application/json"]["schema"]))
                .map(|name| named_schema(document, name))
                .find(|schema| schema["properties"]["success"]["const"] == true);
            routes.extend(envelope.map(|envelope| ((path.clone(), method.to_uppercase()), envelope)));
        }
    }
    routes
}

fn route_table(routes: &Routes) -> String {
    let mut text = "/** The `data` of each route's response. `{}` stands for a path parameter. */\n".to_owned();
    text.push_str("export interface Routes {\n");
    for ((path, method), envelope) in routes {
        let fields = &envelope["properties"];
        let data = fields.get("data").map_or_else(|| "null".to_owned(), nullable_type_of);
        // `Api.request` copies the cursor into the data, unless it is null.
        let cursor = if fields.get("next_cursor").is_some() { " & { next_cursor?: string }" } else { "" };
        // With single quotes, api/web/src/client.test.ts would mistake a path that ends in `import` for an import.
        writeln!(text, "  \"{method} {path}\": {data}{cursor};").expect("a string accepts any text");
    }
    text + "}\n"
}

fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn referenced_name(schema: &Value) -> Option<&str> {
    schema["$ref"].as_str()?.rsplit('/').next()
}

fn named_schema<'d>(document: &'d Value, name: &str) -> &'d Value {
    document["components"]["schemas"].get(name).unwrap_or_else(|| panic!("/openapi.json has no type {name}"))
}

fn assert_generated(folder: &str, source: &str, head: &str, types: &Types) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("client/src/{folder}/generated.ts"));
    let mut text = format!("// Generated from {source} by api/tests/client_types.rs. Do not edit.\n{head}");
    for (name, schema) in types {
        write!(text, "\n{}{}", comment(schema, ""), declaration(name, schema)).expect("a string accepts any text");
    }
    if std::fs::read_to_string(&path).unwrap_or_default() != text {
        let proposed = path.with_extension("new");
        std::fs::write(&proposed, text).expect("written");
        panic!("the types have changed: move {} to {}", proposed.display(), path.display());
    }
}

fn protocol_types() -> Types {
    let mut types = Types::new();
    add::<Request>(&mut types);
    add::<Reply>(&mut types);
    add::<Push>(&mut types);
    types
}

/// Adds the names of the types that a schema refers to.
fn add_references<'s>(schema: &'s Value, names: &mut Vec<&'s str>) {
    names.extend(referenced_name(schema));
    let inner = schema.as_object().into_iter().flat_map(Map::values).chain(schema.as_array().into_iter().flatten());
    inner.for_each(|inner| add_references(inner, names));
}

/// Adds a type and all types that it refers to.
fn add<T: JsonSchema>(types: &mut Types) {
    let mut schema = schema_for!(T).to_value();
    let defs = schema.as_object_mut().and_then(|schema| schema.remove("$defs"));
    let name = schema["title"].as_str().unwrap_or_default().to_owned();
    types.insert(name, schema);
    if let Some(Value::Object(defs)) = defs {
        types.extend(defs);
    }
}

fn comment(schema: &Value, indent: &str) -> String {
    let text = schema["description"].as_str().unwrap_or_default().replace('\n', " ");
    if text.is_empty() { text } else { format!("{indent}/** {text} */\n") }
}

fn declaration(name: &str, schema: &Value) -> String {
    let is_plain = schema.get("oneOf").is_none() && schema.get("enum").is_none() && schema.get("$ref").is_none();
    match schema["properties"].as_object() {
        Some(_) if is_plain => format!("export interface {name} {{\n{}}}\n", fields(schema, "  ")),
        _ => {
            let variants = schema["oneOf"].as_array().map(|variants| variants.iter().map(type_of).collect::<Vec<_>>());
            let of = match variants {
                Some(variants) => format!("\n  | {}", variants.join("\n  | ")),
                None => format!(" {}", type_of(schema)),
            };
            format!("export type {name} ={of};\n")
        }
    }
}

fn fields(schema: &Value, indent: &str) -> String {
    let required: Vec<&str> = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    let none = Map::new();
    let properties = schema["properties"].as_object().unwrap_or(&none);
    properties.iter().fold(String::new(), |mut text, (name, field)| {
        // In an optional field, `null` just means that the field is absent.
        let (optional, of) =
            if required.contains(&name.as_str()) { ("", nullable_type_of(field)) } else { ("?", type_of(field)) };
        writeln!(text, "{}{indent}{name}{optional}: {of};", comment(field, indent)).expect("a string accepts any text");
        text
    })
}

fn nullable_type_of(schema: &Value) -> String {
    let mut alternatives = schema["type"].as_array().or_else(|| schema["anyOf"].as_array()).into_iter().flatten();
    let is_nullable = alternatives.any(|one| one == "null" || one["type"] == "null");
    format!("{}{}", type_of(schema), if is_nullable { " | null" } else { "" })
}

/// The TypeScript expression for a type, without `null`.
fn type_of(schema: &Value) -> String {
    let mut parts = Vec::from_iter(referenced_name(schema).map(str::to_owned));
    let variants = schema.get("oneOf").or_else(|| schema.get("anyOf")).and_then(Value::as_array);
    if let Some(variants) = variants {
        let variants: Vec<String> = variants.iter().map(type_of).filter(|one| one != "null").collect();
        let union = variants.join(" | ");
        parts.push(if schema.get("properties").is_some() { format!("({union})") } else { union });
    }
    if let Some(values) = schema["enum"].as_array() {
        parts.push(values.iter().map(literal).collect::<Vec<_>>().join(" | "));
    }
    if let Some(value) = schema.get("const") {
        parts.push(literal(value));
    } else if schema.get("properties").is_some() {
        let text = fields(schema, "").lines().filter(|line| !line.starts_with("/**")).collect::<Vec<_>>().join(" ");
        parts.push(format!("{{ {} }}", text.trim_end_matches(';')));
    }
    if parts.is_empty() {
        parts.push(primitive(schema));
    }
    if parts.len() == 1 { parts.remove(0) } else { format!("({})", parts.join(" & ")) }
}

fn literal(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), |text| format!("'{text}'"))
}

fn primitive(schema: &Value) -> String {
    let of = |name: &str| match name {
        "integer" | "number" => "number".to_owned(),
        "array" => {
            let item = type_of(&schema["items"]);
            if item.contains(' ') { format!("({item})[]") } else { format!("{item}[]") }
        }
        other => other.to_owned(),
    };
    let values = &schema["additionalProperties"];
    if values.is_object() {
        return format!("Record<string, {}>", nullable_type_of(values));
    }
    match &schema["type"] {
        Value::String(name) => of(name),
        Value::Array(names) => {
            let names = names.iter().filter_map(Value::as_str).filter(|name| *name != "null");
            names.map(of).collect::<Vec<_>>().join(" | ")
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::Object(_) => "unknown".to_owned(),
    }
}
