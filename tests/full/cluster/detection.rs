//! A node that crashes or hangs is detected and replaced. Measures the time until it is declared down and, for a
//! leader, until the next acknowledged write.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_tests::{Cluster, now, report_duration, say, setting, until};
use serde_json::{Value, json};

/// A dead node must be declared down within this time. The detector needs 0.7 to 0.9 s; the rest is for busy machines.
const DOWN_WITHIN: Duration = Duration::from_secs(5);
/// The next write must be acknowledged within this time. It takes 0.1 to 0.6 s on an idle machine.
const WRITE_WITHIN: Duration = Duration::from_secs(5);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    /// The process is killed (SIGKILL).
    Kill,
    /// The process is stopped (SIGSTOP): it exists but does nothing.
    Hang,
}

/// The status of node `number` according to node `asked`.
async fn status_of(cluster: &Cluster, asked: usize, number: usize) -> Result<Option<String>> {
    let id = cluster.node(number).ports().node;
    let status = cluster.node(asked).admin_request(&json!("status")).await?;
    let of = |node: &&Value| node["id"].as_u64() == Some(id);
    Ok(status["nodes"]
        .as_array()
        .context("nodes")?
        .iter()
        .find(of)
        .and_then(|node| Some(node["status"].as_str()?.to_owned())))
}

async fn until_status(cluster: &Cluster, asked: usize, number: usize, wanted: &str) -> Result<()> {
    until(&format!("node {asked} reports node {number} as {wanted}"), async || {
        Ok((status_of(cluster, asked, number).await?.as_deref() == Some(wanted)).then_some(()))
    })
    .await
}

/// Waits until node `number` acknowledges a write.
async fn until_write_acknowledged(cluster: &Cluster, number: usize) -> Result<()> {
    let host = cluster.host(number)?;
    until("a write is acknowledged", async || {
        let body = json!({ "meeting_name": "Again", "meeting_type": "scheduled" });
        Ok(host.post("/api/meeting", body).await?.status.is_success().then_some(()))
    })
    .await
}

/// Injects the fault into node `victim`. Returns the time until it is declared down, and until node `asked`
/// acknowledges a write.
async fn inject(cluster: &mut Cluster, fault: Fault, victim: usize, asked: usize) -> Result<(Duration, Duration)> {
    let begin = now();
    match fault {
        Fault::Kill => cluster.kill(victim),
        Fault::Hang => cluster.pause(victim)?,
    }
    let shared = &*cluster;
    let (down, write) = tokio::try_join!(
        async {
            until_status(shared, asked, victim, "down").await?;
            anyhow::Ok(begin.elapsed())
        },
        async {
            until_write_acknowledged(shared, asked).await?;
            anyhow::Ok(begin.elapsed())
        },
    )?;
    report_duration("until a node counts as down", down, DOWN_WITHIN);
    report_duration("until a write is acknowledged", write, WRITE_WITHIN);
    match fault {
        Fault::Kill => cluster.restart(victim).await?,
        Fault::Hang => cluster.resume(victim)?,
    }
    until_status(cluster, asked, victim, "up").await?;
    Ok((down, write))
}

/// Waits until all three nodes, including the restarted one, are voters and up. Returns the leader.
async fn until_recovered(cluster: &Cluster) -> Result<usize> {
    for number in 1..=3 {
        until(&format!("node {number} knows three voters, all up"), async || {
            let status = cluster.node(number).admin_request(&json!("status")).await?;
            let voters = status["raft"]["voters"].as_array().is_some_and(|voters| voters.len() == 3);
            let up = status["nodes"].as_array().is_some_and(|nodes| nodes.iter().all(|node| node["status"] == "up"));
            Ok((voters && up && status["raft"]["quorum"] == true).then_some(()))
        })
        .await?;
    }
    cluster.leader_seen_by(1).await
}

fn summary(mut times: Vec<Duration>) -> String {
    times.sort_unstable();
    let at = |share: f64| {
        let last = times.len().saturating_sub(1);
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            clippy::cast_precision_loss,
            reason = "a small index"
        )]
        let index = (share * last as f64).ceil() as usize;
        times.get(index).map_or(0, Duration::as_millis)
    };
    format!("n {}  min {}  p50 {}  p95 {}  max {} ms", times.len(), at(0.0), at(0.5), at(0.95), at(1.0))
}

#[tokio::test(flavor = "multi_thread")]
async fn crashed_and_hung_nodes_are_detected_and_leaders_replaced() -> Result<()> {
    let rounds = setting("DETECTION_ROUNDS", 2);
    let mut cluster = Cluster::start(3).await?;
    for fault in [Fault::Kill, Fault::Hang] {
        for is_leader in [false, true] {
            let (mut downs, mut writes) = (Vec::new(), Vec::new());
            for round in 0..rounds {
                let leader = until_recovered(&cluster).await?;
                let follower = leader % 3 + 1;
                let victim = if is_leader { leader } else { follower };
                let asked = (1..=3).find(|number| *number != leader && *number != victim).context("no other node")?;
                let (down, write) = inject(&mut cluster, fault, victim, asked)
                    .await
                    .with_context(|| format!("{fault:?} of node {victim}, round {round}"))?;
                downs.push(down);
                writes.push(write);
            }
            let role = if is_leader { "leader" } else { "follower" };
            say(format!("detection: {fault:?} of a {role}: declared down after {}", summary(downs)));
            say(format!("detection: {fault:?} of a {role}: next write after    {}", summary(writes)));
        }
    }
    let log: String = (1..=3).map(|number| cluster.node(number).log()).collect();
    ensure!(log.contains("observers agree that it is gone"), "the quorum of observers did not detect it");
    ensure!(!log.contains("no longer answers and is declared down"), "the leader must not have to detect it by itself");
    Ok(())
}
