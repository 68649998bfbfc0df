//! A client that follows the steps of Pion, on which LiveKit's Go SDK is built. It publishes on any m-line without a sender.

use livekit_protocol::participant_info::State;
use livekit_protocol::{AddTrackRequest, JoinRequest, SessionDescription, SubscriptionError, UpdateSubscription};
use plenary_api::ports::media::{MediaCommand, MediaEvent};
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{ControlRequest, Source};
use prost::Message as _;
use serde_json::json;

use super::connection::{camera, inject, microphone, publish, take_commands};
use super::grants::session_of;
use super::{Application, Client, Request, Response, connect, with_request};
use crate::support::socket::LiveServer;

/// An offer as the media worker gets it, and the answer to it.
struct Negotiated {
    sdp: String,
    tracks: Vec<(String, Source)>,
    slots: Vec<String>,
    /// The sids of the tracks that the client receives.
    received: Vec<String>,
}

async fn join(application: &Application<'_>, path: &str) -> Client {
    let token = application.token("ada", "lab", &json!({}));
    let mut client = connect(application.server, &format!("{path}?sdk=go"), &token).await.unwrap();
    client.joined().await;
    client
}

fn receiving(kind: &str) -> String {
    format!("m={kind} 9 UDP/TLS/RTP/SAVPF 96\r\na=recvonly\r\n")
}

fn sending(kind: &str, track: &str, ssrc: u32) -> String {
    format!("m={kind} 9 UDP/TLS/RTP/SAVPF 96\r\na=ssrc:{ssrc} cname:go\r\na=msid:go {track}\r\na=sendrecv\r\n")
}

/// Offers these m-lines, with their positions as mids.
async fn negotiate(server: &LiveServer, client: &mut Client, lines: &[String]) -> Negotiated {
    let lines: Vec<_> = lines.iter().enumerate().map(|(mid, line)| format!("{line}a=mid:{mid}\r\n")).collect();
    let sdp = format!("v=0\r\n{}", lines.concat());
    client.send(Request::Offer(SessionDescription { sdp, ..Default::default() })).await;
    let answer = client.until(|message| if let Response::Answer(answer) = message { Some(answer) } else { None }).await;
    let mut offers = take_commands(server, |_, command| {
        let MediaCommand::Offer { sdp, tracks, slots, .. } = command else { return None };
        Some((sdp.clone(), tracks.clone(), slots.clone()))
    });
    let (sdp, tracks, slots) = offers.pop().unwrap();
    Negotiated { sdp, tracks, slots, received: answer.mid_to_track_id.values().cloned().collect() }
}

#[tokio::test]
async fn only_go_clients_are_prompted_to_nominate_on_both_connections() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    for (sdk, expected) in [("go", true), ("GO", true), ("js", false)] {
        let token = application.token("ada", sdk, &json!({}));
        let mut ada = connect(&server, &format!("/rtc?sdk={sdk}"), &token).await.unwrap();
        ada.joined().await;
        ada.pending().await;
        let prompts = take_commands(&server, |_, command| {
            let MediaCommand::Control(ControlRequest::Configure(options)) = command else { return None };
            Some(options.prompts_nomination)
        });
        assert_eq!(prompts, [expected; 2], "{sdk}");
    }
}

#[tokio::test]
async fn a_subscriber_publishes_on_the_m_line_of_a_slot() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let (mut bob, _) = application.join("bob", "lab", &json!({})).await;
    let sid = publish(&mut bob, microphone()).await.sid;
    let mut ada = join(&application, "/rtc/v1").await;
    negotiate(&server, &mut ada, &[receiving("audio")]).await;

    publish(&mut ada, microphone()).await;
    let lines = [sending("audio", "microphone", 1)];
    let shared = negotiate(&server, &mut ada, &lines).await;
    assert_eq!(shared.tracks, [("0".to_owned(), Source::Microphone)]);
    assert_eq!((shared.slots, shared.received), (vec!["0".to_owned()], vec![sid]));
    assert!(shared.sdp.contains("a=sendrecv"), "{}", shared.sdp);

    bob.send(Request::Leave(Default::default())).await;
    ada.until(|message| {
        let Response::Update(update) = message else { return None };
        update.participants.iter().any(|one| one.state() == State::Disconnected).then_some(())
    })
    .await;
    let alone = negotiate(&server, &mut ada, &lines).await;
    assert_eq!(alone.tracks, shared.tracks);
    assert!(alone.sdp.contains("a=sendonly") && alone.received.is_empty(), "{}", alone.sdp);
}

#[tokio::test]
async fn a_subscription_leaves_an_m_line_on_which_simulcast_is_published() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let (mut bob, _) = application.join("bob", "lab", &json!({})).await;
    let sid = publish(&mut bob, camera(&["vp8"])).await.sid;
    let mut ada = join(&application, "/rtc/v1").await;
    negotiate(&server, &mut ada, &[receiving("video")]).await;

    publish(&mut ada, camera(&["vp8"])).await;
    let layers = format!("{}a=simulcast:send q;h;f\r\n", sending("video", "camera", 1));
    assert!(negotiate(&server, &mut ada, std::slice::from_ref(&layers)).await.received.is_empty());
    let asked = |message| if let Response::MediaSectionsRequirement(more) = message { Some(more) } else { None };
    assert_eq!(ada.until(asked).await.num_videos, 1);
    let moved =
        negotiate(&server, &mut ada, &[format!("{layers}a=simulcast:recv q;h;f\r\n"), receiving("video")]).await;
    assert_eq!(moved.received, [sid]);
    assert!(!moved.sdp.contains("a=simulcast:recv"), "{}", moved.sdp);
}

#[tokio::test]
async fn a_track_is_published_on_the_m_line_of_an_ended_one() {
    for (path, ends_first) in [("/rtc", true), ("/rtc", false), ("/rtc/v1", true), ("/rtc/v1", false)] {
        let server = LiveServer::new().await;
        let application = Application::of(&server, "campus").await;
        let mut ada = join(&application, path).await;
        let first = publish(&mut ada, microphone()).await.sid;
        negotiate(&server, &mut ada, &[sending("audio", "microphone", 1)]).await;
        if ends_first {
            assert!(negotiate(&server, &mut ada, &[receiving("audio")]).await.tracks.is_empty());
        }
        // The SDK does not wait for the response before it offers.
        ada.send(Request::AddTrack(microphone())).await;
        let again = negotiate(&server, &mut ada, &[sending("audio", "microphone", 2)]).await;
        assert_eq!(again.tracks, [("0".to_owned(), Source::Microphone)], "{path} {ends_first}");
        let seen = application.join("bob", "lab", &json!({})).await.1.other_participants.remove(0).tracks;
        assert!(seen.len() == 1 && seen[0].sid != first, "{path} {ends_first}: {seen:?}");
    }
}

#[tokio::test]
async fn two_tracks_with_the_same_id_and_name_are_both_published() {
    let server = LiveServer::new().await;
    let mut ada = join(&Application::of(&server, "campus").await, "/rtc").await;
    let lines = [1, 2].map(|ssrc| sending("audio", "microphone", ssrc));
    for count in 1..=2 {
        ada.send(Request::AddTrack(microphone())).await;
        assert_eq!(negotiate(&server, &mut ada, &lines[..count]).await.tracks.len(), count);
    }
}

#[tokio::test]
async fn two_tracks_with_the_same_id_in_a_join_request_are_both_published() {
    let server = LiveServer::new().await;
    let token = Application::of(&server, "campus").await.token("ada", "lab", &json!({}));
    let request = JoinRequest { add_track_requests: vec![microphone(); 2], ..Default::default() }.encode_to_vec();
    let mut ada = connect(&server, &with_request("/rtc", &request), &token).await.unwrap();
    ada.joined().await;
    let lines = [1, 2].map(|ssrc| sending("audio", "microphone", ssrc));
    assert_eq!(negotiate(&server, &mut ada, &lines).await.tracks.len(), 2);
}

#[tokio::test]
async fn an_unknown_track_does_not_take_the_publication_that_another_m_line_names() {
    let server = LiveServer::new().await;
    let mut ada = join(&Application::of(&server, "campus").await, "/rtc").await;
    publish(&mut ada, camera(&["vp8"])).await;
    let lines = [sending("video", "screen", 1), sending("video", "camera", 2)];
    assert_eq!(negotiate(&server, &mut ada, &lines).await.tracks, [("1".to_owned(), Source::Camera)]);
}

#[tokio::test]
async fn a_replacement_keeps_waiting_when_another_track_is_offered() {
    let server = LiveServer::new().await;
    let mut ada = join(&Application::of(&server, "campus").await, "/rtc").await;
    publish(&mut ada, microphone()).await;
    let mut lines = [sending("audio", "microphone", 1), sending("video", "camera", 2)];
    negotiate(&server, &mut ada, &lines[..1]).await;

    ada.send(Request::AddTrack(AddTrackRequest { cid: "headset".to_owned(), ..microphone() })).await;
    ada.send(Request::AddTrack(camera(&["vp8"]))).await;
    assert_eq!(negotiate(&server, &mut ada, &lines).await.tracks.len(), 2);
    lines[0] = sending("audio", "headset", 3);
    let tracks = negotiate(&server, &mut ada, &lines).await.tracks;
    assert_eq!(tracks, [("1".to_owned(), Source::Camera), ("0".to_owned(), Source::Microphone)]);
}

#[tokio::test]
async fn a_track_that_was_offered_before_its_request_is_published_with_the_next_offer() {
    let server = LiveServer::new().await;
    let mut ada = join(&Application::of(&server, "campus").await, "/rtc/v1").await;
    let lines = [sending("audio", "microphone", 1)];
    assert!(negotiate(&server, &mut ada, &lines).await.tracks.is_empty());
    publish(&mut ada, microphone()).await;
    assert_eq!(negotiate(&server, &mut ada, &lines).await.tracks.len(), 1);
}

#[tokio::test]
async fn the_codec_of_a_track_is_the_first_one_of_its_offer() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let mut ada = join(&application, "/rtc").await;
    publish(&mut ada, AddTrackRequest { layers: Vec::new(), ..camera(&[]) }).await;
    let line = format!("{}a=rtpmap:102 H264/90000\r\na=rtpmap:96 VP8/90000\r\n", sending("video", "camera", 1));
    negotiate(&server, &mut ada, &[line]).await;
    let seen = application.join("bob", "lab", &json!({})).await.1.other_participants.remove(0);
    assert_eq!(seen.tracks[0].mime_type, "video/H264");
}

#[tokio::test]
async fn a_track_that_a_client_cannot_decode_is_reported_once_and_unsubscribed() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let (mut bob, _) = application.join("bob", "lab", &json!({})).await;
    let sid = publish(&mut bob, camera(&["h264"])).await.sid;
    let mut ada = join(&application, "/rtc/v1").await;
    let lines = [receiving("video"), receiving("video")];
    assert_eq!(negotiate(&server, &mut ada, &lines).await.received, [sid.as_str()]);

    let state = server.world.directory.read_local();
    let meeting = state.meeting_of_room(&"campus".parse().unwrap(), "lab").unwrap();
    let publisher = state.participant_of(meeting, &"livekit:bob".parse().unwrap()).unwrap().id;
    let session = session_of(&server, "lab", "ada");
    for _ in 0..2 {
        inject(&server, session, MediaEvent::Unsupported(vec![(publisher, Source::Camera, "H264".to_owned())]));
    }
    // The client is told about this event, so it shows that the others have been handled.
    inject(&server, session, MediaEvent::Paused(Vec::new()));
    let mut refused = Vec::new();
    loop {
        let message = ada.until(Some).await;
        if let Response::SubscriptionResponse(response) = &message {
            refused.push((response.track_sid.clone(), response.err()));
        } else if matches!(message, Response::StreamStateUpdate(_)) {
            break;
        }
    }
    assert_eq!(refused, [(sid.clone(), SubscriptionError::SeCodecUnsupported)]);
    assert!(negotiate(&server, &mut ada, &lines).await.received.is_empty());

    let again = UpdateSubscription { track_sids: vec![sid.clone()], subscribe: true, ..Default::default() };
    ada.send(Request::Subscription(again)).await;
    assert_eq!(negotiate(&server, &mut ada, &lines).await.received, [sid]);
}
