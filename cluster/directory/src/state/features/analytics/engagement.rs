//! Engagement: each participant's activity in a meeting, and the totals over all attendees.
//!
//! The **engagement** of a participant is a score from 0 to 100: 50 points for the share of the meeting that they
//! attended, 20 for the share with their camera on, 10 for the share with their microphone on, and 4 for each
//! contribution, up to 20. Contributions are chat messages, raised hands, reactions, votes in polls, and questions. The
//! engagement is high from 60 points and medium from 30.
//!
//! A recurring meeting has records of everyone who ever attended. Once a participant has left, their score only falls
//! as the meeting gets longer. The index therefore stores totals for departed participants ([`DepartedTotals`]),
//! including the maximum meeting length at which each participant still reaches each level.

use std::sync::Arc;

use crate::model::{Activity, MeetingId, Participant, ParticipantId, Timestamp};
use crate::state::index::Index;
use crate::state::{CallbackKind, RoomSettings, State};

/// The minimum scores for high and medium engagement.
const LEVELS: [u64; 2] = [60, 30];

/// The totals over everyone who has attended a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Attendance {
    pub people: usize,
    /// The total time that they were connected, in milliseconds.
    pub connected: u64,
    /// The number of chat messages that they have sent.
    pub messages: u64,
    /// The number of people with high, medium and low engagement.
    pub engagement: [usize; 3],
}

/// The totals over participants who attended a meeting and are no longer connected.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct DepartedTotals {
    people: usize,
    connected: u64,
    messages: u64,
    /// For each of [`LEVELS`], the maximum meeting length at which each participant still reaches that level.
    lengths: [SortedNumbers; 2],
}

impl State {
    /// The activity of a participant who raises their hand.
    pub(crate) fn activity_with_hand(&self, one: &Participant) -> Activity {
        Activity { hands: self.one_more(one.meeting, one.activity.hands), ..one.activity.with_contribution() }
    }

    /// The activity of a participant who reacts. `None` if that changes nothing, because the counts are at their cap.
    #[must_use]
    pub fn activity_with_reaction(&self, one: &Participant) -> Option<Activity> {
        let reactions = self.one_more(one.meeting, one.activity.reactions);
        Some(Activity { reactions, ..one.activity.with_contribution() }).filter(|new| *new != one.activity)
    }

    /// Only a platform's callback reads the separate counts, so other meetings don't store them.
    fn one_more(&self, meeting: MeetingId, count: u8) -> u8 {
        let wants_them = |room: &Arc<RoomSettings>| room.callbacks.iter().any(|one| one.0 == CallbackKind::Analytics);
        let is_counted = self.cluster_version() >= 6 && self.room_settings.get(&meeting).is_some_and(wants_them);
        count + u8::from(is_counted && u32::from(count) < Activity::MAX_CONTRIBUTIONS)
    }

    /// Counts a vote or question. Does nothing once the participant's contributions have reached the cap.
    pub(crate) fn count_contribution(&mut self, meeting: MeetingId, id: ParticipantId) {
        let participant = self.participant(meeting, id).filter(|one| can_contribute(one)).cloned();
        if let Some(participant) = participant {
            self.put_participant(Participant { activity: participant.activity.with_contribution(), ..participant });
        }
    }

    /// The attendance totals at `now` for a meeting of `length` milliseconds. Iterates only over connected
    /// participants.
    #[must_use]
    pub fn attendance(&self, meeting: MeetingId, now: Timestamp, length: u64) -> Attendance {
        let mut sums = self.index.departed.get(&meeting).map(|gone| gone.attendance(length)).unwrap_or_default();
        for one in self.connected(meeting) {
            let activity = one.activity.until(now.max(one.activity.counted), one.session.as_ref());
            let points = engagement(&activity, length);
            sums.people += 1;
            sums.connected += activity.connected;
            sums.messages += u64::from(activity.messages);
            sums.engagement[engagement_level(points)] += 1;
        }
        sums
    }
}

impl Index {
    /// Updates [`DepartedTotals`] after a participant record has changed.
    pub(crate) fn change_departed(&mut self, old: Option<&Participant>, new: Option<&Participant>) {
        let Some(meeting) = old.or(new).map(|one| one.meeting) else { return };
        let [old, new] = [old, new].map(|one| one.and_then(final_activity));
        if old == new {
            return;
        }
        let mut sums = self.departed.get(&meeting).cloned().unwrap_or_default();
        old.iter().for_each(|activity| sums.remove(activity));
        new.iter().for_each(|activity| sums.add(activity));
        if sums.people == 0 {
            self.departed.remove(&meeting);
        } else {
            self.departed.insert(meeting, sums);
        }
    }
}

/// The activity of a participant who attended the meeting and is no longer connected.
fn final_activity(participant: &Participant) -> Option<Activity> {
    let is_gone = participant.joined_at.is_some() && participant.session.is_none();
    is_gone.then_some(Activity { counted: Timestamp::default(), ..participant.activity })
}

impl DepartedTotals {
    fn add(&mut self, activity: &Activity) {
        self.people += 1;
        self.connected += activity.connected;
        self.messages += u64::from(activity.messages);
        for (numbers, points) in self.lengths.iter_mut().zip(LEVELS) {
            numbers.insert(longest_meeting(activity, points));
        }
    }

    fn remove(&mut self, activity: &Activity) {
        self.people -= 1;
        self.connected -= activity.connected;
        self.messages -= u64::from(activity.messages);
        for (numbers, points) in self.lengths.iter_mut().zip(LEVELS) {
            numbers.remove(longest_meeting(activity, points));
        }
    }

    fn attendance(&self, length: u64) -> Attendance {
        // If `length` is 0, everyone has low engagement, because contributions alone can't reach the medium level.
        let [high, medium] =
            self.lengths.each_ref().map(|numbers| if length == 0 { 0 } else { numbers.count_from(length) });
        let engagement = [high, medium - high, self.people - medium];
        Attendance { people: self.people, connected: self.connected, messages: self.messages, engagement }
    }
}

/// Whether another contribution would raise the participant's score.
const fn can_contribute(participant: &Participant) -> bool {
    participant.activity.contributions < Activity::MAX_CONTRIBUTIONS
}

/// The place of a score in [`Attendance::engagement`].
#[must_use]
pub fn engagement_level(points: u64) -> usize {
    LEVELS.iter().position(|least| points >= *least).unwrap_or(LEVELS.len())
}

/// The engagement in a meeting of `length` milliseconds, in points.
pub(crate) fn engagement(activity: &Activity, length: u64) -> u64 {
    let share = |part: u64, most: u64| part.saturating_mul(most).checked_div(length).unwrap_or(0).min(most);
    share(activity.connected, 50)
        + share(activity.camera, 20)
        + share(activity.microphone, 10)
        + u64::from(activity.messages.saturating_add(activity.contributions).min(5) * 4)
}

/// The maximum meeting length, in milliseconds, at which `activity` still scores `points`; 0 if it never does.
fn longest_meeting(activity: &Activity, points: u64) -> u64 {
    let Activity { connected, camera, microphone, .. } = *activity;
    // Upper bound for the binary search: in any longer meeting, the time shares yield less than ten points.
    let times = [connected.saturating_mul(5), camera.saturating_mul(2), microphone];
    let (mut reached, mut missed) = (0, times.into_iter().fold(1, u64::saturating_add));
    while missed - reached > 1 {
        let middle = reached + (missed - reached) / 2;
        if engagement(activity, middle) >= points {
            reached = middle;
        } else {
            missed = middle;
        }
    }
    reached
}

/// A sorted list of numbers, split into parts that are shared between clones. It can count the numbers above a
/// threshold without visiting each of them.
#[derive(Debug, Clone, Default)]
struct SortedNumbers(Vec<Arc<Vec<u64>>>);

/// The maximum length of a part. A change copies one part and the list of references to all parts.
const PART: usize = if cfg!(test) { 4 } else { 512 };

/// Compares the numbers only, because equal lists can be split into parts differently.
impl PartialEq for SortedNumbers {
    fn eq(&self, other: &Self) -> bool {
        let all = |numbers: &Self| numbers.0.iter().flat_map(|part| part.iter().copied()).collect::<Vec<u64>>();
        all(self) == all(other)
    }
}

impl SortedNumbers {
    /// The index of the first part whose last element is at least `number`.
    fn part_of(&self, number: u64) -> usize {
        self.0.partition_point(|part| part.last().is_some_and(|last| *last < number))
    }

    fn insert(&mut self, number: u64) {
        // A number larger than all others goes into the last part.
        let place = self.part_of(number).min(self.0.len().saturating_sub(1));
        let Some(part) = self.0.get_mut(place) else { return self.0.push(Arc::new(vec![number])) };
        let part = Arc::make_mut(part);
        part.insert(part.partition_point(|one| *one < number), number);
        if part.len() > PART {
            let rest = part.split_off(PART / 2);
            self.0.insert(place + 1, Arc::new(rest));
        }
    }

    fn remove(&mut self, number: u64) {
        let place = self.part_of(number);
        let Some(part) = self.0.get_mut(place) else { return };
        let part = Arc::make_mut(part);
        if let Ok(at) = part.binary_search(&number) {
            part.remove(at);
        }
        if part.is_empty() {
            self.0.remove(place);
        }
    }

    /// How many numbers are at least `least`.
    fn count_from(&self, least: u64) -> usize {
        let first = self.part_of(least);
        let smaller = self.0.get(first).map_or(0, |part| part.partition_point(|one| *one < least));
        self.0[first..].iter().map(|part| part.len()).sum::<usize>() - smaller
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn did(connected: u64, camera: u64, microphone: u64, messages: u32) -> Activity {
        let counted = Timestamp::from_millis(0);
        Activity { connected, camera, microphone, messages, contributions: 0, hands: 0, reactions: 0, counted }
    }

    fn levels(all: &[Activity], length: u64) -> [usize; 3] {
        let mut departed = DepartedTotals::default();
        all.iter().for_each(|activity| departed.add(activity));
        departed.attendance(length).engagement
    }

    #[test]
    fn engagement_is_as_documented() {
        let all = [did(100, 100, 0, 0), did(100, 0, 0, 3), did(100, 0, 0, 0), did(50, 0, 0, 1), did(0, 0, 0, 0)];
        assert_eq!(levels(&all, 100), [2, 1, 2]);
        let also = |contributions, activity| Activity { contributions, ..activity };
        let contributing = [also(3, did(100, 0, 0, 0)), also(1, did(100, 0, 0, 1)), also(5, did(0, 0, 0, 9))];
        assert_eq!(levels(&contributing, 100), [1, 1, 1]);
        assert_eq!(levels(&all, 0), [0, 0, 5]);
    }

    #[test]
    fn totals_match_the_individual_scores() {
        let all: Vec<Activity> =
            (0..60).map(|n| did(n * 1_700, n % 7 * 900, n % 5 * 1_100, u32::try_from(n % 4).unwrap())).collect();
        for length in [1, 999, 10_000, 60_000, 100_300, 200_000, 1 << 40] {
            let points: Vec<u64> = all.iter().map(|activity| engagement(activity, length)).collect();
            let reaching = |least: u64| points.iter().filter(|points| **points >= least).count();
            let (high, medium) = (reaching(60), reaching(30));
            assert_eq!(levels(&all, length), [high, medium - high, all.len() - medium], "{length}");
        }
    }

    #[test]
    fn people_who_return_are_no_longer_counted_as_departed() {
        let mut departed = DepartedTotals::default();
        let all: Vec<Activity> = (0..40).map(|n| did(n % 8 * 1_000, 0, 0, 1)).collect();
        all.iter().for_each(|activity| departed.add(activity));
        let (gone, left) = all.split_at(25);
        gone.iter().for_each(|activity| departed.remove(activity));
        let mut expected = DepartedTotals::default();
        left.iter().rev().for_each(|activity| expected.add(activity));
        assert_eq!(departed, expected);
        left.iter().for_each(|activity| departed.remove(activity));
        assert_eq!(departed, DepartedTotals::default());
    }
}
