//! More people enter one lecture than small nodes can admit at once. `scripts/bench campus` has the full size.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_tests::bystanders::{Bystanders, open_meeting};
use plenary_tests::cgroup::{Group, PERIOD};
use plenary_tests::student::Students;
use plenary_tests::{Cluster, DEADLINE, DEFAULTS, now, say, setting, until};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::Command;

/// Each node's share of a core.
const SHARE: f64 = 0.4;

#[tokio::test(flavor = "multi_thread")]
async fn a_rush_waits_its_turn_and_then_survives_the_loss_of_its_node() -> Result<()> {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    let library = Command::new(root.join("released/library")).output().await?;
    ensure!(library.status.success(), "{library:?}");
    let groups = [Group::new()?, Group::new()?, Group::new()?];
    let mut cluster = Cluster::start_with(3, 1, DEFAULTS).await?;
    let (bystanders, (lecture, _)) = (Bystanders::start(&cluster).await?, open_meeting(&cluster, 1).await?);
    for (group, node) in groups.iter().zip(cluster.nodes()) {
        group.limit(node.pid()?, SHARE, PERIOD)?;
    }
    let term = async |cluster: &Cluster| anyhow::Ok(cluster.node(1).status().await?["raft"]["term"].take());
    let (mut epochs, first_term) = (cluster.node(1).epochs().await?, term(&cluster).await?);

    let (mut students, began) = (Students::new(&cluster)?, now());
    for number in 0..setting("STUDENTS", 600) {
        students.send(&lecture, Duration::from_millis(2) * number, number % 10 == 0);
    }
    let mut released = Command::new("node")
        .arg(root.join("released/students.mjs"))
        .arg(str::from_utf8(&library.stdout)?.trim())
        .args((0..15).map(|number| format!("{}/m/{}", cluster.base_url(1 + number % 3), lecture.id)))
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?;
    let tally = students.until_present(None, 3 * DEADLINE).await?;
    let mut output = BufReader::new(released.stdout.take().context("a pipe")?).lines();
    let refusals = tokio::time::timeout(DEADLINE, output.next_line()).await??.context("0.4.0's library has failed")?;
    say(format!("rush: 0.4.0's library is in after {refusals} refusals"));
    say(format!(
        "rush: all are in after {:.1?}; {} notices of the queue, {} refusals",
        began.elapsed(),
        tally.queued,
        tally.refused
    ));
    ensure!(tally.queued > 0, "nobody had to wait: raise STUDENTS");
    ensure!(tally.failovers == 0, "{} failovers", tally.failovers);
    ensure!(cluster.node(1).epochs().await? == epochs && term(&cluster).await? == first_term, "a node has failed");
    say(format!("rush: {:.3?}", bystanders.check(None).await?));

    let people_on =
        |node: &usize| tally.nodes.iter().filter(|id| **id == Some(cluster.node(*node).ports().node)).count();
    let victim = (1..=3).max_by_key(people_on).context("a node")?;
    let (dead, survivor, killed) = (cluster.node(victim).ports().node, victim % 3 + 1, now());
    cluster.kill(victim);
    let tally = students.until_present(Some(dead), DEADLINE).await?;
    say(format!("rush: {} have resumed after {:.1?}", tally.failovers, killed.elapsed()));
    say(format!("rush: {:.3?}", bystanders.check(Some(dead)).await?));
    epochs.remove(&dead);
    until("only the killed node is down, and the queue is empty", async || {
        let node = cluster.node(survivor);
        Ok((node.epochs().await? == epochs && node.metric("plenary_joins_waiting").await? == 0).then_some(()))
    })
    .await?;
    ensure!(released.try_wait()?.is_none(), "a call of 0.4.0's library has ended");
    students.until_present(Some(dead), DEADLINE).await.map(drop)
}
