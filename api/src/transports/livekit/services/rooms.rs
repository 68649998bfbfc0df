//! The calls of the room service that are about whole rooms.

use std::collections::{BTreeMap, BTreeSet};

use livekit_protocol::{
    CreateRoomRequest, DeleteRoomRequest, DeleteRoomResponse, ListRoomsRequest, ListRoomsResponse, Room,
    RoomConfiguration, UpdateRoomMetadataRequest,
};
use plenary_directory::model::MeetingId;
use plenary_directory::state::{Command, LiveKitCommand};

use super::{Call, running};
use crate::http::problem::Problem;
use crate::transports::livekit::{rooms, view};

/// Creates a room, or changes the one that has this name.
pub(super) async fn create(call: &Call, request: CreateRoomRequest) -> Result<Room, Problem> {
    call.access.require(call.access.claims.video.room_create, "roomCreate")?;
    let CreateRoomRequest { name, empty_timeout, departure_timeout, max_participants, metadata, agents, .. } = request;
    let settings = RoomConfiguration {
        empty_timeout,
        departure_timeout,
        max_participants,
        metadata,
        agents,
        ..Default::default()
    };
    rooms::check_metadata(&settings.metadata, &BTreeMap::new())?;
    let meeting = rooms::open(&call.app, &call.access, &name, &settings).await?;
    let state = call.app.directory().read_local();
    let record = running(&state, &call.access, &name).and_then(|id| state.listed_meeting(id));
    for command in record.map(|record| rooms::updates(&state, &record, &settings)).unwrap_or_default() {
        call.access.propose(&call.app, meeting, command).await?;
    }
    describe(call, meeting)
}

pub(super) async fn list(call: &Call, request: ListRoomsRequest) -> Result<ListRoomsResponse, Problem> {
    call.access.require(call.access.claims.video.room_list, "roomList")?;
    let state = call.app.directory().read_linearizable().await?;
    // Each repetition of a name would add the room's metadata to the response.
    let mut seen = BTreeSet::new();
    let ids: Vec<MeetingId> = match request.names.as_slice() {
        [] => state.livekit_rooms().map(|(meeting, _)| meeting).collect(),
        names => {
            names.iter().filter_map(|name| running(&state, &call.access, name)).filter(|id| seen.insert(*id)).collect()
        }
    };
    let meetings =
        ids.into_iter().filter_map(|id| state.listed_meeting(id)).filter(|one| one.tenant == call.access.key.tenant);
    Ok(ListRoomsResponse { rooms: meetings.map(|meeting| view::room(&state, &meeting)).collect() })
}

/// Ends the meeting. Its chat, recordings and attendance stay, as those of any other meeting.
pub(super) async fn delete(call: &Call, request: DeleteRoomRequest) -> Result<DeleteRoomResponse, Problem> {
    call.access.require(call.access.claims.video.room_create, "roomCreate")?;
    let (_, meeting) = call.find(&request.room).await?;
    call.access.propose(&call.app, meeting, Command::EndMeeting { meeting }).await?;
    Ok(DeleteRoomResponse {})
}

pub(super) async fn update_metadata(call: &Call, request: UpdateRoomMetadataRequest) -> Result<Room, Problem> {
    let (_, meeting) = call.administer(&request.room).await?;
    rooms::check_metadata(&request.metadata, &BTreeMap::new())?;
    let command = LiveKitCommand::SetRoomMetadata { meeting, metadata: request.metadata };
    call.access.propose(&call.app, meeting, Command::LiveKit(command)).await?;
    describe(call, meeting)
}

fn describe(call: &Call, meeting: MeetingId) -> Result<Room, Problem> {
    let state = call.app.directory().read_local();
    Ok(view::room(&state, &*state.listed_meeting(meeting).ok_or_else(Problem::meeting_not_found)?))
}
