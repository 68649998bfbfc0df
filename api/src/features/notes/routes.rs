//! `/api/meeting/:meeting_id/notes`: shared notes. People edit them over signalling.

use std::sync::Arc;

use plenary_directory::model::{NotesId, Permission};
use plenary_directory::state::{Command, ContentKind, Notes, NotesCommand, NotesRejection, State};
use plenary_protocol::NotesInfo;

use super::markdown;
use super::text::{Line, Text};
use super::view::{NotesList, NotesView, notes_info};
use crate::auth::Action;
use crate::http::body::JsonObject;
use crate::http::caller::IdInMeeting;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::file::download;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, FileResponse, MessageResponse};
use crate::http::revision::Consistency;
use crate::http::time_range::TimeRange;

const MEDIA_TYPE: &str = "text/markdown; charset=utf-8";

pub(crate) fn endpoints() -> [Endpoint; 5] {
    const ALL: &str = "/api/meeting/{meeting_id}/notes";
    const NOTES: &str = "/api/meeting/{meeting_id}/notes/{notes_id}";
    const EXPORT: &str = "/api/meeting/{meeting_id}/notes/{notes_id}/export";
    let take_part = Access::Member(Action::TakePart);
    [
        Endpoint::get(ALL, "List shared notes", take_part, list).query(TimeRange::read).description(
            "Each room has one document for each occurrence. To start and edit it, use the `open_notes` and \
                `edit_notes` requests on `/ws`. With `from` and `to`, lists the notes that ended in that time, or that \
                are in use now and began by `to`.",
        ),
        Endpoint::get(NOTES, "Get shared notes with their text", take_part, read)
            .description("Edits from the last seconds can be missing."),
        Endpoint::patch(NOTES, "Show or hide shared notes", take_part, update).body(read_patch).description(
            "Hosts and co-hosts can put notes on the stage, and so can those in their room who may share a screen.",
        ),
        Endpoint::delete(NOTES, "Delete shared notes", Access::Member(Action::ManageStoredData), delete)
            .description("A room whose notes are in use starts new ones."),
        Endpoint::get(EXPORT, "Export shared notes as Markdown", take_part, export).media_types(&[MEDIA_TYPE]),
    ]
}

async fn list(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<NotesList>, Problem> {
    let time = parameters(query, |fields| Some(TimeRange::read(fields)))?;
    let state = request.check_read(consistency, ContentKind::Notes.readers()).await?;
    let (viewer, is_live) =
        (request.viewer(&state), state.meeting(request.id).is_some_and(|one| one.ended_at.is_none()));
    let is_in_time = |one: &&Notes| match one.closed_at {
        Some(at) => time.contains(at),
        None => {
            !time.is_limited() || is_live && time.overlaps(one.created_at, None) && time.overlaps(state.now(), None)
        }
    };
    let listed = state.all_notes(request.id).filter(is_in_time).filter(|one| viewer.sees(&state, *one));
    Ok(ApiResponse::new(state.revision(), NotesList { notes: listed.map(|one| notes_info(&state, one)).collect() }))
}

async fn read(
    IdInMeeting(id): IdInMeeting<NotesId>,
    request: ParticipantRequest,
    consistency: Consistency,
) -> Result<ApiResponse<NotesView>, Problem> {
    let state = request.check_read(consistency, ContentKind::Notes.readers()).await?;
    let notes = find(&request, &state, id)?;
    let lines = merge(&request, &state, notes.id, |lines| lines).await?;
    Ok(ApiResponse::new(state.revision(), NotesView { info: notes_info(&state, notes), lines }))
}

async fn export(
    IdInMeeting(id): IdInMeeting<NotesId>,
    request: ParticipantRequest,
    consistency: Consistency,
) -> Result<FileResponse, Problem> {
    let state = request.check_read(consistency, ContentKind::Notes.readers()).await?;
    let text = merge(&request, &state, find(&request, &state, id)?.id, |lines| markdown::write(&lines)).await?;
    Ok(download("notes.md", MEDIA_TYPE, state.revision(), text.into()))
}

async fn merge<T: Send + 'static>(
    request: &ParticipantRequest,
    state: &Arc<State>,
    id: NotesId,
    finish: fn(Vec<Line>) -> T,
) -> Result<T, Problem> {
    let state = Arc::clone(state);
    Ok(request.app.exports.run_for(request.id.to_string(), move || finish(Text::of(&state, id).lines())).await?)
}

async fn update(
    IdInMeeting(id): IdInMeeting<NotesId>,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<ApiResponse<NotesInfo>, Problem> {
    let is_shown = body.read(read_patch)?;
    let state = request.check(Action::TakePart).await?;
    let (meeting, notes) = (request.id, find(&request, &state, id)?);
    if !request.viewer(&state).is_host {
        let me = request.participant(&state).filter(|me| me.session.is_some() && me.room == notes.room);
        let me =
            me.ok_or_else(|| Problem::new(Code::AccessDenied, "only hosts and people in their room can show notes"))?;
        state.check_permission(meeting, Some(me.id), Permission::ShareScreen)?;
    }
    let revision = propose(&request, NotesCommand::Show { meeting, notes: notes.id, is_shown }).await?;
    Ok(ApiResponse::new(revision, NotesInfo { shown: is_shown, ..notes_info(&state, notes) })
        .with_message("Notes updated"))
}

/// Succeeds if the notes are already gone, for example because the request is a retry.
async fn delete(
    IdInMeeting(id): IdInMeeting<NotesId>,
    request: ParticipantRequest,
) -> Result<MessageResponse, Problem> {
    request.check(Action::ManageStoredData).await?;
    let command = NotesCommand::Delete { meeting: request.id, notes: id.ok_or(NotesRejection::NotFound)? };
    Ok(MessageResponse::new(propose(&request, command).await?, "Notes deleted"))
}

/// Notes that the caller may not read cause the same error as those that don't exist.
fn find<'s>(request: &ParticipantRequest, state: &'s State, id: Option<NotesId>) -> Result<&'s Notes, Problem> {
    let notes = id.and_then(|id| state.notes(request.id, id));
    notes.filter(|one| request.viewer(state).sees(state, *one)).ok_or_else(|| NotesRejection::NotFound.into())
}

async fn propose(request: &ParticipantRequest, command: NotesCommand) -> Result<u64, Problem> {
    let context = request.requester.audit_context();
    Ok(request.app.propose(context, Some(request.id), Command::Notes(command)).await?.revision)
}

fn read_patch(fields: &mut Fields<'_>) -> Option<bool> {
    fields.about("shown", "Show the notes on the stage of their room, or take them off.");
    let is_shown = fields.boolean("shown");
    fields.require("shown", is_shown)
}
