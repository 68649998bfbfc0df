//! Signing in and out through an identity provider.
//!
//! The provider redirects to the page `/login`, which passes the response on to [`finish`]. All requests therefore come
//! from this origin, and all cookies can be `SameSite=Strict`.

use std::time::Duration;

use axum::http::header::SET_COOKIE;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::response::AppendHeaders;

use super::view::{FinishedSignIn, SignInMethods, SignInProvider, SignedOut, StartedSignIn};
use crate::app::App;
use crate::auth::{Provider, SignInError, SignInFlow, SignedIn, User};
use crate::client_address::ClientAddress;
use crate::features::accounts::people;
use crate::http::body::JsonObject;
use crate::http::caller::{count_anonymous, normalised};
use crate::http::fields::Fields;
use crate::http::origin::{Cookie, Site, USER_COOKIE};
use crate::http::problem::{Code, Problem};
use crate::http::provider_ids;
use crate::http::response::ApiResponse;

/// The page to which providers send the browser after signing in and after signing out.
const RETURN_PAGE: &str = "/login";

/// A session lasts for a working day. A role or an account that the provider withdraws takes effect within this time.
const SESSION_LIFETIME: Duration = Duration::from_hours(12);

/// Holds the [`SignInFlow`].
const FLOW_COOKIE: Cookie = Cookie { name: "plenary_sign_in", path: "/api/auth/sso" };

/// Holds the provider's id, a dot, and the ID token, with which the provider signs the user out without asking.
const PROVIDER_COOKIE: Cookie = Cookie { name: "plenary_provider", path: "/api/auth/logout" };

/// The limits, in bytes, for the optional content of cookies. By default, nginx refuses responses with more than 4 KiB of
/// headers.
const ID_TOKEN_MAX: usize = 1_800;
const PICTURE_MAX: usize = 300;
const NEXT_MAX: usize = 1_500;

/// The maximum length of a name in characters, as for accounts.
const NAME_MAX: usize = 100;

type WithCookies<T> = (AppendHeaders<Vec<(HeaderName, HeaderValue)>>, ApiResponse<T>);

/// `GET /api/auth/methods`.
pub(super) async fn methods(app: App) -> ApiResponse<SignInMethods> {
    let providers = providers(&app).map(|one| SignInProvider { id: one.id.clone(), label: one.label.clone() });
    let methods = SignInMethods { providers: providers.collect(), password_reset: app.settings.sends_mails };
    ApiResponse::without_revision(methods)
}

/// `POST /api/auth/sso/start`.
pub(super) async fn start(
    app: App,
    client: ClientAddress,
    site: Site,
    body: JsonObject,
) -> Result<WithCookies<StartedSignIn>, Problem> {
    let (id, next) = body.read(read_start)?;
    check_origin(&site)?;
    count_anonymous(&app, client)?;
    let provider = find(&app, &id)?;
    // Without `http.url`, this URL comes from the `Host` header. The provider accepts only registered URLs.
    let redirect_uri = site.link(&app, RETURN_PAGE);
    let started = provider.start(redirect_uri.parse().map_err(|_| Problem::internal())?).await;
    let (url, challenge) = started.map_err(|error| failure(provider, &error))?;
    let flow = app.tokens.issue_sign_in_flow(SignInFlow { provider: id, next, challenge }, app.services.clock.now());
    let cookie = site.cookie(FLOW_COOKIE, &flow.map_err(|_| Problem::internal())?, SignInFlow::LIFETIME);
    Ok((set([cookie]), ApiResponse::without_revision(StartedSignIn { url: url.into(), redirect_uri })))
}

/// `POST /api/auth/sso/finish`.
pub(super) async fn finish(
    app: App,
    client: ClientAddress,
    site: Site,
    headers: HeaderMap,
    body: JsonObject,
) -> Result<WithCookies<FinishedSignIn>, Problem> {
    let AuthorizationResponse { state, iss, code } = body.read(|fields| Some(read_response(fields)))?;
    check_origin(&site)?;
    let flow = FLOW_COOKIE.value_in(&headers).and_then(|token| app.tokens.verify_sign_in_flow(token).ok());
    let SignInFlow { provider, next, challenge } = flow.ok_or_else(|| problem(&SignInError::NotStarted))?;
    // The state is checked first, so that a link from somebody else can't put its own error text on the page.
    if state.as_ref() != Some(&challenge.state) {
        return Err(problem(&SignInError::State));
    }
    let provider = find(&app, &provider)?;
    let code = code.map_err(|error| problem(&error))?;
    // Each attempt costs a request to the provider. Only failures count, since a whole school may share an address.
    let (failures, who) = (&app.quotas.failed_sign_ins, client.to_string());
    failures.peek(app.services.clock.now(), &who).transpose().map_err(Problem::rate_limited)?;
    let SignedIn { user, id_token } = provider.finish(&challenge, code, iss.as_deref()).await.map_err(|error| {
        failures.take(app.services.clock.now(), &who);
        failure(provider, &error)
    })?;
    let (user, revision) = record(&app, provider, user, client).await?;
    let session =
        app.tokens.issue_session(&user, provider.issuer(), revision, app.services.clock.now(), SESSION_LIFETIME);
    let hint = if id_token.len() <= ID_TOKEN_MAX { id_token.as_str() } else { "" };
    let cookies = set([
        site.cookie(USER_COOKIE, &session.map_err(|_| Problem::internal())?, SESSION_LIFETIME),
        site.cookie(PROVIDER_COOKIE, &format!("{}.{hint}", provider.id), SESSION_LIFETIME),
        site.cookie(FLOW_COOKIE, "", Duration::ZERO),
    ]);
    let data = FinishedSignIn { next, name: user.name, expires_in: SESSION_LIFETIME.as_secs() };
    Ok((cookies, ApiResponse::new(revision, data).with_message("Signed in")))
}

/// `POST /api/auth/logout`: deletes the cookies of the web client.
pub(super) async fn sign_out(app: App, site: Site, headers: HeaderMap) -> WithCookies<SignedOut> {
    let session = PROVIDER_COOKIE.value_in(&headers).filter(|_| site.is_same_origin);
    let mut provider_url = None;
    if let Some((id, id_token)) = session.and_then(|value| value.split_once('.'))
        && let Ok(provider) = find(&app, id)
    {
        let hint = Some(id_token).filter(|token| !token.is_empty());
        provider_url = provider.sign_out_url(hint, &site.link(&app, RETURN_PAGE)).await.map(String::from);
    }
    let delete = |cookie| site.cookie(cookie, "", Duration::ZERO);
    let cookies = set([delete(USER_COOKIE), session.and_then(|_| delete(PROVIDER_COOKIE))]);
    (cookies, ApiResponse::without_revision(SignedOut { provider_url }).with_message("Signed out"))
}

/// Records a sign-in. Returns the user as the session describes them, and the revision of the record.
async fn record(app: &App, provider: &Provider, user: User, client: ClientAddress) -> Result<(User, u64), Problem> {
    let state = app.directory().read_linearizable().await?;
    let name = user.name.as_ref().map(|name| name.chars().take(NAME_MAX).collect());
    let picture = user.picture.clone().filter(|url| url.len() <= PICTURE_MAX);
    let user = normalised(&state, User { name, picture, ..user });
    if provider_ids::is_taken(app, &state, provider.issuer(), &user) {
        return Err(failure(provider, &SignInError::ReservedId));
    }
    let revision = provider_ids::record(app, provider.issuer(), &user, client).await?;
    people::remember(app, &user).await;
    Ok((user, revision))
}

fn providers(app: &App) -> impl Iterator<Item = &Provider> {
    app.settings.providers.iter().map(|provider| &**provider)
}

fn find<'a>(app: &'a App, id: &str) -> Result<&'a Provider, Problem> {
    let message = "there is no such identity provider: reload the sign-in page, or check GET /api/auth/methods";
    let unknown = || Problem::of_field(Code::NotFound, "provider", "not_found", message);
    providers(app).find(|provider| provider.id == id).ok_or_else(unknown)
}

fn check_origin(site: &Site) -> Result<(), Problem> {
    let message = "single sign-on needs a cookie, so it works only from this server's own pages: open /login. Behind a \
        proxy, check that it passes on the `Host` header";
    if site.is_same_origin { Ok(()) } else { Err(Problem::new(Code::AccessDenied, message)) }
}

fn set<const N: usize>(cookies: [Option<HeaderValue>; N]) -> AppendHeaders<Vec<(HeaderName, HeaderValue)>> {
    AppendHeaders(cookies.into_iter().flatten().map(|cookie| (SET_COOKIE, cookie)).collect())
}

/// Logs a failure that the operator may have to fix, and returns its response.
fn failure(provider: &Provider, error: &SignInError) -> Problem {
    tracing::warn!(issuer = provider.issuer(), cause = error.cause(), %error, "a single sign-on failed");
    problem(error)
}

fn problem(error: &SignInError) -> Problem {
    let code = if matches!(error, SignInError::Unreachable(_)) { Code::IssuerUnavailable } else { Code::SignInFailed };
    Problem::of_field(code, "provider", error.cause(), error.to_string())
}

/// Reads the provider's id and the path to return to.
pub(super) fn read_start(fields: &mut Fields<'_>) -> Option<(String, String)> {
    fields.about("provider", "The `id` of a provider in `GET /api/auth/methods`.");
    fields.about("next", "The path of the page to open afterwards, without the path of `http.url`. Default: `/`.");
    let provider = fields.text("provider", 1..=100);
    let next = fields.text("next", 1..=NEXT_MAX).unwrap_or_else(|| "/".to_owned());
    // Browsers read `//host` and `/\host` as other sites, and ignore tabs and line breaks in URLs.
    let is_plain = next.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    if !is_plain || !next.starts_with('/') || next.starts_with("//") {
        let message = "the page to return to is not on this site: `next` must be a URL-encoded path, such as /schedule";
        fields.add_error("next", "other_site", message);
    }
    Some((fields.require("provider", provider)?, next))
}

/// The parameters of the provider's redirect (RFC 6749 §4.1.2, RFC 9207).
pub(super) struct AuthorizationResponse {
    state: Option<String>,
    iss: Option<String>,
    code: Result<String, SignInError>,
}

pub(super) fn read_response(fields: &mut Fields<'_>) -> AuthorizationResponse {
    fields.about("code", "The authorization code. Required unless there is an `error`.");
    fields.about("state", "The `state` of the provider's response.");
    fields.about("iss", "The issuer, if the response names it.");
    fields.about("error", "The provider's error code.");
    fields.about("error_description", "The provider's error message.");
    let [code, state, iss, error, description] =
        ["code", "state", "iss", "error", "error_description"].map(|name| fields.text(name, 0..=8_000));
    let code = match error {
        Some(error) => Err(SignInError::refused(&error, description.as_deref())),
        None => code.ok_or_else(|| SignInError::Unusable("it has no code".to_owned())),
    };
    AuthorizationResponse { state, iss, code }
}
