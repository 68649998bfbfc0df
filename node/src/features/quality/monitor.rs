//! The task that samples the workers and links, updates the metrics, and writes due periods to the directory.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use metrics::{counter, gauge, histogram};
use plenary_api::balance::Clients;
use plenary_api::ports::media::Media;
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{NodeId, QualityPeriod, QualityProblem, Timestamp};
use plenary_directory::state::Command;
use plenary_media::stats::QualityStats;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::problems::OVERLOAD_PERCENT;
use super::sampler::{Reading, Sampled, Sampler, SessionReading};
use super::survey::{LinkQuality, Measurements, SINCE_VERSION, WorkerLoad};
use crate::link::{LinkStats, MediaLink};
use crate::ticks;
use crate::workers::media_adapter::MediaAdapter;

/// The seconds between two samples. That is 250 audio packets, enough to measure a loss of a few percent.
const SAMPLE_SECONDS: u32 = 5;

/// A worker that does not respond within this time is overloaded.
pub(super) const WORKER_TIMEOUT: Duration = Duration::from_secs(1);

/// The maximum number of commands per sample. It spreads the reports about a problem that hits everyone. Overdue
/// reports are exempt.
const BATCHES_PER_SAMPLE: usize = 4;

/// The delay before a report is proposed again.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// How long a stopping node tries to write its last reports.
const STOP_TIMEOUT: Duration = Duration::from_millis(500);

pub(crate) struct QualityMonitor {
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) clock: Clock,
    pub(crate) media: Arc<MediaAdapter>,
    pub(crate) links: Arc<MediaLink>,
    pub(crate) clients: Clients,
    pub(crate) measurements: Measurements,
    /// `media.hard_limit`.
    pub(crate) hard_limit: u32,
}

impl QualityMonitor {
    /// Runs until cancelled.
    pub(crate) async fn run(self, cancelled: CancellationToken) {
        // Writing runs separately, so that sampling continues without a quorum.
        let sampled = Notify::new();
        let write = async {
            loop {
                sampled.notified().await;
                self.write_due().await;
            }
        };
        cancelled.run_until_cancelled(async { tokio::join!(self.keep_sampling(&sampled), write) }).await;
        self.measurements.0.lock().sampler.end_sessions(false, |_| true);
        let _ = timeout(STOP_TIMEOUT, self.write_due()).await;
    }

    async fn keep_sampling(&self, sampled: &Notify) {
        let mut seconds = ticks::interval(Duration::from_secs(1));
        let mut links = BTreeMap::new();
        loop {
            // The gauges cover one second each, so read all of them.
            let mut sums = vec![0; self.media.media_loads().len()];
            for _ in 0..SAMPLE_SECONDS {
                seconds.tick().await;
                sums.iter_mut().zip(self.media.media_loads()).for_each(|(sum, load)| *sum += u32::from(load));
            }
            self.sample_workers(sums.into_iter().map(|sum| sum / SAMPLE_SECONDS)).await;
            self.sample_links(&mut links);
            sampled.notify_one();
        }
    }

    async fn sample_workers(&self, loads: impl Iterator<Item = u32>) {
        let saturated = u32::from(OVERLOAD_PERCENT);
        let limit = if self.hard_limit == 0 { saturated } else { self.hard_limit.min(saturated) };
        let read = async |(worker, load): (u16, u32)| {
            let sessions = timeout(WORKER_TIMEOUT, self.media.quality_stats(worker)).await.ok().flatten();
            let load = if sessions.is_some() { load } else { 100 };
            let load = WorkerLoad { load_percent: u8::try_from(load).unwrap_or(100), is_overloaded: load >= limit };
            (load, sessions)
        };
        let workers = join_all((0..).zip(loads).map(read)).await;
        let (state, now, node) = (self.directory.read_local(), self.clock.now(), self.media.node().0);
        let (is_shedding, load) = (self.clients.is_shedding(Instant::now().into_std()), self.media.load(0));

        let mut latest = self.measurements.0.lock();
        (latest.load_percent, latest.workers) = (load.percent(), workers.iter().map(|(load, _)| *load).collect());
        for (worker, (WorkerLoad { load_percent, .. }, sessions)) in (0..).zip(workers) {
            let Some(sessions) = sessions else {
                latest.sampler.handle_stall(worker);
                continue;
            };
            let reading = |(meeting, stats): (_, QualityStats)| {
                let session = state.participant(meeting, stats.participant).and_then(|one| one.session.as_ref());
                let opened_at = session.filter(|open| open.id == stats.session).map(|open| open.opened_at);
                SessionReading { meeting, opened_at, stats }
            };
            let sessions = sessions.into_iter().map(reading).collect();
            let reading = Reading { worker, load_percent, sessions };
            latest.sampler.handle_reading(now, node, reading, is_shedding);
        }
        publish(&latest.sampler, now);
    }

    /// Measures the links against `before`, which has their counters at the previous sample.
    fn sample_links(&self, before: &mut BTreeMap<NodeId, LinkStats>) {
        let links = self.links.stats();
        let quality = links.iter().map(|link| link_quality(before.get(&link.peer), link)).collect();
        self.measurements.0.lock().links = quality;
        *before = links.into_iter().map(|link| (link.peer, link)).collect();
    }

    async fn write_due(&self) {
        if self.directory.read_local().cluster_version() < SINCE_VERSION {
            return self.measurements.0.lock().sampler.forget_ended();
        }
        for written in 0.. {
            let reports = {
                let mut latest = self.measurements.0.lock();
                if written >= BATCHES_PER_SAMPLE && !latest.sampler.has_overdue() {
                    return;
                }
                // A batch is still in flight if the node was told to stop while writing it.
                if latest.in_flight.is_empty() {
                    latest.in_flight = latest.sampler.take_batch().into();
                }
                Arc::clone(&latest.in_flight)
            };
            if reports.is_empty() {
                return;
            }
            let command = Command::RecordQuality { node: self.media.node().0, reports };
            while let Err(error) = self.directory.propose(None, command.clone()).await {
                tracing::debug!(%error, "could not write the quality history");
                if matches!(error, ProposeError::Rejected(_)) {
                    break;
                }
                sleep(RETRY_AFTER).await;
            }
            self.measurements.0.lock().in_flight = Arc::default();
        }
    }
}

fn link_quality(before: Option<&LinkStats>, now: &LinkStats) -> LinkQuality {
    // The packet counters start again with each connection.
    let same = before.filter(|before| before.ups == now.ups);
    let added = |count: fn(&LinkStats) -> u64| count(now).saturating_sub(same.map_or(0, count));
    // What was dropped while the connection was being established says nothing about the network.
    let dropped = if same.is_some() { added(|link| link.dropped + link.displacing) } else { 0 };
    let (sent, lost) = (added(|link| link.packets_sent) + dropped, added(|link| link.packets_lost) + dropped);
    LinkQuality {
        peer: now.peer,
        round_trip_ms: now.rtt_micros.map(|micros| (micros / 100) as f64 / 10.0),
        loss_percent: (lost * 1000).checked_div(sent).map(|permille| permille.min(1000) as f64 / 10.0),
    }
}

/// Updates the metrics with the samples that were taken at `now`.
fn publish(sampler: &Sampler, now: Timestamp) {
    let samples = || sampler.sessions().map(|Sampled { latest, .. }| latest);
    let count = |is_counted: &dyn Fn(&QualityPeriod) -> bool| samples().filter(|one| is_counted(one)).count() as f64;
    gauge!("plenary_poor_quality_sessions").set(count(&|one| !one.problems.is_empty()));
    for problem in QualityProblem::ALL {
        let label = match problem {
            QualityProblem::Overload => "overload",
            QualityProblem::UplinkLoss => "uplink_loss",
            QualityProblem::UplinkFreezes => "uplink_freezes",
            QualityProblem::DownlinkLoss => "downlink_loss",
            QualityProblem::LowBandwidth => "low_bandwidth",
            QualityProblem::HighDelay => "high_delay",
        };
        gauge!("plenary_quality_problem_sessions", "problem" => label)
            .set(count(&|one| one.problems.contains(&problem)));
    }
    let uplink_freezes = counter!("plenary_freezes_total", "direction" => "uplink");
    let downlink_freezes = counter!("plenary_freezes_total", "direction" => "downlink");
    let uplink_loss = histogram!("plenary_client_uplink_loss_ratio");
    for sample in samples().filter(|one| one.to == now) {
        uplink_freezes.increment(sample.uplink.freezes.into());
        downlink_freezes.increment(sample.downlink.freezes.into());
        if let Some(permille) = sample.uplink.loss_permille() {
            uplink_loss.record(f64::from(permille) / 1000.0);
        }
    }
}
