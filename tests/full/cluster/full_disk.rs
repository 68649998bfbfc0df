//! A cluster in which the leader's disk fills up, and then the disks of all nodes.

use anyhow::{Result, ensure};
use plenary_tests::{Cluster, Response, until};
use serde_json::json;

/// A node counts a volume of this size as nearly full below 50 MiB, and releases its reserve below 12.5 MiB.
const VOLUME_MIB: u64 = 400;

/// The space that remains on a nearly full volume.
const LEFT_MIB: u64 = 30;

async fn until_not_ready(cluster: &Cluster, number: usize) -> Result<Response> {
    let rest = cluster.node(number).rest()?;
    until("the node is not ready because of a disk", async || {
        let response = rest.get("/readyz").await?;
        let is_full = response.body["message"].as_str().is_some_and(|text| text.contains("nearly full"));
        Ok(is_full.then_some(response))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cluster_keeps_serving_while_one_node_has_disk_space() -> Result<()> {
    let (cluster, volumes) = Cluster::start_on_volumes(3, VOLUME_MIB).await?;
    let has_three_voters = async || Ok(cluster.node(3).status().await?["raft"]["voters"].get(2).map(drop));
    until("there are three voters", has_three_voters).await?;
    let path = format!("/api/meeting/{}/join", cluster.create_live_meeting().await?.id);
    let join = async |number: usize| cluster.node(number).rest()?.post(&path, json!({"participant_name": "Eve"})).await;
    let full = cluster.leader_seen_by(1).await?;
    let (node, other) = (cluster.node(full), full % 3 + 1);

    volumes[full - 1].fill_except(LEFT_MIB)?;
    ensure!(until_not_ready(&cluster, full).await?.status == 503);
    let warning = format!("warning: node {}: its disk is nearly full", node.ports().node);
    until("another node shows the warning", async || {
        Ok(cluster.node(other).command(&["cluster", "status"]).await?.contains(&warning).then_some(()))
    })
    .await?;
    ensure!(cluster.leader_seen_by(other).await? != full);
    cluster.until_ready(other).await?;
    for number in 1..=3 {
        join(number).await?.success()?;
    }
    ensure!(node.rest()?.text("/metrics").await?.contains("plenary_disk_nearly_full 1"));
    let folder = node.data_dir().display().to_string();
    ensure!(node.log().lines().any(|line| line.contains("nearly full") && line.contains(&folder)));

    for number in (1..=3).filter(|number| *number != full) {
        volumes[number - 1].fill_except(LEFT_MIB)?;
        until_not_ready(&cluster, number).await?;
    }
    let refused =
        until("changes are refused", async || Ok(Some(join(full).await?).filter(|one| one.status == 507))).await?;
    ensure!(
        refused.code() == "INSUFFICIENT_STORAGE" && !refused.body["message"].to_string().contains('/'),
        "{}",
        refused.body
    );

    volumes[full - 1].free()?;
    cluster.until_ready(full).await?;
    until("changes are accepted", async || Ok(join(other).await?.status.is_success().then_some(()))).await?;
    ensure!(cluster.leader_seen_by(other).await? == full, "only that node has space");
    ensure!(node.rest()?.text("/metrics").await?.contains("plenary_disk_nearly_full 0"));
    ensure!(!node.command(&["cluster", "status"]).await?.contains(&warning));
    Ok(())
}
