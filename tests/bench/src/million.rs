//! Measures a node whose cluster has up to a million live participants.
//!
//! A complete node runs in this process. The participants belong to simulated nodes, whose commands it commits and
//! applies like any others. `docs/contributors/benchmarks/million.md` describes the method.

mod apply;
mod nodes;
mod population;
mod traffic;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::Args;
use serde::Serialize;
use tokio::time::{sleep, timeout};

use crate::clock::{now, seconds};
use crate::host;
use crate::journal::Journal;
use crate::report::{print_progress, say};
use nodes::{Leader, Newcomer};
use population::Population;
use traffic::{Lag, Traffic};

/// The traffic stops if a new node has not caught up after this long, since both nodes share the cores of one machine.
const CATCH_UP_TIME: Duration = Duration::from_secs(90);

/// Measures a node with more and more participants on other nodes.
#[derive(Debug, Args)]
pub(crate) struct Million {
    /// The folder for raw results, and for the nodes' data during the run.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// The numbers of live participants, in ascending order.
    #[arg(long, value_delimiter = ',', default_values_t = [10_000, 100_000, 1_000_000])]
    #[arg(value_parser = clap::value_parser!(u32).range(2_000..=10_000_000))]
    participants: Vec<u32>,
    /// The number of simulated nodes.
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(20..=2_000))]
    nodes: u32,
    /// The duration of each measurement of CPU time, in seconds.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
}

#[derive(Debug, Serialize)]
struct Measurement {
    participants: u32,
    /// Complete joins per second of CPU time: in the state machine alone, and in the whole node while it was filled.
    joins_applied: f64,
    joins_committed: f64,
    idle: Usage,
    busy: Busy,
}

#[derive(Debug, Serialize)]
struct Usage {
    /// In percent of one core.
    cpu: f64,
    /// The resident memory beyond that of the node without participants.
    added_bytes: u64,
    join_ms: f64,
}

#[derive(Debug, Serialize)]
struct Busy {
    usage: Usage,
    lag: Lag,
    snapshot_lag: Lag,
    snapshot_seconds: f64,
    snapshot_bytes: u64,
    newcomer: Newcomer,
    newcomer_lag: Lag,
    peak_bytes: u64,
}

impl Million {
    pub(crate) fn run(&self) -> Result<()> {
        ensure!(self.participants.is_sorted_by(|a, b| a < b), "--participants takes the smaller numbers first");
        plenary::prepare_process();
        let journal = Journal::new(&self.folder, &format!("million-{}-{}.jsonl", seconds(), std::process::id()))?;
        // The folder outlives the runtime, because the node writes to it until then.
        let data = tempfile::tempdir_in(&self.folder)?;
        crate::block_on(async { self.measure_all(&Leader::start(data.path()).await?, journal).await })
    }

    async fn measure_all(&self, leader: &Leader, mut journal: Journal) -> Result<()> {
        let directory = leader.directory();
        let mut population = Population::new(leader.add_simulated_nodes(self.nodes).await?);
        leader.join_time().await?;
        let (empty_bytes, mut all) = (memory()?.0, Vec::new());
        for &participants in &self.participants {
            print_progress(format!("filling the directory with {participants} participants"));
            let (before, sessions) = (cpu_time(), directory.read_local().sessions());
            let added = traffic::fill(&*directory, &mut population, participants).await?;
            let joined = directory.read_local().sessions() - sessions;
            let joins_committed = joined as f64 / (cpu_time() - before).as_secs_f64();
            traffic::add_quality_history(&*directory, &population, added).await?;
            // Background tasks catch up with the new meetings.
            sleep(Duration::from_secs(self.seconds)).await;
            leader.until_settled().await?;

            let idle = self.usage(leader, empty_bytes).await?;
            let joins_applied = apply::joins_per_second(&directory.read_local(), &population)?;
            print_progress(format!(
                "joins per core-second: {joins_applied:.0} applied, {joins_committed:.0} committed; idle: {idle:.1?}"
            ));
            let traffic = Traffic::default();
            let busy = self.measure_busy(leader, &traffic, empty_bytes);
            let busy = traffic.run_during(&*directory, &mut population, busy).await?;
            let measurement = Measurement { participants, joins_applied, joins_committed, idle, busy };
            journal.write(&measurement)?;
            all.push(measurement);
        }
        print_table(&all);
        print_progress(format!("raw results: {}", journal.path().display()));
        Ok(())
    }

    async fn usage(&self, leader: &Leader, empty_bytes: u64) -> Result<Usage> {
        let (before, started) = (cpu_time(), now());
        sleep(Duration::from_secs(self.seconds)).await;
        let cpu = 100.0 * (cpu_time() - before).div_duration_f64(now() - started);
        let added_bytes = memory()?.0.saturating_sub(empty_bytes);
        Ok(Usage { cpu, added_bytes, join_ms: leader.join_time().await?.as_secs_f64() * 1e3 })
    }

    async fn measure_busy(&self, leader: &Leader, traffic: &Traffic, empty_bytes: u64) -> Result<Busy> {
        let (usage, lag) = traffic.lag_during(self.usage(leader, empty_bytes)).await?;
        print_progress(format!("busy: {usage:.1?}, {lag:.1?}"));
        let ((time, snapshot_bytes), snapshot_lag) = traffic.lag_during(leader.write_snapshot()).await?;
        print_progress(format!("snapshot: {snapshot_bytes} bytes in {time:.1?}, {snapshot_lag:.1?}"));
        leader.until_settled().await?;
        let mut joining = std::pin::pin!(leader.try_newcomer());
        let in_time = async { timeout(CATCH_UP_TIME, &mut joining).await.ok().transpose() };
        let (newcomer, newcomer_lag) = traffic.lag_during(in_time).await?;
        traffic.stop();
        let newcomer = if let Some(ready) = newcomer { ready } else { joining.await? };
        let (snapshot_seconds, peak_bytes) = (time.as_secs_f64(), memory()?.1);
        Ok(Busy { usage, lag, snapshot_lag, snapshot_seconds, snapshot_bytes, newcomer, newcomer_lag, peak_bytes })
    }
}

fn memory() -> Result<(u64, u64)> {
    host::memory(std::process::id())
}

/// The CPU time of this process, including threads that have ended.
fn cpu_time() -> Duration {
    rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime).try_into().unwrap_or_default()
}

fn print_table(all: &[Measurement]) {
    let row = |name: &str, cell: &dyn Fn(&Measurement) -> String| {
        say(format!("| {name} | {} |", all.iter().map(cell).collect::<Vec<_>>().join(" | ")));
    };
    let usage = |name: &str, of: fn(&Measurement) -> &Usage| {
        row(&format!("{name}: real join, ms"), &|one| format!("{:.1}", of(one).join_ms));
        row(&format!("{name}: CPU, % of a core"), &|one| format!("{:.1}", of(one).cpu));
        let each = |one: &Measurement| (of(one).added_bytes / u64::from(one.participants)).to_string();
        row(&format!("{name}: bytes per participant"), &each);
    };
    let megabytes = |bytes: u64| (bytes / 1_000_000).to_string();
    row("participants", &|one| one.participants.to_string());
    say(format!("|---|{}", "--:|".repeat(all.len())));
    row("complete joins per core-second: `apply`", &|one| format!("{:.0}", one.joins_applied));
    row("complete joins per core-second: whole node", &|one| format!("{:.0}", one.joins_committed));
    usage("idle", |one| &one.idle);
    usage("busy", |one| &one.busy.usage);
    row("busy: log entries per second", &|one| format!("{:.0}", one.busy.lag.entries_per_second));
    row("busy: lag, ms (p50 / p99 / max)", &|one| one.busy.lag.to_string());
    row("snapshot: MB", &|one| megabytes(one.busy.snapshot_bytes));
    row("snapshot: seconds", &|one| format!("{:.1}", one.busy.snapshot_seconds));
    row("snapshot: lag, ms", &|one| one.busy.snapshot_lag.to_string());
    row("new node: seconds until ready", &|one| match one.busy.newcomer.seconds {
        seconds if seconds < CATCH_UP_TIME.as_secs_f64() => format!("{seconds:.1}"),
        seconds => format!("{seconds:.1}, without traffic after {}", CATCH_UP_TIME.as_secs()),
    });
    row("new node: its peak memory, MB", &|one| megabytes(one.busy.newcomer.peak_bytes));
    row("new node: the leader's lag, ms", &|one| one.busy.newcomer_lag.to_string());
    row("the leader's peak memory, MB", &|one| megabytes(one.busy.peak_bytes));
}
