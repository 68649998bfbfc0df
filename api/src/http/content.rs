//! Responses with stored content, with support for range requests (RFC 9110 §14).

use std::convert::Infallible;
use std::ops::Range;
use std::time::Duration;

use axum::body::Body;
use axum::extract::FromRequestParts;
use axum::http::header::{ACCEPT_RANGES, CONTENT_LENGTH, CONTENT_RANGE, ETAG, IF_NONE_MATCH, IF_RANGE, RANGE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use http_range_header::parse_range_header;
use percent_encoding::percent_decode_str;

use super::endpoint::LimitedAction;
use super::entity_tag::Condition;
use super::problem::{Code, Problem};
use crate::app::App;
use crate::client_address::ClientAddress;
use crate::ports::storage::{Content, StorageError};
use crate::transfers::{Refused, Transfer, Transfers};

/// The `Retry-After` time if the budget for transfers is used up.
const RETRY_AFTER: Duration = Duration::from_secs(5);

impl From<Refused> for Problem {
    fn from(_: Refused) -> Self {
        let message = "this node is transferring too many files: try again after the time in `Retry-After`";
        Self { retry_after: Some(RETRY_AFTER), ..Self::new(Code::NodeFull, message) }
    }
}

/// The key from a signed link; `None` if the request uses a token instead.
pub(crate) fn key_of_link(parts: &Parts) -> Option<String> {
    let pairs = parts.uri.query().unwrap_or_default().split('&');
    let key = pairs.filter_map(|pair| pair.strip_prefix("key=")).find(|key| !key.is_empty());
    key.map(|key| percent_decode_str(key).decode_utf8_lossy().into_owned())
}

/// Extracts the range and the conditions of a request for stored content.
pub(crate) struct ContentRequest {
    method: Method,
    headers: HeaderMap,
    transfers: Transfers,
    /// `None` for a slide, which is never refused. All its readers share one image in memory.
    client: Option<ClientAddress>,
    extra_memory: u64,
}

impl FromRequestParts<App> for ContentRequest {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Infallible> {
        let client = ClientAddress::from_request_parts(parts, app).await?;
        let is_slide = parts.extensions.get::<LimitedAction>() == Some(&LimitedAction::Slide);
        Ok(Self {
            method: parts.method.clone(),
            headers: parts.headers.clone(),
            transfers: app.settings.transfers.clone(),
            client: (!is_slide).then_some(client),
            extra_memory: 0,
        })
    }
}

impl ContentRequest {
    /// For content whose download takes so many bytes more than that of one object.
    pub(crate) fn with_memory(self, extra_memory: u64) -> Self {
        Self { extra_memory, ..self }
    }

    /// Returns the content or the requested range. `tag` is its entity tag, and `read` reads a range, usually
    /// from `App::downloads`.
    ///
    /// A range beyond the end is an error. The response has no body if the client's cached copy is current.
    pub(crate) async fn respond<F>(
        &self,
        tag: &str,
        size: u64,
        read: impl FnOnce(Range<u64>) -> F,
    ) -> Result<Response, Problem>
    where
        F: Future<Output = Result<Content, StorageError>>,
    {
        let mut response = if Condition::read(&self.headers, &IF_NONE_MATCH).is_some_and(|known| known.includes(tag)) {
            StatusCode::NOT_MODIFIED.into_response()
        } else {
            let Ok(range) = self.wanted_range(tag, size) else { return Ok(unsatisfiable(size)) };
            let part = range.clone().unwrap_or(0..size);
            let length = part.end - part.start;
            let body = if self.method == Method::HEAD {
                Body::empty()
            } else if let Some(client) = &self.client {
                let lease =
                    self.transfers.admit(client, Transfer::Download { length, extra_memory: self.extra_memory })?;
                Body::from_stream(lease.for_stream(read(part.clone()).await?))
            } else {
                Body::from_stream(read(part.clone()).await?)
            };
            let mut response = body.into_response();
            response.headers_mut().insert(CONTENT_LENGTH, length.into());
            if range.is_some() {
                let text = format!("bytes {}-{}/{size}", part.start, part.end - 1);
                response.headers_mut().insert(CONTENT_RANGE, HeaderValue::from_str(&text).expect("digits"));
                *response.status_mut() = StatusCode::PARTIAL_CONTENT;
            }
            response
        };
        let headers = response.headers_mut();
        headers.insert(ACCEPT_RANGES, HeaderValue::from_static("bytes"));
        headers.extend(HeaderValue::from_str(&format!("\"{tag}\"")).ok().map(|tag| (ETAG, tag)));
        Ok(response)
    }

    /// The requested range; `None` for the whole content. An error if the range can't be satisfied.
    fn wanted_range(&self, tag: &str, size: u64) -> Result<Option<Range<u64>>, ()> {
        let is_current = Condition::read(&self.headers, &IF_RANGE).is_none_or(|known| known.includes(tag));
        let wanted = self.headers.get(RANGE).filter(|_| is_current).and_then(|value| value.to_str().ok());
        // An invalid header is ignored (RFC 9110 §14.2), and a request for several ranges may be answered with the
        // whole content.
        let is_one = wanted.is_some_and(|text| !text.contains(','));
        let Some(wanted) = wanted.and_then(|text| parse_range_header(text.trim()).ok()) else { return Ok(None) };
        match wanted.validate(size) {
            Ok(ranges) => match &ranges[..] {
                [range] => Ok(Some(*range.start()..range.end() + 1)),
                _ => Ok(None),
            },
            Err(_) if is_one => Err(()),
            Err(_) => Ok(None),
        }
    }
}

fn unsatisfiable(size: u64) -> Response {
    let message = format!("the file has {size} bytes: send a `Range` within that size");
    let problem = Problem::of_field(Code::RangeNotSatisfiable, "Range", "out_of_range", message);
    let mut response = problem.into_response();
    response.headers_mut().insert(CONTENT_RANGE, HeaderValue::from_str(&format!("bytes */{size}")).expect("digits"));
    response
}
