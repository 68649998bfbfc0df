//! A host's decision holds for the person, whichever client they use.

use plenary_directory::model::{ParticipantStatus, Role};
use serde_json::{Value, json};

use crate::support::campus::text;
use crate::support::lesson::Lesson;

async fn join_as_viewer(lesson: &Lesson, user: &str) -> Value {
    lesson.ask(user, "POST", "/join", json!({"participant_name": "Viewer", "audience": true})).await.json()["data"]
        .take()
}

#[tokio::test]
async fn moderating_any_client_of_a_person_shuts_out_all_of_them() {
    let decisions = [
        ("POST", "/waiting-room/move", None),
        ("DELETE", "/participants", Some(true)),
        ("DELETE", "/participants", Some(false)),
    ];
    for (method, path, blocks) in decisions {
        for (has_page, names_page) in [(true, true), (true, false), (false, false)] {
            let case = format!("{path} {blocks:?} {has_page} {names_page}");
            let lesson = Lesson::new(json!({"waiting_room_enabled": true})).await;
            lesson.enter("host").await;
            let mut clients =
                vec![lesson.device("whip", "sam").await.unwrap(), lesson.device("whep", "sam").await.unwrap()];
            if has_page {
                clients.push(lesson.enter("sam").await);
            }
            let watching = join_as_viewer(&lesson, "sam").await;
            let (mut viewer, _) = lesson.signal(&watching).await;
            let mut body = json!({"participant_ids": [clients[if names_page { 2 } else { 0 }]]});
            if let Some(blocks) = blocks {
                body["block"] = blocks.into();
            }
            lesson.host(method, path, body).await;
            lesson.host("POST", "/chat", json!({"message": "About the marks"})).await;
            while let Some(frame) = viewer.frame().await {
                assert!(!frame.to_string().contains("marks"), "{case}: {frame}");
            }
            assert!(clients.iter().all(|id| lesson.record(id).session.is_none()), "{case}");
            for _ in ["before leaving", "after leaving"] {
                assert_eq!(lesson.signal(&watching).await.1["type"], "error", "{case}");
                assert_eq!(join_as_viewer(&lesson, "sam").await, Value::Null, "{case}");
                assert_eq!(
                    [lesson.device("whip", "sam").await, lesson.device("whep", "sam").await],
                    [None, None],
                    "{case}"
                );
                assert!(!lesson.reads("sam", "marks").await, "{case}");
                lesson.ask("sam", "POST", "/leave", json!({})).await;
            }
            let again = lesson.ask("sam", "POST", "/join", json!({})).await.json();
            assert_eq!(again["data"]["status"], json!((blocks != Some(true)).then_some("waiting")), "{case}");
            lesson.host("POST", "/end", json!({})).await;
            assert!(!lesson.reads("sam", "marks").await, "{case}");
        }
    }
}

#[tokio::test]
async fn a_host_who_removes_their_own_encoder_stays() {
    let lesson = Lesson::new(json!({})).await;
    let (host, encoder) = (lesson.enter("host").await, lesson.device("whip", "host").await);
    assert_eq!(lesson.host("GET", "/participants", Value::Null).await["participants"][1]["owner_id"], "host");
    lesson.host("DELETE", "/participants", json!({"participant_ids": [encoder]})).await;
    assert_eq!(lesson.record(&host).status, ParticipantStatus::Connected);
    assert!(lesson.device("whip", "host").await.is_some());
}

#[tokio::test]
async fn stricter_rules_apply_to_viewers_and_to_those_who_are_about_to_connect() {
    let changes = [
        json!({"meeting_password": "staff only"}),
        json!({"waiting_room_enabled": true}),
        json!({"require_host_approval": true}),
        json!({"guests_allowed": false}),
    ];
    for change in changes {
        let lesson = Lesson::new(json!({})).await;
        let (watching, joined) = (join_as_viewer(&lesson, "").await, lesson.join("").await);
        let (mut viewer, _) = lesson.signal(&watching).await;
        let (mut invited, _) = lesson.signal(&join_as_viewer(&lesson, "sam").await).await;
        lesson.host("PATCH", "", change.clone()).await;
        assert_eq!(viewer.closed().await.unwrap().1, "removed", "{change}");
        assert_eq!(lesson.signal(&watching).await.1["type"], "error", "{change}");
        assert_eq!(lesson.record(&text(&joined["participant_id"])).status, ParticipantStatus::Waiting, "{change}");
        lesson.host("POST", "/end", json!({})).await;
        assert_eq!(invited.closed().await.unwrap().1, "meeting_ended", "{change}");
    }
}

#[tokio::test]
async fn the_lock_and_an_unchanged_password_disconnect_no_viewer() {
    let lesson = Lesson::new(json!({"meeting_password": "1234"})).await;
    let watching = lesson.succeed("eve", "POST", "/join", json!({"audience": true, "meeting_password": "1234"})).await;
    let (mut viewer, _) = lesson.signal(&watching).await;
    lesson.enter("host").await;
    lesson.host("PATCH", "", json!({"locked": true, "meeting_password": "1234"})).await;
    lesson.host("POST", "/chat", json!({"message": "Still there?"})).await;
    viewer.until("the message", |frame| frame.to_string().contains("Still there?")).await;
}

#[tokio::test]
async fn looser_rules_admit_those_who_wait_unless_a_host_has_moved_them() {
    let lesson = Lesson::new(json!({"waiting_room_enabled": true, "require_host_approval": true})).await;
    let mut people = Vec::new();
    for user in ["sam", "kim", "lee", "eve", ""] {
        people.push(text(&lesson.join(user).await["participant_id"]));
    }
    people.push(lesson.enter("moved").await);
    lesson.host("POST", "/waiting-room/move", json!({"participant_ids": [people[5]]})).await;
    let changes = [
        ("PATCH", String::new(), json!({"require_host_approval": false})),
        ("POST", "/participants".to_owned(), json!({"participants": [{"user_id": "kim"}]})),
        ("PATCH", format!("/participants/{}/role", people[2]), json!({"new_role": "co_host"})),
        ("PATCH", String::new(), json!({"waiting_room_enabled": false, "guests_allowed": false})),
        ("PATCH", String::new(), json!({"guests_allowed": true})),
    ];
    for (admitted, (method, path, body)) in (1..).zip(changes) {
        lesson.host(method, &path, body).await;
        let inside = people.iter().filter(|id| lesson.record(id).status == ParticipantStatus::Joining);
        assert!(inside.eq(&people[..admitted]), "change {admitted}");
    }
}

#[tokio::test]
async fn a_guest_with_a_user_token_sees_no_addresses_even_as_co_host() {
    let lesson = Lesson::new(json!({})).await;
    lesson.host("POST", "/participants", json!({"participants": [{"email": "kim@example.org"}]})).await;
    let parent = lesson.enter("parent").await;
    lesson.enter("kim").await;
    lesson.host("PATCH", &format!("/participants/{parent}/role"), json!({"new_role": "co_host"})).await;
    lesson.host("POST", "/end", json!({})).await;
    for path in ["", "/invitees", "/participants", "/attendance"] {
        for (user, sees) in [("host", true), ("parent", false)] {
            let data = lesson.succeed(user, "GET", path, Value::Null).await.to_string();
            assert_eq!(data.contains("kim@") || data.contains("sam@"), sees, "{user} at {path}: {data}");
        }
    }
}

#[tokio::test]
async fn a_host_who_reloads_keeps_role_and_spotlight_until_the_timeout() {
    let mut lesson = Lesson::new(json!({})).await;
    let (sam, joined) = (lesson.enter("sam").await, lesson.join("host").await);
    let (host, meeting) = (text(&joined["participant_id"]), lesson.id.parse().unwrap());
    let (page, _) = lesson.signal(&joined).await;
    lesson.host("PUT", &format!("/participants/{host}/spotlight"), json!({})).await;
    page.close(1001).await;
    lesson.server.until(|state| state.connected_count(meeting) == 1).await;
    assert_eq!(lesson.record(&sam).role, Role::Attendee);
    let (page, _) = lesson.signal(&lesson.join("host").await).await;
    assert!(lesson.record(&host).spotlighted_at.is_some());
    page.close(1001).await;
    lesson.server.until(|state| state.connected_count(meeting) == 1).await;
    lesson.wait(1).await;
    assert_eq!(lesson.record(&sam).role, Role::CoHost);
}

#[tokio::test]
async fn an_acting_host_is_appointed_on_arrival_and_stays_within_the_hosts_settings() {
    let limits = json!({"features": {"recording_enabled": false}, "attendee_permissions": {"chat": false}});
    let mut lesson = Lesson::new(limits).await;
    let sam = lesson.enter("sam").await;
    assert_eq!(lesson.record(&sam).role, Role::Attendee, "no host has been there yet");
    lesson.leave("sam").await;
    lesson.enter("host").await;
    lesson.leave("host").await;
    lesson.enter("sam").await;
    assert_eq!(lesson.record(&sam).role, Role::CoHost);
    assert_eq!(lesson.ask("sam", "POST", "/end", json!({})).await.code(), "ACCESS_DENIED");
    lesson.wait(10).await;
    let changes = [
        ("sam", json!({"features": {"recording_enabled": true}}), 403),
        ("sam", json!({"attendee_permissions": {"chat": true}}), 403),
        ("sam", json!({"features": {"video_enabled": false}, "attendee_permissions": {"unmute": false}}), 200),
        ("sam", json!({"features": {"recording_enabled": true}}), 403),
        ("sam", json!({"features": {"video_enabled": true}, "attendee_permissions": {"unmute": true}}), 200),
        ("host", json!({"features": {"video_enabled": false}}), 200),
        ("sam", json!({"features": {"video_enabled": true}}), 403),
    ];
    for (user, change, status) in changes {
        assert_eq!(lesson.ask(user, "PATCH", "", change.clone()).await.status, status, "{user}: {change}");
    }
    lesson.succeed("sam", "POST", "/end", json!({})).await;
}

#[tokio::test]
async fn a_viewer_needs_the_password_once_their_invitation_is_withdrawn() {
    let lesson = Lesson::new(json!({"meeting_password": "1234"})).await;
    let watching = join_as_viewer(&lesson, "sam").await;
    assert_eq!(lesson.signal(&watching).await.1["type"], "joined");
    lesson.host("PATCH", "", json!({"participants": []})).await;
    assert_eq!(lesson.signal(&watching).await.1["type"], "error");
}

#[tokio::test]
async fn a_new_password_spares_a_moved_person_but_not_one_whose_admission_has_lapsed() {
    let mut lesson = Lesson::new(json!({"waiting_room_enabled": true})).await;
    lesson.enter("eve").await;
    lesson.leave("eve").await;
    lesson.wait(16).await;
    assert_eq!(lesson.join("eve").await["status"], "waiting");
    let moved = json!({"participant_ids": [lesson.enter("kim").await]});
    lesson.host("POST", "/waiting-room/move", moved.clone()).await;
    lesson.host("PATCH", "", json!({"meeting_password": "1234"})).await;
    assert_eq!(lesson.ask("eve", "POST", "/join", json!({})).await.code(), "INVALID_MEETING_PASSWORD");
    lesson.server.world.wait_for_host(&lesson.id, &text(&lesson.join("kim").await["participant_id"])).await;
    lesson.host("POST", "/waiting-room/admit", moved).await;
    assert_ne!(lesson.join("kim").await["status"], "waiting");
}

#[tokio::test]
async fn a_new_password_does_not_spare_one_whose_admission_a_removal_has_ended() {
    let lesson = Lesson::new(json!({"waiting_room_enabled": true, "e2ee": true})).await;
    lesson.enter("host").await;
    lesson.enter("eve").await;
    lesson.leave("eve").await;
    lesson.host("DELETE", "/participants", json!({"participant_ids": [lesson.enter("kim").await]})).await;
    assert_eq!(lesson.join("eve").await["status"], "waiting");
    lesson.host("PATCH", "", json!({"meeting_password": "1234"})).await;
    assert_eq!(lesson.ask("eve", "POST", "/join", json!({})).await.code(), "INVALID_MEETING_PASSWORD");
}

#[tokio::test]
async fn a_user_needs_the_password_again_only_after_leaving() {
    let lesson = Lesson::new(json!({})).await;
    lesson.enter("eve").await;
    lesson.host("PATCH", "", json!({"meeting_password": "1234"})).await;
    let eve = lesson.enter("eve").await;
    lesson.host("POST", "/waiting-room/move", json!({"participant_ids": [eve]})).await;
    assert_eq!(lesson.join("eve").await["status"], "waiting");
    lesson.enter("eve").await;
    lesson.leave("eve").await;
    assert_eq!(lesson.ask("eve", "POST", "/join", json!({})).await.code(), "INVALID_MEETING_PASSWORD");
}
