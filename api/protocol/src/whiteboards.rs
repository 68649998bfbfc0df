//! Wire types for whiteboards, shared by REST and signalling.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// A whiteboard of the meeting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WhiteboardInfo {
    /// The id of the whiteboard.
    pub id: String,
    /// The title. Empty for drawings on a shared screen.
    pub name: String,
    /// The participant id of the whiteboard's creator, if the creator took part in the meeting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_by: Option<String>,
    /// When the whiteboard was created, as an RFC 3339 time in UTC.
    pub created_at: String,
    /// The whiteboard is being presented to everyone in the room.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shown: bool,
    /// The breakout room in which the whiteboard was created or is shown. Absent for the main room. A breakout room's
    /// whiteboard is visible only to hosts and to people who have been in that room, until it is shown elsewhere.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub room: Option<String>,
    /// The id of the participant whose shared screen this whiteboard annotates. The whiteboard overlays that screen,
    /// which is 1600 units wide, and is deleted when sharing stops.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub annotates: Option<String>,
    /// Present if the whiteboard is a deck of slides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slides: Option<SlidesInfo>,
    /// The start of the occurrence for which the deck was prepared, as an RFC 3339 time in UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub planned_for: Option<String>,
}

/// A deck of slides. The top of page n is at y = (n - 1) * 4000 on the whiteboard.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SlidesInfo {
    /// The number of pages in the document; 0 until the first is added.
    pub pages: u16,
    /// The number of pages that have been added.
    pub ready: u16,
    /// The current page, while the deck is shown. Absent for those who may not read that page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current: Option<SlideInfo>,
    /// The id of the participant who last showed the deck or turned a page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub presenter: Option<String>,
    /// The deck is a breakout room's worksheet: a copy of the slide that the main room showed when the rooms opened.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub worksheet: bool,
    /// With `current`: the AES-256-GCM key, in hexadecimal, of that page's image from `GET …/slides/:page/sealed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

/// A page of a deck. Its image is at `GET /api/meeting/:id/whiteboards/:whiteboard_id/slides/:page`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SlideInfo {
    /// The number of the page, counted from 1.
    pub page: u16,
    /// The width in whiteboard units.
    pub width: u16,
    /// The height in whiteboard units.
    pub height: u16,
    /// The text on the page, for screen readers.
    pub text: String,
}

/// Changes to a whiteboard.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Drawing {
    /// The id of the whiteboard.
    pub whiteboard: String,
    /// If true, discard all previously received elements of this whiteboard.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reset: bool,
    /// The hashes in `known` that the node does not have. Sent instead of `reset` in the first notification after
    /// `open_whiteboard` with `known`; the client keeps its elements. If the node has newer versions of these elements,
    /// it sends them next. The client must resend the remaining ones with `draw`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unknown: Option<Vec<u32>>,
    /// The latest versions of new and changed elements, in Excalidraw's format. A deleted element has only `id`,
    /// `version`, `versionNonce` and `isDeleted`. A client that has a newer version of an element keeps it.
    pub elements: Vec<Map<String, Value>>,
    /// If true, more elements follow immediately in another notification.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub more: bool,
    /// Lets a client verify that its elements match the node's. It is the sum, modulo 2^32, of the hashes of all
    /// elements that are not deleted. Each hash is the 32-bit FNV-1a of the UTF-8 text `id version versionNonce`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checksum: Option<u32>,
}
