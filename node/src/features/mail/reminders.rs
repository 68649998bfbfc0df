//! Finds the meetings that start soon.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use plenary_api::auth::is_by_guest;
use plenary_calendar::occurrences::next_start;
use plenary_directory::model::{Meeting, MeetingId, MeetingStatus, Timestamp};
use plenary_directory::state::{MeetingCursor, State};

/// The minimum interval in milliseconds between two occurrences of a recurring meeting that both get reminders.
const MIN_INTERVAL_MS: u64 = 60 * 60 * 1000;

/// The scheduled meetings by their next start. A start is computed again only when it has passed or its meeting changes.
#[derive(Debug, Default)]
pub(super) struct Reminders {
    cursor: MeetingCursor,
    checked_at: Timestamp,
    /// The revision and the next start of each meeting.
    known: HashMap<MeetingId, (u64, Option<Timestamp>)>,
    starts: BTreeSet<(Timestamp, MeetingId)>,
}

impl Reminders {
    /// The meetings that start within `ahead` and whose participants have not been reminded yet. Guests can't send
    /// email, so their meetings get no reminders.
    pub(super) fn due(&mut self, state: &State, now: Timestamp, ahead: Duration) -> Vec<(MeetingId, Timestamp)> {
        self.update(state, now);
        let ahead = u64::try_from(ahead.as_millis()).unwrap_or(u64::MAX);
        let is_due = |meeting: &Meeting, start: Timestamp| {
            let last = state.last_reminded(meeting.id).filter(|last| meeting.recurrence.is_some() && *last < start);
            let is_frequent = last.is_some_and(|last| start.millis_since(last) < MIN_INTERVAL_MS);
            !state.is_reminded(meeting.id, start) && !is_frequent && !is_by_guest(state, meeting)
        };
        let soon = self.starts.iter().take_while(|(start, _)| start.millis_since(now) <= ahead);
        let due = soon.filter(|(start, id)| state.listed_meeting(*id).is_some_and(|meeting| is_due(&meeting, *start)));
        due.map(|(start, id)| (*id, *start)).collect()
    }

    fn update(&mut self, state: &State, now: Timestamp) {
        if now < self.checked_at {
            // The clock was set back, so starts that had passed may come again.
            *self = Self::default();
        }
        self.checked_at = now;
        let mut changed = self.cursor.advance(state);
        changed.extend(self.starts.iter().take_while(|(start, _)| *start < now).map(|(_, id)| *id));
        for id in changed {
            self.schedule(id, state.meeting(id), now);
        }
        // Only cluster version 3 archives a series as a whole.
        for series in state.archived_series() {
            if self.known.get(&series.id).is_none_or(|(revision, _)| *revision != series.revision) {
                self.schedule(series.id, Some(&series), now);
            }
        }
    }

    fn schedule(&mut self, id: MeetingId, meeting: Option<&Meeting>, now: Timestamp) {
        if let Some((_, Some(start))) = self.known.remove(&id) {
            self.starts.remove(&(start, id));
        }
        if let Some(meeting) = meeting.filter(|meeting| {
            meeting.status == MeetingStatus::Scheduled || meeting.is_preparation && meeting.webinar.backstage
        }) {
            let start = next_start(meeting, now);
            self.known.insert(id, (meeting.revision, start));
            self.starts.extend(start.map(|start| (start, id)));
        }
    }
}
