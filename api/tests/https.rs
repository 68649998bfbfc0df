//! The routes on the connections of the TLS port. The node does the encryption, so the streams here are in memory.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::{Request, StatusCode};
use futures_util::StreamExt;
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo};
use plenary_api::settings::Settings;
use plenary_api::{HttpVersion, HttpsConnection, HttpsListener, answer_https_while_starting};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, DuplexStream, duplex};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_tungstenite::client_async;
use tokio_util::sync::CancellationToken;

use crate::support::socket::{DEADLINE, LiveServer};
use crate::support::{Answer, World, request};

const SITE: &str = "https://meet.example.org";

pub(crate) struct Port {
    connections: mpsc::Sender<HttpsConnection>,
    stop: CancellationToken,
    server: JoinSet<()>,
}

impl Port {
    pub(crate) async fn of(world: &World) -> Self {
        let ((connections, https), stop) = (HttpsListener::channel(), CancellationToken::new());
        let (plain, mut server) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), JoinSet::new());
        server.spawn(world.server().with_https_on(https).run(plain, stop.clone()));
        Self { connections, stop, server }
    }

    pub(crate) async fn connect(&self, version: HttpVersion) -> DuplexStream {
        let (near, far) = duplex(1 << 16);
        let connection = HttpsConnection { stream: Box::new(far), client: "192.0.2.7:1".parse().unwrap(), version };
        self.connections.send(connection).await.ok().unwrap();
        near
    }

    pub(crate) async fn http2(&self) -> Client {
        let stream = TokioIo::new(self.connect(HttpVersion::Http2).await);
        let mut builder = Builder::new(TokioExecutor::new());
        let (sender, running) = builder.initial_stream_window_size(1_024).handshake(stream).await.unwrap();
        let mut connection = JoinSet::new();
        connection.spawn(running);
        Client { sender, connection }
    }
}

pub(crate) struct Client {
    pub(crate) sender: SendRequest<Body>,
    connection: JoinSet<hyper::Result<()>>,
}

impl Client {
    async fn send(&self, request: Request<Body>) -> Answer {
        let response = timeout(DEADLINE, self.sender.clone().send_request(request)).await.unwrap().unwrap();
        let (parts, body) = response.into_parts();
        let text = String::from_utf8(to_bytes(Body::new(body), usize::MAX).await.unwrap().to_vec()).unwrap();
        Answer { status: parts.status, headers: parts.headers, text }
    }

    pub(crate) async fn ask(&self, method: &str, path: &str, body: Option<String>) -> Answer {
        self.send(request(method, &format!("{SITE}{path}"), None, body)).await
    }

    async fn until_closed(&mut self) {
        let _ = timeout(DEADLINE, self.connection.join_next()).await.expect("the server closes the connection");
    }
}

#[tokio::test]
async fn cookies_and_links_are_secure_whatever_the_client_claims() {
    let world = World::new();
    let port = Port::of(&world).await;
    let client = port.http2().await;
    let mut sign_out = request("POST", &format!("{SITE}/api/auth/logout"), None, None);
    sign_out.headers_mut().insert("origin", SITE.parse().unwrap());
    sign_out.headers_mut().insert("x-forwarded-proto", "http".parse().unwrap());
    let answer = client.send(sign_out).await;
    assert!(answer.headers["set-cookie"].to_str().unwrap().ends_with("; Secure"), "{answer:?}");
    assert_eq!(answer.headers["strict-transport-security"], "max-age=31536000");
    assert!(!world.ask("GET", "/", None, None).await.headers.contains_key("strict-transport-security"));

    let (admin, body) =
        (world.token_with("ada", "north", Some("admin")), Some(json!({"email": "bob@example.org"}).to_string()));
    let invited = client.send(request("POST", &format!("{SITE}/api/auth/invitations"), Some(&admin), body)).await;
    assert!(invited.text.contains(&format!("\"{SITE}/invite/#")), "{}", invited.text);

    world.add_node_at("192.0.2.11:4500").await;
    let page = client.ask("GET", "/", None).await;
    let policy = page.headers["content-security-policy"].to_str().unwrap();
    assert!(!policy.contains("http:") && !policy.contains("ws:"), "{policy}");
}

#[tokio::test]
async fn the_metrics_are_not_served() {
    let world = World::with(Settings { url: Some(format!("{SITE}/video")), ..World::new().settings });
    let port = Port::of(&world).await;
    let client = port.http2().await;
    assert_eq!(world.ask("GET", "/metrics", None, None).await.status, StatusCode::OK);
    assert_eq!(client.ask("GET", "/video/livez", None).await.status, StatusCode::OK);
    for path in
        ["/metrics", "/metrics/", "//metrics", "/%6Detrics", "/video/metrics", "/video//metrics", "/node/1/metrics"]
    {
        assert_eq!(client.ask("GET", path, None).await.status, StatusCode::NOT_FOUND, "{path}");
    }
}

#[tokio::test]
async fn websockets_open_over_http_1() {
    let port = Port::of(&World::new()).await;
    let url = "wss://meet.example.org/socket.io/?EIO=4&transport=websocket";
    let (mut socket, _) = client_async(url, port.connect(HttpVersion::Http1).await).await.unwrap();
    let opened = timeout(DEADLINE, socket.next()).await.unwrap().unwrap().unwrap();
    assert!(opened.to_text().unwrap().starts_with("0{"), "{opened}");
    let signalling = client_async("wss://meet.example.org/ws", port.connect(HttpVersion::Http1).await).await;
    assert_eq!(signalling.unwrap().1.status(), StatusCode::SWITCHING_PROTOCOLS);
}

#[tokio::test]
async fn long_polls_over_http_2_are_forwarded_to_the_node_of_their_session() {
    let first = LiveServer::new().await;
    let port = Port::of(&first.world.second_node().await).await;
    let client = port.http2().await;
    let opened = first.world.ask("GET", "/socket.io/?EIO=4&transport=polling", None, None).await;
    let opened: Value = serde_json::from_str(&opened.text[1..]).unwrap();
    let path = format!("/socket.io/?EIO=4&transport=polling&sid={}", opened["sid"].as_str().unwrap());
    let connect = format!("40{}", json!({"token": first.world.token("bob")}));
    assert_eq!(client.ask("POST", &path, Some(connect)).await.text, "ok");
    let connected = client.ask("GET", &path, None).await.text;
    assert!(connected.starts_with("40{"), "{connected}");
}

#[tokio::test]
async fn idle_http_2_connections_are_closed_but_a_slow_download_completes() {
    let next_request_within = Duration::from_secs(1);
    let port = Port::of(&World::with(Settings { next_request_within, ..World::new().settings })).await;
    let mut client = port.http2().await;
    // The file is larger than the client's window, so its request stays open until the client reads.
    let download = client.sender.send_request(request("GET", &format!("{SITE}/client/plenary.js"), None, None));
    let download = timeout(DEADLINE, download).await.unwrap().unwrap();
    // This client never sends its preface. Once it is closed, the download has been open for longer than the timeout.
    let mut silent = port.connect(HttpVersion::Http2).await;
    timeout(DEADLINE, silent.read_to_end(&mut Vec::new())).await.unwrap().unwrap();
    to_bytes(Body::new(download.into_body()), usize::MAX).await.expect("the whole file");
    client.until_closed().await;
}

#[tokio::test]
async fn the_concurrent_http_2_requests_of_an_address_are_limited() {
    let mut settings = World::new().settings;
    settings.limits.http_connections = 1;
    let port = Port::of(&World::with(settings)).await;
    let mut client = port.http2().await;
    assert_eq!(client.ask("GET", "/livez", None).await.status, StatusCode::OK);
    let endless = Body::from_stream(futures_util::stream::pending::<std::io::Result<String>>());
    let login = request("POST", &format!("{SITE}/api/auth/login"), None, Some(String::new()));
    let _open = client.sender.send_request(login.map(|_| endless));
    assert_eq!(client.ask("GET", "/livez", None).await.status, StatusCode::TOO_MANY_REQUESTS);
}

#[tokio::test]
async fn a_stopping_server_closes_its_http_2_connections() {
    let mut port = Port::of(&World::new()).await;
    let mut client = port.http2().await;
    assert_eq!(client.ask("GET", "/livez", None).await.status, StatusCode::OK);
    port.stop.cancel();
    client.until_closed().await;
    timeout(DEADLINE, port.server.join_next()).await.unwrap().unwrap().unwrap();
}

#[tokio::test]
async fn a_starting_node_says_so_and_sends_its_clients_away_when_it_is_ready() {
    let ((connections, https), ready, mut server) =
        (HttpsListener::channel(), CancellationToken::new(), JoinSet::new());
    server.spawn(answer_https_while_starting(https, Arc::new(|| "it starts".to_owned()), ready.clone()));
    let port = Port { connections, stop: ready, server };
    let mut client = port.http2().await;
    let answer = client.ask("GET", "/readyz", None).await;
    assert_eq!((answer.status, &answer.json()["message"]), (StatusCode::SERVICE_UNAVAILABLE, &json!("it starts")));
    port.stop.cancel();
    client.until_closed().await;
}
