//! Synthetic media sources: valid Opus, VP8, VP9, H.264 and AV1 packets that are generated from a seed without an
//! encoder, or recorded clips.
//!
//! A source is a small state machine: [`Source::due`] says when the next frame is captured, and [`Source::capture`]
//! generates it. All sources of a participant start at the same time, so that their RTP timestamps share a capture
//! clock.

mod av1;
mod bits;
mod camera;
mod clip;
mod h264;
mod opus;
mod packing;
mod pattern;
mod sizes;
mod video;
mod vp8;
mod vp9;

use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_protocol::SourceName;

pub(crate) use camera::MAX_PACKETS;
pub use clip::{Clip, ClipError};
pub(crate) use h264::PROFILE_LEVEL as H264_PROFILE_LEVEL;
pub use opus::Speech;
pub(crate) use pattern::opus_marker;
pub use video::{Codec, Layers, TemporalLayers, Trace, Video};

use crate::marker::mix;

/// When a source is late by more than this, it skips frames instead of catching up, because a burst would look like a
/// network problem.
const MAX_LATENESS: Duration = Duration::from_millis(300);

/// A packet of a captured frame, without its RTP header.
#[derive(Debug)]
pub(crate) struct MediaPacket<'a> {
    /// The RTP payload.
    pub(crate) payload: &'a [u8],
    /// The RTP timestamp of the frame.
    pub(crate) rtp_time: u32,
    /// The capture time of the frame.
    pub(crate) captured: Instant,
    /// The RTP marker bit.
    pub(crate) marker: bool,
    /// The RFC 6464 audio level in -dBov, and the voice activity flag.
    pub(crate) level: Option<(i8, bool)>,
    /// The layer, counted from the lowest.
    pub(crate) layer: usize,
}

/// Relates instants to the Unix epoch, so that capture times can be compared between processes on one machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Epoch {
    /// An instant.
    pub instant: Instant,
    /// The same instant as a duration since the Unix epoch.
    pub unix: Duration,
}

impl Epoch {
    /// Converts `at` to a duration since the Unix epoch. Instants before the reference are clamped to it.
    pub(crate) fn unix(&self, at: Instant) -> Duration {
        self.unix + at.saturating_duration_since(self.instant)
    }
}

/// Determines when frames are captured: in fixed intervals, with matching RTP timestamps.
#[derive(Debug)]
struct Cadence {
    first: Instant,
    interval_nanos: u64,
    rtp_base: u32,
    rtp_step: u32,
    tick: u64,
}

impl Cadence {
    /// Captures `rate` frames per second from `first` on. The RTP clock has the rate `clock_rate`, and starts at
    /// `rtp_base`.
    fn new(first: Instant, rate: u32, clock_rate: u32, rtp_base: u32) -> Self {
        let interval_nanos = 1_000_000_000 / u64::from(rate);
        Self { first, interval_nanos, rtp_base, rtp_step: clock_rate / rate, tick: 0 }
    }

    const fn interval(&self) -> Duration {
        Duration::from_nanos(self.interval_nanos)
    }

    fn due(&self) -> Instant {
        self.first + Duration::from_nanos(self.interval_nanos * self.tick)
    }

    /// Returns the capture time and the RTP timestamp of a frame that is due at `now`. Skips frames that are too late.
    fn next(&mut self, now: Instant) -> Option<(Instant, u32)> {
        if now < self.due() {
            return None;
        }
        if now.duration_since(self.due()) > MAX_LATENESS {
            let since = u64::try_from(now.duration_since(self.first).as_nanos()).unwrap_or(u64::MAX);
            self.tick = since / self.interval_nanos;
        }
        let captured = self.due();
        let ticks = self.tick & u64::from(u32::MAX);
        let ticks = u32::try_from(ticks).expect("masked");
        self.tick += 1;
        Some((captured, self.rtp_base.wrapping_add(ticks.wrapping_mul(self.rtp_step))))
    }
}

/// A media source.
#[derive(Debug)]
pub(crate) enum Source {
    /// Opus.
    Audio(opus::Opus),
    /// One of the video codecs.
    Video(camera::Camera),
    /// Recorded video.
    Clip(clip::ClipPlayer),
}

impl Source {
    /// Creates a source that starts at `start`. With a clip, it plays the clip.
    pub(crate) fn new(
        publisher: u64,
        name: SourceName,
        epoch: Epoch,
        start: Instant,
        video: Video,
        speech: Speech,
        clip: Option<Arc<Clip>>,
    ) -> Self {
        match (name, clip) {
            (SourceName::Microphone | SourceName::ScreenAudio, clip) => {
                Self::Audio(opus::Opus::new(publisher, name, epoch, start, speech, clip))
            }
            (SourceName::Camera | SourceName::Screen, Some(clip)) if !clip.is_marked() => {
                Self::Clip(clip::ClipPlayer::new(publisher, name, start, clip))
            }
            (SourceName::Camera | SourceName::Screen, clip) => {
                Self::Video(camera::Camera::new(publisher, name, epoch, start, video).showing(clip))
            }
        }
    }

    /// When the next frame is captured.
    pub(crate) fn due(&self) -> Instant {
        match self {
            Self::Audio(opus) => opus.due(),
            Self::Video(camera) => camera.due(),
            Self::Clip(player) => player.due(),
        }
    }

    /// The frame interval; `None` for audio.
    pub(crate) const fn picture_interval(&self) -> Option<Duration> {
        match self {
            Self::Audio(_) => None,
            Self::Video(camera) => Some(camera.interval()),
            Self::Clip(player) => Some(player.interval()),
        }
    }

    /// Generates the frame that is due at `now`, and calls `send` for each packet of each layer. Returns `false` when
    /// no frame is due.
    pub(crate) fn capture(&mut self, now: Instant, send: impl FnMut(MediaPacket<'_>)) -> bool {
        match self {
            Self::Audio(opus) => opus.capture(now, send),
            Self::Video(camera) => camera.capture(now, send),
            Self::Clip(player) => player.capture(now, send),
        }
    }

    /// Makes the next frame a keyframe, in one layer or in all.
    pub(crate) fn request_keyframe(&mut self, layer: Option<usize>) {
        match self {
            Self::Audio(_) => {}
            Self::Video(camera) => camera.request_keyframe(layer),
            Self::Clip(player) => player.request_keyframe(),
        }
    }

    /// Limits the bitrate of a layer; `None` removes the limit.
    pub(crate) fn limit(&mut self, layer: usize, most: Option<u32>) {
        match self {
            Self::Audio(_) | Self::Clip(_) => {}
            Self::Video(camera) => camera.limit(layer, most),
        }
    }

    /// Limits the bitrate of all layers together.
    pub(crate) fn cap(&mut self, bits: u32) {
        match self {
            Self::Audio(_) | Self::Clip(_) => {}
            Self::Video(camera) => camera.cap(bits),
        }
    }

    /// Sets when the participant talks.
    pub(crate) fn set_speech(&mut self, speech: Speech) {
        match self {
            Self::Audio(opus) => opus.set_speech(speech),
            Self::Video(_) | Self::Clip(_) => {}
        }
    }
}

/// A number that depends only on the publisher and the source.
fn key(publisher: u64, name: SourceName) -> u64 {
    let mut state = publisher.wrapping_mul(31).wrapping_add(name as u64);
    mix(&mut state)
}

/// The initial RTP timestamp: 32 bits of a mixed number.
fn rtp_base(key: u64) -> u32 {
    u32::try_from(key >> 32).expect("32 bits are left")
}
