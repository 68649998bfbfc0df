//! The wire format of frames between nodes. Between the workers of one node, frames are passed as values.
//!
//! ```text
//! every frame   | version·16 + kind : u8 | …
//! media (25 B)  | … | flags u8 | level or temporal layer u8 | handle u32 | sequence u48 | rtp time u48 | lag u6, capture u42 | payload …
//! pull, release | … | room u128 | session u128 | layer and source : u8 | handle u32 |
//! keyframe      | … | room u128 | session u128 | layer and source : u8 |
//! nack          | … | room u128 | session u128 | layer and source : u8 | handle u32 | sequences u48 … |
//! shapes        | … | room u128 | session u128 | source u8 | (width u16 | height u16 | bitrate u32 | savings u8 u8 | alternative·16 + withheld·2 + active : u8) … |
//! budgets       | … | room u128 | session u128 | source u8 | (only tapped·128 + subscribers : u8 | bits u32) × 3 |
//! via           | … | room u128 | session u128 | source u8 | nodes u64 … |
//! message       | … | room u128 | lane u8 | contents, as `crate::message` has them … |
//! ```
//!
//! A pull that continues has a kind of its own. All numbers are big-endian. The capture time counts microseconds, and
//! wraps after 50 days. Plenary 0.6 reads the lag as a part of it, so a change of the lag looks like a new epoch there. An
//! RTP header with the extensions that browsers send has about 20 bytes, so a relayed packet is hardly larger than the
//! published one.
//!
//! **Invariant:** `decode` accepts any bytes. It neither panics nor allocates more memory than the input is long.

use std::time::Instant;

use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::size::Size;
use plenary_codec::temporal::{self, SwitchUp, Temporal};
use plenary_model::{NodeId, RoomId, SessionId, Source, TrackId};

use super::{Frame, ingress_worker};
use crate::layer::{Budget, Budgets, LayerId, LayerShape, MAX_LAYERS};
use crate::message::{Lane, Message};

pub mod link;
mod read;

use read::Reader;

pub use plenary_model::versions::RELAY as VERSION;

/// The bytes before the payload of a media frame.
pub const MEDIA_HEADER: usize = 25;

const PULL: u8 = 1;
const RELEASE: u8 = 2;
const KEYFRAME: u8 = 3;
const MEDIA: u8 = 4;
const NACK: u8 = 5;
const SHAPES: u8 = 6;
const MESSAGE: u8 = 7;
const BUDGETS: u8 = 8;
// Nodes of Plenary 0.1 ignore the following frame kinds.
const CONTINUE: u8 = 9;
const VIA: u8 = 10;
/// See [`link`].
const LINK: u8 = 11;

const MARKER: u8 = 0x01;
const IS_KEYFRAME: u8 = 0x02;
const HAS_VOICE: u8 = 0x04;
const VOICE: u8 = 0x08;
const CODEC_SHIFT: u8 = 4;
const LAYER_SHIFT: u8 = 4;
/// The six bits of a source's number lie around the two of the layer. Plenary 0.3 reads only the numbers up to 3, and
/// its clusters have no others.
const SOURCE_LOW: u8 = 0x0f;
const SOURCE_HIGH: u8 = 0xc0;
const SOURCE_HIGH_SHIFT: u8 = 2;
/// Marks a packet without an audio level. RFC 6464 levels use only the low seven bits.
const NO_LEVEL: u8 = 0x80;

/// For video, this byte holds the temporal layer and the switching point instead of the audio level.
const TEMPORAL_LAYER: u8 = 0x03;
const SWITCH_UP_HERE: u8 = 0x04;
const SWITCH_UP_AFTER: u8 = 0x08;
const DOWN_SWITCH: u8 = 0x10;

/// The "only tapped" flag. Plenary 0.1 would misread it as over 100 subscribers, but such clusters have no taps.
const ONLY_TAPPED: u8 = 0x80;

const U48: u64 = (1 << 48) - 1;
const CAPTURE_BITS: u8 = 42;
const CAPTURE: u64 = (1 << CAPTURE_BITS) - 1;

/// Why bytes are not a valid frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// The frame is truncated.
    #[error("the frame ends early")]
    Short,
    /// The frame has trailing bytes.
    #[error("{0} bytes follow the frame")]
    Long(usize),
    /// The frame was written by another version.
    #[error("version {0} is not {VERSION}; upgrade the older node")]
    Version(u8),
    /// The frame kind is unknown.
    #[error("kind {0} is unknown")]
    Kind(u8),
    /// The codec is unknown.
    #[error("codec {0} is unknown")]
    Codec(u8),
    /// The source is unknown.
    #[error("source {0} is unknown")]
    Source(u8),
    /// The layer number is too high.
    #[error("layer {0} is beyond the highest")]
    Layer(u8),
    /// The message lane is unknown.
    #[error("lane {0} is unknown")]
    Lane(u8),
}

/// Appends a frame to `out`.
pub fn encode(frame: &Frame, out: &mut Vec<u8>) {
    match frame {
        Frame::Pull { room, layer, handle, continues } => {
            put_head(out, if *continues { CONTINUE } else { PULL }, *room, *layer);
            out.extend_from_slice(&handle.to_be_bytes());
        }
        Frame::Release { room, layer, handle } => {
            put_head(out, RELEASE, *room, *layer);
            out.extend_from_slice(&handle.to_be_bytes());
        }
        Frame::Keyframe { room, layer } => put_head(out, KEYFRAME, *room, *layer),
        Frame::Media { handle, packet } => put_media(out, *handle, packet),
        Frame::Nack { room, layer, handle, sequences } => {
            put_head(out, NACK, *room, *layer);
            out.extend_from_slice(&handle.to_be_bytes());
            for sequence in sequences.iter().take(Frame::MAX_NACKED) {
                put_u48(out, *sequence);
            }
        }
        Frame::Shapes { room, track, shapes } => {
            put_head(out, SHAPES, *room, LayerId::lowest(*track));
            for shape in shapes.iter().take(MAX_LAYERS) {
                out.extend_from_slice(&shape.size.width.to_be_bytes());
                out.extend_from_slice(&shape.size.height.to_be_bytes());
                out.extend_from_slice(&shape.bitrate.to_be_bytes());
                out.extend_from_slice(&shape.temporal_savings);
                let flags = u8::from(shape.is_withheld) << 1 | u8::from(shape.active);
                out.push(shape.alternative.map_or(0, codec_number) << CODEC_SHIFT | flags);
            }
        }
        Frame::Budgets { room, track, budgets } => {
            put_head(out, BUDGETS, *room, LayerId::lowest(*track));
            for budget in budgets {
                out.push(budget.subscribers & !ONLY_TAPPED | if budget.only_tapped { ONLY_TAPPED } else { 0 });
                out.extend_from_slice(&budget.bits.to_be_bytes());
            }
        }
        Frame::Via { room, track, nodes } => {
            put_head(out, VIA, *room, LayerId::lowest(*track));
            for node in nodes.iter().take(Frame::MAX_VIA) {
                out.extend_from_slice(&node.number().to_be_bytes());
            }
        }
        Frame::Message { room, message } => {
            out.push(VERSION << 4 | MESSAGE);
            out.extend_from_slice(room.uuid().as_bytes());
            out.push(lane_number(message.lane));
            out.extend_from_slice(&message.contents);
        }
    }
}

fn put_head(out: &mut Vec<u8>, kind: u8, room: RoomId, LayerId { track, layer }: LayerId) {
    out.push(VERSION << 4 | kind);
    out.extend_from_slice(room.uuid().as_bytes());
    out.extend_from_slice(track.session.uuid().as_bytes());
    let source = u8::from(track.source);
    out.push(source << SOURCE_HIGH_SHIFT & SOURCE_HIGH | layer << LAYER_SHIFT | source & SOURCE_LOW);
}

fn put_media(out: &mut Vec<u8>, handle: u32, packet: &Packet) {
    out.reserve(MEDIA_HEADER + packet.payload.len());
    out.push(VERSION << 4 | MEDIA);
    let mut flags = codec_number(packet.codec) << CODEC_SHIFT;
    for (set, flag) in [
        (packet.marker, MARKER),
        (packet.keyframe, IS_KEYFRAME),
        (packet.voice.is_some(), HAS_VOICE),
        (packet.voice == Some(true), VOICE),
    ] {
        if set {
            flags |= flag;
        }
    }
    out.push(flags);
    out.push(if packet.codec.is_audio() {
        packet.audio_level.map_or(NO_LEVEL, |level| level.min(127))
    } else {
        put_temporal(packet.temporal) | if packet.down_switch { DOWN_SWITCH } else { 0 }
    });
    out.extend_from_slice(&handle.to_be_bytes());
    put_u48(out, packet.sequence);
    put_u48(out, packet.rtp_time);
    put_u48(out, u64::from(packet.lag.steps()) << CAPTURE_BITS | packet.origin_capture & CAPTURE);
    out.extend_from_slice(&packet.payload);
}

const fn put_temporal(Temporal { layer, switch_up }: Temporal) -> u8 {
    let switch_up = match switch_up {
        SwitchUp::Never => 0,
        SwitchUp::Here => SWITCH_UP_HERE,
        SwitchUp::After => SWITCH_UP_AFTER,
    };
    layer & TEMPORAL_LAYER | switch_up
}

fn read_temporal(byte: u8) -> Temporal {
    let switch_up = match byte & (SWITCH_UP_HERE | SWITCH_UP_AFTER) {
        SWITCH_UP_HERE => SwitchUp::Here,
        SWITCH_UP_AFTER => SwitchUp::After,
        _ => SwitchUp::Never,
    };
    Temporal { layer: (byte & TEMPORAL_LAYER).min(temporal::ALL), switch_up }
}

fn put_u48(out: &mut Vec<u8>, value: u64) {
    out.extend_from_slice(&(value & U48).to_be_bytes()[2..]);
}

const fn codec_number(codec: Codec) -> u8 {
    match codec {
        Codec::Opus => 0,
        Codec::Vp8 => 1,
        Codec::Vp9 => 2,
        Codec::H264 => 3,
        Codec::Av1 => 4,
        Codec::H265 => 5,
    }
}

const fn read_codec(number: u8) -> Result<Codec, FrameError> {
    Ok(match number {
        0 => Codec::Opus,
        1 => Codec::Vp8,
        2 => Codec::Vp9,
        3 => Codec::H264,
        4 => Codec::Av1,
        5 => Codec::H265,
        other => return Err(FrameError::Codec(other)),
    })
}

const fn lane_number(lane: Lane) -> u8 {
    match lane {
        Lane::Reliable => 0,
        Lane::Lossy => 1,
    }
}

/// Reads one frame that fills `bytes`. The `capture` time of a packet is set to `received_at`; the relay later maps the
/// capture time of the origin to this node's clock.
///
/// # Errors
///
/// When the bytes are not a valid frame.
pub fn decode(bytes: &[u8], received_at: Instant) -> Result<Frame, FrameError> {
    let mut reader = Reader::new(bytes);
    let frame = match reader.kind()? {
        kind @ (PULL | CONTINUE) => {
            let (room, layer) = head(&mut reader)?;
            Frame::Pull { room, layer, handle: reader.u32()?, continues: kind == CONTINUE }
        }
        RELEASE => {
            let (room, layer) = head(&mut reader)?;
            Frame::Release { room, layer, handle: reader.u32()? }
        }
        KEYFRAME => {
            let (room, layer) = head(&mut reader)?;
            Frame::Keyframe { room, layer }
        }
        MEDIA => media(&mut reader, received_at)?,
        NACK => nack(&mut reader)?,
        SHAPES => shapes(&mut reader)?,
        MESSAGE => message(&mut reader)?,
        BUDGETS => {
            let (room, LayerId { track, .. }) = head(&mut reader)?;
            let mut budgets = Budgets::default();
            for budget in &mut budgets {
                let subscribers = reader.u8()?;
                *budget = Budget {
                    subscribers: subscribers & !ONLY_TAPPED,
                    bits: reader.u32()?,
                    only_tapped: subscribers & ONLY_TAPPED != 0,
                };
            }
            Frame::Budgets { room, track, budgets }
        }
        VIA => {
            let (room, LayerId { track, .. }) = head(&mut reader)?;
            let mut nodes = Vec::new();
            while nodes.len() < Frame::MAX_VIA && !reader.is_empty() {
                nodes.push(NodeId::new(reader.u64()?));
            }
            Frame::Via { room, track, nodes }
        }
        kind => return Err(FrameError::Kind(kind)),
    };
    reader.end()?;
    Ok(frame)
}

fn head(reader: &mut Reader<'_>) -> Result<(RoomId, LayerId), FrameError> {
    let room = RoomId::from_uuid(reader.uuid()?);
    let session = SessionId::from_uuid(reader.uuid()?);
    let byte = reader.u8()?;
    let layer = (byte & !SOURCE_HIGH) >> LAYER_SHIFT;
    if usize::from(layer) >= MAX_LAYERS {
        return Err(FrameError::Layer(layer));
    }
    let number = (byte & SOURCE_HIGH) >> SOURCE_HIGH_SHIFT | byte & SOURCE_LOW;
    let source = Source::try_from(number).map_err(|_| FrameError::Source(number))?;
    Ok((room, LayerId { track: TrackId { session, source }, layer }))
}

fn media(reader: &mut Reader<'_>, received_at: Instant) -> Result<Frame, FrameError> {
    let flags = reader.u8()?;
    let codec = read_codec(flags >> CODEC_SHIFT)?;
    let level = reader.u8()?;
    let handle = reader.u32()?;
    let (sequence, rtp_time, times) = (reader.u48()?, reader.u48()?, reader.u48()?);
    let packet = Packet {
        sequence,
        rtp_time,
        origin_capture: times & CAPTURE,
        lag: u8::try_from(times >> CAPTURE_BITS).map_or(Lag::MAX, Lag::from_steps),
        capture: received_at,
        marker: flags & MARKER != 0,
        codec,
        keyframe: flags & IS_KEYFRAME != 0,
        temporal: if codec.is_audio() { Temporal::default() } else { read_temporal(level) },
        down_switch: !codec.is_audio() && level & DOWN_SWITCH != 0,
        audio_level: (codec.is_audio() && level & NO_LEVEL == 0).then_some(level),
        voice: (flags & HAS_VOICE != 0).then_some(flags & VOICE != 0),
        payload: reader.rest().into(),
    };
    Ok(Frame::Media { handle, packet })
}

fn nack(reader: &mut Reader<'_>) -> Result<Frame, FrameError> {
    let (room, layer) = head(reader)?;
    let handle = reader.u32()?;
    let mut sequences = Vec::new();
    while sequences.len() < Frame::MAX_NACKED && !reader.is_empty() {
        sequences.push(reader.u48()?);
    }
    Ok(Frame::Nack { room, layer, handle, sequences })
}

fn shapes(reader: &mut Reader<'_>) -> Result<Frame, FrameError> {
    let (room, LayerId { track, .. }) = head(reader)?;
    let mut shapes = Vec::new();
    while shapes.len() < MAX_LAYERS && !reader.is_empty() {
        let size = Size { width: reader.u16()?, height: reader.u16()? };
        let (bitrate, temporal_savings) = (reader.u32()?, [reader.u8()?, reader.u8()?]);
        let flags = reader.u8()?;
        // Plenary 0.5 would misread an alternative as active, but its clusters have none.
        let alternative = Some(read_codec(flags >> CODEC_SHIFT)?).filter(|codec| !codec.is_audio());
        let (active, is_withheld) = (flags & 1 != 0, flags & 2 != 0);
        shapes.push(LayerShape { size, bitrate, temporal_savings, active, is_withheld, alternative });
    }
    Ok(Frame::Shapes { room, track, shapes })
}

fn message(reader: &mut Reader<'_>) -> Result<Frame, FrameError> {
    let room = RoomId::from_uuid(reader.uuid()?);
    let lane = match reader.u8()? {
        0 => Lane::Reliable,
        1 => Lane::Lossy,
        other => return Err(FrameError::Lane(other)),
    };
    Ok(Frame::Message { room, message: Message { lane, contents: reader.rest().into() } })
}

/// Finds the worker, out of `workers`, that has to handle a frame from another node, without decoding all of it. Media
/// belongs to the worker that pulled it, everything else to the room's ingress worker. Returns `None` for invalid
/// frames.
#[must_use]
pub fn route(bytes: &[u8], workers: u16) -> Option<u16> {
    let mut reader = Reader::new(bytes);
    let worker = match reader.kind().ok()? {
        MEDIA => {
            reader.u8().ok()?;
            reader.u8().ok()?;
            u16::from(reader.u8().ok()?)
        }
        PULL | CONTINUE | RELEASE | KEYFRAME | NACK | SHAPES | MESSAGE | BUDGETS | VIA => {
            ingress_worker(RoomId::from_uuid(reader.uuid().ok()?), workers)
        }
        _ => return None,
    };
    (worker < workers).then_some(worker)
}

#[cfg(test)]
mod tests;
