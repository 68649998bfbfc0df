//! The memory budget of downloads and uploads, and clients that stop reading.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::time::Duration;

use axum::body::{Body, Bytes, to_bytes};
use axum::http::{Request, StatusCode};
use axum::response::Response;
use plenary_api::HttpVersion;
use plenary_api::settings::Settings;
use plenary_api::transfers::Lease;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{interval, timeout};

use crate::https::Port;
use crate::support::campus::text;
use crate::support::socket::{Client, DEADLINE, LiveServer};
use crate::support::{Answer, World, request};

const SIZE: usize = 3_000_000;

/// The smallest budget, and what long transfers can have of it.
const BUDGET: u64 = 16_000_000;
const FOR_LONG: u64 = BUDGET / 5 * 4;

/// A live meeting with a large file.
struct Scene {
    open: LiveServer,
    meeting: String,
    file: String,
    _host: Client,
}

fn content(size: usize) -> String {
    "0123456789a".repeat(size / 10)[..size].to_owned()
}

impl Scene {
    async fn new() -> Self {
        let settings = Settings { stall_timeout: Duration::from_secs(1), ..World::new().settings };
        let open = LiveServer::with(World::with(settings)).await;
        let (meeting, _) = open.world.live().await;
        let (host, _) = open.joined(&meeting, "host").await;
        let mut scene = Self { open, meeting: format!("/api/meeting/{meeting}"), file: String::new(), _host: host };
        scene.file = scene.path_of(&scene.upload(SIZE).await);
        scene.open.world.settings.transfers.follow_memory(0, 1, u64::MAX);
        scene
    }

    fn request(&self, method: &str, path: &str, body: Option<String>) -> Request<Body> {
        request(method, path, Some(&self.open.world.token("host")), body)
    }

    async fn upload(&self, size: usize) -> Answer {
        let mut upload = self.request("POST", &format!("{}/files?name=a.bin", self.meeting), Some(content(size)));
        upload.headers_mut().insert("content-length", size.into());
        self.open.world.send(upload).await
    }

    fn path_of(&self, uploaded: &Answer) -> String {
        format!("{}/files/{}", self.meeting, text(&uploaded.json()["data"]["files"][0]["id"]))
    }

    async fn download(&self, start: usize) -> Response {
        let mut download = self.request("GET", &self.file, None);
        download.headers_mut().insert("range", format!("bytes={start}-").parse().unwrap());
        self.open.world.respond(download).await
    }

    fn leave_room_for_one_download(&self) -> Lease {
        self.open.world.settings.transfers.reserve(FOR_LONG - 200_000)
    }

    async fn until_there_is_room(&self) {
        let mut ticks = interval(Duration::from_millis(20));
        let room = async {
            while !self.download(0).await.status().is_success() {
                ticks.tick().await;
            }
        };
        timeout(DEADLINE, room).await.expect("the stalled download is ended");
    }
}

async fn body_of(response: Response) -> Bytes {
    to_bytes(response.into_body(), usize::MAX).await.unwrap()
}

#[tokio::test]
async fn long_transfers_are_refused_first_and_slides_never() {
    let scene = Scene::new().await;
    let (world, _others) = (&scene.open.world, scene.leave_room_for_one_download());
    let get = async |path: &str| world.send(scene.request("GET", path, None)).await;
    let first = scene.download(0).await;
    for refused in [get(&scene.file).await, scene.upload(SIZE).await] {
        assert_eq!((refused.status, refused.code().as_str()), (StatusCode::SERVICE_UNAVAILABLE, "NODE_FULL"));
        assert_eq!(refused.headers["retry-after"], "5");
    }
    let small = scene.path_of(&scene.upload(1_000).await);
    assert_eq!(get(&small).await.text, content(1_000));

    let recording = world.settings.transfers.reserve(BUDGET);
    assert_eq!(get(&small).await.status, StatusCode::SERVICE_UNAVAILABLE);
    let (decks, token) = (format!("{}/whiteboards", scene.meeting), world.token("host"));
    let deck = world.ask("POST", &decks, Some(&token), Some(&json!({"name": "Talk", "slides": true}))).await;
    let page = format!("{decks}/{}/slides/1", text(&deck.json()["data"]["id"]));
    let image = |size| format!("--edge\r\nContent-Disposition: form-data; name=\"{size}\"\r\n\r\nRIFF0000WEBPVP8 \r\n");
    let (path, form) = (format!("{page}?pages=1&width=16&height=9"), image("small") + &image("large") + "--edge--\r\n");
    world.ask_as("PUT", &path, Some(&token), "multipart/form-data; boundary=edge", form).await;
    assert_eq!(get(&page).await.text, "RIFF0000WEBPVP8 ");

    assert!(body_of(first).await == content(SIZE), "an admitted download completes");
    drop(recording);
    assert_eq!(scene.download(0).await.status(), StatusCode::PARTIAL_CONTENT);
}

#[tokio::test]
async fn a_stalled_http_1_download_is_closed_and_can_be_resumed() {
    let scene = Scene::new().await;
    let (port, _others) = (Port::of(&scene.open.world).await, scene.leave_room_for_one_download());
    let (mut stream, token) = (port.connect(HttpVersion::Http1).await, scene.open.world.token("host"));
    let head = format!("GET {} HTTP/1.1\r\nHost: meet\r\nAuthorization: Bearer {token}\r\n\r\n", scene.file);
    stream.write_all(head.as_bytes()).await.unwrap();
    timeout(DEADLINE, stream.read_u8()).await.unwrap().unwrap();
    scene.until_there_is_room().await;

    let mut response = String::new();
    timeout(DEADLINE, stream.read_to_string(&mut response)).await.unwrap().unwrap();
    let (_, start) = response.split_once("\r\n\r\n").unwrap();
    assert!(start.len() < SIZE);
    assert!([start.as_bytes(), &body_of(scene.download(start.len()).await).await].concat() == content(SIZE).as_bytes());
}

#[tokio::test]
async fn a_stalled_http_2_download_is_reset_and_its_connection_continues() {
    let scene = Scene::new().await;
    let (port, _others) = (Port::of(&scene.open.world).await, scene.leave_room_for_one_download());
    let mut client = port.http2().await;
    let download = client.sender.send_request(scene.request("GET", &format!("https://meet{}", scene.file), None));
    let download = timeout(DEADLINE, download).await.unwrap().unwrap();
    assert_eq!(download.status(), StatusCode::OK);
    scene.until_there_is_room().await;
    assert!(to_bytes(Body::new(download.into_body()), usize::MAX).await.is_err());
    assert_eq!(client.ask("GET", "/livez", None).await.status, StatusCode::OK);
}
