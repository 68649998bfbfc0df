//! The slides in a timeline. With this outline, a player or a search need not read the timeline, which has all images.

use std::ops::Range;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use plenary_recording::Span;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Change, Line, View, is_slide};
use crate::features::whiteboards::export::IMAGE_TYPES;
use crate::features::whiteboards::picture::{Bounds, bounds_of};

/// Recordings store this as JSON.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Outline {
    /// Whether the timeline has any element besides slides.
    pub(crate) has_drawings: bool,
    pages: Vec<OutlinedPage>,
    /// From which time on which of `pages` is in view.
    turns: Vec<(u64, Option<usize>)>,
    /// The id of each slide's image, and where its line is in the timeline.
    images: Vec<(String, Range<u64>)>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct OutlinedPage {
    pub(crate) number: u16,
    pub(crate) text: String,
    image: String,
}

/// Reads a timeline from its beginning.
#[derive(Default)]
pub(crate) struct Outliner {
    pub(crate) outline: Outline,
    position: u64,
    slide: Option<(usize, Bounds)>,
    view: View,
}

impl Outliner {
    /// Takes the next whole lines.
    pub(crate) fn push(&mut self, lines: &[u8]) {
        for line in lines.split_inclusive(|byte| *byte == b'\n') {
            let place = self.position..self.position + line.len() as u64;
            self.position = place.end;
            let Ok(Line { at_ms, change }) = serde_json::from_slice(line) else { continue };
            match change {
                Change::Clear => self.slide = None,
                Change::Draw { element } if element["id"].as_str().is_some_and(is_slide) => {
                    self.slide = self.add(&element)
                }
                Change::Draw { .. } => self.outline.has_drawings = true,
                Change::Image { id, .. } if self.outline.pages.iter().any(|page| page.image == id) => {
                    self.outline.images.push((id, place));
                }
                Change::View(view) => self.view = view,
                Change::Image { .. } | Change::Remove { .. } => {}
            }
            // The view also moves to the pages of a presenter who has been erased.
            let page =
                self.slide.filter(|(_, bounds)| bounds.within(self.view.bounds()).is_some()).map(|(page, _)| page);
            let turns = &mut self.outline.turns;
            turns.pop_if(|(last_ms, _)| *last_ms == at_ms);
            if turns.last().and_then(|(_, page)| *page) != page {
                turns.push((at_ms, page));
            }
        }
    }

    fn add(&mut self, element: &Value) -> Option<(usize, Bounds)> {
        let (data, pages) = (&element["customData"], &mut self.outline.pages);
        let page = OutlinedPage {
            number: data["page"].as_u64()?.try_into().ok()?,
            text: data["text"].as_str()?.to_owned(),
            image: element["fileId"].as_str()?.to_owned(),
        };
        let number = pages.iter().position(|known| *known == page).unwrap_or_else(|| {
            pages.push(page);
            pages.len() - 1
        });
        Some((number, bounds_of(&element.to_string())?))
    }
}

impl Outline {
    /// The pages that are in view during an interval, each with its part of that time.
    pub(crate) fn pages_during(&self, time: Span) -> impl Iterator<Item = (Span, &OutlinedPage)> {
        let first = self.turns.partition_point(|(at_ms, _)| *at_ms <= time.start_ms).saturating_sub(1);
        let turns = self.turns[first..].iter().take_while(move |(at_ms, _)| *at_ms < time.end_ms);
        (first + 1..).zip(turns).filter_map(move |(next, (at_ms, page))| {
            let end_ms = self.turns.get(next).map_or(time.end_ms, |(at_ms, _)| time.end_ms.min(*at_ms));
            Some((Span { start_ms: time.start_ms.max(*at_ms), end_ms }, self.pages.get((*page)?)?))
        })
    }

    /// Where the line with a page's image is in the timeline. `None` if the recorder could not read that image.
    pub(crate) fn image_of(&self, page: &OutlinedPage) -> Option<Range<u64>> {
        self.images.iter().find(|(id, _)| *id == page.image).map(|(_, line)| line.clone())
    }

    /// The ranges of the timeline between the slides' images.
    pub(crate) fn without_images(&self) -> impl Iterator<Item = Range<u64>> {
        let starts = [0].into_iter().chain(self.images.iter().map(|(_, line)| line.end));
        starts.zip(self.images.iter().map(|(_, line)| line.start).chain([u64::MAX])).map(|(start, end)| start..end)
    }
}

/// The content and the media type of the image in a line.
pub(crate) fn slide_image(line: &[u8]) -> Option<(Vec<u8>, &'static str)> {
    let Change::Image { media_type, data, .. } = serde_json::from_slice::<Line>(line).ok()?.change else { return None };
    Some((BASE64_STANDARD.decode(data).ok()?, IMAGE_TYPES.into_iter().find(|known| *known == media_type)?))
}
