//! `GET …/files/:file_name`: the content of a track or another file of a recording.

use std::future::ready;
use std::sync::Arc;

use axum::extract::{FromRequestParts, Path};
use axum::http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use plenary_directory::model::{Composition, Recording, RecordingAccess, RecordingId};
use plenary_directory::state::RecordingRejection;

use super::files::{COMPOSED, FileSources, Subject};
use super::media::{composed_index_of, index_of};
use super::reader::Reader;
use super::saved_name::{SavedFile, saved_name};
use super::summary::composed_file;
use super::track::{memory_of_download, read_file};
use crate::app::App;
use crate::auth::{RecordingLink, TokenError};
use crate::client_address::ClientAddress;
use crate::features::files::names::disposition;
use crate::features::whiteboards::timeline;
use crate::http::caller::count_anonymous;
use crate::http::content::{ContentRequest, key_of_link};
use crate::http::problem::{Code, Problem};
use crate::http::response::StoredFile;
use crate::http::revision::Consistency;
use crate::http::streamed;
use crate::input;

/// Sandboxes the file if a browser displays it: no scripts, no external resources, and no access to this origin.
const POLICY: &str = "default-src 'none'; media-src 'self'; style-src 'unsafe-inline'; sandbox";

/// Extracts the requested file and the caller's credentials.
pub(crate) struct FileRequest {
    recording: RecordingId,
    file: String,
    reader: Reader,
    /// Whether the request can come from a media element: it uses a link, and no browser opens or saves that link.
    is_for_player: bool,
}

impl FromRequestParts<App> for FileRequest {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let path = Path::<(String, String, String)>::from_request_parts(parts, app).await;
        let Path((meeting, recording, file)) = path.map_err(|_| Problem::meeting_not_found())?;
        let meeting = input::id(&meeting).ok_or_else(Problem::meeting_not_found)?;
        let recording = input::id(&recording).ok_or(RecordingRejection::NotFound)?;
        let key = key_of_link(parts);
        let is_for_player = key.is_some() && parts.headers.get("sec-fetch-mode").is_none_or(|mode| mode != "navigate");
        let reader = match key {
            None => Reader::from_request_parts(parts, app).await?,
            Some(key) => {
                let Ok(address) = ClientAddress::from_request_parts(parts, app).await;
                count_anonymous(app, address)?;
                let is_it =
                    |link: &RecordingLink| link.meeting == meeting && link.recording == recording && link.file == file;
                let link = app.tokens.verify_recording_link(&key).map_err(|error| {
                    let message = if error == TokenError::Expired {
                        "this link has expired: get a new one with GET …/recordings/:recording_id"
                    } else {
                        "the `key` of this link is not valid: copy the whole `url` from GET …/recordings/:recording_id"
                    };
                    Problem::of_field(Code::TokenExpired, "key", "expired", message)
                })?;
                if !is_it(&link) {
                    let message = "this `key` is for another file: use the `url` that GET …/recordings/:recording_id has for \
                        each file";
                    return Err(Problem::of_field(Code::InvalidToken, "key", "invalid", message));
                }
                Reader::of_file_link(app, meeting, link.watcher).await
            }
        };
        Ok(Self { recording, file, reader, is_for_player })
    }
}

pub(crate) async fn read(
    request: FileRequest,
    consistency: Consistency,
    wanted: ContentRequest,
) -> Result<StoredFile, Problem> {
    let (state, recording, watcher) = request.reader.find(consistency, Some(request.recording)).await?;
    let app = &request.reader.app;
    let is_played = request.file == COMPOSED && request.is_for_player;
    if !is_played && !watcher.may(RecordingAccess::Download, &state, &recording) {
        let message = "you may play this recording, but not download it: open its `page_url`, or ask a host";
        return Err(Problem::new(Code::AccessDenied, message));
    }
    let index = index_of(app, &state, &recording).await?;
    let storage = &app.downloads;
    let track = index.tracks().iter().find(|track| track.file_name() == request.file);
    let whiteboard = index.whiteboards().iter().find(|whiteboard| whiteboard.file_name() == request.file);
    let track = track.map(|track| (track.file(), SavedFile::Track(track), track.media_type()));
    let whiteboard = whiteboard.map(|one| (one.file(), SavedFile::Timeline(one), timeline::MEDIA_TYPE));
    if let Some((file, saved, media_type)) = track.or(whiteboard) {
        if !watcher.may(RecordingAccess::Tracks, &state, &recording) {
            let message = "you may not get the separate tracks of this recording: use `recording.mp4`, or ask a host";
            return Err(Problem::new(Code::AccessDenied, message));
        }
        let tag = format!("{}-{}", recording.index.map(|index| index.to_string()).unwrap_or_default(), request.file);
        let directory = Arc::clone(&app.archives) as _;
        let read = |range| ready(read_file(storage, &directory, &state, &recording, &file, range));
        let response = wanted.with_memory(memory_of_download(&file)).respond(&tag, file.len(), read).await?;
        let name = saved_name(&state, &recording, &index, &saved);
        return Ok(finish(response, &name, media_type));
    }
    let sources = FileSources { state: &state, recording: &recording, index: &index, composed: None, watcher };
    let file = sources.file(&request.file).ok_or_else(|| missing_file(&recording, &request.file))?;
    let name = saved_name(&state, &recording, &index, &SavedFile::Other(file));
    if let Some(composed) = composed_file(&recording).filter(|_| file.subject == Subject::Composed) {
        let object = state.object(recording.meeting, composed).cloned().ok_or_else(no_such_file)?;
        let (tag, size) = (composed.to_string(), object.size);
        let response = wanted.respond(&tag, size, |range| storage.read(object, range)).await?;
        return Ok(finish(response, &name, file.media_type()));
    }
    let composed =
        if file.has_times_of_video() { Some(composed_index_of(app, &state, &recording).await?) } else { None };
    let (state, index) = (Arc::clone(&state), Arc::clone(&index));
    let write = move || {
        FileSources { state: &state, recording: &recording, index: &index, composed: composed.as_deref(), watcher }
            .write(file)
    };
    let body = streamed::export(app, request.reader.meeting, write).await?;
    Ok(finish(Response::new(body), &name, file.media_type()))
}

fn no_such_file() -> Problem {
    let message = "this recording has no file with this name: GET …/recordings/:recording_id lists its `files`, `tracks` \
        and `whiteboards`";
    Problem::new(Code::FileNotFound, message)
}

/// The error for a name that is not among the recording's files.
fn missing_file(recording: &Recording, name: &str) -> Problem {
    if name == COMPOSED && matches!(recording.composition, Composition::Waiting | Composition::Composing { .. }) {
        return Problem::new(Code::FileNotFound, "the composite video is still being created: try again later");
    }
    no_such_file()
}

/// Adds the headers that browsers need for a file.
pub(super) fn finish(mut response: Response, name: &str, media_type: &'static str) -> StoredFile {
    if response.status() == StatusCode::RANGE_NOT_SATISFIABLE {
        return StoredFile(response);
    }
    let is_played = ["video/", "audio/", "text/vtt"].into_iter().any(|kind| media_type.starts_with(kind));
    let headers = response.headers_mut();
    headers.insert(CONTENT_DISPOSITION, disposition(if is_played { "inline" } else { "attachment" }, name));
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    // Browsers may cache the file, but must revalidate each time, so that access is checked again.
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
    StoredFile(response)
}
