//! Participants with real sockets on the loopback interface, against a minimal node.

use std::net::{Ipv4Addr, SocketAddr};

use futures_util::{SinkExt, StreamExt};
use plenary_protocol::{
    ErrorCode, MoveReason, Push, PushFrame, Reply, ReplyFrame, RequestFrame, Resumption, StandbyNode, VERSION,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio_tungstenite::accept_async;
use tokio_tungstenite::tungstenite::Message;

use super::*;
use crate::echo::Echo;
use crate::report::SlotKind;
use crate::signalling::Received;

const DEADLINE: Duration = Duration::from_secs(10);

/// The behaviour of the node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Behavior {
    /// Sends published media back.
    Echo,
    /// Sends published media back, and asks everyone to move to another node.
    Drain,
    /// Rejects a join at the REST API.
    RefuseByRest,
    /// Rejects a join in signalling.
    RefuseBySignalling,
    /// Never answers a request.
    Silent,
}

/// Starts a node, which runs until the returned set is dropped.
async fn node(behavior: Behavior) -> (String, JoinSet<()>) {
    node_with(behavior, None).await
}

/// Starts a node whose sessions can continue on the node at `standby`.
async fn node_with(behavior: Behavior, standby: Option<String>) -> (String, JoinSet<()>) {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let mut tasks = JoinSet::new();
    tasks.spawn(async move {
        let mut connections = JoinSet::new();
        loop {
            let (stream, _) = listener.accept().await.unwrap();
            connections.spawn(serve(stream, behavior, standby.clone()));
        }
    });
    (url, tasks)
}

async fn serve(mut stream: TcpStream, behavior: Behavior, standby: Option<String>) {
    let mut beginning = [0; 4];
    stream.peek(&mut beginning).await.unwrap();
    if beginning == *b"POST" {
        let (status, body) = match behavior {
            Behavior::RefuseByRest => ("409 Conflict", r#"{"success":false,"code":"MEETING_FULL","message":"full"}"#),
            Behavior::Echo | Behavior::Drain | Behavior::RefuseBySignalling | Behavior::Silent => {
                ("200 OK", r#"{"success":true,"data":{"access_token":"jwt","participant_id":"participant_1"}}"#)
            }
        };
        let mut request = [0; 4096];
        let length = stream.read(&mut request).await.unwrap();
        assert!(request[..length].starts_with(b"POST /api/meeting/meeting_1/join HTTP/1.1\r\n"));
        let head = format!("HTTP/1.1 {status}\r\ncontent-length: {}\r\nconnection: close\r\n\r\n", body.len());
        stream.write_all(format!("{head}{body}").as_bytes()).await.unwrap();
    } else {
        serve_session(stream, behavior, standby).await;
    }
}

async fn serve_session(stream: TcpStream, behavior: Behavior, standby: Option<String>) {
    let mut messages = accept_async(stream).await.unwrap();
    let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let mut echo = Echo::new(clock::now(), socket.local_addr().unwrap());
    let mut buffer = [0; 2048];
    loop {
        for (destination, contents) in echo.drain() {
            socket.send_to(&contents, destination).await.unwrap();
        }
        tokio::select! {
            message = messages.next() => {
                let Some(Ok(Message::Text(text))) = message else { return };
                if let Some(mut reply) = answer(&mut echo, behavior, &text) {
                    if let Reply::Joined(joined) = &mut reply.reply {
                        let standbys = vec![StandbyNode { node: 2, url: standby.clone() }];
                        joined.resume = standby.as_ref().map(|_| Resumption { ticket: "ticket".to_owned(), standbys, ..Resumption::default() });
                    }
                    let has_joined = matches!(reply.reply, Reply::Joined(_));
                    messages.send(Message::text(serde_json::to_string(&reply).unwrap())).await.unwrap();
                    if has_joined && behavior == Behavior::Drain {
                        let push = Push::Move { reason: MoveReason::Draining, to: None };
                        let push = PushFrame { v: VERSION, seq: 1, push };
                        messages.send(Message::text(serde_json::to_string(&push).unwrap())).await.unwrap();
                    }
                }
            }
            received = socket.recv_from(&mut buffer) => {
                let (length, source) = received.unwrap();
                echo.handle_datagram(clock::now(), source, &buffer[..length]);
            }
            () = tokio::time::sleep_until(echo.timeout.into()) => echo.handle_timeout(clock::now()),
        }
    }
}

fn answer(echo: &mut Echo, behavior: Behavior, text: &str) -> Option<ReplyFrame> {
    let error = |code, message: &str| {
        let (message, errors) = (message.to_owned(), Vec::new());
        Reply::Error(ProtocolError { code, message, errors, retry_after_ms: None, to: None })
    };
    let Ok(RequestFrame { id, request, .. }) = serde_json::from_str(text) else {
        return Some(ReplyFrame { v: VERSION, re: 0, reply: error(ErrorCode::MalformedMessage, "not a request") });
    };
    let reply = match behavior {
        Behavior::Echo | Behavior::Drain | Behavior::RefuseByRest => echo.answer(&request),
        Behavior::RefuseBySignalling => error(ErrorCode::InvalidToken, "token: not one of ours"),
        Behavior::Silent => return None,
    };
    Some(ReplyFrame { v: VERSION, re: id, reply })
}

fn options(url: &str) -> Options {
    Options { deadline: DEADLINE, ..Options::new(url, "meeting_1", "Ada") }
}

#[tokio::test]
async fn media_flows_over_real_sockets() {
    let (url, _node) = node(Behavior::Echo).await;
    let ada = Participant::join(options(&url)).await.unwrap();
    assert_eq!(ada.id(), "participant_1");
    let seed = ada.publisher();
    let flows = |report: &Report| {
        report.frames_from(seed, SlotKind::Video) >= 30 && report.frames_from(seed, SlotKind::Audio) >= 50
    };
    let report = ada.wait_for(flows, DEADLINE).await.unwrap();
    let video = &report.slots_of(SlotKind::Video).next().unwrap().stats;
    assert_eq!((video.hash_mismatches, video.foreign_packets, video.timestamp_faults), (0, 0, 0));
    assert!(report.connected && report.ended.is_none());
    assert!(report.network.received > 0 && report.published_rtp_bytes() > 0);

    ada.measure().await;
    ada.set_muted(SourceName::Camera, true).await;
    let muted = |report: &Report| report.published[&SourceName::Camera].muted;
    ada.wait_for(muted, DEADLINE).await.unwrap();
    let still = |report: &Report| report.longest_gap(SlotKind::Video) > Duration::from_millis(300);
    ada.wait_for(still, DEADLINE).await.unwrap();

    let report = ada.leave().await;
    assert_eq!(report.ended, Some(Ended::Left));
}

#[tokio::test]
async fn a_wait_times_out_with_the_current_state() {
    let (url, _node) = node(Behavior::Echo).await;
    let ada = Participant::join(options(&url)).await.unwrap();
    let never = ada.wait_for(|report| report.offers > 1, Duration::from_millis(50)).await.unwrap_err();
    assert_eq!(never.report.offers, 1);
    assert_eq!(ada.abort().await.ended, Some(Ended::Aborted));
}

#[tokio::test]
async fn a_lost_node_ends_the_participant() {
    let (url, node) = node(Behavior::Echo).await;
    let ada = Participant::join(options(&url)).await.unwrap();
    drop(node);
    let ended = |report: &Report| matches!(report.ended, Some(Ended::SignallingLost { .. }));
    let report = ada.wait_for(ended, DEADLINE).await.unwrap();
    assert_eq!(report.offers, 1, "the last report stays");
    ada.set_speech(Speech::Silent).await;
    ada.wait_for(|report| report.offers > 1, DEADLINE).await.unwrap_err();
}

#[tokio::test]
async fn a_participant_continues_on_the_standby_of_a_lost_node() {
    let (standby, _other) = node(Behavior::Echo).await;
    let (url, lost) = node_with(Behavior::Echo, Some(standby)).await;
    let ada = Participant::join(options(&url).resuming()).await.unwrap();
    let seed = ada.publisher();
    let frames = |report: &Report| report.frames_from(seed, SlotKind::Audio);
    let before = frames(&ada.wait_for(|report| frames(report) >= 20, DEADLINE).await.unwrap());
    drop(lost);
    let report = ada.wait_for(|report| frames(report) >= before + 50, DEADLINE).await.unwrap();
    let [moved] = report.moves[..] else { panic!("one move, not {:?}", report.moves) };
    assert!(moved.audio_gap() <= Some(report.longest_gap(SlotKind::Audio)), "{moved:?}");
    assert_eq!((report.offers, report.roster_leaves, report.ended), (2, 0, None));
    assert_eq!(ada.leave().await.ended, Some(Ended::Left));
}

#[tokio::test]
async fn a_participant_continues_over_a_warm_standby() {
    let (standby, _other) = node(Behavior::Echo).await;
    let (url, lost) = node_with(Behavior::Echo, Some(standby)).await;
    let ada = Participant::join(options(&url).warm()).await.unwrap();
    let frames = |report: &Report| report.frames_from(ada.publisher(), SlotKind::Audio);
    let is_ready = |report: &Report| report.has_warm_standby && frames(report) >= 20;
    let before = frames(&ada.wait_for(is_ready, DEADLINE).await.unwrap());
    drop(lost);
    let report = ada.wait_for(|report| frames(report) >= before + 50, DEADLINE).await.unwrap();
    let video = &report.slots_of(SlotKind::Video).next().unwrap().stats;
    assert_eq!((video.hash_mismatches, video.timestamp_faults), (0, 0));
    assert_eq!((report.moves.len(), report.offers, report.ended), (1, 2, None));
}

/// Acts as a standby node on this listener, and refuses one join.
async fn refuse_join(listener: TcpListener) {
    loop {
        // The client may abandon a standby connection and open a new one that joins immediately.
        let Ok(mut messages) = accept_async(listener.accept().await.unwrap().0).await else { continue };
        while let Some(Ok(Message::Text(text))) = messages.next().await {
            let RequestFrame { id, request, .. } = serde_json::from_str(&text).unwrap();
            let is_join = matches!(request, Request::Join { .. });
            let (code, message, errors) = (ErrorCode::MeetingFull, "full".to_owned(), Vec::new());
            let refusal = Reply::Error(ProtocolError { code, message, errors, retry_after_ms: None, to: None });
            let reply = if is_join { refusal } else { Reply::StandingBy { node: 2, entry: None } };
            let reply = serde_json::to_string(&ReplyFrame { v: VERSION, re: id, reply }).unwrap();
            messages.send(Message::text(reply)).await.unwrap();
            if is_join {
                return;
            }
        }
    }
}

#[tokio::test]
async fn a_participant_stays_on_its_node_when_the_other_one_refuses_it() {
    let other = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let standby = format!("http://{}", other.local_addr().unwrap());
    let (url, _node) = node_with(Behavior::Drain, Some(standby)).await;
    let ada = Participant::join(options(&url).resuming()).await.unwrap();
    timeout(DEADLINE, refuse_join(other)).await.unwrap();
    let frames = |report: &Report| report.frames_from(ada.publisher(), SlotKind::Audio);
    let before = frames(&ada.report().await);
    let report = ada.wait_for(|report| frames(report) >= before + 50, DEADLINE).await.unwrap();
    assert_eq!((report.moves.len(), report.ended), (0, None));
}

#[tokio::test]
async fn errors_name_the_step_that_failed() {
    let (url, _rest) = node(Behavior::RefuseByRest).await;
    let refused = Participant::join(options(&url)).await.unwrap_err();
    assert!(
        matches!(&refused, JoinError::Rest(RestError::Refused { code, .. }) if code == "MEETING_FULL"),
        "{refused:?}"
    );

    let (url, _signalling) = node(Behavior::RefuseBySignalling).await;
    let refused = Participant::join(options(&url)).await.unwrap_err();
    assert!(matches!(&refused, JoinError::Rejected(error) if error.code == ErrorCode::InvalidToken), "{refused:?}");

    let (url, _silent) = node(Behavior::Silent).await;
    let impatient = Options { deadline: Duration::from_millis(200), ..options(&url) };
    let late = Participant::join(impatient).await.unwrap_err();
    assert!(matches!(late, JoinError::TimedOut(_)), "{late:?}");

    // A socket that is bound but not listening refuses connections, and keeps other tests off its port.
    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
    let nobody: SocketAddr = closed.local_addr().unwrap();
    let refused = Participant::join(options(&format!("http://{nobody}"))).await.unwrap_err();
    assert!(matches!(refused, JoinError::Rest(RestError::Unreachable(_))), "{refused:?}");
}

#[tokio::test]
async fn the_signalling_client_sends_any_message() {
    let (url, node) = node(Behavior::Echo).await;
    let mut signalling = Signalling::connect(&url).await.unwrap();
    assert_eq!(signalling.ask(Request::Ping).await.unwrap(), Reply::Ok);
    signalling.send_text("{").await.unwrap();
    let Reply::Error(error) = signalling.reply().await.unwrap() else { panic!("no error") };
    assert_eq!(error.code, ErrorCode::MalformedMessage);
    drop(node);
    match signalling.receive().await {
        Ok(Received::Closed { .. }) | Err(SignallingError::Broken(_)) => {}
        other => panic!("still open: {other:?}"),
    }
    let wrong = Signalling::connect("ftp://127.0.0.1:1").await.unwrap_err();
    assert!(matches!(wrong, SignallingError::Scheme(_)));
}
