//! All students enter one lecture within 20 s. Then the node with most of them is killed.

use std::cell::RefCell;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use plenary_participant::Histogram;
use plenary_tests::bot::Bot;
use plenary_tests::bystanders::{Bystanders, open_meeting};
use plenary_tests::student::Students;
use plenary_tests::{Cluster, DEADLINE, DEFAULTS, Meeting, until_within};
use serde_json::json;
use tokio::sync::Notify;
use tokio::time::sleep;

use super::{Campus, Figures, cpu_seconds, named};
use crate::clock::now;

const ARRIVAL: Duration = Duration::from_secs(20);

/// The number of joins whose CPU time is compared.
const SAMPLE: usize = 500;

/// Just within a participant's limit on messages.
const CHAT_INTERVAL: Duration = Duration::from_millis(1_050);

impl Campus {
    pub(super) async fn rush(&self) -> Result<Figures> {
        let mut cluster = Cluster::start_with(3, 1, DEFAULTS).await?;
        let (bystanders, (lecture, _)) = (Bystanders::start(&cluster).await?, open_meeting(&cluster, 1).await?);
        let (mut epochs, term) =
            (cluster.node(1).epochs().await?, cluster.node(1).status().await?["raft"]["term"].take());
        let (mut students, began, delays) = (Students::new(&cluster)?, now(), RefCell::default());
        (0..self.students)
            .for_each(|number| students.send(&lecture, ARRIVAL * number / self.students, self.is_released(number)));
        let (all, mut cpu) = (self.students as usize, Vec::new());
        let arriving = async {
            for count in [0, SAMPLE, all - SAMPLE, all] {
                let are_in = async || Ok((students.tally().waits.len() >= count).then_some(()));
                until_within(3 * DEADLINE, &format!("{count} are in"), are_in).await?;
                cpu.push(cpu_seconds(&cluster)?);
            }
            students.until_present(None, DEADLINE).await
        };
        let chats =
            (1..=3).map(|node| chat(&cluster, node, &bystanders.0[&cluster.node(node).ports().node].0, &delays));
        let tally = tokio::select! {
            tally = arriving => tally?,
            Err(error) = try_join_all(chats) => return Err(error),
        };
        let (took, speech) = (began.elapsed(), bystanders.check(None).await?);
        ensure!(tally.failovers == 0, "{} failovers", tally.failovers);
        ensure!(cluster.node(1).status().await?["raft"]["term"] == term, "there was an election");

        let people_on =
            |node: &usize| tally.nodes.iter().filter(|id| **id == Some(cluster.node(*node).ports().node)).count();
        let victim = (1..=3).max_by_key(people_on).context("a node")?;
        let (dead, killed) = (cluster.node(victim).ports().node, now());
        cluster.kill(victim);
        let (resumed, outage) = (students.until_present(Some(dead), DEADLINE).await?.failovers, killed.elapsed());
        bystanders.check(Some(dead)).await?;
        epochs.remove(&dead);
        ensure!(cluster.node(victim % 3 + 1).epochs().await? == epochs, "another node was declared down");
        Ok(named([
            ("seconds until all are in", took.as_secs_f64()),
            ("longest wait in seconds", tally.waits.iter().max().map_or(0.0, Duration::as_secs_f64)),
            ("refusals", tally.refused as f64),
            ("CPU seconds of the first 500 joins", cpu[1] - cpu[0]),
            ("CPU seconds of the last 500 joins", cpu[3] - cpu[2]),
            ("bystanders' chat at p99 in ms", delays.into_inner().per_mille(990).as_secs_f64() * 1e3),
            ("bystanders' speech at p99 in ms", speech.delay.as_secs_f64() * 1e3),
            ("students on the killed node", resumed as f64),
            ("seconds until they have resumed", outage.as_secs_f64()),
        ]))
    }
}

/// Writes in a meeting, and records how long each message takes to come back. It ends only with an error.
async fn chat(cluster: &Cluster, node: usize, meeting: &Meeting, delays: &RefCell<Histogram>) -> Result<()> {
    let arrived = Arc::new(Notify::new());
    let notify = Arc::clone(&arrived);
    let listener = Arc::new(move |_: &str, text: &str| {
        if text.contains("Can you hear me?") {
            notify.notify_one();
        }
    });
    let bot = Bot::join(&cluster.participant_options(node, meeting, "Writer"), listener).await?;
    loop {
        sleep(CHAT_INTERVAL).await;
        let sent = now();
        bot.change("POST", "chat", json!({"message": "Can you hear me?"})).await?;
        arrived.notified().await;
        delays.borrow_mut().record(sent.elapsed());
    }
}
