//! Turns measurements into levels. A level rises immediately and falls with hysteresis, so that it does not flap.

use std::time::Duration;

use plenary_directory::state::MemoryPressure;
use tokio::time::Instant;

/// The levels above normal, each with the percentage of the limit at which it begins. The rest is for what is never
/// refused: calls, joins, deletions, and writes that are already in flight.
const THRESHOLDS: [(Level, u64); 3] = [(Level::Critical, 85), (Level::High, 70), (Level::Warning, 60)];

/// A level ends when the use has been this many percentage points below its threshold for [`FALL_DELAY`].
const FALL_MARGIN: u64 = 5;

/// See [`FALL_MARGIN`]. The allocator returns memory in bursts, so a single low measurement says little.
const FALL_DELAY: Duration = Duration::from_secs(3);

/// One measurement, in bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Reading {
    pub(super) used: u64,
    pub(super) limit: u64,
}

impl Reading {
    /// The level if all thresholds were `margin` percentage points lower.
    fn level(self, margin: u64) -> Level {
        let percent = self.used.saturating_mul(100) / self.limit.max(1);
        let reached = THRESHOLDS.into_iter().find(|(_, threshold)| percent + margin >= *threshold);
        reached.map_or(Level::Normal, |(level, _)| level)
    }
}

/// How close a node is to its limit. The numbers are the values of the metric.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Level {
    #[default]
    Normal = 0,
    /// The operator is warned, and nothing is refused.
    Warning = 1,
    High = 2,
    Critical = 3,
}

impl Level {
    /// The problem and its fix, unless the level is normal. Only the node itself has a `reading`.
    pub(super) fn warning(self, reading: Option<Reading>) -> Option<String> {
        let consequence = match self {
            Self::Normal => return None,
            Self::Warning => "the cluster will soon refuse new content",
            Self::High => "the cluster refuses new content from the users who store most",
            Self::Critical => "the cluster refuses all new content",
        };
        let figures = |Reading { used, limit }| format!(" ({} of {} MB used)", used / 1_000_000, limit / 1_000_000);
        let figures = reading.map(figures).unwrap_or_default();
        Some(format!(
            "its memory is low{figures}, and {consequence}: end or delete the largest meetings \
             (`GET /api/usage/meetings`), or give the node more memory"
        ))
    }
}

impl From<Level> for MemoryPressure {
    fn from(level: Level) -> Self {
        match level {
            Level::Normal | Level::Warning => Self::Normal,
            Level::High => Self::High,
            Level::Critical => Self::Critical,
        }
    }
}

impl From<MemoryPressure> for Level {
    fn from(pressure: MemoryPressure) -> Self {
        match pressure {
            MemoryPressure::Normal => Self::Normal,
            MemoryPressure::High => Self::High,
            MemoryPressure::Critical => Self::Critical,
        }
    }
}

/// The current level, and the progress towards a lower one.
#[derive(Debug, Default)]
pub(super) struct Hysteresis {
    level: Level,
    /// Since when all measurements have been clearly below the current level.
    lower_since: Option<Instant>,
}

impl Hysteresis {
    /// Takes in a measurement, and returns the level.
    pub(super) fn update(&mut self, reading: Reading, now: Instant) -> Level {
        self.level = self.level.max(reading.level(0));
        let lower = reading.level(FALL_MARGIN);
        if lower >= self.level {
            self.lower_since = None;
        } else if now - *self.lower_since.get_or_insert(now) >= FALL_DELAY {
            *self = Self { level: lower, lower_since: None };
        }
        self.level
    }
}

#[cfg(test)]
mod tests {
    use super::Level::{Critical, High, Normal, Warning};
    use super::*;

    /// The levels for these percentages, measured one second apart.
    fn levels<const N: usize>(percentages: [u64; N]) -> [Level; N] {
        let (mut hysteresis, mut now) = (Hysteresis::default(), Instant::now());
        percentages.map(|used| {
            now += Duration::from_secs(1);
            hysteresis.update(Reading { used, limit: 100 }, now)
        })
    }

    #[test]
    fn levels_rise_immediately_and_the_warning_comes_before_any_refusal() {
        assert_eq!(levels([59, 60, 69, 70, 85, 120]), [Normal, Warning, Warning, High, Critical, Critical]);
        assert_eq!(MemoryPressure::from(Warning), MemoryPressure::Normal);
    }

    #[test]
    fn a_level_ends_only_after_the_use_has_stayed_well_below_it() {
        assert_eq!(levels([70, 65, 65, 65, 65, 65]), [High; 6]);
        assert_eq!(levels([70, 10, 10, 66, 10, 10, 10]), [High; 7]);
        assert_eq!(levels([70, 64, 64, 64, 64]), [High, High, High, High, Warning]);
        assert_eq!(levels([90, 10, 10, 10, 10]), [Critical, Critical, Critical, Critical, Normal]);
    }
}
