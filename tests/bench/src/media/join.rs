//! Measures the time to join a meeting: workload W5. Participants join a room with four others, first one after the
//! other and then all at once, with several round-trip times.

use std::fmt::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use clap::Args;
use futures_util::future::join_all;
use plenary_participant::load::{Person, Plan};
use serde::Serialize;

use super::network::{Network, Path};
use super::server::{Kind, Server, Tuning};
use super::setup::Setup;
use super::window::LoadedServer;
use super::workload::{SETTLE, Workload};
use crate::clock::seconds;
use crate::journal::Journal;
use crate::report::{median, print_progress, say};

/// Compares the time to join a meeting.
#[derive(Debug, Args)]
pub(crate) struct Join {
    /// The folder for raw results.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// Round-trip times in milliseconds.
    #[arg(long, value_delimiter = ',', default_value = "0,50,100,200")]
    round_trips: Vec<u64>,
    /// Servers.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = [Kind::Plenary, Kind::Plain, Kind::Janus])]
    servers: Vec<Kind>,
    /// The number of participants that join one after the other.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u16).range(1..=1000))]
    sequential: u16,
    /// The number of participants that then join at the same time.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u16).range(1..=200))]
    simultaneous: u16,
    #[command(flatten)]
    tuning: Tuning,
}

/// The result of one measurement.
#[derive(Debug, Clone, Serialize)]
struct Cell {
    server: Kind,
    round_trip_ms: u64,
    /// The time from the first request until the offer is answered, for each participant who joined sequentially.
    joins_ms: Vec<f64>,
    /// The time from the first request until the first complete frame, for the same participants.
    pictures_ms: Vec<f64>,
    /// The time until the first complete frame, for each participant who joined simultaneously.
    pictures_at_once_ms: Vec<f64>,
}

impl Join {
    pub(crate) fn run(&self) -> Result<()> {
        ensure!(!self.round_trips.is_empty(), "--round-trips: expected at least one");
        let mut setup = Setup::set(Network::enter_switched)?;
        let mut journal = Journal::new(&self.folder, &format!("join-{}-{}.jsonl", seconds(), std::process::id()))?;
        let mut cells = Vec::new();
        for &round_trip_ms in &self.round_trips {
            setup.network.set_round_trip(Duration::from_millis(round_trip_ms))?;
            for &server in &self.servers {
                let cell = setup.run(self.measure(server, round_trip_ms, &setup.network))??;
                print_progress(format!(
                    "{server}, {round_trip_ms} ms: first frame after {} ms",
                    middle(&cell.pictures_ms)
                ));
                journal.write(&cell)?;
                cells.push(cell);
            }
        }
        say(self.table(&cells)?);
        print_progress(format!("raw results: {}", journal.path().display()));
        Ok(())
    }

    async fn measure(&self, kind: Kind, round_trip_ms: u64, network: &Network) -> Result<Cell> {
        let server = Server::start(kind, Path::Veth, network, &self.tuning).await?;
        let spare = usize::from(self.sequential + self.simultaneous);
        let plan = Plan { spare, ..Workload::W2.plan(1, kind, &server.url) };
        let loaded_server = LoadedServer::begin(server, &plan, SETTLE).await?;
        let mut people = Vec::new();
        for _ in 0..self.sequential {
            people.push(loaded_server.crowd.newcomer().await.map_err(|why| anyhow!("{kind}: {why}"))?);
        }
        let at_once = join_all((0..self.simultaneous).map(|_| loaded_server.crowd.newcomer())).await;
        let at_once: Result<Vec<Person>, String> = at_once.into_iter().collect();
        let at_once = at_once.map_err(|why| anyhow!("{kind}: {why}"))?;
        loaded_server.end().await?;
        let millis = |time: Option<Duration>| time.map(|time| time.as_secs_f64() * 1000.0);
        let pictures = |people: &[Person]| people.iter().filter_map(|person| millis(person.first_picture)).collect();
        Ok(Cell {
            server: kind,
            round_trip_ms,
            joins_ms: people.iter().filter_map(|person| millis(person.join)).collect(),
            pictures_ms: pictures(&people),
            pictures_at_once_ms: pictures(&at_once),
        })
    }

    fn table(&self, cells: &[Cell]) -> Result<String> {
        let mut out =
            String::from("\njoining a room with four participants: ms since the first request, p50 / max\n\n");
        writeln!(out, "| round trip | server | answered | first frame | first frame, {} at once |", self.simultaneous)?;
        writeln!(out, "|---:|---|---:|---:|---:|")?;
        for Cell { server, round_trip_ms, joins_ms, pictures_ms, pictures_at_once_ms } in cells {
            let words = |times: &[f64]| format!("{} / {:.0}", middle(times), times.iter().copied().fold(0.0, f64::max));
            let [joins, pictures, at_once] = [joins_ms, pictures_ms, pictures_at_once_ms].map(|times| words(times));
            writeln!(out, "| {round_trip_ms} | {server} | {joins} | {pictures} | {at_once} |")?;
        }
        if let (Some(low), Some(high)) = (self.round_trips.iter().min(), self.round_trips.iter().max())
            && low < high
        {
            out += "\nround trips until the first frame, from the difference between the longest and the shortest round-trip time\n\n";
            for &server in &self.servers {
                let at = |round_trip| {
                    let cell = cells.iter().find(|cell| (cell.server, cell.round_trip_ms) == (server, round_trip))?;
                    median(cell.pictures_ms.clone())
                };
                let (Some(near), Some(far)) = (at(*low), at(*high)) else { continue };
                #[expect(clippy::cast_precision_loss, reason = "milliseconds")]
                let trips = (far - near) / (high - low) as f64;
                writeln!(out, "  {server}: {trips:.1}")?;
            }
        }
        Ok(out)
    }
}

fn middle(times: &[f64]) -> String {
    median(times.to_vec()).map_or_else(|| "-".to_owned(), |middle| format!("{middle:.0}"))
}
