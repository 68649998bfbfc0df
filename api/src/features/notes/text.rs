//! Merges the edits of a document into its lines, by the rule with which Yjs orders concurrent insertions.

use std::collections::BTreeMap;

use plenary_directory::model::NotesId;
use plenary_directory::state::State;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::document::pieces_of;
use super::known::Known;
use super::piece::{Content, Id, Item, NEWLINE, Piece};

/// The number of units that all insertions together may pass in search of their place. Only a crafted document needs
/// more, and its further insertions then stay next to their left neighbour.
const STEPS_MAX: u32 = 50_000_000;

/// Each span repeats its link, so one long link over many lines could take gigabytes. Spans beyond this have none.
const LINK_BYTES_MAX: usize = 2_000_000;

/// The index of the unit before the first, which also stands for the end.
const EDGE: u32 = 0;

/// A line of the notes.
#[derive(Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "NotesLine")]
pub(crate) struct Line {
    pub(super) kind: LineKind,
    pub(super) spans: Vec<Span>,
}

/// What a line is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "NotesLineKind")]
pub(super) enum LineKind {
    Paragraph,
    Heading1,
    Heading2,
    Heading3,
    Bullet,
    Numbered,
}

/// A part of a line that has one format.
#[derive(Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "NotesSpan")]
pub(super) struct Span {
    pub(super) text: String,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) bold: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) italic: bool,
    /// An `http`, `https` or `mailto` URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) link: Option<String>,
}

/// A code unit or a format mark. Units refer to each other by their index.
#[derive(Clone, Copy, Default)]
struct Unit {
    item: u32,
    clock: u32,
    /// Its neighbours when it was inserted.
    left: u32,
    right: u32,
    next: u32,
    /// The step at which an insertion last passed it.
    passed_at: u32,
}

pub(super) struct Text {
    known: Known,
    items: Vec<Item>,
    units: Vec<Unit>,
    /// The index of the first unit of each item. The others follow it in `units`.
    firsts: BTreeMap<Id, u32>,
    steps: u32,
}

impl Default for Text {
    fn default() -> Self {
        let units = vec![Unit::default()];
        Self { known: Known::default(), items: Vec::new(), units, firsts: BTreeMap::new(), steps: 0 }
    }
}

impl Text {
    pub(super) fn of(state: &State, id: NotesId) -> Self {
        state.edits_of(id, 0).fold(Self::default(), |text, (_, edits)| text.with(pieces_of(edits)))
    }

    pub(super) fn with(mut self, pieces: Vec<Piece>) -> Self {
        for piece in self.known.take(pieces) {
            if let Piece::Insert(item) = piece {
                self.insert(item);
            }
        }
        self
    }

    fn index_of(&self, id: Option<Id>) -> u32 {
        let first = id.and_then(|id| self.firsts.range(..=id).next_back());
        first.zip(id).map_or(EDGE, |((first, index), id)| index + id.clock - first.clock)
    }

    fn insert(&mut self, new: Item) {
        let count = |length: usize| u32::try_from(length).expect("documents are limited");
        let (mut left, right, item) = (self.index_of(new.left), self.index_of(new.right), count(self.items.len()));
        let mut before = self.place(new.id.client, left, right);
        self.firsts.insert(new.id, count(self.units.len()));
        for clock in new.id.clock..new.end() {
            let index = count(self.units.len());
            let next = std::mem::replace(&mut self.units[before as usize].next, index);
            self.units.push(Unit { item, clock, left, right, next, passed_at: 0 });
            (before, left) = (index, index);
        }
        self.items.push(new);
    }

    /// The unit after which an insertion goes, if others have been inserted between its neighbours meanwhile.
    fn place(&mut self, client: u64, left: u32, right: u32) -> u32 {
        let started_at = self.steps;
        let (mut before, mut placed_at, mut at) = (left, started_at, self.units[left as usize].next);
        while at != EDGE && at != right && self.steps < STEPS_MAX {
            self.steps += 1;
            self.units[at as usize].passed_at = self.steps;
            let other = self.units[at as usize];
            let (is_sibling, parent_at) = (other.left == left, self.units[other.left as usize].passed_at);
            let is_earlier =
                if is_sibling { self.items[other.item as usize].id.client < client } else { parent_at <= placed_at };
            if is_sibling && !is_earlier && other.right == right || !is_sibling && parent_at <= started_at {
                break;
            } else if is_earlier {
                (before, placed_at) = (at, self.steps);
            }
            at = other.next;
        }
        before
    }

    /// The lines that have more than white space.
    pub(super) fn lines(&self) -> Vec<Line> {
        let (mut lines, mut marks) = (Vec::new(), BTreeMap::<&str, &Value>::new());
        let mut runs: Vec<(Format<'_>, Vec<u16>)> = Vec::new();
        let (mut unit, mut link_bytes) = (self.units[EDGE as usize], 0);
        while unit.next != EDGE {
            unit = self.units[unit.next as usize];
            let item = &self.items[unit.item as usize];
            let mark = |name| marks.get(name).copied().unwrap_or(&Value::Null);
            match &item.content {
                _ if self.known.deleted_until(item.id.at(unit.clock)).is_some() => {}
                Content::Deleted(_) => {}
                Content::Mark(name, value) => drop(marks.insert(name, value)),
                Content::Text(text) => match text[(unit.clock - item.id.clock) as usize] {
                    NEWLINE => lines.extend(line(kind_of(mark("header"), mark("list")), std::mem::take(&mut runs))),
                    letter => {
                        let link = mark("link").as_str().filter(|_| link_bytes < LINK_BYTES_MAX);
                        let format = (mark("bold") == true, mark("italic") == true, link);
                        match runs.last_mut() {
                            Some((last, text)) if *last == format => text.push(letter),
                            _ => {
                                link_bytes += link.map_or(0, str::len);
                                runs.push((format, vec![letter]));
                            }
                        }
                    }
                },
            }
        }
        lines.extend(line(LineKind::Paragraph, runs));
        lines
    }
}

/// Whether text is bold and italic, and its link.
type Format<'a> = (bool, bool, Option<&'a str>);

fn kind_of(header: &Value, list: &Value) -> LineKind {
    match (header.as_u64(), list.as_str()) {
        (Some(1), _) => LineKind::Heading1,
        (Some(2), _) => LineKind::Heading2,
        (Some(_), _) => LineKind::Heading3,
        (None, Some("bullet")) => LineKind::Bullet,
        (None, Some(_)) => LineKind::Numbered,
        (None, None) => LineKind::Paragraph,
    }
}

fn line(kind: LineKind, runs: Vec<(Format<'_>, Vec<u16>)>) -> Option<Line> {
    let span = |((bold, italic, link), text): (Format<'_>, Vec<u16>)| Span {
        text: String::from_utf16_lossy(&text),
        bold,
        italic,
        link: link.map(str::to_owned),
    };
    let spans: Vec<Span> = runs.into_iter().map(span).collect();
    spans.iter().any(|span| !span.text.trim().is_empty()).then_some(Line { kind, spans })
}
