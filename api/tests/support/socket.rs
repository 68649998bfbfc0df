//! A server and clients that use real sockets on the loopback interface.

use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use plenary_api::balance::Clients;
use plenary_api::telephone::Callers;
use plenary_directory::claims::SessionClaims;
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::tungstenite::protocol::{CloseFrame, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message};
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async, connect_async_with_config};
use tokio_util::sync::CancellationToken;

use super::World;

/// The timeout for each test step, long enough for a busy machine.
pub(crate) const DEADLINE: Duration = Duration::from_secs(20);

/// A server that listens for connections.
pub(crate) struct LiveServer {
    pub(crate) world: World,
    pub(crate) url: String,
    pub(crate) stop: CancellationToken,
    /// The clients that are connected to the server.
    pub(crate) clients: Clients,
    pub(crate) claims: SessionClaims,
    pub(crate) callers: Callers,
    /// The task of the server. It stops when the test ends.
    pub(crate) tasks: JoinSet<()>,
}

impl LiveServer {
    pub(crate) async fn new() -> Self {
        Self::with(World::new()).await
    }

    pub(crate) async fn with(world: World) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url = format!("ws://{}/ws", listener.local_addr().expect("an address"));
        let stop = CancellationToken::new();
        let server = world.server();
        let (router, clients, mut tasks) = (server.router(), server.clients(), JoinSet::new());
        world.peers.add(world.services.media.node().0, server.forwarded_requests());
        let (claims, callers) = (server.session_claims(), server.callers());
        tasks.spawn(server.run(listener, stop.clone()));
        Self { world: World { router, ..world }, url, stop, clients, claims, callers, tasks }
    }

    pub(crate) async fn connect(&self) -> Client {
        // Every poll clears the buffer, which `scripts/count` would count.
        let config = WebSocketConfig::default().read_buffer_size(4096);
        let (socket, _) = connect_async_with_config(&self.url, Some(config), false).await.expect("a connection");
        Client { socket, id: 0 }
    }

    /// Connects to a path as a client at `address` that uses HTTPS, behind the proxy 127.0.0.1.
    pub(crate) async fn connect_securely(&self, path: &str, address: &str) -> Result<Client, Error> {
        let mut request = self.url.replace("/ws", path).into_client_request()?;
        request.headers_mut().insert("x-forwarded-proto", "https".parse().expect("a protocol"));
        request.headers_mut().insert("x-forwarded-for", address.parse().expect("an address"));
        Ok(Client { socket: connect_async(request).await?.0, id: 0 })
    }

    /// Connects as a client at `address` behind the proxy 127.0.0.1. If refused, returns the status and `Retry-After`.
    /// `is_browser` adds an `Origin` header.
    pub(crate) async fn connect_from(&self, address: &str, is_browser: bool) -> Result<Client, (u16, Option<String>)> {
        let mut request = self.url.as_str().into_client_request().expect("a URL");
        request.headers_mut().insert("x-forwarded-for", address.parse().expect("an address"));
        if is_browser {
            request.headers_mut().insert("origin", "https://meet.example.org".parse().expect("an origin"));
        }
        match connect_async(request).await {
            Ok((socket, _)) => Ok(Client { socket, id: 0 }),
            Err(Error::Http(response)) => {
                let retry_after = response.headers().get("retry-after");
                Err((response.status().as_u16(), retry_after.map(|value| value.to_str().expect("a text").to_owned())))
            }
            Err(error) => panic!("{error}"),
        }
    }

    /// Joins as a user and opens a session.
    pub(crate) async fn joined(&self, meeting: &str, user: &str) -> (Client, Value) {
        let token = self.world.room_token(meeting, user).await;
        let mut client = self.connect().await;
        let joined = client.ask(json!({"type": "join", "token": token, "meeting": meeting})).await;
        assert_eq!(joined["type"], "joined", "{joined}");
        (client, joined)
    }

    /// Waits until the directory fulfils a condition.
    pub(crate) async fn until(&self, holds: impl Fn(&plenary_directory::state::State) -> bool) {
        let directory = &self.world.services.directory;
        let mut revisions = directory.revisions();
        let wait = async {
            while !holds(&directory.read_local()) {
                revisions.changed().await.expect("the directory is open");
            }
        };
        timeout(DEADLINE, wait).await.expect("the condition should be fulfilled in time");
    }
}

/// A signalling client.
pub(crate) struct Client {
    socket: WebSocketStream<MaybeTlsStream<TcpStream>>,
    id: u64,
}

impl Client {
    pub(crate) fn into_socket(self) -> WebSocketStream<MaybeTlsStream<TcpStream>> {
        self.socket
    }

    pub(crate) async fn send_text(&mut self, text: String) {
        self.socket.send(Message::text(text)).await.expect("an open socket");
    }

    /// Returns the next frame, or `None` if the connection is closed.
    pub(crate) async fn frame(&mut self) -> Option<Value> {
        loop {
            match timeout(DEADLINE, self.socket.next()).await.expect("a frame in time") {
                Some(Ok(Message::Text(text))) => return Some(serde_json::from_str(&text).expect("JSON")),
                Some(Ok(Message::Ping(_) | Message::Pong(_) | Message::Binary(_) | Message::Frame(_))) => {}
                Some(Ok(Message::Close(_)) | Err(_)) | None => return None,
            }
        }
    }

    /// Returns the Close frame of the server, or `None` if the connection ended without one.
    pub(crate) async fn closed(&mut self) -> Option<(u16, String)> {
        loop {
            match timeout(DEADLINE, self.socket.next()).await.expect("an end in time") {
                Some(Ok(Message::Close(frame))) => {
                    return Some(
                        frame.map_or((1005, String::new()), |frame| (frame.code.into(), frame.reason.to_string())),
                    );
                }
                Some(Ok(_)) => {}
                Some(Err(_)) | None => return None,
            }
        }
    }

    /// Closes the connection and returns the Close frame of the server.
    pub(crate) async fn close(mut self, code: u16) -> Option<(u16, String)> {
        let frame = CloseFrame { code: code.into(), reason: "".into() };
        self.socket.close(Some(frame)).await.expect("an open socket");
        self.closed().await
    }

    /// Sends raw bytes.
    pub(crate) async fn send_bytes(&mut self, bytes: &[u8]) {
        self.socket.get_mut().write_all(bytes).await.expect("an open socket");
    }

    /// Waits for this number of pings.
    pub(crate) async fn pings(&mut self, count: usize) {
        let mut left = count;
        while left > 0 {
            match timeout(DEADLINE, self.socket.next()).await.expect("a ping in time") {
                Some(Ok(Message::Ping(_))) => left -= 1,
                Some(Ok(Message::Text(text))) => assert!(!text.contains("\"closed\""), "{text}"),
                Some(Ok(Message::Pong(_) | Message::Binary(_) | Message::Frame(_))) => {}
                end @ (Some(Ok(Message::Close(_)) | Err(_)) | None) => panic!("closed before ping {left}: {end:?}"),
            }
        }
    }

    /// Returns the next frame that fulfils a condition.
    pub(crate) async fn until(&mut self, what: &str, wanted: impl Fn(&Value) -> bool) -> Value {
        loop {
            let frame = self.frame().await.unwrap_or_else(|| panic!("closed before {what}"));
            if wanted(&frame) {
                return frame;
            }
        }
    }

    pub(crate) async fn push(&mut self, kind: &str) -> Value {
        self.until(kind, |frame| frame["type"] == kind && frame.get("seq").is_some()).await
    }

    /// Sends a request and returns its id.
    pub(crate) async fn send(&mut self, mut request: Value) -> u64 {
        self.id += 1;
        request["v"] = 1.into();
        request["id"] = self.id.into();
        self.send_text(request.to_string()).await;
        self.id
    }

    pub(crate) async fn reply(&mut self, to: u64) -> Value {
        self.until("a reply", |frame| frame["re"] == to).await
    }

    pub(crate) async fn ask(&mut self, request: Value) -> Value {
        let id = self.send(request).await;
        self.reply(id).await
    }
}
