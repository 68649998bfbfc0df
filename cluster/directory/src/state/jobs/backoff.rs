//! The delay before a failed job is tried again.

use std::time::Duration;

/// Exponential backoff: a delay that doubles from `first` to `longest`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Backoff {
    pub first: Duration,
    pub longest: Duration,
}

impl Backoff {
    /// The delay after a failure that followed this many others.
    #[must_use]
    pub fn after_failures(self, earlier: u32) -> Duration {
        self.first.saturating_mul(2_u32.saturating_pow(earlier)).min(self.longest)
    }

    /// The delay when failures have gone on for this long. It equals that time, so it doubles without a count.
    #[must_use]
    pub fn after_outage(self, outage: Duration) -> Duration {
        outage.min(self.longest).max(self.first)
    }
}
