//! Assembles the payloads of a frame in the form that containers store, and extracts the decoder configuration from
//! keyframes.

mod av1;
mod h265;
mod vp9;

use plenary_codec::packet::{Codec, Packet};
use plenary_codec::picture::keyframe_size;
use plenary_codec::size::Size;
use plenary_recording::{Codec as StoredCodec, Setup};
use str0m::format::CodecExtra;
use str0m::unversioned::{Depacketizer, H264Depacketizer, Vp8Depacketizer};

/// Joins the payloads of a frame's packets. Returns `None` if they are not a valid frame of this codec.
pub(crate) fn join(codec: Codec, packets: &[Packet]) -> Option<Vec<u8>> {
    let payloads = packets.iter().map(|packet| &packet.payload[..]);
    match codec {
        Codec::Opus => packets.first().map(|packet| packet.payload.to_vec()),
        Codec::Vp8 => depacketize(&mut Vp8Depacketizer::default(), payloads),
        Codec::Vp9 => vp9::join(payloads),
        Codec::H264 => {
            let mut depacketizer = H264Depacketizer::default();
            depacketizer.is_avc = true;
            depacketize(&mut depacketizer, payloads)
        }
        Codec::H265 => h265::join(payloads),
        Codec::Av1 => av1::join(payloads),
    }
}

fn depacketize<'a>(depacketizer: &mut impl Depacketizer, payloads: impl Iterator<Item = &'a [u8]>) -> Option<Vec<u8>> {
    let mut frame = Vec::new();
    for payload in payloads {
        depacketizer.depacketize(payload, &mut frame, &mut CodecExtra::None).ok()?;
    }
    Some(frame)
}

/// Extracts the size and decoder configuration from a frame. Returns `None` if a stream can't begin with the frame.
pub(crate) fn setup(codec: Codec, packets: &[Packet], frame: &[u8]) -> Option<Setup> {
    let in_payload = || packets.iter().find_map(|packet| keyframe_size(codec, &packet.payload));
    let of_size = |Size { width, height }| Setup { width, height, bytes: Vec::new() };
    match codec {
        // RFC 6716 §3.1: one bit says whether the audio is stereo.
        Codec::Opus => Some(Setup { bytes: vec![1 + (frame.first()? >> 2 & 1)], ..Setup::default() }),
        Codec::Vp8 => in_payload().map(of_size),
        // Prefer the payload descriptor, which may have the size of the largest spatial layer. The frame header only
        // has the size of the smallest layer.
        Codec::Vp9 => in_payload().or_else(|| vp9::size(frame)).map(of_size),
        Codec::H264 | Codec::H265 => Setup::from_parameter_sets(stored(codec), frame),
        Codec::Av1 => Setup::from_sequence_header(av1::sequence_header(frame)?),
    }
}

pub(crate) const fn stored(codec: Codec) -> StoredCodec {
    match codec {
        Codec::Opus => StoredCodec::Opus,
        Codec::Vp8 => StoredCodec::Vp8,
        Codec::Vp9 => StoredCodec::Vp9,
        Codec::H264 => StoredCodec::H264,
        Codec::H265 => StoredCodec::H265,
        Codec::Av1 => StoredCodec::Av1,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use proptest::prelude::*;

    use super::*;
    use crate::testing::packet;

    fn packets(codec: Codec, payloads: &[&[u8]]) -> Vec<Packet> {
        payloads.iter().map(|payload| Packet { codec, payload: Arc::from(*payload), ..packet(0) }).collect()
    }

    #[test]
    fn vp8_frames_have_no_descriptors() {
        let frame = packets(Codec::Vp8, &[&packet(0).payload, &[0x00, 8, 9]]);
        let joined = join(Codec::Vp8, &frame).unwrap();
        assert_eq!(joined, [&packet(0).payload[1..], &[8, 9]].concat());
        assert_eq!(setup(Codec::Vp8, &frame, &joined), Some(Setup { width: 640, height: 360, bytes: Vec::new() }));
    }

    #[test]
    fn h264_keyframes_have_their_parameter_sets() {
        // The parameter sets that x264 writes for 1280 by 720, in an aggregation packet, and a slice in two fragments.
        let sps = [
            0x67, 0x42, 0xc0, 0x1f, 0xda, 0x01, 0x40, 0x16, 0xe8, 0x40, 0, 0, 3, 0, 0x40, 0, 0, 0x0f, 3, 0xc6, 0x0c,
            0xa8,
        ];
        let pps = [0x68, 0xce, 0x3c, 0x80];
        let aggregate = [&[0x78, 0, 22][..], &sps, &[0, 4], &pps].concat();
        let frame = packets(Codec::H264, &[&aggregate, &[0x7c, 0x85, 1, 2], &[0x7c, 0x45, 3]]);
        let joined = join(Codec::H264, &frame).unwrap();
        let sets = [&[0, 0, 0, 22][..], &sps, &[0, 0, 0, 4], &pps].concat();
        assert_eq!(joined, [&sets[..], &[0, 0, 0, 4, 0x65, 1, 2, 3]].concat());
        assert_eq!(setup(Codec::H264, &frame, &joined), Some(Setup { width: 1_280, height: 720, bytes: sets }));
    }

    #[test]
    fn opus_says_whether_it_is_stereo() {
        let channels = |toc| setup(Codec::Opus, &[], &[toc]).unwrap().bytes;
        assert_eq!([channels(0xf8), channels(0xfc)], [[1], [2]]);
    }

    proptest! {
        #[test]
        fn arbitrary_payloads_do_not_panic(payloads in proptest::collection::vec(proptest::collection::vec(any::<u8>(), 0..48), 1..4)) {
            let payloads: Vec<&[u8]> = payloads.iter().map(Vec::as_slice).collect();
            for codec in Codec::ALL {
                let packets = packets(codec, &payloads);
                if let Some(frame) = join(codec, &packets) {
                    let _ = setup(codec, &packets, &frame);
                }
                let _ = setup(codec, &packets, payloads[0]);
            }
        }
    }
}
