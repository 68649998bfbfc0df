//! Nodes that all start with the same command form one cluster, keep it when they lose their data, and leave it safely.

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Context, Result};
use futures_util::future::try_join_all;
use plenary_tests::{Cluster, Signalling, until};
use reqwest::Method;
use serde_json::{Value, json};

const SECRET: &str = "PLENARY__BOOTSTRAP__SECRET";

fn launch(cluster: &mut Cluster, numbers: &[usize]) -> Result<()> {
    numbers.iter().try_for_each(|number| cluster.launch(*number, &[]))
}

/// Waits until node `number` says that it waits for this reason, and checks that it has not created a cluster.
async fn until_waiting(cluster: &Cluster, number: usize, reason: &str) -> Result<()> {
    let node = cluster.node(number);
    until(reason, async || Ok(node.log().contains(reason).then_some(()))).await.with_context(|| node.tail())?;
    assert!(!node.data_dir().join("identity").exists(), "{}", node.tail());
    Ok(())
}

/// Waits until the cluster consists of exactly these nodes, and has this many voters.
async fn until_members(cluster: &Cluster, numbers: &[usize], voters: usize) -> Result<()> {
    let wanted: BTreeSet<u64> = numbers.iter().map(|number| cluster.node(*number).ports().node).collect();
    until(&format!("the members are {wanted:?}, with {voters} voters"), async || {
        let status = cluster.node(numbers[0]).admin_request(&json!("status")).await?;
        let ids = |list: &str| status["raft"][list].as_array().into_iter().flatten().filter_map(Value::as_u64);
        let members: BTreeSet<u64> = ids("voters").chain(ids("learners")).collect();
        anyhow::ensure!(members == wanted && ids("voters").count() == voters, "{}", status["raft"]);
        Ok(Some(()))
    })
    .await
}

fn lose_data(cluster: &mut Cluster, number: usize) -> Result<()> {
    cluster.kill(number);
    Ok(fs::remove_dir_all(cluster.node(number).data_dir())?)
}

#[tokio::test(flavor = "multi_thread")]
async fn replicas_form_one_cluster_and_keep_it_when_the_first_loses_its_data() -> Result<()> {
    let mut cluster = Cluster::of_replicas(3, 3)?;
    let third = cluster.node(3).control_address();
    launch(&mut cluster, &[2, 1])?;
    until_waiting(&cluster, 1, &format!("{third} does not respond")).await?;

    let secret = cluster.set_variable(3, SECRET, "another secret, which is long enough").context("a secret")?;
    launch(&mut cluster, &[3])?;
    until_waiting(&cluster, 1, &format!("{third} has another `bootstrap.secret`")).await?;
    until_waiting(&cluster, 2, "may bootstrap").await?;

    cluster.kill(1);
    cluster.kill(3);
    cluster.set_variable(3, SECRET, &secret);
    launch(&mut cluster, &[3, 1])?;
    cluster.until_replicas_are_ready(&[1, 2, 3]).await?;
    until_members(&cluster, &[1, 2, 3], 3).await?;
    let meeting = cluster.create_live_meeting().await?;

    lose_data(&mut cluster, 1)?;
    // A join that an election interrupts ends the process, and this test has no service manager to restart it.
    until("another node leads", async || Ok((cluster.leader_seen_by(2).await? != 1).then_some(()))).await?;
    launch(&mut cluster, &[1])?;
    cluster.until_replicas_are_ready(&[1]).await?;
    cluster.until_known(1, &meeting).await?;
    until_members(&cluster, &[1, 2, 3], 3).await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_only_initial_node_does_not_bootstrap_beside_a_later_one() -> Result<()> {
    let mut cluster = Cluster::of_replicas(2, 1)?;
    launch(&mut cluster, &[2, 1])?;
    cluster.until_replicas_are_ready(&[1, 2]).await?;

    let (first, second) = (cluster.node(1).control_address(), cluster.node(2).control_address());
    lose_data(&mut cluster, 1)?;
    // The first node was the only voter, so the second can't admit it again.
    until("node 2 has no quorum", async || Ok(cluster.node(2).status().await?["problem"].as_str().map(drop))).await?;
    cluster.set_variable(1, "PLENARY__CONTROL__PEERS", &format!("{first},{second}"));
    launch(&mut cluster, &[1])?;
    until_waiting(&cluster, 1, &format!("{second} belongs to a cluster")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_that_leave_simultaneously_keep_the_quorum_and_the_files_and_can_return() -> Result<()> {
    let mut cluster = Cluster::of_replicas(4, 1)?;
    launch(&mut cluster, &[1, 2, 3, 4])?;
    cluster.until_replicas_are_ready(&[1, 2, 3, 4]).await?;
    until_members(&cluster, &[1, 2, 3, 4], 3).await?;
    let meeting = cluster.create_live_meeting().await?;
    let (host, path) = (cluster.host(1)?, format!("/api/meeting/{}", meeting.id));
    let joined = host.post(&format!("{path}/join"), json!({})).await?.success()?;
    let token = joined["data"]["access_token"].as_str().context("a room token")?;
    let _present = Signalling::join(cluster.node(1).ports().http, &meeting.id, token).await?;
    let mut files = Vec::new();
    for number in [2, 3, 4, 2, 3, 4] {
        let upload = cluster.host(number)?.request(Method::POST, &format!("{path}/files?name=notes.txt"));
        let upload = upload.header("plenary-consistency", "linearizable").body("notes");
        let stored: Value = upload.send().await?.error_for_status()?.json().await?;
        files.push(format!("{path}/files/{}", stored["data"]["files"][0]["id"].as_str().context("an id")?));
    }

    try_join_all([2, 3, 4].map(|number| cluster.node(number).command(&["node", "leave"]))).await?;
    for number in [2, 3, 4] {
        cluster.until_ended(number).await?;
    }
    until_members(&cluster, &[1], 1).await?;
    for file in files {
        assert_eq!(host.request(Method::GET, &file).send().await?.error_for_status()?.text().await?, "notes");
    }

    // Node 3 now looks like a node that was removed while it was down.
    fs::remove_file(cluster.node(3).data_dir().join("identity/removed"))?;
    launch(&mut cluster, &[2, 3])?;
    cluster.until_replicas_are_ready(&[2, 3]).await?;
    until_members(&cluster, &[1, 2, 3], 3).await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_only_voter_can_leave() -> Result<()> {
    let mut cluster = Cluster::start(2).await?;
    cluster.node(1).command(&["node", "leave"]).await?;
    cluster.until_ended(1).await?;
    until_members(&cluster, &[2], 1).await?;
    cluster.live_meeting_on(2).await?;
    let refused = cluster.node(2).command(&["node", "leave"]).await.expect_err("the last node left").to_string();
    assert!(refused.contains("no other node could take over"), "{refused}");
    Ok(())
}
