//! Real nodes record a meeting. Participants send video and tones that ffmpeg can decode, or packets that identify
//! their publisher.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_participant::{Options, Participant, SlotKind};
use plenary_tests::{
    Cluster, DEADLINE, Meeting, Player, Rest, Volume, clip, files_with, now, report_duration, say, until, until_within,
};
use reqwest::Method;
use serde_json::{Value, json};

/// The deadline for the composite, long enough for a busy machine.
const COMPOSED_WITHIN: Duration = Duration::from_mins(5);

/// How soon a recording can be played after it was stopped.
const READY_WITHIN: Duration = Duration::from_secs(5);

/// The maximum gap after a node fails: one part, plus the time until another node detects the failure.
const MAX_LOST_MS: u64 = 6_000 + 9_000;

/// Disables the composite video, which is slow to create.
const TRACKS_ONLY: &str = "[recording]\ncompose = false\n";

/// Like `TRACKS_ONLY`, with a very short wait for offline nodes, and so few copies that a minority can have all.
const IMPATIENT: &str = "[recording]\ncompose = false\nwait_seconds = 1\n[storage]\nmax_copies = 2\n";

/// A meeting on a cluster, seen by its host.
struct Recorded {
    cluster: Cluster,
    meeting: Meeting,
    host: Rest,
    /// The node that serves the host and the playback requests.
    node: usize,
}

impl Recorded {
    async fn start(nodes: usize, settings: &'static str) -> Result<Self> {
        let cluster = Cluster::start_with(nodes, 1, settings).await?;
        let meeting = cluster.create_live_meeting().await?;
        // Use the last node for the host, since node 1 may be killed.
        let host = cluster.host(nodes)?;
        Ok(Self { cluster, meeting, host, node: nodes })
    }

    /// Kills nodes. Another one serves the host from then on.
    fn kill(&mut self, nodes: &[usize]) -> Result<()> {
        nodes.iter().for_each(|number| self.cluster.kill(*number));
        let left = (1..=self.cluster.nodes().len()).find(|number| !nodes.contains(number));
        self.node = left.context("a node that is left")?;
        self.host = self.cluster.host(self.node)?;
        Ok(())
    }

    fn path(&self, rest: &str) -> String {
        format!("/api/meeting/{}/recordings{rest}", self.meeting.id)
    }

    /// A participant who sends a video clip and a tone.
    fn person(&self, node: usize, name: &str, film: &str) -> Result<Options> {
        let clips = Path::new(env!("CARGO_MANIFEST_DIR")).join("browser/clips");
        let clip = clip(&clips.join(format!("{film}.ivf")), &clips.join("tone.opus"))?;
        Ok(Options { clip: Some(Arc::new(clip)), ..self.cluster.participant_options(node, &self.meeting, name) })
    }

    /// Lets a participant join, and give or refuse recording consent.
    async fn join(&self, options: Options, agrees: bool) -> Result<Participant> {
        let token = self.cluster.user_token(&options.name.to_lowercase()).await?;
        let participant = Participant::join(Options { user_token: Some(token.clone()), ..options }).await?;
        let answer = json!({"consent": agrees});
        self.host.with_token(token).post(&self.path("/consent"), answer).await?.success()?;
        Ok(participant)
    }

    /// Starts, pauses, resumes or stops the recording.
    async fn change(&self, what: &str) -> Result<Value> {
        self.host.post(&self.path(&format!("/{what}")), json!({})).await?.success().with_context(|| what.to_owned())
    }

    /// The only recording.
    async fn recording(&self) -> Result<Value> {
        let list = self.host.get(&self.path("")).await?.success()?;
        let id = list["data"]["recordings"][0]["id"].as_str().context("a recording")?.to_owned();
        Ok(self.host.get(&self.path(&format!("/{id}"))).await?.success()?["data"].clone())
    }

    /// The number of stored objects, if each has two copies or the cluster has one node.
    fn stored(&self) -> Result<usize> {
        let nodes = self.cluster.nodes();
        let copies = nodes.iter().map(|node| objects(&node.data_dir().join("objects"))).sum::<Result<usize>>()?;
        Ok(copies / nodes.len().min(2))
    }

    async fn until_stored(&self, parts: usize) -> Result<()> {
        until(&format!("{parts} parts are stored"), async || Ok((self.stored()? >= parts).then_some(()))).await
    }

    /// Stops the recording, and waits until it can be played.
    async fn finish(&self) -> Result<Value> {
        self.change("stop").await?;
        let stopped = now();
        let ready = async || Ok(Some(self.recording().await?).filter(|recording| recording["status"] == "ready"));
        let recording = until("the recording can be played", ready).await?;
        report_duration("until a recording can be played", stopped.elapsed(), READY_WITHIN);
        Ok(recording)
    }

    /// Downloads a file of the recording, using only its link.
    async fn play(&self, file: &Value) -> Result<Player> {
        let url = file["url"].as_str().with_context(|| format!("a link: {file}"))?;
        let path = url.find("/api/").map_or(url, |at| &url[at..]);
        let answer = self.cluster.node(self.node).rest()?.request(Method::GET, path).send().await?;
        Player::new(&answer.error_for_status()?.bytes().await?)
    }

    /// Plays all tracks of a participant from the beginning to the end.
    async fn check_tracks(&self, recording: &Value, who: &Participant) -> Result<()> {
        self.check_tracks_of(recording, who.id()).await
    }

    /// Like `check_tracks`, for the participant with this id.
    async fn check_tracks_of(&self, recording: &Value, id: &str) -> Result<()> {
        let tracks = recording["tracks"].as_array().context("tracks")?;
        let own: Vec<&Value> = tracks.iter().filter(|track| track["participant_id"] == id).collect();
        ensure!(own.len() == 2, "a camera and a microphone, not {own:?}");
        for track in own {
            let player = self.play(track).await?;
            let expected = number(&track["end_ms"])? - number(&track["start_ms"])?;
            let duration = player.duration_ms()?;
            ensure!(duration.abs_diff(expected) <= expected / 100, "{duration} ms instead of {expected} ms");
            let (times, decoded) = (player.times_ms()?, player.decode(0, 600)?);
            ensure!(decoded.len() == times.len() && times.len() > 50, "{} of {} frames", decoded.len(), times.len());
        }
        Ok(())
    }
}

fn number(value: &Value) -> Result<u64> {
    value.as_u64().with_context(|| format!("{value}: expected a number"))
}

/// The number of objects in a folder of a node.
fn objects(folder: &Path) -> Result<usize> {
    let mut count = 0;
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        // Files that are being written have a `#` in their name.
        let is_object = path.file_name().is_some_and(|name| name.len() == 32 && !name.to_string_lossy().contains('#'));
        count += if path.is_dir() { objects(&path)? } else { usize::from(is_object) };
    }
    Ok(count)
}

/// The gaps of a recording: start and duration in milliseconds.
fn gaps(recording: &Value) -> Result<Vec<(u64, u64)>> {
    let gaps = recording["gaps"].as_array().context("gaps")?;
    gaps.iter()
        .map(|gap| Ok((number(&gap["start_ms"])?, number(&gap["end_ms"])? - number(&gap["start_ms"])?)))
        .collect()
}

/// Waits until a participant has received audio for some seconds.
async fn listen(listener: &Participant, seconds: u64) -> Result<()> {
    let heard = |report: &plenary_participant::Report| {
        report.slots_of(SlotKind::Audio).map(|slot| slot.stats.packets).sum::<u64>()
    };
    let before = heard(&listener.report().await);
    listener.wait_for(|report| heard(report) >= before + seconds * 50, DEADLINE).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn only_consenting_participants_are_stored_and_playable() -> Result<()> {
    let recorded = Recorded::start(2, "").await?;
    let ada = recorded.join(recorded.person(1, "Ada", "red")?, true).await?;
    // Use these bytes as the participants' seeds, which appear in each of their packets.
    let [declined, agreed, silent] = [*b"Declined", *b"HasAgred", *b"NoAnswer"];
    let marked = |node, name, bytes| {
        let options = recorded.cluster.participant_options(node, &recorded.meeting, name);
        Options { publisher: u64::from_be_bytes(bytes), ..options }
    };
    let _bob = recorded.join(marked(2, "Bob", declined), false).await?;
    let mut cyd = marked(2, "Cyd", agreed);
    cyd.publish.truncate(1);
    let _cyd = recorded.join(cyd, true).await?;
    let _dan = Participant::join(marked(1, "Dan", silent)).await?;

    recorded.change("start").await?;
    recorded.until_stored(2).await?;
    let recording = recorded.finish().await?;
    recorded.check_tracks(&recording, &ada).await?;
    ensure!(recording["tracks"].as_array().is_some_and(|tracks| tracks.len() == 3), "{recording}");
    for (bytes, is_stored) in [(declined, false), (silent, false), (agreed, true)] {
        for node in recorded.cluster.nodes() {
            let found = files_with(&node.data_dir(), &bytes)?;
            ensure!(found.is_empty() != is_stored, "{:?} is in {found:?}", String::from_utf8_lossy(&bytes));
        }
    }

    let composed = until_within(COMPOSED_WITHIN, "there is a composite", async || {
        let recording = recorded.recording().await?;
        ensure!(recording["composition"]["status"] != "failed", "{}", recording["composition"]);
        let files = recording["files"].as_array().context("files")?;
        Ok(files.iter().find(|file| file["name"] == "recording.mp4").cloned())
    })
    .await?;
    let (video, expected) = (recorded.play(&composed).await?, number(&recording["duration_seconds"])? * 1_000);
    let duration = video.duration_ms()?;
    ensure!(duration.abs_diff(expected) <= 1_500, "{duration} ms of {expected} ms");
    ensure!(video.decode(0, 600)?.len() > 300, "sound and pictures");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn another_node_continues_after_a_crash() -> Result<()> {
    let mut recorded = Recorded::start(3, TRACKS_ONLY).await?;
    let ada = recorded.join(recorded.person(2, "Ada", "green")?.resuming(), true).await?;
    let bob = recorded.join(recorded.person(3, "Bob", "blue")?, true).await?;
    recorded.change("start").await?;
    let recorder = until("a node records", async || {
        let records = |number: &usize| recorded.cluster.node(*number).log().contains("this node records a meeting");
        Ok((1..=3).find(records))
    })
    .await?;
    ensure!(recorder == 2, "node {recorder} records, although the people are on nodes 2 and 3");
    recorded.until_stored(2).await?;
    recorded.cluster.kill(recorder);
    recorded.until_stored(recorded.stored()? + 2).await?;

    let recording = recorded.finish().await?;
    let gaps = gaps(&recording)?;
    let [(_, lost_ms)] = gaps[..] else { anyhow::bail!("one gap, not {gaps:?}") };
    say(format!("the loss of the node that records a meeting costs {lost_ms} ms"));
    ensure!(lost_ms <= MAX_LOST_MS, "{lost_ms} ms are lost");
    for who in [&ada, &bob] {
        recorded.check_tracks(&recording, who).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_load_test_can_be_recorded_and_played() -> Result<()> {
    let recorded = Recorded::start(1, TRACKS_ONLY).await?;
    recorded.change("start").await?;
    let (url, meeting) = (recorded.cluster.base_url(1), recorded.meeting.id.clone());
    let mut load = tokio::process::Command::new(plenary_tests::plenary()?);
    load.args(["load", "--url", &url, "--meeting", &meeting, "--recording-consent", "--publishers", "2"]);
    load.args(["--seconds", "3", "--patience", "20", "--max-frozen-percent", "100"]);
    let output = load.kill_on_drop(true).output().await?;
    ensure!(output.status.success(), "{output:?}");

    let recording = recorded.finish().await?;
    let tracks = recording["tracks"].as_array().context("tracks")?;
    let people: std::collections::BTreeSet<&str> =
        tracks.iter().filter_map(|one| one["participant_id"].as_str()).collect();
    ensure!(people.len() == 2, "two publishers, not {tracks:?}");
    for id in people {
        recorded.check_tracks_of(&recording, id).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn pauses_are_not_recorded_and_a_full_disk_loses_nothing() -> Result<()> {
    let recorded = Recorded::start(1, TRACKS_ONLY).await?;
    let ada = recorded.join(recorded.person(1, "Ada", "yellow")?, true).await?;
    let bob = Participant::join(recorded.cluster.participant_options(1, &recorded.meeting, "Bob").watching()).await?;
    let disk = Volume::in_memory(&recorded.cluster.node(1).data_dir().join("objects"), 64)?;
    recorded.change("start").await?;
    recorded.until_stored(1).await?;
    recorded.change("pause").await?;
    listen(&bob, 3).await?;
    recorded.change("resume").await?;

    disk.fill()?;
    let problem = async |is_there: bool| {
        until("hosts read about the disk", async || {
            let problem = recorded.recording().await?["problem"].clone();
            Ok((problem.is_string() == is_there).then_some(problem))
        })
        .await
    };
    let full = problem(true).await?;
    ensure!(full.as_str().is_some_and(|text| text.contains("nearly full")), "{full}");
    disk.free()?;
    problem(false).await?;

    let recording = recorded.finish().await?;
    let gaps = gaps(&recording)?;
    let [(_, paused_ms)] = gaps[..] else { anyhow::bail!("only the pause, not {gaps:?}") };
    ensure!((2_500..10_000).contains(&paused_ms), "a pause of three seconds took {paused_ms} ms");
    let folder = recorded.cluster.node(1).data_dir().join("objects");
    until("only the index and the joined parts are left", async || Ok((objects(&folder)? == 2).then_some(()))).await?;
    recorded.check_tracks(&recording, &ada).await
}

#[tokio::test(flavor = "multi_thread")]
async fn parts_on_offline_nodes_become_available_when_one_returns() -> Result<()> {
    // Five nodes, so that two can fail.
    let mut recorded = Recorded::start(5, IMPATIENT).await?;
    let ada = recorded.join(recorded.person(4, "Ada", "red")?.resuming(), true).await?;
    let bob = recorded.join(recorded.person(4, "Bob", "blue")?.resuming(), true).await?;
    recorded.change("start").await?;
    listen(&bob, 2).await?;
    recorded.change("pause").await?;
    let holders = until("the first part is on two nodes", async || {
        let parts = |number: &usize| objects(&recorded.cluster.node(*number).data_dir().join("objects"));
        let holders: Vec<usize> = (1..=5).filter(|number| parts(number).is_ok_and(|parts| parts > 0)).collect();
        Ok((holders.len() == 2).then_some(holders))
    })
    .await?;
    // Record a second part: once that is stored, the first part is known to be committed.
    recorded.change("resume").await?;
    listen(&bob, 1).await?;
    recorded.change("pause").await?;
    recorded.until_stored(2).await?;

    recorded.kill(&holders)?;
    until("the host can go on", async || recorded.change("resume").await.map(Some)).await?;
    until("a node that is left records", async || {
        let records = |number: &usize| recorded.cluster.node(*number).log().contains("this node records a meeting");
        Ok((1..=5).filter(|number| !holders.contains(number)).find(records))
    })
    .await?;
    listen(&bob, 2).await?;
    recorded.change("stop").await?;
    let incomplete = until("people can play the rest", async || {
        Ok(Some(recorded.recording().await?).filter(|recording| recording["status"] == "ready"))
    })
    .await?;
    let first = &incomplete["gaps"][0];
    let is_first = first["start_ms"] == incomplete["start_ms"] && first["missing"] == "unavailable";
    ensure!(is_first && incomplete["missing"] == "unavailable", "{incomplete}");

    let back = holders.iter().find(|number| **number != 4).context("the node with the other copy")?;
    recorded.cluster.restart(*back).await?;
    let mut is_interrupted = false;
    let complete = until("people can play everything", async || {
        let recording = recorded.recording().await?;
        is_interrupted |= recording["status"] != "ready";
        Ok(Some(recording).filter(|recording| recording["missing"].is_null()))
    })
    .await?;
    let own = |recording: &Value| {
        recording["tracks"].as_array().into_iter().flatten().map(|track| track["start_ms"].as_u64()).min()
    };
    ensure!(!is_interrupted, "people can play it all the time");
    ensure!(own(&complete) < own(&incomplete), "{complete}");
    recorded.check_tracks(&complete, &ada).await
}
