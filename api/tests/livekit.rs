//! LiveKit's protocol: who gets in, and what each grant allows. The real SDKs run in `tests/browser`.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod admission;
mod connection;
mod egress;
mod events;
pub(crate) mod grants;
mod history;
mod moves;
mod phones;
mod pion;
mod placement;
mod rooms;
mod rpc;
mod sizes;
mod tracks;

use std::io::Write;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE;
use flate2::write::GzEncoder;
use futures_util::{SinkExt, StreamExt};
use jsonwebtoken::{EncodingKey, Header};
use livekit_protocol::signal_request::Message as Request;
use livekit_protocol::signal_response::Message as Response;
use livekit_protocol::wrapped_join_request::Compression;
use livekit_protocol::{JoinResponse, SignalRequest, SignalResponse, WrappedJoinRequest};
use plenary_directory::clock::Clock;
use prost::Message as _;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio_tungstenite::tungstenite::{Error, Message};
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

use crate::support::Answer;
use crate::support::socket::{DEADLINE, LiveServer};

/// An application of a tenant, with its key.
pub(crate) struct Application<'s> {
    server: &'s LiveServer,
    admin: String,
    id: String,
    secret: String,
}

impl<'s> Application<'s> {
    pub(crate) async fn of(server: &'s LiveServer, tenant: &str) -> Self {
        Self::with(server, tenant, &json!({"name": "App"})).await
    }

    async fn with(server: &'s LiveServer, tenant: &str, key: &Value) -> Self {
        let admin = server.world.token_with("root", tenant, Some("admin"));
        let key = server.world.ask("POST", "/api/livekit/keys", Some(&admin), Some(key)).await.json();
        let [id, secret] = ["id", "secret"].map(|name| key["data"][name].as_str().unwrap().to_owned());
        Self { server, admin, id, secret }
    }

    /// Signs claims. `iss` and `exp` have defaults.
    pub(crate) fn sign(&self, claims: &Value) -> String {
        let mut all = json!({"iss": self.id, "exp": now() + 600});
        all.as_object_mut().unwrap().extend(claims.as_object().unwrap().clone());
        jsonwebtoken::encode(&Header::default(), &all, &EncodingKey::from_secret(self.secret.as_bytes()).unwrap())
            .unwrap()
    }

    /// A token for joining a room, with further grants.
    fn token(&self, identity: &str, room: &str, grants: &Value) -> String {
        let mut video = json!({"room": room, "roomJoin": true});
        video.as_object_mut().unwrap().extend(grants.as_object().unwrap().clone());
        self.sign(&json!({"sub": identity, "video": video}))
    }

    pub(crate) async fn join(&self, identity: &str, room: &str, grants: &Value) -> (Client, JoinResponse) {
        let mut client = connect(self.server, "/rtc", &self.token(identity, room, grants)).await.unwrap();
        let joined = client.joined().await;
        (client, joined)
    }

    pub(crate) async fn call(&self, method: &str, grants: &Value, body: &Value) -> Answer {
        let token = self.sign(&json!({"video": grants}));
        self.server.world.ask("POST", &format!("/twirp/livekit.{method}"), Some(&token), Some(body)).await
    }
}

fn now() -> i64 {
    Clock::system().now().millis() / 1_000
}

/// A path with an encoded join request.
fn with_request(path: &str, request: &[u8]) -> String {
    let mut packed = GzEncoder::new(Vec::new(), flate2::Compression::default());
    packed.write_all(request).unwrap();
    let wrapped = WrappedJoinRequest { compression: Compression::Gzip.into(), join_request: packed.finish().unwrap() };
    format!("{path}?join_request={}", URL_SAFE.encode(wrapped.encode_to_vec()))
}

/// Opens a WebSocket. A refusal is its status.
pub(crate) async fn connect(server: &LiveServer, path: &str, token: &str) -> Result<Client, u16> {
    let separator = if path.contains('?') { '&' } else { '?' };
    match connect_async(format!("{}{separator}access_token={token}", server.url.replace("/ws", path))).await {
        Ok((socket, _)) => Ok(Client(Box::new(socket))),
        Err(Error::Http(response)) => Err(response.status().as_u16()),
        Err(error) => panic!("{error}"),
    }
}

#[derive(Debug)]
pub(crate) struct Client(Box<WebSocketStream<MaybeTlsStream<TcpStream>>>);

impl Client {
    async fn send(&mut self, request: Request) {
        self.0.send(Message::binary(SignalRequest { message: Some(request) }.encode_to_vec())).await.unwrap();
    }

    /// Reads messages until `find` returns something.
    pub(crate) async fn until<T>(&mut self, find: impl Fn(Response) -> Option<T>) -> T {
        // One deadline for all frames, since the node's pings never end.
        let deadline = tokio::time::Instant::now() + DEADLINE;
        loop {
            let frame = tokio::time::timeout_at(deadline, self.0.next()).await.unwrap().unwrap().unwrap();
            if let Message::Binary(bytes) = frame
                && let Some(found) = SignalResponse::decode(bytes).unwrap().message.and_then(&find)
            {
                return found;
            }
        }
    }

    pub(crate) async fn joined(&mut self) -> JoinResponse {
        self.until(|message| if let Response::Join(joined) = message { Some(joined) } else { None }).await
    }

    /// Returns the messages that precede the response to a ping.
    async fn pending(&mut self) -> Vec<Response> {
        self.send(Request::Ping(0)).await;
        let mut messages = Vec::new();
        loop {
            let message = self.until(Some).await;
            if matches!(message, Response::Pong(_)) {
                return messages;
            }
            messages.push(message);
        }
    }
}
