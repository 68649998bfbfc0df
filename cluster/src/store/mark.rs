//! The high-water mark: the furthest position of the log and the vote, stored outside the log.
//!
//! A log that lost its end is still readable, so only the mark reveals the loss. That matters because a node must not
//! vote with a shorter log or an older vote than it has acknowledged. The mark is written after the log is synced, so
//! it is never ahead of what would survive a power failure.
//!
//! The mark also counts truncations. If the last truncation was lost, the log ends with entries that should have been
//! replaced, which its length alone may not reveal.
//!
//! ```text
//! two slots of 64 bytes, 4 KiB apart, written in turn:
//! | sequence | last index + 1 | term | voted for | committed | truncations | .. | crc32: u32 |      (u64 each, LE)
//! ```

use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

use plenary_directory::model::NodeId;

use crate::types::Vote;

/// The size of a slot in bytes.
const SLOT_SIZE: usize = 64;

/// The offset of the checksum within a slot.
const CRC_OFFSET: usize = SLOT_SIZE - 4;

/// The distance between the slots in bytes, large enough that a torn write damages only one of them.
const SLOT_DISTANCE: u64 = 4096;

/// The furthest position of the log and the vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(super) struct Mark {
    /// Index after the last entry; 0 for an empty log.
    pub(super) end: u64,
    /// How many times the log was truncated because a new leader's entries replaced part of it.
    pub(super) truncations: u64,
    pub(super) vote: VoteMark,
}

/// A vote, ordered as in Raft.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(super) struct VoteMark {
    pub(super) term: u64,
    pub(super) candidate: u64,
    pub(super) committed: bool,
}

impl From<&VoteMark> for Vote {
    fn from(vote: &VoteMark) -> Self {
        let candidate = NodeId::new(vote.candidate);
        if vote.committed { Self::new_committed(vote.term, candidate) } else { Self::new(vote.term, candidate) }
    }
}

impl From<&Vote> for VoteMark {
    fn from(vote: &Vote) -> Self {
        Self { term: vote.leader_id.term, candidate: vote.leader_id.node_id.number(), committed: vote.committed }
    }
}

/// Why the mark can't be used.
#[derive(Debug, thiserror::Error)]
pub(super) enum MarkError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("neither slot of the high-water mark can be read")]
    Damaged,
}

#[derive(Debug)]
pub(super) struct MarkFile {
    file: File,
    sequence: u64,
    synced: bool,
}

impl MarkFile {
    /// Opens the file, or creates it. The mark is `None` when the file is new.
    pub(super) fn open(path: &Path) -> Result<(Self, Option<Mark>), MarkError> {
        let fresh = !path.try_exists()?;
        if fresh {
            let mut slots = vec![0; usize::try_from(SLOT_DISTANCE).unwrap_or(0) + SLOT_SIZE];
            slots[..SLOT_SIZE].copy_from_slice(&encode(0, Mark::default()));
            super::snapshot::write_durably(path, &slots)?;
        }
        let file = OpenOptions::new().read(true).write(true).open(path)?;
        let slots = [read(&file, 0)?, read(&file, SLOT_DISTANCE)?];
        let newest = slots.into_iter().flatten().max_by_key(|(sequence, _)| *sequence);
        let (sequence, mark) = newest.ok_or(MarkError::Damaged)?;
        Ok((Self { file, sequence, synced: true }, (!fresh).then_some(mark)))
    }

    /// Writes the mark. It is durable after [`Self::sync`].
    pub(super) fn write(&mut self, mark: Mark) -> io::Result<()> {
        // Switch slots only after a sync, so that one slot on disk is always valid.
        self.sequence += u64::from(self.synced);
        self.synced = false;
        let at = (self.sequence % 2) * SLOT_DISTANCE;
        self.file.write_all_at(&encode(self.sequence, mark), at)
    }

    /// Makes the last written mark durable.
    pub(super) fn sync(&mut self) -> io::Result<()> {
        if !self.synced {
            self.file.sync_data()?;
            self.synced = true;
        }
        Ok(())
    }

    /// Resets the mark to an empty log.
    #[cfg(test)]
    pub(super) fn reset(&mut self) -> io::Result<()> {
        for _ in 0..2 {
            self.write(Mark::default())?;
            self.sync()?;
        }
        Ok(())
    }

    /// Whether the last written mark is durable.
    pub(super) const fn is_synced(&self) -> bool {
        self.synced
    }
}

fn encode(sequence: u64, mark: Mark) -> [u8; SLOT_SIZE] {
    let mut slot = [0; SLOT_SIZE];
    let numbers =
        [sequence, mark.end, mark.vote.term, mark.vote.candidate, u64::from(mark.vote.committed), mark.truncations];
    for (bytes, number) in slot.as_chunks_mut::<8>().0.iter_mut().zip(numbers) {
        bytes.copy_from_slice(&number.to_le_bytes());
    }
    let crc = crc32fast::hash(&slot[..CRC_OFFSET]);
    slot[CRC_OFFSET..].copy_from_slice(&crc.to_le_bytes());
    slot
}

/// The slot at `at`; `None` when it is damaged or was never written.
fn read(file: &File, at: u64) -> io::Result<Option<(u64, Mark)>> {
    let mut slot = [0; SLOT_SIZE];
    match file.read_exact_at(&mut slot, at) {
        Ok(()) => {}
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
        Err(error) => return Err(error),
    }
    if crc32fast::hash(&slot[..CRC_OFFSET]).to_le_bytes() != slot[CRC_OFFSET..] {
        return Ok(None);
    }
    let mut numbers = slot.as_chunks::<8>().0.iter().map(|bytes| u64::from_le_bytes(*bytes));
    let mut next = || numbers.next().unwrap_or(0);
    let (sequence, end) = (next(), next());
    let vote = VoteMark { term: next(), candidate: next(), committed: next() != 0 };
    Ok(Some((sequence, Mark { end, truncations: next(), vote })))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mark(end: u64) -> Mark {
        Mark { end, truncations: 1, vote: VoteMark { term: 3, candidate: 1, committed: true } }
    }

    #[test]
    fn newest_valid_slot_is_used() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("mark");
        let (mut file, seen) = MarkFile::open(&path).expect("opens");
        assert_eq!(seen, None);
        for end in 1..=5 {
            file.write(mark(end + 10)).expect("writes");
            file.write(mark(end)).expect("writes");
            file.sync().expect("syncs");
        }
        assert_eq!(MarkFile::open(&path).expect("opens").1, Some(mark(5)));
        file.file.write_all_at(&[9; 8], SLOT_DISTANCE).expect("writes");
        assert_eq!(MarkFile::open(&path).expect("opens").1, Some(mark(4)));
        file.file.write_all_at(&[9; 8], 0).expect("writes");
        assert!(matches!(MarkFile::open(&path), Err(MarkError::Damaged)));
    }
}
