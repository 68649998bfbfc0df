//! Which clients get bundled audio, and which may publish an alternative codec.

use plenary_api::ports::media::MediaCommand;
use plenary_api::settings::Settings;
use plenary_directory::model::Savings;
use serde_json::{Value, json};

use crate::support::World;
use crate::support::socket::{Client, LiveServer};

struct Lecture {
    server: LiveServer,
    id: String,
    e2ee: bool,
}

impl Lecture {
    async fn new(world: World, e2ee: bool) -> Self {
        let server = LiveServer::with(world).await;
        let new = json!({
            "meeting_name": "Optics",
            "meeting_type": "instant",
            "guests_allowed": true,
            "e2ee": e2ee,
            "attendee_permissions": {"unmute": false},
        });
        let id = server.world.meeting(&server.world.token("host"), &new).await;
        let lecture = Self { server, id, e2ee };
        lecture.host("POST", "/start", json!({})).await;
        lecture
    }

    async fn host(&self, method: &str, path: &str, body: Value) {
        let (world, path) = (&self.server.world, format!("/api/meeting/{}{path}", self.id));
        assert_eq!(world.ask(method, &path, Some(&world.token("host")), Some(&body)).await.code(), "");
    }

    /// Joins, and sends an offer that accepts all savings or none.
    async fn join(&self, user: &str, accepts: bool) -> (Client, Value) {
        let (token, mut client) = (self.server.world.room_token(&self.id, user).await, self.server.connect().await);
        let joined = client.ask(json!({"type": "join", "token": token, "meeting": self.id, "e2ee": self.e2ee})).await;
        assert_eq!(client.ask(offer(&["0"], accepts)).await["type"], "answer");
        (client, joined)
    }

    /// What the media plane was last told, once the client's earlier notifications have been handled.
    async fn savings(&self, client: &mut Client, joined: &Value) -> Savings {
        client.ask(json!({"type": "ping"})).await;
        let commands = self.server.world.media.commands.lock();
        let mut own = commands.iter().filter(|(session, _)| joined["session"] == session.to_string());
        let savings =
            |(_, command): &(_, MediaCommand)| if let MediaCommand::Savings(one) = command { Some(*one) } else { None };
        own.by_ref().filter_map(savings).next_back().unwrap_or_default()
    }
}

fn offer(screens: &[&str], accepts: bool) -> Value {
    let tracks: Vec<Value> = screens.iter().map(|mid| json!({"mid": mid, "source": "screen"})).collect();
    json!({"type": "offer", "sdp": "v=0", "tracks": tracks, "slots": [], "alternatives": accepts, "bundled_audio": accepts})
}

#[tokio::test]
async fn only_listeners_that_accept_it_get_bundled_audio() {
    let lecture = Lecture::new(World::new(), false).await;
    for (user, accepts, bundled_audio) in [("host", true, false), ("sam", false, false), ("kim", true, true)] {
        let (mut client, joined) = lecture.join(user, accepts).await;
        assert_eq!(
            lecture.savings(&mut client, &joined).await,
            Savings { alternatives: accepts, bundled_audio },
            "{user}"
        );
    }
}

#[tokio::test]
async fn bundling_ends_as_soon_as_a_listener_may_unmute() {
    let lecture = Lecture::new(World::new(), false).await;
    let (mut sam, joined) = lecture.join("sam", true).await;
    for unmute in [true, false] {
        lecture.host("PATCH", "", json!({"attendee_permissions": {"unmute": unmute}})).await;
        sam.until("the settings", |frame| {
            frame["type"] == "settings" && frame.to_string().contains("unmute") != unmute
        })
        .await;
        assert_eq!(lecture.savings(&mut sam, &joined).await.bundled_audio, !unmute);
    }
    lecture.host("POST", "/participants/ask-to-unmute", json!({"participant_ids": [joined["participant"]]})).await;
    sam.until("the floor", |frame| frame.to_string().contains(r#""may_unmute":true"#)).await;
    assert!(!lecture.savings(&mut sam, &joined).await.bundled_audio);
}

#[tokio::test]
async fn a_client_that_encrypts_has_no_savings_in_any_meeting() {
    let lecture = Lecture { e2ee: true, ..Lecture::new(World::new(), false).await };
    let (mut sam, joined) = lecture.join("sam", true).await;
    assert_ne!(joined["alternatives"], true);
    assert!(!lecture.savings(&mut sam, &joined).await.bundled_audio);
}

#[tokio::test]
async fn encryption_the_operator_and_older_nodes_rule_out_savings() {
    let turned_off = World::with(Settings { savings: Savings::default(), ..World::new().settings });
    let cases = [
        (World::new(), false, [true, true]),
        (World::new(), true, [false, false]),
        (turned_off, false, [false, false]),
        (World::at_cluster_version(5).await, false, [false, true]),
    ];
    for (world, e2ee, [alternatives, bundled_audio]) in cases {
        let lecture = Lecture::new(world, e2ee).await;
        let (mut sam, joined) = lecture.join("sam", true).await;
        assert_eq!(joined["alternatives"] == true, alternatives);
        let reply = sam.ask(offer(&["0", "1"], true)).await;
        assert_eq!(reply["type"], if alternatives { "answer" } else { "error" }, "{reply}");
        assert_eq!(lecture.savings(&mut sam, &joined).await.bundled_audio, bundled_audio);
    }
}
