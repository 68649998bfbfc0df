//! A cluster whose time followed a wrong clock. `tests/scenarios/leader-clock.toml` covers a clock that other nodes
//! contradict.

use std::fs::OpenOptions;
use std::io::Write;

use anyhow::{Result, ensure};
use plenary_tests::{Cluster, now, say, until};
use serde_json::json;

const MINUTE_MS: i64 = 60_000;
const DAY_MS: i64 = 24 * 60 * MINUTE_MS;

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_whose_time_is_ahead_repairs_itself_when_the_clock_is_set() -> Result<()> {
    let (mut cluster, controls) = Cluster::start_with_fault_controls(1).await?;
    controls[0].set_clock_offset_ms(30 * MINUTE_MS)?;
    cluster.create_live_meeting().await?;
    let token = cluster.node(1).command(&["token", "--minutes", "10"]).await?;
    let refused = cluster.rejected_join(1, "early", &token).await?;
    ensure!(refused.contains("expired at"), "{refused}");

    controls[0].set_clock_offset_ms(0)?;
    let begin = now();
    let is_set_back = async || Ok(cluster.node(1).log().contains("it is set back").then_some(()));
    until("the time is set back", is_set_back).await?;
    cluster.add_with(1, &token).await?;
    say(format!("clocks: a node joined {} ms after the clock was set", begin.elapsed().as_millis()));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn retention_waits_after_a_start_with_a_clock_that_is_far_ahead() -> Result<()> {
    let (mut cluster, controls) = Cluster::start_with_fault_controls(1).await?;
    let path = format!("/api/meeting/{}", cluster.create_live_meeting().await?.id);
    cluster.host(1)?.post(&format!("{path}/end"), json!({})).await?.success()?;
    let mut file = OpenOptions::new().append(true).open(cluster.node(1).folder().join("node.toml"))?;
    writeln!(file, "[retention]\nmeeting_days = 30")?;
    controls[0].set_clock_offset_ms(400 * DAY_MS)?;
    cluster.restart_with(1, &[]).await?;
    until_logged(&cluster, "the clock may be wrong").await?;
    ensure!(cluster.node(1).command(&["cluster", "status"]).await?.contains("plenary cluster confirm-time"));

    controls[0].set_clock_offset_ms(0)?;
    until_logged(&cluster, "corrected or confirmed").await?;
    cluster.host(1)?.get(&path).await?.success()?;
    // A join needs a certificate that is not from the future.
    let second = cluster.add(1).await?;
    cluster.kill(second);

    controls[0].set_clock_offset_ms(400 * DAY_MS)?;
    let id = cluster.node(second).ports().node.to_string();
    cluster.node(1).command(&["cluster", "remove", &id, "--force"]).await?;
    cluster.restart_with(1, &[]).await?;
    ensure!(cluster.node(1).command(&["cluster", "confirm-time"]).await?.contains("retention continues"));
    until_logged(&cluster, "retention has deleted a meeting").await?;

    // The test's tokens are valid only at the real time.
    controls[0].set_clock_offset_ms(0)?;
    let admin = cluster.node(1).rest()?.with_token(cluster.token_with_claims("default", "root", "Root", "admin")?);
    let trail =
        until("the token is valid", async || admin.get("/api/audit").await?.success().map(Some)).await?.to_string();
    ensure!(["cluster.confirm_time", "meeting.delete", "Retention"].iter().all(|text| trail.contains(text)), "{trail}");
    Ok(())
}

async fn until_logged(cluster: &Cluster, text: &str) -> Result<()> {
    until(text, async || Ok(cluster.node(1).log().contains(text).then_some(()))).await
}
