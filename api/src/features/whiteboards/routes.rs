//! `/api/meeting/:meeting_id/whiteboards`: whiteboards. People draw on them over signalling.

use std::sync::Arc;

use plenary_directory::model::{ParticipantId, Whiteboard, WhiteboardId};
use plenary_directory::state::{Command, State, WhiteboardCommand, WhiteboardRejection};
use uuid::Uuid;

use super::view::{WhiteboardList, WhiteboardView, whiteboard_info};
use crate::auth::Action;
use crate::auth::viewer::Viewer;
use crate::http::access::is_earlier;
use crate::http::body::JsonObject;
use crate::http::caller::IdInMeeting;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::file::download;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Created, FileResponse, MessageResponse};
use crate::http::revision::Consistency;
use crate::http::streamed;
use crate::http::time_range::TimeRange;

pub(crate) use super::export::{Export, MEDIA_TYPE, PICTURE_TYPE};

/// The maximum length of a whiteboard's name in characters.
const MAX_NAME: usize = 100;

const DEFAULT_NAME: &str = "Whiteboard";

/// The format of an export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Format {
    Excalidraw,
    Svg,
}

pub(crate) fn endpoints() -> [Endpoint; 6] {
    const WHITEBOARDS: &str = "/api/meeting/{meeting_id}/whiteboards";
    const WHITEBOARD: &str = "/api/meeting/{meeting_id}/whiteboards/{whiteboard_id}";
    const EXPORT: &str = "/api/meeting/{meeting_id}/whiteboards/{whiteboard_id}/export";
    let take_part = Access::Member(Action::TakePart);
    [
        Endpoint::get(WHITEBOARDS, "List whiteboards", take_part, list).query(TimeRange::read).description(
            "With `from` and `to`, lists the whiteboards that existed by `to` and were created or changed since the \
                occurrence before `from`.",
        ),
        Endpoint::post(WHITEBOARDS, "Create a whiteboard", take_part, create).body(read_new).description(
            "Everyone who may draw can create whiteboards. To draw, use the `open_whiteboard` and `draw` \
                requests on `/ws`. With `annotates`, the whiteboard overlays a participant's shared screen, and is \
                deleted when they stop sharing. Each screen has at most one such whiteboard; if it already exists, \
                the response returns it.",
        ),
        Endpoint::get(WHITEBOARD, "Get a whiteboard", take_part, read),
        Endpoint::patch(WHITEBOARD, "Rename or show a whiteboard", take_part, update).body(read_patch).description(
            "Everyone who may draw can show and hide whiteboards. Hosts, co-hosts and the person who created it \
                can rename it.",
        ),
        Endpoint::delete(WHITEBOARD, "Delete a whiteboard", take_part, delete).description(
            "Hosts and co-hosts can delete any whiteboard. Other participants can delete the whiteboards that \
                they created, and annotations on their own screen.",
        ),
        Endpoint::get(EXPORT, "Export a whiteboard as a file", take_part, export)
            .query(read_format)
            .media_types(&[MEDIA_TYPE, PICTURE_TYPE])
            .description(
                "Returns an Excalidraw file or an SVG image, each with the whiteboard's images embedded. \
                    Changes from the last second can be missing.",
            ),
    ]
}

async fn list(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<WhiteboardList>, Problem> {
    let time = parameters(query, |fields| Some(TimeRange::read(fields)))?;
    let state = request.check_read(consistency, Action::TakePart).await?;
    let viewer = request.viewer(&state);
    let is_visible = |one: &&Whiteboard| viewer.sees_whiteboard(&state, one);
    let is_in_time = |one: &&Whiteboard| {
        time.overlaps(one.created_at, None) && time.from.is_none_or(|from| state.is_whiteboard_used_since(one, from))
    };
    let whiteboards =
        state.whiteboards(request.id).filter(is_visible).filter(is_in_time).map(whiteboard_info).collect();
    Ok(ApiResponse::new(state.revision(), WhiteboardList { whiteboards }))
}

async fn read(
    IdInMeeting(id): IdInMeeting<WhiteboardId>,
    request: ParticipantRequest,
    consistency: Consistency,
) -> Result<ApiResponse<WhiteboardView>, Problem> {
    let state = request.check_read(consistency, Action::TakePart).await?;
    Ok(ApiResponse::new(state.revision(), WhiteboardView::new(&state, find(&request, &state, id)?)))
}

async fn create(
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<Created<ApiResponse<Option<WhiteboardView>>>, Problem> {
    let (name, is_shown, annotates) = body.read(read_new)?;
    let state = request.check(Action::TakePart).await?;
    let me = request.participant(&state);
    // Require a participant record, except from hosts, who can prepare whiteboards without ever having joined.
    if me.is_none() && !request.viewer(&state).is_host {
        return Err(request.not_connected());
    }
    let (meeting, whiteboard) = (request.id, WhiteboardId::from_uuid(Uuid::now_v7()));
    let name = if annotates.is_some() { "" } else { name.as_deref().unwrap_or(DEFAULT_NAME) };
    let command = WhiteboardCommand::Create {
        meeting,
        whiteboard,
        name: name.into(),
        creator: me.map(|me| me.id),
        annotates,
        is_shown,
        room: me.and_then(|me| me.room),
    };
    let revision = propose(&request, command).await?;
    let state = request.app.directory().read_local();
    let created = request.requester.created_id(&state).map_or(whiteboard, WhiteboardId::from_uuid);
    let existing = annotates.and_then(|sharer| state.annotation_of(meeting, sharer)).map(|one| one.id);
    let response = respond(&request, revision, existing.unwrap_or(created));
    Ok(Created(response.with_message("Whiteboard created")))
}

async fn update(
    IdInMeeting(id): IdInMeeting<WhiteboardId>,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<ApiResponse<Option<WhiteboardView>>, Problem> {
    let (name, is_shown) = body.read_update(read_patch)?;
    let (state, id) = state_with(&request, id).await?;
    let meeting = request.id;
    let me = request.participant(&state);
    let is_host = request.viewer(&state).is_host;
    let whiteboard = find(&request, &state, Some(id))?;
    if name.is_some() {
        check_owner(&state, whiteboard, &request.viewer(&state))?;
    }
    if !is_host {
        state.check_drawing(meeting, me.ok_or_else(|| request.not_connected())?.id)?;
    }
    let (name, room) = (name.map(Into::into), me.and_then(|me| me.room));
    let command = WhiteboardCommand::Update { meeting, whiteboard: id, name, is_shown, room };
    let revision = propose(&request, command).await?;
    Ok(respond(&request, revision, id).with_message("Whiteboard updated"))
}

/// Deletes a whiteboard. Succeeds if the whiteboard is already gone, for example because the request is a retry.
async fn delete(
    IdInMeeting(id): IdInMeeting<WhiteboardId>,
    request: ParticipantRequest,
) -> Result<MessageResponse, Problem> {
    const DELETED: &str = "Whiteboard deleted";
    let (state, id) = state_with(&request, id).await?;
    let meeting = request.id;
    if state.whiteboard(meeting, id).is_none() {
        return Ok(MessageResponse::new(state.revision(), DELETED));
    }
    let whiteboard = find(&request, &state, Some(id))?;
    check_owner(&state, whiteboard, &request.viewer(&state))?;
    let revision = propose(&request, WhiteboardCommand::Delete { meeting, whiteboard: id }).await?;
    Ok(MessageResponse::new(revision, DELETED))
}

/// Returns a state that contains the whiteboard if it exists, even when the local state lags behind.
async fn state_with(
    request: &ParticipantRequest,
    id: Option<WhiteboardId>,
) -> Result<(Arc<State>, WhiteboardId), Problem> {
    let local = request.check(Action::TakePart).await?;
    let id = id.ok_or(WhiteboardRejection::NotFound)?;
    let is_known = local.whiteboard(request.id, id).is_some();
    Ok((if is_known { local } else { request.app.directory().read_linearizable().await? }, id))
}

/// Finds a whiteboard that the caller may see. Hidden whiteboards cause the same error as nonexistent ones.
fn find<'s>(
    request: &ParticipantRequest,
    state: &'s State,
    id: Option<WhiteboardId>,
) -> Result<&'s Whiteboard, Problem> {
    let viewer = request.viewer(state);
    let whiteboard = id.and_then(|id| state.whiteboard(request.id, id));
    let visible = whiteboard.filter(|one| viewer.sees_whiteboard(state, one));
    visible.ok_or_else(|| WhiteboardRejection::NotFound.into())
}

/// Checks that the viewer may rename and delete a whiteboard.
fn check_owner(state: &State, whiteboard: &Whiteboard, viewer: &Viewer) -> Result<(), Problem> {
    let me = viewer.participant;
    let is_theirs = me.is_some() && (whiteboard.creator == me || whiteboard.annotates == me);
    let moderates = viewer.is_stand_in(state) && !is_earlier(state, viewer.meeting, whiteboard.created_at);
    if viewer.is_host || moderates || is_theirs {
        return Ok(());
    }
    let message = "this whiteboard belongs to another participant: only they and hosts can rename or delete it";
    Err(Problem::new(Code::AccessDenied, message))
}

/// Proposes a command, and returns its revision.
async fn propose(request: &ParticipantRequest, command: WhiteboardCommand) -> Result<u64, Problem> {
    let context = request.requester.audit_context();
    Ok(request.app.propose(context, Some(request.id), Command::Whiteboard(command)).await?.revision)
}

/// Responds with the whiteboard's current state, or `null` if it was deleted in the meantime.
fn respond(request: &ParticipantRequest, revision: u64, id: WhiteboardId) -> ApiResponse<Option<WhiteboardView>> {
    let state = request.app.directory().read_local();
    ApiResponse::new(revision, state.whiteboard(request.id, id).map(|one| WhiteboardView::new(&state, one)))
}

async fn export(
    IdInMeeting(id): IdInMeeting<WhiteboardId>,
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<FileResponse, Problem> {
    let format = parameters(query, read_format)?;
    let state = request.check_read(consistency, Action::TakePart).await?;
    let id = find(&request, &state, id)?.id;
    let (revision, viewer) = (state.revision(), request.viewer(&state));
    let (name, media_type, write): (_, _, fn(Export) -> _) = match format {
        Format::Excalidraw => ("whiteboard.excalidraw", MEDIA_TYPE, Export::into_file),
        Format::Svg => ("whiteboard.svg", PICTURE_TYPE, Export::into_picture),
    };
    let body = streamed::export(&request.app, request.id, move || write(Export::new(state, &viewer, id))).await?;
    Ok(download(name, media_type, revision, body))
}

fn read_format(fields: &mut Fields<'_>) -> Option<Format> {
    fields.about("format", "`excalidraw` (default), or `svg` for an image.");
    let formats = [("excalidraw", Format::Excalidraw), ("svg", Format::Svg)];
    Some(fields.choice("format", &formats).unwrap_or(Format::Excalidraw))
}

/// Reads a new whiteboard's name, whether to show it immediately, and the participant whose shared screen it annotates.
fn read_new(fields: &mut Fields<'_>) -> Option<(Option<String>, bool, Option<ParticipantId>)> {
    fields.about("name", "The title. Default: `Whiteboard`.");
    fields.about("shown", "Show the whiteboard to everyone in the caller's room, replacing any other.");
    fields.about("annotates", "The `id` of the participant whose shared screen is annotated.");
    let name = fields.text("name", 1..=MAX_NAME);
    let is_shown = fields.boolean("shown").unwrap_or(false);
    Some((name, is_shown, fields.id("annotates", "participant")))
}

fn read_patch(fields: &mut Fields<'_>) -> Option<(Option<String>, Option<bool>)> {
    fields.about("name", "The new title.");
    fields.about("shown", "Show the whiteboard to everyone in the caller's room, or hide it.");
    Some((fields.text("name", 1..=MAX_NAME), fields.boolean("shown")))
}
