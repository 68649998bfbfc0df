//! Measures how much memory it takes to read a crafted index. The allocator counts the allocations of the whole
//! process, so this binary has only one test.

use cap::Cap;
use plenary_recording::{IndexError, PartIndex, RecordingIndex};

#[global_allocator]
static ALLOCATOR: Cap<std::alloc::System> = Cap::new(std::alloc::System, usize::MAX);

/// serde reserves at most 1 MiB for a list before it has read the elements, and lists are nested three deep.
const MAX_BYTES: usize = 4 << 20;

/// A list length of 2²⁴, as bincode writes it.
const LONG_LIST: [u8; 5] = [0xfc, 0, 0, 0, 1];

/// An index with a valid checksum, and a trailer that claims this length.
fn sealed(name: &[u8; 4], index: &[u8], length: u32) -> Vec<u8> {
    [index, &length.to_le_bytes(), &crc32fast::hash(index).to_le_bytes(), name, &1_u32.to_le_bytes()].concat()
}

#[test]
fn claimed_lengths_do_not_take_memory() {
    type Decode = fn(&[u8]) -> Option<IndexError>;
    let part: Decode = |bytes| PartIndex::decode(bytes).err();
    let recording: Decode = |bytes| RecordingIndex::decode(bytes).err();
    // The bytes that precede each list. A stream begins with its participant, source, codec, width and height.
    let stream = [0, 0, 1, 1, 0, 0, 0, 0];
    let lists = [
        ("streams", b"part", part, vec![0, 0]),
        ("setups", b"part", part, stream.to_vec()),
        ("bytes of a setup", b"part", part, [&stream[..], &[1]].concat()),
        ("fragments", b"part", part, [&stream[..], &[0, 0, 0]].concat()),
        ("speech", b"part", part, [&stream[..], &[0, 0, 0, 0]].concat()),
        ("parts", b"reco", recording, vec![]),
        ("tracks", b"reco", recording, vec![0]),
    ];
    for (list, name, decode, prefix) in lists {
        let index = [&prefix[..], &LONG_LIST].concat();
        let bytes = sealed(name, &index, u32::try_from(index.len()).unwrap());
        let before = ALLOCATOR.total_allocated();
        assert_eq!(decode(&bytes), Some(IndexError::Damaged), "{list}");
        let allocated = ALLOCATOR.total_allocated() - before;
        assert!(allocated < MAX_BYTES, "{list}: {allocated} bytes");
    }
    // This must not be `Incomplete`, or the caller would load as many bytes as the trailer claims.
    assert_eq!(part(&sealed(b"part", &[], 5 << 20)), Some(IndexError::Damaged));
    assert_eq!(recording(&sealed(b"reco", &[], 129 << 20)), Some(IndexError::Damaged));
}
