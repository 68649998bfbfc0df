//! The encoding of a stored record: the version of the format, a checksum, and the encoded value.
//!
//! ```text
//! | version: u8 | crc32: u32 LE | value (see `format`) |
//! ```

use crate::format::{Decoder, Encoder, FormatError, Layout};
use crate::model::versions::FORMAT;

/// Version byte and checksum.
pub(crate) const HEADER_LEN: usize = 5;

/// Initial capacity in bytes, enough for most records.
const INITIAL_CAPACITY: usize = 512;

/// The maximum size of one stored value in bytes. The limit keeps sled's pages below 128 KiB. At that size, sled moves
/// a page to a separate file, which it never syncs or removes.
pub const VALUE_MAX: usize = 32 * 1024;

/// Why bytes can't be decoded as a record.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RecordError {
    /// The record is shorter than its header.
    #[error("record is truncated to {0} bytes")]
    Short(usize),
    /// The format version is unknown: a newer release wrote the record, or the record is damaged.
    #[error("record has format version {0}, this program knows versions up to {FORMAT}")]
    Version(u8),
    /// The checksum does not match.
    #[error("record is damaged: its checksum does not match")]
    Checksum,
    /// The checksum matches, but the content is invalid. This means a bug, or a file from another program.
    #[error("record can't be decoded: {0}")]
    Decode(#[from] FormatError),
    /// The value exceeds [`VALUE_MAX`].
    #[error("record of {0} bytes is larger than the {VALUE_MAX} bytes of one value")]
    TooLarge(usize),
}

/// Encodes a value as a record.
pub fn encode<T: Layout<M>, M>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(INITIAL_CAPACITY);
    bytes.resize(HEADER_LEN, 0);
    let version = Encoder::append(&mut bytes, value);
    let crc = checksum(version, &bytes[HEADER_LEN..]);
    bytes[0] = version;
    bytes[1..HEADER_LEN].copy_from_slice(&crc.to_le_bytes());
    bytes
}

/// The checksum of a value. From version 3 on, it covers the version byte too, as one bit flip can turn 3 into 1 or 2.
fn checksum(version: u8, value: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    if version >= 3 {
        hasher.update(&[version]);
    }
    hasher.update(value);
    hasher.finalize()
}

/// Encodes a value that is stored under one key: at most [`VALUE_MAX`] bytes.
///
/// # Errors
/// [`RecordError::TooLarge`]
pub fn encode_value<T: Layout<M>, M>(value: &T) -> Result<Vec<u8>, RecordError> {
    let bytes = encode(value);
    if bytes.len() > VALUE_MAX { Err(RecordError::TooLarge(bytes.len())) } else { Ok(bytes) }
}

/// The encoded size of a value, and the version of the format that it needs.
pub fn measure<T: Layout<M>, M>(value: &T) -> (usize, u8) {
    Encoder::measure(value)
}

/// The version of the format that a record is written in.
pub fn version_of(record: &[u8]) -> u8 {
    record.first().copied().unwrap_or_default()
}

/// Decodes the value of a record.
///
/// # Errors
/// [`RecordError`] when the bytes are not a record of this type.
pub fn decode<T: Layout<M>, M>(bytes: &[u8]) -> Result<T, RecordError> {
    let (Some(&version), Some(crc), Some(body)) = (bytes.first(), bytes.get(1..HEADER_LEN), bytes.get(HEADER_LEN..))
    else {
        return Err(RecordError::Short(bytes.len()));
    };
    if !(1..=FORMAT).contains(&version) {
        return Err(RecordError::Version(version));
    }
    if checksum(version, body).to_le_bytes() != crc {
        return Err(RecordError::Checksum);
    }
    Ok(Decoder::read(body, version)?)
}

/// Decodes only the first fields of a record that is known to be intact.
pub(crate) fn decode_start<T: Layout>(record: &[u8]) -> Result<T, FormatError> {
    Decoder::read_start(record.get(HEADER_LEN..).unwrap_or_default(), version_of(record))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_encoding_is_stable() {
        let bytes = encode(&(7_u64, "ada".to_owned()));
        assert_eq!(bytes, [1, 0x99, 0xda, 0x86, 0x14, 7, 3, b'a', b'd', b'a']);
        assert_eq!(decode::<(u64, String), _>(&bytes), Ok((7, "ada".to_owned())));
    }

    #[test]
    fn every_flipped_bit_is_detected() {
        let good = encode(&(7_u64, "ada".to_owned()));
        for bit in 0..good.len() * 8 {
            let mut bad = good.clone();
            bad[bit / 8] ^= 1 << (bit % 8);
            assert!(decode::<(u64, String), _>(&bad).is_err(), "bit {bit}");
        }
        assert_eq!(decode::<u64, _>(&good[..3]), Err(RecordError::Short(3)));
    }

    #[test]
    fn too_large_value_is_refused() {
        assert!(encode_value(&vec![0_u8; VALUE_MAX]).is_err());
        assert!(encode_value(&vec![0_u8; VALUE_MAX - 16]).is_ok());
    }
}
