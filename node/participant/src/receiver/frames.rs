//! Reassembles frames, and determines which of them a decoder could use.

use std::collections::VecDeque;

use plenary_protocol::SourceName;

use crate::marker::Marker;
use crate::source::MAX_PACKETS;

/// The maximum number of incomplete frames; the oldest is dropped.
const OPEN: usize = 64;

/// The latest frames of a slot.
#[derive(Debug, Default)]
pub(super) struct Frames {
    open: VecDeque<Frame>,
    /// The latest frame that a decoder would have used, and a history mask: bit n is set if the decoder also used the
    /// frame that came n frames earlier.
    used: Option<(FrameId, u128)>,
}

/// The effect of a packet.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Completed {
    /// Whether the packet completed its frame.
    pub(super) frame: bool,
    /// The number of frames that have become usable.
    pub(super) usable: u64,
    /// The payload bytes of those frames.
    pub(super) usable_bytes: u64,
}

/// The identity of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct FrameId {
    publisher: u64,
    source: SourceName,
    layer: u16,
    frame: u32,
}

impl FrameId {
    /// How many frames `other` is ahead of this frame; `None` if it belongs to another stream.
    fn ahead(self, other: Self) -> Option<u32> {
        let same = Self { frame: other.frame, ..self } == other;
        same.then(|| other.frame.wrapping_sub(self.frame)).filter(|ahead| *ahead < 1 << 31)
    }
}

#[derive(Debug)]
struct Frame {
    name: FrameId,
    keyframe: bool,
    back: u8,
    count: u16,
    /// Bit n is set when packet n has arrived.
    received: u128,
    bytes: u64,
}

impl Frame {
    fn is_complete(&self) -> bool {
        self.received.count_ones() == u32::from(self.count)
    }
}

const _: () = assert!(MAX_PACKETS <= 128, "a frame's packets must fit the bits of `received`");

impl Frames {
    /// Adds a packet that has not been seen before, with a payload of `bytes`.
    pub(super) fn insert(&mut self, marker: &Marker, bytes: u64) -> Completed {
        let Marker { publisher, source, layer, frame, .. } = *marker;
        let name = FrameId { publisher, source, layer, frame };
        let Some(bit) = 1_u128.checked_shl(u32::from(marker.index)) else { return Completed::default() };
        let at = self.open.iter().rposition(|frame| frame.name == name).unwrap_or_else(|| self.begin(name, marker));
        let frame = &mut self.open[at];
        frame.received |= bit;
        frame.bytes += bytes;
        if !frame.is_complete() {
            return Completed::default();
        }
        self.advance()
    }

    fn begin(&mut self, name: FrameId, marker: &Marker) -> usize {
        if self.open.len() == OPEN {
            self.open.pop_front();
        }
        let Marker { keyframe, back, count, .. } = *marker;
        self.open.push_back(Frame { name, keyframe, back, count, received: 0, bytes: 0 });
        self.open.len() - 1
    }

    /// Consumes all frames that are usable now: those whose reference frame was used, or else a keyframe.
    fn advance(&mut self) -> Completed {
        let mut completed = Completed { frame: true, ..Completed::default() };
        while let Some(at) = self.next_usable() {
            self.use_frame(at);
            completed.usable += 1;
            completed.usable_bytes += self.open[at].bytes;
            // Frames that started earlier are too late for a decoder.
            self.open.drain(..=at);
        }
        completed
    }

    fn use_frame(&mut self, at: usize) {
        let name = self.open[at].name;
        let before = self.used.and_then(|(last, used)| Some(used.checked_shl(last.ahead(name)?).unwrap_or(0)));
        self.used = Some((name, before.unwrap_or(0) | 1));
    }

    /// Whether `frame` can be decoded next: it is newer than the last used frame, and its reference frame was used.
    fn can_follow(&self, frame: &Frame) -> bool {
        let Some((last, used)) = self.used else { return false };
        let Some(ahead) = last.ahead(frame.name).filter(|ahead| *ahead > 0) else { return false };
        let reference = u32::from(frame.back).checked_sub(ahead);
        reference.is_some_and(|reference| used.checked_shr(reference).unwrap_or(0) & 1 == 1)
    }

    fn next_usable(&self) -> Option<usize> {
        let complete = || self.open.iter().enumerate().filter(|(_, frame)| frame.is_complete());
        let next = complete().find(|(_, frame)| !frame.keyframe && self.can_follow(frame));
        next.or_else(|| complete().find(|(_, frame)| frame.keyframe)).map(|(at, _)| at)
    }
}
