//! Redundant audio (RFC 2198) for clients with packet loss.
//!
//! ```text
//!  frames       a    b    c    d    e    f
//!  off          a    b    c    d    e    f
//!  one copy     a   ab   bc   cd   de   ef     a lost frame is in the next packet
//!  spread       a   ab   bc  acd  bde  cef     two copies that bridge a burst of three
//!  paired           ab       bcd      def     about the bitrate of `off`, and half the loss
//! ```
//!
//! **Invariant:** no sequence number is used twice, although `Paired` needs fewer packets than there are frames.

use std::sync::Arc;

use plenary_codec::red;

use super::audio::{MAX_SPAN, Redundancy};
use crate::forwarder::Rewritten;
use crate::session::sdp::formats::PayloadFormat;

/// The maximum bytes of all frames in a packet. With its headers, the packet then fits into 1,200 bytes.
const MAX_FRAME_BYTES: usize = 1_100;
/// The number of stored frames: the current one, and those that it may repeat.
const STORED: usize = MAX_SPAN as usize + 1;

/// How many times each audio frame is sent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum RedMode {
    #[default]
    Off,
    Copies(Redundancy),
    /// Half as many packets with more frames each, for when there is no bandwidth for copies.
    Paired,
}

impl RedMode {
    pub(crate) const fn redundancy(self) -> Redundancy {
        match self {
            Self::Copies(redundancy) => redundancy,
            Self::Off | Self::Paired => Redundancy::NONE,
        }
    }
}

#[derive(Debug)]
struct Frame {
    /// The original sequence number.
    number: u64,
    timestamp: u32,
    payload: Arc<[u8]>,
}

/// The audio frames of a stream that may have to be repeated.
#[derive(Debug, Default)]
pub(crate) struct RedEncoder {
    /// The latest frames, oldest first. None are stored while RED is off.
    frames: Vec<Frame>,
    /// Whether the last frame is still waiting to be sent.
    pending: bool,
    /// How many sequence numbers pairing has saved, and the first original sequence number that this offset applies to.
    saved: u64,
    from: u64,
    /// One more than the highest original sequence number so far.
    next: u64,
}

impl RedEncoder {
    /// Builds the payload for an audio frame, with earlier frames if the client supports that. Returns `None` when
    /// there is nothing to send: the frame goes out with the next one, or is too late.
    pub(crate) fn encode(
        &mut self,
        own: &Arc<[u8]>,
        header: &mut Rewritten,
        format: &mut PayloadFormat,
        mode: RedMode,
    ) -> Option<Arc<[u8]>> {
        let number = header.sequence;
        if number < self.from {
            return None;
        }
        header.sequence -= self.saved;
        let is_late = number < self.next;
        self.next = self.next.max(number + 1);
        // Frames of another track must not be repeated.
        if header.first_of_source {
            self.forget();
        }
        let Some(red) = format.red.filter(|_| mode != RedMode::Off || self.pending) else {
            return Some(Arc::clone(own));
        };
        self.store(Frame { number, timestamp: header.timestamp, payload: Arc::clone(own) });
        if is_late {
            return Some(Arc::clone(own));
        }
        let payload = if std::mem::take(&mut self.pending) {
            self.pack(format.pt, |frame| (self.from.saturating_sub(2)..self.from).contains(&frame))
        } else if mode == RedMode::Paired && !header.first_of_source && own.len() <= MAX_FRAME_BYTES / 3 {
            self.pending = true;
            self.saved += 1;
            self.from = number + 1;
            return None;
        } else {
            self.pack(format.pt, |frame| mode.redundancy().distances().any(|by| frame + u64::from(by) == number))
        };
        let Some(payload) = payload else { return Some(Arc::clone(own)) };
        format.pt = red;
        Some(payload)
    }

    fn store(&mut self, frame: Frame) {
        let index = self.frames.partition_point(|stored| stored.number < frame.number);
        self.frames.insert(index, frame);
        if self.frames.len() > STORED {
            self.frames.remove(0);
        }
    }

    /// Packs the newest frame with the earlier ones whose numbers are selected, omitting the oldest if they don't fit.
    fn pack(&self, pt: u8, is_selected: impl Fn(u64) -> bool) -> Option<Arc<[u8]>> {
        let (own, earlier) = self.frames.split_last()?;
        let selected = earlier.iter().filter(|frame| is_selected(frame.number));
        let mut copies = selected.map(|frame| (own.timestamp.wrapping_sub(frame.timestamp), &*frame.payload));
        while copies.clone().fold(own.payload.len(), |sum, (_, copy)| sum + copy.len()) > MAX_FRAME_BYTES {
            copies.next()?;
        }
        red::write(pt, &own.payload, copies)
    }

    /// Drops the frames that could be repeated.
    pub(crate) fn forget(&mut self) {
        self.frames = Vec::new();
        self.pending = false;
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use plenary_codec::packet::Codec;

    use super::*;

    const OPUS: PayloadFormat = PayloadFormat { codec: Codec::Opus, pt: 111, rtx: None, red: Some(63) };

    /// Encodes one-byte frames that each contain their own number. Returns each packet's sequence number and frames.
    fn pack(encoder: &mut RedEncoder, numbers: &[u8], mode: RedMode) -> Vec<(u64, Vec<u8>)> {
        let packed = numbers.iter().filter_map(|number| {
            let mut header = Rewritten {
                sequence: u64::from(*number),
                timestamp: u32::from(*number) * 960,
                marker: false,
                first_of_layer: false,
                first_of_source: *number == 0,
                counters: None,
                empty: false,
            };
            let mut format = OPUS;
            let payload = encoder.encode(&Arc::from([*number]), &mut header, &mut format, mode)?;
            let blocks = if format.pt == 63 { payload.iter().position(|byte| *byte == 111).unwrap() + 1 } else { 0 };
            Some((header.sequence, payload[blocks..].to_vec()))
        });
        packed.collect()
    }

    #[test]
    fn red_modes_keep_sequence_numbers_contiguous() {
        let mut encoder = RedEncoder::default();
        assert_eq!(pack(&mut encoder, &[0, 1], RedMode::Off), [(0, vec![0]), (1, vec![1])]);
        assert_eq!(pack(&mut encoder, &[2, 3], RedMode::Copies(Redundancy::SINGLE)), [(2, vec![2]), (3, vec![2, 3])]);
        let pairs = pack(&mut encoder, &[4, 5, 6, 7, 8], RedMode::Paired);
        assert_eq!(pairs, [(4, vec![3, 4, 5]), (5, vec![5, 6, 7])]);
        assert_eq!(pack(&mut encoder, &[9, 10], RedMode::Off), [(6, vec![7, 8, 9]), (7, vec![10])]);
    }

    #[test]
    fn copies_keep_their_distances_and_include_late_frames() {
        let mode = RedMode::Copies(Redundancy::for_loss(0.1, Duration::from_millis(100)));
        let packets = pack(&mut RedEncoder::default(), &[0, 1, 2, 4, 5, 3, 6], mode);
        assert_eq!(packets[3..], [(4, vec![1, 4]), (5, vec![0, 2, 4, 5]), (3, vec![3]), (6, vec![1, 3, 5, 6])]);
    }

    #[test]
    fn copies_of_large_frames_do_not_overfill_a_packet() {
        let mut encoder = RedEncoder::default();
        for number in 0..5_u32 {
            encoder.store(Frame { number: number.into(), timestamp: number * 960, payload: Arc::from([0; 320]) });
        }
        let payload = encoder.pack(OPUS.pt, |_| true).unwrap();
        let offsets: Vec<u32> = red::read(&payload).unwrap().earlier().map(|(ticks, _)| ticks).collect();
        assert_eq!(offsets, [1_920, 960]);
    }

    #[test]
    fn a_late_frame_takes_no_used_sequence_number() {
        let mut encoder = RedEncoder::default();
        assert_eq!(pack(&mut encoder, &[0, 1, 3, 4, 2], RedMode::Paired), [(0, vec![0]), (2, vec![0, 1, 3])]);
        assert_eq!(pack(&mut encoder, &[6, 5], RedMode::Off), [(4, vec![3, 4, 6]), (3, vec![5])]);
        let late = pack(&mut RedEncoder::default(), &[0, 1, 3, 2, 4, 5], RedMode::Paired);
        assert_eq!(late, [(0, vec![0]), (2, vec![0, 1, 3]), (1, vec![2]), (3, vec![3, 4, 5])]);
    }
}
