//! Joining, publishing, lost connections and leaving.

mod attributes;
mod mute;
mod presence;
pub(crate) mod resume;
pub(crate) mod second_device;

use std::sync::Arc;

use crate::model::{MeetingStatus, ParticipantStatus, PublishedTrack, Source};
use crate::state::tests::*;

#[test]
fn only_signed_in_users_reuse_their_participant_record() {
    let mut log = Log::with_node();
    log.live(0);
    let first = log.run(join(1, 10, Some("bob"), Role::Attendee));
    assert_eq!(first, Applied::Joined { participant: person(10), role: Role::Attendee });
    let again = log.run(join(1, 11, Some("bob"), Role::Presenter));
    assert_eq!(again, first);
    assert_eq!(log.run(join(1, 10, None, Role::Attendee)), refused(Rejection::AlreadyExists));
    log.run(join(1, 12, None, Role::Attendee));
    assert_eq!(log.state.participants(meeting(1)).count(), 2);
}

fn rejoin(n: u128, waits: bool) -> Command {
    let (name, device) = ("Ada".to_owned(), Device::default());
    Command::RejoinAsGuest { meeting: meeting(1), participant: person(n), name, device, waits }
}

fn dismiss(n: u128) -> Command {
    let (participants, invited, reason) = (vec![person(n)], Vec::new(), String::new());
    Command::RemoveParticipants { meeting: meeting(1), participants, invited, reason, may_return: true }
}

#[test]
fn a_guest_rejoins_as_the_same_participant_until_a_host_removes_them() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 3 });
    log.live(0);
    log.run(join(1, 10, None, Role::Attendee));
    log.open(10, 10);
    log.run(Command::LeaveMeeting { meeting: meeting(1), participant: person(10) });
    assert_eq!(log.run(rejoin(10, true)), Applied::Joined { participant: person(10), role: Role::Attendee });
    let status = log.state.participant(meeting(1), person(10)).expect("known").status;
    assert_eq!(status, ParticipantStatus::Joining, "they were admitted before");
    log.run(dismiss(10));
    assert_eq!(log.run(rejoin(10, false)), refused(Rejection::ParticipantRemoved));

    log.run(join(1, 11, Some("bob"), Role::Attendee));
    for other in [11, 12] {
        assert_eq!(log.run(rejoin(other, false)), refused(Rejection::ParticipantNotFound));
    }
}

#[test]
fn removals_are_counted_from_version_3_on() {
    for (version, removals) in [(2, 0), (3, 1)] {
        let mut log = Log::with_node();
        log.run(Command::SetClusterVersion { version });
        log.live(0);
        log.run(join(1, 10, None, Role::Attendee));
        log.open(10, 10);
        log.run(dismiss(10));
        assert_eq!(log.state.participant(meeting(1), person(10)).expect("known").removals, removals);
    }
}

/// Nodes running the first release can't read newer data, so storing any would make the states diverge.
#[test]
fn version_1_stores_nothing_newer_about_people_in_a_meeting() {
    let mut log = Log::with_node();
    log.live(2);
    log.run(chat::say(1, 1, None, "hello"));
    for change in log.state.changes_since(&State::default()) {
        let row = change.expect("every row fits").after.expect("all rows are new");
        assert_eq!(row.first(), Some(&1), "{row:?}");
    }
}

#[test]
fn creator_joins_as_host_and_starts_an_instant_meeting() {
    let mut log = Log::with_node();
    let mut instant = new_meeting(1);
    instant.meeting_type = MeetingType::Instant;
    log.run(Command::CreateMeeting(Arc::new(instant)));
    log.run(join(1, 1, Some("bob"), Role::Attendee));
    assert_eq!(log.state.meeting(meeting(1)).expect("known").status, MeetingStatus::Scheduled);
    let joined = log.run(join(1, 2, Some("ada"), Role::Attendee));
    assert_eq!(joined, Applied::Joined { participant: person(2), role: Role::Host });
    assert_eq!(log.state.meeting(meeting(1)).expect("known").status, MeetingStatus::Live);
    assert_eq!(log.state.room(room(1)).expect("known").home, Some(NodeId::new(1)));
}

#[test]
fn full_meeting_only_accepts_sessions_of_connected_participants() {
    let mut log = Log::with_node();
    log.live(3);
    log.run(join(1, 4, None, Role::Attendee));
    assert_eq!(log.open(4, 4), refused(Rejection::MeetingFull));
    assert_eq!(log.open(3, 33), Applied::Done);
    assert_eq!(log.close(3, true), refused(Rejection::SessionNotCurrent));
    assert_eq!(log.close(1, true), Applied::Done);
    assert_eq!(log.open(4, 4), Applied::Done);
}

#[test]
fn session_requires_a_live_meeting_and_a_participant() {
    let mut log = Log::with_node();
    log.run(Command::CreateMeeting(Arc::new(new_meeting(1))));
    log.run(join(1, 1, None, Role::Attendee));
    assert_eq!(log.open(1, 1), refused(Rejection::MeetingNotLive));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    assert_eq!(log.open(2, 2), refused(Rejection::ParticipantNotFound));
    assert_eq!(log.open(1, 1), Applied::Done);
    assert_eq!(log.open(1, 1), Applied::Done, "idempotent");
}

#[test]
fn lost_session_can_be_resumed_or_closed() {
    let mut log = Log::with_node();
    log.live(2);
    assert_eq!(log.close(1, false), Applied::Done);
    let roster: Vec<_> = log.state.roster(meeting(1)).collect();
    assert!(roster[0].reconnecting && roster[0].session.is_none());
    assert_eq!(log.state.disconnected_before(Timestamp::from_millis(i64::MAX)).count(), 1);
    assert_eq!(log.open(1, 11), Applied::Done);
    assert_eq!(log.state.disconnected_before(Timestamp::from_millis(i64::MAX)).count(), 0);

    assert_eq!(log.close(2, false), Applied::Done);
    assert_eq!(log.close(2, true), Applied::Done);
    assert_eq!(log.last_events(), vec![EventKind::ParticipantLeft { meeting: meeting(1), participant: person(2) }]);
    let left = log.state.participant(meeting(1), person(2)).expect("known");
    assert_eq!((left.status, left.lost), (ParticipantStatus::Left, None));
}

#[test]
fn publishing_sorts_tracks_and_emits_one_event() {
    let mut log = Log::with_node();
    log.live(1);
    let track = |source, muted| PublishedTrack { source, muted };
    let publish = |session_n, tracks: Vec<PublishedTrack>| Command::PublishTracks {
        meeting: meeting(1),
        participant: person(1),
        session: session(session_n),
        tracks,
    };
    let twice = vec![track(Source::Camera, false), track(Source::Microphone, false), track(Source::Camera, true)];
    assert_eq!(log.run(publish(1, twice)), Applied::Done);
    let events = log.last_events();
    let [EventKind::ParticipantChanged { entry, .. }] = events.as_slice() else { panic!("one event, not {events:?}") };
    assert_eq!(entry.tracks, vec![track(Source::Microphone, false), track(Source::Camera, true)]);
    assert_eq!(log.run(publish(1, entry.tracks.clone())), Applied::Done);
    assert!(log.last_events().is_empty());
    assert_eq!(log.run(publish(2, Vec::new())), refused(Rejection::SessionNotCurrent));
}

#[test]
fn publishing_a_disabled_source_is_rejected() {
    let mut log = Log::with_node();
    let mut silent = new_meeting(1);
    silent.features.screen_sharing_enabled = false;
    log.run(Command::CreateMeeting(Arc::new(silent)));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    log.run(join(1, 1, None, Role::Attendee));
    log.open(1, 1);
    let tracks = vec![PublishedTrack { source: Source::ScreenAudio, muted: false }];
    let publish = Command::PublishTracks { meeting: meeting(1), participant: person(1), session: session(1), tracks };
    assert_eq!(log.run(publish), refused(Rejection::SourceNotAllowed));
}

#[test]
fn viewers_are_counted_but_not_in_the_roster() {
    let mut log = Log::with_node();
    log.live(1);
    let watch =
        |epoch, size| Command::SetAudience { meeting: meeting(1), node: NodeId::new(1), node_epoch: epoch, size };
    let epoch = log.epoch(1);
    assert_eq!(log.run(watch(epoch + 1, 5)), refused(Rejection::NodeNotCurrent));
    assert_eq!(log.run(watch(epoch, 2_000)), Applied::Done);
    assert_eq!(log.last_events(), vec![EventKind::AudienceChanged { meeting: meeting(1), size: 2_000 }]);
    assert_eq!((log.state.audience(meeting(1)), log.state.roster(meeting(1)).count()), (2_000, 1));
    assert_eq!(log.run(watch(epoch, 2_000)), Applied::Done);
    assert_eq!(log.last_events(), vec![], "nothing changed");
    log.run(Command::NodeDown { node: NodeId::new(1), epoch });
    assert_eq!(log.state.audience(meeting(1)), 0, "their node is down");
    log.run(register(1));
    let epoch = log.epoch(1);
    log.run(watch(epoch, 3));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(log.state.audience(meeting(1)), 0);
    assert_eq!(log.run(watch(epoch, 3)), refused(Rejection::MeetingEnded));
}

#[test]
fn a_join_without_a_connection_is_undone_and_invitations_stay() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.live(1);
    log.run(invitations::add(1, 2, Some("bob"), "bob", Role::CoHost));
    for (number, who) in [(2, Some("bob")), (3, None), (4, None), (5, Some("eve"))] {
        assert!(matches!(log.run(join(1, number, who, Role::Attendee)), Applied::Joined { .. }));
    }
    let wait = Command::StartWaiting {
        meeting: meeting(1),
        participant: person(4),
        wait: session(4),
        node: NodeId::new(1),
        node_epoch: log.epoch(1),
    };
    assert_eq!(log.run(wait), Applied::Done);
    let before = Timestamp::from_millis(log.state.now().millis() + 1);
    log.run(join(1, 6, Some("eve"), Role::Attendee));
    assert_eq!(log.run(Command::UndoJoins { before }), Applied::Done);
    let status = |number| log.state.participant(meeting(1), person(number)).map(|one| (one.status, one.role));
    assert_eq!(status(1), Some((ParticipantStatus::Connected, Role::Attendee)), "connected");
    assert_eq!(status(2), Some((ParticipantStatus::Invited, Role::CoHost)), "still invited");
    assert_eq!(status(3), None, "a guest who never connected");
    assert_eq!(status(4), Some((ParticipantStatus::Joining, Role::Attendee)), "their client waits");
    assert_eq!(status(5), Some((ParticipantStatus::Joining, Role::Attendee)), "joined again");
}
