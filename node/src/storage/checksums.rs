//! The checksums of an object's blocks, with which a range can be verified without reading the whole object.
//!
//! They are stored beside each copy, and are derived data: if they are absent or invalid, they are computed again while
//! the copy is compared with the SHA-256 hash in the directory. They detect accidental damage, not tampering.
//!
//! The stored form is the CRC-32 of each block, followed by the CRC-32 of the object's id and those checksums. All
//! numbers are big-endian.

use bytes::Bytes;
use crc32fast::Hasher;
use plenary_directory::model::ObjectId;

/// The size of a block in bytes. A read of a range reads less than two blocks more than it returns. Changing this size
/// would make intact copies look damaged.
pub(super) const BLOCK: usize = 256 << 10;

/// Whether an object of this size has checksums. A smaller object is always read whole, and verified by its hash.
pub(super) const fn are_needed(size: u64) -> bool {
    size > BLOCK as u64
}

/// The checksums of all blocks of an object, in their stored form.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Checksums(Bytes);

impl Checksums {
    /// Returns `None` if the bytes are damaged or belong to another object.
    pub(super) fn decode(object: ObjectId, size: u64, stored: Bytes) -> Option<Self> {
        let (blocks, last) = stored.split_last_chunk::<4>()?;
        let is_valid = blocks.len() as u64 == size.div_ceil(BLOCK as u64) * 4 && *last == trailer(object, blocks);
        is_valid.then_some(Self(stored))
    }

    pub(super) fn encode(&self) -> Bytes {
        self.0.clone()
    }

    /// Whether `block` is the content that begins at byte `offset` of the object.
    pub(super) fn matches(&self, offset: u64, block: &[u8]) -> bool {
        let number = usize::try_from(offset / BLOCK as u64).unwrap_or(usize::MAX);
        self.0.chunks(4).nth(number) == Some(&crc32fast::hash(block).to_be_bytes())
    }
}

fn trailer(object: ObjectId, blocks: &[u8]) -> [u8; 4] {
    let mut hasher = Hasher::new();
    hasher.update(object.uuid().as_bytes());
    hasher.update(blocks);
    hasher.finalize().to_be_bytes()
}

/// Computes the checksums of content that arrives in parts of any size.
#[derive(Debug, Default)]
pub(super) struct ChecksumBuilder {
    complete: Vec<u8>,
    block: Hasher,
    /// The number of bytes in the current block.
    filled: usize,
}

impl ChecksumBuilder {
    pub(super) fn add(&mut self, mut part: &[u8]) {
        while !part.is_empty() {
            if self.filled == BLOCK {
                self.end_block();
            }
            let (now, later) = part.split_at(part.len().min(BLOCK - self.filled));
            self.block.update(now);
            self.filled += now.len();
            part = later;
        }
    }

    fn end_block(&mut self) {
        self.complete.extend(std::mem::take(&mut self.block).finalize().to_be_bytes());
        self.filled = 0;
    }

    /// Returns `None` if the object is too small to have checksums.
    pub(super) fn finish(mut self, object: ObjectId) -> Option<Checksums> {
        if self.complete.is_empty() {
            return None;
        }
        self.end_block();
        let last = trailer(object, &self.complete);
        self.complete.extend(last);
        Some(Checksums(self.complete.into()))
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    const ID: ObjectId = ObjectId::from_uuid(Uuid::from_u128(7));

    fn checksums(content: &[u8], part: usize) -> Option<Checksums> {
        let mut builder = ChecksumBuilder::default();
        content.chunks(part).for_each(|part| builder.add(part));
        builder.finish(ID)
    }

    #[test]
    fn checksums_do_not_depend_on_the_size_of_the_parts() {
        for size in [0, BLOCK, BLOCK + 1, 2 * BLOCK, 2 * BLOCK + 1] {
            let content = vec![1; size];
            let whole = checksums(&content, usize::MAX);
            assert_eq!(whole.is_some(), are_needed(size as u64));
            assert_eq!(whole, checksums(&content, 1_000));
            assert_eq!(whole.as_ref().and_then(|whole| Checksums::decode(ID, size as u64, whole.encode())), whole);
        }
    }

    #[test]
    fn damaged_checksums_and_those_of_other_objects_are_refused() {
        let size = BLOCK as u64 + 1;
        let stored = checksums(&vec![1; BLOCK + 1], BLOCK).expect("two blocks").encode();
        for at in 0..stored.len() {
            let mut damaged = stored.to_vec();
            damaged[at] ^= 1;
            assert_eq!(Checksums::decode(ID, size, damaged.into()), None);
            assert_eq!(Checksums::decode(ID, size, stored.slice(..at)), None);
        }
        assert_eq!(Checksums::decode(ObjectId::from_uuid(Uuid::from_u128(8)), size, stored), None);
    }
}
