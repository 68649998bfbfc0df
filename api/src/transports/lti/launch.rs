//! The two halves of a launch (1EdTech Security Framework 1.0 §5.1.1). Any node can serve either.

use axum::Extension;
use axum::http::request::Parts;
use oauth2::CsrfToken;
use serde::Serialize;
use serde_json::Value;
use url::Url;

use super::{LAUNCH_PATH, LOGIN_PATH, registration, room};
use crate::app::App;
use crate::auth::lti::{LaunchError, Login, LtiToken, PlatformKeys};
use crate::client_address::ClientAddress;
use crate::features::integrations::Integration;
use crate::features::profiles::single_use::{EndedSessions, use_once};
use crate::http::body::JsonObject;
use crate::http::caller::{bearer_token, count_anonymous};
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;

#[derive(Serialize)]
pub(super) struct Started {
    /// The platform's page to which the browser must go.
    url: String,
    /// The bearer token for [`finish`].
    token: String,
}

#[derive(Serialize)]
pub(super) struct Finished {
    /// The bearer token for the room or the selection.
    token: String,
    /// Present if the user is to choose what a new link leads to.
    #[serde(skip_serializing_if = "Option::is_none")]
    selection: Option<Proposal>,
}

#[derive(Serialize)]
struct Proposal {
    title: Option<String>,
}

/// `POST /lti/start`, with the fields of the platform's login request.
pub(super) async fn start(
    app: App,
    client: ClientAddress,
    site: Site,
    body: JsonObject,
) -> Result<ApiResponse<Started>, Problem> {
    count_anonymous(&app, client)?;
    let redirect_uri = site.link(&app, LAUNCH_PATH);
    if field(&body, "openid_configuration").is_some() {
        let message = "this URL does not register a platform: create a registration link in Admin › Integrations";
        return Err(Problem::new(Code::SignInFailed, message));
    }
    let (Some(issuer), Some(login_hint)) = (field(&body, "iss"), field(&body, "login_hint")) else {
        let message = format!(
            "this is not an LTI 1.3 login, which has `iss` and `login_hint`: ask your administrator to choose LTI 1.3 \
             in the platform, with the login URL {} and the redirect URL {redirect_uri}",
            site.link(&app, LOGIN_PATH)
        );
        return Err(Problem::new(Code::SignInFailed, message));
    };
    let state = app.directory().read_linearizable().await?;
    let (key, platform) =
        registration::find(&state, issuer, field(&body, "client_id"), field(&body, "lti_deployment_id"))?;
    Integration::new(&app, key, client)?;
    let random = || CsrfToken::new_random().into_secret();
    let login = Login { key: key.id, state: random(), nonce: random() };
    let request = [
        ("scope", "openid"),
        ("response_type", "id_token"),
        ("response_mode", "form_post"),
        ("prompt", "none"),
        ("client_id", &platform.client_id),
        ("redirect_uri", &redirect_uri),
        ("login_hint", login_hint),
        ("state", &login.state),
        ("nonce", &login.nonce),
    ];
    let request = request.into_iter().chain(field(&body, "lti_message_hint").map(|hint| ("lti_message_hint", hint)));
    let url = Url::parse_with_params(&platform.authorization_url, request).map_err(|_| Problem::internal())?;
    let token = app.tokens.issue_lti(LtiToken::Login(login), app.services.clock.now())?;
    Ok(ApiResponse::new(state.revision(), Started { url: url.into(), token }))
}

/// `POST /lti/finish`, with the fields of the platform's response.
pub(super) async fn finish(
    app: App,
    client: ClientAddress,
    Extension(keys): Extension<PlatformKeys>,
    parts: Parts,
    body: JsonObject,
) -> Result<ApiResponse<Finished>, Problem> {
    count_anonymous(&app, client)?;
    // The state is checked first, so that a form from somebody else can't put its own error text on the page.
    let login = match bearer_token(&parts)?.and_then(|token| app.tokens.verify_lti(token)) {
        Some(LtiToken::Login(login)) if field(&body, "state") == Some(&login.state) => login,
        Some(_) | None => return Err(LaunchError::OtherBrowser.into()),
    };
    let id_token = field(&body, "id_token").ok_or_else(|| refused_by_platform(&body))?;
    let (state, now) = (app.directory().read_linearizable().await?, app.services.clock.now());
    let (key, platform) = registration::by_key(&state, login.key)?;
    Integration::new(&app, key, client)?;
    let web = app.settings.platform_client.as_deref().ok_or_else(Problem::internal)?;
    let claims = keys.signed_claims(web, platform, id_token, now).await?;
    let mut token = LtiToken::read(&claims, &login, platform, now)?;
    if let LtiToken::Launch(launch) = &token {
        // Each launch takes a row in the directory for some hours.
        room::count(&app, launch, &parts)?;
    }
    let nonce = app.pseudonyms.of_session_label("lti", &login.nonce);
    let revision = use_once(&app, nonce, EndedSessions::default()).await?.ok_or(LaunchError::Replayed)?;
    let mut selection = None;
    match &mut token {
        LtiToken::Launch(launch) => launch.revision = Some(revision),
        LtiToken::Selection(asked) => selection = Some(Proposal { title: asked.title.take() }),
        LtiToken::Login(_) => {}
    }
    Ok(ApiResponse::new(revision, Finished { token: app.tokens.issue_lti(token, now)?, selection }))
}

/// A field exactly as it was sent, since the platform expects its hints back unchanged.
fn field<'b>(body: &'b JsonObject, name: &str) -> Option<&'b str> {
    body.as_sent()?.get(name).and_then(Value::as_str).filter(|value| !value.is_empty())
}

fn refused_by_platform(body: &JsonObject) -> Problem {
    let reason = field(body, "error_description").or_else(|| field(body, "error")).unwrap_or("it sent no `id_token`");
    let message = format!("the platform refused the launch ({reason}): sign in there, and open the activity again");
    Problem::new(Code::SignInFailed, message)
}

impl From<LaunchError> for Problem {
    fn from(error: LaunchError) -> Self {
        let code = if matches!(error, LaunchError::Keys(_)) { Code::IssuerUnavailable } else { Code::SignInFailed };
        Self::new(code, error.to_string())
    }
}
