//! Keeps what the panel has drawn backstage from the attendees.
//!
//! A drawing has the audience of its slide, and the directory can't read elements. So everything that was drawn or changed
//! on a deck moves to a new whiteboard. That dates from the backstage, which attendees never get.

use crate::model::{MeetingId, Timestamp, Whiteboard, WhiteboardElement, WhiteboardId};
use crate::state::State;

impl State {
    /// Takes the drawings of the open backstage off the slides and the shared screens.
    pub(crate) fn set_aside_backstage_drawings(&mut self, meeting: MeetingId) {
        let Some((revision, since)) = self.backstage_start(meeting).filter(|_| self.cluster_version() >= 7) else {
            return;
        };
        for one in self.whiteboards(meeting).cloned().collect::<Vec<_>>() {
            if let Some(sharer) = one.annotates {
                self.delete_annotation(meeting, sharer);
            } else if one.slides.is_some() && one.source().is_none() {
                self.set_aside_drawings(one, revision, since);
            }
        }
    }

    fn set_aside_drawings(&mut self, deck: Whiteboard, revision: u64, since: Timestamp) {
        let drawn = self.elements_since(deck.id, revision).filter(|(_, element)| !element.is_deleted());
        let drawn: Vec<(_, WhiteboardElement)> = drawn.map(|(id, element)| (id.clone(), element.clone())).collect();
        if drawn.is_empty() {
            return;
        }
        let (from, id) = (deck.id, WhiteboardId::from_uuid(self.derived_id(deck.id.uuid().as_bytes())));
        self.put_whiteboard(Whiteboard {
            id,
            name: format!("Backstage: {}", deck.name),
            created_at: since,
            changed_at: Some(since),
            hidden_at: None,
            is_shown: false,
            room: None,
            is_private: false,
            slides: None,
            planned_for: None,
            ..deck
        });
        for (element_id, element) in drawn {
            self.erase_element(from, &element_id);
            self.put_element(id, &element_id, Some(element));
        }
        self.purge_tombstones(from);
    }
}
