//! Measures the CPU time and the wake-ups of nodes that have no clients.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use plenary_tests::Cluster;
use serde::Serialize;
use tokio::time::sleep;

use crate::clock::{now, seconds};
use crate::host::{ThreadUsage, thread_usage};
use crate::journal::Journal;
use crate::report::{print_progress, say};

/// How long the nodes get to finish the work that follows their start.
pub(crate) const SETTLE: Duration = Duration::from_secs(15);

/// Measures the cost of an idle cluster.
#[derive(Debug, Args)]
pub(crate) struct Idle {
    /// The folder for raw results.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// The number of nodes.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=64))]
    nodes: u8,
    /// The duration of the measurement, in seconds.
    #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=3600))]
    seconds: u64,
}

#[derive(Debug, Serialize)]
struct Measurement {
    node: usize,
    is_leader: bool,
    /// In percent of one core.
    cpu: f64,
    /// Per second, by thread name.
    wake_ups: BTreeMap<String, f64>,
}

impl Idle {
    pub(crate) async fn run(&self) -> Result<()> {
        plenary::prepare_process();
        let mut journal = Journal::new(&self.folder, &format!("idle-{}-{}.jsonl", seconds(), std::process::id()))?;
        let cluster = Cluster::start(self.nodes.into()).await?;
        let leader = cluster.leader_seen_by(1).await?;
        sleep(SETTLE).await;
        let sample = || cluster.nodes().iter().map(|node| thread_usage(node.pid()?)).collect::<Result<Vec<_>>>();
        let (before, started) = (sample()?, now());
        sleep(Duration::from_secs(self.seconds)).await;
        let (after, elapsed) = (sample()?, now() - started);
        say("| node | CPU, % of a core | wake-ups/s | by thread |\n|---|---:|---:|---|");
        for (node, (before, after)) in (1..).zip(before.iter().zip(&after)) {
            let (cpu, wake_ups) = rates(before, after, elapsed);
            let threads = wake_ups.iter().filter(|(_, rate)| **rate > 0.0);
            let threads: Vec<String> = threads.map(|(name, rate)| format!("{name} {rate:.1}")).collect();
            let (role, total) = (if node == leader { " (leader)" } else { "" }, wake_ups.values().sum::<f64>());
            say(format!("| {node}{role} | {cpu:.2} | {total:.0} | {} |", threads.join(", ")));
            journal.write(&Measurement { node, is_leader: node == leader, cpu, wake_ups })?;
        }
        print_progress(format!("raw results: {}", journal.path().display()));
        Ok(())
    }
}

/// The CPU load in percent, and the wake-ups per second by thread name. Threads that have ended are not counted.
#[expect(clippy::cast_precision_loss, reason = "the counts of a run are far below 2^52")]
fn rates(
    before: &BTreeMap<u32, ThreadUsage>,
    after: &BTreeMap<u32, ThreadUsage>,
    elapsed: Duration,
) -> (f64, BTreeMap<String, f64>) {
    let (mut cpu, mut wake_ups) = (Duration::ZERO, BTreeMap::new());
    for (id, thread) in after {
        let (used, woken) = before.get(id).map(|earlier| (earlier.cpu, earlier.wake_ups)).unwrap_or_default();
        cpu += thread.cpu.saturating_sub(used);
        *wake_ups.entry(thread.name.clone()).or_default() +=
            thread.wake_ups.saturating_sub(woken) as f64 / elapsed.as_secs_f64();
    }
    (100.0 * cpu.div_duration_f64(elapsed), wake_ups)
}
