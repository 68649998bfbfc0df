use std::f32::consts::TAU;

use plenary_model::Source;

use super::*;
use crate::frame::Frame;
use crate::index::TrackInfo;
use crate::testing::{Recorded, speech, track};

const PARTS: [Range<u64>; 3] = [0..6_100, 6_100..12_200, 12_200..18_000];

/// A microphone that is open all the time, and has a tone while its owner speaks.
struct Voice {
    hertz: u16,
    spoken: Range<u64>,
    packet_ms: u16,
    bits_per_second: i32,
    /// How much later each second of samples is captured, as with a slow clock.
    drift_ms: i64,
}

const fn voice(hertz: u16, spoken: Range<u64>) -> Voice {
    Voice { hertz, spoken, packet_ms: 20, bits_per_second: 32_000, drift_ms: 0 }
}

impl Voice {
    fn frames(&self) -> Vec<(TrackInfo, Frame)> {
        let mut encoder = OpusEncoder::new(48_000, 1, Application::RestrictedLowDelay).unwrap();
        (encoder.bitrate_bps, encoder.complexity) = (self.bits_per_second, 0);
        let frame = |sent_ms: u16| {
            let time_ms = u64::from(sent_ms).saturating_add_signed(i64::from(sent_ms) * self.drift_ms / 1_000);
            let (is_speech, samples) = (self.spoken.contains(&time_ms), self.packet_ms * 48);
            // Each packet has whole periods of the tone.
            let tone = |at: u16| (TAU * f32::from(self.hertz) * f32::from(at) / 48_000.0).sin() * 0.3;
            let sound = Vec::from_iter((0..samples).map(|at| if is_speech { tone(at) } else { 0.0 }));
            let mut data = vec![0; 1_500];
            let length = encoder.encode(&sound, sound.len(), &mut data).unwrap();
            data.truncate(length);
            let frame = Frame { data, audio_samples: samples.into(), ..speech(time_ms, is_speech) };
            (track(self.hertz.into(), Source::Microphone), frame)
        };
        (0..18_000).step_by(self.packet_ms.into()).map(frame).collect()
    }
}

fn recorded(voices: &[Voice]) -> Recorded {
    Recorded::from_frames(&PARTS, &Vec::from_iter(voices.iter().flat_map(Voice::frames)))
}

/// Decodes the file as a browser does. Also returns which blocks were mixed.
fn play(recorded: &Recorded, index: &RecordingIndex) -> (Vec<f32>, Vec<bool>) {
    let (sound, mut decoder) = (Sound::new(index), OpusDecoder::new(48_000, 1).unwrap());
    let (mut position, mut played, mut are_mixed) = (sound.header().len() as u64, Vec::new(), Vec::new());
    while position < sound.size() {
        let (start, block) = sound.block_at(index, position + 7).unwrap();
        let fragments = Vec::from_iter(block.pieces().map(|piece| recorded.read(&piece)));
        let copied = block.copy(&fragments);
        are_mixed.push(copied.is_none());
        let bytes = copied.or_else(|| block.mix(&fragments)).unwrap();
        for (_, data) in Container::WebM.read_fragment(0, &bytes) {
            let mut samples = [0.0; SLOT];
            assert_eq!(decoder.decode(&bytes[data], SLOT, &mut samples).unwrap(), SLOT);
            played.extend(samples);
        }
        assert_eq!(start, position);
        position += bytes.len() as u64;
    }
    assert_eq!(position, sound.size());
    assert_eq!(played.len() as u64, sound.spans().iter().map(|span| span.duration_ms() * 48).sum::<u64>());
    (played, are_mixed)
}

/// The time of each slot, and the level of a tone in it.
fn levels(played: &[f32], hertz: u16) -> impl Iterator<Item = (u64, f32)> {
    (0..).step_by(20).zip(played.chunks(SLOT).map(move |slot| {
        let angle = |at: u16| TAU * f32::from(hertz) * f32::from(at) / 48_000.0;
        let sum = |wave: fn(f32) -> f32| (0..).zip(slot).map(|(at, sample)| sample * wave(angle(at))).sum::<f32>();
        sum(f32::sin).hypot(sum(f32::cos)) / 480.0
    }))
}

/// Checks that a tone is heard during `expected` and not otherwise, give or take two slots.
fn assert_heard(played: &[f32], hertz: u16, expected: Range<u64>) {
    for (time_ms, level) in levels(played, hertz) {
        // A change between copying and mixing is like a lost packet.
        let is_edge = [expected.start, expected.end].iter().any(|edge| edge.abs_diff(time_ms) <= 40);
        let is_seam = (time_ms + 40) % BLOCK_MS <= 120;
        match (expected.contains(&time_ms), is_edge) {
            (true, false) => assert!(level > 0.1 || is_seam, "{hertz} Hz is missing at {time_ms}: {level}"),
            (false, false) => assert!(level < 0.03, "{hertz} Hz is heard at {time_ms}: {level}"),
            (_, true) => {}
        }
    }
}

#[test]
fn only_the_blocks_in_which_several_people_speak_are_mixed() {
    let recorded = recorded(&[voice(500, 1_000..9_000), voice(1_500, 8_000..17_000), voice(2_500, 0..0)]);
    let (played, are_mixed) = play(&recorded, &recorded.index);
    assert_eq!(are_mixed, [false, true, false]);
    assert_heard(&played, 500, 1_000..9_000);
    assert_heard(&played, 1_500, 8_000..17_000);
}

#[test]
fn long_packets_and_high_bit_rates_are_encoded_again() {
    let long = Voice { packet_ms: 60, ..voice(500, 3_000..15_000) };
    for voice in [long, Voice { bits_per_second: 256_000, ..voice(500, 3_000..15_000) }] {
        let recorded = recorded(&[voice]);
        let (played, are_mixed) = play(&recorded, &recorded.index);
        assert!(are_mixed[1]);
        assert_heard(&played, 500, 3_000..15_000);
    }
}

#[test]
fn the_sound_keeps_its_time_when_the_senders_clock_drifts() {
    for drift_ms in [-8, 8] {
        let recorded = recorded(&[Voice { drift_ms, ..voice(500, 17_000..17_400) }]);
        // A correction of drift is like a lost packet, so only the ends of the tone count.
        let (played, _) = play(&recorded, &recorded.index);
        let heard = Vec::from_iter(levels(&played, 500).filter(|(_, level)| *level > 0.1).map(|(time_ms, _)| time_ms));
        let (first, last) = (heard[0], heard[heard.len() - 1]);
        assert!(first.abs_diff(17_000) <= 40 && last.abs_diff(17_380) <= 40, "{drift_ms}: {heard:?}");
    }
}

#[test]
fn nothing_of_a_cut_is_heard() {
    let recorded = recorded(&[voice(500, 0..18_000), voice(1_500, 7_100..9_900), voice(2_500, 11_000..13_000)]);
    let (played, _) = play(&recorded, &recorded.index.cut(&[Span { start_ms: 7_000, end_ms: 10_000 }]));
    assert_eq!(played.len(), 15_000 * 48);
    assert_heard(&played, 1_500, 0..0);
    assert_heard(&played, 2_500, 8_000..10_000);
}
