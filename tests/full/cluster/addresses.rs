//! All nodes of a cluster come back with other IP addresses, as after a restart of a Kubernetes cluster or a DHCP
//! server. They find each other again, and no acknowledged write is lost. Needs root.
//! `tests/scenarios/new-addresses.toml` covers nodes with host names.

use std::net::Ipv4Addr;

use anyhow::{Context, Result, ensure};
use plenary_tests::chaos::on_client_host;
use plenary_tests::{Cluster, Lan, Meeting, now, say, until};
use serde_json::Value;

const NODES: usize = 3;

/// Creates meetings on all nodes, stops the nodes, moves them with `relocate`, and restarts them with `arguments`.
async fn move_all(
    cluster: &mut Cluster,
    relocate: impl FnOnce(&mut Cluster) -> Result<()>,
    arguments: impl Fn(&Cluster) -> Vec<String>,
) -> Result<()> {
    until("all nodes vote", async || {
        let voters = cluster.node(1).status().await?["raft"]["voters"].as_array().map(Vec::len);
        Ok((voters == Some(NODES)).then_some(()))
    })
    .await?;
    let mut meetings: Vec<Meeting> = Vec::new();
    for number in 1..=NODES {
        meetings.push(cluster.live_meeting_on(number).await?);
    }
    (1..=NODES).for_each(|number| cluster.kill(number));
    relocate(cluster)?;
    let (arguments, begin) = (arguments(cluster), now());
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    for number in 1..=NODES {
        cluster.launch(number, &arguments)?;
    }
    for number in 1..=NODES {
        cluster.until_ready(number).await?;
    }
    say(format!("addresses: {NODES} nodes with new addresses serve after {} ms", begin.elapsed().as_millis()));
    for number in 1..=NODES {
        for meeting in &meetings {
            cluster.until_known(number, meeting).await?;
        }
    }
    cluster.live_meeting_on(2).await?;
    until("the directory has the new addresses", async || {
        let status = cluster.node(3).status().await?;
        let shown = |number: usize| {
            let mut nodes = status["nodes"].as_array().into_iter().flatten();
            let control = cluster.node(number).ports().control.to_string();
            nodes.any(|node| node["addresses"]["control"] == control.as_str() && node["status"] == "up")
        };
        ensure!((1..=NODES).all(shown), "{status}");
        Ok(Some(()))
    })
    .await
}

/// Gives all hosts other IPv4 addresses.
fn renumber(cluster: &mut Cluster, lan: &Lan) -> Result<()> {
    lan.renumber()?;
    (1..=NODES).try_for_each(|number| cluster.relocate(number, lan.address(number).into(), 0))
}

/// The `--join` arguments that point to the first node.
fn join_first(cluster: &Cluster) -> Vec<String> {
    vec!["--join".to_owned(), cluster.node(1).ports().control.to_string()]
}

#[test]
fn a_running_node_announces_the_address_that_its_name_leads_to() -> Result<()> {
    on_client_host("names", NODES, async |lan| {
        lan.name_hosts()?;
        let advertise = |number: usize| {
            let name = |part: &str| (format!("PLENARY__{part}__ADVERTISE"), format!("node{number}.test"));
            vec![name("CONTROL"), name("MEDIA_LINK")]
        };
        let cluster = Cluster::start_on(lan, NODES, advertise).await?;
        until("all names are in the directory", async || {
            let status = cluster.node(1).status().await?;
            let mut nodes = status["nodes"].as_array().into_iter().flatten();
            let is_named = |node: &Value| node["names"]["control"].as_str().is_some_and(|name| name.contains(".test:"));
            ensure!(nodes.all(is_named), "{status}");
            Ok(Some(()))
        })
        .await?;
        // Check that the node reports its new address without registering again, so its epoch stays the same.
        let second = async || {
            let (status, id) = (cluster.node(1).status().await?, cluster.node(2).ports().node);
            let mut nodes = status["nodes"].as_array().into_iter().flatten();
            nodes.find(|node| node["id"] == id).cloned().context("node 2")
        };
        let epoch = second().await?["epoch"].clone();
        lan.name_hosts_as(|host| Ipv4Addr::new(10, 78, 0, lan.address(host).octets()[3]))?;
        until("the directory has the address of the name", async || {
            let node = second().await?;
            let control = node["addresses"]["control"].as_str().unwrap_or_default();
            ensure!(control.starts_with("10.78.0.2:") && node["epoch"] == epoch, "{node}");
            Ok(Some(()))
        })
        .await
    })
}

#[test]
fn nodes_with_new_addresses_find_each_other_through_the_one_that_join_names() -> Result<()> {
    on_client_host("hint", NODES, async |lan| {
        let mut cluster = Cluster::start_on(lan, NODES, |_| Vec::new()).await?;
        move_all(&mut cluster, |cluster| renumber(cluster, lan), join_first).await?;
        let change_to_v6 = |cluster: &mut Cluster| {
            (1..=NODES).try_for_each(|number| cluster.relocate(number, lan.address_v6(number).into(), 1000))
        };
        move_all(&mut cluster, change_to_v6, join_first).await.context("from IPv4 to IPv6, with other ports")?;
        // Restart without changes, to check that the nodes remember the addresses that they learned.
        move_all(&mut cluster, |_| Ok(()), |_| Vec::new()).await.context("without a change")
    })
}
