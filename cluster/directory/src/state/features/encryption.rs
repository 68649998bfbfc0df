//! The rules for end-to-end encrypted meetings. Clients do all of the cryptography; nodes only know the setting.

use crate::model::{Meeting, MeetingId};
use crate::state::{Rejection, State};

/// The maximum number of participants in an encrypted meeting. At each join and leave, everyone sends a new key to
/// everyone else, so the number of key messages grows with the square of this number.
pub const ENCRYPTED_PARTICIPANTS_MAX: u32 = 200;

impl State {
    /// Whether a resident meeting is end-to-end encrypted.
    #[must_use]
    pub fn is_encrypted(&self, meeting: MeetingId) -> bool {
        self.meeting(meeting).is_some_and(|record| record.e2ee)
    }

    /// Rejects a feature for which a node must decode the meeting's media.
    pub(crate) fn check_not_encrypted(&self, meeting: MeetingId) -> Result<(), Rejection> {
        if self.is_encrypted(meeting) { Err(Rejection::MeetingEncrypted) } else { Ok(()) }
    }

    /// Makes everyone wait for a host who is not in the meeting now. A removed person still knows the secret, and could
    /// otherwise return under another name, with an unused invitation, or as a participant who has left.
    pub(crate) fn require_admission(&self, meeting: &mut Meeting) {
        (meeting.waiting_room_enabled, meeting.require_host_approval) = (true, true);
        meeting.last_removal_at = Some(self.now);
    }
}

/// Checks that the other settings of a meeting are compatible with encryption.
pub(crate) fn check_settings(meeting: &Meeting) -> Result<(), Rejection> {
    if meeting.e2ee && (meeting.recording.auto_record || meeting.is_webinar()) {
        Err(Rejection::MeetingEncrypted)
    } else if meeting.e2ee && meeting.max_participants > ENCRYPTED_PARTICIPANTS_MAX {
        Err(Rejection::TooManyToEncrypt)
    } else {
        Ok(())
    }
}
