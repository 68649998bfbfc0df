//! Confirms an address or a name from an identity provider, with a link from an email or by an administrator.

use plenary_directory::model::UserId;
use plenary_directory::state::{Command, ProfileCommand, Rejection};

use crate::app::App;
use crate::auth;
use crate::auth::address_link::AddressLink;
use crate::auth::credential::Credential;
use crate::http::body::JsonObject;
use crate::http::caller::{Admin, Caller};
use crate::http::fields::Fields;
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::http::response::MessageResponse;
use crate::input::address::MAX_LENGTH;

/// `POST /api/me/emails/request`.
pub(super) async fn request_link(app: App, Caller(user): Caller, body: JsonObject) -> Result<MessageResponse, Problem> {
    let address = body.read(read_address)?;
    if !app.settings.sends_mails {
        let message = "this server sends no email: ask your administrator to confirm your address";
        return Err(Problem::new(Code::Unprocessable, message));
    }
    let command = ProfileCommand::MailAddressLink { tenant: user.tenant.clone(), user: user.id.clone(), address };
    let written = app.propose(user.audit_context(), None, Command::Profile(command)).await?;
    Ok(MessageResponse::new(written.revision, "An email with a link is on its way"))
}

/// `POST /api/me/emails/confirm`.
pub(super) async fn by_link(app: App, Caller(caller): Caller, body: JsonObject) -> Result<MessageResponse, Problem> {
    let (token, state) = (body.read(read_token)?, app.directory().read_linearizable().await?);
    let is_valid = |link: &AddressLink| {
        (&link.tenant, &link.user) == (&caller.tenant, &caller.id)
            && Credential::AddressLink(link).check(&state, app.services.clock.now()).is_ok()
    };
    let Some(AddressLink { tenant, user, email }) = app.tokens.verify_address_link(&token).filter(is_valid) else {
        let message = "this link has expired, was used, or is for another user: request a new one under My account";
        return Err(Problem::of_field(Code::NotFound, "token", "not_found", message));
    };
    let command = ProfileCommand::Confirm { tenant, user, email: Some(email), name: None };
    let written = app.propose(caller.audit_context(), None, Command::Profile(command)).await?;
    Ok(MessageResponse::new(written.revision, "Address confirmed. Sign in again to use it"))
}

/// `POST /api/users/:user_id/confirm`.
pub(super) async fn by_administrator(
    app: App,
    Admin(admin): Admin,
    Path(id): Path<String>,
    body: JsonObject,
) -> Result<MessageResponse, Problem> {
    let user = UserId::from_untrusted(&id).ok_or(Rejection::PersonNotFound)?;
    let (email, name) = body.read(read_confirmation)?;
    let command = ProfileCommand::Confirm { tenant: admin.tenant.clone(), user, email, name };
    let written = app.propose(admin.audit_context(), None, Command::Profile(command)).await?;
    Ok(MessageResponse::new(written.revision, "Confirmed. The user has to sign in again"))
}

pub(super) fn read_address(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("email", "One of the `unconfirmed_emails` in `GET /api/me`.");
    let email = fields.text("email", 1..=MAX_LENGTH);
    fields.require("email", email)
}

pub(super) fn read_token(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("token", "The part after `#confirm=` in the link, or the whole link.");
    let token = fields.text("token", 1..=4096).map(|text| auth::invitation_token(&text).to_owned());
    fields.require("token", token)
}

pub(super) fn read_confirmation(fields: &mut Fields<'_>) -> Option<(Option<String>, Option<String>)> {
    fields.about("email", "One of the user's `unconfirmed_emails`. Required unless there is a `name`.");
    fields.about("name", "The user's `unconfirmed_name`.");
    let (email, name) = (fields.text("email", 1..=MAX_LENGTH), fields.text("name", 1..=100));
    if email.is_none() && name.is_none() && !fields.has_error("email") && !fields.has_error("name") {
        fields.add_error("email", "required", "`email` or `name` is required: take it from GET /api/users");
    }
    Some((email, name))
}
