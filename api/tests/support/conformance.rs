//! Validates responses against the OpenAPI document.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::Arc;
use std::task::{Poll, ready};

use axum::body::{Body, to_bytes};
use axum::http::Method;
use axum::http::header::CONTENT_TYPE;
use axum::http::response::Parts;
use axum::response::Response;
use boon::{Compiler, SchemaIndex, Schemas};
use futures_util::{StreamExt, stream};
use parking_lot::Mutex;
use serde_json::{Map, Value, json};
use tokio::sync::OnceCell;
use tower::ServiceExt;

use super::{World, request};

static DOCUMENT: OnceCell<Value> = OnceCell::const_new();

type Validator = Arc<(Schemas, SchemaIndex)>;

/// Validators by schema. Each test is a process, so it compiles only the schemas that it needs.
static VALIDATORS: Mutex<BTreeMap<String, Validator>> = Mutex::new(BTreeMap::new());

/// The document with closed enums, since responses and the client library have only the values of this version.
pub(crate) async fn document() -> &'static Value {
    let read = async || {
        let mut document = serde_json::from_slice(&document_text().await).expect("JSON");
        close_enums(&mut document);
        document
    };
    DOCUMENT.get_or_init(read).await
}

/// Whether a schema is "this enum, or any string".
fn is_open_enum(schema: &Value) -> bool {
    schema["anyOf"][1]["description"] == "A value of a later version."
}

fn close_enums(value: &mut Value) {
    if is_open_enum(value) {
        let mut alternatives = value.as_object_mut().and_then(|schema| schema.remove("anyOf")).expect("present");
        value["$ref"] = alternatives[0]["$ref"].take();
    } else if let Value::Object(all) = value {
        all.values_mut().for_each(close_enums);
    } else if let Value::Array(all) = value {
        all.iter_mut().for_each(close_enums);
    }
}

/// Generating the document takes a third of a typical test, so the processes of one build share it through a file.
async fn document_text() -> Vec<u8> {
    let program = std::env::current_exe().expect("a path");
    let built = format!("{:?}\n", program.metadata().and_then(|file| file.modified()).expect("a time"));
    let shared = program.with_extension("openapi");
    if let Some(text) = fs::read(&shared).unwrap_or_default().strip_prefix(built.as_bytes()) {
        return text.to_vec();
    }
    let response = World::new().router.oneshot(request("GET", "/openapi.json", None, None)).await.expect("a response");
    let text = to_bytes(response.into_body(), usize::MAX).await.expect("a body");
    // Other processes must not read half a file.
    let own = program.with_extension(std::process::id().to_string());
    fs::write(&own, [built.as_bytes(), &text].concat()).and_then(|()| fs::rename(own, shared)).expect("written");
    text.into()
}

/// Passes a response on, and validates it when the test has read its whole body.
pub(super) async fn validated(method: Method, path: String, response: Response) -> Response {
    let (document, (head, body)) = (document().await, response.into_parts());
    let (returned, mut chunks, mut read) = (head.clone(), body.into_data_stream(), Vec::new());
    let chunks = stream::poll_fn(move |context| {
        let chunk = ready!(chunks.poll_next_unpin(context));
        match &chunk {
            Some(Ok(bytes)) => read.push(bytes.clone()),
            Some(Err(_)) => {}
            None => check(document, &method, &path, &head, &read.concat()),
        }
        Poll::Ready(chunk)
    });
    Response::from_parts(returned, Body::from_stream(chunks.fuse()))
}

/// Fails if the status, the media type or the body is not as documented. For unknown paths, only errors are checked.
fn check(document: &Value, method: &Method, path: &str, response: &Parts, body: &[u8]) {
    // This is not the REST API below a prefix.
    if path.starts_with("/bigbluebutton/") {
        return;
    }
    // The site can be below a path prefix.
    let (path, status) = (&path[path.find("/api/").unwrap_or(0)..], response.status);
    let problem = json!({"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Problem"}}}});
    let documented = match find_operation(document, method, path).map(|operation| &operation["responses"]) {
        Some(responses) => responses.get(status.as_str()).unwrap_or_else(|| &responses["default"]),
        None if path.starts_with("/api/") && status.as_u16() >= 400 && method != Method::HEAD => &problem,
        None => return,
    };
    let media_type = response.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    if let Err(error) = validate(document, &documented["content"], media_type, body) {
        panic!("{method} {path} ({status}) differs from /openapi.json: {error}\n{}", String::from_utf8_lossy(body));
    }
}

/// As in the router, fixed segments take precedence over parameters.
fn find_operation<'d>(document: &'d Value, method: &Method, path: &str) -> Option<&'d Value> {
    let matches = |template: &str| {
        let (wanted, given) = (template.split('/'), path.split('/'));
        wanted.clone().count() == given.clone().count()
            && wanted.zip(given).all(|(wanted, given)| wanted == given || wanted.starts_with('{') && !given.is_empty())
    };
    let candidates = document["paths"].as_object()?.iter().filter(|(template, _)| matches(template));
    let (_, methods) = candidates.min_by_key(|(template, _)| template.matches('{').count())?;
    methods.get(method.as_str().to_lowercase())
}

fn validate(document: &Value, content: &Value, media_type: &str, body: &[u8]) -> Result<(), String> {
    if content.get("*/*").is_some() || content.is_null() && body.is_empty() {
        return Ok(());
    }
    let mut formats = content.as_object().into_iter().flatten();
    let Some((name, format)) = formats.find(|(name, _)| name.split(';').next() == media_type.split(';').next()) else {
        return Err(format!("the media type `{media_type}` is not listed"));
    };
    if !name.ends_with("json") {
        return Ok(());
    }
    let (validator, body) = (validator(document, &format["schema"]), serde_json::from_slice(body).expect("JSON"));
    let (schemas, root) = &*validator;
    schemas.validate(&body, *root).map_err(|error| format!("{error:#}"))
}

fn validator(document: &Value, schema: &Value) -> Validator {
    let compile = || {
        let (mut schema, mut compiler, mut schemas) = (schema.clone(), Compiler::new(), Schemas::new());
        make_strict(document, &mut schema, false);
        compiler.enable_format_assertions();
        compiler.add_resource("urn:response", schema).expect("a URL");
        let root = compiler.compile("urn:response", &mut schemas).expect("a valid schema");
        Arc::new((schemas, root))
    };
    Arc::clone(VALIDATORS.lock().entry(schema.to_string()).or_insert_with(compile))
}

/// Inlines references, and forbids fields that a schema does not name. The document itself allows them, so that clients
/// accept the new fields of later versions. `is_part` marks a schema that names only some fields of its object.
fn make_strict(document: &Value, schema: &mut Value, is_part: bool) {
    let Value::Object(keywords) = schema else { return };
    if let Some(Value::String(reference)) = keywords.remove("$ref") {
        let target = document.pointer(&reference[1..]).expect("a defined schema").clone();
        if !keywords.contains_key("properties") {
            *schema = target;
            return make_strict(document, schema, is_part);
        }
        keywords.insert("allOf".to_owned(), json!([target]));
    }
    let has = |keyword| keywords.contains_key(keyword);
    let has_parts = has("allOf") || has("properties") && (has("oneOf") || has("anyOf"));
    if !is_part && (has_parts || has("properties")) && !has("additionalProperties") {
        // `additionalProperties` is faster, but does not see fields that are defined in subschemas.
        let keyword = if has_parts { "unevaluatedProperties" } else { "additionalProperties" };
        keywords.entry(keyword).or_insert(false.into());
    }
    for (keyword, value) in keywords {
        match (keyword.as_str(), value) {
            ("properties", Value::Object(all)) => all.values_mut().for_each(|one| make_strict(document, one, false)),
            ("allOf" | "anyOf" | "oneOf", Value::Array(all)) => {
                all.iter_mut().for_each(|one| make_strict(document, one, is_part || has_parts));
            }
            ("items" | "additionalProperties", one) => make_strict(document, one, false),
            _ => {}
        }
    }
}

#[tokio::test]
async fn wrong_missing_and_undocumented_fields_are_found() {
    let document = document().await;
    let content = &document["paths"]["/api/keys/{key_id}"]["delete"]["responses"]["200"]["content"];
    let is_valid = |body: Value| validate(document, content, "application/json", body.to_string().as_bytes()).is_ok();
    let warning = json!({"path": "a", "code": "b", "message": "c"});
    assert!(is_valid(json!({"success": true, "message": "Done", "warnings": [warning]})));
    assert!(!is_valid(json!({"success": true, "message": null})));
    assert!(!is_valid(json!({"success": true})));
    assert!(!is_valid(json!({"success": true, "message": "Done", "more": 1})));
    let warning = json!({"path": "a", "code": "b", "message": "c", "more": 1});
    assert!(!is_valid(json!({"success": true, "message": "Done", "warnings": [warning]})));

    let content = &document["paths"]["/api/keys/{key_id}"]["delete"]["responses"]["default"]["content"];
    let mut refusal = World::new().ask("DELETE", "/api/keys/1", None, None).await.json();
    assert_eq!(validate(document, content, "application/json", refusal.to_string().as_bytes()), Ok(()));
    refusal["code"] = json!("NOT_INVENTED_YET");
    assert!(validate(document, content, "application/json", refusal.to_string().as_bytes()).is_err());
}

#[tokio::test]
async fn only_the_promised_enums_of_responses_are_closed() {
    /// Adds the names of the enums that a schema uses without opening them.
    fn add_closed<'d>(schemas: &'d Value, value: &'d Value, closed: &mut BTreeSet<&'d str>) {
        if is_open_enum(value) {
            return;
        }
        // An enum with one value is a constant.
        assert!(value["enum"][1].is_null(), "give this enum a named type, so that it is open: {value}");
        let name = value["$ref"].as_str().and_then(|reference| reference.rsplit('/').next());
        closed.extend(name.filter(|name| schemas[*name]["enum"].is_array()));
        let inner = value.as_object().into_iter().flat_map(Map::values).chain(value.as_array().into_iter().flatten());
        inner.for_each(|inner| add_closed(schemas, inner, closed));
    }
    let document: Value = serde_json::from_slice(&document_text().await).expect("JSON");
    let (schemas, mut closed) = (&document["components"]["schemas"], BTreeSet::new());
    for schema in schemas.as_object().expect("an object").values().filter(|schema| !schema["enum"].is_array()) {
        add_closed(schemas, schema, &mut closed);
    }
    assert_eq!(Vec::from_iter(closed), ["MediaKind", "MeetingState", "RoleName"]);
    assert_eq!(document["paths"], self::document().await["paths"], "requests take only the known values");
}

#[tokio::test]
async fn requests_are_described_and_responses_have_named_types() {
    fn assert_described(schema: &Value, operation: &Value) {
        for (name, field) in schema["properties"].as_object().into_iter().flatten() {
            assert!(field["description"].is_string(), "{}: `{name}` has no description", operation["operationId"]);
            assert_described(field, operation);
            assert_described(&field["items"], operation);
        }
    }
    let document = document().await;
    let values = |object: &'static Value| object.as_object().expect("an object").values();
    for operation in values(&document["paths"]).flat_map(values) {
        assert_described(&operation["requestBody"]["content"]["application/json"]["schema"], operation);
        for parameter in operation["parameters"].as_array().expect("an array") {
            assert!(parameter["description"].is_string(), "{}: {parameter}", operation["operationId"]);
        }
        for json in values(&operation["responses"]).filter_map(|response| response["content"].get("application/json")) {
            assert!(json["schema"]["$ref"].is_string(), "{} has no named type", operation["operationId"]);
        }
    }
    for name in document["components"]["schemas"].as_object().expect("an object").keys() {
        // schemars appends a number if two types have the same name.
        assert!(name.chars().all(|letter| letter.is_ascii_alphabetic()), "give the type {name} a name of its own");
    }
}
