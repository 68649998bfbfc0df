//! Slides: whiteboards that show one page of a document at a time (`api/adr/0030-slides.md`).
//!
//! The presenter's browser renders the document, and uploads each page as images. The pages are files and not elements,
//! so nobody who draws can move them or learn of those that were not shown. People draw on a page at its place on the
//! whiteboard, where the pages lie one below the other. A drawing has the audience of its page ([`page_of`]).

pub(crate) mod cache;
pub(crate) mod conversion;
pub(crate) mod routes;
mod upload;

use aws_lc_rs::digest::{SHA256, digest};
use axum::body::Bytes;
use futures_util::TryStreamExt;
use plenary_directory::model::{
    File, FileContent, FileInfo, SLIDE_PITCH, SLIDE_SIDE, SLIDES_MAX, Slide, SlideSize, StoredObject, Whiteboard,
    WhiteboardId,
};
use plenary_directory::state::{State, Viewer};
use plenary_protocol::SlideInfo;
use serde::Deserialize;
use serde_json::{Value, json};

use super::picture::{Bounds, Point};
use crate::ports::storage::{Storage, StorageError};

/// The `index` of a page's element, which is below the indexes that the editor gives to new elements.
const PAGE_INDEX: &str = "Zz";

/// A page of a deck, with one of its images.
#[derive(Clone, Copy)]
pub(super) struct Page<'s> {
    deck: WhiteboardId,
    pub(super) number: u16,
    slide: &'s Slide,
    pub(super) file: &'s FileInfo,
    record: &'s File,
    /// The object that holds the image.
    object: &'s StoredObject,
}

impl<'s> Page<'s> {
    fn find(state: &'s State, deck: &'s Whiteboard, number: u16, size: SlideSize) -> Option<Self> {
        let (file, slide, object) = state.slide(deck, number, size)?;
        Some(Self { deck: deck.id, number, slide, file: &file.info, record: file, object })
    }

    /// The page that a deck shows to its room.
    pub(super) fn current(state: &'s State, deck: &'s Whiteboard) -> Option<Self> {
        let slides = deck.slides.as_ref().filter(|_| deck.is_shown)?;
        Self::find(state, deck, slides.page, SlideSize::Small)
    }

    /// A page of a deck that the viewer sees, if they are in its audience.
    pub(super) fn readable(
        state: &'s State,
        viewer: &Viewer,
        deck: &'s Whiteboard,
        number: u16,
        size: SlideSize,
    ) -> Option<Self> {
        let is_readable = viewer.sees_page(state, deck, number);
        Self::find(state, deck, number, size).filter(|_| is_readable)
    }

    /// The page after the current one, or the current one for a client that has not heard of the latest turn.
    pub(super) fn upcoming(state: &'s State, deck: &'s Whiteboard, number: u16) -> Option<Self> {
        let current = Self::current(state, deck)?.number;
        Self::find(state, deck, number, SlideSize::Small).filter(|_| (current..=current + 1).contains(&number))
    }

    /// The key of the sealed image. The object's random id keeps anyone from deriving it from a guess of the image.
    pub(super) fn key(self) -> [u8; 32] {
        let image = self.content();
        let hash = digest(&SHA256, &[&image.object.id.uuid().as_bytes()[..], &image.sha256].concat());
        hash.as_ref().try_into().expect("SHA-256 has 32 bytes")
    }

    pub(super) fn content(self) -> FileContent {
        FileContent::new(self.record, self.object)
    }

    pub(super) fn info(self) -> SlideInfo {
        let Slide { width, height, text } = self.slide.clone();
        SlideInfo { page: self.number, width, height, text }
    }

    /// The page's place on the whiteboard.
    pub(super) fn bounds(self) -> Bounds {
        let min = Point::new(0.0, self.top().into());
        Bounds { min, max: min + Point::new(self.slide.width.into(), self.slide.height.into()) }
    }

    /// The page as an image element, for exports and timelines.
    pub(super) fn element(self) -> Value {
        let Slide { width, height, text } = self.slide;
        json!({
            // All pages have the same id, so that each replaces the previous one in a timeline. It is too long for an
            // `ElementId`, so that no drawing can replace it.
            "id": format!("slide/{0}/{0}", self.deck),
            "type": "image",
            "x": 0,
            "y": self.top(),
            "width": width,
            "height": height,
            "fileId": self.file.id.to_string(),
            "status": "saved",
            "scale": [1, 1],
            "index": PAGE_INDEX,
            "locked": true,
            "version": 1,
            "versionNonce": 0,
            "customData": {"page": self.number, "text": text},
        })
    }

    fn top(self) -> u32 {
        u32::from(self.number.saturating_sub(1)) * SLIDE_PITCH
    }
}

/// The page that an element in JSON belongs to: the nearest to its `y`.
pub(super) fn page_of(json: &str) -> u16 {
    #[derive(Deserialize)]
    struct Placed {
        y: f64,
    }
    let y = serde_json::from_str(json).map_or(0.0, |Placed { y }| y);
    let above = ((y - f64::from(SLIDE_SIDE / 2)) / f64::from(SLIDE_PITCH)).round();
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
    let above = above as u16;
    above.min(SLIDES_MAX - 1) + 1
}

/// Whether the viewer may add, read and show all pages of a deck. Hosts may even if they have never joined.
pub(super) fn may_present(state: &State, viewer: &Viewer, deck: &Whiteboard) -> bool {
    viewer.is_host || viewer.participant.is_some_and(|me| state.may_present(deck, me))
}

/// Reads a page's image into memory. The directory limits its size.
pub(super) async fn read_image(storage: &dyn Storage, image: &FileContent) -> Result<Bytes, StorageError> {
    let content = storage.read(image.object.clone(), image.range()).await?;
    let parts: Vec<Bytes> = content.try_collect().await.map_err(StorageError::Interrupted)?;
    Ok(parts.concat().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_element_belongs_to_the_nearest_page() {
        for (y, page) in
            [(-1e99, 1), (0.0, 1), (2_799.0, 1), (2_801.0, 2), (5_600.0, 2), (8_000.0, 3), (1e99, SLIDES_MAX)]
        {
            assert_eq!(page_of(&json!({"y": y}).to_string()), page, "{y}");
        }
        assert_eq!(["{}", r#"{"y":"low"}"#].map(page_of), [1; 2]);
    }
}
