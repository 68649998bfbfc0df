//! Measures the CPU time per delivered packet: the [`workload`]s on Plenary, other servers and a lower bound, on
//! loopback and over a veth pair.
//!
//! ```text
//! CPU 0: the server under test, restarted for each measurement, in the order A B C C B A
//! CPU 1: this process: the participants (`plenary_participant`), which check every packet, and the adapters of other servers
//! ```
//!
//! The cost is the CPU time of all threads of the server, divided by the packets that subscribers received during the
//! same time. A measurement is void if the participants had no spare CPU time, packets were lost, or other processes
//! used the CPUs ([`cell`]).
//!
//! [`memory`] (W4), [`join`] (W5), [`relay`] (W6), [`capacity`] and [`profile`] use the same [`setup`], servers and
//! participants.

mod adapter;
mod capacity;
mod cell;
mod floor;
mod forwarder;
mod janus;
mod join;
mod memory;
mod network;
mod placement;
mod plain;
mod plot;
mod profile;
mod quality;
mod relay;
mod seminar;
mod server;
mod setup;
mod sink;
mod spread;
mod table;
mod window;
mod workload;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::Args;
use plenary_participant::Profiles;
use plenary_participant::load::Summary;

pub(crate) use capacity::Capacity;
pub(crate) use floor::Floor;
pub(crate) use forwarder::Forwarder;
pub(crate) use join::Join;
pub(crate) use memory::Memory;
pub(crate) use placement::Placement;
pub(crate) use plain::Plain;
pub(crate) use profile::Profile;
pub(crate) use relay::Relay;
pub(crate) use setup::{PARTICIPANTS, on_servers_cpu, stoppable, use_cpu};
pub(crate) use table::Report;

use self::cell::{Cell, Step, Who};
use self::floor::FloorResult;
use self::network::{Network, Path};
use self::server::{Kind, Server, Tuning};
use self::setup::Setup;
use self::sink::Sink;
use self::table::Table;
use self::window::Window;
use self::workload::Workload;
use crate::clock::{now, seconds};
use crate::host::{Conditions, Watch};
use crate::journal::Journal;
use crate::report::{print_progress, say};

/// How many times an invalid (void) measurement is repeated.
const REPEATS: usize = 1;

/// Compares the CPU time per delivered packet.
#[derive(Debug, Args)]
pub(crate) struct Media {
    /// The folder for raw results.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// Workloads, separated by commas. W4, W5 and W6 are the commands `memory`, `join` and `relay`.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = Workload::COMMON)]
    workloads: Vec<Workload>,
    /// Servers, separated by commas. Plenary is compared with the others. Janus is not measured on lo.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = [Kind::Plenary, Kind::Plain, Kind::Janus])]
    servers: Vec<Kind>,
    /// Network paths between participants and servers.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = [Path::Lo, Path::Veth])]
    paths: Vec<Path>,
    /// Numbers of subscribers, rooms or participants, instead of the default sizes of each workload.
    #[arg(long, value_delimiter = ',')]
    sizes: Option<Vec<u16>>,
    /// Measure each workload only at a medium size that overloads no server.
    #[arg(long, conflicts_with = "sizes")]
    middle: bool,
    /// The duration of each measurement in seconds; default 6, or 60 with --full.
    #[arg(long)]
    seconds: Option<u32>,
    /// How many times the servers are measured in both orders at the last size; other sizes are measured once. Default:
    /// 2, or 7 with `--full`.
    #[arg(long)]
    rounds: Option<u32>,
    /// Measure all sizes, long enough for reliable results. This takes hours.
    #[arg(long)]
    full: bool,
    /// Resume an interrupted run from its file of raw results. The other arguments must be the same.
    #[arg(long)]
    resume: Option<PathBuf>,
    #[command(flatten)]
    tuning: Tuning,
}

/// A table row, and the number of legs in which it is measured.
#[derive(Debug, Clone, Copy)]
struct Legs {
    workload: Workload,
    path: Path,
    size: u16,
    legs: u32,
}

impl Media {
    pub(crate) fn run(&self) -> Result<()> {
        ensure!(self.rounds != Some(0), "--rounds: must be at least 1");
        ensure!(self.seconds != Some(0), "--seconds: must be at least 1");
        let setup = Setup::set(Network::enter)?;
        let (mut journal, mut cells) = self.journal()?;
        print_progress(format!("raw results: {}; --resume continues this run", journal.path().display()));
        // A step is done once it has a valid result, or has used up its repetitions.
        let done = |step: &Step| {
            let tries: Vec<&Cell> = cells.iter().filter(|cell| cell.step == *step).collect();
            tries.len() > REPEATS || tries.iter().any(|cell| !cell.is_void())
        };
        let steps: Vec<Step> = self.steps().filter(|step| !done(step)).collect();
        print_progress(format!(
            "{} measurements, about {} minutes",
            steps.len(),
            (steps.len() * (self.seconds() as usize + 8)).div_ceil(60)
        ));
        for step in steps {
            for _ in 0..=REPEATS {
                let cell = match setup.run(self.measure(step, &setup.network))? {
                    Ok(cell) => cell.with_limits_checked(),
                    Err(error) => Cell { void: vec![format!("{error:#}")], ..Cell::empty(step) },
                };
                print_progress(cell.words());
                journal.write(&cell)?;
                let void = cell.is_void();
                cells.push(cell);
                if !void {
                    break;
                }
            }
        }
        say(Table::new(&cells));
        Ok(())
    }

    fn seconds(&self) -> u32 {
        self.seconds.unwrap_or(if self.full { 60 } else { 6 })
    }

    /// How long the participants and the server get to settle once everyone receives media.
    const fn settle(&self) -> Duration {
        Duration::from_secs(if self.full { 10 } else { 1 })
    }

    /// Opens the results file, and returns it with any results that it already contains.
    fn journal(&self) -> Result<(Journal, Vec<Cell>)> {
        if let Some(path) = &self.resume {
            let cells = table::read(path).context("--resume")?;
            return Ok((Journal::append(path)?, cells));
        }
        let mut journal = Journal::new(&self.folder, &format!("media-{}-{}.jsonl", seconds(), std::process::id()))?;
        journal.write(&Conditions::now()?)?;
        Ok((journal, Vec::new()))
    }

    /// All measurements in order. A leg measures every row once, and legs alternate their direction. The measurements
    /// of a row are therefore spread over the whole run, so that its confidence interval includes changes in the speed
    /// of the machine.
    fn steps(&self) -> impl Iterator<Item = Step> {
        let rows = self.rows();
        let legs = rows.iter().map(|row| row.legs).max().unwrap_or(0);
        (0..legs).flat_map(move |leg| {
            let taking_part: Vec<Legs> = rows.iter().filter(|row| leg < row.legs).copied().collect();
            taking_part.into_iter().flat_map(move |Legs { workload, path, size, .. }| {
                self.all(workload, path, leg).into_iter().map(move |who| Step { workload, path, size, leg, who })
            })
        })
    }

    /// All rows with their number of measurements.
    fn rows(&self) -> Vec<Legs> {
        let places = self.workloads.iter().flat_map(|workload| self.paths.iter().map(move |path| (*workload, *path)));
        let mut rows = Vec::new();
        for (workload, path) in places {
            let middle = [workload.middle_size()];
            let usual = if self.middle { &middle } else { workload.sizes(path, self.full) };
            let sizes = self.sizes.as_deref().unwrap_or(usual);
            let often = self.rounds.unwrap_or(if self.full { 7 } else { 2 });
            for (index, &size) in sizes.iter().enumerate() {
                let rounds = if index + 1 == sizes.len() || self.full { often } else { 1 };
                rows.push(Legs { workload, path, size, legs: 2 * rounds });
            }
        }
        rows
    }

    /// The servers that support a workload and a path, plus the lower bound. The order is reversed in odd legs.
    fn all(&self, workload: Workload, path: Path, leg: u32) -> Vec<Who> {
        let servers = self.servers.iter().copied().filter(|kind| kind.runs_on(path) && workload.runs_on(*kind));
        let mut all: Vec<Who> = servers.map(Who::Server).chain([Who::Floor]).collect();
        if leg % 2 == 1 {
            all.reverse();
        }
        all
    }

    async fn measure(&self, step: Step, network: &Network) -> Result<Cell> {
        match step.who {
            Who::Server(kind) => self.measure_server(step, kind, network).await,
            Who::Floor => self.measure_floor(step, network).await,
        }
    }

    async fn measure_server(&self, step: Step, kind: Kind, network: &Network) -> Result<Cell> {
        let server = Server::start(kind, step.path, network, &self.tuning).await?;
        let profiles = Profiles::so_far();
        let mut loaded_server = step.workload.begin(step.size, kind, server, self.settle()).await?;
        let time = tokio::time::sleep(Duration::from_secs(self.seconds().into()));
        let ((), window) = loaded_server.watch(time).await?;
        step.workload.check(&loaded_server.crowd, &window).await?;
        let Summary { delay_ms, .. } = loaded_server.end().await?;
        let Window { packets, lost, cpu_ns, seconds, generator, load, .. } = window;
        Ok(Cell {
            packets,
            lost,
            cpu_ns,
            seconds,
            generator,
            foreign: load.foreign,
            stolen: load.stolen,
            delay_p50_ms: delay_ms.p50,
            delay_p99_ms: delay_ms.p99,
            srtp: Profiles::so_far().names_since(&profiles).into_iter().map(str::to_owned).collect(),
            ..Cell::empty(step)
        })
    }

    /// Measures the CPU time for only encrypting and sending.
    async fn measure_floor(&self, step: Step, network: &Network) -> Result<Cell> {
        let sink = Sink::open()?;
        let traffic = step.workload.traffic(step.size);
        let to = std::net::SocketAddr::new(network.participants_address(step.path), sink.port);
        let arguments = [
            ("--to", to.to_string()),
            ("--subscribers", step.workload.receivers(step.size).to_string()),
            ("--seconds", self.seconds().to_string()),
            ("--pictures", traffic.pictures.to_string()),
            ("--kbps", traffic.kbps.to_string()),
            ("--voices", traffic.voices.to_string()),
        ];
        let arguments = arguments.into_iter().flat_map(|(name, value)| [name.to_owned(), value]);
        let arguments: Vec<String> = std::iter::once("floor".to_owned()).chain(arguments).collect();
        let began = now();
        let watch = Watch::begin(Vec::new())?;
        let answer = server::output_of(&arguments, step.path, network).await?;
        let (load, seconds) = (watch.end()?, began.elapsed().as_secs_f64());
        let FloorResult { packets: sent, cpu_ns } = serde_json::from_str(&answer)?;
        let packets = sink.close()?;
        // The child process has ended, so its CPU time was counted as foreign load; subtract it.
        let cpus = f64::from(u32::try_from(std::thread::available_parallelism()?.get())?);
        let own = Duration::from_nanos(cpu_ns).as_secs_f64() / seconds / cpus;
        Ok(Cell {
            packets,
            lost: sent.saturating_sub(packets),
            cpu_ns,
            seconds,
            foreign: (load.foreign - own).max(0.0),
            stolen: load.stolen,
            srtp: vec!["AEAD_AES_256_GCM".to_owned()],
            ..Cell::empty(step)
        })
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Words {
        #[command(flatten)]
        media: Media,
    }

    fn steps(arguments: &[&str]) -> Vec<Step> {
        Words::parse_from([&["media"], arguments].concat()).media.steps().collect()
    }

    #[test]
    fn a_round_runs_in_both_directions() {
        let steps = steps(&["--workloads", "w1", "--paths", "veth", "--sizes", "25", "--rounds", "1"]);
        let names: Vec<&str> = steps.iter().map(|step| step.who.name()).collect();
        assert_eq!(names, ["plenary", "plain", "janus", "floor", "floor", "janus", "plain", "plenary"]);
    }

    #[test]
    fn the_seminar_runs_only_on_plenary_and_the_floor() {
        let steps = steps(&["--workloads", "seminar", "--paths", "veth", "--rounds", "1"]);
        let names: Vec<&str> = steps.iter().map(|step| step.who.name()).collect();
        assert_eq!(names, ["plenary", "floor", "floor", "plenary"]);
    }

    #[test]
    fn runs_of_the_same_row_are_spread_over_time() {
        let steps = steps(&["--paths", "veth", "--middle", "--rounds", "2"]);
        let legs: Vec<u32> = steps.iter().map(|step| step.leg).collect();
        assert!(legs.is_sorted() && legs.last() == Some(&3), "{legs:?}");
        let second: Vec<(Workload, u16)> = steps.iter().filter(|s| s.leg == 1).map(|s| (s.workload, s.size)).collect();
        assert_eq!((second.len(), second[0], second[11]), (12, (Workload::W1, 100), (Workload::W3, 100)));
    }

    #[test]
    fn janus_is_skipped_on_loopback_and_the_largest_size_runs_most() {
        let steps = steps(&[]);
        let janus = Who::Server(Kind::Janus);
        assert!(steps.iter().all(|step| step.path == Path::Veth || step.who != janus));
        let count = |size| {
            let of = |step: &&Step| {
                (step.workload, step.path, step.who, step.size) == (Workload::W1, Path::Veth, janus, size)
            };
            steps.iter().filter(of).count()
        };
        assert_eq!((count(100), count(200)), (2, 4));
        let mut unique = steps.clone();
        unique.sort_unstable();
        unique.dedup();
        assert_eq!(unique.len(), steps.len(), "measurements must be distinguishable, so that a run can be continued");
    }
}
