//! Passes forms on to the web client. It verifies no token and changes nothing.

use axum::body::Bytes;
use axum::http::{HeaderMap, Uri};
use axum::response::{IntoResponse, Redirect, Response};
use quick_xml::escape::escape;
use url::form_urlencoded::{Serializer, parse};

use super::{LOGIN_PATH, ROOM_PAGE};
use crate::app::App;
use crate::features::profiles::saml::script_page;
use crate::http::framing;
use crate::http::problem::{Code, Problem};

/// A token does not belong in a URL. `api/web/src/features/lti/launch.ts` reads the key, or the name of the frame.
const HAND_OVER_SCRIPT: &str = "const { response, page } = document.body.dataset; \
    try { top === self ? sessionStorage.setItem('plenary.lti-response', response) : (name += '|' + response); } \
    finally { location.replace(page); }";

/// `POST /lti/login`. As a URL, the request can be opened in a new window.
pub(super) async fn login(app: App, form: Bytes) -> Redirect {
    let query = select(&form, &["iss", "client_id", "lti_deployment_id", "login_hint", "lti_message_hint"]);
    Redirect::to(&format!("{}{LOGIN_PATH}?{query}", app.path_prefix))
}

/// `/lti/launch`. A platform's error can be in the query (OpenID Connect Core 1.0 §3.1.2.6).
pub(super) async fn launch(app: App, uri: Uri, form: Bytes) -> Result<Response, Problem> {
    let form = if form.is_empty() { uri.query().unwrap_or_default().as_bytes() } else { &form };
    let response = select(form, &["state", "id_token", "error", "error_description"]);
    if response.is_empty() {
        // This is LTI 1.1, dynamic registration, or the two URLs are swapped. The login page says so.
        let query = select(form, &["openid_configuration"]);
        let url = format!("{}{LOGIN_PATH}?{query}", app.path_prefix);
        return Ok(Redirect::to(url.trim_end_matches('?')).into_response());
    }
    framing::allow(hand_over(&app, &response), "*")
}

/// `POST /lti/window`: a frame gives its launch to a new window, which does not share its storage.
pub(super) async fn window(app: App, headers: HeaderMap, form: Bytes) -> Result<Response, Problem> {
    // Another site could otherwise put its visitors into a room under the name of its choice.
    if headers.get("sec-fetch-site").is_some_and(|site| site != "same-origin") {
        return Err(Problem::new(Code::AccessDenied, "only this site's pages can send this: open the activity again"));
    }
    Ok(hand_over(&app, &select(&form, &["token"])))
}

fn hand_over(app: &App, response: &str) -> Response {
    let body =
        format!("<body data-response=\"{}\" data-page=\"{}{ROOM_PAGE}\">", escape(response), escape(&app.path_prefix));
    // Firefox asks for an icon, and reports an error if the policy blocks that.
    script_page("Signing in", &body, HAND_OVER_SCRIPT, "img-src 'self'; form-action 'none'; ")
}

/// A form with only these fields.
fn select(form: &[u8], names: &[&str]) -> String {
    Serializer::new(String::new()).extend_pairs(parse(form).filter(|(name, _)| names.contains(&&**name))).finish()
}
