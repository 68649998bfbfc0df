//! Titles and cuts. A cut only hides its stretch, until a host deletes it for good. A node then rewrites the parts
//! without it, as for an [erasure](super::erasure).
//!
//! Both are in the record of their recording, so they count towards its meeting's quota, are in its backups, stay in
//! memory while the meeting is archived, and are deleted with it.

use std::sync::Arc;

use crate::model::{Cut, MeetingId, Recording, RecordingEdits, RecordingStatus, WhiteboardId};
use crate::state::content::Recorded;
use crate::state::{Applied, RecordingRejection, Rejection, State};

/// The maximum number of cuts in a recording, including deleted ones.
pub const CUTS_MAX: usize = 100;

/// The maximum size of a title in bytes: 200 characters in any script.
const TITLE_MAX: usize = 800;

/// How much of a recording its cuts must leave, in milliseconds.
const UNCUT_MS_MIN: u64 = 1_000;

fn edit(recording: &mut Recording, change: impl FnOnce(&mut RecordingEdits)) {
    let mut edits = recording.edits.take().map(Arc::unwrap_or_clone).unwrap_or_default();
    change(&mut edits);
    recording.edits = (edits != RecordingEdits::default()).then(|| Arc::new(edits));
}

pub(super) fn set_title(recording: &mut Recording, title: &str) -> Result<(), Rejection> {
    if title.len() > TITLE_MAX {
        return Err(Rejection::TooLarge);
    }
    edit(recording, |edits| title.clone_into(&mut edits.title));
    Ok(())
}

/// Notes whether the parts may have media of deleted cuts.
pub(super) fn set_needs_purge(recording: &mut Recording, needs_purge: bool) {
    edit(recording, |edits| edits.needs_purge = needs_purge && !edits.deleted.is_empty());
}

/// Has a recording processed anew if its purge is due. A node that is at work on it loses its assignment, because it
/// may have begun without knowing of the purge.
pub(super) fn purge_if_due(recording: &mut Recording) {
    if recording.is_purge_due() {
        (recording.status, recording.recorder) = (RecordingStatus::Processing, None);
    }
}

/// Stores both kinds of cuts, if the recording allows a change.
fn change_cuts(recording: &mut Recording, cuts: &[Cut], deleted: Vec<Cut>) -> Result<(), Rejection> {
    let cuts = Cut::merged(cuts.iter().flat_map(|cut| cut.without(&deleted)));
    if cuts == recording.undoable_cuts() && deleted == recording.deleted_cuts() {
        return Ok(());
    }
    if recording.is_held {
        return Err(RecordingRejection::Held.into());
    }
    if recording.index.is_none() || recording.status == RecordingStatus::Failed {
        return Err(RecordingRejection::NotPlayable.into());
    }
    if cuts.len() + deleted.len() > CUTS_MAX {
        return Err(RecordingRejection::TooManyCuts.into());
    }
    edit(recording, |edits| (edits.cuts, edits.deleted) = (cuts, deleted));
    Ok(())
}

impl State {
    /// Replaces the cuts that can be undone. If they change, the composite is deleted and made again.
    pub(super) fn set_cuts(&mut self, recording: &mut Recording, cuts: &[Cut]) -> Result<(), Rejection> {
        let before = recording.all_cuts();
        change_cuts(recording, cuts, recording.deleted_cuts().to_vec())?;
        let after = recording.all_cuts();
        if after == before {
            return Ok(());
        }
        let parts = self
            .parts(recording)
            .map(|(_, part)| Cut { start_ms: part.start_ms, end_ms: part.end_ms.min(recording.duration_ms) });
        let uncut_ms: u64 =
            Cut::merged(parts).into_iter().flat_map(|all| all.without(&after)).map(Cut::duration_ms).sum();
        if uncut_ms < UNCUT_MS_MIN && !recording.undoable_cuts().is_empty() {
            return Err(RecordingRejection::NothingLeft.into());
        }
        self.discard_composition(recording);
        if after.iter().any(|cut| cut.without(&before).next().is_some()) {
            self.withdraw_summary(recording);
        }
        if !recording.needs_processing() {
            // The node with this assignment is creating a composite with the former cuts.
            recording.recorder = None;
        }
        Ok(())
    }

    /// Marks the recordings whose cuts were made before cuts reached slides.
    pub(crate) fn note_uncut_slides(&mut self) {
        let with_cuts = self.all_recordings().filter(|one| !one.all_cuts().is_empty());
        for mut recording in with_cuts.cloned().collect::<Vec<_>>() {
            edit(&mut recording, |edits| edits.has_uncut_slides = true);
            self.store_recording(recording);
        }
    }

    /// Applies the cuts of a recording to the slides, of which they remove `pages`.
    pub(super) fn cut_slides(&mut self, recording: &mut Recording, pages: &[(WhiteboardId, Vec<u16>)]) {
        self.set_cut_pages(recording, pages);
        edit(recording, |edits| edits.has_uncut_slides = false);
    }

    /// Deletes stretches that are cut already, with their captions.
    pub(super) fn purge_cuts(&mut self, mut recording: Recording, cuts: &[Cut]) -> Result<Applied, Rejection> {
        let (all, undoable) = (recording.all_cuts(), recording.undoable_cuts().to_vec());
        if cuts.iter().any(|cut| cut.without(&all).next().is_some()) {
            return Err(RecordingRejection::NotCut.into());
        }
        let deleted = Cut::merged(recording.deleted_cuts().iter().chain(cuts).copied());
        if deleted == recording.deleted_cuts() {
            return Ok(Applied::Done);
        }
        change_cuts(&mut recording, &undoable, deleted)?;
        self.remove_captions(recording.meeting, |state, one| {
            one.belongs_to(&recording)
                && recording.is_cut(recording.deleted_cuts(), one.start, one.end)
                && !state.is_held(recording.meeting, one)
        });
        self.change_summary(&recording, |summary| summary.points.retain(|point| !point.is_in(cuts)));
        set_needs_purge(&mut recording, true);
        purge_if_due(&mut recording);
        self.put_recording(recording);
        Ok(Applied::Done)
    }

    /// Changes the titles of the recordings of a meeting.
    pub(crate) fn rewrite_recording_titles(&mut self, meeting: MeetingId, change: impl Fn(&str) -> String) {
        for before in self.recordings(meeting).filter(|one| one.title().is_some()).cloned().collect::<Vec<_>>() {
            let mut recording = before.clone();
            edit(&mut recording, |edits| {
                edits.title = change(&edits.title);
                edits.title.truncate(edits.title.floor_char_boundary(TITLE_MAX));
            });
            if recording != before {
                self.put_recording(recording);
            }
        }
    }
}
