//! A campus on three nodes with default settings: a rush into one lecture, and a change of classes.

mod change;
mod rush;

use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, ValueEnum};
use plenary_tests::Cluster;

use crate::clock::seconds;
use crate::host::cpu_nanos;
use crate::journal::Journal;
use crate::report::{print_progress, say};

/// Plays a campus's morning.
#[derive(Debug, Args)]
pub(crate) struct Campus {
    /// The folder for raw results.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// What to measure.
    #[arg(long, value_delimiter = ',', default_value = "rush,change")]
    parts: Vec<Part>,
    /// The number of students.
    #[arg(long, default_value_t = 3_000, value_parser = clap::value_parser!(u32).range(1_000..=9_000))]
    students: u32,
    /// The percentage of them who behave like Plenary 0.4's library: they get the whole roster, and know no queue.
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u32).range(0..=100))]
    released: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    Rush,
    Change,
}

impl Campus {
    pub(crate) async fn run(&self) -> Result<()> {
        let mut journal = Journal::new(&self.folder, &format!("campus-{}-{}.jsonl", seconds(), std::process::id()))?;
        for part in &self.parts {
            let figures = match part {
                Part::Rush => self.rush().await?,
                Part::Change => self.change().await?,
            };
            journal.write(&figures)?;
            say(format!("\n| {part:?} | |\n|---|--:|"));
            figures.iter().for_each(|(what, value)| say(format!("| {what} | {} |", (value * 100.0).round() / 100.0)));
        }
        print_progress(format!("raw results: {}", journal.path().display()));
        Ok(())
    }

    /// Spreads the released clients evenly over the arrivals.
    const fn is_released(&self, student: u32) -> bool {
        student * self.released % 100 < self.released
    }
}

/// Named results.
type Figures = Vec<(String, f64)>;

fn named<const N: usize>(figures: [(&str, f64); N]) -> Figures {
    figures.map(|(what, value)| (what.to_owned(), value)).into()
}

/// The CPU time of the running nodes in seconds.
fn cpu_seconds(cluster: &Cluster) -> Result<f64> {
    Ok(cluster.nodes().iter().filter_map(|node| node.pid().ok()).map(cpu_nanos).sum::<Result<u64>>()? as f64 / 1e9)
}
