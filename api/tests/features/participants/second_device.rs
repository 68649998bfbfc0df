//! A user's second device: who can add one, and how it follows their own participant.

use std::sync::Arc;

use plenary_directory::directory::Directory as _;
use plenary_directory::model::versions::FORMAT;
use plenary_directory::model::{Node, NodeId};
use plenary_directory::state::{Command, State};
use serde_json::{Value, json};

use crate::support::campus::{RIGHTS, as_admin, succeed, text};
use crate::support::socket::{Client, LiveServer};
use crate::support::{Answer, World};

/// A live meeting, to which nobody is invited.
struct Scene {
    server: LiveServer,
    meeting: String,
}

impl Scene {
    async fn new(settings: Value) -> Self {
        Self::on(World::new(), settings).await
    }

    async fn on(world: World, mut settings: Value) -> Self {
        let server = LiveServer::with(world).await;
        (settings["meeting_name"], settings["guests_allowed"]) = (json!("Class"), json!(true));
        let meeting = server.world.meeting(&server.world.token("host"), &settings).await;
        let scene = Self { server, meeting };
        scene.by("host", "POST", "/start", json!({})).await;
        scene
    }

    async fn by(&self, user: &str, method: &str, path: &str, body: Value) -> Value {
        let world = &self.server.world;
        succeed(world, method, &format!("meeting/{}{path}", self.meeting), Some(&world.token(user)), body).await
    }

    async fn add_device(&self, token: Option<&str>) -> Answer {
        let body = json!({"second_device": true, "participant_name": "Phone"});
        self.server.world.ask("POST", &format!("/api/meeting/{}/join", self.meeting), token, Some(&body)).await
    }

    /// Joins as Bob with these fields, and connects. Returns the client, and the data of the join.
    async fn enter(&self, fields: Value) -> (Client, Value) {
        let (entry, mut client) = (self.by("bob", "POST", "/join", fields).await, self.server.connect().await);
        let join = json!({"type": "join", "token": entry["access_token"], "meeting": self.meeting, "e2ee": true});
        let joined = client.ask(join).await;
        assert_eq!(joined["type"], "joined", "{joined}");
        (client, entry)
    }

    async fn enter_too(&self) -> (Client, Value) {
        self.enter(json!({"second_device": true})).await
    }

    /// `is_connected` and `may_add_device` of Bob's preview.
    async fn preview(&self) -> [bool; 2] {
        let preview = self.by("bob", "GET", "/preview", Value::Null).await;
        ["is_connected", "may_add_device"].map(|field| preview["participant"][field] == true)
    }

    fn connected(&self) -> Vec<String> {
        let state = self.server.world.directory.read_local();
        state.connected(self.meeting.parse().unwrap()).map(|one| one.id.to_string()).collect()
    }
}

#[tokio::test]
async fn both_devices_stay_and_a_third_replaces_the_second() {
    let scene = Scene::new(json!({})).await;
    assert_eq!(scene.preview().await, [false, false]);
    let (mut laptop, first) = scene.enter(json!({"participant_name": "Bob"})).await;
    assert_eq!(scene.preview().await, [true, true]);

    let (mut phone, second) = scene.enter_too().await;
    assert_eq!(second["rejoin_token"], Value::Null, "it would lead to the first device");
    let ids = [&first, &second].map(|entry| text(&entry["participant_id"]));
    assert_eq!(scene.connected(), ids);
    let listed = scene.by("host", "GET", &format!("/participants/{}/attributes", ids[1]), Value::Null).await;
    assert_eq!(listed["attributes"]["plenary.first_device"], ids[0]);

    let (_tablet, third) = scene.enter_too().await;
    assert_eq!(third["participant_id"], second["participant_id"]);
    assert_eq!(phone.push("closed").await["code"], "session_replaced");
    assert_eq!((scene.connected(), &laptop.ask(json!({"type": "ping"})).await["type"]), (ids.into(), &json!("ok")));
}

#[tokio::test]
async fn only_a_user_who_is_in_the_call_can_add_a_device() {
    let scene = Scene::new(json!({})).await;
    let bob = scene.server.world.token("bob");
    assert_eq!(scene.add_device(None).await.paths(), ["second_device"]);
    assert_eq!(scene.add_device(Some(&bob)).await.status, 409);
    let _laptop = scene.enter(json!({})).await;
    scene.by("bob", "POST", "/leave", json!({})).await;
    assert_eq!(scene.add_device(Some(&bob)).await.status, 409);
}

#[tokio::test]
async fn a_webinars_attendee_has_no_second_device() {
    let scene = Scene::new(json!({"attendee_permissions": {"see_attendees": false}})).await;
    let _laptop = scene.enter(json!({})).await;
    assert_eq!(scene.preview().await, [true, false]);
    assert!(scene.add_device(Some(&scene.server.world.token("bob"))).await.status.is_client_error());
}

#[tokio::test]
async fn a_second_device_needs_cluster_version_5() {
    let world = World::new();
    // A cluster version never falls, so begin with an empty state.
    world.directory.restore(Arc::new(State::default()));
    let version = Node::version_of(env!("CARGO_PKG_VERSION"), FORMAT);
    *world.media.node.lock() = (NodeId::new(1), world.register_node(NodeId::new(1), "127.0.0.1:4500", version).await);
    world.directory.propose(None, Command::SetClusterVersion { version: 4 }).await.unwrap();
    let scene = Scene::on(world, json!({})).await;
    let _laptop = scene.enter(json!({})).await;
    assert_eq!(scene.preview().await, [true, false]);
    assert_eq!(scene.add_device(Some(&scene.server.world.token("bob"))).await.paths(), ["second_device"]);
}

#[tokio::test]
async fn a_second_device_passes_password_encryption_and_a_policy_without_guests() {
    let scene = Scene::new(json!({"meeting_password": "correct horse", "e2ee": true})).await;
    let _laptop = scene.enter(json!({"meeting_password": "correct horse"})).await;
    let rights: Vec<&str> = RIGHTS.into_iter().filter(|right| *right != "admit_guests").collect();
    as_admin(&scene.server.world, "PUT", "policy", json!({"roles": [], "other_roles": rights})).await;
    // The second join reuses the record, with another command.
    let _devices = [scene.enter_too().await, scene.enter_too().await];
    assert_eq!(scene.connected().len(), 2);
}

#[tokio::test]
async fn blocking_either_device_ends_both() {
    for named in 0..2 {
        let scene = Scene::new(json!({})).await;
        let devices = [scene.enter(json!({})).await, scene.enter_too().await];
        let removal = json!({"participant_ids": [devices[named].1["participant_id"]], "block": true});
        scene.by("host", "DELETE", "/participants", removal).await;
        for (mut client, entry) in devices {
            client.push("closed").await;
            let (path, token) = (format!("/api/meeting/{}/chat", scene.meeting), entry["access_token"].as_str());
            assert!(scene.server.world.ask("GET", &path, token, None).await.status.is_client_error());
        }
        assert_eq!(scene.connected(), [""; 0]);
        assert!(scene.add_device(Some(&scene.server.world.token("bob"))).await.status.is_client_error());
    }
}
