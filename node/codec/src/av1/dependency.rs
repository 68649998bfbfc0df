//! Parses the fields of AV1's dependency descriptor that forwarding needs (RTP payload format 1.0, appendix A): the
//! spatial layer of a packet, and whether the packet starts or ends that layer's frame. Publishers send the descriptor
//! as an RTP header extension.
//!
//! ```text
//! start, end, template id | frame number | in keyframes: id offset, layers of the templates, dependencies, sizes
//! ```

use str0m::rtp::{ExtensionSerializer, ExtensionValues};

use crate::bits::Bits;
use crate::size::Size;
use crate::spatial::Part;

/// The URI of the header extension.
pub const URI: &str = "https://aomediacodec.github.io/av1-rtp-spec/#dependency-descriptor-rtp-header-extension";

/// The number of template ids, which have six bits.
const IDS: u8 = 64;

/// An unparsed dependency descriptor.
#[derive(Debug)]
pub struct Descriptor(Vec<u8>);

impl From<&[u8]> for Descriptor {
    fn from(bytes: &[u8]) -> Self {
        Self(bytes.into())
    }
}

/// Lets str0m negotiate the extension for video. str0m neither reads nor writes descriptors.
#[derive(Debug)]
pub struct Serializer;

impl ExtensionSerializer for Serializer {
    fn write_to(&self, _: &mut [u8], _: &ExtensionValues) -> usize {
        0
    }

    fn parse_value(&self, _: &[u8], _: &mut ExtensionValues) -> bool {
        false
    }

    fn is_video(&self) -> bool {
        true
    }

    fn is_audio(&self) -> bool {
        false
    }
}

/// The template dependency structure. A keyframe carries it, and it applies to the frames that follow.
#[derive(Debug, Default)]
pub struct Structure {
    offset: u8,
    /// The spatial layer of each template.
    layers: Vec<u8>,
    /// The sizes of the spatial layers, if they are given.
    sizes: Vec<Size>,
}

impl Structure {
    /// The sizes of all spatial layers; 0 where they are not given.
    pub fn sizes(&self) -> Vec<Size> {
        let count = self.layers.iter().max().map_or(0, |highest| usize::from(*highest) + 1);
        let mut sizes = self.sizes.clone();
        sizes.resize(count, Size::default());
        sizes
    }

    /// Reads a descriptor, and replaces the structure if it contains a new one. Returns the position of the packet in
    /// its frame, and whether the structure was replaced.
    pub fn read(&mut self, Descriptor(bytes): &Descriptor) -> Option<(Part, bool)> {
        let mut bits = Bits::of(bytes);
        let (begins, ends, template) = (bits.flag()?, bits.flag()?, low(bits.take(6)?));
        let _frame_number = bits.take(16)?;
        let renewed = bits.flag() == Some(true);
        if renewed {
            let _flags_of_this_frame = bits.take(4)?;
            *self = read_structure(&mut bits)?;
        }
        let at = (template + IDS - self.offset) % IDS;
        let layer = *self.layers.get(usize::from(at))?;
        Some((Part { layer, begins, ends }, renewed))
    }
}

/// Reads the template dependency structure (appendix A.8.3).
fn read_structure(bits: &mut Bits<'_>) -> Option<Structure> {
    let offset = low(bits.take(6)?);
    let targets = bits.take(5)? + 1;
    let mut layers = vec![0];
    loop {
        let layer = *layers.last()?;
        match bits.take(2)? {
            0 | 1 => layers.push(layer),
            2 => layers.push(layer + 1),
            _ => break,
        }
        if layers.len() > usize::from(IDS) {
            return None;
        }
    }
    for _ in 0..layers.len() {
        for _ in 0..targets {
            bits.take(2)?;
        }
    }
    for _ in 0..layers.len() {
        while bits.flag()? {
            bits.take(4)?;
        }
    }
    let chains = below(bits, targets + 1)?;
    if chains > 0 {
        for _ in 0..targets {
            below(bits, chains)?;
        }
        for _ in 0..layers.len() * usize::from(chains) {
            bits.take(4)?;
        }
    }
    let mut sizes = Vec::new();
    if bits.flag()? {
        for _ in 0..=*layers.last()? {
            let mut side = || bits.take(16).map(|less_one| less_one.saturating_add(1));
            sizes.push(Size { width: side()?, height: side()? });
        }
    }
    Some(Structure { offset, layers, sizes })
}

/// AV1 specification §4.10.7, ns(n): a number below `limit` in a variable number of bits.
fn below(bits: &mut Bits<'_>, limit: u16) -> Option<u16> {
    let width = u16::BITS - limit.leading_zeros();
    let short = (1 << width) - limit;
    let value = bits.take(u16::try_from(width).ok()? - 1)?;
    if value < short { Some(value) } else { Some((value << 1) - short + bits.take(1)?) }
}

/// Converts a six-bit number to a byte.
fn low(value: u16) -> u8 {
    value.to_be_bytes()[1]
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Writes bit fields.
    #[derive(Default)]
    struct Writer(Vec<bool>);

    impl Writer {
        /// Appends values, each with its width in bits.
        fn put(&mut self, values: &[(u32, u32)]) {
            for (width, value) in values {
                self.0.extend((0..*width).rev().map(|bit| value >> bit & 1 == 1));
            }
        }

        fn bytes(&self) -> Descriptor {
            let byte = |bits: &[bool]| (0..8).fold(0, |byte, bit| byte << 1 | u8::from(bits.get(bit) == Some(&true)));
            Descriptor(self.0.chunks(8).map(byte).collect())
        }
    }

    /// The first packet of a keyframe in two spatial layers with two temporal layers each (L2T2). The template ids
    /// start at 10.
    fn keyframe() -> Descriptor {
        let mut writer = Writer::default();
        // First packet, template 10, frame 1; it has a structure and no other flag.
        writer.put(&[(1, 1), (1, 0), (6, 10), (16, 1), (1, 1), (4, 0)]);
        // Offset 10 and four decode targets; the templates are S0T0, S0T1, S1T0 and S1T1.
        writer.put(&[(6, 10), (5, 3), (2, 1), (2, 2), (2, 1), (2, 3)]);
        // Each template's decode target indications, then its frame differences, which point to the previous frame.
        writer.put(&[(2, 2); 16]);
        writer.put(&[(6, 0b10_0000); 4]);
        // Two chains (ns(5): two bits), the chain that protects each target (ns(2)), and the chain differences.
        writer.put(&[(2, 2), (1, 1), (1, 1), (1, 1), (1, 1)]);
        writer.put(&[(4, 1); 8]);
        writer.put(&[(1, 1), (16, 639), (16, 359), (16, 1_279), (16, 719)]);
        writer.bytes()
    }

    fn packet(begins: u32, ends: u32, template: u32) -> Descriptor {
        let mut writer = Writer::default();
        writer.put(&[(1, begins), (1, ends), (6, template), (16, 2)]);
        writer.bytes()
    }

    #[test]
    fn packets_have_the_layer_that_their_keyframes_template_names() {
        let mut structure = Structure::default();
        assert_eq!(structure.read(&packet(1, 1, 12)), None, "no keyframe yet");
        assert_eq!(structure.read(&keyframe()), Some((Part { layer: 0, begins: true, ends: false }, true)));
        assert_eq!(structure.sizes(), [Size { width: 640, height: 360 }, Size { width: 1_280, height: 720 }]);
        let layers =
            [10, 11, 12, 13].map(|template| structure.read(&packet(0, 1, template)).map(|(part, _)| part.layer));
        assert_eq!(layers, [Some(0), Some(0), Some(1), Some(1)]);
        assert_eq!(structure.read(&packet(0, 1, 14)), None);
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_do_not_panic(bytes in proptest::collection::vec(any::<u8>(), 0..64)) {
            let mut structure = Structure::default();
            let mut structured = bytes.clone();
            if let Some(flags) = structured.get_mut(3) {
                *flags |= 0x80;
            }
            let _ = structure.read(&Descriptor(structured));
            let _ = structure.read(&Descriptor(bytes));
            prop_assert!(structure.sizes().len() <= usize::from(IDS) + 1);
        }
    }
}
