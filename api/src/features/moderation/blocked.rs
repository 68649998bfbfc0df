//! `/api/meeting/:meeting_id/blocked`: people whom a host has removed and blocked from joining.

use plenary_directory::state::{Applied, Command, Rejection, State};

use super::view::{AffectedParticipants, BlockedList};
use crate::auth::Action;
use crate::features::participants::view::ParticipantView;
use crate::http::access::is_beyond_occurrence;
use crate::http::caller::ParticipantPath;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

pub(crate) fn endpoints() -> [Endpoint; 2] {
    let manage = Access::Member(Action::ManagePeople);
    [
        Endpoint::get("/api/meeting/{meeting_id}/blocked", "List blocked people", manage, list).description(
            "A block refuses a person's user, personal link, rejoin token and telephone number. Only a waiting room \
                or a lock keeps out a guest who comes with none of these. People whose data was \
                erased stay blocked, and are listed without their name.",
        ),
        Endpoint::delete("/api/meeting/{meeting_id}/blocked/{participant_id}", "Unblock a person", manage, unblock)
            .description(
                "Restores the person's invitations. If the meeting has a waiting room, they must be admitted again.",
            ),
    ]
}

async fn list(request: ParticipantRequest, consistency: Consistency) -> Result<ApiResponse<BlockedList>, Problem> {
    let state = request.check_read(consistency, Action::ManagePeople).await?;
    let blocked: Vec<_> =
        state.blocked(request.id).map(|one| ParticipantView::for_caller(&request, &state, one)).collect();
    Ok(ApiResponse::new(state.revision(), BlockedList { total_count: blocked.len(), participants: blocked }))
}

async fn unblock(
    path: ParticipantPath,
    request: ParticipantRequest,
) -> Result<ApiResponse<AffectedParticipants>, Problem> {
    let ParticipantPath(meeting, participant) = path;
    let is_outside =
        |state: &State| state.participant(meeting, participant).is_some_and(|one| is_beyond_occurrence(state, one));
    request.check_within_occurrence(Action::ManagePeople, Action::InvitePeople, is_outside).await?;
    let command = Command::UnblockParticipants { meeting, participants: vec![participant] };
    let (state, written) = request.write(Action::ManagePeople, command).await?;
    let Applied::Participants(people) = written.applied else { return Err(Problem::internal()) };
    if people.is_empty() && state.participant(meeting, participant).is_none() {
        return Err(Rejection::ParticipantNotFound.into());
    }
    Ok(ApiResponse::new(written.revision, AffectedParticipants { participant_ids: people })
        .with_message("Unblocked: they can join again"))
}
