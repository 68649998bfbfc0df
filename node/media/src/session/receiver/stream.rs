//! The reception of one SSRC: extended counters, missing packets, and the statistics for receiver reports.

use std::time::{Duration, Instant};

use super::nack::{Missing, Repair};
use crate::rtcp::ReportBlock;
use crate::rtp::window::Window;
use crate::rtp::{Header, low_32};

/// A stream has paused after this many microseconds without a packet.
const PAUSE: i64 = 1_500_000;

#[derive(Debug)]
pub(super) struct Stream {
    pub(super) repair: Repair,
    pub(super) missing: Missing,
    /// Whether the newest packet is video that does not end its frame.
    pub(super) is_within_frame: bool,
    /// The NTP time of the last sender report, and when it arrived.
    pub(super) sender_report: Option<(u64, Instant)>,
    first: u64,
    received: u64,
    /// The numbers of expected and of received packets at the last report.
    reported: (u64, u64),
    /// The extended timestamp of the newest packet, and its arrival time in microseconds.
    newest: (u64, i64),
    /// RFC 3550 §A.8: the interarrival jitter in 1/16 ticks.
    jitter: u64,
    window: Window,
}

impl Stream {
    /// Creates the stream for its first packet, which still has to be inserted.
    pub(super) fn new(micros: i64, sequence: u64, header: &Header<'_>, repair: Repair) -> Self {
        Self {
            repair,
            missing: Missing::default(),
            is_within_frame: false,
            sender_report: None,
            first: sequence,
            received: 0,
            reported: (0, 0),
            newest: (header.timestamp.into(), micros),
            jitter: 0,
            window: Window::default(),
        }
    }

    pub(super) fn highest(&self) -> u64 {
        self.window.highest().max(self.first)
    }

    pub(super) const fn is_paused(&self, micros: i64) -> bool {
        micros - self.newest.1 >= PAUSE
    }

    /// Records a packet, and returns its extended timestamp. Returns `None` for a duplicate.
    pub(super) fn insert(&mut self, micros: i64, sequence: u64, timestamp: u32, clock_rate: u32) -> Option<u64> {
        if !self.window.insert(sequence) {
            return None;
        }
        // Resent audio is reported as lost, because that turns on Opus's in-band FEC. So is video without RTX, which
        // gets no transport-wide feedback. For other video, reported loss would only lower the bitrate.
        let was_requested = self.missing.remove(sequence..sequence + 1);
        self.received += u64::from(!was_requested || self.repair == Repair::Rtx);
        let (before, elapsed) = (self.newest.0, micros - self.newest.1);
        let ahead = timestamp.wrapping_sub(low_32(before));
        let step = i64::from(ahead.cast_signed());
        if sequence < self.highest() {
            return Some(before.saturating_add_signed(step));
        }
        // After a pause, a timestamp that seems to lie in the past has wrapped around.
        let nearest = before.checked_add_signed(step).filter(|_| !self.is_paused(micros));
        if nearest.is_some() {
            let variation = (elapsed * i64::from(clock_rate) / 1_000_000).abs_diff(step);
            self.jitter = self.jitter + variation - (self.jitter + 8) / 16;
        }
        self.newest = (nearest.unwrap_or_else(|| before + u64::from(ahead)), micros);
        Some(self.newest.0)
    }

    /// RFC 3550 §6.4.1: the report block and the highest sequence number, if packets have arrived since the last one.
    pub(super) fn report(&mut self, now: Instant, ssrc: u32) -> Option<(ReportBlock, u32)> {
        let total = self.highest() + 1 - self.first;
        let before = std::mem::replace(&mut self.reported, (total, self.received));
        let (expected, received) = (total - before.0, self.received - before.1);
        let fraction = (256 * expected.saturating_sub(received)).checked_div(expected)?;
        let (ntp, since) = self.sender_report.map_or((0, Duration::ZERO), |(ntp, at)| (ntp, now - at));
        let block = ReportBlock {
            ssrc,
            fraction_lost: u8::try_from(fraction).unwrap_or(u8::MAX),
            packets_lost: i32::try_from(total.saturating_sub(self.received)).unwrap_or(i32::MAX),
            jitter: low_32(self.jitter / 16),
            last_report: low_32(ntp >> 16),
            since_last_report: crate::rtcp::delay_units(since),
        };
        Some((block, low_32(self.highest())))
    }
}
