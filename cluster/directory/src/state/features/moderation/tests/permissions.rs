//! Attendee permissions, and removing, blocking and unblocking participants.

use std::collections::BTreeMap;

use crate::model::{ParticipantStatus, Permission, PublishedTrack, Source};
use crate::state::MeetingPatch;
use crate::state::tests::*;

fn live(people: u128) -> Log {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.live(people);
    log
}

/// Changes a permission of all attendees.
pub(crate) fn permit(log: &mut Log, permission: Permission, is_granted: bool) {
    let permissions = BTreeMap::from([(permission, is_granted)]);
    let patch = Arc::new(MeetingPatch { permissions, ..MeetingPatch::default() });
    assert_eq!(log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None }), Applied::Done);
}

pub(crate) fn publish(log: &mut Log, n: u128, tracks: &[(Source, bool)]) -> Applied {
    log.run(Command::PublishTracks {
        meeting: meeting(1),
        participant: person(n),
        session: session(n),
        tracks: tracks.iter().map(|(source, muted)| PublishedTrack { source: *source, muted: *muted }).collect(),
    })
}

pub(crate) fn tracks(log: &Log, n: u128) -> Vec<(Source, bool)> {
    let session = log.state.participant(meeting(1), person(n)).expect("known").session.clone().expect("connected");
    session.tracks.iter().map(|track| (track.source, track.muted)).collect()
}

fn mute(log: &mut Log, people: Option<&[u128]>, muted: bool) {
    log.run(Command::MuteParticipants {
        meeting: meeting(1),
        participants: people.map(|people| people.iter().copied().map(person).collect()),
        except: None,
        source: Source::Microphone,
        muted,
        all_tracks: false,
    });
}

/// The mute requests that the last log entry sent to a participant, as `(source, muted)` pairs.
pub(crate) fn asked(log: &Log, n: u128) -> Vec<(Source, bool)> {
    let mut asked = Vec::new();
    for event in log.last_events() {
        if let EventKind::MuteRequested { participant, source, muted, .. } = event
            && participant == person(n)
        {
            asked.push((source, muted));
        }
    }
    asked
}

pub(crate) const ON: [(Source, bool); 1] = [(Source::Microphone, false)];
pub(crate) const OFF: [(Source, bool); 1] = [(Source::Microphone, true)];

#[test]
fn attendees_speak_only_when_a_host_lets_them() {
    let mut log = live(3);
    publish(&mut log, 1, &ON);
    publish(&mut log, 2, &OFF);
    permit(&mut log, Permission::Unmute, false);
    assert_eq!(tracks(&log, 1), ON, "she was speaking, and may finish");
    assert_eq!(publish(&mut log, 2, &ON), Applied::Done);
    assert_eq!((tracks(&log, 2), asked(&log, 2)), (OFF.to_vec(), OFF.to_vec()), "his client is told");

    mute(&mut log, Some(&[2]), false);
    publish(&mut log, 2, &ON);
    assert_eq!(tracks(&log, 2), ON, "a host has asked him");
    publish(&mut log, 2, &OFF);
    publish(&mut log, 2, &ON);
    assert_eq!(tracks(&log, 2), ON, "he can pause");

    mute(&mut log, None, true);
    for n in 1..=3 {
        publish(&mut log, n, &ON);
        assert_eq!(tracks(&log, n), OFF, "{n}");
    }
    log.run(Command::SetRole { meeting: meeting(1), participant: person(3), role: Role::Presenter });
    publish(&mut log, 3, &ON);
    assert_eq!(tracks(&log, 3), ON, "presenters can always speak");
    log.run(Command::SetRole { meeting: meeting(1), participant: person(3), role: Role::Attendee });
    assert_eq!((tracks(&log, 3), asked(&log, 3)), (OFF.to_vec(), OFF.to_vec()));

    permit(&mut log, Permission::Unmute, true);
    publish(&mut log, 1, &ON);
    assert_eq!(tracks(&log, 1), ON);
}

#[test]
fn muted_attendees_stay_silent_also_if_they_were_reconnecting() {
    let mut log = live(1);
    publish(&mut log, 1, &ON);
    permit(&mut log, Permission::Unmute, false);
    log.close(1, false);
    mute(&mut log, None, true);
    assert_eq!(log.open(1, 1), Applied::Done);
    publish(&mut log, 1, &ON);
    assert_eq!(tracks(&log, 1), OFF);
}

#[test]
fn shared_screens_of_attendees_end_with_the_permission() {
    let mut log = live(1);
    let all = [(Source::Camera, false), (Source::Screen, false), (Source::ScreenAudio, false)];
    publish(&mut log, 1, &all);
    permit(&mut log, Permission::ShareScreen, false);
    assert_eq!((tracks(&log, 1), asked(&log, 1)), (all[..1].to_vec(), vec![(Source::Screen, true)]));
    publish(&mut log, 1, &all);
    assert_eq!(tracks(&log, 1), all[..1], "the camera goes on");

    permit(&mut log, Permission::ShareScreen, true);
    publish(&mut log, 1, &all[2..]);
    permit(&mut log, Permission::ShareScreen, false);
    assert_eq!(tracks(&log, 1), [], "not even the sound of a screen remains");
}

#[test]
fn hosts_stop_a_screen_with_its_audio() {
    let mut log = live(1);
    publish(&mut log, 1, &[(Source::Screen, false), (Source::ScreenAudio, false)]);
    log.run(Command::MuteParticipants {
        meeting: meeting(1),
        participants: Some(vec![person(1)]),
        except: None,
        source: Source::Screen,
        muted: true,
        all_tracks: false,
    });
    assert_eq!(tracks(&log, 1), [(Source::Screen, true), (Source::ScreenAudio, true)]);
}

/// The first two sources of each type, all unmuted.
fn two_of_each() -> Vec<(Source, bool)> {
    Source::all().take(8).map(|source| (source, false)).collect()
}

fn unmuted(log: &Log, n: u128) -> Vec<String> {
    tracks(log, n).into_iter().filter(|(_, muted)| !muted).map(|(source, _)| source.to_string()).collect()
}

fn mute_all_tracks(log: &mut Log, source: Source) {
    let (meeting, participants) = (meeting(1), None);
    log.run(Command::MuteParticipants { meeting, participants, except: None, source, muted: true, all_tracks: true });
}

#[test]
fn hosts_mute_all_audio_and_all_tracks_of_a_type() {
    let mut log = live(1);
    log.run(Command::SetClusterVersion { version: 4 });
    for (source, left) in [
        (Source::Camera, &["microphone", "screen", "screen_audio", "microphone_2", "screen_2", "screen_audio_2"][..]),
        (Source::Screen, &["microphone", "camera", "microphone_2", "camera_2"]),
        (Source::Microphone, &["camera", "screen", "camera_2", "screen_2"]),
    ] {
        publish(&mut log, 1, &two_of_each());
        mute_all_tracks(&mut log, source);
        assert_eq!(unmuted(&log, 1), left, "{source}");
    }
    assert_eq!(asked(&log, 1), [(Source::Microphone, true), (Source::ScreenAudio, true)]);
}

#[test]
fn screen_audio_is_muted_also_for_a_participant_who_was_reconnecting() {
    let mut log = live(1);
    log.run(Command::SetClusterVersion { version: 4 });
    log.close(1, false);
    mute_all_tracks(&mut log, Source::Microphone);
    assert_eq!(log.open(1, 1), Applied::Done);
    publish(&mut log, 1, &two_of_each()[..4]);
    assert_eq!(unmuted(&log, 1), ["camera", "screen"]);
}

#[test]
fn permissions_cover_all_tracks() {
    let mut log = live(1);
    log.run(Command::SetClusterVersion { version: 4 });
    permit(&mut log, Permission::Unmute, false);
    publish(&mut log, 1, &two_of_each());
    assert_eq!(unmuted(&log, 1), ["camera", "screen", "camera_2", "screen_2"]);
    permit(&mut log, Permission::ShareScreen, false);
    assert_eq!(unmuted(&log, 1), ["camera", "camera_2"]);
}

#[test]
fn screen_audio_needs_the_permission_to_unmute_from_version_4_on() {
    let mut log = live(1);
    permit(&mut log, Permission::Unmute, false);
    publish(&mut log, 1, &[(Source::ScreenAudio, false)]);
    log.run(Command::SetClusterVersion { version: 3 });
    assert_eq!(unmuted(&log, 1), ["screen_audio"]);
    log.run(Command::SetClusterVersion { version: 4 });
    let muted = vec![(Source::ScreenAudio, true)];
    assert_eq!((tracks(&log, 1), asked(&log, 1)), (muted.clone(), muted));
}

#[test]
fn attendees_write_and_rename_themselves_only_if_permitted() {
    let mut log = live(2);
    log.run(Command::SetRole { meeting: meeting(1), participant: person(2), role: Role::Presenter });
    let rename = |n, by_themselves| Command::RenameParticipant {
        meeting: meeting(1),
        participant: person(n),
        name: format!("Somebody {n} {by_themselves}"),
        by_themselves,
    };
    let denied = |permission| refused(Rejection::PermissionDenied { permission });
    assert_eq!(log.run(chat::say(1, 1, None, "hello")), Applied::Done);
    permit(&mut log, Permission::Chat, false);
    permit(&mut log, Permission::Rename, false);
    assert_eq!(log.run(chat::say(1, 1, None, "hello")), denied(Permission::Chat));
    assert_eq!(log.run(chat::change(1, 1, 1, false, 0)), denied(Permission::Chat), "nor edit an earlier message");
    assert_eq!(log.run(chat::say(1, 2, None, "hello")), Applied::Done);
    assert_eq!(log.run(rename(1, true)), denied(Permission::Rename));
    assert_eq!(log.run(rename(1, false)), Applied::Done, "a host does it");
    assert_eq!(log.run(rename(2, true)), Applied::Done);
    let check = |person| log.state.check_permission(meeting(1), person, Permission::React);
    assert_eq!((check(Some(person(1))), check(None)), (Ok(()), Ok(())));
    let react = |is_added| chat::change(1, 1, 2, is_added, 2);
    assert_eq!(log.run(react(true)), Applied::Done);
    permit(&mut log, Permission::React, false);
    assert_eq!(log.run(react(false)), Applied::Done, "a reaction can be taken back");
    assert_eq!(log.run(react(true)), denied(Permission::React));
}

fn status(log: &Log, n: u128) -> Option<ParticipantStatus> {
    log.state.participant(meeting(1), person(n)).map(|one| one.status)
}

fn remove(n: u128, may_return: bool) -> Command {
    let participants = vec![person(n)];
    let reason = "too loud".to_owned();
    Command::RemoveParticipants { meeting: meeting(1), participants, invited: Vec::new(), reason, may_return }
}

#[test]
fn removed_person_can_return_unless_blocked() {
    let mut log = live(0);
    let patch = Arc::new(MeetingPatch { waiting_room_enabled: Some(true), ..MeetingPatch::default() });
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    let bob = || join(1, 5, Some("bob"), Role::CoHost);
    log.run(bob());
    log.open(5, 5);
    assert_eq!(log.run(remove(5, true)), Applied::Participants(vec![person(5)]));
    let event =
        EventKind::ParticipantRemoved { meeting: meeting(1), participant: person(5), reason: "too loud".to_owned() };
    assert!(log.last_events().contains(&event));
    assert_eq!(log.open(5, 6), refused(Rejection::ParticipantNotFound), "his room token is worth nothing");
    assert_eq!(log.run(bob()), Applied::Joined { participant: person(5), role: Role::Attendee });
    assert_eq!(status(&log, 5), Some(ParticipantStatus::Waiting));
    let (node, node_epoch, wait) = (NodeId::new(1), log.epoch(1), session(12));
    log.run(Command::StartWaiting { meeting: meeting(1), participant: person(5), wait, node, node_epoch });
    log.run(moderation::host_command(1, 6, false, 2));
    assert_eq!(log.open(5, 7), Applied::Done);

    log.run(remove(5, false));
    assert_eq!(log.run(bob()), refused(Rejection::ParticipantRemoved));
    let blocked = |log: &Log| log.state.blocked(meeting(1)).map(|one| one.id).collect::<Vec<_>>();
    assert_eq!(blocked(&log), [person(5)]);
    let unblock = Command::UnblockParticipants { meeting: meeting(1), participants: vec![person(5), person(6)] };
    assert_eq!(log.run(unblock), Applied::Participants(vec![person(5)]));
    assert!(log.last_events().contains(&EventKind::WaitingChanged { meeting: meeting(1) }));
    assert_eq!(blocked(&log), []);
    assert!(matches!(log.run(bob()), Applied::Joined { .. }));
}

#[test]
fn unblocked_guest_can_use_the_link_of_the_invitation_again() {
    let mut log = live(0);
    log.run(invitations::add(1, 5, None, "bob", Role::Attendee));
    let by_mail = || join(1, 6, Some("mailto:bob@example.org"), Role::Attendee);
    log.run(by_mail());
    log.open(5, 5);
    log.run(remove(5, false));
    assert_eq!(log.run(by_mail()), refused(Rejection::ParticipantRemoved));
    log.run(Command::UnblockParticipants { meeting: meeting(1), participants: vec![person(5)] });
    assert!(matches!(log.run(by_mail()), Applied::Joined { .. }));
    assert!(log.state.meeting(meeting(1)).expect("known").invites(None, Some("bob@example.org")));
}

#[test]
fn unblocked_people_get_all_their_invitations_back() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    let invited = ["bob", "BOB@example.org", "cyd"].map(str::to_owned).to_vec();
    log.run(Command::CreateMeeting(Arc::new(NewMeeting { invited, ..new_meeting(1) })));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    log.run(chat::update_person("bob", "Bob"));
    log.run(join(1, 5, Some("bob"), Role::Attendee));
    let invited = |log: &Log| log.state.meeting(meeting(1)).expect("known").invited.clone();
    log.run(remove(5, false));
    assert_eq!(invited(&log), ["cyd"]);
    log.run(Command::UnblockParticipants { meeting: meeting(1), participants: vec![person(5)] });
    let all: Vec<String> = invited(&log).iter().map(|one| one.to_lowercase()).collect();
    assert_eq!(all, ["cyd", "bob", "bob@example.org"]);
}

#[test]
fn message_to_the_waiting_room_stays_until_the_meeting_ends() {
    let mut log = live(0);
    let write =
        |text: &str| Command::WriteToWaitingRoom { meeting: meeting(1), name: "Ada".to_owned(), text: text.into() };
    let text = |log: &Log| log.state.waiting_room_message(meeting(1)).map(|message| message.text.clone());
    log.run(write("Two minutes"));
    assert_eq!(log.last_events(), [EventKind::WaitingChanged { meeting: meeting(1) }]);
    assert_eq!(text(&log).as_deref(), Some("Two minutes"));
    assert_eq!(log.run(write(&"x".repeat(2_001))), refused(Rejection::TooLarge));
    log.run(write(""));
    assert_eq!(text(&log), None);
    log.run(write("Come in"));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!((text(&log), log.run(write("Too late"))), (None, refused(Rejection::MeetingEnded)));
}
