//! Sessions that continue on another connection, as on another node.

use std::sync::Arc;

use futures_util::future::{BoxFuture, FutureExt};
use parking_lot::Mutex;
use plenary_api::auth::Ticket;
use plenary_api::ports::media::{Media, MediaCommand};
use plenary_api::settings::Settings;
use plenary_directory::changes::Changes;
use plenary_directory::directory::{Directory, ProposeError, RaftStatus, ReadError, Written};
use plenary_directory::local::Local;
use plenary_directory::model::versions::FORMAT;
use plenary_directory::model::{Author, MeetingId, Node, NodeId, ParticipantId, ParticipantStatus, SessionId};
use plenary_directory::state::{Command, State};
use plenary_protocol::MoveReason;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::features::participants::{later, recurring};
use crate::support::socket::{Client, DEADLINE, LiveServer};
use crate::support::{World, request};

fn resume(meeting: &str, joined: &Value) -> Value {
    let tracks = json!([{"source": "microphone", "muted": true}]);
    json!({"type": "join", "token": joined["resume"]["ticket"], "meeting": meeting,
           "resume": {"session": joined["session"], "tracks": tracks}})
}

async fn change_of(client: &mut Client, id: &Value) -> Value {
    let changes = client.until("a change", |frame| {
        let changes = frame["changes"].as_array();
        changes.is_some_and(|changes| changes.iter().any(|one| one["member"]["id"] == *id || one["id"] == *id))
    });
    changes.await["changes"][0].clone()
}

#[tokio::test]
async fn a_client_continues_with_its_ticket_while_there_is_no_quorum() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let (mut bob, first) = open.joined(&meeting, "bob").await;
    let me = &first["participant"];
    assert_eq!(change_of(&mut ada, me).await["change"], "set");
    assert_eq!(bob.ask(json!({"type": "hand", "raised": true})).await["type"], "ok");
    let raised = change_of(&mut ada, me).await["member"]["hand_raised_at"].clone();

    let mut standby = open.connect().await;
    let ticket = &first["resume"]["ticket"];
    let reply = standby.ask(json!({"type": "stand_by", "ticket": ticket})).await;
    assert_eq!((&reply["type"], &reply["node"]), (&json!("standing_by"), &json!(1)));

    open.world.directory.set_available(false);
    let second = standby.ask(resume(&meeting, &first)).await;
    assert_eq!((&second["type"], &second["participant"]), (&json!("joined"), me), "{second}");
    assert_ne!(second["session"], first["session"]);
    let answer = standby.ask(json!({"type": "offer", "sdp": "v=0", "tracks": [], "slots": []})).await;
    assert_eq!(answer["type"], "answer", "media starts without the directory");
    open.world.directory.set_available(true);

    let change = change_of(&mut ada, me).await;
    assert_eq!(change["member"]["tracks"], json!([{"source": "microphone", "muted": true}]));
    assert_eq!((&change["member"]["hand_raised_at"], &change["member"]["reconnecting"]), (&raised, &json!(false)));

    // Closing the old connection afterwards changes nothing.
    assert_eq!(bob.ask(json!({"type": "leave"})).await["type"], "ok");
    assert_eq!(bob.push("closed").await["code"], "left");
    assert_eq!(standby.ask(json!({"type": "publish", "tracks": []})).await["type"], "ok");
    let change = change_of(&mut ada, me).await;
    assert_eq!((&change["change"], &change["member"]["tracks"]), (&json!("set"), &json!([])));
}

#[tokio::test]
async fn a_call_survives_failovers_that_were_never_committed() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (_first, mut joined) = open.joined(&meeting, "host").await;
    open.world.directory.set_available(false);
    for _ in 0..3 {
        let mut lost = open.connect().await;
        joined = lost.ask(resume(&meeting, &joined)).await;
        assert_eq!(joined["type"], "joined", "{joined}");
        lost.close(1000).await;
    }
    let mut overtaken = open.connect().await;
    joined = overtaken.ask(resume(&meeting, &joined)).await;
    open.world.directory.set_available(true);
    let mut last = open.connect().await;
    let session: SessionId = last.ask(resume(&meeting, &joined)).await["session"].as_str().unwrap().parse().unwrap();
    assert_eq!(last.ask(json!({"type": "hand", "raised": true})).await["type"], "ok");
    let state = open.world.directory.read_local();
    assert_eq!(state.roster(meeting.parse().unwrap()).map(|one| one.session).collect::<Vec<_>>(), [Some(session)]);
    assert_eq!(overtaken.push("closed").await["code"], "session_continued");
}

#[tokio::test]
async fn a_client_can_disconnect_before_the_directory_knows_its_new_session() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (_ada, first) = open.joined(&meeting, "host").await;
    open.world.directory.set_available(false);
    let mut second = open.connect().await;
    assert_eq!(second.ask(resume(&meeting, &first)).await["type"], "joined");
    assert_eq!(open.clients.count(), 2);
    second.send(json!({"type": "publish", "tracks": []})).await;
    second.close(1000).await;
    open.world.directory.set_available(true);
    let mut counts = open.clients.counts();
    timeout(DEADLINE, counts.wait_for(|count| *count < 2)).await.expect("the node forgets the client").unwrap();
}

#[tokio::test]
async fn a_client_that_gave_up_its_new_session_can_continue_the_old_one_when_that_is_closed() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut bob, first) = open.joined(&meeting, "bob").await;
    let mut given_up = open.connect().await;
    assert_eq!(given_up.ask(resume(&meeting, &first)).await["type"], "joined");
    let closed = bob.push("closed").await;
    assert_eq!((&closed["code"], &closed["rejoin"]), (&json!("session_continued"), &json!(true)));

    let mut third = open.connect().await;
    let joined = third.ask(resume(&meeting, &first)).await;
    assert_eq!((&joined["type"], &joined["participant"]), (&json!("joined"), &first["participant"]));
    assert_eq!(third.ask(json!({"type": "hand", "raised": true})).await["type"], "ok");
    assert_eq!(given_up.push("closed").await["code"], "session_replaced");
}

#[tokio::test]
async fn a_client_that_another_one_replaced_cannot_continue() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    open.joined(&meeting, "host").await;
    let (_first, joined) = open.joined(&meeting, "bob").await;
    let (mut second, _) = open.joined(&meeting, "bob").await;
    let mut late = open.connect().await;
    assert_eq!(late.ask(resume(&meeting, &joined)).await["type"], "joined");
    let closed = late.push("closed").await;
    assert_eq!((&closed["code"], &closed["rejoin"]), (&json!("session_replaced"), &json!(false)));
    assert_eq!(second.ask(json!({"type": "hand", "raised": true})).await["type"], "ok");

    let mut late = open.connect().await;
    let token = open.world.room_token(&meeting, "bob").await;
    let mut join = resume(&meeting, &joined);
    join["token"] = token.into();
    assert_eq!(late.ask(join).await["code"], "SESSION_REPLACED", "without a ticket, the directory decides first");
}

#[tokio::test]
async fn a_client_that_returns_without_a_ticket_learns_what_is_muted() {
    let open = LiveServer::new().await;
    let (meeting, host) = open.world.live().await;
    let (_bob, first) = open.joined(&meeting, "bob").await;
    let silent = json!({"attendee_permissions": {"unmute": false}});
    let changed = open.world.ask("PATCH", &format!("/api/meeting/{meeting}"), Some(&host), Some(&silent)).await;
    assert!(changed.status.is_success(), "{}", changed.text);

    let mut join = resume(&meeting, &first);
    join["token"] = open.world.room_token(&meeting, "bob").await.into();
    join["resume"]["tracks"] = json!([{"source": "microphone", "muted": false}]);
    let mut second = open.connect().await;
    assert_eq!(second.ask(join).await["type"], "joined");
    let told = second.push("mute").await;
    assert_eq!((&told["source"], &told["muted"]), (&json!("microphone"), &json!(true)));
}

#[tokio::test]
async fn a_ticket_does_not_replace_the_admission_to_a_later_occurrence() {
    let open = LiveServer::new().await;
    let host = open.world.token("host");
    let meeting = recurring(&open.world, &host).await;
    let post = async |what: &str| {
        let answer = open.world.ask("POST", &format!("/api/meeting/{meeting}/{what}"), Some(&host), None).await;
        assert!(answer.status.is_success(), "{}", answer.text);
    };
    post("start").await;
    let token = open.world.room_token(&meeting, "bob").await;
    let mut bob = open.connect().await;
    let join = bob.send(json!({"type": "join", "token": token, "meeting": meeting})).await;
    assert_eq!(bob.push("waiting").await["for"], "host");
    post("waiting-room/admit-all").await;
    let joined = bob.reply(join).await;
    assert_eq!(bob.ask(json!({"type": "leave"})).await["type"], "ok");
    let me: ParticipantId = joined["participant"].as_str().unwrap().parse().unwrap();
    let id: MeetingId = meeting.parse().unwrap();
    open.until(|state| state.participant(id, me).is_some_and(|one| one.status == ParticipantStatus::Left)).await;
    post("end").await;
    later(&open.world).await;
    post("start").await;

    let refusal = async || open.connect().await.ask(resume(&meeting, &joined)).await["code"].clone();
    assert_eq!(refusal().await, "PARTICIPANT_NOT_FOUND", "he has not joined this one");
    open.world.room_token(&meeting, "bob").await;
    assert_eq!(refusal().await, "PARTICIPANT_NOT_FOUND", "he has to be admitted");
    open.world.directory.set_available(false);
    assert_eq!(refusal().await, "NO_QUORUM", "nobody can decide about that");
}

#[tokio::test]
async fn media_can_be_connected_where_a_client_stands_by() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (_ada, first) = open.joined(&meeting, "host").await;
    let offer = json!({"type": "offer", "sdp": "v=0", "tracks": [], "slots": []});
    let mut standby = open.connect().await;
    assert_eq!(standby.ask(offer.clone()).await["code"], "NOT_JOINED", "it does not stand by yet");
    let stand_by = json!({"type": "stand_by", "ticket": first["resume"]["ticket"]});
    standby.ask(stand_by.clone()).await;
    assert_eq!(standby.ask(offer.clone()).await["type"], "answer");
    let sessions = || open.world.media.sessions.lock().keys().copied().collect::<Vec<_>>();
    assert_eq!((sessions().len(), open.clients.count()), (2, 1), "the second session is no client yet");

    let second = standby.ask(resume(&meeting, &first)).await;
    let id: SessionId = second["session"].as_str().unwrap().parse().unwrap();
    assert!(sessions().contains(&id) && sessions().len() == 2, "it uses the session that was prepared");
    let started =
        |(_, command): &(SessionId, MediaCommand)| matches!(command, MediaCommand::Start(to) if to.session == id);
    assert!(open.world.media.commands.lock().iter().any(started));
    assert_eq!(standby.ask(offer.clone()).await["type"], "answer");

    let mut others = Vec::new();
    for expected in ["answer", "answer", "error"] {
        let mut other = open.connect().await;
        other.ask(stand_by.clone()).await;
        assert_eq!(other.ask(offer.clone()).await["type"], expected, "a participant can't fill the node");
        others.push(other);
    }
    for other in others {
        other.close(1000).await;
    }
    let deadline = tokio::time::Instant::now() + DEADLINE;
    while sessions().len() > 2 {
        assert!(tokio::time::Instant::now() < deadline, "sessions that nobody uses are closed");
        tokio::task::yield_now().await;
    }
}

#[tokio::test]
async fn media_is_not_connected_for_somebody_who_was_removed() {
    let open = LiveServer::new().await;
    let (meeting, host) = open.world.live().await;
    let (_bob, first) = open.joined(&meeting, "bob").await;
    let (path, bob) = (format!("/api/meeting/{meeting}/participants"), json!({"participant_ids": ["bob"]}));
    let answer = open.world.ask("DELETE", &path, Some(&host), Some(&bob)).await;
    assert!(answer.status.is_success(), "{}", answer.text);

    let mut standby = open.connect().await;
    standby.ask(json!({"type": "stand_by", "ticket": first["resume"]["ticket"]})).await;
    let offer = json!({"type": "offer", "sdp": "v=0", "tracks": [], "slots": []});
    assert_eq!(standby.ask(offer).await["code"], "ACCESS_DENIED");
}

/// The directory of a lagging node, which sees only an old state until its next proposal is decided. Holding the lock
/// delays session registration and message storage.
pub(crate) struct LateDirectory {
    pub(crate) directory: Arc<Local>,
    pub(crate) old: Arc<Mutex<Option<Arc<State>>>>,
    pub(crate) sessions: Arc<tokio::sync::Mutex<()>>,
}

impl Directory for LateDirectory {
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        async move {
            let is_late = matches!(
                command,
                Command::OpenSession { .. } | Command::ResumeSession { .. } | Command::SendMessage { .. }
            );
            if is_late {
                drop(self.sessions.lock().await);
            }
            let decided = self.directory.propose_for(author, meeting, command).await;
            *self.old.lock() = None;
            decided
        }
        .boxed()
    }

    fn read_local(&self) -> Arc<State> {
        self.old.lock().clone().unwrap_or_else(|| self.directory.read_local())
    }

    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.directory.read_at_least(revision)
    }

    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.directory.read_linearizable()
    }

    fn changes(&self) -> &Changes {
        self.directory.changes()
    }

    fn revisions(&self) -> watch::Receiver<u64> {
        self.directory.revisions()
    }

    fn status(&self) -> RaftStatus {
        self.directory.status()
    }
}

#[tokio::test]
async fn tracks_continue_on_a_node_that_does_not_know_of_the_admission_yet() {
    let old = Arc::new(Mutex::new(None));
    let late = |directory| Arc::new(LateDirectory { directory, old: Arc::clone(&old), sessions: Arc::default() });
    let open = LiveServer::with(World::with_directory(late)).await;
    let host = open.world.token("host");
    let meeting = open.world.meeting(&host, &json!({"meeting_name": "M", "require_host_approval": true})).await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let token = open.world.room_token(&meeting, "bob").await;
    let mut bob = open.connect().await;
    let join = bob.send(json!({"type": "join", "token": token, "meeting": meeting})).await;
    assert_eq!(bob.push("waiting").await["for"], "host");
    let before = open.world.directory.read_local();
    let path = format!("/api/meeting/{meeting}/waiting-room/admit-all");
    open.world.ask("POST", &path, Some(&host), None).await;
    let joined = bob.reply(join).await;

    let mut second = open.connect().await;
    let mut resumed = resume(&meeting, &joined);
    resumed["token"] = token.into();
    *old.lock() = Some(before);
    assert_eq!(second.ask(resumed).await["type"], "joined");
    let tracks = json!([{"source": "microphone", "muted": true}]);
    let is_bob = |member: &Value| member["id"] == joined["participant"] && member["tracks"] == tracks;
    ada.until("bob's microphone", |frame| {
        frame["changes"].as_array().is_some_and(|changes| changes.iter().any(|change| is_bob(&change["member"])))
    })
    .await;
}

#[tokio::test]
async fn nobody_sees_a_client_leave_that_moves_before_the_directory_knows_its_new_session() {
    let sessions = Arc::default();
    let late = |directory| Arc::new(LateDirectory { directory, old: Arc::default(), sessions: Arc::clone(&sessions) });
    let open = LiveServer::with(World::with_directory(late)).await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let (mut bob, first) = open.joined(&meeting, "bob").await;
    let me = &first["participant"];
    assert_eq!(change_of(&mut ada, me).await["change"], "set");

    let held = sessions.lock().await;
    assert_eq!(open.clients.ask_to_move(tokio::time::Instant::now().into_std(), 9, MoveReason::Draining), 2);
    bob.push("move").await;
    let mut second = open.connect().await;
    assert_eq!(second.ask(resume(&meeting, &first)).await["type"], "joined");
    bob.close(1000).await;
    // By the time this ping is answered, the node has noticed the change.
    assert_eq!(ada.ask(json!({"type": "ping"})).await["type"], "ok");
    drop(held);
    let change = change_of(&mut ada, me).await;
    let tracks = json!([{"source": "microphone", "muted": true}]);
    assert_eq!((&change["change"], &change["member"]["tracks"]), (&json!("set"), &tracks), "{change}");
}

#[tokio::test]
async fn standbys_are_announced_and_tell_clients_to_move() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, joined) = open.joined(&meeting, "host").await;
    assert_eq!(joined["resume"]["standbys"], json!([]));
    let (node, node_epoch) = open.world.add_node().await;
    let standbys = ada.push("standbys").await;
    let url = "http://127.0.0.1:5500";
    assert_eq!(standbys["standbys"], json!([{"node": node.number(), "url": url}]));

    let ticket = ticket_elsewhere(&open.world, &standbys["ticket"], node, node_epoch);
    let mut standby = open.connect().await;
    assert_eq!(standby.ask(json!({"type": "stand_by", "ticket": "?"})).await["code"], "INVALID_TOKEN");
    assert_eq!(standby.ask(json!({"type": "stand_by", "ticket": ticket})).await["type"], "standing_by");
    open.world.directory.propose(None, Command::NodeDown { node, epoch: node_epoch }).await.unwrap();
    assert_eq!(standby.push("move").await["reason"], "node_down");
    assert_eq!(ada.push("standbys").await["standbys"], json!([]));
    let meeting: MeetingId = meeting.parse().unwrap();
    let state = open.world.directory.read_local();
    assert!(state.participants(meeting).all(|one| one.status != ParticipantStatus::Reconnecting));
}

/// A copy of the ticket, as if another node had issued it.
fn ticket_elsewhere(world: &World, ticket: &Value, node: NodeId, node_epoch: u64) -> String {
    let ticket = world.tokens.verify_ticket(ticket.as_str().expect("a ticket")).expect("it is valid");
    let elsewhere = Ticket { node, node_epoch, ..ticket };
    world.tokens.issue_ticket(&elsewhere, world.services.clock.now()).expect("a ticket")
}

#[tokio::test]
async fn a_client_that_has_stood_by_can_wait_for_a_host() {
    let open = LiveServer::new().await;
    let host = open.world.token("host");
    let meeting = open.world.meeting(&host, &json!({"meeting_name": "M", "require_host_approval": true})).await;
    let (_ada, joined) = open.joined(&meeting, "host").await;
    let (node, node_epoch) = open.world.add_node().await;
    let ticket = ticket_elsewhere(&open.world, &joined["resume"]["ticket"], node, node_epoch);
    let mut bob = open.connect().await;
    assert_eq!(bob.ask(json!({"type": "stand_by", "ticket": ticket})).await["type"], "standing_by");
    let token = open.world.room_token(&meeting, "bob").await;
    let join = bob.send(json!({"type": "join", "token": token, "meeting": meeting})).await;
    assert_eq!(bob.push("waiting").await["for"], "host");

    open.world.directory.propose(None, Command::NodeDown { node, epoch: node_epoch }).await.unwrap();
    let path = format!("/api/meeting/{meeting}/waiting-room/admit-all");
    assert!(open.world.ask("POST", &path, Some(&host), None).await.status.is_success());
    assert_eq!(bob.reply(join).await["type"], "joined");
}

#[tokio::test]
async fn a_join_waits_until_a_node_that_was_declared_down_has_registered() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let token = open.world.room_token(&meeting, "bob").await;
    let mut bob = open.connect().await;
    let (node, epoch) = open.world.media.node();
    open.world.directory.propose(None, Command::NodeDown { node, epoch }).await.unwrap();
    let join = bob.send(json!({"type": "join", "token": token, "meeting": meeting})).await;
    // Once the media session exists, the server's next step is to register it.
    while open.world.media.sessions.lock().is_empty() {
        tokio::task::yield_now().await;
    }
    let version = Node::version_of(env!("CARGO_PKG_VERSION"), FORMAT);
    let epoch = open.world.register_node(node, "127.0.0.1:5500", version).await;
    *open.world.media.node.lock() = (node, epoch);
    assert_eq!(bob.reply(join).await["type"], "joined");
}

#[tokio::test]
async fn the_web_client_is_told_to_prepare_media_elsewhere() {
    for warm_standby in [false, true] {
        let world = World::with(Settings { warm_standby, ..World::new().settings });
        let page = world.ask("GET", "/m/meeting_1", None, None).await.text;
        assert_eq!(page.contains("<div id=\"app\" data-warm-standby>"), warm_standby, "{page}");
    }
}

#[tokio::test]
async fn a_page_can_continue_on_the_other_nodes() {
    let url = Some("https://meet.example.org".to_owned());
    let world = World::with(Settings { url, ..World::new().settings });
    world.add_node_at("192.0.2.13:4500").await;
    let policy = async |protocol: &str| {
        let mut page = request("GET", "/m/meeting_1", None, None);
        page.headers_mut().insert("x-forwarded-proto", protocol.parse().unwrap());
        world.send(page).await.headers["content-security-policy"].to_str().unwrap().to_owned()
    };
    assert!(policy("http").await.contains("connect-src 'self' http://192.0.2.13:4500 ws://192.0.2.13:4500;"));
    assert!(policy("https").await.contains("connect-src 'self';"), "browsers would not allow it");
    let table = [
        ("http://192.0.2.13:4500", true),
        ("https://meet.example.org", true),
        ("http://192.0.2.14:4500", false),
        ("https://example.org", false),
    ];
    for (origin, allowed) in table {
        let mut ask = request("GET", "/api/meeting", None, None);
        ask.headers_mut().insert("origin", origin.parse().unwrap());
        assert_eq!(world.send(ask).await.headers.contains_key("access-control-allow-origin"), allowed, "{origin}");
    }
}
