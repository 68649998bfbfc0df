//! Serves HTTP on the connections of a listener. Closes connections that exceed the limit per address or do not send a
//! complete request head in time.

use std::convert::Infallible;
use std::io::Write;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use axum::http::header::{RETRY_AFTER, STRICT_TRANSPORT_SECURITY};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use hyper::body::Incoming;
use hyper::server::conn::http1::Builder;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;
use tokio_util::task::TaskTracker;
use tower::{Service, ServiceExt, service_fn};

use super::client_stream::ClientStream;
use super::listener::{AddressLimit, ClientListener, HttpVersion, HttpsConnection, HttpsListener};
use super::{flow, http2, origin};
use crate::app::App;
use crate::client_address::ClientAddress;
use crate::input::path::tidy_uri;

/// The response sent when a client's address has too many connections. The request is not read.
const REFUSAL: &[u8] =
    b"HTTP/1.1 429 Too Many Requests\r\nRetry-After: 10\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";

/// The buffer of an HTTP/1 connection, which limits a request's head: 64 KiB each for the URL and the headers.
const MAX_BUFFER_BYTES: usize = 128 * 1024;

/// Browsers use only HTTPS for this host name for a year (RFC 6797). Subdomains may belong to other services.
const HTTPS_ONLY: HeaderValue = HeaderValue::from_static("max-age=31536000");

/// Accepts connections until the node shuts down, then waits for open requests to finish. A connection must send its
/// next complete request head within [`crate::settings::Settings::next_request_within`].
pub(crate) async fn serve(listener: TcpListener, router: Router, app: App) {
    let mut listener = ClientListener::new(listener, &app.settings.proxy_protocol);
    let limit = AddressLimit::new(app.settings.limits.http_connections, app.settings.proxies.clone());
    let connections = TaskTracker::new();
    while let Some((stream, client)) = app.shutdown.run_until_cancelled(listener.accept()).await {
        let Some(permit) = limit.admit(client.ip()) else {
            // Write directly: the response fits into the empty send buffer. Tokio's `try_write` would write nothing,
            // because it has not yet seen the socket become ready.
            let _ = stream.into_std().and_then(|mut stream| stream.write_all(REFUSAL));
            continue;
        };
        let service = router.clone().map_request(move |request: Request<Incoming>| prepare(request, client));
        connections.spawn(serve_http1(ClientStream::new(Box::new(stream), Some(permit)), service, app.clone()));
    }
    drop(listener);
    connections.close();
    connections.wait().await;
}

/// Like [`serve`], for the TLS port. That port has already applied the limit per address.
pub(crate) async fn serve_https(listener: HttpsListener, router: Router, app: App) {
    let requests = Arc::new(AddressLimit::new(app.settings.limits.http_connections, app.settings.proxies.clone()));
    let connections = TaskTracker::new();
    while let Some(Some(connection)) = app.shutdown.run_until_cancelled(listener.accept()).await {
        let HttpsConnection { stream, client, version } = connection;
        let service = router
            .clone()
            .map_request(move |request: Request<Incoming>| origin::mark_https(prepare(request, client)))
            .map_response(|mut response: Response| {
                response.headers_mut().insert(STRICT_TRANSPORT_SECURITY, HTTPS_ONLY);
                response
            });
        let stream = ClientStream::new(stream, None);
        match version {
            HttpVersion::Http1 => connections.spawn(serve_http1(stream, service, app.clone())),
            HttpVersion::Http2 => {
                let stall_timeout = app.settings.stall_timeout;
                let service = limit_requests(service, Arc::clone(&requests), client)
                    .map_response(move |response| flow::in_pieces(response, stall_timeout));
                connections.spawn(http2::serve(stream, service, app.settings.next_request_within, app.shutdown.clone()))
            }
        };
    }
    connections.close();
    connections.wait().await;
}

/// Limits the concurrent requests of an address, because one HTTP/2 connection can carry many.
fn limit_requests<S>(
    service: S,
    limit: Arc<AddressLimit>,
    client: SocketAddr,
) -> impl Service<Request<Incoming>, Response = Response, Error = Infallible, Future: Send> + Clone + Send + 'static
where
    S: Service<Request<Incoming>, Response = Response, Error = Infallible, Future: Send> + Clone + Send + 'static,
{
    service_fn(move |request: Request<Incoming>| {
        let (permit, service) = (limit.admit(client.ip()), service.clone());
        async move {
            let Some(_permit) = permit else {
                return Ok((StatusCode::TOO_MANY_REQUESTS, [(RETRY_AFTER, "10")]).into_response());
            };
            service.oneshot(request).await
        }
    })
}

fn prepare(mut request: Request<Incoming>, client: SocketAddr) -> Request<Incoming> {
    request.extensions_mut().insert(ClientAddress(Some(client.ip())));
    if let Some(uri) = tidy_uri(request.method(), request.uri()) {
        *request.uri_mut() = uri;
    }
    request
}

async fn serve_http1<S>(stream: ClientStream, service: S, app: App)
where
    S: Service<Request<Incoming>, Response = Response, Error = Infallible, Future: Send> + Clone + Send + 'static,
{
    let mut builder = Builder::new();
    builder
        .timer(TokioTimer::new())
        .header_read_timeout(app.settings.next_request_within)
        .max_buf_size(MAX_BUFFER_BYTES);
    let stall_timeout = app.settings.stall_timeout;
    let service =
        TowerToHyperService::new(service.map_response(move |response| flow::in_pieces(response, stall_timeout)));
    let mut connection = pin!(builder.serve_connection(TokioIo::new(stream), service).with_upgrades());
    let serving = async {
        tokio::select! {
            served = connection.as_mut() => served,
            () = app.shutdown.cancelled() => {
                connection.as_mut().graceful_shutdown();
                connection.await
            }
        }
    };
    if let Some(Err(error)) = flow::unless_stalled(serving).await {
        tracing::debug!(%error, "connection ended early");
    }
}
