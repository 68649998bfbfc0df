//! The codecs of the telephone network.

use serde::{Deserialize, Serialize};
use sipx_audio::{g711, g722};

use super::{from_pcm, to_pcm};

/// The RTP clock rate of all three codecs, although G.722 has twice as many samples (RFC 3551 §4.5.2). Each has one
/// byte for each tick.
pub(crate) const CLOCK_RATE: usize = 8_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Codec {
    G722,
    Pcma,
    Pcmu,
}

impl Codec {
    /// The best one first.
    pub(crate) const ALL: [Self; 3] = [Self::G722, Self::Pcma, Self::Pcmu];

    pub(crate) fn of(payload_type: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|codec| codec.payload_type() == payload_type)
    }

    pub(crate) const fn payload_type(self) -> u8 {
        match self {
            Self::G722 => 9,
            Self::Pcma => 8,
            Self::Pcmu => 0,
        }
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::G722 => "G722",
            Self::Pcma => "PCMA",
            Self::Pcmu => "PCMU",
        }
    }

    pub(crate) const fn rate(self) -> usize {
        match self {
            Self::G722 => 16_000,
            Self::Pcma | Self::Pcmu => 8_000,
        }
    }
}

/// Only G.722 has state.
#[derive(Default)]
pub(crate) struct Encoder(g722::Encoder);

impl Encoder {
    pub(crate) fn encode(&mut self, codec: Codec, samples: &[f32]) -> Vec<u8> {
        let pcm: Vec<i16> = samples.iter().copied().map(to_pcm).collect();
        match codec {
            Codec::G722 => self.0.encode(&pcm),
            Codec::Pcma => g711::alaw_encode_all(&pcm),
            Codec::Pcmu => g711::ulaw_encode_all(&pcm),
        }
    }
}

#[derive(Default)]
pub(crate) struct Decoder(g722::Decoder);

impl Decoder {
    pub(crate) fn decode(&mut self, codec: Codec, payload: &[u8]) -> Vec<f32> {
        let pcm = match codec {
            Codec::G722 => self.0.decode(payload),
            Codec::Pcma => g711::alaw_decode_all(payload),
            Codec::Pcmu => g711::ulaw_decode_all(payload),
        };
        pcm.into_iter().map(from_pcm).collect()
    }
}
