//! People on nodes that can't reach each other draw on the same whiteboard, and their copies converge afterwards. Needs
//! root.

use anyhow::{Context, Result, ensure};
use plenary_tests::chaos::on_client_host;
use plenary_tests::faults::Cut;
use plenary_tests::{Cluster, Meeting, Signalling, until};
use serde_json::{Value, json};

const NODES: usize = 5;

/// Joins a meeting through a node, and opens a whiteboard.
async fn open(cluster: &Cluster, number: usize, meeting: &Meeting, whiteboard: &str) -> Result<Signalling> {
    let path = format!("/api/meeting/{}/join", meeting.id);
    let joined = cluster
        .node(number)
        .rest()?
        .post(&path, json!({"participant_name": format!("Artist {number}")}))
        .await?
        .success()?;
    let token = joined["data"]["access_token"].as_str().context("a room token")?;
    let mut artist = Signalling::join(cluster.node(number).ports().http, &meeting.id, token).await?;
    let opened = artist.request(json!({"type": "open_whiteboard", "whiteboard": whiteboard})).await?;
    ensure!(opened["type"] == "ok", "{opened}");
    artist.until(|frame| frame["type"] == "drawing").await?;
    Ok(artist)
}

async fn draw(artist: &mut Signalling, whiteboard: &str, id: &str) -> Result<()> {
    let element = json!({"id": id, "version": 1, "versionNonce": 1, "type": "rectangle"});
    let drawn = artist.request(json!({"type": "draw", "whiteboard": whiteboard, "elements": [element]})).await?;
    ensure!(drawn["type"] == "ok", "{drawn}");
    Ok(())
}

async fn sees(artist: &mut Signalling, id: &str) -> Result<Value> {
    let has = |frame: &Value| frame["elements"].as_array().into_iter().flatten().any(|element| element["id"] == id);
    artist.until(|frame| frame["type"] == "drawing" && has(frame)).await.with_context(|| format!("{id} is missing"))
}

/// Waits until a node has no connection to another one.
async fn until_apart(cluster: &Cluster, number: usize, other: usize) -> Result<()> {
    until(&format!("node {number} can't reach node {other}"), async || {
        let status = cluster.node(number).status().await?;
        let mut unreachable = status["unreachable"].as_array().into_iter().flatten();
        Ok(unreachable.any(|one| one["node"] == cluster.node(other).ports().node).then_some(()))
    })
    .await
}

#[test]
fn nodes_that_reach_each_other_again_exchange_drawings_without_a_quorum() -> Result<()> {
    on_client_host("drawings", NODES, async |lan| {
        let mut cluster = Cluster::start_on(lan, NODES, |_| Vec::new()).await?;
        until("all nodes vote", async || {
            let voters = cluster.node(1).status().await?["raft"]["voters"].as_array().map(Vec::len);
            Ok((voters == Some(NODES)).then_some(()))
        })
        .await?;
        let meeting = cluster.create_live_meeting().await?;
        let path = format!("/api/meeting/{}/whiteboards", meeting.id);
        let created = cluster.host(1)?.post(&path, json!({"shown": true})).await?.success()?;
        let whiteboard = created["data"]["id"].as_str().context("the whiteboard has no id")?;
        let mut ada = open(&cluster, 1, &meeting, whiteboard).await?;
        let mut bob = open(&cluster, 2, &meeting, whiteboard).await?;
        draw(&mut ada, whiteboard, "before").await?;
        sees(&mut bob, "before").await?;

        // Kill the majority, so that the directory can no longer store anything.
        (3..=NODES).for_each(|number| cluster.kill(number));
        lan.cut(&[(1, 2), (2, 1)].map(|(from, to)| Cut { from, to, share: 1.0 }))?;
        until_apart(&cluster, 1, 2).await?;
        until_apart(&cluster, 2, 1).await?;
        draw(&mut ada, whiteboard, "ada").await?;
        draw(&mut bob, whiteboard, "bob").await?;
        lan.cut(&[])?;
        sees(&mut ada, "bob").await?;
        sees(&mut bob, "ada").await?;
        Ok(())
    })
}
