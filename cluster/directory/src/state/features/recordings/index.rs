//! Indexes recordings by their pending work.

use crate::model::{Completeness, Composition, Recording, RecordingStatus};
use crate::state::content::Coverage;
use crate::state::index::Index;

impl Index {
    /// Updates the index entries of a recording.
    pub(crate) fn change_recording(&mut self, old: Option<&Recording>, new: Option<&Recording>) {
        let expiry = |one: &Recording| {
            let at = one.delete_at.filter(|_| !one.is_held && !one.status.is_running())?;
            Some((at, one.meeting, one.id))
        };
        if let Some(old) = old {
            self.holds.remove(&(old.meeting, old.id));
            self.running_recordings.remove(&(old.meeting, old.id));
            self.recordings_to_process.remove(&(old.id, old.meeting));
            self.recordings_to_compose.remove(&(old.id, old.meeting));
            self.requested_composites.remove(&(old.id, old.meeting));
            self.assigned_composites.remove(&(old.id, old.meeting));
            self.failed_composites.remove(&(old.id, old.meeting));
            self.recordings_to_join.remove(&(old.id, old.meeting));
            self.incomplete_recordings.remove(&(old.id, old.meeting));
            expiry(old).iter().for_each(|entry| self.expiring_recordings.remove(entry));
        }
        let Some(new) = new else { return };
        if let Some(coverage) = Coverage::of_hold(new) {
            self.holds.insert((new.meeting, new.id), coverage);
        }
        if new.status.is_running() {
            self.running_recordings.insert((new.meeting, new.id));
        }
        if new.needs_processing() {
            self.recordings_to_process.insert((new.id, new.meeting));
        }
        if new.needs_composition() {
            self.recordings_to_compose.insert((new.id, new.meeting));
        }
        if new.needs_composition() && new.is_requested {
            self.requested_composites.insert((new.id, new.meeting));
        }
        if new.needs_composition() && new.recorder.is_some() {
            self.assigned_composites.insert((new.id, new.meeting));
        }
        if matches!(new.composition, Composition::Failed(_))
            && new.status == RecordingStatus::Ready
            && !new.needs_processing()
        {
            self.failed_composites.insert((new.id, new.meeting));
        }
        if new.needs_joining() {
            self.recordings_to_join.insert((new.id, new.meeting));
        }
        if new.status == RecordingStatus::Ready && new.completeness == Completeness::Incomplete {
            self.incomplete_recordings.insert((new.id, new.meeting));
        }
        expiry(new).into_iter().for_each(|entry| self.expiring_recordings.insert(entry));
    }
}
