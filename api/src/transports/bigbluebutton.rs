//! BigBlueButton's API (<https://docs.bigbluebutton.org/development/api>), for the clients that learning platforms have
//! built in. It translates calls into the rooms of `features::platforms` and the links of `features::integrations`.
//!
//! Every call reads the cluster's latest state or fails, because platforms act on what an answer lacks. No query is
//! logged: that of a `join` lets its holder in.

mod call;
pub(crate) mod callbacks;
mod create;
mod documents;
mod failure;
mod join;
mod meetings;
mod recordings;
mod unknown_secrets;
mod welcome;
mod xml;

use axum::Json;
use axum::body::Body;
use axum::extract::Request;
use axum::http::header::ACCEPT;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Extension, Router};

use crate::app::App;
use crate::client_address::ClientAddress;
use crate::http::origin::Site;
use crate::http::path::Path;
use crate::http::queueing::{holding, turn};
use call::{Call, Unverified};
use failure::Failure;
use unknown_secrets::UnknownSecrets;
use xml::Xml;

const TEXT_TRACKS: &str = "getRecordingTextTracks";

/// Clients parse the answers to these calls as JSON, even if the call is not supported.
const IN_JSON: [&str; 3] = [TEXT_TRACKS, "putRecordingTextTrack", "getJoinUrl"];

#[expect(clippy::disallowed_methods, reason = "every call but the version needs the checksum of a shared secret")]
pub(crate) fn routes() -> Router<App> {
    let version = get(async || Xml::success().text("version", "2.0").text("apiVersion", "2.0"));
    Router::new()
        .route("/bigbluebutton/", version.clone())
        .route("/bigbluebutton/api", version.clone())
        .route("/bigbluebutton/api/", version)
        .route("/bigbluebutton/api/{*call}", get(serve).post(serve).layer(Extension(UnknownSecrets::default())))
}

async fn serve(
    app: App,
    site: Site,
    address: ClientAddress,
    Path(name): Path<String>,
    Extension(unknown): Extension<UnknownSecrets>,
    request: Request,
) -> Response {
    let accepted = request.headers().get(ACCEPT).and_then(|value| value.to_str().ok());
    let is_browser = name == "join" && accepted.is_some_and(|types| types.contains("text/html"));
    match Box::pin(answer(app, site, address, &name, &unknown, request)).await {
        Ok(response) => response,
        Err(failure) if is_browser => failure.page(),
        Err(failure) if IN_JSON.contains(&&*name) => failure.json(),
        Err(failure) => failure.into_response(),
    }
}

async fn answer(
    app: App,
    site: Site,
    address: ClientAddress,
    name: &str,
    unknown: &UnknownSecrets,
    sent: Request,
) -> Result<Response, Failure> {
    let (parts, body) = sent.into_parts();
    let call = Unverified::read(&app, address, name, parts.uri.query().unwrap_or_default())?;
    let place = turn(&app, call.client(), name.starts_with("get") || name == "isMeetingRunning").await?;
    let mut response = Box::pin(async move {
        let call = call.verify(app, site, unknown).await?;
        carry_out(call, name, address, body).await
    });
    holding(Some(place), response.as_mut()).await
}

async fn carry_out(call: Call, name: &str, address: ClientAddress, body: Body) -> Result<Response, Failure> {
    let xml = match name {
        "create" => create::create(&call, body).await?,
        "join" => return join::join(&call, address).await,
        "isMeetingRunning" => meetings::is_running(&call)?,
        "getMeetingInfo" => meetings::info(&call)?,
        "getMeetings" => meetings::list(&call),
        "end" => meetings::end(&call).await?,
        "insertDocument" => documents::insert(&call, body).await?,
        "getRecordings" => recordings::list(call).await?,
        TEXT_TRACKS => return Ok(Json(recordings::text_tracks(&call).await?).into_response()),
        "publishRecordings" => recordings::publish(&call).await?,
        "updateRecordings" => recordings::update(&call).await?,
        "deleteRecordings" => recordings::delete(&call).await?,
        _ => return Err(Failure::new("unsupportedRequest", format!("Plenary does not support the call `{name}`"))),
    };
    Ok(xml.into_response())
}
