//! Finds the meetings that start soon.

use std::borrow::Cow;
use std::collections::HashMap;
use std::time::Duration;

use plenary_api::auth::is_by_guest;
use plenary_calendar::occurrences::next_start;
use plenary_directory::model::{Meeting, MeetingId, MeetingStatus, Timestamp};
use plenary_directory::state::State;

/// The minimum interval in milliseconds between two occurrences of a recurring meeting that both get reminders.
const MIN_INTERVAL_MS: u64 = 60 * 60 * 1000;

/// Caches the next start of each recurring meeting. It is expensive to compute, and stays valid until the meeting
/// changes.
#[derive(Debug, Default)]
pub(super) struct Reminders(HashMap<MeetingId, (u64, Option<Timestamp>)>);

impl Reminders {
    /// The meetings that start within `ahead` and whose participants have not been reminded yet. Guests can't send
    /// email, so their meetings get no reminders.
    pub(super) fn due(&mut self, state: &State, now: Timestamp, ahead: Duration) -> Vec<(MeetingId, Timestamp)> {
        let known = std::mem::take(&mut self.0);
        let ahead = u64::try_from(ahead.as_millis()).unwrap_or(u64::MAX);
        let mut due = Vec::new();
        let is_frequent = |meeting: &Meeting, start: Timestamp| {
            let last = state.last_reminded(meeting.id).filter(|last| meeting.recurrence.is_some() && *last < start);
            last.is_some_and(|last| start.millis_since(last) < MIN_INTERVAL_MS)
        };
        let resident = state.meetings().filter(|meeting| meeting.status == MeetingStatus::Scheduled);
        for meeting in resident.map(Cow::Borrowed).chain(state.archived_series().map(Cow::Owned)) {
            let meeting = &*meeting;
            let next = self.next(meeting, now, known.get(&meeting.id));
            let soon = next.filter(|start| start.millis_since(now) <= ahead && !state.is_reminded(meeting.id, *start));
            let soon = soon.filter(|start| !is_frequent(meeting, *start) && !is_by_guest(state, meeting));
            due.extend(soon.map(|start| (meeting.id, start)));
        }
        due
    }

    fn next(
        &mut self,
        meeting: &Meeting,
        now: Timestamp,
        known: Option<&(u64, Option<Timestamp>)>,
    ) -> Option<Timestamp> {
        if meeting.recurrence.is_none() {
            return next_start(meeting, now);
        }
        let holds =
            |known: &&(u64, Option<Timestamp>)| known.0 == meeting.revision && known.1.is_none_or(|start| start >= now);
        let next = known.filter(holds).map_or_else(|| next_start(meeting, now), |known| known.1);
        self.0.insert(meeting.id, (meeting.revision, next));
        next
    }
}
