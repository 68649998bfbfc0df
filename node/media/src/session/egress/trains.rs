//! Batches datagrams to one client for UDP segmentation offload. The kernel splits a batch into datagrams of equal
//! size, except that the last may be shorter. One system call for eight packets costs a third as much as eight.

use crate::io::Train;

/// The size limit of a batch. A UDP datagram can't be much longer, with or without segmentation offload.
const MAX_BATCH_BYTES: usize = 60_000;
/// How many datagrams a new batch reserves space for, if more packets of the same frame will follow.
const EXPECTED_DATAGRAMS: usize = 8;

/// The batches that are being written.
#[derive(Debug, Default)]
pub(crate) struct Trains {
    trains: Vec<Train>,
}

impl Trains {
    /// Returns the buffer to append a datagram of this length to: an existing batch if it fits there. `more` says that
    /// other datagrams of the same length are likely to follow.
    pub(crate) fn buffer_for(&mut self, length: usize, more: bool) -> &mut Vec<u8> {
        let fits = self.trains.last().is_some_and(|train| {
            let whole = train.contents.len().is_multiple_of(train.each);
            whole && length <= train.each && train.contents.len() + length <= MAX_BATCH_BYTES
        });
        if !fits {
            let room = if more { EXPECTED_DATAGRAMS * length } else { length };
            self.trains.push(Train { contents: Vec::with_capacity(room), each: length });
        }
        let last = self.trains.len() - 1;
        &mut self.trains[last].contents
    }

    /// Adds a datagram.
    pub(crate) fn push(&mut self, contents: Vec<u8>) {
        self.trains.push(Train::single(contents));
    }

    /// Removes the batches whose only datagram was taken back.
    pub(crate) fn remove_empty(&mut self) {
        self.trains.retain(|train| !train.contents.is_empty());
    }

    /// Removes and returns all batches in order.
    pub(crate) fn take(&mut self) -> impl Iterator<Item = Train> {
        self.trains.drain(..)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_packets_form_a_gso_train_that_a_shorter_one_ends() {
        let mut trains = Trains::default();
        for (length, more) in [(10, true), (10, true), (4, false), (4, false), (12, false), (10, false), (11, false)] {
            let train = trains.buffer_for(length, more);
            let end = train.len() + length;
            train.resize(end, 1);
        }
        let seen: Vec<(usize, usize)> = trains.take().map(|train| (train.each, train.contents.len())).collect();
        assert_eq!(seen, [(10, 24), (4, 4), (12, 22), (11, 11)]);
        assert_eq!(trains.take().count(), 0);
    }

    #[test]
    fn a_gso_train_is_no_longer_than_a_datagram() {
        let mut trains = Trains::default();
        for _ in 0..100 {
            let train = trains.buffer_for(1_000, true);
            let end = train.len() + 1_000;
            train.resize(end, 0);
        }
        let lengths: Vec<usize> = trains.take().map(|train| train.contents.len()).collect();
        assert_eq!(lengths, [60_000, 40_000]);
    }
}
