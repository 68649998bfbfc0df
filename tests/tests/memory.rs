//! A node that is short of memory warns and stops new content, but not calls and administration. `faults::quotas`
//! reaches the limit by writing; here the limit is lowered instead, which is much faster.

use anyhow::Result;
use plenary_participant::Ticket;
use plenary_tests::{Cluster, Signalling, until};
use reqwest::Method;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn a_node_above_its_limit_warns_and_refuses_content_until_it_has_more_memory() -> Result<()> {
    let mut cluster = Cluster::start_with(1, 1, "[memory]\nlimit_mb = 99999\n").await?;
    let meeting = cluster.create_live_meeting().await?;
    let file = cluster.node(1).folder().join("node.toml");
    let enough = std::fs::read_to_string(&file)?;
    std::fs::write(&file, enough.replace("limit_mb = 99999", "limit_mb = 1"))?;
    cluster.kill(1);
    cluster.restart(1).await?;

    let (node, host, new) = (cluster.node(1), cluster.host(1)?, json!({"meeting_name": "One more"}));
    until("new meetings are refused", async || {
        Ok((host.post("/api/meeting", new.clone()).await?.code() == "MEMORY_LOW").then_some(()))
    })
    .await?;
    assert!(node.log().contains("running out of memory"));
    assert!(node.command(&["cluster", "status"]).await?.contains("of 1 MB used"));
    assert!(node.rest()?.text("/metrics").await?.contains("plenary_memory_level 3"));

    let ticket = Ticket::request(&cluster.participant_options(1, &meeting, "Guest")).await?;
    Signalling::join(node.ports().http, &meeting.id, &ticket.token).await?;
    let admin = node.rest()?.with_token(cluster.token_with_claims("default", "root", "Root", "admin")?);
    let path = format!("/api/meeting/{}", meeting.id);
    admin.post(&format!("{path}/end"), json!({})).await?.success()?;
    admin.send(Method::DELETE, &path, None).await?.success()?;

    std::fs::write(&file, enough)?;
    cluster.kill(1);
    cluster.restart(1).await?;
    cluster.create_live_meeting().await?;
    Ok(())
}
