//! Archived meetings. `rights` compares the responses of every route for resident and for archived meetings.

use axum::http::StatusCode;
use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use crate::support::World;
use crate::support::socket::LiveServer;

/// Holds one occurrence of a daily series, in which bob writes a message, and archives it.
async fn archived_series(world: &World) -> String {
    let (host, bob) = (world.token("host"), world.token("bob"));
    let new = json!({
        "meeting_name": "Algebra",
        "meeting_start_time": "2030-01-01T09:00:00Z",
        "recurrence": {"rrule": "FREQ=DAILY", "timezone": "UTC"},
    });
    let id = world.meeting(&host, &new).await;
    let requests =
        [(&host, "start", json!({})), (&bob, "join", json!({})), (&bob, "chat", json!({"message": "Hello"}))];
    for (token, path, body) in requests {
        let answer = world.ask("POST", &format!("/api/meeting/{id}/{path}"), Some(token), Some(&body)).await;
        assert!(answer.status.is_success(), "{path}: {}", answer.text);
        if path == "join" {
            world.connect(&id, answer.json()["data"]["participant_id"].as_str().expect("an id")).await;
        }
    }
    world.ask("POST", &format!("/api/meeting/{id}/end"), Some(&host), None).await;
    assert_eq!(world.archive().await, 1);
    id
}

async fn get(world: &World, user: &str, path: &str) -> Value {
    let answer = world.ask("GET", path, Some(&world.token(user)), None).await;
    assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text);
    answer.json()["data"].take()
}

fn is_archived(world: &World, id: &str) -> bool {
    world.directory.read_local().archive(id.parse().expect("a meeting id")).is_some()
}

#[tokio::test]
async fn reading_needs_no_quorum_and_the_next_occurrence_restores_the_series() {
    let world = World::new();
    let id = archived_series(&world).await;
    world.directory.set_available(false);
    let chat = get(&world, "host", &format!("/api/meeting/{id}/chat")).await;
    assert_eq!(chat["messages"][0]["message"], "Hello");
    assert_eq!(get(&world, "bob", "/api/meeting?q=algeb").await[0]["id"], id);
    assert_eq!(get(&world, "eve", "/api/meeting").await, json!([]));
    world.directory.set_available(true);

    let start = format!("/api/meeting/{id}/start");
    assert_eq!(world.ask("POST", &start, Some(&world.token("eve")), None).await.status, StatusCode::NOT_FOUND);
    assert!(is_archived(&world, &id), "a refused request restores nothing");
    assert_eq!(world.ask("POST", &start, Some(&world.token("host")), None).await.status, StatusCode::OK);
    assert!(!is_archived(&world, &id));
    assert_eq!(get(&world, "host", &format!("/api/meeting/{id}/chat")).await["messages"], chat["messages"]);
}

#[tokio::test]
async fn an_erased_person_is_gone_from_the_next_response() {
    let world = World::new();
    let id = archived_series(&world).await;
    let chat = format!("/api/meeting/{id}/chat");
    assert_eq!(get(&world, "bob", "/api/me/export").await["messages"][0]["message"], "Hello");
    assert_eq!(get(&world, "host", &chat).await["messages"][0]["message"], "Hello", "the archive is now in the cache");
    assert_eq!(world.ask("DELETE", "/api/me", Some(&world.token("bob")), None).await.status, StatusCode::OK);
    assert_eq!(get(&world, "bob", "/api/meeting").await, json!([]));
    assert_eq!(get(&world, "host", &chat).await["messages"], json!([]));
}

#[tokio::test]
async fn a_lost_archive_is_reported_and_an_administrator_can_still_delete_its_meeting() {
    let world = World::new();
    let (id, host) = (archived_series(&world).await, world.token("host"));
    world.storage.lose_all();
    for path in [format!("/api/meeting/{id}/chat"), "/api/me/export".to_owned()] {
        let answer = world.ask("GET", &path, Some(&host), None).await;
        assert_eq!((answer.status, answer.code().as_str()), (StatusCode::SERVICE_UNAVAILABLE, "STORAGE_UNAVAILABLE"));
    }
    let delete = async |token: &str| world.ask("DELETE", &format!("/api/meeting/{id}"), Some(token), None).await.status;
    assert_eq!(delete(&host).await, StatusCode::SERVICE_UNAVAILABLE, "the archive says who is still a host");
    assert_eq!(delete(&world.token_with("root", "campus_123", Some("admin"))).await, StatusCode::OK);
    assert_eq!(get(&world, "host", "/api/meeting").await, json!([]));
}

#[tokio::test]
async fn a_viewer_waits_for_an_archived_series_and_enters_when_it_starts() {
    let open = LiveServer::new().await;
    let (world, id) = (&open.world, archived_series(&open.world).await);
    let (path, audience) = (format!("/api/meeting/{id}/join"), json!({"audience": true}));
    let joined = world.ask("POST", &path, Some(&world.token("viewer")), Some(&audience)).await.json();
    world.archive().await;
    let mut client = open.connect().await;
    let join = client.send(json!({"type": "join", "token": joined["data"]["access_token"], "meeting": id})).await;
    let waiting = client.until("the wait begins", |frame| frame["type"] == "waiting" || frame["re"] == join).await;
    assert_eq!(waiting["type"], "waiting", "{waiting}");
    assert!(is_archived(world, &id));
    world.ask("POST", &format!("/api/meeting/{id}/start"), Some(&world.token("host")), None).await;
    assert_eq!(client.reply(join).await["type"], "joined");
}
