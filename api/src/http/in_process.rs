//! REST API requests that arrive over signalling or Socket.IO. They go through the same router as HTTP requests, so
//! permissions, limits and the audit trail are the same.

use std::convert::Infallible;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE, RETRY_AFTER};
use axum::http::{Method, Request, StatusCode, Uri};
use axum::response::Response;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use plenary_protocol::Reply;
use serde_json::Value;
use tower::ServiceExt;

use super::envelope::{IDEMPOTENCY_KEY, respond_with};
use super::problem::{Code, Problem};
use super::queueing::Unqueued;
use crate::client_address::ClientAddress;
use crate::input::encoding::media_type;
use crate::input::path::tidy_uri;

/// The maximum size of a response, because some WebSocket libraries reject messages over 1 MiB. Responses over HTTP
/// have no limit.
const MAX_RESPONSE_BYTES: usize = 1_000_000;

/// The characters to percent-encode. `%` is excluded, because it marks a character that is already encoded.
const NOT_IN_URLS: &AsciiSet = &CONTROLS
    .add(b' ')
    .add(b'"')
    .add(b'#')
    .add(b'<')
    .add(b'>')
    .add(b'\\')
    .add(b'^')
    .add(b'`')
    .add(b'{')
    .add(b'|')
    .add(b'}');

/// The REST API, called without a socket.
#[derive(Debug, Clone)]
pub(crate) struct InProcess(Router);

/// A request, and on whose behalf it is made.
#[derive(Debug, Default)]
pub(crate) struct Call {
    /// The HTTP method; case-insensitive.
    pub(crate) method: String,
    /// The path and the query.
    pub(crate) path: String,
    /// `null` if there is none.
    pub(crate) body: Value,
    pub(crate) idempotency_key: Option<String>,
    /// A user token, an API key or a room token.
    pub(crate) token: Option<String>,
    /// The address of the client.
    pub(crate) address: ClientAddress,
}

/// A response.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    /// The JSON, or the text of another format.
    pub(crate) body: Value,
    pub(crate) retry_after: Option<Duration>,
}

impl InProcess {
    /// Wraps a router that has the REST API routes.
    pub(crate) const fn new(router: Router) -> Self {
        Self(router)
    }

    pub(crate) async fn call(&self, call: Call) -> Answer {
        let answered = match call.into_request() {
            Ok(request) => {
                let Ok::<Response, Infallible>(response) = self.0.clone().oneshot(request).await;
                Answer::read(response).await.ok_or_else(too_long)
            }
            Err(problem) => Err(problem),
        };
        match answered {
            Ok(answer) => answer,
            Err(problem) => {
                let response = respond_with(&problem, &Request::default());
                Answer::read(response).await.expect("the text of a problem is short")
            }
        }
    }
}

impl Call {
    fn into_request(self) -> Result<Request<Body>, Problem> {
        let Self { method, path, body, idempotency_key, token, address } = self;
        let invalid =
            |field: &str, message: String| Problem::of_field(Code::ValidationFailed, field, "invalid", message);
        let written = method.trim().to_uppercase();
        let known = [Method::GET, Method::POST, Method::PUT, Method::PATCH, Method::DELETE];
        let method = known.into_iter().find(|known| *known == *written).ok_or_else(|| {
            invalid("method", "`method` must be one of `GET`, `POST`, `PUT`, `PATCH` and `DELETE`".to_owned())
        })?;
        let uri = utf8_percent_encode(&path, NOT_IN_URLS).to_string().parse::<Uri>();
        let uri = uri.map_err(|fault| invalid("path", format!("`path` is not a valid URL path: {fault}")))?;
        let uri = tidy_uri(&method, &uri).unwrap_or(uri);
        let mut request = Request::builder().method(method).uri(uri).header(CONTENT_TYPE, "application/json");
        if let Some(token) = token {
            request = request.header(AUTHORIZATION, format!("Bearer {token}"));
        }
        if let Some(key) = idempotency_key {
            request = request.header(IDEMPOTENCY_KEY, key);
        }
        let body = match body {
            Value::Null => Body::empty(),
            // Some clients send the body as an already encoded string.
            Value::String(text) => text.into(),
            body @ (Value::Bool(_) | Value::Number(_) | Value::Array(_) | Value::Object(_)) => body.to_string().into(),
        };
        request.extension(address).extension(Unqueued).body(body).map_err(|_| {
            let message = "`idempotency_key` must have 1 to 255 printable characters, such as a new UUID";
            invalid("idempotency_key", message.to_owned())
        })
    }
}

impl Answer {
    /// Returns `None` if the response is too long.
    async fn read(response: Response) -> Option<Self> {
        let (parts, body) = response.into_parts();
        let bytes = to_bytes(body, MAX_RESPONSE_BYTES).await.ok()?;
        let is_json = media_type(&parts.headers).is_some_and(|kind| kind.ends_with("json"));
        let json = is_json.then(|| serde_json::from_slice(&bytes).ok()).flatten();
        let seconds = parts.headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
        Some(Self {
            status: parts.status,
            body: json.unwrap_or_else(|| String::from_utf8_lossy(&bytes).into()),
            retry_after: seconds.map(Duration::from_secs),
        })
    }
}

impl From<Answer> for Reply {
    fn from(Answer { status, body, retry_after }: Answer) -> Self {
        let retry_after_ms = retry_after.and_then(|after| u64::try_from(after.as_millis()).ok());
        Self::Response { status: status.as_u16(), body, retry_after_ms }
    }
}

fn too_long() -> Problem {
    let message = format!(
        "the response exceeds {MAX_RESPONSE_BYTES} bytes: request less data, for example with `limit`, or send the \
         request over HTTP"
    );
    Problem::new(Code::PayloadTooLarge, message)
}
