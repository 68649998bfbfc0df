//! Layers: the encodings of one video track in different sizes. With simulcast (RFC 8853), a publisher sends them as
//! separate streams; with SVC, they are in one stream. Each slot is sent the layer that suits it.
//!
//! The origin measures the layers, and reports them to every shard that pulls one. Audio, and video with a single
//! encoding, has only layer 0.
//!
//! A screen can have an alternative instead: layer 1 is then the same picture in a more efficient codec
//! (`adr/0018-alternative-codecs.md`).

use plenary_codec::packet::Codec;
use plenary_codec::size::Size;
use plenary_codec::temporal::{self, MAX_TEMPORAL};
use plenary_model::{ParticipantId, TrackId};

/// The maximum number of layers per track: browsers do not send more (libwebrtc, `video/config/simulcast.cc`).
pub const MAX_LAYERS: usize = 3;

/// The demand for a layer and the bandwidth available for it. The bandwidth is meaningless without subscribers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Budget {
    /// The number of subscribers that want the layer: 0, 1, or 2 for any larger number.
    pub subscribers: u8,
    /// The highest available bitrate of these subscribers in bit/s; [`u32::MAX`] when it is unknown.
    pub bits: u32,
    /// Whether only [taps](crate::tap) receive the layer. Taps create no demand, so bitrates are chosen as if nobody
    /// received the layer.
    pub only_tapped: bool,
}

/// One budget per layer, the smallest layer first.
pub type Budgets = [Budget; MAX_LAYERS];

impl Budget {
    /// The budget for several subscribers whose available bitrate is unknown.
    pub(crate) const ANY: Self = Self { subscribers: 2, bits: u32::MAX, only_tapped: false };

    /// Adds the subscribers of another budget.
    pub(crate) fn add(&mut self, others: Self) {
        self.subscribers = self.subscribers.saturating_add(others.subscribers).min(2);
        self.bits = self.bits.max(others.bits);
    }
}

/// One layer of a track.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LayerId {
    pub track: TrackId,
    /// The number of the layer, in the publisher's order, which starts with the smallest; below [`MAX_LAYERS`].
    pub layer: u8,
}

impl LayerId {
    /// The only layer of an audio track, or the first one of a video track.
    #[must_use]
    pub const fn lowest(track: TrackId) -> Self {
        Self { track, layer: 0 }
    }
}

/// A layer and its publisher.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PublishedLayer {
    pub(crate) participant: ParticipantId,
    pub(crate) layer: LayerId,
}

/// The size and bitrate of a layer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct LayerShape {
    /// The frame size, which is unknown until the first keyframe.
    pub size: Size,
    /// The payload bitrate in bit/s; 0 when the layer does not arrive although it has subscribers.
    pub bitrate: u32,
    /// The percentage of bitrate saved by forwarding only the lowest temporal layer (first entry) or the lowest two
    /// (second entry); 0 when no frames would be dropped.
    pub temporal_savings: [u8; MAX_TEMPORAL - 1],
    /// Whether the layer is being sent. Enabling a dormant layer takes a while.
    pub active: bool,
    /// Whether the layer does not arrive because a link between nodes has no room for it.
    pub is_withheld: bool,
    /// The layer's codec, if it is an alternative to the layer before it.
    pub alternative: Option<Codec>,
}

/// The layers among which a receiver's layer is selected, and the number of the first. A receiver that `accepts` the
/// alternative gets it, but waits for a dormant one only while it has a picture.
pub(crate) fn layers_for(
    shapes: &[LayerShape],
    has_picture: bool,
    accepts: impl FnOnce(Codec) -> bool,
) -> (u8, &[LayerShape]) {
    let [_, LayerShape { alternative: Some(codec), active, .. }] = shapes else { return (0, shapes) };
    if (*active || has_picture) && accepts(*codec) { (1, &shapes[1..]) } else { (0, &shapes[..1]) }
}

impl LayerShape {
    /// The combined bitrate, in bit/s, of the temporal layers up to `max_temporal`.
    pub(crate) fn rate(&self, max_temporal: u8) -> f64 {
        let temporal_savings = self.temporal_savings.get(usize::from(max_temporal)).copied().unwrap_or(0).min(100);
        f64::from(self.bitrate) * f64::from(100 - temporal_savings) / 100.0
    }
}

/// The layers of a track that a subscriber is sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LayerSelection {
    /// The layer: the simulcast stream, or the spatial layer.
    pub layer: u8,
    /// The highest temporal layer that is forwarded.
    pub max_temporal: u8,
}

impl LayerSelection {
    /// A layer with all of its temporal layers.
    #[must_use]
    pub const fn whole(layer: u8) -> Self {
        Self { layer, max_temporal: temporal::ALL }
    }
}
