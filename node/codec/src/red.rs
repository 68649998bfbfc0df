//! Redundant audio (RFC 2198): a packet also contains the frames of earlier packets, so that their loss does no harm.
//! It is only used between a node and its clients. Inside the server, packets have one audio frame each.
//!
//! ```text
//!  |1| type (7) | timestamp offset (14) | length (10) |   redundant block
//!  |0| type (7) |                                         primary block
//!  | redundant data … | primary data … |
//! ```

use std::sync::Arc;

/// The maximum timestamp offset in ticks, and the maximum length in bytes, of a redundant block.
const MAX_OFFSET: u32 = (1 << 14) - 1;
const MAX_BLOCK_LENGTH: usize = (1 << 10) - 1;
/// The maximum number of redundant blocks that are accepted. libwebrtc sends up to nine.
const MAX_BLOCKS: usize = 16;

/// The audio frames in a packet.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RedPayload<'a> {
    /// The packet's own frame.
    pub own: &'a [u8],
    /// The headers and the data of the redundant blocks.
    headers: &'a [[u8; 4]],
    blocks: &'a [u8],
}

impl<'a> RedPayload<'a> {
    /// The earlier frames in the packet's order, usually oldest first, with their timestamp offsets in ticks.
    pub fn earlier(mut self) -> impl ExactSizeIterator<Item = (u32, &'a [u8])> {
        self.headers.iter().map(move |header| {
            let (frame, rest) = self.blocks.split_at(length(*header));
            self.blocks = rest;
            (u32::from_be_bytes(*header) >> 10 & MAX_OFFSET, frame)
        })
    }
}

fn length([_, _, high, low]: [u8; 4]) -> usize {
    usize::from(u16::from_be_bytes([high, low])) & MAX_BLOCK_LENGTH
}

/// Parses a payload. Returns `None` when it is malformed.
pub fn read(payload: &[u8]) -> Option<RedPayload<'_>> {
    let count = payload.iter().step_by(4).take(MAX_BLOCKS + 1).position(|first| first & 0x80 == 0)?;
    let (headers, _) = payload[..4 * count].as_chunks();
    let (blocks, own) = payload[4 * count + 1..].split_at_checked(headers.iter().copied().map(length).sum())?;
    Some(RedPayload { own, headers, blocks })
}

/// Builds a payload from a frame and earlier frames (oldest first, with timestamp offsets in ticks). Frames that exceed
/// the limits of the header are omitted. Returns `None` when no earlier frame is left.
pub fn write<'a>(pt: u8, own: &'a [u8], earlier: impl Iterator<Item = (u32, &'a [u8])> + Clone) -> Option<Arc<[u8]>> {
    let fits =
        |(by, sound): &(u32, &[u8])| (1..=MAX_OFFSET).contains(by) && (1..=MAX_BLOCK_LENGTH).contains(&sound.len());
    let earlier = earlier.filter(fits);
    // Return before allocating: most packets have no redundancy.
    earlier.clone().next()?;
    let mut payload = Vec::with_capacity(256);
    for (by, sound) in earlier.clone() {
        let [_, high, middle, low] = (by << 10 | u32::try_from(sound.len()).ok()?).to_be_bytes();
        payload.extend([0x80 | pt, high, middle, low]);
    }
    payload.push(pt & 0x7f);
    for sound in earlier.map(|(_, sound)| sound).chain([own]) {
        payload.extend_from_slice(sound);
    }
    Some(payload.into())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// All frames with their offsets; the packet's own is the last.
    fn frames(payload: &[u8]) -> Vec<(u32, Vec<u8>)> {
        let red = read(payload).unwrap();
        red.earlier().chain([(0, red.own)]).map(|(by, frame)| (by, frame.to_vec())).collect()
    }

    #[test]
    fn all_frames_are_read() {
        // Two earlier frames of 2 and 3 bytes, 1920 and 960 ticks before.
        let payload = [0x80 | 111, 0x1e, 0x00, 2, 0x80 | 111, 0x0f, 0x00, 3, 111, 1, 1, 2, 2, 2, 3, 3];
        assert_eq!(frames(&payload), [(1_920, vec![1, 1]), (960, vec![2, 2, 2]), (0, vec![3, 3])]);
        assert_eq!(frames(&[111, 9]), [(0, vec![9])]);
    }

    #[test]
    fn truncated_payloads_are_rejected() {
        for payload in [
            &[][..],
            &[0x80],
            &[0x80 | 111, 0, 0],
            &[0x80 | 111, 0x0f, 0x00, 3],
            &[0x80 | 111, 0x0f, 0x00, 3, 111, 1, 1],
        ] {
            assert_eq!(read(payload), None, "{payload:?}");
        }
        assert_eq!(read(&[0xff; 100]), None, "headers without an end");
    }

    #[test]
    fn frames_that_the_header_cannot_describe_are_omitted() {
        let write = |earlier: &[(u32, &[u8])]| write(111, &[1], earlier.iter().copied());
        assert_eq!(write(&[(MAX_OFFSET + 1, &[2])]), None);
        assert_eq!(write(&[(960, &[2; MAX_BLOCK_LENGTH + 1])]), None);
        assert_eq!(write(&[(0, &[2])]), None);
        let payload = write(&[(MAX_OFFSET + 1, &[2]), (960, &[3])]).unwrap();
        assert_eq!(frames(&payload), [(960, vec![3]), (0, vec![1])]);
    }

    proptest! {
        #[test]
        fn written_payloads_are_parsed(
            pt in 0_u8..128,
            own in proptest::collection::vec(any::<u8>(), 0..300),
            by in 1_u32..=MAX_OFFSET,
            earlier in proptest::collection::vec(any::<u8>(), 1..=MAX_BLOCK_LENGTH),
        ) {
            let payload = write(pt, &own, [(by, &*earlier)].into_iter()).expect("it fits");
            prop_assert_eq!(frames(&payload), [(by, earlier), (0, own)]);
        }

        #[test]
        fn arbitrary_bytes_do_not_panic(payload in proptest::collection::vec(any::<u8>(), 0..64)) {
            read(&payload).into_iter().flat_map(RedPayload::earlier).for_each(drop);
        }
    }
}
