//! The cluster's keys are replaced under a call, and the data folder of a lost node is worthless afterwards.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use plenary_participant::{Participant, Report, SlotKind};
use plenary_tests::{
    CertificateAuthority, Cluster, DEADLINE, Meeting, Signalling, Validity, connect, rejection_with, until,
};
use serde_json::{Value, json};

const CONTROL: &str = "plenary-control/1";
const MEDIA: &str = "plenary-media/1";

/// Runs the command on node `on`, with the fingerprints of the nodes `others`.
async fn replace_keys(cluster: &Cluster, on: usize, others: &[usize], grace: &str) -> Result<String> {
    let mut fingerprints = Vec::new();
    for number in others {
        fingerprints.push(cluster.node(*number).command(&["cluster", "fingerprint"]).await?);
    }
    let mut arguments = vec!["cluster", "replace-keys", "--grace", grace];
    arguments.extend(fingerprints.iter().map(String::as_str));
    cluster.node(on).command(&arguments).await
}

/// Checks that the command refuses to run, and says `why` about node `number`.
async fn is_refused(cluster: &Cluster, number: usize, why: &str) -> Result<()> {
    let text = replace_keys(cluster, 1, &[2], "0").await.err().context("the keys were replaced")?.to_string();
    let node = format!("node {} ", cluster.node(number).ports().node);
    ensure!(text.lines().any(|line| line.contains(&node) && line.contains(why)), "{text}");
    Ok(())
}

async fn until_three_voters(cluster: &Cluster) -> Result<()> {
    until("there are three voters, and the cluster version is raised", async || {
        let status = cluster.node(1).admin_request(&json!("status")).await?;
        let is_ready = status["raft"]["voters"].as_array().is_some_and(|voters| voters.len() == 3);
        Ok((is_ready && status["cluster_version"].as_u64() >= Some(3)).then_some(()))
    })
    .await
}

async fn remove(cluster: &Cluster, number: usize) -> Result<()> {
    let id = cluster.node(number).ports().node;
    cluster.node(1).command(&["cluster", "remove", &id.to_string(), "--force"]).await?;
    until(&format!("node {number} does not vote"), async || {
        let status = cluster.node(1).admin_request(&json!("status")).await?;
        Ok((!status["raft"]["voters"].as_array().context("voters")?.contains(&json!(id))).then_some(()))
    })
    .await
}

async fn hears(who: &Participant, from: &Participant) -> Result<Report> {
    let frames = |report: &Report| report.frames_from(from.publisher(), SlotKind::Audio);
    let before = frames(&who.report().await);
    who.wait_for(|report| frames(report) > before + 10, DEADLINE).await.context("no audio arrives")
}

/// Whether node `number` accepts a user token.
async fn accepts(cluster: &Cluster, number: usize, token: &str) -> Result<bool> {
    let status = cluster.node(number).rest()?.with_token(token).get("/api/me").await?.status;
    ensure!(status.is_success() || status == 401, "{status}");
    Ok(status.is_success())
}

async fn room_token(cluster: &Cluster, meeting: &Meeting) -> Result<String> {
    let joined = cluster.host(1)?.post(&format!("/api/meeting/{}/join", meeting.id), json!({"name": "Cyd"})).await?;
    Ok(joined.success()?["data"]["access_token"].as_str().context("access_token")?.to_owned())
}

/// Whether a file in a folder or its subfolders contains a text. Unoptimised test code would search for much longer.
fn contains(folder: &Path, text: &str) -> Result<bool> {
    Ok(std::process::Command::new("grep").args(["-rqF", text]).arg(folder).status()?.success())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_continues_and_the_folder_of_a_lost_node_becomes_worthless() -> Result<()> {
    let mut cluster = Cluster::start(3).await?;
    until_three_voters(&cluster).await?;
    let meeting = cluster.create_live_meeting().await?;
    let export = cluster.node(1).folder().join("audit.jsonl").display().to_string();
    cluster.node(1).command(&["audit", "export", &export]).await?;
    cluster.kill(3);
    is_refused(&cluster, 3, "does not respond").await?;
    remove(&cluster, 3).await?;

    // Before the replacement, the lost folder is enough to add a node, and to connect in the name of a member.
    let join_token = cluster.node(3).command(&["token"]).await?;
    let intruder = cluster.add_with(1, &join_token).await?;
    until_three_voters(&cluster).await?;
    is_refused(&cluster, intruder, "not confirmed").await?;
    remove(&cluster, intruder).await?;
    let authority = CertificateAuthority::of_cluster(&cluster.node(3).data_dir())?;
    let member = cluster.node(2).ports().node;
    let forged = || authority.credentials("node", member, Validity::Now);
    let impostor = connect(cluster.node(1).ports().control, CONTROL, forged()?).await?;
    let user_token = cluster.node(3).command(&["token", "user", "--user", "mallory"]).await?;
    ensure!(accepts(&cluster, 1, &user_token).await?);

    let ada = Participant::join(cluster.participant_options(1, &meeting, "Ada").resuming()).await?;
    let bob = Participant::join(cluster.participant_options(2, &meeting, "Bob").resuming()).await?;
    let old_room_token = room_token(&cluster, &meeting).await?;
    let mut cyd = Signalling::join(cluster.node(1).ports().http, &meeting.id, &old_room_token).await?;
    tokio::try_join!(hears(&ada, &bob), hears(&bob, &ada))?;
    let relay_connections = async || anyhow::Ok(cluster.node(1).status().await?["links"][0]["ups"].clone());
    let before = relay_connections().await?;

    replace_keys(&cluster, 1, &[2], "0").await?;

    tokio::try_join!(hears(&ada, &bob), hears(&bob, &ada))?;
    ensure!(before.is_u64() && relay_connections().await? == before, "the media link was interrupted");
    let closed = impostor.connection.closed().await.to_string();
    ensure!(closed.contains("keys were replaced"), "{closed}");
    for number in [1, 2] {
        let ports = cluster.node(number).ports();
        for (address, protocol) in [(ports.control, CONTROL), (ports.media_link, MEDIA)] {
            let refusal = rejection_with(address, protocol, forged()?).await?;
            ensure!(refusal.contains("invalid peer certificate"), "{refusal}");
        }
        ensure!(!accepts(&cluster, number, &user_token).await?);
        let (_, reply) = Signalling::request_join(ports.http, &meeting.id, &old_room_token).await?;
        ensure!(reply["code"] == "INVALID_TOKEN", "{reply}");
    }
    let refusal = cluster.rejected_join(1, "late", &cluster.node(3).command(&["token"]).await?).await?;
    ensure!(refusal.contains("has replaced its keys"), "{refusal}");

    // Connected clients were sent new tokens, and a new node has the new keys.
    let newcomer = cluster.add(2).await?;
    let (node, path) = (cluster.node(newcomer).rest()?, format!("/api/meeting/{}/participants", meeting.id));
    loop {
        let pushed = cyd.until(|frame| frame["type"] == "token").await?;
        if node.with_token(pushed["access_token"].as_str().context("token")?).get(&path).await?.status.is_success() {
            break;
        }
    }
    let verified = cluster.node(newcomer).command(&["audit", "verify", &export]).await?;
    ensure!(verified.contains("no entry was changed") && verified.contains("have been replaced"), "{verified}");
    let keys: Value =
        serde_json::from_slice(&std::fs::read(cluster.node(1).data_dir().join("identity/cluster.keys"))?)?;
    let secret = keys["current"]["secret"].as_str().context("secret")?;
    for node in [1, 2].map(|number| cluster.node(number)) {
        ensure!(contains(&node.data_dir().join("identity"), secret)?);
        ensure!(!node.log().contains(secret) && !contains(&node.data_dir().join("raft"), secret)?);
    }

    until_three_voters(&cluster).await?;
    cluster.kill(2);
    bob.wait_for(|report| !report.moves.is_empty(), DEADLINE).await.context("Bob has not moved")?;
    tokio::try_join!(hears(&ada, &bob), hears(&bob, &ada))?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replacement_that_its_node_did_not_survive_is_repeated_on_another() -> Result<()> {
    let mut cluster = Cluster::start(2).await?;
    // This node restarts with the token that it joined with, as a service does.
    let join_token = cluster.node(1).command(&["token"]).await?;
    cluster.add_with(1, &join_token).await?;
    until_three_voters(&cluster).await?;
    let old_token = cluster.user_token("ada").await?;
    let all_use_new_keys = until("all nodes use the new keys", async || {
        Ok(cluster.nodes().iter().all(|node| node.log().contains("signs with the new keys")).then_some(()))
    });
    tokio::select! {
        ended = replace_keys(&cluster, 1, &[2, 3], "600") => anyhow::bail!("the command did not wait: {ended:?}"),
        waited = all_use_new_keys => waited?,
    }
    let interim_token = cluster.user_token("ada").await?;
    cluster.kill(1);
    cluster.restart(1).await?;
    let status = cluster.node(1).command(&["cluster", "status"]).await?;
    ensure!(status.contains("has not finished"), "{status}");
    ensure!(accepts(&cluster, 1, &old_token).await? && accepts(&cluster, 2, &interim_token).await?);
    let refusal = cluster.rejected_join(1, "meanwhile", &cluster.node(1).command(&["token"]).await?).await?;
    ensure!(refusal.contains("keys are being replaced"), "{refusal}");

    replace_keys(&cluster, 2, &[1, 3], "0").await?;

    let control = cluster.node(1).ports().control.to_string();
    cluster.restart_with(3, &["--join", &control, "--token", &join_token]).await?;
    let new_token = cluster.user_token("ada").await?;
    for number in 1..=3 {
        ensure!(!accepts(&cluster, number, &old_token).await? && !accepts(&cluster, number, &interim_token).await?);
        ensure!(accepts(&cluster, number, &new_token).await?);
        ensure!(!cluster.node(number).command(&["cluster", "status"]).await?.contains("has not finished"));
    }
    Ok(())
}
