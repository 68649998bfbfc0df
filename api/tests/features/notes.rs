//! Shared notes.

use plenary_directory::directory::Directory as _;
use plenary_directory::state::SegmentKind;
use serde_json::{Value, json};

use crate::ALLOCATOR;
use crate::support::campus::{as_admin, text};
use crate::support::lesson::Lesson;
use crate::support::notes::{Editor, deletion, insertion, insertion_before, update_of};
use crate::support::recorder::Recorder;
use crate::support::socket::Client;

async fn client(lesson: &Lesson, user: &str) -> Client {
    lesson.enter(user).await;
    lesson.signal(&lesson.join(user).await).await.0
}

async fn editor(lesson: &Lesson, user: &str) -> Editor {
    Editor::open(client(lesson, user).await).await
}

/// The Markdown, or else the error code.
async fn export(lesson: &Lesson, user: &str, notes: &str) -> String {
    let answer = lesson.ask(user, "GET", &format!("/notes/{notes}/export"), Value::Null).await;
    if answer.status.is_success() { answer.text } else { answer.code() }
}

async fn course() -> Lesson {
    let recurrence = json!({"rrule": "FREQ=DAILY", "timezone": "UTC"});
    Lesson::new(
        json!({"meeting_type": "recurring", "meeting_start_time": "2030-01-01T09:00:00Z", "recurrence": recurrence}),
    )
    .await
}

async fn erase(lesson: &Lesson, user: &str) {
    let world = &lesson.server.world;
    let answer = world.ask("DELETE", "/api/me", Some(&world.token(user)), None).await;
    assert!(answer.status.is_success(), "{}", answer.text);
}

#[tokio::test]
async fn edits_reach_the_others_and_the_export_and_deleted_text_reaches_no_newcomer() {
    let lesson = Lesson::new(json!({})).await;
    let (mut host, mut ada) = (editor(&lesson, "host").await, editor(&lesson, "ada").await);
    host.write(None, "Plan\nSECRET").await;
    ada.sees("Plan").await;
    ada.write(Some((host.id, 10)), "Read").await;
    ada.save(&deletion((host.id, 5), 6)).await;
    let late = editor(&lesson, "late").await;
    assert!(late.first.contains("Plan") && late.first.contains("Read") && !late.first.contains("SECRET"));
    assert_eq!(export(&lesson, "late", &host.notes).await, "Plan\n\nRead\n");
    let path = format!("/notes/{}", host.notes);
    let read = lesson.host("GET", &path, Value::Null).await;
    assert_eq!(read["lines"][1], json!({"kind": "paragraph", "spans": [{"text": "Read"}]}));

    lesson.host("PATCH", &path, json!({"shown": true})).await;
    ada.client.until("the shown notes", |frame| frame["notes"]["shown"] == true).await;
    lesson.host("DELETE", &path, Value::Null).await;
    ada.client.until("no notes", |frame| frame["type"] == "notes" && frame["notes"].is_null()).await;
    assert_eq!(ada.edit(&deletion((host.id, 0), 1), false).await["code"], "NOTES_NOT_FOUND");
    let anew = Editor::open(ada.client).await;
    assert!(anew.notes != host.notes && anew.first.is_empty());
}

#[tokio::test]
async fn a_lock_a_closed_chat_and_a_webinar_leave_editing_to_the_hosts() {
    for permission in ["edit_notes", "chat", "see_attendees"] {
        let lesson = Lesson::new(json!({"attendee_permissions": {permission: false}})).await;
        let (mut host, mut ada) = (editor(&lesson, "host").await, editor(&lesson, "ada").await);
        assert_eq!(ada.edit(&insertion((ada.id, 0), None, "Graffiti"), false).await["code"], "ACCESS_DENIED");
        host.write(None, "Plan").await;
        ada.sees("Plan").await;
    }
}

#[tokio::test]
async fn nobody_writes_as_another_and_an_edit_that_builds_on_a_lost_one_can_fill_the_gap() {
    let lesson = Lesson::new(json!({})).await;
    let (host, mut ada) = (editor(&lesson, "host").await, editor(&lesson, "ada").await);
    let (lost, mine) = (insertion((host.id, 0), None, "Lost"), insertion((ada.id, 0), Some((host.id, 3)), "Mine"));
    assert_eq!(ada.edit(&lost, false).await["type"], "ok");
    assert_eq!(ada.edit(&mine, false).await["code"], "NOTES_BEHIND");
    assert_eq!(ada.edit(&lost, true).await["type"], "ok");
    ada.save(&mine).await;
    assert_eq!(export(&lesson, "host", &ada.notes).await, "LostMine\n");
    erase(&lesson, "ada").await;
    assert_eq!(export(&lesson, "host", &ada.notes).await, "", "both are hers");
}

#[tokio::test]
async fn text_that_an_undo_restores_keeps_its_author() {
    // The long text is cut into several items, and each of the emoji begins with the same code unit.
    for (original, added) in
        [("Ada's idea".to_owned(), " and mine"), ("long ".repeat(1_000), "end"), ("a😀".to_owned(), "😁")]
    {
        for waits_until_saved in [true, false] {
            let lesson = Lesson::new(json!({})).await;
            let (mut host, mut ada) = (editor(&lesson, "host").await, editor(&lesson, "ada").await);
            let length = original.encode_utf16().count() as u64;
            assert_eq!(ada.edit(&insertion((ada.id, 0), None, &format!("{original}😀")), false).await["type"], "ok");
            if waits_until_saved {
                ada.saved().await;
            }
            // The host deletes the text and undoes that, then redoes and undoes it again, and types on.
            for update in [
                deletion((ada.id, 0), length + 2),
                insertion_before((host.id, 0), (ada.id, 0), &original),
                deletion((host.id, 0), length),
            ] {
                assert_eq!(host.edit(&update, false).await["type"], "ok");
            }
            host.save(&insertion_before((host.id + 1, 0), (host.id, 0), &format!("{original}{added}"))).await;
            assert_eq!(export(&lesson, "host", &host.notes).await, format!("{original}{added}\n"));
            erase(&lesson, "ada").await;
            assert_eq!(export(&lesson, "host", &host.notes).await, format!("{}\n", added.trim()));
            host.client.until("the erasure", |frame| frame["erasures"] == 1).await;
            let world = &lesson.server.world;
            let exported = world.ask("GET", "/api/me/export", Some(&world.token("host")), None).await;
            assert_eq!(exported.json()["data"]["notes"][0]["text"], added);
        }
    }
}

#[tokio::test]
async fn new_text_before_deleted_text_is_its_writers() {
    let lesson = Lesson::new(json!({})).await;
    let (mut host, mut ada) = (editor(&lesson, "host").await, editor(&lesson, "ada").await);
    ada.write(None, "😀 Ada").await;
    host.save(&deletion((ada.id, 0), 6)).await;
    host.save(&insertion_before((host.id, 0), (ada.id, 0), "😁 Host")).await;
    erase(&lesson, "ada").await;
    assert_eq!(export(&lesson, "host", &host.notes).await, "😁 Host\n");
}

#[tokio::test]
async fn damaged_oversized_and_nested_updates_are_refused_and_editing_goes_on() {
    let lesson = Lesson::new(json!({})).await;
    let mut host = editor(&lesson, "host").await;
    let nested = [b"\x01\x01\x07\x00\x08\x01\x05notes\x01".to_vec(), b"\x75\x01".repeat(50_000)].concat();
    let refused = [
        (vec![0xff; 100], "not a complete Yjs update"),
        (b"\xff\xff\xff\xff\x7f\xff\xff\xff\xff\x7f\x01\x00".to_vec(), "not a complete Yjs update"),
        (insertion((host.id, 0), Some((host.id, 0)), "Loop"), "not a complete Yjs update"),
        (insertion((host.id, 0), None, &"x".repeat(140_000)), "at most 128 KiB"),
        (insertion((host.id, 999_999), None, "xx"), "more than 1000000 characters"),
        (nested, "without embeds or nested types"),
    ];
    for (update, cause) in refused {
        let before = ALLOCATOR.total_allocated();
        let reply = host.edit(&update, false).await;
        assert!(ALLOCATOR.total_allocated() - before < 10_000_000, "{cause}");
        assert!(reply["code"] == "INVALID_FIELD" && text(&reply["message"]).contains(cause), "{reply}");
    }
    let paste = "x".repeat(125_000);
    for page in 0..8 {
        let reply = host.edit(&insertion((host.id + page, 0), None, &paste), false).await;
        assert_eq!(reply["type"], "ok");
    }
    host.saved().await;
    assert_eq!(host.edit(&insertion((host.id + 8, 0), None, "x"), false).await["code"], "NOTES_FULL");
    assert_eq!(export(&lesson, "host", &host.notes).await.len(), 1_000_001);
}

#[tokio::test]
async fn notes_take_no_more_lines_than_a_browser_can_show() {
    let lesson = Lesson::new(json!({})).await;
    let mut host = editor(&lesson, "host").await;
    host.write(None, &"\n".repeat(20_000)).await;
    assert_eq!(host.edit(&insertion((host.id + 1, 0), None, "\n"), false).await["code"], "NOTES_FULL");
    host.save(&insertion((host.id + 1, 0), None, "x")).await;
}

#[tokio::test]
async fn each_date_has_its_notes_and_erasure_takes_one_authors_text_from_editors_and_archives() {
    let lesson = course().await;
    let world = &lesson.server.world;
    let mut dates = Vec::new();
    for is_last in [false, true] {
        let (mut host, mut ada) = (editor(&lesson, "host").await, editor(&lesson, "ada").await);
        ada.write(None, "ADA\nADA").await;
        host.write(Some((ada.id, 6)), "Host").await;
        dates.push(host.notes.clone());
        if is_last {
            let exported = world.ask("GET", "/api/me/export", Some(&world.token("ada")), None).await.json();
            assert_eq!(exported["data"]["notes"][0]["text"], "ADA\nADA", "{exported}");
            erase(&lesson, "ada").await;
            // The update ends with the deleted ranges: three characters on each side of the line break.
            host.client.until("the erasure", |frame| update_of(frame).ends_with("\x02\x00\x03\x04\x03")).await;
        }
        lesson.host("POST", "/end", json!({})).await;
        world.archive().await;
        lesson.host("POST", "/start", json!({})).await;
    }
    assert!(world.directory.read_local().has_archived(lesson.id.parse().unwrap(), SegmentKind::Notes));
    assert_eq!(lesson.host("GET", "/notes", Value::Null).await["notes"].as_array().unwrap().len(), 2);
    for notes in &dates {
        assert_eq!(export(&lesson, "host", notes).await, "Host\n");
    }
    editor(&lesson, "newcomer").await;
    assert_eq!(export(&lesson, "newcomer", &dates[0]).await, "NOTES_NOT_FOUND");
}

#[tokio::test]
async fn what_a_host_prepares_alone_begins_the_next_occurrence() {
    let lesson = course().await;
    lesson.host("POST", "/participants", json!({"participants": ["kim"]})).await;
    let mut host = editor(&lesson, "host").await;
    host.write(None, "Agenda").await;
    lesson.host("POST", "/end", json!({})).await;
    assert_eq!(export(&lesson, "kim", &host.notes).await, "NOTES_NOT_FOUND");
    lesson.host("POST", "/start", json!({})).await;
    lesson.enter("host").await;
    assert!(editor(&lesson, "ada").await.first.contains("Agenda"));
    lesson.host("POST", "/end", json!({})).await;
    assert_eq!(export(&lesson, "ada", &host.notes).await, "Agenda\n");
}

#[tokio::test]
async fn a_breakout_rooms_notes_are_for_its_people_and_the_hosts() {
    let lesson = Lesson::new(json!({"features": {"breakout_rooms_enabled": true}})).await;
    let mut host = editor(&lesson, "host").await;
    let (ada, mut bob) = (editor(&lesson, "ada").await, editor(&lesson, "bob").await);
    let rooms = lesson.host("POST", "/breakout-rooms", json!({"rooms": ["Ideas"]})).await;
    let assignment =
        json!({"participant_ids": [lesson.join("ada").await["participant_id"]], "room_id": rooms["rooms"][0]["id"]});
    lesson.host("POST", "/breakout-rooms/assign", assignment).await;
    lesson.host("PATCH", "/breakout-rooms", json!({"open": true})).await;
    let mut ada = Editor::open(ada.client).await;
    ada.write(None, "Group").await;
    host.write(None, "Main").await;
    let is_last = |frame: &Value| {
        assert!(!update_of(frame).contains("Group"));
        update_of(frame).contains("Main")
    };
    bob.client.until("the main room's text", is_last).await;
    lesson.host("POST", "/end", json!({})).await;
    for (user, expected) in [("host", "Group\n"), ("ada", "Group\n"), ("bob", "NOTES_NOT_FOUND")] {
        assert_eq!(export(&lesson, user, &ada.notes).await, expected);
    }
    assert_eq!(lesson.host("GET", "/notes", Value::Null).await["notes"][1]["room_name"], "Ideas");
}

#[tokio::test]
async fn attendees_never_get_the_notes_of_the_backstage() {
    let lesson =
        Lesson::new(json!({"webinar": {"backstage": true}, "attendee_permissions": {"see_attendees": false}})).await;
    lesson.host("POST", "/participants", json!({"participants": ["kim"]})).await;
    let mut host = editor(&lesson, "host").await;
    host.write(None, "SECRET").await;
    assert_eq!(export(&lesson, "kim", &host.notes).await, "MEETING_NOT_LIVE");
    host.edit(&insertion((host.id, 6), Some((host.id, 5)), " stored late"), false).await;
    lesson.host("POST", "/go-live", json!({})).await;
    lesson.server.until(|state| state.edits_of(host.notes.parse().unwrap(), 1).next().is_some()).await;
    assert_eq!(editor(&lesson, "kim").await.first, "");
    assert_eq!(export(&lesson, "kim", &host.notes).await, "NOTES_NOT_FOUND");
    assert_eq!(export(&lesson, "host", &host.notes).await, "SECRET stored late\n");
}

#[tokio::test]
async fn a_hold_keeps_the_notes_of_its_recording_until_it_is_released() {
    let lesson = Lesson::new(json!({})).await;
    let (host, mut ada) = (lesson.enter("host").await, editor(&lesson, "ada").await);
    let recording = text(&lesson.host("POST", "/recordings/start", json!({})).await["id"]);
    ada.write(None, "Evidence").await;
    let world = &lesson.server.world;
    Recorder::assigned(world, &lesson.id, &recording).await.finish(&host).await;
    let path = format!("meeting/{}/recordings/{recording}", lesson.id);
    let hold = async |is_held: bool| as_admin(world, "PATCH", &path, json!({"hold": is_held})).await;
    hold(true).await;
    assert_eq!(ada.edit(&deletion((ada.id, 0), 8), false).await["type"], "error");
    assert!(lesson.ask("host", "DELETE", &format!("/notes/{}", ada.notes), Value::Null).await.status.is_client_error());
    erase(&lesson, "ada").await;
    assert_eq!(export(&lesson, "host", &ada.notes).await, "Evidence\n");
    hold(false).await;
    assert_eq!(export(&lesson, "host", &ada.notes).await, "");
}
