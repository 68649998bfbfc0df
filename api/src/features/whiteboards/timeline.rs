//! The timeline of a whiteboard in a recording: what the participants who agreed to be recorded drew, and when.
//!
//! ```text
//! directory ─► Follower ─► lines ─► parts of the recording ─┬─► Outline, visible drawings ─► the web player
//!                                                           └─► Replay ─► SVG ─► the composite video
//! ```
//!
//! A timeline is a file with one JSON object per line. `api/adr/0007-recorded-whiteboards.md` gives the reasons.

mod follower;
mod outline;
mod replay;
mod streamed;
mod view;
mod visible;

use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::follower::{Changes, Follower, WantedImage};
pub(crate) use self::outline::{Outline, Outliner, slide_image};
pub use self::replay::Replay;
pub use self::streamed::StreamedSlide;
use self::view::View;
pub(crate) use self::visible::visible_drawings;

pub(crate) const MEDIA_TYPE: &str = "application/jsonl";

/// Whether an element is the page of a deck. Only the server can give an element an id with a slash.
fn is_slide(id: &str) -> bool {
    id.starts_with("slide/")
}

/// A line of a timeline. Applications read this format, and recordings store it.
#[derive(Debug, Serialize, Deserialize)]
struct Line {
    /// The time since the start of the recording.
    at_ms: u64,
    #[serde(flatten)]
    change: Change,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Change {
    /// Removes all elements. A node that takes over a recording begins with this, and then lists the elements again.
    Clear,
    /// Adds an element, or replaces the one with the same id.
    Draw {
        element: Value,
    },
    Remove {
        id: String,
    },
    /// The content of the image that elements refer to by this `fileId`, in Base64.
    Image {
        id: String,
        media_type: String,
        data: String,
    },
    /// The area to display from now on.
    View(View),
}
