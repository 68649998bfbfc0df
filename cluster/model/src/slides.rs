//! Slides. A deck is a whiteboard with pages under its drawings, and each page is a pair of image files.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::{FileId, ParticipantId, RecordingId, RoomId, Timestamp, UserId, WhiteboardId};

/// The maximum number of pages in a deck.
pub const SLIDES_MAX: u16 = 200;

/// The maximum size of a page's text, in bytes.
pub const SLIDE_TEXT_MAX: usize = 4_000;

/// The long side of a page, in whiteboard units.
pub const SLIDE_SIDE: u16 = 1_600;

/// The distance from one page's top to the next, in whiteboard units. The gap keeps drawings off the other pages.
pub const SLIDE_PITCH: u32 = 4_000;

/// The maximum number of rooms in [`Slides::rooms`], over all pages. The record has to fit into one value of the store.
const PAGE_ROOMS_MAX: usize = 800;

/// The state of a deck. Pages are counted from 1.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Slides {
    /// The number of pages in the document; 0 until the first is added.
    pub pages: u16,
    /// The pages up to this one are stored.
    pub ready: u16,
    /// The current page; 0 until the deck is first shown, and again after a rehearsal.
    pub page: u16,
    /// The pages that have been shown in the occurrence that last used the deck. Attendees can read only these.
    pub shown: BTreeSet<u16>,
    /// Those of the shown pages that the main room has not seen, each with the breakout rooms that have, and since when.
    pub rooms: BTreeMap<u16, Vec<(RoomId, Timestamp)>>,
    /// Who last showed the deck or turned a page. Their consent decides whether the page is recorded and streamed.
    pub presenter: Option<ParticipantId>,
    /// The user who added the deck. It is erased with them, even if someone else has renamed it.
    pub owner: Option<UserId>,
    /// Whether its owner was erased, so that only a hold keeps it.
    pub is_erased: bool,
    /// The pages that the main room saw in earlier occurrences of a series, each with the time until which it did.
    pub earlier: BTreeMap<u16, Timestamp>,
    /// Set for a breakout room's worksheet, whose only page is this page of another deck.
    pub source: Option<(WhiteboardId, u16)>,
    /// By its number, when each page last came onto the stage; 0 or absent if it never did.
    pub turned_at: Box<[Timestamp]>,
    /// The pages that are private again, each with the recording that they are cut out of.
    pub cut: Box<[(u16, RecordingId)]>,
}

impl Slides {
    /// Whether a page has been shown in the main room, or in a breakout room that `is_own` accepts with the time of that.
    pub fn was_shown(&self, page: u16, is_own: impl Fn(RoomId, Timestamp) -> bool) -> bool {
        self.shown.contains(&page)
            && self.rooms.get(&page).is_none_or(|rooms| rooms.iter().any(|(room, since)| is_own(*room, *since)))
    }

    /// Adds a room to the audience of a page; `None` is the main room. Returns whether the audience has grown.
    pub fn show(&mut self, page: u16, room: Option<RoomId>, now: Timestamp) -> bool {
        if self.was_shown(page, |other, _| Some(other) == room) {
            return false;
        }
        self.shown.insert(page);
        let Some(room) = room else {
            self.rooms.remove(&page);
            return true;
        };
        if self.rooms.values().map(Vec::len).sum::<usize>() >= PAGE_ROOMS_MAX
            && let Some(longest) = self.rooms.values_mut().max_by_key(|rooms| rooms.len())
        {
            longest.remove(0);
        }
        self.rooms.entry(page).or_default().push((room, now));
        true
    }

    /// Adds the pages that the main room has seen until `end` to the [earlier](Self::earlier) ones.
    pub fn keep_shown(&mut self, end: Timestamp) {
        let public = self.shown.iter().filter(|page| !self.rooms.contains_key(page));
        self.earlier.extend(public.map(|page| (*page, end)));
    }

    /// Makes all pages private again, except for the readers of earlier occurrences.
    pub fn clear_audience(&mut self) {
        self.shown.clear();
        self.rooms.clear();
    }
}

/// A page of a deck.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Slide {
    /// The width in whiteboard units.
    pub width: u16,
    /// The height in whiteboard units.
    pub height: u16,
    /// The text, for screen readers. Only the small image's file has it.
    pub text: String,
}

/// One of the two images of a page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SlideSize {
    /// Loads quickly, and is used in recordings, streams and exports.
    Small,
    /// For screens with a high resolution.
    Large,
}

impl SlideSize {
    /// The maximum size of the image, in bytes.
    #[must_use]
    pub const fn bytes_max(self) -> u64 {
        match self {
            Self::Small => 240_000,
            Self::Large => 2_000_000,
        }
    }
}

/// The file with a page's image. The id is derived, so that a page is found without an index.
#[must_use]
pub fn slide_file(deck: WhiteboardId, page: u16, size: SlideSize) -> FileId {
    let number = 2 * u128::from(page) + u128::from(size == SlideSize::Large);
    FileId::from_uuid(Uuid::from_u128(deck.uuid().as_u128() ^ number))
}
