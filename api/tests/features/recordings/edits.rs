//! Titles and cuts.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use axum::http::StatusCode;
use axum::http::header::ETAG;
use plenary_directory::clock::Clock;
use plenary_directory::local::Local;
use plenary_directory::model::Timestamp;
use serde_json::{Value, json};

use super::{Scene, file, id_in};
use crate::support::recorder::Recorder;
use crate::support::socket::{Client, LiveServer};
use crate::support::{World, request};

/// A recording of 18 seconds that bob has attended. The host speaks in the first and the last third, and bob in the
/// break between them. Each third has a caption, a message, a poll and a question with its name.
struct Lecture {
    scene: Scene,
    id: String,
    path: String,
    _bob: Client,
}

fn cuts(times: &[(u64, u64)]) -> Value {
    json!({"cuts": Vec::from_iter(times.iter().map(|(start, end)| json!({"start_ms": start, "end_ms": end})))})
}

const BREAK: (u64, u64) = (6_000, 12_000);

impl Lecture {
    async fn new() -> Self {
        let millis = Arc::new(AtomicI64::new(Clock::system().now().millis()));
        let (time, mut world) = (Arc::clone(&millis), World::new());
        world.services.clock = Clock::from_fn(move || Timestamp::from_millis(time.load(Ordering::Relaxed)));
        world.directory = Arc::new(Local::single(world.services.clock.clone(), 1));
        world.services.directory = Arc::clone(&world.directory) as _;
        let scene = Scene::on(
            LiveServer::with(world).await,
            json!({"recording_config": {"record_chat": true}, "recording_access": "tracks"}),
        )
        .await;
        let (bob, bobs) = scene.join("bob").await;
        let id = scene.start().await;
        scene.get("host", "POST", "whiteboards", json!({"name": "Sketch"})).await;
        for (text, speaker) in [("Welcome", &scene.hosts), ("Gossip", &bobs), ("Farewell", &scene.hosts)] {
            millis.fetch_add(3_000, Ordering::Relaxed);
            scene
                .get("host", "POST", "captions", json!({"captions": [{"text": text, "participant_id": speaker}]}))
                .await;
            scene.get("host", "POST", "chat", json!({"message": text})).await;
            scene.get("host", "POST", "polls", json!({"question": text, "options": ["a", "b"]})).await;
            scene.get("host", "POST", "questions", json!({"text": text})).await;
            millis.fetch_add(3_000, Ordering::Relaxed);
        }
        let recorder = Recorder::assigned(&scene.open.world, &scene.meeting, &id).await;
        recorder.finish_with(&[&scene.hosts, &bobs, &scene.hosts]).await;
        Self { scene, path: format!("recordings/{id}"), id, _bob: bob }
    }

    async fn change(&self, change: Value) -> Value {
        self.scene.get("host", "PATCH", &self.path, change).await
    }

    async fn details(&self, user: &str) -> Value {
        self.scene.get(user, "GET", &self.path, Value::Null).await
    }

    /// The places where a user finds a text.
    async fn places(&self, user: &str, text: &str) -> Vec<&'static str> {
        let mut found = Vec::new();
        for place in PLACES {
            let path = match place {
                "captions" => self.scene.path(place),
                "export" => "/api/me/export".to_owned(),
                "transcript" => self.scene.path(&format!("{}/{place}", self.path)),
                _ => self.scene.path(&format!("{}/files/{place}", self.path)),
            };
            let world = &self.scene.open.world;
            let answer = world.ask("GET", &path, Some(&world.token(user)), None).await;
            found.extend(answer.text.contains(text).then_some(place));
        }
        found
    }
}

const PLACES: [&str; 12] = [
    "export",
    "captions",
    "transcript",
    "transcript.txt",
    "transcript.json",
    "transcript.vtt",
    "chat.txt",
    "chat.json",
    "polls.txt",
    "polls.json",
    "questions.txt",
    "questions.json",
];

#[tokio::test]
async fn the_texts_of_a_cut_reach_only_hosts_until_it_is_undone() {
    let lecture = Lecture::new().await;
    assert_eq!(lecture.places("bob", "Gossip").await, PLACES);
    lecture.change(cuts(&[BREAK])).await;
    assert_eq!(lecture.places("bob", "Gossip").await, [""; 0]);
    assert_eq!(lecture.places("bob", "Farewell").await, PLACES[1..]);
    let of_hosts: Vec<&str> = PLACES.into_iter().filter(|place| *place != "transcript.vtt").collect();
    assert_eq!(lecture.places("host", "Gossip").await, of_hosts, "subtitles belong to the video, which is cut");
    let subtitles = format!("{}/files/transcript.vtt", lecture.path);
    assert!(lecture.scene.ask("bob", "GET", &subtitles, Value::Null).await.text.contains("00:00:09.000 --> "));
    lecture.change(cuts(&[])).await;
    assert_eq!(lecture.places("bob", "Gossip").await, PLACES);
}

#[tokio::test]
async fn only_hosts_get_the_time_and_the_media_of_a_cut() {
    let lecture = Lecture::new().await;
    let (scene, before) = (&lecture.scene, lecture.details("bob").await);
    let tag = async |url: &Value| {
        let url = id_in(url);
        let response = scene.open.world.respond(request("GET", &url[url.find("/api/").unwrap()..], None, None)).await;
        response.headers().get(ETAG).cloned()
    };
    let track_of = |details: &Value, is_hosts: bool| {
        let mut tracks = details["tracks"].as_array().unwrap().iter();
        tracks.find(|one| (one["participant_id"] == scene.hosts) == is_hosts).unwrap()["url"].clone()
    };
    let whole_tag = tag(&track_of(&before, true)).await;
    let changed = lecture.change(cuts(&[(8_000, 12_000), (0, 1_000), (6_000, 9_000)])).await;
    let listed = json!([{"start_ms": 0, "end_ms": 1_000, "deleted": false}, {"start_ms": 6_000, "end_ms": 12_000, "deleted": false}]);
    assert_eq!((&changed["cuts"], &changed["composition"]["status"]), (&listed, &json!("waiting")));

    let shown = |details: &Value| {
        let count = |name: &str| details[name].as_array().unwrap().len();
        json!([details["start_ms"], details["duration_seconds"], details["gaps"], count("speakers"), count("tracks")])
    };
    let (bobs, hosts) = (lecture.details("bob").await, lecture.details("host").await);
    assert_eq!(shown(&bobs), json!([1_000, 11, [{"start_ms": 6_000, "end_ms": 12_000, "missing": null}], 1, 1]));
    assert_eq!(shown(&hosts), json!([0, 18, [], 3, 2]));
    assert_eq!((bobs.get("cuts"), &bobs["tracks"][0]["start_ms"]), (None, &json!(12_000)));
    assert_eq!([&before, &bobs, &hosts].map(|one| one["files"].to_string().contains("Sketch")), [true, false, true]);
    assert_ne!(tag(&track_of(&before, true)).await, whole_tag);
    for url in [&track_of(&before, false), &file(&before, "recording.mp4")["url"]] {
        assert_eq!(scene.follow(url, None).await.0, StatusCode::NOT_FOUND, "{url}");
    }
    assert_eq!(scene.follow(&track_of(&hosts, false), None).await.0, StatusCode::OK);

    Recorder::compose_again(&scene.open.world, &scene.meeting, &lecture.id).await;
    let active = json!([{"start_ms": 1_000, "end_ms": 6_000}, {"start_ms": 12_000, "end_ms": 18_000}]);
    assert_eq!(file(&lecture.details("host").await, "recording.mp4")["active"], active);
}

#[tokio::test]
async fn a_cut_that_is_deleted_is_gone_for_hosts_too() {
    let lecture = Lecture::new().await;
    let (scene, purge) = (&lecture.scene, format!("{}/purge", lecture.path));
    assert_eq!(scene.ask("host", "POST", &purge, cuts(&[BREAK])).await.status, StatusCode::CONFLICT);
    lecture.change(cuts(&[BREAK])).await;
    scene.get("admin", "PATCH", &lecture.path, json!({"hold": true})).await;
    assert_eq!(scene.ask("host", "POST", &purge, cuts(&[BREAK])).await.code(), "RECORDING_HELD");
    assert_eq!(scene.ask("admin", "PATCH", &lecture.path, cuts(&[])).await.code(), "RECORDING_HELD");
    scene.get("admin", "PATCH", &lecture.path, json!({"hold": false})).await;
    scene.get("host", "POST", "end", Value::Null).await;
    assert_eq!(scene.open.world.archive().await, 1);

    assert_eq!(scene.get("host", "POST", &purge, cuts(&[BREAK])).await["status"], "processing");
    Recorder::assigned(&scene.open.world, &scene.meeting, &lecture.id).await.finish_again().await;
    assert_eq!(
        lecture.change(cuts(&[])).await["cuts"],
        json!([{"start_ms": 6_000, "end_ms": 12_000, "deleted": true}])
    );
    let details = lecture.details("host").await;
    assert_eq!(json!([details["gaps"][0]["start_ms"], details["duration_seconds"]]), json!([6_000, 12]));
    assert_eq!(scene.captions("host").await, "Welcome Farewell");
    let admin = scene.open.world.token_with("admin", "campus_123", Some("admin"));
    let trail = scene.open.world.ask("GET", "/api/audit", Some(&admin), None).await.text;
    assert!(trail.contains("recording.cut") && trail.contains("recording.purge"), "{trail}");
}

#[tokio::test]
async fn invalid_edits_name_their_field() {
    let lecture = Lecture::new().await;
    for (change, field) in [
        (cuts(&[(0, 18_000)]), "cuts"),
        (cuts(&[(0, 1); 101]), "cuts"),
        (cuts(&[BREAK, (5, 5)]), "cuts.1.end_ms"),
        (json!({"cuts": [{"end_ms": 5}]}), "cuts.0.start_ms"),
        (json!({"cut": [{"start_ms": 0, "end_ms": 5}]}), "cut"),
        (json!({"title": "x".repeat(201)}), "title"),
    ] {
        assert_eq!(lecture.scene.ask("host", "PATCH", &lecture.path, change).await.paths(), [field]);
    }
}

#[tokio::test]
async fn a_title_is_listed_and_loses_the_name_of_an_erased_creator() {
    let scene = Scene::new().await;
    let (world, path) = (&scene.open.world, format!("recordings/{}", scene.record().await));
    let (_bob, bobs) = scene.join("bob").await;
    scene.get("host", "PATCH", &format!("participants/{bobs}/role"), json!({"new_role": "co_host"})).await;
    let name = id_in(&scene.get("host", "GET", &path, Value::Null).await["speakers"][0]["participant_name"]);
    let title = format!("Limits, by {name}");
    assert_eq!(scene.get("host", "PATCH", &path, json!({"title": title})).await["title"], title);
    let listed = world.ask("GET", "/api/recordings?q=limits&compose=false", Some(&world.token("host")), None).await;
    assert_eq!(listed.json()["data"][0]["title"], title, "{}", listed.text);

    let admin = world.token_with("admin", "campus_123", Some("admin"));
    assert!(world.ask("DELETE", "/api/people/host", Some(&admin), None).await.status.is_success());
    let left = id_in(&scene.get("admin", "GET", &path, Value::Null).await["title"]);
    assert!(left.starts_with("Limits, by ") && !left.contains(&name), "{left}");
    assert_eq!(scene.get("admin", "PATCH", &path, json!({"title": null})).await["title"], Value::Null);
}
