//! Lets many people join and leave real nodes, and compares the nodes' resource usage before and after: memory, tasks,
//! threads and open files.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::{join_all, try_join_all};
use plenary_participant::{Options, Participant, Report, Video};
use plenary_protocol::SourceName;
use plenary_tests::{Cluster, Meeting, Node, now, until};
use reqwest::Method;
use serde_json::json;

const NODES: usize = 2;

/// The participants of each meeting, who are spread over the nodes.
const PEOPLE: usize = 10;

/// The meetings before the first measurement, since a node allocates some resources on first use.
const WARM_UP_MEETINGS: usize = 5;

/// The meetings between the measurements. A session takes about 200 KiB, so leaking them would far exceed the limit.
const MEETINGS: usize = 15;

/// How much a node's use of each resource may grow.
const MAX_GROWTH_PERCENT: u64 = 5;

/// The participants of each meeting who send audio and video. The others receive them.
const PUBLISHERS: usize = 2;

/// The number of concurrent REST requests while the nodes' caches are filled.
const CONCURRENT_REQUESTS: usize = 20;

/// The number and data size of the meetings used to fill a node's caches (16 MiB log, 4 MiB database).
const LARGE_MEETINGS: usize = 1_200;
const LARGE_BYTES: usize = 15_000;

/// One in this many participants disconnects without leaving properly.
const VANISHING: usize = 10;

/// The baseline is the lowest usage in this period, since a node releases resources with a delay.
const BASELINE_PERIOD: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// How long a participant may take to join, and then to receive media.
const TIMEOUT: Duration = Duration::from_secs(40);

const RESOURCES: [&str; 4] = ["KiB of data", "tasks", "threads", "open files"];

/// A node's use of each of the [`RESOURCES`].
type Usage = [u64; 4];

#[tokio::test(flavor = "multi_thread")]
async fn nodes_release_the_resources_of_people_who_have_left() -> Result<()> {
    let cluster = Cluster::start(NODES).await?;
    fill_caches(&cluster).await?;
    for _ in 0..WARM_UP_MEETINGS {
        meet(&cluster).await?;
    }
    let baselines = try_join_all(cluster.nodes().iter().map(baseline)).await?;
    for _ in 0..MEETINGS {
        meet(&cluster).await?;
    }
    for (number, baseline) in (1..).zip(baselines) {
        until(&format!("node {number} releases its resources"), async || {
            let current = usage(cluster.node(number)).await?;
            for ((resource, before), after) in RESOURCES.into_iter().zip(baseline).zip(current) {
                ensure!(100 * after <= (100 + MAX_GROWTH_PERCENT) * before, "{before} {resource} grew to {after}");
            }
            Ok(Some(()))
        })
        .await?;
    }
    Ok(())
}

/// Lets people join a new meeting, receive media and leave, and removes the meeting.
async fn meet(cluster: &Cluster) -> Result<()> {
    let meeting = cluster.create_live_meeting().await?;
    let people = try_join_all((0..PEOPLE).map(|index| Participant::join(options(cluster, &meeting, index)))).await?;
    let receives = |report: &Report| report.times.first_audio.is_some() && report.times.first_video.is_some();
    let receiving = people.iter().map(|one| one.wait_for(receives, TIMEOUT));
    try_join_all(receiving).await.context("a participant receives nothing")?;
    join_all(people.into_iter().enumerate().map(async |(index, participant)| {
        if index % VANISHING == VANISHING - 1 { participant.abort().await } else { participant.leave().await }
    }))
    .await;
    let (host, path) = (cluster.host(1)?, format!("/api/meeting/{}", meeting.id));
    host.post(&format!("{path}/end"), json!({})).await?.success()?;
    host.send(Method::DELETE, &path, None).await?.success().map(drop)
}

fn options(cluster: &Cluster, meeting: &Meeting, index: usize) -> Options {
    let options = cluster.participant_options(1 + index % NODES, meeting, &format!("Participant {index}"));
    let publish = if index < PUBLISHERS { vec![SourceName::Microphone, SourceName::Camera] } else { Vec::new() };
    let video = Video { bitrate: 100_000, frame_rate: 15, ..Video::default() };
    Options { publish, video, deadline: TIMEOUT, ..options }
}

/// Creates and deletes large meetings, so that growing caches don't look like a leak.
async fn fill_caches(cluster: &Cluster) -> Result<()> {
    let (host, text) = (cluster.host(1)?, "x".repeat(LARGE_BYTES));
    let large = json!({ "meeting_name": "Large", "meeting_type": "scheduled", "meeting_meta_data": { "text": text } });
    for _ in 0..LARGE_MEETINGS / CONCURRENT_REQUESTS {
        try_join_all((0..CONCURRENT_REQUESTS).map(async |_| {
            let created = host.post("/api/meeting", large.clone()).await?.success()?;
            let path = format!("/api/meeting/{}", created["data"]["id"].as_str().context("data.id")?);
            host.send(Method::DELETE, &path, None).await?.success()
        }))
        .await?;
    }
    Ok(())
}

async fn baseline(node: &Node) -> Result<Usage> {
    // A node first counts its tasks five seconds after its start, and a fast machine gets here sooner.
    until("the node has counted its tasks", async || Ok(node.metric("plenary_tasks").await.ok())).await?;
    // A node writes its rows to sled once it is idle. If that is the first time, sled's cache grows by 10 MB.
    until("the node's memory has stopped growing", async || {
        let (lowest, [memory, ..]) = (lowest_usage(node).await?, usage(node).await?);
        Ok((100 * memory <= 101 * lowest[0]).then_some(lowest))
    })
    .await
}

async fn lowest_usage(node: &Node) -> Result<Usage> {
    let (began, mut ticks, mut lowest) = (now(), tokio::time::interval(POLL_INTERVAL), [u64::MAX; 4]);
    while began.elapsed() < BASELINE_PERIOD {
        ticks.tick().await;
        let current = usage(node).await?;
        lowest = std::array::from_fn(|index| lowest[index].min(current[index]));
    }
    Ok(lowest)
}

async fn usage(node: &Node) -> Result<Usage> {
    let memory = node.process_status("RssAnon")? + node.process_status("VmSwap")?;
    let files = std::fs::read_dir(format!("/proc/{}/fd", node.pid()?))?.count() as u64;
    Ok([memory, node.metric("plenary_tasks").await?, node.process_status("Threads")?, files])
}
