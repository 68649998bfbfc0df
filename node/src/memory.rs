//! The memory guard: compares the memory that this node uses with its limit, warns the operator, and reports pressure
//! to the cluster. The directory decides what is refused under pressure.

mod level;
mod system;

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_api::features::whiteboards::Whiteboards;
use plenary_api::transfers::Transfers;
use plenary_cluster::raft::RaftNode;
use plenary_directory::directory::Directory;
use plenary_directory::model::NodeId;
use plenary_directory::state::{Command, MemoryPressure, QuotaCommand, State};
use rustix::process::{Resource, getrlimit};
use tokio::sync::Notify;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use level::{Hysteresis, Level, Reading};
use system::System;

use crate::ticks;

/// How often memory is measured. The margin above [`Level::Critical`] must absorb what is written in this time.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Measuring reads several files. It is done this seldom while three quarters of the limit and [`AMPLE_BYTES`] are free.
const RELAXED_INTERVAL: Duration = Duration::from_secs(2);
const AMPLE_BYTES: u64 = 2_000_000_000;

/// Open whiteboards may take the memory limit divided by this number.
const WHITEBOARD_DIVISOR: u64 = 4;

/// The cluster version that introduced reports of memory pressure.
const SINCE_CLUSTER_VERSION: u8 = 3;

/// The latest measurement and the level that follows from it. Clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct MemoryStatus(Arc<Mutex<Option<(Reading, Level)>>>);

impl MemoryStatus {
    /// A warning with the figures, unless the level is normal.
    pub(crate) fn warning(&self) -> Option<String> {
        let (reading, level) = (*self.0.lock())?;
        level.warning(Some(reading))
    }

    fn level(&self) -> Level {
        self.0.lock().map_or(Level::Normal, |(_, level)| level)
    }
}

/// The bytes that the machine and this process's control groups have left; `None` if that can't be measured.
pub(crate) fn free_bytes() -> Option<u64> {
    System::at("/").read(None).map(|reading| reading.limit.saturating_sub(reading.used))
}

/// A warning about another node, if it has reported memory pressure.
pub(crate) fn reported_warning(state: &State, node: NodeId) -> Option<String> {
    Level::from(state.memory_pressure_of(node)).warning(None)
}

pub(crate) struct MemoryGuard {
    pub(crate) directory: Arc<RaftNode>,
    /// The limit in bytes from the configuration, which replaces the system's.
    pub(crate) configured_limit: Option<u64>,
    pub(crate) whiteboards: Whiteboards,
    pub(crate) transfers: Transfers,
    pub(crate) status: MemoryStatus,
}

impl MemoryGuard {
    pub(crate) async fn run(self, cancelled: CancellationToken) {
        // Reporting is a separate loop, so that measurements go on while a proposal waits for a quorum.
        let measured = Notify::new();
        cancelled.run_until_cancelled(async { tokio::join!(self.measure(&measured), self.report(&measured)) }).await;
    }

    async fn measure(&self, measured: &Notify) {
        let system = System::at("/");
        let Some(first) = system.read(self.configured_limit) else {
            tracing::warn!("the memory of this node can't be measured, so nothing protects it: mount /proc");
            return;
        };
        tracing::info!(limit_mb = first.limit / 1_000_000, "this node guards its memory");
        let (mut hysteresis, mut checks) = (Hysteresis::default(), ticks::interval(CHECK_INTERVAL));
        loop {
            checks.tick().await;
            let Some(reading) = system.read(self.configured_limit) else { continue };
            let level = hysteresis.update(reading, Instant::now());
            if level != self.status.level() {
                log_change(reading, level);
            }
            if level != Level::Normal {
                // The allocator returns freed memory only while it is busy, and under pressure the work that would do that waits.
                mimalloc::collect(true);
            }
            *self.status.0.lock() = Some((reading, level));
            measured.notify_one();
            set_metrics(reading, level);
            self.whiteboards.limit_memory(usize::try_from(reading.limit / WHITEBOARD_DIVISOR).unwrap_or(usize::MAX));
            let open_files = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
            self.transfers.follow_memory(reading.used, reading.limit, open_files);
            if reading.limit.saturating_sub(reading.used) > AMPLE_BYTES && reading.used < reading.limit / 4 {
                ticks::next(RELAXED_INTERVAL).await;
            }
        }
    }

    /// Keeps this node's pressure in the directory equal to the measured one. The directory forgets it whenever the
    /// node registers again.
    async fn report(&self, measured: &Notify) {
        let node = self.directory.id();
        loop {
            measured.notified().await;
            let level = MemoryPressure::from(self.status.level());
            let is_due = {
                let state = self.directory.read_local();
                state.cluster_version() >= SINCE_CLUSTER_VERSION && state.memory_pressure_of(node) != level
            };
            if is_due && !self.directory.must_register() {
                let report = QuotaCommand::SetMemoryPressure { node, node_epoch: self.directory.epoch(), level };
                if let Err(error) = self.directory.propose(None, Command::Quota(report)).await {
                    tracing::debug!(%error, "memory pressure could not be reported yet");
                }
            }
        }
    }
}

fn log_change(reading: Reading, level: Level) {
    match level.warning(Some(reading)) {
        Some(problem) => tracing::warn!(problem, "this node is running out of memory"),
        None => tracing::info!(used_mb = reading.used / 1_000_000, "this node has enough memory again"),
    }
}

#[expect(clippy::cast_precision_loss, reason = "exact up to petabytes")]
fn set_metrics(reading: Reading, level: Level) {
    metrics::gauge!("plenary_memory_used_bytes").set(reading.used as f64);
    metrics::gauge!("plenary_memory_limit_bytes").set(reading.limit as f64);
    metrics::gauge!("plenary_memory_level").set(level as u8);
}
