//! The slide in a live stream. A stream keeps no timeline, so each picture is drawn from the changes of one moment.

use std::iter::once;

use axum::body::Bytes;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use plenary_directory::model::{ElementId, FileContent, FileInfo, MeetingId, ParticipantId, WhiteboardElement};
use plenary_directory::state::State;
use serde_json::Value;

use super::follower::people_of;
use super::{Change, Replay, View};
use crate::features::whiteboards::slides::{Page, page_of, read_image};
use crate::ports::storage::{Storage, StorageError};
use crate::room_bus::Element;

/// A page with the drawings of those who have agreed to be streamed. Equal values give the same picture.
#[derive(Debug, Clone, PartialEq)]
pub struct StreamedSlide {
    pub presenter: ParticipantId,
    /// The page's image.
    pub image: FileContent,
    file: FileInfo,
    number: u16,
    page: Value,
    view: View,
    drawings: Vec<(ElementId, WhiteboardElement)>,
}

impl StreamedSlide {
    /// The page that is shown in the main room, if its presenter has agreed to be streamed.
    #[must_use]
    pub fn shown(state: &State, meeting: MeetingId) -> Option<Self> {
        let agrees = |one: &ParticipantId| state.may_stream(meeting, *one);
        let deck = state.whiteboards(meeting).find(|one| one.is_shown && one.room.is_none() && one.slides.is_some())?;
        let (presenter, page) = (deck.slides.as_ref()?.presenter.filter(agrees)?, Page::current(state, deck)?);
        let is_streamed = |stored: &WhiteboardElement| {
            !stored.is_deleted() && people_of(stored).is_some_and(|people| people.iter().all(agrees))
        };
        let drawings = state.elements(deck.id).filter(|(_, stored)| is_streamed(stored));
        Some(Self {
            presenter,
            image: page.content(),
            file: page.file.clone(),
            number: page.number,
            page: page.element(),
            view: View::of(page.bounds()),
            drawings: drawings.map(|(id, stored)| (id.clone(), stored.clone())).collect(),
        })
    }

    /// Reads the page's image, for [`Self::picture`].
    ///
    /// # Errors
    /// If the storage is unavailable.
    pub async fn read_image(&self, storage: &dyn Storage) -> Result<Bytes, StorageError> {
        read_image(storage, &self.image).await
    }

    /// Draws the page as [`Replay::picture`] does. This takes long if there are many drawings.
    #[must_use]
    pub fn picture(&self, image: &[u8], accepts_image: fn(&str, &str) -> bool, width: u32, height: u32) -> Vec<u8> {
        let (id, media_type) = (self.file.id.to_string(), self.file.media_type.clone());
        let image = Change::Image { id, media_type, data: BASE64_STANDARD.encode(image) };
        let drawings = self.drawings.iter().filter_map(|(id, stored)| Element::from_stored(id, stored)?.json);
        let drawings = drawings.filter(|json| page_of(json) == self.number);
        let elements = once(self.page.clone()).chain(drawings.filter_map(|json| serde_json::from_str(&json).ok()));
        let changes = elements.map(|element| Change::Draw { element }).chain([image, Change::View(self.view)]);
        let mut replay = Replay::new(std::io::empty(), accepts_image);
        changes.for_each(|change| replay.apply(change));
        replay.picture(width, height)
    }
}
