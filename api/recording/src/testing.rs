//! Frames and indexes for the unit tests.

use std::ops::Range;

use plenary_model::{ParticipantId, Source};
use uuid::Uuid;

use crate::codec::Codec;
use crate::file::{Piece, TrackFile};
use crate::frame::{Frame, Setup};
use crate::index::{Format, Fragment, PartIndex, Span, Stream, TrackInfo};
use crate::part::PartWriter;
use crate::recording::RecordingIndex;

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
    track(participant, Source::Camera)
}

pub(crate) fn track(participant: u128, source: Source) -> TrackInfo {
    TrackInfo { participant: ParticipantId::from_uuid(Uuid::from_u128(participant)), source }
}

/// A recording with the content of its parts.
pub(crate) struct Recorded {
    pub(crate) index: RecordingIndex,
    parts: Vec<Vec<u8>>,
}

impl Recorded {
    /// Records who sent what, and when. Video has ten frames a second, which [`marks`] finds, and every twentieth is a keyframe.
    pub(crate) fn of(parts: &[Range<u64>], sent: &[(u128, Source, Range<u64>)]) -> Self {
        let mut frames = Vec::new();
        for (who, source, time) in sent.iter().cloned() {
            let is_audio = source == Source::Microphone;
            let frame = |time_ms: u64| {
                let data = format!("<frame {who} {time_ms}>").into_bytes();
                let video = Frame { data, ..picture(time_ms, (time_ms - time.start).is_multiple_of(2_000)) };
                (track(who, source), if is_audio { speech(time_ms, true) } else { video })
            };
            frames.extend(time.clone().step_by(if is_audio { 20 } else { 100 }).map(frame));
        }
        Self::from_frames(parts, &frames)
    }

    pub(crate) fn from_frames(parts: &[Range<u64>], frames: &[(TrackInfo, Frame)]) -> Self {
        let part = |time: &Range<u64>| {
            let mut writer = PartWriter::new(time.start);
            let within = frames.iter().filter(|(_, frame)| time.contains(&frame.time_ms));
            within.for_each(|(track, frame)| writer.push(*track, frame));
            writer.finish(time.end)
        };
        let (parts, indexes): (Vec<_>, Vec<_>) = parts.iter().map(part).unzip();
        let numbered = (0..).zip(&parts).zip(indexes).map(|((number, part), index)| (number, part.len() as u64, index));
        Self { index: RecordingIndex::join(numbered.collect()), parts }
    }

    pub(crate) fn read(&self, piece: &Piece) -> Vec<u8> {
        match piece {
            Piece::Bytes(bytes) => bytes.clone(),
            Piece::Part { number, range } => {
                let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).expect("a small part"));
                self.parts[*number as usize][start..end].to_vec()
            }
        }
    }

    pub(crate) fn read_file(&self, file: &TrackFile) -> Vec<u8> {
        file.read(0..u64::MAX).iter().flat_map(|piece| self.read(piece)).collect()
    }
}

/// The sender and the time of each video frame from [`Recorded::of`] in these bytes.
pub(crate) fn marks(bytes: &[u8]) -> Vec<(u128, u64)> {
    let mark = |rest: &str| {
        let (who, time_ms) = rest.split_once('>')?.0.split_once(' ')?;
        Some((who.parse().ok()?, time_ms.parse().ok()?))
    };
    String::from_utf8_lossy(bytes).split("<frame ").filter_map(mark).collect()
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
