//! Participants with many tracks: the limit, what other clients are told, and what hosts can do.

use axum::http::StatusCode;
use livekit_protocol::TrackSource::{Camera, Microphone, ScreenShare, ScreenShareAudio, Unknown};
use livekit_protocol::TrackType::{Audio, Video};
use livekit_protocol::request_response::Reason;
use livekit_protocol::{
    AddTrackRequest, MuteTrackRequest, SimulcastCodec, TrackInfo, TrackSource, TrackType, VideoLayer,
};
use serde_json::{Value, json};

use super::{Application, Client, Request, Response};
use crate::support::campus::as_admin;
use crate::support::socket::LiveServer;

/// A running meeting of Plenary, which the LiveKit client `ada` has joined as an attendee.
struct Stage<'s> {
    application: Application<'s>,
    meeting: String,
    host: String,
    ada: Client,
}

impl<'s> Stage<'s> {
    async fn new(server: &'s LiveServer) -> Self {
        let (meeting, host) = server.world.live().await;
        let application = Application::of(server, "campus_123").await;
        let (ada, _) = application.join("ada", &meeting, &json!({})).await;
        Self { application, meeting, host, ada }
    }

    /// Publishes a track, with three layers if it is video. Returns its sid, or the refusal.
    async fn publish(&mut self, kind: TrackType, source: TrackSource, name: &str) -> Result<String, (Reason, String)> {
        let layer = VideoLayer { quality: 2, width: 1_280, height: 720, bitrate: 1_700_000, ..Default::default() };
        let layers = if kind == Video { vec![layer; 3] } else { Vec::new() };
        let request = AddTrackRequest {
            cid: name.to_owned(),
            name: name.to_owned(),
            r#type: kind.into(),
            source: source.into(),
            simulcast_codecs: vec![SimulcastCodec { layers, ..Default::default() }],
            ..Default::default()
        };
        self.ada.send(Request::AddTrack(request)).await;
        let outcome = |message| {
            if let Response::RequestResponse(refusal) = message {
                Some(Err((refusal.reason(), refusal.message)))
            } else if let Response::TrackPublished(published) = message {
                published.track.map(|track| Ok(track.sid))
            } else {
                None
            }
        };
        self.ada.until(outcome).await
    }

    async fn set_muted(&mut self, sid: &str, muted: bool) {
        self.ada.send(Request::Mute(MuteTrackRequest { sid: sid.to_owned(), muted })).await;
        self.ada.pending().await;
    }

    /// Waits until `ada` is told that this track is muted.
    async fn is_told_of_mute(&mut self, sid: &str) {
        self.ada.until(|message| matches!(message, Response::Mute(mute) if mute.sid == sid).then_some(())).await;
    }

    async fn as_host(&self, method: &str, path: &str, body: &Value) {
        let path = format!("/api/meeting/{}{path}", self.meeting);
        let answer = self.application.server.world.ask(method, &path, Some(&self.host), Some(body)).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
    }

    /// The tracks of `ada`, as another LiveKit client finds them.
    async fn tracks(&self) -> Vec<TrackInfo> {
        let (_bob, joined) = self.application.join("bob", &self.meeting, &json!({})).await;
        joined.other_participants.into_iter().find(|one| one.identity == "ada").unwrap().tracks
    }

    async fn unmuted(&self) -> Vec<String> {
        let mut names: Vec<_> = self.tracks().await.into_iter().filter(|one| !one.muted).map(|one| one.name).collect();
        names.sort();
        names
    }

    /// The tracks of `ada`, as one of Plenary's clients finds them.
    async fn roster_tracks(&self) -> Value {
        let (_host, joined) = self.application.server.joined(&self.meeting, "host").await;
        joined["roster"].as_array().unwrap().iter().find(|one| one["name"] == "ada").unwrap()["tracks"].clone()
    }
}

#[tokio::test]
async fn sixteen_tracks_of_each_kind_are_published_and_the_next_is_refused() {
    let server = LiveServer::new().await;
    let mut stage = Stage::new(&server).await;
    for (kind, name, screen) in [(Audio, "audio", ScreenShareAudio), (Video, "video", ScreenShare)] {
        for number in 0..16 {
            stage.publish(kind, Unknown, &format!("{name} feed with the number {number}")).await.unwrap();
        }
        let limit = format!("a participant can publish 16 {name} tracks: unpublish one");
        assert_eq!(stage.publish(kind, screen, "one more").await, Err((Reason::LimitExceeded, limit)));
    }
    assert_eq!(stage.unmuted().await.len(), 32);
}

#[tokio::test]
async fn long_names_of_many_tracks_are_refused_with_the_cause() {
    let server = LiveServer::new().await;
    let mut stage = Stage::new(&server).await;
    for number in 0..6 {
        stage.publish(Audio, Unknown, &number.to_string().repeat(900)).await.unwrap();
    }
    let (_, message) = stage.publish(Audio, Unknown, &"x".repeat(900)).await.unwrap_err();
    assert_eq!(message, "the names of your tracks are too long together: shorten them");
}

#[tokio::test]
async fn plenarys_clients_see_one_track_of_each_type_and_no_screen() {
    let server = LiveServer::new().await;
    let mut stage = Stage::new(&server).await;
    let voice = stage.publish(Audio, Microphone, "voice").await.unwrap();
    let music = stage.publish(Audio, Unknown, "music").await.unwrap();
    for name in ["front", "rear"] {
        stage.publish(Video, Camera, name).await.unwrap();
    }
    let expected = |muted| json!([{"source": "microphone", "muted": muted}, {"source": "camera", "muted": false}]);
    stage.set_muted(&voice, true).await;
    assert_eq!(stage.roster_tracks().await, expected(false));
    stage.set_muted(&music, true).await;
    assert_eq!(stage.roster_tracks().await, expected(true));
}

#[tokio::test]
async fn a_host_mutes_all_audio_and_the_room_service_one_track() {
    let server = LiveServer::new().await;
    let mut stage = Stage::new(&server).await;
    let voice = stage.publish(Audio, Microphone, "voice").await.unwrap();
    let music = stage.publish(Audio, Unknown, "music").await.unwrap();
    stage.publish(Audio, ScreenShareAudio, "film").await.unwrap();
    stage.publish(Video, Camera, "front").await.unwrap();

    let grants = json!({"roomAdmin": true, "room": stage.meeting});
    let body = json!({"room": stage.meeting, "identity": "ada", "trackSid": voice, "muted": true});
    stage.application.call("RoomService/MutePublishedTrack", &grants, &body).await;
    assert_eq!(stage.unmuted().await, ["film", "front", "music"]);

    stage.as_host("POST", "/participants/mute", &json!({})).await;
    stage.is_told_of_mute(&music).await;
    assert_eq!(stage.unmuted().await, ["front"]);
}

#[tokio::test]
async fn an_application_changes_rooms_and_people_only_if_the_policy_lets_it_host() {
    let server = LiveServer::new().await;
    let mut stage = Stage::new(&server).await;
    let voice = stage.publish(Audio, Microphone, "voice").await.unwrap();
    let grants = json!({"roomAdmin": true, "room": stage.meeting});
    let mute = json!({"room": stage.meeting, "identity": "ada", "trackSid": voice, "muted": true});
    let requests = [
        ("RoomService/MutePublishedTrack", mute),
        ("RoomService/UpdateRoomMetadata", json!({"room": stage.meeting, "metadata": "Agenda"})),
        ("RoomService/UpdateParticipant", json!({"room": stage.meeting, "identity": "ada", "name": "Eve"})),
        ("RoomService/UpdateParticipant", json!({"room": stage.meeting, "identity": "ada", "permission": {}})),
        ("RoomService/RemoveParticipant", json!({"room": stage.meeting, "identity": "ada"})),
    ];

    for (rights, expected) in
        [(json!(["admit_guests"]), StatusCode::FORBIDDEN), (json!(["host", "admit_guests"]), StatusCode::OK)]
    {
        as_admin(&server.world, "PUT", "policy", json!({"roles": [{"role": "application", "rights": rights}]})).await;
        assert_eq!(stage.unmuted().await, ["voice"]);
        for (method, body) in &requests {
            let answer = stage.application.call(method, &grants, body).await;
            assert_eq!(answer.status, expected, "{method}: {}", answer.text);
        }
    }
}

#[tokio::test]
async fn the_restrictions_of_attendees_apply_to_further_tracks() {
    let server = LiveServer::new().await;
    let mut stage = Stage::new(&server).await;
    stage.as_host("PATCH", "", &json!({"attendee_permissions": {"unmute": false, "share_screen": false}})).await;
    stage.publish(Audio, Microphone, "voice").await.unwrap();
    let music = stage.publish(Audio, Unknown, "music").await.unwrap();
    stage.is_told_of_mute(&music).await;
    stage.set_muted(&music, false).await;
    for name in ["front", "rear"] {
        stage.publish(Video, Camera, name).await.unwrap();
    }
    assert_eq!(stage.publish(Video, ScreenShare, "slides").await.unwrap_err().0, Reason::NotAllowed);
    assert_eq!(stage.unmuted().await, ["front", "rear"]);
}

#[tokio::test]
async fn a_lecture_turns_off_the_camera_and_mutes_the_microphone_on_entry() {
    let server = LiveServer::new().await;
    let mut stage = Stage::new(&server).await;
    stage.as_host("PATCH", "", &json!({"attendee_permissions": {"camera": false, "join_unmuted": false}})).await;
    let front = stage.publish(Video, Camera, "front").await.unwrap();
    stage.is_told_of_mute(&front).await;
    let voice = stage.publish(Audio, Microphone, "voice").await.unwrap();
    stage.is_told_of_mute(&voice).await;
    for sid in [&front, &voice] {
        stage.set_muted(sid, false).await;
    }
    assert_eq!(stage.unmuted().await, ["voice"]);
}
