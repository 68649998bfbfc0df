//! The visits to breakout rooms. They are used for attendance reports, and let participants reread the chat of
//! rooms that they visited.

use std::sync::Arc;

use crate::model::{Absence, MeetingId, ParticipantId, RoomId, RoomVisit, Timestamp};
use crate::state::State;

/// The maximum number of stored visits per participant. The oldest are deleted first.
const VISITS_MAX: usize = if cfg!(test) { 5 } else { 100 };

impl State {
    /// The visits to breakout rooms in a meeting, by participant and time.
    pub fn room_visits(&self, meeting: MeetingId) -> impl Iterator<Item = (ParticipantId, &RoomVisit)> {
        self.breakout_visits.prefixed(&meeting, None).map(|(((_, participant), _), visit)| (*participant, &**visit))
    }

    /// Records that a participant has moved from one room to another.
    pub(crate) fn record_visit(
        &mut self,
        who: (MeetingId, ParticipantId),
        before: Option<RoomId>,
        now: Option<RoomId>,
    ) {
        if before == now {
            return;
        }
        let last =
            self.breakout_visits.prefixed(&who, None).next_back().map(|(key, visit)| (*key, RoomVisit::clone(visit)));
        if let Some((key, visit)) = last.filter(|(_, visit)| visit.left_at.is_none()) {
            self.breakout_visits.insert(key, Arc::new(RoomVisit { left_at: Some(self.now), ..visit }));
        }
        let Some(room) = now else { return };
        let known = self.breakouts(who.0).and_then(|breakouts| breakouts.room(room));
        let name = known.map(|room| room.name.clone()).unwrap_or_default();
        let visit = RoomVisit { room, name, entered_at: self.now, left_at: None };
        self.breakout_visits.insert((who, self.revision), Arc::new(visit));
        let excess = self.breakout_visits.prefixed(&who, None).count().saturating_sub(VISITS_MAX);
        let oldest: Vec<_> = self.breakout_visits.prefixed(&who, None).take(excess).map(|(key, _)| *key).collect();
        for key in oldest {
            let visit = self.breakout_visits.remove(&key);
            // Record the evicted visit as an absence, or its time would count as presence in the main room.
            if let Some((from, to)) = visit.and_then(|visit| Some((visit.entered_at, visit.left_at?))) {
                self.add_absence(who, Absence { from, to });
            }
        }
    }

    /// Changes the names of the rooms in all visits in a meeting.
    pub(super) fn rewrite_visits(&mut self, meeting: MeetingId, change: impl Fn(&str) -> String) {
        let all = self.breakout_visits.prefixed(&meeting, None);
        let rewritten =
            all.map(|(key, visit)| (*key, RoomVisit { name: change(&visit.name), ..RoomVisit::clone(visit) }));
        for (key, visit) in rewritten.collect::<Vec<_>>() {
            self.breakout_visits.insert(key, Arc::new(visit));
        }
    }

    /// Clamps the times of visits to `to`.
    pub(super) fn correct_visits(&mut self, to: Timestamp) {
        let is_late = |visit: &RoomVisit| visit.entered_at > to || visit.left_at > Some(to);
        let late = self.breakout_visits.iter().filter(|(_, visit)| is_late(visit));
        let late: Vec<_> = late.map(|(key, visit)| (*key, RoomVisit::clone(visit))).collect();
        for (key, visit) in late {
            let (entered_at, left_at) = (visit.entered_at.min(to), visit.left_at.map(|at| at.min(to)));
            self.breakout_visits.insert(key, Arc::new(RoomVisit { entered_at, left_at, ..visit }));
        }
    }
}
