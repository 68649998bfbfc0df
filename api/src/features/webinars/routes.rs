//! `/api/meeting/:meeting_id/participants/:participant_id/stage` and `…/stage-invitation`.

use plenary_directory::directory::ProposeError;
use plenary_directory::model::{ParticipantId, StageStatus};
use plenary_directory::state::{Command, Rejection};

use crate::auth::Action;
use crate::http::caller::ParticipantPath;
use crate::http::endpoint::{Access, Endpoint, LimitedAction};
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::response::MessageResponse;

pub(crate) fn endpoints() -> [Endpoint; 3] {
    const INVITATION: &str = "/api/meeting/{meeting_id}/participants/{participant_id}/stage-invitation";
    const STAGE: &str = "/api/meeting/{meeting_id}/participants/{participant_id}/stage";
    let take_part = Access::Member(Action::TakePart);
    [
        Endpoint::put(INVITATION, "Invite an attendee on stage", Access::Member(Action::ModeratePeople), invite)
            .limited_as(LimitedAction::Message)
            .description("Their `stage` becomes `invited`. Other attendees don't see them until they accept."),
        Endpoint::put(STAGE, "Go on stage", take_part, accept).limited_as(LimitedAction::Message).description(
            "Accepts the caller's own invitation. Everyone then sees them, and they can turn on their microphone and \
             camera in the same session.",
        ),
        Endpoint::delete(STAGE, "Leave the stage", take_part, leave).limited_as(LimitedAction::Message).description(
            "Also declines or withdraws an invitation. Leaving the stage mutes all tracks. Hosts and co-hosts can do \
             this for everyone, other participants only for themselves.",
        ),
    ]
}

async fn invite(path: ParticipantPath, request: ParticipantRequest) -> Result<MessageResponse, Problem> {
    let ParticipantPath(_, participant) = path;
    request.check(Action::ModeratePeople).await?;
    match set(&request, participant, Some(StageStatus::Invited)).await {
        Err(ProposeError::Rejected(Rejection::NotConnected)) => {
            Err(Problem::new(Code::NotConnected, "this participant is not in the call: invite them when they are"))
        }
        revision => Ok(MessageResponse::new(revision?, "Invited on stage")),
    }
}

async fn accept(path: ParticipantPath, request: ParticipantRequest) -> Result<MessageResponse, Problem> {
    let ParticipantPath(_, participant) = path;
    let state = request.check(Action::TakePart).await?;
    if request.participant(&state).is_none_or(|me| me.id != participant) {
        return Err(Problem::new(Code::AccessDenied, "participants can accept only their own invitation on stage"));
    }
    Ok(MessageResponse::new(set(&request, participant, Some(StageStatus::Accepted)).await?, "On stage"))
}

async fn leave(path: ParticipantPath, request: ParticipantRequest) -> Result<MessageResponse, Problem> {
    let ParticipantPath(_, participant) = path;
    let state = request.check(Action::TakePart).await?;
    if request.participant(&state).is_none_or(|me| me.id != participant) {
        request.check(Action::ModeratePeople).await?;
    }
    Ok(MessageResponse::new(set(&request, participant, None).await?, "Back in the audience"))
}

/// Returns the revision of the change.
async fn set(
    request: &ParticipantRequest,
    participant: ParticipantId,
    stage: Option<StageStatus>,
) -> Result<u64, ProposeError> {
    let command = Command::SetStage { meeting: request.id, participant, stage };
    Ok(request.app.propose(request.requester.audit_context(), Some(request.id), command).await?.revision)
}
