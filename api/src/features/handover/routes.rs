//! The endpoints for handovers.

use plenary_directory::model::UserId;
use plenary_directory::state::{Command, HandoverCommand, Rejection, State};

use super::view::{LinkedUser, TransferredMeeting, TransferredMeetings};
use crate::app::App;
use crate::features::accounts::people;
use crate::http::access::find_state;
use crate::http::body::JsonObject;
use crate::http::caller::{Admin, MeetingPath};
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::path::Path;
use crate::http::problem::Problem;
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

pub(crate) fn endpoints() -> [Endpoint; 3] {
    [
        Endpoint::post("/api/meeting/{meeting_id}/transfer", "Hand over a meeting", Access::Admin, transfer)
            .body(read_recipient)
            .description("The user becomes its creator and a host. The former creator is no longer a host."),
        Endpoint::post("/api/users/{user_id}/transfer", "Hand over a user's meetings", Access::Admin, transfer_all)
            .body(read_recipient)
            .description("Archived meetings appear in the recipient's lists once the cluster has rewritten them."),
        Endpoint::post("/api/users/{user_id}/link", "Link two users", Access::Admin, link)
            .body(read_recipient)
            .description(
                "For one person with two ids. The user in the body gets the meetings, invitations, meeting roles and \
                 personal room of the user in the path. Export and erasure then cover both ids, and nobody can \
                 sign in with the former one, unless it is an account. This can't be undone.",
            ),
    ]
}

async fn transfer(
    app: App,
    Admin(admin): Admin,
    MeetingPath(meeting): MeetingPath,
    body: JsonObject,
) -> Result<ApiResponse<TransferredMeeting>, Problem> {
    let user_id = body.read(read_recipient)?;
    // The proposal would restore another tenant's archive before it is rejected.
    let is_ours =
        |state: &State| state.creator_in(&admin.tenant, meeting).map(drop).ok_or_else(Problem::meeting_not_found);
    find_state(&app, Consistency::Local, is_ours).await?;
    let command = HandoverCommand::Transfer { tenant: admin.tenant.clone(), meeting, to: user_id.clone() };
    let written = app.propose(admin.audit_context(), Some(meeting), Command::Handover(command)).await?;
    let data = TransferredMeeting { meeting_id: meeting, user_id };
    Ok(ApiResponse::new(written.revision, data).with_message("Meeting handed over"))
}

async fn transfer_all(
    app: App,
    Admin(admin): Admin,
    Path(from): Path<String>,
    body: JsonObject,
) -> Result<ApiResponse<TransferredMeetings>, Problem> {
    let (from, to) = (UserId::from_untrusted(&from).ok_or(Rejection::PersonNotFound)?, body.read(read_recipient)?);
    let transferred = app.directory().read_linearizable().await?.meetings_created_by(&admin.tenant, &from).count();
    let command = HandoverCommand::TransferAll { tenant: admin.tenant.clone(), from, to };
    let written = app.propose(admin.audit_context(), None, Command::Handover(command)).await?;
    Ok(ApiResponse::new(written.revision, TransferredMeetings { transferred }).with_message("Meetings handed over"))
}

async fn link(
    app: App,
    Admin(admin): Admin,
    Path(from): Path<String>,
    body: JsonObject,
) -> Result<ApiResponse<LinkedUser>, Problem> {
    let (from, to) = (UserId::from_untrusted(&from).ok_or(Rejection::PersonNotFound)?, body.read(read_recipient)?);
    let command = HandoverCommand::Link { tenant: admin.tenant.clone(), from, to: to.clone() };
    let written = app.propose(admin.audit_context(), None, Command::Handover(command)).await?;
    Ok(ApiResponse::new(written.revision, LinkedUser { user_id: to }).with_message("Users linked"))
}

fn read_recipient(fields: &mut Fields<'_>) -> Option<UserId> {
    let user = people::user_id(fields);
    fields.require("user_id", user)
}
