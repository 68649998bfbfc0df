//! Live streams: the REST API, the notification, and the routes for a CDN.

use std::sync::Arc;

use axum::http::StatusCode;
use plenary_api::auth::SigningSecrets;
use plenary_api::features::streams::CaptionFeed;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::Timestamp;
use plenary_directory::state::{Command, StreamCommand, TargetStatus};
use serde_json::{Value, json};

use crate::features::polls::Scene;
use crate::support::campus::{as_admin, succeed, text};
use crate::support::encoders::FakeEncoders;
use crate::support::{Answer, World};

const URL: &str = "rtmps://live.example/app/s3cret";

/// Starts a stream, and returns the path of its watch page.
async fn start(scene: &Scene) -> String {
    let started = scene.get("host", "POST", "stream/start", json!({"targets": [{"url": URL}]})).await;
    format!("/live/{}", text(&started["link"]["watch_url"]).rsplit('/').next().expect("a secret"))
}

async fn fetch(scene: &Scene, page: &str, file: &str) -> Answer {
    scene.open.world.ask("GET", &format!("{page}{file}"), None, None).await
}

#[tokio::test]
async fn everyone_is_told_and_asked_but_only_hosts_see_details() {
    let scene = Scene::new().await;
    let (mut host, mut bob) = (scene.join("host").await, scene.join("bob").await);
    scene.get("bob", "POST", "recordings/consent", json!({"consent": true})).await;
    start(&scene).await;
    let asked = bob.push("stream").await;
    assert_eq!(
        json!([asked["consent_needed"], asked["consenting"], asked["stream"]["targets"]]),
        json!([true, [], []])
    );
    assert_eq!(scene.get("bob", "GET", "stream", Value::Null).await["link"], Value::Null);
    scene.get("bob", "POST", "stream/consent", json!({"consent": true})).await;
    scene.get("bot", "POST", "join", json!({"streaming_consent": true})).await;
    host.until("three consents", |frame| frame["consenting"][2].is_string()).await;
    scene.get("host", "POST", "stream/stop", Value::Null).await;
    bob.until("the end", |frame| frame["type"] == "stream" && frame["stream"].is_null()).await;
}

#[tokio::test]
async fn failures_reach_hosts_and_webhooks_but_keys_reach_only_the_encoder() {
    let scene = Scene::new().await;
    let (_host, world) = (scene.join("host").await, &scene.open.world);
    let events = ["stream.started", "stream.target_failed", "stream.stopped"];
    let webhook = as_admin(world, "POST", "webhooks", json!({"url": "https://app.example/", "events": events})).await;
    for targets in [json!([URL]), json!([{"url": "rtmp://127.0.0.1/app/s3cret"}])] {
        let refused = scene.ask("host", "POST", "stream/start", json!({"targets": targets})).await;
        assert!(refused.code() == "VALIDATION_FAILED" && !refused.text.contains("s3cret"), "{}", refused.text);
    }
    start(&scene).await;
    let state = world.directory.read_local();
    let running = state.streams().next().unwrap();
    let (meeting, stream, epoch) = (running.meeting, running.id, running.encoder.epoch);
    let address = SigningSecrets::new(&world.settings.secret).of_target(stream, &running.targets[0]).unwrap();
    assert_eq!(address.key, "s3cret");
    assert!(!format!("{state:?} {address:?}").contains("s3cret"));
    for problem in ["timed out", "refused"] {
        let status = TargetStatus::Failed(problem.to_owned());
        let report = StreamCommand::ReportTarget { meeting, stream, epoch, target: 1, status };
        world.directory.propose(Some(meeting), Command::Stream(report)).await.unwrap();
    }
    let target = json!({"id": 1, "server": "rtmps://live.example:443", "status": "failed", "problem": "refused"});
    assert_eq!(scene.get("host", "GET", "stream", Value::Null).await["stream"]["targets"][0], target);
    scene.get("host", "POST", "end", Value::Null).await;
    let state = world.directory.read_local();
    let deliveries = state.deliveries_before(text(&webhook["id"]).parse().unwrap(), None);
    assert!(deliveries.map(|one| one.event.name()).eq(events.into_iter().rev()));
}

#[tokio::test]
async fn a_cdn_can_cache_everything_until_the_link_is_revoked() {
    let scene = Scene::new().await;
    let (_host, page) = (scene.join("host").await, start(&scene).await);
    for (file, status, age) in [
        ("", 200, "60"),
        ("/status.json", 200, "1"),
        ("/index.m3u8", 200, "1"),
        ("/captions.json", 200, "1"),
        ("/a.ts", 200, "300, immutable"),
        ("/other", 404, "1"),
    ] {
        let answer = fetch(&scene, &page, file).await;
        assert_eq!(answer.status, status, "{file}");
        assert_eq!(answer.headers["cache-control"], format!("public, max-age={age}"));
        assert_eq!(answer.headers["access-control-allow-origin"], "*");
        assert!(!answer.headers.contains_key("x-frame-options") && !answer.text.contains(&scene.meeting));
    }
    scene.get("host", "POST", "stream/stop", Value::Null).await;
    assert_eq!(fetch(&scene, &page, "/a.ts").await.status, StatusCode::OK, "viewers are some seconds behind");
    scene.get("host", "DELETE", "stream/link", Value::Null).await;
    scene.get("host", "PUT", "stream/link", Value::Null).await;
    assert_eq!(fetch(&scene, &page, "/a.ts").await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_misspelt_refusal_of_the_link_creates_none() {
    let scene = Scene::new().await;
    let _host = scene.join("host").await;
    let started =
        scene.get("host", "POST", "stream/start", json!({"targets": [{"url": URL}], "watchLink": false})).await;
    assert!(started["stream"].is_object() && started["link"].is_null(), "{started}");
}

#[tokio::test]
async fn the_link_outlives_archiving_but_not_deletion() {
    let scene = Scene::new().await;
    let (_host, page, world) = (scene.join("host").await, start(&scene).await, &scene.open.world);
    assert_eq!(fetch(&scene, &page, "/status.json").await.json()["state"], "waiting");
    scene.get("host", "POST", "end", Value::Null).await;
    assert_eq!(world.archive().await, 1);
    assert_eq!(fetch(&scene, &page, "/status.json").await.json()["state"], "ended");
    as_admin(world, "DELETE", &format!("meeting/{}", scene.meeting), Value::Null).await;
    assert_eq!(fetch(&scene, &page, "/status.json").await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn stream_and_link_end_with_the_access_of_their_maker() {
    for (method, path) in [("POST", "users/host/disable"), ("DELETE", "people/host")] {
        let scene = Scene::new().await;
        let (_host, page) = (scene.join("host").await, start(&scene).await);
        as_admin(&scene.open.world, method, path, Value::Null).await;
        assert_eq!(scene.open.world.directory.read_local().streams().count(), 0, "{path}");
        assert_eq!(fetch(&scene, &page, "/status.json").await.status, StatusCode::NOT_FOUND);
    }
}

#[tokio::test]
async fn consent_is_exported_and_erased() {
    let scene = Scene::new().await;
    let (_people, world) = ([scene.join("host").await, scene.join("bob").await], &scene.open.world);
    start(&scene).await;
    scene.get("bob", "POST", "stream/consent", json!({"consent": true})).await;
    assert!(as_admin(world, "GET", "people/bob/export", Value::Null).await.to_string().contains("stream.agree"));
    as_admin(world, "DELETE", "people/bob", Value::Null).await;
    assert_eq!(world.directory.read_local().consenting_to_stream(scene.meeting.parse().unwrap()).count(), 1);
}

#[tokio::test]
async fn a_start_is_refused_to_guests_and_without_an_encoder() {
    let mut world = World::new();
    world.services.encoders = Arc::new(FakeEncoders(Err("no node has ffmpeg".to_owned())));
    world.router = world.server().router();
    let guest = text(&succeed(&world, "POST", "auth/guest", None, json!({"name": "Eve"})).await["token"]);
    for (token, code) in [(guest, "POLICY_DENIED"), (world.token("host"), "NO_ENCODER")] {
        let meeting = world.meeting(&token, &json!({"meeting_name": "M"})).await;
        succeed(&world, "POST", &format!("meeting/{meeting}/start"), Some(&token), json!({})).await;
        let refused = world.ask("POST", &format!("/api/meeting/{meeting}/stream/start"), Some(&token), None).await;
        assert_eq!(refused.code(), code);
    }
}

#[tokio::test]
async fn captions_need_the_consent_of_their_speaker_and_expire() {
    let scene = Scene::new().await;
    let (_people, world) = ([scene.join("host").await, scene.join("bob").await], &scene.open.world);
    start(&scene).await;
    let (state, meeting) = (world.directory.read_local(), scene.meeting.parse().unwrap());
    let mut feed = CaptionFeed::new(&world.services.room_bus, &state, meeting);
    for speaker in state.connected(meeting) {
        for (text, interim) in [("Go", true), ("Good", false)] {
            let line = json!({"text": text, "participant_id": speaker.id, "interim": interim});
            scene.get("host", "POST", "captions", json!({"captions": [line]})).await;
        }
    }
    let mut poll = |at| {
        let file = feed.poll(&world.directory.read_local(), Timestamp::from_millis(at))?;
        Some(serde_json::from_slice::<Value>(&file).unwrap()["lines"].take())
    };
    let lines = ["Go", "Good"].map(|text| json!({"at": 0, "name": "host", "text": text}));
    assert_eq!([poll(0), poll(100), poll(20_000)], [Some(json!(lines)), None, Some(json!([]))]);
}

#[tokio::test]
async fn captions_mark_guests() {
    let scene = Scene::new().await;
    let (_host, world) = (scene.join("host").await, &scene.open.world);
    start(&scene).await;
    let path = |rest: &str| format!("meeting/{}/{rest}", scene.meeting);
    let place = succeed(world, "POST", &path("join"), None, json!({"participant_name": "Sam"})).await;
    let (mut guest, token) = (scene.open.connect().await, place["access_token"].as_str());
    guest.ask(json!({"type": "join", "token": token, "meeting": scene.meeting})).await;
    succeed(world, "POST", &path("stream/consent"), token, json!({"consent": true})).await;
    let mut feed =
        CaptionFeed::new(&world.services.room_bus, &world.directory.read_local(), scene.meeting.parse().unwrap());
    for interim in [true, false] {
        let line = json!({"text": "Hello", "participant_id": place["participant_id"], "interim": interim});
        scene.get("host", "POST", "captions", json!({"captions": [line]})).await;
    }
    let file = String::from_utf8(feed.poll(&world.directory.read_local(), Timestamp::from_millis(0)).unwrap()).unwrap();
    assert_eq!(file.matches(r#""name":"(Guest) Sam""#).count(), 2, "{file}");
}

#[tokio::test]
async fn captions_leave_out_words_that_may_have_been_spoken_without_consent() {
    let scene = Scene::new().await;
    let ([mut host, mut bob], world) = ([scene.join("host").await, scene.join("bob").await], &scene.open.world);
    start(&scene).await;
    bob.send(json!({"type": "publish", "tracks": [{"source": "microphone"}]})).await;
    host.until("Bob's microphone", |frame| frame.to_string().contains(r#""source":"microphone""#)).await;
    let (state, meeting) = (world.directory.read_local(), scene.meeting.parse().unwrap());
    let bobs = state.connected(meeting).find(|one| one.name == "bob").unwrap().id;
    let mut feed = CaptionFeed::new(&world.services.room_bus, &state, meeting);
    let mut poll = |at| feed.poll(&world.directory.read_local(), Timestamp::from_millis(at)).is_some();
    poll(0);
    scene.get("bob", "POST", "stream/consent", json!({"consent": true})).await;
    poll(0);
    let earlier = Timestamp::from_millis(state.now().millis() - 1);
    for (line, at, is_streamed) in [
        (json!({"text": "Private", "participant_id": bobs, "start": earlier}), 1, false),
        (json!({"text": "Private"}), 29_000, false),
        (json!({"text": "Public"}), 30_000, true),
        (json!({"text": "Public", "participant_id": bobs}), 30_000, true),
    ] {
        scene.get("host", "POST", "captions", json!({"captions": [line]})).await;
        assert_eq!(poll(at), is_streamed, "{line}");
    }
}

#[tokio::test]
async fn captions_leave_out_a_pause_and_words_from_before_the_start() {
    let scene = Scene::new().await;
    let (_people, world) = ([scene.join("host").await, scene.join("bob").await], &scene.open.world);
    start(&scene).await;
    let mut feed =
        CaptionFeed::new(&world.services.room_bus, &world.directory.read_local(), scene.meeting.parse().unwrap());
    let mut is_streamed = async |at| {
        scene.get("host", "POST", "captions", json!({"captions": [{"text": "Hello"}]})).await;
        let file = feed.poll(&world.directory.read_local(), Timestamp::from_millis(at));
        String::from_utf8(file.unwrap_or_default()).unwrap().contains("Hello")
    };
    assert!(!is_streamed(0).await, "Bob may have muted himself a moment ago");
    assert!(is_streamed(30_000).await);
    scene.get("host", "POST", "pause", Value::Null).await;
    assert!(!is_streamed(31_000).await);
}

#[tokio::test]
async fn a_target_ends_when_its_maker_is_removed_or_disabled() {
    for is_disabled in [false, true] {
        let scene = Scene::new().await;
        let (_people, world) = ([scene.join("host").await, scene.join("bob").await], &scene.open.world);
        start(&scene).await;
        let state = world.directory.read_local();
        let bob = state.connected(scene.meeting.parse().unwrap()).find(|one| one.name == "bob").unwrap().id;
        scene.get("host", "PATCH", &format!("participants/{bob}/role"), json!({"new_role": "co_host"})).await;
        scene.get("bob", "POST", "stream/targets", json!({"url": URL})).await;
        if is_disabled {
            as_admin(world, "POST", "users/bob/disable", Value::Null).await;
        } else {
            scene.get("host", "DELETE", "participants", json!({"participant_ids": [bob]})).await;
        }
        let targets = &scene.get("host", "GET", "stream", Value::Null).await["stream"]["targets"];
        assert_eq!(json!([targets[0]["id"], targets[1]]), json!([1, null]));
    }
}

#[tokio::test]
async fn a_whip_client_consents_to_streaming_separately() {
    let scene = Scene::new().await;
    let (_host, world) = (scene.join("host").await, &scene.open.world);
    for (option, count) in [("recording_consent", 0), ("streaming_consent", 1)] {
        let (path, offer) = (format!("/whip/{}?{option}=true", scene.meeting), crate::support::offer("/whip/"));
        let published = world.ask_as("POST", &path, Some(&world.token("ada")), "application/sdp", offer).await;
        assert_eq!(published.status, StatusCode::CREATED);
        assert_eq!(world.directory.read_local().consenting_to_stream(scene.meeting.parse().unwrap()).count(), count);
    }
}
