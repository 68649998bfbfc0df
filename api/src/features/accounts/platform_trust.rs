//! `PATCH /api/keys/{key_id}`: changes whom a learning platform's key trusts, without replacing it there.

use plenary_directory::model::{LtiRole, Platform};
use plenary_directory::state::{Command, IntegrationCommand, Rejection};

use super::application::{read_host_roles, read_trust};
use super::view::ApiKeyView;
use crate::app::App;
use crate::http::body::JsonObject;
use crate::http::caller::Admin;
use crate::http::fields::Fields;
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;
use crate::input;

pub(super) struct Trust {
    user_ids: Option<bool>,
    host_roles: Option<Vec<LtiRole>>,
}

pub(super) fn read_body(fields: &mut Fields<'_>) -> Option<Trust> {
    fields.about("lti", "The new roles of an `lti` platform.");
    Some(Trust { user_ids: read_trust(fields), host_roles: fields.object("lti", read_host_roles).flatten() })
}

pub(super) async fn update(
    app: App,
    Admin(user): Admin,
    Path(id): Path<String>,
    body: JsonObject,
) -> Result<ApiResponse<ApiKeyView>, Problem> {
    let Trust { user_ids, host_roles } = body.read(read_body)?;
    let state = app.directory().read_linearizable().await?;
    let key = input::id(&id).and_then(|id| state.key(id)).filter(|key| key.tenant == user.tenant);
    let key = key.ok_or(Rejection::KeyNotFound)?;
    let (trusts_user_ids, host_roles) = match (&key.platform, user_ids, host_roles) {
        (Some(Platform::BigBlueButton { .. }), Some(is_trusted), None) => (is_trusted, Vec::new()),
        (Some(Platform::Lti(_)), None, Some(roles)) => (false, roles),
        _ => {
            let message = "send either `trust_user_ids` for a `bigbluebutton` platform, or `lti.host_roles` for an `lti` \
                platform; other keys can only be replaced";
            return Err(Problem::new(Code::Conflict, message));
        }
    };
    let command =
        IntegrationCommand::SetTrust { tenant: user.tenant.clone(), key: key.id, trusts_user_ids, host_roles };
    let written = app.propose(user.audit_context(), None, Command::Integration(command)).await?;
    let state = app.directory().read_at_least(written.revision).await?;
    Ok(ApiResponse::new(written.revision, ApiKeyView::new(state.key(key.id).ok_or(Rejection::KeyNotFound)?)))
}
