//! Measures what each further node and each write cost, and whether a large cluster suspects only a node that failed.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::Args;
use futures_util::future::try_join_all;
use plenary_tests::bot::{Bot, ignore_notifications, large_meeting};
use plenary_tests::chaos::on_client_host;
use plenary_tests::{Cluster, Lan, Meeting, Node, until};
use serde::Serialize;
use serde_json::json;
use tokio::time::{sleep, sleep_until};

use crate::clock::{now, seconds};
use crate::host::cpu_nanos;
use crate::idle::SETTLE;
use crate::journal::Journal;
use crate::report::{print_progress, say};

/// The people who write. They are on nodes other than the leader, whose traffic is thus only that of the cluster.
const WRITERS: usize = 8;

/// Measures clusters of several sizes.
#[derive(Debug, Args)]
pub(crate) struct Scale {
    /// The folder for raw results.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// The sizes of the clusters.
    #[arg(long, value_delimiter = ',', default_values_t = [3, 8, 32], value_parser = clap::value_parser!(u8).range(3..=64))]
    nodes: Vec<u8>,
    /// Chat messages per second.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=1000))]
    rate: u32,
    /// The duration of each phase, in seconds.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=600))]
    seconds: u32,
}

/// What a node has used and sent, with all headers.
#[derive(Debug, Clone, Copy, Serialize)]
struct Usage {
    cpu_millis: f64,
    packets: f64,
    bytes: f64,
}

/// The usage of the leader, and the median of the other nodes.
#[derive(Debug, Serialize)]
struct Costs {
    leader: Usage,
    other: Usage,
}

#[derive(Debug, Serialize)]
struct Outcome {
    nodes: usize,
    idle_per_second: Costs,
    /// All usage while people write, including probes and heartbeats, divided by the writes.
    per_write: Costs,
    /// The running nodes that were declared down at any time.
    false_suspicions: usize,
}

impl Scale {
    pub(crate) fn run(&self) -> Result<()> {
        let mut journal = Journal::new(&self.folder, &format!("scale-{}-{}.jsonl", seconds(), std::process::id()))?;
        say("| nodes | idle, per s: leader | other node | per write: leader | other node | false suspicions |");
        say("|---:|---|---|---|---|---:|");
        for nodes in self.nodes.iter().map(|nodes| usize::from(*nodes)) {
            let outcome = on_client_host("scale", nodes, async |lan| self.measure(lan, nodes).await)?;
            journal.write(&outcome)?;
            let Outcome { idle_per_second: idle, per_write, false_suspicions, .. } = outcome;
            let cells = [idle.leader, idle.other, per_write.leader, per_write.other].map(|usage| {
                format!("{:.2} ms, {:.1} packets, {:.0} bytes", usage.cpu_millis, usage.packets, usage.bytes)
            });
            say(format!("| {nodes} | {} | {false_suspicions} |", cells.join(" | ")));
            ensure!(false_suspicions == 0, "running nodes were declared down");
        }
        print_progress(format!("raw results: {}", journal.path().display()));
        Ok(())
    }

    async fn measure(&self, lan: &Lan, nodes: usize) -> Result<Outcome> {
        let mut cluster = Cluster::start_on(lan, nodes, |_| Vec::new()).await?;
        let first_epochs = cluster.node(1).epochs().await?;
        let meeting = large_meeting(&cluster).await?;
        sleep(SETTLE).await;
        let leader = cluster.leader_seen_by(1).await?;
        let others: Vec<usize> = (1..=nodes).filter(|number| *number != leader).collect();

        let before = usage(&cluster)?;
        sleep(Duration::from_secs(self.seconds.into())).await;
        let idle_per_second = costs(&before, &usage(&cluster)?, leader, self.seconds);

        let writers = others.iter().cycle().take(WRITERS).map(|node| join(&cluster, &meeting, *node));
        let writers = try_join_all(writers).await?;
        let before = usage(&cluster)?;
        self.write(&writers).await?;
        let per_write = costs(&before, &usage(&cluster)?, leader, self.rate * self.seconds);

        let newcomers = others.iter().map(|node| join(&cluster, &meeting, *node));
        let (_newcomers, ()) = tokio::try_join!(try_join_all(newcomers), self.write(&writers))?;
        let (failed, witness) = (cluster.node(leader).ports().node, others[0]);
        cluster.kill(leader);
        self.write(&writers).await?;
        let last_epochs = until("the leader is declared down", async || {
            Ok(Some(cluster.node(witness).epochs().await?).filter(|epochs| !epochs.contains_key(&failed)))
        })
        .await?;
        let suspected = first_epochs.iter().filter(|(id, epoch)| **id != failed && last_epochs.get(id) != Some(epoch));
        Ok(Outcome { nodes, idle_per_second, per_write, false_suspicions: suspected.count() })
    }

    /// Sends chat messages at a fixed rate for one phase.
    async fn write(&self, writers: &[Bot]) -> Result<()> {
        let first = now();
        let writing = (0..self.rate * self.seconds).zip(writers.iter().cycle()).map(async |(number, bot)| {
            sleep_until((first + Duration::from_secs(1) * number / self.rate).into()).await;
            bot.change("POST", "chat", json!({"message": "I'd say we look at that again next week."})).await
        });
        try_join_all(writing).await.map(drop)
    }
}

async fn join(cluster: &Cluster, meeting: &Meeting, node: usize) -> Result<Bot> {
    Bot::join(&cluster.participant_options(node, meeting, &format!("Guest {node}")), ignore_notifications()).await
}

/// Each node has a network namespace of its own, so the counters of its interface are the node's (proc_pid_net(5)).
#[expect(clippy::cast_precision_loss, reason = "the counts of a run are far below 2^52")]
fn usage(cluster: &Cluster) -> Result<Vec<Usage>> {
    let read = |node: &Node| {
        let pid = node.pid()?;
        let interfaces = fs::read_to_string(format!("/proc/{pid}/net/dev"))?;
        let line = interfaces.lines().find_map(|line| line.trim_start().strip_prefix("lan0:")).context("lan0")?;
        let mut sent = line.split_whitespace().skip(8).flat_map(str::parse::<f64>);
        let (bytes, packets) = sent.next().zip(sent.next()).context("the counters of lan0")?;
        Ok(Usage { cpu_millis: cpu_nanos(pid)? as f64 / 1e6, packets, bytes })
    };
    cluster.nodes().iter().map(read).collect()
}

fn costs(before: &[Usage], after: &[Usage], leader: usize, units: u32) -> Costs {
    let split = |field: fn(&Usage) -> f64| {
        let used = before.iter().zip(after).map(|(before, after)| (field(after) - field(before)) / f64::from(units));
        let mut used: Vec<f64> = used.collect();
        let of_leader = used.remove(leader - 1);
        used.sort_by(f64::total_cmp);
        [of_leader, used[used.len() / 2]]
    };
    let (cpu, packets, bytes) = (split(|of| of.cpu_millis), split(|of| of.packets), split(|of| of.bytes));
    let [leader, other] = [0, 1].map(|at| Usage { cpu_millis: cpu[at], packets: packets[at], bytes: bytes[at] });
    Costs { leader, other }
}
