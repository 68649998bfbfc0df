use proptest::prelude::*;

use super::layers::ExtensionIds;
use super::*;
use crate::random::Random;
use crate::rtcp::{self, Feedback, ReportBlock};
use crate::rtp::low_16;
use crate::testing::start;

/// The payload type, the SSRC and the mid of a stream.
type Sender = (u8, u8, Option<u8>);
const AUDIO: Sender = (111, 1, Some(b'a'));
const VIDEO: Sender = (96, 2, Some(b'v'));
const RTX: Sender = (97, 3, Some(b'v'));
const ROUND_TRIP: Duration = Duration::from_millis(100);

/// A publisher's view of a receiver. Times are in milliseconds.
struct Publisher {
    receiver: Receiver,
    time: u64,
    transport_sequence: u16,
    datagrams: usize,
    nacks: Vec<(u64, u16)>,
    arrivals: Vec<(u16, Option<i64>)>,
    reports: Vec<ReportBlock>,
    keyframe_requests: Vec<u32>,
}

impl Publisher {
    fn new() -> Self {
        let mut receiver = Receiver::new(start(), 9);
        receiver.formats = vec![
            PayloadFormat { codec: Codec::Opus, pt: 111, rtx: None, red: None },
            PayloadFormat { codec: Codec::Vp8, pt: 96, rtx: Some(97), red: None },
        ];
        receiver.layers.ids = ExtensionIds { transport_sequence: 3, mid: 4, rid: 5, ..ExtensionIds::default() };
        ["a", "v"].into_iter().for_each(|mid| receiver.layers.insert(mid.into(), &[]));
        let (nacks, arrivals, reports, keyframe_requests) = Default::default();
        Self { receiver, time: 0, transport_sequence: 0, datagrams: 0, nacks, arrivals, reports, keyframe_requests }
    }

    fn now(&self) -> Instant {
        self.receiver.epoch + Duration::from_millis(self.time)
    }

    fn send(&mut self, (pt, ssrc, mid): Sender, sequence: u64, payload: &[u8]) -> Option<Received> {
        let mut header = vec![0x90, pt];
        header.extend(low_16(sequence).to_be_bytes());
        header.extend([0, 0, 0, 0, 0, 0, 0, ssrc, 0xbe, 0xde, 0, 2, 0x31]);
        header.extend(self.transport_sequence.to_be_bytes());
        header.extend(mid.map_or([0; 5], |mid| [0x40, mid, 0, 0, 0]));
        self.transport_sequence = self.transport_sequence.wrapping_add(1);
        self.receiver.handle_packet(self.now(), &Header::read(&header).unwrap(), sequence, payload.into())
    }

    fn run(&mut self, milliseconds: u64) {
        for _ in 0..milliseconds {
            self.time += 1;
            if self.receiver.poll_timeout().is_some_and(|at| at <= self.now()) {
                let datagrams = self.receiver.poll_rtcp(self.now(), ROUND_TRIP);
                assert!(datagrams.len() <= 12);
                datagrams.iter().for_each(|datagram| self.read(datagram));
            }
        }
    }

    fn read(&mut self, datagram: &[u8]) {
        assert!(datagram.len() <= 1_180);
        self.datagrams += 1;
        rtcp::read(datagram, |feedback| match feedback {
            Feedback::Nack { first, others, .. } => {
                self.nacks.extend(rtcp::nacked(first, others).map(|sequence| (self.time, sequence)));
            }
            Feedback::Transport(feedback) => {
                self.arrivals.extend(feedback.arrivals().map(|one| (one.sequence, one.at.map(|at| at / 1_000))));
            }
            Feedback::Report(block) => self.reports.push(block),
            Feedback::Keyframe { ssrc } => self.keyframe_requests.push(ssrc),
            Feedback::Reference { .. } => {}
        });
    }
}

#[test]
fn a_clean_link_gets_ten_datagrams_a_second_and_an_idle_one_has_no_timer() {
    let mut publisher = Publisher::new();
    for sequence in 0..600 {
        if sequence == 100 {
            (publisher.datagrams, publisher.reports) = (0, Vec::new());
        }
        assert!(publisher.send(AUDIO, sequence, b"a").is_some() && publisher.send(VIDEO, sequence, b"v").is_some());
        publisher.run(20);
    }
    assert_eq!((publisher.datagrams, publisher.reports.len(), publisher.nacks.len()), (100, 20, 0));
    publisher.run(100);
    assert_eq!((publisher.arrivals.len(), publisher.receiver.poll_timeout()), (1_200, None));
}

#[test]
fn a_lost_packet_is_requested_until_its_retransmission_arrives() {
    let mut publisher = Publisher::new();
    publisher.send(VIDEO, 0xffff, b"v");
    publisher.send(VIDEO, 0x1_0001, b"v");
    publisher.run(150);
    let resent = publisher.send(RTX, 7, &[0, 0, 42]).unwrap();
    assert_eq!((resent.ssrc, resent.sequence, &*resent.payload), (2, 0x1_0000, &[42][..]));
    assert!(!resent.repairs_tail, "its gap has been counted");
    assert!(publisher.send(RTX, 8, &[0, 0, 42]).is_none() && publisher.send(VIDEO, 0x1_0000, &[42]).is_none());
    publisher.run(500);
    assert_eq!(publisher.nacks, [(3, 0), (23, 0), (113, 0), (138, 0)]);
    assert_eq!(publisher.arrivals.len(), 5, "duplicates are acknowledged, too");
}

#[test]
fn the_third_retransmission_is_requested_without_a_pause() {
    let mut publisher = Publisher::new();
    publisher.send(VIDEO, 1, b"v");
    publisher.send(VIDEO, 3, b"v");
    publisher.run(400);
    // libwebrtc ignores requests for a round trip after each retransmission, which its pacer may have delayed.
    let mut answered: Vec<_> = publisher.nacks.iter().map(|(at, _)| *at).collect();
    answered.dedup_by(|at, previous| *at < *previous + 120);
    assert_eq!(answered, [3, 138, 263]);
}

#[test]
fn overtaken_and_restored_packets_are_not_requested() {
    let mut publisher = Publisher::new();
    publisher.send(AUDIO, 1, b"a");
    let redundant = publisher.send(AUDIO, 5, b"a").unwrap();
    publisher.receiver.handle_restored(&redundant, 2);
    publisher.run(2);
    publisher.send(AUDIO, 2, b"a");
    publisher.run(100);
    assert_eq!(publisher.nacks, []);
}

#[test]
fn a_gap_before_another_streams_packet_reveals_the_lost_end_of_a_frame() {
    let mut publisher = Publisher::new();
    publisher.send(VIDEO, 1, b"v");
    publisher.transport_sequence += 1;
    publisher.send(AUDIO, 70, b"a");
    publisher.run(10);
    assert_eq!(publisher.nacks, [(3, 2)]);
    assert!(publisher.send(RTX, 7, &[0, 2, 42]).unwrap().repairs_tail, "the statistics count it as lost");
}

#[test]
fn resent_packets_are_reported_as_lost_unless_their_stream_has_rtx() {
    for (rtx, video_loss) in [(Some(97), (0, 0)), (None, (64, 1))] {
        let mut publisher = Publisher::new();
        publisher.receiver.formats[1].rtx = rtx;
        publisher.receiver.report_at += Duration::from_millis(40);
        for sequence in [1, 3, 4, 2] {
            publisher.run(10);
            publisher.send(AUDIO, sequence, b"a");
            publisher.send(VIDEO, sequence, b"v");
        }
        publisher.run(100);
        let losses: Vec<_> = publisher.reports.iter().map(|block| (block.fraction_lost, block.packets_lost)).collect();
        assert_eq!(losses, [(64, 1), video_loss]);
    }
}

#[test]
fn feedback_reports_loss_and_reordering_and_corrects_itself() {
    let mut publisher = Publisher::new();
    for (sequence, (number, pause)) in (0..).zip([(0, 5), (0xffff, 5), (2, 90), (1, 5), (4, 100)]) {
        publisher.transport_sequence = number;
        publisher.send(AUDIO, sequence, b"a");
        publisher.run(pause);
    }
    let first = [(0xffff, Some(5)), (0, Some(0)), (1, None), (2, Some(10))];
    assert_eq!(publisher.arrivals, [&first[..], &[(1, Some(100)), (4, Some(105))]].concat());
}

#[test]
fn a_layer_follows_the_ssrc_of_its_media() {
    let mut publisher = Publisher::new();
    assert!(!publisher.receiver.request_keyframe(publisher.now(), "v".into(), None));
    assert!(publisher.send((96, 2, None), 1, b"v").is_none(), "the SSRC is unknown");
    assert!(publisher.send(VIDEO, 2, b"v").is_some() && publisher.send((96, 2, None), 3, b"v").is_some());
    assert!(publisher.send((96, 4, VIDEO.2), 2, b"v").is_some(), "a new SSRC has its own sequence numbers");
    assert!(publisher.send(VIDEO, 4, b"v").is_none(), "a late packet of the old SSRC");
    assert!(publisher.send(RTX, 899, &[0x70, 0, 42]).is_none(), "a late retransmission for the old SSRC");
    assert!(publisher.send((96, 4, None), 3, b"v").is_some());
    assert!(publisher.send((96, 3, VIDEO.2), 900, b"").is_none(), "padding on the RTX stream");
    assert!(publisher.receiver.request_keyframe(publisher.now(), "v".into(), None));
    publisher.run(10);
    assert_eq!((publisher.keyframe_requests, publisher.nacks), (vec![4], vec![]));
}

#[test]
fn a_rid_selects_the_simulcast_layer_and_padding_is_removed() {
    let mut publisher = Publisher::new();
    publisher.receiver.layers.insert("v".into(), &["l".into(), "h".into()]);
    let mut send = |rid, payload: &[u8]| {
        let header = [0xb0, 96, 0, 1, 0, 0, 0, 0, 0, 0, 0, rid, 0xbe, 0xde, 0, 1, 0x40, b'v', 0x50, rid];
        let packet = publisher.receiver.handle_packet(publisher.now(), &Header::read(&header)?, 1, payload.into())?;
        Some((packet.rid?, packet.payload.to_vec()))
    };
    assert_eq!(send(b'h', &[7, 0, 2]), Some(("h".into(), vec![7])));
    assert_eq!(send(b'x', &[7, 0, 2]), None);
    assert_eq!(send(b'l', &[7, 0, 4]), None, "more padding than payload");
}

/// A publisher of 1,000-byte packets behind a traffic policer and a lossy link.
struct Uplink {
    publisher: Publisher,
    random: Random,
    loss_percent: u64,
    policer_kbps: u64,
    /// The bits that the policer would let pass now.
    tokens: u64,
}

impl Uplink {
    const PACKET_BITS: u64 = 8_000;

    fn new(seed: u64, loss_percent: u64, policer_kbps: u64) -> Self {
        Self { publisher: Publisher::new(), random: Random::seeded(seed), loss_percent, policer_kbps, tokens: 0 }
    }

    /// Sends for some time, and returns the number of losses in the transport-wide feedback of the last second.
    fn reported_losses(&mut self, kbps: u64, seconds: u64) -> usize {
        let Self { publisher, tokens, .. } = self;
        let interval = Self::PACKET_BITS / kbps;
        for _ in 0..seconds {
            publisher.arrivals.clear();
            for _ in 0..1_000 / interval {
                *tokens = (*tokens + self.policer_kbps * interval).min(10 * Self::PACKET_BITS);
                let rest = tokens.checked_sub(Self::PACKET_BITS);
                *tokens = rest.unwrap_or(*tokens);
                if rest.is_some() && self.random.next() % 100 >= self.loss_percent {
                    publisher.send(VIDEO, publisher.transport_sequence.into(), &[0; 1_000]);
                } else {
                    publisher.transport_sequence += 1;
                }
                publisher.run(interval);
            }
        }
        publisher.arrivals.iter().filter(|(_, at)| at.is_none()).count()
    }

    /// An uplink whose loss of 20 % has stayed at a lower bitrate.
    fn with_random_loss(seed: u64) -> Self {
        let mut uplink = Self::new(seed, 20, 20_000);
        assert!(uplink.reported_losses(2_000, 3) > 20, "so far, it could be congestion");
        assert_eq!(uplink.reported_losses(1_000, 3), 0, "seed {seed}");
        uplink
    }
}

#[test]
fn random_loss_is_left_out_of_transport_feedback_for_half_a_minute() {
    for seed in 0..5 {
        let mut uplink = Uplink::with_random_loss(seed);
        assert_eq!(uplink.reported_losses(2_000, 20), 0, "seed {seed}");
        assert!(uplink.publisher.reports.last().unwrap().fraction_lost > 25, "receiver reports still show it");
        assert!(uplink.reported_losses(2_000, 10) > 20, "seed {seed}");
    }
}

#[test]
fn a_varying_bitrate_keeps_confirming_random_loss() {
    let mut uplink = Uplink::with_random_loss(0);
    for second in 0..45 {
        assert_eq!(uplink.reported_losses(if second % 5 == 4 { 1_000 } else { 2_000 }, 1), 0, "second {second}");
    }
}

#[test]
fn all_arrivals_are_reported_when_there_are_more_gaps_than_messages() {
    let Uplink { mut publisher, .. } = Uplink::with_random_loss(0);
    publisher.run(100);
    publisher.arrivals.clear();
    for _ in 0..500 {
        publisher.transport_sequence += u16::from(publisher.transport_sequence.is_multiple_of(5));
        publisher.send(VIDEO, publisher.transport_sequence.into(), b"v");
    }
    publisher.run(100);
    assert_eq!(publisher.arrivals.iter().filter(|(_, at)| at.is_some()).count(), 500);
}

#[test]
fn the_loss_at_a_policer_is_reported_while_the_bitrate_or_the_capacity_falls() {
    let mut uplink = Uplink::new(0, 0, 0);
    for (kbps, policer_kbps) in [(2_000, 1_400), (1_600, 1_400), (1_600, 850), (1_000, 850), (1_000, 600), (800, 600)] {
        uplink.policer_kbps = policer_kbps;
        for _ in 0..3 {
            assert!(uplink.reported_losses(kbps, 1) > 0, "{kbps} kbit/s through {policer_kbps}");
            assert!(!uplink.publisher.receiver.arrivals.random_loss.is_detected());
        }
    }
}

#[test]
fn congestion_on_top_of_random_loss_is_reported() {
    for seed in 0..5 {
        let mut uplink = Uplink::with_random_loss(seed);
        uplink.policer_kbps = 1_500;
        assert!(uplink.reported_losses(2_000, 3) > 50, "seed {seed}");
    }
}

#[test]
fn requests_stay_frequent_only_under_random_loss() {
    let requests = |mut uplink: Uplink| {
        uplink.reported_losses(1_000, 2);
        let nacks = uplink.publisher.nacks;
        let (_, lost) = nacks[nacks.partition_point(|(at, _)| at + 1_000 < uplink.publisher.time)];
        nacks.iter().filter(|(_, sequence)| *sequence == lost).count()
    };
    assert!(requests(Uplink::with_random_loss(0)) > 2 * requests(Uplink::new(0, 0, 800)));
}

#[test]
fn reports_hide_the_round_trip_only_under_moderate_loss() {
    for (loss_percent, hidden_ms) in [(0, 0), (1, 0), (10, 95), (30, 0)] {
        let mut uplink = Uplink::new(0, loss_percent, 20_000);
        uplink.reported_losses(2_000, 3);
        let Publisher { receiver, reports, time, .. } = &mut uplink.publisher;
        let now = receiver.epoch + Duration::from_millis(*time);
        receiver.layers.all[1].stream.as_mut().unwrap().sender_report = Some((1 << 32, now));
        (receiver.report_at, receiver.feedback_at) = (now, Some(now));
        reports.clear();
        for datagram in receiver.poll_rtcp(now, ROUND_TRIP) {
            uplink.publisher.read(&datagram);
        }
        let expected = rtcp::delay_units(Duration::from_millis(hidden_ms));
        assert_eq!(uplink.publisher.reports[0].since_last_report, expected, "at {loss_percent} %");
    }
}

proptest! {
    #[test]
    fn any_numbering_gives_a_few_small_datagrams_and_leaves_no_timer(
        packets in proptest::collection::vec((0..3_usize, 0..3_000_u64, 0..3_000_u16, any::<[u8; 2]>()), 0..200),
    ) {
        let mut publisher = Publisher::new();
        for (sender, sequence, number, payload) in packets {
            publisher.transport_sequence = number;
            publisher.send([AUDIO, VIDEO, RTX][sender], sequence, &payload);
            publisher.run(sequence % 2);
        }
        publisher.run(1_200);
        prop_assert_eq!(publisher.receiver.poll_timeout(), None);
    }
}

#[test]
fn lost_video_that_nobody_watches_is_not_requested() {
    for is_watched in [false, true] {
        let mut publisher = Publisher::new();
        publisher.receiver.set_cap(publisher.now(), Some(Cap { bits: 94_000, is_watched }));
        for (sender, sequence) in [(AUDIO, 1), (AUDIO, 3), (VIDEO, 11), (VIDEO, 13)] {
            publisher.send(sender, sequence, b"a");
        }
        publisher.run(10);
        let requested = Vec::from_iter(publisher.nacks.iter().map(|(_, sequence)| *sequence));
        assert_eq!(requested, if is_watched { &[2, 12][..] } else { &[2] });
    }
}
