//! The order of a link's queue, and its parity. `tests/scenarios/links.rs` tests the rate and the layers.

use plenary_codec::packet::{Codec, Packet};
use plenary_model::{RoomId, SessionId, Source, TrackId};
use uuid::Uuid;

use super::*;
use crate::layer::{LayerId, LayerShape};
use crate::message::{Lane, Message};
use crate::testing::{audio, start};

const CAMERA: u32 = 1;
const SCREEN: u32 = 2;
const OTHER_ROOM: u32 = 3;
const MICROPHONE: u32 = 4;

fn room(handle: u32) -> RoomId {
    RoomId::from_uuid(Uuid::from_u128((handle == OTHER_ROOM).into()))
}

fn layer(handle: u32) -> LayerId {
    let source = if handle == SCREEN { Source::Screen } else { Source::Camera };
    LayerId::lowest(TrackId { session: SessionId::from_uuid(Uuid::nil()), source })
}

/// A link whose peer pulls three layers.
struct Sender {
    link: Link,
    now: Instant,
    /// The frames for the peer, and those for the workers.
    sent: Vec<Frame>,
    delivered: Vec<Frame>,
}

impl Sender {
    /// It sends a packet of video in about 90 ms, and is busy with its first.
    fn narrow() -> Self {
        let (now, sent, delivered) = (start(), Vec::new(), Vec::new());
        let mut sender = Self { link: Link::new(now), now, sent, delivered };
        for handle in [CAMERA, SCREEN, OTHER_ROOM] {
            let pull = Frame::Pull { room: room(handle), layer: layer(handle), handle, continues: false };
            sender.link.handle_incoming(now, Reliability::Reliable, encoded(&pull));
        }
        sender.link.set_cap(Some(100_000));
        sender.video(CAMERA, 0, 0, true);
        sender.run(Duration::ZERO);
        sender.delivered.clear();
        sender
    }

    fn push(&mut self, frame: &Frame) {
        self.link.handle_outgoing(self.now, frame.reliability(), encoded(frame));
    }

    fn video(&mut self, handle: u32, sequence: u64, rtp_time: u64, keyframe: bool) {
        let (codec, payload) = (Codec::Vp8, vec![7; 1_000].into());
        let packet = Packet { codec, keyframe, payload, audio_level: None, ..audio(sequence, rtp_time, self.now) };
        self.push(&Frame::Media { handle, packet });
    }

    /// Returns the handle and the sequence number of each packet that has left.
    fn run(&mut self, time: Duration) -> Vec<(u32, u64)> {
        let end = self.now + time;
        loop {
            while let Some(output) = self.link.poll_output(self.now) {
                match output {
                    LinkOutput::Send(_, bytes) => self.sent.extend(wire::decode(&bytes, self.now)),
                    LinkOutput::Deliver(_, bytes) => self.delivered.extend(wire::decode(&bytes, self.now)),
                }
            }
            let Some(next) = self.link.poll_timeout(self.now).filter(|at| *at <= end) else { break };
            self.now = next;
        }
        self.now = end;
        let packet =
            |frame| if let Frame::Media { handle, packet } = frame { Some((handle, packet.sequence)) } else { None };
        self.sent.extract_if(.., |frame| matches!(frame, Frame::Media { .. })).filter_map(packet).collect()
    }
}

#[test]
fn speech_goes_first_then_repairs_screens_and_cameras() {
    let mut sender = Sender::narrow();
    sender.video(CAMERA, 1, 1, false);
    sender.video(SCREEN, 1, 1, true);
    sender.video(CAMERA, 0, 0, true);
    sender.push(&Frame::Media { handle: MICROPHONE, packet: audio(1, 0, sender.now) });
    assert_eq!(sender.run(Duration::ZERO), [(MICROPHONE, 1)]);
    assert_eq!(sender.run(Duration::from_secs(1)), [(CAMERA, 0), (SCREEN, 1), (CAMERA, 1)]);
}

#[test]
fn a_packet_out_of_order_is_no_repair_and_a_late_one_is_not_repeated() {
    let mut sender = Sender::narrow();
    sender.link.set_round_trip(Duration::from_secs(2));
    for sequence in [2, 1, 2] {
        sender.video(CAMERA, sequence, 1, false);
    }
    assert_eq!(sender.run(Duration::from_secs(1)), [(CAMERA, 1), (CAMERA, 2)]);
    sender.video(CAMERA, 1, 1, false);
    assert_eq!(sender.run(Duration::from_secs(2)), [], "the request has crossed the packet");
    sender.video(CAMERA, 1, 1, false);
    assert_eq!(sender.run(Duration::ZERO), [(CAMERA, 1)]);
}

#[test]
fn neither_the_screen_nor_the_messages_of_a_room_hold_up_another() {
    let mut sender = Sender::narrow();
    let message = Message { lane: Lane::Reliable, contents: vec![1; 1_000].into() };
    for sequence in 0..20 {
        sender.video(SCREEN, sequence, 0, sequence == 0);
        sender.push(&Frame::Message { room: room(SCREEN), message: message.clone() });
    }
    sender.video(OTHER_ROOM, 0, 0, true);
    assert_eq!(sender.run(Duration::from_millis(400)), [(OTHER_ROOM, 0)]);
    sender.run(Duration::from_secs(3));
    assert_eq!(sender.sent.iter().filter(|frame| matches!(frame, Frame::Message { .. })).count(), 20);
}

#[test]
fn reliable_messages_pass_while_speech_fills_the_link() {
    let mut sender = Sender::narrow();
    sender.link.set_cap(Some(10_000));
    sender
        .push(&Frame::Message { room: room(CAMERA), message: Message { lane: Lane::Reliable, contents: [1].into() } });
    for sequence in 0..20 {
        sender.push(&Frame::Media { handle: MICROPHONE, packet: audio(sequence, 0, sender.now) });
        assert_eq!(sender.run(Duration::from_millis(20)), [(MICROPHONE, sequence)]);
    }
    assert!(matches!(sender.sent[..], [Frame::Message { .. }]), "{:?}", sender.sent);
}

#[test]
fn the_burst_of_a_screen_does_not_pause_it() {
    let mut sender = Sender::narrow();
    sender.link.set_cap(Some(1_000_000));
    let shapes = vec![LayerShape { bitrate: 3_000_000, active: true, ..LayerShape::default() }];
    for handle in [CAMERA, SCREEN] {
        sender.push(&Frame::Shapes { room: room(handle), track: layer(handle).track, shapes: shapes.clone() });
    }
    sender.run(Duration::from_secs(1));
    let paused = |frame: &Frame| {
        let Frame::Shapes { track, shapes, .. } = frame else { return None };
        shapes[0].is_withheld.then_some(track.source)
    };
    assert_eq!(Vec::from_iter(sender.sent.iter().filter_map(paused)), [Source::Camera]);
}

/// The link after a second at 8 Mbit/s, a report that is 150 ms late and lacks `missing[0]` packets, and one that lacks
/// `missing[1]`.
fn after_a_stall(missing: [u64; 2]) -> LinkCondition {
    let mut sender = Sender::narrow();
    sender.link.set_cap(None);
    for step in 0..27 {
        let lacks = step.max(24_usize) - 24;
        for packet in 0..40 {
            sender.video(CAMERA, 1 + 40 * step as u64 + packet, step as u64, false);
        }
        let sent = sender.link.sent;
        sender.run(Duration::from_millis(40));
        let (delay, lost) = [(0, 0), (150_000, missing[0]), (150_000, missing[1])][lacks];
        let received =
            Tally { time: sent.time + delay, packets: sent.packets - lost, bytes: sent.bytes - 1_100 * lost };
        let report = Datagram::Report { sent, received, outages: 0 }.encode();
        sender.link.handle_incoming(sender.now, Reliability::Datagram, report.into());
    }
    sender.link.condition()
}

#[test]
fn video_that_a_marker_has_overtaken_is_not_lost() {
    assert_eq!(after_a_stall([30, 0]).estimate, None);
    assert!(after_a_stall([30, 40]).estimate.is_some());
}

#[test]
fn a_stale_frame_is_dropped_whole_and_its_layer_waits_for_a_keyframe() {
    let mut sender = Sender::narrow();
    for sequence in 0..9 {
        sender.video(CAMERA, 1 + sequence, 1 + sequence / 3, false);
    }
    assert_eq!(sender.run(Duration::from_secs(1)), Vec::from_iter((1..=6).map(|sequence| (CAMERA, sequence))));
    assert_eq!(sender.delivered, [Frame::Keyframe { room: room(CAMERA), layer: layer(CAMERA) }]);
    for (sequence, rtp_time, keyframe) in [(10, 4, false), (7, 3, false), (11, 5, true), (12, 6, false), (8, 3, false)]
    {
        sender.video(CAMERA, sequence, rtp_time, keyframe);
    }
    assert_eq!(sender.run(Duration::from_secs(1)), [(CAMERA, 11), (CAMERA, 12)]);
}

#[test]
fn parity_restores_a_burst_of_frames_of_any_length() {
    let (now, mut encoder, mut receiver) = (start(), fec::Encoder::default(), Link::new(start()));
    encoder.set_path(0.05, Duration::from_millis(200));
    let frames: Vec<Bytes> = (0..60_u8).map(|number| vec![number; 1_000 + usize::from(number)].into()).collect();
    let mut datagrams: Vec<Bytes> = frames.iter().map(|frame| encoder.protect(now, frame.clone())).collect();
    datagrams.extend(encoder.poll_parity(encoder.poll_timeout().unwrap()));
    assert!((68..=72).contains(&datagrams.len()), "{}", datagrams.len());
    datagrams.drain(20..28);
    datagrams.into_iter().for_each(|datagram| receiver.handle_incoming(now, Reliability::Datagram, datagram));
    let frame = |output| if let LinkOutput::Deliver(_, frame) = output { frame } else { panic!("{output:?}") };
    let mut delivered: Vec<Bytes> = std::iter::from_fn(|| receiver.poll_output(now)).map(frame).collect();
    delivered.sort();
    assert_eq!(delivered, frames);
}

/// Other releases read these bytes. Add new ones, and change none.
#[test]
fn the_datagrams_of_a_link_keep_their_format() {
    let (sent, received) = (Tally { time: 1, packets: 2, bytes: 3 }, Tally { time: 4, packets: 5, bytes: 6 });
    let place = wire::link::Place { block: 0x0102, index: 3 };
    for (datagram, golden) in [
        (Datagram::Marker(sent), "1b00 000000000001 000000000002 000000000003"),
        (
            Datagram::Report { sent, received, outages: 7 },
            "1b01 000000000001 000000000002 000000000003 000000000004 000000000005 000000000006 0007",
        ),
        (Datagram::Padding(2), "1b02 0000"),
        (Datagram::Protected { place, frame: &[9] }, "1b03 0102 03 09"),
        (Datagram::Parity { place, sources: 4, parities: 5, shard: &[9] }, "1b04 0102 03 04 05 09"),
    ] {
        let digits = golden.replace(' ', "");
        let byte = |at: usize| u8::from_str_radix(&digits[2 * at..2 * at + 2], 16).unwrap();
        let bytes: Vec<u8> = (0..digits.len() / 2).map(byte).collect();
        assert_eq!((&datagram.encode(), Datagram::decode(&bytes).unwrap()), (&bytes, datagram));
    }
}

#[test]
fn arbitrary_datagrams_of_the_link_do_no_harm() {
    let (mut random, mut sender) = (fastrand::Rng::with_seed(1), Sender::narrow());
    let lengths = [18, 38, 7, 9, 39];
    for _ in 0..20_000 {
        let mut datagram = Datagram::Padding(lengths[random.usize(..5)]).encode();
        datagram[1] = random.u8(..6);
        let highest = [1, 4, u8::MAX][random.usize(..3)];
        datagram[2..].fill_with(|| random.u8(..=highest));
        sender.link.handle_incoming(sender.now, Reliability::Datagram, datagram.into());
        sender.run(Duration::from_millis(1));
    }
    sender.push(&Frame::Media { handle: MICROPHONE, packet: audio(1, 0, sender.now) });
    assert_eq!(sender.run(Duration::ZERO), [(MICROPHONE, 1)]);
}
