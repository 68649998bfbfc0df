//! Titles, cuts, and requests for composites.

use super::*;
use crate::model::versions::FORMAT;
use crate::state::{CUTS_MAX, Job, Queue};

fn cuts(times: &[(u64, u64)]) -> Vec<Cut> {
    times.iter().map(|&(start_ms, end_ms)| Cut { start_ms, end_ms }).collect()
}

fn cut(times: &[(u64, u64)]) -> Command {
    update(1, 1, RecordingPatch { cuts: Some(cuts(times)), ..RecordingPatch::default() })
}

fn purge(times: &[(u64, u64)]) -> Command {
    Command::Recording(RecordingCommand::Purge { meeting: meeting(1), recording: recording(1), cuts: cuts(times) })
}

fn request(n: u128) -> Command {
    Command::Recording(RecordingCommand::RequestComposites { recordings: vec![(meeting(1), recording(n))] })
}

fn rejected(rejection: RecordingRejection) -> Applied {
    Applied::Rejected(rejection.into())
}

impl Log {
    /// A playable recording of eleven seconds.
    fn to_edit() -> Self {
        let mut log = Self::with_finished_recording(1);
        log.run(Command::SetClusterVersion { version: FORMAT });
        log
    }

    /// Records and finishes another recording, whose composite may be on demand.
    fn record_another(&mut self, n: u128, is_on_demand: bool) {
        self.run(start(1, n, None));
        self.assign_recorder(n);
        self.add_part(n, 10 * n, 10, NO_LIMIT);
        self.stop_recording(n);
        let Command::Recording(mut finish) = any_command(1, n, 0, 13, true) else { panic!("another command") };
        if let RecordingCommand::Finish { on_demand, missing, .. } = &mut finish {
            (*on_demand, *missing) = (is_on_demand, Vec::new());
        }
        assert_eq!(self.report(finish), Applied::Done);
    }

    fn next_to_compose(&self) -> Option<RecordingId> {
        let job = self.state.next_composite(NodeId::new(1), self.state.now(), |_| true)?;
        self.state.recording_of(job).map(|one| one.id)
    }
}

#[test]
fn cuts_are_merged_limited_and_undone_without_a_trace() {
    let mut log = Log::to_edit();
    assert_eq!(log.run(cut(&[(5_000, 7_000), (0, 1_000), (6_000, 8_000)])), Applied::Done);
    assert_eq!(log.the_recording(1).undoable_cuts(), cuts(&[(0, 1_000), (5_000, 8_000)]));
    assert_eq!(log.run(cut(&[(0, 10_500)])), rejected(RecordingRejection::NothingLeft));
    let many: Vec<(u64, u64)> = (0..=CUTS_MAX as u64).map(|at| (2 * at, 2 * at + 1)).collect();
    assert_eq!(log.run(cut(&many)), rejected(RecordingRejection::TooManyCuts));
    assert_eq!((log.run(cut(&[])), &log.the_recording(1).edits), (Applied::Done, &None));

    let mut running = Log::with_recording(1);
    running.run(Command::SetClusterVersion { version: FORMAT });
    assert_eq!(running.run(cut(&[(0, 1_000)])), rejected(RecordingRejection::NotPlayable));
}

#[test]
fn a_change_of_cuts_deletes_the_composite_and_rejects_one_that_is_being_made() {
    let mut log = Log::to_edit();
    log.compose(Composition::Ready(file(60)), Some(object(60, 5)));
    log.run(cut(&[(0, 1_000)]));
    assert_eq!(
        (&log.the_recording(1).composition, log.state.object(meeting(1), file(60))),
        (&Composition::Waiting, None)
    );

    log.compose(Composition::Composing { percent: 90 }, None);
    let epoch = log.the_recording(1).recorder.expect("assigned").epoch;
    log.run(cut(&[(0, 1_000)]));
    assert_eq!(log.the_recording(1).composition, Composition::Composing { percent: 90 }, "the cuts are the same");
    log.run(cut(&[(0, 2_000)]));
    let (composition, object, quota) = (Composition::Ready(file(61)), Some(object(61, 5)), NO_LIMIT);
    let (meeting, recording) = (meeting(1), recording(1));
    let late = RecordingCommand::SetComposition { meeting, recording, epoch, composition, object, quota };
    assert_eq!(log.run(Command::Recording(late)), Applied::Rejected(Rejection::AssignmentNotCurrent));
}

#[test]
fn only_what_is_cut_is_deleted_and_it_stays_deleted() {
    let mut log = Log::to_edit();
    log.run(cut(&[(0, 1_000), (5_000, 8_000)]));
    assert_eq!(log.run(purge(&[(4_000, 8_000)])), rejected(RecordingRejection::NotCut));
    assert_eq!(log.run(purge(&[(5_000, 8_000)])), Applied::Done);
    assert_eq!(log.the_recording(1).status, RecordingStatus::Processing);
    log.assign_recorder(1);
    log.run(purge(&[(0, 1_000)]));
    assert_eq!(log.the_recording(1).recorder, None, "the node does not know of the second cut");
    log.assign_recorder(1);
    log.finish(1, 51, &[]);
    log.run(purge(&[(0, 1_000)]));
    log.run(cut(&[(4_000, 9_000)]));
    let edited = log.the_recording(1);
    assert_eq!((edited.status, edited.is_purge_due()), (RecordingStatus::Ready, false));
    assert_eq!(edited.deleted_cuts(), cuts(&[(0, 1_000), (5_000, 8_000)]));
    assert_eq!(edited.undoable_cuts(), cuts(&[(4_000, 5_000), (8_000, 9_000)]));
}

#[test]
fn a_hold_freezes_the_cuts_and_postpones_a_purge() {
    let mut log = Log::to_edit();
    log.run(cut(&[(0, 1_000), (5_000, 8_000)]));
    log.run(purge(&[(0, 1_000)]));
    log.run(hold(1, true));
    for change in [cut(&[]), cut(&[(4_000, 8_000)]), purge(&[(5_000, 8_000)])] {
        assert_eq!(log.run(change), rejected(RecordingRejection::Held));
    }
    log.assign_recorder(1);
    log.finish(1, 51, &[]);
    assert_eq!(log.the_recording(1).status, RecordingStatus::Ready);
    log.run(hold(1, false));
    assert_eq!((log.the_recording(1).status, log.the_recording(1).is_purge_due()), (RecordingStatus::Processing, true));
}

#[test]
fn parts_that_were_offline_are_purged_when_they_return() {
    let mut log = Log::to_edit();
    log.run(cut(&[(5_000, 8_000)]));
    log.run(purge(&[(5_000, 8_000)]));
    log.assign_recorder(1);
    log.finish_without(1, 51, &[], &[1]);
    log.report(RecordingCommand::Complete { meeting: meeting(1), recording: recording(1) });
    assert_eq!((log.the_recording(1).status, log.the_recording(1).is_purge_due()), (RecordingStatus::Processing, true));
}

#[test]
fn requested_composites_go_first_and_those_on_demand_wait_for_a_request() {
    let mut log = Log::to_edit();
    log.record_another(2, false);
    log.record_another(3, true);
    let job = Job::of_recording(Queue::Composites, log.the_recording(3));
    assert_eq!((log.next_to_compose(), log.state.job(job)), (Some(recording(1)), None));
    log.run(request(3));
    assert_eq!(log.next_to_compose(), Some(recording(3)));
    log.run(request(2));
    assert_eq!(log.next_to_compose(), Some(recording(2)));

    log.run(update(1, 2, RecordingPatch { composes: Some(false), ..RecordingPatch::default() }));
    log.run(request(2));
    assert_eq!((&log.the_recording(2).composition, log.next_to_compose()), (&Composition::None, Some(recording(3))));
}
