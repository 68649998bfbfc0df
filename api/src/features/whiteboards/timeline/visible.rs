//! Reduces a timeline to what the viewers of a recording see of it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use plenary_recording::Span;
use serde_json::Value;

use super::{Change, Line, Replay, View, is_slide};
use crate::features::whiteboards::picture::Point;

/// The aspect ratio of the stage in the composite video.
const STAGE: Point = Point::new(64.0, 45.0);

/// The fields of an element that are not drawn, and in which programs may name people.
const HIDDEN_FIELDS: [&str; 2] = ["customData", "link"];

/// What the reduced timeline has so far.
#[derive(Default)]
struct Written {
    lines: Vec<u8>,
    elements: BTreeMap<String, Arc<str>>,
    images: BTreeSet<String>,
    /// The images that elements refer to. They may be recorded later than these.
    wanted_images: BTreeMap<String, String>,
    view: Option<View>,
}

/// A timeline with the drawings that are in view during these intervals, without the slides under them.
pub(crate) fn visible_drawings(timeline: &[u8], shown: &[Span]) -> Vec<u8> {
    let (mut replay, mut written) = (Replay::new(timeline, |_, _| true), Written::default());
    for span in shown {
        let mut next_ms = Some(span.start_ms);
        while let Some(at_ms) = next_ms.filter(|at_ms| *at_ms < span.end_ms) {
            replay.advance(at_ms).expect("reading from memory never fails");
            written.follow(&replay, at_ms);
            next_ms = replay.next.as_ref().map(|line| line.at_ms);
        }
    }
    written.lines
}

impl Written {
    fn follow(&mut self, replay: &Replay<&[u8]>, at_ms: u64) {
        let mut push = |change| {
            serde_json::to_writer(&mut self.lines, &Line { at_ms, change }).expect("lines are plain data");
            self.lines.push(b'\n');
        };
        if self.view.replace(replay.view) != Some(replay.view) {
            push(Change::View(replay.view));
        }
        let area = replay.view.filling(STAGE);
        let is_visible = |id: &str| replay.elements.get(id).is_some_and(|one| one.bounds.within(area).is_some());
        for (id, _) in self.elements.extract_if(.., |id, _| !is_visible(id)) {
            self.wanted_images.remove(&id);
            push(Change::Remove { id });
        }
        for (id, drawn) in replay.elements.iter().filter(|(id, one)| !is_slide(id) && one.bounds.within(area).is_some())
        {
            if self.elements.get(id).is_some_and(|known| Arc::ptr_eq(known, &drawn.json)) {
                continue;
            }
            self.elements.insert(id.clone(), Arc::clone(&drawn.json));
            let Ok(Value::Object(mut element)) = serde_json::from_str(&drawn.json) else { continue };
            element.retain(|name, _| !HIDDEN_FIELDS.contains(&name.as_str()));
            let image = element.get("fileId").and_then(Value::as_str);
            self.wanted_images.extend(image.map(|image| (id.clone(), image.to_owned())));
            push(Change::Draw { element: Value::Object(element) });
        }
        for image in &replay.images {
            if self.wanted_images.values().any(|id| *id == image.id) && self.images.insert(image.id.clone()) {
                let (id, media_type, data) = (image.id.clone(), image.media_type.to_owned(), image.data.clone());
                push(Change::Image { id, media_type, data });
            }
        }
    }
}
