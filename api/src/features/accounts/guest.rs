//! User tokens for guests, if the configuration allows them.

use super::view::UserToken;
use crate::app::App;
use crate::auth::{GUEST, User};
use crate::client_address::ClientAddress;
use crate::http::body::JsonObject;
use crate::http::fields::Fields;
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;

pub(crate) const PATH: &str = "/api/auth/guest";

/// `POST /api/auth/guest`: issues a token for a new guest.
pub(crate) async fn sign_in(
    app: App,
    address: ClientAddress,
    body: JsonObject,
) -> Result<ApiResponse<UserToken>, Problem> {
    let name = body.read(read_name)?;
    // Limit guest creation per IP address. Otherwise a client could bypass rate limits by creating new guests.
    let taken = app.quotas.joins.take(app.services.clock.now(), &format!("guest {address}"));
    taken.transpose().map_err(Problem::rate_limited)?;
    let id = plenary_directory::model::UserId::of_guest(uuid::Uuid::new_v4());
    let user = User {
        id: id.clone(),
        tenant: "default".parse().map_err(|_| Problem::internal())?,
        name: Some(name.clone()),
        email: None,
        user_type: Some(GUEST.to_owned()),
        other_emails: Vec::new(),
        picture: None,
    };
    let lifetime = app.settings.guest_lifetime;
    let token = app.tokens.issue_user(&user, app.services.clock.now(), lifetime).map_err(|_| Problem::internal())?;
    Ok(ApiResponse::without_revision(UserToken::new(token, lifetime, id, name)).with_message("Signed in as a guest"))
}

/// The error if guest tokens are disabled.
pub(crate) fn disabled() -> Problem {
    let message = "this server issues no tokens to guests: set `auth.guest_users` in its configuration, sign in with \
                an account, or join a meeting that admits guests without a token";
    Problem::new(Code::NotFound, message)
}

pub(crate) fn read_name(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("name", "The display name.");
    let name = fields.text("name", 1..=100);
    fields.require("name", name)
}
