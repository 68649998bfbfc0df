//! Congestion control of media links: Cubic (RFC 9438), except that it ignores light loss on a path without a queue.
//!
//! At 2 % random loss, Cubic alone keeps about ten packets in flight, which all calls between two nodes would share.

use std::any::Any;
use std::sync::Arc;
use std::time::{Duration, Instant};

use quinn::congestion::{Controller, ControllerFactory, CubicConfig};
use quinn_proto::RttEstimator;

/// The initial congestion window in bytes: 200 Mbit/s at a 40 ms round trip.
const INITIAL_WINDOW: u64 = 1 << 20;
/// One lost byte is ignored for this many acknowledged bytes, which is a loss of 6 %.
const ACKNOWLEDGED_PER_LOST: u64 = 16;
/// The longest burst of loss that is ignored, in bytes: about 30 video packets.
const MAX_BURST: u64 = 32 << 10;
/// A round-trip time this far above the minimum shows a queue. Smaller rises also come from busy nodes.
const QUEUE_DELAY: Duration = Duration::from_millis(20);

/// Creates the controller of each connection.
pub(super) struct LossTolerant;

impl ControllerFactory for LossTolerant {
    fn build(self: Arc<Self>, now: Instant, mtu: u16) -> Box<dyn Controller> {
        let mut cubic = CubicConfig::default();
        cubic.initial_window(INITIAL_WINDOW);
        Box::new(LossFilter { cubic: Arc::new(cubic).build(now, mtu), allowance: MAX_BURST, has_queue: false })
    }
}

struct LossFilter {
    cubic: Box<dyn Controller>,
    /// A token bucket of the bytes that may be lost without counting as congestion.
    allowance: u64,
    has_queue: bool,
}

impl Controller for LossFilter {
    fn on_sent(&mut self, now: Instant, bytes: u64, last_packet: u64) {
        self.cubic.on_sent(now, bytes, last_packet);
    }

    fn on_ack(&mut self, now: Instant, sent: Instant, bytes: u64, app_limited: bool, rtt: &RttEstimator) {
        self.allowance = (self.allowance + bytes / ACKNOWLEDGED_PER_LOST).min(MAX_BURST);
        self.has_queue = rtt.get() > rtt.min() + QUEUE_DELAY;
        self.cubic.on_ack(now, sent, bytes, app_limited, rtt);
    }

    fn on_end_acks(&mut self, now: Instant, in_flight: u64, app_limited: bool, largest_acked: Option<u64>) {
        self.cubic.on_end_acks(now, in_flight, app_limited, largest_acked);
    }

    fn on_congestion_event(&mut self, now: Instant, sent: Instant, is_persistent: bool, lost_bytes: u64) {
        let is_ecn_mark = lost_bytes == 0;
        if is_persistent || is_ecn_mark || self.has_queue || lost_bytes > self.allowance {
            self.cubic.on_congestion_event(now, sent, is_persistent, lost_bytes);
        }
        self.allowance = self.allowance.saturating_sub(lost_bytes);
    }

    fn on_mtu_update(&mut self, mtu: u16) {
        self.cubic.on_mtu_update(mtu);
    }

    fn window(&self) -> u64 {
        self.cubic.window()
    }

    fn clone_box(&self) -> Box<dyn Controller> {
        Box::new(Self { cubic: self.cubic.clone_box(), ..*self })
    }

    fn initial_window(&self) -> u64 {
        self.cubic.initial_window()
    }

    fn into_any(self: Box<Self>) -> Box<dyn Any> {
        self
    }
}

#[cfg(test)]
mod tests;
