//! The narrowest place between two nodes, and a TCP download that shares it.

use std::time::{Duration, Instant};

/// One direction, with a drop-tail queue.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Bottleneck {
    /// In bit/s.
    pub(crate) rate: Option<f64>,
    pub(crate) queue: Duration,
    /// Whether the queue is only a token bucket, which delays nothing.
    pub(crate) is_policer: bool,
    /// Whether a full queue also drops small packets.
    pub(crate) counts_packets: bool,
    pub(crate) busy_until: Option<Instant>,
}

impl Bottleneck {
    pub(crate) fn wait(&self, now: Instant) -> Duration {
        self.busy_until.filter(|_| !self.is_policer).map_or(Duration::ZERO, |at| at.saturating_duration_since(now))
    }

    /// Whether a packet gets through. It leaves after [`Self::wait`].
    pub(crate) fn admit(&mut self, now: Instant, bytes: usize) -> bool {
        let Some(rate) = self.rate else { return true };
        let start = self.busy_until.map_or(now, |at| at.max(now));
        let end = start + Duration::from_secs_f64(8.0 * bytes as f64 / rate);
        let has_room = start == now || if self.counts_packets { start } else { end } <= now + self.queue;
        if has_room {
            self.busy_until = Some(end);
        }
        has_room
    }
}

/// A sender with Cubic's congestion control (RFC 9438). Windows are in packets.
#[derive(Debug)]
pub(crate) struct Download {
    pub(crate) delivered_bytes: usize,
    window: f64,
    in_flight: f64,
    /// The time of the last reduction, the window before it, and the window that Reno would have.
    epoch: Option<(Instant, f64, f64)>,
}

impl Download {
    pub(crate) const PACKET: usize = 1_500;
    const BETA: f64 = 0.7;
    const C: f64 = 0.4;

    pub(crate) const fn new() -> Self {
        Self { delivered_bytes: 0, window: 10.0, in_flight: 0.0, epoch: None }
    }

    pub(crate) fn may_send(&mut self) -> bool {
        let may_send = self.in_flight + 1.0 <= self.window;
        self.in_flight += f64::from(may_send);
        may_send
    }

    pub(crate) fn handle_outcome(&mut self, now: Instant, sent_at: Instant, has_arrived: bool) {
        self.in_flight -= 1.0;
        self.delivered_bytes += if has_arrived { Self::PACKET } else { 0 };
        match &mut self.epoch {
            Some((start, ..)) if sent_at <= *start => {}
            _ if !has_arrived => {
                let before = self.window;
                self.window = (before * Self::BETA).max(2.0);
                self.epoch = Some((now, before, self.window));
            }
            Some((start, highest, reno)) => {
                *reno += 3.0 * (1.0 - Self::BETA) / (1.0 + Self::BETA) / self.window;
                let plateau = (*highest * (1.0 - Self::BETA) / Self::C).cbrt();
                let cubic = Self::C * ((now - *start + (now - sent_at)).as_secs_f64() - plateau).powi(3) + *highest;
                let step = (cubic - self.window).clamp(0.0, self.window / 2.0) / self.window;
                self.window = (self.window + step).max(*reno);
            }
            None => self.window += 1.0,
        }
    }
}
