//! Participants without media, like chat bots: they write, vote and raise their hands. A bot that loses its connection
//! continues on another node, as the client library does, and resends its unanswered requests.

use std::fmt;
use std::net::SocketAddr;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures_util::future::try_join_all;
use plenary_participant::{Options, Ticket};
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use uuid::Uuid;

use crate::{Cluster, DEADLINE, Meeting, Signalling};

/// How many people join at the same time.
const CONCURRENT_JOINS: usize = 50;

/// How long a node has to answer a join before the next node is tried.
const JOIN_TIMEOUT: Duration = Duration::from_secs(5);

/// The delay before the next node is tried, and before retrying a request that the cluster could not commit.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Called with the type and text of each notification, and of each successful join reply.
pub type Listener = Arc<dyn Fn(&str, &str) + Send + Sync>;

/// A participant without media. Dropping it ends the connection.
pub struct Bot {
    /// The participant id.
    pub id: String,
    pub name: String,
    requests: mpsc::Sender<PendingRequest>,
    place: watch::Receiver<ConnectionState>,
    _connection: JoinSet<()>,
}

/// The connection state of a bot.
#[derive(Debug, Clone, PartialEq, Eq)]
enum ConnectionState {
    /// Connecting or reconnecting to a node.
    Moving,
    /// In the waiting room.
    Waiting,
    /// In the meeting, through the node with this id.
    Joined(u64),
    /// Refused or removed, with the reason.
    Out(String),
}

/// A request, and the channel for its reply.
struct PendingRequest {
    request: Value,
    reply: oneshot::Sender<Value>,
    /// The request's id on the current connection.
    id: Option<u64>,
}

impl Bot {
    /// Requests a room token, and connects in the background.
    pub async fn start(options: &Options, listener: Listener) -> Result<Self> {
        let name = options.name.clone();
        let Ticket { token, participant } = Ticket::request(options).await.with_context(|| name.clone())?;
        let (requests, asked) = mpsc::channel(16);
        let (sender, place) = watch::channel(ConnectionState::Moving);
        let nodes = vec![address(&options.base_url).context("the URL of a node")?];
        let connection = Connection {
            meeting: options.meeting.clone(),
            token,
            nodes,
            resume: None,
            listener,
            place: sender,
            last: 0,
            open: Vec::new(),
        };
        let mut tasks = JoinSet::new();
        tasks.spawn(connection.run(asked));
        Ok(Self { id: participant, name, requests, place, _connection: tasks })
    }

    /// Joins a meeting through the node in `options`.
    pub async fn join(options: &Options, listener: Listener) -> Result<Self> {
        let bot = Self::start(options, listener).await?;
        bot.until_joined().await?;
        Ok(bot)
    }

    /// Waits until the bot is in the meeting, and returns the id of its node.
    pub async fn until_joined(&self) -> Result<u64> {
        match self.until(|place| matches!(place, ConnectionState::Joined(_))).await? {
            ConnectionState::Joined(node) => Ok(node),
            ConnectionState::Moving | ConnectionState::Waiting | ConnectionState::Out(_) => {
                bail!("{self} is not in the meeting")
            }
        }
    }

    /// Waits until the bot is in the waiting room.
    pub async fn until_waiting(&self) -> Result<()> {
        self.until(|place| *place == ConnectionState::Waiting).await.map(drop)
    }

    async fn until(&self, is_there: impl Fn(&ConnectionState) -> bool) -> Result<ConnectionState> {
        let mut place = self.place.clone();
        let settled = place.wait_for(|place| is_there(place) || matches!(place, ConnectionState::Out(_)));
        let settled = timeout(DEADLINE, settled).await.with_context(|| format!("{self} takes too long"))?;
        let place = settled.context("the connection has ended")?.clone();
        if let ConnectionState::Out(why) = &place {
            bail!("{}: {why}", self.name);
        }
        Ok(place)
    }

    /// Sends a request and waits for the reply, even if the bot moves to another node in the meantime.
    pub async fn ask(&self, request: Value) -> Result<Value> {
        let (reply, replied) = oneshot::channel();
        let is_sent = self.requests.send(PendingRequest { request, reply, id: None }).await.is_ok();
        let reply = if is_sent { replied.await.ok() } else { None };
        reply.with_context(|| format!("{self} can't ask any more"))
    }

    /// Sends a write to the REST API, and returns the `data` of the response. The request is retried while the cluster
    /// can't commit it, and takes effect only once.
    pub async fn change(&self, method: &str, path: &str, body: Value) -> Result<Value> {
        let key = Uuid::now_v7().to_string();
        let request = json!({"type": "rest", "method": method, "path": path, "body": body, "idempotency_key": key});
        loop {
            let mut reply = self.ask(request.clone()).await?;
            match reply["status"].as_u64() {
                Some(200..=299) => return Ok(reply["body"]["data"].take()),
                Some(500..) => sleep(RETRY_INTERVAL).await,
                Some(_) | None => bail!("{self}: {method} {path}: {reply}"),
            }
        }
    }
}

impl fmt::Display for Bot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({:?})", self.name, *self.place.borrow())
    }
}

/// Joins `count` bots to a meeting, spread round-robin over the nodes. `kind` is their name prefix. `listener` is
/// called with each bot's node number, starting at 1.
pub async fn crowd(
    cluster: &Cluster,
    meeting: &Meeting,
    kind: &str,
    count: usize,
    listener: impl Fn(usize) -> Listener,
) -> Result<Vec<Bot>> {
    let nodes = cluster.nodes().len();
    let mut bots = Vec::new();
    for first in (0..count).step_by(CONCURRENT_JOINS) {
        let some = first..count.min(first + CONCURRENT_JOINS);
        let joining = some.map(|index| {
            let node = 1 + index % nodes;
            let options = cluster.participant_options(node, meeting, &format!("{kind} {index}"));
            let listener = listener(node);
            async move { Bot::join(&options, listener).await }
        });
        bots.extend(try_join_all(joining).await?);
    }
    Ok(bots)
}

/// Starts a meeting with enough capacity for all bots.
pub async fn large_meeting(cluster: &Cluster) -> Result<Meeting> {
    let meeting = cluster.create_live_meeting().await?;
    change_meeting(cluster, &meeting, json!({"max_participants": 5000})).await?;
    Ok(meeting)
}

/// Changes the settings of a meeting as its host.
pub async fn change_meeting(cluster: &Cluster, meeting: &Meeting, settings: Value) -> Result<()> {
    let path = format!("/api/meeting/{}", meeting.id);
    let changed = cluster.host(1)?.send(Method::PATCH, &path, Some(settings.to_string())).await?;
    changed.success().with_context(|| settings.to_string()).map(drop)
}

/// Joins a meeting as its host, through the first node.
pub async fn join_as_host(cluster: &Cluster, meeting: &Meeting) -> Result<Bot> {
    let token = Some(cluster.user_token("host").await?);
    Bot::join(&Options { user_token: token, ..cluster.participant_options(1, meeting, "Host") }, ignore_notifications())
        .await
}

/// A listener that ignores all notifications, for bots that only send.
pub fn ignore_notifications() -> Listener {
    Arc::new(|_: &str, _: &str| ())
}

/// The address in a URL such as `http://127.0.0.1:4500`.
#[must_use]
pub fn address(url: &str) -> Option<SocketAddr> {
    url.strip_prefix("http://")?.trim_end_matches('/').parse().ok()
}

/// The connection of a bot, which moves between nodes.
struct Connection {
    meeting: String,
    /// The latest room token.
    token: String,
    /// The nodes to try when the connection is lost, in order; the current node is last. Never empty.
    nodes: Vec<SocketAddr>,
    /// The data needed to resume the session on another node.
    resume: Option<Resume>,
    listener: Listener,
    place: watch::Sender<ConnectionState>,
    /// The id of the last request sent. Ids keep counting across connections.
    last: u64,
    /// The requests that were not answered yet, oldest first.
    open: Vec<PendingRequest>,
}

struct Resume {
    session: String,
    /// The resume ticket; `None` once a node has refused it. The room token also works, but needs a Raft commit first.
    ticket: Option<String>,
}

/// Why a node can't be used.
enum Refusal {
    /// Only this node has failed or refused; another node may work.
    ByNode,
    /// The bot is no longer in the meeting.
    Final(String),
}

/// The fields that all messages from a node share.
#[derive(Deserialize)]
struct Head<'t> {
    /// The id of the request being answered; present only in replies.
    re: Option<u64>,
    #[serde(rename = "type")]
    kind: &'t str,
}

impl Connection {
    async fn run(mut self, mut requests: mpsc::Receiver<PendingRequest>) {
        loop {
            let outcome = match timeout(JOIN_TIMEOUT, self.enter()).await.unwrap_or(Err(Refusal::ByNode)) {
                Ok(socket) => self.attend(socket, &mut requests).await,
                Err(refusal) => {
                    sleep(RETRY_INTERVAL).await;
                    self.leave_for(refusal)
                }
            };
            if outcome.is_break() {
                return;
            }
        }
    }

    /// Connects to the next node, and returns once the bot has joined or is in the waiting room.
    async fn enter(&mut self) -> Result<Signalling, Refusal> {
        self.nodes.rotate_left(1);
        let node = self.nodes.last().copied().ok_or(Refusal::ByNode)?;
        let mut socket = Signalling::open(node).await.map_err(|_| Refusal::ByNode)?;
        let mut join = json!({"type": "join", "meeting": self.meeting, "token": self.token});
        if let Some(Resume { session, ticket }) = &self.resume {
            join["resume"] = json!({"session": session, "tracks": []});
            if let Some(ticket) = ticket {
                join["token"] = ticket.as_str().into();
            }
        }
        self.open.iter_mut().for_each(|asked| asked.id = None);
        let (_, text) = self.numbered(join);
        socket.send(&text).await.map_err(|_| Refusal::ByNode)?;
        while *self.place.borrow() == ConnectionState::Moving {
            let text = socket.receive().await.ok_or(Refusal::ByNode)?;
            self.handle(&text)?;
        }
        Ok(socket)
    }

    /// Runs until the connection is lost or the bot is dropped.
    async fn attend(
        &mut self,
        mut socket: Signalling,
        requests: &mut mpsc::Receiver<PendingRequest>,
    ) -> ControlFlow<()> {
        loop {
            if self.send_new(&mut socket).await.is_err() {
                return self.leave_for(Refusal::ByNode);
            }
            tokio::select! {
                text = socket.receive() => {
                    let handled = text.ok_or(Refusal::ByNode).and_then(|text| self.handle(&text));
                    if let Err(refusal) = handled {
                        return self.leave_for(refusal);
                    }
                }
                asked = requests.recv() => match asked {
                    Some(asked) => self.open.push(asked),
                    None => return ControlFlow::Break(()),
                },
            }
        }
    }

    /// Abandons the current node. Returns `Break` if no other node can be used either.
    fn leave_for(&mut self, refusal: Refusal) -> ControlFlow<()> {
        match refusal {
            Refusal::ByNode => {
                self.place.send_replace(ConnectionState::Moving);
                ControlFlow::Continue(())
            }
            Refusal::Final(why) => {
                self.place.send_replace(ConnectionState::Out(why));
                ControlFlow::Break(())
            }
        }
    }

    /// Sends the requests that this node has not received yet. In the waiting room, they stay queued.
    async fn send_new(&mut self, socket: &mut Signalling) -> Result<()> {
        if !matches!(*self.place.borrow(), ConnectionState::Joined(_)) {
            return Ok(());
        }
        for index in 0..self.open.len() {
            if self.open[index].id.is_none() {
                let (id, text) = self.numbered(self.open[index].request.clone());
                self.open[index].id = Some(id);
                socket.send(&text).await?;
            }
        }
        Ok(())
    }

    /// Assigns the next id to a request, and returns that id and the serialised request.
    fn numbered(&mut self, mut request: Value) -> (u64, String) {
        self.last += 1;
        (request["v"], request["id"]) = (1.into(), self.last.into());
        (self.last, request.to_string())
    }

    fn handle(&mut self, text: &str) -> Result<(), Refusal> {
        let Ok(Head { re, kind }) = serde_json::from_str(text) else {
            return Err(Refusal::Final(format!("unreadable: {text}")));
        };
        if re.is_none() {
            (self.listener)(kind, text);
        }
        let is_open = self.open.iter().position(|asked| re.is_some() && asked.id == re);
        if is_open.is_none() && !matches!(kind, "joined" | "error" | "waiting" | "token" | "standbys" | "closed") {
            return Ok(());
        }
        let message: Value = serde_json::from_str(text).unwrap_or_default();
        if let Some(index) = is_open {
            // The caller may have stopped waiting.
            let _ = self.open.remove(index).reply.send(message);
            return Ok(());
        }
        match kind {
            "joined" => {
                let ticket = message["resume"]["ticket"].as_str().map(str::to_owned);
                self.resume = Some(Resume { session: text_of(&message["session"]), ticket });
                self.add_nodes(&message["resume"]["standbys"]);
                self.place.send_replace(ConnectionState::Joined(message["node"].as_u64().unwrap_or_default()));
                (self.listener)(kind, text);
            }
            "waiting" => {
                self.add_nodes(&message["standbys"]);
                self.place.send_replace(ConnectionState::Waiting);
            }
            "token" => self.token = text_of(&message["access_token"]),
            "standbys" => {
                self.add_nodes(&message["standbys"]);
                if let Some(resume) = &mut self.resume {
                    resume.ticket = message["ticket"].as_str().map(str::to_owned);
                }
            }
            "closed" if message["rejoin"] == true => {}
            "closed" => return Err(Refusal::Final(text_of(&message["message"]))),
            _ => return Err(self.refused(&message)),
        }
        Ok(())
    }

    /// Replaces the list of fallback nodes with `standbys`, keeping the current node last.
    fn add_nodes(&mut self, standbys: &Value) {
        let others = standbys.as_array().into_iter().flatten().filter_map(|node| address(node["url"].as_str()?));
        let present = self.nodes.last().copied();
        self.nodes = others.chain(present).collect();
    }

    /// Handles an error reply to `join`.
    fn refused(&mut self, error: &Value) -> Refusal {
        let code = text_of(&error["code"]);
        let has_ticket = self.resume.as_ref().is_some_and(|resume| resume.ticket.is_some());
        match code.as_str() {
            "INVALID_TOKEN" | "TOKEN_EXPIRED" if has_ticket => {
                self.resume.iter_mut().for_each(|resume| resume.ticket = None);
                Refusal::ByNode
            }
            "INTERNAL" | "NODE_FULL" | "NO_QUORUM" | "RATE_LIMIT_EXCEEDED" => Refusal::ByNode,
            _ => Refusal::Final(format!("{code}: {}", text_of(&error["message"]))),
        }
    }
}

fn text_of(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
