//! The occurrences of a meeting that were held, and who attended each of them.
//!
//! A meeting that is held once needs no rows: its record and its participant records say everything. A series reuses
//! those records, so it stores each occurrence when that ends: its totals, and one [`Attendee`] for each person. The
//! totals name nobody. They stay when a person is erased or the occurrence expires, and an archived meeting keeps a
//! copy of them in memory.

mod absentees;
pub(crate) mod content;
mod returns;

#[cfg(test)]
mod tests;

use std::ops::Range;
use std::sync::Arc;

pub use absentees::Absentee;
pub(crate) use returns::Return;

use crate::format::struct_layout;
use crate::model::{
    Activity, Meeting, MeetingId, MeetingStatus, Participant, ParticipantId, TenantId, Timestamp, UserId, Whiteboard,
};
use crate::state::State;
use crate::state::features::analytics::engagement::engagement;
use crate::state::index::is_live;

/// The maximum number of stored occurrences before cluster version 7. That many fit into the row of an archived meeting.
pub(crate) const OCCURRENCES_MAX: usize = if cfg!(test) { 5 } else { 1_000 };

/// The maximum from cluster version 7: a daily class for 27 years. A start is never refused, so the oldest are deleted.
const KEPT_OCCURRENCES_MAX: usize = 10 * OCCURRENCES_MAX;

/// The maximum number of attendees in all stored occurrences of a series before cluster version 7, times its
/// [allowance](State::allowance). The oldest occurrences lose their attendees first, and the latest one always keeps them.
pub(crate) const ATTENDEES_MAX: usize = if cfg!(test) { 8 } else { 50_000 };

/// The number of attendees in a row. The row still fits into a stored value if each of them has all possible visits.
const ATTENDEES_PER_ROW: usize = if cfg!(test) { 2 } else { 10 };

/// The maximum number of visits of one attendee. The shortest are dropped first.
const VISITS_MAX: usize = if cfg!(test) { 4 } else { 100 };

/// An occurrence that has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HeldOccurrence {
    pub started_at: Timestamp,
    pub ended_at: Timestamp,
    /// The number of people who attended.
    pub people: u32,
    /// The sum of the times that they attended.
    pub attended_ms: u64,
    /// See [`Meeting::is_preparation`].
    pub is_preparation: bool,
}

struct_layout!(HeldOccurrence { started_at, ended_at, people, attended_ms } since 6 { is_preparation });

/// What a series stores about an occurrence, apart from its attendees.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct StoredOccurrence {
    pub(crate) held: HeldOccurrence,
    /// The screen sharing time of the series up to the end of this occurrence.
    shared_so_far_ms: u64,
}

struct_layout!(StoredOccurrence { held, shared_so_far_ms });

/// The time from joining a meeting to leaving it. It includes breakout rooms and short losses of the connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Visit {
    pub from: Timestamp,
    pub to: Timestamp,
}

struct_layout!(Visit { from, to });

impl Visit {
    fn millis(&self) -> u64 {
        self.to.millis_since(self.from)
    }
}

/// One person's attendance of one occurrence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Attendee {
    pub participant: ParticipantId,
    /// Oldest first; never empty.
    pub visits: Vec<Visit>,
    /// Their activity in this occurrence. `None` if they returned to a series before cluster version 3, which only
    /// counted the activity of all occurrences together.
    pub activity: Option<Activity>,
}

struct_layout!(Attendee { participant, visits, activity });

impl Attendee {
    #[must_use]
    pub fn attended_ms(&self) -> u64 {
        self.visits.iter().map(Visit::millis).sum()
    }

    /// The engagement score from 0 to 100, if the activity is known.
    #[must_use]
    pub fn engagement(&self, held: &HeldOccurrence) -> Option<u64> {
        self.activity.map(|activity| engagement(&activity, held.millis()))
    }
}

impl HeldOccurrence {
    fn new(meeting: &Meeting, Visit { from, to }: Visit, attendees: &[Attendee]) -> Self {
        let people = u32::try_from(attendees.len()).unwrap_or(u32::MAX);
        let attended_ms = attendees.iter().map(Attendee::attended_ms).sum();
        Self { started_at: from, ended_at: to, people, attended_ms, is_preparation: meeting.is_preparation }
    }

    /// The duration in milliseconds.
    #[must_use]
    pub fn millis(&self) -> u64 {
        self.ended_at.millis_since(self.started_at)
    }
}

impl State {
    /// The occurrences of a meeting that have ended, oldest first. This also works while the meeting is archived. Of
    /// the occurrences that ended before cluster version 3, only the latest is known.
    #[must_use]
    pub fn held_occurrences(&self, meeting: MeetingId) -> Vec<HeldOccurrence> {
        let Some(record) = self.meeting(meeting) else {
            return self.archived_occurrences.get(&meeting).map(|all| all.to_vec()).unwrap_or_default();
        };
        let stored = self.occurrences.prefixed(&meeting, None).map(|(_, one)| one.held);
        let latest =
            self.unstored(record).map(|time| HeldOccurrence::new(record, time, &self.latest_attendees(meeting, time)));
        stored.chain(latest).collect()
    }

    /// The attendees of the occurrence that began at `started_at`, in the order of their ids. People whose data was
    /// erased, evicted or has expired are missing.
    #[must_use]
    pub fn attendees(&self, meeting: &Meeting, started_at: Timestamp) -> Vec<Attendee> {
        let mut all = if let Some(time) = self.unstored(meeting).filter(|time| time.from == started_at) {
            self.latest_attendees(meeting.id, time)
        } else {
            let mut stored = self.occurrences.prefixed(&meeting.id, None).rev();
            let key = stored.find(|(_, one)| one.held.started_at == started_at).map(|(key, _)| *key);
            key.iter().flat_map(|key| self.stored_attendees(key)).cloned().collect()
        };
        all.retain(|one| self.participant(meeting.id, one.participant).is_some_and(|record| !record.is_erased));
        all
    }

    /// One participant's attendance of each occurrence that has ended, oldest first.
    #[must_use]
    pub fn attendance_of(&self, who: &Participant) -> Vec<(Timestamp, Attendee)> {
        let stored = self.occurrences.prefixed(&who.meeting, None).filter_map(|(key, one)| {
            let attendee = self.stored_attendees(key).find(|attendee| attendee.participant == who.id)?;
            Some((one.held.started_at, attendee.clone()))
        });
        let time = self.meeting(who.meeting).and_then(|record| self.unstored(record));
        stored.chain(time.and_then(|time| Some((time.from, self.latest_attendance(who, time)?)))).collect()
    }

    /// The screen sharing time of an occurrence in milliseconds. For the oldest known occurrence of a series, it
    /// includes all earlier ones.
    #[must_use]
    pub fn shared_millis_in(&self, meeting: MeetingId, held: &HeldOccurrence) -> u64 {
        let stored = || self.occurrences.prefixed(&meeting, None).map(|(_, one)| one);
        let before = stored().take_while(|one| one.held != *held).last().map_or(0, |one| one.shared_so_far_ms);
        let own = stored().find(|one| one.held == *held).map(|one| one.shared_so_far_ms);
        own.unwrap_or_else(|| self.screen_sharing_millis(meeting, held.ended_at)).saturating_sub(before)
    }

    /// Whether a whiteboard was in use at or after `time`. Its elements have no times, so a change counts if it came
    /// after the last occurrence that ended before `time`.
    #[must_use]
    pub fn is_whiteboard_used_since(&self, whiteboard: &Whiteboard, time: Timestamp) -> bool {
        let mut stored = self.occurrences.prefixed(&whiteboard.meeting, None).rev();
        let end = stored.find(|(_, one)| one.held.ended_at < time).map(|((_, revision), _)| *revision);
        let is_changed_after = |end| self.elements(whiteboard.id).any(|(_, element)| element.revision > end);
        whiteboard.created_at >= time || end.is_none_or(is_changed_after)
    }

    fn stored_attendees<'s>(&'s self, occurrence: &(MeetingId, u64)) -> impl Iterator<Item = &'s Attendee> + use<'s> {
        self.attendees.prefixed(occurrence, None).flat_map(|(_, row)| row.iter())
    }

    /// The time of the latest occurrence, if it has ended and is not stored.
    fn unstored(&self, meeting: &Meeting) -> Option<Visit> {
        let (from, to) = meeting.started_at.zip(meeting.ended_at).filter(|_| !is_live(meeting))?;
        (!self.occurrences.contains_key(&self.latest_key(meeting))).then_some(Visit { from, to })
    }

    /// The key of the latest occurrence of a meeting that is not live. Its room lost its home when it ended.
    fn latest_key(&self, meeting: &Meeting) -> (MeetingId, u64) {
        (meeting.id, self.room(meeting.room).map_or(0, |room| room.home_epoch))
    }

    fn latest_attendees(&self, meeting: MeetingId, time: Visit) -> Vec<Attendee> {
        self.participants(meeting).filter_map(|who| self.latest_attendance(who, time)).collect()
    }

    /// Stores the latest occurrence of a meeting that can start again, unless it is stored already.
    pub(crate) fn record_occurrence(&mut self, series: &Meeting) {
        // Older cluster versions don't store occurrences.
        let is_stored = series.status == MeetingStatus::Scheduled && self.cluster_version() >= 3;
        let Some(time) = self.unstored(series).filter(|_| is_stored) else { return };
        let (key, mut attendees) = (self.latest_key(series), self.latest_attendees(series.id, time));
        let held = HeldOccurrence::new(series, time, &attendees);
        let shared_so_far_ms = self.screen_sharing_millis(series.id, time.to);
        self.occurrences.insert(key, StoredOccurrence { held, shared_so_far_ms });
        attendees.retain(|one| self.participant(series.id, one.participant).is_some_and(|record| !record.is_erased));
        for (number, row) in (0..).zip(attendees.chunks(ATTENDEES_PER_ROW)) {
            self.attendees.insert((key, number), row.into());
        }
        self.returns.remove_meeting(series.id);
        self.evict_occurrences(series.id);
    }

    pub(crate) fn evict_occurrences(&mut self, series: MeetingId) {
        let newest_first: Vec<_> = self.occurrences.prefixed(&series, None).rev().map(|(key, _)| *key).collect();
        let (occurrences_max, attendees_max) = if self.evicts_content() {
            (OCCURRENCES_MAX, ATTENDEES_MAX * self.allowance(series))
        } else {
            (KEPT_OCCURRENCES_MAX, usize::MAX)
        };
        let mut attendees = 0;
        for (place, key) in newest_first.into_iter().enumerate() {
            attendees += self.stored_attendees(&key).count();
            if place >= occurrences_max || place > 0 && attendees > attendees_max {
                self.remove_attendees(key);
            }
            if place >= occurrences_max {
                self.occurrences.remove(&key);
            }
        }
    }

    /// Whether the totals of a meeting's occurrences don't fit into the row that keeps them while it is archived.
    pub(crate) fn has_too_many_occurrences_for_archive(&self, meeting: MeetingId) -> bool {
        self.occurrences.prefixed(&meeting, None).nth(OCCURRENCES_MAX).is_some()
    }

    /// The stored occurrences of a series that have attendees, each with its end.
    pub(crate) fn attended_occurrences(&self, series: MeetingId) -> impl Iterator<Item = (u64, Timestamp)> {
        let all = self.occurrences.prefixed(&series, None);
        all.filter(|(key, _)| self.stored_attendees(key).next().is_some()).map(|(key, one)| (key.1, one.held.ended_at))
    }

    pub(crate) fn remove_attendees(&mut self, occurrence: (MeetingId, u64)) {
        for key in self.attendees.prefixed(&occurrence, None).map(|(key, _)| *key).collect::<Vec<_>>() {
            self.attendees.remove(&key);
        }
    }

    /// Deletes a participant's attendance of all occurrences.
    pub(crate) fn erase_attendance(&mut self, meeting: MeetingId, id: ParticipantId) {
        self.returns.remove(&(meeting, id));
        let rows =
            self.attendees.prefixed(&meeting, None).filter(|(_, row)| row.iter().any(|one| one.participant == id));
        let others = |row: &[Attendee]| row.iter().filter(|one| one.participant != id).cloned().collect();
        let rows: Vec<(_, Arc<[Attendee]>)> = rows.map(|(key, row)| (*key, others(row))).collect();
        for (key, row) in rows {
            if row.is_empty() {
                self.attendees.remove(&key);
            } else {
                self.attendees.insert(key, row);
            }
        }
    }

    /// Keeps the totals of a meeting in memory while it is archived.
    pub(crate) fn keep_held_occurrences(&mut self, meeting: MeetingId) {
        let held = self.held_occurrences(meeting);
        if !held.is_empty() {
            self.archived_occurrences.insert(meeting, held.into());
        }
    }

    /// The occurrences of a tenant's meetings that began in a period and have ended, with the creator of each meeting.
    /// Preparation is left out.
    pub fn held_in<'s>(
        &'s self,
        tenant: &'s TenantId,
        period: &'s Range<Timestamp>,
    ) -> impl Iterator<Item = (UserId, Vec<HeldOccurrence>)> {
        let within = move |all: &[HeldOccurrence]| {
            let found: Vec<_> =
                all.iter().filter(|one| period.contains(&one.started_at) && !one.is_preparation).copied().collect();
            Some(found).filter(|found| !found.is_empty())
        };
        let resident = self.meetings().filter(move |one| one.tenant == *tenant && one.started_at.is_some());
        let resident = resident
            .filter_map(move |one| within(&self.held_occurrences(one.id)).map(|all| (one.creator.clone(), all)));
        let archived = self.archived_occurrences.iter().filter_map(move |(id, all)| {
            let all = within(all)?;
            Some((self.creator_in(tenant, *id)?, all))
        });
        resident.chain(archived)
    }
}
