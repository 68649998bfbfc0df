//! Tests which occurrences of a meeting acting hosts and unadmitted people can access.

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::scene::{Scene, pass_a_moment};
use crate::support::World;

/// Ends an occurrence and starts the next one, which these people attend.
async fn next_occurrence<const N: usize>(world: &World, scene: &mut Scene, people: [&'static str; N]) {
    pass_a_moment(world).await;
    scene.ask(world, "host", "POST", "end", json!({})).await;
    pass_a_moment(world).await;
    scene.ask(world, "host", "POST", "start", json!({})).await;
    for who in people {
        scene.join(world, who).await;
    }
}

/// The paths of a message, a file, a whiteboard, a question and a poll.
async fn contribute(world: &World, scene: &Scene) -> Vec<String> {
    let mut paths = vec![format!("files/{}", scene.share_file(world).await)];
    for (who, what, body) in [
        ("attendee", "chat", json!({"message": "hello"})),
        ("attendee", "whiteboards", json!({})),
        ("attendee", "questions", json!({"text": "Why?"})),
        ("host", "polls", json!({"question": "Which?", "options": ["a", "b"]})),
    ] {
        paths.push(format!("{what}/{}", scene.create(world, who, what, body).await));
    }
    paths
}

#[tokio::test]
async fn a_stand_in_sees_the_targets_of_a_stream_but_not_the_watch_link() {
    let world = World::new();
    let mut scene = Scene::new(&world).await;
    next_occurrence(&world, &mut scene, ["stand_in", "host"]).await;
    let targets = json!({"targets": [{"url": "rtmp://live.example/app/key"}]});
    assert!(scene.ask(&world, "host", "POST", "stream/start", targets).await["link"].is_object());
    scene.leave(&world, ["host"]).await;
    let seen = scene.ask(&world, "stand_in", "GET", "stream", Value::Null).await;
    assert_eq!(json!([seen["stream"]["targets"][0]["id"], seen["link"]]), json!([1, null]));
}

#[tokio::test]
async fn stand_ins_moderate_the_live_occurrence_only() {
    for is_promoted in [false, true] {
        let world = World::new();
        let mut scene = Scene::new(&world).await;
        scene.leave(&world, ["stand_in"]).await;
        pass_a_moment(&world).await;
        let (earlier, recording) = (contribute(&world, &scene).await, scene.record(&world).await);
        scene.ask(&world, "host", "POST", "captions", json!({"captions": ["For the staff"]})).await;
        let room = scene.open_breakout_room(&world, "attendee").await;
        next_occurrence(&world, &mut scene, ["stand_in", "host", "attendee"]).await;
        let live = contribute(&world, &scene).await;
        scene.leave(&world, ["host"]).await;
        if is_promoted {
            scene.promote_stand_in(&world);
        }

        let token = world.token("stand_in");
        let status = async |method, path: &str, body| scene.send(&world, &token, method, path, body).await.status;
        for (list, length) in [("recordings", 0), ("captions", 0), ("polls", 1), ("questions", 1)] {
            let found = scene.ask(&world, "stand_in", "GET", list, Value::Null).await;
            assert_eq!(found[list].as_array().map(Vec::len), Some(length), "{list}");
        }
        let poll = scene.ask(&world, "stand_in", "GET", live.last().unwrap(), Value::Null).await;
        assert!(poll["results"].is_object() && poll["votes"].is_null(), "sums, but no names: {poll}");
        let stopped = scene.ask(&world, "stand_in", "POST", "recordings/stop", json!({"recording_id": recording}));
        assert_eq!(stopped.await["recordings"], json!([]));
        let recording = format!("recordings/{recording}");
        assert_eq!(status("GET", &recording, Value::Null).await, StatusCode::NOT_FOUND);
        assert_eq!(status("GET", &format!("chat?room={room}"), Value::Null).await, StatusCode::FORBIDDEN);
        for path in earlier.iter().chain([&recording]) {
            assert_eq!(status("DELETE", path, Value::Null).await, StatusCode::FORBIDDEN, "{path}");
        }
        for path in &live {
            assert_eq!(status("DELETE", path, Value::Null).await, StatusCode::OK, "{path}");
        }
        let demotion = format!("participants/{}/role", scene.participant("co_host"));
        for (method, path, body) in [
            ("PATCH", "", json!({"participants": ["friend"]})),
            ("PATCH", "", json!({"waiting_room_enabled": false})),
            ("PATCH", "", json!({"recording_config": {"retention_days": 1}})),
            ("PATCH", &demotion, json!({"new_role": "attendee"})),
            ("POST", "participants", json!({"participants": [{"user_id": "friend", "role": "co_host"}]})),
            ("DELETE", "participants", json!({"participant_ids": ["co_host"]})),
            ("DELETE", "participants", json!({"participant_ids": ["presenter"]})),
            ("DELETE", "participants", json!({"participant_ids": ["viewer"]})),
            ("DELETE", &format!("blocked/{}", scene.participant("blocked")), Value::Null),
        ] {
            assert_eq!(status(method, path, body.clone()).await, StatusCode::FORBIDDEN, "{method} {path} {body}");
        }
        if is_promoted {
            for (who, role) in [("attendee", "co_host"), ("stand_in", "host")] {
                let path = format!("participants/{}/role", scene.participant(who));
                scene.ask(&world, "stand_in", "PATCH", &path, json!({"new_role": role})).await;
                assert_eq!(scene.send(&world, &world.token(who), "DELETE", &recording, Value::Null).await.status, 403);
            }
            scene.ask(&world, "attendee", "POST", "pause", json!({})).await;
        }
        scene.ask(&world, if is_promoted { "stand_in" } else { "host" }, "POST", "end", json!({})).await;
        assert_eq!(status("POST", "start", json!({})).await, StatusCode::FORBIDDEN);
    }
}

#[tokio::test]
async fn invited_people_read_nothing_of_an_occurrence_before_a_host_approves_them() {
    let world = World::new();
    let mut scene = Scene::new(&world).await;
    let recording = format!("recordings/{}", scene.record(&world).await);
    scene.ask(&world, "host", "PATCH", "", json!({"require_host_approval": true})).await;
    next_occurrence(&world, &mut scene, ["host"]).await;
    let (user, earlier) = (world.token("attendee"), scene.room_token("attendee").to_owned());
    let read = async |scene: &Scene, token: &str| scene.send(&world, token, "GET", "chat", Value::Null).await.code();
    for token in [&user, &earlier, &world.token("viewer")] {
        assert_eq!(read(&scene, token).await, "ADMISSION_REQUIRED", "they have not even asked");
    }
    scene.ask(&world, "attendee", "GET", &recording, Value::Null).await;
    scene.join(&world, "attendee").await;
    assert_eq!(read(&scene, &user).await, "ADMISSION_REQUIRED");
    scene.leave(&world, ["attendee"]).await;
    assert_eq!(read(&scene, &user).await, "ADMISSION_REQUIRED", "leaving the waiting room is no way in");
    scene.join(&world, "attendee").await;
    scene.ask(&world, "host", "POST", "waiting-room/admit-all", json!({})).await;
    assert_eq!(read(&scene, &user).await, "", "they need not connect");
}

#[tokio::test]
async fn having_joined_one_occurrence_does_not_open_the_next() {
    let world = World::new();
    let mut scene = Scene::new(&world).await;
    scene.ask(&world, "host", "PATCH", "", json!({"waiting_room_enabled": false})).await;
    scene.join(&world, "uninvited").await;
    scene.ask(&world, "host", "POST", "captions", json!({"captions": ["Heard"]})).await;
    let recording = format!("recordings/{}", scene.record(&world).await);
    next_occurrence(&world, &mut scene, ["host"]).await;
    scene.ask(&world, "host", "POST", "captions", json!({"captions": ["Missed"]})).await;
    for token in [&world.token("uninvited"), scene.room_token("uninvited"), scene.room_token("attendee")] {
        let read = async |path: &str| scene.send(&world, token, "GET", path, Value::Null).await;
        assert_eq!(read("chat").await.code(), "ACCESS_DENIED");
        assert_eq!(read(&recording).await.status, StatusCode::OK);
        let captions = read("captions").await.text;
        assert!(captions.contains("Heard") && !captions.contains("Missed"), "{captions}");
    }
    scene.ask(&world, "attendee", "GET", "chat", Value::Null).await;
    scene.join(&world, "uninvited").await;
    scene.ask(&world, "uninvited", "GET", "chat", Value::Null).await;
}
