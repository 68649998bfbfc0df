//! Password resets, with a link from an email or from an administrator.

use std::collections::BTreeMap;

use plenary_directory::directory::ProposeError;
use plenary_directory::model::{Account, UserId, UserKind};
use plenary_directory::state::{AccountCommand, AccountRejection, Command, ProfileCommand, Rejection};

use super::view::{ResetAccount, ResetLinkView};
use crate::app::App;
use crate::auth::audit::{Actor, AuditContext};
use crate::auth::credential::{Credential, End};
use crate::auth::{self, AccountToken, HANDED_LINK_LIFETIME, ResetLink, TokenError, User};
use crate::client_address::ClientAddress;
use crate::features::accounts::people;
use crate::features::accounts::sign_in::{SignInResponse, new_password, token_response};
use crate::http::body::JsonObject;
use crate::http::caller::{Admin, count_anonymous};
use crate::http::fields::Fields;
use crate::http::origin::Site;
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, Created, MessageResponse};
use crate::input::address;

/// The maximum number of emails for one request. An address can have an account in each tenant.
const ACCOUNTS_MAX: usize = 20;

/// `POST /api/auth/reset/request`: queues an email. Known and unknown addresses take the same path through the cluster.
pub(super) async fn request(app: App, client: ClientAddress, body: JsonObject) -> Result<MessageResponse, Problem> {
    let email = body.read(read_address)?;
    if !app.settings.sends_mails {
        let message = "this server sends no email: ask your administrator for a link to reset your password";
        return Err(Problem::new(Code::Unprocessable, message));
    }
    let taken = app.quotas.password_resets.take(app.services.clock.now(), &client.to_string());
    taken.transpose().map_err(Problem::rate_limited)?;
    let state = app.directory().read_local();
    let forms = address::forms(&email);
    let found = forms.iter().flat_map(|email| state.accounts_at(email));
    let by_tenant: BTreeMap<_, _> = found.map(|account| (account.tenant.clone(), account.id.clone())).collect();
    let accounts = by_tenant.into_iter().take(ACCOUNTS_MAX).collect();
    app.directory().propose(None, Command::Profile(ProfileCommand::MailResetLinks { accounts })).await?;
    Ok(MessageResponse::without_revision("If this address has an account, an email with a link is on its way"))
}

/// `POST /api/auth/reset/check`: lets the page report a dead link before the user chooses a password.
pub(super) async fn check(
    app: App,
    client: ClientAddress,
    body: JsonObject,
) -> Result<ApiResponse<ResetAccount>, Problem> {
    let account = account_of(&app, &body.read(read_token)?, client).await?;
    Ok(ApiResponse::without_revision(ResetAccount { email: account.email }))
}

/// `POST /api/auth/reset`: sets the password and signs in.
pub(super) async fn reset(
    app: App,
    client: ClientAddress,
    site: Site,
    body: JsonObject,
) -> Result<SignInResponse, Problem> {
    let (token, password) = body.read(read_reset)?;
    let account = account_of(&app, &token, client).await?;
    let command = AccountCommand::SetPassword {
        tenant: account.tenant.clone(),
        user: account.id.clone(),
        password_hash: app.passwords.hash(&client.to_string(), password).await?,
        replaces: account.password_revision,
    };
    let actor = Actor::user(&User::from(&account), client);
    let context = AuditContext { tenant: &account.tenant, actor: &actor, request: None };
    let written = app.propose(context, None, Command::Account(command)).await;
    // Another request may have used the link in the meantime.
    let is_used = |error: &ProposeError| matches!(error, ProposeError::Rejected(Rejection::RecordChanged));
    let written = written.map_err(|error| if is_used(&error) { used() } else { error.into() })?;
    let Account { tenant, id, name, .. } = account;
    let token = AccountToken { tenant, id, password_revision: written.revision };
    token_response(&app, &site, token, &name, "Password changed. Sign in again on your other devices")
}

/// `POST /api/accounts/:user_id/reset-link`.
pub(super) async fn create_link(
    app: App,
    Admin(admin): Admin,
    Path(id): Path<String>,
    site: Site,
) -> Result<Created<ApiResponse<ResetLinkView>>, Problem> {
    let user: UserId = id.parse().map_err(|_| Problem::from(AccountRejection::NotFound))?;
    if app.directory().read_local().is_disabled(&admin.tenant, &user) {
        return Err(Problem::new(Code::Conflict, "this account is disabled: enable it first"));
    }
    people::remember_maker(&app, &admin).await;
    let command = ProfileCommand::RecordResetLink { tenant: admin.tenant.clone(), user: user.clone() };
    let written = app.propose(admin.audit_context(), None, Command::Profile(command)).await?;
    let state = app.directory().read_at_least(written.revision).await?;
    let account = state.account(&admin.tenant, &user).ok_or(AccountRejection::NotFound)?;
    let key = admin.audit_context().actor.key;
    // The caller may have been removed or demoted since their token was checked. Only a key has rights of its own.
    let is_admin = state.account(&admin.tenant, &admin.id).is_some_and(|own| User::from(own).is_admin());
    let by = (is_admin || key.is_none() && admin.id.kind() == UserKind::Account).then(|| admin.id.clone());
    let subject = state.subject(&admin.tenant, &admin.id).ok_or(TokenError::Invalid)?;
    let link = ResetLink { by, key, maker: Some((subject, written.revision)), ..ResetLink::new(account) };
    let issued = app.tokens.issue_reset_link(link, app.services.clock.now(), HANDED_LINK_LIFETIME);
    let (path, expires_at) = issued.map_err(|_| Problem::internal())?;
    let data = ResetLinkView { link: site.link(&app, &path), expires_at };
    let message = "Link created. Give it to the user now: it can't be shown again";
    Ok(Created(ApiResponse::new(written.revision, data).with_message(message)))
}

/// The account whose password the token may replace.
async fn account_of(app: &App, token: &str, client: ClientAddress) -> Result<Account, Problem> {
    count_anonymous(app, client)?;
    let link = app.tokens.verify_reset_link(token).map_err(|error| match error == TokenError::Expired {
        true => dead_link("expired", "this link has expired: request a new one"),
        false => dead_link("invalid", "this link is not valid: copy the whole link, or request a new one"),
    })?;
    let state = app.directory().read_linearizable().await?;
    let deleted = || dead_link("used", "the account of this link has been deleted: ask an administrator");
    match Credential::ResetLink(&link).check(&state, app.services.clock.now()) {
        Ok(()) => state.account(&link.tenant, &link.user).cloned().ok_or_else(deleted),
        Err(End::Demotion) => Err(dead_link(
            "revoked",
            "the person who created this link is no longer an administrator: request a new one",
        )),
        Err(End::KeyRevocation) => {
            Err(dead_link("revoked", "the API key that created this link was revoked: request a new link"))
        }
        Err(End::Erasure) => Err(deleted()),
        Err(_) => Err(used()),
    }
}

fn used() -> Problem {
    dead_link("used", "the password has changed since this link was created: sign in, or request a new link")
}

fn dead_link(cause: &str, message: &str) -> Problem {
    Problem::of_field(Code::InvalidResetLink, "token", cause, message)
}

pub(super) fn read_address(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("email", "The email address of the account.");
    let email = fields.mailbox("email").map(|mailbox| mailbox.address);
    fields.require("email", email)
}

pub(super) fn read_token(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("token", "The part after `#` in a reset link, or the whole link.");
    let token = fields.text("token", 1..=4096).map(|text| auth::invitation_token(&text).to_owned());
    fields.require("token", token)
}

pub(super) fn read_reset(fields: &mut Fields<'_>) -> Option<(String, String)> {
    let (token, password) = (read_token(fields), new_password(fields, "new_password"));
    token.zip(password)
}
