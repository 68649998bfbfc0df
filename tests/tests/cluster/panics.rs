//! A bug in one feature's command costs that command, and nothing else. Only a debug build can have it planted.

use anyhow::{Result, ensure};
use plenary_tests::bystanders::Bystanders;
use plenary_tests::{Cluster, HostOptions, until};
use serde_json::{Value, json};

const PLANTED: &str = "PLANTED_PANIC";

/// Waits until every node lists these meetings and polls. A node that lags gets the time to catch up.
async fn until_all_show(cluster: &Cluster, paths: &[String], expected: &[Value]) -> Result<()> {
    until("all nodes show the same", async || {
        for number in 1..=3 {
            let shown = read(cluster, number, paths).await?;
            ensure!(shown == expected, "node {number} shows {shown:?} instead of {expected:?}");
        }
        Ok(Some(()))
    })
    .await
}

async fn read(cluster: &Cluster, number: usize, paths: &[String]) -> Result<Vec<Value>> {
    let mut shown = Vec::new();
    for path in paths {
        shown.push(cluster.host(number)?.get(path).await?.success()?["data"].take());
    }
    Ok(shown)
}

/// Kills all nodes, and starts them with a panic planted in this kind of command.
async fn restart_all(cluster: &mut Cluster, kind: &str) -> Result<()> {
    (1..=3).for_each(|number| cluster.kill(number));
    for number in 1..=3 {
        cluster.set_variable(number, PLANTED, kind);
        cluster.launch(number, &[])?;
    }
    for number in 1..=3 {
        cluster.until_ready(number).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn three_nodes_keep_their_calls_and_their_state_when_a_command_panics() -> Result<()> {
    let environment = vec![(PLANTED.to_owned(), "Poll.Create".to_owned())];
    let mut cluster = Cluster::start_on_hosts(vec![HostOptions { environment, ..HostOptions::default() }; 3]).await?;
    cluster.expect_errors();
    let calls = Bystanders::start(&cluster).await?;
    let polls = format!("/api/meeting/{}/polls", cluster.create_live_meeting().await?.id);
    let poll = json!({"question": "Tea?", "options": ["yes", "no"]});
    let epochs = cluster.node(1).epochs().await?;

    let mut paths = vec![polls.clone()];
    for number in 1..=3 {
        let rejected = cluster.host(number)?.post(&polls, poll.clone()).await?;
        ensure!(rejected.status == 500 && rejected.body.to_string().contains("nothing was changed"), "{rejected:?}");
        let later = json!({"meeting_name": "Later", "meeting_type": "instant"});
        let created = cluster.host(number)?.post("/api/meeting", later).await?.success()?;
        paths.push(format!("/api/meeting/{}", created["data"]["id"].as_str().unwrap_or_default()));
    }
    calls.check(None).await?;
    ensure!(cluster.node(1).epochs().await? == epochs, "a node has failed");
    let expected = read(&cluster, 3, &paths).await?;
    ensure!(expected[0]["polls"] == json!([]), "a poll was created: {}", expected[0]);
    until_all_show(&cluster, &paths, &expected).await?;

    let mut counted = 0;
    for node in cluster.nodes() {
        counted += node.metric("plenary_directory_panics_total").await?;
    }
    ensure!(counted == 3, "the metric has counted {counted} panics");
    let report = cluster.node(2).admin_request(&"doctor".into()).await?.to_string();
    ensure!(report.contains("has rejected 3 command(s) of the kind Poll.Create"), "{report}");
    drop(calls);

    restart_all(&mut cluster, "Poll.Create").await?;
    until_all_show(&cluster, &paths, &expected).await?;

    // Without the bug and without their rows, the nodes apply their whole logs again.
    for number in 1..=3 {
        cluster.kill(number);
        std::fs::remove_dir_all(cluster.node(number).data_dir().join("raft/raft.sled"))?;
    }
    restart_all(&mut cluster, "").await?;
    until_all_show(&cluster, &paths, &expected).await?;
    cluster.host(1)?.post(&polls, poll).await?.success()?;
    Ok(())
}
