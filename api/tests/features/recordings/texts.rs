//! Transcripts that are made afterwards, their corrections, and summaries.

use axum::http::StatusCode;
use plenary_api::settings::Settings;
use plenary_directory::model::ExternalProcessing;
use serde_json::{Value, json};

use super::{Scene, id_in};
use crate::support::World;
use crate::support::recorder::join_parts;
use crate::support::socket::{Client, LiveServer};
use crate::support::text_jobs::TextJobs;

/// A class of a series with a recording, in which Bob has said one line, which is summarised.
struct Class {
    scene: Scene,
    path: String,
    line: String,
    bobs: String,
    _bob: Client,
}

impl Class {
    async fn new() -> Self {
        let (open, daily) = (LiveServer::new().await, json!({"rrule": "FREQ=DAILY", "timezone": "UTC"}));
        let new = json!({"meeting_name": "M", "meeting_start_time": "2030-01-01T09:00:00Z", "recurrence": daily});
        let (meeting, token) = (open.world.meeting(&open.world.token("host"), &new).await, open.world.token("host"));
        open.world.ask("POST", &format!("/api/meeting/{meeting}/start"), Some(&token), None).await;
        let (host, joined) = open.joined(&meeting, "host").await;
        let scene = Scene { open, meeting, host, hosts: id_in(&joined["participant"]) };
        let (bob, bobs) = scene.join("bob").await;
        scene.get("bob", "POST", "recordings/consent", json!({"consent": true})).await;
        let id = scene.start().await;
        scene.finish(&id, &bobs).await;
        let jobs = TextJobs { world: &scene.open.world, meeting: &scene.meeting, recording: &id, speaker: &bobs };
        let line = jobs.transcribe("Eigen valves", 0).await;
        jobs.summarise(&[("<b>Valves</b>", 0), ("Homework", 4_000)]).await;
        Self { scene, path: format!("recordings/{id}"), line, bobs, _bob: bob }
    }

    async fn get(&self, user: &str, method: &str, path: &str, body: Value) -> Value {
        self.scene.get(user, method, &format!("{}{path}", self.path), body).await
    }

    /// The texts of the summary that a user gets.
    async fn points(&self, user: &str) -> Value {
        let summary = self.get(user, "GET", "/summary", Value::Null).await;
        summary["summary"]["points"]
            .as_array()
            .map(|all| all.iter().map(|one| one["text"].clone()).collect::<Value>())
            .into()
    }

    async fn archive(&self) {
        self.scene.get("host", "POST", "end", json!({})).await;
        join_parts(&self.scene.open.world).await;
        assert_eq!(self.scene.open.world.archive().await, 1);
    }
}

#[tokio::test]
async fn a_host_corrects_and_deletes_a_line_of_a_past_class() {
    let class = Class::new().await;
    class.archive().await;
    let line = format!("/transcript/{}", class.line);
    class.get("host", "PATCH", &line, json!({"text": " Eigenvalues\u{a0}"})).await;
    let lines = class.get("bob", "GET", "/transcript?q=eigenvalue", Value::Null).await["lines"].take();
    assert_eq!((&lines[0]["text"], &lines[0]["participant_name"]), (&json!("Eigenvalues"), &json!("bob")));
    class.get("host", "DELETE", &line, Value::Null).await;
    assert_eq!(class.get("bob", "GET", "/transcript", Value::Null).await["lines"], json!([]));
    let again = class.scene.ask("host", "PATCH", &format!("{}{line}", class.path), json!({"text": "Gone"})).await;
    assert_eq!(again.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn others_get_a_summary_once_a_host_has_edited_or_released_it() {
    let class = Class::new().await;
    class.archive().await;
    assert_eq!(
        class.get("bob", "GET", "/summary", Value::Null).await,
        json!({"summary": null, "progress": null, "can_create": false})
    );
    let draft = class.get("host", "GET", "/summary", Value::Null).await["summary"].take();
    assert_eq!((&draft["machine_made"], &draft["released"]), (&json!(true), &json!(false)));
    assert!(draft["points"][1]["url"].as_str().unwrap().ends_with(&format!("{}?t=4.000", class.path)), "{draft}");
    let release = json!({"released": true, "revision": draft["revision"]});
    class.get("host", "PATCH", "/summary", release.clone()).await;
    assert_eq!(class.points("bob").await, json!(["<b>Valves</b>", "Homework"]));
    class.get("host", "PATCH", "/summary", json!({"released": false})).await;
    let stale = class.scene.ask("host", "PATCH", &format!("{}/summary", class.path), release).await;
    assert_eq!(stale.status, StatusCode::CONFLICT);
    assert_eq!(class.points("bob").await, Value::Null);
    let points = json!([{"type": "Task", "text": "Read", "start_ms": 4_000}, {"text": "Values", "start_ms": 0}]);
    class.get("host", "PATCH", "/summary", json!({"points": points, "release": false})).await;
    assert_eq!(class.points("bob").await, Value::Null);
    class.get("host", "PATCH", "/summary", json!({"points": points})).await;
    assert_eq!(class.points("bob").await, json!(["Values", "Read"]));

    class.get("host", "PATCH", "", json!({"cuts": [{"start_ms": 0, "end_ms": 1_000}]})).await;
    assert_eq!(class.points("bob").await, Value::Null);
    assert_eq!(class.get("host", "GET", "/summary", Value::Null).await["summary"]["needs_release"], true);
    class.get("host", "PATCH", "/summary", json!({"released": true})).await;
    assert_eq!([class.points("bob").await, class.points("host").await], [json!(["Read"]), json!(["Values", "Read"])]);
}

#[tokio::test]
async fn a_speakers_erasure_reaches_an_archived_summary() {
    for by_account in [false, true] {
        let class = Class::new().await;
        class.archive().await;
        let (world, path) =
            (&class.scene.open.world, class.scene.path(&format!("participants/{}/recordings", class.bobs)));
        let erasure =
            world.ask("DELETE", if by_account { "/api/me" } else { &path }, Some(&world.token("bob")), None).await;
        assert!(erasure.status.is_success(), "{}", erasure.text);
        world.archive().await;
        let after = class.get("host", "GET", "/summary", Value::Null).await;
        assert_eq!((&after["summary"], &after["progress"]["status"]), (&Value::Null, &json!("waiting")), "{after}");
    }
}

#[tokio::test]
async fn only_the_new_value_of_consent_lets_anything_leave_the_cluster() {
    let settings = Settings { external_processing: Some(ExternalProcessing::Speech), ..World::new().settings };
    let scene = Scene::on(LiveServer::with(World::with(settings)).await, json!({})).await;
    assert_eq!(scene.get("host", "GET", "recordings/notice", Value::Null).await["external_processing"], "speech");
    for (answer, stored) in [
        (json!({"consent": true}), Value::Null),
        (json!({"consent": true, "external_processing": "speech"}), json!("speech")),
        (json!({"consent": false, "external_processing": "speech"}), Value::Null),
    ] {
        scene.get("host", "POST", "recordings/consent", answer).await;
        let consents = scene.get("host", "GET", "recordings/consents", Value::Null).await;
        assert_eq!(consents["consents"][0]["external_processing"], stored);
    }
}
