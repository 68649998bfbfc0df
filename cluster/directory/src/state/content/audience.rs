//! Who may read content. REST, the files of recordings, and notifications about existing entries ask
//! [`Viewer::sees`]. A new message or caption goes to those of its readers who are connected.

use crate::model::{MeetingId, Participant, ParticipantId, Timestamp};
use crate::state::{Action, Periods, State};

/// Who may read a kind of content.
pub(crate) struct Audience(pub(super) Action);

impl Audience {
    /// Each entry of the type `T` has its own audience.
    pub(crate) const fn of<T: Readable>() -> Self {
        Self(T::READERS)
    }

    /// There are no entries to filter: the standing decides about all of it.
    pub(crate) const fn only(readers: Action) -> Self {
        Self(readers)
    }
}

/// An entry of content that has an audience of its own.
pub trait Readable {
    /// What a reader's standing must allow to read any entry.
    const READERS: Action;

    /// The test of whether a viewer may read an entry. Make it once for a whole list, since that can take a search.
    fn filter<'a>(state: &'a State, viewer: &'a Viewer) -> impl Fn(&Self) -> bool + 'a;
}

/// The reader of a meeting's content and people.
#[derive(Debug, Clone)]
pub struct Viewer {
    pub meeting: MeetingId,
    /// The caller's participant id, if they have a participant record.
    pub participant: Option<ParticipantId>,
    /// Whether the viewer's assigned role is host or co-host. Such viewers see everything that is not private.
    pub is_host: bool,
    pub periods: Periods,
}

impl Viewer {
    #[must_use]
    pub fn host(meeting: MeetingId, participant: Option<ParticipantId>) -> Self {
        Self { meeting, participant, is_host: true, periods: Periods::all() }
    }

    /// Whether the viewer may read an entry.
    pub fn sees<T: Readable>(&self, state: &State, entry: &T) -> bool {
        T::filter(state, self)(entry)
    }

    /// Whether the viewer may see a change that was made at this time, or there was no change.
    #[must_use]
    pub fn sees_change(&self, at: Option<Timestamp>) -> bool {
        at.is_none_or(|at| self.periods.contain(at))
    }

    /// Whether the viewer is an acting host in the live occurrence.
    #[must_use]
    pub fn is_stand_in(&self, state: &State) -> bool {
        self.participant.and_then(|id| state.participant(self.meeting, id)).is_some_and(Participant::is_stand_in)
    }

    /// Whether the viewer manages the content of an occurrence.
    #[must_use]
    pub fn manages(&self, state: &State, occurrence: u32) -> bool {
        self.is_host || self.is_stand_in(state) && state.is_of_latest_occurrence(self.meeting, occurrence)
    }
}
