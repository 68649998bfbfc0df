//! Puts a caller's packets in order, which the codecs need. Packets wait only behind a missing one: the listeners have
//! jitter buffers of their own, so a second one here would only add delay.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use plenary_media::plain_rtp::RtpPacket;

use super::FRAME;

/// The longest wait for a missing packet. It starts at one frame, and grows with each packet that comes too late.
const MAX_PATIENCE: Duration = Duration::from_millis(100);
/// The wait shrinks by a frame after this long without a late packet.
const RELAX_AFTER: Duration = Duration::from_secs(30);
/// A sequence number that is further off starts a new stream.
const MAX_DISTANCE: i16 = 100;

#[derive(Default)]
pub(crate) struct Reordering {
    /// The SSRC, and the extended sequence number that is due.
    next: Option<(u32, u64)>,
    waiting: BTreeMap<u64, (Instant, RtpPacket)>,
    extra_patience: Duration,
    adapted_at: Option<Instant>,
}

impl Reordering {
    pub(crate) fn push(&mut self, now: Instant, packet: RtpPacket) {
        let distance =
            |next: u64| packet.sequence.wrapping_sub(u16::try_from(next & 0xffff).expect("masked")).cast_signed();
        let known = self.next.filter(|(ssrc, _)| *ssrc == packet.ssrc).map(|(_, next)| (next, distance(next)));
        match known {
            Some((next, ahead @ 0..=MAX_DISTANCE)) => {
                self.waiting.insert(next + u64::from(ahead.unsigned_abs()), (now, packet));
            }
            Some((_, behind)) if (-MAX_DISTANCE..0).contains(&behind) => {
                self.extra_patience = (self.extra_patience + FRAME).min(MAX_PATIENCE - FRAME);
                self.adapted_at = Some(now);
            }
            Some(_) | None => {
                self.next = Some((packet.ssrc, packet.sequence.into()));
                self.waiting = [(packet.sequence.into(), (now, packet))].into();
            }
        }
    }

    /// The next packet, and whether any before it were lost.
    pub(crate) fn pop(&mut self, now: Instant) -> Option<(RtpPacket, bool)> {
        if self.adapted_at.is_some_and(|at| now >= at + RELAX_AFTER) {
            (self.extra_patience, self.adapted_at) = (self.extra_patience.saturating_sub(FRAME), Some(now));
        }
        let (_, next) = self.next.as_mut()?;
        let since = self.waiting.values().map(|(arrival, _)| *arrival).min()?;
        let is_due = |sequence: u64| sequence == *next || now >= since + FRAME + self.extra_patience;
        let (sequence, (_, packet)) = self.waiting.first_entry().filter(|first| is_due(*first.key()))?.remove_entry();
        Some((packet, std::mem::replace(next, sequence + 1) != sequence))
    }
}
