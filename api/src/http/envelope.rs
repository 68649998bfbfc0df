//! The headers of all responses, and the format of errors.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::digest::{Context, SHA256};
use axum::Json;
use axum::body::{Body, Bytes, HttpBody, to_bytes};
use axum::extract::Request;
use axum::http::header::{
    ALLOW, CACHE_CONTROL, CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, RETRY_AFTER, VARY, WWW_AUTHENTICATE,
};
use axum::http::uri::PathAndQuery;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures_util::TryStreamExt;
use parking_lot::Mutex;
use plenary_directory::model::Timestamp;
use plenary_protocol::FieldError;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use serde_json::{Map, Value, json};
use tower_http::timeout::{DeadlineBody, TimeoutBody};
use uuid::Uuid;

use super::endpoint::LimitedAction;
use super::problem::{Code, Problem, ReachedLimit, TenantChoice};
use super::{assets, body_budget};
use crate::app::App;
use crate::limits::concurrency::{Full, Permit};
use crate::limits::rate::QuotaStatus;

pub(crate) const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// A key that identifies a POST request when a client retries it.
pub(crate) const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// The token from the link of an invitation email, for requests without a body. A URL would put it into logs.
pub(crate) const INVITATION: HeaderName = HeaderName::from_static("plenary-invitation");

pub(crate) const RATE_LIMIT: HeaderName = HeaderName::from_static("ratelimit");
pub(crate) const RATE_LIMIT_POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");

/// The timeout for receiving a request body. Idle connections can stay open for longer.
const BODY_TIMEOUT: Duration = Duration::from_secs(75);

/// The maximum length of a client's request id. Longer ids are replaced.
const MAX_REQUEST_ID: usize = 64;

/// An action that was charged to the caller's rate limit.
#[derive(Debug)]
pub(crate) struct CountedAction {
    pub(crate) action: LimitedAction,
    pub(crate) at: Timestamp,
    pub(crate) who: String,
}

/// Data about a request that its handlers collect for the response.
#[derive(Debug, Clone, Default)]
pub(crate) struct RequestContext(Arc<Mutex<RequestState>>);

#[derive(Debug, Default)]
struct RequestState {
    /// Unknown fields, which are ignored and reported in `warnings`.
    unknown: Vec<FieldError>,
    quota: Option<QuotaStatus>,
    counted: Option<CountedAction>,
    /// A hash of the whole request.
    content_hash: u128,
    /// The share of [`body_budget`] that a large body has got, or was refused.
    body_permit: Option<Result<Permit, Full>>,
}

impl RequestContext {
    pub(crate) fn add_unknown_fields(&self, unknown: Vec<FieldError>) {
        self.0.lock().unknown.extend(unknown);
    }

    /// Releases the body's permit, and takes another. Returns whether there was one.
    pub(super) fn replace_body_permit(&self, take: impl FnOnce() -> Result<Permit, Full>) -> bool {
        let mut state = self.0.lock();
        state.body_permit = None;
        state.body_permit.insert(take()).is_ok()
    }

    /// A hash of the method, the path and the body.
    pub(crate) fn content_hash(&self) -> u128 {
        self.0.lock().content_hash
    }

    /// Adds data to the hash.
    pub(crate) fn hash_content(&self, more: &[u8]) {
        let mut state = self.0.lock();
        state.content_hash = short_hash(&[&state.content_hash.to_be_bytes(), more]);
    }

    /// Sets the state of a rate limit. The response reports the limit with the fewest remaining requests.
    pub(crate) fn set_quota(&self, quota: QuotaStatus) {
        let mut state = self.0.lock();
        if state.quota.is_none_or(|known| quota.remaining < known.remaining) {
            state.quota = Some(quota);
        }
    }

    /// Records a rate-limited action, which is charged only if the request succeeds.
    pub(crate) fn set_counted(&self, counted: CountedAction) {
        self.0.lock().counted = Some(counted);
    }
}

/// The first 128 bits of a SHA-256 hash over several texts and their lengths.
pub(crate) fn short_hash(texts: &[&[u8]]) -> u128 {
    let mut hasher = Context::new(&SHA256);
    for text in texts {
        hasher.update(&text.len().to_be_bytes());
        hasher.update(text);
    }
    hasher.finish().as_ref().iter().take(16).fold(0, |hash, byte| hash << 8 | u128::from(*byte))
}

/// Sets the headers of draft-ietf-httpapi-ratelimit-headers-10, §3 and §4.
fn set_rate_limit_headers(headers: &mut HeaderMap, QuotaStatus { name, limit, remaining, resets_in }: QuotaStatus) {
    let texts = [
        (RATE_LIMIT_POLICY, format!("\"{name}\";q={limit};w=60")),
        (RATE_LIMIT, format!("\"{name}\";r={remaining};t={}", resets_in.as_secs())),
    ];
    for (header, text) in texts {
        headers.extend(HeaderValue::from_str(&text).ok().map(|value| (header, value)));
    }
}

/// Adds warnings to a response body that is a JSON object.
async fn add_warnings(response: Response, warnings: Vec<FieldError>) -> Response {
    let (mut parts, body) = response.into_parts();
    if body.size_hint().exact().is_none() {
        return Response::from_parts(parts, with_first_field(body, format!("\"warnings\":{}", json!(warnings))));
    }
    // The body was created by a handler and is in memory.
    let Ok(bytes) = to_bytes(body, usize::MAX).await else { return Problem::internal().into_response() };
    let body = match serde_json::from_slice::<Map<String, Value>>(&bytes) {
        Ok(mut object) => {
            object.insert("warnings".to_owned(), json!(warnings));
            parts.headers.remove(CONTENT_LENGTH);
            Value::Object(object).to_string().into()
        }
        Err(_) => bytes.into(),
    };
    Response::from_parts(parts, body)
}

/// Adds a field to a streamed JSON object, which may not fit in memory.
fn with_first_field(body: Body, field: String) -> Body {
    let mut field = Some(field);
    Body::from_stream(body.into_data_stream().map_ok(move |chunk| match field.take() {
        Some(field) if chunk.starts_with(b"{\"") => Bytes::from([b"{", field.as_bytes(), b",", &chunk[1..]].concat()),
        Some(_) | None => chunk,
    }))
}

/// Middleware that adds the request id and the security headers to each response, and creates the body of errors.
pub(crate) async fn finish_response(app: App, request: Request, next: Next) -> Response {
    let within = app.settings.next_request_within.min(BODY_TIMEOUT);
    // An upload has no total timeout, only an idle timeout.
    let is_file = is_upload(&request);
    let is_large = !is_file && body_budget::may_count(&request);
    let mut request = request.map(|body| {
        if is_file { Body::new(TimeoutBody::new(within, body)) } else { Body::new(DeadlineBody::new(within, body)) }
    });
    let context = RequestContext::default();
    if is_large {
        request = body_budget::counting(app.clone(), context.clone(), request);
    }
    if request.headers().contains_key(IDEMPOTENCY_KEY) {
        context.hash_content(request.method().as_str().as_bytes());
        context.hash_content(request.uri().path_and_query().map_or("", PathAndQuery::as_str).as_bytes());
    }
    request.extensions_mut().insert(context.clone());
    let id = request_id(&request);
    let uri = request.uri().clone();
    let mut response = next.run(request).await;
    // The handler has only seen that the body broke off.
    if is_large && matches!(context.0.lock().body_permit, Some(Err(_))) {
        response.extensions_mut().insert(body_budget::exhausted());
    }
    if let Some(mut problem) = response.extensions_mut().remove::<Problem>() {
        if problem.code == Code::NoQuorum
            && let Some(reason) = (app.services.problem)()
            && !problem.message.starts_with(&reason)
        {
            problem.message = format!("{reason}: try again after the time in `Retry-After`");
        }
        let before = std::mem::take(response.headers_mut());
        response = problem_response(&problem, &uri, &id);
        // Keep the headers that other layers have set, such as `Allow` and the CORS headers.
        for (name, value) in &before {
            if [ALLOW, VARY, CONTENT_RANGE].contains(name) || name.as_str().starts_with("access-control-") {
                response.headers_mut().append(name, value.clone());
            }
        }
    }
    let RequestState { unknown, mut quota, counted, .. } = std::mem::take(&mut *context.0.lock());
    if let Some(CountedAction { action, at, who }) = counted.filter(|_| !response.status().is_success()) {
        let limit = action.quota(&app.quotas);
        limit.give_back(at, &who);
        if let Some(quota) = quota.as_mut().filter(|quota| quota.name == limit.name()) {
            quota.remaining += 1;
        }
    }
    // Add warnings only to JSON responses, since a file may not fit in memory.
    let is_json = response.headers().get(CONTENT_TYPE).is_some_and(|kind| kind == "application/json");
    if !unknown.is_empty() && is_json && response.status().is_success() {
        response = add_warnings(response, unknown).await;
    }
    let headers = response.headers_mut();
    if let Some(quota) = quota {
        set_rate_limit_headers(headers, quota);
    }
    if let Ok(value) = HeaderValue::from_str(&id) {
        headers.insert(REQUEST_ID, value);
    }
    headers.entry(CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    assets::set_security_headers(headers);
    // Watch pages are meant to be embedded.
    if uri.path().starts_with("/live/") || response.extensions().get::<super::framing::Frameable>().is_some() {
        response.headers_mut().remove(axum::http::header::X_FRAME_OPTIONS);
    }
    response
}

/// Builds a complete error response, with all headers, for a request that never reached a route.
pub(crate) fn respond_with(problem: &Problem, request: &Request) -> Response {
    let id = request_id(request);
    let mut response = problem_response(problem, request.uri(), &id);
    let headers = response.headers_mut();
    if let Ok(value) = HeaderValue::from_str(&id) {
        headers.insert(REQUEST_ID, value);
    }
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    assets::set_security_headers(headers);
    response
}

/// An error. The fields `type`, `title`, `status`, `detail` and `instance` are those of RFC 9457 §3.1.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Problem")]
pub(crate) struct ProblemBody<'a> {
    #[schemars(extend("const" = false))]
    success: bool,
    /// The cause and how to fix it.
    message: &'a str,
    #[schemars(with = "Code")]
    code: &'a str,
    request_id: &'a str,
    /// The invalid fields.
    errors: &'a [FieldError],
    /// The tenants to choose from, if the code is `TENANT_REQUIRED`.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    choices: &'a [TenantChoice],
    /// Present if the code is `CONFLICT` because there are too many of something.
    #[serde(skip_serializing_if = "Option::is_none")]
    limit: Option<ReachedLimit>,
    r#type: String,
    title: &'a str,
    status: u16,
    detail: &'a str,
    instance: &'a str,
}

impl JsonSchema for Code {
    fn schema_name() -> Cow<'static, str> {
        "ProblemCode".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let line = |code: &Self| format!("- `{}` ({}): {}\n", code.as_str(), code.status().as_u16(), code.title());
        let codes: Vec<&str> = Self::ALL.iter().map(|code| code.as_str()).collect();
        json_schema!({"type": "string", "enum": codes, "description": Self::ALL.iter().map(line).collect::<String>()})
    }
}

fn problem_response(problem: &Problem, uri: &Uri, id: &str) -> Response {
    let (status, code) = (problem.code.status(), problem.code.as_str());
    // Don't log every request that fails because the node is full or has no quorum; the node logs that once.
    if status.is_server_error() && !matches!(problem.code, Code::NoQuorum | Code::NodeFull) {
        tracing::warn!(request_id = id, code, "request failed");
    } else {
        tracing::debug!(request_id = id, code, "request refused");
    }
    let body = ProblemBody {
        success: false,
        message: &problem.message,
        code,
        request_id: id,
        errors: &problem.errors,
        choices: &problem.choices,
        limit: problem.limit,
        r#type: format!("urn:plenary:problem:{code}"),
        title: problem.code.title(),
        status: status.as_u16(),
        detail: &problem.message,
        instance: uri.path(),
    };
    let mut response = (status, Json(body)).into_response();
    let headers = response.headers_mut();
    if let Some(after) = problem.retry_after {
        let seconds = after.as_secs() + u64::from(after.subsec_nanos() > 0);
        headers.insert(RETRY_AFTER, HeaderValue::from(seconds.max(1)));
    }
    if status == StatusCode::UNAUTHORIZED {
        headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
    }
    response
}

/// Returns the client's `X-Request-Id` if it is valid, otherwise a new id.
fn request_id(request: &Request) -> String {
    let sound = |id: &&str| {
        !id.is_empty()
            && id.len() <= MAX_REQUEST_ID
            && id.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.'))
    };
    let given = request.headers().get(REQUEST_ID).and_then(|value| value.to_str().ok()).filter(sound);
    given.map_or_else(|| format!("req_{}", Uuid::now_v7().as_simple()), str::to_owned)
}

/// The error for an unknown path.
pub(crate) fn route_not_found(uri: &Uri) -> Problem {
    Problem::new(Code::NotFound, format!("there is no endpoint at {}: check the path", uri.path()))
}

/// The error for a method that the path does not support.
pub(crate) fn method_not_allowed(request: &Request) -> Problem {
    let message = format!(
        "{} is not allowed for {}: see the `Allow` header for the supported methods",
        request.method(),
        request.uri().path()
    );
    Problem::new(Code::MethodNotAllowed, message)
}

/// Whether the body of a request is a file or a slide.
fn is_upload(request: &Request) -> bool {
    let is_for_files = |path: &str| {
        (path.ends_with("/files") || path.ends_with("/slide-conversion")) && path.contains("/api/meeting/")
    };
    let is_for_slide = |path: &str| path.rsplit('/').skip(1).step_by(2).take(2).eq(["slides", "whiteboards"]);
    request.method() == Method::POST && is_for_files(request.uri().path())
        || request.method() == Method::PUT && is_for_slide(request.uri().path())
}
