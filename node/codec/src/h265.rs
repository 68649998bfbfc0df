//! Parses the H.265 payload fields that forwarding needs (RFC 7798 §4): the start and size of a keyframe, and the
//! temporal layer.
//!
//! ```text
//! type, TID | NAL unit                               single NAL unit
//!   48, TID | length | NAL unit | length | NAL unit … aggregation packet
//!   49, TID | S E type | fragment                    fragmentation unit
//! ```

use std::num::NonZeroUsize;

use h264_reader::rbsp::{BitRead, BitReader, BitReaderError, ByteReader};

use crate::size::Size;
use crate::temporal::{self, SwitchUp, Temporal};

/// NAL unit types: ITU-T H.265 table 7-1, and RFC 7798 §4.4.
const VIDEO_PARAMETERS: u8 = 32;
const SEQUENCE_PARAMETERS: u8 = 33;
const PICTURE_PARAMETERS: u8 = 34;
const AGGREGATION: u8 = 48;
const FRAGMENTATION: u8 = 49;

const HEADER: NonZeroUsize = NonZeroUsize::new(2).expect("it is 2");
const TYPE: u8 = 0x3f;
const TEMPORAL_ID: u8 = 0x07;

/// Whether a keyframe starts with this packet, which is the case if it has a video parameter set. Browsers require
/// parameter sets in every keyframe, and the video parameter set comes first.
pub(crate) fn starts_keyframe(payload: &[u8]) -> bool {
    units(payload).any(|unit| kind(unit) == Some(VIDEO_PARAMETERS))
}

/// Reads the frame size from the packet's sequence parameter set. Returns `None` if the packet has no such set.
pub(crate) fn keyframe_size(payload: &[u8]) -> Option<Size> {
    let parameters = units(payload).find(|unit| kind(unit) == Some(SEQUENCE_PARAMETERS))?;
    let [width, height] = read_sides(parameters).ok()?.map(|side| u16::try_from(side).ok());
    Some(Size { width: width?, height: height? })
}

/// The temporal layer of a packet's frame.
pub(crate) fn temporal(payload: &[u8]) -> Option<Temporal> {
    let layer = (payload.get(1)? & TEMPORAL_ID).saturating_sub(1).min(temporal::ALL);
    let fragment =
        payload.get(HEADER.get()).filter(|_| kind(payload) == Some(FRAGMENTATION)).map(|header| header & TYPE);
    let telling = fragment.or_else(|| units(payload).filter_map(kind).find(|kind| *kind <= PICTURE_PARAMETERS));
    Some(Temporal { layer, switch_up: telling.map_or(SwitchUp::Here, switch_up) })
}

/// Derives the switching point from the type of a NAL unit (a slice, or a parameter set before the slice). A packet
/// with only an access unit delimiter or an SEI message is assumed to be a switching point, since real-time encoders
/// only refer to the latest frames of lower layers.
const fn switch_up(kind: u8) -> SwitchUp {
    match kind {
        // Temporal sub-layer access pictures (TSA and STSA).
        2..=5 => SwitchUp::Here,
        ..16 => SwitchUp::Never,
        // Intra random access point (IRAP) pictures, and all higher types.
        _ => SwitchUp::After,
    }
}

fn kind(unit: &[u8]) -> Option<u8> {
    unit.first().map(|byte| byte >> 1 & TYPE)
}

/// The complete NAL units in a payload.
fn units(payload: &[u8]) -> impl Iterator<Item = &[u8]> {
    let kind = kind(payload);
    let single = kind.is_some_and(|kind| kind < AGGREGATION).then_some(payload);
    let mut rest = payload.get(HEADER.get()..).filter(|_| kind == Some(AGGREGATION)).unwrap_or_default();
    single.into_iter().chain(std::iter::from_fn(move || {
        let (length, after) = rest.split_first_chunk()?;
        let (unit, next) = after.split_at_checked(usize::from(u16::from_be_bytes(*length)))?;
        rest = next;
        Some(unit)
    }))
}

/// Reads width and height from a sequence parameter set: ITU-T H.265 §7.3.2.2.
fn read_sides(unit: &[u8]) -> Result<[u32; 2], BitReaderError> {
    let mut bits = BitReader::new(ByteReader::skipping_bytes(unit, HEADER));
    bits.skip(4, "sps_video_parameter_set_id")?;
    let layers: u8 = bits.read::<3, _>("sps_max_sub_layers_minus1")?;
    bits.skip(1 + PROFILE + LEVEL, "profile_tier_level")?;
    if layers > 0 {
        // §7.3.3: each of the eight sub-layers has two flags, which say whether it has its own profile and level.
        let own: u16 = bits.read_to("sub_layer_present")?;
        let [profiles, levels] = [0xaaaa, 0x5555].map(|mask| (own & mask).count_ones());
        bits.skip(profiles * PROFILE + levels * LEVEL, "sub_layer")?;
    }
    bits.read_ue("sps_seq_parameter_set_id")?;
    bits.read_ue("chroma_format_idc")?;
    let mut sides = [bits.read_ue("pic_width")?, bits.read_ue("pic_height")?];
    if bits.read_bit("conformance_window_flag")? {
        for side in &mut sides {
            // The cropping is in units of two pixels, since the main profile has 4:2:0 chroma.
            let cropped = bits.read_ue("before")?.saturating_add(bits.read_ue("after")?).saturating_mul(2);
            *side = side.saturating_sub(cropped);
        }
    }
    Ok(sides)
}

/// The sizes of the profile and the level in bits.
const PROFILE: u32 = 88;
const LEVEL: u32 = 8;

#[cfg(test)]
mod tests {
    use super::*;

    /// The sequence parameter set that x265 writes for 854 by 480 (encoded as 856) with two temporal layers.
    const PARAMETERS: [u8; 48] = [
        0x42, 0x01, 0x02, 0x01, 0x60, 0x00, 0x00, 0x03, 0x00, 0x90, 0x00, 0x00, 0x03, 0x00, 0x00, 0x03, 0x00, 0x5a,
        0x00, 0x00, 0xa0, 0x06, 0xc2, 0x01, 0xe1, 0xcd, 0xe5, 0x91, 0x32, 0x26, 0x94, 0x98, 0x5e, 0x02, 0xd0, 0x10,
        0x00, 0x00, 0x03, 0x00, 0x10, 0x00, 0x00, 0x03, 0x01, 0xe0, 0x80, 0x00,
    ];
    /// The first bytes of the video parameter set in the same x265 stream.
    const VIDEO: [u8; 4] = [0x40, 0x01, 0x0c, 0x02];

    #[test]
    fn parameter_sets_are_found_in_single_and_aggregation_packets() {
        let size = Some(Size { width: 854, height: 480 });
        let length = u8::try_from(PARAMETERS.len()).unwrap();
        let aggregate = [&[0x60, 0x01, 0, 3, 0x46, 0x01, 0x10, 0, 4][..], &VIDEO, &[0, length], &PARAMETERS].concat();
        assert!(starts_keyframe(&VIDEO) && starts_keyframe(&aggregate));
        assert_eq!([&VIDEO[..], &PARAMETERS, &aggregate].map(keyframe_size), [None, size, size]);
        let (picture, its_first_part) = ([0x28, 0x01, 0xac], [0x62, 0x01, 0x94, 0xac]);
        assert!(![&PARAMETERS[..], &picture, &its_first_part].into_iter().any(starts_keyframe));
    }

    #[test]
    fn temporal_layers_start_at_their_access_points() {
        let of = |payload: &[u8]| temporal(payload).map(|Temporal { layer, switch_up }| (layer, switch_up));
        assert_eq!(of(&[0x04, 0x02, 0xd0]), Some((1, SwitchUp::Here)), "TSA");
        assert_eq!(of(&[0x62, 0x03, 0x84, 0xd0]), Some((2, SwitchUp::Here)), "a fragment of an STSA slice");
        assert_eq!(of(&[0x02, 0x02, 0xd0]), Some((1, SwitchUp::Never)), "it may refer to other frames of its layer");
        assert_eq!(of(&[0x60, 0x02, 0, 3, 0x46, 0x02, 0x10, 0, 3, 0x02, 0x02, 0xd0]), Some((1, SwitchUp::Never)));
        assert_eq!(of(&VIDEO), Some((0, SwitchUp::After)));
        assert_eq!(of(&[0x46, 0x02, 0x10]), Some((1, SwitchUp::Here)), "a delimiter alone");
    }
}
