//! Watches this node for faults that leave it running, and reports them to the directory, which decides on probation.
//! It also ends the probation, once the node has worked for long enough.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join;
use parking_lot::Mutex;
use plenary_api::balance::{MediaEvidence, MediaFailures};
use plenary_directory::directory::Directory;
use plenary_directory::model::{NodeFault, NodeHealth};
use plenary_directory::state::Command;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::doctor::Doctor;
use crate::ticks;

const INTERVAL: Duration = Duration::from_secs(1);

/// A fault is reported once this many checks in a row have found one.
const CONFIRMATIONS: u32 = 3;

pub(crate) struct HealthMonitor {
    doctor: Arc<Doctor>,
    failures: MediaFailures,
    /// Until when the media ports count as unreachable.
    unreachable_until: Mutex<Instant>,
}

impl HealthMonitor {
    pub(crate) fn new(doctor: Arc<Doctor>, failures: MediaFailures) -> Self {
        Self { doctor, failures, unreachable_until: Mutex::new(Instant::now()) }
    }

    pub(crate) async fn run(self, cancelled: CancellationToken) {
        cancelled.run_until_cancelled(join(self.report(), self.watch_media())).await;
    }

    async fn report(&self) {
        let directory = &self.doctor.directory;
        let (mut works_since, mut failures, mut checks, mut updates) = (Instant::now(), 0, 0, Vec::new());
        loop {
            let waits_since = Instant::now();
            ticks::next(INTERVAL).await;
            let fault = self.find_fault(waits_since.elapsed().saturating_sub(INTERVAL), &mut updates);
            checks = if fault.is_some() { checks + 1 } else { 0 };
            let (fault, state) = (fault.filter(|_| checks >= CONFIRMATIONS), directory.read_local());
            let Some(seen) = state.node(directory.id()).map(|node| node.health) else { continue };
            publish(seen, fault);
            if std::mem::replace(&mut failures, seen.failures) != seen.failures || fault.is_some() {
                works_since = Instant::now();
            }
            let has_recovered = seen.failures > 0 && works_since.elapsed() >= seen.recovery_time();
            let is_news = has_recovered || fault.is_some() && fault != seen.fault;
            if is_news && state.cluster_version() >= NodeHealth::SINCE_VERSION {
                match fault {
                    Some(fault) => tracing::warn!(fault = fault.description(), "this node is unhealthy"),
                    None => tracing::info!("this node has worked without a fault for long enough"),
                }
                if directory.propose(None, Command::ReportHealth { node: directory.id(), seen, fault }).await.is_ok() {
                    works_since = Instant::now();
                }
            }
        }
    }

    /// `late` is how late this check runs. `updates` has the workers' counts of the previous checks.
    fn find_fault(&self, late: Duration, updates: &mut Vec<[u64; 2]>) -> Option<NodeFault> {
        let gauges = self.doctor.media.gauges();
        updates.resize(gauges.len(), [u64::MAX; 2]);
        let mut hangs = false;
        for (gauges, before) in gauges.iter().zip(updates) {
            let now = gauges.updates.load(Ordering::Relaxed);
            hangs |= std::mem::replace(before, [before[1], now])[0] == now;
        }
        let faults = [
            (self.doctor.directory.slow_sync_time().is_some(), NodeFault::SlowDisk),
            (hangs || late >= INTERVAL, NodeFault::Lagging),
            (Instant::now() < *self.unreachable_until.lock(), NodeFault::MediaUnreachable),
        ];
        faults.into_iter().find_map(|(holds, fault)| holds.then_some(fault))
    }

    /// A node on probation gets no clients that could show its recovery, so the other nodes' probes have to. If those
    /// arrive although clients fail, or never arrive anywhere, the end of the probation is the next trial.
    async fn watch_media(&self) {
        let mut is_suspected = false;
        loop {
            ticks::next(INTERVAL).await;
            let news = self.failures.take_news();
            is_suspected = news.map_or(is_suspected, |news| news != MediaEvidence::Reachable)
                && self.doctor.is_media_blocked().await;
            if is_suspected || news == Some(MediaEvidence::Unreachable) {
                *self.unreachable_until.lock() = Instant::now() + 2 * CONFIRMATIONS * INTERVAL;
            }
        }
    }
}

fn publish(recorded: NodeHealth, found: Option<NodeFault>) {
    metrics::gauge!("plenary_node_on_probation").set(u8::from(recorded.on_probation));
    for fault in NodeFault::ALL {
        metrics::gauge!("plenary_node_fault", "fault" => fault.name())
            .set(u8::from(found.or(recorded.fault) == Some(fault)));
    }
}
