//! The quality history over REST. `rights` checks who can read it.

mod live;

use axum::http::StatusCode;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{MediaTransport, NodeId, QualityPeriod, QualityProblem, Timestamp, Traffic};
use plenary_directory::state::{Command, QualityReport};
use serde_json::{Value, json};

use crate::support::World;

async fn get(world: &World, token: &str, path: &str) -> Value {
    let answer = world.ask("GET", path, Some(token), None).await;
    assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text);
    answer.json()
}

/// Lets a user join and connect, and returns their participant id.
async fn connect(world: &World, meeting: &str, user: &str) -> String {
    let (path, name) = (format!("/api/meeting/{meeting}/join"), json!({"participant_name": user}));
    let joined = world.ask("POST", &path, Some(&world.token(user)), Some(&name)).await.json();
    let id = joined["data"]["participant_id"].as_str().expect("an id").to_owned();
    world.connect(meeting, &id).await;
    id
}

/// Reports the next five seconds of a participant, with this uplink loss in percent.
async fn report(world: &World, meeting: &str, participant: &str, lost: u32) {
    let (from, node) = (world.directory.read_local().now(), NodeId::new(1));
    let traffic = Traffic { packets: 100, kilobits: 4_000, ..Traffic::default() };
    let period = QualityPeriod {
        from,
        to: Timestamp::from_millis(from.millis() + 5_000),
        node,
        worker: 0,
        transport: MediaTransport::Turn,
        uplink: Traffic { lost, ..traffic },
        downlink: traffic,
        round_trip_ms: Some(40),
        available_kbps: Some(2_500),
        load_percent: 10,
        problems: (lost > 0).then_some(QualityProblem::UplinkLoss).into_iter().collect(),
        relayed_audio: Traffic::default(),
        bad_links: Vec::new(),
    };
    let (meeting, participant) = (meeting.parse().expect("an id"), participant.parse().expect("an id"));
    let reports = [QualityReport { meeting, participant, periods: vec![period], was_shed: false }].into();
    world.directory.propose(None, Command::RecordQuality { node, reports }).await.expect("a report");
}

/// A live meeting in which the host has a lossy uplink and bob has none. Returns the ids of the meeting and of both.
async fn lossy_meeting(world: &World) -> [String; 3] {
    let (meeting, _) = world.live().await;
    let (host, bob) = (connect(world, &meeting, "host").await, connect(world, &meeting, "bob").await);
    report(world, &meeting, &host, 15).await;
    report(world, &meeting, &bob, 0).await;
    [meeting, host, bob]
}

#[tokio::test]
async fn the_list_has_a_conclusion_for_each_participant_in_the_requested_time_zone() {
    let world = World::new();
    let [meeting, host, bob] = lossy_meeting(&world).await;
    let (admin, path) =
        (world.token_with("root", "campus_123", Some("admin")), format!("/api/meeting/{meeting}/quality"));
    let first = get(&world, &admin, &format!("{path}?limit=1&timezone=Asia/Tokyo")).await;
    let (summary, cursor) = (&first["data"][0], first["next_cursor"].as_str().expect("a second page"));
    let conclusion = summary["conclusion"].as_str().expect("a text");
    assert!(conclusion.starts_with("15 % uplink loss from ") && conclusion.ends_with(" JST."), "{conclusion}");
    let fields = ["participant_id", "rating", "cause", "transport"].map(|name| summary[name].clone());
    assert_eq!(json!(fields), json!([host, "poor", "uplink", "turn"]));
    assert_eq!(summary["totals"]["uplink"]["kbps"], 800);

    let second = get(&world, &admin, &format!("{path}?cursor={cursor}")).await;
    let fields = ["participant_id", "rating", "cause"].map(|name| second["data"][0][name].clone());
    assert_eq!(json!(fields), json!([bob, "good", "sender"]));
    assert_eq!(get(&world, &admin, &format!("{path}?since=2999-01-01")).await["data"][0]["rating"], "unknown");
    assert_eq!(get(&world, &admin, &format!("{path}?until=2999-01-01")).await["data"][0]["rating"], "poor");
    let earlier = get(&world, &admin, &format!("{path}?since=2001-01-01&until=2001-01-02")).await;
    assert_eq!(earlier["data"], json!([]), "an earlier occurrence has neither today's problems nor today's people");
    assert_eq!(world.ask("GET", &format!("{path}?timezone=Mars"), Some(&admin), None).await.paths(), ["timezone"]);
}

#[tokio::test]
async fn only_hosts_learn_which_sender_was_at_fault() {
    let world = World::new();
    let [meeting, host, bob] = lossy_meeting(&world).await;
    let path = format!("/api/meeting/{meeting}/participants/{bob}/quality");
    assert_eq!(get(&world, &world.token("host"), &path).await["data"]["findings"][0]["sender_id"], host);
    let own = get(&world, &world.token("bob"), &path).await;
    let finding = &own["data"]["findings"][0];
    assert_eq!(json!([finding["cause"], finding["sender_id"], finding["measurements"]]), json!(["sender", null, null]));
    assert!(own["data"]["conclusion"].as_str().expect("a text").contains("The media of another participant"), "{own}");
}

#[tokio::test]
async fn an_archived_history_is_readable_and_exported_until_the_person_is_erased() {
    let world = World::new();
    let [meeting, _, bob] = lossy_meeting(&world).await;
    let (as_host, as_bob) = (world.token("host"), world.token("bob"));
    world.ask("POST", &format!("/api/meeting/{meeting}/end"), Some(&as_host), None).await;
    assert_eq!(world.archive().await, 1);
    let path = format!("/api/meeting/{meeting}/participants/{bob}/quality");
    let periods = get(&world, &as_host, &path).await["data"]["periods"].take();
    assert_eq!(periods[0]["round_trip_ms"], 40);
    let exported = get(&world, &as_bob, "/api/me/export").await;
    assert_eq!(exported["data"]["quality"], json!([{"meeting_id": meeting, "periods": periods, "moves": []}]));

    assert_eq!(world.ask("DELETE", "/api/me", Some(&as_bob), None).await.status, StatusCode::OK);
    assert_eq!(world.ask("GET", &path, Some(&as_host), None).await.status, StatusCode::NOT_FOUND);
}
