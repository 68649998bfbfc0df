//! A node closes the sessions for which it has no connection, and no others.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::atomic::Ordering;

use plenary_directory::directory::Directory;
use plenary_directory::model::{Departure, Participant, ParticipantStatus};
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::socket_io;
use crate::support::socket::{DEADLINE, LiveServer};
use crate::support::{offer, unreliable};

async fn sweep(open: &LiveServer) -> usize {
    open.claims.close_orphans(&*open.world.directory).await.unwrap()
}

fn record(open: &LiveServer, meeting: &str, user: &str) -> Participant {
    let state = open.world.directory.read_local();
    state.participant_of(meeting.parse().unwrap(), &user.parse().unwrap()).unwrap().clone()
}

async fn join(open: &LiveServer, meeting: &str, user: &str) -> Value {
    json!({"type": "join", "token": open.world.room_token(meeting, user).await, "meeting": meeting})
}

fn resume(meeting: &str, joined: &Value) -> Value {
    json!({"type": "join", "token": joined["resume"]["ticket"], "meeting": meeting,
           "resume": {"session": joined["session"], "tracks": []}})
}

#[tokio::test]
async fn refused_joins_that_were_committed_are_undone_and_can_be_repeated() {
    let (world, faults) = unreliable::world();
    let open = LiveServer::with(world).await;
    let settings = json!({"meeting_name": "M", "require_host_approval": true});
    let meeting = open.world.meeting(&open.world.token("host"), &settings).await;
    let joins = [join(&open, &meeting, "host").await, join(&open, &meeting, "bob").await];
    let mut clients = [open.connect().await, open.connect().await];
    faults.loses_replies.store(true, Ordering::Relaxed);
    for (client, join) in clients.iter_mut().zip(&joins) {
        assert_eq!(client.ask(join.clone()).await["code"], "NO_QUORUM");
    }
    faults.loses_replies.store(false, Ordering::Relaxed);
    let recorded =
        || (record(&open, &meeting, "host").session.is_some(), record(&open, &meeting, "bob").wait.is_some());
    assert_eq!(recorded(), (true, true));

    let revision = open.world.directory.read_local().revision();
    assert_eq!((sweep(&open).await, sweep(&open).await, recorded()), (2, 0, (false, false)));
    assert_eq!(open.world.directory.read_local().revision(), revision + 1, "they share a log entry");

    let ([as_host, as_bob], mut host, mut bob) = (joins, open.connect().await, open.connect().await);
    assert_eq!(host.ask(as_host).await["type"], "joined");
    bob.send(as_bob).await;
    assert_eq!(bob.push("waiting").await["for"], "host");
    assert_eq!((sweep(&open).await, recorded()), (0, (true, true)));
}

#[tokio::test]
async fn ends_without_a_quorum_are_recorded_later_and_a_lost_client_can_still_resume() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let ((host, joined), (bob, _)) = (open.joined(&meeting, "host").await, open.joined(&meeting, "bob").await);
    open.world.directory.set_available(false);
    drop(host);
    bob.close(1000).await;
    timeout(DEADLINE, open.clients.counts().wait_for(|count| *count == 0)).await.unwrap().unwrap();
    assert!(open.claims.close_orphans(&*open.world.directory).await.is_err());

    open.world.directory.set_available(true);
    assert_eq!(sweep(&open).await, 2);
    assert_eq!(record(&open, &meeting, "bob").departure, Some(Departure::Left));
    assert_eq!(record(&open, &meeting, "host").status, ParticipantStatus::Reconnecting);
    let mut host = open.connect().await;
    assert_eq!(host.ask(resume(&meeting, &joined)).await["type"], "joined");
    open.until(|state| state.sessions() == 1).await;
    assert_eq!(sweep(&open).await, 0);
}

#[tokio::test]
async fn sessions_of_any_transport_stay_also_while_they_are_set_up() {
    let (world, faults) = unreliable::world();
    let open = LiveServer::with(world).await;
    let (meeting, _) = open.world.live().await;
    let (join, mut host) = (join(&open, &meeting, "host").await, open.connect().await);
    let delay = faults.replies.lock().await;
    let request = host.send(join).await;
    open.until(|state| state.sessions() == 1).await;
    assert_eq!(sweep(&open).await, 0);
    drop(delay);
    assert_eq!(host.reply(request).await["type"], "joined");

    let auth = json!({"token": open.world.token("bob"), "meeting": meeting});
    let mut bob = socket_io::Client::connect(&open, auth).await.expect("a connection");
    bob.on("joined").await;
    for protocol in ["whip", "whep"] {
        let (path, token) = (format!("/{protocol}/{meeting}"), open.world.token(protocol));
        let answer = open.world.ask_as("POST", &path, Some(&token), "application/sdp", offer(&path)).await;
        assert_eq!(answer.status, 201, "{}", answer.text);
    }
    assert_eq!((sweep(&open).await, open.world.directory.read_local().sessions()), (0, 4));
}
