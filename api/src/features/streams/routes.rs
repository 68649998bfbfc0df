//! `/api/meeting/:meeting_id/stream`: the stream, its targets, the watch link, and consent.

use std::sync::Arc;

use plenary_directory::model::{ConsentSource, Right};
use plenary_directory::state::{
    Command, PolicyRejection, STREAM_TARGETS_MAX, State, StreamCommand, StreamId, StreamRejection,
};
use serde_json::Value;
use uuid::Uuid;

use super::RtmpAddress;
use super::commands::{self, Outputs};
use super::link::{WatchLink, new_secret};
use super::list::list;
use super::view::{StreamConsent, Streaming, stream_info};
use crate::auth::{Action, User};
use crate::http::body::JsonObject;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::{Fields, Protective};
use crate::http::origin::Site;
use crate::http::participation::ParticipantRequest;
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;
use crate::http::revision::{Consistency, write};
use crate::settings::ReceiverRules;

type Answer = Result<ApiResponse<Streaming>, Problem>;

pub(crate) fn endpoints() -> [Endpoint; 9] {
    const LINK: &str = "/api/meeting/{meeting_id}/stream/link";
    const TARGET: &str = "/api/meeting/{meeting_id}/stream/targets/{target_id}";
    let [member, moderator, host] = [Action::TakePart, Action::StopStream, Action::Stream].map(Access::Member);
    [
        Endpoint::get("/api/streams", "List the running streams", Access::Admin, list)
            .description("Administrators can stop each stream of their tenant, and revoke its watch link."),
        Endpoint::get("/api/meeting/{meeting_id}/stream", "Get the live stream", member, read)
            .description("Only hosts and co-hosts see the targets and any problems, and only regular ones the link."),
        Endpoint::post("/api/meeting/{meeting_id}/stream/start", "Start a live stream", host, start)
            .body(|fields| read_outputs(fields, &ReceiverRules::default()))
            .description("Streams those in the main room who agree. A caller who is in the call agrees by starting."),
        Endpoint::post(
            "/api/meeting/{meeting_id}/stream/stop",
            "Stop the live stream",
            Access::MemberOrAdmin(Action::StopStream),
            stop,
        )
        .description("Has no effect if no stream is running. The watch link stays valid."),
        Endpoint::post("/api/meeting/{meeting_id}/stream/targets", "Add an RTMP target", host, add_target)
            .body(|fields| read_target(fields, &ReceiverRules::default()))
            .description("A running stream can have three targets. They are deleted when it stops."),
        Endpoint::delete(TARGET, "Remove an RTMP target", moderator, remove_target)
            .description("The stream continues.")
            .path_parameter("target_id", "The `id` of a target of the running stream."),
        Endpoint::put(LINK, "Create the watch link", host, create_link)
            .description("Keeps an existing link. It shows every stream of the meeting, so it can be sent in advance."),
        Endpoint::delete(LINK, "Revoke the watch link", Access::MemberOrAdmin(Action::Stream), revoke_link)
            .description("Its viewers get no new segments. RTMP targets are not affected."),
        Endpoint::post("/api/meeting/{meeting_id}/stream/consent", "Agree to be streamed, or decline", member, consent)
            .body(read_consent)
            .description("Valid for the running stream. The answer can be changed at any time."),
    ]
}

async fn read(request: ParticipantRequest, site: Site, consistency: Consistency) -> Answer {
    let state = request.check_read(consistency, Action::TakePart).await?;
    Ok(respond(&request, &site, &state))
}

async fn start(request: ParticipantRequest, site: Site, body: JsonObject) -> Answer {
    check_targets_are_objects(&body)?;
    let outputs = body.read(|fields| Some(read_outputs(fields, &request.app.settings.receivers)))?;
    let state = check_may_publish(&request).await?;
    let (id, participant) = (StreamId::from_uuid(Uuid::now_v7()), request.participant(&state).map(|me| me.id));
    let command = commands::start(&request.app, request.id, id, participant, &outputs).await?;
    let (state, _) = request.write(Action::Stream, command).await?;
    Ok(respond(&request, &site, &state).with_message("Stream started"))
}

async fn stop(request: ParticipantRequest, site: Site) -> Answer {
    let state = request.app.directory().read_linearizable().await?;
    let response = match state.stream(request.id) {
        Some(one) => change(&request, &site, StreamCommand::Stop { meeting: request.id, stream: one.id }).await?,
        None => respond(&request, &site, &state),
    };
    Ok(response.with_message("Stream stopped"))
}

async fn add_target(request: ParticipantRequest, site: Site, body: JsonObject) -> Answer {
    let address = body.read(|fields| read_target(fields, &request.app.settings.receivers))?;
    let participant = request.participant(&*check_may_publish(&request).await?).map(|me| me.id);
    let stream = running_stream(&request).await?;
    let destination = Arc::new(request.app.signing_secrets.protect_target(stream, &address));
    let command = StreamCommand::AddTarget { meeting: request.id, stream, destination, participant };
    Ok(change(&request, &site, command).await?.with_message("Target added"))
}

async fn remove_target(request: ParticipantRequest, site: Site, Path((_, target)): Path<(String, String)>) -> Answer {
    let stream = running_stream(&request).await?;
    let target = target.trim().parse().map_err(|_| StreamRejection::TargetNotFound)?;
    let command = StreamCommand::RemoveTarget { meeting: request.id, stream, target };
    Ok(change(&request, &site, command).await?.with_message("Target removed"))
}

async fn create_link(request: ParticipantRequest, site: Site) -> Answer {
    check_may_publish(&request).await?;
    let command = StreamCommand::CreateLink { meeting: request.id, secret: new_secret(&request.app, request.id)? };
    Ok(change(&request, &site, command).await?.with_message("Watch link created"))
}

async fn revoke_link(request: ParticipantRequest, site: Site) -> Answer {
    let command = StreamCommand::RevokeLink { meeting: request.id };
    Ok(change(&request, &site, command).await?.with_message("Watch link revoked"))
}

async fn consent(request: ParticipantRequest, body: JsonObject) -> Result<ApiResponse<StreamConsent>, Problem> {
    let agrees = body.read(read_consent)?;
    let state = request.check(Action::TakePart).await?;
    let participant = request.participant(&state).ok_or_else(|| request.not_connected())?.id;
    let command = StreamCommand::Consent { meeting: request.id, participant, agrees, given_by: ConsentSource::Person };
    let (_, written) = request.write(Action::TakePart, Command::Stream(command)).await?;
    let message = if agrees { "You are in the stream" } else { "You are not in the stream" };
    Ok(ApiResponse::new(written.revision, StreamConsent { consent: agrees }).with_message(message))
}

/// Guests need a policy that lets them stream. The cluster enforces policies, but without one it knows no roles.
async fn check_may_publish(request: &ParticipantRequest) -> Result<Arc<State>, Problem> {
    let state = request.check(Action::Stream).await?;
    let has_policy = state.meeting(request.id).is_some_and(|meeting| state.policy(&meeting.tenant).is_some());
    if !has_policy && request.user().is_none_or(User::is_guest) {
        return Err(PolicyRejection::AuthorLacks { right: Right::Stream }.into());
    }
    Ok(state)
}

/// Also finds a stream that has just been started through another node.
async fn running_stream(request: &ParticipantRequest) -> Result<StreamId, Problem> {
    request.check(Action::StopStream).await?;
    Ok(request.app.directory().read_linearizable().await?.stream(request.id).ok_or(StreamRejection::NotRunning)?.id)
}

async fn change(request: &ParticipantRequest, site: &Site, command: StreamCommand) -> Answer {
    let before = request.app.directory().read_local();
    let (state, _) = write(&request.app, &request.requester, &before, request.id, Command::Stream(command)).await?;
    Ok(respond(request, site, &state))
}

fn respond(request: &ParticipantRequest, site: &Site, state: &State) -> ApiResponse<Streaming> {
    let is_host = request.may(state, Action::StopStream);
    let stream = state.stream(request.id).map(|stream| stream_info(state, stream, is_host));
    let link =
        request.may(state, Action::Stream).then(|| WatchLink::of(&request.app, site, state, request.id)).flatten();
    ApiResponse::new(state.revision(), Streaming { stream, link })
}

/// The usual error for a wrong type quotes the value, which would be a URL with its key.
fn check_targets_are_objects(body: &JsonObject) -> Result<(), Problem> {
    let is_text = |value: &Value| value.as_str().is_some_and(|text| !text.trim().is_empty());
    let targets = body.as_sent().and_then(|body| body.get("targets"));
    if targets.is_some_and(|all| is_text(all) || all.as_array().into_iter().flatten().any(is_text)) {
        let message = "`targets` must be an array of objects, each with `url` and `key`";
        return Err(Problem::of_field(Code::ValidationFailed, "targets", "wrong_type", message));
    }
    Ok(())
}

fn read_outputs(fields: &mut Fields<'_>, rules: &ReceiverRules) -> Outputs {
    fields.about("targets", "The RTMP servers that receive the stream.");
    fields.about("watch_link", "Create the watch link if there is none. Default: true. An existing link stays valid.");
    let targets = fields.list("targets", STREAM_TARGETS_MAX, |fields, path, value| {
        fields.nested(path, value, |target| read_target(target, rules))?
    });
    let creates_link = fields.protective(Protective::when("watch_link", false).hints("watch link"), Fields::boolean);
    Outputs { targets: targets.unwrap_or_default(), creates_link: creates_link.unwrap_or(true) }
}

fn read_target(fields: &mut Fields<'_>, rules: &ReceiverRules) -> Option<RtmpAddress> {
    fields.about("url", "The server's URL, such as `rtmps://live.example.org/app`.");
    fields.about("key", "The stream key, which is never shown again. Default: the last segment of `url`.");
    let (url, key) = (fields.text("url", 1..=2048), fields.text("key", 0..=2048).unwrap_or_default());
    let url = fields.require("url", url)?;
    RtmpAddress::parse(&url, &key, rules).map_err(|cause| fields.add_error("url", "malformed", cause)).ok()
}

fn read_consent(fields: &mut Fields<'_>) -> Option<bool> {
    fields.about("consent", "Whether you consent to being streamed.");
    let agrees = fields.boolean("consent");
    fields.require("consent", agrees)
}
