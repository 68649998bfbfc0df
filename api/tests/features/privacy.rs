//! The scope of erasing and exporting a person's data.

mod linked;
mod unlisted;

use axum::http::StatusCode;
use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use crate::support::socket::LiveServer;
use crate::support::{Answer, World};

async fn ask(world: &World, user: &str, method: &str, path: &str, body: Value) -> Answer {
    let token = if user == "admin" { world.token_with(user, "campus_123", Some("admin")) } else { world.token(user) };
    world.ask(method, path, Some(&token), Some(&body).filter(|body| !body.is_null())).await
}

/// Sends a request that has to succeed, and returns its data.
async fn get(world: &World, user: &str, method: &str, path: &str, body: Value) -> Value {
    let answer = ask(world, user, method, path, body).await;
    assert!(answer.status.is_success(), "{method} {path}: {}", answer.text);
    answer.json()["data"].clone()
}

/// A node with a meeting that admits guests and starts when its host joins.
async fn meeting() -> (LiveServer, String) {
    let open = LiveServer::new().await;
    let new = json!({"meeting_name": "M", "meeting_type": "instant", "guests_allowed": true});
    let meeting = open.world.meeting(&open.world.token("host"), &new).await;
    (open, meeting)
}

#[tokio::test]
async fn a_blocked_person_stays_out_after_erasure_until_a_host_lets_them_in() {
    let (open, meeting) = meeting().await;
    let (world, path) = (&open.world, format!("/api/meeting/{meeting}"));
    let _host = open.joined(&meeting, "host").await;
    let (_troll, joined) = open.joined(&meeting, "troll").await;
    let id = joined["participant"].as_str().expect("an id");
    let viewer = get(world, "troll", "POST", &format!("{path}/join"), json!({"audience": true})).await;
    get(world, "host", "DELETE", &format!("{path}/participants"), json!({"participant_ids": [id], "block": true}))
        .await;
    get(world, "troll", "DELETE", "/api/me", Value::Null).await;
    let join = async |user| ask(world, user, "POST", &format!("{path}/join"), json!({})).await.status;
    assert_eq!((join("troll").await, join("bob").await), (StatusCode::FORBIDDEN, StatusCode::OK));
    let watching = world.ask("GET", &format!("{path}/chat"), viewer["access_token"].as_str(), None).await;
    assert_eq!(watching.status, StatusCode::FORBIDDEN, "an earlier token does not work again");
    assert!(!format!("{:?}", world.directory.read_local()).contains("troll"));

    let blocked = get(world, "host", "GET", &format!("{path}/blocked"), Value::Null).await;
    assert_eq!(
        (&blocked["participants"][0]["id"], &blocked["participants"][0]["name"]),
        (&json!(id), &json!("Somebody"))
    );
    get(world, "host", "DELETE", &format!("{path}/blocked/{id}"), Value::Null).await;
    assert_eq!(join("troll").await, StatusCode::OK);
}

#[tokio::test]
async fn private_messages_are_only_in_the_export_for_their_sender() {
    let (open, meeting) = meeting().await;
    let (world, path) = (&open.world, format!("/api/meeting/{meeting}"));
    let (_host, joined) = open.joined(&meeting, "host").await;
    let _bob = open.joined(&meeting, "bob").await;
    let private = json!({"message": "Psst", "to": joined["participant"]});
    let id = get(world, "bob", "POST", &format!("{path}/chat"), private).await["id"].clone();
    let id = id.as_str().expect("an id");
    get(world, "bob", "PUT", &format!("{path}/chat/{id}/reactions/%F0%9F%91%8D"), Value::Null).await;
    let own = get(world, "bob", "GET", "/api/me/export", Value::Null).await;
    assert_eq!((&own["messages"][0]["id"], &own["message_reactions"][0]["message_id"]), (&json!(id), &json!(id)));
    let for_admin = get(world, "admin", "GET", "/api/people/bob/export", Value::Null).await;
    assert_eq!((&for_admin["messages"], &for_admin["message_reactions"]), (&json!([]), &json!([])));
    let analytics = get(world, "host", "GET", &format!("{path}/analytics"), Value::Null).await;
    assert_eq!(analytics["meeting_analytics"]["total_chat_messages"], 0);
}

#[tokio::test]
async fn only_guests_are_known_by_their_address() {
    let (open, meeting) = meeting().await;
    let _host = open.joined(&meeting, "host").await;
    let join = json!({"participant_name": "Guest"});
    open.world.ask("POST", &format!("/api/meeting/{meeting}/join"), None, Some(&join)).await;
    let state = open.world.directory.read_local();
    let known = state.participants(meeting.parse().expect("an id")).map(|one| one.device.network.is_some());
    assert_eq!(known.collect::<Vec<bool>>(), [false, true]);
}

#[tokio::test]
async fn the_retention_preview_lists_series_with_old_occurrences() {
    let world = World::new();
    let recurrence = json!({"rrule": "FREQ=DAILY", "timezone": "UTC"});
    let new = json!({"meeting_name": "Daily", "meeting_start_time": "2030-01-07T09:00:00Z", "recurrence": recurrence});
    let meeting = world.meeting(&world.token("host"), &new).await;
    let path = format!("/api/meeting/{meeting}");
    get(&world, "host", "POST", &format!("{path}/start"), json!({})).await;
    get(&world, "host", "POST", &format!("{path}/whiteboards"), json!({"name": "Plan"})).await;
    get(&world, "host", "POST", &format!("{path}/end"), json!({})).await;
    let preview =
        async |query| get(&world, "admin", "GET", &format!("/api/retention/preview{query}"), Value::Null).await;

    assert_eq!(preview("").await.get("occurrences"), None);
    let none = json!({"configured_days": null, "days": 1, "total_series": 0, "series": []});
    assert_eq!(preview("?occurrence_days=1").await["occurrences"], none);
    // A period of zero days is over as soon as the clock has moved on.
    let ended = world.directory.read_local().meeting(meeting.parse().expect("an id")).and_then(|one| one.ended_at);
    while Some(world.services.clock.now()) <= ended {
        tokio::task::yield_now().await;
    }
    let series = json!([{"id": meeting, "meeting_name": "Daily", "over_since": ended}]);
    assert_eq!(preview("?occurrence_days=0").await["occurrences"]["series"], series);
    let stranger = world.token_with("admin", "other", Some("admin"));
    let answer = world.ask("GET", "/api/retention/preview?occurrence_days=0", Some(&stranger), None).await;
    assert_eq!(answer.json()["data"]["occurrences"]["total_series"], 0);
}
