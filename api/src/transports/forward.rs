//! Forwards client requests to the node that holds their session, or that is to open it. Each request or WebSocket uses
//! HTTP/1.1 over its own stream between the nodes.

use std::convert::Infallible;
use std::net::IpAddr;

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderName, HeaderValue, StatusCode};
use axum::response::Response;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::io::copy_bidirectional;

use super::node_url::SessionRoutes;
use super::socket_io::SocketIo;
use super::socket_io::stream::GuardedStream;
use crate::app::App;
use crate::client_address::ClientAddress;
use crate::http::envelope::respond_with;
use crate::ports::peers::PeerStream;

/// The address of the client, as the forwarding node knows it.
const CLIENT_ADDRESS: HeaderName = HeaderName::from_static("plenary-client-address");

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
        let connection = hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service);
        // Track the task, so that this node does not stop before the other node has received the response.
        if let Err(error) = self.app.sessions.track_future(connection.with_upgrades()).await {
            tracing::debug!(%error, "a forwarded request ended early");
        }
    }
}
