//! `GET …/recordings/:recording_id/thumbnail`: the picture at the end of the composite video, or else one of the playback.

use std::ops::Range;
use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::response::Response;
use futures_util::TryStreamExt;
use plenary_directory::model::StoredObject;
use plenary_recording::thumbnail;

use super::content::finish;
use super::file_request::FileRequest;
use super::playback::{Source, picture};
use super::summary::composed_file;
use crate::http::content::ContentRequest;
use crate::http::problem::Problem;
use crate::http::response::StoredFile;
use crate::http::revision::Consistency;
use crate::ports::storage::{Storage, StorageError};

/// The last segment of the route, which is also what its keys are for.
pub(crate) const THUMBNAIL: &str = "thumbnail";

/// Having no thumbnail is no error, because lists ask for that of every recording.
pub(super) async fn read(
    request: FileRequest,
    consistency: Consistency,
    wanted: ContentRequest,
) -> Result<StoredFile, Problem> {
    let (app, (state, recording, _)) = (&request.reader.app, request.find(THUMBNAIL, consistency).await?);
    let storage = &*app.downloads;
    let mut response = Response::new(Body::empty());
    if let Some(file) = composed_file(&recording)
        && let Some(video) = state.object(recording.meeting, file)
        && let Some(picture) = locate(storage, video).await?
    {
        let read = |part: Range<u64>| storage.read(video.clone(), picture.start + part.start..picture.start + part.end);
        response = wanted.respond(&file.to_string(), picture.end - picture.start, read).await?;
    } else if composed_file(&recording).is_none()
        && let Some(picture) = picture(&Source::new(app, Arc::clone(&state), recording), wanted).await?
    {
        return Ok(picture);
    }
    Ok(finish(response, "thumbnail.jpg", "image/jpeg"))
}

async fn locate(storage: &dyn Storage, video: &StoredObject) -> Result<Option<Range<u64>>, StorageError> {
    let end = storage.read(video.clone(), thumbnail::trailer_of(video.size)).await?;
    let end: Vec<Bytes> = end.try_collect().await.map_err(StorageError::Interrupted)?;
    Ok(thumbnail::locate(video.size, &end.concat()))
}
