//! `/api/meeting/:meeting_id/spotlights`: participants whose video hosts have pinned for everyone.

use plenary_directory::model::ParticipantId;
use plenary_directory::state::{Applied, Command};

use super::view::SpotlightList;
use crate::auth::Action;
use crate::http::caller::ParticipantPath;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

pub(crate) fn endpoints() -> [Endpoint; 4] {
    const SPOTLIGHTS: &str = "/api/meeting/{meeting_id}/spotlights";
    const SPOTLIGHT: &str = "/api/meeting/{meeting_id}/participants/{participant_id}/spotlight";
    let moderate = Access::Member(Action::ModeratePeople);
    [
        Endpoint::get(SPOTLIGHTS, "List participants in the spotlight", Access::Member(Action::TakePart), list)
            .description("Ordered by the time they were spotlighted."),
        Endpoint::delete(SPOTLIGHTS, "End all spotlights", moderate, end_all),
        Endpoint::put(SPOTLIGHT, "Spotlight a participant", moderate, start).description(
            "Clients show up to nine spotlighted participants as large videos to everyone. A spotlight lasts \
                until a host ends it or the participant leaves. In `roster` pushes, these participants have \
                `spotlighted_at`.",
        ),
        Endpoint::delete(SPOTLIGHT, "End the spotlight of a participant", moderate, end),
    ]
}

async fn list(request: ParticipantRequest, consistency: Consistency) -> Result<ApiResponse<SpotlightList>, Problem> {
    let state = request.check_read(consistency, Action::TakePart).await?;
    Ok(ApiResponse::new(state.revision(), SpotlightList::new(&state, &request.viewer(&state))))
}

async fn start(path: ParticipantPath, request: ParticipantRequest) -> Result<ApiResponse<SpotlightList>, Problem> {
    let ParticipantPath(_, participant) = path;
    set(request, Some(participant), true).await
}

async fn end(path: ParticipantPath, request: ParticipantRequest) -> Result<ApiResponse<SpotlightList>, Problem> {
    let ParticipantPath(_, participant) = path;
    set(request, Some(participant), false).await
}

async fn end_all(request: ParticipantRequest) -> Result<ApiResponse<SpotlightList>, Problem> {
    set(request, None, false).await
}

async fn set(
    request: ParticipantRequest,
    participant: Option<ParticipantId>,
    spotlighted: bool,
) -> Result<ApiResponse<SpotlightList>, Problem> {
    request.check(Action::ModeratePeople).await?;
    let (app, id, requester) = (&request.app, request.id, &request.requester);
    let command = Command::SetSpotlight { meeting: id, participant, spotlighted };
    let written = app.propose(requester.audit_context(), Some(id), command).await?;
    let Applied::Participants(changed) = written.applied else { return Err(Problem::internal()) };
    let message = match (spotlighted, changed.len()) {
        (true, _) => "Spotlight on".to_owned(),
        (false, 1) => "1 spotlight ended".to_owned(),
        (false, count) => format!("{count} spotlights ended"),
    };
    let state = app.directory().read_local();
    Ok(ApiResponse::new(written.revision, SpotlightList::new(&state, &request.viewer(&state))).with_message(message))
}
