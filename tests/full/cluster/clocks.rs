//! A cluster whose time followed a wrong clock. `tests/scenarios/leader-clock.toml` covers a clock that other nodes
//! contradict.

use anyhow::{Result, ensure};
use plenary_tests::{Cluster, now, say, until};

const MINUTE_MS: i64 = 60_000;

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
