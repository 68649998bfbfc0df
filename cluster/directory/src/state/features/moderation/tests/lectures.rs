//! What a lecture needs: cameras off, mute on entry, talking in breakout rooms, and the participant limit.

use super::permissions::{OFF, ON, asked, permit, publish, tracks};
use super::{host_command, join_as_guest, start_waiting};
use crate::model::{AttendeePermissions, LockableSetting, MeetingDefaults, Permission, Policy, Preset, Source};
use crate::state::features::participants::tests::resume::resume;
use crate::state::tests::*;
use crate::state::{MeetingPatch, PolicyCommand, PolicyRejection};

const CAMERA_ON: [(Source, bool); 1] = [(Source::Camera, false)];
const CAMERA_OFF: [(Source, bool); 1] = [(Source::Camera, true)];

fn set_camera_of(log: &mut Log, n: u128, muted: bool) {
    let (meeting, participants, source) = (meeting(1), Some(vec![person(n)]), Source::Camera);
    log.run(Command::MuteParticipants { meeting, participants, except: None, source, muted, all_tracks: true });
}

fn limit(log: &mut Log, most: u32) -> Applied {
    log.update(MeetingPatch { max_participants: Some(most), ..MeetingPatch::default() })
}

#[test]
fn cameras_stop_with_the_permission_and_return_only_when_a_host_asks() {
    let mut log = Log::denying(&[]);
    publish(&mut log, 1, &CAMERA_ON);
    publish(&mut log, 2, &CAMERA_ON);
    permit(&mut log, Permission::Camera, false);
    assert_eq!((tracks(&log, 2), asked(&log, 2)), (CAMERA_OFF.to_vec(), CAMERA_OFF.to_vec()));
    assert_eq!(tracks(&log, 1), CAMERA_ON, "she is the host");
    let turns_on = |log: &mut Log| {
        publish(log, 2, &CAMERA_ON);
        tracks(log, 2) == CAMERA_ON
    };
    assert!(!turns_on(&mut log));
    set_camera_of(&mut log, 2, false);
    assert!(turns_on(&mut log));
    set_camera_of(&mut log, 2, true);
    assert!(!turns_on(&mut log));

    set_camera_of(&mut log, 2, false);
    permit(&mut log, Permission::Camera, true);
    permit(&mut log, Permission::Camera, false);
    assert!(!turns_on(&mut log), "the exception has ended with the earlier rule");
}

#[test]
fn an_arriving_microphone_starts_muted_and_can_be_unmuted() {
    let mut log = Log::denying(&[Permission::JoinUnmuted]);
    log.add_guest(4, Device::default());
    publish(&mut log, 4, &CAMERA_ON);
    publish(&mut log, 4, &[ON[0], CAMERA_ON[0]]);
    assert_eq!((tracks(&log, 4), asked(&log, 4)), (vec![OFF[0], CAMERA_ON[0]], OFF.to_vec()));
    publish(&mut log, 4, &ON);
    assert_eq!(tracks(&log, 4), ON);

    log.close(4, true);
    log.open(4, 4);
    publish(&mut log, 4, &ON);
    assert_eq!(tracks(&log, 4), OFF, "coming back is an entry too");
}

#[test]
fn a_reload_a_presenter_and_a_microphone_that_is_opened_later_are_not_muted() {
    let mut log = Log::denying(&[Permission::JoinUnmuted]);
    (4..=6).for_each(|n| log.add_guest(n, Device::default()));
    log.close(4, false);
    log.open(4, 4);
    publish(&mut log, 4, &ON);
    log.assign_role(5, Role::Presenter);
    publish(&mut log, 5, &ON);
    log.index += 15;
    publish(&mut log, 6, &ON);
    assert_eq!([4, 5, 6].map(|n| tracks(&log, n)), [ON; 3]);
}

#[test]
fn attendees_talk_in_breakout_rooms_and_return_muted() {
    for denied in [Permission::Unmute, Permission::JoinUnmuted] {
        let mut log = Log::denying(&[denied]);
        breakouts::visit_room(&mut log, 1, 2, "Group");
        publish(&mut log, 2, &ON);
        assert_eq!(tracks(&log, 2), ON, "{denied:?}");
        log.run(breakouts::set_open(1, false));
        assert_eq!((tracks(&log, 2), asked(&log, 2)), (OFF.to_vec(), OFF.to_vec()), "{denied:?}");
    }
}

#[test]
fn talking_in_a_breakout_room_earns_no_voice_in_the_main_room() {
    let mut log = Log::denying(&[]);
    breakouts::visit_room(&mut log, 1, 2, "Group");
    publish(&mut log, 2, &ON);
    permit(&mut log, Permission::Unmute, false);
    assert_eq!(tracks(&log, 2), ON);
    log.run(breakouts::set_open(1, false));
    assert_eq!(tracks(&log, 2), OFF);
}

#[test]
fn version_4_neither_frees_breakout_rooms_nor_exempts_hosts_from_the_limit() {
    let mut log = Log::with_users();
    log.run(Command::SetClusterVersion { version: 4 });
    permit(&mut log, Permission::Unmute, false);
    breakouts::visit_room(&mut log, 1, 2, "Group");
    publish(&mut log, 2, &ON);
    assert_eq!(tracks(&log, 2), OFF);
    limit(&mut log, 2);
    log.close(1, false);
    assert_eq!(log.open(1, 1), refused(Rejection::MeetingFull));
}

#[test]
fn a_hosts_encoder_presents_in_a_lecture_for_as_long_as_they_are_host() {
    let mut log = Log::denying(&[]);
    log.assign_role(2, Role::CoHost);
    second_device::connect_device(&mut log, 4, "bob", "WHIP");
    publish(&mut log, 4, &CAMERA_ON);
    assert_eq!(log.member(4).role, Role::Attendee, "other meetings stay as they were");
    permit(&mut log, Permission::Camera, false);
    assert_eq!(tracks(&log, 4), CAMERA_ON);
    second_device::connect_device(&mut log, 5, "bob", "WHIP");
    second_device::connect_device(&mut log, 6, "cyd", "WHIP");
    assert_eq!([4, 5, 6].map(|n| log.member(n).role), [Role::Presenter, Role::Presenter, Role::Attendee]);
    log.assign_role(2, Role::Attendee);
    assert_eq!([4, 5].map(|n| log.member(n).role), [Role::Attendee; 2]);
    assert_eq!(tracks(&log, 4), CAMERA_OFF);
}

#[test]
fn an_encoder_loses_its_role_with_its_owner_between_two_lectures() {
    let mut log = Log::denying(&[Permission::Camera]);
    log.assign_role(2, Role::CoHost);
    second_device::connect_device(&mut log, 4, "bob", "WHIP");
    publish(&mut log, 4, &CAMERA_ON);
    permit(&mut log, Permission::Camera, true);
    log.assign_role(2, Role::Attendee);
    permit(&mut log, Permission::Camera, false);
    assert_eq!((log.member(4).role, tracks(&log, 4)), (Role::Attendee, CAMERA_OFF.to_vec()));
}

#[test]
fn a_new_co_hosts_running_encoder_may_send_but_is_not_unmuted() {
    let mut log = Log::denying(&[]);
    second_device::connect_device(&mut log, 4, "bob", "WHIP");
    publish(&mut log, 4, &CAMERA_ON);
    permit(&mut log, Permission::Camera, false);
    log.assign_role(2, Role::CoHost);
    assert_eq!((log.member(4).role, tracks(&log, 4)), (Role::Presenter, CAMERA_OFF.to_vec()));
    publish(&mut log, 4, &CAMERA_ON);
    assert_eq!(tracks(&log, 4), CAMERA_ON);
}

#[test]
fn a_full_meeting_never_keeps_out_a_host_or_their_devices() {
    let mut log = Log::denying(&[]);
    limit(&mut log, 1);
    log.close(1, false);
    assert_eq!(resume(&mut log, 1, 1, 11), Applied::Done);
    log.run(Command::LeaveMeeting { meeting: meeting(1), participant: person(1) });
    assert_eq!(log.open(1, 12), Applied::Done);
    second_device::connect_device(&mut log, 4, "ada", "WHIP");
    log.close(2, false);
    assert_eq!(resume(&mut log, 2, 2, 13), refused(Rejection::MeetingFull));
    assert_eq!(log.open(2, 14), refused(Rejection::MeetingFull));
}

#[test]
fn admitting_fills_only_the_free_seats_and_the_rest_go_on_waiting() {
    let mut log = Log::denying(&[]);
    limit(&mut log, 5);
    for n in 4..=7 {
        log.run(join_as_guest(1, n, true));
        start_waiting(&mut log, n);
    }
    let admit_all = host_command(1, 9, false, 2);
    assert_eq!(log.run(admit_all.clone()), Applied::Participants(vec![person(4), person(5)]));
    assert_eq!(log.run(admit_all.clone()), Applied::Participants(vec![]), "the two are about to connect");
    assert_eq!(log.run(host_command(1, 6, true, 2)), refused(Rejection::MeetingFull));
    limit(&mut log, 6);
    assert_eq!(log.run(admit_all), Applied::Participants(vec![person(6)]));
    assert_eq!(log.state.waiting(meeting(1)).map(|one| one.id).collect::<Vec<_>>(), [person(7)]);
}

#[test]
fn a_policys_locks_tighten_a_live_meeting_and_bound_its_hosts() {
    let mut log = Log::denying(&[]);
    publish(&mut log, 2, &CAMERA_ON);
    let attendee_permissions = AttendeePermissions::denying([Permission::Camera, Permission::Chat]);
    let meeting_defaults = MeetingDefaults { attendee_permissions, max_participants: Some(50), ..Default::default() };
    let locks = [LockableSetting::MaxParticipants, LockableSetting::Attendees(Permission::Camera)];
    let policy = Arc::new(Policy { meeting_defaults, locked: locks.into(), ..Preset::Open.policy() });
    log.run(Command::Policy(PolicyCommand::Set { tenant: campus(), policy, expected: None }));
    let record = log.state.meeting(meeting(1)).expect("it exists");
    assert_eq!((record.max_participants, &record.denied), (50, &[Permission::Camera].into()));
    assert_eq!(tracks(&log, 2), CAMERA_OFF);

    let grant = MeetingPatch { permissions: [(Permission::Camera, true)].into(), ..MeetingPatch::default() };
    let results = [limit(&mut log, 51), log.update(grant)];
    assert_eq!(results, locks.map(|setting| refused(PolicyRejection::Locked { setting }.into())));
    assert_eq!(limit(&mut log, 49), Applied::Done);

    let new = log.state.with_meeting_defaults(NewMeeting { max_participants: 100, ..new_meeting(2) });
    assert_eq!((new.max_participants, new.denied.len()), (50, 2));
    assert_eq!(log.run(Command::CreateMeeting(Arc::new(new))), Applied::Done);
}
