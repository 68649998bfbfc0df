//! Lookup of meetings and participants by person, tenant, status and time.

use super::*;
use crate::model::{Meeting, MeetingStatus};

fn numbers<'s>(meetings: impl Iterator<Item = std::borrow::Cow<'s, Meeting>>) -> Vec<u128> {
    meetings.map(|meeting| meeting.id.uuid().as_u128()).collect()
}

#[test]
fn meetings_are_found_by_the_people_that_they_name() {
    let mut log = Log::with_node();
    let create = |n, creator: &str, invited: &[&str]| {
        let invited = invited.iter().map(ToString::to_string).collect();
        Command::CreateMeeting(Arc::new(NewMeeting { creator: user(creator), invited, ..new_meeting(n) }))
    };
    log.run(create(1, "ada", &[]));
    log.run(create(2, "bob", &["ada", "cyd"]));
    log.run(create(3, "bob", &["ADA@example.org"]));
    log.run(create(4, "bob", &[]));
    log.run(join(4, 1, Some("ada"), Role::Attendee));
    log.run(create(5, "bob", &["adam"]));
    let mine = |log: &Log, before: Option<u128>| {
        numbers(log.state.meetings_of(&campus(), &["ada", "ada@example.org"], before.map(meeting)))
    };
    assert_eq!((mine(&log, None), mine(&log, Some(3))), (vec![4, 3, 2, 1], vec![2, 1]));
    let other: TenantId = "elsewhere".parse().expect("a printable name");
    assert_eq!(numbers(log.state.meetings_of(&other, &["ada"], None)), [0; 0]);
    log.run(Command::DeleteMeeting { meeting: meeting(2) });
    assert_eq!(mine(&log, None), [4, 3, 1]);
}

#[test]
fn meetings_are_found_by_status_and_by_the_time_when_they_ended() {
    let mut log = Log::with_node();
    for n in 1..=4 {
        log.run(Command::CreateMeeting(Arc::new(new_meeting(n))));
    }
    for n in [3, 1, 2] {
        log.run(Command::StartMeeting { meeting: meeting(n) });
    }
    for n in [3, 1] {
        log.run(Command::EndMeeting { meeting: meeting(n) });
    }
    let with = |status| numbers(log.state.meetings_in(&campus(), status, None));
    assert_eq!(with(None), [4, 3, 2, 1]);
    assert_eq!(with(Some(MeetingStatus::Ended)), [3, 1]);
    assert_eq!(with(Some(MeetingStatus::Live)), [2]);
    let last = log.state.now();
    assert_eq!(numbers(log.state.over_before(last)), [3], "the other one ended just now");
    assert_eq!(numbers(log.state.over_before(Timestamp::from_millis(last.millis() + 1))), [3, 1]);
}
