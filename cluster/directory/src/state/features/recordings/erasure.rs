//! Erases participants from recordings. The state lists the pending erasures of each recording. A node then rewrites
//! the parts without those participants ([`RecordingCommand::ReplacePart`](super::RecordingCommand::ReplacePart)).

use crate::model::{Participant, ParticipantId, Recording, RecordingStatus};
use crate::state::State;
use crate::state::records::participants::is_visible;

impl State {
    /// The participants whose erasure from a recording is pending. The recording may not actually contain their media.
    pub fn erasures(&self, recording: &Recording) -> impl Iterator<Item = ParticipantId> {
        let erasures = self.recording_erasures.prefixed(&(recording.meeting, recording.id), None);
        erasures.map(|((_, participant), ())| *participant)
    }

    pub(super) fn remove_erasures(&mut self, recording: &Recording, are_done: impl Fn(ParticipantId) -> bool) {
        for participant in self.erasures(recording).filter(|who| are_done(*who)).collect::<Vec<ParticipantId>>() {
            self.recording_erasures.remove(&((recording.meeting, recording.id), participant));
        }
    }

    /// Whether a recording may contain a participant whose erasure has not been requested yet.
    #[must_use]
    pub fn is_in_recording(&self, recording: &Recording, who: &Participant) -> bool {
        let Some(joined_at) = who.joined_at else { return false };
        // Cluster version 2 is less exact: it ignores that participants can return after leaving, and that
        // participants who never consented were not recorded.
        let is_exact = self.cluster_version() >= 3;
        let left_at = who.left_at.filter(|_| !(is_exact && is_visible(who)));
        let was_there = recording.ended_at.is_none_or(|end| joined_at <= end)
            && left_at.is_none_or(|left| left >= recording.started_at);
        was_there && (!is_exact || self.may_have_media_of(recording, who.id))
    }

    /// A participant, followed by the further devices with which their user has joined.
    pub fn with_second_devices<'s>(&'s self, who: &'s Participant) -> impl Iterator<Item = &'s Participant> {
        let owner = self.meeting(who.meeting).zip(who.user.as_ref());
        let devices = owner.into_iter().flat_map(move |(meeting, user)| self.devices_of(meeting, user));
        std::iter::once(who).chain(devices.filter(move |one| one.device.is_second() && one.id != who.id))
    }

    /// Schedules a participant's erasure from each recording of the meeting that may contain them.
    pub(crate) fn erase_from_recordings(&mut self, who: &Participant) {
        let may_be_in = |one: &&Recording| self.is_in_recording(one, who);
        for mut recording in self.recordings(who.meeting).filter(may_be_in).cloned().collect::<Vec<Recording>>() {
            if self.cluster_version() >= 3 {
                self.note_erasure(&recording, who.id);
            }
            self.recording_erasures.insert(((recording.meeting, recording.id), who.id), ());
            let before = recording.status;
            self.erase_if_due(&mut recording);
            if recording.status != before {
                self.put_recording(recording);
            }
        }
    }

    /// Schedules a recording for reprocessing if it has pending erasures. It can't be played until that is done. If a
    /// node is creating a composite from the old parts, its assignment is revoked.
    pub(super) fn erase_if_due(&self, recording: &mut Recording) {
        let is_over = matches!(recording.status, RecordingStatus::Ready | RecordingStatus::Failed);
        let is_due = is_over && !recording.is_held && self.erasures(recording).next().is_some();
        if is_due {
            recording.status = RecordingStatus::Processing;
            recording.recorder = None;
        }
    }
}
