//! Compares the directory with etcd: three processes each, on the same disk, in the same run, in the order ABBA.
//!
//! Measures the throughput first, then the latency at a rate that both sustain, then the growth to many meetings.

pub(crate) mod clients;
mod etcd;
mod grpc;
mod inside;
mod load;
pub(crate) mod member;
pub(crate) mod plenary;
pub(crate) mod run;
pub(crate) mod sample;
mod summary;
pub(crate) mod system;
mod work;

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::Args;
use serde::Serialize;

use crate::clock::now;
use crate::host;
use crate::report::print_progress;
use etcd::Etcd;
use load::Shape;
use plenary::Plenary;
use run::{LoadPolicy, Run};
use system::{Footprint, Job, System, footprints, until_idle};
use work::{Interface, Work};

/// The number of servers of each system.
const SERVERS: usize = 3;
/// The number of records that are created to be read.
const SEEDS: usize = 500;
/// The number of clients for fixed-rate measurements, and for filling a system with records.
const MANY: usize = 256;
/// The number of clients that read.
const READERS: usize = 64;
/// The fixed rate as a fraction of the slower system's throughput with [`READERS`] clients.
const SUSTAINED: f64 = 0.5;
/// How many times a server is restarted to measure its cold start.
const COLD_STARTS: usize = 3;

/// Compares the directory with etcd, or measures it alone.
#[derive(Debug, Args)]
pub(crate) struct Directory {
    /// The folder for raw results. It also holds the servers' data during the run, so its disk is the one measured.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// Fewer and shorter measurements, for a rough result.
    #[arg(long)]
    quick: bool,
    /// The duration of each measurement in seconds.
    #[arg(long)]
    seconds: Option<u64>,
    /// How many times the ABBA sequence is run.
    #[arg(long, default_value_t = 1)]
    rounds: usize,
    /// The numbers of meetings to grow to.
    #[arg(long, value_delimiter = ',')]
    grow: Option<Vec<u64>>,
    /// The maximum duration of growing one system, in seconds.
    #[arg(long, default_value_t = 900)]
    grow_seconds: u64,
    /// The number of servers of each system while growing.
    #[arg(long, default_value_t = SERVERS)]
    grow_servers: usize,
    /// Measure only the growth.
    #[arg(long)]
    only_grow: bool,
    /// Measure only writes over REST and JSON.
    #[arg(long, conflicts_with_all = ["only_grow", "grow"])]
    only_writes: bool,
    /// Discard a measurement if other processes use more than this percentage of all CPUs.
    #[arg(long, default_value_t = 10)]
    foreign: u32,
    /// How many seconds to wait, before each measurement, for the load of other processes to drop below that limit.
    #[arg(long, default_value_t = 60)]
    patience: u64,
    /// Measure only Plenary.
    #[arg(long)]
    alone: bool,
}

/// The first line of the results.
#[derive(Serialize)]
struct Head<'h> {
    line: &'static str,
    plenary: &'static str,
    value_bytes: usize,
    sync_p50_ns: u128,
    sync_p99_ns: u128,
    processors: usize,
    arguments: &'h [String],
}

/// The result for one size.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Growth {
    line: &'static str,
    pub(crate) system: &'static str,
    pub(crate) servers: usize,
    /// The requested number of records.
    pub(crate) wanted: u64,
    /// The number of records actually reached within the time limit.
    pub(crate) reached: u64,
    /// The seconds taken to add the records since the previous size.
    pub(crate) seconds: f64,
    pub(crate) added: u64,
    pub(crate) refused: u64,
    /// The resource usage of each server, once all were idle.
    pub(crate) servers_take: Vec<Footprint>,
    /// The times from restarting a killed server until it serves requests.
    pub(crate) cold_starts: Vec<Duration>,
    /// The memory of the server that was restarted last.
    pub(crate) memory_after: u64,
}

impl Directory {
    pub(crate) async fn run(self) -> Result<()> {
        ensure!(self.rounds > 0 && self.grow_servers > 0, "--rounds and --grow-servers: expected at least 1");
        let policy = LoadPolicy { foreign: f64::from(self.foreign) / 100.0, wait: Duration::from_secs(self.patience) };
        let mut run = Run::begin(&self.folder, policy)?;
        self.head(&mut run)?;
        if !self.only_grow {
            self.speed(&mut run).await?;
        }
        let mut growths = Vec::new();
        let sizes = self.sizes();
        if !sizes.is_empty() && !self.only_writes {
            self.grow::<Plenary>(&mut run, &sizes, &mut growths).await?;
            if !self.alone {
                self.grow::<Etcd>(&mut run, &sizes, &mut growths).await?;
            }
        }
        summary::print(&run, &growths);
        Ok(())
    }

    fn head(&self, run: &mut Run) -> Result<()> {
        let (p50, p99) = host::sync_times(&run.fresh()?)?;
        let value_bytes = sample::proposal_bytes();
        print_progress(format!(
            "a proposal and a value are {value_bytes} bytes; appending 4 KiB with a sync takes {p50:.0?} on this disk, p99 {p99:.0?}"
        ));
        let arguments: Vec<String> = std::env::args().skip(1).collect();
        run.journal.write(&Head {
            line: "head",
            plenary: env!("CARGO_PKG_VERSION"),
            value_bytes,
            sync_p50_ns: p50.as_nanos(),
            sync_p99_ns: p99.as_nanos(),
            processors: std::thread::available_parallelism()?.get(),
            arguments: &arguments,
        })
    }

    fn sizes(&self) -> Vec<u64> {
        let usual = if self.quick { vec![10_000] } else { vec![10_000, 100_000, 1_000_000] };
        self.grow.clone().unwrap_or(usual).into_iter().filter(|size| *size > 0).collect()
    }

    fn counts(&self) -> &'static [usize] {
        if self.quick { &[1, 64, 256] } else { &[1, 16, 64, 256] }
    }

    fn shape(&self, rate: Option<f64>) -> Shape {
        let usual = if self.quick { 2 } else { 5 };
        let measure = Duration::from_secs(self.seconds.unwrap_or(usual));
        Shape { warm_up: Duration::from_secs(1), measure, rate, limit: None }
    }

    /// Measures the throughput, and then the latency at a rate derived from that throughput.
    async fn speed(&self, run: &mut Run) -> Result<()> {
        let mut jobs = Vec::new();
        for interface in [Interface::Rest, Interface::Inside, Interface::Gateway, Interface::Grpc] {
            for work in interface.works() {
                let counts = if *work == Work::Write { self.counts() } else { &[READERS] };
                let job = |clients: &usize| Job { interface, work: *work, clients: *clients, shape: self.shape(None) };
                jobs.extend(counts.iter().map(job));
            }
        }
        let is_json = |interface| matches!(interface, Interface::Rest | Interface::Gateway);
        jobs.retain(|job| !self.only_writes || job.work == Work::Write && is_json(job.interface));
        self.abba(run, &jobs).await?;
        let write =
            |interface, rate| Job { interface, work: Work::Write, clients: MANY, shape: self.shape(Some(rate)) };
        let mut jobs = Vec::new();
        for (ours, theirs) in summary::PAIRS.iter().filter(|(_, theirs)| !self.only_writes || is_json(*theirs)) {
            let both =
                [*ours, *theirs].map(|interface| summary::throughput(&run.cells, interface, Work::Write, READERS));
            let slower = both.into_iter().flatten().fold(f64::INFINITY, f64::min);
            if slower.is_finite() {
                let rate = (slower * SUSTAINED).round();
                jobs.extend([write(*ours, rate), write(*theirs, rate)]);
                // Remove duplicate jobs, since two pairs of interfaces may have the same rate.
                jobs.sort_by(|a, b| {
                    (a.interface, a.shape.rate).partial_cmp(&(b.interface, b.shape.rate)).expect("rates are finite")
                });
                jobs.dedup_by_key(|job| (job.interface, job.shape.rate.map(f64::to_bits)));
            }
        }
        self.abba(run, &jobs).await
    }

    /// Starts each system, runs its jobs and ends it, in the order Plenary, etcd, etcd, Plenary.
    async fn abba(&self, run: &mut Run, jobs: &[Job]) -> Result<()> {
        for round in 0..self.rounds {
            for (place, ours) in [true, false, false, true].into_iter().enumerate() {
                let block = round * 4 + place;
                if ours {
                    block_of::<Plenary>(run, block, jobs).await?;
                } else if !self.alone {
                    block_of::<Etcd>(run, block, jobs).await?;
                }
            }
        }
        Ok(())
    }

    async fn grow<S: System>(&self, run: &mut Run, sizes: &[u64], growths: &mut Vec<Growth>) -> Result<()> {
        let mut system = S::start(&run.fresh()?, self.grow_servers).await?;
        let deadline = now() + Duration::from_secs(self.grow_seconds);
        let mut reached = 0;
        for wanted in sizes {
            let left = deadline.saturating_duration_since(now());
            let shape = Shape {
                warm_up: Duration::ZERO,
                measure: left,
                rate: None,
                limit: Some(wanted.saturating_sub(reached)),
            };
            let job = Job { interface: S::FILL, work: Work::Write, clients: MANY, shape };
            let outcome = system.load(&job).await?;
            ensure!(outcome.fault.is_none(), "filling {}: {:?}", S::NAME, outcome.fault);
            let added = outcome.latencies.total();
            reached += added;
            until_idle(&system).await?;
            let servers_take = footprints(&system)?;
            let (mut cold_starts, mut memory_after) = (Vec::new(), 0);
            for _ in 0..COLD_STARTS {
                let (index, took) = system.cold_start().await?;
                cold_starts.push(took);
                until_idle(&system).await?;
                memory_after = footprints(&system)?[index].memory;
            }
            let growth = Growth {
                line: "growth",
                system: S::NAME,
                servers: self.grow_servers,
                wanted: *wanted,
                reached,
                seconds: outcome.seconds,
                added,
                refused: outcome.refused,
                servers_take,
                cold_starts,
                memory_after,
            };
            run.journal.write(&growth)?;
            print_progress(summary::growth_line(&growth));
            growths.push(growth);
            if now() >= deadline {
                break;
            }
        }
        Ok(())
    }
}

/// Starts a system and runs the jobs for its interfaces.
async fn block_of<S: System>(run: &mut Run, block: usize, jobs: &[Job]) -> Result<()> {
    let folder: &Path = &run.fresh()?;
    let mut system = S::start(folder, SERVERS).await?;
    system.seed(SEEDS).await?;
    for job in jobs.iter().filter(|job| S::INTERFACES.contains(&job.interface)) {
        run.measure(&mut system, block, job).await?;
    }
    Ok(())
}
