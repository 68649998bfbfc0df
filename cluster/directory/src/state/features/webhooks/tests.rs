//! Webhooks and their delivery queue.

use std::collections::BTreeSet;

use crate::model::{
    ADMIN, ApiKey, Author, DeliveryId, KeyId, Mail, MailKind, MailStatus, MeetingStatus, PollContent, PollId,
    PollOption, PollStatus, SubjectId, WebhookId, WebhookProblem,
};
use crate::state::tests::*;
use crate::state::{
    AttemptResult, Delivery, DeliveryAttempt, DeliveryStatus, DisabledBy, EventContent, PollCommand, PollPatch,
    ReplaySelection, Webhook, WebhookCommand, WebhookEvent, WebhookPatch, WebhookRejection, WebhookSecret,
};

pub(crate) fn webhook(n: u128) -> WebhookId {
    WebhookId::from_uuid(Uuid::from_u128(n))
}

fn secret(byte: u8) -> WebhookSecret {
    WebhookSecret { plain_key: [byte; 32], sealed_key: None, expires_at: None }
}

pub(crate) fn new_webhook(n: u128) -> Webhook {
    Webhook {
        id: webhook(n),
        tenant: campus(),
        url: format!("https://app.example/{n}"),
        description: String::new(),
        events: None,
        secrets: vec![secret(1)],
        created_at: Timestamp::default(),
        created_by: None,
        disabled: None,
        failures: 0,
        failing_since: None,
        is_reported: false,
        livekit_key: None,
        paused_until: Timestamp::default(),
        lost: 0,
    }
}

pub(crate) fn create(n: u128) -> Command {
    Command::Webhook(WebhookCommand::Create(Arc::new(new_webhook(n))))
}

fn update(n: u128, patch: WebhookPatch) -> Command {
    Command::Webhook(WebhookCommand::Update { tenant: campus(), webhook: webhook(n), patch })
}

fn replay(n: u128, selection: ReplaySelection) -> Command {
    Command::Webhook(WebhookCommand::Replay { tenant: campus(), webhook: webhook(n), selection })
}

fn test(n: u128) -> Command {
    Command::Webhook(WebhookCommand::Test { tenant: campus(), webhook: webhook(n) })
}

fn record(webhook: WebhookId, delivery: DeliveryId, result: AttemptResult) -> Command {
    let attempt =
        DeliveryAttempt { webhook, delivery, result, response_status: Some(500), response_text: "x".repeat(1000) };
    Command::Webhook(WebhookCommand::Record(vec![attempt]))
}

pub(crate) fn author(who: &str, subject: u64) -> Author {
    let subject = SubjectId::new(subject);
    Author {
        tenant: campus(),
        user: Some(user(who)),
        subject,
        sealed: String::new(),
        request: None,
        network: None,
        key: None,
    }
}

const REFUSED: AttemptResult =
    AttemptResult::Failed { retry_at: Some(Timestamp::from_millis(90_000)), pause_until: None };
const GIVEN_UP: AttemptResult = AttemptResult::Failed { retry_at: None, pause_until: None };

/// A webhook command for randomised tests.
pub(crate) fn any_command(n: u128, what: u8, yes: bool) -> Command {
    match what {
        0 | 1 => create(n),
        2 => update(n, WebhookPatch { is_enabled: Some(yes), ..WebhookPatch::default() }),
        3 => test(n),
        4 => replay(n, ReplaySelection::FailedSince(Timestamp::default())),
        5 if yes => Command::Webhook(WebhookCommand::Delete { tenant: campus(), webhook: webhook(n) }),
        6 => Command::Webhook(WebhookCommand::DeleteOld { before: Timestamp::from_millis(20_000) }),
        _ => {
            let results = [AttemptResult::Accepted, REFUSED, GIVEN_UP, AttemptResult::Gone];
            let result = results[usize::from(what) % results.len()];
            record(webhook(n), DeliveryId::from_uuid(Uuid::nil()), result)
        }
    }
}

impl Log {
    /// The events queued for a webhook, in order.
    fn events_for(&self, n: u128) -> Vec<&'static str> {
        let mut events: Vec<_> = self.state.deliveries_before(webhook(n), None).map(|one| one.event.name()).collect();
        events.reverse();
        events
    }

    /// The events that can be sent now.
    fn next(&self, n: u128) -> Vec<Delivery> {
        self.state.next_deliveries(webhook(n)).map(|(_, delivery)| delivery.clone()).collect()
    }

    fn attempt(&mut self, delivery: &Delivery, result: AttemptResult) {
        assert_eq!(self.run(record(delivery.webhook, delivery.id, result)), Applied::Done);
    }

    fn webhook(&self, n: u128) -> &Webhook {
        self.state.webhook(&campus(), webhook(n)).expect("it exists")
    }
}

#[test]
fn responses_to_events_with_erased_content_are_cleared() {
    let mut log = Log::with_users();
    let events = Some([WebhookEvent::MessageSent, WebhookEvent::QuestionAsked].into());
    log.run(Command::Webhook(WebhookCommand::Create(Arc::new(Webhook { events, ..new_webhook(1) }))));
    for command in [chat::say(1, 2, None, "Bob's"), chat::say(1, 3, None, "Cyd's"), questions::ask(1, 1, 2, false, "?")]
    {
        log.run(command);
        log.attempt(&log.next(1)[0], AttemptResult::Accepted);
    }
    log.run(chat::say_as(9, 1, 2, None, "On its way"));
    log.run(privacy::identity::forget("bob"));
    log.attempt(&log.next(1)[0], AttemptResult::Accepted);
    let kept: Vec<bool> =
        log.state.deliveries_before(webhook(1), None).map(|one| !one.response_text.is_empty()).collect();
    assert_eq!(kept, [false, false, true, false], "the latest first");
}

#[test]
fn a_flood_of_messages_pushes_out_no_other_events() {
    let mut log = Log::with_users();
    let events = Some([WebhookEvent::MessageSent, WebhookEvent::MeetingPaused].into());
    log.run(Command::Webhook(WebhookCommand::Create(Arc::new(Webhook { events, ..new_webhook(1) }))));
    log.run(Command::PauseMeeting { meeting: meeting(1), paused: true });
    log.flood((10..1000).map(|id| chat::say_as(id, 1, 2, None, "Again")));
    assert!(log.webhook(1).lost > 0);
    assert_eq!(log.events_for(1)[0], "meeting.paused");
}

#[test]
fn a_webhook_receives_meeting_events() {
    let mut log = Log::with_node();
    assert_eq!(log.run(create(1)), Applied::Done);
    log.live(2);
    for paused in [true, false] {
        log.run(Command::PauseMeeting { meeting: meeting(1), paused });
    }
    log.run(chat::say(1, 1, None, "hello"));
    let content = PollContent {
        question: "Which?".to_owned(),
        options: ["a", "b"].map(|text| PollOption { text: text.to_owned(), is_correct: false }).into(),
        ..PollContent::default()
    };
    let poll = PollId::from_uuid(Uuid::from_u128(1));
    let open = PollCommand::Create { meeting: meeting(1), poll, content: Arc::new(content), open: true };
    log.run(Command::Poll(open));
    let patch = PollPatch { status: Some(PollStatus::Closed), ..PollPatch::default() };
    log.run(Command::Poll(PollCommand::Update { meeting: meeting(1), poll, patch: Arc::new(patch) }));
    log.close(1, true);
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.run(Command::DeleteMeeting { meeting: meeting(1) });
    let expected = [
        "meeting.created",
        "meeting.started",
        "participant.joined",
        "participant.joined",
        "meeting.paused",
        "meeting.resumed",
        "poll.closed",
        "participant.left",
        "participant.left",
        "meeting.ended",
        "meeting.deleted",
    ];
    assert_eq!(log.events_for(1), expected);
    let first = log.next(1).remove(0);
    let EventContent::Meeting(then) = &first.content else { panic!("{first:?}") };
    assert_eq!(then.status, MeetingStatus::Scheduled, "as it was then");
}

#[test]
fn chat_messages_are_sent_only_to_webhooks_that_name_them() {
    let mut log = Log::with_node();
    let named = Some([WebhookEvent::MessageSent].into());
    let other = Webhook { events: named, ..new_webhook(2) };
    let elsewhere = Webhook { tenant: "elsewhere".parse().expect("a tenant"), ..new_webhook(3) };
    for new in [new_webhook(1), other, elsewhere] {
        log.run(Command::Webhook(WebhookCommand::Create(Arc::new(new))));
    }
    log.live(2);
    log.run(chat::say(1, 1, None, "hello"));
    log.run(chat::say(1, 2, Some(1), "a secret"));
    assert!(!log.events_for(1).contains(&"message.sent"));
    assert_eq!(log.events_for(2), ["message.sent"], "not the private one");
    assert!(log.events_for(3).is_empty(), "nothing of another tenant");
}

#[test]
fn events_wait_for_earlier_ones_of_their_meeting() {
    let mut log = Log::with_node();
    log.run(create(1));
    log.live(0);
    log.run(Command::CreateMeeting(Arc::new(new_meeting(2))));
    let names = |next: &[Delivery]| next.iter().map(|one| (one.meeting, one.event.name())).collect::<Vec<_>>();
    let next = log.next(1);
    assert_eq!(names(&next), [(Some(meeting(1)), "meeting.created"), (Some(meeting(2)), "meeting.created")]);
    log.attempt(&next[0], REFUSED);
    assert_eq!(names(&log.next(1)), [(Some(meeting(2)), "meeting.created"), (Some(meeting(1)), "meeting.created")]);
    log.attempt(&next[0], AttemptResult::Accepted);
    assert_eq!(names(&log.next(1))[0], (Some(meeting(1)), "meeting.started"));
    log.attempt(&next[0], GIVEN_UP);
    let sent = log.state.delivery(webhook(1), next[0].id).expect("it is kept");
    assert_eq!((sent.status, sent.attempts), (DeliveryStatus::Accepted, 2), "a late result changes nothing");
    assert_eq!(sent.response_text.len(), crate::state::RESPONSE_TEXT_MAX);
}

#[test]
fn the_order_does_not_depend_on_the_time() {
    let mut log = Log::with_node();
    log.run(create(1));
    log.run(Command::CreateMeeting(Arc::new(new_meeting(1))));
    log.run(Command::SetTimeBack { to: Timestamp::from_millis(1) });
    log.run_for(author("ada", 1), Command::DeleteMeeting { meeting: meeting(1) });
    assert_eq!(log.events_for(1), ["meeting.created", "meeting.deleted"]);
}

#[test]
fn a_receiver_that_fails_again_and_again_gets_a_pause() {
    let mut log = Log::with_node();
    log.run(create(1));
    log.live(0);
    let pause_until = Some(Timestamp::from_millis(500_000));
    for failures in 1..=5 {
        assert!(!log.webhook(1).is_failing());
        let first = log.next(1).remove(0);
        let result =
            AttemptResult::Failed { retry_at: pause_until, pause_until: pause_until.filter(|_| failures == 5) };
        log.attempt(&first, result);
        assert_eq!(log.webhook(1).failures, failures);
    }
    let failing = log.webhook(1);
    assert!(failing.is_failing() && failing.failing_since.is_some());
    assert_eq!(Some(failing.paused_until), pause_until);
    assert_eq!(log.next(1)[0].refusals, 4, "only what it refused while it accepted others");

    assert_eq!(log.run(test(1)), Applied::Done);
    assert_eq!(log.webhook(1).paused_until, log.state.now(), "an administrator doesn't have to wait");
    let first = log.next(1).remove(0);
    log.attempt(&first, AttemptResult::Accepted);
    assert_eq!((log.webhook(1).failures, log.webhook(1).failing_since), (0, None));
}

#[test]
fn a_receiver_that_is_gone_gets_nothing_until_it_is_enabled() {
    let mut log = Log::with_node();
    log.run(create(1));
    log.live(0);
    let first = log.next(1).remove(0);
    log.attempt(&first, AttemptResult::Gone);
    assert_eq!(log.webhook(1).disabled, Some(DisabledBy::Receiver));
    log.run(Command::PauseMeeting { meeting: meeting(1), paused: true });
    assert_eq!(log.run(test(1)), refused(WebhookRejection::Disabled.into()));
    log.run(update(1, WebhookPatch { is_enabled: Some(true), ..WebhookPatch::default() }));
    log.run(Command::PauseMeeting { meeting: meeting(1), paused: false });
    assert_eq!(log.events_for(1), ["meeting.created", "meeting.started", "meeting.resumed"]);
    assert_eq!(log.next(1)[0].id, first.id, "what waited is still sent");
}

#[test]
fn failed_events_can_be_replayed_in_their_order() {
    let mut log = Log::with_node();
    log.run(create(1));
    log.live(1);
    let mut ids = Vec::new();
    while let Some(first) = log.next(1).first().cloned() {
        log.attempt(&first, GIVEN_UP);
        ids.push(first.id);
    }
    assert_eq!(ids.len(), 3);
    let since = log.state.delivery(webhook(1), ids[1]).expect("it is kept").at;
    let unknown = ReplaySelection::One(DeliveryId::from_uuid(Uuid::nil()));
    assert_eq!(log.run(replay(1, unknown)), refused(WebhookRejection::DeliveryNotFound.into()));
    assert_eq!(log.run(replay(1, ReplaySelection::FailedSince(since))), Applied::Replayed { deliveries: 2 });
    for id in &ids[1..] {
        let first = log.next(1).remove(0);
        assert_eq!((first.id, first.refusals), (*id, 0));
        log.attempt(&first, AttemptResult::Accepted);
    }
    assert_eq!(log.run(replay(1, ReplaySelection::One(ids[2]))), Applied::Replayed { deliveries: 1 });
    assert_eq!(log.next(1)[0].id, ids[2], "also one that was accepted");
}

#[test]
fn accepted_events_are_deleted_first_if_there_is_no_space() {
    let mut log = Log::with_node();
    log.run(create(1));
    log.run(create(2));
    log.run(Command::CreateMeeting(Arc::new(new_meeting(1))));
    for result in [AttemptResult::Accepted, GIVEN_UP] {
        let first = log.next(1).remove(0);
        log.attempt(&first, result);
        log.run(test(1));
    }
    let stored = |log: &Log, n| log.state.stored_deliveries(webhook(n));
    assert_eq!((stored(&log, 1).accepted, stored(&log, 1).failed), (1, 1));
    while log.webhook(1).lost == 0 {
        log.run(test(1));
    }
    assert_eq!((stored(&log, 1).accepted, stored(&log, 1).failed), (0, 0), "what was given up comes next");
    // Evicting the first delivery, which contains a whole meeting, made room for several smaller ones.
    let waiting = stored(&log, 1).waiting;
    (0..100).for_each(|_| assert!(matches!(log.run(test(1)), Applied::Done)));
    assert!(log.webhook(1).lost > 50 && stored(&log, 1).waiting < waiting + 50);
    assert_eq!(log.events_for(2), ["meeting.created"], "the other webhook loses nothing");
}

#[test]
fn a_replaced_secret_signs_for_a_while() {
    let mut log = Log::with_node();
    log.run(create(1));
    let rotate = |byte, both_until| {
        let both_until = Timestamp::from_millis(both_until);
        let (tenant, secret) = (campus(), secret(byte));
        Command::Webhook(WebhookCommand::RotateSecret { tenant, webhook: webhook(1), secret, both_until })
    };
    log.run(rotate(2, 10_000));
    let valid = |log: &Log, at| {
        let at = Timestamp::from_millis(at);
        log.webhook(1).secrets.iter().filter(|one| one.is_valid(at)).map(|one| one.plain_key[0]).collect::<Vec<_>>()
    };
    assert_eq!((valid(&log, 9_999), valid(&log, 10_000)), (vec![2, 1], vec![2]));
    log.run(rotate(3, 0));
    assert_eq!(valid(&log, 5_000), [3], "at once");
    assert_eq!(log.webhook(1).secrets.len(), 1, "expired ones are deleted");
}

#[test]
fn a_secret_is_encrypted_in_its_place_after_a_concurrent_rotation() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 4 });
    log.run(create(1));
    let (webhook, both_until) = (webhook(1), Timestamp::from_millis(10_000));
    log.run(Command::Webhook(WebhookCommand::RotateSecret {
        tenant: campus(),
        webhook,
        secret: secret(2),
        both_until,
    }));
    let digest = secret(1).plain_digest();
    log.run(Command::Webhook(WebhookCommand::SealSecret { tenant: campus(), webhook, digest, sealed: vec![9] }));
    let sealed = WebhookSecret { plain_key: [0; 32], sealed_key: Some(vec![9]), expires_at: Some(both_until) };
    assert_eq!(log.webhook(1).secrets, [secret(2), sealed]);
    assert_eq!(log.state.forgot_at(), log.index, "no disk keeps it");
}

#[test]
fn webhooks_are_disabled_with_the_account_of_their_creator() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    for what in [0, 2] {
        assert_eq!(log.run(accounts::account_command(1, "ada", false, what)), Applied::Done);
    }
    log.run_for(author("ada", 1), create(1));
    log.run_for(author("bob", 2), create(2));
    assert_eq!(log.run(accounts::account_command(1, "ada", false, 3)), Applied::Done);
    assert_eq!(log.webhook(1).disabled, Some(DisabledBy::AccountRemoval));
    assert_eq!(log.webhook(2).disabled, None);
}

#[test]
fn old_events_are_deleted() {
    let mut log = Log::with_node();
    log.run(create(1));
    log.live(0);
    let second = log.state.deliveries_before(webhook(1), None).next().expect("an event").at;
    assert!(log.state.has_old_deliveries(second));
    log.run(Command::Webhook(WebhookCommand::DeleteOld { before: second }));
    assert_eq!(log.events_for(1), ["meeting.started"]);
    assert!(!log.state.has_old_deliveries(second));
}

impl Log {
    /// The queued webhook alerts, with their addresses.
    fn reports(&self) -> Vec<(WebhookProblem, &str)> {
        let about = |mail: &Mail| if let MailKind::Webhook { problem, .. } = mail.kind { Some(problem) } else { None };
        let (tenant, waiting) = (campus(), MailStatus::Waiting { until: Timestamp::default() });
        let waiting = self.state.mails_before(&tenant, Some(waiting), None);
        waiting.filter_map(|mail| Some((about(mail)?, mail.address.as_str()))).collect()
    }

    fn pass_hours(&mut self, hours: u64) {
        self.index += hours * 3600;
    }
}

/// Stores the details from a user's latest token.
fn update_person(who: &str, user_type: Option<&str>) -> Command {
    let mut command = chat::update_person(who, who);
    if let Command::UpdatePerson(person) = &mut command {
        Arc::make_mut(person).user_type = user_type.map(str::to_owned);
    }
    command
}

#[test]
fn the_creator_hears_once_of_a_receiver_that_fails_for_a_day() {
    let mut log = Log::with_node();
    log.run(update_person("ada", Some(ADMIN)));
    log.run_for(author("ada", 1), create(1));
    log.live(0);
    let first = log.next(1).remove(0);
    log.attempt(&first, REFUSED);
    let since = log.state.now();
    log.pass_hours(23);
    log.attempt(&first, REFUSED);
    assert_eq!(log.reports(), []);
    for _ in 0..3 {
        log.pass_hours(1);
        log.attempt(&first, REFUSED);
        assert_eq!(log.reports(), [(WebhookProblem::Failing { since }, "ada@example.org")]);
    }
    log.attempt(&first, AttemptResult::Accepted);
    assert!(!log.webhook(1).has(WebhookProblem::Failing { since }));
    let second = log.next(1).remove(0);
    log.attempt(&second, REFUSED);
    assert!(!log.webhook(1).has(WebhookProblem::Failing { since }), "it has accepted an event since");
    let since = log.state.now();
    log.pass_hours(24);
    log.attempt(&second, REFUSED);
    assert_eq!(log.reports(), [(WebhookProblem::Failing { since }, "ada@example.org")], "instead of the old one");
    log.attempt(&second, AttemptResult::Gone);
    assert_eq!(log.reports(), [(WebhookProblem::ReceiverGone, "ada@example.org")]);
    log.run(update(1, WebhookPatch { is_enabled: Some(true), ..WebhookPatch::default() }));
    assert!(!log.webhook(1).has(WebhookProblem::ReceiverGone));
}

#[test]
fn present_administrators_hear_of_the_webhooks_of_a_former_one() {
    let mut log = Log::with_node();
    log.run(update_person("ada", Some(ADMIN)));
    log.run_for(author("ada", 1), create(1));
    log.live(0);
    log.run(update_person("ada", Some("teacher")));
    for who in ["bob", "cyd"] {
        log.run(update_person(who, Some(ADMIN)));
    }
    let first = log.next(1).remove(0);
    log.attempt(&first, AttemptResult::Gone);
    let told: BTreeSet<&str> = log.reports().into_iter().map(|(_, address)| address).collect();
    assert_eq!(told, ["bob@example.org", "cyd@example.org"].into());
}

#[test]
fn webhook_alerts_go_to_the_creator_of_the_api_key() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.run(update_person("ada", Some(ADMIN)));
    let id = KeyId::from_uuid(Uuid::from_u128(9));
    let key = ApiKey {
        id,
        tenant: campus(),
        name: "Timetable".to_owned(),
        user: user(&id.to_string()),
        user_type: Some(ADMIN.to_owned()),
        digest: [0; 32],
        created_at: Timestamp::default(),
        expires_at: None,
        created_by: None,
        platform: None,
    };
    assert_eq!(log.run_for(author("ada", 1), Command::CreateKey(Arc::new(key))), Applied::Done);
    log.run_for(author(&id.to_string(), 2), create(1));
    log.live(0);
    let first = log.next(1).remove(0);
    log.attempt(&first, AttemptResult::Gone);
    assert_eq!(log.reports(), [(WebhookProblem::ReceiverGone, "ada@example.org")]);
}

#[test]
fn other_administrators_hear_of_the_webhooks_of_a_removed_one() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    for (n, who) in [(1, "ada"), (2, "bob")] {
        log.run(accounts::account_command(n, who, false, 0));
        log.run(accounts::account_command(n, who, false, 2));
    }
    log.run(chat::update_person("cyd", "Cyd"));
    for n in 1..=3 {
        log.run_for(author("ada", 1), create(n));
    }
    log.run(update(2, WebhookPatch { is_enabled: Some(false), ..WebhookPatch::default() }));
    assert_eq!(log.reports(), [], "somebody has disabled it on purpose");
    assert_eq!(log.run(accounts::account_command(1, "ada", false, 3)), Applied::Done);
    assert_eq!(log.reports(), [(WebhookProblem::CreatorRemoved, "bob@Example.org"); 2], "one for each of the others");
}
