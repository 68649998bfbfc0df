//! Whiteboards, and the elements on them.

use std::cmp::{Ordering, Reverse};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{MeetingId, ParticipantId, RoomId, Slides, Timestamp, UserId, WhiteboardId};

/// A whiteboard of a meeting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Whiteboard {
    pub id: WhiteboardId,
    pub meeting: MeetingId,
    /// The title; empty for annotations.
    pub name: String,
    /// The creator. `None` if they were erased, or never took part in the meeting.
    pub creator: Option<ParticipantId>,
    pub created_at: Timestamp,
    /// The participant whose shared screen this whiteboard annotates. The whiteboard is deleted when they stop sharing.
    pub annotates: Option<ParticipantId>,
    /// Whether the whiteboard is shown to everyone in `room`.
    pub is_shown: bool,
    /// The breakout room in which it was created or last shown; `None` for the main room.
    pub room: Option<RoomId>,
    /// Whether only hosts and past or present visitors of `room` can see the whiteboard, as with that room's chat.
    /// Showing the whiteboard in another room clears this flag.
    pub is_private: bool,
    /// The user who has chosen the name.
    pub named_by: Option<UserId>,
    /// When its name or its elements last changed.
    pub changed_at: Option<Timestamp>,
    /// When it last stopped being shown.
    pub hidden_at: Option<Timestamp>,
    /// Set if the whiteboard is a deck of slides.
    pub slides: Option<Arc<Slides>>,
    /// The start of the occurrence for which the deck was prepared.
    pub planned_for: Option<Timestamp>,
}

impl Whiteboard {
    /// See [`Slides::presenter`].
    #[must_use]
    pub fn presenter(&self) -> Option<ParticipantId> {
        self.slides.as_ref()?.presenter
    }

    /// See [`Slides::source`].
    #[must_use]
    pub fn source(&self) -> Option<(WhiteboardId, u16)> {
        self.slides.as_ref()?.source
    }
}

/// An element of a whiteboard, such as a line or a text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WhiteboardElement {
    pub version: ElementVersion,
    /// The original author. `None` if they were erased.
    pub author: Option<ParticipantId>,
    /// The element as compressed JSON, which is opaque to the server. Empty for a deleted element: its tombstone is
    /// kept for a while, so that an older version arriving late can't restore it.
    pub content: Arc<[u8]>,
    /// Log index of the latest change.
    pub revision: u64,
    /// The other participants who edited it; see [`WhiteboardElement::add_editors`].
    pub editors: Vec<ParticipantId>,
}

impl WhiteboardElement {
    /// The maximum number of stored editors per element. Even the largest element then fits into one stored value.
    pub const EDITORS_MAX: usize = 100;

    /// Adds people to a list of editors, which keeps the latest [`Self::EDITORS_MAX`].
    pub fn add_editors(editors: &mut Vec<ParticipantId>, more: &[ParticipantId]) {
        for editor in more {
            if !editors.contains(editor) {
                editors.push(*editor);
            }
        }
        editors.drain(..editors.len().saturating_sub(Self::EDITORS_MAX));
    }

    /// Whether a participant is the element's author or one of its editors.
    #[must_use]
    pub fn is_by(&self, participant: ParticipantId) -> bool {
        self.author == Some(participant) || self.editors.contains(&participant)
    }

    #[must_use]
    pub fn is_deleted(&self) -> bool {
        self.content.is_empty()
    }
}

/// The version of an element. If an element is changed concurrently, the highest version wins everywhere. The order is
/// the same as in Excalidraw.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ElementVersion {
    /// The version number, which increases with each change.
    pub number: u64,
    /// A random tie-breaker between equal numbers; the lower nonce wins.
    pub nonce: u64,
}

impl ElementVersion {
    /// The version of an erased person's elements. No version is higher, so a concurrent edit can't restore such an
    /// element. The number is JavaScript's largest safe integer, so all clients can read it.
    pub const ERASED: Self = Self { number: (1 << 53) - 1, nonce: 0 };
}

impl Ord for ElementVersion {
    fn cmp(&self, other: &Self) -> Ordering {
        (self.number, Reverse(self.nonce)).cmp(&(other.number, Reverse(other.nonce)))
    }
}

impl PartialOrd for ElementVersion {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
