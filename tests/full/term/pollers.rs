//! Two applications poll one node 2,000 times a second, over REST and BigBlueButton's API, while a class chats there.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use aws_lc_rs::digest::{SHA256, digest};
use futures_util::FutureExt;
use parking_lot::Mutex;
use plenary_tests::bystanders::open_meeting;
use plenary_tests::{Cluster, DEFAULTS, Signalling, now, report_duration, say, setting};
use serde_json::json;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval};

const SECONDS: u32 = 10;

/// More than the node's queue holds, and fewer than the connections that it accepts from one address.
const MAX_UNANSWERED: usize = 6_000;

/// The pollers' idle connections. A general HTTP client would take more CPU time than the node.
type Pool = Arc<Mutex<Vec<BufReader<TcpStream>>>>;

fn signed(secret: &str, call: &str, query: &str) -> String {
    let hash = digest(&SHA256, [call, query, secret].concat().as_bytes());
    let checksum: Vec<String> = hash.as_ref().iter().map(|byte| format!("{byte:02x}")).collect();
    format!("/bigbluebutton/api/{call}?{query}&checksum={}", checksum.concat())
}

/// Sends a request, and returns the status of its response.
async fn poll(node: SocketAddr, pool: Pool, request: Arc<str>) -> Result<u16> {
    let idle = pool.lock().pop();
    let mut stream = match idle {
        Some(stream) => stream,
        None => BufReader::new(TcpStream::connect(node).await?),
    };
    stream.write_all(request.as_bytes()).await?;
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        ensure!(stream.read_line(&mut head).await? > 0, "the node closed the connection");
    }
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")).context("a length")?;
    stream.read_exact(&mut vec![0; length.parse()?]).await?;
    pool.lock().push(stream);
    let status = head.split(' ').nth(1).context("a status")?.parse()?;
    ensure!(status == 200 || status == 503 && head.contains("retry-after: "), "{head}");
    Ok(status)
}

/// Polls at a fixed rate, without waiting for each response. Returns their numbers by status, with 0 for a reset.
async fn flood(node: SocketAddr, requests: [Arc<str>; 2]) -> Result<BTreeMap<u16, u32>> {
    let (rate, pool, mut polls) = (setting("REQUESTS_PER_SECOND", 2_000), Pool::default(), JoinSet::new());
    let mut ticks = interval(Duration::from_secs(1) / rate);
    let (unanswered, began) = (Arc::new(Semaphore::new(MAX_UNANSWERED)), now());
    for request in requests.iter().cycle().take((rate * SECONDS) as usize) {
        ticks.tick().await;
        let permit = Arc::clone(&unanswered).acquire_owned().await?;
        polls.spawn(poll(node, Arc::clone(&pool), Arc::clone(request)).inspect(move |_| drop(permit)));
    }
    report_duration("pollers: sending the requests", began.elapsed(), Duration::from_secs(1) * (SECONDS + 1));
    let mut statuses = BTreeMap::new();
    while let Some(status) = polls.join_next().await {
        // On a slow machine, new connections can overflow the kernel's backlog.
        let status = status?.or_else(|error| match error.downcast_ref::<std::io::Error>() {
            Some(cause) if cause.kind() == std::io::ErrorKind::ConnectionReset => Ok(0),
            Some(_) | None => Err(error),
        })?;
        *statuses.entry(status).or_default() += 1;
    }
    Ok(statuses)
}

#[tokio::test(flavor = "multi_thread")]
async fn pollers_delay_neither_a_class_nor_another_platform() -> Result<()> {
    let cluster = Cluster::start_with(3, 1, DEFAULTS).await?;
    let number = cluster.leader_seen_by(1).await? % 3 + 1;
    let (rest, http) = (cluster.node(number).rest()?, cluster.node(number).ports().http);
    let admin = rest.with_token(cluster.token_with_claims("default", "root", "Root", "admin")?);
    let key = async |application: &str, platform: Option<&str>| {
        let body = json!({"name": application, "application": application, "platform": platform});
        let made = admin.post("/api/keys", body).await?.success()?;
        anyhow::Ok(made["data"]["key"].as_str().context("a key")?.to_owned())
    };
    let (portal, platform) = (key("portal", None).await?, Some("bigbluebutton"));
    let (moodle, canvas) = (key("moodle", platform).await?, key("canvas", platform).await?);
    rest.text(&signed(&moodle, "create", "meetingID=maths")).await?;
    let polled = rest.with_token(&portal).post("/api/meeting", json!({"meeting_name": "Polled"})).await?.success()?;
    let polled = polled["data"]["id"].as_str().context("an id")?;
    let requests = [
        format!("GET /api/meeting/{polled} HTTP/1.1\r\nhost: {http}\r\nauthorization: Bearer {portal}\r\n\r\n"),
        format!("GET {} HTTP/1.1\r\nhost: {http}\r\n\r\n", signed(&moodle, "getMeetingInfo", "meetingID=maths")),
    ];

    let (class, host) = open_meeting(&cluster, number).await?;
    let (host, path) = (rest.with_token(host), format!("/api/meeting/{}", class.id));
    let joined = host.post(&format!("{path}/join"), json!({})).await?.success()?;
    let mut teacher =
        Signalling::join(http, &class.id, joined["data"]["access_token"].as_str().context("a token")?).await?;

    let every_second = || {
        let mut ticks = interval(Duration::from_secs(1));
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        ticks
    };
    let chat = async {
        let (mut ticks, mut longest) = (every_second(), [Duration::ZERO; 2]);
        for _ in 0..SECONDS {
            ticks.tick().await;
            let (message, sent) =
                (json!({"type": "rest", "method": "POST", "path": "chat", "body": {"message": "Hi"}}), now());
            let reply = teacher.request(message).await?;
            ensure!(reply["status"] == 201, "{reply}");
            let (took, asked) = (sent.elapsed(), now());
            host.get(&format!("{path}/chat")).await?.success()?;
            longest = [longest[0].max(took), longest[1].max(asked.elapsed())];
        }
        Ok(longest)
    };
    let open_rooms = async {
        let (mut ticks, mut longest) = (every_second(), Duration::ZERO);
        for room in 0..SECONDS {
            ticks.tick().await;
            for (call, rest_of_query) in [("create", ""), ("join", "&fullName=Ada&role=MODERATOR&redirect=false")] {
                let (url, sent) = (signed(&canvas, call, &format!("meetingID={room}{rest_of_query}")), now());
                let answer = rest.text(&url).await?;
                ensure!(answer.contains("SUCCESS"), "{answer}");
                longest = longest.max(sent.elapsed());
            }
        }
        Ok(longest)
    };
    let (statuses, [message, history], call) =
        tokio::try_join!(flood(http, requests.map(Arc::from)), chat, open_rooms)?;
    say(format!("pollers: responses by status: {statuses:?}"));
    ensure!(statuses.get(&200).is_some_and(|served| *served >= 100 * SECONDS), "the pollers were starved");
    report_duration("pollers: the slowest chat message", message, Duration::from_secs(1));
    report_duration("pollers: the slowest chat history", history, Duration::from_secs(1));
    report_duration("pollers: another platform's slowest call", call, Duration::from_secs(2));
    Ok(())
}
