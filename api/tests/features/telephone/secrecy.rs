//! Who does not get the code, and what remains of a caller.

use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use super::{archive_dormant, enter, live, planned};
use crate::support::campus::{as_admin, succeed, text};
use crate::support::lesson::Lesson;
use crate::support::mail::letters;
use crate::support::telephone::MASKED;

fn series() -> Value {
    json!({"meeting_start_time": "2090-03-20T08:00:00Z", "recurrence": {"rrule": "FREQ=DAILY", "timezone": "UTC"}})
}

async fn replace_code(lesson: &Lesson) -> String {
    text(&lesson.host("POST", "/telephone/code", json!({})).await["telephone"]["code"])
}

async fn feed(lesson: &Lesson, user: &str) -> String {
    let world = &lesson.server.world;
    let url = text(&succeed(world, "POST", "me/calendar", Some(&world.token(user)), Value::Null).await["url"]);
    world.ask("GET", &url[url.find("/api/").unwrap()..], None, None).await.text.replace("\r\n ", "")
}

/// Whether the code is in the user's feed, the meeting, its calendar file and its telephone details.
async fn sightings(lesson: &Lesson, user: &str, code: &str) -> Vec<bool> {
    let mut bodies = vec![feed(lesson, user).await];
    for path in ["", "/calendar", "/telephone"] {
        bodies.push(lesson.ask(user, "GET", path, Value::Null).await.text.replace("\r\n ", ""));
    }
    bodies.iter().map(|body| body.contains(code)).collect()
}

#[tokio::test]
async fn people_who_were_removed_or_moved_to_the_waiting_room_get_no_new_code() {
    for (method, path, leaves) in [
        ("DELETE", "/participants", false),
        ("POST", "/waiting-room/move", false),
        ("POST", "/waiting-room/move", true),
    ] {
        let (lesson, old) = planned(series()).await;
        let invitees = json!([{"email": "sam@example.org"}, {"email": "cyd@example.org"}]);
        lesson.host("POST", "/participants", json!({"participants": invitees, "send_invitation": true})).await;
        lesson.host("POST", "/start", json!({})).await;
        lesson.enter("host").await;
        let sam = lesson.enter("sam").await;
        assert_eq!(sightings(&lesson, "sam", &old).await, [true; 4]);
        let mut named = json!({"participant_ids": [sam]});
        if method == "DELETE" {
            named["block"] = false.into();
        }
        lesson.host(method, path, named).await;
        if leaves {
            lesson.leave("sam").await;
        }

        let new = replace_code(&lesson).await;
        assert_eq!(sightings(&lesson, "sam", &new).await, [false; 4], "{path}, leaves: {leaves}");
        assert_eq!(sightings(&lesson, "cyd", &new).await, [true; 4]);
        let outbox = Value::from(letters(&lesson.server.world));
        for (address, gets_code) in [("sam@example.org", false), ("cyd@example.org", true)] {
            let mut mails = outbox.as_array().unwrap().iter().filter(|one| one["to"] == address).peekable();
            assert!(mails.peek().is_some(), "{outbox}");
            assert!(mails.all(|one| one.to_string().contains(&new) == gets_code), "{address}: {outbox}");
        }
    }
}

#[tokio::test]
async fn a_visitor_of_an_earlier_occurrence_gets_no_code_without_an_invitation() {
    let (lesson, code) = live(series()).await;
    for user in ["sam", "eve"] {
        lesson.enter(user).await;
        assert_eq!(sightings(&lesson, user, &code).await, [true; 4]);
    }
    lesson.host("POST", "/end", json!({})).await;
    lesson.host("POST", "/start", json!({})).await;
    assert_eq!(lesson.ask("eve", "GET", "", Value::Null).await.status, 200);
    assert_eq!(sightings(&lesson, "eve", &code).await, [false; 4]);
    assert_eq!(sightings(&lesson, "sam", &code).await, [true; 4]);
}

#[tokio::test]
async fn a_removal_keeps_the_code_out_of_the_feed_while_the_meeting_is_archived() {
    let (mut lesson, code) = planned(json!({})).await;
    let start = lesson.server.world.services.clock.now();
    lesson.host("PATCH", "", json!({"meeting_start_time": start})).await;
    lesson.host("POST", "/start", json!({})).await;
    let sam = lesson.enter("sam").await;
    lesson.host("DELETE", "/participants", json!({"participant_ids": [sam], "block": false})).await;
    archive_dormant(&mut lesson).await;
    assert!(feed(&lesson, "host").await.contains(&code));
    assert!(!feed(&lesson, "sam").await.contains(&code));
}

#[tokio::test]
async fn viewers_and_waiting_guests_get_no_code() {
    let (lesson, code) = live(json!({})).await;
    let viewer = lesson.succeed("", "POST", "/join", json!({"participant_name": "Val", "audience": true})).await;
    let read = async |joined: &Value, path: &str| {
        let (path, token) = (format!("/api/meeting/{}{path}", lesson.id), text(&joined["access_token"]));
        lesson.server.world.ask("GET", &path, Some(&token), None).await
    };
    assert!(read(&lesson.join("").await, "/telephone").await.text.contains(&code));
    assert_eq!(read(&viewer, "/telephone").await.status, 403);
    lesson.host("PATCH", "", json!({"waiting_room_enabled": true})).await;
    for joined in [viewer, lesson.join("").await] {
        assert!(!joined.to_string().contains(&code), "{joined}");
        for path in ["", "/calendar", "/telephone", "/preview"] {
            assert!(!read(&joined, path).await.text.contains(&code), "{path}");
        }
    }
}

#[tokio::test]
async fn webhook_events_and_data_exports_have_no_code() {
    let (lesson, code) = planned(json!({})).await;
    let world = &lesson.server.world;
    let webhook = as_admin(world, "POST", "webhooks", json!({"url": "https://app.example/"})).await;
    lesson.host("PATCH", "", json!({"meeting_name": "Optics"})).await;
    lesson.host("POST", "/start", json!({})).await;
    let _caller = enter(&lesson, &code).await;
    let deliveries = format!("webhooks/{}/deliveries", text(&webhook["id"]));
    let mut events = String::new();
    for delivery in as_admin(world, "GET", &deliveries, Value::Null).await.as_array().unwrap() {
        let path = format!("{deliveries}/{}", text(&delivery["id"]));
        events.push_str(&as_admin(world, "GET", &path, Value::Null).await.to_string());
    }
    let own = succeed(world, "GET", "me/export", Some(&world.token("host")), Value::Null).await;
    let for_admin = as_admin(world, "GET", "people/host/export", Value::Null).await;
    for body in [events, own.to_string(), for_admin.to_string()] {
        assert!(body.contains("telephone_enabled") && !body.contains(&code), "{body}");
    }
}

#[tokio::test]
async fn a_callers_record_is_deleted_with_the_meeting() {
    let (lesson, code) = live(json!({})).await;
    let caller = enter(&lesson, &code).await;
    let (id, seat) = (caller.id(), caller.seat);
    caller.line.leave().await;
    lesson.host("POST", "/end", json!({})).await;
    assert_eq!(lesson.record(&id).name, MASKED);
    lesson.host("DELETE", "", Value::Null).await;
    assert!(lesson.server.world.directory.read_local().participant(seat.meeting, seat.participant).is_none());
}
