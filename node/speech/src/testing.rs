//! Packets for tests.

use std::sync::OnceLock;
use std::time::{Duration, Instant};

use opus_pure::{Application, OpusEncoder};
use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::temporal::Temporal;

/// The frequency of the tone that [`Speaker::say_aloud`] produces, in Hz.
pub(crate) const TONE: usize = 400;

/// The number of samples in 20 ms at 48 kHz.
const FRAME: usize = 960;

/// The instant at which a test's audio starts.
pub(crate) fn start() -> Instant {
    static START: OnceLock<Instant> = OnceLock::new();
    #[expect(clippy::disallowed_methods, reason = "an instant can only be had from the clock")]
    *START.get_or_init(Instant::now)
}

/// A speaker who sends a packet every 20 ms.
pub(crate) struct Speaker {
    sequence: u64,
    sent: u32,
}

impl Speaker {
    pub(crate) fn new() -> Self {
        Self { sequence: 1_000, sent: 0 }
    }

    /// Returns silent packets for this many milliseconds, labelled with the given audio level. A loud level rises and
    /// falls as it does with syllables.
    pub(crate) fn say(&mut self, milliseconds: u64, level: Option<u8>) -> Vec<Packet> {
        let silence = encode(|_| 0.0, 1).remove(0);
        let syllable = |at| level.map(|level| if level < 40 && at % 10 == 9 { level + 15 } else { level });
        (0..milliseconds / 20).map(|at| self.packet(silence.clone(), syllable(at))).collect()
    }

    /// Returns packets that contain a real tone.
    pub(crate) fn say_aloud(&mut self, milliseconds: u64) -> Vec<Packet> {
        let tone = |at: usize| 0.5 * (at as f32 * TONE as f32 * std::f32::consts::TAU / 48_000.0).sin();
        let payloads = encode(tone, usize::try_from(milliseconds / 20).unwrap());
        payloads.into_iter().map(|payload| self.packet(payload, None)).collect()
    }

    /// Simulates another source taking over the track.
    pub(crate) fn restart(&mut self) {
        self.sequence = 1_000_000;
    }

    fn packet(&mut self, payload: Vec<u8>, audio_level: Option<u8>) -> Packet {
        self.sequence += 1;
        self.sent += 1;
        Packet {
            sequence: self.sequence,
            rtp_time: self.sequence * FRAME as u64,
            capture: start() + Duration::from_millis(20) * (self.sent - 1),
            origin_capture: 0,
            lag: Lag::NONE,
            marker: false,
            codec: Codec::Opus,
            keyframe: true,
            temporal: Temporal::default(),
            down_switch: false,
            audio_level,
            voice: None,
            payload: payload.into(),
        }
    }
}

fn encode(sound: impl Fn(usize) -> f32, packets: usize) -> Vec<Vec<u8>> {
    let mut encoder = OpusEncoder::new(48_000, 1, Application::Voip).unwrap();
    (0..packets)
        .map(|packet| {
            let samples: Vec<f32> = (packet * FRAME..(packet + 1) * FRAME).map(&sound).collect();
            let mut payload = vec![0; 1_500];
            let length = encoder.encode(&samples, FRAME, &mut payload).unwrap();
            payload.truncate(length);
            payload
        })
        .collect()
}
