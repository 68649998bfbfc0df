//! The waiting room, muting, locking, pausing and recurring meetings.

mod hosts;
mod lectures;
pub(crate) mod permissions;
mod spotlight;

use super::WAITING_GUESTS_MAX_V3;
use crate::model::{MeetingStatus, ParticipantStatus, PublishedTrack, Recurrence, Source};
use crate::state::tests::*;
use crate::state::{AccountRejection, MeetingPatch};

/// A guest joins. `waits` is whether a host has to admit them.
pub(crate) fn join_as_guest(meeting_n: u128, person_n: u128, waits: bool) -> Command {
    with_waits(join(meeting_n, person_n, None, Role::Attendee), waits)
}

fn with_waits(mut join: Command, now: bool) -> Command {
    if let Command::JoinMeeting { waits, .. } = &mut join {
        *waits = now;
    }
    join
}

/// A host command for randomised tests.
pub(crate) fn host_command(meeting_n: u128, person_n: u128, yes: bool, what: u8) -> Command {
    let (meeting, participant) = (meeting(meeting_n), person(person_n));
    let participants = yes.then(|| vec![participant]);
    match what {
        0 => Command::PauseMeeting { meeting, paused: yes },
        1 => Command::LeaveMeeting { meeting, participant },
        2 => Command::AdmitParticipants { meeting, participants, admitted: !person_n.is_multiple_of(5) },
        5 => Command::StartWaiting {
            meeting,
            participant,
            wait: session(person_n + 7),
            node: NodeId::new(1),
            node_epoch: 0,
        },
        3 => Command::RenameParticipant { meeting, participant, name: "Somebody".to_owned(), by_themselves: false },
        _ => Command::MuteParticipants {
            meeting,
            participants,
            except: None,
            source: Source::Microphone,
            muted: person_n.is_multiple_of(2),
            all_tracks: false,
        },
    }
}

/// Connects a waiting client.
fn start_waiting(log: &mut Log, person_n: u128) -> Applied {
    let (node, node_epoch, wait) = (NodeId::new(1), log.epoch(1), session(person_n + 100));
    log.run(Command::StartWaiting { meeting: meeting(1), participant: person(person_n), wait, node, node_epoch })
}

fn status(log: &Log, person_n: u128) -> ParticipantStatus {
    log.state.participant(meeting(1), person(person_n)).expect("known").status
}

#[test]
fn waiting_participant_needs_admission_to_open_a_session() {
    let mut log = Log::with_node();
    log.live(0);
    for n in 1..=3 {
        log.run(join_as_guest(1, n, true));
        assert_eq!(log.last_events(), [], "no client is connected yet");
        assert_eq!(start_waiting(&mut log, n), Applied::Done);
        assert_eq!(log.last_events(), [EventKind::WaitingChanged { meeting: meeting(1) }]);
    }
    assert_eq!(log.open(1, 1), refused(Rejection::NotAdmitted));
    assert_eq!(log.state.waiting(meeting(1)).count(), 3);
    let admitted = log.run(host_command(1, 1, true, 2));
    assert_eq!(admitted, Applied::Participants(vec![person(1)]));
    assert_eq!(log.open(1, 1), Applied::Done);
    assert_eq!(log.close(102, true), refused(Rejection::ParticipantNotFound));
    let gone = |wait| Command::CloseSession { meeting: meeting(1), participant: person(2), session: wait, left: true };
    assert_eq!(log.run(gone(session(7))), refused(Rejection::SessionNotCurrent), "not their current one");
    assert_eq!(log.run(gone(session(102))), Applied::Done);
    assert_eq!(log.state.participant(meeting(1), person(2)), None, "they were never admitted");
    assert_eq!(status(&log, 3), ParticipantStatus::Waiting);
    assert_eq!(log.run(host_command(1, 9, false, 2)), Applied::Participants(vec![person(3)]), "admits everyone");
    assert_eq!(log.last_events().len(), 1, "one event for all");
}

#[test]
fn waiting_guests_are_limited_and_disconnected_ones_replaced() {
    let mut log = Log::with_node();
    log.live(0);
    let most = u128::try_from(WAITING_GUESTS_MAX_V3).expect("a small number");
    for n in 1..=most {
        log.run(join_as_guest(1, n, true));
        if n != 3 {
            start_waiting(&mut log, n);
        }
    }
    let joined = |answer| matches!(answer, Applied::Joined { .. });
    assert!(joined(log.run(join_as_guest(1, most + 1, true))));
    assert_eq!(log.state.participant(meeting(1), person(3)), None, "the one without a client");
    start_waiting(&mut log, most + 1);
    assert_eq!(log.run(join_as_guest(1, most + 2, true)), refused(Rejection::WaitingRoomFull));
    assert_eq!(log.state.waiting(meeting(1)).count(), WAITING_GUESTS_MAX_V3);
    assert!(joined(log.run(with_waits(join(1, most + 2, Some("bob"), Role::Attendee), true))), "Bob has an account");
    log.run(host_command(1, 1, true, 2));
    assert!(joined(log.run(join_as_guest(1, most + 3, true))), "one was admitted");
}

#[test]
fn hosts_and_admitted_participants_skip_the_waiting_room() {
    let mut log = Log::with_node();
    log.live(0);
    let comes = |n, who| with_waits(join(1, n, Some(who), Role::Attendee), true);
    log.run(comes(1, "ada"));
    assert_eq!(status(&log, 1), ParticipantStatus::Joining, "she is the creator");
    log.run(comes(2, "bob"));
    assert_eq!(status(&log, 2), ParticipantStatus::Waiting);
    start_waiting(&mut log, 2);
    log.run(host_command(1, 2, true, 2));
    log.open(2, 2);
    log.close(2, true);
    log.run(comes(3, "bob"));
    assert_eq!(status(&log, 2), ParticipantStatus::Joining);
}

#[test]
fn locked_meeting_rejects_new_participants() {
    let mut log = Log::with_node();
    log.live(0);
    log.run(join(1, 1, Some("bob"), Role::Attendee));
    log.open(1, 1);
    log.close(1, true);
    let patch = Arc::new(MeetingPatch { locked: Some(true), ..MeetingPatch::default() });
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    assert_eq!(log.run(join(1, 2, Some("cyd"), Role::Attendee)), refused(Rejection::MeetingLocked));
    assert!(matches!(log.run(join(1, 3, Some("bob"), Role::Attendee)), Applied::Joined { .. }));
    assert!(matches!(log.run(join(1, 4, Some("ada"), Role::Attendee)), Applied::Joined { .. }));
}

#[test]
fn requiring_approval_sends_joining_participants_to_the_waiting_room() {
    let mut log = Log::with_node();
    log.live(1);
    log.run(join(1, 2, None, Role::Attendee));
    let patch = Arc::new(MeetingPatch { require_host_approval: Some(true), ..MeetingPatch::default() });
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    assert_eq!((status(&log, 1), status(&log, 2)), (ParticipantStatus::Connected, ParticipantStatus::Waiting));
    assert_eq!(log.open(2, 2), refused(Rejection::NotAdmitted));
    start_waiting(&mut log, 2);
    log.run(register(1));
    assert_eq!(log.state.waiting(meeting(1)).count(), 0, "their node has restarted");
}

#[test]
fn hosts_can_mute_but_only_request_unmuting() {
    let mut log = Log::with_node();
    log.live(3);
    let microphone = |muted| vec![PublishedTrack { source: Source::Microphone, muted }];
    for n in 1..=3 {
        log.run(Command::PublishTracks {
            meeting: meeting(1),
            participant: person(n),
            session: session(n),
            tracks: microphone(n == 3),
        });
    }
    let mute = |muted| Command::MuteParticipants {
        meeting: meeting(1),
        participants: None,
        except: Some(person(1)),
        source: Source::Microphone,
        muted,
        all_tracks: false,
    };
    assert_eq!(log.run(mute(true)), Applied::Participants(vec![person(2)]), "the third is already muted");
    let tracks = |log: &Log, n| log.state.participant(meeting(1), person(n)).expect("known").session.clone();
    assert_eq!(tracks(&log, 2).expect("here").tracks, microphone(true));
    assert_eq!(log.run(mute(false)), Applied::Participants(vec![person(2), person(3)]));
    assert_eq!(tracks(&log, 2).expect("here").tracks, microphone(true), "unmuting is only requested");
}

#[test]
fn pausing_keeps_participants_connected() {
    let mut log = Log::with_node();
    log.live(1);
    let now = |log: &Log| log.state.meeting(meeting(1)).expect("known").status;
    assert_eq!(log.run(host_command(1, 0, true, 0)), Applied::Done);
    assert_eq!((now(&log), log.state.connected_count(meeting(1))), (MeetingStatus::Paused, 1));
    assert_eq!(log.run(Command::StartMeeting { meeting: meeting(1) }), Applied::Done);
    assert_eq!(now(&log), MeetingStatus::Live);
    log.run(host_command(1, 0, true, 0));
    assert_eq!(log.run(Command::EndMeeting { meeting: meeting(1) }), Applied::Done);
    assert_eq!(log.run(host_command(1, 0, true, 0)), refused(Rejection::MeetingEnded));
}

/// Removes a participant, invites them again, and lets them join while the meeting is locked.
fn join_locked_meeting_with_new_invitation(version: u8) -> Log {
    let mut log = Log::with_node();
    if version > 1 {
        log.run(Command::SetClusterVersion { version });
    }
    let recurrence = Some(Recurrence { rule: "FREQ=DAILY".to_owned(), ..Recurrence::default() });
    let new = NewMeeting { meeting_type: MeetingType::Recurring, recurrence, ..new_meeting(1) };
    log.run(Command::CreateMeeting(Arc::new(new)));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    log.run(join(1, 1, Some("bob"), Role::Attendee));
    log.open(1, 1);
    let participants = vec![person(1)];
    log.run(Command::RemoveParticipants {
        meeting: meeting(1),
        participants,
        invited: Vec::new(),
        reason: String::new(),
        may_return: false,
    });
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.run(invitations::add(1, 2, None, "bob", Role::Attendee));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    let lock = |log: &mut Log, locked| {
        let patch = Arc::new(MeetingPatch { locked: Some(locked), ..MeetingPatch::default() });
        log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    };
    lock(&mut log, true);
    assert_eq!(log.run(join(1, 3, Some("bob"), Role::Attendee)), refused(Rejection::MeetingLocked));
    lock(&mut log, false);
    log
}

#[test]
fn locked_meeting_keeps_the_new_invitation_of_a_removed_participant() {
    let mut log = join_locked_meeting_with_new_invitation(2);
    assert!(matches!(log.run(join(1, 3, Some("bob"), Role::Attendee)), Applied::Joined { .. }));
    // Version 1 must keep deleting the invitation, as old nodes do, so that all nodes produce the same state.
    let mut log = join_locked_meeting_with_new_invitation(1);
    assert_eq!(log.run(join(1, 3, Some("bob"), Role::Attendee)), refused(Rejection::ParticipantRemoved));
}

#[test]
fn recurring_meeting_can_start_again() {
    let mut log = Log::with_node();
    let recurrence = Some(Recurrence { rule: "FREQ=DAILY".to_owned(), ..Recurrence::default() });
    let new = NewMeeting { meeting_type: MeetingType::Recurring, recurrence, ..new_meeting(1) };
    log.run(Command::CreateMeeting(Arc::new(new)));
    let (start, end) = (Command::StartMeeting { meeting: meeting(1) }, Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(log.run(end.clone()), refused(Rejection::MeetingNotLive));
    for _ in 0..2 {
        assert_eq!(log.run(start.clone()), Applied::Done);
        log.run(with_waits(join(1, 1, Some("bob"), Role::Attendee), true));
        assert_eq!(status(&log, 1), ParticipantStatus::Waiting, "earlier occurrences don't count");
        start_waiting(&mut log, 1);
        log.run(host_command(1, 1, true, 1));
        log.run(with_waits(join(1, 1, Some("bob"), Role::Attendee), true));
        let bob = log.state.participants(meeting(1)).next().expect("known").clone();
        assert_eq!(bob.status, ParticipantStatus::Waiting, "waiting doesn't count");
        start_waiting(&mut log, 1);
        log.run(host_command(1, 1, true, 2));
        assert_eq!(log.open(1, 1), Applied::Done);
        assert_eq!(start_waiting(&mut log, 1), refused(Rejection::SessionNotCurrent), "already admitted");
        assert_eq!(log.run(end.clone()), Applied::Done);
        assert_eq!(log.run(end.clone()), Applied::Done);
        let record = log.state.meeting(meeting(1)).expect("known");
        assert_eq!((record.status, record.ended_at.is_some()), (MeetingStatus::Scheduled, true));
        log.run(start.clone());
        assert_eq!(log.open(1, 2), refused(Rejection::ParticipantNotFound), "he has to join again");
        log.run(end.clone());
    }
}

#[test]
fn denied_participant_cannot_join_by_email_link() {
    let mut log = Log::with_node();
    let invited = vec!["bob@example.org".to_owned()];
    log.run(Command::CreateMeeting(Arc::new(NewMeeting { invited, ..new_meeting(1) })));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    log.run(chat::update_person("bob", "Bob"));
    log.run(with_waits(join(1, 5, Some("bob"), Role::Attendee), true));
    assert_eq!(start_waiting(&mut log, 5), Applied::Done);
    assert_eq!(log.run(host_command(1, 5, true, 2)), Applied::Participants(vec![person(5)]));
    assert_eq!(status(&log, 5), ParticipantStatus::Removed);
    let by_mail = join(1, 6, Some("mailto:bob@example.org"), Role::Attendee);
    assert_eq!(log.run(by_mail), refused(AccountRejection::InvitationNotFound.into()));
}
