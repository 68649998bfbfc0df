//! The life cycle of participants' stays.
//!
//! Stays are not stored. They are what remains between the first arrival and the last departure when absences are taken
//! away. Deleting an absence alone would therefore make a person present, and let them play recordings that they missed.

use crate::model::{Absence, MeetingId, Participant, ParticipantId, RoomVisit, Timestamp};
use crate::state::content::expiry::{Ends, Inventory, NEVER};
use crate::state::content::{Archiving, Audience, Declaration, Erasure, Expiry, Hold, Limit, tables};
use crate::state::{Action, State, Stay};

tables!(Stays {
    absences => nobody,
    breakout_visits => (|((_, who), _), _| vec![*who]),
});

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::only(Action::ManageStoredData),
    permission: None,
    close: None,
    expiry: Expiry::WithOccurrence(list),
    limit: Limit::OnWrite,
    hold: Hold::Exempt,
    archiving: Archiving::WITHOUT_SEGMENTS,
    erasure: Erasure { participant: remove_absences, record: remove_absences, ..Erasure::NOTHING },
    index: |_, _| (),
    check: State::check_absences,
};

fn remove_absences(state: &mut State, one: &Participant) {
    state.remove_absences(one.meeting, one.id);
}

fn list(state: &State, ends: &Ends, inventory: &mut Inventory) {
    for one in state.participants(ends.meeting) {
        let (id, all) = (one.id, state.stays_of(one).iter().map(|stay| end_of(ends, stay)).collect::<Vec<_>>());
        all.iter().for_each(|end| inventory.need(*end, [id]));
        if let Some(oldest) = all.into_iter().min().filter(|_| state.has_attendance(one)) {
            inventory.add(oldest, None, move |state, ends| {
                state.trim_attendance(ends.meeting, id, |stay| end_of(ends, stay) >= ends.before);
            });
        }
    }
}

/// A stay is kept as long as a recording of it, because it gives the participant the right to play that recording.
fn end_of(ends: &Ends, stay: &Stay) -> Timestamp {
    let own = stay.to.map_or(NEVER, |to| ends.at(to));
    ends.with_recordings(own, |one| stay.overlaps(one.room, one.started_at, one.ended_at))
}

impl State {
    /// Whether absences or visits to breakout rooms are stored for a participant who has left.
    fn has_attendance(&self, one: &Participant) -> bool {
        let has_visits = || self.room_visits_of(one.meeting, one.id).next().is_some();
        one.left_at.is_some() && (!self.absences_of(one.meeting, one.id).is_empty() || has_visits())
    }

    /// Rewrites a participant's first arrival, absences and visits, so that only the selected stays remain.
    fn trim_attendance(&mut self, meeting: MeetingId, id: ParticipantId, is_kept: impl Fn(&Stay) -> bool) {
        let Some(one) = self.participant(meeting, id).cloned() else { return };
        let Some(left_at) = one.left_at else { return };
        let mut kept = self.stays_of(&one);
        kept.retain(&is_kept);
        kept.sort_by_key(|stay| stay.from);

        let stay = |visit: &RoomVisit| Stay { room: Some(visit.room), from: visit.entered_at, to: visit.left_at };
        let visits = self.breakout_visits.prefixed(&(meeting, id), None).filter(|(_, visit)| !is_kept(&stay(visit)));
        for key in visits.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.breakout_visits.remove(&key);
        }

        // An erasure skips the recordings that ended before the first arrival.
        let recorded = self.recordings(meeting).filter(|recording| self.may_be_recorded(recording, &one));
        let first = kept.first().map_or(left_at, |stay| stay.from);
        let joined_at = recorded.filter_map(|recording| recording.ended_at).fold(first, Ord::min);
        self.remove_absences(meeting, id);
        let mut from = joined_at;
        for (to, until) in kept.iter().map(|stay| (stay.from, stay.to.unwrap_or(left_at))).chain([(left_at, left_at)]) {
            if from < to {
                self.add_absence((meeting, id), Absence { from, to });
            }
            from = from.max(until);
        }
        self.put_participant(Participant { joined_at: Some(joined_at), ..one });
    }
}
