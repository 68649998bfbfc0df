//! Reassembles frames from packets.
//!
//! The depacketizer waits up to a second for a late packet. If it is lost, its frame and all dependent frames are
//! dropped, until the next keyframe or the next frame that does not depend on the lost temporal layer.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use plenary_codec::opus;
use plenary_codec::packet::Packet;
use plenary_recording::Frame;

use crate::payload;
use crate::references::References;
use crate::timeline::Timeline;

/// How long to wait for a missing packet: enough for several retransmissions over a long path.
const REORDER_TIMEOUT: Duration = Duration::from_secs(1);

/// The capacity of the reorder buffer in packets: one second of high-bitrate video.
const MAX_WAITING: usize = 4_096;

/// The maximum number of packets per frame: more than a keyframe of the largest screen needs.
const MAX_FRAME_PACKETS: usize = 8_192;

/// The quietest RFC 6464 level that counts as speech: −55 dBov, which is louder than a quiet room.
const SPEECH_LEVEL: u8 = 55;

/// Turns the packets of one participant's source into an ordered sequence of decodable frames.
///
/// Sequence numbers must be continuous, even when the layer, the session or the codec changes. Each such change begins
/// with a keyframe.
#[derive(Debug)]
pub struct Depacketizer {
    timeline: Timeline,
    /// The sequence number of the next packet; `None` before the first keyframe.
    next: Option<u64>,
    /// The reorder buffer.
    waiting: BTreeMap<u64, Packet>,
    /// The packets of the frame that is not complete yet.
    frame: Vec<Packet>,
    references: References,
}

impl Depacketizer {
    /// Creates a depacketizer for a recording that started at `start`, on the clock of [`Packet::capture`].
    #[must_use]
    pub const fn new(start: Instant) -> Self {
        Self {
            timeline: Timeline::new(start),
            next: None,
            waiting: BTreeMap::new(),
            frame: Vec::new(),
            references: References::new(),
        }
    }

    /// Takes a packet, and returns the frames that it completes.
    pub fn push(&mut self, packet: &Packet) -> Vec<Frame> {
        let mut frames = Vec::new();
        if self.next.is_some_and(|next| packet.sequence < next) {
            return frames;
        }
        self.waiting.insert(packet.sequence, packet.clone());
        if self.next.is_none() && packet.keyframe {
            self.next = Some(packet.sequence);
            self.waiting = self.waiting.split_off(&packet.sequence);
        }
        self.take_waiting(packet.capture, &mut frames);
        frames
    }

    /// Returns the frames that are still waiting for earlier packets. Call it at the end of a recording or a track.
    pub fn finish(&mut self) -> Vec<Frame> {
        let mut frames = Vec::new();
        while let Some((sequence, packet)) = self.waiting.pop_first() {
            self.advance_to(sequence);
            self.take(packet, &mut frames);
        }
        frames
    }

    /// Takes the next packets from the reorder buffer, and skips missing packets that have timed out.
    fn take_waiting(&mut self, now: Instant, frames: &mut Vec<Frame>) {
        while let Some(first) = self.waiting.first_entry() {
            let sequence = *first.key();
            let waited = now.saturating_duration_since(first.get().capture);
            if self.next != Some(sequence) && waited < REORDER_TIMEOUT && self.waiting.len() <= MAX_WAITING {
                break;
            }
            let Some((_, packet)) = self.waiting.pop_first() else { break };
            if self.next.is_some() {
                self.advance_to(sequence);
                self.take(packet, frames);
            }
        }
    }

    /// Moves past this sequence number. If packets before it are missing, their frame is dropped.
    fn advance_to(&mut self, sequence: u64) {
        let missing = self.next.map_or(0, |next| sequence - next);
        if missing > 0 {
            self.frame.clear();
            self.references.lose(missing);
        }
        self.next = Some(sequence + 1);
    }

    fn take(&mut self, packet: Packet, frames: &mut Vec<Frame>) {
        if packet.payload.is_empty() {
            return;
        }
        if self.frame.first().is_some_and(|first| first.rtp_time != packet.rtp_time) {
            if packet.keyframe {
                // Drop the incomplete frame: the publisher switched layers before sending the rest of it.
                self.frame.clear();
            } else {
                self.complete(frames);
            }
        }
        if self.frame.is_empty() && !self.references.may_begin(&packet) {
            return;
        }
        let is_last = packet.marker || packet.codec.is_audio();
        self.frame.push(packet);
        if is_last {
            self.complete(frames);
        } else if self.frame.len() > MAX_FRAME_PACKETS {
            self.frame.clear();
            self.references.lose(u64::MAX);
        }
    }

    /// Assembles the frame, and appends it to `frames` if it can be decoded.
    fn complete(&mut self, frames: &mut Vec<Frame>) {
        let packets = std::mem::take(&mut self.frame);
        let Some(first) = packets.first() else { return };
        let codec = first.codec;
        let Some(data) = payload::join(codec, &packets) else {
            self.references.lose(1);
            return;
        };
        let begins = packets.iter().any(|packet| packet.keyframe);
        let setup = if begins { payload::setup(codec, &packets, &data) } else { None };
        let keyframe = setup.is_some();
        if !self.references.accept(first, keyframe) {
            return;
        }
        frames.push(Frame {
            time_ms: self.timeline.place(first),
            audio_samples: if codec.is_audio() { opus::duration(&data) } else { 0 },
            codec: payload::stored(codec),
            keyframe,
            speech: first.voice != Some(false) && first.audio_level.is_some_and(|level| level <= SPEECH_LEVEL),
            data,
            setup: setup.unwrap_or_default(),
        });
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use plenary_codec::temporal::{SwitchUp, Temporal};
    use proptest::prelude::*;

    use super::*;
    use crate::testing::{packet, sound, start};

    const FRAME: Duration = Duration::from_millis(100);

    /// Depacketizes these single-frame packets, and returns the time of each frame in units of 100 ms.
    fn received(packets: impl IntoIterator<Item = Packet>) -> Vec<u64> {
        let begin = start();
        let mut depacketizer = Depacketizer::new(begin);
        let mut frames = Vec::new();
        for packet in packets {
            let at = u32::try_from(packet.sequence).unwrap();
            let rtp_time = packet.sequence * u64::from(packet.codec.clock_rate()) / 10;
            frames.extend(depacketizer.push(&Packet { capture: begin + FRAME * at, rtp_time, ..packet }));
        }
        frames.extend(depacketizer.finish());
        assert!(frames.first().is_none_or(|frame| frame.keyframe));
        frames.iter().map(|frame| frame.time_ms / 100).collect()
    }

    /// A packet of a stream with three temporal layers, as browsers send it.
    fn layered(sequence: u64) -> Packet {
        let (layer, switch_up) = [(0, SwitchUp::Never), (2, SwitchUp::Here), (1, SwitchUp::Here), (2, SwitchUp::Never)]
            [usize::try_from(sequence % 4).unwrap()];
        let keyframe = sequence == 0;
        let [.., lowest] = (sequence / 4).to_be_bytes();
        let descriptor = [0x90, 0x60, lowest, layer << 6 | u8::from(switch_up == SwitchUp::Here) << 5];
        let frame = &packet(u64::from(!keyframe)).payload[1..];
        let payload = Arc::from([&descriptor, frame].concat());
        Packet { keyframe, temporal: Temporal { layer, switch_up }, payload, ..packet(sequence) }
    }

    #[test]
    fn late_packets_are_put_in_their_place() {
        let order = [0, 2, 1, 1, 5, 4, 3, 6].map(packet);
        assert_eq!(received(order), [0, 1, 2, 3, 4, 5, 6]);
        assert_eq!(received([1, 2, 0, 3].map(packet)), [0, 1, 2, 3], "the keyframe itself is late");
    }

    #[test]
    fn video_continues_at_the_next_keyframe_after_a_loss() {
        let packets = (0..24).filter(|sequence| *sequence != 3).map(packet);
        assert_eq!(received(packets), [&[0, 1, 2][..], &(10..24).collect::<Vec<_>>()].concat());
    }

    #[test]
    fn the_loss_of_a_higher_temporal_layer_leaves_the_lower_ones() {
        let without = |lost: u64| received((0..13).filter(|sequence| *sequence != lost).map(layered));
        assert_eq!(without(3), [0, 1, 2, 4, 6, 8, 9, 10, 11, 12]);
        assert_eq!(without(2), [0, 1, 4, 6, 8, 9, 10, 11, 12]);
        assert_eq!(without(4), [0, 1, 2, 3], "the lowest layer: all others depend on it");
    }

    #[test]
    fn audio_resumes_after_loss_and_empty_packets_are_not_loss() {
        assert_eq!(received([0, 1, 3, 4].map(sound)), [0, 1, 3, 4]);
        let mut packets = [0, 1, 2, 3].map(packet);
        packets[1].payload = Arc::from([]);
        assert_eq!(received(packets), [0, 2, 3]);
    }

    #[test]
    fn a_frame_of_several_packets_is_complete_or_missing() {
        let begin = start();
        let first = Packet { marker: false, capture: begin, ..packet(0) };
        let rest = |sequence| Packet { sequence, keyframe: false, payload: Arc::from([0x00, 8]), ..first.clone() };
        let last = Packet { marker: true, ..rest(2) };
        let mut depacketizer = Depacketizer::new(begin);
        assert_eq!(depacketizer.push(&first), []);
        assert_eq!(depacketizer.push(&last), []);
        let frames = depacketizer.push(&rest(1));
        assert_eq!(frames.len(), 1);
        assert!(frames[0].data.ends_with(&[7, 8, 8]));
        // In the middle of a frame, the publisher switches to another layer, which has different timestamps.
        let cut = Packet { sequence: 3, rtp_time: 9_000, keyframe: false, ..first.clone() };
        assert_eq!(depacketizer.push(&cut), []);
        let frames = depacketizer.push(&Packet { sequence: 4, rtp_time: 77, marker: true, ..first });
        assert_eq!(frames.iter().map(|frame| frame.keyframe).collect::<Vec<_>>(), [true]);
    }

    proptest! {
        #[test]
        fn times_are_in_order_and_memory_is_bounded(packets in proptest::collection::vec((0_u64..10_000, 0_u64..20_000, any::<bool>()), 1..300)) {
            let begin = start();
            let mut depacketizer = Depacketizer::new(begin);
            let mut last = None;
            for (sequence, ms, marker) in packets {
                let capture = begin + Duration::from_millis(ms);
                for frame in depacketizer.push(&Packet { capture, marker, ..packet(sequence) }) {
                    prop_assert!(last < Some(frame.time_ms));
                    last = Some(frame.time_ms);
                }
                prop_assert!(depacketizer.waiting.len() <= MAX_WAITING + 1 && depacketizer.frame.len() <= MAX_FRAME_PACKETS);
            }
        }
    }
}
