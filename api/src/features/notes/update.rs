//! Reads and writes Yjs updates in encoding 1, for documents that have nothing but one text.
//!
//! Everything else that Yjs can express is refused before it is read. So nothing here recurses, and no length in an
//! update makes the node allocate more than the update's size.

use serde_json::Value;

use super::piece::{Content, Id, Item, NEWLINE, Piece, is_first_of_pair};

/// The name of the `Y.Text`.
const ROOT: &str = "notes";

/// The maximum number of characters and format marks that are ever inserted into a document.
pub(super) const UNITS_MAX: u32 = 1_000_000;

const LINK_BYTES_MAX: usize = 2_000;

/// Texts are cut into items of this weight, so that each fits into a log entry. A line break weighs more, because it is
/// an item of its own after an erasure.
const ITEM_WEIGHT: usize = 2_000;
const NEWLINE_WEIGHT: usize = 40;

/// The low bits of an item's first byte.
const DELETED: u8 = 1;
const TEXT: u8 = 4;
const MARK: u8 = 6;
const GAP: u8 = 10;
const HAS_LEFT: u8 = 0x80;
const HAS_RIGHT: u8 = 0x40;

/// Why an update is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Invalid {
    #[error("is not a complete Yjs update in encoding 1")]
    Damaged,
    #[error("may change only the Y.Text `notes`, without embeds or nested types")]
    NotText,
    #[error(
        "may set only the attributes `header` (1 to 3), `list` (`bullet` or `ordered`), `bold` and `italic` (true), and \
         `link` (an http, https or mailto URL of at most {LINK_BYTES_MAX} bytes)"
    )]
    Attribute,
    #[error("inserts more than {UNITS_MAX} characters")]
    TooLong,
}

struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn byte(&mut self) -> Result<u8, Invalid> {
        self.0.split_off_first().copied().ok_or(Invalid::Damaged)
    }

    /// A number of at most 53 bits, which JavaScript reads exactly.
    fn number(&mut self) -> Result<u64, Invalid> {
        let mut number = 0;
        for shift in (0..56).step_by(7) {
            let byte = self.byte()?;
            number |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 && number < 1 << 53 {
                return Ok(number);
            } else if byte < 0x80 {
                break;
            }
        }
        Err(Invalid::Damaged)
    }

    fn units(&mut self) -> Result<u32, Invalid> {
        u32::try_from(self.number()?).ok().filter(|count| *count <= UNITS_MAX).ok_or(Invalid::TooLong)
    }

    fn id(&mut self) -> Result<Id, Invalid> {
        Ok(Id { client: self.number()?, clock: self.units()? })
    }

    fn text(&mut self) -> Result<&'a str, Invalid> {
        let length = usize::try_from(self.number()?).map_err(|_| Invalid::Damaged)?;
        self.0.split_off(..length).and_then(|bytes| str::from_utf8(bytes).ok()).ok_or(Invalid::Damaged)
    }

    fn item(&mut self, id: Id, first: u8) -> Result<Item, Invalid> {
        let kind = first & !(HAS_LEFT | HAS_RIGHT);
        if ![DELETED, TEXT, MARK].contains(&kind) {
            return Err(Invalid::NotText);
        }
        let left = (first & HAS_LEFT != 0).then(|| self.id()).transpose()?;
        let right = (first & HAS_RIGHT != 0).then(|| self.id()).transpose()?;
        // Only an item without neighbours names its parent.
        if left.or(right).is_none() && (self.number()? != 1 || self.text()? != ROOT) {
            return Err(Invalid::NotText);
        }
        let content = match kind {
            DELETED => Content::Deleted(self.units()?),
            TEXT => Content::Text(self.text()?.encode_utf16().collect()),
            _ => mark(self.text()?, self.text()?).ok_or(Invalid::Attribute)?,
        };
        let item = Item { id, left, right, content };
        let is_later = |other: &Id| other.client == id.client && other.clock >= id.clock;
        if item.len() == 0 || left.iter().chain(&right).any(is_later) { Err(Invalid::Damaged) } else { Ok(item) }
    }
}

fn mark(name: &str, json: &str) -> Option<Content> {
    let name = ["header", "list", "bold", "italic", "link"].into_iter().find(|known| *known == name)?;
    let value = Some(json).filter(|json| !json.starts_with(['[', '{', ' ', '\t', '\n', '\r']))?.parse().ok()?;
    let is_valid = match (name, &value) {
        (_, Value::Null) | ("bold" | "italic", Value::Bool(true)) => true,
        ("header", Value::Number(level)) => matches!(level.as_u64(), Some(1..=3)),
        ("list", Value::String(kind)) => kind == "bullet" || kind == "ordered",
        ("link", Value::String(url)) => {
            ["http://", "https://", "mailto:"].iter().any(|scheme| url.starts_with(scheme))
                && url.len() <= LINK_BYTES_MAX
                && !url.contains(|letter: char| letter.is_control() || letter == ' ')
        }
        _ => false,
    };
    is_valid.then_some(Content::Mark(name, value))
}

pub(super) fn decode(bytes: &[u8]) -> Result<Vec<Piece>, Invalid> {
    let (mut from, mut pieces) = (Reader(bytes), Vec::new());
    for _ in 0..from.number()? {
        let (count, mut id) = (from.number()?, from.id()?);
        for _ in 0..count {
            let first = from.byte()?;
            let item = (first != GAP).then(|| from.item(id, first)).transpose()?;
            id.clock += item.as_ref().map_or_else(|| from.units(), |item| Ok(item.len()))?;
            match item {
                _ if id.clock > UNITS_MAX => return Err(Invalid::TooLong),
                Some(item @ Item { content: Content::Deleted(_), .. }) => pieces.extend(item.deleted()),
                Some(item) => pieces.extend(cut(&item).into_iter().map(Piece::Insert)),
                None => {}
            }
        }
    }
    let mut deleted = Vec::new();
    for _ in 0..from.number()? {
        let client = from.number()?;
        for _ in 0..from.number()? {
            let (clock, count) = (from.units()?, from.units()?);
            deleted.extend((count > 0).then_some((Id { client, clock }, clock + count)));
        }
    }
    pieces.extend(merged(deleted).into_iter().map(|(id, end)| Piece::Delete(id, end - id.clock)));
    if from.0.is_empty() { Ok(pieces) } else { Err(Invalid::Damaged) }
}

fn cut(item: &Item) -> Vec<Item> {
    let mut weight = 0;
    item.split(|last, _| {
        weight += if last == NEWLINE { NEWLINE_WEIGHT } else { 1 };
        let goes_on = weight < ITEM_WEIGHT || is_first_of_pair(last);
        weight *= usize::from(goes_on);
        goes_on
    })
}

#[derive(Default)]
struct Writer(Vec<u8>);

impl Writer {
    fn number(&mut self, number: impl Into<u64>) {
        let mut rest = number.into();
        while rest >= 0x80 {
            self.0.push(rest.to_le_bytes()[0] | 0x80);
            rest >>= 7;
        }
        self.0.push(rest.to_le_bytes()[0]);
    }

    fn count(&mut self, count: usize) {
        self.number(count as u64);
    }

    fn id(&mut self, id: Id) {
        self.number(id.client);
        self.number(id.clock);
    }

    fn text(&mut self, text: &str) {
        self.count(text.len());
        self.0.extend(text.as_bytes());
    }

    fn item(&mut self, item: &Item) {
        let kind = match item.content {
            Content::Deleted(_) => DELETED,
            Content::Text(_) => TEXT,
            Content::Mark(..) => MARK,
        };
        self.0.push(kind | item.left.map_or(0, |_| HAS_LEFT) | item.right.map_or(0, |_| HAS_RIGHT));
        item.left.into_iter().chain(item.right).for_each(|id| self.id(id));
        if item.left.or(item.right).is_none() {
            self.number(1_u8);
            self.text(ROOT);
        }
        match &item.content {
            Content::Deleted(count) => self.number(*count),
            Content::Text(text) => self.text(&String::from_utf16_lossy(text)),
            Content::Mark(name, value) => [*name, &value.to_string()].into_iter().for_each(|text| self.text(text)),
        }
    }
}

/// Makes one update of pieces in any order. They may overlap, and have gaps.
pub(super) fn encode(pieces: impl IntoIterator<Item = Piece>) -> Vec<u8> {
    let (mut items, mut deleted) = (Vec::new(), Vec::new());
    for piece in pieces {
        match piece {
            Piece::Insert(item) => items.push(item),
            Piece::Delete(id, count) => deleted.push((id, id.clock + count)),
        }
    }
    let (mut to, items) = (Writer::default(), joined(items));
    let clients = items.chunk_by(|one, other| one.id.client == other.id.client);
    to.count(clients.clone().count());
    for items in clients {
        let gaps = items.windows(2).map(|pair| pair[1].id.clock - pair[0].end());
        to.count(items.len() + gaps.clone().filter(|gap| *gap > 0).count());
        to.id(items[0].id);
        for (gap, item) in std::iter::once(0).chain(gaps).zip(items) {
            if gap > 0 {
                to.0.push(GAP);
                to.number(gap);
            }
            to.item(item);
        }
    }
    let deleted = merged(deleted);
    let clients = deleted.chunk_by(|one, other| one.0.client == other.0.client);
    to.count(clients.clone().count());
    for ranges in clients {
        to.number(ranges[0].0.client);
        to.count(ranges.len());
        ranges.iter().flat_map(|(id, end)| [id.clock, end - id.clock]).for_each(|number| to.number(number));
    }
    to.0
}

/// Sorts ranges, each given by its first id and its end, and joins those that touch.
fn merged(mut ranges: Vec<(Id, u32)>) -> Vec<(Id, u32)> {
    ranges.sort_unstable();
    ranges.dedup_by(|(id, end), (last, last_end)| {
        let touches = id.client == last.client && id.clock <= *last_end;
        *last_end = if touches { *end.max(last_end) } else { *last_end };
        touches
    });
    ranges
}

/// Sorts items, drops what they repeat, and joins keystrokes into runs.
fn joined(mut items: Vec<Item>) -> Vec<Item> {
    items.sort_by_key(|item| item.id);
    let mut joined: Vec<Item> = Vec::new();
    for mut item in items {
        if let Some(last) = joined.last_mut().filter(|last| last.id.client == item.id.client) {
            let end = last.end();
            if item.end() <= end {
                continue;
            } else if item.id.clock < end {
                item = item.part(end, item.end());
            }
            if (item.id.clock, item.left, item.right) == (end, Some(item.id.at(end - 1)), last.right) {
                match (&mut last.content, &item.content) {
                    (Content::Text(text), Content::Text(more)) => text.extend(more),
                    (Content::Deleted(count), Content::Deleted(more)) => *count += more,
                    _ => joined.push(item),
                }
                continue;
            }
        }
        joined.push(item);
    }
    joined
}

/// A Yjs state vector, from the next id of each client.
pub(super) fn encode_state_vector(next: impl ExactSizeIterator<Item = Id>) -> Vec<u8> {
    let mut to = Writer::default();
    to.count(next.len());
    next.for_each(|id| to.id(id));
    to.0
}
