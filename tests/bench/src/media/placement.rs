//! What placement by room is worth: the CPU time of rooms that arrive at three nodes, and the capacity of one and of
//! three nodes with equal CPU limits. The nodes share CPU 0, and the participants run on CPU 1.

use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};
use futures_util::FutureExt;
use futures_util::future::{join_all, try_join_all};
use plenary_participant::Video;
use plenary_participant::load::{Crowd, Plan, Summary};
use plenary_tests::Cluster;
use plenary_tests::cgroup::Group;
use serde::Serialize;
use tokio::time::sleep;

use super::quality::Quality;
use super::setup::{PARTICIPANTS, on_servers_cpu, stoppable, use_cpu};
use crate::clock::{now, seconds};
use crate::host::{cpu_nanos, lock_machine};
use crate::journal::Journal;
use crate::report::{median, print_progress, say};

const NODES: usize = 3;
/// The default settings, which test clusters would otherwise override.
const BY_ROOM: &str = "placement = \"room\"\nsoft_limit = 70\nhard_limit = 90\n";
const ADMIT_ALL: &str = "placement = \"room\"\nsoft_limit = 0\nhard_limit = 0\n";
const BY_ARRIVAL: &str = "placement = \"arrival\"\n";
/// The number of rooms and their size, for the comparison of CPU time.
const ROOMS: [(usize, usize); 2] = [(6, 4), (3, 10)];
/// The room size for the comparison of capacity.
const SMALL_ROOM: usize = 4;
const SESSIONS: &str = "plenary_media_sessions{worker=\"0\"}";
/// How long bandwidth estimates and load reports may settle before a measurement.
const SETTLE: Duration = Duration::from_secs(3);
/// The period of the CPU limits: the kernel's default.
const PERIOD: Duration = Duration::from_millis(100);
/// The delay that ITU-T G.114 finds acceptable. It includes the wait for the next period.
const MAX_DELAY_MS: f64 = 150.0;

/// Measures the CPU time and the capacity for rooms that arrive at three nodes.
#[derive(Debug, Args)]
pub(crate) struct Placement {
    /// The folder for raw results.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// What to measure.
    #[arg(long, value_delimiter = ',', default_value = "cpu,capacity")]
    parts: Vec<Part>,
    /// The duration of each measurement, in seconds.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=3600))]
    seconds: u64,
    /// How often each CPU time is measured.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=100))]
    rounds: u16,
    /// The CPU limit of each node for `capacity`, in percent of a core.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(5..=33))]
    limit: u32,
    /// Keeps an idle media connection to a second node, as the web client does. It counts as a session there.
    #[arg(long)]
    warm: bool,
    /// Turns off the load limits for `capacity`, so that nobody is refused and no video is paused.
    #[arg(long)]
    unlimited: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    Cpu,
    Capacity,
}

/// Where a room's participants arrive, and what the nodes do about it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
enum Arrival {
    /// All arrive at one node.
    Together,
    /// They arrive at all nodes, which place them by room.
    Placed,
    /// Like `Placed`, but nobody is refused, so that only quality limits the capacity.
    Unlimited,
    /// They arrive at all nodes, and stay there.
    Scattered,
}

#[derive(Debug, Clone, Copy, Serialize)]
struct Trial {
    nodes: usize,
    /// In percent of a core per node.
    limit: Option<u32>,
    arrival: Arrival,
    rooms: usize,
    publishers: usize,
    subscribers: usize,
}

#[derive(Debug, Serialize)]
struct Outcome {
    trial: Trial,
    /// The media sessions of each node.
    sessions: Vec<u64>,
    /// The CPU load of all nodes together, and of the load generator, in percent of a core.
    cpu: f64,
    generator: f64,
    #[serde(flatten)]
    quality: Quality,
}

impl Outcome {
    fn row(&self) -> String {
        let Self { trial, sessions, cpu, generator, quality } = self;
        let (rooms, size) = (trial.rooms, trial.publishers + trial.subscribers);
        let quality = quality.cells();
        format!("| {rooms} of {size} | {sessions:?} | {cpu:.1} | {generator:.0} | {quality} |")
    }
}

impl Placement {
    pub(crate) fn run(&self) -> Result<()> {
        use_cpu(PARTICIPANTS)?;
        plenary::prepare_process();
        let _lock = lock_machine()?;
        plenary_tests::cgroup::remove_stale();
        let mut journal = Journal::new(&self.folder, &format!("placement-{}.jsonl", seconds()))?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        runtime.block_on(stoppable(async {
            for part in &self.parts {
                match part {
                    Part::Cpu => self.compare_cpu(&mut journal).await?,
                    Part::Capacity => self.compare_capacity(&mut journal).await?,
                }
            }
            Ok(())
        }))?
    }

    async fn compare_cpu(&self, journal: &mut Journal) -> Result<()> {
        let mut rows = Vec::new();
        for (rooms, publishers) in ROOMS {
            let mut rounds = Vec::new();
            for _ in 0..self.rounds {
                let mut cpu = async |arrival| {
                    let trial = Trial { nodes: NODES, limit: None, arrival, rooms, publishers, subscribers: 0 };
                    let outcome = self.measure(trial, journal).await?;
                    ensure!(outcome.quality.failed == 0, "{} participants failed", outcome.quality.failed);
                    Ok(outcome.cpu)
                };
                let together = cpu(Arrival::Together).await?;
                let (placed, scattered) = (cpu(Arrival::Placed).await?, cpu(Arrival::Scattered).await?);
                rounds.push([together, placed / together, scattered / together]);
            }
            let [together, placed, scattered] =
                [0, 1, 2].map(|at| median(rounds.iter().map(|round| round[at]).collect()).unwrap_or(f64::NAN));
            rows.push(format!("| {rooms} of {publishers} | {together:.1} | {placed:.2} | {scattered:.2} |"));
        }
        say("| rooms | together, % of a core | placed ÷ together | scattered ÷ together |\n|---|---:|---:|---:|");
        say(rows.join("\n"));
        Ok(())
    }

    #[expect(clippy::cast_precision_loss, reason = "a few dozen rooms")]
    async fn compare_capacity(&self, journal: &mut Journal) -> Result<()> {
        let one = self.capacity(1, 4, journal).await?;
        let three = self.capacity(NODES, NODES * one.trial.rooms, journal).await?;
        // Each participant receives as much as in a small room, and there are more of them than one node carried.
        let (publishers, subscribers) = (SMALL_ROOM - 1, 2 * SMALL_ROOM * one.trial.rooms);
        let large = Trial { arrival: Arrival::Placed, rooms: 1, publishers, subscribers, ..three.trial };
        let large = self.measure(large, journal).await?;
        say(format!("| rooms | sessions per node | nodes, % of a core | generator, % | {} |", Quality::HEADINGS));
        say(format!("|---|---|{}\n{}\n{}\n{}", "---:|".repeat(6), one.row(), three.row(), large.row()));
        say(format!("\nthree nodes ÷ one node: {:.2}", three.trial.rooms as f64 / one.trial.rooms as f64));
        Ok(())
    }

    /// The trial with the most rooms at good quality. The search steps up or down from `rooms`.
    async fn capacity(&self, nodes: usize, mut rooms: usize, journal: &mut Journal) -> Result<Outcome> {
        let (limit, arrival) = (Some(self.limit), if self.unlimited { Arrival::Unlimited } else { Arrival::Placed });
        let (mut best, mut has_failed) = (None, false);
        while rooms > 0 && !(has_failed && best.is_some()) {
            let trial = Trial { nodes, limit, arrival, rooms, publishers: SMALL_ROOM, subscribers: 0 };
            let outcome = self.measure(trial, journal).await?;
            if outcome.quality.is_good(MAX_DELAY_MS) {
                (best, rooms) = (Some(outcome), rooms + 1);
            } else {
                (has_failed, rooms) = (true, rooms - 1);
            }
        }
        best.context("the nodes can't carry a single room: raise --limit")
    }

    /// Runs a trial on a new cluster.
    async fn measure(&self, trial: Trial, journal: &mut Journal) -> Result<Outcome> {
        // Declared before the cluster, since a group can be removed only after its process has ended.
        let groups = (0..trial.nodes).map(|_| Group::new()).collect::<Result<Vec<_>>>()?;
        let settings = match trial.arrival {
            Arrival::Placed => BY_ROOM,
            Arrival::Unlimited => ADMIT_ALL,
            Arrival::Together | Arrival::Scattered => BY_ARRIVAL,
        };
        let cluster = on_servers_cpu(Cluster::start_with(trial.nodes, 1, settings)).await?;
        if let Some(percent) = trial.limit {
            for (node, group) in cluster.nodes().iter().zip(&groups) {
                group.limit(node.pid()?, f64::from(percent) / 100.0, PERIOD)?;
            }
        }
        let gather = async |plan: Plan| plan.gather(&mut pin!(std::future::pending::<()>().fuse())).await;
        let mut crowds = try_join_all(trial.plans(&cluster, self.warm).into_iter().map(gather)).await?;
        sleep(SETTLE).await;
        join_all(crowds.iter_mut().map(Crowd::measure)).await;
        let sample = || {
            let nodes = cluster.nodes().iter().map(|node| cpu_nanos(node.pid()?)).sum::<Result<u64>>()?;
            anyhow::Ok(([nodes, cpu_nanos(std::process::id())?], now()))
        };
        let (before, started) = sample()?;
        sleep(Duration::from_secs(self.seconds)).await;
        let (after, ended) = sample()?;
        let [cpu, generator] =
            [0, 1].map(|at| 100.0 * Duration::from_nanos(after[at] - before[at]).div_duration_f64(ended - started));
        let sessions = try_join_all(cluster.nodes().iter().map(|node| node.metric(SESSIONS))).await?;
        let results = join_all(crowds.into_iter().map(Crowd::leave)).await;
        let summaries: Vec<Summary> = results.into_iter().map(|(summary, _)| summary).collect();
        let outcome = Outcome { trial, sessions, cpu, generator, quality: Quality::worst_of(&summaries) };
        print_progress(format!("{:?} {}", trial.arrival, outcome.row()));
        journal.write(&outcome)?;
        Ok(outcome)
    }
}

impl Trial {
    /// A plan sends its participants to its nodes in turn, so rooms that stay together need one plan per node.
    #[expect(clippy::cast_precision_loss, reason = "at most three nodes")]
    fn plans(self, cluster: &Cluster, warm: bool) -> Vec<Plan> {
        let urls: Vec<String> = (1..=self.nodes).map(|number| cluster.base_url(number)).collect();
        let plan = |nodes: &[String]| Plan {
            meeting: None,
            nodes: nodes.to_vec(),
            user_token: None,
            rooms: self.rooms * nodes.len() / self.nodes,
            publishers: self.publishers,
            subscribers: self.subscribers,
            spare: 0,
            // The rate is per node in use, and lower for one that has only a fraction of a core.
            joins_per_second: if self.limit.is_some() { 2.0 } else { 4.0 } * nodes.len().min(self.rooms) as f64,
            hold: Duration::ZERO,
            video: Some(Video { bitrate: 500_000, ..Video::default() }),
            pictures: 4,
            voices: 3,
            apart: false,
            silent: false,
            decodable: false,
            recording_consent: false,
            audience: false,
            resumes: true,
            warm,
            deadline: Duration::from_secs(4),
        };
        urls.chunks(if self.arrival == Arrival::Together { 1 } else { self.nodes }).map(plan).collect()
    }
}
