//! Real-time text follows the rules of speech: who may type, who reads it, and what is stored.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use plenary_api::features::streams::CaptionFeed;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::Timestamp;
use serde_json::{Value, json};

use crate::support::campus::text;
use crate::support::lesson::Lesson;
use crate::support::recorder::Recorder;
use crate::support::socket::Client;

/// A connected participant.
struct Person {
    client: Client,
    id: String,
}

impl Person {
    async fn enter(lesson: &Lesson, user: &str) -> Self {
        let (client, joined) = lesson.signal(&lesson.join(user).await).await;
        Self { client, id: text(&joined["participant"]) }
    }

    /// Sends these fields as `real_time_text`. Returns `ok`, or the error code.
    async fn send(&mut self, mut fields: Value) -> String {
        (fields["type"], fields["line"]) = ("real_time_text".into(), 1.into());
        let reply = self.client.ask(fields).await;
        text(reply.get("code").unwrap_or_else(|| &reply["type"]))
    }

    async fn finish(&mut self, line: &str) -> String {
        self.send(json!({"text": line, "finished": true})).await
    }

    async fn read(&mut self) -> String {
        text(&self.client.push("real_time_text").await["text"])
    }
}

async fn pair(settings: Value) -> (Lesson, Person, Person) {
    let lesson = Lesson::new(settings).await;
    let (host, sam) = (Person::enter(&lesson, "host").await, Person::enter(&lesson, "sam").await);
    (lesson, host, sam)
}

async fn consent(lesson: &Lesson, user: &str, agrees: bool) {
    lesson.succeed(user, "POST", "/recordings/consent", json!({"consent": agrees})).await;
}

fn texts(lines: &Value) -> Vec<String> {
    lines.as_array().unwrap().iter().map(|line| text(&line["text"])).collect()
}

#[tokio::test]
async fn the_room_reads_a_line_with_its_name_as_it_is_typed_and_nothing_is_stored() {
    let (lesson, mut host, _sam) = pair(json!({})).await;
    let mut guest = Person::enter(&lesson, "").await;
    let revision = lesson.server.world.directory.read_local().revision();
    assert_eq!(guest.send(json!({"text": "Good\nmor"})).await, "ok");
    assert_eq!(guest.finish("Good morning").await, "ok");
    for (line, finished) in [("Good mor", Value::Null), ("Good morning", true.into())] {
        let push = host.client.push("real_time_text").await;
        let fields = ["participant", "name", "unverified", "line", "text", "finished"].map(|name| &push[name]);
        assert_eq!(json!(fields), json!([guest.id, "Someone", true, 1, line, finished]));
    }
    assert_eq!(lesson.server.world.directory.read_local().revision(), revision);
}

#[tokio::test]
async fn only_those_who_may_speak_may_type() {
    let (lesson, mut host, mut sam) = pair(json!({"attendee_permissions": {"unmute": false}})).await;
    assert_eq!([sam.send(json!({"text": "Un"})).await, sam.finish("Unasked").await], ["ACCESS_DENIED"; 2]);
    let whom = json!({"participant_ids": [sam.id]});
    lesson.host("POST", "/participants/ask-to-unmute", whom.clone()).await;
    assert_eq!(sam.finish("Asked").await, "ok");
    lesson.host("POST", "/participants/mute", whom).await;
    assert_eq!(sam.finish("Muted").await, "ACCESS_DENIED");
    assert_eq!(host.read().await, "Asked");

    lesson.host("POST", "/pause", json!({})).await;
    assert_eq!(host.finish("Paused").await, "ACCESS_DENIED");
    let (_lesson, mut host, _sam) = pair(json!({"features": {"audio_enabled": false}})).await;
    assert_eq!(host.finish("Silent").await, "ACCESS_DENIED");
}

#[tokio::test]
async fn a_webinars_attendee_types_only_on_stage_and_a_viewer_never() {
    let (lesson, mut host, mut sam) =
        pair(json!({"attendee_permissions": {"see_attendees": false, "unmute": false}})).await;
    assert_eq!(sam.finish("Off stage").await, "ACCESS_DENIED");
    let joined = lesson.succeed("", "POST", "/join", json!({"participant_name": "Vic", "audience": true})).await;
    let mut viewer = Person { client: lesson.signal(&joined).await.0, id: String::new() };
    assert_eq!(viewer.finish("Viewing").await, "ACCESS_DENIED");
    lesson.host("PUT", &format!("/participants/{}/stage-invitation", sam.id), json!({})).await;
    lesson.succeed("sam", "PUT", &format!("/participants/{}/stage", sam.id), json!({})).await;
    assert_eq!(sam.finish("On stage").await, "ok");
    assert_eq!([host.read().await, viewer.read().await], ["On stage"; 2]);
}

#[tokio::test]
async fn a_line_stays_in_the_room_for_which_it_is_meant() {
    let (lesson, mut host, mut sam) = pair(json!({"features": {"breakout_rooms_enabled": true}})).await;
    let mut guest = Person::enter(&lesson, "").await;
    let room = lesson.host("POST", "/breakout-rooms", json!({"count": 1})).await["rooms"][0]["id"].take();
    lesson
        .host("POST", "/breakout-rooms/assign", json!({"participant_ids": [sam.id, guest.id], "room_id": room}))
        .await;
    lesson.host("PATCH", "/breakout-rooms", json!({"open": true, "assign_latecomers": false})).await;
    for Person { client, id } in [&mut sam, &mut guest] {
        let has_moved = |change: &Value| change["member"]["id"] == *id && change["member"]["breakout_room"] == room;
        client
            .until("the move", |frame| frame["changes"].as_array().is_some_and(|all| all.iter().any(has_moved)))
            .await;
    }
    assert_eq!(sam.finish("For the main room").await, "INVALID_FIELD");
    assert_eq!(host.finish("In the main room").await, "ok");
    assert_eq!(sam.send(json!({"text": "Among poets", "breakout_room": room})).await, "ok");
    assert_eq!(guest.read().await, "Among poets");

    let mut late = Person::enter(&lesson, "parent").await;
    assert_eq!(late.finish("Late").await, "ok");
    assert_eq!(host.read().await, "Late");
}

#[tokio::test]
async fn size_and_rate_are_limited() {
    let (_lesson, _host, mut sam) = pair(json!({})).await;
    let ciphertext = |bytes: usize| format!("e2ee:{}", "a".repeat(bytes - 5));
    for (fits, too_long) in [("😀".repeat(500), "a".repeat(501)), (ciphertext(3000), ciphertext(3001))] {
        assert_eq!([sam.finish(&fits).await, sam.finish(&too_long).await], ["ok", "INVALID_FIELD"]);
    }
    for _ in 0..100 {
        sam.client.send(json!({"type": "real_time_text", "line": 1, "text": "a"})).await;
    }
    let refusal = sam.client.until("a refusal", |frame| frame["code"] == "RATE_LIMIT_EXCEEDED").await;
    assert!(refusal["retry_after_ms"].is_u64(), "{refusal}");
}

#[tokio::test]
async fn a_recording_has_the_finished_lines_of_those_who_agreed_even_without_a_track() {
    let (lesson, host, mut sam) = pair(json!({})).await;
    consent(&lesson, "sam", true).await;
    sam.finish("Before the start").await;
    let recording = text(&lesson.host("POST", "/recordings/start", json!({})).await["id"]);
    let recorder = Recorder::assigned(&lesson.server.world, &lesson.id, &recording).await;
    consent(&lesson, "sam", false).await;
    sam.finish("Declined").await;
    consent(&lesson, "sam", true).await;
    sam.send(json!({"text": "Unfinished"})).await;
    sam.finish("e2ee:AQID").await;
    sam.finish(" Recorded ").await;
    sam.send(json!({"text": "Recorded", "finished": true, "repeated": true})).await;
    lesson.host("POST", "/recordings/pause", json!({})).await;
    sam.finish("In a pause").await;
    recorder.finish(&host.id).await;

    let captions = lesson.host("GET", "/captions", Value::Null).await["captions"].take();
    assert_eq!(texts(&captions), ["Recorded"]);
    let fields = ["participant", "source", "real_time_text"].map(|name| &captions[0][name]);
    assert_eq!(json!(fields), json!([sam.id, "person", true]));
    let path = format!("/recordings/{recording}/transcript");
    assert_eq!(texts(&lesson.host("GET", &path, Value::Null).await["lines"]), ["Recorded"]);
}

#[tokio::test]
async fn a_stream_has_the_finished_lines_of_those_who_agreed() {
    let (lesson, mut host, mut sam) = pair(json!({})).await;
    let world = &lesson.server.world;
    lesson.host("POST", "/stream/start", json!({})).await;
    lesson.host("POST", "/recordings/start", json!({})).await;
    consent(&lesson, "host", true).await;
    let mut feed =
        CaptionFeed::new(&world.services.room_bus, &world.directory.read_local(), lesson.id.parse().unwrap());
    host.send(json!({"text": "Wel"})).await;
    host.finish("Welcome").await;
    sam.finish("Unasked").await;
    let file = feed.poll(&world.directory.read_local(), Timestamp::from_millis(0)).unwrap();
    assert_eq!(texts(&serde_json::from_slice::<Value>(&file).unwrap()["lines"]), ["Welcome"]);
}
