//! Answers NACKs. A frame rarely has the time for a second request, so on a lossy path, one request gets several copies
//! of the packet (`adr/0008-video-repair.md`).
//!
//! **Invariant:** the first copy is limited by the stream's [`Allowance`], and the others by the spare bandwidth.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use super::find_stream;
use super::outbox::Outbox;
use super::stream::Stream;
use crate::session::slot::Slot;
use crate::srtp::Sealer;

/// The share of packets that may need a second request: one in 20 s of a 360p video.
const RESIDUAL_LOSS: f64 = 0.000_5;
/// The most copies for one request. At 30 % loss, they more than double the bitrate.
const MAX_COPIES: u8 = 4;
/// The time between two copies, because consecutive packets are often lost together.
const SPACING: Duration = Duration::from_millis(8);
/// A repeated request is ignored at least until all copies have left, whatever round trip the client reports.
const MIN_INTERVAL: Duration = SPACING.saturating_mul(MAX_COPIES as u32 - 1);
/// The maximum number of packets that wait for further copies.
const MAX_PENDING: usize = 256;

/// How many more bytes of a stream may be retransmitted: three quarters of the sent ones, which repairs 40 % loss.
#[derive(Debug)]
pub(super) struct Allowance(usize);

impl Allowance {
    /// The allowance after a period without loss: about one keyframe.
    pub(super) const FULL: Self = Self(128 * 1024);
    /// The maximum on an overloaded path. It pays for 16 KiB there, enough to repair the keyframe of a smaller layer.
    const OVERLOADED: Self = Self(48 * 1024);
    /// On a congested path, retransmissions displace other packets, so their bytes count this many times.
    const CONGESTED_COST: usize = 3;
    /// The headers of a packet count too, so that empty packets are not free.
    const OVERHEAD: usize = 60;

    pub(super) fn earn(&mut self, sent: usize) {
        self.0 = (self.0 + (sent + Self::OVERHEAD) * 3 / 4).min(Self::FULL.0);
    }

    fn limit(&mut self, Self(most): Self) {
        self.0 = self.0.min(most);
    }

    pub(super) fn spend(&mut self, bytes: usize, cost: usize) -> bool {
        let Some(left) = self.0.checked_sub((bytes + Self::OVERHEAD) * cost) else { return false };
        self.0 = left;
        true
    }
}

/// A packet that gets further copies.
#[derive(Debug, Clone, Copy)]
struct Pending {
    due: Instant,
    ssrc: u32,
    sequence: u16,
    copies: u8,
}

/// The retransmissions to one client.
#[derive(Debug, Default)]
pub(super) struct Repair {
    /// Ordered by time.
    pending: VecDeque<Pending>,
}

impl Repair {
    pub(super) fn handle_nack(
        &mut self,
        now: Instant,
        sealer: &mut Sealer,
        out: &mut Outbox,
        stream: &mut Stream,
        sequence: u16,
        round_trip: Duration,
    ) {
        // Clients repeat a NACK after their own estimate of the round trip. Ignoring one that is slightly early would
        // cost another round trip.
        let (mut interval, cost) =
            if out.estimator.is_congested(now) { (round_trip, Allowance::CONGESTED_COST) } else { (round_trip / 2, 1) };
        if let Some(delay) = out.estimator.overload_delay(now) {
            // The round trip does not include a new queue yet, in which the previous copy is still waiting.
            interval = interval.max(delay);
            stream.allowance.limit(Allowance::OVERLOADED);
        }
        if stream.request(now, sequence, interval.max(MIN_INTERVAL), cost) {
            retransmit(now, sealer, out, stream, sequence);
            // Audio has redundancy of its own.
            if !stream.is_audio() {
                self.schedule(now, stream.ssrc, sequence, copies(out.estimator.inherent_loss()) - 1);
            }
        }
    }

    /// When [`Self::handle_timeout`] is due; never on a path without loss.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.pending.front().map(|pending| pending.due)
    }

    /// Sends the copies that are due, as far as there is bandwidth for them.
    pub(super) fn handle_timeout(&mut self, now: Instant, sealer: &mut Sealer, out: &mut Outbox, slots: &mut [Slot]) {
        while let Some(&Pending { due, ssrc, sequence, copies }) = self.pending.front()
            && due <= now
        {
            self.pending.pop_front();
            let Some((_, stream)) = find_stream(slots, ssrc) else { continue };
            if out.estimator.has_spare(now) {
                retransmit(now, sealer, out, stream, sequence);
            }
            self.schedule(now, ssrc, sequence, copies - 1);
        }
    }

    fn schedule(&mut self, now: Instant, ssrc: u32, sequence: u16, copies: u8) {
        if copies > 0 && self.pending.len() < MAX_PENDING {
            self.pending.push_back(Pending { due: now + SPACING, ssrc, sequence, copies });
        }
    }
}

/// How many copies answer a request on a path with this inherent loss.
fn copies(loss: f64) -> u8 {
    (1..MAX_COPIES).find(|copies| loss.powi(i32::from(1 + copies)) <= RESIDUAL_LOSS).unwrap_or(MAX_COPIES)
}

/// Sends one copy: on the RTX stream if the packet's codec has one, and otherwise unchanged.
fn retransmit(now: Instant, sealer: &mut Sealer, out: &mut Outbox, stream: &mut Stream, sequence: u16) {
    if let Some(sent) = stream.find(now, sequence).cloned() {
        out.retransmit(now, sealer, stream, &sent);
    } else if let Some(sent) = stream.raw_packets.find(now, sequence) {
        out.repeat(&sent.packet);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_grow_with_the_loss() {
        assert_eq!([0.0, 0.02, 0.05, 0.1, 0.2, 1.0].map(copies), [1, 1, 2, 3, 4, 4]);
    }

    #[test]
    fn retransmissions_are_limited_to_a_share_of_the_sent_bytes() {
        let mut allowance = Allowance::FULL;
        allowance.earn(1_000);
        assert!(allowance.spend(Allowance::FULL.0 - Allowance::OVERHEAD, 1) && !allowance.spend(0, 1));
        allowance.earn(940);
        assert!(!allowance.spend(691, 1) && allowance.spend(690, 1));
    }
}
