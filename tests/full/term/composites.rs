//! Eight recorded classes end together, while one node is short of disk, one has no ffmpeg, and one is killed.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use plenary_participant::{Options, Participant};
use plenary_tests::{Cluster, DEADLINE, HostOptions, Meeting, Volume, clip, until, until_within};
use serde_json::{Value, json};

const CLASSES: usize = 8;

/// The node of all people. It has no ffmpeg.
const STEADY: usize = 2;

fn with_variable(name: &str, value: &Path) -> HostOptions {
    HostOptions { environment: vec![(name.to_owned(), value.display().to_string())], ..HostOptions::default() }
}

/// A recorded class with a teacher who sends a tone.
async fn start_class(cluster: &Cluster, token: &str) -> Result<(Meeting, Participant)> {
    let (meeting, host) = (cluster.create_live_meeting().await?, cluster.host(STEADY)?);
    let clips = Path::new(env!("CARGO_MANIFEST_DIR")).join("browser/clips");
    let clip = Some(Arc::new(clip(&clips.join("red.ivf"), &clips.join("tone.opus"))?));
    let mut options = cluster.participant_options(STEADY, &meeting, "Ada");
    options.publish.truncate(1);
    let teacher = Participant::join(Options { clip, user_token: Some(token.to_owned()), ..options }).await?;
    let path = format!("/api/meeting/{}/recordings", meeting.id);
    host.with_token(token.to_owned()).post(&format!("{path}/consent"), json!({"consent": true})).await?.success()?;
    host.post(&format!("{path}/start"), json!({})).await?.success()?;
    Ok((meeting, teacher))
}

async fn recording(cluster: &Cluster, meeting: &Meeting) -> Result<Value> {
    let path = format!("/api/meeting/{}/recordings", meeting.id);
    Ok(cluster.host(STEADY)?.get(&path).await?.success()?["data"]["recordings"][0].take())
}

/// The queue of composites, as the operator sees it.
async fn queue(cluster: &Cluster) -> Result<Value> {
    let admin = cluster.host(STEADY)?.with_token(cluster.token_with_claims("default", "root", "Root", "admin")?);
    let queues = admin.get("/api/jobs?all_tenants=true").await?.success()?;
    let mut queues = queues["data"].as_array().into_iter().flatten();
    queues.find(|one| one["queue"] == "composites").cloned().context("the queue of composites")
}

/// Whether a process has its working folder inside this one, as ffmpeg has.
fn is_worked_in(folder: &Path) -> Result<bool> {
    let mut folders = std::fs::read_dir("/proc")?.flatten().filter_map(|one| one.path().join("cwd").read_link().ok());
    Ok(folders.any(|working| working.starts_with(folder)))
}

#[tokio::test(flavor = "multi_thread")]
async fn every_composite_is_made_although_nodes_lack_space_or_ffmpeg_or_die() -> Result<()> {
    let (empty, small) = (tempfile::tempdir()?, tempfile::tempdir()?);
    let disk = Volume::in_memory(small.path(), 64)?;
    // The node stays in service, because its log is on another disk.
    disk.fill_except(8)?;
    let (without_ffmpeg, without_space) =
        (with_variable("PATH", empty.path()), with_variable("PLENARY__STORAGE__FOLDER", small.path()));
    let hosts = [HostOptions::default(), without_ffmpeg, without_space, HostOptions::default()];
    let mut cluster = Cluster::start_on_hosts(hosts).await?;
    let token = cluster.user_token("ada").await?;
    let classes = try_join_all((0..CLASSES).map(|_| start_class(&cluster, &token))).await?;
    for (meeting, _) in &classes {
        let has_sound =
            async || Ok((recording(&cluster, meeting).await?["duration_seconds"].as_u64() > Some(3)).then_some(()));
        until("the class has lasted some seconds", has_sound).await?;
    }
    let host = cluster.host(STEADY)?;
    let paths: Vec<String> = classes.iter().map(|(meeting, _)| format!("/api/meeting/{}/end", meeting.id)).collect();
    for response in try_join_all(paths.iter().map(|path| host.post(path, json!({})))).await? {
        response.success()?;
    }

    let folders = [1, 4].map(|number| (number, cluster.node(number).data_dir()));
    let composes = |(_, folder): &&(usize, PathBuf)| is_worked_in(folder).unwrap_or(false);
    let (victim, folder) =
        until("a healthy node composes", async || Ok(folders.iter().find(composes).cloned())).await?;
    cluster.kill(victim);
    until("ffmpeg has ended with its node", async || Ok((!is_worked_in(&folder)?).then_some(()))).await?;

    // Bars lapse, so the two need not be listed at the same time.
    let mut bars = String::new();
    until("the operator has seen both faults", async || {
        bars += &queue(&cluster).await?["barred_nodes"].to_string();
        Ok((bars.contains("ffmpeg is missing") && bars.contains("nearly full")).then_some(()))
    })
    .await?;
    for (meeting, _) in &classes {
        let result = until_within(DEADLINE * 5, "the composite has a result", async || {
            let composition = recording(&cluster, meeting).await?["composition"].take();
            Ok(matches!(composition["status"].as_str(), Some("ready" | "failed")).then_some(composition))
        })
        .await?;
        ensure!(result["status"] == "ready", "{result}");
    }
    let queue = queue(&cluster).await?;
    ensure!(queue["waiting"] == 0 && queue["failed"] == 0, "{queue}");
    Ok(())
}
