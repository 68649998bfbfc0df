//! The eighth node gets the log through the replication tree, and serves like any other while its feeder hangs.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_tests::history::Consistency;
use plenary_tests::{Cluster, now, report_duration, until};
use reqwest::{Method, StatusCode};
use serde_json::json;

const FED: usize = 8;

#[tokio::test(flavor = "multi_thread")]
async fn a_fed_node_writes_reads_and_revokes_while_its_feeder_hangs() -> Result<()> {
    let cluster = Cluster::start(FED).await?;
    until("all nodes know all roles and loads", async || {
        for node in cluster.nodes() {
            let status = node.status().await?;
            let lists = [&status["raft"]["voters"], &status["raft"]["learners"], &status["loads"]];
            ensure!(lists.map(|list| list.as_array().map_or(0, Vec::len)) == [5, 3, FED], "{status}");
        }
        Ok(Some(()))
    })
    .await?;
    let token = cluster.token_with_claims("default", "root", "Root", "admin")?;
    let (fed, leader) = (cluster.node(FED), cluster.node(cluster.leader_seen_by(FED).await?));
    let (on_fed, on_leader) = (fed.rest()?.with_token(&token), leader.rest()?.with_token(&token));
    let key = on_fed.post("/api/keys", json!({ "name": "Script", "user_id": "ada" })).await?.success()?["data"].take();
    let script = on_fed.with_token(key["key"].as_str().context("data.key")?);
    script.get("/api/meeting").await?.success()?;

    let (feeder, epoch) = (fed.metric("plenary_raft_feeder").await?, fed.status().await?["epoch"].take());
    ensure!(feeder != leader.ports().node, "the leader feeds nobody");
    let hanging = (1..FED).find(|number| cluster.node(*number).ports().node == feeder).context("it has no feeder")?;
    cluster.pause(hanging)?;
    let paused = now();
    let path = format!("/api/keys/{}", key["id"].as_str().context("data.id")?);
    on_leader.send(Method::DELETE, &path, None).await?.success()?;
    on_fed.read("/api/meeting", Consistency::Linearizable).await?.success()?;
    ensure!(script.get("/api/meeting").await?.status == StatusCode::UNAUTHORIZED, "the key still works");
    report_duration("a revocation has bypassed a hanging feeder", paused.elapsed(), Duration::from_secs(1));

    cluster.live_meeting_on(FED).await?;
    ensure!(![0, feeder].contains(&fed.metric("plenary_raft_feeder").await?), "it must have another feeder");
    ensure!(fed.status().await?["epoch"] == epoch, "the fed node was declared down");
    cluster.resume(hanging)
}
