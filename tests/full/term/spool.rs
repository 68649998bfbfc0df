//! Classes end before, during and after an outage of the bucket, while the nodes that record them restart.
//! `OUTAGE_SECONDS` sets how long the outage continues after the restarts.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_participant::{Options, Participant};
use plenary_tests::{Bucket, Cluster, DEADLINE, Meeting, Player, Rest, clip, now, say, setting, until, until_within};
use reqwest::Method;
use rustix::process::Signal;
use serde_json::{Value, json};

/// The node of all people, which is never restarted.
const STEADY: usize = 3;

/// What a restart may cost. Nothing is recorded until the next node has the tracks.
const RESTART_MS: u64 = 3_000;

/// A recorded class with a teacher who sends a tone.
struct Class {
    meeting: Meeting,
    host: Rest,
    recorder: usize,
    _teacher: Participant,
}

impl Class {
    async fn start(cluster: &Cluster) -> Result<Self> {
        let (meeting, host) = (cluster.create_live_meeting().await?, cluster.host(STEADY)?);
        let clips = Path::new(env!("CARGO_MANIFEST_DIR")).join("browser/clips");
        let clip = Some(Arc::new(clip(&clips.join("red.ivf"), &clips.join("tone.opus"))?));
        let token = cluster.user_token("ada").await?;
        let mut options = cluster.participant_options(STEADY, &meeting, "Ada");
        options.publish.truncate(1);
        let teacher = Participant::join(Options { clip, user_token: Some(token.clone()), ..options }).await?;
        let path = format!("/api/meeting/{}/recordings", meeting.id);
        host.with_token(token).post(&format!("{path}/consent"), json!({"consent": true})).await?.success()?;
        host.post(&format!("{path}/start"), json!({})).await?.success()?;
        let is_start = |line: &str| line.contains("this node records a meeting") && line.contains(&meeting.id);
        let records = |number: &usize| cluster.node(*number).log().lines().any(is_start);
        let recorder = until("a node records", async || Ok((1..=3).find(records))).await?;
        Ok(Self { meeting, host, recorder, _teacher: teacher })
    }

    async fn recording(&self) -> Result<Value> {
        let list = self.host.get(&format!("/api/meeting/{}/recordings", self.meeting.id)).await?.success()?;
        Ok(list["data"]["recordings"][0].clone())
    }

    async fn end(&self) -> Result<()> {
        let path = format!("/api/meeting/{}/end", self.meeting.id);
        until("the class ends", async || self.host.post(&path, json!({})).await?.success().map(Some)).await.map(drop)
    }

    /// Waits for the composite, and returns the milliseconds of the class that are missing from its tone.
    async fn lost_ms(&self, cluster: &Cluster) -> Result<u64> {
        let is_composed = |recording: &Value| recording["composition"]["status"] == "ready";
        let composed = async || Ok(Some(self.recording().await?).filter(is_composed));
        let listed = until_within(DEADLINE * 5, "there is a composite", composed).await?;
        let path = format!("/api/meeting/{}/recordings/{}", self.meeting.id, listed["id"].as_str().context("an id")?);
        let recording = self.host.get(&path).await?.success()?["data"].clone();
        ensure!(recording["missing"].is_null() && recording["problem"].is_null(), "{recording}");

        let url = recording["tracks"][0]["url"].as_str().context("a track")?;
        let path = url.find("/api/").map_or(url, |at| &url[at..]);
        let response = cluster.node(STEADY).rest()?.request(Method::GET, path).send().await?;
        let packets = Player::new(&response.error_for_status()?.bytes().await?)?.times_ms()?.len() as u64;
        let time = |name: &str| chrono::DateTime::parse_from_rfc3339(recording[name].as_str().unwrap_or_default());
        let length_ms = u64::try_from((time("ended_at")? - time("started_at")?).num_milliseconds())?;
        Ok(length_ms.saturating_sub(packets * 20))
    }
}

async fn until_spooled(cluster: &Cluster, number: usize, parts: usize) -> Result<()> {
    let count = || std::fs::read_dir(cluster.node(number).data_dir().join("spool")).map_or(0, Iterator::count);
    let deadline = DEADLINE + Duration::from_secs(6 * parts as u64);
    until_within(deadline, &format!("node {number} has {parts} parts"), async || Ok((count() >= parts).then_some(())))
        .await
}

#[tokio::test(flavor = "multi_thread")]
async fn no_recorded_second_is_lost_in_an_outage_of_the_bucket() -> Result<()> {
    let bucket = Bucket::start().await?;
    let mut cluster = Cluster::start_with(3, 1, bucket.settings()).await?;
    let (before, during, after) =
        (Class::start(&cluster).await?, Class::start(&cluster).await?, Class::start(&cluster).await?);
    ensure!([before.recorder, during.recorder, after.recorder] == [STEADY, 1, 2], "each node records a class");
    until("the bucket has a part", async || {
        Ok((cluster.node(after.recorder).metric("plenary_storage_written_bytes_total").await? > 0).then_some(()))
    })
    .await?;

    before.end().await?;
    bucket.set_down(true);
    let outage = now();
    until_spooled(&cluster, during.recorder, 2).await?;
    during.end().await?;
    until("the last part is listed", async || {
        let recording = during.recording().await?;
        let time = |name: &str| chrono::DateTime::parse_from_rfc3339(recording[name].as_str().unwrap_or_default());
        let seconds = (time("ended_at")? - time("started_at")?).num_seconds();
        Ok((recording["duration_seconds"].as_i64() >= Some(seconds)).then_some(()))
    })
    .await?;
    cluster.kill(during.recorder);
    until("hosts read that the node is offline", async || {
        Ok(during.recording().await?["problem"].as_str().filter(|text| text.contains("offline")).map(drop))
    })
    .await?;
    cluster.restart(during.recorder).await?;
    cluster.node(after.recorder).signal(Signal::TERM)?;
    cluster.until_ended(after.recorder).await?;
    cluster.restart(after.recorder).await?;
    // The class has moved to the node that serves it.
    until_spooled(&cluster, STEADY, usize::try_from(setting("OUTAGE_SECONDS", 18) / 6)?).await?;
    let waiting = during.recording().await?;
    ensure!(waiting["status"] == "processing" && waiting["problem"].is_string(), "{waiting}");

    bucket.set_down(false);
    say(format!("the bucket was down for {:.0?}", outage.elapsed()));
    until("the spools are empty", async || {
        let is_empty = |node: &plenary_tests::Node| {
            std::fs::read_dir(node.data_dir().join("spool")).map_or(true, |mut files| files.next().is_none())
        };
        Ok(cluster.nodes().iter().all(is_empty).then_some(()))
    })
    .await?;
    after.end().await?;
    let lost = [before.lost_ms(&cluster).await?, during.lost_ms(&cluster).await?, after.lost_ms(&cluster).await?];
    say(format!("milliseconds that are missing from the classes that ended before, during and after it: {lost:?}"));
    // A recording begins when a node has taken it, which takes as long as a restart at most.
    ensure!(lost[0] <= RESTART_MS && lost[1] <= RESTART_MS && lost[2] <= 2 * RESTART_MS, "{lost:?}");
    for node in cluster.nodes() {
        ensure!(node.metric("plenary_recording_lost_parts_total").await? == 0, "{}", node.tail());
    }
    Ok(())
}
