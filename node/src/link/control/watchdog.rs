//! Tells whether the threads that serve clients are hanging, as opposed to busy.
//!
//! Probes are answered on other threads, which would hide a hang. A busy runtime can take seconds to reach a given
//! task, so the sign of life is that it finishes any tasks at all.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::time::Instant;

/// Without progress for this long, probes go unanswered until there is some. The observers' timeout does the rest.
const GRACE: Duration = Duration::from_millis(40);

#[derive(Debug)]
pub(super) struct Watchdog {
    runtime: Handle,
    /// The runtime's busy time at the last check, and since when it has had work without adding to that.
    last: Mutex<(Duration, Option<Instant>)>,
}

impl Watchdog {
    pub(super) fn new(runtime: Handle) -> Self {
        Self { runtime, last: Mutex::default() }
    }

    pub(super) fn sees_progress(&self) -> bool {
        let busy = crate::ticks::busy_time(&self.runtime);
        let (before, woken_at) = &mut *self.last.lock();
        if std::mem::replace(before, busy) != busy {
            *woken_at = None;
            return true;
        }
        let wake = || {
            drop(self.runtime.spawn(async {}));
            Instant::now()
        };
        woken_at.get_or_insert_with(wake).elapsed() < GRACE
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_blocked_runtime_makes_no_progress_until_it_continues() {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).build().unwrap();
        let watchdog = Watchdog::new(runtime.handle().clone());
        let until = async |expected: bool| {
            let mut probes = tokio::time::interval(GRACE / 4);
            let seen = async {
                while watchdog.sees_progress() != expected {
                    probes.tick().await;
                }
            };
            tokio::time::timeout(Duration::from_secs(30), seen).await.expect("in time");
        };
        let (release, blocked) = std::sync::mpsc::sync_channel::<()>(0);
        drop(runtime.spawn(async move { blocked.recv() }));
        until(false).await;
        drop(release);
        until(true).await;
        runtime.shutdown_background();
    }
}
