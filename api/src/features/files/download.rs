//! Serves file content so that browsers never execute it. Only a few image formats keep their media type. All other
//! files are downloaded, and the content security policy blocks scripts.

use axum::extract::FromRequestParts;
use axum::http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, StatusCode};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use plenary_directory::model::{File, FileContent, FileId};
use plenary_directory::state::{ContentKind, FileRejection, State};

use super::names::{self, disposition};
use super::reading::read_file;
use super::routes::image_type;
use super::view::DownloadLink;
use crate::app::App;
use crate::auth::FileLink;
use crate::auth::credential::Credential;
use crate::client_address::ClientAddress;
use crate::http::access::find_state;
use crate::http::caller::{IdInMeeting, count_anonymous};
use crate::http::content::{ContentRequest, key_of_link};
use crate::http::file::POLICY;
use crate::http::origin::Site;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, StoredFile};
use crate::http::revision::Consistency;

/// The header that carries the file's hash (RFC 9530 §3).
const REPR_DIGEST: HeaderName = HeaderName::from_static("repr-digest");

/// Extracts the credentials of a download.
pub(crate) enum Reader {
    /// A bearer token.
    Caller(Box<ParticipantRequest>),
    /// A signed link from [`link`].
    Link(App, FileLink),
}

impl FromRequestParts<App> for Reader {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Some(key) = key_of_link(parts) else {
            return Ok(Self::Caller(Box::new(ParticipantRequest::from_request_parts(parts, app).await?)));
        };
        let Ok(address) = ClientAddress::from_request_parts(parts, app).await;
        count_anonymous(app, address)?;
        let link = app.tokens.verify_file_link(&key).map_err(|_| {
            let message = "this link has expired: go back to the meeting and download the file again";
            Problem::of_field(Code::TokenExpired, "key", "expired", message)
        })?;
        Ok(Self::Link(app.clone(), link))
    }
}

impl Reader {
    /// Finds a file that the reader may see.
    async fn find(&self, consistency: Consistency, id: Option<FileId>) -> Result<(File, FileContent), Problem> {
        let id = id.ok_or(FileRejection::NotFound)?;
        let found = |state: &State| self.check(state, id).map(drop);
        let state = match self {
            Self::Caller(request) => {
                request.check_read(consistency, ContentKind::Files.readers()).await?;
                find_state(&request.app, consistency, found).await?
            }
            Self::Link(app, _) => find_state(app, consistency, found).await?,
        };
        self.check(&state, id)
    }

    fn check(&self, state: &State, id: FileId) -> Result<(File, FileContent), Problem> {
        let meeting = match self {
            Self::Caller(request) => request.id,
            Self::Link(_, link) => link.meeting,
        };
        let is_readable = |file: &&File| match self {
            Self::Caller(request) => request.viewer(state).sees(state, *file),
            Self::Link(app, link) => link.file == id && is_valid(app, state, link, file),
        };
        let file = state.file(meeting, id).filter(is_readable).ok_or(FileRejection::NotFound)?;
        Ok((file.clone(), state.file_content(file).ok_or(FileRejection::NotFound)?))
    }
}

/// Whether the link's owner still has access to the file.
fn is_valid(app: &App, state: &State, link: &FileLink, file: &File) -> bool {
    let Some(meeting) = state.meeting(link.meeting) else { return false };
    let record = link.participant.and_then(|id| state.participant(link.meeting, id));
    let is_host = link.is_host && record.is_none_or(|one| one.assigned_role().can_moderate());
    Credential::FileLink(link, meeting, record).check(state, app.services.clock.now()).is_ok()
        && state.is_file_visible_to(file, link.participant, is_host)
}

/// `GET …/:file_id/link`: a URL for browsers.
pub(crate) async fn link(
    IdInMeeting(id): IdInMeeting<FileId>,
    request: ParticipantRequest,
    consistency: Consistency,
    site: Site,
) -> Result<ApiResponse<DownloadLink>, Problem> {
    let (app, now) = (request.app.clone(), request.app.services.clock.now());
    let state = request.check_read(consistency, ContentKind::Files.readers()).await?;
    let viewer = request.viewer(&state);
    let account = request.password_revision(&state).filter(|_| viewer.participant.is_none());
    let (file, _) = Reader::Caller(Box::new(request)).find(consistency, id).await?;
    let (meeting, file) = (file.meeting, file.info.id);
    let link = FileLink { meeting, file, participant: viewer.participant, is_host: viewer.is_host, account };
    let (key, expires_at) = app.tokens.issue_file_link(link, now)?;
    let url = site.link(&app, &format!("/api/meeting/{meeting}/files/{file}?key={key}"));
    Ok(ApiResponse::new(state.revision(), DownloadLink { url, expires_at }))
}

/// `GET …/:file_id`: the content.
pub(crate) async fn read(
    IdInMeeting(id): IdInMeeting<FileId>,
    reader: Reader,
    consistency: Consistency,
    wanted: ContentRequest,
) -> Result<StoredFile, Problem> {
    let (file, content) = reader.find(consistency, id).await?;
    let (app, is_link) = match &reader {
        Reader::Caller(request) => (&request.app, false),
        Reader::Link(app, _) => (app, true),
    };
    let (tag, digest) = (names::hex(&content.sha256[..16]), BASE64_STANDARD.encode(content.sha256));
    let (storage, size) = (&app.downloads, content.size);
    let mut response = wanted.respond(&tag, size, |range| read_file(app, storage, &file, content, range)).await?;
    if response.status() == StatusCode::RANGE_NOT_SATISFIABLE {
        return Ok(StoredFile(response));
    }
    let is_image = image_type(&file.info.media_type).is_some();
    // Signed links always download the file, because an inline image would replace the meeting page.
    let kind = if is_image && !is_link { "inline" } else { "attachment" };
    let media_type = if is_image { file.info.media_type.as_str() } else { "application/octet-stream" };
    let digest = format!("sha-256=:{digest}:");
    let headers = response.headers_mut();
    headers.insert(CONTENT_DISPOSITION, disposition(kind, &file.info.name));
    for (name, value) in [
        (CONTENT_TYPE, media_type),
        (CONTENT_SECURITY_POLICY, POLICY),
        // Browsers may cache the file, but must revalidate each time, so that access is checked again.
        (CACHE_CONTROL, "private, no-cache"),
        (REPR_DIGEST, &*digest),
    ] {
        headers.extend(HeaderValue::from_str(value).ok().map(|value| (name, value)));
    }
    Ok(StoredFile(response))
}
