//! Restores lost audio packets from their copies in later packets (RFC 2198).
//!
//! A copy has a timestamp but no sequence number. While frames follow each other without a pause, the timestamp gives
//! the number. Across a pause (DTX), the copies are taken to be of the directly preceding packets, as browsers send them.

use plenary_codec::opus;
use plenary_codec::packet::Packet;

/// Tracks which packets of an audio stream are missing.
#[derive(Debug, Default)]
pub(super) struct RedDecoder {
    /// The sequence number and the RTP timestamp of the newest packet.
    newest: Option<(u64, u64)>,
    /// Bit n is set while the n-th packet before the newest is missing.
    missing: u64,
    /// The first packet after the latest pause.
    resumed: u64,
}

impl RedDecoder {
    /// Handles a packet with its copies of earlier frames (oldest first, with timestamp offsets in ticks), and emits
    /// those that were missing. Returns how many packets directly before this one need no NACK; 0 if none was missing.
    pub(super) fn handle_packet<'a>(
        &mut self,
        packet: &Packet,
        copies: impl ExactSizeIterator<Item = (u32, &'a [u8])>,
        mut emit: impl FnMut(Packet),
    ) -> usize {
        let duration = opus::duration(&packet.payload);
        let (previous, previous_time) = self.advance(packet, duration);
        let behind = previous.saturating_sub(packet.sequence);
        self.take_missing(behind);
        if self.missing == 0 {
            return 0;
        }
        for (position, (ticks, frame)) in (1..=copies.len() as u64).rev().zip(copies) {
            let ticks = u64::from(ticks);
            let is_steady = ticks.is_multiple_of(duration) && self.resumed + ticks / duration <= packet.sequence;
            let distance = if is_steady { ticks / duration } else { position };
            let is_in_order = (packet.sequence > previous + distance) == (packet.rtp_time > previous_time + ticks);
            if is_in_order && ticks > 0 && !frame.is_empty() && self.take_missing(behind + distance) {
                emit(packet.earlier(distance, ticks, frame));
            }
        }
        (behind + 1..64).take_while(|bit| self.missing >> bit & 1 == 0).count()
    }

    /// Marks the packets that this one has skipped as missing. Returns the previous value of [`Self::newest`].
    fn advance(&mut self, packet: &Packet, duration: u64) -> (u64, u64) {
        let this = (packet.sequence, packet.rtp_time);
        let (previous, previous_time) = *self.newest.get_or_insert(this);
        if packet.sequence > previous {
            let ahead = packet.sequence - previous;
            self.missing = if ahead < 64 { self.missing << ahead | ((1 << ahead) - 1) } else { u64::MAX };
            if packet.rtp_time.wrapping_sub(previous_time) != ahead.wrapping_mul(duration) {
                self.resumed = packet.sequence;
            }
            self.newest = Some(this);
        }
        (previous, previous_time)
    }

    /// Marks the packet that is this far behind the newest as present. Returns whether it was missing.
    const fn take_missing(&mut self, behind: u64) -> bool {
        let bit = if behind < 64 { self.missing & 1 << behind } else { 0 };
        self.missing ^= bit;
        bit != 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{audio, start};

    /// Returns the sequence numbers and times of the restored packets. Times and offsets are in frames.
    fn restore(decoder: &mut RedDecoder, sequence: u64, time: u64, offsets: &[u32]) -> Vec<(u64, u64)> {
        let mut restored = Vec::new();
        let copies = offsets.iter().map(|offset| (offset * 960, &[0xf8][..]));
        let emit = |packet: Packet| restored.push((packet.sequence, packet.rtp_time / 960));
        decoder.handle_packet(&audio(sequence, time * 960, start()), copies, emit);
        restored
    }

    #[test]
    fn every_copy_of_a_missing_packet_is_used_once() {
        let decoder = &mut RedDecoder::default();
        assert_eq!(restore(decoder, 10, 10, &[1]), [], "nothing is missing before the first packet");
        assert_eq!(restore(decoder, 11, 11, &[1]), []);
        assert_eq!(restore(decoder, 15, 15, &[1]), [(14, 14)], "the last of several lost packets");
        assert_eq!(restore(decoder, 13, 13, &[1]), [(12, 12)], "a retransmission has a copy too");
        assert_eq!(restore(decoder, 18, 18, &[4, 3, 2, 1]), [(16, 16), (17, 17)]);
        assert_eq!(restore(decoder, 22, 22, &[3, 1]), [(19, 19), (21, 21)], "copies may skip packets");
        assert_eq!(restore(decoder, 23, 23, &[3, 1]), [(20, 20)]);
        assert_eq!(restore(decoder, 200, 200, &[1]), [(199, 199)]);
        assert_eq!(restore(decoder, 100, 100, &[1]), [], "too late");
    }

    #[test]
    fn copies_are_numbered_by_position_across_a_pause() {
        let decoder = &mut RedDecoder::default();
        restore(decoder, 10, 10, &[]);
        assert_eq!(restore(decoder, 13, 20, &[9, 1]), [(11, 11), (12, 19)]);
        assert_eq!(restore(decoder, 15, 30, &[10]), [], "that is a copy of packet 13");
    }
}
