//! Finds a participant's attendance of the latest occurrence.
//!
//! For someone who is there for the first time, the participant record and the absences are enough. Someone who returns
//! to a series gets a [`Return`] until the occurrence ends. Their activity counts all occurrences together, and their
//! absences can be so many that a visit of today is dropped in favour of a longer one of last year.

use std::sync::Arc;

use super::{Attendee, VISITS_MAX, Visit};
use crate::format::struct_layout;
use crate::model::{Activity, Participant, Timestamp};
use crate::state::State;

/// The attendance of the live occurrence by a participant who has attended an earlier one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Return {
    /// Their activity when they arrived in this occurrence.
    before: Activity,
    /// Their visits before the latest one.
    visits: Vec<Visit>,
    /// The start of their latest visit.
    since: Timestamp,
}

struct_layout!(Return { before, visits, since });

impl State {
    /// Notes that a participant is arriving now. The caller stores the participant record.
    pub(crate) fn record_return(&mut self, who: &mut Participant) {
        let began = self.meeting(who.meeting).and_then(|record| record.started_at);
        let has_returned = |began: &Timestamp| who.joined_at.is_some_and(|first| first < *began);
        // Older cluster versions don't store attendance.
        let Some(began) = began.filter(has_returned).filter(|_| self.cluster_version() >= 3) else { return };
        let key = (who.meeting, who.id);
        let earlier = self.returns.get(&key);
        if earlier.is_none() {
            // Contributions have a cap, so they are counted for each occurrence separately.
            who.activity.contributions = 0;
        }
        let before = earlier.map_or(who.activity, |earlier| earlier.before);
        let visits = self.latest_visits(who, Visit { from: began, to: self.now });
        self.returns.insert(key, Arc::new(Return { before, visits, since: self.now }));
    }

    /// A participant's attendance of the latest occurrence, which lasted for `time`; `None` if they missed it.
    pub(super) fn latest_attendance(&self, who: &Participant, time: Visit) -> Option<Attendee> {
        let visits = self.latest_visits(who, time);
        let is_new = who.joined_at.is_some_and(|first| first >= time.from);
        let before = self.returns.get(&(who.meeting, who.id)).map(|one| one.before);
        let activity = before.or_else(|| is_new.then(Activity::default)).map(|before| since(before, who.activity));
        (!visits.is_empty()).then_some(Attendee { participant: who.id, visits, activity })
    }

    fn latest_visits(&self, who: &Participant, time: Visit) -> Vec<Visit> {
        let Some(mut from) = who.joined_at else { return Vec::new() };
        let mut visits = Vec::new();
        if let Some(returned) = self.returns.get(&(who.meeting, who.id)) {
            visits.clone_from(&returned.visits);
            from = returned.since;
        } else {
            for absence in self.absences_of(who.meeting, who.id) {
                visits.push(Visit { from, to: absence.from });
                from = absence.to;
            }
        }
        visits.push(Visit { from, to: who.left_at.unwrap_or(time.to) });
        // The previous occurrence can end in the millisecond in which this one begins.
        visits.retain(|visit| visit.from >= time.from || visit.to > time.from);
        for visit in &mut visits {
            *visit = Visit { from: visit.from.max(time.from).min(time.to), to: visit.to.min(time.to) };
        }
        while visits.len() > VISITS_MAX {
            let shortest = (0..visits.len()).min_by_key(|place| visits[*place].millis()).unwrap_or(0);
            visits.remove(shortest);
        }
        visits
    }
}

/// The activity that was added to `before`.
fn since(before: Activity, now: Activity) -> Activity {
    Activity {
        connected: now.connected.saturating_sub(before.connected),
        camera: now.camera.saturating_sub(before.camera),
        microphone: now.microphone.saturating_sub(before.microphone),
        messages: now.messages.saturating_sub(before.messages),
        counted: Timestamp::default(),
        ..now
    }
}
