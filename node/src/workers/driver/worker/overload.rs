//! Carries out the governor's decisions.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::Worker;
use crate::workers::driver::governor::{Turn, Utilisation};

impl Worker {
    pub(super) fn release_video(&mut self) {
        self.video_delay =
            self.parts.governor.as_ref().and_then(|governor| self.parts.sfu.release_video(governor.ration()));
    }

    pub(super) fn govern(&mut self, turn: Turn) {
        let Some(governor) = &mut self.parts.governor else { return };
        let (gauges, sheds) = (&self.parts.gauges, self.parts.sfu.sheds_video());
        let used = || {
            let latest = sheds.then(runnable_time).flatten().map(|time| (turn.end, time));
            let own = std::mem::replace(&mut self.runnable, latest).zip(latest).and_then(|(before, latest)| {
                u32::try_from(((latest.1 - before.1) * 100).as_millis() / (latest.0 - before.0).as_millis()).ok()
            });
            let [cpu, bandwidth] = gauges.shared_use.each_ref().map(|used| used.load(Ordering::Relaxed));
            Utilisation {
                own: own.unwrap_or_else(|| gauges.load_percent.load(Ordering::Relaxed).into()),
                cpu,
                bandwidth,
            }
        };
        if let Some(input) = governor.handle_turn(turn, sheds, used) {
            tracing::debug!(?input, "the amount of video changes");
            self.handle_input(input);
            self.drain();
            self.flush();
        }
    }
}

/// How long this thread has run or waited for a CPU (Linux `sched-stats.rst`). The duration of its turns omits the wait,
/// so a worker that has used up its CPU quota would look idle.
fn runnable_time() -> Option<Duration> {
    let text = std::fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    text.split(' ').take(2).map(|nanos| nanos.parse().ok().map(Duration::from_nanos)).sum()
}
