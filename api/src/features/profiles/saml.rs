//! The URLs that a SAML provider knows, and the page that posts a request to it.
//!
//! The provider's form comes from another site, so the browser sends no cookie with it. The response to that form is a
//! page that only keeps the fields in the tab and opens the sign-in page, which finishes the sign-in from this origin.

use aws_lc_rs::digest::{SHA256, digest};
use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use quick_xml::escape::escape;

use super::saml_key;
use super::single_sign_on::{RETURN_PAGE, problem};
use crate::app::App;
use crate::auth::saml::{
    CONSUMER_PATH, ENCRYPTION_METADATA_PATH, METADATA_PATH, REQUEST_PATH, RESPONSE_MAX, names_a_request,
};
use crate::auth::{SamlProvider, SignInError};
use crate::client_address::ClientAddress;
use crate::http::body::{JsonObject, MAX_BODY_BYTES};
use crate::http::fields::Fields;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};

const CERTIFICATE_PATH: &str = "/saml/encryption/certificate.cer";

const METADATA_TYPE: &str = "application/samlmetadata+xml";

const SUBMIT_SCRIPT: &str = "document.forms[0].submit();";

/// A response is too long for a URL. `api/web/src/features/profiles/provider-response.ts` reads the key.
const HAND_OVER_SCRIPT: &str = "const { response, state, page } = document.body.dataset; \
    try { sessionStorage.setItem('plenary.saml-response', response); } \
    finally { location.replace(page + '?' + new URLSearchParams({ saml: '', state })); }";

#[expect(clippy::disallowed_methods, reason = "public: these routes sign people in")]
pub(crate) fn routes() -> Router<App> {
    let consumer = post(hand_over).layer(DefaultBodyLimit::max(MAX_BODY_BYTES));
    Router::new()
        .route(METADATA_PATH, get(async |app: App| metadata(&app)))
        .route(ENCRYPTION_METADATA_PATH, get(encryption_metadata))
        .route(CERTIFICATE_PATH, get(certificate))
        .route(REQUEST_PATH, get(post_request))
        .route(CONSUMER_PATH, consumer)
}

/// `GET /saml/metadata`.
fn metadata(app: &App) -> Result<Response, Problem> {
    Ok(([(CONTENT_TYPE, METADATA_TYPE)], any_provider(app)?.own_metadata(None)).into_response())
}

/// `GET /saml/encryption/metadata`.
async fn encryption_metadata(app: App, client: ClientAddress) -> Result<Response, Problem> {
    let provider = any_provider(&app)?;
    let certificate = saml_key::certificate(&app, provider, client).await?;
    Ok(([(CONTENT_TYPE, METADATA_TYPE)], provider.own_metadata(Some(certificate))).into_response())
}

/// `GET /saml/encryption/certificate.cer`, for providers that want an upload (RFC 7468 §5).
async fn certificate(app: App, client: ClientAddress) -> Result<Response, Problem> {
    let certificate = saml_key::certificate(&app, any_provider(&app)?, client).await?;
    let pem = plenary_input::file::pem(&STANDARD.decode(certificate).map_err(|_| Problem::internal())?);
    Ok(([(CONTENT_TYPE, "application/x-pem-file")], pem).into_response())
}

/// `GET /saml/request`: the HTTP-POST binding (SAML Bindings §3.5). The form's target never comes from the query.
async fn post_request(app: App, query: Parameters) -> Result<Response, Problem> {
    let (id, request, state) = parameters(query, read_request)?;
    let unknown = || Problem::new(Code::NotFound, "no such SAML provider takes requests by POST: sign in again");
    let provider = app.settings.saml.iter().find(|provider| provider.id == id).ok_or_else(unknown)?;
    let metadata = provider.metadata(app.services.clock.now()).await;
    let metadata = metadata.map_err(|failure| problem(&SignInError::Saml(failure)))?;
    let action = metadata.form_action.clone().ok_or_else(unknown)?;
    let [action, request, state] = [action, request, state].map(|text| escape(text).into_owned());
    let body = format!(
        "<body><form method=\"post\" action=\"{action}\"><input type=\"hidden\" name=\"SAMLRequest\" value=\"{request}\">\
         <input type=\"hidden\" name=\"RelayState\" value=\"{state}\"></form>"
    );
    // Chromium would apply `form-action` to the provider's redirects too, which may lead to other hosts.
    Ok(script_page("Signing in", &body, SUBMIT_SCRIPT, ""))
}

fn read_request(fields: &mut Fields<'_>) -> Option<(String, String, String)> {
    let [provider, request, state] =
        [("provider", 100), ("SAMLRequest", 4_000), ("RelayState", 80)].map(|(name, max)| {
            let text = fields.text(name, 1..=max);
            fields.require(name, text)
        });
    Some((provider?, request?, state?))
}

/// `POST /saml/acs`. It verifies nothing and changes nothing.
async fn hand_over(app: App, form: JsonObject) -> Result<Response, Problem> {
    let provider = any_provider(&app)?;
    let (response, state) = form.read(read_form)?;
    let page = format!("{}{RETURN_PAGE}", app.path_prefix);
    // The user chose this application in the provider's portal. Such a response is bound to no browser, so it is dropped
    // and an ordinary sign-in begins. The provider already knows the user, and won't ask again.
    if state.is_empty() && !names_a_request(&response) {
        let target = if app.settings.saml.len() == 1 { format!("{page}?provider={}", provider.id) } else { page };
        return Ok(Redirect::to(&target).into_response());
    }
    let [response, state, page] = [response, state, page].map(|text| escape(text).into_owned());
    let body = format!("<body data-response=\"{response}\" data-state=\"{state}\" data-page=\"{page}\">");
    Ok(script_page("Signing in", &body, HAND_OVER_SCRIPT, "form-action 'none'; "))
}

/// A page that only runs `script`. `body` begins with its start tag. `directives` go into the content security policy.
pub(crate) fn script_page(title: &str, body: &str, script: &str, directives: &str) -> Response {
    let html = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta name=\"color-scheme\" content=\"light dark\">\
         <title>{title}</title>{body}<script>{script}</script></body></html>"
    );
    let hash = STANDARD.encode(digest(&SHA256, script.as_bytes()));
    let policy =
        format!("default-src 'none'; script-src 'sha256-{hash}'; base-uri 'none'; {directives}frame-ancestors 'none'");
    ([(CONTENT_SECURITY_POLICY, policy)], Html(html)).into_response()
}

fn read_form(fields: &mut Fields<'_>) -> Option<(String, String)> {
    let response = fields.paragraphs("SAMLResponse", 1..=RESPONSE_MAX);
    // Escaping these would make the page six times as large as the form.
    if response.as_ref().is_some_and(|text| text.contains(['"', '\'', '<', '>', '&'])) {
        fields.add_error("SAMLResponse", "malformed", "`SAMLResponse` must be in Base64");
    }
    let state = fields.text("RelayState", 0..=2_000).unwrap_or_default();
    Some((fields.require("SAMLResponse", response)?, state))
}

/// This cluster is the same service provider for all of them.
fn any_provider(app: &App) -> Result<&SamlProvider, Problem> {
    let message = "this server has no SAML provider: add `[[auth.saml]]` to its configuration";
    app.settings.saml.first().map(|provider| &**provider).ok_or_else(|| Problem::new(Code::NotFound, message))
}
