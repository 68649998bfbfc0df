//! Missing parts: parts that could not be read during processing, because all nodes with a copy were offline. Their
//! records remain, and the recording plays without them. Once they are readable again, a node reprocesses the
//! recording.

use std::collections::BTreeSet;

use super::edits::purge_if_due;
use crate::model::{
    Completeness, Composition, FileId, FormerComposition, ObjectPlace, RecordedPart, Recording, RecordingStatus,
};
use crate::state::objects::ContentOf;
use crate::state::{Applied, Rejection, State};

/// How reprocessing a recording changed its set of missing parts.
#[derive(Debug, Clone, Copy)]
pub(super) struct MissingChange {
    /// Whether the set changed at all.
    is_any: bool,
    /// Whether a part that was playable before is now missing.
    is_loss: bool,
}

impl State {
    /// The parts that can't be played, with their numbers.
    pub fn missing_parts(&self, recording: &Recording) -> impl Iterator<Item = (u32, &RecordedPart)> {
        let missing = self.missing_parts.prefixed(&(recording.meeting, recording.id), None);
        missing.filter_map(|((_, number), ())| Some((*number, self.part(recording, *number)?)))
    }

    /// Whether a part is permanently lost, because all nodes with a copy have been removed from the cluster.
    #[must_use]
    pub fn is_lost(&self, recording: &Recording, part: &RecordedPart) -> bool {
        match self.object(recording.meeting, part.file).map(|object| &object.place) {
            Some(ObjectPlace::Nodes(nodes)) => !nodes.iter().any(|node| self.is_member(*node)),
            Some(ObjectPlace::Bucket) => false,
            None => true,
        }
    }

    /// The recordings to reprocess once their missing parts are readable, oldest first.
    pub fn incomplete_recordings(&self) -> impl Iterator<Item = &Recording> {
        let incomplete = self.index.incomplete_recordings.iter();
        let incomplete = incomplete.filter_map(|(id, meeting)| self.recording(*meeting, *id));
        // The missing parts of an archived meeting are lost for good, since it would not have been archived otherwise.
        incomplete.filter(|one| self.archive(one.meeting).is_none() && self.can_be_completed(one))
    }

    /// Whether a recording with missing parts can be reprocessed. Not if it is held and has pending erasures: the
    /// missing parts may contain erased participants, and can't be rewritten until the hold is released.
    fn can_be_completed(&self, recording: &Recording) -> bool {
        let is_incomplete =
            recording.status == RecordingStatus::Ready && recording.completeness == Completeness::Incomplete;
        is_incomplete && !(recording.is_held && self.erasures(recording).next().is_some())
    }

    pub(super) fn complete_recording(&mut self, recording: Recording) -> Result<Applied, Rejection> {
        if !self.can_be_completed(&recording) {
            return Err(Rejection::RecordChanged);
        }
        // Clear the assignment, to stop any node that is creating a composite without the missing parts.
        let mut recording = Recording { completeness: Completeness::Completing, recorder: None, ..recording };
        if recording.is_purge_due() {
            // A purge can change parts that are playable, which would not fit their index any more.
            purge_if_due(&mut recording);
            self.put_recording(recording);
        } else {
            self.store_recording(recording);
        }
        Ok(Applied::Done)
    }

    /// Records which parts are not in the new index of a recording.
    pub(super) fn replace_missing_parts(&mut self, recording: &mut Recording, missing: &[u32]) -> MissingChange {
        let key = |number: &u32| ((recording.meeting, recording.id), *number);
        let before: BTreeSet<u32> = self.missing_parts(recording).map(|(number, _)| number).collect();
        let now = missing.iter().copied().filter(|number| self.part(recording, *number).is_some());
        let now: BTreeSet<u32> = now.collect();
        for number in before.difference(&now) {
            self.missing_parts.remove(&key(number));
        }
        for number in now.difference(&before) {
            self.missing_parts.insert(key(number), ());
        }
        recording.completeness = if now.is_empty() { Completeness::Complete } else { Completeness::Incomplete };
        MissingChange { is_any: before != now, is_loss: !now.is_subset(&before) }
    }

    /// Schedules a new composite if the set of parts has changed. `before` is the index from which the current
    /// composite was made. `may_show_erased` is true if the missing parts may contain a participant with a pending
    /// erasure.
    pub(super) fn renew_composition(
        &mut self,
        recording: &mut Recording,
        before: Option<FileId>,
        change: MissingChange,
        may_show_erased: bool,
    ) {
        if may_show_erased {
            self.remove_former_composition(recording);
        }
        if !change.is_any || matches!(recording.composition, Composition::None | Composition::OnDemand) {
            return;
        }
        if may_show_erased && change.is_loss {
            self.remove_composition(recording);
        }
        let present = std::mem::replace(&mut recording.composition, Composition::Waiting);
        if let (Composition::Ready(file), Some(index)) = (present, before) {
            recording.former = Some(FormerComposition { file, index });
        }
    }

    /// Deletes the previous composite, and the index from which it was made.
    pub(super) fn remove_former_composition(&mut self, recording: &mut Recording) {
        if let Some(FormerComposition { file, index }) = recording.former.take() {
            self.remove_object(recording.meeting, file, ContentOf::Recording);
            self.remove_object(recording.meeting, index, ContentOf::Recording);
        }
    }
}
