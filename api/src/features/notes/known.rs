//! Which insertions and deletions a copy of a document has, and in which order it can take more.

use std::collections::{BTreeMap, VecDeque};

use super::piece::{Id, Item, Piece};

#[derive(Debug, Default)]
pub(super) struct Known {
    /// The number of units that each client has inserted. They are known without gaps.
    clocks: BTreeMap<u64, u32>,
    /// The first id and the end of each deleted range. Ranges don't touch.
    deleted: BTreeMap<Id, u32>,
    units: u32,
    line_breaks: usize,
}

impl Known {
    pub(super) const fn units(&self) -> u32 {
        self.units
    }

    pub(super) const fn line_breaks(&self) -> usize {
        self.line_breaks
    }

    pub(super) fn next_ids(&self) -> impl ExactSizeIterator<Item = Id> {
        self.clocks.iter().map(|(client, clock)| Id { client: *client, clock: *clock })
    }

    pub(super) fn clock(&self, client: u64) -> u32 {
        self.clocks.get(&client).copied().unwrap_or(0)
    }

    /// The end of the deleted range that has this id.
    pub(super) fn deleted_until(&self, id: Id) -> Option<u32> {
        self.deleted.range(id.at(0)..=id).next_back().map(|(_, end)| *end).filter(|end| *end > id.clock)
    }

    pub(super) fn has(&self, piece: &Piece) -> bool {
        match piece {
            Piece::Insert(item) => item.end() <= self.clock(item.id.client),
            Piece::Delete(id, count) => self.deleted_until(*id).is_some_and(|end| end >= id.clock + count),
        }
    }

    /// Returns the new pieces, each after those that it builds on, and whether that is all of them. The first can begin
    /// with known units.
    pub(super) fn order<T>(&self, pieces: Vec<T>, piece_of: impl Fn(&T) -> &Piece) -> (Vec<T>, bool) {
        let (mut next, mut ordered) = (VecDeque::from(pieces), Vec::new());
        let (mut clocks, mut waiting) = (BTreeMap::<u64, u32>::new(), BTreeMap::<Id, Vec<T>>::new());
        while let Some(one) = next.pop_front() {
            let clock = |client| clocks.get(&client).copied().unwrap_or_else(|| self.clock(client));
            let (needs, inserted) = match piece_of(&one) {
                Piece::Insert(item) if item.end() <= clock(item.id.client) => continue,
                delete @ Piece::Delete(..) if self.has(delete) => continue,
                Piece::Insert(item @ Item { id, left, right, .. }) => {
                    ([id.clock.checked_sub(1).map(|before| id.at(before)), *left, *right], Some(id.at(item.end())))
                }
                Piece::Delete(id, count) => ([Some(id.at(id.clock + count - 1)), None, None], None),
            };
            if let Some(missing) = needs.into_iter().flatten().find(|id| id.clock >= clock(id.client)) {
                waiting.entry(missing).or_default().push(one);
                continue;
            }
            ordered.push(one);
            if let Some(end) = inserted {
                clocks.insert(end.client, end.clock);
                next.extend(waiting.extract_if(end.at(0)..end, |_, _| true).flat_map(|(_, released)| released));
            }
        }
        (ordered, waiting.is_empty())
    }

    /// Adds a piece in its [order](Self::order), and returns it without the units that were known.
    pub(super) fn add(&mut self, piece: Piece) -> Piece {
        match &piece {
            Piece::Insert(item) => {
                let known = self.clocks.insert(item.id.client, item.end()).unwrap_or(0);
                self.units = self.units.saturating_add(item.end() - known);
                let new = item.part(known.max(item.id.clock), item.end());
                self.line_breaks += new.line_breaks();
                return Piece::Insert(new);
            }
            Piece::Delete(id, count) => {
                let before = self.deleted.range(id.at(0)..=*id).next_back().filter(|(_, end)| **end >= id.clock);
                let (first, end) = (before.map_or(*id, |(first, _)| *first), id.clock + count);
                let touched = self.deleted.extract_if(first..=id.at(end), |_, _| true);
                let end = touched.map(|(_, end)| end).fold(end, u32::max);
                self.deleted.insert(first, end);
            }
        }
        piece
    }

    /// Adds all pieces that can be added, and returns the new ones in their order.
    pub(super) fn take(&mut self, pieces: Vec<Piece>) -> Vec<Piece> {
        self.order(pieces, |piece| piece).0.into_iter().map(|piece| self.add(piece)).collect()
    }

    /// A piece without its deleted text, which nobody who comes later should be able to read.
    pub(super) fn without_deleted(&self, piece: Piece) -> Vec<Piece> {
        let Piece::Insert(item) = piece else { return vec![piece] };
        let (mut parts, mut from) = (Vec::new(), item.id.clock);
        while from < item.end() {
            let (id, end) = (item.id.at(from), item.id.at(item.end()));
            if let Some(until) = self.deleted_until(id) {
                from = until.min(end.clock);
                parts.extend(item.part(id.clock, from).deleted());
            } else {
                from = self.deleted.range(id..end).next().map_or(end.clock, |(next, _)| next.clock);
                parts.push(Piece::Insert(item.part(id.clock, from)));
            }
        }
        parts
    }
}
