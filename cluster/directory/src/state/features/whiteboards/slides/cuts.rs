//! A page that is cut out of a recording becomes private again, with its drawings. The deck remembers that, so it
//! outlasts the recording. Showing the page again, or undoing the cut, returns it to its audience.

use std::collections::BTreeMap;

use super::with_slides;
use crate::model::{Recording, RecordingId, Slides, Timestamp, Whiteboard, WhiteboardId};
use crate::state::State;

/// The first cluster version in which cuts reach slides.
const SINCE: u8 = 7;

/// Whether a page is cut. The one on the stage never is.
pub(super) fn is_cut(deck: &Whiteboard, page: u16) -> bool {
    deck.slides
        .as_ref()
        .is_some_and(|slides| slides.cut.iter().any(|(one, _)| *one == page) && !(deck.is_shown && slides.page == page))
}

impl State {
    #[must_use]
    pub fn cuts_slides(&self) -> bool {
        self.cluster_version() >= SINCE
    }

    /// Notes that the current page of `slides` comes onto the stage.
    pub(super) fn note_turn(&self, old: &Whiteboard, slides: &mut Slides) {
        let is_on_stage = old.is_shown && old.slides.as_ref().is_some_and(|old| old.page == slides.page);
        if self.cuts_slides() && !is_on_stage {
            let (mut times, page) = (slides.turned_at.to_vec(), slides.page);
            times.resize(times.len().max(usize::from(page) + 1), Timestamp::from_millis(0));
            times[usize::from(page)] = self.now;
            slides.turned_at = times.into();
            slides.cut = slides.cut.iter().copied().filter(|(one, _)| *one != page).collect();
        }
    }

    /// Replaces the pages that are cut out of a recording. Those that were shown again after it keep their audience.
    pub(crate) fn set_cut_pages(&mut self, recording: &Recording, pages: &[(WhiteboardId, Vec<u16>)]) {
        let changed = self.whiteboards(recording.meeting).filter_map(|deck| {
            let old = deck.slides.as_deref()?;
            let listed = pages.iter().filter(|(id, _)| *id == deck.id).flat_map(|(_, pages)| pages);
            let is_last_shown_in_it = |page: &&u16| {
                **page <= old.ready && old.turned_at.get(usize::from(**page)).copied() <= recording.ended_at
            };
            let mut cut: BTreeMap<u16, RecordingId> =
                old.cut.iter().copied().filter(|(_, by)| *by != recording.id).collect();
            for page in listed.filter(is_last_shown_in_it) {
                cut.entry(*page).or_insert(recording.id);
            }
            let cut: Box<[(u16, RecordingId)]> = cut.into_iter().collect();
            (cut != old.cut).then(|| with_slides(deck, Slides { cut, ..old.clone() }))
        });
        changed.collect::<Vec<Whiteboard>>().into_iter().for_each(|deck| self.put_whiteboard(deck));
    }
}
