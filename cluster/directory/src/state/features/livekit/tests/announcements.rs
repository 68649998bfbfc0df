//! Tests of the events for webhooks in LiveKit's format.

use super::{change, connect, forget, key, with_room};
use crate::model::{LiveKitClient, PublishedTrack, Source};
use crate::state::features::livekit::announcements::overdue_tracks;
use crate::state::features::webhooks::tests::{new_webhook, webhook};
use crate::state::tests::*;
use crate::state::{ClientChange, EventContent, LiveKitCommand, Webhook, WebhookCommand};

fn with_webhook(version: u8) -> Log {
    let mut log = with_room();
    log.run(Command::SetClusterVersion { version });
    log.run(Command::Webhook(WebhookCommand::Create(Arc::new(Webhook {
        livekit_key: Some(key(1)),
        ..new_webhook(1)
    }))));
    connect(&mut log, 1, LiveKitClient { metadata: "a private note".to_owned(), ..LiveKitClient::default() });
    log
}

fn change_session(log: &mut Log, n: u128, change: ClientChange) {
    let command =
        LiveKitCommand::ChangeClient { meeting: meeting(1), participant: person(1), session: session(n), change };
    assert_eq!(log.run(Command::LiveKit(command)), Applied::Done);
}

fn publish(tracks: &[(Source, &str)]) -> ClientChange {
    let track =
        |(source, name): &(Source, &str)| (PublishedTrack { source: *source, muted: false }, name.as_bytes().into());
    ClientChange::Publish { tracks: tracks.iter().map(track).collect(), is_encrypted: false }
}

/// Loses the first session, and opens the second.
fn reconnect(log: &mut Log) {
    log.close(1, false);
    log.open(1, 2);
    change_session(log, 2, ClientChange::Introduce(Arc::default()));
}

/// The queued events, each with the descriptions of its tracks.
fn events(log: &Log) -> Vec<String> {
    let mut events = Vec::new();
    for delivery in log.state.deliveries_before(webhook(1), None) {
        let EventContent::Participant(who) = &delivery.content else { continue };
        let tracks = who.livekit().into_iter().flat_map(|client| client.tracks.values());
        let words = tracks.map(|bytes| String::from_utf8_lossy(bytes).into_owned());
        events.insert(0, [delivery.event.name().to_owned()].into_iter().chain(words).collect::<Vec<_>>().join(" "));
    }
    events
}

#[test]
fn a_track_that_does_not_return_after_a_reconnect_is_unpublished_later() {
    let mut log = with_webhook(4);
    log.run(change(1, publish(&[(Source::Microphone, "voice"), (Source::Camera, "face")])));
    reconnect(&mut log);
    change_session(&mut log, 2, publish(&[(Source::Microphone, "voice again")]));
    let announced = ["participant.joined", "track.published voice", "track.published face"];
    assert_eq!(events(&log), announced);
    // Each entry takes a second.
    while overdue_tracks(&log.state, log.state.now()).is_empty() {
        assert_eq!(events(&log), announced);
        log.run(Command::SetClusterVersion { version: 4 });
    }
    for command in overdue_tracks(&log.state, log.state.now()) {
        log.run(command);
    }
    assert_eq!(events(&log)[3..], ["track.unpublished face"]);
    assert_eq!(overdue_tracks(&log.state, log.state.now()), []);
    change_session(&mut log, 2, publish(&[]));
    assert_eq!(events(&log)[4..], ["track.unpublished voice"]);
}

#[test]
fn erasure_leaves_nothing_of_an_announced_session() {
    let mut log = with_webhook(4);
    log.run(change(1, publish(&[(Source::Camera, "a private face")])));
    log.close(1, false);
    assert_eq!(log.state.announced_sessions.len(), 1);
    log.run(forget("livekit:1"));
    assert!(log.state.announced_sessions.is_empty());
    assert_eq!(events(&log).last().map(String::as_str), Some("participant.removed"));
    assert!(!format!("{:?}", log.state).contains("a private note"));
    assert!(events(&log).iter().all(|event| !event.contains("face")));
}

#[test]
fn cluster_version_3_queues_the_events_of_its_release() {
    let mut log = with_webhook(3);
    log.run(change(1, publish(&[(Source::Camera, "face")])));
    reconnect(&mut log);
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(events(&log), ["participant.joined", "participant.joined", "participant.left"]);
    assert_eq!(log.state.participant(meeting(1), person(1)).map(|one| one.departure), Some(None));
}
