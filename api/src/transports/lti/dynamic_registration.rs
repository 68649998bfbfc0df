//! Lets a platform register itself with an administrator's link (LTI Dynamic Registration 1.0).

use std::time::Duration;

use axum::http::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE};
use axum::http::{Request, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use plenary_directory::model::LtiRegistration;
use plenary_directory::state::{Command, IntegrationCommand, Rejection};
use plenary_input::text::shortened;
use quick_xml::escape::escape;
use serde_json::{Value, json};
use url::{Position, Url, form_urlencoded};

use super::{KEYS_PATH, LAUNCH_PATH, LOGIN_PATH};
use crate::app::App;
use crate::auth::{has_key_secret, parse_key};
use crate::client_address::ClientAddress;
use crate::features::integrations::{Integration, return_url};
use crate::features::profiles::saml::script_page;
use crate::http::caller::count_anonymous;
use crate::http::framing;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};

const LINK_LIFETIME: Duration = Duration::from_hours(24);

const TOOL: &str = "https://purl.imsglobal.org/spec/lti-tool-configuration";

/// The maximum size of an id from the platform, in bytes.
const ID_MAX: usize = 255;

/// Asks the platform to close the page. The message has no secret, and the platform's origin need not be its issuer.
const CLOSE_SCRIPT: &str = "(opener ?? parent).postMessage({ subject: 'org.imsglobal.lti.close' }, '*')";

/// `GET /lti/register`. The platform opens it, usually in a frame.
pub(super) async fn register(app: App, client: ClientAddress, site: Site, uri: Uri) -> Result<Response, Problem> {
    let (status, text, script) = match carry_out(&app, client, &site, uri.query().unwrap_or_default()).await {
        Ok(()) => (StatusCode::OK, "The platform is registered. Activate the tool there.".to_owned(), CLOSE_SCRIPT),
        Err(Problem { code, message, .. }) => {
            (code.status(), format!("The platform is not registered: {message}."), "")
        }
    };
    let page = script_page("Registration", &format!("<body><p>{}</p>", escape(text)), script, "form-action 'none'; ");
    Ok((status, framing::allow(page, "*")?).into_response())
}

async fn carry_out(app: &App, client: ClientAddress, site: &Site, query: &str) -> Result<(), Problem> {
    count_anonymous(app, client)?;
    let field = |name| form_urlencoded::parse(query.as_bytes()).find(|one| one.0 == name).map(|one| one.1.into_owned());
    let (state, now, link) = (app.directory().read_linearizable().await?, app.services.clock.now(), field("link"));
    let key = link.as_deref().and_then(parse_key).and_then(|(id, secret)| {
        let key =
            state.key(id).filter(|key| has_key_secret(key, secret) && now < key.created_at.after(LINK_LIFETIME))?;
        Some((key, key.lti().filter(|one| one.is_pending())?))
    });
    let used = "this link was used, is older than a day, or is incomplete: create another in Admin › Integrations";
    let (key, pending) = key.ok_or_else(|| Problem::new(Code::AccessDenied, used))?;
    let integration = Integration::new(app, key, client)?;
    let url = field("openid_configuration").ok_or_else(|| {
        refusal("this link is for the platform: enter it where that registers an LTI Advantage tool by its URL")
    })?;
    let token = field("registration_token");
    let platform = ask(app, &url, token.as_deref(), None).await?;
    let url = |name| {
        let url = platform[name].as_str().and_then(return_url);
        url.ok_or_else(|| refusal(format!("its configuration has no URL in `{name}`: register it by hand")))
    };
    let id = |value: &Value| value.as_str().filter(|id| (1..=ID_MAX).contains(&id.len())).map(str::to_owned);
    let lacks = |name| refusal(format!("it has sent no `{name}`: register it by hand"));
    let (issuer, authorization_url) =
        (id(&platform["issuer"]).ok_or_else(|| lacks("issuer"))?, url("authorization_endpoint")?);
    let jwks_url = url("jwks_uri")?;
    let tool = ask(app, &url("registration_endpoint")?, token.as_deref(), Some(description(app, site)?)).await?;
    let registration = LtiRegistration {
        issuer,
        client_id: id(&tool["client_id"]).ok_or_else(|| lacks("client_id"))?,
        // The client id is this registration's own, and Canvas makes its deployments later.
        deployment_ids: vec![LtiRegistration::ANY_DEPLOYMENT.to_owned()],
        authorization_url,
        jwks_url,
        ..pending.clone()
    };
    let command = Command::Integration(IntegrationCommand::Register { key: key.id, registration });
    let written = app.propose(integration.audit_context(), None, command).await.map_err(Problem::from);
    let taken = || Some("another application has its issuer and client id: revoke that registration first".to_owned());
    written.map(drop).map_err(|problem| problem.with_cause(Rejection::AlreadyExists, taken))
}

/// What the platform needs to know of this site. It asks for names, but for no addresses and no services.
fn description(app: &App, site: &Site) -> Result<Value, Problem> {
    let launch = Url::parse(&site.link(app, LAUNCH_PATH)).map_err(|_| Problem::internal())?;
    Ok(json!({
        "application_type": "web",
        "response_types": ["id_token"],
        "grant_types": ["implicit", "client_credentials"],
        "token_endpoint_auth_method": "private_key_jwt",
        "scope": "",
        "client_name": "Plenary",
        "initiate_login_uri": site.link(app, LOGIN_PATH),
        "redirect_uris": [launch.as_str()],
        "jwks_uri": site.link(app, KEYS_PATH),
        TOOL: {
            "domain": launch[Position::BeforeHost..Position::AfterPort],
            "target_link_uri": launch.as_str(),
            "claims": ["iss", "sub", "name", "given_name", "family_name"],
            "messages": [
                {"type": "LtiResourceLinkRequest"},
                {"type": "LtiDeepLinkingRequest", "target_link_uri": launch.as_str(), "placements": ["ContentArea"]},
            ],
            "https://canvas.instructure.com/lti/privacy_level": "name_only",
        },
    }))
}

/// Reads JSON from the platform, or posts `body` to it.
async fn ask(app: &App, url: &str, token: Option<&str>, body: Option<Value>) -> Result<Value, Problem> {
    let url = Url::parse(url).map_err(|_| refusal("`openid_configuration` is not a URL"))?;
    let host = url.host_str().unwrap_or_default();
    app.settings.receivers.check(&url).map_err(|problem| refusal(format!("its URL {problem}")))?;
    let mut request = if body.is_some() { Request::post(url.as_str()) } else { Request::get(url.as_str()) };
    request = request.header(ACCEPT, "application/json").header(CONTENT_TYPE, "application/json");
    if let Some(token) = token {
        request = request.header(AUTHORIZATION, format!("Bearer {token}"));
    }
    let request = request.body(body.map(|body| body.to_string().into_bytes()).unwrap_or_default());
    let web = app.settings.platform_client.as_ref().ok_or_else(Problem::internal)?;
    let response = web.send(request.map_err(|_| refusal("its `registration_token` is not valid"))?).await;
    let response = response.map_err(|error| refusal(format!("{host} can't be reached ({error})")))?;
    let json = serde_json::from_slice(response.body()).ok().filter(|_| response.status().is_success());
    json.ok_or_else(|| {
        let said = shortened(String::from_utf8_lossy(response.body()).into_owned());
        refusal(format!("{host} has answered with {} ({said})", response.status()))
    })
}

fn refusal(message: impl Into<String>) -> Problem {
    Problem::new(Code::SignInFailed, message.into())
}
