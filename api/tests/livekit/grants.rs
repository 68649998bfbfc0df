//! Each grant of an access token, with and without it, and what clients send with them.

use axum::http::StatusCode;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE;
use livekit_protocol::data_packet::Value as Content;
use livekit_protocol::data_stream::header::ContentHeader;
use livekit_protocol::data_stream::{Chunk, CompressionType, Header};
use livekit_protocol::request_response::Reason;
use livekit_protocol::{
    AddTrackRequest, DataPacket, JoinRequest, TrackSource, TrackType, UpdateParticipantMetadata, UserPacket,
};
use plenary_api::ports::media::{MediaCommand, MediaEvent};
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{ControlEvent, ControlRequest, Packet, PrivateChat, SessionId};
use plenary_directory::state::{Command, MeetingPatch, State};
use prost::Message as _;
use serde_json::json;

use super::{Application, Client, Request, Response, connect, with_request};
use crate::support::socket::LiveServer;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Action {
    Publish(TrackType, TrackSource),
    /// Works only as the first action of a connection.
    Subscribe,
    SendData,
    Transcribe,
    UpdateMetadata,
    BeSeen,
}

pub(super) async fn publishes(client: &mut Client, source: TrackSource) -> bool {
    let kind = if source == TrackSource::Microphone { TrackType::Audio } else { TrackType::Video };
    adds_track(client, kind, source, String::new()).await
}

async fn adds_track(client: &mut Client, kind: TrackType, source: TrackSource, name: String) -> bool {
    let (cid, r#type, source) = (format!("{}{name}", source.as_str_name()), kind.into(), source.into());
    client.send(Request::AddTrack(AddTrackRequest { cid, name, r#type, source, ..Default::default() })).await;
    let is_published = |message: Response| matches!(message, Response::TrackPublished(_));
    client.pending().await.into_iter().any(is_published)
}

/// The commands that the media worker has got for LiveKit's clients since the last call.
pub(crate) fn requests(server: &LiveServer) -> Vec<ControlRequest> {
    let commands = std::mem::take(&mut *server.world.media.commands.lock()).into_iter();
    commands
        .filter_map(|(_, command)| if let MediaCommand::Control(request) = command { Some(request) } else { None })
        .collect()
}

pub(super) fn session_of(server: &LiveServer, room: &str, identity: &str) -> SessionId {
    let state = server.world.directory.read_local();
    let meeting = state.meeting_of_room(&"campus".parse().unwrap(), room).unwrap();
    let record = state.participant_of(meeting, &format!("livekit:{identity}").parse().unwrap());
    record.unwrap().session.as_ref().unwrap().id
}

/// Opens a room with a client who publishes a camera.
pub(crate) async fn open_room(application: &Application<'_>, room: &str) -> Client {
    let (mut other, _) = application.join("other", room, &json!({"canSubscribe": false})).await;
    assert!(publishes(&mut other, TrackSource::Camera).await);
    requests(application.server);
    other
}

/// Whether the client `ada` can do something in such a room.
pub(crate) async fn succeeds(application: &Application<'_>, room: &str, client: &mut Client, action: Action) -> bool {
    let server = application.server;
    match action {
        Action::Publish(kind, source) => adds_track(client, kind, source, uuid::Uuid::new_v4().to_string()).await,
        Action::Subscribe => {
            client.pending().await;
            requests(server)
                .iter()
                .any(|request| matches!(request, ControlRequest::Offer { add, .. } if !add.is_empty()))
        }
        Action::SendData | Action::Transcribe => {
            let value = Some(match matches!(action, Action::SendData) {
                true => Content::User(UserPacket::default()),
                false => Content::Transcription(Default::default()),
            });
            let packet =
                Packet { is_reliable: true, bytes: DataPacket { value, ..Default::default() }.encode_to_vec() };
            let session = session_of(server, room, "ada");
            let events = server.world.media.sessions.lock()[&session].clone();
            events.try_send(MediaEvent::Control(ControlEvent::Received(packet))).unwrap();
            // The client is told about this event, so it shows that the packet has been handled.
            events.try_send(MediaEvent::Paused(Vec::new())).unwrap();
            client.until(|message| matches!(message, Response::StreamStateUpdate(_)).then_some(())).await;
            requests(server).iter().any(|request| matches!(request, ControlRequest::Send { .. }))
        }
        Action::UpdateMetadata => {
            client
                .send(Request::UpdateMetadata(UpdateParticipantMetadata {
                    metadata: "new".to_owned(),
                    ..Default::default()
                }))
                .await;
            let is_done =
                |message| matches!(message, Response::RequestResponse(response) if response.reason() == Reason::Ok);
            client.pending().await.into_iter().any(is_done)
        }
        Action::BeSeen => {
            application.join("late", room, &json!({"canSubscribe": false})).await.1.other_participants.len() == 2
        }
    }
}

#[tokio::test]
async fn each_grant_of_a_participant_is_enforced() {
    use Action::{BeSeen, Publish, SendData, Subscribe, Transcribe, UpdateMetadata};
    use TrackSource::{Camera, Microphone, ScreenShare, Unknown};
    use TrackType::{Audio, Video};
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let table = [
        (json!({}), Publish(Video, Camera), true),
        (json!({"canPublish": false}), Publish(Video, Camera), false),
        (json!({"canPublishSources": ["microphone"]}), Publish(Audio, Microphone), true),
        (json!({"canPublishSources": ["microphone"]}), Publish(Video, Camera), false),
        (json!({"canPublishSources": ["camera"]}), Publish(Video, ScreenShare), false),
        (json!({"canPublishSources": ["screen_share"]}), Publish(Video, ScreenShare), true),
        (json!({"canPublishSources": ["microphone"]}), Publish(Video, Microphone), false),
        (json!({"canPublishSources": ["camera"]}), Publish(Audio, Camera), false),
        (json!({"canPublishSources": ["mic"]}), Publish(Video, Unknown), false),
        (json!({}), Transcribe, false),
        (json!({"agent": true}), Transcribe, true),
        (json!({}), Subscribe, true),
        (json!({"canSubscribe": false}), Subscribe, false),
        (json!({}), SendData, true),
        (json!({"canPublishData": false}), SendData, false),
        (json!({"canPublish": false}), SendData, false),
        (json!({"canPublish": false, "canPublishData": true}), SendData, true),
        (json!({}), UpdateMetadata, false),
        (json!({"canUpdateOwnMetadata": true}), UpdateMetadata, true),
        (json!({}), BeSeen, true),
        (json!({"hidden": true}), BeSeen, false),
    ];
    for (row, (grants, action, expected)) in table.into_iter().enumerate() {
        let room = format!("room {row}");
        let _other = open_room(&application, &room).await;
        let (mut client, _) = application.join("ada", &room, &grants).await;
        assert_eq!(succeeds(&application, &room, &mut client, action).await, expected, "{grants} {action:?}");
    }
}

#[tokio::test]
async fn each_call_of_the_server_api_needs_its_grant() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let _ada = application.join("ada", "lab", &json!({})).await;
    let table = [
        ("RoomService/CreateRoom", "roomCreate", StatusCode::OK),
        ("RoomService/ListRooms", "roomList", StatusCode::OK),
        ("RoomService/UpdateRoomMetadata", "roomAdmin", StatusCode::OK),
        ("RoomService/SendData", "roomAdmin", StatusCode::OK),
        ("RoomService/ListParticipants", "roomAdmin", StatusCode::OK),
        ("RoomService/GetParticipant", "roomAdmin", StatusCode::OK),
        ("RoomService/MutePublishedTrack", "roomAdmin", StatusCode::NOT_FOUND),
        ("RoomService/UpdateParticipant", "roomAdmin", StatusCode::OK),
        ("RoomService/UpdateSubscriptions", "roomAdmin", StatusCode::OK),
        ("RoomService/PerformRpc", "roomAdmin", StatusCode::NOT_FOUND),
        ("RoomService/MoveParticipant", "roomAdmin", StatusCode::BAD_REQUEST),
        ("RoomService/RemoveParticipant", "roomAdmin", StatusCode::OK),
        ("AgentDispatchService/CreateDispatch", "roomAdmin", StatusCode::OK),
        ("AgentDispatchService/ListDispatch", "roomAdmin", StatusCode::OK),
        ("AgentDispatchService/DeleteDispatch", "roomAdmin", StatusCode::NOT_FOUND),
        ("RoomService/DeleteRoom", "roomCreate", StatusCode::OK),
    ];
    let body = json!({"name": "lab", "room": "lab", "identity": "ada"});
    for (method, grant, status) in table {
        let mut others =
            json!({"room": "lab", "roomJoin": true, "roomCreate": true, "roomList": true, "roomAdmin": true});
        others[grant] = false.into();
        assert_eq!(application.call(method, &others, &body).await.code(), "permission_denied", "{method}");
        if grant == "roomAdmin" {
            let elsewhere = json!({"room": "hall", "roomAdmin": true});
            assert_eq!(application.call(method, &elsewhere, &body).await.code(), "permission_denied", "{method}");
        }
        let answer = application.call(method, &json!({"room": "lab", grant: true}), &body).await;
        assert_eq!(answer.status, status, "{method}: {}", answer.text);
    }
}

#[tokio::test]
async fn joining_hiding_and_working_need_their_grants() {
    let server = LiveServer::new().await;
    let [first, second] = [Application::of(&server, "campus_123").await, Application::of(&server, "campus_123").await];
    let _ada = first.join("ada", "lab", &json!({})).await;
    let (meeting, _) = server.world.live().await;
    let table = [
        (&first, "/rtc", "lab", json!({"roomJoin": false}), Some(403)),
        (&first, "/rtc?reconnect=1", "lab", json!({"roomJoin": false}), Some(403)),
        (&first, "/rtc", "lab", json!({"hidden": true, "recorder": true}), None),
        (&second, "/rtc", "lab", json!({}), None),
        (&second, "/rtc", "lab", json!({"hidden": true}), Some(403)),
        (&second, "/rtc/v1", "lab", json!({"recorder": true}), Some(403)),
        (&first, "/rtc", &meeting, json!({}), None),
        (&first, "/rtc", &meeting, json!({"hidden": true}), Some(403)),
        (&first, "/rtc", &meeting, json!({"recorder": true}), Some(403)),
        (&first, "/agent", "", json!({"roomJoin": false}), Some(403)),
        (&first, "/agent", "", json!({"agent": true}), Some(403)),
        (&first, "/agent", "lab", json!({"agent": true, "roomJoin": false}), Some(403)),
        (&first, "/agent", "", json!({"agent": true, "roomJoin": false}), None),
    ];
    for (application, path, room, grants, refusal) in table {
        let connected = connect(&server, path, &application.token("bob", room, &grants)).await;
        assert_eq!(connected.err(), refusal, "{path} {room} {grants}");
    }
}

#[tokio::test]
async fn a_removal_that_revokes_tokens_keeps_the_identity_out() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    for (identity, revoked_at, refusal) in [("ada", 0, None), ("bob", super::now(), Some(403))] {
        let _client = application.join(identity, "lab", &json!({})).await;
        let body = json!({"room": "lab", "identity": identity, "revoke_token_ts": revoked_at});
        let admin = json!({"room": "lab", "roomAdmin": true});
        assert_eq!(application.call("RoomService/RemoveParticipant", &admin, &body).await.status, StatusCode::OK);
        assert_eq!(connect(&server, "/rtc", &application.token(identity, "lab", &json!({}))).await.err(), refusal);
    }
}

#[tokio::test]
async fn chat_messages_are_stored_in_each_form_that_the_sdks_send() {
    let server = LiveServer::new().await;
    let _ada = Application::of(&server, "campus").await.join("ada", "lab", &json!({})).await;
    let deflated = |text: &str| miniz_oxide::deflate::compress_to_vec(text.as_bytes(), 6);
    let header = |inline_content, compression: CompressionType| {
        let content_header = Some(ContentHeader::TextHeader(Default::default()));
        let (topic, compression) = ("lk.chat".to_owned(), compression.into());
        Content::StreamHeader(Header { topic, content_header, inline_content, compression, ..Default::default() })
    };
    let chunk = |content| Content::StreamChunk(Chunk { content, ..Default::default() });
    let trailer = || Content::StreamTrailer(Default::default());
    let packets = [
        header(None, CompressionType::None),
        chunk("one".into()),
        trailer(),
        header(None, CompressionType::DeflateRaw),
        chunk(deflated("two")),
        trailer(),
        header(Some("three".into()), CompressionType::None),
        header(Some(deflated("four")), CompressionType::DeflateRaw),
    ];
    let events = server.world.media.sessions.lock()[&session_of(&server, "lab", "ada")].clone();
    for value in packets {
        let bytes = DataPacket { value: Some(value), ..Default::default() }.encode_to_vec();
        events.try_send(MediaEvent::Control(ControlEvent::Received(Packet { is_reliable: true, bytes }))).unwrap();
    }
    let texts = |state: &State| {
        let messages = state.messages(state.livekit_rooms().next().unwrap().0);
        messages.map(|(_, message)| message.text.clone()).collect::<Vec<_>>()
    };
    server.until(|state| texts(state) == ["one", "two", "three", "four"]).await;
}

#[tokio::test]
async fn limited_private_chat_drops_addressed_chat_but_no_other_data() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let (mut ada, _) = application.join("ada", "lab", &json!({})).await;
    let _bob = application.join("bob", "lab", &json!({})).await;
    let events = server.world.media.sessions.lock()[&session_of(&server, "lab", "ada")].clone();
    let mut reaches_bob = async |topic: &str| {
        let value = Some(Content::StreamHeader(Header { topic: topic.to_owned(), ..Default::default() }));
        let packet = DataPacket { value, destination_identities: vec!["bob".to_owned()], ..Default::default() };
        let packet = Packet { is_reliable: true, bytes: packet.encode_to_vec() };
        events.try_send(MediaEvent::Control(ControlEvent::Received(packet))).unwrap();
        // The client is told about this event, so it shows that the packet has been handled.
        events.try_send(MediaEvent::Paused(Vec::new())).unwrap();
        ada.until(|message| matches!(message, Response::StreamStateUpdate(_)).then_some(())).await;
        requests(&server).iter().any(|request| matches!(request, ControlRequest::Send { .. }))
    };
    assert!(reaches_bob("lk.chat").await);
    let meeting = server.world.directory.read_local().livekit_rooms().next().unwrap().0;
    let patch = MeetingPatch { private_chat: Some(PrivateChat::Hosts), ..MeetingPatch::default() };
    let command = Command::UpdateMeeting { meeting, patch: patch.into(), expected: None };
    server.world.directory.propose(Some(meeting), command).await.unwrap();
    assert!(!reaches_bob("lk.chat").await && reaches_bob("game").await);
}

#[tokio::test]
async fn attributes_in_the_request_need_the_grant() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let token = |has_grant: bool| {
        let video = json!({"room": "lab", "roomJoin": true, "canUpdateOwnMetadata": has_grant});
        application
            .sign(&json!({"sub": "ada", "metadata": "signed", "attributes": {"a": "0", "b": "1"}, "video": video}))
    };
    let asked = json!({"a": "", "b": "2", "c": "3"});
    let plain = format!("/rtc?attributes={}", URL_SAFE.encode(asked.to_string()));
    let with_metadata = |metadata: String| {
        let participant_attributes = serde_json::from_value(asked.clone()).unwrap();
        with_request("/rtc", &JoinRequest { metadata, participant_attributes, ..Default::default() }.encode_to_vec())
    };
    let (signed, merged) = (json!({"a": "0", "b": "1"}), json!({"a": "0", "b": "2", "c": "3"}));
    for (path, has_grant, metadata, attributes) in [
        (plain.clone(), true, "signed", &merged),
        (plain, false, "signed", &signed),
        (with_metadata("own".to_owned()), true, "own", &merged),
        (with_metadata("own".to_owned()), false, "signed", &signed),
    ] {
        let own = connect(&server, &path, &token(has_grant)).await.unwrap().joined().await.participant.unwrap();
        assert_eq!((own.metadata.as_str(), &json!(own.attributes)), (metadata, attributes), "{path} {has_grant}");
    }
    assert_eq!(connect(&server, &with_metadata("x".repeat(17_000)), &token(true)).await.err(), Some(413));
    assert_eq!(connect(&server, "/rtc?attributes=nonsense", &token(true)).await.err(), Some(400));
}

#[tokio::test]
async fn the_request_to_connect_gives_no_consent() {
    let server = LiveServer::new().await;
    let token = Application::of(&server, "campus").await.token("ada", "lab", &json!({"canUpdateOwnMetadata": true}));
    let asked = json!({"plenary.recording_consent": "true", "plenary.streaming_consent": "true", "seat": "7"});
    let path = format!("/rtc?attributes={}", URL_SAFE.encode(asked.to_string()));
    let own = connect(&server, &path, &token).await.unwrap().joined().await.participant.unwrap();
    assert_eq!(json!(own.attributes), json!({"seat": "7"}));
}
