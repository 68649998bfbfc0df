//! Deep linking: tells a platform what a new link in a course leads to (LTI Deep Linking 2.0 §4.5). Nothing is stored.

use std::time::Duration;

use axum::http::request::Parts;
use oauth2::CsrfToken;
use serde::Serialize;
use serde_json::json;

use super::{LAUNCH_PATH, own_key, registration};
use crate::app::App;
use crate::auth::expiry;
use crate::auth::lti::{CLAIM_PREFIX, LtiToken, ROOM_PARAMETER};
use crate::client_address::ClientAddress;
use crate::features::integrations::Integration;
use crate::http::body::JsonObject;
use crate::http::caller::{bearer_token, count_anonymous};
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;

const SELECTION_PREFIX: &str = "https://purl.imsglobal.org/spec/lti-dl/claim/";

const LIFETIME: Duration = Duration::from_mins(10);

/// The form that the browser posts to the platform.
#[derive(Serialize)]
pub(super) struct Response {
    url: String,
    jwt: String,
}

/// `POST /lti/select`, with the link's `title`, and `shared` if it leads to the course's common room.
pub(super) async fn respond(
    app: App,
    client: ClientAddress,
    site: Site,
    parts: Parts,
    body: JsonObject,
) -> Result<ApiResponse<Response>, Problem> {
    count_anonymous(&app, client)?;
    let Some(LtiToken::Selection(selection)) = bearer_token(&parts)?.and_then(|token| app.tokens.verify_lti(token))
    else {
        return Err(Problem::new(Code::InvalidToken, "the selection has expired: begin it again in your course"));
    };
    let (title, is_shared) = body.read(|fields| {
        let (title, is_shared) = (fields.text("title", 1..=100), fields.boolean("shared") == Some(true));
        Some((fields.require("title", title)?, is_shared))
    })?;
    let (state, now) = (app.directory().read_linearizable().await?, app.services.clock.now());
    let (key, platform) = registration::by_key(&state, selection.key)?;
    Integration::new(&app, key, client)?;
    let mut link = json!({"type": "ltiResourceLink", "title": title, "url": site.link(&app, LAUNCH_PATH)});
    if is_shared {
        link["custom"] = json!({ROOM_PARAMETER: "course"});
    }
    let mut claims = json!({
        "iss": platform.client_id,
        "aud": platform.issuer,
        // Moodle refuses a token from the future, and its clock may be behind.
        "iat": now.millis() / 1_000 - 60,
        "exp": expiry(now, LIFETIME),
        "nonce": CsrfToken::new_random().into_secret(),
        format!("{CLAIM_PREFIX}message_type"): "LtiDeepLinkingResponse",
        format!("{CLAIM_PREFIX}version"): "1.3.0",
        format!("{CLAIM_PREFIX}deployment_id"): selection.deployment,
        format!("{SELECTION_PREFIX}content_items"): [link],
    });
    if let Some(data) = selection.data {
        claims[format!("{SELECTION_PREFIX}data")] = data;
    }
    Ok(ApiResponse::without_revision(Response { url: selection.return_url, jwt: own_key::sign(&app, &claims).await? }))
}
