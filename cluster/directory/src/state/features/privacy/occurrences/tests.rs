//! The expiry of old occurrences.

use crate::model::{Caption, PollKind};
use crate::state::archives::tests::Objects;
use crate::state::features::attendance::OCCURRENCES_MAX;
use crate::state::tests::*;
use crate::state::{CaptionWriter, PollCommand, RecordingCommand, RecordingPatch};

const DAY: i64 = 24 * 3_600_000;

/// The users of the series. Ada has created it, Bob is invited, and the others just came.
const USERS: [&str; 4] = ["ada", "bob", "cyd", "dan"];

impl Log {
    fn with_series(version: u8) -> Self {
        let mut log = Self::with_node();
        log.run(Command::SetClusterVersion { version });
        let (meeting_type, invited) = (MeetingType::Recurring, vec!["bob".to_owned()]);
        let series = NewMeeting { meeting_type, invited, max_participants: 100, ..new_meeting(1) };
        log.run(Command::CreateMeeting(Arc::new(series)));
        log
    }

    /// Runs an occurrence with these participants, and returns its end.
    fn occurrence(&mut self, people: &[u128], during: impl FnOnce(&mut Self)) -> Timestamp {
        self.run(Command::StartMeeting { meeting: meeting(1) });
        for n in people {
            self.run(join(1, *n, Some(USERS[usize::try_from(*n).expect("small") - 1]), Role::Attendee));
            assert_eq!(self.open(*n, u128::from(self.index) + 100), Applied::Done);
        }
        during(self);
        assert_eq!(self.run(Command::EndMeeting { meeting: meeting(1) }), Applied::Done);
        self.state.now
    }

    /// Adds one contribution of each kind by participant `p`. All of them get the id `n`.
    fn contribute_everything(&mut self, n: u128, p: u128) {
        let caption = Caption { start: self.state.now, end: self.state.now, ..captions::caption(Some(p), "Said") };
        for command in [
            files::upload(1, n, p, 10, files::NO_LIMIT),
            files::send(1, n, p, None, &format!("Message {n}"), &[n]),
            chat::react(p, n, "👍", true),
            polls::create(1, n, polls::content(PollKind::Single, false)),
            polls::vote(1, n, p, &[0]),
            questions::ask(1, n, p, false, "Why?"),
            captions::add(1, CaptionWriter::Program, vec![caption]),
            whiteboards::create(1, n, p, None, true),
            whiteboards::draw(1, n, vec![whiteboards::drawn(1, 1, 1, p, "Line")]),
        ] {
            assert_eq!(self.run(command.clone()), Applied::Done, "{command:?}");
        }
    }

    /// Lets the occurrences expire that had ended by `end`.
    fn expire_until(&mut self, end: Timestamp) {
        let before = Timestamp::from_millis(end.millis() + 1);
        assert_eq!(self.run(Command::ExpireOccurrences { meeting: meeting(1), before }), Applied::Done);
        assert_eq!(self.state.expired_occurrences(before).count(), 0, "one command is enough");
    }

    /// The numbers of messages, files, polls, questions, captions, whiteboards and recordings.
    fn amounts(&self) -> [usize; 7] {
        let state = &self.state;
        let (chat, files, polls) = (state.chat.len(), state.files.len(), state.polls.len());
        [
            chat,
            files,
            polls,
            state.questions.len(),
            state.captions.len(),
            state.whiteboards.len(),
            state.recordings.len(),
        ]
    }

    fn remaining_people(&self) -> Vec<u128> {
        self.state.participants(meeting(1)).map(|one| one.id.uuid().as_u128()).collect()
    }

    fn attended_recording(&self, p: u128, n: u128) -> bool {
        let (one, recording) = (self.state.participant(meeting(1), person(p)).expect("known"), self.the_recording(n));
        self.state.stays_of(one).iter().any(|stay| stay.overlaps(None, recording.started_at, recording.ended_at))
    }
}

#[test]
fn an_old_occurrence_expires_as_a_whole() {
    let mut log = Log::with_series(3);
    let first = log.occurrence(&[1, 2, 3, 4], |log| {
        log.run(recordings::start(1, 1, None));
        log.contribute_everything(1, 3);
        breakouts::visit_room(log, 1, 3, "Corner");
        log.run(Command::Recording(RecordingCommand::Stop {
            meeting: meeting(1),
            recording: recordings::recording(1),
        }));
    });
    let second = log.occurrence(&[4], |log| log.contribute_everything(2, 4));
    assert_eq!(log.state.expired_occurrences(second).collect::<Vec<_>>(), [(meeting(1), first)]);

    log.expire_until(Timestamp::from_millis(first.millis() - 1));
    assert_eq!(log.amounts(), [2, 2, 2, 2, 2, 2, 1], "nothing goes before the end of its occurrence is old enough");
    log.expire_until(first);
    assert_eq!((log.amounts(), log.remaining_people()), ([1, 1, 1, 1, 1, 1, 0], vec![1, 2, 4]));
    assert_eq!((log.state.absences.len(), log.state.breakout_visits.len(), log.state.objects.len()), (0, 0, 1));
    let state = format!("{:?}", log.state);
    assert_eq!(["Message 1", "Message 2"].map(|text| state.contains(text)), [false, true]);

    log.expire_until(second);
    assert_eq!((log.amounts(), log.remaining_people()), ([0; 7], vec![1, 2]));
    assert_eq!(log.state.expired_occurrences(super::NEVER).count(), 0);
    log.occurrence(&[1, 2, 3], |log| log.contribute_everything(3, 3));
}

#[test]
fn drafts_whiteboards_in_use_and_blocks_stay() {
    let mut log = Log::with_series(3);
    let first = log.occurrence(&[1, 3, 4], |log| {
        log.contribute_everything(1, 3);
        let (meeting, content) = (meeting(1), Arc::new(polls::content(PollKind::Single, false)));
        log.run(Command::Poll(PollCommand::Create { meeting, poll: polls::poll(9), content, open: false }));
        let (participants, invited, reason) = (vec![person(4)], Vec::new(), String::new());
        log.run(Command::RemoveParticipants { meeting, participants, invited, reason, may_return: false });
    });
    let second = log.occurrence(&[1], |log| {
        log.run(whiteboards::draw(1, 1, vec![whiteboards::drawn(2, 1, 1, 1, "More")]));
    });
    assert_eq!(log.run(whiteboards::create(1, 2, 1, None, false)), Applied::Done);
    log.expire_until(first);
    assert_eq!((log.amounts(), log.remaining_people()), ([0, 0, 1, 0, 0, 2, 0], vec![1, 3, 4]), "Cyd has drawn");
    log.expire_until(Timestamp::from_millis(second.millis() + 9 * DAY));
    assert_eq!((log.amounts(), log.remaining_people()), ([0, 0, 1, 0, 0, 1, 0], vec![1, 4]));
}

#[test]
fn a_hold_protects_its_occurrence_until_it_is_released() {
    let mut log = Log::with_series(3);
    let end = log.occurrence(&[1, 3], |log| {
        log.run(recordings::start(1, 1, None));
        log.contribute_everything(1, 3);
    });
    log.run(recordings::hold(1, true));
    log.expire_until(end);
    assert_eq!((log.amounts(), log.remaining_people()), ([1; 7], vec![1, 3]));
    log.run(recordings::hold(1, false));
    log.expire_until(end);
    assert_eq!((log.amounts(), log.remaining_people()), ([0; 7], vec![1]));
}

#[test]
fn a_recording_with_its_own_deletion_time_keeps_its_transcript_and_its_audience() {
    let mut log = Log::with_series(3);
    log.occurrence(&[1, 2, 3], |_| {});
    log.occurrence(&[1, 3], |log| {
        log.run(recordings::start(1, 1, None));
        log.run(recordings::answer(1, 3, true));
        log.contribute_everything(1, 3);
    });
    let end = log.occurrence(&[1, 2, 3], |_| {});
    log.occurrence(&[1, 2], |_| {});
    let patch = RecordingPatch { delete_at: Some(Some(Timestamp::from_millis(DAY))), ..RecordingPatch::default() };
    let (meeting, recording) = (meeting(1), recordings::recording(1));
    log.run(Command::Recording(RecordingCommand::Update { meeting, recording, patch }));

    log.expire_until(end);
    assert_eq!(log.amounts(), [0, 0, 0, 0, 1, 0, 1]);
    assert_eq!([1, 2, 3].map(|p| log.attended_recording(p, 1)), [true, false, true], "Bob gains no access");
    assert_eq!(log.state.stays_of(log.state.participant(meeting, person(3)).expect("known")).len(), 1);
    log.run(recordings::erase(1, 3));
    assert_eq!(log.state.erasures(log.the_recording(1)).collect::<Vec<_>>(), [person(3)]);
}

#[test]
fn occurrences_from_before_the_upgrade_expire_up_to_two_days_late() {
    let mut log = Log::with_series(2);
    log.occurrence(&[1, 3], |log| log.contribute_everything(1, 3));
    let latest = log.occurrence(&[1, 4], |log| log.contribute_everything(2, 4));
    assert!(log.state.occurrences.is_empty());
    log.run(Command::SetClusterVersion { version: 3 });
    log.expire_until(latest);
    assert_eq!((log.amounts(), log.remaining_people()), ([1, 1, 1, 1, 1, 0, 0], vec![1, 3]));
    log.expire_until(Timestamp::from_millis(2 * DAY));
    assert_eq!((log.amounts(), log.remaining_people()), ([0; 7], vec![1]));
}

#[test]
fn only_a_series_that_is_not_live_expires() {
    let expire = || Command::ExpireOccurrences { meeting: meeting(1), before: Timestamp::from_millis(9 * DAY) };
    let mut log = Log::with_series(3);
    for _ in 0..=OCCURRENCES_MAX {
        log.occurrence(&[3], |log| assert_eq!(log.run(expire()), refused(Rejection::MeetingLive)));
    }
    assert_eq!(log.state.occurrences.len(), OCCURRENCES_MAX);
    log.run(Command::DeleteMeeting { meeting: meeting(1) });
    assert!(log.state.occurrences.is_empty());

    let mut log = Log::with_users();
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(log.state.expired_occurrences(super::NEVER).count(), 0);
    assert_eq!(log.run(expire()), refused(Rejection::RecordChanged));
}

#[test]
fn an_archived_series_tells_when_its_next_occurrence_expires() {
    let (mut log, mut objects) = (Log::with_series(3), Objects::default());
    let first = log.occurrence(&[1, 3], |log| log.contribute_everything(1, 3));
    let second = log.occurrence(&[1, 4], |log| log.contribute_everything(2, 4));
    let due = |log: &Log| log.state.expired_occurrences(super::NEVER).map(|(_, end)| end).collect::<Vec<_>>();
    for end in [first, second] {
        log.seal(&mut objects, 1);
        assert_eq!((due(&log), log.state.occurrences.len()), (vec![end], 0));
        log.restore(&objects, 1);
        log.expire_until(end);
    }
    log.seal(&mut objects, 1);
    assert_eq!(due(&log), [], "it is never restored again");
}

#[test]
fn the_quality_history_expires_with_its_occurrence() {
    let mut log = Log::with_series(3);
    let ends = [(); 2].map(|()| log.occurrence(&[1], |log| drop(log.run(quality::report_at(1, log.state.now)))));
    for (end, left) in ends.into_iter().zip([1, 0]) {
        log.expire_until(end);
        assert_eq!(log.state.quality_of(meeting(1), person(1)).len(), left);
    }
}
