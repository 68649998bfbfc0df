//! Chains the packets of an AV1 temporal unit, so that receivers assemble it in one piece.
//!
//! Subscribers get no dependency descriptor. Without it, libwebrtc assumes that a frame ends at each packet that ends
//! with a whole OBU. Chromium also drops a temporal unit with several frames if it does not know their spatial layers,
//! and with SVC that affects every temporal unit. So where a packet ends between two OBUs of a temporal unit, this
//! module bridges the gap with a padding OBU (AV1 specification §5.7), which decoders ignore:
//!
//! ```text
//!  from the publisher    [ S0 ]              [ S1 ] marker
//!  to subscribers        [ S0 | padding ] Y  Z [ padding | S1 ] marker
//! ```

use std::collections::VecDeque;

use super::{CONTINUES, ELEMENTS, after_length, first_extension};
use crate::packet::Packet;

/// Aggregation header: the last element continues in the next packet.
const UNFINISHED: u8 = 0x40;
/// Aggregation header: a coded video sequence starts. Not allowed together with [`CONTINUES`].
const NEW_SEQUENCE: u8 = 0x08;
/// The two halves of the padding OBU: its header, and its trailing bits.
const PADDING_HEADER: &[u8] = &[15 << 3];
const PADDING_END: &[u8] = &[0x80];
/// The spatial layer in the extension of an OBU header.
const SPATIAL_LAYER: u8 = 0x18;
/// The number of gaps to remember. This covers about three seconds; retransmissions don't arrive later than that.
const REMEMBERED: usize = 256;

/// The gaps between the packets of one stream.
#[derive(Debug, Default)]
pub struct Chain {
    gaps: VecDeque<Gap>,
    /// The sequence number and the timestamp of the newest packet.
    newest: (u64, u64),
    /// The first spatial layer of each temporal unit, as in [`SPATIAL_LAYER`]. Publishers can disable lower layers.
    first_layer: u8,
}

/// A gap between two packets. Whichever packet arrives first decides for both whether padding bridges the gap.
#[derive(Debug, Clone, Copy)]
struct Gap {
    /// The sequence number of the packet after the gap.
    sequence: u64,
    /// The RTP timestamp of the packet that arrived first.
    rtp_time: u64,
    is_closed: bool,
}

/// Which ends of a packet get half of a padding OBU.
#[derive(Debug, Clone, Copy, Default)]
pub struct Links {
    before: bool,
    after: bool,
}

impl Chain {
    /// Handles a packet from the publisher.
    pub fn handle_packet(&mut self, packet: &Packet) -> Links {
        let Packet { sequence, rtp_time, .. } = *packet;
        let (newest, newest_time) = self.newest;
        let Some(&aggregation) = packet.payload.first() else {
            // Ignore the timestamp of a padding-only RTP packet: it can be that of either neighbouring packet.
            self.newest.0 = newest.max(sequence);
            return Links::default();
        };
        self.newest = self.newest.max((sequence, rtp_time));
        let layer = first_extension(&packet.payload).unwrap_or(0) & SPATIAL_LAYER;
        // Learn the first layer from a temporal unit's first packet. Skip sequence headers, which have no layer.
        if sequence == newest.wrapping_add(1) && rtp_time != newest_time && aggregation & NEW_SEQUENCE == 0 {
            self.first_layer = layer;
        }
        // Guess whether this packet continues a temporal unit, in case the previous packet is missing.
        let follows_others = (sequence > newest && rtp_time == newest_time) || layer > self.first_layer;
        let before = Gap { sequence, rtp_time, is_closed: follows_others };
        let after = Gap { sequence: sequence.wrapping_add(1), rtp_time, is_closed: !packet.marker };
        Links {
            before: aggregation & (CONTINUES | NEW_SEQUENCE) == 0 && self.is_closed(before),
            after: aggregation & UNFINISHED == 0 && self.is_closed(after),
        }
    }

    /// Whether padding bridges a gap. Uses `proposal`, unless the packet on the other side has already decided.
    fn is_closed(&mut self, proposal: Gap) -> bool {
        if let Some(decided) = self.gaps.iter().rev().find(|gap| gap.sequence == proposal.sequence) {
            // A temporal unit that lacks its marker must not be merged with the next one.
            return decided.is_closed && decided.rtp_time == proposal.rtp_time;
        }
        if self.gaps.len() == REMEMBERED {
            self.gaps.pop_front();
        }
        self.gaps.push_back(proposal);
        proposal.is_closed
    }
}

impl Links {
    /// Adds the padding to a packet. None is appended if the marker is set, since smaller layers end the unit earlier.
    pub fn add_to(self, packet: &mut Packet) {
        let links = Self { after: self.after && !packet.marker, ..self };
        if (links.before || links.after)
            && let Some(payload) = links.padded(&packet.payload)
        {
            packet.payload = payload.into();
        }
    }

    /// Rebuilds a payload with the padding and with a length before each element. `None` if it is malformed.
    fn padded(self, payload: &[u8]) -> Option<Vec<u8>> {
        let (&aggregation, mut rest) = payload.split_first()?;
        let mut padded = Vec::with_capacity(payload.len() + 8);
        padded.push(aggregation & !ELEMENTS);
        if self.before {
            padded[0] |= CONTINUES;
            write_element(PADDING_END, &mut padded);
        }
        let count = usize::from((aggregation & ELEMENTS) >> 4);
        for number in 1.. {
            if rest.is_empty() {
                break;
            }
            let element;
            (element, rest) = if number == count { rest.split_at(rest.len()) } else { split_element(rest)? };
            write_element(element, &mut padded);
        }
        if self.after {
            padded[0] |= UNFINISHED;
            write_element(PADDING_HEADER, &mut padded);
        }
        Some(padded)
    }
}

/// Splits off an element that begins with its length (§4.10.5, leb128).
fn split_element(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let rest = after_length(bytes)?;
    let mut digits = bytes[..bytes.len() - rest.len()].iter().rev();
    let length = digits.try_fold(0_usize, |length, byte| Some(length.checked_mul(128)? | usize::from(byte & 0x7f)))?;
    rest.split_at_checked(length)
}

fn write_element(element: &[u8], out: &mut Vec<u8>) {
    let mut length = element.len();
    while length >= 0x80 {
        out.push(length.to_le_bytes()[0] | 0x80);
        length >>= 7;
    }
    out.push(length.to_le_bytes()[0]);
    out.extend_from_slice(element);
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::packet::{Codec, Lag};
    use crate::temporal::Temporal;

    fn packet(sequence: u64, rtp_time: u64, marker: bool, payload: &[u8]) -> Packet {
        Packet {
            sequence,
            rtp_time,
            #[expect(clippy::disallowed_methods, reason = "an Instant can't be made otherwise; the chain ignores it")]
            capture: std::time::Instant::now(),
            origin_capture: 0,
            lag: Lag::NONE,
            marker,
            codec: Codec::Av1,
            keyframe: false,
            temporal: Temporal::default(),
            down_switch: false,
            audio_level: None,
            voice: None,
            payload: payload.into(),
        }
    }

    /// The payloads that subscribers get if packets arrive in this order, sorted by sequence number.
    fn chained(packets: &[Packet], order: &[usize]) -> Vec<Vec<u8>> {
        let (mut chain, mut payloads) = (Chain::default(), vec![Vec::new(); packets.len()]);
        for &at in order {
            let mut packet = packets[at].clone();
            chain.handle_packet(&packet).add_to(&mut packet);
            payloads[at] = packet.payload.to_vec();
        }
        payloads
    }

    #[test]
    fn spatial_layers_are_chained_in_whatever_order_they_arrive() {
        let packets = [
            packet(1, 100, false, &[0x28, 2, 0x08, 7, 0x34, 0x00, 1]),
            packet(2, 100, false, &[0x50, 0x34, 0x08, 2]),
            packet(3, 100, false, &[0x90, 3]),
            packet(4, 100, true, &[0x00, 3, 0x34, 0x10, 4]),
            packet(5, 200, true, &[0x10, 0x34, 0x00, 5]),
        ];
        let expected: [&[u8]; 5] = [
            &[0x48, 2, 0x08, 7, 3, 0x34, 0x00, 1, 1, 0x78],
            &[0xc0, 1, 0x80, 3, 0x34, 0x08, 2],
            &[0xc0, 1, 3, 1, 0x78],
            &[0x80, 1, 0x80, 3, 0x34, 0x10, 4],
            &[0x10, 0x34, 0x00, 5],
        ];
        for order in [&[0, 1, 2, 3, 4][..], &[4, 3, 2, 1, 0], &[1, 3, 4, 0, 2], &[0, 1, 0, 2, 3, 1, 4, 3]] {
            assert_eq!(chained(&packets, order), expected, "{order:?}");
        }
    }

    #[test]
    fn both_sides_agree_if_nothing_shows_that_a_packet_follows_others() {
        let packets = [packet(1, 100, false, &[0x10, 0x30, 1]), packet(2, 100, true, &[0x10, 0x30, 2])];
        assert_eq!(chained(&packets, &[0, 1]), [[0x40, 2, 0x30, 1, 1, 0x78], [0x80, 1, 0x80, 2, 0x30, 2]]);
        assert_eq!(chained(&packets, &[1, 0]), [[0x10, 0x30, 1], [0x10, 0x30, 2]]);
    }

    #[test]
    fn temporal_units_can_begin_with_a_higher_layer() {
        let payloads: [&[u8]; 5] =
            [&[0x10, 0x34, 0x00, 1], &[], &[0x10, 0x34, 0x08, 2], &[0x10, 0x34, 0x08, 3], &[0x10, 0x34, 0x08, 4]];
        let numbers = [(1, 100), (2, 100), (3, 200), (4, 300), (5, 400)];
        let packets =
            numbers.iter().zip(payloads).map(|(&(number, time), payload)| packet(number, time, true, payload));
        let packets: Vec<Packet> = packets.collect();
        for order in [[0, 1, 2, 3, 4], [0, 1, 2, 4, 3]] {
            assert_eq!(chained(&packets, &order), payloads, "{order:?}");
        }
    }

    #[test]
    fn a_keyframe_does_not_show_with_which_layer_temporal_units_begin() {
        let packets = [
            packet(1, 100, true, &[0x10, 0x34, 0x08, 1]),
            packet(2, 200, false, &[0x68, 2, 0x08, 7, 0x34, 0x08]),
            packet(3, 200, true, &[0x90, 2]),
            packet(4, 300, true, &[0x10, 0x34, 0x08, 3]),
        ];
        assert_eq!(chained(&packets, &[0, 1, 3, 2])[3], [0x10, 0x34, 0x08, 3]);
    }

    #[test]
    fn an_empty_packet_does_not_begin_a_temporal_unit() {
        let packets = [
            packet(1, 100, true, &[0x10, 0x30, 1]),
            packet(2, 200, false, &[]),
            packet(3, 200, true, &[0x10, 0x30, 2]),
        ];
        assert_eq!(chained(&packets, &[0, 1, 2])[2], [0x10, 0x30, 2]);
    }

    #[test]
    fn a_missing_marker_leaves_the_next_temporal_unit_as_it_is() {
        let packets = [packet(1, 100, false, &[0x10, 0x30, 1]), packet(2, 200, true, &[0x10, 0x30, 2])];
        assert_eq!(chained(&packets, &[0, 1])[1], [0x10, 0x30, 2]);
    }

    #[test]
    fn a_smaller_layer_ends_without_padding() {
        let base = packet(1, 100, false, &[0x10, 0x34, 0x00, 1]);
        let mut of_smallest = Packet { marker: true, ..base.clone() };
        Chain::default().handle_packet(&base).add_to(&mut of_smallest);
        assert_eq!(of_smallest.payload, base.payload);
    }

    #[test]
    fn long_elements_get_their_length() {
        let payload = [&[0x10][..], &[0x30; 300]].concat();
        let padded = Links { before: false, after: true }.padded(&payload).expect("well formed");
        assert_eq!(padded, [&[0x40, 0xac, 0x02][..], &[0x30; 300], &[1, 0x78]].concat());
        assert_eq!(split_element(&padded[1..]), Some((&[0x30; 300][..], &[1, 0x78][..])));
    }

    proptest! {
        #[test]
        fn any_payload_grows_by_a_few_bytes_at_most(payload in proptest::collection::vec(any::<u8>(), 0..300)) {
            if let Some(padded) = (Links { before: true, after: true }).padded(&payload) {
                prop_assert!(padded.len() <= payload.len() + 6);
            }
        }
    }
}
