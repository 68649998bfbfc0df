//! The analytics of one occurrence that has ended.

use plenary_directory::model::{Meeting, Poll, Timestamp};
use plenary_directory::state::{Attendee, HeldOccurrence, State, Visit, engagement_level};

use super::view::{AnalyticsReport, Engagement, MeetingAnalytics, TimelineInterval};
use crate::features::recordings::summary::recorded_millis;
use crate::rounding::one_decimal;

const MINUTE: u64 = 60_000;

/// The lengths that the intervals of a timeline can have, in minutes. Longer ones are whole hours.
const INTERVAL_MINUTES: [u64; 6] = [1, 2, 5, 10, 15, 30];

/// The maximum number of intervals in a timeline.
const INTERVALS_MAX: u64 = 30;

pub(super) fn report(state: &State, meeting: &Meeting, held: &HeldOccurrence) -> AnalyticsReport {
    let (id, time) = (meeting.id, held.started_at..=held.ended_at);
    let attendees = state.attendees(meeting, held.started_at);
    let mut levels = [0; 3];
    let has_scores = state.shows_engagement(&meeting.tenant);
    for points in attendees.iter().filter(|_| has_scores).filter_map(|one| one.engagement(held)) {
        levels[engagement_level(points)] += 1;
    }
    let [high_engagement, medium_engagement, low_engagement] = levels;
    // Private messages are left out of every count.
    let public = state.messages(id).filter(|(_, message)| message.to.is_none());
    let messages: Vec<Timestamp> = public.map(|(_, one)| one.sent_at).filter(|at| time.contains(at)).collect();
    let questions: Vec<Timestamp> =
        state.questions(id).map(|one| one.asked_at).filter(|at| time.contains(at)).collect();
    let polls: Vec<&Poll> = state.polls(id).filter(|one| one.opened_at.is_some_and(|at| time.contains(&at))).collect();
    let recordings = state.recordings(id).filter(|one| time.contains(&one.started_at));
    let timeline = timeline(held, &attendees, &messages, &questions);
    let meeting_analytics = MeetingAnalytics {
        duration_minutes: held.millis() / MINUTE,
        peak_participants: timeline.iter().map(|interval| interval.participants).max().unwrap_or(0),
        average_participants: one_decimal(held.attended_ms, held.millis()),
        total_participants: held.people as usize,
        total_chat_messages: messages.len() as u64,
        total_polls: polls.len(),
        total_poll_votes: polls.iter().map(|poll| u64::from(state.tally(poll).voters)).sum(),
        total_questions: questions.len(),
        screen_share_duration: state.shared_millis_in(id, held) / MINUTE,
        recording_duration: recordings.map(|one| recorded_millis(one, held.ended_at)).sum::<u64>() / MINUTE,
        participant_engagement: Engagement { high_engagement, medium_engagement, low_engagement },
    };
    AnalyticsReport { meeting_analytics, timeline: Some(timeline) }
}

fn timeline(
    held: &HeldOccurrence,
    attendees: &[Attendee],
    messages: &[Timestamp],
    questions: &[Timestamp],
) -> Vec<TimelineInterval> {
    let step = interval_minutes(held.millis()) * MINUTE;
    let count = held.millis().div_ceil(step).max(1);
    let interval = |number: u64| {
        let offset = i64::try_from(number * step).unwrap_or(i64::MAX);
        let from = Timestamp::from_millis(held.started_at.millis().saturating_add(offset));
        TimelineInterval { from, participants: 0, messages: 0, questions: 0 }
    };
    let mut intervals: Vec<TimelineInterval> = (0..count).map(interval).collect();
    let place = |at: Timestamp| usize::try_from((at.millis_since(held.started_at) / step).min(count - 1)).unwrap_or(0);
    messages.iter().for_each(|at| intervals[place(*at)].messages += 1);
    questions.iter().for_each(|at| intervals[place(*at)].questions += 1);
    let counts = head_counts(attendees.iter().flat_map(|one| &one.visits));
    for (number, (from, people)) in counts.iter().enumerate() {
        // A count holds until just before the next one.
        let until = counts.get(number + 1).map_or(*from, |(next, _)| Timestamp::from_millis(next.millis() - 1));
        for interval in &mut intervals[place(*from)..=place(until.max(*from))] {
            interval.participants = interval.participants.max(*people);
        }
    }
    intervals
}

fn interval_minutes(length_ms: u64) -> u64 {
    let least = length_ms.div_ceil(INTERVALS_MAX * MINUTE);
    INTERVAL_MINUTES.into_iter().find(|minutes| *minutes >= least).unwrap_or_else(|| least.next_multiple_of(60))
}

/// The number of people after each join and leave, in the order of time.
fn head_counts<'v>(visits: impl Iterator<Item = &'v Visit>) -> Vec<(Timestamp, u32)> {
    // A visit lasts for at least a millisecond, so that every leave is sorted after its own join.
    let end = |visit: &Visit| visit.to.max(Timestamp::from_millis(visit.from.millis() + 1));
    let mut changes: Vec<(Timestamp, i32)> = visits.flat_map(|visit| [(visit.from, 1), (end(visit), -1)]).collect();
    changes.sort_unstable();
    let mut people = 0_u32;
    let count = |(at, change)| {
        people = people.saturating_add_signed(change);
        (at, people)
    };
    changes.into_iter().map(count).collect()
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::ParticipantId;

    use super::*;

    const fn minute(number: i64) -> Timestamp {
        Timestamp::from_millis(number * 60_000)
    }

    #[test]
    fn a_timeline_has_the_most_people_and_the_messages_of_each_interval() {
        let attendee = |visits: &[[i64; 2]]| Attendee {
            participant: ParticipantId::from_uuid(uuid::Uuid::nil()),
            visits: visits.iter().map(|[from, to]| Visit { from: minute(*from), to: minute(*to) }).collect(),
            activity: None,
        };
        let held = HeldOccurrence {
            started_at: minute(0),
            ended_at: minute(5),
            people: 3,
            attended_ms: 0,
            is_preparation: false,
        };
        let attendees = [attendee(&[[1, 5]]), attendee(&[[1, 2], [4, 5]]), attendee(&[[2, 3]])];
        let intervals = timeline(&held, &attendees, &[minute(1), minute(1), minute(5)], &[]);
        let figures: Vec<_> = intervals.iter().map(|one| (one.participants, one.messages)).collect();
        assert_eq!(figures, [(0, 0), (2, 2), (2, 0), (1, 0), (2, 1)]);
    }

    #[test]
    fn intervals_have_round_lengths() {
        assert_eq!([0, 30, 31, 90, 480, 2000].map(|minutes| interval_minutes(minutes * MINUTE)), [1, 1, 2, 5, 30, 120]);
    }
}
