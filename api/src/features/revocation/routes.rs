//! Removing, disabling and enabling users. Each node rejects a user's tokens as soon as it has applied the command.

use plenary_directory::model::{KeyId, TenantId, UserId};
use plenary_directory::state::{AccountCommand, AccountRejection, Command, Rejection, Secret, State};

use super::review;
use super::view::Revocations;
use crate::app::App;
use crate::http::caller::Admin;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, MessageResponse};

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::delete("/api/accounts/{user_id}", "Delete an account", Access::Admin, remove)
            .query(read_kept_keys)
            .description(
                "Does what disabling does, for good, and withdraws the user's invitations to meetings. The last \
                 administrator can't be removed.",
            ),
        Endpoint::post("/api/users/{user_id}/disable", "Disable a user", Access::Admin, disable)
            .query(read_kept_keys)
            .description(
                "For accounts and users of identity providers. Refuses their tokens and disconnects them. Also revokes \
                 the keys, invitations and public recording links that they have made, disables their webhooks, and \
                 lists all of these in the response. The last administrator can't be disabled.",
            ),
        Endpoint::post("/api/users/{user_id}/enable", "Enable a user", Access::Admin, enable)
            .description("They can sign in again, and have their meetings and roles. What was revoked stays revoked."),
        Endpoint::get("/api/secrets/unattributed", "List secrets of unknown origin", Access::Admin, review::list)
            .description("These valid secrets may outlast their maker's access. Revoke those that you don't know."),
    ]
}

/// `DELETE /api/accounts/:user_id`.
async fn remove(
    app: App,
    Admin(admin): Admin,
    Path(id): Path<String>,
    query: Parameters,
) -> Result<ApiResponse<Revocations>, Problem> {
    let user: UserId = id.parse().map_err(|_| Problem::from(AccountRejection::NotFound))?;
    let keep = parameters(query, |fields| Some(read_kept_keys(fields)))?;
    let before = app.directory().read_linearizable().await?;
    before.account(&admin.tenant, &user).ok_or(AccountRejection::NotFound)?;
    check_kept_keys(&before, &admin.tenant, &user, &keep)?;
    let command = AccountCommand::Remove { tenant: admin.tenant.clone(), user: user.clone(), keep };
    let written = app.propose(admin.audit_context(), None, Command::Account(command)).await?;
    let revoked = Revocations::between(&before, &app.directory().read_local(), &admin.tenant, &user);
    Ok(ApiResponse::new(written.revision, revoked).with_message("Account removed successfully"))
}

/// `POST /api/users/:user_id/disable`.
async fn disable(
    app: App,
    Admin(admin): Admin,
    Path(id): Path<String>,
    query: Parameters,
) -> Result<ApiResponse<Revocations>, Problem> {
    let user = UserId::from_untrusted(&id).ok_or(Rejection::PersonNotFound)?;
    let keep = parameters(query, |fields| Some(read_kept_keys(fields)))?;
    let before = app.directory().read_linearizable().await?;
    // When the request is repeated, the keys are no longer theirs.
    if !before.is_disabled(&admin.tenant, &user) {
        check_kept_keys(&before, &admin.tenant, &user, &keep)?;
    }
    let command = AccountCommand::Disable { tenant: admin.tenant.clone(), user: user.clone(), keep };
    let written = app.propose(admin.audit_context(), None, Command::Account(command)).await?;
    let revoked = Revocations::between(&before, &app.directory().read_local(), &admin.tenant, &user);
    Ok(ApiResponse::new(written.revision, revoked).with_message("Account disabled"))
}

/// `POST /api/users/:user_id/enable`.
async fn enable(app: App, Admin(admin): Admin, Path(id): Path<String>) -> Result<MessageResponse, Problem> {
    let user = UserId::from_untrusted(&id).ok_or(Rejection::PersonNotFound)?;
    let command = AccountCommand::Enable { tenant: admin.tenant.clone(), user };
    let written = app.propose(admin.audit_context(), None, Command::Account(command)).await?;
    Ok(MessageResponse::new(written.revision, "Account enabled"))
}

fn check_kept_keys(state: &State, tenant: &TenantId, user: &UserId, keep: &[KeyId]) -> Result<(), Problem> {
    let made = state.issued_by(tenant, user, &[]);
    for &id in keep {
        let is_api_key = made.contains(&Secret::ApiKey(id));
        let message = if !is_api_key && !made.contains(&Secret::LiveKitKey(id)) {
            format!("this user has created no key {id}: take the ids from GET /api/keys")
        } else if is_api_key && state.key(id).is_none_or(|key| key.user == *user) {
            format!("the key {id} can't be kept, because it acts as this user: leave it out")
        } else {
            continue;
        };
        return Err(Problem::of_field(Code::ValidationFailed, "keep", "unknown_value", message));
    }
    Ok(())
}

/// Reads `keep`: the ids of the user's keys that should stay valid.
fn read_kept_keys(fields: &mut Fields<'_>) -> Vec<KeyId> {
    fields.about("keep", "Comma-separated ids of the user's API and LiveKit keys to keep. You become their creator.");
    let text = fields.text("keep", 0..=4000).unwrap_or_default();
    let ids = text.split([',', ' ']).filter(|id| !id.is_empty()).map(str::parse);
    let ids: Result<Vec<KeyId>, _> = ids.collect();
    if ids.is_err() {
        fields.add_error("keep", "unknown_value", "`keep` must be the ids of API keys, separated by commas");
    }
    ids.unwrap_or_default()
}
