//! The part of the estimated bandwidth that is not in use: a token bucket that every sent packet drains.

use super::loss::MAX_INHERENT_LOSS;

/// The share of the estimate that redundancy may fill. The rest absorbs variations of the video's bitrate.
const USED_SHARE: f64 = 0.8;
/// The bucket's size in seconds, which bounds the queue that redundancy can cause.
const DEPTH: f64 = 0.05;
/// The maximum debt in seconds, for example after a keyframe.
const MAX_DEBT: f64 = 0.2;

#[derive(Debug, Default)]
pub(super) struct Spare {
    bytes: f64,
    /// The time of the last refill in microseconds.
    refilled: i64,
}

impl Spare {
    pub(super) fn handle_sent(&mut self, bytes: u16) {
        self.bytes -= f64::from(bytes);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.bytes <= 0.0
    }

    /// `estimate` is the bitrate that can arrive, so more can be sent on a path with inherent `loss`.
    pub(super) fn refill(&mut self, now: i64, estimate: f64, loss: f64) {
        let rate = estimate / (1.0 - loss.min(MAX_INHERENT_LOSS)) * USED_SHARE / 8.0;
        let seconds = super::to_f64(now - std::mem::replace(&mut self.refilled, now)) / 1_000_000.0;
        self.bytes = (self.bytes + rate * seconds).clamp(-rate * MAX_DEBT, rate * DEPTH);
    }
}
