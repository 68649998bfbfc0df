//! Signing in through an identity provider.
//!
//! The provider redirects to the page `/login`, which passes the response on to [`finish`]. All requests therefore come
//! from this origin, and all cookies can be `SameSite=Strict`. A SAML response gets to that page through [`super::saml`].

use std::time::Duration;

use axum::http::header::SET_COOKIE;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::response::AppendHeaders;
use plenary_directory::model::Profile;
use plenary_directory::state::{AccountRejection, Command, ProfileCommand, SIGN_OUT_LIFETIME};

use super::provider_users::{Admitted, store_new_role};
use super::redirect_provider::{ProviderResponse, RedirectProvider, read_response};
use super::single_use::{EndedSessions, use_once};
use super::token_hint;
use super::view::{FinishedSignIn, SignInMethods, SignInProvider, StartedSignIn};
use crate::app::App;
use crate::auth::{Report, SessionToken, SignInError, SignInFlow, SignedIn, User};
use crate::client_address::ClientAddress;
use crate::features::accounts::people;
use crate::http::body::JsonObject;
use crate::http::caller::count_anonymous;
use crate::http::fields::Fields;
use crate::http::origin::{Cookie, Site, USER_COOKIE};
use crate::http::problem::{Code, Problem};
use crate::http::provider_ids;
use crate::http::response::ApiResponse;

/// The page to which providers send the browser after signing in and after signing out.
pub(super) const RETURN_PAGE: &str = "/login";

/// Begins the `state` of a test. The provider redirects to the sign-in page, which must pass the response on.
pub(super) const TEST_PREFIX: &str = "test-";

/// A session lasts for a working day. A role or an account that the provider withdraws takes effect within this time.
pub(super) const SESSION_LIFETIME: Duration = Duration::from_hours(12);

const _: () = assert!(SESSION_LIFETIME.as_secs() < SIGN_OUT_LIFETIME.as_secs(), "an ended session stays ended");
const _: () = assert!(SignInFlow::LIFETIME.as_secs() < SIGN_OUT_LIFETIME.as_secs(), "a replay finds the first use");

/// Holds the [`SignInFlow`].
const FLOW_COOKIE: Cookie = Cookie { name: "plenary_sign_in", path: "/api/auth/sso" };

/// Holds the provider's id, a dot, and the packed ID token, with which the provider signs the user out without asking.
pub(super) const PROVIDER_COOKIE: Cookie = Cookie { name: "plenary_provider", path: "/api/auth/logout" };

/// The limits, in bytes, for the session's token together with the ID token, and for the page to return to. By default,
/// nginx refuses responses with more than 4 KiB of headers.
const TOKENS_MAX: usize = 3_000;
const NEXT_MAX: usize = 1_500;

pub(super) type WithCookies<T> = (AppendHeaders<Vec<(HeaderName, HeaderValue)>>, ApiResponse<T>);

/// `GET /api/auth/methods`.
pub(super) async fn methods(app: App) -> ApiResponse<SignInMethods> {
    let providers = RedirectProvider::all(&app)
        .map(|one| SignInProvider { id: one.id().to_owned(), label: one.label().to_owned() });
    let ldap = app.settings.ldap.as_ref().map(|ldap| ldap.label().to_owned());
    let methods = SignInMethods { providers: providers.collect(), password_reset: app.settings.sends_mails, ldap };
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
    let (started, flow) = begin(&app, &site, RedirectProvider::find(&app, &id)?, "", next).await?;
    Ok((set([site.cookie(FLOW_COOKIE, &flow, SignInFlow::LIFETIME)]), ApiResponse::without_revision(started)))
}

/// Returns where the browser must go, and the token of the [`SignInFlow`].
pub(super) async fn begin(
    app: &App,
    site: &Site,
    provider: RedirectProvider<'_>,
    state_prefix: &str,
    next: String,
) -> Result<(StartedSignIn, String), Problem> {
    // Without `http.url`, this URL comes from the `Host` header. The provider accepts only registered URLs.
    let redirect_uri = site.link(app, RETURN_PAGE);
    let started = provider.start(app, redirect_uri.parse().map_err(|_| Problem::internal())?, state_prefix).await;
    let (url, challenge) = started.map_err(|error| failure(provider, &error))?;
    let flow = SignInFlow { provider: provider.id().to_owned(), next, challenge };
    let flow = app.tokens.issue_sign_in_flow(flow, app.services.clock.now()).map_err(|_| Problem::internal())?;
    Ok((StartedSignIn { url: url.into(), redirect_uri }, flow))
}

/// `POST /api/auth/sso/finish`.
pub(super) async fn finish(
    app: App,
    client: ClientAddress,
    site: Site,
    headers: HeaderMap,
    body: JsonObject,
) -> Result<WithCookies<FinishedSignIn>, Problem> {
    let response = body.read(|fields| Some(read_response(fields)))?;
    // A SAML response may have to wait, and must not take its memory twice.
    drop(body);
    check_origin(&site)?;
    // Each attempt costs a request to the provider or a signature check. Only failures count, since a whole school may
    // share an address.
    let (failures, who) = (&app.quotas.failed_sign_ins, client.to_string());
    let SignInFlow { provider, next, challenge } = flow_of(&app, &headers, &response).map_err(|error| {
        // This is what a stolen SAML response looks like. Anyone can send one, so the log has a limit.
        if response.is_saml() && count_anonymous(&app, client).is_ok() {
            tracing::warn!(cause = error.cause(), %error, "a single sign-on failed");
        }
        problem(&error)
    })?;
    let provider = RedirectProvider::find(&app, &provider)?;
    let proof = provider.proof_in(&response).map_err(|error| problem(&error))?;
    failures.peek(app.services.clock.now(), &who).transpose().map_err(Problem::rate_limited)?;
    let mut report = Report::default();
    let finished = provider.finish(&app, &challenge, proof, client, response.iss.as_deref(), &mut report).await;
    let signed_in = finished.map_err(|error| {
        failures.take(app.services.clock.now(), &who);
        provider.log_warnings(&app, &report);
        failure(provider, &error)
    })?;
    let state = app.directory().read_linearizable().await?;
    let admitted = provider.admit(&app, &state, signed_in.user.clone(), &mut report);
    if let Err(SignInError::Held(user)) = &admitted
        && state.cluster_version() >= Profile::CONFIRMATIONS_SINCE_VERSION
    {
        let User { tenant, id, name, .. } = User::clone(user);
        let is_new = state.profile(&tenant, &id).is_none_or(|profile| profile.unconfirmed_name != name);
        let hold = ProfileCommand::HoldSignIn { tenant, user: id, name: name.unwrap_or_default() };
        if is_new {
            app.directory().propose(None, Command::Profile(hold)).await?;
        }
    }
    let Admitted { user, unconfirmed_emails } = admitted.map_err(|error| failure(provider, &error))?;
    if let Some(label) = provider.single_use_label(&app, &challenge)
        && use_once(&app, label, EndedSessions::default()).await?.is_none()
    {
        failures.take(app.services.clock.now(), &who);
        return Err(failure(provider, &SignInError::Replayed));
    }
    // An older session would otherwise store the old role again.
    if state.cluster_version() >= 4 {
        store_new_role(&app, &state, &user).await?;
    }
    let is_persistent =
        challenge.needs_persistent_id && state.cluster_version() >= Profile::PERSISTENT_IDS_SINCE_VERSION;
    let was_unconfirmed = state.profile(&user.tenant, &user.id).is_some_and(|one| !one.unconfirmed_emails.is_empty());
    let drops_address = was_unconfirmed || !unconfirmed_emails.is_empty();
    let revision =
        provider_ids::record(&app, provider.issuer(), &user, client, is_persistent, unconfirmed_emails).await?;
    // The next SAML sign-in is compared with the directory, so a guest needs an entry too.
    if drops_address || matches!(provider, RedirectProvider::Saml(_)) && user.is_guest() {
        people::store(&app, &user).await;
    } else {
        people::remember(&app, &user).await;
    }
    let [session, at_provider] = session_of(&app, provider, &user, &signed_in, revision, &mut report)?;
    provider.log_warnings(&app, &report);
    let cookies = set([
        site.cookie(USER_COOKIE, &session, SESSION_LIFETIME),
        site.cookie(PROVIDER_COOKIE, &at_provider, SESSION_LIFETIME),
        site.cookie(FLOW_COOKIE, "", Duration::ZERO),
    ]);
    let data = FinishedSignIn { next, name: user.name, expires_in: SESSION_LIFETIME.as_secs() };
    Ok((cookies, ApiResponse::new(revision, data).with_message("Signed in")))
}

/// The sign-in that this browser has begun, if the response belongs to it.
fn flow_of(app: &App, headers: &HeaderMap, response: &ProviderResponse) -> Result<SignInFlow, SignInError> {
    let flow = FLOW_COOKIE.value_in(headers).and_then(|token| app.tokens.verify_sign_in_flow(token).ok());
    // Someone who helps with a test hands its code to an administrator, who must not get their session with it.
    let flow = flow.filter(|flow| !flow.challenge.state.starts_with(TEST_PREFIX)).ok_or(SignInError::NotStarted)?;
    // The state is checked first, so that a link from somebody else can't put its own error text on the page.
    if response.state.as_ref() == Some(&flow.challenge.state) { Ok(flow) } else { Err(SignInError::State) }
}

/// The values of [`USER_COOKIE`] and [`PROVIDER_COOKIE`] for a sign-in that was recorded at the log index `revision`.
pub(super) fn session_of(
    app: &App,
    provider: RedirectProvider<'_>,
    user: &User,
    SignedIn { session, sign_out_hint, .. }: &SignedIn,
    revision: u64,
    report: &mut Report,
) -> Result<[String; 2], Problem> {
    let labels = session.labels().iter().map(|label| app.pseudonyms.of_session_label(provider.id(), label)).collect();
    let content = SessionToken { revision, provider: Some(provider.issuer().to_owned()), labels };
    let token = app.tokens.issue_session(user, content, app.services.clock.now(), SESSION_LIFETIME);
    let token = token.map_err(|_| Problem::internal())?;
    let hint = sign_out_hint.as_ref().and_then(|hint| token_hint::pack(hint, TOKENS_MAX.saturating_sub(token.len())));
    if sign_out_hint.is_some() && hint.is_none() {
        let message = "the ID token is too large to keep, so the provider may refuse to sign the user out: let it send \
            fewer groups, or send them only through its userinfo endpoint";
        report.warn("token_too_large", message);
    }
    Ok([token, format!("{}.{}", provider.id(), hint.unwrap_or_default())])
}

fn check_origin(site: &Site) -> Result<(), Problem> {
    let message = "single sign-on needs a cookie, so it works only from this server's own pages: open /login. Behind a \
        proxy, check that it passes on the `Host` header";
    if site.is_same_origin { Ok(()) } else { Err(Problem::new(Code::AccessDenied, message)) }
}

pub(super) fn set<const N: usize>(cookies: [Option<HeaderValue>; N]) -> AppendHeaders<Vec<(HeaderName, HeaderValue)>> {
    AppendHeaders(cookies.into_iter().flatten().map(|cookie| (SET_COOKIE, cookie)).collect())
}

/// Logs a failure that the operator may have to fix, and returns its response.
fn failure(provider: RedirectProvider<'_>, error: &SignInError) -> Problem {
    tracing::warn!(issuer = provider.issuer(), cause = error.cause(), %error, "a single sign-on failed");
    problem(error)
}

pub(super) fn problem(error: &SignInError) -> Problem {
    if *error == SignInError::Disabled {
        return AccountRejection::Disabled.into();
    }
    let code = if error.is_unreachable() { Code::IssuerUnavailable } else { Code::SignInFailed };
    Problem::of_field(code, "provider", error.cause(), error.to_string())
}

pub(super) fn read_provider(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("provider", "The `id` of a provider in `GET /api/auth/methods`.");
    let provider = fields.text("provider", 1..=100);
    fields.require("provider", provider)
}

/// Reads the provider's id and the path to return to.
pub(super) fn read_start(fields: &mut Fields<'_>) -> Option<(String, String)> {
    let provider = read_provider(fields);
    fields.about("next", "The path of the page to open afterwards, without the path of `http.url`. Default: `/`.");
    let next = fields.text("next", 1..=NEXT_MAX).unwrap_or_else(|| "/".to_owned());
    // Browsers read `//host` and `/\host` as other sites, and ignore tabs and line breaks in URLs.
    let is_plain = next.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    if !is_plain || !next.starts_with('/') || next.starts_with("//") {
        let message = "the page to return to is not on this site: `next` must be a URL-encoded path, such as /schedule";
        fields.add_error("next", "other_site", message);
    }
    Some((provider?, next))
}
