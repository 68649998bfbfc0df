//! Archived meetings. `rights` compares the responses of every route for resident and for archived meetings.

mod packs;

use std::sync::atomic::Ordering;

use axum::http::StatusCode;
use plenary_directory::directory::Directory as _;
use plenary_directory::state::SegmentKind;
use serde_json::{Value, json};

use crate::support::World;
use crate::support::socket::LiveServer;

/// Holds one occurrence of a daily series, in which bob writes a message, and archives it.
async fn archived_series(world: &World) -> String {
    archived(world, json!({"rrule": "FREQ=DAILY", "timezone": "UTC"})).await
}

async fn archived(world: &World, recurrence: Value) -> String {
    let new =
        json!({"meeting_name": "Algebra", "meeting_start_time": "2030-01-01T09:00:00Z", "recurrence": recurrence});
    let id = world.meeting(&world.token("host"), &new).await;
    begin(world, &id, "Hello").await;
    end(world, &id).await;
    id
}

/// Starts an occurrence, in which bob writes a message. Returns that message.
async fn begin(world: &World, id: &str, message: &str) -> Value {
    post(world, "host", id, "start", json!({})).await;
    let joined = post(world, "bob", id, "join", json!({})).await;
    world.connect(id, joined["participant_id"].as_str().expect("an id")).await;
    post(world, "bob", id, "chat", json!({"message": message})).await
}

async fn end(world: &World, id: &str) {
    post(world, "host", id, "end", json!({})).await;
    assert_eq!(world.archive().await, 1);
}

async fn post(world: &World, user: &str, id: &str, path: &str, body: Value) -> Value {
    let answer = world.ask("POST", &format!("/api/meeting/{id}/{path}"), Some(&world.token(user)), Some(&body)).await;
    assert!(answer.status.is_success(), "{path}: {}", answer.text);
    answer.json()["data"].take()
}

async fn get(world: &World, user: &str, path: &str) -> Value {
    let answer = world.ask("GET", path, Some(&world.token(user)), None).await;
    assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text);
    answer.json()["data"].take()
}

fn is_archived(world: &World, id: &str) -> bool {
    world.directory.read_local().has_archived(id.parse().expect("a meeting id"), SegmentKind::Chat)
}

#[tokio::test]
async fn reading_needs_no_quorum_and_the_next_occurrence_restores_nothing() {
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
    assert_eq!(world.ask("POST", &start, Some(&world.token("host")), None).await.status, StatusCode::OK);
    assert!(is_archived(&world, &id));
    assert_eq!(get(&world, "host", &format!("/api/meeting/{id}/chat")).await["messages"], chat["messages"]);
}

#[tokio::test]
async fn an_erased_person_is_gone_from_the_next_response() {
    for recurrence in [Value::Null, json!({"rrule": "FREQ=DAILY", "timezone": "UTC"})] {
        let world = World::new();
        let id = archived(&world, recurrence).await;
        let chat = format!("/api/meeting/{id}/chat");
        assert_eq!(get(&world, "bob", "/api/me/export").await["messages"][0]["message"], "Hello");
        assert_eq!(
            get(&world, "host", &chat).await["messages"][0]["message"],
            "Hello",
            "the archive is now in the cache"
        );
        assert_eq!(world.ask("DELETE", "/api/me", Some(&world.token("bob")), None).await.status, StatusCode::OK);
        assert_eq!(get(&world, "bob", "/api/meeting").await, json!([]));
        assert_eq!(get(&world, "host", &chat).await["messages"], json!([]));
    }
}

#[tokio::test]
async fn a_lost_archive_is_reported_and_an_administrator_can_still_delete_its_meeting() {
    let world = World::new();
    let (id, host) = (archived(&world, Value::Null).await, world.token("host"));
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

#[tokio::test]
async fn the_fiftieth_occurrence_starts_with_as_many_writes_as_the_second_and_reads_no_archive() {
    let world = World::new();
    let (id, mut costs) = (archived_series(&world).await, Vec::new());
    let counters = || (world.directory.read_local().revision(), world.storage.reads.load(Ordering::Relaxed));
    for number in 2..=50 {
        let before = counters();
        begin(&world, &id, &format!("Lesson {number}")).await;
        costs.push((counters().0 - before.0, counters().1 - before.1));
        end(&world, &id).await;
    }
    assert_eq!(costs, [(4, 0); 49], "start, join, session and message");
    assert_eq!(world.directory.read_local().segment_count(), 2, "small segments are merged");
    assert_eq!(get(&world, "host", &format!("/api/meeting/{id}/chat")).await["total_messages"], 50);
}

#[tokio::test]
async fn a_series_meets_while_the_storage_is_silent_and_its_history_is_reported_as_unreadable() {
    let world = World::new();
    let id = archived_series(&world).await;
    let (chat, host) = (format!("/api/meeting/{id}/chat"), world.token("host"));
    world.storage.is_silent.store(true, Ordering::Relaxed);
    let sent = begin(&world, &id, "Today").await;
    post(&world, "bob", &id, "chat", json!({"message": "Again", "reply_to": sent["id"]})).await;
    get(&world, "bob", &format!("/api/meeting/{id}/preview")).await;
    assert_eq!(world.storage.reads.load(Ordering::Relaxed), 0);

    let live = get(&world, "host", &format!("{chat}?partial=true")).await;
    assert_eq!((&live["messages"][0]["message"], &live["is_partial"]), (&json!("Today"), &json!(true)));
    assert_eq!(world.ask("GET", &chat, Some(&host), None).await.code(), "STORAGE_UNAVAILABLE");

    world.storage.is_silent.store(false, Ordering::Relaxed);
    let all = get(&world, "host", &chat).await;
    assert_eq!((&all["total_messages"], &all["is_partial"]), (&json!(3), &Value::Null));
    let first = format!("{chat}/{}", all["messages"][0]["id"].as_str().expect("an id"));
    let edited = world.ask("PATCH", &first, Some(&world.token("bob")), Some(&json!({"message": "Hi"}))).await;
    assert_eq!(edited.json()["data"]["message"], "Hi", "{}", edited.text);
    world.archive().await;
    assert!(is_archived(&world, &id), "the past leaves memory again during the call");
    assert_eq!(get(&world, "host", &first).await["message"], "Hi");
}

#[tokio::test]
async fn only_a_permitted_change_restores_an_ended_meeting() {
    let world = World::new();
    let id = archived(&world, Value::Null).await;
    let is_resident = || world.directory.read_local().meeting(id.parse().expect("a meeting id")).is_some();
    let refused = world.ask("POST", &format!("/api/meeting/{id}/reopen"), Some(&world.token("eve")), None).await;
    assert_eq!(refused.status, StatusCode::NOT_FOUND);
    assert!(!is_resident(), "a refused request restores nothing");
    post(&world, "host", &id, "reopen", json!({})).await;
    assert!(is_resident());
}

#[tokio::test]
async fn the_export_has_the_captions_of_an_invitee_who_never_connected() {
    let world = World::new();
    let id = archived_series(&world).await;
    begin(&world, &id, "Hello again").await;
    post(&world, "host", &id, "participants", json!({"participants": ["cyd"]})).await;
    let speaker = post(&world, "cyd", &id, "join", json!({})).await["participant_id"].take();
    post(&world, "host", &id, "captions", json!({"captions": [{"text": "Present", "participant_id": speaker}]})).await;
    end(&world, &id).await;
    assert_eq!(get(&world, "cyd", "/api/me/export").await["captions"][0]["text"], "Present");
}
