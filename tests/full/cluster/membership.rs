//! Nodes join and leave while clients write; no acknowledged write is lost.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_tests::{Cluster, DEADLINE, Rest, now, report_duration, say, setting, until, until_within};
use serde_json::json;
use tokio::task::JoinHandle;

/// The connections and the process of a removed node must end within this time.
const ENDED_WITHIN: Duration = Duration::from_secs(1);
/// Extra time for a busy machine, since the harness starts a process for each status query.
const SLACK: Duration = Duration::from_secs(1);
/// How long a writer waits after a rejected write, as clients do.
const AFTER_REJECTION: Duration = Duration::from_millis(50);

/// The results of a writer.
#[derive(Debug, Default)]
struct Written {
    ids: Vec<String>,
    rejected: usize,
    longest_gap: Duration,
}

/// A client that creates meetings on one node, one after the other, until it is stopped.
struct Writer {
    stop: Arc<AtomicBool>,
    task: JoinHandle<Written>,
}

impl Writer {
    #[expect(clippy::disallowed_methods, reason = "the test that starts it waits for it in `stop`")]
    fn start(rest: Rest) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = Arc::clone(&stop);
        let task = tokio::spawn(async move {
            let mut written = Written::default();
            let mut last = now();
            while !stopped.load(Ordering::Relaxed) {
                let id = create(&rest).await;
                match id {
                    Ok(id) => {
                        written.ids.push(id);
                        written.longest_gap = written.longest_gap.max(last.elapsed());
                        last = now();
                    }
                    Err(_) => {
                        written.rejected += 1;
                        tokio::time::sleep(AFTER_REJECTION).await;
                    }
                }
            }
            written
        });
        Self { stop, task }
    }

    async fn stop(self) -> Result<Written> {
        self.stop.store(true, Ordering::Relaxed);
        Ok(self.task.await?)
    }
}

async fn create(rest: &Rest) -> Result<String> {
    let body = json!({ "meeting_name": "Written", "meeting_type": "scheduled" });
    let created = rest.post("/api/meeting", body).await?.success()?;
    Ok(created["data"]["id"].as_str().context("data.id")?.to_owned())
}

/// Waits until node `asked` reports exactly these voters and no learners. `voters` are numbers of nodes in this
/// cluster.
async fn until_voters(cluster: &Cluster, asked: usize, voters: &[usize]) -> Result<()> {
    let mut wanted: Vec<u64> = voters.iter().map(|number| cluster.node(*number).ports().node).collect();
    wanted.sort_unstable();
    until(&format!("node {asked} knows the voters {voters:?}"), async || {
        let raft = cluster.node(asked).status().await?["raft"].clone();
        let none = raft["learners"].as_array().is_some_and(Vec::is_empty);
        if raft["voters"] == json!(wanted) && none { Ok(Some(())) } else { anyhow::bail!("{raft}") }
    })
    .await
}

/// Waits until node `number` has all of these meetings.
async fn until_all_known(cluster: &Cluster, number: usize, ids: &[String]) -> Result<()> {
    let host = cluster.host(number)?;
    for id in ids {
        until_within(DEADLINE, &format!("node {number} has {id}"), async || {
            let answer = host.get(&format!("/api/meeting/{id}")).await?;
            Ok(answer.status.is_success().then_some(()))
        })
        .await?;
    }
    Ok(())
}

async fn remove(cluster: &mut Cluster, via: usize, number: usize) -> Result<Duration> {
    let id = cluster.node(number).ports().node.to_string();
    let rejected = cluster.node(via).command(&["cluster", "remove", &id]).await;
    let words = format!("{:#}", rejected.err().context("a node that is up was removed without --force")?);
    ensure!(words.contains("is up") && words.contains("--force"), "{words}");
    cluster.node(via).command(&["cluster", "remove", &id, "--force"]).await?;
    let begin = now();
    cluster.until_ended(number).await?;
    let ended = begin.elapsed();
    ensure!(
        cluster.node(number).log().contains("was removed from the cluster and stops"),
        "the log must say why it stops"
    );
    report_duration("until a removed node has ended", ended, ENDED_WITHIN + SLACK);
    Ok(ended)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_grows_and_shrinks_under_load() -> Result<()> {
    let each = setting("WRITERS", 2);
    let mut cluster = Cluster::start(3).await?;
    until_voters(&cluster, 1, &[1, 2, 3]).await?;
    let mut writers = Vec::new();
    for number in 1..=5 {
        if number > 3 {
            cluster.add(number - 2).await?;
        }
        for _ in 0..each {
            writers.push((number, Writer::start(cluster.host(number)?)));
        }
    }
    until_voters(&cluster, 1, &[1, 2, 3, 4, 5]).await?;

    // Remove the leader first, so that another node must be elected.
    let leader = cluster.leader_seen_by(1).await?;
    let second = if leader == 5 { 4 } else { 5 };
    let remaining: Vec<usize> = (1..=5).filter(|number| *number != leader && *number != second).collect();
    for number in [leader, second] {
        let ended = remove(&mut cluster, remaining[0], number).await?;
        say(format!("membership: removed node {number}, its process ended after {} ms", ended.as_millis()));
    }
    for asked in &remaining {
        until_voters(&cluster, *asked, &remaining).await?;
    }

    let mut ids = Vec::new();
    for (number, writer) in writers {
        let written = writer.stop().await?;
        if remaining.contains(&number) {
            say(format!(
                "membership: a writer on node {number}: {} written, {} rejected, longest gap {} ms",
                written.ids.len(),
                written.rejected,
                written.longest_gap.as_millis()
            ));
        }
        ids.extend(written.ids);
    }
    ensure!(ids.len() >= 50, "only {} meetings were written: too few for this test", ids.len());
    for number in &remaining {
        until_all_known(&cluster, *number, &ids).await?;
    }
    say(format!("membership: 3 -> 5 -> 3 nodes, {} acknowledged writes, 0 lost on {remaining:?}", ids.len()));

    let rejected = cluster.restart(leader).await.err().context("a removed node joined again")?;
    ensure!(format!("{rejected:#}").contains("was removed from its cluster"), "{rejected:#}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_can_transfer_leadership() -> Result<()> {
    let cluster = Cluster::start(3).await?;
    until_voters(&cluster, 1, &[1, 2, 3]).await?;
    let leader = cluster.leader_seen_by(1).await?;
    let next = leader % 3 + 1;
    let id = cluster.node(next).ports().node.to_string();
    // Use a node that is neither the current nor the next leader.
    let other = (1..=3).find(|number| *number != leader && *number != next).context("a third node")?;
    let output = cluster.node(other).command(&["cluster", "transfer-leader", "--to", &id, "--json"]).await?;
    ensure!(output.contains(&format!("\"leader\": {id}")), "{output}");
    ensure!(cluster.leader_seen_by(next).await? == next, "node {next} must be the leader");
    let rejected = cluster.node(other).command(&["cluster", "transfer-leader", "--to", "99"]).await;
    let words = format!("{:#}", rejected.err().context("leadership was transferred to an unknown node")?);
    ensure!(words.contains("node 99 does not vote"), "{words}");
    let rejected = cluster.node(other).command(&["cluster", "remove", "99"]).await;
    let words = format!("{:#}", rejected.err().context("an unknown node was removed")?);
    ensure!(words.contains("no node 99"), "{words}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn certificate_rotation_under_load_fails_no_write() -> Result<()> {
    let rotations = setting("ROTATIONS", 20);
    let cluster = Cluster::start(3).await?;
    until_voters(&cluster, 1, &[1, 2, 3]).await?;
    let mut writers = Vec::new();
    for number in 1..=3 {
        writers.push(Writer::start(cluster.host(number)?));
    }
    let shown = |number: usize| std::fs::read(cluster.node(number).data_dir().join("identity/node.pem"));
    for rotation in 0..rotations {
        let number = 1 + (rotation % 3) as usize;
        let before = shown(number)?;
        cluster.node(number).command(&["cluster", "rotate"]).await?;
        ensure!(shown(number)? != before, "node {number} must have another certificate");
    }
    let mut ids = Vec::new();
    for writer in writers {
        let written = writer.stop().await?;
        ensure!(written.rejected == 0, "{} writes were rejected", written.rejected);
        ids.extend(written.ids);
    }
    for number in 1..=3 {
        until_all_known(&cluster, number, &ids).await?;
    }
    say(format!("rotation: {rotations} certificates replaced, {} writes meanwhile, 0 failed", ids.len()));
    Ok(())
}
