//! Joins that are refused during a short outage leave no participant behind.

use std::time::Duration;

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use plenary_tests::bystanders::open_meeting;
use plenary_tests::{Cluster, DEFAULTS, Signalling, until};
use reqwest::Method;
use serde_json::json;
use tokio::time::interval;

#[tokio::test(flavor = "multi_thread")]
async fn a_join_that_commits_after_its_refusal_is_closed() -> Result<()> {
    let cluster = Cluster::start_with(3, 1, DEFAULTS).await?;
    let leader = cluster.leader_seen_by(1).await?;
    let (node, (meeting, host)) = (cluster.node(leader), open_meeting(&cluster, leader).await?);
    let (rest, path) = (node.rest()?, format!("/api/meeting/{}", meeting.id));
    let mut students = Vec::new();
    for name in ["Ada", "Bob", "Cyd"] {
        let joined = rest.post(&format!("{path}/join"), json!({"participant_name": name})).await?.success()?;
        let join = json!({"type": "join", "meeting": meeting.id, "token": joined["data"]["access_token"]});
        students.push((Signalling::open(node.ports().http).await?, join));
    }

    // The leader appends the sessions, but can't commit them before the followers are back.
    let followers = || (1..=3).filter(|number| *number != leader);
    followers().try_for_each(|number| cluster.pause(number))?;
    for number in followers() {
        let status = format!("/proc/{}/status", cluster.node(number).pid()?);
        until("the signal has arrived", async || {
            Ok(std::fs::read_to_string(&status)?.contains("T (stopped)").then_some(()))
        })
        .await?;
    }
    let replies = try_join_all(students.iter_mut().map(|(socket, join)| socket.request(join.take()))).await?;
    ensure!(replies.iter().all(|reply| reply["code"] == "NO_QUORUM"), "{replies:?}");
    drop(students);
    followers().try_for_each(|number| cluster.resume(number))?;

    let (host, people) = (rest.with_token(host), format!("{path}/participants"));
    // A user may send 100 requests a minute.
    let mut ticks = interval(Duration::from_secs(2));
    until("nobody counts as connected", async || {
        ticks.tick().await;
        // After a later write, the sessions have been committed or never will be.
        host.send(Method::PATCH, &path, Some(json!({"meeting_name": "Maths"}).to_string())).await?.success()?;
        Ok((host.get(&people).await?.success()?["data"]["connected_count"] == 0).then_some(()))
    })
    .await
}
