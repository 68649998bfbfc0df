//! Records the payloads of clients.

use std::time::Duration;

use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::picture;
use plenary_directory::model::{ParticipantId, Source};
use plenary_recorder::Depacketizer;
use plenary_recording::{PartIndex, PartWriter, RecordingIndex, TrackInfo};
use uuid::Uuid;

use crate::clock::START;
use crate::pieces::pieces;

/// Flags in the kind of a piece: its packet ends a frame, begins a new frame, or follows a lost packet.
const MARKER: u8 = 1;
const NEXT_FRAME: u8 = 2;
const LOSS: u8 = 4;

/// Checks that the recording reads back with ordered times. The first byte selects the codec; each piece is a payload.
pub fn recording(data: &[u8]) {
    let Some((&codec, payloads)) = data.split_first() else { return };
    let codec = Codec::ALL[usize::from(codec) % Codec::ALL.len()];
    let source = if codec.is_audio() { Source::Microphone } else { Source::Camera };
    let track = TrackInfo { participant: ParticipantId::from_uuid(Uuid::nil()), source };
    let (mut depacketizer, mut writer) = (Depacketizer::new(*START), PartWriter::new(0));
    let (mut sequence, mut frame, mut last) = (0, 0, None);
    for (kind, payload) in pieces(payloads) {
        sequence += 1 + u64::from(kind & LOSS != 0);
        frame += u32::from(kind & NEXT_FRAME != 0);
        let packet = Packet {
            sequence,
            rtp_time: u64::from(frame) * 9_000,
            capture: *START + Duration::from_millis(100) * frame,
            origin_capture: 0,
            lag: Lag::NONE,
            marker: kind & MARKER != 0,
            codec,
            keyframe: picture::starts_keyframe(codec, payload),
            temporal: picture::temporal(codec, payload).unwrap_or_default(),
            down_switch: false,
            audio_level: Some(30),
            voice: None,
            payload: payload.into(),
        };
        for frame in depacketizer.push(&packet) {
            assert!(last < Some(frame.time_ms));
            last = Some(frame.time_ms);
            writer.push(track, &frame);
        }
    }
    let (part, index) = writer.finish(60_000);
    assert_eq!(PartIndex::decode(&part), Ok(index.clone()));
    assert_eq!(index.check(&part), Ok(()));
    let recording = RecordingIndex::join(vec![(0, part.len() as u64, index)]);
    assert_eq!(recording.tracks().len(), usize::from(last.is_some()), "everything that was recorded can be played");
    assert!(recording.tracks().iter().all(|track| !track.file().is_empty()));
}
