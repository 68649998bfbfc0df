//! Finds the slides that a recording shows only in its cuts, so that the recap leaves them out too.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use plenary_directory::model::{Cut, Recording, RecordingStatus, Whiteboard, WhiteboardId};
use plenary_directory::state::{Command, Need, RecordingCommand, RecordingPatch, RecordingRejection, State};
use plenary_recording::Span;

use super::playback::Source;
use crate::app::App;
use crate::archives::IfUnreadable;
use crate::http::problem::Problem;

/// How long [`catch_up`] waits for a recording that can't be read yet, and a follower for the leader.
const RETRY: Duration = Duration::from_secs(30);

/// Applies the cuts from before cluster version 7 to their slides. Returns when none are left.
pub(crate) async fn catch_up(app: App) {
    let mut revisions = app.directory().revisions();
    while !app.directory().read_local().cuts_slides() {
        if revisions.changed().await.is_err() {
            return;
        }
    }
    loop {
        let state = app.directory().read_local();
        let due: Vec<Recording> = state.all_recordings().filter(|one| one.has_uncut_slides()).cloned().collect();
        drop(state);
        if due.is_empty() {
            return;
        }
        let status = app.directory().status();
        for recording in due.iter().filter(|_| status.leader == Some(status.node)) {
            let (need, work) = (Need::Recorded(recording.id, None), Box::pin(apply_cuts(&app, recording)));
            let result = app.archives.about(recording.meeting, need, IfUnreadable::Fail, work).await;
            if !matches!(result, Ok(Ok(()))) {
                tracing::debug!(recording = %recording.id, ?result, "could not apply cuts to slides yet");
            }
        }
        tokio::time::sleep(RETRY).await;
    }
}

async fn apply_cuts(app: &App, recording: &Recording) -> Result<(), Problem> {
    let (state, meeting) = (app.directory().read_local(), recording.meeting);
    let pages = cut_slides(app, &state, recording, recording.undoable_cuts()).await?;
    let patch = RecordingPatch { cut_slides: Some(pages.unwrap_or_default()), ..RecordingPatch::default() };
    let update = RecordingCommand::Update { meeting, recording: recording.id, patch };
    app.directory().propose(Some(meeting), Command::Recording(update)).await?;
    Ok(())
}

/// The pages of each deck that `cuts` and the deleted cuts remove from a recording. `None` if there are no slides to cut.
pub(super) async fn cut_slides(
    app: &App,
    state: &Arc<State>,
    recording: &Recording,
    cuts: &[Cut],
) -> Result<Option<Vec<(WhiteboardId, Vec<u16>)>>, Problem> {
    let decks: Vec<&Whiteboard> = state.whiteboards(recording.meeting).filter(|one| one.slides.is_some()).collect();
    if decks.is_empty() || !state.cuts_slides() {
        return Ok(None);
    }
    if recording.status != RecordingStatus::Ready {
        return Err(RecordingRejection::NotPlayable.into());
    }
    let plan = Source::new(app, Arc::clone(state), recording.clone()).plan(true).await?;
    let cuts: Vec<Span> = Cut::merged(cuts.iter().copied()).into_iter().map(Span::from).collect();
    let pages_of = |deck: &Whiteboard| {
        let shown = || plan.slides.iter().filter(|slide| plan.index.whiteboards()[slide.whiteboard].id == deck.id);
        let kept = shown().filter(|slide| slide.span.outside(&cuts).next().is_some());
        let kept: BTreeSet<u16> = kept.map(|slide| slide.page).collect();
        // The timeline no longer has the pages of deleted cuts.
        let before = deck.slides.iter().flat_map(|slides| &slides.cut).filter(|(_, by)| *by == recording.id);
        let all: BTreeSet<u16> = shown().map(|slide| slide.page).chain(before.map(|(page, _)| *page)).collect();
        (deck.id, all.difference(&kept).copied().collect::<Vec<u16>>())
    };
    Ok(Some(decks.into_iter().map(pages_of).filter(|(_, pages)| !pages.is_empty()).collect()))
}
