//! Slow syncs on all nodes make joins slow, and nothing else.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use plenary_tests::bystanders::{Bystanders, open_meeting};
use plenary_tests::{Cluster, DEFAULTS, Rest, Signalling, now, say};
use serde_json::json;

const JOINS: u32 = 12;
const JOIN_INTERVAL: Duration = Duration::from_millis(330);

#[tokio::test(flavor = "multi_thread")]
async fn joins_through_every_node_are_stored_once_and_a_new_node_catches_up() -> Result<()> {
    let (mut cluster, disks) = Cluster::start_disturbable(3, DEFAULTS, None).await?;
    let (bystanders, epochs) = (Bystanders::start(&cluster).await?, cluster.node(1).epochs().await?);
    let (meeting, token) = open_meeting(&cluster, 1).await?;
    let nodes: Vec<_> = cluster.nodes().iter().map(|node| node.ports().http).collect();
    let join = async |number: u32| {
        tokio::time::sleep(JOIN_INTERVAL * number).await;
        let (node, began) = (nodes[number as usize % 3], now());
        let (path, body) = (format!("/api/meeting/{}/join", meeting.id), json!({"participant_name": "Ada"}));
        let access = Rest::new(node)?.post(&path, body).await?.success()?;
        let mut socket = Signalling::open(node).await?;
        let request = json!({"type": "join", "meeting": meeting.id, "token": access["data"]["access_token"]});
        let reply = socket.request(request).await?;
        ensure!(reply["type"] == "joined", "{reply}");
        Ok((began.elapsed(), socket))
    };
    let last_log =
        async |cluster: &Cluster| cluster.node(1).status().await?["raft"]["last_log"].as_u64().context("last_log");
    let mut joined = Vec::new();
    for sync_ms in [300, 1_000] {
        disks.iter().try_for_each(|disk| disk.set_sync_delay_ms(sync_ms))?;
        let before = last_log(&cluster).await?;
        joined.extend(try_join_all((0..JOINS).map(&join)).await?);
        let (entries, longest) = (last_log(&cluster).await? - before, joined.iter().map(|(time, _)| *time).max());
        say(format!("syncs of {sync_ms} ms: {JOINS} joins in {entries} entries, the slowest in {longest:.1?}"));
        // A join has two entries. Each node may also report its health and the quality of its calls.
        ensure!(entries <= u64::from(2 * JOINS + 9), "retries were appended");
    }
    let listed = cluster
        .node(1)
        .rest()?
        .with_token(token)
        .get(&format!("/api/meeting/{}/participants?limit=100", meeting.id))
        .await?;
    let listed = listed.success()?.to_string();
    ensure!(listed.matches(r#""Ada""#).count() == joined.len(), "each is stored once: {listed}");
    ensure!(cluster.node(1).epochs().await? == epochs, "a node was declared down");

    tokio::select! {
        added = cluster.add(2) => drop(added?),
        traffic = try_join_all((0..1_000).map(&join)) => anyhow::bail!("the traffic has ended: {:?}", traffic.err()),
    }
    bystanders.check(None).await.map(drop)
}
