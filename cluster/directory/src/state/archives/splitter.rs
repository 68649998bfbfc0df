//! Plans how an oversized archive or segment is [split](super::split), while its bytes stream past. Only the position of
//! each entry stays in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use sha2::{Digest, Sha256};

use super::segments::SEGMENT_BYTES;
use super::split::Piece;
use crate::format::{Decoder, Layout};
use crate::model::StoredObject;
use crate::model::versions::FORMAT;
use crate::record::{HEADER_LEN, VALUE_MAX, encode, measure};
use crate::state::features::quotas::ledger::ROW_BYTES;
use crate::state::{Row, SegmentKind, State};

/// The number of pieces among which a very large object is divided. They are split again in their turn.
const PIECES: u64 = 100;

/// The maximum number of pieces, which must fit into one log entry.
const PIECES_MAX: usize = 128;

/// The kind of segment into which a row can move, and what it must stay together with.
type Entry = (SegmentKind, u128);

/// Some rows of an object.
#[derive(Debug, Default)]
pub struct Selection {
    ranges: Vec<Range<u64>>,
    /// The sum of the rows' checksums.
    checksum: u32,
    /// Their number of entries and their size, as a segment counts them.
    entries: u64,
    bytes: u64,
}

impl Selection {
    /// Where the rows are in the object.
    #[must_use]
    pub fn ranges(&self) -> &[Range<u64>] {
        &self.ranges
    }

    /// Turns the bytes of the ranges into those of an archive. `None` if they are not the selected rows.
    #[must_use]
    pub fn encode(&self, mut bytes: &[u8]) -> Option<Vec<u8>> {
        let (mut rows, mut checksum) = (Vec::new(), 0_u32);
        while let Some((row, length)) = first::<Row>(bytes) {
            checksum = checksum.wrapping_add(crc32fast::hash(&bytes[..length]));
            rows.push(row);
            bytes = &bytes[length..];
        }
        (bytes.is_empty() && checksum == self.checksum).then(|| encode(&rows))
    }

    /// The piece whose object has these rows.
    #[must_use]
    pub const fn piece(&self, kind: SegmentKind, object: Arc<StoredObject>) -> Piece {
        Piece { kind, entries: self.entries, bytes: self.bytes, object }
    }

    fn add(&mut self, other: Self) {
        self.checksum = self.checksum.wrapping_add(other.checksum);
        self.entries += other.entries;
        self.bytes += other.bytes;
        for range in other.ranges {
            match self.ranges.last_mut().filter(|last| last.end == range.start) {
                Some(last) => last.end = range.end,
                None => self.ranges.push(range),
            }
        }
    }

    /// Joins the ranges that are adjacent in the object, so that they take few requests.
    fn join_ranges(&mut self) {
        let mut ranges = std::mem::take(&mut self.ranges);
        ranges.sort_unstable_by_key(|range| range.start);
        self.add(Self { ranges, ..Self::default() });
    }
}

/// The rows of each new segment, and those that move into none.
#[derive(Debug)]
pub struct SplitPlan {
    pub pieces: Vec<(SegmentKind, Selection)>,
    pub rest: Selection,
}

/// Reads an object from its first byte to its last.
#[derive(Debug, Default)]
pub struct Splitter {
    /// The bytes of an incomplete row, and their position in the object.
    pending: Vec<u8>,
    offset: u64,
    hash: Sha256,
    entries: BTreeMap<Entry, Selection>,
    rest: Selection,
    /// The notes and whiteboards that are in use. Their records precede their edits and elements.
    in_use: BTreeSet<u128>,
}

impl Splitter {
    /// Takes the next bytes. `None` if they are not those of an archive.
    #[must_use]
    pub fn handle_bytes(&mut self, bytes: &[u8]) -> Option<()> {
        self.hash.update(bytes);
        let mut pending = std::mem::take(&mut self.pending);
        pending.extend_from_slice(bytes);
        let mut unread = &pending[..];
        if self.offset == 0 {
            let length = first::<([u8; HEADER_LEN], u64)>(unread).map_or(0, |(_, length)| length);
            (unread, self.offset) = (&unread[length..], length as u64);
        }
        while self.offset > 0
            && let Some((row, length)) = first::<Row>(unread)
        {
            self.add_row(&row, &unread[..length])?;
            unread = &unread[length..];
        }
        self.pending = unread.to_vec();
        (self.pending.len() <= 2 * VALUE_MAX).then_some(())
    }

    /// `None` if the bytes were not those of this object.
    #[must_use]
    pub fn finish(self, object: &StoredObject) -> Option<SplitPlan> {
        let Self { pending, hash, entries, mut rest, .. } = self;
        if !pending.is_empty() || hash.finalize()[..] != object.sha256 {
            return None;
        }
        let limit = SEGMENT_BYTES.max(entries.values().map(|rows| rows.bytes).sum::<u64>() / PIECES);
        let mut pieces: Vec<(SegmentKind, Selection)> = Vec::new();
        for ((kind, _), rows) in entries {
            match pieces.last_mut().filter(|(last, piece)| *last == kind && piece.bytes < limit) {
                Some((_, piece)) => piece.add(rows),
                None => pieces.push((kind, rows)),
            }
        }
        // Each whiteboard of a whole archive is a piece.
        while pieces.len() > PIECES_MAX {
            let smallest = (0..pieces.len()).min_by_key(|place| pieces[*place].1.bytes)?;
            rest.add(pieces.remove(smallest).1);
        }
        pieces.iter_mut().for_each(|(_, piece)| piece.join_ranges());
        rest.join_ranges();
        Some(SplitPlan { pieces, rest })
    }

    fn add_row(&mut self, (key, value): &Row, encoded: &[u8]) -> Option<()> {
        let mut row = State::default();
        row.insert_row(key, value).ok()?;
        let (entry, range) = (self.entry_of(&row), self.offset..self.offset + encoded.len() as u64);
        self.offset = range.end;
        let selection = Selection {
            ranges: vec![range],
            checksum: crc32fast::hash(encoded),
            entries: entry.map_or(0, |(kind, _)| (kind.declaration().count)(&row) as u64),
            // Quotas count neither the number of the table nor the header of the value.
            bytes: ROW_BYTES + (key.len() - 1 + value.len() - HEADER_LEN) as u64,
        };
        match entry {
            Some(entry) => self.entries.entry(entry).or_default().add(selection),
            None => self.rest.add(selection),
        }
        Some(())
    }

    /// The entry of a state's only row. The kinds that are left out have limits that keep them small.
    fn entry_of(&mut self, row: &State) -> Option<Entry> {
        let open = row.notes.values().filter(|one| one.closed_at.is_none()).map(|one| one.id.uuid().as_u128());
        let shown = row.whiteboards.values().filter(|one| one.is_shown).map(|one| one.id.uuid().as_u128());
        self.in_use.extend(open.chain(shown));
        let is_unused = |id: u128| !self.in_use.contains(&id);

        let messages = row.chat.keys().chain(row.chat_reactions.keys()).map(|(_, at)| *at);
        let reactors = row.chat_reactors.keys().map(|((_, at), _)| *at);
        let files = row.files.values().filter(|file| file.packed.is_some()).filter_map(|file| file.message);
        let chat = messages.chain(reactors).chain(files).map(|at| (SegmentKind::Chat, u128::from(at)));
        let captions = row.captions.keys().map(|(_, at)| (SegmentKind::Captions, u128::from(*at)));
        let attendees = row.attendees.keys().map(|((_, end), _)| (SegmentKind::Attendance, u128::from(*end)));
        let quality = row.quality.keys().map(|_| (SegmentKind::Quality, 0));
        let notes = row.notes.keys().map(|(_, id)| id).chain(row.notes_edits.keys().map(|(id, _)| id));
        let notes = notes.map(|id| (SegmentKind::Notes, id.uuid().as_u128())).filter(|(_, id)| is_unused(*id));
        let drawn = row.whiteboard_elements.keys().filter(|(id, _)| is_unused(id.uuid().as_u128()));
        let drawings = drawn.map(|(id, _)| (SegmentKind::Drawing(*id), 0));
        chat.chain(captions).chain(attendees).chain(quality).chain(notes).chain(drawings).next()
    }
}

/// The value with which some bytes begin, and its length. `None` if it is incomplete.
fn first<T: Layout>(bytes: &[u8]) -> Option<(T, usize)> {
    let value: T = Decoder::read_start(bytes, FORMAT).ok()?;
    let (length, _) = measure(&value);
    (length <= bytes.len()).then_some((value, length))
}
