//! Reads the duration of Opus packets, and joins two of them without decoding.

use std::sync::Arc;

/// The duration of the frames that browsers send, in samples.
const USUAL: u64 = 960;
/// The frame sizes that are bundled, in bytes. Smaller frames mark silence (DTX), so no second one follows. Two of the
/// largest still fit into a datagram.
const BUNDLED_BYTES: std::ops::RangeInclusive<usize> = 2..=550;

/// The duration of a packet in samples at 48 kHz (RFC 6716 §3.1, §3.2). An empty payload counts as 20 ms.
#[must_use]
pub fn duration(payload: &[u8]) -> u64 {
    const LONGEST: u64 = 5_760;
    let Some(toc) = payload.first() else { return USUAL };
    let configuration = toc >> 3;
    let frame = match configuration {
        0..=11 => [480, 960, 1_920, 2_880][usize::from(configuration & 3)],
        12..=15 => [480, 960][usize::from(configuration & 1)],
        16.. => [120, 240, 480, 960][usize::from(configuration & 3)],
    };
    let frames = match toc & 3 {
        0 => 1,
        1 | 2 => 2,
        3.. => payload.get(1).map_or(1, |count| u64::from(count & 0x3f)),
    };
    (frame * frames).clamp(frame, LONGEST)
}

/// Whether a packet has a single frame of 20 ms that [`bundle`] accepts.
#[must_use]
pub fn can_bundle(payload: &[u8]) -> bool {
    let [toc, frame @ ..] = payload else { return false };
    toc.trailing_zeros() >= 2 && BUNDLED_BYTES.contains(&frame.len()) && duration(payload) == USUAL
}

/// Joins two packets into one with both frames (RFC 6716 §3.2.4). They need the same mode, bandwidth and channels.
#[must_use]
pub fn bundle(first: &[u8], second: &[u8]) -> Option<Arc<[u8]>> {
    if !can_bundle(first) || !can_bundle(second) || first[0] != second[0] {
        return None;
    }
    // RFC 6716 §3.2.1: from 252 on, a length has a second byte that counts in fours.
    let length = first.len() - 1;
    let low = if length < 252 { length } else { 252 + length % 4 };
    let header = [first[0] | 2, u8::try_from(low).ok()?, u8::try_from((length - low) / 4).ok()?];
    let header = &header[..if length < 252 { 2 } else { 3 }];
    Some(header.iter().chain(&first[1..]).chain(&second[1..]).copied().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn packet(toc: u8, bytes: usize) -> Vec<u8> {
        std::iter::once(toc).chain(std::iter::repeat_n(7, bytes)).collect()
    }

    #[test]
    fn a_bundle_states_the_length_of_its_first_frame() {
        assert_eq!(*bundle(&[0x78, 1, 2, 3], &[0x78, 4, 5]).unwrap(), [0x7a, 3, 1, 2, 3, 4, 5]);
        for (bytes, length) in [(251, &[251][..]), (252, &[252, 0]), (255, &[255, 0]), (321, &[253, 17])] {
            let both = bundle(&packet(0xfc, bytes), &packet(0xfc, 9)).unwrap();
            assert_eq!(&both[1..=length.len()], length);
            assert_eq!((both.len(), duration(&both)), (1 + length.len() + bytes + 9, 1_920));
        }
    }

    #[test]
    fn only_single_frames_of_one_kind_are_bundled() {
        let speech = packet(0x78, 60);
        let others = [(0x48, 60), (0x7c, 60), (0x78, 0), (0x78, 1), (0x78, 551), (0x79, 60)];
        for other in others.map(|(toc, bytes)| packet(toc, bytes)) {
            assert_eq!([bundle(&speech, &other), bundle(&other, &speech)], [None, None], "{other:?}");
        }
        assert!(!can_bundle(&packet(0x18, 60)) && !can_bundle(&[]), "60 ms, and nothing");
    }

    #[test]
    fn durations_follow_the_configuration_and_the_frame_count() {
        assert_eq!(duration(&[0xf8]), 960, "CELT, 20 ms");
        assert_eq!(duration(&[0x78]), 960, "hybrid, 20 ms");
        assert_eq!(duration(&[0x18]), 2_880, "SILK, 60 ms");
        assert_eq!(duration(&[0xf1]), 960, "two frames of 10 ms");
        assert_eq!(duration(&[0xfb, 0x03]), 2_880, "three frames of 20 ms");
        assert_eq!(duration(&[0xfb, 0x3f]), 5_760, "never over 120 ms");
        assert_eq!(duration(&[]), 960);
        assert_eq!(duration(&[0xfb]), 960);
    }
}
