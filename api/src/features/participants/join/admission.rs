//! Checks that a join brings what the person's standing asks for.

use plenary_directory::model::{Meeting, MeetingId, MeetingStatus, MeetingType, Participant, Role, TenantId};
use plenary_directory::state::{Place, Rejection, Standing, State};

use super::{JoinRequest, account_name};
use crate::app::App;
use crate::auth::User;
use crate::auth::credential::Credential;
use crate::auth::password_link::is_password_link;
use crate::auth::standing::password_version;
use crate::features::participants::rejoin::{is_back, standing_of_joiner};
use crate::http::caller::token_required;
use crate::http::password_attempts;
use crate::http::problem::{Code, Problem};

/// The outcome of a successful admission check.
pub(super) struct JoinDecision {
    /// The caller must wait until a host admits them.
    pub(super) waits: bool,
    /// The meeting must be started first.
    pub(super) starts_meeting: bool,
    /// The tenant of the meeting.
    pub(super) tenant: TenantId,
    /// The caller's address, as the invitations spell it.
    pub(super) email: Option<String>,
    /// The version of the password that a viewer has passed.
    pub(super) password: Option<u32>,
    /// Replaces the name in the request.
    pub(super) account_name: Option<String>,
}

/// Checks the rules of the meeting. The local state can lag behind, so most rejections are confirmed with a
/// linearizable read. A wrong password is not verified twice.
pub(super) async fn check_join(
    app: &App,
    id: MeetingId,
    user: Option<&User>,
    request: &JoinRequest,
) -> Result<JoinDecision, Problem> {
    let local = app.directory().read_local();
    match check_join_in(app, &local, id, user, request).await {
        Ok(admission) => Ok(admission),
        Err(problem)
            if matches!(problem.code, Code::InvalidMeetingPassword | Code::RateLimitExceeded | Code::NodeFull) =>
        {
            Err(problem)
        }
        Err(_) => {
            let state = app.directory().read_linearizable().await?;
            check_join_in(app, &state, id, user, request).await
        }
    }
}

pub(super) async fn check_join_in(
    app: &App,
    state: &State,
    id: MeetingId,
    user: Option<&User>,
    request: &JoinRequest,
) -> Result<JoinDecision, Problem> {
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    if user.is_some_and(|user| user.tenant != meeting.tenant) {
        return Err(Problem::meeting_not_found());
    }
    let standing = standing_of_joiner(app, state, meeting, user, request.rejoin.as_ref());
    if standing.is_blocked() {
        return Err(Rejection::ParticipantRemoved.into());
    }
    if request.is_second_device() {
        return decide_second_device(state, meeting, &standing, user);
    }
    let is_known = request.is_vouched_for || is_back(&standing, request.rejoin.as_ref());
    if !is_known {
        check_credentials(&standing, user)?;
        standing.check_registration()?;
    }
    let skips_password = is_known || !standing.needs_password();
    // The password comes first, so that those without it learn nothing else.
    let decision = decide(state, meeting, &standing, user, request);
    let link = request.invitation.as_ref().map(|secret| Credential::PasswordLink(secret, meeting, &app.tokens));
    let has_link = link.is_some_and(|link| link.check(state, app.services.clock.now()).is_ok());
    if let (Some(hash), false) = (&meeting.password_hash, skips_password || has_link) {
        let given = request.password.as_deref().filter(|given| !given.is_empty());
        // After too many wrong passwords, the IP address is locked out for a while, and its passwords are not
        // verified.
        let limits = [(&app.quotas.passwords, format!("{id} {}", request.address))];
        let right = match given {
            Some(given) => password_attempts::check_password(app, request.address, &limits, given, hash).await?,
            None => false,
        };
        if !right {
            return Err(password_error(given.is_some(), request.invitation.as_deref()));
        }
    }
    decision
}

fn check_credentials(standing: &Standing<'_>, user: Option<&User>) -> Result<(), Problem> {
    if standing.needs_account() {
        let message = "this meeting does not admit guests: sign in with an account, or ask a host for an invitation";
        return Err(user.map_or_else(token_required, |_| Problem::new(Code::AuthenticationRequired, message)));
    }
    // Administrators could create a key anyway.
    if standing.needs_application_token() && !user.is_some_and(User::is_admin) {
        let message = "this room belongs to an application: join it through that application";
        return Err(Problem::new(Code::AccessDenied, message));
    }
    Ok(())
}

/// Checks that the meeting can take this kind of client now.
fn decide(
    state: &State,
    meeting: &Meeting,
    standing: &Standing<'_>,
    user: Option<&User>,
    request: &JoinRequest,
) -> Result<JoinDecision, Problem> {
    if meeting.status == MeetingStatus::Ended {
        return Err(Rejection::MeetingEnded.into());
    }
    let (waits, is_indirect) = (standing.needs_admission(), request.audience || request.separate);
    if meeting.e2ee && is_indirect {
        return Err(Problem::e2ee_required());
    }
    // Reject rather than wait: hosts can't see viewers in the waiting room, and WHIP and WHEP clients can't wait.
    if waits && is_indirect {
        let message = "a host must admit you to this meeting, but viewers, WHIP and WHEP clients can't wait for \
            that: join as a regular participant, or ask a host for an invitation";
        return Err(Problem::new(Code::AdmissionRequired, message));
    }
    // A host's WHIP or WHEP client starts an instant meeting, just as the host would by joining.
    let starts_meeting = request.separate && meeting.status == MeetingStatus::Scheduled;
    if starts_meeting && !(standing.is_moderator() && meeting.meeting_type == MeetingType::Instant) {
        return Err(Rejection::MeetingNotLive.into());
    }
    if request.audience {
        standing.check_viewer(false, true)?;
    } else if !waits && !has_capacity(state, meeting, standing, standing.record()) {
        return Err(Rejection::MeetingFull.into());
    }
    // An invitation replaces the password only while it lasts.
    let password = request.audience.then(|| if standing.needs_password() { password_version(meeting) } else { 0 });
    Ok(JoinDecision {
        waits,
        starts_meeting,
        tenant: meeting.tenant.clone(),
        email: standing.email().map(str::to_owned),
        password,
        account_name: user.and_then(|user| account_name(state, meeting, user)),
    })
}

/// A second device needs neither password nor admission, because its user is in the call already.
fn decide_second_device(
    state: &State,
    meeting: &Meeting,
    standing: &Standing<'_>,
    user: Option<&User>,
) -> Result<JoinDecision, Problem> {
    let refused = |message| Problem::of_field(Code::ValidationFailed, "second_device", "not_allowed", message);
    let user = user.ok_or_else(|| refused("a second device needs a user: sign in, or leave out `second_device`"))?;
    let earlier = state.second_device_of(meeting, &user.id);
    let is_inside = |record: &Participant| state.place_of(record) == Place::Inside;
    let own = standing.record().filter(|own| is_inside(own) || earlier.is_some_and(is_inside));
    check_second_device(state, meeting, own.ok_or(Rejection::NotConnected)?).map_err(refused)?;
    if !has_capacity(state, meeting, standing, earlier) {
        return Err(Rejection::MeetingFull.into());
    }
    Ok(JoinDecision {
        waits: false,
        starts_meeting: false,
        tenant: meeting.tenant.clone(),
        email: None,
        password: None,
        account_name: account_name(state, meeting, user),
    })
}

/// Whether the person with the record `own` can have a second device in this meeting. The error says why not.
pub(crate) fn check_second_device(state: &State, meeting: &Meeting, own: &Participant) -> Result<(), &'static str> {
    if state.cluster_version() < 5 {
        Err("a second device needs cluster version 5: upgrade all nodes, or leave out `second_device`")
    } else if meeting.is_webinar() && own.assigned_role() == Role::Attendee {
        // The two would not see each other, so they could not agree on which has the sound.
        Err("attendees of a webinar can't join with a second device: leave out `second_device`")
    } else {
        Ok(())
    }
}

/// Whether the client that joins as `record` can connect. Participants with a session can always join again.
fn has_capacity(state: &State, meeting: &Meeting, standing: &Standing<'_>, record: Option<&Participant>) -> bool {
    // The standing also knows hosts who have no record yet.
    state.has_seat(meeting, record)
        || record.is_some_and(|participant| participant.session.is_some())
        || state.cluster_version() >= 5 && standing.is_moderator()
}

fn password_error(given: bool, invitation: Option<&str>) -> Problem {
    let (fault, message) = if given {
        ("wrong", "`meeting_password` is wrong: ask a host for the password")
    } else if invitation.is_some_and(is_password_link) {
        ("required", "this `invitation` is no longer valid: send `meeting_password`, or ask a host for a new link")
    } else {
        ("required", "this meeting requires a password: send it as `meeting_password`")
    };
    Problem::of_field(Code::InvalidMeetingPassword, "meeting_password", fault, message)
}
