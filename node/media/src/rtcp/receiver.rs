//! RTCP about the streams that a client publishes: its sender reports, and our reports and feedback.

use std::time::{Duration, SystemTime};

use super::{
    APPLICATION, ARRIVAL_STEP, NACK, PAYLOAD_FEEDBACK, PLI, RECEIVER_REPORT, REFERENCE_STEP, ReportBlock,
    SENDER_REPORT, TRANSPORT_FEEDBACK, TRANSPORT_WIDE, split, u32_at, wallclock::NTP_TO_UNIX,
};
use crate::rtp::{low_16, low_32};

/// RFC 3550 §6.4.1: the timestamps of a sender report.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SenderInfo {
    pub(crate) ssrc: u32,
    /// NTP time in 1/2³² s.
    pub(crate) ntp: u64,
    pub(crate) rtp: u32,
}

impl SenderInfo {
    pub(crate) fn time(&self) -> SystemTime {
        let nanos = (u64::from(low_32(self.ntp)) * 1_000_000_000) >> 32;
        SystemTime::UNIX_EPOCH + Duration::new(self.ntp >> 32, low_32(nanos)) - NTP_TO_UNIX
    }
}

/// The sender reports in a compound packet.
pub(crate) fn sender_reports(compound: &[u8]) -> impl Iterator<Item = SenderInfo> {
    let packets = std::iter::successors(split(compound), |(.., rest)| split(rest));
    packets.filter(|(_, kind, ..)| *kind == SENDER_REPORT).filter_map(|(_, _, body, _)| {
        let ntp = u64::from_be_bytes(*body.get(4..)?.first_chunk()?);
        Some(SenderInfo { ssrc: u32_at(body, 0)?, ntp, rtp: u32_at(body, 12)? })
    })
}

/// Further packets go into a new datagram once one has this many bytes. The callers' limits keep each packet shorter
/// than this, so a datagram stays below 1,200 bytes.
const FULL: usize = 580;
const BLOCKS_PER_REPORT: usize = 16;
/// The number of two-bit symbols in a status vector chunk.
const SYMBOLS: usize = 7;

/// Combines RTCP packets into as few datagrams as possible.
#[derive(Debug)]
pub(crate) struct Writer {
    sender: u32,
    datagrams: Vec<Vec<u8>>,
    /// Whether the last datagram takes another packet.
    has_room: bool,
}

impl Writer {
    pub(crate) const fn new(sender: u32) -> Self {
        Self { sender, datagrams: Vec::new(), has_room: false }
    }

    pub(crate) fn finish(self) -> Vec<Vec<u8>> {
        self.datagrams
    }

    /// Appends a packet. `head` is its count or format field.
    fn packet(&mut self, head: u8, kind: u8, write_body: impl FnOnce(&mut Vec<u8>)) {
        let mut out = self.datagrams.pop_if(|_| self.has_room).unwrap_or_else(|| Vec::with_capacity(160));
        let start = out.len();
        out.extend_from_slice(&[0x80 | head, kind, 0, 0]);
        out.extend_from_slice(&self.sender.to_be_bytes());
        write_body(&mut out);
        out.resize(out.len().next_multiple_of(4), 0);
        out[start + 3] = u8::try_from((out.len() - start) / 4 - 1).expect("a packet is shorter than `FULL`");
        self.has_room = out.len() < FULL;
        self.datagrams.push(out);
    }

    /// RFC 3550 §6.4.2. Each block comes with its stream's highest extended sequence number.
    pub(crate) fn reports(&mut self, blocks: &[(ReportBlock, u32)]) {
        for blocks in blocks.chunks(BLOCKS_PER_REPORT) {
            self.packet(u8::try_from(blocks.len()).unwrap_or(0), RECEIVER_REPORT, |out| {
                for (block, highest) in blocks {
                    let lost = block.packets_lost.clamp(0, 0x7f_ffff).cast_unsigned();
                    let lost = u32::from(block.fraction_lost) << 24 | lost;
                    for word in [block.ssrc, lost, *highest, block.jitter, block.last_report, block.since_last_report] {
                        out.extend_from_slice(&word.to_be_bytes());
                    }
                }
            });
        }
    }

    /// RFC 4585 §6.3.1.
    pub(crate) fn keyframe_request(&mut self, ssrc: u32) {
        self.packet(PLI, PAYLOAD_FEEDBACK, |out| out.extend_from_slice(&ssrc.to_be_bytes()));
    }

    /// draft-alvestrand-rmcat-remb-03 §2.2: the most that the publisher may send, in bit/s.
    pub(crate) fn maximum_bitrate(&mut self, bits: u32, ssrc: u32) {
        // The mantissa has 18 bits.
        let exponent = (u32::BITS - bits.leading_zeros()).saturating_sub(18);
        self.packet(APPLICATION, PAYLOAD_FEEDBACK, |out| {
            for word in [0, u32::from_be_bytes(*b"REMB"), 1 << 24 | exponent << 18 | bits >> exponent, ssrc] {
                out.extend_from_slice(&word.to_be_bytes());
            }
        });
    }

    /// RFC 4585 §6.2.1. `sequences` ascend, and span at most 2,000 packets.
    pub(crate) fn nack(&mut self, ssrc: u32, sequences: &[u64]) {
        self.packet(NACK, TRANSPORT_FEEDBACK, |out| {
            out.extend_from_slice(&ssrc.to_be_bytes());
            let mut rest = sequences.iter().copied().peekable();
            while let Some(first) = rest.next() {
                let mut others = 0_u16;
                while let Some(other) = rest.next_if(|other| other - first <= 16) {
                    others |= 1 << (other - first - 1);
                }
                out.extend_from_slice(&low_16(first).to_be_bytes());
                out.extend_from_slice(&others.to_be_bytes());
            }
        });
    }

    /// draft-holmer-rmcat-transport-wide-cc-extensions-01 §3.1. `arrivals` are ascending sequence numbers with times in
    /// microseconds. The packets between them are reported as lost. `number` counts the messages.
    pub(crate) fn transport_feedback(&mut self, ssrc: u32, number: u64, arrivals: &[(u64, i64)]) {
        let (Some(&(first, start)), Some((last, _))) = (arrivals.first(), arrivals.last()) else { return };
        let (count, reference) = (low_16(last + 1 - first), start / REFERENCE_STEP);
        self.packet(TRANSPORT_WIDE, TRANSPORT_FEEDBACK, |out| {
            let range = u32::from(low_16(first)) << 16 | u32::from(count);
            for word in [ssrc, range, low_32(reference.cast_unsigned() << 8 | number & 0xff)] {
                out.extend_from_slice(&word.to_be_bytes());
            }
            let chunks = out.len();
            for _ in 0..usize::from(count).div_ceil(SYMBOLS) {
                out.extend_from_slice(&[0xc0, 0]);
            }
            let mut previous = reference * (REFERENCE_STEP / ARRIVAL_STEP);
            for (sequence, at) in arrivals {
                let delta = (at / ARRIVAL_STEP - previous).clamp(i16::MIN.into(), i16::MAX.into());
                previous += delta;
                // A packet's symbol is the length of its delta.
                let symbol: u8 = if u8::try_from(delta).is_ok() { 1 } else { 2 };
                out.extend_from_slice(&delta.to_be_bytes()[8 - usize::from(symbol)..]);
                let index = usize::from(low_16(sequence - first));
                let bit = 16 * (index / SYMBOLS) + 2 + 2 * (index % SYMBOLS);
                out[chunks + bit / 8] |= symbol << (6 - bit % 8);
            }
        });
        // libwebrtc uses only one such message of a datagram.
        self.has_room = false;
    }
}
