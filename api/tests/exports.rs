//! Tests CSV exports, searches, and responses that are too large to be written in one piece.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::collections::BTreeMap;

use axum::body::Bytes;
use chrono::DateTime;
use futures_util::TryStreamExt;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{Caption, CaptionSource, Timestamp};
use plenary_directory::state::{CaptionCommand, CaptionWriter, Command};
use serde_json::{Value, json};

use crate::support::socket::{Client, LiveServer};
use crate::support::{Answer, request};

/// A live meeting with a host, and two people who are both called Ada.
struct Scene {
    open: LiveServer,
    meeting: String,
    /// The participant ids of the users `ada` and `Ada`.
    adas: [String; 2],
    _clients: [Client; 3],
}

impl Scene {
    async fn new() -> Self {
        let open = LiveServer::new().await;
        let features = json!({"breakout_rooms_enabled": true});
        let new = json!({"meeting_name": "M", "meeting_type": "instant", "guests_allowed": true, "features": features});
        let meeting = open.world.meeting(&open.world.token("host"), &new).await;
        let (host, _) = open.joined(&meeting, "host").await;
        let ((first, firsts), (second, seconds)) =
            (open.joined(&meeting, "ada").await, open.joined(&meeting, "Ada").await);
        let adas = [firsts, seconds].map(|joined| joined["participant"].as_str().unwrap().to_owned());
        Self { open, meeting, adas, _clients: [host, first, second] }
    }

    /// Sends a request that has to succeed.
    async fn ask(&self, user: &str, method: &str, path: &str, body: Value) -> Answer {
        let (world, path) = (&self.open.world, format!("/api/meeting/{}/{path}", self.meeting));
        let answer =
            world.ask(method, &path, Some(&world.token(user)), Some(&body).filter(|body| !body.is_null())).await;
        assert!(answer.status.is_success(), "{method} {path}: {}", answer.text);
        answer
    }

    async fn get(&self, path: &str) -> Answer {
        self.ask("host", "GET", path, Value::Null).await
    }

    /// The texts of a page of captions, and its cursor.
    async fn captions(&self, query: &str) -> (Vec<String>, Option<String>) {
        let page = self.get(&format!("captions?{query}")).await.json();
        let texts =
            page["data"]["captions"].as_array().unwrap().iter().map(|one| one["text"].as_str().unwrap().to_owned());
        (texts.collect(), page["next_cursor"].as_str().map(str::to_owned))
    }
}

/// The rows of a table, each as a map from column name to cell.
fn rows(table: &str, delimiter: u8) -> Vec<BTreeMap<String, String>> {
    let mut reader = csv::ReaderBuilder::new().delimiter(delimiter).from_reader(table.as_bytes());
    reader.deserialize().map(Result::unwrap).collect()
}

fn encoded(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

#[tokio::test]
async fn all_tables_have_local_times_semicolons_and_ids_of_people() {
    let scene = Scene::new().await;
    let poll = scene.ask("host", "POST", "polls", json!({"question": "When?", "options": ["a", "b"]})).await.json();
    let vote = format!("polls/{}/vote", poll["data"]["id"].as_str().unwrap());
    for user in ["ada", "Ada"] {
        scene.ask(user, "POST", "chat", json!({"message": "Yes; no"})).await;
        scene.ask(user, "PUT", &vote, json!({"choices": [0]})).await;
        scene.ask(user, "POST", "questions", json!({"text": "Why?"})).await;
    }
    scene.ask("host", "POST", "breakout-rooms", json!({"count": 1})).await;
    scene.ask("host", "POST", "breakout-rooms/distribute", json!({})).await;
    scene.ask("host", "PATCH", "breakout-rooms", json!({"open": true})).await;

    for (path, released, time, person) in [
        (
            "chat/export?format=csv",
            "time,from,to,message,edited,deleted,reactions,id,reply_to,files",
            "time",
            Some("from_id"),
        ),
        ("polls/export?", "question,kind,opened_at,voters,option,correct,votes,average_place", "opened_at", None),
        ("polls/export?rows=votes", "question,opened_at,name,choices", "opened_at", Some("participant_id")),
        (
            "questions/export?",
            "asked_at,name,question,votes,status,answer,answered_by",
            "asked_at",
            Some("participant_id"),
        ),
        ("breakout-rooms/export?", "participant,room,entered_at,left_at", "entered_at", Some("participant_id")),
    ] {
        let plain = scene.get(path).await.text;
        assert!(plain.starts_with(&format!("\u{feff}{released}")), "columns keep their places: {plain}");
        let utc = &rows(&plain, b',')[0][time];
        let utc = if time == "time" { format!("{}Z", utc.replace(' ', "T")) } else { utc.clone() };
        let tokyo = DateTime::parse_from_rfc3339(&utc).unwrap().naive_utc() + chrono::TimeDelta::hours(9);

        let local = rows(&scene.get(&format!("{path}&timezone=Asia/Tokyo&delimiter=semicolon")).await.text, b';');
        assert_eq!(local[0][time], tokyo.format("%Y-%m-%d %H:%M:%S").to_string(), "{path}");
        assert_eq!(local[0]["timezone"], "Asia/Tokyo");
        if let Some(person) = person {
            assert_eq!(local.iter().map(|row| row[person].clone()).collect::<Vec<_>>(), scene.adas, "{path}");
        }
    }
    let text = scene.get("chat/export?timezone=Etc/GMT+2").await.text;
    assert!(text.contains(" -02\n") && text.contains("] ada (1): Yes") && text.contains("] Ada (2): Yes"), "{text}");
}

#[tokio::test]
async fn an_anonymous_question_has_no_id_of_a_person() {
    let scene = Scene::new().await;
    scene.ask("ada", "POST", "questions", json!({"text": "Why?", "anonymous": true})).await;
    let row = &rows(&scene.get("questions/export").await.text, b',')[0];
    assert_eq!([&row["question"], &row["name"], &row["participant_id"]], ["Why?", "", ""]);
}

#[tokio::test]
async fn every_search_finds_words_as_people_type_them() {
    let scene = Scene::new().await;
    let (world, host) = (&scene.open.world, scene.open.world.token("host"));
    for (written, typed) in [
        ("I don't know", "don’t"),
        ("We’ll see", "we'll"),
        ("Die Straße", "strasse"),
        ("Łódź", "lodz"),
        ("أَهْلًا", "اهلا"),
        ("שָׁלוֹם", "שלום"),
    ] {
        scene.ask("host", "POST", "captions", json!({"captions": [written]})).await;
        assert_eq!(scene.captions(&format!("q={}", encoded(typed))).await.0, [written]);
        let meeting = world.meeting(&host, &json!({"meeting_name": written})).await;
        let found = world.ask("GET", &format!("/api/meeting?q={}", encoded(typed)), Some(&host), None).await.json();
        assert_eq!(found["data"][0]["id"], meeting, "{typed}");
    }
}

#[tokio::test]
async fn captions_are_listed_and_paged_in_the_order_in_which_they_were_said() {
    let scene = Scene::new().await;
    let [first, second] = &scene.adas;
    for (text, minute, speaker) in [("c", 3, first), ("a", 1, second), ("d", 4, first), ("b", 2, first)] {
        let line = json!({"text": text, "participant_id": speaker, "start": format!("2020-01-01T10:0{minute}:00Z")});
        scene.ask("host", "POST", "captions", json!({"captions": [line]})).await;
    }
    assert_eq!(scene.captions("").await.0, ["a", "b", "c", "d"]);
    let (start, cursor) = scene.captions("limit=2").await;
    let (end, last) = scene.captions(&format!("limit=2&cursor={}", cursor.unwrap())).await;
    assert_eq!(([start, end].concat().concat().as_str(), last), ("abcd", None));

    let (_, cursor) = scene.captions("limit=1").await;
    scene.ask("host", "DELETE", &format!("captions?participant_id={second}"), Value::Null).await;
    let (rest, _) = scene.captions(&format!("cursor={}", cursor.unwrap())).await;
    assert_eq!(rest, ["b", "c", "d"], "a cursor outlasts its caption");
}

#[tokio::test]
async fn all_captions_are_sent_in_parts_and_an_unread_response_delays_nobody() {
    const ENTRIES: usize = 30;
    let scene = Scene::new().await;
    let (world, meeting) = (&scene.open.world, scene.meeting.parse().unwrap());
    let caption = Caption {
        participant: None,
        name: String::new(),
        text: "😀".repeat(500),
        start: Timestamp::default(),
        end: Timestamp::default(),
        language: None,
        source: CaptionSource::Program,
        room: None,
        number: 0,
        writer: None,
        is_untimed: false,
    };
    for _ in 0..ENTRIES {
        let add = CaptionCommand::Add { meeting, writer: CaptionWriter::Program, captions: vec![caption.clone(); 10] };
        world.directory.propose(Some(meeting), Command::Caption(add)).await.unwrap();
    }
    let mut unread = Vec::new();
    for query in ["", "?unknown=1", "?q=%F0%9F%98%80"] {
        let path = format!("/api/meeting/{meeting}/captions{query}");
        unread.push((query, world.respond(request("GET", &path, Some(&world.token("host")), None)).await));
    }
    scene.get("participants").await;
    scene.get("chat/export").await;

    for (query, response) in unread {
        let parts: Vec<Bytes> = response.into_body().into_data_stream().try_collect().await.unwrap();
        let longest = parts.iter().map(Bytes::len).max();
        assert!(longest < Some(80_000), "{query}: a part of {longest:?} bytes");
        let all: Value = serde_json::from_slice(&parts.concat()).unwrap();
        assert_eq!(all["data"]["captions"].as_array().map(Vec::len), Some(ENTRIES * 10), "{query}");
        assert_eq!((&all["success"], all.get("next_cursor")), (&json!(true), Some(&Value::Null)));
        assert_eq!(all["warnings"][0]["path"] == "unknown", query == "?unknown=1");
    }
}
