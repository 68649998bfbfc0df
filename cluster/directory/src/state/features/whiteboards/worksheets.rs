//! Worksheets: each breakout room begins with the main room's current slide, on which it has drawings of its own.
//!
//! A worksheet is a deck with one page. It has no images, and refers to [those of the slide](Slides::source).

use std::sync::Arc;

use super::SERIES_WHITEBOARDS_MAX;
use crate::model::{BreakoutRoom, MeetingId, Slides, Timestamp, Whiteboard, WhiteboardId};
use crate::state::{EventKind, MeetingList, SegmentKind, State};

impl State {
    /// Shows the current slide in these rooms. A room that has worked on it in this occurrence gets its worksheet back.
    pub(crate) fn hand_out_slide(&mut self, meeting: MeetingId, rooms: &[BreakoutRoom]) {
        let shown = self.whiteboards(meeting).find(|one| one.is_shown && one.room.is_none() && one.slides.is_some());
        let Some((deck, slides)) = shown.and_then(|deck| Some((deck, deck.slides.as_deref()?))) else { return };
        if self.cluster_version() < 6 {
            return;
        }
        let (source, presenter) = (Some(slides.source.unwrap_or((deck.id, slides.page))), slides.presenter);
        let started_at = self.meeting(meeting).and_then(|record| record.started_at);
        // A room that is added later must not cost the others their task.
        let is_in_use = |one: &Whiteboard| one.is_shown && !rooms.iter().any(|room| Some(room.id) == one.room);
        self.delete_blank_worksheets(meeting, |one| one.source() == source || is_in_use(one));
        for room in rooms {
            let is_own = |one: &&Whiteboard| {
                (one.source(), one.room) == (source, Some(room.id)) && Some(one.created_at) >= started_at
            };
            let own = self.whiteboards(meeting).find(is_own).cloned();
            if own.is_none() && self.whiteboards(meeting).count() >= SERIES_WHITEBOARDS_MAX {
                continue;
            }
            let sheet = own.unwrap_or_else(|| {
                let mut slides = Slides { pages: 1, ready: 1, page: 1, presenter, source, ..Slides::default() };
                slides.show(1, Some(room.id), self.now);
                self.new_worksheet(meeting, room, slides)
            });
            self.hide_whiteboards(meeting, |one| one.room == sheet.room);
            self.whiteboards.insert((meeting, sheet.id), Arc::new(Whiteboard { is_shown: true, ..sheet }));
        }
        self.emit_once(EventKind::ListChanged { meeting, list: MeetingList::Whiteboards });
    }

    fn new_worksheet(&self, meeting: MeetingId, room: &BreakoutRoom, slides: Slides) -> Whiteboard {
        Whiteboard {
            id: WhiteboardId::from_uuid(self.derived_id(room.id.uuid().as_bytes())),
            meeting,
            name: room.name.clone(),
            creator: None,
            created_at: self.now,
            annotates: None,
            is_shown: true,
            room: Some(room.id),
            is_private: true,
            named_by: None,
            changed_at: None,
            hidden_at: None,
            slides: Some(Arc::new(slides)),
            planned_for: None,
        }
    }

    /// Deletes the worksheets on which nobody has drawn, except those that are kept.
    pub(super) fn delete_blank_worksheets(&mut self, meeting: MeetingId, is_kept: impl Fn(&Whiteboard) -> bool) {
        let is_blank = |one: &&Whiteboard| {
            one.source().is_some()
                && !is_kept(one)
                && self.whiteboard_size(one.id).elements == 0
                && !self.has_archived(meeting, SegmentKind::Drawing(one.id))
                && !self.is_held(meeting, *one)
        };
        for id in self.whiteboards(meeting).filter(is_blank).map(|one| one.id).collect::<Vec<_>>() {
            self.remove_whiteboard(meeting, id);
            self.emit_once(EventKind::ListChanged { meeting, list: MeetingList::Whiteboards });
        }
    }

    /// Deletes the worksheets that were handed out `since` the start, and hides all but the main room's slides.
    pub(crate) fn clear_rehearsed_boards(&mut self, meeting: MeetingId, since: Option<Timestamp>) {
        let sheets = self.whiteboards(meeting).filter(|one| one.source().is_some() && Some(one.created_at) >= since);
        for id in sheets.map(|one| one.id).collect::<Vec<_>>() {
            self.remove_whiteboard(meeting, id);
        }
        self.hide_whiteboards(meeting, |one| one.room.is_some() || one.slides.is_none());
        self.emit_once(EventKind::ListChanged { meeting, list: MeetingList::Whiteboards });
    }

    /// Turns the worksheets of a deleted deck into plain whiteboards, so that the groups keep their drawings.
    pub(super) fn detach_worksheets(&mut self, meeting: MeetingId, deck: WhiteboardId) {
        if self.whiteboard(meeting, deck).is_none_or(|one| one.slides.is_none() || one.source().is_some()) {
            return;
        }
        let sheets = self.whiteboards(meeting).filter(|one| one.source().is_some_and(|(source, _)| source == deck));
        for sheet in sheets.cloned().collect::<Vec<Whiteboard>>() {
            self.whiteboards.insert((meeting, sheet.id), Arc::new(Whiteboard { slides: None, ..sheet }));
        }
    }

    /// Rewrites the names of worksheets, which are those of their rooms.
    pub(crate) fn rewrite_worksheet_names(&mut self, meeting: MeetingId, change: impl Fn(&str) -> String) {
        let sheets = self.whiteboards(meeting).filter(|one| one.source().is_some() && change(&one.name) != one.name);
        for sheet in sheets.cloned().collect::<Vec<Whiteboard>>() {
            self.put_whiteboard(Whiteboard { name: change(&sheet.name), ..sheet });
        }
    }
}
