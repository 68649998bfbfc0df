//! Forwards client requests to the node that holds their session, or that is to open it. Each request or WebSocket uses
//! HTTP/1.1 over its own stream between the nodes.

mod linger;

use std::convert::Infallible;
use std::net::IpAddr;
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::http::header::FORWARDED;
use axum::http::{HeaderName, HeaderValue, StatusCode};
use axum::response::Response;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use plenary_directory::model::{MeetingId, NodeId, NodeStatus};
use tokio::io::copy_bidirectional;
use tokio::time::timeout;

use super::node_url::{SessionRoutes, can_forward};
use super::socket_io::SocketIo;
use super::socket_io::stream::GuardedStream;
use crate::app::App;
use crate::client_address::ClientAddress;
use crate::http::envelope::respond_with;
use crate::ports::peers::PeerStream;

/// The address of the client, as the forwarding node knows it.
const CLIENT_ADDRESS: HeaderName = HeaderName::from_static("plenary-client-address");

/// How long another node has to respond, unless it is declared down first.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

/// Has the meeting's node open a session for a client that follows no redirects. `None` if this node has to do that.
pub(super) async fn forward_join(
    app: &App,
    meeting: MeetingId,
    request: Request,
    address: ClientAddress,
) -> Option<(NodeId, Response)> {
    let node = app.assign_node(meeting).await.filter(|node| can_forward(app, *node))?;
    let _reservation = app.services.loads.reserve(meeting, node);
    let response = forward_to(app, node, request, address).await?;
    if matches!(response.status(), StatusCode::SERVICE_UNAVAILABLE | StatusCode::TEMPORARY_REDIRECT) {
        return None;
    }
    metrics::counter!("plenary_joins_redirected_total").increment(1);
    Some((node, response))
}

/// Forwards a request to another node. `None` if that node does not answer.
pub(super) async fn forward_to(
    app: &App,
    node: NodeId,
    mut request: Request,
    address: ClientAddress,
) -> Option<Response> {
    remove_proxy_headers(&mut request);
    let forwarding = async {
        let stream = app.services.peers.open(node).await.ok()?;
        forward_until(app, stream, request, address, until_down(app.clone(), node)).await.ok()
    };
    tokio::select! {
        response = timeout(RESPONSE_TIMEOUT, forwarding) => response.ok()?,
        () = until_down(app.clone(), node) => None,
    }
}

/// Completes when a node is declared down, which is sooner than a stream to it fails.
async fn until_down(app: App, node: NodeId) {
    let mut changes = app.hub.node_changes();
    let is_up = || app.directory().read_local().node(node).is_some_and(|node| node.status == NodeStatus::Up);
    while is_up() && changes.changed().await.is_ok() {}
}

/// Keeps the client's address from being determined a second time.
pub(super) fn remove_proxy_headers(request: &mut Request) {
    for name in [FORWARDED, HeaderName::from_static("x-forwarded-for")] {
        request.headers_mut().remove(name);
    }
}

/// Sends a request over the stream, and connects the client to it if the request opens a WebSocket.
pub(super) async fn forward(
    app: &App,
    stream: PeerStream,
    request: Request,
    address: ClientAddress,
) -> Result<Response, hyper::Error> {
    forward_until(app, stream, request, address, std::future::pending()).await
}

/// Like [`forward`]. If the request opens a WebSocket, `ended` runs alongside it, and closes it by completing.
pub(super) async fn forward_until(
    app: &App,
    stream: PeerStream,
    mut request: Request,
    ClientAddress(address): ClientAddress,
    ended: impl Future<Output = ()> + Send + 'static,
) -> Result<Response, hyper::Error> {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    app.sessions.spawn(async move {
        if let Err(error) = connection.with_upgrades().await {
            tracing::debug!(%error, "a forwarded request ended early");
        }
    });
    let client = hyper::upgrade::on(&mut request);
    request.headers_mut().remove(CLIENT_ADDRESS);
    if let Some(value) = address.and_then(|address| HeaderValue::from_str(&address.to_string()).ok()) {
        request.headers_mut().insert(CLIENT_ADDRESS, value);
    }
    let mut response = sender.send_request(request).await?;
    if response.status() == StatusCode::SWITCHING_PROTOCOLS {
        let node = hyper::upgrade::on(&mut response);
        let shutdown = app.shutdown.clone();
        app.sessions.spawn(async move {
            let (Ok(client), Ok(node)) = tokio::join!(client, node) else { return };
            let mut client = GuardedStream::new(TokioIo::new(client), shutdown);
            let mut node = TokioIo::new(node);
            tokio::select! {
                // Ignore errors: either side may close the connection at any time.
                _ = copy_bidirectional(&mut client, &mut node) => {}
                () = ended => {}
            }
        });
    }
    Ok(response.map(Body::new))
}

/// Serves clients whose requests other nodes forward to this one.
#[derive(Debug, Clone)]
pub struct ForwardedRequests {
    pub(crate) app: App,
    pub(crate) socket_io: SocketIo,
    pub(crate) sessions: SessionRoutes,
}

impl ForwardedRequests {
    /// Serves a stream that another node opened with [`crate::ports::peers::Peers::open`].
    pub async fn serve(&self, stream: PeerStream) {
        let service = service_fn(|request: hyper::Request<Incoming>| {
            let address = request.headers().get(CLIENT_ADDRESS).and_then(|value| value.to_str().ok());
            let address = ClientAddress(address.and_then(|address| address.parse::<IpAddr>().ok()));
            let request = request.map(Body::new);
            async move {
                let path = request.uri().path();
                let answered = if SessionRoutes::include(path) || path.starts_with("/rtc") {
                    Ok(self.sessions.serve_forwarded(request, address).await)
                } else {
                    self.socket_io.serve(request, address).await
                };
                Ok::<_, Infallible>(answered.unwrap_or_else(|problem| respond_with(&problem, &Request::default())))
            }
        });
        let stream = linger::Linger::new(stream, self.app.shutdown.clone());
        let connection = hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service);
        // Track the task, so that this node does not stop before the other node has received the response.
        if let Err(error) = self.app.sessions.track_future(connection.with_upgrades()).await {
            tracing::debug!(%error, "a forwarded request ended early");
        }
    }
}
