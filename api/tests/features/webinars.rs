//! Webinars: whom attendees are shown, what they cost, and the stage.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod backstage;
mod names;
mod panel;
mod scene;

use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tower::ServiceExt as _;

use self::scene::{SIZES, Webinar};
use crate::support::campus::text;
use crate::support::request;

#[tokio::test]
async fn an_attendees_traffic_does_not_grow() {
    for size in SIZES {
        let webinar = Webinar::new().await;
        let amy = webinar.enter("amy").await;
        webinar.settle(&[&amy.socket]).await;
        let before = amy.frames().len();
        let crowd = webinar.fill(size).await;
        for (id, token) in &crowd {
            webinar.with(token, "PUT", &format!("/participants/{id}/hand"), Value::Null).await;
        }
        let late = webinar.enter("late").await;
        for (_, token) in &crowd {
            webinar.with(token, "POST", "/leave", json!({})).await;
        }
        webinar.settle(&[&amy.socket]).await;

        // The only frame is the one that `settle` causes.
        let frames = amy.frames().split_off(before);
        assert_eq!(frames.len(), 1, "with {size}: {frames:?}");
        assert_eq!((frames[0]["changes"].as_array().unwrap().len(), frames[0].get("total")), (1, None));
        assert_eq!((late.joined["roster"].as_array().unwrap().len(), late.joined.get("total")), (2, None));
    }
}

#[tokio::test]
async fn the_permission_can_be_switched_during_a_call() {
    for size in SIZES {
        let webinar = Webinar::new().await;
        let (amy, crowd) = (webinar.enter("amy").await, webinar.fill(size).await);
        let permit = async |is_granted: bool| {
            webinar.by("host", "PATCH", "", json!({"attendee_permissions": {"see_attendees": is_granted}})).await;
        };
        permit(true).await;
        amy.sees(crowd.iter().map(|(id, _)| id).chain([&webinar.host.id, &amy.id])).await;

        permit(false).await;
        let late = webinar.enter("late").await;
        assert_eq!(late.joined["roster"].as_array().unwrap().len(), 2, "with {size}: {}", late.joined);
        amy.sees([&webinar.host.id, &amy.id]).await;
        webinar.host.sees(crowd.iter().map(|(id, _)| id).chain([&webinar.host.id, &amy.id, &late.id])).await;
        webinar.settle(&[&amy.socket]).await;
        assert!(!amy.has_received(&late.id));
    }
}

#[tokio::test]
async fn an_attendee_goes_on_stage_and_back_in_one_session() {
    let webinar = Webinar::new().await;
    let (amy, sol) = (webinar.enter("amy").await, webinar.enter("sol").await);
    let stage = format!("/participants/{}/stage", sol.id);
    assert_eq!(webinar.ask(&sol.token, "PUT", &stage, Value::Null).await.code(), "CONFLICT");

    webinar.by("host", "PUT", &format!("{stage}-invitation"), Value::Null).await;
    sol.until_roster(|roster| roster[&sol.id]["stage"] == "invited").await;
    assert_eq!(webinar.ask(&webinar.host.token, "PUT", &stage, Value::Null).await.status, 403, "only Sol can accept");
    webinar.settle(&[&amy.socket]).await;
    assert!(!amy.has_received(&sol.id));

    webinar.with(&sol.token, "PUT", &stage, Value::Null).await;
    amy.until_roster(|roster| roster.get(&sol.id).is_some_and(|one| one["stage"] == "accepted")).await;
    sol.sees([&webinar.host.id, &sol.id]).await;
    sol.send(json!({"type": "publish", "tracks": [{"source": "microphone", "muted": false}]})).await;
    amy.until_roster(|roster| roster[&sol.id]["tracks"][0]["muted"] == false).await;
    assert_eq!(webinar.ask(&amy.token, "DELETE", &stage, Value::Null).await.status, 403);

    webinar.by("host", "DELETE", &stage, Value::Null).await;
    sol.until_latest("mute", |push| push["source"] == "microphone" && push["muted"] == true).await;
    amy.sees([&webinar.host.id, &amy.id]).await;
    let state = webinar.server.world.directory.read_local();
    let record = state.participant(webinar.id.parse().unwrap(), sol.id.parse().unwrap()).unwrap();
    assert_eq!(sol.joined["session"], record.session.as_ref().unwrap().id.to_string());
}

#[tokio::test]
async fn only_people_on_stage_are_asked_for_consent() {
    let webinar = Webinar::new().await;
    let sol = webinar.enter("sol").await;
    webinar.by("host", "POST", "/recordings/start", json!({})).await;
    webinar.by("host", "POST", "/stream/start", json!({})).await;
    let is_asked = async |expected: bool| {
        let asks = |push: &Value| push["consent_needed"] == true;
        sol.until_latest("recordings", |push| push["recordings"][0].is_object() && asks(push) == expected).await;
        sol.until_latest("stream", |push| push["stream"].is_object() && asks(push) == expected).await;
    };
    is_asked(false).await;
    let stage = format!("/participants/{}/stage", sol.id);
    webinar.by("host", "PUT", &format!("{stage}-invitation"), Value::Null).await;
    webinar.settle(&[&sol.socket]).await;
    assert!(!sol.has_received(r#""consent_needed":true"#));

    webinar.with(&sol.token, "PUT", &stage, Value::Null).await;
    is_asked(true).await;
    webinar.with(&sol.token, "DELETE", &stage, Value::Null).await;
    is_asked(false).await;
}

#[tokio::test]
async fn a_breakout_room_shows_only_roommates() {
    let webinar = Webinar::new().await;
    let (amy, bob, cyd) = (webinar.enter("amy").await, webinar.enter("bob").await, webinar.enter("cyd").await);
    let dan = webinar.enter("dan").await;
    let rooms = webinar.by("host", "POST", "/breakout-rooms", json!({"count": 2})).await["rooms"].take();
    for (people, room) in [(json!([amy.id, bob.id]), &rooms[0]), (json!([cyd.id]), &rooms[1])] {
        let assignment = json!({"participant_ids": people, "room_id": room["id"]});
        webinar.by("host", "POST", "/breakout-rooms/assign", assignment).await;
    }
    webinar.by("host", "PATCH", "/breakout-rooms", json!({"open": true})).await;
    amy.sees([&webinar.host.id, &amy.id, &bob.id]).await;
    webinar.settle(&[&amy.socket, &dan.socket]).await;
    for (reader, hidden) in [(&amy, [&cyd.id, &dan.id]), (&dan, [&amy.id, &cyd.id])] {
        for path in ["/breakout-rooms", "/participants"] {
            let listed = webinar.with(&reader.token, "GET", path, Value::Null).await.to_string();
            assert!(hidden.iter().all(|id| !listed.contains(*id) && !reader.has_received(id)), "{listed}");
        }
    }
    webinar.by("host", "DELETE", "/breakout-rooms", Value::Null).await;
    amy.sees([&webinar.host.id, &amy.id]).await;
}

#[tokio::test]
async fn simultaneous_votes_share_log_entries_and_count_once() {
    let webinar = Webinar::new().await;
    let crowd = webinar.fill(120).await;
    let poll = webinar.by("host", "POST", "/polls", json!({"question": "Which?", "options": ["a", "b", "c"]})).await;
    let (poll, revision) =
        (format!("/polls/{}", text(&poll["id"])), || webinar.server.world.directory.read_local().revision());
    let (before, path) = (revision(), format!("/api/meeting/{}{poll}/vote", webinar.id));
    // Each vote has a task of its own, as on a node.
    let mut votes = JoinSet::new();
    for ((_, token), number) in crowd.iter().zip(0..) {
        let body = json!({"choices": [number % 3]}).to_string();
        votes.spawn(webinar.server.world.router.clone().oneshot(request("PUT", &path, Some(token), Some(body))));
    }
    assert!(votes.join_all().await.into_iter().all(|response| response.unwrap().status().is_success()));
    // This directory commits instantly, so its batches are far smaller than a cluster's.
    assert!(revision() - before < 120, "{} entries", revision() - before);
    let results = webinar.by("host", "GET", &poll, Value::Null).await["results"].take();
    assert_eq!((&results["voters"], &results["votes"]), (&json!(120), &json!([40, 40, 40])));
}
