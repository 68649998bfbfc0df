//! Meetings that nobody ends leave memory, and their links keep working.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::atomic::Ordering;

use jsonwebtoken::{EncodingKey, Header};
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{Role, Timestamp};
use plenary_directory::state::Command;
use serde_json::{Value, json};
use tokio_tungstenite::connect_async;

use crate::socket_io;
use crate::support::campus::{as_admin, succeed, text};
use crate::support::lesson::Lesson;

/// Lets days pass, in steps that are no jump of the clock.
async fn pass_days(lesson: &mut Lesson, days: usize) {
    for _ in 0..days {
        lesson.wait(24 * 60).await;
        let world = &lesson.server.world;
        world.directory.propose(None, Command::ConfirmTime { time: world.services.clock.now() }).await.unwrap();
    }
    lesson.wait(1).await;
}

/// Does what the leader's archiver does. Returns whether the meeting has left memory.
async fn is_archived(lesson: &Lesson) -> bool {
    lesson.server.world.archive().await;
    !is_resident(lesson)
}

fn is_resident(lesson: &Lesson) -> bool {
    lesson.server.world.directory.read_local().meeting(lesson.id.parse().unwrap()).is_some()
}

/// The host and eve meet, and leave without End.
async fn hold(lesson: &Lesson) {
    lesson.enter("host").await;
    lesson.enter("eve").await;
    lesson.host("POST", "/chat", json!({"message": "Monday"})).await;
    lesson.leave("eve").await;
    lesson.leave("host").await;
}

async fn archived(settings: Value) -> Lesson {
    let mut lesson = Lesson::new(settings).await;
    hold(&lesson).await;
    pass_days(&mut lesson, 8).await;
    assert!(is_archived(&lesson).await);
    lesson
}

/// A token of a new LiveKit key.
async fn livekit_token(lesson: &Lesson, grants: Value) -> String {
    let world = &lesson.server.world;
    let key = as_admin(world, "POST", "livekit/keys", json!({"name": "App"})).await;
    let exp = world.services.clock.now().millis() / 1_000 + 600;
    let claims = json!({"iss": key["id"], "exp": exp, "sub": "ada", "video": grants});
    jsonwebtoken::encode(
        &Header::default(),
        &claims,
        &EncodingKey::from_secret(text(&key["secret"]).as_bytes()).unwrap(),
    )
    .unwrap()
}

#[tokio::test]
async fn a_weekly_class_with_one_link_never_needs_the_storage() {
    let mut lesson = Lesson::new(json!({})).await;
    for _ in 0..3 {
        hold(&lesson).await;
        pass_days(&mut lesson, 7).await;
        assert!(!is_archived(&lesson).await);
    }
}

#[tokio::test]
async fn lists_and_the_home_page_show_an_archived_deserted_meeting_as_before() {
    for is_reopened in [false, true] {
        let mut lesson = Lesson::new(json!({})).await;
        if is_reopened {
            for action in ["/end", "/reopen", "/start"] {
                lesson.host("POST", action, json!({})).await;
            }
        }
        hold(&lesson).await;
        pass_days(&mut lesson, 7).await;
        let responses = async |lesson: &Lesson| {
            let (world, mut all) = (&lesson.server.world, Vec::new());
            for user in ["host", "sam", "eve", "stranger"] {
                for path in ["meeting?status=live", "agenda/live", "agenda"] {
                    let list = succeed(world, "GET", path, Some(&world.token(user)), Value::Null).await;
                    let fields = ["id", "status", "meeting", "started_at", "participant_count"];
                    let entry = |one: &Value| fields.map(|name| one[name].clone());
                    all.push(json!([user, path, list.as_array().unwrap().iter().map(entry).collect::<Vec<_>>()]));
                }
                all.push(lesson.ask(user, "GET", "/chat", Value::Null).await.json()["data"]["messages"].take());
                all.push(lesson.ask(user, "GET", "", Value::Null).await.json()["data"]["status"].take());
                all.push(lesson.ask(user, "GET", "/preview", Value::Null).await.json()["data"]["is_live"].take());
            }
            all
        };
        let before = responses(&lesson).await;
        pass_days(&mut lesson, 1).await;
        assert!(is_archived(&lesson).await);
        assert_eq!(responses(&lesson).await, before);
        assert_eq!(lesson.host("GET", "", Value::Null).await["status"], "live");
        assert_eq!(lesson.ask("host", "DELETE", "", Value::Null).await.status, 409);
        let world = &lesson.server.world;
        let export = succeed(world, "GET", "me/export", Some(&world.token("host")), Value::Null).await;
        assert_eq!(export["messages"][0]["message"], "Monday");
        assert!(!is_resident(&lesson), "reading restores nothing");
    }
}

#[tokio::test]
async fn every_way_in_restores_the_meeting_with_its_chat() {
    for way in ["host", "user", "guest", "viewer", "socket.io", "whip", "whep", "livekit", "join link"] {
        let lesson = archived(json!({})).await;
        let (server, id) = (&lesson.server, &lesson.id);
        let world = &server.world;
        match way {
            "host" | "user" | "guest" => {
                let (user, role) = match way {
                    "host" => ("host", Role::Host),
                    "user" => ("eve", Role::Attendee),
                    _ => ("", Role::Attendee),
                };
                let joined = lesson.join(user).await;
                let (_client, reply) = lesson.signal(&joined).await;
                assert_eq!(reply["type"], "joined", "{way}: {reply}");
                assert_eq!(lesson.record(&text(&joined["participant_id"])).role, role, "{way}");
            }
            "viewer" => {
                let joined = lesson.succeed("eve", "POST", "/join", json!({"audience": true})).await;
                assert_eq!(lesson.signal(&joined).await.1["type"], "joined");
            }
            "socket.io" => {
                let auth = json!({"token": world.token("eve"), "meeting": id});
                socket_io::Client::connect(server, auth).await.unwrap().on("joined").await;
            }
            "whip" | "whep" => assert!(lesson.device(way, "host").await.is_some(), "{way}"),
            "livekit" => {
                let token = livekit_token(&lesson, json!({"room": id, "roomJoin": true, "roomList": true})).await;
                let (path, names) = ("/twirp/livekit.RoomService/ListRooms", json!({"names": [id]}));
                let listed = world.ask("POST", path, Some(&token), Some(&names)).await;
                assert_eq!(listed.json()["rooms"][0]["name"], *id, "{}", listed.text);
                let url = format!("{}?access_token={token}", server.url.replace("/ws", "/rtc"));
                let _socket = connect_async(url).await.unwrap();
                server.until(|state| state.connected_count(id.parse().unwrap()) == 1).await;
            }
            _ => {
                let key = as_admin(world, "POST", "keys", json!({"name": "App", "application": "app"})).await;
                lesson.host("PATCH", "", json!({"co_hosts": [key["user_id"]]})).await;
                let (path, user) = (format!("meeting/{id}/join-links"), json!({"user_id": "7", "name": "Eve"}));
                let link = succeed(world, "POST", &path, key["key"].as_str(), user).await;
                let mut lesson = lesson;
                pass_days(&mut lesson, 8).await;
                assert!(is_archived(&lesson).await);
                let (world, user) = (&lesson.server.world, json!({"user_id": "7", "name": "Eve"}));
                let again = succeed(world, "POST", &path, key["key"].as_str(), user).await;
                assert!(is_archived(&lesson).await);
                let path = format!("meeting/{}/join", lesson.id);
                let joined = succeed(world, "POST", &path, again["token"].as_str(), json!({})).await;
                assert_eq!((&joined["status"], &joined["participant_id"]), (&json!("live"), &link["participant_id"]));
                continue;
            }
        }
        assert!(is_resident(&lesson) && lesson.reads("host", "Monday").await, "{way}");
    }
}

#[tokio::test]
async fn a_livekit_client_stays_out_of_an_archived_encrypted_meeting() {
    let mut lesson = Lesson::new(json!({"e2ee": true})).await;
    pass_days(&mut lesson, 8).await;
    assert!(is_archived(&lesson).await);
    let token = livekit_token(&lesson, json!({"room": lesson.id, "roomJoin": true})).await;
    let url = format!("{}?access_token={token}", lesson.server.url.replace("/ws", "/rtc"));
    assert!(connect_async(url).await.is_err());
    assert!(!is_resident(&lesson));
}

#[tokio::test]
async fn the_waiting_room_and_a_later_policy_apply_to_those_who_return() {
    let lesson = archived(json!({"waiting_room_enabled": true})).await;
    assert_eq!(lesson.join("eve").await["status"], "waiting");
    assert_eq!(lesson.join("sam").await["status"], "live");

    let lesson = archived(json!({})).await;
    let policy = json!({"meeting_defaults": {"guests_allowed": false}, "locked": ["guests_allowed"]});
    as_admin(&lesson.server.world, "PUT", "policy", policy).await;
    let refused = lesson.ask("", "POST", "/join", json!({"participant_name": "Guest"})).await;
    assert!(refused.status.is_client_error(), "{}", refused.text);
    assert_eq!(lesson.host("GET", "", Value::Null).await["guests_allowed"], false);
}

#[tokio::test]
async fn a_join_is_refused_while_the_archive_is_unreadable_and_works_afterwards() {
    let lesson = archived(json!({})).await;
    let storage = &lesson.server.world.storage;
    storage.is_silent.store(true, Ordering::Relaxed);
    assert_eq!(lesson.ask("eve", "POST", "/join", json!({})).await.code(), "STORAGE_UNAVAILABLE");
    storage.is_silent.store(false, Ordering::Relaxed);
    assert_eq!(lesson.join("eve").await["status"], "live");
}

#[tokio::test]
async fn the_preview_of_retention_has_deserted_meetings() {
    let lesson = archived(json!({})).await;
    for (days, total) in [(7, 1), (9, 0)] {
        let path = format!("retention/preview?days={days}");
        let preview = as_admin(&lesson.server.world, "GET", &path, Value::Null).await;
        assert_eq!((&preview["total_meetings"], &preview["total_messages"]), (&json!(total), &json!(total)));
        assert_eq!(preview["meetings"][0]["over_since"].is_string(), total == 1);
    }
}

#[tokio::test]
async fn a_series_leaves_memory_only_when_it_has_run_out_and_can_start_again() {
    let now = Clock::system().now().millis() / 1_000 * 1_000;
    // Without a planned end, nothing but the time without people ends the last occurrence.
    for (end, rule, days) in
        [(Some(now + 3_600_000), "FREQ=WEEKLY;INTERVAL=2;COUNT=2", 14 + 8), (None, "FREQ=DAILY;COUNT=1", 9 + 8)]
    {
        let [start, end] = [Some(now), end].map(|time| time.map(Timestamp::from_millis));
        let recurrence = json!({"rrule": rule, "timezone": "UTC"});
        let plan = json!({"meeting_start_time": start, "meeting_end_time": end, "recurrence": recurrence});
        let mut lesson = Lesson::new(plan).await;
        hold(&lesson).await;
        pass_days(&mut lesson, days - 1).await;
        assert!(!is_archived(&lesson).await, "{rule}");
        pass_days(&mut lesson, 1).await;
        assert!(is_archived(&lesson).await, "{rule}");
        let state = lesson.server.world.directory.read_local();
        assert_eq!((state.segment_count(), state.archives_to_restore(state.now()).count()), (0, 0));
        assert_eq!((state.expired_occurrences(state.now()).count(), state.over_before(state.now()).count()), (1, 0));

        lesson.host("POST", "/start", json!({})).await;
        assert_eq!((is_archived(&lesson).await, lesson.reads("sam", "Monday").await), (false, true), "{rule}");
    }
}
