//! Maps the RTP timestamps of a track to the timeline of its slot.
//!
//! The mapping is set when the slot switches to the track, and then kept, so that the exact differences between the
//! track's timestamps are preserved. Mapping each packet by its capture time would add jitter. The clock drift of the
//! track is added slowly to the sender reports instead, which stay accurate without steps.

use std::time::Instant;

use super::timeline::{SlotTimeline, nanos_between};

/// When RTP timestamp and capture time suddenly diverge by more than this many nanoseconds, the track was paused or
/// restarted, and is anchored again. Capture clocks make no corrections of this size.
const DISCONTINUITY: i128 = 500_000_000;

/// The drift correction per second is at most the remaining drift divided by this constant, plus `DRIFT_SLEW`.
const DRIFT_SHARE: i128 = 4;

/// The fixed part of the correction limit, in nanoseconds per second: ten times the drift of a crystal oscillator.
const DRIFT_SLEW: i128 = 1_000_000;

/// After a late keyframe, timestamps may lag behind the timeline. Until they catch up, each step is at least the
/// original step divided by this.
const CATCH_UP: u64 = 16;

const SECOND: i64 = 1_000_000_000;

/// The position of a track on the timeline.
#[derive(Debug)]
pub(crate) struct Anchor {
    /// The RTP timestamp and the sequence number of the first packet.
    rtp: u64,
    sequence: u64,
    /// The timestamp of the first packet on the timeline.
    timestamp: u64,
    /// The lower bound for `timestamp`.
    floor: u64,
    /// The offset from the timeline, in nanoseconds, that results from rounding to the audio grid.
    residual: i128,
    /// The drift of the track since the first packet, in nanoseconds.
    drift: i128,
    newest_rtp: u64,
    checked: Instant,
}

impl Anchor {
    /// Anchors the packet `first` at `timestamp`, or at `floor` if that is later.
    pub(crate) fn new(timeline: &SlotTimeline, first: PacketTimes, timestamp: u64, floor: u64) -> Self {
        Self {
            rtp: first.rtp,
            sequence: first.sequence,
            timestamp,
            floor,
            residual: nanos_between(first.capture, timeline.instant_at(timestamp)),
            drift: 0,
            newest_rtp: first.rtp,
            checked: first.now,
        }
    }

    /// Whether a new packet continues the track without a discontinuity. If so, updates the drift.
    pub(crate) fn follow(&mut self, timeline: &SlotTimeline, times: PacketTimes) -> bool {
        if times.rtp <= self.newest_rtp {
            // The packets of a video frame have the same timestamp.
            return times.rtp == self.newest_rtp;
        }
        let here = timeline.instant_at(self.unclamped(times.rtp));
        let apart = nanos_between(times.capture, here) - self.residual - self.drift;
        if apart.abs() > DISCONTINUITY {
            return false;
        }
        let elapsed = nanos_between(self.checked, times.now).clamp(0, SECOND.into());
        // Both factors are at most a second, and a 64-bit division is far cheaper.
        let product = i64::try_from((apart.abs() / DRIFT_SHARE + DRIFT_SLEW) * elapsed).unwrap_or(i64::MAX);
        let most = i128::from(product / SECOND);
        self.drift += apart.clamp(-most, most);
        self.checked = times.now;
        self.newest_rtp = times.rtp;
        true
    }

    /// Sets the sequence number of the first packet to `first`, when the numbering restarts.
    pub(crate) const fn renumber(&mut self, first: u64) {
        self.sequence = first;
    }

    /// Whether a late packet lies between the track's first packet and its latest packet.
    pub(crate) const fn covers(&self, sequence: u64, rtp: u64) -> bool {
        self.sequence <= sequence && self.rtp <= rtp && rtp <= self.newest_rtp
    }

    /// The slot's timestamp for a packet that is not older than the first one.
    pub(crate) fn timestamp(&self, rtp: u64) -> u64 {
        let since = rtp.saturating_sub(self.rtp);
        self.unclamped(rtp).max(self.floor.saturating_add(since / CATCH_UP))
    }

    /// The track's drift in nanoseconds: how much later its packets are on the timeline than their capture times.
    pub(crate) const fn drift(&self) -> i128 {
        self.drift
    }

    const fn unclamped(&self, rtp: u64) -> u64 {
        self.timestamp.saturating_add(rtp.saturating_sub(self.rtp))
    }
}

/// The times of a packet.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PacketTimes {
    /// The current time.
    pub now: Instant,
    /// The sequence number at the origin.
    pub sequence: u64,
    /// The RTP timestamp at the origin.
    pub rtp: u64,
    /// The capture time, not after `now`.
    pub capture: Instant,
}
