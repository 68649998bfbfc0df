//! A live meeting on a clock that the test moves. `host` has created it, and `sam` is invited.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use plenary_api::features::meetings::deserted::Desertions;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use plenary_directory::local::Local;
use plenary_directory::model::{Participant, Timestamp};
use plenary_directory::state::DueCommands;
use serde_json::{Value, json};

use super::campus::text;
use super::socket::{Client, LiveServer};
use super::{Answer, World, offer};

pub(crate) struct Lesson {
    pub(crate) server: LiveServer,
    pub(crate) id: String,
    millis: Arc<AtomicI64>,
    desertions: Desertions,
}

impl Lesson {
    pub(crate) async fn new(settings: Value) -> Self {
        let lesson = Self::scheduled(World::new(), settings).await;
        lesson.host("POST", "/start", json!({})).await;
        lesson
    }

    /// A lesson that has not started.
    pub(crate) async fn scheduled(mut world: World, mut settings: Value) -> Self {
        let millis = Arc::new(AtomicI64::new(Clock::system().now().millis()));
        let time = Arc::clone(&millis);
        // No two events share a millisecond.
        world.services.clock = Clock::from_fn(move || Timestamp::from_millis(time.fetch_add(1, Ordering::Relaxed)));
        world.directory = Arc::new(Local::single(world.services.clock.clone(), 1));
        world.services.directory = Arc::clone(&world.directory) as _;
        let server = LiveServer::with(world).await;
        settings["meeting_name"] = "Lesson".into();
        settings["guests_allowed"] = true.into();
        settings["participants"] = json!(["sam@example.org"]);
        let id = server.world.meeting(&server.world.token("host"), &settings).await;
        Self { server, id, millis, desertions: Desertions::default() }
    }

    /// An empty `user` is an anonymous guest, and `parent` has a token with the type `guest`.
    pub(crate) async fn ask(&self, user: &str, method: &str, path: &str, body: Value) -> Answer {
        let world = &self.server.world;
        let token =
            (!user.is_empty()).then(|| world.token_with(user, "campus_123", (user == "parent").then_some("guest")));
        world.ask(method, &format!("/api/meeting/{}{path}", self.id), token.as_deref(), Some(&body)).await
    }

    pub(crate) async fn succeed(&self, user: &str, method: &str, path: &str, body: Value) -> Value {
        let answer = self.ask(user, method, path, body).await;
        assert!(answer.status.is_success(), "{user}: {method} {path}: {}", answer.text);
        answer.json()["data"].take()
    }

    pub(crate) async fn host(&self, method: &str, path: &str, body: Value) -> Value {
        self.succeed("host", method, path, body).await
    }

    pub(crate) async fn join(&self, user: &str) -> Value {
        self.succeed(user, "POST", "/join", json!({"participant_name": "Someone"})).await
    }

    /// Joins, is admitted if necessary, and connects. Returns the participant id.
    pub(crate) async fn enter(&self, user: &str) -> String {
        let joined = self.join(user).await;
        let id = text(&joined["participant_id"]);
        if joined["status"] == "waiting" {
            self.server.world.wait_for_host(&self.id, &id).await;
            self.host("POST", "/waiting-room/admit", json!({"participant_ids": [id]})).await;
        }
        self.server.world.connect(&self.id, &id).await;
        id
    }

    pub(crate) async fn leave(&self, user: &str) {
        self.succeed(user, "POST", "/leave", json!({})).await;
    }

    /// Sends `join` with the token from the response to a join.
    pub(crate) async fn signal(&self, joined: &Value) -> (Client, Value) {
        let mut client = self.server.connect().await;
        let request = json!({"type": "join", "token": joined["access_token"], "meeting": self.id, "rejoins": true});
        let reply = client.ask(request).await;
        (client, reply)
    }

    /// The participant id of a user's new WHIP or WHEP client; `None` if it is refused.
    pub(crate) async fn device(&self, protocol: &str, user: &str) -> Option<String> {
        let (world, path) = (&self.server.world, format!("/{protocol}/{}?name=Kim", self.id));
        let answer = world.ask_as("POST", &path, Some(&world.token(user)), "application/sdp", offer(&path)).await;
        assert!(matches!(answer.status.as_u16(), 201 | 403), "{}", answer.text);
        Some(answer.headers.get("location")?.to_str().unwrap().rsplit('/').nth(1).unwrap().to_owned())
    }

    pub(crate) fn record(&self, id: &str) -> Participant {
        let state = self.server.world.directory.read_local();
        state.participant(self.id.parse().unwrap(), id.parse().unwrap()).unwrap().clone()
    }

    pub(crate) async fn reads(&self, user: &str, message: &str) -> bool {
        self.ask(user, "GET", "/chat", Value::Null).await.text.contains(message)
    }

    /// Adds a deck whose pages have the texts "NAME 1" and so on. Returns its path.
    pub(crate) async fn add_deck(&self, mut new: Value, pages: u16) -> String {
        new["slides"] = true.into();
        let (world, name) = (&self.server.world, text(&new["name"]));
        let deck = format!("/whiteboards/{}", text(&self.host("POST", "/whiteboards", new).await["id"]));
        for page in 1..=pages {
            let (content, image) = (format!("{name} {page}"), format!("RIFF0000WEBPVP8 {name} {page}"));
            let field =
                |(name, value)| format!("--edge\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n");
            let form = [("small", &image), ("large", &image), ("text", &content)].map(field).concat() + "--edge--\r\n";
            let path = format!("/api/meeting/{}{deck}/slides/{page}?pages={pages}&width=1600&height=900", self.id);
            let added = world
                .ask_as("PUT", &path, Some(&world.token("host")), "multipart/form-data; boundary=edge", form)
                .await;
            assert!(added.status.is_success(), "{}", added.text);
        }
        deck
    }

    /// The texts of the pages that a user may read.
    pub(crate) async fn pages(&self, user: &str, deck: &str) -> Vec<String> {
        let listed = self.ask(user, "GET", &format!("{deck}/slides"), Value::Null).await.json();
        listed["data"]["slides"].as_array().into_iter().flatten().map(|page| text(&page["text"])).collect()
    }

    /// Lets time pass, and then does what the leader does.
    pub(crate) async fn wait(&mut self, minutes: i64) {
        self.millis.fetch_add(minutes * 60_000, Ordering::Relaxed);
        let (directory, now) = (&self.server.world.directory, self.server.world.services.clock.now());
        for command in DueCommands::default().groups(&directory.read_local(), now, Duration::MAX).concat() {
            directory.propose(None, command).await.unwrap();
        }
        for command in self.desertions.due(&directory.read_local(), now) {
            directory.propose(None, command).await.unwrap();
        }
    }
}
