//! People leave a node that hangs, has exited or is cut off, even if the usual signs are missing.

use anyhow::{Context, Result};
use plenary_participant::Participant;
use plenary_tests::bystanders::{Bystanders, node_of, open_meeting, voice};
use plenary_tests::cgroup::Frozen;
use plenary_tests::chaos::on_client_host;
use plenary_tests::faults::Cut;
use plenary_tests::{Cluster, DEFAULTS, Signalling, now, report_duration, until};
use serde_json::json;

fn number_of(cluster: &Cluster, id: u64) -> Result<usize> {
    Ok(1 + cluster.nodes().iter().position(|node| node.ports().node == id).context("the node")?)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_request_handling_hangs_is_left() -> Result<()> {
    let cluster = Cluster::start_with(3, 1, DEFAULTS).await?;
    let (bystanders, leader) = (Bystanders::start(&cluster).await?, cluster.node(cluster.leader_seen_by(1).await?));
    let (id, _frozen, began) = (leader.ports().node, Frozen::threads(leader.pid()?, "tokio-")?, now());
    for person in &bystanders.0[&id].1 {
        until("they have moved", async || Ok((node_of(person).await? != id).then_some(()))).await?;
    }
    report_duration("leaving a node that hangs", began.elapsed(), std::time::Duration::from_secs(2));
    bystanders.check(Some(id)).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_standby_reports_an_exit_without_the_directory() -> Result<()> {
    let mut cluster = Cluster::start_with(3, 1, DEFAULTS).await?;
    let person = Participant::join(voice(&cluster, 1, &open_meeting(&cluster, 1).await?.0)).await?;
    let joined = person.report().await.joined.context("has joined")?;
    let (home, ticket) = (number_of(&cluster, joined.node)?, joined.resume.context("a ticket")?.ticket);
    let mut standby = Signalling::open(cluster.node(home % 3 + 1).ports().http).await?;
    standby.request(json!({"type": "stand_by", "ticket": ticket})).await?;
    cluster.kill((home + 1) % 3 + 1);
    until("one node is down", async || Ok((cluster.node(home).epochs().await?.len() == 2).then_some(()))).await?;
    cluster.kill(home);
    standby.until(|push| push["type"] == "move" && push["reason"] == "node_down").await.map(drop)
}

#[test]
fn people_find_the_majority_if_their_node_and_its_standby_are_cut_off() -> Result<()> {
    on_client_host("minor", 5, async |lan| {
        let (cluster, _disks) = Cluster::start_disturbable(5, DEFAULTS, Some(lan)).await?;
        let person = Participant::join(voice(&cluster, 1, &open_meeting(&cluster, 1).await?.0)).await?;
        let joined = person.report().await.joined.context("has joined")?;
        let ids = [joined.node, joined.resume.context("standbys")?.standbys[0].node];
        let minority = [number_of(&cluster, ids[0])?, number_of(&cluster, ids[1])?];
        let pairs = (1..=5).filter(|node| !minority.contains(node)).flat_map(|node| minority.map(|of| (node, of)));
        let both_ways = pairs.flat_map(|(one, other)| [(one, other), (other, one)]);
        lan.cut(&both_ways.map(|(from, to)| Cut { from, to, share: 1.0 }).collect::<Vec<_>>())?;
        until("they are with the majority", async || Ok((!ids.contains(&node_of(&person).await?)).then_some(()))).await
    })
}
