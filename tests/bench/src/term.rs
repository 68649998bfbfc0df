//! A whole term on three nodes with an advanced clock: nothing that a class has made may be lost, and nothing may pile up.
//!
//! ```text
//! each week:  classes, with one fault ─► evening: deliveries ─► midweek: archives ─► measure
//! finally:    open a sample of every week
//! ```

mod calendar;
mod check;
mod class;
mod client;
mod figures;
mod metrics;
mod nodes;
mod receivers;
mod timetable;
mod university;
mod week;

use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::{Args, value_parser};

use crate::clock::{now, seconds};
use crate::host::Conditions;
use crate::journal::Journal;
use crate::media::stoppable;
use crate::report::{print_progress, say};
use nodes::Nodes;
use timetable::Timetable;
use university::University;
use week::Records;

/// How many of a run's problems are printed. The raw results have all.
const PRINTED_PROBLEMS: usize = 30;

/// Plays a term.
#[derive(Debug, Args)]
#[command(after_help = "With --binary FILE, the nodes run that file instead of an optimised build of this tree.")]
pub(crate) struct Term {
    /// The folder for raw results and the nodes' logs.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// The length of the term.
    #[arg(long, default_value_t = 15, value_parser = value_parser!(u32).range(1..=40))]
    weeks: u32,
    /// The number of classes in the whole term, which is rounded up to the same number in each week.
    #[arg(long, default_value_t = 10_000, value_parser = value_parser!(u32).range(1..))]
    classes: u32,
    /// The students that a course has on average.
    #[arg(long, default_value_t = 20, value_parser = value_parser!(u32).range(5..=45))]
    seats: u32,
    /// The pages of a deck. Every second class has one.
    #[arg(long, default_value_t = 20, value_parser = value_parser!(u32).range(1..=200))]
    pages: u32,
    /// One in this many classes is recorded.
    #[arg(long, default_value_t = 97, value_parser = value_parser!(u32).range(1..))]
    recorded: u32,
}

impl Term {
    pub(crate) async fn run(&self) -> Result<()> {
        plenary::prepare_process();
        let name = format!("term-{}-{}", seconds(), std::process::id());
        let mut journal = Journal::new(&self.folder, &format!("{name}.jsonl"))?;
        journal.write(&Conditions::now()?)?;
        let courses = self.classes.div_ceil(self.weeks);
        let timetable = Timetable { courses, seats: self.seats, pages: self.pages, recorded: self.recorded };
        let (university, mut nodes) = University::open(timetable).await?;
        let mut records = Records::default();
        let played = stoppable(self.play(&university, &mut nodes, &mut records, &mut journal)).await;
        let mut problems = records.problems;
        problems.extend(played.flatten().err().map(|error| format!("the run ended early: {error:#}")));
        problems.extend(nodes.keep_logs(&self.folder.join(&name))?);
        journal.write(&serde_json::json!({"problems": problems}))?;
        print_progress(format!("raw results: {}; logs: the folder of that name", journal.path().display()));
        problems.iter().take(PRINTED_PROBLEMS).for_each(|problem| say(format!("- {problem}")));
        ensure!(problems.is_empty(), "{} problems", problems.len());
        say("Nothing is missing.");
        Ok(())
    }

    async fn play(
        &self,
        university: &University,
        nodes: &mut Nodes,
        records: &mut Records,
        journal: &mut Journal,
    ) -> Result<()> {
        let (began, mut weeks) = (now(), Vec::new());
        let (_, empty_bytes) = nodes.time_restart().await?;
        journal.write(&serde_json::json!({"empty_bytes": empty_bytes}))?;
        say(figures::HEAD);
        for number in 1..=self.weeks {
            // The earlier weeks are still worth their summary and their check.
            let week = match week::play(number, university, nodes, records).await {
                Ok(week) => week,
                Err(error) => {
                    records.problems.push(format!("the term ended in week {number}: {error:#}"));
                    break;
                }
            };
            journal.write(&week)?;
            say(week.row());
            weeks.push(week);
        }
        say(format!("\n{}", figures::summary(&weeks, empty_bytes, university.timetable.students())));
        let opened = check::term(university, nodes, records).await?;
        say(format!("\nOpened {opened} classes. The run took {:.1} minutes.\n", began.elapsed().as_secs_f64() / 60.0));
        Ok(())
    }
}
