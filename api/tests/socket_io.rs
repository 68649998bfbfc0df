//! Socket.IO, as its clients use it.

use std::collections::VecDeque;
use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use plenary_directory::model::{MeetingId, ParticipantId, ParticipantStatus};
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

use crate::support::World;
use crate::support::socket::{DEADLINE, LiveServer};

/// A client on a WebSocket.
pub(crate) struct Client {
    pub(crate) socket: WebSocketStream<MaybeTlsStream<TcpStream>>,
    /// Events that arrived while the client waited for something else.
    events: VecDeque<(String, Value)>,
    id: u64,
}

fn url(server: &LiveServer, query: &str) -> String {
    server.url.replace("/ws", &format!("/socket.io/?EIO=4&transport=websocket{query}"))
}

impl Client {
    /// Connects, or returns the reason for the refusal.
    pub(crate) async fn connect(server: &LiveServer, auth: Value) -> Result<Self, String> {
        Self::connect_with(server, None, auth).await
    }

    /// Like [`Self::connect`], with the header `Authorization`.
    async fn connect_with(server: &LiveServer, authorization: Option<&str>, auth: Value) -> Result<Self, String> {
        let mut request = url(server, "").into_client_request().expect("a URL");
        if let Some(value) = authorization {
            request.headers_mut().insert("authorization", value.parse().expect("a value"));
        }
        let (socket, _) = connect_async(request).await.expect("a connection");
        let mut client = Self { socket, events: VecDeque::new(), id: 0 };
        assert!(client.packet().await.expect("a packet").starts_with("0{"));
        client.send(format!("40{auth}")).await;
        let answer = client.packet().await.expect("a packet");
        match answer.strip_prefix("44") {
            Some(refusal) => {
                let refusal: Value = serde_json::from_str(refusal).expect("JSON");
                Err(refusal["message"].as_str().expect("a text").to_owned())
            }
            None => Ok(client),
        }
    }

    async fn send(&mut self, packet: String) {
        self.socket.send(Message::text(packet)).await.expect("an open socket");
    }

    /// Returns the next packet, or `None` at the end. Answers pings.
    async fn packet(&mut self) -> Option<String> {
        loop {
            match timeout(DEADLINE, self.socket.next()).await.expect("a packet in time") {
                Some(Ok(Message::Text(text))) if text == "2" => self.send("3".to_owned()).await,
                Some(Ok(Message::Text(text))) => return Some(text.to_string()),
                Some(Ok(Message::Ping(_) | Message::Pong(_) | Message::Binary(_) | Message::Frame(_))) => {}
                Some(Ok(Message::Close(_)) | Err(_)) | None => return None,
            }
        }
    }

    /// Sends an event and returns its acknowledgement.
    pub(crate) async fn emit(&mut self, event: &str, data: Value) -> Value {
        self.emit_packet(&json!([event, data]).to_string()).await
    }

    /// Like [`Self::emit`], for the JSON of the name and all arguments.
    async fn emit_packet(&mut self, event: &str) -> Value {
        self.id += 1;
        let id = self.id;
        self.send(format!("42{id}{event}")).await;
        let start = format!("43{id}[");
        loop {
            let packet = self.packet().await.unwrap_or_else(|| panic!("closed before the acknowledgement of {event}"));
            if let Some(answer) = packet.strip_prefix(&start) {
                return serde_json::from_str(answer.strip_suffix(']').expect("a list")).expect("JSON");
            }
            self.events.extend(event_in(&packet));
        }
    }

    /// Waits for an event.
    pub(crate) async fn on(&mut self, wanted: &str) -> Value {
        loop {
            let event = match self.events.pop_front() {
                Some(event) => Some(event),
                None => event_in(&self.packet().await.unwrap_or_else(|| panic!("closed before {wanted}"))),
            };
            if let Some((_, data)) = event.filter(|(name, _)| name == wanted) {
                return data;
            }
        }
    }

    /// Waits until the server closes the connection.
    async fn closed(&mut self) {
        while self.packet().await.is_some() {}
    }
}

fn event_in(packet: &str) -> Option<(String, Value)> {
    serde_json::from_str(packet.strip_prefix("42")?).ok()
}

async fn status(server: &LiveServer, meeting: &str, joined: &Value, wanted: ParticipantStatus) {
    let meeting: MeetingId = meeting.parse().expect("a meeting id");
    let participant: ParticipantId = joined["participant"].as_str().and_then(|id| id.parse().ok()).expect("an id");
    server.until(|state| state.participant(meeting, participant).is_some_and(|one| one.status == wanted)).await;
}

#[tokio::test]
async fn clients_of_socket_io_and_of_signalling_meet() {
    let server = LiveServer::new().await;
    let (meeting, host) = server.world.live().await;
    let (mut ada, _) = server.joined(&meeting, "host").await;
    let mut bob = Client::connect(&server, json!({"token": server.world.token("bob")})).await.expect("a connection");
    let early = bob.emit("send-message", json!("hello")).await;
    assert_eq!((&early["success"], &early["code"]), (&json!(false), &json!("NOT_JOINED")));
    let joined = bob.emit("join-meeting", json!({"meeting": meeting})).await;
    assert_eq!((&joined["success"], &joined["data"]["status"]), (&json!(true), &json!("joined")), "{joined}");
    assert!(bob.on("standbys").await["ticket"].is_string());
    let roster = ada.push("roster").await;
    assert_eq!(roster["changes"][0]["member"]["name"], "bob");

    assert_eq!(bob.emit("send-message", json!({"message": "hello"})).await["success"], true);
    assert_eq!(bob.on("new-message").await["message"], "hello");
    assert_eq!(ada.push("message").await["message"], "hello");
    assert_eq!(bob.emit("hand:raise", Value::Null).await["success"], true);
    assert_eq!(bob.on("hand:raise").await["participant_id"], joined["data"]["participant"]);
    let asked = ada.ask(json!({"type": "attributes", "attributes": {"seat": "4"}})).await;
    assert_eq!(asked["type"], "ok");
    assert_eq!(bob.on("participant-changed").await["attributes"]["seat"], "4");
    assert_eq!(bob.emit("offer", json!({"sdp": "v=0", "tracks": [], "slots": []})).await["data"]["sdp"], "v=0 answer");
    assert_eq!(bob.emit("no-such-event", json!({})).await["code"], "UNKNOWN_TYPE");

    let end = server.world.ask("POST", &format!("/api/meeting/{meeting}/end"), Some(&host), None).await;
    assert!(end.status.is_success(), "{}", end.text);
    assert_eq!(bob.on("closed").await["code"], "meeting_ended");
    assert_eq!(bob.on("standbys").await["ticket"], Value::Null, "nothing to continue");
    let again = bob.emit("join-meeting", json!(meeting)).await;
    assert_eq!(again["code"], "MEETING_ENDED", "the connection can be used for another meeting: {again}");
}

#[tokio::test]
async fn a_client_that_waits_for_another_meeting_stays_in_the_first_one() {
    let server = LiveServer::new().await;
    let (first, host) = server.world.live().await;
    let body = json!({"meeting_name": "Second", "participants": ["bob"], "require_host_approval": true});
    let second = server.world.meeting(&host, &body).await;
    server.world.ask("POST", &format!("/api/meeting/{second}/start"), Some(&host), None).await;
    let (mut ada, _) = server.joined(&first, "host").await;
    let auth = json!({"token": server.world.token("bob"), "meeting": first});
    let mut bob = Client::connect(&server, auth).await.expect("a connection");
    let joined = bob.on("joined").await;

    let waits = json!({"success": true, "data": {"status": "waiting", "for": "host"}});
    assert_eq!(bob.emit("join-meeting", json!(second)).await, waits);
    assert_eq!(bob.emit("send-message", json!("I have to wait")).await["success"], true);
    assert_eq!(ada.push("message").await["message"], "I have to wait");
    assert_eq!(bob.on("new-message").await["message"], "I have to wait");
    assert_eq!(bob.emit("leave-meeting", Value::Null).await["success"], true);
    let closed = bob.on("closed").await;
    assert_eq!((&closed["code"], &closed["meeting"]), (&json!("left"), &json!(second)), "he only stops waiting");
    assert_eq!(bob.emit("send-message", json!("I am back")).await["success"], true);

    assert_eq!(bob.emit("join-meeting", json!(second)).await, waits);
    let admit = format!("/api/meeting/{second}/waiting-room/admit-all");
    let admitted = server.world.ask("POST", &admit, Some(&host), None).await;
    assert!(admitted.status.is_success(), "{}", admitted.text);
    assert_eq!(bob.on("joined").await["meeting"]["id"], *second);
    status(&server, &first, &joined, ParticipantStatus::Left).await;
}

#[tokio::test]
async fn an_event_that_is_too_long_ends_the_connection_with_a_reason() {
    let server = LiveServer::new().await;
    let (meeting, _) = server.world.live().await;
    let auth = json!({"token": server.world.token("bob"), "meeting": meeting});
    let mut bob = Client::connect(&server, auth).await.expect("a connection");
    bob.on("joined").await;
    // This message is larger than the buffers between client and server, so it is never sent completely.
    let (mut sink, stream) = bob.socket.split();
    let long = format!("42{}", json!(["send-message", "x".repeat(10_000_000)]));
    let events = async {
        let texts = stream.filter_map(async |message| message.ok()?.into_text().ok());
        let events = texts.filter_map(async |text| event_in(&text));
        events.collect::<Vec<(String, Value)>>().await
    };
    let (_, events) = tokio::join!(sink.send(Message::text(long)), timeout(DEADLINE, events));
    let events = events.expect("an end in time");
    let (name, closed) = events.last().expect("a reason");
    assert_eq!((&**name, &closed["code"], &closed["rejoin"]), ("closed", &json!("MESSAGE_TOO_LARGE"), &json!(true)));
}

#[tokio::test]
async fn a_token_is_checked_before_the_client_is_connected_and_guests_need_none() {
    let server = LiveServer::new().await;
    let refused = Client::connect(&server, json!({"token": "nonsense"})).await.err().expect("a refusal");
    assert!(refused.starts_with("INVALID_TOKEN: "), "{refused}");
    let host = server.world.token("host");
    let body = json!({"meeting_name": "Open", "guests_allowed": true, "waiting_room_enabled": true});
    let meeting = server.world.meeting(&host, &body).await;
    let path = format!("/api/meeting/{meeting}");
    server.world.ask("POST", &format!("{path}/start"), Some(&host), None).await;
    let mut guest = Client::connect(&server, json!({})).await.expect("a connection");
    let nameless = guest.emit("join-meeting", json!({"meeting": meeting})).await;
    assert_eq!(nameless["errors"][0]["path"], "participant_name", "{nameless}");
    let waits = guest.emit("join-meeting", json!({"meeting": meeting, "participant_name": "Eve"})).await;
    assert_eq!(waits, json!({"success": true, "data": {"status": "waiting", "for": "host"}}));
    let admitted = server.world.ask("POST", &format!("{path}/waiting-room/admit-all"), Some(&host), None).await;
    assert!(admitted.status.is_success(), "{}", admitted.text);
    assert_eq!(guest.on("joined").await["status"], "joined");
    let refused = guest.emit("rest", json!({"path": ""})).await;
    assert!(refused["message"].as_str().is_some_and(|message| message.starts_with("a room token")), "{refused}");
}

#[tokio::test]
async fn a_client_that_connects_anew_is_the_same_participant_and_others_notice_nothing() {
    let server = LiveServer::new().await;
    let (meeting, _) = server.world.live().await;
    let (mut ada, _) = server.joined(&meeting, "host").await;
    let auth = json!({"token": server.world.token("bob"), "meeting": meeting});
    let mut bob = Client::connect(&server, auth.clone()).await.expect("a connection");
    let joined = bob.on("joined").await;
    let ticket = bob.on("standbys").await["ticket"].clone();
    assert_eq!(bob.emit("hand:raise", Value::Null).await["success"], true);
    // The same notification may also say that Bob has joined.
    let has_hand = |change: &Value| change["member"]["hand_raised_at"].is_string();
    ada.until("the hand", |frame| frame["changes"].as_array().is_some_and(|changes| changes.iter().any(has_hand)))
        .await;

    // Disconnect without a closing handshake, as in a network failure.
    drop(bob);
    let mut auth = auth;
    auth["ticket"] = ticket;
    let mut bob = Client::connect(&server, auth).await.expect("a connection");
    let again = bob.on("joined").await;
    assert_eq!(again["participant"], joined["participant"]);
    let seen = ada.push("roster").await;
    let member = &seen["changes"][0]["member"];
    assert_eq!((&member["id"], member["reconnecting"].as_bool()), (&joined["participant"], Some(false)), "{seen}");
    assert!(member["hand_raised_at"].is_string(), "{seen}");

    bob.send("41".to_owned()).await;
    status(&server, &meeting, &joined, ParticipantStatus::Left).await;
    assert_eq!(ada.push("roster").await["changes"][0]["change"], "left");
}

#[tokio::test]
async fn a_ticket_resumes_a_session_after_the_key_of_the_token_was_replaced() {
    let server = LiveServer::new().await;
    let (meeting, _) = server.world.live().await;
    let auth = json!({"token": server.world.token("bob"), "meeting": meeting});
    let mut bob = Client::connect(&server, auth).await.expect("a connection");
    let joined = bob.on("joined").await;
    let ticket = bob.on("standbys").await["ticket"].clone();
    drop(bob);

    let user = server.world.tokens.verify_user(&server.world.token("bob")).expect("valid");
    let old_keys = plenary_api::auth::Tokens::new(b"the secret before the replacement");
    let token = old_keys.issue_user(&user, server.world.services.clock.now(), Duration::from_hours(1)).expect("signed");
    let with = |ticket: Value| json!({"token": token, "meeting": meeting, "ticket": ticket});
    assert!(Client::connect(&server, with(json!("forged"))).await.is_err());
    let mut bob = Client::connect(&server, with(ticket)).await.expect("a connection");
    assert_eq!(bob.on("joined").await["participant"], joined["participant"]);
}

#[tokio::test]
async fn the_token_can_be_in_the_header_authorization() {
    let server = LiveServer::new().await;
    let (meeting, _) = server.world.live().await;
    let bob = format!("Bearer {}", server.world.token("bob"));
    let cyd = json!({"token": server.world.token("cyd")});
    for (header, auth, name) in
        [(&*bob, json!({}), "bob"), (&*bob, cyd.clone(), "cyd"), ("", cyd.to_string().into(), "cyd")]
    {
        let mut client = Client::connect_with(&server, Some(header), auth).await.expect("a connection");
        client.emit("join-meeting", json!(json!({"meeting": meeting}).to_string())).await;
        assert_eq!(client.emit("send-message", json!("hello")).await["data"]["participant_name"], name);
    }
    let refused = Client::connect_with(&server, Some("bearer nonsense"), json!({})).await.err().expect("a refusal");
    assert!(refused.starts_with("INVALID_TOKEN: "), "{refused}");
    // Basic credentials are meant for a proxy, so they don't count as a token.
    let mut guest = Client::connect_with(&server, Some("Basic YTpi"), json!({})).await.expect("a connection");
    let refused = guest.emit("join-meeting", json!({"meeting": meeting, "participant_name": "Eve"})).await;
    assert!(refused["message"].as_str().is_some_and(|message| message.contains("no token")), "{refused}");
}

#[tokio::test]
async fn an_event_meant_for_one_person_never_affects_everyone() {
    let server = LiveServer::new().await;
    let (meeting, _) = server.world.live().await;
    let ((mut bob, joined), (mut cyd, _)) =
        (server.joined(&meeting, "bob").await, server.joined(&meeting, "cyd").await);
    let (to, auth) = (&joined["participant"], json!({"token": server.world.token("host"), "meeting": meeting}));
    let mut host = Client::connect(&server, auth).await.expect("a connection");
    let me = host.on("joined").await["participant"].clone();
    let chat = |path: &str, body: Value| json!(["rest", {"method": "POST", "path": path, "body": body}]);
    let in_query = format!("chat?to={}", to.as_str().expect("an id"));
    let [recording, room] = ["recording", "room"].map(|kind| meeting.replace("meeting", kind));
    for (packet, named) in [
        (json!(["send-message", "psst", to]), "argument 2"),
        (json!(["send-message", format!("{{message=psst, to={to}}}")]), "not a JSON object"),
        (json!(["send-message", json!({"text": "psst", "participantId": to}).to_string()]), "`message`"),
        (json!(["send-message", {"message": "psst", "recipient": "bob"}]), "`recipient`"),
        (json!(["send-message", {"message": "psst", "participantId": to}]), "`participant_id`"),
        (chat("chat", json!({"message": "psst", "isPrivate": true})), "`isPrivate`"),
        (chat(&in_query, json!({"message": "psst"})), "query"),
        (chat("questions", json!({"text": "Why?", "is_anonymous": true})), "`anonymous`"),
        (chat("polls", json!({"question": "Why?", "options": ["a", "b"], "isAnonymous": true})), "`anonymous`"),
        (json!(["typing", {"toUser": to}]), "`to_user`"),
        (json!(["data", {"topic": "t", "payload": "psst", "target": to}]), "`target`"),
        (json!(["participant:mute", {"id": to}]), "`participant_ids`"),
        (json!(["recording:stop", {"id": recording}]), "`recording_id`"),
        (json!(["recording:start", {"room": room}]), "`room_id`"),
        (json!(["send-message", {"files": ["plan.pdf"]}]), "`files.0`"),
        (json!(["sendMessage", "psst"]), "did you mean `send-message`?"),
    ] {
        let refused = host.emit_packet(&packet.to_string()).await;
        assert!(refused["message"].as_str().is_some_and(|message| message.contains(named)), "{packet}: {refused}");
        assert_eq!(refused["success"], false, "{packet}");
    }
    let refused = host.emit_packet(r#"["participant:mute","\ud83d"]"#).await;
    assert!(refused["message"].as_str().is_some_and(|message| message.contains("surrogate")), "{refused}");

    host.emit("send-message", json!({"message": "psst", "to": to}).to_string().into()).await;
    let received = bob.push("message").await;
    assert_eq!((&received["message"], &received["to"]), (&json!("psst"), to));
    host.emit("send-message", json!({"message": "hello", "participantId": me})).await;
    assert_eq!(cyd.push("message").await["message"], "hello", "the first one that is for everybody");
}

/// Sends a long-polling request.
async fn poll(world: &World, method: &str, session: &str, body: Option<&str>) -> (u16, String) {
    let path = format!("/socket.io/?EIO=4&transport=polling{session}");
    let answer = world.ask_as(method, &path, None, "text/plain", body.unwrap_or_default().to_owned()).await;
    (answer.status.as_u16(), answer.text)
}

#[tokio::test]
async fn every_node_takes_the_requests_of_a_session() {
    let first = LiveServer::new().await;
    let second = LiveServer::with(first.world.second_node().await).await;
    let (meeting, _) = first.world.live().await;
    let (status, opened) = poll(&first.world, "GET", "", None).await;
    assert_eq!(status, 200, "{opened}");
    let opened: Value = serde_json::from_str(opened.strip_prefix('0').expect("an open packet")).expect("JSON");
    let id = opened["sid"].as_str().expect("an id");
    assert!(id.ends_with(".1"), "{id}");
    let session = format!("&sid={id}");

    let connect = format!("40{}", json!({"token": first.world.token("bob")}));
    assert_eq!(poll(&second.world, "POST", &session, Some(&connect)).await, (200, "ok".to_owned()));
    let (_, connected) = poll(&second.world, "GET", &session, None).await;
    assert!(connected.starts_with("40{"), "{connected}");

    // The WebSocket connects to the second node, which forwards it to the first.
    let (socket, _) = connect_async(url(&second, &session)).await.expect("a connection");
    let mut bob = Client { socket, events: VecDeque::new(), id: 0 };
    bob.send("2probe".to_owned()).await;
    assert_eq!(bob.packet().await.as_deref(), Some("3probe"));
    bob.send("5".to_owned()).await;
    let joined = bob.emit("join-meeting", json!({"meeting": meeting})).await;
    assert_eq!((&joined["success"], &joined["data"]["node"]), (&json!(true), &json!(1)), "{joined}");

    first.stop.cancel();
    bob.closed().await;
    first.world.peers.remove(first.world.services.media.node().0);
    let (status, gone) = poll(&second.world, "GET", &session, None).await;
    assert_eq!((status, gone.contains("Session ID unknown")), (400, true), "{gone}");
}

/// The number of acknowledgements that [`burst`] queues for the client.
const BURST: usize = 40;

/// Opens a session with more queued packets than fit into one response, and returns its query parameters.
async fn burst(server: &LiveServer) -> String {
    let (meeting, _) = server.world.live().await;
    let (mut ada, _) = server.joined(&meeting, "host").await;
    let (_, opened) = poll(&server.world, "GET", "", None).await;
    let opened: Value = serde_json::from_str(opened.strip_prefix('0').expect("an open packet")).expect("JSON");
    let session = format!("&sid={}", opened["sid"].as_str().expect("an id"));
    let connect = format!("40{}", json!({"token": server.world.token("bob"), "meeting": meeting}));
    poll(&server.world, "POST", &session, Some(&connect)).await;
    while !poll(&server.world, "GET", &session, None).await.1.contains("42[\"joined\"") {}
    // The node itself rejects these events, in order. A final chat message shows when it has handled them all.
    let events = (0..BURST).map(|id| format!(r#"42{id}["hand:lower",false]"#));
    let events: Vec<String> = events.chain([r#"42["send-message","done"]"#.to_owned()]).collect();
    poll(&server.world, "POST", &session, Some(&events.join("\x1e"))).await;
    ada.push("message").await;
    session
}

/// The number of the event that a packet acknowledges.
fn acknowledged(packet: &str) -> Option<usize> {
    packet.strip_prefix("43")?.split('[').next()?.parse().ok()
}

/// Polls once, and returns the numbers of the acknowledged events.
async fn poll_acknowledgements(world: &World, session: &str) -> Vec<usize> {
    let (status, packets) = poll(world, "GET", session, None).await;
    assert!(status == 200 && packets.split('\x1e').count() <= 16, "{status} {packets}");
    packets.split('\x1e').filter_map(acknowledged).collect()
}

#[tokio::test]
async fn a_long_poll_has_at_most_16_packets_on_every_node() {
    let first = LiveServer::new().await;
    let second = LiveServer::with(first.world.second_node().await).await;
    let (session, mut received) = (burst(&first).await, Vec::new());
    for world in [&second.world, &first.world, &second.world] {
        received.extend(poll_acknowledgements(world, &session).await);
    }
    assert_eq!(received, (0..BURST).collect::<Vec<_>>());
}

#[tokio::test]
async fn queued_poll_packets_arrive_before_websocket_packets() {
    let server = LiveServer::new().await;
    let session = burst(&server).await;
    let mut received = poll_acknowledgements(&server.world, &session).await;
    let (socket, _) = connect_async(url(&server, &session)).await.expect("a connection");
    let mut bob = Client { socket, events: VecDeque::new(), id: 100 };
    bob.send("2probe".to_owned()).await;
    while received.len() < BURST {
        received.extend(poll_acknowledgements(&server.world, &session).await);
    }
    assert_eq!(received, (0..BURST).collect::<Vec<_>>());
    assert_eq!(bob.packet().await.as_deref(), Some("3probe"));
    bob.send("5".to_owned()).await;
    assert_eq!(bob.emit("hand:raise", Value::Null).await["success"], true);
}

#[tokio::test]
async fn a_client_polls_again_when_the_node_stops_that_forwards_its_requests() {
    let first = LiveServer::new().await;
    let second = LiveServer::with(first.world.second_node().await).await;
    let (_, opened) = poll(&first.world, "GET", "", None).await;
    let opened: Value = serde_json::from_str(opened.strip_prefix('0').expect("an open packet")).expect("JSON");
    let session = format!("&sid={}", opened["sid"].as_str().expect("an id"));
    let connect = format!("40{}", json!({"token": first.world.token("bob")}));
    assert_eq!(poll(&second.world, "POST", &session, Some(&connect)).await.0, 200);

    // Poll only until the wanted packet arrives: once the queue is empty, a poll blocks until the next ping.
    let answers_until = async |world: &World, wanted: &str| {
        let polls = async {
            loop {
                let (status, packets) = poll(world, "GET", &session, None).await;
                assert_eq!(status, 200, "{packets}");
                if packets.contains(wanted) {
                    return packets;
                }
            }
        };
        timeout(DEADLINE, polls).await.expect("an answer in time")
    };
    answers_until(&second.world, "40{").await;
    second.stop.cancel();
    assert_eq!(answers_until(&second.world, "6").await, "6", "there is nothing, and the session goes on");
    assert_eq!(poll(&first.world, "POST", &session, Some(r#"421["send-message","hello"]"#)).await.0, 200);
    assert!(answers_until(&first.world, "431[").await.contains("NOT_JOINED"));
}

#[tokio::test]
async fn a_client_that_disappears_while_it_changes_to_a_websocket_does_not_stay_in_the_meeting() {
    let server = LiveServer::new().await;
    let (meeting, _) = server.world.live().await;
    let (_, opened) = poll(&server.world, "GET", "", None).await;
    let opened: Value = serde_json::from_str(opened.strip_prefix('0').expect("an open packet")).expect("JSON");
    let session = format!("&sid={}", opened["sid"].as_str().expect("an id"));
    let connect = format!("40{}", json!({"token": server.world.token("bob"), "meeting": meeting}));
    assert_eq!(poll(&server.world, "POST", &session, Some(&connect)).await.0, 200);
    let meeting: MeetingId = meeting.parse().expect("a meeting id");
    server.until(|state| state.connected_count(meeting) == 1).await;
    let (socket, _) = connect_async(url(&server, &session)).await.expect("a connection");
    drop(socket);
    server.until(|state| state.connected_count(meeting) == 0).await;
}

#[tokio::test]
async fn a_node_that_is_drained_sends_its_clients_to_another_one() {
    let first = LiveServer::new().await;
    let second = LiveServer::with(first.world.second_node().await).await;
    let (meeting, _) = first.world.live().await;
    let auth = json!({"token": first.world.token("bob"), "meeting": meeting});
    let mut bob = Client::connect(&first, auth.clone()).await.expect("a connection");
    let joined = bob.on("joined").await;
    assert_eq!(joined["node"], 1);
    first.clients.begin_drain();
    let now = tokio::time::Instant::now().into_std();
    assert_eq!(first.clients.ask_to_move(now, 5, plenary_protocol::MoveReason::Draining), 1);
    bob.closed().await;
    // Reconnect to the same node, since a load balancer may choose it again.
    let mut bob = Client::connect(&first, auth).await.expect("a connection");
    let again = bob.on("joined").await;
    assert_eq!((&again["participant"], &again["node"]), (&joined["participant"], &json!(second_id(&second))));
}

fn second_id(server: &LiveServer) -> u64 {
    server.world.services.media.node().0.number()
}

#[tokio::test]
async fn health_tells_the_truth_about_socket_io() {
    let world = World::new();
    let health = world.ask("GET", "/api/meeting/system/health", None, None).await.json();
    assert_eq!(health["data"]["services"]["socket_io"], "active");
    assert!(poll(&world, "GET", "", None).await.1.starts_with("0{"));
}
