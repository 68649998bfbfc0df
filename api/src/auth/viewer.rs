//! Decides which stored data a caller can see, by comparing its times with the caller's [`Periods`].

use plenary_directory::model::{File, MeetingId, Message, Participant, ParticipantId, Poll, Timestamp, Whiteboard};
use plenary_directory::state::{Periods, State};

/// The reader of a meeting's content and people.
#[derive(Debug, Clone)]
pub(crate) struct Viewer {
    pub(crate) meeting: MeetingId,
    /// The caller's participant id, if they have a participant record.
    pub(crate) participant: Option<ParticipantId>,
    /// Whether the viewer's assigned role is host or co-host. Such viewers see everything that is not private.
    pub(crate) is_host: bool,
    pub(crate) periods: Periods,
}

/// The times whose messages a [`Viewer`] may read. Rooms and recipients are checked separately.
#[derive(Debug)]
pub(crate) struct ChatTimes {
    periods: Periods,
    /// Public messages must be in these periods too. A private message is meant for its recipient whenever they come.
    public: Periods,
}

impl ChatTimes {
    /// Whether a message was sent, and last edited, at these times.
    pub(crate) fn include(&self, message: &Message) -> bool {
        self.include_sending_of(message) && message.edited_at.is_none_or(|at| self.periods.contain(at))
    }

    fn include_sending_of(&self, message: &Message) -> bool {
        self.periods.contain(message.sent_at) && (message.to.is_some() || self.public.contain(message.sent_at))
    }

    pub(crate) fn include_all_since(&self, at: Timestamp) -> bool {
        self.periods.cover(at, None) && self.public.cover(at, None)
    }
}

impl Viewer {
    pub(crate) fn host(meeting: MeetingId, participant: Option<ParticipantId>) -> Self {
        Self { meeting, participant, is_host: true, periods: Periods::all() }
    }

    /// A reader with the periods of their participant record. Without a record, they see only the current period.
    pub(crate) fn attendee(state: &State, meeting: MeetingId, participant: Option<ParticipantId>) -> Self {
        let own = participant.and_then(|id| state.participant(meeting, id)).map(|me| state.periods_of(me));
        let periods = own.or_else(|| Some(state.current_period(state.meeting(meeting)?))).unwrap_or_default();
        Self { meeting, participant, is_host: false, periods }
    }

    /// A connected participant as a reader of the live occurrence alone. Unlike [`Self::attendee`], this does not search
    /// the invitations, so every session can afford it for every change.
    pub(crate) fn of_live_occurrence(state: &State, meeting: MeetingId, me: ParticipantId) -> Self {
        let participant = Some(me);
        match state.meeting(meeting).filter(|record| !state.is_personal(record)) {
            Some(record) => Self { meeting, participant, is_host: false, periods: state.current_period(record) },
            None => Self::attendee(state, meeting, participant),
        }
    }

    /// Whether a connected participant passes the check `sees`, which is usually about the live occurrence.
    pub(crate) fn in_call(state: &State, meeting: MeetingId, me: ParticipantId, sees: impl Fn(&Self) -> bool) -> bool {
        sees(&Self::of_live_occurrence(state, meeting, me)) || sees(&Self::attendee(state, meeting, Some(me)))
    }

    /// Whether the viewer is an acting host in the live occurrence.
    pub(crate) fn is_stand_in(&self, state: &State) -> bool {
        self.participant.and_then(|id| state.participant(self.meeting, id)).is_some_and(Participant::is_stand_in)
    }

    /// Whether the viewer manages the polls and questions of an occurrence.
    pub(crate) fn manages(&self, state: &State, occurrence: u32) -> bool {
        self.is_host || self.is_stand_in(state) && state.is_of_latest_occurrence(self.meeting, occurrence)
    }

    /// Whether the viewer may see a change that was made at this time, or there was no change.
    pub(crate) fn sees_change(&self, at: Option<Timestamp>) -> bool {
        at.is_none_or(|at| self.periods.contain(at))
    }

    /// The times of the chat that the viewer may read.
    pub(crate) fn chat(&self, state: &State) -> ChatTimes {
        let public = if self.is_host { Periods::all() } else { state.chat_periods_of(self.meeting, self.participant) };
        ChatTimes { periods: self.periods.clone(), public }
    }

    /// Whether a poll was open in the viewer's periods, or is a draft.
    pub(crate) fn sees_poll(&self, poll: &Poll) -> bool {
        poll.opened_at.is_none_or(|from| self.periods.overlap(from, poll.closed_at))
    }

    /// Whether the viewer's periods include the end of the vote.
    pub(crate) fn sees_outcome_of(&self, poll: &Poll) -> bool {
        poll.closed_at.map_or_else(|| self.periods.are_ongoing(), |at| self.periods.contain(at))
    }

    /// A whiteboard has only its latest state. The viewer sees it if it was created or shown in their periods, and its
    /// last change since then is in their periods too.
    pub(crate) fn sees_whiteboard(&self, state: &State, whiteboard: &Whiteboard) -> bool {
        let knows_since = |at: Timestamp| {
            self.periods.contain(at) && self.sees_change(whiteboard.changed_at.filter(|changed| *changed > at))
        };
        let is_known = whiteboard.is_shown && self.periods.are_ongoing()
            || knows_since(whiteboard.created_at)
            || whiteboard.hidden_at.is_some_and(knows_since);
        is_known && state.is_whiteboard_visible_to(whiteboard, self.participant, self.is_host)
    }

    /// A file goes with its message or its whiteboard.
    pub(crate) fn sees_file(&self, state: &State, file: &File) -> bool {
        let message = file.message.and_then(|sequence| state.message_at(file.meeting, sequence));
        let whiteboard = file.whiteboard.and_then(|id| state.whiteboard(file.meeting, id));
        let is_known = self.participant == Some(file.participant)
            || message.is_some_and(|one| self.chat(state).include_sending_of(one))
            || whiteboard.is_some_and(|one| self.sees_whiteboard(state, one));
        is_known && state.is_file_visible_to(file, self.participant, self.is_host)
    }

    /// False for the attendees that a webinar hides from the viewer.
    pub(crate) fn is_shown(&self, state: &State, other: &Participant) -> bool {
        self.is_host || state.shows(self.participant, other)
    }

    /// Whether somebody was in the meeting in the viewer's periods, or is expected in a meeting that they follow.
    pub(crate) fn sees_person(&self, state: &State, other: &Participant) -> bool {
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
