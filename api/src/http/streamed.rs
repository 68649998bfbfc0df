//! Streams responses whose size grows with the data of a meeting, so that they are never completely in memory. The next
//! chunk is written in the background when the client has received the previous one.
//!
//! Each queue writes one chunk per meeting at a time, and a client that stops reading holds no thread. So a request can
//! delay others by at most one chunk. All chunks of a response are from the same revision.

use std::io;
use std::iter::once;
use std::marker::PhantomData;
use std::sync::Arc;

use axum::body::{Body, Bytes, HttpBody};
use axum::http::HeaderValue;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use futures_util::stream::{self, try_unfold};
use futures_util::{StreamExt, TryStreamExt};
use plenary_directory::model::{FileContent, MeetingId};
use serde::Serialize;
use serde_json::json;

use super::problem::Problem;
use super::response::{ApiResponse, Paged, Streamed};
use super::revision::REVISION;
use crate::app::App;
use crate::limits::background::{Background, Interrupted};
use crate::ports::storage::{Content, Storage};
use crate::transfers::Transfer;

/// A chunk is complete once it reaches this many bytes. Parts are never split.
const CHUNK_BYTES: usize = 64 * 1024;

/// A part of a response.
pub(crate) enum Part {
    Text(Vec<u8>),
    /// The content of a file, in Base64.
    Base64(FileContent),
}

impl From<Vec<u8>> for Part {
    fn from(text: Vec<u8>) -> Self {
        Self::Text(text)
    }
}

impl From<String> for Part {
    fn from(text: String) -> Self {
        Self::Text(text.into_bytes())
    }
}

/// The parts of a response, which are written lazily. The iterator owns the state and looks up each record by its key.
pub(crate) type Parts = Box<dyn Iterator<Item = Part> + Send>;

pub(crate) fn parts(parts: impl Iterator<Item: Into<Part>> + Send + 'static) -> Parts {
    Box::new(parts.map(Into::into))
}

/// The serialised JSON of a `T`, as a sequence of parts.
pub(crate) struct JsonParts<T>(Parts, PhantomData<fn() -> T>);

/// Streams a JSON object whose last field is a long list. `object` builds it with an empty list, and `items` fills it.
pub(crate) fn json_list<T: Serialize, I: Serialize>(
    object: impl FnOnce(Vec<I>) -> T,
    items: impl Iterator<Item = I> + Send + 'static,
) -> JsonParts<T> {
    fill_list(&object(Vec::new()), items)
}

/// Like [`json_list`], with the keys of each item sorted. Exports use it, so that their bytes do not depend on the order of
/// the fields in a view.
pub(crate) fn sorted_json_list<T: Serialize, I: Serialize>(
    object: impl FnOnce(Vec<I>) -> T,
    items: impl Iterator<Item = I> + Send + 'static,
) -> JsonParts<T> {
    fill_list(&object(Vec::new()), items.map(|item| json!(item)))
}

fn fill_list<T: Serialize>(object: &T, items: impl Iterator<Item: Serialize> + Send + 'static) -> JsonParts<T> {
    let mut start = serde_json::to_vec(object).expect("responses are plain data");
    assert!(start.ends_with(b"[]}"), "the list is the last field");
    let end = start.split_off(start.len() - 2);
    let items = items.enumerate().map(|(index, item)| {
        let mut text = if index == 0 { Vec::new() } else { vec![b','] };
        serde_json::to_writer(&mut text, &item).expect("responses are plain data");
        text
    });
    JsonParts(parts(once(start).chain(items).chain([end])), PhantomData)
}

impl<T> JsonParts<T> {
    /// Makes this the `data` of a response.
    pub(crate) fn success(self) -> JsonParts<ApiResponse<T>> {
        JsonParts(envelope(self.0, ",\"success\":true}".to_owned()), PhantomData)
    }

    /// Makes this the `data` of one page. `next` is `None` on the last page.
    pub(crate) fn page(self, next: Option<impl ToString>) -> JsonParts<Paged<T>> {
        let next = json!(next.map(|next| next.to_string()));
        JsonParts(envelope(self.0, format!(",\"next_cursor\":{next},\"success\":true}}")), PhantomData)
    }

    pub(crate) fn into_parts(self) -> Parts {
        self.0
    }
}

/// Streams a list that the participants of a meeting are waiting for. `prepare` also runs in the background.
pub(crate) async fn json<R>(
    app: &App,
    meeting: MeetingId,
    revision: u64,
    prepare: impl FnOnce() -> JsonParts<R> + Send + 'static,
) -> Result<Streamed<R>, Interrupted> {
    Ok(json_response(revision, body(app, app.background.clone(), meeting, Box::new(|| prepare().0)).await?))
}

/// Like [`json()`], but for a search or another slow request. It uses the export queue, so that it does not delay
/// lists.
pub(crate) async fn slow_json<R>(
    app: &App,
    meeting: MeetingId,
    revision: u64,
    prepare: impl FnOnce() -> JsonParts<R> + Send + 'static,
) -> Result<Streamed<R>, Interrupted> {
    Ok(json_response(revision, body(app, app.exports.clone(), meeting, Box::new(|| prepare().0)).await?))
}

fn envelope(data: Parts, end: String) -> Parts {
    parts(once(Part::from("{\"data\":".to_owned())).chain(data).chain([Part::from(end)]))
}

pub(crate) fn json_response<R>(revision: u64, body: Body) -> Streamed<R> {
    let headers = [(CONTENT_TYPE, HeaderValue::from_static("application/json")), (REVISION, revision.into())];
    Streamed::new((headers, body).into_response())
}

/// Streams the body of an export. Exports have their own queue, so that they don't delay lists.
pub(crate) async fn export(
    app: &App,
    meeting: MeetingId,
    prepare: impl FnOnce() -> Parts + Send + 'static,
) -> Result<Body, Problem> {
    let body = body(app, app.exports.clone(), meeting, Box::new(prepare)).await?;
    // A single chunk costs no more than any other response.
    if body.size_hint().exact().is_some() {
        return Ok(body);
    }
    let lease = app.settings.transfers.admit(&meeting, Transfer::Export)?;
    Ok(Body::from_stream(lease.for_stream(body.into_data_stream())))
}

async fn body(
    app: &App,
    queue: Background,
    meeting: MeetingId,
    prepare: Box<dyn FnOnce() -> Parts + Send>,
) -> Result<Body, Interrupted> {
    let (first, rest) = queue.run_for(meeting.to_string(), move || next_chunk(prepare())).await?;
    if rest.is_none() {
        return Ok(first.text.into());
    }
    let later = try_unfold(rest, move |rest: Option<Parts>| {
        let queue = queue.clone();
        async move {
            let Some(rest) = rest else { return Ok(None) };
            queue.run_for(meeting.to_string(), move || Some(next_chunk(rest))).await.map_err(io::Error::other)
        }
    });
    let storage = Arc::clone(&app.downloads);
    let content = stream::iter([Ok(first)]).chain(later).map_ok(move |Chunk { text, file }| {
        let file = file.map(|file| encoded(Arc::clone(&storage), file));
        stream::iter([Ok(Bytes::from(text))]).chain(stream::iter(file).flatten())
    });
    Ok(Body::from_stream(content.try_flatten()))
}

/// A chunk of a response: text, optionally followed by the content of a file.
struct Chunk {
    text: Vec<u8>,
    file: Option<FileContent>,
}

/// Writes a chunk. Also returns the remaining parts, unless it was the last one.
fn next_chunk(mut parts: Parts) -> (Chunk, Option<Parts>) {
    let mut chunk = Chunk { text: Vec::new(), file: None };
    while chunk.text.len() < CHUNK_BYTES && chunk.file.is_none() {
        match parts.next() {
            Some(Part::Text(text)) => chunk.text.extend(text),
            Some(Part::Base64(file)) => chunk.file = Some(file),
            None => return (chunk, None),
        }
    }
    (chunk, Some(parts))
}

/// The content of a file in Base64. An unreadable one is left empty, since the rest of the response is still useful.
fn encoded(storage: Arc<dyn Storage>, file: FileContent) -> Content {
    let range = file.range();
    let opened = async move { storage.read(file.object, range).await.unwrap_or_else(|_| stream::empty().boxed()) };
    let content = stream::once(opened).flatten().fuse().boxed();
    let next = |(mut content, mut rest): (Content, Vec<u8>)| async move {
        let length = if let Some(part) = content.try_next().await? {
            rest.extend_from_slice(&part);
            // Base64 encodes groups of three bytes, so carry the remainder over to the next part.
            rest.len() / 3 * 3
        } else if rest.is_empty() {
            return Ok(None);
        } else {
            rest.len()
        };
        let text = BASE64_STANDARD.encode(&rest[..length]);
        rest.drain(..length);
        Ok(Some((Bytes::from(text), (content, rest))))
    };
    try_unfold((content, Vec::new()), next).boxed()
}
