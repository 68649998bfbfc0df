//! Generates the OpenAPI 3.1 document. Paths and permissions come from the endpoint definitions, request schemas from
//! the code that reads the requests, and response schemas from the return types of the handlers.

mod enums;

use axum::Json;
use plenary_directory::model::Role;
use schemars::generate::SchemaSettings;
use schemars::transform::{RecursiveTransform, ReplaceBoolSchemas};
use schemars::{Schema, SchemaGenerator};
use serde_json::{Map, Value, json};

use crate::app::App;
use crate::auth::{Action, allows, allows_room_token};
use crate::features;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::envelope::ProblemBody;
use crate::http::response::Success;
use crate::transports::whip;

/// The requests and responses that the API contract guarantees.
const EXAMPLES: &str = include_str!("openapi/examples.json");

/// The introduction for new users.
const FIRST_STEPS: &str = include_str!("openapi/FIRST_STEPS.md");

/// The beginning of the document's description.
const INTRODUCTION: &str = "Create and manage video meetings, their participants and their chat. Every node serves the \
    whole API. The `Plenary-Revision` header gives the revision of a response's data; send that number as \
    `Plenary-At-Least` to read data that is at least as new. A field without a value is omitted if it is optional, `null` \
    if it is nullable, and otherwise an empty string. Later versions can add fields, and values to the enums that are \
    described with `anyOf`. Clients in a meeting receive events over a WebSocket: see Signalling.";

const JSON: &str = "application/json";
const BINARY: &str = "application/octet-stream";

/// `GET /openapi.json`.
pub(super) async fn read(app: App) -> Json<Value> {
    let mut document = document(&features::endpoints(app.settings.guest_tokens));
    if !app.path_prefix.is_empty() {
        document["servers"] = json!([{"url": app.path_prefix}]);
    }
    Json(document)
}

fn document(endpoints: &[Endpoint]) -> Value {
    let examples: Vec<Value> = serde_json::from_str(EXAMPLES).unwrap_or_default();
    let mut schemas = schema_generator();
    let problem = schemas.subschema_for::<ProblemBody<'_>>();
    let mut paths: Map<String, Value> = Map::new();
    for endpoint in endpoints {
        let example = examples.iter().find(|example| matches_endpoint(example, endpoint)).unwrap_or(&Value::Null);
        let mut operation = operation(endpoint, example.get("request"));
        operation["responses"] = responses(endpoint, (endpoint.success)(&mut schemas), example.get("response"));
        operation["responses"]["default"] = json!({"description": "Error", "content": {JSON: {"schema": problem}}});
        paths.entry(endpoint.path).or_insert_with(|| json!({}))[endpoint.method] = operation;
    }
    paths.extend(whip::paths());
    let (about_whip, signalling) = (whip::ABOUT, plenary_protocol::describe());
    let mut document = json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Plenary",
            "version": env!("CARGO_PKG_VERSION"),
            "description": format!("{INTRODUCTION}\n\n{FIRST_STEPS}\n\n{about_whip}\n\n# Signalling\n\n{signalling}"),
        },
        "components": {"securitySchemes": {"user": {"type": "http", "scheme": "bearer", "bearerFormat": "JWT"}}},
    });
    // Insert the paths separately, because `json!` would copy them.
    document["paths"] = paths.into();
    let mut schemas = schemas.take_definitions(true);
    enums::open(&mut schemas);
    document["components"]["schemas"] = schemas.into();
    document
}

/// Describes types as they are serialised: an `Option` that is always written is marked as required and nullable.
fn schema_generator() -> SchemaGenerator {
    let mut settings = SchemaSettings::draft2020_12().for_serialize();
    settings.definitions_path = "/components/schemas".into();
    // Client generators don't accept `true` as a schema.
    let mut without_booleans = ReplaceBoolSchemas::default();
    without_booleans.skip_additional_properties = true;
    settings.with_transform(without_booleans).with_transform(RecursiveTransform(merge_variants)).into_generator()
}

/// schemars describes an enum with documented variants as `oneOf` constants. Client generators need `enum` to create a
/// named type, so this converts the schema and moves the variants' comments into its description.
fn merge_variants(schema: &mut Schema) {
    let variants = schema.get("oneOf").and_then(Value::as_array);
    let Some(variants) = variants.filter(|all| all.iter().all(|variant| variant["type"] == "string")) else { return };
    let mut description = format!("{}\n", schema.get("description").and_then(Value::as_str).unwrap_or_default());
    let mut values = Vec::new();
    for variant in variants {
        values.extend(variant["enum"].as_array().into_iter().flatten().chain(variant.get("const")).cloned());
        if let (Some(value), Some(text)) = (variant["const"].as_str(), variant["description"].as_str()) {
            description.push_str(&format!("\n- `{value}`: {}", text.replace('\n', " ")));
        }
    }
    *schema = schemars::json_schema!({"type": "string", "enum": values, "description": description.trim()});
}

/// Whether an example belongs to the endpoint. The names of path parameters can differ.
fn matches_endpoint(example: &Value, endpoint: &Endpoint) -> bool {
    fn segments(path: &str) -> impl Iterator<Item = Option<&str>> {
        path.split('/').map(|part| Some(part).filter(|part| !part.starts_with([':', '{'])))
    }
    example["method"].as_str().unwrap_or_default().eq_ignore_ascii_case(endpoint.method)
        && segments(example["path"].as_str().unwrap_or_default()).eq(segments(endpoint.path))
}

/// An operation without its responses.
fn operation(endpoint: &Endpoint, example: Option<&Value>) -> Value {
    let mut operation = json!({
        "operationId": operation_id(endpoint),
        "tags": [endpoint.tag],
        "summary": endpoint.summary,
        "description": format!("{} {}", required_access(endpoint.access), endpoint.description).trim_end(),
        "parameters": parameters(endpoint),
        "security": if endpoint.access == Access::Anyone { json!([]) } else { json!([{"user": []}]) },
    });
    if let Some(schema) = &endpoint.body {
        operation["requestBody"] = json!({"content": {JSON: json_content(schema.clone(), example)}});
    }
    if endpoint.takes_table {
        // The file has any encoding, and client generators don't know how to send `text/csv`.
        operation["requestBody"] = json!({"required": true, "content": {BINARY: {"schema": binary()}}});
    }
    if endpoint.takes_file {
        let form = json!({"type": "object", "properties": {"file": binary()}, "required": ["file"]});
        let content = json!({BINARY: {"schema": binary()}, "multipart/form-data": {"schema": form}});
        operation["requestBody"] = json!({"required": true, "content": content});
    }
    if let Some(schema) = &endpoint.form {
        operation["requestBody"] = json!({"required": true, "content": {"multipart/form-data": {"schema": schema}}});
    }
    operation
}

/// The successful responses by status.
fn responses(endpoint: &Endpoint, success: Success, example: Option<&Value>) -> Value {
    let mut content = json!({});
    for media_type in endpoint.media_types {
        content[media_type] =
            json!({"schema": {"type": if media_type.ends_with("json") { "object" } else { "string" }}});
    }
    if !endpoint.media_types.is_empty()
        && endpoint.media_types.iter().all(|one| one.starts_with("image/") || one.ends_with("/pdf"))
    {
        // Client generators know none of these types.
        content = json!({"*/*": {"schema": binary()}, BINARY: {"schema": binary()}});
    }
    if let Some(schema) = success.json {
        content[JSON] = json_content(schema.into(), example);
    }
    let mut responses = json!({});
    if success.is_stored_file {
        // Client generators need a specific media type.
        content = json!({"*/*": {"schema": binary()}, BINARY: {"schema": binary()}});
        responses["206"] = json!({"description": "The requested `Range`", "content": content});
    }
    if success.is_conditional {
        responses["304"] = json!({"description": "Not changed since the `ETag` in `If-None-Match`"});
    }
    responses[success.status.as_str()] = json!({"description": "Success", "content": content});
    responses
}

fn binary() -> Value {
    json!({"type": "string", "format": "binary"})
}

fn json_content(schema: Value, example: Option<&Value>) -> Value {
    let mut content = json!({});
    content["schema"] = schema;
    if let Some(example) = example {
        // Some tools misread a plain `example` that is an object.
        content["examples"] = json!({"example": {"value": example}});
    }
    content
}

/// The operation id, such as `post_meeting_chat`.
fn operation_id(endpoint: &Endpoint) -> String {
    let words =
        endpoint.path.split(['/', '.']).map(|part| part.trim_matches(['{', '}'])).filter(|part| !part.is_empty());
    std::iter::once(endpoint.method).chain(words.filter(|part| *part != "api")).collect::<Vec<_>>().join("_")
}

fn required_access(access: Access) -> String {
    match access {
        Access::Anyone => "No authentication required.".to_owned(),
        Access::User => "Requires a user token.".to_owned(),
        Access::Admin => "Requires the token of an administrator.".to_owned(),
        Access::Member(action) | Access::MemberOrAdmin(action) | Access::Custom(action) => {
            let roles = [Role::Host, Role::CoHost, Role::Presenter, Role::Attendee];
            let allowed: Vec<&str> = roles
                .into_iter()
                .filter(|role| allows(*role, action))
                .map(features::participants::view::role)
                .collect();
            let room_token = if allows_room_token(action) { " A room token is also accepted." } else { "" };
            let acting = if action.needs_assigned_role() { " Acting hosts do not have this permission." } else { "" };
            format!(
                "Requires the permission to {}. Roles with this permission: {}.{room_token}{acting}",
                Action::description(action),
                allowed.join(", ")
            )
        }
    }
}

fn parameters(endpoint: &Endpoint) -> Vec<Value> {
    let in_path = endpoint.path.split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}')).map(|name| {
        let given = endpoint.path_parameter.filter(|(described, _)| *described == name);
        let usual = || format!("The `id` of the {}.", name.trim_end_matches("_id"));
        let description = given.map_or_else(usual, |(_, description)| description.to_owned());
        json!({"name": name, "in": "path", "required": true, "description": description, "schema": {"type": "string"}})
    });
    let query = endpoint.query.iter().filter_map(|schema| schema["properties"].as_object()).flatten();
    let in_query = query.map(|(name, schema)| {
        let mut schema = schema.clone();
        let description = schema.as_object_mut().and_then(|schema| schema.remove("description"));
        json!({"name": name, "in": "query", "description": description, "schema": schema})
    });
    let idempotency_key = json!({
        "name": "Idempotency-Key",
        "in": "header",
        "description": "A unique name for this request, such as a new UUID. A request that is sent again with the \
            same key is not executed twice, and gets the same response. The cluster stores the last 10,000 keys.",
        "schema": {"type": "string", "minLength": 1, "maxLength": 255},
    });
    let has_sender = endpoint.access != Access::Anyone || endpoint.path.ends_with("/join");
    let takes_idempotency_key = endpoint.method == "post" && has_sender;
    in_path.chain(in_query).chain(takes_idempotency_key.then_some(idempotency_key)).collect()
}
