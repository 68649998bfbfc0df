//! Tests of the usage counters, quotas and memory pressure.

mod guests;

use std::collections::BTreeMap;

use super::{MemoryPressure, Quota, QuotaCommand, QuotaSetting, Usage};
use crate::model::PollKind;
use crate::state::archives::tests::Objects;
use crate::state::tests::*;
use crate::state::{MeetingPatch, RowError};

fn set(quota: Quota, limit: u64, is_default: bool) -> Command {
    Command::Quota(QuotaCommand::SetQuotas(vec![(quota, QuotaSetting { limit, is_default })]))
}

fn create(n: u128, tenant: &str, creator: &str, description_bytes: usize) -> Command {
    let (tenant, description) = (tenant.parse().expect("a tenant"), "x".repeat(description_bytes));
    Command::CreateMeeting(Arc::new(NewMeeting { tenant, creator: user(creator), description, ..new_meeting(n) }))
}

fn update(patch: MeetingPatch) -> Command {
    Command::UpdateMeeting { meeting: meeting(1), patch: Arc::new(patch), expected: None }
}

fn set_attribute(value: Option<&str>) -> Command {
    let changes = BTreeMap::from([("seat".to_owned(), value.map(str::to_owned))]);
    Command::SetAttributes { meeting: meeting(1), participant: person(2), changes }
}

fn forget(name: &str) -> Command {
    Command::ForgetPerson { tenant: campus(), user: user(name), alias: user("erased"), pseudonyms: Vec::new() }
}

/// A command for each kind of content in meeting 1. `n` makes the ids unique.
fn content(n: u128) -> Vec<Command> {
    let text = "x".repeat(usize::try_from(n).expect("small") * 300);
    vec![
        update(MeetingPatch { description: Some(text.clone()), ..MeetingPatch::default() }),
        set_attribute(Some(&text)),
        chat::say_as(n, 1, 2, None, "Hello"),
        chat::edit(2, 1, &text),
        chat::react(n, 1, "👍", true),
        polls::create(1, n, polls::content(PollKind::Single, false)),
        polls::vote(1, 1, n, &[0]),
        questions::ask(1, n, 2, false, "Why?"),
        questions::vote(1, 1, n, true),
        questions::answer(1, 1, 1, crate::model::QuestionStatus::Open, Some(&text)),
        captions::write(1, 2, "Hello"),
        files::upload(1, n, 2, 1_000, files::NO_LIMIT),
        whiteboards::create(1, n, 1, None, false),
        recordings::start(1, n, None),
    ]
}

fn reloaded(state: &State) -> State {
    let empty = State::default();
    let rows = state.changes_since(&empty).map(|row| row.map(|row| (row.key, row.after.expect("a new row"))));
    State::from_rows::<RowError>(rows).expect("rows decode")
}

impl Log {
    fn accept(&mut self, command: Command) {
        let applied = self.run(command.clone());
        assert!(!matches!(applied, Applied::Rejected(_)), "{applied:?}: {command:?}");
    }

    fn with_content() -> Self {
        let mut log = Self::with_users();
        content(1).into_iter().for_each(|command| log.accept(command));
        log
    }

    fn report_pressure(&mut self, level: MemoryPressure) -> Applied {
        let (node, node_epoch) = (NodeId::new(1), self.epoch(1));
        self.run(Command::Quota(QuotaCommand::SetMemoryPressure { node, node_epoch, level }))
    }

    /// Checks that all content is refused in meeting 1, and that everything else continues until it is deleted.
    fn check_only_content_is_refused(&mut self, rejection: Rejection) {
        for command in content(2) {
            assert_eq!(self.run(command.clone()), refused(rejection), "{command:?}");
        }
        assert_eq!(self.state.check_new_content(meeting(1)), Err(rejection));
        self.add_guest(9, Device::default());
        let password_hash = Some(Some("x".repeat(100)));
        for command in [
            join(1, 4, Some("dan"), Role::Attendee),
            update(MeetingPatch { locked: Some(true), password_hash, ..MeetingPatch::default() }),
            recordings::answer(1, 2, true),
            Command::SetHands { meeting: meeting(1), participants: Some(vec![person(2)]), raised: true },
            Command::LeaveMeeting { meeting: meeting(1), participant: person(9) },
            polls::vote(1, 1, 1, &[]),
            chat::edit(2, 1, "Hi"),
            chat::react(1, 1, "👍", false),
            set_attribute(None),
            chat::delete(2, 1, false),
            forget("cyd"),
            Command::EndMeeting { meeting: meeting(1) },
            Command::DeleteMeeting { meeting: meeting(1) },
        ] {
            // Earlier deletions have freed space, which must not be the reason for the success.
            if let Rejection::QuotaReached { quota, .. } = rejection {
                self.run(set(quota, 1, false));
            }
            self.accept(command);
        }
    }
}

#[test]
fn every_kind_of_content_is_charged_to_the_creator_until_the_meeting_is_deleted() {
    let mut log = Log::with_users();
    let more = [
        whiteboards::draw(1, 1, vec![whiteboards::drawn(1, 1, 1, 2, "{}")]),
        recordings::answer(1, 2, true),
        join(1, 4, None, Role::Attendee),
    ];
    for command in content(1).into_iter().chain(more) {
        let before = log.state.meeting_usage(meeting(1)).bytes;
        log.accept(command.clone());
        assert!(log.state.meeting_usage(meeting(1)).bytes > before + 200, "{command:?}");
    }
    let usage = log.state.meeting_usage(meeting(1));
    assert_eq!(usage, Usage { meetings: 1, bytes: usage.bytes, memory_bytes: usage.bytes, file_bytes: 1_000 });
    let totals =
        |state: &State| [state.user_usage(&campus(), &user("ada")), state.tenant_usage(&campus()), state.total_usage()];
    assert_eq!(totals(&log.state), [usage; 3]);
    assert_eq!(log.state.user_usage(&campus(), &user("bob")), Usage::default());
    assert_eq!(totals(&reloaded(&log.state)), [usage; 3]);

    log.accept(Command::EndMeeting { meeting: meeting(1) });
    log.accept(Command::DeleteMeeting { meeting: meeting(1) });
    assert_eq!(log.state.ledger, State::default().ledger);
}

#[test]
fn an_archived_meeting_counts_towards_quotas_but_not_towards_memory() {
    let (mut log, mut objects) = (Log::with_users(), Objects::default());
    log.accept(chat::say(1, 2, None, &"x".repeat(12_000)));
    log.accept(files::upload(1, 1, 2, 1_000, files::NO_LIMIT));
    log.accept(Command::EndMeeting { meeting: meeting(1) });
    let resident = log.state.total_usage();
    log.seal(&mut objects, 1);
    let archived = log.state.user_usage(&campus(), &user("ada"));
    assert_eq!(Usage { memory_bytes: resident.bytes, ..archived }, resident);
    assert!(archived.memory_bytes < 400, "only the record of the file's object stays");
    assert_eq!(log.state.largest_meetings(&campus(), Some(&user("ada")), None, 9), [(meeting(1), archived)]);
    assert_eq!(reloaded(&log.state).ledger, log.state.ledger);

    let (quota, limit) = (Quota::UserBytes, resident.bytes);
    log.run(set(quota, limit, false));
    assert_eq!(log.run(chat::say_as(7, 1, 2, None, "Late")), refused(Rejection::QuotaReached { quota, limit }));
    log.restore(&objects, 1);
    assert_eq!(log.state.total_usage(), resident);
    log.seal(&mut objects, 1);
    log.accept(Command::DeleteMeeting { meeting: meeting(1) });
    assert_eq!(log.state.ledger, State::default().ledger);
}

#[test]
fn under_pressure_a_heavy_user_restores_no_large_meeting() {
    let (mut log, mut objects) = (Log::with_users(), Objects::default());
    log.accept(chat::say(1, 2, None, &"x".repeat(12_000)));
    log.accept(Command::EndMeeting { meeting: meeting(1) });
    log.seal(&mut objects, 1);
    log.report_pressure(MemoryPressure::Critical);
    assert_eq!(log.state.check_restore(meeting(1), crate::state::Need::Nothing), Ok(()));
    log.report_pressure(MemoryPressure::Normal);
    log.accept(create(2, "campus", "ada", 12_000));
    assert_eq!(log.state.check_restore(meeting(1), crate::state::Need::Nothing), Ok(()));
    log.report_pressure(MemoryPressure::High);
    assert_eq!(
        log.state.check_restore(meeting(1), crate::state::Need::Nothing),
        Err(Rejection::MemoryLow { level: MemoryPressure::High })
    );
}

#[test]
fn an_erased_creator_disappears_from_the_usage() {
    let mut log = Log::with_content();
    log.accept(forget("ada"));
    assert_eq!(log.state.largest_users(&campus(), None, 9), [(user("erased"), log.state.total_usage())]);
    assert!(!format!("{:?}", log.state.ledger).contains("ada"));
}

#[test]
fn a_byte_quota_refuses_only_content() {
    for quota in [Quota::MeetingBytes, Quota::UserBytes, Quota::TenantBytes, Quota::ClusterBytes] {
        let mut log = Log::with_content();
        let limit = log.state.total_usage().bytes + 1;
        log.run(set(quota, limit, false));
        log.accept(chat::say_as(7, 1, 2, None, "This message crosses the limit"));
        log.check_only_content_is_refused(Rejection::QuotaReached { quota, limit });
    }
}

#[test]
fn a_quota_refuses_new_meetings_only_in_its_scope() {
    for (quota, expected) in [
        (Quota::MeetingBytes, [true, true, true]),
        (Quota::UserBytes, [false, true, true]),
        (Quota::UserMeetings, [false, true, true]),
        (Quota::TenantBytes, [false, false, true]),
        (Quota::TenantMeetings, [false, false, true]),
        (Quota::ClusterBytes, [false, false, false]),
        (Quota::ClusterMeetings, [false, false, false]),
    ] {
        let mut log = Log::with_users();
        log.run(set(quota, 1, false));
        let others = [create(2, "campus", "ada", 0), create(3, "campus", "bob", 0), create(4, "school", "ada", 0)];
        assert_eq!(others.map(|command| log.run(command) == Applied::Done), expected, "{quota:?}");
        log.run(set(quota, 0, false));
        log.accept(create(5, "campus", "ada", 0));
    }
}

#[test]
fn a_default_that_is_already_reached_is_enforced_only_once_the_operator_sets_it() {
    let mut log = Log::with_users();
    log.run(set(Quota::UserMeetings, 1, true));
    log.run(set(Quota::TenantMeetings, 2, true));
    log.accept(create(2, "campus", "ada", 0));
    // A new leader may repeat a setting.
    log.run(set(Quota::TenantMeetings, 2, true));
    let reached = |quota, limit| refused(Rejection::QuotaReached { quota, limit });
    assert_eq!(log.run(create(3, "campus", "ada", 0)), reached(Quota::TenantMeetings, 2));
    log.run(set(Quota::UserMeetings, 1, false));
    assert_eq!(log.run(create(3, "campus", "ada", 0)), reached(Quota::UserMeetings, 1));
}

#[test]
fn high_pressure_refuses_the_users_who_take_the_most_memory() {
    let mut log = Log::with_users();
    log.accept(create(2, "school", "medium", 12_000));
    log.accept(create(3, "school", "large", 25_000));
    let refusals = |log: &Log| [1, 2, 3, 4].map(|n| log.state.check_new_content(meeting(n)).is_err());
    log.report_pressure(MemoryPressure::High);
    assert_eq!(refusals(&log), [false, true, true, false]);

    log.report_pressure(MemoryPressure::Normal);
    (4..12).for_each(|n| log.accept(create(n, "school", "huge", 25_000)));
    log.report_pressure(MemoryPressure::High);
    assert_eq!(refusals(&log), [false, false, true, true]);
    assert_eq!(log.run(create(12, "school", "huge", 0)), refused(Rejection::MemoryLow { level: MemoryPressure::High }));
    log.accept(create(12, "school", "new", 0));
}

#[test]
fn critical_pressure_refuses_only_content_but_from_everyone() {
    let mut log = Log::with_content();
    let level = MemoryPressure::Critical;
    log.report_pressure(level);
    assert_eq!(log.run(create(2, "school", "new", 0)), refused(Rejection::MemoryLow { level }));
    log.check_only_content_is_refused(Rejection::MemoryLow { level });
}

#[test]
fn pressure_ends_when_the_node_restarts_or_is_down() {
    let mut log = Log::with_users();
    log.report_pressure(MemoryPressure::Critical);
    log.run(register(1));
    assert_eq!(log.state.memory_pressure(), MemoryPressure::Normal);
    log.report_pressure(MemoryPressure::High);
    assert_eq!(log.state.memory_pressure(), MemoryPressure::High);
    log.run(Command::NodeDown { node: NodeId::new(1), epoch: log.epoch(1) });
    assert_eq!(log.report_pressure(MemoryPressure::High), refused(Rejection::NodeNotCurrent));
    assert_eq!(log.state.memory_pressure(), MemoryPressure::Normal);
}

#[test]
fn usage_is_listed_largest_first_in_pages() {
    let mut log = Log::with_node();
    for (n, creator, bytes) in [(1, "ada", 10), (2, "bob", 900), (3, "ada", 10), (4, "ada", 20)] {
        log.accept(create(n, "campus", creator, bytes));
    }
    log.accept(create(5, "school", "ada", 9_000));
    fn ids<K>(page: Vec<(K, Usage)>) -> Vec<K> {
        page.into_iter().map(|(id, _)| id).collect()
    }
    let first = log.state.largest_meetings(&campus(), None, None, 3);
    let after = first.last().map(|(id, usage)| (usage.bytes, *id));
    assert_eq!(ids(first), [2, 4, 1].map(meeting));
    assert_eq!(ids(log.state.largest_meetings(&campus(), None, after, 3)), [meeting(3)]);
    assert_eq!(ids(log.state.largest_meetings(&campus(), Some(&user("bob")), None, 3)), [meeting(2)]);
    assert_eq!(ids(log.state.largest_users(&campus(), None, 3)), ["bob", "ada"].map(user));
    assert_eq!(ids(log.state.largest_tenants(None, 3))[1..], [campus()]);
}
