//! The forwarder of one slot. It joins the tracks that the slot shows over time into one RTP stream, with continuous
//! sequence numbers, timestamps and VP8/VP9 picture ids.
//!
//! ```text
//!  switch(B)            B's first keyframe
//!      │ pending: B            │ current: B
//!  A A A A A A A A A A A A A A B B B B B        sequence  … 41 42 43 44 …
//! ```
//!
//! **Invariants:** no sequence number is sent twice; each track's timestamps come after the previous track's; audio
//! starts on the grid of [`AUDIO_GRID`](timeline::AUDIO_GRID).

mod anchor;
pub(crate) mod sequence;
mod temporal_filter;
pub mod timeline;

use std::time::Instant;

use plenary_codec::counters::{Counters, WIDE_PICTURE_ID};
use plenary_codec::opus;
use plenary_codec::packet::{Codec, Packet};
use plenary_codec::picture;
use plenary_codec::temporal::{self};

use crate::layer::LayerId;
use anchor::{Anchor, PacketTimes};
use sequence::{Assignment, SequenceMap};
use temporal_filter::{Decision, TemporalFilter};
use timeline::{SlotKind, SlotTimeline, offset};

/// The result of [`Forwarder::forward`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Forwarded {
    /// The packet is sent with this header.
    Send(Rewritten),
    /// The packet is not sent.
    Drop(DropReason),
}

/// The RTP header of a forwarded packet. The payload is unchanged, except for the picture counters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rewritten {
    /// The extended sequence number. The first one of a slot is below 65536, since receivers count roll-overs from 0.
    pub sequence: u64,
    pub timestamp: u32,
    pub marker: bool,
    /// Whether this is the slot's first packet of this layer, after a layer switch or after being idle.
    pub first_of_layer: bool,
    /// Whether this is the slot's first packet of this track. The track is announced with its timestamp.
    pub first_of_source: bool,
    /// Picture counters to write into the payload.
    pub counters: Option<Counters>,
    /// The packet is sent without payload: its sequence number was already reserved, but its frame is dropped.
    pub empty: bool,
}

/// Why a packet is not sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum DropReason {
    /// The slot does not show this layer.
    NotShown,
    /// The slot waits for a keyframe of this layer.
    AwaitingKeyframe,
    /// The packet's timestamp would not be later than the previous track's. The next packet will be late enough.
    BehindTimeline,
    /// The available bandwidth is exceeded; see [`Forwarder::pause_current`].
    Paused,
    /// The packet belongs to a temporal layer that is not forwarded; see [`Forwarder::limit_temporal`].
    TemporalLayer,
    /// The packet was already sent.
    Duplicate,
    /// The packet is too old to be useful, or is from before the switch.
    TooLate,
    /// The packet has no payload.
    Empty,
    /// The packet's codec has a different clock rate from the slot.
    WrongCodec,
}

#[derive(Debug)]
pub struct Forwarder {
    timeline: SlotTimeline,
    current: Option<Segment>,
    pending: Option<(LayerId, Instant)>,
    next_sequence: u64,
    /// The minimum timestamp for the first packet of the next track.
    floor: u64,
    picture_counters: PictureCounters,
    /// The highest temporal layer that is forwarded.
    max_temporal: u8,
}

/// The slot's state between two switches.
#[derive(Debug)]
struct Segment {
    layer: LayerId,
    sequences: SequenceMap,
    anchor: Anchor,
    /// No further frames are sent; see [`Forwarder::pause_current`].
    paused: bool,
    /// The slot can switch down to a smaller layer of the same stream without a keyframe.
    can_switch_down: bool,
    temporal_filter: TemporalFilter,
}

impl Forwarder {
    /// Creates an idle slot whose first packet has sequence number `first_sequence`.
    #[must_use]
    pub fn new(timeline: SlotTimeline, first_sequence: u16) -> Self {
        Self {
            timeline,
            current: None,
            pending: None,
            next_sequence: u64::from(first_sequence),
            floor: 0,
            picture_counters: PictureCounters::default(),
            max_temporal: temporal::ALL,
        }
    }

    /// The RTP clock rate of the slot in Hz.
    #[must_use]
    pub const fn clock_rate(&self) -> u32 {
        self.timeline.kind().clock_rate()
    }

    /// The slot's RTP timestamp at `now`, for a sender report. It includes the clock drift of the current track.
    #[must_use]
    pub fn time_at(&self, now: Instant) -> u32 {
        let drift = self.current.as_ref().map_or(0, |segment| segment.anchor.drift());
        SlotTimeline::wire(self.timeline.timestamp_at(offset(now, drift)))
    }

    /// Switches to another layer, of this track or another one. The current layer is forwarded until the new one has a
    /// packet to start with, usually a keyframe. `None` empties the slot immediately.
    pub fn switch(&mut self, now: Instant, to: Option<LayerId>) {
        match to {
            None => {
                self.close_segment();
                self.pending = None;
            }
            Some(layer) if self.pending.is_some_and(|(pending, _)| pending == layer) => {}
            Some(layer) if self.current() == Some(layer) && !self.is_paused() => self.pending = None,
            Some(layer) => self.pending = Some((layer, now)),
        }
    }

    /// Stops forwarding the current layer while a switch is pending. Used when the path is so congested that the
    /// layer's frames would be lost, along with the keyframe that the switch is waiting for.
    pub fn pause_current(&mut self) {
        if let (Some(segment), Some(_)) = (&mut self.current, self.pending) {
            segment.paused = true;
        }
    }

    /// Drops frames of temporal layers above `max_temporal`. While a switch is pending, the limit applies to the new
    /// layer only.
    pub fn limit_temporal(&mut self, max_temporal: u8) {
        self.max_temporal = max_temporal;
        if let (Some(segment), None) = (&mut self.current, self.pending) {
            segment.temporal_filter.set_limit(max_temporal);
        }
    }

    /// The highest temporal layer that is forwarded.
    #[must_use]
    pub const fn max_temporal(&self) -> u8 {
        self.max_temporal
    }

    fn is_paused(&self) -> bool {
        self.current.as_ref().is_some_and(|segment| segment.paused)
    }

    /// The layer whose packets are forwarded.
    #[must_use]
    pub fn current(&self) -> Option<LayerId> {
        self.current.as_ref().map(|segment| segment.layer)
    }

    /// The layer that the slot is switching to. This can be the current layer, if that layer has lost too many packets
    /// to continue without a keyframe.
    #[must_use]
    pub fn pending(&self) -> Option<LayerId> {
        self.pending.map(|(layer, _)| layer)
    }

    /// The layer that the slot will show: the pending one, else the current one.
    #[must_use]
    pub fn target(&self) -> Option<LayerId> {
        self.pending().or_else(|| self.current())
    }

    /// The layer that needs a keyframe. Switching down within the same stream does not need a keyframe.
    #[must_use]
    pub fn awaits_keyframe(&self) -> Option<LayerId> {
        self.pending().filter(|pending| !self.current.as_ref().is_some_and(|shown| shown.can_switch_down_to(*pending)))
    }

    /// The layers whose keyframes would help a receiver after packet loss: the current layer, and the pending one,
    /// which may never arrive.
    pub fn usable_keyframes(&self) -> impl Iterator<Item = LayerId> + use<> {
        let current = self.current().filter(|_| !self.is_paused());
        current.into_iter().chain(self.pending().filter(|pending| Some(*pending) != current))
    }

    /// When the switch to [`Self::pending`] began.
    #[must_use]
    pub fn pending_since(&self) -> Option<Instant> {
        self.pending.map(|(_, since)| since)
    }

    /// Whether the slot shows nothing and no switch is pending.
    #[must_use]
    pub const fn idle(&self) -> bool {
        self.current.is_none() && self.pending.is_none()
    }

    /// Whether a packet is the newest of the current layer, and no switch is pending.
    #[must_use]
    pub fn is_next(&self, layer: LayerId, packet: &Packet) -> bool {
        let is_next = |segment: &Segment| segment.layer == layer && segment.sequences.is_new(packet.sequence);
        self.pending.is_none() && self.current.as_ref().is_some_and(is_next)
    }

    /// Decides whether and how a packet of `layer` is forwarded.
    pub fn forward(&mut self, now: Instant, layer: LayerId, packet: &Packet) -> Forwarded {
        let outcome = if packet.codec.clock_rate() != self.timeline.kind().clock_rate() {
            Err(DropReason::WrongCodec)
        } else if self.pending() == Some(layer) {
            self.start_layer(now, layer, packet)
        } else if self.current() == Some(layer) {
            self.continue_layer(now, layer, packet)
        } else {
            Err(DropReason::NotShown)
        };
        match outcome {
            Ok(rewritten) => Forwarded::Send(rewritten),
            Err(reason) => Forwarded::Drop(reason),
        }
    }

    /// Switches to `layer` with this packet, if that is possible.
    fn start_layer(&mut self, now: Instant, layer: LayerId, packet: &Packet) -> Result<Rewritten, DropReason> {
        if packet.payload.is_empty() {
            return Err(DropReason::Empty);
        }
        if let Some(shown) = self.current.as_mut().filter(|shown| shown.is_same_stream(layer)) {
            if shown.temporal_filter.is_current_or_earlier(packet) {
                // The same frame was already sent in the other layer.
                return Err(DropReason::AwaitingKeyframe);
            }
            if packet.down_switch && !packet.keyframe && shown.can_switch_down_to(layer) {
                shown.temporal_filter.set_limit(self.max_temporal);
                shown.switch_down(layer, packet);
                self.pending = None;
                return self.continue_layer(now, layer, packet).map(|sent| Rewritten { first_of_layer: true, ..sent });
            }
        }
        if !packet.keyframe {
            return Err(DropReason::AwaitingKeyframe);
        }
        let before = self.current();
        let times = times(now, packet);
        let Some(anchor) = self.anchor(times) else {
            // Stop the old track now. If it continued, the new track's timestamps would always be too early.
            self.close_segment();
            return Err(DropReason::BehindTimeline);
        };
        let sequence = self.close_segment();
        self.pending = None;
        self.picture_counters.begin();
        let timestamp = anchor.timestamp(times.rtp);
        let sequences = SequenceMap::new(packet.sequence, sequence);
        let temporal_filter = TemporalFilter::new(packet, self.max_temporal);
        self.current = Some(Segment {
            layer,
            sequences,
            anchor,
            paused: false,
            can_switch_down: packet.down_switch,
            temporal_filter,
        });
        self.floor = timestamp + self.length(packet);
        Ok(Rewritten {
            sequence,
            timestamp: SlotTimeline::wire(timestamp),
            marker: packet.marker || self.timeline.kind() == SlotKind::Audio,
            first_of_layer: before != Some(layer),
            first_of_source: before.is_none_or(|before| before.track != layer.track),
            counters: self.picture_counters.count(packet, true, 0),
            empty: false,
        })
    }

    /// Continues the current layer.
    fn continue_layer(&mut self, now: Instant, layer: LayerId, packet: &Packet) -> Result<Rewritten, DropReason> {
        let Some(segment) = &mut self.current else { return Err(DropReason::NotShown) };
        let new = segment.sequences.is_new(packet.sequence);
        if segment.paused && !segment.temporal_filter.is_current_frame(packet) {
            // Dropping a base temporal layer frame rules out switching down: later frames depend on it.
            segment.can_switch_down &= packet.temporal.layer > 0;
            segment.sequences.discard(packet.sequence);
            return Err(DropReason::Paused);
        }
        if packet.payload.is_empty() && new {
            segment.sequences.discard(packet.sequence);
            return Err(DropReason::Empty);
        }
        if segment.sequences.is_jump(packet.sequence) {
            return self.restart(now, layer, packet);
        }
        let times = times(now, packet);
        if new {
            segment.drop_temporal(packet)?;
            if !segment.anchor.follow(&self.timeline, times) {
                self.reanchor(times)?;
            }
        } else if !segment.anchor.covers(packet.sequence, packet.rtp_time) {
            return Err(DropReason::TooLate);
        }
        self.rewrite(packet)
    }

    /// Assigns sequence number and timestamp to a packet of the current layer.
    fn rewrite(&mut self, packet: &Packet) -> Result<Rewritten, DropReason> {
        let length = self.length(packet);
        let Some(segment) = &mut self.current else { return Err(DropReason::NotShown) };
        let (sequence, new) = match segment.sequences.assign(packet.sequence) {
            Assignment::New(sequence) => (sequence, true),
            Assignment::Late(sequence) => (sequence, false),
            Assignment::Duplicate => return Err(DropReason::Duplicate),
            Assignment::TooOld | Assignment::Jump => return Err(DropReason::TooLate),
        };
        let timestamp = segment.anchor.timestamp(packet.rtp_time);
        let empty = !new && (packet.payload.is_empty() || segment.temporal_filter.was_dropped(packet));
        let dropped_frames =
            if packet.codec == Codec::Vp8 { segment.sequences.dropped_frames(packet.sequence) } else { 0 };
        self.floor = self.floor.max(timestamp + length);
        Ok(Rewritten {
            sequence,
            timestamp: SlotTimeline::wire(timestamp),
            marker: packet.marker,
            first_of_layer: false,
            first_of_source: false,
            counters: self.picture_counters.count(packet, new, dropped_frames).filter(|_| !empty),
            empty,
        })
    }

    /// Restarts the current track after a pause, or after it lost more packets than can be repaired.
    fn restart(&mut self, now: Instant, layer: LayerId, packet: &Packet) -> Result<Rewritten, DropReason> {
        if !packet.keyframe && self.pending.is_none() {
            self.pending = Some((layer, now));
        }
        let waiting = self.pending;
        let outcome = self.start_layer(now, layer, packet);
        // A pending switch to another layer is not affected.
        self.pending = waiting.filter(|(pending, _)| *pending != layer || outcome.is_err());
        if outcome.is_err() && self.current.is_none() && self.pending.is_none() {
            self.pending = Some((layer, now));
        }
        outcome
    }

    /// Anchors the track again, because its RTP timestamps no longer match its capture times.
    fn reanchor(&mut self, times: PacketTimes) -> Result<(), DropReason> {
        let anchor = self.anchor(times);
        let Some(segment) = &mut self.current else { return Err(DropReason::NotShown) };
        if let Some(anchor) = anchor {
            segment.anchor = anchor;
            Ok(())
        } else {
            segment.sequences.discard(times.sequence);
            Err(DropReason::BehindTimeline)
        }
    }

    /// Computes the timestamp at which a track starts. Audio must start on the 20 ms grid, and later than any timestamp
    /// already sent.
    fn anchor(&self, times: PacketTimes) -> Option<Anchor> {
        let timestamp = match self.timeline.kind() {
            SlotKind::Video => self.timeline.timestamp_at(times.capture),
            SlotKind::Audio => {
                let grid = self.timeline.grid_at(times.capture);
                // Reject an early grid point: rounding up would permanently add up to 20 ms of delay per switch.
                (grid >= self.floor).then_some(grid)?
            }
        };
        Some(Anchor::new(&self.timeline, times, timestamp, self.floor))
    }

    /// Ends the current segment, and returns the next free sequence number.
    fn close_segment(&mut self) -> u64 {
        if let Some(segment) = self.current.take() {
            self.next_sequence = segment.sequences.next();
        }
        self.next_sequence
    }

    /// The duration of a packet in RTP ticks.
    fn length(&self, packet: &Packet) -> u64 {
        match self.timeline.kind() {
            SlotKind::Audio => opus::duration(&packet.payload),
            SlotKind::Video => 1,
        }
    }
}

impl Segment {
    /// Whether `layer` is another layer of the same stream.
    fn is_same_stream(&self, layer: LayerId) -> bool {
        self.can_switch_down && self.layer.track == layer.track && self.layer != layer
    }

    fn can_switch_down_to(&self, layer: LayerId) -> bool {
        self.is_same_stream(layer) && layer.layer < self.layer.layer
    }

    /// Switches to a smaller layer of the same stream, starting with this packet.
    fn switch_down(&mut self, layer: LayerId, packet: &Packet) {
        let next = self.sequences.next();
        (self.layer, self.paused) = (layer, false);
        self.sequences = SequenceMap::new(packet.sequence.saturating_sub(1), next.saturating_sub(1));
        self.anchor.renumber(packet.sequence);
    }

    /// Rejects a new packet if its frame is dropped.
    fn drop_temporal(&mut self, packet: &Packet) -> Result<(), DropReason> {
        let decision = self.temporal_filter.decide(packet);
        if decision == Decision::Forward {
            return Ok(());
        }
        if decision == Decision::DropFrameStart {
            self.sequences.discard(packet.sequence);
            self.sequences.drop_frame();
        } else {
            // Packets lost between two packets of the dropped frame belong to that frame, so discard them too.
            self.sequences.discard_up_to(packet.sequence);
        }
        Err(DropReason::TemporalLayer)
    }
}

fn times(now: Instant, packet: &Packet) -> PacketTimes {
    PacketTimes { now, sequence: packet.sequence, rtp: packet.rtp_time, capture: packet.capture.min(now) }
}

/// The picture ids and TL0PICIDX values of a slot, continuous across switches.
#[derive(Debug, Default)]
struct PictureCounters {
    last_picture: Option<u16>,
    last_tl0: Option<u8>,
    picture_shift: Option<u16>,
    tl0_shift: Option<u8>,
}

impl PictureCounters {
    /// Records the start of a new layer.
    const fn begin(&mut self) {
        self.picture_shift = None;
        self.tl0_shift = None;
    }

    /// The counters for a packet that follows `dropped_frames` dropped frames; `None` when there is nothing to rewrite.
    /// VP8 receivers wait for missing picture ids, so gaps are closed. VP9 receivers derive the layer of a dropped
    /// frame from the gap, so gaps are kept.
    fn count(&mut self, packet: &Packet, new: bool, dropped_frames: u16) -> Option<Counters> {
        let (picture_id, tl0_pic_idx) = picture::counters(packet.codec, &packet.payload)?;
        let picture_id = picture_id.map(|id| {
            let shift = *self
                .picture_shift
                .get_or_insert_with(|| self.last_picture.map_or(0, |last| last.wrapping_add(1).wrapping_sub(id.value)));
            let out = id.value.wrapping_add(shift).wrapping_sub(dropped_frames) & WIDE_PICTURE_ID & id.mask();
            if new {
                self.last_picture = Some(out);
            }
            out
        });
        let tl0_pic_idx = tl0_pic_idx.map(|index| {
            let shift = *self
                .tl0_shift
                .get_or_insert_with(|| self.last_tl0.map_or(0, |last| last.wrapping_add(1).wrapping_sub(index)));
            let out = index.wrapping_add(shift);
            if new {
                self.last_tl0 = Some(out);
            }
            out
        });
        (picture_id.is_some() || tl0_pic_idx.is_some()).then_some(Counters { picture_id, tl0_pic_idx })
    }
}

#[cfg(test)]
mod tests;

#[cfg(test)]
mod random_tests;
