//! Spreads a screen's frames over time, on a path whose queue has overflowed (`adr/0021-paced-screens.md`).
//!
//! **Invariants:** the packets of a slot leave in their order, and are dropped only if a keyframe follows.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use plenary_model::{Source, TrackId};

use super::drive::Queued;
use super::{Session, Slot};
use crate::bandwidth::Queue;
use crate::forwarder::Rewritten;

/// What the path carries in this time is sent at once. On a fast path, that is a whole frame.
const BURST: Duration = Duration::from_millis(100);
/// The longest time between two packets, since the estimate can be far too low after an overflow. That is about 100 kbit/s.
const MAX_INTERVAL: Duration = Duration::from_millis(100);
/// When a screen is this late, cameras are reduced and then paused for it, so that it catches up.
const BEHIND: Duration = Duration::from_secs(1);
/// The time in which it should catch up.
const CATCH_UP: Duration = Duration::from_secs(3);
/// A screen that is later than this, or has more packets waiting, does not fit the path. A keyframe of a page of text has
/// 150 packets, and takes 6 s at 300 kbit/s.
const MAX_DELAY: Duration = Duration::from_secs(20);
const MAX_PACKETS: usize = 1_000;
/// The time that a receiver needs to repair and decode a keyframe after its last packet has left.
const KEYFRAME_DECODED: Duration = Duration::from_secs(1);

#[derive(Debug)]
struct Waiting {
    since: Instant,
    queued: Queued,
    is_keyframe: bool,
}

/// The keyframe that a slot sends, or has sent last.
#[derive(Debug, Clone, Copy)]
struct Keyframe {
    timestamp: u32,
    /// Until then, a newer keyframe replaces its rest.
    replaceable_until: Instant,
    is_replaced: bool,
    last_sent: Instant,
}

#[derive(Debug, Default)]
pub(super) struct Pacer {
    packets: VecDeque<Waiting>,
    /// When the next packet may leave.
    due: Option<Instant>,
    /// The path's total of sent bytes, as far as it has delayed `due`.
    counted_bytes: u64,
    /// By slot, the timestamp of the keyframe that has arrived last.
    arrived: BTreeMap<usize, u32>,
    sent: BTreeMap<usize, Keyframe>,
}

fn bits(bytes: u64) -> f64 {
    8.0 * f64::from(u32::try_from(bytes).unwrap_or(u32::MAX))
}

impl Pacer {
    /// `sent_bytes` is the path's total.
    pub(super) fn push(&mut self, now: Instant, queued: Queued, sent_bytes: u64) {
        let (slot, Rewritten { sequence, timestamp, .. }) = (queued.slot, queued.header);
        if self.packets.is_empty() {
            self.counted_bytes = sent_bytes;
        }
        if queued.packet.keyframe {
            self.arrived.insert(slot, timestamp);
            // The keyframe under way is never given up twice in a row, or others' requests could prevent every picture.
            let kept = self.sent.get_mut(&slot).and_then(|sent| {
                sent.is_replaced |= sent.timestamp != timestamp && now < sent.replaceable_until;
                (!sent.is_replaced).then_some(sent.timestamp)
            });
            self.packets.retain(|Waiting { queued: Queued { slot: own, header, .. }, .. }| {
                *own != slot || header.sequence > sequence || [Some(timestamp), kept].contains(&Some(header.timestamp))
            });
        }
        self.packets.push_back(Waiting {
            since: now,
            queued,
            is_keyframe: self.arrived.get(&slot) == Some(&timestamp),
        });
    }

    fn pop(&mut self, now: Instant) -> Option<Queued> {
        let Waiting { queued, is_keyframe, .. } =
            self.packets.pop_front_if(|_| self.due.is_none_or(|due| due <= now))?;
        if is_keyframe {
            let timestamp = queued.header.timestamp;
            let new = |replaceable_until| Keyframe { timestamp, replaceable_until, is_replaced: false, last_sent: now };
            let keyframe = match self.sent.get(&queued.slot) {
                Some(&sent) if sent.timestamp == timestamp => Keyframe { last_sent: now, ..sent },
                Some(sent) if sent.is_replaced => new(now),
                Some(_) | None => new(now + BEHIND),
            };
            self.sent.insert(queued.slot, keyframe);
        }
        Some(queued)
    }

    /// Delays the next packet by the time that all bytes since the previous one take at `bitrate`.
    fn handle_sent(&mut self, now: Instant, sent_bytes: u64, bitrate: f64) {
        let bytes = sent_bytes - std::mem::replace(&mut self.counted_bytes, sent_bytes);
        let seconds = bits(bytes) / bitrate;
        let earliest = now.checked_sub(BURST).unwrap_or(now);
        let from = self.due.map_or(earliest, |due| due.max(earliest));
        self.due = Some(from + Duration::from_secs_f64(seconds).min(MAX_INTERVAL));
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.due.filter(|_| !self.packets.is_empty())
    }

    fn delay(&self, now: Instant) -> Duration {
        self.packets.front().map_or(Duration::ZERO, |first| now.saturating_duration_since(first.since))
    }

    pub(super) fn is_behind(&self, now: Instant) -> bool {
        self.delay(now) > BEHIND
    }

    /// The bitrate in bit/s that a late screen needs to catch up.
    pub(super) fn backlog_bitrate(&self, now: Instant) -> f64 {
        let late = self.packets.iter().take_while(|one| now > one.since + BEHIND);
        let bytes: usize = late.map(|one| one.queued.packet.payload.len()).sum();
        bits(bytes as u64) / CATCH_UP.as_secs_f64()
    }

    fn is_stuck(&self, now: Instant) -> bool {
        self.delay(now) > if self.packets.len() > MAX_PACKETS { BEHIND } else { MAX_DELAY }
    }

    /// Whether a keyframe is on its way in this slot. Another one would only delay the screen further.
    pub(super) fn has_keyframe(&self, now: Instant, slot: usize) -> bool {
        self.sent.get(&slot).is_some_and(|sent| now < sent.last_sent + KEYFRAME_DECODED)
            || self.packets.iter().any(|one| one.is_keyframe && one.queued.slot == slot)
    }

    pub(super) fn clear(&mut self, slot: usize) {
        self.packets.retain(|one| one.queued.slot != slot);
        self.sent.remove(&slot);
    }
}

impl Session {
    /// Whether a track's packets go through the pacer.
    pub(super) fn is_paced(&self, track: TrackId) -> bool {
        self.egress.has_overflowed && track.source.first() == Source::Screen
    }

    /// Whether pacing is enough to keep a track from overloading the path.
    pub(crate) fn can_pace(&self, now: Instant, track: TrackId) -> bool {
        self.is_paced(track)
            && !self.pacer.is_stuck(now)
            && self.egress.path_capacity(now).is_some_and(|path| path.queue != Queue::Stuck)
    }

    /// Sends what is due. The screen gets what audio, cameras and retransmissions leave of the estimate.
    pub(super) fn send_paced(&mut self, now: Instant) {
        let Self { pacer, egress, slots, .. } = self;
        while let Some(Queued { slot, header, format, csrc, packet }) = pacer.pop(now) {
            let Some(Slot { stream: Some(stream), .. }) = slots.get_mut(slot) else { continue };
            egress.begin_frame(0);
            egress.send(now, stream, header, format, csrc, &packet);
            pacer.handle_sent(now, egress.sent_bytes(), egress.estimate());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use plenary_codec::packet::Codec;

    use super::*;
    use crate::session::sdp::formats::PayloadFormat;
    use crate::testing::{start, video};

    const SLOT: usize = 2;

    /// Each frame has ten packets, and every second one is a keyframe.
    fn push(pacer: &mut Pacer, now: Instant, slot: usize, sequences: Range<u32>) {
        for sequence in sequences {
            let header = Rewritten {
                sequence: sequence.into(),
                timestamp: sequence / 10,
                marker: false,
                first_of_layer: false,
                first_of_source: false,
                counters: None,
                empty: false,
            };
            let format = PayloadFormat { codec: Codec::Vp8, pt: 96, rtx: None, red: None };
            let packet = video(0, 0, now, sequence % 20 == 0, 0, 0);
            pacer.push(now, Queued { slot, header, format, csrc: 0, packet }, 0);
        }
    }

    fn drain(pacer: &mut Pacer, now: Instant) -> Vec<u64> {
        std::iter::from_fn(|| pacer.pop(now)).map(|queued| queued.header.sequence).collect()
    }

    #[test]
    fn a_burst_leaves_at_once_and_the_rest_at_the_bitrate() {
        let (mut pacer, begin) = (Pacer::default(), start() + BURST);
        push(&mut pacer, begin, SLOT, 0..10);
        let mut times = Vec::new();
        let mut now = begin;
        while pacer.pop(now).is_some() {
            times.push((now - begin).as_millis());
            pacer.handle_sent(now, 1_000 * times.len() as u64, 128_000.0);
            now = pacer.poll_timeout().map_or(now, |due| due.max(now));
        }
        assert_eq!(times, [0, 0, 25, 87, 150, 212, 275, 337, 400, 462]);
        assert_eq!(pacer.poll_timeout(), None);
    }

    #[test]
    fn a_keyframe_replaces_the_earlier_frames_of_its_slot() {
        let (mut pacer, now) = (Pacer::default(), start());
        push(&mut pacer, now, 0, 1..2);
        push(&mut pacer, now, SLOT, 0..20);
        // Its first packet was lost on the way to the node.
        push(&mut pacer, now, SLOT, 21..31);
        push(&mut pacer, now, SLOT, 20..21);
        assert_eq!(drain(&mut pacer, now), [1, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 20]);
    }

    #[test]
    fn a_keyframe_is_finished_only_if_it_is_well_under_way() {
        for (waited, expected) in [(BEHIND / 2, &[20][..]), (BEHIND * 2, &[1, 2, 3, 4, 5, 6, 7, 8, 9, 20])] {
            let (mut pacer, now) = (Pacer::default(), start());
            push(&mut pacer, now, SLOT, 0..20);
            pacer.pop(now).unwrap();
            push(&mut pacer, now + waited, SLOT, 20..21);
            assert_eq!(drain(&mut pacer, now + waited), expected);
        }
    }

    #[test]
    fn frequent_keyframes_still_give_a_picture() {
        let (mut pacer, now) = (Pacer::default(), start());
        for first in [0, 20] {
            push(&mut pacer, now, SLOT, first..first + 20);
            assert_eq!(pacer.pop(now).unwrap().header.sequence, u64::from(first));
        }
        push(&mut pacer, now, SLOT, 40..41);
        assert_eq!(drain(&mut pacer, now), [21, 22, 23, 24, 25, 26, 27, 28, 29, 40]);
    }

    #[test]
    fn no_keyframe_is_needed_until_the_last_one_has_had_time_to_arrive() {
        let (mut pacer, now) = (Pacer::default(), start());
        push(&mut pacer, now, SLOT, 0..20);
        let later = now + MAX_DELAY;
        assert!(pacer.has_keyframe(later, SLOT) && !pacer.has_keyframe(later, 0));
        drain(&mut pacer, later);
        assert!(pacer.has_keyframe(later, SLOT) && !pacer.has_keyframe(later + KEYFRAME_DECODED, SLOT));
    }
}
