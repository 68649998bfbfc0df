//! Measures how soon recorded lectures play, what a viewer downloads, and what their MP4 costs.

pub(crate) mod fill;
mod lecture;
mod live;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};
use futures_util::future::try_join_all;
use hyper::Method;
use plenary_tests::bystanders::{Bystanders, Speech};
use plenary_tests::{Cluster, Rest, until_within};
use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::process::Command;
use tokio::time::{Instant, sleep};

use self::lecture::has_question;
use crate::clock::seconds;
use crate::host::{lock_machine, used};
use crate::journal::Journal;
use crate::report::{print_progress, say};

/// Meetings are archived as soon as their parts are joined, which shows that the node has nothing left to do.
const SETTINGS: &str = "[recording]\ncompose = false\n[storage]\narchive_seconds = 0\n";

const TIMEOUT: Duration = Duration::from_mins(30);

/// The resolution of a process's CPU time.
const TICKS_PER_SECOND: f64 = 100.0;

/// How many bytes of the sound and of the video a player needs to begin.
const FIRST_BYTES: u64 = 32_000;

/// Measures the playback of recordings.
#[derive(Debug, Args)]
pub(crate) struct Playback {
    /// The folder for raw results.
    #[arg(long, default_value = ".run/bench")]
    folder: PathBuf,
    /// The measurements to run.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = Part::value_variants().to_vec())]
    parts: Vec<Part>,
    /// The length of the lectures of `one` and `many`.
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u64).range(10..=600))]
    minutes: u64,
    /// The number of lectures of `many`.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(2..=1_000))]
    recordings: u32,
    /// The length of the lecture of `mp4`.
    #[arg(long, default_value_t = 120, value_parser = clap::value_parser!(u64).range(10..=3_000))]
    seconds: u64,
    /// The binary of an earlier release, whose MP4 is measured too.
    #[arg(long)]
    before: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    /// A synthesised lecture ends, and a viewer plays it and seeks.
    One,
    /// Many end together beside a call. Their cameras are tiny, or they would fill the disk.
    Many,
    /// A lecture is recorded in real time. Its MP4 is made, and a viewer downloads its playback.
    Mp4,
}

/// The name and the value of each figure.
type Figures = Vec<(String, f64)>;

impl Playback {
    pub(crate) async fn run(&self) -> Result<()> {
        plenary::prepare_process();
        let _lock = lock_machine()?;
        let mut journal = Journal::new(&self.folder, &format!("playback-{}-{}.jsonl", seconds(), std::process::id()))?;
        say("| part | figure | value |\n|---|---|--:|");
        for part in &self.parts {
            let figures = match part {
                Part::One | Part::Many => self.end(if *part == Part::One { 1 } else { self.recordings }).await?,
                Part::Mp4 => live::measure(self.seconds, self.before.clone()).await?,
            };
            let part = format!("{part:?}").to_lowercase();
            for (figure, value) in figures {
                journal.write(&json!({"part": part, "figure": figure, "value": value}))?;
                say(format!("| {part} | {figure} | {value:.3} |"));
            }
        }
        print_progress(format!("raw results: {}", journal.path().display()));
        Ok(())
    }

    /// Ends so many lectures at the same moment, beside a call.
    async fn end(&self, count: u32) -> Result<Figures> {
        let cluster = self.start_with_lectures(count).await?;
        let (call, pid) = (Bystanders::start(&cluster).await?, [cluster.node(1).pid()?]);
        let (ended, ticks) = (Instant::now(), used(&pid));
        let cpu_seconds = || (used(&pid) - ticks) as f64 / TICKS_PER_SECOND;
        let viewers = try_join_all((0..count).map(async |number| {
            let token = cluster.token_with_claims("default", &fill::teacher(number), "Ada", "teacher")?;
            let (rest, meeting) =
                (cluster.host(1)?.with_token(token), format!("/api/meeting/{}", fill::meeting(number)));
            rest.post(&format!("{meeting}/end"), json!({})).await?.success()?;
            // Together, the viewers ask at most a hundred times a second.
            let path = format!("{meeting}/recordings/{}", fill::recording(number));
            let viewer = Viewer::open(rest, &path, Duration::from_millis(10) * count).await?;
            viewer.seek(0).await?;
            anyhow::Ok(viewer)
        }))
        .await?;
        let (played, speech) = (ended.elapsed(), Speech::of(call.people()).await);
        let mut figures = vec![
            ("from the end until all play, s".to_owned(), played.as_secs_f64()),
            ("the node's CPU time until then, s".to_owned(), cpu_seconds()),
            ("speech that the call has lost, %".to_owned(), speech.loss * 100.0),
            ("its longest gap, s".to_owned(), speech.longest_gap.as_secs_f64()),
        ];
        let [viewer] = &viewers[..] else { return Ok(figures) };
        drop(call);
        let is_archived = async || {
            sleep(Duration::from_millis(200)).await;
            Ok((cluster.node(1).metric("plenary_meetings_archived").await? > 0).then_some(()))
        };
        until_within(TIMEOUT, "the lecture is archived", is_archived).await?;
        figures.push(("the node's CPU time until the parts are joined, s".to_owned(), cpu_seconds()));
        for (name, is_mixed) in [("one speaker", false), ("two speakers", true)] {
            let mut slowest = Duration::ZERO;
            for at_ms in
                (0..self.minutes).map(|minute| minute * 60_000 + 15_000).filter(|ms| has_question(*ms) == is_mixed)
            {
                slowest = slowest.max(viewer.seek(at_ms).await?);
            }
            figures.push((format!("the slowest seek to {name}, s"), slowest.as_secs_f64()));
        }
        let before = cpu_seconds();
        viewer.read(&viewer.playback["sound"]["name"], None).await?;
        figures.push(("the node's CPU time for the whole sound, s".to_owned(), cpu_seconds() - before));
        Ok(figures)
    }

    /// A node on which lectures are being recorded, and have lasted their whole time.
    async fn start_with_lectures(&self, count: u32) -> Result<Cluster> {
        let mut cluster = Cluster::start_with(1, 1, SETTINGS).await?;
        cluster.node(1).signal(Signal::TERM)?;
        cluster.until_ended(1).await?;
        print_progress(format!("storing {count} × {} minutes", self.minutes));
        let mut filler = Command::new(std::env::current_exe()?);
        filler.arg("fill-lectures").arg(cluster.node(1).folder().join("node.toml"));
        filler.args([count.to_string(), self.minutes.to_string()]);
        ensure!(filler.status().await?.success(), "the lectures could not be stored");
        cluster.restart(1).await?;
        Ok(cluster)
    }
}

/// Makes the requests of a player.
struct Viewer {
    rest: Rest,
    playback: Value,
}

impl Viewer {
    /// Asks for the playback of a recording in this interval, until there is one.
    async fn open(rest: Rest, recording: &str, interval: Duration) -> Result<Self> {
        let playback = until_within(TIMEOUT, "the recording plays", async || {
            let response = rest.get(&format!("{recording}/playback")).await?;
            if !response.status.is_success() {
                sleep(interval).await;
            }
            Ok(Some(response.success()?["data"].take()))
        });
        Ok(Self { playback: playback.await?, rest: rest.with_timeout(TIMEOUT) })
    }

    /// Reads a file, or its [`FIRST_BYTES`] from a position. Returns the size of the whole file.
    async fn read(&self, name: &Value, from: Option<u64>) -> Result<u64> {
        let link = self.playback["file_url"].as_str().and_then(|url| url.split_once("/api/")).context("a link")?.1;
        let path = format!("/api/{}", link.replace("{name}", name.as_str().context("a name")?));
        let range = from.map_or_else(|| "0-".to_owned(), |from| format!("{from}-{}", from + FIRST_BYTES));
        let request = self.rest.request(Method::GET, &path).header("range", format!("bytes={range}"));
        let mut response = request.send().await?.error_for_status()?;
        let size = response.headers().get("content-range").and_then(|range| range.to_str().ok()?.rsplit_once('/'));
        let size = size.context("a range")?.1.parse()?;
        while response.chunk().await?.is_some() {}
        Ok(size)
    }

    /// The time until the sound, the video and the slide of a moment begin to arrive. Each file's header is read first.
    async fn seek(&self, at_ms: u64) -> Result<Duration> {
        let end_of = |one: &Value| one["end_ms"].as_u64().context("an end");
        let at = |list: &str| {
            let mut all = self.playback[list].as_array().into_iter().flatten();
            all.find(|one| one["end_ms"].as_u64() > Some(at_ms)).with_context(|| format!("no {list} at {at_ms} ms"))
        };
        let read = async |name: &Value, end_ms: u64| {
            let size = self.read(name, Some(0)).await?;
            self.read(name, Some(size * at_ms / end_ms)).await
        };
        let (begun, sound, clip) = (Instant::now(), &self.playback["sound"], at("clips")?);
        tokio::try_join!(
            read(&sound["name"], end_of(&sound["active"][0])?),
            read(&clip["name"], end_of(clip)?),
            self.read(&at("slides")?["picture"], None),
        )?;
        Ok(begun.elapsed())
    }
}
