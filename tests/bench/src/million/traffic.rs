//! Proposes the commands of the simulated nodes: as fast as possible to fill the directory, then at the rates of a busy
//! cluster.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::ops::Range;
use std::time::{Duration, Instant};

use anyhow::Result;
use futures_util::stream::{self, FuturesUnordered};
use futures_util::{StreamExt, TryStreamExt};
use plenary_directory::directory::Directory;
use plenary_directory::state::Command;
use plenary_participant::Histogram;
use serde::Serialize;

use super::population::{Entry, Population, ROOM_SIZE, check};
use crate::clock::now;

/// The duration of a meeting, and the time between two mutes or unmutes and two quality reports of a person.
const MEETING_SECONDS: f64 = 1800.0;
const MUTE_SECONDS: f64 = 120.0;
const QUALITY_SECONDS: f64 = 60.0;

/// A node with 5,000 sessions collects about this many mutes for one log entry.
const MUTES_PER_ENTRY: u32 = 2;

/// How often the commands that are due are proposed.
const TICK: Duration = Duration::from_millis(5);

/// The number of concurrent proposals while the directory is filled.
const FILL_CONCURRENCY: usize = 128;

/// With this many proposals in progress, the node does not keep up, and ticks are skipped.
const IN_PROGRESS_MAX: usize = 2_000;

async fn propose(directory: &dyn Directory, (command, author): Entry) -> Result<()> {
    check(&directory.propose_for(author, None, command).await?.applied)
}

/// Adds meetings until there are this many participants, and returns their numbers.
pub(super) async fn fill(
    directory: &dyn Directory,
    population: &mut Population,
    participants: u32,
) -> Result<Range<u32>> {
    let added = population.live.end..population.live.start + participants.div_ceil(ROOM_SIZE);
    population.live.end = added.end;
    let population = &*population;
    let hold = |number| async move {
        for entry in population.start(number) {
            propose(directory, entry).await?;
        }
        propose(directory, (Command::Batch(population.joins(number).into_iter().collect()), None)).await
    };
    stream::iter(added.clone()).map(Ok).try_for_each_concurrent(FILL_CONCURRENCY, hold).await?;
    Ok(added)
}

/// Gives the people in these meetings two periods, which is what steady quality takes in a large cluster.
pub(super) async fn add_quality_history(
    directory: &dyn Directory,
    population: &Population,
    meetings: Range<u32>,
) -> Result<()> {
    let report = |first| async move {
        for _ in 0..2 {
            let reported = (first..meetings.end).take(Population::REPORTED_MEETINGS);
            let entry = population.quality(&directory.read_local(), reported);
            propose(directory, entry).await?;
        }
        Ok(())
    };
    let firsts = (meetings.start..meetings.end).step_by(Population::REPORTED_MEETINGS);
    stream::iter(firsts).map(Ok).try_for_each_concurrent(FILL_CONCURRENCY / 8, report).await
}

/// The time from when an entry is due until the node has applied it.
#[derive(Debug, Serialize)]
pub(super) struct Lag {
    /// The median, the 99th percentile and the maximum.
    ms: [f64; 3],
    pub(super) entries_per_second: f64,
    /// The number of entries that timed out or were rejected.
    failed: u32,
    /// The share of the traffic that was not proposed, because the node did not keep up.
    skipped_percent: f64,
}

impl fmt::Display for Lag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [median, p99, max] = self.ms;
        write!(f, "{median:.1} / {p99:.0} / {max:.0}")?;
        if self.skipped_percent > 0.0 {
            write!(f, ", {:.0} % skipped", self.skipped_percent.ceil())?;
        }
        if self.failed > 0 { write!(f, ", {} failed", self.failed) } else { Ok(()) }
    }
}

#[derive(Default)]
struct Samples {
    times: Histogram,
    entries: u32,
    skipped: Duration,
    failed: u32,
}

/// The joins, leaves, mutes and quality reports of a population. Their rate does not depend on the node's responses.
#[derive(Default)]
pub(super) struct Traffic {
    samples: RefCell<Samples>,
    is_stopped: Cell<bool>,
}

impl Traffic {
    pub(super) fn stop(&self) {
        self.is_stopped.set(true);
    }

    pub(super) async fn lag_during<T>(&self, work: impl Future<Output = Result<T>>) -> Result<(T, Lag)> {
        self.samples.take();
        let started = now();
        let result = work.await?;
        let Samples { times, entries, skipped, failed } = self.samples.take();
        let skipped_percent = 100.0 * skipped.div_duration_f64(now() - started);
        let ms = [500, 990, 1000].map(|part| times.per_mille(part).as_secs_f64() * 1e3);
        Ok((
            result,
            Lag {
                ms,
                entries_per_second: f64::from(entries) / (now() - started).as_secs_f64(),
                failed,
                skipped_percent,
            },
        ))
    }

    pub(super) async fn run_during<T>(
        &self,
        directory: &dyn Directory,
        population: &mut Population,
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let meetings = population.live.len() as f64;
        let mut turnover = Pace::new(meetings / MEETING_SECONDS);
        let mut mutes = Pace::new(meetings * f64::from(ROOM_SIZE) / MUTE_SECONDS / f64::from(MUTES_PER_ENTRY));
        let mut reports = Pace::new(meetings / QUALITY_SECONDS / Population::REPORTED_MEETINGS as f64);
        let (mut work, mut ticks) = (std::pin::pin!(work), tokio::time::interval(TICK));
        let mut in_progress = FuturesUnordered::new();
        let result = loop {
            let due = tokio::select! {
                result = &mut work => break result,
                () = async { while in_progress.next().await.is_some() {} }, if !in_progress.is_empty() => continue,
                due = ticks.tick() => due.into_std(),
            };
            if self.is_stopped.get() {
                continue;
            }
            if in_progress.len() >= IN_PROGRESS_MAX {
                self.samples.borrow_mut().skipped += TICK;
                continue;
            }
            let state = directory.read_local();
            let mut sequences: Vec<Vec<Entry>> = turnover.tick().flat_map(|()| population.replace_oldest()).collect();
            for () in mutes.tick() {
                let batch = (0..MUTES_PER_ENTRY).map(|_| population.mute(&state)).collect();
                sequences.push(vec![(Command::Batch(batch), None)]);
            }
            for () in reports.tick() {
                let reported = (0..Population::REPORTED_MEETINGS).map(|_| population.random_meeting());
                sequences.push(vec![population.quality(&state, reported)]);
            }
            in_progress.extend(sequences.into_iter().map(|entries| self.propose_in_order(directory, entries, due)));
        };
        in_progress.count().await;
        result
    }

    async fn propose_in_order(&self, directory: &dyn Directory, entries: Vec<Entry>, mut due: Instant) {
        for entry in entries {
            let result = propose(directory, entry).await;
            let (mut samples, applied) = (self.samples.borrow_mut(), now());
            samples.times.record(applied - due);
            samples.entries += 1;
            samples.failed += u32::from(result.is_err());
            due = applied;
        }
    }
}

/// Spreads events evenly over the ticks.
struct Pace {
    per_tick: f64,
    owed: f64,
}

impl Pace {
    const fn new(per_second: f64) -> Self {
        Self { per_tick: per_second * TICK.as_secs_f64(), owed: 0.0 }
    }

    /// One item for each event of the next tick.
    fn tick(&mut self) -> impl Iterator<Item = ()> {
        self.owed += self.per_tick;
        std::iter::from_fn(|| (self.owed >= 1.0).then(|| self.owed -= 1.0))
    }
}
