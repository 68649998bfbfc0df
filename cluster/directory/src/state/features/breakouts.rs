//! Breakout rooms: groups within a meeting that neither see nor hear each other.
//!
//! One record stores a meeting's rooms and their settings. Each participant's current and assigned room is in the
//! participant record ([`assignment`]). Rooms can exist before and after the meeting, but participants can enter them
//! only while they are open. The leader closes them when their time is up.

mod assignment;
pub(crate) mod plans;
pub(crate) mod rejection;
mod visits;

#[cfg(test)]
pub(crate) mod tests;

use std::sync::Arc;

use self::plans::PlannedGroup;
use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Author, BreakoutPermissions, BreakoutRoom, Breakouts, MeetingId, ParticipantId, RoomId, RoomVisit, Timestamp,
};
use crate::state::index::{Index, is_live};
use crate::state::invariant::ensure;
use crate::state::{
    Applied, BreakoutRejection, Command, EventKind, FeatureCommand, Growth, Hooks, MeetingList, Properties, Rejection,
    State,
};

/// The maximum number of breakout rooms in a meeting.
pub const BREAKOUT_ROOMS_MAX: usize = 100;

/// The maximum size of a room's name in bytes: 60 characters in any script. The names of all rooms have to fit into one value
/// of the store (32 KiB).
const NAME_MAX: usize = 240;

const _: () = assert!(BREAKOUT_ROOMS_MAX * (NAME_MAX + 24) < 28 * 1024, "the record fits into one value of the store");

/// A command about the breakout rooms of a meeting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BreakoutCommand {
    /// Adds rooms. The proposer generates their ids.
    Create {
        meeting: MeetingId,
        rooms: Vec<BreakoutRoom>,
    },
    Rename {
        meeting: MeetingId,
        room: RoomId,
        name: String,
    },
    /// Deletes one room, or all. Their participants return to the main room. Has no effect if the room doesn't exist.
    Delete {
        meeting: MeetingId,
        room: Option<RoomId>,
    },
    Update {
        meeting: MeetingId,
        patch: BreakoutPatch,
    },
    /// Assigns participants to a room, or clears their assignment. If the rooms are open, they move immediately.
    Assign {
        meeting: MeetingId,
        participants: Vec<ParticipantId>,
        room: Option<RoomId>,
    },
    /// Distributes participants randomly and evenly over the rooms.
    Distribute {
        meeting: MeetingId,
        /// The same seed leads to the same result.
        seed: u64,
        /// Whether to reassign participants who already have a room.
        everyone: bool,
    },
    /// Moves a participant to a room of their choice, or back to the main room.
    Enter {
        meeting: MeetingId,
        participant: ParticipantId,
        room: Option<RoomId>,
    },
    /// Asks the hosts to come to a participant's room, or withdraws the request.
    AskForHelp {
        meeting: MeetingId,
        participant: ParticipantId,
        asks: bool,
    },
    /// Closes the rooms if their time is up.
    CloseDue {
        meeting: MeetingId,
    },
    /// Replaces the groups that are prepared for the occurrence that starts at `date`.
    Plan {
        meeting: MeetingId,
        date: Timestamp,
        groups: Vec<Arc<PlannedGroup>>,
    },
    /// Replaces the rooms and their assignments with the groups of a date.
    UsePlan {
        meeting: MeetingId,
        date: Timestamp,
    },
}

/// Changes to the settings of breakout rooms. Fields with `None` stay as they are.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct BreakoutPatch {
    pub people_choose: Option<bool>,
    pub people_may_return: Option<bool>,
    pub assigns_latecomers: Option<bool>,
    /// Whether the rooms are open.
    pub open: Option<bool>,
    /// Milliseconds until the open rooms close. `Some(None)` keeps them open until a host closes them.
    pub closes_in: Option<Option<u64>>,
}

struct_layout!(BreakoutPermissions { share_screen, draw });
struct_layout!(BreakoutRoom { id, name });
struct_layout!(Breakouts { rooms, people_choose, people_may_return, assigns_latecomers, opened_at, closes_at });
struct_layout!(RoomVisit { room, name, entered_at, left_at });
struct_layout!(BreakoutPatch { people_choose, people_may_return, assigns_latecomers, open, closes_in });
enum_layout!(BreakoutCommand {
    0 since 2: Create { meeting, rooms },
    1 since 2: Rename { meeting, room, name },
    2 since 2: Delete { meeting, room },
    3 since 2: Update { meeting, patch },
    4 since 2: Assign { meeting, participants, room },
    5 since 2: Distribute { meeting, seed, everyone },
    6 since 2: Enter { meeting, participant, room },
    7 since 2: AskForHelp { meeting, participant, asks },
    8 since 2: CloseDue { meeting },
    9 since 6: Plan { meeting, date, groups },
    10 since 6: UsePlan { meeting, date },
});

impl FeatureCommand for BreakoutCommand {
    fn meeting(&self) -> Option<MeetingId> {
        let (Self::Create { meeting, .. }
        | Self::Rename { meeting, .. }
        | Self::Delete { meeting, .. }
        | Self::Update { meeting, .. }
        | Self::Assign { meeting, .. }
        | Self::Distribute { meeting, .. }
        | Self::Enter { meeting, .. }
        | Self::AskForHelp { meeting, .. }
        | Self::Plan { meeting, .. }
        | Self::UsePlan { meeting, .. }
        | Self::CloseDue { meeting, .. }) = self;
        Some(*meeting)
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Create { meeting, .. } | Self::UsePlan { meeting, .. } => {
                Properties::audited_in("breakout_rooms.create", *meeting)
            }
            Self::Plan { meeting, .. } => Properties::audited_in("breakout_rooms.plan", *meeting),
            Self::Rename { meeting, .. } => Properties::audited_in("breakout_rooms.rename", *meeting),
            Self::Delete { meeting, .. } => Properties::audited_in("breakout_rooms.delete", *meeting).frees_space(),
            Self::Update { meeting, patch } => {
                let update = Properties::audited_in("breakout_rooms.update", *meeting);
                // Allow closing the rooms on a full disk, so that participants aren't trapped in them.
                if patch.open == Some(false) { update.frees_space() } else { update }
            }
            Self::Assign { meeting, participants, .. } => {
                Properties::audited_of("breakout_rooms.assign", *meeting, participants)
            }
            Self::Distribute { meeting, .. } => Properties::audited_in("breakout_rooms.distribute", *meeting),
            Self::CloseDue { .. } | Self::Enter { room: None, .. } => Properties::default().frees_space(),
            Self::Enter { .. } | Self::AskForHelp { .. } => Properties::default(),
        }
    }

    fn growth(&self) -> Option<Growth<'_>> {
        let adds =
            matches!(self, Self::Create { .. }) || matches!(self, Self::Plan { groups, .. } if !groups.is_empty());
        self.meeting().filter(|_| adds).map(Growth::Content)
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Create { meeting, rooms } => state.create_breakout_rooms(*meeting, rooms),
            Self::Rename { meeting, room, name } => state.rename_breakout_room(*meeting, *room, name),
            Self::Delete { meeting, room } => {
                state.delete_breakout_rooms(*meeting, *room);
                Ok(Applied::Done)
            }
            Self::Update { meeting, patch } => state.update_breakouts(*meeting, patch),
            Self::Assign { meeting, participants, room } => state.assign_to_room(*meeting, participants, *room),
            Self::Distribute { meeting, seed, everyone } => state.distribute_to_rooms(*meeting, *seed, *everyone),
            Self::Enter { meeting, participant, room } => state.enter_room(*meeting, *participant, *room),
            Self::AskForHelp { meeting, participant, asks } => state.ask_for_help(*meeting, *participant, *asks),
            Self::Plan { meeting, date, groups } => state.plan_groups(*meeting, *date, groups),
            Self::UsePlan { meeting, date } => state.use_planned_groups(*meeting, *date),
            Self::CloseDue { meeting } => {
                if state.breakouts(*meeting).and_then(|rooms| rooms.closes_at).is_some_and(|at| at <= state.now) {
                    state.close_breakouts(*meeting);
                }
                Ok(Applied::Done)
            }
        }
    }
}

pub(crate) const HOOKS: Hooks = Hooks {
    due: |state, now| {
        state.due_breakouts(now).map(|meeting| Command::Breakout(BreakoutCommand::CloseDue { meeting })).collect()
    },
    ..Hooks::NONE
};

impl State {
    /// The meetings whose breakout rooms are due to close.
    fn due_breakouts(&self, now: Timestamp) -> impl Iterator<Item = MeetingId> {
        self.index.closing_breakouts.iter().take_while(move |(at, _)| *at <= now).map(|(_, meeting)| *meeting)
    }

    /// The breakout rooms of a meeting that has not ended.
    fn existing_breakouts(&self, meeting: MeetingId) -> Result<Breakouts, Rejection> {
        self.unless_ended(meeting)?;
        self.breakouts(meeting).cloned().ok_or_else(|| BreakoutRejection::NotFound.into())
    }

    fn create_breakout_rooms(&mut self, meeting: MeetingId, rooms: &[BreakoutRoom]) -> Result<Applied, Rejection> {
        if !self.unless_ended(meeting)?.features.breakout_rooms_enabled {
            return Err(BreakoutRejection::Disabled.into());
        }
        let mut breakouts = self.breakouts(meeting).cloned().unwrap_or_default();
        for room in rooms {
            check_name(&room.name)?;
            if breakouts.room(room.id).is_some() || self.rooms.contains_key(&room.id) {
                return Err(Rejection::AlreadyExists);
            }
            breakouts.rooms.push(room.clone());
        }
        if breakouts.rooms.len() > BREAKOUT_ROOMS_MAX {
            return Err(BreakoutRejection::TooMany.into());
        }
        if breakouts.are_open() {
            self.hand_out_slide(meeting, rooms);
        }
        if !rooms.is_empty() {
            self.put_breakouts(meeting, breakouts);
        }
        Ok(Applied::Done)
    }

    fn rename_breakout_room(&mut self, meeting: MeetingId, id: RoomId, name: &str) -> Result<Applied, Rejection> {
        check_name(name)?;
        let mut breakouts = self.existing_breakouts(meeting)?;
        let room = breakouts.rooms.iter_mut().find(|room| room.id == id).ok_or(BreakoutRejection::NotFound)?;
        if room.name != name {
            name.clone_into(&mut room.name);
            self.put_breakouts(meeting, breakouts);
        }
        Ok(Applied::Done)
    }

    /// Deletes one room, or all. Their chat messages are retained like the rest of the chat.
    pub(crate) fn delete_breakout_rooms(&mut self, meeting: MeetingId, room: Option<RoomId>) {
        let Some(mut breakouts) = self.breakouts(meeting).cloned() else { return };
        let is_deleted = |id: RoomId| room.is_none_or(|room| room == id);
        if !breakouts.rooms.iter().any(|room| is_deleted(room.id)) {
            return;
        }
        self.leave_deleted_rooms(meeting, is_deleted);
        self.stop_recordings(meeting, |room| room.is_some_and(is_deleted));
        breakouts.rooms.retain(|room| !is_deleted(room.id));
        if breakouts.rooms.is_empty() {
            let old = self.breakouts.remove(&meeting);
            self.index.change_breakouts(meeting, old.as_deref(), None);
            self.emit(EventKind::ListChanged { meeting, list: MeetingList::BreakoutRooms });
        } else {
            self.put_breakouts(meeting, breakouts);
        }
    }

    pub(crate) fn delete_breakouts(&mut self, meeting: MeetingId) {
        self.delete_breakout_rooms(meeting, None);
    }

    fn update_breakouts(&mut self, meeting: MeetingId, patch: &BreakoutPatch) -> Result<Applied, Rejection> {
        let before = self.existing_breakouts(meeting)?;
        let mut breakouts = Breakouts {
            people_choose: patch.people_choose.unwrap_or(before.people_choose),
            people_may_return: patch.people_may_return.unwrap_or(before.people_may_return),
            assigns_latecomers: patch.assigns_latecomers.unwrap_or(before.assigns_latecomers),
            ..before.clone()
        };
        match patch.open {
            Some(true) if !before.are_open() => {
                let record = self.unless_ended(meeting)?;
                if !record.features.breakout_rooms_enabled {
                    return Err(BreakoutRejection::Disabled.into());
                }
                if !is_live(record) {
                    return Err(Rejection::MeetingNotLive);
                }
                breakouts.opened_at = Some(self.now);
            }
            Some(false) => (breakouts.opened_at, breakouts.closes_at) = (None, None),
            Some(true) | None => {}
        }
        if let Some(closes_in) = patch.closes_in {
            if breakouts.are_open() {
                breakouts.closes_at = closes_in.map(|time| later(self.now, time));
            } else if closes_in.is_some() {
                return Err(BreakoutRejection::Closed.into());
            }
        }
        if breakouts != before {
            let (were_open, are_open) = (before.are_open(), breakouts.are_open());
            if are_open && !were_open {
                self.hand_out_slide(meeting, &breakouts.rooms);
            }
            self.put_breakouts(meeting, breakouts);
            match (were_open, are_open) {
                (false, true) => self.move_everyone(meeting, true),
                (true, false) => self.empty_breakouts(meeting),
                (false, false) | (true, true) => {}
            }
        }
        Ok(Applied::Done)
    }

    /// Closes the rooms, if they are open. Everyone returns to the main room.
    pub(crate) fn close_breakouts(&mut self, meeting: MeetingId) {
        if let Some(open) = self.breakouts(meeting).filter(|breakouts| breakouts.are_open()).cloned() {
            self.put_breakouts(meeting, Breakouts { opened_at: None, closes_at: None, ..open });
            self.empty_breakouts(meeting);
        }
    }

    /// Returns everyone to the main room after the rooms were closed.
    fn empty_breakouts(&mut self, meeting: MeetingId) {
        self.move_everyone(meeting, false);
        self.stop_recordings(meeting, |room| room.is_some());
    }

    fn put_breakouts(&mut self, meeting: MeetingId, breakouts: Breakouts) {
        let breakouts = Arc::new(breakouts);
        let old = self.breakouts.insert(meeting, Arc::clone(&breakouts));
        self.index.change_breakouts(meeting, old.as_deref(), Some(&breakouts));
        self.emit(EventKind::ListChanged { meeting, list: MeetingList::BreakoutRooms });
    }

    /// Rewrites the room names of a meeting, including the names in visits to deleted rooms.
    pub(crate) fn rewrite_room_names(&mut self, meeting: MeetingId, change: impl Fn(&str) -> String) {
        let change = |name: &str| {
            let mut changed = change(name);
            // Truncate the new name, so that the record stays within its size limit.
            while changed.len() > NAME_MAX {
                changed.pop();
            }
            changed
        };
        if let Some(before) = self.breakouts(meeting) {
            let rooms = before.rooms.iter().map(|room| BreakoutRoom { id: room.id, name: change(&room.name) });
            let breakouts = Breakouts { rooms: rooms.collect(), ..before.clone() };
            if breakouts != *before {
                self.put_breakouts(meeting, breakouts);
            }
        }
        self.rewrite_recorded_rooms(meeting, change);
        self.rewrite_worksheet_names(meeting, change);
        self.change_planned_groups(meeting, |group| PlannedGroup { name: change(&group.name), ..group.clone() });
        self.rewrite_visits(meeting, change);
    }

    /// Clamps the opening time of breakout rooms to `to`, and preserves their planned duration.
    pub(crate) fn correct_breakouts(&mut self, to: Timestamp) {
        let late = self.breakouts.iter().filter(|(_, breakouts)| breakouts.opened_at > Some(to));
        let late: Vec<(MeetingId, Breakouts)> = late.map(|(id, one)| (*id, Breakouts::clone(one))).collect();
        for (meeting, breakouts) in late {
            let time = |at: Timestamp| breakouts.opened_at.map_or(0, |opened_at| at.millis_since(opened_at));
            let closes_at = breakouts.closes_at.map(|at| later(to, time(at)));
            self.put_breakouts(meeting, Breakouts { opened_at: Some(to), closes_at, ..breakouts });
        }
        self.correct_visits(to);
    }

    pub(crate) fn check_breakouts(&self) -> Result<(), String> {
        for (meeting, breakouts) in self.breakouts.iter() {
            let live = self.meetings.get(meeting).map(|meeting| is_live(meeting));
            ensure(live == Some(true) || live == Some(false) && !breakouts.are_open(), || {
                format!("{meeting} has open breakout rooms only while it is live")
            })?;
            ensure(breakouts.closes_at.is_none() || breakouts.are_open(), || {
                format!("{meeting} closes only open rooms")
            })?;
        }
        for participant in self.participants.values() {
            let breakouts = self.breakouts(participant.meeting);
            let has = |room| breakouts.is_some_and(|breakouts| breakouts.room(room).is_some());
            let is_open = participant.room.is_none() || breakouts.is_some_and(Breakouts::are_open);
            ensure(is_open && participant.room.into_iter().chain(participant.assigned_room).all(has), || {
                format!("{} is in an open breakout room, and assigned to an existing one", participant.id)
            })?;
            let last = self.room_visits_of(participant.meeting, participant.id).last();
            let place = last.filter(|visit| visit.left_at.is_none()).map(|visit| visit.room);
            ensure(place == participant.room, || format!("the visits of {} say where they are", participant.id))?;
        }
        Ok(())
    }
}

impl Index {
    /// Updates the index entry of a meeting's breakout rooms.
    pub(crate) fn change_breakouts(&mut self, meeting: MeetingId, old: Option<&Breakouts>, new: Option<&Breakouts>) {
        if let Some(at) = old.and_then(|breakouts| breakouts.closes_at) {
            self.closing_breakouts.remove(&(at, meeting));
        }
        if let Some(at) = new.and_then(|breakouts| breakouts.closes_at) {
            self.closing_breakouts.insert((at, meeting));
        }
    }
}

fn check_name(name: &str) -> Result<(), Rejection> {
    if name.len() <= NAME_MAX { Ok(()) } else { Err(Rejection::TooLarge) }
}

/// The time `millis` milliseconds after `from`.
fn later(from: Timestamp, millis: u64) -> Timestamp {
    Timestamp::from_millis(from.millis().saturating_add(i64::try_from(millis).unwrap_or(i64::MAX)))
}
