//! The last phase of a simulation with archives: all meetings end, and the archiver must finish its work.

use std::time::Duration;

use super::{CONTROLLER, Simulation};
use crate::archive_clients::end_meetings;
use crate::archives::unfinished_work;

/// How long it may take to end and archive all meetings after the cluster has recovered.
const ARCHIVING_TIMEOUT: Duration = Duration::from_secs(20);

/// The interval between two checks of the state. Each check reads all rows.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

impl Simulation {
    pub(super) fn archive_everything(&mut self) {
        drop(self.handle.spawn_in(CONTROLLER, end_meetings(self.clients.clone(), self.random.fork())));
        let deadline = self.handle.now() + ARCHIVING_TIMEOUT;
        while self.checks.violation.is_none() {
            let Some(last) = self.reference_log.committed_entries().last() else { return };
            let (unfinished, now) = (unfinished_work(&last.state), self.handle.now());
            if unfinished.is_empty() {
                return;
            }
            if now >= deadline {
                let source = "cluster/adr/0007-history.md: meetings that are over leave memory";
                let message = format!("left after {ARCHIVING_TIMEOUT:?} without faults: {}", unfinished.join("; "));
                self.checks.report(now, "liveness", source, message);
            }
            self.drive(now + CHECK_INTERVAL, |_| false);
        }
    }
}
