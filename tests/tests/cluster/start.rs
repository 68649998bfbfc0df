//! How a node starts from an incomplete data folder. The first node completes an interrupted bootstrap. A member
//! without its store refuses to start, because it could violate its earlier votes and acknowledgements.

use std::fs;
use std::net::{Ipv4Addr, UdpSocket};
use std::process::{Command, Stdio};

use anyhow::{Context, Result};
use plenary_tests::{Cluster, DEADLINE, plenary, say, until};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::time::timeout;

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_cluster_creation_is_completed_at_restart() -> Result<()> {
    let mut cluster = Cluster::start(1).await?;
    cluster.kill(1);
    let data = cluster.node(1).data_dir();
    fs::remove_dir_all(data.join("raft")).context("can't remove the store")?;
    fs::remove_file(data.join("identity/store-made")).context("can't remove the marker of an existing store")?;
    cluster.restart(1).await?;
    cluster.create_live_meeting().await?;

    // From now on the node restarts normally and keeps its data.
    let founded = cluster.node(1).status().await?["raft"]["term"].as_u64().context("term")?;
    let meeting = cluster.create_live_meeting().await?;
    cluster.kill(1);
    cluster.restart(1).await?;
    cluster.until_known(1, &meeting).await?;
    let term = cluster.node(1).status().await?["raft"]["term"].as_u64().context("term")?;
    assert!(term > founded, "the log must continue: term {founded}, then {term}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_without_its_store_refuses_to_start() -> Result<()> {
    let mut cluster = Cluster::start(2).await?;
    cluster.kill(2);
    let data = cluster.node(2).data_dir();
    let (store, away) = (data.join("raft"), data.join("raft-away"));
    fs::rename(&store, &away)?;
    let refused = format!("{:#}", cluster.restart(2).await.expect_err("a member without its store started"));
    assert!(!cluster.is_running(2));
    let gone = format!("{} is gone", store.display());
    let line = refused.lines().find(|line| line.contains(&gone)).with_context(|| refused.clone())?;
    say(format!("start: {line}"));
    assert!(line.contains(&format!("move all of {} away", data.display())), "{line}");
    assert!(!store.exists(), "a new store was created");

    // Restore the folder, as the error says.
    cluster.kill(2);
    fs::rename(&away, &store)?;
    cluster.restart(2).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_limit_below_the_cluster_version_is_reported() -> Result<()> {
    let mut cluster = Cluster::start(1).await?;
    until("the cluster version is raised", async || {
        let version = cluster.node(1).status().await?["cluster_version"].as_u64().context("cluster_version")?;
        Ok((version >= 2).then_some(()))
    })
    .await?;
    cluster.kill(1);
    let mut node = tokio::process::Command::new(plenary()?);
    node.args(["node", "--config"]).arg(cluster.node(1).folder().join("node.toml"));
    node.env("PLENARY__MAX_CLUSTER_VERSION", "1").stderr(Stdio::piped()).kill_on_drop(true);
    let mut node = node.spawn()?;
    let mut log = BufReader::new(node.stderr.take().context("stderr")?).lines();
    let warned = async {
        while let Some(line) = log.next_line().await? {
            if line.contains("WARN") && line.contains("`max_cluster_version` has no effect") {
                return Ok(());
            }
        }
        anyhow::bail!("the node ended without a warning")
    };
    timeout(DEADLINE, warned).await??;
    node.kill().await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_test_node_restarts_on_the_same_ports_and_none_is_ephemeral() -> Result<()> {
    let mut cluster = Cluster::start(1).await?;
    let ports = cluster.node(1).ports().clone();
    let addresses = [ports.http, ports.control, ports.media_link, ports.media[0]];
    assert!(addresses.iter().all(|address| address.port() < 32_768), "{ports:?}");
    cluster.kill(1);
    cluster.restart(1).await?;
    assert_eq!(cluster.node(1).ports(), &ports);
    Ok(())
}

#[test]
fn ports_in_use_are_reported_before_a_cluster_is_created() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let taken = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
    for part in ["control", "media_link", "media"] {
        let data = folder.path().join(part);
        let listens = ["http", "control", "media_link", "media"].map(|one| {
            let port = if one == part { taken.local_addr().map_or(0, |address| address.port()) } else { 0 };
            (format!("PLENARY__{}__LISTEN", one.to_uppercase()), format!("127.0.0.1:{port}"))
        });
        let mut node = Command::new(plenary()?);
        let ran = node.args(["node", "--init", "--data-dir"]).arg(&data).envs(listens).output()?;
        let output = String::from_utf8_lossy(&ran.stderr);
        assert!(!ran.status.success() && output.contains(&format!("`{part}.listen`: 127.0.0.1:")), "{output}");
        assert!(!data.join("identity").exists(), "{part}: a cluster was created");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn responses_come_from_the_address_that_was_contacted() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let config = folder.path().join("node.toml");
    // The first media address is IPv6, so nothing can be sent from it to IPv4 clients.
    fs::write(
        &config,
        format!(
            "data_dir = {:?}\n[http]\nlisten = \"127.0.0.1:0\"\n[control]\nlisten = \"127.0.0.1:0\"\n\
             [media_link]\nlisten = \"127.0.0.1:0\"\n[media]\nlisten = [\"[::1]:0\", \"127.0.0.1:0\"]\n\
             workers = 1\n[auth]\nguest_users = true\n",
            folder.path().join("data")
        ),
    )?;
    let mut node = tokio::process::Command::new(plenary()?);
    node.args(["node", "--init", "--config"]).arg(&config).stdout(Stdio::piped()).kill_on_drop(true);
    let mut node = node.spawn()?;
    let mut lines = BufReader::new(node.stdout.take().context("stdout")?).lines();
    let ready = timeout(DEADLINE, lines.next_line()).await??.context("the node ended before it was ready")?;
    let http = ready.split(' ').find_map(|word| word.strip_prefix("http=")).with_context(|| ready.clone())?;

    let mut load = tokio::process::Command::new(plenary()?);
    load.args(["load", "--url", &format!("http://{http}"), "--publishers", "2", "--kbps", "100", "--seconds", "1"]);
    let output = load.args(["--max-frozen-percent", "100"]).stdin(Stdio::null()).kill_on_drop(true).output().await?;
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{text}{}", String::from_utf8_lossy(&output.stderr));
    node.kill().await?;
    Ok(())
}
