//! Rehearsals, and reopening a meeting.

use std::sync::Arc;

use crate::model::{Meeting, MeetingStatus, Role, Timestamp};
use crate::state::tests::*;
use crate::state::{DesertedMeetings, NewMeeting, ScheduleCommand};

/// The planned start in seconds. Each log entry takes one second.
const START: u32 = 1_000;

/// A meeting that `start` has started early, with one guest.
fn started_early(start: Command) -> Log {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 4 });
    let start_time = Some(Timestamp::from_millis(i64::from(START) * 1_000));
    log.run(Command::CreateMeeting(Arc::new(NewMeeting { start_time, ..new_meeting(1) })));
    assert_eq!(log.run(start), Applied::Done);
    log.run(join(1, 1, None, Role::CoHost));
    assert_eq!(log.open(1, 1), Applied::Done);
    log
}

fn rehearsal() -> Log {
    started_early(Command::Schedule(ScheduleCommand::Start { meeting: meeting(1) }))
}

fn status_after(log: &mut Log, seconds: u32, command: ScheduleCommand) -> MeetingStatus {
    log.index += u64::from(seconds);
    assert_eq!(log.run(Command::Schedule(command)), Applied::Done);
    log.state.meeting(meeting(1)).expect("known").status
}

#[test]
fn a_meeting_stays_scheduled_only_if_it_ends_before_its_time() {
    let (mut log, end) = (rehearsal(), ScheduleCommand::End { meeting: meeting(1) });
    assert_eq!(status_after(&mut log, 0, end.clone()), MeetingStatus::Scheduled);
    assert_eq!(log.state.participant(meeting(1), person(1)).expect("known").role, Role::Attendee);
    log.run(Command::StartMeeting { meeting: meeting(1) });
    assert_eq!(status_after(&mut log, START, end), MeetingStatus::Ended);
    assert_eq!(log.state.held_occurrences(meeting(1)).iter().map(|one| one.people).collect::<Vec<_>>(), [1, 0]);
}

#[test]
fn a_rehearsal_ends_two_minutes_after_everyone_has_left() {
    let (mut log, end) = (rehearsal(), ScheduleCommand::EndAbandoned { meeting: meeting(1) });
    assert_eq!(status_after(&mut log, 200, end.clone()), MeetingStatus::Live);
    let (mut deserted, later) = (DesertedMeetings::default(), Timestamp::from_millis(500_000));
    assert_eq!(deserted.due(&log.state, later), []);
    log.close(1, true);
    assert_eq!(status_after(&mut log, 100, end.clone()), MeetingStatus::Live);
    assert_eq!(deserted.due(&log.state, log.state.now()), []);
    assert_eq!(deserted.due(&log.state, later), [Command::Schedule(end.clone())]);
    assert_eq!(status_after(&mut log, 20, end), MeetingStatus::Scheduled);
    assert_eq!(deserted.due(&log.state, later), []);
}

#[test]
fn an_empty_meeting_stays_live_after_a_plain_start_or_once_its_time_has_come() {
    for (mut log, seconds) in
        [(started_early(Command::StartMeeting { meeting: meeting(1) }), 200), (rehearsal(), START)]
    {
        log.close(1, true);
        let end = ScheduleCommand::EndAbandoned { meeting: meeting(1) };
        assert_eq!(status_after(&mut log, seconds, end), MeetingStatus::Live);
    }
}

#[test]
fn a_reopened_meeting_keeps_its_attendance_and_still_expires() {
    let (mut log, reopen) = (Log::with_users(), ScheduleCommand::Reopen { meeting: meeting(1) });
    log.run(Command::SetClusterVersion { version: 4 });
    assert_eq!(status_after(&mut log, 0, reopen.clone()), MeetingStatus::Live);
    log.run(Command::EndMeeting { meeting: meeting(1) });
    let held = log.state.held_occurrences(meeting(1));
    assert_eq!(status_after(&mut log, 0, reopen), MeetingStatus::Scheduled);
    assert_eq!(log.state.meeting(meeting(1)).and_then(Meeting::over_since), Some(log.state.now()));
    assert_eq!(log.run(Command::StartMeeting { meeting: meeting(1) }), Applied::Done);
    assert_eq!(log.state.held_occurrences(meeting(1)), held);
}
