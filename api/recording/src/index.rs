//! The index at the end of a part, which locates the media of each track.
//!
//! ```text
//! media of a track | media of the next one | … | lines of whiteboards | index | length of the index, checksum, format
//! ```

use bincode::serde::{decode_from_slice, encode_into_std_write};
use plenary_model::{ParticipantId, Source, WhiteboardId};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::codec::Codec;
use crate::frame::Setup;

/// An interval without frames that is longer than this is a gap. With DTX, audio still arrives every 400 ms, and
/// browsers repeat a static screen every second.
pub(crate) const GAP_MS: u64 = 2_000;

/// The maximum number of decoder configurations in an index. Players read further ones from the stream itself.
const MAX_SETUPS: usize = 8;

/// Why an index can't be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum IndexError {
    /// The given bytes contain only the end of the index.
    #[error("the index has {needed} bytes")]
    Incomplete {
        /// The number of bytes to read from the end.
        needed: u64,
    },
    /// The bytes are truncated, damaged or not a recording.
    #[error("damaged or truncated")]
    Damaged,
    /// A later version of Plenary wrote the index.
    #[error("in a newer format")]
    Newer,
}

/// A track as users see it: one source of one participant. It stays the same when the participant reconnects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TrackInfo {
    pub participant: ParticipantId,
    pub source: Source,
}

/// An interval on the timeline.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// The start of the interval, inclusive.
    pub start_ms: u64,
    /// The end of the interval, exclusive.
    pub end_ms: u64,
}

/// The table of contents of a part.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartIndex {
    /// The interval that the part covers. A frame that arrived too late for the previous part is stored in this one,
    /// with its original time.
    pub span: Span,
    /// The media of each track.
    pub(crate) streams: Vec<Stream>,
    /// Stored after the other fields; see [`seal`].
    #[serde(skip)]
    pub(crate) whiteboards: Vec<WhiteboardStream>,
}

/// A whiteboard in the index of a part.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WhiteboardStream {
    pub(crate) id: WhiteboardId,
    pub(crate) shown: Vec<Span>,
    /// The byte offset of the lines in the part.
    pub(crate) offset: u64,
    /// The CRC-32 of the lines.
    pub(crate) checksum: u32,
    pub(crate) runs: Vec<Run>,
}

/// Consecutive lines with the content of the same people.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Run {
    pub(crate) people: Vec<ParticipantId>,
    pub(crate) length: u64,
}

/// The media of a track in one part.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Stream {
    pub(crate) info: TrackInfo,
    pub(crate) format: Format,
    /// The byte offset in the part.
    pub(crate) offset: u64,
    /// The CRC-32 of the stream's bytes.
    pub(crate) checksum: u32,
    /// The track's fragments, ordered by time and stored contiguously.
    pub(crate) fragments: Vec<Fragment>,
    /// The intervals in which the participant spoke.
    pub(crate) speech: Vec<Span>,
}

/// The properties of a track that a player needs before the first frame.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Format {
    pub(crate) codec: Codec,
    /// The largest frame size; 0 for audio.
    pub(crate) width: u16,
    pub(crate) height: u16,
    /// The distinct decoder configurations, in order of first use. `frame.rs` describes them.
    pub(crate) setups: Vec<Vec<u8>>,
}

/// A WebM cluster, or an MP4 fragment with its `moof` and `mdat`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Fragment {
    pub(crate) length: u32,
    pub(crate) start_ms: u64,
    /// The time of the fragment's last frame, relative to `start_ms`.
    pub(crate) last_ms: u32,
    /// The time from the fragment's start to the end of its last frame.
    pub(crate) duration_ms: u32,
    pub(crate) frames: u32,
    /// Whether the fragment's first frame can be decoded on its own.
    pub(crate) keyframe: bool,
}

impl Span {
    /// The duration in milliseconds.
    #[must_use]
    pub const fn duration_ms(self) -> u64 {
        self.end_ms.saturating_sub(self.start_ms)
    }
}

impl Format {
    pub(crate) const fn new(codec: Codec) -> Self {
        Self { codec, width: 0, height: 0, setups: Vec::new() }
    }

    /// Adds the size and configuration of a keyframe.
    pub(crate) fn add(&mut self, setup: &Setup) {
        self.widen(setup.width, setup.height);
        self.add_bytes(&setup.bytes);
    }

    /// Adds the format of a later part of the track.
    pub(crate) fn join(&mut self, later: &Self) {
        self.widen(later.width, later.height);
        later.setups.iter().for_each(|setup| self.add_bytes(setup));
    }

    fn widen(&mut self, width: u16, height: u16) {
        if u32::from(width) * u32::from(height) > u32::from(self.width) * u32::from(self.height) {
            (self.width, self.height) = (width, height);
        }
    }

    fn add_bytes(&mut self, setup: &[u8]) {
        if self.setups.len() < MAX_SETUPS && !setup.is_empty() && !self.setups.iter().any(|known| known == setup) {
            self.setups.push(setup.to_vec());
        }
    }
}

impl Fragment {
    pub(crate) const fn end_ms(&self) -> u64 {
        self.start_ms.saturating_add(self.duration_ms as u64)
    }
}

impl Stream {
    pub(crate) fn length(&self) -> u64 {
        self.fragments.iter().map(|fragment| u64::from(fragment.length)).sum()
    }
}

impl PartIndex {
    /// Whether the part has media or changes of a whiteboard.
    pub(crate) fn has_content(&self) -> bool {
        !self.streams.is_empty() || self.whiteboards.iter().any(|whiteboard| !whiteboard.runs.is_empty())
    }

    /// Reads the index from the last bytes of a part. Most indexes fit into the last 64 KiB.
    ///
    /// # Errors
    /// When the part is damaged or truncated, or `end` does not hold the whole index.
    pub fn decode(end: &[u8]) -> Result<Self, IndexError> {
        open(&PART, end).map(|(index, whiteboards): (Self, _)| Self { whiteboards, ..index })
    }

    /// The tracks in this part.
    pub fn tracks(&self) -> impl Iterator<Item = TrackInfo> {
        self.streams.iter().map(|stream| stream.info)
    }

    /// Checks the media of a whole part against the checksums.
    ///
    /// # Errors
    /// When a checksum does not match.
    pub fn check(&self, part: &[u8]) -> Result<(), IndexError> {
        let intact = self
            .streams
            .iter()
            .all(|stream| media(part, stream).is_some_and(|media| crc32fast::hash(media) == stream.checksum));
        let intact = intact && self.whiteboards.iter().all(|whiteboard| whiteboard.lines(part).is_some());
        if intact { Ok(()) } else { Err(IndexError::Damaged) }
    }
}

/// The media of a track within its part.
pub(crate) fn media<'a>(part: &'a [u8], stream: &Stream) -> Option<&'a [u8]> {
    let start = usize::try_from(stream.offset).ok()?;
    part.get(start..start.checked_add(usize::try_from(stream.length()).ok()?)?)
}

/// The size in bytes of the trailer, which holds the index's length, checksum, name and format version.
const TRAILER: usize = 16;

/// The format versions. In the second one, a list of whiteboards follows the index.
const WITHOUT_WHITEBOARDS: u32 = 1;
const WITH_WHITEBOARDS: u32 = 2;

/// The type of an index: for a part or for a recording.
pub(crate) struct Kind {
    name: [u8; 4],
    /// The maximum length in bytes.
    max_length: u32,
}

/// The index of a part. Each track takes a few dozen bytes, plus its parameter sets.
pub(crate) const PART: Kind = Kind { name: *b"part", max_length: 4 << 20 };

/// The index of a recording. At about 20 bytes per track and part, 24 hours with 100 people use half the limit.
pub(crate) const RECORDING: Kind = Kind { name: *b"reco", max_length: 128 << 20 };

/// Appends an index and its trailer. Without whiteboards, it writes the first version, which all releases can read.
pub(crate) fn seal(kind: &Kind, index: &impl Serialize, whiteboards: &[impl Serialize], out: &mut Vec<u8>) {
    let (start, config) = (out.len(), bincode::config::standard());
    let (version, written) = if whiteboards.is_empty() {
        (WITHOUT_WHITEBOARDS, encode_into_std_write(index, out, config))
    } else {
        (WITH_WHITEBOARDS, encode_into_std_write((index, whiteboards), out, config))
    };
    written.expect("these types have a bincode form, and a vector takes all bytes");
    let length = u32::try_from(out.len() - start).unwrap_or(u32::MAX);
    let checksum = crc32fast::hash(&out[start..]);
    out.extend(length.to_le_bytes());
    out.extend(checksum.to_le_bytes());
    out.extend(kind.name);
    out.extend(version.to_le_bytes());
}

/// The bytes before an index that [`seal`] wrote.
pub(crate) fn before_index(bytes: &[u8]) -> Option<&[u8]> {
    let (before, trailer) = bytes.split_last_chunk::<TRAILER>()?;
    before.get(..before.len().checked_sub(u32::from_le_bytes(*trailer.first_chunk()?) as usize)?)
}

/// Reads an index that [`seal`] wrote. Forged lengths can't exhaust memory: serde reserves at most 1 MiB for a list
/// before it has read the elements.
pub(crate) fn open<T: DeserializeOwned, W: DeserializeOwned>(
    kind: &Kind,
    end: &[u8],
) -> Result<(T, Vec<W>), IndexError> {
    let (before, trailer) = end.split_last_chunk::<TRAILER>().ok_or(IndexError::Damaged)?;
    let ([length, checksum, name, version], []) = trailer.as_chunks::<4>() else { return Err(IndexError::Damaged) };
    let [length, checksum, version] = [length, checksum, version].map(|bytes| u32::from_le_bytes(*bytes));
    if *name != kind.name || length > kind.max_length || version == 0 {
        return Err(IndexError::Damaged);
    }
    if version > WITH_WHITEBOARDS {
        return Err(IndexError::Newer);
    }
    let needed = u64::from(length) + TRAILER as u64;
    let start = before.len().checked_sub(length as usize).ok_or(IndexError::Incomplete { needed })?;
    let index = &before[start..];
    if crc32fast::hash(index) != checksum {
        return Err(IndexError::Damaged);
    }
    let config = bincode::config::standard();
    let decoded = if version == WITH_WHITEBOARDS {
        decode_from_slice(index, config)
    } else {
        decode_from_slice(index, config).map(|(found, read)| ((found, Vec::new()), read))
    };
    match decoded {
        Ok((found, read)) if read == index.len() => Ok(found),
        Ok(_) | Err(_) => Err(IndexError::Damaged),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{camera, index};

    fn sealed() -> Vec<u8> {
        let mut part = b"media".to_vec();
        seal(&PART, &index(), &index().whiteboards, &mut part);
        part
    }

    #[test]
    fn the_index_is_read_from_the_end_of_a_part() {
        let part = sealed();
        assert_eq!(PartIndex::decode(&part), Ok(index()));
        let needed = part.len() as u64 - 5;
        assert_eq!(PartIndex::decode(&part[part.len() - 40..]), Err(IndexError::Incomplete { needed }));
        assert_eq!(PartIndex::decode(&part[5..]), Ok(index()));
        assert_eq!(index().tracks().collect::<Vec<_>>(), [camera(1)]);
    }

    #[test]
    fn damage_is_noticed() {
        let part = sealed();
        for at in 5..part.len() {
            let mut damaged = part.clone();
            damaged[at] ^= 1;
            assert!(PartIndex::decode(&damaged).is_err(), "byte {at}");
        }
        for length in 0..part.len() {
            assert!(PartIndex::decode(&part[..length]).is_err(), "{length} bytes");
        }
        assert_eq!(
            open::<PartIndex, WhiteboardStream>(&RECORDING, &part),
            Err(IndexError::Damaged),
            "an index of something else"
        );
    }

    #[test]
    fn stored_parts_stay_readable() {
        // A part as the first release of format version 1 wrote it.
        let stored = "6d65646961fb7017fbe02e01010103fb0005fbd002010301020300fc0ca12c6a0105fb7117fb0c17fb2d17b20101fb581bfb34212f00\
                      0000c9d1bc5a7061727401000000";
        let byte = |at| u8::from_str_radix(&stored[at..at + 2], 16).unwrap();
        let part: Vec<u8> = (0..stored.len()).step_by(2).map(byte).collect();
        assert_eq!(PartIndex::decode(&part), Ok(index()));
        assert_eq!(sealed(), part, "the same bytes are still written");
    }
}
