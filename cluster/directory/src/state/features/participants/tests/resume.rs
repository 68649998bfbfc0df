//! Resuming sessions.

use crate::model::{ParticipantStatus, PublishedTrack, Source};
use crate::state::tests::*;

const ON: PublishedTrack = PublishedTrack { source: Source::Microphone, muted: false };
const MUTED: PublishedTrack = PublishedTrack { source: Source::Microphone, muted: true };

pub(crate) fn resume(log: &mut Log, person_n: u128, continues: u128, session_n: u128) -> Applied {
    resume_with(log, person_n, continues, session_n, MUTED)
}

fn resume_with(log: &mut Log, person_n: u128, continues: u128, session_n: u128, track: PublishedTrack) -> Applied {
    let node_epoch = log.epoch(1);
    log.run(Command::ResumeSession {
        meeting: meeting(1),
        participant: person(person_n),
        continues: session(continues),
        session: session(session_n),
        node: NodeId::new(1),
        node_epoch,
        worker: 1,
        tracks: vec![track],
    })
}

#[test]
fn a_resumed_session_keeps_the_participant_as_they_were() {
    let mut log = Log::with_node();
    log.live(2);
    log.run(Command::SetHands { meeting: meeting(1), participants: Some(vec![person(1)]), raised: true });
    let before = log.state.participant(meeting(1), person(1)).expect("known").clone();
    for (old, new) in [(1, 11), (11, 12)] {
        assert_eq!(resume(&mut log, 1, old, new), Applied::Done);
        let events = log.last_events();
        let [EventKind::ParticipantChanged { entry, .. }] = events.as_slice() else {
            panic!("one event, not {events:?}")
        };
        assert_eq!((entry.session, entry.continues), (Some(session(new)), Some(session(old))));
        assert_eq!((entry.hand_raised_at, entry.reconnecting), (before.hand_raised_at, false));
        assert_eq!(entry.tracks, vec![MUTED]);
        // The node registers again, so the session is lost before it is resumed.
        log.run(register(1));
    }
    let close = Command::CloseSession { meeting: meeting(1), participant: person(1), session: session(11), left: true };
    assert_eq!(log.run(close), refused(Rejection::SessionNotCurrent), "it was replaced");
}

#[test]
fn a_session_cannot_continue_after_another_client_took_over() {
    let mut log = Log::with_node();
    log.live(3);
    assert_eq!(log.open(1, 11), Applied::Done);
    assert_eq!(resume(&mut log, 1, 1, 12), refused(Rejection::SessionNotCurrent));
    assert_eq!(resume(&mut log, 1, 11, 12), Applied::Done);
    assert_eq!(resume(&mut log, 1, 11, 12), Applied::Done, "idempotent");

    assert_eq!(log.close(2, true), Applied::Done);
    assert_eq!(
        resume(&mut log, 2, 2, 22),
        refused(Rejection::NotConnected),
        "version 1 does not know their last session"
    );
    assert_eq!(log.close(3, false), Applied::Done);
    for n in 4..=5 {
        log.run(join(1, n, None, Role::Attendee));
        assert_eq!(log.open(n, n), Applied::Done);
    }
    assert_eq!(resume(&mut log, 3, 3, 33), refused(Rejection::MeetingFull), "others took their place");
    let status = log.state.participant(meeting(1), person(3)).map(|one| one.status);
    assert_eq!(status, Some(ParticipantStatus::Reconnecting));
}

#[test]
fn a_client_can_continue_after_it_was_away_for_long() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.live(2);
    assert_eq!(log.close(1, false), Applied::Done);
    assert_eq!(log.close(1, true), Applied::Done, "they did not return in time");
    assert_eq!(resume(&mut log, 1, 7, 11), refused(Rejection::SessionNotCurrent));
    assert_eq!(resume(&mut log, 1, 1, 11), Applied::Done);
    log.run(Command::LeaveMeeting { meeting: meeting(1), participant: person(1) });
    assert_eq!(resume(&mut log, 1, 11, 12), refused(Rejection::NotConnected), "they left through another client");
}

#[test]
fn a_client_can_try_several_nodes() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.live(1);
    assert_eq!(resume(&mut log, 1, 1, 11), Applied::Done);
    assert_eq!(resume(&mut log, 1, 1, 13), Applied::Done, "it gave the first attempt up");
    assert_eq!(resume(&mut log, 1, 1, 12), refused(Rejection::SessionNotCurrent), "an attempt that was decided late");
    log.run(register(1));
    assert_eq!(resume(&mut log, 1, 1, 14), Applied::Done, "also after the last attempt was lost");
    assert_eq!(log.open(1, 20), Applied::Done);
    assert_eq!(resume(&mut log, 1, 1, 21), refused(Rejection::SessionNotCurrent), "another client took over");
}

#[test]
fn mutes_issued_while_a_participant_is_away_apply_on_return() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.live(3);
    let mute = |muted| Command::MuteParticipants {
        meeting: meeting(1),
        participants: None,
        except: None,
        source: Source::Microphone,
        muted,
        all_tracks: false,
    };
    let speak = |log: &mut Log, n, session_n| {
        let (meeting, participant, session) = (meeting(1), person(n), session(session_n));
        assert_eq!(log.run(Command::PublishTracks { meeting, participant, session, tracks: vec![ON] }), Applied::Done);
    };
    let tracks = |log: &Log, n| {
        let one = log.state.participant(meeting(1), person(n)).expect("known");
        one.session.clone().expect("connected").tracks
    };
    let is_told = |log: &Log, n| {
        let (source, muted) = (Source::Microphone, true);
        log.last_events().contains(&EventKind::MuteRequested {
            meeting: meeting(1),
            participant: person(n),
            source,
            muted,
        })
    };
    (1..=3).for_each(|n| speak(&mut log, n, n));
    log.close(1, false);
    log.close(2, false);
    assert_eq!(log.run(mute(true)), Applied::Participants([1, 2, 3].map(person).to_vec()));

    log.close(1, true);
    assert_eq!(resume_with(&mut log, 1, 1, 11, ON), Applied::Done);
    assert_eq!((tracks(&log, 1), is_told(&log, 1)), (vec![MUTED], true), "she was away for long");
    log.open(2, 12);
    speak(&mut log, 2, 12);
    assert_eq!((tracks(&log, 2), is_told(&log, 2)), (vec![MUTED], true), "his client has joined anew");
    assert_eq!(resume_with(&mut log, 3, 3, 13, ON), Applied::Done);
    assert_eq!((tracks(&log, 3), is_told(&log, 3)), (vec![MUTED], true), "she was about to move to another node");
    for n in 1..=3 {
        speak(&mut log, n, n + 10);
        assert_eq!(tracks(&log, n), [ON], "{n} has decided to speak");
    }

    let close =
        Command::CloseSession { meeting: meeting(1), participant: person(1), session: session(11), left: false };
    log.run(close);
    log.run(mute(true));
    log.run(mute(false));
    assert_eq!(resume_with(&mut log, 1, 11, 21, ON), Applied::Done);
    assert_eq!(tracks(&log, 1), [ON], "the host has asked her to speak since");
}
