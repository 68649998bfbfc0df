//! Responds to HTTP requests while the node opens its store or can't reach its cluster. Otherwise a proxy would wait
//! for this node on every request. Browsers get an explanatory page, which a running node also serves when it has lost
//! its cluster.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::body::Body;
use axum::extract::Request;
use axum::http::header::{ACCEPT, CACHE_CONTROL, CONTENT_SECURITY_POLICY, RETRY_AFTER};
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::{Html, IntoResponse, Response};
use hyper::body::Incoming;
use hyper::server::conn::http1::Builder;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use serde_json::json;
use tokio::sync::Semaphore;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::assets::set_security_headers;
use super::client_stream::ClientStream;
use super::envelope::respond_with;
use super::http2;
use super::listener::{ClientListener, HttpVersion, HttpsConnection, HttpsListener};
use super::problem::{Code, Problem};
use crate::app::App;
use crate::ports::peers::ByteStream;

/// How long clients should wait before retrying.
const TRY_AGAIN: Duration = Duration::from_secs(2);

/// How long a client may take to send its request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of concurrent connections. Further connections wait to be accepted.
const MAX_CONNECTIONS: usize = 1000;

/// How long a leader election usually takes at most, and how often to check whether it is over.
const ELECTION_TIME: Duration = Duration::from_secs(2);
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// The page for browsers. It reloads until a node serves the web client.
const PAGE: &str = include_str!("starting.html");

/// Allows only the page's inline style.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";

/// Says why the node can't serve requests, in plain words.
pub type Reason = Arc<dyn Fn() -> String + Send + Sync>;

/// Responds to requests until the node is `ready`. Each connection is closed after one response, so that the next
/// request reaches the real server. Cancels `stopped` when it stops accepting connections, and returns when all
/// responses are sent.
pub async fn answer_while_starting(
    mut listener: ClientListener,
    reason: Reason,
    ready: CancellationToken,
    stopped: CancellationToken,
) {
    let (permits, connections) = (Arc::new(Semaphore::new(MAX_CONNECTIONS)), TaskTracker::new());
    while let Some(permit) = ready.run_until_cancelled(Arc::clone(&permits).acquire_owned()).await
        && let Some((stream, _)) = ready.run_until_cancelled(listener.accept()).await
    {
        let reason = Arc::clone(&reason);
        connections.spawn(async move {
            answer_once(Box::new(stream), |request| respond(request, &reason())).await;
            drop(permit);
        });
    }
    drop(listener);
    stopped.cancel();
    connections.close();
    connections.wait().await;
}

/// Like [`answer_while_starting`], for the TLS port. HTTP/2 connections are closed when the node is `ready`.
pub async fn answer_https_while_starting(listener: HttpsListener, reason: Reason, ready: CancellationToken) {
    let connections = TaskTracker::new();
    while let Some(Some(HttpsConnection { stream, version, .. })) = ready.run_until_cancelled(listener.accept()).await {
        let reason = Arc::clone(&reason);
        let respond = move |request: &Request| respond(request, &reason());
        match version {
            HttpVersion::Http1 => connections.spawn(answer_once(stream, respond)),
            HttpVersion::Http2 => {
                let service = tower::service_fn(move |request: Request<Incoming>| {
                    std::future::ready(Ok(respond(&request.map(Body::new))))
                });
                connections.spawn(http2::serve(
                    ClientStream::new(stream, None),
                    service,
                    REQUEST_TIMEOUT,
                    ready.clone(),
                ))
            }
        };
    }
    connections.close();
    connections.wait().await;
}

/// Answers one HTTP/1 request, and closes the connection.
pub(super) async fn answer_once(stream: Box<dyn ByteStream>, respond: impl Fn(&Request) -> Response + Send + Sync) {
    let service = service_fn(|request: Request<Incoming>| {
        std::future::ready(Ok::<_, std::convert::Infallible>(respond(&request.map(Body::new))))
    });
    let mut builder = Builder::new();
    builder.timer(TokioTimer::new()).header_read_timeout(REQUEST_TIMEOUT).keep_alive(false);
    let connection = pin!(builder.serve_connection(TokioIo::new(stream), service));
    if let Err(error) = connection.await {
        tracing::debug!(%error, "connection ended early");
    }
}

fn respond(request: &Request, reason: &str) -> Response {
    // Match only the end of the path, since the site may have a path prefix.
    let path = request.uri().path();
    let mut response = if path.ends_with("/livez") {
        Json(json!({"status": "alive"})).into_response()
    } else if wants_page(request) {
        page(reason)
    } else {
        let problem = Problem { retry_after: Some(TRY_AGAIN), ..Problem::new(Code::NoQuorum, reason) };
        return respond_with(&problem, request);
    };
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    set_security_headers(response.headers_mut());
    response
}

/// The page that explains why the web client is unavailable.
pub(crate) fn page(reason: &str) -> Response {
    let page = Html(PAGE.replace("{reason}", &escape(reason)));
    let mut response = (StatusCode::SERVICE_UNAVAILABLE, page).into_response();
    let headers = response.headers_mut();
    headers.insert(RETRY_AFTER, HeaderValue::from(TRY_AGAIN.as_secs()));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    response
}

/// Why a running node can't serve requests that need the cluster. `None` if the problem clears within the time that a
/// leader election takes.
pub(crate) async fn lasting_problem(app: &App) -> Option<String> {
    let until = Instant::now() + ELECTION_TIME;
    loop {
        let problem = (app.services.problem)()?;
        if Instant::now() >= until {
            return Some(problem);
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// Whether a browser asks for a page.
fn wants_page(request: &Request) -> bool {
    let path = request.uri().path();
    let is_api = path.contains("/api/") || path.ends_with("/readyz") || path.ends_with("/metrics");
    let accepts = request.headers().get(ACCEPT).and_then(|accept| accept.to_str().ok()).unwrap_or_default();
    !is_api && matches!(*request.method(), Method::GET | Method::HEAD) && accepts.contains("text/html")
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

#[cfg(test)]
mod tests {
    use axum::body::to_bytes;
    use axum::http::header::CONTENT_TYPE;
    use serde_json::Value;
    use tokio::net::TcpStream;

    use super::*;

    async fn ask(method: &str, path: &str, accept: &str) -> (u16, String, Option<String>, String) {
        let request = Request::builder().method(method).uri(path).header(ACCEPT, accept).body(Body::empty()).unwrap();
        let response = respond(&request, "node 2 does not respond <yet>");
        let header = |name| response.headers().get(name).map(|value| value.to_str().unwrap().to_owned());
        let (status, kind, retry) = (response.status().as_u16(), header(CONTENT_TYPE).unwrap(), header(RETRY_AFTER));
        let body = to_bytes(response.into_body(), usize::MAX).await.unwrap();
        (status, kind, retry, String::from_utf8(body.to_vec()).unwrap())
    }

    #[tokio::test]
    async fn programs_and_people_learn_why_the_node_is_not_ready() {
        assert_eq!(ask("GET", "/livez", "*/*").await.0, 200);
        for (method, path, accept) in [
            ("GET", "/readyz", "*/*"),
            ("GET", "/readyz", "text/html"),
            ("POST", "/api/meeting", "application/json"),
            ("GET", "/video/api/meeting", "text/html"),
            ("GET", "/ws", "*/*"),
        ] {
            let (status, kind, retry, body) = ask(method, path, accept).await;
            assert_eq!((status, kind.as_str(), retry.as_deref()), (503, "application/json", Some("2")), "{path}");
            let body: Value = serde_json::from_str(&body).unwrap();
            assert_eq!((&body["code"], &body["success"]), (&json!("NO_QUORUM"), &json!(false)));
            assert_eq!(body["message"], "node 2 does not respond <yet>");
        }
        let (status, kind, retry, page) = ask("GET", "/m/1", "text/html,application/xhtml+xml").await;
        assert_eq!((status, retry.as_deref()), (503, Some("2")));
        assert!(kind.starts_with("text/html") && page.contains("node 2 does not respond &lt;yet&gt;"), "{page}");
        assert!(page.contains("http-equiv=\"refresh\""), "it tries again by itself");
    }

    #[tokio::test]
    async fn a_client_that_came_before_the_node_was_ready_gets_its_answer() {
        use tokio::io::{AsyncReadExt, AsyncWriteExt};
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let listener = ClientListener::new(listener, &[]);
        let (ready, stopped) = (CancellationToken::new(), CancellationToken::new());
        let serving =
            answer_while_starting(listener, Arc::new(|| "it starts".to_owned()), ready.clone(), stopped.clone());
        let asking = async {
            let ask = async |mut stream: TcpStream| {
                stream.write_all(b"GET /api/meeting HTTP/1.1\r\nHost: a\r\n\r\n").await.unwrap();
                let mut response = String::new();
                stream.read_to_string(&mut response).await.unwrap();
                assert!(response.starts_with("HTTP/1.1 503 ") && response.contains("it starts"), "{response}");
            };
            let early = TcpStream::connect(address).await.unwrap();
            // A response here proves that the earlier connection was also accepted.
            ask(TcpStream::connect(address).await.unwrap()).await;
            ready.cancel();
            stopped.cancelled().await;
            ask(early).await;
        };
        tokio::time::timeout(Duration::from_secs(30), async { tokio::join!(serving, asking) }).await.unwrap();
    }
}
