//! Finds the meetings that end automatically after their people have left: the rooms of LiveKit and of platforms,
//! rehearsals, and visits to personal rooms. Only meetings that have changed or are empty are examined.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::model::{MeetingId, Participant, ParticipantId, Timestamp};
use crate::state::index::is_live;
use crate::state::tables::Table;
use crate::state::{
    Command, LiveKitCommand, MeetingCursor, PersonalRoomCommand, PlatformCommand, ScheduleCommand, State,
};

/// The leader's list of empty meetings. It is not part of the state, so other nodes pay nothing for it.
#[derive(Debug, Default)]
pub struct DesertedMeetings {
    meetings: MeetingCursor,
    /// The participants at the last call.
    participants: Option<Table<(MeetingId, ParticipantId), Arc<Participant>>>,
    empty: BTreeSet<MeetingId>,
}

impl DesertedMeetings {
    /// The commands that end the meetings that have been empty for long enough at `now`.
    pub fn due(&mut self, state: &State, now: Timestamp) -> Vec<Command> {
        self.empty.extend(self.meetings.advance(state));
        if let Some(old) = self.participants.replace(state.participants.clone()) {
            let has_left = |now: Option<&Arc<Participant>>| !now.is_some_and(|one| is_connected_person(one));
            let left = state.participants.changes(&old).filter(|(_, _, now)| has_left(*now));
            self.empty.extend(left.map(|(key, ..)| key.0));
        }
        self.empty.retain(|meeting| may_end(state, *meeting));
        self.empty.iter().filter_map(|meeting| end(state, *meeting, now)).collect()
    }
}

fn is_connected_person(one: &Participant) -> bool {
    one.session.is_some() && !one.livekit().is_some_and(|client| client.is_agent)
}

fn may_end(state: &State, id: MeetingId) -> bool {
    state.meeting(id).filter(|meeting| is_live(meeting)).is_some_and(|meeting| {
        let is_room =
            state.livekit_room(id).is_some_and(|room| room.key.is_some()) || state.room_settings(id).is_some();
        (is_room || state.rehearsals.contains_key(&id) || state.is_personal(meeting))
            && !state.connected(id).any(is_connected_person)
    })
}

fn end(state: &State, meeting: MeetingId, now: Timestamp) -> Option<Command> {
    if state.is_idle_room(meeting, now) {
        Some(Command::LiveKit(LiveKitCommand::EndIdleRoom { meeting }))
    } else if state.is_room_due(meeting, now) {
        Some(Command::Platform(PlatformCommand::EndDue { meeting }))
    } else if state.is_abandoned_rehearsal(meeting, now) {
        Some(Command::Schedule(ScheduleCommand::EndAbandoned { meeting }))
    } else if state.is_finished_visit(meeting, now) {
        Some(Command::PersonalRoom(PersonalRoomCommand::EndVisit { meeting }))
    } else {
        None
    }
}
