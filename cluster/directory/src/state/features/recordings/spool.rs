//! Parts that are not in the storage. A node keeps a part that it can't store in its spool, a folder on its disk, and
//! lists it here. The recording is not finished while a listed part waits, and that part is accepted even if the
//! recording has been reassigned. A part that will never be stored stays listed as lost.
//!
//! Without a quorum, a node can't list its parts. If it is replaced meanwhile, it may still add what it recorded before
//! the handover, also to a recording that has been finished.

use std::ops::Range;

use super::edits::set_needs_purge;
use crate::model::{MeetingId, NodeId, Recording, RecordingId, RecordingStatus, StorageQuota};
use crate::state::invariant::ensure;
use crate::state::{Applied, RecordingRejection, Rejection, State};

/// How long after its handover a node's last part may end. The node notices the end of a recording a little late, and
/// measures time by its own clock.
const HANDOVER_SLACK_MS: u64 = 1_000;

type Key = ((MeetingId, RecordingId), (u64, u64));

const fn key(recording: &Recording, time: &Range<u64>) -> Key {
    ((recording.meeting, recording.id), (time.start, time.end))
}

impl State {
    /// Whether spooled parts are listed in the directory. Before that, they are lost if their recording is reassigned.
    #[must_use]
    pub fn lists_spooled_parts(&self) -> bool {
        self.cluster_version() >= 6
    }

    /// The times of a recording's parts that wait in a spool, with their nodes.
    pub fn spooled_parts(&self, recording: &Recording) -> impl Iterator<Item = (Range<u64>, NodeId)> {
        self.unstored_times(recording).filter_map(|(time, node)| Some((time, node?)))
    }

    /// The parts of all recordings that wait in a spool.
    pub fn all_spooled_parts(&self) -> impl Iterator<Item = (&Recording, Range<u64>, NodeId)> {
        self.unstored_parts.iter().filter_map(|(((meeting, id), (start_ms, end_ms)), node)| {
            let node = (*node)?;
            Some((self.recording(*meeting, *id)?, *start_ms..*end_ms, node))
        })
    }

    #[must_use]
    pub fn is_spooled(&self, recording: &Recording, time: &Range<u64>) -> bool {
        self.unstored_parts.get(&key(recording, time)).is_some_and(Option::is_some)
    }

    /// The times that were recorded but never stored, in order.
    pub fn lost_times(&self, recording: &Recording) -> impl Iterator<Item = Range<u64>> {
        self.unstored_times(recording).filter_map(|(time, node)| node.is_none().then_some(time))
    }

    /// Checks the quotas for a part, so that a node need not upload one that would be rejected.
    ///
    /// # Errors
    /// The quota that the part would exceed.
    pub fn check_part_fits(&self, meeting: MeetingId, size: u64, quota: StorageQuota) -> Result<(), Rejection> {
        self.check_recorded_storage(meeting, size, quota)
    }

    fn unstored_times(&self, recording: &Recording) -> impl Iterator<Item = (Range<u64>, Option<NodeId>)> {
        let rows = self.unstored_parts.prefixed(&(recording.meeting, recording.id), None);
        rows.map(|((_, (start_ms, end_ms)), node)| (*start_ms..*end_ms, *node))
    }

    /// Notes until when the present node has recorded, before the recording gets another assignment.
    pub(super) fn note_handover(&mut self, recording: &Recording) {
        let may_have_parts = recording.index.is_none() && self.lists_spooled_parts();
        if let Some(recorder) = recording.recorder.filter(|_| may_have_parts) {
            let until_ms = recording.ended_at.unwrap_or(self.now).millis_since(recording.started_at);
            self.recording_handovers.insert(((recording.meeting, recording.id), recorder.epoch), until_ms);
        }
    }

    /// Checks that a part is not on record yet, and was recorded while the assignment with this `epoch` was current.
    fn check_new_part(&self, recording: &Recording, epoch: u64, time: &Range<u64>) -> Result<(), Rejection> {
        let is_stored = self.parts(recording).any(|(_, part)| (part.start_ms..part.end_ms) == *time);
        if is_stored || self.lost_times(recording).any(|lost| lost.start <= time.start && time.end <= lost.end) {
            return Err(Rejection::AlreadyExists);
        }
        let handover = self.recording_handovers.get(&((recording.meeting, recording.id), epoch));
        let was_current = recording.recorder.is_some_and(|recorder| recorder.epoch == epoch)
            || handover.is_some_and(|until_ms| time.end <= until_ms + HANDOVER_SLACK_MS);
        if was_current { Ok(()) } else { Err(Rejection::AssignmentNotCurrent) }
    }

    pub(super) fn spool_part(
        &mut self,
        mut recording: Recording,
        epoch: u64,
        time: &Range<u64>,
        node: NodeId,
    ) -> Result<Applied, Rejection> {
        if self.is_spooled(&recording, time) {
            return Ok(Applied::Done);
        }
        self.check_new_part(&recording, epoch, time)?;
        // Another node may have begun to finish the recording, unless it waits for a listed part.
        let is_late = !recording.status.is_running()
            && (recording.status != RecordingStatus::Processing
                || recording.recorder.is_none_or(|recorder| recorder.epoch != epoch))
            && self.spooled_parts(&recording).next().is_none();
        if is_late {
            self.reopen_recording(&mut recording)?;
        }
        self.unstored_parts.insert(key(&recording, time), Some(node));
        // The next node begins after this time.
        recording.duration_ms = recording.duration_ms.max(time.end);
        if is_late {
            self.put_recording(recording);
        } else {
            self.store_recording(recording);
        }
        Ok(Applied::Done)
    }

    /// Has a recording processed anew, for a part that comes late. An attempt that is under way is rejected.
    fn reopen_recording(&mut self, recording: &mut Recording) -> Result<(), Rejection> {
        // A hold forbids changes. And only the proofs of consent say who has to be erased from the new part.
        let was_finished = recording.status != RecordingStatus::Processing || recording.index.is_some();
        if was_finished && (recording.is_held || !recording.has_proofs) {
            return Err(RecordingRejection::Ended.into());
        }
        self.note_handover(recording);
        let proofs = self.proofs_of_consent.prefixed(&(recording.meeting, recording.id), None);
        for erased in proofs.filter(|(_, proof)| proof.is_erased).map(|(key, _)| *key).collect::<Vec<_>>() {
            self.recording_erasures.insert(erased, ());
        }
        set_needs_purge(recording, true);
        self.discard_composition(recording);
        (recording.status, recording.recorder, recording.problem) = (RecordingStatus::Processing, None, None);
        Ok(())
    }

    /// Takes a part that has been stored off the list.
    pub(super) fn unspool_part(&mut self, recording: &Recording, time: &Range<u64>) {
        self.unstored_parts.remove(&key(recording, time));
    }

    pub(super) fn lose_part(
        &mut self,
        recording: Recording,
        epoch: u64,
        time: &Range<u64>,
    ) -> Result<Applied, Rejection> {
        if self.is_spooled(&recording, time) {
            self.unspool_part(&recording, time);
        } else {
            self.check_new_part(&recording, epoch, time)?;
        }
        // Consecutive losses share a row, so that a long one takes no more memory than a short one.
        let before = self.lost_times(&recording).find(|lost| lost.end == time.start);
        if let Some(before) = &before {
            self.unstored_parts.remove(&key(&recording, before));
        }
        let lost = before.map_or(time.start, |before| before.start)..time.end;
        self.unstored_parts.insert(key(&recording, &lost), None);
        self.store_recording(Recording { duration_ms: recording.duration_ms.max(time.end), ..recording });
        Ok(Applied::Done)
    }

    /// Nodes then delete the recording's files from their spools.
    pub(super) fn remove_unstored_parts(&mut self, recording: &Recording) {
        for time in self.unstored_times(recording).map(|(time, _)| time).collect::<Vec<_>>() {
            self.unspool_part(recording, &time);
        }
        let handovers = self.recording_handovers.prefixed(&(recording.meeting, recording.id), None);
        for handover in handovers.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.recording_handovers.remove(&handover);
        }
    }

    pub(super) fn check_spooled_parts(&self) -> Result<(), String> {
        let is_unfinished = |one: &Recording| one.status.is_running() || one.status == RecordingStatus::Processing;
        let are_awaited = self.all_spooled_parts().all(|(recording, ..)| is_unfinished(recording));
        ensure(are_awaited, || "a recording is not finished while its parts wait".to_owned())
    }
}
