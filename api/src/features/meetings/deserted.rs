//! Finds the deserted meetings, and decides whether their occurrence ends or they become dormant.

use std::collections::{BTreeSet, HashMap};

use plenary_calendar::occurrences::{next_start, times};
use plenary_directory::model::{Meeting, MeetingId, MeetingType, Timestamp};
use plenary_directory::state::{
    Command, DESERTED_MS, DORMANT_AFTER, EXPECTED_MS, MeetingCursor, ScheduleCommand, State, VacancyCursor,
};

/// Hosts come up to this many milliseconds early. An occurrence without a planned end gives way to the next one then.
const CHANGEOVER_MS: i64 = 3_600_000;

/// The maximum number of commands of one check.
const DUE_MAX: usize = 1_000;

/// The leader's deadlines of empty meetings. A deadline is computed again only when its meeting changes.
#[derive(Debug, Default)]
pub struct Desertions {
    /// The rules depend on the cluster version.
    version: u8,
    meetings: MeetingCursor,
    vacancies: VacancyCursor,
    known: HashMap<MeetingId, (Timestamp, Step)>,
    deadlines: BTreeSet<(Timestamp, MeetingId)>,
}

/// What happens to a meeting at its deadline.
#[derive(Debug, Clone, Copy)]
enum Step {
    Clear {
        /// When the occurrence ends.
        end: Option<Timestamp>,
        /// Until when its people are expected, if nobody has come yet.
        expected_until: Option<Timestamp>,
    },
    MarkDormant,
}

/// The times of a live meeting by its plan, in milliseconds.
#[derive(Debug, Clone, Copy, Default)]
struct Plan {
    start: Option<i64>,
    /// Only the occurrences of a series end.
    end: Option<i64>,
    /// For an occurrence outside the plan, when it gives way to the next planned one.
    extra_until: Option<i64>,
}

impl Desertions {
    /// The commands that are due at `now`, each for another meeting.
    pub fn due(&mut self, state: &State, now: Timestamp) -> Vec<Command> {
        if self.version != state.cluster_version() {
            *self = Self { version: state.cluster_version(), ..Self::default() };
        }
        let mut changed = self.meetings.advance(state);
        changed.extend(self.vacancies.advance(state));
        for id in changed {
            let dormancy = || Some((state.dormant_at(state.meeting(id)?)?, Step::MarkDormant));
            self.schedule(id, clearing(state, id).or_else(dormancy));
        }
        // The latest come first, so that no recording runs on behind the backlog of an upgrade.
        let due: Vec<MeetingId> = self.deadlines.iter().take_while(|(at, _)| *at <= now).map(|(_, id)| *id).collect();
        due.into_iter()
            .rev()
            .filter_map(|id| self.command(state, id, now))
            .take(DUE_MAX)
            .map(Command::Schedule)
            .collect()
    }

    fn command(&mut self, state: &State, meeting: MeetingId, now: Timestamp) -> Option<ScheduleCommand> {
        match self.known[&meeting].1 {
            Step::Clear { end, expected_until } => {
                let ends = end.is_some_and(|end| end <= now);
                let waits =
                    !ends && expected_until.is_some_and(|until| now < until) && would_lose_setup(state, meeting);
                (!waits).then_some(ScheduleCommand::ClearDeserted { meeting, ends })
            }
            Step::MarkDormant if !state.trusts_time(now) => None,
            Step::MarkDormant => {
                if let Some(later) = planned_until(state.meeting(meeting)?, now) {
                    self.schedule(meeting, Some((later, Step::MarkDormant)));
                    return None;
                }
                state.is_unattended(meeting).then_some(ScheduleCommand::MarkDormant { meeting })
            }
        }
    }

    fn schedule(&mut self, id: MeetingId, deadline: Option<(Timestamp, Step)>) {
        if let Some((at, _)) = self.known.remove(&id) {
            self.deadlines.remove(&(at, id));
        }
        if let Some((at, step)) = deadline {
            self.known.insert(id, (at, step));
            self.deadlines.insert((at, id));
        }
    }
}

/// Until when the next or a recent planned occurrence keeps a series from becoming dormant.
fn planned_until(meeting: &Meeting, now: Timestamp) -> Option<Timestamp> {
    meeting.recurrence.as_ref()?;
    let next = next_start(meeting, now.before(DORMANT_AFTER))?;
    Some(Timestamp::from_millis(next.millis() + 1).after(DORMANT_AFTER))
}

/// When a deserted meeting is cleared, or its occurrence ends.
fn clearing(state: &State, id: MeetingId) -> Option<(Timestamp, Step)> {
    let (deserted_at, is_cleared) = state.deserted_at(id)?;
    let (plan, is_unused, deserted_at) = (plan(state.meeting(id)?), !state.was_entered(id), deserted_at.millis());
    // People who have met long before the planned start are not waiting for it.
    let start = plan.start.filter(|start| is_unused || *start <= deserted_at - DESERTED_MS + CHANGEOVER_MS);
    let clears_at = start.map_or(deserted_at, |start| deserted_at.max(start + DESERTED_MS));
    let expected_until = is_unused.then_some(clears_at + EXPECTED_MS);
    let end = plan.extra_until.zip(expected_until).map(|(next, expected)| next.min(expected)).or(plan.end);
    // Without a planned end or a next occurrence, the content of a series would never leave memory or expire.
    let must_end = state.meeting(id)?.meeting_type == MeetingType::Recurring && state.tracks_idle_meetings();
    let latest_end = must_end.then(|| Timestamp::from_millis(clears_at).after(DORMANT_AFTER));
    let end = end.map(Timestamp::from_millis).or(latest_end);
    let at = if is_cleared { end? } else { Timestamp::from_millis(clears_at) };
    Some((at, Step::Clear { end, expected_until: expected_until.map(Timestamp::from_millis) }))
}

/// Whether something runs that the first arrival could not restart, as it does a recording.
fn would_lose_setup(state: &State, meeting: MeetingId) -> bool {
    state.stream(meeting).is_some()
        || state.live_captions(meeting).is_some()
        || state.breakouts(meeting).is_some_and(|rooms| rooms.are_open())
}

/// Hosts start early and late, so the live occurrence of a series counts as the planned one that is nearest to its start.
fn plan(meeting: &Meeting) -> Plan {
    let at = Timestamp::from_millis;
    let Some(started) = meeting.started_at.filter(|_| meeting.recurrence.is_some()).map(Timestamp::millis) else {
        return Plan { start: meeting.start_time.map(Timestamp::millis), ..Plan::default() };
    };
    let length = meeting.end_time.zip(meeting.start_time).map(|(end, start)| end.millis() - start.millis());
    let earliest = started - length.unwrap_or(0);
    let extra = |until: i64| Plan { start: None, end: Some(started), extra_until: Some(until) };
    let Some(next) = next_start(meeting, at(earliest)).map(Timestamp::millis) else {
        return length.map_or_else(Plan::default, |_| extra(i64::MAX));
    };
    let is_late = next > started && !times(meeting, at(earliest - (next - started)), Some(at(earliest)), 1).is_empty();
    let changeover = |own: i64, following: i64| (following - CHANGEOVER_MS).max(own.midpoint(following));
    let planned = |end: Option<i64>| Plan { start: Some(next), end, extra_until: None };
    match (length, is_late) {
        (Some(_), true) => extra(changeover(started, next)),
        (Some(length), false) => planned(Some(next + length)),
        (None, true) => Plan { end: Some(changeover(started, next)), ..Plan::default() },
        (None, false) => planned(next_start(meeting, at(next + 1_000)).map(|then| changeover(next, then.millis()))),
    }
}
