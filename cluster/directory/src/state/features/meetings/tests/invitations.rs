//! Invitations, removals and roles.

use std::sync::Arc;

use crate::model::ParticipantStatus;
use crate::state::tests::*;
use crate::state::{AccountRejection, Attendance, Invitee};

pub(crate) fn invitee(p: u128, who: Option<&str>, email: &str, role: Role) -> Invitee {
    Invitee {
        participant: person(p),
        user: who.map(user),
        email: Some(format!("{email}@example.org")),
        name: email.to_owned(),
        role,
    }
}

pub(crate) fn add(m: u128, p: u128, who: Option<&str>, email: &str, role: Role) -> Command {
    let people = Arc::new([invitee(p, who, email, role)]);
    Command::AddParticipants { meeting: meeting(m), people, notify: false }
}

fn remove(people: &[u128]) -> Command {
    let participants = people.iter().copied().map(person).collect();
    Command::RemoveParticipants {
        meeting: meeting(1),
        participants,
        invited: Vec::new(),
        reason: "too loud".to_owned(),
        may_return: false,
    }
}

fn set(p: u128, role: Role) -> Command {
    Command::SetRole { meeting: meeting(1), participant: person(p), role }
}

fn role(log: &Log, p: u128) -> Role {
    log.state.participant(meeting(1), person(p)).expect("known").role
}

#[test]
fn joining_uses_the_record_and_role_of_the_invitation() {
    let mut log = Log::with_node();
    log.live(0);
    assert_eq!(log.run(add(1, 5, None, "bob", Role::Presenter)), Applied::Participants(vec![person(5)]));
    assert_eq!(log.run(add(1, 6, None, "BOB", Role::Attendee)), Applied::Participants(vec![]), "already a member");
    let joined = log.run(join(1, 7, Some("bob"), Role::Attendee));
    assert_eq!(joined, Applied::Joined { participant: person(5), role: Role::Presenter });
    assert_eq!(log.state.meeting(meeting(1)).expect("known").invited, ["bob@example.org", "BOB@example.org"]);
}

#[test]
fn account_takes_over_an_email_invitation() {
    let by_mail = |p| join(1, p, Some("mailto:bob@example.org"), Role::Attendee);
    let account = |p| join(1, p, Some("bob"), Role::Attendee);
    let joined = |p, role| Applied::Joined { participant: person(p), role };
    let mut log = Log::with_node();
    log.live(0);
    assert_eq!(log.run(by_mail(5)), refused(AccountRejection::InvitationNotFound.into()), "not invited");
    log.run(add(1, 5, None, "bob", Role::CoHost));
    assert_eq!(log.run(by_mail(6)), joined(5, Role::Presenter), "in version 1, co-hosts need an account");
    assert_eq!(log.run(account(6)), joined(5, Role::Presenter));
    assert_eq!(log.run(by_mail(6)), refused(AccountRejection::InvitationNotFound.into()), "now used by his account");
    log.run(remove(&[5]));
    assert_eq!(log.run(by_mail(6)), refused(AccountRejection::InvitationNotFound.into()));
    assert_eq!(log.run(account(6)), refused(Rejection::ParticipantRemoved));

    log.run(add(1, 7, None, "cyd", Role::Attendee));
    log.run(join(1, 8, Some("mailto:cyd@example.org"), Role::Attendee));
    log.run(remove(&[7]));
    assert_eq!(log.run(join(1, 8, Some("cyd"), Role::Attendee)), refused(Rejection::ParticipantRemoved));
}

#[test]
fn removing_a_person_removes_both_of_their_records() {
    let mut log = Log::with_node();
    log.live(0);
    log.run(chat::update_person("bob", "Bob"));
    log.run(join(1, 5, Some("bob"), Role::Attendee));
    log.run(add(1, 6, None, "bob", Role::Presenter));
    let by_mail = join(1, 7, Some("mailto:bob@example.org"), Role::Attendee);
    assert_eq!(log.run(by_mail.clone()), Applied::Joined { participant: person(6), role: Role::Presenter });
    log.open(6, 6);
    assert_eq!(log.run(remove(&[5])), Applied::Participants(vec![person(5), person(6)]));
    assert_eq!(log.run(by_mail.clone()), refused(Rejection::ParticipantRemoved));

    // Once invited again, Bob can join both by link and with his account. His connected record must stay visible.
    log.run(add(1, 8, None, "bob", Role::Attendee));
    log.run(by_mail);
    log.open(6, 7);
    let account = join(1, 8, Some("bob"), Role::Attendee);
    assert_eq!(log.run(account), Applied::Joined { participant: person(5), role: Role::Attendee });
    assert!(log.state.participant(meeting(1), person(6)).expect("he is here").session.is_some());
}

#[test]
fn removing_an_email_guest_also_removes_their_account() {
    let mut log = Log::with_node();
    log.live(0);
    for (n, name) in [(5, "bob"), (6, "cyd")] {
        log.run(chat::update_person(name, name));
        log.run(join(1, n, Some(name), Role::Attendee));
        log.run(add(1, n + 2, None, name, Role::Attendee));
    }
    log.run(set(6, Role::Host));
    assert_eq!(log.run(remove(&[7])), Applied::Participants(vec![person(5), person(7)]));
    assert_eq!(log.run(join(1, 9, Some("bob"), Role::Attendee)), refused(Rejection::ParticipantRemoved));
    assert_eq!(log.run(remove(&[8])), Applied::Participants(vec![person(8)]), "hosts must be named explicitly");
}

#[test]
fn records_are_not_shared_by_users_with_the_same_address() {
    let mut log = Log::with_node();
    log.live(0);
    let joined = |p, role| Applied::Joined { participant: person(p), role };
    log.run(add(1, 5, Some("bob"), "office", Role::Attendee));
    assert_eq!(log.run(join(1, 6, Some("bob"), Role::Attendee)), joined(5, Role::Attendee));
    log.run(remove(&[5]));
    log.run(add(1, 7, Some("cyd"), "office", Role::Presenter));
    assert_eq!(log.run(join(1, 8, Some("cyd"), Role::Attendee)), joined(7, Role::Presenter));
    assert_eq!(log.run(join(1, 8, Some("bob"), Role::Attendee)), refused(Rejection::ParticipantRemoved));
    log.run(remove(&[7]));
    log.run(add(1, 8, None, "office", Role::Presenter));
    let by_mail = join(1, 9, Some("mailto:office@example.org"), Role::Attendee);
    assert_eq!(log.run(by_mail), joined(8, Role::Presenter));
}

#[test]
fn removing_a_participant_revokes_their_invitations() {
    let mut log = Log::with_node();
    log.run(Command::CreateMeeting(Arc::new(NewMeeting {
        invited: vec!["bob@example.org".to_owned()],
        ..new_meeting(1)
    })));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    log.run(chat::update_person("bob", "Bob"));
    log.run(join(1, 5, Some("bob"), Role::Attendee));
    log.run(remove(&[5]));
    assert_eq!(log.state.meeting(meeting(1)).expect("known").invited, Vec::<String>::new());
}

#[test]
fn removed_participant_cannot_rejoin_until_invited_again() {
    let mut log = Log::with_node();
    log.live(2);
    log.run(join(1, 5, Some("bob"), Role::Attendee));
    log.open(5, 5);
    assert_eq!(log.run(remove(&[5, 9])), Applied::Participants(vec![person(5)]));
    assert_eq!(
        log.last_events(),
        vec![EventKind::ParticipantRemoved {
            meeting: meeting(1),
            participant: person(5),
            reason: "too loud".to_owned()
        }]
    );
    assert_eq!(log.open(5, 6), refused(Rejection::ParticipantRemoved), "his room token is invalid");
    assert_eq!(log.run(join(1, 6, Some("bob"), Role::Attendee)), refused(Rejection::ParticipantRemoved));
    assert_eq!(log.run(add(1, 6, Some("bob"), "bob", Role::Attendee)), Applied::Participants(vec![person(5)]));
    assert!(matches!(log.run(join(1, 6, Some("bob"), Role::Attendee)), Applied::Joined { .. }));

    log.run(add(1, 8, None, "cyd", Role::Attendee));
    log.run(remove(&[8]));
    assert_eq!(log.state.participant(meeting(1), person(8)), None, "she never came");
    assert_eq!(log.state.meeting(meeting(1)).expect("known").invited, ["bob"]);
}

#[test]
fn meeting_always_keeps_a_host() {
    let mut log = Log::with_node();
    log.live(0);
    log.run(join(1, 1, Some("ada"), Role::Attendee));
    log.open(1, 1);
    for (p, who) in [(2, "bob"), (3, "cyd"), (4, "dan")] {
        log.run(join(1, p, Some(who), Role::Attendee));
        log.open(p, p);
    }
    assert_eq!(log.run(set(1, Role::Attendee)), refused(Rejection::LastHost));
    assert_eq!(log.run(remove(&[1])), refused(Rejection::LastHost));
    assert_eq!(log.run(set(3, Role::CoHost)), Applied::RoleSet { before: Role::Attendee });
    log.close(1, true);
    assert_eq!(role(&log, 3), Role::Host, "co-hosts are appointed first");
    assert!(log.last_events().iter().any(|kind| matches!(kind, EventKind::ParticipantChanged { .. })));
    log.close(3, true);
    assert_eq!((role(&log, 2), role(&log, 4)), (Role::Host, Role::Attendee), "then who joined first");
    assert_eq!(log.run(set(1, Role::Attendee)), Applied::RoleSet { before: Role::Host });
    assert!(matches!(log.run(join(1, 9, Some("ada"), Role::Attendee)), Applied::Joined { role: Role::Attendee, .. }));
}

#[test]
fn activity_statistics_are_counted() {
    use crate::model::{PublishedTrack, Source};
    let mut log = Log::with_node();
    log.live(1);
    let publish = |tracks: &[Source]| Command::PublishTracks {
        meeting: meeting(1),
        participant: person(1),
        session: session(1),
        tracks: tracks.iter().map(|source| PublishedTrack { source: *source, muted: false }).collect(),
    };
    // The time increases by one second with each entry.
    log.run(publish(&[Source::Camera, Source::Screen]));
    log.run(publish(&[Source::Camera]));
    assert_eq!(log.state.screen_sharing_millis(meeting(1), log.state.now()), 1_000);
    log.close(1, true);
    let activity = log.state.participant(meeting(1), person(1)).expect("known").activity;
    assert_eq!((activity.connected, activity.camera, activity.microphone), (3_000, 2_000, 0));
    assert_eq!(log.state.participant(meeting(1), person(1)).map(|one| one.status), Some(ParticipantStatus::Left));
    assert_eq!((log.state.totals().meetings, log.state.totals().participants), (1, 1));
}

#[test]
fn people_who_have_left_still_count_in_the_attendance() {
    let mut log = Log::with_node();
    log.live(3);
    log.run(join(1, 4, None, Role::Attendee));
    log.close(1, true);
    log.close(2, false);
    // Three participants were connected for six, five and three seconds. The fourth has never connected.
    let attendance = |log: &Log, length| log.state.attendance(meeting(1), log.state.now(), length);
    let expected = |engagement| Attendance { people: 3, connected: 14_000, messages: 0, engagement };
    assert_eq!(attendance(&log, 6_000), expected([0, 2, 1]));
    assert_eq!(attendance(&log, 12_000), expected([0, 0, 3]));
    assert_eq!(log.open(1, 9), Applied::Done);
    assert_eq!(attendance(&log, 6_000), Attendance { connected: 15_000, ..expected([0, 3, 0]) });
}

#[test]
fn creator_joins_as_host_even_if_invited_as_attendee() {
    let mut log = Log::with_node();
    log.live(0);
    log.run(add(1, 1, Some("ada"), "ada", Role::Attendee));
    assert!(matches!(log.run(join(1, 2, Some("ada"), Role::Attendee)), Applied::Joined { role: Role::Host, .. }));
}

#[test]
fn removed_participant_can_rejoin_after_email_invitation() {
    let mut log = Log::with_node();
    log.live(0);
    log.run(join(1, 5, Some("bob"), Role::Attendee));
    log.run(remove(&[5]));
    log.run(add(1, 6, None, "bob", Role::Presenter));
    let joined = log.run(join(1, 7, Some("bob"), Role::Attendee));
    assert_eq!(joined, Applied::Joined { participant: person(5), role: Role::Presenter });
}

#[test]
fn invitation_event_limits_the_size_of_its_names() {
    let mut log = Log::with_node();
    log.live(0);
    let invitee = |p| Invitee {
        participant: person(p),
        user: None,
        email: Some(format!("{p}@example.org")),
        name: "\u{1f600}".repeat(100),
        role: Role::Attendee,
    };
    let people: Arc<[Invitee]> = (1..=100).map(invitee).collect();
    log.run(Command::AddParticipants { meeting: meeting(1), people, notify: true });
    let events = log.last_events();
    assert!(matches!(&events[0], EventKind::ParticipantsInvited { names, .. } if names.len() == 20), "{events:?}");
}
