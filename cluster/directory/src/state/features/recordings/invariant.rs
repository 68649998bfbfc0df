//! Invariants of recordings.

use std::collections::BTreeSet;

use crate::model::{Breakouts, Completeness, Composition, FileId, MeetingId, RecordingId, RecordingStatus};
use crate::state::State;
use crate::state::index::is_live;
use crate::state::invariant::ensure;

impl State {
    pub(crate) fn check_recordings(&self) -> Result<(), String> {
        let mut running = BTreeSet::new();
        for recording in self.recordings.values().filter(|one| self.archive(one.meeting).is_none()) {
            let (id, meeting) = (recording.id, recording.meeting);
            let live = self.meetings.get(&meeting).map(|meeting| is_live(meeting));
            let is_running = recording.status.is_running();
            ensure(live == Some(true) || live == Some(false) && !is_running, || {
                format!("{id} goes on only while its meeting is live")
            })?;
            let is_open = recording.room.is_none() || self.breakouts(meeting).is_some_and(Breakouts::are_open);
            ensure(!is_running || is_open && running.insert((meeting, recording.room)), || {
                format!("{id} is the only recording that goes on in its room")
            })?;
            let is_paused = recording.pauses.last().is_some_and(|pause| pause.to.is_none());
            ensure(is_paused == (recording.status == RecordingStatus::Paused), || {
                format!("{id} is paused if and only if its last pause lasts")
            })?;
            let size: u64 = self.parts(recording).map(|(_, part)| part.size).sum();
            ensure(size == recording.size, || format!("the parts of {id} are counted"))?;
            ensure(!recording.is_purge_due() || recording.status != RecordingStatus::Failed, || {
                format!("{id} has not failed with the media of deleted cuts")
            })?;
            let is_complete = recording.completeness == Completeness::Complete;
            ensure(!is_complete || self.missing_parts(recording).next().is_none(), || {
                format!("{id} is not complete while parts are missing")
            })?;
        }
        let is_known = |key: &(MeetingId, RecordingId)| self.recordings.contains_key(key);
        let has_orphan = self.recorded_parts.keys().any(|(recording, _)| !is_known(recording))
            || self.recording_erasures.keys().any(|(recording, _)| !is_known(recording))
            || self.deleted_lines.keys().any(|(recording, _)| !is_known(recording))
            || self.proofs_of_consent.keys().any(|(recording, _)| !is_known(recording));
        ensure(!has_orphan, || {
            "parts, erasures, deleted lines and proofs of consent belong to existing recordings".to_owned()
        })?;
        self.check_spooled_parts()?;
        let is_part = self.missing_parts.keys().all(|key| self.recorded_parts.contains_key(key));
        ensure(is_part, || "missing parts are on record".to_owned())?;
        let has_stranger = self.consents.keys().any(|key| !self.participants.contains_key(key));
        ensure(!has_stranger, || "only participants consent to being recorded".to_owned())
    }

    /// The files of all recordings.
    pub(crate) fn recorded_files(&self) -> impl Iterator<Item = (MeetingId, FileId)> {
        let parts = self.recorded_parts.iter().map(|(((meeting, _), _), part)| (*meeting, part.file));
        let others = self.recordings.values().flat_map(|one| {
            let composed = if let Composition::Ready(file) = &one.composition { Some(*file) } else { None };
            let former = one.former.into_iter().flat_map(|former| [former.file, former.index]);
            one.index.into_iter().chain(composed).chain(former).map(|file| (one.meeting, file))
        });
        parts.chain(others)
    }
}
