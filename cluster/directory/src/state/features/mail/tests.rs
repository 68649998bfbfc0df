//! The queue of emails about meetings.

use std::sync::Arc;

use crate::model::{Mail, MailId, MailKind, MailPause, MailQuota, MailStatus, Meeting};
use crate::state::features::meetings::tests::invitations::invitee;
use crate::state::tests::*;
use crate::state::{FeatureRejection, Invitee, MAILS_CAP, MailRejection, MeetingPatch};

pub(crate) fn invite_by_mail(m: u128, p: u128, who: Option<&str>, email: &str) -> Command {
    let people = Arc::new([invitee(p, who, email, Role::Attendee)]);
    invite_all(m, people, MailQuota::default())
}

fn invite_all(m: u128, people: Arc<[Invitee]>, quota: MailQuota) -> Command {
    let (from, message) = (user("ada"), "Do come".into());
    Command::InviteByMail { meeting: meeting(m), people, notify: false, from, message, quota }
}

pub(crate) fn mail_attempt(mail: MailId, status: MailStatus) -> Command {
    Command::RecordMailAttempt { mail, status, fault: Some("busy".to_owned()), refused_since: None, pause: None }
}

pub(crate) fn send_reminders(m: u128, start: i64) -> Command {
    Command::SendReminders { meeting: meeting(m), start: Timestamp::from_millis(start) }
}

fn mailed(participants: &[u128], written: u32) -> Applied {
    Applied::Mailed { participants: participants.iter().copied().map(person).collect(), written, dropped: 0 }
}

/// A log with a scheduled meeting that starts in an hour.
fn planned() -> Log {
    let mut log = Log::with_node();
    let start = Some(Timestamp::from_millis(3_600_000));
    assert_eq!(
        log.run(Command::CreateMeeting(Arc::new(NewMeeting { start_time: start, ..new_meeting(1) }))),
        Applied::Done
    );
    log
}

impl Log {
    fn mails(&self) -> Vec<&Mail> {
        self.state.mails(&campus()).collect()
    }

    /// The kind and address of each email.
    fn written(&self) -> Vec<(&str, &str)> {
        let kind = |mail: &Mail| match mail.kind {
            MailKind::Invitation { .. } => "invitation",
            MailKind::AccountInvitation { .. } => "account",
            MailKind::Reminder { .. } => "reminder",
            MailKind::Cancellation { .. } => "cancellation",
            MailKind::Change { .. } => "change",
            MailKind::PasswordReset { .. } => "password reset",
            MailKind::Webhook { .. } => "webhook",
            MailKind::Confirmation { .. } => "confirmation",
            MailKind::AddressConfirmation { .. } => "address confirmation",
        };
        self.mails().into_iter().map(|mail| (kind(mail), mail.address.as_str())).collect()
    }

    fn settle(&mut self, status: MailStatus) {
        while let Some(id) = self.state.next_mail().map(|(_, mail)| mail.id) {
            assert_eq!(self.run(mail_attempt(id, status)), Applied::Done);
        }
    }
}

#[test]
fn only_one_queued_invitation_per_person_who_has_not_joined() {
    let mut log = planned();
    assert_eq!(log.run(invite_by_mail(1, 5, None, "bob")), mailed(&[5], 1));
    assert_eq!(log.run(invite_by_mail(1, 6, None, "BOB")), mailed(&[], 1), "replaces the queued one");
    assert_eq!(log.written(), [("invitation", "bob@example.org")]);
    log.settle(MailStatus::Sent);
    assert_eq!(log.run(invite_by_mail(1, 7, None, "bob")), mailed(&[], 1), "a sent one is not replaced");
    assert_eq!(log.written().len(), 2);
    log.run(Command::StartMeeting { meeting: meeting(1) });
    log.run(join(1, 8, Some("bob"), Role::Attendee));
    log.open(5, 5);
    assert_eq!(log.run(invite_by_mail(1, 9, None, "bob")), mailed(&[], 0), "he has joined");
}

#[test]
fn delivery_results_are_stored_and_sent_is_final() {
    let mut log = planned();
    log.run(invite_by_mail(1, 5, None, "bob"));
    let id = log.mails()[0].id;
    let later = Timestamp::from_millis(60_000);
    log.run(mail_attempt(id, MailStatus::Waiting { until: later }));
    let (until, mail) = log.state.next_mail().expect("queued");
    assert_eq!((until, mail.tries, mail.fault.as_deref()), (later, 1, Some("busy")));
    let sent = MailStatus::Sent;
    log.run(Command::RecordMailAttempt { mail: id, status: sent, fault: None, refused_since: None, pause: None });
    log.run(mail_attempt(id, MailStatus::Failed));
    let mail = log.state.mail(id).expect("kept");
    assert_eq!((mail.status, mail.tries, mail.fault.as_ref()), (MailStatus::Sent, 2, None));
    assert_eq!(log.state.next_mail(), None);
}

#[test]
fn members_get_one_reminder_per_start_time() {
    let mut log = planned();
    log.run(chat::update_person("ada", "ada"));
    log.run(invite_by_mail(1, 5, None, "bob"));
    log.run(chat::update_person("cyd", "cyd"));
    let invited = vec!["cyd".to_owned(), "dan@example.org".to_owned(), "nobody-knows".to_owned()];
    let patch = Arc::new(MeetingPatch { invited: Some(invited), ..MeetingPatch::default() });
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    log.settle(MailStatus::Sent);
    assert_eq!(log.run(send_reminders(1, 3_600_000)), mailed(&[], 4));
    let mut reminded: Vec<&str> = log.written().into_iter().skip(1).map(|(_, address)| address).collect();
    reminded.sort_unstable();
    assert_eq!(reminded, ["ada@example.org", "bob@example.org", "cyd@example.org", "dan@example.org"]);
    assert_eq!(log.run(send_reminders(1, 3_600_000)), Applied::Done, "a new leader may propose it again");
    assert_eq!(log.run(send_reminders(1, 7_200_000)), mailed(&[], 4), "the start time has changed");
    log.run(Command::StartMeeting { meeting: meeting(1) });
    assert_eq!(log.run(send_reminders(1, 9_000_000)), Applied::Done, "the meeting has started");
}

#[test]
fn sent_invitations_are_followed_by_a_cancellation() {
    let mut log = planned();
    log.run(invite_by_mail(1, 5, None, "bob"));
    log.run(invite_by_mail(1, 6, None, "cyd"));
    log.settle(MailStatus::Sent);
    log.run(invite_by_mail(1, 7, None, "dan"));
    let removal = |p| Command::RemoveParticipants {
        meeting: meeting(1),
        participants: vec![person(p)],
        invited: Vec::new(),
        reason: String::new(),
        may_return: false,
    };
    log.run(removal(7));
    assert_eq!(log.written().len(), 2, "dan's invitation was not sent yet");
    log.run(removal(5));
    let events = [("invitation", "cyd@example.org"), ("cancellation", "bob@example.org")];
    assert_eq!(log.written(), events);
    assert_eq!(log.run(Command::DeleteMeeting { meeting: meeting(1) }), Applied::Done);
    assert_eq!(log.written(), [("cancellation", "bob@example.org"), ("cancellation", "cyd@example.org")]);
    let MailKind::Cancellation { meeting } = &log.mails()[1].kind else { panic!("not a cancellation") };
    let Meeting { name, invited, .. } = &**meeting;
    assert_eq!((name.as_str(), invited.len()), ("Standup", 0), "without the other invited people");
}

#[test]
fn people_who_are_left_out_of_a_new_list_of_invitations_get_a_cancellation() {
    let mut log = planned();
    log.run(Command::SetClusterVersion { version: 2 });
    for (p, who) in [(5, "bob"), (6, "cyd"), (7, "dan")] {
        log.run(invite_by_mail(1, p, None, who));
    }
    log.run(chat::update_person("eve", "Eve"));
    let eve = Invitee { email: None, ..invitee(8, Some("eve"), "eve", Role::Attendee) };
    log.run(invite_all(1, Arc::new([eve]), MailQuota::default()));
    log.settle(MailStatus::Sent);
    log.run(Command::StartMeeting { meeting: meeting(1) });
    log.run(join(1, 7, Some("mailto:dan@example.org"), Role::Attendee));
    log.open(7, 7);
    let invited = ["BOB@example.org", "eve@example.org"].map(str::to_owned).to_vec();
    let patch = Arc::new(MeetingPatch { invited: Some(invited), ..MeetingPatch::default() });
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    let cancelled: Vec<&str> =
        log.written().into_iter().filter(|(kind, _)| *kind == "cancellation").map(|(_, address)| address).collect();
    assert_eq!(cancelled, ["cyd@example.org"], "dan takes part");
    let there = |p| log.state.participant(meeting(1), person(p)).is_some();
    assert_eq!([there(5), there(6), there(7)], [true, false, true]);
    assert!(there(8), "she was invited as a user, and the new list has her address");
}

#[test]
fn invited_people_hear_of_another_time_once() {
    let mut log = planned();
    log.run(Command::SetClusterVersion { version: 2 });
    log.run(invite_by_mail(1, 5, None, "bob"));
    log.settle(MailStatus::Sent);
    let mut change = |patch: MeetingPatch| {
        log.run(Command::UpdateMeeting { meeting: meeting(1), patch: Arc::new(patch), expected: None });
        log.written().into_iter().map(|(kind, _)| kind.to_owned()).collect::<Vec<_>>()
    };
    let other = |start| MeetingPatch { start_time: Some(Timestamp::from_millis(start)), ..MeetingPatch::default() };
    assert_eq!(change(MeetingPatch { locked: Some(false), ..MeetingPatch::default() }), ["invitation"]);
    assert_eq!(change(other(7_200_000)), ["invitation", "change"]);
    let place = MeetingPatch { location: Some("Room 5".to_owned()), ..MeetingPatch::default() };
    assert_eq!(change(place), ["invitation", "change"], "one email announces both");
    let (until, mail) = log.state.next_mail().expect("queued");
    assert!(until > mail.written_at, "it waits for further changes");
    let MailKind::Change { before } = &mail.kind else { panic!("not about a change") };
    assert_eq!(before.start_time, Some(Timestamp::from_millis(3_600_000)), "before the first change");
    log.settle(MailStatus::Sent);
    log.run(Command::DeleteMeeting { meeting: meeting(1) });
    assert_eq!(log.written(), [("cancellation", "bob@example.org")]);
}

#[test]
fn deleting_an_ended_meeting_sends_no_cancellation() {
    let mut log = planned();
    log.run(invite_by_mail(1, 5, None, "bob"));
    log.settle(MailStatus::Sent);
    log.run(Command::StartMeeting { meeting: meeting(1) });
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.run(Command::DeleteMeeting { meeting: meeting(1) });
    assert_eq!(log.written(), []);
}

#[test]
fn mail_limit_drops_sent_mails_first_then_the_oldest() {
    let mut log = planned();
    log.run(invite_by_mail(1, 1, None, "first"));
    log.run(invite_by_mail(1, 2, None, "second"));
    let sent = log.mails().into_iter().find(|mail| mail.address.starts_with("second")).map(|mail| mail.id);
    log.run(mail_attempt(sent.expect("it was written"), MailStatus::Sent));
    // Each command creates a tenth of the maximum number of emails.
    let mut invite = |m: u128| {
        log.run(Command::CreateMeeting(Arc::new(new_meeting(m))));
        let people = (0..MAILS_CAP / 10).map(|n| invitee(n as u128, None, &format!("p{n}"), Role::Attendee));
        let applied = log.run(invite_all(m, people.collect(), MailQuota::default()));
        let Applied::Mailed { dropped, .. } = applied else { panic!("{applied:?}") };
        dropped
    };
    let dropped: Vec<u32> = (2..12).map(&mut invite).collect();
    assert_eq!(dropped, [0, 0, 0, 0, 0, 0, 0, 0, 0, 1], "the sent one is not counted");
    let kept = log.mails();
    assert_eq!((kept.len(), kept.iter().any(|mail| mail.address.starts_with("first"))), (MAILS_CAP, false));
}

fn people(numbers: std::ops::Range<u128>) -> Arc<[Invitee]> {
    numbers.map(|n| invitee(n, None, &format!("p{n}"), Role::Attendee)).collect()
}

#[test]
fn mail_quotas_apply_to_the_user_and_the_tenant_and_end_after_a_day() {
    let mut log = planned();
    log.run(Command::SetClusterVersion { version: 2 });
    let quota = MailQuota { per_user: 10, per_tenant: 15 };
    let invite_as = |log: &mut Log, who: &str, numbers| {
        let (people, from, message) = (people(numbers), user(who), "".into());
        log.run(Command::InviteByMail { meeting: meeting(1), people, notify: false, from, message, quota })
    };
    assert!(matches!(invite_as(&mut log, "ada", 0..8), Applied::Mailed { written: 8, dropped: 0, .. }));
    let records = log.state.participants(meeting(1)).count();
    let refused = invite_as(&mut log, "ada", 20..23);
    let Applied::Rejected(Rejection::Feature(FeatureRejection::Mail(MailRejection::UserQuotaReached {
        limit: 10,
        retry_after,
    }))) = refused
    else {
        panic!("{refused:?}")
    };
    assert!((86_000..=86_400).contains(&retry_after), "{retry_after}");
    assert_eq!(log.state.participants(meeting(1)).count(), records, "nobody was invited");
    assert!(matches!(invite_as(&mut log, "bob", 20..27), Applied::Mailed { written: 7, .. }));
    let refused = invite_as(&mut log, "cyd", 30..31);
    assert!(
        matches!(
            refused,
            Applied::Rejected(Rejection::Feature(FeatureRejection::Mail(MailRejection::TenantQuotaReached {
                limit: 15,
                ..
            })))
        ),
        "{refused:?}"
    );
    log.index += 86_400;
    assert!(matches!(invite_as(&mut log, "ada", 40..50), Applied::Mailed { written: 10, .. }));
}

#[test]
fn unsent_mails_are_kept_while_the_mail_server_is_down() {
    let mut log = planned();
    log.run(Command::SetClusterVersion { version: 2 });
    for m in 2..14_u128 {
        log.run(Command::CreateMeeting(Arc::new(new_meeting(m))));
        let applied = log.run(invite_all(m, people(0..500), MailQuota::default()));
        assert!(matches!(applied, Applied::Mailed { written: 500, dropped: 0, .. }), "{applied:?}");
    }
    assert_eq!(log.mails().len(), 6_000);
}

#[test]
fn administrators_can_retry_mails_immediately() {
    let mut log = planned();
    for (p, who) in [(5, "bob"), (6, "cyd"), (7, "dan")] {
        log.run(invite_by_mail(1, p, None, who));
    }
    let id = |log: &Log, who: &str| {
        log.mails().into_iter().find(|mail| mail.address.starts_with(who)).map(|mail| mail.id).expect("queued")
    };
    let [bob, cyd, dan] = ["bob", "cyd", "dan"].map(|who| id(&log, who));
    let later = Timestamp::from_millis(900_000_000);
    let pause = MailPause { since: log.state.now(), until: later, fault: "busy".to_owned() };
    log.run(mail_attempt(bob, MailStatus::Failed));
    log.run(mail_attempt(dan, MailStatus::Sent));
    log.run(Command::RecordMailAttempt {
        mail: cyd,
        status: MailStatus::Waiting { until: later },
        fault: None,
        refused_since: Some(log.state.now()),
        pause: Some(pause.clone()),
    });
    assert_eq!(log.state.mail_pause(), Some(&pause));
    let retry = |mails| Command::RetryMails { tenant: campus(), mails };
    assert_eq!(log.run(retry(None)), mailed(&[], 1), "only those that are queued");
    assert_eq!(log.state.mail_pause(), None);
    let (until, next) = log.state.next_mail().expect("queued");
    assert!(until < later && next.id == cyd && next.refused_since.is_none());
    let before: Vec<Mail> = log.mails().into_iter().cloned().collect();
    assert_eq!(log.run(retry(None)), mailed(&[], 1));
    assert!(log.mails().into_iter().eq(&before), "it is due already");
    assert_eq!(log.run(retry(Some(vec![bob, dan]))), mailed(&[], 1), "one that was sent is not sent again");
    let elsewhere = Command::RetryMails { tenant: "elsewhere".parse().expect("an id"), mails: Some(vec![bob]) };
    assert_eq!(log.run(elsewhere), mailed(&[], 0));
}
