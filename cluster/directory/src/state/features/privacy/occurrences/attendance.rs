//! Deletes a participant's stays in expired occurrences.
//!
//! Stays are not stored. They are what remains between the first arrival and the last departure when absences are taken
//! away. Deleting an absence alone would therefore make a person present, and let them play recordings that they missed.

use crate::model::{Absence, MeetingId, Participant, ParticipantId, Recording, RoomVisit};
use crate::state::{State, Stay};

impl State {
    /// Whether absences or visits to breakout rooms are stored for a participant who has left.
    pub(super) fn has_attendance(&self, one: &Participant) -> bool {
        let has_visits = || self.room_visits_of(one.meeting, one.id).next().is_some();
        one.left_at.is_some() && (!self.absences_of(one.meeting, one.id).is_empty() || has_visits())
    }

    /// Whether an erasure of the participant would have to rewrite the recording.
    pub(super) fn may_be_recorded(&self, recording: &Recording, one: &Participant) -> bool {
        let had_joined = one.joined_at.is_some_and(|at| recording.ended_at.is_none_or(|end| at <= end));
        had_joined
            && one.left_at.is_none_or(|at| at >= recording.started_at)
            && self.may_have_media_of(recording, one.id)
    }

    /// Rewrites a participant's first arrival, absences and visits, so that only the selected stays remain.
    pub(super) fn trim_attendance(&mut self, meeting: MeetingId, id: ParticipantId, is_kept: impl Fn(&Stay) -> bool) {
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
