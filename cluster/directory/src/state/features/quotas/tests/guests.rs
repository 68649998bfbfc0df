//! Tests of the bound on former guests.

use super::super::guests::{BRIEF_VISITS_MAX, GUESTS_FACTOR};
use super::*;
use crate::model::{ParticipantStatus, Pseudonym};

const KEPT: u128 = BRIEF_VISITS_MAX as u128;

fn at(network: u64) -> Device {
    Device { network: Some(Pseudonym::new(network)), ..Device::default() }
}

fn join_from(n: u128, network: u64) -> Command {
    let mut command = join(1, n, None, Role::Attendee);
    if let Command::JoinMeeting { device, .. } = &mut command {
        *device = at(network);
    }
    command
}

impl Log {
    /// A guest joins from network 1, runs the commands, and leaves.
    fn visit(&mut self, n: u128, commands: impl IntoIterator<Item = Command>) {
        self.add_guest(n, at(1));
        commands.into_iter().for_each(|command| self.accept(command));
        self.close(n, true);
    }

    fn former(&self) -> Vec<u128> {
        let former = self.state.participants(meeting(1)).filter(|one| one.status != ParticipantStatus::Connected);
        former.map(|one| one.id.uuid().as_u128()).collect()
    }
}

#[test]
fn only_the_oldest_brief_visits_without_content_are_deleted() {
    let mut log = Log::with_content();
    log.accept(polls::create(1, 2, polls::content(PollKind::Single, true)));
    let (invited, reason) = (Vec::new(), String::new());
    let participants = vec![person(19)];
    let removal = Command::RemoveParticipants { meeting: meeting(1), participants, invited, reason, may_return: false };
    let reasons = [
        chat::say_as(10, 1, 10, Some(1), "A private message"),
        chat::say_as(11, 1, 1, Some(11), "A private answer"),
        chat::react(12, 1, "👍", true),
        polls::vote(1, 2, 13, &[0]),
        questions::ask(1, 2, 14, true, "Who?"),
        captions::write(1, 15, "Hello"),
        files::upload(1, 2, 16, 10, files::NO_LIMIT),
        whiteboards::draw(1, 1, vec![whiteboards::drawn(1, 1, 1, 17, "{}")]),
        recordings::answer(1, 18, true),
        removal,
    ];
    (10..).zip(reasons).for_each(|(n, command)| log.visit(n, [command]));
    log.add_guest(20, at(1));
    // Each log entry advances the time by a second.
    log.index += 60;
    log.close(20, true);
    log.close(3, true);

    (100..120).for_each(|n| log.visit(n, [set_attribute(None)]));
    let expected: Vec<u128> = [3].into_iter().chain(10..=20).chain(120 - KEPT..120).collect();
    assert_eq!(log.former(), expected);
}

#[test]
fn a_meeting_keeps_as_many_brief_visits_as_its_peak() {
    let mut log = Log::with_users();
    (10..20).for_each(|n| log.add_guest(n, at(1)));
    (10..20).for_each(|n| drop(log.close(n, true)));
    (20..30).for_each(|n| log.visit(n, []));
    assert_eq!(log.former(), (17..30).collect::<Vec<u128>>());
}

#[test]
fn an_upgrade_does_not_reduce_the_number_of_former_guests() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.live(1);
    (10..20).for_each(|n| log.visit(n, []));
    log.run(Command::SetClusterVersion { version: 3 });
    log.accept(Command::LeaveMeeting { meeting: meeting(1), participant: person(19) });
    assert_eq!(log.former(), (10..20).collect::<Vec<u128>>());
    log.visit(20, []);
    assert_eq!(log.former(), (11..=20).collect::<Vec<u128>>());
}

#[test]
fn an_address_that_leaves_too_many_records_adds_no_guests_until_the_next_occurrence() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 3 });
    log.run(Command::CreateMeeting(Arc::new(NewMeeting { meeting_type: MeetingType::Recurring, ..new_meeting(1) })));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    let limit = BRIEF_VISITS_MAX * GUESTS_FACTOR;
    (10..10 + u128::from(limit)).for_each(|n| log.visit(n, [chat::say_as(n, 1, n, None, "Hello")]));
    assert_eq!(log.run(join_from(100, 1)), refused(Rejection::TooManyGuests { limit }));

    log.accept(join_from(100, 2));
    log.accept(join(1, 2, Some("bob"), Role::Attendee));
    let (name, device) = ("Again".to_owned(), at(1));
    log.accept(Command::RejoinAsGuest { meeting: meeting(1), participant: person(10), name, device, waits: false });
    log.visit(101, []);
    assert_eq!(log.run(join_from(102, 1)), refused(Rejection::TooManyGuests { limit }));

    log.accept(Command::EndMeeting { meeting: meeting(1) });
    log.accept(Command::StartMeeting { meeting: meeting(1) });
    log.accept(join_from(102, 1));
}
