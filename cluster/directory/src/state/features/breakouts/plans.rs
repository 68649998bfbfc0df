//! The groups that hosts prepare for the dates of a series. They become the breakout rooms when a host uses them.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{BREAKOUT_ROOMS_MAX, check_name};
use crate::format::struct_layout;
use crate::model::{BreakoutRoom, Breakouts, MeetingId, Participant, ParticipantId, RoomId, Timestamp};
use crate::state::content::{Archiving, Audience, Declaration, Erasure, Expiry, Hold, Limit, tables};
use crate::state::{Action, Applied, BreakoutRejection, Rejection, State};

/// The maximum number of dates with prepared groups: daily classes for a year.
pub const PLANNED_DATES_MAX: usize = 366;

/// The maximum number of people in the groups of a date. One group with all of them still fits into a stored value.
pub const PLANNED_MEMBERS_MAX: usize = 1_500;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedGroup {
    pub name: String,
    pub members: Vec<ParticipantId>,
}

struct_layout!(PlannedGroup { name, members });

tables!(PlannedGroups {
    planned_groups => (|_, group| group.members.clone()),
});

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::only(Action::ManageBreakoutRooms),
    permission: None,
    close: None,
    expiry: Expiry::WithOccurrence(|state, ends, inventory| {
        for (date, group) in state.planned_groups(ends.meeting) {
            let members = group.members.iter().copied();
            inventory.add(ends.at(date), members, move |state, ends| state.remove_plan(ends.meeting, date));
        }
    }),
    limit: Limit::OnWrite,
    hold: Hold::Exempt,
    archiving: Archiving::WITHOUT_SEGMENTS,
    erasure: Erasure {
        participant: State::leave_planned_groups,
        record: State::leave_planned_groups,
        ..Erasure::NOTHING
    },
    index: |_, _| (),
    check: |_| Ok(()),
};

impl State {
    /// The prepared groups of a meeting with their dates, earliest first.
    pub fn planned_groups(&self, meeting: MeetingId) -> impl Iterator<Item = (Timestamp, &PlannedGroup)> {
        self.planned_groups.prefixed(&meeting, None).map(|(((_, date), _), group)| (*date, &**group))
    }

    pub(super) fn plan_groups(
        &mut self,
        meeting: MeetingId,
        date: Timestamp,
        groups: &[Arc<PlannedGroup>],
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        groups.iter().try_for_each(|group| check_name(&group.name))?;
        let members = || groups.iter().flat_map(|group| &group.members);
        if groups.len() > BREAKOUT_ROOMS_MAX {
            return Err(BreakoutRejection::TooMany.into());
        }
        if members().count() > PLANNED_MEMBERS_MAX {
            return Err(Rejection::TooLarge);
        }
        if members().any(|id| self.is_erased(meeting, *id)) {
            return Err(Rejection::ParticipantNotFound);
        }
        let dates: BTreeSet<Timestamp> = self.planned_groups(meeting).map(|(date, _)| date).collect();
        if !groups.is_empty() && !dates.contains(&date) && dates.len() >= PLANNED_DATES_MAX {
            return Err(BreakoutRejection::TooManyPlans.into());
        }
        self.remove_plan(meeting, date);
        for (place, group) in (0..).zip(groups) {
            self.planned_groups.insert(((meeting, date), place), Arc::clone(group));
        }
        Ok(Applied::Done)
    }

    pub(super) fn use_planned_groups(&mut self, meeting: MeetingId, date: Timestamp) -> Result<Applied, Rejection> {
        if !self.unless_ended(meeting)?.features.breakout_rooms_enabled {
            return Err(BreakoutRejection::Disabled.into());
        }
        let settings = self.breakouts(meeting).cloned().unwrap_or_default();
        if settings.are_open() {
            return Err(BreakoutRejection::Open.into());
        }
        // The rooms are new, so that their earlier visitors can't read what these groups write.
        let planned = self.planned_groups.prefixed(&(meeting, date), None).map(|((_, place), group)| {
            let id = RoomId::from_uuid(self.derived_id(&place.to_be_bytes()));
            (BreakoutRoom { id, name: group.name.clone() }, Arc::clone(group))
        });
        let (rooms, groups): (Vec<BreakoutRoom>, Vec<Arc<PlannedGroup>>) = planned.unzip();
        if rooms.is_empty() {
            return Err(BreakoutRejection::NoPlan.into());
        }
        self.delete_breakouts(meeting);
        self.put_breakouts(meeting, Breakouts { rooms: rooms.clone(), ..settings });
        for (room, group) in rooms.iter().zip(groups) {
            self.assign_to_room(meeting, &group.members, Some(room.id))?;
        }
        Ok(Applied::Done)
    }

    fn remove_plan(&mut self, meeting: MeetingId, date: Timestamp) {
        for key in self.planned_groups.prefixed(&(meeting, date), None).map(|(key, _)| *key).collect::<Vec<_>>() {
            self.planned_groups.remove(&key);
        }
    }

    fn leave_planned_groups(&mut self, one: &Participant) {
        if !self.planned_groups(one.meeting).any(|(_, group)| group.members.contains(&one.id)) {
            return;
        }
        self.change_planned_groups(one.meeting, |group| PlannedGroup {
            name: group.name.clone(),
            members: group.members.iter().copied().filter(|id| *id != one.id).collect(),
        });
    }

    pub(super) fn change_planned_groups(&mut self, meeting: MeetingId, change: impl Fn(&PlannedGroup) -> PlannedGroup) {
        let all = self.planned_groups.prefixed(&meeting, None);
        let changed = all.filter_map(|(key, old)| Some((*key, change(old))).filter(|(_, new)| *new != **old));
        for (key, group) in changed.collect::<Vec<_>>() {
            self.planned_groups.insert(key, Arc::new(group));
        }
    }
}
