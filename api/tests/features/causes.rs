//! Errors that share a code still name the one cause that applies.

use serde_json::{Value, json};

use super::polls::Scene;
use crate::support::Answer;

#[track_caller]
fn assert_cause(answer: &Answer, code: &str, cause: &str) {
    let problem = answer.json();
    assert_eq!(problem["code"], code, "{problem}");
    assert!(problem["message"].as_str().is_some_and(|message| message.starts_with(cause)), "{problem}");
    assert!(problem["errors"][0].is_null() || problem["errors"][0]["message"] == problem["message"], "{problem}");
}

/// Creates something as the host, and returns its path.
async fn create(scene: &Scene, list: &str, new: Value) -> String {
    format!("{list}/{}", scene.get("host", "POST", list, new).await["id"].as_str().expect("an id"))
}

#[tokio::test]
async fn a_poll_names_what_is_wrong_with_its_options() {
    let scene = Scene::new().await;
    let _host = scene.join("host").await;
    let twice = json!({"question": "Which day?", "options": ["Monday", "Friday", "Monday"]});
    let quiz = json!({"question": "Which?", "options": ["a", {"text": "b", "correct": true}], "status": "draft"});
    let draft = create(&scene, "polls", quiz).await;
    for (method, path, body, cause) in [
        ("POST", "polls", twice.clone(), "`options` has \"Monday\" twice"),
        ("PATCH", &*draft, twice, "`options` has \"Monday\" twice"),
        ("PATCH", &*draft, json!({"kind": "ranking"}), "a ranking has no correct answer"),
    ] {
        let refused = scene.ask("host", method, path, body).await;
        assert_cause(&refused, "VALIDATION_FAILED", cause);
        assert_eq!(refused.paths(), ["options"]);
    }
}

#[tokio::test]
async fn a_vote_names_what_is_wrong_with_its_choices() {
    let scene = Scene::new().await;
    let _host = scene.join("host").await;
    for (kind, choices, cause) in [
        ("single", json!([3]), "`choices` has 3, but the options are numbered from 0 to 2"),
        ("single", json!([0, 1]), "this poll allows only one choice"),
        ("multiple", json!([1, 1]), "`choices` has 1 twice"),
        ("ranking", json!([2, 0]), "a ranking needs all 3 options"),
    ] {
        let poll = create(&scene, "polls", json!({"question": "Q", "kind": kind, "options": ["a", "b", "c"]})).await;
        let refused = scene.ask("host", "PUT", &format!("{poll}/vote"), json!({"choices": choices})).await;
        assert_cause(&refused, "VALIDATION_FAILED", cause);
    }
}

#[tokio::test]
async fn only_those_who_can_read_a_message_learn_that_it_was_deleted() {
    let scene = Scene::new().await;
    let (_host, _bob) = (scene.join("host").await, scene.join("bob").await);
    let (_ada, ada) = scene.open.joined(&scene.meeting, "ada").await;
    let id =
        scene.get("host", "POST", "chat", json!({"message": "psst", "to": ada["participant"]})).await["id"].clone();
    let path = format!("chat/{}", id.as_str().expect("an id"));
    scene.get("host", "DELETE", &path, Value::Null).await;
    for (user, cause) in [("host", "this message was deleted"), ("bob", "there is no message with this id")] {
        assert_cause(&scene.ask(user, "PATCH", &path, json!({"message": "again"})).await, "NOT_FOUND", cause);
        let reply = json!({"message": "again", "reply_to": id});
        assert_cause(&scene.ask(user, "POST", "chat", reply).await, "NOT_FOUND", cause);
    }
}

#[tokio::test]
async fn a_meeting_says_why_it_takes_no_recurrence() {
    let scene = Scene::new().await;
    let (world, host) = (&scene.open.world, scene.open.world.token("host"));
    let scheduled = json!({"meeting_name": "M", "meeting_start_time": "2090-01-07T09:00:00Z"});
    let mut patch = json!({"recurrence": {"rrule": "FREQ=DAILY", "timezone": "UTC"}});
    patch["meeting_start_time"] = scheduled["meeting_start_time"].clone();
    for (meeting, cause) in [
        (scene.meeting.clone(), "only a scheduled meeting can become recurring"),
        (world.meeting(&host, &scheduled).await, "this meeting is not recurring: send the `meeting_type`"),
    ] {
        let refused = world.ask("PATCH", &format!("/api/meeting/{meeting}"), Some(&host), Some(&patch)).await;
        assert_cause(&refused, "VALIDATION_FAILED", cause);
    }
}
