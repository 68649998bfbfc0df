//! One account and its guests write as much as they can to three nodes with little memory. No node may die or pass its
//! limit, and a meeting of another tenant must go on. Afterwards an administrator deletes the account's meetings, and
//! the memory pressure must end. The nodes have their default rate limits and quotas.

mod bystanders;
mod writers;

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_tests::{Cluster, Rest, now, until};
use reqwest::Method;
use serde_json::json;
use tokio::time::{MissedTickBehavior, interval};

use bystanders::Bystanders;
use writers::Writers;

const NODES: usize = 3;
const GUESTS: usize = 24;

/// The memory of each node in megabytes.
const MEMORY_MB: u64 = 300;

const VISIT_INTERVAL: Duration = Duration::from_secs(1);

/// How many people visit the other tenant's meeting after the cluster has begun to refuse content.
const VISITS_UNDER_PRESSURE: usize = 6;

/// How long the writers may take to fill the memory.
const FILL_DEADLINE: Duration = Duration::from_mins(3);

/// The level of `plenary_memory_level` from which content is refused.
const HIGH: u64 = 2;

#[tokio::test(flavor = "multi_thread")]
async fn one_account_does_not_exhaust_the_memory_of_a_cluster() -> Result<()> {
    let settings = format!("[limits]\n[memory]\nlimit_mb = {MEMORY_MB}\n").leak();
    let cluster = Cluster::start_with(NODES, 1, settings).await?;
    let mut bystanders = Bystanders::meet(&cluster).await?;
    let writers = Writers::start(&cluster, GUESTS)?;
    let (began, mut ticks, mut under_pressure) = (now(), interval(VISIT_INTERVAL), 0);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while under_pressure < VISITS_UNDER_PRESSURE {
        ticks.tick().await;
        let responses = writers.responses();
        ensure!(began.elapsed() < FILL_DEADLINE, "the writers did not fill the memory: {responses:#?}");
        under_pressure += usize::from(responses.keys().any(|response| response.ends_with("MEMORY_LOW")));
        check_peaks(&cluster)?;
        bystanders.visit(&cluster).await.context("the other tenant's meeting was disturbed")?;
    }
    writers.stop().await;

    clean_up(&cluster).await?;
    until("the memory pressure ends", async || {
        for (number, node) in (1..).zip(cluster.nodes()) {
            let level = node.metric("plenary_memory_level").await?;
            ensure!(level < HIGH, "node {number} is at level {level} with {} KiB", node.process_status("RssAnon")?);
        }
        Ok(Some(()))
    })
    .await?;
    check_peaks(&cluster)
}

/// Fails if a node has died, or has ever passed the limit. As for the memory guard, the program's code does not count:
/// unoptimised, it would take a third of this small limit.
fn check_peaks(cluster: &Cluster) -> Result<()> {
    for (number, node) in (1..).zip(cluster.nodes()) {
        let kib = node.process_status("VmHWM").with_context(|| format!("node {number} has died:\n{}", node.tail()))?;
        let peak = kib.saturating_sub(node.process_status("RssFile")?) * 1024 / 1_000_000;
        ensure!(peak <= MEMORY_MB, "node {number} has used {peak} of {MEMORY_MB} MB");
    }
    Ok(())
}

/// Ends and deletes the meetings of the writing account as an administrator, largest first.
async fn clean_up(cluster: &Cluster) -> Result<()> {
    // Administrators take turns, so that none reaches the rate limit.
    let admin = |number: usize| -> Result<Rest> {
        let token = cluster.token_with_claims("default", &format!("admin{number}"), "Admin", "admin")?;
        Ok(cluster.node(1).rest()?.with_token(token))
    };
    for number in 0.. {
        let admin = admin(number)?;
        if !until("the largest meeting is deleted", async || delete_largest(&admin).await.map(Some)).await? {
            break;
        }
    }
    Ok(())
}

/// Returns false if there is no meeting left.
async fn delete_largest(admin: &Rest) -> Result<bool> {
    let largest = admin.get("/api/usage/meetings?limit=1").await?.success()?;
    let Some(id) = largest["data"][0]["meeting_id"].as_str() else { return Ok(false) };
    if largest["data"][0]["status"] == "live" {
        admin.post(&format!("/api/meeting/{id}/end"), json!({})).await?.success().context("end")?;
    }
    admin.send(Method::DELETE, &format!("/api/meeting/{id}"), None).await?.success().context("delete")?;
    Ok(true)
}
