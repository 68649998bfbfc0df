//! Who is shown to whom in a webinar, and the stage.

use crate::model::StageStatus::{self, Accepted, Invited};
use crate::model::{Permission, PollKind, Source};
use crate::state::MeetingPatch;
use crate::state::features::moderation::tests::permissions::{asked, permit, publish, tracks};
use crate::state::tests::*;

const ALL_ON: [(Source, bool); 3] = [(Source::Microphone, false), (Source::Camera, false), (Source::Screen, false)];
const SILENT: [(Source, bool); 2] = [(Source::Microphone, true), (Source::Camera, true)];

pub(crate) fn set_stage(m: u128, p: u128, stage: Option<StageStatus>) -> Command {
    Command::SetStage { meeting: meeting(m), participant: person(p), stage }
}

fn webinar() -> Log {
    use Permission::{Camera, JoinUnmuted, SeeAttendees, ShareScreen, Unmute};
    Log::denying(&[SeeAttendees, Unmute, JoinUnmuted, Camera, ShareScreen])
}

fn bring_on_stage(log: &mut Log, n: u128) {
    for stage in [Invited, Accepted] {
        assert_eq!(log.run(set_stage(1, n, Some(stage))), Applied::Done);
    }
}

/// The numbers of the participants whom a reader is shown.
fn seen_by(log: &Log, reader: Option<u128>) -> Vec<u128> {
    let shown = log.state.participants(meeting(1)).filter(|one| log.state.shows(reader.map(person), one));
    shown.map(|one| one.id.uuid().as_u128()).collect()
}

#[test]
fn attendees_see_each_other_only_on_stage() {
    let mut log = webinar();
    let views = |log: &Log| [Some(1), Some(2), Some(3), None].map(|reader| seen_by(log, reader));
    let apart = [vec![1, 2, 3], vec![1, 2], vec![1, 3], vec![1]];
    log.run(set_stage(1, 2, Some(Invited)));
    assert_eq!(views(&log), apart, "an invitation reveals nobody");
    log.run(set_stage(1, 2, Some(Accepted)));
    assert_eq!(views(&log), [vec![1, 2, 3], vec![1, 2], vec![1, 2, 3], vec![1, 2]]);
    log.run(set_stage(1, 2, None));
    assert_eq!(views(&log), apart);
    permit(&mut log, Permission::SeeAttendees, true);
    assert_eq!(views(&log), [[1, 2, 3]; 4]);
}

#[test]
fn whoever_has_left_while_hidden_stays_hidden_until_they_return() {
    let mut log = open_webinar(7, "web");
    log.close(3, true);
    permit(&mut log, Permission::SeeAttendees, true);
    log.close(4, true);
    let views = [Some(1), Some(2), Some(3), None].map(|reader| seen_by(&log, reader));
    assert_eq!(views, [vec![1, 2, 3, 4], vec![1, 2, 4], vec![1, 2, 3, 4], vec![1, 2, 4]]);
    log.run(join(1, 3, Some("cyd"), Role::Attendee));
    assert_eq!(seen_by(&log, Some(2)), [1, 2, 4], "she has not connected yet");
    log.open(3, 30);
    assert_eq!(seen_by(&log, Some(2)), [1, 2, 3, 4]);
}

#[test]
fn a_breakout_room_shows_its_people_only_to_each_other() {
    let mut log = webinar();
    log.add_guest(4, Device::default());
    breakouts::visit_room(&mut log, 1, 2, "Group");
    breakouts::visit_room(&mut log, 1, 3, "Group");
    assert_eq!([2, 4].map(|n| seen_by(&log, Some(n))), [vec![1, 2, 3], vec![1, 4]]);
}

#[test]
fn only_an_invited_attendee_can_go_on_stage() {
    let mut log = webinar();
    let refusal = refused(Rejection::NotInvitedToStage);
    assert_eq!(log.run(set_stage(1, 2, Some(Accepted))), refusal);
    log.run(set_stage(1, 2, Some(Invited)));
    log.run(set_stage(1, 2, None));
    assert_eq!(log.run(set_stage(1, 2, Some(Accepted))), refusal, "it was withdrawn");
    log.run(set_stage(1, 1, Some(Invited)));
    assert_eq!(log.member(1).stage, None, "a host needs no invitation");
    log.close(3, true);
    assert_eq!(log.run(set_stage(1, 3, Some(Invited))), refused(Rejection::NotConnected));
}

#[test]
fn the_stage_gives_microphone_and_camera_and_takes_them_back() {
    let mut log = webinar();
    log.run(Command::SetHands { meeting: meeting(1), participants: Some(vec![person(2)]), raised: true });
    bring_on_stage(&mut log, 2);
    log.run(set_stage(1, 2, Some(Invited)));
    publish(&mut log, 2, &ALL_ON);
    assert_eq!((tracks(&log, 2), log.member(2).hand_raised_at), (ALL_ON[..2].to_vec(), None));
    log.run(Command::SetSpotlight { meeting: meeting(1), participant: Some(person(2)), spotlighted: true });
    log.run(set_stage(1, 2, None));
    assert_eq!((tracks(&log, 2), asked(&log, 2)), (SILENT.to_vec(), SILENT.to_vec()));
    publish(&mut log, 2, &ALL_ON);
    assert!(log.state.is_off_stage(log.member(2)));
}

#[test]
fn going_back_also_mutes_someone_who_may_unmute_and_is_reconnecting() {
    let mut log = Log::denying(&[Permission::SeeAttendees]);
    bring_on_stage(&mut log, 2);
    log.close(2, false);
    log.run(set_stage(1, 2, None));
    log.open(2, 2);
    publish(&mut log, 2, &ALL_ON[..2]);
    assert_eq!(tracks(&log, 2), SILENT);
}

/// A webinar whose attendees may use microphone and camera, and in which participant 4 has just arrived.
fn open_webinar(version: u8, platform: &str) -> Log {
    let mut log = Log::denying(&[Permission::SeeAttendees]);
    log.run(Command::SetClusterVersion { version });
    log.add_guest(4, Device { platform: platform.to_owned(), ..Device::default() });
    log
}

#[test]
fn an_attendee_enters_a_webinar_unseen_and_can_then_turn_their_devices_on() {
    let mut log = open_webinar(6, "web");
    publish(&mut log, 4, &ALL_ON[..2]);
    assert_eq!((tracks(&log, 4), asked(&log, 4)), (SILENT.to_vec(), SILENT.to_vec()));
    assert_eq!(seen_by(&log, Some(2)), [1, 2]);
    publish(&mut log, 4, &SILENT[..1]);
    publish(&mut log, 4, &[SILENT[0], ALL_ON[1]]);
    assert_eq!(seen_by(&log, Some(2)), [1, 2, 4], "the camera was turned on deliberately");
}

#[test]
fn a_camera_that_follows_the_microphone_starts_muted_too() {
    for microphone in [ALL_ON[0], SILENT[0]] {
        let mut log = open_webinar(7, "web");
        publish(&mut log, 4, &[microphone]);
        publish(&mut log, 4, &[SILENT[0], ALL_ON[1]]);
        assert_eq!((tracks(&log, 4), seen_by(&log, Some(2))), (SILENT.to_vec(), vec![1, 2]));
        publish(&mut log, 4, &[SILENT[0], ALL_ON[1]]);
        assert_eq!(seen_by(&log, Some(2)), [1, 2, 4], "unmuting it is deliberate");
    }
}

#[test]
fn encoders_and_older_clusters_enter_a_webinar_with_their_tracks_on() {
    for (version, platform) in [(6, "WHIP"), (5, "web")] {
        let mut log = open_webinar(version, platform);
        publish(&mut log, 4, &ALL_ON[..2]);
        assert_eq!(tracks(&log, 4), ALL_ON[..2], "{version} {platform}");
    }
}

#[test]
fn an_attendee_returns_from_a_breakout_room_unseen() {
    let mut log = open_webinar(6, "web");
    breakouts::visit_room(&mut log, 1, 4, "Group");
    publish(&mut log, 4, &ALL_ON[..2]);
    assert_eq!(tracks(&log, 4), ALL_ON[..2]);
    log.run(breakouts::set_open(1, false));
    assert_eq!((log.member(4).room, tracks(&log, 4)), (None, SILENT.to_vec()));
}

#[test]
fn the_stage_outlasts_a_lost_node_and_ends_with_leaving_or_a_new_role() {
    let mut log = webinar();
    bring_on_stage(&mut log, 2);
    bring_on_stage(&mut log, 3);
    log.run(register(1));
    assert_eq!(
        [2, 3].map(|n| (log.open(n, n), log.member(n).stage)),
        [(); 2].map(|()| (Applied::Done, Some(Accepted)))
    );
    log.close(2, true);
    log.assign_role(3, Role::Presenter);
    assert_eq!([2, 3].map(|n| log.member(n).stage), [None; 2]);
}

#[test]
fn an_attendee_never_becomes_acting_host() {
    let mut log = webinar();
    log.close(1, true);
    assert_eq!([2, 3].map(|n| log.member(n).role), [Role::Attendee; 2]);
    log.open(1, 1);
    log.assign_role(3, Role::Presenter);
    log.close(1, true);
    assert_eq!([2, 3].map(|n| log.member(n).role), [Role::Attendee, Role::CoHost]);
}

#[test]
fn attendees_address_only_hosts_and_get_no_addresses() {
    let mut log = webinar();
    assert_eq!([1, 3].map(|to| log.state.allows_private_chat(meeting(1), person(2), person(to))), [true, false]);
    let reach =
        |log: &Log| [None, Some(1), Some(3)].map(|to| log.state.may_notify(meeting(1), person(2), to.map(person)));
    assert_eq!(reach(&log), [false, true, false]);
    bring_on_stage(&mut log, 2);
    assert_eq!(reach(&log), [true; 3]);
    let record = log.state.meeting(meeting(1)).expect("it exists");
    assert_eq!([1, 2].map(|n| log.state.standing_of(record, log.member(n)).sees_addresses()), [true, false]);
}

#[test]
fn an_encrypted_meeting_cannot_be_a_webinar() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 5 });
    log.run(Command::CreateMeeting(Arc::new(NewMeeting { e2ee: true, ..new_meeting(1) })));
    let patch = MeetingPatch { permissions: [(Permission::SeeAttendees, false)].into(), ..MeetingPatch::default() };
    assert_eq!(log.update(patch), refused(Rejection::MeetingEncrypted));
}

#[test]
fn the_stage_and_batched_votes_need_version_5() {
    assert_eq!(crate::format::Encoder::append(&mut Vec::new(), &set_stage(1, 2, None)), 5);
    assert_eq!(polls::vote(1, 1, 1, &[0]).batchable_since(), Some(5));
}

#[test]
fn a_batch_of_votes_counts_each_person_once() {
    let mut log = webinar();
    log.run(polls::create(1, 1, polls::content(PollKind::Single, false)));
    let votes = [(1, 0), (2, 0), (3, 1), (2, 1)].map(|(who, choice)| (polls::vote(1, 1, who, &[choice]), None));
    log.run(Command::Batch(votes.into_iter().collect()));
    assert_eq!(log.state.summed_votes(&log.first_poll()).voters, 3);
    let events = log.last_events();
    assert!(matches!(&events[..], [EventKind::Voted { voters, .. }] if voters.len() == 3), "{events:?}");
}
