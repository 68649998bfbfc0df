//! A bucket on loopback that can have an outage. It has only the S3 requests that nodes send.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use anyhow::Result;
use axum::Router;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::{HeaderMap, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

/// Serves until it is dropped.
#[derive(Debug)]
pub struct Bucket {
    address: SocketAddr,
    contents: Arc<Mutex<Contents>>,
    _server: JoinSet<std::io::Result<()>>,
}

#[derive(Debug, Default)]
struct Contents {
    objects: BTreeMap<String, Bytes>,
    /// The parts of running multipart uploads, by path and number.
    parts: BTreeMap<String, BTreeMap<u32, Bytes>>,
    is_down: bool,
}

impl Bucket {
    /// # Errors
    /// When no port is free.
    pub async fn start() -> Result<Self> {
        let (listener, contents) = (TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?, Arc::default());
        let (address, mut server) = (listener.local_addr()?, JoinSet::new());
        let router = Router::new().fallback(respond).layer(DefaultBodyLimit::disable());
        server.spawn(axum::serve(listener, router.with_state(Arc::clone(&contents))).into_future());
        Ok(Self { address, contents, _server: server })
    }

    /// The section of a node's configuration that uses this bucket.
    #[must_use]
    pub fn settings(&self) -> &'static str {
        let endpoint = format!("http://{}", self.address);
        format!(
            "[storage.bucket]\nname = \"files\"\nendpoint = {endpoint:?}\naccess_key = \"key\"\nsecret = \"secret\"\n"
        )
        .leak()
    }

    /// While it is down, it responds to all requests with 503.
    pub fn set_down(&self, is_down: bool) {
        self.contents.lock().is_down = is_down;
    }

    /// The number of objects, and their size in bytes.
    #[must_use]
    pub fn usage(&self) -> (u64, u64) {
        let objects = &self.contents.lock().objects;
        (objects.len() as u64, objects.values().map(|content| content.len() as u64).sum())
    }
}

async fn respond(
    State(contents): State<Arc<Mutex<Contents>>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let (mut contents, tag) = (contents.lock(), [(header::ETAG, "\"1\"")]);
    if contents.is_down {
        return StatusCode::SERVICE_UNAVAILABLE.into_response();
    }
    let query: BTreeMap<&str, &str> = uri.query().unwrap_or_default().split('&').map(parameter).collect();
    if query.contains_key("uploads") || query.contains_key("uploadId") {
        return (tag, contents.upload(&method, uri.path(), &query, &body)).into_response();
    }
    if method == Method::PUT {
        // The copy frees the connection's buffer, which is much larger than most objects.
        contents.objects.insert(uri.path().to_owned(), Bytes::copy_from_slice(&body));
        return tag.into_response();
    }
    if method == Method::DELETE {
        contents.objects.remove(uri.path());
        return StatusCode::NO_CONTENT.into_response();
    }
    if query.contains_key("list-type") {
        return "<ListBucketResult></ListBucketResult>".into_response();
    }
    let Some(content) = contents.objects.get(uri.path()) else { return StatusCode::NOT_FOUND.into_response() };
    let Some((first, last)) = range(&headers) else { return (tag, content.clone()).into_response() };
    let last = last.min(content.len() - 1);
    let range = [(header::CONTENT_RANGE, format!("bytes {first}-{last}/{}", content.len()))];
    (StatusCode::PARTIAL_CONTENT, tag, range, content.slice(first..=last)).into_response()
}

impl Contents {
    /// Begins, continues, completes or aborts a multipart upload, and returns the body of the response.
    fn upload(&mut self, method: &Method, path: &str, query: &BTreeMap<&str, &str>, body: &[u8]) -> &'static str {
        if let Some(number) = query.get("partNumber").and_then(|number| number.parse().ok()) {
            self.parts.entry(path.to_owned()).or_default().insert(number, Bytes::copy_from_slice(body));
            return "";
        }
        let parts = self.parts.remove(path).unwrap_or_default();
        if query.contains_key("uploads") {
            return "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>";
        }
        if method == Method::POST {
            self.objects.insert(path.to_owned(), parts.into_values().collect::<Vec<_>>().concat().into());
        }
        "<CompleteMultipartUploadResult><ETag>1</ETag></CompleteMultipartUploadResult>"
    }
}

fn parameter(text: &str) -> (&str, &str) {
    text.split_once('=').unwrap_or((text, ""))
}

fn range(headers: &HeaderMap) -> Option<(usize, usize)> {
    let (first, last) = headers.get(header::RANGE)?.to_str().ok()?.strip_prefix("bytes=")?.split_once('-')?;
    Some((first.parse().ok()?, last.parse().ok()?))
}
