//! Timers for periodic work. Waking a thread costs more than most of this work, so all periods count from the same
//! instant, and tasks whose periods are multiples of each other share their wake-ups.
//!
//! On an idle node, every period should be a multiple of half a second. The time between two ticks can be shorter than
//! the period, so don't use these timers to measure rates.

use std::sync::OnceLock;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at, sleep_until};

static ORIGIN: OnceLock<Instant> = OnceLock::new();

/// Makes all periods count from `uptime` ago, like those of consensus. Call this before any timer starts.
pub(crate) fn align(uptime: Duration) {
    ORIGIN.get_or_init(|| Instant::now() - uptime);
}

fn origin() -> Instant {
    *ORIGIN.get_or_init(Instant::now)
}

/// Ticks immediately, and then at each multiple of `period`.
pub(crate) fn interval(period: Duration) -> Interval {
    let mut ticks = interval_at(latest(origin(), Instant::now(), period), period);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    ticks
}

/// Sleeps until the next multiple of `period`.
pub(crate) async fn next(period: Duration) {
    sleep_until(latest(origin(), Instant::now(), period) + period).await;
}

/// The total time that a runtime's threads have spent on tasks. They report it when they go idle or poll for I/O.
pub(crate) fn busy_time(runtime: &Handle) -> Duration {
    let metrics = runtime.metrics();
    (0..metrics.num_workers()).map(|worker| metrics.worker_total_busy_duration(worker)).sum()
}

/// The latest multiple of `period` since `origin`.
fn latest(origin: Instant, now: Instant, period: Duration) -> Instant {
    now - Duration::from_nanos_u128(now.saturating_duration_since(origin).as_nanos() % period.as_nanos())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_that_start_at_different_times_tick_together() {
        let (origin, ms) = (Instant::now(), Duration::from_millis);
        for (now, period) in [(2_000, 1_000), (2_999, 1_000), (2_499, 500), (3_700, 2_000)] {
            assert_eq!(latest(origin, origin + ms(now), ms(period)), origin + ms(2_000), "{now}, {period}");
        }
    }
}
