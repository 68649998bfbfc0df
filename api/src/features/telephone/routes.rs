//! `/api/meeting/:meeting_id/telephone`.

use std::sync::Arc;

use plenary_directory::state::{Command, MeetingPatch, State};

use super::availability;
use super::view::{DialIn, MeetingTelephone};
use crate::auth::Action;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    const TELEPHONE: &str = "/api/meeting/{meeting_id}/telephone";
    const CODE: &str = "/api/meeting/{meeting_id}/telephone/code";
    vec![
        Endpoint::get(TELEPHONE, "Get the telephone numbers and the code", Access::Member(Action::TakePart), read)
            .description(
                "The meeting itself has them too, but this request also accepts a room token, unless it is a viewer's.",
            ),
        Endpoint::post(CODE, "Replace the telephone code", Access::Member(Action::InvitePeople), replace_code)
            .description("The old code stops working. Those who have called with it stay."),
    ]
}

async fn read(request: ParticipantRequest, consistency: Consistency) -> Result<ApiResponse<MeetingTelephone>, Problem> {
    let state = request.check_read(consistency, Action::TakePart).await?;
    if request.is_viewer() {
        return Err(request.not_connected());
    }
    respond(&request, &state)
}

async fn replace_code(request: ParticipantRequest) -> Result<ApiResponse<MeetingTelephone>, Problem> {
    let patch = Arc::new(MeetingPatch { replaces_telephone_code: true, ..MeetingPatch::default() });
    let command = Command::UpdateMeeting { meeting: request.id, patch, expected: None };
    let (state, _) = request.write(Action::InvitePeople, command).await?;
    Ok(respond(&request, &state)?.with_message("Telephone code replaced"))
}

fn respond(request: &ParticipantRequest, state: &State) -> Result<ApiResponse<MeetingTelephone>, Problem> {
    let meeting = state.meeting(request.id).ok_or_else(Problem::meeting_not_found)?;
    let (app, host) = (&request.app, request.user().map(|user| &user.id));
    let availability = request.may(state, Action::UpdateMeeting).then(|| availability(app, state, meeting, host));
    Ok(ApiResponse::new(
        state.revision(),
        MeetingTelephone { telephone: DialIn::of(app, state, meeting), availability },
    ))
}
