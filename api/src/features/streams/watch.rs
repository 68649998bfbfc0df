//! `/live/SECRET`: the watch page and its files.
//!
//! A CDN must be able to cache every response, so none depends on the request's credentials, origin or host. There is
//! no rate limit, since a CDN has few addresses. Only this node's copy of the state is read.

use axum::http::header::{ACCESS_CONTROL_ALLOW_ORIGIN, CACHE_CONTROL, CONTENT_TYPE, LOCATION};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use plenary_calendar::occurrences::next_start;
use plenary_directory::model::{Meeting, MeetingStatus, Timestamp};
use plenary_directory::state::State;
use plenary_protocol::StreamState;
use serde::Serialize;

use super::link::digest_of;
use super::view::stream_state;
use crate::app::App;
use crate::auth::credential::Credential;
use crate::client_address::ClientAddress;
use crate::features::branding::routes::logo_response;
use crate::features::branding::view::BrandingView;
use crate::http::assets::watch_page;
use crate::http::path::Path;
use crate::http::problem::Problem;
use crate::transfers::Transfer;

/// For everything that can change with the next segment.
const BRIEFLY: &str = "public, max-age=1";

/// This bounds how long a cache serves media after the link was revoked.
const IMMUTABLE: &str = "public, max-age=300, immutable";

/// How long the page of a meeting that can start again says that its stream has ended, before it waits for the next.
const ENDED_MS: u64 = 3_600_000;

#[derive(Serialize)]
struct Status<'m> {
    state: Phase,
    title: &'m str,
    starts_at: Option<Timestamp>,
    /// Changes with each stream and each takeover.
    generation: Option<String>,
    captions: bool,
    branding: BrandingView,
}

#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum Phase {
    Waiting,
    Live,
    Interrupted,
    Ended,
}

#[expect(clippy::disallowed_methods, reason = "the secret in the path is the credential")]
pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route("/live/{secret}", get(async |headers: HeaderMap| watch_page(&headers).map(for_any_origin)))
        .route("/live/{secret}/", get(async |Path(secret): Path<String>| without_slash(&secret)))
        .route("/live/{secret}/{file}", get(file))
}

fn for_any_origin(response: Response) -> Response {
    ([(ACCESS_CONTROL_ALLOW_ORIGIN, "*")], response).into_response()
}

/// The page's relative URLs would be wrong after a trailing slash.
fn without_slash(secret: &str) -> Response {
    let page = format!("../{}", utf8_percent_encode(secret, NON_ALPHANUMERIC));
    (StatusCode::PERMANENT_REDIRECT, [(LOCATION, page.as_str()), (CACHE_CONTROL, IMMUTABLE)]).into_response()
}

async fn file(app: App, client: ClientAddress, Path((secret, name)): Path<(String, String)>) -> Response {
    let found = find(&app, client, &secret, name).await;
    for_any_origin(found.unwrap_or_else(|| (StatusCode::NOT_FOUND, [(CACHE_CONTROL, BRIEFLY)]).into_response()))
}

async fn find(app: &App, client: ClientAddress, secret: &str, name: String) -> Option<Response> {
    let (state, link) = (app.directory().read_local(), digest_of(secret));
    Credential::WatchLink(link).check(&state, app.services.clock.now()).ok()?;
    let meeting = state.listed_meeting(state.watched_meeting(link)?)?;
    let (media_type, caching) = match name.rsplit_once('.')? {
        ("status", "json") => {
            let status = status(&state, &meeting, app.services.clock.now());
            return Some(([(CACHE_CONTROL, BRIEFLY)], Json(status)).into_response());
        }
        (_, "logo") => return Some(logo_response(state.branding(&meeting.tenant)?.logo.as_ref()?, IMMUTABLE)),
        ("captions", "json") => ("application/json", BRIEFLY),
        (_, "m3u8") => ("application/vnd.apple.mpegurl", BRIEFLY),
        (_, "ts") => ("video/mp2t", IMMUTABLE),
        _ => return None,
    };
    let is_segment = name.ends_with(".ts");
    let mut content = app.services.encoders.read(link, meeting.id, name).await?;
    if is_segment {
        match app
            .settings
            .transfers
            .admit(&client, Transfer::Download { length: content.len() as u64, extra_memory: 0 })
        {
            Ok(lease) => content = lease.for_bytes(content),
            Err(refused) => return Some(Problem::from(refused).into_response()),
        }
    }
    Some(([(CONTENT_TYPE, media_type), (CACHE_CONTROL, caching)], content).into_response())
}

fn status<'m>(state: &State, meeting: &'m Meeting, now: Timestamp) -> Status<'m> {
    let (id, stream) = (meeting.id, state.stream(meeting.id));
    let branding = state.branding(&meeting.tenant).cloned().unwrap_or_default();
    Status {
        state: match stream.map(|stream| stream_state(state, stream)) {
            Some(StreamState::Live) => Phase::Live,
            Some(StreamState::Interrupted) => Phase::Interrupted,
            None if has_ended(state, meeting, now) => Phase::Ended,
            Some(StreamState::Starting) | None => Phase::Waiting,
        },
        title: &meeting.name,
        starts_at: next_start(meeting, now),
        generation: stream.map(|stream| stream.encoder.epoch.to_string()),
        captions: stream.is_some() && (state.live_captions(id).is_some() || state.caption_count(id) > 0),
        // The URL is relative to `status.json`.
        branding: BrandingView::with_logo_at(branding, |version| format!("{version}.logo")),
    }
}

fn has_ended(state: &State, meeting: &Meeting, now: Timestamp) -> bool {
    let ended_at = state.watch_link(meeting.id).and_then(|link| link.ended_at);
    match meeting.status {
        MeetingStatus::Ended => true,
        MeetingStatus::Live | MeetingStatus::Paused => ended_at >= meeting.started_at,
        MeetingStatus::Scheduled => ended_at.is_some_and(|at| now.millis_since(at) < ENDED_MS),
    }
}
