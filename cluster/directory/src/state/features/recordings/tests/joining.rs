//! Joining the parts of finished recordings.

use super::*;
use crate::state::JoinedParts;

impl Log {
    /// A finished recording from cluster version 2 with parts of ten bytes, in a cluster that has been upgraded.
    fn to_join(parts: u128) -> Self {
        let mut log = Self::with_recording(2);
        log.run(answer(1, 2, true));
        for n in 2..parts {
            log.add_part(1, n, 10, NO_LIMIT);
        }
        log.stop_recording(1);
        assert_eq!(log.finish(1, 50, &[]), Applied::Done);
        log.run(Command::SetClusterVersion { version: 3 });
        log
    }

    /// The command of a node that has just copied the next parts into the file `n`.
    fn next_join(&self, n: u128) -> Command {
        let parts: Vec<(u32, &RecordedPart)> = self.state.parts_to_join(self.the_recording(1)).collect();
        let object = object(n, parts.iter().map(|(_, part)| part.size).sum());
        let joined = parts.first().zip(parts.last());
        let joined = joined.map(|(first, last)| JoinedParts { first: first.0, last: last.0, file: file(n), object });
        Command::Recording(RecordingCommand::JoinParts { meeting: meeting(1), recording: recording(1), joined })
    }

    fn join_into(&mut self, n: u128) {
        assert_eq!(self.run(self.next_join(n)), Applied::Done);
    }

    /// The file and the offset of each part.
    fn places(&self) -> Vec<(FileId, Option<u64>)> {
        self.state.parts(self.the_recording(1)).map(|(_, part)| (part.file, part.offset)).collect()
    }

    fn rewrite_part(&mut self, number: u32, n: u128, size: u64) {
        let (meeting, recording, part) = (meeting(1), recording(1), Some((part(n), object(n, size))));
        let replaced = self.report(RecordingCommand::ReplacePart { meeting, recording, epoch: 0, number, part });
        assert_eq!(replaced, Applied::Done);
    }

    fn has_file(&self, n: u128) -> bool {
        self.state.object(meeting(1), file(n)).is_some()
    }
}

#[test]
fn parts_become_ranges_of_one_object() {
    let mut log = Log::to_join(3);
    log.run(hold(1, true));
    assert_eq!(log.state.recordings_to_join().count(), 1, "a hold is no obstacle, since the content stays the same");
    let join = log.next_join(60);
    assert_eq!(log.run(join.clone()), Applied::Done);
    assert_eq!(log.places(), [0, 10, 20].map(|offset| (file(60), Some(offset))));
    assert_eq!(log.state.recorded_storage_use(meeting(1)), StorageUse { objects: 2, bytes: 31 }, "with the index");
    assert_eq!((log.the_recording(1).size, log.state.recordings_to_join().count()), (30, 0));

    assert_eq!(log.run(join), Applied::Done);
    assert_eq!(log.last_events(), [], "a retry does not delete the object");
    log.run(hold(1, false));
    log.run(delete(1));
    assert_eq!(log.state.objects().count(), 0);
}

#[test]
fn a_large_recording_is_joined_in_steps() {
    let mut log = Log::to_join(7);
    log.join_into(60);
    assert!(log.the_recording(1).needs_joining());
    log.join_into(61);
    assert_eq!(log.places()[4..], [(file(60), Some(40)), (file(61), Some(0)), (file(61), Some(10))]);
    assert!(!log.the_recording(1).needs_joining());
}

#[test]
fn lost_parts_are_left_out() {
    let lose = |log: &mut Log, n| {
        let (meeting, file, object, node) = (meeting(1), file(n), object(n, 0).id, NodeId::new(1));
        log.run(Command::Object(crate::state::ObjectCommand::RemoveCopy { meeting, file, object, node, is_lost: true }))
    };
    let mut log = Log::to_join(4);
    lose(&mut log, 2);
    log.join_into(60);
    lose(&mut log, 3);
    assert!(log.the_recording(1).needs_joining());
    log.join_into(61);
    assert_eq!(log.places(), [(file(60), Some(0)), (file(60), Some(10)), (file(2), None), (file(3), None)]);
    assert!(!log.the_recording(1).needs_joining(), "nothing waits for them");
}

#[test]
fn a_recording_is_joined_only_when_it_is_over_and_complete() {
    let mut log = Log::with_recording(1);
    assert!(!log.the_recording(1).needs_joining());
    log.stop_recording(1);
    assert!(!log.the_recording(1).needs_joining());
    log.finish_without(1, 50, &[], &[1]);
    assert!(!log.the_recording(1).needs_joining());

    let mut log = Log::with_recording(1);
    log.stop_recording(1);
    let (meeting, recording, problem) = (meeting(1), recording(1), "nobody agreed".to_owned());
    log.report(RecordingCommand::Fail { meeting, recording, epoch: 0, problem, kept_days: None });
    assert!(log.the_recording(1).needs_joining(), "parts without media take as much memory");
}

#[test]
fn an_erasure_ends_only_when_the_joined_object_is_gone() {
    let mut log = Log::to_join(2);
    log.join_into(60);
    log.run(erase(1, 2));
    log.assign_recorder(1);
    log.rewrite_part(0, 10, 4);
    assert!(log.has_file(60), "the other part is still in it");
    assert_eq!(log.finish(1, 51, &[2]), refused(Rejection::RecordChanged));
    log.rewrite_part(1, 11, 10);
    assert!(!log.has_file(60));
    assert_eq!(log.finish(1, 51, &[2]), Applied::Done);
    log.join_into(61);
    assert_eq!(log.places(), [(file(61), Some(0)), (file(61), Some(4))]);
}

#[test]
fn a_copy_from_before_an_erasure_is_deleted_immediately() {
    let mut log = Log::to_join(2);
    let (during, after) = (log.next_join(60), log.next_join(61));
    let deleted = |n| [EventKind::NewObjectDeleted { meeting: meeting(1), file: file(n), object: object(n, 0).id }];
    log.run(erase(1, 2));
    log.run(during);
    assert_eq!(log.last_events(), deleted(60));
    log.assign_recorder(1);
    log.rewrite_part(0, 10, 4);
    log.finish(1, 51, &[2]);
    log.run(after);
    assert_eq!(log.last_events(), deleted(61));
    assert_eq!(log.places(), [(file(10), None), (file(1), None)]);
}
