#![expect(clippy::disallowed_methods, reason = "a test needs some instant to start from")]

use proptest::prelude::*;
use uuid::Uuid;

use super::*;

fn room() -> RoomId {
    RoomId::from_uuid(Uuid::from_u128(77))
}

fn track(source: Source) -> TrackId {
    TrackId { session: SessionId::from_uuid(Uuid::from_u128(5)), source }
}

fn layer(source: Source, layer: u8) -> LayerId {
    LayerId { track: track(source), layer }
}

fn packet(capture: Instant) -> Packet {
    Packet {
        sequence: 0x1234_5678_9abc,
        rtp_time: 0x00ab_cdef_0123,
        capture,
        origin_capture: 77_000_000,
        lag: Lag::NONE,
        marker: true,
        codec: Codec::Vp8,
        keyframe: true,
        temporal: Temporal { layer: 2, switch_up: SwitchUp::Here },
        down_switch: true,
        audio_level: None,
        voice: None,
        payload: vec![1, 2, 3].into(),
    }
}

#[test]
fn every_frame_decodes_to_what_was_encoded() {
    let now = Instant::now();
    let audio = Packet {
        codec: Codec::Opus,
        temporal: Temporal::default(),
        down_switch: false,
        audio_level: Some(33),
        voice: Some(false),
        ..packet(now)
    };
    let shape = LayerShape {
        size: Size { width: 1_280, height: 720 },
        bitrate: 1_700_000,
        temporal_savings: [60, 40],
        active: true,
        is_withheld: false,
        alternative: None,
    };
    let budgets = [Budget::default(), Budget { subscribers: 1, bits: 600_000, only_tapped: false }, Budget::ANY];
    let tapped = Budget { only_tapped: true, ..Budget::default() };
    let frames = [
        Frame::Pull { room: room(), layer: layer(Source::Microphone, 0), handle: 0x0200_0001, continues: false },
        Frame::Release { room: room(), layer: layer(Source::ScreenAudio, 0), handle: 9 },
        Frame::Keyframe { room: room(), layer: layer(Source::Screen, 1) },
        Frame::Media { handle: 0x0300_0007, packet: packet(now) },
        Frame::Media { handle: 1, packet: audio },
        Frame::Nack { room: room(), layer: layer(Source::Camera, 2), handle: 3, sequences: vec![1, 1 << 40] },
        Frame::Shapes { room: room(), track: track(Source::Camera), shapes: vec![shape, LayerShape::default()] },
        Frame::Budgets { room: room(), track: track(Source::Screen), budgets },
        Frame::Message { room: room(), message: Message { lane: Lane::Reliable, contents: vec![1, 2].into() } },
        Frame::Message { room: room(), message: Message { lane: Lane::Lossy, contents: Vec::new().into() } },
        Frame::Pull { room: room(), layer: layer(Source::Camera, 1), handle: 5, continues: true },
        Frame::Via { room: room(), track: track(Source::Camera), nodes: vec![NodeId::new(3), NodeId::new(1 << 40)] },
        Frame::Budgets { room: room(), track: track(Source::Screen), budgets: [tapped, Budget::default(), tapped] },
    ];
    let mut written = String::new();
    for frame in frames {
        let mut bytes = Vec::new();
        encode(&frame, &mut bytes);
        bytes.iter().for_each(|byte| written += &format!("{byte:02x}"));
        written.push('\n');
        assert_eq!(decode(&bytes, now), Ok(frame));
    }
    // Released versions read and write exactly these frames, except for the last three.
    assert_eq!(written, include_str!("frames.txt"), "released frames have changed");
}

#[test]
fn a_shape_names_its_alternative_codec() {
    for active in [false, true] {
        let shapes =
            [None, Some(Codec::Av1)].map(|alternative| LayerShape { active, alternative, ..Default::default() });
        let (frame, mut bytes) =
            (Frame::Shapes { room: room(), track: track(Source::Screen), shapes: shapes.into() }, Vec::new());
        encode(&frame, &mut bytes);
        assert_eq!(bytes.last(), Some(&(0x40 | u8::from(active))));
        assert_eq!(decode(&bytes, Instant::now()), Ok(frame));
    }
}

#[test]
fn every_layer_of_every_source_can_be_named() {
    for (source, number) in Source::all().flat_map(|source| [0, 1, 2].map(|number| (source, number))) {
        let (frame, mut bytes) = (Frame::Keyframe { room: room(), layer: layer(source, number) }, Vec::new());
        encode(&frame, &mut bytes);
        assert_eq!(decode(&bytes, Instant::now()), Ok(frame));
    }
}

#[test]
fn a_frame_names_its_target_worker() {
    let mut bytes = Vec::new();
    encode(&Frame::Media { handle: 0x0300_0007, packet: packet(Instant::now()) }, &mut bytes);
    assert_eq!(bytes.len(), MEDIA_HEADER + 3);
    assert_eq!(route(&bytes, 4), Some(3));
    assert_eq!(route(&bytes, 3), None);
    bytes.clear();
    encode(&Frame::Keyframe { room: room(), layer: layer(Source::Camera, 0) }, &mut bytes);
    assert_eq!(route(&bytes, 8), Some(ingress_worker(room(), 8)));
    assert_eq!(route(&[], 8), None);
}

/// A 600 kbit/s camera at 30 frames/s, and Opus at 50 packets/s of 80 bytes, as browsers send them.
#[test]
fn relay_overhead_is_at_most_five_percent() {
    let now = Instant::now();
    let (mut published, mut relayed) = (0, 0);
    for (codec, packets, payload) in [(Codec::Vp8, 90, 830), (Codec::Opus, 50, 80)] {
        // The RFC 3550 header and the RFC 8285 extensions: profile, mid, transport-wide sequence number, and the audio
        // level.
        let header = 12 + if codec == Codec::Opus { 12 } else { 8 };
        let packet = Packet { codec, payload: vec![0; payload].into(), ..packet(now) };
        let mut bytes = Vec::new();
        encode(&Frame::Media { handle: 1, packet }, &mut bytes);
        published += packets * (header + payload);
        relayed += packets * bytes.len();
    }
    assert!(relayed * 100 <= published * 105, "{relayed} of {published}");
}

#[test]
fn an_unknown_version_is_reported() {
    assert_eq!(decode(&[0x24, 0], Instant::now()), Err(FrameError::Version(2)));
    assert_eq!(decode(&[], Instant::now()), Err(FrameError::Short));
}

proptest! {
    #[test]
    fn arbitrary_bytes_do_not_panic(bytes in proptest::collection::vec(any::<u8>(), 0..200), workers in 0_u16..300) {
        let _ = decode(&bytes, Instant::now());
        let _ = route(&bytes, workers);
    }

    #[test]
    fn arbitrary_known_frames_do_not_panic(kind in 0_u8..11, body in proptest::collection::vec(any::<u8>(), 0..500)) {
        let mut bytes = vec![VERSION << 4 | kind];
        bytes.extend(body);
        if let Ok(frame) = decode(&bytes, Instant::now()) {
            let mut again = Vec::new();
            encode(&frame, &mut again);
            prop_assert_eq!(decode(&again, Instant::now()).is_ok(), true);
        }
    }
}

#[test]
fn a_packet_keeps_its_lag_when_its_capture_time_wraps() {
    let (now, mut bytes) = (Instant::now(), Vec::new());
    let late =
        |origin_capture| Frame::Media { handle: 1, packet: Packet { lag: Lag::MAX, origin_capture, ..packet(now) } };
    encode(&late((5 << 42) + 7), &mut bytes);
    assert_eq!(decode(&bytes, now), Ok(late(7)));
}
