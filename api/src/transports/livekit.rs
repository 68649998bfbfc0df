//! LiveKit's protocol, so that its SDKs connect unchanged ([decision](../../adr/0009-livekit.md)).
//!
//! ```text
//! GET  /rtc/v1, /rtc              signalling. A client has two PeerConnections only on /rtc without a join request
//! GET  /rtc/v1/validate, …        why a client could not connect
//! GET  /agent                     agent workers
//! POST /twirp/{service}/{method}  the server API
//! ```

mod access;
mod admission;
mod agent;
mod client;
mod entry;
mod history;
mod json;
mod key;
mod protobuf;
mod resume;
mod rooms;
mod sdp;
mod services;
mod socket;
mod token;
mod view;
pub(crate) mod webhook;

use axum::extract::Request;
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE};
use axum::http::{Method, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use axum::routing::{get, post};
use axum::{Extension, Router};
use tower_http::cors::{Any, CorsLayer};

use crate::app::App;
use crate::client_address::ClientAddress;
use crate::http::caller::count_anonymous;
use crate::http::in_process::InProcess;
use entry::Mode;
pub(crate) use history::reader;
pub(crate) use resume::Resumable;

#[expect(clippy::disallowed_methods, reason = "each handler verifies a LiveKit token and its grants")]
pub(crate) fn routes(app: &App, rest: &InProcess, resumable: &Resumable) -> Router<App> {
    let mode = |mode: Mode| Extension((mode, rest.clone(), resumable.clone()));
    // Applications run on other origins. They authenticate with tokens, never with cookies.
    let origins = CorsLayer::new()
        .allow_origin(Any)
        .allow_methods([Method::GET, Method::POST])
        .allow_headers([AUTHORIZATION, CONTENT_TYPE]);
    Router::new()
        .route("/rtc", get(entry::connect).layer(mode(Mode::TwoConnections)))
        .route("/rtc/v1", get(entry::connect).layer(mode(Mode::OneConnection)))
        .route("/rtc/validate", get(entry::validate))
        .route("/rtc/v1/validate", get(entry::validate))
        .route("/agent", get(agent::connect))
        .route("/twirp/{service}/{method}", post(services::call))
        .route_layer(from_fn_with_state(app.clone(), require_a_key))
        .layer(origins)
}

/// Serves nothing in a cluster that has no key.
async fn require_a_key(app: App, address: ClientAddress, request: Request, next: Next) -> Response {
    let is_used = |state: &plenary_directory::state::State| state.livekit_keys().next().is_some();
    // The first key may just have been created through another node.
    if app.settings.livekit_development_key
        || is_used(&app.directory().read_local())
        || count_anonymous(&app, address).is_ok()
            && app.directory().read_linearizable().await.is_ok_and(|state| is_used(&state))
    {
        return next.run(request).await;
    }
    let message =
        "this cluster has no LiveKit key: create one under Administration, API keys, or run `plenary dev --livekit`";
    services::error(StatusCode::NOT_FOUND, "not_found", message)
}

/// Passes untrusted bytes to the parsers of this transport.
pub fn fuzz(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let description = sdp::Description::parse(&text);
    let _ = description.rewrite(|section| {
        section.prefer("vp8");
        section.set_opus_flag("stereo", true);
        section.order_layers();
        section.remove_received_layers();
        section.remove_codecs(|codec| codec == "H264");
        section.set_track(section.track_id().map(|id| (id.to_owned(), id.to_owned())));
        section.set_direction("a=inactive");
    });
    let _ = entry::read_join_request(&text);
    let _ = entry::read_attributes(&text);
    let _ = token::issuer(&text);
    let claims = serde_json::from_slice(bytes).and_then(json::read::<token::Claims>);
    let _ = claims.map(|claims| claims.video.permissions());
    client::fuzz_packet(bytes);
}
