//! Raised hands, and reactions.
//!
//! The participant record stores a raised hand until it is lowered or the participant leaves; a lost connection doesn't
//! lower it. Reactions are not stored, only sent as events.

#[cfg(test)]
mod tests;

use crate::format::struct_layout;
use crate::model::{MeetingId, Participant, ParticipantId, RoomId};
use crate::state::records::participants::is_visible;
use crate::state::{Applied, EventKind, Rejection, State};

/// The maximum number of reactions per command.
pub const REACTIONS_MAX: usize = 32;

/// The maximum number of senders whose engagement one command updates.
pub const REACTING_MAX: usize = 1000;

/// The maximum size of a reaction in bytes. An emoji that shows several people can take more than 25 bytes.
pub const REACTION_BYTES_MAX: usize = 64;

/// A reaction from one or more participants.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reaction {
    pub emoji: String,
    pub count: u32,
    /// The sender; `None` if the reactions are reported only as a count.
    pub participant: Option<ParticipantId>,
}

struct_layout!(Reaction { emoji, count, participant });

impl State {
    /// The participants with raised hands, in the order in which they raised them.
    #[must_use]
    pub fn raised_hands(&self, meeting: MeetingId) -> Vec<&Participant> {
        let raised = self.index.hands.prefixed(&meeting);
        raised.filter_map(|(_, _, id)| self.participant(meeting, *id)).collect()
    }

    /// Raises or lowers the hands of some or all participants. The result lists the participants who changed.
    pub(crate) fn set_hands(
        &mut self,
        meeting: MeetingId,
        participants: Option<&[ParticipantId]>,
        raised: bool,
    ) -> Result<Applied, Rejection> {
        if raised && !self.unless_ended(meeting)?.features.hand_raise_enabled {
            return Err(Rejection::HandsDisabled);
        }
        self.unless_ended(meeting)?;
        let found: Vec<&Participant> = match participants {
            Some(ids) => {
                let find = |id: &ParticipantId| self.participant(meeting, *id).ok_or(Rejection::ParticipantNotFound);
                ids.iter().map(find).collect::<Result<_, _>>()?
            }
            None if raised => self.participants(meeting).collect(),
            None => {
                let mut all = self.raised_hands(meeting);
                all.sort_by_key(|participant| participant.id);
                all
            }
        };
        let changed: Vec<Participant> =
            found.into_iter().filter(|one| one.hand_raised_at.is_some() != raised).cloned().collect();
        if raised && changed.iter().any(|one| !is_visible(one)) {
            return Err(Rejection::NotConnected);
        }
        let ids =
            changed.iter().map(|participant| participant.id).take(crate::state::LISTED_PARTICIPANTS_MAX).collect();
        for participant in changed {
            let activity = if raised { self.activity_with_hand(&participant) } else { participant.activity };
            self.put_and_notify(Participant { hand_raised_at: raised.then_some(self.now), activity, ..participant });
        }
        Ok(Applied::Participants(ids))
    }

    /// Sends reactions to everyone in a room of a live meeting.
    pub(crate) fn react(
        &mut self,
        meeting: MeetingId,
        room: Option<RoomId>,
        reactions: &[Reaction],
        people: &[ParticipantId],
    ) -> Result<Applied, Rejection> {
        let is_long = reactions.len() > REACTIONS_MAX || people.len() > REACTING_MAX;
        if is_long || reactions.iter().any(|one| one.emoji.len() > REACTION_BYTES_MAX) {
            return Err(Rejection::TooLarge);
        }
        if !self.meeting(meeting).ok_or(Rejection::MeetingNotFound).map(crate::state::index::is_live)? {
            return Err(Rejection::MeetingNotLive);
        }
        for id in people {
            let Some(one) = self.participant(meeting, *id) else { continue };
            if let Some(activity) = self.activity_with_reaction(one) {
                self.put_participant(Participant { activity, ..one.clone() });
            }
        }
        self.emit(EventKind::Reacted { meeting, room, reactions: reactions.to_vec() });
        Ok(Applied::Done)
    }
}
