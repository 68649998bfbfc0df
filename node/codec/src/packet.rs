//! A media packet, as it passes through shards.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::temporal::Temporal;

/// A supported codec.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Codec {
    /// RFC 7587, 48 kHz clock.
    Opus,
    /// RFC 7741, 90 kHz clock.
    Vp8,
    /// RFC 9628, profile 0, 90 kHz clock.
    Vp9,
    /// RFC 6184, up to the high profile, 90 kHz clock.
    H264,
    /// RFC 7798, main profile, 90 kHz clock.
    H265,
    /// The Alliance for Open Media's RTP payload format 1.0, main profile, 90 kHz clock.
    Av1,
}

impl Codec {
    /// All codecs, the most widely supported first.
    pub const ALL: [Self; 6] = [Self::Opus, Self::Vp8, Self::H264, Self::Vp9, Self::Av1, Self::H265];

    /// The codec's name in SDP.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Opus => "opus",
            Self::Vp8 => "VP8",
            Self::Vp9 => "VP9",
            Self::H264 => "H264",
            Self::H265 => "H265",
            Self::Av1 => "AV1",
        }
    }

    /// Whether this is an audio codec.
    #[inline]
    #[must_use]
    pub const fn is_audio(self) -> bool {
        matches!(self, Self::Opus)
    }

    /// The RTP clock rate in Hz.
    #[inline]
    #[must_use]
    pub const fn clock_rate(self) -> u32 {
        match self {
            Self::Opus => 48_000,
            Self::Vp8 | Self::Vp9 | Self::H264 | Self::H265 | Self::Av1 => 90_000,
        }
    }
}

/// How long a packet has taken to arrive, in whole steps. It is a cautious estimate: unlike [`Packet::capture`], it also
/// counts a delay that may be a pause of the sender's clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Lag(u8);

impl Lag {
    pub const NONE: Self = Self(0);
    /// The largest value that fits into the six bits of a relayed packet.
    pub const MAX: Self = Self(63);
    /// Shorter delays are usual, and count as none.
    pub const STEP: Duration = Duration::from_millis(200);

    /// Rounds a delay down.
    #[must_use]
    pub fn of(delay: Duration) -> Self {
        if delay < Self::STEP {
            return Self::NONE;
        }
        Self::from_steps(u8::try_from(delay.as_millis() / Self::STEP.as_millis()).unwrap_or(u8::MAX))
    }

    #[must_use]
    pub fn from_steps(steps: u8) -> Self {
        Self(steps).min(Self::MAX)
    }

    #[must_use]
    pub const fn steps(self) -> u8 {
        self.0
    }

    #[must_use]
    pub const fn duration(self) -> Duration {
        Self::STEP.saturating_mul(self.0 as u32)
    }
}

/// An RTP packet of a track, as received at its origin. Cloning is cheap, because the payload is shared.
#[derive(Debug, Clone, PartialEq)]
pub struct Packet {
    /// The extended sequence number at the origin. A gap means that a packet was lost before the origin.
    pub sequence: u64,
    /// The RTP timestamp at the origin, extended to 64 bits.
    pub rtp_time: u64,
    /// The capture time on this node's clock. The audio and video of a publisher use the same clock mapping.
    pub capture: Instant,
    /// The capture time in microseconds since the epoch of the origin's worker. Relays forward it unchanged, and the
    /// first shard on another node maps it to its own clock.
    pub origin_capture: u64,
    /// The delay on its way to this node. Taps use it to leave out what was captured before they began.
    pub lag: Lag,
    /// The RTP marker bit: the last packet of a video frame, or the first one of a talk spurt.
    pub marker: bool,
    /// The codec of the payload.
    pub codec: Codec,
    /// Whether this packet starts a keyframe. Always true for audio.
    pub keyframe: bool,
    /// The temporal layer of a video frame.
    pub temporal: Temporal,
    /// Whether a subscriber can switch down from a larger layer at this packet, without a keyframe (SVC).
    pub down_switch: bool,
    /// The RFC 6464 audio level in −dBov: 0 is the loudest, and 127 is silence. `None` for video.
    pub audio_level: Option<u8>,
    /// The RFC 6464 voice activity flag; `None` for video.
    pub voice: Option<bool>,
    /// The RTP payload without padding.
    pub payload: Arc<[u8]>,
}

impl Packet {
    /// The earliest time at which a packet that arrives `now` may have been captured.
    #[must_use]
    pub fn earliest_capture(&self, now: Instant) -> Instant {
        now.checked_sub(self.lag.duration()).unwrap_or(now).min(self.capture)
    }

    /// Rebuilds a packet from its redundant copy in this one. It was `distance` packets and `ticks` earlier.
    #[must_use]
    pub fn earlier(&self, distance: u64, ticks: u64, sound: &[u8]) -> Self {
        let time = Duration::from_micros(ticks * 1_000_000 / u64::from(self.codec.clock_rate()));
        Self {
            sequence: self.sequence.saturating_sub(distance),
            rtp_time: self.rtp_time.saturating_sub(ticks),
            capture: self.capture.checked_sub(time).unwrap_or(self.capture),
            origin_capture: self.origin_capture.saturating_sub(u64::try_from(time.as_micros()).unwrap_or(0)),
            marker: false,
            keyframe: true,
            payload: sound.into(),
            ..self.clone()
        }
    }
}
