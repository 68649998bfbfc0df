//! What a key can read of the rooms that it has created.

use plenary_api::settings::{Limits, Settings};
use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use super::Application;
use crate::support::World;
use crate::support::socket::LiveServer;

#[tokio::test]
async fn a_key_reads_the_public_chat_and_the_attendance_of_its_own_rooms_and_nothing_else() {
    let server = LiveServer::new().await;
    let world = &server.world;
    let [ours, other, foreign] = [
        Application::of(&server, "campus_123").await,
        Application::of(&server, "campus_123").await,
        Application::of(&server, "elsewhere").await,
    ];
    let (_ada, joined) = ours.join("ada", "lab", &json!({})).await;
    let meeting = joined.room.unwrap().sid.replace("RM_", "");
    let path = |rest: &str| format!("/api/meeting/{meeting}{rest}");
    let ada = world.directory.read_local().roster(meeting.parse().unwrap()).next().unwrap().participant;
    let root = world.ask("POST", &path("/join"), Some(&ours.admin), Some(&json!({}))).await.json();
    let mut client = server.connect().await;
    client.ask(json!({"type": "join", "token": root["data"]["access_token"], "meeting": meeting})).await;
    for message in [json!({"message": "Welcome"}), json!({"message": "In confidence", "to": ada})] {
        assert_eq!(world.ask("POST", &path("/chat"), Some(&ours.admin), Some(&message)).await.status, 201);
    }
    let sign = |application: &Application<'_>, video: Value| application.sign(&json!({"video": video}));
    let admin = |application: &Application<'_>, room: &str| sign(application, json!({"roomAdmin": true, "room": room}));
    let token = admin(&ours, "lab");
    assert_eq!(world.ask("POST", &path("/chat"), Some(&token), Some(&json!({"message": "Hi"}))).await.status, 401);
    ours.call("RoomService/DeleteRoom", &json!({"roomCreate": true}), &json!({"room": "lab"})).await;

    for is_archived in [false, true] {
        if is_archived {
            assert_eq!(world.archive().await, 1);
        }
        for (route, content) in [
            ("/chat", "Welcome"),
            ("/chat/export", "Welcome"),
            ("/attendance", "livekit:ada"),
            ("/attendance/export", "livekit:ada"),
        ] {
            let text = world.ask("GET", &path(route), Some(&token), None).await.text;
            assert!(text.contains(content) && !text.contains("In confidence"), "{route}: {text}");
            let table = [
                (admin(&ours, &meeting), 200),
                (admin(&ours, "hall"), 403),
                (ours.token("ada", "lab", &json!({})), 403),
                (admin(&other, "lab"), 404),
                (admin(&foreign, &meeting), 404),
                (other.sign(&json!({"iss": ours.id, "video": {"roomAdmin": true, "room": "lab"}})), 401),
            ];
            for (row, (token, status)) in table.into_iter().enumerate() {
                assert_eq!(world.ask("GET", &path(route), Some(&token), None).await.status, status, "{route} {row}");
            }
        }
    }
    for (method, route) in
        [("GET", ""), ("DELETE", ""), ("GET", "/recordings"), ("GET", "/participants"), ("GET", "/files")]
    {
        assert_eq!(world.ask(method, &path(route), Some(&token), None).await.status, 401, "{method} {route}");
    }
    let (hosted, _) = world.live().await;
    let answer = world.ask("GET", &format!("/api/meeting/{hosted}/chat"), Some(&admin(&ours, &hosted)), None).await;
    assert_eq!(answer.status, 404, "a meeting that a user has created");
    world.ask("DELETE", &format!("/api/livekit/keys/{}", ours.id), Some(&ours.admin), None).await;
    assert_eq!(world.ask("GET", &path("/chat"), Some(&token), None).await.status, 401, "a revoked key");
}

#[tokio::test]
async fn a_participant_who_reads_the_chat_is_rate_limited_but_the_application_is_not() {
    let limits = Limits { requests: 5, ..Limits::NONE };
    let server = LiveServer::with(World::with(Settings { limits, ..World::new().settings })).await;
    let application = Application::of(&server, "campus").await;
    let (_ada, joined) = application.join("ada", "lab", &json!({})).await;
    let path = format!("/api/meeting/{}/chat", joined.room.unwrap().sid.replace("RM_", ""));
    let table = [
        (application.token("bob", "lab", &json!({})), 429),
        (application.token("cyd", "lab", &json!({"roomAdmin": true})), 429),
        (application.sign(&json!({"video": {"roomAdmin": true, "room": "lab"}})), 200),
    ];
    for (token, status) in table {
        for _ in 0..5 {
            server.world.ask("GET", &path, Some(&token), None).await;
        }
        assert_eq!(server.world.ask("GET", &path, Some(&token), None).await.status, status);
    }
}
