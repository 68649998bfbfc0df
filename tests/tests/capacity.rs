//! Exactly `max_participants` can join a meeting, however many try at the same time and through whichever nodes. The
//! others get an error that says why. Hosts get in anyway, and are told of refusals on other nodes.

use anyhow::{Context, Result, ensure};
use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use plenary_tests::{Cluster, DEADLINE, RETRY_AFTER, Signalling, now, say, setting, until};
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::sleep;

const CAPACITY: usize = 10;
const GUESTS: usize = 200;

#[tokio::test(flavor = "multi_thread")]
async fn exactly_max_participants_can_join_concurrently() -> Result<()> {
    let cluster = Cluster::start(3).await?;
    let host = cluster.host(1)?;
    for round in 1..=setting("ROUNDS", 3) {
        let request = json!({"meeting_name": "Full", "guests_allowed": true, "max_participants": CAPACITY});
        let id =
            host.post("/api/meeting", request).await?.success()?["data"]["id"].as_str().context("an id")?.to_owned();
        let path = format!("/api/meeting/{id}");
        host.post(&format!("{path}/start"), json!({})).await?.success()?;
        let tokens = join_all((0..GUESTS).map(|guest| request_token(&cluster, &id, guest))).await;
        let tokens = tokens.into_iter().collect::<Result<Vec<_>>>()?;
        let joins = tokens.iter().enumerate().map(|(guest, token)| join(&cluster, &id, guest, token));
        let mut joins: FuturesUnordered<_> = joins.collect();
        let mut present = JoinSet::new();
        while let Some(joined) = joins.next().await {
            if let Some(mut signalling) = joined? {
                // Keep answering pings, or the participant counts as gone and frees capacity for others.
                present.spawn(async move { while signalling.receive().await.is_some() {} });
            }
        }
        let count = present.len();
        let list = host.get(&format!("{path}/participants")).await?.success()?;
        ensure!(
            count == CAPACITY && list["data"]["connected_count"] == CAPACITY,
            "round {round}: {count} have joined: {list}"
        );
        // Wait, since a node learns with a short delay of joins through other nodes.
        let last = cluster.host(GUESTS % 3 + 1)?;
        until("the last node counts everybody", async || {
            let list = last.get(&format!("{path}/participants")).await?.success()?;
            Ok((list["data"]["connected_count"] == CAPACITY).then_some(()))
        })
        .await?;
        let rejected = request_token(&cluster, &id, GUESTS).await;
        ensure!(
            format!("{rejected:?}").contains("MEETING_FULL"),
            "a later request must be rejected immediately: {rejected:?}"
        );
        check_host(&cluster, &id).await?;
        say(format!("round {round}: {count} of {GUESTS} have joined"));
        host.post(&format!("{path}/end"), json!({})).await?.success()?;
    }
    Ok(())
}

/// Joins a full meeting as its host on node 1, and waits until node 2 reports a refusal there.
async fn check_host(cluster: &Cluster, meeting: &str) -> Result<()> {
    let joined = cluster.host(1)?.post(&format!("/api/meeting/{meeting}/join"), json!({})).await?.success()?;
    let token = joined["data"]["access_token"].as_str().context("no token")?;
    let mut host = Signalling::join(cluster.node(1).ports().http, meeting, token).await?;
    let other = cluster.host(2)?;
    until("node 2 knows of the host", async || {
        let list = other.get(&format!("/api/meeting/{meeting}/participants")).await?.success()?;
        Ok((list["data"]["connected_count"] == CAPACITY + 1).then_some(()))
    })
    .await?;
    ensure!(request_token(cluster, meeting, 1).await.is_err(), "the meeting is full");
    let notice = host.until(|frame| frame["type"] == "meeting_full").await?;
    ensure!(notice["max_participants"] == CAPACITY, "{notice}");
    Ok(())
}

/// Requests a room token from one of the nodes, which rejects it once the meeting is full. Waits while the cluster has no quorum.
async fn request_token(cluster: &Cluster, meeting: &str, guest: usize) -> Result<String> {
    let request = json!({"participant_name": format!("Guest {guest}")});
    let path = format!("/api/meeting/{meeting}/join");
    let rest = cluster.node(guest % 3 + 1).rest()?;
    let deadline = now() + DEADLINE;
    let mut response = rest.post(&path, request.clone()).await?;
    while response.code() == "NO_QUORUM" && now() < deadline {
        sleep(RETRY_AFTER).await;
        response = rest.post(&path, request.clone()).await?;
    }
    let response = response.success()?;
    Ok(response["data"]["access_token"].as_str().context("no token")?.to_owned())
}

/// Joins with the token. Returns `None` if the meeting is full.
async fn join(cluster: &Cluster, meeting: &str, guest: usize, token: &str) -> Result<Option<Signalling>> {
    let node = cluster.node(guest % 3 + 1).ports().http;
    let (signalling, reply) = Signalling::request_join(node, meeting, token).await?;
    ensure!(reply["type"] == "joined" || reply["code"] == "MEETING_FULL", "{reply}");
    Ok((reply["type"] == "joined").then_some(signalling))
}
