//! Reads and rewrites the payloads of clients, as forwarding does.

use plenary_codec::counters::Counters;
use plenary_codec::packet::Codec;
use plenary_codec::{opus, picture, red, vp8};

const CODECS: [Codec; 6] = [Codec::Opus, Codec::Vp8, Codec::Vp9, Codec::H264, Codec::Av1, Codec::H265];
/// The valid durations of an Opus packet, 2.5 to 120 ms, in samples at 48 kHz (RFC 6716 §3.1 and §3.2).
const OPUS: std::ops::RangeInclusive<u64> = 120..=5_760;

/// Checks that rewritten counters can be read back, and nothing else changes. The first byte selects the codec.
pub fn payload(data: &[u8]) {
    let Some((&codec, payload)) = data.split_first() else { return };
    let codec = CODECS[usize::from(codec) % CODECS.len()];
    let read = |payload: &[u8]| {
        (picture::starts_keyframe(codec, payload), picture::keyframe_size(codec, payload), payload.len())
    };
    let before = read(payload);
    let mut written = payload.to_vec();
    let counters = Counters { picture_id: Some(0x1234), tl0_pic_idx: Some(0x56) };
    picture::write(counters, codec, &mut written);
    assert_eq!(read(&written), before);
    match (picture::counters(codec, payload), picture::counters(codec, &written)) {
        (Some((id, index)), Some((new_id, new_index))) => {
            assert_eq!(new_id.map(|id| id.value), id.map(|id| 0x1234 & id.mask()));
            assert_eq!(new_id.map(|id| id.wide), id.map(|id| id.wide));
            assert_eq!(new_index, index.map(|_| 0x56));
        }
        (None, None) => {}
        (old, new) => panic!("{old:?} became {new:?}"),
    }
    match codec {
        Codec::Opus => {
            assert!(OPUS.contains(&opus::duration(payload)) && written == payload);
            let audio =
                red::read(payload).map(|red| red.earlier().fold(red.own.len(), |sum, (_, frame)| sum + frame.len()));
            assert!(audio.is_none_or(|length| length < payload.len()));
        }
        Codec::Vp8 => {
            if let Some(description) = vp8::Description::parse(payload) {
                assert_eq!(description.starts_keyframe, before.0);
            }
        }
        Codec::Vp9 | Codec::H264 | Codec::H265 | Codec::Av1 => {}
    }
}
