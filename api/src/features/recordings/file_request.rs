//! Requests for the content of a recording, with a token or with the key of a link.

use std::sync::Arc;

use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use plenary_directory::model::{Recording, RecordingAccess, RecordingId};
use plenary_directory::state::{RecordingRejection, State};

use super::reader::Reader;
use crate::app::App;
use crate::auth::TokenError;
use crate::auth::recordings::Watcher;
use crate::client_address::ClientAddress;
use crate::http::caller::count_anonymous;
use crate::http::content::key_of_link;
use crate::http::problem::{Code, Problem};
use crate::http::revision::Consistency;
use crate::input;

/// Extracts the requested file and the caller's credentials.
pub(crate) struct FileRequest {
    recording: RecordingId,
    /// Empty if the route has no such parameter.
    pub(super) file: String,
    /// What the key is for, if the request has one.
    pub(super) signed: Option<String>,
    pub(super) reader: Reader,
    /// Whether the request can come from a media element: it uses a link, and no browser opens or saves that link.
    is_for_player: bool,
}

impl FromRequestParts<App> for FileRequest {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let path = Path::<Vec<String>>::from_request_parts(parts, app).await;
        let Path(path) = path.map_err(|_| Problem::meeting_not_found())?;
        let [meeting, recording, file] = [0, 1, 2].map(|at| path.get(at).map_or("", String::as_str));
        let meeting = input::id(meeting).ok_or_else(Problem::meeting_not_found)?;
        let recording = input::id(recording).ok_or(RecordingRejection::NotFound)?;
        let key = key_of_link(parts);
        let is_for_player = key.is_some() && parts.headers.get("sec-fetch-mode").is_none_or(|mode| mode != "navigate");
        let (reader, signed) = match key {
            None => (Reader::from_request_parts(parts, app).await?, None),
            Some(key) => {
                let Ok(address) = ClientAddress::from_request_parts(parts, app).await;
                count_anonymous(app, address)?;
                let link = app.tokens.verify_recording_link(&key).map_err(|error| {
                    let message = if error == TokenError::Expired {
                        "this link has expired: get a new one with GET …/recordings/:recording_id"
                    } else {
                        "the `key` of this link is not valid: copy the whole `url` from GET …/recordings/:recording_id"
                    };
                    Problem::of_field(Code::TokenExpired, "key", "expired", message)
                })?;
                if link.meeting != meeting || link.recording != recording {
                    return Err(for_another_file());
                }
                (Reader::of_file_link(app, meeting, link.watcher).await, Some(link.file))
            }
        };
        Ok(Self { recording, file: file.to_owned(), signed, reader, is_for_player })
    }
}

impl FileRequest {
    /// Finds the recording, unless the request has a key for something other than `wanted`.
    pub(super) async fn find(
        &self,
        wanted: &str,
        consistency: Consistency,
    ) -> Result<(Arc<State>, Recording, Watcher), Problem> {
        if self.signed.as_ref().is_some_and(|signed| signed != wanted) {
            return Err(for_another_file());
        }
        self.reader.find(consistency, Some(self.recording)).await
    }

    /// Refuses a caller who may not download, except where a player asks for a file that `is_played`.
    pub(super) fn check_download(
        &self,
        is_played: bool,
        watcher: Watcher,
        state: &State,
        recording: &Recording,
    ) -> Result<(), Problem> {
        if is_played && self.is_for_player || watcher.may(RecordingAccess::Download, state, recording) {
            return Ok(());
        }
        let message = "you may play this recording, but not download it: open its `page_url`, or ask a host";
        Err(Problem::new(Code::AccessDenied, message))
    }
}

fn for_another_file() -> Problem {
    let message = "this `key` is for another file: use the `url` that GET …/recordings/:recording_id has for each file";
    Problem::of_field(Code::InvalidToken, "key", "invalid", message)
}
