//! `/api/meeting/:meeting_id/files`: the files that people share in the chat, and images on whiteboards.

use plenary_directory::model::{File, FileId};
use plenary_directory::state::{Command, ContentKind, FileCommand, FileRejection, Readable};

pub(crate) use super::media_types::image_type;
use super::view::{FileList, SharedFile};
use crate::auth::Action;
use crate::http::caller::IdInMeeting;
use crate::http::endpoint::{Access, Endpoint, LimitedAction};
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, MessageResponse, Paged};
use crate::http::revision::Consistency;
use crate::http::time_range::TimeRange;
use crate::ports::storage::StorageError;

const UPLOAD_DESCRIPTION: &str = "Send the content as the body, with its name in `name` and its type in \
    `Content-Type`, or send a form (`multipart/form-data`) with one or more files. A file is private until a chat \
    message lists its id in `files`; unsent files are deleted after a day. With `whiteboard_id`, the file is an image \
    on that whiteboard: it is visible to everyone, and is deleted with the whiteboard. GET …/files returns the size \
    limit and the meeting's remaining storage.";

const READ_DESCRIPTION: &str = "Returns the content, or a part of it with `Range`. Browsers display images and \
    download all other files. `Repr-Digest` (RFC 9530) has the SHA-256 hash of the whole file.";

const LINK_DESCRIPTION: &str = "Returns a URL from which a browser can download the file without a token. The URL is \
    for the caller only, and expires after five minutes.";

pub(crate) fn endpoints() -> [Endpoint; 5] {
    const FILES: &str = "/api/meeting/{meeting_id}/files";
    const FILE: &str = "/api/meeting/{meeting_id}/files/{file_id}";
    const LINK: &str = "/api/meeting/{meeting_id}/files/{file_id}/link";
    let use_chat = Access::Member(Action::UseChat);
    [
        Endpoint::get(FILES, "List files", use_chat, list).query(read_list).description(
            "Lists the files in the chat messages that the caller can read, and the caller's own unsent files.",
        ),
        Endpoint::post(FILES, "Upload files", use_chat, super::upload::upload)
            .query(super::upload::read_query)
            .takes_file()
            .limited_as(LimitedAction::Message)
            .description(UPLOAD_DESCRIPTION),
        Endpoint::get(FILE, "Get the content of a file", Access::Custom(Action::UseChat), super::download::read)
            .description(READ_DESCRIPTION),
        Endpoint::delete(FILE, "Delete a file", use_chat, delete).description(
            "Hosts and co-hosts can delete every file that is not private, other participants only their own. \
                The file is also removed from its message.",
        ),
        Endpoint::get(LINK, "Get a link to a file", use_chat, super::download::link).description(LINK_DESCRIPTION),
    ]
}

fn read_list(fields: &mut Fields<'_>) -> Option<(TimeRange, Page<FileId>)> {
    Some((TimeRange::read(fields), Page::read_or_all(fields)))
}

/// `GET`: lists files, oldest first.
async fn list(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<FileList>, Problem> {
    let (time, page) = parameters(query, read_list)?;
    let state = request.check_read(consistency, ContentKind::Files.readers()).await?;
    let settings = &request.app.settings;
    let viewer = request.viewer(&state);
    let is_visible = File::filter(&state, &viewer);
    // A file can be uploaded before an occurrence and sent during it.
    let sent_at = |file: &File| Some(state.message_at(file.meeting, file.message?)?.sent_at);
    let is_in_time = |file: &File| time.contains(sent_at(file).unwrap_or(file.uploaded_at));
    let later = state
        .files_after(request.id, page.after().copied())
        .filter(|file| file.whiteboard.is_none() && is_in_time(file) && is_visible(file));
    let (files, next) = page.take_from(later, |file| file.info.id);
    let free = state.free_storage(request.id, settings.storage_quota);
    let data = FileList {
        files: files.into_iter().map(|file| SharedFile::new(&state, file)).collect(),
        max_file_bytes: settings.largest_file.min(free.unwrap_or(u64::MAX)),
        free_bytes: free,
    };
    Ok(ApiResponse::new(state.revision(), data).with_next_cursor(next))
}

/// `DELETE …/:file_id`
async fn delete(
    IdInMeeting(file): IdInMeeting<FileId>,
    request: ParticipantRequest,
) -> Result<MessageResponse, Problem> {
    let state = request.check(Action::UseChat).await?;
    let (meeting, file) = (request.id, file.ok_or(FileRejection::NotFound)?);
    let participant = request.participant(&state).map(|me| me.id);
    let is_own = state.file(meeting, file).is_some_and(|one| Some(one.participant) == participant);
    let is_host = !is_own && request.may_delete(|state| Some(state.file(meeting, file)?.uploaded_at)).await;
    let command = Command::File(FileCommand::Delete { meeting, file, participant, is_host });
    let written = request.app.propose(request.requester.audit_context(), Some(meeting), command).await?;
    Ok(MessageResponse::new(written.revision, "File deleted"))
}

impl From<StorageError> for Problem {
    fn from(error: StorageError) -> Self {
        match error {
            StorageError::Full(reason) => Self::new(Code::InsufficientStorage, reason),
            StorageError::Unavailable(reason) => {
                let message = format!("{reason}: try again after the time in `Retry-After`");
                Self { retry_after: Some(super::upload::RETRY_AFTER), ..Self::new(Code::StorageUnavailable, message) }
            }
            StorageError::Interrupted(_) => super::upload::incomplete(),
        }
    }
}
