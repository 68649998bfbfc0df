//! Parts that wait in the spool of a node.

use std::ops::Range;

use super::*;

impl Log {
    /// A recording with two parts, in a cluster that lists spooled parts. Returns the epoch of its assignment.
    fn with_spool() -> (Self, u64) {
        let mut log = Self::to_record(2);
        log.run(Command::SetClusterVersion { version: 6 });
        log.run(start(1, 1, None));
        log.run(answer(1, 2, true));
        log.assign_recorder(1);
        for number in [0, 1] {
            assert_eq!(log.add_part(1, number, 10, NO_LIMIT), Applied::Done);
        }
        let epoch = log.the_recording(1).recorder.expect("assigned").epoch;
        (log, epoch)
    }

    /// Reassigns the recording when it is this many milliseconds old. Each log entry takes a second.
    fn hand_over_at(&mut self, age_ms: u64) {
        let started_ms = u64::try_from(self.the_recording(1).started_at.millis()).expect("positive");
        self.index = (started_ms + age_ms) / 1_000 - 1;
        self.assign_recorder(1);
    }

    fn spool(&mut self, epoch: u64, number: u128) -> Applied {
        let (RecordedPart { start_ms, end_ms, .. }, node) = (part(number), NodeId::new(1));
        let (meeting, recording) = (meeting(1), recording(1));
        self.run(Command::Recording(RecordingCommand::SpoolPart { meeting, recording, epoch, start_ms, end_ms, node }))
    }

    fn lose(&mut self, epoch: u64, number: u128) -> Applied {
        let (RecordedPart { start_ms, end_ms, .. }, meeting, recording) = (part(number), meeting(1), recording(1));
        self.run(Command::Recording(RecordingCommand::LosePart { meeting, recording, epoch, start_ms, end_ms }))
    }

    fn store(&mut self, epoch: u64, number: u128) -> Applied {
        let (meeting, recording, part, object) = (meeting(1), recording(1), part(number), object(number, 10));
        self.run(Command::Recording(RecordingCommand::AddPart {
            meeting,
            recording,
            epoch,
            part,
            object,
            quota: NO_LIMIT,
        }))
    }

    fn lost(&self) -> Vec<(u64, u64)> {
        self.state.lost_times(self.the_recording(1)).map(|Range { start, end }| (start, end)).collect()
    }
}

#[test]
fn a_recording_waits_for_the_spool_of_its_former_node() {
    let (mut log, epoch) = Log::with_spool();
    assert_eq!([log.spool(epoch, 2), log.spool(epoch, 2)], [Applied::Done, Applied::Done]);
    let backlog = |log: &Log| log.state.backlog(crate::state::Queue::Recordings, None, log.state.now());
    let spooled_at = Timestamp::from_millis(log.the_recording(1).started_at.millis() + 18_000);
    assert_eq!((backlog(&log).waiting, backlog(&log).oldest), (1, Some(spooled_at)));
    log.hand_over_at(20_000);
    log.stop_recording(1);
    assert_eq!((backlog(&log).waiting, backlog(&log).oldest), (1, Some(spooled_at)));
    assert_eq!(log.finish(1, 50, &[]), refused(Rejection::RecordChanged));
    let (meeting, recording, problem) = (meeting(1), recording(1), "empty".to_owned());
    let fail = RecordingCommand::Fail { meeting, recording, epoch, problem, kept_days: None };
    assert_eq!(log.report(fail), refused(Rejection::RecordChanged));

    assert_eq!(log.store(epoch, 3), refused(Rejection::AssignmentNotCurrent), "it was not listed");
    assert_eq!(log.store(epoch, 2), Applied::Done);
    assert_eq!(log.spool(epoch, 2), refused(Rejection::AlreadyExists), "the node died before it deleted the file");
    assert_eq!(log.finish(1, 50, &[]), Applied::Done);
    assert_eq!((log.the_recording(1).size, log.lost()), (30, vec![]));
}

#[test]
fn a_replaced_node_may_list_only_what_it_recorded_before_the_handover() {
    let (mut log, epoch) = Log::with_spool();
    log.hand_over_at(20_000);
    log.hand_over_at(60_000);
    assert_eq!(log.spool(epoch, 2), Applied::Done);
    assert_eq!(log.spool(epoch, 3), refused(Rejection::AssignmentNotCurrent));
    assert_eq!(log.lose(epoch, 3), refused(Rejection::AssignmentNotCurrent), "another node has recorded that time");
}

#[test]
fn a_late_part_reopens_the_recording_and_repeats_its_erasures() {
    let (mut log, epoch) = Log::with_spool();
    log.hand_over_at(20_000);
    log.stop_recording(1);
    log.run(erase(1, 2));
    assert_eq!(log.finish(1, 50, &[2]), Applied::Done);
    log.compose(Composition::Ready(file(60)), Some(object(60, 5)));

    log.run(hold(1, true));
    assert_eq!(log.spool(epoch, 2), refused(RecordingRejection::Ended.into()));
    log.run(hold(1, false));
    assert_eq!([log.spool(epoch, 2), log.store(epoch, 2)], [Applied::Done, Applied::Done]);
    let Recording { status, composition, .. } = log.the_recording(1);
    assert_eq!((*status, composition), (RecordingStatus::Processing, &Composition::Waiting));
    log.assign_recorder(1);
    assert_eq!(log.finish(1, 51, &[]), refused(Rejection::RecordChanged), "the new part may have the erased person");
    assert_eq!(log.finish(1, 51, &[2]), Applied::Done);
}

#[test]
fn consecutive_losses_share_a_row_which_is_deleted_with_the_recording() {
    let (mut log, epoch) = Log::with_spool();
    log.spool(epoch, 2);
    for number in [2, 3, 5] {
        assert_eq!(log.lose(epoch, number), Applied::Done);
    }
    assert_eq!([log.lose(epoch, 3), log.lose(epoch, 1)], [(); 2].map(|()| refused(Rejection::AlreadyExists)));
    assert_eq!(log.lost(), [(12_000, 24_000), (30_000, 36_000)]);
    log.hand_over_at(40_000);
    log.stop_recording(1);
    assert_eq!(log.finish(1, 50, &[]), Applied::Done);
    log.run(delete(1));
    assert_eq!(log.state.unstored_parts.len() + log.state.recording_handovers.len(), 0);
    assert_eq!(log.spool(epoch, 4), refused(RecordingRejection::NotFound.into()));
}

#[test]
fn a_late_part_ends_an_attempt_to_finish_the_recording_and_repeats_earlier_erasures() {
    let (mut log, epoch) = Log::with_spool();
    log.run(answer(1, 1, true));
    log.hand_over_at(20_000);
    log.stop_recording(1);
    log.run(erase(1, 2));
    assert_eq!(log.finish(1, 50, &[2]), Applied::Done);
    log.run(erase(1, 1));
    log.assign_recorder(1);
    assert_eq!([log.spool(epoch, 2), log.store(epoch, 2)], [Applied::Done, Applied::Done]);
    assert_eq!(log.finish(1, 51, &[1, 2]), refused(Rejection::AssignmentNotCurrent), "it has not seen the part");
    log.assign_recorder(1);
    assert_eq!(log.finish(1, 51, &[1]), refused(Rejection::RecordChanged));
    assert_eq!(log.finish(1, 51, &[1, 2]), Applied::Done);
}
