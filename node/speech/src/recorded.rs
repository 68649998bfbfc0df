//! Phrases from a recording, for a transcript that is made afterwards.

use std::ops::Range;
use std::time::{Duration, Instant};

use plenary_codec::opus;
use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::temporal::Temporal;

use crate::audio::{self, RATE};
use crate::hallucination::{Verdict, is_endless, judge};
use crate::phrases::{Phrase, Phrases};

/// RTP ticks per millisecond.
const TICKS_PER_MS: u64 = 48;

/// Recorded times are rounded and follow the sender's clock. A packet this close to the end of the last one continues it.
const JITTER_TICKS: u64 = 10 * TICKS_PER_MS;

/// Cuts a recorded microphone into phrases. Drain [`Self::poll_phrase`] after every input.
#[derive(Debug)]
pub struct RecordedPhrases {
    phrases: Phrases,
    /// The instant that stands for the start of the recording.
    origin: Instant,
    sequence: u64,
    /// The RTP time at the end of the last packet.
    end: u64,
}

impl RecordedPhrases {
    #[must_use]
    pub fn new(origin: Instant) -> Self {
        Self { phrases: Phrases::new(), origin, sequence: 0, end: 0 }
    }

    /// Handles the next Opus packet, with its time in milliseconds since the start of the recording.
    pub fn handle_packet(&mut self, time_ms: u64, payload: &[u8]) {
        let (capture, ticks) = (self.origin + Duration::from_millis(time_ms), time_ms * TICKS_PER_MS);
        let rtp_time = if ticks.abs_diff(self.end) <= JITTER_TICKS { self.end } else { ticks };
        (self.sequence, self.end) = (self.sequence + 1, rtp_time + opus::duration(payload));
        self.phrases.handle_timeout(capture);
        self.phrases.handle_packet(&Packet {
            sequence: self.sequence,
            rtp_time,
            capture,
            origin_capture: 0,
            lag: Lag::NONE,
            marker: false,
            codec: Codec::Opus,
            keyframe: true,
            temporal: Temporal::default(),
            down_switch: false,
            audio_level: None,
            voice: None,
            payload: payload.into(),
        });
    }

    /// Completes the last phrase.
    pub fn handle_end(&mut self) {
        if let Some(due) = self.phrases.poll_timeout() {
            self.phrases.handle_timeout(due);
        }
    }

    pub fn poll_phrase(&mut self) -> Option<Phrase> {
        self.phrases.poll_phrase()
    }

    /// Converts the times of a phrase or a line to milliseconds since the start of the recording.
    #[must_use]
    pub fn times_ms(&self, start: Instant, end: Instant) -> Range<u64> {
        let since =
            |at: Instant| u64::try_from(at.saturating_duration_since(self.origin).as_millis()).unwrap_or(u64::MAX);
        since(start)..since(end)
    }
}

impl Phrase {
    /// The phrase as a WAV file of 16 kHz, 16 bits and one channel, which every speech server reads.
    #[must_use]
    pub fn to_wav(&self) -> Vec<u8> {
        #[expect(clippy::cast_possible_truncation, reason = "the cast saturates, which clips the sample")]
        let to_bytes = |sample: f32| ((sample * 32_767.0) as i16).to_le_bytes();
        let data: Vec<u8> = audio::decode(self.packets(), self.samples()).into_iter().flat_map(to_bytes).collect();
        let number = |value: usize| u32::try_from(value).unwrap_or(u32::MAX).to_le_bytes();
        let (pcm_and_mono, frame_bytes_and_bits) = ([1, 0, 1, 0], [2, 0, 16, 0]);
        let header = [
            *b"RIFF",
            number(36 + data.len()),
            *b"WAVE",
            *b"fmt ",
            number(16),
            pcm_and_mono,
            number(RATE),
            number(2 * RATE),
            frame_bytes_and_bits,
            *b"data",
            number(data.len()),
        ];
        [header.as_flattened(), &data].concat()
    }

    /// Whether a speech server's text can be what was said. Servers describe noise, as in `[BLANK_AUDIO]`, or repeat
    /// themselves.
    #[must_use]
    pub fn may_be(&self, text: &str) -> bool {
        let is_enclosed = |(open, close): &(char, char)| {
            text.strip_prefix(*open)
                .and_then(|rest| rest.strip_suffix(*close))
                .is_some_and(|inner| !inner.contains(*close))
        };
        let is_description = [('[', ']'), ('(', ')'), ('*', '*')].iter().any(is_enclosed);
        !is_description && !is_endless(text, usize::MAX, self.samples()) && judge(text, 0.0, 0.0) == Verdict::Plausible
    }

    fn samples(&self) -> usize {
        usize::try_from((self.end() - self.start()).as_millis()).unwrap_or(0) * RATE / 1_000
    }
}
