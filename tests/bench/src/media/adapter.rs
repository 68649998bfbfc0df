//! Lets [`plenary_participant`] use other servers: implements the parts of Plenary's REST API and signalling that it
//! needs, so that the same participants generate the load for every server.
//!
//! ```text
//! participants ── REST, WebSocket ──► adapter ── offer, leave ──► Backend: the signalling of the server
//!    └──────────── UDP: ICE, DTLS, SRTP ─────────────────────────► the server
//! ```
//!
//! To add another server, implement [`Backend`] for it and add a [`super::server::Kind`].

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Context, Result};
use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use axum::extract::{Path, State};
use axum::routing::{any, post};
use axum::{Json, Router};
use plenary_protocol::{
    ErrorCode, Joined, MeetingInfo, PoolSize, ProtocolError, Reply, ReplyFrame, Request, RequestFrame, VERSION,
};
use serde_json::{Value, json};
use tokio::net::TcpListener;

/// The offer of a client: m-lines in `slots` are recvonly, the others sendonly.
#[derive(Debug)]
pub(super) struct Offer {
    /// The client's id, which is unique while the server runs.
    pub(super) client: u64,
    pub(super) meeting: String,
    /// The session description (RFC 8866), which contains the only ICE candidate.
    pub(super) sdp: String,
    /// The mids of the m-lines that receive other participants.
    pub(super) slots: Vec<String>,
}

/// Signalling for a server under test. Everyone in a meeting receives everyone else; the first slot of each kind
/// carries the first publisher.
pub(super) trait Backend: Clone + Send + Sync + 'static {
    /// Answers an offer; the answer contains all candidates.
    fn offer(&self, offer: Offer) -> impl Future<Output = Result<String>> + Send;

    /// Tells the server that a client has left.
    fn leave(&self, client: u64) -> impl Future<Output = Result<()>> + Send;
}

/// The state that the handlers share.
#[derive(Clone)]
struct Adapter<B> {
    backend: B,
    next: Arc<AtomicU64>,
}

impl<B> Adapter<B> {
    fn next_id(&self) -> u64 {
        self.next.fetch_add(1, Ordering::Relaxed)
    }
}

/// Serves clients as long as it is polled.
#[expect(clippy::disallowed_methods, reason = "a test's own server")]
pub(super) async fn serve<B: Backend>(listener: TcpListener, backend: B) -> Result<()> {
    // Starts at 1 because Janus has no room 0.
    let adapter = Adapter { backend, next: Arc::new(AtomicU64::new(1)) };
    let routes = Router::new()
        .route("/api/auth/guest", post(|| async { Json(json!({"data": {"token": "anyone"}})) }))
        .route("/api/meeting", post(create_meeting::<B>))
        .route("/api/meeting/{id}/join", post(join::<B>))
        .route("/api/meeting/{id}/{verb}", any(empty_response))
        .route("/api/meeting/{id}", any(empty_response))
        .route("/ws", any(upgrade::<B>));
    axum::serve(listener, routes.with_state(adapter)).await.context("serving")
}

async fn create_meeting<B: Backend>(State(adapter): State<Adapter<B>>) -> Json<Value> {
    Json(json!({"data": {"id": adapter.next_id().to_string()}}))
}

async fn join<B: Backend>(State(adapter): State<Adapter<B>>, Path(_): Path<String>) -> Json<Value> {
    Json(json!({"data": {"access_token": "anyone", "participant_id": adapter.next_id().to_string()}}))
}

/// Answers requests to start, end or delete a meeting, which have no effect here.
async fn empty_response() -> Json<Value> {
    Json(json!({"data": {}}))
}

async fn upgrade<B: Backend>(State(adapter): State<Adapter<B>>, socket: WebSocketUpgrade) -> axum::response::Response {
    socket.on_upgrade(move |socket| async move {
        let client = adapter.next_id();
        if let Err(error) = handle_messages(&adapter.backend, client, socket).await {
            tracing::debug!(%error, "signalling ended");
        }
        if let Err(error) = adapter.backend.leave(client).await {
            tracing::debug!(%error, "could not tell the server that a client left");
        }
    })
}

async fn handle_messages(backend: &impl Backend, client: u64, mut socket: WebSocket) -> Result<()> {
    let mut meeting = String::new();
    while let Some(message) = socket.recv().await {
        let Message::Text(text) = message? else { continue };
        let RequestFrame { id, request, .. } = serde_json::from_str(&text)?;
        #[expect(clippy::wildcard_enum_match_arm, reason = "all other requests are only acknowledged")]
        let reply = match request {
            Request::Join { meeting: joined, .. } => {
                meeting = joined;
                Reply::Joined(Box::new(joined_reply(client, &meeting)))
            }
            Request::Offer { sdp, slots, .. } => {
                match backend.offer(Offer { client, meeting: meeting.clone(), sdp, slots }).await {
                    Ok(sdp) => Reply::Answer { sdp },
                    Err(error) => Reply::Error(ProtocolError {
                        code: ErrorCode::Internal,
                        message: format!("{error:#}"),
                        errors: Vec::new(),
                        retry_after_ms: None,
                        to: None,
                    }),
                }
            }
            Request::Prepare { .. } => Reply::Prepared { other_zones: Vec::new(), to: None },
            Request::StandBy { .. } => Reply::StandingBy { node: 1, entry: None },
            _ => Reply::Ok,
        };
        let frame = ReplyFrame { v: VERSION, re: id, reply };
        socket.send(Message::Text(serde_json::to_string(&frame)?.into())).await?;
    }
    Ok(())
}

fn joined_reply(client: u64, meeting: &str) -> Joined {
    Joined {
        participant: client.to_string(),
        session: client.to_string(),
        node: 1,
        meeting: MeetingInfo { id: meeting.to_owned(), name: meeting.to_owned(), e2ee: false },
        roster: Vec::new(),
        total: None,
        revision: 1,
        ice_servers: Vec::new(),
        pool: PoolSize { audio: 0, video: 0 },
        resume: None,
        time: None,
        max_video_height: None,
        alternatives: false,
    }
}
