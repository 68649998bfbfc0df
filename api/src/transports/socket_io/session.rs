//! The signalling session of a Socket.IO client that is in a meeting or joining one.

use std::collections::BTreeMap;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::ws::Message;
use plenary_directory::model::MeetingId;
use serde_json::Value;
use tokio::sync::mpsc::{self, OwnedPermit};
use tokio::time::timeout;

use super::engine::Transport;
use super::events::{refusal, request_of};
use super::gate::{Auth, Gate};
use super::people::People;
use super::sender::{Acknowledgement, Gone};
use crate::input;
use crate::signalling::{Incoming, InternalClient, connection_lost};

/// A client reconnects 0.5 to 1.5 s after losing its connection. If it rejoins within this time, other participants
/// notice nothing.
const RETURN_TIME: Duration = Duration::from_secs(3);

/// The id of the `join` request that starts a session.
pub(super) const JOIN: u64 = 1;

pub(super) struct Session {
    requests: mpsc::Sender<Incoming>,
    frames: mpsc::Receiver<Message>,
    last_id: u64,
    /// The pending acknowledgements, by request id.
    pub(super) replies: BTreeMap<u64, Acknowledgement>,
    pub(super) people: People,
    /// The credentials for a regular join, used if the client can't continue its last session.
    pub(super) fallback: Option<Auth>,
    pub(super) meeting: Option<MeetingId>,
    /// The client has to wait for a host or for the start of the meeting.
    pub(super) waits: bool,
    /// The client was told why the session ends.
    pub(super) is_told: bool,
}

impl Session {
    /// Opens a session. The reply to its first request tells whether the client has joined. On failure, returns the
    /// error acknowledgement.
    pub(super) async fn open(gate: Gate, transport: Arc<Transport>, entry: Auth) -> Result<Self, Value> {
        let (join, fallback) = gate.join_request(entry, transport.address).await?;
        let permits = transport.permits.lock().take();
        let permits = match permits {
            Some(permits) => permits,
            None => gate.acquire_permits(transport.address)?,
        };
        let Gate { app, rest } = gate;
        let (requests, frames) = InternalClient::connect_fully(&app, transport.address, permits, rest);
        let meeting = join["meeting"].as_str().and_then(input::id);
        // This can't fail, because the queue is still empty.
        let _ = requests.try_send(Ok(numbered(JOIN, join)));
        let (replies, people) = (BTreeMap::new(), People::default());
        Ok(Self { requests, frames, last_id: JOIN, replies, people, fallback, meeting, waits: false, is_told: false })
    }

    /// The queue for requests to the session.
    pub(super) fn requests(&self) -> mpsc::Sender<Incoming> {
        self.requests.clone()
    }

    /// Sends the request for an event.
    pub(super) async fn send(
        &mut self,
        permit: OwnedPermit<Incoming>,
        event: &str,
        arguments: Vec<Value>,
        acknowledgement: Acknowledgement,
    ) -> Result<(), Gone> {
        let request = match request_of(event, arguments, &self.people) {
            Ok(request) => request,
            Err(refused) => return acknowledgement.send(&refused).await,
        };
        self.last_id += 1;
        self.replies.insert(self.last_id, acknowledgement);
        permit.send(Ok(numbered(self.last_id, request)));
        Ok(())
    }

    /// Answers a ping from the session. If the queue is full, the client's other messages keep the session alive.
    pub(super) fn pong(&self, payload: Bytes) {
        let _ = self.requests.try_send(Ok(Message::Pong(payload)));
    }

    /// Ends the session. The participant leaves unless they have another session. Acknowledges all unanswered events.
    pub(super) async fn end(mut self) -> Result<(), Gone> {
        let replies = std::mem::take(&mut self.replies);
        drop(self);
        for acknowledgement in replies.into_values() {
            acknowledgement.send(&refusal("NOT_JOINED", "you are not in the meeting")).await?;
        }
        Ok(())
    }

    /// Ends the session of a disconnected client that may return. If `moves` is set, the client is expected on another
    /// node.
    pub(super) async fn lose(self, moves: bool) {
        let Self { requests, mut frames, .. } = self;
        let ended = async { while frames.recv().await.is_some() {} };
        if !moves && timeout(RETURN_TIME, ended).await.is_ok() {
            return;
        }
        // An error means that the session has ended.
        let _ = requests.send(Err(connection_lost())).await;
    }
}

/// Waits for the session's next frame. Never completes if there is no session.
pub(super) async fn read(session: &mut Option<Session>) -> Option<Message> {
    match session {
        Some(session) => session.frames.recv().await,
        None => pending().await,
    }
}

/// The frame of a request.
fn numbered(id: u64, mut request: Value) -> Message {
    (request["v"], request["id"]) = (plenary_protocol::VERSION.into(), id.into());
    Message::Text(request.to_string().into())
}
