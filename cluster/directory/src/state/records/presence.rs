//! Tracks when each participant was in each room. This determines which recordings they may play and which captions
//! they may read.
//!
//! The participant record stores the first arrival and the last departure, which is enough for most people. A separate
//! row lists absences from the main room, but only for participants who leave and return, or who change rooms very
//! often. A lost connection that is resumed in time is not an absence.

use std::sync::Arc;

use crate::model::{Absence, MeetingId, Participant, ParticipantId, RoomId, Timestamp};
use crate::state::State;
use crate::state::invariant::ensure;

/// The maximum number of stored absences per participant. For a daily meeting, this covers several months.
pub(crate) const ABSENCES_MAX: usize = if cfg!(test) { 4 } else { 100 };

/// The end time of a period that is still ongoing; later than any real time.
pub(crate) const NOT_YET: Timestamp = Timestamp::from_millis(i64::MAX);

/// A period that a participant spent in one room of a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stay {
    /// The breakout room; `None` for the main room.
    pub room: Option<RoomId>,
    pub from: Timestamp,
    /// When the participant left the room; `None` while they are still there.
    pub to: Option<Timestamp>,
}

impl Stay {
    /// Whether this stay overlaps a period in a room. `to` is `None` if the period has not ended.
    #[must_use]
    pub fn overlaps(&self, room: Option<RoomId>, from: Timestamp, to: Option<Timestamp>) -> bool {
        self.room == room && to.is_none_or(|to| self.from <= to) && self.to.is_none_or(|left| left >= from)
    }
}

impl State {
    /// The periods that a participant spent in each room.
    #[must_use]
    pub fn stays_of(&self, who: &Participant) -> Vec<Stay> {
        let Some(mut since) = who.joined_at else { return Vec::new() };
        let end = |at: Option<Timestamp>| at.unwrap_or(NOT_YET);
        let visits = || self.room_visits_of(who.meeting, who.id);
        let mut elsewhere: Vec<(Timestamp, Timestamp)> =
            visits().map(|visit| (visit.entered_at, end(visit.left_at))).collect();
        elsewhere.extend(self.absences_of(who.meeting, who.id).iter().map(|absence| (absence.from, absence.to)));
        elsewhere.sort_unstable();

        let in_main_room = |from, to| Stay { room: None, from, to: Some(to).filter(|to| *to != NOT_YET) };
        let mut stays: Vec<Stay> =
            visits().map(|visit| Stay { room: Some(visit.room), from: visit.entered_at, to: visit.left_at }).collect();
        for (from, to) in &elsewhere {
            // Skip empty stays: a participant can enter or leave a breakout room without visiting the main room.
            if since < *from {
                stays.push(in_main_room(since, *from));
            }
            since = since.max(*to);
        }
        let left_at = end(who.left_at.filter(|_| who.session.is_none()));
        if since < left_at || elsewhere.is_empty() {
            stays.push(in_main_room(since, left_at));
        }
        stays
    }

    /// A participant's absences from a meeting, oldest first.
    #[must_use]
    pub fn absences_of(&self, meeting: MeetingId, participant: ParticipantId) -> &[Absence] {
        self.absences.get(&(meeting, participant)).map(|absences| &**absences).unwrap_or_default()
    }

    /// Records the absence of a participant who is returning now.
    pub(crate) fn record_absence(&mut self, who: &Participant) {
        // Cluster version 1 does not record absences.
        let left_at = who.left_at.filter(|left_at| *left_at < self.now && self.cluster_version() >= 2);
        let Some(from) = left_at else { return };
        self.add_absence((who.meeting, who.id), Absence { from, to: self.now });
    }

    /// Records a period in which a participant was not in the main room: they were either away, or on a breakout room
    /// visit whose record was evicted. If there are too many absences, the two closest are merged, so that an absent
    /// participant never counts as present.
    pub(crate) fn add_absence(&mut self, key: (MeetingId, ParticipantId), absence: Absence) {
        let mut absences = self.absences_of(key.0, key.1).to_vec();
        absences.insert(absences.partition_point(|one| one.from <= absence.from), absence);
        absences.dedup_by(|next, one| {
            let is_one = next.from <= one.to;
            if is_one {
                one.to = one.to.max(next.to);
            }
            is_one
        });
        if absences.len() > ABSENCES_MAX {
            if self.cluster_version() >= 3 {
                merge_closest(&mut absences);
            } else {
                self.drop_least_important(key.0, &mut absences);
            }
        }
        self.absences.insert(key, absences.into());
    }

    /// Limits absences in cluster version 2, by dropping the shortest one. Absences from earlier occurrences go first.
    fn drop_least_important(&self, meeting: MeetingId, absences: &mut Vec<Absence>) {
        let began = self.meeting(meeting).and_then(|meeting| meeting.started_at);
        let importance = |one: &Absence| (Some(one.to) >= began, one.to.millis_since(one.from));
        let least = absences.iter().enumerate().min_by_key(|(_, one)| importance(one));
        if let Some((place, _)) = least {
            absences.remove(place);
        }
    }

    pub(crate) fn remove_absences(&mut self, meeting: MeetingId, participant: ParticipantId) {
        self.absences.remove(&(meeting, participant));
    }

    /// Clamps the times of absences to `to`.
    pub(crate) fn correct_absences(&mut self, to: Timestamp) {
        let late = self.absences.iter().filter(|(_, all)| all.iter().any(|one| one.to > to));
        let corrected = |one: &Absence| Absence { from: one.from.min(to), to: one.to.min(to) };
        let late: Vec<(_, Arc<[Absence]>)> =
            late.map(|(key, all)| (*key, all.iter().map(corrected).collect())).collect();
        for (key, absences) in late {
            self.absences.insert(key, absences);
        }
    }

    pub(crate) fn check_absences(&self) -> Result<(), String> {
        for ((meeting, id), absences) in self.absences.iter() {
            let joined_at = self.participant(*meeting, *id).and_then(|one| one.joined_at);
            let times: Vec<_> =
                joined_at.into_iter().chain(absences.iter().flat_map(|one| [one.from, one.to])).collect();
            let is_bounded = (1..=ABSENCES_MAX).contains(&absences.len());
            ensure(joined_at.is_some() && is_bounded && times.is_sorted(), || {
                format!("{id} was away only after they had joined, and once at a time")
            })?;
        }
        Ok(())
    }
}

/// Merges the two absences with the shortest time between them.
fn merge_closest(absences: &mut Vec<Absence>) {
    let stay_before = |place: &usize| absences[*place].from.millis_since(absences[place - 1].to);
    if let Some(place) = (1..absences.len()).min_by_key(stay_before) {
        let later = absences.remove(place);
        absences[place - 1].to = later.to;
    }
}
