//! VP9 in RTP (RFC 9628).

use plenary_codec::size::Size;
use plenary_codec::vp9::content;
use shiguredo_mp4::bitstream::vp9::{Vp9FrameSize, parse_frame_header};

/// The maximum number of frames in a superframe.
const MAX_FRAMES: usize = 8;

/// Joins the spatial layers, one frame each, into a superframe. Players show only its last frame.
pub(super) fn join<'a>(payloads: impl Iterator<Item = &'a [u8]>) -> Option<Vec<u8>> {
    let (mut picture, mut begins) = (Vec::new(), Vec::new());
    for payload in payloads {
        let (content, is_first) = content(payload)?;
        if is_first {
            begins.push(picture.len());
        }
        picture.extend_from_slice(content);
    }
    if begins.len() > 1 {
        write_index(&begins, &mut picture)?;
    }
    Some(picture)
}

/// Writes the superframe index: the frame sizes between two marker bytes (VP9 bitstream specification, annex B).
fn write_index(begins: &[usize], picture: &mut Vec<u8>) -> Option<()> {
    let frames = u8::try_from(begins.len()).ok().filter(|frames| usize::from(*frames) <= MAX_FRAMES)?;
    // The bits 110, the bytes per size minus one (two bits), and the number of frames minus one (three bits).
    let marker = 0b1101_1000 | (frames - 1);
    let ends: Vec<usize> = begins.iter().skip(1).copied().chain([picture.len()]).collect();
    picture.push(marker);
    for (begin, end) in begins.iter().zip(ends) {
        picture.extend(u32::try_from(end - begin).ok()?.to_le_bytes());
    }
    picture.push(marker);
    Some(())
}

/// Reads the width and height from a keyframe's header.
pub(super) fn size(frame: &[u8]) -> Option<Size> {
    let Vp9FrameSize::Resolved { width, height } = parse_frame_header(frame).ok()?.frame_size else { return None };
    Some(Size { width: u16::try_from(width).ok()?, height: u16::try_from(height).ok()? })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_layer_stays_as_it_is() {
        let payloads: [&[u8]; 2] = [&[0x08, 1, 2], &[0x04, 3]];
        assert_eq!(join(payloads.into_iter()).unwrap(), [1, 2, 3]);
    }

    #[test]
    fn spatial_layers_become_a_superframe() {
        // Flags L, B and E; then the layer indices and TL0PICIDX.
        let payloads: [&[u8]; 3] = [&[0x28, 0x00, 0, 1, 2], &[0x24, 0x00, 0, 3], &[0x2c, 0x02, 0, 4]];
        let expected = [1, 2, 3, 4, 0xd9, 3, 0, 0, 0, 1, 0, 0, 0, 0xd9];
        assert_eq!(join(payloads.into_iter()).unwrap(), expected);
    }

    #[test]
    fn a_keyframe_has_its_size() {
        // Profile 0, shown, default colour space; 1280 by 720.
        let frame = [0x82, 0x49, 0x83, 0x42, 0x00, 0x4f, 0xf0, 0x2c, 0xf0, 0x00];
        assert_eq!(size(&frame), Some(Size { width: 1_280, height: 720 }));
        assert_eq!(size(&[0x86, 0, 0, 0]), None, "another frame");
    }
}
