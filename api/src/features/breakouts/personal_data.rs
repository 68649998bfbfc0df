//! A person's visits to breakout rooms in the export of their data.

use plenary_directory::model::{MeetingId, RoomId, RoomVisit, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;

use crate::http::personal_data::Subject;

/// A stay in a breakout room.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExportedVisit {
    meeting_id: MeetingId,
    room_id: RoomId,
    /// The room's name.
    name: String,
    entered_at: Timestamp,
    left_at: Option<Timestamp>,
}

/// A group that a host has prepared for the person.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExportedGroup {
    meeting_id: MeetingId,
    planned_for: Timestamp,
    name: String,
}

pub(crate) fn groups(&Subject { state, meeting, id, .. }: &Subject<'_>) -> Vec<ExportedGroup> {
    let own = state.planned_groups(meeting).filter(|(_, group)| group.members.contains(&id));
    own.map(|(planned_for, group)| ExportedGroup { meeting_id: meeting, planned_for, name: group.name.clone() })
        .collect()
}

pub(crate) fn visits(&Subject { state, meeting, id, .. }: &Subject<'_>) -> Vec<ExportedVisit> {
    let visit = |RoomVisit { room, name, entered_at, left_at }| ExportedVisit {
        meeting_id: meeting,
        room_id: room,
        name,
        entered_at,
        left_at,
    };
    state.room_visits_of(meeting, id).cloned().map(visit).collect()
}
