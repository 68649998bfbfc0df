//! Finds the slides that a recording shows only in its cuts, so that the recap leaves them out too.

use std::collections::BTreeSet;
use std::sync::Arc;

use plenary_directory::model::{Cut, Recording, RecordingStatus, Whiteboard, WhiteboardId};
use plenary_directory::state::{RecordingRejection, State};
use plenary_recording::Span;

use super::playback::Source;
use crate::app::App;
use crate::http::problem::Problem;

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
