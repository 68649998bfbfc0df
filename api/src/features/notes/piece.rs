//! The parts of a Yjs update. Each character and each format mark has an id, and names its neighbours at the time when
//! it was inserted. Text is counted in UTF-16 code units, as in JavaScript.

use serde_json::Value;

pub(super) const NEWLINE: u16 = b'\n' as u16;

/// Whether a code unit is the first half of a surrogate pair.
pub(super) const fn is_first_of_pair(unit: u16) -> bool {
    matches!(unit, 0xd800..0xdc00)
}

/// The id of the `clock`th unit that a Yjs client has inserted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Id {
    pub(super) client: u64,
    pub(super) clock: u32,
}

impl Id {
    pub(super) const fn at(self, clock: u32) -> Self {
        Self { clock, ..self }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Piece {
    Insert(Item),
    /// Deletes this many units, beginning with the id. Deleting them again has no effect.
    Delete(Id, u32),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Item {
    pub(super) id: Id,
    pub(super) left: Option<Id>,
    pub(super) right: Option<Id>,
    pub(super) content: Content,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Content {
    Text(Vec<u16>),
    /// Sets an attribute for the text that follows; `null` ends it.
    Mark(&'static str, Value),
    /// The place of this many deleted units, which later insertions can still name as their neighbours.
    Deleted(u32),
}

impl Item {
    pub(super) fn len(&self) -> u32 {
        match &self.content {
            Content::Text(text) => u32::try_from(text.len()).unwrap_or(u32::MAX),
            Content::Mark(..) => 1,
            Content::Deleted(count) => *count,
        }
    }

    pub(super) fn line_breaks(&self) -> usize {
        let Content::Text(text) = &self.content else { return 0 };
        text.iter().filter(|unit| **unit == NEWLINE).count()
    }

    /// The clock after its last unit.
    pub(super) fn end(&self) -> u32 {
        self.id.clock + self.len()
    }

    /// Its units from one clock up to another.
    pub(super) fn part(&self, from: u32, to: u32) -> Self {
        let offset = |clock| (clock - self.id.clock) as usize;
        let content = match &self.content {
            Content::Text(text) => Content::Text(text[offset(from)..offset(to)].to_vec()),
            Content::Mark(..) => self.content.clone(),
            Content::Deleted(_) => Content::Deleted(to - from),
        };
        let left = if from == self.id.clock { self.left } else { Some(self.id.at(from - 1)) };
        Self { id: self.id.at(from), left, right: self.right, content }
    }

    /// Splits a text into runs of code units.
    pub(super) fn split(&self, mut is_same_run: impl FnMut(u16, u16) -> bool) -> Vec<Self> {
        let Content::Text(text) = &self.content else { return vec![self.clone()] };
        let mut to = self.id.clock;
        let next = |run: &[u16]| {
            let from = to;
            to += u32::try_from(run.len()).expect("updates are short");
            self.part(from, to)
        };
        text.chunk_by(|one, other| is_same_run(*one, *other)).map(next).collect()
    }

    /// The pieces that put a deleted item in its place, or delete it where it is already known.
    pub(super) fn deleted(&self) -> [Piece; 2] {
        [Piece::Insert(Self { content: Content::Deleted(self.len()), ..*self }), Piece::Delete(self.id, self.len())]
    }
}

impl Piece {
    /// What erasure leaves of it: line breaks and formats, on which other people's text depends, but no words or links.
    pub(super) fn erased(&self) -> Vec<Self> {
        let Self::Insert(item) = self else { return vec![self.clone()] };
        let erase = |run: Item| match &run.content {
            Content::Text(text) if text[0] != NEWLINE => run.deleted().to_vec(),
            Content::Mark("link", Value::String(_)) => run.deleted().to_vec(),
            Content::Text(_) | Content::Mark(..) | Content::Deleted(_) => vec![Self::Insert(run)],
        };
        item.split(|one, other| (one == NEWLINE) == (other == NEWLINE)).into_iter().flat_map(erase).collect()
    }

    /// An upper bound of what it takes in the directory, together with its erased form, in bytes.
    pub(super) fn size(&self) -> usize {
        const HEAD: usize = 60;
        match self {
            Self::Insert(item @ Item { content: Content::Text(text), .. }) => {
                3 * text.len() + 2 * HEAD * (1 + item.line_breaks())
            }
            Self::Insert(Item { content: Content::Mark(_, value), .. }) => {
                3 * HEAD + 2 * value.as_str().map_or(0, str::len)
            }
            Self::Insert(_) => 2 * HEAD,
            Self::Delete(..) => HEAD,
        }
    }
}
