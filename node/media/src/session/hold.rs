//! Lets packets wait briefly, so that fewer datagrams and system calls carry them: the video of a grid
//! (`adr/0016-held-video.md`), and the audio and video of a listener (`adr/0019-bundled-audio.md`).

use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_codec::opus;
use plenary_codec::packet::Packet;

use super::{Delivery, Session};
use crate::layer::PublishedLayer;

/// A subscriber of this many videos gets small packets of different publishers every few milliseconds.
const MIN_VIDEOS_OF_GRID: usize = 8;
/// More held packets would save little, and a long burst could overflow a short queue on the client's path.
pub(super) const MAX_HELD_PACKETS: usize = 8;

/// Why packets wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Hold {
    Grid,
    Listener,
}

impl Hold {
    pub(crate) const fn duration(self) -> Duration {
        match self {
            Self::Grid => Duration::from_millis(10),
            // The next audio frame is due after 20 ms, and may be a little late.
            Self::Listener => Duration::from_millis(30),
        }
    }
}

/// An audio frame that waits for its successor.
#[derive(Debug)]
pub(super) struct HeldFrame {
    slot: usize,
    of: PublishedLayer,
    packet: Packet,
    until: Instant,
}

impl HeldFrame {
    /// One packet with this frame and `next`, if that directly follows it.
    fn bundle(&self, of: PublishedLayer, next: &Packet) -> Option<Packet> {
        let first = &self.packet;
        let follows = of.layer == self.of.layer
            && next.sequence == first.sequence + 1
            && next.rtp_time == first.rtp_time + opus::duration(&first.payload);
        Some(Packet {
            payload: follows.then(|| opus::bundle(&first.payload, &next.payload))??,
            // RFC 6464 §3: the lower number is the louder one.
            audio_level: first.audio_level.min(next.audio_level),
            voice: first.voice.max(next.voice),
            ..*first
        })
    }
}

impl Session {
    /// Decides how long video waits, given the number of videos that are sent. On a congested path, held video would be
    /// in the way of audio.
    pub(crate) fn choose_hold(&mut self, now: Instant, videos: usize, allowed: &[Hold]) {
        let applies = |hold: &Hold| match hold {
            Hold::Listener => self.bundles_audio(),
            Hold::Grid => videos >= MIN_VIDEOS_OF_GRID,
        };
        self.video_hold = allowed.iter().copied().find(applies).filter(|_| !self.egress.is_congested(now));
    }

    /// A lost bundle is twice as long a gap, and redundancy works with single frames.
    fn bundles_audio(&self) -> bool {
        self.savings.bundled_audio && self.egress.is_lossless()
    }

    /// Forwards a packet of a layer to a slot, together with the frame that has waited for it.
    pub(super) fn bundle_or_write(
        &mut self,
        now: Instant,
        slot: usize,
        of: PublishedLayer,
        packet: &Packet,
    ) -> Delivery {
        if let Some(at) = self.held_frames.iter().position(|held| held.slot == slot) {
            let held = self.held_frames.swap_remove(at);
            if let Some(bundle) = held.bundle(of, packet) {
                let delivery = self.write(now, slot, of, &bundle);
                // The forwarder closes the gap of a packet without payload.
                self.write(now, slot, of, &Packet { payload: Arc::default(), ..*packet });
                return delivery;
            }
            self.write(now, slot, held.of, &held.packet);
            let delivery = self.write(now, slot, of, packet);
            // The held frame has to leave, even if this one is a duplicate.
            return if delivery == Delivery::Dropped { Delivery::Sent } else { delivery };
        }
        let continues =
            |session: &Self| session.slots.get(slot).is_some_and(|one| one.forwarder.is_next(of.layer, packet));
        if packet.codec.is_audio() && self.bundles_audio() && opus::can_bundle(&packet.payload) && continues(self) {
            self.held_frames.push(HeldFrame {
                slot,
                of,
                packet: packet.clone(),
                until: now + Hold::Listener.duration(),
            });
            return Delivery::AwaitsBundle;
        }
        self.write(now, slot, of, packet)
    }

    /// Whether anything still waits for this deadline.
    pub(crate) fn is_held_until(&self, until: Instant) -> bool {
        self.held_until == Some(until) || self.held_frames.iter().any(|held| held.until == until)
    }

    /// Forwards the audio frames whose successors have not arrived in time.
    pub(crate) fn release_frames(&mut self, now: Instant) {
        while let Some(at) = self.held_frames.iter().position(|held| held.until <= now) {
            let HeldFrame { slot, of, packet, .. } = self.held_frames.swap_remove(at);
            self.write(now, slot, of, &packet);
        }
    }
}
