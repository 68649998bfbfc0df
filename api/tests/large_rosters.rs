//! The roster of a meeting with more than 100 people, whole and in part.

use std::collections::BTreeMap;

use plenary_api::settings::{Limits, Settings};
use serde_json::{Value, json};

use crate::support::World;
use crate::support::socket::{Client, LiveServer};

/// A client that applies what it is told about the roster.
struct Follower {
    client: Client,
    id: String,
    roster: BTreeMap<String, Value>,
    total: Option<u64>,
}

fn by_id(member: &Value) -> (String, Value) {
    (member["id"].as_str().expect("an id").to_owned(), member.clone())
}

impl Follower {
    async fn join(server: &LiveServer, meeting: &str, user: &str, limit: Option<u32>) -> Self {
        let (token, mut client) = (server.world.room_token(meeting, user).await, server.connect().await);
        let joined =
            client.ask(json!({"type": "join", "token": token, "meeting": meeting, "roster_limit": limit})).await;
        let roster = joined["roster"].as_array().unwrap_or_else(|| panic!("{joined}")).iter().map(by_id).collect();
        Self {
            client,
            id: joined["participant"].as_str().expect("an id").to_owned(),
            roster,
            total: joined["total"].as_u64(),
        }
    }

    async fn until(&mut self, holds: impl Fn(&Self) -> bool) {
        while !holds(self) {
            let push = self.client.push("roster").await;
            serde_json::from_value::<plenary_protocol::Push>(push.clone()).expect("a push of the protocol");
            self.total = push["total"].as_u64();
            self.roster.retain(|_, _| push["reset"] != true);
            for change in push["changes"].as_array().expect("changes") {
                match change["id"].as_str() {
                    Some(left) => assert!(self.roster.remove(left).is_some(), "{push}"),
                    None => self.roster.extend([by_id(&change["member"])]),
                }
            }
        }
    }

    fn sees_hand_of(&self, other: &Self) -> bool {
        self.roster.get(&other.id).is_some_and(|member| member["hand_raised_at"].is_string())
    }
}

#[tokio::test]
async fn a_client_follows_the_whole_roster_or_its_most_relevant_part() {
    let server = LiveServer::with(World::with(Settings { limits: Limits::NONE, ..World::new().settings })).await;
    let settings = json!({"meeting_name": "Lecture", "guests_allowed": true, "max_participants": 500,
        "features": {"breakout_rooms_enabled": true}});
    let meeting = server.world.meeting(&server.world.token("host"), &settings).await;
    let mut whole = Follower::join(&server, &meeting, "host", None).await;
    let mut early = Follower::join(&server, &meeting, "early", Some(3)).await;
    for _ in 0..120 {
        let (path, body) = (format!("/api/meeting/{meeting}/join"), json!({"participant_name": r#""roster":["#}));
        let guest = server.world.ask("POST", &path, None, Some(&body)).await.json();
        server.world.connect(&meeting, guest["data"]["participant_id"].as_str().unwrap()).await;
    }
    early.until(|it| it.total == Some(122) && it.roster.len() == 3).await;
    let mut late = Follower::join(&server, &meeting, "late", Some(3)).await;
    assert_eq!((late.roster.len(), late.total), (4, Some(123)));
    assert!(late.roster.contains_key(&late.id) && late.roster.contains_key(&whole.id));

    late.client.send(json!({"type": "hand", "raised": true})).await;
    late.until(|it| it.sees_hand_of(it)).await;
    early.until(|it| it.sees_hand_of(&late) && it.roster.len() == 3).await;
    whole.until(|it| it.sees_hand_of(&late)).await;
    assert_eq!((whole.roster.len(), whole.total), (123, None));
    early.client.send(json!({"type": "limit_roster"})).await;
    early.until(|it| it.total.is_none()).await;
    assert_eq!(early.roster, whole.roster);

    // What concerns one person still reaches them.
    let again = Follower::join(&server, &meeting, "late", None).await;
    assert_eq!(late.client.push("closed").await["code"], "session_replaced");
    whole.until(|it| it.roster == again.roster).await;
    again.client.close(1000).await;
    whole.until(|it| it.roster.len() == 122).await;

    // In a breakout room, the part has that room and the hosts.
    let mut last = Follower::join(&server, &meeting, "last", Some(3)).await;
    let mate = Follower::join(&server, &meeting, "mate", Some(3)).await;
    let ask = async |method, path: &str, body: Value| {
        let path = format!("/api/meeting/{meeting}/breakout-rooms{path}");
        let response = server.world.ask(method, &path, Some(&server.world.token("host")), Some(&body)).await;
        assert!(response.status.is_success(), "{}", response.text);
        response.json()
    };
    let room = ask("POST", "", json!({"count": 1})).await["data"]["rooms"][0]["id"].take();
    ask("POST", "/assign", json!({"participant_ids": [last.id, mate.id], "room_id": room})).await;
    ask("PATCH", "", json!({"open": true})).await;
    last.until(|it| it.total == Some(2)).await;
    assert_eq!(last.roster.keys().collect::<Vec<_>>(), [&whole.id, &last.id, &mate.id]);
}
