//! Frames and indexes for the unit tests.

use plenary_model::{ParticipantId, Source};
use uuid::Uuid;

use crate::codec::Codec;
use crate::frame::{Frame, Setup};
use crate::index::{Format, Fragment, PartIndex, Span, Stream, TrackInfo};

/// A VP8 frame of four bytes.
pub(crate) fn picture(time_ms: u64, keyframe: bool) -> Frame {
    let setup = if keyframe { Setup { width: 640, height: 360, bytes: Vec::new() } } else { Setup::default() };
    Frame { time_ms, audio_samples: 0, codec: Codec::Vp8, keyframe, speech: false, data: vec![7; 4], setup }
}

/// An audio frame of 20 ms.
pub(crate) fn speech(time_ms: u64, speech: bool) -> Frame {
    let setup = Setup { bytes: vec![1], ..Setup::default() };
    Frame {
        time_ms,
        audio_samples: 960,
        codec: Codec::Opus,
        keyframe: true,
        speech,
        data: vec![0xf8, 0xff, 0xfe],
        setup,
    }
}

/// The camera of the participant with this number.
pub(crate) fn camera(participant: u128) -> TrackInfo {
    TrackInfo { participant: ParticipantId::from_uuid(Uuid::from_u128(participant)), source: Source::Camera }
}

/// The index of a part with one track of five bytes.
pub(crate) fn index() -> PartIndex {
    let fragment =
        Fragment { length: 5, start_ms: 6_001, last_ms: 5_900, duration_ms: 5_933, frames: 178, keyframe: true };
    let stream = Stream {
        info: camera(1),
        format: Format { codec: Codec::H264, width: 1_280, height: 720, setups: vec![vec![1, 2, 3]] },
        offset: 0,
        checksum: crc32fast::hash(b"media"),
        fragments: vec![fragment],
        speech: vec![Span { start_ms: 7_000, end_ms: 8_500 }],
    };
    PartIndex { span: Span { start_ms: 6_000, end_ms: 12_000 }, streams: vec![stream], whiteboards: Vec::new() }
}
