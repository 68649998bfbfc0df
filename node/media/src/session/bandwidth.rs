//! A client's available bandwidth, and the video tracks that are paused for lack of it.

use std::time::{Duration, Instant};

use plenary_model::{MediaKind, TrackId};

use super::{Session, Stream};
use crate::bandwidth::Queue;
use crate::bandwidth::allocation::PathCapacity;

/// The bitrate of one audio track, with headers, in bit/s.
const AUDIO_BITRATE: f64 = 50_000.0;
/// The bitrate of redundant audio that is always reserved, in bit/s: one copy of one voice.
const RESERVED_REDUNDANCY: f64 = 30_000.0;
/// The time within which a queue shows that a track has resumed on too high an estimate.
const PROBATION: Duration = Duration::from_secs(5);

impl Session {
    /// The network path capacity that is available for video. `None` when it is unknown, because the client sends no
    /// transport-wide feedback.
    pub(crate) fn path_capacity(&self, now: Instant) -> Option<PathCapacity> {
        let mut streams = self.slots.iter().filter_map(|slot| slot.stream.as_ref());
        let path_capacity = streams.any(Stream::is_numbered).then(|| self.egress.path_capacity(now)).flatten();
        path_capacity.map(|path_capacity| PathCapacity {
            available: path_capacity.available - self.extra_audio_bitrate() - self.pacer.backlog_bitrate(now),
            queue: if self.pacer.is_behind(now) { Queue::Stuck } else { path_capacity.queue },
        })
    }

    /// The bitrate of all active audio slots and their redundancy, beyond what is always reserved for one voice.
    fn extra_audio_bitrate(&self) -> f64 {
        let active_audio = self.slots.iter().filter(|slot| slot.kind == MediaKind::Audio && !slot.forwarder.idle());
        let voices: f64 = active_audio.skip(1).map(|_| AUDIO_BITRATE).sum();
        voices + (self.egress.audio_redundancy() - RESERVED_REDUNDANCY).max(0.0)
    }

    /// Sets the minimum bandwidth for the selected layers, and the bitrate that could be used, both in bit/s. Returns
    /// whether the session has to be flushed.
    pub(crate) fn set_bandwidth_goals(&mut self, now: Instant, min_bandwidth: f64, useful_bitrate: f64) -> bool {
        let extra_audio_bitrate = self.extra_audio_bitrate();
        self.min_bandwidth = if min_bandwidth > 0.0 { min_bandwidth + extra_audio_bitrate } else { 0.0 };
        self.egress.set_bitrate_goal(now, if useful_bitrate > 0.0 { useful_bitrate + extra_audio_bitrate } else { 0.0 })
    }

    /// Records that the bitrate to the client has been reduced.
    pub(crate) const fn handle_reduction(&mut self) {
        self.egress.handle_reduction();
    }

    /// Sets which of the wanted video tracks are paused. Returns whether the set has changed.
    pub(crate) fn set_paused(&mut self, now: Instant, paused: Vec<TrackId>) -> bool {
        if self.paused.iter().any(|track| !paused.contains(track)) {
            self.resumed_at = Some(now);
        }
        let differ = self.paused != paused;
        self.paused = paused;
        differ
    }

    /// Whether a track is paused, or any track has only just resumed.
    pub(crate) fn was_paused(&self, now: Instant, track: TrackId) -> bool {
        self.paused.contains(&track) || self.resumed_at.is_some_and(|at| now < at + PROBATION)
    }

    /// Whether the available bandwidth has fallen below the bitrate of the selected layers. Returns `true` only once
    /// for each selection.
    pub(super) fn take_bandwidth_drop(&mut self) -> bool {
        let dropped = self.egress.estimate() < self.min_bandwidth;
        if dropped {
            self.min_bandwidth = 0.0;
        }
        dropped
    }
}
