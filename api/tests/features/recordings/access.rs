//! What attendees and the audience of a share get of a recording at each level of access.

use axum::http::{HeaderValue, StatusCode};
use serde_json::{Value, json};

use super::{Scene, id_in};
use crate::support::recorder::Recorder;
use crate::support::request;
use crate::support::socket::Client;

const PICTURE: &str = "a picture";

/// A meeting with a recording, which bob has attended.
struct Lesson {
    scene: Scene,
    /// The path of the recording in its meeting.
    path: String,
    _bob: Client,
}

impl Lesson {
    async fn new(access: &str) -> Self {
        let scene = Scene::with(json!({"recording_access": access})).await;
        let (bob, _) = scene.join("bob").await;
        let recording = scene.start().await;
        scene.get("host", "POST", "recordings/consent", json!({"consent": true})).await;
        scene.say("Good morning").await;
        let recorder = Recorder::assigned(&scene.open.world, &scene.meeting, &recording).await;
        recorder.finish_with_thumbnail(&scene.hosts, PICTURE.as_bytes()).await;
        Self { scene, path: format!("recordings/{recording}"), _bob: bob }
    }

    async fn allow(&self, access: &str) {
        self.scene.get("host", "PUT", &format!("{}/access", self.path), json!({"access": access})).await;
    }

    async fn share(&self, share: Value) -> Value {
        self.scene.get("host", "PUT", &format!("{}/share", self.path), share).await
    }

    async fn details(&self, user: &str) -> Value {
        self.scene.get(user, "GET", &self.path, Value::Null).await
    }

    /// What a user gets with their token, and with the links in `earlier` details.
    async fn gets(&self, user: &str, earlier: &Value) -> Vec<&'static str> {
        let Self { scene, path, .. } = self;
        let (world, track) = (&scene.open.world, &earlier["tracks"][0]);
        let link = |name: &str| {
            let files = earlier["files"].as_array().expect("a list");
            files.iter().find(|one| one["name"] == name).expect("a file")["url"].clone()
        };
        let reads = async |rest: &str| {
            let sent = request("GET", &scene.path(&format!("{path}{rest}")), Some(&world.token(user)), None);
            world.respond(sent).await.status().is_success()
        };
        let follows = async |url: &Value| scene.follow(url, None).await.0.is_success();
        let lists = async |list: &str| {
            let answer = world.ask("GET", list, Some(&world.token(user)), None).await;
            answer.text.contains(&id_in(&earlier["id"]))
        };
        let video = id_in(&link("recording.mp4"));
        let mut opened = request("GET", &video[video.find("/api/").expect("a path")..], None, None);
        opened.headers_mut().insert("sec-fetch-mode", HeaderValue::from_static("navigate"));
        let found = [
            ("list", lists(&scene.path("recordings")).await),
            ("my recordings", lists("/api/recordings").await),
            ("details", reads("").await),
            ("transcript", reads("/transcript").await),
            ("thumbnail", reads("/thumbnail").await),
            ("video in a player", follows(&link("recording.mp4")).await),
            ("video in a tab", world.respond(opened).await.status().is_success()),
            ("video by token", reads("/files/recording.mp4").await),
            ("text by link", follows(&link("transcript.txt")).await),
            ("track by link", follows(&track["url"]).await),
            ("track by token", reads(&format!("/files/{}", id_in(&track["name"]))).await),
        ];
        found.into_iter().filter_map(|(name, is_given)| is_given.then_some(name)).collect()
    }
}

/// Everything that [`Lesson::gets`] tries, in the order in which the levels allow it.
const EVERYTHING: [&str; 11] = [
    "list",
    "my recordings",
    "details",
    "transcript",
    "thumbnail",
    "video in a player",
    "video in a tab",
    "video by token",
    "text by link",
    "track by link",
    "track by token",
];

/// The levels, each with how much of [`EVERYTHING`] it allows.
const LEVELS: [(&str, usize); 4] = [("tracks", 11), ("download", 9), ("play", 6), ("hosts", 0)];

#[tokio::test]
async fn less_access_also_applies_to_links_that_attendees_already_have() {
    let lesson = Lesson::new("tracks").await;
    let (bobs, hosts) = (lesson.details("bob").await, lesson.details("host").await);
    assert!(bobs.get("access").is_none() && hosts.get("attendee_access").is_none(), "{bobs} {hosts}");
    for (level, allowed) in LEVELS {
        lesson.allow(level).await;
        assert_eq!(lesson.gets("bob", &bobs).await, EVERYTHING[..allowed], "{level}");
        assert_eq!(lesson.gets("host", &hosts).await, EVERYTHING, "{level}");
    }
    let world = &lesson.scene.open.world;
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let trail = world.ask("GET", "/api/audit", Some(&admin), None).await.text;
    for action in ["withhold", "allow_play", "allow_download", "allow_tracks"] {
        assert!(trail.contains(&format!("recording.{action}")), "{action} in {trail}");
    }
}

#[tokio::test]
async fn the_details_offer_only_what_the_caller_may_have() {
    let lesson = Lesson::new("play").await;
    let played = lesson.details("bob").await;
    assert_eq!(json!([played["access"], played["tracks"], played["url"]]), json!(["play", [], played["page_url"]]));
    assert_eq!(json!([played["files"][0]["name"], played["files"][1]]), json!(["recording.mp4", null]));
    assert_eq!(lesson.details("host").await["attendee_access"], "play");
    lesson.allow("download").await;
    let saved = lesson.details("bob").await;
    assert!(saved["tracks"] == json!([]) && id_in(&saved["url"]).contains("recording.mp4?key="), "{saved}");
}

#[tokio::test]
async fn a_withheld_recording_is_in_no_list_until_a_host_releases_it() {
    let lesson = Lesson::new("hosts").await;
    let (scene, id) = (&lesson.scene, id_in(&lesson.details("host").await["id"]));
    let world = &scene.open.world;
    let read = async |path: &str| {
        let answer = world.ask("GET", path, Some(&world.token("bob")), None).await;
        assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text);
        answer.text
    };
    let traces = async || {
        let lists =
            [read("/api/recordings").await, read("/api/agenda/past").await, read(&scene.path("recordings")).await];
        (lists.map(|list| list.contains(&id)), read(&scene.path("captions")).await.contains("Good morning"))
    };
    assert_eq!(traces().await, ([false; 3], true), "captions are part of the live meeting");
    scene.get("host", "POST", "end", Value::Null).await;
    assert_eq!(traces().await, ([false; 3], false));
    assert_eq!(world.archive().await, 1);
    assert_eq!(traces().await, ([false; 3], false));
    read("/api/me/export").await;

    lesson.allow("play").await;
    assert_eq!(traces().await, ([true; 3], true));
    assert_eq!(world.archive().await, 1);
    assert_eq!(traces().await, ([true; 3], true));
}

#[tokio::test]
async fn a_share_has_its_own_access_and_keeps_its_link() {
    let lesson = Lesson::new("hosts").await;
    let first = lesson.share(json!({"audience": "organisation"})).await;
    assert_eq!(first["access"], "play", "a share gives no more than it must");
    lesson.share(json!({"audience": "organisation", "access": "tracks"})).await;
    let earlier = lesson.details("colleague").await;
    for (level, allowed) in &LEVELS[..3] {
        assert_eq!(lesson.share(json!({"audience": "organisation", "access": level})).await["url"], first["url"]);
        assert_eq!(lesson.gets("colleague", &earlier).await, EVERYTHING[..*allowed], "{level}");
    }
    lesson.allow("download").await;
    assert_eq!(lesson.share(json!({"audience": "organisation"})).await["access"], "play");
    assert_eq!(lesson.details("bob").await["access"], "download");
    lesson.share(json!({"audience": "organisation", "access": "tracks"})).await;
    assert_eq!(lesson.details("bob").await["by_share"], false, "a share must not take the chat away from him");
    lesson.allow("play").await;
    assert_eq!(lesson.details("bob").await["access"], Value::Null, "the share allows him more than playing");

    let wider = lesson.share(json!({"audience": "anyone"})).await;
    assert_eq!(wider["access"], "play", "the tracks were chosen for another audience");

    let nobody = json!({"audience": "anyone", "access": "hosts"});
    assert_eq!(lesson.scene.ask("host", "PUT", &format!("{}/share", lesson.path), nobody).await.paths(), ["access"]);
}

#[tokio::test]
async fn the_thumbnail_goes_with_the_composite_video() {
    let lesson = Lesson::new("play").await;
    let (scene, path) = (&lesson.scene, format!("{}/thumbnail", lesson.path));
    let thumbnail = async |user: &str| {
        let answer = scene.ask(user, "GET", &path, Value::Null).await;
        answer.status.is_success().then_some(answer.text)
    };
    assert_eq!(thumbnail("bob").await.as_deref(), Some(PICTURE));
    scene.get("host", "DELETE", &format!("participants/{}/recordings", scene.hosts), Value::Null).await;
    assert_eq!((thumbnail("bob").await, thumbnail("host").await), (None, Some(String::new())));
    scene.get("host", "DELETE", &lesson.path, Value::Null).await;
    assert_eq!(thumbnail("host").await, None);
}

#[tokio::test]
async fn nobody_gets_separate_tracks_unless_a_host_chooses_that() {
    let scene = Scene::new().await;
    let (_bob, path) = (scene.join("bob").await, format!("recordings/{}", scene.record().await));
    scene.get("host", "PUT", &format!("{path}/share"), json!({"audience": "organisation"})).await;
    let gets = async |user: &str| {
        let details = scene.get(user, "GET", &path, Value::Null).await;
        (details["access"].clone(), details["tracks"] != json!([]))
    };
    assert_eq!([gets("bob").await, gets("colleague").await], [(json!("download"), false), (json!("play"), false)]);
    assert_eq!(scene.get("host", "GET", "", Value::Null).await["recording_access"], "download");
    scene.get("host", "PATCH", "", json!({"recording_access": "tracks"})).await;
    scene.get("host", "PUT", &format!("{path}/share"), json!({"audience": "anyone"})).await;
    scene.get("host", "DELETE", &format!("{path}/share"), Value::Null).await;
    scene.get("host", "PUT", &format!("{path}/share"), json!({"audience": "organisation"})).await;
    assert_eq!([gets("bob").await, gets("colleague").await], [(Value::Null, true), (json!("play"), false)]);
}

#[tokio::test]
async fn people_learn_that_they_are_recorded_also_if_the_recording_is_withheld() {
    let scene = Scene::new().await;
    let ((_bob, bobs), _cyd) = (scene.join("bob").await, scene.join("cyd").await);
    for (user, agrees) in [("bob", true), ("cyd", false)] {
        scene.get(user, "POST", "recordings/consent", json!({"consent": agrees})).await;
    }
    let id = scene.start().await;
    scene.finish(&id, &bobs).await;
    scene.get("host", "POST", "end", Value::Null).await;
    assert_eq!(scene.open.world.archive().await, 1);
    let path = format!("recordings/{id}");
    let recorded_as =
        async |user: &str, path: &str| scene.get(user, "GET", path, Value::Null).await["recorded_as"].take();
    for path in ["recordings", &path] {
        assert_eq!([recorded_as("bob", path).await, recorded_as("cyd", path).await], [json!(bobs), Value::Null]);
    }
    scene.get("host", "PUT", &format!("{path}/access"), json!({"access": "hosts"})).await;
    assert_eq!((scene.ids("bob").await, recorded_as("bob", "recordings").await), (Vec::new(), json!(bobs)));
    scene.get("bob", "DELETE", &format!("participants/{bobs}/recordings"), Value::Null).await;
    assert_eq!(recorded_as("bob", "recordings").await, Value::Null);
}
