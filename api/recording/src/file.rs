//! Track files. They are never stored, but assembled from a header and byte ranges of parts.

use std::ops::Range;

/// A file that consists of a header and ranges of parts.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TrackFile {
    /// The pieces, each with its end offset.
    pieces: Vec<(u64, Piece)>,
}

/// Consecutive bytes of a track file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Piece {
    /// Bytes that are held in memory.
    Bytes(Vec<u8>),
    /// Bytes that are stored in a part.
    Part {
        /// The number of the part.
        number: u32,
        /// The byte range within the part.
        range: Range<u64>,
    },
}

impl TrackFile {
    pub(crate) fn push(&mut self, piece: Piece) {
        let end = self.len().saturating_add(piece.len());
        self.pieces.push((end, piece));
    }

    /// The number of bytes.
    #[must_use]
    pub fn len(&self) -> u64 {
        self.pieces.last().map_or(0, |(end, _)| *end)
    }

    /// Whether the file has no bytes, which is never true for a track or a whiteboard.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The number of its pieces.
    #[must_use]
    pub const fn piece_count(&self) -> usize {
        self.pieces.len()
    }

    /// The pieces that make up a range of the file, in order. The range is truncated at the end of the file.
    #[must_use]
    pub fn read(&self, range: Range<u64>) -> Vec<Piece> {
        let first = self.pieces.partition_point(|(end, _)| *end <= range.start);
        let mut read = Vec::new();
        for (end, piece) in &self.pieces[first..] {
            let begin = end - piece.len();
            if begin >= range.end || range.is_empty() {
                break;
            }
            read.push(piece.slice(range.start.saturating_sub(begin)..(range.end - begin).min(piece.len())));
        }
        read
    }
}

impl From<Piece> for TrackFile {
    fn from(piece: Piece) -> Self {
        Self { pieces: vec![(piece.len(), piece)] }
    }
}

impl Piece {
    fn len(&self) -> u64 {
        match self {
            Self::Bytes(bytes) => bytes.len() as u64,
            Self::Part { range, .. } => range.end.saturating_sub(range.start),
        }
    }

    /// Returns a byte range of the piece. The range must be within the piece's bounds.
    fn slice(&self, wanted: Range<u64>) -> Self {
        match self {
            Self::Bytes(bytes) => {
                let [start, end] = [wanted.start, wanted.end].map(|at| usize::try_from(at).unwrap_or(usize::MAX));
                Self::Bytes(bytes.get(start..end).unwrap_or_default().to_vec())
            }
            Self::Part { number, range } => {
                Self::Part { number: *number, range: range.start + wanted.start..range.start + wanted.end }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_range_can_be_read() {
        // Simulate a part in which each byte's value is its offset.
        let bytes_of = |piece| match piece {
            Piece::Bytes(bytes) => bytes,
            Piece::Part { range, .. } => range.map(|at| at.to_le_bytes()[0]).collect(),
        };
        let pieces = [
            Piece::Bytes(vec![200, 201, 202]),
            Piece::Part { number: 4, range: 10..15 },
            Piece::Bytes(vec![203]),
            Piece::Part { number: 4, range: 20..22 },
        ];
        let mut file = TrackFile::default();
        assert!(file.is_empty());
        pieces.into_iter().for_each(|piece| file.push(piece));
        let whole = [200, 201, 202, 10, 11, 12, 13, 14, 203, 20, 21];
        assert_eq!(file.len(), 11);
        for start in 0..12 {
            for end in start..14 {
                let read: Vec<u8> = file.read(start as u64..end as u64).into_iter().flat_map(bytes_of).collect();
                assert_eq!(read, whole.get(start..end.min(11)).unwrap_or_default(), "{start}..{end}");
            }
        }
    }
}
