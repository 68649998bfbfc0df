//! Measures the media gaps when a node fails or is drained. Real nodes run on separate hosts of a virtual network, with
//! headless participants in small meetings. One node after the other is killed, stopped, disconnected or drained.

mod observers;
mod people;
mod round;
mod standbys;

use std::fmt::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::{Args, ValueEnum};
use plenary_tests::Lan;
use plenary_tests::chaos::{Testbed, on_client_host};
use serde::Serialize;

use self::round::Round;
use crate::clock::seconds;
use crate::journal::Journal;
use crate::report::{print_progress, say};

/// How long all participants may take to reconnect.
const TIMEOUT: Duration = Duration::from_secs(40);

/// Measures the gaps in audio and video when a node fails.
#[derive(Debug, Args)]
pub(crate) struct Failover {
    /// The folder for raw results.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// The number of nodes.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(3..=9))]
    nodes: u8,
    /// The number of participants, in meetings of ten.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u16).range(10..=1000))]
    participants: u16,
    /// The number of meetings in which one participant also sends video.
    #[arg(long, default_value_t = 2)]
    cameras: usize,
    /// How many times each fault is injected, rotating through the nodes.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u16).range(1..=1000))]
    rounds: u16,
    /// How the node fails.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = Fault::value_variants().to_vec())]
    faults: Vec<Fault>,
    /// Lets all participants join through the first node, which then fails. This also measures the cost of a standby
    /// connection.
    #[arg(long)]
    on_one_node: bool,
    /// Lets participants keep an idle media connection to another node.
    #[arg(long)]
    warm: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "snake_case")]
enum Fault {
    /// The process is killed (SIGKILL).
    Kill,
    /// The process is stopped (SIGSTOP).
    Stop,
    /// The network link is down.
    Cut,
    /// The process gets SIGTERM, and moves its participants to other nodes before it ends.
    Drain,
}

impl Failover {
    pub(crate) fn run(&self) -> Result<()> {
        let mut journal = Journal::new(&self.folder, &format!("failover-{}-{}.jsonl", seconds(), std::process::id()))?;
        let rounds = on_client_host("failover", self.nodes.into(), async |lan| self.measure(lan, &mut journal).await)?;
        say(self.table(&rounds)?);
        print_progress(format!("raw results: {}", journal.path().display()));
        Ok(())
    }

    async fn measure(&self, lan: &Lan, journal: &mut Journal) -> Result<Vec<Round>> {
        let mut testbed = Testbed::create(lan, self.nodes.into()).await?;
        testbed.cluster().until_all_are_voters().await?;
        let memory = standbys::memory(testbed.cluster())?;
        let mut people = people::gather(self, &testbed).await?;
        print_progress(format!("{} participants on {} nodes", people.len(), self.nodes));
        if self.on_one_node {
            print_progress(standbys::cost(testbed.cluster(), people.len(), memory).await?);
        }
        let mut rounds = Vec::new();
        for &fault in &self.faults {
            for number in 0..usize::from(self.rounds) {
                testbed.until_all_ready().await?;
                testbed.cluster().until_all_are_voters().await?;
                people = people::return_home(people).await?;
                people::until_prepared(&people).await?;
                let victim = if self.on_one_node { 1 } else { number % usize::from(self.nodes) + 1 };
                let round = round::measure(&mut testbed, lan, &people, victim, fault).await?;
                print_progress(format!(
                    "{fault:?} {}: node {victim}{}{}, noticed {}, accepted {}, connected {}, audio gap {}, video gap {}, \
                     elsewhere {}, {} roster events, {} lost",
                    number + 1,
                    if round.was_leader { " (leader)" } else { "" },
                    round.ended.map_or_else(String::new, |time| format!(" ended after {time:.0} ms")),
                    Spread::of(&round.noticed),
                    Spread::of(&round.accepted),
                    Spread::of(&round.connected),
                    Spread::of(&round.audio_gaps),
                    Spread::of(&round.video_gaps),
                    Spread::of(&round.gaps_elsewhere),
                    round.roster_events,
                    round.lost
                ));
                journal.write(&round)?;
                rounds.push(round);
            }
        }
        Ok(rounds)
    }

    fn table(&self, rounds: &[Round]) -> Result<String> {
        let mut out = String::new();
        let standbys = if self.warm { "warm" } else { "cold" };
        writeln!(
            out,
            "{} nodes, {} participants, {standbys} standbys; p50 / p95 / maximum in ms\n",
            self.nodes, self.participants
        )?;
        writeln!(
            out,
            "| fault | moves | noticed | accepted | connected | audio gap | video gap | video after audio | audio gap elsewhere | \
             before the fault | roster events | lost |"
        )?;
        writeln!(out, "|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|")?;
        for &fault in &self.faults {
            let of_fault = || rounds.iter().filter(|round| round.fault == Some(fault));
            let all =
                |what: fn(&Round) -> &Vec<f64>| Spread::of(&of_fault().flat_map(what).copied().collect::<Vec<_>>());
            let moves: usize = of_fault().map(|round| round.audio_gaps.len()).sum();
            let events: u64 = of_fault().map(|round| round.roster_events).sum();
            let lost: usize = of_fault().map(|round| round.lost).sum();
            let [noticed, accepted, connected] =
                [all(|round| &round.noticed), all(|round| &round.accepted), all(|round| &round.connected)];
            let [gaps, video_gaps, video, elsewhere] = [
                all(|round| &round.audio_gaps),
                all(|round| &round.video_gaps),
                all(|round| &round.video_after_audio),
                all(|round| &round.gaps_elsewhere),
            ];
            let before = all(|round| &round.gaps_before);
            write!(out, "| {fault:?} | {moves} | {noticed} | {accepted} | {connected} ")?;
            write!(out, "| {gaps} | {video_gaps} | {video} ")?;
            writeln!(out, "| {elsewhere} | {before} | {events} | {lost} |")?;
        }
        Ok(out)
    }
}

pub(crate) fn millis(time: Duration) -> f64 {
    time.as_secs_f64() * 1000.0
}

/// The p50, p95 and maximum of a sample, by the nearest-rank method.
pub(crate) struct Spread([f64; 3]);

impl Spread {
    pub(crate) fn of(values: &[f64]) -> Self {
        let mut sorted = values.to_vec();
        sorted.sort_by(f64::total_cmp);
        let at = |part: usize| {
            let rank = (sorted.len() * part).div_ceil(100).checked_sub(1);
            rank.and_then(|rank| sorted.get(rank)).copied().unwrap_or(f64::NAN)
        };
        Self([at(50), at(95), at(100)])
    }
}

impl std::fmt::Display for Spread {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [p50, p95, max] = self.0;
        write!(f, "{p50:.0} / {p95:.0} / {max:.0}")
    }
}
