//! The datagrams that the two ends of a [link](crate::relay::Link) exchange. No worker sees them, and a node of an earlier
//! release ignores them.
//!
//! ```text
//! every one  | version·16 + 11 : u8 | type u8 | …
//! marker     | … | time u48 | packets u48 | bytes u48 |
//! report     | … | the marker | time u48 | packets u48 | bytes u48 | outages u16 |
//! padding    | … | zeros … |
//! protected  | … | block u16 | index u8 | a media frame … |
//! parity     | … | block u16 | index u8 | sources u8 | parities u8 | shard … |
//! ```

use super::{CODEC_SHIFT, FrameError, IS_KEYFRAME, LINK, MEDIA, MESSAGE, NACK, Reader, VERSION, put_u48, read_codec};

const MARKER: u8 = 0;
const REPORT: u8 = 1;
const PADDING: u8 = 2;
const PROTECTED: u8 = 3;
const PARITY: u8 = 4;

/// A reading of one end's clock and counters.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Tally {
    /// Microseconds since the link came up.
    pub time: u64,
    pub packets: u64,
    pub bytes: u64,
}

/// The position of a datagram among the sources or the parities of a block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Place {
    pub block: u16,
    pub index: u8,
}

/// What a link needs to know of a datagram.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Datagram<'a> {
    /// What has been sent so far.
    Marker(Tally),
    /// The answer to a marker, with what had arrived before it, and how often nothing had for a while.
    Report {
        sent: Tally,
        received: Tally,
        outages: u16,
    },
    /// This many bytes, which only test whether the link has room.
    Padding(usize),
    /// A frame that parity can restore.
    Protected {
        place: Place,
        frame: &'a [u8],
    },
    Parity {
        place: Place,
        sources: u8,
        parities: u8,
        shard: &'a [u8],
    },
    /// A frame for a worker.
    Frame,
}

/// What decides when a frame is sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Urgency {
    Control,
    Speech {
        handle: u32,
        sequence: u64,
    },
    Nack,
    Video(VideoHeader),
    /// A data channel message.
    Message(plenary_model::RoomId),
}

/// The header of a media frame with video.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VideoHeader {
    pub handle: u32,
    pub sequence: u64,
    pub rtp_time: u64,
    pub starts_keyframe: bool,
}

/// What decides which of a link's flows a datagram takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Traffic {
    /// Datagrams with the same number should stay in order.
    Video(u32),
    Other,
}

impl Traffic {
    #[must_use]
    pub fn of(datagram: &[u8]) -> Self {
        let frame = match Datagram::decode(datagram) {
            Ok(Datagram::Frame) => datagram,
            Ok(Datagram::Protected { frame, .. }) => frame,
            Ok(Datagram::Parity { place, .. }) => return Self::Video(place.index.into()),
            Ok(Datagram::Marker(_) | Datagram::Report { .. } | Datagram::Padding(_)) | Err(_) => return Self::Other,
        };
        if let Ok(Urgency::Video(video)) = Urgency::of(frame) { Self::Video(video.handle) } else { Self::Other }
    }

    /// Whether a datagram is a marker or a report.
    #[must_use]
    pub const fn is_measurement(datagram: &[u8]) -> bool {
        matches!(datagram, [first, MARKER | REPORT, ..] if *first == VERSION << 4 | LINK)
    }
}

impl Urgency {
    /// Reads only the start of an encoded frame.
    ///
    /// # Errors
    /// When the bytes are not a valid frame.
    pub fn of(frame: &[u8]) -> Result<Self, FrameError> {
        let mut reader = Reader::new(frame);
        match reader.kind()? {
            MEDIA => {
                let (flags, _) = (reader.u8()?, reader.u8()?);
                let (handle, sequence, rtp_time) = (reader.u32()?, reader.u48()?, reader.u48()?);
                if read_codec(flags >> CODEC_SHIFT)?.is_audio() {
                    return Ok(Self::Speech { handle, sequence });
                }
                Ok(Self::Video(VideoHeader { handle, sequence, rtp_time, starts_keyframe: flags & IS_KEYFRAME != 0 }))
            }
            MESSAGE => Ok(Self::Message(plenary_model::RoomId::from_uuid(reader.uuid()?))),
            NACK => Ok(Self::Nack),
            _ => Ok(Self::Control),
        }
    }
}

impl<'a> Datagram<'a> {
    /// # Errors
    /// When the bytes are not a valid datagram.
    pub fn decode(bytes: &'a [u8]) -> Result<Self, FrameError> {
        let Some(rest) = bytes.strip_prefix(&[VERSION << 4 | LINK]) else { return Ok(Self::Frame) };
        let mut reader = Reader::new(rest);
        let tally = |reader: &mut Reader<'_>| {
            Ok::<_, FrameError>(Tally { time: reader.u48()?, packets: reader.u48()?, bytes: reader.u48()? })
        };
        let place = |reader: &mut Reader<'_>| Ok::<_, FrameError>(Place { block: reader.u16()?, index: reader.u8()? });
        let datagram = match reader.u8()? {
            MARKER => Self::Marker(tally(&mut reader)?),
            REPORT => Self::Report { sent: tally(&mut reader)?, received: tally(&mut reader)?, outages: reader.u16()? },
            PADDING => Self::Padding(reader.rest().len()),
            PROTECTED => Self::Protected { place: place(&mut reader)?, frame: reader.rest() },
            PARITY => Self::Parity {
                place: place(&mut reader)?,
                sources: reader.u8()?,
                parities: reader.u8()?,
                shard: reader.rest(),
            },
            other => return Err(FrameError::Kind(other)),
        };
        reader.end()?;
        Ok(datagram)
    }

    /// The bytes of any datagram but [`Self::Frame`].
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let start = |kind: u8, place: Option<&Place>| {
            let place = place.into_iter().flat_map(|one| one.block.to_be_bytes().into_iter().chain([one.index]));
            [VERSION << 4 | LINK, kind].into_iter().chain(place).collect::<Vec<u8>>()
        };
        let with_tallies = |kind: u8, tallies: &[&Tally]| {
            let mut out = start(kind, None);
            let numbers = tallies.iter().flat_map(|one| [one.time, one.packets, one.bytes]);
            numbers.for_each(|number| put_u48(&mut out, number));
            out
        };
        match self {
            Self::Marker(sent) => with_tallies(MARKER, &[sent]),
            Self::Report { sent, received, outages } => {
                [&with_tallies(REPORT, &[sent, received])[..], &outages.to_be_bytes()].concat()
            }
            Self::Padding(length) => [start(PADDING, None), vec![0; *length]].concat(),
            Self::Protected { place, frame } => [&start(PROTECTED, Some(place))[..], frame].concat(),
            Self::Parity { place, sources, parities, shard } => {
                [&start(PARITY, Some(place))[..], &[*sources, *parities], shard].concat()
            }
            Self::Frame => Vec::new(),
        }
    }
}
