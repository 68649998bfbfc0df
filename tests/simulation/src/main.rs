//! `simulate`: runs seeds, replays one, or checks that planted bugs are caught. See `scripts/simulate --help`.

use std::io::Write;
use std::ops::Range;
use std::process::ExitCode;

use anyhow::{Context, bail};
use plenary_cluster::simulation::Bug;
use plenary_simulation::planted::hunt;
use plenary_simulation::{Counts, Report, Scale, Settings, simulate};

const HELP: &str = "\
simulate --seeds A..B [--twice]      run these seeds; with --twice, run each two times and compare the traces
simulate --seed N [--trace]          replay one seed; --trace prints every event
simulate --planted [--seeds A..B]    plant each bug in turn and print the seed that catches it
  --partitions N                     inject only partitions: N rounds per seed, each with agreement within 5 s after it
  --archives                         also move meetings into archives, with late writes and erasures
  --jobs                             also record classes, and check that each composite is made once
  --calls                            run calls through slow disks, a slow node and chains of failovers
  --nodes N [--zones]                measure traffic and one failure in a cluster of N nodes, or in three distant zones
  --bug NAME                         plant this bug (with --seed, --seeds or --planted)
  --log FILTER                       print the logs of the nodes to stderr, for example plenary_cluster=debug,openraft=info
";

#[derive(Debug, Default)]
struct Arguments {
    seeds: Option<Range<u64>>,
    twice: bool,
    partition_rounds: Option<u64>,
    archives: bool,
    calls: bool,
    jobs: bool,
    nodes: Option<usize>,
    zones: bool,
    trace: bool,
    planted: bool,
    bug: Option<Bug>,
}

fn arguments() -> anyhow::Result<Option<Arguments>> {
    let mut parsed = Arguments::default();
    let mut message = std::env::args().skip(1);
    while let Some(word) = message.next() {
        let mut value = || message.next().with_context(|| format!("{word} needs a value"));
        match word.as_str() {
            "--seeds" => parsed.seeds = Some(range(&value()?)?),
            "--seed" => {
                let seed: u64 = value()?.parse().context("--seed must be a number")?;
                parsed.seeds = Some(seed..seed + 1);
            }
            "--bug" => {
                let name = value()?;
                let bug = Bug::ALL.iter().find(|bug| bug.name() == name);
                parsed.bug = Some(*bug.with_context(|| format!("there is no bug {name}"))?);
            }
            "--log" => log(&value()?)?,
            "--partitions" => {
                parsed.partition_rounds = Some(value()?.parse().context("--partitions must be a number")?);
            }
            "--nodes" => parsed.nodes = Some(value()?.parse().context("--nodes must be a number")?),
            "--calls" => parsed.calls = true,
            "--jobs" => parsed.jobs = true,
            "--zones" => parsed.zones = true,
            "--archives" => parsed.archives = true,
            "--twice" => parsed.twice = true,
            "--trace" => parsed.trace = true,
            "--planted" => parsed.planted = true,
            "-h" | "--help" => return Ok(None),
            other => bail!("unknown argument '{other}'\n{HELP}"),
        }
    }
    Ok(Some(parsed))
}

fn log(filter: &str) -> anyhow::Result<()> {
    let filter = tracing_subscriber::EnvFilter::try_new(filter).context("--log must be a filter")?;
    tracing_subscriber::fmt().with_env_filter(filter).without_time().with_writer(std::io::stderr).init();
    Ok(())
}

fn range(text: &str) -> anyhow::Result<Range<u64>> {
    let (from, to) = text.split_once("..").context("--seeds must be A..B")?;
    Ok(from.parse().context("A must be a number")?..to.parse().context("B must be a number")?)
}

fn main() -> anyhow::Result<ExitCode> {
    let mut out = std::io::stdout().lock();
    let Some(arguments) = arguments()? else {
        write!(out, "{HELP}")?;
        return Ok(ExitCode::SUCCESS);
    };
    // Suppress backtraces, which would bury the report of a simulated node's panic and its seed.
    std::panic::set_hook(Box::new(|_| {}));
    let fine = if arguments.planted { planted(&arguments, &mut out)? } else { seeds(&arguments, &mut out)? };
    Ok(if fine { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn planted(arguments: &Arguments, out: &mut impl Write) -> anyhow::Result<bool> {
    let seeds = arguments.seeds.clone().unwrap_or(0..200);
    let mut missed = 0;
    for bug in Bug::ALL.iter().filter(|bug| arguments.bug.is_none_or(|only| only == **bug)) {
        let result = hunt(*bug, seeds.clone());
        missed += u32::from(result.caught.is_none());
        writeln!(out, "{result}")?;
        out.flush()?;
    }
    writeln!(out, "{missed} not caught")?;
    Ok(missed == 0)
}

fn seeds(arguments: &Arguments, out: &mut impl Write) -> anyhow::Result<bool> {
    let seeds = arguments.seeds.clone().unwrap_or(0..100);
    let (mut failed, mut differ, mut all) = (Vec::new(), Vec::new(), Total::default());
    for seed in seeds.clone() {
        let Arguments { bug, partition_rounds, archives, calls, jobs, trace, .. } = *arguments;
        let scale = arguments.nodes.map(|nodes| Scale { nodes, has_zones: arguments.zones });
        let settings = Settings { seed, bug, partition_rounds, archives, calls, jobs, keep_trace: trace, scale };
        let report = simulate(settings);
        for line in &report.trace {
            writeln!(out, "{line}")?;
        }
        if arguments.twice && simulate(settings).hash != report.hash {
            differ.push(seed);
        }
        if let Some(violation) = &report.violation {
            failed.push(seed);
            let partitions = partition_rounds.map_or_else(String::new, |rounds| format!(" --partitions {rounds}"));
            let nodes = arguments.nodes.map_or_else(String::new, |nodes| format!(" --nodes {nodes}"));
            let flag = |is_set, name| if is_set { name } else { "" };
            let options = partitions
                + flag(archives, " --archives")
                + flag(calls, " --calls")
                + flag(jobs, " --jobs")
                + &nodes
                + flag(arguments.zones, " --zones");
            writeln!(out, "seed {seed}: {violation}\n  replay: scripts/simulate --seed {seed}{options} --trace")?;
        }
        if let Some(measurements) = &report.measurements {
            writeln!(out, "{measurements}")?;
        }
        all.add(&report);
        if seeds.end - seeds.start == 1 {
            writeln!(out, "seed {seed}: trace {} of {} lines", report.hash, report.counts.lines)?;
        }
        if (seed + 1 - seeds.start).is_multiple_of(100) {
            writeln!(out, "{} seeds, {} violations", seed + 1 - seeds.start, failed.len())?;
            out.flush()?;
        }
    }
    writeln!(out, "{all}")?;
    if arguments.archives {
        writeln!(out, "{}", all.0.archives)?;
    }
    if arguments.twice {
        writeln!(
            out,
            "run twice: {} seeds, {} with a different trace {differ:?}",
            seeds.end - seeds.start,
            differ.len()
        )?;
    }
    writeln!(out, "seeds {seeds:?}: {} violations {failed:?}", failed.len())?;
    Ok(failed.is_empty() && differ.is_empty())
}

/// The counters, summed over all seeds.
#[derive(Debug, Default)]
struct Total(Counts);

impl Total {
    fn add(&mut self, report: &Report) {
        let Counts { lines, steps, committed, requests, unknown, installed, leaders, .. } = &report.counts;
        let Counts { faults, recoveries, longest_recovery, time, .. } = &report.counts;
        self.0.lines += lines;
        self.0.steps += steps;
        self.0.committed += committed;
        self.0.requests += requests;
        self.0.unknown += unknown;
        self.0.installed += installed;
        self.0.leaders += leaders;
        self.0.recoveries += recoveries;
        self.0.longest_recovery = self.0.longest_recovery.max(*longest_recovery);
        self.0.time += *time;
        self.0.archives.add(report.counts.archives);
        for (kind, count) in faults {
            *self.0.faults.entry(*kind).or_default() += count;
        }
    }
}

impl std::fmt::Display for Total {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Counts { lines, steps, committed, requests, unknown, installed, leaders, .. } = &self.0;
        let Counts { faults, recoveries, longest_recovery, time, .. } = &self.0;
        writeln!(
            f,
            "{:.2} simulated hours, {committed} entries committed, {requests} questions asked ({unknown} unknown), \
             {leaders} leaders, {installed} snapshots installed, {steps} steps, {lines} lines",
            time.as_secs_f64() / 3600.0
        )?;
        writeln!(f, "{recoveries} recoveries, the longest in {:.2} s", longest_recovery.as_secs_f64())?;
        write!(f, "faults:")?;
        faults.iter().try_for_each(|(kind, count)| write!(f, " {kind:?} {count}"))
    }
}
