//! A node answers every invalid input with a stable error code, and a call on it continues undisturbed.

use std::net::{SocketAddr, UdpSocket};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_directory::model::Timestamp;
use plenary_participant::{Participant, Report, SlotKind};
use plenary_protocol::MAX_FRAME_BYTES;
use plenary_tests::{Cluster, DEADLINE, Meeting, Rest, Signalling, rejection, report_duration, say, until};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// How much longer a gap may be than before: one frame at 30 frames per second, so that no frame is missed.
const MAX_EXTRA_GAP: Duration = Duration::from_millis(34);
/// A size in bytes that is far above every size limit.
const OVERSIZED: usize = 10 << 20;
/// The issue time of the expired tokens.
const LONG_AGO: Timestamp = Timestamp::from_millis(0);
/// Text that is not a valid session description.
const NOT_SDP: &str = "v=0\r\nthis is no session description\r\n";

/// Joins over REST as a guest and returns the room token.
async fn room_token(rest: &Rest, meeting: &Meeting, name: &str) -> Result<String> {
    let path = format!("/api/meeting/{}/join", meeting.id);
    let response = rest.post(&path, json!({ "participant_name": name })).await?.success()?;
    Ok(response["data"]["access_token"].as_str().context("access_token")?.to_owned())
}

/// Checks the error code, that there is a message, and that the message names the field or value in question.
fn check(case: &str, response: &Value, code: &str, expected: &str) {
    assert_eq!(response["code"], code, "{case}: {response}");
    let message = response["message"].as_str().unwrap_or_default();
    assert!(message.len() > 10, "{case}: the message is too short: {response}");
    let named = message.contains(expected) || response["errors"].to_string().contains(expected);
    assert!(named, "{case}: `{expected}` is not in the message: {response}");
}

/// Posts 10 MiB and reads while it writes, like curl, so that it sees a response that arrives before the end of the
/// body.
async fn oversized(node: SocketAddr, token: &str) -> Result<String> {
    let (mut reader, mut writer) = tokio::net::TcpStream::connect(node).await?.into_split();
    let head = format!(
        "POST /api/meeting HTTP/1.1\r\nHost: {node}\r\nAuthorization: Bearer {token}\r\n\
         Content-Type: application/json\r\nContent-Length: {OVERSIZED}\r\n\r\n"
    );
    writer.write_all(head.as_bytes()).await?;
    let body = vec![b'x'; OVERSIZED];
    let mut response = vec![0; 4096];
    tokio::select! {
        // The node may have stopped reading; only its response matters.
        length = reader.read(&mut response) => response.truncate(length?),
        () = async { let _ = writer.write_all(&body).await; std::future::pending().await } => {}
    }
    Ok(String::from_utf8_lossy(&response).into_owned())
}

async fn invalid_rest_requests(cluster: &Cluster, meeting: &Meeting) -> Result<()> {
    let anonymous = cluster.node(1).rest()?;
    let host = cluster.host(1)?;
    let create = json!({ "meeting_name": "x" });
    let tokens = cluster.tokens()?;
    let user = tokens.verify_user(&cluster.user_token("old").await?)?;
    let old = tokens.issue_user(&user, LONG_AGO, Duration::from_secs(60))?;

    let response = anonymous.post("/api/meeting", create.clone()).await?;
    assert_eq!(response.status, StatusCode::UNAUTHORIZED);
    check("no token", &response.body, "AUTHENTICATION_REQUIRED", "Authorization");
    let response = anonymous.with_token("not.a.token").post("/api/meeting", create.clone()).await?;
    assert_eq!(response.status, StatusCode::UNAUTHORIZED);
    check("malformed token", &response.body, "INVALID_TOKEN", "Authorization");
    let response = anonymous.with_token(old).post("/api/meeting", create).await?;
    assert_eq!(response.status, StatusCode::UNAUTHORIZED);
    check("expired token", &response.body, "TOKEN_EXPIRED", "Authorization");
    let unknown = format!("/api/meeting/meeting_{}", "0".repeat(32));
    let response = host.get(&unknown).await?;
    assert_eq!(response.status, StatusCode::NOT_FOUND);
    check("unknown meeting", &response.body, "MEETING_NOT_FOUND", "meeting");
    let path = format!("/api/meeting/{}/join", meeting.id);
    let response = anonymous.send(Method::POST, &path, Some("{\"participant_name\": ".to_owned())).await?;
    assert_eq!(response.status, StatusCode::BAD_REQUEST);
    check("malformed JSON", &response.body, "MALFORMED_JSON", "JSON");
    let response = host.post("/api/meeting", json!({ "meeting_name": ["x"] })).await?;
    ensure!(response.status.is_client_error(), "{}", response.status);
    check("wrong type", &response.body, "VALIDATION_FAILED", "meeting_name");
    let response = oversized(cluster.node(1).ports().http, &cluster.user_token("host").await?).await?;
    assert!(response.starts_with("HTTP/1.1 413 "), "{response}");
    assert!(response.contains("\"PAYLOAD_TOO_LARGE\"") && response.contains("557056 bytes"), "{response}");
    Ok(())
}

async fn invalid_joins(cluster: &Cluster, meeting: &Meeting) -> Result<()> {
    let rest = cluster.node(1).rest()?;
    let http = cluster.node(1).ports().http;
    let other = cluster.create_live_meeting().await?;
    let good = room_token(&rest, meeting, "good").await?;
    let foreign = room_token(&rest, &other, "foreign").await?;
    let tokens = cluster.tokens()?;
    let old = tokens.issue_room(&tokens.verify_room(&good)?, LONG_AGO)?;
    let unknown = format!("meeting_{}", "0".repeat(32));
    let table = [
        ("no token", meeting.id.as_str(), String::new(), "INVALID_TOKEN", "token"),
        ("user token", &meeting.id, cluster.user_token("user").await?, "INVALID_TOKEN", "token"),
        ("expired token", &meeting.id, old, "TOKEN_EXPIRED", "token"),
        ("token of another meeting", &meeting.id, foreign, "TOKEN_MEETING_MISMATCH", "meeting"),
        ("unknown meeting", &unknown, good, "TOKEN_MEETING_MISMATCH", "meeting"),
    ];
    for (case, meeting, token, code, expected) in table {
        let mut signalling = Signalling::open(http).await?;
        let response = signalling.request(json!({ "type": "join", "meeting": meeting, "token": token })).await?;
        check(case, &response, code, expected);
    }
    Ok(())
}

async fn invalid_signalling(cluster: &Cluster, meeting: &Meeting) -> Result<()> {
    let rest = cluster.node(1).rest()?;
    let http = cluster.node(1).ports().http;
    let token = room_token(&rest, meeting, "client").await?;

    let mut client = Signalling::open(http).await?;
    let response = client.request(json!({ "type": "publish", "tracks": [] })).await?;
    check("a request before joining", &response, "NOT_JOINED", "join");

    let mut client = Signalling::join(http, &meeting.id, &token).await?;
    client.send("{\"v\":1,\"id\":").await?;
    let response = client.until(|frame| frame["type"] == "error").await?;
    check("malformed JSON", &response, "MALFORMED_MESSAGE", "JSON");

    let mut client = Signalling::join(http, &meeting.id, &token).await?;
    let response = client.request(json!({ "type": "dance" })).await?;
    check("unknown type", &response, "UNKNOWN_TYPE", "dance");
    let response = client.request(json!({ "type": "offer", "sdp": NOT_SDP, "tracks": [], "slots": [] })).await?;
    check("malformed SDP", &response, "MALFORMED_SDP", "sdp");

    let mut client = Signalling::join(http, &meeting.id, &token).await?;
    // The node may close the connection before everything is sent.
    let _ = client.send(&"x".repeat(OVERSIZED)).await;
    let last = client.remainder().await?;
    let error = last.iter().find(|frame| frame["code"] == "MESSAGE_TOO_LARGE").context("no error before the close")?;
    check("10 MiB", error, "MESSAGE_TOO_LARGE", &MAX_FRAME_BYTES.to_string());
    Ok(())
}

/// The sum of a counter over all label values.
fn counter(metrics: &str, name: &str) -> f64 {
    let has_name = |line: &&str| line.split(['{', ' ']).next() == Some(name);
    metrics.lines().filter(has_name).filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum()
}

async fn invalid_datagrams(cluster: &Cluster) -> Result<()> {
    let rest = cluster.node(1).rest()?;
    let metrics = rest.text("/metrics").await?;
    for name in [
        "plenary_media_worker_stalls_total{",
        "plenary_media_client_round_trip_seconds{",
        "plenary_http_refused_total 0",
        "plenary_signal_refused_total 0",
        "plenary_link_refused_total{reason=\"unknown_authority\"} 0",
    ] {
        assert!(metrics.contains(name), "{name} is missing: a node must export metrics from the start");
    }
    let before = counter(&metrics, "plenary_media_unknown_datagrams_total");
    let socket = UdpSocket::bind("127.0.0.1:0")?;
    socket.set_read_timeout(Some(Duration::from_millis(500)))?;
    let address: SocketAddr = cluster.node(1).ports().media[0];
    // Datagrams that begin like STUN without integrity, DTLS, RTP and RTCP, an empty one, and others.
    let mut stun = vec![0, 1, 0, 0, 0x21, 0x12, 0xa4, 0x42];
    stun.resize(20, 7);
    let shapes = [stun, vec![22; 300], vec![0x80; 1200], vec![0x80, 200, 0, 6, 1, 1, 1, 1], vec![0xff; 64], vec![0]];
    for shape in &shapes {
        for _ in 0..50 {
            socket.send_to(shape, address)?;
        }
    }
    until("the datagrams are counted", async || {
        let now = counter(&rest.text("/metrics").await?, "plenary_media_unknown_datagrams_total");
        Ok((now >= before + 250.0).then_some(()))
    })
    .await?;
    let mut buffer = [0; 1500];
    assert!(socket.recv_from(&mut buffer).is_err(), "the node responded to an invalid datagram");
    Ok(())
}

async fn self_signed_certificates(cluster: &Cluster) -> Result<()> {
    let ports = cluster.node(1).ports().clone();
    for (address, protocol) in [(ports.control, "plenary-control/1"), (ports.media_link, "plenary-media/1")] {
        let closed = rejection(address, protocol).await?;
        assert!(closed.contains("certificate") || closed.contains("CA"), "{protocol}: {closed}");
    }
    until("the log has both rejections with their reason", async || {
        let log = cluster.node(1).log();
        let refused =
            log.lines().filter(|line| line.contains("node link refused") && line.contains("unknown_authority"));
        Ok((refused.count() >= 2).then_some(()))
    })
    .await
}

/// The longest time without a new frame at `subscriber`, until it has received `frames` more.
async fn longest_gap(subscriber: &Participant, publisher: u64, frames: u64) -> Result<Duration> {
    subscriber.measure().await;
    let seen = subscriber.report().await.frames_from(publisher, SlotKind::Video);
    let more = |report: &Report| report.frames_from(publisher, SlotKind::Video) >= seen + frames;
    Ok(subscriber.wait_for(more, DEADLINE).await.context("no frames arrive")?.longest_gap(SlotKind::Video))
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_input_gets_errors_and_does_not_disturb_the_call() -> Result<()> {
    let mut cluster = Cluster::start(1).await?;
    let meeting = cluster.create_live_meeting().await?;
    let ada = Participant::join(cluster.participant_options(1, &meeting, "Ada")).await?;
    let bob = Participant::join(cluster.participant_options(1, &meeting, "Bob")).await?;
    longest_gap(&bob, ada.publisher(), 30).await.context("before the invalid input")?;
    let before = longest_gap(&bob, ada.publisher(), 150).await?;
    let pid = cluster.node(1).pid()?;

    bob.measure().await;
    invalid_rest_requests(&cluster, &meeting).await.context("REST")?;
    invalid_joins(&cluster, &meeting).await.context("joins")?;
    invalid_signalling(&cluster, &meeting).await.context("signalling")?;
    invalid_datagrams(&cluster).await.context("datagrams")?;
    self_signed_certificates(&cluster).await.context("certificates")?;

    let during = bob.report().await.longest_gap(SlotKind::Video);
    say(format!("invalid input: longest gap {during:.0?}, before {before:.0?}, pid {pid} before and after"));
    report_duration("the longest gap during invalid input", during, before + MAX_EXTRA_GAP);
    assert_eq!(cluster.node(1).pid()?, pid);
    assert!(cluster.is_running(1), "the node has ended");
    longest_gap(&bob, ada.publisher(), 30).await.context("after the invalid input")?;
    Ok(())
}
