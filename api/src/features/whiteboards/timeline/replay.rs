//! Reads a timeline from its beginning, and draws the whiteboard as it was at a time.

use std::collections::BTreeMap;
use std::io::{self, BufRead};
use std::sync::Arc;

use plenary_directory::model::{SLIDES_MAX, SlideSize};

use super::{Change, Line, View};
use crate::features::whiteboards::export::IMAGE_TYPES;
use crate::features::whiteboards::picture::{Bounds, Part, Point, Resources, bounds_of, draw_page};
use crate::features::whiteboards::stacking::DEFAULT_INDEX;

/// The maximum total size of the images in memory, in bytes of Base64. The oldest ones make room for new ones.
const IMAGES_BYTES_MAX: usize = 64 << 20;

// A timeline has a slide's image only once, so that must still be in memory when the slide is shown again.
const _: () = assert!(SLIDES_MAX as u64 * SlideSize::Small.bytes_max() * 4 / 3 <= IMAGES_BYTES_MAX as u64);

/// A whiteboard at a time of its timeline.
pub struct Replay<R> {
    lines: io::Split<R>,
    /// A line that has been read, but is not due yet.
    pub(super) next: Option<Line>,
    /// Checks an image's media type and its content in Base64.
    accepts_image: fn(&str, &str) -> bool,
    pub(super) elements: BTreeMap<String, Drawn>,
    /// The images, oldest first.
    pub(super) images: Vec<Image>,
    pub(super) view: View,
}

pub(super) struct Drawn {
    /// The position in the stacking order.
    index: String,
    pub(super) bounds: Bounds,
    pub(super) json: Arc<str>,
}

pub(super) struct Image {
    pub(super) id: String,
    pub(super) media_type: &'static str,
    pub(super) data: String,
}

impl<R: BufRead> Replay<R> {
    /// Begins with an empty whiteboard. `accepts_image` gets each image's media type and its content in Base64. The
    /// images that it refuses are drawn as grey boxes.
    pub fn new(timeline: R, accepts_image: fn(&str, &str) -> bool) -> Self {
        let (elements, images, view) = (BTreeMap::new(), Vec::new(), View::default());
        Self { lines: timeline.split(b'\n'), next: None, accepts_image, elements, images, view }
    }

    /// Applies the lines up to and including this time. Returns whether there were any.
    ///
    /// # Errors
    /// If the timeline can't be read.
    pub fn advance(&mut self, to_ms: u64) -> io::Result<bool> {
        let mut has_changed = false;
        loop {
            if let Some(line) = self.next.take_if(|line| line.at_ms <= to_ms) {
                self.apply(line.change);
                has_changed = true;
            }
            if self.next.is_some() {
                return Ok(has_changed);
            }
            let Some(line) = self.lines.next().transpose()? else { return Ok(has_changed) };
            // Skip lines that a later release has added.
            self.next = serde_json::from_slice(&line).ok();
        }
    }

    pub(super) fn apply(&mut self, change: Change) {
        match change {
            Change::Clear => self.elements.clear(),
            Change::Draw { element } => {
                let json: Arc<str> = element.to_string().into();
                let index = element["index"].as_str().filter(|index| !index.is_empty()).unwrap_or(DEFAULT_INDEX);
                if let Some((id, bounds)) = element["id"].as_str().zip(bounds_of(&json)) {
                    self.elements.insert(id.to_owned(), Drawn { index: index.to_owned(), bounds, json });
                }
            }
            Change::Remove { id } => drop(self.elements.remove(&id)),
            Change::Image { id, media_type, data } => {
                let is_it = |known: &&str| *known == media_type && (self.accepts_image)(known, &data);
                let Some(media_type) = IMAGE_TYPES.into_iter().find(is_it) else { return };
                self.images.retain(|image| image.id != id);
                self.images.push(Image { id, media_type, data });
                while self.images.iter().map(|image| image.data.len()).sum::<usize>() > IMAGES_BYTES_MAX {
                    self.images.remove(0);
                }
            }
            Change::View(view) => self.view = view,
        }
    }

    /// Draws the current view as SVG, with the aspect ratio of a picture of this size. The SVG has no fonts.
    #[must_use]
    pub fn picture(&self, width: u32, height: u32) -> Vec<u8> {
        let page = self.view.filling(Point::new(width.into(), height.into()));
        let mut visible: Vec<&Drawn> = self.elements.values().filter(|one| one.bounds.within(page).is_some()).collect();
        visible.sort_by(|one, other| one.index.cmp(&other.index));
        let types: BTreeMap<String, &'static str> =
            self.images.iter().map(|image| (image.id.clone(), image.media_type)).collect();
        let resources =
            Resources { image_type: Box::new(move |id| types.get(id).copied()), font_files: |_| Vec::new() };
        let json_at = |position: usize| visible.get(position).map(|one| Arc::clone(&one.json));
        let mut svg = Vec::new();
        for part in draw_page("", Some(page), visible.len(), json_at, resources) {
            match part {
                Part::Text(text) => svg.extend(text),
                Part::Image(id) => {
                    let image = self.images.iter().find(|image| image.id == id);
                    svg.extend_from_slice(image.map_or(&[], |image| image.data.as_bytes()));
                }
            }
        }
        svg
    }
}
