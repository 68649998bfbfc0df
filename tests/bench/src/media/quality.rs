//! The definition of good quality, for the benchmarks that search for a capacity.

use plenary_participant::load::Summary;
use serde::Serialize;

/// What the worst-off participants got.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(super) struct Quality {
    /// The participants who could not join or stay, or lost a video.
    pub(super) failed: usize,
    pub(super) loss_percent: f64,
    pub(super) frozen_percent: f64,
    pub(super) delay_p95_ms: f64,
}

impl Quality {
    /// The headings of [`Self::cells`].
    pub(super) const HEADINGS: &str = "failed | loss, % | frozen, % | p95 delay, ms";

    pub(super) fn worst_of(summaries: &[Summary]) -> Self {
        let worst = |of: fn(&Summary) -> Option<f64>| summaries.iter().filter_map(of).fold(0.0, f64::max);
        Self {
            failed: summaries.iter().map(|one| one.failed).sum(),
            loss_percent: worst(|one| one.loss_percent.max),
            frozen_percent: worst(|one| one.frozen_percent.max),
            delay_p95_ms: worst(|one| one.delay_p95_ms.max),
        }
    }

    /// Whether the default limits of `plenary load` hold, and this limit for the delay.
    pub(super) fn is_good(&self, max_delay_ms: f64) -> bool {
        self.failed == 0 && self.loss_percent <= 1.0 && self.frozen_percent <= 1.0 && self.delay_p95_ms <= max_delay_ms
    }

    pub(super) fn cells(&self) -> String {
        let Self { failed, loss_percent, frozen_percent, delay_p95_ms } = self;
        format!("{failed} | {loss_percent:.1} | {frozen_percent:.1} | {delay_p95_ms:.0}")
    }
}
