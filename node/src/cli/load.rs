//! `plenary load`: a load test with simulated participants.

mod samples;

use std::fmt::Write;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use clap::Args;
use plenary_participant::load::{Limit, Limits, Person, Plan, Spread, Summary};
use plenary_participant::{Layers, TemporalLayers, Video, use_tls_settings};
use serde::Serialize;
use tokio::signal::unix::{SignalKind, signal};

use super::say;
use crate::tls_client::trust;

/// Open files per participant: sockets for signalling and media, plus spares.
const FILES_PER_PARTICIPANT: u64 = 4;

/// Run a load test: simulated participants join meetings, and the result is PASS or FAIL.
///
/// Publishers send synthetic audio and video. FAIL lists every limit that was exceeded. The test creates its own
/// meetings and deletes them afterwards, unless --meeting names one.
///
/// Exit status: 0 for PASS, 1 for FAIL or when the test is interrupted, 2 when it could not run.
#[derive(Debug, Args)]
pub(super) struct Load {
    /// URLs of the nodes, such as http://127.0.0.1:4500 or https://HOST, separated by commas. Participants
    /// are spread over them.
    #[arg(long, required = true, value_delimiter = ',')]
    url: Vec<String>,
    /// For HTTPS: also trust the authorities or the self-signed certificate in this file (PEM or DER).
    #[arg(long)]
    ca: Option<PathBuf>,
    /// Token of the user who creates the meetings (`plenary token user`). Not needed when `auth.guest_users` is on.
    #[arg(long, env = "PLENARY_USER_TOKEN", hide_env_values = true)]
    user_token: Option<String>,
    /// Join this meeting instead of creating new ones. It needs capacity for all participants. New meetings are
    /// deleted after the test, so `plenary explain` finds them only while it runs.
    #[arg(long, conflicts_with = "rooms")]
    meeting: Option<String>,
    /// Number of meetings.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=1000))]
    rooms: u16,
    /// Participants with microphone and camera in each meeting.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u16).range(0..=1000))]
    publishers: u16,
    /// View-only participants in each meeting.
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u16).range(0..=5000))]
    subscribers: u16,
    /// Join view-only participants as audience: they are counted but not listed as participants.
    #[arg(long)]
    audience: bool,
    /// Keep a standby media connection from each participant to another node. This shortens the interruption when a
    /// node fails.
    #[arg(long)]
    warm: bool,
    /// Send a test pattern and a tone that browsers and ffmpeg can decode, at the same video bit rate.
    #[arg(long)]
    decodable: bool,
    /// Make publishers consent to being recorded. Implies --decodable.
    #[arg(long)]
    recording_consent: bool,
    /// Number of participants that start joining each second.
    #[arg(long, default_value_t = 10.0)]
    joins_per_second: f64,
    /// Duration of the measurement in seconds, counted from when everyone has joined.
    #[arg(long, default_value_t = 20)]
    seconds: u64,
    /// Bit rate of each video, in kbit/s.
    #[arg(long, default_value_t = 600, value_parser = clap::value_parser!(u32).range(50..=20_000))]
    kbps: u32,
    /// Send cameras of 720p in three simulcast layers, which follow bitrate limits as browsers do. --kbps is the
    /// bit rate of the largest layer.
    #[arg(long, conflicts_with_all = ["decodable", "recording_consent"])]
    simulcast: bool,
    /// Frame rate of each camera.
    #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=120))]
    fps: u32,
    /// Maximum number of video streams that each participant receives.
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u16).range(0..=16))]
    pictures: u16,
    /// Maximum number of audio streams that each participant receives. The web client uses three.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u16).range(0..=16))]
    voices: u16,
    /// Timeout in seconds for joining, and then again for receiving the first media.
    #[arg(long, default_value_t = 10)]
    patience: u64,
    #[command(flatten)]
    limits: Thresholds,
    /// Write all results, participant by participant, to this file as JSON.
    #[arg(long)]
    json: Option<PathBuf>,
    /// Print a line for every participant instead of only the worst five.
    #[arg(long)]
    each: bool,
    /// For `scripts/bench links`: instead of judging the results, print them for each line of input.
    #[arg(long, hide = true, conflicts_with = "json")]
    samples: bool,
}

/// The limits that decide between PASS and FAIL.
#[derive(Debug, Args)]
struct Thresholds {
    /// FAIL when more participants than this could not join or lost their connection.
    #[arg(long, default_value_t = 0)]
    max_failed: usize,
    /// FAIL when the 95th percentile of join times, from the first request to the SDP answer, is above this value.
    #[arg(long)]
    max_join_ms: Option<u64>,
    /// FAIL when the 95th percentile of the time to first video is above this value. It is measured from the first
    /// request to the first complete frame.
    #[arg(long)]
    max_first_picture_ms: Option<u64>,
    /// FAIL when more packets than this arrived corrupted or with a timestamp that went backwards.
    #[arg(long, default_value_t = 0)]
    max_faulty: u64,
    /// FAIL when a participant lost more than this percentage of its packets.
    #[arg(long, default_value_t = 1.0)]
    max_loss_percent: f64,
    /// FAIL when a participant's 95th percentile of packet delay, from capture to arrival, is above this value.
    #[arg(long)]
    max_delay_ms: Option<u64>,
    /// FAIL when a participant's videos were frozen for more than this percentage of the time.
    #[arg(long, default_value_t = 1.0)]
    max_frozen_percent: f64,
}

/// The contents of the JSON file.
#[derive(Serialize)]
struct Document<'d> {
    passed: bool,
    exceeded: &'d [Limit],
    #[serde(flatten)]
    summary: &'d Summary,
}

impl Thresholds {
    /// Converts the options to limits. The freeze limit applies only if there is video (`pictures`).
    fn limits(&self, pictures: bool) -> Limits {
        let time = |millis: Option<u64>| millis.map(Duration::from_millis);
        Limits {
            failed: Some(self.max_failed),
            join_p95: time(self.max_join_ms),
            first_picture_p95: time(self.max_first_picture_ms),
            faults: Some(self.max_faulty),
            loss_percent: Some(self.max_loss_percent),
            delay_p95: time(self.max_delay_ms),
            frozen_percent: pictures.then_some(self.max_frozen_percent),
        }
    }
}

impl Load {
    /// Runs the test. Returns whether it passed.
    pub(super) fn run(self) -> anyhow::Result<bool> {
        let plan = self.plan()?;
        let mut trusted = trust::installed();
        if let Some(path) = &self.ca {
            let bytes = std::fs::read(path).with_context(|| format!("--ca: can't read {}", path.display()))?;
            trusted.extend(trust::in_file(&bytes).map_err(|fault| anyhow!("--ca: {} {fault}", path.display()))?);
        }
        use_tls_settings(Arc::new(trust::settings(trusted)))?;
        let create = |path: &PathBuf| {
            std::fs::File::create(path).with_context(|| format!("--json: can't write {}", path.display()))
        };
        let file = self.json.as_ref().map(create).transpose()?;
        crate::prepare_process();
        crate::raise_open_file_limit(FILES_PER_PARTICIPANT * plan.people() as u64);
        if self.samples {
            return super::runtime()?.block_on(samples::serve(&plan)).map(|()| true);
        }
        let print_progress = |line: String| {
            // Progress goes to standard error, because programs read standard output.
            let _ = std::io::Write::write_fmt(&mut std::io::stderr(), format_args!("plenary load: {line}\n"));
        };
        let summary = super::runtime()?.block_on(async {
            // Install the signal handlers first, so that an interrupted test can still delete what it has created.
            let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
            let stop = async move {
                tokio::select! {
                    _ = interrupt.recv() => {}
                    _ = terminate.recv() => {}
                }
            };
            anyhow::Ok(plan.run(stop, print_progress).await?)
        })?;
        let exceeded = self.limits.limits(plan.pictures > 0).exceeded(&summary);
        say(&self.text(&summary, &exceeded)?)?;
        let passed = exceeded.is_empty() && !summary.stopped;
        if let Some(file) = file {
            let document = Document { passed, exceeded: &exceeded, summary: &summary };
            serde_json::to_writer_pretty(file, &document).context("--json")?;
        }
        Ok(passed)
    }

    fn plan(&self) -> anyhow::Result<Plan> {
        ensure!(self.publishers + self.subscribers > 0, "--publishers, --subscribers: at least one must be above 0");
        ensure!(
            self.joins_per_second.is_finite() && (0.01..=10_000.0).contains(&self.joins_per_second),
            "--joins-per-second: {} is not between 0.01 and 10000",
            self.joins_per_second
        );
        let parts = [
            ("max-loss-percent", self.limits.max_loss_percent),
            ("max-frozen-percent", self.limits.max_frozen_percent),
        ];
        for (name, part) in parts {
            ensure!((0.0..=100.0).contains(&part), "--{name}: {part} is not between 0 and 100");
        }
        let mut nodes = Vec::new();
        for url in &self.url {
            let is_node = |parsed: &reqwest::Url| {
                let is_bare = parsed.path() == "/" && parsed.query().is_none() && parsed.fragment().is_none();
                is_bare && matches!(parsed.scheme(), "http" | "https")
            };
            let parsed = reqwest::Url::parse(url.trim()).ok().filter(is_node);
            let parsed = parsed.with_context(|| {
                format!("--url: \"{url}\" must be http://HOST:PORT or https://HOST, without a path")
            })?;
            nodes.push(parsed.as_str().trim_end_matches('/').to_owned());
        }
        Ok(Plan {
            nodes,
            user_token: self.user_token.as_deref().map(|token| token.trim().to_owned()),
            meeting: self.meeting.clone(),
            rooms: self.rooms.into(),
            publishers: self.publishers.into(),
            subscribers: self.subscribers.into(),
            spare: 0,
            joins_per_second: self.joins_per_second,
            hold: Duration::from_secs(self.seconds),
            video: Some(self.video()),
            pictures: self.pictures,
            voices: self.voices,
            apart: false,
            silent: false,
            decodable: self.decodable || self.recording_consent,
            recording_consent: self.recording_consent,
            audience: self.audience,
            resumes: true,
            warm: self.warm,
            deadline: Duration::from_secs(self.patience),
        })
    }

    fn video(&self) -> Video {
        let plain = Video { bitrate: self.kbps * 1000, frame_rate: self.fps, ..Video::default() };
        if !self.simulcast {
            return plain;
        }
        Video {
            width: 1280,
            height: 720,
            layers: Layers::Three,
            temporal_layers: TemporalLayers::Three,
            heeds_limits: true,
            ..plain
        }
    }

    /// The results as tables, and PASS or FAIL.
    fn text(&self, summary: &Summary, exceeded: &[Limit]) -> Result<String, std::fmt::Error> {
        let mut out = String::new();
        let Summary { people, failed, packets, lost, faults, held_s, .. } = summary;
        writeln!(
            out,
            "{people} participants, {failed} failed; {held_s:.1} s, {packets} packets, {lost} lost, {faults} faulty\n"
        )?;
        writeln!(out, "| | p50 | p95 | p99 | max |\n|---|---:|---:|---:|---:|")?;
        let moves = [
            ("time without audio when a node failed, ms", summary.move_audio_gap_ms),
            ("time without video when a node failed, ms", summary.move_video_gap_ms),
        ];
        let moves = moves.into_iter().filter(|_| summary.moves > 0);
        for (name, spread) in [
            ("join, ms", summary.join_ms),
            ("first video frame, ms", summary.first_picture_ms),
            ("packet delay, ms", summary.delay_ms),
            ("packet delay p95 by participant, ms", summary.delay_p95_ms),
            ("packet loss by participant, %", summary.loss_percent),
            ("time frozen by participant, %", summary.frozen_percent),
        ]
        .into_iter()
        .chain(moves)
        {
            let Spread { p50, p95, p99, max } = spread;
            let [p50, p95, p99, max] = [p50, p95, p99, max].map(figure);
            writeln!(out, "| {name} | {p50} | {p95} | {p99} | {max} |")?;
        }
        let shown = if self.each { summary.each.iter().collect() } else { worst(&summary.each) };
        if !shown.is_empty() {
            writeln!(out, "\n{}\n", if self.each { "all participants" } else { "the worst participants" })?;
            writeln!(
                out,
                "| participant | entry node | join ms | first frame ms | loss % | delay p50 / p95 / p99 ms | frozen ms | |"
            )?;
            writeln!(out, "|---|---|---:|---:|---:|---:|---:|---|")?;
            shown.into_iter().try_for_each(|person| line(&mut out, person))?;
        }
        writeln!(out)?;
        for Limit { name, words } in exceeded.iter().filter(|_| !summary.stopped) {
            writeln!(out, "FAIL --{name}: {words}")?;
        }
        match (summary.stopped, exceeded.is_empty()) {
            (true, _) => write!(out, "STOPPED after {held_s:.1} s of {}: no result", self.seconds)?,
            (false, true) => write!(out, "PASS")?,
            (false, false) => write!(out, "FAIL")?,
        }
        Ok(out)
    }
}

fn line(out: &mut String, person: &Person) -> std::fmt::Result {
    let millis = |time: Option<Duration>| figure(time.map(|time| time.as_secs_f64() * 1000.0));
    let [p50, p95, p99] = [500, 950, 990].map(|part| figure(person.delay_ms(part)));
    let (join, first) = (millis(person.join), millis(person.first_picture));
    let (loss, frozen) = (figure(person.loss_percent), millis(Some(person.frozen)));
    let failure = person.failure.as_deref().unwrap_or_default();
    let Person { name, node, .. } = person;
    writeln!(out, "| {name} | {node} | {join} | {first} | {loss} | {p50} / {p95} / {p99} | {frozen} | {failure} |")
}

/// The participants with the worst results, failed ones first.
fn worst(each: &[Person]) -> Vec<&Person> {
    const SHOWN: usize = 5;
    let mut people: Vec<&Person> = each.iter().collect();
    people.sort_by_key(|person| std::cmp::Reverse((person.failure.is_some(), person.frozen, person.lost)));
    people.retain(|person| person.failure.is_some() || !person.frozen.is_zero() || person.lost > 0);
    people.truncate(SHOWN);
    people
}

fn figure(number: Option<f64>) -> String {
    number.map_or_else(|| "-".to_owned(), |number| format!("{number:.2}"))
}
