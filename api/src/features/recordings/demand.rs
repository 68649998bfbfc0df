//! Requests for composite videos. A program that reads a recording's `composition` is taken to wait for the video.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::model::{Recording, RecordingId};
use plenary_directory::state::{Command, RecordingCommand, State};
use tokio::time::{Instant, timeout};

use crate::app::App;
use crate::http::fields::Fields;

/// A list asks for this many of its pending videos, newest first. One look at a long list therefore costs little, and a
/// program that keeps polling it gets them all.
const PER_LIST: usize = 10;

/// How long a read waits for its request to be committed. Reads must work without a quorum.
const PROPOSE_TIMEOUT: Duration = Duration::from_millis(500);

/// How long a node does not repeat a request, since a whole class can ask at the same moment.
const REPEAT_AFTER: Duration = Duration::from_secs(10);

/// When this node has recently asked for which videos.
#[derive(Debug, Default)]
pub(crate) struct RecentRequests(Mutex<BTreeMap<RecordingId, Instant>>);

/// Reads whether a `GET` asks for the composite video.
pub(crate) fn read_demand(fields: &mut Fields<'_>) -> bool {
    fields.about("compose", "`false` says that the caller does not wait for `recording.mp4`. Default: `true`.");
    fields.boolean("compose").unwrap_or(true)
}

/// Puts the videos of recordings first in the queue, unless they are there already, finished or turned off.
pub(super) async fn request<'s>(app: &App, state: &State, newest_first: impl IntoIterator<Item = &'s Recording>) {
    let pending = newest_first.into_iter().filter(|one| one.composition.is_pending()).take(PER_LIST);
    let mut recordings: Vec<_> = pending.filter(|one| !one.is_requested).map(|one| (one.meeting, one.id)).collect();
    if recordings.is_empty() || !state.takes_composite_requests() {
        return;
    }
    {
        let (recent, now) = (app.feature::<RecentRequests>(), Instant::now());
        let mut recent = recent.0.lock();
        recent.retain(|_, at| now.duration_since(*at) < REPEAT_AFTER);
        recordings.retain(|(_, id)| !recent.contains_key(id));
        recent.extend(recordings.iter().map(|(_, id)| (*id, now)));
    }
    if !recordings.is_empty() {
        let command = Command::Recording(RecordingCommand::RequestComposites { recordings });
        // Ignore a failure, since the caller polls again.
        let _ = timeout(PROPOSE_TIMEOUT, app.directory().propose(None, command)).await;
    }
}
