//! Admits a LiveKit client to the meeting of its room, by the same rules as other participants.

use plenary_directory::model::{Device, MeetingId, ParticipantId, UserId};
use plenary_directory::state::{Need, State};

use super::access::Access;
use super::view::display_name;
use super::{client, rooms};
use crate::app::App;
use crate::archives::IfUnreadable;
use crate::auth::{GUEST, User};
use crate::features::participants::join::JoinRequest;
use crate::http::problem::{Code, Problem};

/// Checks the token's claims, and returns the meeting and the user that they name.
pub(super) async fn open_room(app: &App, access: &Access) -> Result<(MeetingId, UserId), Problem> {
    let (id, claims) = (check_claims(access)?, &access.claims);
    let settings = claims.room_config.clone().unwrap_or_default();
    Ok((rooms::open(app, access, &claims.video.room, &settings).await?, id))
}

/// Joins the meeting. Returns the participant and their room token.
pub(super) async fn admit(
    app: &App,
    access: &Access,
    meeting: MeetingId,
    id: UserId,
) -> Result<(ParticipantId, String), Problem> {
    let join = async {
        let (request, user) = request_of(&app.directory().read_local(), access, meeting, id)?;
        request.join(app, meeting, Some(user)).await
    };
    let joined = app.archives.about(meeting, Need::Nothing, IfUnreadable::Fail, join).await??;
    Ok((joined.grant.participant, joined.token))
}

/// Fails if a join would, but neither joins nor creates the room. Returns whether the client would wait for a host.
pub(super) async fn preview(app: &App, access: &Access) -> Result<bool, Problem> {
    let (id, claims) = (check_claims(access)?, &access.claims);
    let state = app.directory().read_linearizable().await?;
    let Some(meeting) = state.meeting_of_room(&access.key.tenant, &claims.video.room) else {
        let settings = claims.room_config.clone().unwrap_or_default();
        let (meeting, command) = rooms::opening(app, access, &claims.video.room, &settings)?;
        return preview_in(app, &state.preview(command)?, access, meeting, id).await;
    };
    let previewed = async { preview_in(app, &app.directory().read_local(), access, meeting, id).await };
    app.archives.about(meeting, Need::Nothing, IfUnreadable::Fail, previewed).await?
}

async fn preview_in(
    app: &App,
    state: &State,
    access: &Access,
    meeting: MeetingId,
    id: UserId,
) -> Result<bool, Problem> {
    let (request, user) = request_of(state, access, meeting, id)?;
    request.preview(app, state, meeting, &user).await
}

/// Returns the user whom the claims name.
fn check_claims(access: &Access) -> Result<UserId, Problem> {
    let claims = &access.claims;
    access.require(claims.video.room_join, "roomJoin")?;
    let id = UserId::of_application_user(&claims.sub).filter(|_| claims.sub.parse::<ParticipantId>().is_err());
    let message = "the token needs an identity of 1 to 250 printable bytes that is not a participant id";
    let id = id.ok_or_else(|| Problem::new(Code::InvalidToken, message))?;
    rooms::check_metadata(&claims.metadata, &claims.attributes)?;
    Ok(id)
}

/// Checks the rules that concern only LiveKit's clients, and describes the join.
fn request_of(state: &State, access: &Access, meeting: MeetingId, id: UserId) -> Result<(JoinRequest, User), Problem> {
    let Access { key, claims, address } = access;
    if state.is_encrypted(meeting) {
        let message = "this meeting is end-to-end encrypted by Plenary: LiveKit's clients can't join it";
        return Err(Problem::new(Code::E2eeRequired, message));
    }
    if claims.video.hidden || claims.video.recorder {
        access.check_may_hide(state, meeting)?;
    }
    let name = display_name(&claims.name).or_else(|| display_name(&claims.sub)).unwrap_or_default();
    // An answer from an earlier visit must not outlive the token that gave it.
    let earlier = state.participant_of(meeting, &id);
    let was_streamed = earlier.is_some_and(|one| state.may_stream(meeting, one.id));
    let has_answered = earlier.is_some_and(|one| state.consent(meeting, one.id).is_some());
    let (tenant, user_type) = (key.tenant.clone(), Some(GUEST.to_owned()));
    let user = User { name: Some(name.clone()), user_type, ..User::new(id, tenant) };
    let request = JoinRequest {
        name,
        password: None,
        is_vouched_for: true,
        device: Device { platform: "LiveKit".to_owned(), ..Device::default() },
        separate: false,
        audience: false,
        address: *address,
        invitation: None,
        request: None,
        rejoin: None,
        key: None,
        recording_consent: client::consent_in(&claims.attributes, client::CONSENT)
            .or_else(|| has_answered.then_some(false)),
        streaming_consent: client::consent_in(&claims.attributes, client::STREAMING_CONSENT)
            .or_else(|| was_streamed.then_some(false)),
    };
    Ok((request, user))
}
