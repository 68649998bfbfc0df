//! `POST`: streams uploaded files to storage.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use axum::Extension;
use axum::body::{Body, Bytes};
use axum::extract::{FromRequest, Request};
use axum::http::HeaderMap;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_LENGTH};
use futures_util::{Stream, StreamExt, TryStreamExt};
use multer::Multipart;
use parking_lot::Mutex;
use plenary_directory::model::{FileId, FileInfo, ParticipantId, StoredObject, WhiteboardId};
use plenary_directory::state::{Command, FileCommand};
use uuid::Uuid;

use super::view::{SharedFile, UploadedFiles};
use super::{media_types, names};
use crate::auth::Action;
use crate::client_address::ClientAddress;
use crate::http::envelope::RequestContext;
use crate::http::fields::Fields;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem, shown_size};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Created};
use crate::input::encoding::{media_type, parameter};
use crate::limits::concurrency::Full;
use crate::ports::storage::{Content, StorageError};
use crate::transfers::Transfer;

/// The `Retry-After` time if the storage or this node is busy.
pub(crate) const RETRY_AFTER: Duration = Duration::from_secs(5);

/// The maximum number of files in a form.
const MAX_FILES: usize = 20;

/// The maximum size of the non-file data before, between or after a form's files. The limit is needed because the
/// parser buffers headers until they are complete.
const MAX_BESIDE_FILES: usize = 4_000_000;

/// The maximum size of a header within a form. Its parameters take twenty times as much once they are parsed.
const MAX_HEADER_BYTES: usize = 128 * 1024;

/// The content exceeds the maximum file size.
#[derive(Debug, thiserror::Error)]
#[error("the file is too large")]
struct TooLarge;

/// Reads the file name for an upload without a form, and the whiteboard that the file belongs to.
pub(crate) fn read_query(fields: &mut Fields<'_>) -> Option<(Option<String>, Option<WhiteboardId>)> {
    fields.about("name", "The file name, if the body is the content. Default: from `Content-Disposition`.");
    fields.about("whiteboard_id", "The `id` of the whiteboard that the file is for.");
    Some((fields.text("name", 1..=1000), fields.id("whiteboard_id", "whiteboard")))
}

/// The headers and body of an upload.
pub(crate) struct UploadBody {
    pub(crate) headers: HeaderMap,
    pub(crate) body: Body,
}

impl<S: Send + Sync> FromRequest<S> for UploadBody {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &S) -> Result<Self, Problem> {
        let (parts, body) = request.into_parts();
        Ok(Self { headers: parts.headers, body })
    }
}

/// Stores the files of a request in the meeting. Their owner can then send them with a message.
pub(crate) async fn upload(
    request: ParticipantRequest,
    address: ClientAddress,
    query: Parameters,
    Extension(context): Extension<RequestContext>,
    UploadBody { headers, body }: UploadBody,
) -> Result<Created<ApiResponse<UploadedFiles>>, Problem> {
    let (name, whiteboard) = parameters(query, read_query)?;
    let state = request.check(Action::UseChat).await?;
    let participant = request.participant(&state).ok_or_else(|| request.not_connected())?.id;
    state.check_sharing(request.id, participant, whiteboard)?;
    let _place = request.app.uploads.take(participant.to_string()).map_err(too_many)?;
    let length = headers.get(CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
    // Allow for the overhead of a multipart form.
    request.check_size(length.unwrap_or(0).saturating_sub(10_000))?;
    let _lease = request.app.settings.transfers.admit(&address, Transfer::Upload(length))?;
    let mut uploads = Uploads {
        request: &request,
        context: &context,
        address,
        participant,
        whiteboard,
        files: Vec::new(),
        revision: 0,
    };
    let mut has_text = false;
    if let Some(boundary) = form_boundary(&headers)? {
        let beside_files = Arc::<AtomicUsize>::default();
        let mut form = Multipart::new(form_body(body, Arc::clone(&beside_files)), boundary);
        while let Some(field) =
            form.next_field().await.map_err(|error| malformed_form(&error, has_text || !uploads.files.is_empty()))?
        {
            if field.headers().values().any(|value| value.len() > MAX_HEADER_BYTES) {
                let message =
                    format!("a header in the form has over {MAX_HEADER_BYTES} bytes: use a shorter file name");
                return Err(Problem::of_field(Code::ValidationFailed, "file", "too_large", message));
            }
            // Skip form fields without a file name, such as the submit button.
            let Some(name) = field.headers().get(CONTENT_DISPOSITION).and_then(names::name_in) else {
                has_text = true;
                continue;
            };
            if uploads.files.len() == MAX_FILES {
                let message = format!("a form can have at most {MAX_FILES} files: send the others in another request");
                return Err(Problem::of_field(Code::ValidationFailed, "file", "too_many", message));
            }
            let (declared, beside_files) = (media_type(field.headers()), Arc::clone(&beside_files));
            let content = field.inspect(move |_| beside_files.store(0, Ordering::Relaxed));
            uploads.add(&name, declared, content, None).await?;
        }
    } else if length != Some(0) || name.is_some() {
        let name = name.or_else(|| headers.get(CONTENT_DISPOSITION).and_then(names::name_in)).unwrap_or_default();
        uploads.add(&name, media_type(&headers), body.into_data_stream(), length).await?;
    }
    let Uploads { files, revision, .. } = uploads;
    if files.is_empty() {
        let message = if has_text {
            "no field of the form has a `filename`, so the form has no file: give the file a name, or with curl, \
                write `-F file=@PATH`"
        } else {
            "there is no file in the request: send its content as the body, or a form with a field `file`"
        };
        return Err(Problem::of_field(Code::ValidationFailed, "file", "required", message));
    }
    let text = if files.len() == 1 { "File uploaded" } else { "Files uploaded" };
    Ok(Created(ApiResponse::new(revision, UploadedFiles { files }).with_message(text)))
}

/// The files of one request.
struct Uploads<'r> {
    request: &'r ParticipantRequest,
    context: &'r RequestContext,
    address: ClientAddress,
    participant: ParticipantId,
    whiteboard: Option<WhiteboardId>,
    /// The files stored so far.
    files: Vec<Option<SharedFile>>,
    revision: u64,
}

impl Uploads<'_> {
    /// Stores a file's content and then its record. `length` is the content's size, if it is known.
    async fn add<E>(
        &mut self,
        name: &str,
        declared: Option<String>,
        content: impl Stream<Item = Result<Bytes, E>> + Send + 'static,
        length: Option<u64>,
    ) -> Result<(), Problem>
    where
        E: Into<Box<dyn std::error::Error + Send + Sync>> + 'static,
    {
        let (request, name) = (self.request, names::clean(name));
        let app = &request.app;
        // The storage's buffers count only from now on, and a form's client chooses when that is.
        drop(app.settings.transfers.admit(&self.address, Transfer::Upload(Some(0)))?);
        let start = Arc::<Mutex<Vec<u8>>>::default();
        let content = with_start_in(Arc::clone(&start), limited(content, app.settings.largest_file));
        let object = app.services.storage.write(content, length).await.map_err(|error| request.explain(error))?;
        let media_type = media_types::of_file(declared.as_deref(), &name, &start.lock());
        let info = FileInfo { id: FileId::from_uuid(Uuid::now_v7()), media_type, name, size: object.size };
        // Include the content's hash in the idempotency check.
        self.context.hash_content(&object.sha256);
        self.record(info, object).await
    }

    async fn record(&mut self, info: FileInfo, object: StoredObject) -> Result<(), Problem> {
        let request = self.request;
        let (app, meeting, participant, id) = (&request.app, request.id, self.participant, info.id);
        let quota = app.settings.storage_quota;
        let (file, object) = (Arc::new(info), Arc::new(object));
        let command =
            Command::File(FileCommand::Add { meeting, participant, file, object, quota, whiteboard: self.whiteboard });
        let part = self.files.len() as u128;
        let written = app.propose(request.requester.audit_context_of_part(part), Some(meeting), command).await?;
        let state = app.directory().read_local();
        let known = request.requester.id_created_by_part(&state, part);
        let file = state.file(meeting, known.map_or(id, FileId::from_uuid));
        // The file is missing if the meeting was deleted in the meantime.
        self.files.push(file.map(|file| SharedFile::new(&state, file)));
        self.revision = written.revision;
        Ok(())
    }
}

impl ParticipantRequest {
    /// Checks that a file of this size can currently be stored.
    pub(crate) fn check_size(&self, size: u64) -> Result<(), Problem> {
        let settings = &self.app.settings;
        // A limit of 0 disables uploads, even of empty files.
        if size > settings.largest_file || settings.largest_file == 0 {
            return Err(self.too_large());
        }
        let state = self.app.directory().read_local();
        state.check_new_content(self.id)?;
        Ok(state.check_storage(self.id, size, settings.storage_quota)?)
    }

    fn too_large(&self) -> Problem {
        let limit = self.app.settings.largest_file;
        if limit == 0 {
            return Problem::new(
                Code::AccessDenied,
                "the operator of this server has turned files off (`storage.file_mb`)",
            );
        }
        let message = format!("the maximum file size is {} (`storage.file_mb`): send a smaller one", shown_size(limit));
        Problem::of_field(Code::PayloadTooLarge, "file", "too_large", message)
    }

    /// Converts a storage error into the error response.
    fn explain(&self, error: StorageError) -> Problem {
        let is_too_large = |error: &io::Error| error.get_ref().is_some_and(|inner| inner.is::<TooLarge>());
        if matches!(&error, StorageError::Interrupted(cause) if is_too_large(cause)) {
            return self.too_large();
        }
        let is_cut_off = |error: &io::Error| {
            let of_form = error.get_ref().and_then(|inner| inner.downcast_ref::<multer::Error>());
            matches!(of_form, Some(multer::Error::IncompleteFieldData { .. }))
        };
        if matches!(&error, StorageError::Interrupted(cause) if is_cut_off(cause)) {
            let message = "the form ends mid-file: end it with CRLF and `--BOUNDARY--`, and send as many bytes as \
                `Content-Length` says";
            return Problem::of_field(Code::ValidationFailed, "body", "incomplete", message);
        }
        error.into()
    }
}

/// The multipart boundary, if the body is a form.
pub(crate) fn form_boundary(headers: &HeaderMap) -> Result<Option<String>, Problem> {
    if media_type(headers).as_deref() != Some("multipart/form-data") {
        return Ok(None);
    }
    // Some libraries don't quote a boundary that needs quotes, such as `----=_Part_0`. A boundary can't contain a
    // semicolon (RFC 2046 §5.1.1).
    parameter(headers, "boundary").map(Some).ok_or_else(|| {
        let message = "`Content-Type` has no `boundary`: for a form, let your HTTP library set this header; if the body \
                is the file itself, send its type";
        Problem::of_field(Code::ValidationFailed, "Content-Type", "malformed", message)
    })
}

/// Streams the body of a form. `beside_files` counts the bytes since the last chunk of file content. The stream fails
/// if that count exceeds [`MAX_BESIDE_FILES`].
fn form_body(body: Body, beside_files: Arc<AtomicUsize>) -> impl Stream<Item = io::Result<Bytes>> + Send + 'static {
    body.into_data_stream().map(move |part| {
        let part = part.map_err(io::Error::other)?;
        if beside_files.fetch_add(part.len(), Ordering::Relaxed) > MAX_BESIDE_FILES {
            return Err(io::Error::other(
                "it has too much data outside its files, which are the fields with a `filename`",
            ));
        }
        Ok(part)
    })
}

/// A stream that fails if the content exceeds `limit` bytes.
fn limited<E>(content: impl Stream<Item = Result<Bytes, E>> + Send + 'static, limit: u64) -> Content
where
    E: Into<Box<dyn std::error::Error + Send + Sync>> + 'static,
{
    let mut left = limit;
    let parts = content.map(move |part| {
        let part = part.map_err(io::Error::other)?;
        left = left.checked_sub(part.len() as u64).ok_or_else(|| io::Error::other(TooLarge))?;
        Ok(part)
    });
    parts.boxed()
}

/// Copies the first bytes of the content to `start`, for detecting its media type.
fn with_start_in(start: Arc<Mutex<Vec<u8>>>, content: Content) -> Content {
    let copy = move |part: &Bytes| {
        let mut start = start.lock();
        let missing = media_types::SIGNATURE_BYTES - start.len();
        start.extend(part.iter().take(missing));
    };
    content.inspect_ok(copy).boxed()
}

/// The error for a file that did not arrive completely.
pub(crate) fn incomplete() -> Problem {
    let message = "the file did not arrive completely: send it again, with as many bytes as `Content-Length` says";
    Problem::of_field(Code::ValidationFailed, "body", "incomplete", message)
}

/// `has_begun` says whether a field has been read, which shows that the boundary is right.
pub(crate) fn malformed_form(error: &multer::Error, has_begun: bool) -> Problem {
    let is_incomplete = matches!(error, multer::Error::IncompleteStream);
    let message = if is_incomplete && has_begun {
        "the form ends too early: end it with the line `--BOUNDARY--`".to_owned()
    } else if is_incomplete {
        "no field of the form begins with the `boundary` of `Content-Type`: let your HTTP library generate the form \
         and the header, and end lines with CRLF"
            .to_owned()
    } else {
        let cause = std::error::Error::source(error).map_or_else(|| error.to_string(), ToString::to_string);
        format!("the form can't be read ({cause}): send `multipart/form-data` as browsers do (RFC 7578)")
    };
    Problem::of_field(Code::ValidationFailed, "body", "malformed", message)
}

pub(crate) fn too_many(full: Full) -> Problem {
    let (code, message) = match full {
        Full::Caller => {
            (Code::RateLimitExceeded, "you are already uploading several files: wait until one is complete")
        }
        Full::Node => (Code::NodeFull, "too many files are being uploaded: try again after the time in `Retry-After`"),
    };
    Problem { retry_after: Some(RETRY_AFTER), ..Problem::new(code, message) }
}
