//! `/api/meeting/:meeting_id/invitation-link`: the link with which hosts pass on a meeting without its password.

use std::sync::Arc;

use plenary_directory::state::{Command, MeetingPatch, State};
use schemars::JsonSchema;
use serde::Serialize;

use crate::auth::Action;
use crate::http::origin::Site;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct InvitationLink {
    /// The link to the meeting. Its fragment bypasses the password, if there is one.
    url: String,
    /// The secret in the link, for `invitation` in `POST …/join`; `null` if the meeting has no password.
    invitation: Option<String>,
}

pub(super) async fn read(
    request: ParticipantRequest,
    consistency: Consistency,
    site: Site,
) -> Result<ApiResponse<InvitationLink>, Problem> {
    let state = request.check_read(consistency, Action::InvitePeople).await?;
    respond(&request, &site, &state)
}

pub(super) async fn revoke(request: ParticipantRequest, site: Site) -> Result<ApiResponse<InvitationLink>, Problem> {
    let patch = Arc::new(MeetingPatch { revokes_link: true, ..MeetingPatch::default() });
    let command = Command::UpdateMeeting { meeting: request.id, patch, expected: None };
    let (state, _) = request.write(Action::InvitePeople, command).await?;
    Ok(respond(&request, &site, &state)?.with_message("Invitation link revoked"))
}

fn respond(request: &ParticipantRequest, site: &Site, state: &State) -> Result<ApiResponse<InvitationLink>, Problem> {
    let app = &request.app;
    let meeting = state.meeting(request.id).ok_or_else(Problem::meeting_not_found)?;
    let invitation = app.tokens.password_link(meeting);
    let fragment = invitation.as_ref().map(|secret| format!("#invitation={secret}")).unwrap_or_default();
    let url = site.link(app, &format!("/m/{}{fragment}", app.codes.for_sharing(state, meeting)));
    Ok(ApiResponse::new(state.revision(), InvitationLink { url, invitation }))
}
