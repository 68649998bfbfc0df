//! Ends sessions: at the request of the user, or of their identity provider.

use std::time::Duration;

use axum::http::request::Parts;
use plenary_directory::state::{Command, ProfileCommand};

use super::single_sign_on::{PROVIDER_COOKIE, RETURN_PAGE, WithCookies, set};
use super::single_use::{EndedSessions, use_once};
use super::token_hint;
use super::view::SignedOut;
use crate::app::App;
use crate::auth::{AccountToken, Logout, Provider, SignInError, User, VerifiedToken, parse_key};
use crate::client_address::ClientAddress;
use crate::http::body::JsonObject;
use crate::http::caller::{bearer_token, count_anonymous};
use crate::http::fields::Fields;
use crate::http::origin::{Site, USER_COOKIE, cookie_token};
use crate::http::problem::{Code, Problem};
use crate::http::provider_ids;
use crate::http::response::{ApiResponse, MessageResponse};

/// `POST /api/auth/logout`: ends the session, and deletes the cookies of the web client.
pub(super) async fn by_user(app: App, site: Site, client: ClientAddress, parts: Parts) -> WithCookies<SignedOut> {
    let mut token_stays_valid = false;
    for token in bearer_token(&parts).ok().flatten().into_iter().chain(cookie_token(&parts)) {
        token_stays_valid |= !revoke(&app, client, token).await;
    }
    let session = PROVIDER_COOKIE.value_in(&parts.headers).filter(|_| site.is_same_origin);
    let mut provider_url = None;
    if let Some((id, hint)) = session.and_then(|value| value.split_once('.'))
        && let Some(provider) = app.settings.providers.iter().find(|provider| provider.id == id)
    {
        let hint = token_hint::unpack(hint);
        provider_url = provider.sign_out_url(hint.as_deref(), &site.link(&app, RETURN_PAGE)).await.map(String::from);
    }
    let delete = |cookie| site.cookie(cookie, "", Duration::ZERO);
    let cookies = set([delete(USER_COOKIE), session.and_then(|_| delete(PROVIDER_COOKIE))]);
    (cookies, ApiResponse::without_revision(SignedOut { provider_url, token_stays_valid }).with_message("Signed out"))
}

/// Returns false if the token is still valid. That is no error, since the browser must lose its cookies in any case.
async fn revoke(app: &App, client: ClientAddress, token: &str) -> bool {
    let (tenant, user, session) = match app.tokens.verify(token) {
        Ok(
            VerifiedToken::Account(AccountToken { tenant, id, .. }, session)
            | VerifiedToken::Session(User { tenant, id, .. }, _, session),
        ) => (tenant, id, session.key),
        Ok(VerifiedToken::User(_) | VerifiedToken::Provider(..)) => return false,
        Err(_) => return parse_key(token).is_none(),
    };
    if !app.directory().read_local().signs_in_here(&tenant, &user) && count_anonymous(app, client).is_err() {
        return false;
    }
    if app.directory().read_local().has_session_ended(&tenant, &user, session) {
        return true;
    }
    // The id of an erased user must not get into the log again, but this node may not know a new user yet.
    let Ok(state) = app.directory().read_linearizable().await else { return false };
    if !state.signs_in_here(&tenant, &user) || state.has_session_ended(&tenant, &user, session) {
        return true;
    }
    app.directory().propose(None, Command::Profile(ProfileCommand::EndSession { tenant, user, session })).await.is_ok()
}

/// `POST /api/auth/sso/logout` (OpenID Connect Back-Channel Logout 1.0 §2.5).
pub(super) async fn by_provider(app: App, client: ClientAddress, body: JsonObject) -> Result<MessageResponse, Problem> {
    let token = body.read(read_logout)?;
    let Some(provider) = app.settings.providers.iter().find(|provider| provider.is_named_in(&token)) else {
        let message = "the token must be an unencrypted JWT whose `iss` and `aud` are the `issuer` and `client_id` of \
            an entry in `auth.issuers`";
        return Err(invalid("unknown_provider", message));
    };
    // Each attempt costs a request to the provider. Only failures count, since one address sends all sign-outs.
    let (failures, who) = (&app.quotas.failed_sign_ins, client.to_string());
    failures.peek(app.services.clock.now(), &who).transpose().map_err(Problem::rate_limited)?;
    let revision = end_sessions(&app, provider, &token).await.inspect_err(|problem| {
        failures.take(app.services.clock.now(), &who);
        let error = problem.message.as_str();
        tracing::warn!(issuer = provider.issuer(), error, "a back-channel logout failed");
    })?;
    tracing::info!(issuer = provider.issuer(), "an identity provider signed a user out");
    Ok(MessageResponse::new(revision, "Signed out"))
}

async fn end_sessions(app: &App, provider: &Provider, token: &str) -> Result<u64, Problem> {
    let Logout { request, session, tenant, user } =
        provider.verify_logout(token).await.map_err(|error| refusal(&error))?;
    let user = tenant.clone().zip(user).and_then(|(tenant, id)| {
        let named = User::new(id, tenant);
        Some(provider_ids::escaped(app, &app.directory().read_local(), provider.issuer(), named)?.id)
    });
    let hash = |label: &String| app.pseudonyms.of_session_label(&provider.id, label);
    let (request, labels) = (hash(&request), session.ended_labels().iter().map(hash).collect());
    let replayed = || invalid("replayed", "this token was already used: each sign-out needs a new `jti`");
    use_once(app, request, EndedSessions { labels, tenant, user }).await?.ok_or_else(replayed)
}

fn refusal(error: &SignInError) -> Problem {
    if let SignInError::Unreachable(_) = error {
        return Problem::new(Code::IssuerUnavailable, error.to_string());
    }
    invalid("invalid", error.detail())
}

/// §2.8 asks for the status 400.
fn invalid(cause: &str, message: impl Into<String>) -> Problem {
    Problem::of_field(Code::ValidationFailed, "logout_token", cause, message)
}

pub(super) fn read_logout(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("logout_token", "The provider's logout token.");
    let token = fields.text("logout_token", 1..=16_000);
    fields.require("logout_token", token)
}
