//! Describes AV1 streams for containers.

use shiguredo_mp4::Encode;
use shiguredo_mp4::bitstream::av1::{Av1SampleEntryConfig, build_av01_box_from_config_obus};
use shiguredo_mp4::boxes::Av01Box;

/// Builds the `av01` box of a stream from the OBU with its sequence header.
pub(crate) fn av01(unit: &[u8]) -> Option<Av01Box> {
    build_av01_box_from_config_obus(unit, &Av1SampleEntryConfig { initial_presentation_delay_minus_one: None }).ok()
}

/// Builds the codec configuration record from a sequence header OBU (AV1 in ISO base media files, §2.3.3).
pub(crate) fn configuration(unit: &[u8]) -> Option<Vec<u8>> {
    const BOX_HEADER: usize = 8;
    av01(unit)?.av1c_box.encode_to_vec().ok()?.get(BOX_HEADER..).map(<[u8]>::to_vec)
}
