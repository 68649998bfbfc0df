//! Rejoin tokens: returning as the same participant, other uses of the token, and its revocation.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use axum::http::StatusCode;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use plenary_directory::clock::Clock;
use serde_json::{Value, json};

use crate::support::recorder::Recorder;
use crate::support::{Answer, World};

/// A live meeting that admits guests.
struct Scene {
    world: World,
    meeting: String,
    /// The user token of the meeting's creator.
    host: String,
}

/// The result of a join.
#[derive(Debug)]
struct Joined {
    participant: String,
    room_token: String,
    rejoin_token: String,
    data: Value,
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("a string, not {value}")).to_owned()
}

fn data(answer: &Answer) -> Value {
    assert!(answer.status.is_success(), "{}", answer.text);
    answer.json()["data"].clone()
}

fn claims(token: &str) -> Value {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(token.split('.').nth(1).unwrap()).unwrap()).unwrap()
}

impl Scene {
    async fn new(fields: Value) -> Self {
        let world = World::new();
        let host = world.token("host");
        Self::of(world, host, fields).await
    }

    /// A meeting whose creator has no account.
    async fn of_a_guest() -> Self {
        let world = World::new();
        let guest = world.ask("POST", "/api/auth/guest", None, Some(&json!({"name": "Kim"}))).await;
        Self::of(world, text(&data(&guest)["token"]), json!({})).await
    }

    async fn of(world: World, host: String, fields: Value) -> Self {
        let mut new = json!({"meeting_name": "Standup", "guests_allowed": true});
        new.as_object_mut().unwrap().extend(fields.as_object().cloned().unwrap());
        let meeting = world.meeting(&host, &new).await;
        let scene = Self { world, meeting, host };
        scene.as_host("POST", "/start", json!({})).await;
        scene
    }

    async fn ask(&self, token: Option<&str>, method: &str, path: &str, body: Value) -> Answer {
        let body = (method != "GET").then_some(&body);
        self.world.ask(method, &format!("/api/meeting/{}{path}", self.meeting), token, body).await
    }

    async fn get(&self, token: &str, path: &str) -> Answer {
        self.ask(Some(token), "GET", path, Value::Null).await
    }

    async fn as_host(&self, method: &str, path: &str, body: Value) -> Value {
        data(&self.ask(Some(&self.host), method, path, body).await)
    }

    async fn join(&self, token: Option<&str>, body: Value) -> Joined {
        let data = data(&self.ask(token, "POST", "/join", body).await);
        let [participant, room_token, rejoin_token] =
            ["participant_id", "access_token", "rejoin_token"].map(|field| text(&data[field]));
        Joined { participant, room_token, rejoin_token, data }
    }

    /// Joins and connects, by way of the waiting room if there is one.
    async fn enter(&self, token: Option<&str>) -> Joined {
        let joined = self.join(token, json!({"participant_name": "Ada", "meeting_password": "sesame"})).await;
        if joined.data["status"] == "waiting" {
            self.world.wait_for_host(&self.meeting, &joined.participant).await;
            self.as_host("POST", "/waiting-room/admit-all", json!({})).await;
        }
        self.world.connect(&self.meeting, &joined.participant).await;
        joined
    }

    async fn rejoin(&self, who: &Joined) -> Joined {
        self.join(Some(&who.rejoin_token), json!({})).await
    }

    async fn leave(&self, who: &Joined) {
        data(&self.ask(Some(&who.room_token), "POST", "/leave", json!({})).await);
    }

    /// Makes a recording, and returns its path.
    async fn record(&self, speaker: &Joined) -> String {
        let consent = json!({"consent": true});
        data(&self.ask(Some(&speaker.room_token), "POST", "/recordings/consent", consent).await);
        let id = text(&self.as_host("POST", "/recordings/start", json!({})).await["id"]);
        Recorder::assigned(&self.world, &self.meeting, &id).await.finish(&speaker.participant).await;
        format!("/recordings/{id}")
    }

    async fn assert_blocked(&self, who: &Joined) {
        let token = who.rejoin_token.as_str();
        for body in [json!({}), json!({"participant_name": "Other"}), json!({"audience": true})] {
            assert_eq!(self.ask(Some(token), "POST", "/join", body).await.code(), "ACCESS_DENIED");
        }
        assert_eq!(self.get(token, "/recordings").await.code(), "INVALID_TOKEN");
        let preview = data(&self.get(token, "/preview").await);
        assert_eq!((&preview["is_blocked"], &preview["meeting_name"]), (&json!(true), &Value::Null));
        assert!(self.as_host("GET", "/blocked", Value::Null).await.to_string().contains(&who.participant));
    }

    async fn assert_ended(&self, who: &Joined) {
        let token = who.rejoin_token.as_str();
        assert_eq!(self.ask(Some(token), "POST", "/join", json!({})).await.code(), "INVALID_TOKEN");
        assert_eq!(self.get(token, "/recordings").await.code(), "INVALID_TOKEN");
        let preview = data(&self.get(token, "/preview").await);
        assert_eq!((&preview["is_known"], &preview["participant"]), (&json!(false), &Value::Null));
        assert_eq!(preview.get("is_blocked"), None);
    }
}

#[tokio::test]
async fn a_guest_comes_back_on_another_node_with_role_vote_messages_and_consent() {
    let scene = Scene::new(json!({})).await;
    scene.enter(Some(&scene.host)).await;
    let ada = scene.enter(None).await;
    scene.as_host("PATCH", &format!("/participants/{}/role", ada.participant), json!({"new_role": "co_host"})).await;
    scene.as_host("POST", "/chat", json!({"message": "for Ada", "to": ada.participant})).await;
    let poll = scene.as_host("POST", "/polls", json!({"question": "Day?", "options": ["Monday", "Friday"]})).await;
    let poll = format!("/polls/{}", text(&poll["id"]));
    data(&scene.ask(Some(&ada.room_token), "PUT", &format!("{poll}/vote"), json!({"choices": [0]})).await);
    data(&scene.ask(Some(&ada.room_token), "POST", "/recordings/consent", json!({"consent": false})).await);
    scene.leave(&ada).await;

    let scene = Scene { world: scene.world.second_node().await, ..scene };
    let participant = json!({"id": ada.participant, "name": "Ada", "consent": "declined"});
    let expected = json!({"has_ended": false, "signed_in": false, "is_known": true, "participant": participant});
    let mut preview = data(&scene.get(&ada.rejoin_token, "/preview").await);
    preview.as_object_mut().expect("an object").retain(|name, _| expected.get(name).is_some());
    assert_eq!(preview, expected);
    let back = scene.rejoin(&ada).await;
    assert_eq!((&back.participant, &back.data["role"]), (&ada.participant, &json!("co_host")));
    scene.world.connect(&scene.meeting, &back.participant).await;
    data(&scene.ask(Some(&back.room_token), "PUT", &format!("{poll}/vote"), json!({"choices": [1]})).await);
    assert_eq!(scene.as_host("GET", &poll, Value::Null).await["results"]["voters"], 1);
    assert!(scene.get(&back.room_token, "/chat").await.text.contains("for Ada"));

    let other = scene.enter(None).await;
    assert_ne!(other.participant, ada.participant, "the same name alone is somebody else");
    assert!(!scene.get(&other.room_token, "/chat").await.text.contains("for Ada"));
}

#[tokio::test]
async fn the_preview_says_when_a_join_would_ignore_a_new_name() {
    let scene = Scene::new(json!({})).await;
    scene.enter(Some(&scene.host)).await;
    let ada = scene.enter(None).await;
    scene.leave(&ada).await;
    scene.as_host("PATCH", "", json!({"attendee_permissions": {"rename": false}})).await;
    for (token, keeps_name) in [(&ada.rejoin_token, json!(true)), (&scene.host, Value::Null)] {
        assert_eq!(data(&scene.get(token, "/preview").await)["participant"]["keeps_name"], keeps_name);
    }
}

#[tokio::test]
async fn admission_holds_for_one_occurrence() {
    let scene = Scene::new(json!({
        "meeting_start_time": "2030-01-07T09:00:00Z",
        "meeting_end_time": "2030-01-07T10:00:00Z",
        "recurrence": {"rrule": "FREQ=WEEKLY", "timezone": "UTC"},
        "meeting_password": "sesame",
        "waiting_room_enabled": true,
    }))
    .await;
    let ada = scene.enter(None).await;
    scene.as_host("PATCH", "", json!({"locked": true})).await;
    scene.leave(&ada).await;
    assert_eq!(scene.rejoin(&ada).await.data["status"], "live", "past the password, the lock and the waiting room");
    scene.world.connect(&scene.meeting, &ada.participant).await;

    scene.as_host("POST", "/end", json!({})).await;
    let (clock, ended) = (Clock::system(), Clock::system().now());
    while clock.now() <= ended {
        tokio::task::yield_now().await;
    }
    scene.as_host("POST", "/start", json!({})).await;
    let token = Some(ada.rejoin_token.as_str());
    assert_eq!(scene.ask(token, "POST", "/join", json!({})).await.code(), "INVALID_MEETING_PASSWORD");
    let next = scene.join(token, json!({"meeting_password": "sesame"})).await;
    assert_eq!((&next.participant, &next.data["status"]), (&ada.participant, &json!("waiting")));
    scene.as_host("PATCH", "", json!({"guests_allowed": false})).await;
    assert_eq!(scene.ask(token, "POST", "/join", json!({})).await.code(), "AUTHENTICATION_REQUIRED");
}

#[tokio::test]
async fn a_host_without_an_account_gets_back_to_the_meeting_and_its_recordings() {
    let scene = Scene::of_a_guest().await;
    // Joining without ever connecting leaves no participant record.
    let kim = scene.join(Some(&scene.host), json!({})).await;
    scene.leave(&kim).await;
    let back = scene.enter(Some(&kim.rejoin_token)).await;
    assert_eq!(back.data["role"], "host");
    let ada = scene.enter(None).await;
    let recording = scene.record(&ada).await;
    data(&scene.ask(Some(&back.room_token), "POST", "/end", json!({})).await);

    assert_eq!(data(&scene.ask(None, "GET", "/preview", Value::Null).await)["has_ended"], true);
    for (who, can_change) in [(&ada, false), (&back, true)] {
        let read = data(&scene.get(&who.rejoin_token, &recording).await);
        assert_eq!((&read["can_change"], &read["access_token"]), (&json!(can_change), &Value::Null));
        let deleted = scene.ask(Some(&who.rejoin_token), "DELETE", &recording, json!({})).await;
        assert_eq!(deleted.status.is_success(), can_change, "{}", deleted.text);
    }
}

#[tokio::test]
async fn a_rejoin_token_only_allows_joining_its_meeting_and_seeing_recordings() {
    let world = World::new();
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let scene = Scene::of(world, admin, json!({})).await;
    let other = scene.world.meeting(&scene.host, &json!({"meeting_name": "Other", "guests_allowed": true})).await;
    for who in [scene.enter(Some(&scene.host)).await, scene.enter(None).await] {
        let (here, there) = (format!("/api/meeting/{}", scene.meeting), format!("/api/meeting/{other}"));
        for (method, path) in [
            ("GET", "/api/me".to_owned()),
            ("GET", "/api/accounts".to_owned()),
            ("GET", here.clone()),
            ("GET", format!("{here}/chat")),
            ("GET", format!("{here}/participants")),
            ("POST", format!("{there}/join")),
            ("GET", format!("{there}/recordings")),
        ] {
            let answer = scene.world.ask(method, &path, Some(&who.rejoin_token), None).await;
            assert_eq!(answer.status, StatusCode::UNAUTHORIZED, "{method} {path}");
        }
        assert_eq!(claims(&who.rejoin_token)["user"]["user_type"], Value::Null);
    }
    let key = scene.world.ask("POST", "/api/keys", Some(&scene.host), Some(&json!({"name": "Timetable"}))).await;
    for (token, audience) in [(Some(text(&data(&key)["key"])), false), (None, true)] {
        let body = json!({"participant_name": "Bot", "audience": audience});
        assert_eq!(data(&scene.ask(token.as_deref(), "POST", "/join", body).await)["rejoin_token"], Value::Null);
    }
}

#[tokio::test]
async fn using_it_does_not_extend_its_lifetime() {
    let scene = Scene::new(json!({})).await;
    let seconds = || Clock::system().now().millis() / 1000;
    let before = seconds();
    let (ada, bob) = (scene.enter(None).await, scene.enter(Some(&scene.world.token("bob"))).await);
    let issued = seconds();
    while seconds() == issued {
        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
    }
    for (who, days) in [(&ada, 30), (&bob, 1)] {
        let expiry = claims(&who.rejoin_token)["exp"].as_i64().unwrap();
        assert!((before..=issued).contains(&(expiry - days * 86_400)));
        assert_eq!(scene.rejoin(who).await.rejoin_token, who.rejoin_token);
    }
}

#[tokio::test]
async fn removal_ends_it_even_if_the_person_comes_back() {
    for block in [false, true] {
        let scene = Scene::new(json!({})).await;
        let bobs = scene.world.token("bob");
        let (ada, bob) = (scene.enter(None).await, scene.enter(Some(&bobs)).await);
        let removal = json!({"participant_ids": [ada.participant, bob.participant], "block": block});
        scene.as_host("DELETE", "/participants", removal).await;
        for who in [&ada, &bob].into_iter().filter(|_| block) {
            scene.assert_blocked(who).await;
            scene.as_host("DELETE", &format!("/blocked/{}", who.participant), json!({})).await;
        }
        scene.assert_ended(&ada).await;
        let back = scene.enter(Some(&bobs)).await;
        scene.assert_ended(&bob).await;
        assert_eq!(scene.rejoin(&back).await.participant, bob.participant);
    }
}

#[tokio::test]
async fn a_waiting_guest_can_be_blocked_but_one_who_is_only_denied_may_ask_again() {
    let scene = Scene::new(json!({"waiting_room_enabled": true})).await;
    let knock = async || {
        let guest = scene.join(None, json!({"participant_name": "Ada"})).await;
        scene.world.wait_for_host(&scene.meeting, &guest.participant).await;
        guest
    };
    let (denied, blocked) = (knock().await, knock().await);
    scene.as_host("POST", "/waiting-room/deny", json!({"participant_ids": [denied.participant]})).await;
    scene.as_host("DELETE", "/participants", json!({"participant_ids": [blocked.participant]})).await;
    scene.assert_ended(&denied).await;
    scene.assert_blocked(&blocked).await;
    assert_eq!(scene.as_host("GET", "/blocked", Value::Null).await["total_count"], 1);
}

#[tokio::test]
async fn erasure_ends_it() {
    let scene = Scene::of_a_guest().await;
    let bobs = scene.world.token_of("bob", "default");
    let (kim, bob) = (scene.enter(Some(&scene.host)).await, scene.enter(Some(&bobs)).await);
    scene.as_host("POST", "/end", json!({})).await;
    for (token, who) in [(&scene.host, &kim), (&bobs, &bob)] {
        data(&scene.get(&who.rejoin_token, "/recordings").await);
        data(&scene.world.ask("DELETE", "/api/me", Some(token), None).await);
        assert_eq!(scene.get(&who.rejoin_token, "/recordings").await.code(), "INVALID_TOKEN");
    }
}

#[tokio::test]
async fn a_new_password_and_the_removal_of_the_account_end_it() {
    let scene = Scene::new(json!({})).await;
    let (world, admin) = (&scene.world, scene.world.token_with("root", "campus_123", Some("admin")));
    let post =
        async |path: &str, token: Option<&str>, body: Value| data(&world.ask("POST", path, token, Some(&body)).await);
    let link = post("/api/auth/invitations", Some(&admin), json!({"email": "ada@example.org"})).await["link"].clone();
    let new = json!({"invitation": link, "name": "Ada", "password": "correct horse"});
    let account = post("/api/auth/accept", None, new).await;
    let token = text(&account["token"]);
    let first = scene.enter(Some(&token)).await;
    let change = json!({"old_password": "correct horse", "new_password": "battery staple"});
    let token = text(&post("/api/auth/password", Some(&token), change).await["token"]);
    scene.assert_ended(&first).await;

    let second = scene.join(Some(&token), json!({})).await;
    scene.as_host("POST", "/end", json!({})).await;
    data(&scene.get(&second.rejoin_token, "/recordings").await);
    data(&world.ask("DELETE", &format!("/api/accounts/{}", text(&account["user_id"])), Some(&admin), None).await);
    scene.assert_ended(&second).await;
}
