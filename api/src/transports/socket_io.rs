//! Socket.IO (protocol 5, client versions 3 and 4) at `/socket.io/`, with the same capabilities as `/ws` and the REST
//! API.
//!
//! ```text
//! client ── polling, WebSocket ─► engine ─► socketioxide ─► Client ─► a signalling session of this node
//!                                   │                         └──────► the REST API, to join
//!                                   └─ the session is on another node ─► its engine (forward)
//! ```
//!
//! Load balancers need no sticky sessions: the session id names the session's node, and all other nodes forward
//! requests there. If that node is gone, the client reconnects and joins as the same participant.

mod arguments;
mod backlog;
mod client;
mod engine;
mod events;
mod gate;
mod intake;
mod people;
mod sender;
mod session;
pub(super) mod stream;

use std::sync::Arc;
use std::time::Duration;

use axum::extract::Request;
use axum::response::Response;
use axum::routing::any;
use axum::{Extension, Router};
use plenary_protocol::MAX_FRAME_BYTES;
use serde_json::Value;
use socketioxide::extract::{SocketRef, TryData};
use socketioxide::handler::ConnectHandler;
use socketioxide::service::SocketIoService;

use self::engine::Sessions;
use self::gate::Gate;
use crate::app::App;
use crate::client_address::ClientAddress;
use crate::http::cors::cors;
use crate::http::in_process::InProcess;
use crate::http::problem::Problem;

/// The ping interval, and the timeout for the pong.
const PING_INTERVAL: Duration = Duration::from_secs(15);
const PING_TIMEOUT: Duration = Duration::from_secs(20);

/// How long a client has to send its token after it has connected.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of queued packets per client. When the queue is full, the node waits for the client.
const MAX_WAITING_PACKETS: usize = 128;

/// The Socket.IO server of this node.
#[derive(Clone)]
pub(crate) struct SocketIo {
    app: App,
    service: SocketIoService<Router>,
    sessions: Arc<Sessions>,
}

impl std::fmt::Debug for SocketIo {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SocketIo").finish_non_exhaustive()
    }
}

impl SocketIo {
    pub(crate) fn new(app: App, rest: InProcess) -> Self {
        let (service, server) = socketioxide::SocketIo::builder()
            .ping_interval(PING_INTERVAL)
            .ping_timeout(PING_TIMEOUT)
            .connect_timeout(CONNECT_TIMEOUT)
            .max_payload(MAX_FRAME_BYTES as u64)
            .ws_max_message_size(MAX_FRAME_BYTES)
            .ws_max_frame_size(MAX_FRAME_BYTES)
            .max_buffer_size(MAX_WAITING_PACKETS)
            .build_with_inner_svc(Router::new());
        let gate = Gate { app: app.clone(), rest };
        let admit = move |socket: SocketRef, auth: TryData<Value>| client::admit(gate.clone(), socket, auth);
        server.ns("/", client::run.with(admit));
        Self { app, service, sessions: Arc::default() }
    }

    /// The Socket.IO route, with and without a trailing slash.
    #[expect(clippy::disallowed_methods, reason = "a session needs a token, or joins as a guest")]
    pub(crate) fn routes(&self) -> Router<App> {
        let routes = Router::new().route(PATHS[0], any(handle)).route(PATHS[1], any(handle));
        routes.layer(Extension(self.clone())).layer(cors(&self.app))
    }
}

/// For the fuzzers: converts a `send-message` packet to its signalling request.
///
/// # Errors
/// The error acknowledgement, if the packet is rejected.
pub fn read_event(packet: &str) -> Result<Value, Value> {
    events::request_of("send-message", arguments::parse(packet)?, &people::People::default())
}

const PATHS: [&str; 2] = ["/socket.io", "/socket.io/"];

async fn handle(
    Extension(server): Extension<SocketIo>,
    address: ClientAddress,
    request: Request,
) -> Result<Response, Problem> {
    server.handle(request, address).await
}
