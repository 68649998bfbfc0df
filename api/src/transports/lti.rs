//! LTI 1.3: the launch that leads from a course to the page of a room, deep linking, and dynamic registration
//! (`api/adr/0033-lti.md`).
//!
//! ```text
//! platform ─► /lti/login ─► platform ─► /lti/launch ─► /lti ─► a join link
//!              └ /lti/start                             └ /lti/finish, /lti/room, /lti/running, /lti/join, …
//! ```
//!
//! The upper row has the pages, and the lower one their requests. Only the web client makes these, so they are not part
//! of the REST API.

mod dynamic_registration;
mod launch;
mod own_key;
mod registration;
mod relay;
mod room;
mod selection;

use axum::extract::DefaultBodyLimit;
use axum::routing::{get, post};
use axum::{Extension, Router};

use crate::app::App;
use crate::auth::lti::PlatformKeys;

const LOGIN_PATH: &str = "/lti/login";
const LAUNCH_PATH: &str = "/lti/launch";
const KEYS_PATH: &str = "/lti/keys";
const ROOM_PAGE: &str = "/lti";

/// The limit for requests, in bytes. A launch has a few thousand.
const BODY_MAX: usize = 64 * 1024;

/// All routes but the two pages of the web client, which [`crate::http::assets`] serves.
#[expect(clippy::disallowed_methods, reason = "a launch is public, and a room needs the token of a launch")]
pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(LOGIN_PATH, post(relay::login))
        .route(LAUNCH_PATH, get(relay::launch).post(relay::launch))
        .route(KEYS_PATH, get(own_key::key_set))
        .route("/lti/register", get(dynamic_registration::register))
        .route("/lti/window", post(relay::window))
        .route("/lti/select", post(selection::respond))
        .route("/lti/start", post(launch::start))
        .route("/lti/finish", post(launch::finish))
        .route("/lti/room", get(room::read))
        .route("/lti/running", get(room::is_running))
        .route("/lti/join", post(room::join))
        .route("/lti/publish", post(room::publish))
        .route("/lti/edit", post(room::edit))
        .layer((DefaultBodyLimit::max(BODY_MAX), Extension(PlatformKeys::default())))
}
