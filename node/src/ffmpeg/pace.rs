//! Fits background runs of ffmpeg into the CPU time that calls leave, by pausing them for a part of each period.
//!
//! The lowest priority is not enough. At a container's CPU limit, all threads are throttled, including the media
//! workers, and a node without idle cores refuses live streams.

use std::num::NonZero;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::thread::available_parallelism;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use tokio::time::sleep;

use crate::balance::cpu::{is_limited, spare_cores};
use crate::ticks;

/// The period of a CPU limit, in milliseconds.
const PERIOD_MS: u64 = 100;

/// How long spare CPU time is measured for each decision.
const MEASUREMENT: Duration = Duration::from_secs(1);

/// The share of the cores that stays spare for calls that grow.
const RESERVE: f64 = 0.25;

/// The cores that one run uses: those of its encoder's threads.
const RUN_CORES: f64 = 2.0;

/// The step by which the working time grows, in milliseconds of each period.
const STEP_MS: u64 = 10;

/// Under a CPU limit, the working time of the first run at its start, and the least of all runs together.
const LIMITED_START_MS: u64 = 20;
const LIMITED_LEAST_MS: u64 = 5;

/// The pace that all background runs of a node share.
#[derive(Debug, Default)]
pub(crate) struct Pace {
    /// How long each run works in a period.
    work_ms: AtomicU64,
    runs: AtomicU64,
}

/// Counts as a run until it is dropped.
pub(crate) struct Run<'p>(&'p Pace);

impl Drop for Run<'_> {
    fn drop(&mut self) {
        self.0.runs.fetch_sub(1, Relaxed);
    }
}

/// A measurement of the cores that this node may use.
#[derive(Debug, Clone, Copy)]
struct Cores {
    all: f64,
    spare: f64,
    is_limited: bool,
}

impl Cores {
    async fn measure() -> Self {
        let (spare, ()) = tokio::join!(spare_cores(MEASUREMENT), sleep(MEASUREMENT));
        let all = available_parallelism().map_or(1, NonZero::get) as f64;
        Self { all, spare: spare.unwrap_or(0.0), is_limited: is_limited() }
    }

    /// Halves the working time when the reserve is touched, and raises it while a further step fits. Without a limit,
    /// the runs together keep the time of one, which only gets what the scheduler has left.
    fn next_work_ms(self, work_ms: u64, runs: u64) -> u64 {
        let beyond_reserve = self.spare - RESERVE * self.all;
        let step = runs as f64 * RUN_CORES * STEP_MS as f64 / PERIOD_MS as f64;
        let next =
            if beyond_reserve < 0.0 { work_ms / 2 } else { work_ms + u64::from(beyond_reserve > step) * STEP_MS };
        let least = if self.is_limited { LIMITED_LEAST_MS } else { PERIOD_MS };
        next.clamp(least.div_ceil(runs.max(1)), PERIOD_MS)
    }

    /// A run uses less while it mixes audio or waits for the storage, so the number of cores is a limit too.
    fn fit_another(self, runs: u64) -> bool {
        self.spare - RESERVE * self.all >= RUN_CORES && (runs + 1) as f64 * RUN_CORES <= self.all
    }
}

impl Pace {
    pub(crate) fn enter(&self) -> Run<'_> {
        if self.runs.fetch_add(1, Relaxed) == 0 {
            self.work_ms.store(if is_limited() { LIMITED_START_MS } else { PERIOD_MS }, Relaxed);
        }
        Run(self)
    }

    pub(crate) fn runs(&self) -> u64 {
        self.runs.load(Relaxed)
    }

    /// Measures whether the cores allow one more run at full speed.
    pub(crate) async fn has_spare_cores(&self) -> bool {
        self.work_ms.load(Relaxed) == PERIOD_MS && Cores::measure().await.fit_another(self.runs())
    }

    /// Adapts the pace until the future is dropped.
    pub(crate) async fn regulate(&self) {
        loop {
            while self.runs() == 0 {
                ticks::next(MEASUREMENT).await;
            }
            let cores = Cores::measure().await;
            self.work_ms.store(cores.next_work_ms(self.work_ms.load(Relaxed), self.runs()), Relaxed);
        }
    }

    /// Keeps a process at the pace until the future is dropped.
    pub(crate) async fn throttle(&self, process: Option<u32>) {
        let Some(process) = process.and_then(|id| Pid::from_raw(id.cast_signed())) else {
            return std::future::pending().await;
        };
        loop {
            let work_ms = self.work_ms.load(Relaxed);
            sleep(Duration::from_millis(work_ms)).await;
            if work_ms < PERIOD_MS {
                // Ignore errors, since the process may have exited.
                let _ = kill_process(process, Signal::STOP);
                sleep(Duration::from_millis(PERIOD_MS - work_ms)).await;
                let _ = kill_process(process, Signal::CONT);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays a minute on a node whose calls use these cores, with more work than it can do. Returns the runs, and the
    /// cores that they use in the end.
    fn settle(all: f64, calls: f64, is_limited: bool, mut runs: u64) -> (u64, f64) {
        let mut work_ms = if is_limited { LIMITED_START_MS } else { PERIOD_MS };
        let used = |runs: u64, work_ms: u64| (runs * work_ms) as f64 * RUN_CORES / PERIOD_MS as f64;
        for _ in 0..60 {
            let cores = Cores { all, spare: (all - calls - used(runs, work_ms)).max(0.0), is_limited };
            let starts = work_ms == PERIOD_MS && cores.fit_another(runs);
            work_ms = cores.next_work_ms(work_ms, runs);
            runs += u64::from(starts);
        }
        (runs, used(runs, work_ms))
    }

    #[test]
    fn an_idle_node_uses_three_quarters_of_its_cores_with_or_without_a_limit() {
        for is_limited in [false, true] {
            assert_eq!(settle(16.0, 0.0, is_limited, 1), (6, 12.0));
        }
        assert_eq!(settle(2.0, 0.0, false, 1), (1, 2.0));
        assert_eq!(settle(2.0, 0.0, true, 1), (1, 1.4));
    }

    #[test]
    fn runs_give_way_when_calls_grow() {
        assert!(settle(16.0, 8.0, true, 6).1 <= 4.0);
        assert!(settle(16.0, 15.0, true, 6).1 < 0.2);
        assert!(settle(16.0, 15.0, false, 6).1 < 2.1);
    }
}
