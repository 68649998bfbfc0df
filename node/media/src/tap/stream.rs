//! A tap's stream of one participant's source. Its sequence numbers are continuous across mutes, layer switches and
//! sessions.
//!
//! ```text
//!  camera  A1 A1 A1 ╌╌ muted ╌╌ A1 A1 │ A2 A2 A2 │ B0 B0 B0      A, B: sessions; 0, 1, 2: layers
//!  number  7  8  9              10 11   12 13 14   15 16 17      a keyframe after each change and after a mute
//! ```

use std::time::{Duration, Instant};

use plenary_codec::packet::{Lag, Packet};
use plenary_model::TrackId;

use super::TapTrack;
use crate::forwarder::sequence::{Assignment, SequenceMap};
use crate::layer::LayerId;

/// A publisher may keep numbering packets while muted, which leaves a gap. After a silence shorter than this, such a
/// gap counts as packet loss even if the source was muted.
const SHORTEST_MUTE: Duration = Duration::from_millis(100);
/// The maximum time from unmuting a source to its first packet.
const RESUME_WINDOW: Duration = Duration::from_secs(1);
/// After this time, a lost video packet won't be recovered, and a keyframe is needed. Recovery between nodes takes less
/// than 200 ms, but the path from a publisher is longer.
const RECOVERY_TIMEOUT: Duration = Duration::from_millis(500);
/// How long a segment that has ended still accepts its missing packets.
const MAX_LATENESS: Duration = Duration::from_secs(1);

/// The stream of one source.
#[derive(Debug)]
pub(crate) struct TapStream {
    /// `None` while the source is not selected.
    pub(crate) selected: Option<TapTrack>,
    /// Since when the source has been selected.
    selected_at: Instant,
    current: Option<Segment>,
    /// The segment before. Its missing packets already have their numbers, and may arrive after the switch.
    previous: Option<Segment>,
    /// The layer to switch to at its next keyframe.
    pending: Option<LayerId>,
    next_sequence: u64,
    /// Whether the source is published and not muted, and since when.
    live: (bool, Instant),
}

/// The stream's state between two layer or track changes.
#[derive(Debug)]
struct Segment {
    layer: LayerId,
    sequences: SequenceMap,
    /// When the latest packet arrived.
    newest: Instant,
    /// Whether the segment needs a keyframe to continue.
    broken: bool,
    /// The sequence number of the latest keyframe, the number of packets missing since then, and when they went
    /// missing.
    keyframe: u64,
    missing: u64,
    missing_since: Instant,
}

/// The result of handling a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TapOutcome {
    /// The packet is delivered with this sequence number.
    Delivered {
        sequence: u64,
        /// Whether a layer starts with this packet.
        starts: bool,
        /// Whether earlier packets were lost, so that the next pictures can't be decoded.
        is_damaged: bool,
    },
    /// The layer can only start with a keyframe.
    NeedsKeyframe,
    /// The packet is not needed.
    Dropped,
}

impl TapStream {
    pub(crate) const fn new(now: Instant) -> Self {
        let (selected_at, live) = (now, (true, now));
        Self { selected: None, selected_at, current: None, previous: None, pending: None, next_sequence: 0, live }
    }

    /// Selects the source, changes its limits, or deselects it.
    pub(crate) const fn select(&mut self, now: Instant, track: Option<TapTrack>) {
        if self.selected.is_none() {
            self.selected_at = now;
        }
        self.selected = track;
    }

    /// Sets whether the source is published and not muted.
    pub(crate) fn set_live(&mut self, now: Instant, live: bool) {
        if self.live.0 != live {
            self.live = (live, now);
        }
    }

    /// Switches to another layer at its next keyframe; until then, the current layer continues. `None` stops the stream
    /// until the next call. Returns whether a keyframe of the new layer is needed now.
    pub(crate) fn switch(&mut self, to: Option<LayerId>) -> bool {
        let pending = to.filter(|layer| self.current.as_ref().is_none_or(|current| current.layer != *layer));
        if to.is_none() {
            self.close();
            self.previous = None;
        }
        let is_new = pending.is_some() && self.pending != pending;
        self.pending = pending;
        is_new
    }

    /// The layers that the stream needs: the current one, and the next one.
    pub(crate) fn layers(&self) -> impl Iterator<Item = LayerId> {
        self.current.as_ref().map(|current| current.layer).into_iter().chain(self.pending)
    }

    /// Whether packets of this track are delivered.
    pub(crate) fn shows(&self, track: TrackId) -> bool {
        self.current.as_ref().is_some_and(|current| current.layer.track == track)
    }

    /// Handles a packet of a layer.
    pub(crate) fn handle_packet(&mut self, now: Instant, layer: LayerId, packet: &Packet) -> TapOutcome {
        if let Some(sequence) = self.previous.as_mut().and_then(|previous| previous.fill_gap(now, layer, packet)) {
            return TapOutcome::Delivered { sequence, starts: false, is_damaged: false };
        }
        let pending = self.pending;
        if pending == Some(layer) {
            return self.start(now, layer, packet);
        }
        let Some(current) = self.current.as_mut().filter(|current| current.layer == layer) else {
            return TapOutcome::Dropped;
        };
        let is_above = |pending: LayerId| pending.track == layer.track && pending.layer < layer.layer;
        if packet.keyframe && packet.down_switch && pending.is_some_and(is_above) {
            // Drop this layer's keyframe: with SVC, the same keyframe follows in the pending, smaller layer.
            self.close();
            return TapOutcome::Dropped;
        }
        let is_new = current.sequences.is_new(packet.sequence);
        if is_new && packet.payload.is_empty() {
            current.sequences.discard(packet.sequence);
            return TapOutcome::Dropped;
        }
        let was_muted = !self.live.0 || now < self.live.1 + RESUME_WINDOW;
        if current.broken || current.sequences.is_jump(packet.sequence) || was_muted && current.resumes(now, packet) {
            current.broken = true;
            return self.start(now, layer, packet);
        }
        current.number(now, packet, is_new)
    }

    /// Starts a layer with this packet, if that is possible.
    fn start(&mut self, now: Instant, layer: LayerId, packet: &Packet) -> TapOutcome {
        if packet.payload.is_empty() {
            return TapOutcome::Dropped;
        }
        // A tap selects a source when its owner has consented, so it must not get what was captured before. A frame that
        // is requested with the selection can already be in the encoder, and is kept.
        // The lag is rounded down. Late speech needs no new keyframe, so it can afford to wait for another step.
        let rounding = if packet.codec.is_audio() && packet.lag > Lag::NONE { Lag::STEP } else { Duration::ZERO };
        let is_earlier =
            now < self.selected_at + packet.lag.duration() + rounding || packet.capture + Lag::STEP < self.selected_at;
        if !packet.keyframe || is_earlier {
            return TapOutcome::NeedsKeyframe;
        }
        let sequence = self.close();
        self.pending = self.pending.filter(|pending| *pending != layer);
        self.current = Some(Segment {
            layer,
            sequences: SequenceMap::new(packet.sequence, sequence),
            newest: now,
            broken: false,
            keyframe: sequence,
            missing: 0,
            missing_since: now,
        });
        TapOutcome::Delivered { sequence, starts: true, is_damaged: false }
    }

    /// Ends the current segment, and returns the next free sequence number.
    fn close(&mut self) -> u64 {
        if let Some(segment) = self.current.take() {
            self.next_sequence = segment.sequences.next();
            self.previous = Some(segment);
        }
        self.next_sequence
    }
}

impl Segment {
    /// The number of a packet that this segment was missing when it ended.
    fn fill_gap(&mut self, now: Instant, layer: LayerId, packet: &Packet) -> Option<u64> {
        if layer != self.layer || self.sequences.is_new(packet.sequence) || now > self.newest + MAX_LATENESS {
            return None;
        }
        let Assignment::Late(sequence) = self.sequences.assign(packet.sequence) else { return None };
        Some(sequence)
    }

    /// Whether a packet resumes a muted source: it follows a silence, and skips sequence numbers.
    fn resumes(&self, now: Instant, packet: &Packet) -> bool {
        let skips = packet.sequence.checked_sub(1).is_some_and(|before| self.sequences.is_new(before));
        skips && now.saturating_duration_since(self.newest) > SHORTEST_MUTE
    }

    fn number(&mut self, now: Instant, packet: &Packet, is_new: bool) -> TapOutcome {
        let expected = self.sequences.next();
        let sequence = match self.sequences.assign(packet.sequence) {
            Assignment::New(sequence) | Assignment::Late(sequence) => sequence,
            Assignment::Duplicate | Assignment::TooOld | Assignment::Jump => return TapOutcome::Dropped,
        };
        if is_new {
            self.newest = now;
            if packet.keyframe {
                (self.keyframe, self.missing) = (sequence, 0);
            } else if sequence > expected {
                self.missing_since = if self.missing == 0 { now } else { self.missing_since };
                self.missing += sequence - expected;
            }
        } else if sequence > self.keyframe {
            self.missing = self.missing.saturating_sub(1);
        }
        let is_damaged = self.missing > 0 && now.saturating_duration_since(self.missing_since) >= RECOVERY_TIMEOUT;
        if is_damaged {
            // Restart the timeout, because the requested keyframe may get lost too.
            self.missing_since = now;
        }
        TapOutcome::Delivered { sequence, starts: false, is_damaged }
    }
}

#[cfg(test)]
mod tests {
    use plenary_model::Source;

    use super::*;
    use crate::testing::{audio, start, track, video};

    const FRAME: Duration = Duration::from_millis(20);

    fn layer(session: u32, layer: u8) -> LayerId {
        LayerId { track: track(session, Source::Camera), layer }
    }

    /// The number of a delivered packet.
    fn number(taken: TapOutcome) -> Option<u64> {
        match taken {
            TapOutcome::Delivered { sequence, .. } => Some(sequence),
            TapOutcome::NeedsKeyframe | TapOutcome::Dropped => None,
        }
    }

    /// Passes in video packets with these numbers, one every 20 ms. The first one is a keyframe if `keyframe` is set.
    fn frames(
        stream: &mut TapStream,
        now: &mut Instant,
        of: LayerId,
        keyframe: bool,
        numbers: &[u64],
    ) -> Vec<Option<u64>> {
        let taken = numbers.iter().enumerate().map(|(at, sequence)| {
            *now += FRAME;
            let packet = video(*sequence, sequence * 3_000, *now, keyframe && at == 0, 0, 0);
            number(stream.handle_packet(*now, of, &packet))
        });
        taken.collect()
    }

    #[test]
    fn numbers_are_continuous_across_layers_and_sessions() {
        let mut now = start();
        let mut stream = TapStream::new(now);
        assert!(stream.switch(Some(layer(1, 0))) && !stream.switch(Some(layer(1, 0))));
        assert_eq!(frames(&mut stream, &mut now, layer(1, 0), false, &[70, 71]), [None, None]);
        assert_eq!(frames(&mut stream, &mut now, layer(1, 0), true, &[72, 73]), [Some(0), Some(1)]);
        assert!(stream.switch(Some(layer(1, 2))));
        assert_eq!(frames(&mut stream, &mut now, layer(1, 2), false, &[900]), [None]);
        assert_eq!(frames(&mut stream, &mut now, layer(1, 0), false, &[74]), [Some(2)], "it continues until then");
        assert_eq!(frames(&mut stream, &mut now, layer(1, 2), true, &[901, 902]), [Some(3), Some(4)]);
        assert_eq!(frames(&mut stream, &mut now, layer(1, 0), true, &[75]), [None]);
        assert!(stream.switch(Some(layer(2, 0))));
        assert_eq!(frames(&mut stream, &mut now, layer(2, 0), true, &[5]), [Some(5)]);
        stream.switch(None);
        assert_eq!(frames(&mut stream, &mut now, layer(2, 0), true, &[6]), [None]);
        assert!(stream.switch(Some(layer(2, 0))));
        assert_eq!(frames(&mut stream, &mut now, layer(2, 0), true, &[60]), [Some(6)], "it was not selected");
    }

    #[test]
    fn lost_packets_leave_gaps_until_they_are_recovered() {
        let mut now = start();
        let mut stream = TapStream::new(now);
        stream.switch(Some(layer(1, 0)));
        let numbers = frames(&mut stream, &mut now, layer(1, 0), true, &[10, 11, 14, 12, 12, 13, 15]);
        assert_eq!(numbers, [Some(0), Some(1), Some(4), Some(2), None, Some(3), Some(5)]);
    }

    #[test]
    fn packets_that_a_switch_overtakes_fill_their_gaps() {
        let old = layer(1, 0);
        // Another layer, another session, and a restart of the numbering.
        for new in [layer(1, 2), layer(2, 0), old] {
            let mut now = start();
            let mut stream = TapStream::new(now);
            stream.switch(Some(old));
            assert_eq!(frames(&mut stream, &mut now, old, true, &[10, 13]), [Some(0), Some(3)]);
            stream.switch(Some(new));
            assert_eq!(frames(&mut stream, &mut now, new, true, &[900]), [Some(4)]);
            assert_eq!(frames(&mut stream, &mut now, old, false, &[11, 11, 14, 9]), [Some(1), None, None, None]);
            now += MAX_LATENESS;
            assert_eq!(frames(&mut stream, &mut now, old, false, &[12]), [None]);
            assert_eq!(frames(&mut stream, &mut now, new, false, &[902]), [Some(6)]);
            stream.switch(None);
            assert_eq!(frames(&mut stream, &mut now, new, false, &[901]), [None], "it is not selected any more");
        }
    }

    #[test]
    fn a_keyframe_is_needed_when_a_packet_is_not_recovered() {
        let mut now = start();
        let mut stream = TapStream::new(now);
        stream.switch(Some(layer(1, 0)));
        let mut damaged = Vec::new();
        for sequence in (0..100_u64).filter(|sequence| *sequence != 10) {
            now += FRAME;
            let packet = video(sequence, sequence * 3_000, now, sequence % 60 == 0, 0, 0);
            if let TapOutcome::Delivered { is_damaged: true, .. } = stream.handle_packet(now, layer(1, 0), &packet) {
                damaged.push(sequence);
            }
        }
        assert_eq!(damaged, [36], "half a second after the gap was noticed, and not after the next keyframe");
    }

    #[test]
    fn a_mute_leaves_no_gap_and_loss_around_it_does() {
        let mut now = start();
        let of = LayerId::lowest(track(1, Source::Microphone));
        let mut stream = TapStream::new(now);
        stream.switch(Some(of));
        let sounds = |stream: &mut TapStream, now: &mut Instant, numbers: &[u64]| -> Vec<Option<u64>> {
            let taken = numbers.iter().map(|sequence| {
                *now += FRAME;
                number(stream.handle_packet(*now, of, &audio(*sequence, sequence * 960, *now)))
            });
            taken.collect()
        };
        now += RESUME_WINDOW * 2;
        assert_eq!(sounds(&mut stream, &mut now, &[5, 6]), [Some(0), Some(1)]);
        stream.set_live(now, false);
        assert_eq!(sounds(&mut stream, &mut now, &[8, 7]), [Some(3), Some(2)], "packets in transit");
        now += Duration::from_secs(2);
        // The first packets after unmuting may arrive before the directory's view reports the change.
        assert_eq!(sounds(&mut stream, &mut now, &[100, 101]), [Some(4), Some(5)]);
        stream.set_live(now, true);
        assert_eq!(sounds(&mut stream, &mut now, &[103, 102]), [Some(7), Some(6)]);
        now += RESUME_WINDOW * 2;
        assert_eq!(sounds(&mut stream, &mut now, &[106]), [Some(10)], "two packets were lost");
    }

    #[test]
    fn a_smaller_spatial_layer_starts_with_the_next_keyframe() {
        let mut now = start();
        let mut stream = TapStream::new(now);
        stream.switch(Some(layer(1, 2)));
        frames(&mut stream, &mut now, layer(1, 2), true, &[0, 1]);
        assert!(stream.switch(Some(layer(1, 0))));
        let keyframe = Packet { down_switch: true, ..video(2, 6_000, now, true, 0, 0) };
        // The largest layer comes first.
        let taken = [2, 0].map(|number| stream.handle_packet(now, layer(1, number), &keyframe));
        assert_eq!(taken.map(number), [None, Some(2)]);
    }
}
