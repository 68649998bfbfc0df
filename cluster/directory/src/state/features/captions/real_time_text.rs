//! Real-time text takes the place of speech, so the rules for speech decide who may type, and which lines are stored.

use crate::model::{MeetingId, MeetingStatus, Participant, ParticipantId, Permission, RecordingStatus, RoomId};
use crate::state::records::participants::is_visible;
use crate::state::{Rejection, State};

impl State {
    /// The record of a participant whom their room could hear now, if they unmuted.
    ///
    /// # Errors
    /// If they are not in the call or may not speak, or the meeting is paused.
    pub fn typist(&self, meeting: MeetingId, id: ParticipantId) -> Result<&Participant, Rejection> {
        let record = self.unless_ended(meeting)?;
        let one = self.participant(meeting, id).filter(|one| is_visible(one)).ok_or(Rejection::ParticipantNotFound)?;
        let is_audible = record.status == MeetingStatus::Live && record.features.audio_enabled;
        if is_audible && (one.may_unmute || self.permits(record, one, Permission::Unmute)) {
            Ok(one)
        } else {
            Err(Rejection::PermissionDenied { permission: Permission::Unmute })
        }
    }

    /// Whether what a participant says in a room now is stored: in a recording, or by speech recognition.
    #[must_use]
    pub fn stores_speech(&self, meeting: MeetingId, id: ParticipantId, room: Option<RoomId>) -> bool {
        let mut recordings = self.running_recordings_of(meeting);
        let is_recorded = recordings.any(|one| one.room == room && one.audio && one.status == RecordingStatus::Active);
        (is_recorded || self.live_captions(meeting).is_some()) && self.may_record(meeting, id)
    }
}
