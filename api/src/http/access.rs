//! Access to meetings: which meetings a user can see, and what they can do there.

use std::borrow::Cow;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use plenary_directory::model::{Meeting, MeetingId, Participant, ParticipantStatus, Role, Timestamp, UserId, UserKind};
use plenary_directory::state::{Rejection, Standing, State};

use super::caller::{MeetingPath, SignedInUser};
use super::participation::Member;
use super::problem::{Code, Problem};
use super::revision::Consistency;
use crate::app::App;
use crate::auth::{Action, GUEST, Grant, Owner, User, allows};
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
        let Member(user) = Member::from_request_parts(parts, app).await?;
        Ok(Self { app: app.clone(), id, user })
    }
}

impl MeetingRequest {
    /// See [`check_read`].
    pub(crate) async fn check_read(&self, consistency: Consistency, action: Action) -> Result<Arc<State>, Problem> {
        check_read(&self.app, consistency, self.id, &self.user, action).await
    }
}

/// The role of a user in a meeting of their tenant. `None` if they have no access to the meeting.
pub(crate) fn role_in(state: &State, meeting: &Meeting, user: &User) -> Option<Role> {
    if meeting.tenant != user.tenant {
        return None;
    }
    if meeting.creator == user.id && state.participant_of(meeting.id, &user.id).is_none() {
        return Some(Role::Host);
    }
    match record_of(state, meeting, user).map(|record| (Standing::of(record), record.role)) {
        Some((Standing::Member, role)) => Some(role),
        Some((Standing::Removed, _)) => None,
        Some((Standing::Unadmitted, _)) | None => is_invited(meeting, user).then_some(Role::Attendee),
    }
}

/// Whether [`role_in`] would find a role. Unlike that function, this one also works while the meeting is archived.
pub(crate) fn has_role_in(state: &State, meeting: &Meeting, user: &User) -> bool {
    if state.archive(meeting.id).is_none() || meeting.tenant != user.tenant {
        return role_in(state, meeting, user).is_some();
    }
    let [own, by_address] = state.archived_standings(meeting, &user.id, user.email.as_deref());
    if meeting.creator == user.id && own.is_none() {
        return true;
    }
    match own.filter(|own| *own != Standing::Removed).or(by_address).or(own) {
        Some(Standing::Member) => true,
        Some(Standing::Removed) => false,
        Some(Standing::Unadmitted) | None => is_invited(meeting, user),
    }
}

/// The meetings older than `before` in which the user has a role, resident or archived, newest first.
pub(crate) fn meetings_of<'s>(
    state: &'s State,
    user: &User,
    before: Option<MeetingId>,
) -> impl Iterator<Item = Cow<'s, Meeting>> {
    // An email address can be stored in several forms, so look up all of them, as `is_invited` does.
    let addresses = user.email.as_deref().map(address::forms).unwrap_or_default();
    let names = [Some(user.id.as_str()), user.email.as_deref()].into_iter().flatten();
    let names: Vec<&str> = names.chain(addresses.iter().map(String::as_str)).collect();
    state.meetings_of(&user.tenant, &names, before).filter(|meeting| has_role_in(state, meeting, user))
}

/// Whether the user has access to the meeting.
pub(crate) fn is_member(state: &State, id: MeetingId, user: &User) -> bool {
    state.meeting(id).is_some_and(|meeting| role_in(state, meeting, user).is_some())
}

/// Whether a meeting is a room that a LiveKit key has created, and the caller needs that application's token to enter.
/// Every client learns the id of such a room, so the id admits nobody. Administrators could create a key anyway.
pub(crate) fn needs_livekit_token(meeting: &Meeting, user: Option<&User>) -> bool {
    let is_expected = |user: &User| user.is_admin() || is_invited(meeting, user);
    meeting.creator.kind() == UserKind::Application && !meeting.guests_allowed && !user.is_some_and(is_expected)
}

/// Whether a host removed the user and nobody has invited them again.
pub(crate) fn is_removed(state: &State, meeting: &Meeting, user: &User) -> bool {
    record_of(state, meeting, user).is_some_and(|record| record.status == ParticipantStatus::Removed)
}

/// Whether to end a session whose participant is not linked to a user. It must end if a host removed the user or
/// revoked their invitation, or if their account was deleted or disabled.
pub(crate) fn is_excluded(state: &State, meeting: &Meeting, owner: &Owner) -> bool {
    let Owner { user, account, pseudonym, disabled_at } = owner;
    let knows = account.is_some_and(|known_at| state.revision() >= known_at);
    let uninvited = || user.id.address().is_some() && role_in(state, meeting, user).is_none();
    let is_blocked = || {
        let mut blocked = state.blocked(meeting.id).flat_map(|one| &one.blocked_as);
        blocked.any(|one| Some(one) == pseudonym.as_ref()) && !is_invited(meeting, user)
    };
    knows && state.account(&user.tenant, &user.id).is_none()
        || user.id.address().is_some() && state.has_lost_access(&user.tenant, &user.id)
        || state.is_disabled(&user.tenant, &user.id)
        || state.disabled_at(&user.tenant, &user.id) > *disabled_at
        || is_removed(state, meeting, user)
        || uninvited()
        || is_blocked()
}

/// Whether a viewer's room token is still valid.
pub(crate) fn check_viewer(state: &State, meeting: &Meeting, grant: &Grant) -> Result<(), Rejection> {
    if grant.owner.as_ref().is_some_and(|owner| is_excluded(state, meeting, owner)) {
        return Err(Rejection::ParticipantRemoved);
    }
    if grant.occurrence.is_some_and(|occurrence| occurrence != meeting.occurrence) {
        // Reject tokens from an earlier occurrence, since the access rules may have changed.
        return Err(Rejection::ParticipantNotFound);
    }
    // The meeting may have been locked since. Requiring approval also shuts viewers out: hosts can't admit them.
    let is_shut = !grant.inside && (meeting.locked || meeting.require_host_approval);
    if is_shut { Err(Rejection::MeetingLocked) } else { Ok(()) }
}

/// The guest who was invited with this email address. `None` if the invitation was revoked, or if the person has an
/// account and must sign in, or is disabled.
pub(crate) fn invited_by_email(state: &State, meeting: &Meeting, address: &str) -> Option<User> {
    let user = User {
        id: UserId::of_address(address)?,
        tenant: meeting.tenant.clone(),
        name: None,
        email: Some(address.to_owned()),
        user_type: Some(GUEST.to_owned()),
        picture: None,
    };
    let has_account = state.participant_at(meeting.id, address).is_some_and(|record| record.account().is_some());
    let is_member = || role_in(state, meeting, &user).is_some() || is_removed(state, meeting, &user);
    (!has_account && !state.has_lost_access(&user.tenant, &user.id) && is_member()).then_some(user)
}

/// The participant record of a user, including records that were created for their email address.
pub(crate) fn record_of<'s>(state: &'s State, meeting: &Meeting, user: &User) -> Option<&'s Participant> {
    let invited = || state.participant_at(meeting.id, user.email.as_ref()?).filter(|one| one.account().is_none());
    let own = state.participant_of(meeting.id, &user.id);
    own.filter(|own| own.status != ParticipantStatus::Removed).or_else(invited).or(own)
}

/// Whether the user is invited, by user id or by email address.
pub(crate) fn is_invited(meeting: &Meeting, user: &User) -> bool {
    // Also try the other spellings of an international domain, since older versions did not normalise it.
    let other_forms = user.email.as_deref().filter(|email| !email.is_ascii()).map(address::forms).unwrap_or_default();
    meeting.invites(Some(&user.id), user.email.as_deref())
        || other_forms.iter().any(|form| meeting.invites(None, Some(form)))
}

/// Whether a participant was removed without being blocked, and has not joined again.
pub(crate) fn must_rejoin(record: &Participant) -> bool {
    record.was_removed && record.status == ParticipantStatus::Left
}

/// Checks that a removed participant who is still invited has joined again and was admitted.
fn check_return(record: &Participant) -> Result<(), Problem> {
    if must_rejoin(record) {
        return Err(Problem::new(Code::AccessDenied, "a host removed you from this meeting: join it again first"));
    }
    let waits = record.was_removed && record.status == ParticipantStatus::Waiting;
    if waits { Err(Rejection::NotAdmitted.into()) } else { Ok(()) }
}

/// Checks that an invited user was approved by a host, if the latest occurrence requires that. Unapproved users can
/// only view the meeting's details and play recordings of the times they attended.
pub(crate) fn check_approval(
    state: &State,
    meeting: &Meeting,
    record: Option<&Participant>,
    action: Action,
) -> Result<(), Rejection> {
    let is_required = meeting.require_host_approval && meeting.started_at.is_some();
    let is_approved = record.map_or(!is_required, |record| match record.status {
        ParticipantStatus::Joining | ParticipantStatus::Connected | ParticipantStatus::Reconnecting => true,
        ParticipantStatus::Waiting => false,
        ParticipantStatus::Invited | ParticipantStatus::Left | ParticipantStatus::Removed => {
            let is_creator = record.user.as_ref() == Some(&meeting.creator);
            !is_required || is_creator || record.role.can_moderate() || state.attended_latest(record)
        }
    });
    if is_approved || !concerns_latest_occurrence(action) { Ok(()) } else { Err(Rejection::NotAdmitted) }
}

/// Denies access to the latest occurrence to former participants who did not attend it. They must join again, because
/// it may require a password that they do not know.
pub(crate) fn check_attendance(state: &State, record: &Participant, action: Action) -> Result<(), Problem> {
    let has_missed = record.status == ParticipantStatus::Left && !state.attended_latest(record);
    if has_missed && !record.role.can_moderate() && concerns_latest_occurrence(action) {
        let message = "you attended only earlier occurrences of this meeting: join it again first";
        return Err(Problem::new(Code::AccessDenied, message));
    }
    Ok(())
}

const fn concerns_latest_occurrence(action: Action) -> bool {
    !matches!(action, Action::ViewMeeting | Action::ViewRecordings)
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

/// Whether a participant attended only earlier occurrences and needs admission to the latest one. Until then, they have
/// no access to it.
pub(crate) fn awaits_new_admission(state: &State, meeting: &Meeting, record: &Participant) -> bool {
    let is_invited = || meeting.invites(record.user.as_ref(), record.email.as_deref());
    let needs_admission = meeting.require_host_approval || meeting.waiting_room_enabled;
    record.status == ParticipantStatus::Left
        && needs_admission
        && !record.role.can_moderate()
        && !state.attended_latest(record)
        && !is_invited()
}

/// Checks that the user may perform `action`. The error is 404 if they have no access to the meeting, as for an
/// unknown id, and 403 if only their role does not allow the action.
pub(crate) fn check_permission(state: &State, id: MeetingId, user: &User, action: Action) -> Result<(), Problem> {
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    let role = role_in(state, meeting, user).ok_or_else(Problem::meeting_not_found)?;
    let record = record_of(state, meeting, user);
    if record.is_some_and(|record| awaits_new_admission(state, meeting, record)) && !is_invited(meeting, user) {
        return Err(Rejection::NotAdmitted.into());
    }
    if action != Action::ViewMeeting {
        record.map_or(Ok(()), check_return)?;
    }
    if !allows(role, action) {
        let message = format!("your role does not allow you to {}: ask a host", action.description());
        return Err(Problem::new(Code::AccessDenied, message));
    }
    // The creator is a host even without a participant record.
    if meeting.creator == user.id && state.participant_of(id, &user.id).is_none() {
        return Ok(());
    }
    check_approval(state, meeting, record, action)?;
    let Some(record) = record else { return Ok(()) };
    if meeting.creator != user.id && !is_invited(meeting, user) {
        check_attendance(state, record, action)?;
    }
    check_assigned_role(record, action)
}

/// Checks the participant's assigned role if the action requires it, because being an acting host is not enough for
/// some actions.
pub(crate) fn check_assigned_role(record: &Participant, action: Action) -> Result<(), Problem> {
    if allows(action.deciding_role(record), action) {
        return Ok(());
    }
    let message = format!("an acting host is not allowed to {}: ask a host", action.description());
    Err(Problem::new(Code::AccessDenied, message))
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
