//! `/api/meeting/:meeting_id/whiteboards`: whiteboards. People draw on them over signalling.

use std::sync::Arc;

use plenary_directory::model::{ParticipantId, SLIDES_MAX, SlideSize, Timestamp, Whiteboard, WhiteboardId};
use plenary_directory::state::{Command, ContentKind, State, Viewer, WhiteboardCommand, WhiteboardRejection};
use uuid::Uuid;

pub(crate) use super::export::{Export, MEDIA_TYPE, PICTURE_TYPE};
use super::slides::may_present;
use super::slides::routes::{find_page, read_number};
use super::view::{WhiteboardList, WhiteboardView, whiteboard_info};
use crate::auth::Action;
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

/// The maximum length of a whiteboard's name in characters.
const MAX_NAME: usize = 100;

const DEFAULT_NAME: &str = "Whiteboard";

/// The format of an export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Format {
    Excalidraw,
    Svg,
}

/// A request for a new whiteboard.
struct NewWhiteboard {
    name: Option<String>,
    is_shown: bool,
    /// The participant whose shared screen it annotates.
    annotates: Option<ParticipantId>,
    has_slides: bool,
    planned_for: Option<Timestamp>,
}

pub(crate) fn endpoints() -> [Endpoint; 6] {
    const WHITEBOARDS: &str = "/api/meeting/{meeting_id}/whiteboards";
    const WHITEBOARD: &str = "/api/meeting/{meeting_id}/whiteboards/{whiteboard_id}";
    const EXPORT: &str = "/api/meeting/{meeting_id}/whiteboards/{whiteboard_id}/export";
    let take_part = Access::Member(Action::TakePart);
    [
        Endpoint::get(WHITEBOARDS, "List whiteboards", take_part, list).query(TimeRange::read).description(
            "With `from` and `to`, lists the whiteboards that existed by `to` and were created or changed since the \
                occurrence before `from`, and the slides that were shown then. Slides with `planned_for` count only \
                when they were shown.",
        ),
        Endpoint::post(WHITEBOARDS, "Create a whiteboard", take_part, create).body(read_new).description(
            "Everyone who may draw can create whiteboards. To draw, use the `open_whiteboard` and `draw` \
                requests on `/ws`. With `annotates`, the whiteboard overlays a participant's shared screen, and is \
                deleted when they stop sharing. Each screen has at most one such whiteboard; if it already exists, \
                the response returns it. With `slides`, it shows the pages that are then added to it, and needs the \
                permission to share a screen instead.",
        ),
        Endpoint::get(WHITEBOARD, "Get a whiteboard", take_part, read),
        Endpoint::patch(WHITEBOARD, "Rename or show a whiteboard", take_part, update).body(read_patch).description(
            "Everyone who may draw can show and hide whiteboards. Hosts, co-hosts and the person who created it \
                can rename it. Slides are shown and turned only by hosts, presenters and the person who added them.",
        ),
        Endpoint::delete(WHITEBOARD, "Delete a whiteboard", take_part, delete).description(
            "Hosts and co-hosts can delete any whiteboard. Other participants can delete the whiteboards that \
                they created, and annotations on their own screen.",
        ),
        Endpoint::get(EXPORT, "Export a whiteboard as a file", take_part, export)
            .query(read_export)
            .media_types(&[MEDIA_TYPE, PICTURE_TYPE])
            .description(
                "Returns an Excalidraw file or an SVG image, each with the whiteboard's images embedded. \
                    Changes from the last second can be missing. Slides are exported one page at a time.",
            ),
    ]
}

async fn list(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<WhiteboardList>, Problem> {
    let time = parameters(query, |fields| Some(TimeRange::read(fields)))?;
    let state = request.check_read(consistency, ContentKind::Whiteboards.readers()).await?;
    let viewer = request.viewer(&state);
    let is_visible = |one: &&Whiteboard| viewer.sees(&state, *one);
    let is_in_time = |one: &&Whiteboard| {
        let was_shown = one.slides.as_ref().is_some_and(|slides| {
            let latest = if one.is_shown { Some(state.now()) } else { one.hidden_at };
            slides.earlier.values().copied().chain(latest.filter(|_| slides.page > 0)).any(|at| time.contains(at))
        });
        let was_used = || {
            time.overlaps(one.created_at, None)
                && time.from.is_none_or(|from| state.is_whiteboard_used_since(one, from))
        };
        !time.is_limited() || was_shown || one.planned_for.is_none() && was_used()
    };
    let listed = state.whiteboards(request.id).filter(is_visible).filter(is_in_time);
    let whiteboards = listed.map(|one| whiteboard_info(&state, one, viewer.participant, viewer.is_host)).collect();
    Ok(ApiResponse::new(state.revision(), WhiteboardList { whiteboards }))
}

async fn read(
    IdInMeeting(id): IdInMeeting<WhiteboardId>,
    request: ParticipantRequest,
    consistency: Consistency,
) -> Result<ApiResponse<WhiteboardView>, Problem> {
    let state = request.check_read(consistency, ContentKind::Whiteboards.readers()).await?;
    let view = WhiteboardView::new(&state, &request.viewer(&state), find(&request, &state, id)?);
    Ok(ApiResponse::new(state.revision(), view))
}

async fn create(
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<Created<ApiResponse<Option<WhiteboardView>>>, Problem> {
    let NewWhiteboard { name, is_shown, annotates, has_slides, planned_for } = body.read(read_new)?;
    let state = request.check(Action::TakePart).await?;
    // Each date has a limit of its own, so attendees could otherwise use up that of the series.
    if planned_for.is_some() {
        request.check_in(&state, Action::ManageActivities)?;
    }
    let me = request.participant(&state);
    // Require a participant record, except from hosts, who can prepare whiteboards without ever having joined.
    if me.is_none() && !request.viewer(&state).is_host {
        return Err(request.not_connected());
    }
    let (meeting, whiteboard) = (request.id, WhiteboardId::from_uuid(Uuid::now_v7()));
    let name = if annotates.is_some() { "" } else { name.as_deref().unwrap_or(DEFAULT_NAME) };
    let (name, creator, room) = (name.into(), me.map(|me| me.id), me.and_then(|me| me.room));
    let command = if has_slides {
        let planned_for = planned_for.map(|at| state.ruled_start(meeting, at));
        WhiteboardCommand::CreateSlides { meeting, whiteboard, name, creator, room, planned_for }
    } else {
        WhiteboardCommand::Create { meeting, whiteboard, name, creator, annotates, is_shown, room }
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
    let (name, is_shown, page) = body.read_update(read_patch)?;
    let (state, id) = state_with(&request, id).await?;
    let meeting = request.id;
    let me = request.participant(&state);
    let viewer = request.viewer(&state);
    let whiteboard = find(&request, &state, Some(id))?;
    if name.is_some() {
        check_owner(&state, whiteboard, &viewer)?;
    }
    let opens = is_shown == Some(true);
    let shows_slide = whiteboard.slides.is_some() && (opens || page.is_some());
    if whiteboard.slides.is_some() {
        // An acting host can take slides off the stage, but may not reveal their pages.
        if !may_present(&state, &viewer, whiteboard) && (shows_slide || !viewer.is_stand_in(&state)) {
            return Err(WhiteboardRejection::NotPresenter.into());
        }
    } else if page.is_some() {
        return Err(WhiteboardRejection::NotSlides.into());
    } else if !viewer.is_host {
        state.check_drawing(meeting, me.ok_or_else(|| request.not_connected())?.id)?;
    }
    let (name, room) = (name.map(Into::into), me.and_then(|me| me.room));
    let revision = if shows_slide {
        if name.is_some() {
            let rename = WhiteboardCommand::Update { meeting, whiteboard: id, name, is_shown: None, room };
            let context = request.requester.audit_context_of_part(1);
            request.app.propose(context, Some(meeting), Command::Whiteboard(rename)).await?;
        }
        let presenter = viewer.participant;
        propose(&request, WhiteboardCommand::ShowSlide { meeting, whiteboard: id, page, presenter, opens }).await?
    } else {
        propose(&request, WhiteboardCommand::Update { meeting, whiteboard: id, name, is_shown, room }).await?
    };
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
pub(super) fn find<'s>(
    request: &ParticipantRequest,
    state: &'s State,
    id: Option<WhiteboardId>,
) -> Result<&'s Whiteboard, Problem> {
    let viewer = request.viewer(state);
    let whiteboard = id.and_then(|id| state.whiteboard(request.id, id));
    let visible = whiteboard.filter(|one| viewer.sees(state, *one));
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
pub(super) async fn propose(request: &ParticipantRequest, command: WhiteboardCommand) -> Result<u64, Problem> {
    let context = request.requester.audit_context();
    Ok(request.app.propose(context, Some(request.id), Command::Whiteboard(command)).await?.revision)
}

/// Responds with the whiteboard's current state, or `null` if it was deleted in the meantime.
pub(super) fn respond(
    request: &ParticipantRequest,
    revision: u64,
    id: WhiteboardId,
) -> ApiResponse<Option<WhiteboardView>> {
    let state = request.app.directory().read_local();
    let view = |one| WhiteboardView::new(&state, &request.viewer(&state), one);
    ApiResponse::new(revision, state.whiteboard(request.id, id).map(view))
}

async fn export(
    IdInMeeting(id): IdInMeeting<WhiteboardId>,
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<FileResponse, Problem> {
    let (format, page) = parameters(query, read_export)?;
    let state = request.check_read(consistency, ContentKind::Whiteboards.readers()).await?;
    let id = find(&request, &state, id)?.id;
    if let Some(page) = page {
        find_page(&request, &state, Some(id), page, SlideSize::Small)?;
    }
    let (revision, viewer) = (state.revision(), request.viewer(&state));
    let (name, media_type, write): (_, _, fn(Export) -> _) = match format {
        Format::Excalidraw => ("whiteboard.excalidraw", MEDIA_TYPE, Export::into_file),
        Format::Svg => ("whiteboard.svg", PICTURE_TYPE, Export::into_picture),
    };
    let export = move || write(Export::of_page(state, &viewer, id, page));
    let body = streamed::export(&request.app, request.id, export).await?;
    Ok(download(name, media_type, revision, body))
}

/// Reads the format, and the page of a deck.
fn read_export(fields: &mut Fields<'_>) -> Option<(Format, Option<u16>)> {
    fields.about("format", "`excalidraw` (default), or `svg` for an image.");
    fields.about("page", "For slides: the page. Default: the one that was last shown, or else the first.");
    let formats = [("excalidraw", Format::Excalidraw), ("svg", Format::Svg)];
    Some((fields.choice("format", &formats).unwrap_or(Format::Excalidraw), read_number(fields, "page", SLIDES_MAX)))
}

fn read_new(fields: &mut Fields<'_>) -> Option<NewWhiteboard> {
    fields.about("name", "The title. Default: `Whiteboard`.");
    fields.about("shown", "Show the whiteboard to everyone in the caller's room, replacing any other.");
    fields.about("annotates", "The `id` of the participant whose shared screen is annotated.");
    fields.about("slides", "Create a whiteboard for slides. Attendees don't see it until it is shown.");
    fields.about("planned_for", "For `slides`: the start of the occurrence for which a host prepares them.");
    let new = NewWhiteboard {
        planned_for: fields.time("planned_for"),
        name: fields.text("name", 1..=MAX_NAME),
        is_shown: fields.boolean("shown").unwrap_or(false),
        annotates: fields.id("annotates", "participant"),
        has_slides: fields.boolean("slides").unwrap_or(false),
    };
    if new.has_slides && (new.is_shown || new.annotates.is_some()) {
        let message = "`slides` can't be combined with `shown` or `annotates`: add a page first, and then show it";
        fields.add_error("slides", "invalid", message);
    }
    Some(new)
}

/// Reads the new name, whether to show the whiteboard, and the page of a deck.
fn read_patch(fields: &mut Fields<'_>) -> Option<(Option<String>, Option<bool>, Option<u16>)> {
    fields.about("name", "The new title.");
    fields.about("shown", "Show the whiteboard to everyone in the caller's room, or hide it.");
    fields.about("page", "For slides: the page to turn to. Without `shown`, they must be shown already.");
    let (name, is_shown) = (fields.text("name", 1..=MAX_NAME), fields.boolean("shown"));
    let page = read_number(fields, "page", SLIDES_MAX);
    if page.is_some() && is_shown == Some(false) {
        fields.add_error("page", "invalid", "slides can't be turned and hidden at once: send either `page` or `shown`");
    }
    Some((name, is_shown, page))
}
