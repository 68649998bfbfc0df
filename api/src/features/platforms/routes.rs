//! `/api/meeting/:meeting_id/platform`: what a learning platform has sent for a meeting.

use axum::http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::http::{HeaderValue, StatusCode};
use plenary_directory::model::FileId;
use plenary_directory::state::{Command, PlatformCommand, State, WhiteboardCommand};

use super::view::{DocumentDeck, PlatformRoom, deck_of};
use crate::auth::Action;
use crate::features::files::names;
use crate::http::body::JsonObject;
use crate::http::caller::IdInMeeting;
use crate::http::content::ContentRequest;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::file::POLICY;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, MessageResponse, StoredFile};
use crate::http::revision::Consistency;

/// A document has pages that were not shown yet, so acting hosts don't get it.
const MANAGE: Action = Action::ManageStoredData;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    const ROOM: &str = "/api/meeting/{meeting_id}/platform";
    const DOCUMENT: &str = "/api/meeting/{meeting_id}/platform/documents/{document_id}";
    const DECK: &str = "/api/meeting/{meeting_id}/platform/documents/{document_id}/deck";
    let hosts = Access::Member(MANAGE);
    vec![
        Endpoint::get(ROOM, "Get what a learning platform has sent", Access::Member(Action::TakePart), read)
            .description("`null` unless a learning platform has created the meeting, and it has not ended."),
        Endpoint::get(DOCUMENT, "Download a platform's document", hosts, download),
        Endpoint::put(DECK, "Create the deck for a platform's document", hosts, create_deck)
            .body(read_name)
            .description("Has no effect if the deck exists. Add its slides, and then delete the document."),
        Endpoint::delete(DOCUMENT, "Delete a platform's document", hosts, delete),
    ]
}

async fn read(
    request: ParticipantRequest,
    consistency: Consistency,
) -> Result<ApiResponse<Option<PlatformRoom>>, Problem> {
    let state = request.check_read(consistency, Action::TakePart).await?;
    let room = PlatformRoom::new(&state, request.id, request.may(&state, MANAGE), request.app.services.clock.now());
    Ok(ApiResponse::new(state.revision(), room))
}

async fn download(
    IdInMeeting(id): IdInMeeting<FileId>,
    request: ParticipantRequest,
    consistency: Consistency,
    wanted: ContentRequest,
) -> Result<StoredFile, Problem> {
    let state = request.check_read(consistency, MANAGE).await?;
    let unready = || Problem::new(Code::NotFound, "this document has no content: check its `status`");
    let object = state.object(request.id, find(&request, &state, id)?).ok_or_else(unready)?.clone();
    drop(state);
    let (tag, storage) = (names::hex(&object.sha256[..16]), &request.app.downloads);
    let mut response = wanted.respond(&tag, object.size, |range| storage.read(object.clone(), range)).await?;
    if response.status() != StatusCode::RANGE_NOT_SATISFIABLE {
        let headers = [(CONTENT_TYPE, "application/octet-stream"), (CONTENT_SECURITY_POLICY, POLICY)];
        response.headers_mut().extend(headers.map(|(name, value)| (name, HeaderValue::from_static(value))));
    }
    Ok(StoredFile(response))
}

async fn create_deck(
    IdInMeeting(id): IdInMeeting<FileId>,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<ApiResponse<DocumentDeck>, Problem> {
    let name = body.read(read_name)?.into();
    let (meeting, whiteboard) = (request.id, deck_of(find(&request, &*request.check(MANAGE).await?, id)?));
    let command =
        WhiteboardCommand::CreateSlides { meeting, whiteboard, name, creator: None, room: None, planned_for: None };
    let state = match request.write(MANAGE, Command::Whiteboard(command)).await {
        Ok((state, _)) => state,
        Err(problem) => {
            let state = request.app.directory().read_linearizable().await?;
            state.whiteboard(meeting, whiteboard).ok_or(problem)?;
            state
        }
    };
    Ok(ApiResponse::new(state.revision(), DocumentDeck { id: whiteboard }))
}

async fn delete(IdInMeeting(id): IdInMeeting<FileId>, request: ParticipantRequest) -> Result<MessageResponse, Problem> {
    let document = find(&request, &*request.check(MANAGE).await?, id)?;
    let command = PlatformCommand::DeleteDocument { meeting: request.id, document };
    let (_, written) = request.write(MANAGE, Command::Platform(command)).await?;
    Ok(MessageResponse::new(written.revision, "Document deleted"))
}

fn find(request: &ParticipantRequest, state: &State, id: Option<FileId>) -> Result<FileId, Problem> {
    let message = "there is no such document: another host may have turned it into slides already";
    id.filter(|id| state.document(request.id, *id).is_some()).ok_or_else(|| Problem::new(Code::NotFound, message))
}

fn read_name(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("name", "The name of the deck.");
    let name = fields.text("name", 1..=100);
    fields.require("name", name)
}
