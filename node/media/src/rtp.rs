//! Parses the headers of received RTP packets (RFC 3550 §5.1) and their extensions (RFC 8285).
//!
//! **Invariant:** the parsers accept any bytes. They neither panic nor allocate memory.

pub(crate) mod window;

/// The length of the fixed header.
const FIXED: usize = 12;
const WORD: usize = 4;
/// The fields of the first byte.
const CSRC_COUNT: u8 = 0x0f;
const EXTENDED: u8 = 0x10;
const PADDED: u8 = 0x20;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Header<'a> {
    pub(crate) is_padded: bool,
    pub(crate) marker: bool,
    pub(crate) pt: u8,
    pub(crate) sequence: u16,
    pub(crate) timestamp: u32,
    pub(crate) ssrc: u32,
    /// The length in bytes, including CSRCs and extensions.
    pub(crate) length: usize,
    /// The extension block with its own header; empty if there is none.
    extensions: &'a [u8],
}

impl<'a> Header<'a> {
    /// Returns `None` if the packet is shorter than its header.
    pub(crate) fn read(packet: &'a [u8]) -> Option<Self> {
        let &[first, second, high, low, t0, t1, t2, t3, ssrc @ ..] = packet.first_chunk::<FIXED>()?;
        let start = FIXED + WORD * usize::from(first & CSRC_COUNT);
        let mut length = start;
        if first & EXTENDED != 0 {
            let &[_, _, words @ ..] = packet.get(start..)?.first_chunk::<WORD>()?;
            length += WORD * (1 + usize::from(u16::from_be_bytes(words)));
        }
        Some(Self {
            is_padded: first & PADDED != 0,
            marker: second >> 7 == 1,
            pt: second & 0x7f,
            sequence: u16::from_be_bytes([high, low]),
            timestamp: u32::from_be_bytes([t0, t1, t2, t3]),
            ssrc: u32::from_be_bytes(ssrc),
            length,
            extensions: packet.get(start..length)?,
        })
    }

    /// The id and the data of each extension, up to the first malformed one.
    pub(crate) fn extensions(&self) -> impl Iterator<Item = (u8, &'a [u8])> + use<'a> {
        let (has_short_headers, mut rest) = match self.extensions {
            [0xbe, 0xde, _, _, rest @ ..] => (true, rest),
            [0x10, 0..=0x0f, _, _, rest @ ..] => (false, rest),
            _ => (false, &[][..]),
        };
        std::iter::from_fn(move || {
            while let [0, after_padding @ ..] = rest {
                rest = after_padding;
            }
            let (id, length, data) = match (has_short_headers, rest) {
                // RFC 8285 §4.2: the ids 0 and 15 end the list.
                (true, [first @ 0x10..=0xef, data @ ..]) => (first >> 4, (first & 0x0f) + 1, data),
                (false, [id, length, data @ ..]) => (*id, *length, data),
                _ => return None,
            };
            let (data, after) = data.split_at_checked(length.into())?;
            rest = after;
            Some((id, data))
        })
    }
}

/// The extended sequence number with these low bits that is closest to `near`; `None` if it would be negative.
pub(crate) fn extend(near: u64, sequence: u16) -> Option<u64> {
    near.checked_add_signed(sequence.wrapping_sub(low_16(near)).cast_signed().into())
}

#[expect(clippy::cast_possible_truncation, reason = "counters wrap around on the wire")]
pub(crate) const fn low_16(extended: u64) -> u16 {
    extended as u16
}

#[expect(clippy::cast_possible_truncation, reason = "counters wrap around on the wire")]
pub(crate) const fn low_32(extended: u64) -> u32 {
    extended as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    fn packet(first: u8, rest: &[u8]) -> Vec<u8> {
        [&[first, 96, 1, 2, 0, 0, 0, 0, 3, 4, 5, 6], rest].concat()
    }

    #[test]
    fn csrcs_and_extensions_belong_to_the_header() {
        let read = |first, rest: &[u8]| {
            Header::read(&packet(first, rest)).map(|header| (header.sequence, header.ssrc, header.length))
        };
        assert_eq!(read(0x80, &[]), Some((0x0102, 0x0304_0506, 12)));
        assert_eq!(read(0x82, &[0; 9]), Some((0x0102, 0x0304_0506, 20)));
        assert_eq!(read(0x91, &[0, 0, 0, 0, 0xbe, 0xde, 0, 1, 0, 0, 0, 0]), Some((0x0102, 0x0304_0506, 24)));
        assert_eq!(read(0x91, &[0, 0, 0, 0, 0xbe, 0xde, 0, 1, 0, 0, 0]), None, "cut short");
        assert_eq!(read(0x90, &[0xbe]), None);
        assert!(Header::read(&[0x80; 11]).is_none());
    }

    #[test]
    fn extensions_have_headers_of_one_or_two_bytes() {
        let read = |block: &[u8]| -> Vec<(u8, Vec<u8>)> {
            let packet = packet(0x90, block);
            Header::read(&packet).unwrap().extensions().map(|(id, data)| (id, data.to_vec())).collect()
        };
        assert_eq!(read(&[0xbe, 0xde, 0, 2, 0x31, 1, 2, 0, 0x10, 9, 0xf0, 7]), [(3, vec![1, 2]), (1, vec![9])]);
        assert_eq!(read(&[0x10, 0, 0, 2, 16, 0, 0, 3, 2, 1, 2, 0]), [(16, vec![]), (3, vec![1, 2])]);
        assert_eq!(read(&[0xbe, 0xde, 0, 1, 0x10, 9, 0x35, 1]), [(1, vec![9])], "the second one is cut short");
        assert_eq!(read(&[0x12, 0x34, 0, 1, 1, 1, 1, 0]), [], "an unknown profile");
    }

    #[test]
    fn sequence_numbers_are_extended_in_both_directions() {
        assert_eq!([extend(0xffff, 1), extend(0x1_0001, 0xffff)], [Some(0x1_0001), Some(0xffff)]);
        assert_eq!(extend(1, 0xffff), None);
    }
}
