//! AV1 in RTP: the payload format 1.0 of the Alliance for Open Media, §4.
//!
//! ```text
//! Z Y W W N - - - | [size] element | [size] element …    Z, Y: the first element continues one of the packet before, the
//!                                                          last one continues in the next; W: the number of elements, of
//!                                                          which the last one then has no size
//! ```
//!
//! An element is an OBU (AV1 specification §5.3) or a fragment of one.

const CONTINUES_PREVIOUS: u8 = 0x80;
const CONTINUES_IN_NEXT: u8 = 0x40;

/// The fields of an OBU header.
const TYPE: u8 = 0x78;
const SEQUENCE_HEADER: u8 = 1 << 3;
const PADDING: u8 = 15 << 3;
const HAS_EXTENSION: u8 = 0x04;
const HAS_SIZE: u8 = 0x02;
/// The second half of the padding OBU that nodes insert. No valid OBU begins with this byte.
const PADDING_END: &[u8] = &[0x80];

pub(super) fn join<'a>(payloads: impl Iterator<Item = &'a [u8]>) -> Option<Vec<u8>> {
    let (mut frame, mut unit) = (Vec::new(), Vec::new());
    for payload in payloads {
        let (&aggregation, mut rest) = payload.split_first()?;
        if aggregation & CONTINUES_PREVIOUS == 0 {
            unit.clear();
        }
        let mut left = (aggregation >> 4 & 3).checked_sub(1);
        while !rest.is_empty() {
            let element = if left == Some(0) { std::mem::take(&mut rest) } else { take_sized(&mut rest)? };
            left = left.map(|left| left.saturating_sub(1));
            unit.extend_from_slice(element);
            if !rest.is_empty() || aggregation & CONTINUES_IN_NEXT == 0 {
                write(&unit, &mut frame)?;
                unit.clear();
            }
        }
    }
    Some(frame)
}

/// Appends an OBU with its size. Skips padding, which nodes insert for browsers.
fn write(unit: &[u8], out: &mut Vec<u8>) -> Option<()> {
    if unit.first()? & TYPE == PADDING || unit == PADDING_END {
        return Some(());
    }
    let (header, mut content) = unit.split_at_checked(header_length(*unit.first()?))?;
    if header.first()? & HAS_SIZE != 0 {
        content = take_sized(&mut content)?;
    }
    out.push(header.first()? | HAS_SIZE);
    out.extend_from_slice(header.get(1..)?);
    write_size(content.len(), out);
    out.extend_from_slice(content);
    Some(())
}

const fn header_length(first: u8) -> usize {
    if first & HAS_EXTENSION == 0 { 1 } else { 2 }
}

/// Extracts the OBU with the sequence header from a keyframe.
pub(super) fn sequence_header(mut frame: &[u8]) -> Option<Vec<u8>> {
    while let Some(&first) = frame.first() {
        frame = frame.get(header_length(first)..)?;
        let content = take_sized(&mut frame)?;
        if first & TYPE == SEQUENCE_HEADER {
            let mut unit = vec![SEQUENCE_HEADER | HAS_SIZE];
            write_size(content.len(), &mut unit);
            unit.extend_from_slice(content);
            return Some(unit);
        }
    }
    None
}

/// Reads a size (§4.10.5, leb128: seven bits per byte, lowest first), and takes that many bytes.
fn take_sized<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let last = bytes.iter().take(5).position(|byte| byte & 0x80 == 0)?;
    let (size, rest) = bytes.split_at_checked(last + 1)?;
    let size = size.iter().rev().fold(0_u64, |size, byte| size << 7 | u64::from(byte & 0x7f));
    let (taken, rest) = rest.split_at_checked(usize::try_from(size).ok()?)?;
    *bytes = rest;
    Some(taken)
}

fn write_size(mut size: usize, out: &mut Vec<u8>) {
    while size >= 0x80 {
        out.push(0x80 | size.to_le_bytes()[0]);
        size >>= 7;
    }
    out.push(size.to_le_bytes()[0]);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn elements_become_units_with_sizes() {
        // Two elements, the second of which spans several packets; then an element with an extension and a size.
        let payloads: [&[u8]; 4] =
            [&[0x68, 2, 0x08, 5, 0x30, 1], &[0xd0, 2, 3], &[0x90, 4], &[0x00, 5, 0x36, 0x20, 2, 6, 7]];
        let frame = join(payloads.into_iter()).unwrap();
        assert_eq!(frame, [0x0a, 1, 5, 0x32, 4, 1, 2, 3, 4, 0x36, 0x20, 2, 6, 7]);
        assert_eq!(sequence_header(&frame).unwrap(), [0x0a, 1, 5]);
        assert_eq!(join([&[0x28, 9, 0x08][..]].into_iter()), None, "truncated");
    }

    #[test]
    fn padding_is_left_out() {
        let payloads: [&[u8]; 2] = [&[0x40, 2, 0x30, 1, 1, 0x78], &[0x80, 1, 0x80, 2, 0x30, 2]];
        assert_eq!(join(payloads.into_iter()).unwrap(), [0x32, 1, 1, 0x32, 1, 2]);
        assert_eq!(join(payloads[1..].iter().copied()).unwrap(), [0x32, 1, 2]);
    }

    #[test]
    fn sizes_take_as_many_bytes_as_they_need() {
        for size in [0, 127, 128, 20_000] {
            let mut bytes = Vec::new();
            write_size(size, &mut bytes);
            bytes.resize(bytes.len() + size, 1);
            assert_eq!(take_sized(&mut &bytes[..]).map(<[u8]>::len), Some(size));
        }
    }
}
