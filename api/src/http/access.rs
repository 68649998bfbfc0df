//! Requests of users about a meeting. Their extractors refuse what the user's standing does not allow.

use std::borrow::Cow;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use plenary_directory::model::{Meeting, MeetingId, Participant, ParticipantStatus, Timestamp};
use plenary_directory::state::State;

use super::caller::{Caller, MeetingPath, SignedInUser};
use super::endpoint::Access;
use super::participation::user_in_meeting;
use super::problem::Problem;
use super::revision::Consistency;
use crate::app::App;
use crate::auth::{Action, User};
use crate::input::address;

/// A request about a meeting, made by a signed-in user or by a host who is in the meeting.
#[derive(Debug)]
pub(crate) struct MeetingRequest {
    pub(crate) app: App,
    pub(crate) id: MeetingId,
    pub(crate) user: SignedInUser,
}

impl FromRequestParts<App> for MeetingRequest {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let MeetingPath(id) = MeetingPath::from_request_parts(parts, app).await?;
        let user = user_in_meeting(app, id, parts).await?;
        guard(app, parts, (id, Some(&user)), |state, action| check_permission(state, id, &user, action)).await?;
        Ok(Self { app: app.clone(), id, user })
    }
}

/// Extracts the user of a request about a meeting that takes no room token.
#[derive(Debug)]
pub(crate) struct Member(pub(crate) SignedInUser);

impl FromRequestParts<App> for Member {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Caller(user) = Caller::from_request_parts(parts, app).await?;
        let MeetingPath(id) = MeetingPath::from_request_parts(parts, app).await?;
        guard(app, parts, (id, Some(&user)), |state, action| check_permission(state, id, &user, action)).await?;
        Ok(Self(user))
    }
}

impl MeetingRequest {
    /// See [`check_read`].
    pub(crate) async fn check_read(&self, consistency: Consistency, action: Action) -> Result<Arc<State>, Problem> {
        check_read(&self.app, consistency, self.id, &self.user, action).await
    }
}

/// The meetings older than `before` in which the user has a role, resident or archived, newest first.
pub(crate) fn meetings_of<'s>(
    state: &'s State,
    user: &User,
    before: Option<MeetingId>,
) -> impl Iterator<Item = Cow<'s, Meeting>> {
    // An email address can be stored in several forms, so look up all of them.
    let addresses: Vec<String> = user.addresses().flat_map(address::forms).collect();
    let names = [user.id.as_str()].into_iter().chain(user.addresses());
    let names: Vec<&str> = names.chain(addresses.iter().map(String::as_str)).collect();
    state.meetings_of(&user.tenant, &names, before).filter(|meeting| user.standing(state, meeting).belongs())
}

/// Whether something happened before the latest occurrence of a meeting began.
pub(crate) fn is_earlier(state: &State, meeting: MeetingId, at: Timestamp) -> bool {
    state.meeting(meeting).and_then(|record| record.started_at).is_none_or(|began| at < began)
}

/// Whether removing or unblocking a participant goes beyond moderating the live occurrence. It does if the participant
/// is an assigned host or co-host, or has not taken part in this occurrence.
pub(crate) fn is_beyond_occurrence(state: &State, record: &Participant) -> bool {
    let is_absent = match record.status {
        ParticipantStatus::Joining
        | ParticipantStatus::Connected
        | ParticipantStatus::Reconnecting
        | ParticipantStatus::Waiting => false,
        ParticipantStatus::Invited => true,
        ParticipantStatus::Left | ParticipantStatus::Removed => {
            is_earlier(state, record.meeting, record.left_at.unwrap_or(record.added_at))
        }
    };
    is_absent || record.assigned_role().can_moderate()
}

/// Checks that the user may perform `action`. The error is 404 if they have no access to the meeting, as for an
/// unknown id, and 403 if only their role does not allow the action.
pub(crate) fn check_permission(state: &State, id: MeetingId, user: &User, action: Action) -> Result<(), Problem> {
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    Ok(user.standing(state, meeting).check(action)?)
}

/// Checks the access that the request's route declares, before its handler runs. `check` judges an action of the caller.
pub(super) async fn guard(
    app: &App,
    parts: &Parts,
    (id, user): (MeetingId, Option<&User>),
    check: impl Fn(&State, Action) -> Result<(), Problem>,
) -> Result<(), Problem> {
    let (action, admin) = match parts.extensions.get::<Access>() {
        Some(Access::Member(action)) => (*action, None),
        Some(Access::MemberOrAdmin(action)) => (*action, user.filter(|user| user.is_admin())),
        Some(Access::Anyone | Access::User | Access::Admin | Access::Custom(_)) | None => return Ok(()),
    };
    let is_allowed = |state: &State| {
        let is_admin = admin.is_some_and(|admin| state.meeting(id).is_some_and(|one| one.tenant == admin.tenant));
        if is_admin { Ok(()) } else { check(state, action) }
    };
    find_state(app, Consistency::Local, is_allowed).await.map(drop)
}

/// Like [`check_read`], but for requests that write.
pub(crate) async fn check(app: &App, id: MeetingId, user: &User, action: Action) -> Result<Arc<State>, Problem> {
    check_read(app, Consistency::Local, id, user, action).await
}

/// Returns a state of the requested consistency in which the user may perform `action`.
pub(crate) async fn check_read(
    app: &App,
    consistency: Consistency,
    id: MeetingId,
    user: &User,
    action: Action,
) -> Result<Arc<State>, Problem> {
    find_state(app, consistency, |state| check_permission(state, id, user, action)).await
}

/// Returns a state of the requested consistency that satisfies a condition. The local state can lag behind, so this
/// fails only if the condition also fails after a linearizable read.
pub(crate) async fn find_state(
    app: &App,
    consistency: Consistency,
    condition: impl Fn(&State) -> Result<(), Problem>,
) -> Result<Arc<State>, Problem> {
    let local = consistency.state(app).await?;
    if condition(&local).is_ok() {
        return Ok(local);
    }
    let state = app.directory().read_linearizable().await?;
    condition(&state)?;
    Ok(state)
}
