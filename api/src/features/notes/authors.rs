//! Finds the author of text that an undo restores, so that erasing them also removes the restored text.
//!
//! Yjs can't take a deletion back. Its undo inserts a copy under the editor's id, and names the deleted original as the
//! copy's right neighbour.

use std::collections::{BTreeMap, BTreeSet};

use plenary_directory::model::ParticipantId;

use super::piece::{Content, Id, Item, Piece, is_first_of_pair};

/// The insertions of a document with their authors, read one batch at a time as they are needed.
#[derive(Debug, Default)]
pub(super) struct Originals {
    items: BTreeMap<Id, (ParticipantId, Item)>,
    /// `None` stands for the edits that are not stored.
    batches: BTreeSet<Option<u32>>,
}

impl Originals {
    /// The rest of an insertion from `id` on, and its author. `read` returns the pieces of the batch that has it.
    pub(super) fn find(
        &mut self,
        id: Id,
        batch: Option<u32>,
        read: impl FnOnce() -> Vec<(ParticipantId, Piece)>,
    ) -> Option<(ParticipantId, Item)> {
        if self.batches.insert(batch) {
            for (author, piece) in read() {
                if let Piece::Insert(item) = piece {
                    self.items.entry(item.id).or_insert((author, item));
                }
            }
        }
        let (_, (author, item)) = self.items.range(id.at(0)..=id).next_back()?;
        (id.clock < item.end()).then(|| (*author, item.part(id.clock, item.end())))
    }
}

/// Splits a piece into the parts that restore deleted text, each with that text's author, and the editor's own rest.
///
/// `deleted` returns the deleted insertion from an id on. A long copy arrives as several items with the same right
/// neighbour, so `copying` keeps the place from one piece of an edit to the next.
pub(super) fn attribute(
    piece: &Piece,
    editor: ParticipantId,
    copying: &mut Option<Copying>,
    mut deleted: impl FnMut(Id) -> Option<(ParticipantId, Item)>,
) -> Vec<(ParticipantId, Piece)> {
    let Piece::Insert(item @ Item { right: Some(right), .. }) = piece else { return vec![(editor, piece.clone())] };
    let continued = copying.take().filter(|last| (last.next, last.right) == (item.id, *right));
    let (mut source, mut rest, mut parts) = (continued.map_or(*right, |last| last.source), item.clone(), Vec::new());
    while let Some((author, original)) = deleted(source)
        && let count @ 1.. = common_start(&rest, &original)
    {
        let middle = rest.id.clock + count;
        parts.push((author, Piece::Insert(rest.part(rest.id.clock, middle))));
        source.clock += count;
        if middle == item.end() {
            *copying = Some(Copying { next: item.id.at(middle), right: *right, source });
            return parts;
        }
        rest = rest.part(middle, item.end());
    }
    parts.push((editor, Piece::Insert(rest)));
    parts
}

/// An item with the id `next` and this right neighbour continues a copy, at `source` in the original.
#[derive(Debug, Clone, Copy)]
pub(super) struct Copying {
    next: Id,
    right: Id,
    source: Id,
}

/// The number of units with which both items begin, without half a surrogate pair.
fn common_start(copy: &Item, original: &Item) -> u32 {
    let (Content::Text(one), Content::Text(other)) = (&copy.content, &original.content) else {
        return u32::from(matches!(copy.content, Content::Mark(..)) && copy.content == original.content);
    };
    let common = &one[..one.iter().zip(other).take_while(|(one, other)| one == other).count()];
    let count = common.len() - usize::from(common.last().is_some_and(|last| is_first_of_pair(*last)));
    u32::try_from(count).expect("updates are short")
}
