//! H.265 in RTP (RFC 7798 §4.4), without decoding order numbers, which WebRTC does not use.
//!
//! ```text
//! type, TID | NAL unit                               single NAL unit
//!   48, TID | length | NAL unit | length | NAL unit … aggregation packet
//!   49, TID | S E type | fragment                    fragmentation unit
//! ```

use plenary_recording::nal;

const AGGREGATION: u8 = 48;
const FRAGMENTATION: u8 = 49;
/// A PACI packet, which carries extensions. No known client sends it.
const WITH_EXTENSIONS: u8 = 50;

/// The mask for all bits of the first header byte except the type.
const NO_TYPE: u8 = 0x81;
const ENDS: u8 = 0x40;
const BEGINS: u8 = 0x80;

pub(super) fn join<'a>(payloads: impl Iterator<Item = &'a [u8]>) -> Option<Vec<u8>> {
    let (mut frame, mut unit) = (Vec::new(), Vec::new());
    for payload in payloads {
        let (&[header, layers], mut rest) = payload.split_first_chunk()?;
        match header >> 1 & 0x3f {
            AGGREGATION => {
                while let Some((length, after)) = rest.split_first_chunk() {
                    let (unit, next) = after.split_at_checked(usize::from(u16::from_be_bytes(*length)))?;
                    nal::write(unit, &mut frame);
                    rest = next;
                }
            }
            FRAGMENTATION => {
                let (&flags, fragment) = rest.split_first()?;
                if flags & BEGINS != 0 {
                    unit = vec![header & NO_TYPE | (flags & 0x3f) << 1, layers];
                }
                unit.extend_from_slice(fragment);
                if flags & ENDS != 0 {
                    nal::write(&unit, &mut frame);
                }
            }
            WITH_EXTENSIONS => return None,
            _ => nal::write(payload, &mut frame),
        }
    }
    Some(frame)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units_are_put_together_from_all_kinds_of_packets() {
        let aggregate = [0x60, 1, 0, 3, 0x40, 1, 7, 0, 2, 0x42, 1];
        let payloads: [&[u8]; 4] = [&aggregate, &[0x62, 1, 0x93, 1, 2], &[0x62, 1, 0x53, 3], &[0x4e, 1, 9]];
        let expected =
            [0, 0, 0, 3, 0x40, 1, 7, 0, 0, 0, 2, 0x42, 1, 0, 0, 0, 5, 0x26, 1, 1, 2, 3, 0, 0, 0, 3, 0x4e, 1, 9];
        assert_eq!(join(payloads.into_iter()).unwrap(), expected);
        assert_eq!(join([&aggregate[..6]].into_iter()), None, "truncated");
    }
}
