//! Assigns participants to breakout rooms and moves them between rooms.

use std::collections::BTreeMap;

use crate::model::{Breakouts, MeetingId, Participant, ParticipantId, ParticipantStatus, RoomId};
use crate::state::index::is_live;
use crate::state::records::participants::is_visible;
use crate::state::{Applied, BreakoutRejection, LISTED_PARTICIPANTS_MAX, Rejection, State};

/// The platform names of encoders and players. These clients are never assigned to a room automatically.
const DEVICES: [&str; 2] = ["WHIP", "WHEP"];

impl State {
    /// The room whose media a participant sends and receives: their breakout room, or the main room.
    #[must_use]
    pub fn media_room(&self, meeting: MeetingId, participant: ParticipantId) -> Option<RoomId> {
        let breakout = self.participant(meeting, participant).and_then(|one| one.room);
        breakout.or_else(|| self.meeting(meeting).map(|record| record.room))
    }

    /// Assigns participants to a room. The result lists the participants whose room or assignment changed.
    pub(super) fn assign_to_room(
        &mut self,
        meeting: MeetingId,
        participants: &[ParticipantId],
        room: Option<RoomId>,
    ) -> Result<Applied, Rejection> {
        let breakouts = self.existing_breakouts(meeting)?;
        if room.is_some_and(|room| breakouts.room(room).is_none()) {
            return Err(BreakoutRejection::NotFound.into());
        }
        let find = |id: &ParticipantId| self.participant(meeting, *id).cloned().ok_or(Rejection::ParticipantNotFound);
        let assigned: Vec<Participant> = participants.iter().map(find).collect::<Result<_, _>>()?;
        Ok(self.place(&breakouts, assigned.into_iter().map(|one| (one, room))))
    }

    /// Distributes participants randomly over the rooms. Before the meeting this covers all invitees; during the
    /// meeting, only those present. Hosts are not assigned.
    pub(super) fn distribute_to_rooms(
        &mut self,
        meeting: MeetingId,
        seed: u64,
        everyone: bool,
    ) -> Result<Applied, Rejection> {
        let breakouts = self.existing_breakouts(meeting)?;
        let is_running = self.meeting(meeting).is_some_and(is_live);
        let is_expected =
            |one: &&Participant| if is_running { is_visible(one) } else { one.status != ParticipantStatus::Removed };
        let people = self.participants(meeting).filter(is_expected).filter(|one| is_auto_assignable(one));
        let (mut moved, settled): (Vec<Participant>, Vec<Participant>) =
            people.cloned().partition(|one| everyone || one.assigned_room.is_none());
        shuffle(&mut moved, seed);
        let mut sizes = sizes_of(&breakouts, &settled);
        let placed: Vec<(Participant, Option<RoomId>)> = moved
            .into_iter()
            .map(|one| {
                let room = smallest(&breakouts, &sizes);
                room.iter().for_each(|room| *sizes.entry(*room).or_default() += 1);
                (one, room)
            })
            .collect();
        Ok(self.place(&breakouts, placed))
    }

    /// Assigns participants to rooms, and moves them there if the rooms are open.
    fn place(
        &mut self,
        breakouts: &Breakouts,
        people: impl IntoIterator<Item = (Participant, Option<RoomId>)>,
    ) -> Applied {
        let mut changed = Vec::new();
        for (before, assigned_room) in people {
            let room = if breakouts.are_open() && is_visible(&before) { assigned_room } else { before.room };
            if (before.assigned_room, before.room) != (assigned_room, room) {
                changed.push(before.id);
                self.put_in_room(Participant { assigned_room, ..before }, room);
            }
        }
        changed.truncate(LISTED_PARTICIPANTS_MAX);
        Applied::Participants(changed)
    }

    /// Moves a participant to a room of their choice. Hosts can enter any room, and their arrival clears its help
    /// requests.
    pub(super) fn enter_room(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        room: Option<RoomId>,
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        let participant = self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound)?;
        if !is_visible(&participant) {
            return Err(Rejection::NotConnected);
        }
        let participant = self.leading_device(&participant).clone();
        if participant.room == room {
            return Ok(Applied::Done);
        }
        let open = self.breakouts(meeting).filter(|breakouts| breakouts.are_open());
        let breakouts = open.ok_or(BreakoutRejection::Closed)?;
        if room.is_some_and(|room| breakouts.room(room).is_none()) {
            return Err(BreakoutRejection::NotFound.into());
        }
        let is_host = participant.role.can_moderate();
        let may_enter = match room {
            Some(room) => breakouts.people_choose || participant.assigned_room == Some(room),
            None => breakouts.people_may_return,
        };
        if !is_host && !may_enter {
            return Err(BreakoutRejection::NotAllowed.into());
        }
        // Remember an attendee's choice, so that they return there after a reconnect. Hosts only visit rooms.
        let assigned_room = if is_host { participant.assigned_room } else { room.or(participant.assigned_room) };
        self.put_in_room(Participant { assigned_room, ..participant }, room);
        if let Some(room) = room.filter(|_| is_host) {
            let asking = self.visible(meeting).filter(|one| one.room == Some(room) && one.asked_for_help_at.is_some());
            for one in asking.cloned().collect::<Vec<Participant>>() {
                self.put_and_notify(Participant { asked_for_help_at: None, ..one });
            }
        }
        Ok(Applied::Done)
    }

    pub(super) fn ask_for_help(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        asks: bool,
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        let participant = self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound)?;
        if asks && participant.room.is_none() {
            return Err(BreakoutRejection::NotInRoom.into());
        }
        if participant.asked_for_help_at.is_some() != asks {
            self.put_and_notify(Participant { asked_for_help_at: asks.then_some(self.now), ..participant });
        }
        Ok(Applied::Done)
    }

    /// Moves everyone to their assigned room, or back to the main room.
    pub(super) fn move_everyone(&mut self, meeting: MeetingId, are_open: bool) {
        let moves = |one: &&Participant| if are_open { one.assigned_room.is_some() } else { one.room.is_some() };
        let moved: Vec<Participant> = self.visible(meeting).filter(moves).cloned().collect();
        for one in moved {
            let room = one.assigned_room.filter(|_| are_open);
            self.put_in_room(one, room);
        }
    }

    /// Moves participants out of deleted rooms, and clears assignments to these rooms.
    pub(super) fn leave_deleted_rooms(&mut self, meeting: MeetingId, is_deleted: impl Fn(RoomId) -> bool) {
        let is_there = |one: &&Participant| one.room.into_iter().chain(one.assigned_room).any(&is_deleted);
        let theirs: Vec<Participant> = self.participants(meeting).filter(is_there).cloned().collect();
        for one in theirs {
            let [room, assigned_room] =
                [one.room, one.assigned_room].map(|room| room.filter(|room| !is_deleted(*room)));
            self.put_in_room(Participant { assigned_room, ..one }, room);
        }
    }

    fn put_in_room(&mut self, participant: Participant, room: Option<RoomId>) {
        if participant.room != room {
            // Delete the annotations on their shared screen, which must not carry over into the next room.
            self.delete_annotation(participant.meeting, participant.id);
        }
        let asked_for_help_at = participant.asked_for_help_at.filter(|_| participant.room == room);
        let (returns, assigned_room) = (participant.room.is_some() && room.is_none(), participant.assigned_room);
        let stays_behind = |one: &&Participant| (one.room, one.assigned_room) != (room, assigned_room);
        let second =
            self.linked_device(&participant).filter(|_| is_visible(&participant)).filter(stays_behind).cloned();
        let moved = Participant { room, asked_for_help_at, ..participant };
        match self.meeting(moved.meeting).filter(|_| returns).map(|meeting| self.muted_on_entry(meeting, &moved)) {
            None | Some([]) => self.put_and_notify(moved),
            Some(sources) => self.mute_and_notify(moved, sources),
        }
        if let Some(second) = second {
            self.put_in_room(Participant { assigned_room, ..second }, room);
        }
    }

    /// Selects the room of a participant who joins or rejoins the meeting.
    pub(crate) fn place_arrival(&self, participant: &mut Participant) {
        if let Some(first) = self.first_device_of(participant).filter(|first| is_visible(first)) {
            (participant.room, participant.assigned_room) = (first.room, first.assigned_room);
            return;
        }
        let open = self.breakouts(participant.meeting).filter(|breakouts| breakouts.are_open());
        let Some(breakouts) = open else { return };
        if participant.assigned_room.is_none() && breakouts.assigns_latecomers && is_auto_assignable(participant) {
            let sizes = sizes_of(breakouts, self.visible(participant.meeting));
            participant.assigned_room = smallest(breakouts, &sizes);
        }
        participant.room = participant.assigned_room;
    }
}

/// Whether a participant can be assigned to a room automatically.
fn is_auto_assignable(participant: &Participant) -> bool {
    let device = &participant.device;
    !participant.role.can_moderate() && !DEVICES.contains(&device.platform.as_str()) && !device.is_second()
}

/// The number of people who are assigned to each room.
fn sizes_of<'p>(breakouts: &Breakouts, people: impl IntoIterator<Item = &'p Participant>) -> BTreeMap<RoomId, usize> {
    let mut sizes: BTreeMap<RoomId, usize> = breakouts.rooms.iter().map(|room| (room.id, 0)).collect();
    for room in people.into_iter().filter_map(|one| one.assigned_room) {
        *sizes.entry(room).or_default() += 1;
    }
    sizes
}

/// The room with the fewest people. Ties go to the first room.
fn smallest(breakouts: &Breakouts, sizes: &BTreeMap<RoomId, usize>) -> Option<RoomId> {
    breakouts.rooms.iter().map(|room| room.id).min_by_key(|room| sizes.get(room))
}

/// A Fisher-Yates shuffle that gives the same order on every node. The random numbers come from SplitMix64 (Steele,
/// Lea, Flood 2014).
fn shuffle<T>(items: &mut [T], seed: u64) {
    let mut state = seed;
    for last in (1..items.len()).rev() {
        state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut number = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        number = (number ^ (number >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        let place = (number ^ (number >> 31)) % (last as u64 + 1);
        items.swap(last, usize::try_from(place).unwrap_or(last));
    }
}
