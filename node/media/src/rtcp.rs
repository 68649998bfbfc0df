//! RTCP between this node and subscribers: their feedback about our streams, and our sender reports.
//!
//! [`receiver`] has the RTCP about the client's own streams.
//!
//! **Invariant:** `read` accepts any bytes. It neither panics nor allocates memory.

pub(crate) mod receiver;
pub(crate) mod wallclock;

use std::time::Duration;

use crate::bandwidth::Arrival;

/// Packet types: RFC 3550 §12.1, RFC 4585 §6.1, RFC 3611 §2.
const SENDER_REPORT: u8 = 200;
const RECEIVER_REPORT: u8 = 201;
const SOURCE_DESCRIPTION: u8 = 202;
const TRANSPORT_FEEDBACK: u8 = 205;
const PAYLOAD_FEEDBACK: u8 = 206;
const EXTENDED_REPORT: u8 = 207;
/// RFC 3611 §4.4 and §4.5: the receiver reference time, and the response to it.
const RECEIVER_REFERENCE_TIME: u8 = 4;
const DELAY_SINCE_LAST: u8 = 5;

/// Feedback message types: RFC 4585 §6.2 and §6.3, RFC 5104 §4.3.1, and transport-wide congestion control.
const NACK: u8 = 1;
const TRANSPORT_WIDE: u8 = 15;
const PLI: u8 = 1;
const FIR: u8 = 4;
const APPLICATION: u8 = 15;

/// RFC 3550 §6.4.1: the length of the sender information.
const SENDER_INFO: usize = 20;
const REPORT_BLOCK: usize = 24;

/// The maximum number of packets in one transport-wide feedback message. This covers several seconds, for clients that
/// send feedback rarely.
const MAX_REPORTED: u16 = 4_096;
/// The most packets between two messages that count as lost. It bounds the work that a message can cause.
const MAX_SKIPPED: u16 = 64;
/// The units of the reference time and of the arrival times, in microseconds.
const REFERENCE_STEP: i64 = 64_000;
const ARRIVAL_STEP: i64 = 250;

/// Feedback of a subscriber about one of our streams.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Feedback<'a> {
    /// A receiver report.
    Report(ReportBlock),
    /// Reports lost packets: `first`, and `first + 1 + n` for each bit n that is set in `others`.
    Nack { ssrc: u32, first: u16, others: u16 },
    /// A keyframe is needed to continue decoding.
    Keyframe { ssrc: u32 },
    /// A receiver reference time report, with the middle 32 bits of its NTP timestamp. Our response lets the receiver
    /// compute the round trip.
    Reference { ssrc: u32, time: u32 },
    /// The arrival times of packets of all streams.
    Transport(TransportFeedback<'a>),
}

/// RFC 3550 §6.4.1: a report block about a received stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct ReportBlock {
    pub(crate) ssrc: u32,
    /// The share of packets lost since the last report, in units of 1/256.
    pub(crate) fraction_lost: u8,
    /// The total number of packets lost. Negative when packets were duplicated.
    pub(crate) packets_lost: i32,
    /// The interarrival jitter in ticks of the RTP clock.
    pub(crate) jitter: u32,
    /// The middle 32 bits of the NTP timestamp of the last sender report that arrived; 0 when there was none.
    pub(crate) last_report: u32,
    /// The time from the arrival of that sender report to this report, in 1/65536 s.
    pub(crate) since_last_report: u32,
}

/// Parses the feedback in a compound packet.
pub(crate) fn read<'a>(compound: &'a [u8], mut take: impl FnMut(Feedback<'a>)) {
    let mut rest = compound;
    while let Some((head, kind, body, after)) = split(rest) {
        rest = after;
        match (kind, head) {
            (SENDER_REPORT, _) => read_blocks(body.get(4 + SENDER_INFO..), &mut take),
            (RECEIVER_REPORT, _) => read_blocks(body.get(4..), &mut take),
            (TRANSPORT_FEEDBACK, NACK) => read_nacks(body, &mut take),
            (TRANSPORT_FEEDBACK, TRANSPORT_WIDE) => {
                if let Some(feedback) = TransportFeedback::read(body) {
                    take(Feedback::Transport(feedback));
                }
            }
            (PAYLOAD_FEEDBACK, PLI) => {
                if let Some(ssrc) = u32_at(body, 4) {
                    take(Feedback::Keyframe { ssrc });
                }
            }
            (PAYLOAD_FEEDBACK, FIR) => {
                for entry in body.get(8..).unwrap_or_default().as_chunks::<8>().0 {
                    take(Feedback::Keyframe { ssrc: u32_at(entry, 0).unwrap_or(0) });
                }
            }
            (EXTENDED_REPORT, _) => read_reference(body, &mut take),
            _ => {}
        }
    }
}

/// Splits off the first packet of a compound. Returns its count or format field, its type, its body, and the remaining
/// compound.
fn split(compound: &[u8]) -> Option<(u8, u8, &[u8], &[u8])> {
    let (&[first, kind, high, low], _) = compound.split_first_chunk()?;
    let words = usize::from(u16::from_be_bytes([high, low]));
    let (packet, rest) = compound.split_at_checked(4 * (words + 1))?;
    (first >> 6 == 2).then_some((first & 0x1f, kind, &packet[4..], rest))
}

fn u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..at + 4)?.try_into().ok().map(u32::from_be_bytes)
}

fn read_blocks<'a>(blocks: Option<&'a [u8]>, take: &mut impl FnMut(Feedback<'a>)) {
    for block in blocks.unwrap_or_default().as_chunks::<REPORT_BLOCK>().0 {
        let word = |number: usize| u32_at(block, 4 * number).unwrap_or(0);
        take(Feedback::Report(ReportBlock {
            ssrc: word(0),
            fraction_lost: block[4],
            // Sign-extend the 24-bit loss count.
            packets_lost: (word(1) << 8).cast_signed() >> 8,
            jitter: word(3),
            last_report: word(4),
            since_last_report: word(5),
        }));
    }
}

/// Looks for a receiver reference time, which comes first in an extended report.
fn read_reference<'a>(body: &'a [u8], take: &mut impl FnMut(Feedback<'a>)) {
    if let Some((ssrc, &[RECEIVER_REFERENCE_TIME, _, 0, 2, _, _, a, b, c, d, _, _, ..])) = body.split_first_chunk() {
        take(Feedback::Reference { ssrc: u32::from_be_bytes(*ssrc), time: u32::from_be_bytes([a, b, c, d]) });
    }
}

/// A delay in the unit of reports, 1/65536 s.
pub(crate) fn delay_units(delay: Duration) -> u32 {
    u32::try_from(delay.as_micros() * 65_536 / 1_000_000).unwrap_or(u32::MAX)
}

/// Appends the response to a [`Feedback::Reference`] that arrived `since` ago (RFC 3611 §4.5).
pub(crate) fn write_dlrr(out: &mut Vec<u8>, from: u32, to: u32, time: u32, since: Duration) {
    out.extend_from_slice(&[0x80, EXTENDED_REPORT, 0, 5]);
    out.extend_from_slice(&from.to_be_bytes());
    out.extend_from_slice(&[DELAY_SINCE_LAST, 0, 0, 3]);
    for word in [to, time, delay_units(since)] {
        out.extend_from_slice(&word.to_be_bytes());
    }
}

fn read_nacks<'a>(body: &'a [u8], take: &mut impl FnMut(Feedback<'a>)) {
    let Some(ssrc) = u32_at(body, 4) else { return };
    for entry in body[8..].as_chunks::<4>().0 {
        let (first, others) = (u16::from_be_bytes([entry[0], entry[1]]), u16::from_be_bytes([entry[2], entry[3]]));
        take(Feedback::Nack { ssrc, first, others });
    }
}

/// Transport-wide feedback: draft-holmer-rmcat-transport-wide-cc-extensions-01 §3.1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TransportFeedback<'a> {
    /// Counts the client's messages.
    number: u8,
    first: u16,
    count: u16,
    /// The reference time, in microseconds since an epoch that the client chooses.
    reference: i64,
    /// Two bytes for each run or status vector.
    chunks: &'a [u8],
    deltas: &'a [u8],
}

impl<'a> TransportFeedback<'a> {
    /// Parses the body of a feedback packet.
    fn read(body: &'a [u8]) -> Option<Self> {
        let (head, rest) = body.split_first_chunk::<16>()?;
        let word = |at: usize| u16::from_be_bytes([head[at], head[at + 1]]);
        let count = word(10);
        if count > MAX_REPORTED {
            return None;
        }
        // Sign-extend the 24-bit loss count.
        let reference = i64::from(i32::from_be_bytes([head[12], head[13], head[14], 0]) >> 8);
        let (mut covered, mut length) = (0, 0);
        while covered < usize::from(count) {
            let chunk = *rest.get(length..)?.first_chunk()?;
            covered += symbols(chunk).count().max(1);
            length += 2;
        }
        let (chunks, deltas) = rest.split_at(length);
        Some(Self { number: head[15], first: word(8), count, reference: reference * REFERENCE_STEP, chunks, deltas })
    }

    /// The number of RTP packets that this feedback covers.
    pub(crate) const fn packets(&self) -> u16 {
        self.count
    }

    /// The lost packets between the previous message and this one: some clients, such as str0m, start each message with
    /// a packet that has arrived. `next` keeps the numbers of the message and of the packet that are expected next.
    pub(crate) fn skipped(&self, next: &mut Option<(u8, u16)>) -> impl Iterator<Item = Arrival> + use<> {
        let expected = next.replace((self.number.wrapping_add(1), self.first.wrapping_add(self.count)));
        let from = expected.filter(|(number, _)| *number == self.number).map_or(self.first, |(_, packet)| packet);
        let count = Some(self.first.wrapping_sub(from)).filter(|count| *count <= MAX_SKIPPED).unwrap_or(0);
        (0..count).map(move |offset| Arrival { sequence: from.wrapping_add(offset), at: None })
    }

    /// The arrival of each packet, in order of the sequence numbers.
    pub(crate) fn arrivals(self) -> impl Iterator<Item = Arrival> + 'a {
        let Self { first, count, mut reference, chunks, mut deltas, .. } = self;
        let all = chunks.as_chunks::<2>().0.iter().copied().flat_map(symbols).zip(0..count);
        all.map(move |(symbol, number)| {
            let size = usize::from(symbol);
            let step = match (symbol, deltas.split_at_checked(size)) {
                (1, Some((delta, rest))) => Some((i64::from(delta[0]), rest)),
                (2, Some((delta, rest))) => Some((i64::from(i16::from_be_bytes([delta[0], delta[1]])), rest)),
                (_, _) => None,
            };
            let at = step.map(|(steps, rest)| {
                deltas = rest;
                reference += steps * ARRIVAL_STEP;
                reference
            });
            Arrival { sequence: first.wrapping_add(number), at }
        })
    }
}

/// The status symbols of a chunk: 0 for a lost packet, else the length of its receive delta in bytes.
fn symbols(chunk: [u8; 2]) -> impl Iterator<Item = u8> {
    let chunk = u16::from_be_bytes(chunk);
    // §3.1.3: a run; §3.1.4: a vector with 14 symbols of one bit, or 7 symbols of two bits.
    let (count, bits) = match chunk >> 14 {
        0 | 1 => (chunk & 0x1fff, 0),
        2 => (14, 1),
        _ => (7, 2),
    };
    let run = u8::try_from(chunk >> 13 & 3).unwrap_or(0);
    (0..count).map(move |index| match bits {
        0 => run,
        bits => u8::try_from(chunk >> (14 - bits * (index + 1)) & ((1 << bits) - 1)).unwrap_or(0),
    })
}

/// The sequence numbers in a NACK entry.
pub(crate) fn nacked(first: u16, others: u16) -> impl Iterator<Item = u16> {
    let following = (0..16).filter(move |bit| others & 1 << bit != 0).map(move |bit| first.wrapping_add(bit + 1));
    std::iter::once(first).chain(following)
}

/// The content of a sender report.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SenderReport<'a> {
    pub(crate) ssrc: u32,
    /// RFC 3550 §4: NTP time in 1/2³² s.
    pub(crate) ntp: u64,
    /// The RTP timestamp at that time.
    pub(crate) rtp: u32,
    pub(crate) packets: u32,
    pub(crate) octets: u32,
    /// The canonical name of the sender (RFC 3550 §6.5.1).
    pub(crate) cname: &'a str,
}

impl SenderReport<'_> {
    /// Appends the report, and the source description that has to accompany it (RFC 3550 §6.1).
    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&[0x80, SENDER_REPORT, 0, 6]);
        out.extend_from_slice(&self.ssrc.to_be_bytes());
        out.extend_from_slice(&self.ntp.to_be_bytes());
        for word in [self.rtp, self.packets, self.octets] {
            out.extend_from_slice(&word.to_be_bytes());
        }
        // A CNAME has at most 255 bytes. The chunk ends with at least one zero byte, and is padded to whole words.
        let cname = &self.cname.as_bytes()[..self.cname.len().min(255)];
        let words = 1 + (2 + cname.len() + 1).div_ceil(4);
        let begin = out.len();
        out.extend_from_slice(&[0x81, SOURCE_DESCRIPTION, 0, u8::try_from(words).unwrap_or(u8::MAX)]);
        out.extend_from_slice(&self.ssrc.to_be_bytes());
        out.extend_from_slice(&[1, u8::try_from(cname.len()).unwrap_or(u8::MAX)]);
        out.extend_from_slice(cname);
        out.resize(begin + 4 * (words + 1), 0);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn all(compound: &[u8]) -> Vec<Feedback<'_>> {
        let mut found = Vec::new();
        read(compound, |feedback| {
            if let Feedback::Transport(feedback) = &feedback {
                assert!(feedback.arrivals().count() <= usize::from(MAX_REPORTED));
            }
            found.push(feedback);
        });
        found
    }

    fn packet(head: u8, kind: u8, words: &[u32]) -> Vec<u8> {
        let mut packet = vec![0x80 | head, kind, 0, u8::try_from(words.len()).unwrap()];
        packet.extend(words.iter().flat_map(|word| word.to_be_bytes()));
        packet
    }

    #[test]
    fn subscriber_feedback_is_parsed() {
        let report = packet(1, RECEIVER_REPORT, &[1, 7, 0x40ff_fffe, 0, 90, 0x1234_5678, 65_536]);
        let nack = packet(NACK, TRANSPORT_FEEDBACK, &[1, 7, 0xffff_0005]);
        let pictures =
            [packet(PLI, PAYLOAD_FEEDBACK, &[1, 8]), packet(FIR, PAYLOAD_FEEDBACK, &[1, 0, 9, 0, 10, 0])].concat();
        let compound = [report, nack, pictures].concat();
        let found = all(&compound);
        let block = ReportBlock {
            ssrc: 7,
            fraction_lost: 64,
            packets_lost: -2,
            jitter: 90,
            last_report: 0x1234_5678,
            since_last_report: 65_536,
        };
        let keyframe = |ssrc| Feedback::Keyframe { ssrc };
        let nack = Feedback::Nack { ssrc: 7, first: 0xffff, others: 5 };
        assert_eq!(found, [Feedback::Report(block), nack, keyframe(8), keyframe(9), keyframe(10)]);
        assert_eq!(nacked(0xffff, 5).collect::<Vec<_>>(), [0xffff, 0, 2]);
    }

    #[test]
    fn transport_feedback_has_each_arrival_time() {
        // Two packets 1 ms apart and a lost packet; then a status vector with a packet 8 ms earlier and another loss.
        let statuses = [0x2002_u16, 0x0001, 0xc000 | 2 << 12];
        let mut message = packet(TRANSPORT_WIDE, TRANSPORT_FEEDBACK, &[1, 2, 0xffff_0005, 0x0000_0207]);
        message.extend(statuses.iter().flat_map(|status| status.to_be_bytes()));
        message.extend([4, 4, 0xff, 0xe0, 0, 0]);
        message[3] = u8::try_from(message.len() / 4 - 1).unwrap();
        let found = all(&message);
        let [Feedback::Transport(feedback)] = found[..] else { panic!("{found:?}") };
        let arrivals: Vec<(u16, Option<i64>)> =
            feedback.arrivals().map(|arrival| (arrival.sequence, arrival.at)).collect();
        let at = |steps| Some(2 * REFERENCE_STEP + steps * ARRIVAL_STEP);
        assert_eq!(arrivals, [(0xffff, at(4)), (0, at(8)), (1, None), (2, at(-24)), (3, None)]);
    }

    #[test]
    fn reports_on_the_clients_own_streams_are_no_feedback() {
        let mut out = Vec::new();
        SenderReport { ssrc: 5, ntp: 1 << 32, rtp: 2, packets: 3, octets: 4, cname: "who" }.write(&mut out);
        assert_eq!(out.len(), 28 + 16);
        assert_eq!(all(&out), []);
        assert!(
            receiver::sender_reports(&out.repeat(2)).eq([receiver::SenderInfo { ssrc: 5, ntp: 1 << 32, rtp: 2 }; 2])
        );
        assert_eq!(all(&packet(1, 203, &[5])), [], "a goodbye");
        assert_eq!(all(&packet(0, RECEIVER_REPORT, &[5])), []);
        let reference = packet(0, EXTENDED_REPORT, &[5, 0x0400_0002, 0x0102_0304, 0x0506_0708]);
        assert_eq!(all(&reference), [Feedback::Reference { ssrc: 5, time: 0x0304_0506 }]);
        out.clear();
        write_dlrr(&mut out, 5, 6, 7, Duration::from_millis(500));
        assert_eq!(out, packet(0, EXTENDED_REPORT, &[5, 0x0500_0003, 6, 7, 32_768]));
        assert_eq!(all(&out), [], "DLRR is for the sender of the RRTR");
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_do_not_panic(
            packets in proptest::collection::vec((any::<u8>(), 198..208_u8, proptest::collection::vec(any::<u32>(), 0..12)), 0..4),
            garbage in proptest::collection::vec(any::<u8>(), 0..64),
        ) {
            all(&garbage);
            let mut compound: Vec<u8> = packets.iter().flat_map(|(head, kind, words)| packet(head & 0x1f, *kind, words)).collect();
            compound.extend(garbage);
            all(&compound);
        }

        #[test]
        fn cnames_of_any_length_are_padded_to_whole_words(cname in "[a-z]{0,255}") {
            let mut out = Vec::new();
            SenderReport { ssrc: 5, ntp: 0, rtp: 0, packets: 0, octets: 0, cname: &cname }.write(&mut out);
            let (_, _, _, description) = split(&out).expect("a report");
            let (_, kind, _, rest) = split(description).expect("a description");
            prop_assert_eq!((kind, rest.len()), (SOURCE_DESCRIPTION, 0));
        }
    }
}
