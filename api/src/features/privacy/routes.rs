//! Exports and deletes the data of a person (GDPR, articles 15, 17 and 20).

use plenary_directory::model::{Right, TenantId, UserId};
use plenary_directory::state::{Command, Rejection, State};
use uuid::Uuid;

use super::export::{Recipient, export};
use super::retention;
use super::view::{Erasure, PersonalData};
use crate::app::App;
use crate::auth::pseudonyms;
use crate::features::accounts::people::{self, Named};
use crate::features::revocation::view::Revocations;
use crate::http::caller::{Admin, Caller, SignedInUser};
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::path::Path;
use crate::http::policy::check_right;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Streamed};
use crate::http::revision::Consistency;

const DELETE_DATA_DESCRIPTION: &str = "This can't be undone. Participation records are kept without the person's \
    name. Their chat messages are deleted, and so are meetings that only they could have started. Their open sessions \
    are closed, and they are signed out. If no user has `user_id` as their id, it can be an email address. All \
    ids that were linked to it are erased too. Tokens \
    of other issuers remain valid: a person who comes back with one is a new user, unless they were disabled. The \
    last administrator can't be erased.";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(
            "/api/retention/preview",
            "List meetings that are due for deletion",
            Access::Admin,
            retention::preview,
        )
        .query(retention::read_days)
        .description(
            "Lists the meetings that ended longer ago than the configured retention period (or than \
                    `days`), the series with expired occurrences, and the recordings that will be deleted within 30 \
                    days. This request deletes nothing.",
        ),
        Endpoint::get("/api/me/export", "Export my data", Access::User, export_mine),
        Endpoint::delete("/api/me", "Delete my data", Access::User, forget_me).description(DELETE_DATA_DESCRIPTION),
        Endpoint::get("/api/people/{user_id}/export", "Export a person's data", Access::Admin, export_theirs)
            .description(
                "Covers all ids that were linked to `user_id`. `is_unknown` says that nothing is stored about it.",
            ),
        Endpoint::delete("/api/people/{user_id}", "Delete a person's data", Access::Admin, forget_them)
            .query(read_is_id)
            .description(DELETE_DATA_DESCRIPTION),
    ]
}

/// `GET /api/me/export`.
async fn export_mine(
    app: App,
    Caller(user): Caller,
    consistency: Consistency,
) -> Result<Streamed<ApiResponse<PersonalData>>, Problem> {
    let state = consistency.state(&app).await?;
    export(&app, state, user.tenant.clone(), user.id.clone(), Recipient::ThePerson).await
}

/// `GET /api/people/:user_id/export`.
async fn export_theirs(
    app: App,
    Admin(admin): Admin,
    Path(user): Path<String>,
    consistency: Consistency,
) -> Result<Streamed<ApiResponse<PersonalData>>, Problem> {
    let state = consistency.state(&app).await?;
    let user = data_subject(&state, &admin.tenant, &user)?;
    let recipient = if user == admin.id { Recipient::ThePerson } else { Recipient::Administrator };
    export(&app, state, admin.tenant.clone(), user, recipient).await
}

/// `DELETE /api/me`.
async fn forget_me(app: App, Caller(user): Caller) -> Result<ApiResponse<Erasure>, Problem> {
    check_right(&app, &user, Right::EraseSelf)?;
    let me = user.id.clone();
    forget(&app, &user, me).await
}

/// `DELETE /api/people/:user_id`.
async fn forget_them(
    app: App,
    Admin(admin): Admin,
    Path(user): Path<String>,
    query: Parameters,
) -> Result<ApiResponse<Erasure>, Problem> {
    let is_id = parameters(query, |fields| Some(read_is_id(fields)))?;
    let state = app.directory().read_linearizable().await?;
    if is_id && !matches!(Named::resolve(&state, &admin.tenant, &user), Some(Named::User(_))) {
        return Err(Rejection::PersonNotFound.into());
    }
    let user = data_subject(&state, &admin.tenant, &user)?;
    forget(&app, &admin, user).await
}

/// Once its owner is erased, an address may name somebody who has it as a secondary one. A repeated request must neither
/// erase nor export them.
fn data_subject(state: &State, tenant: &TenantId, text: &str) -> Result<UserId, Problem> {
    let user = people::data_subject(state, tenant, text).ok_or(Rejection::PersonNotFound)?;
    let owner = user.address().and_then(|address| {
        state.user_at(tenant, address).filter(|one| state.is_secondary_address(tenant, one, address))
    });
    let Some(owner) = owner.filter(|owner| owner.as_str() != text) else { return Ok(user) };
    let message = format!("this is only a secondary address of the user `{owner}`: if you mean them, use that id");
    Err(Problem::of_field(Code::ValidationFailed, "user_id", "secondary_address", message))
}

fn read_is_id(fields: &mut Fields<'_>) -> bool {
    fields.about("is_id", "Never read `user_id` as an email address, as a repeated request otherwise would.");
    fields.boolean("is_id").unwrap_or(false)
}

async fn forget(app: &App, requester: &SignedInUser, user: UserId) -> Result<ApiResponse<Erasure>, Problem> {
    let alias = UserId::of_erased(Uuid::new_v4());
    let before = app.directory().read_linearizable().await?;
    let identity = before.whole_identity_of(&requester.tenant, &user);
    let ids = identity.users().filter(|_| before.cluster_version() >= pseudonyms::SINCE_CLUSTER_VERSION);
    let pseudonyms = ids.map(|id| app.pseudonyms.of_user(&requester.tenant, &id)).collect();
    let command = Command::ForgetPerson { tenant: requester.tenant.clone(), user, alias, pseudonyms };
    let written = app.propose(requester.audit_context(), None, command).await?;
    let state = app.directory().read_local();
    let revoked = Revocations::of_all(&before, &state, &requester.tenant, identity.ids());
    let data = Erasure { revoked, forgotten_at: state.now(), revision: written.revision };
    Ok(ApiResponse::new(written.revision, data)
        .with_message("Data deleted. All nodes remove it from disk within minutes"))
}
