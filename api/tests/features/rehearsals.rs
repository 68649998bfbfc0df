//! Rehearsing and reopening a single meeting.

use axum::http::StatusCode;
use serde_json::{Value, json};

use crate::support::World;

async fn planned(world: &World) -> String {
    let plan = json!({"meeting_name": "Exam", "meeting_start_time": "2090-01-01T09:00:00Z", "participants": ["bob"]});
    world.meeting(&world.token("host"), &plan).await
}

async fn status_after(world: &World, id: &str, action: &str) -> Value {
    let answer = world.ask("POST", &format!("/api/meeting/{id}/{action}"), Some(&world.token("host")), None).await;
    assert_eq!(answer.status, StatusCode::OK, "{action}: {}", answer.text);
    answer.json()["data"]["status"].take()
}

async fn status_in_agenda(world: &World) -> Value {
    world.ask("GET", "/api/agenda", Some(&world.token("bob")), None).await.json()["data"][0]["status"].take()
}

#[tokio::test]
async fn a_rehearsed_meeting_stays_in_the_agenda_and_starts_without_its_archive() {
    let world = World::new();
    let id = planned(&world).await;
    assert_eq!(status_after(&world, &id, "start?keep_scheduled=true").await, "live");
    assert_eq!(status_after(&world, &id, "end?keep_scheduled=true").await, "scheduled");
    world.archive().await;
    world.storage.lose_all();
    assert_eq!(status_in_agenda(&world).await, "scheduled");
    assert_eq!(status_after(&world, &id, "start").await, "live");
}

#[tokio::test]
async fn a_plain_end_is_final_until_a_host_reopens_the_meeting() {
    let world = World::new();
    let id = planned(&world).await;
    status_after(&world, &id, "start?keep_scheduled=true").await;
    assert_eq!(status_after(&world, &id, "end").await, "ended");
    assert_eq!(status_after(&world, &id, "end?keep_scheduled=true").await, "ended");
    assert_eq!(world.archive().await, 1);
    assert_eq!(status_in_agenda(&world).await, "ended");
    assert_eq!(status_after(&world, &id, "reopen").await, "scheduled");
    assert_eq!(status_in_agenda(&world).await, "scheduled");
    assert_eq!(status_after(&world, &id, "start").await, "live");
}

#[tokio::test]
async fn a_visit_to_a_personal_room_cannot_be_reopened() {
    let world = World::new();
    let host = world.token("host");
    let room = world.ask("POST", "/api/me/room/open", Some(&host), None).await.json();
    let id = room["data"]["meeting_id"].as_str().expect("an id");
    status_after(&world, id, "start").await;
    status_after(&world, id, "end").await;
    assert_eq!(
        world.ask("POST", &format!("/api/meeting/{id}/reopen"), Some(&host), None).await.code(),
        "MEETING_ENDED"
    );
}
