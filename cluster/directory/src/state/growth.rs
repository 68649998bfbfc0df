//! Decides which commands add content. Only those are refused because of a quota or of memory pressure.
//!
//! Calls, joins, moderation, deletions and administration always continue. What they store has limits of its own.

use super::features::meetings::settings::patched;
use super::{Command, Growth, MeetingPatch, Rejection, State};
use crate::model::MeetingId;
use crate::record::measure;

/// The number of bytes by which a change of settings can enlarge a meeting's record without counting as content. It
/// lets a host set a password.
const SETTINGS_BYTES_MAX: usize = 256;

impl State {
    /// Checks a command against the quotas, the memory pressure and the bound on former guests.
    pub(crate) fn check_quotas(&self, command: &Command) -> Result<(), Rejection> {
        if let Command::JoinMeeting { meeting, user: None, device, .. } = command {
            return self.check_new_guest(*meeting, device);
        }
        match self.growth_by(command) {
            Some(Growth::Meeting(new)) => self.check_new_meeting(&new.tenant, &new.creator),
            Some(Growth::Content(meeting)) => self.check_new_content(meeting),
            None => Ok(()),
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "most commands add no content")]
    pub(crate) fn growth_by<'c>(&self, command: &'c Command) -> Option<Growth<'c>> {
        let (meeting, adds) = match command {
            Command::CreateMeeting(new) => return Some(Growth::Meeting(new)),
            Command::SendMessage { meeting, .. }
            | Command::AddParticipants { meeting, .. }
            | Command::InviteByMail { meeting, .. } => (meeting, true),
            Command::UpdateMeeting { meeting, patch, .. } => (meeting, self.enlarges_record(*meeting, patch)),
            Command::EditMessage { meeting, message, text, .. } => {
                (meeting, self.message(*meeting, *message).is_some_and(|(_, old)| text.len() > old.text.len()))
            }
            Command::ReactToMessage { meeting, is_added, .. } => (meeting, *is_added),
            Command::SetAttributes { meeting, changes, .. } => (meeting, changes.values().any(Option::is_some)),
            _ => return command.of_feature()?.growth(),
        };
        adds.then_some(Growth::Content(*meeting))
    }

    fn enlarges_record(&self, meeting: MeetingId, patch: &MeetingPatch) -> bool {
        self.meeting(meeting)
            .is_some_and(|old| measure(&patched(old.clone(), patch.clone())).0 > measure(old).0 + SETTINGS_BYTES_MAX)
    }
}
