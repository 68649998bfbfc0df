//! Soon after the faults have ended, every session in the directory has a connection.

use std::time::Duration;

use super::Simulation;

/// Without the failure detector, the leader takes 10 s to declare a node down that can't start again.
const TIMEOUT: Duration = Duration::from_secs(15);

impl Simulation {
    pub(super) fn expect_no_orphans(&mut self) {
        if self.orphans().is_empty() {
            return;
        }
        self.drive(self.handle.now() + TIMEOUT, |simulation| simulation.orphans().is_empty());
        let orphans = self.orphans();
        if !orphans.is_empty() {
            let source = "ARCHITECTURE.md: each node closes the sessions for which it has no connection";
            let message = format!("no connection {TIMEOUT:?} after the recovery: {}", orphans.join(", "));
            self.checks.report(self.handle.now(), "no_orphans", source, message);
        }
    }

    fn orphans(&self) -> Vec<String> {
        let Some(last) = self.reference_log.committed_entries().last() else { return Vec::new() };
        let is_served = |node, session| self.network.host(node).is_some_and(|host| host.connections.serves(session));
        let sessions = last.state.meetings().flat_map(|meeting| last.state.connected(meeting.id));
        let orphans = sessions.filter_map(|one| one.session.as_ref()).filter(|open| !is_served(open.node, open.id));
        orphans.map(|open| format!("{} on {}", open.id, open.node)).collect()
    }
}
