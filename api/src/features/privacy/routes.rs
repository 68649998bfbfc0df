//! Exports and deletes the data of a person (GDPR, articles 15, 17 and 20).

use plenary_directory::model::{Profile, Right, TenantId, UserId};
use plenary_directory::state::{Command, ProfileCommand, Rejection, State};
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
    are closed, and they are signed out. To name a user by their email address, put `mailto:` before it. All \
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
    check_is_one_person(&state, &user.tenant, &user.id)?;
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
    check_is_one_person(&state, &admin.tenant, &user)?;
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
    let named = Named::resolve(&state, &admin.tenant, &user);
    if is_id && !matches!(named, Some(Named::User(_))) {
        return Err(Rejection::PersonNotFound.into());
    }
    let subject = data_subject(&state, &admin.tenant, &user)?;
    // The text may be the id of a user whom an earlier attempt has erased.
    if let Some(Named::Address(mailbox)) = named
        && UserId::from_untrusted(&user).is_some()
        && let Some(owner) = state.users_at(&admin.tenant, &mailbox.address).next()
    {
        let message = format!(
            "no user has this id, but it is the address of the user `{owner}`: if you mean them, use that id, or put \
             `mailto:` before the address"
        );
        return Err(Problem::of_field(Code::ValidationFailed, "user_id", "address_of_user", message));
    }
    forget(&app, &admin, subject).await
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

/// The data under a contested id may be another person's, who must be neither exported nor erased with this one.
fn check_is_one_person(state: &State, tenant: &TenantId, user: &UserId) -> Result<(), Problem> {
    if state.contested_links().next().is_none() {
        return Ok(());
    }
    let identity = state.whole_identity_of(tenant, user);
    let Some(former) = state.contested_id(&identity) else { return Ok(()) };
    let message = format!(
        "somebody has used the former id `{former}` since it was linked to this user: an administrator must first link \
         it again, to the user who that was"
    );
    Err(Problem::new(Code::Conflict, message))
}

fn read_is_id(fields: &mut Fields<'_>) -> bool {
    fields.about("is_id", "Never read `user_id` as an email address.");
    fields.boolean("is_id").unwrap_or(false)
}

async fn forget(app: &App, requester: &SignedInUser, user: UserId) -> Result<ApiResponse<Erasure>, Problem> {
    let alias = UserId::of_erased(Uuid::new_v4());
    let before = app.directory().read_linearizable().await?;
    check_is_one_person(&before, &requester.tenant, &user)?;
    let identity = before.whole_identity_of(&requester.tenant, &user);
    let ids = identity.users().filter(|_| before.cluster_version() >= pseudonyms::SINCE_CLUSTER_VERSION);
    let pseudonyms = ids.map(|id| app.pseudonyms.of_user(&requester.tenant, &id)).collect();
    // A first sign-in is believed whatever its address, so nobody may get a second one.
    let has_provider = before.profile(&requester.tenant, &user).is_some_and(|profile| profile.issuer.is_some());
    if user == requester.id && has_provider && before.cluster_version() >= Profile::CONFIRMATIONS_SINCE_VERSION {
        let note = ProfileCommand::NoteSelfErasure { user: app.pseudonyms.of_user(&requester.tenant, &user) };
        app.directory().propose(None, Command::Profile(note)).await?;
    }
    let command = Command::ForgetPerson { tenant: requester.tenant.clone(), user, alias, pseudonyms };
    let written = app.propose(requester.audit_context(), None, command).await?;
    let state = app.directory().read_local();
    let revoked = Revocations::of_all(&before, &state, &requester.tenant, identity.ids());
    let data = Erasure { revoked, forgotten_at: state.now(), revision: written.revision };
    Ok(ApiResponse::new(written.revision, data)
        .with_message("Data deleted. All nodes remove it from disk within minutes"))
}
