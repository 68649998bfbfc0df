//! Files that people share in the chat, and images on whiteboards.

use std::sync::Arc;

use super::{FileId, MeetingId, ParticipantId, Slide, Timestamp, WhiteboardId};

/// The metadata of a file that clients show.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileInfo {
    pub id: FileId,
    /// The name that the uploader chose. It is untrusted, and may look like a path or markup.
    pub name: String,
    /// The media type, such as `image/png`. It is not verified against the content.
    pub media_type: String,
    /// The size in bytes.
    pub size: u64,
}

/// A file in a meeting. Its content is a [`StoredObject`](super::StoredObject).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct File {
    pub info: FileInfo,
    pub meeting: MeetingId,
    /// The uploader. It is the nil id for a slide from a host who has never joined.
    pub participant: ParticipantId,
    pub uploaded_at: Timestamp,
    /// The sequence number of the file's chat message. `None` while unsent; only the uploader sees it then.
    pub message: Option<u64>,
    /// The whiteboard that this image belongs to, if any. Everyone who can see the whiteboard can see the image.
    pub whiteboard: Option<WhiteboardId>,
    /// Set if the image is a page of that whiteboard. Its own rule of access applies then: see [`super::Slides::shown`].
    pub slide: Option<Arc<Slide>>,
}

impl File {
    /// Whether the file is not yet attached to a message or a whiteboard.
    #[must_use]
    pub const fn is_unsent(&self) -> bool {
        self.message.is_none() && self.whiteboard.is_none()
    }
}
