//! A user's second device.

use crate::model::{ParticipantStatus, Permission, PollKind};
use crate::state::features::participants::second_device::{FIRST_DEVICE, SECOND_DEVICE};
use crate::state::tests::*;
use crate::state::{ATTRIBUTES_BYTES_MAX, MeetingPatch};

pub(crate) fn join_device(m: u128, p: u128, owner: &str, platform: &str) -> Command {
    let mut command = join(m, p, None, Role::Attendee);
    if let Command::JoinMeeting { device, .. } = &mut command {
        *device = Device { platform: platform.to_owned(), owner: Some(user(owner)), ..Device::default() };
    }
    command
}

pub(crate) fn connect_device(log: &mut Log, n: u128, owner: &str, platform: &str) {
    let applied = log.run(join_device(1, n, owner, platform));
    assert!(matches!(applied, Applied::Joined { participant, .. } if participant == person(n)), "{applied:?}");
    assert_eq!(log.open(n, n), Applied::Done);
}

/// Bob, who is participant 2, also takes part as participant 4.
fn with_two_devices() -> Log {
    let mut log = Log::denying(&[]);
    connect_device(&mut log, 4, "bob", Device::SECOND);
    log
}

fn link(log: &Log, n: u128, name: &str) -> Option<ParticipantId> {
    log.member(n).attributes.get(name).map(|id| id.parse().expect("an id"))
}

#[test]
fn a_second_device_passes_lock_and_waiting_room_only_while_its_user_is_inside() {
    let mut log = Log::denying(&[]);
    log.run(join_device(1, 4, "bob", Device::SECOND));
    log.update(MeetingPatch { locked: Some(true), require_host_approval: Some(true), ..MeetingPatch::default() });
    assert_eq!(log.open(4, 4), Applied::Done);
    connect_device(&mut log, 5, "ada", Device::SECOND);
    assert_eq!([4, 5].map(|n| log.member(n).name.as_str()), ["Person 2", "Person 1"]);
    log.close(3, true);
    for absent in ["cyd", "dan"] {
        assert_eq!(log.run(join_device(1, 6, absent, Device::SECOND)), refused(Rejection::NotConnected));
    }
}

#[test]
fn a_third_device_takes_the_record_of_the_second() {
    let mut log = with_two_devices();
    let joined = Applied::Joined { participant: person(4), role: Role::Attendee };
    assert_eq!(log.run(join_device(1, 5, "bob", Device::SECOND)), joined);
    assert_eq!(log.state.participants(meeting(1)).count(), 4);
}

#[test]
fn a_second_device_follows_its_users_role_but_never_moderates() {
    let mut log = with_two_devices();
    for (own, expected) in [(Role::CoHost, Role::Presenter), (Role::Attendee, Role::Attendee)] {
        log.assign_role(2, own);
        assert_eq!(log.member(4).role, expected);
    }
}

#[test]
fn in_a_webinar_attendees_get_no_second_device() {
    let mut log = Log::denying(&[Permission::SeeAttendees]);
    let refusal = refused(Rejection::PermissionDenied { permission: Permission::SeeAttendees });
    assert_eq!(log.run(join_device(1, 4, "bob", Device::SECOND)), refusal);
    connect_device(&mut log, 4, "ada", Device::SECOND);
}

#[test]
fn the_link_lasts_exactly_while_the_second_device_is_in_the_meeting() {
    let mut log = with_two_devices();
    assert_eq!((link(&log, 2, SECOND_DEVICE), link(&log, 4, FIRST_DEVICE)), (Some(person(4)), Some(person(2))));
    log.close(2, true);
    log.open(2, 2);
    assert_eq!(link(&log, 2, SECOND_DEVICE), Some(person(4)), "the first device has come back");
    log.close(4, true);
    assert_eq!(link(&log, 2, SECOND_DEVICE), None);
    log.open(4, 4);
    assert_eq!(link(&log, 2, SECOND_DEVICE), Some(person(4)));

    // This record sorts before its user's own, so it leaves first.
    connect_device(&mut log, 0, "cyd", Device::SECOND);
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!([2, 3].map(|n| link(&log, n, SECOND_DEVICE)), [None; 2]);
}

#[test]
fn clients_cannot_change_the_link_and_it_takes_none_of_their_space() {
    let mut log = with_two_devices();
    let filler = ("a".to_owned(), Some("a".repeat(ATTRIBUTES_BYTES_MAX - 1)));
    let changes = [(SECOND_DEVICE.to_owned(), None), (FIRST_DEVICE.to_owned(), Some(person(1).to_string())), filler];
    let command = Command::SetAttributes { meeting: meeting(1), participant: person(2), changes: changes.into() };
    assert_eq!(log.run(command), Applied::Done);
    assert_eq!((link(&log, 2, SECOND_DEVICE), link(&log, 2, FIRST_DEVICE)), (Some(person(4)), None));
}

#[test]
fn a_person_with_two_devices_has_one_vote() {
    let mut log = with_two_devices();
    log.run(polls::create(1, 1, polls::content(PollKind::Single, false)));
    log.run(questions::ask(1, 1, 3, false, "Why?"));
    for (n, result) in [(2, Applied::Done), (4, refused(Rejection::NotConnected))] {
        assert_eq!(log.run(polls::vote(1, 1, n, &[0])), result);
        assert_eq!(log.run(questions::vote(1, 1, n, true)), result);
    }
}

#[test]
fn a_second_device_follows_into_and_out_of_breakout_rooms() {
    let mut log = with_two_devices();
    breakouts::visit_room(&mut log, 1, 2, "Group");
    breakouts::visit_room(&mut log, 2, 3, "Other group");
    connect_device(&mut log, 5, "cyd", Device::SECOND);
    assert_eq!([4, 5].map(|n| log.member(n).room), [2, 3].map(|n| log.member(n).room));
    log.run(breakouts::set_open(1, false));
    assert_eq!([2, 3, 4, 5].map(|n| log.member(n).room), [None; 4]);
}

#[test]
fn blocking_either_device_blocks_both() {
    for named in [2, 4] {
        let mut log = with_two_devices();
        let (participants, invited, reason) = (vec![person(named)], Vec::new(), String::new());
        log.run(Command::RemoveParticipants { meeting: meeting(1), participants, invited, reason, may_return: false });
        assert_eq!([2, 4].map(|n| log.member(n).status), [ParticipantStatus::Removed; 2]);
    }
}
