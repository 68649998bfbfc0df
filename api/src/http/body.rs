//! Request bodies: one JSON object, or nothing.

use axum::body::Bytes;
use axum::extract::{FromRequest, Request};
use axum::http::StatusCode;
use axum::response::IntoResponse;
use plenary_input::json::{Document, parse};
use serde_json::{Map, Value};

use super::body_budget::{hold, memory_of};
use super::envelope::{IDEMPOTENCY_KEY, RequestContext};
use super::fields::Fields;
use super::problem::{Code, Problem};
use super::query::form;
use crate::app::App;
use crate::client_address::ClientAddress;
use crate::input::encoding::{decode, media_type};

/// The maximum size of a request body. It fits a thousand maximum-length email addresses in UTF-16.
pub(crate) const MAX_BODY_BYTES: usize = 544 * 1024;

/// A JSON object. An absent body counts as an empty object.
#[derive(Debug)]
pub(crate) struct JsonObject {
    document: Document,
    context: RequestContext,
    /// Whether the request has no body, not even `{}`.
    pub(crate) is_absent: bool,
}

impl JsonObject {
    /// Whether it has no fields.
    pub(crate) fn is_empty(&self) -> bool {
        self.document.value.as_object().is_none_or(Map::is_empty)
    }

    /// The fields as they were sent.
    pub(crate) fn as_sent(&self) -> Option<&Map<String, Value>> {
        self.document.value.as_object()
    }

    /// Reads the fields. If some are invalid, one error reports all of them.
    pub(crate) fn read<T>(&self, read: impl FnOnce(&mut Fields<'_>) -> Option<T>) -> Result<T, Problem> {
        self.read_from(Fields::of(&self.document), read)
    }

    /// Reads an update, in which absent fields keep their values. `null` removes a value where that is possible.
    pub(crate) fn read_update<T>(&self, read: impl FnOnce(&mut Fields<'_>) -> Option<T>) -> Result<T, Problem> {
        self.read_from(Fields::of(&self.document).map(Fields::updating), read)
    }

    fn read_from<T>(
        &self,
        fields: Option<Fields<'_>>,
        read: impl FnOnce(&mut Fields<'_>) -> Option<T>,
    ) -> Result<T, Problem> {
        let mut fields = fields.ok_or_else(Problem::internal)?;
        let value = read(&mut fields);
        self.context.add_unknown_fields(fields.unknown());
        Problem::of_fields(fields.finish())?;
        value.ok_or_else(Problem::internal)
    }
}

impl FromRequest<App> for JsonObject {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &App) -> Result<Self, Problem> {
        let (headers, context) = (request.headers().clone(), request.extensions().get::<RequestContext>().cloned());
        let context = context.unwrap_or_default();
        let peer = request.extensions().get::<ClientAddress>().copied().unwrap_or_default();
        let bytes = Bytes::from_request(request, app).await;
        let bytes = bytes.map_err(|rejection| read_error(rejection.into_response().status()))?;
        if headers.contains_key(IDEMPOTENCY_KEY) {
            context.hash_content(&bytes);
        }
        let text = decode(&bytes, &headers).map_err(|fault| malformed(&format!("the request body {fault}")))?;
        let document = read_document(media_type(&headers).as_deref(), &text)?;
        let memory = memory_of(&document.value) + document.written.as_ref().map_or(0, memory_of);
        hold(app, &context, || peer.behind(app, &headers), memory)?;
        Ok(Self { document, context, is_absent: text.trim_start().is_empty() })
    }
}

/// Parses a body as JSON, even if its `Content-Type` says form or text, as many clients send by default. Other sites
/// can send such requests too, but that is safe: the cookie is accepted only from this origin (`origin.rs`).
pub(crate) fn read_document(media_type: Option<&str>, text: &str) -> Result<Document, Problem> {
    if text.trim().is_empty() {
        return Ok(Document { value: Value::Object(Map::new()), written: None });
    }
    let media_type = media_type.unwrap_or("application/json");
    let is_json = media_type.ends_with("/json") || media_type.ends_with("+json") || media_type.ends_with("/x-json");
    let is_general =
        matches!(media_type, "application/x-www-form-urlencoded" | "text/plain" | "application/octet-stream");
    if is_json || is_general && text.trim_start().starts_with('{') {
        let document = parse(text).map_err(|fault| malformed(&format!("the request body {fault}")))?;
        return if document.value.is_object() {
            Ok(document)
        } else {
            Err(malformed("the request body must be a JSON object"))
        };
    }
    if media_type == "application/x-www-form-urlencoded" {
        return Ok(Document { value: form(text)?, written: None });
    }
    let message = "the request body must be JSON: send `Content-Type: application/json`";
    Err(Problem::of_field(Code::UnsupportedMediaType, "Content-Type", "unsupported", message))
}

fn malformed(message: &str) -> Problem {
    Problem::of_field(Code::MalformedJson, "body", "malformed", message)
}

fn read_error(status: StatusCode) -> Problem {
    if status == StatusCode::PAYLOAD_TOO_LARGE {
        let message = format!("the request body is too large: send at most {MAX_BODY_BYTES} bytes");
        return Problem::of_field(Code::PayloadTooLarge, "body", "too_large", message);
    }
    malformed("the request body is incomplete: send as many bytes as `Content-Length` says")
}
