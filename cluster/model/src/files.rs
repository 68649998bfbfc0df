//! Files that people share in the chat, and images on whiteboards.

use std::ops::Range;
use std::sync::Arc;

use super::{FileId, MeetingId, ParticipantId, Slide, StoredObject, Timestamp, WhiteboardId};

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

/// A file in a meeting. Its content is a [`StoredObject`], or a range of one.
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
    /// `None` while the content is an object of its own.
    pub packed: Option<Packed>,
}

/// The place of a file in a pack, which is an object that holds several files of a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Packed {
    /// The file id under which the pack's object is recorded.
    pub pack: FileId,
    pub offset: u64,
    /// The hash of the file's content.
    pub sha256: [u8; 32],
}

/// The content of a file, as a range of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileContent {
    pub object: StoredObject,
    pub offset: u64,
    /// The size in bytes.
    pub size: u64,
    /// The hash of the range.
    pub sha256: [u8; 32],
}

impl FileContent {
    /// `object` is the one that holds the file.
    #[must_use]
    pub fn new(file: &File, object: &StoredObject) -> Self {
        let (offset, sha256) = file.packed.map_or((0, object.sha256), |packed| (packed.offset, packed.sha256));
        Self { object: object.clone(), offset, size: file.info.size, sha256 }
    }

    /// Where a range of the file is in the object.
    #[must_use]
    pub const fn in_object(&self, range: Range<u64>) -> Range<u64> {
        self.offset + range.start..self.offset + range.end
    }

    /// Where the whole file is in the object.
    #[must_use]
    pub const fn range(&self) -> Range<u64> {
        self.in_object(0..self.size)
    }
}

impl File {
    /// Whether the file is not yet attached to a message or a whiteboard.
    #[must_use]
    pub const fn is_unsent(&self) -> bool {
        self.message.is_none() && self.whiteboard.is_none()
    }
}
