//! `MoveParticipant`.

use livekit_protocol::leave_request::Action;
use livekit_protocol::{DisconnectReason, JoinResponse};
use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use super::events::{add_webhook, events, sees_departure};
use super::{Application, Client, Response, connect};
use crate::support::Answer;
use crate::support::socket::LiveServer;

async fn move_ada(application: &Application<'_>, to: &str) -> Answer {
    let grants = json!({"room": "lab", "roomAdmin": true, "destinationRoom": to});
    let body = json!({"room": "lab", "identity": "ada", "destinationRoom": to});
    application.call("RoomService/MoveParticipant", &grants, &body).await
}

/// Does what the SDKs do. Returns the name in `RoomMoved` too.
async fn follow(server: &LiveServer, mut client: Client) -> (Client, JoinResponse, Option<String>) {
    let (mut token, mut moved_to) = (String::new(), None);
    loop {
        let message = client.until(Some).await;
        if let Response::RefreshToken(new) = message {
            token = new;
        } else if let Response::RoomMoved(moved) = message {
            moved_to = Some(moved.room.unwrap().name);
        } else if let Response::Leave(leave) = message {
            assert_eq!(leave.action(), Action::Reconnect);
            let mut client = connect(server, "/rtc", &token).await.unwrap();
            let joined = client.joined().await;
            return (client, joined, moved_to);
        }
    }
}

#[tokio::test]
async fn a_participant_is_moved_as_they_are_by_a_call_to_another_node() {
    for (path, announced) in [("/rtc", Some("hall")), ("/rtc?sdk=swift", None)] {
        let server = LiveServer::new().await;
        let second = LiveServer::with(server.world.second_node().await).await;
        let application = Application::of(&second, "campus").await;
        add_webhook(&application).await;
        let video = json!({"room": "lab", "roomJoin": true, "canPublish": false});
        let claims =
            json!({"sub": "ada", "name": "Ada", "metadata": "7b", "attributes": {"seat": "1"}, "video": video});
        let mut ada = connect(&server, path, &application.sign(&claims)).await.unwrap();
        let before = ada.joined().await.participant.unwrap();
        let (mut bob, _) = application.join("bob", "lab", &json!({})).await;

        let (answer, (_ada, joined, moved_to)) = tokio::join!(move_ada(&application, "hall"), follow(&server, ada));
        assert_eq!(answer.status, 200, "{}", answer.text);
        assert_eq!((&*joined.room.unwrap().name, moved_to.as_deref()), ("hall", announced));
        let [before, after] =
            [before, joined.participant.unwrap()].map(|one| (one.name, one.metadata, one.attributes, one.permission));
        assert_eq!(before, after);
        assert_eq!(sees_departure(&mut bob).await, DisconnectReason::Migration);
        let events = events(&server.world.directory.read_local()).into_iter().skip(2);
        let events: Vec<_> = events.map(|one| format!("{} {}", one.event, one.room.unwrap().name)).collect();
        assert_eq!(events, ["participant_left lab", "participant_joined hall"]);
    }
}

#[tokio::test]
async fn a_participant_stays_if_the_destination_would_not_admit_them() {
    let server = LiveServer::new().await;
    let (world, application) = (&server.world, Application::of(&server, "campus_123").await);
    let host = world.token("host");
    let ask = async |method: &str, meeting: &str, path: &str, body: Value| {
        let answer = world.ask(method, &format!("/api/meeting/{meeting}{path}"), Some(&host), Some(&body)).await;
        assert_eq!(answer.status, 200, "{}", answer.text);
    };
    let start = async |mut settings: Value| {
        settings["meeting_name"] = "Board".into();
        let meeting = world.meeting(&host, &settings).await;
        ask("POST", &meeting, "/start", json!({})).await;
        meeting
    };
    let (full, locked, blocking) =
        (start(json!({"max_participants": 1})).await, start(json!({})).await, start(json!({})).await);
    let _present =
        (application.join("bob", &full, &json!({})).await, application.join("ada", &blocking, &json!({})).await);
    ask("PATCH", &locked, "", json!({"locked": true})).await;
    let id = world.directory.read_local().roster(blocking.parse().unwrap()).next().unwrap().participant;
    ask("DELETE", &blocking, "/participants", json!({"participant_ids": [id]})).await;
    let (mut ada, _) = application.join("ada", "lab", &json!({})).await;
    let table = [
        (full, "max_participants"),
        (locked, "locked"),
        (blocking, "removed"),
        (start(json!({"e2ee": true})).await, "encrypted"),
        (start(json!({"waiting_room_enabled": true})).await, "must admit"),
        (world.meeting(&host, &json!({"meeting_name": "Later"})).await, "not started"),
        ("lab".to_owned(), "already"),
    ];
    for (destination, cause) in table {
        let answer = move_ada(&application, &destination).await;
        assert!(answer.status.is_client_error() && answer.text.contains(cause), "{cause}: {}", answer.text);
    }
    let grants = json!({"room": "lab", "roomAdmin": true, "destinationRoom": "annex"});
    let body = json!({"room": "lab", "identity": "ada", "destinationRoom": "hall"});
    assert_eq!(application.call("RoomService/MoveParticipant", &grants, &body).await.code(), "permission_denied");
    assert!(!ada.pending().await.iter().any(|one| matches!(one, Response::RoomMoved(_) | Response::Leave(_))));

    let _hidden = application.join("ada", "lab", &json!({"hidden": true})).await;
    assert_eq!(move_ada(&application, &start(json!({})).await).await.code(), "permission_denied");
}

#[tokio::test]
async fn consent_does_not_move_to_the_destination() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let attributes = json!({"plenary.recording_consent": "true", "plenary.streaming_consent": "true"});
    let claims = json!({"sub": "ada", "attributes": attributes, "video": {"room": "lab", "roomJoin": true}});
    let mut ada = connect(&server, "/rtc", &application.sign(&claims)).await.unwrap();
    ada.joined().await;
    let (_, (_ada, joined, _)) = tokio::join!(move_ada(&application, "hall"), follow(&server, ada));
    let hall = joined.room.unwrap().sid.replace("RM_", "").parse().unwrap();
    assert_eq!(server.world.directory.read_local().consents(hall).count(), 0);
    assert_eq!(server.world.directory.read_local().consenting_to_stream(hall).count(), 0);
}
