//! A synthetic camera: it determines when frames are captured, in which layers, their sizes, and how they are split
//! into packets.

use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_protocol::SourceName;

use super::packing::{PacketPosition, Picture};
use super::sizes::FrameSizes;
use super::{Cadence, Clip, Epoch, MediaPacket, Trace, Video, key, rtp_base, vp8};
use crate::marker::{LENGTH, Marker};

/// The maximum number of packets per frame that a receiver can track.
pub(crate) const MAX_PACKETS: usize = 128;

/// The RTP clock rate of the video codecs: RFC 7741 §4.1, RFC 9628 §4.1, RFC 6184 §8.2.1, AV1 §4.1.
pub(super) const CLOCK_RATE: u32 = 90_000;

/// An upper bound for the length of the codec headers.
const MAX_HEADER: usize = 64;

const _: () = assert!(Trace::Constant.max_payload() > MAX_HEADER + LENGTH, "a packet must have room for a marker");

#[derive(Debug)]
pub(crate) struct Camera {
    cadence: Cadence,
    epoch: Epoch,
    encodings: Vec<Encoding>,
    /// The test pattern, whose frames replace the synthetic headers.
    pattern: Option<Arc<Clip>>,
}

/// The stream of one layer.
#[derive(Debug)]
struct Encoding {
    layer: u16,
    /// Added to the camera's RTP timestamps, since RFC 3550 §5.1 requires a separate offset for each stream.
    rtp_shift: u32,
    publisher: u64,
    name: SourceName,
    video: Video,
    sizes: FrameSizes,
    /// The bitrate that the subscribers can receive, and the layer's part of the latest REMB.
    limit: u32,
    share: u32,
    keyframe_wanted: bool,
    frame: u32,
    since_keyframe: u32,
    packet: u32,
    first_id: u16,
    /// The number of frames in the lowest temporal layer so far.
    tl0: u8,
    buffer: Vec<u8>,
}

impl Camera {
    pub(super) fn new(publisher: u64, name: SourceName, epoch: Epoch, start: Instant, video: Video) -> Self {
        let key = key(publisher, name);
        let rate = video.frame_rate.clamp(1, 120);
        let cadence = Cadence::new(start, rate, CLOCK_RATE, rtp_base(key));
        let layers = video.layers.split(Video { frame_rate: rate, ..video }).into_iter().zip(0..);
        let encodings = layers.map(|(video, layer)| Encoding::new(publisher, name, layer, video)).collect();
        Self { cadence, epoch, encodings, pattern: None }
    }

    /// Makes the camera send decodable frames; see [`super::pattern`].
    pub(super) fn showing(self, pattern: Option<Arc<Clip>>) -> Self {
        Self { pattern, ..self }
    }

    pub(super) fn due(&self) -> Instant {
        self.cadence.due()
    }

    pub(super) const fn interval(&self) -> Duration {
        self.cadence.interval()
    }

    /// Makes the next frame a keyframe, in one layer or in all.
    pub(super) fn request_keyframe(&mut self, layer: Option<usize>) {
        for (at, encoding) in self.encodings.iter_mut().enumerate() {
            encoding.keyframe_wanted |= layer.is_none_or(|layer| layer == at);
        }
    }

    /// Limits the bitrate of a layer, if the camera respects limits.
    pub(super) fn limit(&mut self, layer: usize, most: Option<u32>) {
        let Some(encoding) = self.encodings.get_mut(layer).filter(|encoding| encoding.video.heeds_limits) else {
            return;
        };
        encoding.limit = most.unwrap_or(u32::MAX);
        encoding.update_bitrate();
    }

    /// Divides a total bitrate among the layers as browsers do: the smallest comes first, and others stop without enough.
    pub(super) fn cap(&mut self, mut left: u32) {
        for encoding in self.encodings.iter_mut().filter(|encoding| encoding.video.heeds_remb) {
            let was_stopped = encoding.is_stopped();
            encoding.share = left.min(encoding.video.bitrate);
            left -= encoding.share;
            encoding.keyframe_wanted |= was_stopped;
            encoding.update_bitrate();
        }
    }

    pub(super) fn capture(&mut self, now: Instant, mut send: impl FnMut(MediaPacket<'_>)) -> bool {
        let Some((captured, rtp_time)) = self.cadence.next(now) else { return false };
        let unix = self.epoch.unix(captured);
        for (layer, encoding) in self.encodings.iter_mut().enumerate().filter(|(_, encoding)| !encoding.is_stopped()) {
            let rtp_time = rtp_time.wrapping_add(encoding.rtp_shift);
            encoding.capture(unix, self.pattern.as_deref(), |payload, marker| {
                send(MediaPacket { payload, rtp_time, captured, marker, level: None, layer });
            });
        }
        true
    }
}

impl Encoding {
    fn new(publisher: u64, name: SourceName, layer: u16, video: Video) -> Self {
        // The lowest layer has no offset.
        let key = key(publisher, name).wrapping_mul(2 * u64::from(layer) + 1);
        let [id_high, id_low, tl0, ..] = key.to_be_bytes();
        Self {
            layer,
            rtp_shift: rtp_base(key).wrapping_mul(u32::from(layer)),
            publisher,
            name,
            video,
            sizes: FrameSizes::new(video, u64::from(layer) << 8 | name as u64),
            limit: u32::MAX,
            share: video.bitrate,
            keyframe_wanted: true,
            frame: 0,
            since_keyframe: 0,
            packet: 0,
            first_id: u16::from_be_bytes([id_high, id_low]),
            tl0,
            buffer: Vec::new(),
        }
    }

    const fn is_stopped(&self) -> bool {
        self.layer > 0 && self.share < self.video.bitrate / 2
    }

    fn update_bitrate(&mut self) {
        self.sizes.set_bitrate(self.video, self.limit.min(self.share));
    }

    /// Generates the next frame. Calls `send` with the payload and the RTP marker bit of each packet.
    fn capture(&mut self, captured: Duration, pattern: Option<&Clip>, mut send: impl FnMut(&[u8], bool)) {
        let (codec, longest) = (self.video.codec, self.video.trace.max_payload());
        let (keyframe, size) = self.sizes.next(std::mem::take(&mut self.keyframe_wanted));
        let size = usize::try_from(size).unwrap_or(usize::MAX).clamp(LENGTH, (MAX_PACKETS - 1) * longest);
        self.since_keyframe = if keyframe { 0 } else { self.since_keyframe.wrapping_add(1) };
        let temporal = self.video.temporal_layers.of(self.since_keyframe);
        if temporal.layer == 0 {
            self.tl0 = self.tl0.wrapping_add(1);
        }
        let picture = Picture {
            keyframe,
            number: self.frame,
            since_keyframe: self.since_keyframe,
            first_id: self.first_id,
            tl0: self.tl0,
            temporal_layers: self.video.temporal_layers,
            width: self.video.width,
            height: self.video.height,
            size,
        };
        let prelude = codec.prelude(keyframe);
        let shares = size.div_ceil(longest).clamp(1, MAX_PACKETS - prelude);
        let count = prelude + shares;
        let mut marker = Marker {
            publisher: self.publisher,
            source: self.name,
            keyframe,
            back: temporal.back,
            frame: self.frame,
            index: 0,
            count: u16::try_from(count).expect("at most 128"),
            packet: self.packet,
            captured,
            layer: self.layer,
        };
        for index in 0..count {
            let position = PacketPosition { index, count };
            marker.index = u16::try_from(index).expect("at most 128");
            marker.packet = self.packet;
            self.buffer.clear();
            if let Some(pattern) = pattern.filter(|_| position.is_first()) {
                vp8::describe(&mut self.buffer, picture.id(), picture.tl0, 0, true);
                self.buffer.extend_from_slice(pattern.frame(picture.since_keyframe));
            } else {
                codec.open(&mut self.buffer, &picture, position);
                debug_assert!(self.buffer.len() <= MAX_HEADER, "the header is longer than expected");
            }
            // Split the frame evenly (to within one byte), since equal-sized packets can be sent in larger batches.
            let share = index.checked_sub(prelude).map_or(0, |at| size / shares + usize::from(at < size % shares));
            let padding = share.saturating_sub(self.buffer.len() + LENGTH);
            marker.write(&mut self.buffer, padding, self.publisher);
            codec.close(&mut self.buffer, &picture, position);
            self.packet = self.packet.wrapping_add(1);
            send(&self.buffer, position.is_last());
        }
        self.frame = self.frame.wrapping_add(1);
    }
}

#[cfg(test)]
mod tests;
