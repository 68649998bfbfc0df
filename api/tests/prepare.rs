//! Clients that connect their media before they join.

use plenary_api::balance::{Load, LoadReport};
use plenary_api::ports::media::{MediaCommand, SessionRequest};
use plenary_api::settings::{Limits, Settings};
use serde_json::{Value, json};

use crate::support::World;
use crate::support::socket::{Client, LiveServer};

fn offer() -> Value {
    json!({"type": "offer", "sdp": "v=0", "tracks": [], "slots": []})
}

fn prepare(meeting: &str) -> Value {
    json!({"type": "prepare", "meeting": meeting})
}

fn join(meeting: &str, token: &str) -> Value {
    json!({"type": "join", "token": token, "meeting": meeting})
}

async fn prepared(open: &LiveServer, meeting: &str) -> Client {
    let mut client = open.connect().await;
    assert_eq!(client.ask(prepare(meeting)).await["type"], "prepared");
    assert_eq!(client.ask(offer()).await["type"], "answer");
    client
}

/// The prepared sessions that have entered their room.
fn started(open: &LiveServer) -> Vec<SessionRequest> {
    let start = |(_, command): &(_, MediaCommand)| if let MediaCommand::Start(to) = command { Some(*to) } else { None };
    open.world.media.commands.lock().iter().filter_map(start).collect()
}

#[tokio::test]
async fn a_join_starts_the_session_that_was_prepared_without_a_token() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let mut bob = prepared(&open, &meeting).await;
    assert_eq!((started(&open), open.clients.count()), (vec![], 0));
    for request in [offer(), prepare(&meeting), json!({"type": "rest", "path": "participants"})] {
        assert_eq!(bob.ask(request).await["code"], "NOT_JOINED");
    }

    let joined = bob.ask(join(&meeting, &open.world.room_token(&meeting, "bob").await)).await;
    let [SessionRequest { session, participant, audience: false, .. }] = started(&open)[..] else { panic!("{joined}") };
    assert_eq!((json!(session), json!(participant)), (joined["session"].clone(), joined["participant"].clone()));
    assert_eq!(open.world.media.sessions.lock().len(), 1);
}

#[tokio::test]
async fn a_prepared_session_never_starts_for_somebody_who_is_not_admitted() {
    let open = LiveServer::new().await;
    let host = open.world.token("host");
    let body = json!({"meeting_name": "M", "guests_allowed": true, "max_participants": 2});
    let meeting = open.world.meeting(&host, &body).await;
    assert_eq!(open.connect().await.ask(prepare(&meeting)).await["code"], "MEETING_NOT_LIVE");
    open.world.ask("POST", &format!("/api/meeting/{meeting}/start"), Some(&host), None).await;
    // Bob still has a token, but the others have taken his place.
    let token = open.world.room_token(&meeting, "bob").await;
    let mut bob = open.connect().await;
    bob.ask(join(&meeting, &token)).await;
    bob.ask(json!({"type": "leave"})).await;
    let bob_has_left = |state: &plenary_directory::state::State| state.connected_count(meeting.parse().unwrap()) == 0;
    open.until(bob_has_left).await;
    let _others = [open.joined(&meeting, "host").await, open.joined(&meeting, "ada").await];

    for (token, code) in [(&*token, "MEETING_FULL"), ("?", "INVALID_TOKEN")] {
        assert_eq!(prepared(&open, &meeting).await.ask(join(&meeting, token)).await["code"], code);
    }
    let (other, _) = open.world.live().await;
    let elsewhere = join(&other, &open.world.room_token(&other, "bob").await);
    let mut bob = prepared(&open, &meeting).await;
    assert_eq!(bob.ask(elsewhere).await["type"], "joined");
    assert_eq!((started(&open), open.world.media.sessions.lock().len()), (vec![], 3));
}

#[tokio::test]
async fn a_join_is_not_proposed_if_its_prepared_session_was_just_evicted() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let token = open.world.room_token(&meeting, "bob").await;
    let mut bob = prepared(&open, &meeting).await;
    // The events stay open, as they do until the worker has closed the session.
    let _evicted = std::mem::take(&mut *open.world.media.sessions.lock());
    assert_eq!(bob.ask(join(&meeting, &token)).await["code"], "NODE_FULL");
    assert_eq!(open.connect().await.ask(join(&meeting, &token)).await["type"], "joined");
}

#[tokio::test]
async fn a_session_without_a_token_does_not_become_a_standby() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let mut first = open.connect().await;
    let joined = first.ask(join(&meeting, &open.world.room_token(&meeting, "bob").await)).await;
    let mut second = prepared(&open, &meeting).await;
    assert_eq!(open.world.media.sessions.lock().len(), 2);
    let reply = second.ask(json!({"type": "stand_by", "ticket": joined["resume"]["ticket"]})).await;
    assert_eq!((&reply["type"], open.world.media.sessions.lock().len()), (&json!("standing_by"), 1));
}

#[tokio::test]
async fn prepared_connections_have_their_own_limit() {
    let limits = Limits { connections: 2, unjoined: 2, ..Limits::NONE };
    let open = LiveServer::with(World::with(Settings { limits, ..World::new().settings })).await;
    let (meeting, _) = open.world.live().await;
    let _previews = [prepared(&open, &meeting).await, prepared(&open, &meeting).await];
    let mut bob = open.connect().await;
    assert_eq!(bob.ask(prepare(&meeting)).await["code"], "NODE_FULL");
    assert_eq!(bob.ask(offer()).await["code"], "NOT_JOINED");
    assert_eq!(bob.ask(join(&meeting, &open.world.room_token(&meeting, "bob").await)).await["type"], "joined");
}

#[tokio::test]
async fn a_client_learns_the_least_busy_node_of_each_other_zone_that_has_room() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let nodes = [open.world.add_node_at("127.0.0.1:5500").await.0, open.world.add_node_at("127.0.0.1:5501").await.0];
    let second = json!([{"node": nodes[1].number(), "url": "http://127.0.0.1:5501"}]);
    for (percents, expected) in [([40, 10], second), ([80, 80], json!([]))] {
        for (node, percent) in nodes.into_iter().zip(percents) {
            let load = Load { used: percent * (Load::FULL / 100), per_session: 0 };
            open.world.services.loads.learn(LoadReport { node, load, age_ms: 0 });
        }
        assert_eq!(open.connect().await.ask(prepare(&meeting)).await["other_zones"], expected);
    }
}
