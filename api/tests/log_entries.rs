//! The number of log entries that each action of a client takes.

use plenary_directory::directory::Directory;
use plenary_directory::model::{PublishedTrack, Source};
use plenary_directory::state::Command;
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::support::socket::{DEADLINE, LiveServer};

fn publish(muted: bool) -> Value {
    json!({"type": "publish", "tracks": [{"source": "microphone", "muted": muted}]})
}

#[tokio::test]
async fn only_changes_take_an_entry() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let revision = || open.world.directory.read_local().revision();
    let mut last = revision();
    let mut entries = || revision() - std::mem::replace(&mut last, revision());

    let (mut bob, first) = open.joined(&meeting, "bob").await;
    assert_eq!(entries(), 2, "a new user with their join, and the session");
    let nothing = json!({"type": "publish", "tracks": []});
    for (request, expected) in [(nothing, 0), (publish(false), 1), (publish(false), 0), (publish(true), 1)] {
        assert_eq!(bob.ask(request.clone()).await["type"], "ok");
        assert_eq!(entries(), expected, "{request}");
    }

    let (cyd, late) = open.joined(&meeting, "cyd").await;
    let seen = late["roster"].as_array().unwrap().iter().find(|member| member["id"] == first["participant"]);
    assert_eq!((&seen.unwrap()["tracks"], entries()), (&publish(true)["tracks"], 2));

    open.world.directory.propose(None, Command::EndMeeting { meeting: meeting.parse().unwrap() }).await.unwrap();
    for mut client in [bob, cyd] {
        assert_eq!(client.push("closed").await["code"], "meeting_ended");
    }
    // A client is counted until the end of its session is recorded.
    timeout(DEADLINE, open.clients.counts().wait_for(|count| *count == 0)).await.unwrap().unwrap();
    assert_eq!(entries(), 1);
}

#[tokio::test]
async fn the_last_of_several_pipelined_lists_counts() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut bob, _) = open.joined(&meeting, "bob").await;
    bob.ask(publish(true)).await;
    bob.send(publish(false)).await;
    assert_eq!(bob.ask(publish(true)).await["type"], "ok");
    let state = open.world.directory.read_local();
    let session = state.connected(meeting.parse().unwrap()).find_map(|one| one.session.as_ref()).unwrap();
    assert_eq!(session.tracks, [PublishedTrack { source: Source::Microphone, muted: true }]);
}

#[tokio::test]
async fn unchanged_tracks_need_a_quorum_after_a_change_that_may_still_be_applied() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut bob, _) = open.joined(&meeting, "bob").await;
    bob.ask(publish(true)).await;
    open.world.directory.set_available(false);
    assert_eq!(bob.ask(publish(true)).await["type"], "ok");
    assert_eq!(bob.ask(publish(false)).await["code"], "NO_QUORUM");
    assert_eq!(bob.ask(publish(true)).await["code"], "NO_QUORUM");
}
