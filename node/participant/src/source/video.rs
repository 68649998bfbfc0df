//! The parameters of a synthetic video source.

/// The parameters of a synthetic video source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Video {
    /// The frame width in pixels, at most 16383.
    pub width: u16,
    /// The frame height in pixels, at most 16383.
    pub height: u16,
    /// The frames per second, from 1 to 120.
    pub frame_rate: u32,
    /// The payload bitrate in bit/s, as [`Trace`] defines it. With three layers, this applies to the highest.
    pub bitrate: u32,
    /// The codec of the packets.
    pub codec: Codec,
    /// The sizes of the frames.
    pub trace: Trace,
    /// The number of simulcast layers.
    pub layers: Layers,
    /// The number of temporal layers.
    pub temporal_layers: TemporalLayers,
    /// Whether the source reduces its bitrate when no subscriber has the bandwidth for it, as browsers do. Measurements
    /// need a constant bitrate.
    pub heeds_limits: bool,
    /// Whether the source sends less when an overloaded node asks for that (REMB), as browsers do and OBS does not.
    pub heeds_remb: bool,
}

impl Default for Video {
    fn default() -> Self {
        Self {
            width: 640,
            height: 360,
            frame_rate: 30,
            bitrate: 600_000,
            codec: Codec::default(),
            trace: Trace::default(),
            layers: Layers::default(),
            temporal_layers: TemporalLayers::default(),
            heeds_limits: false,
            heeds_remb: true,
        }
    }
}

/// A video codec.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Codec {
    /// VP8 (RFC 6386, RFC 7741).
    #[default]
    Vp8,
    /// VP9, profile 0 (RFC 9628).
    Vp9,
    /// H.264: constrained baseline, level 3.1, packetization mode 1 (RFC 6184).
    H264,
    /// AV1, main profile, in the Alliance for Open Media's RTP payload format 1.0.
    Av1,
}

impl Codec {
    #[cfg(test)]
    pub(crate) const ALL: [Self; 4] = [Self::Vp8, Self::Vp9, Self::H264, Self::Av1];
}

/// The pattern of frame sizes, and of keyframes that are sent without a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Trace {
    /// All frames have the same size, except keyframes, which are four times as large. A keyframe is sent at the start
    /// and on each request. The bitrate excludes keyframes. Packets have up to 1100 payload bytes.
    #[default]
    Constant,
    /// Frame sizes are lognormal. Every three seconds, there is a keyframe of eight times the average size. The bitrate
    /// covers all frames except requested keyframes, which come on top. Packets have up to 1160 payload bytes.
    LogNormal {
        /// Equal seeds result in equal sizes for each source and layer. Publishers should have different seeds, because
        /// otherwise their bitrates rise at the same time.
        seed: u64,
    },
}

impl Trace {
    /// The maximum payload of a packet in bytes. With simulcast, the header and extensions add up to 36 bytes. So an
    /// RTP packet has at most 1200 bytes, as in browsers, plus the 16-byte SRTP tag.
    #[must_use]
    pub const fn max_payload(self) -> usize {
        match self {
            Self::Constant => 1_100,
            Self::LogNormal { .. } => 1_160,
        }
    }
}

/// The number of simulcast layers (RFC 8853).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Layers {
    /// A single layer, as described by [`Video`].
    #[default]
    One,
    /// The lower two layers of [`Three`](Self::Three). All three are offered, as browsers do for a 640x360 camera.
    Two,
    /// Three layers, captured at the same times. The highest is the one that [`Video`] describes. The middle one has a
    /// third of its bitrate and half its width and height; the lowest has a tenth of the bitrate and a quarter of the
    /// width and height. A node without simulcast support only receives the highest layer.
    Three,
}

/// The temporal layers, which determine the reference frames. H.264 packets do not contain the layer, but the frames
/// have the same structure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum TemporalLayers {
    /// Each frame refers to the previous one.
    #[default]
    One,
    /// The pattern that browsers use (`L1T3`). In each group of four frames, the first refers to the first of the
    /// previous group, the third refers to the first, and no frame refers to the second or the fourth.
    Three,
}

/// The temporal layer and the reference of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Temporal {
    pub(super) layer: u8,
    /// The distance to the reference frame; 0 for a keyframe.
    pub(super) back: u8,
    /// Whether the frame refers only to the lowest temporal layer.
    pub(super) begins: bool,
}

impl TemporalLayers {
    /// Returns the temporal layer of the frame that is `since_keyframe` frames after a keyframe.
    pub(super) const fn of(self, since_keyframe: u32) -> Temporal {
        let (layer, back, begins) = match (self, since_keyframe, since_keyframe % 4) {
            (_, 0, _) => (0, 0, true),
            (Self::One, _, _) => (0, 1, true),
            (Self::Three, _, 0) => (0, 4, true),
            (Self::Three, _, 2) => (1, 2, true),
            (Self::Three, _, third) => (2, 1, third == 1),
        };
        Temporal { layer, back, begins }
    }
}

impl Layers {
    /// The RIDs of the three layers (RFC 8852 §3.1), the lowest first, like the layer numbers in markers.
    pub(crate) const RIDS: [&'static str; 3] = ["l", "m", "h"];

    /// The parameters of each layer, the lowest first.
    pub(super) fn split(self, video: Video) -> Vec<Video> {
        let part = |bitrate, side: u16| Video {
            bitrate: video.bitrate / bitrate,
            width: video.width / side,
            height: video.height / side,
            ..video
        };
        match self {
            Self::One => vec![video],
            Self::Two => vec![part(10, 4), part(3, 2)],
            Self::Three => vec![part(10, 4), part(3, 2), video],
        }
    }

    /// The number of layers that are sent.
    pub(crate) const fn count(self) -> usize {
        match self {
            Self::One => 1,
            Self::Two => 2,
            Self::Three => 3,
        }
    }
}
