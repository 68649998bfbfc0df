//! Tests of streams, their consents and their links.

use proptest::prelude::*;

use super::*;
use crate::model::{Preset, Role};
use crate::state::archives::tests::Objects;
use crate::state::tests::random::{proposal, step, step_of};
use crate::state::tests::{
    Applied, Command, Log, NewMeeting, Uuid, address, campus, invitations, join, meeting, new_meeting, person, refused,
};
use crate::state::{MeetingPatch, PolicyCommand, StreamCommand, WatchSecret};

fn id() -> StreamId {
    StreamId::from_uuid(Uuid::from_u128(1))
}

fn destination() -> Destination {
    Destination { server: "rtmp://a.example:1935".to_owned(), sealed: [1].into() }
}

fn start(n: u128) -> Command {
    let (link, targets) = (Some(WatchSecret { digest: n, sealed: [2].into() }), vec![destination()]);
    let (node, participant) = (NodeId::new(1), Some(person(1)));
    let new = NewStream { id: id(), meeting: meeting(n), node, participant, targets, link, quota: 1 };
    Command::Stream(StreamCommand::Start(Arc::new(new)))
}

fn add_target(meeting: MeetingId, participant: Option<ParticipantId>) -> Command {
    Command::Stream(StreamCommand::AddTarget {
        meeting,
        stream: id(),
        destination: Arc::new(destination()),
        participant,
    })
}

fn streaming() -> Log {
    let mut log = Log::with_users();
    assert_eq!(log.run(start(1)), refused(Rejection::NotSupportedYet));
    log.run(Command::SetClusterVersion { version: 4 });
    assert_eq!(log.run(start(1)), Applied::Done);
    log
}

#[test]
fn a_stream_needs_a_live_unencrypted_meeting_and_quota() {
    let mut log = streaming();
    assert_eq!(log.run(start(1)), refused(StreamRejection::Running.into()));
    for (n, e2ee, rejection) in
        [(2, true, StreamRejection::Encrypted), (3, false, StreamRejection::TooMany { limit: 1 })]
    {
        log.run(Command::CreateMeeting(Arc::new(NewMeeting { e2ee, ..new_meeting(n) })));
        assert_eq!(log.run(start(n)), refused(Rejection::MeetingNotLive));
        log.run(Command::StartMeeting { meeting: meeting(n) });
        assert_eq!(log.run(start(n)), refused(rejection.into()));
    }
    let link = StreamCommand::CreateLink { meeting: meeting(2), secret: WatchSecret { digest: 2, sealed: [2].into() } };
    assert_eq!(log.run(Command::Stream(link)), refused(StreamRejection::Encrypted.into()));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(log.run(start(3)), Applied::Done);
}

#[test]
fn people_consent_for_one_stream_and_programs_for_the_occurrence() {
    let (mut log, meeting) = (streaming(), meeting(1));
    let agree = |n, given_by| {
        Command::Stream(StreamCommand::Consent { meeting, participant: person(n), agrees: true, given_by })
    };
    let streamed = |log: &Log| [1, 2, 3].map(|n| log.state.may_stream(meeting, person(n)));
    log.run(agree(3, ConsentSource::Program));
    assert_eq!(streamed(&log), [true, false, true]);
    log.run(Command::Stream(StreamCommand::Stop { meeting, stream: id() }));
    assert_eq!(log.run(agree(2, ConsentSource::Person)), refused(StreamRejection::NotRunning.into()));
    assert_eq!(streamed(&log), [false, false, true]);
    log.run(Command::EndMeeting { meeting });
    assert_eq!(streamed(&log), [false; 3]);
}

#[test]
fn a_takeover_interrupts_the_stream_and_rejects_the_old_encoder() {
    let (mut log, meeting, stream) = (streaming(), meeting(1), id());
    let report = |epoch| Command::Stream(StreamCommand::Report { meeting, stream, epoch, status: EncoderStatus::Live });
    let is_interrupted = |log: &Log| log.state.is_interrupted(log.state.stream(meeting).unwrap());
    let (first, node) = (log.index, NodeId::new(1));
    assert!(!is_interrupted(&log) && log.state.listeners(meeting).count() == 1);
    log.run(Command::Stream(StreamCommand::Assign { meeting, stream, expected: first, node }));
    assert_eq!(log.run(report(first)), refused(Rejection::AssignmentNotCurrent));
    assert!(is_interrupted(&log));
    log.run(report(first + 1));
    assert!(!is_interrupted(&log));
    log.run(Command::NodeDown { node, epoch: log.epoch(1) });
    assert!(is_interrupted(&log) && log.last_events().contains(&EventKind::StreamChanged { meeting }));
}

#[test]
fn targets_are_limited_and_their_ids_are_not_reused() {
    let (mut log, meeting, stream) = (streaming(), meeting(1), id());
    log.run(Command::Stream(StreamCommand::RemoveTarget { meeting, stream, target: 1 }));
    let results = [(); 4].map(|()| log.run(add_target(meeting, None)));
    assert_eq!(results[3], refused(StreamRejection::TooManyTargets.into()));
    assert!(log.state.stream(meeting).unwrap().targets.iter().map(|one| one.id).eq(2..=4));
}

#[test]
fn a_target_ends_with_the_removal_of_a_guest_or_of_someone_who_never_joined() {
    for arrival in [join(1, 7, None, Role::CoHost), invitations::add(1, 7, Some("dan"), "dan", Role::CoHost)] {
        let (mut log, meeting, participants) = (streaming(), meeting(1), vec![person(7)]);
        let patch = Arc::new(MeetingPatch { max_participants: Some(9), ..MeetingPatch::default() });
        log.run(Command::UpdateMeeting { meeting, patch, expected: None });
        log.run(arrival);
        assert_eq!(log.run(add_target(meeting, Some(person(7)))), Applied::Done);
        let (invited, reason) = (Vec::new(), String::new());
        log.run(Command::RemoveParticipants { meeting, participants, invited, reason, may_return: false });
        assert!(log.state.stream(meeting).unwrap().targets.iter().map(|one| one.id).eq([1]));
    }
}

#[test]
fn a_stricter_policy_stops_the_stream() {
    let mut log = streaming();
    let policy = Preset::Confidential.policy().into();
    assert_eq!(
        log.run(Command::Policy(PolicyCommand::Set { tenant: campus(), policy, expected: None })),
        Applied::Done
    );
    assert_eq!(log.state.streams().count(), 0);
}

#[test]
fn a_restored_backup_has_the_link_but_no_stream() {
    let mut state = streaming().state;
    state.restore(address(9), 4, state.now()).unwrap();
    assert_eq!((state.streams().count(), state.watched_meeting(1)), (0, Some(meeting(1))));
}

#[test]
fn a_consent_is_archived_with_a_meeting_that_never_started() {
    let (mut log, mut objects, meeting, participant) = (streaming(), Objects::default(), meeting(2), person(7));
    log.run(Command::CreateMeeting(Arc::new(new_meeting(2))));
    log.run(invitations::add(2, 7, Some("dan"), "dan", Role::Attendee));
    log.run(Command::Stream(StreamCommand::Consent {
        meeting,
        participant,
        agrees: true,
        given_by: ConsentSource::Program,
    }));
    // Each entry takes a second, and such a meeting is archived after a day.
    log.index += 25 * 3_600;
    log.seal(&mut objects, 2);
    assert!(!log.state.may_stream(meeting, participant));
    log.restore(&objects, 2);
    assert!(log.state.may_stream(meeting, participant));
}

fn any_command() -> impl Strategy<Value = Command> {
    (0..3_u128, 0..5_u128, 0..9_u8, any::<bool>()).prop_map(|(m, p, what, agrees)| {
        let (meeting, stream, participant) = (meeting(m), id(), person(p));
        Command::Stream(match what {
            0 | 1 => return start(m),
            2 => StreamCommand::Stop { meeting, stream },
            3 => return add_target(meeting, Some(participant)),
            4 => StreamCommand::RemoveTarget { meeting, stream, target: 1 },
            5 => StreamCommand::Consent { meeting, participant, agrees, given_by: ConsentSource::Person },
            6 => StreamCommand::Consent { meeting, participant, agrees, given_by: ConsentSource::Program },
            7 => StreamCommand::CreateLink { meeting, secret: WatchSecret { digest: p, sealed: [2].into() } },
            _ => StreamCommand::RevokeLink { meeting },
        })
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, ..ProptestConfig::default() })]

    #[test]
    fn no_command_leaves_a_stream_a_consent_or_a_link_behind(
        steps in prop::collection::vec(prop_oneof![3 => step(), 1 => step_of(any_command())], 1..120),
    ) {
        let Log { mut state, index, .. } = streaming();
        for (index, step) in (index + 1..).zip(&steps) {
            let mut proposal = proposal(step, &state);
            // Otherwise most steps would count as repetitions.
            proposal.id.epoch = 0;
            state.apply(index, &proposal);
            prop_assert_eq!(state.check(), Ok(()), "{:?}", proposal);
            for (&(meeting, who), consent) in state.stream_consents.iter() {
                let lasts = consent.given_by == ConsentSource::Program || state.stream(meeting).is_some();
                prop_assert!(lasts && state.participant(meeting, who).is_some(), "{:?}", proposal);
            }
        }
    }
}
