//! Breakout rooms: the REST API and the notifications.

use axum::http::StatusCode;
use serde_json::{Value, json};

use crate::support::Answer;
use crate::support::socket::{Client, LiveServer};

/// The notifications that reach only the sender's room.
const NEWS: [&str; 3] = ["message", "typing", "reactions"];

/// A meeting that allows breakout rooms.
struct Scene {
    open: LiveServer,
    meeting: String,
}

impl Scene {
    async fn new() -> Self {
        let open = LiveServer::new().await;
        let new = json!({
            "meeting_name": "Workshop",
            "meeting_type": "instant",
            "guests_allowed": true,
            "features": {"breakout_rooms_enabled": true},
        });
        let meeting = open.world.meeting(&open.world.token("host"), &new).await;
        Self { open, meeting }
    }

    /// Returns the client and the participant id of a user.
    async fn join(&self, user: &str) -> (Client, String) {
        let (client, joined) = self.open.joined(&self.meeting, user).await;
        (client, joined["participant"].as_str().expect("an id").to_owned())
    }

    async fn ask(&self, user: &str, method: &str, path: &str, body: Value) -> Answer {
        let path = format!("/api/meeting/{}/{path}", self.meeting);
        let path = path.trim_end_matches('/');
        let body = Some(body).filter(|body| !body.is_null());
        self.open.world.ask(method, path, Some(&self.open.world.token(user)), body.as_ref()).await
    }

    /// Sends a request that has to succeed, and returns its data.
    async fn get(&self, user: &str, method: &str, path: &str, body: Value) -> Value {
        let answer = self.ask(user, method, path, body).await;
        assert!(answer.status.is_success(), "{method} {path}: {}", answer.text);
        answer.json()["data"].clone()
    }

    async fn create(&self, names: &[&str]) -> Vec<String> {
        let made = self.get("host", "POST", "breakout-rooms", json!({"rooms": names})).await;
        let rooms = made["rooms"].as_array().expect("rooms");
        rooms.iter().map(|room| room["id"].as_str().expect("an id").to_owned()).collect()
    }

    async fn assign(&self, people: &[&str], room: &str) {
        let assignment = json!({"participant_ids": people, "room_id": room});
        self.get("host", "POST", "breakout-rooms/assign", assignment).await;
    }

    async fn set_up(&self, settings: Value) {
        self.get("host", "PATCH", "breakout-rooms", settings).await;
    }

    async fn texts(&self, user: &str, path: &str) -> Vec<String> {
        let chat = self.get(user, "GET", path, Value::Null).await;
        let messages = chat["messages"].as_array().expect("messages");
        assert_eq!(chat["total_messages"], messages.len(), "{path}");
        messages.iter().map(|message| message["message"].as_str().expect("a text").to_owned()).collect()
    }
}

/// Waits until the client learns that `who` is in `room`; `Null` means the main room.
async fn is_in(client: &mut Client, who: &str, room: Value) {
    let is_there = |change: &Value| change["member"]["id"] == who && change["member"]["breakout_room"] == room;
    let moved = |frame: &Value| frame["changes"].as_array().is_some_and(|changes| changes.iter().any(is_there));
    client.until("the new room", moved).await;
}

#[tokio::test]
async fn notifications_reach_only_the_same_room() {
    let scene = Scene::new().await;
    let (mut host, _) = scene.join("host").await;
    let ((mut ada, ada_id), (mut bob, bob_id), (mut cyd, cyd_id)) =
        (scene.join("ada").await, scene.join("bob").await, scene.join("cyd").await);
    scene.get("ada", "POST", "chat", json!({"message": "all"})).await;
    for client in [&mut host, &mut ada, &mut bob, &mut cyd] {
        assert_eq!(client.push("message").await["message"], "all");
    }
    let rooms = scene.create(&["Ideas", "Risks"]).await;
    scene.assign(&[&ada_id, &bob_id], &rooms[0]).await;
    scene.assign(&[&cyd_id], &rooms[1]).await;
    scene.set_up(json!({"open": true, "closes_in_seconds": 600})).await;
    for client in [&mut host, &mut ada, &mut bob, &mut cyd] {
        is_in(client, &cyd_id, json!(rooms[1])).await;
    }

    ada.ask(json!({"type": "typing"})).await;
    bob.push("typing").await;
    ada.ask(json!({"type": "react", "reaction": "👏"})).await;
    bob.push("reactions").await;
    scene.get("ada", "POST", "chat", json!({"message": "ideas"})).await;
    assert_eq!(bob.push("message").await["message"], "ideas");
    scene.get("host", "POST", "chat", json!({"message": "back soon", "to_all_rooms": true})).await;
    for client in [&mut host, &mut cyd] {
        let first = client.until("news", |frame| NEWS.iter().any(|kind| frame["type"] == *kind)).await;
        assert_eq!((&first["message"], &first["to_all_rooms"]), (&json!("back soon"), &json!(true)), "{first}");
    }

    let in_ideas = format!("chat?room={}", rooms[0]);
    assert_eq!(scene.texts("ada", "chat").await, ["ideas", "back soon"]);
    assert_eq!(scene.texts("ada", "chat?room=main").await, ["all", "back soon"]);
    assert_eq!(scene.texts("cyd", "chat").await, ["back soon"]);
    assert_eq!(scene.texts("host", "chat").await, ["all", "back soon"]);
    assert_eq!(scene.texts("host", &in_ideas).await, ["ideas", "back soon"]);
    assert_eq!(scene.ask("cyd", "GET", &in_ideas, Value::Null).await.status, StatusCode::FORBIDDEN);
    let call = json!({"message": "hello", "to_all_rooms": true});
    assert_eq!(scene.ask("cyd", "POST", "chat", call).await.status, StatusCode::FORBIDDEN);

    scene.set_up(json!({"open": false})).await;
    is_in(&mut ada, &ada_id, Value::Null).await;
    assert_eq!(scene.texts("ada", "chat").await, ["all", "back soon"]);
    assert_eq!(scene.texts("ada", &in_ideas).await, ["ideas", "back soon"]);
    let late = scene.ask("ada", "POST", "chat", json!({"message": "between us", "room": rooms[0]})).await;
    assert_eq!((late.status, late.code().as_str()), (StatusCode::CONFLICT, "ROOM_CHANGED"));
    scene.get("ada", "POST", "chat", json!({"message": "hello", "room": "main"})).await;
    assert_eq!(scene.texts("host", "chat").await, ["all", "back soon", "hello"]);
    let visits = scene.get("host", "GET", "breakout-rooms/export?format=json", Value::Null).await;
    let visits: Vec<(&Value, &Value)> = visits["visits"]
        .as_array()
        .expect("visits")
        .iter()
        .map(|one| (&one["participant_id"], &one["room_name"]))
        .collect();
    for visit in [(&json!(ada_id), &json!("Ideas")), (&json!(cyd_id), &json!("Risks"))] {
        assert!(visits.contains(&visit), "{visits:?}");
    }
}

#[tokio::test]
async fn people_go_where_the_hosts_let_them_and_can_ask_for_help() {
    let scene = Scene::new().await;
    let ((mut host, _), (mut ada, ada_id)) = (scene.join("host").await, scene.join("ada").await);
    let rooms = scene.create(&["Ideas", "Risks"]).await;
    scene.assign(&[&ada_id], &rooms[0]).await;
    let enter = async |user: &str, room: Value| {
        scene.ask(user, "POST", "breakout-rooms/enter", json!({"room_id": room})).await.status
    };
    assert_eq!(enter("ada", json!(rooms[0])).await, StatusCode::CONFLICT, "the rooms are closed");
    scene.set_up(json!({"open": true, "participants_may_return": false})).await;
    is_in(&mut ada, &ada_id, json!(rooms[0])).await;
    assert_eq!(enter("ada", json!(rooms[1])).await, StatusCode::FORBIDDEN);
    assert_eq!(enter("ada", Value::Null).await, StatusCode::FORBIDDEN);
    for (room, settings) in [(json!(rooms[1]), [true, false]), (Value::Null, [false, true])] {
        let refused = scene.ask("ada", "POST", "breakout-rooms/enter", json!({"room_id": room})).await.text;
        assert_eq!(["participants_choose", "participants_may_return"].map(|name| refused.contains(name)), settings);
    }

    let help = format!("participants/{ada_id}/help");
    scene.get("ada", "PUT", &help, Value::Null).await;
    let asks = |change: &Value| change["member"]["asked_for_help_at"].is_string();
    let asked = |frame: &Value| frame["changes"].as_array().is_some_and(|changes| changes.iter().any(asks));
    host.until("a request for help", asked).await;
    assert_eq!(enter("host", json!(rooms[0])).await, StatusCode::OK);
    let comes = |change: &Value| change["member"]["id"] == ada_id && change["member"]["asked_for_help_at"].is_null();
    ada.until("help", |frame| frame["changes"].as_array().is_some_and(|changes| changes.iter().any(comes))).await;

    scene.set_up(json!({"participants_choose": true, "participants_may_return": true})).await;
    assert_eq!(enter("ada", json!(rooms[1])).await, StatusCode::OK);
    is_in(&mut ada, &ada_id, json!(rooms[1])).await;
    assert_eq!(scene.ask("ada", "PUT", &help, Value::Null).await.status, StatusCode::OK);
    assert_eq!(enter("ada", Value::Null).await, StatusCode::OK);
    assert_eq!(scene.ask("ada", "PUT", &help, Value::Null).await.status, StatusCode::CONFLICT, "in the main room");
}

#[tokio::test]
async fn a_late_joiner_receives_the_rooms_and_is_placed_in_one() {
    let scene = Scene::new().await;
    let _host = scene.join("host").await;
    let rooms = scene.create(&["Ideas"]).await;
    scene.set_up(json!({"open": true, "closes_in_seconds": 600})).await;
    let (mut ada, joined) = scene.open.joined(&scene.meeting, "ada").await;
    let me = joined["roster"].as_array().expect("people").iter().find(|one| one["id"] == joined["participant"]);
    assert_eq!(me.expect("oneself")["breakout_room"], json!(rooms[0]));
    let known = ada.push("breakout_rooms").await;
    assert_eq!(known["rooms"], json!([{"id": rooms[0], "name": "Ideas"}]));
    assert_eq!((&known["open"], known["closes_at"].is_string()), (&json!(true), true));
}

#[tokio::test]
async fn refusals_say_what_to_do() {
    let scene = Scene::new().await;
    let refusal = async |method: &str, path: &str, body: Value| {
        let answer = scene.ask("host", method, path, body).await;
        (answer.status.as_u16(), answer.json()["message"].as_str().expect("a message").to_owned())
    };
    for (method, path, body, status, hint) in [
        ("POST", "breakout-rooms", json!({}), 400, "`count`"),
        ("POST", "breakout-rooms", json!({"count": 101}), 400, "from 1 to 100"),
        ("PATCH", "breakout-rooms", json!({"open": true}), 404, "breakout room"),
        ("POST", "breakout-rooms/enter", json!({}), 400, "`room_id`"),
    ] {
        let (actual, message) = refusal(method, path, body).await;
        assert!(actual == status && message.contains(hint), "{method} {path}: {actual} {message}");
    }
    let made = scene.get("host", "POST", "breakout-rooms", json!({"count": "2"})).await;
    assert_eq!([&made["rooms"][0]["name"], &made["rooms"][1]["name"]], ["Room 1", "Room 2"]);
    let first = format!("breakout-rooms/{}", made["rooms"][0]["id"].as_str().expect("an id"));
    scene.get("host", "DELETE", &first, Value::Null).await;
    let made = scene.get("host", "POST", "breakout-rooms", json!({"count": 1})).await;
    assert_eq!([&made["rooms"][0]["name"], &made["rooms"][1]["name"]], ["Room 2", "Room 3"], "names are unique");
    let (status, message) = refusal("PATCH", "breakout-rooms", json!({"open": true})).await;
    assert_eq!(status, 409, "{message}");
    scene.get("host", "PATCH", "", json!({"features": {"breakout_rooms_enabled": false}})).await;
    let (status, message) = refusal("POST", "breakout-rooms", json!({"count": 1})).await;
    assert!(status == 403 && message.contains("breakout_rooms_enabled"), "{status} {message}");
}
