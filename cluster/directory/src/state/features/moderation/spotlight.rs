//! Spotlights: hosts can enlarge a participant's tile for everyone.
//!
//! Like a raised hand, a spotlight is stored in the participant record. It stays until a host ends it or the
//! participant leaves; a lost connection doesn't end it.

use crate::model::{MeetingId, Participant, ParticipantId};
use crate::state::records::participants::is_visible;
use crate::state::{Applied, Rejection, State};

/// The maximum number of spotlighted participants in a meeting. With more, their tiles would no longer be large.
pub const SPOTLIGHTS_MAX: usize = 9;

impl State {
    /// The participants in the spotlight, in the order in which hosts put them there.
    #[must_use]
    pub fn spotlights(&self, meeting: MeetingId) -> Vec<&Participant> {
        let shown = self.index.spotlights.prefixed(&meeting);
        shown.filter_map(|(_, _, id)| self.participant(meeting, *id)).collect()
    }

    /// Spotlights a participant, or ends the spotlight of one or all participants. The result lists the participants
    /// who changed.
    pub(crate) fn set_spotlight(
        &mut self,
        meeting: MeetingId,
        participant: Option<ParticipantId>,
        spotlighted: bool,
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        let present = self.spotlights(meeting);
        let found = match participant {
            Some(id) => vec![self.participant(meeting, id).ok_or(Rejection::ParticipantNotFound)?],
            None => present.clone(),
        };
        let changed: Vec<Participant> =
            found.into_iter().filter(|one| one.spotlighted_at.is_some() != spotlighted).cloned().collect();
        if spotlighted && changed.iter().any(|one| !is_visible(one)) {
            return Err(Rejection::NotConnected);
        }
        if spotlighted && present.len() + changed.len() > SPOTLIGHTS_MAX {
            return Err(Rejection::TooManySpotlights);
        }
        let ids = changed.iter().map(|participant| participant.id).collect();
        for participant in changed {
            self.put_and_notify(Participant { spotlighted_at: spotlighted.then_some(self.now), ..participant });
        }
        Ok(Applied::Participants(ids))
    }
}
