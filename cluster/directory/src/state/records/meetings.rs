//! Lookups of meetings and their rooms.

use std::sync::Arc;

use crate::model::{
    Breakouts, Idle, Meeting, MeetingId, MeetingStatus, MeetingType, MovedOccurrence, PersonalRoom, Room, RoomId,
    TenantId, Timestamp, UserId,
};
use crate::state::features::meetings::vacancies::Vacancy;
use crate::state::index::is_live;
use crate::state::{Rejection, State};

/// The first cluster version with idle meetings.
const IDLE_SINCE_VERSION: u8 = 6;

/// After this many occurrences, a series may keep as much more as a single meeting keeps in all.
const DATES_PER_ALLOWANCE: u32 = 10;

/// Readers load a whole list, which bounds [`State::allowance`].
const ALLOWANCE_MAX: u32 = 10;

impl State {
    /// The record of a resident meeting. [`Self::listed_meeting`] also finds archived ones.
    #[must_use]
    pub fn meeting(&self, id: MeetingId) -> Option<&Meeting> {
        self.meetings.get(&id).map(|meeting| &**meeting)
    }

    /// All resident meetings, oldest first.
    pub fn meetings(&self) -> impl DoubleEndedIterator<Item = &Meeting> {
        self.meetings.values().map(|meeting| &**meeting)
    }

    #[must_use]
    pub fn room(&self, id: RoomId) -> Option<&Room> {
        self.rooms.get(&id)
    }

    /// Whether `occurrence` is the latest occurrence of a meeting; see [`crate::model::Meeting::occurrence`].
    #[must_use]
    pub fn is_of_latest_occurrence(&self, meeting: MeetingId, occurrence: u32) -> bool {
        self.meeting(meeting).is_some_and(|record| {
            let ended = u32::from(!is_live(record));
            occurrence + ended >= record.occurrence
        })
    }

    /// Notes that the live occurrence is more than [preparation](Meeting::is_preparation). The revision stays unchanged,
    /// so that a join never makes a conditional update fail.
    pub(crate) fn end_preparation(&mut self, id: MeetingId) {
        if let Some(meeting) = self.meeting(id).filter(|meeting| meeting.is_preparation) {
            let meeting = Meeting { is_preparation: false, ..meeting.clone() };
            self.meetings.insert(id, Arc::new(meeting));
        }
    }

    /// When the content of the next or live occurrence begins. Limits that hold for each date count from then.
    pub(crate) fn date_start(&self, id: MeetingId) -> Option<Timestamp> {
        let meeting = self.meeting(id).filter(|one| self.cluster_version() >= 6 && one.has_several_occurrences())?;
        meeting.ended_at.or(meeting.started_at)
    }

    /// The start of an occurrence by the rule of its series. What is prepared has this time, and so follows a move.
    #[must_use]
    pub fn ruled_start(&self, id: MeetingId, start: Timestamp) -> Timestamp {
        self.moves(id).find(|one| one.to == start).map_or(start, |one| one.from)
    }

    /// The inverse of [`Self::ruled_start`].
    #[must_use]
    pub fn moved_start(&self, id: MeetingId, ruled: Timestamp) -> Timestamp {
        self.moves(id).find(|one| one.from == ruled).map_or(ruled, |one| one.to)
    }

    fn moves(&self, id: MeetingId) -> impl Iterator<Item = &MovedOccurrence> {
        self.meeting(id).and_then(|meeting| meeting.recurrence.as_ref()).into_iter().flat_map(|rule| &rule.moved)
    }

    /// The factor for the capacity of a meeting's lists. It grows with a series, so that a year of classes fits.
    #[must_use]
    pub fn allowance(&self, id: MeetingId) -> usize {
        let dates = self.meeting(id).filter(|_| self.cluster_version() >= 6).map_or(0, |one| one.occurrence);
        (1 + dates / DATES_PER_ALLOWANCE).min(ALLOWANCE_MAX) as usize
    }

    /// Returns the meeting, or an error if it has ended.
    pub(crate) fn unless_ended(&self, meeting: MeetingId) -> Result<&Meeting, Rejection> {
        let record = self.meetings.get(&meeting).ok_or(Rejection::MeetingNotFound)?;
        match record.status {
            MeetingStatus::Ended => Err(Rejection::MeetingEnded),
            MeetingStatus::Scheduled | MeetingStatus::Live | MeetingStatus::Paused => Ok(record),
        }
    }

    /// The tenant of a meeting, resident or archived.
    #[must_use]
    pub fn tenant_of_meeting(&self, id: MeetingId) -> Option<TenantId> {
        self.meeting(id).map(|one| one.tenant.clone()).or_else(|| Some(self.archive(id)?.owner().0))
    }

    /// The breakout rooms of a meeting, if it has any.
    #[must_use]
    pub fn breakouts(&self, meeting: MeetingId) -> Option<&Breakouts> {
        self.breakouts.get(&meeting).map(|breakouts| &**breakouts)
    }

    #[must_use]
    pub fn personal_room(&self, tenant: &TenantId, user: &UserId) -> Option<&PersonalRoom> {
        self.personal_rooms.get(&(tenant.clone(), user.clone()))
    }

    /// Whether a meeting is a visit to a personal room.
    #[must_use]
    pub fn is_personal(&self, meeting: &Meeting) -> bool {
        // Cluster version 3 does not mark visits, and a room refers only to its latest one.
        let is_past_visit = || meeting.status == MeetingStatus::Ended && meeting.name == PersonalRoom::TITLE;
        let is_visit_to = |room: &PersonalRoom| room.meeting == Some(meeting.id) || is_past_visit();
        meeting.is_personal || self.personal_room(&meeting.tenant, &meeting.creator).is_some_and(is_visit_to)
    }

    /// Whether commands follow the rules of a personal room. Cluster version 3 treats visits like other meetings.
    pub(crate) fn keeps_visitors_apart(&self, meeting: MeetingId) -> bool {
        self.cluster_version() >= 4 && self.meeting(meeting).is_some_and(|record| self.is_personal(record))
    }

    /// Whether meetings that nobody ends become dormant and expire.
    #[must_use]
    pub fn tracks_idle_meetings(&self) -> bool {
        self.cluster_version() >= IDLE_SINCE_VERSION
    }

    /// The time from which retention counts: when a meeting ended, or else when it was last used or planned to be. `None`
    /// for a meeting that is in use, and for a series that can start again.
    #[must_use]
    pub fn over_since(&self, meeting: &Meeting) -> Option<Timestamp> {
        if meeting.meeting_type == MeetingType::Recurring || !self.tracks_idle_meetings() {
            return meeting.over_since();
        }
        match meeting.status {
            MeetingStatus::Live | MeetingStatus::Paused => Some(meeting.idle?.since).max(meeting.planned_end()),
            MeetingStatus::Scheduled | MeetingStatus::Ended => meeting.over_since().or_else(|| {
                // It has no planned time, and never started.
                let upgrade = self.retention_starts.iter().next_back().filter(|(index, _)| meeting.revision < **index);
                Some(meeting.updated_at).max(upgrade.map(|(_, at)| *at))
            }),
        }
    }

    /// Changes nothing that clients see, so the revision stays and there is no event.
    pub(crate) fn set_idle(&mut self, id: MeetingId, idle: Option<Idle>) {
        let Some(old) = self.meeting(id).filter(|one| one.idle != idle) else { return };
        let (had_home, meeting) = (needs_home(old), Meeting { idle, ..old.clone() });
        if needs_home(&meeting) != had_home {
            let home = if had_home { None } else { self.home_for(meeting.room) };
            self.put_room(Room { id: meeting.room, meeting: id, home, home_epoch: self.revision }, !had_home);
        }
        self.meetings.insert(id, Arc::new(meeting));
    }

    /// Starts or restarts the time after which the meeting is deserted, if it is empty.
    pub(crate) fn note_if_empty(&mut self, meeting: MeetingId) {
        let now = Some(self.now);
        if self.visible(meeting).next().is_none() {
            self.change_vacancy(meeting, |one| (one.empty_since, one.is_cleared) = (now, false));
            self.set_idle(meeting, None);
        }
    }

    pub(crate) fn change_vacancy(&mut self, meeting: MeetingId, change: impl FnOnce(&mut Vacancy)) {
        if self.cluster_version() < 5 || !self.meeting(meeting).is_some_and(is_live) {
            return;
        }
        let old = self.vacancies.get(&meeting).cloned().unwrap_or_default();
        let mut new = old.clone();
        change(&mut new);
        if new == old {
            return;
        }
        if new == Vacancy::default() {
            self.vacancies.remove(&meeting);
        } else {
            self.vacancies.insert(meeting, new);
        }
    }
}

/// Whether a meeting's room has a home. A dormant one has none, so that its archive does not depend on the nodes.
pub(crate) fn needs_home(meeting: &Meeting) -> bool {
    is_live(meeting) && !meeting.is_dormant()
}
