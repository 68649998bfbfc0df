//! On the hour, all classes end within a minute, and the students enter their next ones within two. Halfway through, the
//! leader is killed. Students have signalling only; a voice call on each node stands for the media.

use std::time::Duration;

use anyhow::{Result, ensure};
use plenary_tests::bystanders::{Bystanders, open_meeting};
use plenary_tests::student::Students;
use plenary_tests::{Cluster, DEADLINE, DEFAULTS, Meeting, until};
use serde_json::json;
use tokio::time::sleep_until;

use super::{Campus, Figures, cpu_seconds, named};
use crate::clock::now;

const CHANGE: Duration = Duration::from_mins(2);

/// Lectures, seminars and small rooms: their size, and the sixths of the students who attend one.
const CLASSES: [(u32, u32); 3] = [(500, 3), (25, 2), (4, 1)];

impl Campus {
    pub(super) async fn change(&self) -> Result<Figures> {
        let mut cluster = Cluster::start_with(3, 1, DEFAULTS).await?;
        let (bystanders, mut epochs) = (Bystanders::start(&cluster).await?, cluster.node(1).epochs().await?);
        let victim = cluster.leader_seen_by(1).await?;
        let (dead, survivor) = (cluster.node(victim).ports().node, victim % 3 + 1);
        let (leaving, classes) = self.begin_classes(&cluster, CHANGE / 6).await?;
        leaving.until_present(None, 3 * DEADLINE).await?;

        let (began, cpu_before) = (now(), cpu_seconds(&cluster)?);
        let (arriving, _) = self.begin_classes(&cluster, CHANGE).await?;
        let rest = cluster.node(survivor).rest()?;
        for (number, (meeting, host)) in (1..).zip(&classes) {
            sleep_until((began + CHANGE / 2 * number / u32::try_from(classes.len())?).into()).await;
            rest.with_token(host).post(&format!("/api/meeting/{}/end", meeting.id), json!({})).await?.success()?;
        }
        let (killed, cores) = (now(), (cpu_seconds(&cluster)? - cpu_before) / began.elapsed().as_secs_f64());
        let hit: Vec<usize> =
            (0..).zip(arriving.tally().nodes).filter(|(_, node)| *node == Some(dead)).map(|(at, _)| at).collect();
        cluster.kill(victim);
        until("the killed node's students are back", async || {
            let nodes = arriving.tally().nodes;
            Ok(hit.iter().all(|at| nodes[*at].is_some_and(|node| node != dead)).then_some(()))
        })
        .await?;
        let outage = killed.elapsed();
        let mut tally = arriving.until_present(Some(dead), 3 * DEADLINE).await?;
        let speech = bystanders.check(Some(dead)).await?;
        epochs.remove(&dead);
        ensure!(cluster.node(survivor).epochs().await? == epochs, "another node was declared down");
        ensure!(leaving.tally().present() == 0 && leaving.tally().ended.is_empty(), "a class did not end properly");
        tally.waits.sort_unstable();
        let wait_ms = |percent: usize| tally.waits[(tally.waits.len() - 1) * percent / 100].as_secs_f64() * 1e3;
        Ok(named([
            ("classes that end, and that begin", classes.len() as f64),
            ("cores of all nodes in the first minute", cores),
            ("median join in ms", wait_ms(50)),
            ("join at p99 in ms", wait_ms(99)),
            ("refusals", tally.refused as f64),
            ("students on the killed node", hit.len() as f64),
            ("failovers", tally.failovers as f64),
            ("seconds until they have resumed", outage.as_secs_f64()),
            ("bystanders' speech at p99 in ms", speech.delay.as_secs_f64() * 1e3),
            ("memory of a surviving node in MiB", cluster.node(survivor).process_status("VmRSS")? as f64 / 1024.0),
        ]))
    }

    /// Starts the classes, whose students arrive evenly over this time. Each comes with its host's token.
    async fn begin_classes(&self, cluster: &Cluster, time: Duration) -> Result<(Students, Vec<(Meeting, String)>)> {
        let (mut students, mut classes, mut number) = (Students::new(cluster)?, Vec::new(), 0);
        for (size, sixths) in CLASSES {
            let count = self.students * sixths / 6 / size;
            for index in 0..count {
                let class = open_meeting(cluster, 1 + classes.len() % 3).await?;
                for seat in 0..size {
                    number += 1;
                    students.send(&class.0, time * (seat * count + index) / (size * count), self.is_released(number));
                }
                classes.push(class);
            }
        }
        Ok((students, classes))
    }
}
