//! `GET …/files/:file_name`: the content of a track or another file of a recording.

use std::future::ready;
use std::sync::Arc;

use axum::http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use futures_util::TryFutureExt;
use plenary_directory::model::{Recording, RecordingAccess};

use super::cuts::{hidden_cuts, media_without, tag_of, timeline_for, timeline_of_composite};
use super::demand;
use super::file_request::FileRequest;
use super::files::{COMPOSED, FileSources, Subject};
use super::media::{composed_index_of, index_of};
use super::saved_name::{SavedFile, saved_name};
use super::summary::composed_file;
use super::track::{memory_of_download, read_file, while_current};
use crate::features::files::names::disposition;
use crate::features::whiteboards::timeline;
use crate::http::content::ContentRequest;
use crate::http::problem::{Code, Problem};
use crate::http::response::StoredFile;
use crate::http::revision::Consistency;
use crate::http::streamed;

/// Sandboxes the file if a browser displays it: no scripts, no external resources, and no access to this origin.
const POLICY: &str = "default-src 'none'; media-src 'self'; style-src 'unsafe-inline'; sandbox";

pub(crate) async fn read(
    request: FileRequest,
    consistency: Consistency,
    wanted: ContentRequest,
) -> Result<StoredFile, Problem> {
    let (state, recording, watcher) = request.find(&request.file, consistency).await?;
    let app = &request.reader.app;
    request.check_download(request.file == COMPOSED, watcher, &state, &recording)?;
    if request.file == COMPOSED {
        demand::request(app, &state, [&recording]).await;
    }
    let (index, hidden) = (index_of(app, &state, &recording).await?, hidden_cuts(&state, &recording, watcher));
    let media = media_without(&index, &hidden);
    let (storage, key) = (&app.downloads, (recording.meeting, recording.id));
    let track = media.tracks().iter().find(|track| track.file_name() == request.file);
    let whiteboard = media.whiteboards().iter().find(|whiteboard| whiteboard.file_name() == request.file);
    let track = track.map(|track| (track.file(), SavedFile::Track(track), track.media_type()));
    let whiteboard = whiteboard.map(|one| (one.file(), SavedFile::Timeline(one), timeline::MEDIA_TYPE));
    if let Some((file, saved, media_type)) = track.or(whiteboard) {
        if !watcher.may(RecordingAccess::Tracks, &state, &recording) {
            let message = "you may not get the separate tracks of this recording: use `recording.mp4`, or ask a host";
            return Err(Problem::new(Code::AccessDenied, message));
        }
        let tag = format!("{}-{}", recording.index.map(|index| index.to_string()).unwrap_or_default(), request.file);
        let tag = tag + &tag_of(&hidden);
        let directory = Arc::clone(&app.archives) as _;
        let cuts = (!watcher.sees_all(&state, recording.meeting)).then(|| recording.all_cuts());
        let is_current = move |one: &Recording| cuts.as_ref().is_none_or(|cuts| *cuts == one.all_cuts());
        let read = |range| {
            let content = read_file(storage, &directory, &state, &recording, &file, range);
            ready(content.map(|content| while_current(app, key, content, is_current)))
        };
        let response = wanted.with_memory(memory_of_download(&file)).respond(&tag, file.len(), read).await?;
        let name = saved_name(&state, &recording, &index, &saved);
        return Ok(finish(response, &name, media_type));
    }
    let index = timeline_for(&state, &recording, watcher, &index);
    let sources = FileSources { state: &state, recording: &recording, index: &index, composed: None, watcher };
    let file = sources.file(&request.file).ok_or_else(|| missing_file(&recording, &request.file))?;
    let name = saved_name(&state, &recording, &index, &SavedFile::Other(file));
    if let Some(composed) = composed_file(&recording).filter(|_| file.subject == Subject::Composed) {
        let object = state.object(recording.meeting, composed).cloned().ok_or_else(no_such_file)?;
        let (tag, size) = (composed.to_string(), object.size);
        let watch = |content| while_current(app, key, content, move |one| composed_file(one) == Some(composed));
        let response = wanted.respond(&tag, size, |range| storage.read(object, range).map_ok(watch)).await?;
        return Ok(finish(response, &name, file.media_type()));
    }
    let composed =
        if file.has_times_of_video() { Some(composed_index_of(app, &state, &recording).await?) } else { None };
    let composed = composed.map(|whole| timeline_of_composite(&recording, &whole));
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
    if name == COMPOSED && recording.composition.is_pending() {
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
