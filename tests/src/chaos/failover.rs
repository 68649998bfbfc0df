//! Measures how long writes fail after the leader is lost, for Plenary and for etcd under the same faults.
//!
//! After the fault, a new write is sent through each of the other nodes every [`INTERVAL`]. The first acknowledged
//! write ends the outage. Requests that hang therefore don't lengthen the measured time.

use std::fmt;
use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::future::BoxFuture;
use reqwest::Method;
use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval, timeout};

use super::etcd::Etcd;
use super::testbed::Testbed;
use crate::{DEADLINE, Lan, Rest, now, say, until};

/// The interval of the writes through one node.
const INTERVAL: Duration = Duration::from_millis(25);

/// The timeout of a write.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// The maximum duration of a measured outage.
const MAX_OUTAGE: Duration = Duration::from_secs(30);

/// How the leader is lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Loss {
    /// Its process is killed (SIGKILL).
    Kill,
    /// Its process is stopped (SIGSTOP).
    Stop,
    /// Its network link is down.
    Cut,
}

impl Loss {
    /// All kinds of leader loss.
    pub const ALL: [Self; 3] = [Self::Kill, Self::Stop, Self::Cut];

    const fn name(self) -> &'static str {
        match self {
            Self::Kill => "kill",
            Self::Stop => "stop",
            Self::Cut => "cut",
        }
    }
}

/// The measured outages by kind of loss: of Plenary, then of etcd.
#[derive(Debug, Clone)]
pub struct Failover {
    figures: Vec<(Loss, Vec<Duration>, Vec<Duration>)>,
}

/// The system whose leader is lost.
enum System<'l> {
    Plenary(Box<Testbed<'l>>, Vec<Rest>, String),
    Etcd(Etcd<'l>),
}

impl System<'_> {
    fn count(&self) -> usize {
        match self {
            Self::Plenary(testbed, ..) => testbed.count(),
            Self::Etcd(etcd) => etcd.count(),
        }
    }

    async fn leader(&self) -> Option<usize> {
        match self {
            Self::Plenary(testbed, ..) => testbed.leader().await,
            Self::Etcd(etcd) => etcd.leader().await,
        }
    }

    fn write(&self, node: usize) -> BoxFuture<'static, bool> {
        match self {
            Self::Plenary(_, endpoints, meeting) => {
                let (endpoint, path) = (endpoints[node - 1].clone(), format!("/api/meeting/{meeting}"));
                let body = json!({ "meeting_location": "here" }).to_string();
                Box::pin(async move {
                    let response = endpoint.write(Method::PATCH, &path, Some(body)).await;
                    response.is_ok_and(|response| response.status.is_success())
                })
            }
            Self::Etcd(etcd) => Box::pin(etcd.write(node, REQUEST_TIMEOUT)),
        }
    }

    fn inject(&mut self, node: usize, loss: Loss) -> Result<()> {
        match (self, loss) {
            (Self::Plenary(testbed, ..), Loss::Kill) => testbed.kill(node),
            (Self::Plenary(testbed, ..), Loss::Stop) => testbed.pause(node)?,
            (Self::Plenary(testbed, ..), Loss::Cut) => testbed.lan.disconnect(node)?,
            (Self::Etcd(etcd), Loss::Kill) => etcd.kill(node),
            (Self::Etcd(etcd), Loss::Stop) => etcd.signal(node, Signal::STOP)?,
            (Self::Etcd(etcd), Loss::Cut) => etcd.disconnect(node)?,
        }
        Ok(())
    }

    fn undo(&mut self, node: usize, loss: Loss) -> Result<()> {
        match (self, loss) {
            (Self::Plenary(testbed, ..), Loss::Kill) => testbed.launch(node),
            (Self::Plenary(testbed, ..), Loss::Stop) => testbed.resume(node),
            (Self::Plenary(testbed, ..), Loss::Cut) => testbed.lan.reconnect(node),
            (Self::Etcd(etcd), Loss::Kill) => etcd.launch(node),
            (Self::Etcd(etcd), Loss::Stop) => etcd.signal(node, Signal::CONT),
            (Self::Etcd(etcd), Loss::Cut) => etcd.reconnect(node),
        }
    }

    /// Waits until every node accepts writes; returns the leader.
    async fn until_recovered(&mut self) -> Result<usize> {
        if let Self::Plenary(testbed, ..) = self {
            testbed.until_all_ready().await?;
        }
        for node in 1..=self.count() {
            until(&format!("node {node} accepts a write"), async || Ok(self.write(node).await.then_some(()))).await?;
        }
        until("a leader is known", async || Ok(self.leader().await)).await
    }

    /// Injects a leader failure, and returns the time until the next acknowledged write.
    async fn outage(&mut self, loss: Loss) -> Result<Duration> {
        let leader = self.until_recovered().await?;
        let others: Vec<usize> = (1..=self.count()).filter(|node| *node != leader).collect();
        let from = now();
        self.inject(leader, loss)?;
        let mut ticks = interval(INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut writes = JoinSet::new();
        let acknowledged = async {
            loop {
                tokio::select! {
                    _ = ticks.tick() => for node in &others {
                        writes.spawn(self.write(*node));
                    },
                    Some(written) = writes.join_next() => if matches!(written, Ok(true)) {
                        return from.elapsed();
                    },
                }
            }
        };
        let outage = timeout(MAX_OUTAGE, acknowledged).await;
        self.undo(leader, loss)?;
        outage.with_context(|| format!("no write for {MAX_OUTAGE:?} after {loss:?} of node {leader}"))
    }
}

impl Failover {
    /// The number of hosts in the network: the first half runs Plenary nodes, the second half etcd members.
    pub const HOSTS: usize = 6;

    /// Takes away the leader of each system `rounds` times in each of the three ways, alternating between the systems.
    ///
    /// # Errors
    /// When one of them does not start or does not recover.
    pub async fn measure(lan: &Lan, rounds: usize) -> Result<Self> {
        let testbed = Testbed::create(lan, Self::HOSTS / 2).await?;
        testbed.cluster().until_all_are_voters().await?;
        let endpoints: Vec<Rest> =
            testbed.endpoints()?.into_iter().map(|endpoint| endpoint.with_timeout(REQUEST_TIMEOUT)).collect();
        let meeting = testbed.cluster.live_meeting_on(1).await?.id;
        let mut plenary = System::Plenary(Box::new(testbed), endpoints, meeting);
        let mut etcd = System::Etcd(Etcd::create(lan, Self::HOSTS / 2, Self::HOSTS / 2)?);
        let mut figures = Vec::new();
        for loss in Loss::ALL {
            let (mut own, mut other) = (Vec::new(), Vec::new());
            for round in 1..=rounds {
                own.push(plenary.outage(loss).await.context("plenary")?);
                other.push(etcd.outage(loss).await.context("etcd")?);
                let (ours, theirs) = (own[round - 1].as_millis(), other[round - 1].as_millis());
                say(format!("failover: {} {round}: plenary {ours} ms, etcd {theirs} ms", loss.name()));
            }
            figures.push((loss, own, other));
        }
        Ok(Self { figures })
    }

    /// The results as one line of JSON.
    #[must_use]
    pub fn json(&self) -> Value {
        let losses = self.figures.iter().map(|(loss, own, other)| {
            let ms = |times: &[Duration]| {
                let [p50, p95, max] = percentiles(times).map(|time| time.as_millis());
                json!({ "p50_ms": p50, "p95_ms": p95, "max_ms": max })
            };
            json!({
                "loss": loss.name(),
                "rounds": own.len(),
                "plenary": ms(own),
                "etcd": ms(other),
                "p95_ratio": ratio(own, other),
            })
        });
        json!({ "run": "failover", "losses": losses.collect::<Vec<_>>() })
    }

    /// Whether each of Plenary's 95th percentiles is at most one second and at most a third of etcd's.
    #[must_use]
    pub fn meets_goals(&self) -> bool {
        let good = |own: &[Duration], other: &[Duration]| {
            let ([_, own, _], [_, other, _]) = (percentiles(own), percentiles(other));
            own <= Duration::from_secs(1) && own * 3 <= other
        };
        self.figures.iter().all(|(_, own, other)| good(own, other))
    }
}

impl fmt::Display for Failover {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "time to the next acknowledged write after the leader was lost")?;
        writeln!(
            f,
            "{:<6} {:>7} {:>29} {:>29} {:>10}",
            "", "rounds", "plenary p50 / p95 / max ms", "etcd p50 / p95 / max ms", "p95 ratio"
        )?;
        for (loss, own, other) in &self.figures {
            let words = |times: &[Duration]| percentiles(times).map(|time| time.as_millis().to_string()).join(" / ");
            writeln!(
                f,
                "{:<6} {:>7} {:>29} {:>29} {:>10.2}",
                loss.name(),
                own.len(),
                words(own),
                words(other),
                ratio(own, other)
            )?;
        }
        Ok(())
    }
}

/// The median, the 95th percentile and the maximum, by the nearest-rank method.
fn percentiles(times: &[Duration]) -> [Duration; 3] {
    let mut sorted = times.to_vec();
    sorted.sort_unstable();
    let rank = |percent: usize| {
        let rank = (sorted.len() * percent).div_ceil(100).max(1);
        sorted.get(rank - 1).copied().unwrap_or_default()
    };
    [rank(50), rank(95), rank(100)]
}

/// The 95th percentile of `own` divided by that of `other`.
fn ratio(own: &[Duration], other: &[Duration]) -> f64 {
    percentiles(own)[1].as_secs_f64() / percentiles(other)[1].as_secs_f64()
}

const _: () = assert!(MAX_OUTAGE.as_secs() <= DEADLINE.as_secs());

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_use_the_nearest_rank() {
        let times: Vec<Duration> = (1..=20).rev().map(Duration::from_millis).collect();
        assert_eq!(percentiles(&times).map(|time| time.as_millis()), [10, 19, 20]);
        assert_eq!(percentiles(&times[..1]).map(|time| time.as_millis()), [20, 20, 20]);
    }

    #[test]
    fn goals_are_one_second_and_a_third_of_etcd() {
        let of = |own, other| Failover {
            figures: vec![(Loss::Kill, vec![Duration::from_millis(own)], vec![Duration::from_millis(other)])],
        };
        assert!(of(400, 1200).meets_goals());
        assert!(!of(401, 1200).meets_goals());
        assert!(!of(1001, 9000).meets_goals());
    }
}
