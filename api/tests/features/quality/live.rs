//! The pushes that say whose connection is weak.

use plenary_api::weak_connections::{REPORT_LIFETIME, WeakConnection};
use plenary_directory::directory::Directory as _;
use plenary_directory::model::NodeId;
use plenary_protocol::Weakness;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::support::socket::{Client, LiveServer};

const UPLINK: Weakness = Weakness { uplink: true, downlink: false, delay: false };

struct Scene {
    server: LiveServer,
    meeting: String,
}

impl Scene {
    async fn new() -> Self {
        let server = LiveServer::new().await;
        let new = json!({
            "meeting_name": "Workshop",
            "meeting_type": "instant",
            "guests_allowed": true,
            "features": {"breakout_rooms_enabled": true},
        });
        let meeting = server.world.meeting(&server.world.token("host"), &new).await;
        Self { server, meeting }
    }

    async fn join(&self, user: &str) -> (Client, String) {
        let (client, joined) = self.server.joined(&self.meeting, user).await;
        assert_eq!(joined["max_video_height"], 2_160);
        (client, joined["participant"].as_str().expect("an id").to_owned())
    }

    /// Lets a node report weak uplinks of these participants.
    fn report(&self, node: u64, participants: &[&str]) {
        let meeting = self.meeting.parse().expect("an id");
        let weak = |id: &&str| WeakConnection { meeting, participant: id.parse().expect("an id"), weakness: UPLINK };
        let report = participants.iter().map(weak).collect();
        self.server.world.services.weak_connections.report(NodeId::new(node), report, Instant::now());
        self.publish(Instant::now());
    }

    fn publish(&self, now: Instant) {
        let world = &self.server.world;
        world.services.weak_connections.publish(&world.directory.read_local(), now);
    }

    async fn ask(&self, method: &str, path: &str, body: Value) -> Value {
        let (world, path) = (&self.server.world, format!("/api/meeting/{}/{path}", self.meeting));
        let answer = world.ask(method, &path, Some(&world.token("host")), Some(&body)).await;
        assert!(answer.status.is_success(), "{path}: {}", answer.text);
        answer.json()["data"].clone()
    }
}

async fn is_told(client: &mut Client, participant: &str, uplink: bool) {
    let change = json!({"participant": participant, "uplink": uplink, "downlink": false, "delay": false});
    assert_eq!(client.push("connection_quality").await["changes"], json!([change]));
}

#[tokio::test]
async fn everyone_is_told_of_changes_and_newcomers_of_the_present_state() {
    let scene = Scene::new().await;
    let ((mut host, host_id), (mut ada, ada_id)) = (scene.join("host").await, scene.join("ada").await);
    // Node 2 does not serve the host, so its report is outdated.
    scene.report(2, &[&host_id]);
    scene.report(1, &[&ada_id]);
    let (mut bob, bob_id) = scene.join("bob").await;
    for client in [&mut host, &mut ada, &mut bob] {
        is_told(client, &ada_id, true).await;
    }
    scene.report(1, &[&ada_id]);
    scene.report(1, &[&ada_id, &bob_id]);
    is_told(&mut host, &bob_id, true).await;
    scene.report(1, &[&bob_id]);
    is_told(&mut host, &ada_id, false).await;
    scene.publish(Instant::now() + REPORT_LIFETIME);
    is_told(&mut host, &bob_id, false).await;
}

#[tokio::test]
async fn only_the_own_breakout_room_is_told() {
    let scene = Scene::new().await;
    let ((mut host, _), (_ada, ada_id)) = (scene.join("host").await, scene.join("ada").await);
    scene.report(1, &[&ada_id]);
    is_told(&mut host, &ada_id, true).await;
    let rooms = scene.ask("POST", "breakout-rooms", json!({"count": 1})).await;
    scene.ask("PATCH", "breakout-rooms", json!({"open": true})).await;
    scene.ask("POST", "breakout-rooms/enter", json!({"room_id": rooms["rooms"][0]["id"]})).await;
    is_told(&mut host, &ada_id, false).await;
}
