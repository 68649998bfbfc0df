//! A tenant whose meetings are older than its policy, and everything that a policy can forbid there, over every transport.
//!
//! All meetings belong to one user, Ada. The attempts are hers, apart from those of a guest and of a LiveKit application.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::Arc;

use jsonwebtoken::{EncodingKey, Header};
use plenary_api::settings::{Limits, Settings};
use serde_json::{Value, json};
use tokio_tungstenite::connect_async;
use tokio_tungstenite::tungstenite::Error;

use super::recorder::Recorder;
use super::socket::{Client, LiveServer};
use super::{World, offer};
use crate::socket_io;

const TENANT: &str = "campus_123";

/// The error codes that count as a refusal. Someone who has lost their role gets another one than `POLICY_DENIED`.
const REFUSALS: [&str; 8] = [
    "POLICY_DENIED",
    "ACCESS_DENIED",
    "INVALID_TOKEN",
    "UNAUTHORIZED_RECORDING",
    "RECORDING_DISABLED",
    "AUTHENTICATION_REQUIRED",
    "ADMISSION_REQUIRED",
    "permission_denied",
];

pub(crate) const RIGHTS: [&str; 9] = [
    "host",
    "create_meetings",
    "personal_room",
    "invite_outsiders",
    "admit_guests",
    "record",
    "share_publicly",
    "encrypt",
    "stream",
];

/// The strictest value of each setting that can be locked.
pub(crate) fn strictest_settings() -> Value {
    json!({
        "waiting_room_enabled": true, "guests_allowed": false, "private_chat": "hosts",
        "chat_history": "hidden", "recording_access": "hosts", "recording_enabled": false,
    })
}

/// How Ada sends her requests in the call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Transport {
    Rest,
    WebSocket,
    SocketIo,
}

/// Something that a policy can forbid. Settings come first, so that no later attempt fails on a lock that was lifted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Attempt {
    TurnOffWaitingRoom,
    AllowGuests,
    OpenPrivateChat,
    ShowChatHistory,
    OfferTracks,
    EnableRecording,
    InviteMember,
    InviteOutsider,
    AdmitGuest,
    /// Makes a student co-host.
    Promote,
    Record,
    CreateWatchLink,
    SharePublicly,
    Create,
    CreateEncrypted,
    CreateWithOutsider,
    CreateWithAutoRecord,
    OpenPersonalRoom,
    /// Her WHIP client starts an instant meeting.
    StartByWhip,
    /// A guest's WHIP client joins a meeting that had no waiting room.
    GuestByWhip,
    /// A guest's WHEP player joins the same meeting.
    GuestByWhep,
    CreateLiveKitRoom,
    /// Changes `max_participants` of an existing room through LiveKit's server API.
    ResizeLiveKitRoom,
    JoinLiveKitRoom,
}

impl Attempt {
    pub(crate) const ALL: [Self; 24] = [
        Self::TurnOffWaitingRoom,
        Self::AllowGuests,
        Self::OpenPrivateChat,
        Self::ShowChatHistory,
        Self::OfferTracks,
        Self::EnableRecording,
        Self::InviteMember,
        Self::InviteOutsider,
        Self::AdmitGuest,
        Self::Promote,
        Self::Record,
        Self::CreateWatchLink,
        Self::SharePublicly,
        Self::Create,
        Self::CreateEncrypted,
        Self::CreateWithOutsider,
        Self::CreateWithAutoRecord,
        Self::OpenPersonalRoom,
        Self::StartByWhip,
        Self::GuestByWhip,
        Self::GuestByWhep,
        Self::CreateLiveKitRoom,
        Self::ResizeLiveKitRoom,
        Self::JoinLiveKitRoom,
    ];
}

enum Connection {
    Rest,
    WebSocket(Box<Client>),
    SocketIo(Box<socket_io::Client>),
}

pub(crate) struct Campus {
    pub(crate) server: Arc<LiveServer>,
    ada: String,
    connection: Connection,
    /// The live meeting that Ada is in, its finished recording, and the student in it.
    class: String,
    recording: String,
    student: String,
    /// A live meeting that is open to everyone.
    stream: String,
    /// For each round: a guest in the waiting room of the class, and an instant meeting that has not started.
    rounds: Vec<(String, String)>,
    livekit_key: Value,
}

/// A server without rate limits.
pub(crate) async fn server() -> LiveServer {
    LiveServer::with(World::with(Settings { limits: Limits::NONE, ..World::new().settings })).await
}

/// Sends an administrator's request, which has to succeed, and returns its data.
pub(crate) async fn as_admin(world: &World, method: &str, path: &str, body: Value) -> Value {
    succeed(world, method, path, Some(&world.token_with("root", TENANT, Some("admin"))), body).await
}

pub(crate) async fn succeed(world: &World, method: &str, path: &str, token: Option<&str>, body: Value) -> Value {
    let answer = world.ask(method, &format!("/api/{path}"), token, Some(&body).filter(|body| !body.is_null())).await;
    assert!(answer.status.is_success(), "{method} {path}: {}", answer.text);
    answer.json()["data"].take()
}

pub(crate) fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is no string")).to_owned()
}

/// A token that lasts a week, for tests that move the clock. `key` is the response to the key's creation.
pub(crate) fn livekit_token(key: &Value, identity: &str, grants: &Value) -> String {
    let exp = jsonwebtoken::get_current_timestamp() + 7 * 86_400;
    let claims = json!({"iss": key["id"], "exp": exp, "sub": identity, "video": grants});
    jsonwebtoken::encode(
        &Header::default(),
        &claims,
        &EncodingKey::from_secret(text(&key["secret"]).as_bytes()).unwrap(),
    )
    .unwrap()
}

/// Whether a response body reports success. Fails the test on errors that are no refusal.
fn is_allowed(body: &Value) -> bool {
    let Some(code) = body["code"].as_str().filter(|_| body["success"] != true) else { return true };
    assert!(REFUSALS.contains(&code), "{body}");
    false
}

impl Campus {
    /// `ada` is her user token. [`Self::attempt_all`] can be called `rounds` times.
    pub(crate) async fn new(
        server: impl Into<Arc<LiveServer>>,
        ada: String,
        transport: Transport,
        rounds: usize,
    ) -> Self {
        let server: Arc<LiveServer> = server.into();
        let world = &server.world;
        let post = async |path: &str, body: Value| succeed(world, "POST", path, Some(&ada), body).await;
        let class = json!({"meeting_name": "Class", "waiting_room_enabled": true, "participants": ["bob"]});
        let class = world.meeting(&ada, &class).await;
        let joined = post(&format!("meeting/{class}/join"), json!({})).await;
        let host = text(&joined["participant_id"]);
        let connection = match transport {
            Transport::Rest => {
                world.connect(&class, &host).await;
                Connection::Rest
            }
            Transport::WebSocket => {
                let mut client = server.connect().await;
                let join = json!({"type": "join", "token": joined["access_token"], "meeting": class});
                assert_eq!(client.ask(join).await["type"], "joined");
                Connection::WebSocket(Box::new(client))
            }
            Transport::SocketIo => {
                let auth = json!({"token": ada, "meeting": class});
                let mut client = socket_io::Client::connect(&server, auth).await.unwrap();
                client.on("joined").await;
                Connection::SocketIo(Box::new(client))
            }
        };
        let (join, bob) = (format!("meeting/{class}/join"), world.token_with("bob", TENANT, Some("student")));
        let student = text(&succeed(world, "POST", &join, Some(&bob), json!({})).await["participant_id"]);
        let recording = text(&post(&format!("meeting/{class}/recordings/start"), json!({})).await["id"]);
        Recorder::assigned(world, &class, &recording).await.finish(&host).await;
        // Turning off the waiting room must not admit the guests of later attempts.
        succeed(world, "PATCH", &format!("meeting/{class}"), Some(&ada), json!({"require_host_approval": true})).await;
        let mut prepared = Vec::new();
        for _ in 0..rounds {
            let guest = succeed(world, "POST", &join, None, json!({"participant_name": "Eve"})).await;
            let guest = text(&guest["participant_id"]);
            world.wait_for_host(&class, &guest).await;
            prepared.push((guest, world.meeting(&ada, &json!({"meeting_name": "Later"})).await));
        }
        let stream = world.meeting(&ada, &json!({"meeting_name": "Stream", "guests_allowed": true})).await;
        post(&format!("meeting/{stream}/start"), json!({})).await;
        post("me/room", json!({})).await;
        let livekit_key = as_admin(world, "POST", "livekit/keys", json!({"name": "App"})).await;
        let campus = Self { server, ada, connection, class, recording, student, stream, rounds: prepared, livekit_key };
        assert!(campus.create_livekit_room(json!({"name": "lab"})).await);
        campus
    }

    /// Makes all attempts, and returns whether each was allowed.
    pub(crate) async fn attempt_all(&mut self) -> Vec<(Attempt, bool)> {
        let (guest, instant) = self.rounds.pop().unwrap();
        let mut results = Vec::new();
        for attempt in Attempt::ALL {
            results.push((attempt, self.attempt(attempt, &guest, &instant).await));
        }
        results
    }

    async fn attempt(&mut self, attempt: Attempt, guest: &str, instant: &str) -> bool {
        let new_name = format!("new{}", self.rounds.len());
        let outsider = format!("{new_name}@elsewhere.example");
        let is_rest = matches!(self.connection, Connection::Rest);
        let (method, path, body) = match attempt {
            Attempt::TurnOffWaitingRoom => ("PATCH", String::new(), json!({"waiting_room_enabled": false})),
            Attempt::AllowGuests => ("PATCH", String::new(), json!({"guests_allowed": true})),
            Attempt::OpenPrivateChat => ("PATCH", String::new(), json!({"private_chat": "everyone"})),
            Attempt::ShowChatHistory => ("PATCH", String::new(), json!({"chat_history": "visible"})),
            Attempt::OfferTracks => ("PATCH", String::new(), json!({"recording_access": "tracks"})),
            Attempt::EnableRecording => ("PATCH", String::new(), json!({"features": {"recording_enabled": true}})),
            // `POST …/participants` takes no room token, so invitations from a call change the meeting's list.
            Attempt::InviteMember if !is_rest => ("PATCH", String::new(), json!({"participants": ["bob", new_name]})),
            Attempt::InviteOutsider if !is_rest => ("PATCH", String::new(), json!({"participants": ["bob", outsider]})),
            Attempt::InviteMember => ("POST", "participants".into(), json!({"participants": [{"user_id": new_name}]})),
            Attempt::InviteOutsider => ("POST", "participants".into(), json!({"participants": [{"email": outsider}]})),
            Attempt::AdmitGuest => ("POST", "waiting-room/admit".into(), json!({"participant_ids": [guest]})),
            Attempt::Promote => {
                ("PATCH", format!("participants/{}/role", self.student), json!({"new_role": "co_host"}))
            }
            Attempt::CreateWatchLink => ("PUT", "stream/link".into(), json!({})),
            Attempt::Record => ("POST", "recordings/start".into(), json!({})),
            Attempt::SharePublicly => {
                ("PUT", format!("recordings/{}/share", self.recording), json!({"audience": "anyone"}))
            }
            Attempt::Create => return self.create(json!({})).await,
            Attempt::CreateEncrypted => return self.create(json!({"e2ee": true})).await,
            Attempt::CreateWithOutsider => return self.create(json!({"participants": [outsider]})).await,
            Attempt::CreateWithAutoRecord => {
                return self.create(json!({"recording_config": {"auto_record": true}})).await;
            }
            Attempt::OpenPersonalRoom => return self.over_http("POST", "/api/me/room/open", &json!({})).await,
            Attempt::StartByWhip => return self.send_offer("whip", instant, Some(&self.ada)).await,
            Attempt::GuestByWhip => return self.send_offer("whip", &self.stream, None).await,
            Attempt::GuestByWhep => return self.send_offer("whep", &self.stream, None).await,
            Attempt::CreateLiveKitRoom => return self.create_livekit_room(json!({"name": new_name})).await,
            Attempt::ResizeLiveKitRoom => {
                return self
                    .create_livekit_room(json!({"name": "lab", "maxParticipants": 50 + self.rounds.len()}))
                    .await;
            }
            Attempt::JoinLiveKitRoom => return self.join_livekit_room(&new_name).await,
        };
        let mut request = json!({"method": method, "path": path, "body": body});
        match &mut self.connection {
            Connection::Rest => {
                let path = format!("/api/meeting/{}/{path}", self.class);
                self.over_http(method, path.trim_end_matches('/'), &body).await
            }
            Connection::WebSocket(client) => {
                request["type"] = "rest".into();
                let reply = client.ask(request).await;
                assert_eq!(reply["type"], "response", "{reply}");
                is_allowed(&reply["body"])
            }
            Connection::SocketIo(client) => is_allowed(&client.emit("rest", request).await),
        }
    }

    async fn over_http(&self, method: &str, path: &str, body: &Value) -> bool {
        is_allowed(&self.server.world.ask(method, path, Some(&self.ada), Some(body)).await.json())
    }

    async fn create(&self, mut body: Value) -> bool {
        body["meeting_name"] = "New".into();
        self.over_http("POST", "/api/meeting", &body).await
    }

    async fn send_offer(&self, protocol: &str, meeting: &str, token: Option<&str>) -> bool {
        let path = format!("/{protocol}/{meeting}?name=Camera");
        let answer = self.server.world.ask_as("POST", &path, token, "application/sdp", offer(&path)).await;
        assert!(matches!(answer.status.as_u16(), 201 | 401 | 403), "{}", answer.text);
        answer.status.is_success()
    }

    async fn create_livekit_room(&self, room: Value) -> bool {
        let token = livekit_token(&self.livekit_key, "server", &json!({"roomCreate": true}));
        let answer = self.server.world.ask("POST", "/twirp/livekit.RoomService/CreateRoom", Some(&token), Some(&room));
        is_allowed(&answer.await.json())
    }

    async fn join_livekit_room(&self, identity: &str) -> bool {
        let token = livekit_token(&self.livekit_key, identity, &json!({"room": "lab", "roomJoin": true}));
        match connect_async(format!("{}?access_token={token}", self.server.url.replace("/ws", "/rtc"))).await {
            Ok(_) => true,
            Err(Error::Http(response)) if response.status() == 403 => false,
            Err(error) => panic!("{error}"),
        }
    }
}
