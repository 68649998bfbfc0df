//! Packets for the unit tests.

use std::sync::Arc;
use std::time::Instant;

use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::temporal::Temporal;

/// The start of a test's virtual clock.
#[expect(clippy::disallowed_methods, reason = "an Instant can't be made otherwise; tests count from here")]
pub(crate) fn start() -> Instant {
    Instant::now() + std::time::Duration::from_secs(3_600)
}

/// A VP8 packet with a complete frame. Every tenth packet (0, 10, …) is a keyframe of 640 by 360 pixels.
pub(crate) fn packet(sequence: u64) -> Packet {
    let keyframe = sequence.is_multiple_of(10);
    let payload: &[u8] = if keyframe {
        &[0x10, 0x30, 0x00, 0x00, 0x9d, 0x01, 0x2a, 0x80, 0x02, 0x68, 0x01, 7]
    } else {
        &[0x10, 0x31, 0x00, 0x00, 7]
    };
    Packet {
        sequence,
        rtp_time: sequence * 3_000,
        capture: start(),
        origin_capture: 0,
        lag: Lag::NONE,
        marker: true,
        codec: Codec::Vp8,
        keyframe,
        temporal: Temporal::default(),
        down_switch: false,
        audio_level: None,
        voice: None,
        payload: Arc::from(payload),
    }
}

/// An Opus packet with 20 ms of speech.
pub(crate) fn sound(sequence: u64) -> Packet {
    Packet {
        rtp_time: sequence * 960,
        marker: false,
        codec: Codec::Opus,
        keyframe: true,
        audio_level: Some(30),
        // RFC 6716 §3.1: configuration 31 (CELT, 20 ms), mono, one frame.
        payload: Arc::from([0xf8, 0xff, 0xfe]),
        ..packet(sequence)
    }
}
