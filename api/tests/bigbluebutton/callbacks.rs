//! The requests that a platform gets after a meeting.

use std::sync::Arc;

use jsonwebtoken::{Algorithm, DecodingKey, Validation};
use plenary_directory::directory::Directory;
use plenary_directory::state::{Command, ObjectCommand, State};
use serde_json::{Value, json};

use super::platform::{Platform, STUDENT, TEACHER};
use crate::support::campus::{as_admin, text};
use crate::support::socket::LiveServer;

const ENDED: &str = "meta_endCallbackUrl=https://lms.example/ended%3Fmac%3D1";
const READY: &str = "meta_bbb-recording-ready-url=https://lms.example/ready";
const ANALYTICS: &str = "meta_analytics-callback-url=https://lms.example/events";

fn claims(key: &Value, algorithm: Algorithm, token: &str) -> Value {
    let mut validation = Validation::new(algorithm);
    validation.required_spec_claims.clear();
    jsonwebtoken::decode(token, &DecodingKey::from_secret(text(&key["key"]).as_bytes()).unwrap(), &validation)
        .unwrap()
        .claims
}

/// The verified parameters of the latest request, which has to announce a recording.
pub(super) fn announced(lms: &Platform, key: &Value) -> Value {
    let body = String::from_utf8(lms.site.requests.lock().last().unwrap().body().clone()).unwrap();
    claims(key, Algorithm::HS256, body.strip_prefix("signed_parameters=").unwrap())
}

fn attendees(lms: &Platform) -> Value {
    let request = lms.site.requests.lock().pop().unwrap();
    let token = request.headers()["authorization"].to_str().unwrap().strip_prefix("Bearer ").unwrap();
    assert!(claims(&lms.key, Algorithm::HS512, token)["exp"].is_number());
    let mut body: Value = serde_json::from_slice(request.body()).unwrap();
    assert_eq!(body["meeting_id"], "maths");
    body["data"]["attendees"].take()
}

async fn failed(lms: &Platform) {
    lms.server.until(|state| state.callbacks().any(|(_, one)| one.attempts == 1)).await;
}

#[tokio::test]
async fn the_end_is_reported_immediately_and_a_recording_when_it_can_be_played() {
    let lms = Platform::new().await;
    lms.create(&format!("{ENDED}&{READY}")).await;
    lms.end().await;
    lms.server.until(|state| state.callbacks().count() == 0).await;
    let (id, teacher) = (lms.create(&format!("{ENDED}&{READY}&record=true")).await, lms.enter(TEACHER).await);
    let recorder = lms.start_recording(&teacher).await;
    lms.end().await;
    lms.delivered().await;
    let ended =
        [false, true].map(|marks| format!("https://lms.example/ended?mac=1&meetingID=maths&recordingmarks={marks}"));
    assert_eq!(lms.site.urls(), ended);
    recorder.finish(&teacher.id).await;
    lms.delivered().await;
    assert_eq!(announced(&lms, &lms.key), json!({"meeting_id": "maths", "record_id": id}));
    assert_eq!((lms.site.urls().len(), lms.state().callbacks().count()), (3, 0));
}

#[tokio::test]
async fn the_next_leader_repeats_a_refused_callback_with_the_other_secret() {
    let mut lms = Platform::new().await;
    let old = lms.use_new_key("campus_123", "moodle").await;
    lms.site.answer(400, "");
    lms.record_class(READY).await;
    failed(&lms).await;
    let first = announced(&lms, &lms.key);
    lms.server.stop.cancel();
    lms.server.tasks.join_next().await;
    lms.wait(1).await;
    lms.server = LiveServer::with(lms.world().second_node().await).await;
    lms.delivered().await;
    assert_eq!(announced(&lms, &old), first);
}

#[tokio::test]
async fn a_recording_that_the_platform_has_changed_is_not_announced_again() {
    for (call, query) in [("publishRecordings", "publish=true"), ("updateRecordings", "protect=true")] {
        let lms = Platform::new().await;
        lms.site.answer(500, "");
        let id = lms.record_class(READY).await;
        failed(&lms).await;
        lms.call(call, &format!("recordID={id}&{query}")).await;
        assert_eq!(lms.state().callbacks().count(), 0, "{call}");
    }
}

#[tokio::test]
async fn administrators_see_a_refused_callback_and_retry_it() {
    let lms = Platform::new().await;
    lms.site.answer(502, "");
    lms.create(ENDED).await;
    lms.end().await;
    failed(&lms).await;
    let queues = as_admin(lms.world(), "GET", "jobs", Value::Null).await;
    let queue = queues.as_array().unwrap().iter().find(|one| one["queue"] == "callbacks").unwrap();
    assert_eq!((&queue["retrying"], text(&queue["problem"])), (&json!(1), "the answer was 502 Bad Gateway".to_owned()));
    as_admin(lms.world(), "POST", "jobs/retry", json!({"queue": "callbacks"})).await;
    let state = lms.state();
    assert!(state.callbacks().all(|(_, one)| one.due_at <= Some(state.now()) || one.attempts > 1));
}

#[tokio::test]
async fn a_restored_cluster_sends_no_callback_until_the_takeover() {
    let lms = Platform::new().await;
    lms.create(ENDED).await;
    let mut state = State::clone(&lms.state());
    state.separate("original".to_owned(), "copy".to_owned(), None);
    lms.world().directory.restore(Arc::new(state));
    lms.end().await;
    let state = lms.state();
    let due_at = state.callbacks().find_map(|(_, one)| one.due_at).unwrap();
    assert_eq!((state.due_callbacks(due_at).count(), lms.site.urls().len()), (0, 0));
    lms.propose(Command::Object(ObjectCommand::TakeOver)).await;
    lms.delivered().await;
    assert_eq!(lms.site.urls().len(), 1);
}

#[tokio::test]
async fn no_callback_goes_to_a_private_network() {
    let lms = Platform::new().await;
    lms.create(&format!("meta_endCallbackUrl={}", lms.server.url.replace("ws://", "https://"))).await;
    lms.end().await;
    failed(&lms).await;
    assert!(lms.site.urls().is_empty());
}

#[tokio::test]
async fn analytics_omit_anonymous_votes_erased_people_and_what_the_policy_hides() {
    let lms = Platform::new().await;
    lms.create(ANALYTICS).await;
    let (teacher, student) = (lms.enter(TEACHER).await, lms.enter(STUDENT).await);
    lms.enter("fullName=Kim&role=VIEWER").await;
    lms.arrive("fullName=Absent&role=VIEWER&userID=4").await;
    lms.rest(&student, "POST", "chat", json!({"message": "Hello"})).await;
    for anonymous in [true, false] {
        let poll = json!({"question": "Which?", "options": ["a", "b"], "anonymous": anonymous});
        let poll = text(&lms.rest(&teacher, "POST", "polls", poll).await["id"]);
        lms.rest(&student, "PUT", &format!("polls/{poll}/vote"), json!({"choices": [1]})).await;
    }
    lms.wait(2).await;
    lms.site.answer(503, "");
    lms.end().await;
    failed(&lms).await;
    let mut ben = json!({"ext_user_id": "3", "name": "Ben", "moderator": false, "duration": 120});
    let without_scores = json!([ben]);
    ben["engagement"] = json!({"chats": 1, "poll_votes": 1, "talks": 0, "raisehand": 0, "emojis": 0});
    assert_eq!(attendees(&lms).as_array().unwrap()[1..], [ben]);
    as_admin(lms.world(), "DELETE", "people/plenary-app:moodle:2", Value::Null).await;
    lms.choose_policy("school").await;
    lms.wait(0).await;
    assert_eq!(lms.world().archive().await, 1);
    lms.wait(1).await;
    lms.delivered().await;
    assert_eq!(attendees(&lms), without_scores);
}

#[tokio::test]
async fn analytics_count_hands_and_emojis_apart_and_other_meetings_store_neither() {
    let lms = Platform::new().await;
    for (query, counts) in [("", [0, 0]), (ANALYTICS, [1, 5])] {
        let meeting = lms.create(query).await.parse().unwrap();
        let student = lms.enter(STUDENT).await;
        let people = vec![student.id.parse().unwrap()];
        for _ in 0..7 {
            let react = Command::React { meeting, room: None, reactions: Vec::new(), people: people.clone() };
            lms.world().directory.propose(None, react).await.unwrap();
        }
        lms.rest(&student, "PUT", &format!("participants/{}/hand", student.id), json!({})).await;
        let activity = lms.participant(&student).activity;
        assert_eq!([activity.hands, activity.reactions], counts);
        lms.end().await;
    }
    lms.delivered().await;
    let engagement = &attendees(&lms)[0]["engagement"];
    assert_eq!([&engagement["raisehand"], &engagement["emojis"]], [1, 5]);
}
