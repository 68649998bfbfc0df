//! What a connected client is told: about its tracks, its subscriptions, and the end of its connection.

use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use livekit_protocol::leave_request::Action;
use livekit_protocol::participant_info::State as Status;
use livekit_protocol::{
    AddTrackRequest, AudioTrackFeature, JoinRequest, MuteTrackRequest, PacketTrailerFeature, SessionDescription,
    SimulcastCodec, TrackInfo, TrackSource, TrackType, UpdateParticipantMetadata, VideoLayer,
};
use plenary_api::ports::media::{MediaCommand, MediaEvent};
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{ControlEvent, ControlRequest, NodeId, SessionId, Source, Timestamp};
use plenary_directory::state::{Command, LiveKitCommand, Proposal, ProposalId, State};
use prost::Message as _;
use serde_json::json;
use tokio::time::timeout;
use tokio_tungstenite::connect_async;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;

use super::grants::session_of;
use super::{Application, Client, Request, Response, connect, with_request};
use crate::support::socket::LiveServer;

/// An audio m-line as the media workers write it.
const AUDIO: &str = "m=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=mid:1\r\na=rtpmap:111 opus/48000/2\r\na=fmtp:111 minptime=10";

/// Reports an event in the name of the media worker.
pub(super) fn inject(server: &LiveServer, session: SessionId, event: MediaEvent) {
    server.world.media.sessions.lock()[&session].try_send(event).unwrap();
}

/// Removes the media worker's commands for which `read` returns something.
pub(super) fn take_commands<T>(server: &LiveServer, read: impl Fn(SessionId, &MediaCommand) -> Option<T>) -> Vec<T> {
    let mut taken = Vec::new();
    let mut commands = server.world.media.commands.lock();
    commands.retain(|(session, command)| read(*session, command).map(|found| taken.push(found)).is_none());
    taken
}

pub(super) fn microphone() -> AddTrackRequest {
    let (r#type, source) = (TrackType::Audio.into(), TrackSource::Microphone.into());
    AddTrackRequest { cid: "microphone".to_owned(), r#type, source, ..Default::default() }
}

/// A camera with three layers, in the first of these codecs.
pub(super) fn camera(codecs: &[&str]) -> AddTrackRequest {
    let codec = |codec: &&str| SimulcastCodec { codec: (*codec).to_owned(), ..Default::default() };
    AddTrackRequest {
        cid: "camera".to_owned(),
        r#type: TrackType::Video.into(),
        source: TrackSource::Camera.into(),
        layers: (0..3).map(|quality| VideoLayer { quality, ..Default::default() }).collect(),
        simulcast_codecs: codecs.iter().map(codec).collect(),
        ..Default::default()
    }
}

pub(super) async fn publish(client: &mut Client, request: AddTrackRequest) -> TrackInfo {
    client.send(Request::AddTrack(request)).await;
    client.until(|message| if let Response::TrackPublished(response) = message { response.track } else { None }).await
}

fn opus_parameters(sdp: &str) -> Option<String> {
    sdp.lines().find_map(|line| line.strip_prefix("a=fmtp:111 ")).map(str::to_owned)
}

#[tokio::test]
async fn dynacast_turns_off_simulcast_layers_but_never_an_svc_stream() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    for (codec, rids, expected) in
        [("vp8", vec!["q".to_owned()], Some(vec![true, false, false])), ("vp9", vec![], None), ("av1", vec![], None)]
    {
        let (mut ada, _) = application.join("ada", codec, &json!({})).await;
        publish(&mut ada, camera(&[codec])).await;
        let session = session_of(&server, codec, "ada");
        inject(
            &server,
            session,
            MediaEvent::Layers { source: Source::Camera, rids, mids: Vec::new(), bitrates: vec![300_000] },
        );
        inject(&server, session, MediaEvent::Paused(Vec::new()));
        let enabled = ada.until(|message| {
            if let Response::SubscribedQualityUpdate(update) = &message {
                return Some(Some(update.subscribed_codecs[0].qualities.iter().map(|one| one.enabled).collect()));
            }
            matches!(message, Response::StreamStateUpdate(_)).then_some(None::<Vec<bool>>)
        });
        assert_eq!(enabled.await, expected, "{codec}");
    }
}

#[tokio::test]
async fn attributes_sent_right_after_a_first_name_do_not_undo_it() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let (mut agent, joined) = application.join("agent-7", "lab", &json!({"canUpdateOwnMetadata": true})).await;
    let rename = UpdateParticipantMetadata { name: "Tutor".to_owned(), ..Default::default() };
    let attributes = [("lk.agent.state".to_owned(), "listening".to_owned())].into();
    let describe =
        UpdateParticipantMetadata { name: joined.participant.unwrap().name, attributes, ..Default::default() };
    for request in [rename, describe] {
        agent.send(Request::UpdateMetadata(request)).await;
    }
    agent.pending().await;
    let seen = application.join("ada", "lab", &json!({})).await.1.other_participants.remove(0);
    assert_eq!([&seen.name, &seen.attributes["lk.agent.state"]], ["Tutor", "listening"]);
}

#[tokio::test]
async fn a_device_gets_its_backup_codec_instead_of_one_that_is_broken_there() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let safari = |version| format!("Mozilla/5.0 (Macintosh) AppleWebKit/605.1.15 Version/{version} Safari/605.1.15");
    let firefox = |system| format!("Mozilla/5.0 ({system}; rv:140.0) Gecko/20100101 Firefox/140.0");
    let web_view =
        "Mozilla/5.0 (Linux; Android 15; wv) AppleWebKit/537.36 Version/4.0 Chrome/140.0 Mobile Safari/537.36";
    let table: [(String, &str, &[&str], &str); 10] = [
        (safari("26.0"), "", &["vp9", "h264"], "H264"),
        (safari("18.4"), "", &["vp9"], "VP8"),
        (safari("18.3.1"), "", &["vp9", "vp8"], "VP9"),
        (safari("17.6"), "", &["av1", "vp8"], "VP8"),
        (firefox("X11; Linux x86_64"), "", &["h264"], "VP8"),
        (firefox("Android 15; Mobile"), "", &["video/H264"], "VP8"),
        (firefox("Windows NT 10.0"), "", &["h264"], "H264"),
        (web_view.to_owned(), "", &["av1", "vp8"], "AV1"),
        ("okhttp/4.12.0".to_owned(), "Xiaomi+2201117TI", &["h264"], "VP8"),
        ("okhttp/4.12.0".to_owned(), "Google+Pixel+9", &["h264"], "H264"),
    ];
    for (number, (agent, model, codecs, expected)) in table.into_iter().enumerate() {
        let token = application.token(&format!("user{number}"), "lab", &json!({}));
        let path = format!("/rtc?auto_subscribe=0&device_model={model}&access_token={token}");
        let mut request = server.url.replace("/ws", &path).into_client_request().unwrap();
        request.headers_mut().insert("user-agent", agent.parse().unwrap());
        let mut client = Client(Box::new(connect_async(request).await.unwrap().0));
        client.joined().await;
        let track = publish(&mut client, camera(codecs)).await;
        assert_eq!(track.codecs[0].mime_type, format!("video/{expected}"), "{agent} {model}");
    }
}

#[tokio::test]
async fn others_learn_the_protocol_of_a_client_and_the_metadata_of_its_frames() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let token = application.token("ada", "lab", &json!({}));
    let mut ada = connect(&server, "/rtc?client_protocol=1", &token).await.unwrap();
    ada.joined().await;
    let features = vec![PacketTrailerFeature::PtfFrameId.into()];
    publish(&mut ada, AddTrackRequest { packet_trailer_features: features.clone(), ..camera(&["vp8"]) }).await;
    let seen = application.join("bob", "lab", &json!({})).await.1.other_participants.remove(0);
    assert_eq!((seen.client_protocol, &seen.tracks[0].packet_trailer_features), (1, &features));
}

#[tokio::test]
#[expect(deprecated, reason = "older SDKs send only these fields")]
async fn stereo_and_dtx_follow_the_request_to_publish() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let features =
        |feature: AudioTrackFeature| AddTrackRequest { audio_features: vec![feature.into()], ..microphone() };
    let table = [
        ("speech", microphone(), ";usedtx=1", ""),
        ("steady", features(AudioTrackFeature::TfNoDtx), "", ""),
        ("stereo", features(AudioTrackFeature::TfStereo), ";usedtx=1;stereo=1", ";sprop-stereo=1"),
        ("music", AddTrackRequest { stereo: true, disable_dtx: true, ..microphone() }, ";stereo=1", ";sprop-stereo=1"),
    ];
    for (room, request, to_publisher, to_subscriber) in table {
        let (mut ada, _) = application.join("ada", room, &json!({})).await;
        publish(&mut ada, request).await;
        let sdp = format!("v=0\r\n{AUDIO}\r\na=sendonly\r\na=msid:- microphone\r\n");
        ada.send(Request::Offer(SessionDescription { sdp, ..Default::default() })).await;
        // The fake's own answer has no attributes.
        ada.pending().await;
        let result = Ok(format!("v=0\r\n{AUDIO};usedtx=1\r\n"));
        inject(&server, session_of(&server, room, "ada"), MediaEvent::Answer { request: 0, result });
        let answered = ada.until(|one| if let Response::Answer(one) = one { opus_parameters(&one.sdp) } else { None });
        assert_eq!(answered.await, format!("minptime=10{to_publisher}"), "{room}");

        let (mut bob, _) = application.join("bob", room, &json!({})).await;
        bob.pending().await;
        let second = take_commands(&server, |session, command| {
            matches!(command, MediaCommand::Control(ControlRequest::Offer { .. })).then_some(session)
        });
        let offer = ControlEvent::Offer { sdp: format!("v=0\r\n{AUDIO}\r\n"), mids: vec!["1".to_owned()] };
        inject(&server, *second.last().unwrap(), MediaEvent::Control(offer));
        let offered = bob.until(|one| if let Response::Offer(one) = one { opus_parameters(&one.sdp) } else { None });
        assert_eq!(offered.await, format!("minptime=10{to_subscriber}"), "{room}");
    }
}

#[tokio::test]
async fn a_late_speaker_is_heard_in_a_room_full_of_muted_tracks() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let (mut others, deaf) = (Vec::new(), json!({"canSubscribe": false}));
    for number in 0..50 {
        let (mut other, _) = application.join(&format!("user{number}"), "hall", &deaf).await;
        for request in [microphone(), camera(&["vp8"])] {
            publish(&mut other, AddTrackRequest { muted: true, ..request }).await;
        }
        others.push(other);
    }
    let mut ada = connect(&server, "/rtc/v1", &application.token("ada", "hall", &json!({}))).await.unwrap();
    ada.joined().await;
    let refused = |message| if let Response::SubscriptionResponse(one) = message { Some(one.track_sid) } else { None };

    let (mut bob, _) = application.join("bob", "hall", &deaf).await;
    let sid = publish(&mut bob, AddTrackRequest { muted: true, ..microphone() }).await.sid;
    assert_eq!(ada.until(refused).await, sid);
    bob.send(Request::Mute(MuteTrackRequest { sid: sid.clone(), muted: false })).await;
    assert_ne!(ada.until(refused).await, sid, "another track makes room");

    let line = |mid| format!("m=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=mid:{mid}\r\na=recvonly\r\n");
    let sdp = format!("v=0\r\n{}", (0..51).map(line).collect::<String>());
    ada.send(Request::Offer(SessionDescription { sdp, ..Default::default() })).await;
    let answer = ada.until(|message| if let Response::Answer(answer) = message { Some(answer) } else { None }).await;
    assert_eq!(answer.mid_to_track_id.len(), 51, "all microphones stay subscribed");
    assert!(answer.mid_to_track_id.values().any(|track| *track == sid));
}

#[tokio::test]
async fn a_close_is_answered_at_once_and_the_session_can_then_resume() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let (mut ada, joined) = application.join("ada", "lab", &json!({})).await;
    inject(&server, session_of(&server, "lab", "ada"), MediaEvent::Connected);
    ada.pending().await;
    ada.0.close(None).await.unwrap();
    // The native SDKs wait for the end of the connection before they resume.
    let rest = timeout(Duration::from_secs(8), ada.0.collect::<Vec<_>>()).await.unwrap();
    assert!(matches!(rest.last(), Some(Ok(Message::Close(_)))), "{rest:?}");
    let path = format!("/rtc?reconnect=1&sid={}", joined.participant.unwrap().sid);
    let mut again = connect(&server, &path, &application.token("ada", "lab", &json!({}))).await.unwrap();
    assert!(matches!(again.until(Some).await, Response::Reconnect(_)));
    again.pending().await;
}

#[tokio::test]
async fn someone_who_never_connected_media_leaves_soon_after_the_socket() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let (bob, _) = application.join("bob", "lab", &json!({})).await;
    let (eve, _) = application.join("eve", "lab", &json!({})).await;
    let (mut ada, _) = application.join("ada", "lab", &json!({})).await;
    inject(&server, session_of(&server, "lab", "bob"), MediaEvent::Connected);
    drop((bob, eve));
    let left = ada.until(|message| {
        let Response::Update(update) = message else { return None };
        update.participants.into_iter().find(|one| one.state() == Status::Disconnected)
    });
    assert_eq!(timeout(Duration::from_secs(8), left).await.unwrap().identity, "eve");
}

#[tokio::test]
async fn a_join_request_means_one_connection_and_can_publish_on_both_paths() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let request = JoinRequest { add_track_requests: vec![microphone()], ..Default::default() }.encode_to_vec();
    for (room, path) in [("old", "/rtc"), ("new", "/rtc/v1")] {
        let token = application.token("ada", room, &json!({}));
        let mut ada = connect(&server, &with_request(path, &request), &token).await.unwrap();
        ada.joined().await;
        assert!(ada.pending().await.iter().any(|message| matches!(message, Response::TrackPublished(_))), "{path}");
        let offers = take_commands(&server, |_, command| {
            matches!(command, MediaCommand::Control(ControlRequest::Offer { .. })).then_some(())
        });
        assert!(offers.is_empty(), "{path}");
    }
}

#[tokio::test]
async fn the_answer_to_a_publisher_lacks_the_codecs_that_are_broken_on_its_device() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let video = "v=0\r\nm=video 9 RTP 96 108\r\na=mid:1\r\na=rtpmap:96 VP8/90000\r\na=rtpmap:108 H264/90000\r\n";
    for (room, model, has_h264) in [("broken", "Xiaomi+2201117TI", false), ("other", "Google+Pixel+9", true)] {
        let token = application.token("ada", room, &json!({}));
        let mut ada = connect(&server, &format!("/rtc?device_model={model}"), &token).await.unwrap();
        ada.joined().await;
        publish(&mut ada, camera(&["h264"])).await;
        let sdp = format!("{video}a=sendonly\r\na=msid:- camera\r\n");
        ada.send(Request::Offer(SessionDescription { sdp, ..Default::default() })).await;
        // The fake's own answer has no attributes.
        ada.until(|message| matches!(message, Response::Answer(_)).then_some(())).await;
        let result = Ok(format!("{video}a=recvonly\r\n"));
        inject(&server, session_of(&server, room, "ada"), MediaEvent::Answer { request: 0, result });
        let sdp = ada.until(|one| if let Response::Answer(one) = one { Some(one.sdp) } else { None }).await;
        assert_eq!((sdp.contains("VP8"), sdp.contains("H264")), (true, has_h264), "{sdp}");
    }
}

#[tokio::test]
async fn both_connections_outlast_an_outage_as_long_as_the_sdks_expect() {
    let server = LiveServer::new().await;
    let (mut ada, _) = Application::of(&server, "campus").await.join("ada", "lab", &json!({})).await;
    ada.pending().await;
    let outages = take_commands(&server, |_, command| {
        if let MediaCommand::Control(ControlRequest::Configure(options)) = command {
            Some(options.outage)
        } else {
            None
        }
    });
    assert_eq!(outages, [Duration::from_secs(15); 2]);
}

#[tokio::test]
async fn a_client_that_was_offline_joins_again_unless_someone_has_ended_the_room() {
    let server = LiveServer::new().await;
    let (application, directory) = (Application::of(&server, "campus").await, &server.world.directory);
    let resume = async |room: &str, sid: &str| {
        let (path, token) = (format!("/rtc?reconnect=1&sid={sid}"), application.token("ada", room, &json!({})));
        let mut client = connect(&server, &path, &token).await.unwrap();
        client.until(|message| if let Response::Leave(leave) = message { Some(leave.action()) } else { None }).await
    };
    let (_ada, joined) = application.join("ada", "ended", &json!({})).await;
    application.call("RoomService/DeleteRoom", &json!({"roomCreate": true}), &json!({"room": "ended"})).await;
    assert_eq!(resume("ended", &joined.participant.unwrap().sid).await, Action::Disconnect);

    // The session expires, and a minute later the room has ended because it is empty.
    let (mut ada, joined) = application.join("ada", "idle", &json!({})).await;
    let meeting = directory.read_local().meeting_of_room(&"campus".parse().unwrap(), "idle").unwrap();
    ada.send(Request::Leave(Default::default())).await;
    server.until(|state| state.participants(meeting).all(|one| one.left_at.is_some())).await;
    let mut state = State::clone(&directory.read_local());
    let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: 0 };
    let time = Timestamp::from_millis(state.now().millis() + 60_000);
    let command = Command::LiveKit(LiveKitCommand::EndIdleRoom { meeting });
    state.apply(state.revision() + 1, &Proposal { id, time, command, author: None });
    assert!(state.livekit_room(meeting).is_none());
    directory.restore(Arc::new(state));
    assert_eq!(resume("idle", &joined.participant.unwrap().sid).await, Action::Reconnect);
}
