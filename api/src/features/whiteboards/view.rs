//! The JSON representation of whiteboards.

use std::cell::LazyCell;

use plenary_directory::model::{MeetingId, ParticipantId, Whiteboard};
use plenary_directory::state::{State, Viewer, WHITEBOARD_ELEMENTS_MAX};
use plenary_protocol::{SlideInfo, SlidesInfo, WhiteboardInfo};
use schemars::JsonSchema;
use serde::Serialize;

use super::slides::Page;
use crate::features::files::names::hex;

/// Whether a connected participant may see a whiteboard.
pub(crate) fn is_visible_in_call(state: &State, whiteboard: &Whiteboard, me: ParticipantId) -> bool {
    Viewer::in_call(state, whiteboard.meeting, me, |viewer| viewer.sees(state, whiteboard))
}

/// The whiteboards that a participant may see. The list is empty if whiteboards are disabled in the meeting.
pub(crate) fn whiteboards_of(state: &State, meeting: MeetingId, me: ParticipantId) -> Vec<WhiteboardInfo> {
    let is_enabled = state.meeting(meeting).is_some_and(|record| record.features.whiteboard_enabled);
    // A term's worksheets would make the list long, and each page turn sends it.
    let started_at = state.meeting(meeting).and_then(|record| record.started_at);
    let is_past = |one: &Whiteboard| one.source().is_some() && !one.is_shown && Some(one.created_at) < started_at;
    let (now, ever) =
        (Viewer::of_live_occurrence(state, meeting, me), LazyCell::new(|| Viewer::attendee(state, meeting, Some(me))));
    let is_visible =
        |one: &&Whiteboard| is_enabled && !is_past(one) && (now.sees(state, *one) || ever.sees(state, *one));
    state.whiteboards(meeting).filter(is_visible).map(|one| whiteboard_info(state, one, Some(me), false)).collect()
}

/// A whiteboard as a reader receives it.
pub(crate) fn whiteboard_info(
    state: &State,
    whiteboard: &Whiteboard,
    reader: Option<ParticipantId>,
    is_host: bool,
) -> WhiteboardInfo {
    let is_visible = |page: &Page<'_>| state.is_page_visible_to(whiteboard, page.number, reader, is_host);
    let current = Page::current(state, whiteboard).filter(is_visible);
    WhiteboardInfo {
        planned_for: whiteboard.planned_for.map(|at| state.moved_start(whiteboard.meeting, at).to_string()),
        id: whiteboard.id.to_string(),
        name: whiteboard.name.clone(),
        created_by: whiteboard.creator.map(|creator| creator.to_string()),
        created_at: whiteboard.created_at.to_string(),
        shown: whiteboard.is_shown,
        room: whiteboard.room.map(|room| room.to_string()),
        annotates: whiteboard.annotates.map(|sharer| sharer.to_string()),
        slides: whiteboard.slides.as_ref().map(|slides| SlidesInfo {
            pages: slides.pages,
            ready: slides.ready,
            current: current.map(Page::info),
            key: current.map(|page| hex(&page.key())),
            worksheet: slides.source.is_some(),
            presenter: slides.presenter.map(|presenter| presenter.to_string()),
        }),
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct WhiteboardList {
    pub(crate) whiteboards: Vec<WhiteboardInfo>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SlideList {
    pub(crate) slides: Vec<SlideInfo>,
    /// The numbers of the listed pages that have drawings, in ascending order.
    pub(crate) pages_with_drawings: Vec<u16>,
}

/// A whiteboard with its size.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Whiteboard")]
pub(crate) struct WhiteboardView {
    #[serde(flatten)]
    info: WhiteboardInfo,
    /// The number of elements.
    elements: usize,
    max_elements: usize,
}

impl WhiteboardView {
    pub(super) fn new(state: &State, viewer: &Viewer, whiteboard: &Whiteboard) -> Self {
        let elements = state.whiteboard_size(whiteboard.id).elements;
        let info = whiteboard_info(state, whiteboard, viewer.participant, viewer.is_host);
        Self { info, elements, max_elements: WHITEBOARD_ELEMENTS_MAX }
    }
}
