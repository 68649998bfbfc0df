//! The elements of a whiteboard: merging their versions, and keeping their number and size within the limits.

use std::sync::Arc;

use super::{
    DELETED_ELEMENTS_MAX, DRAWN_BYTES_MAX, DrawnElement, PURGE_BATCH, WHITEBOARD_ELEMENTS_MAX, WhiteboardSize,
};
use crate::model::{ElementId, ElementVersion, MeetingId, Whiteboard, WhiteboardElement, WhiteboardId};
use crate::state::records::participants::is_forgotten;
use crate::state::{ContentKind, State};

/// Stored elements may exceed the limits by this factor; further elements are dropped. Each node enforces the limits
/// locally, so several nodes together can overshoot them, for example during a partition.
const TOLERANCE: usize = 2;

impl State {
    /// The elements of a whiteboard by id, including deleted ones.
    pub fn elements(&self, whiteboard: WhiteboardId) -> impl Iterator<Item = (&ElementId, &WhiteboardElement)> {
        self.whiteboard_elements.prefixed(&whiteboard, None).map(|((_, id), element)| (id, element))
    }

    #[must_use]
    pub fn element(&self, whiteboard: WhiteboardId, id: &ElementId) -> Option<&WhiteboardElement> {
        self.whiteboard_elements.get(&(whiteboard, id.clone()))
    }

    /// The elements that have changed after `revision`, oldest change first.
    pub fn elements_since(
        &self,
        whiteboard: WhiteboardId,
        revision: u64,
    ) -> impl Iterator<Item = (&ElementId, &WhiteboardElement)> {
        let changes = self.index.drawn.prefixed(&whiteboard).rev().take_while(move |(_, at, _)| *at > revision);
        let mut changes: Vec<&ElementId> = changes.map(|(_, _, id)| id).collect();
        changes.reverse();
        changes.into_iter().filter_map(move |id| Some((id, self.element(whiteboard, id)?)))
    }

    #[must_use]
    pub fn whiteboard_size(&self, whiteboard: WhiteboardId) -> WhiteboardSize {
        self.index.whiteboard_sizes.get(&whiteboard).copied().unwrap_or_default()
    }

    /// The compressed size of the whiteboards that count towards [`DRAWN_BYTES_MAX`], in bytes.
    #[must_use]
    pub fn drawn_bytes(&self, meeting: MeetingId) -> usize {
        if let Some(since) = self.date_start(meeting) {
            let used = self.whiteboards(meeting).filter(|one| one.changed_at >= Some(since));
            return used.map(|one| self.whiteboard_size(one.id).bytes).sum();
        }
        let resident: usize = self.whiteboards(meeting).map(|one| self.whiteboard_size(one.id).bytes).sum();
        resident.saturating_add(self.archived_entries(meeting, ContentKind::Whiteboards))
    }

    /// Updates [`Whiteboard::changed_at`] if the current entry has changed an element.
    pub(super) fn record_drawing(&mut self, meeting: MeetingId, id: WhiteboardId) {
        let is_changed = self.elements_since(id, self.revision.saturating_sub(1)).next().is_some();
        let changed_at = self.time_of_change(meeting);
        if let Some(old) = self.whiteboard(meeting, id).filter(|old| is_changed && old.changed_at != changed_at) {
            let new = Whiteboard { changed_at, ..old.clone() };
            self.whiteboards.insert((meeting, id), Arc::new(new));
        }
    }

    pub(super) fn merge_element(&mut self, meeting: MeetingId, whiteboard: WhiteboardId, drawn: &DrawnElement) {
        let old = self.element(whiteboard, &drawn.id).cloned();
        if old.as_ref().is_some_and(|old| old.version >= drawn.version) {
            return;
        }
        let author = old.as_ref().and_then(|old| old.author).or(drawn.author);
        let mut editors = old.as_ref().map(|old| old.editors.clone()).unwrap_or_default();
        WhiteboardElement::add_editors(&mut editors, &drawn.editors);
        let mut writers = author.iter().chain(&editors).filter_map(|id| self.participant(meeting, *id));
        // Version 2 identifies erased people by their name.
        let is_erased = writers.any(|one| if self.cluster_version() >= 3 { one.is_erased } else { is_forgotten(one) });
        if is_erased && !self.whiteboard(meeting, whiteboard).is_some_and(|one| self.is_held(meeting, one)) {
            // The element was drawn just before its author was erased and is arriving late, so erase it too.
            return self.erase_element(whiteboard, &drawn.id);
        }
        let is_new = old.as_ref().is_none_or(WhiteboardElement::is_deleted) && !drawn.content.is_empty();
        let is_full = is_new && self.whiteboard_size(whiteboard).elements >= TOLERANCE * WHITEBOARD_ELEMENTS_MAX;
        let before = old.as_ref().map_or(0, |old| old.content.len());
        let grows = drawn.content.len() > before;
        if is_full || grows && self.drawn_bytes(meeting) + drawn.content.len() > TOLERANCE * DRAWN_BYTES_MAX {
            return;
        }
        let (version, content, revision) = (drawn.version, Arc::clone(&drawn.content), self.revision);
        self.put_element(
            whiteboard,
            &drawn.id,
            Some(WhiteboardElement { version, author, content, revision, editors }),
        );
    }

    /// Replaces an erased person's element with a tombstone that no later version can override.
    pub(super) fn erase_element(&mut self, whiteboard: WhiteboardId, id: &ElementId) {
        let (version, content, revision) = (ElementVersion::ERASED, Arc::default(), self.revision);
        self.put_element(
            whiteboard,
            id,
            Some(WhiteboardElement { version, author: None, content, revision, editors: Vec::new() }),
        );
    }

    /// Inserts, replaces or removes an element.
    pub(super) fn put_element(&mut self, whiteboard: WhiteboardId, id: &ElementId, element: Option<WhiteboardElement>) {
        let key = (whiteboard, id.clone());
        let mut size = self.whiteboard_size(whiteboard);
        if let Some(old) = self.whiteboard_elements.remove(&key) {
            size.remove(&old);
            self.index.drawn.remove(&(whiteboard, old.revision, id.clone()));
        }
        if let Some(element) = element {
            size.add(&element);
            self.index.drawn.insert((whiteboard, element.revision, id.clone()));
            self.whiteboard_elements.insert(key, element);
        }
        if size == WhiteboardSize::default() {
            self.index.whiteboard_sizes.remove(&whiteboard);
        } else {
            self.index.whiteboard_sizes.insert(whiteboard, size);
        }
    }

    pub(super) fn purge_tombstones(&mut self, whiteboard: WhiteboardId) {
        if self.whiteboard_size(whiteboard).deleted <= DELETED_ELEMENTS_MAX {
            return;
        }
        let by_age = self.index.drawn.prefixed(&whiteboard).map(|(_, _, id)| id);
        let deleted = by_age.filter(|id| self.element(whiteboard, id).is_some_and(WhiteboardElement::is_deleted));
        for id in deleted.take(PURGE_BATCH).cloned().collect::<Vec<ElementId>>() {
            self.put_element(whiteboard, &id, None);
        }
    }
}
