//! Meetings that nobody ends. `api/tests/features/dormant.rs` has the leader's decisions and the ways back in.

use std::time::Duration;

use crate::model::{MeetingStatus, PollKind, PollStatus};
use crate::state::archives::tests::{Objects, forget};
use crate::state::tests::*;
use crate::state::{ARCHIVE_FILE, ArchiveCommand, MeetingPatch, RecordingRejection, ScheduleCommand};

const DAY: Duration = Duration::from_hours(24);

const MARK: Command =
    Command::Schedule(ScheduleCommand::MarkDormant { meeting: MeetingId::from_uuid(Uuid::from_u128(1)) });

impl Log {
    fn pass_days(&mut self, days: u64) {
        for _ in 0..days {
            self.index += DAY.as_secs();
            self.run(Command::UndoJoins { before: Timestamp::default() });
        }
    }

    /// Everybody leaves, and the meeting is cleared a day later.
    fn desert(&mut self) {
        (1..=3).for_each(|n| drop(self.close(n, true)));
        self.pass_days(1);
        let clear = ScheduleCommand::ClearDeserted { meeting: meeting(1), ends: false };
        assert_eq!(self.run(Command::Schedule(clear)), Applied::Done);
    }

    fn archive_deserted(&mut self) -> Objects {
        self.desert();
        self.pass_days(7);
        assert_eq!(self.run(MARK), Applied::Done);
        let mut objects = Objects::default();
        self.seal(&mut objects, 1);
        objects
    }

    /// Whether a retention period of 30 days is over so many days from now.
    fn expires_in(&self, n: u128, days: u32) -> bool {
        let now = self.state.now().after(DAY * days);
        let is_listed = self.state.expired_meetings(now, DAY * 30).any(|one| one.id == meeting(n));
        assert_eq!(self.state.is_meeting_expired(meeting(n), now, DAY * 30), is_listed);
        is_listed
    }
}

fn class(version: u8) -> Log {
    let mut log = Log::with_users();
    log.run(Command::SetClusterVersion { version });
    log.run(chat::say(1, 2, None, "Zyxomma"));
    log
}

#[test]
fn a_deserted_meeting_is_archived_after_eight_days_and_an_arrival_makes_it_live_as_before() {
    let (mut log, mut objects) = (class(6), Objects::default());
    log.desert();
    let revision = log.state.meeting(meeting(1)).unwrap().revision;
    log.pass_days(6);
    assert_eq!(log.run(MARK), refused(Rejection::RecordChanged));
    log.pass_days(1);
    assert_eq!(log.run(MARK), Applied::Done);
    log.seal(&mut objects, 1);
    let listed = log.state.listed_meeting(meeting(1)).unwrap().into_owned();
    assert_eq!((listed.status, listed.revision), (MeetingStatus::Live, revision));
    assert!(log.state.vacancies.is_empty() && log.state.participants.is_empty() && log.state.live_meetings() == 0);
    assert_eq!([21, 23].map(|days| log.expires_in(1, days)), [false, true]);
    assert_eq!(log.run(Command::DeleteMeeting { meeting: meeting(1) }), refused(Rejection::MeetingLive));

    log.run(register(1));
    log.restore(&objects, 1);
    log.run(join(1, 2, Some("bob"), Role::Attendee));
    assert_eq!(log.open(2, 9), Applied::Done);
    assert_eq!((log.state.live_meetings(), log.state.messages(meeting(1)).count()), (1, 1));
    assert!(!log.expires_in(1, 1_000));
}

#[test]
fn retention_deletes_a_deserted_meeting_without_its_archive_unless_it_was_used_since() {
    let mut log = class(6);
    log.run(Command::PauseMeeting { meeting: meeting(1), paused: true });
    let mut objects = log.archive_deserted();
    let outdated = log.state.deletion_of(meeting(1));
    log.restore(&objects, 1);
    log.run(join(1, 2, Some("bob"), Role::Attendee));
    assert_eq!(log.run(outdated.clone()), refused(Rejection::RecordChanged), "somebody is on the way in");
    log.run(Command::LeaveMeeting { meeting: meeting(1), participant: person(2) });
    assert_eq!(log.run(polls::create(1, 1, polls::content(PollKind::Multiple, false))), Applied::Done);
    assert_eq!(log.run(outdated), refused(Rejection::RecordChanged), "new content counts as use");
    assert_eq!([29, 31].map(|days| log.expires_in(1, days)), [false, true]);

    log.pass_days(8);
    assert_eq!(log.run(MARK), Applied::Done);
    log.seal(&mut objects, 1);
    assert_eq!(log.run(log.state.deletion_of(meeting(1))), Applied::Done);
    assert_eq!((log.state.records(), log.state.objects().count(), log.state.vacancies.len()), (0, 0, 0));
}

#[test]
fn a_later_planned_time_keeps_a_deserted_meeting() {
    let mut log = class(6);
    let objects = log.archive_deserted();
    log.restore(&objects, 1);
    log.update(MeetingPatch { start_time: Some(log.state.now().after(DAY * 100)), ..MeetingPatch::default() });
    log.pass_days(9);
    assert_eq!(log.run(MARK), refused(Rejection::RecordChanged));
    assert_eq!([120, 122].map(|days| log.expires_in(1, days)), [false, true]);
}

#[test]
fn a_hold_keeps_a_deserted_meeting() {
    let mut log = class(6);
    log.run(recordings::start(1, 1, None));
    log.desert();
    assert_eq!(log.run(recordings::hold(1, true)), Applied::Done);
    assert!(!log.expires_in(1, 1_000));
    assert_eq!(log.run(log.state.deletion_of(meeting(1))), refused(Rejection::from(RecordingRejection::Held)));
    log.run(recordings::hold(1, false));
    assert_eq!(log.run(log.state.deletion_of(meeting(1))), Applied::Done);
}

#[test]
fn the_archive_has_no_anonymous_voters_and_erasure_reaches_it() {
    let mut log = class(6);
    log.run(polls::create(1, 1, polls::content(PollKind::Multiple, true)));
    log.run(polls::vote(1, 1, 3, &[1]));
    let objects = log.archive_deserted();
    assert_eq!(log.run(forget("bob")), Applied::Done);
    log.restore(&objects, 1);
    assert_eq!((log.first_poll().status, log.results().0, log.state.votes.len()), (PollStatus::Closed, 1, 0));
    assert!(log.state.messages(meeting(1)).all(|(_, one)| one.text != "Zyxomma"));
    assert!(log.state.can_archive(log.state.meeting(meeting(1)).unwrap(), log.state.now()));
    assert!(log.expires_in(1, 23), "an erasure is no use of the meeting");
}

#[test]
fn a_deserted_meeting_whose_archive_is_given_up_can_be_entered() {
    let mut log = class(6);
    log.archive_deserted();
    log.run(Command::Archive(ArchiveCommand::GiveUp { meeting: meeting(1), file: ARCHIVE_FILE }));
    log.run(join(1, 1, Some("ada"), Role::Attendee));
    assert_eq!((log.open(1, 9), log.state.live_meetings()), (Applied::Done, 1));
}

#[test]
fn a_wrong_clock_neither_makes_a_meeting_dormant_nor_shortens_its_retention() {
    let mut log = class(6);
    log.desert();
    let (index, since) = (log.index, log.state.over_since(log.state.meeting(meeting(1)).unwrap()));
    log.index += 400 * DAY.as_secs();
    assert_eq!(log.run(MARK), refused(Rejection::RecordChanged));
    log.run(Command::SetTimeBack { to: Timestamp::from_millis(index.cast_signed()) });
    assert_eq!(log.state.over_since(log.state.meeting(meeting(1)).unwrap()), since);
}

/// At cluster version 5: meeting 1 was deserted, 2 is empty and was not cleared, and 3 and 4 were never started. 4 is
/// archived.
fn before_the_upgrade() -> Log {
    let mut log = class(5);
    (2..=4).for_each(|n| drop(log.run(Command::CreateMeeting(Arc::new(new_meeting(n))))));
    log.run(Command::StartMeeting { meeting: meeting(2) });
    log.desert();
    log.pass_days(60);
    log.seal(&mut Objects::default(), 4);
    assert!((1..=4).all(|n| !log.expires_in(n, 1_000)));
    log
}

#[test]
fn retention_counts_from_the_upgrade_for_what_earlier_versions_kept() {
    let mut log = before_the_upgrade();
    assert_eq!(log.run(MARK), refused(Rejection::RecordChanged));
    log.run(Command::SetClusterVersion { version: 6 });
    let clear = ScheduleCommand::ClearDeserted { meeting: meeting(2), ends: false };
    assert_eq!(log.run(Command::Schedule(clear)), Applied::Done);
    assert_eq!(log.run(MARK), Applied::Done, "its memory is freed without another wait");
    for n in 1..=4 {
        assert_eq!([29, 31].map(|days| log.expires_in(n, days)), [false, true], "{n}");
    }
}

#[test]
fn retention_counts_from_the_restore_of_an_earlier_version_s_backup() {
    let mut log = before_the_upgrade();
    let at = log.state.now().after(DAY * 100);
    log.state.restore(address(9), 6, at).unwrap();
    assert_eq!(log.state.check(), Ok(()));
    for n in [1, 3, 4] {
        assert_eq!([129, 131].map(|days| log.expires_in(n, days)), [false, true], "{n}");
    }
}
