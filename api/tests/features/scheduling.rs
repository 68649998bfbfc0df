//! The people of a planned meeting: the directory, pasted addresses, invitees and co-hosts.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use axum::http::StatusCode;
use serde_json::{Value, json};

use crate::support::mail::letters;
use crate::support::{Answer, World, request};

/// Adds users to the directory.
async fn know(world: &World, users: &[&str]) {
    for user in users {
        world.meeting(&world.token(user), &json!({"meeting_name": "Their own"})).await;
    }
}

async fn update(world: &World, user: &str, id: &str, body: Value) -> Answer {
    world.ask("PATCH", &format!("/api/meeting/{id}"), Some(&world.token(user)), Some(&body)).await
}

async fn invitees(world: &World, user: &str, id: &str) -> Value {
    let answer = world.ask("GET", &format!("/api/meeting/{id}/invitees"), Some(&world.token(user)), None).await;
    answer.json()["data"].clone()
}

/// Each invitee as `id role`.
async fn roles(world: &World, id: &str) -> Vec<String> {
    let list = invitees(world, "host", id).await;
    let role = |one: &Value| format!("{} {}", one["id"].as_str().unwrap(), one["role"].as_str().unwrap());
    list["invitees"].as_array().unwrap().iter().map(role).collect()
}

fn class() -> Value {
    json!({
        "meeting_name": "Biology",
        "meeting_start_time": "2030-03-25T08:00:00Z",
        "meeting_end_time": "2030-03-25T08:45:00Z",
        "recurrence": {"rrule": "FREQ=WEEKLY;BYDAY=MO", "timezone": "Europe/Berlin"},
        "meeting_password": "mitochondria",
    })
}

#[tokio::test]
async fn users_but_not_guests_search_the_directory_of_their_tenant() {
    let world = World::new();
    know(&world, &["ada", "adam", "bob"]).await;
    let search = async |token: String| world.ask("GET", "/api/people?q=ad&limit=1", Some(&token), None).await;
    let found = search(world.token("bob")).await.json()["data"].clone();
    assert_eq!((&found["users"][0]["id"], &found["total_found"]), (&json!("ada"), &json!(2)));
    assert_eq!(search(world.token_of("eve", "elsewhere")).await.json()["data"]["total_found"], 0);
    assert_eq!(search(world.token_with("gus", "campus_123", Some("guest"))).await.code(), "ACCESS_DENIED");
}

#[tokio::test]
async fn pasted_addresses_get_their_names_from_the_directory_except_for_guests() {
    let world = World::new();
    know(&world, &["ada"]).await;
    let body = json!({"text": "ADA@example.org; \"Doe, Jane\" <jane@x.org>\nRic\njane@x.org"});
    let read = async |token: String| world.ask("POST", "/api/addresses", Some(&token), Some(&body)).await.json();
    let people = json!([{"name": "ada", "email": "ADA@example.org"}, {"name": "Doe, Jane", "email": "jane@x.org"}]);
    assert_eq!(read(world.token("host")).await["data"], json!({"people": people, "invalid": ["Ric"]}));
    assert_eq!(read(world.token_with("gus", "campus_123", Some("guest"))).await["data"]["people"][0]["name"], "");
}

#[tokio::test]
async fn the_address_of_an_imported_user_has_their_name_except_for_guests() {
    let world = World::new();
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let csv = "Email,Name\nzoe@example.org,Zoe Miller".to_owned();
    let import = world.ask_as("POST", "/api/auth/invitations/import", Some(&admin), "text/csv", csv).await;
    assert!(import.status.is_success(), "{}", import.text);
    let guest = world.token_with("gus", "campus_123", Some("guest"));
    for (token, name, in_roll) in [(world.token("host"), "Zoe Miller", "Zoe Miller"), (guest, "", "zoe@example.org")] {
        let text = json!({"text": "zoe@example.org"});
        let read = world.ask("POST", "/api/addresses", Some(&token), Some(&text)).await.json();
        assert_eq!(read["data"]["people"][0]["name"], name);
        let id = world.meeting(&token, &json!({"meeting_name": "M", "participants": ["zoe@example.org"]})).await;
        let ask = async |method: &str, path: &str| {
            world.ask(method, &format!("/api/meeting/{id}/{path}"), Some(&token), None).await.json()["data"].take()
        };
        assert_eq!(ask("GET", "invitees").await["invitees"][0]["name"], name);
        ask("POST", "start").await;
        ask("POST", "end").await;
        assert_eq!(ask("GET", "attendance").await["people"][0]["name"], in_roll);
    }
}

#[tokio::test]
async fn a_guest_learns_no_names_by_inviting_users() {
    let world = World::new();
    know(&world, &["ada", "bob"]).await;
    let guest = world.token_with("gus", "campus_123", Some("guest"));
    let body = json!({"meeting_name": "M", "participants": ["ada@example.org"], "co_hosts": ["bob@example.org"]});
    let id = world.meeting(&guest, &body).await;
    let list = world.ask("GET", &format!("/api/meeting/{id}/invitees"), Some(&guest), None).await.json();
    let names: Vec<_> = list["data"]["invitees"].as_array().unwrap().iter().map(|one| one["name"].as_str()).collect();
    assert_eq!(names, [Some(""), Some("")]);
}

#[tokio::test]
async fn co_hosts_are_named_by_id_or_address_and_replaced_by_an_update() {
    let world = World::new();
    know(&world, &["ada", "bob"]).await;
    let body = json!({"meeting_name": "M", "participants": ["bob"], "co_hosts": ["ada", "cyd@example.org", "host"]});
    let id = world.meeting(&world.token("host"), &body).await;
    assert_eq!(roles(&world, &id).await, ["bob attendee", "ada co_host", "cyd@example.org co_host"]);
    for (user, role) in [("host", "host"), ("ada", "co_host"), ("cyd", "co_host"), ("bob", "attendee")] {
        assert_eq!(invitees(&world, user, &id).await["role"], role, "{user}");
    }

    // Ada is dropped altogether, Cyd stays invited, and Bob is promoted under another name than he was invited by.
    world.room_token(&id, "bob").await;
    let change = json!({"participants": ["bob", "cyd@example.org"], "co_hosts": ["bob@example.org"]});
    assert_eq!(update(&world, "host", &id, change).await.status, StatusCode::OK);
    assert_eq!(roles(&world, &id).await, ["bob co_host", "cyd@example.org attendee"]);
    assert_eq!(invitees(&world, "ada", &id).await, Value::Null);
}

#[tokio::test]
async fn only_hosts_change_the_co_hosts_and_a_refused_update_changes_no_role() {
    let world = World::new();
    let id = world.meeting(&world.token("host"), &json!({"meeting_name": "M", "co_hosts": ["ada"]})).await;
    let unchanged = update(&world, "ada", &id, json!({"meeting_name": "N", "co_hosts": ["ada"]})).await;
    assert_eq!(unchanged.status, StatusCode::OK, "{}", unchanged.text);
    assert_eq!(update(&world, "ada", &id, json!({"co_hosts": ["ada", "bob"]})).await.code(), "ACCESS_DENIED");
    let body = Some(json!({"co_hosts": []}).to_string());
    let mut outdated = request("PATCH", &format!("/api/meeting/{id}"), Some(&world.token("host")), body);
    outdated.headers_mut().insert("if-match", "\"1\"".parse().unwrap());
    assert_eq!(world.send(outdated).await.status, StatusCode::PRECONDITION_FAILED);
    assert_eq!(roles(&world, &id).await, ["ada co_host"]);
}

#[tokio::test]
async fn a_single_meeting_becomes_a_series_on_request() {
    let world = World::new();
    let single = json!({"meeting_name": "M", "meeting_start_time": "2030-03-25T08:00:00Z"});
    let id = world.meeting(&world.token("host"), &single).await;
    let mut change = json!({"recurrence": class()["recurrence"]});
    assert_eq!(update(&world, "host", &id, change.clone()).await.paths(), ["recurrence"]);
    change["meeting_type"] = "recurring".into();
    let answer = update(&world, "host", &id, change).await.json();
    assert_eq!((&answer["data"]["meeting_type"], &answer["warnings"]), (&json!("recurring"), &Value::Null));
}

#[tokio::test]
async fn mails_about_a_single_meeting_use_the_time_zone_in_its_metadata() {
    let world = World::new();
    let host = world.token("host");
    let zone = json!({"timezone": "Asia/Tokyo"});
    let single = json!({"meeting_name": "M", "meeting_start_time": "2030-03-25T08:00:00Z", "meeting_meta_data": zone});
    let id = world.meeting(&host, &single).await;
    let people = json!({"participants": ["cyd@x.org"], "send_invitation": true});
    world.ask("POST", &format!("/api/meeting/{id}/participants"), Some(&host), Some(&people)).await;
    update(&world, "host", &id, json!({"meeting_start_time": "2030-03-25T09:00:00Z"})).await;
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let outbox = world.ask("GET", "/api/outbox", Some(&admin), None).await.text;
    assert!(outbox.contains("18:00 (Asia/Tokyo)") && outbox.contains("17:00 (Asia/Tokyo)."), "{outbox}");
}

#[tokio::test]
async fn invitees_need_no_password_even_after_an_occurrence_was_moved() {
    let world = World::new();
    know(&world, &["ada"]).await;
    let host = world.token("host");
    let id = world.meeting(&host, &class()).await;
    let post = async |path: &str, token: Option<&str>, body: Value| {
        world.ask("POST", &format!("/api/meeting/{id}/{path}"), token, Some(&body)).await
    };
    post("participants", Some(&host), json!({"participants": ["ada", "cyd@x.org"], "send_invitation": true})).await;
    let occurrence = format!("/api/meeting/{id}/occurrences/2030-04-01T07:00:00Z");
    let moved =
        world.ask("PATCH", &occurrence, Some(&host), Some(&json!({"start_time": "2030-04-02T07:00:00Z"}))).await;
    assert_eq!(moved.status, StatusCode::OK, "{}", moved.text);
    post("start", Some(&host), json!({})).await;

    let mails = letters(&world);
    assert!(!json!(mails).to_string().contains("mitochondria"));
    let to_cyd: Vec<&Value> = mails.iter().filter(|mail| mail["to"] == "cyd@x.org").collect();
    assert_eq!(to_cyd.len(), 2, "the invitation and the change");
    for mail in to_cyd {
        let link = mail["text"].as_str().unwrap().split_whitespace().find(|word| word.contains("#invitation="));
        let joined = post("join", None, json!({"participant_name": "Cyd", "invitation": link.unwrap()})).await;
        assert_eq!(joined.status, StatusCode::OK, "{}", joined.text);
    }
    assert_eq!(post("join", Some(&world.token("ada")), json!({})).await.status, StatusCode::OK);
    assert_eq!(post("join", None, json!({"participant_name": "Eve"})).await.code(), "INVALID_MEETING_PASSWORD");
}
