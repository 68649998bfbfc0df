//! `GET …/preview`: the information that a pre-join page needs before it asks for a camera and a name.
//!
//! A visitor learns no more about a meeting than they would by joining it:
//!
//! | visitor | time | name and host |
//! |---|---|---|
//! | a member, or somebody who is invited | yes | yes |
//! | somebody whom the link admits, if need be through the waiting room | yes | yes |
//! | somebody who needs the password | yes | no |
//! | anybody else: an account is needed, they are blocked, or the meeting has ended | no | no |

use axum::http::HeaderMap;
use plenary_calendar::occurrences::next_start;
use plenary_directory::model::{
    Meeting, MeetingId, MeetingStatus, ParticipantId, Permission, RegistrationMode, Role, Timestamp,
};
use plenary_directory::state::{Standing, State};
use plenary_protocol::{ConsentName, PermissionName};
use schemars::JsonSchema;
use serde::Serialize;

use super::join::{account_name, check_second_device};
use super::rejoin::{Joiner, is_back, is_blocked, standing_of_joiner};
use super::view::denied_permission;
use crate::app::App;
use crate::auth::credential::Credential;
use crate::auth::{MeetingCode, User};
use crate::features::recordings::summary::consent_name;
use crate::http::access::find_state;
use crate::http::caller::MeetingPath;
use crate::http::envelope::INVITATION;
use crate::http::problem::{Code, Problem};
use crate::http::rejoin_token;
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;
use crate::limits::background::evaluate_recurrence;

pub(super) const DESCRIPTION: &str = "For pre-join pages. Changes nothing, and accepts the same tokens as \
    `POST …/join`. Send the `invitation` from a link as the header `Plenary-Invitation`. The name and the \
    host are `null` unless the caller belongs to the meeting or can join it without a password. The times are `null` \
    unless the caller belongs to it or can join it.";

/// How long an occurrence without a planned end is still the next one after its start, in milliseconds.
const OPEN_END_MS: i64 = 3_600_000;

#[derive(Debug, Serialize, JsonSchema)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent of each other")]
pub(crate) struct MeetingPreview {
    has_ended: bool,
    /// The request had a user token or the web client's cookie.
    signed_in: bool,
    /// The caller is signed in, or sent a valid rejoin token.
    is_known: bool,
    /// The caller is a host or co-host.
    is_host: bool,
    /// Present, and `true`, if a host has blocked the caller, or the participant of their rejoin token.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_blocked: bool,
    /// The caller's existing participant record.
    participant: Option<OwnParticipant>,
    /// The short code to pass on. For a visit to a personal room, it is the room's code.
    code: MeetingCode,
    /// The caller can't join without signing in to the meeting's tenant.
    needs_account: bool,
    /// The caller can't join without the meeting's password.
    needs_password: bool,
    /// Present if the caller can't join without registering.
    #[serde(skip_serializing_if = "Option::is_none")]
    registration: Option<RegistrationNotice>,
    /// The meeting is end-to-end encrypted: the caller needs its key or passphrase, which the server does not have.
    e2ee: bool,
    meeting_name: Option<String>,
    /// The name of the meeting's creator.
    host_name: Option<String>,
    /// The meeting is in progress, as far as the caller may know.
    is_live: bool,
    /// Present, and `true`, while the meeting is streamed. Only those who agree are in the stream.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    streaming: bool,
    /// The attendee permissions that the caller would lack. With `see_attendees`, they join a webinar as an attendee.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    denied: Vec<PermissionName>,
    /// Present if the caller can't choose a name, and joins under this one.
    #[serde(skip_serializing_if = "Option::is_none")]
    account_name: Option<String>,
    /// The name under which the owner of a personal link has registered.
    #[serde(skip_serializing_if = "Option::is_none")]
    registered_name: Option<String>,
    /// The planned start; for a series, that of the current or the next occurrence.
    start_time: Option<Timestamp>,
    end_time: Option<Timestamp>,
    /// When the meeting or its latest occurrence ended. `null` while it is live.
    last_ended_at: Option<Timestamp>,
}

/// What a registration page shows.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RegistrationNotice {
    /// False once the meeting has ended, has a password, or admits no guests.
    is_open: bool,
    needs_approval: bool,
    /// The meeting's description; empty unless registration is open.
    description: String,
}

#[derive(Debug, Serialize, JsonSchema)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent of each other")]
pub(crate) struct OwnParticipant {
    id: ParticipantId,
    name: String,
    /// The participant's consent to be recorded; `null` if they have not answered.
    consent: Option<ConsentName>,
    /// The participant may not rename themselves, so a join keeps `name`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    keeps_name: bool,
    /// A host has removed the participant, so a page should not rejoin automatically.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    was_removed: bool,
    /// The participant has a session, which a join would replace.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_connected: bool,
    /// The participant is connected, or has lost their connection a moment ago.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_in_call: bool,
    /// The caller can also join with `second_device`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    may_add_device: bool,
}

pub(super) async fn read(
    app: App,
    MeetingPath(id): MeetingPath,
    joiner: Joiner,
    consistency: Consistency,
    headers: HeaderMap,
) -> Result<ApiResponse<MeetingPreview>, Problem> {
    let sent = joiner.rejoin().cloned();
    let joiner = without_invalid_token(&app, id, joiner).await?;
    let exists = |state: &State| state.meeting(id).map(drop).ok_or_else(Problem::meeting_not_found);
    let state = find_state(&app, consistency, exists).await?;
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    // Users of other tenants can still join as guests, with the link from an invitation email.
    let joiner = if joiner.user().is_some_and(|user| user.tenant != meeting.tenant) { Joiner::Guest } else { joiner };
    let own = standing_of_joiner(&app, &state, meeting, joiner.user(), joiner.rejoin());
    let record = own.record();
    let invitation = headers.get(INVITATION).and_then(|token| token.to_str().ok());
    let address = invitation.and_then(|token| app.tokens.verify_invited(token, id));
    let invitee = address.and_then(|address| User::invited_at(&state, meeting, &address));
    let by_link = invitee.as_ref().filter(|_| !own.belongs()).map(|guest| guest.standing(&state, meeting));
    let blocked = sent.as_ref().filter(|rejoin| is_blocked(&app, &state, id, rejoin));
    let by_token = blocked.map(|rejoin| standing_of_joiner(&app, &state, meeting, rejoin.user.as_ref(), Some(rejoin)));
    let standing = by_token.or(by_link).unwrap_or(own);
    let mut visitor = Visitor::new(meeting, &joiner, &standing);
    let link = invitation.map(|secret| Credential::PasswordLink(secret, meeting, &app.tokens));
    if visitor.needs_password && link.is_some_and(|link| link.check(&state, app.services.clock.now()).is_ok()) {
        (visitor.needs_password, visitor.sees_name) = (false, visitor.sees_time);
    }

    let is_live = matches!(meeting.status, MeetingStatus::Live | MeetingStatus::Paused) && !standing.waits_for_live();
    let start_time = if visitor.sees_time { planned_start(meeting, app.services.clock.now()).await? } else { None };
    let end_time = start_time.zip(length_ms(meeting)).map(|(at, length)| Timestamp::from_millis(at.millis() + length));
    let data = MeetingPreview {
        has_ended: meeting.status == MeetingStatus::Ended,
        signed_in: joiner.is_signed_in(),
        is_known: !matches!(joiner, Joiner::Guest),
        is_host: visitor.is_host,
        is_blocked: standing.is_blocked(),
        participant: record.map(|own| {
            let consent = state.consent(id, own.id).map(|consent| consent_name(consent.answer));
            OwnParticipant {
                id: own.id,
                name: own.name.clone(),
                consent,
                keeps_name: meeting.keeps_name_of(own),
                was_removed: own.was_removed,
                is_connected: own.session.is_some(),
                is_in_call: own.session.is_some() || own.lost.is_some(),
                may_add_device: own.session.is_some()
                    && own.user.is_some()
                    && check_second_device(&state, meeting, own).is_ok(),
            }
        }),
        code: app.codes.for_sharing(&state, meeting),
        needs_account: visitor.needs_account,
        needs_password: visitor.needs_password,
        registration: (visitor.sees_name && standing.needs_registration()).then(|| {
            let is_open = meeting.is_open_for_registration();
            let description = if is_open { meeting.description.clone() } else { String::new() };
            RegistrationNotice {
                is_open,
                needs_approval: meeting.webinar.registration == RegistrationMode::Approval,
                description,
            }
        }),
        e2ee: meeting.e2ee,
        meeting_name: visitor.sees_name.then(|| meeting.name.clone()),
        host_name: host_name(&state, meeting).filter(|_| visitor.sees_name),
        is_live: is_live && visitor.sees_time,
        streaming: state.stream(id).is_some() && visitor.sees_time,
        denied: if visitor.sees_time { denied_to(&state, meeting, &standing) } else { Vec::new() },
        account_name: joiner.user().and_then(|user| account_name(&state, meeting, user)).filter(|_| visitor.sees_time),
        registered_name: invitee
            .as_ref()
            .and_then(|guest| Some(state.registrant(id, guest.email.as_ref()?)?.name.clone())),
        start_time,
        end_time,
        last_ended_at: meeting.ended_at.filter(|_| visitor.sees_time),
    };
    Ok(ApiResponse::new(state.revision(), data))
}

async fn without_invalid_token(app: &App, id: MeetingId, joiner: Joiner) -> Result<Joiner, Problem> {
    let Some(rejoin) = joiner.rejoin() else { return Ok(joiner) };
    match rejoin_token::check(app, id, rejoin).await {
        Ok(_) => Ok(joiner),
        Err(problem) if problem.code == Code::InvalidToken => Ok(Joiner::Guest),
        Err(problem) => Err(problem),
    }
}

/// What a visitor needs in order to join, and what they may know before that.
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent of each other")]
struct Visitor {
    is_host: bool,
    needs_account: bool,
    needs_password: bool,
    sees_time: bool,
    sees_name: bool,
}

impl Visitor {
    fn new(meeting: &Meeting, joiner: &Joiner, standing: &Standing<'_>) -> Self {
        let is_back = is_back(standing, joiner.rejoin());
        let needs_account = !is_back && standing.needs_account();
        let needs_password = !is_back && !needs_account && standing.needs_password();
        let has_attended = standing.record().is_some_and(|record| record.joined_at.is_some());
        let belongs = standing.belongs() || has_attended && !standing.is_blocked();
        let is_shut_out =
            standing.is_blocked() || standing.needs_application_token() && !joiner.user().is_some_and(User::is_admin);
        let can_join = !needs_account && !is_shut_out && meeting.status != MeetingStatus::Ended;
        let (sees_time, sees_name) = (belongs || can_join, belongs || can_join && !needs_password);
        let is_host = standing.is_moderator();
        Self { is_host, needs_account, needs_password, sees_time, sees_name }
    }
}

fn denied_to(state: &State, meeting: &Meeting, standing: &Standing<'_>) -> Vec<PermissionName> {
    let (role, own) = (standing.role().unwrap_or(Role::Attendee), standing.record().map(|record| record.id));
    // The record can grant more than the role, such as on a webinar's stage.
    let lacks = |permission: &Permission| {
        !meeting.permits(role, *permission) && state.check_permission(meeting.id, own, *permission).is_err()
    };
    meeting.denied.iter().copied().filter(lacks).filter_map(denied_permission).collect()
}

fn host_name(state: &State, meeting: &Meeting) -> Option<String> {
    let Meeting { id, tenant, creator, .. } = meeting;
    // The name of an application's key is that of no host.
    if creator.integration_name().is_some() {
        return None;
    }
    let names = [
        state.account(tenant, creator).map(|account| &account.name),
        state.person(tenant, creator).map(|person| &person.name),
        state.participant_of(*id, creator).map(|participant| &participant.name),
    ];
    // A user without a name joins under their id, which is not for visitors.
    names.into_iter().flatten().find(|name| !name.is_empty() && *name != creator.as_str()).cloned()
}

fn length_ms(meeting: &Meeting) -> Option<i64> {
    Some(meeting.end_time?.millis() - meeting.start_time?.millis())
}

/// The start of the meeting, or of the first occurrence that is not over yet.
async fn planned_start(meeting: &Meeting, now: Timestamp) -> Result<Option<Timestamp>, Problem> {
    if meeting.recurrence.is_none() {
        return Ok(meeting.start_time);
    }
    let running_since = Timestamp::from_millis(now.millis() - length_ms(meeting).unwrap_or(OPEN_END_MS));
    let (from, meeting) = (running_since.max(meeting.ended_at.unwrap_or(running_since)), meeting.clone());
    Ok(evaluate_recurrence(move || next_start(&meeting, from)).await?)
}
