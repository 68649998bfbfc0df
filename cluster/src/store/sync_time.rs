//! Measures how long the disk takes to sync the log.

use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// Syncs of this length make joins noticeably slow. At twice as much, votes time out.
pub(crate) const SLOW_SYNC: Duration = Duration::from_millis(250);

/// How many syncs make up the median.
const SAMPLES: usize = 5;

#[derive(Debug, Default)]
pub(crate) struct SyncTime(Mutex<Syncs>);

#[derive(Debug, Default)]
struct Syncs {
    latest: [Duration; SAMPLES],
    running_since: Option<Instant>,
}

impl SyncTime {
    pub(super) fn measure<T>(&self, sync: impl FnOnce() -> T) -> T {
        let started = super::sync::now();
        self.0.lock().running_since = Some(started);
        let (result, time) = (sync(), started.elapsed());
        metrics::histogram!("plenary_raft_sync_seconds").record(time);
        let mut syncs = self.0.lock();
        syncs.latest.rotate_right(1);
        (syncs.latest[0], syncs.running_since) = (time, None);
        result
    }

    /// How long the running sync has taken so far; zero if there is none.
    pub(crate) fn running(&self) -> Duration {
        self.0.lock().running_since.map(|since| since.elapsed()).unwrap_or_default()
    }

    /// The median of the latest syncs, or the duration of the running one if that is longer.
    pub(crate) fn current(&self) -> Duration {
        let mut latest = self.0.lock().latest;
        latest.sort_unstable();
        latest[SAMPLES / 2].max(self.running())
    }
}
