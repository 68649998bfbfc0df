//! Finds the deserted meetings, and decides whether their occurrence ends.

use std::collections::{BTreeSet, HashMap};

use plenary_calendar::occurrences::{next_start, times};
use plenary_directory::model::{Meeting, MeetingId, Timestamp};
use plenary_directory::state::{Command, MeetingCursor, ScheduleCommand, State, VacancyCursor};

/// Without a planned end, an occurrence gives way this many milliseconds before the next one, whose host may come early.
const CHANGEOVER_MS: i64 = 3_600_000;

/// The leader's deadlines of empty meetings. A deadline is computed again only when its meeting changes.
#[derive(Debug, Default)]
pub struct Desertions {
    meetings: MeetingCursor,
    vacancies: VacancyCursor,
    /// When each meeting is due, and when its occurrence ends.
    known: HashMap<MeetingId, (Timestamp, Option<Timestamp>)>,
    deadlines: BTreeSet<(Timestamp, MeetingId)>,
}

impl Desertions {
    /// The commands that are due at `now`.
    pub fn due(&mut self, state: &State, now: Timestamp) -> Vec<Command> {
        let mut changed = self.meetings.advance(state);
        changed.extend(self.vacancies.advance(state));
        for id in changed {
            self.schedule(state, id);
        }
        let clear = |&(_, meeting): &(Timestamp, MeetingId)| {
            let ends = self.known[&meeting].1.is_some_and(|end| end <= now);
            Command::Schedule(ScheduleCommand::ClearDeserted { meeting, ends })
        };
        self.deadlines.iter().take_while(|(at, _)| *at <= now).map(clear).collect()
    }

    fn schedule(&mut self, state: &State, id: MeetingId) {
        if let Some((at, _)) = self.known.remove(&id) {
            self.deadlines.remove(&(at, id));
        }
        let Some((deserted_at, is_cleared)) = state.deserted_at(id) else { return };
        let end = state.meeting(id).and_then(planned_end);
        let deadline = if is_cleared { end } else { Some(deserted_at) };
        if let Some(at) = deadline {
            self.known.insert(id, (at, end));
            self.deadlines.insert((at, id));
        }
    }
}

/// When the live occurrence of a series is over by its plan. Hosts start early and late, so it counts as the planned
/// occurrence that is nearest to its start.
fn planned_end(meeting: &Meeting) -> Option<Timestamp> {
    let at = Timestamp::from_millis;
    let started = meeting.started_at.filter(|_| meeting.recurrence.is_some())?.millis();
    let length = meeting.end_time.zip(meeting.start_time).map(|(end, start)| end.millis() - start.millis());
    let earliest = started - length.unwrap_or(0);
    let Some(next) = next_start(meeting, at(earliest)).map(Timestamp::millis) else {
        return length.map(|_| at(started));
    };
    let is_late = next > started && !times(meeting, at(earliest - (next - started)), Some(at(earliest)), 1).is_empty();
    let changeover = |own: i64, following: i64| at((following - CHANGEOVER_MS).max(own.midpoint(following)));
    Some(match (length, is_late) {
        (Some(_), true) => at(started),
        (Some(length), false) => at(next + length),
        (None, true) => changeover(started, next),
        (None, false) => changeover(next, next_start(meeting, at(next + 1_000))?.millis()),
    })
}
