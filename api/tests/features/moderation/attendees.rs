//! The permissions that lectures and webinars deny, and the limit of participants.

use plenary_directory::directory::Directory;
use plenary_directory::record::measure;
use serde_json::{Value, json};

use crate::support::World;
use crate::support::campus::text;
use crate::support::lesson::Lesson;
use crate::support::socket::Client;

fn publish(source: &str) -> Value {
    json!({"type": "publish", "tracks": [{"source": source, "muted": false}]})
}

/// Whether the tracks that a client has just published are muted in the directory.
async fn is_muted_after(lesson: &Lesson, client: &mut Client, id: &str, request: Value) -> bool {
    assert_eq!(client.ask(request).await["type"], "ok");
    lesson.record(id).session.expect("a session").tracks[0].muted
}

#[tokio::test]
async fn the_newer_permissions_are_in_responses_only_while_denied() {
    let lesson = Lesson::new(json!({})).await;
    let set = async |changes: Value| {
        lesson.host("PATCH", "", json!({"attendee_permissions": changes})).await["attendee_permissions"].take()
    };
    let open = lesson.host("GET", "", Value::Null).await["attendee_permissions"].take();
    assert_eq!(open.as_object().expect("the permissions").len(), 7, "{open}");
    for name in ["camera", "join_unmuted", "see_attendees", "ask", "ask_anonymously"] {
        let mut expected = open.clone();
        expected[name] = false.into();
        assert_eq!(set(json!({name: false})).await, expected);
        assert_eq!(lesson.succeed("sam", "GET", "/preview", Value::Null).await["denied"], json!([name]));
        assert_eq!(lesson.host("GET", "/preview", Value::Null).await.get("denied"), None);
        assert_eq!(set(json!({name: true})).await, open);
    }
}

/// Raft refuses what needs a newer format than the cluster version. The in-memory directory doesn't.
#[tokio::test]
async fn only_denying_a_new_permission_needs_format_5() {
    let world = World::at_cluster_version(4).await;
    let (id, host) = world.live().await;
    let needs_5 = |id: &str| measure(world.directory.read_local().meeting(id.parse().unwrap()).unwrap()).1 == 5;
    for is_granted in [true, false] {
        let permissions = json!({"chat": false, "camera": true, "join_unmuted": is_granted, "see_attendees": true, "ask": true, "ask_anonymously": true});
        let body = json!({"meeting_name": "Class", "attendee_permissions": permissions});
        let created = world.meeting(&host, &body).await;
        assert_eq!(world.ask("PATCH", &format!("/api/meeting/{id}"), Some(&host), Some(&body)).await.code(), "");
        assert_eq!([needs_5(&created), needs_5(&id)], [!is_granted; 2]);
    }
}

#[tokio::test]
async fn an_attendee_is_muted_on_entry_and_uses_the_camera_only_when_asked() {
    let lesson = Lesson::new(json!({"attendee_permissions": {"join_unmuted": false, "camera": false}})).await;
    let (mut sam, joined) = lesson.signal(&lesson.join("sam").await).await;
    let id = text(&joined["participant"]);
    assert!(is_muted_after(&lesson, &mut sam, &id, publish("microphone")).await);
    assert!(!is_muted_after(&lesson, &mut sam, &id, publish("microphone")).await);

    assert!(is_muted_after(&lesson, &mut sam, &id, publish("camera")).await);
    lesson.host("POST", "/participants/ask-to-unmute", json!({"participant_ids": [id], "source": "camera"})).await;
    sam.until("the permission", |frame| frame.to_string().contains(r#""may_use_camera":true"#)).await;
    assert!(!is_muted_after(&lesson, &mut sam, &id, publish("camera")).await);
}

#[tokio::test]
async fn a_full_meeting_lets_its_host_in_and_tells_them_of_refusals() {
    let lesson = Lesson::new(json!({"max_participants": 1, "meeting_password": "sesame"})).await;
    let knock = async |password| {
        lesson.ask("", "POST", "/join", json!({"participant_name": "Eve", "meeting_password": password})).await
    };
    let early = knock("sesame").await.json()["data"].take();
    let (mut sam, _) = lesson.signal(&lesson.join("sam").await).await;
    assert_eq!(sam.push("settings").await.get("max_participants"), None);
    let (mut host, joined) = lesson.signal(&lesson.join("host").await).await;
    assert_eq!(joined["type"], "joined", "{joined}");
    assert_eq!(host.push("settings").await["max_participants"], 1);

    // Each notice has the limit of its time, which tells them apart.
    assert_eq!(knock("wrong").await.code(), "INVALID_MEETING_PASSWORD");
    lesson.host("PATCH", "", json!({"max_participants": 2})).await;
    assert_eq!(knock("sesame").await.code(), "MEETING_FULL");
    assert_eq!(host.push("meeting_full").await["max_participants"], 2);
    lesson.host("PATCH", "", json!({"max_participants": 1})).await;
    assert_eq!(lesson.signal(&early).await.1["code"], "MEETING_FULL");
    assert_eq!(host.push("meeting_full").await["max_participants"], 1);
}

#[tokio::test]
async fn an_encrypted_meeting_is_no_webinar() {
    let lesson = Lesson::new(json!({"e2ee": true})).await;
    let refused = lesson.ask("host", "PATCH", "", json!({"attendee_permissions": {"see_attendees": false}})).await;
    assert_eq!(refused.code(), "E2EE_REQUIRED");
    assert!(refused.text.contains("`see_attendees`"), "{}", refused.text);
}
