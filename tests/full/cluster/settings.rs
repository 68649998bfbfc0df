//! Nodes that disagree about the settings that must be the same on every node.

use std::fs::OpenOptions;
use std::io::Write;

use anyhow::{Context, Result, ensure};
use plenary_tests::{Cluster, plenary, until};
use serde_json::json;
use tokio::process::Command;

const DAY_MS: i64 = 86_400_000;

const SECRET: &str = "a secret that only the operator may know";

/// Restarts a node with a retention period of one day and with an issuer.
async fn reconfigure(cluster: &mut Cluster, number: usize) -> Result<()> {
    let mut file = OpenOptions::new().append(true).open(cluster.node(number).folder().join("node.toml"))?;
    writeln!(file, "[retention]\nmeeting_days = 1\n[[auth.issuers]]\nsecret = {SECRET:?}")?;
    cluster.restart_with(number, &[]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn differing_settings_are_reported_and_stop_retention() -> Result<()> {
    // Node 1 is the only voter, so it leads and applies retention as soon as it has started.
    let (mut cluster, controls) = Cluster::start_with_fault_controls(2).await?;
    let path = format!("/api/meeting/{}", cluster.create_live_meeting().await?.id);
    cluster.host(1)?.post(&format!("{path}/end"), json!({})).await?.success()?;
    let token = cluster.node(1).command(&["token", "user", "--user", "host", "--minutes", "10000"]).await?;
    controls.iter().try_for_each(|control| control.set_clock_offset_ms(2 * DAY_MS))?;

    reconfigure(&mut cluster, 1).await?;
    let (node, other) = (cluster.node(1), cluster.node(2).ports().node);
    let difference = format!("`auth.issuers`, `retention.meeting_days` differ from node {other}");
    ensure!(node.log().lines().any(|line| line.contains("WARN") && line.contains(&difference)), "{}", node.tail());
    let (text, status) = (node.command(&["cluster", "status"]).await?, node.status().await?);
    ensure!(
        text.contains(&format!("warning: node 1: {difference}")) && text.contains("retention deletes nothing"),
        "{text}"
    );
    let warning = status["warnings"].get(0).context("a warning")?;
    ensure!(warning["node"] == 1 && warning["kind"] == "settings", "{warning}");
    let metrics = node.rest()?.text("/metrics").await?;
    ensure!(metrics.contains("plenary_settings_differing 2") && metrics.contains("plenary_retention_paused 1"));
    ensure!(![node.log(), text, status.to_string(), metrics].concat().contains(SECRET));
    let has_refused = async || Ok(node.log().contains("until all nodes report the same retention").then_some(()));
    until("retention has found the meeting and kept it", has_refused).await?;
    node.rest()?.with_token(&token).get(&path).await?.success()?;

    reconfigure(&mut cluster, 2).await?;
    until("the settings match", async || Ok(cluster.node(1).log().contains("match again").then_some(()))).await?;
    ensure!(cluster.node(1).status().await?["warnings"] == json!([]));
    // Restart the leader, because its next pass is ten minutes away. Node 2 must not register again meanwhile.
    cluster.kill(2);
    cluster.restart_with(1, &[]).await?;
    let host = cluster.node(1).rest()?.with_token(token);
    until("the meeting is deleted", async || Ok((host.get(&path).await?.status == 404).then_some(()))).await
}

#[tokio::test(flavor = "multi_thread")]
async fn joined_nodes_inherit_the_settings_of_the_oldest_member() -> Result<()> {
    let mut cluster = Cluster::start(1).await?;
    let file = cluster.node(1).folder().join("node.toml");
    let plain = std::fs::read_to_string(&file)?;
    reconfigure(&mut cluster, 1).await?;
    // Node 3 gets the settings from a node that has itself inherited them.
    cluster.add(1).await?;
    cluster.add(2).await?;
    let check = async |cluster: &Cluster, number: usize| {
        let file = cluster.node(number).folder().join("node.toml");
        let output = Command::new(plenary()?).args(["config", "check"]).arg(file).output().await?;
        anyhow::Ok(String::from_utf8(output.stdout)?)
    };
    let checked = check(&cluster, 3).await?;
    ensure!(checked.ends_with("inherited from the cluster: auth.issuers, retention.meeting_days\n"), "{checked}");
    ensure!(cluster.node(3).status().await?["warnings"] == json!([]));
    ensure!(!cluster.node(3).log().contains(SECRET));

    std::fs::write(&file, plain)?;
    cluster.restart_with(1, &[]).await?;
    for number in [2, 3] {
        let has_noticed = async || Ok(cluster.node(number).log().contains("restart this node to apply").then_some(()));
        until("the node has stored the change", has_noticed).await?;
        cluster.restart_with(number, &[]).await?;
        ensure!(check(&cluster, number).await?.ends_with("is valid\n"));
    }
    until("the settings match", async || Ok((cluster.node(1).status().await?["warnings"] == json!([])).then_some(())))
        .await
}
