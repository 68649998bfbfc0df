//! Compares responses with the OpenAPI description. Its schemas are derived from single examples, so only the responses
//! of all tests show whether they hold in other situations.

use axum::body::to_bytes;
use axum::http::Method;
use axum::http::header::CONTENT_TYPE;
use serde_json::Value;
use tokio::sync::OnceCell;

use super::{Answer, World, request};

static DOCUMENT: OnceCell<Value> = OnceCell::const_new();

/// Fails if the description has the operation, but not this status, media type or form of its response.
pub(super) async fn check(method: &Method, path: &str, answer: &Answer) {
    let document = DOCUMENT.get_or_init(read_document).await;
    let Some((template, operation)) = find_operation(document, method, path) else { return };
    let differences = differences(document, &operation["responses"], answer);
    let Answer { status, text, .. } = answer;
    assert!(
        differences.is_empty(),
        "{method} {template} ({status}) is not as in /openapi.json: {differences:?}\n{text}"
    );
}

async fn read_document() -> Value {
    let response = World::new().respond(request("GET", "/openapi.json", None, None)).await;
    serde_json::from_slice(&to_bytes(response.into_body(), usize::MAX).await.expect("a body")).expect("JSON")
}

/// The operation and its path in the description. As in the router, fixed segments come before parameters.
fn find_operation<'d>(document: &'d Value, method: &Method, path: &str) -> Option<(&'d String, &'d Value)> {
    let matches = |template: &str| {
        let (wanted, given) = (template.split('/'), path.split('/'));
        wanted.clone().count() == given.clone().count()
            && wanted.zip(given).all(|(wanted, given)| wanted == given || wanted.starts_with('{') && !given.is_empty())
    };
    let candidates = document["paths"].as_object()?.iter().filter(|(template, _)| matches(template));
    let (template, methods) = candidates.min_by_key(|(template, _)| template.matches('{').count())?;
    Some((template, methods.get(method.as_str().to_lowercase())?))
}

fn differences(document: &Value, responses: &Value, answer: &Answer) -> Vec<String> {
    let response = responses.get(answer.status.as_str()).unwrap_or_else(|| &responses["default"]);
    if answer.text.is_empty() && response["content"].is_null() {
        return Vec::new();
    }
    let given = answer.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let without_parameters = |media_type: &str| media_type.split(';').next().map(str::to_owned);
    let mut formats = response["content"].as_object().into_iter().flatten();
    let format = formats.find(|(name, _)| *name == "*/*" || without_parameters(name) == without_parameters(given));
    let Some((media_type, format)) = format else { return vec![format!("the media type `{given}` is not listed")] };
    let mut found = Vec::new();
    if media_type.ends_with("json") {
        let reference = format["schema"]["$ref"].as_str().and_then(|path| document.pointer(path.strip_prefix('#')?));
        compare(reference.unwrap_or_else(|| &format["schema"]), &answer.json(), "", &mut found);
    }
    found
}

/// Compares a value with the types and the required fields of a schema.
fn compare(schema: &Value, value: &Value, path: &str, found: &mut Vec<String>) {
    let kind = match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    };
    let fits = |wanted: &Value| wanted == kind || wanted == "integer" && value.is_i64();
    if schema.get("type").is_some_and(|wanted| !fits(wanted) && !wanted.as_array().into_iter().flatten().any(fits)) {
        found.push(format!("{path} is {kind}"));
    }
    for item in value.as_array().into_iter().flatten() {
        compare(&schema["items"], item, &format!("{path}[]"), found);
    }
    let Value::Object(fields) = value else { return };
    let required = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
    found.extend(required.filter(|name| !fields.contains_key(*name)).map(|name| format!("{path}.{name} is missing")));
    for (name, field) in fields {
        compare(&schema["properties"][name], field, &format!("{path}.{name}"), found);
    }
}
