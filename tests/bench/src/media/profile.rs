//! Profiles one workload with `perf`: a table by stage and a flame graph.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::Args;

use super::network::{Network, Path};
use super::server::{Kind, Server, Tuning};
use super::setup::Setup;
use super::window::Window;
use super::workload::{SETTLE, Workload};
use crate::clock::seconds;
use crate::profile::{Events, Recording};
use crate::report::{print_progress, say};

/// The maximum fraction of unattributed samples. If there are more, the rules or the symbols are wrong.
const UNATTRIBUTED: f64 = 0.05;
/// How long events are counted after the sampling: one keyframe interval.
const COUNTING: Duration = Duration::from_secs(3);

/// Prints the CPU time per delivered packet by stage, and writes a flame graph.
#[derive(Debug, Args)]
pub(crate) struct Profile {
    /// The workload.
    #[arg(value_enum, ignore_case = true)]
    workload: Workload,
    /// The folder in which a new folder for the samples and the flame graph is created.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// The number of subscribers, rooms or participants; default: a medium size of the workload.
    #[arg(long)]
    size: Option<u16>,
    /// The server.
    #[arg(long, value_enum, default_value_t = Kind::Plenary)]
    server: Kind,
    /// The network path between participants and server.
    #[arg(long, value_enum, default_value_t = Path::Veth)]
    path: Path,
    /// How many seconds to sample.
    #[arg(long, default_value_t = 15, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    #[command(flatten)]
    tuning: Tuning,
}

impl Profile {
    pub(crate) fn run(&self) -> Result<()> {
        let setup = Setup::set(Network::enter)?;
        let folder = self.folder.join(format!("profile-{}-{}", seconds(), std::process::id()));
        std::fs::create_dir_all(&folder)?;
        let size = self.size.unwrap_or_else(|| self.workload.middle_size());
        print_progress(format!("{} {size} {}, {} s", self.workload, self.workload.unit(), self.seconds));
        let (recording, window, events) = setup.run(async {
            let server = Server::start(self.server, self.path, &setup.network, &self.tuning).await?;
            let mut loaded_server = self.workload.begin(size, self.server, server, SETTLE).await?;
            let record = Recording::make(loaded_server.server.pid, Duration::from_secs(self.seconds), &folder);
            let (recording, window) = loaded_server.watch(record).await?;
            self.workload.check(&loaded_server.crowd, &window).await?;
            let events = Events::count(loaded_server.server.pid, COUNTING, &folder).await;
            loaded_server.end().await?;
            anyhow::Ok((recording?, window, events))
        })??;
        let profile = setup.run(recording.read())??;
        let Window { packets, cpu_ns, .. } = window;
        say(profile.table(packets, cpu_ns));
        match events {
            Ok(events) => say(events.table(packets, window.seconds)),
            Err(error) => print_progress(format!("system calls were not counted: {error:#}")),
        }
        let svg = folder.join("flame.svg");
        let headline = format!("{}, {} {size} {}", self.server, self.workload, self.workload.unit());
        profile.write_svg(&svg, &headline)?;
        print_progress(format!("flame graph: {}", svg.display()));
        let unattributed = profile.unattributed();
        ensure!(
            unattributed <= UNATTRIBUTED,
            "{:.1} % of the samples have no stage: was the program rebuilt during the run?",
            unattributed * 100.0
        );
        Ok(())
    }
}
