//! `POST …/join`: adds the caller to a meeting if [`admission`] allows it, and issues their room token.

mod admission;
mod request;
mod view;

pub(super) use self::admission::check_second_device;
pub(crate) use self::request::{JoinRequest, MAX_NAME_LENGTH};
use futures_util::future::OptionFuture;
use plenary_directory::model::{
    Device, KeyId, Meeting, MeetingId, MeetingStatus, NameSource, Participant, ParticipantId, ParticipantStatus,
    Permission, Role, Timestamp, UserKind,
};
use plenary_directory::state::{Applied, Command, Rejection, State};
use uuid::Uuid;

use self::admission::{JoinDecision, check_join, check_join_in};
use self::view::MeetingAccess;
use super::audience::{Audience, TOO_MANY_VIEWERS, VIEWER_RETRY_AFTER};
use super::refusals;
use super::rejoin::{Joiner, is_blocked};
use crate::app::App;
use crate::auth::audit::{Actor, AuditContext};
use crate::auth::password_link::is_password_link;
use crate::auth::{Grant, Owner, User, pseudonyms};
use crate::balance::load::{Placement, Reservation};
use crate::balance::queue::Lane;
use crate::client_address::ClientAddress;
use crate::features::accounts::people;
use crate::features::recordings::consent::give_consent;
use crate::features::streams::commands::program_consent;
use crate::http::body::JsonObject;
use crate::http::caller::{GuestKey, MeetingPath};
use crate::http::problem::{Code, Problem};
use crate::http::rejoin_token;
use crate::http::response::ApiResponse;

/// Records that a guest's join was charged to the rate limit, so that the charge can be refunded.
struct CountedGuest {
    at: Timestamp,
    who: String,
}

/// A new room token and its claims.
#[derive(Debug)]
pub(crate) struct RoomToken {
    pub(crate) grant: Grant,
    /// The signed token.
    pub(crate) token: String,
    revision: u64,
}

/// Issues a room token if the rules of the meeting allow the caller to join.
pub(crate) async fn join(
    app: App,
    MeetingPath(id): MeetingPath,
    joiner: Joiner,
    key: GuestKey,
    address: ClientAddress,
    body: JsonObject,
) -> Result<ApiResponse<MeetingAccess>, Problem> {
    let rejoin = joiner.rejoin().cloned();
    let earlier_name = match &rejoin {
        Some(rejoin) => {
            let state = rejoin_token::check(&app, id, rejoin).await.map_err(|problem| {
                let is_blocked = is_blocked(&app, &app.directory().read_local(), id, rejoin);
                if is_blocked { Rejection::ParticipantRemoved.into() } else { problem }
            })?;
            state.participant(id, rejoin.participant).map(|record| record.name.clone())
        }
        None => None,
    };
    let user = joiner.user().map(|user| people::with_known_name(&app.directory().read_local(), user.clone()));
    let name = earlier_name.or_else(|| user.as_ref().map(name_of));
    let request = body.read(|fields| JoinRequest::read(fields, name))?;
    let request = JoinRequest { address, request: key.request(&app), rejoin, key: joiner.key(), ..request };
    let joined = request.join(&app, id, user).await?;
    let state = app.directory().read_local();
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    let (revision, access) = (joined.revision, MeetingAccess::new(&app, &state, meeting, joined, &joiner));
    let message = if access.is_waiting() {
        "Waiting for a host to start the meeting or to admit you"
    } else {
        "Successfully joined meeting"
    };
    Ok(ApiResponse::new(revision, access).with_message(message))
}

/// Released clients allow 10 s for this request and for opening the session.
const MAX_QUEUE_TIME: std::time::Duration = std::time::Duration::from_secs(4);

/// The display name for a user who does not send one.
fn name_of(user: &User) -> String {
    user.name.as_deref().unwrap_or_else(|| user.id.as_str()).chars().take(MAX_NAME_LENGTH).collect()
}

/// The name under which a user must join, because the meeting does not let them choose one. Guests have no such name,
/// and are marked instead. An application always names its users.
pub(super) fn account_name(state: &State, meeting: &Meeting, user: &User) -> Option<String> {
    if user.id.integration_identity().is_some() {
        return Some(name_of(user));
    }
    let user = is_name_locked(state, meeting, user).then(|| people::with_known_name(state, user.clone()))?;
    user.name.is_some().then(|| name_of(&user))
}

fn is_name_locked(state: &State, meeting: &Meeting, user: &User) -> bool {
    let role = || user.standing(state, meeting).role().unwrap_or(Role::Attendee);
    meeting.denied.contains(&Permission::Rename)
        && state.cluster_version() >= 5
        && !user.is_guest()
        && !meeting.permits(role(), Permission::Rename)
}

/// Whether a user has typed their name, although the others can expect one that somebody vouches for.
fn has_typed_name(state: &State, meeting: &Meeting, user: &User) -> bool {
    let own = || state.participant_of(meeting.id, &user.id).filter(|own| own.device.has_typed_name);
    if user.id.integration_identity().is_some() {
        return own().is_some();
    }
    let is_nameless = || people::with_known_name(state, user.clone()).name.is_none();
    is_name_locked(state, meeting, user) && (is_nameless() || own().is_some_and(|own| meeting.keeps_name_of(own)))
}

impl RoomToken {
    fn new(app: &App, revision: u64, key: Option<KeyId>, grant: Grant) -> Result<Self, Problem> {
        let now = app.services.clock.now();
        let grant = grant.joined(&app.directory().read_local(), now, key);
        let token = app.tokens.issue_room(&grant, now).map_err(|_| Problem::internal())?;
        Ok(Self { grant, token, revision })
    }
}

impl JoinRequest {
    /// Joins the meeting if its rules allow it. The caller joins as the user or, with `separate`, as an extra
    /// participant.
    pub(crate) async fn join(mut self, app: &App, id: MeetingId, user: Option<User>) -> Result<RoomToken, Problem> {
        self.await_turn(app, id, user.as_ref()).await?;
        // Reserve capacity first, so that a full cluster responds immediately and does no other work.
        let reservation = self.reserve_capacity(app, id, user.as_ref())?;
        let user = self.resolve_user(app, id, user).await?;
        let mut decision = check_join(app, id, user.as_ref(), &self).await.inspect_err(|problem| {
            if problem.code == Code::MeetingFull {
                refusals::tell_hosts(app, id);
            }
        })?;
        let waits = decision.waits;
        self.name = decision.account_name.take().unwrap_or(self.name);
        let joined = if self.audience {
            self.join_as_viewer(app, id, user.as_ref(), decision.password)?
        } else {
            let person = user.as_ref().filter(|user| user.id.address().is_none());
            let guest = if person.is_none() { self.count_guest(app, id)? } else { None };
            // A rejoin token holds less user data than the user directory, so don't update the directory from it.
            let remember = person.filter(|_| self.rejoin.is_none()).map(|user| people::remember(app, user));
            // Both are proposed together, so that they share a log entry.
            let join = self.join_as_participant(app, id, user.clone(), decision);
            let (_, joined) = tokio::join!(OptionFuture::from(remember), join);
            if let (Err(_), Some(CountedGuest { at, who })) = (&joined, guest) {
                app.quotas.joins.give_back(at, &who);
            }
            joined?
        };
        let has_started = || {
            let state = app.directory().read_local();
            state.meeting(id).is_some_and(|meeting| meeting.status != MeetingStatus::Scheduled)
                && !state.is_backstage(id)
        };
        if let Some(reservation) = reservation.filter(|_| !waits && has_started()) {
            reservation.hold_for(joined.grant.participant);
        }
        Ok(joined)
    }

    /// Fails if a user's join would fail in this state, but changes nothing. Returns whether they would wait for a host.
    pub(crate) async fn preview(&self, app: &App, state: &State, id: MeetingId, user: &User) -> Result<bool, Problem> {
        drop(self.reserve_capacity(app, id, Some(user))?);
        let JoinDecision { waits, .. } = check_join_in(app, state, id, Some(user), self).await?;
        let joined = state.preview(Command::JoinMeeting {
            meeting: id,
            participant: ParticipantId::from_uuid(Uuid::now_v7()),
            user: Some(user.id.clone()),
            email: state.meeting(id).and_then(|meeting| user.standing(state, meeting).email()).map(str::to_owned),
            name: self.name.clone(),
            role: Role::Attendee,
            device: self.device.clone(),
            waits,
        })?;
        Ok(joined.participant_of(id, &user.id).is_some_and(|one| one.status == ParticipantStatus::Waiting))
    }

    /// Waits in this node's queue. The place is not kept, because the join may still wait for a password's hash.
    async fn await_turn(&self, app: &App, id: MeetingId, user: Option<&User>) -> Result<(), Problem> {
        let lane = {
            let state = app.directory().read_local();
            let Some(meeting) = state.meeting(id) else { return Ok(()) };
            let is_creator = user.is_some_and(|user| user.tenant == meeting.tenant && user.id == meeting.creator);
            let is_host = is_creator || self.record(&state, meeting, user).is_some_and(|one| one.role.can_moderate());
            if is_host { Lane::Host } else { Lane::Token(id) }
        };
        let mut place = app.joins.enter(lane).ok_or_else(|| cluster_full(app))?;
        if place.turn_within(MAX_QUEUE_TIME).await { Ok(()) } else { Err(cluster_full(app)) }
    }

    /// Reserves capacity on the node that should serve the new session, unless the user already has a session. Fails if
    /// all nodes are full.
    fn reserve_capacity(&self, app: &App, id: MeetingId, user: Option<&User>) -> Result<Option<Reservation>, Problem> {
        let state = app.directory().read_local();
        let Some(meeting) = state.meeting(id) else { return Ok(None) };
        let record = self.record(&state, meeting, user).filter(|_| !self.separate && !self.audience);
        if record.is_some_and(|record| record.session.is_some() || record.lost.is_some()) {
            return Ok(None);
        }
        if let Some(node) = app.room_node(id).filter(|_| !self.is_encoder_or_player()) {
            return Ok(Some(app.services.loads.reserve(id, node)));
        }
        let node = match app.place(id) {
            Placement::Here => app.media().node().0,
            // Keep WHIP and WHEP clients on this node, because some of them don't follow redirects.
            Placement::Better(_) if self.is_encoder_or_player() => app.media().node().0,
            Placement::Elsewhere(_) if self.is_encoder_or_player() => return Err(node_full()),
            Placement::Better(node) | Placement::Elsewhere(node) => node,
            Placement::Nowhere => return Err(cluster_full(app)),
        };
        Ok(Some(app.services.loads.reserve(id, node)))
    }

    /// The caller's existing participant record.
    fn record<'s>(&self, state: &'s State, meeting: &'s Meeting, user: Option<&'s User>) -> Option<&'s Participant> {
        match user {
            Some(user) => user.standing(state, meeting).record(),
            None => state.participant(meeting.id, self.rejoin.as_ref()?.participant),
        }
    }

    async fn join_as_participant(
        self,
        app: &App,
        id: MeetingId,
        user: Option<User>,
        JoinDecision { waits, starts_meeting, tenant, email, .. }: JoinDecision,
    ) -> Result<RoomToken, Problem> {
        let guest = || Actor { name: Some(self.name.clone()), ..Actor::anonymous(self.address) };
        let actor = user.as_ref().map_or_else(guest, |user| Actor::user(user, self.address));
        if starts_meeting {
            // Record the user as the one who started the meeting, even though their client joins as a separate
            // participant without the host role.
            let context = AuditContext { tenant: &tenant, actor: &actor, request: None };
            app.propose(context, Some(id), Command::StartMeeting { meeting: id }).await?;
        }
        let owner = self.owner(app, user.as_ref());
        let is_guest = user.as_ref().is_none_or(User::is_guest);
        // A user always maps to the same participant, so only guests need the idempotency key.
        let request = self.request.filter(|_| user.is_none());
        let (name, device) = (self.name.clone(), self.identified_device(app, id, user.as_ref()));
        let command = match self.earlier_record_without_user(app, id, user.as_ref()) {
            Some(participant) => Command::RejoinAsGuest { meeting: id, participant, name, device, waits },
            None => Command::JoinMeeting {
                meeting: id,
                participant: ParticipantId::from_uuid(Uuid::now_v7()),
                email: email.filter(|_| !self.separate),
                user: user.filter(|_| !self.separate).map(|user| user.id),
                name,
                role: Role::Attendee,
                device,
                waits,
            },
        };
        let written = app.propose(AuditContext { tenant: &tenant, actor: &actor, request }, Some(id), command).await?;
        let Applied::Joined { participant, role } = written.applied else { return Err(Problem::internal()) };
        if let Some(agrees) = self.recording_consent {
            let context = AuditContext { tenant: &tenant, actor: &actor, request: None };
            give_consent(app, context, id, participant, agrees).await?;
        }
        if let Some(command) = program_consent(app, id, participant, self.streaming_consent) {
            app.propose(AuditContext { tenant: &tenant, actor: &actor, request: None }, Some(id), command).await?;
        }
        let state = app.directory().read_local();
        let room = state.meeting(id).ok_or_else(Problem::meeting_not_found)?.room;
        RoomToken::new(
            app,
            written.revision,
            self.key,
            Grant {
                meeting: id,
                room,
                participant,
                role,
                name: self.name,
                audience: false,
                guest: is_guest,
                inside: false,
                owner,
                occurrence: None,
                password: None,
                renewal: None,
            },
        )
    }

    /// The record to which a guest or a second device returns. A user's third device thus replaces the second.
    fn earlier_record_without_user(&self, app: &App, id: MeetingId, user: Option<&User>) -> Option<ParticipantId> {
        match user {
            None => self.rejoin.as_ref().map(|rejoin| rejoin.participant),
            Some(user) if self.is_second_device() => {
                let state = app.directory().read_local();
                state.second_device_of(state.meeting(id)?, &user.id).map(|record| record.id)
            }
            Some(_) => None,
        }
    }

    /// Determines which user joins. A caller with no role in the meeting joins as the invitation link's recipient.
    async fn resolve_user(&self, app: &App, id: MeetingId, user: Option<User>) -> Result<Option<User>, Problem> {
        let personal = self.invitation.as_ref().filter(|token| self.rejoin.is_none() && !is_password_link(token));
        let Some(token) = personal else { return Ok(user) };
        let address = app.tokens.verify_invited(token, id);
        let known_in = |state: &State| {
            let meeting = state.meeting(id)?;
            let own = user.clone().filter(|user| user.standing(state, meeting).belongs());
            let invited =
                || Some(User { name: Some(self.name.clone()), ..User::invited_at(state, meeting, address.as_ref()?)? });
            own.or_else(invited)
        };
        if let Some(known) = known_in(&app.directory().read_local()) {
            return Ok(Some(known));
        }
        let state = app.directory().read_linearizable().await?;
        let known = known_in(&state).or(user);
        let is_open = || state.meeting(id).is_none_or(|meeting| meeting.guests_allowed);
        if known.is_none() && !is_open() { Err(invitation_not_found()) } else { Ok(known) }
    }

    /// Returns the device with added identity data that the participant's user id does not provide: the owner of a
    /// separate participant, or a pseudonym for a guest's network address.
    fn identified_device(&self, app: &App, id: MeetingId, user: Option<&User>) -> Device {
        let state = app.directory().read_local();
        if state.cluster_version() < pseudonyms::SINCE_CLUSTER_VERSION {
            return self.device.clone();
        }
        let is_creator = |user: &User| state.meeting(id).is_some_and(|meeting| meeting.creator == user.id);
        let is_guest = user.is_none_or(|user| user.is_cluster_guest() && !is_creator(user));
        Device {
            owner: user.filter(|_| self.separate).map(|user| user.id.clone()),
            network: is_guest.then(|| app.pseudonyms.of_address_in(id, self.address)),
            has_guest_user: state.cluster_version() >= 4
                && user.is_some_and(|user| {
                    user.is_guest()
                        && matches!(user.id.kind(), UserKind::Account | UserKind::External | UserKind::IntegrationUser)
                }),
            has_typed_name: state.cluster_version() >= NameSource::TYPED_SINCE_VERSION
                && user.zip(state.meeting(id)).is_some_and(|(user, meeting)| has_typed_name(&state, meeting, user)),
            ..self.device.clone()
        }
    }

    /// Returns the user behind a viewer or a separate participant, since no participant record identifies that user.
    fn owner(&self, app: &App, user: Option<&User>) -> Option<Box<Owner>> {
        let user = user.filter(|_| self.separate || self.audience)?;
        let state = app.directory().read_local();
        let account = state.account(&user.tenant, &user.id).map(|_| state.revision());
        let pseudonym = Some(app.pseudonyms.of_user(&user.tenant, &user.id));
        let disabled_at = state.disabled_at(&user.tenant, &user.id);
        let is_listed = user.id.kind() == UserKind::IntegrationUser || state.person(&user.tenant, &user.id).is_some();
        let listed_at = (is_listed && account.is_none()).then(|| state.revision());
        let user = User { name: None, picture: None, ..user.clone() };
        Some(Box::new(Owner { user, account, pseudonym, disabled_at, listed_at }))
    }

    /// Charges a join without a token to the rate limit. Returns `None` if no limit is configured.
    fn count_guest(&self, app: &App, id: MeetingId) -> Result<Option<CountedGuest>, Problem> {
        let (at, who) = (app.services.clock.now(), format!("{id} {}", self.address));
        let taken = app.quotas.joins.take(at, &who).transpose().map_err(Problem::rate_limited)?;
        Ok(taken.map(|_| CountedGuest { at, who }))
    }

    /// Issues a token for a viewer. The directory stores only the number of viewers.
    fn join_as_viewer(
        self,
        app: &App,
        id: MeetingId,
        user: Option<&User>,
        password: Option<u32>,
    ) -> Result<RoomToken, Problem> {
        if app.feature::<Audience>().check_limit(id, self.address).is_err() {
            let problem = Problem::new(Code::RateLimitExceeded, TOO_MANY_VIEWERS);
            return Err(Problem { retry_after: Some(VIEWER_RETRY_AFTER), ..problem });
        }
        let state = app.directory().read_local();
        let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
        let guest = user.is_none_or(User::is_guest);
        let room = meeting.room;
        let (participant, role) = (ParticipantId::from_uuid(Uuid::now_v7()), Role::Attendee);
        let owner = self.owner(app, user);
        let occurrence = Some(meeting.occurrence);
        let grant = Grant {
            meeting: id,
            room,
            participant,
            role,
            name: self.name,
            audience: true,
            guest,
            inside: false,
            owner,
            occurrence,
            password,
            renewal: None,
        };
        RoomToken::new(app, state.revision(), self.key, grant)
    }
}

fn node_full() -> Problem {
    Problem::new(Code::NodeFull, "this node is full: try again after the time in `Retry-After`")
}

pub(crate) fn cluster_full(app: &App) -> Problem {
    metrics::counter!("plenary_joins_refused_total").increment(1);
    let problem = Problem::new(Code::NodeFull, "the server is full: try again after the time in `Retry-After`");
    Problem { retry_after: Some(app.services.loads.retry_after()), ..problem }
}

fn invitation_not_found() -> Problem {
    let message = "`invitation` is not valid for this meeting any more: sign in, or ask a host for a new invitation";
    Problem::of_field(Code::InvitationNotFound, "invitation", "not_found", message)
}
