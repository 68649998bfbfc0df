//! Endless Matroska for the pipes to ffmpeg in live streams. Each frame is a cluster, so nothing is held back.

use super::{
    CLUSTER_HEADER, SIZE, begin_cluster, id, master, write, write_float, write_id, write_long_size, write_number,
};
use crate::{Codec, Frame, nal};

/// The numbers of the tracks.
pub const VIDEO: u8 = 1;
pub const AUDIO: u8 = 2;

/// RFC 8794 §6.2.
const UNKNOWN_SIZE: u8 = 0xff;

/// Without a nominal frame rate, ffmpeg would collect frames to guess one.
const FRAME_NANOS: u64 = 33_333_333;

/// The header for a video track that begins with this keyframe.
#[must_use]
pub fn coded_header(keyframe: &Frame) -> Vec<u8> {
    let codec = match keyframe.codec {
        Codec::Opus => "A_OPUS",
        Codec::Vp8 => "V_VP8",
        Codec::Vp9 => "V_VP9",
        Codec::Av1 => "V_AV1",
        Codec::H264 => "V_MPEG4/ISO/AVC",
        Codec::H265 => "V_MPEGH/ISO/HEVC",
    };
    header(&video_track(codec, keyframe.setup.width.into(), keyframe.setup.height.into(), None))
}

/// A frame that follows [`coded_header`].
#[must_use]
pub fn coded_frame(frame: &Frame) -> Vec<u8> {
    let block = |data: &[u8]| [&begin_block(VIDEO, frame.time_ms, data.len(), frame.keyframe), data].concat();
    if !matches!(frame.codec, Codec::H264 | Codec::H265) {
        return block(&frame.data);
    }
    // With start codes, the header needs no parameter sets, and they may change.
    block(&nal::read(&frame.data).flat_map(|unit| [&[0, 0, 0, 1], unit]).collect::<Vec<_>>().concat())
}

/// The header for I420 pictures, and stereo audio in little-endian `f32` at 48 kHz.
#[must_use]
pub fn raw_header(width: u32, height: u32) -> Vec<u8> {
    let audio = master(id::TRACK_ENTRY, |out| {
        write_number(id::TRACK_NUMBER, AUDIO.into(), out);
        write_number(id::TRACK_TYPE, 2, out);
        write(id::CODEC_ID, b"A_PCM/FLOAT/IEEE", out);
        out.extend(master(id::AUDIO, |out| {
            write_float(id::SAMPLING_FREQUENCY, 48_000, out);
            write_number(id::CHANNELS, 2, out);
            write_number(id::BIT_DEPTH, 32, out);
        }));
    });
    header(&[video_track("V_UNCOMPRESSED", width, height, Some(b"I420")), audio].concat())
}

/// The bytes that precede a frame of this length.
#[must_use]
pub fn begin_block(track: u8, time_ms: u64, length: usize, is_keyframe: bool) -> Vec<u8> {
    let flags = [0x80 | track, 0, 0, if is_keyframe { 0x80 } else { 0 }];
    let block = flags.len() + length;
    let mut out = begin_cluster(u32::try_from(CLUSTER_HEADER + 1 + SIZE + block).unwrap_or(u32::MAX), time_ms);
    write_id(id::SIMPLE_BLOCK, &mut out);
    write_long_size(block as u64, &mut out);
    out.extend(flags);
    out
}

fn header(tracks: &[u8]) -> Vec<u8> {
    let mut out = master(id::EBML, |out| write(id::DOC_TYPE, b"matroska", out));
    write_id(id::SEGMENT, &mut out);
    out.push(UNKNOWN_SIZE);
    out.extend(master(id::INFO, |out| write_number(id::TIMESTAMP_SCALE, 1_000_000, out)));
    write(id::TRACKS, tracks, &mut out);
    out
}

fn video_track(codec: &str, width: u32, height: u32, pixel_format: Option<&[u8]>) -> Vec<u8> {
    master(id::TRACK_ENTRY, |out| {
        write_number(id::TRACK_NUMBER, VIDEO.into(), out);
        write_number(id::TRACK_TYPE, 1, out);
        write(id::CODEC_ID, codec.as_bytes(), out);
        write_number(id::DEFAULT_DURATION, FRAME_NANOS, out);
        out.extend(master(id::VIDEO, |out| {
            write_number(id::PIXEL_WIDTH, width.into(), out);
            write_number(id::PIXEL_HEIGHT, height.into(), out);
            if let Some(format) = pixel_format {
                write(id::UNCOMPRESSED_FOUR_CC, format, out);
            }
        }));
    })
}
