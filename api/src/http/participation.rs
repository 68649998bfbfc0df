//! Requests that every participant can make. They accept a user token or a room token; guests have only the latter. A
//! room token allows only the actions that every participant can perform.
//!
//! Hosts and co-hosts are the exception: while they are in the meeting, their room token counts as their user token for
//! that meeting ([`user_in_meeting`]). This is needed because browsers send the user token cookie only to the node that set it,
//! and that node can fail. A guest who was made co-host has no other token at all.

use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use plenary_directory::directory::Written;
use plenary_directory::model::{Meeting, MeetingId, Participant, Timestamp};
use plenary_directory::state::{Command, ContentKind, Denial, Periods, Rejection, Standing, State, Viewer};

use super::access::{check_permission, find_state, guard, is_earlier};
use super::caller::{Caller, MeetingPath, Requester, SignedInUser, bearer_token, count_request};
use super::problem::{Code, Problem};
use super::revision::{Consistency, write};
use super::{application, rejoin_token};
use crate::app::App;
use crate::auth::audit::Actor;
use crate::auth::recordings::Watcher;
use crate::auth::{Action, Grant, Rejoin, User, allows_room_token};
use crate::client_address::ClientAddress;

/// A request of a participant with a user token or a room token.
#[derive(Debug)]
pub(crate) struct ParticipantRequest {
    pub(crate) app: App,
    pub(crate) id: MeetingId,
    pub(crate) requester: Requester,
    token: ParticipantToken,
    /// The caller has sent a rejoin token in place of `token`.
    has_rejoin_token: bool,
}

/// The token of the request.
#[derive(Debug)]
enum ParticipantToken {
    User(User),
    Room(Box<Grant>),
}

/// The user who makes a request about a meeting, from a user token or from the room token of a host.
pub(super) async fn user_in_meeting(app: &App, id: MeetingId, parts: &mut Parts) -> Result<SignedInUser, Problem> {
    let grant = bearer_token(parts)?.and_then(|token| app.tokens.verify_room(token).ok());
    match grant.and_then(|grant| host_of(&app.directory().read_local(), id, &grant)) {
        Some(host) => SignedInUser::by_room_token(app, host, parts).await,
        None => match Caller::from_request_parts(parts, app).await {
            Ok(Caller(user)) => Ok(user),
            Err(problem) if problem.code == Code::InvalidToken => {
                Box::pin(application::reader(app, id, parts)).await?.ok_or(problem)
            }
            Err(problem) => Err(problem),
        },
    }
}

/// The user behind a room token, if they are in the meeting as host or co-host.
fn host_of(state: &State, id: MeetingId, grant: &Grant) -> Option<User> {
    let meeting = state.meeting(id).filter(|_| grant.meeting == id)?;
    let record = state.participant(id, grant.participant)?;
    let user =
        record.account().filter(|_| state.standing_of(meeting, record).moderates_call() && !grant.is_revoked(state))?;
    let (user, tenant, name) = (user.clone(), meeting.tenant.clone(), Some(record.name.clone()));
    let user_type = grant.user_type(state, &tenant, &user);
    // An invitation may name only their address, and an acting host must keep what it lets them read.
    let email = record.email.as_deref().or_else(|| state.stored_address_in(meeting, &user)).map(str::to_owned);
    Some(User { name, email, user_type, ..User::new(user, tenant) })
}

impl FromRequestParts<App> for ParticipantRequest {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let request = Self::identify(app, parts).await?;
        guard(app, parts, (request.id, request.user()), |state, action| request.check_in(state, action)).await?;
        Ok(request)
    }
}

/// Finds the tenant and the user of a room token for the audit trail.
async fn requester_of_grant(
    app: &App,
    id: MeetingId,
    grant: &Grant,
    address: ClientAddress,
    parts: &Parts,
) -> Result<Requester, Problem> {
    let Grant { meeting, participant, name, owner, .. } = grant;
    let known = |state: &State| {
        let tenant = state.meeting(*meeting).filter(|_| *meeting == id)?.tenant.clone();
        let account = state.participant(id, *participant).and_then(|one| one.user.clone());
        let user = account.or_else(|| owner.as_ref().map(|owner| owner.user.id.clone()));
        Some((tenant, user))
    };
    let known = match known(&app.directory().read_local()) {
        Some(known) => Some(known),
        None => known(&*app.directory().read_linearizable().await?),
    };
    let (tenant, user) = known.ok_or_else(Problem::meeting_not_found)?;
    count_request(app, &format!("{tenant} {participant}"), parts)?;
    let user_id = user.map(|user| user.to_string());
    // Scope idempotency keys to the user if known, so that a retry may use either the user token or the room token.
    let sender = user_id.clone().unwrap_or_else(|| participant.to_string());
    let actor = Actor { user_id, name: Some(name.clone()), ..Actor::anonymous(address) };
    Requester::new(app, tenant, actor, &sender, parts)
}

impl ParticipantRequest {
    async fn identify(app: &App, parts: &mut Parts) -> Result<Self, Problem> {
        let MeetingPath(id) = MeetingPath::from_request_parts(parts, app).await?;
        if let Some(rejoin) = rejoin_token::token_for_recordings(app, parts)? {
            return Self::by_rejoin_token(app, id, rejoin, parts).await;
        }
        let grant = bearer_token(parts)?.and_then(|token| app.tokens.verify_room(token).ok());
        let is_host = |grant: &Grant| host_of(&app.directory().read_local(), id, grant).is_some();
        let Some(grant) = grant.filter(|grant| !is_host(grant)) else {
            let (user, requester) = user_in_meeting(app, id, parts).await?.into_parts();
            let token = ParticipantToken::User(user);
            return Ok(Self { app: app.clone(), id, requester, token, has_rejoin_token: false });
        };
        let Ok(address) = ClientAddress::from_request_parts(parts, app).await;
        let requester = requester_of_grant(app, id, &grant, address, parts).await?;
        let token = ParticipantToken::Room(Box::new(grant));
        Ok(Self { app: app.clone(), id, requester, token, has_rejoin_token: false })
    }

    /// Treats a rejoin token as its owner's user token or, for a guest, as a room token.
    async fn by_rejoin_token(app: &App, id: MeetingId, rejoin: Rejoin, parts: &mut Parts) -> Result<Self, Problem> {
        let state = rejoin_token::check(app, id, &rejoin).await?;
        let (token, requester) = if let Some(user) = rejoin.user {
            let (user, requester) = SignedInUser::by_room_token(app, user, parts).await?.into_parts();
            (ParticipantToken::User(user), requester)
        } else {
            let room = state.meeting(id).ok_or_else(Problem::meeting_not_found)?.room;
            let record = state.participant(id, rejoin.participant).ok_or(Rejection::ParticipantNotFound)?;
            let grant = Grant::of_guest(room, record);
            let Ok(address) = ClientAddress::from_request_parts(parts, app).await;
            let requester = requester_of_grant(app, id, &grant, address, parts).await?;
            (ParticipantToken::Room(Box::new(grant)), requester)
        };
        Ok(Self { app: app.clone(), id, requester, token, has_rejoin_token: true })
    }

    /// Like [`Self::check_read`], but for requests that write.
    pub(crate) async fn check(&self, action: Action) -> Result<Arc<State>, Problem> {
        self.check_read(Consistency::Local, action).await
    }

    /// Returns a state of the requested consistency in which the caller may perform `action`.
    pub(crate) async fn check_read(&self, consistency: Consistency, action: Action) -> Result<Arc<State>, Problem> {
        find_state(&self.app, consistency, |state| self.check_in(state, action)).await
    }

    /// Checks that the caller may perform `action`.
    pub(crate) fn check_in(&self, state: &State, action: Action) -> Result<(), Problem> {
        if action == Action::ManageRecordings {
            self.check_in(state, ContentKind::Recordings.readers())?;
        }
        let checked = match &self.token {
            ParticipantToken::User(user) => check_permission(state, self.id, user, action),
            ParticipantToken::Room(grant) => check_grant(state, grant, action),
        };
        // Recordings have an error code of their own.
        checked.map_err(|problem| match (problem.code, action) {
            (Code::AccessDenied, Action::Record | Action::ManageRecordings) => {
                Problem { code: Code::UnauthorizedRecording, ..problem }
            }
            _ => problem,
        })
    }

    pub(crate) fn standing<'s>(&'s self, state: &'s State) -> Option<Standing<'s>> {
        let meeting = state.meeting(self.id)?;
        Some(match &self.token {
            ParticipantToken::User(user) => user.standing(state, meeting),
            ParticipantToken::Room(grant) => grant.standing(state, meeting),
        })
    }

    /// Whether the caller may perform `action`.
    pub(crate) fn may(&self, state: &State, action: Action) -> bool {
        self.check_in(state, action).is_ok()
    }

    /// Like [`Self::check`], for a target that may belong to an earlier occurrence, such as an old poll. If
    /// `is_outside` says so, the caller also needs permission for the `otherwise` action, which acting hosts lack.
    pub(crate) async fn check_within_occurrence(
        &self,
        action: Action,
        otherwise: Action,
        is_outside: impl Fn(&State) -> bool,
    ) -> Result<Arc<State>, Problem> {
        let local = self.check(action).await?;
        if self.may(&local, otherwise) {
            return Ok(local);
        }
        // Use a linearizable read, because this node may lag behind and not know the target yet.
        let agreed = self.app.directory().read_linearizable().await?;
        if is_outside(&agreed) {
            self.check_in(&agreed, otherwise)?;
        }
        Ok(agreed)
    }

    /// Whether the caller may delete another participant's contribution. `contributed_at` looks up when it was made.
    pub(crate) async fn may_delete(&self, contributed_at: impl Fn(&State) -> Option<Timestamp>) -> bool {
        let is_outside = |state: &State| contributed_at(state).is_some_and(|at| is_earlier(state, self.id, at));
        self.check_within_occurrence(Action::ModeratePeople, Action::ManageStoredData, is_outside).await.is_ok()
    }

    /// The caller as a reader of stored data.
    pub(crate) fn viewer(&self, state: &State) -> Viewer {
        let participant = self.participant(state).map(|one| one.id);
        if self.may(state, Action::ManageStoredData) {
            return Viewer::host(self.id, participant);
        }
        let periods = self.standing(state).map(|standing| standing.periods()).unwrap_or_default();
        if self.is_viewer() && periods != Periods::all() {
            return Viewer::attendee(state, self.id, None);
        }
        Viewer { meeting: self.id, participant, is_host: false, periods }
    }

    /// Returns a state of the requested consistency in which the caller may see recordings, and the caller as a
    /// [`Watcher`].
    pub(crate) async fn watcher(&self, consistency: Consistency) -> Result<(Arc<State>, Watcher), Problem> {
        let state = find_state(&self.app, consistency, |state| self.watcher_in(state).map(drop)).await?;
        let watcher = self.watcher_in(&state)?;
        Ok((state, watcher))
    }

    /// Classifies the caller for access to recordings. Administrators see all recordings of their tenant.
    pub(crate) fn watcher_in(&self, state: &State) -> Result<Watcher, Problem> {
        let meeting = state.meeting(self.id).ok_or_else(Problem::meeting_not_found)?;
        if self.is_admin_of(meeting) {
            return Ok(Watcher::Administrator { account: self.password_revision(state) });
        }
        self.check_in(state, ContentKind::Recordings.readers())?;
        let is_creator = matches!(&self.token, ParticipantToken::User(user) if user.id == meeting.creator);
        let own = self.participant(state).map(|own| Watcher::Participant(own.id));
        let creator = || self.password_revision(state).map_or(Watcher::Creator, Watcher::CreatorWithAccount);
        Ok(own.unwrap_or_else(|| if is_creator { creator() } else { Watcher::Invited }))
    }

    /// The user of the caller's user token.
    pub(crate) const fn user(&self) -> Option<&User> {
        match &self.token {
            ParticipantToken::User(user) => Some(user),
            ParticipantToken::Room(_) => None,
        }
    }

    /// Whether the caller has sent the user token of an administrator of the meeting's tenant.
    pub(crate) fn is_admin_of(&self, meeting: &Meeting) -> bool {
        matches!(&self.token, ParticipantToken::User(user) if user.is_admin() && user.tenant == meeting.tenant)
    }

    /// The caller's password revision, if they have an account on this cluster. Signed links use it to identify the
    /// account.
    pub(crate) fn password_revision(&self, state: &State) -> Option<u64> {
        let user = match &self.token {
            ParticipantToken::User(user) => user,
            ParticipantToken::Room(grant) => &grant.owner.as_ref()?.user,
        };
        state.account(&user.tenant, &user.id).map(|account| account.password_revision)
    }

    /// Proposes a command if the caller may perform `action`. Returns the state after the command, and its result.
    pub(crate) async fn write(&self, action: Action, command: Command) -> Result<(Arc<State>, Written), Problem> {
        let before = self.check(action).await?;
        write(&self.app, &self.requester, &before, self.id, command).await
    }

    /// The participant record of the caller. Viewers and people who have never joined have none.
    pub(crate) fn participant<'s>(&self, state: &'s State) -> Option<&'s Participant> {
        match &self.token {
            ParticipantToken::User(user) => {
                let participant = state.participant_of(self.id, &user.id);
                participant.filter(|_| state.meeting(self.id).is_some_and(|meeting| meeting.tenant == user.tenant))
            }
            ParticipantToken::Room(grant) => state.participant(self.id, grant.participant),
        }
    }

    /// A renewed room token, for callers who sent one and may need it beyond its expiry. `None` once the renewal period
    /// has ended.
    pub(crate) fn renewed_token(&self, state: &State) -> Option<String> {
        if self.has_rejoin_token {
            return None;
        }
        let now = self.app.services.clock.now();
        match &self.token {
            ParticipantToken::Room(grant) => self.app.tokens.issue_room(&grant.renewed(state, now)?, now).ok(),
            ParticipantToken::User(_) => None,
        }
    }

    /// Whether the caller may see other people's user ids and email addresses. A room token is not enough for that.
    pub(crate) fn sees_addresses(&self, state: &State) -> bool {
        self.user().is_some() && self.standing(state).is_some_and(|standing| standing.sees_addresses())
    }

    /// Whether this is the caller's own record.
    pub(crate) fn owns(&self, one: &Participant) -> bool {
        match &self.token {
            ParticipantToken::User(user) => one.user.as_ref() == Some(&user.id),
            ParticipantToken::Room(grant) => one.id == grant.participant,
        }
    }

    /// The display name of the caller, who must be a host or co-host.
    pub(crate) fn name_of_host(&self, state: &State) -> String {
        let own = self.participant(state).map(|own| own.name.as_str());
        let names = match &self.token {
            ParticipantToken::User(user) => {
                let person = state.person(&user.tenant, &user.id);
                // Skip a name that equals the user id: it is the fallback for participants who gave no name.
                let own = own.filter(|name| *name != user.id.as_str());
                [own, user.name.as_deref(), person.map(|person| person.name.as_str())]
            }
            ParticipantToken::Room(grant) => [own, Some(grant.name.as_str()), None],
        };
        names.into_iter().flatten().find(|name| !name.is_empty()).unwrap_or("Host").to_owned()
    }

    /// The user name for the caller's TURN credentials.
    pub(crate) fn credentials_name(&self) -> String {
        match &self.token {
            ParticipantToken::User(user) => user.id.to_string(),
            ParticipantToken::Room(grant) => grant.participant.to_string(),
        }
    }

    /// Whether the caller has sent the room token of somebody who only watches.
    pub(crate) fn is_viewer(&self) -> bool {
        matches!(&self.token, ParticipantToken::Room(grant) if grant.audience)
    }

    /// The error for callers without a participant record.
    pub(crate) fn not_connected(&self) -> Problem {
        if self.is_viewer() {
            let message = "you joined as a viewer: join without `audience` to take part";
            return Problem::new(Code::AccessDenied, message);
        }
        Rejection::NotConnected.into()
    }
}

/// Checks that a room token is still valid and allows `action`.
fn check_grant(state: &State, grant: &Grant, action: Action) -> Result<(), Problem> {
    let meeting = state.meeting(grant.meeting).ok_or_else(Problem::meeting_not_found)?;
    if grant.is_revoked(state) {
        return Err(Problem::new(Code::InvalidToken, grant.revocation(state)));
    }
    if !grant.audience {
        grant.standing(state, meeting).check_room_token(action)?;
    } else if !allows_room_token(action) {
        return Err(Denial::RoomToken(action).into());
    } else if action != Action::Leave && state.is_backstage(meeting.id) {
        return Err(Rejection::MeetingNotLive.into());
    }
    Ok(grant.check_person(state, meeting)?)
}
