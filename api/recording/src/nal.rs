//! NAL units (ITU-T H.264 §7.3.1, H.265 §7.3.1), each preceded by a four-byte length, as in MP4.

use shiguredo_mp4::bitstream::h264::{H264SampleEntryConfig, LengthSize, build_avc1_box};
use shiguredo_mp4::bitstream::h265::{H265ConstantFrameRate, H265SampleEntryConfig, build_hev1_box, build_hvc1_box};
use shiguredo_mp4::boxes::{Avc1Box, Hev1Box, Hvc1Box};

use crate::codec::Codec;

/// Types of parameter sets: ITU-T H.264 table 7-1, and H.265 table 7-1.
const H264_SPS: u8 = 7;
const H264_PPS: u8 = 8;
const H265_VPS: u8 = 32;
const H265_SPS: u8 = 33;
const H265_PPS: u8 = 34;

const LENGTH: LengthSize = LengthSize::FourBytes;

/// Appends a unit with its length.
pub fn write(unit: &[u8], out: &mut Vec<u8>) {
    out.extend(u32::try_from(unit.len()).unwrap_or(u32::MAX).to_be_bytes());
    out.extend_from_slice(unit);
}

/// The units of a frame.
pub(crate) fn read(mut frame: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let (length, after) = frame.split_first_chunk()?;
        let (unit, rest) = after.split_at_checked(usize::try_from(u32::from_be_bytes(*length)).ok()?)?;
        frame = rest;
        Some(unit)
    })
}

fn kind(codec: Codec, unit: &[u8]) -> Option<u8> {
    let header = unit.first()?;
    Some(if codec == Codec::H265 { header >> 1 & 0x3f } else { header & 0x1f })
}

/// Copies the parameter sets of a keyframe.
pub(crate) fn parameter_sets(codec: Codec, frame: &[u8]) -> Vec<u8> {
    let kinds = if codec == Codec::H265 { H265_VPS..=H265_PPS } else { H264_SPS..=H264_PPS };
    let mut sets = Vec::new();
    for unit in read(frame).filter(|unit| kind(codec, unit).is_some_and(|kind| kinds.contains(&kind))) {
        write(unit, &mut sets);
    }
    sets
}

fn find(codec: Codec, sets: &[u8], wanted: u8) -> Vec<Vec<u8>> {
    read(sets).filter(|unit| kind(codec, unit) == Some(wanted)).map(<[u8]>::to_vec).collect()
}

/// Builds the `avc1` box of a stream from its parameter sets. `None` when a set is missing or malformed.
pub(crate) fn avc1(sets: &[u8]) -> Option<Avc1Box> {
    let find = |kind| find(Codec::H264, sets, kind);
    build_avc1_box(&find(H264_SPS), &find(H264_PPS), &H264SampleEntryConfig { length_size: LENGTH }).ok()
}

/// Builds the `hvc1` box, for a stream whose parameter sets never change.
pub(crate) fn hvc1(sets: &[u8]) -> Option<Hvc1Box> {
    let [vps, sps, pps] = [H265_VPS, H265_SPS, H265_PPS].map(|kind| find(Codec::H265, sets, kind));
    build_hvc1_box(&vps, &sps, &pps, &H265).ok()
}

/// Builds the `hev1` box, for a stream whose parameter sets may change later.
pub(crate) fn hev1(sets: &[u8]) -> Option<Hev1Box> {
    let [vps, sps, pps] = [H265_VPS, H265_SPS, H265_PPS].map(|kind| find(Codec::H265, sets, kind));
    build_hev1_box(&vps, &sps, &pps, &H265).ok()
}

const H265: H265SampleEntryConfig = H265SampleEntryConfig {
    length_size: LENGTH,
    avg_frame_rate: H265SampleEntryConfig::AVG_FRAME_RATE_UNSPECIFIED,
    constant_frame_rate: H265ConstantFrameRate::Unknown,
};
