//! Decides which lines of a whiteboard's timeline outlive the deletion of cuts. What was drawn during a cut stays only
//! if the recording shows it outside the cuts.

use std::collections::{BTreeMap, BTreeSet};

use plenary_directory::model::{SLIDE_PITCH, SLIDE_SIDE};
use plenary_recording::Span;
use serde::Deserialize;
use serde_json::Value;

/// Reads a whole timeline, and then knows which of its lines are needed.
#[derive(Debug, Default)]
pub struct NeededLines {
    cuts: Vec<Span>,
    /// When the whiteboard was shown outside the cuts.
    shown: Vec<Span>,
    /// The time of the latest line.
    at_ms: u64,
    /// The top of the current slide, if the whiteboard is a deck.
    slide_y: Option<f64>,
    /// The lines from cuts that are in effect, but have not been shown yet.
    unseen: BTreeMap<Subject, Line>,
    /// The lines from cuts that are shown, by their time.
    seen: BTreeSet<(u64, Subject)>,
    /// The images of the elements that stay. A timeline has each image only once, however often it is shown.
    images: BTreeSet<String>,
}

/// What a line sets. A later line with the same subject replaces it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Element(String),
    View,
}

/// The fields of a timeline's line that matter here.
#[derive(Debug, Deserialize)]
struct Line {
    at_ms: u64,
    r#type: Kind,
    #[serde(default)]
    id: String,
    #[serde(default)]
    element: Value,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Kind {
    Clear,
    Draw,
    Remove,
    Image,
    View,
    #[serde(other)]
    Unknown,
}

impl Line {
    fn subject(&self) -> Subject {
        self.element["id"].as_str().map_or(Subject::View, |id| Subject::Element(id.to_owned()))
    }

    fn image(&self) -> Option<String> {
        self.element["fileId"].as_str().map(str::to_owned)
    }
}

impl NeededLines {
    /// `shown` says when the whiteboard was shown outside the cuts.
    #[must_use]
    pub fn new(cuts: &[Span], shown: &[Span]) -> Self {
        Self { cuts: cuts.to_vec(), shown: shown.to_vec(), ..Self::default() }
    }

    /// Reads the next whole lines.
    pub fn read(&mut self, lines: &[u8]) {
        for line in lines.split(|byte| *byte == b'\n').filter_map(|line| serde_json::from_slice::<Line>(line).ok()) {
            self.advance(line.at_ms);
            match line.r#type {
                Kind::Clear => self.unseen.retain(|subject, _| *subject == Subject::View),
                Kind::Remove => drop(self.unseen.remove(&Subject::Element(line.id))),
                Kind::Draw | Kind::View => self.set(line),
                Kind::Image | Kind::Unknown => {}
            }
        }
    }

    /// Ends the timeline.
    #[must_use]
    pub fn finish(mut self) -> Self {
        self.advance(u64::MAX);
        self
    }

    #[must_use]
    pub fn contains(&self, line: &[u8]) -> bool {
        let Ok(line) = serde_json::from_slice::<Line>(line) else { return false };
        !self.is_cut(&line)
            || match line.r#type {
                // These have no content, and end what was drawn before the cut.
                Kind::Clear | Kind::Remove => true,
                Kind::Draw | Kind::View => self.seen.contains(&(line.at_ms, line.subject())),
                Kind::Image => self.images.contains(&line.id),
                Kind::Unknown => false,
            }
    }

    fn is_cut(&self, line: &Line) -> bool {
        Span { start_ms: line.at_ms, end_ms: line.at_ms }.is_cut(&self.cuts)
    }

    fn set(&mut self, line: Line) {
        if line.element["id"].as_str().is_some_and(|id| id.starts_with("slide/")) {
            self.slide_y = line.element["y"].as_f64();
        }
        if self.is_cut(&line) {
            self.unseen.insert(line.subject(), line);
        } else {
            self.unseen.remove(&line.subject());
            self.images.extend(line.image());
        }
    }

    /// Notes what is shown between the latest line and this time.
    fn advance(&mut self, to_ms: u64) {
        let from_ms = self.at_ms;
        self.at_ms = to_ms.max(from_ms);
        if !self.shown.iter().any(|span| span.start_ms.max(from_ms) < span.end_ms.min(to_ms)) {
            return;
        }
        // The drawings of all slides are on one whiteboard, and each belongs to the nearest slide.
        let middle = self.slide_y.map(|top| top + f64::from(SLIDE_SIDE / 2));
        let is_visible = |subject: &Subject, line: &mut Line| {
            let distance = middle.zip(line.element["y"].as_f64()).map(|(middle, y)| (y - middle).abs());
            *subject == Subject::View || distance.is_none_or(|distance| distance <= f64::from(SLIDE_PITCH / 2))
        };
        for (subject, line) in self.unseen.extract_if(.., is_visible) {
            self.images.extend(line.image());
            self.seen.insert((line.at_ms, subject));
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The times of the lines that stay, if the time from 10 to 20 is cut.
    fn kept(shown: &[(u64, u64)], lines: &[Value]) -> Vec<u64> {
        let shown = Vec::from_iter(shown.iter().map(|&(start_ms, end_ms)| Span { start_ms, end_ms }));
        let mut needed = NeededLines::new(&[Span { start_ms: 10, end_ms: 20 }], &shown);
        lines.iter().for_each(|line| needed.read(format!("{line}\n").as_bytes()));
        let needed = needed.finish();
        let kept = lines.iter().filter(|line| needed.contains(format!("{line}\n").as_bytes()));
        kept.filter_map(|line| line["at_ms"].as_u64()).collect()
    }

    fn draw(at_ms: u64, id: &str, y: u32, image: Option<&str>) -> Value {
        json!({"at_ms": at_ms, "type": "draw", "element": {"id": id, "y": y, "fileId": image}})
    }

    fn other(at_ms: u64, kind: &str, id: &str) -> Value {
        json!({"at_ms": at_ms, "type": kind, "id": id})
    }

    #[test]
    fn a_drawing_from_a_cut_stays_only_as_it_is_shown_afterwards() {
        let lines = [
            draw(1, "before", 0, None),
            draw(11, "wiped", 0, Some("photo")),
            other(12, "image", "photo"),
            draw(13, "changed", 0, None),
            draw(14, "changed", 5, None),
            other(15, "remove", "wiped"),
            other(16, "view", ""),
            other(17, "view", ""),
            other(18, "pointer", ""),
            other(30, "remove", "changed"),
        ];
        assert_eq!(kept(&[(0, 10), (20, 40)], &lines), [1, 14, 15, 17, 30]);
        assert_eq!(kept(&[(0, 10), (30, 40)], &lines), [1, 15, 17, 30], "it is gone when the whiteboard returns");
        assert_eq!(kept(&[(0, 10)], &lines), [1, 15, 30]);
    }

    #[test]
    fn a_slide_from_a_cut_stays_with_its_drawings_only_if_it_is_shown_again() {
        let slide = |at_ms, page: u32| draw(at_ms, "slide/deck", page * SLIDE_PITCH, Some(&page.to_string()));
        let lines = [
            slide(11, 1),
            other(12, "image", "1"),
            draw(13, "on the first", SLIDE_PITCH + 100, None),
            slide(14, 2),
            other(15, "image", "2"),
            draw(16, "on the second", 2 * SLIDE_PITCH + 100, None),
            slide(17, 3),
            other(18, "image", "3"),
            slide(30, 2),
        ];
        assert_eq!(kept(&[(20, 40)], &lines), [15, 16, 17, 18, 30]);
    }
}
