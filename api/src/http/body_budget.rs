//! Limits the memory of all request bodies together. Anyone can send many, slowly, and parsed JSON can be fifty times
//! as large as its text while its request waits in a queue.
//!
//! A body counts only with the bytes that have arrived, so announcing a length takes nothing from others.

use std::io;
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::extract::Request;
use futures_util::StreamExt;
use serde_json::Value;

use super::envelope::RequestContext;
use super::problem::{Code, Problem};
use crate::app::App;
use crate::client_address::ClientAddress;

/// Smaller bodies don't count: they take about as much as their connection, and must get through a flood.
const FREE_BYTES: usize = 16 * 1024;

/// The memory of a chunk, of a JSON object and of one of its fields, without their content.
const CHUNK_BYTES: usize = 64;
const OBJECT_BYTES: usize = 540;
const FIELD_BYTES: usize = 100;

const RETRY_AFTER: Duration = Duration::from_secs(5);

/// Whether the request's body can be large enough to count.
pub(super) fn may_count(request: &Request) -> bool {
    request.body().size_hint().upper().is_none_or(|bytes| bytes > FREE_BYTES as u64)
}

/// Counts the body while it arrives. Reading it fails once the budget is used up.
pub(super) fn counting(app: App, context: RequestContext, request: Request) -> Request {
    let peer = request.extensions().get::<ClientAddress>().copied().unwrap_or_default();
    let (client, mut bytes) = (peer.behind(&app, request.headers()), 0);
    request.map(|body| {
        Body::from_stream(body.into_data_stream().map(move |chunk| {
            let chunk = chunk?;
            bytes += CHUNK_BYTES + chunk.len();
            let held = hold(&app, &context, || client, bytes);
            held.map(|()| chunk).map_err(|_| axum::Error::new(io::Error::from(io::ErrorKind::OutOfMemory)))
        }))
    })
}

/// Lets a request occupy this many bytes in all, until its response begins.
pub(super) fn hold(
    app: &App,
    context: &RequestContext,
    client: impl FnOnce() -> ClientAddress,
    bytes: usize,
) -> Result<(), Problem> {
    let take = || {
        let (who, bytes) = (client().to_string(), bytes.try_into().unwrap_or(u32::MAX));
        app.bodies.take_many(who.clone(), bytes).or_else(|_| app.spare_bodies.take_many(who, bytes))
    };
    if bytes <= FREE_BYTES || context.replace_body_permit(take) { Ok(()) } else { Err(exhausted()) }
}

pub(super) fn exhausted() -> Problem {
    let message = "this node is handling too many large requests: try again after the time in `Retry-After`";
    Problem { retry_after: Some(RETRY_AFTER), ..Problem::new(Code::NodeFull, message) }
}

/// An estimate of a value's memory on the heap.
pub(super) fn memory_of(value: &Value) -> usize {
    match value {
        Value::Null | Value::Bool(_) | Value::Number(_) => 0,
        Value::String(text) => text.len(),
        Value::Array(items) => items.iter().map(|item| size_of::<Value>() + memory_of(item)).sum(),
        Value::Object(fields) => {
            fields.iter().fold(OBJECT_BYTES, |sum, (name, value)| sum + FIELD_BYTES + name.len() + memory_of(value))
        }
    }
}
