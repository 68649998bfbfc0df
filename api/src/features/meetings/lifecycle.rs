//! `POST …/start`, `…/go-live`, `…/pause`, `…/resume`, `…/leave`, `…/end` and `…/reopen`. All are idempotent. Also `DELETE`.
//!
//! An administrator can end and delete any meeting of their tenant, but learns nothing about its content that way.

use plenary_directory::state::{Command, Rejection, ScheduleCommand, State};

use super::view::{
    Departure, EndedMeeting, FinalStatistics, MeetingActivity, MeetingStatusChange, StartWebrtcConfig, StartedMeeting,
    attendance, duration_minutes, meeting_state,
};
use crate::app::App;
use crate::auth::Action;
use crate::features::participants::webrtc::view::WebrtcConfig;
use crate::features::recordings::view::latest_page_url;
use crate::features::whiteboards::Whiteboards;
use crate::http::access::{check_permission, find_state};
use crate::http::caller::{Caller, MeetingPath};
use crate::http::fields::Fields;
use crate::http::origin::Site;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, MessageResponse};
use crate::http::revision::{Consistency, write};

pub(super) fn read_keep_scheduled(fields: &mut Fields<'_>) -> bool {
    fields.about("keep_scheduled", "Treats a single meeting as a rehearsal until its start time. Default: `false`.");
    fields.boolean("keep_scheduled").unwrap_or(false)
}

/// Older nodes ignore the parameter, so all nodes do until the cluster is upgraded.
fn keeps_scheduled(app: &App, query: Parameters) -> Result<bool, Problem> {
    let is_asked = parameters(query, |fields| Some(read_keep_scheduled(fields)))?;
    Ok(is_asked && app.directory().read_local().cluster_version() >= 4)
}

pub(crate) async fn start(
    request: ParticipantRequest,
    query: Parameters,
) -> Result<ApiResponse<StartedMeeting>, Problem> {
    let ParticipantRequest { app, id, .. } = &request;
    let command = if keeps_scheduled(app, query)? {
        Command::Schedule(ScheduleCommand::Start { meeting: *id })
    } else {
        Command::StartMeeting { meeting: *id }
    };
    let (state, written) = request.write(Action::StartMeeting, command).await?;
    let meeting = state.meeting(*id).ok_or_else(Problem::meeting_not_found)?;
    let config = WebrtcConfig::new(meeting.room, app.ice_servers(&request.credentials_name()));
    let data = StartedMeeting {
        id: *id,
        status: meeting_state(meeting.status),
        webrtc_config: StartWebrtcConfig { turn_servers: config.ice_servers.clone(), config },
        live_stats: MeetingActivity::new(&state, meeting, app.services.clock.now()),
    };
    Ok(ApiResponse::new(written.revision, data).with_message("Meeting started successfully"))
}

pub(super) fn read_keep_drawings(fields: &mut Fields<'_>) -> bool {
    fields
        .about("keep_drawings", "Leaves what was drawn backstage on the slides and shared screens. Default: `false`.");
    fields.boolean("keep_drawings").unwrap_or(false)
}

/// Ends the backstage.
pub(crate) async fn go_live(request: ParticipantRequest, query: Parameters) -> Result<MessageResponse, Problem> {
    let ParticipantRequest { app, id, .. } = &request;
    let is_asked = parameters(query, |fields| Some(read_keep_drawings(fields)))?;
    let keeps_drawings = is_asked && app.directory().read_local().cluster_version() >= 7;
    request.check(Action::StartMeeting).await?;
    // A stroke that is stored later would count as drawn in public.
    app.feature::<Whiteboards>().store_now(&*app.services.directory, *id).await;
    let command = Command::Schedule(ScheduleCommand::GoLive { meeting: *id, keeps_drawings });
    let (_, written) = request.write(Action::StartMeeting, command).await?;
    Ok(MessageResponse::new(written.revision, "The meeting is live"))
}

/// Stops forwarding audio and video. The chat remains open.
pub(crate) async fn pause(request: ParticipantRequest) -> Result<ApiResponse<MeetingStatusChange>, Problem> {
    set_paused(&request, true).await
}

/// Forwards audio and video again.
pub(crate) async fn resume(request: ParticipantRequest) -> Result<ApiResponse<MeetingStatusChange>, Problem> {
    set_paused(&request, false).await
}

async fn set_paused(request: &ParticipantRequest, paused: bool) -> Result<ApiResponse<MeetingStatusChange>, Problem> {
    let id = request.id;
    let (state, written) = request.write(Action::PauseMeeting, Command::PauseMeeting { meeting: id, paused }).await?;
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    let message = if paused { "Meeting paused" } else { "Meeting resumed" };
    let data = MeetingStatusChange { id, status: meeting_state(meeting.status) };
    Ok(ApiResponse::new(written.revision, data).with_message(message))
}

/// Removes the caller from the meeting or from its waiting room, on all connections.
pub(crate) async fn leave(request: ParticipantRequest) -> Result<ApiResponse<Departure>, Problem> {
    let ParticipantRequest { app, id, requester, .. } = &request;
    let id = *id;
    let before = request.check(Action::Leave).await?;
    let participant = request.participant(&before).ok_or(Rejection::ParticipantNotFound)?.id;
    let (state, written) =
        write(app, requester, &before, id, Command::LeaveMeeting { meeting: id, participant }).await?;
    let left_at = state.participant(id, participant).and_then(|me| me.left_at);
    let data = Departure { participant_id: participant, left_at };
    Ok(ApiResponse::new(written.revision, data).with_message("You left the meeting"))
}

/// Ends the meeting for everyone.
pub(crate) async fn end(
    request: ParticipantRequest,
    site: Site,
    query: Parameters,
) -> Result<ApiResponse<EndedMeeting>, Problem> {
    let ParticipantRequest { app, id, requester, .. } = &request;
    let before = app.directory().read_local();
    let command = if keeps_scheduled(app, query)? {
        Command::Schedule(ScheduleCommand::End { meeting: *id })
    } else {
        Command::EndMeeting { meeting: *id }
    };
    if before.is_backstage(*id) {
        app.feature::<Whiteboards>().store_now(&*app.services.directory, *id).await;
    }
    let (state, written) = write(app, requester, &before, *id, command).await?;
    let meeting = state.meeting(*id).ok_or_else(Problem::meeting_not_found)?;
    let now = app.services.clock.now();
    let final_stats = request.may(&before, Action::EndMeeting).then(|| FinalStatistics {
        duration_minutes: duration_minutes(meeting, now),
        max_participants: meeting.peak_participants,
        total_chat_messages: attendance(&state, meeting, now).messages,
        recording_url: latest_page_url(app, &site, &state, *id),
    });
    let data =
        EndedMeeting { id: *id, status: meeting_state(meeting.status), final_stats: final_stats.unwrap_or_default() };
    Ok(ApiResponse::new(written.revision, data).with_message("Meeting ended successfully"))
}

/// Makes an ended meeting scheduled again.
pub(crate) async fn reopen(request: ParticipantRequest) -> Result<ApiResponse<MeetingStatusChange>, Problem> {
    let id = request.id;
    let command = Command::Schedule(ScheduleCommand::Reopen { meeting: id });
    let (state, written) = request.write(Action::UpdateMeeting, command).await?;
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    let data = MeetingStatusChange { id, status: meeting_state(meeting.status) };
    Ok(ApiResponse::new(written.revision, data).with_message("Meeting reopened"))
}

/// Deletes the meeting permanently. A live meeting must be ended first.
pub(crate) async fn delete(
    app: App,
    MeetingPath(id): MeetingPath,
    Caller(user): Caller,
) -> Result<MessageResponse, Problem> {
    let may_delete = |state: &State| match state.meeting(id) {
        Some(meeting) if user.is_admin() && user.tenant == meeting.tenant => Ok(()),
        // The meeting lacks its rows, because its archive is unreadable. It is therefore unknown who its hosts are.
        Some(meeting) if state.room(meeting.room).is_none() => Err(Rejection::Archived.into()),
        Some(_) | None => check_permission(state, id, &user, Action::DeleteMeeting),
    };
    find_state(&app, Consistency::Local, may_delete).await?;
    let written = app.propose(user.audit_context(), Some(id), Command::DeleteMeeting { meeting: id }).await?;
    Ok(MessageResponse::new(written.revision, "Meeting deleted successfully"))
}
