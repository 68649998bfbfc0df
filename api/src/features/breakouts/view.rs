//! The JSON representation of breakout rooms.

use std::collections::BTreeMap;

use plenary_directory::model::{Breakouts, ParticipantId, ParticipantStatus, RoomId, Timestamp};
use plenary_directory::state::{State, Viewer};
use plenary_protocol::{BreakoutRoomInfo, BreakoutRooms};
use schemars::JsonSchema;
use serde::Serialize;

/// The breakout rooms of a meeting, and their settings.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct BreakoutRoomList {
    rooms: Vec<BreakoutRoomView>,
    open: bool,
    opened_at: Option<Timestamp>,
    /// When the rooms close automatically.
    closes_at: Option<Timestamp>,
    /// Participants can enter any room, not only their assigned one.
    participants_choose: bool,
    /// Participants can return to the main room before the rooms close.
    participants_may_return: bool,
    /// People who join while the rooms are open are assigned to the emptiest room.
    assign_latecomers: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "BreakoutRoom")]
pub(crate) struct BreakoutRoomView {
    id: RoomId,
    name: String,
    participants: Vec<BreakoutParticipant>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct BreakoutParticipant {
    participant_id: ParticipantId,
    name: String,
    /// Present, and `true`, for a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
    /// False if the participant is assigned to the room but is not in it. Only hosts and co-hosts see such entries.
    present: bool,
}

impl BreakoutRoomList {
    /// Builds the room list. For hosts, it includes participants who are assigned to a room but are not in any room.
    pub(super) fn new(state: &State, viewer: &Viewer, is_host: bool) -> Self {
        let meeting = viewer.meeting;
        let mut people: BTreeMap<RoomId, Vec<BreakoutParticipant>> = BTreeMap::new();
        for one in state.participants(meeting).filter(|one| one.status != ParticipantStatus::Removed) {
            let room = one.room.or_else(|| one.assigned_room.filter(|_| is_host));
            if let Some(room) = room.filter(|_| viewer.is_shown(state, one)) {
                let (name, present) = (one.name.clone(), one.room.is_some());
                let entry =
                    BreakoutParticipant { participant_id: one.id, name, unverified: one.is_unverified(), present };
                people.entry(room).or_default().push(entry);
            }
        }
        let breakouts = state.breakouts(meeting).filter(|_| viewer.periods.are_ongoing()).cloned().unwrap_or_default();
        let rooms = breakouts.rooms.iter().map(|room| {
            let participants = people.remove(&room.id).unwrap_or_default();
            BreakoutRoomView { id: room.id, name: room.name.clone(), participants }
        });
        Self {
            rooms: rooms.collect(),
            open: breakouts.are_open(),
            opened_at: breakouts.opened_at,
            closes_at: breakouts.closes_at,
            participants_choose: breakouts.people_choose,
            participants_may_return: breakouts.people_may_return,
            assign_latecomers: breakouts.assigns_latecomers,
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct BreakoutVisitList {
    pub(crate) visits: Vec<BreakoutVisit>,
}

/// A participant's stay in a breakout room.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct BreakoutVisit {
    pub(crate) participant_id: ParticipantId,
    pub(crate) participant_name: String,
    /// Present, and `true`, for a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) unverified: bool,
    pub(crate) room_id: RoomId,
    pub(crate) room_name: String,
    pub(crate) entered_at: Timestamp,
    pub(crate) left_at: Option<Timestamp>,
}

/// The breakout rooms of a meeting, for signalling.
pub(crate) fn breakout_rooms_of(breakouts: &Breakouts) -> BreakoutRooms {
    let rooms = breakouts.rooms.iter();
    BreakoutRooms {
        rooms: rooms.map(|room| BreakoutRoomInfo { id: room.id.to_string(), name: room.name.clone() }).collect(),
        open: breakouts.are_open(),
        closes_at: breakouts.closes_at.map(|at| at.to_string()),
        participants_choose: breakouts.people_choose,
        participants_may_return: breakouts.people_may_return,
        assign_latecomers: breakouts.assigns_latecomers,
    }
}
