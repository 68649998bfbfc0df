//! Frames, in the form in which containers store them.
//!
//! | codec | frame | setup |
//! |---|---|---|
//! | Opus | the payload | one byte, the number of channels |
//! | VP8 | the payloads without their descriptors | empty |
//! | VP9 | the same; several spatial layers become a superframe | empty |
//! | H.264, H.265 | NAL units, each with its length in four bytes | the parameter sets, in the same form |
//! | AV1 | OBUs, each with its size | the OBU with the sequence header |

use crate::codec::Codec;
use crate::{av1, nal};

/// Opus counts time in samples at 48 kHz.
pub(crate) const SAMPLES_PER_MS: u64 = 48;

/// A video frame, or the audio of one packet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Frame {
    /// The capture time. It is always later than the previous frame's.
    pub time_ms: u64,
    /// The duration of audio, in samples at 48 kHz; 0 for video.
    pub audio_samples: u64,
    pub codec: Codec,
    /// Whether the frame can be decoded on its own. Always true for audio.
    pub keyframe: bool,
    /// Whether the frame contains speech.
    pub speech: bool,
    /// The frame as its container stores it.
    pub data: Vec<u8>,
    /// The frame size and decoder configuration. Empty for video frames other than keyframes.
    pub setup: Setup,
}

impl Frame {
    /// The duration of audio; 0 for video.
    pub(crate) const fn audio_ms(&self) -> u64 {
        self.audio_samples.div_ceil(SAMPLES_PER_MS)
    }
}

/// The frame size and decoder configuration that a player needs before it can decode a keyframe.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Setup {
    pub width: u16,
    pub height: u16,
    pub bytes: Vec<u8>,
}

impl Setup {
    /// Reads the parameter sets of an H.264 or H.265 keyframe. `None` when one is missing or malformed.
    #[must_use]
    pub fn from_parameter_sets(codec: Codec, frame: &[u8]) -> Option<Self> {
        let bytes = nal::parameter_sets(codec, frame);
        let visual = if codec == Codec::H264 { nal::avc1(&bytes)?.visual } else { nal::hvc1(&bytes)?.visual };
        Some(Self { width: visual.width, height: visual.height, bytes })
    }

    /// Reads an OBU with an AV1 sequence header. `None` when it is malformed.
    #[must_use]
    pub fn from_sequence_header(bytes: Vec<u8>) -> Option<Self> {
        let visual = av1::av01(&bytes)?.visual;
        Some(Self { width: visual.width, height: visual.height, bytes })
    }
}
