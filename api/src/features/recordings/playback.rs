//! Plays a recording without its composite video: `GET …/playback` says what is shown when, and names the files for it.
//!
//! Nothing is stored for this. The files are made from the recording's parts when they are requested, so erasures and
//! cuts apply at once (`api/recording/adr/0002-playback.md`).

mod files;
mod plan;
mod view;

use std::sync::Arc;

use axum::body::Bytes;
use plenary_directory::directory::Directory;
use plenary_directory::model::{Recording, RecordingId, RecordingStatus};
use plenary_directory::state::State;
use plenary_recording::TrackFile;
use tokio::sync::Semaphore;

pub(super) use self::files::picture;
pub(super) use self::plan::Plan;
use self::view::RecordingPlayback;
use super::reader::Reader;
use super::track::StoredParts;
use super::view::ViewBuilder;
use crate::app::App;
use crate::auth::Action;
use crate::cache::Cache;
use crate::http::caller::IdInMeeting;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;
use crate::limits::background::Background;

/// How many timelines a node has in memory to reduce them. One can have more than a hundred megabytes.
const TIMELINES_MAX: usize = 1;

/// What a node keeps for its viewers. Files are found by the version of their plan and their name.
#[derive(Debug)]
pub(crate) struct Playbacks {
    plans: Cache<String, Arc<Plan>, 64_000_000>,
    clips: Cache<(String, String), Arc<TrackFile>, 8_000_000>,
    /// Blocks of sound, pictures and drawings, with their media types.
    made: Cache<(String, String), (Bytes, &'static str), 24_000_000>,
    /// A queue of its own, so that viewers don't delay searches and exports.
    mixing: Background,
    timelines: Semaphore,
}

impl Default for Playbacks {
    fn default() -> Self {
        Self {
            plans: Cache::default(),
            clips: Cache::default(),
            made: Cache::default(),
            mixing: Background::default(),
            timelines: Semaphore::new(TIMELINES_MAX),
        }
    }
}

/// A recording in a state that includes its meeting.
pub(super) struct Source {
    app: App,
    directory: Arc<dyn Directory>,
    state: Arc<State>,
    recording: Recording,
}

impl Source {
    pub(super) fn new(app: &App, state: Arc<State>, recording: Recording) -> Self {
        Self { app: app.clone(), directory: Arc::clone(&app.archives) as _, state, recording }
    }

    fn parts(&self) -> StoredParts<'_> {
        let Self { app, directory, state, recording } = self;
        StoredParts { storage: &app.downloads, directory, state, recording }
    }

    fn playbacks(&self) -> &Playbacks {
        self.app.feature::<Playbacks>()
    }
}

pub(crate) fn endpoints() -> [Endpoint; 4] {
    let view = Access::Custom(Action::ViewRecordings);
    [
        Endpoint::get("/api/meeting/{meeting_id}/recordings/{recording_id}/playback", "Play a recording", view, read)
            .query(read_uncut)
            .description(
                "What the composite video shows, as mixed sound, video clips, slides and drawings. It is available as \
                    soon as the recording is `ready`, to everyone who may play it.",
            ),
        Endpoint::get(
            "/api/meeting/{meeting_id}/recordings/{recording_id}/playback/{file_name}",
            "Get a file of a recording's playback",
            view,
            files::read,
        )
        .description("Use `file_url` from GET …/playback, which requires no token. Supports `Range`.")
        .path_parameter("file_name", "A `name` or `picture` from GET …/playback."),
        Endpoint::get(
            "/api/meeting/{meeting_id}/recordings/{recording_id}/subtitles",
            "Get the subtitles of a recording",
            view,
            super::subtitles::read,
        )
        .description("The transcript in WebVTT, with the times of the composite video."),
        Endpoint::get("/api/meeting/{meeting_id}/recordings/search", "Search recordings", view, super::search::search)
            .query(super::search::read_query)
            .description(
                "Searches the slides and transcripts of the recordings that the caller may play, oldest first. `limit` \
                    counts the recordings that are searched, so a page can be empty although another one follows.",
            ),
    ]
}

fn read_uncut(fields: &mut Fields<'_>) -> Option<bool> {
    fields.about("uncut", "Includes the cuts that can be undone. Only for hosts, co-hosts and administrators.");
    Some(fields.boolean("uncut").unwrap_or(false))
}

async fn read(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    reader: Reader,
    site: Site,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<RecordingPlayback>, Problem> {
    let is_uncut = parameters(query, read_uncut)?;
    let (state, recording, watcher) = reader.find(consistency, id).await?;
    if is_uncut && !watcher.sees_all(&state, recording.meeting) {
        return Err(Problem::new(Code::AccessDenied, "only hosts, co-hosts and administrators can set `uncut`"));
    }
    check_ready(&recording)?;
    let source = Source::new(&reader.app, state, recording);
    let plan = source.plan(is_uncut).await?;
    let views = ViewBuilder { app: &reader.app, site: &site, state: &source.state, watcher, known_id: reader.known_id };
    Ok(ApiResponse::new(source.state.revision(), RecordingPlayback::new(&views, &source.recording, &plan)))
}

fn check_ready(recording: &Recording) -> Result<(), Problem> {
    let message = "this recording can't be played now: wait until its `status` is `ready`";
    (recording.status == RecordingStatus::Ready).then_some(()).ok_or_else(|| Problem::new(Code::FileNotFound, message))
}
