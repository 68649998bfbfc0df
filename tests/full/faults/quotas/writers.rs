//! One account that creates meetings on every node, and guests from one address who fill them with every kind of content.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};
use plenary_tests::{Cluster, Rest, Signalling};
use rand::distr::{Alphanumeric, SampleString};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::NODES;

/// How long a client waits after a refusal before it tries again.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// How often a guest writes, or tries to, before they move to another meeting.
const ROUNDS: usize = 100;

/// What a guest writes.
#[derive(Debug, Clone, Copy)]
enum Habit {
    /// Whiteboard elements that can't be compressed, and so fill the directory.
    DrawsNoise,
    /// Elements that are large only on an open whiteboard, because they compress well.
    DrawsRepetition,
    /// Chat, questions, files and reactions, and as a co-host also polls and captions.
    Talks,
    /// Joins, sets attributes and leaves.
    PassesBy,
}

const HABITS: [Habit; 4] = [Habit::DrawsNoise, Habit::DrawsRepetition, Habit::Talks, Habit::PassesBy];

pub(super) struct Writers {
    shared: Arc<Shared>,
    tasks: JoinSet<()>,
}

#[derive(Default)]
struct Shared {
    meetings: Mutex<Vec<String>>,
    /// The writers take turns. All at once, they would exhaust the CPU of unoptimised nodes long before their memory.
    turn: tokio::sync::Mutex<()>,
    /// How often each kind of request got each response.
    responses: Mutex<BTreeMap<String, u64>>,
}

/// The clients of one node.
#[derive(Clone)]
struct Client {
    node: SocketAddr,
    account: Rest,
    anonymous: Rest,
    shared: Arc<Shared>,
}

impl Writers {
    pub(super) fn start(cluster: &Cluster, guests: usize) -> Result<Self> {
        let (shared, mut tasks) = (Arc::<Shared>::default(), JoinSet::new());
        for number in 1..=NODES {
            let (node, account) = (cluster.node(number), cluster.host(number)?);
            let client =
                Client { node: node.ports().http, account, anonymous: node.rest()?, shared: Arc::clone(&shared) };
            for guest in (number - 1..guests).step_by(NODES) {
                tasks.spawn(client.clone().be_guest(HABITS[guest % HABITS.len()]));
            }
            tasks.spawn(client.organise());
        }
        Ok(Self { shared, tasks })
    }

    /// The counts of the responses so far, by `kind | response`.
    pub(super) fn responses(&self) -> BTreeMap<String, u64> {
        lock(&self.shared.responses).clone()
    }

    pub(super) async fn stop(mut self) {
        self.tasks.shutdown().await;
    }
}

impl Client {
    async fn organise(self) {
        loop {
            if self.create_meeting().await.is_err() {
                // The rate limit allows ten meetings a minute, and refused requests count against another limit.
                sleep(6 * RETRY_AFTER).await;
            }
        }
    }

    async fn create_meeting(&self) -> Result<()> {
        let new = json!({
            "meeting_name": noise(200), "meeting_description": noise(5000), "meeting_meta_data": {"notes": noise(15_000)},
            "meeting_type": "instant", "guests_allowed": true, "features": {"whiteboard_enabled": true},
        });
        let created = self.send(&self.account, "meeting", Method::POST, "/api/meeting", &new).await?;
        let id = created["id"].as_str().context("an id")?;
        self.send(&self.account, "start", Method::POST, &format!("/api/meeting/{id}/start"), &json!({})).await?;
        lock(&self.shared.meetings).push(id.to_owned());
        let invited = json!({"participants": Vec::from_iter((0..200).map(|_| json!({"user_id": noise(30)})))});
        self.send(&self.account, "invitation", Method::POST, &format!("/api/meeting/{id}/participants"), &invited)
            .await?;
        Ok(())
    }

    async fn be_guest(self, habit: Habit) {
        loop {
            if self.visit(habit).await.is_err() {
                sleep(RETRY_AFTER).await;
            }
        }
    }

    async fn visit(&self, habit: Habit) -> Result<()> {
        let meeting = {
            let meetings = lock(&self.shared.meetings);
            meetings.get(rand::random_range(0..meetings.len().max(1))).cloned().context("there is no meeting yet")?
        };
        let (path, join) = (format!("/api/meeting/{meeting}"), json!({"participant_name": noise(100)}));
        let joined = self.send(&self.anonymous, "guest join", Method::POST, &format!("{path}/join"), &join).await?;
        let token = joined["access_token"].as_str().context("a room token")?;
        let (mut socket, welcome) = Signalling::request_join(self.node, &meeting, token).await?;
        let me = welcome["participant"].as_str().context("the node refused the connection")?;
        match habit {
            Habit::DrawsNoise => self.draw(&mut socket, || noise(26_000)).await?,
            Habit::DrawsRepetition => self.draw(&mut socket, || "x".repeat(120_000)).await?,
            Habit::Talks => {
                // The rate limit lets only some guests become co-hosts.
                let (role, co_host) = (format!("{path}/participants/{me}/role"), json!({"new_role": "co_host"}));
                let promoted = self.send(&self.account, "promotion", Method::PATCH, &role, &co_host).await;
                self.talk(&mut socket, &self.anonymous.with_token(token), &path, promoted.is_ok()).await?;
            }
            Habit::PassesBy => {
                let attributes = json!({"type": "attributes", "attributes": {"notes": noise(900)}});
                self.ask(&mut socket, "attributes", attributes).await?;
            }
        }
        socket.request(json!({"type": "leave"})).await.map(drop)
    }

    async fn draw(&self, socket: &mut Signalling, text: impl Fn() -> String) -> Result<()> {
        let created = self.ask(socket, "whiteboard", post("whiteboards", json!({"shown": true}))).await?;
        let Some(whiteboard) = created["body"]["data"]["id"].as_str() else { return Ok(()) };
        self.ask(socket, "open whiteboard", json!({"type": "open_whiteboard", "whiteboard": whiteboard})).await?;
        for id in 0..ROUNDS {
            let element =
                json!({"id": id.to_string(), "version": 1, "versionNonce": 1, "type": "text", "text": text()});
            self.ask(socket, "drawing", json!({"type": "draw", "whiteboard": whiteboard, "elements": [element]}))
                .await?;
        }
        Ok(())
    }

    async fn talk(&self, socket: &mut Signalling, guest: &Rest, path: &str, is_co_host: bool) -> Result<()> {
        // Fewer rounds, because a new guest has a new rate limit.
        for _ in 0..ROUNDS / 10 {
            let texts = |count, length| Vec::from_iter((0..count).map(|_| noise(length)));
            let for_all = [
                ("chat", post("chat", json!({"message": noise(4000)}))),
                ("question", post("questions", json!({"text": noise(2000)}))),
                ("reaction", json!({"type": "react", "reaction": "👏"})),
                ("data message", json!({"type": "data", "topic": "notes", "payload": noise(3900)})),
            ];
            let for_co_hosts = [
                ("poll", post("polls", json!({"question": noise(500), "options": texts(30, 200)}))),
                ("captions", post("captions", json!({"captions": texts(10, 500)}))),
            ];
            for (kind, request) in for_all.into_iter().chain(for_co_hosts.into_iter().filter(|_| is_co_host)) {
                self.ask(socket, kind, request).await?;
            }
            let upload = guest.request(Method::POST, &format!("{path}/files?name=notes.txt"));
            let status =
                self.in_turn(upload.body("x".repeat(1_000_000)).send()).await.map(|response| response.status());
            self.count("file", &status.map_or_else(|_| "closed".to_owned(), |status| status.as_u16().to_string()));
        }
        Ok(())
    }

    async fn in_turn<T>(&self, request: impl Future<Output = T>) -> T {
        let _turn = self.shared.turn.lock().await;
        request.await
    }

    /// Sends an HTTP request and counts the response. Returns its data, or an error if it was refused.
    async fn send(&self, rest: &Rest, kind: &str, method: Method, path: &str, body: &Value) -> Result<Value> {
        let response = self.in_turn(rest.send(method, path, Some(body.to_string()))).await?;
        self.count(kind, if response.status.is_success() { "ok" } else { response.code() });
        Ok(response.success()?["data"].take())
    }

    /// Sends a signalling request and counts the reply. Returns it, after a pause if it is a refusal.
    async fn ask(&self, socket: &mut Signalling, kind: &str, request: Value) -> Result<Value> {
        let reply = self.in_turn(socket.request(request)).await.inspect_err(|_| self.count(kind, "closed"))?;
        let refusal = reply["code"].as_str().or_else(|| reply["body"]["code"].as_str());
        self.count(kind, refusal.unwrap_or("ok"));
        if refusal.is_some() {
            sleep(RETRY_AFTER).await;
        }
        Ok(reply)
    }

    fn count(&self, kind: &str, response: &str) {
        *lock(&self.shared.responses).entry(format!("{kind} | {response}")).or_default() += 1;
    }
}

fn post(path: &str, body: Value) -> Value {
    json!({"type": "rest", "method": "POST", "path": path, "body": body})
}

fn noise(length: usize) -> String {
    Alphanumeric.sample_string(&mut rand::rng(), length)
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
