//! How rooms are created and changed.

use axum::http::StatusCode;
use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use super::{Application, Response, connect};
use crate::support::socket::LiveServer;

#[tokio::test]
async fn without_auto_create_only_the_grant_creates_rooms() {
    let server = LiveServer::new().await;
    let application = Application::with(&server, "campus", &json!({"name": "App", "auto_create": false})).await;
    let keys = server.world.ask("GET", "/api/livekit/keys", Some(&application.admin), None).await.json();
    assert_eq!(keys["data"][0]["auto_create"], false);
    let token = application.token("ada", "lab", &json!({}));
    assert_eq!(connect(&server, "/rtc", &token).await.err(), Some(404));
    let answer = server.world.ask("GET", &format!("/rtc/validate?access_token={token}"), None, None).await;
    assert!(answer.status == StatusCode::NOT_FOUND && answer.text.contains("requested room does not exist"));
    let (admin, room) = (json!({"roomAdmin": true, "room": "lab"}), json!({"name": "lab", "room": "lab"}));
    assert_eq!(application.call("AgentDispatchService/CreateDispatch", &admin, &room).await.code(), "not_found");
    assert_eq!(server.world.directory.read_local().meetings().count(), 0);

    application.call("RoomService/CreateRoom", &json!({"roomCreate": true}), &room).await;
    connect(&server, "/rtc", &token).await.unwrap().joined().await;
    application.join("bob", "hall", &json!({"roomCreate": true})).await;
}

#[tokio::test]
async fn an_absent_room_has_no_participants() {
    let server = LiveServer::new().await;
    let (application, grants) = (Application::of(&server, "campus").await, json!({"roomAdmin": true, "room": "lab"}));
    let answer = application.call("RoomService/ListParticipants", &grants, &json!({"room": "lab"})).await;
    assert_eq!((answer.status, answer.json()), (StatusCode::OK, json!({})));
}

#[tokio::test]
async fn creating_a_room_again_applies_the_settings_that_are_not_empty() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus_123").await;
    let create = async |body: Value| {
        let room = application.call("RoomService/CreateRoom", &json!({"roomCreate": true}), &body).await.json();
        json!(["metadata", "maxParticipants", "emptyTimeout", "departureTimeout"].map(|name| &room[name]))
    };
    let (mut ada, _) = application.join("ada", "lab", &json!({})).await;
    let settings = json!({"name": "lab", "metadata": "new", "maxParticipants": 5, "emptyTimeout": 60});
    assert_eq!(create(settings).await, json!(["new", 5, 60, 20]));
    let has_news =
        |message| matches!(message, Response::RoomUpdate(update) if update.room.as_ref().unwrap().metadata == "new");
    ada.until(|message| has_news(message).then_some(())).await;
    assert_eq!(create(json!({"name": "lab", "metadata": null, "departureTimeout": 7})).await, json!(["new", 5, 60, 7]));

    let (meeting, _) = server.world.live().await;
    let settings = json!({"name": meeting, "metadata": "new", "maxParticipants": 5, "emptyTimeout": 60});
    assert_eq!(create(settings).await, json!(["new", 100, null, null]), "a host's meeting keeps its settings");
}

#[tokio::test]
async fn a_room_without_a_limit_takes_more_than_a_hundred_people() {
    let server = LiveServer::new().await;
    let (application, mut clients) = (Application::of(&server, "campus").await, Vec::new());
    for n in 0..=100 {
        let (client, joined) = application.join(&format!("user{n}"), "hall", &json!({"hidden": true})).await;
        assert_eq!(joined.room.unwrap().max_participants, 0);
        clients.push(client);
    }
    assert_eq!(server.world.directory.read_local().sessions(), clients.len());
}

#[tokio::test]
async fn a_server_url_may_end_with_a_slash() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    connect(&server, "//rtc", &application.token("ada", "lab", &json!({}))).await.unwrap().joined().await;
    connect(&server, "//agent", &application.sign(&json!({"video": {"agent": true}}))).await.unwrap();
    // The route exists, but only for POST.
    assert_eq!(connect(&server, "//twirp/livekit.RoomService/ListRooms", "").await.err(), Some(405));
}
