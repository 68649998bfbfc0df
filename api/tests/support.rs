//! A server with an in-memory directory and a fake media plane.

pub(crate) mod applications;
pub(crate) mod campus;
pub(crate) mod conformance;
pub(crate) mod encoders;
pub(crate) mod forged;
pub(crate) mod lesson;
pub(crate) mod log;
pub(crate) mod mail;
pub(crate) mod notes;
pub(crate) mod peers;
pub(crate) mod recorder;
pub(crate) mod socket;
pub(crate) mod storage;
pub(crate) mod telephone;
pub(crate) mod text_jobs;
pub(crate) mod unreliable;

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{HeaderMap, HeaderValue, Request, StatusCode};
use axum::response::Response;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use plenary_api::auth::{Keyring, Tokens, User};
use plenary_api::balance::{Load, LoadLimits, Loads};
use plenary_api::features::whiteboards::Whiteboards;
use plenary_api::ports::media::{
    Codecs, Media, MediaCommand, MediaError, MediaEvent, MeetingStats, SessionHandle, SessionRequest, SessionStatus,
    WorkerStatus,
};
use plenary_api::ports::relays::{RelayCondition, RelayStatus, Relays};
use plenary_api::room_bus::RoomBus;
use plenary_api::settings::{Settings, Turn};
use plenary_api::weak_connections::WeakConnections;
use plenary_api::{Archives, Server, Services};
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, Written};
use plenary_directory::local::Local;
use plenary_directory::model::versions::FORMAT;
use plenary_directory::model::{Node, NodeAddresses, NodeId, RoomId, SessionId, Timestamp};
use plenary_directory::state::{Applied, Command, Need};
use serde_json::Value;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

use self::peers::FakePeers;
use self::storage::FakeStorage;

pub(crate) const SECRET: &[u8] = b"0123456789abcdef0123456789abcdef";

/// A media plane that accepts every offer, except m-lines with an unsupported codec profile, and records all commands.
pub(crate) struct FakeMedia {
    /// The id of this media plane's node, and the epoch of the node's latest registration.
    pub(crate) node: Mutex<(NodeId, u64)>,
    pub(crate) sessions: Mutex<HashMap<SessionId, mpsc::Sender<MediaEvent>>>,
    pub(crate) commands: Mutex<Vec<(SessionId, MediaCommand)>>,
    /// The maximum number of sessions; 0 means unlimited.
    pub(crate) capacity: AtomicU32,
}

impl FakeMedia {
    /// The media plane of a node with this id and epoch.
    fn of(node: (NodeId, u64)) -> Self {
        let (sessions, commands, capacity) = (Mutex::default(), Mutex::default(), AtomicU32::new(0));
        Self { node: Mutex::new(node), sessions, commands, capacity }
    }
}

impl Media for FakeMedia {
    fn open(&self, request: SessionRequest) -> Result<SessionHandle, MediaError> {
        let (sender, events) = mpsc::channel(64);
        self.sessions.lock().insert(request.session, sender);
        Ok(SessionHandle { worker: 0, events })
    }

    fn command(&self, session: SessionId, command: MediaCommand) -> Result<(), MediaError> {
        let mut sessions = self.sessions.lock();
        let events = sessions.get(&session).ok_or(MediaError::Gone)?;
        if let MediaCommand::Offer { request, sdp, .. } = &command {
            let result = if sdp.starts_with("v=0") {
                Ok(answer(sdp))
            } else {
                let message = "`sdp` must begin with `v=0`".to_owned();
                Err(plenary_api::ports::media::OfferFault { field: "sdp", message })
            };
            events.try_send(MediaEvent::Answer { request: *request, result }).map_err(|_| MediaError::Full)?;
        }
        if matches!(command, MediaCommand::Close) {
            sessions.remove(&session);
        }
        if let MediaCommand::Start(SessionRequest { session: id, .. }) = &command {
            let events = sessions.remove(&session).expect("it is open");
            sessions.insert(*id, events);
        }
        self.commands.lock().push((session, command));
        Ok(())
    }

    fn reserve(&self, session: SessionId) -> Result<(), MediaError> {
        if self.sessions.lock().contains_key(&session) { Ok(()) } else { Err(MediaError::Gone) }
    }

    fn codecs(&self) -> Codecs {
        let names = |names: &[&str]| names.iter().map(ToString::to_string).collect();
        Codecs { audio: names(&["opus"]), video: names(&["VP8", "H264"]) }
    }

    fn workers(&self) -> Vec<WorkerStatus> {
        vec![WorkerStatus { sessions: 0, rooms: 0, load_percent: 0 }]
    }

    fn load(&self, joining: u32) -> Load {
        let sessions = u32::try_from(self.sessions.lock().len()).expect("few") + joining;
        let per_session = Load::FULL.checked_div(self.capacity.load(Ordering::Relaxed)).unwrap_or(0);
        Load { used: per_session * sessions, per_session }
    }

    /// Reports one session with a good connection in every room.
    fn stats(&self, room: Option<RoomId>, over: Duration) -> BoxFuture<'_, MeetingStats> {
        let of = |bits: u64| if over.is_zero() { 0 } else { bits };
        let session = SessionStatus {
            session: SessionId::from_uuid(uuid::Uuid::nil()),
            received_bps: of(1_600_000),
            sent_bps: of(1_000_000),
            round_trip_ms: Some(45),
            lost: Some(0.0),
            heights: vec![720],
            spoke: true,
        };
        let sessions = room.map(|_| session).into_iter().collect();
        Box::pin(std::future::ready(MeetingStats { workers: self.workers(), sessions }))
    }

    fn node(&self) -> (NodeId, u64) {
        *self.node.lock()
    }
}

impl Relays for FakeMedia {
    /// Reports one good link from node 1 to node 2.
    fn list(&self) -> BoxFuture<'_, Vec<RelayStatus>> {
        let (from_node_id, to_node_id) = (NodeId::new(1), NodeId::new(2));
        let (condition, up, round_trip_ms, loss_percent) = (RelayCondition::Up, Some(true), Some(1.5), None);
        let relay = RelayStatus { from_node_id, to_node_id, publishers: 3, condition, up, round_trip_ms, loss_percent };
        Box::pin(std::future::ready(vec![relay]))
    }
}

fn answer(offer: &str) -> String {
    let line = |line: &str| {
        let (kind, _) = line.split_once(' ').expect("a kind");
        let port = if line.contains("profile-level-id=000000") { 0 } else { 9 };
        format!("\r\nm={kind} {port} UDP/TLS/RTP/SAVPF 96")
    };
    format!("v=0 answer{}", offer.split("\nm=").skip(1).map(line).collect::<String>())
}

/// A server and its services.
pub(crate) struct World {
    pub(crate) directory: Arc<Local>,
    pub(crate) media: Arc<FakeMedia>,
    pub(crate) peers: Arc<FakePeers>,
    pub(crate) storage: Arc<FakeStorage>,
    pub(crate) tokens: Tokens,
    pub(crate) services: Services,
    pub(crate) whiteboards: Whiteboards,
    pub(crate) settings: Settings,
    pub(crate) router: Router,
}

/// A complete response.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) text: String,
}

impl Answer {
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|_| panic!("not JSON: {}", self.text))
    }

    pub(crate) fn code(&self) -> String {
        self.json()["code"].as_str().unwrap_or_default().to_owned()
    }

    pub(crate) fn paths(&self) -> Vec<String> {
        let errors = self.json()["errors"].as_array().cloned().unwrap_or_default();
        errors.iter().map(|error| error["path"].as_str().unwrap_or_default().to_owned()).collect()
    }
}

impl World {
    pub(crate) fn new() -> Self {
        Self::with_directory(|directory| directory)
    }

    /// Creates a server whose directory is wrapped by `wrap`.
    pub(crate) fn with_directory<D: Directory>(wrap: impl FnOnce(Arc<Local>) -> Arc<D>) -> Self {
        let directory = Arc::new(Local::single(Clock::system(), 1));
        let media = Arc::new(FakeMedia::of((NodeId::new(1), directory.epoch())));
        let turn = Turn { urls: vec!["turn:turn.example.org:3478".to_owned()], secret: "north".to_owned() };
        let keyring = Keyring::generate().expect("random numbers");
        let settings = Settings {
            guest_tokens: true,
            turn: Some(turn),
            speech_recognition: true,
            transcribes: true,
            summarises: true,
            ..Settings::new(SECRET.to_vec(), Arc::new(keyring))
        };
        let (peers, storage) = (Arc::<FakePeers>::default(), Arc::<FakeStorage>::default());
        let services = Services {
            directory: wrap(Arc::clone(&directory)) as _,
            media: Arc::clone(&media) as _,
            metrics: Arc::new(|| "up 1\n".to_owned()),
            clock: Clock::system(),
            problem: Arc::new(|| None),
            loads: Loads::new(LoadLimits::percent(70, 90)),
            room_bus: RoomBus::default(),
            weak_connections: WeakConnections::default(),
            peers: Arc::clone(&peers) as _,
            relays: Arc::clone(&media) as _,
            encoders: Arc::new(encoders::FakeEncoders(Ok(directory.status().node))),
            storage: Arc::clone(&storage) as _,
        };
        let whiteboards = Whiteboards::new(services.room_bus.clone());
        let router = Server::new(settings.clone(), services.clone(), whiteboards.clone()).router();
        Self { directory, media, peers, storage, tokens: Tokens::new(SECRET), services, whiteboards, settings, router }
    }

    /// A new server with these settings and services.
    pub(crate) fn server(&self) -> Server {
        Server::new(self.settings.clone(), self.services.clone(), self.whiteboards.clone())
    }

    /// Another node of the same cluster.
    pub(crate) async fn second_node(&self) -> Self {
        self.on_node(self.add_node().await)
    }

    /// Another node in the zone of this one.
    pub(crate) async fn neighbour(&self) -> Self {
        let (node, _) = self.add_node().await;
        let state = self.directory.read_local();
        let [this, new] = [self.media.node().0, node].map(|id| state.node(id).expect("registered").clone());
        let (addresses, zone, version) = (new.addresses, this.zone, new.version);
        let register = Command::RegisterNode { node, addresses, workers: 1, zone, version };
        let registered = self.directory.propose(None, register).await;
        let Ok(Written { applied: Applied::Registered { epoch }, .. }) = registered else { panic!("{registered:?}") };
        self.on_node((node, epoch))
    }

    fn on_node(&self, node: (NodeId, u64)) -> Self {
        let media = Arc::new(FakeMedia::of(node));
        let services = Services { media: Arc::clone(&media) as _, ..self.services.clone() };
        let (settings, whiteboards) = (self.settings.clone(), self.whiteboards.clone());
        let router = Server::new(settings.clone(), services.clone(), whiteboards.clone()).router();
        let (directory, peers) = (Arc::clone(&self.directory), Arc::clone(&self.peers));
        let storage = Arc::clone(&self.storage);
        Self { directory, media, peers, storage, tokens: Tokens::new(SECRET), services, whiteboards, settings, router }
    }

    /// Creates a server with these settings.
    pub(crate) fn with(settings: Settings) -> Self {
        let world = Self { settings, ..Self::new() };
        Self { router: world.server().router(), ..world }
    }

    /// Creates a server with an empty directory, since a cluster version never falls.
    pub(crate) async fn at_cluster_version(version: u8) -> Self {
        let world = Self::new();
        world.directory.restore(Arc::default());
        world.register_node(NodeId::new(1), "127.0.0.1:4500", Node::version_of("test", FORMAT)).await;
        world.directory.propose(None, Command::SetClusterVersion { version }).await.expect("a known version");
        world
    }

    /// Creates a listening server, which sessions need in order to receive events. Dropping the tasks stops it.
    pub(crate) async fn listening() -> (Self, JoinSet<()>) {
        let world = Self::new();
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let server = world.server();
        let (router, mut task) = (server.router(), JoinSet::new());
        task.spawn(server.run(listener, CancellationToken::new()));
        (Self { router, ..world }, task)
    }

    /// A user token for a user of the tenant `campus_123`.
    pub(crate) fn token(&self, user: &str) -> String {
        self.token_of(user, "campus_123")
    }

    pub(crate) fn token_of(&self, user: &str, tenant: &str) -> String {
        self.token_with(user, tenant, None)
    }

    /// A user token with a user type, such as `admin`.
    pub(crate) fn token_with(&self, user: &str, tenant: &str, user_type: Option<&str>) -> String {
        let user = User {
            id: user.parse().expect("a user id"),
            tenant: tenant.parse().expect("a tenant id"),
            name: Some(user.to_owned()),
            email: Some(format!("{user}@example.org")),
            user_type: user_type.map(str::to_owned),
            other_emails: Vec::new(),
            picture: Some(format!("https://example.org/{user}.jpg")),
        };
        let lifetime = Duration::from_mins(5);
        self.tokens.issue_user(&user, Clock::system().now().max(self.services.clock.now()), lifetime).expect("a token")
    }

    /// Sends a request and returns the response before its body is complete. Reading the body fails if the response
    /// differs from the OpenAPI document.
    pub(crate) async fn respond(&self, request: Request<Body>) -> Response {
        let (method, path) = (request.method().clone(), request.uri().path().to_owned());
        let response = self.router.clone().oneshot(request).await.expect("the router answers");
        conformance::validated(method, path, response).await
    }

    pub(crate) async fn send(&self, request: Request<Body>) -> Answer {
        let path = request.uri().path().to_owned();
        let (parts, body) = self.respond(request).await.into_parts();
        let bytes = to_bytes(body, 1 << 20).await.expect("a body");
        let kind = parts.headers.get("content-type").map_or(&[][..], |kind| kind.as_bytes());
        let is_binary = kind.starts_with(b"audio/") || parts.status.is_success() && path.ends_with("/sealed");
        let text = if is_binary { format!("{bytes:?}") } else { String::from_utf8(bytes.to_vec()).expect("a text") };
        Answer { status: parts.status, headers: parts.headers, text }
    }

    pub(crate) async fn ask(&self, method: &str, path: &str, token: Option<&str>, body: Option<&Value>) -> Answer {
        self.send(request(method, path, token, body.map(Value::to_string))).await
    }

    /// Sends a body with any content type.
    pub(crate) async fn ask_as(
        &self,
        method: &str,
        path: &str,
        token: Option<&str>,
        kind: &'static str,
        body: String,
    ) -> Answer {
        let mut request = request(method, path, token, Some(body));
        request.headers_mut().insert("content-type", HeaderValue::from_static(kind));
        self.send(request).await
    }

    /// Creates a meeting and returns its id.
    pub(crate) async fn meeting(&self, token: &str, body: &Value) -> String {
        let answer = self.ask("POST", "/api/meeting", Some(token), Some(body)).await;
        assert_eq!(answer.status, StatusCode::CREATED, "{}", answer.text);
        answer.json()["data"]["id"].as_str().expect("an id").to_owned()
    }

    /// Creates and starts a meeting. Returns its id and the user token of its host.
    pub(crate) async fn live(&self) -> (String, String) {
        let host = self.token("host");
        let body = serde_json::json!({"meeting_name": "Standup", "participants": ["bob"]});
        let id = self.meeting(&host, &body).await;
        let answer = self.ask("POST", &format!("/api/meeting/{id}/start"), Some(&host), None).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
        (id, host)
    }

    /// Adds a node to the directory, to which people could move. Returns its id and epoch.
    pub(crate) async fn add_node(&self) -> (NodeId, u64) {
        self.add_node_at("127.0.0.1:5500").await
    }

    /// Adds a node with this HTTP address, as [`World::add_node`] does.
    pub(crate) async fn add_node_at(&self, http: &str) -> (NodeId, u64) {
        self.add_node_of(http, Node::version_of(env!("CARGO_PKG_VERSION"), FORMAT)).await
    }

    /// Adds a node that runs the given program version.
    pub(crate) async fn add_node_of(&self, http: &str, version: String) -> (NodeId, u64) {
        let at = |port| SocketAddr::from(([127, 0, 0, 1], port));
        let token = uuid::Uuid::now_v7().as_u128();
        let expires = Timestamp::from_millis(Clock::system().now().millis() + 60_000);
        let admitted = self.directory.propose(None, Command::AdmitNode { token, expires, control: at(5600) }).await;
        let Ok(Written { applied: Applied::Admitted { node }, .. }) = admitted else { panic!("{admitted:?}") };
        (node, self.register_node(node, http, version).await)
    }

    /// Registers a node that was newly admitted or has been declared down. Returns its new epoch.
    pub(crate) async fn register_node(&self, node: NodeId, http: &str, version: String) -> u64 {
        let at = |port| SocketAddr::from(([127, 0, 0, 1], port));
        let addresses =
            NodeAddresses { http: http.parse().expect("an address"), control: at(5600), media_link: at(5700) };
        let zone = "north".to_owned();
        let register = Command::RegisterNode { node, addresses, workers: 1, zone, version };
        let registered = self.directory.propose(None, register).await;
        let Ok(Written { applied: Applied::Registered { epoch }, .. }) = registered else { panic!("{registered:?}") };
        epoch
    }

    /// Archives all meetings that can be archived, as the leader does. Returns the number of meetings with archives.
    pub(crate) async fn archive(&self) -> usize {
        let archives = Archives::new(Arc::clone(&self.directory) as _, Arc::clone(&self.storage) as _);
        recorder::join_parts(self).await;
        let state = self.directory.read_local();
        for meeting in state.meetings() {
            archives.archive(meeting.id, state.now()).await.expect("an archive");
        }
        let state = self.directory.read_local();
        let series = state.meetings().filter(|one| !state.archives_for(one.id, Need::Everything).is_empty());
        state.meeting_counts().1 + series.count()
    }

    /// Opens a session for a participant, as signalling does.
    pub(crate) async fn connect(&self, meeting: &str, participant: &str) {
        let (node, node_epoch) = self.media.node();
        let meeting = meeting.parse().expect("a meeting id");
        let command = Command::OpenSession {
            meeting,
            participant: participant.parse().expect("a participant id"),
            session: SessionId::from_uuid(uuid::Uuid::now_v7()),
            node,
            node_epoch,
            worker: 0,
        };
        self.directory.propose(Some(meeting), command).await.expect("a session");
    }

    /// Puts a participant into the waiting room, as signalling does.
    pub(crate) async fn wait_for_host(&self, meeting: &str, participant: &str) {
        let (node, node_epoch) = self.media.node();
        let meeting = meeting.parse().expect("a meeting id");
        let participant = participant.parse().expect("a participant id");
        let wait = SessionId::from_uuid(uuid::Uuid::now_v7());
        let command = Command::StartWaiting { meeting, participant, wait, node, node_epoch };
        self.directory.propose(Some(meeting), command).await.expect("a place in the waiting room");
    }

    /// Joins as a user and returns the room token.
    pub(crate) async fn room_token(&self, meeting: &str, user: &str) -> String {
        let path = format!("/api/meeting/{meeting}/join");
        let answer = self.ask("POST", &path, Some(&self.token(user)), Some(&serde_json::json!({}))).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
        answer.json()["data"]["access_token"].as_str().expect("a room token").to_owned()
    }
}

pub(crate) fn request(method: &str, path: &str, token: Option<&str>, body: Option<String>) -> Request<Body> {
    let mut request = Request::builder().method(method).uri(path);
    if let Some(token) = token {
        request = request.header("authorization", format!("Bearer {token}"));
    }
    if body.is_some() {
        request = request.header("content-type", "application/json");
    }
    request.body(body.map_or_else(Body::empty, Body::from)).expect("a request")
}

/// An SDP offer for WHIP or WHEP, depending on the path.
pub(crate) fn offer(path: &str) -> String {
    let direction = if path.starts_with("/whip/") { "sendonly" } else { "recvonly" };
    format!("v=0\r\nm=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=mid:a\r\na={direction}\r\na=rtpmap:111 opus/48000/2\r\n")
}
