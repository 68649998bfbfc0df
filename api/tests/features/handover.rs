//! Administrators hand over meetings, and link users.

use plenary_directory::directory::Directory as _;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use crate::support::World;
use crate::support::campus::{as_admin, succeed, text};
use crate::support::recorder::Recorder;

async fn post(world: &World, user: &str, path: &str, body: Value) -> Value {
    succeed(world, "POST", path, Some(&world.token(user)), body).await
}

async fn get(world: &World, user: &str, path: &str) -> Value {
    succeed(world, "GET", path, Some(&world.token(user)), Value::Null).await
}

/// The status of a request that only hosts and co-hosts can make.
async fn hosts(world: &World, user: &str, meeting: &str) -> u16 {
    world
        .ask("GET", &format!("/api/meeting/{meeting}/invitation-link"), Some(&world.token(user)), None)
        .await
        .status
        .as_u16()
}

async fn hand_over(world: &World, path: &str, to: &str) -> Value {
    as_admin(world, "POST", path, json!({"user_id": to})).await
}

async fn refusal(world: &World, tenant: &str, path: &str, to: &str) -> u16 {
    let (admin, body) = (world.token_with("root", tenant, Some("admin")), json!({"user_id": to}));
    world.ask("POST", &format!("/api/{path}"), Some(&admin), Some(&body)).await.status.as_u16()
}

/// A tenant that knows these users.
async fn world_with(users: &[&str]) -> World {
    let world = World::new();
    for user in users {
        post(&world, user, "me/calendar", json!({})).await;
    }
    world
}

async fn enter(world: &World, user: &str, meeting: &str) -> String {
    let id = text(&post(world, user, &format!("meeting/{meeting}/join"), json!({})).await["participant_id"]);
    world.connect(meeting, &id).await;
    id
}

/// An archived meeting and a series, which the host has held and recorded once.
async fn history(world: &World, host: &str) -> Vec<String> {
    let mut meetings = Vec::new();
    for recurrence in [Value::Null, json!({"rrule": "FREQ=DAILY", "timezone": "UTC"})] {
        let new =
            json!({"meeting_name": "Class", "meeting_start_time": "2030-01-01T09:00:00Z", "recurrence": recurrence});
        let id = world.meeting(&world.token(host), &new).await;
        post(world, host, &format!("meeting/{id}/start"), json!({})).await;
        let me = enter(world, host, &id).await;
        let recording = text(&post(world, host, &format!("meeting/{id}/recordings/start"), json!({})).await["id"]);
        Recorder::assigned(world, &id, &recording).await.finish(&me).await;
        post(world, host, &format!("meeting/{id}/end"), json!({})).await;
        meetings.push(id);
    }
    world.archive().await;
    assert_eq!(world.directory.read_local().meeting_counts().1, 1);
    meetings
}

#[tokio::test]
async fn a_leavers_history_and_its_usage_move_even_if_they_are_erased_next() {
    let world = world_with(&["bob", "cyd"]).await;
    let meetings = history(&world, "ada").await;
    as_admin(&world, "POST", "users/ada/disable", Value::Null).await;
    assert_eq!(hand_over(&world, "users/ada/transfer", "bob").await["transferred"], 2);
    let entry = as_admin(&world, "GET", "audit?action=user.transfer", Value::Null).await[0].take();
    assert_eq!(json!([entry["user_id"], entry["about"], entry["recipient"]]), json!(["root", "ada", "bob"]));
    assert_eq!(entry["recipient_name"], "bob");
    assert_eq!(refusal(&world, "campus_123", "users/bob/transfer", "cyd").await, 409);
    as_admin(&world, "DELETE", "people/ada", Value::Null).await;
    for id in &meetings {
        assert!(get(&world, "bob", &format!("meeting/{id}/recordings")).await.to_string().contains("\"recording_0"));
    }
    post(&world, "bob", &format!("meeting/{}/start", meetings[1]), json!({})).await;
    assert_eq!(
        as_admin(&world, "GET", "usage/meetings?user_id=bob", Value::Null).await.as_array().map(Vec::len),
        Some(2)
    );
}

#[tokio::test]
async fn an_archive_does_not_pass_to_an_erased_recipient() {
    let world = world_with(&["bob"]).await;
    let archived = history(&world, "ada").await.remove(0);
    hand_over(&world, "users/ada/transfer", "bob").await;
    as_admin(&world, "DELETE", "people/bob", Value::Null).await;
    assert_eq!([hosts(&world, "ada", &archived).await, hosts(&world, "bob", &archived).await], [200, 404]);
}

#[tokio::test]
async fn a_live_meeting_passes_to_a_fit_user_even_if_they_wait_or_are_blocked() {
    let world = world_with(&["gone"]).await;
    let new = json!({"meeting_name": "M", "waiting_room_enabled": true, "participants": ["bob"]});
    let id = world.meeting(&world.token("ada"), &new).await;
    enter(&world, "ada", &id).await;
    let blocked = json!({"participant_ids": [enter(&world, "bob", &id).await]});
    succeed(&world, "DELETE", &format!("meeting/{id}/participants"), Some(&world.token("ada")), blocked).await;
    post(&world, "cyd", &format!("meeting/{id}/join"), json!({})).await;
    as_admin(&world, "POST", "users/gone/disable", Value::Null).await;
    let path = format!("meeting/{id}/transfer");
    for (tenant, to, status) in [("campus_123", "gone", 400), ("campus_123", "unknown", 400), ("other", "bob", 404)] {
        assert_eq!(refusal(&world, tenant, &path, to).await, status, "{to}");
    }
    for (from, to) in [("ada", "bob"), ("bob", "cyd")] {
        hand_over(&world, &path, to).await;
        enter(&world, to, &id).await;
        assert_eq!([hosts(&world, from, &id).await, hosts(&world, to, &id).await], [403, 200], "{to}");
    }
}

#[tokio::test]
async fn a_linked_user_continues_with_meetings_invitations_roles_and_room() {
    let world = world_with(&["new"]).await;
    let mut hosted = history(&world, "old").await;
    let host = world.token("host");
    let invited = world.meeting(&host, &json!({"meeting_name": "M", "participants": ["old@example.org"]})).await;
    for joins in ["old", "new"] {
        let id = world.meeting(&host, &json!({"meeting_name": "M", "co_hosts": ["old"]})).await;
        enter(&world, "host", &id).await;
        enter(&world, joins, &id).await;
        hosted.push(id);
    }
    let code = text(&post(&world, "old", "me/room", json!({})).await["code"]);
    get(&world, "host", &format!("codes/{code}")).await;

    hand_over(&world, "users/old/link", "new").await;
    for id in &hosted {
        assert_eq!([hosts(&world, "old", id).await, hosts(&world, "new", id).await], [401, 200]);
    }
    assert_eq!([hosts(&world, "old", &invited).await, hosts(&world, "new", &invited).await], [401, 403]);
    assert_eq!(post(&world, "new", "me/room", json!({})).await["code"], code);
    get(&world, "host", &format!("codes/{code}")).await;
}

#[tokio::test]
async fn a_former_id_is_closed_until_it_continues_again() {
    let world = world_with(&["old", "new"]).await;
    let key = as_admin(&world, "POST", "keys", json!({"name": "Timetable", "user_id": "old"})).await;
    let create = async |token: &str| {
        world.ask("POST", "/api/meeting", Some(token), Some(&json!({"meeting_name": "M"}))).await.status.as_u16()
    };
    hand_over(&world, "users/old/link", "new").await;
    assert_eq!([create(&world.token("old")).await, create(&world.token("new")).await], [401, 201]);
    assert_eq!(create(&text(&key["key"])).await, 201, "a key is not given out again with the id");
    hand_over(&world, "users/new/link", "old").await;
    assert_eq!([create(&world.token("old")).await, create(&world.token("new")).await], [201, 401]);
}

#[tokio::test]
async fn a_former_id_that_was_used_before_the_upgrade_stops_exports_and_erasures_until_it_is_linked_again() {
    let world = World::at_cluster_version(6).await;
    for user in ["jsmith", "john", "jane"] {
        post(&world, user, "me/calendar", json!({})).await;
    }
    let key = as_admin(&world, "POST", "keys", json!({"name": "Jane", "user_id": "jsmith"})).await;
    hand_over(&world, "users/jsmith/link", "john").await;
    assert_eq!(world.ask("GET", "/api/me", Some(&world.token("jsmith")), None).await.status, 401);
    // The key stands in for Jane's token, which an earlier release accepted.
    let hers = world.meeting(&text(&key["key"]), &json!({"meeting_name": "Her appraisal"})).await;
    world.directory.propose(None, Command::SetClusterVersion { version: 7 }).await.expect("a known version");

    let (john, admin) = (world.token("john"), world.token_with("root", "campus_123", Some("admin")));
    for (method, path, token) in [
        ("GET", "/api/me/export", &john),
        ("DELETE", "/api/me", &john),
        ("GET", "/api/people/john/export", &admin),
        ("DELETE", "/api/people/jsmith", &admin),
    ] {
        assert_eq!(world.ask(method, path, Some(token), None).await.code(), "CONFLICT", "{method} {path}");
    }
    hand_over(&world, "users/jsmith/link", "jane").await;
    assert!(!get(&world, "john", "me/export").await.to_string().contains("Her appraisal"));
    succeed(&world, "DELETE", "me", Some(&john), Value::Null).await;
    assert_eq!(hosts(&world, "jane", &hers).await, 200);
}
