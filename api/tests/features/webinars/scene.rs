//! A live webinar, and clients that keep everything that they receive.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};

use serde_json::{Value, json};
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message;

use crate::model::clients::Socket;
use crate::support::Answer;
use crate::support::campus::{self, succeed, text};
use crate::support::socket::{DEADLINE, LiveServer};

/// Numbers of further attendees. Other meetings get their roster in another way above 100 people.
pub(super) const SIZES: [usize; 2] = [3, 120];

/// For request ids and names that occur only once.
static NUMBER: AtomicU64 = AtomicU64::new(2);

pub(super) struct Webinar {
    pub(super) server: LiveServer,
    pub(super) id: String,
    pub(super) host: Page,
}

pub(super) struct Page {
    pub(super) id: String,
    /// The room token.
    pub(super) token: String,
    pub(super) joined: Value,
    pub(super) socket: Socket,
}

impl Webinar {
    pub(super) async fn new() -> Self {
        let server = campus::server().await;
        let plan = json!({
            "meeting_name": "Webinar", "guests_allowed": true, "max_participants": 500,
            "features": {"breakout_rooms_enabled": true},
            "attendee_permissions": {"see_attendees": false, "unmute": false, "camera": false},
        });
        let token = server.world.token("host");
        let id = server.world.meeting(&token, &plan).await;
        let host = Page::open(&server, &id, Some(&token), json!({})).await;
        Self { server, id, host }
    }

    pub(super) async fn ask(&self, token: &str, method: &str, path: &str, body: Value) -> Answer {
        let path = format!("/api/meeting/{}{path}", self.id);
        self.server.world.ask(method, &path, Some(token), Some(&body).filter(|body| !body.is_null())).await
    }

    /// Sends a request that has to succeed, and returns its data.
    pub(super) async fn with(&self, token: &str, method: &str, path: &str, body: Value) -> Value {
        succeed(&self.server.world, method, &format!("meeting/{}{path}", self.id), Some(token), body).await
    }

    pub(super) async fn by(&self, user: &str, method: &str, path: &str, body: Value) -> Value {
        self.with(&self.server.world.token(user), method, path, body).await
    }

    pub(super) async fn enter(&self, user: &str) -> Page {
        Page::open(&self.server, &self.id, Some(&self.server.world.token(user)), json!({})).await
    }

    /// Adds guests who have a session but no socket. Returns their participant ids and room tokens.
    pub(super) async fn fill(&self, count: usize) -> Vec<(String, String)> {
        let (world, path, mut guests) = (&self.server.world, format!("meeting/{}/join", self.id), Vec::new());
        for _ in 0..count {
            let joined = succeed(world, "POST", &path, None, json!({"participant_name": "Guest"})).await;
            let id = text(&joined["participant_id"]);
            world.connect(&self.id, &id).await;
            guests.push((id, text(&joined["access_token"])));
        }
        guests
    }

    /// Waits until these clients have been told of all earlier changes, by renaming the host.
    pub(super) async fn settle(&self, clients: &[&Socket]) {
        let name = format!("Host {}.", NUMBER.fetch_add(1, Ordering::Relaxed));
        self.by("host", "PATCH", &format!("/participants/{}", self.host.id), json!({"name": name})).await;
        for client in clients {
            client.find(&[&name]).await.unwrap().expect("an open connection");
        }
    }
}

impl Page {
    /// Joins over REST with these fields, and connects.
    pub(super) async fn open(server: &LiveServer, meeting: &str, user: Option<&str>, fields: Value) -> Self {
        let entry = succeed(&server.world, "POST", &format!("meeting/{meeting}/join"), user, fields).await;
        let token = text(&entry["access_token"]);
        let (_, socket) = Socket::join(server, json!({"token": token, "meeting": meeting})).await.unwrap();
        let joined = socket.find(&[r#""type":"joined""#]).await.unwrap().expect("a session");
        let joined: Value = serde_json::from_str(&joined).unwrap();
        Self { id: text(&joined["participant"]), token, joined, socket }
    }

    pub(super) async fn send(&self, mut request: Value) {
        (request["v"], request["id"]) = (json!(1), json!(NUMBER.fetch_add(1, Ordering::Relaxed)));
        self.socket.send(Message::text(request.to_string())).await;
    }

    pub(super) fn frames(&self) -> Vec<Value> {
        parse(&self.socket.frames.borrow())
    }

    pub(super) fn has_received(&self, marker: &str) -> bool {
        self.socket.frames.borrow().iter().any(|frame| frame.contains(marker))
    }

    async fn until(&self, holds: impl Fn(&[Value]) -> bool) {
        let mut frames = self.socket.frames.clone();
        let waited = timeout(DEADLINE, frames.wait_for(|all| holds(&parse(all)))).await;
        assert!(waited.is_ok_and(|found| found.is_ok()), "a condition fails after {:#?}", self.socket.frames.borrow());
    }

    /// Waits until the latest notification of a type fulfils a condition.
    pub(super) async fn until_latest(&self, kind: &str, holds: impl Fn(&Value) -> bool) {
        self.until(|frames| frames.iter().rfind(|frame| frame["type"] == kind).is_some_and(&holds)).await;
    }

    pub(super) async fn until_roster(&self, holds: impl Fn(&BTreeMap<String, Value>) -> bool) {
        self.until(|frames| holds(&roster_after(frames))).await;
    }

    /// Waits until the roster has exactly these participants.
    pub(super) async fn sees(&self, ids: impl IntoIterator<Item = &String>) {
        let ids: BTreeSet<&String> = ids.into_iter().collect();
        self.until_roster(|roster| roster.keys().eq(ids.iter().copied())).await;
    }
}

/// Leaves out pings.
fn parse(frames: &[String]) -> Vec<Value> {
    frames.iter().filter_map(|frame| serde_json::from_str(frame).ok()).filter(Value::is_object).collect()
}

fn roster_after(frames: &[Value]) -> BTreeMap<String, Value> {
    let (mut roster, by_id) = (BTreeMap::new(), |member: &Value| (text(&member["id"]), member.clone()));
    for frame in frames.iter().filter(|frame| frame["type"] == "joined" || frame["type"] == "roster") {
        roster.retain(|_, _| frame["reset"] != true);
        roster.extend(frame["roster"].as_array().into_iter().flatten().map(by_id));
        for change in frame["changes"].as_array().into_iter().flatten() {
            match change["id"].as_str() {
                Some(left) => assert!(roster.remove(left).is_some(), "{frame}"),
                None => roster.extend([by_id(&change["member"])]),
            }
        }
    }
    roster
}
