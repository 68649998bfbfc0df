//! Taps: consumers on this node that receive the packets of published tracks, such as recorders and speech recognisers.
//!
//! A tap belongs to a shard, which pulls the tap's tracks like those of a subscriber. A tap is invisible to the room,
//! and does not affect the bitrates that participants receive (see [`Budget`](crate::layer::Budget)).

use plenary_codec::packet::Packet;
use plenary_model::{ParticipantId, Source, TrackId};

use crate::layer::LayerShape;

mod stream;

pub(crate) use stream::{TapOutcome, TapStream};

/// Identifies a tap on its worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TapId(u32);

impl TapId {
    /// The tap with this number.
    #[must_use]
    pub const fn new(number: u32) -> Self {
        Self(number)
    }
}

/// A source that a tap wants to receive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TapTrack {
    /// The publisher.
    pub participant: ParticipantId,
    pub source: Source,
    /// The maximum video height in pixels; for portrait video, the width. If all layers are larger, the smallest is
    /// delivered. Ignored for audio.
    pub max_height: u16,
    /// Whether a screen may be delivered in its AV1 alternative. The codec can then change at any keyframe.
    pub accepts_av1: bool,
}

impl TapTrack {
    /// A source in the codec that every receiver can decode.
    #[must_use]
    pub const fn new(participant: ParticipantId, source: Source, max_height: u16) -> Self {
        Self { participant, source, max_height, accepts_av1: false }
    }
}

/// A packet of a track.
///
/// The packets of one participant and source form one stream, however often the session, the node or the layer changes:
///
/// - [`Packet::sequence`] increases by one with each packet, without a gap while the source is muted or absent. A
///   skipped number belongs to a lost packet, which may still arrive out of order within a second. A packet without
///   payload only fills its number.
/// - Nothing was captured before the source was selected, however late it arrives, to within one
///   [step](plenary_codec::packet::Lag::STEP).
/// - Video begins with a keyframe, and so does each change of `track` or `layer`.
/// - [`Packet::rtp_time`] is the same for all packets of a frame. Times of different tracks or layers can't be
///   compared.
///
/// [`Packet::capture`] is the common timeline of a room: the capture time on this node's monotonic clock, plus the
/// minimum network delay from the publisher. All sources of one publisher share a clock and are in sync. Different
/// publishers are offset by their minimum delays to this node, usually a few milliseconds to a few tens. Clock drift is
/// removed by small corrections (at most 0.5 ms per second). Larger corrections happen in the first ten seconds of a
/// session, and when a clock is set, so times may also go back slightly. They are never in the future, and at most five
/// seconds old on arrival.
#[derive(Debug, Clone, PartialEq)]
pub struct TapPacket {
    /// The publisher.
    pub participant: ParticipantId,
    pub source: Source,
    /// The track. Its session changes when the publisher moves to another node.
    pub track: TrackId,
    /// The simulcast or spatial layer; 0 is the smallest one, and the only one of audio.
    pub layer: u8,
    pub packet: Packet,
}

/// Selects the layer to deliver: the largest one within this height that is active, or that the publisher can enable. A
/// tap that has no video yet does not wait for a layer to be enabled.
pub(crate) fn choose_layer(shapes: &[LayerShape], max_height: u16, has_picture: bool) -> u8 {
    let sent = || (0..).zip(shapes).filter(|(_, shape)| shape.bitrate > 0);
    let by_size = |(layer, shape): &(u8, &LayerShape)| (shape.size.area(), *layer);
    let fits = |(_, LayerShape { size, active, .. }): &(u8, &LayerShape)| {
        // Skip a layer of unknown size, since it may be too large.
        size.area() > 0 && size.width.min(size.height) <= max_height && (*active || has_picture)
    };
    let largest = sent().filter(fits).max_by_key(by_size);
    largest.or_else(|| sent().min_by_key(by_size)).map_or(0, |(layer, _)| layer)
}

#[cfg(test)]
mod tests {
    use plenary_codec::size::Size;

    use super::*;

    const fn shape(width: u16, height: u16, bitrate: u32) -> LayerShape {
        LayerShape {
            size: Size { width, height },
            bitrate,
            temporal_savings: [0, 0],
            active: true,
            is_withheld: false,
            alternative: None,
        }
    }

    const CAMERA: [LayerShape; 3] = [shape(320, 180, 150_000), shape(640, 360, 500_000), shape(1_280, 720, 1_700_000)];

    #[test]
    fn the_largest_layer_within_the_height_is_delivered() {
        let layer = |height| choose_layer(&CAMERA, height, true);
        assert_eq!([90, 180, 359, 360, 719, 720, 2_160].map(layer), [0, 0, 0, 1, 1, 2, 2]);
        let portrait = CAMERA.map(|LayerShape { size, bitrate, .. }| shape(size.height, size.width, bitrate));
        assert_eq!(choose_layer(&portrait, 720, true), 2);
    }

    #[test]
    fn a_layer_that_is_not_sent_is_skipped() {
        let stopped = [CAMERA[0], CAMERA[1], shape(1_280, 720, 0)];
        assert_eq!(choose_layer(&stopped, 720, true), 1);
        assert_eq!(choose_layer(&[], 720, true), 0, "nothing is known yet");
        let unknown = [shape(0, 0, 150_000), shape(0, 0, 500_000)];
        assert_eq!(choose_layer(&unknown, 180, true), 0, "it may be too large");
    }

    #[test]
    fn the_first_picture_does_not_wait_for_a_dormant_layer() {
        let dormant = [CAMERA[0], CAMERA[1], LayerShape { active: false, ..CAMERA[2] }];
        assert_eq!([false, true].map(|has_picture| choose_layer(&dormant, 720, has_picture)), [1, 2]);
    }
}
