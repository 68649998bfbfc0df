//! Signalling clients that are light enough to run by the thousand. Each has the timeouts of the client library, follows
//! redirects and moves, keeps a standby connection, and publishes a muted microphone. They skip the roster unread.

mod script;

use std::collections::{BTreeMap, BTreeSet};
use std::future::pending;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use parking_lot::Mutex;
use plenary_protocol::Resumption;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

pub use self::script::Observed;
use self::script::{Order, Script, Slide};
use crate::bot::address;
use crate::{Cluster, Meeting, Signalling, until_within};

/// The number of loopback addresses that students come from.
const ADDRESSES: u8 = 50;

/// How long a join may get neither a reply nor `queued`.
const JOIN_TIMEOUT: Duration = Duration::from_secs(10);

/// A student pings after the first time without a message, and gives up its node after the second.
const SILENCE: (Duration, Duration) = (Duration::from_secs(10), Duration::from_secs(5));

const RETRY_DELAY: Duration = Duration::from_millis(500);

const PING: &str = r#"{"v":1,"id":4,"type":"ping"}"#;
const PING_ID: u64 = 4;

const NAME_PREFIX: &str = "Student ";

/// The display name of the student with this number.
#[must_use]
pub fn student_name(number: usize) -> String {
    format!("{NAME_PREFIX}{number}")
}

/// How someone takes part in a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Part {
    /// Publishes a muted microphone.
    Student,
    /// Publishes nothing, as in a webinar.
    Attendee,
    /// Joins with `audience`, and has no participant record.
    Viewer,
}

/// What has happened to a group of students.
#[derive(Debug, Clone, Default)]
pub struct Tally {
    /// The node of each student who has a session.
    pub nodes: Vec<Option<u64>>,
    /// The numbers of those in the waiting room.
    pub waiting: BTreeSet<usize>,
    /// How long the first joins took.
    pub waits: Vec<Duration>,
    /// How often students were told that they are queued, and that they should try later.
    pub queued: usize,
    pub refused: usize,
    /// How often a session was lost, as opposed to moved.
    pub failovers: usize,
    /// Why calls have ended, other than with their meeting.
    pub ended: Vec<String>,
}

impl Tally {
    /// The number of students who have a session.
    #[must_use]
    pub fn present(&self) -> usize {
        self.nodes.iter().flatten().count()
    }
}

/// Students, who disconnect when this is dropped.
#[derive(Debug)]
pub struct Students {
    entries: Vec<SocketAddr>,
    clients: Vec<(IpAddr, reqwest::Client)>,
    tally: Arc<Mutex<Tally>>,
    /// The channels to the scripted students, by number.
    orders: BTreeMap<usize, mpsc::Sender<Order>>,
    observed: Arc<Mutex<Observed>>,
    tasks: JoinSet<()>,
}

impl Students {
    /// They reach the cluster's nodes in turn, as through a load balancer.
    pub fn new(cluster: &Cluster) -> Result<Self> {
        Self::at(cluster.nodes().iter().map(|node| node.ports().http).collect())
    }

    /// They reach the nodes with these HTTP addresses in turn.
    pub fn at(entries: Vec<SocketAddr>) -> Result<Self> {
        let client = |host| {
            let local = IpAddr::from(Ipv4Addr::new(127, 0, 1, host));
            Ok((
                local,
                reqwest::Client::builder()
                    .no_proxy()
                    .tls_certs_only([])
                    .local_address(local)
                    .timeout(JOIN_TIMEOUT)
                    .build()?,
            ))
        };
        Ok(Self {
            entries,
            clients: (1..=ADDRESSES).map(client).collect::<Result<_>>()?,
            tally: Arc::default(),
            orders: BTreeMap::new(),
            observed: Arc::default(),
            tasks: JoinSet::new(),
        })
    }

    /// Sends a student to a meeting after a delay. A released client knows no queue, and gets the whole roster.
    pub fn send(&mut self, meeting: &Meeting, delay: Duration, is_released: bool) {
        let student = self.next_student(&meeting.id, is_released);
        self.tasks.spawn(student.run(delay));
    }

    /// Like [`Self::send`], but the student takes orders, downloads slides, and notes what it receives.
    pub fn send_scripted(&mut self, meeting: &str, delay: Duration, part: Part) {
        let student = self.next_student(meeting, false);
        let (sender, orders) = mpsc::channel(1);
        self.orders.insert(student.number, sender);
        let script = Some(Script::new(student.number, orders, Arc::clone(&self.observed)));
        self.tasks.spawn(Student { part, script, ..student }.run(delay));
    }

    /// Makes a scripted student send a signalling request, on another node if need be. Returns `ok`, or the error's code.
    pub async fn ask(&self, number: usize, request: Value) -> Result<String> {
        let orders = self.orders.get(&number).with_context(|| format!("student {number} has no script"))?;
        let (reply, replied) = oneshot::channel();
        // If the student has ended, the order is dropped, and no reply comes.
        drop(orders.send(Order::new(request, reply)).await);
        replied.await.with_context(|| format!("student {number} has ended: {:?}", self.tally().ended.first()))
    }

    /// What the scripted students have received so far.
    #[must_use]
    pub fn observed(&self) -> Observed {
        self.observed.lock().clone()
    }

    fn next_student(&self, meeting: &str, is_released: bool) -> Student {
        let number = self.tasks.len();
        self.tally.lock().nodes.push(None);
        let ((local, http), mut nodes) = (self.clients[number % self.clients.len()].clone(), self.entries.clone());
        nodes.rotate_left(number % self.entries.len());
        let mut join = json!({"v": 1, "id": 2, "type": "join", "meeting": meeting, "redirect": true});
        if !is_released {
            (join["queue"], join["roster_limit"]) = (true.into(), 100.into());
        }
        Student {
            number,
            part: Part::Student,
            local,
            http,
            node: nodes[0],
            nodes,
            join,
            room_token: String::new(),
            standby: None,
            script: None,
            tally: Arc::clone(&self.tally),
        }
    }

    /// What has happened so far.
    #[must_use]
    pub fn tally(&self) -> Tally {
        self.tally.lock().clone()
    }

    /// Waits until all have a session on a node other than `dead`. Fails if a call has ended.
    pub async fn until_present(&self, dead: Option<u64>, deadline: Duration) -> Result<Tally> {
        let tally = until_within(deadline, "all students are in", async || {
            let tally = self.tally();
            let absent = tally.nodes.iter().filter(|node| node.is_none() || **node == dead).count();
            ensure!(absent == 0 || !tally.ended.is_empty(), "{absent} are absent, after {} failovers", tally.failovers);
            Ok(Some(tally))
        });
        let tally = tally.await?;
        ensure!(tally.ended.is_empty(), "{} calls have ended: {}", tally.ended.len(), tally.ended[0]);
        Ok(tally)
    }
}

struct Student {
    number: usize,
    part: Part,
    local: IpAddr,
    http: reqwest::Client,
    /// The node of the latest join.
    node: SocketAddr,
    /// The nodes to try, the next one first.
    nodes: Vec<SocketAddr>,
    join: Value,
    /// For REST requests. The token in `join` is replaced by a ticket.
    room_token: String,
    /// A connection to the first of `nodes`.
    standby: Option<Signalling>,
    script: Option<Script>,
    tally: Arc<Mutex<Tally>>,
}

#[derive(Deserialize)]
struct Joined {
    node: u64,
    session: String,
    resume: Option<Resumption>,
}

/// The error that ends a student, with the node's message.
#[derive(Debug)]
struct Ended(String);

impl std::fmt::Display for Ended {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(f)
    }
}

/// The type of a message. It precedes all nested objects.
fn type_of(text: &str) -> &str {
    text.split_once(r#""type":""#).and_then(|(_, rest)| rest.split('"').next()).unwrap_or_default()
}

impl Student {
    async fn run(mut self, delay: Duration) {
        sleep(delay).await;
        let (mut arrived, mut _previous) = (Some(Instant::now()), None);
        loop {
            let entered = self.enter().await;
            self.tally.lock().waiting.remove(&self.number);
            let error = match entered {
                Ok((mut socket, joined)) => {
                    self.tally.lock().waits.extend(arrived.take().map(|at| at.elapsed()));
                    self.tally.lock().nodes[self.number] = Some(joined.node);
                    _previous = None;
                    let outcome = self.attend(&mut socket, joined).await;
                    _previous = Some(socket);
                    let Err(error) = outcome else { continue };
                    let mut tally = self.tally.lock();
                    tally.nodes[self.number] = None;
                    tally.failovers += usize::from(!error.is::<Ended>());
                    error
                }
                Err(error) => {
                    self.nodes.rotate_left(1);
                    sleep(RETRY_DELAY).await;
                    error
                }
            };
            if let Ok(Ended(why)) = error.downcast() {
                return self
                    .tally
                    .lock()
                    .ended
                    .extend(Some(why).filter(|why| !why.to_lowercase().contains("meeting_ended")));
            }
        }
    }

    fn prefer(&mut self, url: Option<&str>) {
        if let Some(at) = self.nodes.iter().position(|node| Some(*node) == url.and_then(address)).filter(|at| *at > 0) {
            self.nodes.swap(0, at);
            self.standby = None;
        }
    }

    fn url(&self, node: SocketAddr, path: &str) -> String {
        format!("http://{node}/api/meeting/{}/{path}", self.join["meeting"].as_str().unwrap_or_default())
    }

    async fn request_token(&mut self) -> Result<()> {
        let mut fields = json!({"participant_name": student_name(self.number)});
        if self.part == Part::Viewer {
            fields["audience"] = true.into();
        }
        let mut request = self.http.post(self.url(self.nodes[0], "join")).json(&fields);
        if let Some(script) = &self.script {
            request = request.header("idempotency-key", &script.join_key);
        }
        let response = request.send().await?;
        let seconds = response.headers().get("retry-after").and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
        let mut body: Value = response.json().await?;
        self.join["token"] = body["data"]["access_token"].take();
        self.room_token = self.join["token"].as_str().unwrap_or_default().to_owned();
        if self.join["token"].is_null() {
            Err(self.refused(&body, seconds.map(|seconds| seconds * 1000)).await)
        } else {
            Ok(())
        }
    }

    async fn refused(&mut self, error: &Value, retry_after_ms: Option<u64>) -> anyhow::Error {
        if error["code"] != "NODE_FULL" && error["code"] != "NO_QUORUM" {
            return anyhow::anyhow!(Ended(error.to_string()));
        }
        self.tally.lock().refused += 1;
        sleep(Duration::from_millis(retry_after_ms.unwrap_or(0))).await;
        anyhow::anyhow!("refused")
    }

    async fn send_join(&mut self) -> Result<Signalling> {
        self.node = self.nodes[0];
        let mut socket = match self.standby.take() {
            Some(socket) => socket,
            None => timeout(JOIN_TIMEOUT, Signalling::open_from(self.local, self.nodes[0])).await??,
        };
        socket.send(&self.join.to_string()).await?;
        Ok(socket)
    }

    async fn enter(&mut self) -> Result<(Signalling, Joined)> {
        if self.join["token"].is_null() {
            self.request_token().await?;
        }
        self.join["redirect"] = self.join["resume"].is_null().into();
        let mut socket = self.send_join().await?;
        // In the waiting room, the node is silent until it is pinged.
        let (mut is_waiting, mut has_pinged) = (false, false);
        loop {
            let Ok(text) = timeout(JOIN_TIMEOUT, socket.receive()).await else {
                ensure!(is_waiting && !std::mem::replace(&mut has_pinged, true), "the node is silent");
                socket.send(PING).await?;
                continue;
            };
            let text = text.context("closed")?;
            has_pinged = false;
            self.note(&text);
            match type_of(&text) {
                "joined" => return Ok((socket, serde_json::from_str(&text)?)),
                "queued" => self.tally.lock().queued += 1,
                "waiting" => {
                    is_waiting = true;
                    self.tally.lock().waiting.insert(self.number);
                }
                "error" => {
                    let error: Value = serde_json::from_str(&text)?;
                    if error["to"].is_null() || self.join["redirect"] == false {
                        return Err(self.refused(&error, error["retry_after_ms"].as_u64()).await);
                    }
                    self.prefer(error["to"]["url"].as_str());
                    self.join["redirect"] = false.into();
                    socket = self.send_join().await?;
                }
                _ => {}
            }
        }
    }

    /// Returns when the student is asked to move, and fails when its session is lost.
    async fn attend(&mut self, socket: &mut Signalling, joined: Joined) -> Result<()> {
        let publishes = self.part == Part::Student;
        let tracks = if publishes { json!([{"source": "microphone", "muted": true}]) } else { json!([]) };
        let was = std::mem::replace(&mut self.join["resume"], json!({"session": joined.session, "tracks": tracks}));
        if publishes && was.is_null() {
            socket.send(&json!({"v": 1, "id": 3, "type": "publish", "tracks": tracks}).to_string()).await?;
        }
        if let Some(resumption) = joined.resume {
            self.stand_by(resumption).await;
        }
        if let Some(script) = &mut self.script {
            script.start_session();
        }
        let mut has_pinged = false;
        loop {
            let of_standby = async {
                match &mut self.standby {
                    Some(standby) => standby.receive().await,
                    None => pending().await,
                }
            };
            let of_script = async {
                match &mut self.script {
                    Some(script) => script.next_request().await,
                    None => pending().await,
                }
            };
            let text = tokio::select! {
                biased;
                text = socket.receive() => text.context("the connection was lost")?,
                text = of_standby => {
                    ensure!(text.as_deref().map(type_of) != Some("move"), "the node was declared down");
                    self.standby.take_if(|_| text.is_none());
                    continue;
                }
                request = of_script => {
                    socket.send(&request).await?;
                    continue;
                }
                () = sleep(if has_pinged { SILENCE.1 } else { SILENCE.0 }) => {
                    ensure!(!std::mem::replace(&mut has_pinged, true), "the node is silent");
                    socket.send(PING).await?;
                    continue;
                }
            };
            has_pinged = false;
            self.note(&text);
            match type_of(&text) {
                "standbys" => self.stand_by(serde_json::from_str(&text)?).await,
                "move" => {
                    self.prefer(serde_json::from_str::<Value>(&text)?["to"]["url"].as_str());
                    return Ok(());
                }
                "closed" if text.contains(r#""rejoin":true"#) => bail!("{text}"),
                "closed" => bail!(Ended(text)),
                _ => {}
            }
        }
    }

    /// Passes a frame to the script, and downloads the slide that it shows.
    fn note(&mut self, text: &str) {
        if type_of(text) == "token" {
            let frame: Value = serde_json::from_str(text).unwrap_or_default();
            self.room_token = frame["access_token"].as_str().unwrap_or_default().to_owned();
        }
        let Some(slide) = self.script.as_mut().and_then(|script| script.note(text)) else { return };
        let Slide { deck, page, has_next, .. } = &slide;
        let get = |path: String| self.http.get(self.url(self.node, &path)).bearer_auth(&self.room_token);
        let image = get(format!("whiteboards/{deck}/slides/{page}?size=small"));
        let next = has_next.then(|| get(format!("whiteboards/{deck}/slides/{}/sealed", page + 1)));
        if let Some(script) = &mut self.script {
            script.download(slide, image, next);
        }
    }

    async fn stand_by(&mut self, Resumption { ticket, standbys, .. }: Resumption) {
        let request = json!({"v": 1, "id": 1, "type": "stand_by", "ticket": ticket}).to_string();
        self.join["token"] = ticket.into();
        self.prefer(standbys.first().and_then(|node| node.url.as_deref()));
        if self.standby.is_none() && !standbys.is_empty() {
            self.standby =
                timeout(SILENCE.1, Signalling::open_from(self.local, self.nodes[0])).await.ok().and_then(Result::ok);
        }
        if let Some(standby) = &mut self.standby {
            // A failure shows at the next read.
            let _ = standby.send(&request).await;
        }
    }
}
