//! The setup of every media benchmark: a CPU for the participants, the network, and a lock against other benchmarks.

use std::fs::File;

use anyhow::{Context, Result, bail, ensure};
use rustix::thread::{CpuSet, sched_setaffinity};
use tokio::runtime::Runtime;
use tokio::signal::unix::{SignalKind, signal};

use super::network::Network;
use crate::host::lock_machine;

/// The open file limit: two sockets for each of 1,000 participants, plus headroom.
const FILES: u64 = 8192;

/// The CPU numbers for the servers and the participants.
const SERVERS: usize = 0;
pub(crate) const PARTICIPANTS: usize = 1;

/// The setup of a run.
pub(crate) struct Setup {
    pub(crate) network: Network,
    runtime: Runtime,
    _lock: File,
}

impl Setup {
    /// Prepares the run. This thread, and everything that it starts, is pinned to CPU 1.
    pub(crate) fn set(network: impl FnOnce() -> Result<Network>) -> Result<Self> {
        let cpus = std::thread::available_parallelism()?.get();
        ensure!(cpus >= 2, "the server and its clients need one CPU each, but there is only {cpus}");
        let network = network()?;
        use_cpu(PARTICIPANTS)?;
        plenary::prepare_process();
        plenary::raise_open_file_limit(FILES);
        let lock = lock_machine()?;
        plenary_tests::cgroup::remove_stale();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        Ok(Self { network, runtime, _lock: lock })
    }

    /// Runs `work` as [`stoppable`].
    pub(crate) fn run<T>(&self, work: impl Future<Output = T>) -> Result<T> {
        self.runtime.block_on(stoppable(work))
    }
}

/// Runs `work` until it ends or this process gets a termination signal. In both cases, its child processes end too.
pub(crate) async fn stoppable<T>(work: impl Future<Output = T>) -> Result<T> {
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    tokio::select! {
        done = work => Ok(done),
        _ = interrupt.recv() => bail!("stopped"),
        _ = terminate.recv() => bail!("stopped"),
    }
}

/// Runs the processes that `start` creates on the servers' CPU.
pub(crate) async fn on_servers_cpu<T>(start: impl Future<Output = Result<T>>) -> Result<T> {
    use_cpu(SERVERS)?;
    let started = start.await;
    use_cpu(PARTICIPANTS)?;
    started
}

/// Restricts this thread, and its future child threads and processes, to one CPU.
pub(crate) fn use_cpu(processor: usize) -> Result<()> {
    let mut only = CpuSet::new();
    only.set(processor);
    sched_setaffinity(None, &only).with_context(|| format!("can't use CPU {processor}"))
}
