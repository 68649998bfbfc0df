//! A node that runs but does not work gets no new meetings until it has recovered.

use anyhow::{Context, Result, ensure};
use plenary_participant::Participant;
use plenary_tests::bystanders::{Bystanders, node_of, open_meeting, voice};
use plenary_tests::chaos::on_client_host;
use plenary_tests::faults::Cut;
use plenary_tests::{Cluster, DEADLINE, DEFAULTS, namespace, until, until_within};
use serde_json::Value;

const SICK: usize = 3;

async fn record(cluster: &Cluster) -> Result<Value> {
    let status = cluster.node(1).status().await?;
    let mut nodes = status["nodes"].as_array().into_iter().flatten();
    nodes.find(|node| node["id"] == cluster.node(SICK).ports().node).cloned().context("the node's record")
}

/// Whether the sick node gets any of four new meetings.
async fn gets_a_meeting(cluster: &Cluster) -> Result<bool> {
    let (mut people, mut gets_one) = (Vec::new(), false);
    for entry in [1, 2, 1, 2] {
        let person = Participant::join(voice(cluster, entry, &open_meeting(cluster, entry).await?.0)).await?;
        gets_one |= node_of(&person).await? == cluster.node(SICK).ports().node;
        people.push(person);
    }
    Ok(gets_one)
}

async fn expect_probation(
    cluster: &Cluster,
    fault: &str,
    words: &str,
    cure: impl FnOnce() -> Result<()>,
) -> Result<()> {
    until("the node is on probation", async || {
        let health = record(cluster).await?["health"].take();
        ensure!(health["on_probation"] == true && health["fault"] == fault, "{health}");
        Ok(Some(()))
    })
    .await?;
    ensure!(!gets_a_meeting(cluster).await?, "it still gets meetings");
    let report = cluster.node(1).admin_request(&"doctor".into()).await?.to_string();
    ensure!(report.contains(words), "{report}");
    cure()?;
    let is_healthy = async || Ok(record(cluster).await?["health"]["fault"].is_null().then_some(()));
    until_within(3 * DEADLINE, "the probation ends", is_healthy).await?;
    until("it gets meetings again", async || Ok(gets_a_meeting(cluster).await?.then_some(()))).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stalled_disk() -> Result<()> {
    let (cluster, disks) = Cluster::start_disturbable(3, DEFAULTS, None).await?;
    let bystanders = Bystanders::start(&cluster).await?;
    disks[SICK - 1].set_sync_delay_ms(12_000)?;
    open_meeting(&cluster, 1).await?;
    expect_probation(&cluster, "slow_disk", "its disk is slow", || disks[SICK - 1].set_sync_delay_ms(0)).await?;
    bystanders.check(Some(cluster.node(SICK).ports().node)).await.map(drop)
}

#[test]
fn a_blocked_media_port() -> Result<()> {
    on_client_host("blocked", 3, async |lan| {
        let (cluster, _disks) = Cluster::start_disturbable(3, DEFAULTS, Some(lan)).await?;
        let (bystanders, sick) = (Bystanders::start(&cluster).await?, cluster.node(SICK).ports());
        let port = sick.media[0].port().to_string();
        let firewall = |action| {
            let rule = ["-w", action, "INPUT", "-p", "udp", "--dport", &port, "-j", "DROP"];
            namespace::run(&lan.namespace(SICK), "iptables", &rule).map(drop)
        };
        firewall("-A")?;
        let _unlucky = Participant::join(voice(&cluster, SICK, &bystanders.0[&sick.node].0)).await?;
        expect_probation(&cluster, "media_unreachable", "can't reach its media ports", || firewall("-D")).await?;
        bystanders.check(Some(sick.node)).await.map(drop)
    })
}

#[test]
fn a_flapping_link() -> Result<()> {
    on_client_host("flaps", 3, async |lan| {
        let (cluster, _disks) = Cluster::start_disturbable(3, DEFAULTS, Some(lan)).await?;
        let bystanders = Bystanders::start(&cluster).await?;
        let cuts = [1, 2].map(|from| Cut { from, to: SICK, share: 1.0 });
        for (cuts, status) in [(&cuts[..], "down"), (&[], "up")].repeat(2) {
            lan.cut(cuts)?;
            until(status, async || Ok((record(&cluster).await?["status"] == status).then_some(()))).await?;
        }
        expect_probation(&cluster, "flapping", "declared down repeatedly", || Ok(())).await?;
        bystanders.check(Some(cluster.node(SICK).ports().node)).await.map(drop)
    })
}
