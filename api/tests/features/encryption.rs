//! End-to-end encrypted meetings: the setting, refusals, key messages, and admission after a removal.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use axum::http::StatusCode;
use serde_json::{Value, json};

use crate::support::Answer;
use crate::support::socket::{Client, LiveServer};

struct Scene {
    open: LiveServer,
    meeting: String,
}

impl Scene {
    /// An encrypted instant meeting that guests can join, with `more` settings.
    async fn new(more: Value) -> Self {
        let open = LiveServer::new().await;
        let mut new = json!({"meeting_name": "Board", "e2ee": true, "guests_allowed": true});
        new.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        let meeting = open.world.meeting(&open.world.token("host"), &new).await;
        Self { open, meeting }
    }

    async fn ask_with(&self, token: Option<&str>, method: &str, path: &str, body: Value) -> Answer {
        let path = format!("/api/meeting/{}/{path}", self.meeting);
        let body = Some(body).filter(|body| !body.is_null());
        self.open.world.ask(method, path.trim_end_matches('/'), token, body.as_ref()).await
    }

    async fn ask(&self, user: &str, method: &str, path: &str, body: Value) -> Answer {
        self.ask_with(Some(&self.open.world.token(user)), method, path, body).await
    }

    /// Sends a request of the host that has to succeed, and returns its data.
    async fn get(&self, method: &str, path: &str, body: Value) -> Value {
        data(&self.ask("host", method, path, body).await)
    }

    /// Sends `join` on a new connection, without waiting for the reply.
    async fn knock(&self, token: &Value, e2ee: bool) -> Client {
        let mut client = self.open.connect().await;
        client.send(json!({"type": "join", "token": token, "meeting": self.meeting, "e2ee": e2ee})).await;
        client
    }

    async fn token(&self, user: &str) -> Value {
        self.open.world.room_token(&self.meeting, user).await.into()
    }

    /// Returns an encrypting client and its participant id.
    async fn enter(&self, token: &Value) -> (Client, Value) {
        let mut client = self.knock(token, true).await;
        let joined = client.reply(1).await;
        assert_eq!(joined["meeting"]["e2ee"], true, "{joined}");
        (client, joined["participant"].clone())
    }

    async fn join(&self, user: &str) -> (Client, Value) {
        self.enter(&self.token(user).await).await
    }

    /// Joins through the REST API as a new guest, or with a rejoin token.
    async fn guest(&self, rejoin: Option<&Value>) -> Answer {
        self.ask_with(rejoin.and_then(Value::as_str), "POST", "join", json!({"participant_name": "Eve"})).await
    }
}

fn data(answer: &Answer) -> Value {
    assert!(answer.status.is_success(), "{}", answer.text);
    answer.json()["data"].clone()
}

async fn next_key(client: &mut Client) -> (Value, Value) {
    let push = client.push("e2ee").await;
    (push["from"].clone(), push["data"].clone())
}

#[tokio::test]
async fn the_setting_is_shown_everywhere_and_fixed_while_the_meeting_is_live() {
    let scene = Scene::new(json!({"e2ee": false, "meeting_start_time": "2099-01-01T10:00:00Z"})).await;
    assert_eq!(scene.get("PATCH", "", json!({"e2ee": true})).await["e2ee"], true);
    let preview = data(&scene.ask_with(None, "GET", "preview", Value::Null).await);
    assert_eq!([&preview["e2ee"], &preview["is_host"]], [true, false]);
    assert_eq!(scene.get("GET", "preview", Value::Null).await["is_host"], true);
    let calendar = scene.ask("host", "GET", "calendar", Value::Null).await.text.replace("\r\n ", "");
    assert!(calendar.contains("which the host sends separately"), "{calendar}");

    scene.get("POST", "start", Value::Null).await;
    assert_eq!(scene.ask("host", "PATCH", "", json!({"e2ee": false})).await.code(), "MEETING_LIVE");
    scene.get("PATCH", "", json!({"e2ee": true, "meeting_name": "Renamed"})).await;
    scene.get("POST", "end", Value::Null).await;
    assert_eq!(scene.open.world.archive().await, 1);
    assert_eq!(scene.get("GET", "", Value::Null).await["e2ee"], true);
}

#[tokio::test]
async fn features_that_need_clear_media_are_refused() {
    let scene = Scene::new(json!({})).await;
    let world = &scene.open.world;
    let auto_record = json!({"meeting_name": "M", "e2ee": true, "recording_config": {"auto_record": true}});
    let too_large = json!({"meeting_name": "M", "e2ee": true, "max_participants": 201});
    for (body, code) in [(auto_record, "E2EE_REQUIRED"), (too_large, "VALIDATION_FAILED")] {
        assert_eq!(world.ask("POST", "/api/meeting", Some(&world.token("host")), Some(&body)).await.code(), code);
        assert_eq!(scene.ask("host", "PATCH", "", body).await.code(), code);
    }
    scene.get("PATCH", "", json!({"max_participants": 200})).await;

    let (mut host, _) = scene.join("host").await;
    assert_eq!(host.push("settings").await["disabled"], json!(["recording"]));
    assert_eq!(scene.ask("host", "POST", "recordings/start", Value::Null).await.code(), "E2EE_REQUIRED");
    assert_eq!(scene.ask("host", "PUT", "captions/live", json!({"enabled": true})).await.code(), "E2EE_REQUIRED");
}

#[tokio::test]
async fn clients_that_do_not_encrypt_are_told_why_they_cannot_join() {
    let scene = Scene::new(json!({})).await;
    let world = &scene.open.world;
    let _host = scene.join("host").await;
    let room_token = scene.token("bob").await;
    let refused = scene.knock(&room_token, false).await.reply(1).await;
    assert_eq!(refused["code"], "E2EE_REQUIRED");
    assert!(refused["message"].as_str().unwrap().contains("current browser"), "{refused}");
    assert_eq!(scene.ask("bob", "POST", "join", json!({"audience": true})).await.code(), "E2EE_REQUIRED");

    for (path, direction) in [("whip", "sendonly"), ("whep", "recvonly")] {
        let offer = format!(
            "v=0\r\nm=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=mid:a\r\na={direction}\r\na=rtpmap:111 opus/48000/2\r\n"
        );
        for token in [&world.token("host"), room_token.as_str().unwrap()] {
            let path = format!("/{path}/{}", scene.meeting);
            let answer = world.ask_as("POST", &path, Some(token), "application/sdp", offer.clone()).await;
            assert_eq!(answer.status, StatusCode::FORBIDDEN, "{path}: {}", answer.text);
            assert!(answer.text.contains("end-to-end encrypted"), "{path}: {}", answer.text);
        }
    }

    let auth = json!({"token": world.token("cyd")});
    let mut socket_io = crate::socket_io::Client::connect(&scene.open, auth).await.unwrap();
    let refused = socket_io.emit("join-meeting", json!({"meeting": scene.meeting})).await;
    assert_eq!(refused["code"], "E2EE_REQUIRED", "{refused}");
}

#[tokio::test]
async fn a_client_that_waited_for_the_start_is_checked_again() {
    let scene = Scene::new(json!({"e2ee": false})).await;
    let mut clear = scene.knock(&scene.token("bob").await, false).await;
    let mut encrypting = scene.knock(&scene.token("cyd").await, true).await;
    clear.push("waiting").await;
    encrypting.push("waiting").await;
    scene.get("PATCH", "", json!({"e2ee": true})).await;
    scene.get("POST", "start", Value::Null).await;
    assert_eq!(clear.reply(1).await["code"], "E2EE_REQUIRED");
    assert_eq!(encrypting.reply(1).await["type"], "joined");
}

#[tokio::test]
async fn key_messages_reach_only_their_recipients_in_the_same_room() {
    let scene = Scene::new(json!({"features": {"breakout_rooms_enabled": true}})).await;
    let (mut ada, adas) = scene.join("host").await;
    let (mut bob, bobs) = scene.join("bob").await;
    let (mut cyd, cyds) = scene.join("cyd").await;
    let keys = |messages: Value| json!({"type": "e2ee", "messages": messages});
    let sent = keys(json!([{"to": bobs, "data": "for Bob"}, {"data": "for all"}]));
    assert_eq!(ada.ask(sent).await["type"], "ok");
    assert_eq!(next_key(&mut bob).await, (adas.clone(), json!("for Bob")));
    assert_eq!(next_key(&mut bob).await, (adas.clone(), json!("for all")));
    assert_eq!(next_key(&mut cyd).await, (adas.clone(), json!("for all")));

    scene.get("PATCH", "", json!({"waiting_room_enabled": true})).await;
    let guest = data(&scene.guest(None).await);
    let mut eve = scene.knock(&guest["access_token"], true).await;
    eve.push("waiting").await;
    let rooms = scene.get("POST", "breakout-rooms", json!({"rooms": ["A"]})).await;
    let room = &rooms["rooms"][0]["id"];
    scene.get("POST", "breakout-rooms/assign", json!({"participant_ids": [cyds], "room_id": room})).await;
    scene.get("PATCH", "breakout-rooms", json!({"open": true, "assign_latecomers": false})).await;
    let has_moved = |change: &Value| change["member"]["id"] == cyds && change["member"]["breakout_room"] == *room;
    cyd.until("the move", |frame| frame["changes"].as_array().is_some_and(|all| all.iter().any(has_moved))).await;
    cyd.ask(keys(json!([{"to": bobs, "data": "from the room"}, {"data": "from the room"}]))).await;
    let lost = json!([{"to": cyds, "data": "lost"}, {"to": guest["participant_id"], "data": "lost"}, {"data": "main"}]);
    ada.ask(keys(lost)).await;
    assert_eq!(next_key(&mut bob).await.1, "main");

    // Each client's next key message is the one that it is sent after it has come to the main room.
    scene.get("POST", "waiting-room/admit-all", Value::Null).await;
    assert_eq!(eve.reply(1).await["type"], "joined");
    ada.ask(keys(json!([{"data": "welcome"}]))).await;
    assert_eq!(next_key(&mut eve).await.1, "welcome");
    let ping = cyd.send(json!({"type": "ping"})).await;
    assert_eq!(cyd.until("a frame", |frame| frame["type"] == "e2ee" || frame["re"] == ping).await["type"], "ok");
}

#[tokio::test]
async fn key_messages_are_bounded() {
    let scene = Scene::new(json!({})).await;
    let (mut ada, adas) = scene.join("host").await;
    let message = json!({"to": adas, "data": "k".repeat(1024)});
    for (messages, path) in [
        (vec![message.clone(); 200], Value::Null),
        (vec![json!({"to": adas, "data": ""}); 201], json!("messages")),
        (vec![json!({"data": ""}); 9], json!("messages")),
        (vec![message, json!({"data": "k".repeat(1025)})], json!("messages.1.data")),
        (vec![json!({"to": "Bob", "data": ""})], json!("messages.0.to")),
    ] {
        assert_eq!(ada.ask(json!({"type": "e2ee", "messages": messages})).await["errors"][0]["path"], path);
    }
}

#[tokio::test]
async fn after_a_removal_everyone_who_is_not_in_the_meeting_needs_admission() {
    let scene = Scene::new(json!({"participants": ["bob"]})).await;
    let _host = scene.join("host").await;
    let [earlier, removed, staying, unused] =
        [scene.guest(None).await, scene.guest(None).await, scene.guest(None).await, scene.guest(None).await]
            .map(|answer| data(&answer));
    let leave = async |mut client: Client, id: Value| {
        client.ask(json!({"type": "leave"})).await;
        let (meeting, id) = (scene.meeting.parse().unwrap(), id.as_str().unwrap().parse().unwrap());
        scene.open.until(|state| state.participant(meeting, id).is_some_and(|one| one.session.is_none())).await;
    };
    let (client, id) = scene.enter(&earlier["access_token"]).await;
    leave(client, id).await;
    let (_eve, eves) = scene.enter(&removed["access_token"]).await;
    let (client, id) = scene.enter(&staying["access_token"]).await;
    // The directory compares times in milliseconds.
    let left_by = scene.open.world.services.clock.now();
    while scene.open.world.services.clock.now() == left_by {
        tokio::task::yield_now().await;
    }

    scene.get("DELETE", "participants", json!({"participant_ids": [eves], "block": false})).await;
    assert_eq!(scene.get("GET", "", Value::Null).await["waiting_room_enabled"], true);
    assert_eq!(data(&scene.guest(None).await)["status"], "waiting", "under another name");
    assert_eq!(scene.guest(Some(&removed["rejoin_token"])).await.code(), "INVALID_TOKEN");
    assert_eq!(data(&scene.ask("bob", "POST", "join", Value::Null).await)["status"], "waiting", "with an invitation");
    scene.knock(&unused["access_token"], true).await.push("waiting").await;
    assert_eq!(scene.knock(&earlier["access_token"], true).await.reply(1).await["code"], "PARTICIPANT_NOT_FOUND");
    assert_eq!(data(&scene.guest(Some(&earlier["rejoin_token"])).await)["status"], "waiting");

    leave(client, id).await;
    assert_eq!(data(&scene.guest(Some(&staying["rejoin_token"])).await)["status"], "live", "a reload");
}

#[tokio::test]
async fn the_chat_carries_the_ciphertext_of_the_longest_message() {
    let scene = Scene::new(json!({})).await;
    let _host = scene.join("host").await;
    let ciphertext = "aZ0-_+/=:.".repeat(2200);
    let sent = scene.get("POST", "chat", json!({"message": ciphertext})).await;
    assert_eq!(sent["message"], ciphertext);
    scene.get("PATCH", &format!("chat/{}", sent["id"].as_str().unwrap()), json!({"message": ciphertext})).await;
    let too_long = json!({"message": ciphertext + "a"});
    assert_eq!(scene.ask("host", "POST", "chat", too_long).await.paths(), ["message"]);
    let export = scene.ask("host", "GET", "chat/export", Value::Null).await;
    assert!(export.text.contains("This chat is end-to-end encrypted"), "{}", export.status);
}
