//! Measures participants per core: the lowest CPU limit at which a server still gives a fixed load good quality.
//!
//! Raising the load instead would saturate the load generator first. The limit only ever falls, so that no measurement
//! inherits the queues and bandwidth estimates of a worse overload.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::Args;
use plenary_participant::load::Summary;
use serde::Serialize;

use super::cell::{GENERATOR, ratio};
use super::network::{Network, Path};
use super::quality::Quality;
use super::server::{Kind, Server, Tuning};
use super::setup::Setup;
use super::window::{LoadedServer, ServerProcesses};
use super::workload::{SETTLE, Workload};
use crate::clock::seconds;
use crate::host::Load;
use crate::journal::Journal;
use crate::report::{print_progress, say};

/// The first limit, relative to the CPU time that the server uses without one.
const HEADROOM: f64 = 1.3;
/// Each limit relative to the previous one, and thus the resolution of the result.
const STEP: f64 = 0.9;
/// The search ends after this many bad measurements in a row. A single one can be a stall of the machine.
const MAX_BAD: usize = 2;
/// The share of the bitrate that must still arrive, since a server could save CPU time by forwarding less. The sizes of
/// frames are random, so the share varies by a few percent.
const MIN_DELIVERED: f64 = 0.9;

/// Compares the participants per core at the limit of good quality.
#[derive(Debug, Args)]
pub(crate) struct Capacity {
    /// The folder for raw results.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// The workload.
    #[arg(long, value_enum, default_value = "w2")]
    workload: Workload,
    /// The number of rooms, subscribers or participants. Default: a medium size of the workload.
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1000))]
    size: Option<u16>,
    /// Servers, separated by commas.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = [Kind::Plenary, Kind::Janus])]
    servers: Vec<Kind>,
    /// How long each limit is measured, in seconds. There is a keyframe every three seconds.
    #[arg(long, default_value_t = 6, value_parser = clap::value_parser!(u64).range(3..=600))]
    seconds: u64,
    /// How often each server is measured.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=100))]
    rounds: u16,
    /// The period of the CPU limit. A server that has used up its share waits for the next period.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(2..=1000))]
    period_ms: u64,
    /// The limit for each participant's 95th percentile of the delay.
    #[arg(long, default_value_t = 50)]
    max_delay_ms: u32,
    #[command(flatten)]
    tuning: Tuning,
}

/// The measurement at one limit. CPU figures are fractions of a core.
#[derive(Debug, Clone, Copy, Serialize)]
struct Trial {
    server: Kind,
    workload: Workload,
    participants: u16,
    limit: f64,
    used: f64,
    generator: f64,
    load: Load,
    bytes_per_second: f64,
    #[serde(flatten)]
    quality: Quality,
}

impl Capacity {
    pub(crate) fn run(&self) -> Result<()> {
        let setup = Setup::set(Network::enter)?;
        let mut journal = Journal::new(&self.folder, &format!("capacity-{}.jsonl", seconds()))?;
        let (mut servers, mut rows) = (self.servers.clone(), Vec::new());
        for _ in 0..self.rounds {
            for kind in &servers {
                rows.extend(setup.run(self.search(*kind, &setup.network, &mut journal))??);
            }
            servers.reverse();
        }
        say(format!("\n{}; each search without a limit, and at its lowest good limit\n", self.workload.words()));
        say(format!("| | participants per core | limit, % | used, % | generator, % | {} |", Quality::HEADINGS));
        say(format!("|---|{}", "---:|".repeat(8)));
        rows.sort_by_key(|trial| trial.server);
        rows.iter().for_each(|trial| say(trial.row()));
        print_progress(format!("raw results: {}", journal.path().display()));
        Ok(())
    }

    /// Returns the trial with a whole core, and the good one with the lowest limit.
    async fn search(&self, kind: Kind, network: &Network, journal: &mut Journal) -> Result<[Trial; 2]> {
        let server = Server::start(kind, Path::Veth, network, &self.tuning).await?;
        let mut loaded = self.workload.begin(self.size(), kind, server, SETTLE).await?;
        let mut search = Search { max_delay_ms: self.max_delay_ms.into(), trials: Vec::new() };
        while let Some(limit) = search.next_limit() {
            let trial = self.measure(kind, &mut loaded, limit).await?;
            print_progress(trial.row());
            journal.write(&trial)?;
            search.trials.push(trial);
        }
        // Leaving would take long on an overloaded server.
        loaded.server.limit(1.0, Duration::from_millis(self.period_ms))?;
        loaded.crowd.leave().await;
        loaded.server.stop().await?;
        let best = search.best().with_context(|| format!("{kind} never reached good quality: lower --size"))?;
        ensure!(best.generator <= GENERATOR, "the load generator is saturated: lower --size");
        Ok([search.trials[0], best])
    }

    async fn measure(&self, server: Kind, loaded: &mut LoadedServer<Server>, limit: f64) -> Result<Trial> {
        loaded.server.limit(limit, Duration::from_millis(self.period_ms)).context("raise --size or --period-ms")?;
        let before = loaded.crowd.summary().await;
        let ((), window) = loaded.watch(tokio::time::sleep(Duration::from_secs(self.seconds))).await?;
        let after = loaded.crowd.summary().await;
        Ok(Trial {
            server,
            workload: self.workload,
            participants: self.workload.receivers(self.size()),
            limit,
            used: Duration::from_nanos(window.cpu_ns).as_secs_f64() / window.seconds,
            generator: window.generator,
            load: window.load,
            bytes_per_second: ratio(window.bytes, 1) / window.seconds,
            quality: Quality { loss_percent: worst_loss(&before, &after), ..Quality::worst_of(&[after]) },
        })
    }

    fn size(&self) -> u16 {
        self.size.unwrap_or_else(|| self.workload.middle_size())
    }
}

/// The highest loss of a participant between two summaries, in percent. A summary's own figure covers the whole stay.
fn worst_loss(before: &Summary, after: &Summary) -> f64 {
    let losses = before.each.iter().zip(&after.each).map(|(before, after)| {
        let lost = after.lost.saturating_sub(before.lost);
        100.0 * ratio(lost, (after.packets.saturating_sub(before.packets) + lost).max(1))
    });
    losses.fold(0.0, f64::max)
}

impl Trial {
    fn row(&self) -> String {
        let per_core =
            if self.limit < 1.0 { format!("{:.0}", f64::from(self.participants) / self.limit) } else { "-".into() };
        let [limit, used, generator] = [self.limit, self.used, self.generator].map(|share| share * 100.0);
        let (server, quality) = (self.server, self.quality.cells());
        format!("| {server} | {per_core} | {limit:.1} | {used:.1} | {generator:.0} | {quality} |")
    }
}

/// The trials of one server so far. The first has a whole core.
struct Search {
    max_delay_ms: f64,
    trials: Vec<Trial>,
}

impl Search {
    fn next_limit(&self) -> Option<f64> {
        let bad = self.trials.iter().rev().take_while(|trial| !self.is_good(trial)).count();
        match self.trials.as_slice() {
            [] => Some(1.0),
            [unlimited] => Some((unlimited.used * HEADROOM).min(STEP)),
            [.., last] => (bad < MAX_BAD).then_some(last.limit * STEP),
        }
    }

    fn best(&self) -> Option<Trial> {
        self.trials.iter().skip(1).rfind(|trial| self.is_good(trial)).copied()
    }

    fn is_good(&self, trial: &Trial) -> bool {
        trial.quality.is_good(self.max_delay_ms)
            && trial.bytes_per_second >= MIN_DELIVERED * self.trials[0].bytes_per_second
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Searches with a server that responds to a limit with a delay and a bitrate.
    fn lowest_limit(server: impl Fn(f64) -> (f64, f64)) -> Option<f64> {
        let mut search = Search { max_delay_ms: 50.0, trials: Vec::new() };
        while let Some(limit) = search.next_limit() {
            let (delay_p95_ms, bytes_per_second) = server(limit);
            search.trials.push(Trial {
                server: Kind::Plenary,
                workload: Workload::W2,
                participants: 40,
                limit,
                used: limit.min(0.4),
                generator: 0.5,
                load: Load::default(),
                bytes_per_second,
                quality: Quality { delay_p95_ms, ..Quality::default() },
            });
        }
        search.best().map(|trial| trial.limit)
    }

    #[test]
    fn the_search_outlasts_a_stall_and_ends_at_delay_or_withheld_media() {
        let (good, late, withheld) = ((5.0, 100.0), (80.0, 100.0), (5.0, 70.0));
        for overloaded in [late, withheld] {
            let found = lowest_limit(|limit| match limit {
                ..0.3 => overloaded,
                0.4..0.44 => late,
                _ => good,
            });
            assert!(found.is_some_and(|limit| (0.3..0.3 / STEP).contains(&limit)), "{found:?}");
        }
        assert_eq!(lowest_limit(|_| late), None);
    }
}
