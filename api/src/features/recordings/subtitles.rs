//! `GET …/recordings/:recording_id/subtitles`: the transcript as a text track, for everyone who may play the recording.

use axum::response::Response;

use super::content::finish;
use super::cuts::timeline_of_composite;
use super::file_request::FileRequest;
use super::files::FileSources;
use super::media::{composed_index_of, index_of};
use crate::http::problem::Problem;
use crate::http::response::StoredFile;
use crate::http::revision::Consistency;
use crate::http::streamed;

/// The last segment of the route, which is also what its keys are for.
pub(crate) const SUBTITLES: &str = "subtitles";

pub(super) async fn read(request: FileRequest, consistency: Consistency) -> Result<StoredFile, Problem> {
    let (app, (state, recording, watcher)) = (&request.reader.app, request.find(SUBTITLES, consistency).await?);
    let (index, composed) =
        (index_of(app, &state, &recording).await?, composed_index_of(app, &state, &recording).await?);
    let [index, composed] = [index, composed].map(|whole| timeline_of_composite(&recording, &whole));
    let write = move || {
        FileSources { state: &state, recording: &recording, index: &index, composed: Some(&composed), watcher }
            .subtitles()
    };
    let body = streamed::export(app, request.reader.meeting, write).await?;
    Ok(finish(Response::new(body), "transcript.vtt", "text/vtt; charset=utf-8"))
}
