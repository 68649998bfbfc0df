use str0m::crypto::dtls::SrtpProfile;

use super::*;
use crate::packet_cache::MAX_PACKETS;
use crate::session::egress::outbox::Outbox;
use crate::session::{RtcTemplate, generate_certificate};
use crate::srtp::Sealer;
use crate::srtp::keys::SrtpKeys;
use crate::testing::start;

const SSRC: u32 = 1;
const RTX_SSRC: u32 = 2;
const INTERVAL: Duration = Duration::from_millis(50);

/// A video stream that has sent these packets at `now`.
fn stream(now: Instant, sequences: impl Iterator<Item = u64>) -> Stream {
    let (mut rtc, mid) = (RtcTemplate::new(generate_certificate(), Vec::new()).build(now), Mid::from("cam"));
    rtc.direct_api().declare_media(mid, str0m::media::MediaKind::Video);
    rtc.direct_api().declare_stream_tx(SSRC.into(), Some(RTX_SSRC.into()), mid, None);
    let mut stream = Stream::take_over(&mut rtc, mid, MediaKind::Video, None).unwrap();
    for sequence in sequences {
        let header = Rewritten {
            sequence,
            timestamp: 0,
            marker: true,
            first_of_layer: false,
            first_of_source: false,
            counters: None,
            empty: false,
        };
        let format = PayloadFormat { codec: Codec::Vp8, pt: 96, rtx: Some(97), red: None };
        let sent = Sent { header, csrc: 0, format, payload: Arc::from([0; 9]), at: now, retransmitted_at: None };
        stream.record(sent, false);
    }
    stream
}

#[test]
fn retransmissions_carry_the_mid_after_the_first_report() {
    let mut stream = stream(start(), 0..1);
    (stream.extensions.mid, stream.report) = (Some(4), Some(ReportBlock::default()));
    let has_mid = |ssrc| {
        let fixed = FixedHeader { pt: 96, marker: false, sequence: 0, timestamp: 0, ssrc, csrc: 0 };
        stream.header(&fixed, 0, None).finish().windows(3).any(|bytes| bytes == b"cam")
    };
    assert_eq!([SSRC, RTX_SSRC].map(has_mid), [false, true]);
}

#[test]
fn a_repeated_nack_is_ignored_while_its_answer_is_in_flight() {
    let now = start();
    let mut stream = stream(now, 0..1);
    stream.raw_packets.keep(now, 1, &[0; 9]);
    for sequence in [0, 1] {
        assert_eq!(
            [now, now, now + INTERVAL].map(|now| stream.request(now, sequence, INTERVAL, 1)),
            [true, false, true]
        );
        assert!(!stream.request(now + 2 * INTERVAL, sequence, INTERVAL, 2_000), "that would be more than is allowed");
    }
}

#[test]
fn a_packet_that_is_gone_at_its_first_nack_needs_one_keyframe() {
    let now = start();
    let later = now + 2 * MAX_HISTORY_AGE;
    let mut slow = stream(now, 0..10);
    assert!(!slow.give_up_after_outage(now, 2) && slow.request(now, 2, INTERVAL, 1));
    assert!(!slow.give_up_after_outage(later, 2), "it was requested in time");
    assert!(!slow.give_up_after_outage(later, 515), "it has not been sent");
    assert_eq!([3, 4].map(|sequence| slow.give_up_after_outage(later, sequence)), [true, false]);

    let mut fast = stream(now, [3, 4, 3 + MAX_PACKETS as u64].into_iter());
    assert!(fast.give_up_after_outage(now, 3), "it was overwritten");
    assert!(!fast.request(now, 4, INTERVAL, 1));

    let mut grown = stream(now, 0..1);
    let first = grown.find(now, 0).unwrap().clone();
    for sequence in 1..=40 {
        grown.record(Sent { header: Rewritten { sequence, ..first.header }, at: later, ..first.clone() }, false);
    }
    assert!(!grown.give_up_after_outage(later, 41), "it has not been sent");
    assert!(grown.give_up_after_outage(later, 0), "it was overwritten before the history grew");
}

#[test]
fn a_repeated_index_leaves_nothing_to_send_but_a_retransmission_does() {
    let now = start();
    let mut sealer = Sealer::new(&SrtpKeys::new(&[0; 56], SrtpProfile::AEAD_AES_128_GCM, false).unwrap());
    let (mut stream, mut out) = (stream(now, 0..1), Outbox::new(now));
    let sent = stream.find(now, 0).unwrap().clone();
    assert!(!out.put(now, &mut sealer, &stream, &sent, None, None).is_empty());
    assert_eq!(out.trains.take().count(), 1);
    assert!(out.put(now, &mut sealer, &stream, &sent, None, None).is_empty());
    out.trains.remove_empty();
    assert_eq!(out.trains.take().count(), 0);
    (0..3).for_each(|_| out.retransmit(now, &mut sealer, &mut stream, &sent));
    assert_eq!(out.trains.take().map(|train| train.datagrams().len()).sum::<usize>(), 3);
    assert_eq!(sealer.take_refused(), 1);
}

#[test]
fn padding_keeps_a_frame_in_one_train_for_clients_that_get_probes() {
    let now = start();
    let trains = [Some(3), None].map(|transport_sequence| {
        let mut sealer = Sealer::new(&SrtpKeys::new(&[0; 56], SrtpProfile::AEAD_AES_128_GCM, false).unwrap());
        let (mut stream, mut out) = (stream(now, 0..3), Outbox::new(now));
        (stream.extensions.transport_sequence, out.longest_payload) = (transport_sequence, 10);
        for (sequence, length) in [(0, 9), (1, 10), (2, 10)] {
            let sent = Sent { payload: vec![0; length].into(), ..stream.find(now, sequence).unwrap().clone() };
            out.put(now, &mut sealer, &stream, &sent, None, None);
        }
        out.trains.take().count()
    });
    assert_eq!(trains, [1, 2]);
}
