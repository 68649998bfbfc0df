//! The requests of Engine.IO, the transport below Socket.IO: long polls, and WebSockets.
//!
//! ```text
//! GET  ?transport=polling                opens a session; the response has its id, `sid`
//! GET  ?transport=polling&sid=SID.NODE   waits for packets
//! POST ?transport=polling&sid=SID.NODE   sends packets
//! GET  ?transport=websocket[&sid=…]      continues the session on a WebSocket, or opens one there
//! ```
//!
//! Nodes also send each other `DELETE ?transport=polling&sid=SID`. It ends a long poll, but not the session: the client polls again.

use std::collections::HashMap;
use std::convert::Infallible;
use std::future::pending;
use std::pin::pin;
use std::sync::{Arc, OnceLock};

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::header::{
    AUTHORIZATION, CONNECTION, CONTENT_LENGTH, CONTENT_TYPE, SEC_WEBSOCKET_ACCEPT, SEC_WEBSOCKET_KEY, UPGRADE,
};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use plenary_directory::model::{MeetingId, NodeId, SessionId};
use plenary_protocol::MAX_FRAME_BYTES;
use serde_json::Value;
use tokio::sync::{Notify, watch};
use tokio::time::{sleep_until, timeout};
use tokio_util::sync::CancellationToken;
use tower::{Service, ServiceExt};
use uuid::Uuid;

use super::backlog::{Backlog, SEPARATOR};
use super::intake::{Excess, Intake, OVER_LIMIT_TIMEOUT, now};
use super::stream::GuardedStream;
use super::{CONNECT_TIMEOUT, SocketIo};
use crate::balance::load::LoadReport;
use crate::client_address::ClientAddress;
use crate::http::problem::Problem;
use crate::input;
use crate::limits::concurrency::Full;
use crate::limits::connections::ConnectionPermits;
use crate::signalling::{Pace, refusal};
use crate::transports::forward::{forward, forward_join};

/// The maximum length of the response that opens a session.
const MAX_OPEN_BYTES: usize = 4096;

/// The packet with which a client closes its session.
const CLOSE: &str = "1";

/// An invalid packet. It makes the engine close the session without treating that as the client leaving.
const INVALID: &str = "?";

/// The response to a long poll when there are no packets.
const NOOP: &str = "6";

/// The error that makes a client reconnect, regardless of which request it made.
const UNKNOWN_SESSION: &str = r#"{"code":1,"message":"Session ID unknown"}"#;

/// A client's connection, which can switch between transports.
#[derive(Debug)]
pub(super) struct Transport {
    pub(super) address: ClientAddress,
    /// The token from the first request's `Authorization` header. Clients omit the header from later requests.
    pub(super) token: Option<String>,
    /// The connection permits. A signalling session takes them over for as long as it lasts.
    pub(super) permits: Mutex<Option<ConnectionPermits>>,
    /// Cancelled to close the connection so that the client reconnects.
    ended: CancellationToken,
    /// Notified to end a long poll, after which the client polls again.
    polls_again: Notify,
    /// The packets for the next long polls.
    backlog: Backlog,
    /// The limit that the client has exceeded, if any.
    excess: watch::Sender<Option<Excess>>,
    /// Rate-limits the client's POST requests. The request in progress holds the lock.
    posts: tokio::sync::Mutex<Pace>,
    /// This connection's entry in `Sessions`. Set only if the client started with long polling.
    entry: OnceLock<Entry>,
}

impl Transport {
    /// Makes the client reconnect, possibly to another node.
    pub(super) fn end(&self) {
        self.ended.cancel();
    }

    /// Marks the client as having exceeded a limit. The client is notified before its session ends.
    pub(super) fn refuse(&self, excess: Excess) {
        self.excess.send_replace(Some(excess));
    }

    /// Completes when the client has sent too much.
    pub(super) async fn exceeded(&self) -> Excess {
        let mut excess = self.excess.subscribe();
        let found = excess.wait_for(Option::is_some).await.ok().and_then(|excess| *excess);
        match found {
            Some(excess) => excess,
            None => pending().await,
        }
    }
}

/// The connections that started with long polling, keyed by session id.
#[derive(Debug, Default)]
pub(super) struct Sessions(Mutex<HashMap<String, std::sync::Weak<Transport>>>);

/// An entry of [`Sessions`], which is removed when this value is dropped.
#[derive(Debug)]
struct Entry {
    sessions: Arc<Sessions>,
    id: String,
}

impl Sessions {
    fn add(self: &Arc<Self>, id: &str, transport: &Arc<Transport>) {
        self.0.lock().insert(id.to_owned(), Arc::downgrade(transport));
        // A session is opened only once, so this can't fail.
        let _ = transport.entry.set(Entry { sessions: Arc::clone(self), id: id.to_owned() });
    }

    fn find(&self, id: &str) -> Option<Arc<Transport>> {
        self.0.lock().get(id)?.upgrade()
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.sessions.0.lock().remove(&self.id);
    }
}

/// The query of a request.
#[derive(Debug, PartialEq, Eq)]
struct Query {
    /// The query for the engine, without the node id.
    text: String,
    session: Option<String>,
    /// The node that has the session.
    node: Option<NodeId>,
    is_websocket: bool,
}

impl Query {
    fn read(uri: &Uri) -> Self {
        let mut query = Self { text: String::new(), session: None, node: None, is_websocket: false };
        for part in uri.query().unwrap_or_default().split('&') {
            let mut part = part.to_owned();
            if let Some(id) = part.strip_prefix("sid=") {
                let (id, node) = id.rsplit_once('.').unwrap_or((id, ""));
                (query.session, query.node) = (Some(id.to_owned()), node.parse().ok().map(NodeId::new));
                part = format!("sid={id}");
            }
            query.is_websocket |= part == "transport=websocket";
            let separator = if query.text.is_empty() { "" } else { "&" };
            query.text.extend([separator, &part]);
        }
        query
    }

    /// The query of a long poll in the same session.
    fn for_polling(&self) -> Self {
        let text = self.text.replace("transport=websocket", "transport=polling");
        Self { text, session: self.session.clone(), node: self.node, is_websocket: false }
    }
}

/// The meeting in a handshake's query. The one in `auth` arrives only after the session has its node.
fn named_meeting(uri: &Uri) -> Option<MeetingId> {
    uri.query()?.split('&').find_map(|part| input::id(part.strip_prefix("meeting=")?))
}

impl SocketIo {
    /// Handles a client's request, or forwards it to the node that has the session.
    pub(super) async fn handle(&self, request: Request, address: ClientAddress) -> Result<Response, Problem> {
        let query = Query::read(request.uri());
        let (this, _) = self.app.media().node();
        let (head, body) = request.into_parts();
        if let Some(meeting) =
            named_meeting(&head.uri).filter(|_| query.session.is_none() && head.method == Method::GET)
        {
            let copy = Request::from_parts(head.clone(), Body::empty());
            if let Some((_, response)) = forward_join(&self.app, meeting, copy, address).await {
                return Ok(response);
            }
        }
        let request = Request::from_parts(head, body);
        let node = if query.session.is_some() { query.node } else { self.node_for_new() };
        let Some(node) = node.filter(|node| *node != this) else { return self.serve(request, address).await };
        let is_poll = query.session.is_some() && !query.is_websocket && request.method() == Method::GET;
        match self.app.services.peers.open(node).await {
            Ok(stream) => {
                let mut forwarded = pin!(forward(&self.app, stream, request, address));
                let answered = tokio::select! {
                    answered = &mut forwarded => answered,
                    () = self.app.shutdown.cancelled(), if is_poll => {
                        self.end_poll(node, &query).await;
                        forwarded.await
                    }
                };
                answered.or_else(|error| {
                    tracing::debug!(%node, %error, "a request could not be forwarded");
                    Ok(unknown_session())
                })
            }
            Err(error) => {
                tracing::debug!(%node, %error, "a request could not be forwarded");
                if query.session.is_none() { self.serve(request, address).await } else { Ok(unknown_session()) }
            }
        }
    }

    /// Ends a forwarded long poll that this node can no longer wait for. The client then reaches its session through
    /// another node.
    async fn end_poll(&self, node: NodeId, query: &Query) {
        if let Ok(stream) = self.app.services.peers.open(node).await {
            // Ignore errors: a node that does not answer this request will not answer the poll either.
            let _ = forward(&self.app, stream, new_request(Method::DELETE, query), ClientAddress(None)).await;
        }
    }

    /// The node that should take a new client if this one is draining, full or short of disk space.
    fn node_for_new(&self) -> Option<NodeId> {
        let (app, (this, _)) = (&self.app, self.app.media().node());
        let loads = &app.services.loads;
        let state = app.directory().read_local();
        let has_space = state.node(this).is_none_or(|node| node.disk.has_space());
        if !app.clients.is_draining() && !app.clients.is_closed() && !loads.is_full(this) && has_space {
            return None;
        }
        let has_room = |node| !loads.is_full(node);
        // Use a fresh session id, so that each client gets a different choice of node and the load is spread.
        let mut others = state.standbys(SessionId::from_uuid(Uuid::now_v7()), this, has_room);
        others.find(|node| node.supported_version() >= LoadReport::SINCE_VERSION).map(|node| node.id)
    }

    /// Handles a request of a client whose session is on this node, or is to be opened here.
    pub(crate) async fn serve(&self, request: Request, address: ClientAddress) -> Result<Response, Problem> {
        let query = Query::read(request.uri());
        if query.is_websocket {
            return self.upgrade(request, &query, address);
        }
        let is_read = request.method() == Method::GET;
        let Some(session) = &query.session else {
            return if is_read {
                self.open(&query, self.transport(request.headers(), address)?).await
            } else {
                Ok(bad_request())
            };
        };
        let Some(transport) = self.sessions.find(session) else { return Ok(unknown_session()) };
        if request.method() == Method::DELETE {
            transport.polls_again.notify_one();
            return Ok(NOOP.into_response());
        }
        let mut passed = new_request(request.method().clone(), &query);
        passed.headers_mut().extend(request.headers().get(CONTENT_TYPE).map(|kind| (CONTENT_TYPE, kind.clone())));
        if !is_read {
            return Ok(self.post(&transport, passed, request).await);
        }
        Ok(self.poll(&transport, passed, &query).await)
    }

    /// Waits for packets for a client.
    async fn poll(&self, transport: &Transport, passed: Request, query: &Query) -> Response {
        if let Some(packets) = transport.backlog.next() {
            return polled(packets);
        }
        let mut waiting = pin!(self.pass(passed));
        let response = tokio::select! {
            // Deliver queued packets before the session ends.
            biased;
            response = &mut waiting => response,
            // Abandoning the poll loses no packets: they stay in the engine's queue until a poll completes.
            () = transport.polls_again.notified() => return NOOP.into_response(),
            () = transport.ended.cancelled() => {
                self.close(query, CLOSE).await;
                waiting.await
            }
        };
        if !response.status().is_success() {
            return response;
        }
        // The body is already in memory.
        let packets = to_bytes(response.into_body(), usize::MAX).await.unwrap_or_default();
        polled(transport.backlog.limit(&packets))
    }

    /// Passes the packets of a POST request to the engine, subject to the client's limits.
    async fn post(&self, transport: &Transport, mut passed: Request, request: Request) -> Response {
        let length = request.headers().get(CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse().ok());
        if length.is_some_and(|length: usize| length > MAX_FRAME_BYTES) {
            transport.refuse(Excess::TooLong);
            return StatusCode::PAYLOAD_TOO_LARGE.into_response();
        }
        let mut pace = transport.posts.lock().await;
        if transport.excess.borrow().is_some() {
            return StatusCode::TOO_MANY_REQUESTS.into_response();
        }
        if let Some(at) = pace.resumes_at(now()) {
            sleep_until(at).await;
        }
        let Ok(packets) = to_bytes(request.into_body(), MAX_FRAME_BYTES).await else { return bad_request() };
        let now = now();
        pace.count(packets.split(|byte| *byte == SEPARATOR).count(), packets.len(), now);
        if pace.resumes_at(now).is_some_and(|at| at - now > OVER_LIMIT_TIMEOUT) {
            transport.refuse(Excess::TooMuch);
            return StatusCode::TOO_MANY_REQUESTS.into_response();
        }
        *passed.body_mut() = packets.into();
        self.pass(passed).await
    }

    /// Opens a session for a client that begins with long polls.
    async fn open(&self, query: &Query, transport: Arc<Transport>) -> Result<Response, Problem> {
        let mut request = new_request(Method::GET, query);
        request.extensions_mut().insert(Arc::clone(&transport));
        let (parts, body) = self.pass(request).await.into_parts();
        let bytes = to_bytes(body, MAX_OPEN_BYTES).await.unwrap_or_default();
        let opened = bytes.strip_prefix(b"0").and_then(|json| serde_json::from_slice::<Value>(json).ok());
        let Some(mut opened) = opened else {
            // The query is invalid, so pass on the engine's error.
            return Ok(Response::from_parts(parts, bytes.into()));
        };
        let session = opened["sid"].as_str().unwrap_or_default().to_owned();
        self.sessions.add(&session, &transport);
        opened["sid"] = format!("{session}.{}", self.app.media().node().0.number()).into();
        Ok(format!("0{opened}").into_response())
    }

    /// Connects the client over a WebSocket, either upgrading its existing session or opening a new one.
    fn upgrade(&self, mut request: Request, query: &Query, address: ClientAddress) -> Result<Response, Problem> {
        let Some(accepted) = request.headers().get(SEC_WEBSOCKET_KEY).and_then(accept) else {
            return Ok(bad_request());
        };
        let transport = match &query.session {
            Some(session) => match self.sessions.find(session) {
                Some(transport) => transport,
                None => return Ok(unknown_session()),
            },
            None => self.transport(request.headers(), address)?,
        };
        let upgraded = hyper::upgrade::on(&mut request);
        let (mut opened, _) = new_request(Method::GET, query).into_parts();
        opened.extensions.insert(Arc::clone(&transport));
        let opened = axum::http::Request::from_parts(opened, ());
        let (server, close) = (self.clone(), query.session.is_some().then(|| query.for_polling()));
        self.app.sessions.spawn(async move {
            let Ok(upgraded) = upgraded.await else { return };
            if timeout(CONNECT_TIMEOUT, transport.backlog.drain()).await.is_err() {
                // The backlog was not drained in time, so abandon the upgrade. The client continues with long polls.
                return;
            }
            // Once a session has used a WebSocket, it ends when that WebSocket closes.
            let intake = Intake::new(TokioIo::new(upgraded), Arc::clone(&transport));
            let stream = GuardedStream::ending(intake, &transport.ended);
            if let Err(error) = server.service.clone().call((stream, opened)).await {
                tracing::debug!(%error, "a WebSocket was refused");
            }
            if let Some(query) = close {
                transport.ended.cancelled().await;
                // Close the session, or the engine would wait forever for an incomplete upgrade. A live client will
                // reconnect.
                server.close(&query, INVALID).await;
            }
        });
        let headers = [
            (CONNECTION, HeaderValue::from_static("Upgrade")),
            (UPGRADE, HeaderValue::from_static("websocket")),
            (SEC_WEBSOCKET_ACCEPT, accepted),
        ];
        Ok((StatusCode::SWITCHING_PROTOCOLS, headers).into_response())
    }

    /// Acquires connection permits for a new client.
    fn transport(&self, headers: &HeaderMap, address: ClientAddress) -> Result<Arc<Transport>, Problem> {
        let permits = self.app.connections.take(address).map_err(|full: Full| {
            metrics::counter!("plenary_signal_refused_total").increment(1);
            refusal(full)
        })?;
        Ok(Arc::new(Transport {
            address,
            token: bearer_token(headers),
            permits: Mutex::new(Some(permits)),
            ended: CancellationToken::new(),
            polls_again: Notify::new(),
            backlog: Backlog::default(),
            excess: watch::Sender::new(None),
            posts: tokio::sync::Mutex::new(Pace::new(now())),
            entry: OnceLock::new(),
        }))
    }

    /// Closes a long-polling session by sending a packet on behalf of its client.
    async fn close(&self, query: &Query, packet: &'static str) {
        let mut request = new_request(Method::POST, query);
        *request.body_mut() = packet.into();
        // The session may have ended already.
        let _: Response = self.pass(request).await;
    }

    async fn pass(&self, request: Request) -> Response {
        let Ok::<_, Infallible>(response) = self.service.clone().oneshot(request).await;
        response.map(Body::new)
    }
}

/// Builds a request for the engine. It is kept minimal, because a session retains the request that opened it.
fn new_request(method: Method, Query { text, .. }: &Query) -> Request {
    let mut request = Request::default();
    *request.method_mut() = method;
    // The text came from a valid URI, so it parses.
    *request.uri_mut() = format!("{}?{text}", super::PATHS[1]).parse().unwrap_or_default();
    request
}

/// The bearer token in `Authorization`. Other schemes are ignored: they are meant for a proxy in front of the node.
fn bearer_token(headers: &HeaderMap) -> Option<String> {
    let words = headers.get(AUTHORIZATION)?.to_str().ok()?.split_whitespace();
    let mut words = words.skip_while(|word| word.eq_ignore_ascii_case("bearer"));
    words.next().filter(|_| words.next().is_none()).map(str::to_owned)
}

/// The value of `Sec-WebSocket-Accept` (RFC 6455 §4.2.2).
fn accept(key: &HeaderValue) -> Option<HeaderValue> {
    let proved = [key.as_bytes(), b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"].concat();
    HeaderValue::from_str(&BASE64_STANDARD.encode(digest(&SHA1_FOR_LEGACY_USE_ONLY, &proved))).ok()
}

/// The response to a long poll.
fn polled(packets: Vec<u8>) -> Response {
    ([(CONTENT_TYPE, "text/plain; charset=UTF-8")], packets).into_response()
}

fn unknown_session() -> Response {
    refused(UNKNOWN_SESSION)
}

fn bad_request() -> Response {
    refused(r#"{"code":3,"message":"Bad request"}"#)
}

fn refused(body: &'static str) -> Response {
    (StatusCode::BAD_REQUEST, [(CONTENT_TYPE, "application/json")], body).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_of_a_session_names_its_node() {
        let query = |text: &str| Query::read(&format!("/socket.io/?{text}").parse().expect("a URI"));
        let opening = query("EIO=4&transport=polling&t=abc");
        assert_eq!((opening.session, opening.node, opening.is_websocket), (None, None, false));
        let upgrade = query("EIO=4&transport=websocket&sid=x-_1.12");
        assert_eq!(upgrade.text, "EIO=4&transport=websocket&sid=x-_1");
        assert_eq!(upgrade.session.as_deref(), Some("x-_1"));
        assert_eq!((upgrade.node, upgrade.is_websocket), (Some(NodeId::new(12)), true));
        assert_eq!(upgrade.for_polling().text, "EIO=4&transport=polling&sid=x-_1");
        for broken in ["sid=", "sid=.", "sid=x", "sid=x.y", "sid=x.99999999999999999999"] {
            assert_eq!(query(broken).node, None, "{broken}");
        }
    }

    #[test]
    fn the_proof_is_that_of_the_specification() {
        // RFC 6455 §1.3
        let key = HeaderValue::from_static("dGhlIHNhbXBsZSBub25jZQ==");
        assert_eq!(accept(&key).expect("a value"), "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
    }
}
