//! The agent dispatch service.

use std::collections::BTreeMap;

use livekit_protocol::{
    AgentDispatch, AgentDispatchState, CreateAgentDispatchRequest, DeleteAgentDispatchRequest,
    ListAgentDispatchRequest, ListAgentDispatchResponse, RoomConfiguration,
};
use plenary_directory::model::{Dispatch, MeetingId};
use plenary_directory::state::{Command, DispatchChange, LiveKitCommand, State};
use uuid::Uuid;

use super::Call;
use crate::http::problem::{Code, Problem};
use crate::transports::livekit::{rooms, view};

/// Dispatches an agent to a room, which is created if necessary.
pub(super) async fn create(call: &Call, request: CreateAgentDispatchRequest) -> Result<AgentDispatch, Problem> {
    let CreateAgentDispatchRequest { agent_name, room, metadata, .. } = request;
    call.require_admin(&room)?;
    rooms::check_metadata(&format!("{agent_name}{metadata}"), &BTreeMap::new())?;
    let meeting = rooms::open(&call.app, &call.access, &room, &RoomConfiguration::default()).await?;
    let dispatch =
        Dispatch { id: Uuid::now_v7(), agent_name: agent_name.clone(), metadata: metadata.clone(), job: None };
    change(call, meeting, dispatch.id, DispatchChange::Create { agent_name, metadata }).await?;
    Ok(describe(&call.app.directory().read_local(), meeting, &room, &dispatch))
}

pub(super) async fn list(call: &Call, request: ListAgentDispatchRequest) -> Result<ListAgentDispatchResponse, Problem> {
    let (state, meeting) = call.administer(&request.room).await?;
    let all = dispatches(&state, meeting).map(|dispatch| describe(&state, meeting, &request.room, dispatch));
    let selected = all.filter(|dispatch| request.dispatch_id.is_empty() || dispatch.id == request.dispatch_id);
    Ok(ListAgentDispatchResponse { agent_dispatches: selected.collect() })
}

/// Deletes a dispatch, which ends its job.
pub(super) async fn delete(call: &Call, request: DeleteAgentDispatchRequest) -> Result<AgentDispatch, Problem> {
    let (state, meeting) = call.administer(&request.room).await?;
    let dispatch = dispatches(&state, meeting).find(|dispatch| view::sid("AD", dispatch.id) == request.dispatch_id);
    let dispatch = dispatch.ok_or_else(|| Problem::new(Code::NotFound, "the room has no such dispatch"))?;
    change(call, meeting, dispatch.id, DispatchChange::Delete).await?;
    Ok(describe(&state, meeting, &request.room, dispatch))
}

fn dispatches(state: &State, meeting: MeetingId) -> impl Iterator<Item = &Dispatch> {
    state.livekit_room(meeting).into_iter().flat_map(|room| &room.dispatches)
}

async fn change(call: &Call, meeting: MeetingId, dispatch: Uuid, change: DispatchChange) -> Result<(), Problem> {
    let command = Command::LiveKit(LiveKitCommand::ChangeDispatch { meeting, dispatch, change });
    call.access.propose(&call.app, meeting, command).await.map(drop)
}

fn describe(state: &State, meeting: MeetingId, room: &str, dispatch: &Dispatch) -> AgentDispatch {
    let job = dispatch.job.filter(|job| job.is_accepted).and_then(|job| view::job(state, meeting, dispatch, job.id));
    AgentDispatch {
        id: view::sid("AD", dispatch.id),
        agent_name: dispatch.agent_name.clone(),
        room: room.to_owned(),
        metadata: dispatch.metadata.clone(),
        state: Some(AgentDispatchState { jobs: job.into_iter().collect(), ..AgentDispatchState::default() }),
        ..AgentDispatch::default()
    }
}
