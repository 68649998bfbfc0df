//! The stored media of a recording: its parts, their index, and the composite.

use std::sync::Arc;

use super::edits::set_needs_purge;
use super::{days_after, shortened};
use crate::model::{
    Completeness, Composition, FileId, ParticipantId, RecordedPart, Recording, RecordingStatus, StorageQuota,
    StoredObject,
};
use crate::state::objects::ContentOf;
use crate::state::{Applied, RecordingRejection, Rejection, State};

/// The result of processing a recording; see [`RecordingCommand::Finish`](super::RecordingCommand::Finish).
pub(super) struct Processed<'c> {
    pub(super) index: FileId,
    pub(super) object: &'c Arc<StoredObject>,
    pub(super) erased: &'c [ParticipantId],
    pub(super) missing: &'c [u32],
    /// The status of the composite, if the recording is finished for the first time.
    pub(super) composition: Composition,
    pub(super) kept_days: Option<u32>,
}

impl State {
    /// The parts of a recording with their numbers, in the order in which they were stored.
    pub fn parts(&self, recording: &Recording) -> impl DoubleEndedIterator<Item = (u32, &RecordedPart)> {
        let parts = self.recorded_parts.prefixed(&(recording.meeting, recording.id), None);
        parts.map(|((_, number), part)| (*number, part))
    }

    /// The part of a recording with this number.
    #[must_use]
    pub fn part(&self, recording: &Recording, number: u32) -> Option<&RecordedPart> {
        self.recorded_parts.get(&((recording.meeting, recording.id), number))
    }

    pub(super) fn add_recorded_part(
        &mut self,
        recording: Recording,
        part: RecordedPart,
        object: &Arc<StoredObject>,
        quota: StorageQuota,
    ) -> Result<Applied, Rejection> {
        match recording.status {
            RecordingStatus::Active | RecordingStatus::Paused | RecordingStatus::Processing => {}
            RecordingStatus::Ready | RecordingStatus::Failed => return Err(RecordingRejection::Ended.into()),
        }
        self.check_recorded_storage(recording.meeting, object.size, quota)?;
        self.put_recorded_object(&recording, part.file, object)?;
        self.unspool_part(&recording, &(part.start_ms..part.end_ms));
        let number = self.parts(&recording).next_back().map_or(0, |(last, _)| last + 1);
        let part = RecordedPart { size: object.size, end_ms: part.end_ms.max(part.start_ms), ..part };
        self.recorded_parts.insert(((recording.meeting, recording.id), number), part);
        let (duration_ms, size) = (recording.duration_ms.max(part.end_ms), recording.size + part.size);
        // Emit no event: clients don't need to hear every few seconds that the recording has grown.
        self.store_recording(Recording { duration_ms, size, is_joined: false, ..recording });
        Ok(Applied::Done)
    }

    pub(super) fn replace_recorded_part(
        &mut self,
        mut recording: Recording,
        number: u32,
        new: Option<&(RecordedPart, Arc<StoredObject>)>,
    ) -> Result<Applied, Rejection> {
        if recording.is_held {
            return Err(RecordingRejection::Held.into());
        }
        let key = ((recording.meeting, recording.id), number);
        let old = self.recorded_parts.get(&key).copied();
        if old.map(|old| old.file) == new.map(|(part, _)| part.file) {
            // Do nothing: this is a retry of a command that has already succeeded.
            return Ok(Applied::Done);
        }
        let old = old.ok_or(Rejection::RecordChanged)?;
        let was_missing = self.missing_parts.contains_key(&key);
        if let Some((part, object)) = new {
            self.put_recorded_object(&recording, part.file, object)?;
            self.recorded_parts.insert(key, RecordedPart { size: object.size, offset: None, ..*part });
            recording.is_joined = false;
        } else {
            self.recorded_parts.remove(&key);
            self.missing_parts.remove(&key);
        }
        // A joined object is deleted when its last part is replaced.
        if old.offset.is_none() || self.parts(&recording).all(|(_, part)| part.file != old.file) {
            self.remove_object(recording.meeting, old.file, ContentOf::Recording);
        }
        recording.size = recording.size - old.size + new.map_or(0, |(_, object)| object.size);
        // Delete the composites, which still contain the erased media.
        self.remove_former_composition(&mut recording);
        if !was_missing {
            self.discard_composition(&mut recording);
        }
        self.store_recording(recording);
        Ok(Applied::Done)
    }

    pub(super) fn finish_recording(
        &mut self,
        mut recording: Recording,
        Processed { index, object, erased, missing, composition, kept_days }: Processed<'_>,
    ) -> Result<Applied, Rejection> {
        let is_left =
            self.erasures(&recording).any(|who| !erased.contains(&who)) || self.keeps_erased_media(&recording, missing);
        if is_left && !recording.is_held {
            return Err(Rejection::RecordChanged);
        }
        self.put_recorded_object(&recording, index, object)?;
        let change = self.replace_missing_parts(&mut recording, missing);
        let is_complete = recording.completeness == Completeness::Complete;
        if is_complete {
            self.remove_erasures(&recording, |who| erased.contains(&who));
            if recording.is_purge_due() {
                set_needs_purge(&mut recording, false);
            }
        }
        let before = recording.index.replace(index);
        self.renew_composition(&mut recording, before, change, !is_complete && !erased.is_empty());
        match before {
            Some(before) if recording.former.is_some_and(|former| former.index == before) => {}
            Some(before) => self.remove_object(recording.meeting, before, ContentOf::Recording),
            None => {
                self.limit_retention(&mut recording, kept_days);
                if recording.composition == Composition::None {
                    recording.composition = composition;
                }
            }
        }
        // Clear the assignment, so that a lightly loaded node can create the composite.
        self.put_recording(Recording { status: RecordingStatus::Ready, recorder: None, ..recording });
        Ok(Applied::Done)
    }

    pub(super) fn fail_recording(&mut self, mut recording: Recording, problem: &str, kept_days: Option<u32>) {
        if self.erasures(&recording).next().is_some() && !recording.is_held || recording.is_purge_due() {
            // Delete the remaining media, which may contain participants who must be erased, or deleted cuts.
            set_needs_purge(&mut recording, false);
            self.remove_recorded_media(&recording);
            self.remove_erasures(&recording, |_| true);
            (recording.index, recording.size, recording.composition) = (None, 0, Composition::None);
            recording.former = None;
        }
        // Stop tracking missing parts, since a failed recording is never reprocessed.
        self.replace_missing_parts(&mut recording, &[]);
        if recording.index.is_none() {
            self.limit_retention(&mut recording, kept_days);
        }
        let problem = Some(shortened(problem));
        self.put_recording(Recording { status: RecordingStatus::Failed, recorder: None, problem, ..recording });
    }

    /// Sets a recording's deletion time, unless a host has already set one.
    fn limit_retention(&self, recording: &mut Recording, kept_days: Option<u32>) {
        let of_meeting = self.meeting(recording.meeting).and_then(|record| record.recording.retention_days);
        let end = recording.ended_at.unwrap_or(self.now);
        recording.delete_at = recording.delete_at.or_else(|| Some(days_after(end, of_meeting.or(kept_days)?)));
    }

    pub(super) fn set_composition(
        &mut self,
        mut recording: Recording,
        composition: &Composition,
        object: Option<&Arc<StoredObject>>,
        quota: StorageQuota,
    ) -> Result<Applied, Rejection> {
        if !recording.needs_composition() {
            return Err(Rejection::RecordChanged);
        }
        match composition {
            Composition::Ready(file) => {
                let object = object.ok_or(Rejection::ObjectNotFound)?;
                let former = recording.former.and_then(|former| self.object(recording.meeting, former.file));
                let growth = object.size.saturating_sub(former.map_or(0, |former| former.size));
                self.check_recorded_storage(recording.meeting, growth, quota)?;
                self.put_recorded_object(&recording, *file, object)?;
                self.remove_former_composition(&mut recording);
                (recording.composition, recording.recorder) = (Composition::Ready(*file), None);
            }
            Composition::Failed(cause) => {
                (recording.composition, recording.recorder) = (Composition::Failed(shortened(cause)), None);
            }
            other @ (Composition::None
            | Composition::OnDemand
            | Composition::Waiting
            | Composition::Composing { .. }) => {
                recording.composition = other.clone();
            }
        }
        self.put_recording(recording);
        Ok(Applied::Done)
    }

    /// Deletes the current and the previous composite, with their files.
    pub(super) fn remove_composition(&mut self, recording: &mut Recording) {
        self.remove_former_composition(recording);
        if let Composition::Ready(file) = std::mem::take(&mut recording.composition) {
            self.remove_object(recording.meeting, file, ContentOf::Recording);
        }
    }

    /// Deletes the composites because they show what they must not, and schedules another if the recording has one.
    pub(super) fn discard_composition(&mut self, recording: &mut Recording) {
        let renewed = recording.composition.renewed();
        self.remove_composition(recording);
        recording.composition = renewed;
    }

    /// Records the stored object for a new file of a recording.
    fn put_recorded_object(
        &mut self,
        recording: &Recording,
        file: FileId,
        object: &Arc<StoredObject>,
    ) -> Result<(), Rejection> {
        if self.object(recording.meeting, file).is_some() {
            return Err(Rejection::AlreadyExists);
        }
        self.put_object(recording.meeting, file, Arc::clone(object), ContentOf::Recording);
        Ok(())
    }

    /// Deletes all stored media of a recording, but leaves the references to it in the recording's record.
    pub(super) fn remove_recorded_media(&mut self, recording: &Recording) {
        let parts: Vec<(u32, FileId)> = self.parts(recording).map(|(number, part)| (number, part.file)).collect();
        for (number, _) in &parts {
            self.recorded_parts.remove(&((recording.meeting, recording.id), *number));
            self.missing_parts.remove(&((recording.meeting, recording.id), *number));
        }
        let composed = if let Composition::Ready(file) = &recording.composition { Some(*file) } else { None };
        let former = recording.former.into_iter().flat_map(|former| [former.file, former.index]);
        for file in parts.into_iter().map(|(_, file)| file).chain(recording.index).chain(composed).chain(former) {
            self.remove_object(recording.meeting, file, ContentOf::Recording);
        }
    }
}
