//! The most that an overloaded worker wants a publisher to send.

use std::time::{Duration, Instant};

/// A cap ends unless it is renewed within this time, so it never outlasts the overload or the publisher's room.
const LIFETIME: Duration = Duration::from_secs(1);

/// REMB has no value for "unlimited". This one, in bit/s, is above what a publisher is allowed to send.
const UNLIMITED: u32 = 100_000_000;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Cap {
    /// For all streams of the session together, in bit/s.
    pub(crate) bits: u32,
    /// Whether anybody receives its video. Otherwise, lost video is not requested again.
    pub(crate) is_watched: bool,
}

/// Its bitrate is repeated with every receiver report, also after a cap has ended, since any of them can be lost.
#[derive(Debug, Default)]
pub(super) struct LatestCap(Option<(Cap, Instant)>);

impl LatestCap {
    /// Returns whether the bitrate has changed.
    pub(super) fn set(&mut self, now: Instant, cap: Option<Cap>) -> bool {
        let before = self.bits(now);
        self.0 = cap.map(|cap| (cap, now + LIFETIME)).or_else(|| self.0.map(|(cap, _)| (cap, now)));
        self.bits(now) != before
    }

    /// `None` if the publisher has never had a cap.
    pub(super) fn bits(&self, now: Instant) -> Option<u32> {
        self.0.map(|(cap, until)| if now < until { cap.bits } else { UNLIMITED })
    }

    pub(super) fn wants_video(&self, now: Instant) -> bool {
        self.0.is_none_or(|(cap, until)| cap.is_watched || now >= until)
    }
}
