//! `/api/me/room`: the caller's personal room.

use std::sync::Arc;

use plenary_directory::directory::ProposeError;
use plenary_directory::model::{MeetingId, MeetingStatus, PersonalRoom, Right, RoomId, TenantId, UserId};
use plenary_directory::state::{Command, NewMeeting, PersonalRoomCommand, PolicyRejection, Rejection, State};
use uuid::Uuid;

use super::view::PersonalRoomView;
use crate::app::App;
use crate::auth::audit::AuditContext;
use crate::features::accounts::people;
use crate::features::mail::personal_room_title;
use crate::http::caller::{Caller, SignedInUser};
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, MessageResponse};

pub(super) async fn read(app: App, Caller(user): Caller, site: Site) -> Result<ApiResponse<PersonalRoomView>, Problem> {
    let state = with_room(&app, &user, app.directory().read_local()).await?;
    respond(&app, &site, &state, &user)
}

pub(super) async fn open(app: App, Caller(user): Caller, site: Site) -> Result<ApiResponse<PersonalRoomView>, Problem> {
    let state = with_room(&app, &user, app.directory().read_linearizable().await?).await?;
    let room = room_of(&state, &user)?;
    if state.current_visit(room, app.services.clock.now()).is_some() {
        return respond(&app, &site, &state, &user);
    }
    // The leader may not have ended the previous visit yet.
    let previous = room.meeting.and_then(|id| state.meeting(id));
    if let Some(meeting) = previous.filter(|meeting| meeting.status != MeetingStatus::Ended) {
        app.propose(context(&user), Some(meeting.id), Command::EndMeeting { meeting: meeting.id }).await?;
    }
    let meeting = Arc::new(next_visit(&app, &state, &user));
    let (id, command) = (meeting.id, PersonalRoomCommand::Open { previous: room.meeting, meeting });
    let state = match app.propose(context(&user), Some(id), Command::PersonalRoom(command)).await {
        Ok(_) => app.directory().read_local(),
        // Another request has opened the room in the meantime.
        Err(ProposeError::Rejected(Rejection::RecordChanged)) => app.directory().read_linearizable().await?,
        Err(error) => return Err(error.into()),
    };
    respond(&app, &site, &state, &user)
}

pub(super) async fn delete(app: App, Caller(user): Caller) -> Result<MessageResponse, Problem> {
    let command = PersonalRoomCommand::Delete { tenant: user.tenant.clone(), user: user.id.clone() };
    let written = app.propose(user.audit_context(), None, Command::PersonalRoom(command)).await?;
    Ok(MessageResponse::new(written.revision, "Personal room deleted"))
}

/// The name by which visitors know the owner of a room.
pub(super) fn owner_name(state: &State, tenant: &TenantId, owner: &UserId) -> Option<String> {
    let name = state.account(tenant, owner).map(|account| &account.name);
    name.or_else(|| state.person(tenant, owner).map(|person| &person.name)).filter(|name| !name.is_empty()).cloned()
}

/// Returns a state in which the user has a room.
async fn with_room(app: &App, user: &SignedInUser, state: Arc<State>) -> Result<Arc<State>, Problem> {
    if user.is_guest() {
        return Err(Problem::new(Code::AccessDenied, "guests have no personal room: sign in with an account"));
    }
    if state.personal_room(&user.tenant, &user.id).is_some() {
        // A room from before the policy is kept, so that its link works again if the right returns.
        if !state.has_right(&user.tenant, Some(&user.id), Right::PersonalRoom) {
            return Err(PolicyRejection::AuthorLacks { right: Right::PersonalRoom }.into());
        }
        return Ok(state);
    }
    people::remember(app, user).await;
    let (tenant, seed) = (user.tenant.clone(), app.codes.unused_id());
    let command = PersonalRoomCommand::Create { tenant, user: user.id.clone(), seed };
    app.propose(context(user), None, Command::PersonalRoom(command)).await?;
    Ok(app.directory().read_local())
}

/// These requests are idempotent by themselves. With the `Idempotency-Key`, their second command would count as a retry.
fn context(user: &SignedInUser) -> AuditContext<'_> {
    AuditContext { request: None, ..user.audit_context() }
}

fn room_of<'s>(state: &'s State, user: &SignedInUser) -> Result<&'s PersonalRoom, Rejection> {
    state.personal_room(&user.tenant, &user.id).ok_or(Rejection::RecordChanged)
}

/// Everybody who has ever had the link can come back, so the owner decides who gets in.
fn next_visit(app: &App, state: &State, user: &SignedInUser) -> NewMeeting {
    let (id, room) = (MeetingId::from_uuid(app.codes.unused_id()), RoomId::from_uuid(Uuid::now_v7()));
    // Cluster version 3 recognises past visits by their title.
    let is_marked = state.cluster_version() >= 4;
    let title = if is_marked { personal_room_title(state, &user.tenant, &user.id) } else { PersonalRoom::TITLE };
    let defaults = NewMeeting::new(id, room, user.tenant.clone(), user.id.clone(), title);
    let usual_limit = state.meeting_defaults(&user.tenant, &user.id).max_participants;
    let max_participants = usual_limit.unwrap_or(defaults.max_participants);
    let visit = NewMeeting { waiting_room_enabled: true, guests_allowed: true, max_participants, ..defaults };
    state.with_meeting_defaults(visit)
}

fn respond(
    app: &App,
    site: &Site,
    state: &State,
    user: &SignedInUser,
) -> Result<ApiResponse<PersonalRoomView>, Problem> {
    let room = room_of(state, user)?;
    let (code, meeting_id) = (app.codes.of_room(room), state.current_visit(room, app.services.clock.now()));
    let url = site.link(app, &format!("/m/{code}"));
    Ok(ApiResponse::new(state.revision(), PersonalRoomView { code, url, meeting_id }))
}
