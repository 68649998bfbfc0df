//! Finds the periods of a [`Viewer`], and the people whom they may see.

use crate::model::{MeetingId, Participant, ParticipantId};
use crate::state::{Periods, State, Viewer};

impl Viewer {
    /// A reader with the periods of their participant record. Without a record, they see only the current period.
    #[must_use]
    pub fn attendee(state: &State, meeting: MeetingId, participant: Option<ParticipantId>) -> Self {
        let own = participant.and_then(|id| state.participant(meeting, id)).map(|me| state.periods_of(me));
        let current = |record| state.without_backstage(state.current_period(record), record, None);
        let periods = own.or_else(|| state.meeting(meeting).map(current)).unwrap_or_default();
        Self { meeting, participant, is_host: false, periods }
    }

    /// A connected participant as a reader of the live occurrence alone. Unlike [`Self::attendee`], this does not search
    /// the invitations, so every session can afford it for every change.
    #[must_use]
    pub fn of_live_occurrence(state: &State, meeting: MeetingId, me: ParticipantId) -> Self {
        let participant = Some(me);
        match state.meeting(meeting).filter(|record| !state.is_personal(record)) {
            Some(record) => {
                let periods =
                    state.without_backstage(state.current_period(record), record, state.participant(meeting, me));
                Self { meeting, participant, is_host: false, periods }
            }
            None => Self::attendee(state, meeting, participant),
        }
    }

    /// Whether a connected participant passes the check `sees`, which is usually about the live occurrence.
    pub fn in_call(state: &State, meeting: MeetingId, me: ParticipantId, sees: impl Fn(&Self) -> bool) -> bool {
        sees(&Self::of_live_occurrence(state, meeting, me)) || sees(&Self::attendee(state, meeting, Some(me)))
    }

    /// False for the attendees that a webinar hides from the viewer.
    #[must_use]
    pub fn is_shown(&self, state: &State, other: &Participant) -> bool {
        self.is_host || state.shows(self.participant, other)
    }

    /// Whether somebody was in the meeting in the viewer's periods, or is expected in a meeting that they follow.
    #[must_use]
    pub fn sees_person(&self, state: &State, other: &Participant) -> bool {
        if self.participant == Some(other.id) {
            return true;
        }
        if !self.is_shown(state, other) {
            return false;
        }
        let Some(joined_at) = other.joined_at else {
            let is_personal = state.meeting(self.meeting).is_some_and(|record| state.is_personal(record));
            return if is_personal { self.periods == Periods::all() } else { self.periods.are_ongoing() };
        };
        self.periods.contain(joined_at)
            || state.stays_of(other).iter().any(|stay| self.periods.overlap(stay.from, stay.to))
    }
}
