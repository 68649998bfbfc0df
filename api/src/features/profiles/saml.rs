//! The two URLs that a SAML provider knows.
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

use super::single_sign_on::RETURN_PAGE;
use crate::app::App;
use crate::auth::saml::{CONSUMER_PATH, METADATA_PATH, RESPONSE_MAX, names_a_request};
use crate::http::body::{JsonObject, MAX_BODY_BYTES};
use crate::http::fields::Fields;
use crate::http::problem::{Code, Problem};

/// A response is too long for a URL. `api/web/src/features/profiles/provider-response.ts` reads the key.
const SCRIPT: &str = "const { response, state, page } = document.body.dataset; \
    try { sessionStorage.setItem('plenary.saml-response', response); } \
    finally { location.replace(page + '?' + new URLSearchParams({ saml: '', state })); }";

#[expect(clippy::disallowed_methods, reason = "public: these routes sign people in")]
pub(crate) fn routes() -> Router<App> {
    let consumer = post(hand_over).layer(DefaultBodyLimit::max(MAX_BODY_BYTES));
    Router::new().route(METADATA_PATH, get(async |app: App| metadata(&app))).route(CONSUMER_PATH, consumer)
}

/// `GET /saml/metadata`.
fn metadata(app: &App) -> Result<Response, Problem> {
    let provider = app.settings.saml.first().ok_or_else(not_configured)?;
    Ok(([(CONTENT_TYPE, "application/samlmetadata+xml")], provider.own_metadata().to_owned()).into_response())
}

/// `POST /saml/acs`. It verifies nothing and changes nothing.
async fn hand_over(app: App, form: JsonObject) -> Result<Response, Problem> {
    let provider = app.settings.saml.first().ok_or_else(not_configured)?;
    let (response, state) = form.read(read_form)?;
    let page = format!("{}{RETURN_PAGE}", app.path_prefix);
    // The user chose this application in the provider's portal. Such a response is bound to no browser, so it is dropped
    // and an ordinary sign-in begins. The provider already knows the user, and won't ask again.
    if state.is_empty() && !names_a_request(&response) {
        let target = if app.settings.saml.len() == 1 { format!("{page}?provider={}", provider.id) } else { page };
        return Ok(Redirect::to(&target).into_response());
    }
    let [response, state, page] = [response, state, page].map(|text| escape(text).into_owned());
    let html = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta name=\"color-scheme\" content=\"light dark\">\
         <title>Signing in</title><body data-response=\"{response}\" data-state=\"{state}\" data-page=\"{page}\">\
         <script>{SCRIPT}</script></body></html>"
    );
    let hash = STANDARD.encode(digest(&SHA256, SCRIPT.as_bytes()));
    let policy = format!(
        "default-src 'none'; script-src 'sha256-{hash}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    );
    Ok(([(CONTENT_SECURITY_POLICY, policy)], Html(html)).into_response())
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

fn not_configured() -> Problem {
    Problem::new(Code::NotFound, "this server has no SAML provider: add `[[auth.saml]]` to its configuration")
}
