//! Exports whiteboards as Excalidraw files and as SVG. Both formats embed the images and keep the editor's stacking
//! order. A deck is exported one page at a time, with the drawings on that page.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::iter::once;
use std::sync::Arc;

use plenary_directory::model::{ElementId, FileContent, FileId, FileInfo, SlideSize, WhiteboardId};
use plenary_directory::state::{State, Viewer};
use serde::Deserialize;
use serde_json::Value;

use super::picture::{self, Bounds, Font, Resources, bounds_of};
use super::slides::{Page, page_of};
use super::stacking::DEFAULT_INDEX;
use crate::http::assets;
use crate::http::streamed::{Part, Parts, parts};
use crate::room_bus::Element;

/// The media type of Excalidraw files.
pub(crate) const MEDIA_TYPE: &str = "application/vnd.excalidraw+json";

pub(crate) const PICTURE_TYPE: &str = "image/svg+xml";

/// The image types that Excalidraw displays. An SVG that is used as an image runs no scripts and loads nothing (SVG 2
/// §2.3).
pub(super) const IMAGE_TYPES: [&str; 8] =
    ["image/png", "image/jpeg", "image/gif", "image/webp", "image/avif", "image/bmp", "image/x-icon", PICTURE_TYPE];

/// A whiteboard as one viewer may see it.
pub(crate) struct Export {
    state: Arc<State>,
    id: WhiteboardId,
    name: String,
    /// The element and the bounds of a deck's page, which lies below all other elements.
    page: Option<(Arc<str>, Bounds)>,
    /// The element ids in stacking order, bottom first.
    elements: Vec<ElementId>,
    /// The images, keyed by the `fileId` that elements use to refer to them.
    images: BTreeMap<String, Image>,
}

struct Image {
    media_type: &'static str,
    content: FileContent,
}

impl Image {
    fn new(file: &FileInfo, content: FileContent) -> Option<Self> {
        let media_type = IMAGE_TYPES.into_iter().find(|known| *known == file.media_type)?;
        Some(Self { media_type, content })
    }
}

/// The fields that give an element's stacking position and image. Applications can put any JSON value in them.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct References {
    index: Value,
    file_id: Value,
}

impl Export {
    pub(crate) fn new(state: Arc<State>, viewer: &Viewer, id: WhiteboardId) -> Self {
        Self::of_page(state, viewer, id, None)
    }

    /// Like [`Self::new`], for one page of a deck. The default is the page that was last shown, or else the first that
    /// the viewer may read.
    pub(crate) fn of_page(state: Arc<State>, viewer: &Viewer, id: WhiteboardId, number: Option<u16>) -> Self {
        let (mut order, mut images) = (Vec::new(), BTreeMap::new());
        let deck = state.whiteboard(viewer.meeting, id).and_then(|deck| Some((deck, deck.slides.as_deref()?)));
        let page = deck.and_then(|(deck, slides)| {
            let readable = |number| Page::readable(&state, viewer, deck, number, SlideSize::Small);
            number.map_or_else(|| once(slides.page).chain(1..=slides.ready).find_map(readable), readable)
        });
        let is_on_page = |json: &str| {
            page.is_some_and(|page| {
                page_of(json) == page.number && bounds_of(json).and_then(|own| own.within(page.bounds())).is_some()
            })
        };
        images.extend(page.and_then(|page| Some((page.file.id.to_string(), Image::new(page.file, page.content())?))));
        for (element, stored) in state.elements(id) {
            let Some(json) = Element::from_stored(element, stored).and_then(|element| element.json) else { continue };
            if deck.is_some() && !is_on_page(&json) {
                continue;
            }
            let References { index, file_id } = serde_json::from_str(&json).unwrap_or_default();
            let index = index.as_str().filter(|index| !index.is_empty()).unwrap_or(DEFAULT_INDEX);
            order.push((index.to_owned(), element.clone()));
            images.extend(file_id.as_str().and_then(|file| Some((file.to_owned(), image(&state, viewer, file)?))));
        }
        order.sort_unstable();
        let page = page.map(|page| (page.element().to_string().into(), page.bounds()));
        let name = state.whiteboard(viewer.meeting, id).map(|one| one.name.clone()).unwrap_or_default();
        Self { state, id, name, page, elements: order.into_iter().map(|(_, element)| element).collect(), images }
    }

    /// The number of elements, including that of the page.
    fn count(&self) -> usize {
        self.elements.len() + usize::from(self.page.is_some())
    }

    /// The JSON of the element at a position in the stacking order.
    fn element(&self, place: usize) -> Option<Arc<str>> {
        let Some(place) = place.checked_sub(usize::from(self.page.is_some())) else {
            return self.page.as_ref().map(|(element, _)| Arc::clone(element));
        };
        let id = self.elements.get(place)?;
        Element::from_stored(id, self.state.element(self.id, id)?)?.json
    }

    /// The file for Excalidraw.
    pub(crate) fn into_file(mut self) -> Parts {
        let text = |text: &str| Part::from(text.to_owned());
        let comma = |place: usize| if place == 0 { "" } else { "," };
        let images = std::mem::take(&mut self.images).into_iter().enumerate();
        let images = images.flat_map(move |(place, (id, Image { media_type, content }))| {
            let fields = format!(r#""id":"{id}","mimeType":"{media_type}","created":0"#);
            let start = format!(r#"{}"{id}":{{{fields},"dataURL":"data:{media_type};base64,"#, comma(place));
            [Part::from(start), Part::Base64(content), text("\"}")]
        });
        let elements = (0..self.count()).filter_map(move |place| self.element(place)).enumerate();
        let elements = elements.map(move |(place, json)| Part::from(format!("{}{json}", comma(place))));
        let start = text(r#"{"type":"excalidraw","version":2,"source":"Plenary","appState":{},"elements":["#);
        parts(once(start).chain(elements).chain([text(r#"],"files":{"#)]).chain(images).chain([text("}}")]))
    }

    /// The picture in SVG.
    pub(crate) fn into_picture(self) -> Parts {
        let board = Arc::new(self);
        let (types, elements) = (Arc::clone(&board), Arc::clone(&board));
        let image_type = Box::new(move |id: &str| Some(types.images.get(id)?.media_type));
        let element = move |place| elements.element(place);
        let page = board.page.as_ref().map(|(_, bounds)| *bounds);
        let drawn = picture::draw_page(&board.name, page, board.count(), element, Resources { image_type, font_files });
        parts(drawn.filter_map(move |part| match part {
            picture::Part::Text(text) => Some(Part::Text(text)),
            picture::Part::Image(id) => Some(Part::Base64(board.images.get(&id)?.content.clone())),
        }))
    }
}

/// Looks up an image that the viewer may see. Accepts only the canonical spelling of the id, so that no file is
/// embedded twice.
fn image(state: &State, viewer: &Viewer, written: &str) -> Option<Image> {
    let id = written.parse::<FileId>().ok().filter(|id| id.to_string() == written)?;
    let file = state.file(viewer.meeting, id).filter(|file| viewer.sees(state, *file))?;
    Image::new(&file.info, state.file_content(file)?)
}

/// A whiteboard font's WOFF 2 files, each with a subset of its glyphs.
fn font_files(font: &Font) -> Vec<Cow<'static, [u8]>> {
    font.file.map(assets::font_files).unwrap_or_default()
}
