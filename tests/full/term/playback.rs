//! Thousands of slow viewers behind one address, on three nodes of 1 GB, beside a class that is being recorded. One of the
//! nodes has no copy of the video.

use std::fs;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_participant::{Options, Participant};
use plenary_tests::bystanders::voice;
use plenary_tests::{Cluster, Node, Rest, Signalling, now, report_duration, say, setting, until};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::JoinSet;
use tokio::time::interval;

const SETTINGS: &str = "[limits]\n[memory]\nlimit_mb = 1000\n";

const VIDEO_BYTES: usize = 20_000_000;

/// The growth of the nodes' memory and of their sockets' queues.
const MAX_BYTES_PER_VIEWER: u64 = 150_000;

const PAGES: usize = 6;

/// The time for each page. Together, they let each viewer take further pieces of the video.
const PAGE_TIME: Duration = Duration::from_secs(4);

/// The time for adding a page, showing it, reading it on each node, and writing a message.
const MAX_TURN: Duration = Duration::from_secs(1);

#[tokio::test(flavor = "multi_thread")]
async fn slow_viewers_cause_no_memory_pressure_and_harm_no_class() -> Result<()> {
    let (count, rate) = (setting("VIEWERS", 5_000), setting("VIEWER_KBPS", 32) as usize * 125);
    let cluster = Cluster::start_with(3, 1, SETTINGS).await?;
    let class = Class::start(&cluster).await?;
    let video = class.share_video().await?;
    let before = memory(&cluster)?;

    let mut viewers = JoinSet::new();
    let nodes = cluster.nodes().iter().map(|node| node.ports().http).cycle().take(count as usize);
    let mut opened = stream::iter(nodes).map(|node| open(node, &video)).buffer_unordered(100);
    while let Some(stream) = opened.try_next().await? {
        viewers.spawn(watch(stream, rate));
    }
    let (mut pages, mut slowest, mut peak) = (interval(PAGE_TIME), Duration::ZERO, 0);
    for page in 1..=PAGES {
        pages.tick().await;
        let began = now();
        class.turn_to(&cluster, page).await.with_context(|| format!("page {page}"))?;
        (slowest, peak) = (slowest.max(began.elapsed()), peak.max(memory(&cluster)?));
    }
    report_duration("a slide and a message", slowest, MAX_TURN);
    if let Some(ended) = viewers.try_join_next() {
        bail!("a viewer was cut off: {ended:?}");
    }
    for node in cluster.nodes() {
        ensure!(!node.log().contains("running out of memory"), "{}", node.tail());
        say(format!("{} KiB, and {} in sockets", node.process_status("RssAnon")?, queued_bytes(node)? / 1024));
    }
    let each = peak.saturating_sub(before) / u64::from(count);
    say(format!("{each} bytes for each of {count} viewers"));
    ensure!(each <= MAX_BYTES_PER_VIEWER, "a viewer takes {each} bytes");
    class.finish_recording().await?;

    viewers.shutdown().await;
    for node in cluster.nodes() {
        until("the budget is returned", async || Ok((node.metric("plenary_transfers").await? == 0).then_some(())))
            .await?;
    }
    Ok(())
}

/// The bytes in the nodes' memory and in the queues of their clients' sockets.
fn memory(cluster: &Cluster) -> Result<u64> {
    cluster.nodes().iter().map(|node| Ok(node.process_status("RssAnon")? * 1024 + queued_bytes(node)?)).sum()
}

fn queued_bytes(node: &Node) -> Result<u64> {
    let (sockets, port) = (fs::read_to_string("/proc/net/tcp")?, format!(":{:04X}", node.ports().http.port()));
    let queue = |line: &str| {
        let mut fields = line.split_whitespace();
        fields.nth(1).filter(|local| local.ends_with(&port))?;
        u64::from_str_radix(fields.nth(2)?.split_once(':')?.0, 16).ok()
    };
    Ok(sockets.lines().filter_map(queue).sum())
}

async fn open(node: SocketAddr, path: &str) -> Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    // The viewers' own buffers would otherwise take gigabytes of this machine.
    socket.set_recv_buffer_size(16_384)?;
    let (mut stream, mut status) = (socket.connect(node).await?, [0; 12]);
    stream.write_all(format!("GET {path} HTTP/1.1\r\nHost: {node}\r\nRange: bytes=0-\r\n\r\n").as_bytes()).await?;
    stream.read_exact(&mut status).await?;
    ensure!(status.ends_with(b"206"), "a viewer got {}", String::from_utf8_lossy(&status));
    Ok(stream)
}

/// Reads so many bytes a second, until that fails.
async fn watch(mut stream: TcpStream, rate: usize) -> std::io::Error {
    let (mut seconds, mut buffer) = (interval(Duration::from_secs(2)), vec![0; 2 * rate]);
    loop {
        seconds.tick().await;
        if let Err(error) = stream.read_exact(&mut buffer).await {
            return error;
        }
    }
}

/// A meeting that is being recorded, with a speaker and a deck of slides.
struct Class {
    host: Rest,
    path: String,
    deck: String,
    _present: (Signalling, Participant),
}

fn text(value: &Value) -> Result<&str> {
    value.as_str().context("a text")
}

impl Class {
    async fn start(cluster: &Cluster) -> Result<Self> {
        let (meeting, host) = (cluster.create_live_meeting().await?, cluster.host(1)?);
        let (path, token) = (format!("/api/meeting/{}", meeting.id), cluster.user_token("ada").await?);
        let joined = host.post(&format!("{path}/join"), json!({})).await?.success()?;
        let present =
            Signalling::join(cluster.node(1).ports().http, &meeting.id, text(&joined["data"]["access_token"])?);
        let speaker = Participant::join(Options { user_token: Some(token.clone()), ..voice(cluster, 1, &meeting) });
        let present = (present.await?, speaker.await?);
        host.with_token(token)
            .post(&format!("{path}/recordings/consent"), json!({"consent": true}))
            .await?
            .success()?;
        host.post(&format!("{path}/recordings/start"), json!({})).await?.success()?;
        let deck =
            host.post(&format!("{path}/whiteboards"), json!({"name": "Talk", "slides": true})).await?.success()?;
        let deck = format!("{path}/whiteboards/{}", text(&deck["data"]["id"])?);
        Ok(Self { host, path, deck, _present: present })
    }

    /// Stores a file, which is read like a composite. Returns the path of a link to it.
    async fn share_video(&self) -> Result<String> {
        let upload = self.host.request(Method::POST, &format!("{}/files?name=class.mp4", self.path));
        let stored: Value = upload.body(vec![7; VIDEO_BYTES]).send().await?.error_for_status()?.json().await?;
        let link = format!("{}/files/{}/link", self.path, text(&stored["data"]["files"][0]["id"])?);
        let link = self.host.get(&link).await?.success()?;
        Ok(format!("/api/{}", text(&link["data"]["url"])?.split_once("/api/").context("a path")?.1))
    }

    async fn turn_to(&self, cluster: &Cluster, page: usize) -> Result<()> {
        let (path, image) =
            (format!("{}/slides/{page}", self.deck), format!("RIFF0000WEBPVP8 {}", "x".repeat(200_000)));
        let field = |size| format!("--edge\r\nContent-Disposition: form-data; name=\"{size}\"\r\n\r\n{image}\r\n");
        let upload = self.host.request(Method::PUT, &format!("{path}?pages={PAGES}&width=1600&height=900"));
        let upload = upload.header("content-type", "multipart/form-data; boundary=edge");
        upload.body(field("small") + &field("large") + "--edge--\r\n").send().await?.error_for_status()?;
        let show = json!({"shown": true, "page": page}).to_string();
        self.host.send(Method::PATCH, &self.deck, Some(show)).await?.success()?;
        for node in 1..=3 {
            let read = cluster.host(node)?.request(Method::GET, &path).send().await?.error_for_status()?;
            ensure!(read.text().await? == image, "node {node} has another image");
        }
        self.host.post(&format!("{}/chat", self.path), json!({"message": "Any questions?"})).await?.success().map(drop)
    }

    async fn finish_recording(&self) -> Result<()> {
        let path = format!("{}/recordings", self.path);
        self.host.post(&format!("{path}/stop"), json!({})).await?.success()?;
        let mut seconds = interval(Duration::from_secs(1));
        let id = until("the recording is ready", async || {
            // Stay within the host's rate limit.
            seconds.tick().await;
            let first = self.host.get(&path).await?.success()?["data"]["recordings"][0].take();
            Ok(first["id"].as_str().filter(|_| first["status"] == "ready").map(str::to_owned))
        })
        .await?;
        let recording = self.host.get(&format!("{path}/{id}")).await?.success()?["data"].take();
        ensure!(recording["gaps"] == json!([]) && recording["tracks"][0].is_object(), "{recording}");
        Ok(())
    }
}
